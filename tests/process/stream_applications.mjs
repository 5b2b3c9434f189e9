// Applications that need streams, on a cluster of three with default settings: BullMQ and the streams adapter of
// socket.io while the leader is killed three times, and then RQ. Each client knows one node only.
//
//   node stream_applications.mjs BINARY [--port N]
//
// FL_TEST_JOBS: the number of BullMQ's jobs (100,000). Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { createAdapter } from '@socket.io/redis-streams-adapter';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { until } from './until.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node stream_applications.mjs BINARY [--port N]');
  process.exit(2);
}
const JOBS = Number(process.env.FL_TEST_JOBS ?? 100000);
const KILLS = 3;
const BATCH = 100; // Jobs that are added with one call.
const BACKLOG = 400; // The producers stay so far ahead of the workers, so both are at work when a leader dies.
const PATIENCE_MS = 90000; // For anything to happen at all.
const TRANSIENT = /CLUSTERDOWN|TIMEOUT|TRYAGAIN|LOADING|[Cc]onnection|max retries/;
const PYTHON = '/usr/bin/python3';

const directory = mkdtempSync(join(tmpdir(), 'fairlead-stream-applications-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port: Number(value ?? 21800) });
const on = (node) => ({ connection: { host: '127.0.0.1', port: cluster.ports[node % 3] } });
const errors = new Map(); // How often the libraries have reported each error.

function noteError({ message }) {
  const kind = message.replace(/\d+/g, 'N').slice(0, 80);
  errors.set(kind, (errors.get(kind) ?? 0) + 1);
}

const tolerate = (emitter) => emitter.on('error', noteError);

// ioredis subscribes again after it has reconnected, and does not handle a refusal of that.
process.on('unhandledRejection', (error) => {
  if (error.command?.name !== 'subscribe' || !TRANSIENT.test(error.message)) throw error;
  noteError(error);
});

// Waits until count() reaches a goal. It fails only if the count stands still.
async function reach(what, count, goal) {
  for (let last, now, end; (now = await count()) < goal; await sleep(10)) {
    if (now !== last) [last, end] = [now, Date.now() + PATIENCE_MS];
    assert.ok(Date.now() < end, `${what}: ${last} of ${goal}`);
  }
}

// Repeats a call that has failed with a node or a leader. The call must be idempotent.
async function repeat(call) {
  const tolerates = (error) => TRANSIENT.test(error.message);
  return (await until('a call succeeds', async () => ({ result: await call() }), { tolerates })).result;
}

// ------------------------------------------------------------------------------------------------------------ BullMQ

// A job whose reply was lost with a node stalls. BullMQ's own times would return it only after a minute.
const WORKER = { concurrency: 20, lockDuration: 2000, stalledInterval: 500, maxStalledCount: 100, runRetryDelay: 100 };

function startBull() {
  const bull = { worked: new Set(), runs: 0, heard: [new Set(), new Set(), new Set()], added: 0, allowed: 0 };
  const work = async (job) => {
    bull.worked.add(job.data.number);
    bull.runs++;
    return job.data.number;
  };
  const streams = { events: { maxLen: 10 * JOBS } }; // A listener whose node is down must not miss trimmed events.
  bull.queues = [0, 1, 2].map((node) => tolerate(new Queue('numbers', { ...on(node), streams })));
  bull.workers = [0, 1, 2].map((node) => tolerate(new Worker('numbers', work, { ...on(node), ...WORKER })));
  bull.events = [0, 1, 2].map((node) =>
    tolerate(new QueueEvents('numbers', { ...on(node), lastEventId: '0' })).on('completed', ({ returnvalue }) =>
      bull.heard[node].add(returnvalue),
    ),
  );
  return bull;
}

// A job with an ID is added once, however often that is tried.
async function produce(bull, queue) {
  while (bull.added < JOBS) {
    const first = (bull.added += BATCH) - BATCH;
    await reach('jobs that were worked on', () => bull.worked.size, first - BACKLOG);
    while (bull.allowed <= first) await sleep(10);
    const numbers = Array.from({ length: BATCH }, (_, k) => first + k);
    const jobs = numbers.map((number) => ({ name: 'n', data: { number }, opts: { jobId: `n${number}` } }));
    await repeat(() => queue.addBulk(jobs));
  }
}

async function judgeBull(bull) {
  for (const heard of bull.heard) await reach('events of completed jobs', () => heard.size, JOBS);
  assert.equal(bull.worked.size, JOBS);
  for (const queue of bull.queues) {
    const counts = await repeat(() => queue.getJobCounts('completed', 'failed', 'active', 'waiting'));
    assert.deepEqual([counts.completed, counts.failed, counts.active, counts.waiting], [JOBS, 0, 0, 0]);
  }
  console.log(`BullMQ: ${JOBS} jobs completed, none lost, ${bull.runs - JOBS} run again after they had stalled`);
}

// A parent runs after its children, of which one is delayed and one fails at first.
async function flow() {
  const work = async (job) => {
    if (job.name === 'sum') return Object.values(await job.getChildrenValues()).reduce((sum, part) => sum + part);
    if (job.name === 'flaky' && job.attemptsMade === 0) throw new Error('not yet');
    return job.data.part;
  };
  const events = await ready(new QueueEvents('flow', { ...on(2), lastEventId: '0' }));
  tolerate(new Worker('flow', work, on(1)));
  const { job } = await tolerate(new FlowProducer(on(0))).add({
    name: 'sum',
    queueName: 'flow',
    children: [
      { name: 'plain', queueName: 'flow', data: { part: 1 } },
      { name: 'late', queueName: 'flow', data: { part: 20 }, opts: { delay: 100 } },
      { name: 'flaky', queueName: 'flow', data: { part: 300 }, opts: { attempts: 2 } },
    ],
  });
  assert.equal(await job.waitUntilFinished(events, PATIENCE_MS), 321);
}

async function ready(part) {
  await tolerate(part).waitUntilReady();
  return part;
}

// A worker takes a job and never renews its lock. A worker on another node gets the job.
async function stall() {
  const stalled = [];
  const events = await ready(new QueueEvents('stall', { ...on(0), lastEventId: '0' }));
  events.on('stalled', ({ jobId }) => stalled.push(jobId));
  const job = await tolerate(new Queue('stall', on(0))).add('once', {});
  const dead = await ready(new Worker('stall', null, { ...on(1), lockDuration: 100 }));
  assert.equal((await dead.getNextJob('token')).id, job.id);
  tolerate(new Worker('stall', async () => 'rescued', { ...on(2), ...WORKER }));
  assert.equal(await job.waitUntilFinished(events, PATIENCE_MS), 'rescued');
  await reach('events of stalled jobs', () => stalled.length, 1);
}

// --------------------------------------------------------------------------------------------------------- socket.io

// A server with one node, and one browser on that server.
async function startSite(node) {
  const http = createServer();
  const redis = tolerate(connect(cluster.ports[node], { maxRetriesPerRequest: null }));
  const server = new Server(http, { adapter: createAdapter(redis), connectionStateRecovery: {} });
  await new Promise((resolve) => http.listen(0, '127.0.0.1', resolve));
  const browser = io(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'], reconnection: false });
  const site = { server, browser, news: [], greeters: new Set() };
  browser.on('news', (text) => site.news.push(text)).on('hello', (from) => site.greeters.add(from));
  return site;
}

// The adapter asks for "$" until its first message, so it misses what is sent before it blocks.
async function startSites() {
  const sites = await Promise.all([0, 1, 2].map(startSite));
  const greet = async () => {
    sites.forEach(({ server }, node) => server.emit('hello', node));
    await sleep(20);
    return sites.reduce((sum, site) => sum + site.greeters.size, 0);
  };
  await reach('greetings between the sites', greet, 9);
  return sites;
}

async function broadcast(sites, from, text, listeners) {
  sites[from].server.emit('news', text);
  for (const node of listeners)
    await reach(`"${text}" at site ${node}`, () => Number(sites[node].news.includes(text)), 1);
}

// A browser that was away gets what it has missed.
async function recover(sites) {
  const { browser, news } = sites[0];
  const redis = connect(cluster.port);
  browser.io.engine.close();
  await reach('stored sessions', async () => (await redis.keys('sio:session:*')).length, 1);
  await broadcast(sites, 1, 'missed', [1, 2]);
  browser.connect();
  await reach('the missed message', () => Number(news.includes('missed')), 1);
  assert.ok(browser.recovered);
}

// -------------------------------------------------------------------------------------------------------------- main

async function catchUp(name) {
  const goal = (await cluster.awaitLeader()).applied;
  await reach(`entries that ${name} has applied`, async () => (await cluster.node(name))?.applied ?? 0, goal);
}

// A leader dies in the middle of each third of the jobs. The site of the dead node hears later what the others have
// said meanwhile.
async function killLeaders(bull, sites) {
  for (let kill = 1; kill <= KILLS; kill++) {
    const { name, pid } = await cluster.awaitLeader();
    bull.allowed = Math.min(JOBS, (kill * JOBS) / KILLS);
    await reach('jobs that were worked on', () => bull.worked.size, bull.allowed - JOBS / KILLS / 2);
    process.kill(pid, 'SIGKILL');
    const others = [0, 1, 2].filter((node) => cluster.names[node] !== name);
    await cluster.awaitLeader();
    await broadcast(sites, others[0], `${name} is down, ${kill}`, others);
    await cluster.command('start', name, '--dir', cluster.directory); // It gives up on a node that catches up slowly.
    await catchUp(name);
    await broadcast(sites, others[1], `${name} is back, ${kill}`, [0, 1, 2]);
  }
}

async function runRq() {
  if (spawnSync(PYTHON, ['-c', 'import rq']).status !== 0) return false;
  const script = fileURLToPath(new URL('rq_jobs.py', import.meta.url));
  const options = { env: { ...process.env, PYTHONDONTWRITEBYTECODE: '1' } };
  process.stdout.write((await promisify(execFile)(PYTHON, [script, ...cluster.ports.map(String)], options)).stdout);
  return true;
}

let status = 1;
try {
  await cluster.up();
  const sites = await startSites();
  const bull = startBull();
  await Promise.all([killLeaders(bull, sites), ...bull.queues.map((queue) => produce(bull, queue))]);
  await Promise.all([judgeBull(bull), flow(), stall(), recover(sites)]);
  for (const site of sites) assert.deepEqual([site.news.length, site.news], [2 * KILLS + 1, sites[0].news]);
  console.log('socket.io: each browser got each message once, and in order');
  if (!(await runRq())) console.log('skipped: RQ, because python3-rq is not installed');
  status = 0;
} catch (error) {
  console.error(error, errors);
} finally {
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
process.exit(status); // The libraries would go on reconnecting.
