// archive_embedded.mjs BINARY REPLICA_KV SHARDS QUEUE [--port N] [--show]
//
// Archives of programs that embed the library: a replica through a switch of releases, and one group of many. A state
// on disk is refused. The three programs are those of examples/.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';

import { firstPort, PATIENT, programs, Site } from './archive_site.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const site = new Site();
const [kv, shards, queue] = programs.slice(1).map((program) => resolve(program));
const peer = (k) => `127.0.0.1:${firstPort + 2 * k}`;
const admin = (k) => `127.0.0.1:${firstPort + 2 * k + 1}`;

function launch(program, ...words) {
  const job = start(program, words, { cwd: site.directory, stdin: 'pipe' });
  job.child.stdin.on('error', () => {}); // It may end with input pending.
  site.nodes.push(Object.assign(job, { line: words.join(' ') }));
  return job;
}

// Sends a line, and resolves to the line that answers it.
async function ask(job, line) {
  const from = job.stdout.length;
  job.child.stdin.write(`${line}\n`);
  return (await until(`an answer to ${line}`, () => /.*(?=\n)/.exec(job.stdout.slice(from)), site.waiting))[0];
}

async function finish(job) {
  job.child.stdin.end();
  assert.equal(await job.ended, 0, job.output);
}

async function momentOf(words) {
  const { nodes } = JSON.parse((await site.run(`fairlead status ${words} -o json ${PATIENT}`)).stdout);
  return { before: Math.max(...nodes.map(({ applied }) => applied ?? 0)) + 1 };
}

const startKv = (directory, release, k = 0) =>
  launch(kv, '--admin', admin(k), '--release', release, directory, 'n1', `n1=${peer(k)}`);

async function restoreKv(source, { before }) {
  const directory = `copy-${++site.copyCount}`;
  const words = `backup restore ${source} --before ${before} --dir ${directory} --bootstrap n1=${peer(1)}`;
  await site.expect(words, 0, /start +that program as n1/);
  return directory;
}

async function expectValue(directory, release, value) {
  const copy = startKv(directory, release, 1);
  assert.match(await ask(copy, 'get key'), new RegExp(`${value}$`), copy.stderr);
  await finish(copy);
}

async function replica() {
  let member = startKv('kv', 'one');
  const set = async (value) => {
    assert.equal(await ask(member, `set key ${value}`), 'ok');
    const moment = await momentOf(`--node ${admin(0)}`);
    await site.covers('archive', moment);
    return moment;
  };
  assert.equal(await ask(member, 'set key zero'), 'ok');
  const archiver = await site.archive('archive', `--node ${admin(0)} ${PATIENT}`);
  await site.saved(archiver);
  const first = await set('first');
  await set('second');
  await finish(member);
  member = startKv('kv', 'two');
  await ask(member, 'get key');
  await site.says(archiver, /a switch of releases/);
  await site.saved(archiver, 2);
  const third = await set('third');
  await set('fourth');
  await site.end(archiver);
  await finish(member);

  await site.expect('backup verify archive', 0);
  await expectValue(await restoreKv('archive', first), 'one', 'first');
  for (const source of ['archive', 'kv']) await expectValue(await restoreKv(source, third), 'two', 'third');
  await site.expect('up --restore archive --dir refused', 1, /belongs to a program that embeds the library/);
  await site.expect('backup restore archive --dir refused -- --web off', 2, /options of `serve` do not apply/);

  // The later release must not run the writes of the earlier one. The right build then still has them all.
  const directory = await restoreKv('archive', first);
  const wrong = startKv(directory, 'two', 1);
  wrong.child.stdin.write('get key\n');
  await site.says(wrong, /stands by with the build two.*Start one member once with the previous build \(one\)/);
  await wrong.stop();
  assert.equal(wrong.stdout, '');
  await expectValue(directory, 'one', 'first');
}

async function group() {
  const NUMBERS = [1, 2, 3, 4, 5], addresses = NUMBERS.map((k) => peer(10 + k));
  const startShard = (k, ...options) => launch(shards, ...options, '--admin', admin(10 + k), `p${k}`, k, ...addresses);
  const hashOf = (text) => [...text].reduce((hash, byte) => Math.imul(hash ^ byte.charCodeAt(0), 16777619), 2166136261);
  const key = Array.from({ length: 1000 }, (_, k) => `key-${k}`).find((name) => (hashOf(name) & 63) === 0);
  const where = `--node ${admin(11)} --group 0`;
  const processes = NUMBERS.map((k) => startShard(k, '--create'));
  const set = async (value) => {
    const isSet = async (job) => await ask(job, `set ${key} ${value}`) === `ok ${key}`;
    await until('a write', async () => await isSet(processes[0]) || await isSet(processes[1]) || isSet(processes[2]));
    return momentOf(where);
  };
  await set('zero');
  const archiver = await site.archive('group', `${where} ${PATIENT}`);
  await site.saved(archiver);
  const good = await set('good');
  await site.covers('group', await set('bad'));
  await site.end(archiver);
  await processes[1].stop();
  await site.refuses('p2/group-0', '', /belongs to a group that was not closed/);
  await finish(processes[0]);
  await site.killAll();
  await site.expect('backup restore group --dir refused', 2, /choose one of them with --name/);
  await site.must('mv p1 old');
  for (const source of ['group', 'old/group-0']) {
    mkdirSync(site.path('p1'));
    await site.expect(`backup restore ${source} --before ${good.before} --dir p1/group-0 --name p1`, 0);
    const job = startShard(1);
    const read = async () => /^(value|missing) .*/.exec(await ask(job, `get ${key}`));
    assert.equal((await until('the restored group', read))[0], `value ${key} good`);
    await job.stop();
    site.remove('p1');
  }
}

async function stateOnDisk() {
  const job = launch(queue, '--admin', admin(20), 'queue', 1, peer(20));
  assert.equal(await ask(job, 'job'), 'added job');
  await site.expect(`backup save --into on-disk --follow --node ${admin(20)} ${PATIENT}`, 1, /keeps its state on disk/);
  await site.expect(`snapshot --node ${admin(20)} ${PATIENT}`, 0);
  await finish(job);
  await site.refuses('queue', '', /state on disk/);
}

await site.perform(replica, group, stateOnDisk);
