// archive_advice.mjs BINARY [--port N] [--show]
//
// The slips of somebody who undoes a mistake for the first time. Each message names the cause, and its first remedy is
// harmless and works.
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';

import { at, COPY_PORT, firstPort, nodeOf, PATIENT, Site } from './archive_site.mjs';
import { readAll } from './contents.mjs';

const site = new Site();
const LOCAL_PORT = firstPort + 40;
let early, late, oldId;

const dateOf = (microseconds) => new Date(Math.floor(microseconds / 1000)).toISOString();

async function makeArchive() {
  await site.found([1]);
  const archiver = await site.archive('archive', `${at(1)} ${PATIENT}`);
  await site.saved(archiver);
  early = await site.write(1, 'early');
  late = await site.write(1, 'late');
  await site.covers('archive', late);
  await site.end(archiver);
  oldId = (await site.json('backup show archive')).clusters[0].cluster_id.slice(0, 8);
}

async function logOfNoSource() {
  mkdirSync(site.path('empty'));
  const [backup] = site.files('archive', /\.backup$/);
  await site.expect(`log empty ${at(1)}`, 2, /no node empty[^]*do +name a node, an archive's .* empty exists, but/);
  await site.expect(`log archiv ${at(1)}`, 2, /do +name a node, .* archiv does not exist/);
  await site.expect('log archiv --dir absent', 1, /or +name a node, .* archiv does not exist/);
  await site.expect(`log archive/${backup}`, 1, /name the archive's directory: \S*fairlead log archive$/m);
  const { last_us: lastUs } = (await site.covers('archive', late))[0];
  await site.expect('log archive --grep FLUSHALL', 0, new RegExp(`reaches to ${dateOf(lastUs)}`));
  assert.doesNotMatch((await site.expect('log archive --grep late', 0)).output, /reaches to/);
}

async function slipsInOptions() {
  await site.refuses('archive', '--before 2027-01-05 04:39:27 UTC', /the value of --before in quotes/, 2);
  for (const number of ['4102444800', '4102444800000'])
    await site.refuses('archive', `--before ${number}`, /Unix time.* 2100-01-01T00:00:00.000Z\n.*drops no/);
  await site.refuses('.', '--before 6', /\. is no archive/);
  await site.expect('backup restore archive --dir archive/', 2, /--dir names archive itself/);
  await site.expect('backup restore archive --dir archive/new', 2, /archive\/new is in archive/);
  const { output } = await site.expect('backup restore archive --dir member-1', 1, /that node is running/);
  assert.doesNotMatch(output, /stop/);
}

async function restoredDirectory() {
  const words = `backup restore archive --before ${early.before} --dir restored`;
  const { output } = await site.expect(words, 0, /login .* --password-file.*\n.* asks for a password/);
  assert.doesNotMatch(output, /warning/);
  await site.expect(words, 1, /holds the data of a node already \[.*\n.*file "identity"/);
  for (const verb of ['up', 'start n1'])
    await site.expect(`${verb} --dir restored`, 1, /fairlead serve --dir restored$/m);

  // This is the directory that a kill leaves just before the last step of a restore.
  renameSync(site.path('restored/identity'), site.path('restored/restore-unfinished'));
  const addresses = `--listen 127.0.0.1:${COPY_PORT} --peer 127.0.0.1:${COPY_PORT + 1}`;
  for (const cluster of ['', `--name n1 --bootstrap n1=127.0.0.1:${COPY_PORT + 1} --cluster-id ${'e'.repeat(32)}`]) {
    const refused = await site.run(`fairlead serve --dir restored ${addresses} ${cluster}`);
    assert.match(refused.output, /was interrupted.*\n.*repeat that restore/);
    assert.doesNotMatch(refused.output, /put back/);
  }
  await site.expect(words, 0);
}

async function nothingIsDropped() {
  const [{ last }] = await site.covers('archive', late);
  const warning = /--before has dropped nothing.*\n.*fairlead log archive --grep/;
  await site.expect(`backup restore archive --before ${last + 1} --dir all`, 0, warning);
  assert.doesNotMatch((await site.expect('backup restore archive --dir wanted', 0)).output, /warning/);
  await site.expect(`up 1 --restore archive --before ${last + 1} --port ${LOCAL_PORT} --quiet ${PATIENT}`, 0, warning);
}

// The last step has left a local cluster running in the default directory.
async function localClusterIsInTheWay() {
  const words = `up 1 --restore archive --before ${early.before} ${PATIENT}`;
  const order = /is running.*\n +do .*: \S*fairlead (up .*)\n +or .*DELETE ALL DATA.*\n.* down --dir .*\n.* up --fresh/;
  const [, remedy] = order.exec((await site.expect(words, 1, order)).output);
  assert.match(remedy, /--dir fairlead-copy --port \d+$/);
  // The suggested ports may belong to another test.
  const ownRemedy = `${remedy.replace(/\d+$/, COPY_PORT)} --quiet ${PATIENT}`;
  await site.expect(ownRemedy, 0);
  assert.deepEqual(await readAll(COPY_PORT), early.keys);
  assert.deepEqual(await readAll(LOCAL_PORT), late.keys);
  await site.expect('down --dir fairlead-copy', 0);

  const taken = await site.expect(`${words} --dir look --port ${LOCAL_PORT}`, 1, /do +repeat .* --port \d+$/m);
  assert.doesNotMatch(taken.output, /stop/);
  writeFileSync(site.path('password'), 'a long enough secret\n', { mode: 0o600 });
  const login = `--password-file ${site.path('password')}`;
  await site.expect(`${words} --dir look --port ${COPY_PORT} -- ${login}`, 0);
  await site.expect(`cli --node 127.0.0.1:${COPY_PORT} GET early`, 4, /NOAUTH/);
  await site.expect('down --dir look', 0);
  await site.expect('down', 0);
  await site.expect(words, 1, /is stopped.*\n.*--dir fairlead-copy-2 .*\n.*DELETE ALL DATA.*\n.* up --fresh/);
}

async function severalClusters() {
  await site.found([2], { clusterId: 'f'.repeat(32) });
  const archiver = await site.archive('newer', `${at(2)} ${PATIENT}`);
  await site.saved(archiver);
  await site.covers('newer', await site.write(2, 'newer'));
  await site.end(archiver);
  const [{ cluster_id: id, periods: [{ first_us: firstUs }] }] = (await site.json('backup show newer')).clusters;
  const newId = id.slice(0, 8);
  const add = (pattern) => site.files('newer', pattern).forEach((name) =>
    copyFileSync(site.path(`newer/${name}`), site.path(`archive/${name}`)));
  const suggested = async (target) => {
    const { output } = await site.expect(`backup restore archive ${target} --dir refused`, 1, /files of 2 clusters/);
    assert.doesNotMatch(output, /unknown/);
    return Array.from(output.matchAll(/add --cluster (\w+)$/gm), ([, prefix]) => prefix);
  };

  add(/\.entries$/);
  assert.deepEqual(await suggested(''), [oldId]);
  const { output } = await site.expect('backup verify archive', 5, /without a usable backup cannot be restored/);
  assert.doesNotMatch(output, /All files/);
  await site.expect('log archive', 1, new RegExp(`add --cluster ${oldId}`));

  add(/\.backup$/);
  await site.expect('backup verify archive', 0, /All files/);
  assert.deepEqual(await suggested(''), [newId, oldId]);
  const { source } = await site.restore(`archive --cluster ${oldId} --before ${early.before}`);
  assert.ok(source.first_dropped.wall_us < firstUs);
  assert.deepEqual(await suggested(`--before ${dateOf(source.first_dropped.wall_us)}`), [oldId]);
  assert.deepEqual(await suggested('--before 999999'), []);
}

// The node has no snapshot, so its period begins with the empty state, which has no date.
async function periodOfNewNode() {
  await site.found([3]);
  await site.write(3, 'key');
  await site.end(site.members[3]);
  await site.expect('backup show member-3', 0, /^period +the cluster's creation to \d{4}-\S+, entries 1 to/m);
  await site.refuses('member-3', '--before 1', /nearest later state: --before 2/);
}

// No client writes to the node, so no refusal tells it that its log is full.
async function logAboveItsLimit() {
  site.startNode(3);
  await site.healthy(`fairlead status ${at(3)}`, 1);
  await site.client(3, async (client) => {
    for (let k = 0; k < 120; k++) await client.set('large', 'x'.repeat(100000));
  });
  const { keys } = await site.moment(3);
  await site.end(site.members[3]);
  const { directory } = await site.restore(nodeOf(3).name);
  assert.deepEqual(await site.look(directory, undefined, { logMax: '8MiB' }), keys);
}

async function withLocalClusters() {
  try {
    await nothingIsDropped();
    await localClusterIsInTheWay();
  } finally {
    for (const directory of ['fairlead-data', 'fairlead-copy', 'look'])
      await site.run(`fairlead down --dir ${directory}`);
  }
}

await site.perform(makeArchive, logOfNoSource, slipsInOptions, restoredDirectory, withLocalClusters, severalClusters,
  periodOfNewNode, logAboveItsLimit);
