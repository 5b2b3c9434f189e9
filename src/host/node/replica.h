/* replica.h - what a node keeps about replication to one other member.
 *
 * The transport's slot (net/peer.h) has the connection to the member, and points to this struct. Both are
 * zeroed when the slot is given to another member. A section of the struct is written mainly by the file that
 * it names. */
#ifndef FL_HOST_NODE_REPLICA_H
#define FL_HOST_NODE_REPLICA_H

#include <fairlead/raft.h>

#include "host/net/frame.h"
#include "log/log.h"

struct fl__slot;

/* Entries for one peer that are being read from disk. */
struct fl__load {
    bool is_busy;
    fl_time_us since;
    struct fl_node *node;
    struct fl__slot *slot;
    struct fl__wal_read read;
    struct fl_message message;
    struct fl_run *runs; /* The message's; from malloc. */
    uint64_t size_max;
};

#define FL__NOTED_MAX 4

/* The latest snapshots that a member has recorded, in any order; index 0: none. */
struct fl__noted {
    struct fl__snapshot_id list[FL__NOTED_MAX];
};

/* How another member's state compares with this node's. */
struct fl__comparison {
    struct fl__noted noted;     /* The other member's snapshots. */
    struct fl__noted checksums; /* Its checksums, if the states are on disk. */
    fl_index compared;          /* The entry of the last comparison; 0: there was none. */
    bool differs;               /* The states were not the same there. */
    bool outvotes;              /* It is of the majority that last outvoted this node's state. */
    uint64_t channel;           /* The connection on which `told` counts. */
    fl_index told;              /* The newest own snapshot that the member was told of. */
    fl_index told_checksum;     /* The same for checksums. */
};

/* One round of a learner that catches up: it must reach the entry that was the last one at the start. */
struct fl__catch_up_round {
    fl_term term;
    fl_index to;
    fl_time_us since;
    uint32_t count; /* Rounds in this term. */
    bool keeps_up;  /* The last round took less than an election time-out. */
};

/* How another member's log compares with this node's. An index of 0 stands for no mismatch. */
struct fl__log_match {
    fl_index mismatch;     /* The lowest of the three findings: */
    fl_index found;        /* by this node, in the member's last summary; */
    fl_index reported;     /* by the member; */
    fl_index contradicted; /* by the core, which counts only in the term `contradicted_in`. */
    fl_term contradicted_in;
    uint64_t boot; /* The member's process that the findings are about. */
    bool is_led;   /* Its log mismatches, and it has had a leader since this node last had one. */
    uint64_t received_channel, sent_channel; /* The connections that carried the last summaries. */
    fl_term sent_term, sent_commit_term;
    bool was_sent_to_leader;
    fl_time_us sent_at;
};

/* A leader's uninterrupted stream of entries to a member. It is a repair until the member has caught up. */
struct fl__entry_stream {
    uint64_t offset; /* nextIndex minus the entries sent. It changes only when nextIndex jumps. */
    fl_index after;  /* The stream began after this entry. */
    fl_index goal;   /* The commit index at `goal_at`; 0: the member has caught up. */
    fl_time_us began_at, goal_at;
};

/* The part of the log that is kept for a member that receives a snapshot. */
struct fl__log_hold {
    fl_index index;  /* The member needs the entries after this one; 0: it is not catching up. */
    fl_index target; /* The log's last entry at round_at. */
    fl_time_us progress_at, round_at;
    bool is_announced, has_failed;
    fl_index highest; /* The newest snapshot that the member has begun to receive. */
    uint32_t repeats; /* Transfers that have begun since, with no newer snapshot. */
    uint64_t written; /* fl__wal_written() when the transfer of `highest` began. */
};

struct fl__replica {
    struct fl__log_match match; /* log_matching.c */

    /* driver.c */
    uint64_t told_channel; /* The core was told that this connection is up. */

    uint64_t sleeping_channel; /* sleep.c: the connection that sleeps; 0: none. */

    /* sender.c */
    struct fl__load load;
    fl_time_us heartbeat_at; /* When a heartbeat was last queued after entries. */
    uint64_t probe_number;   /* The append whose answer gives the round trip; 0 if none. */
    fl_term probe_term;
    fl_time_us probe_at, round_trip_us;
    bool wants_offer; /* The member is to be offered a snapshot. */

    /* repair_choice.c; a new connection resets it. */
    struct fl__repair_choice {
        fl_term settled_in;   /* For the rest of this term, the member gets entries. */
        fl_term term;         /* The other fields are of this term. */
        fl_index commit;      /* When the choice began. */
        fl_index asked_after; /* Another marker is wanted only once a snapshot has reached this entry. */
        fl_index offered;     /* The snapshot that replaces the entries; 0: none yet. */
        fl_time_us since;     /* The beginning of the wait for that snapshot, or for its transfer. */
        bool wants_marker;
    } choice;

    fl_index acknowledged; /* receiver.c: `last` of the member's latest APPEND_REPLY. */

    /* forward.c */
    fl_index hurry; /* On a leader: the last entry for which a client of that member waits. */

    /* log_retention.c */
    struct fl__log_hold hold;
    fl_index last_at_loss; /* This log's last entry when the connection was last lost; 0: it never was. */
    bool repeats_transfer; /* It has failed twice to get one snapshot, so its requests are no progress. */

    /* reads.c */
    bool progress_asked;    /* It waits for PROGRESS. */
    uint64_t progress_told; /* The version of the progress that was sent last. */
    fl_time_us progress_at; /* When that was sent. */

    /* clock_sync.c */
    struct fl__clocks clocks;  /* The member's latest readings. */
    fl_time_us clocks_at;      /* When they arrived; 0: never. */
    fl_time_us clocks_told_at; /* When this node last sent its own readings. */

    /* events.c: on a leader, the entries that the member must catch up on; repair_to 0: none. */
    fl_index repair_from, repair_to;
    uint64_t repair_sent, repair_rejections; /* The core's counters when the catch-up began. */
    bool repair_is_needed;                   /* The member is known to lack entries. */
    bool repair_has_snapshot;                /* It was offered a snapshot. */
    enum fl_message_type ignored;            /* The type of its last request that was ignored; 0: none. */
    fl_time_us ignored_at;
    uint64_t conflicts_total;
    struct fl__entry_stream stream;

    /* members/change.c */
    struct fl__catch_up_round round;
    fl_time_us awaited_at; /* When the leaving member last had an unanswered command. */

    /* placement/placement.c */
    fl_term favourite_in;        /* The term in which it is preferred, and healthy for long enough. */
    uint32_t return_attempt;     /* The transfer that events.c reports next is this attempt; 0: it is none. */
    bool is_reachable_successor; /* placement/client_reach.h: it is a voter that C3 asks for. */

    fl_time_us moved_at; /* address_change.c: when its address was checked last; 0: never. */
    /* marker_request.c: this leader has appended a marker since it asked for a snapshot. */
    bool request_is_granted;
    struct fl__comparison comparison; /* compare_states.c */

    /* From its last report on its build: release/reports.h. */
    uint64_t build;
    struct fl__peer_standby {
        bool is_set;
        fl_index reached; /* It has never applied a later entry. */
    } standby;
};

#endif
