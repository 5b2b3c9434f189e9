/* snapshot_turn.c - runs the modules of snapshot/ and integrity/: see snapshot_turn.h. */
#include "host/snapshot_turn.h"

#include "host/common/deadline.h"
#include "host/common/module.h"
#include "host/integrity/compare_states.h"
#include "host/integrity/log_repair.h"
#include "host/integrity/quarantine.h"
#include "host/integrity/result_mismatch.h"
#include "host/integrity/resync.h"
#include "host/integrity/scrub.h"
#include "host/integrity/skip.h"
#include "host/integrity/state_copy.h"
#include "host/integrity/unreadable_snapshot.h"
#include "host/node/host.h"
#include "host/node/internal_entries.h"
#include "host/node/snapshot_files.h"
#include "host/snapshot/early_markers.h"
#include "host/snapshot/load.h"
#include "host/snapshot/log_retention.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/reclaim_space.h"
#include "host/snapshot/rescue_backup.h"
#include "host/snapshot/save.h"
#include "host/snapshot/schedule.h"
#include "host/snapshot/send.h"
#include "host/witness/witness.h"

#define FAR_BEHIND 65536 /* Entries between the applied index and the commit index. */

/* Whether the node can write a snapshot file of its present state. */
static bool may_write(const struct fl_node *node)
{
    if (fl__save_is_busy(node) || fl__snapshot_receive_is_busy(node))
        return false; /* The node writes one snapshot file at a time. */
    if (node->snapshots.next.index != 0)
        return false; /* Two saved files already wait for the log to record them. */
    if (fl__save_is_withheld(node))
        return false;
    /* A node that catches up would be slowed down by each save. It saves only if its log needs the room. */
    const bool is_far_behind = node->applier.commit - node->applier.applied > FAR_BEHIND;
    const bool is_log_half_full = fl__wal_used(node->wal) > node->options.log_size_max / 2;
    return !is_far_behind || is_log_half_full;
}

static bool ignores_marker(const struct fl_node *node)
{
    if (node->release.mode == FL__RELEASE_STANDS_BY || node->options.is_witness)
        return true; /* Such a member fetches the snapshots of the members that run. */
    /* A trial replays old markers, whose snapshots the node has saved already. */
    return node->release.mode == FL__RELEASE_ON_TRIAL &&
           node->applier.applied <= fl__snapshot_files_newest(node).index;
}

static void take_regular_marker(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    const struct fl__applier *applier = &node->applier;
    const bool is_in_doubt = node->machine_report.is_in_doubt;
    fl__schedule_note_marker(node);
    snapshots->mismatch.withheld = is_in_doubt ? applier->applied : 0;
    if (snapshots->is_on_disk) {
        /* The state is its own snapshot, so on_disk/compact.c writes only a head. */
        fl__compare_begin_checksum(node);
        snapshots->on_disk.wants_head = true;
        return;
    }
    if (fl__resync_pauses_at_marker(node))
        return;
    if (is_in_doubt && !fl__save_is_busy(node)) {
        fl__save_for_comparison(node); /* A state that may be wrong must not become a snapshot file. */
    } else if (may_write(node)) {
        fl__save_begin(node);
    } else {
        /* snapshot/missed_marker.c asks for another marker. */
        snapshots->missed = applier->applied;
    }
}

/* Handles the marker that was just applied. No further entry is applied until this has run. */
static void take_marker(struct fl_node *node)
{
    node->snapshots.is_marked = false;
    fl__reclaim_note_marker(node);
    /* A witness that leads schedules the markers of the data members, so it measures the log's growth too. */
    if (node->options.is_witness && node->snapshots.marked_kind == FL__INTERNAL_ENTRY_MARKER)
        fl__schedule_note_marker(node);
    if (ignores_marker(node))
        return;
    fl__early_note_marker(node);
    if (node->snapshots.marked_kind == FL__INTERNAL_ENTRY_MARKER)
        take_regular_marker(node);
    else
        fl__early_save(node, may_write(node));
}

fl_time_us fl__snapshot_turn_look(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    if (!snapshots->is_started)
        snapshots->grown_at_start = fl__wal_used(node->wal);
    fl__snapshot_files_look(node);
    fl__schedule_update_peer_state(node);

    /* First the log and the state that the node needs to go on. */
    fl_time_us at = fl__log_repair_look(node);
    if (!snapshots->is_on_disk)
        fl__earlier(&at, fl__load_look(node));
    if (snapshots->is_marked && !fl__save_delays_marker(node))
        take_marker(node);

    /* Then the verdicts on the state, and the remedies. These may ask for a marker, or begin a transfer. */
    fl__earlier(&at, fl__compare_look(node));
    fl__earlier(&at, fl__quarantine_look(node));
    fl__mismatch_look(node);
    fl__earlier(&at, fl__unreadable_snapshot_look(node));
    fl__earlier(&at, fl__resync_look(node));
    fl__skip_look(node);
    fl__earlier(&at, fl__state_copy_look(node));
    fl__earlier(&at, fl__witness_look(node));

    /* Then the requests for markers, and the next marker. */
    fl__earlier(&at, fl__schedule_look(node));
    fl__early_maybe_save_again(node);

    /* Last the work on files. */
    fl__earlier(&at, fl__reclaim_look(node));
    fl__earlier(&at, fl__save_look(node));
    fl__earlier(&at, fl__snapshot_receive_look(node));
    fl__earlier(&at, fl__snapshot_send_look(node));
    fl__earlier(&at, fl__retention_look(node));
    fl__earlier(&at, fl__scrub_look(node));
    fl__earlier(&at, fl__rescue_look(node));
    return at;
}

static int init(struct fl_node *node)
{
    static const struct fl__snapshot_events events = {
        .on_checksum = fl__compare_add_checksum,
        .on_state_discarded = fl__compare_forget_checksums,
        .on_loaded = fl__quarantine_loaded,
    };
    node->snapshots.events = &events;
    return FL_OK;
}

const struct fl__module fl__snapshot_turn_module = {.init = init};
