/* journal_damage.c - see journal_damage.h. */
#include "sim/nodes/journal_damage.h"

#include "groups/disk/journal_format.h"
#include "log/log.h"
#include "sim/common/sim.h"
#include "sim/nodes/group_process.h"
#include "sim/nodes/life.h"
#include "sim/nodes/neighbors.h"

#include <inttypes.h>

#define GROUP_COUNT (1 + FL__NEIGHBORS_USUAL_MAX)
#define JOURNAL FL__GROUP_PROCESS_ROOT "/journal"

struct finding {
    bool has_opened;
    fl_term term;
    fl_id vote;
    fl_index last;
};

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state, (void)entry, (void)request;
}

static void on_opened(void *state, struct fl_node *node, const struct fl_error_report *report)
{
    struct fl_node_status status;
    (void)report;
    if (!node)
        return;
    fl_node_status(node, &status);
    *(struct finding *)state =
        (struct finding){true, status.term, status.has_vote ? status.vote : 0, status.last};
    fl_node_close(node, NULL, NULL);
}

/* Opens all groups on a copy of the disk, in which the bits of `mask` are flipped. */
static void open_copy(const struct fl__life_node *node, uint64_t offset, uint8_t mask,
                      struct finding findings[GROUP_COUNT])
{
    struct fl__disk *disk = fl__disk_after_power_loss(node->disk, FL__SURVIVES_ALL, 0);
    struct fl__world *world = fl__world_create(1);
    struct fl_io *io = fl__memory_create(world, disk);
    const struct fl_groups_options shared = fl__group_process_options(node);
    struct fl_node_options own;
    struct fl_groups *groups;
    fl_node_options_init(&own);
    own.segment_size = node->life->plan.segment_size;
    fl__disk_set_capacity(disk, UINT64_MAX);
    fl__disk_flip(disk, JOURNAL, offset, mask);
    if (fl_groups_open(&groups, io, &shared, NULL) == FL_OK) {
        for (uint32_t id = 0; id < GROUP_COUNT; id++) {
            const struct fl_machine machine = {.state = &findings[id], .apply = apply};
            if (fl_group_open(groups, id, &own, &machine, on_opened, NULL) != FL_OK)
                break;
        }
        fl__world_advance(world, FL__SECOND);
        fl_groups_close(groups, NULL, NULL);
        fl__world_advance(world, FL__SECOND);
    }
    fl__memory_destroy(io);
    fl__world_destroy(world);
    fl__disk_destroy(disk);
}

static bool has_record(const uint8_t *batch, size_t size, uint32_t id)
{
    struct fl__cursor in = fl__cursor_of(batch + FL__JOURNAL_BATCH_HEADER, size - FL__JOURNAL_BATCH_HEADER);
    struct fl__journal_receipt receipt;
    struct fl__journal_record record;
    while (fl__journal_get_receipt(&in, &receipt))
        continue;
    while (in.left > 0 && fl__journal_get_record(&in, &record))
        if (record.group == id)
            return true;
    return false;
}

static void fail(const struct fl__life_node *node, const char *rule, uint32_t id, const char *what)
{
    char text[200];
    snprintf(text, sizeof text, "%s: after a bit of the journal is flipped, group %" PRIu32 " of %s %s", rule,
             id, node->name, what);
    fl__life_fail(node->life, rule, text);
}

void fl__journal_damage_check(const struct fl__life_node *node, uint64_t offset, size_t size)
{
    const uint64_t bit = fl__chance_below(fl__neighbors_chance(node->life->neighbors), 8 * (uint64_t)size);
    struct finding intact[GROUP_COUNT] = {0}, damaged[GROUP_COUNT] = {0};
    size_t file_size;
    open_copy(node, offset, 0, intact);
    open_copy(node, offset + bit / 8, (uint8_t)(1u << bit % 8), damaged);
    const uint8_t *batch = fl__disk_bytes(node->disk, JOURNAL, &file_size) + offset;
    for (uint32_t id = 0; id < GROUP_COUNT; id++) {
        const struct finding *before = &intact[id], *after = &damaged[id];
        if (!before->has_opened)
            continue;
        fl__mark(node->life->result, after->has_opened ? FL__MARK_GROUP_SPARED : FL__MARK_GROUP_REFUSED);
        if (!after->has_opened && !has_record(batch, size, id))
            fail(node, "L84", id, "does not open, although it has no record in that batch");
        if (after->has_opened &&
            (after->term != before->term || after->vote != before->vote || after->last != before->last))
            fail(node, "L85", id, "opens as if it had lost nothing");
    }
}
