// What Redis answers about eviction and the use of keys: commands for redis_compare.mjs. A line is a command. Each
// list restores the settings that it changes.
const POLICIES = ['volatile-lru', 'volatile-lfu', 'volatile-random', 'volatile-ttl', 'allkeys-lru', 'allkeys-lfu',
  'allkeys-random', 'noeviction'];
const DEFAULTS = 'config set maxmemory 0 maxmemory-policy noeviction lfu-log-factor 10 lfu-decay-time 1';
// With these settings each use adds one to a key's frequency, and nothing takes from it.
const COUNTING = 'config set maxmemory-policy allkeys-lfu lfu-log-factor 0 lfu-decay-time 0';

export const evictionCases = () => [
  [DEFAULTS, ...POLICIES.flatMap((policy) => [`config set maxmemory-policy ${policy.toUpperCase()}`,
    'config get maxmemory-policy']), 'config set maxmemory-policy lru', "config set maxmemory-policy ''",
  'config set maxmemory 1gb maxmemory-policy no', 'config set maxmemory x maxmemory-policy allkeys-lru',
  'config get maxmemory', 'config get maxmemory-policy', DEFAULTS],
  ['set a 1', 'object freq a', 'object freq nokey', COUNTING, 'object idletime a', 'object idletime nokey', 'set b x',
    'object freq b', 'get b', 'touch b', 'exists b', 'type b', 'ttl b', 'object freq b', DEFAULTS],
  // The keys with a deadline go, and then writes are refused.
  ['set kept x', 'set a x ex 1000', 'rpush l 1 2', 'expire l 1000',
    'config set maxmemory 1 maxmemory-policy volatile-ttl',
    ['eval', "return redis.pcall('set', 'b', 1).err", 0], 'exists a l', 'get kept', 'del kept', DEFAULTS],
];

// Reads and writes of a few keys, each followed by the key's frequency. Redis counts a write that replaces a string
// in its own ways, so strings are only read.
export function frequencyCommands(random, count) {
  const uses = ['get s', 'strlen s', 'getrange s 0 1', 'exists s', 'type s', 'pttl s', 'touch s', 'mget s nokey',
    'getbit s 3', 'hset h f 1', 'hset h g 1 i 2', 'hget h f', 'hlen h', 'hdel h nofield', 'sadd t 1', 'sadd t 2 3',
    'sismember t 1', 'scard t', 'rpush l 1', 'llen l', 'lrange l 0 0', 'zadd z 1 a', 'zincrby z 1 b', 'zscore z a',
    'object encoding z'];
  const lines = ['flushall', COUNTING, 'set s text', 'hset h f 1', 'sadd t 1', 'rpush l 1', 'zadd z 1 a'];
  for (let k = 0; k < count; k++) {
    const line = uses[random(uses.length)];
    lines.push(line, `object freq ${line.split(' ').find((word) => word.length === 1)}`);
  }
  return [...lines, DEFAULTS].map((line) => line.split(' '));
}
