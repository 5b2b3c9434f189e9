// bullmq.mjs - how many jobs per second BullMQ adds and completes.
//
//   node bullmq.mjs PORT SECONDS NAME
//
// One producer adds empty jobs in batches, at most 1,000 ahead of one worker with a concurrency of 50. A QueueEvents
// counts the completed jobs. The first 2,000 jobs are not counted. Prints "NAME.ops X jobs/s". The library is that of
// tests/process.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const { Queue, QueueEvents, Worker } = createRequire(new URL('../tests/process/package.json', import.meta.url))('bullmq');
const BATCH = 100;
const BACKLOG = 1000;
const WARM_UP = 2000;
const [port, seconds, name] = [Number(process.argv[2]), Number(process.argv[3]), process.argv[4]];

function stopOnError(part) {
  return part.on('error', (error) => {
    console.error(`bullmq: ${error.message}`);
    process.exit(1);
  });
}

const options = { connection: { host: '127.0.0.1', port } };
const queueName = `bench-${process.pid}`;
const queue = stopOnError(new Queue(queueName, { ...options, defaultJobOptions: { removeOnComplete: true } }));
let completed = 0;
stopOnError(new QueueEvents(queueName, { ...options, lastEventId: '0' })).on('completed', () => completed++);
let worked = 0;
stopOnError(new Worker(queueName, async () => void worked++, { ...options, concurrency: 50 }));

async function produce() {
  const jobs = Array.from({ length: BATCH }, () => ({ name: 'empty', data: {} }));
  for (let added = 0; ; added += BATCH) {
    while (added > worked + BACKLOG) await sleep(1);
    await queue.addBulk(jobs);
  }
}

produce();
while (completed < WARM_UP) await sleep(10);
const [before, begun] = [completed, performance.now()];
await sleep(1000 * seconds);
console.log(`${name}.ops ${Math.round((1000 * (completed - before)) / (performance.now() - begun))} jobs/s`);
process.exit(0);
