/* directory.h - creates and locks a data directory.
 *
 * A directory has two locks:
 *
 *   The lock   on the file "lock" guards the data. An open node and the offline tools take it, in all
 *              releases, so at most one process works on a node's files.
 *   The claim  on the file "lock-process" says which process runs the node. That process takes the claim
 *              before it reads its crash record or binds a port, and keeps the claim while no node is open:
 *              during the discovery, between two nodes, and while it closes its crash record.
 *
 * The offline tools ignore the claim, so a backup can be restored into the directory of a waiting member.
 * All functions wait for the disk. */
#ifndef FL_HOST_COMMON_DIRECTORY_H
#define FL_HOST_COMMON_DIRECTORY_H

#include <fairlead/raft.h>

#define FL__LOCK_NAME "lock"
#define FL__CLAIM_NAME "lock-process"

struct fl__buffer;
struct fl__logger;
struct fl_error_report;
struct fl_io;
struct fl_io_file;

/* Creates the directory if it is missing. */
FL_MUST_USE int fl__directory_create(struct fl_io *io, const char *directory, struct fl_error_report *report);
/* Creates the directory if it is missing, and keeps other processes out until *lock is closed. */
FL_MUST_USE int fl__directory_lock(struct fl_io *io, const char *directory, struct fl_io_file **lock,
                                   struct fl_error_report *report);
/* Creates the directory if it is missing, takes the claim, and checks that the lock is free. FL_ELOCKED:
 * another process has one of the two. *claim is NULL after an error, and also if only the claim's file cannot
 * be used, which is logged. */
FL_MUST_USE int fl__directory_claim(struct fl_io *io, const char *directory, const struct fl__logger *logger,
                                    struct fl_io_file **claim, struct fl_error_report *report);
/* Releases a lock or a claim, unless it is NULL. */
void fl__directory_unlock(struct fl_io *io, struct fl_io_file *lock);
/* Adds the names of the directory's files to an empty buffer, which the caller releases. Errors, with a
 * report: the engine's, and FL_ENOMEM. */
FL_MUST_USE int fl__directory_list(struct fl_io *io, const char *directory, struct fl__buffer *listing,
                                   struct fl_error_report *report);
/* Calls `each` for the names in such a listing. It does not use the disk. */
void fl__directory_each_name(const struct fl__buffer *listing, void (*each)(void *context, const char *name),
                             void *context);
/* Makes the directory's name durable. An earlier process may have created it, and died before the sync. */
int64_t fl__directory_sync_parent(struct fl_io *io, const char *path);

#endif
