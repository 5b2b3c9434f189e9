// A nightly `backup save` to the same file: it replaces the file only by a later state of the same cluster.
// The same clusters are also saved into a directory with --keep: see backup_rotation.mjs.
//
//   node backup_replace.mjs BINARY [--port N]
//
// Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Rotation } from './backup_rotation.mjs';
import { Cluster } from './cluster.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node backup_replace.mjs BINARY [--port N]');
  process.exit(2);
}
const port = Number(value ?? 21800);
const directory = mkdtempSync(join(tmpdir(), 'fairlead-backup-replace-'));
const backups = join(directory, 'all backups');
const file = join(backups, 'nightly');
const first = new Cluster({ binary, directory: join(directory, 'first'), size: 3, port });
const second = new Cluster({ binary, directory: join(directory, 'second'), size: 1, port: port + 50 });
const rotation = new Rotation(join(directory, 'by date'));

let timeout = '30s'; // Without a leader, each run waits so long for an election.

const send = (cluster, ...words) => cluster.must('cli', '--dir', cluster.directory, ...words);
const save = (cluster) => cluster.command('backup', 'save', file, '--dir', cluster.directory, '--timeout', timeout);
const keysIn = async (path) => Number((await first.must('backup', 'show', path)).match(/^keys +(\d+)/m)[1]);

async function expectReplaced(cluster, keys) {
  const result = await save(cluster);
  assert.equal(result.code, 0, result.stderr);
  assert.equal(await keysIn(file), keys);
}

// The file stays as it is, and the new backup is beside it. Returns the message.
async function expectKept(cluster, reason, keys) {
  const before = readFileSync(file);
  const result = await save(cluster);
  assert.equal(result.code, 5, result.stderr);
  assert.match(result.stderr, reason);
  assert.deepEqual(readFileSync(file), before);
  assert.equal(await keysIn(result.stdout.split(': ')[0]), keys);
  return result.stderr;
}

// n3 is away while keys are written, and is then the only node that is left.
async function staleNode() {
  await send(first, 'SET', 'old', '1');
  await rotation.keepsTheLatest(first);
  await rotation.recordSurvivesAFailOver(first);
  await expectReplaced(first, 1);
  await first.must('stop', 'n3', '--dir', first.directory);
  await first.awaitLeader();
  await send(first, 'MSET', 'a', '1', 'b', '2');
  await expectReplaced(first, 3);
  assert.deepEqual(readdirSync(backups), ['nightly']);
  await first.down();
  await first.command('start', 'n3', '--dir', first.directory, '--timeout', '100ms');
  while (!Number.isInteger((await first.node('n3'))?.applied)) await new Promise((resolve) => setTimeout(resolve, 50));
  timeout = '2s';
  const said = await expectKept(first, /holds later entries/, 1);
  assert.match(said, /start the other nodes/);
  assert.doesNotMatch(said, /mv --/);
  rmSync(file);
  await save(first);
  const again = await save(first);
  assert.equal(again.code, 5, again.stderr);
  assert.match(again.stderr, /held this snapshot already/);
  await rotation.removesNothingWithoutALeader(first);
  timeout = '30s';
  await first.down();
}

async function otherCluster() {
  await second.up();
  await expectKept(second, /backup of another cluster/, 0);
  await rotation.sparesAnotherCluster(second);
  await rotation.removesAFormerCluster(second);
  await send(second, 'MSET', 'c', '3', 'd', '4');
  const remedy = await expectKept(second, /backup of another cluster/, 2);
  assert.equal(readdirSync(backups).length, 3, 'runs that nobody looks after share one more file');
  execSync(remedy.match(/mv -- .*/)[0]);
  await send(second, 'DEL', 'c');
  await expectReplaced(second, 1);
}

async function emptyOrDamaged() {
  await rotation.removesNothingAfterARollback(second);
  await send(second, 'FLUSHALL');
  await expectKept(second, /the new backup has none/, 0);
  await rotation.sparesKeysFromAnEmptyState(second);
  await rotation.sparesKeysFromAStateWithOnlyFeeds(second);
  await expectKept(second, /the new backup has none/, 1);
  await send(second, 'FEED', 'DROP', 'changes');
  await send(second, 'SET', 'e', '5');
  writeFileSync(file, readFileSync(file).subarray(0, 1000));
  await expectKept(second, /not a backup, or it is damaged/, 1);
}

try {
  mkdirSync(backups);
  await first.up();
  await staleNode();
  await otherCluster();
  await emptyOrDamaged();
  console.log('no backup was replaced by one with less in it');
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await first.down();
  await second.down();
  rmSync(directory, { recursive: true, force: true });
}
