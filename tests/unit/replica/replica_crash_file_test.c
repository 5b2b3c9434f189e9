/* replica_crash_file_test.c - what the file "crashes" of a replica tells the next process. */
#include "replica/crash_file.h"
#include "support/place.h"
#include "support/test.h"

#include <unistd.h>

static struct place place;
static struct fl__crash_file crashes;

static struct fl__crashes *record(void)
{
    return (struct fl__crashes *)&crashes.record;
}

/* The process ends wherever it is, and the next one opens the file. */
static void restart(void)
{
    struct fl_node_options options = {.directory = place.path};
    fl__replica_crash_file_close(&crashes);
    crashes = (struct fl__crash_file){.file = -1};
    fl__replica_crash_file_read(&crashes, &options);
    fl__replica_crash_file_open(&crashes, place.path);
}

static void begin(void)
{
    place_make(&place);
    crashes = (struct fl__crash_file){.file = -1};
    restart();
}

static void end(void)
{
    fl__replica_crash_file_close(&crashes);
    place_remove(&place);
}

static void enter(enum fl__callback callback)
{
    fl__replica_crash_file_note_callback(&crashes, false, callback);
}

TEST(test_crashes_in_a_callback_are_counted_until_it_returns)
{
    begin();
    for (int count = 1; count <= 2; count++) {
        enter(FL__CALLBACK_SAVE);
        restart();
        assert_int_equal(crashes.found.crashed, FL__CALLBACK_SAVE);
        assert_int_equal(crashes.found.count, count);
    }
    enter(FL__CALLBACK_SAVE);
    enter(FL__CALLBACK_NONE);
    restart();
    assert_int_equal(crashes.found.count, 0);
    end();
}

TEST(test_an_entry_is_blamed_only_for_a_crash_outside_the_other_callbacks)
{
    begin();
    record()->mark = 7;
    restart();
    assert_int_equal(record()->mark, 7);
    enter(FL__CALLBACK_QUERY);
    restart();
    assert_int_equal(record()->mark, 0);
    end();
}

TEST(test_a_replay_does_not_lower_the_last_applied_entry)
{
    begin();
    fl__replica_crash_file_note_applied(&crashes, 9, &(struct fl__agreement){0});
    fl__replica_crash_file_note_applied(&crashes, 3, &(struct fl__agreement){0});
    restart();
    assert_int_equal(record()->reached, 9);
    end();
}

TEST(test_a_daemon_without_standard_input_reads_the_file_too)
{
    begin();
    const int input = dup(STDIN_FILENO);
    record()->mark = 7;
    (void)close(STDIN_FILENO);
    restart();
    assert_int_equal(record()->mark, 7);
    end();
    (void)dup2(input, STDIN_FILENO);
    (void)close(input);
}
