// released_data.mjs - an example opens the data that it stored in an earlier release.
//
//   node released_data.mjs shards|queue PROGRAM RELEASE
//   node released_data.mjs kv|python|typed|prices PROGRAM RELEASE FAIRLEAD
//
// Each archive has the directories of five processes of examples/shards.c, and three of examples/queue.c. They were
// killed, so the journals of the groups must be replayed, and the states on disk must catch up with their logs.
//
// From 0.8.0 on, it also has three killed replicas each of examples/replica_kv.c and tests/python/released_store.py,
// with a snapshot and entries after it. NAME.expected has their answers, and NAME.backup the first keys.
// From 0.9.0 on, it has the same for tests/python/released_shop.py, under the name "typed".
// From 0.10.0 on, it has three clusters of tests/python/released_prices.py, whose program has changed once.
// With OTHER_INITIAL_VALUES in its environment, each Python program has another __init__().
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

import { needPackages } from '../process/needs.mjs';
import { start, stopAll } from '../process/start.mjs';
import { until } from '../process/until.mjs';

needPackages('xz-utils');

const KEYS = 2000, BATCH = 200, JOBS = 500, REPLICA_KEYS = 300, BACKUP_KEYS = 151, BACKUP_ORDERS = 101;
const [example, program, release, fairlead] = process.argv.slice(2);
const archive = fileURLToPath(new URL(`../states/examples-${release}.tar.xz`, import.meta.url));
const home = mkdtempSync(join(tmpdir(), 'fairlead-released-'));
const processes = [];
const explain = () => processes.map((one, k) => `${example}-${k + 1}: ${one.stderr.slice(-1500)}`).join('\n');

function startProcess(words, env = process.env) {
  const one = start(program, words, { stdin: 'pipe', env });
  one.child.stdin.on('error', () => {}); // ask() reports a process that has ended.
  one.answers = createInterface(one.child.stdout)[Symbol.asyncIterator]();
  processes.push(one);
}

// The stored member lists name these ports.
function startProcesses(ports) {
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  for (let number = 1; number <= ports.length; number++)
    startProcess([join(home, `${example}-${number}`), `${number}`, ...addresses]);
}

async function ask(one, line) {
  one.child.stdin.write(`${line}\n`);
  return (await one.answers.next()).value ?? assert.fail(`a process has ended\n${explain()}`);
}

async function checkShards() {
  startProcesses([25701, 25702, 25703, 25704, 25705]);
  for (let first = 0; first < KEYS; first += BATCH) {
    const numbers = Array.from({ length: BATCH }, (_, k) => first + k);
    const expected = numbers.flatMap((k) => Array(3).fill(`value key${k} v${k}`));
    const found = await until(`the keys from key${first} on, from three replicas each`, async () => {
      const answers = await Promise.all(processes.flatMap((one) => numbers.map((k) => ask(one, `get key${k}`))));
      const read = answers.filter((answer) => /^(value|missing) /.test(answer));
      return read.length === expected.length && read;
    }, { explain, pauseMs: 200 });
    assert.deepEqual(found.sort(), expected.sort());
  }
}

async function checkQueue() {
  startProcesses([25711, 25712, 25713]);
  let next = 0, unknown = 0; // An election can leave it unknown whether a command took a job.
  await until('an empty queue', async () => {
    const answer = await ask(processes[next % 3], '');
    if (answer.startsWith('perhaps')) unknown++;
    if (/^(perhaps|refused) /.test(answer)) return false;
    const job = answer === 'empty' ? JOBS : Number(answer.replace('took job-', ''));
    assert.ok(job >= next && job <= next + unknown, `expected job-${next}, and got: ${answer}`);
    unknown -= job - next;
    next = job + 1;
    return answer === 'empty';
  }, { explain, pauseMs: 0 });
}

// Starts three replicas in the directories PREFIX-n1 and so on.
function startReplicas(prefix, firstPort, env) {
  const names = ['n1', 'n2', 'n3'];
  const members = names.map((name, k) => `${name}=127.0.0.1:${firstPort + k}`).join(',');
  for (const name of names) startProcess([join(home, `${prefix}-${name}`), name, members], env);
}

const stopReplicas = () => Promise.all(processes.splice(0).map((one) => one.stop()));

// Starts the replicas again with other initial values. The third has lost its directory, so it can get the values with
// which the cluster began only from the others.
async function restartChanged(prefix, firstPort) {
  await stopReplicas();
  rmSync(join(home, `${prefix}-n3`), { recursive: true });
  startReplicas(prefix, firstPort, { ...process.env, OTHER_INITIAL_VALUES: '1' });
}

// The other two members will join the restored one, and get its snapshot.
function restoreBackup() {
  const backup = join(home, `${example}.backup`);
  execFileSync(fairlead, ['backup', 'restore', backup, '--dir', join(home, 'restored-n1'), '--name', 'n1']);
}

// Three replicas answer each key as expect(number, answer) wants, and take a write.
async function checkMembers(prefix, expect) {
  startReplicas(prefix, 25721);
  await Promise.all(processes.map(async (one) => {
    for (let k = 0; k < REPLICA_KEYS; k++) expect(k, await ask(one, `get key${k}`));
  }));
  assert.equal(await ask(processes[1], 'set key999 v999'), 'ok');
  assert.match(await ask(processes[2], 'get key999'), /^value v999\b/);
  if (example === 'python' && prefix !== 'restored') {
    const before = await ask(processes[0], 'get key999');
    await restartChanged(prefix, 25721);
    for (const one of processes) assert.equal(await ask(one, 'get key999'), before);
    assert.equal(await ask(processes[2], 'set key998 v998'), 'ok');
  }
  await stopReplicas();
}

async function checkReplicas() {
  const expected = readFileSync(join(home, `${example}.expected`), 'utf8').split('\n');
  await checkMembers(example, (k, answer) => assert.equal(answer, expected[k]));
  restoreBackup();
  await checkMembers('restored', (k, answer) =>
    assert.match(answer, k < BACKUP_KEYS ? new RegExp(`^value v${k}($| ${BACKUP_KEYS} )`) : /^missing$/));
}

const ordersIn = (state) => state.split('], deque(')[0].split(', Order(');

// Three replicas have a state that expect(state) accepts, and their timer expires a new order.
async function checkShops(prefix, expect) {
  startReplicas(prefix, 25741);
  const awaitExpiry = (one, number) => until(`order ${number} has expired`,
    async () => ordersIn(await ask(one, ''))[number - 1].includes('EXPIRED'), { explain });
  await awaitExpiry(processes[0], BACKUP_ORDERS); // The backup may be older than the timer of its last order.
  for (const one of processes) expect(await ask(one, ''));
  await awaitExpiry(processes[2], ordersIn(await ask(processes[1], 'add')).length);
  if (prefix !== 'restored') {
    const before = await ask(processes[0], '');
    await restartChanged(prefix, 25741);
    for (const one of processes) assert.equal(await ask(one, ''), before);
    await awaitExpiry(processes[0], ordersIn(await ask(processes[2], 'add')).length);
  }
  await stopReplicas();
}

async function checkTyped() {
  const expected = readFileSync(join(home, 'typed.expected'), 'utf8');
  await checkShops('typed', (state) => assert.equal(state, expected));
  restoreBackup();
  const saved = ordersIn(expected).slice(0, BACKUP_ORDERS);
  await checkShops('restored', (state) => assert.deepEqual(ordersIn(state), saved));
}

// Each order keeps its cost, and a new order still gets the first build's fee of 5.
async function checkPrices() {
  const clusters = [['named', 25761, 15], ['unnamed', 25764, 15], ['initial', 25767, 17]];
  for (const [kind, firstPort, firstCost] of clusters) {
    startReplicas(`prices-${kind}`, firstPort);
    const costs = [...Array(50).fill(firstCost), ...Array(50).fill(17)].join(' ');
    for (const one of processes) assert.equal(await ask(one, ''), `${costs}; 0 waiting`, kind);
    await ask(processes[1], 'order');
    await until('the timer has shipped the new order',
      async () => (await ask(processes[2], '')).endsWith('; 0 waiting'), { explain });
    for (const one of processes) assert.equal(await ask(one, ''), `${costs} 17; 0 waiting`, kind);
    await restartChanged(`prices-${kind}`, firstPort);
    assert.equal((await ask(processes[2], 'order')).split(';')[0], `${costs} 17 17`, kind);
    await stopReplicas();
  }
}

const CHECKS = {
  shards: checkShards, queue: checkQueue, kv: checkReplicas, python: checkReplicas, typed: checkTyped,
  prices: checkPrices,
};

try {
  execFileSync('tar', ['-xf', archive, '-C', home, '--no-same-owner', '--wildcards', `${example}[-.]*`]);
  await CHECKS[example]();
  console.log(`${example} has all its data of ${release}`);
} finally {
  await stopAll();
  rmSync(home, { recursive: true });
}
