/* rewrite.c - CONFIG REWRITE: what CONFIG SET changed goes into the configuration file that the node was
 * started with.
 *
 * The file is read; a line that names a changed setting gets another value, one for each of the others is
 * added at the end, and everything else stays, to the byte: comments, quotes, the ends of lines. The result
 * is written beside it, synced, and takes its place by a rename that is synced as well: there is the old file
 * or the new one at any time. Names that `serve` has no option for stand as "redis.NAME". The password is no
 * setting of the node, so its line stays as it is.
 *
 * Some files cannot be replaced: one that is mounted by itself, or in a directory that this node may not
 * write to, as under the systemd unit. They are overwritten. First they grow, by empty lines, so that a full
 * disk is noticed before anything is lost; then one write changes all of it. Power that fails at that very
 * moment may leave parts of both. */
#include "base/config_line.h"
#include "base/text_form.h"
#include "base/utf8.h"
#include "server/config/setting.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_SIZE_MAX (256u << 10)

enum step {
    OPEN_OLD,
    READ_OLD,
    CLOSE_OLD,
    OPEN_NEW,
    EMPTY_NEW,
    WRITE_NEW,
    CLOSE_NEW,
    RENAME,
    SYNC_DIRECTORY,
    REMOVE_NEW,
    OPEN_PLACE, /* The file itself, to be overwritten. */
    GROW,
    OVERWRITE,
    CUT,
    CLOSE_PLACE,
    DONE
};

/* What follows a step: while all is well, and once something has failed. */
static const struct {
    enum step next, failed;
} order[] = {
    [OPEN_OLD] = {READ_OLD, DONE},        [READ_OLD] = {CLOSE_OLD, CLOSE_OLD},
    [CLOSE_OLD] = {OPEN_NEW, DONE},       [OPEN_NEW] = {EMPTY_NEW, DONE},
    [EMPTY_NEW] = {WRITE_NEW, CLOSE_NEW}, [WRITE_NEW] = {CLOSE_NEW, CLOSE_NEW},
    [CLOSE_NEW] = {RENAME, REMOVE_NEW},   [RENAME] = {SYNC_DIRECTORY, REMOVE_NEW},
    [SYNC_DIRECTORY] = {DONE, DONE},      [REMOVE_NEW] = {OPEN_PLACE, DONE},
    [OPEN_PLACE] = {GROW, DONE},          [GROW] = {OVERWRITE, CUT},
    [OVERWRITE] = {CUT, CLOSE_PLACE},     [CUT] = {CLOSE_PLACE, CLOSE_PLACE},
    [CLOSE_PLACE] = {DONE, DONE},
};

struct fl__rewrite {
    struct fl_server *server;
    struct fl__pending *pending;
    struct fl_io_op op;
    enum step step;
    int result; /* What ended it before its time. */
    struct fl_io_file *file;
    char *old;
    size_t old_size;
    struct fl__reply text; /* The new file, and behind it as many ends of lines as it is longer or shorter. */
    size_t size;           /* Without those. */
    struct fl__text_fault old_fault; /* If it has a cause, `serve` could not read the old file. */
    const char *unprintable;         /* The name of a setting whose value a text file cannot hold. */
    char *new_path, *directory;
};

/* ------------------------------------------------------------------------------------------- the new text */

/* The setting that a line sets; fl__setting_count() if it is none that CONFIG knows. */
static uint32_t setting_of(struct fl__bytes name)
{
    const size_t prefix = sizeof FL__CONFIG_REDIS_PREFIX - 1;
    bool has_prefix = name.size > prefix && memcmp(name.data, FL__CONFIG_REDIS_PREFIX, prefix) == 0;
    if (has_prefix)
        name = (struct fl__bytes){name.data + prefix, name.size - prefix};
    uint32_t setting = fl__setting_find(name);
    bool is_it = setting < fl__setting_count() && (has_prefix || fl__setting_is_option(setting));
    return is_it ? setting : fl__setting_count();
}

static void put_text(struct fl__reply *out, const char *text)
{
    fl__reply_raw(out, fl__bytes_of(text));
}

static bool is_printable(struct fl__bytes text)
{
    for (size_t size; (size = fl__utf8_size(text)) > 0;)
        text = (struct fl__bytes){text.data + size, text.size - size};
    return text.size == 0;
}

/* The name of a changed setting whose value could prevent the next start, or NULL. */
static const char *find_unprintable(const struct fl_server *server)
{
    char value[FL__SETTING_SIZE];
    for (uint32_t setting = 0; setting < fl__setting_count(); setting++)
        if (server->config->is_set[setting] && !is_printable(fl__setting_get(server, setting, value)))
            return fl__setting_name(setting);
    return NULL;
}

/* Writes "NAME = VALUE", in place of the value `before`. */
static void put_setting(const struct fl_server *server, uint32_t setting, struct fl__bytes before,
                        struct fl__reply *out)
{
    char value[FL__SETTING_SIZE], quoted[FL__CONFIG_QUOTED_SIZE(FL__SETTING_SIZE)];
    fl__setting_get(server, setting, value);
    fl__config_quote(value, before, quoted);
    if (!fl__setting_is_option(setting))
        put_text(out, FL__CONFIG_REDIS_PREFIX);
    put_text(out, fl__setting_name(setting));
    put_text(out, " = ");
    put_text(out, quoted);
}

/* A second line for the same setting, by another of its names, goes away: `serve` takes one. */
static void put_line(const struct fl_server *server, const struct fl__config_line *line, bool *written,
                     struct fl__reply *out)
{
    const uint32_t setting = setting_of(line->name);
    const bool is_changed = setting < fl__setting_count() && server->config->is_set[setting];
    if (is_changed && written[setting])
        return;
    fl__reply_raw(out, line->indent);
    if (is_changed) {
        put_setting(server, setting, line->value, out);
        written[setting] = true;
    } else {
        fl__reply_raw(out, line->content);
    }
    fl__reply_raw(out, line->comment);
    fl__reply_raw(out, line->end);
}

static void write_text(const struct fl_server *server, struct fl__bytes old, struct fl__reply *out)
{
    bool written[FL__SETTINGS_MAX] = {false};
    const size_t mark_size = fl__text_mark_size(old);
    struct fl__config_lines lines = {.rest = {old.data + mark_size, old.size - mark_size}};
    struct fl__bytes end = fl__bytes_of("\n"); /* New lines end as the last one did. */
    fl__reply_raw(out, (struct fl__bytes){old.data, mark_size});
    for (struct fl__config_line line; fl__config_next_line(&lines, &line);) {
        if (line.end.size == 0)
            line.end = end;
        end = line.end;
        put_line(server, &line, written, out);
    }
    uint32_t listed[FL__SETTINGS_MAX];
    fl__setting_order(listed);
    for (uint32_t k = 0; k < fl__setting_count(); k++) {
        if (written[listed[k]] || !server->config->is_set[listed[k]])
            continue;
        put_setting(server, listed[k], fl__bytes_of(""), out);
        fl__reply_raw(out, end);
    }
}

/* -------------------------------------------------------------------------------------------------- steps */

static void on_step(struct fl_io_op *op);
static void finish(struct fl__rewrite *rewrite);

static void begin_step(struct fl__rewrite *rewrite, enum step step)
{
    struct fl_io *io = rewrite->server->io;
    const char *path = rewrite->server->settings.config_file;
    struct fl_io_op *op = &rewrite->op;
    const bool grows = rewrite->size > rewrite->old_size;
    struct fl_io_buffer text = {rewrite->text.data, rewrite->size};
    rewrite->step = step;
    *op = (struct fl_io_op){.done = on_step, .owner = rewrite};
    switch (step) {
    case OPEN_OLD:
        io->vtable->open(io, op, path, FL_IO_READ);
        return;
    case READ_OLD:
        io->vtable->read(io, op, rewrite->file, rewrite->old, FILE_SIZE_MAX, 0);
        return;
    case OPEN_NEW:
        io->vtable->open(io, op, rewrite->new_path, FL_IO_WRITE | FL_IO_CREATE);
        return;
    case EMPTY_NEW:
        io->vtable->truncate(io, op, rewrite->file, 0);
        return;
    case WRITE_NEW:
        io->vtable->write(io, op, rewrite->file, &text, 1, 0, true);
        return;
    case CLOSE_OLD:
    case CLOSE_NEW:
    case CLOSE_PLACE:
        io->vtable->close_file(io, op, rewrite->file);
        return;
    case RENAME:
        io->vtable->rename(io, op, rewrite->new_path, path);
        return;
    case SYNC_DIRECTORY:
        io->vtable->sync_directory(io, op, rewrite->directory);
        return;
    case REMOVE_NEW:
        io->vtable->unlink(io, op, rewrite->new_path);
        return;
    case OPEN_PLACE:
        io->vtable->open(io, op, path, FL_IO_WRITE);
        return;
    case GROW:
        if (!grows) {
            begin_step(rewrite, OVERWRITE);
            return;
        }
        text = (struct fl_io_buffer){rewrite->text.data + rewrite->size, rewrite->text.size - rewrite->size};
        io->vtable->write(io, op, rewrite->file, &text, 1, rewrite->old_size, true);
        return;
    case OVERWRITE: /* Up to its end, if that is further off than the text's. */
        text.size = grows ? rewrite->size : rewrite->text.size;
        io->vtable->write(io, op, rewrite->file, &text, 1, 0, true);
        return;
    case CUT: /* Not synced: what could come back are empty lines. */
        io->vtable->truncate(io, op, rewrite->file,
                             rewrite->result == FL_OK ? rewrite->size : rewrite->old_size);
        return;
    case DONE:
        finish(rewrite);
        return;
    }
}

static void release(struct fl__rewrite *rewrite)
{
    free(rewrite->old);
    free(rewrite->new_path);
    free(rewrite->directory);
    fl__reply_release(&rewrite->text);
    free(rewrite);
}

/* Whether the system lets nobody, or not us, put another file in this one's place. */
static bool is_forbidden(int result)
{
    return result == FL_EACCES || result == FL_EPERM || result == FL_EROFS || result == FL_EBUSY;
}

/* Why it was not done, and what to do. */
static void explain(const struct fl__rewrite *rewrite, char *out, size_t size)
{
    const char *text = fl_error_text(rewrite->result);
    const struct fl__text_fault *fault = &rewrite->old_fault;
    if (fault->cause != NULL)
        snprintf(out, size, "line %u %s; %s", fault->line, fault->cause, fault->remedy);
    else if (rewrite->unprintable != NULL)
        snprintf(out, size, "the value of %s is not printable UTF-8; change it with CONFIG SET",
                 rewrite->unprintable);
    else if (rewrite->result == FL_ETOOBIG)
        snprintf(out, size, "it is too long; shorten it");
    else if (is_forbidden(rewrite->result))
        snprintf(out, size, "%s; make it writable for the user of this node, or change it by hand", text);
    else
        snprintf(out, size, "%s", text);
}

static void finish(struct fl__rewrite *rewrite)
{
    struct fl_server *server = rewrite->server;
    struct fl__pending *p = rewrite->pending;
    int result = rewrite->result;
    server->config->rewrite = NULL;
    p->with_node = false;
    if (result == FL_OK) {
        fl__reply_ok(fl__pending_reply(p));
    } else {
        char why[160];
        explain(rewrite, why, sizeof why);
        fl__server_log(server, FL_LOG_WARN, "CONFIG REWRITE: %s cannot be rewritten: %s",
                       server->settings.config_file, why);
        fl__error(fl__pending_reply(p), FL__CODE_IO, "%s cannot be rewritten: %s",
                  server->settings.config_file, why);
    }
    fl__pending_end(p);
    release(rewrite);
}

/* What was read becomes what is written. */
static int prepare_text(struct fl__rewrite *rewrite, size_t size)
{
    struct fl__reply *text = &rewrite->text;
    const struct fl__bytes old = {rewrite->old, size};
    rewrite->old_size = size;
    if (size == FILE_SIZE_MAX)
        return FL_ETOOBIG;
    rewrite->unprintable = find_unprintable(rewrite->server);
    if (!fl__text_check_form(old, &rewrite->old_fault) || rewrite->unprintable != NULL)
        return FL_EINVAL;
    write_text(rewrite->server, old, text);
    rewrite->size = text->size;
    for (size_t pad = text->size > size ? text->size - size : size - text->size; pad > 0; pad--)
        put_text(text, "\n");
    return text->failed ? FL_ENOMEM : FL_OK;
}

static void on_step(struct fl_io_op *op)
{
    struct fl__rewrite *rewrite = op->owner;
    const enum step step = rewrite->step;
    rewrite->server->now = rewrite->server->io->vtable->now(rewrite->server->io);
    if (op->result < 0 && (step == OPEN_NEW || step == RENAME) && is_forbidden((int)op->result)) {
        begin_step(rewrite, step == RENAME ? REMOVE_NEW : OPEN_PLACE);
        return;
    }
    if (op->result < 0 && rewrite->result == FL_OK && step != REMOVE_NEW)
        rewrite->result = (int)op->result;
    else if (step == OPEN_OLD || step == OPEN_NEW || step == OPEN_PLACE)
        rewrite->file = op->file;
    else if (step == READ_OLD)
        rewrite->result = prepare_text(rewrite, (size_t)op->result);
    begin_step(rewrite, rewrite->result == FL_OK ? order[step].next : order[step].failed);
}

/* -------------------------------------------------------------------------------------------- the command */

static struct fl__rewrite *create(struct fl_server *server)
{
    const char *path = server->settings.config_file, *slash = strrchr(path, '/');
    size_t size = slash == NULL ? 1 : slash == path ? 1 : (size_t)(slash - path);
    struct fl__rewrite *rewrite = calloc(1, sizeof *rewrite);
    if (rewrite == NULL)
        return NULL;
    rewrite->server = server;
    rewrite->old = malloc(FILE_SIZE_MAX);
    rewrite->new_path = malloc(strlen(path) + sizeof ".new");
    rewrite->directory = strndup(slash == NULL ? "." : path, size);
    fl__reply_init(&rewrite->text, 2, 2 * FILE_SIZE_MAX);
    if (rewrite->old == NULL || rewrite->new_path == NULL || rewrite->directory == NULL) {
        release(rewrite);
        return NULL;
    }
    snprintf(rewrite->new_path, strlen(path) + sizeof ".new", "%s.new", path);
    return rewrite;
}

/* Why it cannot be done now, or NULL. */
static const char *find_obstacle(const struct fl__client *client)
{
    if (client->server->settings.config_file == NULL)
        return "ERR The server is running without a config file";
    if (client->server->config->rewrite != NULL)
        return "ERR the configuration file is being rewritten; try again later";
    return client->server->stopping ? "ERR this node is stopping" : NULL;
}

void fl__local_config_rewrite(struct fl__client *client, struct fl__reply *reply,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    const char *obstacle = find_obstacle(client);
    (void)args;
    (void)arg_count;
    if (obstacle != NULL) {
        fl__reply_error(reply, obstacle);
        return;
    }
    if (client->in_exec) {
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "CONFIG REWRITE cannot be part of a transaction");
        return;
    }
    struct fl__rewrite *rewrite = create(client->server);
    if (rewrite != NULL)
        rewrite->pending = fl__pending_begin(client, FL__PENDING_FILE, NULL);
    if (rewrite == NULL || rewrite->pending == NULL) {
        if (rewrite != NULL)
            release(rewrite);
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
        return;
    }
    client->deferred = true;
    rewrite->pending->with_node = true;
    client->server->config->rewrite = rewrite;
    begin_step(rewrite, OPEN_OLD);
}
