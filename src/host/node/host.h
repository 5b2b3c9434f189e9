/* host.h - struct fl_node, and the functions that all modules of a node need (node.c).
 *
 * The host gives a core (fairlead/raft.h) a disk, a network and a clock, through fairlead/io.h and nothing
 * else. All of it runs on the engine's thread.
 *
 * A file calls only its own folder and earlier ones, in the order of ARCHITECTURE.md, and no files call each
 * other in a cycle. Work for a later module is recorded in the node, and done in the flush. driver.c runs the
 * flush once in each turn, which is one iteration of the event loop. A function named *_look() is a module's
 * share of the flush.
 *
 * The node has the state that several modules share, and the state that each write touches. All other state
 * belongs to one module, and modules.c has the list of the modules. */
#ifndef FL_HOST_NODE_HOST_H
#define FL_HOST_NODE_HOST_H

#include <fairlead/node.h>

#include "host/common/health_state.h"
#include "host/common/machine_report.h"
#include "host/common/machine_state.h"
#include "host/common/observer.h"
#include "host/common/release_state.h"
#include "host/common/report.h"
#include "host/common/sparse.h"
#include "host/net/peer.h"
#include "host/net/transport.h"
#include "host/node/applier.h"
#include "host/node/budget.h"
#include "host/node/clock.h"
#include "host/node/fatal_state.h"
#include "host/node/replica.h"
#include "host/node/roster.h"
#include "host/node/snapshot_state.h"
#include "host/node/sync_time.h"
#include "log/log.h"

struct fl__address_change;
struct fl__admin_forward;
struct fl__apply_sample;
struct fl__archive_feed;
struct fl__changes;
struct fl__client_probe;
struct fl__clock_sync;
struct fl__commands;
struct fl__compare;
struct fl__configuration;
struct fl__deleted_files;
struct fl__disk_reclaim;
struct fl__driver;
struct fl__fingerprint_file;
struct fl__founding;
struct fl__free_space_probe;
struct fl__handover;
struct fl__inspections;
struct fl__joins;
struct fl__lease;
struct fl__lease_record;
struct fl__level;
struct fl__lifecycle;
struct fl__loading;
struct fl__log_jobs;
struct fl__log_repair;
struct fl__marker_request;
struct fl__member_change;
struct fl__node_events;
struct fl__on_disk_tasks;
struct fl__placement;
struct fl__polls;
struct fl__quarantine_record;
struct fl__reads;
struct fl__rescue;
struct fl__resync;
struct fl__retention;
struct fl__rivals;
struct fl__saver;
struct fl__scrubber;
struct fl__shrink;
struct fl__snapshot_receiver;
struct fl__snapshot_senders;
struct fl__state_copy;
struct fl__succession;
struct fl__successor_record;
struct fl__tickets;
struct fl__unlisted;
struct fl__unreadable_snapshot;
struct fl__witness;

#define FL__FORWARD_WINDOW ((uint64_t)4 << 20)  /* Bytes of forwarded commands that are unanswered. */
#define FL__FORWARD_FRAME_MAX ((size_t)1 << 20) /* A frame of commands is closed beyond this. */
/* A leader with so many unsynced bytes takes no commands. */
#define FL__UNSYNCED_MAX ((uint64_t)64 << 20)
#define FL__UNCOMMITTED_MAX ((uint64_t)1 << 20) /* Entries that a leader may have without a commit. */
#define FL__REQUESTS_MAX (1u << 20)             /* The limit for each of commands, reads and waits. */
#define FL__TICKETS_MAX 64                      /* Log tickets that the core may have outstanding. */

#define FL__BATCH_MAX 1024 /* Entries proposed in one piece. */
#define FL__CONFIGS_MAX 8  /* Configurations taken from one message; the rest is dropped. */

/* Large temporary values, which the groups of a process share. A value lasts only while one node handles a
 * frame or runs its flush. These calls never nest. */
struct fl__scratch {
    struct fl__message_space space;
    struct fl__entry *received[FL__FRAME_ENTRIES_MAX], *proposed[FL__BATCH_MAX];
    struct fl__roster decoded[FL__CONFIGS_MAX];
    /* For public functions, which a callback of another node may call while that node uses `decoded`. */
    struct fl__roster appended;
};

enum fl__request_state {
    FL__REQUEST_NONE,
    FL__REQUEST_QUEUED, /* A command that is certainly in no log. */
    FL__REQUEST_HANDED, /* A command that may be in the log. */
    FL__REQUEST_READ,
    FL__REQUEST_WAIT,
};

/* The classes of the driver's tasks. A flush runs those that are due. */
enum fl__task_class {
    FL__DUE_HEARTBEATS = 1,   /* The core and its messages: due in each flush. */
    FL__DUE_CONNECTIONS = 2,  /* Dialing, pings and their time-outs. */
    FL__DUE_DATE = 4,         /* A leader's correction of the log's date. */
    FL__DUE_ENTRIES = 8,      /* Commands and reads. */
    FL__DUE_MAINTENANCE = 16, /* Members, snapshots, health and all the rest. */
    FL__DUE_ALL = 31,
    FL__DUE_READS = 32, /* No class: it makes FL__DUE_ENTRIES due, but wakes no sleeping group. */
};

/* A heartbeat touches only the first fields, which so share a page. The large ones are last. */
struct fl_node {
    struct fl_io *io;
    fl_time_us now; /* The time of the event being handled. */
    unsigned due;   /* Bits of enum fl__task_class. */
    bool wake_is_set, is_flushing, is_dirty;
    bool is_closing, is_failed;
    bool checks_invariants;    /* After each turn: see common/module.h. */
    bool is_group;             /* Of a struct fl_groups. */
    bool is_asleep;            /* Only a group sleeps: host/sleep.h. */
    bool is_excluded;          /* Its log differs from the cluster's: replication/log_matching.h. */
    bool steps_aside;          /* It hands over whenever it leads: H8 of placement/handover.h. */
    struct fl__driver *driver; /* driver.c */
    struct fl__scratch *scratch;
    struct fl_raft *raft;    /* NULL until the members are known. */
    struct fl_status status; /* After the latest event; of the members only the index. */
    struct fl__clock clock;
    struct fl_node_options options; /* Its strings are the node's own copies, or NULL. */

    struct fl__node_events *events;                /* node/events.c */
    struct fl__level *level;                       /* node/level.c */
    struct fl__lease *lease;                       /* node/lease.c */
    struct fl__lease_record *lease_record;         /* node/lease_record.c */
    struct fl__succession *succession;             /* node/succession.c */
    struct fl__successor_record *successor_record; /* node/successor_record.c */
    struct fl__configuration *configuration;       /* node/configuration.c */
    struct fl__clock_sync *clock_sync;             /* node/clock_sync.c */
    struct fl__reads *reads;                       /* node/reads.c */
    struct fl__tickets *tickets;                   /* replication/tickets.c */
    struct fl__fingerprint_file *fingerprint_file; /* replication/fingerprint_file.c */
    struct fl__commands *commands;                 /* replication/forward.c */
    struct fl__founding *founding;                 /* members/founding.c */
    struct fl__joins *joins;                       /* members/joins.c; NULL: it takes no requests to join */
    struct fl__unlisted *unlisted;                 /* members/unlisted.c; NULL without a list */
    struct fl__rivals *rivals;                     /* members/rivals.c; NULL without a list */
    struct fl__member_change *change;              /* members/change.c */
    struct fl__changes *changes;                   /* members/change_request.c */
    struct fl__address_change *address_change;     /* members/address_change.c */
    struct fl__admin_forward *admin_forward;       /* members/admin_forward.c */
    struct fl__polls *polls;                       /* members/poll.c; NULL unless a server runs on the node */
    struct fl__saver *saver;                       /* snapshot/save.c */
    struct fl__loading *loading;                   /* snapshot/load.c */
    struct fl__snapshot_receiver *snapshot_receiver; /* snapshot/receive.c */
    struct fl__snapshot_senders *snapshot_senders;   /* snapshot/send.c */
    struct fl__marker_request *marker_request;       /* snapshot/marker_request.c */
    struct fl__retention *retention;                 /* snapshot/log_retention.c */
    struct fl__free_space_probe *free_space;         /* snapshot/free_space.c */
    struct fl__disk_reclaim *reclaim;                /* snapshot/reclaim_space.c */
    struct fl__shrink *shrink;                       /* snapshot/shrink_log.c */
    struct fl__inspections *inspections;             /* snapshot/inspect.c; NULL until fl_node_inspect() */
    struct fl__rescue *rescue;                       /* snapshot/rescue_backup.c; NULL: none runs */
    struct fl__resync *resync;                       /* integrity/resync.c */
    struct fl__state_copy *state_copy;               /* integrity/state_copy.c */
    struct fl__unreadable_snapshot *unreadable;      /* integrity/unreadable_snapshot.c */
    struct fl__compare *compare;                     /* integrity/compare_states.c */
    struct fl__log_repair *log_repair;               /* integrity/log_repair.c */
    struct fl__scrubber *scrubber;                   /* integrity/scrub.c */
    struct fl__deleted_files *deleted_files;         /* integrity/deleted_files.c */
    struct fl__quarantine_record *quarantine_record; /* integrity/quarantine_record.c */
    struct fl__on_disk_tasks *on_disk_tasks;         /* on_disk/tasks.h; NULL without fl_node_on_disk() */
    struct fl__witness *witness;                     /* witness/witness.c */
    struct fl__placement *placement;                 /* placement/placement.c */
    struct fl__handover *handover;                   /* placement/handover.c */
    struct fl__apply_sample *apply_sample;           /* placement/apply_window.c */
    struct fl__client_probe *client_probe;           /* placement/client_probe.c; NULL: it has not probed */
    struct fl__archive_feed *archive_feed;           /* archive/feed.c; NULL: no archiver has asked */
    struct fl__log_jobs *jobs;                       /* look.c; NULL until fl_node_log() */
    struct fl__lifecycle *lifecycle;                 /* lifecycle.c */
    struct fl__observer *observer;                   /* src/admin */

    struct fl_machine machine;
    struct fl__machine_state machine_state;
    struct fl__wal *wal;
    struct fl__vote *vote;
    struct fl__cache *cache;
    struct fl__budget_share share;
    struct fl__applier applier;
    struct fl__transport transport;
    struct fl__replica *replicas; /* One for each of the transport's slots, in their order. */
    struct fl__wall wall;         /* The date offsets that the log records. */
    struct fl__fatal fatal;
    struct fl__machine_report machine_report;
    struct fl__sync_time sync_time;
    struct fl__node_health health;
    struct fl__back_pressure back_pressure;
    struct fl__snapshot_state snapshots;
    struct fl__release_state release;
    uint64_t committed_count, refused_count, unknown_count; /* Requests, by their outcome. */
    fl_time_us leaving_since; /* When its configuration first marked it for removal; 0: not marked. */
    struct fl_io_op wake;
    int disk_error;   /* As in struct fl_node_status. */
    fl_index damaged; /* The first entry of the log that cannot be read; 0 if none. */
    char damage[256]; /* Describes that damage, or why the node is out of service. */

    char *directory;
    /* Only while the node opens: the directory's files when it was locked. Each module looks for its own
     * files here, before it changes them. */
    struct fl__buffer listing;
    char advertise[FL_ADDRESS_MAX], client[FL_ADDRESS_MAX];
    struct fl__logger log;
    struct fl__owner owner; /* The identity under which the files were written. */
    uint64_t boot;
    uint64_t random; /* The generator of the entries' seeds. */
    struct fl__vote_state found_vote;
    struct fl__wal_recovered found; /* What the start found in the log; valid until the core exists. */
    /* Nothing may follow these three, of which lifecycle.c zeroes only the beginnings. The used part of a
     * roster with three members fits into one page. */
    struct fl__identity identity;
    _Alignas(FL__SPARSE_PAGE_SIZE) struct fl__roster roster, previous;
};

/* Begins an event: sets node->now, and tells the core what it has missed while the node slept. */
fl_time_us fl__node_now(struct fl_node *node);
/* Whether a turn that began at `started` has used up its time. The remaining work waits for the next turn. */
bool fl__node_is_late(const struct fl_node *node, fl_time_us started);
uint64_t fl__node_time(struct fl_node *node); /* The log's clock, read as a leader. */
/* From level 2 on the log has one clock for durations and one for dates. */
bool fl__node_has_two_clocks(const struct fl_node *node);
uint64_t fl__node_seed(struct fl_node *node); /* A random seed for an entry. */
/* Whether the log has a configuration, or damage that may hide one. Such a node takes part in no
 * bootstrap. */
bool fl__node_has_members(const struct fl_node *node);
bool fl__node_is_founded(const struct fl_node *node);
/* Whether the state machine's state is known to match this log. Until then, no client may see it. Beyond the
 * phase USABLE, that needs two things: no skip that may concern the state is undecided (replication/fatal.c),
 * and a state that has survived a restart was compared with the log (replication/resume.c). */
bool fl__node_is_sure(const struct fl_node *node);
/* The same, but a leader need not have committed the state's last entry again: that may need the receiver. */
bool fl__node_has_state_to_send(const struct fl_node *node);
/* Whether the node lacks an entry or a state that only a repair or a retry can bring back. */
static inline bool fl__node_awaits_repair(const struct fl_node *node)
{
    return node->damaged != 0 || fl__machine_state_lacks_snapshot(&node->machine_state) ||
           node->machine_state.phase == FL__PHASE_LOAD_FAILED;
}
/* The machine has said that it cannot apply an entry, and has not applied it since. */
static inline bool fl__node_is_stuck(const struct fl_node *node)
{
    return node->applier.stuck[0] != '\0';
}
/* The state is outvoted, and no client may see it: options.replace_outvoted_state. */
static inline bool fl__node_is_set_aside(const struct fl_node *node)
{
    return node->snapshots.quarantine.outvoted != 0 && node->options.replace_outvoted_state;
}
/* Whether the read has failed in a way that no repair will fix. */
bool fl__node_has_lost(const struct fl_node *node, const struct fl__wal_read *read);
/* The entry at `index` as the core has it now, from the cache; NULL if it is not there. Borrowed. */
struct fl__entry *fl__node_cached(struct fl_node *node, fl_index index);
bool fl__node_peer(const struct fl_node *node, fl_id id, struct fl_peer_status *out); /* False: none. */
void fl__node_wake(struct fl_node *node);                   /* Schedules a flush, with all tasks due. */
void fl__node_wake_for(struct fl_node *node, unsigned due); /* The same with only these classes. */
/* Writes a log line, and passes an event to the state machine. The caller sets the event's kind and numbers;
 * a term of 0 stands for the node's current term. */
void fl__tell(struct fl_node *node, int level, const struct fl_node_event *event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Answers a request that the application of an entry does not answer. */
void fl__node_answer(struct fl_node *node, struct fl_request *request, int outcome);
/* Takes the node out of service for good: the flush answers all requests and closes the connections. The text
 * is a sentence, and says what to do. */
void fl__node_fail(struct fl_node *node, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
