/* member_list.h - `serve --members` and `serve --join`: a node creates its cluster, or joins it.
 *
 * The library's startup (admin/member/startup.h) takes the steps. This module polls it, and shows its waits
 * in the server's status. A node without these options uses it too, to finish a join that it has begun. */
#ifndef FL_CLI_SERVE_MEMBER_LIST_H
#define FL_CLI_SERVE_MEMBER_LIST_H

#include "admin/member/startup.h"
#include "cli/serve/join.h"

struct fl__serve_log;
struct fl__settings;
struct fl_server;

struct fl__member_list {
    /* The owner sets these before fl__member_list_discover(), and zeroes the rest. Of `listed` it sets the
     * cluster id and the members, which with --join are the contacts of a new node. It may forbid a
 * bootstrap. */
    const struct fl__settings *settings;
    const char *password;
    struct fl__serve_log *log;
    struct fl_io *io;
    struct fl_server *server;
    struct fl__startup_settings listed;
    struct fl__join_search search;

    struct fl__startup startup; /* The node's options point into it. */
    bool starts_again; /* The node gives up its identity, and stops. The owner then starts it again. */
    struct fl_io_op timer;
    bool is_watching, is_stopping;
    char unlisted[512];
};

/* Makes the node join as a server, with its certificate or else this password, which may be NULL. */
void fl__member_list_show_login(struct fl__member_list *list, const char *password);
/* Between fl_server_listen() and fl_server_load(): if the directory is unused, lets the engine run until the
 * node may bootstrap or join, and sets its options; or until the directory is filled. Errors: FL_ESTOPPED (a
 * signal), FL_EREFUSED (the members of --join turn the node away), and those of fl_discovery_start(). */
int fl__member_list_discover(struct fl__member_list *list, struct fl_error_report *report);
void fl__member_list_watch(struct fl__member_list *list); /* Once the node is open. */
/* Before the server is closed. Lets the engine run until the watch has ended. */
void fl__member_list_stop(struct fl__member_list *list);
/* After the server is closed: empties the directory of a node that starts again. */
int fl__member_list_end(struct fl__member_list *list, struct fl_error_report *report);

#endif
