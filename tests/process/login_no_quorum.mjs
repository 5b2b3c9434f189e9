// login_no_quorum.mjs BINARY --port BASE - what a node without a quorum admits. The tools that an operator needs in
// such a state work, with the logins that the node's own log knows. Those logins may have been revoked since, so they
// change nothing on the node, and see nothing that is newer than its log.
//
// fatal.mjs tests `fairlead skip`, which needs nodes that have stopped at an entry.
import assert from 'node:assert/strict';

import { memberList, tlsFiles } from './cluster.mjs';
import { Clients } from './login_clients.mjs';
import { OK, RELAY_OFFSET, exchange, runScenarios } from './login_site.mjs';
import { give } from './password_files.mjs';
import { Connection } from './redis_compare.mjs';
import { Network } from './relay.mjs';

const ADMINISTRATOR = 'on >secret ~* &* +@all';

// Each of these would change the node or the cluster, or would show the writes that the node applies later.
const REFUSED_COMMANDS = [
  'CONFIG SET requirepass chosen',
  'CONFIG SET maxmemory 1',
  'CONFIG SET reads stale',
  'CONFIG SET notify-keyspace-events KEA',
  'CONFIG SET maxmemory-policy allkeys-random',
  'CONFIG RESETSTAT',
  'CLIENT KILL TYPE normal',
  'CLIENT PAUSE 600000',
  'FAIRLEAD DRAIN',
  'MONITOR',
  'SHUTDOWN',
];

// Without a quorum, `backup save` takes the node's newest snapshot. The read lets the node catch up before.
async function snapshotWithMarker(site, node, login) {
  await node.must(login, 'SET marker 1');
  await node.must(login, 'DBSIZE');
  await site.must(`fairlead snapshot ${site.reach(login)}`);
}

async function expectExit(site, code, pattern, line) {
  const result = await site.run(line);
  assert.match(result.output, pattern, line);
  assert.equal(result.code, code, `${line}\n${result.output}`);
}

// `backup save` waits for a leader until its time-out. Its exit status 5 says that it has then saved an older snapshot.
const backupLine = (file, reach) => `fairlead backup save ${file} ${reach} --timeout 10s`;

const expectWorkingTools = (site, reach, file) => Promise.all([
  expectExit(site, 0, /marker/, `fairlead log node-3 ${reach}`),
  expectExit(site, 5, /1 key.*saved and checked/, backupLine(file, reach)),
]);

async function toolsOfTheOperator(site) {
  const [n1, n2, n3] = site.voters;
  await give(site.voters, 'old');
  await site.startAll();
  await n1.must('old', 'ACL SETUSER rescue on >secret +fairlead');
  await snapshotWithMarker(site, n3, 'old');
  await site.stopAll([n1, n2]);
  await n3.awaitNoQuorum();

  await Promise.all(['old', 'rescue secret'].map(async (login, k) => {
    const reach = site.reach(login);
    await expectExit(site, 3, /node-3/, `fairlead status ${reach}`);
    await expectExit(site, 5, /node-1/, `fairlead doctor ${reach}`);
    await expectWorkingTools(site, reach, `${k}.backup`);
  }));
  for (const command of ['PING', 'INFO', 'CONFIG GET maxmemory', 'CLIENT LIST', 'PUBSUB CHANNELS'])
    await n3.must('old', command);
  await expectExit(site, 1, /CLUSTERDOWN|quorum/, `fairlead drain node-3 ${site.reach('old')}`);

  // The Helm chart and the systemd unit need only these probes and SIGTERM.
  assert.deepEqual([await n3.probe('/livez'), await n3.probe('/readyz')], [200, 503]);
  assert.equal(await n3.stop('SIGTERM'), 0);
}

async function nodeThatMissedARotation(site) {
  const [n1, n2, n3] = site.voters;
  const tls = site.path('tls');
  await site.must(`fairlead tls init --dir ${tls} ${site.voters.map(({ name }) => `${name}=127.0.0.1`).join(' ')} \
    --client operator`);
  for (const node of site.voters) node.options = { ...tlsFiles(tls, node.name), tlsClients: 'optional' };
  await give(site.voters, 'old');
  await site.startAll();
  await snapshotWithMarker(site, n3, 'old');
  await n3.stop();
  await n1.waitUntil('takes writes', async () => await n1.call('old', 'ACL SETUSER default >new-secret') === OK);
  await give(site.voters, 'new-secret');
  await n1.must('new-secret', 'ACL SETUSER default <old');
  await expectExit(site, 0, /marker/, `fairlead log ${n3.dir}`);

  await site.stopAll([n1, n2]);
  n3.launch();
  await n3.awaitNoQuorum();
  // The node's file admits the public commands, and no more.
  await expectExit(site, 3, /node-3/, `fairlead status ${site.reach('new-secret')}`);
  const expectRefusal = async (line) => {
    const { code, output } = await site.run(line);
    assert.notEqual(code, 0);
    assert.match(output, /its own data says WRONGPASS/);
  };
  const certificate = `--tls-ca ${tls}/ca.crt --tls-cert ${tls}/operator.crt --tls-key ${tls}/operator.key`;
  await Promise.all([
    expectRefusal(`fairlead log node-3 ${site.reach('new-secret')}`),
    expectRefusal(backupLine('refused.backup', site.reach('new-secret'))),
    expectWorkingTools(site, site.reach('old'), 'old.backup'),
    expectWorkingTools(site, `${site.reach(null)} ${certificate}`, 'certificate.backup'),
  ]);

  // The revoked password learns nothing about the one that has replaced it.
  for (const pattern of ['requirepass', '*'])
    assert.doesNotMatch(await n3.must('old', `CONFIG GET ${pattern}`), /requirepass|new-secret/);
}

// Sends each refused command on a connection of its own.
function expectRefusals(connections) {
  return Promise.all(REFUSED_COMMANDS.map(async (command, k) => {
    assert.match((await exchange(connections[k], command))[0], /^-CLUSTERDOWN/, command);
  }));
}

// Resolves to one connection for each refused command, after `commands` have succeeded on it.
function openConnections(node, ...commands) {
  return Promise.all(REFUSED_COMMANDS.map(async () => {
    const connection = await Connection.open(node.address);
    assert.deepEqual(await exchange(connection, ...commands), commands.map(() => OK));
    return connection;
  }));
}

// Once the node has rejoined, it is as it was, and the connections have been sent none of the writes that it missed.
async function expectNoTrace(site, node, settings, connections) {
  await node.awaitReady();
  await site.expect('accepted', 'valid');
  await site.expect('refused', 'chosen', 'deleted secret', 'revoked');
  assert.equal(await node.must('valid', 'CONFIG GET *'), settings);
  for (const connection of connections) assert.match((await exchange(connection, 'GET later'))[0], /^(-|\(closed\))/);
}

async function addLogins(node) {
  await node.must('valid', `ACL SETUSER deleted ${ADMINISTRATOR}`);
  await node.must('valid', 'ACL SETUSER default >revoked');
}

async function revokeLogins(node) {
  await node.waitUntil('takes writes', async () => await node.call('valid', 'SET marker 1') === OK);
  await node.must('valid', 'ACL DELUSER deleted');
  await node.must('valid', 'ACL SETUSER default <revoked');
  await node.must('valid', 'SET later secret-value');
}

// The cluster has confirmed these connections, and one administrative call on each, before it deleted their user.
async function openConnectionsOnANodeThatIsCutOff(site) {
  const [n1, n2, n3] = site.voters;
  const network = new Network();
  for (const { name, port, peer } of site.voters) await network.add(name, port + RELAY_OFFSET, peer);
  site.options = { bootstrap: memberList(site.voters, RELAY_OFFSET) };
  await give(site.voters, 'valid');
  await site.startAll();
  await addLogins(n1);
  const settings = await n3.must('valid', 'CONFIG GET *');
  const connections = await openConnections(n3, 'AUTH deleted secret', 'CONFIG RESETSTAT');

  network.isolate(n3.name);
  await revokeLogins(n1);
  await n2.waitUntil('takes writes', async () => await n2.judge('valid') === 'accepted');
  n3.isAvoided = true;
  const clients = await Clients.begin(site, 'valid');
  await expectRefusals(connections);
  await clients.end();
  await network.heal();
  n3.isAvoided = false;
  await expectNoTrace(site, n3, settings, connections);
}

async function newConnectionsOnANodeThatReturnsAlone(site) {
  const [n1, n2, n3] = site.voters;
  await give(site.voters, 'valid');
  await site.startAll();
  await addLogins(n1);
  const settings = await n3.must('valid', 'CONFIG GET *');
  await n3.stop();
  await revokeLogins(n1);
  await site.stopAll([n1, n2]);

  n3.launch();
  await n3.awaitNoQuorum();
  const groups = await Promise.all(['deleted secret', 'revoked'].map((login) => openConnections(n3, `AUTH ${login}`)));
  await Promise.all(groups.map(expectRefusals));
  await site.startAll([n1, n2]);
  await expectNoTrace(site, n3, settings, groups.flat());
}

await runScenarios(toolsOfTheOperator, nodeThatMissedARotation, openConnectionsOnANodeThatIsCutOff,
  newConnectionsOnANodeThatReturnsAlone);
