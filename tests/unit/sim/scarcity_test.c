/* scarcity_test.c - memory that is refused once: the k-th allocation of log, host and server fails, for one k
 * after the other. A request may be refused, a connection may end, a node may stop; nothing crashes, nothing
 * is half done, and nothing acknowledged is lost.
 *
 * The floors are linked with their malloc, calloc and realloc renamed (CMakeLists.txt), so that neither the
 * world nor the tests run short. FL_TEST_CASES sets how many allocations fail, FL_TEST_LONG=1 makes it
 * all. */
#include <fairlead/sim.h>

#include "base/number.h"
#include "groups/disk/files.h"
#include "host/node/host.h"
#include "keyspace/acl/acl_text.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "server/state/command_table.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// cmocka wants the four headers above before its own.
#include <cmocka.h>

#include "log/records.h"
#include "support/listeners.h"
#include "support/nodes.h"
#include "support/seeds.h"

/* ------------------------------------------------------------------------------------------ scarce memory */

void *fl__scarce_malloc(size_t size);
void *fl__scarce_calloc(size_t count, size_t size);
void *fl__scarce_realloc(void *memory, size_t size);

static uint64_t asked, refused_at; /* Allocations so far; the one that fails, 0: none. */

static bool is_refused(void)
{
    return ++asked == refused_at;
}

void *fl__scarce_malloc(size_t size)
{
    return is_refused() ? NULL : malloc(size);
}

void *fl__scarce_calloc(size_t count, size_t size)
{
    return is_refused() ? NULL : calloc(count, size);
}

void *fl__scarce_realloc(void *memory, size_t size)
{
    return is_refused() ? NULL : realloc(memory, size);
}

/* Calls story(k) for one k after the other, of as many as the story without failures asks for. */
static void for_each_allocation(void (*story)(uint64_t k), uint64_t cases)
{
    story(0);
    uint64_t count = asked, stride = cases < count ? count / cases : 1;
    assert_true(count > 100);
    for (uint64_t k = 1; k <= count; k += stride)
        story(k);
}

/* -------------------------------------------------------------------------------------------------- nodes */

static void open_all(struct nodes *nodes)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        if (!nodes->hosts[n].node && nodes_open(nodes, n) != FL_OK)
            assert_int_equal(nodes_open(nodes, n), FL_OK); /* The second time there is memory. */
}

/* Three nodes are founded, take commands and start again. */
static void live_as_nodes(uint64_t k)
{
    struct nodes nodes;
    asked = 0;
    refused_at = k;
    nodes_init(&nodes, 3, 7);
    nodes.options.segment_size = 4096;
    open_all(&nodes);
    nodes_run(&nodes, 3 * NODES_SECOND);
    for (uint32_t round = 0; round < 10; round++) {
        for (uint32_t n = 0; n < nodes.count; n++)
            (void)nodes_propose(&nodes, n);
        (void)nodes_read(&nodes, round % nodes.count);
        nodes_run(&nodes, NODES_SECOND / 20);
    }
    nodes_run(&nodes, 6 * NODES_SECOND);
    for (uint32_t n = 0; n < nodes.count; n++)
        nodes_close(&nodes, n);
    open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    if (!nodes_settle(&nodes, 20 * NODES_SECOND))
        fail_msg("allocation %" PRIu64 ": it never came to rest", k);
    assert_true(k > 0 || nodes.told_count >= 30); /* Founding may have had to wait. */
    nodes_check(&nodes);
    nodes_release(&nodes);
}

static void test_nodes_survive_each_allocation_that_fails(void **state)
{
    (void)state;
    for_each_allocation(live_as_nodes, seeds_count(150, 1000000));
}

static void on_log_read(struct fl__wal_read *read)
{
    free(read->entries);
}

/* A segment that counts as being read is never freed, and keeps its node from closing. */
static void test_a_read_of_the_log_without_memory_holds_no_segment(void **state)
{
    struct nodes nodes;
    (void)state;
    refused_at = 0;
    nodes_init(&nodes, 1, 7);
    open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    nodes_must_settle(&nodes, NODES_SECOND);
    struct fl__wal *wal = nodes.hosts[0].node->wal;
    for (uint64_t k = 1; k <= 2; k++) {
        struct fl__wal_read read = {.first = 1, .last = 1, .size_max = 4096, .done = on_log_read};
        refused_at = asked + k;
        fl__wal_read(wal, &read);
        nodes_run(&nodes, NODES_SECOND);
        assert_int_equal(read.result, FL_ENOMEM);
        assert_int_equal(wal->layout.segments[0].reader_count, 0);
    }
    nodes_release(&nodes);
}

/* ------------------------------------------------------------------------------------------------ servers */

static uint64_t seed;

static void note_stop(void *has_stopped, const struct fl_sim_event *event)
{
    *(bool *)has_stopped |= strstr(event->text, "is out of service: memory ran out") ||
                            strstr(event->text, ": memory ran out while it was applied");
}

/* A node that has stopped for want of memory is no failure of the others, but they may be too few; nor is the
 * one command that is refused for it. */
static void live_as_servers(uint64_t k)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    asked = 0;
    refused_at = k;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.mode = FL_SIM_SERVERS;
    bool has_stopped = false;
    options.tell = note_stop;
    options.tell_context = &has_stopped;
    fl_sim_run(&options, &result);
    static const char *const follow[] = {"V1", "V12", "V13", "V14", "S1"};
    bool is_followed = has_stopped && strcmp(result.rule, "A6") == 0;
    for (size_t n = 0; n < sizeof follow / sizeof *follow; n++)
        is_followed |= k > 0 && strcmp(result.rule, follow[n]) == 0;
    if (result.failed && !is_followed)
        fail_msg("seed %" PRIu64 ", allocation %" PRIu64 ": %s", seed, k, result.text);
}

/* A wrong hash would make equal nodes look different. */
static void test_a_hash_of_users_without_memory_is_unknown_and_not_wrong(void **state)
{
    (void)state;
    refused_at = 0;
    struct fl__store *store = fl__store_create(&fl__commands, 1);
    assert_int_not_equal(fl__users_hash(fl__store_users(store), 1), 0);
    refused_at = asked + 1;
    assert_int_equal(fl__users_hash(fl__store_users(store), 1), 0);
    fl__store_destroy(store);
}

static void test_servers_survive_each_allocation_that_fails(void **state)
{
    (void)state;
    for (seed = 1; seed <= 3; seed++)
        for_each_allocation(live_as_servers, seeds_count(30, 100));
}

/* ---------------------------------------------------------------------------------------------- listeners */

static void live_as_listeners(uint64_t k)
{
    asked = 0;
    refused_at = k;
    listeners_live();
}

static void test_listeners_survive_each_allocation_that_fails(void **state)
{
    (void)state;
    for_each_allocation(live_as_listeners, 1000000);
}

/* ------------------------------------------------------------------------------------------- the keyspace */

enum { WRITES_BEFORE = 250, WRITE_OF_FLUSHALL = 450, WRITES = 1000, PICTURE_MAX = 200000 };

/* The n-th entry: SET with a deadline at first, then also APPEND and DEL, and one FLUSHALL. One in four is
 * done once, and that is soon forgotten. */
static int write_key(struct fl__store *store, uint32_t n)
{
    static const char value[300];
    static const uint32_t arg_counts[] = {5, 3, 2};
    char key[16], entry[400];
    const uint32_t kind = n < WRITES_BEFORE ? 0 : n % 3;
    const struct fl__bytes name = {key, (size_t)snprintf(key, sizeof key, "key%u", (unsigned)(n * 7 % 200))};
    const struct fl__bytes calls[][5] = {
        {{"set", 3}, name, {value, n % sizeof value}, {"px", 2}, {"60000", 5}},
        {{"append", 6}, name, {value, 9}},
        {{"del", 3}, name},
    };
    const struct fl__bytes flushall = {"flushall", 8},
                           *args = n == WRITE_OF_FLUSHALL ? &flushall : calls[kind];
    const uint32_t arg_count = n == WRITE_OF_FLUSHALL ? 1 : arg_counts[kind];
    const struct fl__once once = {n % 4 == 1 ? name : (struct fl__bytes){0}, 100};
    const size_t once_size = fl__payload_once_size(&once);
    fl__payload_once_write(entry, &once);
    fl__payload_command_write(entry + once_size, args, arg_count);
    const struct fl__bytes data = {entry, once_size + fl__payload_command_size(args, arg_count)};
    const struct fl__context context = {
        .index = n + 1, .time_us = 1000 * (uint64_t)n, .level = FL__ONCE_LEVEL};
    return fl__store_apply(store, &context, data, NULL);
}

/* Reads a picture beside the first of the writes, and returns its size or why there is none. *error is what
 * the writes gave. */
static int64_t walk_and_write(struct fl__store *store, char *out, int *error)
{
    uint32_t n = WRITES_BEFORE;
    int64_t size = 0, got = fl__snapshot_write_begin(store);
    while (got == FL_OK && (got = fl__snapshot_write_next(store, out + size, 500)) > 0) {
        size += got;
        assert_in_range(size, 1, PICTURE_MAX - 500);
        for (int k = 0; k < 6 && *error == FL_OK; k++)
            *error = write_key(store, n++);
        got = FL_OK;
    }
    fl__snapshot_write_end(store);
    while (n < WRITES && *error == FL_OK)
        *error = write_key(store, n++);
    return got < 0 ? got : size;
}

static int load(struct fl__store *store, const char *picture, int64_t size)
{
    int error = fl__store_load(store, NULL, 0);
    for (int64_t at = 0; at < size && error == FL_OK; at += 1000)
        error = fl__store_load(store, picture + at, (size_t)(size - at < 1000 ? size - at : 1000));
    return error != FL_OK ? error : fl__store_load(store, "", 0);
}

/* A picture may be given up, which does no harm to the keyspace; what cannot be loaded can be later. */
static void live_as_keyspace(uint64_t k)
{
    static uint64_t expected; /* The state after all writes. */
    char *picture = malloc(PICTURE_MAX);
    int error = FL_OK;
    refused_at = 0;
    struct fl__store *store = fl__store_create(&fl__commands, 1),
                     *loaded = fl__store_create(&fl__commands, 1);
    for (uint32_t n = 0; n < WRITES_BEFORE; n++)
        assert_int_equal(write_key(store, n), FL_OK);
    const uint64_t hash = fl__store_hash(store);
    asked = 0;
    refused_at = k;
    int64_t size = walk_and_write(store, picture, &error);
    assert_true(k > 0 ? size > 0 || size == FL_ENOMEM : size > 0 && error == FL_OK);
    if (k == 0)
        expected = fl__store_hash(store);
    else if (error == FL_OK)
        assert_int_equal(fl__store_hash(store), expected);
    if (size > 0) {
        error = load(loaded, picture, size);
        if (error != FL_OK)
            assert_int_equal(load(loaded, picture, size), FL_OK);
        assert_int_equal(fl__store_hash(loaded), hash);
    }
    fl__store_destroy(store);
    fl__store_destroy(loaded);
    free(picture);
}

static void test_a_keyspace_survives_each_allocation_that_fails_beside_its_picture(void **state)
{
    (void)state;
    for_each_allocation(live_as_keyspace, 1000000);
}

/* ----------------------------------------------------------------------------------- values with elements */

#define LONG_NAME "a-name-that-is-too-long-for-a-value-with-it-to-stay-in-one-piece-behind-its-key-"

static int apply_line(struct fl__store *store, const char *form, uint32_t n)
{
    char line[512], entry[1024], *rest;
    struct fl__bytes args[16];
    uint32_t count = 0;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    snprintf(line, sizeof line, form, n % 40, n % 7);
#pragma GCC diagnostic pop
    for (char *word = strtok_r(line, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest))
        args[count++] = (struct fl__bytes){word, strlen(word)};
    fl__payload_command_write(entry, args, count);
    const struct fl__bytes data = {entry, fl__payload_command_size(args, count)};
    const struct fl__context context = {.index = n + 1, .time_us = n, .level = FL__TYPES_LEVEL};
    return fl__store_apply(store, &context, data, NULL);
}

/* Either all that was written is there, or the store says that it has stopped. */
static void live_with_elements(uint64_t k)
{
    static const char *const forms[] = {
        "zadd z %u " LONG_NAME "%u",
        "zincrby z %u " LONG_NAME "%u",
        "zadd few %u member%u",
        "zunionstore u 2 z few",
        "zremrangebyrank z 0 0",
        "rpush l %u " LONG_NAME "%u " LONG_NAME,
        "lmove l m left right",
        "lrem l 1 %u",
        "hset h field%u " LONG_NAME "%u",
        "sadd s " LONG_NAME "%u",
        "copy l copy replace",
        "lset copy 0 %u",
        "lpop l",
        "zrangestore r u 0 -1",
    };
    static uint64_t expected;
    int error = FL_OK;
    refused_at = 0;
    struct fl__store *store = fl__store_create(&fl__commands, 1);
    asked = 0;
    refused_at = k;
    for (uint32_t n = 0; n < 600 && error == FL_OK; n++)
        error = apply_line(store, forms[n % (sizeof forms / sizeof *forms)], n);
    refused_at = 0;
    assert_true(error == FL_OK || (k > 0 && error == FL_ENOMEM));
    if (k == 0)
        expected = fl__store_hash(store);
    else if (error == FL_OK)
        assert_int_equal(fl__store_hash(store), expected);
    fl__store_destroy(store);
}

static void test_values_with_elements_survive_each_allocation_that_fails(void **state)
{
    (void)state;
    for_each_allocation(live_with_elements, seeds_count(500, 1000000));
}

static void test_a_groups_file_that_cannot_be_allocated_completes_with_an_error(void **state)
{
    char directory[] = "group-1";
    struct fl__loop loop = {.is_flushing = true};
    struct fl__group_store store = {.files = {&store.files, &store.files}};
    struct fl__group_io group = {.directory = directory, .store = &store};
    struct fl__files files = {0};
    struct fl_io_op ops[4] = {0};
    (void)state;
    fl__link_init(&loop.due);
    fl__group_init(&group, &loop);
    fl__files_init(&files);
    for (uint64_t k = 0; k < 4; k++) {
        refused_at = asked + 1 + k % 2; /* The file, or its request. */
        if (k < 2)
            fl__files_open(&files, &group, &ops[k], "group-1/log-1", FL_IO_READ);
        else
            fl__files_sync_directory(&files, &group, &ops[k], directory);
        assert_int_equal(ops[k].result, FL_ENOMEM);
    }
    refused_at = 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_values_with_elements_survive_each_allocation_that_fails),
        cmocka_unit_test(test_a_keyspace_survives_each_allocation_that_fails_beside_its_picture),
        cmocka_unit_test(test_listeners_survive_each_allocation_that_fails),
        cmocka_unit_test(test_nodes_survive_each_allocation_that_fails),
        cmocka_unit_test(test_a_read_of_the_log_without_memory_holds_no_segment),
        cmocka_unit_test(test_a_hash_of_users_without_memory_is_unknown_and_not_wrong),
        cmocka_unit_test(test_a_groups_file_that_cannot_be_allocated_completes_with_an_error),
        cmocka_unit_test(test_servers_survive_each_allocation_that_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
