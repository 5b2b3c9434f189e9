/* lists.h - what the members of a survey report about their lists of members, as given with --members.
 *
 * Each node has its own list, and the lists may differ. A name counts if any member reports it. */
#ifndef FL_CLI_QUERY_LISTS_H
#define FL_CLI_QUERY_LISTS_H

#include <stdbool.h>

struct fl__survey;

#define FL__LISTS_NAMES_SIZE 512

/* How a node with an empty directory joins this cluster. */
enum fl__list_use {
    FL__LIST_USE_UNKNOWN, /* The members differ, or do not say. */
    FL__LIST_USE_ALL,     /* All members that answer have a list, so a node joins with its usual settings. */
    FL__LIST_USE_NONE,    /* No member that answers has a list, so a node needs --join. */
};

enum fl__list_use fl__lists_use(const struct fl__survey *survey);

/* These two functions write names with ", " between them, and return their number. */

/* The listed nodes that have not joined the cluster. */
unsigned fl__lists_not_joined(const struct fl__survey *survey, char out[FL__LISTS_NAMES_SIZE]);
/* The other listed nodes that are no members, if a member cannot tell whether they were removed. */
unsigned fl__lists_maybe_removed(const struct fl__survey *survey, char out[FL__LISTS_NAMES_SIZE]);

/* Whether such a text of names has this name. */
bool fl__lists_has_name(const char *names, const char *name);

#endif
