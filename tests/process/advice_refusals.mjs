// Situations for advice.mjs in which the network and the disks work, but a node refuses a member, a user or a file.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { WAITING, execute, optionsIn } from './advice_site.mjs';
import { until } from './until.mjs';

const FALSE_CAUSES = /firewall|repair the network|is damaged|\d damaged|Check its disk|does not answer/;

async function expectNoFalseCause(site) {
  for (const verb of ['doctor', 'status']) assert.doesNotMatch((await site.run(verb)).text, FALSE_CAUSES);
}

// Replaces the certificate of a member by one with the same key, these extended key usages and these host names.
async function reissue(site, name, usages, ...hosts) {
  const file = (part) => site.path('tls', part);
  const uri = `URI:fairlead://${site.founding[1]}/member/${name}`;
  const made = await execute('openssl', ['req', '-x509', '-config', '/dev/null', '-key', file(`${name}.key`),
    '-subj', `/CN=${name}`, '-days', '90', '-CA', file('ca.crt'), '-CAkey', file('ca.key'), '-out', file(`${name}.crt`),
    '-addext', `subjectAltName=${[uri, ...hosts]}`, '-addext', `extendedKeyUsage=${usages}`]);
  assert.equal(made.code, 0, made.text);
}

// A service manager starts both nodes with their usual options. The operator asks one of them.
async function twoDisksAreLost(site) {
  await site.found();
  await site.cli('n3', 'set', 'kept', 'yes');
  await site.cli('n3', 'get', 'kept');
  await Promise.all([site.loseDisk('n1'), site.loseDisk('n2')]);
  for (const name of ['n1', 'n2']) site.startNode(name, site.founding);
  site.asked = ['n1'];
  await site.finding(4022, /n1 has lost its data/);
  const advice = await site.finding(4002, /n3 runs and has the cluster's data[^]*the data of n3[^]*recover/, [4001]);
  await site.expect(3, /n3 refuses n\d: its data directory was emptied/, 'status');
  await expectNoFalseCause(site);

  await Promise.all([site.loseDisk('n1'), site.loseDisk('n2')]);
  site.startNode('n1', ['--join', site.address('n3'), '--replace', '--advertise', site.place('n1').host]);
  for (site.asked of [['n1', 'n3'], ['n3', 'n1']]) {
    await site.finding(4038, /n1 has not joined[^]*waits for a leader: n3 has the cluster's data/);
    await site.finding(4002, /2 of 3 up[^]*recover/, [4013]);
  }

  await Promise.all([site.stop('n3', 'SIGTERM'), site.loseDisk('n1')]);
  await site.paste(advice.replace('DIRECTORY', `"${site.path('n3')}"`), 'recover', { answer: 'y' });
  site.startNode('n3', ['--advertise', site.place('n3').host]);
  site.startNode('n1', site.founding);
  site.asked = ['n1'];
  const refused = await site.finding(4032, /n3 refuses n1: they belong to different clusters/, [4001, 4008]);
  assert.doesNotMatch(await site.finding(4002, /follow FL4032/), /recover|--join/);
  await expectNoFalseCause(site);
  await site.rejoin('n1', refused);
  await site.expect(0, /2 of 2 up/, 'status');
  assert.match((await site.cli('n1', 'get', 'kept')).text, /yes/);
  await site.healthy(4002, 4022, 4032);
}

// Nothing listens at the Redis address that n2 announces.
async function oneNodeIsOutOfReach(site) {
  await site.found();
  const { host, port } = site.place('n2');
  await site.restart('n2', ['--listen', `127.0.0.9:${port}`, '--advertise', host]);
  await site.finding(4070, /n2 at [^]*it was checked through n[13][^]*check the firewall/, [4001, 4002]);
  await site.finding(4062, /Redis port of n2 cannot be reached[^]*n1, n3 cannot connect[^]*--advertise/, [4001, 4002]);
  await site.expect(0, /healthy: 3 of 3 up.*\n +n2 answers only through n[13]; at /, 'status');
  site.places.set('n2', { host: '127.0.0.9', port });
  await site.finding(4062, /correct its --listen/, [4070]); // The command reaches n2 now, but clients still do not.
  site.places.delete('n2');
  await site.restart('n2', ['--advertise', host]);
  await site.healthy(4062, 4070);
}

async function oneAddressIsOfAnotherCluster(site) {
  await site.found();
  await until('n3 has all writes', () => site.write('n3'), WAITING);
  await site.stop('n3', 'SIGTERM');
  await execute(site.binary, ['recover', '--dir', site.path('n3'), '--yes']);
  site.startNode('n3', ['--advertise', site.place('n3').host]);
  await site.finding(4071, /n\d of cluster \w+ answers there/);
  await site.expect(1, /two clusters, and either may be meant[^]*name only nodes/, 'snapshot');
  site.asked = ['n3'];
  await site.expect(0, /on n3/, 'snapshot');
  for (const name of ['n1', 'n2']) await site.stop(name);
  await site.healthy(4071);
}

async function oldNodesMeetRecoveredOne(site) {
  await site.found();
  await until('n3 has all writes', () => site.write('n3'), WAITING);
  await site.stop('n3', 'SIGTERM');
  await execute(site.binary, ['recover', '--dir', site.path('n3'), '--yes']);
  site.startNode('n3', ['--advertise', site.place('n3').host]);
  for (site.asked of [['n3'], ['n1']]) await site.finding(4051, /n3 was recovered/, [4032]);
  await Promise.all(['n1', 'n2'].map((name) => site.stop(name, 'SIGTERM')));
  site.startNode('n1');
  const advice = await site.finding(4050, /n1 neither votes nor serves/, [4002, 4008, 4032]);
  await site.rejoin('n1', advice.replace('--advertise HOST', `--advertise ${site.place('n1').host}`));
  await site.expect(0, /2 of 2 up/, 'status');
  await site.healthy(4050);
}

async function oldNodeMeetsRestoredOne(site) {
  await site.found();
  await site.expect(0, /saved/, 'backup', 'save', site.path('backup'));
  await Promise.all([site.stop('n1', 'SIGTERM'), site.stop('n2', 'SIGTERM'), site.loseDisk('n3')]);
  const place = ['--dir', site.path('n3'), '--name', 'n3', '--bootstrap', `n3=${site.peer('n3')}`];
  await execute(site.binary, ['backup', 'restore', site.path('backup'), ...place]);
  site.startNode('n3', ['--advertise', site.place('n3').host]);
  site.startNode('n1');
  site.asked = ['n1'];
  const advice = await site.finding(4032, /different clusters[^]*keep its old one/, [4008]);
  assert.equal(optionsIn(advice)[1], site.peer('n3'));
  await until('n1 says that it is refused', async () =>
    /n1 is refused by the other members.*FL3008/.test((await site.cli('n1', 'get', 'kept')).text), WAITING);
  assert.doesNotMatch(await site.finding(4002, /follow FL4032/), /recover/);
  await site.stop('n3'); // A refusal ends with the process that gave it.
  await site.finding(4001, /n3 does not answer/);
  await site.expect(3, /^(?![^]*n3 refuses)/, 'status');
  site.startNode('n3', ['--advertise', site.place('n3').host]);
  await site.finding(4032, /n3 refuses n1/);
  await until('n3 answers', async () => /PONG/.test((await site.cli('n3', 'ping')).text), WAITING);
  await site.rejoin('n1', advice);
  await site.expect(0, /2 of 2 up/, 'status');
  await site.healthy(4032);
}

async function clientAuthIsMissing(site) {
  await site.found();
  await reissue(site, 'n2', 'serverAuth');
  await site.restart('n2');
  await site.finding(4033, /n2 has an invalid certificate[^]*lacks the extended key usage clientAuth/);
  await site.paste(await site.expect(0, /n2 has an invalid certificate/, 'status'), 'doctor', { code: 5 });
  await reissue(site, 'n3', 'serverAuth');
  await site.restart('n3');
  await site.finding(4032, /handshake of n\d with n\d fails: .*clientAuth/, [4017]);
  await site.stop('n1');
  await site.finding(4002, /follow FL4032/, [4017]);
  site.startNode('n1');
  for (const name of ['n2', 'n3']) {
    await reissue(site, name, 'serverAuth,clientAuth');
    site.signal(name, 'SIGHUP');
  }
  await site.healthy(4017, 4032, 4033);
}

// The Redis ports are in clear, so only the handshakes of the members show the fault.
async function memberHasAnotherCa(site) {
  site.options = ['--tls-clients', 'off'];
  Object.defineProperty(site, 'login', { get: () => site.user });
  await site.found();
  await execute(site.binary, ['tls', 'init', '--dir', site.path('other'), '--cluster-id', site.founding[1], 'n3']);
  const file = (name) => site.path('other', name);
  await site.restart('n3', ['--tls-cert', file('n3.crt'), '--tls-key', file('n3.key'), '--tls-ca', file('ca.crt')]);
  await site.finding(4032, /between n3 and[^]*another certificate authority has signed/, [4003, 4010, 4017]);
  await site.restart('n3');
  await site.healthy(4032);
}

async function renewalLacksTheHost(site) {
  site.options = ['--advertise', site.place('n1').host];
  await site.found(['n1']);
  assert.match(site.log('n1'), /is not for 127.0.0.2/);
  const crt = site.path('tls', 'n1.crt');
  await reissue(site, 'n1', 'serverAuth,clientAuth', 'IP:127.0.0.2');
  site.signal('n1', 'SIGHUP');
  await site.awaitLine('n1', /reloaded the certificate files/);
  const good = readFileSync(crt);
  await reissue(site, 'n1', 'serverAuth,clientAuth');
  site.signal('n1', 'SIGHUP');
  await site.finding(4033, /n1 has refused new certificate files[^]*is not for 127.0.0.2[^]*next start/);
  writeFileSync(crt, good);
  site.signal('n1', 'SIGHUP');
  await site.healthy(4033);
}

async function userMayNotAsk(site) {
  await site.found(['n1']);
  const made = await execute(site.binary, ['tls', 'init', '--dir', site.path('tls'), '--user', 'shop']);
  assert.doesNotMatch(made.text, /fairlead status/);
  const admin = await site.openSocket('n1');
  site.user = ['--tls-cert', site.path('tls', 'shop.crt'), '--tls-key', site.path('tls', 'shop.key')];
  const unknown = await site.expect(4, /the user of this certificate does not exist or is off/, 'status');
  assert.doesNotMatch(unknown, /--password-file|reset-password/);
  await admin.ask('acl', 'setuser', 'shop', 'on', '~shop:*', '+@all', '-@admin', '-@dangerous');
  const refusal = await site.expect(4, /this user may not ask/, 'status');
  assert.match(await site.paste(refusal, 'cli'), /PONG/);
  await admin.ask(.../ACL SETUSER .*/.exec(refusal)[0].replace('NAME', 'shop').split(' '));
  await site.expect(0, /healthy/, 'status');
}

async function passwordInAnOption(site) {
  const url = 'redis://:SEC@RET@127.0.0.1:1';
  for (const words of [['--node', url], [`--node=${url}`], [`--nod=${url}`], ['-o', url]]) {
    const { code, text } = await execute(site.binary, ['status', ...words]);
    assert.equal(code, 2);
    assert.doesNotMatch(text, /SEC|RET/);
  }
}

export const situations = [
  { name: 'a node is out of reach', codes: [4062, 4070], run: oneNodeIsOutOfReach },
  { name: 'an address is of another cluster', codes: [4071], run: oneAddressIsOfAnotherCluster },
  { name: 'two disks are lost, and the nodes start as usual', codes: [4002, 4022, 4032], run: twoDisksAreLost },
  { name: 'old nodes meet a recovered one', codes: [4050, 4051], run: oldNodesMeetRecoveredOne },
  { name: 'an old node meets a restored one', codes: [4032], run: oldNodeMeetsRestoredOne },
  { name: 'certificates lack clientAuth', codes: [4032, 4033], run: clientAuthIsMissing, needs: 'openssl' },
  { name: 'a member has another CA', codes: [4032], run: memberHasAnotherCa },
  { name: 'a renewed certificate lacks the host', codes: [4033], run: renewalLacksTheHost, needs: 'openssl' },
  { name: 'a user may not ask for the status', codes: [], run: userMayNotAsk },
  { name: 'an option has a password', codes: [], run: passwordInAnOption },
];
