/* machine_report.h - what a node knows about the health of the program above its log.
 *
 * Only a replica (src/replica) fills in most of it. src/admin shows it in the status. */
#ifndef FL_HOST_COMMON_MACHINE_REPORT_H
#define FL_HOST_COMMON_MACHINE_REPORT_H

#include <fairlead/raft.h>

#define FL__PROBLEM_TEXT_SIZE 160
#define FL__RESULT_SUMMARY_SIZE 100

/* A node without a hash, such as an older one, differs from no other. */
static inline bool fl__script_hashes_differ(uint32_t one, uint32_t other)
{
    return one != 0 && other != 0 && one != other;
}

struct fl__difference_count {
    uint64_t count; /* Of entries whose results differ. */
    fl_index last;
    char summary[FL__RESULT_SUMMARY_SIZE]; /* Of the last one; may be empty. */
};

/* Results that differ from a digest in the log. */
struct fl__difference {
    fl_index index;   /* Of the entry whose results differ; 0: there is no difference. */
    fl_index noticed; /* The entry with the other digest. */
    bool has_agreed;  /* This member has matched that digest before. */
    bool is_accepted; /* By an operator. The member is then not strict about it. */
    bool must_stop;
    char summary[FL__RESULT_SUMMARY_SIZE]; /* May be empty. */
    struct fl__difference_count all;       /* This one, and those that were found before its report. */
};

static inline void fl__difference_count(struct fl__difference_count *sum, struct fl__difference_count later)
{
    later.count += sum->count;
    *sum = later;
}

/* Keeps the first difference, or the first that stops the member, and counts the others. */
static inline void fl__difference_add(struct fl__difference *first, const struct fl__difference *later)
{
    if (first->index == 0 || (later->must_stop && !first->must_stop))
        *first = *later;
    else
        fl__difference_count(&first->all, later->all);
}

struct fl__machine_report {
    /* Is called once in each heartbeat interval. NULL: the machine is no replica. */
    void (*watch)(void *context);
    void *watch_context;
    bool has_version;
    uint32_t version;     /* The application's. */
    uint32_t script_hash; /* A server's: see keyspace/apply/known_answers.h. 0: the machine is no server. */
    /* A sentence about a callback that fails, hangs or has crashed the process; empty: there is none. */
    char problem[FL__PROBLEM_TEXT_SIZE];
    fl_index snapshot_failed; /* The entry of the last save that failed; 0 after a later success. */
    bool lacks_space;         /* A snapshot did not fit on the disk, and none has been stored since. */
    /* The callback that commands and queries wait for, and for how long it has made no progress; 0: none. */
    char callback[16];
    fl_time_us callback_us;
    bool is_reading;                            /* Entries wait for a long read or query of a client. */
    bool is_stuck;                              /* That time has reached FL__STUCK_US. */
    bool is_timer_skipped, is_deadline_invalid; /* Either suspends timers: see replica/timer.h. */

    /* Only in a copy from fl__look_machine(). Equal states may give different snapshots; and the newest
     * snapshot's checksum, as "VERSION:CHECKSUM", or empty if this process has not computed one. */
    bool snapshot_varies;
    char snapshot_checksum[40];

    /* See integrity/result_mismatch.h. */
    fl_index differs; /* The first entry whose results differ here from those that a caller got; 0: none. */
    char differs_detail[FL__RESULT_SUMMARY_SIZE]; /* The application's summary of them; may be empty. */
    struct fl__difference_count differences;      /* From that one on, also once it counts as harmless. */
    bool is_in_doubt;   /* The member serves nothing, and keeps no snapshot, until a comparison decides. */
    bool has_stopped;   /* The node's halt is at `differs`, and has that cause. */
    fl_index overruled; /* A caller got a result for this entry that a majority did not compute; 0: none. */

    /* See release/release.h. The texts may be empty. */
    char build[64];
    char verdict[12]; /* on_trial, none, unchanged, passed, changed or differs. */
    char verdict_detail
        [FL__PROBLEM_TEXT_SIZE]; /* What differs, why there is no verdict, or why it stands by. */
    char awaits[448];            /* Sentences that say what ends its wait. */
    fl_index checkpoint;         /* 0: it has none that is newer than its snapshots. */
    fl_index cut_at; /* The first write that no checkpoint has, if a switch needs an operator; else 0. */
    bool is_cut_accepted;
};

#endif
