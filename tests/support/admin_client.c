/* admin_client.c - see admin_client.h. */
#include "support/admin_client.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP_US 50000

static void on_data(void *context, const void *data, size_t size)
{
    struct admin_client *client = context;
    char *grown = realloc(client->received, client->size + size + 1);
    fl_assert(grown != NULL);
    client->received = grown;
    if (size > 0)
        memcpy(client->received + client->size, data, size);
    client->size += size;
    client->received[client->size] = '\0';
    client->is_closed = size == 0;
}

static void on_error(void *context, int error)
{
    (void)error;
    on_data(context, NULL, 0);
}

void admin_client_open(struct admin_client *client, struct fl__world *world, const char *address)
{
    struct fl_io_op op = {0};
    *client = (struct admin_client){.world = world,
                                    .disk = fl__disk_create(),
                                    .events = {on_data, on_error, client},
                                    .received = calloc(1, 1)};
    client->io = fl__memory_create(world, client->disk);
    client->io->vtable->connect(client->io, &op, address);
    const int64_t result = client->io->vtable->wait(client->io, &op);
    fl_assert(result == FL_OK);
    client->stream = op.stream;
    client->io->vtable->start(client->io, client->stream, &client->events, UINT32_MAX);
}

void admin_client_close(struct admin_client *client)
{
    struct fl_io_op op = {0};
    client->io->vtable->close(client->io, &op, client->stream);
    (void)client->io->vtable->wait(client->io, &op);
    fl__memory_destroy(client->io);
    fl__disk_destroy(client->disk);
    free(client->received);
}

void admin_client_send(struct admin_client *client, const void *data, size_t size, fl_time_us duration)
{
    struct fl_io_op op = {0};
    client->size = 0;
    client->received[0] = '\0';
    client->io->vtable->send(client->io, &op, client->stream, &(struct fl_io_buffer){data, size}, 1);
    (void)client->io->vtable->wait(client->io, &op);
    fl__world_advance(client->world, duration);
}

const char *admin_client_ask(struct admin_client *client, const char *format, ...)
{
    char line[512], request[1024];
    unsigned count = 1;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    for (const char *at = line; *at != '\0'; at++)
        count += *at == ' ';
    int size = snprintf(request, sizeof request, "*%u\r\n", count);
    for (const char *word = line; count-- > 0; word += strcspn(word, " ") + 1)
        size += snprintf(request + size, sizeof request - (size_t)size, "$%zu\r\n%.*s\r\n",
                         strcspn(word, " "), (int)strcspn(word, " "), word);
    admin_client_send(client, request, (size_t)size, 0);
    size_t before = 0; /* The reply is complete once it has stopped growing. */
    for (int k = 0; k < 200 && !client->is_closed && (client->size == 0 || client->size != before); k++) {
        before = client->size;
        fl__world_advance(client->world, STEP_US);
    }
    return client->received;
}
