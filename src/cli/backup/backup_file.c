/* backup_file.c - the name that a new backup may take in `backup save FILE`.
 *
 * A backup that may not replace FILE is named FILE.CLUSTER, FILE.CLUSTER.2 and so on. The same rule holds for
 * these names, so a nightly job that nobody looks after updates one more file, and does not fill the disk.
 *
 * Invariant: only the run that holds the lock of FILE.part examines or replaces FILE. */
#include "cli/backup/backup_file.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* ----------------------------------------------------------------------------------------------- the name */

bool fl__backup_is_same_state(const struct fl_backup *one, const struct fl_backup *other)
{
    return one->index == other->index && memcmp(one->id, other->id, sizeof one->id) == 0;
}

bool fl__backup_is_same_program(const struct fl__backup_facts *one, const struct fl__backup_facts *other)
{
    const char *name = one->head.application, *other_name = other->head.application;
    return one->is_embedded == other->is_embedded &&
           (name[0] == '\0' || other_name[0] == '\0' || strcmp(name, other_name) == 0);
}

/* Whether a cluster that was restored or recovered from this ancestor has all entries of the backup. */
static bool is_shared(const struct fl_backup *backup, const struct fl_ancestor *ancestor)
{
    return backup->index <= ancestor->last &&
           memcmp(backup->cluster_id, ancestor->cluster_id, sizeof backup->cluster_id) == 0;
}

const char *fl__backup_file_objection(const struct fl__backup_facts *existing,
                                      const struct fl__backup_facts *fetched)
{
    const struct fl_backup *before = &existing->head, *after = &fetched->head;
    if (!fl__backup_is_same_program(existing, fetched))
        return "it is a backup of another application";
    if (memcmp(before->cluster_id, after->cluster_id, sizeof before->cluster_id) != 0 &&
        !is_shared(before, &after->first) && !is_shared(before, &after->parent))
        return "it is a backup of another cluster";
    if (before->lineage != 0 && before->lineage != after->lineage && after->lineage != 0)
        return "it is a backup of an earlier cluster that was bootstrapped with the same id";
    if (fl__backup_is_same_state(before, after))
        return NULL;
    if (after->index < before->index)
        return "it holds later entries of the log than the new backup";
    /* Terms and the log's clock never go back within one log. A cluster that was bootstrapped again with its
     * old id has another log. */
    if (after->index == before->index || after->term < before->term || after->time_us < before->time_us)
        return "it has the same cluster id as the new backup, but another history";
    if (!fetched->has_keys && existing->has_keys)
        return existing->is_embedded ? "it has a state, and that of the new backup is empty"
                                     : "it has keys, and the new backup has none";
    return NULL;
}

/* Why the file `path` has to be kept; NULL: there is none, or it may be replaced. */
static const char *examine(const char *path, const struct fl__backup_facts *fetched,
                           struct fl__backup_facts *existing, bool *is_backup)
{
    const struct fl_server_examination how = {0};
    struct fl_error_report report;
    struct stat about;
    *is_backup = false;
    if (stat(path, &about) != 0)
        return errno == ENOENT ? NULL : "it cannot be read";
    if (!S_ISREG(about.st_mode))
        return "it is not a regular file";
    if (about.st_size == 0) /* As mktemp(1) makes it. */
        return NULL;
    const int result = fl__backup_examine_file(path, &how, existing, &report);
    if (result == FL_EDAMAGED)
        return "it is not a backup, or it is damaged";
    if (result == FL_EINVAL)
        return "it is not a backup, or another program has packed it";
    if (result != FL_OK)
        return result == FL_EVERSION ? "it is a backup of a newer version" : "it cannot be read";
    *is_backup = true;
    return fl__backup_file_objection(existing, fetched);
}

/* FILE.CLUSTER for the number 1, then FILE.CLUSTER.2; NULL: there is no memory. */
static char *name_beside(const char *target, const struct fl_backup *head, unsigned number)
{
    char cluster[33], suffix[16] = "", *path;
    fl__cluster_id_text(head->cluster_id, cluster);
    if (number > 1)
        snprintf(suffix, sizeof suffix, ".%u", number);
    return asprintf(&path, "%s.%.8s%s", target, cluster, suffix) < 0 ? NULL : path;
}

void fl__backup_file_choose(const char *target, const struct fl__backup_facts *fetched, bool is_disputed,
                            struct fl__backup_place *out)
{
    struct fl__backup_facts beside;
    struct stat about;
    bool is_backup;
    out->objection = examine(target, fetched, &out->existing, &out->has_existing);
    out->is_unchanged = out->objection == NULL && out->has_existing &&
                        fl__backup_is_same_state(&out->existing.head, &fetched->head);
    if (out->objection == NULL && out->has_existing && !out->is_unchanged && is_disputed)
        out->objection = "the nodes have different data, and the new backup may have the wrong one";
    if (out->objection == NULL) {
        out->path = strdup(target);
        return;
    }
    /* A name that cannot be looked up ends the search, too: rename() then reports why. */
    for (unsigned number = 1; (out->path = name_beside(target, &fetched->head, number)) != NULL; number++) {
        if (lstat(out->path, &about) != 0 || examine(out->path, fetched, &beside, &is_backup) == NULL)
            return;
        free(out->path);
    }
}

/* ----------------------------------------------------------------------------------------------- messages */

static void say_summary(const char *label, const char *path, const struct fl__backup_facts *summary)
{
    const char *contents = summary->has_keys || summary->is_embedded ? FL__CONTENTS_TEXT(summary) : "0 keys";
    fl__say_fact(label, "%s: %s, as of %s, entry %s of cluster %.8s", path, contents,
                 FL__DATE_TEXT(summary->head.wall_us), FL__COUNT_TEXT(summary->head.index),
                 FL__ID_TEXT(summary->head.cluster_id));
}

/* The new backup is an older state of the same log: it comes from nodes that have been away. */
static bool is_behind(const struct fl_backup *existing, const struct fl_backup *fetched)
{
    return memcmp(existing->cluster_id, fetched->cluster_id, sizeof existing->cluster_id) == 0 &&
           existing->lineage == fetched->lineage && fetched->index < existing->index;
}

void fl__backup_file_say_kept(const char *target, const struct fl__backup_facts *fetched,
                              const struct fl__backup_place *place)
{
    fl__say_error(FL__CODE_BACKUP_KEPT, "%s was not replaced: %s", target, place->objection);
    if (place->has_existing)
        say_summary("kept", target, &place->existing);
    say_summary("new", place->path, fetched);
    if (place->has_existing && is_behind(&place->existing.head, &fetched->head)) {
        fl__say_fact("do", "keep %s, and start the other nodes; the next run then replaces it", target);
        return;
    }
    fl__say_fact("do", "if you still need %s, move it away; the next run then uses that name again", target);
    fl__say_fact("or", "if you do not need it: mv -- %s %s", FL__SHELL_WORD(place->path),
                 FL__SHELL_WORD(target));
}
