// Jobs for Celery and Sidekiq, whose queues are on a cluster of three, while leaders are killed: each job is done.
//
//   node jobs.mjs BINARY [--port N]
//
// A worker takes a job from its queue before it works on it. If a node dies between taking one and saying so, that job
// is lost, as with Redis: at most one for each connection that waited there. FL_TEST_LONG=1: 10,000 jobs for each, and
// three killed leaders. Exit: 0 as it should be, 1 not, 2 usage, 77 skipped: neither is installed.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { start, stopAll } from './start.mjs';
import { until } from './until.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node jobs.mjs BINARY [--port N]');
  process.exit(2);
}
const isLong = process.env.FL_TEST_LONG === '1';
const ROUNDS = isLong ? 3 : 1; // In each one a leader is killed.
const JOBS = isLong ? 3334 : 150; // Of a round.
const THREADS = 4;
const QUIET_MS = 2000; // Nothing has happened for so long, and no job is left: then it is over.

const here = dirname(fileURLToPath(import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'fairlead-jobs-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port: Number(value ?? 21800) });
const sentinels = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const python = '/usr/bin/python3';
const threads = ['--concurrency', String(THREADS)];

const crews = [
  {
    name: 'celery',
    exists: () => spawnSync(python, ['-c', 'import celery, redis']).status === 0,
    work: [python, '-m', 'celery', '--app', 'celery_jobs', 'worker', '--pool', 'threads', ...threads],
    give: [python, 'celery_jobs.py'],
    queue: 'celery',
    waiting: 1, // Connections that take jobs.
    repeats: 4 * THREADS + 2, // After each crash: what the worker had ahead, and what was being given.
  },
  {
    name: 'sidekiq',
    exists: () => spawnSync('sidekiq', ['--version']).status === 0,
    work: ['sidekiq', '--require', './sidekiq_jobs.rb', ...threads],
    give: ['ruby', 'sidekiq_jobs.rb'],
    queue: 'queue:default',
    waiting: THREADS,
    repeats: 2,
  },
].filter((crew) => {
  if (crew.exists()) return true;
  console.log(`skipped: ${crew.name} is not installed`);
  return false;
});

if (crews.length === 0) {
  rmSync(directory, { recursive: true });
  process.exit(77);
}

const fileOf = (crew, kind) => join(directory, `${crew.name}.${kind}`);

function startFor(crew, [program, ...words]) {
  const environment = {
    ...process.env,
    DONE: fileOf(crew, 'done'),
    BROKER: sentinels.map(({ host, port }) => `sentinel://${host}:${port}`).join(';'),
    SENTINELS: JSON.stringify(sentinels),
    PYTHONDONTWRITEBYTECODE: '1',
  };
  return start(program, words, { cwd: here, env: environment, log: fileOf(crew, 'log') });
}

// The numbers of the jobs that were done, in their order.
function doneBy(crew) {
  const text = existsSync(fileOf(crew, 'done')) ? readFileSync(fileOf(crew, 'done'), 'latin1') : '';
  return text.split('\n').slice(0, -1).map(Number);
}

const countDone = () => crews.reduce((sum, crew) => sum + new Set(doneBy(crew)).size, 0);

async function killLeader() {
  const { name, pid } = await cluster.awaitLeader();
  process.kill(pid, 'SIGKILL');
  return name;
}

// Jobs come in while others are done, and the leader dies in the middle.
async function round(number) {
  const before = countDone();
  const givers = crews.map((crew) => startFor(crew, [...crew.give, String(number * JOBS), String(JOBS)]));
  await until('a quarter of the jobs', () => countDone() >= before + (crews.length * JOBS) / 4,
    { pauseMs: 10, explain: () => `${countDone()} jobs were done` });
  const killed = await killLeader();
  const codes = await Promise.all(givers.map((giver) => giver.ended));
  assert.deepEqual(codes, crews.map(() => 0));
  await cluster.start(killed);
}

// How many jobs nobody has done yet, as far as the cluster knows.
async function countLeft(client) {
  const queues = await Promise.all(crews.map((crew) => client.llen(crew.queue)));
  return queues.reduce((sum, length) => sum + length, await client.hlen('unacked'));
}

// Until all is done; or no job is left, and nothing happens any more.
async function finish() {
  const client = connect(cluster.port);
  let count = countDone();
  let changed = Date.now();
  while (count < crews.length * ROUNDS * JOBS && Date.now() < changed + QUIET_MS) {
    await sleep(50);
    if (countDone() !== count || (await countLeft(client)) > 0) changed = Date.now();
    count = countDone();
  }
  client.disconnect();
}

function judge(crew) {
  const done = doneBy(crew);
  const kinds = new Set(done);
  const lost = ROUNDS * JOBS - kinds.size;
  const repeated = done.length - kinds.size;
  const said = `${crew.name}: ${kinds.size} jobs done, ${lost} lost with a killed node, ${repeated} repeated`;
  console.log(said);
  assert.ok(lost <= ROUNDS * crew.waiting && repeated <= ROUNDS * crew.repeats, said);
}

try {
  await cluster.up();
  for (const crew of crews) startFor(crew, crew.work);
  for (let number = 0; number < ROUNDS; number++) await round(number);
  await finish();
  crews.forEach(judge);
} catch (error) {
  console.error(error);
  for (const crew of crews) console.error(readFileSync(fileOf(crew, 'log'), 'utf8').slice(-3000));
  process.exitCode = 1;
} finally {
  await stopAll();
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
