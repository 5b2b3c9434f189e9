// state_streams.mjs - the row of streams in the table TYPES of state_model.mjs.
//
// A value is { ids, pending, added, deleted, delivered }, with entry n under the ID n-0. The group "workers" has
// received the entries up to `delivered`; `pending` lists [n, consumer, deliveries]. The group "late" has read nothing.

const CREATE = `local key, count = KEYS[1], tonumber(ARGV[1])
  redis.call('xgroup', 'create', key, 'workers', 0, 'mkstream')
  redis.call('xgroup', 'create', key, 'late', 0)
  redis.call('xgroup', 'createconsumer', key, 'late', 'unused')
  for n = 1, count do redis.call('xadd', key, n, n % 3 == 0 and 'other' or 'job', string.rep('x', n % 40)) end
  if count > 0 then redis.call('xreadgroup', 'group', 'workers', 'ann', 'count', count / 2, 'streams', key, '>') end`;

const idOf = (n) => `${n}-0`;
const entryOf = (n) => [idOf(n), [n % 3 === 0 ? 'other' : 'job', 'x'.repeat(n % 40)]];
const upTo = (count) => Array.from({ length: count }, (_, k) => k + 1);
const valueOf = (count) => ({
  ids: upTo(count), pending: upTo(count / 2).map((n) => [n, 'ann', 1]), added: count, deleted: 0, delivered: count / 2,
});

// Times differ from run to run, so scripts pick the other parts of the replies of XPENDING and XINFO.
const PENDING = `local list = redis.call('xpending', KEYS[1], 'workers', '-', '+', 10000, unpack(ARGV))
  for _, entry in ipairs(list) do table.remove(entry, 3) end return list`;
const COUNTERS = `local stream, groups = redis.call('xinfo', 'stream', KEYS[1]), redis.call('xinfo', 'groups', KEYS[1])
  return {stream[8], stream[10], stream[12], groups[1][2], groups[1][4], groups[1][8], groups[2][2], groups[2][8]}`;

function lookups(key, { ids, pending, added, deleted, delivered }) {
  const shown = pending.map(([n, ...rest]) => [idOf(n), ...rest]);
  return [
    [['XRANGE', key, '-', '+'], ids.map(entryOf)],
    ...ids.filter((n) => n % 10 === 0).map((n) => [['XRANGE', key, n, n], [entryOf(n)]]),
    [['EVAL_RO', PENDING, 1, key], shown],
    [['EVAL_RO', PENDING, 1, key, 'bob'], shown.filter(([, consumer]) => consumer === 'bob')],
    [['EVAL_RO', COUNTERS, 1, key], [idOf(added), idOf(deleted), added, 'late', 1, '0-0', 'workers', idOf(delivered)]],
  ];
}

// Adds two entries, delivers one twice, and deletes the newest. A pending entry is trimmed, and stays pending.
async function change(expectAll, client, key, value) {
  const [kept, deleted] = [value.added + 1, value.added + 2];
  const ids = [...value.ids, kept];
  const next = ids.find((n) => n > value.delivered);
  const pending = [...value.pending, [next, 'bob', 2]];
  const trimmed = ids[0] + (ids.length > 1 ? 2 : 1);
  await expectAll(client, [
    ...[kept, deleted].map((n) => [['XADD', key, idOf(n), ...entryOf(n)[1]], idOf(n)]),
    [['XDEL', key, deleted], 1],
    [['XREADGROUP', 'GROUP', 'workers', 'ann', 'COUNT', 1, 'STREAMS', key, '>'], [[key, [entryOf(next)]]]],
    [['XCLAIM', key, 'workers', 'bob', 0, next], [entryOf(next)]],
    [['XACK', key, 'workers', pending[0][0]], 1],
    [['XTRIM', key, 'MINID', trimmed]],
  ]);
  return { ids: ids.filter((n) => n >= trimmed), pending: pending.slice(1), added: deleted, deleted, delivered: next };
}

export const streamType = (expectAll, largeCount) => ({
  groups: ['stream'],
  forms: { large: valueOf(largeCount), 'large empty': valueOf(0) },
  create: (key, value) => ['EVAL', CREATE, 1, key, value.added],
  lookups,
  change: (client, key, value) => change(expectAll, client, key, value),
});
