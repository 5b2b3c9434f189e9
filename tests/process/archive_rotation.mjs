// archive_rotation.mjs BINARY [--port N] [--show]
//
// An archive over time: rotation, an archiver that falls behind a small log, and a restored cluster that takes the
// place of the old one.
import assert from 'node:assert/strict';
import { statSync } from 'node:fs';

import { at, nodeOf, PATIENT, Site } from './archive_site.mjs';

const site = new Site();
const SMALL_LOG = { logMax: '8MiB' };
const BACKUPS = /\.backup(\.zst)?$/;
let archiver, latest;

// Each write must succeed at its first attempt.
function fill(count, size) {
  return site.client(1, async (client) => {
    for (let k = 0; k < count; k++) assert.equal(await client.set('filler', `${k}`.padEnd(size, 'x')), 'OK');
  });
}

async function rotates() {
  await site.found([1], SMALL_LOG);
  await site.write(1, 'first');
  archiver = await site.archive('archive', `${at(1)} ${PATIENT} --keep 2 --compress --backup-after 64KiB`);
  await site.saved(archiver);
  const moments = [];
  for (const count of [2, 3, 4]) {
    moments.push(await site.write(1, `before backup ${count}`));
    await site.covers('archive', moments.at(-1));
    await site.end(archiver); // The next archiver begins another file of entries.
    archiver = await site.archive('archive', `${at(1)} ${PATIENT} --keep 2 --compress --backup-after 64KiB`);
    await fill(1, 70000);
    await site.saved(archiver);
    assert.equal(site.files('archive', /\.backup\.zst$/).length, 2);
  }
  assert.match(archiver.output, /because many entries have followed[^]*removed \d+ files? of entries/);
  await site.restores('archive', moments[2]);
  await site.refuses('archive', `--before ${moments[0].before}`, /its oldest state is the one after entry/);
  for (const name of ['', ...site.files('archive', /\.(zst|entries)$/)])
    assert.equal(statSync(site.path(`archive/${name}`)).mode & 0o777, name === '' ? 0o700 : 0o600, name);
}

async function plainSaveRotatesBesideIt() {
  for (const round of [1, 2]) {
    await site.expect(`backup save --into archive --keep 1 ${at(1)} ${PATIENT}`, 0);
    assert.equal(site.files('archive', BACKUPS).length, 1);
    latest = await site.write(1, `after plain backup ${round}`);
    await site.covers('archive', latest);
    await site.restores('archive', latest);
  }
  await site.expect('backup verify archive', 0);
  await site.end(archiver);
}

// The writes are three times as large as the log may be.
async function fallsBehind(pause, resume) {
  const earlier = latest;
  await pause();
  const lost = await site.write(1, `in the gap after ${earlier.before}`);
  await fill(240, 100000);
  const from = await resume();
  await site.says(archiver, /the archive has a gap after entry \d+[^]*begins again[^]*saved and checked/, from);
  latest = await site.write(1, `after the gap after ${earlier.before}`);
  await site.covers('archive', latest);
  await site.expect('backup show archive', 5, /^gap +the entries \d+ to \d+ are missing or damaged$/m);
  const offers = await site.refuses('archive', `--before ${lost.before + 10}`, /are missing or damaged/);
  assert.equal(offers.length, 2);
  await site.restores('archive', earlier);
  await site.restores('archive', latest, '');
}

function deadArchiverRefusesNoWrite() {
  return fallsBehind(() => {}, async () => {
    archiver = await site.archive('archive', `${at(1)} ${PATIENT}`);
    return 0;
  });
}

async function frozenArchiverRefusesNoWrite() {
  await site.saved(archiver);
  await fallsBehind(() => archiver.child.kill('SIGSTOP'), () => {
    archiver.child.kill('SIGCONT');
    return archiver.output.length;
  });
}

// The archiver keeps running while a restored cluster takes over the addresses.
async function clusterIsReplaced() {
  const former = (await site.json('backup show archive', 5)).clusters[0].cluster_id.slice(0, 8);
  const good = latest, from = archiver.output.length;
  await site.client(1, (client) => client.flushall());
  await site.covers('archive', await site.moment(1));
  await site.members[1].stop();
  site.remove('member-1');
  const bootstrap = `--bootstrap member-1=127.0.0.1:${nodeOf(1).port + 1}`;
  const restored = await site.json(`backup restore archive --before ${good.before} --dir member-1 ${bootstrap}`);
  assert.match(restored.source.first_dropped.text, /flushall/i);
  site.startNode(1, SMALL_LOG);
  await site.says(archiver, new RegExp(`no longer to ${former}[^]*saved and checked`), from);
  const current = restored.cluster_id.slice(0, 8);
  latest = await site.write(1, 'in the new cluster');
  await site.covers(`archive --cluster ${current}`, latest);
  await site.refuses('archive', '', new RegExp(`has files of 2 clusters[^]*add --cluster ${current}`));
  await site.refuses('archive', '--cluster 00000000', /has no files of cluster 00000000/);
  await site.restores(`archive --cluster ${current}`, latest, '');
  await site.restores(`archive --cluster ${former}`, good);
  await site.saved(archiver);
  await site.end(archiver);

  await site.expect(`backup save --into archive --follow ${at(1)} --remove-cluster ${current}`, 2, /being backed up/);
  archiver = await site.archive('archive', `${at(1)} ${PATIENT} --remove-cluster ${former} --backup-after 64KiB`);
  await fill(1, 70000);
  await site.saved(archiver);
  await site.end(archiver);
  assert.deepEqual(site.files('archive', new RegExp(former)), []);
  await site.restores('archive', latest);
}

// The archiver of a local cluster follows the cluster in that directory, and no other one at the same ports.
async function localClusterIsReplaced() {
  const { port } = nodeOf(3), local = `--dir local ${PATIENT}`;
  await site.expect(`up 1 ${local} --port ${port}`, 0);
  try {
    const follower = await site.archive('of-local', local);
    await site.saved(follower);
    await site.expect(`down ${local}`, 0);
    await site.found([3]);
    await site.says(follower, /has not been up to date/);
    assert.doesNotMatch(follower.output, /no longer to/);
    await site.end(site.members[3]);

    await site.expect(`up 2 --fresh --restore of-local ${local} --port ${port}`, 0);
    await site.says(follower, /no longer to[^]*saved and checked/);
    await site.saved(follower, 2);
    await site.end(follower);
  } finally {
    await site.run(`fairlead down ${local}`);
  }
}

await site.perform(rotates, plainSaveRotatesBesideIt, deadArchiverRefusesNoWrite, frozenArchiverRefusesNoWrite,
  clusterIsReplaced, localClusterIsReplaced);
