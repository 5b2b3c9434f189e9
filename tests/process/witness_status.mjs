// What `status`, `top`, `doctor`, the metrics and the page's stream say about two data nodes and a witness.
//
//   node witness_status.mjs BINARY [--port N]
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { memberList, serveWords } from './cluster.mjs';
import { findingCodes } from './findings.mjs';
import { start, stopAll } from './start.mjs';
import { until } from './until.mjs';

const binary = resolve(process.argv[2]);
const firstPort = Number(process.argv[4] ?? 7600);
const directory = mkdtempSync(join(tmpdir(), 'fairlead-witness-status-'));
const nodes = ['db1', 'db2', 'w'].map((name, k) => ({ name, port: firstPort + 10 * k }));
const [db1, db2, witness] = nodes;
const PASSWORD = 'secret';

// All nodes get the options about clients and keys, as from a shared configuration file.
function serve(node) {
  const { name, port } = node;
  const options = { name, port, dir: name, web: true, members: memberList(nodes), segmentSize: '4MiB',
    passwordFile: 'password', maxmemory: '64MiB', reads: 'lease', zone: `zone-${name}` };
  node.job = start(binary, serveWords(options, ...(node === witness ? ['--witness'] : [])), { cwd: directory });
}

async function run(verb, ...words) {
  const login = ['--node', `127.0.0.1:${db1.port}`, '--password-file', 'password', '--timeout', '10s'];
  const job = start(binary, [verb, ...login, ...words], { cwd: directory });
  await job.ended;
  return job.output;
}

// Repeats the verb until its output has the pattern, and returns that output.
async function awaitOutput(verb, pattern) {
  let output = '';
  await until(`${verb} says ${pattern}`, async () => pattern.test((output = await run(verb))), {
    pauseMs: 200,
    explain: () => output,
  });
  return output;
}

const get = (node, path, options) => fetch(`http://127.0.0.1:${node.port + 2}${path}`, options);
const metricsOf = async (node) => (await get(node, '/metrics')).text();
const findingsOf = async () => findingCodes(await run('doctor', '-o', 'json'));

// The witness in the first view that the page of db1 gets.
async function witnessOnPage() {
  const authorization = `Basic ${Buffer.from(`default:${PASSWORD}`).toString('base64')}`;
  const { body } = await get(db1, '/live', { headers: { authorization } });
  let text = '';
  for await (const part of body) {
    const view = /event: view\ndata: (.*)\n/.exec((text += Buffer.from(part)));
    if (view) return JSON.parse(view[1]).nodes.find(({ name }) => name === witness.name);
  }
  assert.fail(`the stream has no view: ${text}`);
}

const awaitTolerance = (count) =>
  until(`the leader tolerates ${count} failures`, async () => {
    const texts = await Promise.all([db1, db2].filter(({ job }) => job.isRunning()).map(metricsOf));
    return texts.join('').includes(`\nfairlead_tolerated_failures ${count}\n`);
  });

async function aHealthyWitnessIsShownAndIsNoFinding() {
  const status = await awaitOutput('status', /^healthy: 3 of 3 up, tolerates 1 failure$/m);
  assert.match(status, /^w +- +zone-w +witness +\d+ +\d+ +\d+ +-( |$)/m);
  assert.doesNotMatch(status, /answers|the user default/);
  const json = JSON.parse(await run('status', '-o', 'json'));
  const shown = json.nodes.find(({ name }) => name === witness.name);
  assert.equal(json.witnesses, 1);
  assert.deepEqual([shown.witness, shown.answers, shown.listen, shown.applied], [true, true, null, null]);
  assert.match(await run('top'), /^w +witness +\d+ +\d+ +- +- +- +- /m);
  assert.deepEqual(await findingsOf(), ['FL4015']); // All nodes run on one machine.
}

async function aWitnessHasNoMetricsOfKeys() {
  const [ofData, ofWitness] = await Promise.all([db1, witness].map(metricsOf));
  assert.match(ofData, /^fairlead_witness 0$/m);
  assert.match(ofWitness, /^fairlead_witness 1$/m);
  for (const name of ['keys', 'memory_bytes', 'clients', 'backup_age_seconds', 'raft_applied_index']) {
    assert.ok(ofData.includes(`\nfairlead_${name} `), name);
    assert.ok(!ofWitness.includes(`\nfairlead_${name} `), name);
  }
  assert.doesNotMatch(ofWitness, /fault="witness"|^fairlead_damaged 1/m);
  const own = await (await get(witness, '/status.json')).json();
  assert.deepEqual([own.witness, own.keys, own.users], [true, undefined, undefined]);
  await awaitTolerance(1);
}

async function thePageShowsTheLogOfTheWitness() {
  assert.match(await run('cli', 'set', 'colour', 'green'), /OK/);
  const shown = await until('the page has the write in the log of the witness', async () => {
    const node = await witnessOnPage();
    return node.log.some(([, , text]) => text.includes('colour')) && node;
  });
  assert.deepEqual([shown.up, shown.witness, shown.keys], [true, true, []]);
  assert.match(await (await get(witness, '/')).text(), /This node is a witness/);
}

async function aWitnessThatHangsOrIsDownIsReported() {
  witness.job.child.kill('SIGSTOP');
  await awaitOutput('doctor', /problem: w does not answer/);
  await witness.job.stop();
  await awaitOutput('status', /witness, down[^]*degraded: 2 of 3 up, cannot tolerate a failure/);
  await awaitOutput('doctor', /start w with an empty directory and its usual settings, which include --witness/);
  await awaitTolerance(0);
  const shown = await witnessOnPage();
  assert.deepEqual([shown.up, shown.witness], [false, true]);
  serve(witness);
  await awaitOutput('status', /^healthy/m);
}

async function theLastDataVoterIsNamed() {
  await db2.job.stop();
  await awaitOutput('doctor', /db1 is the only data voter that works[^]*degraded: 2 of 3 up, cannot tolerate/);
  await awaitTolerance(0);
}

try {
  writeFileSync(join(directory, 'password'), `${PASSWORD}\n`);
  nodes.forEach(serve);
  for (const test of [
    aHealthyWitnessIsShownAndIsNoFinding,
    aWitnessHasNoMetricsOfKeys,
    thePageShowsTheLogOfTheWitness,
    aWitnessThatHangsOrIsDownIsReported,
    theLastDataVoterIsNamed,
  ]) {
    await test();
    console.log(`ok      ${test.name}`);
  }
} finally {
  await stopAll();
  rmSync(directory, { recursive: true });
}
