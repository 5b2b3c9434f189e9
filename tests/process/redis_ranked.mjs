// redis_ranked.mjs - lists and sorted sets for redis_compare.mjs: cases that are written down, and random commands.

export const rankedNames = (`lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim rpop
  rpoplpush rpush rpushx zadd zcard zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop
  zmscore zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex
  zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion
  zunionstore`).split(/\s+/);

// What Redis tells in an order of its own, unless the value is small.
export const unorderedRanked = ['zrandmember', 'zscan'];

const long = 'x'.repeat(65);

// Lines as in redis_compare.mjs.
export const rankedCases = () => [
  ['rpush l a b c', "lpush l x ''", 'lpush l', 'llen l', 'llen nokey', 'lrange l 0 -1', 'lrange l -2 9',
    'lrange l 3 1', 'lrange l x 1', 'lrange nokey 0 1', 'lindex l 0', 'lindex l -1', 'lindex l 9', 'lindex l x',
    'lindex nokey x', 'lpushx l y', 'rpushx nokey y', 'rpushx l z', 'lset l 0 new', 'lset l 99 v', 'lset l x v',
    'lset nokey 0 v', 'lset nokey x v', 'lrange l 0 -1', 'type l', 'object encoding l'],
  ['rpush l a b a c a', 'linsert l before b x', 'linsert l AFTER b y', 'linsert l at b y', 'linsert l before none y',
    'linsert nokey before a y', 'lrem l 1 a', 'lrem l -1 a', 'lrem l 0 none', 'lrem l x a', 'lrange l 0 -1',
    'ltrim l 1 -2', 'lrange l 0 -1', 'ltrim l 5 9', 'exists l', 'ltrim nokey 0 1', 'ltrim nokey x 1'],
  ['rpush l a b c d e f', 'lpop l', 'rpop l', 'lpop l 2', 'rpop l 0', 'lpop l -1', 'lpop l x', 'lpop l 1 2',
    'rpop l 9', 'exists l', 'lpop l', 'lpop l 2', 'lpop l 0', 'rpush l a b', 'rpush m 1 2', 'rpoplpush l m',
    'rpoplpush l l', 'rpoplpush l m', 'exists l', 'rpoplpush l m', 'lmove m l left right', 'lmove m m LEFT RIGHT',
    'lmove m l up right', 'lmove m l left', 'lrange m 0 -1', 'set s v', 'rpoplpush m s', 'rpoplpush s m',
    'rpoplpush nokey s', 'lmove m s left left'],
  ['rpush l a b c', 'lmpop 2 nokey l left', 'lmpop 1 l right count 5', 'lmpop 1 l left', 'lmpop 0 l left',
    'lmpop x l left', 'lmpop 2 l left', 'lmpop 1 l up', 'lmpop 1 l left count 0', 'lmpop 1 l left count x',
    'lmpop 1 l left count', 'lmpop 1 l left foo 1', 'lmpop 1 l', 'lmpop 9223372036854775807 l left', 'set s v',
    'lmpop 2 nokey s left'],
  ['rpush l a b c a b c a', 'lpos l a', 'lpos l x', 'lpos l a rank 2', 'lpos l a rank -1', 'lpos l a rank 0',
    'lpos l a rank x', 'lpos l a count 0', 'lpos l a count 2 rank -1', 'lpos l a count -1',
    'lpos l a maxlen 3 count 0', 'lpos l b maxlen 1', 'lpos l a maxlen -1', 'lpos l a rank 9', 'lpos l a foo 1',
    'lpos l a rank', 'lpos nokey a', 'lpos nokey a count 1'],
  ['zadd z 1 a 2 b 3 c', 'zadd z 1', 'zadd z x a', 'zadd z 1 a 2', 'zadd z nan a', 'zadd z 5 a 5 d',
    'zadd z nx 9 a 9 e', 'zadd z xx 8 a 8 f', 'zadd z ch 7 a 7 g', 'zadd z gt ch 6 a 9 b', 'zadd z lt ch 6 a 99 b',
    'zadd z incr 2 a', 'zadd z nx incr 2 a', 'zadd z xx incr 2 none', 'zadd z incr 1 a 2 b', 'zadd z nx xx 1 a',
    'zadd z gt lt 1 a', 'zadd z gt nx 1 a', 'zadd nokey xx 1 a', 'exists nokey', 'zincrby z 0.1 a', 'zincrby z x a',
    'zincrby z inf a', 'zincrby z -inf a', 'zincrby z 1e400 b', 'zrange z 0 -1 withscores', 'type z', 'zcard z',
    'zcard nokey', 'zscore z a', 'zscore z none', 'zscore nokey a', 'zmscore z a none b', 'zmscore nokey a b',
    'zrank z a', 'zrank z none', 'zrevrank z a', 'zrank nokey a', 'zrem z a none b',
    'zrem nokey a', 'zrem z c d e g', 'exists z', 'zadd z 0x10 a +5 b 1e2 c 3.0 d 0.1 e 12345678901234567 f',
    'zrange z 0 -1 withscores', 'zscan z 0'],
  ['zadd z 1 a 2 b 3 c 4 d 5 e', 'zrange z 1 2', 'zrange z -2 -1 rev withscores', 'zrange z 2 4 byscore',
    'zrange z (2 (4 byscore withscores', 'zrange z 4 2 byscore rev', 'zrange z -inf +inf byscore limit 1 2',
    'zrange z -inf +inf byscore limit -1 2', 'zrange z -inf +inf byscore limit 0 0', 'zrange z 0 1 limit 0 1',
    'zrange z 0 1 limit 0', 'zrange z 0 -1 bylex withscores', 'zrange z - + bylex', 'zrange z a b',
    'zrange z a b byscore', 'zrange z a b bylex', 'zrange z 0 1 foo', 'zrange z 0 1 byscore bylex',
    'zrange nokey 0 1', 'zrange nokey x 1', 'zrangebyscore z 1 3 limit 1 1 withscores', 'zrangebyscore z 1 3 rev',
    'zrangebyscore z (1 nan', 'zrevrange z 0 1', 'zrevrange z 0 1 withscores', 'zrevrange z 0 1 rev',
    'zrevrangebyscore z 3 1', 'zrevrangebyscore z 1 3', 'zcount z 2 4', 'zcount z (2 (4', 'zcount z x 4',
    'zcount nokey 0 1', 'zrangestore d z 1 2', 'zrange d 0 -1 withscores', 'zrangestore d z 0 1 withscores',
    'zrangestore d z 4 2 byscore rev limit 0 1', 'zrange d 0 -1', 'zrangestore d z 9 9', 'exists d',
    'zrangestore z z 0 0', 'zrange z 0 -1', 'set s v', 'zrangestore s z 0 0', 'type s', 'set s v',
    'zrangestore z s 0 0'],
  ['zadd z 0 a 0 b 0 c 0 d 0 dd', 'zrangebylex z - +', 'zrangebylex z [b (d', 'zrangebylex z (b [dd limit 1 1',
    'zrangebylex z b d', 'zrangebylex z + -', 'zrevrangebylex z + (b', 'zrevrangebylex z [c - limit 0 1',
    'zlexcount z [b +', 'zlexcount z - (b', 'zlexcount z x +', 'zlexcount nokey - +', 'zremrangebylex z [b (d',
    'zremrangebylex z x y', 'zrange z 0 -1', 'zremrangebylex z - +', 'exists z'],
  ['zadd z 1 a 2 b 3 c 4 d 5 e', 'zremrangebyscore z (1 2', 'zremrangebyscore z x 2', 'zremrangebyrank z -1 -1',
    'zremrangebyrank z 5 6', 'zremrangebyrank z x 1', 'zremrangebyscore nokey 0 1', 'zrange z 0 -1', 'zpopmin z',
    'zpopmax z 1', 'zpopmin z 0', 'zpopmin z -1', 'zpopmin z x', 'zpopmin z 1 2', 'zpopmax z 9', 'exists z',
    'zpopmin z', 'zpopmax z 2', 'set s v', 'zpopmin s 0', 'zpopmin s'],
  ['zadd z 1 a 2 b 3 c', 'zmpop 2 nokey z min', 'zmpop 1 z max count 5', 'zmpop 1 z min', 'zmpop 0 z min',
    'zmpop x z min', 'zmpop 2 z min', 'zmpop 1 z mid', 'zmpop 1 z min count 0', 'zmpop 1 z min count',
    'zmpop 1 z min foo 1', 'set s v', 'zmpop 2 nokey s min'],
  ['zadd a 1 x 2 y 3 z', 'zadd b 10 y 20 z 30 w', 'sadd s y w v', 'zunion 2 a b withscores',
    'zunion 3 a b s withscores', 'zinter 2 a b withscores', 'zinter 2 a b weights 2 0.5 withscores',
    'zinter 2 a b aggregate max withscores', 'zunion 2 a b aggregate min weights 1 2 withscores',
    'zunion 2 a b weights 1', 'zunion 2 a b weights 1 x', 'zunion 2 a b aggregate avg', 'zunion 0 a', 'zunion x a',
    'zunion 3 a b', 'zunion 1 a foo', 'zdiff 2 a b withscores', 'zdiff 2 a s', 'zdiff 2 a b weights 1 1',
    'zdiff 1 nokey', 'zintercard 2 a b', 'zintercard 2 a b limit 1', 'zintercard 2 a b limit -1',
    'zintercard 2 a b limit', 'zintercard 2 a b withscores', 'zunionstore d 2 a b', 'zrange d 0 -1 withscores',
    'zinterstore d 2 d s weights 1 100', 'zrange d 0 -1 withscores', 'zdiffstore d 2 d d', 'exists d',
    'zunionstore d 2 a b withscores', 'zunionstore a 1 a weights 2', 'zrange a 0 -1 withscores', 'set t v',
    'zunion 2 a t', 'zunionstore t 1 a', 'type t', 'zinterstore d 2 nokey a', 'zunionstore d 0 a'],
  ['zadd z 1 a', 'zrandmember z', 'zrandmember z 5', 'zrandmember z 5 withscores', 'zrandmember z -2 withscores',
    'zrandmember z 0', 'zrandmember z x', 'zrandmember z 1 foo', 'zrandmember nokey', 'zrandmember nokey 1',
    'zrandmember z 9223372036854775807 withscores', 'zscan z 0 match a*', 'zscan z 0 count 0', 'zscan z x',
    'zscan nokey 0', 'zadd z 1e17 big', 'zscan z 0', 'zadd z 0.5 half', 'zscan z 0'],
  [`zadd z 1 ${long} 2 a`, 'scan 0 type zset', 'object encoding z', `zrem z ${long}`, 'object encoding z', 'zadd y 1 a',
    'object encoding y', `rpush l ${long}`, 'object encoding l', 'scan 0 type list', 'copy z c',
    'zadd c 5 new', 'zrange z 0 -1', 'rename c r', 'zrange r 0 -1 withscores', 'expire r 100', 'zadd r 1 b',
    'persist r', 'del r', 'rpush m a', 'copy m l replace', 'rpush l b', 'lrange m 0 -1', 'lrange l 0 -1'],
  ['rpush l a', 'zadd z 1 a', 'set s v', 'get l', 'lpush z a', 'zadd l 1 a', 'lpush s a', 'llen z', 'lindex s x',
    'lset z x v', 'lrem s 0 a', 'linsert z before a b', 'lpop z', 'lpos z a', 'zscore l a', 'zcard s',
    'zrange s 0 -1', 'zrem l a', 'zincrby s 1 a', 'zunion 1 l', 'zrangestore d l 0 -1', 'sadd z a', 'hset l a b',
    'append l x', 'set l v', 'type l'],
  ['multi', 'rpush l a b', 'lpop l', 'zadd z 1 a 2 b', 'zpopmin z', 'zrange z 0 -1 withscores', 'llen l', 'exec',
    'watch z', 'zadd z 9 c', 'multi', 'zcard z', 'exec'],
  ['command getkeys lmpop 2 a b left', 'command getkeys zunionstore d 2 a b',
    'command getkeysandflags zunionstore d 2 a b', 'command getkeysandflags lmove a b left right',
    'command getkeys zadd a 1 b', 'command getkeys zmpop 3 a b min', 'command getkeysandflags zrangestore a b 0 1',
    'command getkeys zinter 1 a withscores'],
];

const keys = ['l1', 'l2', 'l3', 'z1', 'z2', 'z3', 'a'];

// random(n): a number below n.
export function randomRankedCommand(random) {
  const pick = (list) => list[random(list.length)];
  const key = (kind) => (random(20) === 0 ? pick(keys) : pick(keys.filter((name) => name.startsWith(kind))));
  const index = () => (random(50) === 0 ? 'x' : String(random(40) - 20));
  const element = () => pick(['a', 'b', 'c', String(random(30)), 'x'.repeat(random(90))]);
  const member = () => pick([`m${random(20)}`, `m${random(200)}`, 'a', '', 'x'.repeat(random(70))]);
  const score = () =>
    random(60) === 0 ? 'x' : pick([String(random(20)), String(random(20)), `${random(900) / 100}`, '-3', 'inf', '1e9']);
  const bound = () => pick(['', '', '(']) + pick([String(random(20)), '-inf', '+inf', '4.5']);
  const some = (make, most = 5) => Array.from({ length: 1 + random(most) }, make);
  const scores = () => pick([[], ['withscores']]);
  const limit = () => pick([[], [], ['limit', index(), index()]]);
  const end = () => pick(['left', 'right']);
  const sources = () => ['2', key('z'), key('z')];
  const aggregate = () => ['aggregate', pick(['sum', 'min', 'max'])];
  const combined = () => [...pick([[], ['weights', '2', '0.5']]), ...pick([[], aggregate()])];
  return pick([
    () => [pick(['rpush', 'lpush']), key('l'), ...some(element, random(10) ? 5 : 60)],
    () => [pick(['rpush', 'lpush', 'lpushx', 'rpushx']), key('l'), ...some(element)],
    () => [pick(['lpop', 'rpop']), key('l'), ...pick([[], [], [String(random(6))]])],
    () => [pick(['lrange', 'lrange', 'lrange', 'ltrim']), key('l'), index(), index()],
    () => ['llen', key('l')],
    () => ['lindex', key('l'), index()],
    () => ['lset', key('l'), index(), element()],
    () => ['linsert', key('l'), pick(['before', 'after']), element(), element()],
    () => ['lrem', key('l'), String(random(5) - 2), element()],
    () => ['lpos', key('l'), element(), ...pick([[], ['rank', index()], ['count', '0'], ['maxlen', '5']])],
    () => ['lmove', key('l'), key('l'), end(), end()],
    () => ['rpoplpush', key('l'), key('l')],
    () => ['lmpop', '2', key('l'), key('l'), end(), ...pick([[], ['count', '3']])],
    () => ['zadd', key('z'), ...some(() => [score(), member()], random(10) ? 5 : 60).flat()],
    () => ['zadd', key('z'), ...some(() => [score(), member()]).flat()],
    () => ['zadd', key('z'), pick(['nx', 'xx', 'gt', 'lt', 'ch', 'incr']), score(), member()],
    () => ['zincrby', key('z'), score(), member()],
    () => [pick(['zrem', 'zmscore']), key('z'), ...some(member)],
    () => [pick(['zscore', 'zrank', 'zrevrank']), key('z'), member()],
    () => [pick(['zrange', 'zrevrange']), key('z'), index(), index(), ...scores()],
    () => ['zrange', key('z'), bound(), bound(), 'byscore', ...pick([[], ['rev']]), ...limit(), ...scores()],
    () => [pick(['zrangebyscore', 'zrevrangebyscore']), key('z'), bound(), bound(), ...scores(), ...limit()],
    () => [pick(['zcount', 'zcount', 'zremrangebyscore']), key('z'), bound(), bound()],
    () => ['zcard', key('z')],
    () => [pick(['zpopmin', 'zpopmax']), key('z'), ...pick([[], [String(random(4))]])],
    () => ['zmpop', ...sources(), pick(['min', 'max']), ...pick([[], ['count', '3']])],
    () => ['zrangestore', key('z'), key('z'), index(), index()],
    () => [pick(['zunion', 'zinter']), ...sources(), ...combined(), ...scores()],
    () => [pick(['zunionstore', 'zinterstore']), key('z'), ...sources(), ...combined()],
    () => [pick(['zdiff', 'zintercard']), ...sources()],
    () => ['zdiffstore', key('z'), ...sources()],
    () => ['zscan', key('z'), '0', 'count', '100000'],
    () => ['zrandmember', key('z'), '1000', ...scores()],
    () => (random(5) === 0 ? ['del', pick(keys)] : ['object', 'encoding', key('z')]),
    () => [pick(['rename', 'renamenx', 'copy']), pick(keys), pick(keys)],
    () => ['copy', pick(keys), pick(keys), 'replace'],
  ])();
}
