/* address_change.c - records the new address of a member that was restarted with another peer port, or on
 * another machine with its old disk.
 *
 * Such a member dials the others, and announces its address in the handshake. That address may differ from
 * the configured one although nothing has moved: a host name and an IP address can mean the same machine, and
 * the address on which a node listens need not be the one at which others reach it. So the leader probes the
 * old address first, and changes the configuration only if the member answers only at the new one. */
#include "host/members/address_change.h"

#include "host/common/module.h"
#include "host/members/change.h"
#include "host/members/locate.h"
#include "host/node/host.h"
#include "host/node/level.h"

#include <string.h>

#define AGAIN_US ((fl_time_us)30000000)

struct fl__address_change {
    struct fl__probe *probe; /* Looks for a member at its old address; NULL: no probe is under way. */
    fl_id probed_id;
    fl_time_us own_checked_at; /* When this node's own address was checked last; 0: never. */
    fl_time_us next_at;        /* Of the next check. */
    struct fl__locate_advice advice;
};

/* If this node advertises no specific address, its address is the one from which its peers see it. A loopback
 * address counts only if the configured one is a loopback address too. Empty: unknown. */
static const char *own_address(const struct fl_node *node)
{
    const struct fl_node_member *self = fl__roster_find(&node->roster, node->identity.incarnation);
    const char *seen = node->transport.seen_address;
    if (!fl__address_is_any(node->advertise))
        return node->advertise;
    return !fl_address_is_loopback(seen) || (self && fl_address_is_loopback(self->address)) ? seen : "";
}

static const char *told_address(struct fl_node *node, fl_id id, fl_time_us **looked_at)
{
    struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (id == node->identity.incarnation) {
        *looked_at = &node->address_change->own_checked_at;
        return own_address(node);
    }
    if (!slot || !slot->is_up)
        return "";
    *looked_at = &slot->replica->moved_at;
    return slot->told_address;
}

static void on_changed(void *context, const struct fl_change_outcome *outcome)
{
    struct fl_node *node = context;
    if (outcome->result != FL_OK)
        fl__say(&node->log, FL_LOG_DEBUG, "did not record the new address of %s: %s", outcome->member,
                fl_error_text(outcome->result));
}

/* Requests the address change, for a member that other machines cannot reach at its configured address. */
static void request_change(struct fl_node *node, const struct fl_node_member *member)
{
    fl_time_us *looked_at;
    const struct fl_node_change change = {.what = FL_CHANGE_ADDRESS,
                                          .name = member->name,
                                          .id = member->id,
                                          .address = told_address(node, member->id, &looked_at)};
    if (change.address[0] != '\0' && fl_node_change(node, &change, on_changed, node) != FL_OK)
        fl__say(&node->log, FL_LOG_DEBUG, "cannot record the new address of %s now", member->name);
}

/* A member that listens on all addresses also answers at a loopback address or at 0.0.0.0, but only to its
 * own machine. */
static bool is_useless(struct fl_node *node, const struct fl_node_member *member, const char *told)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, member->id);
    const bool listens_anywhere = slot ? slot->listens_anywhere : node->transport.any_port != 0;
    return listens_anywhere && !fl_address_is_loopback(told) &&
           (fl_address_is_loopback(member->address) || fl__address_is_any(member->address));
}

/* Handles the answer to the probe. Only one runs at a time. */
static void look_at_answer(struct fl_node *node)
{
    struct fl__probe *probe = node->address_change->probe;
    const struct fl_node_member *member = fl__roster_find(&node->roster, node->address_change->probed_id);
    if (!probe->is_answered)
        return;
    bool is_there = probe->result == FL_OK && probe->hello.incarnation == node->address_change->probed_id;
    if (member && !is_there && strcmp(member->address, probe->address) == 0)
        request_change(node, member);
    fl__probe_end(probe);
    node->address_change->probe = NULL;
}

void fl__address_change_look(struct fl_node *node)
{
    if (node->now < node->address_change->next_at) /* A busy leader has thousands of turns in a second. */
        return;
    node->address_change->next_at = node->now + node->options.heartbeat_us;
    fl__locate_advise(&node->address_change->advice, node);
    if (node->address_change->probe)
        look_at_answer(node);
    if (node->address_change->probe || !fl__level_has_snapshots(node) || !fl__change_is_possible(node))
        return;
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl_node_member *member = &node->roster.members[k];
        fl_time_us *looked_at = NULL;
        const char *told = told_address(node, member->id, &looked_at);
        bool is_same = told[0] == '\0' || strcmp(told, member->address) == 0;
        if (is_same || (*looked_at != 0 && node->now - *looked_at < AGAIN_US))
            continue;
        *looked_at = node->now;
        if (is_useless(node, member, told)) {
            request_change(node, member);
            return;
        }
        node->address_change->probe = fl__probe_begin(&node->transport, member->address, member->name);
        node->address_change->probed_id = member->id;
        return;
    }
}

const struct fl__module fl__address_change_module = {
    .state_offset = offsetof(struct fl_node, address_change),
    .state_size = sizeof(struct fl__address_change),
};
