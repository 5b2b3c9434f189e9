// replica_scheduler.mjs SCHEDULER
//
// Three processes of examples/replica_scheduler.c run jobs. Twice over, a worker is killed, paused, or loses its
// disk in the middle of a job. Each job must finish exactly once.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { start, stopAll } from '../process/start.mjs';
import { until } from '../process/until.mjs';

const NAMES = ['n1', 'n2', 'n3'];
const LIST = NAMES.map((name, k) => `${name}=127.0.0.1:${24550 + k}`).join(',');
const directory = mkdtempSync(join(tmpdir(), 'fairlead-scheduler-'));
const members = new Map(), lives = [];
const waiting = { explain: () => lives.map(({ name, output }) => `--- ${name}\n${output.slice(-3000)}`).join('\n') };
let addedCount = 0;

function begin(name) {
  const life = start(resolve(process.argv[2]), [name, name, LIST], { cwd: directory, stdin: 'pipe' });
  members.set(name, Object.assign(life, { name }));
  lives.push(life);
}

const printers = (line) => lives.flatMap((life) => life.stdout.split('\n').filter((l) => l === line).map(() => life));

async function add(durationMs) {
  const id = ++addedCount;
  members.get(NAMES[id % 3]).child.stdin.write(`${durationMs}\n`);
  await until(`job ${id} is added`, () => printers(`added job ${id}`).length > 0, waiting);
  return id;
}

async function ask(life) {
  const before = life.stdout.length;
  life.child.stdin.write('?\n');
  return until(`${life.name} counts`, () => life.stdout.slice(before).match(/^\d+ open.*\n/m)?.[0], waiting);
}

async function awaitAllFinished() {
  const counts = new RegExp(`^0 open, ${addedCount} finished; leader: n\\d`);
  for (const life of members.values())
    await until(`${life.name} has no open job`, async () => counts.test(await ask(life)), waiting);
}

const FAULTS = {
  async kill(life) {
    await life.stop();
    begin(life.name);
  },
  async pause(life, id) {
    life.child.kill('SIGSTOP');
    const other = [...members.values()].find((member) => member !== life);
    await until(`job ${id} is finished elsewhere`, async () => (await ask(other)).startsWith('0 open'), waiting);
    life.child.kill('SIGCONT');
  },
  async replaceDisk(life) {
    await life.stop();
    rmSync(join(directory, life.name), { recursive: true });
    begin(life.name);
  },
};

try {
  NAMES.forEach(begin);
  const interrupted = new Set();
  for (const fault of [...Object.values(FAULTS), ...Object.values(FAULTS)]) {
    for (let k = 0; k < 10; k++) await add(k);
    await awaitAllFinished();
    const id = await add(500);
    const worker = await until(`job ${id} starts`, () => printers(`starts job ${id}`)[0], waiting);
    await fault(worker, id);
    await awaitAllFinished();
    interrupted.add(id);
  }
  for (const life of members.values()) {
    if (life.name === NAMES[0]) life.child.kill('SIGTERM');
    else life.child.stdin.end();
    assert.equal(await life.ended, 0, `the exit status of ${life.name}`);
  }
  // The counts have shown that all jobs are finished. A killed worker may not have printed that.
  for (let id = 1; id <= addedCount; id++)
    assert.ok(printers(`finished job ${id}`).length <= 1, `job ${id} has finished twice`);
  assert.ok([...interrupted].some((id) => printers(`starts job ${id}`).length > 1), 'no lease has ended');
} finally {
  await stopAll();
  rmSync(directory, { recursive: true, force: true });
}
