// Situations for advice.mjs about clocks, memory, clients, elections, and entries that nodes cannot apply.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { WAITING, execute } from './advice_site.mjs';
import { until } from './until.mjs';

async function clocks(site) {
  await site.found();
  site.fault('n2', 'clock', 60);
  await site.expect(0, /n2 is ahead of[^]*time server/, 'status');
  await site.finding(4004, /n2 is ahead of[^]*time server/);
  site.mend('n2', 'clock');
  await site.healthy(4004);
}

async function memory(site) {
  site.options = ['--maxmemory', '1mb'];
  await site.found();
  const client = await site.openSocket('n1');
  for (let key = 0; !(await client.ask('set', `key${key}`, 'x'.repeat(100000))).startsWith('-OOM'); key++)
    assert.ok(key < 100);
  for (const name of site.asked)
    await site.paste(await site.finding(4011, new RegExp(`on ${name} use .* maxmemory`)), 'cli');
  await site.healthy(4011);
}

async function limitsDiffer(site) {
  site.options = ['--maxmemory', '100mb'];
  await site.found();
  await site.cli('n2', 'config', 'set', 'maxmemory', '10mb', 'maxmemory-policy', 'allkeys-lru');
  for (let others = 2; others > 0; others--)
    await site.paste(await site.finding(4034, /n2: 10[^]*evicts keys on all nodes/), 'cli');
  await site.healthy(4034);
}

async function clients(site) {
  await site.found();
  await site.cli('n2', 'config', 'set', 'maxclients', '5');
  const connections = [];
  const add = async () => connections.push(await until('n2 accepts a client', () => site.openSocket('n2'), WAITING));
  while (connections.length < 4) await add();
  await site.finding(4012, /n2 has nearly reached its limit[^]*5 of 5 clients[^]*pools/);
  await add();
  assert.equal(await (await site.openSocket('n2')).ask('ping'), '-ERR max number of clients reached');
  await site.finding(4012, /n2 has nearly reached its limit[^]*5 of 5 clients/);
  await site.healthy(4001);
  await site.expect(0, /leads term|already/, 'leader', 'move', 'n2');
  await site.expect(0, /leads term/, 'leader', 'move', 'n1');
  for (const connection of connections) connection.close();
  await site.finding(4012, /hint: n2 has refused connections/);
  await site.healthy();
}

async function elections(site) {
  await site.found();
  for (const name of ['n2', 'n3', 'n1', 'n2']) await site.expect(0, /leads term/, 'leader', 'move', name);
  assert.match(await site.paste(await site.finding(4007, /n2 was a candidate/), 'events'), /n2 .*lead/);
  // A million real elections would take hours, so the node only counts that many.
  site.fault('n1', 'terms', 1e6);
  assert.match(await site.paste(await site.finding(4026, /very many terms/), 'events'), /n2 .*lead/);
  await site.healthy();
}

async function oneMachine(site) {
  for (const name of site.asked) site.places.set(name, { ...site.place(name), host: '127.0.0.1' });
  await site.found();
  await site.finding(4015, /one machine, 127\.0\.0\.1/);
  site.places.set('n3', { host: '127.0.1.3', port: site.port + 50 });
  await site.restart('n3', ['--advertise', site.place('n3').host]);
  await site.healthy(4015);
}

async function differentData(site) {
  site.fault('n3', 'flip');
  await site.found();
  await site.cli('n1', 'set', 'answer', 'right');
  await site.expect(0, /n1, n2 and n3/, 'snapshot');
  await site.finding(4020, /n3 was quarantined[^]*snapshot-outvoted/);
  await site.healthy();
  await until('n3 has the right value', async () => /right/.test((await site.cli('n3', 'get', 'answer')).text));
}

// Starts the node again after each death, as a service manager would, until it has stopped at an entry.
function supervise(site, name) {
  return until(`${name} stops at an entry`, async () => {
    if (!site.runs(name)) site.startNode(name, site.founding);
    return (await site.json('status')).nodes[0].fatal > 0;
  }, WAITING);
}

async function fatalEntry(site) {
  await site.found(['n1']);
  await site.cli('n1', '--timeout', '1s', 'set', 'fatal-entry', '1');
  await supervise(site, 'n1');
  const status = await site.expect(3, /fatal-entry[^]*to get past it/, 'status');
  const advice = await site.finding(4028, /cannot be applied on n1[^]*fatal-entry/);
  assert.equal(site.command(status, 'skip'), site.command(advice, 'skip'));
  // The node cannot know the operator's files, so the environment names them.
  const refusal = await (await site.openSocket('n1')).ask('get', 'probe');
  const command = /run: fairlead (skip \d+ --node \S+) \[FL3019\]/.exec(refusal)?.[1] ?? assert.fail(refusal);
  assert.ok(site.log('n1').includes(command) && command.endsWith(site.address('n1')), command);
  const env = { FAIRLEAD_PASSWORD_FILE: site.path('password'), FAIRLEAD_TLS_CA: site.path('tls', 'ca.crt') };
  assert.match((await execute(site.binary, command.split(' '), { env })).text, /all nodes skip it/);
  await site.paste(advice, 'skip', { answer: 'y' });
  await site.healthy(4028);
}

async function longEntry(site) {
  await site.found(['n1']);
  await site.cli('n1', 'config', 'set', 'script-time-limit', '20000');
  await site.cli('n1', '--timeout', '1s', 'eval', 'while true do end', '0');
  const status = await site.expect(5, /n1 has been applying entry/, 'status');
  const advice = await site.finding(4029, /n1 has been applying entry/);
  assert.ok(site.log('n1').includes(/search the output of n1 for "(.*)"/.exec(advice)[1]));
  await site.paste(advice, 'explain');
  // The script's limit is an amount of work, which takes minutes on a slow and busy machine.
  site.waiting = { ...site.waiting, timeoutMs: 5 * site.waiting.timeoutMs, pauseMs: 2000 };
  await site.healthy(4029);
  for (const text of [status, advice]) assert.match(await site.paste(text, 'log'), /while true/);
}

async function changedPassword(site) {
  await site.found(['n1']);
  await site.cli('n1', 'acl', 'setuser', 'default', 'resetpass', '>new-secret');
  await site.expect(4, /no node accepts this password[^]*--password-file FILE/, 'status');
  writeFileSync(site.path('new'), 'new-secret\n');
  site.user = ['--password-file', site.path('new')];
  await site.expect(0, /the password of the user default is the one that ACL SETUSER or/, 'status');
}

// For a cluster of `up`, the advice uses `start`, `up` and `down`, and finds the login in the directory.
async function localCluster(site) {
  const directory = ['--dir', site.path('local')];
  site.run = (...words) => execute(site.binary, [...words.slice(0, 1), ...directory, ...words.slice(1)]);
  site.cli = (name, ...words) => site.run('cli', ...words);
  await site.expect(0, /Ready/, 'up', '2', '--port', String(site.port), '--tls', '--', '--tls-clients', 'required',
    '--password-file', site.path('password'), '--election-timeout', '400', '--segment-size', '1MiB',
    '--maxmemory', '100kb');
  await site.paste(await site.finding(4056, /only two voters/, [4013]), 'up 3');
  await site.run('cli', 'set', 'large', 'x'.repeat(100000));
  await site.paste(await site.finding(4011, /on n3 use/), 'cli');
  await site.expect(5, /^(?![^]*on n3 use)/, 'doctor');
  await site.run('cli', 'del', 'large');
  await site.run('stop', 'n3');
  await site.paste(await site.finding(4001, /n3 does not answer/), 'start n3');
  await site.healthy(4001, 4011, 4056);
  await site.expect(0, /(caught up[^]*){2}/, 'status');
  for (const name of ['n2', 'n3']) {
    await site.run('stop', name);
    rmSync(site.path('local', name), { recursive: true });
  }
  const advice = await site.finding(4002, /recover/);
  await site.paste(advice, 'down');
  await site.paste(await site.paste(advice, 'recover', { answer: 'y' }), 'up');
  await site.expect(0, /3 of 3 up/, 'status');
  await site.healthy(4002);
}

export const situations = [
  { name: 'a clock is wrong', codes: [4004], run: clocks },
  { name: 'maxmemory is reached', codes: [4011], run: memory },
  { name: 'the nodes of a cache have different limits', codes: [4034], run: limitsDiffer },
  { name: 'maxclients is reached', codes: [4012], run: clients },
  { name: 'leaders change often', codes: [4007, 4026], run: elections },
  { name: 'all nodes share a machine', codes: [4015], run: oneMachine },
  { name: 'a node has wrong data', codes: [4020], run: differentData },
  { name: 'an entry kills the node', codes: [4028], run: fatalEntry },
  { name: 'the password was changed', codes: [], run: changedPassword },
  { name: 'the cluster is one of `up`', codes: [4001, 4002, 4011, 4056], run: localCluster },
  { name: 'an entry takes long', codes: [4029], run: longEntry, isLong: true },
];
