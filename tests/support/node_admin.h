/* node_admin.h - what src/admin needs of the fake node of server_world.h: a part of that header. */
#ifndef FAIRLEAD_TEST_NODE_ADMIN_H
#define FAIRLEAD_TEST_NODE_ADMIN_H

#include "host/members/poll.h"
#include "host/members/rivals.h"
#include "host/members/unlisted.h"
#include "host/node/level.h"
#include "host/observe.h"

static void node_create_admin(struct fl_node *node, struct fl_io *io, const struct fl_node_options *options)
{
    node->options = *options;
    node->admin = (struct fl__admin){.io = io, .node = node, .log = {options->log, options->log_context}};
    (void)snprintf(node->admin.name, sizeof node->admin.name, "%s", options->name);
    assert_true(fl__events_init(&node->admin.events, 1024));
}

void fl__node_set_script_hash(struct fl_node *node, uint32_t hash)
{
    (void)node, (void)hash;
}

void fl__node_enable_client_probes(struct fl_node *node)
{
    (void)node;
}

void fl__node_set_local_values(struct fl_node *node, const char *data, size_t size)
{
    assert_true(size <= sizeof node->values[0].data);
    memcpy(node->values[0].data, data, size);
    node->values[0].size = size;
}

size_t fl__node_local_values(struct fl_node *node, fl_id member, const char **data)
{
    for (uint32_t k = 0; k < node->status.peer_count; k++) {
        const struct fl_node_peer *peer = &node->status.peers[k];
        *data = node->values[k].data;
        if (peer->member.id == member && (peer->self || peer->up))
            return node->values[k].size;
    }
    return 0;
}

bool fl__node_is_majority(const struct fl_node *node, const fl_id *members, uint32_t count)
{
    uint32_t voters = 0, counted = 0;
    for (uint32_t k = 0; k < node->status.peer_count; k++) {
        const struct fl_node_peer *peer = &node->status.peers[k];
        voters += peer->voter;
        for (uint32_t at = 0; at < count; at++)
            counted += peer->voter && peer->member.id == members[at];
    }
    return counted > voters / 2;
}

void fl__level_require_snapshots(struct fl_node *node)
{
    node->requires_snapshots = true;
}

uint32_t fl__level_floor(const struct fl_node *node)
{
    return node->world->floor != 0 ? node->world->floor : FL__LEVEL_FLOOR;
}

void fl__node_entry_era(const struct fl_node *node, fl_index index, uint32_t *level, uint64_t *restored_us)
{
    *level = node_entry_level(node);
    *restored_us = index >= node->restored_at ? node->restored_us : 0;
}

int fl__joins_accept(struct fl_node *node, const struct fl__join_gate *gate, void *context)
{
    node->join_gate = gate;
    node->join_context = context;
    return FL_OK;
}

void fl__node_set_reading(struct fl_node *node, bool is_reading)
{
    node->is_reading = is_reading;
}

void fl__node_step_aside(struct fl_node *node, bool steps_aside)
{
    assert_false(node->in_callback);
    node->steps_aside = steps_aside;
}

struct fl__probe_facts fl__node_probe_facts(const struct fl_node *node)
{
    return (struct fl__probe_facts){.is_probed = node->is_probed, .unreached = node->unreached_ports};
}

struct fl__node_facts fl__node_facts(const struct fl_node *node)
{
    return (struct fl__node_facts){
        .observer = &node->world->node->admin.observer, .options = &node->options, .state_kind = "memory"};
}

void fl__unlisted_report(const struct fl_node *node, struct fl__list_report *out)
{
    (void)node;
    *out = (struct fl__list_report){.is_known = true};
}

const char *fl__rivals_waiting(const struct fl_node *node)
{
    (void)node;
    return "";
}

bool fl__rivals_must_wait(const struct fl_node *node)
{
    (void)node;
    return false;
}

uint64_t fl__node_disk_free(struct fl_node *node)
{
    (void)node;
    return 0;
}

int fl__poll_attach(struct fl_node *node, const struct fl__poll_hooks *hooks, void *context)
{
    node->poll_hooks = hooks;
    node->poll_context = context;
    return FL_OK;
}

enum fl__poll_reach fl__poll_reach(const struct fl_node *node)
{
    return node->poll_reach;
}

/* A test that sets the node's poll_reach takes the questions through the hooks. */
void fl__poll_soon(struct fl_node *node)
{
    assert_int_equal(node->poll_reach, FL__POLL_POSSIBLE);
}

/* No other member is ever reached. */
int fl__admin_forward_send(struct fl_node *node, const struct fl__admin_request *request)
{
    node->forwarded = *request;
    return FL_EUNAVAILABLE;
}

void fl__admin_forward_reply(struct fl_node *node, const struct fl__return_address *to, int result,
                             const void *data, size_t size)
{
    (void)node, (void)to, (void)result, (void)data, (void)size;
    fail_msg("the fake node has forwarded no command");
}

#endif
