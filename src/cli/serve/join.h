/* join.h - `serve --join`: a node joins a running cluster.
 *
 * Before a new node opens, it asks the nodes of --join for the cluster's id and members. Then a thread asks
 * the leader to add the node, as `member add` would, until that is done. */
#ifndef FL_CLI_SERVE_JOIN_H
#define FL_CLI_SERVE_JOIN_H

#include <fairlead/backup.h>

struct fl__asker;
struct fl__join_progress;
struct fl__joiner;
struct fl__serve_log;
struct fl__settings;
struct fl__survey;

/* What options of a node that joins point to. */
struct fl__joining {
    struct fl_node_join join;
    struct fl_node_member contacts[FL_MEMBERS_MAX];
    uint8_t cluster_id[16];
    struct fl_ancestry ancestry;
};

/* Asks the nodes of --join for their cluster, and sets the options of a new node. False: none answers, which
 * was said. */
bool fl__join_prepare(struct fl__joining *joining, const struct fl__settings *settings, const char *password,
                      struct fl_node_options *node);

/* Has the leader take up a node that waits for it, in a thread that asks until it is done. NULL: the node
 * does not wait, has --members, or there is no thread. */
struct fl__joiner *fl__join_start(struct fl_node *node, const struct fl_node_options *options,
                                  const struct fl__settings *settings, const char *password,
                                  struct fl__serve_log *log);
void fl__join_stop(struct fl__joiner *joiner); /* Does not wait. NULL is allowed. */

/* For --members: starts the same thread, which also replaces a lost member of the node's name. NULL: there is
 * no thread. */
struct fl__joiner *fl__join_start_listed(struct fl_node *node, const struct fl_node_options *options,
                                         const struct fl__settings *settings, const char *password,
                                         struct fl__serve_log *log);
/* The thread's next attempt begins at the client addresses of these members. */
void fl__join_use_contacts(struct fl__joiner *joiner, const struct fl_node_member *contacts, unsigned count);
void fl__join_progress_of(struct fl__joiner *joiner, struct fl__join_progress *out);

/* The credentials with which a joining node logs in. Release *asker also after a failure. */
bool fl__join_make_asker(struct fl__asker *asker, const struct fl__settings *settings, const char *password);

#endif
