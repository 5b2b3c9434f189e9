// workers.mjs BINARY [--port PORT] - two processes work off a queue, each through another node, while leaders are
// killed and stopped. No job is lost, and none is given to both.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { Cluster } from './cluster.mjs';
import { connectOnce } from './connect.mjs';
import { start, stopAll } from './start.mjs';
import { until } from './until.mjs';

const JOBS = 3000;

const NO_RETRIES = { maxRetriesPerRequest: 0 };

// Goes to the next node when a connection breaks or a node refuses. A job stays in another list until it is done.
async function work(ports) {
  for (let k = 0; ; k++) {
    let redis;
    try {
      redis = await connectOnce(ports[k % ports.length], NO_RETRIES);
      for (;;) {
        const job = await redis.blmove('jobs', 'doing', 'LEFT', 'RIGHT', 1);
        if (job === null) continue;
        process.stdout.write(`${job}\n`);
        await redis.lrem('doing', 1, job);
      }
    } catch {
      redis?.disconnect();
      await sleep(20);
    }
  }
}

// Each job is pushed once, through one node after the other.
async function push(ports) {
  let redis = null;
  for (let job = 1, k = 0; job <= JOBS; ) {
    try {
      redis ??= await connectOnce(ports[k % ports.length], NO_RETRIES);
      await redis.call('ONCE', `job ${job}`, 'RPUSH', 'jobs', job);
      job++;
      if (job % 10 === 0) await sleep(10);
    } catch {
      redis?.disconnect();
      redis = null;
      k++;
      await sleep(20);
    }
  }
  redis.disconnect();
}

const startWorker = (ports) =>
  start(process.execPath, [fileURLToPath(import.meta.url), '--work', ports.join()], { stderr: 'inherit' });

function judge(workers, left, doing) {
  const done = workers.map(({ stdout }) => stdout.split('\n').filter(Boolean));
  const all = done.flat();
  const seen = new Set([...all, ...doing]);
  if (new Set(all).size !== all.length) throw new Error('a job was given to two workers');
  if (left.length > 0) throw new Error(`nobody takes ${left.length} jobs, although both workers wait`);
  if (seen.size !== JOBS) throw new Error(`${JOBS - seen.size} jobs are lost`);
  if (done.some((list) => list.length === 0)) throw new Error('one worker did nothing');
  const counts = done.map((list) => list.length).join(' and ');
  return `${counts} jobs done by two workers, while the leader was killed and stopped`;
}

async function countBlocked(ports) {
  let count = 0;
  for (const port of ports) {
    const redis = await connectOnce(port, NO_RETRIES);
    count += Number((await redis.info('clients')).match(/blocked_clients:(\d+)/)[1]);
    redis.disconnect();
  }
  return count;
}

// Until the queue is empty, or nothing is taken from it any more.
async function finish(redis) {
  for (let left = Infinity, since = Date.now(); left > 0 && Date.now() - since < 10_000; await sleep(100)) {
    const now = await redis.llen('jobs');
    if (now < left) since = Date.now();
    left = Math.min(left, now);
  }
}

async function test(binary, port) {
  const directory = await mkdtemp(join(tmpdir(), 'fairlead-workers-'));
  const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port });
  const workers = [];
  try {
    await cluster.up();
    const [a, b, c] = cluster.ports;
    workers.push(startWorker([a, b, c]), startWorker([b, c, a]));
    // Otherwise one might come too late for any job.
    await until('both workers wait', async () => (await countBlocked([a, b])) >= workers.length);
    const pushed = push([c, a, b]);
    for (const way of ['kill', 'stop', 'kill']) {
      await sleep(700);
      const leader = await cluster.awaitLeader();
      if (way === 'kill') process.kill(leader.pid, 'SIGKILL');
      else await cluster.must('stop', leader.name, '--dir', cluster.directory);
      await sleep(1500);
      await cluster.start(leader.name);
    }
    await pushed;
    await cluster.settle();
    const redis = await connectOnce(a, NO_RETRIES);
    await finish(redis);
    const lists = [await redis.lrange('jobs', 0, -1), await redis.lrange('doing', 0, -1)];
    redis.disconnect();
    // A job that is in neither list was printed before; all output has arrived when the workers have ended.
    await stopAll();
    const said = judge(workers, ...lists);
    console.log(`ok: ${said}`);
  } catch (error) {
    console.log(`FAILED: ${error.message}`);
    process.exitCode = 1;
  } finally {
    await stopAll();
    await cluster.down();
    await rm(directory, { recursive: true, force: true });
  }
}

const [first, ...options] = process.argv.slice(2);
if (first === '--work') await work(options[0].split(',').map(Number));
else await test(first, options[0] === '--port' ? Number(options[1]) : 23900);
