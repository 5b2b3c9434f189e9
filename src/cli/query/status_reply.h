/* status_reply.h - parses a node's JSON answer to FAIRLEAD STATUS into a survey. One answer fills the node's
 * own view, and what that node knows about the other members. */
#ifndef FL_CLI_QUERY_STATUS_REPLY_H
#define FL_CLI_QUERY_STATUS_REPLY_H

#include <fairlead/node.h>

#include <cjson/cJSON.h>
#include <stdbool.h>

struct fl__survey;
struct fl__view;

/* The view of that name; a new one if there is none; NULL if there is no room. */
struct fl__view *fl__survey_view(struct fl__survey *survey, const char *name);
/* Reads an answer to FAIRLEAD STATUS, and the members that it names; `asked` is the address that answered,
 * NULL: as it says. False if it is no such answer, or of another cluster than the ones before. */
bool fl__survey_read(const char *json, struct fl__survey *survey, const char *asked);
/* The cluster of a parsed answer; empty if the node does not know it yet. */
void fl__status_reply_cluster(const cJSON *json, char cluster[33]);

/* Once all answers are read: sets `peer` of each view to the address at which members reach it. */
void fl__survey_choose_peers(struct fl__survey *survey);

#endif
