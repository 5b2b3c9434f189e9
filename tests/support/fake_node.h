/* fake_node.h - the state of the fake node that server_world.h gives to a server. Tests read and set it. */
#ifndef FAIRLEAD_TEST_FAKE_NODE_H
#define FAIRLEAD_TEST_FAKE_NODE_H

#include <fairlead/node.h>

#include "admin/state/admin.h"
#include "host/members/admin_forward.h"
#include "host/members/joins.h"

/* A node's entry, for fl_node_log(). */
struct world_entry {
    fl_term term;
    char *data;
    size_t size;
};

/* A change of the members that was asked for. The test answers it. */
struct world_change {
    struct fl_node_change change;
    char name[FL_NAME_MAX], replaces[FL_NAME_MAX], address[FL_ADDRESS_MAX];
    void (*done)(void *context, const struct fl_change_outcome *outcome);
    void *context;
};

/* What a member tells of its files and options. */
struct world_values {
    char data[80];
    size_t size; /* 0: nothing. */
};

struct fl_node {
    struct world *world;
    struct fl_machine machine;
    struct fl__admin admin;
    struct fl_node_options options;
    struct fl__admin_request forwarded; /* The last one; its data is gone. */
    const struct fl__poll_hooks *poll_hooks;
    void *poll_context;
    const struct fl__join_gate *join_gate;
    void *join_context;
    enum fl__poll_reach poll_reach;
    struct fl_node_status status;
    uint32_t old_level; /* Not 0: entries have this level, as those of an old log. Otherwise the status'. */
    bool requires_snapshots;         /* See fl__level_require_snapshots(). */
    struct fl_request *first, *last; /* What it was asked and did not answer, oldest first. */
    uint32_t waiting;
    bool is_probed;                                 /* Other voters probe its Redis port. */
    uint32_t unreached_ports;                       /* See fl__admin_unreached_ports(). */
    bool is_reading;                                /* See fl__node_set_reading(). */
    bool automatic;                                 /* Answers everything at the end of a batch. */
    int refuse_propose, refuse_read, refuse_wait;   /* Not FL_OK: what a call returns. */
    size_t room_max;                                /* Larger commands find no room; 0: all do. */
    bool holds_proposals, holds_reads, holds_waits; /* With automatic: but not these. */
    bool holds_logins; /* client_connect() leaves the read that confirms the new connection to the test. */
    uint32_t holders;
    uint64_t proposed, asked, waited; /* Calls so far. */
    fl_index wait_index;
    fl_time_us wait_timeout_us;
    uint64_t clock_us; /* The leader's clock. */
    uint64_t wall_us;  /* The date that entries have. */
    struct world_entry *log;
    size_t log_count;
    fl_index damaged;    /* fl_node_log(): entries from here on cannot be read; 0: all can, */
    fl_index cut_to;     /* and while they are read the log is cut to this; 0: it is not, */
    fl_index grown_by;   /* or grows by so many; */
    int refuse_log;      /* and not FL_OK: what it returns. */
    bool is_log_stopped; /* The callback of the current fl_node_log() has stopped it. */
    uint32_t campaigns;  /* fl_node_campaign(): calls so far, */
    int refuse_campaign; /* and what they return. */
    int refuse_transfer; /* What fl_node_transfer() returns, */
    int refuse_upgrade;  /* and fl_node_upgrade(). */
    int refuse_snapshot; /* What fl_node_ask_snapshot() returns. */
    int refuse_change;   /* What fl_node_change() returns. */
    enum fl_eligibility eligibility[FL_MEMBERS_MAX]; /* Of each of the status' peers. */
    struct world_values values[FL_MEMBERS_MAX];      /* Likewise. The server sets its own. */
    uint64_t restored_us;                            /* Of the entries from `restored_at` on. */
    fl_index restored_at;
    struct world_change change;
    bool is_drained, steps_aside, listens;
    uint64_t catch_up_rate, scrub_rate;
    int (*inspect)(fl_index, uint64_t, uint64_t, bool (*)(void *, const struct fl_snapshot_view *),
                   void (*)(void *, int), void *); /* fl_node_inspect(); NULL: there is no snapshot. */
    bool in_callback;
    bool is_held; /* fl_node_hold(): with automatic, nothing is applied and no read is confirmed meanwhile. */
    uint32_t hold_count;
    struct fl_snapshots snapshots;
};

#endif
