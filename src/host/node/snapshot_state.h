/* snapshot_state.h - the state that the modules for snapshots share with the rest of the node.
 *
 * It says which files exist, and when the next one is due. snapshot_files.c keeps the part about files. */
#ifndef FL_HOST_NODE_SNAPSHOT_STATE_H
#define FL_HOST_NODE_SNAPSHOT_STATE_H

#include <fairlead/node.h>
#include <fairlead/on_disk.h>
#include <fairlead/raft.h>

#include "host/common/machine_report.h"
#include "log/log.h"

/* The majority's verdict on this node's state: see integrity/quarantine.h. */
struct fl__quarantine {
    fl_index outvoted; /* The entry after which the state was outvoted; 0: there is no quarantine. */
    fl_index cleared;  /* From this entry on the state is good again, and the quarantine is about to end. */
    fl_index since;    /* Comparisons before this entry were about a state that has been replaced. */
    fl_index received; /* Another member's snapshot that has not been loaded; 0: none. */
    fl_index evidence; /* This outvoted snapshot is renamed instead of deleted; 0: none is. */
    fl_index saved;    /* After a comparison without a file, the outvoted state was saved at this entry. */
    fl_time_us better_seen_at; /* The last time that another voter may have had a better state. */
    fl_time_us resync_at;      /* The earliest time for the next resync. */
    fl_time_us pause_us;       /* The last pause between two resyncs. */
};

/* The costs by which a replica saves its state early: see snapshot/early_markers.h. */
struct fl__early {
    fl_time_us changed_at;          /* When the state first changed after the last marker; 0: it has not. */
    fl_time_us marked_at, pause_us; /* The last marker, and the least time from it to a comparison. */
    fl_time_us save_us;             /* How long the last save took; 0: this process has not saved. */
    fl_time_us earlier_save_us;     /* The same for the save before it. */
    fl_time_us saved_at;            /* When the last save ended. */
    fl_time_us apply_us;            /* Spent on applying since the last snapshot. */
    fl_index appended;              /* The last marker of early_markers.h that this node has appended. */
    fl_time_us grants_at;           /* As a leader: when it may next grant a member's wish to compare. */
    bool owes_file;                 /* A save to a file has failed, and none has succeeded since. */
    bool owes_regular;              /* No save to a file has succeeded since the last regular marker. */
    fl_time_us retry_at;            /* When a save that has failed is repeated without a marker. */
    fl_time_us retry_pause_us;      /* It doubles with each such retry; 0: the last save has succeeded. */
};

/* The decision about results that differ from the log's digests: see integrity/result_mismatch.h. */
struct fl__result_mismatch {
    struct fl__difference difference; /* The one that is being decided, or was decided last. */
    bool is_strict;                   /* The application has stops_if_results_differ. */
    bool is_harmless; /* The results have differed between equal states, so later differences only count. */
    fl_time_us waits_since; /* The time-out for the reports of other members counts from here. */
    fl_index withheld; /* At this marker, the last one, a member in doubt only compared its state; 0: none. */

    /* The request for a comparison of states. */
    bool is_asking;        /* Sent to the other members: see peer_state.h. */
    fl_index incomplete;   /* The latest comparison for which a voter's report has not come in time. */
    fl_time_us request_at; /* The member asks from this time on. */
    fl_time_us pause_us;   /* The least time from then to the next request. */

    /* The log lines about later differences. */
    fl_index logged;         /* The last difference that a line has named. */
    fl_time_us log_at;       /* The earliest time for the next line. */
    fl_time_us log_pause_us; /* The pause that ends then. */
};

/* What snapshot/ and on_disk/ tell each other, for a machine whose state is its own snapshot. */
struct fl__on_disk_state {
    struct fl_on_disk functions;
    uint64_t size;      /* The last result of size(); 0: unknown. */
    fl_index durable;   /* The state is durable up to this entry. */
    fl_index offered;   /* The newest head that was not received because `durable` was below it. */
    fl_index receiving; /* The entry up to which the state that is being received reaches; 0: none is. */
    bool is_stalled;    /* That transfer waits for the machine, and is no longer announced. */
    bool wants_head;    /* A marker or a repair asks for a compaction. */
    bool is_reported;   /* applier.stuck says that the state is unusable. */
    fl_index summing;   /* deferred_checksum() is busy with the state after this entry; 0: it is not. */
};

/* The work that has found no disk space, until snapshot/reclaim_space.c has freed what it can. */
enum fl__shortage { FL__SHORTAGE_NONE, FL__SHORTAGE_SAVE, FL__SHORTAGE_TRANSFER };

/* What snapshot/ tells integrity/, which is a later folder. snapshot_turn.c sets these functions. */
struct fl__snapshot_events {
    void (*on_checksum)(struct fl_node *node, const struct fl__snapshot_id *checksum); /* Of a saved state. */
    void (*on_state_discarded)(struct fl_node *node);        /* A load has reset the state machine. */
    void (*on_loaded)(struct fl_node *node, fl_index index); /* The snapshot of this entry is loaded. */
};

struct fl__snapshot_state {
    const struct fl__snapshot_events *events;
    struct fl_snapshots functions; /* The machine's functions to save and load its state. */
    bool is_given;                 /* The machine has such functions, or those of `on_disk`. */
    bool is_on_disk;               /* It has the latter, and the files are only heads. */
    struct fl__on_disk_state on_disk;
    fl_index deleted; /* The file of this snapshot is gone, and can be written again with the same bytes. */
    fl_index failed_transfer; /* The entry of the last state that this node could not receive. */

    /* The files. */
    struct fl__snapshot_id installed; /* It has replaced the log, whose void entries are still on disk. */
    struct fl_run *runs;              /* The terms of `installed`, until the log's writer has them. */
    uint32_t run_count;
    bool is_noting;              /* The log is recording a new snapshot. */
    struct fl__snapshot_id next; /* To be recorded after that; index 0: none. */
    fl_index told;               /* The compacted index that the core was told. */
    bool is_started;
    enum fl__shortage shortage;
    /* The search for obsolete files, which are deleted one at a time. */
    bool is_sweeping, wants_sweep, victim_is_part;
    fl_index swept_older; /* The older snapshot when the last search began. */
    fl_index first_part;  /* No transfer of an earlier snapshot will be resumed. */
    fl_index own_part;    /* Of the last save that failed. Older partial files are from an earlier process. */
    fl_index victim;
    struct fl_io_op sweep;

    /* The machine's state. */
    struct fl__entry *configuration; /* The last one that the state has seen; NULL: none is known. */
    /* Called when `configuration` has changed; may be NULL. `has_jumped`: the node has loaded a state, and
     * may have passed over other configurations. */
    void (*on_configuration)(struct fl_node *node, bool has_jumped);
    struct fl__entry *found[2]; /* The newest two configurations that the log had at the start. */
    fl_index first_hole;        /* The first entry that cannot be read, as the core was told; 0: none. */
    fl_index lacks;             /* A hole up to this entry needs another member's snapshot; 0: none does. */
    uint64_t repair_chunk;      /* The chunk from which scrub.c repairs the newest snapshot. */
    fl_index unusable;          /* The newest snapshot that was damaged, or that load() refused; 0: none. */
    /* A snapshot, here or on another member, could not be read for a transfer. */
    bool wants_new_snapshot;
    /* Only on a witness: see witness/copies.h. */
    /* A data member would have saved a snapshot now, to repair a file or to free space. */
    bool owes_copy;
    bool withholds_copy; /* The newest snapshot may hold an outvoted state. */
    struct fl__quarantine quarantine;
    struct fl__result_mismatch mismatch;

    /* When the next marker is due. */
    bool is_marked;            /* The entry that was applied last is a marker. */
    uint32_t marked_kind;      /* Its enum fl__internal_entry_kind. */
    fl_index marker;           /* The last regular marker that this node has applied or appended. */
    fl_index missed;           /* This node still owes a snapshot of this entry or a later one; 0: none. */
    uint64_t grown_before;     /* fl__wal_written() when the last regular marker was applied. */
    uint64_t grown_at_start;   /* The log's size as this process began; 0 once a marker was applied. */
    fl_index full_at;          /* The log's last entry when it was last found full; 0: never. */
    bool can_free_log;         /* Entries are kept for another member. Setting `full_at` releases them. */
    uint64_t refused_size;     /* Of the last command that the full log refused; at most a segment. */
    fl_time_us hasty_until;    /* Until then a marker needs more growth; 0: no marker was applied yet. */
    fl_time_us retry_pause_us; /* After the last retry for a full log; 0: there was no retry. */
    struct fl__early early;

    /* Sent to the other members: see peer_state.h. */
    bool has_ample_space; /* The disk can afford a delayed marker: see snapshot/schedule.c. */
    bool is_saving;       /* This node, or a follower of it, is busy: see snapshot/missed_marker.h. */
    bool is_requested;    /* This node asks the leader for a marker. */
    fl_index receiving;   /* The snapshot that this node is receiving; 0: none. */

    /* For the status. */
    uint64_t taken, installs; /* Snapshots that this process has saved, and has got from other members. */
    uint64_t sent_size, received_size; /* Bytes of all transfers. */
};

#endif
