/* too_old.h - members that run a version before 0.11.0, which this program does not talk to.
 *
 * Of such a node's status, status_reply.c reads only the name, the cluster and the version. Its view does not
 * answer, and has the problem FL__CAUSE_TOO_OLD. So no verb sends it a request, and nothing is known of its
 * health. Unless another node leads, the health of the whole cluster is unknown too: the old nodes may well
 * serve without the others. */
#ifndef FL_CLI_QUERY_TOO_OLD_H
#define FL_CLI_QUERY_TOO_OLD_H

#include "cli/query/survey.h"

/* The two upgrade paths, as the facts "do" and "or" of a message. A leader of this version raises the level
 * at once, which ends the way back. */
#define FL__UPGRADE_ROLLING                                                                                  \
    "unless a node of this version has led: run the old version on all nodes, "                              \
    "upgrade all nodes to " FL__OLDEST_VERSION " one at a time, run `fairlead upgrade finish`, "             \
    "and then upgrade to this version"
#define FL__UPGRADE_STOPPED                                                                                  \
    "stop all nodes, copy their directories, and start all with this version: docs/server/upgrades.md"

#define FL__TOO_OLD_NAMES_SIZE ((size_t)FL_MEMBERS_MAX * (FL_NAME_MAX + 2))

static inline bool fl__view_is_too_old(const struct fl__view *view)
{
    return view->problem.cause == FL__CAUSE_TOO_OLD;
}

/* Writes the names of the members that are too old, such as "n2, n3", and returns their number. */
unsigned fl__too_old_names(const struct fl__survey *survey, char out[FL__TOO_OLD_NAMES_SIZE]);
/* Prints the error of a command that such members keep from the cluster. False: there are none. */
bool fl__too_old_say(const struct fl__survey *survey);

#endif
