/* machine.c - a state machine of the user's on each node, and a judge between the node and it.
 *
 * What is applied passes through here: each node must apply the same entries in the same order (R5, R7), and
 * have the same state after each of them (R21), in this life of its process and in later ones; what was
 * acknowledged once is there in the end (L2). */
#include "sim/workloads/machine.h"

#include "base/array.h"
#include "core/core.h"
#include "host/node/host.h"
#include "host/replication/apply.h"
#include "host/replication/forward.h"
#include "sim/common/history.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/on_disk_faults.h"
#include "sim/nodes/group_process.h"
#include "sim/nodes/power.h"
#include "sim/service/absent_member.h"
#include "sim/service/lost_log_end.h"
#include "sim/service/paused_follower.h"
#include "sim/service/repair_costs.h"
#include "sim/service/route_change.h"
#include "sim/service/service.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define WORK_US (3 * FL__SECOND) /* In peace, so that new commands are seen to get through. */
#define PENDING_MAX 200 /* Of a node; or a slow cluster has more to do than a minute is enough for. */
#define PROBE_CALLS 3   /* Of the user's work(), in one probe. */

/* What is known of an entry once some node has applied it. */
struct applied {
    uint64_t entry, state; /* Hashes. */
    uint64_t time_us;
    bool lacks_state; /* No node has stopped after this entry: it lay within batches. */
};

struct home;

/* A process, and the machine in it. */
struct lodging {
    struct fl__on_disk_faults on_disk; /* First: the node's `state` is its address too. */
    struct home *home;
    struct fl__life_node *node;
    struct fl_machine machine;
    fl_index applied;       /* The last entry that the judge has seen applied. */
    bool is_offered;        /* The machine has the next one, and may keep it: fl_node_hold(). */
    bool is_loaded;         /* Its state is a snapshot's, and was not compared since. */
    struct applied offered; /* That, but for the state after it. */
    struct fl_batch *withheld[FL_BATCHES_MAX]; /* A lasting fault keeps them from the machine. */
    uint32_t withheld_count;
    struct fl_request probe_read;
    enum fl__probe_state probe; /* FL__PROBE_SERVED until a request fails. */
};

struct home {
    struct fl_sim_life *life;
    const struct fl_sim_machine *user;
    struct lodging lodgings[FL__LIFE_NODES_MAX];
    struct applied *list; /* Entry i is at i - 1. */
    size_t count, capacity;
    fl_index acknowledged; /* The highest. */
    fl_time_us work_until;
    uint64_t checks;
    struct fl__chance pictures;
    uint64_t piece_max;    /* Bytes of a picture that are read at once; 0: as many as there are. */
    uint32_t death_chance; /* At a step of a transfer, in a thousand. */
};

static struct home *home_of(const struct fl_sim_life *life)
{
    return life->home;
}

__attribute__((format(printf, 3, 4))) static void fail(const struct lodging *lodging, enum fl__rule rule,
                                                       const char *format, ...)
{
    char text[320];
    int size = snprintf(text, sizeof text, "%s: %s ", fl__rule_name(rule), lodging->node->name);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + size, sizeof text - (size_t)size, format, arguments);
    va_end(arguments);
    fl__life_fail(lodging->home->life, rule, text);
}

/* ---------------------------------------------------------------------------------------- what is applied */

static uint64_t hash_entry(const struct fl_entry *entry)
{
    uint64_t hash = fl__history_hash(entry->data, entry->data ? entry->size : 0);
    hash = fl__mix64(hash ^ entry->term) + entry->time_us;
    return fl__mix64(hash ^ entry->seed) + entry->origin + (entry->data != NULL);
}

static struct applied *remember(struct home *home)
{
    if (!FL__ARRAY_RESERVE(home->list, home->capacity, home->count + 1, 256))
        fl_panic(__FILE__, __LINE__, "out of memory");
    return &home->list[home->count++];
}

/* Whether the machine's state is the one that was there after this entry. The first one seen counts. */
static bool has_state_of(const struct lodging *lodging, fl_index index)
{
    const struct home *home = lodging->home;
    struct applied *known = &home->list[index - 1];
    const uint64_t state = home->user->hash ? home->user->hash(lodging->machine.state) : 0;
    if (known->lacks_state)
        known->state = state;
    else if (home->user->hash)
        fl__count_rule(home->life->result, FL__RULE_R21);
    known->lacks_state = false;
    return known->state == state;
}

/* The machine's state holds the entry that it was offered last: so it must be as it was after that. */
static void judge_state(struct lodging *lodging)
{
    struct home *home = lodging->home;
    const struct applied now = lodging->offered;
    fl_index index = ++lodging->applied;
    lodging->is_offered = false;
    if (index > home->count)
        *remember(home) = now;
    else
        fl__count_rule(home->life->result, FL__RULE_R5);
    const struct applied *known = &home->list[index - 1];
    if (known->entry != now.entry)
        fail(lodging, FL__RULE_R5, "applies a different entry %" PRIu64 " than was applied before", index);
    else if (!has_state_of(lodging, index))
        fail(lodging, FL__RULE_R21, "has a different state after entry %" PRIu64 " than was there before",
             index);
    home->checks++;
}

/* An entry that the machine kept for a while may have been applied since: nobody says so here. */
static void judge_kept(struct lodging *lodging)
{
    if (lodging->is_offered && fl__node_status_of(lodging->node).applied > lodging->applied)
        judge_state(lodging);
}

/* A state from a snapshot must be the one that was there after its last entry. */
static void judge_loaded(struct lodging *lodging, fl_index index)
{
    struct home *home = lodging->home;
    lodging->is_loaded = lodging->is_offered = false;
    lodging->applied = index;
    fl__mark(home->life->result, FL__MARK_LOADED);
    if (fl__node_status_of(lodging->node).snapshots_installed > 0)
        fl__mark(home->life->result, FL__MARK_INSTALLED);
    fl__count_rule(home->life->result, FL__RULE_R18);
    if (index > home->count)
        fail(lodging, FL__RULE_R18, "has a snapshot of entry %" PRIu64 ", which no node has applied", index);
    else if (!has_state_of(lodging, index))
        fail(lodging, FL__RULE_R21, "loads a different state after entry %" PRIu64 " than was there before",
             index);
}

/* The machine has got another state, which was not compared yet. */
static bool is_replaced(struct lodging *lodging)
{
    lodging->is_loaded |= lodging->on_disk.is_installed;
    lodging->on_disk.is_installed = false;
    return lodging->is_loaded;
}

/* No batch is open, so the state is the one after `applied`. Any of its entries may be acknowledged. */
static void judge_between_batches(struct lodging *lodging)
{
    struct home *home = lodging->home;
    if (lodging->applied > 0 && !has_state_of(lodging, lodging->applied))
        fail(lodging, FL__RULE_R21, "has a different state after entry %" PRIu64 " than was there before",
             lodging->applied);
    if (lodging->applied > home->acknowledged)
        home->acknowledged = lodging->applied;
}

/* True: a lasting fault keeps the entry or the batch from the machine, until the process ends. */
static bool withhold(struct lodging *lodging, struct fl_batch *batch)
{
    const bool fails = fl__lasting_faults_hit(lodging->node, FL__MARK_LASTING_APPLY_FAILS);
    if (!fails && !fl__lasting_faults_hit(lodging->node, FL__MARK_LASTING_APPLY_HANGS))
        return false;
    if (batch)
        lodging->withheld[lodging->withheld_count++] = batch;
    if (fails || !batch)
        fl_node_hold(lodging->node->node, fails ? "the simulator lets the state machine fail" : NULL);
    return true;
}

static void apply_batch(void *state, struct fl_batch *batch)
{
    struct lodging *lodging = state;
    struct home *home = lodging->home;
    if (withhold(lodging, batch))
        return;
    if (is_replaced(lodging))
        judge_loaded(lodging, batch->entries[0].index - 1);
    /* After fl_batch_fail() the entries come again. R21 shows that the state has nothing of them. */
    const struct fl_node *node = lodging->node->node;
    if (batch->entries[0].index <= node->fatal.crashes->alone_until &&
        node->applier.applied < lodging->applied)
        lodging->applied = node->applier.applied;
    if (node->applier.batch_count > 1)
        fl__mark(home->life->result, FL__MARK_BATCHES_OVERLAPPED);
    else if (!home->life->result->failed)
        judge_between_batches(lodging);
    for (uint32_t k = 0; k < batch->count; k++, home->checks++) {
        const struct fl_entry *entry = &batch->entries[k];
        if (entry->index != lodging->applied + 1 || entry->index > home->count + 1) {
            fail(lodging, FL__RULE_R7, "applies entry %" PRIu64 " after entry %" PRIu64, entry->index,
                 lodging->applied);
            break;
        }
        if (home->life->archive)
            fl__life_see_entry(lodging->node, entry);
        if (++lodging->applied > home->count)
            *remember(home) =
                (struct applied){.entry = hash_entry(entry), .time_us = entry->time_us, .lacks_state = true};
        /* A member may have got the write before a switch voided it: see the rule `void` of releases. */
        const bool is_void =
            !entry->data && fl__release_record_voids_write(&node->release.record, entry->index);
        if (fl__exempt_if(home->life->result, FL__EXEMPT_SKIPPED_ENTRY,
                          !entry->data && fl__roster_skip_of(&node->roster, entry->index)))
            fl__mark(home->life->result, FL__MARK_BATCH_ENTRY_SKIPPED);
        else if (!fl__exempt_if(home->life->result, FL__EXEMPT_VOID_WRITE, is_void) &&
                 home->list[entry->index - 1].entry != hash_entry(entry))
            fail(lodging, FL__RULE_R5, "applies a different entry %" PRIu64 " than was applied before",
                 entry->index);
    }
    lodging->machine.apply_batch(lodging->machine.state, batch);
}

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct lodging *lodging = state;
    struct home *home = lodging->home;
    if (withhold(lodging, NULL))
        return;
    if (is_replaced(lodging))
        judge_loaded(lodging, entry->index - 1);
    if (lodging->is_offered && entry->index > lodging->applied + 1)
        judge_state(lodging);
    fl__count_rule(home->life->result, FL__RULE_R7);
    if (entry->index != lodging->applied + 1 || entry->index > home->count + 1) {
        fail(lodging, FL__RULE_R7, "applies entry %" PRIu64 " after entry %" PRIu64, entry->index,
             lodging->applied);
        return;
    }
    lodging->is_offered = true;
    lodging->offered =
        (struct applied){.entry = hash_entry(entry), .time_us = entry->time_us, .lacks_state = true};
    if (request)
        fl__upgrade_judge_command(lodging->node, entry);
    if (request && entry->index > home->acknowledged)
        home->acknowledged = entry->index;
    lodging->machine.apply(lodging->machine.state, entry, request);
    if (lodging->node->node->applier.applying == FL__APPLYING_HELD)
        fl__mark(home->life->result, FL__MARK_HELD);
    else
        judge_state(lodging);
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    struct lodging *lodging = state;
    if (outcome != FL_OK)
        lodging->probe = FL__PROBE_FAILED;
    if (lodging->machine.answer && request != &lodging->probe_read)
        lodging->machine.answer(lodging->machine.state, request, outcome);
}

static void notice(void *state, struct fl_node *node)
{
    struct lodging *lodging = state;
    if (lodging->machine.notice)
        lodging->machine.notice(lodging->machine.state, node);
}

static void event(void *state, const struct fl_node_event *event)
{
    struct lodging *lodging = state;
    fl__node_observe(lodging->node, event);
    if (lodging->machine.event)
        lodging->machine.event(lodging->machine.state, event);
}

static void room(void *state, struct fl_node *node)
{
    struct lodging *lodging = state;
    if (lodging->machine.room)
        lodging->machine.room(lodging->machine.state, node);
}

static void reading(void *state, uint64_t read_size, uint64_t log_size)
{
    struct lodging *lodging = state;
    if (lodging->machine.reading)
        lodging->machine.reading(lodging->machine.state, read_size, log_size);
}

static void prefetch(void *state, const struct fl_io_buffer *commands, uint32_t count)
{
    struct lodging *lodging = state;
    lodging->machine.prefetch(lodging->machine.state, commands, count);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static const struct fl_snapshots *functions_of(const struct lodging *lodging)
{
    return lodging->home->user->snapshots;
}

static void *take(void *state)
{
    struct lodging *lodging = state;
    return functions_of(lodging)->take(lodging->machine.state);
}

/* Here reading takes no time, so pictures are read in small pieces with pauses: entries come between them. */
static int64_t read_some(void *state, void *picture, void *out, size_t size)
{
    struct lodging *lodging = state;
    struct home *home = lodging->home;
    if (home->piece_max > 0 && fl__life_allows_small_pieces(home->life)) {
        size_t most = (size_t)fl__chance_from(&home->pictures, 1, home->piece_max);
        if (fl__chance_is(&home->pictures, 300))
            return FL_EBUSY;
        size = size < most ? size : most;
    }
    return functions_of(lodging)->read(lodging->machine.state, picture, out, size);
}

static bool is_urgent(void *state, void *picture)
{
    struct lodging *lodging = state;
    const struct fl_snapshots *user = functions_of(lodging);
    return user->is_urgent && user->is_urgent(lodging->machine.state, picture);
}

static uint64_t checksum(void *state, void *picture, uint64_t *version)
{
    struct lodging *lodging = state;
    return functions_of(lodging)->checksum(lodging->machine.state, picture, version);
}

static void release(void *state, void *picture)
{
    struct lodging *lodging = state;
    functions_of(lodging)->release(lodging->machine.state, picture);
}

static int load(void *state, const void *data, size_t size)
{
    struct lodging *lodging = state;
    if (!data)
        judge_kept(lodging);
    if (!data && lodging->machine.apply_batch) /* If no snapshot can be loaded, the whole log comes again. */
        lodging->applied = 0;
    int result = functions_of(lodging)->load(lodging->machine.state, data, size);
    lodging->is_loaded = data && size == 0 && result == FL_OK;
    return result;
}

static void give_snapshots(struct lodging *lodging)
{
    const struct fl_snapshots *user = functions_of(lodging);
    const struct fl_snapshots wrapped = {.take = take,
                                         .read = read_some,
                                         .release = release,
                                         .load = load,
                                         .is_urgent = is_urgent,
                                         .varies = user->varies,
                                         .checksum = user->checksum ? checksum : NULL};
    int result = fl_node_snapshots(lodging->node->node, &wrapped);
    fl_assert(result == FL_OK); /* Nothing is applied yet. */
}

static void give_on_disk(struct lodging *lodging)
{
    struct home *home = lodging->home;
    lodging->on_disk = (struct fl__on_disk_faults){.node = lodging->node,
                                                   .functions = home->user->on_disk,
                                                   .state = lodging->machine.state,
                                                   .chance = &home->pictures,
                                                   .piece_max = home->piece_max,
                                                   .death_chance = home->death_chance};
    fl__on_disk_faults_begin(&lodging->on_disk);
}

/* ---------------------------------------------------------------------------------------------- processes */

/* Nothing that the machine left in flight can come back any more. */
static void on_gone(struct fl__life_node *node)
{
    struct lodging *lodging = &home_of(node->life)->lodgings[node->number];
    const struct fl_sim_machine *user = lodging->home->user;
    if (user->stop)
        user->stop(user->context, node->number, lodging->machine.state);
    for (uint32_t k = 0; k < lodging->withheld_count; k++)
        fl_batch_end(lodging->withheld[k], NULL);
    lodging->machine = (struct fl_machine){0};
}

/* Time to go on with a state that was there: it must be the one that others had after the same entry. */
static void resume(struct lodging *lodging)
{
    struct home *home = lodging->home;
    struct fl__life_node *node = lodging->node;
    struct fl_sim_result *result = home->life->result;
    fl_index last = fl__node_status_of(node).last;
    home->user->opened(home->user->context, home->life, node->number, node->node, lodging->machine.state);
    struct fl_node_status status = fl__node_status_of(node);
    lodging->applied = status.applied;
    if (status.applied == 0)
        return;
    fl__mark(result, FL__MARK_RESUMED);
    if (status.applied > last)
        fl__mark(result, FL__MARK_AHEAD);
    if (status.applied > home->count) {
        fail(lodging, FL__RULE_R7, "resumes after entry %" PRIu64 ", which no node has applied",
             status.applied);
        return;
    }
    const struct applied *known = &home->list[status.applied - 1];
    if (!has_state_of(lodging, status.applied))
        fail(lodging, FL__RULE_R21,
             "resumes with a different state after entry %" PRIu64 " than was there before", status.applied);
    else if (known->time_us != status.time_us)
        fail(lodging, FL__RULE_R21,
             "resumes after entry %" PRIu64 " with a different time than that entry had", status.applied);
}

static void on_opened(void *state, struct fl_node *opened, const struct fl_error_report *report)
{
    struct lodging *lodging = state;
    const struct fl_sim_machine *user = lodging->home->user;
    lodging->node->node = opened;
    lodging->node->report = *report;
    if (!opened)
        return;
    opened->checks_invariants = true;
    fl__upgrade_set_version(lodging->node);
    if (user->opened)
        resume(lodging);
    if (user->snapshots)
        give_snapshots(lodging);
    if (user->on_disk)
        give_on_disk(lodging);
}

static int open_node(struct fl__life_node *node, const struct fl_node_options *drawn)
{
    struct fl_node_options options = *drawn;
    options.replace_outvoted_state = node->life->replaces_outvoted;
    struct home *home = home_of(node->life);
    struct lodging *lodging = &home->lodgings[node->number];
    *lodging = (struct lodging){.home = home, .node = node};
    home->user->start(home->user->context, node->life, node->number, &lodging->machine);
    if (node->life->fill_machine_options)
        node->life->fill_machine_options(lodging->machine.state, &options);
    const struct fl_machine machine = {.state = lodging,
                                       .apply = apply,
                                       .answer = answer,
                                       .notice = notice,
                                       .event = event,
                                       .room = room,
                                       .reading = reading,
                                       .prefetch = lodging->machine.prefetch ? prefetch : NULL,
                                       .apply_batch = lodging->machine.apply_batch ? apply_batch : NULL};
    fl__count_rule(node->life->result, FL__RULE_MACHINE);
    if (!lodging->machine.apply && !lodging->machine.apply_batch) {
        fail(lodging, FL__RULE_MACHINE,
             "got none of the functions that are required: start() must set apply");
        return FL_EINVAL;
    }
    if (node->life->plan.has_groups)
        return fl__group_process_open(node, &options, &machine, on_opened);
    struct fl_node *opened;
    struct fl_error_report report;
    const int error = fl_node_open(&opened, node->io, &options, &machine, &report);
    on_opened(lodging, opened, &report);
    return error;
}

/* The node is freed, and whatever the machine still waits for is dropped with the engine: until then it must
 * not hear of it, for it may go on to call the node. */
static void on_closed(void *context)
{
    struct lodging *lodging = context;
    fl__memory_pause(lodging->node->io, FL__NEVER);
    fl__memory_of(lodging->node->io)->hooks.count = 0;
    fl__node_closed(lodging->node);
}

static void close_node(struct fl__life_node *node)
{
    struct lodging *lodging = &home_of(node->life)->lodgings[node->number];
    if (!is_replaced(lodging))
        judge_kept(lodging);
    if (node->groups)
        fl__group_process_close(node, on_closed, lodging);
    else
        fl_node_close(node->node, on_closed, lodging);
}

/* --------------------------------------------------------------------------------------------------- life */

static void begin(struct fl_sim_life *life)
{
    struct home *home = calloc(1, sizeof *home);
    if (!home)
        fl_panic(__FILE__, __LINE__, "out of memory");
    life->home = home;
    home->life = life;
    home->user = &life->machine;
    home->work_until = FL__NEVER;
    life->work_at = life->plan.think_us;
    home->pictures = fl__chance_begin(life->plan.seed, FL__STREAM_PICTURES);
    if (fl__chance_is(&home->pictures, 700))
        home->piece_max = fl__chance_octave(&home->pictures, 16, 4096);
    if (home->user->on_disk)
        home->death_chance = (uint32_t)fl__chance_octave(&home->pictures, 16, 500);
    if (home->user->begin)
        home->user->begin(home->user->context, life);
}

static void end(struct fl_sim_life *life)
{
    if (life->end_machine)
        life->end_machine(life->machine.context);
    free(home_of(life)->list);
    free(life->home);
}

static bool is_running(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && !fl__memory_is_crashed(node->io) && !fl__node_is_paused(node);
}

/* Nobody is asked whom peace has left out: what becomes of that is not the majority's affair. */
static void work(struct fl_sim_life *life)
{
    struct home *home = home_of(life);
    uint32_t n = (uint32_t)fl__chance_below(&life->workload, life->plan.data_count);
    uint64_t random = fl__mix64(fl__chance_below(&life->workload, UINT64_MAX));
    fl_time_us pause = 1 + fl__chance_below(&life->workload, 2 * life->plan.think_us);
    struct fl__life_node *node = &life->nodes[n];
    bool is_asked =
        is_running(node) && !life->lasting.is_active && (!life->is_peace || fl__life_counts(node));
    if (is_asked && home->user->work && fl__node_status_of(node).pending < PENDING_MAX)
        home->user->work(home->user->context, life, n, node->node, random);
    life->work_at = fl__life_now(life) + pause;
    if (life->work_at > home->work_until)
        life->work_at = FL__NEVER;
}

/* The user's work() hides the commands that are refused at once, so the status stands in for them. */
static void probe(struct fl__life_node *node, uint32_t size, bool is_alone)
{
    struct fl_sim_life *life = node->life;
    struct lodging *lodging = &home_of(life)->lodgings[node->number];
    const struct fl_sim_machine *user = lodging->home->user;
    const struct fl_node_status status = fl__node_status_of(node);
    lodging->probe = FL__PROBE_SERVED;
    if ((status.role == FL_LEADER && status.log_room != FL_OK) ||
        (!is_alone && fl_node_read(node->node, &lodging->probe_read) != FL_OK))
        lodging->probe = FL__PROBE_FAILED;
    life->padding_size = size;
    for (uint32_t k = 0; user->work && k < (is_alone ? 1 : PROBE_CALLS); k++) {
        user->work(user->context, life, node->number, node->node,
                   fl__mix64(fl__chance_below(&life->workload, UINT64_MAX)));
        life->padding_size = 0;
    }
}

/* A replica has commands of its own, such as the one that registers its session. It repeats them for ever, so
 * only its calls count, and the probe's read. */
static enum fl__probe_state probe_state(const struct fl__life_node *node)
{
    const struct lodging *lodging = &home_of(node->life)->lodgings[node->number];
    const uint64_t own = node->life->plan.has_replicas && node->node ? fl__forward_pending(node->node) : 0;
    if (node->call_count > 0 || fl__node_status_of(node).pending > own)
        return FL__PROBE_WAITS;
    return lodging->probe;
}

static void rest(struct fl_sim_life *life)
{
    home_of(life)->work_until = fl__life_now(life) + WORK_US / (life->plan.has_releases ? 6 : 1);
}

/* Nobody waits for an answer, and all nodes that count have applied the same: all of their logs. If peace has
 * left out who leads, they may not know yet what of that is committed, and it may have answered already. */
static bool settle(struct fl_sim_life *life)
{
    fl_index applied = 0;
    if (life->work_at != FL__NEVER)
        return false;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        if (!fl__life_counts(&life->nodes[n]))
            continue;
        if (life->nodes[n].power != FL__POWER_ON || life->nodes[n].call_count > 0)
            return false;
        struct fl_node_status status = fl__node_status_of(&life->nodes[n]);
        bool is_last = status.applied == status.last && (applied == 0 || status.applied == applied);
        if (status.pending > 0 || !status.has_leader || !status.ready || !is_last)
            return false;
        applied = status.applied;
    }
    return applied > 0 && (!life->is_machine_settled || life->is_machine_settled(life->machine.context));
}

static void replace_clients(struct fl_sim_life *life)
{
    struct home *home = home_of(life);
    home->acknowledged = life->disaster.inherited.first;
    home->count = (size_t)home->acknowledged;
    life->restore_machine(life->machine.context, home->acknowledged);
}

static void judge(struct fl_sim_life *life)
{
    struct home *home = home_of(life);
    const struct fl_sim_machine *user = home->user;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        struct lodging *lodging = &home->lodgings[n];
        if (!fl__life_counts(&life->nodes[n]))
            continue;
        if (is_replaced(lodging))
            judge_loaded(lodging, fl__node_status_of(lodging->node).applied);
        judge_kept(lodging);
        if (lodging->machine.apply_batch && !life->result->failed)
            judge_between_batches(lodging);
        if (home->acknowledged > 0)
            fl__count_rule(life->result, FL__RULE_L2);
        if (lodging->applied < home->acknowledged)
            fail(lodging, FL__RULE_L2,
                 "has applied all up to entry %" PRIu64 ", and entry %" PRIu64 " was acknowledged",
                 lodging->applied, home->acknowledged);
        if (user->judge)
            user->judge(user->context, life, n, lodging->machine.state);
    }
    life->result->checks = home->checks;
}

static void strike_idle(struct fl_sim_life *life)
{
    fl__route_change_strike(life);
    fl__paused_follower_strike(life);
}

static void strike_after_verdict(struct fl_sim_life *life)
{
    fl__absent_member_strike(life);
    fl__lost_log_end_strike(life);
}

const struct fl__tenant fl__machine_tenant = {
    .begin = begin,
    .open = open_node,
    .close = close_node,
    .gone = on_gone,
    .work = work,
    .rest = rest,
    .strike_idle = strike_idle,
    .strike_after_verdict = strike_after_verdict,
    .probe = probe,
    .probe_state = probe_state,
    .check_turn = fl__repair_costs_check,
    .check_service = fl__service_check,
    .settle = settle,
    .judge = judge,
    .replace_clients = replace_clients,
    .end = end,
};

/* ------------------------------------------------------------------------------------------- for the user */

void fl_sim_fail(struct fl_sim_life *life, const char *rule, const char *text)
{
    fl_require_arguments(life, rule, text);
    if (!life->is_over)
        fl__rule_fail_by_name(life->result, rule, text);
}

void fl_sim_tell(struct fl_sim_life *life, uint32_t n, const char *text)
{
    fl_require_arguments(life, text);
    fl_require(n < life->plan.data_count, "there is no node `n`");
    fl__life_tell(&life->nodes[n], "user", false, text);
}

fl_time_us fl_sim_now(const struct fl_sim_life *life)
{
    fl_require_arguments(life);
    return fl__life_now(life);
}

struct fl_io *fl_sim_io(struct fl_sim_life *life, uint32_t n)
{
    fl_require_arguments(life);
    return n < life->plan.data_count ? life->nodes[n].io : NULL;
}
