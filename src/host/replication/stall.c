/* stall.c - distinguishes a slow transfer or disk write from a stalled one.
 *
 * One value can take longer to send or to write than any time-out. Until then no entry is acknowledged, no
 * write completes, and no command is answered. So progress in bytes is reported to each party that waits:
 *
 *     own disk --> own core: the disk is slow, not stalled
 *     a follower's disk, or parts from the leader --MOVING--> the leader's core: this follower progresses
 *     the leader's disk, or MOVING from a follower --MOVING--> members with commands at the leader
 *
 * On each node, the time-outs of commands count from the last progress. Three rules keep a real stall from
 * being hidden. A follower's disk counts only while it has something to sync. A member hears of the leader's
 * log only while the leader has one of its commands, so a command that was lost on the way still times out.
 * And a leader whose followers make no progress steps down.
 *
 * A link may have a buffer in which a heartbeat cannot overtake a value, as a proxy has. So a payload from
 * the leader counts as a heartbeat, and a follower's MOVING or commands count as its answer.
 *
 * A follower answers no heartbeat until it has saved the leader's term. If its disk is slow, it sends MOVING
 * meanwhile, or a leader that needs it would step down. Its own commands get no more time for that, because
 * one term can follow another for ever.
 *
 * Progress is checked once per heartbeat interval, which is often enough for any time-out. */
#include "host/replication/stall.h"

#include "host/net/channel.h"
#include "host/node/host.h"
#include "host/node/peer_state.h"
#include "host/replication/forward.h"
#include "host/replication/tickets.h"

/* In each turn: a later call would delay the election after the leader's last bytes. */
void fl__stall_hear_payloads(struct fl_node *node)
{
    for (struct fl__channel *channel = node->transport.channels; channel; channel = channel->next) {
        const struct fl__slot *slot = channel->slot;
        if (!channel->got_payload || !slot || slot->channel != channel)
            continue;
        slot->channel->got_payload = false;
        node->due |= FL__DUE_ENTRIES;
        fl_raft_hear(node->raft, node->now, slot->member.id);
    }
}

/* Whether fragments of a frame have arrived from this peer since the last check. */
static bool has_sent_parts(struct fl_node *node, const struct fl__slot *slot)
{
    if (!slot->channel || !slot->channel->got_fragment)
        return false;
    slot->channel->got_fragment = false;
    fl_raft_moving(node->raft, node->now, slot->member.id); /* Acknowledgements may wait behind commands. */
    return true;
}

static void tell(const struct fl_node *node, struct fl__slot *slot)
{
    struct fl__channel *channel = slot->channel;
    const bool is_connected = slot->is_up && channel && channel->is_confirmed;
    struct fl__buffer *control = is_connected ? fl__channel_control(channel) : NULL;
    if (control && !fl__channel_is_slow(channel, node->now, node->options.heartbeat_us))
        fl__frame_put_empty(control, FL__FRAME_MOVING);
}

/* Progress does not help the commands of a node without a leader or space, that applies nothing, or whose
 * snapshot transfers fail. */
static void restart_command_timeouts(const struct fl__stall *stall, struct fl_node *node)
{
    if (stall->applies && node->status.has_leader && !fl__wal_is_short(node->wal) &&
        !node->transport.state.health.cannot_catch_up)
        fl__forward_moved(node);
}

/* A member that lacks committed entries waits for those instead. */
static bool waits_for_commit(const struct fl_node *node, const struct fl__slot *slot)
{
    struct fl_peer_status peer;
    return fl__forward_is_awaited(node, slot) && fl__node_peer(node, slot->member.id, &peer) &&
           peer.next > node->status.commit;
}

/* Entries, a snapshot that has replaced the log, or a file that the leader waits for. */
static bool has_unsynced_log(const struct fl_node *node)
{
    return fl__tickets_unsynced(node) > 0 || node->status.synced < node->status.last ||
           fl__peer_state_room_is_awaited(node);
}

/* The running sync is as slow as the one before it, and not overdue. */
static bool is_in_slow_sync(const struct fl_node *node)
{
    const struct fl__disk_time disk = fl__wal_disk_time(node->wal);
    return disk.is_waiting && FL__IS_SLOW_WRITE(disk.took_us, node->options.election_timeout_us) &&
           node->now < disk.began_at + 2 * disk.took_us;
}

void fl__stall_look(struct fl__stall *stall, struct fl_node *node)
{
    if (node->now - stall->looked_at < node->options.heartbeat_us)
        return;
    stall->looked_at = node->now;
    if (node->machine_report.watch)
        node->machine_report.watch(node->machine_report.watch_context);
    const struct fl_status *status = &node->status;
    bool disk_moved = fl__sync_time_measure(node), log_moved = disk_moved || stall->others_moved;
    const bool saves_term = fl__tickets_durable_term(node) < status->term;
    const bool stores =
        saves_term ? disk_moved || is_in_slow_sync(node) : disk_moved && has_unsynced_log(node);
    stall->others_moved = false;
    if (disk_moved)
        fl_raft_moving(node->raft, node->now, node->identity.incarnation);
    stall->applies = node->applier.applied != stall->applied || node->applier.applied >= node->applier.commit;
    stall->applied = node->applier.applied;
    if (status->role == FL_LEADER ? log_moved : stores && !saves_term)
        restart_command_timeouts(stall, node);
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (!slot->used)
            continue;
        bool has_sent = has_sent_parts(node, slot);
        bool is_leader = status->role != FL_LEADER && status->has_leader && slot->member.id == status->leader;
        bool waits = status->role == FL_LEADER && log_moved && waits_for_commit(node, slot);
        if (waits || (has_sent && status->role == FL_LEADER) || (is_leader && (has_sent || stores)))
            tell(node, slot);
        if (is_leader && has_sent) /* The leader's MOVING may wait behind those bytes. */
            restart_command_timeouts(stall, node);
    }
}

void fl__stall_hear(struct fl__stall *stall, struct fl_node *node, const struct fl__slot *slot)
{
    const struct fl_status *status = &node->status;
    if (!node->raft)
        return;
    if (status->role == FL_LEADER) {
        if (!slot->replica->repeats_transfer)
            fl_raft_moving(node->raft, node->now, slot->member.id);
        fl_raft_hear(node->raft, node->now, slot->member.id);
        stall->others_moved = true;
    } else if (status->has_leader && status->leader == slot->member.id) {
        restart_command_timeouts(stall, node);
    }
}
