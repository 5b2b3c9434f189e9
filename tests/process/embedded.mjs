// embedded.mjs BINARY COUNTER_NODE [--port N] [--show]
//
// Operates an embedded cluster with nothing but examples/counter_node.c and the program: it grows from three members
// to five, replaces a lost disk, and is restored from a backup. Strangers get nothing from its admin ports.
// --show prints the output of the commands.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { withClient } from './connect.mjs';
import { Operator } from './operator.mjs';
import { ONE_CONNECTION } from './proxy_site.mjs';
import { until } from './until.mjs';

const { values: options, positionals: [binary, counter] } = parseArgs({
  allowPositionals: true,
  options: { port: { type: 'string', default: '7600' }, show: { type: 'boolean' } },
});

const shell = new Operator(binary);
const NUMBERS = [1, 2, 3, 4, 5];
const admin = (number) => `127.0.0.1:${Number(options.port) + 2 * number}`;
const peer = (number) => `127.0.0.1:${Number(options.port) + 2 * number + 1}`;
const loginAs = (name) => `--tls-ca tls/ca.crt --tls-cert ${name}.crt --tls-key ${name}.key`;
const CLUSTER = `--node ${admin(1)} ${loginAs('tls/admin')} --timeout 60s`;
const nodes = [];

function startNode(number, count) {
  const list = NUMBERS.slice(0, count).map(peer).join(' ');
  const words = `--tls tls --admin ${admin(number)} data-${number} ${number} ${list}`;
  nodes[number] = shell.serve(`${resolve(counter)} ${words}`);
}

async function expect(line, code, pattern = /(?:)/) {
  const result = await shell.run(`fairlead ${line}`);
  if (options.show) console.log(`$ fairlead ${line}\n${result.output}`);
  assert.equal(result.code, code, `${line}\n${result.output}`);
  assert.match(result.output, pattern, `${line}\n${result.output}`);
  return result.stdout;
}

const ask = async (words) => JSON.parse(await shell.must(`fairlead ${words} -o json ${CLUSTER}`));
const healthy = (count) => shell.healthy(`fairlead status ${CLUSTER}`, count);
const memberIds = async () =>
  (await ask('member list')).members.map(({ name, id, kind }) => `${name} ${id} ${kind}`).sort();
const countsOf = (number) =>
  Array.from(nodes[number].stdout.matchAll(/the counter is (\d+)/g), ([, text]) => Number(text));
const highestCount = () => Math.max(0, ...NUMBERS.filter((number) => nodes[number]).flatMap(countsOf));
const firstCount = async (number) => (await until(`a count of node-${number}`, () => countsOf(number).length > 0 &&
  countsOf(number), shell.waiting))[0];

async function grow() {
  for (const number of [1, 2, 3]) startNode(number, 3);
  await healthy(3);
  const { application, embedded, state } = await ask('status');
  assert.deepEqual([application, embedded, state], ['counter', true, 'memory']);
  assert.doesNotMatch(await expect(`status -o wide ${CLUSTER}`, 0, /application: counter/), /PID|WEB/);
  await until('a count', () => highestCount() > 0, shell.waiting);
  const before = highestCount();
  for (const number of [4, 5]) startNode(number, 5);
  await healthy(5);
  for (const number of [4, 5]) assert.ok((await firstCount(number)) >= before);
  await expect(`member add node-5 ${peer(5)} --learner ${CLUSTER}`, 0, /keeps its vote/);
  await expect(`member add node-6 ${peer(6)} ${CLUSTER}`, 1, /\n {2}do .*fl_member_open\(\).*\n +then repeat/);
}

async function replaceLostDisk() {
  const before = await memberIds();
  await nodes[2].stop();
  shell.remove('data-2');
  const advice = await until('advice for the lost node', async () => {
    const { stdout } = await shell.run(`fairlead doctor ${CLUSTER}`);
    return /start node-2 with an empty directory\n.*fl_member_open\(\)/.test(stdout) && stdout;
  }, shell.waiting);
  if (options.show) console.log(advice);
  assert.doesNotMatch(advice, /--join|--members|--advertise|Redis|password/);
  const count = highestCount();
  startNode(2, 5);
  assert.ok((await firstCount(2)) >= count);
  await healthy(5);
  await until('the old member has left', async () => (await memberIds()).length === 5, shell.waiting);
  assert.deepEqual((await memberIds()).map((member, k) => member === before[k]), [true, false, true, true, true]);
}

async function refuseStrangers() {
  // The same CA signs two certificates that differ only in their cluster.
  for (const [name, id] of [['own', (await ask('status')).cluster_id], ['neighbour', 'cd'.repeat(16)]])
    await shell.must('openssl req -x509 -CA tls/ca.crt -CAkey tls/ca.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 ' +
      `-nodes -subj /CN=admin -keyout tls/${name}.key -out tls/${name}.crt -addext basicConstraints=CA:FALSE ` +
      `-addext subjectAltName=URI:fairlead://${id}/client/admin`);
  await shell.must('fairlead tls init --dir foreign --client admin');
  const before = await memberIds();
  const { leader } = await ask('status');
  const address = admin(Number(leader.at(-1)));
  const read = (file) => readFileSync(shell.path(file));
  const send = (name, words) => {
    const certificate = name?.includes('/') ? { cert: read(`${name}.crt`), key: read(`${name}.key`) } : {};
    const tls = name && { ca: read('tls/ca.crt'), checkServerIdentity: () => undefined, ...certificate };
    return withClient(address, { ...ONE_CONNECTION, tls }, (client) => client.call('FAIRLEAD', ...words));
  };
  assert.match(await send('tls/own', ['STATUS']), /"counter"/);
  await assert.rejects(send(undefined, ['STATUS']), /this port is encrypted/);
  const strangers = [undefined, 'no certificate', 'tls/alice', 'tls/neighbour', 'foreign/admin']; // First without TLS.
  const commands = [['STATUS'], ['BACKUP', 'MEMORY', '0'], ['MEMBER', 'REMOVE', 'node-5', 'FORCE'], ['DRAIN']];
  await Promise.all(strangers.flatMap((name) =>
    commands.map((words) => assert.rejects(send(name, words), `${name}: ${words}`))));
  for (const name of strangers) {
    const login = name === undefined ? '' : name.includes('/') ? loginAs(name) : '--tls-ca tls/ca.crt';
    await expect(`member remove node-5 --node ${address} ${login}`, 4,
      name === 'no certificate' ? /\n {2}do .*--tls-cert/ : /\n {2}(do|or) .*(--tls-ca|--tls-cert)/);
  }
  assert.deepEqual(await memberIds(), before);
  assert.ok((await ask('status')).nodes.every(({ drained }) => !drained));
}

// Returns the count in night.backup.
async function saveBackups() {
  const before = highestCount();
  await expect(`backup save night.backup ${CLUSTER}`, 0, /^night.backup: 8 bytes of state of the application counter,/);
  const saved = Number(readFileSync(shell.path('night.backup')).readBigUInt64LE());
  assert.ok(saved >= before, `the backup has ${saved}, but ${before} was read before`);
  await expect('backup show night.backup', 0, /application counter(.*\n)*.*node-5/);
  await expect(`backup save late.backup --max-age 1h ${CLUSTER}`, 1, /FL1069/);
  await expect(`backup save memory.backup --from-memory ${CLUSTER}`, 0);
  await expect(`backup save - --compress ${CLUSTER} > piped.backup`, 0);
  await expect('backup verify piped.backup', 0, /is valid/);
  const pipe = (words) => shell.run(`cat night.backup | ${shell.fairlead} backup verify - ${words}`);
  assert.match((await pipe('')).output, /add --embedded/);
  assert.match((await pipe('--embedded')).output, /is valid/);

  const rotate = () => ask('backup save --into rotated --keep 1');
  const damaged = shell.path((await rotate()).file), bytes = readFileSync(damaged);
  bytes[0] ^= 1;
  writeFileSync(damaged, bytes);
  await expect(`backup verify ${damaged}`, 1, /damaged/);
  const older = await rotate(), newer = await rotate();
  assert.deepEqual([older.removed, newer.removed.map((name) => `rotated/${name}`)], [[], [older.file]]);
  assert.equal(readdirSync(shell.path('rotated')).length, 2);

  for (const line of [`up --dir local --port ${Number(options.port) + 50} --restore night.backup`,
    'export - --from-backup night.backup', 'export dump.rdb --from-backup night.backup'])
    await expect(line, 1, /belongs to the application counter/);
  return saved;
}

async function restore(saved) {
  await until('a count beyond the backup', () => highestCount() > saved + 5, shell.waiting);
  const { cluster_id: oldId } = await ask('status');
  await shell.killAll();
  shell.remove(...NUMBERS.map((number) => `data-${number}`));
  await expect('backup restore night.backup --dir data-1', 2, /--name/);
  await expect('backup restore night.backup --dir data-1 --name node-1 -- --web off', 2, /FL1069/);
  assert.ok(!existsSync(shell.path('data-1')));
  assert.doesNotMatch(await expect('backup restore night.backup --dir data-1 --name node-1', 0), /serve|password|keys/);
  await expect('serve --dir data-1', 1, /belongs to the application counter/);
  startNode(1, 3);
  const first = await firstCount(1); // It adds before it reads.
  assert.ok(first >= saved && first <= saved + 2, `${saved} was saved:\n${nodes[1].output}`);
  for (const number of [2, 3]) startNode(number, 3);
  await healthy(3);
  for (const number of [2, 3]) assert.ok((await firstCount(number)) > saved);
  assert.notEqual((await ask('status')).cluster_id, oldId);
}

try {
  await shell.must('fairlead tls init --dir tls --client admin --user alice node-1 node-2 node-3 node-4 node-5');
  await grow();
  await replaceLostDisk();
  await refuseStrangers();
  await restore(await saveBackups());
  console.log('embedded: the cluster grew, replaced a disk, and was restored');
} finally {
  await shell.close();
}
