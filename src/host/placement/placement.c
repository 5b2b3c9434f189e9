/* placement.c - zones and the preferred leader on a running node: see placement.h.
 *
 * Each member tells the others its zone, and the leader writes it to the configuration. Decisions use only
 * the zones in the configuration, so all leaders agree on which members are preferred. A cluster without
 * zones and without a preference gets no entry and no frame from this file. */
#include "host/placement/placement.h"

#include "host/common/module.h"
#include "host/common/options.h"
#include "host/common/thread_check.h"
#include "host/members/change.h"
#include "host/members/change_request.h"
#include "host/net/channel.h"
#include "host/node/faults.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/placement/client_probe.h"
#include "host/placement/client_reach.h"
#include "host/placement/fitness.h"
#include "host/placement/health.h"
#include "host/placement/return_policy.h"

#include <stdio.h>
#include <string.h>

/* An open call of fl_node_prefer(). */
struct request {
    void (*done)(void *context, int result); /* NULL: there is none. */
    void *context;
    struct fl_preference preference;
    fl_time_us expires;
    fl_term term;
    fl_index index; /* Of its entry; 0: it is not appended yet. */
};

struct fl__placement {
    fl_time_us next_at; /* Of the next examination. */
    bool is_held;       /* Whether the last examination found the return of the leadership held. */
    struct fl__return_policy policy;
    struct request request;
};

static bool may_append(const struct fl_node *node)
{
    return fl__change_is_possible(node) && !fl__change_is_under_way(&node->roster);
}

static bool append(struct fl_node *node, struct fl__roster *next)
{
    return may_append(node) && fl__level_append(node, next) == FL_OK;
}

/* -------------------------------------------------------------------------------------------------- zones */

int fl_node_zone(struct fl_node *node, const char *zone)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    zone = zone ? zone : "";
    if (zone[0] != '\0' && !fl__options_is_name(zone))
        return FL_EINVAL;
    if (strcmp(zone, node->transport.state.zone) == 0)
        return FL_OK;
    (void)snprintf(node->transport.state.zone, sizeof node->transport.state.zone, "%s", zone);
    fl__node_wake(node);
    return FL_OK;
}

static const char *zone_of(const struct fl_node *node, uint32_t place)
{
    const fl_id id = node->roster.members[place].id;
    const char *recorded = fl__roster_placement(&node->roster)->members[place].zone;
    if (id == node->identity.incarnation)
        return node->transport.state.zone;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || slot->member.id != id)
            continue;
        /* The last report of a member that is down may be older than the configuration. So that report counts
         * only if the configuration has no zone for the member. */
        if (slot->is_up || recorded[0] == '\0')
            return slot->state.zone;
    }
    return recorded;
}

static bool are_zones_recorded(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->roster.count; k++)
        if (strcmp(zone_of(node, k), fl__roster_placement(&node->roster)->members[k].zone) != 0)
            return false;
    return true;
}

/* A copy whose placement may be changed. */
static struct fl__roster *copy_roster(struct fl_node *node)
{
    struct fl__roster *next = fl__level_copy_roster(node);
    next->placement = *fl__roster_placement(&node->roster);
    next->omits_placement = false;
    return next;
}

static struct fl__roster *copy_roster_with_zones(struct fl_node *node)
{
    struct fl__roster *next = copy_roster(node);
    for (uint32_t k = 0; k < next->count; k++)
        (void)snprintf(next->placement.members[k].zone, FL_NAME_MAX, "%s", zone_of(node, k));
    return next;
}

/* ----------------------------------------------------------------------------------- setting a preference */

static void answer(struct fl_node *node, int result)
{
    struct request *request = &node->placement->request;
    void (*done)(void *context, int result) = request->done;
    request->done = NULL; /* The callback may make the next request. */
    done(request->context, result);
}

/* Answers an open fl_node_prefer(). If its entry is in the log, that entry may still be committed. */
static void end_request(struct fl_node *node, int outcome)
{
    const struct request *request = &node->placement->request;
    if (request->done)
        answer(node, request->index != 0 ? FL_EUNKNOWN : outcome);
}

static bool is_committed(const struct fl_node *node, const struct request *request)
{
    if (request->index == 0 || node->status.commit < request->index)
        return false;
    /* Another leader may have overwritten the entry. */
    return fl_raft_term_at(node->raft, request->index) == request->term;
}

static void append_preference(struct fl_node *node, struct request *request)
{
    struct fl__roster *next = copy_roster_with_zones(node);
    next->placement.preference = request->preference;
    for (uint32_t k = 0; k < next->count; k++)
        next->placement.members[k].attempts = 0; /* P4 of return_policy.h. */
    if (append(node, next))
        request->index = node->roster.index;
}

static void advance_request(struct fl_node *node)
{
    struct request *request = &node->placement->request;
    if (is_committed(node, request)) {
        answer(node, FL_OK);
        return;
    }
    if (node->now >= fl__sync_time_request_deadline(node, request->expires)) {
        end_request(node, FL_EBUSY);
        return;
    }
    if (request->index != 0)
        return; /* The entry is in the log, and a later leader may commit it too. */
    const bool still_leads = node->status.role == FL_LEADER && node->status.term == request->term;
    if (!still_leads)
        answer(node, FL_ENOTLEADER);
    else if (may_append(node))
        append_preference(node, request);
}

fl_time_us fl__placement_deadline(const struct fl_node *node)
{
    return node->placement->request.done ? node->now + node->options.heartbeat_us : UINT64_MAX;
}

static bool is_or_becomes_data_voter(const struct fl__roster *roster, uint32_t place)
{
    if (roster->members[place].is_witness)
        return false; /* No leader hands over to a witness, so such a preference could never be met. */
    return roster->kinds[place] == FL_VOTER || roster->kinds[place] == FL_JOINING ||
           roster->wants_vote[place];
}

/* A name or a zone that no voter has is most likely mistyped. */
static bool names_voters(const struct fl_node *node, const struct fl_preference *preference)
{
    const struct fl__roster *roster = &node->roster;
    for (uint32_t k = 0; k < preference->name_count; k++) {
        const struct fl_node_member *member = fl__roster_named(roster, preference->names[k]);
        if (!member || !is_or_becomes_data_voter(roster, fl__roster_place(roster, member->id)))
            return false;
    }
    for (uint32_t k = 0; k < roster->count; k++)
        if (is_or_becomes_data_voter(roster, k) && strcmp(zone_of(node, k), preference->zone) == 0)
            return true;
    return preference->zone[0] == '\0';
}

int fl_node_prefer(struct fl_node *node, const struct fl_preference *preference,
                   void (*done)(void *context, int result), void *context)
{
    fl_require_arguments(node, preference);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    if (!fl__node_may(node, FL__USE_LOG))
        return FL_EDAMAGED;
    if (!done || !fl__preference_is_valid(preference))
        return FL_EINVAL;
    if (!node->raft || node->status.role != FL_LEADER)
        return FL_ENOTLEADER;
    if (!fl__level_has_snapshots(node))
        return FL_EVERSION;
    if (!names_voters(node, preference))
        return FL_ENOENT;
    if (fl__peer_state_is_full(node) || fl__peer_state_others_are_full(node))
        return FL_ENOSPC;
    if (node->placement->request.done)
        return FL_EBUSY;
    node->placement->request = (struct request){
        .done = done,
        .context = context,
        .preference = *preference,
        .expires = fl__node_now(node) + node->options.request_timeout_us,
        .term = node->status.term,
    };
    fl__node_wake(node);
    return FL_OK;
}

/* ------------------------------------------------------------------------------- returning the leadership */

static bool is_preferred(const struct fl__roster *roster, uint32_t place)
{
    return place < roster->count && !roster->members[place].is_witness &&
           fl__preference_matches(&fl__roster_placement(roster)->preference, roster->members[place].name,
                                  fl__roster_placement(roster)->members[place].zone);
}

static bool do_members_change(struct fl_node *node)
{
    const struct fl__roster *roster = &node->roster;
    for (uint32_t k = 0; k < roster->count; k++) {
        const bool has_purpose = roster->wants_vote[k] || roster->replaces[k] != 0;
        const bool must_catch_up = roster->kinds[k] == FL_LEARNER && has_purpose;
        /* A new member that is down does not count: it may never come. */
        if (must_catch_up && fl__change_hears(node, roster->members[k].id))
            return true;
    }
    const bool is_change_requested = fl__change_request_deadline(node) != UINT64_MAX;
    return fl__change_is_under_way(roster) || is_change_requested;
}

/* Whether something else has priority over the return of the leadership: P5 of return_policy.h. */
static bool is_held(struct fl_node *node)
{
    if (!node->status.leader_ready || node->status.is_transferring)
        return true; /* The leader can append no configuration, so it could not count an attempt. */
    if (node->transport.state.is_drained || node->options.is_witness || fl__health_is_blocked(node))
        return true; /* Such a leader goes to the best voter, whether or not that voter is preferred. */
    if (node->placement->request.done || !are_zones_recorded(node))
        return true;                /* Other members may be preferred in a moment. */
    return do_members_change(node); /* A transfer would interrupt the change. */
}

static struct fl__candidate describe_candidate(struct fl_node *node, uint32_t place)
{
    const fl_id id = node->roster.members[place].id;
    struct fl__candidate candidate = {.id = id,
                                      .obstacle = fl__fitness_of_member(node, place),
                                      .attempts =
                                          fl__roster_placement(&node->roster)->members[place].attempts};
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    if (slot && slot->channel)
        candidate.connection = slot->channel->number;
    struct fl_peer_status peer;
    if (fl__node_peer(node, id, &peer))
        candidate.match = peer.match;
    return candidate;
}

static void take_view(struct fl_node *node, struct fl__return_view *view)
{
    const struct fl__roster *roster = &node->roster;
    *view = (struct fl__return_view){.now = node->now,
                                     .election_timeout_us = node->options.election_timeout_us,
                                     .term = node->status.term,
                                     .last = node->status.last,
                                     .commit = node->status.commit,
                                     .configuration = roster->index,
                                     .is_held = is_held(node)};
    for (uint32_t k = 0; k < roster->count; k++) {
        if (!is_preferred(roster, k))
            continue;
        if (roster->members[k].id == node->identity.incarnation) {
            view->is_preferred = true;
            view->attempts = fl__roster_placement(roster)->members[k].attempts;
        } else {
            view->candidates[view->candidate_count++] = describe_candidate(node, k);
        }
    }
}

static void record_attempts(struct fl_node *node, fl_id id, uint32_t attempts)
{
    struct fl__roster *next = copy_roster(node);
    next->placement.members[fl__roster_place(next, id)].attempts = (uint8_t)attempts;
    (void)append(node, next);
}

static void transfer(struct fl_node *node, const struct fl__return_step *step)
{
    if (fl_node_transfer(node, fl__roster_find(&node->roster, step->id)->name) == FL_OK)
        fl__transport_slot(&node->transport, step->id)->replica->return_attempt = step->attempts;
}

/* Marks the preferred members whose wait is over. A leader that has to go anyway chooses one of these, and so
 * saves a second transfer: rule 7 of members/ranking.h. */
static void mark_favourites(struct fl_node *node)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__candidate_watch *watch = fl__return_watch(&node->placement->policy, slot->member.id);
        slot->replica->favourite_in = watch && watch->wait_us == 0 ? node->status.term : 0;
    }
}

static void lead(struct fl_node *node)
{
    struct fl__return_view view;
    take_view(node, &view);
    /* A group's sleep is no gap in the observations, because each change would have ended the sleep. */
    if (node->is_asleep)
        node->placement->policy.seen_at = node->now;
    const struct fl__return_step step = fl__return_decide(&node->placement->policy, &view);
    node->placement->is_held = view.is_held;
    mark_favourites(node);
    if (step.action == FL__RETURN_COUNT)
        record_attempts(node, step.id, step.attempts);
    else if (step.action == FL__RETURN_RESET)
        record_attempts(node, node->identity.incarnation, 0);
    else if (step.action == FL__RETURN_TRANSFER)
        transfer(node, &step);
    else if (!are_zones_recorded(node) && !fl__health_is_blocked(node))
        (void)append(node, copy_roster_with_zones(node));
}

/* Only a preferred member examines itself. */
static void report_fitness(struct fl_node *node)
{
    const uint32_t own = fl__roster_place(&node->roster, node->identity.incarnation);
    node->transport.state.obstacle =
        is_preferred(&node->roster, own) ? fl__fitness_of_self(node) : FL_OBSTACLE_UNKNOWN;
}

bool fl__placement_is_waiting(const struct fl_node *node)
{
    const struct fl__return_policy *policy = &node->placement->policy;
    for (uint32_t k = 0; k < policy->watch_count; k++)
        if (policy->watches[k].obstacle == FL_OBSTACLE_NONE && policy->watches[k].wait_us > 0)
            return true;
    return false;
}

void fl__placement_look(struct fl_node *node)
{
    struct fl__placement *placement = node->placement;
    if (placement->request.done)
        advance_request(node);
    if (node->now < placement->next_at || node->is_failed || node->is_closing)
        return;
    placement->next_at = node->now + node->options.heartbeat_us / 2;
    fl__client_reach_look(node);
    report_fitness(node);
    if (node->status.role == FL_LEADER && fl__level_has_snapshots(node))
        lead(node);
}

/* ------------------------------------------------------------------------------------------------- status */

void fl_node_placement(const struct fl_node *node, struct fl_placement *out)
{
    fl_require_arguments(node, out);
    const struct fl__roster *roster = &node->roster;
    const struct fl__return_policy *policy = &node->placement->policy;
    const bool leads =
        !node->is_failed && node->status.role == FL_LEADER && policy->term == node->status.term;
    fl__thread_check(node->io, __func__);
    *out = (struct fl_placement){.preference = fl__roster_placement(roster)->preference,
                                 .is_held = leads && node->placement->is_held};
    memcpy(out->zone, node->transport.state.zone, sizeof out->zone);
    for (uint32_t k = 0; k < roster->count; k++) {
        struct fl_member_placement *member = &out->members[k];
        const struct fl__candidate_watch *watch =
            leads ? fl__return_watch(policy, roster->members[k].id) : NULL;
        (void)snprintf(member->zone, sizeof member->zone, "%s", zone_of(node, k));
        member->is_preferred = is_preferred(roster, k);
        member->attempts = fl__roster_placement(roster)->members[k].attempts;
        member->obstacle = watch ? watch->obstacle : FL_OBSTACLE_UNKNOWN;
        member->wait_us = watch ? watch->wait_us : 0;
    }
}

static void on_failure(struct fl_node *node)
{
    end_request(node, FL_ENOTLEADER);
}

static void on_close(struct fl_node *node)
{
    end_request(node, FL_ESTOPPED);
}

static void check(const struct fl_node *node)
{
    fl__return_check(&node->placement->policy);
}

const struct fl__module fl__placement_module = {
    .state_offset = offsetof(struct fl_node, placement),
    .state_size = sizeof(struct fl__placement),
    .on_failure = on_failure,
    .on_close = on_close,
    .check = check,
};
