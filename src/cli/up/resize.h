/* resize.h - `up N` for a running local cluster with another number of nodes. Nodes are added or removed one
 * at a time, so that there is a majority at each moment. */
#ifndef FL_CLI_UP_RESIZE_H
#define FL_CLI_UP_RESIZE_H

struct fl__asker;
struct fl__cluster;
struct fl__command_line;
struct fl__survey;

/* Adds nodes to a local cluster that runs, or removes the last ones, until it has so many, and all are
 * members. The survey is of this cluster, and new; so it is afterwards. */
int fl__resize(struct fl__cluster *cluster, struct fl__survey *survey, const struct fl__asker *asker,
               unsigned wanted, const struct fl__command_line *call);

#endif
