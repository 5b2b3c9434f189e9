// state_nodes.mjs - runs the nodes a to e for state_paths.mjs and make_state.mjs, with the program that their first
// argument names. The ports are fixed, because the data in tests/states names them.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { connect } from './state_model.mjs';

const FIRST_PORT = 25500;
const binary = process.argv[2];

export const root = fileURLToPath(new URL('../../', import.meta.url));
export const directory = mkdtempSync(join(tmpdir(), 'fairlead-states-'));
export const run = promisify(execFile);
export const fairlead = async (...words) => (await run(binary, words, { timeout: 120000 })).stdout;

export const running = new Map(); // By name: the process.
export const portOf = (name) => FIRST_PORT + 10 * 'abcde'.indexOf(name);
export const addressOf = (name) => `127.0.0.1:${portOf(name)}`;
const peerOf = (name) => `127.0.0.1:${portOf(name) + 1}`;
export const dataOf = (name) => join(directory, name);
export const logOf = (name) => join(directory, `${name}.log`);
export const membersOf = (names) => [...names].map((name) => `${name}=${peerOf(name)}`).join(',');

export function start(name, ...options) {
  const log = openSync(logOf(name), 'a');
  const words = ['serve', '--name', name, '--dir', dataOf(name), '--listen', addressOf(name), '--peer', peerOf(name),
    '--web', 'off', '--busy-poll', 'off', '--segment-size', '256KiB', '--log', 'text', ...options];
  running.set(name, spawn(binary, words, { stdio: ['ignore', log, log] }));
}

export async function kill(names) {
  for (const name of names) {
    const child = running.get(name);
    running.delete(name);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }
}

export async function lose(names) {
  await kill(names);
  for (const name of names) rmSync(dataOf(name), { recursive: true });
}

export async function call(name, ...command) {
  const client = connect(portOf(name));
  try {
    return await client.call(...command);
  } finally {
    client.disconnect();
  }
}

export const statusOf = async (name) => JSON.parse(await call(name, 'FAIRLEAD', 'STATUS'));

export async function until(what, holds) {
  let last = 'no error';
  for (const end = Date.now() + 120000; Date.now() < end; await sleep(50)) {
    if (await holds().catch((error) => void (last = error.message))) return;
  }
  throw new Error(`waited in vain until ${what}: ${last}`);
}

// Until each running node takes writes.
export async function awaitServing() {
  for (const name of running.keys())
    await until(`${name} serves`, async () => (await call(name, 'DEL', 'none')) === 0);
}

export async function awaitVoters(count) {
  await until(`there are ${count} voters`, async () => {
    const { nodes } = JSON.parse(await fairlead('status', '--node', addressOf('a'), '-o', 'json'));
    return nodes.length === count && nodes.every((node) => node.up && node.kind === 'voter');
  });
}

function newestSnapshot(name) {
  const files = readdirSync(dataOf(name)).filter((file) => /^snapshot-[0-9a-f]+$/.test(file));
  return join(dataOf(name), files.sort().at(-1));
}

// All running nodes take a snapshot, and their files must be the same.
export async function snapshot() {
  const names = [...running.keys()];
  await until('all nodes have the same newest snapshot', async () => {
    const { applied } = await statusOf(names[0]);
    await fairlead('snapshot', '--node', addressOf(names[0]));
    const indexes = (await Promise.all(names.map(statusOf))).map((status) => status.snapshot);
    return indexes.every((index) => index > applied && index === indexes[0]);
  });
  const [first, ...others] = names.map((name) => readFileSync(newestSnapshot(name)));
  assert.ok(others.every((bytes) => bytes.equals(first)), 'the nodes have different states');
}

export function damageSnapshot(name) {
  const bytes = readFileSync(newestSnapshot(name));
  bytes[bytes.length >> 1] ^= 4;
  writeFileSync(newestSnapshot(name), bytes);
}

// Starts a, b and c as a new cluster with the data of a backup.
export async function restore(file) {
  await fairlead('backup', 'restore', file, '--dir', dataOf('a'), '--name', 'a', '--bootstrap', membersOf('abc'));
  for (const name of 'bc') renameSync(join(dataOf('a'), `member-${name}`), dataOf(name));
  for (const name of 'abc') start(name);
}
