/* gather.h - collects the nodes' answers to FAIRLEAD STATUS into a survey. Only survey.c uses it. */
#ifndef FL_CLI_QUERY_GATHER_H
#define FL_CLI_QUERY_GATHER_H

#include <stdbool.h>

struct fl__ask;
struct fl__asker;
struct fl__survey;

/* Asks the survey's seeds, the members that it has, and the members that the answers name. The new answers
 * replace all views. Returns whether a node of the cluster has answered. */
bool fl__gather(struct fl__survey *survey, const struct fl__asker *asker);
/* Replaces the views by what these questions have brought. Returns the same. */
bool fl__gather_read(struct fl__survey *survey, const struct fl__ask *asks, unsigned count);

#endif
