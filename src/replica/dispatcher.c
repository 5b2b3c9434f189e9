/* dispatcher.c - passes work between the callers, the node and the application: see dispatcher.h.
 *
 * No function of the node and no callback of the application is called with the lock held. */
#include "replica/dispatcher.h"

#include "host/node/host.h"
#include "host/node/leaving.h"
#include "host/replication/batch.h"
#include "host/replication/fatal.h"
#include "host/snapshot/early.h"
#include "host/snapshot/result_mismatch.h"
#include "replica/supervisor.h"

#include <string.h>

#define QUEUE_SIZE_DEFAULT ((uint64_t)256 << 20)
#define EMPTY_STATE_MAX ((size_t)64 << 20)
#define STALL_US 10000u /* Between two turns while calls wait for the node. */
#define EXPIRED_MAX 256 /* Calls that end in one piece of work. */

static fl_time_us now_of(const struct fl__dispatcher *dispatcher)
{
    return dispatcher->driver->now(dispatcher->driver);
}

static void unlock_and_wake_engine(struct fl__dispatcher *dispatcher)
{
    const bool was_woken = dispatcher->is_engine_woken;
    dispatcher->is_engine_woken = true;
    fl__dispatcher_unlock(dispatcher);
    if (!was_woken)
        dispatcher->driver->wake(dispatcher->driver, FL__ENGINE);
}

/* ------------------------------------------------------------------------------------------------ callers */

static int save_empty_state(struct fl__dispatcher *dispatcher, struct fl_error_report *report)
{
    const struct fl_application *application = &dispatcher->application;
    struct fl_output out = {.size_max = EMPTY_STATE_MAX};
    const bool is_saved = application->save(application->state, &out);
    dispatcher->empty_state = out.bytes;
    if (out.bytes.failed)
        return fl__report(report, FL_EINVAL,
                          "save() wrote more than 64 MiB for the empty state, or more than fits in memory\n"
                          "  do     open the replica with an empty state, and fill it with commands");
    if (!is_saved)
        return fl__report(report, FL_EINVAL, "save() returned false for the empty state");
    struct fl_input in = {.at = out.bytes.data, .left = out.bytes.size};
    if (!application->load(application->state, &in))
        return fl__report(report, FL_EINVAL,
                          "load() returned false for what save() wrote of the empty state");
    if (in.left > 0)
        return fl__report(report, FL_EINVAL, "load() read only %zu of the %zu bytes that save() wrote",
                          out.bytes.size - in.left, out.bytes.size);
    return FL_OK;
}

int fl__dispatcher_init(struct fl__dispatcher *dispatcher, struct fl__actor_driver *driver,
                        const struct fl_application *application, struct fl__logger log,
                        uint64_t queue_size_max, struct fl_error_report *report)
{
    const char *missing = !application->name                                ? "name"
                          : !application->apply && !application->apply_pack ? "apply()"
                          : !application->query && !application->query_pack ? "query()"
                          : !application->save                              ? "save()"
                          : !application->load                              ? "load()"
                                                                            : NULL;
    dispatcher->driver = driver;
    dispatcher->application = *application;
    dispatcher->log = log;
    dispatcher->sessions.activity = &dispatcher->activities[FL__APPLIER];
    dispatcher->outbox = (struct fl__outbox){.size_max = queue_size_max ? queue_size_max : QUEUE_SIZE_DEFAULT,
                                             .deadline = UINT64_MAX,
                                             .node_error = FL_EUNAVAILABLE,
                                             .version = application->version};
    if (missing)
        return fl__report(report, FL_EINVAL, "struct fl_application has no %s", missing);
    if (!application->take_view != !application->release_view)
        return fl__report(report, FL_EINVAL,
                          "struct fl_application needs both take_view() and release_view(), or neither");
    return save_empty_state(dispatcher, report);
}

int fl__dispatcher_call(struct fl__dispatcher *dispatcher, bool is_read, const void *data, size_t size,
                        struct fl__open_call call, bool is_applier)
{
    fl__dispatcher_lock(dispatcher);
    const bool is_earliest = call.deadline < dispatcher->outbox.deadline;
    const int result = fl__outbox_add(&dispatcher->outbox, is_read, data, size, call);
    if (result != FL_OK ||
        is_applier) { /* The applier wakes the engine when it has delivered a whole pack. */
        fl__dispatcher_unlock(dispatcher);
        return result;
    }
    unlock_and_wake_engine(dispatcher);
    if (is_earliest)
        dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
    return FL_OK;
}

/* -------------------------------------------------------------------------------------------- the applier */

void fl__dispatcher_push(struct fl__dispatcher *dispatcher, struct fl__applier_task *task, bool is_urgent)
{
    task->next = is_urgent ? dispatcher->first_task : NULL;
    *(is_urgent || !dispatcher->first_task ? &dispatcher->first_task : &dispatcher->last_task->next) = task;
    if (!task->next)
        dispatcher->last_task = task;
}

static void set_in_done(struct fl__dispatcher *dispatcher, bool is_in_done)
{
    dispatcher->is_in_done = is_in_done;
    fl__supervisor_enter(dispatcher, FL__APPLIER, is_in_done ? FL__CALLBACK_DONE : FL__CALLBACK_NONE);
}

/* With the lock, which is released while the calls' `done` run. */
static void end_calls(struct fl__dispatcher *dispatcher, struct fl__pack *pack,
                      const struct fl__buffer *results, int error)
{
    fl__outbox_make_room(&dispatcher->outbox, pack);
    fl__dispatcher_unlock(dispatcher);
    set_in_done(dispatcher, true);
    fl__pack_deliver(pack, results, error, &dispatcher->activities[FL__APPLIER]);
    set_in_done(dispatcher, false);
    fl__dispatcher_lock(dispatcher);
    fl__outbox_release(&dispatcher->outbox, pack);
}

/* A `done` may have submitted more calls. */
static void unlock_after_done(struct fl__dispatcher *dispatcher)
{
    const struct fl__pack *read = dispatcher->outbox.reads.last;
    if (dispatcher->outbox.writes.first || (read && !read->is_sealed))
        unlock_and_wake_engine(dispatcher);
    else
        fl__dispatcher_unlock(dispatcher);
}

void fl__dispatcher_deliver(struct fl__dispatcher *dispatcher)
{
    struct fl__pack *pack;
    fl__dispatcher_lock(dispatcher);
    const fl_id self = dispatcher->self;
    while ((pack = fl__outbox_take_applied(&dispatcher->outbox, &dispatcher->sessions, self))) {
        const struct fl__session *session = fl__sessions_find(&dispatcher->sessions, self);
        const struct fl__pack_record *record = &session->records[pack->number % FL__PACK_WINDOW];
        end_calls(dispatcher, pack, &record->results, record->is_skipped ? FL_EREFUSED : FL_OK);
    }
    unlock_after_done(dispatcher);
}

static void run_delivery(struct fl__dispatcher *dispatcher, void *owner)
{
    (void)owner;
    fl__dispatcher_lock(dispatcher);
    dispatcher->delivery.owner = NULL;
    fl__dispatcher_unlock(dispatcher);
    if (!dispatcher->sessions.failure[0])
        fl__dispatcher_deliver(dispatcher);
}

/* A strict member sends no further call from here on, although the batch has not ended. */
static void post_difference(struct fl__dispatcher *dispatcher)
{
    struct fl__difference *difference = &dispatcher->sessions.check.difference;
    fl__dispatcher_lock(dispatcher);
    if (dispatcher->difference.index == 0)
        dispatcher->difference = *difference;
    fl__dispatcher_unlock(dispatcher);
    difference->index = 0;
}

static void apply_entry(struct fl__dispatcher *dispatcher, struct fl__batch_task *task, uint32_t place,
                        fl_id self)
{
    struct fl__sessions *sessions = &dispatcher->sessions;
    const struct fl_io_buffer bytes = fl__batch_command(task->batch, place);
    if (fl__activity_must_stop(sessions->activity)) {
        memcpy(sessions->failure, FL__PACK_STOPPED, sizeof FL__PACK_STOPPED);
        return;
    }
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_APPLY);
    fl__sessions_apply(sessions, &dispatcher->application, &task->batch->entries[place], bytes, self);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    if (sessions->check.difference.index != 0 && !sessions->check.difference.must_stop)
        post_difference(dispatcher);
}

/* Results are delivered after a whole entry. If a later command of it ends the process, an operator may skip
 * the entry, and then none of its commands may have been acknowledged. */
static void run_batch(struct fl__dispatcher *dispatcher, void *owner)
{
    struct fl__batch_task *task = owner;
    struct fl__sessions *sessions = &dispatcher->sessions;
    const struct fl_batch *batch = task->batch;
    const fl_time_us began_at = now_of(dispatcher);
    fl_id members[FL_MEMBERS_MAX];
    fl__dispatcher_lock(dispatcher);
    const fl_id self = dispatcher->self;
    fl__dispatcher_unlock(dispatcher);
    const char *failure = sessions->failure;
    uint32_t place = 0;
    if (sessions->applied == 0) /* The log takes the place of a snapshot that load() has refused. */
        fl__supervisor_note(dispatcher, FL__CALLBACK_LOAD, NULL);
    sessions->members = task->members;
    sessions->check.last_void = task->last_void;
    fl__agreement_merge(&sessions->check.agreement, &task->agreement);
    for (; place < batch->count && !failure[0]; place++) {
        const struct fl_entry *entry = &batch->entries[place];
        apply_entry(dispatcher, task, place, self);
        if (failure[0])
            break;
        if (dispatcher->driver->applied && (entry->origin == self || place + 1 == batch->count))
            dispatcher->driver->applied(dispatcher->driver, entry->index, &sessions->check.agreement);
        if (entry->origin == self)
            fl__dispatcher_deliver(dispatcher);
        fl__sessions_trim(sessions);
    }
    const uint32_t member_count = fl__batch_members(batch, members);
    if (member_count > 0 && !failure[0]) {
        fl__sessions_retain(sessions, members, member_count);
        fl__dispatcher_deliver(dispatcher);
    }
    const fl_time_us ended_at = now_of(dispatcher);
    fl__dispatcher_lock(dispatcher);
    if (failure[0]) {
        memcpy(task->failure, failure, sizeof task->failure);
        task->difference = sessions->check.difference;
        task->lacks_state = dispatcher->lacks_state;
    }
    task->agreement = sessions->check.agreement;
    task->apply_us = ended_at - began_at;
    task->applied_count = place;
    task->is_done = true;
    unlock_and_wake_engine(dispatcher);
}

static void run_read(struct fl__dispatcher *dispatcher, void *owner)
{
    const struct fl_application *application = &dispatcher->application;
    struct fl__pack *read = owner;
    struct fl_pack queries = {
        .rest = {read->bytes.data + FL__PACK_HEAD_SIZE, read->bytes.size - FL__PACK_HEAD_SIZE},
        .results = {.size_max = FL__RESULTS_SIZE_MAX},
        .activity = &dispatcher->activities[FL__APPLIER]};
    int error = dispatcher->sessions.failure[0] ? FL_EDAMAGED : FL_OK;
    if (error == FL_OK) {
        fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_QUERY);
        fl__pack_run(&queries, application, application->state, true);
        fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    }
    if ((error != FL_OK || queries.failure[0]) && fl__activity_must_stop(queries.activity))
        error = FL_ESTOPPED;
    fl__dispatcher_lock(dispatcher);
    end_calls(dispatcher, read, &queries.results.bytes, error);
    unlock_after_done(dispatcher);
    fl__buffer_release(&queries.results.bytes);
}

static bool end_expired_calls(struct fl__dispatcher *dispatcher)
{
    struct fl__open_call calls[EXPIRED_MAX];
    const uint32_t count = fl__outbox_expire(&dispatcher->outbox, now_of(dispatcher), calls, EXPIRED_MAX);
    if (count == 0)
        return false;
    fl__dispatcher_unlock(dispatcher);
    set_in_done(dispatcher, true);
    for (uint32_t k = 0; k < count; k++) {
        fl__activity_step(&dispatcher->activities[FL__APPLIER]);
        calls[k].done(calls[k].context, calls[k].outcome, NULL, 0);
    }
    set_in_done(dispatcher, false);
    fl__dispatcher_lock(dispatcher);
    unlock_and_wake_engine(dispatcher);
    fl__dispatcher_lock(dispatcher);
    return true;
}

/* Tasks go first, so that a result which is at hand is not reported as unknown. */
bool fl__dispatcher_work(struct fl__dispatcher *dispatcher)
{
    const struct fl__applier_task *task = dispatcher->first_task;
    const bool is_ready = task && (!task->is_ready || task->is_ready(dispatcher, task->owner));
    if (is_ready) {
        const struct fl__applier_task copy = *task;
        dispatcher->first_task = task->next;
        fl__dispatcher_unlock(dispatcher);
        copy.run(dispatcher, copy.owner);
        fl__dispatcher_lock(dispatcher);
    }
    return end_expired_calls(dispatcher) || is_ready;
}

/* Calls that expire meanwhile end later, because `done` must not run within another callback. */
void fl__dispatcher_wait(struct fl__dispatcher *dispatcher, enum fl__actor actor)
{
    dispatcher->activities[actor].waits = true;
    dispatcher->driver->wait(dispatcher->driver, actor, UINT64_MAX);
    dispatcher->activities[actor].waits = false;
}

/* --------------------------------------------------------------------------------------------- the engine */

static struct fl__batch_task *batch_at(struct fl__dispatcher *dispatcher, uint32_t place)
{
    return &dispatcher->batches[(dispatcher->first_batch + place) % FL_BATCHES_MAX];
}

/* False: an entry has an unknown format. */
static bool survey(const struct fl_batch *batch, struct fl__batch_task *task)
{
    for (const struct fl_entry *entry = batch->entries; entry < batch->entries + batch->count; entry++) {
        struct fl__pack_head head;
        if (!entry->data)
            continue;
        if (fl__pack_command_count(entry->data, entry->size, &head) < 0)
            return false;
        task->has_commands |= head.kind == FL__PACK_COMMANDS;
        task->has_new_process |=
            head.kind == FL__PACK_REGISTRATION || (head.kind == FL__PACK_COMMANDS && head.number == 0);
    }
    return true;
}

static void on_batch(void *state, struct fl_batch *batch)
{
    struct fl__dispatcher *dispatcher = state;
    struct fl__batch_task next = {.batch = batch,
                                  .last_void = fl__batch_last_void(batch),
                                  .agreement = fl__batch_node(batch)->fatal.crashes->agreement};
    const bool is_unreadable =
        (dispatcher->batch_count > 0 && batch_at(dispatcher, 0)->is_unreadable) || !survey(batch, &next);
    fl_assert(dispatcher->batch_count < FL_BATCHES_MAX);
    fl__batch_node(batch)->snapshots.mismatch.is_strict = dispatcher->application.stops_if_results_differ;
    struct fl__batch_task *task = batch_at(dispatcher, dispatcher->batch_count++);
    next.task = (struct fl__applier_task){.owner = task, .run = run_batch};
    next.members.count = fl__batch_members_before(batch, next.members.ids);
    next.is_unreadable = next.is_done = is_unreadable;
    batch->owner = dispatcher;
    fl__dispatcher_lock(dispatcher);
    *task = next;
    if (is_unreadable) {
        unlock_and_wake_engine(dispatcher);
        return;
    }
    fl__dispatcher_push(dispatcher, &task->task, false);
    fl__dispatcher_unlock(dispatcher);
    dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
}

static void on_answer(void *state, struct fl_request *request, int outcome)
{
    struct fl__dispatcher *dispatcher = state;
    if (outcome == FL_OK && dispatcher->node && dispatcher->node->machine_report.is_in_doubt)
        outcome = FL_EDAMAGED; /* The read is tried again. */
    fl__dispatcher_lock(dispatcher);
    struct fl__pack *read = fl__outbox_answer(&dispatcher->outbox, request, outcome, now_of(dispatcher));
    if (read) {
        read->task = (struct fl__applier_task){.owner = read, .run = run_read};
        fl__dispatcher_push(dispatcher, &read->task, false);
    }
    if (read && !dispatcher->outbox.reads.first)
        fl__dispatcher_unlock(dispatcher);
    else
        unlock_and_wake_engine(dispatcher);
    if (read)
        dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
}

static void on_applied(const struct fl_batch *batch, uint32_t place, struct fl_request *request)
{
    struct fl__dispatcher *dispatcher = batch->owner;
    (void)place;
    fl__dispatcher_lock(dispatcher);
    const bool was_fenced = dispatcher->outbox.is_fenced;
    (void)fl__outbox_answer(&dispatcher->outbox, request, FL_OK, 0);
    const bool delivers = was_fenced && !dispatcher->outbox.is_fenced && !dispatcher->delivery.owner;
    if (delivers) {
        dispatcher->delivery = (struct fl__applier_task){.owner = dispatcher, .run = run_delivery};
        fl__dispatcher_push(dispatcher, &dispatcher->delivery, false);
    }
    fl__dispatcher_unlock(dispatcher);
    if (delivers)
        dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
}

static void on_notice(void *state, struct fl_node *node)
{
    struct fl__dispatcher *dispatcher = state;
    (void)node;
    dispatcher->has_notice = true;
    fl__dispatcher_lock(dispatcher);
    unlock_and_wake_engine(dispatcher);
}

struct fl_machine fl__dispatcher_machine(struct fl__dispatcher *dispatcher)
{
    return (struct fl_machine){
        .state = dispatcher, .apply_batch = on_batch, .answer = on_answer, .notice = on_notice};
}

/* The end of a doubt and the time for a retry come with no notice of the node. */
static void on_watch(void *state)
{
    struct fl__dispatcher *dispatcher = state;
    if (!dispatcher->node)
        return;
    fl__supervisor_watch(dispatcher);
    fl__dispatcher_lock(dispatcher);
    const bool serves = dispatcher->outbox.node_error == FL_OK;
    fl__dispatcher_unlock(dispatcher);
    if (!serves || fl__leaving_is_over(dispatcher->node))
        on_notice(dispatcher, dispatcher->node);
}

void fl__dispatcher_start(struct fl__dispatcher *dispatcher, struct fl_node *node)
{
    dispatcher->node = node;
    node->machine_report.watch = on_watch;
    node->machine_report.watch_context = dispatcher;
    node->machine_report.has_version = true;
    node->machine_report.version = dispatcher->application.version;
    on_notice(dispatcher, node);
}

static void end_failed_batch(struct fl__dispatcher *dispatcher, struct fl_node *node,
                             const struct fl__batch_task *task)
{
    const bool is_first = node && node->fatal.halt.index == 0 && !node->fatal.must_reload;
    if (is_first && task->difference.must_stop)
        fl__mismatch_stop(node, &task->difference);
    else if (is_first && task->lacks_state)
        fl__fatal_stop(node, task->batch->entries[0].index, task->failure, "it tries again by itself");
    if (task->difference.must_stop || task->lacks_state)
        fl__batch_drop(task->batch);
    else
        fl__batch_abandon(task->batch, task->applied_count, task->failure);
    if (is_first)
        fl__supervisor_plan_retry(dispatcher, node);
}

static void end_batches(struct fl__dispatcher *dispatcher)
{
    while (dispatcher->batch_count > 0) {
        fl__dispatcher_lock(dispatcher);
        const struct fl__batch_task *task = batch_at(dispatcher, 0);
        const bool is_done = task->is_done;
        fl__dispatcher_unlock(dispatcher);
        if (!is_done)
            return;
        struct fl_node *node = fl__batch_node(task->batch);
        dispatcher->first_batch++;
        dispatcher->batch_count--;
        if (node)
            fl__agreement_merge(&node->fatal.crashes->agreement, &task->agreement);
        if (node && (task->has_commands || task->has_new_process))
            fl__early_note_change(node, task->apply_us, task->has_new_process);
        if (task->is_unreadable)
            fl_batch_fail(task->batch, "no replica of this version of the library wrote the entry");
        else if (task->failure[0])
            end_failed_batch(dispatcher, node, task);
        else
            fl_batch_end(task->batch, on_applied);
    }
}

/* After end_batches(), so that the node knows of a difference before it takes a snapshot. */
static void report_difference(struct fl__dispatcher *dispatcher, struct fl_node *node)
{
    const struct fl__difference difference = dispatcher->difference;
    dispatcher->difference.index = 0;
    fl__dispatcher_unlock(dispatcher);
    fl__mismatch_report(node, &difference);
    fl__dispatcher_lock(dispatcher);
    if (node->machine_report.is_in_doubt)
        dispatcher->outbox.node_error = FL_EDAMAGED;
}

/* Without a leader nothing is proposed, so a call that expires meanwhile gets a definite error. */
static void read_status(struct fl__dispatcher *dispatcher)
{
    const struct fl_node *node = dispatcher->node;
    struct fl__outbox *outbox = &dispatcher->outbox;
    struct fl_node_status status;
    fl_node_status(node, &status);
    const bool is_removed = node->transport.is_removed || fl__leaving_is_over(node);
    fl__dispatcher_lock(dispatcher);
    dispatcher->self = status.id;
    outbox->nonce = status.boot;
    outbox->is_removed = is_removed;
    outbox->node_error = is_removed                                           ? FL_EREMOVED
                         : status.damaged || node->machine_report.is_in_doubt ? FL_EDAMAGED
                         : status.ready                                       ? FL_OK
                                                                              : FL_EUNAVAILABLE;
    const bool ends_calls = is_removed && fl__outbox_is_stalled(outbox);
    if (ends_calls)
        fl__outbox_end_unsent(outbox, FL_EREMOVED);
    fl__dispatcher_unlock(dispatcher);
    if (ends_calls)
        dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
}

fl_time_us fl__dispatcher_turn(struct fl__dispatcher *dispatcher)
{
    const fl_time_us now = now_of(dispatcher);
    struct fl__attempt attempt;
    fl__dispatcher_lock(dispatcher);
    dispatcher->is_engine_woken = false;
    const bool was_stalled = fl__outbox_is_stalled(&dispatcher->outbox);
    fl__dispatcher_unlock(dispatcher);
    end_batches(dispatcher);
    if (!dispatcher->node)
        return UINT64_MAX;
    if (dispatcher->has_notice || was_stalled) {
        fl__supervisor_maybe_retry(dispatcher);
        read_status(dispatcher);
    }
    dispatcher->has_notice = false;
    fl__dispatcher_lock(dispatcher);
    for (;;) {
        while (dispatcher->difference.index != 0)
            report_difference(dispatcher, dispatcher->node);
        if (!fl__outbox_next_attempt(&dispatcher->outbox, now, &attempt))
            break;
        fl__dispatcher_unlock(dispatcher);
        const int result =
            attempt.data ? fl_node_propose(dispatcher->node, attempt.request, attempt.data, attempt.size)
                         : fl_node_read(dispatcher->node, attempt.request);
        fl__dispatcher_lock(dispatcher);
        if (result != FL_OK)
            (void)fl__outbox_answer(&dispatcher->outbox, attempt.request, result, now);
    }
    const bool is_stalled =
        fl__outbox_is_stalled(&dispatcher->outbox) || fl__outbox_owes_record(&dispatcher->outbox);
    fl__dispatcher_unlock(dispatcher);
    return is_stalled ? STALL_US : UINT64_MAX;
}

void fl__dispatcher_close(struct fl__dispatcher *dispatcher, int error)
{
    dispatcher->node = NULL;
    dispatcher->activities[FL__APPLIER].must_stop = true;
    fl__dispatcher_lock(dispatcher);
    fl__outbox_close(&dispatcher->outbox, error);
    fl__dispatcher_unlock(dispatcher);
    dispatcher->driver->wake(dispatcher->driver, FL__APPLIER);
}

void fl__dispatcher_release(struct fl__dispatcher *dispatcher)
{
    end_batches(dispatcher);
    fl__sessions_clear(&dispatcher->sessions);
    fl__buffer_release(&dispatcher->empty_state);
}
