// rolling.mjs BINARY [--port PORT] - every node is stopped and started in turn while 20 clients write. No write's
// outcome is unknown, because a node that stops hands over and answers what it was asked.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Cluster } from './cluster.mjs';
import { start } from './start.mjs';

const SECONDS = 8;
const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 21700;
const directory = await mkdtemp(join(tmpdir(), 'fairlead-rolling-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port });

// Each node at least once, however long that takes, and for at least SECONDS; returns the names of the leaders.
async function roll(load) {
  const leaders = new Set();
  while (load.isRunning() && ((await cluster.leader())?.applied ?? 0) < 100); // It looks for the leader first.
  const end = Date.now() + SECONDS * 1000;
  for (let k = 0; k <= cluster.size || Date.now() < end; k++) {
    const name = cluster.names[k % cluster.size];
    leaders.add((await cluster.awaitLeader()).name);
    await cluster.must('stop', name, '--dir', cluster.directory);
    await cluster.start(name);
  }
  if (!load.isRunning()) throw new Error('the load ended early');
  return leaders;
}

try {
  await cluster.up();
  const words = ['-c', '20', '--for', '600', '--writes', '80', '--incr', '--timeout', '60s', '-o', 'json'];
  const load = start(binary, ['bench', '--dir', cluster.directory, ...words]);
  const leaders = await roll(load).finally(() => load.stop('SIGINT'));
  const { stdout, stderr } = load;
  if (stdout === '') throw new Error(`there was no load: ${stderr}`);
  const result = JSON.parse(stdout);
  const said = `${result.unknown} outcomes unknown; leaders: ${[...leaders].join(" ")}; ${JSON.stringify(result.errors)}`;
  if (result.unknown !== 0 || leaders.size < 2) throw new Error(said);
  console.log(`ok: ${said}`);
} catch (error) {
  console.log(`FAILED: ${error.message}`);
  process.exitCode = 1;
} finally {
  await cluster.down();
  await rm(directory, { recursive: true, force: true });
}
