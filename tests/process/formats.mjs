// formats.mjs BINARY [--other-majorities] [NAME --port BASE] - data that released versions wrote opens, whole, on every
// node: all at once, from a majority, where one node's log has a torn end or a damaged entry, and where one node is
// recovered. A cluster below the floor comes to that level by itself, although its nodes have `upgrade = manual`.
//
// Each sample starts from one of its three majorities. With --other-majorities, only the two others are tried.
//
// Each directory in tests/formats has a cluster's directory as a version left it (data.tar.xz), what its keys must be
// (expected.json: see contents.mjs), and maybe commands with their answers (asked.json). make_format.mjs makes one.
// The key of a feed has `is_feed` in expected.json.
// Where the archive has a file all.backup, expected-backup.json and asked-backup.json say the same of that.
//
// The samples in SPECIAL_WAYS have checks of their own.
//
// ONCE tokens and keys in that data expire. So BINARY is fairlead_faulty (machine_fault.c), whose clock the test sets
// to the day after the data was written.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual, parseArgs } from 'node:util';

import { Cluster, runLines } from './cluster.mjs';
import { FAIL_FAST, connectNodeRedis, withClient } from './connect.mjs';
import { readAll } from './contents.mjs';
import { attempt } from './later_calls.mjs';
import { LEVEL_FLOOR, LEVEL_MAX } from './levels.mjs';
import { needPackages } from './needs.mjs';
import { until } from './until.mjs';

needPackages('xz-utils');

const formats = fileURLToPath(new URL('../formats/', import.meta.url));

const DAY_S = 86400;
// This data names the ports of tests/states. So it is opened only by name, and not while state_paths.mjs runs.
const BY_NAME_ONLY = 'level-11-many-keys';
const { positionals: [binary, named], values: { port: restorePort, 'other-majorities': triesOtherMajorities } } =
  parseArgs({
    allowPositionals: true,
    options: { port: { type: 'string', default: '25400' }, 'other-majorities': { type: 'boolean' } },
  });
process.env.FAIRLEAD_UPGRADE = 'manual';

const portOf = ({ listen }) => Number(listen.split(':').pop());
const call = (node, ...words) => withClient(portOf(node), FAIL_FAST, (client) => client.call(...words));
const nodesUp = async (cluster) => (await cluster.status()).filter((node) => node.role !== 'down');
const load = async (format, name) => JSON.parse(await readFile(join(formats, format, name), 'utf8'));

async function ask(port, asked) {
  const client = await connectNodeRedis(port);
  for (const [words, answer] of asked) {
    const found = await attempt(client, words);
    if (!isDeepStrictEqual(found, answer)) throw new Error(`${words.join(' ')}: ${JSON.stringify(found)}`);
  }
  await client.close();
}

// A restore or a recovery empties each feed, and gives it a new revision.
function expectNewEpochs(keys, found) {
  for (const [key, { is_feed: isFeed, revision }] of Object.entries(keys))
    if (isFeed && found[key]?.type === 'stream' && found[key].revision > revision) found[key] = keys[key];
}

async function compare(cluster, { keys, asked, isNewCluster }, count) {
  const nodes = await nodesUp(cluster);
  if (nodes.length !== count) throw new Error(`${nodes.length} nodes answer, and not ${count}`);
  for (const node of nodes) {
    const { name } = node, port = portOf(node);
    const found = await readAll(port);
    for (const [key, { deadline_ms: deadline }] of Object.entries(keys)) // The date of a time to live is not fixed.
      if (deadline === 'ttl' && found[key]?.deadline_ms > 0) found[key].deadline_ms = deadline;
    if (isNewCluster) expectNewEpochs(keys, found);
    else for (const key of Object.keys(found).filter((one) => keys[one]?.is_feed)) found[key].is_feed = true;
    const wrong = Object.keys({ ...keys, ...found }).find((key) => !isDeepStrictEqual(found[key], keys[key]));
    if (wrong !== undefined)
      throw new Error(`${name} has ${JSON.stringify(found[wrong])} in ${wrong}, not ${JSON.stringify(keys[wrong])}`);
    await ask(port, asked);
  }
}

// The node's newest log file, and where what was written into it ends.
async function lastFile(cluster, name) {
  const folder = join(cluster.directory, name);
  const path = join(folder, (await readdir(folder)).filter((file) => /^log-\d+$/.test(file)).sort().at(-1));
  const bytes = await readFile(path);
  const zeros = Buffer.alloc(4096);
  let end = bytes.length;
  while (end >= zeros.length && zeros.equals(bytes.subarray(end - zeros.length, end))) end -= zeros.length;
  return { path, bytes, end: bytes.subarray(0, end).findLastIndex((byte) => byte !== 0) + 1 };
}

// Neither node of a majority is ready without the other.
const startTogether = (cluster, names) => Promise.all(names.map((name) => cluster.start(name)));

// The nodes are at the floor, and take a command of today. Its key does not stay.
async function expectFloor(cluster) {
  for (const node of await nodesUp(cluster)) {
    assert.equal(await call(node, 'HSETEX', 'today', 'EX', 100, 'FIELDS', 1, 'field', 'value'), 1);
    await call(node, 'DEL', 'today');
    assert.equal(JSON.parse(await call(node, 'FAIRLEAD', 'STATUS')).level, LEVEL_FLOOR);
  }
}

async function expectEqualHashes(cluster) {
  const nodes = await nodesUp(cluster);
  let hashes;
  await until('the nodes have the same hash', async () => {
    hashes = await Promise.all(nodes.map((node) => call(node, 'FAIRLEAD', 'HASH')));
    return hashes.every((hash) => isDeepStrictEqual(hash, hashes[0]));
  }, { timeoutMs: 60000, pauseMs: 100, explain: () => JSON.stringify(hashes) });
}

// `checkData(count)` checks the nodes that run, which are so many.
async function startFromMajority(cluster, late, checkData) {
  await startTogether(cluster, cluster.names.filter((name) => name !== late));
  await checkData(2);
  await expectFloor(cluster);
  await cluster.start(late);
  await checkData(3);
  await expectEqualHashes(cluster);
}

const without = (late) => `a majority without ${late}`;
const majorityWays = (lateNames, way) =>
  Object.fromEntries(lateNames.map((late) => [without(late), (cluster, expected) => way(cluster, expected, late)]));

const ways = {
  'all at once': async (cluster, expected) => {
    await cluster.must('up', '--dir', cluster.directory);
    await compare(cluster, expected, 3);
  },
  'a torn end': async (cluster, expected) => {
    const { path, bytes, end } = await lastFile(cluster, 'n1');
    await writeFile(path, bytes.fill(0, end - 5));
    await cluster.must('up', '--dir', cluster.directory);
    await compare(cluster, expected, 3);
  },
  'a damaged entry': async (cluster, expected) => {
    const { path, bytes, end } = await lastFile(cluster, 'n1');
    bytes[end >> 1] ^= 1;
    await writeFile(path, bytes);
    await cluster.command('up', '--dir', cluster.directory); // It may end before the others have sent the entry.
    // Equal indexes do not show the repair: just after the start, all nodes have applied the same snapshot.
    const isRepaired = async () => (await cluster.status()).every(({ ready }) => ready);
    // The pause is short, because a node must answer reads from the moment at which it says that it is ready.
    await until('all nodes are ready', isRepaired, cluster.waiting(60, 1));
    await cluster.settle();
    await compare(cluster, expected, 3);
  },
  'one node recovered': async (cluster, expected) => {
    for (const name of ['n2', 'n3']) await rm(join(cluster.directory, name), { recursive: true });
    await cluster.must('recover', '--dir', cluster.directory, '--yes');
    const started = await cluster.start('n1');
    if (!started.includes('caught up')) throw new Error(`start did not wait for the node: ${started}`);
    await compare(cluster, { ...expected, isNewCluster: true }, 1);
    const client = await connectNodeRedis(portOf(await cluster.node('n1')));
    await client.sendCommand(['SET', 'lock', 'x']);
    const revision = await client.sendCommand(['REVISION', 'lock']);
    await client.close();
    if (revision < 1e15) throw new Error(`revisions go on at ${revision}, which the lost nodes may have issued`);
  },
  'its backup': async (cluster, expected) => {
    await rm(cluster.directory, { recursive: true });
    const file = join(cluster.directory, '..', 'all.backup');
    await cluster.must('up', '1', '--restore', file, '--dir', cluster.directory, '--port', restorePort);
    await compare(cluster, { ...expected, isNewCluster: true }, 1);
  },
};

// For the logs with calls that were errors when they were written: see later_calls.mjs.
async function replayAndUpgrade(cluster, expected) {
  const files = await readdir(join(cluster.directory, 'n1'));
  if (files.some((file) => file.startsWith('snapshot'))) throw new Error('a snapshot would hide the calls');
  await cluster.must('up', '--dir', cluster.directory);
  await compare(cluster, expected, 3);
  await cluster.must('upgrade', 'finish', '--dir', cluster.directory);
  await compare(cluster, expected, 3);
  assert.equal(JSON.parse(await call(await cluster.leader(), 'FAIRLEAD', 'STATUS')).level, LEVEL_MAX);
}

// Release 0.11.0 has brought the sample 1 to level 3, and acknowledged `ONCE tokN INCR count` for 50 tokens. n2 has 40
// uncommitted writes of term 6 (tailA...), and n3 has 40 of term 7 (tailB...). n3 wins each election that it is in.
function settleDivergentLogs(cluster, _, late) {
  return startFromMajority(cluster, late, async (count) => {
    const nodes = await nodesUp(cluster);
    assert.equal(nodes.length, count);
    for (const node of nodes) {
      assert.equal(await call(node, 'ONCE', 'tok7', 'INCR', 'count'), 7);
      assert.equal(await call(node, 'GET', 'count'), '50');
      assert.equal((await call(node, 'KEYS', 'tailA*')).length, 0);
      assert.equal((await call(node, 'KEYS', 'tailB*')).length, late === 'n3' ? 0 : 40);
    }
  });
}

// Two data nodes and the witness w, with an archive. The cluster counted `n` to 600, ran FLUSHALL, and counted to 100.
// Then n2 was stopped, the count went on to 150, and the others were killed.
const FLUSHALL_INDEX = '606';
const expectCount = async (cluster, name, count) =>
  assert.equal(await call(await cluster.node(name), 'GET', 'n'), count);
const witnessWays = {
  ...majorityWays(['n1', 'n2', 'w'], async (cluster, _, late) => {
    const first = ['n1', 'n2', 'w'].filter((name) => name !== late);
    await startTogether(cluster, first);
    await expectCount(cluster, first[0], '150');
    await cluster.start(late);
    for (const name of ['n1', 'n2']) await expectCount(cluster, name, '150');
  }),
  'only the witness has the last writes': async (cluster) => {
    await rm(join(cluster.directory, 'n1'), { recursive: true });
    await cluster.must('up', '--dir', cluster.directory);
    for (const name of ['n1', 'n2']) await expectCount(cluster, name, '150');
  },
  'its archive': async (cluster) => {
    await rm(cluster.directory, { recursive: true });
    await cluster.must('up', '1', '--restore', join(cluster.directory, '..', 'archive'), '--before', FLUSHALL_INDEX,
      '--dir', cluster.directory, '--port', restorePort);
    await expectCount(cluster, 'n1', '600');
  },
};

const DIVERGENT = 'level-3-divergent';
const NAMES = ['n1', 'n2', 'n3'];
const SPECIAL_WAYS = {
  [DIVERGENT]: majorityWays(NAMES, settleDivergentLogs),
  'level-18-witness': witnessWays,
};

// `number` is the sample's place in the list, so that all three majorities occur.
function waysOf(format, number) {
  if (format in SPECIAL_WAYS) return triesOtherMajorities ? {} : SPECIAL_WAYS[format];
  const lateNames = NAMES.filter((_, k) => (k === number % NAMES.length) !== Boolean(triesOtherMajorities));
  const majorities = majorityWays(lateNames, (cluster, expected, late) =>
    startFromMajority(cluster, late, (count) => compare(cluster, expected, count)));
  if (triesOtherMajorities) return majorities;
  return { ...majorities, ...(format.endsWith('-later-calls') ? { 'replayed and upgraded': replayAndUpgrade } : ways) };
}

// The log files are mostly zeros, so a sparse copy of them is much cheaper than another run of xz.
const copy = (from, to) => runLines('cp', ['-a', '--sparse=always', from, to]);

async function unpack(format) {
  const folder = await mkdtemp(join(tmpdir(), 'fairlead-format-'));
  await runLines('tar', ['-xf', join(formats, format, 'data.tar.xz'), '-C', folder, '--one-top-level=whole']);
  await copy(join(folder, 'whole'), join(folder, 'sparse'));
  await rm(join(folder, 'whole'), { recursive: true });
  return folder;
}

async function loadExpected(format, suffix) {
  const files = await readdir(join(formats, format));
  if (!files.includes(`expected${suffix}`)) return undefined;
  const asked = files.includes(`asked${suffix}`) ? await load(format, `asked${suffix}`) : [];
  return { keys: await load(format, `expected${suffix}`), asked };
}

async function check(format, way, take, directory) {
  const expected = await loadExpected(format, way === 'its backup' ? '-backup.json' : '.json');
  if (way === 'its backup' && !expected) return;
  await copy(join(directory, '..', 'sparse'), directory);
  const data = join(directory, 'fairlead-data');
  const cluster = new Cluster({ binary, directory: data, size: 3, port: 0 });
  const { mtimeMs: writtenMs } = await stat((await lastFile(cluster, 'n1')).path);
  const ageS = format === DIVERGENT ? 1 : DAY_S; // Its ONCE tokens have the default lifetime.
  process.env.FL_TEST_CLOCK_S = String(Math.round((writtenMs - Date.now()) / 1000) + ageS);
  try {
    await take(cluster, expected);
    console.log(`ok: format ${format}, ${way}`);
  } finally {
    await cluster.down();
  }
}

const chosen = named ? [named] : (await readdir(formats)).filter((name) => name !== BY_NAME_ONLY);
for (const [number, format] of chosen.entries()) {
  const folder = await unpack(format);
  for (const [way, take] of Object.entries(waysOf(format, number))) {
    const directory = join(folder, 'copy');
    try {
      await check(format, way, take, directory);
    } catch (error) {
      console.log(`FAILED: format ${format}, ${way}: ${error.message}`);
      process.exitCode = 1;
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }
  await rm(folder, { recursive: true });
}
