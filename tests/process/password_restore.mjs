// password_restore.mjs BINARY --port BASE - the passwords of a cluster after a reset, a restore or a recovery, and
// those of a cluster of `fairlead up`. A copy of a closed cluster is closed.
import assert from 'node:assert/strict';
import fs from 'node:fs';

import { Clients } from './login_clients.mjs';
import { runScenarios } from './login_site.mjs';
import { give } from './password_files.mjs';

// The cluster gets a password of each kind: `leaving` is within its overlap, `agreed` is in the files, and `added`
// comes from ACL SETUSER.
async function startWithAllKinds(site) {
  const [n1] = site.voters;
  await give(site.voters, 'leaving');
  await site.startAll();
  await n1.must('leaving', 'ACL SETUSER default >added');
  await n1.must('leaving', 'ACL SETUSER app on >secret ~* +@all');
  await give(site.voters, 'agreed');
  await site.awaitVerdict('accepted', 'agreed');
  await site.expect('accepted', 'leaving', 'added', 'app secret');
}

// The first node has the data. It starts without a file, and then all nodes start with a file of their own.
async function continueWithOtherFiles(site) {
  const [n1, ...others] = site.voters;
  fs.rmSync(n1.file);
  await site.startAll([n1]);
  await site.expect('accepted', 'added', 'app secret');
  await site.expectLastingRefusal(null, 'agreed', 'leaving');

  const clients = await Clients.begin(site, 'added', 'app secret');
  await clients.restart(n1, () => give(site.voters, 'present'));
  await site.expect('accepted', 'present');
  await clients.use('added', 'app secret', 'present');
  await clients.during(async () => {
    await site.startAll(others);
    await site.healthy(`fairlead status ${site.reach('present')}`, 3);
  });
  await site.expect('refused', null, 'agreed', 'leaving');
  await clients.end();
}

async function restoreWithOtherPasswords(site) {
  const [n1] = site.voters;
  await startWithAllKinds(site);
  await site.must(`fairlead backup save all.backup ${site.reach('agreed')}`);
  await site.stopAll();
  site.remove(...site.voters.map((node) => node.name));
  await site.must(`fairlead backup restore all.backup --dir ${n1.dir} --bootstrap ${n1.name}=${n1.peer}`);
  await continueWithOtherFiles(site);
}

async function recoveryWithOtherPasswords(site) {
  const [n1, n2, n3] = site.voters;
  await startWithAllKinds(site);
  await n1.stop();
  await site.stopAll([n2, n3]);
  site.remove(n2.name, n3.name);
  await site.must(`fairlead recover --dir ${n1.dir} --yes`);
  await continueWithOtherFiles(site);
}

async function forgottenPassword(site) {
  const [, n2] = site.voters;
  await startWithAllKinds(site);
  const clients = await Clients.begin(site, 'app secret');
  await site.must(`fairlead reset-password --dir ${n2.dir} --password-file ${site.fileWith('chosen')}`);
  await clients.use('app secret', 'chosen');
  await site.expectLastingRefusal(null, 'agreed', 'leaving', 'added'); // All files still have `agreed`.
  await give(site.voters, 'chosen');
  await site.awaitDoctor('chosen', null);
  await clients.end();
}

// `fairlead up 1` runs a node at the ports of the site's first node.
async function localCluster(site) {
  const [node] = site.voters;
  const up = (words) => site.run(`fairlead up 1 --port ${node.port} ${words}`);
  const expectOnly = async (password, ...refused) => {
    assert.equal(await node.judge(password), 'accepted');
    for (const login of [null, ...refused]) assert.equal(await node.judge(login), 'refused');
  };
  for (const dir of ['source', 'copy']) site.cleanups.push(() => site.run(`fairlead down --dir ${dir}`));

  assert.equal((await up(`--dir source -- --password-file ${site.fileWith('old')}`)).code, 0);
  await expectOnly('old');
  await site.must('fairlead backup save all.backup --dir source');
  await site.must('fairlead down --dir source');
  assert.equal((await up('--dir source -- --maxmemory 100mb')).code, 0);
  assert.doesNotMatch(fs.readFileSync(site.path('source/cluster.json'), 'utf8'), /--password-file/);
  await expectOnly('old');
  await site.must('fairlead down --dir source');

  const refusal = await up('--dir copy --restore all.backup');
  assert.notEqual(refusal.code, 0);
  assert.match(refusal.output, /-- --password-file FILE/);
  await assert.rejects(node.ask('PING'), /ECONNREFUSED/);
  assert.equal((await up(`--dir copy --restore all.backup -- --password-file ${site.fileWith('any')}`)).code, 0);
  await expectOnly('any', 'old');

  // The commands of a local cluster take the password from its options, also when none is needed.
  await site.must('fairlead cli --dir copy ACL SETUSER default nopass');
  await site.must('fairlead status --dir copy');
  await site.must('fairlead down --dir copy');
  assert.equal((await up('--dir copy')).code, 0);
  assert.match((await site.run('fairlead doctor --dir copy')).output, /needs no password, despite a password file/);
}

await runScenarios(restoreWithOtherPasswords, recoveryWithOtherPasswords, forgottenPassword, localCluster);
