/* observe.c - see observe.h. */
#include "host/observe.h"

#include "host/node/host.h"
#include "host/node/level.h"
#include "host/replication/apply.h"
#include "host/snapshot/free_space.h"

#include <string.h>

struct fl__node_facts fl__node_facts(const struct fl_node *node)
{
    const bool has_snapshots = node->snapshots.functions.take != NULL;
    return (struct fl__node_facts){.observer = node->observer,
                                   .options = &node->options,
                                   .state_kind = node->on_disk_tasks ? "disk"
                                                 : has_snapshots     ? "memory"
                                                                     : "none",
                                   .is_closing = node->is_closing,
                                   .is_drained = node->transport.state.is_drained};
}

uint64_t fl__node_disk_free(struct fl_node *node)
{
    const uint64_t size = fl__free_space_poll(node);
    return size == FL__FREE_SPACE_UNKNOWN ? 0 : size > 0 ? size : 1;
}

void fl__node_set_script_hash(struct fl_node *node, uint32_t hash)
{
    node->machine_report.script_hash = hash;
}

void fl__node_set_reading(struct fl_node *node, bool is_reading)
{
    node->machine_report.is_reading = is_reading;
}

void fl__node_step_aside(struct fl_node *node, bool steps_aside)
{
    if (node->is_closing || node->steps_aside == steps_aside)
        return;
    node->steps_aside = steps_aside;
    fl__node_wake(node);
}

void fl__node_enable_client_probes(struct fl_node *node)
{
    node->transport.state.client_probes.is_enabled = true;
}

struct fl__probe_facts fl__node_probe_facts(const struct fl_node *node)
{
    const struct fl__client_probes *probes = &node->transport.state.client_probes;
    struct fl__probe_facts facts = {.is_probed = probes->is_enabled && fl__roster_voters(&node->roster) > 1};
    if (probes->roster_hash == fl__roster_hash_ids(&node->roster)) { /* Else the members have just changed. */
        facts.reached = probes->reached;
        facts.unreached = probes->unreached;
    }
    return facts;
}

void fl__node_set_local_values(struct fl_node *node, const char *data, size_t size)
{
    struct fl__peer_values *values = &node->transport.state.local_values;
    fl_assert(size <= sizeof values->data);
    values->size = (uint8_t)size;
    memcpy(values->data, data, size);
    fl__node_wake(node);
}

size_t fl__node_local_values(struct fl_node *node, fl_id member, const char **data)
{
    const struct fl__peer_values *values = &node->transport.state.local_values;
    if (member != node->identity.incarnation) {
        const struct fl__slot *slot = fl__transport_slot(&node->transport, member);
        /* Until a member says on a connection that it takes part, its state may be of an earlier process. */
        if (!slot || !slot->is_up || !slot->state.takes_part)
            return 0;
        values = &slot->state.local_values;
    }
    *data = values->data;
    return values->size;
}

bool fl__node_is_majority(const struct fl_node *node, const fl_id *members, uint32_t count)
{
    uint64_t are_counted[FL_MEMBERS_MAX + 1] = {0}; /* The place after the last member is for strangers. */
    for (uint32_t k = 0; k < count; k++)
        are_counted[fl__roster_place(&node->roster, members[k])] = 1;
    return node->roster.count > 0 && fl__roster_agree(&node->roster, are_counted) > 0;
}

void fl__node_entry_era(const struct fl_node *node, fl_index index, uint32_t *level, uint64_t *restored_us)
{
    *level = fl__level_at(node, index);
    *restored_us = fl__apply_restored_us(node, index);
}
