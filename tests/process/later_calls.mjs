// later_calls.mjs - calls that fail before level 10 or 11, and succeed from then on. make_format.mjs writes them into
// the log of an older version. Their errors get into the state, so another reply in a replay would change keys or
// tokens. The same holds for the calls whose effect changes at level 12, at the end of this file.

// A stream with one entry, as Redis 7.0 dumps it.
const STREAM_DUMP = Buffer.from(
  '130110000000000000000100000000000000011d1d0000000a0001010001010181610200010201000100018162020401ff01' +
  '01010101000001000a006f4334ecd7fa5aec', 'hex');
const LASTING = ['PX', '100000000000'];

const OPTIONS = [
  'SET text new IFEQ old', 'SET text new IFNE other GET', 'SET text new IFDNE 0000000000000000 EX 0',
  'SET text new NX XX IFDEQ 0000000000000000', 'HSCAN hash 0 NOVALUES', 'HSCAN hash 0 NOVALUES COUNT x',
  'ZSCAN ranked 0 NOSCORES', 'ZRANK ranked one WITHSCORE', 'ZREVRANK ranked one WITHSCORE',
].map((line) => line.split(' '));

const COMMANDS = [
  'HEXPIRE hash 100 FIELDS 1 name', 'HSETEX hash EX 100 FIELDS 1 a b', 'HGETDEL hash FIELDS 1 name',
  'HTTL hash FIELDS 1 name', 'HGETEX hash', 'DELEX text', 'DELIFEQ text old', 'DIGEST text', 'MSETEX 1 a b',
  'WAITAOF 0 0 0', 'XADD stream * a b', 'XLEN stream', 'XGROUP CREATE stream group $ MKSTREAM', 'XINFO HELP',
  'XREAD STREAMS stream 0', 'PFADD sketch a', 'GEOADD places 1 2 a', 'SORT list STORE sorted', 'FCALL f 0',
  'FUNCTION LOAD x', 'FUNCTION DUMP', 'MONITOR', 'MODULE LIST', 'SHUTDOWN',
].map((line) => line.split(' '));

const RESTORE = ['RESTORE', 'restored', '0', STREAM_DUMP];

// Each stores and returns what it is told about the call in its arguments.
const storing = (asking) =>
  `local ok, r = pcall(${asking}, unpack(ARGV)) r = cjson.encode({ok, r}) redis.call('set', KEYS[1], r) return r`;
const SCRIPTS = { call: storing('redis.pcall'), check: storing('redis.acl_check_cmd') };

// A reply, or { error }.
export const attempt = (client, words) => client.sendCommand(words).catch((error) => ({ error: error.message }));

// Returns calls with the replies that they must keep.
export async function writeLaterCalls(client) {
  const asked = [];
  const once = async (words) => {
    const call = ['ONCE', `token${asked.length}`, ...LASTING, ...words];
    asked.push([call, await attempt(client, call)]);
  };
  for (const line of ['SET text old', 'HSET hash name Ada', 'ZADD ranked 1 one', 'RPUSH list 2 1'])
    await client.sendCommand(line.split(' '));
  for (const words of [...OPTIONS, ...COMMANDS, RESTORE]) {
    for (const [kind, script] of Object.entries(SCRIPTS)) {
      await client.sendCommand(['EVAL', script, '1', `${kind}:${asked.length}`, ...words]);
      const text = words === RESTORE ? ['RESTORE', 'k', '0', 'x'] : words; // asked.json holds no binary data.
      await once(['EVAL', script, '1', `once:${kind}:${asked.length}`, ...text]);
    }
  }
  // The server logs these without a script too, since it knows their commands and arities.
  for (const words of [...OPTIONS.filter(([name]) => !name.endsWith('RANK')), RESTORE]) {
    await attempt(client, words);
    for (const step of [['MULTI'], words, ['INCR', 'transactions'], ['EXEC']]) await attempt(client, step);
    if (words !== RESTORE) await once(words);
  }
  await attempt(client, ['ONCE', 'restore', ...LASTING, ...RESTORE]);
  return asked;
}

// The same for the calls that begin at level 11.
export async function writeFeedCalls(client) {
  const asked = [];
  for (const words of [['FEED', 'CREATE', 'changes', 'PREFIX', ''], ['FEED', 'LIST'], ['FEED']]) {
    for (const [kind, script] of Object.entries(SCRIPTS)) {
      const name = `feed:${kind}:${asked.length}`;
      const call = ['ONCE', name, ...LASTING, 'EVAL', script, '1', name, ...words];
      asked.push([call, await attempt(client, call)]);
    }
  }
  return asked;
}

const MOVE_JOB = "redis.call('zrem', KEYS[1], 'job') return redis.call('lpush', KEYS[2], 'job')";
const MOVE_LIBRARY = `#!lua name=jobs\nredis.register_function('move', function(KEYS) ${MOVE_JOB} end)`;

async function expectError(client, words, error) {
  const reply = await attempt(client, words);
  if (!error.test(reply?.error)) throw new Error(`${words.join(' ')}: ${JSON.stringify(reply)}`);
  return reply;
}

async function transact(client, ...calls) {
  for (const words of [['MULTI'], ...calls, ['EXEC']]) await attempt(client, words);
}

// Above maxmemory, each call tries to move a job. Most remove it from its sorted set, and then get -OOM for the list.
async function writeCallsAboveMaxmemory(client) {
  const keys = (name) => ['2', `delayed:${name}`, `waiting:${name}`];
  await client.sendCommand(['FUNCTION', 'LOAD', MOVE_LIBRARY]);
  for (const name of ['script', 'caught', 'function', 'queued', 'flag'])
    await client.sendCommand(['ZADD', `delayed:${name}`, '1', 'job', '2', 'other']);
  await client.sendCommand(['CONFIG', 'SET', 'maxmemory', '1']);
  await expectError(client, ['EVAL', MOVE_JOB, ...keys('script')], /OOM/);
  await expectError(client, ['EVAL', MOVE_JOB.replace("call('lpush", "pcall('lpush"), ...keys('caught')], /OOM/);
  await attempt(client, ['FCALL', 'move', ...keys('function')]);
  await attempt(client, ['EVAL', `#!lua flags=allow-oom\n${MOVE_JOB}`, ...keys('flag')]);
  await transact(client, ['EVAL', MOVE_JOB, ...keys('queued')]);
  await client.sendCommand(['CONFIG', 'SET', 'maxmemory', '0']);
}

// Each call writes a key, and then tries to change a feed.
async function writeCallsOnFeed(client) {
  const script = (verb) =>
    `redis.call('incr', KEYS[1]) redis.${verb}('del', KEYS[2]) return redis.call('incr', KEYS[1])`;
  await client.sendCommand(['FEED', 'CREATE', 'changes', 'PREFIX', 'guard:']);
  await expectError(client, ['EVAL', script('call'), '2', 'guard:script', 'changes'], /feed/);
  await attempt(client, ['EVAL', script('pcall'), '2', 'guard:caught', 'changes']);
  await transact(client, ['INCR', 'guard:queued'], ['DEL', 'changes'], ['INCR', 'guard:queued']);
  await transact(client, ['INCR', 'guard:swap'], ['SWAPDB', '0', '1']);
  const once = ['ONCE', 'guard', ...LASTING, 'EVAL', script('call'), '2', 'guard:once', 'changes'];
  return [[once, await expectError(client, once, /feed/)]];
}

// Calls that level 11 cuts off between two writes. Returns calls with the replies that they must keep.
export async function writeCutOffCalls(client) {
  await writeCallsAboveMaxmemory(client);
  return writeCallsOnFeed(client);
}
