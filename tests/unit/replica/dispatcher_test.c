/* dispatcher_test.c - snapshots, wake-ups and suspensions of a dispatcher. The test is its driver and its
 * node, on one thread. */
#include "host/node/host.h"
#include "host/replication/batch.h"
#include "replica/delivery.h"
#include "replica/supervisor.h"
#include "replica/transfer.h"
#include "support/test.h"

#include <string.h>

#define SELF 7
#define OPEN 1 /* No outcome yet. */
#define SECOND ((fl_time_us)1000000)

static struct world {
    struct fl__dispatcher dispatcher;
    struct fl_node node; /* Only for its clock and its report. */
    struct fl_snapshots snapshots;
    struct fl__buffer snapshot;
    bool is_locked, refuses_load;
    void (*on_wait)(void), (*after_load)(void);
    int applier_wakes, view_count, outcome;
    uint8_t state;
    uint64_t query_time_us;
} world;

/* --------------------------------------------------------------------------------------------- the driver */

static void lock(struct fl__actor_driver *driver)
{
    (void)driver;
    assert_false(world.is_locked);
    world.is_locked = true;
}

static void unlock(struct fl__actor_driver *driver)
{
    (void)driver;
    assert_true(world.is_locked);
    world.is_locked = false;
}

static fl_time_us now(struct fl__actor_driver *driver)
{
    (void)driver;
    return world.node.now;
}

static void wake(struct fl__actor_driver *driver, enum fl__actor actor)
{
    (void)driver;
    world.applier_wakes += actor == FL__APPLIER;
}

static void wait_for_node(struct fl__actor_driver *driver, enum fl__actor actor, fl_time_us until)
{
    (void)actor, (void)until;
    unlock(driver);
    world.on_wait();
    lock(driver);
}

static struct fl__actor_driver driver = {
    .lock = lock, .unlock = unlock, .now = now, .wake = wake, .wait = wait_for_node};

static void run_applier(void)
{
    lock(&driver);
    while (fl__dispatcher_work(&world.dispatcher))
        continue;
    unlock(&driver);
}

/* ---------------------------------------------------------------------------------------- the application */

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state, (void)command, (void)result;
}

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)state, (void)data, (void)size, (void)result;
}

static bool save(void *state, struct fl_output *out)
{
    return fl_output_write(out, state, 1);
}

static bool load(void *state, struct fl_input *in)
{
    const bool is_read = fl_input_read(in, state, 1) == 1;
    if (world.after_load)
        world.after_load();
    return is_read && !world.refuses_load;
}

static void *take_view(void *state)
{
    world.view_count++;
    return state;
}

static const struct fl_application application = {
    .name = "byte", .state = &world.state, .apply = apply, .query = query, .save = save, .load = load};

/* ----------------------------------------------------------------------------------------------- the node */

static void begin(void)
{
    memset(&world, 0, sizeof world);
    assert_int_equal(fl__dispatcher_init(&world.dispatcher, &driver, &application, (struct fl__logger){0}, 0,
                                         &(struct fl_error_report){0}),
                     FL_OK);
    world.dispatcher.node = world.dispatcher.opened = &world.node;
    world.node.fatal.crashes = &world.node.fatal.own;
    world.dispatcher.self = SELF;
    world.dispatcher.outbox.node_error = FL_OK;
    world.snapshots = fl__transfer_functions(&world.dispatcher);
}

static void end(void)
{
    fl__dispatcher_close(&world.dispatcher, FL_ESTOPPED);
    fl__transfer_cancel_load(&world.dispatcher);
    run_applier();
    fl__dispatcher_release(&world.dispatcher);
    fl__buffer_release(&world.snapshot);
}

static void done(void *context, int outcome, const void *result, size_t size)
{
    (void)context, (void)result, (void)size;
    world.outcome = outcome;
}

static void call(fl_time_us deadline)
{
    const struct fl__open_call call = {.done = done, .deadline = deadline};
    world.outcome = OPEN;
    assert_int_equal(fl__dispatcher_call(&world.dispatcher, false, "+", 1, call, false), FL_OK);
}

/* Fills world.snapshot. Returns 0, or the error. */
static int64_t take_snapshot(void)
{
    uint8_t bytes[64];
    int64_t size;
    void *picture = world.snapshots.take(&world.dispatcher);
    run_applier();
    world.snapshot.size = 0;
    while ((size = world.snapshots.read(&world.dispatcher, picture, bytes, sizeof bytes)) > 0)
        fl__buffer_put(&world.snapshot, bytes, (size_t)size);
    world.snapshots.release(&world.dispatcher, picture);
    return size;
}

static int give(size_t from, size_t size)
{
    return world.snapshots.load(&world.dispatcher, world.snapshot.data + from, size);
}

static int load_snapshot(void)
{
    assert_int_equal(give(0, world.snapshot.size), FL_OK);
    assert_int_equal(give(0, 0), FL_EBUSY);
    run_applier();
    return give(0, 0);
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_an_application_without_load_is_refused)
{
    struct fl_application without = application;
    struct fl_error_report report = {0};
    memset(&world, 0, sizeof world);
    without.load = NULL;
    assert_int_equal(
        fl__dispatcher_init(&world.dispatcher, &driver, &without, (struct fl__logger){0}, 0, &report),
        FL_EINVAL);
    assert_non_null(strstr(report.text, "has no load()"));
}

TEST(test_a_call_wakes_the_applier_only_if_its_deadline_is_the_earliest)
{
    begin();
    call(200);
    call(300);
    assert_int_equal(world.applier_wakes, 1);
    call(100);
    assert_int_equal(world.applier_wakes, 2);
    end();
}

TEST(test_a_second_snapshot_is_loaded_like_the_first)
{
    begin();
    for (uint8_t value = 1; value <= 2; value++) {
        world.state = value;
        assert_int_equal(take_snapshot(), 0);
        world.state = 0;
        assert_int_equal(load_snapshot(), FL_OK);
        assert_int_equal(world.state, value);
    }
    end();
}

/* The entry reaches the table without any delivery, as on another member. */
static void apply_next_attempt(fl_index index)
{
    struct fl__dispatcher *dispatcher = &world.dispatcher;
    struct fl__attempt attempt;
    assert_true(fl__outbox_next_attempt(&dispatcher->outbox, SECOND, &attempt));
    const struct fl_entry entry = {
        .index = index, .origin = SELF, .data = attempt.data, .size = attempt.size};
    fl__sessions_apply(&dispatcher->sessions, &application, &entry,
                       (struct fl_io_buffer){attempt.data, attempt.size}, SELF + 1);
    assert_null(fl__outbox_answer(&dispatcher->outbox, attempt.request, FL_EUNKNOWN, 0));
}

TEST(test_a_call_gets_its_result_only_from_a_snapshot_that_has_loaded)
{
    begin();
    apply_next_attempt(1);
    fl__delivery_end_applied(&world.dispatcher);
    call(SECOND);
    apply_next_attempt(2);
    assert_int_equal(take_snapshot(), 0);
    world.refuses_load = true;
    assert_int_equal(load_snapshot(), FL_ECANCELED);
    assert_int_equal(world.outcome, OPEN);
    world.refuses_load = false;
    assert_int_equal(load_snapshot(), FL_OK);
    assert_int_equal(world.outcome, FL_OK);
    end();
}

TEST(test_writes_share_a_pack_while_no_follower_could_take_it)
{
    struct fl__outbox *outbox = &world.dispatcher.outbox;
    struct fl__attempt first, second;
    begin();
    apply_next_attempt(1);
    fl__delivery_end_applied(&world.dispatcher);
    outbox->writes.is_probing = false;
    outbox->is_batching = true;
    call(SECOND);
    assert_true(fl__outbox_next_attempt(outbox, SECOND, &first)); /* No answer would end its wait. */
    for (int k = 0; k < 3; k++) {
        call(SECOND);
        assert_false(fl__outbox_next_attempt(outbox, SECOND, &second));
    }
    assert_false(fl__outbox_is_stalled(outbox));
    outbox->is_batching = false;
    assert_true(fl__outbox_next_attempt(outbox, SECOND, &second));
    assert_int_equal(outbox->writes.last->open_count, 3);
    assert_null(fl__outbox_answer(outbox, first.request, FL_EUNKNOWN, 0));
    assert_null(fl__outbox_answer(outbox, second.request, FL_EUNKNOWN, 0));
    end();
}

static void note_time(void *state, struct fl_pack *pack)
{
    (void)state;
    for (const struct fl_command *command; (command = fl_pack_next(pack));) {
        world.query_time_us = command->time_us;
        fl_pack_add_result(pack, "", 0);
    }
}

TEST(test_the_clock_of_a_query_is_not_behind_a_snapshot)
{
    static uint64_t no_reads[512]; /* Zeroed, and larger than the node's private struct. */
    struct fl__dispatcher *dispatcher = &world.dispatcher;
    struct fl__attempt attempt;
    begin();
    world.node.reads = (struct fl__reads *)no_reads;
    dispatcher->application.query_pack = note_time;
    const struct fl__open_call read = {.done = done, .deadline = UINT64_MAX};
    assert_int_equal(fl__dispatcher_call(dispatcher, FL__READ_CALL, "?", 1, read, false), FL_OK);
    assert_true(fl__outbox_next_attempt(&dispatcher->outbox, 0, &attempt));
    attempt.request->time_us = SECOND;
    world.node.applier.time_us = 2 * SECOND; /* That of the snapshot. */
    fl__dispatcher_machine(dispatcher).answer(dispatcher, attempt.request, FL_OK);
    run_applier();
    assert_int_equal(world.query_time_us, 2 * SECOND);
    end();
}

/* The voters have restarted with a slow wall clock, and this member has not. */
TEST(test_a_query_has_the_time_and_the_date_of_one_leader)
{
    struct fl__queries *queries = &world.dispatcher.queries;
    const struct fl_entry first = {.index = 1, .term = 1, .time_us = 10, .wall_us = 100},
                          second = {.index = 2, .term = 1, .time_us = 11, .wall_us = 101},
                          third = {.index = 3, .term = 2, .time_us = 12, .wall_us = 121};
    begin();
    fl__queries_note_applied(&world.dispatcher, &first);
    queries->time_us = 30; /* From a read. */
    fl__queries_note_applied(&world.dispatcher, &second);
    assert_int_equal(queries->time_us, 30);
    fl__queries_note_applied(&world.dispatcher, &third);
    fl__queries_note_applied(&world.dispatcher, &second); /* The node lags behind the applier. */
    assert_int_equal(queries->time_us, third.time_us);
    assert_int_equal(queries->wall_offset_us, third.wall_us - third.time_us);
    end();
}

static void change_state(struct fl__dispatcher *dispatcher, void *owner)
{
    (void)owner;
    dispatcher->queries.has_changed = true;
}

static void submit_from_done(struct fl__dispatcher *dispatcher, void *owner)
{
    (void)owner;
    const struct fl__open_call write = {.done = done, .deadline = SECOND};
    assert_int_equal(fl__dispatcher_call(dispatcher, FL__WRITE_CALL, "+", 1, write, true), FL_OK);
}

static void start_applier_meanwhile(struct fl__dispatcher *dispatcher, void *owner)
{
    (void)dispatcher, (void)owner;
    run_applier();
}

/* The engine runs the task. */
static int count_applier_wakes(void (*run)(struct fl__dispatcher *dispatcher, void *owner))
{
    struct fl__applier_task task = {.run = run, .cost = 1};
    run_applier();
    world.applier_wakes = 0;
    lock(&driver);
    fl__dispatcher_push(&world.dispatcher, &task, false);
    fl__direct_work(&world.dispatcher);
    unlock(&driver);
    assert_null(world.dispatcher.first_task);
    return world.applier_wakes;
}

TEST(test_the_engine_wakes_the_applier_only_for_work_that_its_task_leaves)
{
    begin();
    world.dispatcher.application.never_blocks = world.dispatcher.queries.is_visible = true;
    assert_int_equal(count_applier_wakes(change_state), 0);
    assert_int_equal(count_applier_wakes(start_applier_meanwhile), 1);
    assert_int_equal(count_applier_wakes(submit_from_done), 1);
    assert_int_equal(count_applier_wakes(submit_from_done), 0); /* The applier knows this deadline. */
    const struct fl__open_call read = {.done = done, .deadline = UINT64_MAX};
    assert_int_equal(fl__dispatcher_call(&world.dispatcher, FL__WAITING_CALL, "?", 1, read, true), FL_OK);
    assert_int_equal(count_applier_wakes(change_state), 1);
    end();
}

static void apply_slowly(struct fl__dispatcher *dispatcher, void *owner)
{
    (void)owner;
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_APPLY);
    world.node.now += world.node.options.heartbeat_us / 4;
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
}

TEST(test_short_callbacks_that_together_delay_a_heartbeat_leave_the_engine)
{
    struct fl__applier_task tasks[6];
    begin();
    world.dispatcher.application.never_blocks = true;
    world.node.options.heartbeat_us = SECOND;
    lock(&driver);
    for (int k = 0; k < 6; k++) {
        tasks[k] = (struct fl__applier_task){.run = apply_slowly, .cost = 1};
        fl__dispatcher_push(&world.dispatcher, &tasks[k], false);
    }
    fl__direct_work(&world.dispatcher);
    unlock(&driver);
    assert_ptr_equal(world.dispatcher.first_task, &tasks[4]);
    assert_int_equal(world.applier_wakes, 1);
    assert_true(world.dispatcher.direct.paused_until > world.node.now);
    end();
}

TEST(test_no_view_is_taken_if_the_table_does_not_fit_into_memory)
{
    begin();
    world.dispatcher.application.take_view = take_view;
    struct fl__sessions *sessions = &world.dispatcher.sessions;
    sessions->count = 1;
    sessions->list[0].next = 1;
    sessions->list[0].records[0].results.size = SIZE_MAX;
    assert_int_equal(take_snapshot(), FL_ENOMEM);
    assert_int_equal(world.view_count, 0);
    end();
}

static bool is_stuck_after_a_long_time(void)
{
    fl__supervisor_watch(&world.dispatcher);
    world.node.now += FL__STUCK_US;
    fl__supervisor_watch(&world.dispatcher);
    return strstr(world.node.machine_report.problem, "load() has not returned") != NULL;
}

static void give_last_byte_slowly(void)
{
    assert_false(is_stuck_after_a_long_time());
    assert_int_equal(give(world.snapshot.size - 1, 1), FL_OK);
    assert_int_equal(give(0, 0), FL_EBUSY);
}

static void hang(void)
{
    assert_true(is_stuck_after_a_long_time());
}

TEST(test_a_load_is_stuck_only_while_it_does_not_wait_for_the_node)
{
    begin();
    assert_int_equal(take_snapshot(), 0);
    world.on_wait = give_last_byte_slowly;
    world.after_load = hang;
    assert_int_equal(give(0, world.snapshot.size - 1), FL_OK);
    run_applier();
    assert_int_equal(give(0, 0), FL_OK);
    end();
}

TEST(test_the_pause_of_a_crashing_callback_doubles_up_to_640_s)
{
    for (uint32_t count = 3; count <= 12; count++) {
        begin();
        fl__supervisor_note_crashes(&world.dispatcher, FL__CALLBACK_SAVE, count);
        world.node.now = (count < 9 ? 10u << (count - 3) : 640) * SECOND - 1;
        assert_int_equal(take_snapshot(), FL_ECANCELED);
        world.node.now++;
        assert_int_equal(take_snapshot(), 0);
        end();
    }
}

static uint64_t next_timer(void *state)
{
    return *(uint8_t *)state == 'x' ? FL__DEADLINE_INVALID : 0;
}

static bool timer(void *state, const struct fl_command *command)
{
    (void)state, (void)command;
    return true;
}

/* Applies one batch, whose last entry is a timer's. Each letter is the state after an entry. */
static bool stops_at_timer(const char states[static 5], fl_index found_at, fl_index last_void)
{
    uint8_t bytes[FL__PACK_HEAD_SIZE];
    const struct fl_entry entries[] = {
        {.index = 1},
        {.index = 2},
        {.index = 3},
        {.index = 4},
        {.index = 5, .level = found_at ? 17 : 16, .data = bytes, .size = sizeof bytes}};
    fl__pack_put_head(bytes, &(struct fl__pack_head){.kind = FL__PACK_TIMER, .floor = found_at});
    begin();
    world.dispatcher.application.next_timer = next_timer;
    world.dispatcher.application.timer = timer;
    world.dispatcher.sessions.check.last_void = last_void;
    for (uint32_t k = 0; k < 5; k++) {
        world.state = (uint8_t)states[k];
        world.dispatcher.sessions.applied = entries[k].index;
        fl__timer_apply(&world.dispatcher, &(struct fl_batch){.entries = entries, .count = 5}, k,
                        (struct fl_io_buffer){bytes, entries[k].size});
    }
    const bool has_stopped = world.dispatcher.sessions.failure[0] != '\0';
    end();
    return has_stopped;
}

TEST(test_an_invalid_deadline_stops_a_member_only_where_the_leader_found_a_valid_one)
{
    assert_true(stops_at_timer(".xxxx", 2, 0));
    assert_true(stops_at_timer("....x", 4, 0));
    assert_false(stops_at_timer("x.xxx", 2, 0)); /* A write has overtaken the timer's entry. */
    assert_false(stops_at_timer(".x.xx", 2, 0));
    assert_false(stops_at_timer(".xxxx", 2, 5)); /* A skip has changed the state that the leader saw. */
    assert_true(stops_at_timer("...xx", 0, 0));  /* The level is below 17. */
}
