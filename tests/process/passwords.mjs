// passwords.mjs BINARY --port BASE - changes a cluster's password in each way that docs/server/users.md describes,
// while clients log in and write. No client that follows the manual is refused, and each old password ends.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { Clients } from './login_clients.mjs';
import { OVERLAP_S, awaitLine, runScenarios } from './login_site.mjs';
import { FILE_HAS_CHANGED, asKubernetes, give } from './password_files.mjs';
import { until } from './until.mjs';

const outlastOverlap = () => sleep(1000 * (OVERLAP_S + 1));

async function expectWorkingTools(site, password) {
  await site.must(`fairlead backup save ${password}.backup ${site.reach(password)}`);
  const headers = { Authorization: `Basic ${Buffer.from(`default:${password}`).toString('base64')}` };
  for (const node of site.serving) {
    const response = await fetch(`${node.web}/live`, { headers });
    assert.equal(response.status, 200);
    await response.body.cancel();
  }
}

// A node asks for its file's password from its first moment, also before the cluster has agreed on that password.
async function firstDeployment(site) {
  const [first, ...others] = site.voters;
  await give(site.voters, 'first');
  first.launch();
  await first.waitUntil('listens', () => first.ask('PING').catch(() => false));
  for (const node of others) node.launch();
  for (const node of site.voters) {
    await node.waitUntil('accepts the password', async () => {
      const [without, right] = await Promise.all([null, 'first'].map((login) => node.judge(login).catch(String)));
      assert.notEqual(without, 'accepted');
      assert.notEqual(right, 'refused');
      return right === 'accepted';
    });
  }
  await site.expect('refused', null, 'wrong');
  await site.awaitDoctor('first', null);
}

// Each step takes longer than the overlap. Then the operator rolls back, although the first password has ended.
async function threeSlowStepsAndARollback(site) {
  const [n1, n2, n3] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  await give(site.voters, 'old');
  await site.startAll();
  const clients = await Clients.begin(site, 'old');
  await n1.must('old', 'ACL SETUSER default >new');
  await clients.use('old', 'new');
  for (const node of [n1, n2]) {
    await outlastOverlap();
    await give([node], 'new');
  }
  await Promise.all([outlastOverlap(), expectWorkingTools(site, 'old'), expectWorkingTools(site, 'new')]);
  await site.awaitDoctor('new', /FL4042.*node-3 has/);
  await clients.use('new');
  const lastChangeMs = performance.now();
  await give([n3], 'new');
  await site.awaitVerdict('refused', 'old');
  assert.ok(performance.now() - lastChangeMs >= 1000 * OVERLAP_S, 'the old password has had its overlap');
  await site.awaitDoctor('new', null);

  await clients.end();
  await give(site.voters, 'old');
  await site.awaitVerdict('accepted', 'old');
  await site.awaitVerdict('refused', 'new');
}

async function rollbackAndRevocation(site) {
  const [n1, n2] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  await give(site.voters, 'old');
  await site.startAll();
  const clients = await Clients.begin(site, 'old');

  // The files never agreed on the new password, so it is still an added one, and does not end by itself.
  await n1.must('old', 'ACL SETUSER default >new');
  await give([n1], 'new');
  await give([n1], 'old');
  await outlastOverlap();
  await site.expect('accepted', 'new');
  await site.awaitDoctor('old', /FL4046/);
  await n2.must('old', 'ACL SETUSER default <new');
  await site.expect('refused', 'new');
  await site.awaitDoctor('old', null);

  // The files cannot bring a revoked password back, and the last valid password stays.
  await give(site.voters, 'new');
  await site.awaitDoctor('old', /FL4047/);
  await Promise.all([outlastOverlap(), site.expectLastingRefusal('new')]);
  await clients.end();
}

// Nobody runs step 1, and the kubelets update the volumes one after the other.
async function kubernetesSecret(site) {
  const [n1, n2, n3] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  await give(site.voters, 'old', asKubernetes);
  await site.startAll();
  const clients = await Clients.begin(site, 'old');
  const watcher = site.serve(`fairlead events --follow --node ${n1.address} --password-file ${n1.file} --timeout 30s`);
  await until('the first events', () => watcher.stdout !== '', site.waiting);

  await give([n1], 'new', asKubernetes);
  await site.expectLastingRefusal('new');
  await site.awaitDoctor('old', /FL4042.*node-1 has/);
  await give([n2], 'new', asKubernetes);
  await site.awaitVerdict('accepted', 'new');
  await clients.use('old', 'new');
  await clients.use('new');
  await give([n3], 'new', asKubernetes);
  await site.awaitVerdict('refused', 'old');
  assert.match(site.voters.map((node) => node.job.output).join(), /outcome=done by=.{1,2}the password file/);

  // A command that has run all the time connects again with the password that its file has now.
  const printed = watcher.stdout.length;
  await clients.restart(n3);
  await until('events of node-3', () => / node-3 +opened /.test(watcher.stdout.slice(printed)), site.waiting);
  await clients.end();
}

// `helm upgrade` with another Secret restarts the pods from the last to the first. No running node sees a file change.
async function helmWithAnotherSecret(site) {
  const [n1, n2, n3] = site.voters;
  site.options.passwordOverlap = OVERLAP_S;
  await give(site.voters, 'first', asKubernetes);
  await site.startAll();
  const clients = await Clients.begin(site, 'first');
  const restartWith = (node, password) => clients.restart(node, () => give([node], password, asKubernetes));

  await n1.must('first', 'ACL SETUSER default >second');
  await clients.use('first', 'second');
  await restartWith(n3, 'second');
  await restartWith(n2, 'second');
  await clients.use('second');
  await restartWith(n1, 'second');
  await site.awaitVerdict('refused', 'first');

  // Without step 1, the new password works from the second restart.
  await restartWith(n3, 'third');
  await site.expectLastingRefusal('third');
  await restartWith(n2, 'third');
  await site.awaitVerdict('accepted', 'third');
  await clients.use('third');
  await restartWith(n1, 'third');
  await site.awaitVerdict('refused', 'second');
  await clients.end();
}

// All containers have the same file. `cat new >secrets/password` empties it, and may then write it in pieces.
async function composeSharedFile(site) {
  const shared = site.path('password');
  for (const node of site.voters) node.file = shared;
  fs.writeFileSync(shared, 'old\n');
  await site.startAll();
  const clients = await Clients.begin(site, 'old');

  await awaitLine(site.voters, /keeps its password: .* UTF-16/, () => fs.writeFileSync(shared, 'new\n', 'utf16le'));
  await awaitLine(site.voters, /keeps its password: it cannot/, () => fs.truncateSync(shared));
  await site.expect('refused', null, '');
  await awaitLine(site.voters, FILE_HAS_CHANGED, () => fs.appendFileSync(shared, 'sec'));
  await site.awaitVerdict('accepted', 'sec'); // No node can know that more will follow.
  await awaitLine(site.voters, FILE_HAS_CHANGED, () => fs.appendFileSync(shared, 'ond\n'));
  await site.awaitVerdict('accepted', 'second');
  await clients.use('old', 'second');
  await site.awaitVerdict('refused', 'sec'); // It gets no overlap, which would last ten minutes.

  await clients.use('second');
  await site.voters[0].must('second', 'ACL SETUSER default <old');
  await site.expect('refused', 'old');
  await site.awaitDoctor('second', null);
  await clients.end();
}

await runScenarios(firstDeployment, threeSlowStepsAndARollback, rollbackAndRevocation, kubernetesSecret,
  helmWithAnotherSecret, composeSharedFile);
