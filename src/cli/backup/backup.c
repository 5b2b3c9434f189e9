/* backup.c - `backup save`: the cluster's state in a file.
 *
 * A backup is a snapshot's file. All nodes take the same snapshot after the same entry, so its pieces may
 * come from any of them: one that does not go on is left for the next. They are written to FILE.part, which
 * is checked whole, and then renamed: under the name itself there is the old file or a good new one.
 * backup_file.c decides whether the old file may be replaced.
 *
 * A node whose memory has failed may have other data than the rest. So all are asked what their snapshot is,
 * and the one that most of them have becomes the backup.
 *
 * Where nobody leads, no new snapshot can be taken. Then the newest that a node has is better than none. */
#include "cli/backup/backup.h"

#include "cli/backup/backup_file.h"
#include "cli/backup/backup_json.h"
#include "cli/backup/restore.h"
#include "cli/backup/snapshot.h"
#include "cli/common/cli.h"
#include "cli/common/file_engine.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/progress.h"
#include "cli/query/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE ((uint64_t)FL_SNAPSHOT_PIECE)

struct saving {
    const struct fl__survey *survey;
    const struct fl__asker *asker;
    const char *target; /* Of the backup; NULL: stdout. */
    char *part;         /* What is written until it is whole. */
    int file;
    const struct fl__state_reader *reader; /* Gets the state instead of a file; NULL: there is a file. */
    bool is_whole; /* The file was checked, and is not to be deleted whatever fails afterwards. */
    struct fl__backup_summary fetched;
    struct fl_server_contents contents;
    bool is_json;
    struct fl__backup_place place;
    fl_index index;  /* The snapshot's. */
    unsigned source; /* The node that is asked. */
    struct fl__ask ask;
    char id[40];     /* Of its content. */
    uint32_t unlike; /* The nodes whose snapshot has another one. */
    bool is_judged;  /* Most nodes that have this snapshot agree. */
    bool is_alone;   /* No other node has it. */
    uint64_t size;   /* Of the state; so much of it is written: */
    uint64_t done;
    char *head; /* Stands behind the state, twice. */
    size_t head_size;
    struct fl__progress progress;
    fl_time_us asked_at, began_at; /* With the snapshot, and with the copy. */
};

/* ---------------------------------------------------------------------------------------------- the nodes */

static bool ask(struct saving *saving, const char *first)
{
    char index[24];
    snprintf(index, sizeof index, "%llu", (unsigned long long)saving->index);
    saving->ask.words[0] = "FAIRLEAD";
    saving->ask.words[1] = "BACKUP";
    saving->ask.words[2] = index;
    saving->ask.words[3] = first;
    saving->ask.keep = true;
    fl__ask_all(saving->asker, &saving->ask, 1);
    memset(saving->ask.words, 0, sizeof saving->ask.words);
    return saving->ask.answered && saving->ask.problem[0] == '\0';
}

/* What the snapshot is: the one that was chosen. */
static bool get_head(struct saving *saving)
{
    const struct fl__answer *answer = &saving->ask.talk.answer;
    if (!ask(saving, NULL))
        return false;
    if (!fl__part_holds(answer, 0, "$:$")) {
        snprintf(saving->ask.problem, sizeof saving->ask.problem, "its reply cannot be understood");
        return false;
    }
    if (saving->id[0] == '\0') /* Nobody had answered when it was to be chosen. */
        snprintf(saving->id, sizeof saving->id, "%s", fl__text_at(answer, 1));
    if (strcmp(saving->id, fl__text_at(answer, 1)) != 0) {
        snprintf(saving->ask.problem, sizeof saving->ask.problem, "it has another snapshot");
        return false;
    }
    if (saving->head != NULL)
        return true;
    saving->size = (uint64_t)fl__number_at(answer, 2);
    saving->head_size = answer->parts[3].size;
    saving->head = malloc(saving->head_size + 1);
    if (saving->head != NULL)
        memcpy(saving->head, fl__text_at(answer, 3), saving->head_size);
    return saving->head != NULL;
}

/* The next node that has the snapshot, after the one that did not go on; false: none is left, and that is
 * said. */
static bool find_source(struct saving *saving, unsigned *tried)
{
    const struct fl__survey *survey = saving->survey;
    char problem[FL__PROBLEM_SIZE] = "no node still has it";
    while (*tried < survey->count) {
        if (*tried > 0)
            saving->source = (saving->source + 1) % survey->count;
        ++*tried;
        const struct fl__view *view = &survey->views[saving->source];
        fl__ask_release(&saving->ask, 1);
        saving->ask = (struct fl__ask){0};
        snprintf(saving->ask.address, sizeof saving->ask.address, "%s", view->address);
        if (!view->answers)
            continue;
        if (get_head(saving))
            return true;
        snprintf(problem, sizeof problem, "%s: %.500s", view->name, saving->ask.problem);
    }
    fl__say_error(FL__CODE_NODE_REFUSED, "the snapshot of entry %llu cannot be copied from any node",
                  (unsigned long long)saving->index);
    fl__say_fact("now", "%s", problem);
    fl__say_fact("do", "try again: each backup takes a new snapshot");
    return false;
}

/* ----------------------------------------------------------------------------------------------- the file */

static bool say_failed(const struct saving *saving, const char *what)
{
    int error = errno;
    fl__say_error(FL__CODE_FILE, "the backup cannot be %s: %s", what,
                  saving->target != NULL ? saving->part : "stdout");
    fl__say_cause(error);
    return false;
}

static bool write_all(const struct saving *saving, const char *bytes, size_t size)
{
    while (size > 0) {
        ssize_t written = write(saving->file, bytes, size);
        if (written < 0 && errno == EINTR)
            continue;
        if (written < 0)
            return say_failed(saving, "written");
        bytes += written;
        size -= (size_t)written;
    }
    return true;
}

/* A name that something else has stays what it is. */
static bool check_target(const char *target)
{
    struct stat about;
    if (stat(target, &about) != 0 || S_ISREG(about.st_mode))
        return true;
    fl__say_error(FL__CODE_FILE, "the backup cannot be written to %s: that is %s", target,
                  S_ISDIR(about.st_mode) ? "a directory" : "not a regular file");
    fl__say_fact("do", "name a new file, or one that is to be replaced");
    return false;
}

static bool open_file(struct saving *saving)
{
    if (saving->target == NULL) {
        saving->file = STDOUT_FILENO;
        return true;
    }
    if (!check_target(saving->target) || asprintf(&saving->part, "%s.part", saving->target) < 0)
        return false;
    saving->file = fl__backup_file_open(saving->part);
    if (saving->file < 0 && errno == EWOULDBLOCK) {
        fl__say_error(FL__CODE_FILE, "another backup is being written to %s", saving->part);
        fl__say_fact("do", "wait for it, or name another file");
        return false;
    }
    return saving->file >= 0 || say_failed(saving, "written");
}

static bool sync_directory(const struct saving *saving)
{
    char *copy = strdup(saving->target);
    int directory = copy != NULL ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    bool is_synced = directory >= 0 && fsync(directory) == 0;
    if (!is_synced) {
        const int error = errno;
        fl__say_error(FL__CODE_FILE,
                      "the directory of %s cannot be synced: a power failure may undo the backup",
                      saving->place.path);
        fl__say_cause(error);
    }
    if (directory >= 0)
        close(directory);
    free(copy);
    return is_synced;
}

/* ------------------------------------------------------------------------------------------------ copying */

static void tell(struct saving *saving)
{
    struct fl__job job = {.kind = "backup",
                          .done = saving->done,
                          .size = saving->size,
                          .time_us = fl__now() - saving->began_at};
    if (saving->target != NULL)
        fl__progress_tell(&saving->progress, &job);
}

/* The pieces that the answer brings; false: the file takes no more. */
static bool write_pieces(struct saving *saving)
{
    const struct fl__answer *answer = &saving->ask.talk.answer;
    for (uint64_t k = 0; k < answer->parts[0].count && saving->done < saving->size; k++) {
        const struct fl__part *piece = &answer->parts[1 + k];
        uint64_t left = saving->size - saving->done;
        if (piece->size != (left < PIECE ? left : PIECE))
            return true; /* It is asked for again, elsewhere. */
        const char *bytes = fl__part_text(answer, piece);
        const struct fl__state_reader *reader = saving->reader;
        if (reader != NULL ? !reader->take(reader->context, bytes, piece->size, saving->size)
                           : !write_all(saving, bytes, piece->size))
            return false;
        saving->done += piece->size;
    }
    return true;
}

static bool copy_state(struct saving *saving)
{
    unsigned tried = 0;
    if (!find_source(saving, &tried))
        return false;
    while (saving->done < saving->size) {
        char first[24];
        uint64_t before = saving->done;
        snprintf(first, sizeof first, "%llu", (unsigned long long)(saving->done / PIECE));
        if (ask(saving, first) && fl__part_holds(&saving->ask.talk.answer, 0, "") && !write_pieces(saving))
            return false;
        if (saving->done > before)
            tried = 1;
        else if (!find_source(saving, &tried))
            return false;
        tell(saving);
    }
    return true;
}

static bool copy(struct saving *saving)
{
    char zeros[4096] = "";
    saving->began_at = fl__now();
    bool is_copied = open_file(saving) && copy_state(saving);
    fl__progress_end(&saving->progress);
    return is_copied && write_all(saving, zeros, (size_t)(fl_backup_head_at(saving->size) - saving->size)) &&
           write_all(saving, saving->head, saving->head_size) &&
           write_all(saving, saving->head, saving->head_size);
}

/* The nodes have different states, and no majority has the one that was fetched. */
static bool is_disputed(const struct saving *saving)
{
    return saving->unlike != 0 && !saving->is_judged;
}

/* The new backup gets the owner and the mode of the one that it replaces. Only root can give a file away. A
 * user must not get the data by putting a file there, so the directory must be closed to others. */
static void keep_rights(const struct saving *saving)
{
    struct stat old, around;
    char *copy = strdup(saving->place.path);
    const bool is_there = copy != NULL && lstat(saving->place.path, &old) == 0 && S_ISREG(old.st_mode) &&
                          stat(dirname(copy), &around) == 0;
    free(copy);
    if (!is_there || old.st_size == 0 ||
        (old.st_uid != geteuid() && (around.st_mode & (S_IWGRP | S_IWOTH)) != 0))
        return;
    if (fchown(saving->file, old.st_uid, old.st_gid) == 0)
        (void)fchmod(saving->file, old.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO));
}

/* Gives the file its name once it is known to be good. */
static bool finish(struct saving *saving)
{
    if (fsync(saving->file) != 0)
        return say_failed(saving, "saved on the disk");
    struct fl_io *io = fl__file_engine_create();
    saving->is_whole =
        io != NULL && fl__backup_check(io, saving->part, &saving->fetched.head, &saving->contents);
    if (saving->is_whole) {
        saving->fetched.keys = saving->contents.keys;
        fl__backup_file_choose(io, saving->target, &saving->fetched, is_disputed(saving), &saving->place);
    }
    if (io != NULL)
        fl_io_uv_destroy(io);
    if (!saving->is_whole)
        return false;
    if (saving->place.path != NULL)
        keep_rights(saving);
    if (saving->place.path != NULL && rename(saving->part, saving->place.path) == 0)
        return sync_directory(saving);
    (void)say_failed(saving, "renamed");
    fl__say_fact("do", "%s is a valid backup: move it away, or the next run overwrites it", saving->part);
    return false;
}

/* ------------------------------------------------------------------------------------- which node's state */

/* The node with the newest snapshot; false: there is none. */
static bool find_newest(struct saving *saving)
{
    const struct fl__survey *survey = saving->survey;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && view->snapshot > saving->index) {
            saving->index = view->snapshot;
            saving->source = i;
        }
    }
    if (saving->index == 0)
        fl__say_error(FL__CODE_NODE_REFUSED,
                      "no node that answers has a snapshot, so there is nothing to save");
    return saving->index > 0;
}

/* Of its snapshot's content; empty: it has none of that entry. */
static const char *id_of(const struct fl__ask *ask)
{
    bool is_there = ask->answered && ask->problem[0] == '\0' && fl__part_holds(&ask->talk.answer, 0, "$:$");
    return is_there ? fl__text_at(&ask->talk.answer, 1) : "";
}

static unsigned count_alike(const struct fl__ask *asks, unsigned count, const char *id)
{
    unsigned found = 0;
    for (unsigned k = 0; k < count; k++)
        found += id[0] != '\0' && strcmp(id_of(&asks[k]), id) == 0;
    return found;
}

/* From the node with the newest snapshot on: where no state has more nodes than any other, it is that one. */
static void choose_state(struct saving *saving, const struct fl__ask *asks)
{
    const unsigned count = saving->survey->count, newest = saving->source;
    unsigned most = 0;
    for (unsigned k = 0; k < count; k++) {
        const unsigned node = (newest + k) % count, alike = count_alike(asks, count, id_of(&asks[node]));
        if (alike <= most)
            continue;
        most = alike;
        saving->source = node;
    }
    snprintf(saving->id, sizeof saving->id, "%s", id_of(&asks[saving->source]));
    unsigned others = 0;
    for (unsigned k = 0; k < count; k++) {
        const char *id = id_of(&asks[k]);
        if (id[0] == '\0' || strcmp(id, saving->id) == 0)
            continue;
        saving->unlike |= (uint32_t)1 << k;
        others++;
    }
    saving->is_judged = most > others;
    saving->is_alone = most + others == 1 && count > 1;
}

/* False: there is nothing to save, and that is said. */
static bool choose(struct saving *saving)
{
    const unsigned count = saving->survey->count;
    struct fl__ask *asks = calloc(count, sizeof *asks);
    char index[24];
    bool is_found = asks != NULL && find_newest(saving);
    snprintf(index, sizeof index, "%llu", (unsigned long long)saving->index);
    for (unsigned k = 0; is_found && k < count; k++) {
        const struct fl__view *view = &saving->survey->views[k];
        asks[k] = (struct fl__ask){.words = {"FAIRLEAD", "BACKUP", index}};
        snprintf(asks[k].address, sizeof asks[k].address, "%s", view->answers ? view->address : "");
    }
    if (is_found) {
        fl__ask_all(saving->asker, asks, count);
        choose_state(saving, asks);
        fl__ask_release(asks, count);
    }
    free(asks);
    return is_found;
}

/* ------------------------------------------------------------------------------------------------- `save` */

static void say_saved(const struct saving *saving)
{
    const struct fl__backup_summary *fetched = &saving->fetched;
    char size[32], time[32], date[40], keys[32];
    fl__value_size_text(fetched->head.file_size, size, sizeof size);
    fl__value_time_text(fl__now() - saving->asked_at, time, sizeof time);
    fl__date_text(fetched->head.wall_us, date, sizeof date);
    printf("%s: %s key%s, as of %s, in %s; saved and checked in %s\n", saving->place.path,
           fl__grouped(fetched->keys, keys), fetched->keys == 1 ? "" : "s", date, size, time);
}

static void print_saved(const struct saving *saving, bool is_new)
{
    cJSON *json = fl__backup_json(saving->place.path, &saving->fetched.head, &saving->contents);
    cJSON_AddBoolToObject(json, "new", is_new);
    cJSON_AddBoolToObject(json, "disputed", is_disputed(saving));
    if (saving->place.objection != NULL)
        cJSON_AddStringToObject(json, "kept", saving->target);
    fl__backup_json_print(json);
}

/* On stderr, below what was saved. */
static void say_unlike(const struct saving *saving)
{
    const struct fl__survey *survey = saving->survey;
    const char *chosen = survey->views[saving->source].name;
    fflush(stdout);
    for (unsigned k = 0; k < survey->count; k++)
        if (saving->unlike >> k & 1)
            fprintf(stderr, "  %s and %s have different data. The backup has that of %s, %s\n", chosen,
                    survey->views[k].name, chosen,
                    saving->is_judged ? "like most nodes" : "and it is not known which is right");
    if (saving->unlike != 0)
        fprintf(stderr, "  to see which keys differ, use fairlead doctor\n");
    if (saving->is_alone)
        fprintf(stderr, "  only %s has this snapshot, so its data was compared with no other node's\n",
                chosen);
}

static int save(struct saving *saving, bool has_leader)
{
    if (!choose(saving) || !copy(saving) || (saving->target != NULL && !finish(saving)))
        return FL__EXIT_REFUSED;
    if (saving->is_json)
        print_saved(saving, has_leader && !saving->place.is_unchanged);
    else if (saving->target != NULL)
        say_saved(saving);
    say_unlike(saving);
    if (!has_leader)
        fprintf(stderr,
                "  there is no leader, so no new snapshot could be taken: this is the newest existing one\n");
    if (saving->place.is_unchanged)
        fprintf(stderr, "  %s held this snapshot already: the backup is not a new one\n", saving->target);
    if (saving->place.objection != NULL)
        fl__backup_file_say_kept(saving->target, &saving->fetched, &saving->place);
    const bool is_new = has_leader && !saving->place.is_unchanged && saving->place.objection == NULL;
    return is_new && !is_disputed(saving) ? FL__EXIT_OK : FL__EXIT_DEGRADED;
}

static void release(struct saving *saving)
{
    if (saving->target != NULL && saving->file >= 0) {
        if (!saving->is_whole) /* Before the lock ends: afterwards, the name may be another run's. */
            (void)unlink(saving->part);
        close(saving->file);
    }
    fl__ask_release(&saving->ask, 1);
    free(saving->head);
    free(saving->part);
    free(saving->place.path);
}

int fl__backup_stream(struct fl__survey *survey, const struct fl__asker *asker, const char *program,
                      const struct fl__state_reader *reader)
{
    struct saving saving = {.survey = survey, .asker = asker, .file = -1, .reader = reader};
    int code = fl__snapshot_take(survey, asker, program);
    if (code == FL__EXIT_OK && (!choose(&saving) || !copy_state(&saving)))
        code = FL__EXIT_REFUSED;
    if (code == FL__EXIT_OK) {
        say_unlike(&saving);
        code = is_disputed(&saving) ? FL__EXIT_DEGRADED : FL__EXIT_OK;
    }
    release(&saving);
    return code;
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    const char *target = strcmp(call->arguments[0], "-") == 0 ? NULL : call->arguments[0];
    struct saving saving = {
        .survey = survey, .asker = asker, .target = target, .file = -1, .asked_at = fl__now()};
    saving.is_json = fl__backup_wants_json(&call->settings);
    if (target == NULL && saving.is_json) {
        fl__say_error(FL__CODE_USAGE, "the backup and -o json cannot both go to stdout");
        fl__say_fact("do", "name a file, or leave out -o json");
        return FL__EXIT_USAGE;
    }
    if (target == NULL && isatty(STDOUT_FILENO)) {
        fl__say_error(FL__CODE_USAGE, "a backup is binary, and is not written to a terminal");
        fl__say_fact("do", "name a file, or pipe it somewhere: %s backup save - | ...", call->program);
        return FL__EXIT_USAGE;
    }
    if (target != NULL && !check_target(target))
        return FL__EXIT_REFUSED;
    bool has_leader = survey->leader < survey->count && survey->health != FL__UNAVAILABLE;
    int code = has_leader ? fl__snapshot_take(survey, asker, call->program) : FL__EXIT_OK;
    if (code == FL__EXIT_OK)
        code = save(&saving, has_leader);
    release(&saving);
    return code;
}

static int run_backup_save(const struct fl__command_line *call)
{
    return fl__survey_act(call, act);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option backup_save_options[] = {
    ROW_JSON, ROW_NODE, ROW_CLUSTER_DIR, ROW_TIMEOUT("5s"), ROW_PASSWORD, ROW_HELP, OPTIONS_END,
};

const struct fl__verb fl__verb_backup_save = {
    .name = "backup save",
    .arguments = "FILE",
    .arguments_min = 1,
    .arguments_max = 1,
    .summary = "save all keys and values in a file",
    .options = backup_save_options,
    .run = run_backup_save,
    .notes =
        "Takes a snapshot on the nodes, copies it to FILE over the Redis port, and checks it. Writes and "
        "reads continue meanwhile. With - as FILE, the backup is written to stdout; check it with `fairlead "
        "backup verify` where it arrives.\n\n"
        "An older backup of the same cluster in FILE is replaced once the new one is complete. A newer "
        "backup, one of another cluster, or any other file is kept, and the new backup is saved beside "
        "it.\n\n"
        "Exit: 0 FILE is a new backup, 1 it failed, 4 no node answers, 5 saved, but beside FILE; or there is "
        "no leader, so it is an older snapshot; or nodes have different data, and it is not known which is "
        "right.",
};
