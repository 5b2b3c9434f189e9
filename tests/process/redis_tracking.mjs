// Client-side caching, MONITOR, MODULE and SHUTDOWN, for redis_compare.mjs.
//
// Invalidations are compared by the keys that they name between two PINGs, because the servers may group keys into
// messages differently.

export const trackingNames = `client|caching client|getredir client|tracking client|trackinginfo module|help module|list
  module|load module|loadex module|unload monitor shutdown`.split(/\s+/);

// No list reads a key and changes it, so no invalidation comes between the replies.
export const trackingCases = () => [
  ['client tracking on redirect', 'client tracking on redirect x', 'client tracking on redirect 0',
    'client tracking on redirect -1', 'client tracking off redirect 0', 'client tracking foo bar',
    'client tracking on prefix', 'client tracking on prefix a', 'client tracking off prefix a',
    'client tracking on optin optout', 'client tracking on bcast optin', 'client tracking on bcast prefix a prefix ab',
    "client tracking on bcast prefix a prefix ''", 'client caching x', 'client trackinginfo', 'client getredir'],
  ['client tracking on bcast prefix b prefix a noloop', 'client trackinginfo', 'client tracking on bcast prefix ab',
    'client tracking on bcast', 'client tracking on bcast', 'client trackinginfo', 'client tracking on',
    'client caching yes', 'client caching no', 'client caching x', 'client getredir', 'reset', 'client trackinginfo'],
  ['client tracking on optin', 'client tracking on optout', 'client caching yes', 'client trackinginfo',
    'client getredir', 'client trackinginfo', 'ping', 'client trackinginfo', 'client caching yes', 'multi',
    'client trackinginfo', 'exec', 'client trackinginfo', 'client tracking on', 'client trackinginfo',
    'client tracking on optout', 'client caching no', 'client trackinginfo', 'nosuch', 'client trackinginfo'],
  ['module', 'module list', 'module list x', 'module nosuch', 'module load', 'shutdown abort', 'shutdown abort now',
    'shutdown save nosave', 'shutdown x', 'multi', 'shutdown', 'exec', 'multi', 'monitor', 'exec', 'monitor x'],
];

const KEYS = ['a:1', 'a:2', 'b:1', 'b:2', 'c', ''];
const MODES = ['', 'noloop', 'optin', 'optout', 'optin noloop', 'bcast', 'bcast prefix a: prefix b:2', 'bcast noloop'];
// Redis 7.0 tracks the keys that a script declares, and later versions those that it reads. Here they are the same.
const READS = ['get K', 'mget K K', 'exists K K', 'strlen K', 'type K', 'hgetall K', 'lrange K 0 -1', 'scard K',
  'touch K', 'zscore K m', 'getbit K 1', 'dbsize', "eval_ro return(redis.pcall('exists',KEYS[1])) 1 K",
  "eval return(redis.pcall('exists',KEYS[1])) 1 K", 'watch K', 'select N', 'client caching yes', 'client caching no',
  'fcall_ro has 1 K', 'fcall has 1 K'];
const WRITES = ['set K V', 'set K V nx', 'mset K V K V', 'del K K', 'incr K', 'append K V', 'getdel K', 'hset K V V',
  'rpush K V V', 'lpop K', 'sadd K V', 'srem K V', 'zadd K V m', 'expire K 1000', 'expire K -1', 'persist K',
  'rename K K', 'copy K K replace', 'move K N', 'lmove K K left right', "eval return(redis.pcall('del',KEYS[1])) 1 K",
  'fcall drop 1 K'];
const LOAD = ['function', 'load', 'replace', `#!lua name=tracked
redis.register_function{function_name='has', flags={'no-writes'},
  callback=function(keys) return redis.call('exists', keys[1]) end}
redis.register_function('drop', function(keys) return redis.call('del', keys[1]) end)`];

const INVALIDATION = /^(?:>2|\*3\r\n\$7\r\nmessage)\r\n\$\d+\r\n(?:__redis__:)?invalidate\r\n([^]*)$/;
const textOf = (reply) => reply?.toString('latin1') ?? '(closed)';

class Side {
  constructor(connection, encode) {
    Object.assign(this, { connection, encode, keys: new Set() });
  }

  // Sends commands, and returns the replies. Invalidations among them are added to `keys`.
  async ask(commands) {
    const replies = [];
    this.connection.send(Buffer.concat(commands.map(this.encode)));
    while (replies.length < commands.length) {
      const reply = textOf(await this.connection.receive());
      const [, keys] = INVALIDATION.exec(reply) ?? [];
      if (keys === undefined) replies.push(reply);
      else if (keys[0] !== '*') this.keys.add('(all)');
      else for (const [, key] of keys.matchAll(/\$\d+\r\n(.*)\r\n/g)) this.keys.add(key);
    }
    return replies;
  }

  async takeKeys() {
    await this.ask([['ping']]);
    const keys = JSON.stringify([...this.keys].sort());
    this.keys.clear();
    return keys;
  }
}

function drawCommands(random, byTracker) {
  const pick = (list) => list[random(list.length)];
  const fill = { K: () => pick(KEYS), V: () => random(3), N: () => random(2) };
  const draw = (lines) => pick(lines).split(' ').map((word) => fill[word]?.() ?? word);
  const one = () => draw(byTracker && random(3) > 0 ? READS : WRITES);
  if (random(100) === 0) return [[pick(['flushall', 'flushdb'])]];
  if (random(8) > 0) return [one()];
  return [['unwatch'], ['multi'], ...[one(), one(), one()].filter(([name]) => name !== 'watch'), ['exec']];
}

// Redis collects the keys of BCAST until the end of its event loop, and the second PING comes after that.
async function play(server, commands, byTracker) {
  const replies = await (byTracker ? server.tracker : server.writer).ask(commands);
  await server.writer.ask([['ping']]);
  return Buffer.from(`${replies.join('')} ${await server.receiver.takeKeys()}`, 'latin1');
}

async function openServers(openPair, protocol, encode, mode) {
  const roles = [await openPair(protocol), await openPair(protocol), await openPair(protocol)];
  const servers = [0, 1].map((k) => {
    const [tracker, writer, other] = roles.map((pair) => new Side(pair[k], encode));
    return { tracker, writer, receiver: protocol === 2 ? other : tracker };
  });
  for (const { tracker, writer, receiver } of servers) {
    await writer.ask([['flushall'], LOAD]);
    const [id] = await receiver.ask([['client', 'id']]);
    const words = `client tracking on ${mode} ${protocol === 2 ? `redirect ${id.slice(1)}` : ''}`.trim().split(/ +/);
    if (protocol === 2) await receiver.ask([['subscribe', '__redis__:invalidate']]);
    const [, reply] = await tracker.ask([['dbsize'], words]);
    if (reply !== '+OK\r\n') throw new Error(`${words.join(' ')}: ${reply}`);
  }
  return { servers, close: () => roles.flat().forEach((connection) => connection.close()) };
}

async function compareInvalidations(comparison, openPair, protocol, encode, random, count) {
  for (const mode of MODES) {
    const { servers, close } = await openServers(openPair, protocol, encode, mode);
    for (let k = 0; k < count / MODES.length; k++) {
      const byTracker = random(3) > 0;
      const commands = drawCommands(random, byTracker);
      const told = await Promise.all(servers.map((server) => play(server, commands, byTracker)));
      comparison.check([`(tracking ${mode}, ${byTracker ? 'own' : 'other'})`, ...commands.flat()], ...told);
    }
    close();
  }
}

const MONITORED = [['set', 'a', '1'], ['GET', 'a'], ['echo', Buffer.from([...Array(256).keys()])], ['select', '3'],
  ['nosuch'], ['get'], ['config', 'get', 'port'], ['auth', 'u', 'p'], ['hello', '2', 'auth', 'u', 'p'],
  ['eval', "redis.call('set', 'b', 2) redis.pcall('nosuch') return redis.call('get', 'b')", '0'], ['client', 'getname'],
  ['multi'], ['incr', 'c'], ['ping'], ['lpush', 'l', ''], ['exec'], ['blpop', 'l', '1'], ['multi'], ['del', 'a'],
  ['discard'], ['publish', 'n', 'm'], LOAD, ['fcall', 'drop', '1', 'b'], ['fcall_ro', 'has', '1', 'b'],
  ['function', 'list'], ['function', 'flush']];

async function compareMonitor(comparison, openPair, protocol, encode) {
  const [monitors, clients] = [await openPair(protocol), await openPair(2)];
  const told = [];
  for (const [k, monitor] of monitors.entries()) {
    const side = new Side(monitor, encode);
    const lines = await side.ask([['monitor'], ['get', 'a'], ['set', 'a', '1']]);
    for (const command of [...MONITORED, ['echo', 'end']]) await new Side(clients[k], encode).ask([command]);
    while (!/"end"|^\(/.test(lines.at(-1))) lines.push(textOf(await monitor.receive()));
    told.push(lines.map((line) => line.replace(/^\+\d+\.\d{6} /, '').replace(/ 127\.0\.0\.1:\d+\]/, ']')));
  }
  for (let k = 0; k < Math.max(...told.map((lines) => lines.length)); k++)
    comparison.check(['(monitor)', k], ...told.map((lines) => Buffer.from(lines[k] ?? '(none)', 'latin1')));
  [...monitors, ...clients].forEach((connection) => connection.close());
}

// `openPair(protocol)` opens a connection to each server.
export async function compareTracking(comparison, openPair, protocol, encode, random, count) {
  await compareInvalidations(comparison, openPair, protocol, encode, random, count);
  await compareMonitor(comparison, openPair, protocol, encode);
}
