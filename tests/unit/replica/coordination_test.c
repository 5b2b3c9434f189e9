/* coordination_test.c - the status, waiting reads, local reads and timers of replicas on real threads. */
#include "host/node/host.h"
#include "replica/threads.h"
#include "support/faulty_replicas.h"
#include "support/tsan_close.h"

#include <stdlib.h>
#include <string.h>

#define PORT 24300
#define OPEN 1 /* No outcome yet. */
#define WAITERS 1000

struct call {
    _Atomic int outcome;
    struct faulty_answer answer;
};

static void done(void *context, int outcome, const void *result, size_t size)
{
    struct call *call = context;
    assert_int_equal(call->outcome, OPEN);
    if (size > 0)
        memcpy(&call->answer, result, size);
    call->outcome = outcome;
}

static void await_value(int n, uint64_t least, uint64_t timeout_us, struct call *call)
{
    call->outcome = OPEN;
    assert_int_equal(fl_replica_submit_read(faulty[n].replica, &least, sizeof least, timeout_us, done, call),
                     FL_OK);
}

static int outcome_of(const struct call *call)
{
    AWAIT(call->outcome != OPEN);
    return call->outcome;
}

static int read_local(int n, uint64_t least, uint64_t timeout_us, struct faulty_answer *out)
{
    struct fl_result result;
    uint64_t age_us;
    const int outcome =
        fl_replica_read_local(faulty[n].replica, &least, sizeof least, timeout_us, &result, &age_us);
    *out = (struct faulty_answer){.age_us = UINT64_MAX};
    if (outcome == FL_OK)
        memcpy(out, result.data, sizeof *out);
    assert_int_equal(age_us, out->age_us);
    free(result.data);
    return outcome;
}

static struct fl_replica_status await_readiness(int n, bool is_ready)
{
    struct fl_replica_status status = {0};
    do
        assert_int_equal(fl_replica_watch_status(faulty[n].replica, status.change, PATIENCE_US, &status),
                         FL_OK);
    while (status.is_ready != is_ready);
    return status;
}

static int find_leader(int n)
{
    return await_readiness(n, true).leader[1] - '0';
}

static void begin(int size)
{
    faulty_begin(PORT, 1, size);
    for (int n = 0; n < size; n++) {
        faulty_use_timers(n);
        faulty_start(n);
    }
    for (int n = 0; n < size; n++)
        faulty_read(n);
}

/* ------------------------------------------------------------------------------------------------- status */

static void *watch_until_the_stop(void *replica)
{
    struct fl_replica_status status;
    assert_int_equal(fl_replica_watch_status(replica, UINT64_MAX, UINT64_MAX, &status), FL_ESTOPPED);
    assert_false(status.is_ready || status.is_leader || status.leader[0]);
    return NULL;
}

TEST(test_the_status_follows_a_failover_and_a_stop_ends_its_watchers)
{
    pthread_t watchers[2];
    begin(3);
    const int first = find_leader(0), other = (first + 1) % 3;
    struct fl_replica_status status = await_readiness(first, true);
    const uint64_t term = status.term;
    assert_true(status.is_leader && !status.is_removed && !await_readiness(other, true).is_leader);
    assert_int_equal(fl_replica_watch_status(faulty[first].replica, UINT64_MAX, 1000, &status), FL_ETIMEOUT);
    assert_string_equal(status.leader, faulty[first].name);
    for (int k = 0; k < 2; k++)
        pthread_create(&watchers[k], NULL, watch_until_the_stop, faulty[first].replica);
    fl_replica_stop(faulty[first].replica);
    for (int k = 0; k < 2; k++)
        pthread_join(watchers[k], NULL);
    for (status.change = 0; !status.is_ready || status.term == term;)
        assert_int_equal(fl_replica_watch_status(faulty[other].replica, status.change, PATIENCE_US, &status),
                         FL_OK);
    assert_string_not_equal(status.leader, faulty[first].name);
    faulty_end();
}

static void remove_n2(void *context, struct fl_node *node)
{
    (void)context;
    (void)!fl_node_ask_change(
        node, &(struct fl_node_change){.what = FL_CHANGE_REMOVE, .name = "n2", .is_forced = true}, NULL,
        NULL);
}

TEST(test_a_member_that_was_removed_while_it_was_down_says_so)
{
    struct fl_replica_status status = {0};
    begin(3);
    faulty_stop(2);
    AWAIT(fl_replica_with_node(faulty[0].replica, remove_n2, NULL) == FL_OK &&
          look(0)->status.peer_count == 2);
    faulty_write(1);
    faulty_start(2);
    while (!status.is_removed)
        assert_int_equal(fl_replica_watch_status(faulty[2].replica, status.change, PATIENCE_US, &status),
                         FL_OK);
    assert_int_equal(fl_replica_write(faulty[2].replica, "+", 1, UINT64_MAX, NULL), FL_EREMOVED);
    faulty_end();
}

/* ------------------------------------------------------------------------------------------ waiting reads */

static bool has_session(int n)
{
    const struct fl__dispatcher *dispatcher = &faulty[n].replica->dispatcher;
    fl__dispatcher_lock(dispatcher);
    const bool is_registered = dispatcher->outbox.session != 0;
    fl__dispatcher_unlock(dispatcher);
    return is_registered;
}

TEST(test_waiting_reads_write_nothing_and_each_ends_with_its_own_value)
{
    static struct call calls[WAITERS];
    begin(3);
    AWAIT(has_session(0) && has_session(1) && has_session(2)); /* Each takes a log entry. */
    const int leader = find_leader(0), follower = (leader + 1) % 3;
    for (int k = 0; k < WAITERS; k++)
        await_value(follower, 1 + (uint64_t)k % 3, UINT64_MAX, &calls[k]);
    faulty_read(follower);
    const fl_index last = look(leader)->status.last;
    const int query_count = faulty[follower].calls[FL__CALLBACK_QUERY];
    struct call late;
    await_value(leader, 1, 300000, &late);
    assert_int_equal(outcome_of(&late), FL_ETIMEOUT);
    assert_int_equal(look(leader)->status.last, last);
    assert_int_equal(faulty[follower].calls[FL__CALLBACK_QUERY], query_count);
    assert_true(look(follower)->listens);
    for (uint64_t value = 1; value <= 2; value++) {
        faulty_write(leader);
        for (int k = (int)value - 1; k < WAITERS; k += 3)
            assert_true(outcome_of(&calls[k]) == FL_OK && calls[k].answer.value == value);
    }
    fl_replica_stop(faulty[follower].replica);
    for (int k = 2; k < WAITERS; k += 3)
        assert_int_equal(calls[k].outcome, FL_ESTOPPED);
    faulty_end();
}

static uint64_t queued_size(int n)
{
    const struct fl__dispatcher *dispatcher = &faulty[n].replica->dispatcher;
    fl__dispatcher_lock(dispatcher);
    const uint64_t size = dispatcher->outbox.size;
    fl__dispatcher_unlock(dispatcher);
    return size;
}

TEST(test_a_canceled_read_frees_its_room_although_another_read_of_its_pack_goes_on)
{
    static struct call calls[WAITERS];
    struct call *const staying = &calls[WAITERS / 2];
    begin(1);
    for (int k = 0; k < WAITERS; k++)
        await_value(0, 1, UINT64_MAX, &calls[k]);
    faulty_read(0); /* All earlier reads wait now. */
    for (struct call *call = calls; call < calls + WAITERS; call++)
        if (call != staying)
            assert_int_equal(fl_replica_cancel_read(faulty[0].replica, call), FL_OK);
    for (struct call *call = calls; call < calls + WAITERS; call++)
        if (call != staying)
            assert_int_equal(outcome_of(call), FL_ETIMEOUT);
    assert_int_equal(queued_size(0), sizeof(uint64_t) + sizeof(struct fl__open_call));
    assert_int_equal(fl_replica_cancel_read(faulty[0].replica, &calls[0]), FL_OK); /* It has ended. */
    faulty_write(0);
    assert_true(outcome_of(staying) == FL_OK && staying->answer.value == 1);
    assert_int_equal(queued_size(0), 0);
    faulty_end();
}

TEST(test_a_read_can_be_canceled_while_its_query_runs)
{
    struct call call;
    begin(1);
    const int query_count = faulty[0].calls[FL__CALLBACK_QUERY];
    faulty[0].troubles[FL__CALLBACK_QUERY] = TROUBLE_HANGS;
    await_value(0, 1, UINT64_MAX, &call);
    AWAIT(faulty[0].calls[FL__CALLBACK_QUERY] > query_count);
    assert_int_equal(fl_replica_cancel_read(faulty[0].replica, &call), FL_OK);
    faulty[0].troubles[FL__CALLBACK_QUERY] = TROUBLE_NONE;
    assert_int_equal(outcome_of(&call), FL_ETIMEOUT);
    faulty_end();
}

TEST(test_a_member_without_a_majority_cancels_a_read_but_no_write)
{
    struct call read, write = {.outcome = OPEN};
    faulty_begin(PORT, 1, 2);
    faulty_start(0);
    await_value(0, 1, UINT64_MAX, &read);
    assert_int_equal(fl_replica_submit(faulty[0].replica, "+", 1, UINT64_MAX, done, &write), FL_OK);
    assert_int_equal(fl_replica_cancel_read(faulty[0].replica, &write), FL_OK);
    assert_int_equal(fl_replica_cancel_read(faulty[0].replica, &read), FL_OK);
    assert_int_equal(outcome_of(&read), FL_EUNAVAILABLE);
    faulty_start(1);
    assert_int_equal(outcome_of(&write), FL_OK);
    faulty_end();
}

static void await_version_2(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)state, (void)data;
    if (size > 0 && fl_query_command(result)->lowest_version < 2)
        fl_output_not_yet(result);
}

TEST(test_a_waiting_read_sees_the_lowest_version_rise)
{
    struct call call;
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++) {
        faulty[n].application.version = n == 2 ? 1 : 2;
        faulty_start(n);
    }
    for (int n = 0; n < 3; n++)
        faulty_write(n);
    faulty_stop(0);
    faulty[0].application.query = await_version_2;
    faulty_start(0);
    await_value(0, 0, UINT64_MAX, &call);
    assert_int_equal(fl_replica_read(faulty[0].replica, "", 0, PATIENCE_US, NULL), FL_OK);
    faulty_stop(2);
    faulty[2].application.version = 2;
    faulty_start(2);
    while (outcome_of(&call) == FL_EUNAVAILABLE) /* A busy machine may prolong an election. */
        await_value(0, 0, UINT64_MAX, &call);
    assert_int_equal(call.outcome, FL_OK);
    faulty_end();
}

TEST(test_a_read_sees_the_lowest_version_at_the_entry_that_removes_the_older_member)
{
    struct fl__sessions *sessions = calloc(1, sizeof *sessions);
    sessions->has_lowest_version = true;
    sessions->lowest_version = 1;
    for (uint32_t k = 1; k <= 3; k++)
        sessions->list[sessions->count++] = (struct fl__session){.member = k, .version = k};
    fl__sessions_retain(sessions, (fl_id[]){2, 3, 4}, 3);
    assert_int_equal(sessions->lowest_version, 1); /* The fourth has not told its version. */
    fl__sessions_retain(sessions, (fl_id[]){2, 3}, 2);
    assert_int_equal(sessions->lowest_version, 2);
    free(sessions);
}

/* These queries wait for a write. Then "f" fails, "l" has a large result, and others an empty one. */
static const char large[1 << 20];
static _Atomic int run_count, good_count, failed_count;

static void query_large(void *state, const void *data, size_t size, struct fl_output *result)
{
    if (size > 0 && ((struct faulty_state *)state)->value == 0)
        fl_output_not_yet(result);
    else if (size > 0 && *(const char *)data == 'f')
        fl_apply_fail(result, "the test fails this query");
    else if (size > 0 && *(const char *)data == 'l')
        run_count += fl_output_write(result, large, sizeof large);
}

static void query_large_pack(void *state, struct fl_pack *pack)
{
    for (const struct fl_command *query; (query = fl_pack_next(pack));) {
        const int letter = query->size > 0 ? *(const char *)query->data : 0;
        if (letter && ((struct faulty_state *)state)->value == 0) {
            fl_pack_not_yet(pack);
        } else if (letter == 'f') {
            fl_pack_fail(pack, "the test fails this query");
            return;
        } else {
            run_count += letter == 'l';
            fl_pack_add_result(pack, large, letter == 'l' ? sizeof large : 0);
        }
    }
}

static void count_outcome(void *context, int outcome, const void *result, size_t size)
{
    (void)result;
    const char letter = *(const char *)context;
    assert_int_equal(outcome, letter == 'f' ? FL_ENORESULT : FL_OK);
    assert_int_equal(size, letter == 'l' ? sizeof large : 0);
    if (letter == 'l')
        assert_int_equal(run_count--, 1);
    ++*(outcome == FL_OK ? &good_count : &failed_count);
}

TEST(test_each_query_fails_alone_and_large_results_are_not_held_together)
{
    static char letters[] = "sllslssfslfsl";
    for (int has_packs = 0; has_packs < 2; has_packs++) {
        faulty_begin(PORT, 1, 1);
        good_count = failed_count = 0;
        faulty[0].application.query = query_large;
        faulty[0].application.query_pack = has_packs ? query_large_pack : NULL;
        faulty_start(0);
        for (char *letter = letters; *letter; letter++)
            assert_int_equal(
                fl_replica_submit_read(faulty[0].replica, letter, 1, PATIENCE_US, count_outcome, letter),
                FL_OK);
        assert_int_equal(fl_replica_read(faulty[0].replica, "", 0, PATIENCE_US, NULL), FL_OK);
        faulty_write(0);
        AWAIT(good_count == 11 && failed_count == 2);
        assert_true(has_logged(0, "the test fails this query"));
        faulty_end();
    }
}

TEST(test_a_member_that_is_cut_off_ends_its_waiting_reads_and_answers_local_ones)
{
    struct call call;
    struct faulty_answer before, after;
    begin(3);
    faulty_write(0);
    await_value(0, 2, UINT64_MAX, &call);
    faulty_read(0);
    assert_int_equal(read_local(0, 1, PATIENCE_US, &before), FL_OK);
    faulty_stop(1);
    faulty_stop(2);
    assert_int_equal(outcome_of(&call), FL_EUNAVAILABLE);
    assert_int_equal(read_local(0, 1, PATIENCE_US, &after), FL_OK);
    assert_true(after.value == 1 && after.age_us >= 2000000 && after.age_us < UINT64_MAX);
    assert_true(after.time_us >= before.time_us);
    assert_int_equal(read_local(0, 2, UINT64_MAX, &after), FL_EUNAVAILABLE);
    faulty_start(1);
    AWAIT(read_local(0, 0, PATIENCE_US, &after) == FL_OK && after.age_us < 400000);
    faulty_end();
}

TEST(test_a_restarted_member_reads_its_own_log_without_a_majority)
{
    struct faulty_answer answer;
    begin(2);
    for (int k = 0; k < 20; k++)
        faulty_write(0);
    faulty_stop(0);
    faulty_stop(1);
    faulty[0].apply_us = 10000;
    faulty_start(0);
    assert_int_equal(read_local(0, 0, PATIENCE_US, &answer), FL_OK);
    assert_true(answer.value >= 15 && answer.age_us == UINT64_MAX && answer.time_us > 0);
    faulty_end();
}

TEST(test_no_read_sees_a_state_that_is_being_rebuilt)
{
    struct call call;
    struct faulty_answer answer;
    begin(1);
    for (int k = 0; k < 20; k++)
        faulty_write(0);
    await_value(0, 21, UINT64_MAX, &call);
    faulty_read(0);
    faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_FAILS;
    faulty_submit(0);
    AWAIT(look(0)->status.fatal != 0);
    assert_int_equal(read_local(0, 0, 50000, &answer), FL_EDAMAGED);
    assert_int_equal(outcome_of(&call), FL_EDAMAGED);
    faulty[0].troubles[FL__CALLBACK_APPLY] = TROUBLE_NONE;
    faulty[0].apply_us = 10000;
    assert_int_equal(faulty_skip(0, FL_SKIP_RETRY), FL_OK);
    assert_int_equal(read_local(0, 0, PATIENCE_US, &answer), FL_OK);
    assert_true(answer.value >= 20);
    faulty_end();
}

/* ------------------------------------------------------------------------------------------------- timers */

static uint64_t set_timer(int n, uint64_t delay_us)
{
    assert_int_equal(fl_replica_write(faulty[n].replica, &delay_us, sizeof delay_us, PATIENCE_US, NULL),
                     FL_OK);
    return faulty[n].state.deadline_us;
}

TEST(test_a_timer_runs_once_on_all_members_although_its_leader_stops)
{
    struct call call;
    begin(3);
    for (uint64_t value = 1; value <= 2; value++) {
        const int leader = find_leader(0), follower = (leader + 1) % 3;
        const uint64_t deadline_us = set_timer(follower, 300000);
        await_value(follower, value, UINT64_MAX, &call);
        faulty_stop(leader);
        faulty_start(leader);
        while (outcome_of(&call) == FL_EUNAVAILABLE) /* A busy machine may prolong the election. */
            await_value(follower, value, UINT64_MAX, &call);
        assert_true(call.outcome == FL_OK && call.answer.time_us >= deadline_us);
        for (int n = 0; n < 3; n++)
            assert_int_equal(faulty_read(n), value);
    }
    faulty_end();
}

static _Atomic int hold_count;

static bool holds_until_a_write(void *state)
{
    hold_count++;
    return ((const struct faulty_state *)state)->value == 0;
}

TEST(test_a_held_timer_waits_for_the_next_change_of_the_state)
{
    faulty_begin(PORT, 1, 1);
    faulty_use_timers(0);
    faulty[0].options.holds_timer = holds_until_a_write;
    faulty_start(0);
    faulty_read(0);
    assert_int_equal(hold_count, 0); /* The state has no deadline yet. */
    set_timer(0, 0);
    AWAIT(hold_count > 0);
    for (int k = 0; k < 100; k++) /* Each read gives the engine a turn, in which it could append the timer. */
        assert_int_equal(faulty_read(0), 0);
    assert_int_equal(faulty_write(0), 1);
    AWAIT(faulty[0].calls[FL__CALLBACK_TIMER] == 1);
    faulty_end();
}

/* As while the members compare their states, because this one has computed other results. */
static void put_in_doubt(void *context, struct fl_node *node)
{
    struct fl_replica *replica = context;
    node->checks_invariants = false; /* This doubt has no difference as its cause. */
    node->machine_report.is_in_doubt = true;
    fl__dispatcher_machine(&replica->dispatcher).notice(replica, node);
}

TEST(test_a_leader_in_doubt_writes_the_entry_of_a_timer)
{
    begin(3);
    const int leader = find_leader(0), follower = (leader + 1) % 3;
    assert_int_equal(fl_replica_with_node(faulty[leader].replica, put_in_doubt, faulty[leader].replica),
                     FL_OK);
    await_readiness(leader, false);
    set_timer(follower, 0);
    AWAIT(faulty[follower].calls[FL__CALLBACK_TIMER] == 1);
    faulty_end();
}

TEST(test_a_near_deadline_overtakes_a_far_one_and_survives_a_snapshot)
{
    struct call call;
    begin(1);
    set_timer(0, UINT64_MAX / 2);
    set_timer(0, 20000);
    await_value(0, 1, PATIENCE_US, &call);
    assert_int_equal(outcome_of(&call), FL_OK);
    set_timer(0, 1000000);
    faulty_snapshot(0);
    faulty_stop(0);
    faulty_start(0);
    await_value(0, 2, PATIENCE_US, &call);
    assert_true(outcome_of(&call) == FL_OK && call.answer.value == 2);
    faulty_end();
}

TEST(test_a_deadline_that_stays_in_the_past_is_named_and_rate_limited)
{
    struct call call;
    begin(1);
    faulty[0].keeps_deadline = true;
    const uint64_t deadline_us = set_timer(0, 0);
    await_value(0, 4, PATIENCE_US, &call);
    assert_int_equal(outcome_of(&call), FL_OK);
    assert_true(call.answer.time_us - deadline_us >= (call.answer.value - 1) * 100000);
    assert_true(has_logged(0, "so timer() runs ten times a second"));
    AWAIT(strstr(look(0)->report.problem, "next_timer() stays in the past"));
    faulty[0].keeps_deadline = false;
    AWAIT(!look(0)->report.problem[0]);
    faulty_end();
}

TEST(test_a_member_without_a_timer_stops_at_its_entry_and_a_failed_timer_is_tried_again)
{
    begin(1);
    faulty[0].troubles[FL__CALLBACK_TIMER] = TROUBLE_FAILS;
    set_timer(0, 0);
    AWAIT(strstr(look(0)->status.damage, "timer() returned false"));
    faulty_stop(0);
    faulty[0].application.timer = NULL;
    assert_int_equal(fl_replica_open(&faulty[0].replica, &faulty[0].options, &faulty[0].application, NULL),
                     FL_EINVAL);
    faulty[0].application.next_timer = NULL;
    faulty_start(0);
    AWAIT(strstr(look(0)->status.damage, "has no timer()"));
    faulty_stop(0);
    faulty[0].troubles[FL__CALLBACK_TIMER] = TROUBLE_NONE;
    faulty_use_timers(0);
    faulty_start(0);
    assert_int_equal(faulty_read(0), 1);
    faulty_end();
}

static void skip_a_timer(void)
{
    set_timer(0, 0);
    for (int n = 0; n < 3; n++)
        AWAIT(look(n)->status.fatal != 0);
    AWAIT(faulty_skip(tries % 3, FL_SKIP_EVERYWHERE) == FL_OK);
    for (int n = 0; n < 3; n++)
        AWAIT(look(n)->report.is_timer_skipped);
    usleep(300000); /* The leader looks at the deadline three times. */
    for (int n = 0; n < 3; n++)
        assert_int_equal(look(n)->status.fatal, 0);
}

static void restart_with(int n, const char *build, enum trouble trouble)
{
    faulty_stop(n);
    faulty[n].options.build = build;
    faulty[n].troubles[FL__CALLBACK_TIMER] = trouble;
    faulty_start(n);
    faulty_read(n);
}

TEST(test_a_skip_suspends_timers_until_the_deadline_or_the_build_changes)
{
    faulty_begin(PORT, 1, 3);
    for (int n = 0; n < 3; n++) {
        faulty_use_timers(n);
        faulty[n].options.build = "faulty";
        faulty[n].options.trial_only_reports = true; /* So both builds serve at once, without a switch. */
        faulty[n].troubles[FL__CALLBACK_TIMER] = TROUBLE_FAILS;
        faulty_start(n);
    }
    for (int n = 0; n < 3; n++)
        faulty_write(n);
    skip_a_timer();
    set_timer(1, UINT64_MAX / 2);
    for (int n = 0; n < 3; n++)
        AWAIT(has_logged(n, "resumes timers"));
    skip_a_timer();
    for (int n = 0; n < 3; n++) {
        faulty_snapshot(n);
        restart_with(n, "faulty", TROUBLE_FAILS);
        AWAIT(look(n)->report.is_timer_skipped);
        assert_false(has_logged(n, "which it had applied"));
    }
    for (int n = 0; n < 3; n++) {
        for (int k = 0; k < 3; k++)
            AWAIT(look(k)->report.is_timer_skipped);
        assert_int_equal(faulty_read(n), 3);
        restart_with(n, "corrected", TROUBLE_NONE);
    }
    for (int n = 0; n < 3; n++)
        AWAIT(faulty_read(n) == 4 && !look(n)->report.is_timer_skipped);
    faulty_end();
}

static uint64_t return_invalid_deadline(void *state)
{
    (void)state;
    return FL__DEADLINE_INVALID;
}

TEST(test_a_member_whose_own_deadline_is_invalid_does_not_leave_a_timer_out)
{
    begin(3);
    faulty_stop(2);
    set_timer(0, 0);
    AWAIT(faulty_read(0) == 1);
    faulty[2].application.next_timer = return_invalid_deadline;
    faulty_start(2);
    AWAIT(strstr(look(2)->status.damage, "invalid here"));
    faulty_end();
}
