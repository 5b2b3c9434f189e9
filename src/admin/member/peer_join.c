/* peer_join.c - a joining node asks on the peer ports of the members to be added: see peer_join.h. */
#include "admin/member/peer_join.h"

#include "host/common/options.h"
#include "host/members/discovery_rules.h"
#include "host/net/probe.h"
#include "host/node/host.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NOT_ADDED "was not added to the cluster"
#define POLL_US ((fl_time_us)50000)
#define PENDING_MAX_US ((fl_time_us)10000000) /* Then the next contact is asked. */
#define PAUSE_US ((fl_time_us)500000)
#define PAUSE_MAX_US ((fl_time_us)10000000)

static void set_why(struct fl__join_progress *progress, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void set_why(struct fl__join_progress *progress, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(progress->why, sizeof progress->why, format, arguments);
    va_end(arguments);
}

static const char *explain_refusal(enum fl_change_refusal why)
{
    switch (why) {
    case FL_CHANGE_BUSY:
        return "another membership change is under way. It keeps trying";
    case FL_CHANGE_NO_QUORUM:
        return "no majority of the voters would be connected. Start the members that are down";
    case FL_CHANGE_WEAKENS:
        return "the cluster would tolerate fewer failures, because a member is down. Start or remove that "
               "member";
    case FL_CHANGE_IS_UP:
        return "another node of this name is a working member. Stop one of the two";
    case FL_CHANGE_EXISTS:
        return "its address belongs to a member of another name. Give it another address, or that name and "
               "an empty directory";
    case FL_CHANGE_TOO_MANY:
        return "the cluster has the largest number of members. Remove one";
    case FL_CHANGE_UNREACHABLE:
        return "the leader does not reach its peer port. Check its address, and the firewall";
    case FL_CHANGE_OTHER_NAME:
        return "the leader finds another node at its address. Correct that address";
    case FL_CHANGE_CLUSTER:
        return "the leader finds a node of another cluster or application at its address. Correct that "
               "address, or start this node with an empty directory";
    case FL_CHANGE_USED:
        return "it has a log, and is no member. Start it with an empty directory";
    case FL_CHANGE_VERSION:
        return "this node or a member runs a version that is too old. Upgrade it";
    case FL_CHANGE_SCRIPTS:
        return "its build computes some Lua scripts differently from the leader's. Run the same build as the "
               "members";
    case FL_CHANGE_NO_DATA_VOTER:
    case FL_CHANGE_ONE_DATA_VOTER:
        return "it would replace a data voter, and a witness needs two of them. Start this node as a data node "
               "that votes, with an empty directory";
    case FL_CHANGE_WITNESS_EARLY:
        return "a witness must wait until a second data node has joined, and votes. It keeps trying";
    case FL_CHANGE_WITNESS_LEVEL:
        return "a witness needs level 18. Upgrade all members, and finish the upgrade";
    case FL_CHANGE_WITNESS_NO_SNAPSHOTS:
        return "a witness needs snapshots, and the cluster's state machine has none. Start a data node instead";
    case FL_CHANGE_WITNESS_ON_DISK:
        return "a cluster that keeps its state on disk cannot have a witness. Start a data node instead";
    case FL_CHANGE_WITNESS_LEARNER:
        return "its directory was made for a learner, and a witness must vote. Start it with an empty directory";
    default:
        return "the leader refuses the change";
    }
}

/* Says more than explain_refusal(), where the facts of this node help. */
static void set_refusal(const struct fl_node *node, const struct fl__probe *probe,
                        struct fl__join_progress *progress)
{
    const struct fl__join_answer *answer = &probe->hello.join;
    const struct fl__wording *wording = &node->transport.wording;
    const char *name = node->identity.name, *address = node->advertise, *other = answer->member;
    const bool is_out_of_reach = fl_address_is_loopback(address) && !fl_address_is_loopback(probe->address);
    if (answer->why == FL_CHANGE_EXISTS && probe->only_adds && strcmp(other, name) == 0)
        set_why(progress,
                NOT_ADDED ": another member has this name. If this is that member, and its disk is lost: "
                          "fairlead member replace %s %s %s",
                name, name, address);
    else if (answer->why == FL_CHANGE_EXISTS && fl__options_is_name(other) && strcmp(other, name) != 0)
        set_why(progress,
                NOT_ADDED
                ": it is named %s, but its address belongs to the member %s. If it is that member, start "
                "it with the name %s and an empty directory. Otherwise give it another %s",
                name, other, other, fl__phrase(wording, FL_PHRASE_LISTEN));
    else if (answer->why == FL_CHANGE_ONE_DATA_VOTER && node->options.is_witness)
        set_why(progress,
                NOT_ADDED
                ": a witness would be left with only one data voter, because this node runs with %s. If %s "
                "is meant to have data, restart it without that option",
                fl__phrase(wording, FL_PHRASE_WITNESS), name);
    else if (answer->why == FL_CHANGE_UNREACHABLE && is_out_of_reach)
        set_why(progress,
                NOT_ADDED
                ": its peer port, %s, cannot be reached from other machines. Set %s to an address of this "
                "machine in their network",
                address, fl__phrase(wording, FL_PHRASE_LISTEN));
    else
        set_why(progress, NOT_ADDED " as %s at %s: %s", name, address, explain_refusal(answer->why));
}

/* Sets the reason, and the pause before the next request. The pause grows while a refusal stays the same. */
static void take_failure(struct fl__peer_join *join, const struct fl_node *node,
                         struct fl__join_progress *progress)
{
    const struct fl__probe *probe = join->probe;
    const struct fl__join_answer *answer = &probe->hello.join;
    const bool is_login_refused =
        answer->state == FL__JOIN_WRONG_PASSWORD || answer->state == FL__JOIN_FORBIDDEN;
    const bool is_refused = is_login_refused || answer->why > FL_CHANGE_BUSY;
    const bool is_repeated = is_refused && progress->is_refused && answer->why == progress->refusal;
    const fl_time_us longer_us = join->pause_us + join->pause_us / 2;
    join->pause_us = !is_repeated ? PAUSE_US : longer_us < PAUSE_MAX_US ? longer_us : PAUSE_MAX_US;
    progress->refusal = answer->why;
    progress->is_refused = is_refused;
    if (probe->result != FL_OK)
        set_why(progress, "cannot ask %s at %s to add it (%s). It keeps trying", probe->name, probe->address,
                fl_error_text(probe->result));
    else if (is_login_refused)
        set_why(progress, NOT_ADDED ": %s",
                fl__admission_explain(answer->state, &probe->login, &probe->hello));
    else if (answer->state != FL__JOIN_ENDED && probe->login.is_shown)
        set_why(progress, "cannot join through %s at %s: %s", probe->name, probe->address,
                fl__admission_explain(answer->state, &probe->login, &probe->hello));
    else if (answer->state == FL__JOIN_IGNORED)
        set_why(progress,
                "waits to be added, because the members take no requests to join on their peer ports. Add it "
                "on a member, as %s at %s",
                node->identity.name, node->advertise);
    else if (answer->why != FL_CHANGE_NOT_REFUSED)
        set_refusal(node, probe, progress);
    else
        set_why(progress,
                "waits to be added: its request has got no answer from a leader (%s). It keeps trying",
                fl_error_text(answer->result));
}

static void take_answer(struct fl__peer_join *join, const struct fl_node *node, fl_time_us now,
                        struct fl__join_progress *progress)
{
    const struct fl__join_answer *answer = &join->probe->hello.join;
    if (answer->state == FL__JOIN_PENDING && join->pending_since == 0)
        join->pending_since = now;
    if (answer->state == FL__JOIN_PENDING && now - join->pending_since < PENDING_MAX_US) {
        join->ask_at = now + POLL_US + (now - join->pending_since) / 4;
        return;
    }
    join->pending_since = 0;
    join->turn++;
    if (answer->state == FL__JOIN_ENDED && answer->result == FL_OK) {
        *progress = (struct fl__join_progress){.is_added = true};
        fl__say(&node->log, FL_LOG_INFO, "was added to the cluster, and is catching up");
    } else if (answer->state != FL__JOIN_PENDING) {
        take_failure(join, node, progress);
        join->ask_at = now + join->pause_us;
    }
}

void fl__peer_join_step(struct fl__peer_join *join, struct fl_node *node,
                        const struct fl_discovery_plan *plan, const struct fl__join_request *request,
                        struct fl__join_progress *progress)
{
    const fl_time_us now = node->io->vtable->now(node->io);
    if (join->probe && join->probe->is_answered) {
        take_answer(join, node, now, progress);
        fl__peer_join_end(join);
    }
    if (progress->is_added || join->probe || now < join->ask_at || node->transport.is_closing)
        return;
    if (!plan) {
        set_why(progress,
                "waits to be added, but reaches no listed node that has a leader. Start the members, or "
                "restart this node with their present addresses");
        return;
    }
    if (join->pause_us == 0) /* No request has failed yet. */
        set_why(progress, "waits for the leader to add it");
    const struct fl_node_member *contact = &plan->members[join->turn % plan->member_count];
    join->probe = fl__probe_begin(&node->transport, contact->address, contact->name);
    if (!join->probe)
        return;
    join->probe->asks_to_join = true;
    join->probe->joins_as_learner = request->is_learner;
    join->probe->only_adds = request->only_adds;
    join->probe->login = request->login;
    fl__probe_allow_lookup(join->probe);
    fl__node_wake(node);
}

void fl__peer_join_end(struct fl__peer_join *join)
{
    if (join->probe)
        fl__probe_end(join->probe);
    join->probe = NULL;
}
