/* collections.c - a client that alone writes to two sets, a hash, a list and a sorted set, and compares each
 * reply with its own model. It also uses a stream, HyperLogLogs, geospatial commands and
 * SORT.
 *
 * It knows what they hold. Each of its commands stands behind ONCE, and is sent again, through any node,
 * until somebody answers; the next one is drawn then. So there is one rule:
 *
 *   L11  Each answer is the one that a value with these elements gives. */
#include "core/core.h"
#include "sim/common/chance.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/workloads/client.h"
#include "sim/workloads/redis.h"
#include "sim/workloads/workload.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define PAUSE_US (FL__SECOND / 20)
#define PEACE_US (4 * FL__SECOND) /* So long it goes on after trouble. */
#define LASTS_MS UINT64_C(1000000000) * 1000000

#define ELEMENTS 12 /* Members that there are, and fields. */

/* Sends each command through several nodes, until it is answered, and compares the answer with its own. */
struct collections {
    struct fl__redis *redis; /* NULL: it was not opened. */
    struct fl__chance chance;
    struct fl_io_op timer;
    uint64_t sets[2];         /* The members of each, */
    int64_t fields[ELEMENTS]; /* and the values of the hash; 0: it has no such field. */
    int64_t scores[ELEMENTS]; /* Of the sorted set; 0: it has no such member. */
    uint32_t list[ELEMENTS], list_count;
    /* The stream's entries and its group's pending entries, by the milliseconds of their IDs. */
    uint32_t entries[ELEMENTS], entry_count, pending[ELEMENTS], pending_count;
    uint32_t last_id, delivered_id;
    bool has_group;
    uint64_t counted, placed; /* The elements of the HyperLogLog, and the members of the geospatial index. */
    uint32_t padding;         /* Long names make values large. */
    uint64_t number;          /* Of the command that is asked. */
    bool is_answered;
    char line[512], expected[256];
    struct connection {
        struct collections *workload;
        struct fl__sim_client client;
        uint64_t number; /* That it asked; 0: it asks nothing. */
    } clients[FL__LIFE_NODES_MAX];
};

/* ----------------------------------------------------------------------------------------------- commands */

__attribute__((format(printf, 3, 4))) static void say(struct collections *workload, int64_t expected,
                                                      const char *format, ...)
{
    va_list arguments;
    int size = snprintf(workload->line, sizeof workload->line, "ONCE kept%" PRIu64 " PX %" PRIu64 " ",
                        workload->number, LASTS_MS);
    va_start(arguments, format);
    vsnprintf(workload->line + size, sizeof workload->line - (size_t)size, format, arguments);
    va_end(arguments);
    snprintf(workload->expected, sizeof workload->expected, "%" PRId64, expected);
}

static void draw_set_command(struct collections *workload, char a, uint32_t k)
{
    const char b = a == 'a' ? 'b' : 'a';
    uint64_t *one = &workload->sets[a == 'b'], *other = &workload->sets[a == 'a'];
    const uint64_t bit = (uint64_t)1 << k;
    const int width = (int)workload->padding;
    const bool has = *one & bit;
    switch (fl__chance_below(&workload->chance, 8)) {
    case 0:
    case 1:
    case 2:
        *one |= bit;
        say(workload, !has, "SADD kept-%c m%0*u", a, width, (unsigned)k);
        break;
    case 3:
        *one &= ~bit;
        say(workload, has, "SREM kept-%c m%0*u", a, width, (unsigned)k);
        break;
    case 4:
        *one &= ~bit;
        *other |= has ? bit : 0;
        say(workload, has, "SMOVE kept-%c kept-%c m%0*u", a, b, width, (unsigned)k);
        break;
    case 5:
        say(workload, __builtin_popcountll(*one | *other), "SUNIONSTORE kept-u kept-a kept-b");
        break;
    case 6:
        say(workload, __builtin_popcountll(*one & *other), "SINTERCARD 2 kept-a kept-b");
        break;
    default:
        say(workload, __builtin_popcountll(*one), "SCARD kept-%c", a);
        break;
    }
}

static void draw_hash_command(struct collections *workload, uint32_t k)
{
    int64_t *field = &workload->fields[k], count = 0;
    const int width = (int)workload->padding;
    const bool has = *field != 0;
    const int64_t change = 1 + (int64_t)fl__chance_below(&workload->chance, 9);
    switch (fl__chance_below(&workload->chance, 6)) {
    case 0:
    case 1:
    case 2:
        *field += change;
        say(workload, *field, "HINCRBY kept-h f%0*u %" PRId64, width, (unsigned)k, change);
        break;
    case 3:
        *field = change;
        say(workload, !has, "HSET kept-h f%0*u %" PRId64, width, (unsigned)k, change);
        break;
    case 4:
        *field = 0;
        say(workload, has, "HDEL kept-h f%0*u", width, (unsigned)k);
        break;
    default:
        for (uint32_t other = 0; other < ELEMENTS; other++)
            count += workload->fields[other] != 0;
        say(workload, count, "HLEN kept-h");
        break;
    }
}

static void draw_score_command(struct collections *workload, uint32_t k)
{
    int64_t *score = &workload->scores[k], count = 0;
    const int width = (int)workload->padding;
    const bool has = *score != 0;
    const int64_t change = 1 + (int64_t)fl__chance_below(&workload->chance, 9);
    switch (fl__chance_below(&workload->chance, 6)) {
    case 0:
    case 1:
    case 2:
        *score += change;
        say(workload, *score, "ZINCRBY kept-z %" PRId64 " m%0*u", change, width, (unsigned)k);
        break;
    case 3:
        *score = 0;
        say(workload, has, "ZREM kept-z m%0*u", width, (unsigned)k);
        break;
    default:
        for (uint32_t other = 0; other < ELEMENTS; other++)
            count += workload->scores[other] > change;
        say(workload, count, "ZCOUNT kept-z (%" PRId64 " +inf", change);
        break;
    }
}

/* Expects the list's first element. */
static void expect_first(struct collections *workload)
{
    snprintf(workload->expected, sizeof workload->expected, "%0240" PRIu32, workload->list[0]);
}

/* Elements are numbers with so many zeros that the list becomes large. */
static void draw_list_command(struct collections *workload, uint32_t k)
{
    const uint32_t kind = (uint32_t)fl__chance_below(&workload->chance, 8), first = workload->list[0];
    if (workload->list_count == 0 || (kind < 4 && workload->list_count < ELEMENTS)) {
        workload->list[workload->list_count++] = k;
        say(workload, workload->list_count, "RPUSH kept-l %0240" PRIu32, k);
        return;
    }
    if (kind == 7) {
        say(workload, workload->list_count, "LLEN kept-l");
        return;
    }
    say(workload, 0, kind == 6 ? "LMOVE kept-l kept-l LEFT RIGHT" : "LPOP kept-l");
    expect_first(workload);
    memmove(workload->list, workload->list + 1, (workload->list_count - 1) * sizeof *workload->list);
    if (kind == 6)
        workload->list[workload->list_count - 1] = first;
    else
        workload->list_count--;
}

/* Member k lies on the equator, k degrees or about k * 111 km from the centre of all searches. */
static void draw_derived_command(struct collections *workload, unsigned k)
{
    const uint64_t bit = (uint64_t)1 << k;
    const int width = (int)workload->padding,
              near_count = __builtin_popcountll(workload->placed & (2 * bit - 1));
    switch (fl__chance_below(&workload->chance, 8)) {
    case 0:
        say(workload, !(workload->counted & bit), "PFADD kept-p e%u", k);
        workload->counted |= bit;
        break;
    case 1:
        say(workload, 0, "PFMERGE kept-q kept-p");
        snprintf(workload->expected, sizeof workload->expected, "OK");
        break;
    case 2:
        say(workload, __builtin_popcountll(workload->counted), "PFCOUNT kept-p kept-q");
        break;
    case 3:
    case 4:
        say(workload, !(workload->placed & bit), "GEOADD kept-g %u 0 m%0*u", k, width, k);
        workload->placed |= bit;
        break;
    case 5:
        say(workload, near_count, "GEOSEARCHSTORE kept-n kept-g FROMLONLAT 0 0 BYRADIUS %u km STOREDIST",
            111 * k + 50);
        break;
    case 6:
        say(workload, near_count, "GEORADIUS kept-g 0 0 %u km STORE kept-n", 111 * k + 50);
        break;
    default:
        say(workload, 2 * (int64_t)workload->list_count, "SORT kept-l DESC GET # GET kept-* STORE kept-s");
        break;
    }
}

/* Removes a number from an array, and returns whether it was there. */
static bool take_out(uint32_t *numbers, uint32_t *count, uint32_t number)
{
    uint32_t kept = 0;
    for (uint32_t k = 0; k < *count; k++)
        if (numbers[k] != number)
            numbers[kept++] = numbers[k];
    const bool was_there = kept < *count;
    *count = kept;
    return was_there;
}

/* Scripts turn the replies of XGROUP CREATE and XREADGROUP into one text. */
static void draw_group_command(struct collections *workload, uint32_t k)
{
    uint32_t next = 0;
    while (next < workload->entry_count && workload->entries[next] <= workload->delivered_id)
        next++;
    if (!workload->has_group) {
        workload->has_group = true;
        workload->delivered_id = workload->pending_count = 0;
        say(workload, 2, "EVAL return(#redis.call('XGROUP','CREATE',KEYS[1],'g',0,'MKSTREAM').ok) 1 kept-x");
    } else if (k == 0) {
        workload->has_group = false;
        say(workload, 1, "XGROUP DESTROY kept-x g");
    } else if (k == 1) {
        say(workload, workload->pending_count, "XGROUP DELCONSUMER kept-x g c");
        workload->pending_count = 0;
    } else if (k < 8 && next < workload->entry_count && workload->pending_count < ELEMENTS) {
        workload->delivered_id = workload->pending[workload->pending_count++] = workload->entries[next];
        say(workload, workload->delivered_id,
            "EVAL return(0+redis.call('XREADGROUP','GROUP','g','c','COUNT',1,'STREAMS',KEYS[1],'>')"
            "[1][2][1][2][2]) 1 kept-x");
    } else {
        const uint32_t id = workload->delivered_id > k % 4 ? workload->delivered_id - k % 4 : 1;
        say(workload, take_out(workload->pending, &workload->pending_count, id), "XACK kept-x g %" PRIu32,
            id);
    }
}

static void draw_stream_command(struct collections *workload, uint32_t k)
{
    const uint64_t kind = fl__chance_below(&workload->chance, 12);
    if (kind < 4 && workload->entry_count < ELEMENTS) {
        const uint32_t id = workload->entries[workload->entry_count++] = ++workload->last_id;
        say(workload, 0, "XADD kept-x %" PRIu32 "-0 f%" PRIu32 " %0240" PRIu32, id, k % 2, id);
        snprintf(workload->expected, sizeof workload->expected, "%" PRIu32 "-0", id);
    } else if (kind < 5) {
        const uint32_t excess = workload->entry_count > k ? workload->entry_count - k : 0;
        workload->entry_count -= excess;
        memmove(workload->entries, workload->entries + excess, workload->entry_count * sizeof(uint32_t));
        say(workload, excess, "XTRIM kept-x MAXLEN %" PRIu32, k);
    } else if (kind < 6) {
        const uint32_t id = workload->last_id > k ? workload->last_id - k : 1;
        say(workload, take_out(workload->entries, &workload->entry_count, id), "XDEL kept-x %" PRIu32, id);
    } else if (kind < 7) {
        say(workload, workload->entry_count, "XLEN kept-x");
    } else {
        draw_group_command(workload, k);
    }
}

static void draw_command(struct collections *workload)
{
    const uint32_t k = (uint32_t)fl__chance_below(&workload->chance, ELEMENTS);
    workload->number++;
    workload->is_answered = false;
    if (fl__chance_is(&workload->chance, 250))
        draw_stream_command(workload, k);
    else if (fl__chance_is(&workload->chance, 250))
        draw_derived_command(workload, k);
    else if (fl__chance_is(&workload->chance, 250))
        draw_score_command(workload, k);
    else if (fl__chance_is(&workload->chance, 330))
        draw_list_command(workload, k);
    else if (fl__chance_is(&workload->chance, 500))
        draw_hash_command(workload, k);
    else
        draw_set_command(workload, fl__chance_is(&workload->chance, 500) ? 'a' : 'b', k);
}

/* ------------------------------------------------------------------------------------------------ answers */

static void on_answer(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct connection *one = context;
    struct collections *workload = one->workload;
    const bool is_latest = one->number == workload->number;
    char text[1024];
    (void)list;
    one->number = 0;
    if (bytes == NULL || !is_latest) /* An error: it is asked again. Or it was answered before. */
        return;
    fl__count_rule(workload->redis->life->result, FL__RULE_L11);
    if (size != strlen(workload->expected) || memcmp(bytes, workload->expected, size) != 0) {
        snprintf(text, sizeof text, "L11: %s is answered with %.*s, not %s", workload->line, (int)size, bytes,
                 workload->expected);
        fl__life_fail(workload->redis->life, FL__RULE_L11, text);
    }
    workload->is_answered = true;
    fl__mark(workload->redis->life->result, FL__MARK_KEPT);
}

static void think_soon(struct collections *workload);

static void think(struct fl_io_op *op)
{
    struct collections *workload = op->owner;
    struct connection *one =
        &workload->clients[fl__chance_below(&workload->chance, workload->redis->life->plan.data_count)];
    if (fl__workload_has_had_peace(workload->redis, PEACE_US))
        return;
    if (workload->is_answered)
        draw_command(workload);
    if (one->number == 0) {
        one->number = workload->number;
        fl__client_ask(&one->client, workload->line, on_answer, one);
    }
    think_soon(workload);
}

static void think_soon(struct collections *workload)
{
    fl_time_us pause = 1 + fl__chance_below(&workload->chance, 2 * PAUSE_US);
    fl__workload_after(workload->redis, pause, &workload->timer, think, workload);
}

static void open_workload(void *state, struct fl__redis *redis)
{
    struct collections *workload = state;
    struct fl__chance chance = fl__chance_begin(redis->life->plan.seed, FL__STREAM_KEEPER);
    if (fl__chance_is(&chance, 500))
        return;
    *workload = (struct collections){.redis = redis, .chance = chance, .is_answered = true, .padding = 1};
    if (fl__chance_is(&workload->chance, 500))
        workload->padding = 70;
    for (uint32_t n = 0; n < redis->life->plan.data_count; n++) {
        workload->clients[n].workload = workload;
        fl__workload_connect(redis, &workload->clients[n].client, n);
    }
    think_soon(workload);
}

const struct fl__workload fl__collections_workload = {
    .begins = FL__IN_FIRST_CLUSTER,
    .state_size = sizeof(struct collections),
    .open = open_workload,
};
