// state_feeds.mjs - the change feed in the model of state_model.mjs.
//
// `model.feed` is { start, records, delivered, lost }: the position before the first record; the records that follow
// it; how many of them the group "capture" has received; and positions that must be answered with COMPACTED.
// The feed has a database of its own.
import assert from 'node:assert/strict';

const DATABASE = 3;
const NAME = 'changes';

async function infoOf(client) {
  const list = await client.xinfo('STREAM', NAME);
  return (field) => list[list.indexOf(field) + 1];
}

async function begin(client, lost) {
  return { start: (await infoOf(client))('last-generated-id'), records: [], delivered: 0, lost };
}

// Creates the feed if the cluster has none, and its version has feeds. Returns whether there is one now.
async function maybeCreate(client, model) {
  if (model.feed) return true;
  const reply = await client.call('FEED', 'CREATE', NAME, 'PREFIX', 'watched/', 'VALUES')
    .catch((error) => error.message);
  if (reply !== 'OK') {
    assert.ok(reply.includes('unknown command'), reply);
    return false;
  }
  await client.xgroup('CREATE', NAME, 'capture', '$');
  model.feed = await begin(client, []);
  return true;
}

// Changes two keys in one transaction, and gives one record to the group.
export async function writeFeed(client, model) {
  await client.select(DATABASE);
  if (!(await maybeCreate(client, model))) return;
  const { feed, round } = model;
  await client.multi().set('watched/text', round).set('other', round).sadd('watched/set', round).exec();
  const revision = await client.call('REVISION', 'watched/text');
  const [[, added]] = await client.xread('STREAMS', NAME, feed.records.at(-1)?.[0] ?? feed.start);
  assert.deepEqual(added.map(([id, fields]) => [Number(id.split('-')[0]), fields.at(-1)]),
    [[revision, '1'], [revision, '0']]);
  assert.deepEqual(added.map(([, fields]) => fields.slice(0, -2).join(' ')).sort(),
    ['key watched/set op set type set', `key watched/text op set type string value ${round}`]);
  feed.records.push(...added);
  const [[, given]] = await client.xreadgroup('GROUP', 'capture', 'ann', 'COUNT', 1, 'STREAMS', NAME, '>');
  assert.deepEqual(given, [feed.records[feed.delivered++]]);
}

// After a restore or a recovery, the feed and its group are there, but no position is valid.
export async function expectNewEpoch(client, model) {
  const { start, records, lost } = model.feed;
  await client.select(DATABASE);
  await assert.rejects(client.xreadgroup('GROUP', 'capture', 'ann', 'STREAMS', NAME, '>'), /COMPACTED /);
  model.feed = await begin(client, [...lost, start, records.at(-1)[0]]);
  await client.xgroup('SETID', NAME, 'capture', model.feed.start);
}

export async function checkFeed(client, { feed }) {
  await client.select(DATABASE);
  assert.equal(await client.exists(NAME), feed ? 1 : 0);
  if (!feed) return;
  const reply = await client.xread('STREAMS', NAME, feed.start);
  assert.deepEqual(reply?.[0][1] ?? [], feed.records);
  assert.equal((await infoOf(client))('feed-prefix'), 'watched/');
  const [group] = await client.xinfo('GROUPS', NAME);
  assert.equal(group[group.indexOf('last-delivered-id') + 1], feed.records[feed.delivered - 1]?.[0] ?? feed.start);
  for (const id of feed.lost) await assert.rejects(client.xread('STREAMS', NAME, id), /COMPACTED /);
  await assert.rejects(client.del(NAME), /feed/);
}
