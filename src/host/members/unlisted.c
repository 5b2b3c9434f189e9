/* unlisted.c - acts on differences between a node's list and its members: see unlisted.h. */
#include "host/members/unlisted.h"

#include "host/net/probe.h"
#include "host/node/host.h"
#include "host/node/reads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALL_EVERY_US ((fl_time_us)500000)

struct fl__unlisted {
    struct {
        char name[FL_NAME_MAX], address[FL_ADDRESS_MAX];
        bool was_member; /* Since the start. */
    } listed[FL_MEMBERS_MAX];
    uint32_t count, turn;
    struct fl__probe *probe;
    fl_time_us call_at;
    fl_index checked; /* The configuration from which `names` comes. */
    char names[512];
};

int fl__unlisted_watch(struct fl_node *node, const struct fl_node_member *members, uint32_t count)
{
    node->unlisted = calloc(1, sizeof *node->unlisted);
    if (!node->unlisted)
        return FL_ENOMEM;
    node->unlisted->count = count;
    for (uint32_t k = 0; k < count; k++) {
        memcpy(node->unlisted->listed[k].name, members[k].name, FL_NAME_MAX);
        memcpy(node->unlisted->listed[k].address, members[k].address, FL_ADDRESS_MAX);
    }
    return FL_OK;
}

void fl__unlisted_destroy(struct fl_node *node)
{
    free(node->unlisted);
}

static bool is_listed(const struct fl__unlisted *unlisted, const char *name)
{
    for (uint32_t k = 0; k < unlisted->count; k++)
        if (strcmp(unlisted->listed[k].name, name) == 0)
            return true;
    return false;
}

/* Probes the listed nodes that have not joined yet, one at a time. The answer does not matter. */
static void call_absent_nodes(struct fl_node *node, struct fl__unlisted *unlisted)
{
    if (node->now < unlisted->call_at || (unlisted->probe && !unlisted->probe->is_answered))
        return;
    if (unlisted->probe)
        fl__probe_end(unlisted->probe);
    unlisted->probe = NULL;
    unlisted->call_at = node->now + CALL_EVERY_US;
    for (uint32_t step = 0; step < unlisted->count && !unlisted->probe; step++) {
        const uint32_t k = unlisted->turn = (unlisted->turn + 1) % unlisted->count;
        unlisted->listed[k].was_member |= fl__roster_named(&node->roster, unlisted->listed[k].name) ||
                                          strcmp(unlisted->listed[k].name, node->identity.name) == 0;
        if (!unlisted->listed[k].was_member)
            unlisted->probe =
                fl__probe_begin(&node->transport, unlisted->listed[k].address, unlisted->listed[k].name);
    }
    if (unlisted->probe)
        fl__node_wake(node);
}

void fl__unlisted_look(struct fl_node *node)
{
    struct fl__unlisted *unlisted = node->unlisted;
    const struct fl__roster *roster = &node->roster;
    if (unlisted && roster->restored_us != 0 && !node->is_closing && !node->is_failed)
        call_absent_nodes(node, unlisted);
    /* A node that catches up sees former members. */
    if (!unlisted || unlisted->checked == roster->index || !fl__reads_is_ready(node))
        return;
    char names[sizeof unlisted->names] = "";
    for (uint32_t k = 0; k < roster->count; k++) {
        const char *name = roster->members[k].name;
        const size_t used = strlen(names);
        if (roster->kinds[k] != FL_LEARNER && !is_listed(unlisted, name) &&
            fl__roster_namesake(roster, k) > k)
            (void)snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "", name);
    }
    unlisted->checked = roster->index;
    if (names[0] != '\0' && strcmp(names, unlisted->names) != 0)
        fl__say(&node->log, FL_LOG_WARN,
                "%s lacks the voters %s. Add them before the next start: if all listed nodes lose their data "
                "and cannot reach these voters, they may create a second cluster",
                fl__phrase(&node->transport.wording, FL_PHRASE_MEMBER_LIST), names);
    memcpy(unlisted->names, names, sizeof names);
}

const char *fl__unlisted_names(const struct fl_node *node)
{
    return node->unlisted ? node->unlisted->names : "";
}
