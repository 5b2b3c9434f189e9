// A cluster of real nodes as a cache: set up by options, full, and through the loss of its leader. And
// notify-keyspace-events, which a client sets once through one node.
//
//   node eviction.mjs BINARY --port BASE
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';
import { FAIL_FAST, withClient } from './connect.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const LIMIT = 1 << 20;
const VALUE = 'x'.repeat(1000);
const scratch = mkdtempSync(join(tmpdir(), 'fairlead-eviction-'));
const file = join(scratch, 'cache.conf');
const cluster = new Cluster({ binary: process.argv[2], directory: join(scratch, 'data'), size: 3,
  port: Number(process.argv[4]) });
const portOf = (name) => cluster.ports[cluster.names.indexOf(name)];

const using = (port, db, work) => withClient(port, { ...FAIL_FAST, db }, work);

const untilAllSay = (name, value) => Promise.all(cluster.ports.map((port) => until(`${port} has ${name} ${value}`,
  () => using(port, 0, async (client) => (await client.config('GET', name))[1] === value), DESPITE_ERRORS)));

async function figure(port, name) {
  return Number((await using(port, 0, (client) => client.info())).match(new RegExp(`^${name}:(\\d+)`, 'm'))[1]);
}

// Writes three times as much as fits. Any error ends the test.
const overfill = (port, prefix) => using(port, 1, async (client) => {
  for (let batch = 0; batch < 150; batch++) {
    await Promise.all(Array.from({ length: 20 }, (_, k) => client.set(`${prefix}:${batch}:${k}`, VALUE)));
  }
});

const up = (policy, databases) => cluster.must('up', '3', '--port', String(cluster.port), '--dir', cluster.directory,
  '--', '--maxmemory', '1mb', '--maxmemory-policy', policy, '--maxmemory-databases', databases);

async function aFileMaySetThePolicy() {
  const check = (line) => {
    writeFileSync(file, `bootstrap = a=127.0.0.1:${cluster.port + 1}\nmaxmemory = 1mb\n${line}\n`);
    return cluster.command('serve', '--check', '--config', file, '--name', 'a', '--dir', join(scratch, 'unused'),
      '--peer', `127.0.0.1:${cluster.port + 1}`, '--cluster-id', '1'.repeat(32));
  };
  for (const line of ['maxmemory-policy = allkeys-lru', 'redis.maxmemory-policy = noeviction']) {
    const { code, stderr } = await check(line);
    assert.equal(code, 0, stderr);
  }
  assert.equal((await check('redis.maxmemory-samples = 10\nredis.lfu-decay-time = 5')).code, 0);
  assert.match((await check('maxmemory-policy = lru')).stderr, /maxmemory-policy[^]*allkeys-lru/);
}

async function aFullCacheTakesWrites() {
  await up('allkeys-lru', '1');
  await untilAllSay('maxmemory-policy', 'allkeys-lru');
  const { name } = await cluster.awaitLeader();
  const follower = portOf(cluster.names.find((other) => other !== name));
  await using(follower, 0, (client) => client.set('lock', 'held', 'EX', 1000));
  await overfill(follower, 'first');
  await cluster.settle();
  for (const port of cluster.ports) {
    assert.ok(await figure(port, 'evicted_keys') > 1500);
    const memory = await figure(port, 'used_memory');
    assert.ok(memory > LIMIT * 0.85 && memory < LIMIT * 1.05, `${port} uses ${memory} bytes`);
  }
  assert.match(await cluster.must('log', '--dir', cluster.directory, '--first', '2000'), /\(evict \d+ keys\)/);
  assert.doesNotMatch((await cluster.command('doctor', '--dir', cluster.directory)).stdout, /maxmemory/);
}

// Spring Session does this, and then relies on the events of expiry.
async function eventsOutliveTheNodeThatWasAsked() {
  const leader = await cluster.awaitLeader();
  await using(portOf(leader.name), 0, async (client) => {
    assert.equal(await client.config('SET', 'notify-keyspace-events', 'Egx'), 'OK');
    await client.incr('sessions');
  });
  process.kill(leader.pid, 'SIGKILL');
  const port = portOf(cluster.names.find((other) => other !== leader.name));
  await until('another node takes writes', () => using(port, 0, (client) => client.incr('sessions')), DESPITE_ERRORS);
  await expectExpiryEvent(port);
  await overfill(port, 'second');
  await cluster.start(leader.name);
}

const expectExpiryEvent = (port) => using(port, 0, async (listener) => {
  const heard = [];
  listener.on('message', (_, key) => heard.push(key));
  await listener.subscribe('__keyevent@0__:expired');
  await using(port, 0, (client) => client.set('session', 1, 'PX', 1));
  await until('the event has come', async () => heard.includes('session'));
});

async function settingsOutliveARestart() {
  await using(cluster.ports[2], 0, (client) => client.config('SET', 'maxmemory-policy', 'allkeys-lfu'));
  await cluster.down();
  await up('allkeys-lru', '1,2');
  await untilAllSay('maxmemory-databases', '1,2'); // This option has changed, and that of the policy has not.
  await untilAllSay('maxmemory-policy', 'allkeys-lfu');
  await expectExpiryEvent(cluster.ports[1]);
  assert.equal(await using(cluster.ports[0], 0, (client) => client.get('lock')), 'held');
  await cluster.down();
  await up('noeviction', 'all');
  await untilAllSay('maxmemory-policy', 'noeviction');
  await assert.rejects(overfill(cluster.ports[0], 'third'), /OOM/);
}

const upWith = (...options) => cluster.command('up', '--dir', cluster.directory, '--', ...options);

async function upSaysWhatBecomesOfOptions() {
  const wrong = await upWith('--announce-redis-version', 'banana');
  assert.equal(wrong.code, 2);
  assert.match(wrong.stderr, /three numbers/);
  const options = ['--maxmemory=2mb', '--maxmemory-policy', 'allkeys-random'];
  const { stdout } = await upWith(...options);
  assert.match(stdout, new RegExp(`not saved[^]* down --dir \\S+ && \\S+ up --dir \\S+ -- ${options.join(' ')}\n`));
  assert.match(stdout, /unless you add them: --maxmemory-databases all\n/);
  await cluster.down();
  assert.match((await upWith(...options)).stdout, /are dropped: --maxmemory-databases all\n/);
  await untilAllSay('maxmemory-policy', 'allkeys-random');
}

async function importWarnsOfEvictions() {
  const dump = join(scratch, 'dump.rdb');
  const load = () => cluster.command('import', dump, '--replace', '--dir', cluster.directory);
  await cluster.must('export', dump, '--dir', cluster.directory);
  const roomy = await load();
  assert.deepEqual([roomy.code, roomy.stderr], [0, '']);
  await using(cluster.ports[0], 0, (client) => client.flushall());
  await cluster.settle();
  for (const port of cluster.ports) await using(port, 0, (client) => client.config('SET', 'maxmemory', '600kb'));
  await overfill(cluster.ports[0], 'fourth');
  const tight = await load();
  assert.equal(tight.code, 0, tight.stderr);
  assert.match(tight.stderr, /^warning: .* evicted [\d,]+ keys during the import/);
  assert.match((await cluster.command('import', 'dump.rbd')).stderr, /no file of that name/);
  for (const words of [['up', '--restore', dump], ['backup', 'restore', dump]]) {
    const { code, stderr } = await cluster.command(...words, '--dir', join(scratch, 'unused'));
    assert.equal(code, 1);
    assert.match(stderr, /is an RDB file[^]* import\s+\S+dump\.rdb/);
  }
}

async function doctorSaysWhyNothingIsEvicted() {
  await using(cluster.ports[0], 0, (client) => client.config('SET', 'maxmemory-databases', '2,3'));
  await cluster.settle();
  const { stdout } = await cluster.command('doctor', '--dir', cluster.directory);
  assert.match(stdout, /maxmemory-policy allkeys-random\s+maxmemory-databases is 2,3/);
}

try {
  await aFileMaySetThePolicy();
  await aFullCacheTakesWrites();
  await eventsOutliveTheNodeThatWasAsked();
  await settingsOutliveARestart();
  await upSaysWhatBecomesOfOptions();
  await importWarnsOfEvictions();
  await doctorSaysWhyNothingIsEvicted();
  console.log('a full cache takes writes, and its settings outlive a fail-over and a restart');
} finally {
  await cluster.down();
  rmSync(scratch, { recursive: true, force: true });
}
