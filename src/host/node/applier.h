/* applier.h - how far the state machine has got with the committed entries.
 *
 * Only replication/apply.c applies entries. The state is defined here because every write touches it, and
 * most modules read the commit index and the applied index. `applied` moves back only when a snapshot
 * replaces the state. */
#ifndef FL_HOST_NODE_APPLIER_H
#define FL_HOST_NODE_APPLIER_H

#include <fairlead/node.h>
#include <fairlead/raft.h>

#include "host/node/position.h"
#include "log/log.h"

/* What the machine does with the entry that it has. */
enum fl__applying {
    FL__APPLYING_NOTHING,
    FL__APPLYING_NOW,   /* Within its apply(): applied as soon as that returns. */
    FL__APPLYING_HELD,  /* Not applied yet: fl_node_hold(). */
    FL__APPLYING_AGAIN, /* Not applied, and to be handed out once more. */
    FL__APPLYING_BATCH, /* It has open batches: replication/batch.c. */
};

struct fl__open_batch;

/* The comparison of a resumed state with the log: replication/resume.c. */
struct fl__resume {
    struct fl__state_position position;
    fl_index base_index; /* The oldest snapshot when the log was opened or replaced; 0: there was none. */
    uint64_t base_us;    /* The log's clock there. */
    bool has_position;   /* fl_node_resume_at() has accepted one, which may be empty. */
    bool is_time_checked, is_scanning, is_reading;
    fl_index next;       /* The next entry to read. */
    uint64_t highest_us; /* Of the entries that were read. */
    struct fl__wal_read read;
};

struct fl__loaded { /* From the disk, to be applied. */
    struct fl__entry **entries;
    uint32_t count;
    fl_index first;
};

struct fl__applier {
    fl_index commit, applied;
    uint64_t time_us; /* Of the last applied entry: never decreases. */
    /* The entry with which the machine's state came (fl_node_resume()), until the log is known to agree. */
    fl_index resumed;
    struct fl__resume resume;
    /* Open batches, the oldest first. */
    struct fl__open_batch *batches[FL_BATCHES_MAX];
    uint32_t batch_count;
    fl_index handed;    /* Their entries, which follow `applied`. */
    fl_time_us idle_at; /* When none was open last. */
    bool is_replying;   /* Within fl_batch_end(). */
    /* What the machine has. */
    enum fl__applying applying;
    struct fl__entry *entry;
    bool is_skipped;
    struct fl_request *request; /* That it answers, if any. While the entry is held it is the node's, */
    fl_time_us expires;         /* until then. */
    fl_time_us patient_until;   /* Requests that wait behind a held entry do not time out before then. */
    uint64_t time_before;       /* time_us without the entry. */
    char stuck[160];            /* Why the machine cannot apply it; empty: nothing is known to be wrong. */
    bool is_loading;
    struct fl__wal_read load;
    struct fl__loaded loaded[2]; /* The second is read while the first is applied. */
    fl_index mark;               /* For apply_time: committed here at marked_at. */
    fl_time_us marked_at;
    struct fl_histogram apply_time, commit_time;
};

#endif
