/* node_greeting_test.c - what a node makes of a greeting, which a peer of the test's own sends it. */
#include "host/common/limits.h"
#include "host/net/frame.h"
#include "host/net/frame_kinds.h"
#include "host/node/host.h"
#include "host/node/roster.h"
#include "log/log.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Somebody who greets, and keeps the first frame that comes back. */
struct peer {
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl_io_stream *stream;
    struct fl__buffer out;
    uint8_t in[4096];
    size_t in_size;
};

static void on_data(void *context, const void *data, size_t size)
{
    struct peer *peer = context;
    size_t room = sizeof peer->in - peer->in_size;
    size = size < room ? size : room;
    if (size == 0) /* The end. */
        return;
    memcpy(peer->in + peer->in_size, data, size);
    peer->in_size += size;
}

static void on_error(void *context, int error)
{
    (void)context, (void)error;
}

/* What node `n` answers to this greeting. */
static struct fl__frame greet(struct nodes *nodes, struct peer *peer, uint32_t n,
                              const struct fl__hello *hello)
{
    const struct fl_io_stream_events events = {.on_data = on_data, .on_error = on_error, .context = peer};
    struct fl_node_status status = nodes_status(nodes, n);
    struct fl_io_op connect = {0}, send = {0};
    struct fl__frame frame;
    size_t size = 0;
    *peer = (struct peer){.disk = fl__disk_create()};
    peer->io = fl__memory_create(nodes->world, peer->disk);
    for (uint32_t k = 0; k < status.peer_count; k++)
        if (status.peers[k].self)
            peer->io->vtable->connect(peer->io, &connect, status.peers[k].member.address);
    nodes_run(nodes, NODES_SECOND / 10);
    assert_int_equal(connect.result, FL_OK);
    peer->stream = connect.stream;
    peer->io->vtable->start(peer->io, peer->stream, &events, sizeof peer->in);
    fl__frame_put_hello(&peer->out, hello);
    const struct fl_io_buffer buffer = {.data = peer->out.data, .size = peer->out.size};
    peer->io->vtable->send(peer->io, &send, peer->stream, &buffer, 1);
    nodes_run(nodes, NODES_SECOND / 10);
    assert_int_equal(fl__frame_size(peer->in, peer->in_size, sizeof peer->in, &size), FL_OK);
    assert_in_range(size, 1, peer->in_size);
    assert_int_equal(fl__frame_open(peer->in, size, &frame), FL_OK);
    return frame;
}

static void leave(struct peer *peer)
{
    struct fl_io_op close = {0};
    peer->io->vtable->close(peer->io, &close, peer->stream);
    peer->io->vtable->wait(peer->io, &close);
    fl__memory_destroy(peer->io);
    fl__disk_destroy(peer->disk);
    fl__buffer_release(&peer->out);
}

/* As the second node would greet the first one. */
static struct fl__hello hello_of_second(const struct nodes *nodes)
{
    struct fl_node_status status = nodes_status(nodes, 1);
    struct fl__hello hello = {.protocol_min = FL__PROTOCOL_MIN,
                              .protocol_max = FL__PROTOCOL_MAX,
                              .founded = true,
                              .incarnation = status.id,
                              .boot = status.boot,
                              .term = status.term,
                              .level = FL__LEVEL_MAX};
    memcpy(hello.cluster_id, status.cluster_id, sizeof hello.cluster_id);
    snprintf(hello.name, sizeof hello.name, "%s", status.name);
    return hello;
}

TEST(test_a_late_greeting_of_a_living_process_is_no_disk_gone_back_in_time)
{
    struct nodes nodes;
    struct peer peer;
    struct fl__refuse refuse;
    nodes_init(&nodes, 3, 1);
    nodes_open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    assert_true(nodes_settle(&nodes, 5 * NODES_SECOND));
    struct fl__hello hello = hello_of_second(&nodes);
    hello.term--; /* It was sent before the last election, and took long. */
    struct fl__frame frame = greet(&nodes, &peer, 0, &hello);
    assert_int_equal(frame.kind, FL__FRAME_HELLO);
    leave(&peer);
    nodes_run(&nodes, 5 * NODES_SECOND);
    hello.boot++; /* Another process, with an older disk. */
    frame = greet(&nodes, &peer, 0, &hello);
    assert_int_equal(fl__frame_get_refuse(&frame, &refuse), FL_OK);
    assert_int_equal(refuse.why, FL__REFUSED_ROLLBACK);
    leave(&peer);
    nodes_release(&nodes);
}

/* A restored node of the older version probes for clusters that still run. */
TEST(test_a_version_before_the_previous_release_is_refused_but_its_probes_are_answered)
{
    struct nodes nodes;
    struct peer peer;
    struct fl__refuse refuse;
    nodes_init(&nodes, 3, 2);
    nodes_open_all(&nodes);
    nodes_must_settle(&nodes, 5 * NODES_SECOND);
    struct fl__hello hello = hello_of_second(&nodes);
    nodes_close(&nodes, 1);
    hello.boot++;
    hello.protocol_min = 1;
    hello.protocol_max = FL__PROTOCOL_MIN - 1;
    struct fl__frame frame = greet(&nodes, &peer, 0, &hello);
    assert_int_equal(fl__frame_get_refuse(&frame, &refuse), FL_OK);
    assert_int_equal(refuse.why, FL__REFUSED_VERSION);
    leave(&peer);

    hello.is_question = true;
    assert_int_equal(greet(&nodes, &peer, 0, &hello).kind, FL__FRAME_HELLO);
    leave(&peer);

    hello.is_question = false;
    hello.protocol_max = FL__PROTOCOL_MIN;
    assert_int_equal(greet(&nodes, &peer, 0, &hello).kind, FL__FRAME_HELLO);
    leave(&peer);
    nodes_release(&nodes);
}

enum { SILENT = 80 }; /* As many as the port has room for, and more. */

/* Has so many connections to the first node, which say nothing; or ask who is there, and nothing more. */
static void surround(struct nodes *nodes, struct fl_io *io, struct fl_io_op connects[SILENT], bool ask)
{
    const struct fl__hello question = {
        .protocol_min = FL__PROTOCOL_MIN, .protocol_max = FL__PROTOCOL_MAX, .is_question = true, .name = "x"};
    const struct fl_node_status status = nodes_status(nodes, 0);
    struct fl_io_op sends[SILENT] = {0};
    struct fl__buffer out = {0};
    for (uint32_t k = 0; k < status.peer_count; k++)
        for (uint32_t n = 0; n < SILENT && status.peers[k].self; n++)
            io->vtable->connect(io, &connects[n], status.peers[k].member.address);
    nodes_run(nodes, NODES_SECOND / 10);
    fl__frame_put_hello(&out, &question);
    const struct fl_io_buffer buffer = {.data = out.data, .size = out.size};
    for (uint32_t n = 0; n < SILENT && ask; n++)
        io->vtable->send(io, &sends[n], connects[n].stream, &buffer, 1);
    nodes_run(nodes, NODES_SECOND / 10);
    fl__buffer_release(&out);
}

static void check_place(bool ask)
{
    struct nodes nodes;
    struct peer peer;
    struct fl_io_op connects[SILENT] = {0};
    nodes_init(&nodes, 3, 4);
    nodes_open_all(&nodes);
    (void)nodes_await_leader(&nodes);
    assert_true(nodes_settle(&nodes, 5 * NODES_SECOND));
    struct fl__hello hello = hello_of_second(&nodes);
    nodes_close(&nodes, 1);
    hello.boot++;
    struct fl__disk *disk = fl__disk_create();
    struct fl_io *io = fl__memory_create(nodes.world, disk);
    surround(&nodes, io, connects, ask);
    struct fl__frame frame = greet(&nodes, &peer, 0, &hello);
    assert_int_equal(frame.kind, FL__FRAME_HELLO);
    leave(&peer);
    for (uint32_t n = 0; n < SILENT; n++) {
        struct fl_io_op close = {0};
        assert_int_equal(connects[n].result, FL_OK);
        io->vtable->close(io, &close, connects[n].stream);
        io->vtable->wait(io, &close);
    }
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
    nodes_release(&nodes);
}

TEST(test_a_member_that_speaks_does_not_wait_behind_silent_connections)
{
    check_place(false);
}

TEST(test_a_member_does_not_wait_behind_those_who_have_had_their_answer)
{
    check_place(true);
}
