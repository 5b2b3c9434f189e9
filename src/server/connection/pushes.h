/* pushes.h - messages that a client has not asked for, until there is a gap between two of its replies.
 *
 * Invalidations and the lines of MONITOR arise while a reply is being written, often a reply to the same
 * client. They wait here, and move to the client's output before its next reply begins, or at the flush. So a
 * push never stands inside a reply, follows each reply that was computed before it, and precedes each reply
 * that is computed later. That holds because a call reads keys only while it is the first of its client's
 * queue, and a client is not flushed while a paused task writes its reply.
 *
 * The limits are those of a subscriber. A client that exceeds them is disconnected at the flush. */
#ifndef FL_SERVER_CONNECTION_PUSHES_H
#define FL_SERVER_CONNECTION_PUSHES_H

#include "base/number.h"

struct fl__client;

/* Whether the client may get a message of this size, besides all that it has not read yet. */
bool fl__pushes_fit(const struct fl__client *client, size_t size);

/* Queues bytes that are a whole message. Bytes with data NULL stand for a message that is too large. */
void fl__pushes_add(struct fl__client *client, struct fl__bytes message);
/* Queues a message of bulk strings. */
void fl__pushes_add_parts(struct fl__client *client, const struct fl__bytes *parts, uint32_t part_count);
/* Queues the invalidation of a key. Keys that follow each other with the same `batch` share one message,
 * unless that is NULL. */
void fl__pushes_invalidate(struct fl__client *client, struct fl__bytes key, const void *batch);
void fl__pushes_invalidate_all(struct fl__client *client); /* Queues the null invalidation. */

/* Moves the queue to the output. client->pushes must be set, and no reply to the client may be half
 * written. */
void fl__pushes_deliver(struct fl__client *client);
void fl__pushes_drop(struct fl__client *client); /* The queue may be empty. */

#endif
