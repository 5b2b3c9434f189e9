/* shared_settings.h - values that this node carries into the cluster's settings, while no client waits.
 *
 * There are two sources. *Options* come from the command line or the configuration file. A ready data node
 * proposes those that a majority of the voters runs with (state/local_values.h), if they differ from the last
 * options that the cluster has taken. A *request* comes from a CONFIG SET that this node has answered by
 * itself: notify-keyspace-events, and a maxmemory-policy of noeviction that is in force already. A request
 * is proposed again after a failure, and is given up after a minute.
 *
 * A node publishes the keyspace events of its own setting and those of the cluster's. After a request, only
 * its own count, until the cluster has that value or a newer one. */
#ifndef FL_SERVER_CONFIG_SHARED_SETTINGS_H
#define FL_SERVER_CONFIG_SHARED_SETTINGS_H

#include "keyspace/store/cluster_settings.h"
#include "server/replica/dispatch.h"
#include "server/state/local_values.h"

struct fl__shared_request {
    bool is_waiting, is_sent; /* Both: a newer value waits behind the one that was sent. */
    fl_time_us until;
    char text[FL__CLUSTER_VALUE_SIZE];
};

/* All zero at first. */
struct fl__shared_settings {
    struct fl__shared_request requests[FL__CLUSTER_SETTING_COUNT];
    bool is_busy;                   /* A request waits or is sent. */
    bool has_looked;                /* The node has counted the members' options. */
    struct fl__local_values most;   /* The options of a majority at the last count; zeroed: it had none. */
    bool hides_events;              /* The cluster's notify-keyspace-events does not count here. */
    bool has_warned;                /* That this node's options are not in force. */
    struct fl__cluster_values seen; /* When the settings last changed. */
    struct fl__upkeep upkeep;
    char data[256];
};

/* The value has passed fl__cluster_settings_check(). */
void fl__shared_settings_option(struct fl_server *server, enum fl__cluster_setting setting,
                                struct fl__bytes value);
void fl__shared_settings_request(struct fl_server *server, enum fl__cluster_setting setting,
                                 struct fl__bytes value);
/* A client's entry sets this setting: an earlier request must not follow it. */
void fl__shared_settings_withdraw(struct fl_server *server, enum fl__cluster_setting setting);
/* CONFIG SET has changed this node's notify-keyspace-events. */
void fl__shared_settings_hide_events(struct fl_server *server);
/* Whether this node must evict nothing, because a value that may forbid it has yet to reach the log. */
bool fl__shared_settings_delay_eviction(const struct fl_server *server);

/* Proposes what waits. Not within an answer of the node. */
void fl__shared_settings_kick(struct fl_server *server);
void fl__shared_settings_look(struct fl_server *server); /* Proposes a majority's new options. Likewise. */
void fl__shared_settings_round(struct fl_server *server);
/* An entry or a snapshot has set the cluster's settings. */
void fl__shared_settings_changed(struct fl_server *server);

#endif
