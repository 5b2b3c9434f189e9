/* transfer.c - leadership transfer: another voter takes over without an election time-out (thesis §3.10).
 *
 *     leader: takes no proposals      target: holds the whole log, durably
 *     CAMPAIGN ---------------------> campaigns at once, without a pre-vote
 *     steps down, votes <------------ VOTE, marked as requested by the leader
 *
 * CAMPAIGN is the thesis' TimeoutNow. The leader's log does not grow during a transfer, so the target soon
 * has all of it, and wins an ordinary election. The leader repeats CAMPAIGN with each heartbeat. After an
 * election time-out and a few of the target's syncs it gives up and continues to lead, so a failed transfer
 * costs only time. It gives up sooner if a majority with fast disks is waiting.
 * The target ignores a delayed CAMPAIGN if its term or its last entry has changed since.
 *
 * A voter that is leaving the group is never the target, because it would have to transfer again.
 *
 * A leader whose disk has stalled or is full also starts a transfer. If that one fails, it steps down. */
#include "core.h"

/* The target stores the end of the log, and then its vote, which may take a host several syncs. */
#define TARGET_SYNCS 8
#define FAST_MAJORITY_TIMEOUTS 4

static bool stays(const struct fl__peer *peer)
{
    return peer->voter && peer->kind != FL_LEAVING;
}

static bool can_take_over(const struct fl_raft *raft, const struct fl__peer *peer)
{
    return stays(peer) && peer->is_up && peer->progress == FL_PROGRESS_STREAM &&
           !fl__install_is_needed(raft, peer) &&
           raft->now - peer->heard_at < raft->config.election_timeout_us &&
           raft->log.last - peer->match <= raft->config.window_entries;
}

void fl__transfer_maybe_ask(struct fl_raft *raft, struct fl__peer *peer)
{
    if (raft->is_transferring && peer->id == raft->transfer_to && peer->match == raft->log.last)
        fl__peer_want(raft, peer, FL__DO_CAMPAIGN);
}

static void begin(struct fl_raft *raft, struct fl__peer *peer, bool leaves)
{
    raft->is_transferring = true;
    raft->leaves = leaves;
    raft->transfer_to = peer->id;
    raft->transfer_since = raft->now;
    fl__note(raft, (struct fl_note){.kind = FL_NOTE_TRANSFER, .peer = peer->id});
    fl__transfer_maybe_ask(raft, peer);
}

int fl_raft_transfer(struct fl_raft *raft, fl_time_us now, fl_id to)
{
    raft->now = fl__max(raft->now, now);
    if (raft->role != FL_LEADER)
        return FL_ENOTLEADER;
    struct fl__peer *peer = fl__peer_find(raft, to);
    if (!peer || !stays(peer))
        return FL_EINVAL;
    if (raft->is_transferring)
        return raft->transfer_to == to ? FL_OK : FL_EBUSY;
    if (!can_take_over(raft, peer))
        return FL_EREFUSED;
    begin(raft, peer, false);
    return FL_OK;
}

void fl__transfer_or_step_down(struct fl_raft *raft)
{
    struct fl__peer *best = NULL;
    raft->leaves = true;
    if (raft->is_transferring)
        return;
    for (uint32_t k = 0; k < raft->peer_count; k++) {
        struct fl__peer *peer = &raft->peers[k];
        if (can_take_over(raft, peer) && (!best || peer->match > best->match))
            best = peer;
    }
    if (best)
        begin(raft, best, true);
    else
        fl__become_follower(raft, raft->term, false, 0);
}

static void give_up(struct fl_raft *raft)
{
    raft->is_transferring = false;
    fl__note(raft, (struct fl_note){.kind = FL_NOTE_TRANSFER_FAILED, .peer = raft->transfer_to});
    if (raft->leaves)
        fl__become_follower(raft, raft->term, false, 0);
}

static bool is_majority_fast(const struct fl_raft *raft)
{
    struct fl__quorum fast;
    fl__quorum_start(&fast, raft->kind, true);
    for (const struct fl__peer *peer = raft->peers; peer < raft->peers + raft->peer_count; peer++)
        fl__quorum_add(&fast, peer->kind,
                       raft->now - peer->heard_at < raft->config.election_timeout_us &&
                           peer->match == raft->log.last && !fl__is_slow(raft, peer->took_last));
    return fl__quorum_value(&fast) > 0;
}

static bool is_overdue(const struct fl_raft *raft, const struct fl__peer *target)
{
    const fl_time_us timeout = raft->config.election_timeout_us, lasts_us = raft->now - raft->transfer_since;
    return lasts_us >= timeout + TARGET_SYNCS * fl__min(target->took_last, raft->stall_us) ||
           (lasts_us >= FAST_MAJORITY_TIMEOUTS * timeout && is_majority_fast(raft));
}

void fl__transfer_tick(struct fl_raft *raft)
{
    struct fl__peer *peer = fl__peer_find(raft, raft->transfer_to);
    if (!peer || !peer->is_up || is_overdue(raft, peer))
        give_up(raft);
    else
        fl__transfer_maybe_ask(raft, peer);
}

void fl__transfer_fill_request(struct fl_raft *raft, struct fl__peer *peer)
{
    struct fl_message *message = fl__message_start(raft, peer, FL_MSG_CAMPAIGN);
    message->prev = raft->log.last;
    message->prev_term = raft->log.last_term;
    raft->invited_last = raft->log.last; /* That ends the lease: see lease.c. */
}

void fl__transfer_on_request(struct fl_raft *raft, const struct fl_message *message)
{
    bool is_whole = raft->log.last == message->prev && raft->log.last_term == message->prev_term;
    if (fl__message_is_from_leader(raft, message) && is_whole)
        fl__election_start_invited(raft);
}
