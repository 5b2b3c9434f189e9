/* nodes.h - a cluster of real nodes (fairlead/node.h) on disks and a network in memory, in virtual time:
 * what users run, but for the operating system.
 *
 * The state machine is a list of the commands' numbers in the order in which they were applied. The harness
 * knows what each command's caller was told, and so what every list must hold. */
#ifndef FAIRLEAD_TEST_NODES_H
#define FAIRLEAD_TEST_NODES_H

#include <fairlead/node.h>

#include "io/memory.h"

#define NODES_MAX 9
#define NODES_COMMANDS_MAX 20000
#define NODES_SECOND ((fl_time_us)1000000)

/* A command or a read, and what became of it. */
struct nodes_ask {
    struct fl_request request;
    struct nodes *nodes;
    uint32_t node;
    uint32_t number;  /* Of a command; its data, */
    uint8_t *data;    /* which begins with it. */
    bool is_read;     /* Or a wait. */
    uint32_t answers; /* Must end as 1. */
    int outcome;
    uint32_t place;       /* A command that was applied: where in the list. */
    uint32_t told_before; /* A read: how many commands had been acknowledged when it was asked. */
    struct nodes_ask *next;
};

/* Up to which entry a host's list holds everything. */
struct nodes_place {
    fl_index index;
    fl_term term;
    uint64_t time_us;
    uint32_t count; /* Of the list. */
};

/* What a node told; its texts are copies. */
struct nodes_event {
    struct fl_node_event event;
    char peer[FL_NAME_MAX], text[256];
};

struct nodes_host {
    struct nodes *nodes;
    struct fl__disk *disk;
    struct fl_io *io, *network;
    struct fl_node *node; /* NULL: not running. */
    bool is_closed;
    const struct fl_node_join *join;       /* How it comes to the cluster; NULL: it founds it. */
    const char *name, *listen;             /* NULL: n0 and so on, and a port of its own. */
    const struct fl_node_member *founders; /* As many as nodes->founders; NULL: at their usual ports. */
    uint64_t crash_at;                 /* Its next life ends during so many calls on files; 0: it does not. */
    struct fl__memory_failure failure; /* What fails in its next life. */
    uint32_t *list;                    /* The state machine. */
    uint32_t count, capacity;
    struct nodes_place place; /* Of the list. */
    struct {
        fl_index index;
        uint32_t number;
    } coming[8];                   /* Commands that it was shown before their turn. */
    uint32_t foreseen;             /* How many of them came as they were shown. */
    struct fl_entry held;          /* What fl_node_hold() was called for last. */
    uint32_t holds;                /* How often it was. */
    int resumed;                   /* What fl_node_resume() said to it in this life. */
    bool has_picture;              /* Of its list, which is being saved: */
    size_t saved;                  /* bytes of it that were read. */
    bool is_slow_to_save;          /* No more of them are there yet. */
    uint8_t *loaded;               /* Bytes of a snapshot, until the last has come; */
    size_t loaded_size;            /* so many. */
    size_t piece_max;              /* The most that came in one turn. */
    struct fl_node_status loading; /* As the last load began. */
    uint32_t loads;                /* How often a snapshot was loaded. */
    int load_error;                /* The end of a load fails with this. */
    uint32_t failed_loads;
    struct nodes_event *events; /* Of all its lives. */
    uint32_t event_count, event_capacity;
    struct fl_error_report report; /* Of the last opening that failed. */
};

struct nodes {
    struct fl__world *world;
    uint32_t count, founders;
    uint64_t random, seed;
    struct nodes_host hosts[NODES_MAX];
    struct fl_node_options options; /* What the hosts share; set before nodes_open(). */
    uint8_t cluster_id[16];
    struct nodes_ask *asks;
    uint32_t commands;                 /* Numbers given out: 1 to this. */
    uint32_t told[NODES_COMMANDS_MAX]; /* Those acknowledged, in the order in which they were. */
    uint32_t told_count;
    uint32_t command_size;   /* Of what is proposed from now on; 4 at first, and at least. */
    bool keeps_state;        /* The lists outlive the nodes, as if on disks of their own. */
    bool saves;              /* The lists can be saved and loaded: fl_node_snapshots(), */
    bool varies;             /* and equal ones need not be saved as the same bytes. */
    uint32_t padding;        /* Zeros at the end of what is saved; the same in all lives. */
    bool keeps_missing_logs; /* Also with padding, the nodes keep the log that another lacks. */
    bool wants_entries;      /* Nodes open with a subscriber, so a leader prefers entries to its state. */
    /* Called first for each entry, unless NULL: whether the host holds it, and why, as for fl_node_hold().
     * */
    bool (*holds)(struct nodes_host *host, const struct fl_entry *entry, const char **why);
    void (*prefetch)(void *host, const struct fl_io_buffer *commands, uint32_t count); /* The machines'. */
    /* Makes host->network before the node is opened, and after it is closed lets go of it. NULL: peers speak
     * in clear. */
    void (*secure)(struct nodes_host *host, bool begins);
    /* For another kind of machine: `adapt` changes the usual one before the node is opened, and `opened`
     * takes the place of fl_node_resume(). NULL: the usual machine. */
    void (*adapt)(struct nodes_host *host, struct fl_machine *machine);
    void (*opened)(struct nodes_host *host);
    void *certificates; /* The test's, for that. */
    bool traced;
};

/* Zeroed and set up, nothing running. */
void nodes_init(struct nodes *nodes, uint32_t count, uint64_t seed);
void nodes_release(struct nodes *nodes);

/* One more host, which is not running yet: its number. */
uint32_t nodes_add(struct nodes *nodes);

/* Opens a node on its disk; its result. */
int nodes_open(struct nodes *nodes, uint32_t n);
void nodes_open_all(struct nodes *nodes); /* Which must succeed. */
void nodes_close(struct nodes *nodes, uint32_t n);
/* Power fails on it, whether it runs or not. The disk is what a loss of power leaves. */
void nodes_crash(struct nodes *nodes, uint32_t n, enum fl__survival what, uint64_t choice);
/* Its process dies. What it wrote without a sync is there for the next one to see. */
void nodes_kill(struct nodes *nodes, uint32_t n);
/* The connection between two of them breaks, and what was on it is lost. */
void nodes_reset(struct nodes *nodes, uint32_t a, uint32_t b);
/* Nothing that the one sends arrives at the other any more, until the link is up again. */
void nodes_link(struct nodes *nodes, uint32_t from, uint32_t to, bool up);
/* From now on a file operation takes up to so long: 2 ms at first. */
void nodes_slow_disks(struct nodes *nodes, fl_time_us at_most);
/* The disk as new. It must not run. */
void nodes_wipe(struct nodes *nodes, uint32_t n);

void nodes_run(struct nodes *nodes, fl_time_us duration);
/* Until somebody leads and is ready: its number. Fails the test if nobody does within ten seconds. */
uint32_t nodes_await_leader(struct nodes *nodes);
/* Until all that was asked is answered, and all running nodes have applied the same; false after `within`.
 * */
bool nodes_settle(struct nodes *nodes, fl_time_us within);
/* The same; the test fails if it is not so within this time. */
void nodes_must_settle(struct nodes *nodes, fl_time_us within);
struct fl_node_status nodes_status(const struct nodes *nodes, uint32_t n);

/* The leader has all take a snapshot, and they have; more than once if need be. Fails the test after ten
 * seconds. */
void nodes_snapshot(struct nodes *nodes);

/* How many events of this kind the host has told, in all its lives. */
uint32_t nodes_told(const struct nodes *nodes, uint32_t n, enum fl_node_event_kind kind);

/* The entry that the host holds gets into its list, and the node goes on behind it. */
void nodes_finish(struct nodes *nodes, uint32_t n);

/* Asks; the answer is in what is returned. If it is refused at once, that is its answer. */
struct nodes_ask *nodes_propose(struct nodes *nodes, uint32_t n);
struct nodes_ask *nodes_read(struct nodes *nodes, uint32_t n);
struct nodes_ask *nodes_wait(struct nodes *nodes, uint32_t n, fl_index index, uint32_t count,
                             fl_time_us timeout);
uint64_t nodes_random(struct nodes *nodes, uint64_t below);

/* All that was promised: every ask answered once, the lists alike up to the shorter one's end, every
 * command in them once at most, the acknowledged ones where their callers were told, and the refused ones
 * nowhere. */
void nodes_check(const struct nodes *nodes);
void nodes_end(struct nodes *nodes); /* Checks, and releases. */

#endif
