/* slowlog.h - the slow log: the latest calls that took at least slowlog-log-slower-than.
 *
 * An entry is a copy, without passwords, so it outlives its client. There are at most slowlog-max-len. */
#ifndef FL_SERVER_MONITOR_SLOWLOG_H
#define FL_SERVER_MONITOR_SLOWLOG_H

#include <fairlead/raft.h>

struct fl__bytes;
struct fl__command;
struct fl__reply;
struct fl__slowlog;
struct fl_io_stream;
struct fl_server;

/* The client of a slow call. */
struct fl__slowlog_client {
    uint64_t id;
    struct fl_io_stream *stream; /* It must be open. */
    const char *name;            /* NULL: it has none. */
};

struct fl__slowlog *fl__slowlog_create(void);          /* NULL: no memory. */
void fl__slowlog_destroy(struct fl__slowlog *slowlog); /* NULL is allowed. */

/* Whether args[k] may be a password, and must not be shown. */
bool fl__slowlog_is_secret(const struct fl__command *command, const struct fl__bytes *args, uint32_t k);
/* Whether a call that took so long is to be logged. */
bool fl__slowlog_wants(const struct fl_server *server, fl_time_us duration);
/* Without memory the call is not logged. */
void fl__slowlog_add(struct fl_server *server, const struct fl__slowlog_client *client,
                     const struct fl__command *command, const struct fl__bytes *args, uint32_t arg_count,
                     fl_time_us duration);
void fl__slowlog_trim(struct fl_server *server); /* To slowlog-max-len entries. */
void fl__slowlog_clear(struct fl__slowlog *slowlog);

uint32_t fl__slowlog_count(const struct fl__slowlog *slowlog);
/* The reply of SLOWLOG GET: the newest `count` entries, or all if it is negative. */
void fl__slowlog_reply(const struct fl__slowlog *slowlog, int64_t count, struct fl__reply *reply);

#endif
