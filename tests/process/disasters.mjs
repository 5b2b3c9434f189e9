// The manual's encrypted cluster lives through a recovery, a restore, another recovery and a move of all its nodes.
// Each time the printed commands run as they stand, and a client keeps the files that it got on the first day.
//
//   node disasters.mjs BINARY [--port N]
//
// Exit: 0 as it should be, 1 not, 77 openssl is missing.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { serveWords, tlsFiles } from './cluster.mjs';
import { Operator, printedCommands } from './operator.mjs';
import { until } from './until.mjs';

if (spawnSync('openssl', ['version']).status !== 0) {
  console.log('skipped: the program openssl is not installed');
  process.exit(77);
}
const port = Number(process.argv[4] ?? 10500);
const shell = new Operator(process.argv[2]);
const FIRST_ID = '617f64a359b8b6ce1b4ce04e17d15a67';
const QUICK = '--election-timeout 500 --segment-size 1MiB --busy-poll off --log text';
const CLIENT = '--tls-ca client/ca.crt --tls-cert client/shop.crt --tls-key client/shop.key';

// Each member has an address of its own, as on three machines. `net` changes when they move.
let net = 0;
const host = (k) => `127.0.${net}.${10 + k}`;
const three = [1, 2, 3];
const ask = (k = 1) => `--node ${host(k)}:${port} ${CLIENT}`;
const founders = () => three.map((k) => `db${k}=${host(k)}:${port + 1}`).join(',');
const options = (k, changes) => serveWords({ name: `db${k}`, host: host(k), port, passwordFile: 'password',
  tlsClients: 'required', ...tlsFiles('tls', `db${k}`), ...changes }, QUICK).slice(1).join(' ');
const lineOf = (k, changes) => `fairlead serve ${options(k, { dir: `db${k}`, ...changes })}`;
const clusterId = async () => JSON.parse(await shell.must(`fairlead cli ${ask()} fairlead status`)).cluster_id;

// As a company's CA would: for any cluster id.
async function issue(file, uri) {
  const curve = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  writeFileSync(
    shell.path('extensions'),
    `subjectAltName=URI:fairlead://${uri}\nextendedKeyUsage=serverAuth,clientAuth\n`,
  );
  await shell.must(`openssl req -new ${curve} -subj /CN=test -keyout ${file}.key -out request`);
  const signer = '-CA tls/ca.crt -CAkey tls/ca.key';
  await shell.must(`openssl x509 -req -in request ${signer} -set_serial 7 -extfile extensions -out ${file}.crt`);
}

async function checkClients(keys) {
  for (const k of three)
    assert.equal((await shell.must(`fairlead cli ${ask(k)} exists ${keys.join(' ')}`)).trim(), `${keys.length}`);
  const files = '--tls-ca tls/ca.crt --tls-cert stranger.crt --tls-key stranger.key';
  const stranger = await shell.run(`fairlead cli --node ${host(1)}:${port} ${files} get a`);
  assert.match(stranger.output, /NOAUTH|password/);
  assert.notEqual(stranger.code, 0);
}

async function found() {
  writeFileSync(shell.path('password'), 'secret\n');
  await shell.must(`fairlead tls init --dir tls --cluster-id ${FIRST_ID} db1 db2 db3 --client shop`);
  cpSync(shell.path('tls'), shell.path('client'), { recursive: true });
  await issue('stranger', `${'5'.repeat(32)}/member/db4`);
  for (const k of three) shell.serve(lineOf(k, { clusterId: FIRST_ID, bootstrap: founders() }));
  await shell.healthy(`fairlead status ${ask()}`, 3);
  await shell.must(`fairlead cli ${ask()} set a 1`);
  await checkClients(['a']);
}

// Each refusal is a line in the leader's audit log.
async function backOff() {
  const times = () =>
    shell.nodes
      .flatMap((node) => node.output.match(/^\S+(?= .*audit: outcome=refused .*MEMBER ADD db3 )/gm) ?? [])
      .map(Date.parse)
      .sort();
  shell.serve(lineOf(3, { dir: 'again', host: host(8), join: `${host(1)}:${port}` }));
  await until('a pause of two seconds', () => times().some((time, k, all) => time - all[k - 1] >= 2000), shell.waiting);
}

async function recover() {
  await shell.killAll();
  cpSync(shell.path('db3'), shell.path('old'), { recursive: true });
  shell.remove('db2', 'db3');
  const said = await shell.must('fairlead recover --dir db1 --yes');
  assert.match(said, /older versions cannot join/);
  await shell.follow(said, 3);
  await shell.must(`fairlead cli ${ask()} set b 1`);
  await checkClients(['a', 'b']);

  // A node of the old cluster has a valid certificate, and stays out all the same.
  const old = shell.serve(lineOf(3, { dir: 'old', host: host(9) }));
  await until('the old node is refused', () => /its cluster has a successor/.test(old.output), shell.waiting);
}

// The CA is the right one, but the certificate is for an unrelated cluster.
async function refuseStranger() {
  const { code, output } = await shell.run(
    lineOf(4, { tlsCert: 'stranger.crt', tlsKey: 'stranger.key', join: `${host(1)}:${port}` }));
  assert.equal(code, 1);
  assert.match(output, /does not accept the certificate stranger.crt[^]*is for another cluster, 5{32}/);
  assert.doesNotMatch(output, /password|disk/);
}

async function restore() {
  const saved = JSON.parse(await shell.must(`fairlead backup save a.backup ${ask()} -o json`));
  assert.deepEqual([saved.file, saved.keys, saved.new, saved.cluster_id], ['a.backup', 2, true, await clusterId()]);
  assert.equal(JSON.parse(await shell.must('fairlead backup show a.backup -o json')).index, saved.index);
  assert.equal(JSON.parse(await shell.must('fairlead backup verify a.backup -o json')).good, true);
  const bad = await shell.run('fairlead backup verify password -o json');
  assert.deepEqual([bad.code, JSON.parse(bad.stdout)], [1, { file: 'password', good: false }]);
  const trial = JSON.parse(
    await shell.must(`fairlead backup restore a.backup --dir trial --name db1 --bootstrap ${founders()} -o json`),
  );
  assert.deepEqual(
    trial.members.map((member) => member.directory),
    ['trial', 'trial/member-db2', 'trial/member-db3'],
  );
  assert.notEqual(trial.cluster_id, trial.backup.cluster_id);

  await issue('tls/db2', `${saved.cluster_id}/member/db2`); // Neither the first cluster's id, nor the last one's.
  await shell.killAll();
  shell.remove('db1', 'db2', 'db3');
  await shell.follow(
    await shell.must(`fairlead backup restore a.backup --dir db1 -- ${options(1)} --bootstrap ${founders()}`),
    3,
  );
  await checkClients(['a', 'b']);
}

// The node runs from a configuration file that still has the lines of its first start.
async function recoverWithFile() {
  const id = await clusterId();
  await shell.killAll();
  const lines = `${options(1)} --cluster-id ${id} --bootstrap ${founders()}`.split('--').slice(1);
  const absolute = (value) => (/^(tls\/|password$)/.test(value) ? shell.path(value) : value);
  writeFileSync(
    shell.path('db1.conf'),
    lines
      .map((line) => line.split(' '))
      .map(([name, value]) => `${name} = ${absolute(value)}\n`)
      .join(''),
  );
  const node = shell.serve('fairlead serve --dir db1 --config db1.conf');
  await until('the start from a file', () => / runs: /.test(node.output), shell.waiting);
  await shell.killAll();
  shell.remove('db2', 'db3');
  await shell.must('fairlead tls init --dir tls --renew db1 db3');
  await shell.follow(await shell.must('fairlead recover --dir db1 --yes'), 3);
  assert.doesNotMatch(readFileSync(shell.path('db1.conf'), 'utf8'), /bootstrap/);
  await checkClients(['a', 'b']);

  await shell.must('fairlead tls init --dir tls db4');
  shell.serve(lineOf(4, { join: `${host(2)}:${port}` }));
  await shell.healthy(`fairlead status ${ask()}`, 4);
}

async function deriveOtherCommands() {
  for (const ending of ['crt', 'key']) cpSync(shell.path(`tls/db1.${ending}`), shell.path(`public.${ending}`));
  const own = `${options(1)} --advertise ${host(1)} --tls-clients-cert public.crt --tls-clients-key public.key`;
  const said = await shell.must(`fairlead backup restore a.backup --dir derived -- ${own} --bootstrap ${founders()}`);
  assert.match(said, /each node needs its own file there:\n +--tls-clients-cert public.crt\n/);
  assert.match(said, new RegExp(`--name db2 .* --advertise ${host(2)} `));
}

async function moveAll() {
  const all = [...three, 4];
  await shell.killAll();
  net++;

  // A --join that was left in the settings names a stranger now, who must not get the password.
  let visits = 0;
  const stranger = createServer((socket) => (visits++, socket.destroy())).listen(port + 5, host(1));
  await once(stranger, 'listening');
  const alone = shell.serve(lineOf(1, { join: `${host(1)}:${port + 5}` }));
  const advice = new RegExp(`--new-addresses .*db1=${host(1)}:${port + 1}`);
  await until('the advice', () => advice.test(alone.output), shell.waiting).finally(() => stranger.close());
  assert.equal(visits, 0);
  await shell.killAll();

  const list = all.map((k) => `db${k}=${host(k)}:${port + 1}`).join(',');
  for (const k of all) shell.serve(lineOf(k, { newAddresses: list }));
  await until('the log has the new addresses', async () => {
    const { code, stdout } = await shell.run(`fairlead cli ${ask()} fairlead status`);
    const status = code === 0 ? JSON.parse(stdout) : { members: [{}] };
    return (
      status.commit === status.last &&
      status.members.every((member) => member.address === `${host(Number(member.name?.[2]))}:${port + 1}`)
    );
  }, shell.waiting);
  await shell.killAll();
  for (const k of all) shell.serve(lineOf(k));
  await shell.healthy(`fairlead status ${ask()}`, 4);
  await checkClients(['a', 'b']);
  await shell.killAll();
}

async function localClusters() {
  const rest = `--port ${port + 20} --timeout 90s -- ${QUICK} --password-file password`;
  try {
    await shell.must(`fairlead up --tls --restore a.backup --dir 'my cluster' ${rest}`);
    const authority = readFileSync(shell.path('my cluster/tls/ca.crt'), 'utf8');
    await shell.must("fairlead down --dir 'my cluster'");
    shell.remove('my cluster/n1', 'my cluster/n3');
    const refused = await shell.run("fairlead up --dir 'my cluster' --timeout 90s");
    const said = await shell.must(`${printedCommands(refused.output).at(-1)} --yes`);
    await shell.follow(said, 3);
    await shell.healthy("fairlead status --dir 'my cluster'", 3);
    assert.equal((await shell.must("fairlead cli --dir 'my cluster' exists a b")).trim(), '2');
    assert.equal(readFileSync(shell.path('my cluster/tls/ca.crt'), 'utf8'), authority);

    // The advice for a new beginning keeps the ports and the encryption.
    await shell.must("fairlead down --dir 'my cluster'");
    shell.remove('my cluster/n1', 'my cluster/n2', 'my cluster/n3');
    const lost = await shell.run("fairlead up --dir 'my cluster'");
    assert.ok(
      printedCommands(lost.output)[0].endsWith(` up --fresh --tls --dir 'my cluster' --port ${port + 20}`),
      lost.output,
    );
  } finally {
    await shell.run("fairlead down --dir 'my cluster'");
  }
}

try {
  const steps = [found, backOff, recover, refuseStranger, restore, deriveOtherCommands, recoverWithFile];
  for (const step of [...steps, moveAll, localClusters]) {
    await step();
    console.log(`ok ${step.name}`);
  }
} finally {
  await shell.close();
}
