// queue.mjs - does examples/queue.c keep what it says? Three processes, with its worker threads and real files.
//
//   node queue.mjs PROGRAM
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { start, stopAll } from '../process/start.mjs';
import { until } from '../process/until.mjs';

const program = process.argv[2];
const ADDRESSES = [24501, 24502, 24503].map((port) => `127.0.0.1:${port}`);
const home = mkdtempSync(join(tmpdir(), 'fairlead-queue-'));
const path = (...names) => join(home, ...names);
const nodes = [];
const explain = () => nodes.map((node, number) => `n${number}: ${node.stderr}`).join('\n');
const linesOf = (node) => node.stdout.split('\n').slice(0, -1);
const jobs = (prefix, count, size = 0) => Array.from({ length: count }, (_, k) => `${prefix}-${k}`.padEnd(size, 'x'));

function startNode(number) {
  nodes[number] = start(program, [path(`n${number}`), `${number}`, ...ADDRESSES], { stdin: 'pipe' });
  nodes[number].child.stdin.on('error', () => {}); // It may be killed with input pending.
  return nodes[number];
}

async function send(node, lines) {
  const before = linesOf(node).length;
  node.child.stdin.write(`${lines.join('\n')}\n`);
  await until(`${lines.length} answers`, () => linesOf(node).length === before + lines.length, { explain });
  return linesOf(node).slice(before);
}

const add = async (node, list) => assert.deepEqual(await send(node, list), list.map((job) => `added ${job}`));
const says = (node, pattern) => until(`${pattern}`, () => pattern.test(node.stderr), { explain });
const runAlone = (directory, input) =>
  spawnSync(program, [directory, '1', ADDRESSES[0]], { input, encoding: 'utf8', maxBuffer: 1 << 24, timeout: 120000 });

async function finish(node) {
  node.child.stdin.end();
  assert.equal(await node.ended, 0, explain());
}

function sql(name, script) {
  const code = 'import sqlite3, sys; sqlite3.connect(sys.argv[1], timeout=60).executescript(sys.argv[2])';
  assert.equal(spawnSync('python3', ['-c', code, path(name, 'state.db'), script], { stdio: 'inherit' }).status, 0);
}

// Jobs are unique, and taking one needs a table that does not exist.
async function checkErrors() {
  for (const name of ['n1', 'n2', 'n3']) rmSync(path(name), { recursive: true });
  mkdirSync(path('n1'));
  sql('n1', `CREATE TABLE jobs (id INTEGER PRIMARY KEY, job TEXT UNIQUE, made DEFAULT (julianday()));
    CREATE TRIGGER note AFTER DELETE ON jobs BEGIN INSERT INTO missing VALUES (1); END;
    CREATE TABLE orphans (job REFERENCES jobs); INSERT INTO orphans VALUES (1)`);
  const bootstrap = () => spawnSync(program, ['--bootstrap', path('n1'), ...ADDRESSES], { encoding: 'utf8' });
  assert.match(bootstrap().stderr, /a foreign key is violated in orphans/);
  sql('n1', 'DROP TABLE orphans');
  assert.equal(bootstrap().status, 0);
  for (const name of ['n2', 'n3']) renameSync(path('n1', `member-${name}`), path(name));
  const all = [1, 2, 3].map(startNode);
  for (const node of all) await says(node, /is ready/);
  assert.deepEqual(await send(nodes[1], ['a', 'a', 'b']),
    ['added a', 'rejected a (UNIQUE constraint failed: jobs.job)', 'added b']);
  for (const node of all) assert.deepEqual(await send(node, ['!count']), ['2 jobs']);

  const hasThreeJobs = (node, before = linesOf(node).length) => until('three jobs', () => {
    node.child.stdin.write('!count\n');
    return linesOf(node).includes('3 jobs', before);
  }, { explain, pauseMs: 100 });
  const stopped = /has stopped at entry (\d+): no such table: main.missing/;
  nodes[1].child.stdin.write('c\n\n');
  for (const node of all) await says(node, stopped);
  await until('a skip', () => {
    for (const node of all) node.child.stdin.write(`!skip ${stopped.exec(node.stderr)[1]}\n`);
    return all.every((node) => /skips entry/.test(node.stderr));
  }, { explain, pauseMs: 100 });
  for (const node of all) await hasThreeJobs(node);

  // One database is changed behind its node's back, and is outvoted.
  sql('n1', "INSERT INTO jobs VALUES (-2, 'x', 0), (-1, 'y', 0)");
  await until('a new state', () => {
    nodes[2].child.stdin.write('!compare\n');
    return /installed the state/.test(nodes[1].stderr);
  }, { explain, pauseMs: 500 });
  await hasThreeJobs(nodes[1]);
}

// Three empty nodes create a cluster. One loses its whole directory, and replaces itself.
async function checkList() {
  [1, 2, 3].forEach(startNode);
  await add(nodes[3], jobs('listed', 10));
  await finish(nodes[3]);
  rmSync(path('n3'), { recursive: true });
  assert.deepEqual(await send(startNode(3), ['!count']), ['10 jobs']);

  // A second n2, at the address of n3, is refused. It starts over when the listed node has another cluster.
  const startNamesake = () =>
    start(program, [path('namesake'), '2', ADDRESSES[0], ADDRESSES[2]], { stdin: 'pipe' });
  await finish(nodes[3]);
  await says(startNamesake(), /it is named n2, but its address belongs to the member n3/);
  await stopAll();
  for (const name of ['n1', 'n2', 'n3']) rmSync(path(name), { recursive: true });
  const alone = start(program, [path('n1'), '1', ADDRESSES[0]], { stdin: 'pipe' });
  await add(alone, ['anew']);
  const namesake = startNamesake();
  assert.deepEqual(await send(namesake, ['!count']), ['1 jobs']);
  assert.match(namesake.stderr, /starts again with an empty directory/);
  for (const node of [namesake, alone]) await finish(node);
  rmSync(path('n1'), { recursive: true });
}

try {
  await checkList();

  // An existing database: that of another cluster, with one node.
  const expected = jobs('old', 300, 10000);
  mkdirSync(path('old'));
  sql('old', 'CREATE TABLE jobs (id INTEGER PRIMARY KEY, job TEXT)');
  assert.equal(spawnSync(program, ['--bootstrap', path('old'), ADDRESSES[0]], { stdio: 'inherit' }).status, 0);
  assert.equal(runAlone(path('old'), expected.join('\n')).status, 0);
  mkdirSync(path('n1'));
  copyFileSync(path('old', 'state.db'), path('n1', 'state.db'));
  assert.equal(spawnSync(program, ['--bootstrap', path('n1'), ...ADDRESSES], { stdio: 'inherit' }).status, 0);
  for (const name of ['n2', 'n3']) renameSync(path('n1', `member-${name}`), path(name));
  [1, 2].forEach(startNode);
  await says(nodes[2], /installed the state after entry \d+ from n1/);

  // The third node gets the state while jobs are added.
  startNode(3);
  expected.push(...jobs('meanwhile', 2000));
  await add(nodes[1], expected.slice(-2000));
  await says(nodes[3], /installed the state[^]*is ready/);

  // No member lacks entries now, so the log is compacted, without a copy of the database.
  // Only further writes lead to a compaction, because a log is cut at the position before the last.
  let rounds = 0;
  await until('a compaction', async () => {
    const large = jobs(`large-${rounds++}`, 100, 10000);
    expected.push(...large);
    await add(nodes[2], large);
    return rounds >= 3 && !existsSync(path('n2', 'log-0000000000000002'));
  }, { explain });

  // All are killed while one adds jobs. One loses its database.
  const risky = jobs('risky', 20000), before = linesOf(nodes[3]).length;
  nodes[3].child.stdin.write(`${risky.join('\n')}\n`);
  await until('some jobs', () => linesOf(nodes[3]).length > before + 500, { explain, pauseMs: 1 });
  await stopAll();
  const acknowledged = linesOf(nodes[3]).length - before;
  for (const name of readdirSync(path('n2')).filter((name) => name.startsWith('state.'))) rmSync(path('n2', name));
  [1, 2, 3].forEach(startNode);
  await says(nodes[2], /the state is older than the log's first entry[^]*installed the state[^]*is ready/);
  const taken = await send(nodes[2], Array(expected.length + acknowledged + 257).fill(''));
  const count = taken.indexOf('empty');
  assert.ok(count >= expected.length + acknowledged, `${count} jobs are left`);
  assert.deepEqual(taken.slice(0, count), [...expected, ...risky].slice(0, count).map((job) => `took ${job}`));
  for (const node of nodes.slice(1)) await finish(node);

  // Each cluster refuses the other one's database, although they have the same id.
  copyFileSync(path('n1', 'state.db'), path('old', 'state.db'));
  const refused = runAlone(path('old'), '\n');
  assert.match(refused.stderr, /has the same id, but was bootstrapped separately/);
  assert.deepEqual([refused.status, refused.stdout], [1, '']);
  await checkErrors();
  console.log(`each of ${count} jobs was there once`);
} finally {
  await stopAll();
  rmSync(home, { recursive: true });
}
