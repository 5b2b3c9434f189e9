/* admin_client.h - a client of an admin port, in a simulated world. */
#ifndef FAIRLEAD_TEST_ADMIN_CLIENT_H
#define FAIRLEAD_TEST_ADMIN_CLIENT_H

#include "io/memory.h"

struct admin_client {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl_io_stream *stream;
    struct fl_io_stream_events events;
    char *received; /* Terminated. */
    size_t size;
    bool is_closed; /* By the port. */
};

void admin_client_open(struct admin_client *client, struct fl__world *world, const char *address);
void admin_client_close(struct admin_client *client);
/* Forgets what was received, sends the bytes, and lets the world run for so long. */
void admin_client_send(struct admin_client *client, const void *data, size_t size, fl_time_us duration);
/* Sends the words, which have blanks between them, as a request. Returns the reply, or "" if the port
 * closes. */
const char *admin_client_ask(struct admin_client *client, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
