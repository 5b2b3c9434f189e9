/* compare_states.c - exchanges the ids of the members' states, and judges by them: see compare_states.h.
 *
 * There are two kinds of ids. Both are kept in a struct fl__snapshot_id, and a node compares only one kind.
 *
 * The *hash of a snapshot* covers the state and all that affects later entries: the clocks, the level, the
 * members and the terms. Members may run different versions, so the encoding of a state must depend on the
 * level alone. A node sends these ids even if it does not compare them, because a member that needs a
 * snapshot chooses among them.
 *
 * A *checksum* comes from the state machine. A state on disk needs one, because its snapshots are only heads.
 * A state in memory may have one. Checksums are not stored, so a restart forgets them. A checksum uses the
 * fields of the struct like this:
 *
 *     id[0]  The checksum.
 *     id[1]  The version of the program. Checksums of different versions are not compared.
 *     size   From level 16 on: the last entry whose results have differed on that member; 0: none has. The
 *            number stays after the member has settled the difference, or the member would seem to
 *            contradict others.
 *
 * A replica's version also counts the *gaps* of its state: the fields whose values the state may lack,
 * because an older program has applied commands without them (fl_output_set_gaps()). So a majority with gaps
 * cannot outvote a complete state. Instead, a single member with fewer gaps outvotes a member with more.
 *
 * One member may be a few markers ahead of another. So a node remembers the latest FL__NOTED_MAX ids of each
 * member, even if the snapshots are deleted.
 *
 *   ID1  A list has at most one id for each entry, so a member has only one vote on a state.
 *   ID2  A difference with a member is reported only with the entry at which it was found.
 *   ID3  Only a state on disk has a deferred checksum in progress. */
#include "host/integrity/compare_states.h"

#include "host/common/module.h"
#include "host/net/channel.h"
#include "host/net/snapshot_frames.h"
#include "host/node/host.h"
#include "host/replication/fatal.h"

#define POLL_US 1000u /* Between two calls of deferred_checksum(). */
#define GAPS_MASK ((uint64_t)UINT8_MAX << FL__GAPS_SHIFT)

struct fl__compare {
    struct fl__noted noted;     /* The hashes of this node's snapshots. */
    struct fl__noted checksums; /* The checksums of this node's state. */
    fl_time_us poll_at;         /* When to call deferred_checksum() again. */
    bool has_news;              /* An id has come since the last verdict was taken. */
};

/* ------------------------------------------------------------------------------------------- lists of ids */

/* The id of the state after that entry; NULL: the list has none. */
static const struct fl__snapshot_id *find(const struct fl__noted *noted, fl_index index)
{
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++)
        if (noted->list[k].index == index)
            return &noted->list[k];
    return NULL;
}

/* The place for an id of that entry: the place of the same entry (ID1), or else that of the oldest entry. An
 * empty place has the index 0, and so is the oldest. */
static struct fl__snapshot_id *find_place(struct fl__noted *noted, fl_index index)
{
    struct fl__snapshot_id *oldest = &noted->list[0];
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        if (noted->list[k].index == index)
            return &noted->list[k];
        if (noted->list[k].index < oldest->index)
            oldest = &noted->list[k];
    }
    return oldest;
}

/* Returns whether the list has changed. */
static bool remember(struct fl__noted *noted, const struct fl__snapshot_id *id)
{
    struct fl__snapshot_id *place = find_place(noted, id->index);
    if (place->index > id->index)
        return false; /* The list is full of newer ids. */
    if (fl__snapshot_is_same(place, id))
        return false;
    *place = *id;
    return true;
}

/* -------------------------------------------------------------------------------------------- two members */

static void tell_difference(struct fl_node *node, const struct fl__slot *slot, fl_index index)
{
    const char *peer = slot->member.name;
    fl__tell(
        node, FL_LOG_ERROR, &(struct fl_node_event){.kind = FL_NODE_DIVERGED, .peer = peer, .index = index},
        "has a different state after entry %llu than %s, though both applied the same entries: one of the "
        "two is wrong",
        (unsigned long long)index, peer);
}

bool fl__compare_uses_checksums(const struct fl_node *node)
{
    return node->snapshots.is_on_disk || node->snapshots.functions.checksum;
}

/* Two versions of a program may compute different checksums for the same state. */
static bool are_comparable(const struct fl_node *node, const struct fl__snapshot_id *a,
                           const struct fl__snapshot_id *b)
{
    return !fl__compare_uses_checksums(node) || a->id[1] == b->id[1];
}

static bool is_same_state(const struct fl_node *node, const struct fl__snapshot_id *a,
                          const struct fl__snapshot_id *b)
{
    struct fl__snapshot_id other = *b;
    if (fl__compare_uses_checksums(node))
        other.size = a->size; /* The `size` of a checksum says nothing about the state. */
    return fl__snapshot_is_same(a, &other);
}

/* A witness has only copies of other members' snapshots. A copy of a wrong state must not count as a second
 * vote for that state, so these two functions give a witness no ids. */
static const struct fl__noted no_ids;

static const struct fl__noted *own_ids(const struct fl_node *node)
{
    const struct fl__compare *mine = node->compare;
    if (node->options.is_witness)
        return &no_ids;
    return fl__compare_uses_checksums(node) ? &mine->checksums : &mine->noted;
}

static const struct fl__noted *ids_of(const struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl__comparison *comparison = &slot->replica->comparison;
    if (slot->member.is_witness)
        return &no_ids;
    return fl__compare_uses_checksums(node) ? &comparison->checksums : &comparison->noted;
}

/* This node's id for the newest entry at which it can be compared with the member; NULL: there is none. */
static const struct fl__snapshot_id *find_newest_common(const struct fl_node *node,
                                                        const struct fl__slot *slot)
{
    const struct fl__snapshot_id *newest = NULL;
    fl_index newest_index = 0;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *own = &own_ids(node)->list[k];
        if (own->index <= newest_index)
            continue;
        const struct fl__snapshot_id *theirs = find(ids_of(node, slot), own->index);
        if (theirs && are_comparable(node, own, theirs)) {
            newest = own;
            newest_index = own->index;
        }
    }
    return newest;
}

/* Begins or ends the report of a difference with one member. Call it when either side has a new id. */
static void compare(struct fl_node *node, struct fl__slot *slot)
{
    struct fl__comparison *comparison = &slot->replica->comparison;
    node->compare->has_news = true;
    const struct fl__snapshot_id *own = find_newest_common(node, slot);
    if (!own)
        return;
    if (own->index < comparison->compared)
        return; /* The result for an older entry must not replace that for a newer one. */
    const struct fl__snapshot_id *theirs = find(ids_of(node, slot), own->index);
    const bool differs = !is_same_state(node, own, theirs);
    if (differs && !comparison->differs)
        tell_difference(node, slot, own->index);
    else if (!differs && comparison->differs)
        fl__say(&node->log, FL_LOG_INFO, "has the same state as %s again, after entry %llu",
                slot->member.name, (unsigned long long)own->index);
    comparison->compared = own->index;
    comparison->differs = differs;
}

/* A state machine with `varies` may write different snapshots for equal states. */
static bool can_compare_snapshots(const struct fl_node *node)
{
    return node->snapshots.is_given && !node->snapshots.functions.varies;
}

int fl__compare_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__snapshot_id snapshot;
    if (fl__snapshot_frame_get_noted(frame, &snapshot) != FL_OK)
        return FL_EMESSAGE;
    if (remember(&slot->replica->comparison.noted, &snapshot) && can_compare_snapshots(node))
        compare(node, slot);
    return FL_OK;
}

int fl__compare_hear_checksum(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__snapshot_id checksum;
    if (fl__snapshot_frame_get_noted(frame, &checksum) != FL_OK)
        return FL_EMESSAGE;
    if (remember(&slot->replica->comparison.checksums, &checksum))
        compare(node, slot);
    return FL_OK;
}

/* ---------------------------------------------------------------------------------------------- checksums */

void fl__compare_add_checksum(struct fl_node *node, const struct fl__snapshot_id *checksum)
{
    if (fl__node_is_void_at(node, checksum->index))
        return; /* That state may hold a skipped entry, or is of an earlier release. */
    (void)remember(&node->compare->checksums, checksum);
    for (uint32_t k = 0; k < node->transport.slot_count; k++)
        if (node->transport.slots[k].used)
            compare(node, &node->transport.slots[k]);
}

const struct fl__snapshot_id *fl__compare_checksum_at(const struct fl_node *node, fl_index index)
{
    return index != 0 ? find(&node->compare->checksums, index) : NULL;
}

/* Asks a state on disk for its checksum. A deferred checksum takes several calls. */
static void poll_checksum(struct fl_node *node)
{
    struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    const fl_index index = on_disk->summing;
    struct fl__snapshot_id checksum = {.index = index, .term = fl_raft_term_at(node->raft, index)};
    int result = FL_OK;
    if (on_disk->functions.deferred_checksum)
        result = on_disk->functions.deferred_checksum(node->machine.state, &checksum.id[0]);
    else
        checksum.id[0] = on_disk->functions.checksum(node->machine.state);
    node->compare->poll_at = node->now + POLL_US;
    if (result == FL_EBUSY)
        return;
    on_disk->summing = 0;
    if (result != FL_OK)
        fl__say(&node->log, FL_LOG_WARN,
                "cannot compare its state after entry %llu: deferred_checksum() failed: %s",
                (unsigned long long)index, fl_error_text(result));
    else
        fl__compare_add_checksum(node, &checksum);
}

void fl__compare_begin_checksum(struct fl_node *node)
{
    struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    if (!on_disk->functions.checksum && !on_disk->functions.deferred_checksum)
        return;
    if (on_disk->summing != 0)
        return; /* The checksum for an earlier marker is still in progress, so this marker is left out. */
    if (fl__node_is_void_at(node, node->applier.applied))
        return; /* fl__compare_add_checksum() would drop the result. */
    on_disk->summing = node->applier.applied;
    poll_checksum(node);
}

void fl__compare_forget_checksums(struct fl_node *node)
{
    node->compare->checksums = (struct fl__noted){0};
    /* The new state may get checksums for entries that were sent already. The members need those too. */
    for (uint32_t k = 0; k < node->transport.slot_count; k++)
        node->transport.slots[k].replica->comparison.told_checksum = 0;
}

/* -------------------------------------------------------------------------------------------- the verdict */

/* Whether the member with this list had that state. */
static bool holds(const struct fl_node *node, const struct fl__noted *ids, const struct fl__snapshot_id *id)
{
    const struct fl__snapshot_id *found = find(ids, id->index);
    return found && is_same_state(node, found, id);
}

/* Whether a majority of all voters had that state. A voter that has not reported counts against it. While the
 * voters change, this takes a majority of the old ones and of the new ones. */
static bool has_majority(const struct fl_node *node, const struct fl__snapshot_id *id)
{
    uint64_t agrees[FL_MEMBERS_MAX + 1] = {0}; /* A node that is no member has the place after the last. */
    agrees[fl__roster_place(&node->roster, node->identity.incarnation)] = holds(node, own_ids(node), id);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (slot->used && holds(node, ids_of(node, slot), id))
            agrees[fl__roster_place(&node->roster, slot->member.id)] = 1;
    }
    return fl__roster_agree_on_state(&node->roster, agrees) > 0;
}

/* The id of the majority's state after the same entry as `own`; NULL: no majority is known. */
static const struct fl__snapshot_id *find_majority(const struct fl_node *node,
                                                   const struct fl__snapshot_id *own)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const struct fl__snapshot_id *id = slot->used ? find(ids_of(node, slot), own->index) : NULL;
        if (!id)
            continue;
        if (id->term != own->term)
            continue; /* The logs differ, so different states would show no fault of the state machine. */
        if (are_comparable(node, id, own) && has_majority(node, id))
            return id;
    }
    return NULL;
}

/* Whether the state `a` has fewer gaps than the state `b`, which is after the same entry. */
static bool has_fewer_gaps(const struct fl_node *node, const struct fl__snapshot_id *a,
                           const struct fl__snapshot_id *b)
{
    const bool is_replica = node->machine_report.watch != NULL;
    if (!is_replica || !fl__compare_uses_checksums(node))
        return false; /* Only the version of a replica's checksum counts gaps. */
    const bool is_same_log = a->term == b->term;
    const bool is_same_program = (a->id[1] & ~GAPS_MASK) == (b->id[1] & ~GAPS_MASK);
    return is_same_log && is_same_program && (a->id[1] & GAPS_MASK) < (b->id[1] & GAPS_MASK);
}

/* The id with the fewest gaps among the members that can send their state; NULL: none has fewer than
 * `own`. */
static const struct fl__snapshot_id *find_more_complete(const struct fl_node *node,
                                                        const struct fl__snapshot_id *own)
{
    const bool is_only_voter = fl__roster_voters(&node->roster) == 1 &&
                               fl__roster_is_voter(&node->roster, node->identity.incarnation);
    if (is_only_voter)
        return NULL; /* The only voter always leads, and a leader cannot fetch a state. */
    const struct fl__snapshot_id *best = own;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        const bool can_send = slot->used && slot->is_up && !slot->state.health.lacks_state;
        const struct fl__snapshot_id *id = can_send ? find(ids_of(node, slot), own->index) : NULL;
        if (id && has_fewer_gaps(node, id, best))
            best = id;
    }
    return best != own ? best : NULL;
}

/* The id of the state that this node should have had in place of `own`, which may be that same state. NULL:
 * the members' reports do not decide. */
static const struct fl__snapshot_id *find_winner(const struct fl_node *node,
                                                 const struct fl__snapshot_id *own)
{
    /* A more complete state comes first, because the majority may have the same gaps as this node. */
    const struct fl__snapshot_id *more_complete = find_more_complete(node, own);
    return more_complete ? more_complete : find_majority(node, own);
}

/* Marks the members from which a resync may fetch the winning state. */
static void mark_winners(struct fl_node *node, const struct fl__snapshot_id *winner)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        slot->replica->comparison.outvotes = holds(node, ids_of(node, slot), winner);
    }
}

struct fl__state_verdict fl__compare_take_verdict(struct fl_node *node, fl_index since)
{
    struct fl__state_verdict verdict = {0};
    if (!node->compare->has_news)
        return verdict;
    if (node->roster.count == 0)
        return verdict; /* The node knows no voters yet. The news waits until it does. */
    node->compare->has_news = false;

    /* The list is in no order. The newest entry that has a winner gives the verdict. */
    const struct fl__snapshot_id *newest_winner = NULL;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *own = &own_ids(node)->list[k];
        if (own->index <= verdict.index)
            continue;
        if (own->index < since || fl__node_is_void_at(node, own->index))
            continue; /* That state has been replaced, or will be replaced whatever the verdict is. */
        const struct fl__snapshot_id *winner = find_winner(node, own);
        if (!winner)
            continue;
        newest_winner = winner;
        verdict = (struct fl__state_verdict){.index = own->index,
                                             .is_outvoted = !is_same_state(node, own, winner),
                                             .has_gaps = has_fewer_gaps(node, winner, own)};
    }
    if (verdict.is_outvoted)
        mark_winners(node, newest_winner);
    return verdict;
}

/* --------------------------------------------------------------------------------- the poll about results */

/* The last entry whose results had differed on the member that computed this checksum; 0: none had. */
static fl_index last_difference_of(const struct fl__snapshot_id *checksum)
{
    return checksum->size;
}

/* Whether there is a sign that the member's state differs from this node's. Each comparison since this node's
 * results differed counts, because the member's state may have been replaced before the newest one. */
static bool has_dissented(const struct fl_node *node, const struct fl__slot *slot)
{
    const fl_index since = node->machine_report.differs;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *own = &own_ids(node)->list[k];
        const struct fl__snapshot_id *id = own->index >= since ? find(ids_of(node, slot), own->index) : NULL;
        if (id && are_comparable(node, id, own) && !is_same_state(node, id, own))
            return true;
    }
    const bool has_stopped = slot->state.halt.index != 0;
    return slot->is_up && (has_stopped || slot->state.health.lacks_state);
}

/* This node's newest checksum that reports a difference of results; NULL: there is none. */
static const struct fl__snapshot_id *find_newest_with_difference(const struct fl_node *node)
{
    const struct fl__snapshot_id *newest = NULL;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *own = &node->compare->checksums.list[k];
        const bool is_newer = !newest || own->index > newest->index;
        if (last_difference_of(own) != 0 && is_newer)
            newest = own;
    }
    return newest;
}

/* The members' reports for one comparison. The arrays are in the order of the roster; a node that is no
 * member has the place after the last. */
struct tally {
    uint64_t matches[FL_MEMBERS_MAX + 1]; /* 1: the member has computed the results that the callers got. */
    uint64_t differs[FL_MEMBERS_MAX + 1]; /* 1: the member has computed other results. */
    uint32_t voters;                      /* The voters that have reported. */
    uint32_t equal_voters;                /* Those of them that have this node's state. */
};

static void count_report(struct tally *tally, const struct fl__roster *roster, fl_id member, bool has_matched,
                         bool has_same_state)
{
    const uint32_t place = fl__roster_place(roster, member);
    if (has_matched)
        tally->matches[place] = 1;
    else
        tally->differs[place] = 1;
    if (!fl__roster_is_voter(roster, member))
        return;
    tally->voters++;
    if (has_same_state)
        tally->equal_voters++;
}

struct fl__result_poll fl__compare_poll_results(const struct fl_node *node, fl_index since)
{
    const struct fl__roster *roster = &node->roster;
    const struct fl__snapshot_id *own = find_newest_with_difference(node);
    if (!own || own->index < since || roster->count == 0)
        return (struct fl__result_poll){0};
    struct fl__result_poll poll = {.index = own->index, .is_equal = has_majority(node, own)};
    struct tally tally = {0};
    count_report(&tally, roster, node->identity.incarnation, false, true); /* This node's results differ. */
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used || slot->member.is_witness)
            continue;
        if (has_dissented(node, slot))
            poll.has_dissent = true;
        const struct fl__snapshot_id *id = find(ids_of(node, slot), own->index);
        if (!id || id->term != own->term)
            continue; /* The member has not reported for this comparison, or has another log. */
        /* A member with more gaps than this node proves nothing against it. */
        const bool has_matched =
            last_difference_of(id) < node->machine_report.differs && !has_fewer_gaps(node, own, id);
        const bool has_same_state = is_same_state(node, id, own);
        count_report(&tally, roster, slot->member.id, has_matched, has_same_state);
        if (has_matched && has_same_state)
            poll.is_confirmed = true;
    }
    poll.is_contradicted = fl__roster_agree_on_state(roster, tally.matches) > 0;
    poll.is_shared = fl__roster_agree_on_state(roster, tally.differs) > 0;
    poll.is_complete = tally.voters == fl__roster_data_voters(roster);
    poll.is_unanimous = tally.equal_voters == fl__roster_data_voters(roster);
    return poll;
}

/* ---------------------------------------------------------------------------------------- sending the ids */

/* The oldest id after that entry; NULL: there is none. */
static const struct fl__snapshot_id *find_next(const struct fl__noted *noted, fl_index index)
{
    const struct fl__snapshot_id *next = NULL;
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++)
        if (noted->list[k].index > index && (!next || noted->list[k].index < next->index))
            next = &noted->list[k];
    return next;
}

/* Sends the ids that were not yet sent on this connection. If the queue is full, a later turn goes on. */
static void tell_ids(struct fl__channel *channel, const struct fl__noted *ids, fl_index *told,
                     void (*put)(struct fl__buffer *out, const struct fl__snapshot_id *id))
{
    const struct fl__snapshot_id *next;
    while ((next = find_next(ids, *told))) {
        struct fl__buffer *control = fl__channel_control(channel);
        if (!control)
            return;
        put(control, next);
        *told = next->index;
    }
}

static void tell_member(const struct fl_node *node, struct fl__slot *slot)
{
    struct fl__comparison *comparison = &slot->replica->comparison;
    struct fl__channel *channel = slot->channel;
    const bool is_connected = slot->is_up && channel && channel->is_confirmed;
    if (!is_connected)
        return;
    /* A new connection gets all ids again, because the member may have restarted, or missed some of them. */
    if (comparison->channel != channel->number)
        comparison->told = comparison->told_checksum = 0;
    comparison->channel = channel->number;
    const struct fl__compare *mine = node->compare;
    tell_ids(channel, &mine->noted, &comparison->told, fl__snapshot_frame_put_noted);
    if (fl__compare_uses_checksums(node))
        tell_ids(channel, &mine->checksums, &comparison->told_checksum, fl__snapshot_frame_put_checksum);
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Remembers the ids of the snapshots that the log has recorded. Returns whether one of them is new. */
static bool remember_own_snapshots(struct fl_node *node)
{
    struct fl__snapshot_id kept[2];
    bool is_new = false;
    fl__wal_snapshots(node->wal, kept);
    for (int k = 1; k >= 0; k--) /* The older one comes first. */
        if (kept[k].index > 0 && remember(&node->compare->noted, &kept[k]))
            is_new = true;
    return is_new;
}

/* Whether this member's state differs from this node's, and may be the right one. A witness cannot compare
 * states, so it learns of the difference from this node's report: W4 of witness/witness.h. */
static bool disputes(const struct fl__slot *slot)
{
    const bool is_connected_member = slot->is_up && slot->is_listed;
    return is_connected_member && slot->replica->comparison.differs && !slot->state.health.lacks_state;
}

fl_time_us fl__compare_look(struct fl_node *node)
{
    const struct fl__on_disk_state *on_disk = &node->snapshots.on_disk;
    if (!node->snapshots.is_given)
        return UINT64_MAX; /* The state machine can neither save its state nor give a checksum. */
    const bool is_poll_due = on_disk->summing != 0 && node->now >= node->compare->poll_at;
    if (is_poll_due && !node->is_closing)
        poll_checksum(node);
    const bool has_new_snapshot = remember_own_snapshots(node);
    bool is_disputed = false;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used)
            continue;
        if (has_new_snapshot && can_compare_snapshots(node))
            compare(node, slot);
        tell_member(node, slot);
        is_disputed |= disputes(slot);
    }
    node->transport.state.health.state_differs = is_disputed;
    return on_disk->summing != 0 ? node->compare->poll_at : UINT64_MAX;
}

static void check_list(const struct fl__noted *ids)
{
    for (uint32_t k = 0; k < FL__NOTED_MAX; k++) {
        const struct fl__snapshot_id *id = &ids->list[k];
        fl_assert(id->index == 0 || find(ids, id->index) == id); /* ID1 */
    }
}

static void check(const struct fl_node *node)
{
    check_list(&node->compare->noted);
    check_list(&node->compare->checksums);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used)
            continue;
        const struct fl__comparison *comparison = &slot->replica->comparison;
        check_list(&comparison->noted);
        check_list(&comparison->checksums);
        fl_assert(!comparison->differs || comparison->compared != 0); /* ID2 */
    }
    fl_assert(node->snapshots.on_disk.summing == 0 || node->snapshots.is_on_disk); /* ID3 */
}

const struct fl__module fl__compare_module = {
    .state_offset = offsetof(struct fl_node, compare),
    .state_size = sizeof(struct fl__compare),
    .check = check,
};
