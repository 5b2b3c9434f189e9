// What `fairlead events -f` tells while nodes of a real cluster are killed and come back, and what `fairlead doctor`
// finds.
//
//   node story.mjs BINARY [--port 21700]
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Cluster } from './cluster.mjs';
import { connectOnce } from './connect.mjs';
import { findingCodes } from './findings.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 21700;
const directory = join(mkdtempSync(join(tmpdir(), 'fairlead-story-')), 'data');
const cluster = new Cluster({ binary, directory, size: 3, port });

// Everything that was told so far, an object each.
function follow() {
  const told = [];
  const { child } = start(binary, ['events', '-f', '-o', 'json', '--dir', directory]);
  let rest = '';
  child.stdout.on('data', (data) => {
    const lines = (rest + data).split('\n');
    rest = lines.pop();
    for (const line of lines) told.push(JSON.parse(line));
  });
  return { told, stop: () => child.kill() };
}

async function kill(name) {
  process.kill((await cluster.node(name)).pid, 'SIGKILL');
}

async function doctor() {
  const { code, stdout } = await cluster.command('doctor', '--dir', directory, '-o', 'json');
  return { code, codes: findingCodes(stdout) };
}

// The leader takes entries that nobody else has, and dies; the others go on without it. Returns its name.
async function partLogs() {
  const { name } = await cluster.awaitLeader();
  const others = cluster.names.filter((one) => one !== name);
  const client = await connectOnce(cluster.ports[cluster.names.indexOf(name)]);
  const nodes = await cluster.settle();
  for (const node of nodes) if (node.name !== name) process.kill(node.pid, 'SIGKILL');
  for (let k = 0; k < 3; k++) client.set(`lost${k}`, k).catch(() => {});
  const hasWritten = (node) => node.role !== 'leader' || node.durable > nodes[0].last;
  await until('an entry that only the leader has', async () => hasWritten(await cluster.node(name)));
  await kill(name);
  client.disconnect();
  for (const one of others) await cluster.start(one);
  return name;
}

// In each life of its process a node counts its events from 1.
function checkNumbers(told, name) {
  const numbers = told.filter((one) => one.node === name && one.sequence).map((one) => one.sequence);
  for (let k = 1; k < numbers.length; k++)
    assert.ok(numbers[k] === 1 || numbers[k] === numbers[k - 1] + 1, `${name}: event ${numbers[k]} in its turn`);
}

async function main() {
  await cluster.up();
  assert.deepEqual((await doctor()).codes, ['FL4015']); // All nodes run on one machine.
  const { told, stop } = follow();
  const of = (event, node) => told.filter((one) => one.event === event && one.node === node);
  await until('three nodes that are ready', () => cluster.names.every((name) => of('ready', name).length > 0));
  let name;
  // A leader whose disk stalls at that moment may step down before it takes anything: then again.
  for (let tries = 0; tries < 5 && (!name || of('truncated', name).length === 0); tries++) {
    name = await partLogs();
    await until(`that ${name} is silent`, () => of('silent', name).length > 0);
    const found = await doctor();
    assert.equal(found.code, 5);
    assert.ok(found.codes.includes('FL4001'));
    const readyBefore = of('ready', name).length;
    await cluster.start(name);
    await until(`that ${name} is ready again`, () => of('ready', name).length > readyBefore);
  }
  const isRepair = (one) =>
    one.event === 'repaired' && one.peer === name && one.index === of('truncated', name)[0]?.index;
  await until(`the repair of ${name}`, () => told.some(isRepair));
  await until('the restarts of all nodes', () => cluster.names.every((one) => of('opened', one).length >= 2));
  stop();
  const cuts = of('truncated', name);
  assert.equal(cuts.length, 1);
  assert.equal(told.filter(isRepair).length, 1);
  assert.ok(cuts[0].entries <= 3);
  for (const one of cluster.names) checkNumbers(told, one);
}

try {
  await main();
  console.log('story: told as it was');
} finally {
  await cluster.down();
  rmSync(join(directory, '..'), { recursive: true, force: true });
}
