/* watch_link.h - the connection of `fairlead watch`: a route to any node that can serve reads.
 *
 * The link tells failures of a node from replies to a command. It reports outages on stderr, and decides when
 * to give up. It repeats no command: the caller knows from where to go on. */
#ifndef FL_CLI_WATCH_WATCH_LINK_H
#define FL_CLI_WATCH_WATCH_LINK_H

#include "cli/query/route.h"

/* How a step of the watch has ended. */
enum fl__watch_step {
    FL__WATCH_DONE,
    FL__WATCH_LOST,        /* The node has failed. Connect again. */
    FL__WATCH_COMPACTED,   /* The feed no longer has the position. */
    FL__WATCH_NO_DATABASE, /* The node refuses SELECT. */
    FL__WATCH_ENDED,       /* The program ends with the link's exit_code. An error was printed already. */
};

struct fl__watch_link {
    const struct fl__settings *settings;
    struct fl__route route;
    int exit_code;
    fl_time_us checked_at;
    /* The present outage. */
    bool has_worked;          /* A node has served the feed since the program began. */
    unsigned failure_count;   /* Failed attempts since a node last did; 0: there is no outage. */
    fl_time_us failing_since; /* The first of them. */
    fl_time_us reported_at;
};

/* Connects to a node. DONE; ENDED by Ctrl-C or because it gives up; or NO_DATABASE. */
enum fl__watch_step fl__watch_link_connect(struct fl__watch_link *link);
/* Asks for the members, and whether the node has a leader, if that was last done a while ago. */
enum fl__watch_step fl__watch_link_maybe_check(struct fl__watch_link *link);

/* Sends the talk's draft, and waits for the next reply, which may take `block_us` longer than the time-out.
 * DONE: the reply is in the talk. It may be an error, but none that another node or a later attempt would
 * avoid. Otherwise LOST or ENDED. */
enum fl__watch_step fl__watch_link_hear(struct fl__watch_link *link, fl_time_us block_us);
/* Adds one command, and hears its reply. */
enum fl__watch_step fl__watch_link_ask(struct fl__watch_link *link, const struct fl__word *words,
                                       size_t count);

/* The cause of the error that the last reply was; FL__CAUSE_NONE if it was no error. */
static inline enum fl__cause fl__watch_link_error(const struct fl__watch_link *link)
{
    return link->route.talk.problem.cause;
}

/* Sets the exit code, and returns ENDED. */
enum fl__watch_step fl__watch_link_end(struct fl__watch_link *link, int exit_code);
/* Prints a line on stderr, unless --quiet was given. */
void fl__watch_link_note(const struct fl__watch_link *link, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
