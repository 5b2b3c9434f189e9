/* log_users.h - the users at the end of this node's log, for a node that has no quorum.
 *
 * Such a node cannot learn what is committed. It reads the entries that it has not applied, so that a
 * password that one of them revokes no longer logs in. */
#ifndef FL_SERVER_SESSION_LOG_USERS_H
#define FL_SERVER_SESSION_LOG_USERS_H

#include <fairlead/raft.h>

struct fl__store;
struct fl__users;
struct fl_node_status;
struct fl_server;

/* All zero at first. */
struct fl__log_users {
    struct fl__store *store; /* Has the users as of the entry before `next`, and no keys. NULL: none. */
    fl_index next;
    fl_index snapshot;    /* The last entry of the node's newest snapshot. */
    uint64_t truncated;   /* fl_node_status.truncated_entries when the reading began. */
    uint32_t level;       /* Of the entry before `next`; 0: none was read. */
    uint64_t restored_us; /* Likewise, as in struct fl_entry; at first, of the last applied entry. */
    bool is_reading, has_failed;
};

/* The users as they are if the node's whole log is committed. NULL: they are not known yet; the log is being
 * read, and stalled clients are resumed at the next round. Valid until the next call, or the release. */
const struct fl__users *fl__log_users_get(struct fl_server *server, const struct fl_node_status *status);
/* Frees them, unless the log is being read. */
void fl__log_users_release(struct fl_server *server);

#endif
