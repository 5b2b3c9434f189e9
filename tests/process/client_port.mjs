// client_port.mjs BINARY - a firewall blocks the Redis port of the leader, and leaves its peer port open.
//
// The nodes announce a host name, and their Redis ports need TLS and a password, of which probes know nothing.
// The test has its own namespaces, so its ports and packet filter affect nothing else, and no process outlives it.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import Redis from 'ioredis';

import { memberList, serveWords, tlsFiles } from './cluster.mjs';
import { findingCodes } from './findings.mjs';
import { start } from './start.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const PASSWORD = 'a password for the test';
const OWN_ADDRESS = '127.0.0.2'; // The test's clients connect from here; the nodes and `run` connect from 127.0.0.1.
const nodes = [1, 2, 3].map((k) => ({ name: `n${k}`, port: 7590 + 10 * k }));
const [first, ...others] = nodes;
const [binary, directory] = process.argv.slice(2);

// ------------------------------------------------------------------------------------------------------- the firewall

const nft = (command) => execFileSync('nft', [command], { encoding: 'utf8' });

// The rules apply only to new connections, as in a firewall that tracks connections. The test's clients are exempt,
// because they may have to connect again: if a hand-over is slow, a node that is asked for the master closes the
// connection.
function filter(blocked, action) {
  const ports = blocked.map(({ port }) => port);
  nft('flush chain ip faults input');
  nft(`add rule ip faults input ip saddr ${OWN_ADDRESS} accept`);
  nft('add rule ip faults input tcp flags syn / syn,ack tcp dport { 7600, 7610, 7620 } counter');
  if (action) nft(`add rule ip faults input tcp flags syn / syn,ack tcp dport { ${ports} } ${action}`);
}

// Waits until the Redis ports have got so many more attempts to connect. All nodes together make six in a second.
async function awaitProbes(count) {
  const attempts = () => Number(/counter packets (\d+)/.exec(nft('list chain ip faults input'))[1]);
  const goal = attempts() + count;
  await until(`${count} more probes`, () => attempts() >= goal, { pauseMs: 200 });
}

// -------------------------------------------------------------------------------------------------------- the cluster

function run(...words) {
  const options = ['--node', nodes.map(({ port }) => `localhost:${port}`).join(), '--password-file', 'password',
    '--tls-ca', 'tls/ca.crt'];
  const { status, stdout, stderr } = spawnSync(binary, [...words, ...options], { encoding: 'utf8', timeout: 120000 });
  return { code: status, text: (stdout + stderr).replace(/\s+/g, ' ') };
}

const awaitOutput = (words, code, pattern) => until(`${words.join(' ')} says ${pattern}`, () => {
  const result = run(...words);
  assert.match(result.text, pattern);
  assert.equal(result.code, code, result.text);
  return true;
}, DESPITE_ERRORS);

const statusOf = async ({ client }) => JSON.parse(await client.call('fairlead', 'status'));
const masterOf = async ({ client }) =>
  Number((await client.call('sentinel', 'get-master-addr-by-name', 'mymaster'))[1]);
const metricsOf = async ({ port }) => (await fetch(`http://127.0.0.1:${port + 2}/metrics`)).text();

async function awaitResults(result) {
  await until(`all probes say ${result}`, async () => (await Promise.all(nodes.map(statusOf)))
    .every(({ members }) => members.every((member) => member.self || member.client_port === result)));
}

async function restore() {
  filter([]);
  await awaitResults('open');
  await until('n1 leads', async () => run('leader', 'move', 'n1').code === 0 && (await masterOf(first)) === first.port);
  await until('doctor has no finding about a port', () => !/FL4062|FL4070/.test(run('doctor').text));
}

async function startCluster() {
  writeFileSync('password', PASSWORD, { mode: 0o600 });
  execFileSync(binary, ['tls', 'init', '--dir', 'tls', ...nodes.map(({ name }) => `${name}=localhost`)]);
  for (const node of nodes) {
    const { name, port } = node;
    node.job = start(binary, serveWords({ name, port, dir: name, web: true, advertise: 'localhost', busyPoll: 'off',
      members: memberList(nodes), passwordFile: 'password', tlsClients: 'required', ...tlsFiles('tls', name) }));
    const tls = { ca: readFileSync('tls/ca.crt'), localAddress: OWN_ADDRESS, family: 4 };
    node.client = new Redis({ host: 'localhost', port, tls, password: PASSWORD, maxRetriesPerRequest: null });
    node.client.on('error', () => {});
  }
  for (const { client } of nodes) await until('a write succeeds', () => client.set('k', 'v'), DESPITE_ERRORS);
}

// ---------------------------------------------------------------------------------------------------------- the cases

async function probesLeaveNoTrace() {
  await until('doctor finds only that all nodes run on one machine', () => {
    const { text } = run('doctor', '-o', 'json');
    assert.deepEqual(findingCodes(text), ['FL4015'], text);
    return true;
  }, DESPITE_ERRORS);
  const traces = () => Promise.all(nodes.map(async ({ client, job }) => ({
    counters: (await client.info()).match(/^(total_connections_received|rejected_connections|connected_clients):\d+/gm),
    clients: (await client.client('list')).match(/^id=\d+/gm),
    denials: await client.acl('log'),
    log: job.stderr.split('\n').filter((line) => /client|TLS|handshake/.test(line)),
  })));
  for (const { client } of nodes) await client.config('set', 'maxclients', 1);
  await until('each node has logged that', () => nodes.every(({ job }) => job.stderr.includes('SET maxclients 1')));
  const before = await traces();
  await awaitProbes(18);
  assert.deepEqual(await traces(), before);
  for (const { client } of nodes) await client.config('set', 'maxclients', 100);
}

async function aBlockedLeaderHandsOver(action) {
  const began = Date.now();
  filter([first], action);
  for (const node of nodes)
    await until(`${node.name} names another master`, async () => (await masterOf(node)) !== first.port, DESPITE_ERRORS);
  console.log(`with "${action}", another master is named after ${((Date.now() - began) / 1000).toFixed(1)} s`);

  assert.match(await metricsOf(first), /^fairlead_fault\{fault="client_port_blocked"\} 1$/m);
  const fact = /Redis port of n1 cannot be reached.* n2, n3 cannot connect to localhost:7600.*open that port/;
  await awaitOutput(['doctor'], 5, new RegExp(`warning.*${fact.source}`));
  await awaitOutput(['status'], 0, fact);
  for (const { client } of others) assert.doesNotMatch(await client.cluster('slots').then(JSON.stringify), /7600/);
  const master = await masterOf(first);
  const leader = others.find(({ port }) => port === master);
  await assert.rejects(leader.client.call('fairlead', 'transfer', 'n1'), /blocked client port/);
}

async function doctorReportsALeaderThatHasNoSuccessor() {
  for (const { client } of others) await client.call('fairlead', 'drain');
  filter([first], 'reject with tcp reset');
  await awaitOutput(['doctor'], 5, /problem.*Redis port of the leader n1 cannot be reached.* n2, n3 cannot connect/);
  for (const { client } of others) await client.call('fairlead', 'drain', 'undo');
}

async function nothingChangesIfAllPortsAreBlocked() {
  filter(nodes, 'drop');
  await awaitResults('blocked');
  await awaitProbes(30);
  for (const node of nodes) {
    assert.equal((await statusOf(node)).faults, '');
    assert.equal(await masterOf(node), first.port);
  }
}

async function test() {
  process.chdir(directory);
  nft('add table ip faults; add chain ip faults input { type filter hook input priority 0; }');
  await startCluster();
  const cases = {
    'probes leave no trace': probesLeaveNoTrace,
    'a leader hands over if its port drops packets': () => aBlockedLeaderHandsOver('drop'),
    'a leader hands over if its port rejects packets': () => aBlockedLeaderHandsOver('reject'),
    'doctor reports a leader that has no successor': doctorReportsALeaderThatHasNoSuccessor,
    'nothing changes if all ports are blocked': nothingChangesIfAllPortsAreBlocked,
  };
  for (const [name, check] of Object.entries(cases)) {
    await restore();
    await check();
    console.log(`ok: ${name}`);
  }

  // A probe that waits for an answer must not keep a node from stopping.
  for (const { job } of nodes) job.child.kill('SIGTERM');
  for (const { job } of nodes) assert.equal(await job.ended, 0, job.stderr);
}

// Runs this script again in new namespaces, with a directory as its second argument. Resolves to the exit code.
async function runApart() {
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
  const words = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child',
    'sh', '-c', 'ip link set lo up && nft list tables && exec "$@"', 'sh'];
  if (spawnSync('unshare', [...words, 'true'], { env }).status !== 0) {
    console.log('skipped: the whole test, because `unshare`, `ip` or `nft` does not work here');
    return 77;
  }
  const made = mkdtempSync(join(tmpdir(), 'fairlead-client-port-'));
  process.on('exit', () => rmSync(made, { recursive: true, maxRetries: 5 }));
  return (await start('unshare', [...words, ...process.argv, made], { env, stdio: 'inherit' }).ended) ?? 1;
}

if (directory) await test();
process.exit(directory ? 0 : await runApart());
