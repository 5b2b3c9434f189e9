/* admin.c - see admin.h. */
#include "admin/state/admin.h"

#include "admin/state/errors.h"
#include "host/members/poll.h"
#include "host/node/level.h"
#include "host/observe.h"

struct fl__admin *fl__admin_of(const struct fl_node *node)
{
    return node ? (struct fl__admin *)fl__node_facts(node).observer : NULL;
}

void fl__admin_set_script_hash(struct fl__admin *admin, uint32_t hash)
{
    fl__node_set_script_hash(admin->node, hash);
}

void fl__admin_enable_client_probes(struct fl__admin *admin)
{
    fl__node_enable_client_probes(admin->node);
}

void fl__admin_step_aside(struct fl__admin *admin, bool steps_aside)
{
    fl__node_step_aside(admin->node, steps_aside);
}

void fl__admin_set_reading(struct fl__admin *admin, bool is_reading)
{
    fl__node_set_reading(admin->node, is_reading);
}

uint32_t fl__admin_unreached_ports(const struct fl__admin *admin)
{
    return fl__node_probe_facts(admin->node).unreached;
}

bool fl__admin_is_probed(const struct fl__admin *admin)
{
    return fl__node_probe_facts(admin->node).is_probed;
}

void fl__admin_set_local_values(struct fl__admin *admin, struct fl__bytes values)
{
    fl__node_set_local_values(admin->node, values.data, values.size);
}

struct fl__bytes fl__admin_local_values(const struct fl__admin *admin, fl_id member)
{
    struct fl__bytes values = {0};
    values.size = fl__node_local_values(admin->node, member, &values.data);
    return values;
}

bool fl__admin_is_majority(const struct fl__admin *admin, const fl_id *members, uint32_t count)
{
    return fl__node_is_majority(admin->node, members, count);
}

uint32_t fl__admin_require_snapshots(struct fl__admin *admin)
{
    fl__level_require_snapshots(admin->node);
    return fl__level_floor(admin->node);
}

void fl__admin_entry_era(const struct fl__admin *admin, fl_index index, uint32_t *level,
                         uint64_t *restored_us)
{
    fl__node_entry_era(admin->node, index, level, restored_us);
}

int fl__admin_poll_attach(struct fl__admin *admin, const struct fl__poll_hooks *hooks, void *context)
{
    return fl__poll_attach(admin->node, hooks, context);
}

enum fl__poll_reach fl__admin_poll_reach(const struct fl__admin *admin)
{
    return fl__poll_reach(admin->node);
}

void fl__admin_poll_soon(struct fl__admin *admin)
{
    fl__poll_soon(admin->node);
}

struct fl__error_source fl__admin_error_source(const struct fl__admin *admin)
{
    struct fl__error_source source = {.node = admin->node,
                                      .name = admin->name,
                                      .address = admin->listen,
                                      .hides_clients = admin->hides_clients,
                                      .is_stopping = admin->node && fl__node_facts(admin->node).is_closing};
    if (admin->hooks)
        admin->hooks->fill_source(admin->context, &source);
    return source;
}
