/* exactly_once_test.c - an outbox and a table of sessions, with a log between them that the test controls.
 * A command is its own serial number, and so is its result. */
#include "base/random.h"
#include "replica/outbox.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define SELF 7
#define CALLS_MAX 400
#define COPIES_MAX 4000
#define OPEN 1 /* No outcome yet. */

struct copy {
    struct fl_request *request; /* NULL: it was answered. */
    struct fl__buffer bytes;
};

static struct world {
    struct fl__outbox outbox;
    struct fl__sessions sessions;
    fl_time_us now;
    fl_index index;
    uint32_t level;
    uint32_t call_count, last_applied, copy_count;
    size_t padding; /* Of each result. */
    int outcomes[CALLS_MAX + 1];
    bool is_applied[CALLS_MAX + 1];
    uint64_t seeds[CALLS_MAX + 1];
    struct fl_command last_command;
    struct copy copies[COPIES_MAX];
} world;

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    static const uint8_t zeros[1 << 20];
    uint32_t serial;
    (void)state;
    memcpy(&serial, command->data, sizeof serial);
    assert_true(serial > world.last_applied); /* At most once, and in order. */
    assert_true(world.outcomes[serial] == OPEN || world.outcomes[serial] == FL_EUNKNOWN);
    world.last_applied = serial;
    world.is_applied[serial] = true;
    world.seeds[serial] = command->seed;
    world.last_command = *command;
    fl_output_write(result, &serial, sizeof serial);
    for (size_t k = 0; k < world.padding; k += sizeof zeros)
        fl_output_write(result, zeros, sizeof zeros);
}

static const struct fl_application application = {.apply = apply};

static void done(void *context, int outcome, const void *result, size_t size)
{
    const uint32_t serial = (uint32_t)((int *)context - world.outcomes);
    assert_int_equal(world.outcomes[serial], OPEN);
    world.outcomes[serial] = outcome;
    if (outcome != FL_EUNKNOWN)
        assert_int_equal(world.is_applied[serial], outcome == FL_OK || outcome == FL_ENORESULT);
    if (outcome == FL_OK) {
        assert_int_equal(size, sizeof serial + world.padding);
        assert_memory_equal(result, &serial, sizeof serial);
    }
}

static uint32_t call(fl_time_us timeout_us)
{
    const uint32_t serial = ++world.call_count;
    const struct fl__open_call call = {done, &world.outcomes[serial], .deadline = world.now + timeout_us};
    world.outcomes[serial] = OPEN;
    assert_int_equal(fl__outbox_add(&world.outbox, false, &serial, sizeof serial, call), FL_OK);
    return serial;
}

/* NULL: the outbox sends nothing. */
static struct copy *send_one(void)
{
    struct fl__attempt attempt;
    if (world.copy_count == COPIES_MAX || !fl__outbox_next_attempt(&world.outbox, world.now, &attempt))
        return NULL;
    struct copy *copy = &world.copies[world.copy_count++];
    copy->request = attempt.request;
    fl__buffer_put(&copy->bytes, attempt.data, attempt.size);
    assert_true(fl__pack_command_count(attempt.data, attempt.size, &(struct fl__pack_head){0}) >= 0);
    return copy;
}

static void answer(struct copy *copy, int outcome)
{
    if (copy->request)
        assert_null(fl__outbox_answer(&world.outbox, copy->request, outcome, world.now));
    copy->request = NULL;
}

static void deliver(void)
{
    for (struct fl__pack *pack; (pack = fl__outbox_take_applied(&world.outbox, &world.sessions, SELF));) {
        const struct fl__session *session = fl__sessions_find(&world.sessions, SELF);
        const struct fl__pack_record *record = &session->records[pack->number % FL__PACK_WINDOW];
        fl__pack_deliver(pack, &record->results, record->is_skipped ? FL_EREFUSED : FL_OK,
                         &(struct fl__activity){0});
        fl__outbox_release(&world.outbox, pack);
    }
    fl__sessions_trim(&world.sessions);
}

/* As the member `self` does. */
static void apply_entry(const struct copy *copy, bool is_skipped, fl_id self)
{
    const struct fl_entry entry = {.index = ++world.index,
                                   .origin = SELF,
                                   .level = world.level,
                                   .time_us = world.now,
                                   .wall_us = 2 * world.now,
                                   .data = is_skipped ? NULL : copy->bytes.data,
                                   .size = is_skipped ? 0 : copy->bytes.size};
    fl__sessions_apply(&world.sessions, &application, &entry,
                       (struct fl_io_buffer){copy->bytes.data, copy->bytes.size}, self);
}

static void commit(struct copy *copy)
{
    apply_entry(copy, false, SELF);
    deliver();
    answer(copy, FL_OK);
}

static void save_and_load(void)
{
    struct fl__buffer bytes = {0};
    fl__sessions_save(&world.sessions, &bytes);
    struct fl_input in = {.at = bytes.data, .left = bytes.size};
    assert_int_equal(fl__sessions_load(&world.sessions, &in), FL_OK);
    assert_int_equal(in.left, 0);
    fl__buffer_release(&bytes);
}

/* Another member applies the entry, and this one gets its snapshot. */
static void commit_by_snapshot(struct copy *copy)
{
    apply_entry(copy, false, SELF + 1);
    fl__sessions_trim(&world.sessions);
    save_and_load();
    deliver();
    answer(copy, FL_EUNKNOWN);
}

static void pass(fl_time_us time_us)
{
    struct fl__open_call calls[3];
    world.now += time_us;
    for (uint32_t count; (count = fl__outbox_expire(&world.outbox, world.now, calls, 3)) > 0;)
        for (uint32_t k = 0; k < count; k++)
            calls[k].done(calls[k].context, calls[k].outcome, NULL, 0);
}

static void begin_process(uint64_t nonce)
{
    world.outbox = (struct fl__outbox){.size_max = UINT64_MAX, .nonce = nonce};
}

static void begin(void)
{
    memset(&world, 0, sizeof world);
    begin_process(1);
    commit(send_one());
}

static void end_process(void)
{
    for (uint32_t k = 0; k < world.copy_count; k++)
        answer(&world.copies[k], FL_EUNKNOWN);
    fl__outbox_close(&world.outbox, FL_ESTOPPED);
    pass(0);
    assert_int_equal(world.outbox.size, 0);
}

static void end(void)
{
    end_process();
    for (uint32_t k = 0; k < world.copy_count; k++)
        fl__buffer_release(&world.copies[k].bytes);
    fl__sessions_clear(&world.sessions);
}

TEST(test_waiting_commands_share_an_entry_and_get_seeds_of_their_own)
{
    begin();
    call(100), call(100);
    struct copy *copy = send_one();
    assert_int_equal(copy->bytes.size, FL__PACK_HEAD_SIZE + 2 * 5);
    commit(copy);
    assert_int_equal(world.outcomes[1] | world.outcomes[2], FL_OK);
    assert_int_not_equal(world.seeds[1], world.seeds[2]);
    end();
}

TEST(test_a_refusal_is_definite_unless_an_earlier_attempt_is_unknown)
{
    begin();
    call(100000);
    answer(send_one(), FL_ENOSPC);
    pass(100000);
    assert_int_equal(world.outcomes[1], FL_ENOSPC);
    call(100000);
    answer(send_one(), FL_EUNKNOWN);
    answer(send_one(), FL_ENOSPC);
    pass(100000);
    assert_int_equal(world.outcomes[2], FL_EUNKNOWN);
    end();
}

TEST(test_after_a_failure_one_pack_goes_alone_until_it_succeeds)
{
    struct copy *copies[3];
    begin();
    for (int k = 0; k < 3; k++) {
        call(1000000);
        copies[k] = send_one();
    }
    answer(copies[0], FL_ELOGFULL);
    commit(copies[1]), commit(copies[2]);
    pass(100000);
    copies[0] = send_one();
    assert_null(send_one());
    commit(copies[0]);
    copies[1] = send_one();
    copies[2] = send_one();
    assert_non_null(copies[2]);
    commit(copies[1]), commit(copies[2]);
    assert_int_equal(world.outcomes[1] | world.outcomes[2] | world.outcomes[3], FL_OK);
    end();
}

TEST(test_an_abandoned_pack_blocks_no_later_one_and_is_not_applied_after_it)
{
    begin();
    call(100);
    struct copy *late = send_one();
    answer(late, FL_EUNKNOWN);
    pass(100);
    call(100);
    commit(send_one());
    commit(late);
    assert_int_equal(world.outcomes[2], FL_OK);
    assert_false(world.is_applied[1]);
    end();
}

TEST(test_a_skipped_pack_is_refused_and_its_retry_is_ignored)
{
    begin();
    call(100);
    struct copy *first = send_one();
    answer(first, FL_EUNKNOWN);
    struct copy *retry = send_one();
    call(100);
    apply_entry(first, true, SELF);
    save_and_load();
    commit(retry);
    commit(send_one());
    assert_int_equal(world.outcomes[1], FL_EREFUSED);
    assert_int_equal(world.outcomes[2], FL_OK);
    end();
}

TEST(test_a_snapshot_drops_large_results_but_not_the_record_of_their_pack)
{
    begin();
    world.padding = FL__SESSION_RESULTS_MAX;
    call(100);
    commit(send_one());
    assert_int_equal(world.outcomes[1], FL_OK);
    assert_int_equal(fl__sessions_find(&world.sessions, SELF)->results_size, 0);
    call(100);
    struct copy *copy = send_one();
    commit_by_snapshot(copy);
    commit(copy);
    assert_int_equal(world.outcomes[2], FL_ENORESULT);
    end();
}

TEST(test_a_late_registration_does_not_replace_a_newer_session)
{
    begin();
    call(100);
    struct copy *old_pack = send_one();
    end_process();
    begin_process(2);
    deliver();
    struct copy *late = send_one();
    end_process();
    begin_process(3);
    deliver();
    commit(send_one());
    const fl_index session = world.outbox.session;
    commit(late);
    commit(old_pack);
    assert_int_equal(fl__sessions_find(&world.sessions, SELF)->id, session);
    assert_false(world.is_applied[1]);
    end();
}

TEST(test_open_packs_end_with_their_session)
{
    begin();
    call(100);
    struct copy *copy = send_one();
    call(100);
    fl__sessions_retain(&world.sessions, NULL, 0);
    deliver();
    pass(0);
    assert_int_equal(world.outcomes[1], FL_EUNKNOWN);
    answer(copy, FL_EUNKNOWN);
    commit(send_one());
    commit(copy);
    commit(send_one());
    assert_false(world.is_applied[1]);
    assert_int_equal(world.outcomes[2], FL_OK);
    end();
}

TEST(test_a_state_that_is_rebuilt_from_the_log_ends_no_session)
{
    begin();
    call(100);
    struct copy *copy = send_one();
    fl__sessions_clear(&world.sessions);
    deliver();
    pass(0);
    world.index = 0;
    commit(&world.copies[0]);
    commit(copy);
    assert_int_equal(world.outcomes[1], FL_OK);
    end();
}

TEST(test_a_full_table_drops_its_oldest_session)
{
    begin();
    const struct fl_io_buffer bytes = {world.copies[0].bytes.data, world.copies[0].bytes.size};
    for (fl_id member = 100; member < 100 + FL__SESSIONS_MAX; member++) {
        const struct fl_entry entry = {.index = member, .origin = member, .data = bytes.data};
        assert_non_null(fl__sessions_find(&world.sessions, SELF));
        fl__sessions_apply(&world.sessions, &application, &entry, bytes, SELF);
    }
    assert_null(fl__sessions_find(&world.sessions, SELF));
    end();
}

TEST(test_no_more_packs_are_open_than_the_window_holds)
{
    begin();
    for (int k = 0; k < FL__PACK_WINDOW; k++) {
        call(100);
        assert_non_null(send_one());
    }
    call(100);
    assert_null(send_one());
    commit(&world.copies[1]);
    assert_non_null(send_one());
    end();
}

/* The log takes any copy of any attempt that was not refused, at any time, and any number of times. */
static void step(uint64_t *random)
{
    struct copy *copy = &world.copies[world.copy_count - 1 -
                                      fl__random_below(random, world.copy_count < 6 ? world.copy_count : 6)];
    const uint64_t choice = fl__random_below(random, 200);
    if (choice < 50 && world.call_count < CALLS_MAX - 1) {
        call(1 + fl__random_below(random, choice < 10 ? 5000 : 200000));
    } else if (choice < 90) {
        (void)send_one();
    } else if (choice < 100 && (copy = send_one())) {
        answer(copy, FL_EUNAVAILABLE);
        copy->bytes.size = 0;
    } else if (choice < 100 || choice >= 180) {
        pass(fl__random_below(random, 8000));
    } else if (choice < 115) {
        answer(copy, FL_EUNKNOWN);
    } else if (choice < 160) {
        commit(copy);
    } else if (choice < 170) {
        commit(&world.copies[fl__random_below(random, world.copy_count)]);
    } else if (choice < 177) {
        commit_by_snapshot(copy);
    } else if (choice == 177) {
        apply_entry(copy, true, SELF);
    } else if (choice == 178) {
        fl__sessions_retain(&world.sessions, NULL, 0);
    } else {
        end_process();
        begin_process(fl__random(random));
    }
}

TEST(test_a_hostile_log_cannot_repeat_or_reorder_commands)
{
    uint64_t applied = 0;
    for (uint64_t seed = 0; seed < (getenv("FL_TEST_LONG") ? 50000u : 500u); seed++) {
        uint64_t random = fl__random_begin(seed);
        begin();
        for (int k = 0; k < 1000; k++)
            step(&random);
        for (uint32_t k = 0; k < world.copy_count; k++)
            answer(&world.copies[k], FL_EUNKNOWN);
        deliver();
        const uint32_t last = call(1000000);
        for (int round = 0; round < 3; round++) { /* In peace, everything gets through. */
            pass(10000);
            for (struct copy *copy; (copy = send_one());)
                commit(copy);
        }
        assert_int_equal(world.outcomes[last], FL_OK);
        for (uint32_t serial = 1; serial <= last; serial++) {
            assert_int_not_equal(world.outcomes[serial], OPEN);
            applied += world.is_applied[serial];
        }
        end();
    }
    assert_true(applied > 10000);
}

TEST(test_a_truncated_table_or_pack_is_refused)
{
    struct fl__buffer table = {0};
    begin();
    call(100), call(100);
    struct copy *copy = send_one();
    commit(copy);
    fl__sessions_save(&world.sessions, &table);
    for (size_t size = 0; size < table.size; size++) {
        struct fl_input in = {.at = table.data, .left = size};
        assert_int_equal(fl__sessions_load(&world.sessions, &in), FL_EVERSION);
    }
    for (size_t size = 0; size <= copy->bytes.size; size++) {
        const bool is_whole = size >= FL__PACK_HEAD_SIZE && (size - FL__PACK_HEAD_SIZE) % 5 == 0;
        void *bytes = memcpy(malloc(size + !size), copy->bytes.data, size);
        assert_int_equal(fl__pack_command_count(bytes, size, &(struct fl__pack_head){0}),
                         is_whole ? (int64_t)(size - FL__PACK_HEAD_SIZE) / 5 : -1);
        free(bytes);
    }
    fl__buffer_release(&table);
    end();
}

TEST(test_the_stored_bytes_are_those_of_version_1)
{
    static const char pack[] = "\xf1RP\1\2"
                               "\1\0\0\0\0\0\0\0"
                               "\0\0\0\0\0\0\0\0"
                               "\0\0\0\0\0\0\0\0"
                               "\0\0\0\0"
                               "\x08";
    static const char table[] = "\xf1RS\1"
                                "\2\0\0\0\0\0\0\0"
                                "\1\0\0\0"
                                "\7\0\0\0\0\0\0\0"
                                "\1\0\0\0\0\0\0\0"
                                "\1\0\0\0\0\0\0\0"
                                "\0\0\0\0"
                                "\0\0\0\0\0\0\0\0"
                                "\1\0\0\0\0\0\0\0"
                                "\0"
                                "\x08\0\0\0"
                                "\4\0\0\0";
    struct fl__buffer saved = {0};
    begin();
    call(100);
    struct copy *copy = send_one();
    commit(copy);
    fl__sessions_save(&world.sessions, &saved);
    assert_memory_equal(copy->bytes.data, pack, sizeof pack - 1);
    assert_int_equal(saved.size, sizeof table - 1 + sizeof(uint32_t));
    assert_memory_equal(saved.data, table, sizeof table - 1);
    assert_int_equal(world.seeds[1], 0xc77b3abb6f87acd9); /* A replay must give the same seeds. */
    fl__buffer_release(&saved);
    end();
}

static void begin_with_digests(void)
{
    begin();
    world.level = 16;
}

static uint32_t count_digests(const struct copy *copy)
{
    struct fl__pack_head head;
    assert_true(fl__pack_get_head(copy->bytes.data, copy->bytes.size, &head));
    return head.digest_count;
}

/* The digests go alone after a quiet time. */
static struct copy *send_record(void)
{
    assert_null(send_one());
    pass(20000);
    return send_one();
}

TEST(test_a_digest_is_sent_until_the_log_has_it_and_not_below_level_16)
{
    begin();
    call(1000000);
    commit(send_one());
    assert_null(send_record());
    world.level = 16;
    call(1000000);
    commit(send_one());
    call(1000000);
    struct copy *lost = send_one();
    assert_int_equal(count_digests(lost), 1);
    answer(lost, FL_EUNKNOWN);
    struct copy *again = send_one();
    assert_int_equal(count_digests(again), 1);
    commit(again);
    assert_int_equal(world.sessions.check.agreement.agreed, world.index);
    answer(send_record(), FL_EUNAVAILABLE);
    commit(send_record());
    assert_int_equal(world.sessions.check.agreement.agreed, world.index);
    assert_int_equal(world.sessions.check.difference.index, 0);
    assert_null(send_record());
    end();
}

TEST(test_a_snapshot_keeps_a_difference_that_is_not_yet_noticed)
{
    begin_with_digests();
    call(1000000);
    commit(send_one());
    const fl_index index = world.index;
    struct copy *record = send_record();
    record->bytes.data[record->bytes.size - 1] ^= 1;
    save_and_load();
    commit(record);
    assert_int_equal(world.sessions.check.difference.index, index);
    assert_int_equal(world.sessions.check.agreement.differed, index);
    end();
}

TEST(test_results_that_a_member_has_dropped_or_a_skip_has_changed_are_not_compared)
{
    for (int is_void = 0; is_void <= 1; is_void++) {
        begin_with_digests();
        world.padding = is_void ? 0 : FL__SESSION_RESULTS_MAX;
        world.sessions.check.last_void = is_void ? UINT64_MAX : 0;
        call(1000000);
        commit_by_snapshot(send_one());
        assert_int_equal(world.sessions.list[0].records[0].outcome.digest, 0);
        commit(send_record());
        assert_int_equal(world.sessions.check.difference.index + world.sessions.check.agreement.agreed, 0);
        end();
    }
}

TEST(test_after_a_fence_no_result_comes_before_a_new_entry)
{
    begin_with_digests();
    const uint32_t serial = call(1000000);
    struct copy *pack = send_one();
    fl__outbox_fence(&world.outbox);
    commit(pack);
    struct copy *early = send_record();
    fl__outbox_fence(&world.outbox);
    commit(early);
    deliver();
    assert_int_equal(world.outcomes[serial], OPEN);
    commit(send_record());
    deliver();
    assert_int_equal(world.outcomes[serial], FL_OK);
    end();
}

TEST(test_the_stored_bytes_of_level_16_stay)
{
    static const char record[] = "\xf1RP\2\3"
                                 "\1\0\0\0\0\0\0\0"
                                 "\0\0\0\0\0\0\0\0"
                                 "\1\0\0\0\0\0\0\0"
                                 "\1\0\0\0"
                                 "\xca\x08\xa3\x97";
    static const char table_end[] = "\1\0\0\0\0"
                                    "\2\0\0\0\0\0\0\0"
                                    "\xca\x08\xa3\x97";
    struct fl__buffer saved = {0};
    begin_with_digests();
    world.sessions.members = (struct fl__member_ids){1, {SELF}};
    call(100);
    commit(send_one());
    fl__sessions_save(&world.sessions, &saved);
    assert_memory_equal(saved.data, "\xf1RS\2", 4);
    assert_memory_equal(saved.data + saved.size - (sizeof table_end - 1), table_end, sizeof table_end - 1);
    struct copy *copy = send_record();
    assert_int_equal(copy->bytes.size, sizeof record - 1);
    assert_memory_equal(copy->bytes.data, record, sizeof record - 1);
    answer(copy, FL_EUNAVAILABLE);
    for (size_t size = 0; size < saved.size; size++)
        assert_int_equal(
            fl__sessions_load(&world.sessions, &(struct fl_input){.at = saved.data, .left = size}),
            FL_EVERSION);
    fl__buffer_release(&saved);
    end();
}

TEST(test_a_command_has_the_index_and_the_times_of_its_entry)
{
    begin();
    pass(500);
    call(100);
    commit(send_one());
    assert_int_equal(world.last_command.index, world.index);
    assert_int_equal(world.last_command.time_us, 500);
    assert_int_equal(world.last_command.wall_us, 1000);
    end();
}

static void register_with_version(uint32_t version)
{
    end_process();
    begin_process(1 + version);
    world.outbox.version = version;
    deliver();
    commit(send_one());
}

static uint32_t lowest_version_of_a_command(void)
{
    call(100);
    commit(send_one());
    return world.last_command.lowest_version;
}

TEST(test_the_lowest_version_is_at_most_the_senders_and_stays_while_a_member_has_no_session)
{
    begin_with_digests();
    register_with_version(3);
    assert_int_equal(lowest_version_of_a_command(), 3); /* The sender is no member. */
    world.sessions.members = (struct fl__member_ids){1, {SELF}};
    register_with_version(4);
    world.sessions.members = (struct fl__member_ids){2, {SELF, SELF + 1}};
    register_with_version(5);
    assert_int_equal(lowest_version_of_a_command(), 4);
    end();
}

TEST(test_a_digest_for_a_pack_that_was_never_applied_is_not_compared)
{
    const struct fl__pack_head head = {
        .kind = FL__PACK_DIGESTS, .session = 1, .floor = FL__PACK_WINDOW + 1, .digest_count = 1};
    uint8_t bytes[FL__PACK_HEAD_SIZE + FL__PACK_DIGEST_SIZE];
    begin_with_digests();
    call(100);
    commit(send_one()); /* Its record has the same place in the window. */
    fl__pack_put_head(bytes, &head);
    fl__store32(bytes + FL__PACK_HEAD_SIZE, world.sessions.list[0].records[0].outcome.digest ^ 4);
    apply_entry(&(struct copy){.bytes = {.data = bytes, .size = sizeof bytes}}, false, SELF);
    assert_int_equal(world.sessions.list[0].floor, head.floor);
    assert_int_equal(world.sessions.check.difference.index, 0);
    end();
}

TEST(test_a_table_with_more_records_than_the_window_is_refused)
{
    for (uint64_t count = FL__PACK_WINDOW; count <= FL__PACK_WINDOW + 1; count++) {
        struct fl__buffer table = {0};
        begin();
        world.sessions.list[0].next = count;
        fl__sessions_save(&world.sessions, &table);
        assert_int_equal(
            fl__sessions_load(&world.sessions, &(struct fl_input){.at = table.data, .left = table.size}),
            count == FL__PACK_WINDOW ? FL_OK : FL_EVERSION);
        fl__buffer_release(&table);
        end();
    }
}

TEST(test_nothing_is_sent_while_the_node_does_not_serve_so_the_outcome_is_definite)
{
    begin();
    world.outbox.node_error = FL_EDAMAGED;
    call(100);
    assert_null(send_one());
    pass(100);
    assert_int_equal(world.outcomes[1], FL_EDAMAGED);
    end();
}

TEST(test_a_close_also_ends_the_calls_that_were_sent)
{
    begin();
    call(100);
    assert_non_null(send_one());
    fl__outbox_close(&world.outbox, FL_ESTOPPED);
    pass(0);
    assert_int_equal(world.outcomes[1], FL_EUNKNOWN);
    end();
}

TEST(test_no_digests_are_sent_without_a_session)
{
    begin_with_digests();
    call(100);
    commit(send_one());
    world.outbox.session = 0; /* As when the node is reopened. */
    assert_int_equal(count_digests(send_one()), 0);
    assert_null(send_record());
    end();
}

TEST(test_a_call_that_is_refused_for_lack_of_memory_leaves_its_pack_as_it_was)
{
    const uint32_t serial = CALLS_MAX;
    begin();
    call(100);
    world.outbox.writes.last->calls.failed = true; /* As if it could not grow. */
    assert_int_equal(fl__outbox_add(&world.outbox, false, &serial, sizeof serial, (struct fl__open_call){0}),
                     FL_ENOMEM);
    call(100);
    commit(send_one());
    assert_int_equal(world.outcomes[1] | world.outcomes[2], FL_OK);
    end();
}
