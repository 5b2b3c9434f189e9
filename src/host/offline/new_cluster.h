/* new_cluster.h - turns the data of one cluster into the beginning of another one.
 *
 * Restore and recover both create a cluster with a new id, whose first configuration descends from the last
 * one of the old cluster. A crash leaves the directory with one of the two identities, and the next start
 * finishes the change. All functions wait for the disk. */
#ifndef FL_HOST_OFFLINE_NEW_CLUSTER_H
#define FL_HOST_OFFLINE_NEW_CLUSTER_H

#include <fairlead/raft.h>

struct fl__identity;
struct fl__owner;
struct fl__roster;
struct fl_error_report;
struct fl_io;

/* Turns the last configuration of a cluster into the first one of its successor, which has no members
 * yet. The successor has that cluster's committed entries up to `shared`. */
void fl__new_cluster_inherit(struct fl_io *io, struct fl__roster *roster, const uint8_t old_id[16],
                             fl_index shared);
/* Gives the successor's first configuration its index in the log, and the highest level. */
void fl__new_cluster_place(struct fl__roster *roster, fl_index index);
/* Gives the directory a new identity, and appends this configuration to its log. `owner` is the identity
 * under which the existing files were written. */
FL_MUST_USE int fl__new_cluster_commit(struct fl_io *io, const char *directory,
                                       const struct fl__identity *identity, const struct fl__owner *owner,
                                       const struct fl__roster *roster, struct fl_error_report *report);
/* Loads *owner, the identity under which the directory's files were written. If fl__new_cluster_commit() has
 * not yet appended its configuration, this appends it. */
FL_MUST_USE int fl__new_cluster_settle(struct fl_io *io, const char *directory,
                                       const struct fl__identity *identity, struct fl__owner *owner,
                                       struct fl_error_report *report);

#endif
