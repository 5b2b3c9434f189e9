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
#include "server/config/setting.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_SIZE_MAX (256u << 10)
#define LINE_SIZE_MAX 190 /* Less than what inih reads as one line; comments do not count. */
#define PREFIX "redis."
#define LIST "bootstrap" /* The one setting that goes on in further lines. */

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
    bool is_no_text;
    char *new_path, *directory;
};

/* ------------------------------------------------------------------------------------------------- a line */

/* A line without its end, and its parts, as `serve` reads them. What is not there is empty. */
struct line {
    struct fl__bytes all, indent, name, value, comment, end;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static struct fl__bytes trim(const char *start, const char *end)
{
    while (start < end && is_blank(*start))
        start++;
    while (end > start && is_blank(end[-1]))
        end--;
    return (struct fl__bytes){start, (size_t)(end - start)};
}

/* The place behind a quoted text that begins here; the end if it is not closed. */
static const char *skip_quotes(const char *text, const char *end)
{
    const char *at = text + 1;
    while (at < end && *at != *text)
        at += *at == '\\' && *text == '"' && at + 1 < end ? 2 : 1;
    return at < end ? at + 1 : end;
}

/* Where the comment begins, with the blanks before it; the end if there is none. */
static const char *find_comment(const char *start, const char *value, const char *end)
{
    const char *at = start;
    while (at < end) {
        if (at == value && (*at == '"' || *at == '\''))
            at = skip_quotes(at, end);
        if (at < end && (*at == '#' || *at == ';') && (at == start || is_blank(at[-1])))
            break;
        at += at < end;
    }
    while (at < end && at > start && is_blank(at[-1]))
        at--;
    return at;
}

/* `text` has its end. `goes_on`: a list may. */
static struct line split_line(struct fl__bytes text, bool goes_on)
{
    const char *end = text.data + text.size, *start = text.data;
    while (end > start && (end[-1] == '\n' || end[-1] == '\r'))
        end--;
    while (start < end && is_blank(*start))
        start++;
    struct line line = {.all = {text.data, (size_t)(end - text.data)},
                        .indent = {text.data, (size_t)(start - text.data)},
                        .end = {end, text.size - (size_t)(end - text.data)}};
    const char *sign = start;
    while (sign < end && *sign != '=' && *sign != ':')
        sign++;
    bool is_more = goes_on && line.indent.size > 0;
    const char *value = is_more ? start : trim(sign + (sign < end), end).data;
    const char *comment = find_comment(start, value, end);
    line.comment = (struct fl__bytes){comment, (size_t)(end - comment)};
    if (!is_more && sign < comment)
        line.name = trim(start, sign);
    if (value < comment && (is_more || line.name.size > 0))
        line.value = trim(value, comment);
    return line;
}

/* Whether the list that this line begins, or carries on, goes on in the next one. */
static bool is_going_on(const struct line *line, bool went_on)
{
    size_t size = line->value.size;
    if (line->name.size == 0 && size == 0)
        return went_on; /* Nothing but a comment. */
    if (line->name.size > 0 && !fl__bytes_is(line->name, LIST))
        return false;
    size -= size > 0 && (line->value.data[size - 1] == '"' || line->value.data[size - 1] == '\'');
    return size > 0 && line->value.data[size - 1] == ',';
}

/* The setting that a line sets; fl__setting_count() if it is none that CONFIG knows. */
static uint32_t setting_of(struct fl__bytes name)
{
    const size_t prefix = sizeof PREFIX - 1;
    bool has_prefix = name.size > prefix && memcmp(name.data, PREFIX, prefix) == 0;
    if (has_prefix)
        name = (struct fl__bytes){name.data + prefix, name.size - prefix};
    uint32_t setting = fl__setting_find(name);
    bool is_it = setting < fl__setting_count() && (has_prefix || fl__setting_is_option(setting));
    return is_it ? setting : fl__setting_count();
}

/* ------------------------------------------------------------------------------------------- the new text */

static void put_text(struct fl__reply *out, const char *text)
{
    fl__reply_raw(out, fl__bytes_of(text));
}

/* The quote in which a value is written: as before, or if it would be read otherwise; 0: none. */
static char quote_of(const char *value, char before)
{
    bool is_needed = before != 0 || (value[0] != '\0' && strchr("\"'#;", value[0]) != NULL);
    for (const char *at = value; *at != '\0' && !is_needed; at++)
        is_needed = is_blank(at[0]) && (at[1] == '#' || at[1] == ';');
    if (!is_needed)
        return 0;
    if (before == 0)
        before = strchr(value, '"') != NULL ? '\'' : '"';
    return before == '\'' && strchr(value, '\'') != NULL ? '"' : before;
}

/* Writes "NAME = VALUE"; false: that is too long for the file's reader. */
static bool put_setting(const struct fl_server *server, uint32_t setting, char quote, struct fl__reply *out)
{
    char value[FL__SETTING_SIZE];
    size_t before = out->size;
    fl__setting_get(server, setting, value);
    quote = quote_of(value, quote);
    if (!fl__setting_is_option(setting))
        put_text(out, PREFIX);
    put_text(out, fl__setting_name(setting));
    put_text(out, " = ");
    fl__reply_raw(out, (struct fl__bytes){&quote, quote != 0});
    for (const char *at = value; *at != '\0'; at++) {
        if (quote == '"' && (*at == '"' || *at == '\\'))
            put_text(out, "\\");
        fl__reply_raw(out, (struct fl__bytes){at, 1});
    }
    fl__reply_raw(out, (struct fl__bytes){&quote, quote != 0});
    return out->size - before <= LINE_SIZE_MAX;
}

/* A second line for the same setting, by another of its names, goes away: `serve` takes one. */
static bool put_line(const struct fl_server *server, const struct line *line, bool *written,
                     struct fl__reply *out)
{
    uint32_t setting = setting_of(line->name);
    const char first = line->value.size > 0 ? line->value.data[0] : '\0';
    bool is_changed = setting < fl__setting_count() && server->config->is_set[setting], fits = true;
    if (is_changed && written[setting])
        return true;
    if (is_changed) {
        fl__reply_raw(out, line->indent);
        fits = put_setting(server, setting, first == '"' || first == '\'' ? first : '\0', out);
        fl__reply_raw(out, line->comment);
        written[setting] = true;
    } else {
        fl__reply_raw(out, line->all);
    }
    fl__reply_raw(out, line->end);
    return fits;
}

/* The first line with its end, which is "\r" only in files that have no other. */
static struct fl__bytes first_line(struct fl__bytes text, char last)
{
    const char *end = memchr(text.data, last, text.size);
    return (struct fl__bytes){text.data, end != NULL ? (size_t)(end - text.data) + 1 : text.size};
}

/* False: a line is too long. */
static bool write_text(const struct fl_server *server, struct fl__bytes old, struct fl__reply *out)
{
    bool written[FL__SETTINGS_MAX] = {false}, goes_on = false, fits = true;
    bool is_old = memchr(old.data, '\n', old.size) == NULL && memchr(old.data, '\r', old.size) != NULL;
    const char last = is_old ? '\r' : '\n';
    struct fl__bytes end = {&last, 1};
    if (old.size >= 3 && memcmp(old.data, "\xef\xbb\xbf", 3) == 0) { /* A byte-order mark. */
        fl__reply_raw(out, (struct fl__bytes){old.data, 3});
        old = (struct fl__bytes){old.data + 3, old.size - 3};
    }
    while (old.size > 0) {
        struct fl__bytes text = first_line(old, last);
        struct line line = split_line(text, goes_on);
        goes_on = is_going_on(&line, goes_on);
        if (line.end.size == 0)
            line.end = end;
        end = line.end;
        fits &= put_line(server, &line, written, out);
        old = (struct fl__bytes){old.data + text.size, old.size - text.size};
    }
    uint32_t listed[FL__SETTINGS_MAX];
    fl__setting_order(listed);
    for (uint32_t k = 0; k < fl__setting_count(); k++) {
        if (written[listed[k]] || !server->config->is_set[listed[k]])
            continue;
        fits &= put_setting(server, listed[k], '\0', out);
        fl__reply_raw(out, end);
    }
    return fits;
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
    if (rewrite->is_no_text)
        snprintf(out, size, "it is in UTF-16, or not text; save it as UTF-8");
    else if (rewrite->result == FL_ETOOBIG && rewrite->old_size == FILE_SIZE_MAX)
        snprintf(out, size, "it is too long; shorten it");
    else if (rewrite->result == FL_ETOOBIG)
        snprintf(out, size, "one of its lines would be too long; shorten that setting");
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
    const char *old = rewrite->old;
    rewrite->old_size = size;
    rewrite->is_no_text = memchr(old, '\0', size) != NULL;
    if (rewrite->is_no_text)
        return FL_EINVAL;
    if (size == FILE_SIZE_MAX || !write_text(rewrite->server, (struct fl__bytes){old, size}, text))
        return FL_ETOOBIG;
    rewrite->size = text->size;
    const char end = text->size > 0 ? text->data[text->size - 1] : '\n';
    for (size_t pad = text->size > size ? text->size - size : size - text->size; pad > 0; pad--)
        fl__reply_raw(text, (struct fl__bytes){&end, 1});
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
