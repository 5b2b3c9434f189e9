// state_model.mjs - a state with everything that Fairlead can store, and a model of it in plain JSON.
//
// fill() creates the state, write() changes each of its values, and check() compares a node with the model. Elements
// are looked up by name: a value whose elements are all there, but in the wrong places, passes any comparison of
// HGETALL or SMEMBERS.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { FAIL_FAST, withClient } from './connect.mjs';
import { checkFeed, expectNewEpoch, writeFeed } from './state_feeds.mjs';
import { streamType } from './state_streams.mjs';

const DATE_MS = 4102444800000; // 2100-01-01
const TTL_MS = 2e12;
const EXPIRIES = { never: ['PERSIST'], date: ['PEXPIREAT', DATE_MS], ttl: ['PEXPIRE', TTL_MS] };
const HOUR_MS = 3600000;
const DATABASES = [0, 9];
const LARGE = 600;

// Its result depends on the order of a large hash's fields, and it writes: a replay must remove the same field.
const SCRIPT = "local f = redis.call('hkeys', KEYS[1])[2] redis.call('hdel', KEYS[1], f) return f";
const SCRIPT_SHA = createHash('sha1').update(SCRIPT).digest('hex');

// 1 if a HyperLogLog's estimate is within 3 % of a count.
const libraryOf = (round) => `#!lua name=rounds
redis.register_function{function_name='round', flags={'no-writes'}, callback=function() return ${round} end}`;
const ESTIMATE_SCRIPT = "return math.abs(redis.call('pfcount', KEYS[1]) / ARGV[1] - 1) < 0.03";

// For each field 1 if it got TTL_MS to live within the last ARGV[1] milliseconds, and -1 if it has no expiry.
const EXPIRING_SCRIPT = `local left = redis.call('hpttl', KEYS[1], 'fields', #ARGV - 1, unpack(ARGV, 2))
  for k, ms in ipairs(left) do
    if ms > ${TTL_MS - HOUR_MS} - ARGV[1] and ms < ${TTL_MS + HOUR_MS} then left[k] = 1 end
  end
  return left`;

const range = (count) => Array.from({ length: count }, (_, k) => k);
const word = (k) => `w${k}:${'x'.repeat(k % 20)}`;

// Sends commands as one pipeline. Each item is [command, expected reply]; without the second, any reply will do.
async function expectAll(client, items) {
  const replies = await client.pipeline(items.map(([[name, ...args]]) => ['call', name, ...args])).exec();
  items.forEach(([command, expected], k) => {
    const [error, reply] = replies[k];
    const shown = command.join(' ').slice(0, 100);
    if (error) throw new Error(`${shown}: ${error.message}`);
    if (expected !== undefined && !client.takesAnyReply)
      assert.deepEqual(reply, expected, `${shown}: ${String(reply).slice(0, 100)}`);
  });
}

// For each type: the command group that serves it; a value in each form (by the names in enum fl__form); how to
// create it; the lookups that check it; and a change, which returns the new value of the model.
export const TYPES = {
  string: {
    groups: ['string', 'bitmap'],
    forms: { plain: 'h\u00e9llo \u0000 world', 'plain number': '-42', 'plain large': 'large '.repeat(20000) },
    create: (key, value) => ['SET', key, value],
    lookups: (key, value) => [[['GET', key], value]],
    async change(client, key, value) {
      await expectAll(client, [[['APPEND', key, '7'], Buffer.byteLength(value) + 1]]);
      return `${value}7`;
    },
  },
  list: {
    groups: ['list'],
    forms: { packed: range(20).map(word), large: range(LARGE).map(word) },
    create: (key, value) => ['RPUSH', key, ...value],
    lookups: (key, value) => [[['LLEN', key], value.length], ...value.map((item, k) => [['LINDEX', key, k], item])],
    async change(client, key, value, round) {
      await expectAll(client, [[['BLPOP', key, 0], [key, value[0]]], [['RPUSH', key, `new${round}`], value.length]]);
      return [...value.slice(1), `new${round}`];
    },
  },
  set: {
    groups: ['set'],
    forms: { numbers: range(50).map(String), packed: range(20).map(word), large: range(LARGE).map(word) },
    create: (key, value) => ['SADD', key, ...value],
    lookups: (key, value) => [[['SCARD', key], value.length], [['SMISMEMBER', key, ...value], value.map(() => 1)]],
    async change(client, key, value, round) {
      const added = String(1000 + round);
      await expectAll(client, [[['SADD', key, ...value], 0], [['SADD', key, added], 1]]);
      const popped = await client.spop(key);
      return [...value, added].filter((member) => member !== popped);
    },
  },
  zset: {
    groups: ['sorted-set'],
    forms: { packed: range(20).map((k) => [word(k), k]), large: range(LARGE).map((k) => [word(k), k]) },
    create: (key, value) => ['ZADD', key, ...value.flatMap(([member, score]) => [score, member])],
    lookups: (key, value) => [
      [['ZRANGE', key, 0, -1], value.map(([member]) => member)],
      [['ZMSCORE', key, ...value.map(([member]) => member)], value.map(([, score]) => String(score))],
    ],
    async change(client, key, value) {
      const moved = [value[0][0], value.at(-1)[1] + 1];
      await expectAll(client, [[['ZADD', key, moved[1], moved[0]], 0]]);
      return [...value.slice(1), moved];
    },
  },
  hash: {
    groups: ['hash'],
    // A third element says that the field has a time to live.
    forms: {
      packed: range(20).map((k) => [word(k), 'v']),
      large: range(LARGE).map((k) => [word(k), 'v']),
      expiring_pack: range(20).map((k) => [word(k), 'v', true]),
      'large expiring': range(LARGE).map((k) => [word(k), 'v', true]),
    },
    create: (key, value) => (value[0][2]
      ? ['HSETEX', key, 'PX', TTL_MS, 'FIELDS', value.length, ...value.flatMap(([field, text]) => [field, text])]
      : ['HSET', key, ...value.flat()]),
    lookups: (key, value, ageMs) => [
      [['HLEN', key], value.length],
      [['HMGET', key, ...value.map(([field]) => field)], value.map(([, text]) => text)],
      ...(value.some(([, , expires]) => expires)
        ? [[['EVAL_RO', EXPIRING_SCRIPT, 1, key, ageMs, ...value.map(([field]) => field)],
          value.map(([, , expires]) => (expires ? 1 : -1))]]
        : []),
    ],
    async change(client, key, value, round) {
      const changed = [...value.map(([field, , expires]) => [field, `v${round}`, expires]), [`new${round}`, 'v']];
      const pairs = changed.flatMap(([field, text]) => [field, text]);
      const isExpiring = value.some(([, , expires]) => expires);
      const start = isExpiring ? ['HSETEX', key, 'KEEPTTL', 'FIELDS', changed.length] : ['HSET', key];
      await expectAll(client, [[[...start, ...pairs], 1]]);
      const removed = await client.evalsha(SCRIPT_SHA, 1, key);
      return changed.filter(([field]) => field !== removed);
    },
  },
  stream: streamType(expectAll, LARGE),
  // `storedAs` is the reply of TYPE. The value of a HyperLogLog is the number of its elements.
  hyperloglog: {
    storedAs: 'string',
    groups: ['hyperloglog'],
    forms: { 'plain sparse': 20, 'plain dense': 2500 },
    create: (key, count) => ['PFADD', key, ...range(count)],
    lookups: (key, count) => [[['EVAL_RO', ESTIMATE_SCRIPT, 1, key, count], 1]],
    async change(client, key, count) {
      await expectAll(client, [[['PFADD', key, ...range(count)], 0], [['PFADD', key, ...range(count + 50)], 1]]);
      return count + 50;
    },
  },
  geo: {
    storedAs: 'zset',
    groups: ['geo'],
    forms: { packed: 20, large: 150 },
    create: (key, count) => ['GEOADD', key, ...range(count).flatMap((k) => [k / 8, 0, word(k)])],
    lookups: (key, count) => [
      [['GEOSEARCH', key, 'FROMLONLAT', 0, 0, 'BYRADIUS', 9000, 'km', 'ASC'], range(count).map(word)],
    ],
    async change(client, key, count) {
      await expectAll(client, [[['GEOADD', key, count / 8, 0, word(count)], 1]]);
      return count + 1;
    },
  },
};

// What a snapshot holds besides keys, by the names in enum fl__snapshot_section, and what checks it here.
export const SECTIONS = {
  key: 'TYPES', date: 'expiry dates', base: 'DATABASES', token: 'ONCE', user: 'logins', script: 'EVALSHA',
  revisions: 'REVISION', deletion: 'the key "deleted", and the comparison of snapshots', end: 'every load',
  libraries: 'FCALL and FCALL_RO', feed: 'state_feeds.mjs',
  setting: 'CONFIG GET script-time-limit, maxmemory-policy and maxmemory-databases',
};

// Users, the script, settings, ONCE tokens and the change feed. Commands that copy keys leave these behind.
export async function addAllButKeys(port, model) {
  await withClient(port, FAIL_FAST, (client) => expectAll(client, [
    [['SCRIPT', 'LOAD', SCRIPT], SCRIPT_SHA],
    [['ACL', 'SETUSER', 'ann', 'on', `>secret${model.round}`, '~string:*', '+@read']],
  ]));
  model.tokens = [];
  model.scriptTimeLimit = undefined;
  model.cache = undefined;
  model.libraryRound = undefined;
  model.feed = undefined;
  model.revision = 0;
}

export async function fill(port) {
  const model = { keys: [], round: 0 };
  await withClient(port, FAIL_FAST, async (client) => {
    for (const database of DATABASES) {
      await client.select(database);
      for (const [type, { forms, create }] of Object.entries(TYPES)) {
        for (const [form, value] of Object.entries(forms)) {
          // Every form has each kind of expiry in one database or the other.
          for (const expiry of database === 0 ? ['never', 'date'] : ['ttl']) {
            const name = `${type}:${form}:${expiry}`;
            const [verb, ...when] = EXPIRIES[expiry];
            await expectAll(client, [[create(name, value)], [[verb, name, ...when]]]);
            model.keys.push({ database, name, type, expiry, value, ends: await client.pexpiretime(name) });
          }
        }
      }
    }
  });
  await addAllButKeys(port, model);
  return model;
}

// Writes a key, checks that its revision is above all that were issued, and deletes it.
export async function takeFencingToken(port, model) {
  await withClient(port, FAIL_FAST, async (client) => {
    await client.set('deleted', 'x');
    const revision = await client.call('REVISION', 'deleted');
    assert.ok(revision > model.revision, `revision ${revision} comes after ${model.revision}`);
    model.revision = revision;
    await client.del('deleted');
  });
}

// `takesAnyReply` is for an older version that is known to answer wrongly; the model says what it was asked to do.
export async function write(port, model, { takesAnyReply = false } = {}) {
  const round = ++model.round;
  await takeFencingToken(port, model);
  await withClient(port, FAIL_FAST, async (client) => {
    client.takesAnyReply = takesAnyReply;
    await expectAll(client, [[['ACL', 'SETUSER', 'ann', 'resetpass', `>secret${round}`]]]);
    // make_state.mjs also runs early releases, which have neither these settings nor functions.
    const setting = await client.config('SET', 'script-time-limit', 3000 + round).catch((error) => error.message);
    if (setting === 'OK') model.scriptTimeLimit = 3000 + round;
    else assert.ok(setting.includes('Unknown option'), setting);
    const cache = ['maxmemory-databases', `${round % 16}`, 'maxmemory-policy', 'volatile-lfu'];
    const cached = await client.config('SET', ...cache).catch((error) => error.message);
    if (cached === 'OK') model.cache = cache;
    else assert.ok(cached.includes('Unknown option'), cached);
    const loaded = await client.call('FUNCTION', 'LOAD', 'REPLACE', libraryOf(round)).catch((error) => error.message);
    if (loaded === 'rounds') model.libraryRound = round;
    else assert.ok(loaded.includes('unknown subcommand'), loaded);
    const once = ['ONCE', `token${round}`, 'PX', TTL_MS, 'INCR', 'counter'];
    model.tokens.push([once, await client.call(...once)]);
    for (const key of model.keys) {
      await client.select(key.database);
      key.value = await TYPES[key.type].change(client, key.name, key.value, round);
    }
    await writeFeed(client, model);
  });
}

// The time since fill(). The states of earlier releases grow older with each run of the tests.
function ageMsOf(model) {
  const ends = model.keys.filter(({ expiry }) => expiry === 'ttl').map((key) => key.ends);
  return Date.now() - (Math.min(...ends) - TTL_MS);
}

async function checkKey(client, { name, type, expiry, value, ends }, ageMs) {
  const { storedAs = type, lookups } = TYPES[type];
  await expectAll(client, [[['TYPE', name], storedAs], ...lookups(name, value, ageMs)]);
  const found = await client.pexpiretime(name);
  // A time to live counts by the log's clock, so its date may move a little.
  assert.ok(Math.abs(found - ends) <= (expiry === 'ttl' ? HOUR_MS : 0), `${name} expires at ${found}, not ${ends}`);
}

async function checkUser(client, round) {
  await assert.rejects(client.call('AUTH', 'ann', `secret${round - 1}`), /WRONGPASS/);
  await client.call('AUTH', 'ann', `secret${round}`);
  assert.equal(await client.exists('string:plain:never'), 1);
  await assert.rejects(client.set('string:plain:never', 'x'), /NOPERM/);
  await assert.rejects(client.hlen('hash:large:never'), /NOPERM/);
}

export async function check(port, model) {
  await withClient(port, FAIL_FAST, async (client) => {
    await checkFeed(client, model);
    for (const database of [...DATABASES].reverse()) {
      const keys = model.keys.filter((key) => key.database === database);
      await client.select(database);
      const names = (await client.keys('*')).filter((name) => name !== 'counter');
      assert.deepEqual(names.sort(), keys.map(({ name }) => name).sort());
      for (const key of keys) await checkKey(client, key, ageMsOf(model));
    }
    await expectAll(client, [[['SCRIPT', 'EXISTS', SCRIPT_SHA], [1]], ...model.tokens]);
    const limit = ['script-time-limit', `${model.scriptTimeLimit ?? 2000}`];
    assert.deepEqual(await client.config('GET', limit[0]), limit);
    if (model.cache) assert.deepEqual(await client.config('GET', model.cache[0], model.cache[2]), model.cache);
    if (model.libraryRound)
      await expectAll(client, ['FCALL', 'FCALL_RO'].map((verb) => [[verb, 'round', 0], model.libraryRound]));
    await checkUser(client, model.round);
  });
}

export const beginEpoch = (port, model) => withClient(port, FAIL_FAST, (client) => expectNewEpoch(client, model));

// Copies all keys from one cluster to another with DUMP and RESTORE.
export async function dumpAndRestore(fromPort, toPort, model) {
  await withClient(fromPort, FAIL_FAST, (from) => withClient(toPort, FAIL_FAST, async (to) => {
    for (const { database, name } of model.keys) {
      await Promise.all([from.select(database), to.select(database)]);
      const ends = await from.pexpiretime(name);
      await to.restore(name, Math.max(ends, 0), await from.dumpBuffer(name), 'ABSTTL');
    }
  }));
}
