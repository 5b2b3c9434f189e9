/* eviction.c - a client that uses one database as a cache, while each node has another small limit of memory.
 *
 * It sets a policy for that database, and then writes new keys and reads old ones, through any node. A script
 * stores what OBJECT says about a key's use, so the nodes' states differ if a stamp reaches them. The limits
 * follow the size of all other data, so that the other workloads go on. Their judges see to it that they lose
 * no key.
 *
 *   L40  A key of the cache vanishes only by eviction, and only if the policy allows that.
 *   L41  A key in another database is never evicted, although it has a deadline and is not used. */
#include "keyspace/store/database.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "server/state/server.h"
#include "sim/common/chance.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"
#include "sim/workloads/client.h"
#include "sim/workloads/redis.h"
#include "sim/workloads/workload.h"

#include <stdio.h>
#include <string.h>

#define CACHE_CHANCE 200
#define ROUND_US (FL__SECOND / 5)
#define PEACE_US (3 * FL__SECOND) /* So long the rounds go on after the faults. */
#define DATABASE 14               /* No other workload uses this one, or the next. */
#define KEYS_MAX 128
#define TEN_YEARS "315360000"

/* What one node held at the last look. */
struct sighting {
    uint64_t boot, installed, evicted_count;
    const struct fl__database *base;
    bool has_key[KEYS_MAX];
};

struct cache {
    struct fl__redis *redis; /* NULL: it was not opened. */
    struct fl__chance chance;
    struct fl_io_op timer;
    struct fl__sim_client client;
    uint32_t policy, key_count;
    bool has_policy, has_bystander;
    uint64_t budgets[FL__LIFE_NODES_MAX]; /* Bytes for the cache's keys. */
    struct sighting sightings[FL__LIFE_NODES_MAX];
};

static struct fl_sim_life *life_of(const struct cache *cache)
{
    return cache->redis->life;
}

static bool has_deadline(uint32_t key)
{
    return key % 32 != 0;
}

/* -------------------------------------------------------------------------------------------------- nodes */

/* Returns the bytes that the keys of the cache take. */
static uint64_t see_keys(const struct fl__store *store, struct sighting *out)
{
    const struct fl__map *map = &store->bases[DATABASE]->map;
    uint64_t size = 0;
    for (const struct fl__item *item = fl__map_seek(map, 0); item != NULL; item = fl__map_after(map, item)) {
        int64_t key;
        if (fl__number_parse(fl__item_key(item), &key) && key >= 0 && key < KEYS_MAX)
            out->has_key[key] = true;
        size += fl__item_memory(item);
    }
    return size;
}

static void judge_losses(struct cache *cache, const struct sighting *before, const struct sighting *now)
{
    uint64_t lost_count = 0;
    if (before->boot != now->boot || before->installed != now->installed || before->base != now->base)
        return; /* It has loaded another state. */
    for (uint32_t key = 0; key < KEYS_MAX; key++) {
        const bool is_lost = before->has_key[key] && !now->has_key[key];
        lost_count += is_lost;
        if (is_lost && !has_deadline(key) && fl__policy_is_volatile(cache->policy))
            fl__life_fail(life_of(cache), FL__RULE_L40,
                          "L40: a volatile policy has evicted a key without a deadline");
    }
    if (lost_count > 0)
        fl__count_rule(life_of(cache)->result, FL__RULE_L40);
    if (lost_count > now->evicted_count - before->evicted_count)
        fl__life_fail(life_of(cache), FL__RULE_L40,
                      "L40: a key of the cache has vanished, and was not evicted");
    if (lost_count > 0)
        fl__mark(life_of(cache)->result, FL__MARK_EVICTED);
}

static void visit(struct cache *cache, const struct fl__life_node *node, bool is_last)
{
    struct fl_server *server = node->server;
    if (node->power != FL__POWER_ON || server == NULL)
        return;
    const struct fl__store *store = server->store;
    if (is_last)
        server->options.memory_max = 0;
    if (is_last || store == NULL || store->load != NULL || store->broken)
        return;
    const struct fl_node_status status = fl__node_status_of(node);
    struct sighting now = {
        status.boot, status.snapshots_installed, store->evicted_count, store->bases[DATABASE], {false}};
    const uint64_t other_size = fl__store_memory(store) - see_keys(store, &now);
    judge_losses(cache, &cache->sightings[node->number], &now);
    cache->sightings[node->number] = now;
    server->options.memory_max = fl__policy_evicts(store->cluster.policy)
                                     ? other_size + other_size / 32 + cache->budgets[node->number]
                                     : 0;
}

/* ------------------------------------------------------------------------------------------------- client */

static char kind_of(const struct cache *cache)
{
    if (cache->client.in.part_count == 0)
        return '\0';
    return cache->client.in.parts[0].kind;
}

static void on_policy(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct cache *cache = context;
    (void)list, (void)bytes, (void)size;
    cache->has_policy = kind_of(cache) == '+';
}

static void on_bystander(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct cache *cache = context;
    (void)list, (void)bytes, (void)size;
    cache->has_bystander = kind_of(cache) == '*';
}

static void on_counted(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct cache *cache = context;
    (void)list, (void)bytes, (void)size;
    if (kind_of(cache) == '*')
        fl__count_rule(life_of(cache)->result, FL__RULE_L41);
    if (kind_of(cache) == '*' && fl__number_at(&cache->client.in, 2) != 1)
        fl__life_fail(life_of(cache), FL__RULE_L41,
                      "L41: a key outside maxmemory-databases has been evicted");
}

static void on_done(void *context, uint32_t list, const char *bytes, size_t size)
{
    (void)context, (void)list, (void)bytes, (void)size;
}

/* A transaction in one database; `second` may be NULL. */
static void ask(struct cache *cache, uint32_t database, const char *first, const char *second,
                void (*got)(void *context, uint32_t list, const char *bytes, size_t size))
{
    char select[16];
    snprintf(select, sizeof select, "SELECT %u", (unsigned)database);
    const char *const commands[] = {"MULTI", select, first, second != NULL ? second : "EXEC", "EXEC"};
    fl__client_ask_all(&cache->client, commands, second != NULL ? 5 : 4, got, cache);
}

static void use_cache(struct cache *cache)
{
    char first[160], second[64];
    const unsigned old = (unsigned)fl__chance_below(&cache->chance, cache->key_count + 1);
    if (cache->key_count < KEYS_MAX) {
        const unsigned key = cache->key_count++;
        snprintf(first, sizeof first, "SETRANGE %u %u x", key,
                 (unsigned)fl__chance_below(&cache->chance, 2000));
        snprintf(second, sizeof second, "EXPIRE %u " TEN_YEARS, key);
        ask(cache, DATABASE, first, has_deadline(key) ? second : NULL, on_done);
    }
    if (fl__chance_is(&cache->chance, 200))
        snprintf(first, sizeof first,
                 "EVAL redis.call('set','use',cjson.encode({redis.pcall('object','%s','%u')})) 0",
                 fl__policy_is_lfu(cache->policy) ? "freq" : "idletime", old);
    else
        snprintf(first, sizeof first, "STRLEN %u", old);
    ask(cache, DATABASE, first, NULL, on_done);
    if (fl__chance_is(&cache->chance, 200))
        ask(cache, DATABASE + 1, "EXISTS bystander", NULL, on_counted);
}

static void ask_next(struct cache *cache)
{
    char command[96];
    snprintf(command, sizeof command, "CONFIG SET maxmemory-policy %s maxmemory-databases %u",
             fl__policy_name(cache->policy), DATABASE);
    if (!cache->has_policy)
        fl__client_ask(&cache->client, command, on_policy, cache);
    else if (!cache->has_bystander)
        ask(cache, DATABASE + 1, "SET bystander 1 EX " TEN_YEARS, NULL, on_bystander);
    else
        use_cache(cache);
}

static void do_round(struct fl_io_op *op)
{
    struct cache *cache = op->owner;
    struct fl_sim_life *life = life_of(cache);
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        visit(cache, &life->nodes[n], fl__workload_has_had_peace(cache->redis, PEACE_US));
    if (fl__workload_has_had_peace(cache->redis, PEACE_US))
        return;
    if (fl__chance_is(&cache->chance, 100))
        fl__client_move(&cache->client, (uint32_t)fl__chance_below(&cache->chance, life->plan.data_count));
    if (fl__client_is_idle(&cache->client))
        ask_next(cache);
    fl__client_send(&cache->client);
    fl__workload_after(cache->redis, ROUND_US, &cache->timer, do_round, cache);
}

bool fl__eviction_workload_is_drawn(uint64_t seed)
{
    struct fl__chance chance = fl__chance_begin(seed, FL__STREAM_EVICTION);
    return fl__chance_is(&chance, CACHE_CHANCE);
}

static void open_workload(void *state, struct fl__redis *redis)
{
    struct cache *cache = state;
    struct fl__chance chance = fl__chance_begin(redis->life->plan.seed, FL__STREAM_EVICTION);
    if (!fl__chance_is(&chance, CACHE_CHANCE))
        return;
    *cache = (struct cache){.redis = redis, .chance = chance};
    cache->policy = FL__VOLATILE_LRU + (uint32_t)fl__chance_below(&cache->chance, FL__ALLKEYS_RANDOM);
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++)
        cache->budgets[n] = 4000 + fl__chance_below(&cache->chance, 16000);
    fl__workload_connect(redis, &cache->client, 0);
    fl__workload_after(cache->redis, ROUND_US, &cache->timer, do_round, cache);
}

const struct fl__workload fl__eviction_workload = {
    .begins = FL__IN_FIRST_CLUSTER,
    .state_size = sizeof(struct cache),
    .open = open_workload,
};
