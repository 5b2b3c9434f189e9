// state_paths.mjs BINARY - sends one state that has everything in it along every path that a state can
// take. After each path, every node must agree with a model (state_model.mjs), before and after each value is written
// to. Those writes also make sure that the next path begins with entries after the last snapshot.
//
// A new type, form, snapshot section or command line verb fails this test until it has its place in the tables.
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';

import { LEVEL_FLOOR } from './levels.mjs';
import { needPackages } from './needs.mjs';
import {
  SECTIONS, TYPES, addAllButKeys, beginEpoch, check, dumpAndRestore, fill, takeFencingToken, write,
} from './state_model.mjs';
import {
  addressOf, awaitServing, awaitVoters, call, damageSnapshot, dataOf, directory, fairlead, kill, logOf, lose,
  membersOf, portOf, restore, root, run, running, snapshot, startNode, statusOf,
} from './state_nodes.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

needPackages('xz-utils');

// ------------------------------------------------------------------------------------------------------------ paths

let model;

async function joinOthers(names) {
  for (const name of names) startNode(name, '--join', addressOf('a'));
  await awaitVoters(running.size);
}

// The keys move to a new cluster of one node, which then takes the place of the old cluster.
async function copyKeys(to, copy) {
  startNode(to, '--bootstrap', membersOf(to), '--cluster-id', `${to}e`.repeat(16));
  await awaitServing();
  await copy();
  await lose([...running.keys()].filter((name) => name !== to));
  await addAllButKeys(portOf(to), model);
}

// As `redis-cli --pipe` does.
async function pipe(commands, port) {
  const socket = createConnection(port, '127.0.0.1').setEncoding('latin1');
  let replies = '';
  socket.write(Buffer.concat([commands, Buffer.from('QUIT\r\n')]));
  for await (const part of socket) replies += part;
  assert.doesNotMatch(replies, /^-/m);
}

// What an earlier release left behind: make_state.mjs.
async function upgradeFrom(archive) {
  await lose([...running.keys()]);
  for (const name of 'abc') rmSync(logOf(name));
  await run('tar', ['-xf', join(root, 'tests/states', archive), '-C', directory]);
  model = JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8'));
  for (const name of 'abc') startNode(name, '--upgrade', 'manual');
  await awaitServing();
  assert.equal((await statusOf('a')).level, LEVEL_FLOOR, 'a higher level waits until the upgrade is finished');
}

async function finishUpgrade() {
  await fairlead('upgrade', 'finish', '--node', addressOf('a'), '--timeout', '60s');
}

// In the order in which they are taken; `verbs` are those of the command line that take the path.
const PATHS = {
  restart: {
    verbs: ['serve', 'start', 'up'],
    async take() {
      await kill('abc');
      for (const name of 'abc') startNode(name);
    },
  },
  'snapshot transfer': {
    verbs: ['snapshot'],
    async take() {
      const { last } = await statusOf('c');
      await kill('c');
      await awaitServing();
      for (const name of 'ab') {
        await until(`${name} has compacted its log`, async () => {
          await call(name, 'SET', 'deleted', 'x'.repeat(150000));
          await call(name, 'DEL', 'deleted');
          await call(name, 'SAVE');
          return (await statusOf(name)).compacted > last + 10;
        }, DESPITE_ERRORS);
      }
      await write(portOf('a'), model);
      startNode('c');
      await awaitServing();
      assert.match(readFileSync(logOf('c'), 'utf8'), /gets the snapshot/);
    },
  },
  join: { verbs: ['member add'], take: () => joinOthers('d') },
  replace: {
    verbs: ['member replace', 'member remove'],
    async take() {
      await lose('b');
      await awaitServing();
      startNode('b', '--join', addressOf('a'), '--replace');
      await awaitServing();
      await awaitVoters(4);
      await fairlead('member', 'remove', 'd', '--node', addressOf('a'), '--timeout', '60s');
      await lose('d');
    },
  },
  repair: {
    verbs: [],
    async take() {
      await kill('b');
      damageSnapshot('b');
      startNode('b');
    },
  },
  'backup and restore': {
    verbs: ['backup save', 'backup restore'],
    async take() {
      const file = join(directory, 'state.backup');
      await fairlead('backup', 'save', file, '--node', addressOf('b'), '--timeout', '60s');
      for (let k = 0; k < 20; k++) await takeFencingToken(portOf('a'), model); // The backup knows none of these.
      await lose('abc');
      await restore(file);
      await awaitServing();
      await beginEpoch(portOf('b'), model);
    },
  },
  recover: {
    verbs: ['recover'],
    async take() {
      const { commit } = await statusOf('a');
      await until('a has all entries on its disk', async () => (await statusOf('a')).durable >= commit, DESPITE_ERRORS);
      await kill('a');
      await awaitServing();
      for (let k = 0; k < 20; k++) await takeFencingToken(portOf('b'), model); // The survivor knows none of these.
      await lose('bc');
      await fairlead('recover', '--dir', dataOf('a'), '--yes');
      startNode('a');
      await awaitServing();
      await joinOthers('bc');
      await beginEpoch(portOf('c'), model);
    },
  },
  'DUMP and RESTORE': {
    verbs: [],
    take: () => copyKeys('d', () => dumpAndRestore(portOf('a'), portOf('d'), model)),
  },
  import: {
    verbs: ['import'],
    async take() {
      await copyKeys('e', () => fairlead('import', addressOf('d'), '--node', addressOf('e')));
      for (const key of model.keys) key.expiry = key.expiry === 'date' ? 'ttl' : key.expiry; // As Redis 5 tells them.
    },
  },
  'export as commands': {
    verbs: ['export'],
    async take() {
      const file = join(directory, 'state.resp');
      await fairlead('export', file, '--resp', '--node', addressOf('e'), '--timeout', '60s');
      await copyKeys('d', () => pipe(readFileSync(file), portOf('d')));
    },
  },
  'export and import of an RDB file': {
    verbs: [],
    async take() {
      const file = join(directory, 'state.rdb');
      const needsCommands = (key) => key.name.includes('expiring'); // RDB version 10 has no deadlines of fields.
      for (const { name, database } of model.keys.filter(needsCommands))
        await call('d', 'EVAL', "redis.call('SELECT', ARGV[1]) redis.call('DEL', KEYS[1])", 1, name, database);
      model.keys = model.keys.filter((key) => !needsCommands(key));
      await fairlead('export', file, '--node', addressOf('d'), '--timeout', '60s');
      await copyKeys('e', () => fairlead('import', file, '--node', addressOf('e')));
    },
  },
  'start on the data of release 2': { verbs: [], take: () => upgradeFrom('2.tar.xz') },
  upgrade: { verbs: ['upgrade'], take: finishUpgrade },
  'upgrade of a cluster that release 2 has restored': {
    verbs: [],
    take: () => upgradeFrom('2-restored.tar.xz'),
  },
  'upgrade of a restored cluster whose nodes differ': {
    verbs: [],
    async take() {
      await upgradeFrom('2-diverged.tar.xz');
      const agrees = (name) => readFileSync(logOf(name), 'utf8').includes('all nodes have the same data');
      await until('the nodes agree', async () => [...'abc'].every(agrees), DESPITE_ERRORS);
    },
  },
  'start on the data of 0.2.0': { verbs: [], take: () => upgradeFrom('level-10.tar.xz') },
  'upgrade from 0.2.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.3.0': { verbs: [], take: () => upgradeFrom('level-11.tar.xz') },
  'upgrade from 0.3.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.4.0': { verbs: [], take: () => upgradeFrom('level-12.tar.xz') },
  'upgrade from 0.4.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.5.0': { verbs: [], take: () => upgradeFrom('level-13.tar.xz') },
  'upgrade from 0.5.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.6.0': { verbs: [], take: () => upgradeFrom('level-14.tar.xz') },
  'upgrade from 0.6.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.8.0': { verbs: [], take: () => upgradeFrom('level-15.tar.xz') },
  'upgrade from 0.8.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.9.0': { verbs: [], take: () => upgradeFrom('level-16.tar.xz') },
  'upgrade from 0.9.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.10.0': { verbs: [], take: () => upgradeFrom('level-17.tar.xz') },
  'upgrade from 0.10.0': { verbs: [], take: finishUpgrade },
  'start on the data of 0.11.0': { verbs: [], take: () => upgradeFrom('level-18.tar.xz') },
  'upgrade from 0.11.0': { verbs: [], take: finishUpgrade },
};

// ----------------------------------------------------------------------------------- nothing stays out of the tables

const VERBS_WITHOUT_PATH = ['down', 'stop', 'learn', 'cli', 'bench', 'status', 'top', 'log', 'events', 'doctor',
  'member list', 'leader', 'drain', 'skip', 'backup show', 'backup verify', 'tls init', 'sim fuzz', 'sim replay',
  'sim run', 'sim shrink', 'sim explore', 'explain', 'config', 'completion', 'version', 'help',
  'reset-password', 'watch', 'member keep'];
const GROUPS_WITHOUT_TYPE = ['cluster', 'connection', 'fairlead', 'generic', 'pubsub', 'scripting', 'sentinel',
  'server', 'transactions'];

function constantsIn(file, prefix) {
  const text = readFileSync(join(root, 'src/keyspace/store', file), 'utf8');
  const found = text.matchAll(new RegExp(`${prefix}(\\w+) = `, 'g'));
  return Array.from(found, ([, name]) => name.toLowerCase());
}

function expectSame(what, found, listed) {
  assert.deepEqual([...new Set(found)].sort(), [...new Set(listed)].sort(), `the tables do not list these ${what}`);
}

async function checkTables() {
  const verbs = (await fairlead('--help')).split('\nThe options')[0].matchAll(/^ {2}([a-z-]+(?: [a-z]+(?= ))?)/gm);
  expectSame('verbs', Array.from(verbs, ([, verb]) => verb),
    [...Object.values(PATHS).flatMap((path) => path.verbs), ...VERBS_WITHOUT_PATH]);
  const documents = (await call('a', 'COMMAND', 'DOCS')).filter(Array.isArray);
  expectSame('command groups', documents.map((fields) => fields[fields.indexOf('group') + 1]),
    [...Object.values(TYPES).flatMap((type) => type.groups), ...GROUPS_WITHOUT_TYPE]);
  expectSame('forms', constantsIn('type.h', 'FL__FORM_'),
    Object.values(TYPES).flatMap((type) => Object.keys(type.forms).map((form) => form.split(' ')[0])));
  expectSame('snapshot sections', constantsIn('snapshot_format.h', 'FL__SECTION_'), Object.keys(SECTIONS));
}

// ------------------------------------------------------------------------------------------------------------- main

async function checkAndWrite() {
  const names = [...running.keys()];
  await awaitServing();
  for (const name of names) await check(portOf(name), model);
  await write(portOf(names.at(-1)), model);
  await snapshot();
  await write(portOf(names[0]), model);
  for (const name of names) await check(portOf(name), model);
}

let path = 'the first start';
try {
  for (const name of 'abc') startNode(name, '--bootstrap', membersOf('abc'), '--cluster-id', 'ab'.repeat(16));
  await awaitServing();
  await checkTables();
  model = await fill(portOf('a'));
  await checkAndWrite();
  for (path of Object.keys(PATHS)) {
    await PATHS[path].take();
    await checkAndWrite();
    console.log(`ok: ${path}: ${model.keys.length} keys on ${running.size} node(s)`);
  }
} catch (error) {
  console.log(`FAILED: ${path}: ${error.stack}`);
  for (const name of running.keys()) console.log(readFileSync(logOf(name), 'utf8').slice(-1500));
  process.exitCode = 1;
} finally {
  await kill([...running.keys()]);
  rmSync(directory, { recursive: true, force: true });
}
