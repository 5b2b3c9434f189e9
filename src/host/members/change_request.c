/* change_request.c - requests for a membership change: fl_node_change().
 *
 * In every turn each request is checked against the committed configuration (change_check.c), until that is
 * as requested. This file appends the first step, and change.c does the rest from the log. So a change
 * survives its leader: the caller gets FL_EUNKNOWN, repeats the request, and may find it done.
 *
 * A request waits while another change is under way, or no entry of this leader's term is committed. It waits
 * at most options.request_timeout_us.
 *
 * The lookup of a new member's host name may take longer than a request lasts. Its probe then goes on, and
 * serves the next request for that member. */
#include "host/members/change_request.h"

#include "host/common/module.h"
#include "host/common/options.h"
#include "host/common/thread_check.h"
#include "host/members/change.h"
#include "host/members/change_check.h"
#include "host/node/configuration.h"
#include "host/node/faults.h"
#include "host/node/level.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REQUESTS_MAX 16

struct fl__changes {
    struct fl__change_request *requests; /* REQUESTS_MAX of them; NULL while there is none. */
    uint32_t count;
    fl_time_us hands_over_at;     /* The earliest time for the next handover. */
    struct fl__probe *slow_probe; /* It has outlasted its request; NULL: there is none. */
};

/* ---------------------------------------------------------------------------------------------- answering */

static void answer(struct fl_node *node, struct fl__change_request *request, int result)
{
    /* The callback may reuse this slot for the next request. */
    const struct fl__change_request ended = *request;
    struct fl_change_outcome outcome = request->outcome;
    outcome.result = result;
    if (request->probe)
        fl__probe_end(request->probe);
    *request = (struct fl__change_request){0};
    node->changes->count--;
    if (ended.done)
        ended.done(ended.context, &outcome);
}

/* The name of a member that is joining or leaving; empty: there is none. */
static const char *find_changing(const struct fl__roster *roster)
{
    for (uint32_t k = 0; k < roster->count; k++)
        if (roster->kinds[k] == FL_JOINING || roster->kinds[k] == FL_LEAVING || roster->goes[k])
            return roster->members[k].name;
    return "";
}

static void end_slow_probe(struct fl__changes *changes)
{
    if (changes->slow_probe)
        fl__probe_end(changes->slow_probe);
    changes->slow_probe = NULL;
}

static void expire_in_lookup(struct fl_node *node, struct fl__change_request *request)
{
    if (!node->changes->slow_probe) {
        node->changes->slow_probe = request->probe;
        request->probe = NULL;
    }
    request->outcome.why = FL_CHANGE_UNREACHABLE;
    memcpy(request->outcome.member, request->name, sizeof request->outcome.member);
    answer(node, request, FL_EREFUSED);
}

static void expire(struct fl_node *node, struct fl__change_request *request)
{
    if (request->begun_in != 0) {
        answer(node, request, FL_EUNKNOWN);
        return;
    }
    if (request->probe && !request->probe->is_answered && request->probe->allows_lookup) {
        expire_in_lookup(node, request);
        return;
    }
    request->outcome.why = request->hands_over ? FL_CHANGE_NO_QUORUM : FL_CHANGE_BUSY;
    (void)snprintf(request->outcome.member, sizeof request->outcome.member, "%s",
                   find_changing(&node->roster));
    answer(node, request, request->hands_over ? FL_EREFUSED : FL_EBUSY);
}

/* ----------------------------------------------------------------------------------------------- checking */

/* The newest committed configuration; NULL: none is known. */
static const struct fl__roster *find_committed(const struct fl_node *node)
{
    const struct fl__roster *previous = &node->previous;
    if (fl__configuration_is_committed(node))
        return &node->roster;
    return previous->count > 0 && previous->index > 0 && previous->index <= node->status.commit ? previous
                                                                                                : NULL;
}

static void ask_who_is_there(struct fl_node *node, struct fl__change_request *request)
{
    struct fl__probe *slow = node->changes->slow_probe;
    if (request->probe)
        return;
    if (slow && strcmp(slow->address, request->address) == 0 && strcmp(slow->name, request->name) == 0) {
        request->probe = slow;
        node->changes->slow_probe = NULL;
        fl__node_wake(node);
        return;
    }
    request->probe = fl__probe_begin(&node->transport, request->address, request->name);
    if (request->probe)
        fl__probe_allow_lookup(request->probe);
}

static void begin(struct fl_node *node, struct fl__change_request *request, struct fl__roster *next)
{
    uint32_t own = fl__roster_place(next, node->identity.incarnation);
    if (own < next->count && next->kinds[own] == FL_LEAVING) {
        request->hands_over = true;
        /* Two members that are being removed would hand the leadership back and forth without a pause. */
        if (node->now < node->changes->hands_over_at)
            return;
        fl__change_hand_over(node);
        if (node->status.is_transferring)
            node->changes->hands_over_at = node->now + node->options.election_timeout_us;
        return;
    }
    if (fl__level_append(node, next) == FL_OK)
        request->begun_in = node->status.term;
    fl__node_wake(node);
}

static void go_on(struct fl_node *node, struct fl__change_request *request)
{
    struct fl__roster *next = &node->scratch->decoded[2];
    const struct fl__roster *now = find_committed(node);
    bool leads = node->status.role == FL_LEADER;
    enum fl__verdict verdict = now ? fl__change_check(node, now, request, next) : FL__VERDICT_WAITS;
    bool is_undone = verdict == FL__VERDICT_BEGINS && request->begun_in == node->status.term &&
                     fl__configuration_is_committed(node);
    if (verdict == FL__VERDICT_DONE || is_undone) { /* Done, though a later change may have undone it. */
        answer(node, request, FL_OK);
        return;
    }
    if (!leads && request->begun_in == 0) {
        answer(node, request, FL_ENOTLEADER);
        return;
    }
    if (leads && verdict == FL__VERDICT_ASKS)
        ask_who_is_there(node, request);
    if (!fl__change_is_possible(node) || fl__change_is_under_way(&node->roster))
        return;
    if (verdict == FL__VERDICT_REFUSED)
        answer(node, request, FL_EREFUSED);
    else if (verdict == FL__VERDICT_BEGINS)
        begin(node, request, next);
}

/* Slow disks extend the time for a request's own change. They do not extend the wait for another change:
 * the caller would give up before it learns the cause. */
static fl_time_us find_expiry(const struct fl_node *node, const struct fl__change_request *request)
{
    const bool is_queued = request->begun_in == 0 && fl__change_is_under_way(&node->roster);
    return is_queued ? request->expires : fl__sync_time_request_deadline(node, request->expires);
}

void fl__change_request_look(struct fl_node *node)
{
    struct fl__changes *changes = node->changes;
    const struct fl__probe *slow = changes->slow_probe;
    if (slow && (node->now >= slow->until || (slow->is_answered && slow->result != FL_OK)))
        end_slow_probe(changes);
    for (uint32_t k = 0; changes->count > 0 && k < REQUESTS_MAX; k++) {
        struct fl__change_request *request = &changes->requests[k];
        if (!request->is_used)
            continue;
        if (node->now >= find_expiry(node, request))
            expire(node, request);
        else
            go_on(node, request);
    }
    if (changes->requests && changes->count == 0) {
        free(changes->requests);
        changes->requests = NULL;
    }
}

fl_time_us fl__change_request_deadline(const struct fl_node *node)
{
    return node->changes->count > 0 ? node->now + node->options.heartbeat_us : UINT64_MAX;
}

const struct fl__change_request *fl__change_request_of_dial(const struct fl_node *node,
                                                            const struct fl_io_op *connect)
{
    for (uint32_t k = 0; node->status.role == FL_LEADER && node->changes->count > 0 && k < REQUESTS_MAX;
         k++) {
        const struct fl__change_request *request = &node->changes->requests[k];
        if (request->probe && &request->probe->connect == connect)
            return request;
    }
    return NULL;
}

static void end_requests(struct fl_node *node, int outcome)
{
    end_slow_probe(node->changes);
    for (uint32_t k = 0; node->changes->count > 0 && k < REQUESTS_MAX; k++) {
        struct fl__change_request *request = &node->changes->requests[k];
        if (request->is_used)
            answer(node, request, request->begun_in != 0 ? FL_EUNKNOWN : outcome);
    }
}

/* ------------------------------------------------------------------------------------------------- asking */

bool fl__change_request_is_valid(const struct fl_node_change *change)
{
    bool needs_address = change->what != FL_CHANGE_REMOVE;
    return change->what >= FL_CHANGE_ADD && change->what <= FL_CHANGE_ADDRESS &&
           fl__options_is_name(change->name) &&
           (!needs_address || (change->address && fl_address_split(change->address, NULL, NULL) != 0)) &&
           (!change->replaces || fl__options_is_name(change->replaces));
}

int fl_node_change(struct fl_node *node, const struct fl_node_change *change,
                   void (*done)(void *context, const struct fl_change_outcome *outcome), void *context)
{
    fl_require_arguments(node, change);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (!fl__node_may(node, FL__USE_LOG))
        return FL_EDAMAGED;
    if (!fl__change_request_is_valid(change))
        return FL_EINVAL;
    if (!node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    if (!node->changes->requests)
        node->changes->requests = calloc(REQUESTS_MAX, sizeof *node->changes->requests);
    struct fl__change_request *request = node->changes->requests;
    if (!request)
        return FL_EFULL;
    while (request < node->changes->requests + REQUESTS_MAX && request->is_used)
        request++;
    if (request == node->changes->requests + REQUESTS_MAX)
        return FL_EFULL;
    *request = (struct fl__change_request){.is_used = true,
                                           .what = change->what,
                                           .id = change->id,
                                           .is_by_name = change->id == 0,
                                           .is_learner = change->is_learner,
                                           .is_forced = change->is_forced,
                                           .done = done,
                                           .context = context,
                                           .expires = fl__node_now(node) + node->options.request_timeout_us};
    (void)snprintf(request->name, sizeof request->name, "%s", change->name);
    (void)snprintf(request->replaces, sizeof request->replaces, "%s",
                   change->replaces ? change->replaces : "");
    if (change->what != FL_CHANGE_REMOVE)
        (void)snprintf(request->address, sizeof request->address, "%s", change->address);
    node->changes->count++;
    fl__node_wake(node);
    return FL_OK;
}

static void on_failure(struct fl_node *node)
{
    end_requests(node, FL_ENOTLEADER);
}

static void on_close(struct fl_node *node)
{
    end_requests(node, FL_ESTOPPED);
}

static void release(struct fl_node *node)
{
    free(node->changes->requests);
}

const struct fl__module fl__change_request_module = {
    .state_offset = offsetof(struct fl_node, changes),
    .state_size = sizeof(struct fl__changes),
    .on_failure = on_failure,
    .on_close = on_close,
    .release = release,
};
