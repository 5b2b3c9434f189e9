/* queue_deletion.c - a client that deletes a queue whose blocked client has just disconnected.
 *
 * Each round has a key of its own. A consumer blocks in BLPOP. A producer sends RPUSH and DEL, and the
 * consumer disconnects at about that moment. If the element was popped for it, its node returns the element
 * to the list, with an entry that comes after the DEL.
 *
 *   L19  A queue does not exist after its only RPUSH and then its DEL were acknowledged. */
#include "core/core.h"
#include "sim/common/chance.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/workloads/client.h"
#include "sim/workloads/redis.h"
#include "sim/workloads/workload.h"

#include <inttypes.h>

#define RUN_CHANCE 200
#define PAUSE_US (FL__SECOND / 10)
#define PATIENCE_US (2 * FL__SECOND)
#define PEACE_US (2 * FL__SECOND) /* So long the rounds go on after the faults. */

#define DELETED_MAX 32

struct queue_deletion {
    struct fl__redis *redis; /* NULL: it was not opened. */
    struct fl__chance chance;
    struct fl_io_op timer;
    struct fl__sim_client consumer, producer;
    uint32_t queue;  /* The number of this round's key. */
    bool is_blocked; /* The consumer has got no element in this round. */
    bool is_pushed;  /* RPUSH was acknowledged. */
    fl_time_us pushed_at;
    uint32_t deleted[DELETED_MAX], deleted_count; /* A ring of the latest queues that were deleted. */
};

static struct fl_sim_life *life_of(const struct queue_deletion *deletion)
{
    return deletion->redis->life;
}

static void after(struct queue_deletion *deletion, fl_time_us delay, void (*step)(struct fl_io_op *op))
{
    fl__workload_after(deletion->redis, delay, &deletion->timer, step, deletion);
}

static void move(struct queue_deletion *deletion, struct fl__sim_client *client)
{
    fl__client_move(client,
                    (uint32_t)fl__chance_below(&deletion->chance, life_of(deletion)->plan.data_count));
}

/* ------------------------------------------------------------------------------------------------ replies */

static void on_popped(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue_deletion *deletion = context;
    (void)list, (void)bytes, (void)size;
    deletion->is_blocked = deletion->consumer.in.part_count == 0;
}

static void on_pushed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue_deletion *deletion = context;
    (void)list, (void)size;
    deletion->is_pushed = bytes != NULL;
}

static void on_deleted(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue_deletion *deletion = context;
    (void)list, (void)size;
    if (!bytes || !deletion->is_pushed)
        return;
    deletion->deleted[deletion->deleted_count++ % DELETED_MAX] = deletion->queue;
    if (bytes[0] == '0' && deletion->is_blocked && !deletion->consumer.first)
        fl__mark(life_of(deletion)->result, FL__MARK_ABANDONED);
}

static void on_counted(void *context, uint32_t list, const char *bytes, size_t size)
{
    (void)list, (void)size;
    if (bytes)
        fl__count_rule(life_of(context)->result, FL__RULE_L19);
    if (bytes && bytes[0] != '0')
        fl__life_fail(life_of(context), FL__RULE_L19,
                      "L19: a queue exists again after its DEL was acknowledged");
}

/* ------------------------------------------------------------------------------------------------ a round */

static void begin_round(struct fl_io_op *op);

static void disconnect(struct fl_io_op *op)
{
    struct queue_deletion *deletion = op->owner;
    move(deletion, &deletion->consumer);
    after(deletion, PAUSE_US, begin_round);
}

static void push_and_delete(struct fl_io_op *op)
{
    struct queue_deletion *deletion = op->owner;
    const struct fl__world_settings *world = &life_of(deletion)->plan.world;
    const fl_time_us commit_us = 4 * world->network_time_us_max + 2 * world->file_time_us_max;
    char line[64];
    snprintf(line, sizeof line, "RPUSH queue%" PRIu32 " job", deletion->queue);
    fl__client_ask(&deletion->producer, line, on_pushed, deletion);
    snprintf(line, sizeof line, "DEL queue%" PRIu32, deletion->queue);
    fl__client_ask(&deletion->producer, line, on_deleted, deletion);
    fl__client_send(&deletion->producer);
    deletion->pushed_at = fl__life_now(life_of(deletion));
    after(deletion, 1 + fl__chance_below(&deletion->chance, commit_us), disconnect);
}

static void count_deleted(struct queue_deletion *deletion)
{
    char line[16 + 16 * DELETED_MAX] = "EXISTS";
    size_t size = sizeof "EXISTS" - 1;
    for (uint32_t k = 0; k < deletion->deleted_count && k < DELETED_MAX; k++)
        size += (size_t)snprintf(line + size, sizeof line - size, " queue%" PRIu32, deletion->deleted[k]);
    if (deletion->deleted_count > 0)
        fl__client_ask(&deletion->producer, line, on_counted, deletion);
}

static void begin_round(struct fl_io_op *op)
{
    struct queue_deletion *deletion = op->owner;
    const struct fl_sim_life *life = life_of(deletion);
    char line[64];
    if (fl__workload_has_had_peace(deletion->redis, PEACE_US))
        return;
    if (!fl__client_is_idle(&deletion->producer) && fl__life_now(life) - deletion->pushed_at < PATIENCE_US) {
        after(deletion, PAUSE_US, begin_round);
        return;
    }
    if (!deletion->is_pushed || !fl__client_is_idle(&deletion->producer))
        move(deletion, &deletion->producer);
    count_deleted(deletion);
    deletion->queue++;
    deletion->is_pushed = false;
    snprintf(line, sizeof line, "BLPOP queue%" PRIu32 " 0", deletion->queue);
    fl__client_ask(&deletion->consumer, line, on_popped, deletion);
    fl__client_send(&deletion->consumer);
    after(deletion, PAUSE_US + 2 * life->plan.think_us, push_and_delete);
}

static void open_workload(void *state, struct fl__redis *redis)
{
    struct queue_deletion *deletion = state;
    struct fl__chance chance = fl__chance_begin(redis->life->plan.seed, FL__STREAM_DELETER);
    if (!fl__chance_is(&chance, RUN_CHANCE))
        return;
    *deletion = (struct queue_deletion){.redis = redis, .chance = chance};
    fl__workload_connect(redis, &deletion->consumer, 0);
    fl__workload_connect(redis, &deletion->producer, 0);
    after(deletion, PAUSE_US, begin_round);
}

const struct fl__workload fl__queue_deletion_workload = {
    .begins = FL__IN_FIRST_CLUSTER,
    .state_size = sizeof(struct queue_deletion),
    .open = open_workload,
};
