/* fairlead/inspect.h - reads the log and the snapshots of a running node, and the reasons of its refusals.
 *
 * fairlead/node.h includes this header. */
#ifndef FAIRLEAD_INSPECT_H
#define FAIRLEAD_INSPECT_H

#include <fairlead/raft.h>

#ifdef __cplusplus
extern "C" {
#endif

struct fl_node;

/* Why a member cannot become leader now. Later versions may add values. */
enum fl_eligibility {
    FL_ELIGIBLE = 0,              /* This node knows no reason. */
    FL_INELIGIBLE_NO_MEMBER = 1,  /* No member has this name. */
    FL_INELIGIBLE_LEARNER = 2,    /* It has no vote. */
    FL_INELIGIBLE_LEAVING = 3,    /* It is being removed from the cluster. */
    FL_INELIGIBLE_STARTING = 4,   /* It takes no part in the cluster yet. */
    FL_INELIGIBLE_DOWN = 5,       /* It is not connected to the leader. */
    FL_INELIGIBLE_SILENT = 6,     /* It is connected, and has not answered for an election time-out. */
    FL_INELIGIBLE_VERSION = 7,    /* Its version knows no leadership transfer. */
    FL_INELIGIBLE_DRAINED = 8,    /* See fl_node_drain(). */
    FL_INELIGIBLE_DISK_FULL = 9,  /* Its disk has no space for the entries of a leader. */
    FL_INELIGIBLE_DISK_SLOW = 10, /* It waits for its disk. */
    FL_INELIGIBLE_DAMAGED = 11,   /* Its log is damaged, or it cannot apply an entry. */
    FL_INELIGIBLE_LOST = 12,      /* Its disk has lost entries, and it has not got them back yet. */
    FL_INELIGIBLE_BEHIND = 13,    /* It is still catching up. */
    FL_INELIGIBLE_PROMISED = 14,  /* It has promised not to start an election, for a leader's lease. */
};

/* Call it right after a refusal. With a name, on the leader: why fl_node_transfer() to that member was
 * refused. With NULL: why fl_node_campaign() returned FL_EREFUSED; the result is never FL_ELIGIBLE then. */
enum fl_eligibility fl_node_eligibility(struct fl_node *node, const char *name);

/* One entry of the log as it is on this node, committed or not, for people to look at. */
struct fl_log_line {
    fl_index index;
    fl_term term;
    enum fl_entry_kind kind;
    bool committed, durable;
    const void *data; /* Of a command; valid during the call. */
    size_t size;
    /* Static. Of FL_ENTRY_NOOP that opens no term: "snapshot" or "date". Of FL_ENTRY_CONFIGURATION that
     * decides to skip an entry: "skip". Else NULL. */
    const char *about;
    bool is_skipped, is_fatal; /* The cluster skips it; this node stops at it. */
};

/* The term of an entry up to status.compacted, of which the log knows nothing else; 0: it is above. */
fl_term fl_node_term_at(struct fl_node *node, fl_index index);

/* Reads the entries [first, last], above status.compacted, from cache or disk and calls `line` for each, in
 * order, then `done` with FL_OK or why it ended early. Errors: FL_EINVAL (an empty range), FL_EFULL
 * (too many such reads at once). */
FL_MUST_USE int fl_node_log(struct fl_node *node, fl_index first, fl_index last,
                            void (*line)(void *context, const struct fl_log_line *line),
                            void (*done)(void *context, int result), void *context);

#define FL_SNAPSHOT_PIECE (256u << 10)

/* A snapshot on this node's disk, and some of its bytes: for comparing it with another member's. Valid during
 * the call. */
struct fl_snapshot_view {
    fl_index index; /* Its last entry, */
    fl_term term;   /* and that one's term. */
    uint64_t size;  /* Of the state. */
    uint64_t id[2]; /* As fl_node_status() has it for the newest one: the same on all members. */
    /* What was in force there: the clocks, the level, the entry that names the members, how many terms. */
    uint64_t time_us, wall_us, level;
    fl_index members;
    uint64_t terms;
    const uint64_t *checksums; /* Of each FL_SNAPSHOT_PIECE bytes; the last may be of less. */
    uint64_t checksum_count;
    uint64_t offset;  /* In the state, of this data; */
    const void *data; /* NULL in the first call. */
    size_t data_size;
    /* In the first call: what stands twice behind the state in the snapshot's file (fairlead/backup.h). */
    const void *head;
    size_t head_size;
};

/* Calls `show` for the snapshot of that entry, first without data, then for each of `count` such pieces from
 * number `first` on, which were checked, until it returns false or they are at their end; then `done` with
 * FL_OK or why it ended early. Errors: FL_ENOENT (there is no such snapshot any more, or yet), FL_EFULL (too
 * many are being looked at), FL_ESTOPPED. */
FL_MUST_USE int fl_node_inspect(struct fl_node *node, fl_index index, uint64_t first, uint64_t count,
                                bool (*show)(void *context, const struct fl_snapshot_view *view),
                                void (*done)(void *context, int result), void *context);

#ifdef __cplusplus
}
#endif

#endif
