/* admin_connection_test.c - a connection of the admin port, on an engine whose events the test gives. */
#include "admin/commands/call.h"
#include "admin/port/port.h"
#include "support/test.h"

#include <string.h>

static struct rig {
    struct fl__admin_port *port;
    void (*on_accept)(void *context, struct fl_io_stream *stream);
    const struct fl_io_stream_events *events;
    struct fl_io_op *close;
    struct fl__admin_call *call;
} rig;

static int listen_at(struct fl_io *io, struct fl_io_listener **out, const char *address, bool privileged,
                     void (*on_accept)(void *context, struct fl_io_stream *stream), void *context)
{
    (void)io, (void)address, (void)privileged;
    *out = context;
    rig.on_accept = on_accept;
    return FL_OK;
}

static void close_listener(struct fl_io *io, struct fl_io_listener *listener)
{
    (void)io, (void)listener;
}

static void local_address(struct fl_io *io, struct fl_io_listener *listener, char *out, size_t size)
{
    (void)io, (void)listener;
    memset(out, 0, size);
}

static void peer_address(struct fl_io *io, struct fl_io_stream *stream, char *out, size_t size)
{
    (void)stream;
    local_address(io, NULL, out, size);
}

static void start(struct fl_io *io, struct fl_io_stream *stream, const struct fl_io_stream_events *events,
                  uint64_t credit)
{
    (void)io, (void)stream, (void)credit;
    rig.events = events;
}

static void add_credit(struct fl_io *io, struct fl_io_stream *stream, uint64_t bytes)
{
    (void)io, (void)stream, (void)bytes;
}

static void send_bytes(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream,
                       const struct fl_io_buffer *buffers, uint32_t count)
{
    (void)io, (void)op, (void)stream, (void)buffers, (void)count;
    assert_null(rig.close);
}

static void close_stream(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream)
{
    (void)io, (void)stream;
    rig.close = op;
}

static void hold_command(void *context, struct fl__admin_call *call, const char *who,
                         const struct fl__bytes *args, uint32_t arg_count)
{
    (void)context, (void)who, (void)args, (void)arg_count;
    rig.call = fl__admin_call_hold(call);
}

static void begin(void)
{
    static const struct fl_io_vtable vtable = {.listen = listen_at,
                                               .close_listener = close_listener,
                                               .local_address = local_address,
                                               .peer_address = peer_address,
                                               .start = start,
                                               .add_credit = add_credit,
                                               .send = send_bytes,
                                               .close = close_stream};
    static struct fl_io io = {&vtable};
    const struct fl__admin_port_options options = {
        .io = &io, .address = "127.0.0.1:7900", .run = hold_command};
    char address[FL_ADDRESS_MAX];
    rig = (struct rig){0};
    assert_int_equal(fl__admin_port_open(&rig.port, &options, address, &(struct fl_error_report){0}), FL_OK);
}

static void end(void)
{
    assert_false(fl__admin_port_is_busy(rig.port));
    fl__admin_port_close(rig.port);
    fl__admin_port_destroy(rig.port);
}

TEST(test_a_connection_that_the_engine_dropped_for_lack_of_descriptors_is_not_served)
{
    begin();
    rig.on_accept(rig.port, NULL);
    assert_null(rig.events);
    end();
}

TEST(test_a_command_that_outlasts_its_connection_sends_no_reply)
{
    static const char request[] = "*2\r\n$8\r\nFAIRLEAD\r\n$6\r\nSTATUS\r\n";
    begin();
    rig.on_accept(rig.port, (struct fl_io_stream *)&rig);
    rig.events->on_data(rig.events->context, request, strlen(request));
    rig.events->on_error(rig.events->context, FL_EIO);
    fl__reply_ok(&rig.call->reply);
    fl__admin_call_release(rig.call);
    rig.close->done(rig.close);
    end();
}
