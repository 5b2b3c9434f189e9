/* census.c - what nodes hold, looked at now and then: after the same entry all must hold the same, in all
 * their lives (R21), and in the end no more files and connections are open than there is use for (S9). Nodes
 * compare their snapshots themselves; where one finds another state, that is one, too. */
#include "sim/nodes/census.h"

#include "base/array.h"
#include "host/net/peer.h"
#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/fatal_entries.h"
#include "sim/nodes/life.h"
#include "sim/nodes/upgrade.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define EVERY_US (250 * FL__MILLISECOND)
#define FILES_BESIDE 4       /* Open without a name, or twice: what is being removed, or read again. */
#define STREAMS_PER_MEMBER 2 /* One in use, one that is dialled. */
/* Who reads lists, waits for dates, repeats; two who quarrel about rights; three at a queue; and the four of
 * queue_deletion.c, inventory.c and logins.c. Then four of consumer_groups.c on each node, one each of
 * eviction.c and full_queue.c, two each of caching.c, dismissed_users.c, field_expiry.c, fresh_reads.c and
 * functions.c, and five of feed.c. */
#define OTHER_CLIENTS (16 + 4 + 2 + 10 + 5)

/* A state that some node had. */
struct held {
    fl_index applied;
    uint64_t state;
};

struct fl__census {
    fl_time_us next;
    struct held *list; /* By applied, ascending. */
    size_t count, capacity;
    uint32_t skips_seen;
};

struct fl__census *fl__census_create(void)
{
    struct fl__census *census = calloc(1, sizeof *census);
    if (!census)
        fl_panic(__FILE__, __LINE__, "out of memory");
    return census;
}

void fl__census_destroy(struct fl__census *census)
{
    free(census->list);
    free(census);
}

/* The first that is not before this entry. */
static size_t place_of(const struct fl__census *census, fl_index applied)
{
    size_t low = 0, high = census->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (census->list[middle].applied < applied)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void insert(struct fl__census *census, size_t place, const struct held *held)
{
    if (!FL__ARRAY_RESERVE(census->list, census->capacity, census->count + 1, 128))
        fl_panic(__FILE__, __LINE__, "out of memory");
    memmove(&census->list[place + 1], &census->list[place], (census->count - place) * sizeof *census->list);
    census->list[place] = *held;
    census->count++;
}

static void compare_state(struct fl__life_node *node)
{
    struct fl_sim_life *life = node->life;
    struct fl__census *census = life->census;
    struct held held = {0};
    held.state = life->tenant->state(node, &held.applied);
    const fl_index skipped = fl__fatal_entries_newly_skipped(node, &census->skips_seen);
    if (skipped > 0)
        census->count = place_of(census, skipped);
    if (held.applied == 0 ||
        fl__exempt_if(life->result, FL__EXEMPT_SKIPPED_ENTRY, fl__fatal_entries_is_void(node, held.applied)))
        return;
    size_t place = place_of(census, held.applied);
    bool is_known = place < census->count && census->list[place].applied == held.applied;
    if (!is_known) {
        insert(census, place, &held);
        return;
    }
    fl__mark(life->result, FL__MARK_SAME_STATE);
    fl__count_rule(life->result, FL__RULE_R21);
    if (census->list[place].state == held.state)
        return;
    char text[160];
    snprintf(text, sizeof text, "R21: %s has a different state after entry %" PRIu64 " than was there before",
             node->name, held.applied);
    fl__life_fail(life, FL__RULE_R21, text);
}

static bool had_wrong_state(const struct fl_sim_life *life, const char *name)
{
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].had_wrong_state && strcmp(life->nodes[n].name, name) == 0)
            return true;
    return false;
}

/* A quarantine may be over before the next census, but better_seen_at stays. */
static void check_quarantine(const struct fl__life_node *node)
{
    char text[160];
    if (!node->node || node->node->snapshots.quarantine.better_seen_at == 0 ||
        fl__exempt_if(node->life->result, FL__EXEMPT_WRONG_STATE, node->had_wrong_state))
        return;
    snprintf(text, sizeof text, "R21: %s has quarantined its state, which the simulator has not changed",
             node->name);
    fl__life_fail(node->life, FL__RULE_R21, text);
}

/* What the node found when it compared its snapshots with the others'. */
static void hear_findings(struct fl__life_node *node)
{
    for (uint32_t k = 0; node->node && k < node->node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->node->transport.slots[k];
        if (!slot->used || slot->replica->comparison.compared == 0)
            continue;
        fl__mark(node->life->result, FL__MARK_COMPARED);
        const bool was_made_wrong = node->had_wrong_state || had_wrong_state(node->life, slot->member.name);
        if (!slot->replica->comparison.differs ||
            fl__exempt_if(node->life->result, FL__EXEMPT_WRONG_STATE, was_made_wrong))
            continue;
        char text[FL_NAME_MAX + 160];
        snprintf(text, sizeof text, "R21: %s and %s have saved different states after entry %" PRIu64,
                 node->name, slot->member.name, slot->replica->comparison.compared);
        fl__life_fail(node->life, FL__RULE_R21, text);
    }
}

static void look_at_all(struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.count; n++) {
        struct fl__life_node *node = &life->nodes[n];
        if (node->power != FL__POWER_ON)
            continue;
        if (life->tenant->state && !fl__life_is_witness(node))
            compare_state(node);
        hear_findings(node);
        check_quarantine(node);
    }
}

/* Looks at all running nodes, now and then. */
static void take_census(struct fl_sim_life *life)
{
    if (life->census->next > fl__life_now(life))
        return;
    life->census->next = fl__life_now(life) + (life->lasting.is_active ? 8 * EVERY_US : EVERY_US);
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].power == FL__POWER_ON)
            fl__upgrade_check_peers(&life->nodes[n]);
    look_at_all(life);
}

static void count_file(void *context, const char *path)
{
    (void)path;
    ++*(uint32_t *)context;
}

/* True: no more than there is use for. */
static bool is_lean(struct fl__life_node *node, char *text, size_t text_size)
{
    const struct fl_sim_life *life = node->life;
    uint32_t files = FILES_BESIDE, open_files = fl__memory_open_files(node->io);
    uint32_t streams = STREAMS_PER_MEMBER * life->plan.count + life->plan.client_count +
                       FL__SIM_LISTENERS_MAX + FL__SIM_LOCKERS_MAX + OTHER_CLIENTS;
    uint32_t open_streams = fl__memory_open_streams(node->io);
    fl__disk_each(node->disk, count_file, &files);
    snprintf(text, text_size,
             "S9: %s has %" PRIu32 " files and %" PRIu32 " connections open at rest; %" PRIu32 " and %" PRIu32
             " would do",
             node->name, open_files, open_streams, files, streams);
    const bool has_deleted_files = node->notice_by != 0; /* They stay open, without names. */
    return (open_files <= files ||
            fl__exempt_if(life->result, FL__EXEMPT_DELETED_FILES, has_deleted_files)) &&
           open_streams <= streams;
}

bool fl__census_close(struct fl_sim_life *life, char *text, size_t text_size)
{
    look_at_all(life);
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].power == FL__POWER_ON && !is_lean(&life->nodes[n], text, text_size))
            return false;
    return true;
}

static void release(struct fl_sim_life *life)
{
    fl__census_destroy(life->census);
}

const struct fl__life_module fl__census_life_module = {
    .after_step = take_census,
    .release = release,
};
