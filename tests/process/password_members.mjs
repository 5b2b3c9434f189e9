// password_members.mjs BINARY --port BASE - one member's password file neither opens a cluster nor adds a password to
// it, whether that file is old, wrong, half-written or missing. Clients log in and write meanwhile.
import assert from 'node:assert/strict';
import fs from 'node:fs';

import { Clients } from './login_clients.mjs';
import { OK, OVERLAP_S, awaitLine, runScenarios } from './login_site.mjs';
import { FILE_HAS_CHANGED, give } from './password_files.mjs';

async function rotationWhileANodeIsDown(site) {
  const [n1, n2, n3] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  await give(site.voters, 'old');
  await site.startAll();
  const clients = await Clients.begin(site, 'old');
  await clients.during(() => n3.stop());
  await n1.must('old', 'ACL SETUSER default >new');
  await clients.use('new');
  await give([n1, n2], 'new');
  await site.awaitVerdict('refused', 'old');

  await clients.during(() => site.startAll([n3]));
  await site.expectLastingRefusal('old');
  await site.awaitDoctor('new', /FL4042.*node-3 has/);
  await clients.end();
}

async function oneNodeWithABadFile(site) {
  const [, n2, n3] = site.voters;
  await give(site.voters, 'production');
  await site.startAll();
  const clients = await Clients.begin(site, 'production');

  await clients.restart(n3, () => give([n3], 'staging'));
  await site.expectLastingRefusal('staging');
  await site.awaitDoctor('production', /FL4042.*node-3 has/);

  await awaitLine([n3], FILE_HAS_CHANGED, () => fs.writeFileSync(n3.file, 'prod'));
  await awaitLine([n2], /keeps its password/, () => fs.rmSync(n2.file));
  await site.expectLastingRefusal('prod', null);

  await clients.restart(n2); // Now it has no --password-file.
  await site.expect('refused', null, 'prod');
  assert.match(await n2.call(null, 'GET logins'), /^-NOAUTH/);
  await clients.end();
}

async function addingAndRemovingFiles(site) {
  const [n1, n2, n3] = site.voters;
  await site.startAll();

  // The first node with a file asks for its password, and the others stay open.
  await n1.stop();
  await give([n1], 'secret');
  await site.startAll([n1]);
  await n1.waitUntil('accepts its password', async () => await n1.judge('secret') === 'accepted');
  assert.deepEqual(await site.verdicts(null), ['refused', 'accepted', 'accepted']);

  await n2.stop();
  await give([n2], 'secret');
  await site.startAll([n2]);
  await n3.waitUntil('is closed', async () => await n3.judge(null) === 'refused');
  const clients = await Clients.begin(site, 'secret');
  await site.expect('refused', null);

  for (const node of [n1, n2]) await clients.restart(node, () => fs.rmSync(node.file));
  await site.expectLastingRefusal(null, 'wrong');
  await n1.must('secret', 'ACL SETUSER default nopass');
  await clients.use(null);

  // `nopass` is an administrator's decision, so files do not undo it.
  for (const node of [n1, n2]) await clients.restart(node, () => give([node], 'later'));
  await site.awaitDoctor(null, /FL4046/);
  await clients.end();
}

// Step 1 of the manual and Redis' own way both close all nodes at once, and outlast a restart.
async function closingByCommand(site) {
  const [n1, n2, n3] = site.voters;
  await site.startAll();
  assert.equal(await n1.call(null, 'CONFIG SET requirepass '), OK);
  await site.expect('accepted', null);

  assert.equal(await n1.call(null, 'CONFIG SET requirepass first'), OK);
  await site.expect('refused', null);
  const clients = await Clients.begin(site, 'first');
  await clients.restart(n1);
  await site.expect('refused', null);
  assert.equal(await n2.call('first', 'CONFIG GET requirepass'), '*0');

  await clients.use();
  assert.equal(await n2.call('first', 'CONFIG SET requirepass '), OK);
  await clients.use(null);
  await clients.use();
  assert.equal(await n3.call(null, 'ACL SETUSER default >second'), OK);
  await clients.use('second');
  await site.expect('refused', null, 'first');
  await clients.end();
}

async function witness(site) {
  const [n1, n2, n3] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  n3.options.witness = '';
  await give(site.voters, 'first');
  await site.startAll();
  const clients = await Clients.begin(site, 'first');

  await give([n3], 'second');
  await site.awaitDoctor('first', /FL4042.*node-3 has/);
  await site.expect('refused', 'second');
  await give([n1], 'second');
  await site.awaitVerdict('accepted', 'second');
  await clients.use('first', 'second');

  // The witness is forgotten in the next change. It serves no client, so its file keeps no password alive.
  await n1.must('second', 'ACL SETUSER default >third');
  await clients.use('third');
  await give([n1, n2], 'third');
  await Promise.all(['first', 'second'].map((password) => site.awaitVerdict('refused', password)));
  await site.awaitDoctor('third', /FL4042.*node-3 has/);
  await clients.end();
}

async function replacingADisk(site) {
  const [n1, n2, n3] = site.voters;
  await give(site.voters, 'old');
  await site.startAll();
  await n1.must('old', 'ACL SETUSER default >new');
  const clients = await Clients.begin(site, 'new');
  await give(site.voters, 'new');
  const replaceDisk = (node, options) => clients.during(async () => {
    await node.stop('SIGKILL');
    site.remove(node.name);
    node.launch(options);
    await node.awaitReady();
    await site.healthy(`fairlead status ${site.reach('new')}`, 3);
  });

  await replaceDisk(n3);
  await replaceDisk(n2, { members: undefined, join: n1.peer, replace: '' });
  await site.expect('refused', null);
  await clients.end();
}

await runScenarios(rotationWhileANodeIsDown, oneNodeWithABadFile, addingAndRemovingFiles, closingByCommand, witness,
  replacingADisk);
