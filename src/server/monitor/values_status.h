/* values_status.h - what a node's status says about the members' password files and eviction options, and
 * about the passwords of the default user, for `doctor`.
 *
 * The status needs no login, so it has no hash of a password, nor anything computed from one. This node
 * compares the hashes itself, and reports only the results. base/status_fields.inc explains the fields. */
#ifndef FL_SERVER_MONITOR_VALUES_STATUS_H
#define FL_SERVER_MONITOR_VALUES_STATUS_H

#include "keyspace/store/cluster_settings.h"

struct fl__overview;
struct fl_server;

/* One member's values; all zero if they are unknown. The pointers lead to constant texts. */
struct fl__values_status {
    const char *password, *policy;
    uint32_t password_group;
    char databases[FL__CLUSTER_VALUE_SIZE];
    bool are_options_taken;
};

struct fl__password_status {
    bool is_from_file, is_needed, has_never_had_one, has_nopass, has_agreed;
    uint32_t spare_added_count, spare_leaving_count;
};

/* Sets out->values and out->passwords. out->common.node must be set. */
void fl__values_status_fill(const struct fl_server *server, struct fl__overview *out);

#endif
