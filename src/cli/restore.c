/* restore.c - `backup show`, `backup verify`, `backup restore`: what becomes of a backup. No node is asked.
 * */
#include "backup.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

void fl__date_text(uint64_t wall_us, char *out, size_t size)
{
    const time_t seconds = (time_t)(wall_us / 1000000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == NULL || strftime(out, size, "%Y-%m-%d %H:%M:%S UTC", &parts) == 0)
        snprintf(out, size, "an unknown time");
}

void fl__cluster_id_text(const uint8_t id[16], char out[33])
{
    for (int k = 0; k < 16; k++)
        snprintf(out + (ptrdiff_t)2 * k, 3, "%02x", id[k]);
}

/* The report's first line is what happened; the others are facts. */
int fl__backup_complain(const struct fl_error_report *report)
{
    const char *text = report->text[0] == '\0' ? fl_error_text(report->error) : report->text;
    size_t first = strcspn(text, "\n");
    fl__say_error(FL__CODE_FILE, "%.*s", (int)first, text);
    while (text[first] != '\0') {
        const char *line = text + first + 1;
        size_t size = strcspn(line, "\n"), label = 2 + strcspn(line + 2, " ");
        char word[8];
        snprintf(word, sizeof word, "%.*s", (int)(label - 2), line + 2);
        label += strspn(line + label, " ");
        fl__say_fact(word, "%.*s", (int)(size - label), line + label);
        first = (size_t)(line - text) + size;
    }
    return FL__EXIT_REFUSED;
}

struct fl_io *fl__backup_engine(void)
{
    struct fl_io *io = NULL;
    if (fl_io_uv_create(&io) != FL_OK)
        fl__say_error(FL__CODE_SYSTEM, "files cannot be worked on: memory or file descriptors are short");
    return io;
}

/* ----------------------------------------------------------------------------------------------- progress */

struct showing {
    const char *kind;
    struct fl__progress progress;
    fl_time_us began_at;
};

static void on_progress(void *context, uint64_t done, uint64_t size)
{
    struct showing *showing = context;
    struct fl__job job = {.done = done, .size = size, .time_us = fl__now() - showing->began_at};
    snprintf(job.kind, sizeof job.kind, "%s", showing->kind);
    fl__progress_tell(&showing->progress, &job);
}

bool fl__backup_check(struct fl_io *io, const char *path, struct fl_backup *backup,
                      struct fl_server_contents *contents)
{
    struct fl_error_report report;
    struct showing showing = {.kind = "check", .began_at = fl__now()};
    const struct fl_server_examination how = {.is_whole = true, .progress = on_progress, .context = &showing};
    int result = fl_server_backup(io, path, &how, backup, contents, &report);
    fl__progress_end(&showing.progress);
    if (result != FL_OK)
        (void)fl__backup_complain(&report);
    return result == FL_OK;
}

/* --------------------------------------------------------------------------------------- `show`, `verify` */

static bool is_file(const char *path)
{
    struct stat about;
    if (stat(path, &about) != 0 || !S_ISDIR(about.st_mode))
        return true;
    fl__say_error(FL__CODE_FILE, "%s is a directory, not a backup", path);
    fl__say_fact("do", "name the file that `backup save` has written");
    return false;
}

static void print_backup(const struct fl_backup *backup, const struct fl_server_contents *contents)
{
    char cluster[33], date[40], size[32], index[32], keys[32];
    fl__cluster_id_text(backup->cluster_id, cluster);
    fl__date_text(backup->wall_us, date, sizeof date);
    fl__value_size_text(backup->file_size, size, sizeof size);
    printf("cluster  %s\n", cluster);
    printf("state    as of %s, after entry %s\n", date, fl__grouped(backup->index, index));
    printf("keys     %s\n", fl__grouped(contents->keys, keys));
    for (unsigned k = 0; k < 16 && contents->in_databases[0] != contents->keys; k++)
        if (contents->in_databases[k] > 0)
            printf("         %s in database %u\n", fl__grouped(contents->in_databases[k], keys), k);
    printf("size     %s\n", size);
    for (uint32_t k = 0; k < backup->member_count; k++)
        printf("%-8s %s  %s\n", k == 0 ? "members" : "", backup->members[k].name, backup->members[k].address);
}

int fl__run_backup_show(const struct fl__command_line *call)
{
    struct fl_error_report report;
    struct fl_server_contents contents;
    const struct fl_server_examination how = {0};
    struct fl_backup *backup = calloc(1, sizeof *backup);
    struct fl_io *io = backup != NULL && is_file(call->arguments[0]) ? fl__backup_engine() : NULL;
    int code = FL__EXIT_REFUSED;
    if (io != NULL && fl_server_backup(io, call->arguments[0], &how, backup, &contents, &report) == FL_OK) {
        print_backup(backup, &contents);
        code = FL__EXIT_OK;
    } else if (io != NULL) {
        code = fl__backup_complain(&report);
    }
    if (io != NULL)
        fl_io_uv_destroy(io);
    free(backup);
    return code;
}

int fl__run_backup_verify(const struct fl__command_line *call)
{
    struct fl_server_contents contents;
    struct fl_backup *backup = calloc(1, sizeof *backup);
    struct fl_io *io = backup != NULL && is_file(call->arguments[0]) ? fl__backup_engine() : NULL;
    bool is_good = io != NULL && fl__backup_check(io, call->arguments[0], backup, &contents);
    if (is_good) {
        char size[32], keys[32];
        fl__value_size_text(backup->file_size, size, sizeof size);
        printf("%s is good: all %s are as they were saved, with %s key%s\n", call->arguments[0], size,
               fl__grouped(contents.keys, keys), contents.keys == 1 ? "" : "s");
    }
    if (io != NULL)
        fl_io_uv_destroy(io);
    free(backup);
    return is_good ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* ---------------------------------------------------------------------------------------------- `restore` */

struct restoring {
    struct fl_beginning beginning;
    char name[FL_NAME_MAX];
    struct fl_node_member members[FL_MEMBERS_MAX];
    struct showing showing;
};

/* Without --bootstrap the node is alone, at the address that `serve` has without --peer. */
static bool choose_members(const struct fl__settings *settings, struct restoring *restoring)
{
    const char *bootstrap = fl__settings_text(settings, "bootstrap"),
               *name = fl__settings_text(settings, "name");
    char why[256];
    unsigned count = 1;
    if (bootstrap != NULL)
        count = fl__value_members(bootstrap, restoring->members, why, sizeof why);
    if (name == NULL && count > 1) {
        fl__say_error(FL__CODE_USAGE, "which of these members is the one in --dir?");
        fl__say_fact("do", "--name %s, for example", restoring->members[0].name);
        return false;
    }
    if (name != NULL || bootstrap == NULL)
        snprintf(restoring->name, sizeof restoring->name, "%s", name != NULL ? name : "n1");
    else
        memcpy(restoring->name, restoring->members[0].name, sizeof restoring->name);
    if (bootstrap == NULL) {
        memcpy(restoring->members[0].name, restoring->name, sizeof restoring->name);
        snprintf(restoring->members[0].address, sizeof restoring->members[0].address, "127.0.0.1:7601");
    }
    restoring->beginning.name = restoring->name;
    restoring->beginning.members = restoring->members;
    restoring->beginning.member_count = count;
    return true;
}

static const struct fl_node_member *self_of(const struct restoring *restoring)
{
    uint32_t k = 0;
    while (strcmp(restoring->members[k].name, restoring->name) != 0)
        k++;
    return &restoring->members[k];
}

static void say_restored(const struct restoring *restoring, const struct fl_backup *backup,
                         const struct fl_server_contents *contents, const uint8_t cluster_id[16])
{
    char id[33], date[40], keys[32], directory[FL__WORD_SIZE];
    char advice[FL__ADVICE_SIZE], text[FL__WORD_SIZE + FL_ADDRESS_MAX + 64];
    fl__cluster_id_text(cluster_id, id);
    fl__date_text(backup->wall_us, date, sizeof date);
    fl__shell_word(restoring->beginning.directory, directory, sizeof directory);
    printf("%s has %s key%s, as of %s. It is the first node of the new cluster\n%s.\n", restoring->name,
           fl__grouped(contents->keys, keys), contents->keys == 1 ? "" : "s", date, id);
    snprintf(text, sizeof text, "fairlead serve --dir %s --peer %s", directory, self_of(restoring)->address);
    printf("  start  %s\n", fl__advice(text, advice, sizeof advice));
    for (uint32_t k = 0; k < restoring->beginning.member_count; k++)
        if (strcmp(restoring->members[k].name, restoring->name) != 0)
            printf("  %-6s move %s/member-%s to its machine, as its data directory, and start it likewise\n",
                   restoring->members[k].name, directory, restoring->members[k].name);
    printf(
        "  users  are those of the backup: revoke again the passwords and rights that were revoked since\n");
    printf("  note   if a node's settings have cluster-id or bootstrap, remove these lines\n");
}

static int restore(const struct fl__command_line *call, struct fl_io *io, struct restoring *restoring)
{
    struct fl_error_report report;
    struct fl_server_contents contents;
    const struct fl_server_examination how = {0};
    uint8_t cluster_id[16];
    struct fl_backup *backup = calloc(1, sizeof *backup);
    if (backup == NULL)
        return FL__EXIT_REFUSED;
    restoring->showing = (struct showing){.kind = "restore", .began_at = fl__now()};
    restoring->beginning.progress = on_progress;
    restoring->beginning.context = &restoring->showing;
    int result = fl_server_backup(io, call->arguments[0], &how, backup, &contents, &report);
    if (result == FL_OK)
        result = fl_backup_restore(io, call->arguments[0], &restoring->beginning, cluster_id, &report);
    fl__progress_end(&restoring->showing.progress);
    if (result == FL_OK)
        say_restored(restoring, backup, &contents, cluster_id);
    free(backup);
    return result == FL_OK ? FL__EXIT_OK : fl__backup_complain(&report);
}

bool fl__backup_is_good(const char *path)
{
    struct fl_server_contents contents;
    struct fl_backup *backup = calloc(1, sizeof *backup);
    struct fl_io *io = backup != NULL && is_file(path) ? fl__backup_engine() : NULL;
    bool is_good = io != NULL && fl__backup_check(io, path, backup, &contents);
    if (io != NULL)
        fl_io_uv_destroy(io);
    free(backup);
    return is_good;
}

bool fl__backup_begin(const char *path, const char *directory, const char *name, const char *address,
                      bool is_quiet, char cluster_id[33])
{
    uint8_t id[16];
    struct fl_error_report report;
    struct showing showing = {.kind = "restore", .began_at = fl__now()};
    struct fl_node_member self = {.id = 0};
    const struct fl_beginning beginning = {.directory = directory,
                                           .name = name,
                                           .members = &self,
                                           .member_count = 1,
                                           .progress = on_progress,
                                           .context = &showing};
    struct fl_io *io = fl__backup_engine();
    if (io == NULL)
        return false;
    snprintf(self.name, sizeof self.name, "%s", name);
    snprintf(self.address, sizeof self.address, "%s", address);
    int result = fl_backup_restore(io, path, &beginning, id, &report);
    fl__progress_end(&showing.progress);
    fl_io_uv_destroy(io);
    if (result != FL_OK) {
        (void)fl__backup_complain(&report);
        return false;
    }
    fl__cluster_id_text(id, cluster_id);
    if (!is_quiet)
        printf("The cluster begins with the data of %s.\n", path);
    return true;
}

/* In there it would be nobody's: `up` does not look for it, and `serve` refuses the directory. */
static bool is_local_cluster(const char *directory)
{
    char *path = NULL;
    bool is = asprintf(&path, "%s/" FL__STATE_FILE, directory) > 0 && access(path, F_OK) == 0;
    free(path);
    if (!is)
        return false;
    fl__say_error(FL__CODE_NOT_A_CLUSTER, "%s contains a local cluster, not the data of one node", directory);
    fl__say_fact("do", "name a new directory: --dir PATH");
    return true;
}

int fl__run_backup_restore(const struct fl__command_line *call)
{
    const char *directory = fl__settings_text(&call->settings, "dir");
    if (directory == NULL) {
        fl__say_error(FL__CODE_USAGE, "`backup restore` needs a directory for the new node's data");
        fl__say_fact("do", "add --dir PATH: a directory that no node uses, or a new one");
        return FL__EXIT_USAGE;
    }
    if (is_local_cluster(directory))
        return FL__EXIT_REFUSED;
    struct restoring *restoring = calloc(1, sizeof *restoring);
    int code = restoring != NULL && choose_members(&call->settings, restoring) ? FL__EXIT_OK : FL__EXIT_USAGE;
    if (code == FL__EXIT_OK) {
        restoring->beginning.directory = directory;
        struct fl_io *io = is_file(call->arguments[0]) ? fl__backup_engine() : NULL;
        code = io != NULL ? restore(call, io, restoring) : FL__EXIT_REFUSED;
        if (io != NULL)
            fl_io_uv_destroy(io);
    }
    free(restoring);
    return code;
}
