/* admin_fuzz.c - sends arbitrary bytes to the admin port of a node, in pieces. The first byte sets their
 * size.
 *
 * The node forwards commands to itself too, so they pass the decoder of forwarded commands. Whatever has
 * happened, the port must answer the next connection, and the node must close without a leak. */
#include <fairlead/node.h>

#include "io/memory.h"

#include <string.h>

#define ADDRESS "127.0.0.1:7900"

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state, (void)entry, (void)request;
}

static void *take(void *state)
{
    return state;
}

static int64_t read_state(void *state, void *view, void *out, size_t size)
{
    (void)state, (void)view, (void)out, (void)size;
    return 0;
}

static void release(void *state, void *view)
{
    (void)state, (void)view;
}

static int load(void *state, const void *data, size_t size)
{
    (void)state, (void)data, (void)size;
    return FL_OK;
}

static void on_data(void *context, const void *data, size_t size)
{
    (void)data;
    *(size_t *)context += size;
}

static void on_error(void *context, int error)
{
    (void)context, (void)error;
}

static void on_closed(void *is_closed)
{
    *(bool *)is_closed = true;
}

/* Returns the number of bytes that came back. */
static size_t talk(struct fl__world *world, struct fl_io *io, const uint8_t *data, size_t size,
                   size_t piece_size)
{
    size_t received = 0;
    const struct fl_io_stream_events events = {on_data, on_error, &received};
    struct fl_io_op op = {0};
    io->vtable->connect(io, &op, ADDRESS);
    const int64_t result = io->vtable->wait(io, &op);
    struct fl_io_stream *stream = op.stream;
    fl_assert(result == FL_OK);
    io->vtable->start(io, stream, &events, UINT32_MAX);
    for (size_t at = 0; at < size && op.result >= 0; at += piece_size) {
        const struct fl_io_buffer piece = {data + at, size - at < piece_size ? size - at : piece_size};
        io->vtable->send(io, &op, stream, &piece, 1);
        (void)io->vtable->wait(io, &op);
    }
    fl__world_advance(world, 100000);
    io->vtable->close(io, &op, stream);
    (void)io->vtable->wait(io, &op);
    return received;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char ping[] = "*1\r\n$4\r\nPING\r\n";
    static const struct fl_node_member self = {.name = "n1", .address = "127.0.0.1:7000"};
    if (size == 0)
        return 0;
    struct fl__world *world = fl__world_create(1);
    struct fl__disk *disk = fl__disk_create();
    struct fl_io *io = fl__memory_create(world, disk);
    const struct fl_machine machine = {.state = io, .apply = apply};
    struct fl_node_options options;
    struct fl_node *node;
    bool is_closed = false;
    fl_node_options_init(&options);
    options.directory = "data";
    options.name = self.name;
    options.listen = self.address;
    options.members = &self;
    options.member_count = 1;
    options.cluster_id = (const uint8_t *)"sixteen bytes id";
    options.campaign_first = true;
    options.segment_size = 4096;
    options.admin = ADDRESS;
    int result = fl_node_open(&node, io, &options, &machine, NULL);
    if (result == FL_OK)
        result = fl_node_snapshots(node, &(struct fl_snapshots){.take = take, read_state, release, load});
    fl_assert(result == FL_OK);
    fl__world_advance(world, 300000);
    (void)talk(world, io, data + 1, size - 1, 1 + (size_t)data[0] * 8);
    const size_t received = talk(world, io, (const uint8_t *)ping, strlen(ping), 3);
    fl_assert(received == strlen("+PONG\r\n"));
    fl_node_close(node, on_closed, &is_closed);
    while (!is_closed)
        fl__world_advance(world, 100000);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
    fl__world_destroy(world);
    return 0;
}
