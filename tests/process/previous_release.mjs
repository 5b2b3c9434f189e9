// previous_release.mjs BINARY OLD_BINARY - nodes of this version beside those of the previous release, whose program is
// OLD_BINARY. password_upgrade.mjs does the same for passwords.
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { Cluster, runLines } from './cluster.mjs';
import { FAIL_FAST, connect, withClient } from './connect.mjs';
import { LEVEL_FLOOR, LEVEL_MAX } from './levels.mjs';
import { needPackages } from './needs.mjs';
import { until } from './until.mjs';

const [binary, oldBinary] = process.argv.slice(2);
const PORT = 21300; // That of the samples in tests/formats.
const WRITES_PER_STEP = 20;

const call = (port, ...words) => withClient(port, FAIL_FAST, (client) => client.call(...words));
const statusOf = async (port) => JSON.parse(await call(port, 'FAIRLEAD', 'STATUS'));
const run = (cluster, ...words) => cluster.must(...words, '--dir', cluster.directory, '--timeout', '60s');

// A client of one node. It appends rising numbers to a list of its own, and never repeats one.
class Writer {
  acknowledged = [];
  isOver = false;

  constructor(port) {
    this.key = `list:${port}`;
    this.running = this.write(connect(port, { ...FAIL_FAST, retryStrategy: () => 20 }));
  }

  async write(client) {
    for (let number = 0; !this.isOver; number++, await sleep(5))
      await client.rpush(this.key, number).then(() => this.acknowledged.push(number), () => {});
    client.disconnect();
  }

  async awaitWrites() {
    const goal = this.acknowledged.length + WRITES_PER_STEP;
    await until(`${this.key} grows`, () => this.acknowledged.length >= goal);
  }

  async end() {
    this.isOver = true;
    await this.running;
  }

  async check(port) {
    const stored = (await call(port, 'LRANGE', this.key, 0, -1)).map(Number);
    const known = new Set(stored);
    assert.deepEqual(this.acknowledged.filter((number) => !known.has(number)), [], 'acknowledged writes are lost');
    assert.equal(known.size, stored.length, 'a write was applied twice');
  }
}

// `fairlead start` starts a node with its own program.
async function rollsForwardAndBack(current, previous) {
  await previous.up();
  const writers = current.ports.map((port) => new Writer(port));
  const awaitWrites = () => Promise.all(writers.map((writer) => writer.awaitWrites()));
  const expectLevel = async (level) => {
    await awaitWrites();
    for (const port of current.ports) assert.equal((await statusOf(port)).level, level);
  };
  // Each node leads after its restart, so that each version leads the other.
  const rollTo = async (cluster) => {
    const version = /\d+\.\d+\.\d+/.exec(await cluster.must('version'))[0];
    for (const [k, name] of cluster.names.entries()) {
      await run(cluster, 'stop', name);
      await run(cluster, 'start', name);
      assert.equal((await statusOf(cluster.ports[k])).version, version);
      await awaitWrites();
      await run(cluster, 'leader', 'move', name);
      await awaitWrites();
    }
    await run(cluster, 'snapshot'); // The other version starts from it.
    await expectLevel(LEVEL_FLOOR);
  };
  try {
    await expectLevel(LEVEL_FLOOR);
    for (const cluster of [current, previous, current]) await rollTo(cluster);
    await run(current, 'upgrade', 'finish');
    await expectLevel(LEVEL_MAX);
  } finally {
    await Promise.all(writers.map((writer) => writer.end()));
  }
  for (const writer of writers) for (const port of current.ports) await writer.check(port);
}

// An operator has begun to roll without finishing the last upgrade.
async function waitsBelowTheFloor(current, previous) {
  const sample = fileURLToPath(new URL(`../formats/level-${LEVEL_FLOOR - 1}/data.tar.xz`, import.meta.url));
  await runLines('tar', ['-xf', sample, '-C', join(current.directory, '..')]);
  const [oldPort, , newPort] = current.ports;
  await Promise.all(['n1', 'n2'].map((name) => run(previous, 'start', name)));
  await current.command('start', 'n3', '--dir', current.directory, '--timeout', '2s'); // It waits in vain.
  const log = () => readFileSync(join(current.directory, 'n3', 'log'), 'utf8');
  await until('n3 logs the remedy', () => /keeps the cluster at level.*fairlead upgrade finish/.test(log()));

  const { ready, faults, level } = await statusOf(newPort);
  assert.deepEqual({ ready, faults, level }, { ready: false, faults: 'below_floor', level: LEVEL_FLOOR - 1 });
  await assert.rejects(call(newPort, 'SET', 'too-early', 'x'));
  assert.equal(await call(oldPort, 'SET', 'at-the-old-level', 'x'), 'OK');

  await run(current, 'upgrade', 'finish');
  await until('n3 is ready', async () => (await statusOf(newPort)).ready);
  assert.equal(await call(newPort, 'SET', 'at-the-floor', 'x'), 'OK');
  assert.deepEqual(await call(newPort, 'MGET', 'too-early', 'at-the-old-level'), [null, 'x']);
  assert.equal((await statusOf(newPort)).level, LEVEL_FLOOR);
  const entries = await run(previous, 'log', '--last', '1000000');
  assert.match(entries, /at-the-old-level/);
  assert.doesNotMatch(entries, /too-early/);
}

if (!existsSync(oldBinary)) {
  console.log("skipped: the whole test, because the previous release is not in Git's history here");
  process.exit(77);
}
needPackages('xz-utils');
process.env.FAIRLEAD_UPGRADE = 'manual';
for (const scenario of [rollsForwardAndBack, waitsBelowTheFloor]) {
  const folder = mkdtempSync(join(tmpdir(), 'fairlead-previous-'));
  const [current, previous] = [binary, oldBinary].map((program) =>
    new Cluster({ binary: program, directory: join(folder, 'fairlead-data'), size: 3, port: PORT }));
  try {
    await scenario(current, previous);
    console.log(`ok: ${scenario.name}`);
  } catch (error) {
    console.log(`FAILED: ${scenario.name}: ${error.stack}`);
    process.exitCode = 1;
  } finally {
    await current.down();
    rmSync(folder, { recursive: true, force: true });
  }
}
