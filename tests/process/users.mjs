// Certificates of ACL users, `fairlead reset-password` and audit lines, with real nodes and real TLS.
//
//   node users.mjs BINARY --port BASE
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { Cluster } from './cluster.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const binary = process.argv[2];
const port = Number(process.argv[4]);
const scratch = fs.mkdtempSync(join(tmpdir(), 'fairlead-users-'));
const cluster = new Cluster({ binary, directory: join(scratch, 'first'), size: 3, port });
const restored = new Cluster({ binary, directory: join(scratch, 'restored'), size: 2, port: port + 50 });
const certificates = join(cluster.directory, 'tls');

function passwordFile(password) {
  const path = join(scratch, password);
  fs.writeFileSync(path, `${password}\n`, { mode: 0o600 });
  return path;
}

const logOf = (name) => fs.readFileSync(join(cluster.directory, name, 'log'), 'utf8').replaceAll('\\"', '"');
const awaitLine = (name, line) => until(`${line} in the log of ${name}`, () => line.test(logOf(name)));

// A TLS socket. ask() sends an inline command, and resolves to all replies up to that of a second one; or to "closed".
async function openSocket(node, name, options = {}) {
  const read = (file) => fs.readFileSync(join(certificates, file));
  const own = name ? { cert: read(`${name}.crt`), key: read(`${name}.key`) } : {};
  const socket = tls.connect({ host: '127.0.0.1', port: cluster.ports[node], ca: read('ca.crt'), ...own, ...options });
  const client = { socket, text: '', isClosed: false };
  socket.on('session', (session) => (client.session = session));
  socket.on('data', (data) => (client.text += data));
  socket.on('close', () => (client.isClosed = true));
  await once(socket, 'secureConnect');
  socket.on('error', () => {});
  client.ask = async (line) => {
    client.text = '';
    socket.write(`${line}\r\nend-of-replies\r\n`);
    await until(line, () => client.isClosed || client.text.includes('end-of-replies'));
    return client.isClosed ? 'closed' : client.text.slice(0, client.text.indexOf('-ERR unknown command'));
  };
  return client;
}

async function askOnce(node, name, line) {
  const client = await openSocket(node, name);
  const reply = await client.ask(line);
  client.socket.destroy();
  return reply;
}

async function certificatesHaveTheRightsOfTheirUsers() {
  await cluster.must('tls', 'init', '--dir', certificates, '--user', 'ann', '--client', 'shop');
  assert.match(await cluster.must('tls', 'init', '--dir', certificates, '--user', 'ann'), /stays as it is/);
  assert.equal((await cluster.command('tls', 'init', '--dir', certificates, '--user', 'shop')).code, 1);
  await cluster.must('tls', 'init', '--dir', certificates, '--renew', '--user', 'ann');
  assert.match(await askOnce(0, 'ann', 'GET a'), /^-NOAUTH .*'ann'/); // Although `default` has no password.
  assert.equal(await askOnce(0, 'shop', 'ACL SETUSER ann on ~ann:* +@all -@admin'), '+OK\r\n');
  await awaitLine('n1', /outcome=done user="default" certificate="client\/shop" address="127.0.0.1:\d+" command="ACL/);
  const clients = await Promise.all([0, 1].map((k) => openSocket(k + 1, 'ann', { maxVersion: `TLSv1.${k + 2}` })));
  const resume = (k) => openSocket(k + 1, null, { session: clients[k].session, maxVersion: `TLSv1.${k + 2}` });
  for (const k of [0, 1]) {
    assert.match(await clients[k].ask('SET ann:1 1\r\nRESET\r\nGET a'), /^\+OK\r\n\+RESET\r\n-NOPERM/);
    const resumed = await resume(k);
    assert.match(await resumed.ask('ACL WHOAMI\r\nGET a'), /^\$3\r\nann\r\n-NOPERM/);
    assert.ok(resumed.socket.isSessionReused());
    clients.push(resumed);
  }
  await askOnce(0, 'shop', 'ACL SETUSER ann off');
  await until('the connections end', () => clients.every((client) => client.isClosed));
  for (const k of [0, 1]) {
    const resumed = await resume(k);
    assert.match(await resumed.ask('GET ann:1'), /^-NOAUTH/);
    assert.ok(resumed.socket.isSessionReused());
    resumed.socket.destroy();
  }
}

async function theWebPortNamesItsVisitor(headers) {
  const url = `http://127.0.0.1:${port + 2}`;
  const body = '{"node":"n2"}';
  headers = { 'Content-Type': 'application/json', Origin: url, 'X-Fairlead': '1', ...headers };
  const count = () => logOf('n1').match(/name="web:127.0.0.1:\d+" to="n2" command="FAIRLEAD CAMPAIGN"/g)?.length ?? 0;
  const before = count();
  assert.ok([200, 409].includes((await fetch(`${url}/admin/campaign`, { method: 'POST', headers, body })).status));
  await until('the line about the visitor', () => count() > before);
}

const reset = (name, ...words) => ['reset-password', '--dir', join(cluster.directory, name), ...words];

async function aLostPasswordIsResetOnAllNodes() {
  await askOnce(0, 'shop', 'ACL SETUSER default >today <today >lost-1'); // The restored nodes' file has `today`.
  await cluster.must('backup', 'save', join(scratch, 'backup'), '--dir', cluster.directory);
  const words = ['--node', `127.0.0.1:${port}`, '--tls-ca', join(certificates, 'ca.crt')];
  const refused = await cluster.command('leader', ...words, '--password-file', passwordFile('new-1'));
  assert.match(refused.stderr, /fairlead reset-password/);
  await cluster.must(...reset('n2', '--password-file', passwordFile('new-1')));
  for (const node of [0, 1, 2])
    assert.match(await askOnce(node, null, 'AUTH lost-1\r\nAUTH new-1\r\nSET a 1'), /^-WRONGPASS.*\r\n\+OK\r\n\+OK/);
  await awaitLine('n2', /outcome=done by="fairlead reset-password" command="ACL SETUSER default resetpass/);
  await theWebPortNamesItsVisitor({ Authorization: `Basic ${Buffer.from('default:new-1').toString('base64')}` });
  for (const name of cluster.names) assert.doesNotMatch(logOf(name), /lost-1|new-1|[0-9a-f]{64}/);
}

async function aRequestThatNobodyWaitsForChangesNothing() {
  const request = join(cluster.directory, 'n3', 'reset-password');
  const words = reset('n3', '--password-file', passwordFile('stale'));
  await cluster.must('stop', 'n3', '--dir', cluster.directory);
  assert.equal((await cluster.command(...words, '--timeout', '50ms')).code, 4);
  assert.ok(!fs.existsSync(request));
  const killed = start(binary, [...words, '--timeout', '600']);
  await until('the request', () => fs.statSync(request, { throwIfNoEntry: false })?.size > 0);
  await killed.stop();
  await cluster.start('n3');
  await awaitLine('n3', /ignored and removed a request to reset a password: the command that created it has exited/);
  assert.match(await askOnce(2, null, 'AUTH stale\r\nAUTH new-1'), /^-WRONGPASS.*\r\n\+OK/);
}

async function aRequestThatOthersCouldHaveWrittenIsIgnored() {
  const request = join(cluster.directory, 'n3', 'reset-password');
  await cluster.must('stop', 'n3', '--dir', cluster.directory);
  const waiting = cluster.command(...reset('n3', '--password-file', passwordFile('open'), '--timeout', '50'));
  await until('the request', () => fs.existsSync(request));
  fs.chmodSync(request, 0o666);
  await cluster.start('n3');
  assert.match((await waiting).stderr, /not a private file/);
}

async function aClosedBackupNeedsAPasswordFile() {
  const options = ['--dir', restored.directory, '--port', String(restored.port), '--restore', join(scratch, 'backup')];
  const refused = await restored.command('up', '1', ...options);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /asked for a password[^]*-- --password-file FILE/);
  assert.deepEqual(fs.readdirSync(restored.directory), []);
  await restored.must('up', '2', ...options, '--', '--password-file', passwordFile('any'));
  await restored.must('down', '--dir', restored.directory);

  assert.match(await restored.must('up', '--dir', restored.directory, '--'), /the cluster keeps its password/);
  const get = ['cli', '--dir', restored.directory, 'get', 'ann:1'];
  assert.match((await restored.command(...get)).stderr, /NOAUTH/);
  assert.match(await restored.must('cli', '--password-file', passwordFile('any'), ...get.slice(1)), /1/);
  await restored.must('down', '--dir', restored.directory);
  fs.rmSync(restored.directory, { recursive: true });
}

async function theAdviceAfterARestoreWorks() {
  const file = passwordFile('today');
  const options = ['--dir', restored.directory, '--port', String(restored.port), '--restore', join(scratch, 'backup')];
  const { stderr } = await restored.command('up', '2', ...options, '--', '--password-file', file);
  const advice = stderr.split('\n').filter((line) => line.includes(binary));
  assert.equal(advice.length, 2, stderr);
  for (const line of advice) await restored.must(...line.slice(line.indexOf(binary) + binary.length + 1).split(' '));
  await restored.settle();
  assert.match(await restored.must('cli', '--dir', restored.directory, 'get', 'ann:1'), /1/);
}

try {
  const serve = ['--web-admin', 'loopback'];
  await cluster.must('up', '3', '--tls', '--port', String(port), '--dir', cluster.directory, '--', ...serve);
  await certificatesHaveTheRightsOfTheirUsers();
  await theWebPortNamesItsVisitor({});
  await aLostPasswordIsResetOnAllNodes();
  await aRequestThatNobodyWaitsForChangesNothing();
  await aRequestThatOthersCouldHaveWrittenIsIgnored();
  await aClosedBackupNeedsAPasswordFile();
  await theAdviceAfterARestoreWorks();
  console.log('certificates of users, resets of passwords and audit lines work');
} finally {
  await Promise.all([cluster.down(), restored.down()]);
  fs.rmSync(scratch, { recursive: true, force: true });
}
process.exit(0); // Connections of fetch() may still be open.
