/* queries.c - confirmed reads, local reads and waiting reads: see queries.h. */
#include "replica/queries.h"

#include "host/node/host.h"
#include "host/node/reads.h"
#include "replica/delivery.h"
#include "replica/supervisor.h"

#define LINGER_US 10000000u /* A program that has waited, or has read locally, will probably do so again. */
#define CUT_OFF_TIMEOUTS 4  /* Waiting reads outlast an ordinary failover. */
#define LOG_PAUSE_US 10000000u
#define AGE_UNKNOWN UINT64_MAX

/* -------------------------------------------------------------------------------------------- the applier */

static void log_failure(struct fl__dispatcher *dispatcher, const struct fl_pack *pack)
{
    const fl_time_us now = fl__dispatcher_now(dispatcher);
    if (now < dispatcher->queries.log_at)
        return;
    dispatcher->queries.log_at = now + LOG_PAUSE_US;
    fl__say(&dispatcher->log, FL_LOG_WARN, "ends a read with FL_ENORESULT, because its query has failed: %s",
            pack->failure[0] ? pack->failure : "its result is missing, or does not fit in memory");
}

/* Runs the queries that lie in the read's bytes from the call at `first` to `end`. query_pack() may stop
 * earlier, and pack->place says where. Returns FL_OK, or an error for all remaining calls of the read. */
static int run_some(struct fl__dispatcher *dispatcher, const struct fl__pack *read, struct fl_pack *pack,
                    size_t first, size_t end)
{
    const struct fl_application *application = &dispatcher->application;
    size_t count;
    const size_t begin = fl__pack_calls(read, &count)[first].offset;
    pack->rest = (struct fl_io_buffer){read->bytes.data + begin, end - begin};
    pack->place = first;
    pack->failure[0] = '\0';
    pack->results.bytes.size = 0;
    if (pack->activity->callback != FL__CALLBACK_QUERY)
        fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_QUERY);
    const bool is_state_whole = !fl__sessions_have_failed(&dispatcher->sessions);
    if (is_state_whole)
        fl__pack_run(pack, application, application->state, true);
    if (pack->results.bytes.size == 0 && fl__activity_must_stop(pack->activity))
        return FL_ESTOPPED; /* The stop of the replica has interrupted the queries. */
    return is_state_whole ? FL_OK : FL_EDAMAGED;
}

/* Without the lock. Ends all calls of the read, except those that answer "not yet". See Q4. */
static void run_queries(struct fl__dispatcher *dispatcher, const struct fl__pack *read, struct fl_pack *pack)
{
    size_t count;
    struct fl__open_call *calls = fl__pack_calls(read, &count);
    bool runs_one_at_a_time = !dispatcher->application.query_pack;
    /* Each round runs the calls from `first` to before `next`, and delivers their results. */
    for (size_t first = 0, next; first < count; first = next) {
        next = first + 1;
        if (!calls[first].done)
            continue; /* The call has expired. */
        const size_t end = runs_one_at_a_time && next < count ? calls[next].offset : read->bytes.size;
        const int error = run_some(dispatcher, read, pack, first, end);
        if (error != FL_OK)
            next = count;
        else if (pack->place > next)
            next = (size_t)pack->place;
        const bool has_query_failed = error == FL_OK && pack->results.bytes.size == 0;
        if (has_query_failed &&
            next > first + 1) { /* Any of these queries may be the cause, so all run again. */
            runs_one_at_a_time = true;
            next = first;
            continue;
        }
        if (has_query_failed)
            log_failure(dispatcher, pack);
        fl__delivery_end_reads(dispatcher, calls + first, next - first, &pack->results.bytes, error);
    }
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
}

/* With the lock: how old the state that this read sees may be. See Q3. */
static uint64_t find_age(const struct fl__dispatcher *dispatcher, const struct fl__pack *read)
{
    if (read->kind == FL__READ_CALL)
        return 0; /* The leader has confirmed this very read. */
    if (!dispatcher->queries.was_current)
        return AGE_UNKNOWN;
    return fl__dispatcher_now(dispatcher) - dispatcher->queries.current_at;
}

/* The lock is released while the callbacks run. */
static void run_pack(struct fl__dispatcher *dispatcher, struct fl__pack *read)
{
    struct fl__queries *queries = &dispatcher->queries;
    queries->age_us = find_age(dispatcher, read);
    struct fl_pack pack = {.command = {.time_us = queries->time_us,
                                       .wall_us = queries->time_us + (uint64_t)queries->wall_offset_us,
                                       .index = dispatcher->sessions.applied,
                                       .lowest_version = dispatcher->sessions.lowest_version,
                                       .age_us = queries->age_us},
                           .results = {.size_max = FL__RESULTS_SIZE_MAX},
                           .activity = &dispatcher->activities[FL__APPLIER]};
    fl__outbox_make_room(&dispatcher->outbox, read);
    fl__dispatcher_unlock(dispatcher);
    run_queries(dispatcher, read, &pack);
    fl__buffer_release(&pack.results.bytes);
    fl__dispatcher_lock(dispatcher);
    if (pack.waiting_count == 0 || fl__outbox_keep_waiting(&dispatcher->outbox, read))
        fl__outbox_release(&dispatcher->outbox, read);
    else /* Memory is too short to keep the reads that would wait. */
        fl__delivery_end_calls(dispatcher, read, &pack.results.bytes, FL_ENORESULT);
}

/* With the lock, which it releases. Local and waiting reads want a fresh state. So after such reads, the
 * engine asks the leader to report each commit at once for a while: see fl_node_listen(). */
static void finish(struct fl__dispatcher *dispatcher, bool was_local)
{
    struct fl__queries *queries = &dispatcher->queries;
    bool must_listen = false;
    if (was_local || dispatcher->outbox.waiting.first) {
        const fl_time_us now = fl__dispatcher_now(dispatcher);
        must_listen = now >= queries->listen_until;
        queries->listen_until = now + LINGER_US;
        if (was_local)
            queries->local_until = now + LINGER_US;
    }
    fl__delivery_unlock(dispatcher, must_listen);
}

void fl__queries_run_confirmed(struct fl__dispatcher *dispatcher, void *pack)
{
    fl__dispatcher_lock(dispatcher);
    run_pack(dispatcher, pack);
    finish(dispatcher, false);
}

/* The state cannot change meanwhile, so all packs see the state that was visible at the beginning. */
static void run_queue(struct fl__dispatcher *dispatcher, enum fl__call_kind kind)
{
    for (struct fl__pack *pack = fl__outbox_take_all(&dispatcher->outbox, kind), *next; pack; pack = next) {
        next = pack->next;
        run_pack(dispatcher, pack);
    }
}

bool fl__queries_are_due(struct fl__dispatcher *dispatcher)
{
    struct fl__queries *queries = &dispatcher->queries;
    if (!dispatcher->outbox.waiting.first)
        queries->has_changed = false; /* No read waits for this change. */
    if (!queries->has_changed && !dispatcher->outbox.local.first)
        return false;
    return queries->is_visible && !fl__sessions_have_failed(&dispatcher->sessions);
}

bool fl__queries_work(struct fl__dispatcher *dispatcher)
{
    struct fl__queries *queries = &dispatcher->queries;
    const bool has_local = dispatcher->outbox.local.first != NULL;
    if (!fl__queries_are_due(dispatcher))
        return false;
    if (queries->has_changed)
        run_queue(dispatcher, FL__WAITING_CALL);
    queries->has_changed = false;
    run_queue(dispatcher, FL__LOCAL_CALL);
    finish(dispatcher, has_local);
    fl__dispatcher_lock(dispatcher);
    return true;
}

/* --------------------------------------------------------------------------------------------- the engine */

void fl__queries_note_applied(struct fl__dispatcher *dispatcher, const struct fl_entry *entry)
{
    struct fl__queries *queries = &dispatcher->queries;
    if (queries->least_applied != 0 && entry->index > queries->least_applied)
        queries->least_applied =
            entry->index; /* Q1: readers may see this state, and no older one after it. */
    if (entry->index < queries->clock_index)
        return; /* A rebuild replays old entries. */
    /* Q5: a new leader's time counts even if it is earlier. Within one term, a read may have told a later
     * time. */
    if (entry->term > queries->clock_term || entry->time_us > queries->time_us)
        queries->time_us = entry->time_us;
    if (entry->term > queries->clock_term)
        queries->clock_term = entry->term;
    queries->clock_index = entry->index;
    queries->wall_offset_us = (int64_t)(entry->wall_us - entry->time_us);
}

/* 0: the core does not know the entry as committed. */
static fl_term committed_term(const struct fl_node *node, fl_index index)
{
    return node->raft && index <= node->status.commit ? fl_raft_term_at(node->raft, index) : 0;
}

/* A leader has confirmed a read at this index and time. See Q5. */
static void take_read_time(struct fl__dispatcher *dispatcher, fl_index index, uint64_t time_us)
{
    struct fl__queries *queries = &dispatcher->queries;
    if (time_us > queries->time_us && committed_term(dispatcher->node, index) == queries->clock_term)
        queries->time_us = time_us;
}

/* With the lock. Takes the log's time and the state's age from the node, which also knows them after a
 * load. */
static void take_clocks(struct fl__dispatcher *dispatcher)
{
    struct fl__queries *queries = &dispatcher->queries;
    struct fl_node *node = dispatcher->node;
    const struct fl__currency currency = fl__reads_currency(node);
    struct fl_entry last = {.index = node->applier.applied, .time_us = node->applier.time_us};
    last.term = committed_term(node, last.index);
    last.wall_us = last.time_us + (uint64_t)fl__wall_at(&node->wall, last.index);
    fl__queries_note_applied(dispatcher, &last);
    take_read_time(dispatcher, currency.index, currency.time_us);
    if (currency.time_us == 0)
        return; /* No read of this node has been confirmed yet. */
    queries->was_current = true;
    /* The node and the driver have different clocks, so only the time that has passed can be carried over. */
    queries->current_at = fl__dispatcher_now(dispatcher);
    queries->current_at -= node->io->vtable->now(node->io) - currency.at;
}

/* A snapshot may have taken the state beyond the read's index and time. */
void fl__queries_note_confirmed(struct fl__dispatcher *dispatcher, const struct fl_request *request)
{
    if (!dispatcher->node)
        return;
    take_clocks(dispatcher);
    take_read_time(dispatcher, request->index, request->time_us);
}

/* Whether a strict member has compared enough of its results with the log to show its state. */
static bool has_checked_results(const struct fl__dispatcher *dispatcher)
{
    const struct fl_node *node = dispatcher->node;
    if (!dispatcher->application.stops_if_results_differ)
        return true;
    if (dispatcher->difference.index != 0)
        return false; /* The node has not heard of this difference yet. */
    /* A replay is checked once it has passed the last digest that an earlier process has matched. */
    return fl__reads_is_ready(node) || node->applier.applied >= fl__node_agreement(node).agreed;
}

/* See Q1. */
static bool is_visible(const struct fl__dispatcher *dispatcher, const struct fl_node_status *status)
{
    const struct fl_node *node = dispatcher->node;
    const fl_index least = dispatcher->queries.least_applied;
    const int error = dispatcher->outbox.node_error;
    if (error != FL_OK && error != FL_EUNAVAILABLE)
        return false; /* The member is damaged or removed. The lack of a leader would not matter. */
    if (!fl__node_has_real_state(node) || dispatcher->loading)
        return false;
    if (status->is_asking || status->succession == FL_SUCCESSION_STOPPED)
        return false; /* A recovered cluster may have taken the place of this one. */
    if (least == 0)
        return false; /* The member has started with an empty log, and has not caught up yet. */
    if (node->applier.applied < least)
        return false; /* The node rebuilds the state, and a reader may have seen a newer one. */
    return has_checked_results(dispatcher);
}

bool fl__queries_take_status(struct fl__dispatcher *dispatcher, const struct fl_node_status *status)
{
    struct fl__queries *queries = &dispatcher->queries;
    struct fl__outbox *outbox = &dispatcher->outbox;
    const bool was_visible = queries->is_visible;
    /* Waiting reads end after this time if the member does not serve. A removed member never serves again. */
    const fl_time_us patience_us =
        outbox->is_removed ? 0 : CUT_OFF_TIMEOUTS * dispatcher->node->options.election_timeout_us;
    if (queries->least_applied == 0 && fl__reads_is_ready(dispatcher->node))
        queries->least_applied = status->applied; /* The member has caught up for the first time. */
    take_clocks(dispatcher);
    queries->is_visible = is_visible(dispatcher, status);
    /* A member that stands by has not lost its cluster, so its waiting reads keep their own deadlines. */
    const bool stands_by = fl__node_stands_by(dispatcher->node) && !outbox->is_removed;
    const bool is_cut_off = fl__outbox_limit_waiting(
        outbox, stands_by ? UINT64_MAX : fl__dispatcher_now(dispatcher) + patience_us);
    const bool has_become_visible = queries->is_visible && !was_visible;
    return is_cut_off || (has_become_visible && fl__outbox_has_local_reads(outbox));
}

void fl__queries_watch(struct fl__dispatcher *dispatcher)
{
    struct fl__queries *queries = &dispatcher->queries;
    struct fl_node *node = dispatcher->node;
    const fl_time_us now = fl__dispatcher_now(dispatcher);
    fl__dispatcher_lock(dispatcher);
    take_clocks(dispatcher);
    if (dispatcher->outbox.waiting.first)
        queries->listen_until = now + LINGER_US;
    const bool listens = now < queries->listen_until;
    /* Q3: the node renews the state's age in each interval while local reads are frequent, and else
     * seldom. */
    const bool has_local_reads = now < queries->local_until;
    const bool is_age_high = now - queries->current_at >= node->options.election_timeout_us;
    fl__dispatcher_unlock(dispatcher);
    fl_node_listen(node, listens);
    if (has_local_reads || is_age_high)
        fl__reads_refresh(node);
}

/* --------------------------------------------------------------------------------------------- invariants */

void fl__queries_check(const struct fl__dispatcher *dispatcher)
{
    if (!dispatcher->queries.is_visible)
        return;
    /* Q1 and Q2: each event that makes the state unfit has hidden the state at once. */
    const int error = dispatcher->outbox.node_error;
    fl_assert(error == FL_OK || error == FL_EUNAVAILABLE);
    fl_assert(dispatcher->queries.least_applied != 0);
    fl_assert(!dispatcher->loading);
    fl_assert(!fl__node_is_on_trial(dispatcher->node));
    if (dispatcher->application.stops_if_results_differ)
        fl_assert(dispatcher->difference.index == 0);
}
