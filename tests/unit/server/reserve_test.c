/* reserve_test.c - an operator reaches a node that is at maxclients, and applications do not. */
#include "server/config/setting.h"
#include "server/connection/reserve.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define PONG "+PONG\r\n"
#define FULL "-ERR max number of clients reached\r\n"
#define SECOND ((fl_time_us)1000000)

static struct world *create_full(void)
{
    struct fl_server_options options;
    world_options(&options);
    options.clients_max = 1;
    options.password = "secret";
    struct world *world = world_create_with(&options);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "AUTH secret", OK);
    expect(client, "ACL SETUSER app on >app ~* +@all -@admin", OK);
    return world;
}

static struct fl_io_stream *log_in(struct world *world, const char *line)
{
    struct fl_io_stream *client = client_connect(world);
    client_send(client, line);
    expect(client, "", OK);
    return client;
}

static struct fl_io_stream *connect_operator(struct world *world)
{
    struct fl_io_stream *client = log_in(world, "AUTH secret");
    expect_part(client, "FAIRLEAD STATUS", "role");
    return client;
}

TEST(test_an_operator_gets_in_stays_and_raises_the_limit)
{
    struct world *world = create_full();
    struct fl_io_stream *admin = connect_operator(world);
    world_wait(world, 20 * SECOND);
    expect_part(admin, "INFO stats", "rejected_connections:0\r\n");
    struct fl_io_stream *waiting = log_in(world, "AUTH app app");
    expect(admin, "CONFIG SET maxclients 3", OK);
    expect(waiting, "PING", PONG);
    expect_part(admin, "INFO clients", "connected_clients:3\r\n");
    world_destroy(world);
}

TEST(test_an_application_is_refused_at_its_first_command)
{
    static const char *const lines[] = {"PING", "SET k 1\r\nCONFIG RESETSTAT", "MULTI", "SENTINEL MASTERS",
                                        "NONSENSE"};
    struct world *world = create_full();
    for (size_t k = 0; k < sizeof lines / sizeof *lines; k++) {
        struct fl_io_stream *client = log_in(world, "AUTH secret");
        client_queue_text(client, lines[k]);
        expect(client, "", FULL);
        assert_true(client->was_shutdown);
    }
    struct fl_io_stream *admin = connect_operator(world);
    expect(admin, "EXISTS k", ":0\r\n");
    expect_part(admin, "INFO stats", "rejected_connections:5\r\n");
    world_destroy(world);
}

TEST(test_a_denied_command_makes_no_operator)
{
    struct world *world = create_full();
    struct fl_io_stream *app = log_in(world, "AUTH app app"), *anonymous = client_connect(world);
    expect_part(app, "CLIENT LIST", "NOPERM");
    expect(app, "GET k", FULL);
    expect_part(anonymous, "CLIENT LIST", "NOAUTH");
    world_wait(world, 2 * SECOND);
    expect_text(anonymous, FULL);
    world_destroy(world);
}

TEST(test_leaked_connections_neither_fill_the_reserve_nor_displace_an_operator)
{
    struct world *world = create_full();
    struct fl_io_stream *admin = connect_operator(world), *oldest = client_connect(world);
    for (int k = 1; k < FL__RESERVE_UNPROVEN_MAX - 1; k++)
        client_connect(world);
    struct fl_io_stream *refused = client_connect(world);
    expect(refused, "PING", FULL);
    client_connect(world);
    assert_false(oldest->closed); /* The refused connection has made room. */
    connect_operator(world);
    assert_true(oldest->closed);
    expect(admin, "PING", PONG);
    world_destroy(world);
}

TEST(test_an_operator_too_many_replaces_the_one_that_was_idle_longest)
{
    struct world *world = create_full();
    struct fl_io_stream *active = connect_operator(world), *idle = connect_operator(world);
    for (int k = 2; k <= FL__RESERVE_OPERATORS_MAX; k++) {
        assert_false(idle->closed);
        expect(active, "PING", PONG);
        connect_operator(world);
    }
    assert_true(idle->closed);
    assert_false(active->closed);
    world_destroy(world);
}

static bool handshakes_wait;

static bool is_in_handshake(const struct fl_io_stream *stream)
{
    (void)stream;
    return handshakes_wait;
}

TEST(test_the_time_to_log_in_begins_after_the_handshake)
{
    struct fl_server_options options;
    world_options(&options);
    options.clients_max = 1;
    options.password = "secret";
    options.is_in_handshake = is_in_handshake;
    struct world *world = world_create_with(&options);
    struct fl_io_stream *silent = client_connect(world), *admin = client_connect(world);
    handshakes_wait = true;
    world_wait(world, 30 * SECOND);
    handshakes_wait = false;
    expect(admin, "AUTH secret", OK);
    world_wait(world, 9 * SECOND);
    assert_false(silent->closed);
    world_wait(world, 2 * SECOND);
    assert_true(silent->closed);
    world_destroy(world);
}

TEST(test_maxclients_stays_within_the_limit_of_open_files)
{
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    world->server->options.clients_room = 20000;
    expect(
        client, "CONFIG SET maxclients 20001",
        "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - ulimit -n (LimitNOFILE=) must be "
        "512 above maxclients: raise it, and restart this node\r\n");
    assert_int_equal(world->server->options.clients_max, 10000);
    /* The configuration file takes this path. */
    const uint32_t setting = fl__setting_find(fl__bytes_of("maxclients"));
    assert_null(fl__setting_set(world->server, setting, fl__bytes_of("20001"), true));
    assert_int_equal(world->server->options.clients_max, 20000);
    expect(client, "CONFIG SET maxclients 20000", OK);
    world_destroy(world);
}

/* --------------------------------------------------------------------------------- probes of other voters */

static struct world *create_probed(uint32_t clients_max)
{
    struct fl_server_options options;
    world_options(&options);
    options.clients_max = clients_max;
    struct world *world = world_create_with(&options);
    world->node->is_probed = true;
    return world;
}

static uint32_t count_listed(struct fl_io_stream *client)
{
    uint32_t count = 0;
    client_send(client, "CLIENT LIST\r\n");
    for (const char *text = client_take(client); (text = strstr(text, " laddr=")) != NULL; text++)
        count++;
    return count;
}

TEST(test_a_probe_is_not_counted_and_takes_no_place)
{
    struct world *world = create_probed(1);
    struct fl_io_stream *client = client_connect(world), *probe = client_connect(world);
    expect(client, "PING", PONG);
    assert_int_equal(count_listed(client), 1);
    expect_part(client, "INFO clients", "connected_clients:1\r\n");
    expect_part(client, "INFO stats", "total_connections_received:1\r\n");
    client_end(probe);
    world_wait(world, 3 * SECOND);
    expect_part(client, "INFO stats", "total_connections_received:1\r\n");
    expect_part(client, "INFO stats", "rejected_connections:0\r\n");
    world_destroy(world);
}

TEST(test_a_silent_connection_that_stays_is_a_client)
{
    struct world *world = create_probed(2);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "PING", PONG);
    (void)client_connect(world);
    struct fl_io_stream *surplus = client_connect(world);
    world_wait(world, 3 * SECOND);
    assert_string_equal(client_take(surplus), FULL);
    expect_part(client, "INFO clients", "connected_clients:2\r\n");
    expect_part(client, "INFO stats", "total_connections_received:3\r\n");
    world_destroy(world);
}

TEST(test_the_last_place_goes_to_the_connection_that_came_first)
{
    struct world *world = create_probed(1);
    struct fl_io_stream *first = client_connect(world), *second = client_connect(world);
    expect(second, "PING", FULL);
    expect(first, "PING", PONG);
    world_destroy(world);
}

TEST(test_a_burst_of_silent_connections_counts_at_once)
{
    struct world *world = create_probed(1000);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "PING", PONG);
    for (uint32_t k = 0; k < FL__RESERVE_NEWCOMERS_MAX + 4; k++)
        (void)client_connect(world);
    expect_part(client, "INFO clients", "connected_clients:5\r\n");
    world_destroy(world);
}
