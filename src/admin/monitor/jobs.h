/* jobs.h - the background jobs of a node, such as saving or sending a snapshot: finds them in the node's
 * status, and writes them as JSON for FAIRLEAD STATUS, VIEW and /status.json. */
#ifndef FL_ADMIN_MONITOR_JOBS_H
#define FL_ADMIN_MONITOR_JOBS_H

#include <fairlead/node.h>

struct fl__reply;

const char *fl__job_name(enum fl_node_job_kind kind);
/* The first one of that kind; NULL: there is none. */
const struct fl_node_job *fl__job_find(const struct fl_node_status *node, enum fl_node_job_kind kind);
double fl__job_ratio(const struct fl_node_job *job);                           /* What is done, 0 to 1. */
void fl__jobs_write(const struct fl_node_status *node, struct fl__reply *out); /* A JSON array. */

#endif
