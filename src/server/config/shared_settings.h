/* shared_settings.h - values that this node carries into the cluster's settings, while no client waits.
 *
 * There are two sources. An *option* comes from the command line or the configuration file; it is proposed
 * once after each start, and takes effect if it differs from the last option that the cluster has seen. A
 * *request* comes from a CONFIG SET that this node has answered by itself, as versions before level 10 did:
 * notify-keyspace-events, and a maxmemory-policy of noeviction that is in force already. Both wait for the
 * level, and are proposed again after a failure; a request is given up after a minute.
 *
 * Below FL__OPTIONS_LEVEL the cluster cannot tell an option with the default value from none. There the
 * option noeviction is followed by a request, and an option with the default is repeated at that level.
 *
 * A node publishes the keyspace events of its own setting and those of the cluster's. After a request, only
 * its own count, until the cluster has that value or a newer one. */
#ifndef FL_SERVER_CONFIG_SHARED_SETTINGS_H
#define FL_SERVER_CONFIG_SHARED_SETTINGS_H

#include "keyspace/store/cluster_settings.h"
#include "server/replica/dispatch.h"

struct fl__shared_value {
    bool is_waiting, is_sent; /* Both: a newer value waits behind the one that was sent. */
    bool awaits_level;        /* An option that is to be proposed again at FL__OPTIONS_LEVEL. */
    fl_time_us until;         /* Of a request. */
    char text[FL__CLUSTER_VALUE_SIZE];
};

/* All zero at first. */
struct fl__shared_settings {
    struct fl__shared_value options[FL__CLUSTER_SETTING_COUNT], requests[FL__CLUSTER_SETTING_COUNT];
    bool is_busy;                   /* A value waits or is sent. */
    bool hides_events;              /* The cluster's notify-keyspace-events does not count here. */
    bool has_warned;                /* That options wait for the upgrade. */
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
/* Whether a value for maxmemory-policy or maxmemory-databases has yet to reach the log. */
bool fl__shared_settings_delay_eviction(const struct fl_server *server);

/* Proposes what waits. Not within an answer of the node. */
void fl__shared_settings_kick(struct fl_server *server);
void fl__shared_settings_round(struct fl_server *server);
/* An entry or a snapshot has set the cluster's settings. */
void fl__shared_settings_changed(struct fl_server *server);

#endif
