/* full_queue.c - a worker that moves jobs between two sets, through a node that is above maxmemory.
 *
 * Each move removes a job from one set, and then adds it to the other. It is a script, or a transaction that
 * ends with a script. Some scripts call an unknown command between the two writes. The node is above its
 * limit only for the moment of a move, so that the other workloads go on.
 *
 *   L42  Each job is in one of the two sets. */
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

#define QUEUE_CHANCE 150
#define ROUND_US (FL__SECOND / 5)
#define JOB_COUNT 4

struct queue {
    struct fl__redis *redis; /* NULL: it was not opened. */
    struct fl__chance chance;
    struct fl_io_op timer;
    struct fl__sim_client client;
    bool has_jobs, is_resting;
    bool has_set_limit; /* On the client's node. */
};

static void set_limit(struct queue *queue, bool is_full)
{
    const struct fl__life_node *node = &queue->redis->life->nodes[queue->client.node];
    if (queue->has_set_limit != is_full && node->power == FL__POWER_ON && node->server != NULL &&
        node->server->options.memory_max == !is_full)
        node->server->options.memory_max = is_full;
    queue->has_set_limit = is_full;
}

static char kind_of(const struct queue *queue)
{
    if (queue->client.in.part_count == 0)
        return '\0';
    return queue->client.in.parts[0].kind;
}

static void on_added(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue *queue = context;
    (void)list, (void)bytes, (void)size;
    queue->has_jobs = kind_of(queue) == ':';
}

static void on_moved(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue *queue = context;
    (void)list, (void)bytes, (void)size;
    if (kind_of(queue) == ':' && queue->has_set_limit)
        fl__mark(queue->redis->life->result, FL__MARK_MOVED_ABOVE_LIMIT);
    set_limit(queue, false);
}

static void on_listed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct queue *queue = context;
    (void)list, (void)bytes, (void)size;
    if (kind_of(queue) == '*')
        fl__count_rule(queue->redis->life->result, FL__RULE_L42);
    if (kind_of(queue) == '*' && queue->client.in.part_count != 1 + JOB_COUNT)
        fl__life_fail(queue->redis->life, FL__RULE_L42,
                      "L42: a script or a transaction has lost a job halfway");
}

static void move_job(struct queue *queue)
{
    const unsigned job = (unsigned)fl__chance_below(&queue->chance, JOB_COUNT);
    const unsigned from = (unsigned)fl__chance_below(&queue->chance, 2);
    const bool is_transaction = fl__chance_is(&queue->chance, 300);
    char command[32], call[64], script[160];
    snprintf(command, sizeof command, "SREM jobs:%u %u", from, job);
    snprintf(call, sizeof call, "redis.call('srem','jobs:%u',%u);", from, job);
    snprintf(script, sizeof script, "EVAL %s%sreturn(redis.call('sadd','jobs:%u',%u)) 0",
             is_transaction ? "" : call, fl__chance_is(&queue->chance, 200) ? "redis.call('unknown');" : "",
             1 - from, job);
    set_limit(queue, fl__chance_is(&queue->chance, 700));
    if (is_transaction)
        fl__client_ask_all(&queue->client, (const char *const[]){"MULTI", command, script, "EXEC"}, 4,
                           on_moved, queue);
    else
        fl__client_ask(&queue->client, script, on_moved, queue);
    fl__client_ask(&queue->client, "SUNION jobs:0 jobs:1", on_listed, queue);
}

static void do_round(struct fl_io_op *op)
{
    struct queue *queue = op->owner;
    struct fl_sim_life *life = queue->redis->life;
    set_limit(queue, false);
    if (queue->is_resting)
        return;
    if (fl__chance_is(&queue->chance, 100))
        fl__client_move(&queue->client, (uint32_t)fl__chance_below(&queue->chance, life->plan.data_count));
    if (fl__client_is_idle(&queue->client) && !queue->has_jobs)
        fl__client_ask(&queue->client, "SADD jobs:0 0 1 2 3", on_added, queue);
    else if (fl__client_is_idle(&queue->client))
        move_job(queue);
    fl__client_send(&queue->client);
    fl__workload_after(queue->redis, ROUND_US, &queue->timer, do_round, queue);
}

static void open_workload(void *state, struct fl__redis *redis)
{
    struct queue *queue = state;
    struct fl__chance chance = fl__chance_begin(redis->life->plan.seed, FL__STREAM_FULL_QUEUE);
    if (!fl__chance_is(&chance, QUEUE_CHANCE))
        return;
    *queue = (struct queue){.redis = redis, .chance = chance};
    fl__workload_connect(redis, &queue->client, 0);
    fl__workload_after(queue->redis, ROUND_US, &queue->timer, do_round, queue);
}

static void rest(void *state)
{
    struct queue *queue = state;
    queue->is_resting = true;
    if (queue->redis != NULL)
        set_limit(queue, false);
}

const struct fl__workload fl__full_queue_workload = {
    .begins = FL__IN_FIRST_CLUSTER,
    .state_size = sizeof(struct queue),
    .open = open_workload,
    .rest = rest,
};
