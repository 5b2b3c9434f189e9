/* local_values.h - the values from a node's own files and options that concern the whole cluster.
 *
 * These are the password of its file, and its options about eviction. No single node can change the cluster
 * with them: each node tells its values to the connected members, outside the log, and a value takes effect
 * when a majority of the voters runs with it. Witnesses count, and learners do not. A missing file or option
 * is no vote. admin/password_rotation.c and config/shared_settings.c propose what a majority has. */
#ifndef FL_SERVER_STATE_LOCAL_VALUES_H
#define FL_SERVER_STATE_LOCAL_VALUES_H

#include <fairlead/node.h>

#include "base/sha256.h"

struct fl_server;

/* A field whose value is missing is zero. */
struct fl__local_values {
    bool has_password, has_policy, has_databases;
    char password[FL__SHA256_TEXT_SIZE]; /* Its hash. */
    uint32_t policy, spared;             /* As in struct fl__cluster_values. */
};

/* The two eviction options are one value, because a policy must not take effect without its databases. */
enum fl__local_value { FL__LOCAL_PASSWORD, FL__LOCAL_EVICTION };

/* Tells the members what server->settings.local has now. Does nothing while the node is not open. */
void fl__local_values_publish(struct fl_server *server);
/* The values of this node, or of another member. False: they are unknown, because that member is not
 * connected or does not tell them. */
bool fl__local_values_of(const struct fl_server *server, fl_id member, struct fl__local_values *out);
/* Whether a majority of the voters runs with one value of that kind. If so, *out has it. */
bool fl__local_values_find_majority(const struct fl_server *server, const struct fl_node_status *status,
                                    enum fl__local_value kind, struct fl__local_values *out);
/* Whether this node may propose what a majority has: it has data, knows the cluster's present values, and
 * the cluster has the level. Fills in *status if it returns true. */
bool fl__local_values_may_propose(const struct fl_server *server, struct fl_node_status *status);

#endif
