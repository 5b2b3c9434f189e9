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
    uint64_t id; /* As in struct fl__listed_build. */
    /* The id that this program has in a release from below level 19. There, a program without the option
     * `build` has no hash of its code. */
    uint64_t previous_id;
    char label[FL__BUILD_LABEL_SIZE];
};

/* Why the node saves the state. */
enum fl__save_kind { FL__SAVE_SNAPSHOT, FL__SAVE_CHECKPOINT, FL__SAVE_COMPARISON };

/* What a member may do with its build. release/release.h has a diagram. The numbers are sent to peers. */
enum fl__release_mode {
    FL__RELEASE_RUNS = 0,      /* The member applies all writes, answers calls, and takes snapshots. */
    FL__RELEASE_UNDECIDED = 2, /* The first release has no build yet, so the member runs no write. */
    FL__RELEASE_STANDS_BY = 3  /* The member votes and stores the log, but runs no new write. */
};

/* What snapshot/load.c does when the node has discarded its state. */
enum fl__next_load {
    FL__LOAD_NEWEST,   /* It begins with the newest snapshot, as on any node. */
    FL__LOAD_CHOICE,   /* It begins with the file `choice`, which is the checkpoint. */
    FL__LOAD_POSTPONED /* It waits, because the right file is missing or is being renamed. */
};

struct fl__release_tasks;

struct fl__release_state {
    struct fl__release_tasks *tasks; /* release/tasks.h; NULL: the node is no replica or witness. */

    /* The folder release/ sets these fields, and the other modules obey them. */
    enum fl__release_mode mode;
    uint64_t build;        /* The id under which the record knows this member's build, or else its own id. */
    bool do_builds_differ; /* The data members report different builds, so level 19 must wait. */
    fl_id unreported;      /* A data member whose build is unknown, with the same effect; 0: there is none. */
    bool is_limited;       /* One of the next two limits is below UINT64_MAX. */
    fl_index write_limit;  /* No later write is applied. Entries that do not call the program still are. */
    fl_index entry_limit;  /* No later entry of any kind is applied. */
    bool is_stopping;      /* The process is about to end, and saves its last checkpoint (release/stop.h). */
    enum fl__next_load next_load;
    struct fl__snapshot_id choice;

    /* The other modules set these fields, and the folder release/ reads them. */
    fl_index loaded;              /* The state was last equal to the file of this entry. */
    fl_index written;             /* The last write that was applied since then; 0: there was none. */
    fl_index blocked;             /* The write that write_limit has held back last. */
    fl_index refused;             /* The newest file that load() has refused, and not loaded since. */
    enum fl__save_kind save_kind; /* Of the save that has begun last. */
    struct fl__stamp checkpoint;  /* Of the checkpoint file. Index 0: there is no usable one. */

    struct fl__release_record record; /* The newest one that is known to be committed. */
};

#endif
