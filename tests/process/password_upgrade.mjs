// password_upgrade.mjs BINARY OLD_BINARY --port BASE - passwords in a cluster that is upgraded from release 0.11.0,
// whose program is OLD_BINARY. There each member's file had a valid password; from level 19 on, the files must agree.
import assert from 'node:assert/strict';
import fs from 'node:fs';

import { Clients } from './login_clients.mjs';
import { OVERLAP_S, runScenarios } from './login_site.mjs';
import { give } from './password_files.mjs';

const oldProgram = process.argv[3];

async function startOldCluster(site, password) {
  site.options.upgrade = 'manual';
  for (const node of site.voters) node.program = oldProgram;
  await give(site.voters, password);
  await site.startAll();
}

async function switchProgram(clients, nodes, program) {
  for (const node of nodes) {
    node.program = program;
    await clients.restart(node);
  }
}

async function levelOf(node, login) {
  return JSON.parse((await node.must(login, 'FAIRLEAD STATUS')).split('\r\n')[1]).level;
}

async function finishUpgrade(site, login) {
  assert.equal(await levelOf(site.voters[0], login), 18);
  await site.must(`fairlead upgrade finish ${site.reach(login)}`);
}

// Release 0.11.0 gets a password of each kind: `leaving` is within its overlap of ten minutes, `current` is in the
// files, `added` comes from ACL SETUSER, and `revoked` was in a file.
async function startWithAllKinds(site) {
  const [n1] = site.voters;
  await startOldCluster(site, 'leaving');
  await give([n1], 'revoked');
  await site.awaitVerdict('accepted', 'revoked');
  await give(site.voters, 'current');
  await site.awaitVerdict('accepted', 'current');
  await n1.must('current', 'ACL SETUSER default >added <revoked');
}

async function rollingUpgradeWithARollback(site) {
  const [n1, n2] = site.voters;
  await startWithAllKinds(site);
  const clients = await Clients.begin(site, 'leaving', 'current', 'added');
  const expectClosed = () => site.expect('refused', null, 'revoked');

  await switchProgram(clients, [n1, n2], site.fairlead);
  await expectClosed();
  await switchProgram(clients, [n2, n1], oldProgram);
  await expectClosed();
  await switchProgram(clients, site.voters, site.fairlead);
  await finishUpgrade(site, 'current');
  await clients.check();
  await expectClosed();

  // The revocation has survived the conversion, and the converted list survives a restart.
  await give([n1, n2], 'revoked');
  await site.expectLastingRefusal('revoked');
  await site.must(`fairlead snapshot ${site.reach('current')}`);
  await clients.restart(n1);
  await clients.end();
}

// The conversion takes over the password of each member's file. Only that of the majority stays for good.
async function conversionOfFilesThatDiffer(site) {
  const [n1, , n3] = site.voters;
  await startOldCluster(site, 'common');
  await n1.must('common', 'ACL SETUSER default >added');
  const clients = await Clients.begin(site, 'common', 'added');
  await give([n3], 'stray');
  await site.awaitVerdict('accepted', 'stray');
  site.options.passwordOverlap = OVERLAP_S; // Only the upgraded nodes get it.
  await switchProgram(clients, site.voters, site.fairlead);
  await site.expect('accepted', 'stray');
  await clients.use('common', 'added', 'stray');

  await finishUpgrade(site, 'common');
  await site.awaitDoctor('common', /FL4042.*node-3 has/);
  await clients.use('common', 'added');
  await give([n3], 'common');
  await site.awaitVerdict('refused', 'stray');
  await clients.end();
}

async function faultsInAMixedCluster(site) {
  const [n1, n2, n3] = site.voters;
  await startOldCluster(site, 'secret');
  const clients = await Clients.begin(site, 'secret');

  // Below level 19, an upgraded node opens nothing without its file, and proposes neither a file nor an option.
  n1.program = site.fairlead;
  await clients.restart(n1, () => fs.rmSync(n1.file));
  await site.expect('refused', null);
  await clients.restart(n1, async () => {
    await give([n1], 'stray');
    return { maxmemoryPolicy: 'allkeys-lru' };
  });
  for (const node of [n2, n3]) assert.equal(await node.confirmedVerdict('stray'), 'refused');
  assert.equal(await n2.setting('secret', 'maxmemory-policy'), 'noeviction');
  await give([n1], 'secret');

  // One upgraded member is enough for a node of this version to replace its disk.
  await clients.during(async () => {
    await n3.stop('SIGKILL');
    site.remove(n3.name);
    n3.program = site.fairlead;
    await site.startAll([n3]);
    await site.healthy(`fairlead status ${site.reach('secret')}`, 3);
  });
  await site.expect('refused', null);
  await clients.end();
}

async function restoreOfAnOldBackup(site) {
  const [n1] = site.voters;
  await startWithAllKinds(site);
  await site.must(`${oldProgram} backup save old.backup ${site.reach('current')}`);
  await site.stopAll();
  site.remove(n1.name);

  const refusal = await site.run(`fairlead up 1 --restore old.backup --dir copy --port ${n1.port}`);
  site.cleanups.push(() => site.run('fairlead down --dir copy'));
  assert.match(refusal.output, /-- --password-file FILE/);
  assert.notEqual(refusal.code, 0);

  await site.must(`fairlead backup restore old.backup --dir ${n1.dir} --bootstrap ${n1.name}=${n1.peer}`);
  n1.program = site.fairlead;
  site.options.upgrade = undefined;
  fs.rmSync(n1.file);
  await site.startAll([n1]);
  await site.expect('accepted', 'added');
  await site.expectLastingRefusal(null, 'leaving', 'current', 'revoked');

  const clients = await Clients.begin(site, 'added');
  await clients.restart(n1, () => give([n1], 'present'));
  await site.expect('accepted', 'present');
  await site.expect('refused', null, 'leaving', 'current');
  await clients.end();
}

if (!fs.existsSync(oldProgram)) {
  console.log("skipped: the whole test, because release 0.11.0 is not in Git's history here");
  process.exit(77);
}
await runScenarios(rollingUpgradeWithARollback, conversionOfFilesThatDiffer, faultsInAMixedCluster,
  restoreOfAnOldBackup);
