/* vitals_test.c - the vitals in a node's view, and the last hour that it keeps. The node is the test's own:
 * see support/server_world.h. */
#include "server/admin/vitals.h"
#include "server/monitor/history.h"
#include "server/monitor/publisher.h"
#include "server/monitor/status.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#include <cjson/cJSON.h>

#define MS ((fl_time_us)1000)
#define SECOND ((fl_time_us)1000000)

/* Places in a sample. */
enum { END_S, WRITES, WRITES_P50, WRITES_P99, READS, READS_P50, READS_P99, SYNC, MEMORY, DISK, LAGS };

static void ignore(void *context, const struct fl__overview *overview)
{
    (void)context;
    (void)overview;
}

static cJSON *ask_history(struct fl_io_stream *client, const char *command)
{
    client_send(client, command);
    client_send(client, "\r\n");
    const char *text = client_take(client), *json = strchr(text, '{');
    if (text[0] != '$' || json == NULL)
        fail_msg("this is no history: %s", text);
    cJSON *history = cJSON_Parse(json);
    assert_non_null(history);
    return history;
}

static const cJSON *samples_of(const cJSON *history)
{
    return cJSON_GetObjectItemCaseSensitive(history, "samples");
}

static uint64_t number(const cJSON *samples, int sample, int place)
{
    const cJSON *item = cJSON_GetArrayItem(cJSON_GetArrayItem(samples, sample), place);
    assert_true(cJSON_IsNumber(item));
    return (uint64_t)item->valuedouble;
}

TEST(test_an_hour_is_kept_in_samples_of_even_seconds)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, 4000 * SECOND);
    cJSON *history = ask_history(client, "FAIRLEAD HISTORY");
    const cJSON *samples = samples_of(history);
    uint64_t now_s = world_io_wall(&world->io) / SECOND;
    assert_int_equal(cJSON_GetArraySize(samples), 720);
    for (int k = 0; k < 720; k++)
        assert_int_equal(number(samples, k, END_S), now_s / 5 * 5 - 5 * (719 - (uint64_t)k));
    cJSON_Delete(history);
    world_destroy(world);
}

TEST(test_only_samples_after_a_second_are_told_if_one_is_named)
{
    char command[64];
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, 60 * SECOND);
    cJSON *history = ask_history(client, "FAIRLEAD HISTORY");
    int count = cJSON_GetArraySize(samples_of(history));
    snprintf(command, sizeof command, "FAIRLEAD HISTORY SINCE %llu",
             (unsigned long long)number(samples_of(history), count - 3, END_S));
    cJSON_Delete(history);
    history = ask_history(client, command);
    assert_int_equal(cJSON_GetArraySize(samples_of(history)), 2);
    cJSON_Delete(history);
    expect(client, "FAIRLEAD HISTORY SINCE", "-ERR syntax error\r\n");
    expect(client, "FAIRLEAD HISTORY SINCE -1", "-ERR value is not an integer or out of range\r\n");
    world_destroy(world);
}

/* `quick` writes of 1 ms and `slow` ones of 50 ms, and as many reads that take no time. */
static void call(struct world *world, struct fl_io_stream *client, unsigned quick, unsigned slow)
{
    for (unsigned k = 0; k < quick + slow; k++) {
        world->node->holds_proposals = true;
        client_send(client, "SET a 1\r\n");
        world_wait(world, k < quick ? MS : 50 * MS);
        world->node->holds_proposals = false;
        world_run(world);
        client_send(client, "GET a\r\n");
        client_take(client);
    }
}

TEST(test_a_sample_has_what_clients_did_and_how_long_it_took)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    struct fl_node_status *status = &world->node->status;
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, 6 * SECOND); /* A sample has just begun. */
    status->peers[1].match = 0;
    call(world, client, 97, 3);
    world_wait(world, 5 * SECOND);
    cJSON *history = ask_history(client, "FAIRLEAD HISTORY");
    const cJSON *samples = samples_of(history);
    int last = cJSON_GetArraySize(samples) - 1;
    assert_int_equal(number(samples, last, WRITES), 20);
    assert_int_equal(number(samples, last, READS), 20);
    assert_in_range(number(samples, last, WRITES_P50), 1000, 1150);
    assert_in_range(number(samples, last, WRITES_P99), 50000, 57500);
    assert_in_range(number(samples, last, READS_P99), 0, 1);
    assert_int_equal(number(samples, last, LAGS + 1), 100);
    assert_int_equal(number(samples, last, LAGS), 0);
    cJSON_Delete(history);
    world_destroy(world);
}

TEST(test_counters_that_begin_anew_give_no_nonsense)
{
    struct fl__rate writes, reads;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, SECOND);
    call(world, client, 50, 0);
    world_wait(world, SECOND);
    expect(client, "CONFIG RESETSTAT", "+OK\r\n");
    call(world, client, 10, 0);
    world_wait(world, SECOND);
    fl__history_last(world->server->history, &writes, &reads);
    assert_int_equal(writes.per_second, 10);
    assert_in_range(writes.p99_us, 1000, 1150);
    world_wait(world, 2 * SECOND);
    fl__history_last(world->server->history, &writes, &reads);
    assert_int_equal(writes.per_second + writes.p99_us + reads.per_second, 0);
    world_destroy(world);
}

TEST(test_a_clock_that_is_set_back_forgets_what_was_later)
{
    struct fl__overview overview;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, 60 * SECOND);
    fl__server_watch(world->server, NULL, NULL);
    for (unsigned k = 1; k <= 3; k++) {
        world_wait(world, 5 * SECOND);
        fl__overview_take(world->server, &overview);
        overview.common.wall_us -= 3600 * SECOND;
        fl__history_look(world->server, &overview);
    }
    cJSON *history = ask_history(client, "FAIRLEAD HISTORY");
    assert_int_equal(cJSON_GetArraySize(samples_of(history)), 3);
    assert_int_equal(number(samples_of(history), 2, END_S), overview.common.wall_us / SECOND / 5 * 5);
    cJSON_Delete(history);
    world_destroy(world);
}

TEST(test_a_node_without_a_web_port_keeps_nothing)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world_wait(world, 60 * SECOND);
    assert_null(world->server->history);
    cJSON *history = ask_history(client, "FAIRLEAD HISTORY");
    assert_int_equal(cJSON_GetArraySize(samples_of(history)), 0);
    cJSON_Delete(history);
    world_destroy(world);
}

TEST(test_a_web_address_is_told_only_if_others_can_use_it)
{
    static const struct {
        const char *web, *client, *peer, *told;
    } cases[] = {
        {"", "10.0.0.1:7600", "10.0.0.1:7601", ""},
        {"127.0.0.1:7602", "10.0.0.1:7600", "10.0.0.1:7601", ""},
        {"localhost:7602", "db1:7600", "db1:7601", ""},
        {"127.0.0.1:7612", "127.0.0.1:7610", "127.0.0.1:7611", "127.0.0.1:7612"},
        {"10.0.0.1:7602", "10.0.0.1:7600", "10.0.0.1:7601", "10.0.0.1:7602"},
        {"0.0.0.0:7602", "db1:7600", "10.0.0.1:7601", "db1:7602"},
        {"0.0.0.0:7602", "0.0.0.0:7600", "10.0.0.1:7601", "10.0.0.1:7602"},
        {"[::]:7602", "[2001:db8::1]:7600", "[2001:db8::1]:7601", "[2001:db8::1]:7602"},
    };
    char web[FL_ADDRESS_MAX];
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct fl__overview *overview = calloc(1, sizeof *overview);
        snprintf(overview->web, sizeof overview->web, "%s", cases[k].web);
        overview->common.node.peer_count = 2;
        overview->common.node.peers[1].self = true;
        snprintf(overview->common.node.peers[1].member.address, FL_ADDRESS_MAX, "%s", cases[k].peer);
        fl__vitals_web(overview, cases[k].client, web);
        assert_string_equal(web, cases[k].told);
        free(overview);
    }
}

TEST(test_a_view_has_version_uptime_limits_and_rates)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    fl__server_watch(world->server, ignore, NULL);
    world_wait(world, 3 * SECOND);
    client_send(client, "FAIRLEAD VIEW\r\n");
    const char *text = client_take(client);
    assert_non_null(strstr(text, "\"version\":\""));
    assert_non_null(strstr(text, "\"uptime_us\":3000000,\"vitals\":{\"memory_max\":"));
    assert_non_null(strstr(text, "\"writes\":0,\"writes_p50_us\":0,\"writes_p99_us\":0,\"reads\":0"));
    world_destroy(world);
}
