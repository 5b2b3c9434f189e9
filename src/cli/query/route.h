/* route.h - a connection to a cluster that outlives its nodes, for `cli`, `import` and `watch`.
 *
 * A survey chooses the cluster and the node. The route then asks for the status once more on the connection
 * that it keeps, because a load balancer may lead that one elsewhere. If the user may not ask for the status,
 * the route tries the given addresses and those that nodes have named, one after the other.
 *
 * The route repeats no command: only the caller knows whether a command may be executed twice. */
#ifndef FL_CLI_QUERY_ROUTE_H
#define FL_CLI_QUERY_ROUTE_H

#include "cli/query/survey.h"

enum fl__route_goal {
    FL__ROUTE_TO_LEADER, /* If it is out of reach: one of its followers, which forwards commands. */
    FL__ROUTE_TO_MEMBER, /* Any node that has a leader. The user need not be allowed to ask for the status. */
    FL__ROUTE_TO_ADDRESS /* The first address, whatever listens there. */
};

enum fl__route_outcome {
    FL__ROUTE_FOUND,
    FL__ROUTE_NONE,
    FL__ROUTE_NO_DATABASE, /* The node refuses SELECT; `failure` has its reply. */
    FL__ROUTE_INTERRUPTED
};

/* The command that asks for the members. With FL__ROUTE_TO_MEMBER, a refusal leads to the next one. */
enum fl__route_probe { FL__PROBE_STATUS, FL__PROBE_SHARDS, FL__PROBE_NONE };

struct fl__route {
    unsigned database;    /* Set by the caller. Each new connection selects it. */
    struct fl__talk talk; /* The caller sets `interrupts` and `is_for_reader`, and may take the connection. */
    struct fl__asker asker;
    enum fl__route_goal goal;
    enum fl__route_probe probe;
    bool is_foreign; /* A server does not know the command FAIRLEAD. */

    struct fl__survey survey; /* The last one, */
    struct fl__survey known;  /* the last one in which a node answered, */
    struct fl__survey heard;  /* and the last status that came over the connection. */
    bool needs_survey;
    unsigned turn;        /* The place of the view at which the choice of a node begins. */
    fl_time_us survey_us; /* The time for a survey. It grows while no node answers. */
    fl_time_us retry_at;  /* No attempt begins before. */

    /* The node that was last found. */
    char address[FL_ADDRESS_MAX], label[FL_ADDRESS_MAX]; /* The label is its name, or else its address. */
    bool was_found, leads;
    uint64_t level, level_known; /* As in struct fl__view. */
    struct fl__problem failure;  /* Why it was given up. */
};

/* Takes the login from the settings, and surveys the cluster. Returns an fl__exit; other than 0: the error
 * was printed. Release the route either way; that also closes the talk's `interrupts`. */
int fl__route_open(struct fl__route *route, const struct fl__settings *settings, enum fl__route_goal goal);
void fl__route_release(struct fl__route *route);

/* Makes one attempt to replace the connection by one that is logged in, and has the database selected. If the
 * attempt fails, the old connection stays. A node without a leader is taken only if `takes_any`. */
enum fl__route_outcome fl__route_try(struct fl__route *route, bool takes_any, fl_time_us until);
/* Repeats the attempt, and takes any node from `strict_until` on. Before a node was ever found, it gives up
 * as soon as no node runs. */
enum fl__route_outcome fl__route_find(struct fl__route *route, fl_time_us strict_until, fl_time_us until);
/* The node is of no use, for this reason. The next attempt surveys again, and prefers another node. */
void fl__route_fail(struct fl__route *route, const struct fl__problem *problem);
/* Asks the node for its role and the members, while no other reply is due. Unless it returns FL__READ_WHOLE
 * and the talk has no problem, another node is needed. */
enum fl__read fl__route_check(struct fl__route *route, fl_time_us until);

/* Whether a node refuses the login, and no other node accepts it. */
bool fl__route_is_denied(const struct fl__route *route);
/* Whether a node runs, and cannot take commands at the moment. */
bool fl__route_is_unready(const struct fl__route *route);
/* Prints the problem of each node, as the facts of a message. */
void fl__route_say_problems(const struct fl__route *route);
/* Prints why no node was found, and returns an fl__exit. `what` is the error, unless no node was ever
 * reached. */
int fl__route_say_none(const struct fl__route *route, const char *what);

#endif
