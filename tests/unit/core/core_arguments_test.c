/* core_arguments_test.c - fl_raft_create() accepts each value at its limit, and refuses the next one. */
#include "sim/cores/acts.h"
#include "support/test.h"

#include <stdio.h>

static const struct fl_run run = {.term = 2, .first = 1};
static const struct fl_member self = {.id = 1, .kind = FL_VOTER};

struct arguments {
    struct fl_raft_config config;
    struct fl_raft_start start;
};

static struct arguments usual(void)
{
    struct arguments arguments = {.start = {.term = 3,
                                            .runs = &run,
                                            .run_count = 1,
                                            .last = 5,
                                            .commit = 2,
                                            .lost = 9,
                                            .lost_term = 1,
                                            .members = {.count = 1, .list = &self}}};
    fl_raft_config_init(&arguments.config);
    arguments.config.id = 1;
    arguments.config.outline_runs_max = 1;
    return arguments;
}

static int create(const struct arguments *arguments)
{
    const struct fl_allocator allocator = fl__stage_allocator();
    struct fl_raft *raft;
    const int result = fl_raft_create(&raft, &arguments->config, &arguments->start, &allocator, 1);
    fl_raft_destroy(raft);
    return result;
}

#define EXPECT_LIMIT(field, accepted, refused)                                                               \
    do {                                                                                                     \
        struct arguments arguments = usual();                                                                \
        arguments.field = (accepted);                                                                        \
        assert_int_equal(create(&arguments), FL_OK);                                                         \
        arguments.field = (refused);                                                                         \
        assert_int_equal(create(&arguments), FL_EINVAL);                                                     \
    } while (0)

TEST(test_each_setting_has_its_limits)
{
    EXPECT_LIMIT(config.members_max, 1, 0);
    EXPECT_LIMIT(config.members_max, 63, 64);
    EXPECT_LIMIT(config.runs_max, 8, 7);
    EXPECT_LIMIT(config.outline_runs_max, 1, 0);
    EXPECT_LIMIT(config.outline_runs_max, 4096, 4097);
    EXPECT_LIMIT(config.message_entries_max, 1, 0);
    EXPECT_LIMIT(config.message_size_max, 1, 0);
    EXPECT_LIMIT(config.window_entries, 1, 0);
    EXPECT_LIMIT(config.window_size, 1, 0);
    EXPECT_LIMIT(config.window_messages, 1, 0);
    EXPECT_LIMIT(config.window_messages, 1024, 1025);
    EXPECT_LIMIT(config.uncommitted_entries_max, 1, 0);
    EXPECT_LIMIT(config.heartbeat_us, 1, 0);
    EXPECT_LIMIT(config.heartbeat_us, 500000, 500001);
    EXPECT_LIMIT(config.election_timeout_us, (1ull << 48) - 1, 1ull << 48);
    EXPECT_LIMIT(config.lease_us, 1000000, 1000001);
}

TEST(test_the_stored_state_must_be_consistent)
{
    EXPECT_LIMIT(start.term, 2, 1);
    EXPECT_LIMIT(start.term, (1ull << 62) - 1, 1ull << 62);
    EXPECT_LIMIT(start.run_count, 1, 0);
    EXPECT_LIMIT(start.commit, 5, 6);
    EXPECT_LIMIT(start.compacted, 2, 3);
    EXPECT_LIMIT(start.damaged, 5, 6);
    EXPECT_LIMIT(start.lost, 1, 0);
    EXPECT_LIMIT(start.lost_term, 1, 0);
    EXPECT_LIMIT(start.lost_term, 3, 4);
    EXPECT_LIMIT(start.promised_us, (1ull << 48) - 1, 1ull << 48);
    EXPECT_LIMIT(start.members.index, 5, 6);
    EXPECT_LIMIT(start.previous.count, 0, 1); /* It has no list. */
}

TEST(test_the_library_gives_its_version_as_a_number_and_as_text)
{
    char text[32];
    const unsigned number = fl_version();
    (void)snprintf(text, sizeof text, "%u.%u.%u", number / 10000, number / 100 % 100, number % 100);
    assert_int_equal(number, FL_VERSION_NUMBER);
    assert_string_equal(fl_version_string(), text);
}
