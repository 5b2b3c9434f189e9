/* replica_machine.c - runs a replica (fairlead/replica.h) on each simulated node, with clients.
 *
 * Timers with drawn delays stand in for the replica's three threads. In some runs the applier and the saver
 * have fibers, so that a callback can take time, or wait for the node. Clients draw their time-outs, and
 * sometimes come in bursts. replica_history.h, replica_programs.h and replica_coordination.h have most of the
 * rules. This file adds three:
 *
 *   early  A call fails only at its deadline, at a stop, or after its member's removal. A read may
 *          also fail because a pack before it has, and a waiting one because its member is cut off.
 *   stuck  A member whose callbacks each return within seconds does not count as stuck.
 *   V1     In peace, calls have no deadline, and the run does not end before they have. */
#include "sim/machines/replica_machine.h"

#include "host/node/host.h"
#include "host/replication/batch.h"
#include "io/fiber.h"
#include "replica/transfer.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/replica_log.h"
#include "sim/machines/replica_plan.h"
#include "sim/nodes/fatal_entries.h"
#include "sim/nodes/harm.h"

#include <stdlib.h>

#define ACTORS (FL__SAVER + 1)
#define EXECUTABLE 1 /* Of all processes. Their programs differ in `version` or `build`. */
#define REST_US (50 * FL__MILLISECOND)
#define CALLS_MAX 200  /* Open ones of a process. */
#define WAITING_MAX 16 /* With so many waiting reads, a process only writes. */
#define DIFFERS_MAX_US (120 * FL__SECOND)

struct process;

struct run {
    struct fl__replica_history history;
    struct fl_snapshots snapshots;
    struct process *processes[FL__LIFE_NODES_MAX];
    struct fl__sessions sessions; /* For replica_log.h. It is not used after a restore. */
    struct fl__replica_plan plan;
    fl_time_us rest_until;              /* After the faults, clients come less often. */
    fl_time_us differs_since, probe_at; /* See is_settled(). */
    bool has_lasted;
    bool is_reported; /* In peace, a member has reported a difference. */
};

struct actor {
    struct fl_io_op timer;
    fl_time_us due_at;       /* FL__NEVER: it sleeps. */
    struct fl__fiber *fiber; /* NULL: it cannot wait. */
    fl_time_us busy_until;   /* No wake() lets it run earlier. */
    bool is_timer_set, is_timer_canceled, is_waiting;
};

struct process {
    struct fl__dispatcher dispatcher; /* First: the node's `state` is the address of both. */
    struct fl__actor_driver driver;
    struct fl__replica_state state;
    struct run *run;
    struct fl_io *io; /* NULL: the process stops. */
    struct actor actors[ACTORS];
    fl_time_us fix_at; /* The operator replaces its program then; 0: there is no need. */
    uint64_t told;     /* The position of the last write that has ended in peace. */
    bool is_locked;
    bool was_removed; /* It forgets that while it tries a new connection. */
};

/* --------------------------------------------------------------------------------------------- the driver */

static struct process *process_of(struct fl__actor_driver *driver)
{
    return (struct process *)(void *)((char *)driver - offsetof(struct process, driver));
}

static void lock(struct fl__actor_driver *driver)
{
    fl_assert(!process_of(driver)->is_locked);
    process_of(driver)->is_locked = true;
}

static void unlock(struct fl__actor_driver *driver)
{
    fl_assert(process_of(driver)->is_locked);
    process_of(driver)->is_locked = false;
}

static fl_time_us now(struct fl__actor_driver *driver)
{
    struct fl_io *io = process_of(driver)->io;
    return io ? io->vtable->now(io) : 0;
}

static bool has_faults(const struct run *run)
{
    return run->history.life->fault_at != FL__NEVER;
}

static void on_timer(struct fl_io_op *op);
static void submit(struct process *process, bool is_read, bool is_applier);

static void set_timer(struct process *process, struct actor *actor)
{
    actor->timer = (struct fl_io_op){.done = on_timer, .owner = process};
    actor->is_timer_set = true;
    process->io->vtable->timer(process->io, &actor->timer, actor->due_at);
}

/* The actor runs a drawn delay after `at`, unless it is due earlier. */
static void schedule(struct process *process, enum fl__actor which, fl_time_us at)
{
    struct run *run = process->run;
    struct fl__chance *chance = &run->history.chance;
    struct actor *actor = &process->actors[which];
    at = at > actor->busy_until ? at : actor->busy_until;
    if (!process->io || at >= actor->due_at)
        return;
    const fl_time_us delay_max_us = !has_faults(run) ? 100
                                    : fl__chance_is(chance, run->plan.stall_chance)
                                        ? FL__SECOND
                                        : run->plan.delay_max_us[which];
    at += fl__chance_from(chance, 1, delay_max_us);
    if (at >= actor->due_at)
        return;
    actor->due_at = at;
    if (!actor->is_timer_set) {
        set_timer(process, actor);
    } else if (!actor->is_timer_canceled) {
        actor->is_timer_canceled = true;
        process->io->vtable->cancel(process->io, &actor->timer);
    }
}

static void wake(struct fl__actor_driver *driver, enum fl__actor actor)
{
    fl_assert(!process_of(driver)->is_locked);
    process_of(driver)->state.observer.is_applier_idle &= actor != FL__APPLIER;
    schedule(process_of(driver), actor, now(driver));
}

static void note_applied(struct fl__actor_driver *driver, fl_index index,
                         const struct fl__agreement *agreement)
{
    const struct process *process = process_of(driver);
    struct fl__replica_host *host = &process->run->history.programs.hosts[process->state.member->number];
    host->reached = index > host->reached ? index : host->reached;
    fl__agreement_merge(&host->agreement, agreement);
    if (process->state.build)
        fl__releases_note_applied(&process->state, index);
}

/* On the actor's fiber. */
static void suspend(struct process *process, enum fl__actor which, fl_time_us until)
{
    fl_assert(process->io); /* A stop cancels all transfers. */
    schedule(process, which, until);
    process->actors[which].is_waiting = true;
    fl__fiber_pause(process->actors[which].fiber);
    process->actors[which].is_waiting = false;
}

static void wait_for_wake(struct fl__actor_driver *driver, enum fl__actor actor, fl_time_us until)
{
    struct process *process = process_of(driver);
    if (process->state.callback_count > 0)
        fl__mark(process->run->history.life->result, FL__MARK_LOAD_WAITED);
    unlock(driver);
    suspend(process, actor, until);
    lock(driver);
}

/* A callback of this state, or of its view, has begun. */
static void take_time(const struct fl__replica_state *state)
{
    struct process *process = state->owner;
    struct run *run = process->run;
    struct fl__chance *chance = &run->history.chance;
    const bool is_on_saver =
        state->origin && process->dispatcher.view; /* The applier checks loads on views. */
    const enum fl__actor which = is_on_saver ? FL__SAVER : FL__APPLIER;
    const fl_time_us time = fl__life_now(run->history.life);
    if (run->plan.crawl_until > 0 && has_faults(run))
        run->plan.crawl_until = time + FL__CRAWL_US;
    const bool crawls =
        time < run->plan.crawl_until && state->member->number == run->history.life->plan.victim;
    if (which == FL__APPLIER && process->dispatcher.direct.worker == FL__WORKER_ENGINE)
        return; /* The engine cannot wait. */
    if (!process->io || !(crawls || (has_faults(run) && fl__chance_is(chance, run->plan.slow_chance))))
        return;
    fl__mark(run->history.life->result, FL__MARK_CALLBACK_SLOW);
    const fl_time_us until =
        now(&process->driver) + fl__chance_octave(chance, crawls ? FL__SECOND : 100, 2 * FL__SECOND);
    process->actors[which].busy_until = until;
    while (process->io && now(&process->driver) < until)
        suspend(process, which, until);
}

/* Cuts off a follower whose packs the leader has appended. A snapshot may then bring their results. */
static void maybe_isolate(struct process *process)
{
    struct run *run = process->run;
    struct fl_sim_life *life = run->history.life;
    const struct fl__life_node *member = process->state.member;
    const int leader =
        run->plan.may_isolate && has_faults(run) && life->is_founded ? fl__life_leader(life) : -1;
    const struct fl__pack *pack = process->dispatcher.outbox.writes.first;
    if (leader < 0 || (uint32_t)leader == member->number || !member->node || !pack || !pack->is_sent)
        return;
    const struct fl_node *node = life->nodes[leader].node;
    const struct fl__entry *last = fl__cache_get(node->cache, node->status.last, node->status.term);
    if (!last || last->origin != process->dispatcher.self || member->node->status.last >= last->index)
        return;
    run->plan.may_isolate = false;
    fl__harm_isolate(life, member->number);
    for (uint32_t k = 0; k < life->plan.count; k++) /* A cut link only delays what it holds. */
        (void)fl__memory_reset_one(member->io, 0);
}

/* A leader that is short of room refuses one pack, and takes the later ones. Real faults do that too
 * rarely. */
static fl_time_us turn_and_lose_a_pack(struct process *process)
{
    struct fl__outbox *outbox = &process->dispatcher.outbox;
    struct fl__attempt attempt;
    const bool is_lost = fl__outbox_next_attempt(outbox, now(&process->driver), &attempt);
    const struct fl__pack *last = outbox->writes.last;
    if (is_lost && last && last->is_sealed) /* Something is to overtake it. */
        submit(process, false, false);
    const fl_time_us idle_us = fl__dispatcher_turn(&process->dispatcher);
    if (!is_lost)
        return idle_us;
    const struct fl_machine machine = fl__dispatcher_machine(&process->dispatcher);
    machine.answer(machine.state, attempt.request,
                   fl__chance_is(&process->run->history.chance, 500) ? FL_EUNAVAILABLE : FL_EUNKNOWN);
    return idle_us;
}

/* After a while, the operator restarts the member with another program. */
static void maybe_fix(struct process *process)
{
    struct fl__replica_programs *programs = &process->run->history.programs;
    struct fl__life_node *member = process->state.member;
    const struct fl__replica_program *program = &process->state.program;
    const fl_time_us time = now(&process->driver);
    if (process->fix_at == 0)
        process->fix_at = time + fl__chance_octave(&programs->chance, 10, 2000) * FL__MILLISECOND;
    if (time < process->fix_at) {
        schedule(process, FL__ENGINE, process->fix_at);
        return;
    }
    fl__life_tell(member, "user", false, "gets a new program");
    programs->hosts[member->number].needs_fix =
        program->is_faulty || program->version < FL__PROGRAM_VERSION_MAX;
    member->is_killed = true;
    fl__memory_crash(member->io);
}

/* The operator has a member that has stopped try again, copy another member's state, or accept its results.
 * In some runs a member whose pack has failed is left to try again by itself. */
static void maybe_resume(struct process *process)
{
    struct run *run = process->run;
    struct fl__chance *chance = &run->history.chance;
    struct fl_node *node = process->dispatcher.node;
    const bool differs = node->machine_report.has_stopped;
    if (!differs && !run->plan.resumes_packs)
        return;
    const bool is_wrong = process->state.program.taint != FL__TAINT_NONE;
    const enum fl_skip how = fl__chance_is(chance, differs && is_wrong ? 900 : 300) ? FL_SKIP_COPY
                             : differs                                              ? FL_SKIP_ACCEPT
                                                                                    : FL_SKIP_RETRY;
    if (fl__chance_is(chance, 200) && fl__releases_skip(&run->history, node, node->fatal.halt.index, how))
        fl__life_tell(process->state.member, "user", true, "is asked to get past an entry");
    schedule(process, FL__ENGINE, now(&process->driver) + REST_US);
}

static void look_after(struct process *process)
{
    struct run *run = process->run;
    struct fl_sim_life *life = run->history.life;
    const struct fl__replica_program *program = &process->state.program;
    const struct fl_node *node = process->dispatcher.node;
    if (!node || !process->state.member->node)
        return;
    fl__releases_check(&process->state);
    const struct fl__machine_report *report = &node->machine_report;
    const bool has_stopped = fl__machine_state_is_ruined(&node->machine_state) && node->fatal.halt.index != 0;
    const char *alarm =
        fl__replica_program_find_alarm(&run->history.programs, program, process->state.member);
    if (alarm)
        fl__replica_state_fail(&process->state, FL__RULE_ALARM, alarm);
    if (fl__life_now(life) < run->plan.crawl_until)
        fl__count_rule(life->result, FL__RULE_STUCK);
    if (has_stopped)
        fl__mark(life->result, report->has_stopped ? FL__MARK_REPLAY_STOPPED : FL__MARK_PACK_FAILED);
    if (report->is_in_doubt)
        fl__mark(life->result, FL__MARK_RESULTS_IN_DOUBT);
    if (node->snapshots.mismatch.is_harmless)
        fl__mark(life->result, FL__MARK_RESULTS_HARMLESS);
    run->is_reported |= life->is_peace && report->differs != 0;
    const bool is_passing = program->is_passing && has_faults(run) && run->history.position_count > 1;
    if (process->fix_at != 0 || is_passing || program->is_too_old ||
        (report->has_stopped && program->is_faulty))
        maybe_fix(process);
    else if (has_stopped)
        maybe_resume(process);
}

/* As with fl_member_open(), a node that joins runs for a while before its replica may use it. */
static void start_if_added(struct process *process)
{
    struct fl_node *node = process->dispatcher.opened;
    if (process->state.member->joins && !fl__roster_find(&node->roster, node->identity.incarnation))
        schedule(process, FL__ENGINE, now(&process->driver) + REST_US);
    else
        fl__dispatcher_start(&process->dispatcher, node);
}

static void run_engine(struct process *process)
{
    struct run *run = process->run;
    if (process->dispatcher.opened && !process->dispatcher.node)
        start_if_added(process);
    if (process->dispatcher.node)
        process->dispatcher.node->options.request_timeout_us =
            has_faults(run) ? run->plan.request_timeout_us : run->history.life->plan.request_timeout_us;
    if (fl__direct_may_work(&process->dispatcher)) {
        const bool was_idle = process->state.observer.is_applier_idle;
        fl__coordination_begin_work(&process->state);
        process->state.observer.is_applier_idle = was_idle;
        fl__mark(run->history.life->result, FL__MARK_CALLBACK_DIRECT);
    }
    const fl_time_us idle_us = has_faults(run) && fl__chance_is(&run->history.chance, run->plan.loss_chance)
                                   ? turn_and_lose_a_pack(process)
                                   : fl__dispatcher_turn(&process->dispatcher);
    fl__coordination_check_process(&process->state);
    process->was_removed |= process->dispatcher.outbox.is_removed;
    if (idle_us != UINT64_MAX)
        schedule(process, FL__ENGINE, now(&process->driver) + idle_us);
    if (process->dispatcher.outbox.writes.sent_count == FL__PACK_WINDOW)
        fl__mark(run->history.life->result, FL__MARK_PACK_WINDOW_FULL);
    if (process->dispatcher.outbox.is_gathering)
        fl__mark(run->history.life->result, FL__MARK_CALLERS_GATHERED);
    if (process->dispatcher.node && fl__batch_deadline(process->dispatcher.node) != UINT64_MAX)
        fl__mark(run->history.life->result, FL__MARK_FOLLOWER_RESTED);
}

/* One step of the applier or the saver. False: it had no work. */
static bool step(struct process *process, enum fl__actor actor)
{
    if (actor == FL__APPLIER)
        fl__coordination_begin_work(&process->state);
    lock(&process->driver);
    const bool has_worked = actor == FL__APPLIER ? fl__dispatcher_work(&process->dispatcher)
                                                 : fl__transfer_save_view(&process->dispatcher);
    unlock(&process->driver);
    return has_worked;
}

static void run_saver(void *context)
{
    (void)step(context, FL__SAVER);
}

static void run_applier(void *context)
{
    struct process *process = context;
    bool has_worked = step(process, FL__APPLIER);
    while (has_worked && fl__chance_is(&process->run->history.chance, 750))
        has_worked = step(process, FL__APPLIER);
    process->state.observer.is_applier_idle = !has_worked;
    fl__coordination_check_process(&process->state);
    schedule(process, FL__APPLIER, has_worked ? now(&process->driver) : process->dispatcher.outbox.deadline);
}

static void run_actor(struct process *process, struct actor *actor, void (*function)(void *process))
{
    if (actor->is_waiting)
        fl__fiber_resume(actor->fiber);
    else if (actor->fiber)
        fl__fiber_run(actor->fiber, function, process);
    else
        function(process);
}

static void on_timer(struct fl_io_op *op)
{
    struct process *process = op->owner;
    struct actor *actor = (struct actor *)op;
    actor->is_timer_set = false;
    if (process->state.member->power == FL__POWER_DYING)
        return; /* stop() does the rest. */
    if (actor->is_timer_canceled) {
        actor->is_timer_canceled = false;
        set_timer(process, actor);
        return;
    }
    actor->due_at = FL__NEVER;
    for (uint32_t n = 0; process->run->plan.may_isolate && n < process->run->history.life->plan.data_count;
         n++)
        if (process->run->history.life->nodes[n].power == FL__POWER_ON)
            maybe_isolate(process->run->processes[n]);
    if (actor == &process->actors[FL__ENGINE])
        run_engine(process);
    else
        run_actor(process, actor, actor == &process->actors[FL__APPLIER] ? run_applier : run_saver);
    look_after(process);
}

/* ------------------------------------------------------------------------------------------------ clients */

static bool is_removed(const struct process *process)
{
    const struct fl__dispatcher *dispatcher = &process->dispatcher;
    return process->run->history.life->membership.every > 0 &&
           (dispatcher->outbox.is_removed || process->was_removed ||
            !fl__sessions_find(&dispatcher->sessions, dispatcher->self));
}

static void on_done(void *context, int outcome, const void *result, size_t size)
{
    struct fl__replica_call *call = context;
    struct process *process = call->owner;
    struct run *run = process->run;
    struct fl_sim_life *life = run->history.life;
    fl_assert(!process->is_locked);
    fl__releases_check(&process->state);
    const bool is_cut_off = fl__coordination_end_call(&process->state, call, outcome);
    fl__replica_call_end(&process->state, call, outcome, (struct fl_io_buffer){result, size});
    if (outcome == FL_OK && !call->is_read && call->is_of_peace)
        process->told = call->position;
    if (outcome != FL_OK)
        fl__count_rule(life->result, FL__RULE_EARLY);
    if (outcome == FL_EREFUSED && life->fatal_entries)
        fl__mark(life->result, FL__MARK_PACK_SKIPPED);
    else if (outcome != FL_OK && outcome != FL_ENORESULT && process->io &&
             now(&process->driver) < call->deadline && !is_removed(process) && !is_cut_off &&
             !(call->is_read && process->state.is_ruined))
        fl__replica_state_fail(&process->state, FL__RULE_EARLY, "a call fails before its deadline");
    if (process->dispatcher.is_in_done && has_faults(run) && fl__chance_is(&run->history.chance, 100))
        submit(process, fl__chance_is(&run->history.chance, 300), true);
}

/* With lasting faults, a call must end as soon as a request to the node would. */
static fl_time_us draw_deadline(struct process *process)
{
    struct run *run = process->run;
    struct fl__chance *chance = &run->history.chance;
    const struct fl_sim_life *life = run->history.life;
    const fl_time_us time = now(&process->driver);
    if (has_faults(run) && fl__chance_is(chance, run->plan.hurry_chance))
        return time + fl__chance_octave(chance, 100, life->plan.request_timeout_us);
    run->has_lasted |= life->lasting.is_active;
    if (life->options->lasting_faults && (!run->has_lasted || life->lasting.is_active))
        return time + life->plan.request_timeout_us;
    return life->is_peace || fl__chance_is(chance, 100) ? UINT64_MAX : time + 10 * FL__SECOND;
}

static void submit(struct process *process, bool is_read, bool is_applier)
{
    struct run *run = process->run;
    struct fl__chance *chance = &run->history.chance;
    struct fl_output out = {.size_max = FL_REPLICA_COMMAND_MAX};
    size_t padding_size = run->history.life->padding_size;
    if (has_faults(run) && fl__chance_is(chance, 50))
        padding_size = (size_t)fl__chance_octave(chance, 1, run->plan.padding_max);
    if (!has_faults(run) && process->state.observer.waiting_count > 0) /* Waits may fill a small queue. */
        process->dispatcher.outbox.size_max = UINT64_MAX;
    is_read &= process->state.observer.waiting_count < WAITING_MAX;
    struct fl__replica_call *call = fl__replica_call_begin(&process->state, is_read, padding_size, &out);
    const enum fl__call_kind kind =
        is_read ? fl__coordination_draw_read(&run->history, call) : FL__WRITE_CALL;
    call->owner = process;
    call->is_of_peace = run->history.life->is_peace;
    call->deadline = draw_deadline(process);
    const int result = fl__dispatcher_call(
        &process->dispatcher, kind, out.bytes.data, out.bytes.size,
        (struct fl__open_call){.done = on_done, .context = call, .deadline = call->deadline}, is_applier);
    fl__buffer_release(&out.bytes);
    call->is_accepted = result == FL_OK;
    if (call->is_accepted)
        process->state.member->call_count++;
    else
        fl__replica_call_end(&process->state, call, result, (struct fl_io_buffer){0});
}

/* The commands of a burst share a pack, or the engine runs between them, so that each gets its own. */
static void work(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, uint64_t random)
{
    struct run *run = context;
    struct process *process = run->processes[n];
    struct fl__chance *chance = &run->history.chance;
    (void)node;
    if (life->nodes[n].call_count >= CALLS_MAX ||
        (fl__life_now(life) < run->rest_until && !life->lasting.is_active))
        return;
    if (!has_faults(run))
        run->rest_until = fl__life_now(life) + REST_US;
    submit(process, random % 3 == 0 && life->padding_size == 0, false);
    if (!has_faults(run) || !fl__chance_is(chance, run->plan.burst_chance))
        return;
    const uint32_t turn_chance = (uint32_t)fl__chance_below(chance, 3) * 500;
    for (uint64_t left = fl__chance_octave(chance, 4, (uint64_t)2 * FL__PACK_WINDOW); left > 0; left--) {
        if (fl__chance_is(chance, turn_chance))
            run_engine(process);
        submit(process, false, false);
    }
}

/* ------------------------------------------------------------------------------------------------ batches */

/* The replica sees a fatal entry as one of an unknown format. It fails the batch, until an operator acts. */
static void on_batch(void *state, struct fl_batch *batch)
{
    struct process *process = state;
    struct fl_sim_life *life = process->run->history.life;
    const struct fl_machine machine = fl__dispatcher_machine(&process->dispatcher);
    for (uint32_t place = 0; life->fatal_entries && place < batch->count; place++) {
        struct fl_entry *entry = (struct fl_entry *)(uintptr_t)&batch->entries[place];
        const size_t size = entry->size;
        if (!fl__coordination_may_be_fatal(&process->run->history, entry) ||
            !fl__fatal_entries_is_fatal(life, entry))
            continue;
        entry->size = 0;
        machine.apply_batch(state, batch);
        entry->size = size;
        return;
    }
    struct fl__replica_programs *programs = &process->run->history.programs;
    programs->lacks_informant |=
        programs->is_spoiled &&
        fl__batch_node(batch)->applier.applied > programs->hosts[process->state.member->number].reached;
    fl__replica_log_follow(&process->run->sessions, &process->run->history, batch);
    machine.apply_batch(state, batch);
}

/* ---------------------------------------------------------------------------------------------- processes */

static void on_event(void *state, const struct fl_node_event *event)
{
    struct process *process = state;
    const struct fl_node *node = process->dispatcher.node;
    if (event->kind == FL_NODE_DIVERGED)
        fl__releases_check(&process->state);
    if (event->kind == FL_NODE_DAMAGED && process->run->plan.crawl_until > 0 && node &&
        node->applier.stuck[0] && node->fatal.halt.index == 0)
        fl__replica_state_fail(&process->state, FL__RULE_STUCK, node->applier.stuck);
    if (event->kind == FL_NODE_OUTVOTED)
        fl__mark(process->run->history.life->result, FL__MARK_REPLICA_OUTVOTED);
    if (event->kind == FL_NODE_DIVERGED && !process->run->history.programs.is_spoiled)
        fl__replica_state_fail(&process->state, FL__RULE_STATE,
                               "the members' snapshots have different checksums");
}

static void on_line(void *context, int level, const char *line)
{
    fl__life_tell(context, "log", level > FL_LOG_INFO, line);
}

/* The node asks again a millisecond later, as if it had a large snapshot to read. */
static int load_slowly(void *state, const void *data, size_t size)
{
    struct process *process = state;
    if (data && has_faults(process->run) && fl__chance_is(&process->run->history.chance, 900))
        return FL_EBUSY;
    return fl__transfer_functions(&process->dispatcher).load(state, data, size);
}

static void give_fibers(struct process *process)
{
    process->driver.wait = wait_for_wake;
    for (int actor = FL__APPLIER; actor < ACTORS; actor++)
        if (!(process->actors[actor].fiber = fl__fiber_create(false)))
            fl_panic(__FILE__, __LINE__, "out of memory");
}

static void start(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct run *run = context;
    struct fl_error_report report;
    if (!run)
        return;
    struct process *process = run->processes[n] = fl__memory_take(sizeof *process);
    struct fl_application application = run->history.wrapper;
    process->driver = (struct fl__actor_driver){
        .lock = lock, .unlock = unlock, .now = now, .wake = wake, .applied = note_applied};
    process->run = run;
    process->io = life->nodes[n].io;
    for (int actor = 0; actor < ACTORS; actor++)
        process->actors[actor].due_at = FL__NEVER;
    if (run->plan.has_fibers)
        give_fibers(process);
    fl__replica_state_init(&process->state, &run->history, n);
    process->state.owner = process;
    process->state.observer.dispatcher = &process->dispatcher;
    process->state.program =
        fl__replica_programs_start(&run->history.programs, &life->nodes[n], run->history.position_count == 1);
    if (life->plan.has_releases) {
        fl__releases_start(&process->state);
        application.checksum_format = process->state.build->layout;
    }
    application.version += process->state.program.version;
    application.state = &process->state;
    application.never_blocks = run->plan.has_promises && fl__chance_is(&run->plan.promises, 800);
    if (fl__dispatcher_init(&process->dispatcher, &process->driver, &application,
                            (struct fl__logger){on_line, &life->nodes[n]}, run->plan.queue_size_max,
                            &report) != FL_OK)
        fl__replica_state_fail(&process->state, FL__RULE_SNAPSHOT, report.text);
    process->state.may_fail = true;
    run->snapshots = fl__transfer_functions(&process->dispatcher);
    if (run->plan.has_fibers)
        run->snapshots.load = load_slowly;
    *machine = fl__dispatcher_machine(&process->dispatcher);
    machine->apply_batch = on_batch;
    machine->event = on_event;
}

static void fill_options(void *state, struct fl_node_options *options)
{
    struct process *process = state;
    if (process->state.build)
        fl__releases_fill_options(&process->state, &process->dispatcher, options);
    else
        fl__dispatcher_set_build(&process->dispatcher, &(struct fl_replica_options){0}, options);
    fl__load_check_name_program(&process->dispatcher, EXECUTABLE);
}

static void opened(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, void *state)
{
    struct run *run = context;
    struct process *process = state;
    struct fl__replica_host *host = &run->history.programs.hosts[n];
    /* Changes of the crash file are not synced, and may be lost. The rule `alarm` needs it once a state is
     * wrong. */
    if (host->id != node->identity.incarnation ||
        (!run->history.programs.is_spoiled && fl__chance_is(&run->history.chance, 50)))
        host->agreement = (struct fl__agreement){0};
    host->id = node->identity.incarnation;
    node->fatal.crashes->agreement = host->agreement;
    process->state.program.checked = fl__replica_history_find_recorded(
        &run->history, run->history.position_count - 1, host->agreement.agreed);
    if (life->membership.replaces_victim &&
        life->nodes[n].joins) /* It is a member long before it has a session. */
        process->actors[FL__ENGINE].busy_until = now(&process->driver) + 3 * FL__SECOND;
    fl__coordination_open(&process->state, node);
    if (process->state.build)
        fl__releases_open(&process->state);
    fl__dispatcher_note_opened(&process->dispatcher, node);
    start_if_added(process);
}

/* A process that dies ends as a replica that stops, so each of its calls gets an outcome to check. */
static void stop(void *context, uint32_t n, void *state)
{
    struct process *process = state;
    (void)context, (void)n;
    if (!process)
        return;
    process->io = NULL;
    fl__dispatcher_close(&process->dispatcher, FL_ESTOPPED);
    fl__transfer_cancel_load(&process->dispatcher);
    for (struct actor *actor = process->actors; actor < process->actors + ACTORS; actor++) {
        if (actor->is_waiting)
            fl__fiber_resume(actor->fiber);
        fl__fiber_destroy(actor->fiber);
    }
    while (step(process, FL__APPLIER) || step(process, FL__SAVER))
        continue;
    if (process->state.member->call_count > 0 || process->dispatcher.outbox.size > 0)
        fl__replica_state_fail(&process->state, FL__RULE_DONE,
                               "the replica has stopped, and a call has not ended");
    fl__dispatcher_release(&process->dispatcher);
    if (process->state.build)
        fl__releases_stop(&process->state);
    fl__replica_state_release(&process->state);
    free(process);
}

/* While states differ, clients go on writing. The operator asks for a comparison only after a report, or if
 * results cannot give one. */
static bool is_settled(void *context)
{
    struct run *run = context;
    struct fl_sim_life *life = run->history.life;
    struct fl__replica_programs *programs = &run->history.programs;
    const fl_time_us time = fl__life_now(life);
    uint32_t wrong_count = 0;
    bool may_ask = run->is_reported || programs->hides_flaw;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        if (!fl__life_counts(&life->nodes[n]))
            continue;
        const struct fl_node *node = life->nodes[n].node;
        if (run->processes[n]->fix_at != 0 || node->machine_report.is_in_doubt ||
            fl__outbox_owes_record(&run->processes[n]->dispatcher.outbox))
            return false;
        if (time < run->plan.crawl_until || !fl__coordination_is_settled(&run->processes[n]->state))
            return false;
        wrong_count += run->processes[n]->state.program.taint == FL__TAINT_WRONG;
        may_ask |= node->snapshots.mismatch.is_harmless;
    }
    const bool can_decide =
        programs->is_compared && !programs->has_versions && 2 * wrong_count != life->plan.data_count;
    const bool is_undecidable = wrong_count == life->plan.data_count || (may_ask && !can_decide);
    if (wrong_count > 0 && fl__exempt_if(life->result, FL__EXEMPT_NO_MAJORITY_STATE, is_undecidable))
        return true;
    if (programs->is_spoiled && !life->plan.has_releases) /* A state is wrong, or has been. */
        fl__count_rule(life->result, FL__RULE_SILENT);
    if (wrong_count == 0)
        return true;
    if (run->differs_since == 0)
        run->differs_since = time;
    if (time - run->differs_since > DIFFERS_MAX_US)
        fl__life_fail(life, FL__RULE_SILENT,
                      may_ask ? "silent: a majority does not replace a state that differs"
                              : "silent: states differ, and no member reports it");
    if (time < run->probe_at)
        return false;
    run->probe_at = time + FL__SECOND;
    struct process *process = run->processes[fl__chance_below(&programs->chance, life->plan.data_count)];
    submit(process, false, false);
    if (may_ask && fl_node_ask_snapshot(process->dispatcher.opened) == FL_OK)
        fl__life_tell(process->state.member, "user", true, "is asked to compare its state");
    return false;
}

static void judge(void *context, struct fl_sim_life *life, uint32_t n, const void *state)
{
    const struct process *process = state;
    (void)context, (void)life, (void)n;
    fl__replica_state_check_final(&process->state, process->told);
}

/* ------------------------------------------------------------------------------------------------ the run */

static void end(void *context)
{
    struct run *run = context;
    fl__replica_history_release(&run->history);
    fl__sessions_clear(&run->sessions);
    free(run);
}

/* A backup is restored. */
static void go_back(void *context, fl_index index)
{
    struct run *run = context;
    fl__mark(run->history.life->result, FL__MARK_REPLICA_RESTORED);
    fl__replica_history_truncate(&run->history, index);
    fl__sessions_clear(&run->sessions);
    run->sessions.applied = index; /* The simulator follows the new cluster's log from here on. */
    if (run->history.life->plan.has_releases)
        fl__releases_restore(&run->history);
}

static void deploy(void *context)
{
    struct run *run = context;
    fl__releases_act(&run->history);
}

/* The life has a copy of the machine, which gets this run as its context. */
static void begin(void *context, struct fl_sim_life *life)
{
    life->machine.context = NULL;
    if (!fl__replica_history_accepts(life, context))
        return;
    struct run *run = life->machine.context = fl__memory_take(sizeof *run);
    life->machine.snapshots = &run->snapshots;
    life->end_machine = end;
    life->restore_machine = go_back;
    life->is_machine_settled = is_settled;
    life->fill_machine_options = fill_options;
    life->deploy = deploy;
    life->replaces_outvoted = true;
    fl__replica_history_init(&run->history, life, context);
    fl__replica_plan_draw(&run->plan, &run->history);
    fl__deadlines_draw(&run->history);
    if (run->plan.has_fibers)
        run->history.take_time = take_time;
}

void fl_sim_replica_machine(struct fl_sim_machine *machine, const struct fl_sim_replica *replica)
{
    static const struct fl_snapshots until_begin; /* Tells the plan that the machine has snapshots. */
    fl_require_arguments(machine, replica);
    *machine = (struct fl_sim_machine){.context = (void *)(uintptr_t)replica,
                                       .begin = begin,
                                       .start = start,
                                       .opened = opened,
                                       .work = work,
                                       .stop = stop,
                                       .judge = judge,
                                       .snapshots = &until_begin};
}

bool fl__is_replica_machine(const struct fl_sim_machine *machine)
{
    return machine->start == start;
}
