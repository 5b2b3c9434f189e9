// port_forward.mjs BINARY [--port N]
//
// The verbs through a port-forward to a follower, which forwards their requests. The announced addresses refuse
// connections. incidents.mjs runs every verb that way; here the follower is old, full or drained, dies, or is removed.
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';

import { connectOnce } from './connect.mjs';
import { Scene, VOTERS } from './incident_situations.mjs';
import { ONE_CONNECTION } from './proxy_site.mjs';
import { relay, rewriting } from './relay.mjs';
import { until } from './until.mjs';

const { values, positionals: [binary] } = parseArgs({
  allowPositionals: true,
  options: { port: { type: 'string', default: '7600' } },
});
const port = Number(values.port);
const scene = new Scene({ binary, port, number: 1, situation: { announced: 'refused' } });
const follower = () => scene.address(scene.followers[0]);

async function expect(code, pattern, words, nodes = follower(), timeout = '60s') {
  const result = await scene.run(`fairlead ${words} --node ${nodes} --timeout ${timeout}`);
  assert.equal(result.code, code, `${words}\n${result.output}`);
  assert.match(result.output, pattern);
  return result;
}

// Returns the address of a proxy in front of the first follower, which changes the bytes that pass.
let proxyCount = 0;
async function proxy(change) {
  const address = `${scene.inner}:${port + 50 + proxyCount++}`;
  await relay(address, follower, rewriting(change));
  return address;
}

async function statusNamesTheRelay() {
  const [near] = scene.followers;
  await expect(0, new RegExp(`healthy: .* failure\n[^]*${scene.leader} answers only through ${near}; at `), 'status');
  for (const node of JSON.parse((await expect(0, /healthy/, 'status -o json')).stdout).nodes) {
    assert.deepEqual([node.answers, node.relay], [true, node.name === near ? null : near], node.name);
    if (node.name !== near) assert.equal(node.listen, scene.address(node.name, scene.outer));
  }
}

// The download needs several replies, and all members' snapshots are compared.
async function aBackupComparesAllMembers() {
  await scene.call('SETRANGE', 'large', 3 << 20, 'x');
  const { output } = await expect(0, /saved and checked/, 'backup save all.backup');
  assert.doesNotMatch(output, /found only on|warning/);
  await scene.call('DEL', 'large');
}

async function rightsAreChecked() {
  await scene.call('ACL', 'SETUSER', 'viewer', 'on', 'nopass', '+fairlead|status');
  await expect(0, /answers only through/, 'status --user viewer');
  await expect(1, /NOPERM/, `member remove ${scene.followers[1]} --force --user viewer`);
  await expect(1, /NOPERM/, `drain ${scene.leader} --user viewer`);
  assert.ok(await scene.member(scene.followers[1]));
  assert.equal((await scene.statusOf(scene.leader)).drained, false);
}

async function aNodeDoesNotForward() {
  const refusing = await proxy((text) => text.replace('FORWARD', 'UNKNOWN'));
  await expect(0, /not checked[^]*healthy: .* sees it/, 'status', refusing);
  await expect(4, /leads, but this command cannot reach it[^]*no member has forwarded/, 'upgrade check', refusing);
  await expect(0, /level/, 'upgrade check', `${refusing},${scene.address(scene.followers[1])}`);
}

// The requests reach the leader, and the replies never come back.
async function aLostReplyIsAnUnknownOutcome() {
  let isChanging = false;
  const lossy = await proxy((text) => {
    if (text.startsWith('*')) isChanging = /FORWARD[^]*\n(MEMBER|PREFER|DRAIN|UPGRADE)\r/.test(text);
    return isChanging && !text.startsWith('*') && !text.includes('"cluster_id"') ? '' : text;
  });
  for (const words of [`member add absent ${scene.outer}:${port + 49}`, 'leader prefer --clear', 'upgrade finish',
    `drain ${scene.leader} --undo`])
    await expect(6, /known whether/, words, lossy, '2s');
}

async function theRelayIsDrained() {
  const [near] = scene.followers;
  await expect(0, /is drained, and has no clients/, `drain ${near}`);
  await expect(0, /level/, 'upgrade check');
  await expect(0, /accepts clients/, `drain ${near} --undo`);
}

// `events --follow` and `top` go on through the other follower, and later show a member that has come back.
async function theRelayDies() {
  const [first, second] = scene.followers;
  const options = `--node ${scene.address(first)},${scene.address(second)}`;
  const events = scene.serve(`fairlead events ${scene.leader} --follow ${options}`);
  const top = scene.serve(`fairlead top --interval 200ms --count 1000 ${options}`);
  const prints = (job, pattern) => {
    const known = job.stdout.length;
    return until(`${job.line} prints ${pattern}`, () => pattern.test(job.stdout.slice(known)),
      { ...scene.waiting, timeoutMs: 30000, explain: () => job.output.slice(-3000) });
  };
  await Promise.all([prints(events, /leads|leader/), prints(top, /healthy: .* failure {2}/)]);
  for (const name of [first, second]) {
    const missed = [prints(events, new RegExp(name)),
      prints(top, /degraded: 2 of 3 up, cannot tolerate a failure {2}/)];
    await scene.kill(name);
    await Promise.all(missed);
    const back = [prints(events, new RegExp(`connected to ${name}`)), prints(top, /healthy: .* failure {2}/)];
    scene.startNode(name, '');
    await Promise.all([...back, scene.settle()]);
  }
  await Promise.all([events.stop(), top.stop()]);
}

// An application holds all connections of the leader and of the follower, and the third member has lost its disk.
async function fullNodesKeepNoMemberOut() {
  const [near, lost] = scene.followers;
  const clients = [];
  for (const name of [scene.leader, near]) {
    clients.push(await connectOnce(scene.address(name), ONE_CONNECTION));
    await clients.at(-1).call('CONFIG', 'SET', 'maxclients', '1');
  }
  for (const contact of [near, scene.leader]) {
    await scene.kill(lost);
    scene.remove(lost);
    scene.startNode(lost, `--join ${scene.peer(contact)} --replace`);
    await until(`${lost} votes again`, async () => {
      const { members } = await scene.statusOf(scene.leader);
      const id = (await scene.statusOf(lost))?.id;
      return members.length === 3 && members.some((member) => member.id === id && member.kind === 'voter');
    }, scene.waiting);
  }
  for (const client of clients) {
    await assert.rejects(connectOnce(`${client.options.host}:${client.options.port}`, ONE_CONNECTION)
      .then((other) => other.ping()), /max number of clients/);
    await client.call('CONFIG', 'SET', 'maxclients', '100');
    client.disconnect();
  }
}

// The leader disconnects the relay before it replies. `member keep` cannot look at the cluster afterwards.
async function theRelayIsRemovedLast() {
  const [near, far] = scene.followers;
  const { stdout } = await expect(6, /whether more members/, `member keep ${scene.leader}`);
  assert.match(stdout, new RegExp(`${far} is no longer a member.*\n${near} is no longer a member`));
  assert.equal((await scene.statusOf(scene.leader)).members.length, 1);
}

try {
  for (const name of VOTERS) scene.startFounder(name);
  for (const test of [statusNamesTheRelay, aBackupComparesAllMembers, rightsAreChecked, aNodeDoesNotForward,
    aLostReplyIsAnUnknownOutcome, theRelayIsDrained, theRelayDies, fullNodesKeepNoMemberOut,
    theRelayIsRemovedLast]) {
    await scene.settle();
    await test();
    console.log(`ok: ${test.name}`);
  }
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await scene.close();
  process.exit();
}
