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

/* The latest snapshots that a member has noted, in any order; index 0: none. */
struct fl__noted {
    struct fl__snapshot_id list[FL__NOTED_MAX];
};

/* How another member's state compares with this node's. */
struct fl__comparison {
    struct fl__noted noted;     /* The other member's snapshots. */
    struct fl__noted checksums; /* Its checksums, if the states are on disk. */
    fl_index compared;          /* The entry of the last comparison; 0: there was none. */
    bool differs;               /* The states were not the same there. */
    uint64_t channel;           /* The connection on which `told` counts. */
    fl_index told;              /* The newest own snapshot that the member was told of. */
};

/* One round of a learner that catches up: it must reach the entry that was the last one at the start. */
struct fl__catch_up_round {
    fl_term term;
    fl_index to;
    fl_time_us since;
    uint32_t count; /* Rounds in this term. */
    bool keeps_up;  /* The last round took less than an election time-out. */
};

struct fl__replica {
    /* driver.c */
    uint64_t told_channel; /* The core was told that this connection is up. */

    /* sender.c */
    struct fl__load load;
    fl_time_us heartbeat_at; /* When the last heartbeat was queued behind entries. */
    uint64_t probe_number;   /* The append whose answer gives the round trip; 0 if none. */
    fl_time_us probe_at, round_trip_us;
    bool wants_offer; /* The core offers it a snapshot. */

    /* forward.c */
    fl_index hurry; /* As a leader: the last entry that somebody there has waited for. */

    /* reads.c */
    bool progress_asked;    /* It waits for PROGRESS. */
    uint64_t progress_told; /* The version of it that was told last, */
    fl_time_us progress_at; /* and when. */

    /* clock_sync.c */
    struct fl__clocks clocks;  /* As it told them, */
    fl_time_us clocks_at;      /* when; 0: never. */
    fl_time_us clocks_told_at; /* When it was told ours. */

    /* events.c: as a leader, its log is being made like this one's; repair_to 0: it is not. */
    fl_index repair_from, repair_to;
    uint64_t repair_sent, repair_rejections; /* The core's counts when that began. */
    bool repair_is_needed;                   /* It lacks something, as far as is known. */
    enum fl_message_type ignored;            /* The request of its that was ignored last; 0: none yet. */
    fl_time_us ignored_at;
    uint64_t contradicting_boot; /* Of its process, when it was last told that it contradicts us. */
    uint64_t conflicts_total;

    /* members/change.c */
    struct fl__catch_up_round round;
    fl_time_us awaited_at; /* When the leaving member last waited for an answer. */

    /* placement/placement.c */
    fl_term favourite_in;    /* In this term it is preferred, and has been healthy for long enough. */
    uint32_t return_attempt; /* The transfer that events.c reports next is this attempt; 0: it is none. */

    uint64_t parts_seen;     /* stall.c: bytes that its channel had received in parts. */
    fl_time_us moved_at;     /* address_change.c: when its address was checked last; 0: never. */
    bool request_is_granted; /* request.c: this leader has appended a marker since it asked for a snapshot. */
    struct fl__comparison comparison; /* compare.c */
};

#endif
