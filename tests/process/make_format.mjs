// make_format.mjs BINARY NAME - makes tests/formats/NAME: what nodes of this version leave on their disks, with all
// kinds of data in their logs and snapshots. Each release adds one, which formats.mjs opens from then on.
// If NAME ends with -later-calls, the log holds the calls of later_calls.mjs instead, and there is no snapshot.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Cluster, runLines } from './cluster.mjs';
import { connectNodeRedis } from './connect.mjs';
import { readAll } from './contents.mjs';
import { writeCutOffCalls, writeFeedCalls, writeLaterCalls } from './later_calls.mjs';

const [binary, name] = process.argv.slice(2);
const FAR = '4102444800000'; // 2100-01-01
const SCRIPT = "return redis.call('incrby', KEYS[1], ARGV[1])";
const LIBRARY = "#!lua name=sample\nredis.register_function('length', function(k) return redis.call('xlen', k[1]) end)";

const numbers = (count, each) => Array.from({ length: count }, (_, k) => each(k)).flat().map(String);

// Small and large values of each type, which are kept in different forms.
function values(prefix) {
  const word = (k) => `${prefix}:${k}:${'x'.repeat(k % 90)}`;
  return [
    ['SET', `${prefix}:text`, 'h\u00e9llo \u0000 world'],
    ['SET', `${prefix}:large`, 'large '.repeat(20000)],
    ['SET', `${prefix}:ends`, 'later', 'PXAT', FAR],
    ['INCRBY', `${prefix}:number`, '-42'],
    ['HSET', `${prefix}:hash`, 'name', 'Ada', 'year', '1815'],
    ['HSET', `${prefix}:hash:large`, ...numbers(700, (k) => [word(k), k])],
    ['SADD', `${prefix}:set:numbers`, ...numbers(300, (k) => k * 7)],
    ['SADD', `${prefix}:set:large`, ...numbers(700, word)],
    ['RPUSH', `${prefix}:list`, 'a', 'b', '', 'd'],
    ['RPUSH', `${prefix}:list:large`, ...numbers(2000, word)],
    ['ZADD', `${prefix}:ranked`, '1.5', 'one', '-inf', 'least', '3e100', 'most'],
    ['ZADD', `${prefix}:ranked:large`, ...numbers(700, (k) => [k / 8, word(k)])],
    ['PEXPIREAT', `${prefix}:hash`, FAR],
    ['HSET', `${prefix}:hash:expiring`, 'kept', '1', 'ends', '2'],
    ['HPEXPIREAT', `${prefix}:hash:expiring`, FAR, 'FIELDS', '1', 'ends'],
    ['PFADD', `${prefix}:sketch`, ...numbers(100, word)],
    ['GEOADD', `${prefix}:places`, '13.4', '52.5', 'Berlin', '-0.1', '51.5', 'London'],
    ...Array.from({ length: 200 }, (_, k) => ['XADD', `${prefix}:stream`, '*', k % 3 ? 'job' : 'other', word(k)]),
    ['XGROUP', 'CREATE', `${prefix}:stream`, 'workers', '0'],
    ['XREADGROUP', 'GROUP', 'workers', 'first', 'COUNT', '5', 'STREAMS', `${prefix}:stream`, '>'],
    ['XTRIM', `${prefix}:stream`, 'MAXLEN', '198'],
  ];
}

const others = [
  ['ACL', 'SETUSER', 'ann', 'on', '>secret', '~before:*', '+@read', '+set'],
  ['SCRIPT', 'LOAD', SCRIPT],
  ['ONCE', 'token', 'PX', '100000000000', 'INCR', 'once'],
  ['FUNCTION', 'LOAD', LIBRARY],
  ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-lru'],
];

// The same answers from any node, and again and again.
async function answers(client) {
  const sha = await client.sendCommand(['SCRIPT', 'LOAD', SCRIPT]);
  const commands = [['ONCE', 'token', 'PX', '100000000000', 'INCR', 'once'], ['SCRIPT', 'EXISTS', sha], ['ACL', 'LIST'],
    ['ACL', 'DRYRUN', 'ann', 'SET', 'before:x', 'y'], ['ACL', 'DRYRUN', 'ann', 'SET', 'other', 'y'],
    ['FCALL', 'length', '1', 'behind:stream'], ['CONFIG', 'GET', 'maxmemory-policy'],
    ['XPENDING', 'behind:stream', 'workers'], ['HPERSIST', 'behind:hash:expiring', 'FIELDS', '1', 'kept']];
  const asked = [];
  for (const words of commands) asked.push([words, await client.sendCommand(words)]);
  return asked;
}

async function write(cluster, prefix, database) {
  const { listen } = await cluster.leader();
  const client = await connectNodeRedis(Number(listen.split(':').pop()));
  await client.sendCommand(['SELECT', String(database)]);
  for (const words of values(prefix)) await client.sendCommand(words);
  await client.close();
}

async function writeAllKinds(cluster, client) {
  const dir = ['--dir', cluster.directory];
  await write(cluster, 'before', 0);
  await write(cluster, 'before', 3);
  for (const words of others) await client.sendCommand(words);
  await cluster.must('snapshot', ...dir);
  await cluster.must('leader', 'move', ...dir);
  await write(cluster, 'behind', 0);
  await write(cluster, 'behind', 15);
  for (const words of [['DEL', 'before:list'], ['LPOP', 'before:list:large', '1500'], ['ACL', 'SETUSER', 'bob', 'on']])
    await client.sendCommand(words);
  return [...await answers(client), ...await writeFeedCalls(client)];
}

const directory = await mkdtemp(join(tmpdir(), 'fairlead-format-'));
const cluster = new Cluster({ binary, directory: join(directory, 'fairlead-data'), size: 3, port: 21300 });
const dir = ['--dir', cluster.directory];
try {
  await cluster.must('up', '3', ...dir, '--port', '21300', '--', '--segment-size', '256KiB');
  const client = await connectNodeRedis(21300);
  const writeCalls = name === 'level-11-later-calls' ? writeCutOffCalls : writeLaterCalls;
  const asked = name.endsWith('-later-calls') ? await writeCalls(client) : await writeAllKinds(cluster, client);
  const keys = await readAll(21300);
  await client.close();
  await cluster.settle();
  await cluster.must('down', ...dir);
  const target = fileURLToPath(new URL(`../formats/${name}/`, import.meta.url));
  await mkdir(target);
  await writeFile(join(target, 'expected.json'), `${JSON.stringify(keys, null, 1)}\n`);
  await writeFile(join(target, 'asked.json'), `${JSON.stringify(asked, null, 1)}\n`);
  const options = ['--exclude', 'n?/log', '--owner=0', '--group=0', '-C', directory];
  await runLines('tar', [...options, '-cJf', join(target, 'data.tar.xz'), 'fairlead-data']);
  console.log(`${Object.keys(keys).length} keys in tests/formats/${name}`);
} finally {
  await cluster.down();
  await rm(directory, { recursive: true, force: true });
}
