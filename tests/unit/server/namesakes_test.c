/* namesakes_test.c - the server names a member once, also while a successor has the same name. */
#include "server/monitor/metrics.h"
#include "server/monitor/stats.h"
#include "server/monitor/status.h"
#include "server/state/server.h"
#include "support/places_world.h"
#include "support/test.h"

#define SUCCESSOR "10.0.0.9"

static uint32_t count_in(const char *text, const char *part)
{
    uint32_t count = 0;
    for (const char *at = text; (at = strstr(at, part)) != NULL; at++)
        count++;
    return count;
}

static void expect_count(struct fl_io_stream *client, const char *command, const char *part, uint32_t count)
{
    client_send(client, command);
    const char *text = client_take(client);
    if (count_in(text, part) != count)
        fail_msg("%s: \"%s\" is not %u times in %s", command, part, (unsigned)count, text);
}

/* Prometheus refuses a series that appears twice. */
static void expect_one_series(struct world *world)
{
    struct fl__overview overview;
    struct fl__reply text;
    fl__overview_take(world->server, &overview);
    fl__reply_init(&text, 2, 1 << 20);
    fl__metrics_write(&text, &overview, world->server->stats->calls);
    fl__reply_raw(&text, (struct fl__bytes){"", 1});
    assert_int_equal(count_in(text.data, "fairlead_peer_up{peer=\"n2\"}"), 1);
    assert_int_equal(count_in(text.data, "fairlead_peer_up{peer=\"n2\"} 1"), 1);
    fl__reply_release(&text);
}

TEST(test_the_original_stands_for_the_name_while_it_is_connected)
{
    struct world *world = create_world();
    struct fl_node_status *status = &world->node->status;
    struct fl_node_peer *original = &status->peers[1], *successor = &status->peers[status->peer_count++];
    struct fl_io_stream *client = client_connect(world);
    *successor = (struct fl_node_peer){.member = original->member, .replaces = original->member.id};
    successor->member.id = 0xabc9;
    give_address(world, 4, SUCCESSOR ":7600");
    for (uint32_t is_up = 0; is_up < 2; is_up++) {
        original->up = is_up;
        successor->up = !is_up;
        notice(world);
        expect_count(client, "CLUSTER NODES\r\n", "10.0.0.2", is_up);
        expect_count(client, "CLUSTER NODES\r\n", SUCCESSOR, !is_up);
        expect_count(client, "FAIRLEAD HISTORY\r\n", "\"n2\"", 1);
        expect_count(client, "FAIRLEAD VIEW\r\n", "\"name\":\"n2\"", 1);
        expect_one_series(world);
        expect_count(client, "INFO\r\n", ":name=n2,", 2);
    }
    world_destroy(world);
}

TEST(test_a_successor_whose_log_names_only_the_original_sends_no_client_there)
{
    struct world *world = create_world();
    struct fl_node_status *status = &world->node->status;
    struct fl_io_stream *client = client_connect(world);
    status->peers[0].self = false;
    status->peers[0].member.id = 0xabc9;
    status->peers[0].member.id_known = true;
    give_address(world, 1, SUCCESSOR ":7600");
    notice(world);
    expect_count(client, "CLUSTER NODES\r\n", SUCCESSOR, 0);
    world_destroy(world);
}
