// leases.mjs BINARY [--port PORT] - `--reads lease` with real processes: a leader that is stopped, moved or killed
// answers no stale read, and its successor gets a lease. A stopped follower does not make keys live longer.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const PAUSE_MS = 11_000;
const LONG_MS = 3_600_000;
const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 21800;
const directory = await mkdtemp(join(tmpdir(), 'fairlead-leases-'));
const cluster = new Cluster({ binary, directory, size: 3, port });
const nodes = cluster.names.map((name, k) => ({ name, port: cluster.ports[k] }));
const othersOf = (node) => nodes.filter((other) => other !== node);
let stopped = 0;

const info = async (node, name) => Number((await node.client.info()).match(`\n${name}:(\\d+)`)[1]);
const write = (node, value) => until('a write succeeds', () => node.client.set('key', value), DESPITE_ERRORS);

// Returns the node among these that answers a read from its lease.
function awaitLease(among) {
  return until('a leader reads from its lease', async () => {
    for (const node of among) {
      if ((await info(node, 'raft_has_lease')) === 0) continue;
      const before = await info(node, 'raft_lease_reads');
      await node.client.get('key');
      if ((await info(node, 'raft_lease_reads')) > before) return node;
    }
    return false;
  }, DESPITE_ERRORS);
}

// A node may refuse the read, but must not return an older value.
async function expectFresh(read, value) {
  const reply = await read.catch((error) => error);
  if (reply instanceof Error) assert.match(reply.message, /^(CLUSTERDOWN|TRYAGAIN)/);
  else assert.equal(reply, value);
}

async function testSettings() {
  const { client } = nodes[0];
  assert.deepEqual(await client.config('GET', 'reads'), ['reads', 'lease']);
  await assert.rejects(client.config('SET', 'reads', 'linear'), /restart all voters, .* with --reads linear$/);
  await client.config('SET', 'reads', 'stale');
  await client.config('SET', 'reads', 'lease');
  const refused = await cluster.command('serve', '--check', '--reads', 'lease', '--heartbeat', '300');
  assert.equal(refused.code, 2);
  assert.match(refused.stderr, /at most a quarter of --election-timeout/);
}

async function testStatus() {
  const status = (...words) => cluster.command('status', '--dir', directory, ...words);
  await until('status shows the lease',
    async () => /reads: n\d has a lease/.test((await status()).stdout), DESPITE_ERRORS);
  await until('JSON shows the lease',
    async () => JSON.parse((await status('--output', 'json')).stdout).has_lease, DESPITE_ERRORS);
}

// Few seeds have a stale read, so the search begins at one that had it last.
async function testSimulatedDrift() {
  const options = ['--what', 'servers', '--lease-drift', '50'];
  const { stderr } = await cluster.command('sim', 'fuzz', '--quiet', '--seeds', '71..2000', ...options);
  assert.match(stderr, /stale read is expected/);
  const replay = await cluster.command('sim', 'replay', stderr.match(/seed (\d+)/)[1], ...options);
  assert.match(replay.stdout, /stale read is expected/);
}

// The read waits in the old leader's socket when that process goes on.
async function testStoppedLeader() {
  await write(nodes[0], 'before the stop');
  const leader = await awaitLease(nodes);
  stopped = await info(leader, 'process_id');
  process.kill(stopped, 'SIGSTOP');
  await write(await awaitLease(othersOf(leader)), 'during the stop');
  const read = leader.client.get('key');
  await sleep(20);
  process.kill(stopped, 'SIGCONT');
  stopped = 0;
  await expectFresh(read, 'during the stop');
}

async function testTransfer() {
  const leader = await awaitLease(nodes);
  const [next] = othersOf(leader);
  const move = () => cluster.command('leader', 'move', next.name, '--dir', directory);
  await until('the leadership moves', async () => (await move()).code === 0, DESPITE_ERRORS);
  await write(next, 'after the transfer');
  await expectFresh(leader.client.get('key'), 'after the transfer');
}

// A follower is stopped for longer than it remembers heartbeats, and reads old ones just before the election.
async function testKilledLeader() {
  const leader = await awaitLease(nodes);
  await write(leader, 'before the kill');
  const askedAt = performance.now();
  await leader.client.set('long', 'value', 'PX', LONG_MS);
  stopped = await info(othersOf(leader)[0], 'process_id');
  process.kill(stopped, 'SIGSTOP');
  await sleep(PAUSE_MS);
  process.kill(await info(leader, 'process_id'), 'SIGKILL');
  process.kill(stopped, 'SIGCONT');
  stopped = 0;
  const next = await awaitLease(othersOf(leader));
  assert.equal(await until('a read succeeds', () => next.client.get('key'), DESPITE_ERRORS), 'before the kill');
  await write(next, 'after the kill');
  const aged = LONG_MS - await until('a read succeeds', () => next.client.pttl('long'), DESPITE_ERRORS);
  assert.ok(aged > 0.75 * PAUSE_MS && 0.99 * aged < performance.now() - askedAt, `the key has aged by ${aged} ms`);
}

try {
  const settings = ['--reads', 'lease', '--election-timeout', '500', '--segment-size', '1MiB', '--busy-poll', 'off'];
  await cluster.must('up', '3', '--port', String(port), '--dir', directory, '--', ...settings);
  for (const node of nodes) node.client = connect(node.port);
  const tests = [testSettings, testStatus, testStoppedLeader, testTransfer, testKilledLeader, testSimulatedDrift];
  for (const test of tests) {
    await test();
    console.log(`ok: ${test.name}`);
  }
} finally {
  if (stopped !== 0) process.kill(stopped, 'SIGCONT');
  for (const node of nodes) node.client?.disconnect();
  await cluster.down();
  await rm(directory, { recursive: true, force: true });
}
