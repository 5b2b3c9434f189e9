/* client.h - a simulated Redis client. It sends real bytes on a simulated connection, and connects again
 * after a failure. By itself it appends to lists and reads them, and records that in the history. A workload
 * stops that, and sends its own commands through it. */
#ifndef FL_SIM_WORKLOADS_CLIENT_H
#define FL_SIM_WORKLOADS_CLIENT_H

#include <fairlead/io.h>

#include "client/client.h"
#include "sim/nodes/life.h"

struct fl__redis;

/* What a client waits for. */
struct fl__asked {
    struct fl__asked *next;
    uint32_t replies; /* How many must still come; the last one says how it went. */
    size_t deeds[3];  /* In the history. */
    uint32_t deed_count;
    /* Reads a whole list, for somebody. */
    void (*got)(void *context, uint32_t list, const char *bytes, size_t size);
    void *context;
    uint32_t list;
    uint64_t swapped_size; /* Compare and set: what the list's size is once it is done; else 0. */
    uint32_t skipped;      /* Items of EXEC's answer that stand before that of the first deed. */
    fl_time_us at;
    bool asks_who_leads; /* Of a node that said that it serves nobody. */
};

/* A Redis client on a connection of its own, with several commands on the way. */
struct fl__sim_client {
    struct fl__redis *redis;
    uint32_t node;               /* Which it speaks to. */
    uint32_t session;            /* In the history, of the present connection. */
    bool is_bound;               /* To that node, for ever. */
    struct fl_io_stream *stream; /* NULL: not connected. */
    struct fl_io_op connecting, closing, timer, sending;
    bool is_connecting, is_closing, is_timed, is_sending, is_stopped;
    bool is_asleep;                 /* It is idle, and has no timer. */
    bool is_patient;                /* It waits for a reply without a limit. */
    bool sleeps_early;              /* It may be so during the faults too. */
    bool is_comparing;              /* It has asked for what it compares with, or for another database. */
    uint32_t database;              /* Its connection's. */
    uint32_t login_replies;         /* Replies to AUTH that must come before anything else is sent. */
    bool is_anonymous;              /* It does not log in by itself. */
    bool is_logged_in;              /* Or it need not log in. */
    bool is_unserved;               /* Its node said that it serves nobody. */
    struct fl__asked *first, *last; /* Asked, and not answered. */
    uint32_t asked_count;
    fl_time_us asked_at; /* When the oldest of them was, or the last reply came. */
    struct fl__draft out;
    char *flight;
    struct fl__answer in;
    void (*pushed)(void *context); /* A push of RESP3 is in `in`. NULL: none may come. */
    void *push_context;
};

/* Begins to connect, and to ask. */
void fl__client_open(struct fl__sim_client *client);
/* Takes no further commands of its own. */
void fl__client_stop(struct fl__sim_client *client);
/* Sends what was asked now, if it is connected. */
void fl__client_send(struct fl__sim_client *client);
/* Gives up its connection and what was asked, and connects to this node. Not from within `got`. */
void fl__client_move(struct fl__sim_client *client, uint32_t node);
bool fl__client_is_idle(const struct fl__sim_client *client); /* All that it asked is answered. */
/* Whether the node has had more than `patience_us` for a request. The client's own pauses do not count. */
bool fl__client_is_overdue(const struct fl__sim_client *client, fl_time_us asked_at, fl_time_us patience_us);
/* Whether the process of the client's node has installed a snapshot. */
bool fl__client_node_has_installed(const struct fl__sim_client *client);
/* Asks for a list's content, and hands it over when it comes; NULL bytes: an error came instead. */
void fl__client_read(struct fl__sim_client *client, uint32_t list,
                     void (*got)(void *context, uint32_t list, const char *bytes, size_t size),
                     void *context);
/* Writes to a key of no list; NULL bytes: it was not done, or nobody knows. */
void fl__client_write(struct fl__sim_client *client,
                      void (*got)(void *context, uint32_t list, const char *bytes, size_t size),
                      void *context);
/* The same with a value of this size, which fills the log and the links, but not the state. */
void fl__client_pad(struct fl__sim_client *client, size_t padding_size,
                    void (*got)(void *context, uint32_t list, const char *bytes, size_t size), void *context);
/* The same with a command of words separated by blanks. */
void fl__client_ask(struct fl__sim_client *client, const char *command,
                    void (*got)(void *context, uint32_t list, const char *bytes, size_t size), void *context);
/* The same with several: the answer to the last one counts. In `got`, it is all in client->in, unless the
 * connection was lost: then nothing is there. */
void fl__client_ask_all(struct fl__sim_client *client, const char *const *commands, uint32_t count,
                        void (*got)(void *context, uint32_t list, const char *bytes, size_t size),
                        void *context);
/* Once its engine is gone. */
void fl__client_release(struct fl__sim_client *client);

/* What one node answers for each list in the end. */
struct fl__reading {
    bool is_wanted;
    bool has_lost_login; /* Its write was answered with NOAUTH. */
    struct fl__sim_client client;
    uint32_t left; /* Lists not asked for yet. */
    char *lists[FL__SIM_LISTS_MAX];
    size_t sizes[FL__SIM_LISTS_MAX];
};

#endif
