/* deadline_check_test.c - members that apply one log compare their deadlines with it. The test writes that
 * log, and sets each member's deadline. */
#include "base/describe.h"
#include "host/common/limits.h"
#include "replica/dispatcher.h"
#include "support/test.h"

#include <string.h>

#define OWN_BUILD 5
#define OTHER_BUILD 6
#define NOW_US 1000 /* The time of each entry. */

static struct {
    struct fl__dispatcher dispatcher;
    uint64_t deadline_us;
    int timer_count;
    uint32_t level;
} member;

static struct fl__sessions *const sessions = &member.dispatcher.sessions;

static void do_nothing(struct fl__actor_driver *driver)
{
    (void)driver;
}

static uint64_t next_timer(void *state)
{
    (void)state;
    return member.deadline_us;
}

static bool timer(void *state, const struct fl_command *now)
{
    (void)state, (void)now;
    member.timer_count++;
    member.deadline_us = UINT64_MAX;
    return true;
}

/* The member is guarded, and has an empty state. */
static void begin(void)
{
    static struct fl__actor_driver driver = {.lock = do_nothing, .unlock = do_nothing};
    memset(&member, 0, sizeof member);
    member.level = FL__LEVEL_INPUTS;
    member.dispatcher.driver = &driver;
    member.dispatcher.application =
        (struct fl_application){.next_timer = next_timer, .timer = timer, .stops_if_results_differ = true};
    member.dispatcher.build.id = member.dispatcher.timer.build = OWN_BUILD;
}

static fl_index apply(struct fl__pack_head head, bool is_skipped)
{
    uint8_t bytes[FL__PACK_HEAD_SIZE];
    const struct fl_io_buffer command = {bytes, sizeof bytes};
    const struct fl_entry entry = {.index = sessions->applied + 1,
                                   .level = member.level,
                                   .time_us = NOW_US,
                                   .data = is_skipped ? NULL : bytes,
                                   .size = is_skipped ? 0 : sizeof bytes};
    fl__pack_put_head(bytes, &head);
    assert_int_equal(fl__pack_command_count(bytes, sizeof bytes, &head), 0);
    fl__sessions_apply(sessions, &member.dispatcher.application, &entry, command, 0);
    fl__timer_apply(&member.dispatcher, &(struct fl_batch){.entries = &entry, .count = 1}, 0, command);
    return entry.index;
}

static fl_index write_deadline(uint64_t deadline_us)
{
    member.deadline_us = deadline_us;
    return apply((struct fl__pack_head){.kind = FL__PACK_COMMANDS}, false);
}

static struct fl__pack_head head_of(enum fl__pack_kind kind, fl_index index, uint64_t deadline_us,
                                    uint64_t build)
{
    return (struct fl__pack_head){
        .kind = kind, .has_deadline = true, .deadline_us = deadline_us, .build = build, .floor = index};
}

static fl_index fire(fl_index found_at, uint64_t deadline_us, uint64_t build)
{
    return apply(head_of(FL__PACK_TIMER, found_at, deadline_us, build), false);
}

static fl_index record(fl_index fired_at, uint64_t deadline_us, uint64_t build)
{
    return apply(head_of(FL__PACK_DEADLINE, fired_at, deadline_us, build), false);
}

/* The leader has found 500, and then a write gives this member that deadline. */
static fl_index fire_overtaken(uint64_t deadline_us)
{
    const fl_index found_at = write_deadline(500);
    write_deadline(deadline_us);
    return fire(found_at, 500, OTHER_BUILD);
}

/* Returns the version of the table. */
static uint8_t save_and_load(void)
{
    struct fl__buffer table = {0};
    fl__sessions_save(sessions, &table);
    struct fl_input in = {.at = table.data, .left = table.size};
    assert_int_equal(fl__sessions_load(sessions, &in), FL_OK);
    assert_int_equal(in.left, 0);
    const uint8_t version = table.data[3];
    fl__buffer_release(&table);
    return version;
}

static fl_index awaited_record(void)
{
    return fl__timer_find_due(&member.dispatcher).unrecorded.index;
}

static void assert_agrees_at(fl_index index)
{
    assert_int_equal(sessions->check.difference.index, 0);
    assert_int_equal(sessions->check.agreement.agreed, index);
    assert_int_equal(awaited_record(), 0);
}

static void assert_differs_at(fl_index index, bool must_stop)
{
    assert_int_equal(sessions->check.difference.index, index);
    assert_int_equal(sessions->check.difference.must_stop, must_stop);
    assert_int_equal(sessions->failure[0] != '\0', must_stop);
}

TEST(test_a_timer_that_no_write_has_overtaken_needs_no_record)
{
    begin();
    const fl_index found_at = write_deadline(500);
    apply((struct fl__pack_head){.kind = FL__PACK_DIGESTS}, false);
    save_and_load();
    assert_agrees_at(fire(found_at, 500, OTHER_BUILD));
    assert_int_equal(member.timer_count, 1);
}

TEST(test_a_member_stops_before_a_timer_whose_deadline_another_build_has_computed_differently)
{
    static const uint64_t deadlines_us[] = {499, 501, NOW_US + 1, UINT64_MAX, FL__DEADLINE_INVALID};
    for (size_t k = 0; k < sizeof deadlines_us / sizeof *deadlines_us; k++) {
        begin();
        assert_differs_at(fire(write_deadline(deadlines_us[k]), 500, OTHER_BUILD), true);
        assert_int_equal(member.timer_count, 0);
    }
}

TEST(test_a_difference_from_the_same_build_stops_a_member_only_where_it_has_agreed)
{
    for (fl_index agreed = 1; agreed <= 2; agreed++) {
        begin();
        sessions->check.agreement.agreed = agreed;
        assert_differs_at(fire(write_deadline(400), 500, OWN_BUILD), agreed == 2);
    }
}

TEST(test_a_program_that_has_opted_out_follows_its_own_deadline_and_reports_the_difference)
{
    for (int way = 0; way < 3; way++)
        for (uint64_t deadline_us = NOW_US; deadline_us <= NOW_US + 1; deadline_us++) {
            begin();
            member.dispatcher.application.stops_if_results_differ = way != 0;
            member.dispatcher.build.only_reports = way == 1;
            member.dispatcher.build.id = way == 2 ? 0 : OWN_BUILD;
            sessions->check.agreement.agreed = 2;
            const fl_index fired_at = fire(write_deadline(deadline_us), 500, OTHER_BUILD);
            const bool is_due = deadline_us == NOW_US;
            assert_differs_at(is_due ? 0 : fired_at, false);
            assert_int_equal(member.timer_count, is_due);
            assert_true(member.dispatcher.timer.has_named_difference);
        }
}

TEST(test_an_invalid_deadline_stops_any_member_until_an_operator_accepts_it)
{
    for (fl_index accepted = 1; accepted <= 2; accepted++) {
        begin();
        member.dispatcher.application.stops_if_results_differ = false;
        sessions->check.agreement.accepted = accepted;
        assert_differs_at(fire(write_deadline(FL__DEADLINE_INVALID), 500, OWN_BUILD), accepted == 1);
    }
}

TEST(test_an_overtaken_timer_follows_the_new_deadline_and_is_compared_at_its_record)
{
    static const uint64_t deadlines_us[] = {500, 700, NOW_US + 1, UINT64_MAX, FL__DEADLINE_INVALID};
    for (size_t k = 0; k < sizeof deadlines_us / sizeof *deadlines_us; k++) {
        begin();
        const fl_index fired_at = fire_overtaken(deadlines_us[k]);
        assert_int_equal(member.timer_count, deadlines_us[k] <= NOW_US);
        assert_int_equal(awaited_record(), fired_at);
        assert_agrees_at(record(fired_at, deadlines_us[k], OTHER_BUILD));

        begin();
        assert_int_equal(fire_overtaken(deadlines_us[k]), fired_at);
        record(fired_at, 600, OTHER_BUILD);
        assert_differs_at(fired_at, true);
    }
}

TEST(test_a_snapshot_at_any_entry_hides_no_difference)
{
    begin();
    const fl_index found_at = write_deadline(500);
    write_deadline(700);
    save_and_load();
    const fl_index fired_at = fire(found_at, 500, OTHER_BUILD);
    assert_int_equal(sessions->check.difference.index, 0);
    save_and_load();
    record(fired_at, 600, OTHER_BUILD);
    assert_differs_at(fired_at, true);
    assert_string_equal(sessions->check.difference.summary,
                        "the timer's deadline is 700 here, and 600 in the log");
}

TEST(test_a_member_that_has_added_a_timer_reports_that_after_a_snapshot)
{
    begin();
    member.dispatcher.application.stops_if_results_differ = false;
    const fl_index fired_at = fire_overtaken(700);
    save_and_load();
    record(fired_at, NOW_US + 1, OTHER_BUILD);
    assert_differs_at(fired_at, false);
}

TEST(test_no_timer_runs_until_the_previous_one_has_its_record)
{
    begin();
    const fl_index fired_at = fire_overtaken(700);
    fire(write_deadline(800), 800, OTHER_BUILD);
    record(fired_at - 1, 1, OTHER_BUILD);
    apply(head_of(FL__PACK_DEADLINE, fired_at, 700, OTHER_BUILD), true);
    assert_int_equal(member.timer_count, 1);
    assert_int_equal(awaited_record(), fired_at);
    record(fired_at, 700, OTHER_BUILD);
    assert_agrees_at(fire(record(fired_at, 1, OTHER_BUILD), 800, OTHER_BUILD));
    assert_int_equal(member.timer_count, 2);
}

TEST(test_a_repeated_timer_counts_as_overtaken)
{
    begin();
    const fl_index found_at = write_deadline(500);
    fire(found_at, 500, OTHER_BUILD);
    assert_agrees_at(record(fire(found_at, 500, OTHER_BUILD), UINT64_MAX, OTHER_BUILD));
    assert_int_equal(member.timer_count, 1);
}

TEST(test_a_skip_causes_no_difference)
{
    begin();
    const fl_index found_at = write_deadline(400);
    sessions->check.last_void = found_at + 2;
    apply(head_of(FL__PACK_TIMER, found_at, 500, OTHER_BUILD), true);
    assert_int_equal(awaited_record(), 0);
    assert_int_equal(member.timer_count, 0);
    fire(found_at + 1, 500, OTHER_BUILD);
    assert_agrees_at(0);
    assert_int_equal(member.timer_count, 1);
}

TEST(test_a_timer_before_a_skipped_entry_is_compared_although_its_record_follows_that_entry)
{
    begin();
    const fl_index fired_at = fire_overtaken(700);
    sessions->check.last_void = fired_at + 2;
    apply((struct fl__pack_head){.kind = FL__PACK_COMMANDS}, true);
    record(fired_at, 600, OTHER_BUILD);
    assert_differs_at(fired_at, true);
}

TEST(test_a_snapshot_keeps_a_suspension)
{
    begin();
    apply(head_of(FL__PACK_TIMER, write_deadline(500), 500, OTHER_BUILD), true);
    assert_int_equal(save_and_load(), 4);
    const struct fl__skipped_timer skipped = fl__timer_find_due(&member.dispatcher).skipped;
    assert_true(skipped.is_set && skipped.deadline_us == 500 && skipped.build == OTHER_BUILD);
}

TEST(test_an_entry_without_a_deadline_gets_a_record_from_level_18_on)
{
    const struct fl__pack_head heads[] = {{.kind = FL__PACK_TIMER, .build = OTHER_BUILD, .floor = 1},
                                          head_of(FL__PACK_TIMER, 1, FL__DEADLINE_UNKNOWN, OTHER_BUILD)};
    for (size_t k = 0; k < sizeof heads / sizeof *heads; k++) {
        begin();
        write_deadline(500);
        const fl_index fired_at = apply(heads[k], false);
        assert_int_equal(awaited_record(), fired_at);
        assert_int_equal(member.timer_count, 1);
    }
}

TEST(test_a_member_that_cannot_compute_its_deadline_fails_without_a_difference)
{
    begin();
    const fl_index found_at = write_deadline(FL__DEADLINE_UNKNOWN);
    assert_int_equal(fl__timer_find_due(&member.dispatcher).time_us, 0);
    fire(found_at, 500, OTHER_BUILD);
    assert_non_null(strstr(sessions->failure, "could not compute its deadline"));
    assert_int_equal(sessions->check.difference.index, 0);
}

TEST(test_below_level_18_nothing_is_compared_and_the_table_keeps_its_format)
{
    begin();
    member.level = FL__LEVEL_RELEASES;
    const fl_index found_at = write_deadline(500);
    write_deadline(700);
    apply((struct fl__pack_head){.kind = FL__PACK_TIMER, .build = OTHER_BUILD, .floor = found_at}, false);
    assert_agrees_at(0);
    assert_int_equal(member.timer_count, 1);
    assert_int_equal(save_and_load(), 2);
}

TEST(test_members_agree_on_an_overtaken_timer_whether_or_not_they_have_loaded_an_older_table)
{
    for (int loads = 0; loads < 2; loads++) {
        begin();
        member.level = FL__LEVEL_RELEASES;
        const fl_index found_at = write_deadline(500);
        apply((struct fl__pack_head){.kind = FL__PACK_DIGESTS}, false);
        if (loads)
            save_and_load();
        member.level = FL__LEVEL_INPUTS;
        const fl_index fired_at = fire(found_at, 500, OTHER_BUILD);
        assert_int_equal(awaited_record(), fired_at);
    }
}

static void assert_described(struct fl__pack_head head, const char *expected)
{
    uint8_t bytes[FL__PACK_HEAD_SIZE];
    char text[100];
    fl__pack_put_head(bytes, &head);
    fl__bytes_describe(bytes, sizeof bytes, text, sizeof text);
    assert_string_equal(text, expected);
}

TEST(test_the_log_shows_each_deadline)
{
    assert_described((struct fl__pack_head){.kind = FL__PACK_TIMER}, "a timer, whose deadline has passed");
    assert_described(head_of(FL__PACK_TIMER, 7, 500, 1), "a timer, whose deadline 500 has passed");
    assert_described(head_of(FL__PACK_DEADLINE, 7, 500, 1), "the timer of entry 7 found the deadline 500");
    assert_described(head_of(FL__PACK_DEADLINE, 7, UINT64_MAX, 1), "the timer of entry 7 found no deadline");
    assert_described(head_of(FL__PACK_DEADLINE, 7, FL__DEADLINE_INVALID, 1),
                     "the timer of entry 7 found an invalid deadline");
}
