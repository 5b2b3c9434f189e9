/* replay.h - reads the records of a journal, and writes records to the groups' own files. All functions
 * wait for the disk, report their errors, and can be repeated after any error or crash. */
#ifndef FL_GROUPS_DISK_REPLAY_H
#define FL_GROUPS_DISK_REPLAY_H

#include <fairlead/node.h>

#include "groups/disk/journal_format.h"
#include "log/log.h"

/* Ends a report of damage to the journal. It takes the directory. */
#define FL__JOURNAL_REMEDY                                                                                   \
    "\n  why    any group that was not closed may have lost acknowledged writes or votes"                    \
    "\n  do     put back the latest journal and journal-head. If they are lost, "                            \
    "remove %s/journal-head. Groups that were closed then open as usual. Delete each of the "                \
    "others here, open it with options.join->replaces, and call fl_node_change() with FL_CHANGE_REPLACE "    \
    "on its leader. For a group without other members, see \"The journal\" in library/groups.md"

struct fl__replay_record {
    struct fl__journal_record record;
    uint64_t position; /* Of its batch. */
};

/* Zero it first, and release it also after an error. */
struct fl__replay {
    uint8_t *ring;
    uint64_t last, end;        /* The position of the last batch, and the one after it. */
    struct fl__buffer records; /* Of struct fl__replay_record, in the journal's order. */
    struct fl__buffer losers;  /* The ids of the groups that had records in damaged batches, 8 bytes each. */
};

/* FL_EDAMAGED: records are lost, and their groups are not known. FL_ENOMEM, and the engine's errors. */
FL_MUST_USE int fl__replay_read(struct fl__replay *replay, struct fl_io *io, const char *root,
                                const struct fl__journal_head *head, struct fl_error_report *report);
void fl__replay_release(struct fl__replay *replay);

/* FL_OK: the group has no file of unwritten.h, or its records are durable in the group's own files. */
FL_MUST_USE int fl__replay_unwritten(struct fl_io *io, const char *root, uint64_t group, uint64_t journal,
                                     struct fl_error_report *report);

/* For checks on a copy of a disk: writes the journal's records to those of their files that exist.
 * FL_EDAMAGED: some group has lost records. */
FL_MUST_USE int fl__journal_replay(struct fl_io *io, const char *root, const struct fl__journal_head *head,
                                   struct fl_error_report *report);

#endif
