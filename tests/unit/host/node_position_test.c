/* node_position_test.c - a state that is not the result of the node's log is refused: fl_node_resume_at(),
 * and the comparison of times in fl_node_resume(). */
#include <string.h>

#include "host/node/host.h"
#include "host/node/position.h"
#include "support/nodes_on_disk.h"
#include "support/test.h"

static void begin(struct disk_nodes *cluster, uint32_t count, uint64_t seed, const char *id)
{
    disk_init(cluster, count, seed);
    memcpy(cluster->nodes.cluster_id, id, 16);
    nodes_open_all(&cluster->nodes);
    disk_write(cluster, 10);
}

/* It has the same terms as any other cluster of one node that has written as much. */
static struct disk_mark mark_of_another_cluster(const char *id)
{
    struct disk_nodes other;
    begin(&other, 1, 77, id);
    const struct disk_mark mark = disk_mark_of(&other, 0);
    disk_end(&other);
    return mark;
}

static void expect_refusal(struct disk_nodes *cluster, const struct fl_position *position, int error,
                           const char *words)
{
    nodes_close(&cluster->nodes, 0);
    const struct disk_mark own = disk_mark_of(cluster, 0);
    cluster->hosts[0].position = *position;
    assert_int_equal(nodes_open(&cluster->nodes, 0), FL_OK);
    assert_int_equal(cluster->nodes.hosts[0].resumed, error);
    assert_non_null(strstr(cluster->hosts[0].report.text, words));
    struct fl_error_report report;
    disk_put_back(cluster, 0, &own); /* Nothing has changed, so the right state is still accepted. */
    assert_int_equal(fl_node_resume_at(cluster->nodes.hosts[0].node, &own.position, &report), FL_OK);
    nodes_close(&cluster->nodes, 0);
    nodes_open_all(&cluster->nodes);
    disk_write(cluster, 1);
}

TEST(test_the_state_of_another_cluster_is_refused)
{
    struct disk_nodes cluster;
    const struct disk_mark staging = mark_of_another_cluster("staging, 16 long");
    const struct disk_mark twin = mark_of_another_cluster("sixteen bytes id");
    begin(&cluster, 1, 1, "sixteen bytes id");
    assert_int_equal(cluster.nodes.hosts[0].place.term, staging.place.term);
    expect_refusal(&cluster, &staging.position, FL_ECLUSTER, "another cluster id");
    expect_refusal(&cluster, &twin.position, FL_ECLUSTER, "bootstrapped separately");
    disk_end(&cluster);
}

TEST(test_each_flipped_bit_of_a_position_is_noticed)
{
    struct disk_nodes cluster;
    begin(&cluster, 1, 2, "sixteen bytes id");
    struct fl_position position = cluster.hosts[0].position;
    for (size_t bit = 0; bit < 8 * sizeof position; bit++) {
        position.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_int_equal(fl_position_index(&position), 0);
        position.bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    position.bytes[40] ^= 1;
    expect_refusal(&cluster, &position, FL_EDAMAGED, "position is damaged");
    position.bytes[40] ^= 1;
    position.bytes[0] = 2;
    expect_refusal(&cluster, &position, FL_EVERSION, "newer version");
    disk_end(&cluster);
}

/* Databases store these bytes, so they must never change their meaning. */
TEST(test_a_position_has_the_documented_bytes)
{
    const struct fl_position stored = {"\1\0\0\0"
                                       "\xfd\xd2\xb5\x9a"
                                       "sixteen bytes id"
                                       "\2\0\0\0\0\0\0\0"
                                       "\3\1\0\0\0\0\0\0"
                                       "\4\0\0\0\0\0\0\0"
                                       "\5\0\0\0\0\0\0\1"
                                       "\6\0\0\0\0\0\0"};
    struct fl__state_position position = {.cluster_id = "sixteen bytes id",
                                          .lineage = 2,
                                          .index = 259,
                                          .term = 4,
                                          .time_us = ((uint64_t)1 << 56) + 5,
                                          .skips_checked = 6};
    struct fl_position encoded;
    fl__position_encode(&position, &encoded);
    assert_memory_equal(&encoded, &stored, sizeof stored);
    assert_int_equal(fl_position_index(&stored), 259);
}

/* A node without a log can compare only the cluster id at first. */
TEST(test_a_new_node_stops_when_its_log_shows_that_its_state_is_foreign)
{
    struct disk_nodes cluster;
    const struct disk_mark twin = mark_of_another_cluster("sixteen bytes id");
    disk_init(&cluster, 3, 3);
    cluster.hosts[2].position = twin.position;
    nodes_open_all(&cluster.nodes);
    assert_int_equal(cluster.nodes.hosts[2].resumed, FL_OK);
    const struct nodes_ask *read = nodes_read(&cluster.nodes, 2);
    disk_write(&cluster, 30);
    assert_non_null(strstr(nodes_status(&cluster.nodes, 2).damage, "bootstrapped separately"));
    assert_int_not_equal(read->outcome, FL_OK);
    assert_int_equal(cluster.nodes.hosts[2].count, 0);
    disk_end(&cluster);
}

/* ------------------------------------------------------------------------------------------- the old call */

static void write_some(struct nodes *nodes, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        (void)nodes_propose(nodes, 0);
        nodes_must_settle(nodes, 20 * NODES_SECOND);
    }
}

/* Starts the node with the state at `place`, but with another time. Returns whether a read succeeds. */
static bool serves(struct nodes *nodes, const struct nodes_place *place, int64_t shift_us)
{
    struct nodes_host *host = &nodes->hosts[0];
    nodes_close(nodes, 0);
    host->place = *place;
    host->count = place->count;
    host->place.time_us += (uint64_t)shift_us;
    assert_int_equal(nodes_open(nodes, 0), FL_OK);
    const struct nodes_ask *read = nodes_read(nodes, 0);
    nodes_run(nodes, 5 * NODES_SECOND);
    assert_int_equal(read->answers, 1);
    if (read->outcome != FL_OK)
        assert_non_null(strstr(nodes_status(nodes, 0).damage, "has another time there"));
    return read->outcome == FL_OK;
}

static void expect_only_its_time(struct nodes *nodes, const struct nodes_place *place)
{
    assert_false(serves(nodes, place, -1));
    assert_false(serves(nodes, place, 1));
    assert_true(serves(nodes, place, 0));
}

TEST(test_a_state_with_the_same_term_and_another_time_is_not_used)
{
    struct nodes nodes;
    nodes_init(&nodes, 1, 4);
    nodes.keeps_state = true;
    nodes.command_size = 5000;
    nodes_open_all(&nodes);
    write_some(&nodes, 5);
    struct nodes_place place = nodes.hosts[0].place;
    expect_only_its_time(&nodes, &place);
    for (int k = 0; k < 2; k++) {
        write_some(&nodes, 30);
        nodes_snapshot(&nodes);
        place = k == 0 ? nodes.hosts[0].place : place;
    }
    assert_true(nodes_status(&nodes, 0).compacted > 0);
    expect_only_its_time(&nodes, &place); /* That of the older snapshot. */
    write_some(&nodes, 5);
    place = nodes.hosts[0].place;
    expect_only_its_time(&nodes, &place);
    nodes_end(&nodes);
}

/* A forwarded command has the time of its arrival, and can follow an entry with a later one. */
TEST(test_a_state_may_have_the_time_of_an_earlier_entry)
{
    struct nodes nodes;
    nodes_init(&nodes, 1, 5);
    nodes.keeps_state = true;
    nodes_open_all(&nodes);
    write_some(&nodes, 3);
    const uint64_t highest_us = nodes.hosts[0].place.time_us;
    struct fl__clock *clock = &nodes.hosts[0].node->clock;
    clock->last_us -= NODES_SECOND;
    clock->led_us -= NODES_SECOND;
    write_some(&nodes, 2);
    const struct nodes_place place = nodes.hosts[0].place;
    assert_int_equal(place.time_us, highest_us);
    expect_only_its_time(&nodes, &place);
    nodes_end(&nodes);
}
