/* acts.h - single steps in a world of cores: deliver a message, complete a write, crash a node. Random runs
 * and the explorer change the world only by acts, so a run can be recorded, shrunk and replayed. */
#ifndef FL_SIM_CORES_ACTS_H
#define FL_SIM_CORES_ACTS_H

#include <fairlead/raft.h>

struct fl__core_plan;
struct fl_event;
struct fl_packet;
struct fl_world;

enum fl__act_kind {
    FL__ACT_TICK = 1, /* node notices the time */
    FL__ACT_DELIVER,  /* of what flies from node to peer, the a-th oldest */
    FL__ACT_DROP,     /* likewise */
    FL__ACT_COPY,     /* likewise: flies twice */
    FL__ACT_KEEP,     /* likewise: a copy is kept in the museum, at place b */
    FL__ACT_REPLAY,   /* what the museum has at place a flies again */
    FL__ACT_SYNC,     /* node's oldest a writes complete */
    FL__ACT_LOAD,     /* node's a-th waiting send has its payloads now */
    FL__ACT_CRASH,    /* of node's writes a are kept, and of the next one b - 1 entries */
    FL__ACT_RESTART,  /* node knows a to be committed; from b on its log is damaged (0: nowhere) */
    FL__ACT_LINK,     /* from node to peer: up if a is 1 */
    FL__ACT_PEER,     /* node hears that its connection to peer is up if a is 1 */
    FL__ACT_WRITE,    /* a entries, through node */
    FL__ACT_READ,     /* through node */
    FL__ACT_DISK,     /* node's disk is slow if a is 1: writes wait for FL__ACT_SYNC */
    FL__ACT_CAMPAIGN, /* node campaigns */
    FL__ACT_TRANSFER, /* node hands its leadership to peer */
    FL__ACT_COMPACT,  /* node takes a snapshot, and gives up its payloads up to a */
    FL__ACT_INSTALL,  /* the snapshot that was offered to node is whole there */
    FL__ACT_CHANGE,   /* a configuration, through node: a and, above it, b say what it changes */
    FL__ACT_ALLOW,    /* node may use the features a of fl_raft_allow() */
    FL__ACT_HURRY,    /* node, a leader, hears that somebody at peer waits for entry a */
    FL__ACT_LEASE,    /* from its next start on, node promises a microseconds */
    FL__ACT_RATE,     /* node's clock runs at a thousandths of the true rate */
    FL__ACT_SUSPEND,  /* node's machine is suspended if a is 1, else resumed */
    FL__ACT_LOSE,     /* the disk of node, which is down, loses its log from a on */
    FL__ACT_CALL,     /* node's host makes the call fl_world_calls[b], with the argument a */
};

struct fl__act {
    fl_time_us at;
    enum fl__act_kind kind;
    uint32_t node, peer, a, b;
};

struct fl__acts {
    struct fl__act *list;
    size_t count, capacity;
};

/* The museum keeps copies of old messages, to deliver them again later. */
#define FL__MUSEUM_MAX 48

/* A world of cores that somebody acts upon. */
struct fl__stage {
    struct fl_world *world;
    struct fl_packet *museum[FL__MUSEUM_MAX];
    struct fl__acts *acts; /* Where what is done is written down; NULL: nowhere. */
};

/* malloc and free. */
struct fl_allocator fl__stage_allocator(void);
const char *fl__stage_name(uint32_t node);
/* The world that the plan describes, started. Panics without memory. `observe` may be NULL. */
void fl__stage_open(struct fl__stage *stage, const struct fl__core_plan *plan,
                    void (*observe)(void *context, const struct fl_world *world,
                                    const struct fl_event *event),
                    void *context);
void fl__stage_close(struct fl__stage *stage);
/* At its time, or now if that is past. False: there is nothing to act upon. */
bool fl__stage_act(struct fl__stage *stage, const struct fl__act *act);
void fl__acts_release(struct fl__acts *acts);

#endif
