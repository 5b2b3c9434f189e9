// replica_examples.mjs - runs examples/replica_counter.c or examples/replica_kv.c on three processes, with TLS.
//
//   node replica_examples.mjs counter|kv|witness PROGRAM FAIRLEAD
//
// With `witness`, PROGRAM is replica_kv, and the third process is `fairlead serve --witness`.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { start, stopAll } from '../process/start.mjs';
import { until } from '../process/until.mjs';

const [kind, program, fairlead] = process.argv.slice(2);
const FIRST_PORT = { counter: 24530, kv: 24540, witness: 24460 }[kind];
const NUMBERS = [1, 2, 3];
const MEMBERS = NUMBERS.map((number) => `n${number}=127.0.0.1:${FIRST_PORT + number}`).join(',');
const home = mkdtempSync(join(tmpdir(), 'fairlead-replica-'));
const nodes = [];
const explain = () => nodes.map((node, number) => `n${number}: ${node.stderr}`).join('\n');
const linesOf = (node) => node.stdout.split('\n').slice(0, -1);
const adminOf = (number) => `127.0.0.1:${FIRST_PORT + 5 + number}`;
const filesOf = (name) => [`tls/${name}.crt`, `tls/${name}.key`, 'tls/ca.crt'];

function startNode(number, ...options) {
  const name = `n${number}`;
  const words = kind === 'counter' ? [name, name, MEMBERS, ...filesOf(name)]
    : ['--tls', ...filesOf(name), '--admin', adminOf(number), '--release', 'one', ...options,
      name, name, MEMBERS];
  nodes[number] = start(program, words, { stdin: 'pipe', cwd: home });
}

function startWitness() {
  const [certificate, key, ca] = filesOf('n3');
  nodes[3] = start(fairlead, ['serve', '--witness', '--application', 'kv', '--name', 'n3', '--dir', 'n3',
    '--members', MEMBERS, '--peer', `127.0.0.1:${FIRST_PORT + 3}`, '--web', 'off',
    '--tls-cert', certificate, '--tls-key', key, '--tls-ca', ca], { cwd: home });
}

async function send(number, ...lines) {
  const node = nodes[number];
  const before = linesOf(node).length;
  const guard = () => assert.ok(node.isRunning(), explain());
  node.child.stdin.write(`${lines.join('\n')}\n`);
  await until(`answers to ${lines[0]}`, () => linesOf(node).length >= before + lines.length, { guard, explain });
  return linesOf(node).slice(before);
}

// A read may time out while the cluster bootstraps, or while a member joins.
const serves = (number, query) =>
  until(`n${number} serves`, async () => !/nothing was done/.test(await send(number, query)), { explain });

async function finish(number) {
  if (number === 2 || !nodes[number].child.stdin) nodes[number].child.kill('SIGTERM');
  else nodes[number].child.stdin.end();
  assert.equal(await nodes[number].ended, 0, explain());
}

async function checkCounter() {
  const source = readFileSync(new URL('../../examples/replica_counter.c', import.meta.url), 'utf8');
  assert.ok(source.trimEnd().split('\n').length <= 70, 'the manual promises at most 70 lines');
  assert.equal(spawnSync(program).status, 2);
  const open = spawnSync(program, ['open', 'n1', `n1=192.0.2.1:${FIRST_PORT}`], { cwd: home, encoding: 'utf8' });
  assert.equal(open.status, 1, open.stderr);
  assert.match(open.stderr, /nothing is encrypted[^]*that you trust[^]*fl_replica_use_tls.*option network\n$/);

  for (const number of NUMBERS) startNode(number);
  for (const number of NUMBERS) await serves(number, '?');
  assert.deepEqual(await send(1, '-', '+', '+'), ['-1', '0', '1']);
  assert.deepEqual(await send(2, '?', '+'), ['1', '2']);
  await nodes[1].stop();
  assert.deepEqual(await send(3, '+'), ['3']);
  startNode(1);
  await serves(1, '?');
  assert.deepEqual(await send(1, '+'), ['4']);
}

async function metric(number, name) {
  const node = nodes[number];
  const before = node.stdout.length;
  node.child.stdin.write('metrics\n');
  await until('metrics', () => node.stdout.slice(before).endsWith('\n\n'), { explain });
  return Number(node.stdout.slice(before).match(new RegExp(`^${name}\\S* (\\S+)$`, 'm'))[1]);
}

function operate(...words) {
  const [certificate, key, ca] = filesOf('ops');
  const env = { ...process.env, FAIRLEAD_TLS_CERT: certificate, FAIRLEAD_TLS_KEY: key, FAIRLEAD_TLS_CA: ca };
  return start(fairlead, [...words, '--node', adminOf(1)], { cwd: home, env });
}

async function outputOf(...words) {
  const job = operate(...words);
  return `exit ${await job.ended}: ${job.output}`;
}

// The program `fairlead` asks n1, which gets the new release first.
async function checkRelease() {
  await finish(1);
  startNode(1, '--release', 'two');
  await until('n1 stands by', async () => /degraded: 3 of 3 up, 1 standing by/.test(await outputOf('status')),
    { explain });
  assert.doesNotMatch(await outputOf('doctor'), /damaged|replace/);
  assert.equal(await metric(1, 'fairlead_damaged'), 0);
  assert.match(await outputOf('backup', 'save', 'kv.backup'), /^exit 0/);
  assert.deepEqual(await send(3, 'set last 1'), ['ok']);
  await finish(2);
  startNode(2, '--release', 'two');
  await serves(1, 'get last');
  assert.deepEqual(await send(1, 'get last'), ['value 1']);
  assert.doesNotMatch(await outputOf('doctor'), /FL4059/);
}

async function checkStore() {
  const hasSnapshot = (number) => readdirSync(join(home, `n${number}`)).some((file) => /^snapshot-\d+$/.test(file));
  startNode(1);
  startNode(2);
  startNode(3, '--no-view');
  for (const number of NUMBERS) await serves(number, 'get a');
  assert.deepEqual(await send(1, 'set a 1', 'set a 2 3', 'set b ', 'set c 4', 'del c', 'del d', 'fill 20000'),
    Array(7).fill('ok'));
  assert.match((await send(2, 'set a'))[0], /^error: the commands are/);

  // Writes replace buckets while two members save their views. The third saves its state, and all compare.
  const snapshot = operate('snapshot');
  let round = 0;
  while (snapshot.isRunning() || !NUMBERS.every(hasSnapshot)) {
    round++;
    assert.deepEqual(await send(1, 'fill 2000', `set round ${round}`), ['ok', 'ok']);
    assert.ok(round < 2000, `no snapshot: ${snapshot.output}`);
  }
  assert.equal(await snapshot.ended, 0, snapshot.output);

  await finish(2);
  assert.doesNotMatch(explain(), /differ|diverge|quarantine/);
  startNode(2);
  await serves(2, 'get a');
  assert.ok(await metric(2, 'fairlead_raft_snapshot_index') > 0);
  for (const number of NUMBERS)
    assert.deepEqual(await send(number, 'get a', 'get b', 'get c', 'get round', 'get key-19999', 'get key-20000'),
      ['value 2 3', 'value ', 'missing', `value ${round}`, `value ${'x'.repeat(1013)}`, 'missing']);
}

// n2 misses a write, so after the loss of n1 only the witness has that write. Then a new release is rolled out.
async function checkWitness() {
  const isHealthy = () => until('a healthy cluster', async () => /^exit 0[^]*witness/.test(await outputOf('status')),
    { explain, pauseMs: 200 });
  startNode(1);
  startNode(2);
  startWitness();
  await serves(1, 'get a');
  await isHealthy();
  await nodes[2].stop();
  assert.deepEqual(await send(1, 'set a 1'), ['ok']);
  await nodes[1].stop();
  rmSync(join(home, 'n1'), { recursive: true });
  for (const number of [2, 1]) {
    startNode(number);
    await serves(number, 'get a');
    assert.deepEqual(await send(number, 'get a'), ['value 1']);
  }
  await isHealthy();

  await finish(1);
  startNode(1, '--release', 'two');
  await until('n1 stands by', async () => /1 standing by/.test(await outputOf('status')), { explain });
  assert.deepEqual(await send(2, 'set b 2'), ['ok']);
  await finish(2);
  startNode(2, '--release', 'two');
  await serves(1, 'get a');
  assert.deepEqual(await send(1, 'get a', 'get b'), ['value 1', 'value 2']);
  await isHealthy();
}

const checks = { counter: checkCounter, kv: () => checkStore().then(checkRelease), witness: checkWitness };

try {
  const made = spawnSync(fairlead, ['tls', 'init', 'n1', 'n2', 'n3', '--client', 'ops', '--dir', 'tls'], { cwd: home });
  assert.equal(made.status, 0, `${made.stderr}`);
  await checks[kind]();
  for (const number of NUMBERS) await finish(number);
} finally {
  await stopAll();
  rmSync(home, { recursive: true });
}
