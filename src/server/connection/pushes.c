/* pushes.c - the queue of a client's push messages: see pushes.h. */
#include "server/connection/pushes.h"

#include "server/connection/client.h"
#include "server/state/server.h"

#include <stdlib.h>

#define PART_OVERHEAD 32 /* What the protocol adds to one string of a message, at most. */
#define INVALIDATION_OVERHEAD ((size_t)3 * PART_OVERHEAD)

struct fl__pushes {
    struct fl__reply messages; /* Whole messages. `failed`: one has exceeded a limit. */
    bool ends_with_null;       /* The last of them invalidates all keys. */

    /* The invalidation that may get more keys. It comes after `messages`. */
    const void *batch;
    struct fl__reply keys;
    size_t key_count, last_key_size;

    size_t memory; /* As counted in the memory of all clients. */
};

bool fl__pushes_fit(const struct fl__client *client, size_t size)
{
    const struct fl__pushes *pushes = client->pushes;
    const size_t queued = pushes != NULL ? pushes->messages.size + pushes->keys.size : 0;
    const size_t unread = client->out.size + client->sending_size + queued;
    const size_t unread_max =
        client->out.size_max < FL__MESSAGES_SIZE_MAX ? client->out.size_max : FL__MESSAGES_SIZE_MAX;
    const bool must_grow = client->out.capacity - client->out.size < queued + size;
    return size <= unread_max && unread <= unread_max - size &&
           (!must_grow || client->server->clients.memory <= FL__CLIENTS_MEMORY_MAX);
}

/* Returns the queue for a message of at most `size` bytes. NULL: the client gets no more messages. */
static struct fl__pushes *open_queue(struct fl__client *client, size_t size)
{
    if (client->is_closed || client->is_shutdown)
        return NULL;
    fl__client_touch(client);
    if (client->pushes == NULL && (client->pushes = calloc(1, sizeof *client->pushes)) == NULL) {
        client->out.failed = true;
        return NULL;
    }
    struct fl__pushes *pushes = client->pushes;
    pushes->messages.protocol = pushes->keys.protocol = client->protocol;
    pushes->messages.size_max = pushes->keys.size_max = client->out.size_max;
    pushes->messages.failed |= pushes->keys.failed || !fl__pushes_fit(client, size);
    pushes->ends_with_null = false;
    return pushes->messages.failed ? NULL : pushes;
}

static void count_memory(struct fl__client *client)
{
    struct fl__pushes *pushes = client->pushes;
    const size_t memory = pushes->messages.capacity + pushes->keys.capacity;
    client->server->clients.memory += memory - pushes->memory;
    pushes->memory = memory;
}

/* RESP2 has no push type, so its invalidations look like messages of a channel. */
static void begin_invalidation(struct fl__reply *out)
{
    fl__reply_push(out, out->protocol > 2 ? 2 : 3);
    fl__reply_text(out, out->protocol > 2 ? "invalidate" : "message");
    if (out->protocol == 2)
        fl__reply_text(out, "__redis__:invalidate");
}

static void end_batch(struct fl__pushes *pushes)
{
    pushes->messages.failed |= pushes->keys.failed;
    if (pushes->key_count == 0)
        return;
    begin_invalidation(&pushes->messages);
    fl__reply_array(&pushes->messages, pushes->key_count);
    fl__reply_raw(&pushes->messages, (struct fl__bytes){pushes->keys.data, pushes->keys.size});
    pushes->keys.size = pushes->key_count = 0;
    pushes->batch = NULL;
}

void fl__pushes_add(struct fl__client *client, struct fl__bytes message)
{
    struct fl__pushes *pushes = open_queue(client, message.data != NULL ? message.size : SIZE_MAX / 2);
    if (pushes == NULL)
        return;
    end_batch(pushes);
    fl__reply_raw(&pushes->messages, message);
    count_memory(client);
}

void fl__pushes_add_parts(struct fl__client *client, const struct fl__bytes *parts, uint32_t part_count)
{
    size_t size = PART_OVERHEAD;
    for (uint32_t k = 0; k < part_count; k++)
        size += PART_OVERHEAD + parts[k].size;
    struct fl__pushes *pushes = open_queue(client, size);
    if (pushes == NULL)
        return;
    end_batch(pushes);
    fl__reply_push(&pushes->messages, part_count);
    for (uint32_t k = 0; k < part_count; k++)
        fl__reply_bulk(&pushes->messages, parts[k]);
    count_memory(client);
}

static bool batch_ends_with(const struct fl__pushes *pushes, struct fl__bytes key)
{
    const struct fl__reply *keys = &pushes->keys;
    return pushes->last_key_size == key.size &&
           fl__bytes_equal((struct fl__bytes){keys->data + keys->size - 2 - key.size, key.size}, key);
}

void fl__pushes_invalidate(struct fl__client *client, struct fl__bytes key, const void *batch)
{
    struct fl__pushes *pushes = open_queue(client, INVALIDATION_OVERHEAD + key.size);
    if (pushes == NULL)
        return;
    if (batch == NULL || batch != pushes->batch)
        end_batch(pushes);
    else if (batch_ends_with(pushes, key))
        return;
    fl__reply_bulk(&pushes->keys, key);
    pushes->batch = batch;
    pushes->key_count++;
    pushes->last_key_size = key.size;
    count_memory(client);
}

void fl__pushes_invalidate_all(struct fl__client *client)
{
    if (client->pushes != NULL && client->pushes->ends_with_null) /* FLUSHALL clears 16 databases. */
        return;
    struct fl__pushes *pushes = open_queue(client, INVALIDATION_OVERHEAD);
    if (pushes == NULL)
        return;
    end_batch(pushes);
    begin_invalidation(&pushes->messages);
    fl__reply_null(&pushes->messages);
    pushes->ends_with_null = true;
    count_memory(client);
}

void fl__pushes_deliver(struct fl__client *client)
{
    struct fl__pushes *pushes = client->pushes;
    const size_t capacity = client->out.capacity;
    end_batch(pushes);
    client->out.failed |= pushes->messages.failed;
    fl__reply_raw(&client->out, (struct fl__bytes){pushes->messages.data, pushes->messages.size});
    client->memory += client->out.capacity - capacity;
    client->server->clients.memory += client->out.capacity - capacity;
    fl__pushes_drop(client);
}

void fl__pushes_drop(struct fl__client *client)
{
    struct fl__pushes *pushes = client->pushes;
    if (pushes == NULL)
        return;
    client->server->clients.memory -= pushes->memory;
    fl__reply_release(&pushes->messages);
    fl__reply_release(&pushes->keys);
    free(pushes);
    client->pushes = NULL;
}
