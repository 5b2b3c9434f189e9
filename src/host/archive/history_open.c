/* history_open.c - lists the bases and spans of an archive or of a node's directory: see history.h.
 *
 * In an archive, the ending of a name says what kind of file it is. All else comes from the file's own
 * header, so a file may be renamed. A name counts only if the header cannot be read: the name then says
 * whether the file concerns this cluster, and which entries the archive may have lost. */
#include "base/array.h"
#include "base/cluster_id.h"
#include "host/archive/history.h"
#include "host/common/report.h"
#include "host/common/thread_check.h"
#include "host/integrity/quarantine_record.h"
#include "host/node/roster.h"
#include "host/offline/backup.h"
#include "host/offline/stored_log.h"
#include "log/fingerprints.h"
#include "log/log.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMED_DIGITS 8 /* A file's name has so many digits of the cluster id. */
#define DIGITS "0123456789"

/* A file in an archive. */
struct listed_file {
    char *name; /* NULL once a base or a span owns it. */
    bool is_backup;
    char named_cluster[NAMED_DIGITS + 1]; /* Empty if the archiver has not chosen the name. */
    fl_index named_index;                 /* Of a backup, or of the file's first entry. */
    int error;                            /* Why its header cannot be read; or FL_OK. */
};

struct opening {
    struct fl__history *history;
    struct fl__roster roster; /* The configuration that was decoded last. */
    struct listed_file *files;
    size_t file_count, file_capacity;
    /* Some file of entries has an unknown end. It may be the newest file, unless a span begins after this
     * entry. 0: all ends are known. */
    fl_index doubtful;
    bool has_identity;
    bool lacks_memory; /* While the directory was listed. */
};

static char *copy_text(const char *text)
{
    const size_t size = strlen(text) + 1;
    char *copy = malloc(size);
    return copy ? memcpy(copy, text, size) : NULL;
}

/* ------------------------------------------------------------------------------------ adding to the lists */

static void claim(struct fl__history *history, fl_index index)
{
    if (index > history->claimed)
        history->claimed = index;
}

static void doubt_end(struct opening *opening, fl_index index)
{
    if (index > opening->doubtful)
        opening->doubtful = index;
}

/* Notes what the configuration in opening->roster has decided. Error: FL_ENOMEM. */
static int add_configuration(struct opening *opening)
{
    struct fl__history *history = opening->history;
    const struct fl__release_record *record = &opening->roster.release;
    if (opening->roster.index > history->newest->index)
        fl__roster_copy(history->newest, &opening->roster);
    if (record->opened == 0)
        return FL_OK;
    for (size_t k = 0; k < history->switch_count; k++)
        if (history->switches[k].opened == record->opened)
            return FL_OK;
    if (!FL__ARRAY_RESERVE(history->switches, history->switch_capacity, history->switch_count + 1, 4))
        return FL_ENOMEM;
    history->switches[history->switch_count++] = (struct fl__history_switch){
        .opened = record->opened, .base = record->base, .void_until = record->void_until};
    return FL_OK;
}

/* These two take over the name, unless they return FL_ENOMEM. */
static int add_base(struct fl__history *history, const struct fl__history_base *base)
{
    if (!FL__ARRAY_RESERVE(history->bases, history->base_capacity, history->base_count + 1, 8))
        return FL_ENOMEM;
    history->bases[history->base_count++] = *base;
    claim(history, base->index);
    return FL_OK;
}

static int add_span(struct fl__history *history, const struct fl__history_span *span)
{
    if (!FL__ARRAY_RESERVE(history->spans, history->span_capacity, history->span_count + 1, 64))
        return FL_ENOMEM;
    history->spans[history->span_count++] = *span;
    claim(history, span->end.last.index);
    return FL_OK;
}

/* Reads the head of a backup or a snapshot into *base and *cluster, and its members into opening->roster. */
static int read_base(struct opening *opening, const char *name, struct fl__history_base *base,
                     struct fl__archive_cluster *cluster)
{
    char path[FL__HISTORY_PATH_SIZE];
    struct fl_error_report unused;
    struct fl__backup backup;
    fl__history_path(opening->history, name, path);
    int result = fl__backup_open(&backup, opening->history->io, path, &unused);
    if (result != FL_OK)
        return result;
    const struct fl__snapshot_head *head = &backup.head;
    result = fl__roster_from_entry(head->configuration, &opening->roster);
    *base = (struct fl__history_base){.index = head->index,
                                      .term = head->term,
                                      .wall_us = head->time_us + (uint64_t)head->wall_ahead_us,
                                      .size = head->size};
    memcpy(cluster->id, head->cluster_id, sizeof cluster->id);
    memcpy(cluster->application, backup.application, sizeof cluster->application);
    cluster->lineage = result == FL_OK ? opening->roster.lineage : 0;
    fl__backup_close(&backup);
    return result == FL_EMESSAGE ? FL_EDAMAGED : result;
}

/* ---------------------------------------------------------------------------------- an archive's clusters */

/* Whether the shorter of two texts of hexadecimal digits is the beginning of the other. */
static bool begin_alike(const char *one, const char *other)
{
    for (size_t k = 0; one[k] != '\0' && other[k] != '\0'; k++)
        if (tolower((unsigned char)one[k]) != tolower((unsigned char)other[k]))
            return false;
    return true;
}

static bool has_id(const struct fl__archive_cluster *cluster, const char *digits)
{
    const char *id = FL__ID_TEXT(cluster->id);
    return strlen(digits) <= strlen(id) && begin_alike(id, digits);
}

static bool is_wanted(const struct fl__history *history, const struct fl__archive_cluster *cluster)
{
    return !history->options.cluster || has_id(cluster, history->options.cluster);
}

/* Lists the cluster of a file that has these dates. Returns whether that is the first listed cluster, whose
 * files make up the history. */
static bool list_cluster(struct fl__history *history, const struct fl__archive_cluster *cluster,
                         uint64_t first_us, uint64_t last_us)
{
    uint32_t place = 0;
    while (place < history->cluster_count &&
           !fl__archive_is_same_cluster(&history->clusters[place].cluster, cluster))
        place++;
    if (place == FL__HISTORY_CLUSTERS_MAX)
        return false;
    struct fl__history_cluster *listed = &history->clusters[place];
    if (place == history->cluster_count) {
        *listed = (struct fl__history_cluster){.cluster = *cluster};
        history->cluster_count++;
    }
    if (listed->cluster.lineage == 0)
        listed->cluster.lineage = cluster->lineage;
    if (listed->cluster.application[0] == '\0')
        memcpy(listed->cluster.application, cluster->application, sizeof cluster->application);
    if (first_us != 0 && (listed->first_us == 0 || first_us < listed->first_us))
        listed->first_us = first_us;
    if (last_us > listed->last_us)
        listed->last_us = last_us;
    history->cluster = history->clusters[0].cluster;
    return place == 0;
}

/* ------------------------------------------------------------------------------------- an archive's files */

static bool ends_with(const char *name, const char *ending)
{
    const size_t size = strlen(name), ending_size = strlen(ending);
    return size >= ending_size && strcmp(name + size - ending_size, ending) == 0;
}

/* Reads fairlead-DATE-CLUSTER-INDEX... of a backup, or fairlead-CLUSTER-INDEX... of a file of entries. */
static void read_name(struct listed_file *file)
{
    const char *prefix = "fairlead-";
    if (strncmp(file->name, prefix, strlen(prefix)) != 0)
        return;
    const char *cluster = file->name + strlen(prefix);
    if (file->is_backup) {
        cluster += strspn(cluster, DIGITS "TZ");
        cluster += *cluster == '-';
    }
    if (strspn(cluster, DIGITS "abcdef") != NAMED_DIGITS || cluster[NAMED_DIGITS] != '-')
        return;
    const char *index = cluster + NAMED_DIGITS + 1;
    const size_t index_digits = strspn(index, DIGITS);
    if (index_digits == 0 || index_digits > 18)
        return;
    memcpy(file->named_cluster, cluster, NAMED_DIGITS);
    file->named_index = strtoull(index, NULL, 10);
}

static void on_name(void *context, const char *name)
{
    struct opening *opening = context;
    opening->has_identity |= strcmp(name, "identity") == 0;
    /* No majority of the nodes had the state in a disputed backup, so a restore never chooses it by
     * itself. */
    const bool is_backup =
        (ends_with(name, ".backup") || ends_with(name, ".backup.zst")) && !strstr(name, ".disputed.");
    if (!is_backup && !ends_with(name, ".entries"))
        return;
    struct listed_file file = {.name = copy_text(name), .is_backup = is_backup};
    if (!file.name ||
        !FL__ARRAY_RESERVE(opening->files, opening->file_capacity, opening->file_count + 1, 64)) {
        free(file.name);
        opening->lacks_memory = true;
        return;
    }
    read_name(&file);
    opening->files[opening->file_count++] = file;
}

static int open_backup(struct opening *opening, struct listed_file *file)
{
    struct fl__history *history = opening->history;
    struct fl__archive_cluster cluster;
    struct fl__history_base base;
    int result = read_base(opening, file->name, &base, &cluster);
    if (result != FL_OK || !is_wanted(history, &cluster))
        return result;
    if (!list_cluster(history, &cluster, base.wall_us, base.wall_us))
        return FL_OK;
    base.name = file->name;
    result = add_base(history, &base);
    if (result != FL_OK)
        return result;
    file->name = NULL;
    return add_configuration(opening);
}

static int decode_configuration(struct opening *opening, const struct fl__archive_record *record)
{
    const int result =
        fl__roster_decode(record->body + FL__ENVELOPE_SIZE, record->body_size - FL__ENVELOPE_SIZE,
                          record->link.index, &opening->roster);
    return result == FL_EMESSAGE ? FL_EDAMAGED : result;
}

/* Sets the span's end. A finished file has that in its final mark, and any other file must be read whole.
 * `count` is the result of reading the first entry. Returns the reader's error. */
static int find_end(struct fl__archive_reader *reader, int count, struct fl__history_span *span)
{
    struct fl__archive_record record;
    if (count >= 0 && fl__archive_reader_final_mark(reader, &span->end)) {
        span->durable = span->end.last;
        return FL_OK;
    }
    while (count > 0)
        count = fl__archive_reader_next(reader, &record);
    span->end = reader->seen;
    span->durable = reader->marked;
    return count;
}

/* Ends the span before its damage, and notes which entries the file may have had after that. */
static void cut_file(struct opening *opening, struct fl__history_span *span,
                     struct fl__archive_reader *reader, int damage)
{
    struct fl__archive_mark end;
    fl__history_cut_span(opening->history, span, reader, damage);
    const fl_index first = span->previous.index + 1, last = span->end.last.index;
    if (fl__archive_reader_final_mark(reader, &end))
        claim(opening->history, end.last.index);
    else
        doubt_end(opening, last > first ? last : first);
}

/* The reader is open, and has read no entry. */
static int add_file(struct opening *opening, struct listed_file *file, struct fl__archive_reader *reader)
{
    struct fl__history *history = opening->history;
    struct fl__history_span span = {
        .name = file->name, .previous = reader->header.previous, .size = reader->file_size};
    struct fl__archive_record first = {.wall_us = 0};
    const int count = fl__archive_reader_next(reader, &first);
    const uint64_t first_us = count > 0 ? first.wall_us : 0;
    const bool has_configuration = count > 0 && first.kind == FL_ENTRY_CONFIGURATION;
    int result = has_configuration ? decode_configuration(opening, &first) : FL_OK;
    if (result != FL_OK)
        return result; /* Usually a newer version has written the file, and its entries have a new meaning. */
    const int damage = find_end(reader, count, &span);
    if (damage == FL_ENOMEM || damage == FL_ECANCELED)
        return damage;
    if (!list_cluster(history, &reader->header.cluster, first_us, span.end.highest_us))
        return FL_OK;
    if (damage != FL_OK)
        cut_file(opening, &span, reader, damage);
    result = add_span(history, &span);
    if (result != FL_OK)
        return result;
    file->name = NULL;
    return has_configuration ? add_configuration(opening) : FL_OK;
}

static int open_entries(struct opening *opening, struct listed_file *file)
{
    char path[FL__HISTORY_PATH_SIZE];
    struct fl__archive_reader reader;
    fl__history_path(opening->history, file->name, path);
    int result = fl__archive_reader_open(&reader, opening->history->io, path);
    if (result == FL_OK && is_wanted(opening->history, &reader.header.cluster))
        result = add_file(opening, file, &reader);
    fl__archive_reader_close(&reader);
    return result;
}

/* Whether the file may be of the history's cluster, to judge by its name. */
static bool may_concern(const struct fl__history *history, const struct listed_file *file)
{
    if (history->cluster_count > 0)
        return has_id(&history->cluster, file->named_cluster);
    return !history->options.cluster || begin_alike(history->options.cluster, file->named_cluster);
}

static void add_unreadable_files(struct opening *opening)
{
    struct fl__history *history = opening->history;
    for (size_t k = 0; k < opening->file_count; k++) {
        const struct listed_file *file = &opening->files[k];
        if (file->error == FL_OK || !may_concern(history, file))
            continue;
        claim(history, file->named_index);
        /* A renamed file may have had any entries. */
        if (!file->is_backup)
            doubt_end(opening, file->named_index != 0 ? file->named_index : UINT64_MAX);
        fl__history_add_problem(history, "%s cannot be read: %s", file->name,
                                file->error == FL_EVERSION ? "a newer version of this program has written it"
                                                           : fl_error_text(file->error));
    }
}

/* If the newest file has an unknown end, it may have had more entries than all readable files. Suppose that
 * it had the entries 9 to 16, and that there is a backup of entry 12. That backup is not the archive's
 * end. */
static void claim_unknown_end(struct opening *opening)
{
    struct fl__history *history = opening->history;
    fl_index highest = 0;
    if (opening->doubtful == 0)
        return;
    for (size_t k = 0; k < history->span_count; k++) {
        const struct fl__history_span *span = &history->spans[k];
        if (span->previous.index >= opening->doubtful)
            return; /* The archiver has begun this file later. */
        highest = span->end.last.index > highest ? span->end.last.index : highest;
    }
    for (size_t k = 0; k < history->base_count; k++)
        highest = history->bases[k].index > highest ? history->bases[k].index : highest;
    claim(history, highest + 1);
}

/* The highest named index comes first. */
static int compare_files(const void *one, const void *other)
{
    const struct listed_file *a = one, *b = other;
    if (a->named_index != b->named_index)
        return a->named_index > b->named_index ? -1 : 1;
    return strcmp(a->name, b->name);
}

static bool wants_backup(const struct fl__history *history, const struct listed_file *file)
{
    if (history->options.bases == FL__HISTORY_NEWEST_BASE)
        return history->base_count == 0 && may_concern(history, file);
    return history->options.bases == FL__HISTORY_ALL_BASES;
}

static int open_archive(struct opening *opening)
{
    struct fl__history *history = opening->history;
    history->commit = UINT64_MAX;
    if (opening->file_count > 0)
        qsort(opening->files, opening->file_count, sizeof *opening->files, compare_files);
    for (size_t k = 0; k < opening->file_count; k++) {
        struct listed_file *file = &opening->files[k];
        if (file->is_backup && !wants_backup(history, file))
            continue;
        int result = file->is_backup ? open_backup(opening, file) : open_entries(opening, file);
        if (result == FL_ENOMEM || result == FL_ECANCELED)
            return result;
        file->error = result;
        result = fl__history_count_read(history, 0);
        if (result != FL_OK)
            return result;
    }
    add_unreadable_files(opening);
    claim_unknown_end(opening);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------- a node's directory */

static int add_snapshot(struct opening *opening, const struct fl__snapshot_id *id)
{
    struct fl__history *history = opening->history;
    struct fl__archive_cluster unused; /* After a recovery, a snapshot may have the id of the old cluster. */
    struct fl__history_base base;
    char name[48];
    fl__snapshot_name(id->index, false, name, sizeof name);
    int result = read_base(opening, name, &base, &unused);
    const bool has_state_on_disk = result == FL_EINVAL;
    if (result == FL_ENOMEM || has_state_on_disk)
        return result;
    if (result != FL_OK) {
        fl__history_add_problem(history, "%s cannot be used: %s", name, fl_error_text(result));
        return FL_OK;
    }
    base.name = copy_text(name);
    result = base.name ? add_base(history, &base) : FL_ENOMEM;
    if (result != FL_OK)
        free(base.name);
    return result == FL_OK ? add_configuration(opening) : result;
}

static int add_log_entry(void *context, fl_index index, struct fl__entry *entry)
{
    struct opening *opening = context;
    struct fl__history *history = opening->history;
    const bool is_configuration = entry && entry->kind == FL_ENTRY_CONFIGURATION;
    if (!entry || (is_configuration && fl__roster_from_entry(entry, &opening->roster) != FL_OK)) {
        fl__history_add_problem(history, "entry %" PRIu64 " of the log cannot be read", index);
        return FL_OK;
    }
    const bool continues_span =
        history->span_count > 0 && history->spans[history->span_count - 1].end.last.index == index - 1;
    int result = is_configuration ? add_configuration(opening) : FL_OK;
    if (result == FL_OK && (is_configuration || !continues_span))
        result = add_span(history, &(struct fl__history_span){.previous = {.index = index - 1}});
    if (result != FL_OK)
        return result;
    struct fl__history_span *span = &history->spans[history->span_count - 1];
    struct fl__archive_mark *end = &span->end;
    end->last = span->durable =
        (struct fl__archive_link){index, entry->term, fl__fingerprint_of(entry->checksum)};
    end->last_us = fl__stored_log_date(history->log, entry);
    end->highest_us = end->last_us > end->highest_us ? end->last_us : end->highest_us;
    span->size += FL__ARCHIVE_RECORD_HEAD_SIZE + entry->size;
    return FL_OK;
}

static int check_node(struct fl__history *history, struct fl_error_report *report)
{
    const fl_id incarnation = fl__stored_log_identity(history->log)->incarnation;
    fl_index outvoted = 0;
    if (history->log->needs_journal)
        return fl__report(
            report, FL_ELOCKED,
            "%s belongs to a group that was not closed, so its newest entries may be elsewhere\n"
            "  do     start its process, or a copy of it, and stop it in order",
            history->directory);
    const int result =
        fl__quarantine_record_find(history->io, history->directory, incarnation, &outvoted, report);
    if (result != FL_OK || outvoted == 0)
        return result;
    return fl__report(report, FL_EDAMAGED,
                      "the other members have outvoted the state in %s, so its snapshots are probably wrong\n"
                      "  do     use the directory of another member",
                      history->directory);
}

static int list_node(struct opening *opening)
{
    struct fl__history *history = opening->history;
    struct fl_stored_log *log = history->log;
    const struct fl__wal_recovered *found = fl__stored_log_found(log);
    int result = log->compacted == 0 ? add_base(history, &(struct fl__history_base){.index = 0}) : FL_OK;
    for (int k = 1; k >= 0 && result == FL_OK; k--)
        if (found->snapshots[k].index > 0 && !found->lacks_terms)
            result = add_snapshot(opening, &found->snapshots[k]);
    /* The entries before the oldest base lead to no state, and their dates may be unknown. */
    const fl_index first = (history->base_count > 0 ? history->bases[0].index : log->last) + 1;
    if (result == FL_OK)
        result = fl__stored_log_entries(log, first, log->last, add_log_entry, opening);
    memcpy(history->cluster.id, log->cluster_id, sizeof log->cluster_id);
    memcpy(history->cluster.application, log->application, sizeof log->application);
    history->cluster.lineage = history->newest->lineage;
    history->clusters[history->cluster_count++].cluster = history->cluster;
    history->commit = log->commit;
    /* Damage may have ended the log early. The log does not always know how many entries that has cost. */
    claim(history, found->damage[0] != '\0' ? log->last + 1 : log->last);
    claim(history, found->lost);
    if (log->damage[0] != '\0')
        fl__history_add_problem(history, "%s", log->damage);
    return result;
}

/* ------------------------------------------------------------------------------------------------ opening */

static int compare_bases(const void *one, const void *other)
{
    const struct fl__history_base *a = one, *b = other;
    return a->index != b->index ? (a->index < b->index ? -1 : 1) : strcmp(a->name, b->name);
}

static int compare_spans(const void *one, const void *other)
{
    const struct fl__history_span *a = one, *b = other;
    if (a->previous.index != b->previous.index)
        return a->previous.index < b->previous.index ? -1 : 1;
    return strcmp(a->name, b->name);
}

static int say_failed(const struct fl__history *history, int error, struct fl_error_report *report)
{
    return fl__report(report, error, "%s cannot be read: %s", history->directory, fl_error_text(error));
}

static int open_directory(struct opening *opening, struct fl_error_report *report)
{
    struct fl__history *history = opening->history;
    struct fl_io_op op = {0};
    history->io->vtable->list(history->io, &op, history->directory, on_name, opening);
    const int64_t listed = history->io->vtable->wait(history->io, &op);
    if (listed < 0 || opening->lacks_memory)
        return say_failed(history, listed < 0 ? (int)listed : FL_ENOMEM, report);
    if (opening->has_identity) {
        int result = fl_stored_log_open(&history->log, history->io, history->directory, report);
        if (result == FL_OK)
            result = check_node(history, report);
        if (result != FL_OK)
            return result;
        result = list_node(opening);
        if (result == FL_EINVAL)
            return fl__report(
                report, FL_EINVAL,
                "%s cannot be restored: its program keeps its state on disk\n"
                "  do     restore that state with its own tools, and call fl_on_disk_bootstrap()",
                history->directory);
        return result == FL_OK ? FL_OK : say_failed(history, result, report);
    }
    const int result = open_archive(opening);
    if (history->base_count > 0)
        qsort(history->bases, history->base_count, sizeof *history->bases, compare_bases);
    if (history->span_count > 0)
        qsort(history->spans, history->span_count, sizeof *history->spans, compare_spans);
    return result == FL_OK ? FL_OK : say_failed(history, result, report);
}

int fl__history_open(struct fl__history **out, struct fl_io *io, const char *directory,
                     const struct fl__history_options *options, struct fl_error_report *report)
{
    *out = NULL;
    fl__thread_check(io, __func__);
    if (strlen(directory) >= FL__PATH_MAX)
        return fl__report(report, FL_ENAMETOOLONG, "the directory's path is too long");
    struct fl__history *history = calloc(1, sizeof *history);
    struct opening *opening = calloc(1, sizeof *opening);
    if (history) {
        history->io = io;
        history->options = *options;
        history->directory = copy_text(directory);
        history->newest = calloc(1, sizeof *history->newest);
    }
    int result;
    if (opening && history && history->directory && history->newest) {
        opening->history = history;
        result = open_directory(opening, report);
        for (size_t k = 0; k < opening->file_count; k++)
            free(opening->files[k].name);
        free(opening->files);
    } else {
        result = fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    }
    free(opening);
    if (result != FL_OK) {
        fl__history_close(history);
        return result;
    }
    for (size_t k = 0; k < history->switch_count; k++)
        history->switches[k].listed_until = fl__history_reach(history, history->switches[k].void_until);
    *out = history;
    return FL_OK;
}
