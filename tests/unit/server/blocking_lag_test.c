/* blocking_lag_test.c - the time-out of BLPOP on a node that lags or has no quorum: a null reply must not
 * hide an acknowledged element. */
#include "keyspace/entry/payload.h"
#include "support/places_world.h"
#include "support/test.h"

#define NOTHING "*-1\r\n"
#define ONE(key, element) "*2\r\n$1\r\n" key "\r\n$1\r\n" element "\r\n"
#define SECOND 1000000u

/* A command that came through another node; value NULL: it has none. */
static void apply_foreign(struct world *world, const char *name, const char *key, const char *value)
{
    const uint32_t count = value != NULL ? 3 : 2;
    const struct fl__bytes args[] = {fl__bytes_of(name), fl__bytes_of(key),
                                     fl__bytes_of(value != NULL ? value : "")};
    const size_t size = fl__payload_command_size(args, count);
    char *data = malloc(size);
    fl__payload_command_write(data, args, count);
    node_apply_data(world->node, data, size, NULL);
    free(data);
    world_run(world);
}

/* The element was acknowledged by another node before the calls began. */
TEST(test_a_short_time_out_on_a_node_that_lags_hides_no_element)
{
    struct world *world = world_create();
    struct fl_io_stream *first = client_connect(world), *second = client_connect(world),
                        *sorted = client_connect(world);
    world->node->holds_reads = world->node->holds_proposals = true;
    expect(first, "BLPOP q 0.001", "");
    expect(second, "BLPOP q 0.001", "");
    expect(sorted, "BZPOPMIN z 0.001", "");
    world_wait(world, SECOND / 2);
    apply_foreign(world, "RPUSH", "q", "a");
    expect_text(sorted, "");
    world->node->holds_reads = false;
    world_wait(world, SECOND / 2);
    expect_text(sorted, NOTHING);
    expect_text(first, "");
    world->node->holds_proposals = false;
    world_wait(world, SECOND / 2);
    expect_text(first, ONE("q", "a"));
    expect_text(second, NOTHING);
    world_destroy(world);
}

static void expect_unavailable(struct fl_io_stream *client)
{
    assert_true(client->output_size > strlen("-CLUSTERDOWN"));
    assert_memory_equal(client->output, "-CLUSTERDOWN", strlen("-CLUSTERDOWN"));
}

TEST(test_a_node_without_a_quorum_does_not_report_an_empty_list)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world);
    world->node->holds_reads = true;
    expect(waiting, "BLPOP q 0.1", "");
    world_wait(world, SECOND / 2);
    node_answer(world->node, ASK_READ, FL_EUNAVAILABLE);
    world_run(world);
    expect_unavailable(waiting);
    world_destroy(world);
}

TEST(test_a_pop_that_is_refused_after_its_time_out_reports_the_refusal)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world);
    apply_foreign(world, "RPUSH", "q", "a");
    world->node->holds_proposals = true;
    expect(waiting, "BLPOP q 0.1", "");
    world_wait(world, SECOND / 2);
    node_answer(world->node, ASK_PROPOSE, FL_EUNAVAILABLE);
    world_run(world);
    expect_unavailable(waiting);
    world_destroy(world);
}

/* The call saw an element, so it began without a read. */
TEST(test_a_call_whose_pop_was_refused_times_out_after_a_read)
{
    struct world *world = world_create();
    struct fl_io_stream *waiting = client_connect(world);
    apply_foreign(world, "RPUSH", "q", "a");
    world->node->holds_reads = world->node->holds_proposals = true;
    expect(waiting, "BLPOP q 0.1", "");
    apply_foreign(world, "LPOP", "q", NULL);
    node_answer(world->node, ASK_PROPOSE, FL_EUNAVAILABLE);
    world_wait(world, SECOND / 2);
    expect_text(waiting, "");
    world->node->holds_reads = false;
    world_run(world);
    expect_text(waiting, NOTHING);
    world_destroy(world);
}
