/* dispatch.h - proposes writes and ticks to the node, and is the node's state machine.
 *
 * A write becomes the data of a log entry. When the node applies an entry, this module runs it on the
 * keyspace as a task (state/task.h). If the entry is of this node's client, the reply is computed in the same
 * step. All other answers of the node, to reads too, also arrive here. */
#ifndef FL_SERVER_REPLICA_DISPATCH_H
#define FL_SERVER_REPLICA_DISPATCH_H

#include <fairlead/node.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fl__bytes;
struct fl__client;
struct fl__command;
struct fl__pending;
struct fl_server;

/* A *tick* is an empty entry that moves the log's clock. At most one is in flight. */
struct fl__tick {
    struct fl_request request;
    bool is_open;   /* The node has the request. */
    bool is_wanted; /* The next kick is to propose one. */
};

/* An entry that the server proposes by itself (keyspace/entry/upkeep_format.h). All zero at first. The kick
 * runs when it has been applied. */
struct fl__upkeep {
    struct fl_request request; /* It has no owner, like a tick's. */
    bool is_open;              /* The node has the request. */
    bool was_applied;          /* The last entry was applied here. */
    bool has_failed;           /* No entry is proposed until the caller clears this, at its next round. */
};

/* Whether an entry of that size can be proposed now. */
bool fl__dispatch_may_keep_up(struct fl_server *server, const struct fl__upkeep *upkeep, size_t size);
/* Proposes it. `data` must stay as it is while upkeep->is_open. */
void fl__dispatch_keep_up(struct fl_server *server, struct fl__upkeep *upkeep, const void *data, size_t size);

/* Proposes a write of the client, whose reply comes when its entry is applied. */
void fl__dispatch_write(struct fl__client *client, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count);
/* Proposes `data` for p. If that is refused, p fails at once. */
void fl__dispatch_propose(struct fl__pending *p, const void *data, size_t size);
/* Whether the node takes a write of that size; if not, the client stands in line and is resumed. */
bool fl__dispatch_has_room(struct fl__client *client, size_t size);
/* The node has room for writes again: resumes the clients that waited for it. */
void fl__dispatch_room(void *server, struct fl_node *node);
void fl__dispatch_round(struct fl_server *server); /* Looks at those who wait for the log's clock. */
void fl__dispatch_tick(struct fl_server *server);  /* Proposes a tick unless one is on its way. */
/* This function and the next two are those of struct fl_machine. */
void fl__dispatch_apply(void *server, const struct fl_entry *entry, struct fl_request *request);
void fl__dispatch_prefetch(void *context, const struct fl_io_buffer *commands, uint32_t count);
void fl__dispatch_answer(void *server, struct fl_request *request, int outcome);

/* Disconnects the clients whose user is gone, or may no longer hear their channels. */
void fl__users_review(struct fl_server *server);

/* Begins the entry that waits. False: it has paused. */
bool fl__dispatch_begin_held(struct fl_server *server);
void fl__dispatch_end_held(struct fl_server *server); /* The held entry is applied: the node goes on. */

/* Whether a call is refused because of maxmemory. What is done once leaves its token, too. */
bool fl__dispatch_is_too_much(const struct fl__client *client, bool may_grow);
/* For a call that is too much: a sentence to append to its error if tokens are the cause, else "". */
const char *fl__dispatch_tokens_advice(bool may_grow);

#endif
