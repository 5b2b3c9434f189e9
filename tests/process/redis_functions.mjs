// redis_functions.mjs - FUNCTION and FCALL for redis_compare.mjs: fixed cases, random commands, and payloads that
// each server restores from the other. FLUSHALL keeps libraries, so each list begins with FUNCTION FLUSH.

// COMMAND INFO of FCALL, as that of EVAL, lacks Redis' flag skip_monitor.
export const functionNames = ['delete', 'dump', 'flush', 'help', 'kill', 'list', 'load', 'restore', 'stats']
  .map((name) => `function|${name}`);

const REGISTER = 'redis.register_function';
const ONE = 'function() return 1 end';
const code = (name, body) => `#!lua name=${name}\n${body}`;
const load = (name, body) => ['function', 'load', 'replace', code(name, body)];
const named = (name, body, flags = []) =>
  `${REGISTER}{function_name='${name}', callback=function(keys, args) ${body} end, ` +
  `flags={${flags.map((flag) => `'${flag}'`).join()}}}\n`;

const HEADERS = ['', 'x', '#', '#!lua', '#!lua name=a', '#!lua\n', '#!js name=a\n', '#!js\n', '#!js name=-\n',
  '#!LUA NAME=a\n', '#!lua name=a name=b\n', '#!lua x=1\n', '#!lua name=\n', '#!lua name=a-b\n', '#!lua name="a\n',
  '#!lua name="b"\n', "#!lua  'name=c' \r\n", '#! lua name=a\n', '#!lua\tname=d\n', '#!lua name=e flags=no-writes\n'];

const TOP_LEVELS = ['', 'x x', 'error("a")', 'redis.call("ping")', 'redis.pcall("ping")', 'x = 1', 'redis.x = 1',
  'redis = 1', 'return math.random()', 'return _G', 'return KEYS', 'redis.setresp(3)', 'local a = {} + 1',
  'return loadstring', 'return setmetatable', '\x1bLua', `${REGISTER}()`, `${REGISTER}('a')`, `${REGISTER}(1, ${ONE})`,
  `${REGISTER}({}, ${ONE})`, `${REGISTER}('a', 1)`, `${REGISTER}('a-', ${ONE})`, `${REGISTER}('', ${ONE})`,
  `${REGISTER}('a', ${ONE}, 1)`, `${REGISTER}('a', ${ONE}) ${REGISTER}('a', ${ONE})`,
  `${REGISTER}(('a'):rep(3) .. redis.LOG_WARNING, ${ONE}) redis.log(redis.LOG_DEBUG, 'loaded') return 5`,
  ...['', "function_name='a'", `callback=${ONE}`, 'function_name={}', 'callback=1', 'description={}', 'flags=1',
    "flags={'x'}", 'flags={{}}', 'x=1', '1', '[{}]=1',
    `FUNCTION_NAME='a', callback=${ONE}, flags={'NO-WRITES', 'no-writes'}, description=''`,
    `function_name='a', callback=${ONE}, description='text', flags={'allow-cross-slot-keys', 'no-cluster',
       'allow-stale', 'allow-oom', 'no-writes'}`].map((fields) => `${REGISTER}{${fields}}`)];

const BODIES = ['return {keys, args}', "error('x')", "error({err='MINE x'})", "return redis.error_reply('A b')",
  'return KEYS', 'return ARGV', 'x = 1', 'redis.call = 1', '_G.x = 1', 'setmetatable(_G, {})', 'return {double=1.5}',
  'return redis.register_function', `early.register_function('z', ${ONE})`, "return early.call('ping')",
  "return redis.call('incr')", "return redis.call('set', keys[1], args[1])", "return redis.pcall('lpush', keys[1], 1)",
  "redis.setresp(3) return redis.call('hgetall', 'none')", "return redis.call('fcall', 'f', 0)",
  "return redis.call('function', 'flush')", "return redis.call('function', 'list')",
  "redis.call('select', 1) return redis.call('get', keys[1])", "return redis.acl_check_cmd('fcall', 'f', 0)",
  'return {cjson.encode(args), bit.band(6, 3), struct.size("i4"), #cmsgpack.pack(1), redis.sha1hex("")}',
  'return loadstring("return 7")()', 'return select("#", keys, args)'];

export const functionCases = () => [
  HEADERS.map((header) => ['function', 'load', header.endsWith('\n') ? `${header}${REGISTER}(1, ${ONE})` : header]),
  TOP_LEVELS.flatMap((body) => [load('a', body), 'function list withcode']),
  BODIES.flatMap((body) => [
    load('a', `local early = redis\n${named('f', body)}${named('r', body, ['no-writes'])}`),
    'fcall f 1 k v w', 'fcall F 0', 'fcall r 1 k v', 'fcall_ro r 1 k v', 'fcall_ro f 1 k v', 'get k']),
  [load('a', named('f', 'return 1')), 'fcall', 'fcall f', 'fcall none x', 'fcall f x', 'fcall f -1', 'fcall f 1',
    ['function', 'load', code('a', 'x x')], load('A', named('g', 'return 2')), load('b', named('F', 'return 3')),
    'function list libraryname a', 'function list libraryname b*', "function list libraryname ''", 'function stats',
    'function load', 'function load replace', 'function load x y', 'function load replace replace y', 'function kill',
    'function kill x', 'function delete', 'function delete b', 'function delete A', 'fcall g 0', 'flushall',
    'fcall f 0', 'script flush', 'fcall f 0', 'function restore', 'function restore x', 'function restore x y',
    'function restore x flush z', 'function restore xxxxxxxxxxxxxx flush', 'function dump x',
    'multi', 'function flush', 'function list', 'fcall f 0', load('c', named('h', 'return 4')), 'fcall h 0', 'exec',
    'function flush async', 'function dump', 'command getkeys fcall f 2 a b c', 'command getkeys fcall_ro f 1 a b'],
].map((list) => ['function flush', ...list, 'function flush']);

const RANDOM_BODIES = ["return redis.call('incr', keys[1])", "return redis.call('get', keys[1])", 'return args',
  "return redis.call('rpush', keys[1], unpack(args))", "return redis.call('del', keys[1])"];

export function randomFunctionCommand(random) {
  const pick = (list) => list[random(list.length)];
  const library = () => pick(['one', 'two', 'three', 'Two']);
  const name = () => pick(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j']);
  const choice = random(40);
  if (choice < 8) { // One function for each library: which of two clashes Redis reports is random.
    const text = code(library(), named(name(), pick(RANDOM_BODIES), pick([[], ['no-writes'], ['allow-oom']])));
    return ['function', 'load', ...pick([[], ['replace']]), text];
  }
  if (choice === 8) return ['function', 'delete', library()];
  if (choice === 9) return ['function', 'stats'];
  if (choice === 10) return ['function', 'list', 'withcode', 'libraryname', pick(['one', 'th*', 'x'])];
  const called = pick([name(), name(), name().toUpperCase()]);
  return [pick(['fcall', 'fcall', 'fcall_ro']), called, '1', pick(['a', 'b']), ...pick([[], ['1'], ['x', 'y']])];
}

// Redis compresses long code, so the two payloads differ. Both servers must treat each of them alike.
export async function compareFunctionDumps(comparison, pair, encode) {
  const fill = [['function', 'flush'], load('one', named('f', `return '${'x'.repeat(500)}'`)),
    load('two', named('g', 'return 2', ['no-writes']))];
  for (const connection of pair) {
    await comparison.run(pair, fill);
    connection.send(encode(['function', 'dump']));
    const reply = await connection.receive();
    const restore = (...policy) => [['function', 'restore', reply.subarray(reply.indexOf('\n') + 1, -2), ...policy],
      ['function', 'list', 'withcode'], ['fcall', 'f', '0'], ['fcall_ro', 'g', '0']];
    await comparison.run(pair, [['function', 'delete', 'one'], ...restore(), ...restore('replace'),
      ['function', 'flush'], ...restore('APPEND'), ['function', 'flush'], load('three', named('g', 'return 3')),
      ...restore(), ...restore('replace'), ...restore('flush'),
      ['function', 'flush'], load('one', named('g', 'return 4')), ...restore('replace')]);
  }
  await comparison.run(pair, [['function', 'flush']]);
}
