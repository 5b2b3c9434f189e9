// Compares what came after Redis 7.0 with newer servers: replies and keyspace events, in RESP2 and RESP3, and the names
// that scripts see.
//
//   FL_IMPORT_SERVERS=PROGRAM:PROGRAM... node redis_newer.mjs FAIRLEAD PORT COUNT
//
// FAIRLEAD is HOST:PORT; its databases are emptied. Each program of the list that is a Redis 8.8 or a Valkey 9.1 is
// started on PORT, and gets COUNT random commands. Fairlead follows Redis wherever both have a command. So Valkey is
// only asked valid calls, among them those that Redis lacks. Exit: 0 equal or skipped, 1 different.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Connection, encode } from './redis_compare.mjs';
import { start } from './start.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const FAR_S = 4000000000;
const DIGEST_OF_V = 'f7042be43fb80714';
const NAMES = `delex digest hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire hpexpireat hpexpiretime hpttl
  hscan hsetex httl msetex zrank zrevrank`.split(/\s+/);

// The names of events that the server sends otherwise. Redis announces the expiry of MSETEX before the value.
const OTHER_EVENTS = { redis: ['msetex'], valkey: ['hexpire', 'hexpireat', 'hpexpireat', 'hgetex', 'hsetex'] };

let seed = 1;
function random(below) {
  seed = (seed * 48271) % 2147483647;
  return seed % below;
}
const pick = (...list) => list[random(list.length)];
const some = (make) => Array.from({ length: 1 + random(3) }, make);

// ------------------------------------------------------------------------------------------ random commands

const hash = () => (random(12) === 0 ? 's1' : pick('h1', 'h2', 'big'));
const string = () => (random(12) === 0 ? 'h1' : pick('s1', 's2', 's3'));
const field = () => pick('a', 'b', 'c', 'd', 'fields', '');
const value = () => pick('v', 'w', '5', '', 'x'.repeat(70));
const fields = (list = some(field)) => ['fields', list.length, ...list];
const pairs = (name, list = some(() => [name(), value()])) => [list.length, ...list.flat()];
// All deadlines are dates, so that GT, LT and the replies do not depend on when a server runs the call.
const seconds = () => (random(8) === 0 ? 1 : FAR_S + random(4));
const date = () => pick(['exat', seconds()], ['pxat', seconds() * 1000]);
const comparison = () => pick(['ifeq', value()], ['ifne', value()], ['ifdeq', DIGEST_OF_V], ['ifdne', DIGEST_OF_V]);

const shared = [
  () => ['hexpireat', hash(), seconds(), ...pick([], [], ['nx'], ['xx'], ['gt'], ['lt']), ...fields()],
  () => ['hpexpireat', hash(), seconds() * 1000, ...pick([], ['gt'], ['lt']), ...fields()],
  () => [pick('hexpiretime', 'hpexpiretime', 'hpexpiretime', 'hpersist', 'hgetdel'), hash(), ...fields()],
  () => ['hgetex', hash(), ...pick([], ['persist'], date()), ...fields()],
  () => ['hsetex', hash(), ...pick([], [], ['fnx'], ['fxx']), ...pick([], ['keepttl'], date()),
    'fields', ...pairs(field)],
  () => ['hset', hash(), field(), value(), field(), value()],
  () => pick(['hincrby', hash(), field(), 2], ['hsetnx', hash(), field(), value()], ['hdel', hash(), field()]),
  () => pick(['hmget', hash(), ...some(field)], ['hlen', hash()], ['hstrlen', hash(), field()], ['hkeys', 'h1']),
  () => pick(['copy', 'h1', 'h2', 'replace'], ['rename', 'h2', 'h1'], ['del', 'h1'], ['exists', hash()]),
  () => ['hscan', pick('h1', 'h2'), 0, 'count', 1000, 'novalues', ...pick([], ['match', '?'])],
  () => ['set', string(), value(), ...pick([], ['ifeq', value()]), ...pick([], ['get'], ['keepttl'])],
  () => ['msetex', ...pairs(() => pick('s1', 's2', 's3')), ...pick([], ['nx'], ['xx']),
    ...pick([], ['keepttl'], ['exat', FAR_S])],
  () => pick(['get', string()], ['expiretime', string()], ['del', pick('s1', 's2', 's3')]),
  () => ['eval', `math.randomseed(${random(99999) - 500}) return {math.random(1e6), math.random(-5, 5),
    tostring(math.random())}`, 0],
  () => ['eval', `return redis.call('echo', ${random(10 ** random(9)) - 3}e${pick(0, random(40) - 20, random(600) - 300)})`, 0],
  () => pick(['zadd', 'z', random(9) / 2, field()], [pick('zrank', 'zrevrank'), pick('z', 's1'), field(), 'withscore']),
];

const own = {
  redis: [
    () => ['set', string(), value(), ...comparison(), ...pick([], ['get'], ['exat', FAR_S])],
    () => ['delex', string(), ...(random(6) === 0 ? [] : comparison())],
    () => ['digest', string()],
    () => ['bitop', pick('diff', 'diff1', 'andor', 'one'), string(), ...some(string)],
    () => [pick('hexpireat', 'hpexpireat'), hash(), FAR_S * 1000 * random(2), ...fields(), pick('nx', 'gt')],
    () => ['hsetex', hash(), 'fields', ...pairs(field), ...date()],
  ],
  valkey: [
    () => ['delifeq', string(), value()],
    () => ['hexpireat', hash(), seconds(), 'xx', pick('gt', 'lt'), ...fields()],
    () => ['hsetex', hash(), pick('nx', 'xx'), 'fields', ...pairs(field)],
    () => ['zscan', 'z', 0, 'noscores'],
  ],
};

// Drops an argument, or replaces it by a wrong one.
function spoil(words) {
  const at = 2 + random(Math.max(words.length - 2, 1));
  const replacement = pick([], [pick('zz', -1, 0, 'fields', '99999999999999999')]);
  return [...words.slice(0, at), ...replacement, ...words.slice(at + 1)];
}

function randomCommand(kind) {
  const words = pick(...shared, ...own[kind])();
  const maySpoil = kind === 'redis' && /^(hp?expire|hpersist|hget[de]|hsetex|delex|zr)/.test(words[0]);
  if (maySpoil && random(5) === 0) return spoil(words);
  const mayScript = /^(hp?expire|hpersist|hgetex|hsetex|msetex|digest|delifeq)/.test(words[0]);
  return mayScript && random(10) === 0 ? ['eval', 'return redis.pcall(unpack(ARGV))', 0, ...words] : words;
}

const redisCases = [
  'hexpire h1 -1 fields 1 a', 'hexpire h1 9223372036854775807 fields 1 a', 'hpexpireat h1 70368744177664 fields 1 a',
  'hexpire h1 9 nx gt fields 1 a', 'hexpire h1 9 nx xx gt', 'hexpire h1 9 nx fields 1', 'hgetex h1 fields 1 a ex',
  'hgetex h1 ex 1 persist fields 1 a', 'hgetex h1 keepttl fields 1 a', 'hsetex h1 fnx fxx fields 1 a 1',
  'hsetex h1 keepttl ex 1 fields 1 a 1', 'hsetex h1 fields 9223372036854775807 a 1', 'msetex 0 a 1', 'msetex 2 a 1 b',
  'msetex 1 a 1 get', 'msetex 1 a 1 nx xx', 'msetex 1 a 1 ex 0', 'set s1 v', 'set s1 v ifdeq 00', 'set s1 v ifeq',
  'set s1 v ifeq v ifne w', 'set s1 v xx ifeq v', 'set s1 w ifeq w ifeq v', 'waitaof 2 0 0', 'waitaof x 0 0',
  'waitaof 0 -1 0', 'waitaof 0 0 -1', 'waitaof 0 0 x', 'command getkeys msetex 2 a 1 b 2 ex 5',
  'hsetex h1 ex 100000 fields 1 a 1', 'httl h1 fields 2 a zz', 'hpexpire h1 200000000 fields 1 a', 'httl h1 fields 1 a',
  'zadd lex 1 a 2 b 3 c 4 d', 'zrangebylex lex [b +', 'zrevrangebylex lex (d (a', 'zlexcount lex - [c',
  'zremrangebylex lex [c [c', 'function list withcode withcode', 'function list libraryname a libraryname b',
  'client kill maxage 0', 'client kill maxage x', 'client kill maxage 100000',
  'eval return(cmsgpack.pack({[{1,{2}}]={3}})) 0', 'eval return(os.time()) 0',
  'rpush q a b', "eval return{redis.call('blpop','q',0),redis.call('brpoplpush','q','r',0),redis.call('brpop','q',0)} 0",
  'del h1', ...NAMES.map((name) => `command info ${name}`),
].map((line) => line.split(' '));

const MARKING = `local mark, json = {__is_cjson_array = true}, cjson.new()
  local function marked(table) return setmetatable(table, mark) end
  local option = json.decode_array_with_array_mt `;
const redisScripts = [
  "redis.call('xgroup', 'create', 'read', 'g', 0, 'mkstream') return redis.call('xadd', 'read', 1, 'f', 'v')",
  ...["0, 'streams', 'read', 0", "0, 'streams', 'read', '$'", "9, 'streams', 'none', 0", "-1, 'streams', 'read', 0"]
    .map((rest) => `return redis.pcall('xread', 'block', ${rest})`),
  ...Array(2).fill("return redis.call('xreadgroup', 'group', 'g', 'c', 'block', 0, 'streams', 'read', '>')"),
  ...['marked{}', '{marked{}, 0, {}, marked{marked{}, 1}}', 'marked{a = 1}', 'marked{1, 2, a = 1}', 'marked{[2] = 1}',
    'marked{1, nil, 3}', 'marked{1, [1000] = 2}', '{[2] = 1}', 'marked{type}', 'setmetatable({}, {})',
    'setmetatable({}, {__is_cjson_array = 0})', 'setmetatable({}, setmetatable({}, {__index = mark}))',
    'setmetatable({}, setmetatable({__is_cjson_array = false}, {__index = mark}))',
    "{option(), option('on'), option(nil), option(false), (pcall(option, 1)), (pcall(option, true, true))}",
    "{json.decode('[]'), option(true), cjson.decode('[]'), json.new().decode('[]'), option('off'), json.decode('[]')}",
    `option(true) and json.decode('[[], {}, {"[": [[]]}, [1, {}]]')`,
    "option(true) and {getmetatable(json.decode('[1]')), (pcall(rawset, getmetatable(json.decode('[]')), 1, 1))}",
  ].map((value) => `${MARKING} return {pcall(cjson.encode, ${value})}`),
].map((script) => ['eval', script, 0]);

// ----------------------------------------------------------------------------------------------- comparing

async function ask(connection, words) {
  connection.send(encode(words));
  return (await connection.receive()).toString('latin1');
}

async function open(address, protocol) {
  const [client, listener] = [await Connection.open(address), await Connection.open(address)];
  await ask(client, ['hello', protocol]);
  await ask(client, ['flushall']);
  await ask(client, ['hset', 'big', ...Array.from({ length: 1200 }, (_, k) => k)]);
  await ask(client, ['config', 'set', 'notify-keyspace-events', 'Egh$']);
  await ask(listener, ['psubscribe', '*']);
  return { client, listener };
}

// The reply to a call, and the events that came before a message that follows the call.
async function run({ client, listener }, words) {
  client.send(Buffer.concat([encode(words), encode(['publish', 'end', ''])]));
  const reply = (await client.receive()).toString('latin1');
  await client.receive();
  const events = [];
  for (;;) {
    const parts = String(await listener.receive()).split('\r\n');
    if (parts[6] === 'end' || parts.length < 9) return { reply, events };
    events.push(`${parts[6]} ${parts[8]}`);
  }
}

function normalize(kind, words, { reply, events }) {
  const name = words[0] === 'eval' ? words[3] : words[0];
  let lines = reply.replace(/(notes\r\n)\$\d+\r\n[^\r]+/g, '$1').split('\r\n');
  if (name === 'hkeys' || name === 'hscan') lines.sort();
  if (name === 'httl') lines = lines.map((line) => line.replace(/^:(\d+)$/, (_, left) => Math.round(left / 1000)));
  return JSON.stringify([lines, OTHER_EVENTS[kind].includes(name) ? [] : events]);
}

// Redis prints a script's numbers with Grisu2, which gives about one in a thousand more digits than it needs.
function hasOnlyMoreDigits(words, results) {
  if (!String(words[1]).startsWith("return redis.call('echo'")) return false;
  const [theirs, ours] = results.map(({ reply }) => reply.split('\r\n')[1]);
  const countDigits = (text) => text.replace(/e.*|\D/g, '').replace(/^0+|0+$/g, '').length;
  return Number(theirs) === Number(ours) && countDigits(theirs) > countDigits(ours);
}

async function compare(kind, addresses, count) {
  let differences = 0;
  for (const protocol of [2, 3]) {
    const servers = [await open(addresses[0], protocol), await open(addresses[1], protocol)];
    const calls = Array.from({ length: count / 2 }, () => randomCommand(kind));
    for (const words of [...(kind === 'redis' ? [...redisCases, ...redisScripts] : []), ...calls]) {
      const results = await Promise.all(servers.map((server) => run(server, words)));
      const [theirs, ours] = results.map((result) => normalize(kind, words, result));
      if (theirs !== ours && !hasOnlyMoreDigits(words, results) && differences++ < 20)
        console.log(`different: ${words.join(' ')}\n  ${kind} ${theirs}\n  fairlead ${ours}`);
    }
    for (const { client, listener } of servers) {
      await ask(client, ['config', 'set', 'notify-keyspace-events', '']);
      [client, listener].forEach((connection) => connection.close());
    }
  }
  return differences;
}

const LIST_NAMES = `local names = {}
  for name, value in pairs(_G) do
    names[#names + 1] = name
    if type(value) == 'table' and name ~= '_G' then
      for member in pairs(value) do names[#names + 1] = name .. '.' .. tostring(member) end
    end
  end
  return table.concat(names, ' ')`;

// Returns how many names of the server's sandbox Fairlead lacks, in scripts and in functions.
async function compareNames(addresses) {
  const library = `#!lua name=names\nredis.register_function('names', function() ${LIST_NAMES} end)`;
  const [theirs, ours] = await Promise.all(addresses.map(async (address) => {
    const client = await Connection.open(address), names = [];
    await ask(client, ['function', 'load', 'replace', library]);
    for (const call of [['eval', LIST_NAMES, 0], ['fcall', 'names', 0]]) {
      const found = (await ask(client, call)).split('\r\n')[1].split(' ');
      assert.ok(found.includes('redis.call'), `${call[0]} lists the names on ${address}`);
      names.push(...found.map((name) => `${name} in ${call[0]}`));
    }
    await ask(client, ['function', 'delete', 'names']);
    client.close();
    return names;
  }));
  const missing = theirs.filter((name) => !ours.includes(name));
  for (const name of missing) console.log(`missing: ${name}`);
  return missing.length;
}

async function withServer(program, port, action) {
  const directory = await mkdtemp(join(tmpdir(), 'fairlead-newer-'));
  const options = ['--port', port, '--bind', '127.0.0.1', '--save', '', '--dir', directory];
  const server = start(program, options);
  try {
    const guard = () => assert.ok(server.isRunning(), `${program} has ended: ${server.output}`);
    const probe = await until('the port', () => Connection.open(`127.0.0.1:${port}`), { ...DESPITE_ERRORS, guard });
    probe.close();
    return await action();
  } finally {
    await server.stop('SIGTERM');
    await rm(directory, { recursive: true });
  }
}

const [fairlead, port, count] = process.argv.slice(2);
const programs = (process.env.FL_IMPORT_SERVERS ?? '').split(':').filter(Boolean);
const kinds = [['redis', 'Redis 8.8', /^Redis.* v=8\.8\./], ['valkey', 'Valkey 9.1', /^Valkey.* v=9\.1\./]];
for (const [kind, title, version] of kinds) {
  const program = programs.find((path) => version.test(String(spawnSync(path, ['--version']).stdout)));
  if (program === undefined) {
    console.log(`skipped: the comparison with ${title}, which tools/install-conda-tools installs`);
    continue;
  }
  const addresses = [`127.0.0.1:${port}`, fairlead];
  const differences = await withServer(program, port,
    async () => await compare(kind, addresses, Number(count)) + await compareNames(addresses));
  console.log(`${count} random commands compared with ${title}, ${differences} different`);
  if (differences > 0) process.exitCode = 1;
}
