// Prints the commands that ../alike.sh gives to each build, in RESP.
import { encode, generator, randomCommand } from '../../process/redis_compare.mjs';
import { randomDerivedCommand } from '../../process/redis_derived.mjs';
import { randomRankedCommand } from '../../process/redis_ranked.mjs';
import { scriptCases } from '../../process/script_cases.mjs';

// Values at which C leaves a result open, or processors differ.
const VALUES = ['0', '-0', '0.1', '-1', '-2.5', '3', '200', '123456789', '-1640544896', '2147483647', '2147483648',
  '-2147483648', '-2147483649', '4294967298', '0x1p53', '0x1p63', '-0x1p63', '0x1.8p63', '0x1p64', '-0x1p64', '1e308',
  '5e-324', 'inf', '-inf', 'nan', '-nan', 'word'];
const OF_TWO = ['x + y', 'x - y', 'x * y', 'x / y', 'x % y', 'x ^ y', 'x < y', 'x .. y', 'ARGV[1] + ARGV[2]',
  'ARGV[1] * ARGV[2]', 'ARGV[1] % ARGV[2]', '(x * 1103515245 + y) % 2147483647', '("hello"):sub(x, y)',
  '("hello"):byte(x, y)', 'unpack({1, 2}, x, y)', 'table.concat({1, 2}, "", x, y)', 'tonumber(x, y)',
  'bit.lshift(x, y)', ...'atan2 fmod ldexp max min pow random'.split(' ').map((name) => `math.${name}(x, y)`)];
const OF_ONE = ['-x', 'tostring(x)', '({1, 2})[x]', 'next({[x] = 1, 2})', 'select(x, 1, 2)', '("hello"):find("l", x)',
  'string.char(x)', 'table.remove({1, 2}, x)', 'table.maxn{[x] = 1}', 'error("a", x)', 'getfenv(x) == _G',
  'cjson.encode(x)', 'cjson.encode{[x] = 1}', 'cjson.encode{1, [x] = 1}', 'cjson.decode(ARGV[1])', 'bit.tohex(x)',
  'cmsgpack.pack(x)', 'struct.pack("dfi8I8", x, x, x, x)', 'struct.unpack("b", "abc", x)', 'redis.call("echo", x)',
  'math.randomseed(x), math.random()', 'loadstring("return " .. x .. " % 0, 1 / " .. x)()',
  ...[...'cdiouxXeg'].map((letter) => `("%${letter}"):format(x)`),
  ...'abs acos asin atan ceil cos cosh deg exp floor frexp log log10 modf rad sin sinh sqrt tan tanh'.split(' ')
    .map((name) => `math.${name}(x)`)];
const OTHERS = ['tonumber("0b101", 2)', '#("ab"):rep(9000):upper():reverse()', 'loadstring("return {\\n(")',
  'loadstring("x = {\\n1 2")', 'loadstring("\\200")', '("%q"):format("\\200\\0"), "\\200" < "a", ("\\200"):find"%a"',
  'cjson.encode("\\200"), cjson.decode([["\\u00e9"]])', 'cjson.decode("\\200")', 'cjson.decode(\'"\\\\\\200"\')'];

// A result has the sign of NaN, the work that was counted, and the address of the next allocation.
const observed = (body) => `local function f(...) ${body} end local results = {pcall(f)}
  for k = 1, #results do local v = results[k]
    results[k] = type(v) == 'number' and ('%.17g'):format(v)
      or type(v) == 'table' and cmsgpack.pack(v) or tostring(v) end
  return {results, tostring(rawget(_G, 'os') and os.clock()), tostring{}, collectgarbage'count' * 1024}`;
const expression = (text, ...values) => ['eval', observed(`return (function(x, y) return ${text} end)(
  tonumber(ARGV[1]) or ARGV[1], tonumber(ARGV[2]) or ARGV[2])`), 0, ...values];

const random = generator(1);
const calls = [
  ...OF_TWO.flatMap((text) => VALUES.flatMap((x) => VALUES.map((y) => expression(text, x, y)))),
  ...OF_ONE.flatMap((text) => VALUES.map((x) => expression(text, x, 0))),
  ...OTHERS.map((text) => expression(text, 0, 0)),
  ...scriptCases().flat().filter((words) => words[0] === 'eval' && words.length > 2)
    .map(([name, script, ...words]) => [name, observed(script), ...words]),
  ...[randomCommand, randomRankedCommand, randomDerivedCommand].flatMap((make) => Array.from({ length: 600 },
    () => ['eval', observed('return redis.pcall(unpack(ARGV))'), 0, ...make(random)])),
];
process.stdout.write(Buffer.concat(calls.map(encode)));
