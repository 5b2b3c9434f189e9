// An entry that kills every node that applies it: fatal.mjs FAULTY_BINARY --port N
// The binary is fairlead_faulty (fatal_fault.c). The cluster is a local one with TLS and a password.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from './cluster.mjs';
import { until } from './until.mjs';

const binary = process.argv[2];
const port = Number(process.argv[process.argv.indexOf('--port') + 1]);
const root = mkdtempSync(join(tmpdir(), 'fairlead-fatal-'));
const directory = join(root, 'cluster');
const cluster = new Cluster({ binary, directory, size: 3, port });

// On a busy machine, the default timeouts may be too short. No command here waits for the end of this one.
const PATIENT = ['--timeout', '50s'];

const run = (verb, ...words) => cluster.command(verb, '--dir', directory, ...words);
const cli = async (...words) => (await cluster.must('cli', '--dir', directory, ...PATIENT, ...words)).trim();
const count = (name, text) => readFileSync(join(directory, name, 'log'), 'utf8').split(text).length - 1;

function secret(name) {
  writeFileSync(join(root, name), `${name}-secret\n`);
  return join(root, name);
}

// A thread of its own writes the log, so the status may be ahead of it.
const awaitLine = (name, text) => until(`"${text}" in the log of ${name}`, () => count(name, text) > 0);

async function expect(code, pattern, verb, ...words) {
  const result = await run(verb, ...words, ...PATIENT);
  const text = result.stdout + result.stderr;
  assert.match(text, pattern);
  assert.equal(result.code, code, text);
}

// Starts nodes that have died, as a service manager would, until these have stopped at an entry. Returns its index.
function supervise(names, beforeStart = () => {}) {
  return until('the nodes stop at the entry', async () => {
    const nodes = await cluster.status();
    const stopped = nodes.filter((node) => node.fatal > 0);
    if (names.every((name) => stopped.some((node) => node.name === name))) return stopped[0].fatal;
    const down = cluster.names.filter((name) => !nodes.some((node) => node.name === name && node.up));
    for (const name of down) {
      beforeStart(name);
      await run('start', name, '--timeout', '300ms');
    }
  }, cluster.waiting(120, 50));
}

async function expectEqualStates() {
  await cluster.settle();
  const hashes = [];
  const login = ['--tls-ca', join(directory, 'tls', 'ca.crt'), '--password-file', secret('admin')];
  for (const nodePort of cluster.ports)
    hashes.push(await cli('--node', `127.0.0.1:${nodePort}`, ...login, 'fairlead', 'hash'));
  assert.equal(new Set(hashes.map((hash) => /[0-9a-f]{16}/.exec(hash)[0])).size, 1, hashes.join('\n'));
}

async function skipsEverywhere() {
  await cli('set', 'before', '1');
  await cli('acl', 'setuser', 'app', 'on', '>app-secret', '~*', '+@all', '-fairlead|skip');
  await cli('acl', 'setuser', 'rescue', 'on', '>rescue-secret', '+fairlead');
  // The right that this entry would grant must not count when the nodes check who may skip it.
  await run('cli', ...PATIENT, 'acl', 'setuser', 'app', '+fairlead|skip', '&fatal-entry');
  const index = await supervise(cluster.names);
  for (const name of cluster.names) {
    assert.equal(readFileSync(join(directory, `${name}.deaths`)).length, 2);
    await awaitLine(name, `ended while applying entry ${index}`);
  }
  await awaitLine('n1', `fairlead skip ${index}`);
  assert.equal(count('n1', `fairlead skip ${index}`), 1);

  await expect(3, new RegExp(`acl setuser app.*\n.*skip ${index} --dir`, 'i'), 'status');
  await expect(5, new RegExp(`FL4028[^]*acl setuser app[^]*skip ${index} --dir`, 'i'), 'doctor');
  const refusal = await run('cli', ...PATIENT, 'get', 'before');
  assert.match(refusal.stdout + refusal.stderr, new RegExp(`skip ${index} --node \\S+ \\[FL3019\\]`));

  await expect(1, /no node has stopped at entry/, 'skip', String(index + 1), '--yes');
  await expect(1, /needs a terminal/, 'skip', String(index));
  await expect(1, /NOPERM/, 'skip', String(index), '--yes', '--user', 'app', '--password-file', secret('app'));
  await cluster.must('stop', 'n3', '--dir', directory);
  await expect(1, /applied on n3 \(no answer[^]*--force/, 'skip', String(index), '--yes');
  await expect(0, /all nodes skip it[^]*done/, 'skip', String(index), '--yes', '--force',
    '--user', 'rescue', '--password-file', secret('rescue'));
  await cluster.start('n3');
  assert.match(await cli('get', 'before'), /1/);
  assert.doesNotMatch(await cli('acl', 'list'), /fatal-entry/);
  await expectEqualStates();
}

async function copiesFromTheNodeThatSurvived() {
  await cluster.must('stop', 'n2', '--dir', directory);
  writeFileSync(join(directory, 'n2', 'immune'), '');
  await cluster.start('n2');
  await run('cli', ...PATIENT, 'set', 'fatal-entry', '2');
  const index = await supervise(['n1', 'n3']);
  await expect(0, /n2 applied it[^]*done/, 'skip', String(index), '--yes');
  assert.match(await cli('get', 'fatal-entry'), /2/);
  await expectEqualStates();
}

function loseSharedMemory(name) {
  const { dev, ino } = statSync(join(directory, name, 'crashes'), { bigint: true });
  rmSync(`/dev/shm/fairlead-${process.geteuid()}-${dev.toString(16)}-${ino.toString(16)}`, { force: true });
}

// Each process gets an empty /dev/shm, as in a new container.
async function survivesTheLossOfItsRecord() {
  await cluster.must('stop', 'n2', '--dir', directory);
  rmSync(join(directory, 'n2', 'immune'));
  await cluster.start('n2');
  await cluster.settle();
  await run('cli', ...PATIENT, 'set', 'fatal-entry', '3');
  const index = await supervise(cluster.names, loseSharedMemory);
  await expect(1, /may have applied it[^]*--force/, 'skip', String(index), '--yes');
  // A store into the mapped file then raises SIGBUS, as it does on a full file system that copies on write.
  truncateSync(join(directory, 'n1', 'crashes'));
  await expect(0, /done/, 'skip', String(index), '--yes', '--force');
  await cli('set', 'after', '1');
  await expectEqualStates();
}

try {
  await cluster.must('up', '3', '--port', String(port), '--dir', directory, '--tls', '--', '--election-timeout', '300',
    '--tls-clients', 'required', '--password-file', secret('admin'));
  await skipsEverywhere();
  await copiesFromTheNodeThatSurvived();
  await survivesTheLossOfItsRecord();
  console.log('ok: a fatal entry is skipped, or the state behind it is copied');
} finally {
  await cluster.down();
  rmSync(root, { recursive: true, force: true });
}
