/* dispatcher.h - a replica without its threads: passes work between the callers, the node and the
 * application.
 *
 * Three *actors* share the dispatcher. The *engine* runs the node, the *applier* runs the application's
 * callbacks and `done`, and the *saver* saves views of the state. A *driver* runs the actors: threads.c on
 * threads, and the simulator in turns. A field that is "the engine's" or "the applier's" is used only by that
 * actor.
 *
 * The applier does its tasks in the order in which the node gave them. If the application never blocks, the
 * engine may stand in for the applier: see direct.h.
 *
 *   B1  Each batch of the dispatcher is open at its node.
 *   B2  Batches are applied in their order. Only an unreadable batch is done before an earlier one.
 *
 * If the node has `checks_invariants`, the dispatcher asserts the invariants of all modules of the replica
 * after each turn of the engine, and after each task of the applier. */
#ifndef FL_REPLICA_DISPATCHER_H
#define FL_REPLICA_DISPATCHER_H

#include <fairlead/on_disk.h>

#include "host/common/gathering.h"
#include "host/common/report.h"
#include "host/release/failed_batch.h"
#include "host/release/for_replica.h"
#include "replica/direct.h"
#include "replica/load_check.h"
#include "replica/outbox.h"
#include "replica/queries.h"
#include "replica/timer.h"

enum fl__actor { FL__ENGINE, FL__APPLIER, FL__SAVER };

/* Each function gets the driver itself. */
struct fl__actor_driver {
    void (*lock)(struct fl__actor_driver *driver);
    void (*unlock)(struct fl__actor_driver *driver);
    fl_time_us (*now)(struct fl__actor_driver *driver);
    /* Without the lock. Makes the actor run soon: the driver calls fl__dispatcher_turn() for the engine,
     * fl__dispatcher_work() for the applier, and fl__transfer_save_view() for the saver, or ends their
     * wait(). */
    void (*wake)(struct fl__actor_driver *driver, enum fl__actor actor);
    /* Releases the lock until the actor is woken, or until that time. NULL: actors cannot wait, so snapshots
     * are buffered whole. */
    void (*wait)(struct fl__actor_driver *driver, enum fl__actor actor, fl_time_us until);
    /* On the applier, without the lock: the entries up to here are applied, and calls may end with their
     * results. May be NULL. */
    void (*applied)(struct fl__actor_driver *driver, fl_index index, const struct fl__agreement *agreement);
    /* On that actor, without the lock: it enters or has left a callback that applies no entry. May be
     * NULL. */
    void (*enters)(struct fl__actor_driver *driver, enum fl__actor actor, enum fl__callback callback);
    /* On the engine, with the lock: the dispatcher's `status` has changed. May be NULL. */
    void (*announce)(struct fl__actor_driver *driver);
};

struct fl__transfer; /* A snapshot on its way between the node and the application: see transfer.h. */

struct fl__batch_task {
    /* From the engine. */
    struct fl__applier_task task;
    struct fl_batch *batch;
    struct fl__member_ids members; /* The configuration before the batch. */
    /* This batch or an earlier open one has an entry of an unknown format. The batch is not applied. */
    bool is_unreadable;
    bool has_timers;
    fl_index last_void; /* See fl__batch_last_void(). */
    struct fl__batch_summary summary;

    /* From the applier, under the lock. */
    bool is_done;
    uint32_t applied_count;
    char failure
        [FL__PACK_FAILURE_SIZE]; /* Why the entry after the applied ones has failed; empty: none has. */
    bool lacks_state;            /* This field and the next are as in struct fl__batch_failure. */
    struct fl__difference difference;
};

struct fl__watched_actor {
    uint32_t steps;
    fl_time_us since; /* `steps` has not changed since then. */
    bool is_reported; /* The actor hangs, and `hang` says in which callback. */
    char hang[FL__PROBLEM_TEXT_SIZE];
};

/* See supervisor.h. */
struct fl__supervisor {
    /* The engine's. */
    struct fl__watched_actor watched[FL__SAVER + 1];

    /* Under the lock. */
    enum fl__callback failing; /* The callback that `problem` is about. */
    char problem[FL__PROBLEM_TEXT_SIZE];
    enum fl__callback suspended; /* This callback has crashed the process, and is not called for a while. */
    fl_time_us suspended_until;
};

struct fl__dispatcher {
    struct fl__actor_driver *driver;
    struct fl_application application;
    struct fl__build build;
    bool (*trial)(void *state, bool is_checkpoint, char *text, size_t size);
    struct fl__logger log;
    struct fl__buffer empty_state; /* What save() wrote at the start. Loading it resets the state. */
    bool has_fingerprints;         /* That call of save() has set a fingerprint, so later calls do too. */

    struct fl__activity activities[FL__SAVER + 1]; /* That of the engine is not used. */
    struct fl__supervisor supervisor;
    struct fl__queries queries;
    struct fl__replica_timer timer;
    struct fl__direct direct;
    struct fl__load_check load_check;

    /* The engine's. */
    struct fl_node *node;   /* NULL: the node is not a member yet, or is closing. */
    struct fl_node *opened; /* The same node, but from its opening on. A node saves while it joins. */
    bool has_notice;        /* The node's status must be read again. */
    uint32_t first_batch, batch_count; /* The open batches in the ring `batches`. */
    struct fl__transfer *loading;
    struct fl__member_ids members; /* Of the committed configuration at `members_index`. */
    fl_index members_index;
    struct fl__batch_retry retry; /* Only host/release/failed_batch.c looks into it. */

    /* The applier's. */
    struct fl__sessions sessions;
    bool is_in_done;
    bool lacks_state; /* load() has failed for the empty state. */

    /* Under the lock. */
    fl_id self; /* 0: not known yet. */
    struct fl_replica_status status;
    char standby_text[640]; /* See fl_replica_describe_standby(). */
    struct fl__outbox outbox;
    struct fl__gathering gathering;
    struct fl__applier_task *first_task, *last_task;
    struct fl__batch_task batches[FL_BATCHES_MAX];
    struct fl__transfer *view;        /* The transfer whose view is not released yet. */
    struct fl__difference difference; /* The applier has found it, and the node does not know it yet. */
    struct fl__applier_task delivery; /* Runs when a fence is lifted. It is queued if it has an owner. */
    bool is_engine_woken, is_disk_hung;
    bool is_ending_writes;  /* The `done` of writes is running. */
    bool was_called;        /* A call has come since the last batch began. */
    bool checks_invariants; /* A copy of the node's field, for the applier. */
};

/* Checks the application, and saves and loads its empty state. Errors, with a report: FL_EINVAL,
 * FL_ENOMEM. */
FL_MUST_USE int fl__dispatcher_init(struct fl__dispatcher *dispatcher, struct fl__actor_driver *driver,
                                    const struct fl_application *application, struct fl__logger log,
                                    uint64_t queue_size_max, struct fl_error_report *report);
/* Takes the options for releases, and passes them on to the node's. */
void fl__dispatcher_set_build(struct fl__dispatcher *dispatcher, const struct fl_replica_options *options,
                              struct fl_node_options *node);
/* After fl__dispatcher_close(), once the applier and the saver have no work. On the engine's thread. */
void fl__dispatcher_release(struct fl__dispatcher *dispatcher);

/* Any thread. `is_applier`: the call comes from `done`. Errors as for fl__outbox_add(). */
FL_MUST_USE int fl__dispatcher_call(struct fl__dispatcher *dispatcher, enum fl__call_kind kind,
                                    const void *data, size_t size, struct fl__open_call call,
                                    bool is_applier);

/* The engine. The node is opened with this machine and fl__transfer_functions(). */
struct fl_machine fl__dispatcher_machine(struct fl__dispatcher *dispatcher);
/* Sets the least index that reads need (Q1 in queries.h), before a member that joins receives anything. */
void fl__dispatcher_note_opened(struct fl__dispatcher *dispatcher, struct fl_node *node);
void fl__dispatcher_start(struct fl__dispatcher *dispatcher, struct fl_node *node); /* It is a member now. */
/* Ends batches, and sends packs. Returns the time until its next call; UINT64_MAX: until a wake(). */
fl_time_us fl__dispatcher_turn(struct fl__dispatcher *dispatcher);
/* The node has closed: all calls end, and later ones fail with this error. fl__transfer_cancel_load() must
 * follow. */
void fl__dispatcher_close(struct fl__dispatcher *dispatcher, int error);

/* The applier, with the lock held. Does one piece of work. False: there is none before it is woken, or
 * before outbox.deadline. */
bool fl__dispatcher_work(struct fl__dispatcher *dispatcher);

/* For the other files of the dispatcher. */
static inline fl_time_us fl__dispatcher_now(const struct fl__dispatcher *dispatcher)
{
    return dispatcher->driver->now(dispatcher->driver);
}

static inline void fl__dispatcher_lock(const struct fl__dispatcher *dispatcher)
{
    dispatcher->driver->lock(dispatcher->driver);
}

static inline void fl__dispatcher_unlock(const struct fl__dispatcher *dispatcher)
{
    dispatcher->driver->unlock(dispatcher->driver);
}

/* Releases the lock, and wakes the engine. */
static inline void fl__dispatcher_unlock_and_wake(struct fl__dispatcher *dispatcher)
{
    const bool was_woken = dispatcher->is_engine_woken;
    dispatcher->is_engine_woken = true;
    fl__dispatcher_unlock(dispatcher);
    if (!was_woken)
        dispatcher->driver->wake(dispatcher->driver, FL__ENGINE);
}

/* With the lock, which is released meanwhile: the worker takes the first task, and runs it. */
static inline void fl__dispatcher_run_task(struct fl__dispatcher *dispatcher)
{
    const struct fl__applier_task task = *dispatcher->first_task;
    dispatcher->first_task = task.next;
    fl__dispatcher_unlock(dispatcher);
    task.run(dispatcher, task.owner);
    fl__dispatcher_lock(dispatcher);
}

/* With the lock. An urgent task goes to the front of the queue. */
void fl__dispatcher_push(struct fl__dispatcher *dispatcher, struct fl__applier_task *task, bool is_urgent);
/* With the lock. Waits once for the node, within a callback of the application. */
void fl__dispatcher_wait(struct fl__dispatcher *dispatcher, enum fl__actor actor);

static inline bool fl__has_checksum(const struct fl_application *application)
{
    return application->checksum || application->is_canonical;
}

/* Only checksums of one version can be compared. */
static inline uint64_t fl__checksum_version(const struct fl_application *application)
{
    return (uint64_t)application->checksum_format << 32 | application->version;
}

#endif
