// Servers join on the peer port: the addresses that --join takes, the check of the password, and the audit log.
//
//   node joins.mjs BINARY --port PORT
//
// Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { memberList, serveWords, tlsFiles } from './cluster.mjs';
import { withClient } from './connect.mjs';
import { start, stopAll } from './start.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const { positionals: [binary], values } = parseArgs({ allowPositionals: true, options: { port: { type: 'string' } } });
if (!binary || !values.port) {
  console.error('usage: node joins.mjs BINARY --port PORT');
  process.exit(2);
}
const PASSWORD = 'the password of the test';
const OTHER_PASSWORD = 'the password of another cluster\n';
const directory = mkdtempSync(join(tmpdir(), 'fairlead-joins-'));
const path = (name) => join(directory, name);
const nodes = ['n1', 'n2', 'w', 'n4'].map((name, k) => ({ name, port: Number(values.port) + 10 * k }));
const [n1, n2, w, n4] = nodes;
const redisOf = (node) => `127.0.0.1:${node.port}`;
const peerOf = (node) => `127.0.0.1:${node.port + 1}`;
const logFile = (node) => path(`${node.name}.log`);
const logOf = (node) => (existsSync(logFile(node)) ? readFileSync(logFile(node), 'utf8') : '');
const awaitLog = (node, pattern) => until(`${node.name} logs ${pattern}`, () => pattern.test(logOf(node)));

// -------------------------------------------------------------------------------------------------------- the nodes

function startNode(node, options, ...more) {
  rmSync(logFile(node), { force: true });
  const words = serveWords({ name: node.name, dir: path(node.name), port: node.port, web: true, log: 'text',
    passwordFile: path('password'), electionTimeout: '400ms', busyPoll: 'off', ...options }, ...more);
  node.job = start(binary, words, { log: logFile(node) });
}

async function stop(node) {
  node.job.child.kill('SIGTERM');
  assert.equal(await node.job.ended, 0, `the exit status of ${node.name}`);
}

async function lose(node) {
  await stop(node);
  rmSync(path(node.name), { recursive: true });
}

function awaitReady(...some) {
  const isReady = async (node) => (await fetch(`http://127.0.0.1:${node.port + 2}/readyz`)).ok;
  return Promise.all(some.map((node) => until(`${node.name} is ready`, () => isReady(node), DESPITE_ERRORS)));
}

async function call(node, ...words) {
  const options = { password: PASSWORD, retryStrategy: null, enableReadyCheck: false };
  const ask = async (client) => ({ reply: await client.call(...words) });
  return (await until(`a reply to ${words[0]}`, () => withClient(node.port, options, ask), DESPITE_ERRORS)).reply;
}

function awaitMembers(wanted) {
  return until(`the members are ${wanted}`, async () => {
    const members = JSON.parse(await call(n1, 'FAIRLEAD', 'MEMBER', 'LIST'));
    return members.map(({ name, kind }) => `${name} ${kind}`).sort().join(', ') === wanted;
  });
}

// n4 exits with the reason, and its directory belongs to no cluster.
async function assertRefused(options, reason) {
  startNode(n4, options);
  assert.equal(await n4.job.ended, 1);
  assert.match(logOf(n4), reason);
  assert.ok(!existsSync(path('n4/identity')));
}

// -------------------------------------------------------------------------------------------------------- the story

async function joinsByEitherAddress() {
  startNode(n1, { bootstrap: true });
  await awaitReady(n1);
  startNode(n2, { join: redisOf(n1) });
  await awaitMembers('n1 voter, n2 voter');
  await awaitLog(n1, /audit: outcome=done by="join" user="default" command="FAIRLEAD MEMBER ADD n2 127\.0\.0\.1:\d+"/);
  await awaitReady(n2);
  startNode(w, { join: peerOf(n2) }, '--witness');
  await awaitMembers('n1 voter, n2 voter, w voter');
  await awaitReady(w);
}

async function needsThePassword() {
  await assertRefused({ join: peerOf(n1), passwordFile: path('other-password') },
    /n4 cannot join through n1 at .*does not accept this node's password.*password file/);
  await awaitLog(n1, /audit: outcome=refused by="join" .* n4 .*why="WRONGPASS"/);
  await assertRefused({ join: peerOf(n2), passwordFile: undefined }, /the cluster needs a password/);
  await assertRefused({ join: peerOf(w), passwordFile: undefined }, /a witness, which cannot check a password/);
}

async function explainsOtherAddresses() {
  await assertRefused({ join: redisOf({ port: n4.port + 10 }) },
    /no peer port of a member answers[^]*--join HOST:PORT/);
  await assertRefused({ join: peerOf(n1), name: 'n1' }, /has the name of this node/);
  // The port that is asked for n1's web port is n1's peer port. But n1 announces another Redis port.
  await assertRefused({ join: `127.0.0.1:${n1.port + 2}`, peer: `127.0.0.2:${n1.port + 1}` },
    /does not answer as a peer port/);
}

async function replacesOnlyIfToldTo() {
  await lose(n2);
  startNode(n2, { join: peerOf(n1) });
  await awaitLog(n2, /another member has this name.*member replace n2 n2 /);
  await awaitLog(n1, /audit: outcome=refused by="join" .*why="exists"/);
  await stop(n2);
  startNode(n2, { join: peerOf(n1) }, '--replace');
  await awaitLog(n1, /audit: outcome=done by="join" user="default" command="FAIRLEAD MEMBER REPLACE n2 n2 /);
  await awaitMembers('n1 voter, n2 voter, w voter');
  await awaitReady(n2);
}

// The node's directory belongs to the cluster already, so only the check of each request keeps it out.
async function checksEachRequest() {
  await call(n1, 'ACL', 'SETUSER', 'default', '-fairlead|member');
  startNode(n4, { join: peerOf(n1) }, '--learner');
  await awaitLog(n4, /the user default may not run FAIRLEAD MEMBER/);
  await stop(n4);
  await call(n1, 'ACL', 'SETUSER', 'default', '+@all');
  startNode(n4, { passwordFile: path('other-password') });
  await awaitLog(n4, /was not added to the cluster: the cluster does not accept this node's password/);
  writeFileSync(path('other-password'), `${PASSWORD}\n`);
  await awaitMembers('n1 voter, n2 voter, n4 learner, w voter');
  await awaitReady(n4);
  writeFileSync(path('other-password'), OTHER_PASSWORD);
}

async function noticesACorrectedFileBeforeItOpens() {
  await lose(n4);
  startNode(n4, { members: memberList(nodes), passwordFile: path('other-password') }, '--learner');
  await awaitLog(n4, /does not accept this node's password/);
  writeFileSync(path('other-password'), `${PASSWORD}\n`);
  await awaitReady(n4);
  writeFileSync(path('other-password'), OTHER_PASSWORD);
}

async function needsOnlyItsCertificate() {
  for (const node of nodes) await lose(node);
  const init = start(binary, ['tls', 'init', '--dir', path('tls'), ...nodes.map(({ name }) => `${name}=127.0.0.1`)]);
  assert.equal(await init.ended, 0);
  const members = memberList([n1, n2, w]);
  for (const node of [n1, n2, w])
    startNode(node, { members, ...tlsFiles(path('tls'), node.name) }, ...(node === w ? ['--witness'] : []));
  await awaitReady(n1, n2, w);
  await assertRefused({ join: peerOf(n1) }, /use TLS as the members do/);
  startNode(n4, { join: peerOf(w), passwordFile: path('other-password'), ...tlsFiles(path('tls'), 'n4') }, '--learner');
  await awaitLog(w,
    /audit: outcome=done by="join" certificate="member\/n4" command="FAIRLEAD MEMBER ADD n4 .* LEARNER"/);
  await awaitMembers('n1 voter, n2 voter, n4 learner, w voter');
}

try {
  writeFileSync(path('password'), `${PASSWORD}\n`, { mode: 0o600 });
  writeFileSync(path('other-password'), OTHER_PASSWORD, { mode: 0o600 });
  for (const step of [joinsByEitherAddress, needsThePassword, explainsOtherAddresses, replacesOnlyIfToldTo,
    checksEachRequest, noticesACorrectedFileBeforeItOpens, needsOnlyItsCertificate]) {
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
