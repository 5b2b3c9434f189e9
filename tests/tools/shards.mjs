// shards.mjs - examples/shards.c moves groups to a sixth process under load and kill -9, and loses no write.
// Then a process loses its directory, and gets all its groups again. `fairlead` operates the groups meanwhile.
//
//   node shards.mjs PROGRAM FAIRLEAD
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { start, stopAll } from '../process/start.mjs';
import { until } from '../process/until.mjs';

const ADDRESSES = [24511, 24512, 24513, 24514, 24515, 24516].map((port) => `127.0.0.1:${port}`);
const ADMINS = [24521, 24522, 24523, 24524, 24525, 24526].map((port) => `127.0.0.1:${port}`);
const CLIENTS = 16;
const home = mkdtempSync(join(tmpdir(), 'fairlead-shards-'));
const processes = [];
const acknowledged = new Map();
const explain = () => processes.map((one, number) => `p${number}: ${one.stderr.slice(-1500)}`).join('\n');
const guard = () => processes.forEach((one) => assert.equal(one.child.exitCode, null, explain()));
const directory = (number) => join(home, `p${number}`);

function startProcess(number, ...options) {
  const words = [...options, '--admin', ADMINS[number - 1], directory(number), `${number}`, ...ADDRESSES];
  const one = start(process.argv[2], words, { stdin: 'pipe' });
  one.waiting = new Map(); // By the second word of the answer.
  one.child.stdin.on('error', () => {});
  createInterface(one.child.stdout).on('line', (line) => one.waiting.get(line.split(' ')[1])?.(line));
  one.ended.then(() => one.waiting.forEach((resolve) => resolve('killed')));
  processes[number] = one;
}

async function ask(number, line, word = line.split(' ')[1]) {
  const one = processes[number];
  if (!one?.isRunning()) return 'killed';
  one.child.stdin.write(`${line}\n`);
  const answer = await new Promise((resolve) => one.waiting.set(word, resolve));
  one.waiting.delete(word);
  return answer;
}

// Follows "moved", and tries other processes until one has done the command.
async function run(line) {
  const pick = (list) => Number(list[Math.floor(Math.random() * list.length)]);
  let candidates;
  return until(line, async () => {
    const answer = await ask(pick(candidates ?? Object.keys(processes)), line);
    candidates = answer.startsWith('moved') ? answer.split(' ').slice(2) : undefined;
    return /^(ok|value|missing) /.test(answer) && answer;
  }, { explain, guard, pauseMs: 2 });
}

async function write(client, load) {
  for (let k = 0; load.runs; k++) {
    const key = `key-${client}-${k}`, value = `${k} `.padEnd(k % 50 === 0 ? 40000 : 20, 'x');
    assert.equal(await run(`set ${key} ${value}`), `ok ${key}`);
    acknowledged.set(key, value);
  }
}

const writes = (count, before = acknowledged.size) =>
  until(`${count} writes`, () => acknowledged.size >= before + count, { explain, guard });

async function killAndRestart(number) {
  await processes[number].stop();
  await writes(100);
  startProcess(number);
  await sleep(300);
}

// Resolves to the number of groups that each process has, and leads.
function settled() {
  let answers;
  return until('all groups in place', async () => {
    answers = await Promise.all(Object.keys(processes).map((number) => ask(number, 'status', 'has')));
    const [has, leads, moving] = [0, 1, 2].map((k) => answers.map((answer) => Number(answer.match(/\d+/g)[k])));
    const sum = (list) => list.reduce((a, b) => a + b);
    return sum(has) === 3 * 64 && sum(leads) === 64 && sum(moving) === 0 && { has, leads };
  }, { explain: () => `${answers.join('\n')}\n${explain()}`, guard, pauseMs: 200 });
}

function assertEven(counts) {
  const mean = counts.reduce((a, b) => a + b) / counts.length;
  assert.ok(counts.every((count) => Math.abs(count - mean) <= 2), `${counts}`);
}

// Runs the program against the first five processes, and repeats that until it exits with one of these codes.
function fairlead(line, ...codes) {
  let job;
  return until(`exit code ${codes} of ${line}`, async () => {
    job = start(process.argv[3], [...line.split(' '), '--node', ADMINS.slice(0, 5).join()], { cwd: home });
    return codes.includes(await job.ended) && job.output;
  }, { explain: () => job.output, guard, pauseMs: 200, timeoutMs: 30000 });
}

async function operate({ has }) {
  const { processes: summaries } = JSON.parse(await fairlead('status -o json', 0));
  assert.deepEqual(summaries.map(({ groups }) => groups.count), has);
  assert.match(await fairlead('status', 0), /\np5 .*\nhealthy: 5 of 5 processes answer\n/);
  assert.match(await fairlead('member list', 2), /needs --group/);
  assert.match(await fairlead('status --group 64', 1), /has no open group 64/);
  const { application, group, nodes } = JSON.parse(await fairlead('status --group 7 -o json', 0));
  assert.deepEqual([application, group, nodes.map(({ name }) => name).sort()], ['shards', '7', ['p3', 'p4', 'p5']]);
}

// Group 0 is on p1, p2 and p3 until p6 comes. Its backup makes a process of its own.
async function backUpGroup() {
  const hashOf = (text) => [...text].reduce((hash, byte) => Math.imul(hash ^ byte.charCodeAt(0), 16777619), 2166136261);
  const key = Array.from({ length: 1000 }, (_, k) => `saved-${k}`).find((name) => (hashOf(name) & 63) === 0);
  await run(`set ${key} saved`);
  assert.match(await fairlead('backup save 0.backup --group 0', 0), /of the application shards/);
  return key;
}

async function restoreGroup(key) {
  rmSync(directory(1), { recursive: true });
  mkdirSync(directory(1));
  const words = ['backup', 'restore', '0.backup', '--dir', 'p1/group-0', '--name', 'p1'];
  const job = start(process.argv[3], words, { cwd: home });
  assert.equal(await job.ended, 0, job.output);
  startProcess(1);
  const isAnswered = (answer) => /^(value|missing) /.test(answer) && answer;
  const answer = await until('the restored group', async () => isAnswered(await ask(1, `get ${key}`)), { explain });
  assert.equal(answer, `value ${key} saved`);
}

try {
  for (const number of [1, 2, 3, 4, 5]) startProcess(number, '--create');
  const before = await settled();
  Object.values(before).forEach(assertEven);
  await operate(before);
  const savedKey = await backUpGroup();
  const load = { runs: true }, clients = Array.from({ length: CLIENTS }, (_, client) => write(client, load));
  await writes(1000);

  startProcess(6);
  assert.match(await ask(6, 'grow 6', 'want'), /^error: .* in a process with groups/);
  await until('a move', async () => {
    assert.equal(await ask(1, 'grow 6'), 'growing 6');
    return readdirSync(home).includes('p6') && readdirSync(directory(6)).some((name) => name.startsWith('group-'));
  }, { explain, guard });
  for (const number of [6, 2, 4]) await killAndRestart(number);
  const after = await settled();
  Object.values(after).forEach(assertEven);
  const directories = Object.keys(processes).map((number) => readdirSync(directory(number)));
  const isGroup = (name) => /^(group|deleted)-/.test(name);
  assert.deepEqual(directories.map((names) => names.filter(isGroup).length), after.has);

  await processes[1].stop();
  await until('degraded groups', async () => /p\d: group \d+: degraded/.test(await fairlead('status', 5)));
  rmSync(directory(1), { recursive: true });
  startProcess(1);
  assert.deepEqual(await settled(), after);

  await stopAll();
  startProcess(1, '--create');
  assert.equal(await processes[1].ended, 1);
  assert.match(processes[1].stderr, /start without --create/);
  for (const number of [1, 2, 3, 4, 5, 6]) startProcess(number);
  await writes(100);
  load.runs = false;
  await Promise.all(clients);
  const left = [...acknowledged];
  await Promise.all(Array.from({ length: 200 }, async () => {
    for (let pair; (pair = left.pop());) assert.equal(await run(`get ${pair[0]}`), `value ${pair[0]} ${pair[1]}`);
  }));
  assert.equal(await run('get nothing'), 'missing nothing');
  processes.forEach((one) => one.child.stdin.end());
  for (const one of processes.slice(1)) assert.equal(await one.ended, 0, explain());
  await restoreGroup(savedKey);
  console.log(`all ${acknowledged.size} writes were kept; the processes have ${after.has} groups`);
} finally {
  await stopAll();
  rmSync(home, { recursive: true });
}
