// The life of a cluster whose nodes have one command line, `serve --members`: its creation, lost disks, growing and
// shrinking, new addresses, the loss of a majority, and a restore.
//
//   node member_list.mjs BINARY [--tls] --port PORT
//
// Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { serveWords, tlsFiles } from './cluster.mjs';
import { withClient } from './connect.mjs';
import { relay } from './relay.mjs';
import { start, stopAll } from './start.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const { positionals: [binary], values } = parseArgs({ allowPositionals: true,
  options: { port: { type: 'string' }, tls: { type: 'boolean' } } });
if (!binary || !values.port) {
  console.error('usage: node member_list.mjs BINARY [--tls] --port PORT');
  process.exit(2);
}
const PASSWORD = 'the password of the test';
const directory = mkdtempSync(join(tmpdir(), 'fairlead-list-'));
const path = (name) => join(directory, name);
const nodes = [1, 2, 3, 4, 5]
  .map((k) => ({ name: `n${k}`, port: Number(values.port) + 10 * k, peerOffset: 1 }));
const [n1, n2, n3, n4, n5] = nodes;
const three = [n1, n2, n3];
const peerOf = (node) => `127.0.0.1:${node.port + node.peerOffset}`;
const logFile = (node) => path(`${node.port}.log`);
const logOf = (node) => (existsSync(logFile(node)) ? readFileSync(logFile(node), 'utf8') : '');
let written = 0;

// -------------------------------------------------------------------------------------------------------- the nodes

function fairlead(...words) {
  return new Promise((resolve) => execFile(binary, words, { timeout: 120000 },
    (error, stdout, stderr) => resolve({ code: error ? error.code : 0, text: stdout + stderr })));
}

async function must(...words) {
  const { code, text } = await fairlead(...words);
  assert.equal(code, 0, `fairlead ${words.join(' ')}: ${text}`);
  return text;
}

const at = (node) => ['--node', `127.0.0.1:${node.port}`, '--password-file', path('password'), '--timeout', '60s'];

function startNode(node, listed, { password = 'password', more = [] } = {}) {
  const words = serveWords({ name: node.name, dir: path(node.name), port: node.port, peer: peerOf(node), web: true,
    members: listed.map((each) => `${each.name}=${peerOf(each)}`).join(','), passwordFile: path(password),
    electionTimeout: '400ms', segmentSize: '1MiB', busyPoll: 'off', log: 'text',
    ...(values.tls && tlsFiles(path('tls'), node.name)) }, ...more);
  node.job = start(binary, words, { log: logFile(node) });
}

async function stop(some, signal = 'SIGTERM') {
  for (const node of some) node.job.child.kill(signal);
  for (const node of some)
    assert.equal(await node.job.ended, signal === 'SIGTERM' ? 0 : null, `the exit status of ${node.name}`);
}

async function lose(some) {
  await stop(some, 'SIGKILL');
  for (const node of some) rmSync(path(node.name), { recursive: true, force: true });
}

async function page(node, name) {
  try {
    const response = await fetch(`http://127.0.0.1:${node.port + 2}/${name}`);
    return { code: response.status, text: await response.text() };
  } catch {
    return { code: 0, text: '{}' };
  }
}
const statusOf = async (node) => JSON.parse((await page(node, 'status.json')).text);

// The node is alive and not ready, says why, and has only a lock file in its directory.
async function awaitWaiting(node, reason) {
  await until(`${node.name} says ${reason}`, async () => reason.test((await page(node, 'readyz?verbose')).text));
  assert.equal((await page(node, 'readyz')).code, 503);
  assert.equal((await page(node, 'livez')).code, 200);
  assert.deepEqual(readdirSync(path(node.name)), ['lock-process']);
}

// Exactly these processes are the members, and all vote.
function awaitVoters(some) {
  return until(`the voters are ${some.map(({ name }) => name)}`, async () => {
    const all = await Promise.all(some.map(statusOf));
    const wanted = all.map(({ id }) => `${id} voter`).sort().join();
    return all.every(({ ready, waiting, members }) => ready && waiting === '' &&
      members.map(({ id, kind }) => `${id} ${kind}`).sort().join() === wanted);
  });
}

async function call(node, ...words) {
  const options = { password: PASSWORD, retryStrategy: null, enableReadyCheck: false };
  const ask = async (client) => ({ reply: await client.call(...words) });
  return (await until(`a reply to ${words[0]}`, () => withClient(node.port, options, ask), DESPITE_ERRORS)).reply;
}

// These nodes are the cluster, and it has all writes so far.
async function settle(some) {
  await awaitVoters(some);
  await call(some[0], 'SET', `key-${++written}`, 'value');
  assert.equal(await call(some.at(-1), 'DBSIZE'), written);
}

// -------------------------------------------------------------------------------------------------------- the story

async function createsOnlyWithAll() {
  startNode(n3, [n1, n2, { ...n3, peerOffset: 5 }]);
  startNode(n1, [n1, { ...n3, port: n1.port, peerOffset: 0 }]);
  await awaitWaiting(n1, /waits for n3 at .*probably its Redis port/);
  await awaitWaiting(n3, /does not find itself at/);
  await stop([n1, n3]);
  startNode(n3, three);
  startNode(n1, three);
  await awaitWaiting(n1, /\[-\] member: waits for n2 at 127\.0\.0\.1/);
  assert.match((await fairlead('status', ...at(n1))).text, /n1 waits for n2 at /);
  await awaitWaiting(n3, /waits for n2/);
  await stop([n3]);
  startNode(n3, three);
  startNode(n2, three);
  await settle(three);
}

async function replacesItselfWithThePassword() {
  await lose([n2]);
  const misnamed = { ...n2, name: 'n4' };
  startNode(misnamed, three);
  await until('the wrong name is noticed', async () => /not added/.test((await statusOf(n2)).waiting));
  assert.match((await statusOf(n2)).waiting, /named n4, but .* belongs to the member n2.*with the name n2/);
  const { text } = await fairlead('doctor', ...at(n1));
  assert.match(text,
    /n2 does not answer.*\n.*the node there is named n4\n(.*does not hear from it either\n)?.*--name n2/);
  assert.doesNotMatch(text.split('\nwarning: ')[0], /replace/); // A busy machine adds warnings, with other advice.
  await lose([misnamed]);
  startNode(n2, three, { password: 'other-password' });
  if (values.tls) await awaitVoters(three); // The certificate takes the place of the password.
  else await awaitWaiting(n2, /cannot join through n[13] .* does not accept this node's password/);
  await stop([n2]);
  startNode(n2, three);
  await settle(three);
}

async function growsAndLosesTwo() {
  startNode(n4, [...three, n4]);
  startNode(n5, three);
  await settle(nodes);
  await until('n1 warns of its list', () => /--members lacks the voters (n4, n5|n5, n4)/.test(logOf(n1)));
  await until('n4 shows what its list lacks', async () => (await statusOf(n4)).unlisted === 'n5');
  await lose([n1, n4]);
  startNode(n1, nodes);
  startNode(n4, nodes);
  await settle(nodes);
}

async function shrinks() {
  assert.match((await fairlead('member', 'keep', 'n8', 'n9', ...at(n1))).text, /none of the named nodes is a voter/);
  await stop([n5]);
  await until('n5 is missed', async () => {
    const leader = (await Promise.all([...three, n4].map(statusOf))).find(({ role }) => role === 'leader');
    return leader?.members.some(({ name, up }) => name === 'n5' && !up);
  });
  assert.match((await fairlead('member', 'keep', 'n1', 'n5', ...at(n1))).text, /would have no quorum/);
  const misspelt = await fairlead('member', 'keep', 'n1', 'n2', '3n', ...at(n1));
  assert.equal(misspelt.code, 1, misspelt.text);
  assert.match(misspelt.text, /^error: 3n is no member[^]*would remove .*n3[^]*--force/);
  assert.match(await must('member', 'keep', 'n1', 'n2', 'n3', 'n9', '--force', ...at(n4)),
    /n5 is no longer[^]*n4 is no longer/);
  assert.doesNotMatch(await must('member', 'keep', 'n1', 'n2', 'n3', 'n9', ...at(n1)), /no longer/);
  await stop([n4]);
  writeFileSync(path('n5/joining'), ''); // As after a crash just when it had become a member.
  // The nodes start one at a time: two removed nodes that connect to each other do not report their removal.
  for (const node of [n4, n5]) {
    startNode(node, nodes);
    await until(`${node.name} says that it was removed`,
      async () => /no longer a member.*empty/.test((await page(node, 'readyz?verbose')).text));
    await settle(three);
    assert.ok(existsSync(path(`${node.name}/identity`)) && !existsSync(path(`${node.name}/joining`)));
    await lose([node]);
  }
  startNode(n4, nodes);
  await settle([...three, n4]);
  await must('member', 'keep', 'n1', 'n2', 'n3', ...at(n1));
  await stop([n4]);
}

// The leader cannot add the node, which announces an address where it does not listen.
async function startOutOfReach(node) {
  rmSync(path(node.name), { recursive: true });
  startNode(node, three, { more: ['--advertise', '127.0.0.2'] });
  await until(`${node.name} is not reached`,
    async () => /does not reach its peer/.test((await statusOf(node)).waiting));
}

// The followers never hear that n4 is added, and n4 gets a part of the log that does not name it. On a slow machine the
// leader may step down first; then n4 has an ordinary join.
async function joinsAfterItsLeaderIsCutOff() {
  for (let k = 0; k < 8; k++) await call(n1, 'SET', 'key-1', Buffer.alloc(500000));
  await startOutOfReach(n4);
  const { leader } = await statusOf(n1);
  const followers = three.filter(({ name }) => name !== leader);
  let limit = 2500000;
  let isPaused = false;
  const pauseFollowers = () => {
    if (!isPaused) for (const node of followers) node.job.child.kill('SIGSTOP');
    isPaused = true;
    return peerOf(n4);
  };
  const server = await relay(`127.0.0.2:${n4.port + n4.peerOffset}`, pauseFollowers, (bytes, { isRequest }) => {
    if (!isRequest || (limit -= bytes.length) > 0) return bytes;
    for (const node of three) node.job.child.kill('SIGKILL');
  });
  await until('the leader has reached n4', () => isPaused);
  for (const end = Date.now() + 3000; limit > 0 && Date.now() < end;) await sleep(20);
  await stop(three, 'SIGKILL');
  limit = Infinity;
  for (const node of followers) startNode(node, three);
  await call(followers[0], 'SET', 'key-1', 'value');
  startNode(three.find((node) => !followers.includes(node)), three);
  await settle([...three, n4]);
  if (/adds no node that has a log/.test(logOf(n4))) console.log('n4 has started again');
  await must('member', 'keep', 'n1', 'n2', 'n3', ...at(n1));
  await stop([n4]);
  server.close();
}

async function moves() {
  await stop(three);
  for (const node of three) node.peerOffset = 3;
  for (const node of three) startNode(node, three);
  await settle(three);
}

async function waitsWithoutMajorityUntilRecovery() {
  await must('backup', 'save', path('backup'), ...at(n1));
  await startOutOfReach(n4);
  await lose([n1, n2]);
  await until('n3 misses both, and does not lead', async () => { // A leader steps down only after a time-out.
    const { members, role } = await statusOf(n3);
    return members.filter(({ up }) => up).length === 1 && role !== 'leader';
  });
  for (const node of [n1, n2]) startNode(node, three);
  for (const node of [n1, n2]) await awaitWaiting(node, /n3 has the cluster's data, but no quorum/);
  assert.doesNotMatch((await fairlead('doctor', ...at(n1))).text, /n1 reaches no other node/);
  await stop([n3]);
  assert.match(await must('recover', '--dir', path('n3'), '--yes'), /join by themselves/);
  startNode(n3, three);
  await awaitVoters(three);
  assert.equal(await call(n1, 'DBSIZE'), written);
  const { cluster_id: recovered } = await statusOf(n1);
  await until('n4 has left the old cluster', async () => (await statusOf(n4)).cluster_id === recovered);
  await stop([n4]);
}

// A directory that has lost its identity is not empty. With the mark of a node that has never been a member, it is.
async function keepsDataWithoutIdentity() {
  await stop([n1]);
  for (const name of readdirSync(path('n1')))
    if (name !== 'lock') rmSync(path(`n1/${name}`));
  mkdirSync(path('n1/lost+found'));
  const snapshot = path('n1/snapshot-0000000000000007');
  writeFileSync(snapshot, 'data');
  rmSync(logFile(n1));
  startNode(n1, three);
  assert.equal(await n1.job.ended, 1);
  assert.match(logOf(n1), /"identity" is missing/);
  assert.doesNotMatch(logOf(n1), /has found the cluster/);
  writeFileSync(path('n1/joining'), '');
  startNode(n1, three);
  await awaitVoters(three);
  assert.ok(existsSync(path('n1/lost+found')));
}

async function neverCreatesAgainAndRestores() {
  await lose(three);
  startNode(n1, three);
  for (const node of [n2, n3]) startNode(node, three, { more: ['--create-cluster', 'never'] });
  await awaitWaiting(n1, /creates no cluster, because n2 only joins/);
  await awaitWaiting(n2, /may not create a cluster/);
  await must('backup', 'restore', path('backup'), '--dir', path('n2'), '--name', 'n2');
  await settle(three);
}

try {
  writeFileSync(path('password'), `${PASSWORD}\n`, { mode: 0o600 });
  writeFileSync(path('other-password'), 'the password of another cluster\n', { mode: 0o600 });
  if (values.tls) await must('tls', 'init', '--dir', path('tls'), ...nodes.map(({ name }) => `${name}=127.0.0.1`));
  for (const step of [createsOnlyWithAll, replacesItselfWithThePassword, growsAndLosesTwo, shrinks,
    joinsAfterItsLeaderIsCutOff, moves, waitsWithoutMajorityUntilRecovery, keepsDataWithoutIdentity,
    neverCreatesAgainAndRestores]) {
    await step();
    console.log(`ok ${step.name} (${process.uptime().toFixed(1)} s)`);
  }
} catch (error) {
  for (const node of nodes) console.error(`--- ${node.name}\n${logOf(node).slice(-6000)}`);
  console.error(error);
  process.exitCode = 1;
} finally {
  await stopAll();
  rmSync(directory, { recursive: true, force: true });
}
