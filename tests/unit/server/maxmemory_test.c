/* maxmemory_test.c - a server that evicts keys, its settings in the cluster, and its ticks. */
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/entry/upkeep_format.h"
#include "keyspace/store/database.h"
#include "keyspace/store/state.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define OOM "-OOM command not allowed when used memory > 'maxmemory'. [FL3003]\r\n"
#define SECOND 1000000u
#define LIMIT 200000

/* As expect(), for a line that is no literal. */
static void ask(struct fl_io_stream *client, const char *line, const char *reply)
{
    client_queue_text(client, line);
    expect(client, "", reply);
}

static uint64_t memory_of(const struct world *world)
{
    return fl__store_memory(world->server->store);
}

static uint64_t evicted_by(const struct world *world)
{
    return world->server->store->evicted_count;
}

static void fill(struct fl_io_stream *client, uint32_t from, uint32_t end)
{
    for (uint32_t k = from; k < end; k++) {
        char line[64];
        snprintf(line, sizeof line, "SETRANGE k%u 999 x", (unsigned)k);
        ask(client, line, ":1000\r\n");
    }
}

/* A cache that is 5 % above its limit, and whose entries the test applies. */
static struct fl_io_stream *overfill(struct world *world)
{
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET maxmemory-policy allkeys-lru", OK);
    fill(client, 0, 200);
    world->server->options.memory_max = memory_of(world) * 100 / 105;
    world->node->holds_proposals = true;
    return client;
}

static void go_on(struct world *world)
{
    world->node->holds_proposals = false;
    world_run(world);
}

static const char *describe(struct fl__bytes data)
{
    static char text[160];
    fl__payload_describe(data, text, sizeof text);
    return text;
}

static const char *next_proposal(struct world *world)
{
    const struct fl_request *request = node_find(world->node, ASK_PROPOSE);
    return request == NULL ? "" : describe((struct fl__bytes){request->data, request->size});
}

static const char *last_entry(const struct world *world)
{
    const struct world_entry *entry = &world->node->log[world->node->log_count - 1];
    return describe((struct fl__bytes){entry->data, entry->size});
}

static void fail_proposal(struct world *world)
{
    node_answer(world->node, ASK_PROPOSE, FL_EUNAVAILABLE);
    world_run(world);
}

static void set_on_another_node(struct world *world, const char *name, const char *value)
{
    const struct fl__bytes args[] = {fl__bytes_of("CONFIG"), fl__bytes_of("SET"), fl__bytes_of(name),
                                     fl__bytes_of(value)};
    char data[128];
    fl__upkeep_write_settings(data, false);
    fl__payload_command_write(data + FL__SETTINGS_HEAD_SIZE, args, 4);
    node_apply_data(world->node, data, FL__SETTINGS_HEAD_SIZE + fl__payload_command_size(args, 4), NULL);
    world_run(world);
}

static void expect_setting(struct fl_io_stream *client, const char *name, const char *value)
{
    char line[64], reply[160];
    snprintf(line, sizeof line, "CONFIG GET %s", name);
    snprintf(reply, sizeof reply, "*2\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n", strlen(name), name, strlen(value),
             value);
    ask(client, line, reply);
}

/* ----------------------------------------------------------------------------------------------- evicting */

TEST(test_a_full_cache_takes_writes_and_spares_other_databases)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *listener = client_connect(world);
    expect(client, "SET lock 1", OK);
    expect(client, "CONFIG SET maxmemory 200000 maxmemory-policy allkeys-lru maxmemory-databases 1", OK);
    expect(client, "CONFIG SET notify-keyspace-events Ee", OK);
    expect_part(listener, "SUBSCRIBE __keyevent@1__:evicted", "subscribe");
    expect(client, "SELECT 1", OK);
    fill(client, 0, 1000);
    assert_in_range(memory_of(world), LIMIT * 95 / 100, LIMIT);
    uint64_t event_count = 0;
    for (const char *at = client_take(listener); (at = strstr(at, "message")) != NULL; at++)
        event_count++;
    assert_int_equal(event_count, 1000 - world->server->store->bases[1]->map.count);
    char line[64];
    snprintf(line, sizeof line, "evicted_keys:%llu\r\n", (unsigned long long)event_count);
    expect_part(client, "INFO stats", line);
    expect_part(client, "INFO memory", "maxmemory_policy:allkeys-lru\r\nmaxmemory_databases:1\r\n");
    expect(client, "CONFIG RESETSTAT", OK);
    expect_part(client, "INFO stats", "evicted_keys:0\r\n");
    expect(client, "SELECT 0", OK);
    expect(client, "GET lock", "$1\r\n1\r\n");
    world_destroy(world);
}

TEST(test_above_the_limit_all_that_may_add_data_waits_for_eviction)
{
    static const char *const cases[][3] = {
        {"", "SET a 1\r\n", OK},
        {"", "EVAL \"return redis.call('set','a',1)\" 0\r\n", OK},
        {"", "ONCE token DEL a\r\n", ":0\r\n"},
        {"", "BLMOVE list other LEFT LEFT 0\r\n", "$1\r\nx\r\n"},
        {"MULTI\r\n", "SET a 1\r\n", "+QUEUED\r\n"},
        {"MULTI\r\nSET a 1\r\n", "EXEC\r\n", "*1\r\n" OK},
        {"MULTI\r\nEVAL \"return redis.call('set','a',1)\" 0\r\n", "EXEC\r\n", "*1\r\n" OK},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct world *world = world_create();
        struct fl_io_stream *client = overfill(world), *reader = client_connect(world);
        const uint64_t limit = world->server->options.memory_max;
        world->server->options.memory_max = 0;
        go_on(world);
        expect(client, "RPUSH list x", ":1\r\n");
        client_send(client, cases[k][0]);
        (void)client_take(client);
        world->server->options.memory_max = limit;
        world->node->holds_proposals = true;
        client_send(client, cases[k][1]);
        expect_text(client, "");
        assert_int_equal(world->node->waiting, 1);
        expect(reader, "STRLEN k199", ":1000\r\n");
        go_on(world);
        expect_text(client, cases[k][2]);
        world_destroy(world);
    }
}

TEST(test_a_write_is_refused_at_once_if_nothing_can_be_evicted)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET maxmemory-policy volatile-lru", OK);
    fill(client, 0, 10);
    expect(client, "EXPIRE k0 100", ":1\r\n");
    expect(client, "CONFIG SET maxmemory 1", OK);
    expect(client, "SET a 1", OOM);
    expect(client, "DBSIZE", ":9\r\n");
    const uint64_t proposed = world->node->proposed;
    expect(client, "SET a 1", OOM);
    world_wait(world, 2 * SECOND);
    assert_int_equal(world->node->proposed, proposed);
    world_destroy(world);
}

TEST(test_a_write_that_waits_in_vain_is_refused_at_the_time_out)
{
    struct world *world = world_create();
    struct fl_io_stream *client = overfill(world);
    client_send(client, "SET a 1\r\n");
    world_wait(world, 3 * SECOND);
    expect_text(client, "");
    world_wait(world, 2 * SECOND);
    expect_text(client, OOM);
    go_on(world);
    expect(client, "SET a 1", OK);
    world_destroy(world);
}

/* Otherwise a node that lags would evict again at each time-out, for the same excess. */
TEST(test_a_node_names_victims_only_if_its_last_entry_was_applied)
{
    struct world *world = world_create();
    (void)overfill(world);
    world_wait(world, SECOND); /* It gets no write. */
    assert_string_equal(next_proposal(world), "(evict 0 keys)");
    node_apply(world->node);
    world_run(world);
    assert_string_equal(next_proposal(world),
                        "(evict 6 keys)"); /* A third of the excess: it has two peers. */
    assert_int_equal(world->node->waiting, 1);
    fail_proposal(world);
    assert_string_equal(next_proposal(world), "");
    world_wait(world, SECOND / 5);
    assert_string_equal(next_proposal(world), "(evict 0 keys)");
    go_on(world);
    assert_in_range(memory_of(world) * 100 / world->server->options.memory_max, 96, 98);
    world_destroy(world);
}

TEST(test_a_paused_node_and_a_denied_write_evict_nothing)
{
    struct world *world = world_create();
    struct fl_io_stream *client = overfill(world), *reader = client_connect(world);
    world->server->options.memory_max = 0;
    go_on(world);
    expect(client, "ACL SETUSER reader on nopass ~* +@read", OK);
    expect(reader, "AUTH reader x", OK);
    world->server->options.memory_max = memory_of(world) * 100 / 99;
    expect_part(reader, "SET a 1", "-NOPERM");
    expect_part(reader, "CONFIG SET maxmemory-policy allkeys-random", "-NOPERM");
    world_wait(world, SECOND);
    expect(client, "CLIENT PAUSE 2000 WRITE", OK);
    expect(client, "CONFIG SET maxmemory 100000", OK);
    world_wait(world, SECOND);
    assert_int_equal(evicted_by(world), 0);
    world_wait(world, 2 * SECOND);
    assert_in_range(memory_of(world), 95000, 100000);
    world_destroy(world);
}

TEST(test_eviction_aborts_a_transaction_that_watches_the_key)
{
    struct world *world = world_create();
    struct fl_io_stream *client = overfill(world), *watcher = client_connect(world);
    expect(watcher, "WATCH k0", OK);
    go_on(world);
    expect(client, "CONFIG SET maxmemory 10000", OK);
    world_wait(world, SECOND);
    expect(watcher, "MULTI\r\nDEL a\r\nEXEC", OK "+QUEUED\r\n*-1\r\n");
    world_destroy(world);
}

TEST(test_reads_of_a_client_with_no_touch_are_no_use)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    expect(client, "CONFIG SET maxmemory-policy allkeys-lfu lfu-log-factor 0", OK);
    expect(client, "SET a 1\r\nCLIENT NO-TOUCH on", OK OK);
    expect(client, "STRLEN a\r\nMULTI\r\nSTRLEN a\r\nEXEC", ":1\r\n" OK "+QUEUED\r\n*1\r\n:1\r\n");
    expect(client, "OBJECT FREQ a", ":5\r\n");
    expect(client, "TOUCH a", ":1\r\n");
    expect(other, "STRLEN a\r\nSTRLEN a\r\nOBJECT FREQ a", ":1\r\n:1\r\n:8\r\n");
    world_destroy(world);
}

/* ----------------------------------------------------------------------------------------------- settings */

TEST(test_a_call_with_both_kinds_of_settings_is_all_or_nothing)
{
    static const char call[] = "CONFIG SET maxmemory 1mb maxmemory-policy allkeys-lru\r\n";
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->holds_proposals = true;
    client_send(client, call);
    assert_string_equal(next_proposal(world), "CONFIG SET maxmemory-policy allkeys-lru");
    fail_proposal(world);
    assert_non_null(strstr(client_take(client), "-CLUSTERDOWN"));
    expect_setting(client, "maxmemory", "0");
    client_send(client, call);
    client_end(client);
    go_on(world);
    assert_int_equal(world->server->options.memory_max, 1 << 20);
    assert_int_equal(world->server->cluster->policy, FL__ALLKEYS_LRU);
    world_destroy(world);
}

TEST(test_a_call_with_the_password_is_all_or_nothing)
{
    static const char call[] = "CONFIG SET maxmemory 1mb requirepass secret\r\n";
    struct world *world = world_create();
    world->node->status.level = FL__AGREEMENT_LEVEL;
    struct fl_io_stream *client = client_connect(world);
    expect_part(client, "CONFIG SET requirepass secret maxmemory-policy allkeys-lru", "need a call each");
    world->node->holds_proposals = true;
    client_send(client, call);
    fail_proposal(world);
    assert_non_null(strstr(client_take(client), "-CLUSTERDOWN"));
    expect_setting(client, "maxmemory", "0");
    client_send(client, call);
    go_on(world);
    expect_text(client, OK);
    assert_int_equal(world->server->options.memory_max, 1 << 20);
    expect_part(client_connect(world), "GET a", "-NOAUTH");
    world_destroy(world);
}

TEST(test_the_calls_of_a_program_that_starts_succeed_without_the_cluster)
{
    static const char call[] = "CONFIG SET maxmemory-policy NoEviction notify-keyspace-events Ex timeout 5";
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->holds_proposals = true;
    ask(client, call, OK);
    expect(client, "CONFIG SET timeout 0", OK);
    world_wait(world, SECOND);
    assert_string_equal(next_proposal(world),
                        "(from a node) CONFIG SET maxmemory-policy noeviction notify-keyspace-events xE");
    ask(client, call, OK);
    expect(client, "MULTI\r\nCONFIG SET notify-keyspace-events Kg maxmemory-policy noeviction\r\nEXEC",
           OK "+QUEUED\r\n*1\r\n" OK);
    expect_part(client, "MULTI\r\nCONFIG SET maxmemory-policy allkeys-lru\r\nEXEC", "in a transaction");
    go_on(world);
    assert_non_null(strstr(last_entry(world), "notify-keyspace-events gK"));
    world_destroy(world);
}

/* The node has not applied yet what another node has set. */
TEST(test_noeviction_reaches_the_log_even_if_it_seems_to_be_in_force)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->holds_proposals = true;
    expect(client, "CONFIG SET maxmemory-policy noeviction", OK);
    set_on_another_node(world, "maxmemory-policy", "allkeys-lru");
    go_on(world);
    expect_setting(client, "maxmemory-policy", "noeviction");
    /* But it is not repeated after a later call. */
    world->node->holds_proposals = true;
    expect(client, "CONFIG SET maxmemory-policy noeviction", OK);
    client_send(client, "CONFIG SET maxmemory-policy volatile-ttl\r\n");
    fail_proposal(world);
    go_on(world);
    world_wait(world, SECOND);
    expect_text(client, OK);
    expect_setting(client, "maxmemory-policy", "volatile-ttl");
    world_destroy(world);
}

TEST(test_a_node_publishes_its_own_events_and_those_of_the_cluster)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *listener = client_connect(world);
    expect_part(listener, "SUBSCRIBE __keyevent@0__:set", "subscribe");
    set_on_another_node(world, "notify-keyspace-events", "E$");
    expect(client, "SET a 1", OK);
    assert_non_null(strstr(client_take(listener), "message"));
    /* CONFIG SET shows its value at once, also while earlier values are on their way. */
    world->node->holds_proposals = true;
    expect(client, "CONFIG SET notify-keyspace-events KEA\r\nCONFIG SET notify-keyspace-events Kg", OK OK);
    expect_setting(client, "notify-keyspace-events", "gK");
    node_apply(world->node);
    world_run(world);
    expect_setting(client, "notify-keyspace-events", "gK");
    fail_proposal(world);
    go_on(world);
    world_wait(world, SECOND);
    assert_string_equal(last_entry(world), "(from a node) CONFIG SET notify-keyspace-events gK");
    set_on_another_node(world, "notify-keyspace-events", "Ex");
    expect_setting(client, "notify-keyspace-events", "gxKE");
    set_on_another_node(world, "notify-keyspace-events", "");
    expect_setting(client, "notify-keyspace-events", "gK");
    world_destroy(world);
}

TEST(test_a_request_is_given_up_after_a_minute)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_propose = FL_EUNAVAILABLE;
    expect(client, "CONFIG SET notify-keyspace-events Ex", OK);
    world_wait(world, 61 * SECOND);
    world->node->refuse_propose = FL_OK;
    world_wait(world, SECOND);
    assert_int_equal(world->node->log_count, 0);
    expect_setting(client, "notify-keyspace-events", "xE");
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------------ options */

static struct world *create_with_options(const char *policy, const char *databases)
{
    const struct fl_server_setting settings[] = {{"maxmemory-policy", policy},
                                                 {"maxmemory-databases", databases}};
    struct fl_server_options options;
    world_options(&options);
    options.settings = policy != NULL ? settings : settings + 1;
    options.setting_count = (policy != NULL ? 1u : 0u) + (databases != NULL ? 1u : 0u);
    struct world *world = world_create_with(&options);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    return world;
}

/* Another member now runs with these options. */
static void restart_peer(struct world *world, unsigned peer, const char *policy, const char *databases)
{
    struct world *other = create_with_options(policy, databases);
    world->node->values[peer] = other->node->values[0];
    world_destroy(other);
}

TEST(test_options_take_effect_in_one_entry_when_most_voters_have_them)
{
    struct world *world = create_with_options("ALLKEYS-LFU", "2 1");
    restart_peer(world, 1, "allkeys-lfu", NULL);
    restart_peer(world, 2, NULL, NULL);
    world_wait(world, 2 * SECOND);
    restart_peer(world, 2, "allkeys-lfu", "1,2");
    world->node->status.peers[2].voter = false;
    world_wait(world, 2 * SECOND);
    world->node->status.peers[2].voter = world->node->status.peers[2].member.is_witness = true;
    world->node->status.level = FL__AGREEMENT_LEVEL - 1;
    world_wait(world, 2 * SECOND);
    assert_int_equal(world->node->proposed, 0);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    world_wait(world, 2 * SECOND);
    assert_int_equal(world->node->log_count, 1);
    assert_non_null(
        strstr(last_entry(world), "CONFIG SET maxmemory-policy allkeys-lfu maxmemory-databases 1,2"));
    world_destroy(world);
}

TEST(test_unchanged_options_undo_no_config_set)
{
    struct world *world = create_with_options("allkeys-lru", "all");
    struct fl_io_stream *client = client_connect(world);
    restart_peer(world, 1, "allkeys-lru", "all");
    world_wait(world, SECOND);
    expect(client, "CONFIG SET maxmemory-policy volatile-ttl maxmemory-databases 1", OK);
    restart_peer(world, 1, "allkeys-random", "all");
    world_wait(world, SECOND);
    restart_peer(world, 1, "allkeys-lru", "all");
    world_wait(world, SECOND);
    expect_setting(client, "maxmemory-policy", "volatile-ttl");
    expect_setting(client, "maxmemory-databases", "1");
    restart_peer(world, 1, "allkeys-random", "all");
    restart_peer(world, 2, "allkeys-random", "all");
    world_wait(world, SECOND);
    expect_setting(client, "maxmemory-policy", "allkeys-random");
    world_destroy(world);
}

TEST(test_a_node_evicts_nothing_until_the_options_of_a_majority_are_in_the_log)
{
    static const struct {
        const char *policy, *databases;
        bool evicts;
    } cases[] = {{"noeviction", NULL, false}, {NULL, "1", false}, {"allkeys-lfu", NULL, true}};
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct world *world = create_with_options(NULL, NULL);
        (void)overfill(world);
        restart_peer(world, 1, cases[k].policy, cases[k].databases);
        restart_peer(world, 2, cases[k].policy, cases[k].databases);
        for (uint32_t failures = 0; failures < 5; failures++) {
            world_wait(world, SECOND);
            assert_non_null(strstr(next_proposal(world), "(options of"));
            fail_proposal(world);
        }
        go_on(world);
        world_wait(world, 2 * SECOND);
        assert_int_equal(evicted_by(world) > 0, cases[k].evicts);
        world_destroy(world);
    }
}

TEST(test_a_node_whose_noeviction_awaits_its_majority_evicts_nothing)
{
    for (int evicts = 0; evicts < 2; evicts++) {
        struct world *world = create_with_options(evicts ? "allkeys-lfu" : "noeviction", NULL);
        (void)overfill(world);
        go_on(world);
        world_wait(world, 2 * SECOND);
        assert_int_equal(world->server->cluster->policy, FL__ALLKEYS_LRU);
        assert_int_equal(evicted_by(world) > 0, evicts);
        world_destroy(world);
    }
}

/* -------------------------------------------------------------------------------------------------- ticks */

TEST(test_ticks_follow_each_other_while_keys_are_overdue)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "EVAL \"for k=1,5000 do redis.call('set',k,1,'px',5) end\" 0", "$-1\r\n");
    const uint64_t proposed = world->node->proposed;
    world->node->status.leader_time_us = world->node->clock_us += SECOND;
    world_wait(world, FL__ROUND_US);
    assert_int_equal(world->server->store->expired_count, 5000);
    world_wait(world, SECOND);
    assert_int_equal(world->node->proposed - proposed, 5);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------- large copies */

#define MIB (UINT64_C(1) << 20)

/* Fifteen copies of the list take 600 MiB. */
static void queue_copies(struct fl_io_stream *client)
{
    expect(client, "MULTI", OK);
    for (int k = 0; k < 15; k++)
        expect(client, "COPY list copy REPLACE", "+QUEUED\r\n");
}

static uint64_t room_of_next_proposal(struct world *world)
{
    const struct fl_request *request = node_find(world->node, ASK_PROPOSE);
    struct fl__payload_reader reader = {0};
    fl__payload_open(&reader, (struct fl__bytes){request->data, request->size});
    return reader.sender.room;
}

TEST(test_large_copies_get_the_room_below_maxmemory_once)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *other = client_connect(world);
    expect(client, "EVAL \"for i=1,40 do redis.call('rpush','list',string.rep('x',2^20)) end\" 0", "$-1\r\n");
    world->server->options.memory_max = 1000 * MIB;
    queue_copies(client);
    queue_copies(other);
    world->node->holds_proposals = true;
    expect(client, "EXEC", "");
    expect(other, "EXEC", "");
    go_on(world);
    assert_non_null(strstr(client_take(client), "*15\r\n:1\r\n"));
    assert_non_null(strstr(client_take(other), "needs room below maxmemory"));

    world->node->holds_proposals = true;
    expect(client, "COPY list second", "");
    assert_in_range(room_of_next_proposal(world), 40 * MIB, 46 * MIB);
    go_on(world);
    queue_copies(other);
    expect_part(other, "EXEC", "*15\r\n:1\r\n");
    world->server->options.memory_max = 700 * MIB;
    queue_copies(other);
    expect_part(other, "EXEC", "needs room below maxmemory");
    world_destroy(world);
}
