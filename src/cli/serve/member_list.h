/* member_list.h - `serve --members`: one command line for the whole life of a node.
 *
 * The host's discovery (fairlead/discovery.h) decides how a node with an unused directory starts. This module
 * runs it before the node opens, and shows why the node waits. Afterwards it has the leader add the node
 * (join.h), and warns about voters that the list lacks. All functions do nothing without --members. */
#ifndef FL_CLI_SERVE_MEMBER_LIST_H
#define FL_CLI_SERVE_MEMBER_LIST_H

#include <fairlead/discovery.h>

struct fl__join_check;
struct fl__joiner;
struct fl__serve_log;
struct fl__settings;
struct fl_server;

struct fl__member_list {
    /* The owner sets these before fl__member_list_discover(), and zeroes the rest. */
    const struct fl__settings *settings;
    const char *password;
    const uint8_t *certified_id; /* The cluster id in the node's certificate; NULL: it has none. */
    struct fl__serve_log *log;
    struct fl_io *io;
    struct fl_server *server;
    struct fl_node_member members[FL_MEMBERS_MAX];
    unsigned count;

    struct fl_discovery *discovery; /* NULL once it is closed. */
    struct fl_discovery_plan plan;  /* The node's options point into it. */
    struct fl__joiner *joiner;
    struct fl__join_check *check; /* Asks another cluster whether it descends from the node's. */
    fl_time_us check_at;
    bool is_marked;    /* See join_directory.h. */
    bool starts_again; /* The node has given up its identity, and stops. The owner then starts it again. */
    struct fl_io_op timer;
    bool is_watching, is_stopping, is_discovery_closing;
    char waiting[512], logged[512], unlisted[512];
    fl_time_us waiting_since, logged_at;
};

/* Between fl_server_listen() and fl_server_load(): if the directory is unused, lets the engine run until the
 * node may bootstrap or join, and sets its options; or until the directory is filled. Errors: FL_ESTOPPED (a
 * signal), and those of fl_discovery_start(). */
int fl__member_list_discover(struct fl__member_list *list, struct fl_error_report *report);
void fl__member_list_watch(struct fl__member_list *list); /* Once the node is open. */
/* Before the server is closed. Lets the engine run until the watch has ended. */
void fl__member_list_stop(struct fl__member_list *list);

#endif
