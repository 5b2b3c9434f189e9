// Situations for advice.mjs in which a disk is full, slow or damaged.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { WAITING } from './advice_site.mjs';
import { until } from './until.mjs';

const VALUE = 'x'.repeat(100000);

// Writes values of 100 KB until `isEnough` says so of the answer, or of the node's status.
async function fill(site, name, isEnough) {
  const client = await site.openSocket(name);
  for (let count = 0; !(await isEnough(await client.ask('set', 'large', VALUE))); count++) assert.ok(count < 1000);
  client.close();
}

async function full(site) {
  await site.found();
  for (const name of site.asked) site.fault(name, 'full');
  await fill(site, await site.leader(), (answer) => answer.includes('FL3005'));
  const verdict = /the disks? of n\d(, n\d)* (is|are) full, writes are refused/;
  await site.paste(await site.expect(5, verdict, 'status'), 'doctor', { code: 5 });
  await site.finding(4018, /(is|are) full[^]*free space on the disk/);
  for (const name of site.asked) site.mend(name, 'full');
  await site.healthy(4018);
}

async function noRoomForSnapshots(site) {
  site.fault('n2', 'free', 8192);
  await site.found();
  await fill(site, 'n1', () => true);
  await site.expect(0, /snapshot of entry/, 'snapshot');
  await site.finding(4025, /n2 has no space for another snapshot[^]*free space/);
  site.mend('n2', 'free');
  site.signal('n2', 'SIGHUP'); // Otherwise the node looks within ten seconds.
  await site.healthy(4025);
}

async function logIsNotCut(site) {
  site.options = ['--log-max', '8MiB'];
  site.fault('n1', 'unsaved');
  await site.found(['n1']);
  await fill(site, 'n1', (answer) => answer.includes('FL3005'));
  const advice = await site.finding(4005, /the log of n1 has[^]*its snapshots failed/);
  assert.match(await site.paste(advice, 'events'), /permission denied/);
  assert.match(await site.paste(await site.expect(1, /taken no snapshot/, 'snapshot'), 'events'), /permission denied/);
  site.mend('n1', 'unsaved');
  for (const round of [1, 2]) assert.match(await site.paste(advice, 'snapshot'), /snapshot of entry/, `round ${round}`);
  await site.healthy(4005);
}

// A node that is still saving one snapshot skips the marker of the next.
async function busyWithEarlierSnapshot(site) {
  await site.found();
  const leader = await site.leader();
  const [follower] = await site.followers();
  const saved = () => site.log(leader).split('saved a snapshot').length;
  const before = saved();
  site.fault(follower, 'saving');
  await site.cli(leader, 'save');
  const taking = site.run('snapshot');
  await until('two more snapshots', () => saved() === before + 2, WAITING);
  site.mend(follower, 'saving');
  const { code, text } = await taking;
  assert.equal(code, 0, text);
}

async function slow(site) {
  await site.found();
  const client = await site.openSocket('n1');
  for (let count = 0; count < 20; count++) await client.ask('incr', 'count');
  site.fault('n3', 'slow', 450);
  await client.ask('incr', 'count');
  const advice = await site.finding(4016, /time-out of n3 is short[^]*99th percentile/);
  await site.finding(4006, /the disk of n3 is slow[^]*what else uses this disk/);
  site.mend('n3', 'slow');
  site.options = advice.split(': ').at(-1).split(' ');
  assert.ok(Number(site.options[1]) > 450, advice);
  for (const name of site.asked) await site.restart(name);
  await site.healthy();
}

async function failed(site) {
  await site.found();
  const [name] = await site.followers();
  site.fault(name, 'broken');
  await site.cli(await site.leader(), 'incr', 'count');
  await site.paste(await site.expect(5, new RegExp(`${name} is damaged`), 'status'), 'doctor', { code: 5 });
  const advice = await site.finding(4008, /is damaged[^]*input or output[^]*restart the node/);
  site.mend(name, 'broken');
  await site.restart(name);
  await site.healthy(4008);
  await site.rejoin(name, advice);
  await site.healthy(4008);
}

async function damagedSnapshot(site) {
  await site.found();
  for (const round of [1, 2]) {
    await site.cli('n1', 'set', 'round', `${round}${VALUE}`);
    await site.expect(0, /n1, n2 and n3/, 'snapshot');
  }
  await site.stop('n3', 'SIGTERM');
  const snapshots = readdirSync(site.path('n3')).filter((file) => /^snapshot-\w+$/.test(file));
  const newest = site.path('n3', snapshots.sort().at(-1));
  const bytes = readFileSync(newest);
  bytes[bytes.indexOf('xxxx') + 1000] ^= 1;
  writeFileSync(newest, bytes);
  site.startNode('n3');
  await site.healthy();
  await site.paste(await site.finding(4021, /warning: the newest snapshot of n3 is damaged/), 'snapshot');
  await site.finding(4021, /hint: n3 has repaired damage/);
  await site.healthy();
}

async function oldCopy(site) {
  await site.found();
  const [name] = await site.followers();
  await site.stop(name, 'SIGTERM');
  cpSync(site.path(name), site.path('copy'), { recursive: true });
  site.startNode(name);
  await site.healthy();
  await until('a write', async () => (await site.cli(name, 'incr', 'count')).code === 0, WAITING);
  await site.expect(0, /(caught up[^]*){2}/, 'status');
  await site.loseDisk(name);
  renameSync(site.path('copy'), site.path(name));
  site.startNode(name);
  await site.paste(await site.expect(0, /came back with an older state/, 'status'), 'doctor', { code: 5 });
  await site.rejoin(name, await site.finding(4024, /came back with an older state[^]*old copy/));
  await site.healthy(4024);
}

export const situations = [
  { name: 'the disks are full', codes: [4018], run: full },
  { name: 'a disk has no room for snapshots', codes: [4025], run: noRoomForSnapshots },
  { name: 'snapshots fail, so the log is not cut', codes: [4005], run: logIsNotCut },
  { name: 'a node is busy with an earlier snapshot', codes: [], run: busyWithEarlierSnapshot },
  { name: 'a disk is slow', codes: [4006, 4016], run: slow },
  { name: 'a disk fails', codes: [4008], run: failed },
  { name: 'the newest snapshot is damaged', codes: [4021], run: damagedSnapshot },
  { name: 'an old copy of a data directory is restored', codes: [4024], run: oldCopy },
];
