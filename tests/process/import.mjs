// `fairlead import` from a real Redis into a cluster of three: values of all kinds, and a leader that dies meanwhile.
//
//   node import.mjs BINARY [--port N]
//
// Exit: 0 as it should be, 1 not, 2 usage, 77 skipped: there is no redis-server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { start, stopAll } from './start.mjs';
import { until } from './until.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node import.mjs BINARY [--port N]');
  process.exit(2);
}
try {
  execFileSync('redis-server', ['--version']);
} catch {
  console.log('skipped: there is no redis-server here to copy from');
  process.exit(77);
}
const port = Number(value ?? 21800);
const directory = mkdtempSync(join(tmpdir(), 'fairlead-import-'));
const cluster = new Cluster({ binary, directory: join(directory, 'cluster'), size: 3, port });
const address = `127.0.0.1:${port + 50}`;
const MANY = 50000;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const password = join(directory, 'password');
writeFileSync(password, 'secret\n');
const settings = ['--port', port + 50, '--save', '', '--dir', directory, '--requirepass', 'secret'].map(String);
start('redis-server', settings);
const source = connect(port + 50, { password: 'secret' });

const run = (...words) =>
  cluster.command('import', address, '--dir', cluster.directory, '--from-password-file', password, ...words);

// All that a key is, but for the order where there is none.
async function read(client, key) {
  const readers = {
    string: () => client.getBuffer(key),
    list: () => client.lrangeBuffer(key, 0, -1),
    set: async () => (await client.smembers(key)).sort(),
    zset: () => client.zrange(key, 0, -1, 'WITHSCORES'),
    hash: async () => Object.entries(await client.hgetall(key)).sort(),
  };
  return readers[await client.type(key)]?.();
}

// Values of 2.5 MB, which are copied in pieces.
const HUGE = `
  for k = 1, 2500 do
    local text = {}
    for part = 1, 25 do text[part] = redis.sha1hex(k .. part) end
    text = table.concat(text)
    redis.call('RPUSH', 'list:huge', text)
    redis.call('SADD', 'set:huge', text)
    redis.call('ZADD', 'ranks:huge', k / 7, text)
    redis.call('HSET', 'hash:huge', k, text)
  end`;

// In another database, on a connection of its own.
const elsewhere = (client) => client.duplicate({ db: 3 }).on('error', () => {});

async function fill() {
  const numbers = Array.from({ length: 5000 }, (_, k) => k);
  await source.mset('number', '-12', 'empty', '', 'zeros', '0'.repeat(3000000), 'text', 'a'.repeat(100));
  await source.set(Buffer.from([0, 13, 10, 255]), Buffer.from([255, 0, 13, 10]));
  await source.rpush('list', 1, 'two', '');
  await source.rpush('list:large', numbers);
  await source.sadd('set', 1, 2, 3);
  await source.sadd('set:large', numbers.map((k) => `member ${k}`));
  await source.zadd('ranks', 0.1, 'a', '-inf', 'b');
  await source.zadd('ranks:large', numbers.flatMap((k) => [k / 7, `m${k}`]));
  await source.hset('hash', 'field', 'value');
  await source.hset('hash:large', numbers.flatMap((k) => [`f${k}`, k]));
  await source.eval(HUGE, 0);
  await source.pexpire('hash:huge', 3600000);
  await source.set('for an hour', 'x', 'EX', 3600);
  await source.set('for a moment', 'x', 'PX', 300);
  await source.pipeline().select(3).set('here', 3).select(0).exec();
}

async function copiesAllKinds(target) {
  await fill();
  const keys = await source.keysBuffer('*');
  await target.set('list', 'mine');
  const first = await run();
  assert.equal(first.code, 5, first.stderr);
  assert.match(first.stderr, /1 \(list\): the cluster has such keys already/);
  assert.equal(await target.get('list'), 'mine');
  const second = await run('--replace');
  assert.equal(second.code, 0, second.stderr);
  assert.match(second.stdout, /copied from .*: \d strings, 3 lists, 3 sets, 3 sorted sets, 3 hashes\n$/);
  for (const key of keys.filter((name) => name.toString() !== 'for a moment'))
    assert.deepEqual(await read(target, key), await read(source, key), key.toString());
  for (const key of ['for an hour', 'hash:huge']) {
    const left = await target.ttl(key);
    assert.ok(left > 3500 && left <= 3600, `${left} s`);
  }
  assert.deepEqual(await target.keys('fairlead:*'), []);
  await until('the key expires', async () => (await target.exists('for a moment')) === 0);
  const third = elsewhere(target);
  assert.deepEqual([await third.get('here'), await target.get('here'), await third.dbsize()], ['3', null, 1]);
  third.disconnect();
}

// On a terminal, each large value has a line of its own, from its first element on.
async function showsLargeValues() {
  const words = [binary, 'import', address, '--dir', cluster.directory, '--from-password-file', password, '--replace'];
  const job = start('script', ['-qec', words.join(' '), '/dev/null']);
  assert.equal(await job.ended, 0, job.output);
  for (const kind of ['list', 'set', 'sorted set', 'hash'])
    assert.match(job.stdout, new RegExp(`a large ${kind} .* of 2,500`), job.output);
}

// A service manager stops it: it says how far it came.
async function saysWhereItStopped() {
  const copying = follow();
  await copying.begun();
  copying.child.kill('SIGTERM');
  assert.equal(await copying.ended, 1, copying.output);
  assert.match(copying.output, /it was stopped after [\d,]+ keys and \d+ changes; \d+ more changes are known/);
  assert.match(copying.output, /do +empty the cluster with FLUSHALL, and begin again/);
}

// A server that answers all with this.
async function refusesOne(info, pattern) {
  const answer = `$${info.length}\r\n${info}\r\n`;
  const fake = createServer((socket) => socket.on('data', () => socket.write(answer)).on('error', () => {}));
  await new Promise((resolve) => fake.listen(port + 51, '127.0.0.1', resolve));
  const result = await cluster.command('import', `127.0.0.1:${port + 51}`, '--dir', cluster.directory);
  fake.close();
  assert.equal(result.code, 1, result.stderr);
  assert.match(result.stderr, pattern);
}

async function refuses() {
  await refusesOne('redis_version:7.2.4\r\nloading:1', /is loading its keys[^]*loading:0/);
  await refusesOne('redis_mode:sentinel', /it is a Sentinel/);
  await refusesOne('redis_version:7.0.15\r\nmaster_link_status:down', /may lack keys/);
  const wrong = await cluster.command('import', address, '--dir', cluster.directory);
  assert.equal(wrong.code, 1);
  assert.match(wrong.stderr, /NOAUTH[^]*--from-password-file FILE/);
  const nobody = await cluster.command('import', '127.0.0.1:1', '--dir', cluster.directory);
  assert.equal(nobody.code, 4, nobody.stderr);
  const itself = await cluster.command('import', `127.0.0.1:${port + 10}`, '--dir', cluster.directory);
  assert.match(itself.stderr, /is a node of the cluster/);
}

// An application that changes keys of all kinds until it is told to end, and more than 1,000 times.
async function write(state) {
  for (let count = 0; !state.isOver || count <= 1000; count += 10) {
    const changes = source.pipeline().select(3).incr('here').select(0);
    for (let k = count; k < count + 10; k++) {
      const name = (k * 7919) % MANY;
      changes.set(`many:${name}`, `new ${k}`).del(`many:${name + 1}`).rpush(`list:${k % 50}`, k);
      changes.zincrby('ranks', k, `m${k % 50}`).set(`brief:${k}`, 1, 'PX', 50);
    }
    await changes.exec();
  }
}

// Starts to follow the source.
function follow() {
  const words = ['import', address, '--dir', cluster.directory, '--from-password-file', password, '--follow'];
  const copying = start(binary, words);
  copying.begun = () =>
    until('the import follows', () => copying.output.includes('until Ctrl-C') || !copying.isRunning());
  return copying;
}

// What no event tells of ends the command, while applications still work with the source.
async function seesWhatNoEventTells() {
  const causes = [
    [() => source.config('SET', 'notify-keyspace-events', 'K'), /notify-keyspace-events was changed/],
    [() => source.swapdb(4, 5), /FLUSHALL, FLUSHDB or SWAPDB was used/],
    [() => source.client('KILL', 'TYPE', 'pubsub'), /the connection for keyspace events broke/],
  ];
  for (const [cause, pattern] of causes) {
    await source.config('SET', 'notify-keyspace-events', 'EA');
    const copying = follow();
    await copying.begun();
    await cause();
    await source.set('untold', 1);
    assert.equal(await copying.ended, 1, copying.output);
    assert.match(copying.output, pattern);
    assert.match(copying.output, /do +empty the cluster with FLUSHALL, and begin again/);
  }
}

// What changes meanwhile is copied, too, each change in its turn, though the leader dies.
async function follows(target) {
  await source.flushall();
  await source.eval("for k = 1, ARGV[1] do redis.call('SET', 'many:' .. k, k) end", 0, MANY);
  await target.flushall();
  const deaf = await run('--follow');
  assert.equal(deaf.code, 1);
  assert.match(deaf.stderr, /notify-keyspace-events EA/);
  await source.config('SET', 'notify-keyspace-events', 'EA');
  const copying = follow();
  const state = { isOver: false };
  const writing = write(state);
  await until('a tenth is copied', async () => (await target.dbsize()) >= MANY / 10, { pauseMs: 5 });
  const { name, pid } = await cluster.awaitLeader();
  process.kill(pid, 'SIGKILL');
  await copying.begun();
  await sleep(200);
  state.isOver = true;
  await writing;
  copying.child.kill('SIGINT');
  assert.equal(await copying.ended, 0, copying.output);
  assert.match(copying.output, /changes copied since: the cluster has all that the source has/);
  const other = connect(cluster.ports[cluster.names.findIndex((each) => each !== name)]);
  await until('the brief keys expire',
    async () => (await source.exists('brief:0')) + (await other.keys('brief:*')).length === 0);
  const keys = (await source.keys('*')).sort();
  assert.deepEqual((await other.keys('*')).sort(), keys);
  const texts = keys.filter((key) => key.startsWith('many:'));
  assert.deepEqual(await other.mget(texts), await source.mget(texts));
  for (const key of keys.filter((each) => !each.startsWith('many:')))
    assert.deepEqual(await read(other, key), await read(source, key), key);
  const thirds = [elsewhere(source), elsewhere(other)];
  assert.equal(await thirds[1].get('here'), await thirds[0].get('here'));
  for (const client of [...thirds, other]) client.disconnect();
}

try {
  await cluster.up();
  const target = connect(port + 10);
  await copiesAllKinds(target);
  await showsLargeValues();
  await refuses();
  await follows(target);
  await saysWhereItStopped();
  await seesWhatNoEventTells();
  target.disconnect();
  console.log('all that a Redis had is in the cluster');
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  source.disconnect();
  await stopAll();
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
process.exit(); // After a failure, clients would try to reconnect for ever.
