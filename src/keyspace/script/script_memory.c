/* script_memory.c - MEMORY USAGE in a script that every node runs.
 *
 * What a value really takes differs between nodes: it depends on spare capacity, on where the leaves of its
 * trees end, and on whether the node has loaded a snapshot. This estimate uses only what snapshots hold. A
 * script may store it, so the numbers here are part of what entries mean. SAMPLES is checked and ignored. */
#include "keyspace/collections/tree.h"
#include "keyspace/commands/commands.h"
#include "keyspace/script/script_call.h"
#include "keyspace/store/item.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#define KEY_OVERHEAD 64 /* The item, malloc's share, and a bucket. */
#define DEADLINE_OVERHEAD 16
#define ELEMENT_OVERHEAD 5 /* An element's sizes and place in its leaf, and its share of the branches. */
#define SAMPLE_COUNT 16
#define SAMPLE_COST 150

/* From elements at evenly spaced ranks. */
static uint64_t estimate_tree(const struct fl__tree *tree)
{
    const uint64_t count = fl__tree_count(tree);
    uint64_t sampled_size = 0;
    for (uint64_t k = 0; k < SAMPLE_COUNT; k++) {
        struct fl__spot spot;
        if (fl__tree_at(tree, count * (2 * k + 1) / (2 * (uint64_t)SAMPLE_COUNT), &spot))
            sampled_size += ELEMENT_OVERHEAD + spot.element.key.size + spot.element.value.size;
    }
    return count * sampled_size / SAMPLE_COUNT;
}

static uint64_t estimate(const struct fl__item *item)
{
    struct fl__tree roots[FL__ROOTS_MAX];
    const uint64_t size =
        KEY_OVERHEAD + (uint64_t)item->key_size + (item->deadline != 0 ? DEADLINE_OVERHEAD : 0);
    if (fl__item_roots(item, roots) == 0)
        return size + item->value_size;
    const uint64_t deadlines =
        fl__item_is_expiring_hash(item) ? 2 * estimate_tree(&roots[FL__ROOT_DEADLINES]) : 0;
    return size + estimate_tree(&roots[0]) * fl__types[item->type].tree_count + deadlines;
}

void fl__script_memory_usage(struct fl__call *call)
{
    struct fl__reply *reply = call->reply;
    const size_t start = reply->size;
    if (!fl__work_charge(call, (uint64_t)SAMPLE_COUNT * SAMPLE_COST))
        return;
    /* The command itself answers wrong arguments and a missing key. Only its number is replaced. */
    fl__key_memory_usage(call);
    if (reply->failed || reply->data[start] != ':')
        return;
    reply->size = start;
    fl__reply_integer(reply, (int64_t)estimate(fl__store_find(call->store, call->args[2])));
}
