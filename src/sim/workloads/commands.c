/* commands.c - the commands that simulated clients send besides those on their lists. Their replies are not
 * checked: they are sent for what they do to the state and to other clients. */
#include "sim/workloads/commands.h"

#include "sim/common/chance.h"

#include <stdio.h>

/* Blanks would separate the arguments. */
#define LIBRARY                                                                                              \
    "#!lua\tname=l1\nfor\tn=0,%u\tdo\tredis.register_function('f'..n,function(k)return(redis.call('incrby',k[1],n+%u))end)end"

/* They use keys of their own. A %u is a small number. */
static const char *const others[] = {
    "SET x%u v%u",
    "SET x%u %u EX 100000",
    "INCR c%u",
    "DECRBY c%u %u",
    "GETSET x%u w%u",
    "DEL x%u",
    "MSET x%u a y%u b",
    "MGET x%u y%u",
    "EXPIRE x%u 100",
    "TTL x%u",
    "PERSIST x%u",
    "STRLEN x%u",
    "GETDEL x%u",
    "SETNX x%u v%u",
    "TYPE x%u",
    "EXISTS x%u",
    "DBSIZE",
    "SCAN 0 COUNT 5",
    "PING",
    "ECHO hello",
    "TIME",
    "INFO raft",
    "COMMAND COUNT",
    "CLIENT ID",
    "WAIT 1 10",
    "PEXPIRE x%u 50",
    "PTTL x%u",
    "UNLINK x%u",
    "GET x%u",
    "SELECT 99",
    "MOVE x%u 3",
    "COPY x%u x%u DB 4 REPLACE",
    "SWAPDB 3 4",
    "EVAL redis.call('select',3);return(redis.call('flushdb')) 0",
    ("FUNCTION LOAD REPLACE " LIBRARY),
    "FCALL f%u 1 c1",
    "FCALL f%u 1 c2",
    "FUNCTION DELETE l%u",
    "FUNCTION LIST",
    "CLIENT SETNAME c%u",
    "INCRBY x%u 3",
    "SET x%u v NX GET",
    "NONSENSE %u",
    "GET",
    "CONFIG GET max*",
    "CONFIG SET slowlog-log-slower-than %u hz 2%u",
    "CONFIG RESETSTAT",
    "SLOWLOG GET",
    "LATENCY HISTOGRAM",
    "INFO everything",
    "CLIENT LIST",
    "CLIENT PAUSE 3%u WRITE",
    "CLIENT UNPAUSE",
    "CLIENT KILL ID 1%u",
    "CLIENT UNBLOCK 1%u ERROR",
    "UNWATCH",
    "PUBLISH c%u hello",
    "PUBSUB NUMSUB news%u",
    "SETEX x%u 3%u v",
    "PSETEX x%u 2%u v",
    "GETEX x%u PX 4%u",
    "MSETNX x%u a z%u b",
    "SETRANGE x%u %u tail",
    "GETRANGE x%u 0 %u",
    "INCRBYFLOAT f%u 0.%u",
    "LCS x%u y%u LEN",
    "SETBIT b%u %u 1",
    "GETBIT b%u %u",
    "BITCOUNT b%u",
    "BITPOS b%u 1",
    "BITOP XOR b%u b%u x1",
    "BITFIELD b%u INCRBY u7 %u 5",
    "BITFIELD_RO b%u GET u7 %u",
    "EXPIRETIME x%u",
    "EXPIRE x%u %u GT",
    "RENAME x%u y%u",
    "RENAMENX y%u z%u",
    "COPY x%u z%u REPLACE",
    "TOUCH x%u y%u",
    "KEYS x*",
    "RANDOMKEY",
    "OBJECT ENCODING x%u",
    "MEMORY USAGE x%u",
    "DUMP x%u",
    "RESTORE x%u 0 nonsense",
    "REVISION x%u",
    "HSET h%u f%u 1 g %u",
    "HGETALL h%u",
    "HDEL h%u f%u g",
    "HINCRBYFLOAT h%u f%u 0.5",
    "HSCAN h%u 0 COUNT 3",
    "SADD s%u %u m%u 17",
    "SADD s%u %u",
    "SREM s%u %u",
    "SPOP s%u",
    "SPOP s%u 2",
    "SMEMBERS s%u",
    "SRANDMEMBER s%u 3",
    "SMOVE s%u s1 %u",
    "SDIFFSTORE s%u s%u s2",
    "SINTERSTORE x%u s%u s2",
    "COPY s%u x%u REPLACE",
    "RENAME h%u x%u",
    "DUMP s%u",
    "RPUSH l%u %u %u",
    "LPUSH l%u a-rather-long-element-so-that-some-lists-are-large %u",
    "LPOP l%u",
    "RPOP l%u 3",
    "LMOVE l%u l%u LEFT RIGHT",
    "LTRIM l%u 1 20",
    "LREM l%u 0 %u",
    "LINSERT l%u BEFORE %u x",
    "LRANGE l%u 0 -1",
    "ZADD z%u %u m%u 5 n",
    "ZADD z%u %u a-rather-long-member-so-that-some-sorted-sets-are-large-and-have-trees-%u",
    "ZINCRBY z%u 0.1 m%u",
    "ZREM z%u m%u n",
    "ZPOPMIN z%u",
    "ZREMRANGEBYRANK z%u 5 %u",
    "ZRANGE z%u 0 -1 WITHSCORES",
    "ZRANGESTORE z%u z%u 0 3",
    "ZUNIONSTORE z%u 2 z1 s%u WEIGHTS 1 0.3",
    "COPY z%u x%u REPLACE",
    "RENAME l%u x%u",
};

void fl__commands_draw(struct fl__chance *chance, char line[FL__DRAWN_COMMAND_SIZE])
{
    uint64_t k = fl__chance_below(chance, sizeof others / sizeof *others);
    unsigned a = (unsigned)fl__chance_below(chance, 6), b = (unsigned)fl__chance_below(chance, 100);
    size_t at = 0;
    for (const char *from = others[k]; *from && at + 12 < FL__DRAWN_COMMAND_SIZE; from++) {
        if (from[0] == '%') {
            at += (size_t)snprintf(line + at, FL__DRAWN_COMMAND_SIZE - at, "%u", a);
            a = b;
            from++;
        } else {
            line[at++] = *from;
        }
    }
    line[at] = '\0';
}
