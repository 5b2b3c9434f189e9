/* locate.c - takes new addresses of members from the operator, and says when they may be needed.
 *
 * fl_node_locate() gives a slot a hint, which the transport dials (net/address_hints.c). Addresses in
 * options.members are never dialled if the log has others: they only appear in the advice. */
#include "host/members/locate.h"

#include "host/common/thread_check.h"
#include "host/node/host.h"
#include "host/node/level.h"

#include <stdio.h>
#include <string.h>

#define ALONE_MIN_US ((fl_time_us)5000000)
#define ALONE_TIMEOUTS 5
#define UNKNOWN_ADDRESS "HOST:PORT"
#define ADVICE_LIST_SIZE 768 /* With the advice, it fits a line of the log. */

static void locate(struct fl_node *node, struct fl__slot *slot, const char *address)
{
    if (slot->channel || strcmp(address, slot->member.address) == 0 ||
        strcmp(address, slot->hint.address) == 0)
        return;
    slot->hint.is_logged = false;
    (void)snprintf(slot->hint.address, sizeof slot->hint.address, "%s", address);
    fl__say(&node->log, FL_LOG_INFO, "looks for %s at %s, as configured; its data directory has %s",
            slot->member.name, address, slot->member.address);
    fl__peer_dial_soon(slot);
    fl__node_wake(node);
}

int fl_node_locate(struct fl_node *node, const char *name, const char *address)
{
    fl_require_arguments(node, name);
    int result = FL_ENOENT;
    fl__thread_check(node->io, __func__);
    if (fl_address_split(address, NULL, NULL) == 0 || fl__address_is_any(address))
        return FL_EINVAL;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) { /* A successor may have the same name. */
        struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || strcmp(slot->member.name, name) != 0)
            continue;
        locate(node, slot, address);
        result = FL_OK;
    }
    return result;
}

/* ------------------------------------------------------------------------------------------------- advice */

void fl__locate_start(struct fl_node *node, const struct fl_node_options *options)
{
    for (uint32_t k = 0; k < options->member_count; k++) {
        const struct fl_node_member *founder = &options->members[k];
        struct fl__slot *slot = fl__transport_named(&node->transport, founder->name);
        if (slot && strcmp(founder->address, slot->member.address) != 0)
            (void)snprintf(slot->hint.suggested, sizeof slot->hint.suggested, "%s", founder->address);
    }
}

/* The best guess for the member's entry in --new-addresses. */
static const char *guess_address(struct fl_node *node, const char *name)
{
    const struct fl__slot *slot = fl__transport_named(&node->transport, name);
    if (!slot || strcmp(name, node->identity.name) == 0)
        return fl__address_is_any(node->advertise) ? UNKNOWN_ADDRESS : node->advertise;
    if (slot->is_up && slot->told_address[0] != '\0')
        return slot->told_address;
    if (slot->hint.address[0] != '\0')
        return slot->hint.address;
    return slot->hint.suggested[0] != '\0' ? slot->hint.suggested : UNKNOWN_ADDRESS;
}

static bool has_suggestions(const struct fl__transport *transport)
{
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used && transport->slots[k].hint.suggested[0] != '\0')
            return true;
    return false;
}

static bool is_told_of_removal(const struct fl__transport *transport)
{
    for (uint32_t k = 0; k < transport->slot_count; k++)
        if (transport->slots[k].used && transport->slots[k].refuses == FL_REFUSAL_NO_MEMBER)
            return true;
    return false;
}

static void say_advice(struct fl_node *node, const char *cause)
{
    char list[ADVICE_LIST_SIZE] = "";
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const char *name = node->roster.members[k].name;
        const size_t used = strlen(list);
        if (fl__roster_namesake(&node->roster, k) < k) /* The option takes each name once. */
            continue;
        if (snprintf(list + used, sizeof list - used, "%s%s=%s", k > 0 ? "," : "", name,
                     guess_address(node, name)) >= (int)(sizeof list - used))
            list[used] = '\0';
    }
    fl__say(&node->log, FL_LOG_WARN,
            "%s. If the members have new addresses, and these directories are not copies, %s %s", cause,
            fl__phrase(&node->transport.wording, FL_PHRASE_GIVE_ADDRESSES), list);
}

void fl__locate_advise(struct fl__locate_advice *advice, struct fl_node *node)
{
    const fl_time_us timeouts_us = ALONE_TIMEOUTS * node->options.election_timeout_us;
    const fl_time_us delay_us = timeouts_us > ALONE_MIN_US ? timeouts_us : ALONE_MIN_US;
    advice->has_met |= fl__peers_have_company(&node->transport);
    advice->is_given |= node->status.has_leader; /* A node's address changes only with a restart. */
    if (advice->is_given || node->transport.is_copy || node->roster.count < 2 ||
        node->now - fl__level_opened_at(node) < delay_us)
        return;
    advice->is_given = true;
    if (has_suggestions(&node->transport)) {
        char cause[256];
        (void)snprintf(cause, sizeof cause,
                       "has no leader, and ignores the addresses in %s, which differ from its log",
                       fl__phrase(&node->transport.wording, FL_PHRASE_BOOTSTRAP_LIST));
        say_advice(node, cause);
    } else if (!advice->has_met && !is_told_of_removal(&node->transport)) {
        say_advice(node, "has reached no other member since its start");
    }
}
