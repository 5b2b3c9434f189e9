/* backup_file.h - the name that a new backup may take in `backup save FILE`.
 *
 * An existing file may be the only copy of some data. So a new backup replaces it only if the new one is the
 * same state, or a later state of the same log. Otherwise both are kept. */
#ifndef FL_CLI_BACKUP_BACKUP_FILE_H
#define FL_CLI_BACKUP_BACKUP_FILE_H

#include "cli/backup/input.h"

/* Whether both are backups of the same entry, with the same content. */
bool fl__backup_is_same_state(const struct fl_backup *one, const struct fl_backup *other);
/* Whether one program may have made both backups. An older backup may lack the application's name. */
bool fl__backup_is_same_program(const struct fl__backup_facts *one, const struct fl__backup_facts *other);
/* Why the backup `fetched` must not replace `existing`, in words about the latter; NULL: it may. */
const char *fl__backup_file_objection(const struct fl__backup_facts *existing,
                                      const struct fl__backup_facts *fetched);

/* Where a new backup goes. */
struct fl__backup_place {
    char *path;            /* The caller frees it. NULL: there was no memory. */
    const char *objection; /* Why `path` is not the name that was asked for; NULL: it is that name. */
    bool is_unchanged;     /* The name that was asked for holds the fetched state already. */
    bool has_existing;     /* The name that was asked for holds a readable backup: */
    struct fl__backup_facts existing;
};

/* Chooses `target`, or a name beside it if the file there has to be kept. `is_disputed`: the nodes have
 * different states, and no majority has the fetched one. The caller holds the lock of the temporary file. */
void fl__backup_file_choose(const char *target, const struct fl__backup_facts *fetched, bool is_disputed,
                            struct fl__backup_place *out);
/* Says on stderr why `target` was kept, and what to do. */
void fl__backup_file_say_kept(const char *target, const struct fl__backup_facts *fetched,
                              const struct fl__backup_place *place);

#endif
