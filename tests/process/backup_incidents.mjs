// A backup that is called new has every write that was acknowledged before it began: through one address, from a node
// that lags or has been deposed, while a node is cut off, and over a slow link. The announced addresses are refused.
//
//   node backup_incidents.mjs BINARY [--port N]
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { memberList, serveLine } from './cluster.mjs';
import { connect } from './connect.mjs';
import { Operator } from './operator.mjs';
import { Network, relay } from './relay.mjs';
import { until } from './until.mjs';

const port = Number(process.argv[4] ?? 21800);
const shell = new Operator(process.argv[2]);
const nodes = ['leader-node', 'follower-node', 'starter-node'].map((name, k) => ({ name, port: port + 10 * k }));
const [leader, follower, starter] = nodes;
const through = (...some) => `--node ${some.map((node) => `127.0.0.1:${node.port}`)}`;
const status = async (node) => JSON.parse(await node.client.call('FAIRLEAD', 'STATUS'));
const requests = async (node) => /\|snapshot:calls=(\d+)/.exec(await node.client.info('commandstats'))?.[1];
let keys = 0;

// While a node's `held` is a list, the bytes of other members wait there. While it `isCut`, it has no connections.
const network = new Network((bytes, { link, from, to }) => {
  const [sender, receiver] = [from, to].map((name) => nodes.find((node) => node.name === name));
  if (receiver?.held) return new Promise((pass) => receiver.held.push(() => pass(bytes)));
  return sender?.isCut || receiver?.isCut ? link.cut() : bytes;
});

function release(node) {
  for (const pass of node.held) pass();
  node.held = null;
}

async function cut(node) {
  node.isCut = true;
  await network.cut(node.name);
  await until('the cut', async () => (await status(node)).members.filter((one) => one.up).length === 1, shell.waiting);
}

// Gives each connection to the next one of these nodes. With a pause, it passes 64 KiB at most between two pauses.
async function balance(targets, pauseMs = 0) {
  let turn = 0;
  const server = await relay(0, () => targets[turn++ % targets.length].port, (bytes, { link, isRequest }) => {
    if (!isRequest && bytes.length > 16384) {
      link.callee.pause();
      setTimeout(() => link.callee.resume(), pauseMs);
    }
    return bytes;
  });
  return server.address();
}

// Only the starter's election time-out ever passes, and the follower's if it is given. The starter hands the
// leadership over.
async function found(followerTimeout) {
  for (const node of nodes) node.client?.disconnect();
  await shell.killAll();
  const timeouts = [60000, followerTimeout, 500];
  for (const [k, node] of nodes.entries()) {
    node.job = shell.serve(serveLine({ name: node.name, dir: `${node.name}-${followerTimeout}`, port: node.port,
      bootstrap: memberList(nodes, 2), advertise: '127.0.0.2', busyPoll: 'off', segmentSize: '4MiB', heartbeat: 100,
      electionTimeout: timeouts[k] }));
    node.client = connect(node.port);
  }
  for (const command of [`leader move ${leader.name}`, 'snapshot'])
    await until(command,
      async () => (await shell.run(`fairlead ${command} ${through(...nodes)}`)).code === 0, shell.waiting);
  keys = 0;
  for (const node of nodes) await write(node);
}

async function write(node) {
  const key = `key:${keys++}`;
  await until('a write', () => node.client.set(key, '1').catch(() => false), shell.waiting);
}

async function save(where, timeout = '60s') {
  const saved = JSON.parse(await shell.must(`fairlead backup save a.backup ${where} --timeout ${timeout} -o json`));
  shell.remove(saved.file);
  assert.deepEqual([saved.keys, saved.new, saved.recorded], [keys, true, true]);
}

// The others take a snapshot that the node has missed, and then a write.
async function passBy(other) {
  await shell.must(`fairlead snapshot ${through(other)} --timeout 60s`);
  await write(other);
}

async function oneAddressIsEnough() {
  for (const address of [leader, follower, await balance(nodes)]) {
    await write(leader);
    await save(through(address));
    assert.match(await shell.must(`fairlead export - --resp ${through(address)}`), new RegExp(`key:${keys - 1}`));
  }
}

async function aCutOffNodeIsNotAwaited() {
  await cut(follower);
  await assert.rejects(follower.client.call('FAIRLEAD', 'SNAPSHOT'), /CLUSTERDOWN/);
  await passBy(leader);
  const writer = setInterval(() => leader.client.set('key:0', '2').catch(() => {}), 50);
  await save(through(follower, leader, starter));
  await save(through(await balance([follower, follower, starter])));
  assert.match(await shell.must(`fairlead snapshot ${through(...nodes)}`), /follower-node has taken none/);
  clearInterval(writer);
  const old = await shell.run(`fairlead backup save old.backup ${through(follower)} --timeout 2s -o json`);
  assert.deepEqual([old.code, JSON.parse(old.stdout).new], [5, false], old.output);
  const saving = save(through(follower));
  follower.isCut = false;
  await saving;
}

// The node still believes in its leader, and a marker waits in its backlog.
async function aLaggingFollowerCatchesUpFirst() {
  follower.held = [];
  await passBy(leader);
  const accepted = async () => /total_connections_received:(\d+)/.exec(await follower.client.info('stats'))[1];
  const before = Number(await accepted());
  const saving = save(through(follower));
  await Promise.race([saving, until('the command', async () => (await accepted()) > before + 1, shell.waiting)]);
  release(follower);
  await saving;
}

// The only reply with the state takes more than twice the time-out.
async function aSlowDownloadGoesOn() {
  await leader.client.set('key:0', randomBytes(2000000));
  await save(through(await balance([leader], 150)), '2s');
  await leader.client.set('key:0', '1');
}

// The first connection that has several open requests for pieces breaks.
async function aPipelinedDownloadGoesOn() {
  let isCut = false;
  const server = await relay(0, () => leader.port, (bytes, { link, isRequest }) => {
    if (isCut || !isRequest || String(bytes).split('\nBACKUP\r').length < 3) return bytes;
    isCut = true;
    return link.cut();
  });
  await leader.client.set('key:0', randomBytes(9000000));
  await save(through(server.address()));
  assert.ok(isCut, 'the requests are pipelined');
  await leader.client.set('key:0', '1');
}

// The follower commits a write before its leader, while the marker of an earlier snapshot is on its way.
async function aLateLeaderHasTheWrite() {
  starter.job.child.kill('SIGKILL');
  await until('the loss', async () => (await status(leader)).members.some((one) => !one.up), shell.waiting);
  follower.held = [];
  const marker = (await leader.client.call('FAIRLEAD', 'SNAPSHOT')) + 1;
  await until('the marker', async () => (await status(leader)).durable >= marker, shell.waiting);
  const late = follower.client.set(`key:${keys++}`, '1').catch((error) => assert.match(error.message, /^TIMEOUT/));
  await until('the forwarded write', async () => (await status(leader)).durable > marker, shell.waiting);
  leader.held = [];
  release(follower);
  await late; // On a very slow machine it times out. The follower commits it all the same.
  await saveWhileHeld(async () => assert.ok((await status(leader)).applied < marker));
}

async function saveWhileHeld(check) {
  const before = await requests(leader);
  const saving = save(through(leader));
  await Promise.race([saving, until('the request', async () => (await requests(leader)) !== before, shell.waiting)]);
  await check();
  release(leader);
  await saving;
}

// The old leader hears nothing of the election, and accepts the request. Then it catches up with an old marker.
async function aDeposedLeaderIsNotBelieved() {
  await cut(leader);
  await write(starter);
  for (let k = 0; k < 5; k++) await write(follower); // The new log is longer than the old leader's.
  await passBy(starter);
  leader.held = [];
  await saveWhileHeld(async () => {
    assert.equal((await status(leader)).role, 'leader');
    leader.isCut = false;
  });
}

async function anElectionIsAwaited() {
  const roles = await Promise.all(nodes.map(async (node) => (await status(node)).role));
  await write(starter);
  nodes[roles.indexOf('leader')].job.child.kill('SIGKILL');
  await save(through(...nodes));
}

try {
  for (const node of nodes) await network.add(node.name, node.port + 2, node.port + 1);
  await found(60000);
  await oneAddressIsEnough();
  await aCutOffNodeIsNotAwaited();
  await aLaggingFollowerCatchesUpFirst();
  await aSlowDownloadGoesOn();
  await aPipelinedDownloadGoesOn();
  await aLateLeaderHasTheWrite();
  await found(500);
  await aDeposedLeaderIsNotBelieved();
  await shell.must(`fairlead leader move ${starter.name} ${through(...nodes)} --timeout 60s`);
  await anElectionIsAwaited();
  console.log('each new backup has all writes that were acknowledged before it');
} finally {
  for (const node of nodes) node.client?.disconnect();
  await shell.close();
}
