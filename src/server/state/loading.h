/* loading.h - a server whose node is not open yet, or has a long log to apply.
 *
 * Such a server answers commands about itself, and replies -LOADING to all others. If the log is short,
 * clients just wait. Once the node has been ready, the server never counts as loading again. */
#ifndef FL_SERVER_STATE_LOADING_H
#define FL_SERVER_STATE_LOADING_H

#include <fairlead/raft.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fl__command;
struct fl_server;

struct fl__loading_step;

struct fl__server_loading {
    bool is_loading;      /* There is no node yet, or it has much to apply before it can serve. */
    bool has_loaded;      /* It has been ready. */
    bool has_asked;       /* See fl__loading_may_read_stale(). */
    fl_time_us opened_at; /* When its node was open. */
    uint64_t loaded_size, loading_size; /* Of the log, while it is read. */
    char waiting[512], unlisted[512];   /* See fl_server_set_waiting(). */
};

/* What a server that is loading does, and how much of that is done: bytes, or entries. */
struct fl__loading_step {
    const char *verb;
    uint64_t done, all;
    bool is_size;
};

#define FL__LOADING_PATIENCE_US 300000u /* So long clients wait; then they are told. */

/* What the server does now, and how far it is. */
void fl__loading_look_at(const struct fl_server *server, struct fl__loading_step *out);
/* Whether the command may run now. False: the client is told -LOADING. */
bool fl__loading_allows(const struct fl_server *server, const struct fl__command *command);
/* Updates struct fl__server_loading from the status of the node. */
void fl__loading_look(struct fl_server *server);
/* Whether the node has just started, and may not know yet what is committed: which level the log has, and who
 * has which rights. */
bool fl__loading_is_new(const struct fl_server *server);
/* False until a starting node has asked the members for a successor of its cluster, and heard of none. */
bool fl__loading_may_read_stale(struct fl_server *server);
void fl__loading_read(void *server, uint64_t read_size, uint64_t log_size); /* As in struct fl_machine. */
/* The present step as text: "applies its log: 10 of 200 entries". */
void fl__loading_say(const struct fl_server *server, char *out, size_t out_size);

#endif
