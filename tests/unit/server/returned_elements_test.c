/* returned_elements_test.c - an element that is returned for a disconnected blocked client undoes no
 * deletion, also one that enters the log while the element is on its way. */
#include "keyspace/entry/levels.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/store.h"
#include "server/blocking/waiters.h"
#include "server/replica/snapshot.h"
#include "server/state/hash_seed.h"
#include "server/state/server.h"
#include "support/beside.h"
#include "support/calls.h"
#include "support/server_world.h"
#include "support/test.h"

#define SECOND 1000000u
#define WORDS_MAX 8

/* Applies a command that came through another node. */
static void apply_foreign(struct world *world, const char *line)
{
    char text[128], data[256], *rest;
    struct fl__bytes args[WORDS_MAX];
    uint32_t count = 0;
    (void)snprintf(text, sizeof text, "%s", line);
    for (char *word = strtok_r(text, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        args[count++] = fl__bytes_of(word);
    fl__payload_command_write(data, args, count);
    node_apply_data(world->node, data, fl__payload_command_size(args, count), NULL);
    world_run(world);
}

/* So many clients block on q and disconnect while `push` serves them. On return, the entries that give their
 * elements back are proposed, and not applied. */
static struct world *begin_return(const char *push, uint32_t client_count)
{
    struct world *world = world_create();
    struct fl_io_stream *blocked[4], *producer = client_connect(world);
    world->node->wall_us = world->node->clock_us;
    for (uint32_t k = 0; k < client_count; k++) {
        blocked[k] = client_connect(world);
        client_send(blocked[k], "BLPOP q 0\r\n");
    }
    world->node->holds_proposals = true;
    client_send(producer, push);
    for (uint32_t k = 0; k < client_count; k++)
        client_reset(blocked[k]);
    node_apply(world->node);
    world_run(world);
    assert_non_null(node_find(world->node, ASK_PROPOSE));
    return world;
}

static void expect_in_the_end(struct world *world, const char *line, const char *reply)
{
    world->node->holds_proposals = false;
    world_wait(world, SECOND);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, line);
    expect_text(client, reply);
    assert_null(world->server->waiters->requeued);
    assert_int_equal(world->server->waiters->requeued_in_flight, 0);
    world_destroy(world);
}

TEST(test_an_element_on_its_way_undoes_no_deletion)
{
    static const char *const deletions[][2] = {
        {"DEL q"},
        {"UNLINK r q"},
        {"FLUSHALL"},
        {"FLUSHDB"},
        {"SWAPDB 0 1"},
        {"RPUSH q b", "RENAME q r"},
        {"RPUSH q b", "MOVE q 1"},
        {"RPUSH q b", "PEXPIRE q 0"},
        {"RPUSH q b", "ZUNIONSTORE q 1 none"},
        {"SET q x", "GETDEL q"},
    };
    static const char *const pushes[] = {"RPUSH q a\r\n", "MULTI\r\nRPUSH q a\r\nEXPIRE q 500\r\nEXEC\r\n"};
    for (size_t k = 0; k < 2 * (sizeof deletions / sizeof *deletions); k++) {
        struct world *world = begin_return(pushes[k % 2], 1);
        for (size_t step = 0; step < 2 && deletions[k / 2][step] != NULL; step++)
            apply_foreign(world, deletions[k / 2][step]);
        expect_in_the_end(world, "EXISTS q\r\n", ":0\r\n");
    }
}

TEST(test_it_does_not_join_a_list_that_replaced_its_own)
{
    struct world *world = begin_return("RPUSH q a\r\n", 1);
    apply_foreign(world, "RPUSH r b");
    apply_foreign(world, "RENAME r q");
    expect_in_the_end(world, "LRANGE q 0 -1\r\n", "*1\r\n$1\r\nb\r\n");
}

TEST(test_a_list_that_loses_its_last_element_is_not_deleted)
{
    struct world *world = begin_return("RPUSH q a b\r\n", 1);
    apply_foreign(world, "LPOP q");
    expect_in_the_end(world, "LRANGE q 0 -1\r\n", "*1\r\n$1\r\na\r\n");
}

/* Deletes other keys until one of them has the slot of q. */
static void delete_neighbour(struct world *world)
{
    const fl_index before = fl__store_index(world->server->store);
    for (uint32_t k = 0; !fl__store_may_have_deleted(world->server->store, 0, fl__bytes_of("q"), before);
         k++) {
        char line[32];
        (void)snprintf(line, sizeof line, "DEL other%u", (unsigned)k);
        apply_foreign(world, line);
    }
}

TEST(test_deletions_of_other_keys_lose_no_element_and_keep_the_order)
{
    for (uint32_t applied = 0; applied < 3; applied++) {
        struct world *world = begin_return("RPUSH q a b c\r\n", 3);
        for (uint32_t k = 0; k < applied; k++)
            node_apply(world->node);
        delete_neighbour(world);
        node_apply(world->node);
        world_run(world);
        delete_neighbour(world);
        while (node_find(world->node, ASK_PROPOSE) != NULL) { /* One at a time, with turns between them. */
            node_apply(world->node);
            world_run(world);
        }
        expect_in_the_end(world, "LRANGE q 0 -1\r\n", "*3\r\n$1\r\nc\r\n$1\r\nb\r\n$1\r\na\r\n");
    }
}

TEST(test_a_retry_after_an_unknown_outcome_undoes_no_deletion)
{
    struct world *world = begin_return("RPUSH q a\r\n", 1);
    apply_foreign(world, "DEL q");
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
    expect_in_the_end(world, "EXISTS q\r\n", ":0\r\n");
}

/* The node gets a snapshot in the place of the entries that follow the pop: one of them is `line`. */
static void skip_entry(struct world *world, const char *line)
{
    static char bytes[1 << 16];
    struct calls other;
    size_t size = 0;
    calls_begin(&other);
    fl__store_set_seed(other.store, fl__hash_seed(&world->node->status));
    other.level = FL__DELETIONS_LEVEL;
    other.index = world->node->log_count;
    (void)calls_say(&other, line);
    assert_int_equal(fl__snapshot_write_begin(other.store), FL_OK);
    for (int64_t got; (got = fl__snapshot_write_next(other.store, bytes + size, sizeof bytes - size)) > 0;)
        size += (size_t)got;
    calls_end(&other);
    assert_int_equal(fl__snapshot_functions.load(world->server, NULL, 0), FL_OK);
    assert_int_equal(fl__snapshot_functions.load(world->server, bytes, size), FL_OK);
    assert_int_equal(fl__snapshot_functions.load(world->server, "", 0), FL_OK);
    apply_foreign(world, "SET later x");
    node_answer(world->node, ASK_PROPOSE, FL_EUNKNOWN);
}

TEST(test_a_deletion_counts_also_if_the_node_gets_it_in_a_snapshot)
{
    struct world *world = begin_return("RPUSH q a\r\n", 1);
    skip_entry(world, "DEL q");
    expect_in_the_end(world, "EXISTS q\r\n", ":0\r\n");
    world = begin_return("RPUSH q a\r\n", 1);
    skip_entry(world, "SET r x");
    expect_in_the_end(world, "EXISTS q\r\n", ":1\r\n");
}

/* A node that has loaded a snapshot has no tables for empty databases, and one that has not has some. */
TEST(test_flushall_counts_for_databases_that_never_had_a_key)
{
    struct calls calls;
    calls_begin(&calls);
    calls.level = FL__DELETIONS_LEVEL;
    calls_expect(&calls, "FLUSHALL", "+OK\r\n");
    for (uint32_t database = 0; database < FL__DATABASE_COUNT; database++) {
        assert_true(fl__store_may_have_deleted(calls.store, database, fl__bytes_of("q"), 0));
        assert_false(fl__store_may_have_deleted(calls.store, database, fl__bytes_of("q"), 1));
    }
    calls_end(&calls);
}

TEST(test_deletions_are_saved_from_level_7_on)
{
    for (uint32_t level = FL__DELETIONS_LEVEL - 1; level <= FL__DELETIONS_LEVEL; level++) {
        struct calls calls;
        struct beside beside = {0};
        calls_begin(&calls);
        calls.level = level;
        calls_expect(&calls, "DEL q r", ":0\r\n");
        beside_step(&beside, calls.store, 0);
        calls_expect(&calls, "DEL s", ":0\r\n");
        beside_end(&beside, calls.store);
        assert_int_equal(fl__store_may_have_deleted(calls.store, 0, fl__bytes_of("q"), 0),
                         level == FL__DELETIONS_LEVEL);
        calls_end(&calls);
    }
}
