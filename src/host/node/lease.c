/* lease.c - allows the core to use leases, and takes its lease away when the clock may have stood still.
 *
 * Leases and follower commit begin when the floor is committed (level.c), so level 1 has neither.
 *
 * A lease is measured by the engine's monotonic clock. The engines for Linux use CLOCK_BOOTTIME, which counts
 * the time of a suspend. Another engine's clock may not, and any engine may keep one reading for a whole
 * batch. The wall clock has neither fault, so the two are compared before each use of the lease. If their
 * difference has changed, the lease is dropped until the next heartbeat is answered. A step of the wall clock
 * looks the same, and costs no more than that. */
#include "host/node/lease.h"

#include "host/common/limits.h"
#include "host/common/module.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"
#include "host/node/level.h"

/* A change below lease_us / 20 goes unnoticed. That is safe: the core ignores the last tenth of a promise. */
#define TOLERANCE_PART 20

struct fl__lease {
    uint64_t wall_ahead_us; /* Wall clock minus node->now: the lowest since the last drop. It may wrap. */
    bool is_allowed, has_warned, needs_entry;
};

static bool leads_with_leases(const struct fl_node *node)
{
    return node->options.lease_us != 0 && node->status.role == FL_LEADER && !node->is_failed;
}

/* Level 1 is the leader's to report. But a node without snapshots is itself the cause, in any role. The
 * roster has a level before it is committed, so a new cluster does not warn. */
static void maybe_warn(struct fl_node *node)
{
    const bool is_cause = node->options.lease_us != 0 && !node->snapshots.is_given && node->status.has_leader;
    if (node->lease->has_warned || node->roster.level > FL__LEVEL_FIRST || fl__level_is_below_floor(node))
        return;
    if (!is_cause && !leads_with_leases(node))
        return;
    node->lease->has_warned = true;
    fl__say(&node->log, FL_LOG_WARN, "uses no lease for reads, because the cluster is at level 1%s",
            node->snapshots.is_given ? "" : "; higher levels need fl_node_snapshots()");
}

static void maybe_allow(struct fl_node *node)
{
    if (fl__level_at(node, node->status.commit + 1) < FL__LEVEL_FLOOR) {
        maybe_warn(node);
        return;
    }
    node->lease->is_allowed = true;
    fl_raft_allow(node->raft,
                  (node->options.no_follower_commit ? 0 : FL_ALLOW_FOLLOWER_COMMIT) | FL_ALLOW_LEASES);
}

void fl__lease_on_transfer_failed(struct fl_node *node)
{
    node->lease->needs_entry = node->lease->is_allowed;
}

/* After a failed transfer, the core has no lease until it commits a new entry, and clients may only read. An
 * entry that repeats the date changes nothing else. */
static void append_entry(struct fl_node *node)
{
    node->lease->needs_entry = false;
    if (leads_with_leases(node))
        fl__internal_entry_date(node, fl__wall_at(&node->wall, node->status.last));
}

void fl__lease_look(struct fl_node *node)
{
    if (!node->lease->is_allowed)
        maybe_allow(node);
    if (node->lease->needs_entry)
        append_entry(node);
}

void fl__lease_check_clock(struct fl_node *node)
{
    if (!leads_with_leases(node))
        return;
    const uint64_t ahead_us = node->io->vtable->wall_clock_us(node->io) - node->now;
    const int64_t gained_us = (int64_t)(ahead_us - node->lease->wall_ahead_us);
    const int64_t tolerance_us = (int64_t)(node->options.lease_us / TOLERANCE_PART);
    const bool has_jumped = gained_us > tolerance_us || gained_us < -tolerance_us;
    if (has_jumped || gained_us < 0)
        node->lease->wall_ahead_us = ahead_us;
    if (!has_jumped)
        return;
    fl_raft_forget_lease(node->raft, node->now);
    fl__core_status_update(node);
}

fl_time_us fl__lease_left_us(const struct fl_node *node)
{
    if (!leads_with_leases(node))
        return 0;
    const fl_time_us now = node->io->vtable->now(node->io);
    return node->status.lease_until > now ? node->status.lease_until - now : 0;
}

const struct fl__module fl__lease_module = {
    .state_offset = offsetof(struct fl_node, lease),
    .state_size = sizeof(struct fl__lease),
};
