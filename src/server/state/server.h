/* server.h - the server: its clients, their sessions, and the node. It stands on the keyspace (keyspace.h),
 * and reaches disks, network and clocks only through fairlead/io.h and fairlead/node.h. src/io gives it
 * coroutines and the figures of its process.
 *
 * A file calls only into its own folder and into earlier ones (see ARCHITECTURE.md). Work for a later folder
 * is noted, as a flag or on one of the server's lists of clients; the flush, the kick and the round, which
 * life.c runs, do it. What cannot wait goes through struct fl__server_hooks.
 *
 * One rule keeps it simple: the node is asked for something only while a client's bytes are handled or
 * by the server's own timers, never within one of the node's answers. What an answer makes possible is put on
 * a list and done by the kick, a timer that is due at once. */
#ifndef FL_SERVER_STATE_SERVER_H
#define FL_SERVER_STATE_SERVER_H

#include <fairlead/backup.h>
#include <fairlead/server.h>

#include "resp/reply.h"
#include "server/state/availability.h"
#include "server/state/client_lists.h"
#include "server/state/command_table.h"
#include "server/state/errors.h"
#include "server/state/settings.h"
#include "server/state/task.h"
#include "server/state/tls_faults.h"

struct fl__script_report;
struct fl__user;

/* Everything that a client can make grow has a limit. */
#define FL__PIPELINE_MAX 1024                  /* Calls of one client on their way; beyond, it is not read. */
#define FL__PENDING_MAX (1u << 18)             /* Calls on their way, of all clients. */
#define FL__WAITS_MAX 16384                    /* WAITs on their way, those of vanished clients too. */
#define FL__CREDIT (64u << 10)                 /* Bytes that a client may send beyond what was handled. */
#define FL__CLIENTS_MEMORY_MAX (1ull << 30)    /* Buffers of all clients. */
#define FL__CLIENT_OUTPUT_MIN (1u << 20)       /* Least value of client_output_max. */
#define FL__SUBSCRIPTIONS_MAX (1u << 17)       /* Of one client: channels and patterns, */
#define FL__SUBSCRIPTIONS_SIZE_MAX (32u << 20) /* and what they take, names included. */
#define FL__MESSAGES_SIZE_MAX (32u << 20) /* Messages that a client has not read; or client_output_max. */
#define FL__ROUND_US 100000u              /* From one round of the server's timer to the next. */

/* Functions of later folders that earlier folders have to call at once. life.c fills them in. */
struct fl__server_hooks {
    void (*on_kick)(struct fl_io_op *op);
    /* For the store's listener. */
    void (*on_script_call)(void *server, const struct fl__script_report *report);
    void (*on_settings)(void *server);
    void (*unsubscribe)(struct fl__client *client);   /* The client's connection ends. */
    void (*mute)(struct fl__client *client);          /* fl__pubsub_mute() */
    void (*unblock)(struct fl__pending *p);           /* A blocked call leaves its client's queue. */
    void (*on_client_gone)(struct fl_server *server); /* Goes on with closing, if that was the last one. */
    void (*end_caches)(struct fl_server *server);     /* This node will miss changes of keys. */
    /* Whether the user may hear all that the client has subscribed to. */
    bool (*may_stay_subscribed)(const struct fl__client *client, const struct fl__user *user);
};

struct fl_server {
    struct fl_io *io, *network;               /* The second one has the clients. */
    struct fl_node *node;                     /* NULL before it is open and after it is closed. */
    struct fl__store *store;                  /* NULL while long work is paused in it. */
    const struct fl__users *users;            /* The store's. They may be read during a pause. */
    const struct fl__cluster_values *cluster; /* The store's settings; likewise. */
    const struct fl__server_hooks *hooks;
    fl_time_us now;          /* As of the latest event. */
    uint32_t level_seen;     /* A new entry has at least this level. */
    uint32_t observer_count; /* Clients with CLIENT TRACKING ON, plus those with MONITOR. */
    bool stopping;
    bool kick_is_set;
    struct fl_io_op kick;

    /* What nearly every command reads. */
    struct fl_server_options options; /* Its texts are copies, in `settings` and `config`. */
    struct fl__server_settings settings;
    struct fl__availability availability;
    struct fl__client_lists clients;
    struct fl__task task;

    /* The state of each module, and the file that defines it. life.c creates these, and frees them. */
    struct fl__server_loading *loading;      /* state/loading.h */
    struct fl__figures *figures;             /* state/figures.c */
    struct fl__stats *stats;                 /* monitor/stats.h */
    struct fl__slowlog *slowlog;             /* monitor/slowlog.c */
    struct fl__hour *history;                /* monitor/history.c; NULL: nothing was ever published. */
    struct fl__publisher *publisher;         /* monitor/publisher.h */
    struct fl__login_state *logins;          /* connection/login.h */
    struct fl__monitors *monitors;           /* connection/monitors.c; NULL: no client has called MONITOR. */
    struct fl__waiters *waiters;             /* blocking/waiters.h */
    struct fl__tick *tick;                   /* replica/dispatch.h */
    struct fl__overload *overload;           /* replica/overload.c */
    struct fl__eviction *eviction;           /* replica/eviction.c */
    struct fl__server_reads *reads;          /* replica/read.h */
    struct fl__saves *saves;                 /* replica/save.h */
    struct fl__pubsub *pubsub;               /* pubsub/pubsub.c */
    struct fl__counts *counts;               /* pubsub/counts.c */
    struct fl__server_notify *notify;        /* pubsub/notify.c */
    struct fl__tracking *tracking;           /* tracking/tracker.h */
    struct fl__last_leader *leader;          /* discovery/places.c */
    struct fl__config *config;               /* config/setting.h */
    struct fl__drain *drain;                 /* admin/drain.c */
    struct fl__password_reset *resetting;    /* admin/password_reset.c */
    struct fl__password_rotation *rotation;  /* admin/password_rotation.c */
    struct fl__client_pause *pause;          /* commands/control.h */
    struct fl__denials *denials;             /* commands/acl.c */
    struct fl__server_memory *memory;        /* commands/memory.c */
    struct fl__confirmations *confirmations; /* session/confirm.h */
    struct fl__input *input;                 /* session/input.c */
    struct fl__server_life *life;            /* life.c */
    struct fl__tls_faults tls_faults;        /* state/tls_faults.h */
};

void fl__server_log(const struct fl_server *server, int level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Fills in the report of a failure to open the server, and returns `error`. */
int fl__server_report(struct fl_error_report *report, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Whether a new entry will have this level. That is always so up to the floor: see host/node/level.c. */
bool fl__server_has_level(struct fl_server *server, uint32_t level);
bool fl__server_is_over_memory(const struct fl_server *server); /* maxmemory is exceeded. */
void fl__server_keep_alive(struct fl_server *server); /* Tells the engine what tcp-keepalive says. */
void fl__server_kick(struct fl_server *server);       /* Lets the kick run soon. */

#endif
