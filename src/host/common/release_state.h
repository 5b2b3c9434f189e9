/* release_state.h - what the folder release/ and the modules that apply, save and load tell each other.
 *
 * release/release.h defines the terms. For a node that is no replica, this state stays zero and limits
 * nothing. A witness sets only `record` and `next_load`. */
#ifndef FL_HOST_COMMON_RELEASE_STATE_H
#define FL_HOST_COMMON_RELEASE_STATE_H

#include "host/common/release_record.h"
#include "host/common/stamp.h"

/* The program of a replica. */
struct fl__build {
    uint64_t id; /* As in struct fl__listed_build; 0: the program names neither a release nor a build. */
    char label[FL__BUILD_LABEL_SIZE];
    uint64_t checksum_version;
    bool has_checksum;
    bool has_fingerprints; /* Equal checksums do not prove its states equal. Only fingerprints do. */
    bool only_reports;     /* The program has opted out of trials, so a failed trial is only logged. */
};

/* Why the node saves the state. */
enum fl__save_kind { FL__SAVE_SNAPSHOT, FL__SAVE_CHECKPOINT, FL__SAVE_COMPARISON, FL__SAVE_TRIAL };

/* What the application has computed in one save. */
struct fl__state_sample {
    uint64_t checksum, fingerprint;
    uint64_t results;     /* As in struct fl__stamp. */
    bool has_checksum;    /* False: the program has none, or it says nothing about this state. */
    bool has_save_failed; /* save() has returned false, so only the fingerprint counts. */
};

/* Whether the sample proves that its state equals the state with this checksum and this fingerprint. */
static inline bool fl__sample_proves_equal(const struct fl__build *build,
                                           const struct fl__state_sample *sample, uint64_t checksum,
                                           uint64_t fingerprint)
{
    if (build->has_fingerprints)
        return fingerprint != 0 && sample->fingerprint == fingerprint;
    return sample->has_checksum && sample->checksum == checksum;
}

/* What a member may do with its build. release/release.h has a diagram. The numbers are sent to peers. */
enum fl__release_mode {
    FL__RELEASE_RUNS,       /* The member applies all writes, answers calls, and takes snapshots. */
    FL__RELEASE_ON_TRIAL,   /* The member replays its log, to compare the result with a saved state. */
    FL__RELEASE_UNADMITTED, /* Nothing speaks against the build, but no leader has admitted it yet. */
    FL__RELEASE_STANDS_BY   /* The member votes and stores the log, but runs no new write. */
};

/* What snapshot/load.c does when the node has discarded its state. */
enum fl__next_load {
    FL__LOAD_NEWEST, /* It begins with the newest snapshot, as on any node. */
    FL__LOAD_CHOICE, /* It begins with the file `choice`, or with the empty state if that has the index 0. */
    FL__LOAD_POSTPONED /* It waits, because the right file is missing or is being renamed. */
};

struct fl__release_tasks;

struct fl__release_state {
    struct fl__release_tasks *tasks; /* release/tasks.h; NULL: the node is no replica or witness. */

    /* The folder release/ sets these fields, and the other modules obey them. */
    enum fl__release_mode mode;
    bool is_limited;      /* One of the next two limits is below UINT64_MAX. */
    fl_index write_limit; /* No later write is applied. Entries that do not call the program still are. */
    fl_index entry_limit; /* No later entry of any kind is applied. */
    bool is_stopping;     /* The process is about to end, and saves its last checkpoint (release/stop.h). */
    bool holds_offers;    /* The leader's offers of a snapshot are ignored, because a trial needs the log. */
    enum fl__next_load next_load;
    struct fl__snapshot_id choice;

    /* For the next stamp: a replay from an earlier entry need not lead to the present state. release/ sets
     * this when the logic may have changed, and snapshot/load.c when a copy has replaced an outvoted
     * state. */
    fl_index since;

    /* The other modules set these fields, and the folder release/ reads them. */
    fl_index loaded;                /* The state was last equal to the file of this entry. */
    fl_index written;               /* The last write that was applied since then; 0: there was none. */
    fl_index blocked;               /* The write that write_limit has held back last. */
    fl_index refused;               /* The newest file that load() has refused, and not loaded since. */
    enum fl__save_kind save_kind;   /* Of the save that has begun last. */
    struct fl__state_sample sample; /* Of the save that has ended last. */
    struct fl__stamp checkpoint;    /* Of the checkpoint file. Index 0: there is no usable one. */
    struct fl__stamp latest;        /* Of the checkpoint or snapshot that was saved last. */

    struct fl__release_record record; /* The newest one that is known to be committed. */
};

#endif
