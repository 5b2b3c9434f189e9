/* settings.h - the present values of this node's settings, for all code that acts on them.
 *
 * life.c copies the first values from the options. From then on only config/setting.c changes them, by the
 * rows of config/settings.inc. Those of base/server_settings.inc stay in struct fl_server_options. */
#ifndef FL_SERVER_STATE_SETTINGS_H
#define FL_SERVER_STATE_SETTINGS_H

#include <fairlead/server.h>

#include "keyspace/usage/use_clock.h"

#include "base/number.h"
#include "server/state/local_values.h"

#define FL__PASSWORD_SIZE_MAX 512
#define FL__PERCENTILES_MAX 16
struct fl__percentiles {
    double list[FL__PERCENTILES_MAX];
    uint32_t count;
};

struct fl__server_settings {
    char name[FL_NAME_MAX], version[64];
    char application[FL_NAME_MAX]; /* FL_SERVER_APPLICATION, except on a witness for replicas. */
    char zone[FL_NAME_MAX];        /* Empty: the node has none. */
    char run_id[41];               /* Random, and new at each start. */
    char listen[FL_ADDRESS_MAX],
        client[FL_ADDRESS_MAX]; /* The Redis port: as it is bound, and as others find it. */
    char peer[FL_ADDRESS_MAX], web[FL_ADDRESS_MAX];
    char advertise[FL_ADDRESS_MAX]; /* The peer address that the node tells the others; empty: `peer`. */
    char directory[1024];
    char *config_file;             /* NULL: there is none. */
    struct fl__local_values local; /* admin/password_rotation.c changes the password. */

    int64_t tracked_keys_max; /* tracking-table-max-keys; 0: only the table's memory is limited. */

    uint32_t keep_alive_s;      /* Silence before a connection's other end is asked; 0: never. */
    fl_time_us idle_timeout_us; /* Clients that say nothing for longer are cut off; 0: none. */
    uint32_t notify;        /* The classes of keyspace events that are published: see fl__notify_parse(). */
    uint32_t notify_shared; /* Those that are published besides: config/shared_settings.h. */
    uint32_t eviction_samples;
    struct fl__lfu_settings lfu;
    uint32_t slow_max;                  /* Entries of the slow log. */
    int64_t slower_than_us;             /* Negative: the slow log takes nothing. */
    bool is_tracked;                    /* How long commands take is counted. */
    struct fl__percentiles percentiles; /* Of these times, in INFO. */
};

#endif
