// eviction_options.mjs BINARY --port BASE - the eviction policy of the command line takes effect when a majority of the
// voters runs with it, and no single node's options delete a cluster's keys. Clients write meanwhile.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { memberList } from './cluster.mjs';
import { Clients } from './login_clients.mjs';
import { runScenarios } from './login_site.mjs';

const KEY_COUNT = 3000;
const KEY_PATTERN = 'order:*';

const policyOf = (node) => node.setting(null, 'maxmemory-policy');

async function awaitPolicy(site, policy) {
  for (const node of site.serving) await node.waitUntil(`has ${policy}`, async () => await policyOf(node) === policy);
}

// A node that is ready would propose its options within a second.
async function expectLastingPolicy(site, policy) {
  await sleep(1000);
  for (const node of site.serving) assert.equal(await policyOf(node), policy, node.name);
}

// About 3 MB.
const fill = (node) =>
  node.ask(...Array.from({ length: KEY_COUNT }, (_, k) => `SET order:${k} ${'x'.repeat(1000)}`));

const countKeys = async (node) => Number.parseInt((await node.must(null, `KEYS ${KEY_PATTERN}`)).slice(1));

async function editingThePolicy(site) {
  const [n1, n2, n3] = site.voters;
  await site.startAll();
  const clients = await Clients.begin(site, null);
  const edit = () => ({ maxmemoryPolicy: 'allkeys-lru' });

  await clients.restart(n1, edit);
  await expectLastingPolicy(site, 'noeviction');
  await site.awaitDoctor(null, /node-1 has the option maxmemory-policy allkeys-lru/);
  await clients.restart(n2, edit);
  await awaitPolicy(site, 'allkeys-lru');

  await n3.must(null, 'CONFIG SET maxmemory-policy volatile-ttl');
  await clients.restart(n3, edit);
  await clients.restart(n1);
  await expectLastingPolicy(site, 'volatile-ttl');
  await clients.end();
}

// With the learner, two of the four members have the options of a cache.
async function learnerWithTheOptionsOfACache(site) {
  const [n1, , , learner] = site.all;
  n1.options.maxmemoryPolicy = 'allkeys-lru';
  await site.startAll();
  await fill(n1);
  const clients = await Clients.begin(site, null);
  learner.isAvoided = true; // It is full, so it refuses writes.
  learner.launch({ members: memberList(site.all), learner: '', maxmemory: '1mb', maxmemoryPolicy: 'allkeys-lru' });
  await learner.awaitReady();
  await expectLastingPolicy(site, 'noeviction');
  assert.equal(await policyOf(learner), 'noeviction');
  for (const node of site.all) assert.equal(await countKeys(node), KEY_COUNT, node.name);
  await clients.end();
}

// `maxmemory` is each node's own setting, so it needs no majority.
async function editingMaxmemory(site) {
  const [n1, n2, n3] = site.voters;
  site.options = { ...site.options, maxmemory: '100mb', maxmemoryPolicy: 'allkeys-lru' };
  await site.startAll();
  await awaitPolicy(site, 'allkeys-lru');
  await fill(n1);
  const clients = await Clients.begin(site, null);

  await clients.restart(n2, () => ({ maxmemory: '200mb' }));
  const limits = await Promise.all(site.voters.map((node) => node.setting(null, 'maxmemory')));
  assert.deepEqual(limits.map((bytes) => bytes / 2 ** 20), [100, 200, 100]);

  // An operator who ends the evictions may lower the limit in the same edit. The node must not evict by the old policy.
  n3.isAvoided = true;
  await clients.restart(n3, () => ({ maxmemory: '1mb', maxmemoryPolicy: 'noeviction' }));
  await expectLastingPolicy(site, 'allkeys-lru');
  assert.equal(await countKeys(n1), KEY_COUNT);

  // Under an evicting policy, the lowest limit decides.
  await clients.restart(n3, () => ({ maxmemoryPolicy: 'allkeys-lru' }));
  await n1.waitUntil('has evicted keys', async () => await countKeys(n1) < KEY_COUNT / 2);
  await clients.end();
}

await runScenarios(editingThePolicy, learnerWithTheOptionsOfACache, editingMaxmemory);
