// BullMQ, Sidekiq and RQ fill a cluster of three until maxmemory refuses their jobs. The cluster stays above the limit
// while its leader is killed, and workers start there. Each accepted job must be done, and no refused one.
//
//   node full_queues.mjs BINARY [--port N]
//
// Exit: 0 as it should be, 1 not, 2 usage, 77 skipped: Sidekiq or RQ is not installed.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { FlowProducer, Queue, Worker } from 'bullmq';
import Redis from 'ioredis';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { start, stopAll } from './start.mjs';
import { until } from './until.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node full_queues.mjs BINARY [--port N]');
  process.exit(2);
}
const PYTHON = '/usr/bin/python3';
if (spawnSync(PYTHON, ['-c', 'import rq']).status !== 0 || spawnSync('sidekiq', ['--version']).status !== 0) {
  console.log('skipped: python3-rq or ruby-sidekiq is not installed');
  process.exit(77);
}
const MIB = 1 << 20;
const LIMIT_MIB = 4;
const PATIENCE_MS = 90000;
const PADDING = 'x'.repeat(4000);
const OOM = /OOM command not allowed/;

const directory = mkdtempSync(join(tmpdir(), 'fairlead-full-queues-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port: Number(value ?? 21800) });
const sentinels = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
const connection = { sentinels, name: 'mymaster' };
const tolerate = (emitter) => emitter.on('error', () => {});
const numbersBelow = (count) => Array.from({ length: count }, (_, number) => number);

// ------------------------------------------------------------------------------------------------------------ BullMQ

// Adds plain, prioritized and delayed jobs and flows in turns, until each kind was refused. Returns the accepted names.
async function fillBull(queue) {
  const flows = tolerate(new FlowProducer({ connection }));
  const data = { padding: PADDING };
  const child = (name, opts) => ({ name, queueName: queue.name, data, opts });
  const kinds = [
    (name) => queue.add(name, data).then(() => [name]),
    (name, number) => queue.add(name, data, { priority: 1 + (number % 5) }).then(() => [name]),
    (name, number) => queue.add(name, data, { delay: 100 + 10 * number }).then(() => [name]),
    async (name) => {
      const children = [child(`${name}a`), child(`${name}b`, { delay: 500 })];
      await flows.add({ ...child(name), children });
      return [name, ...children.map((job) => job.name)];
    },
  ];
  const accepted = [];
  for (let number = 0, refusals = 0; refusals < kinds.length; number++) {
    try {
      accepted.push(...(await kinds[number % kinds.length](`j${number}`, number)));
    } catch (error) {
      assert.match([error, ...(error.previousErrors ?? [])].join(), OOM);
      refusals++;
    }
  }
  return accepted;
}

// A job whose reply was lost with a node stalls. BullMQ's own times would return it only after a minute.
function startBull(queue, work) {
  const options = { concurrency: 5, lockDuration: 2000, stalledInterval: 500, maxStalledCount: 99, runRetryDelay: 99 };
  for (let count = 0; count < 2; count++) tolerate(new Worker(queue.name, work, { connection, ...options }));
}

// --------------------------------------------------------------------------------------------------- Sidekiq and RQ

const doneFile = (name) => join(directory, `${name}.done`);
const optionsFor = (name) => ({
  cwd: dirname(fileURLToPath(import.meta.url)),
  env: { ...process.env, DONE: doneFile(name), SENTINELS: JSON.stringify(sentinels), PYTHONDONTWRITEBYTECODE: '1' },
});
const run = (name, program, ...words) =>
  promisify(execFile)(program, words, { ...optionsFor(name), timeout: PATIENCE_MS });
const workRq = () => run('rq', PYTHON, '-m', 'rq.cli', 'worker', '--burst', '--quiet', '--worker-class',
  'rq.worker.SimpleWorker', '--url', `redis://127.0.0.1:${cluster.port}`);

function doneBy(name) {
  const text = existsSync(doneFile(name)) ? readFileSync(doneFile(name), 'latin1') : '';
  return text.split('\n').slice(0, -1).map(Number).sort((a, b) => a - b);
}

// -------------------------------------------------------------------------------------------------------------- main

async function expectFull() {
  for (const port of cluster.ports) {
    const node = connect(port);
    await node.exists('ballast'); // After a read, the node has applied all earlier writes.
    await assert.rejects(node.set('probe', 1), OOM);
    node.disconnect();
  }
}

// Each application gets one MiB, and then a ballast keeps the cluster above its limit, whatever the workers remove.
async function fill(redis, queue) {
  const resizeBallast = (mib) =>
    redis.eval("redis.call('del', 'ballast') redis.call('setrange', 'ballast', ARGV[1], 'x')", 0, mib * MIB);
  await resizeBallast(LIMIT_MIB - 1);
  const bull = await fillBull(queue);
  await resizeBallast(LIMIT_MIB - 2);
  const sidekiq = Number((await run('sidekiq', 'ruby', 'sidekiq_jobs.rb', 'fill')).stdout);
  await resizeBallast(LIMIT_MIB - 3);
  const rq = Number((await run('rq', PYTHON, 'rq_full.py', String(cluster.port))).stdout);
  await resizeBallast(LIMIT_MIB + 1);
  assert.ok(bull.length > 100 && sidekiq > 100 && rq > 20, `accepted: ${[bull.length, sidekiq, rq]}`);
  return { bull, sidekiq, rq };
}

async function main() {
  await cluster.must('up', '3', '--port', String(cluster.port), '--dir', cluster.directory, '--', '--maxmemory',
    `${LIMIT_MIB}mb`);
  const redis = tolerate(new Redis(connection));
  const queue = tolerate(new Queue('full', { connection }));
  const accepted = await fill(redis, queue);
  await expectFull();

  // The leader dies while BullMQ's workers hold jobs.
  const worked = new Set();
  const { name, pid } = await cluster.awaitLeader();
  let isKilled = false;
  startBull(queue, async (job) => {
    worked.add(job.name);
    if (worked.size > accepted.bull.length / 3 && !isKilled) isKilled = process.kill(pid, 'SIGKILL');
  });
  await until('the death of the leader', () => isKilled);
  await until('a new leader', async () => (await cluster.awaitLeader()).name !== name);
  await cluster.start(name);

  start('sidekiq', ['--require', './sidekiq_jobs.rb'], optionsFor('sidekiq'));
  await until('the end of all jobs of Sidekiq', () => doneBy('sidekiq').length >= accepted.sidekiq);
  await until('the end of all waiting jobs of BullMQ',
    async () => (await queue.getJobCountByTypes('waiting', 'prioritized', 'delayed').catch(() => 1)) === 0);
  // A worker of RQ writes before it takes a job, so it cannot start here. The same holds with Redis.
  await assert.rejects(workRq(), /maxmemory/);
  await expectFull();

  await redis.del('ballast');
  await workRq();
  await until('the end of all jobs of BullMQ', async () => (await queue.getCompletedCount()) >= accepted.bull.length);
  assert.deepEqual([...worked].sort(), accepted.bull.sort());
  assert.equal(await queue.getJobCountByTypes('failed', 'active', 'waiting-children'), 0);
  assert.deepEqual(doneBy('sidekiq'), numbersBelow(accepted.sidekiq));
  assert.deepEqual(doneBy('rq'), numbersBelow(accepted.rq));
  console.log(`jobs done: ${worked.size} of BullMQ, ${accepted.sidekiq} of Sidekiq, ${accepted.rq} of RQ`);
}

let status = 1;
try {
  await main();
  status = 0;
} catch (error) {
  console.error(error);
} finally {
  await stopAll();
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
process.exit(status); // The libraries would go on reconnecting.
