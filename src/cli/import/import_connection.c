/* import_connection.c - a connection to a source server, which is made again when it breaks.
 *
 * All requests to a source can be repeated. A new connection must reach the same process: another one has its
 * keys in another order, so a cursor of SCAN would mean something else there.
 *
 * Only a reply that advances the import counts as progress. A server that takes connections and always breaks
 * them at the same request ends the import after FL__SOURCE_PATIENCE_US, like one that is down. */
#include "cli/import/import_source.h"
#include "client/client.h"

#include <stdarg.h>
#include <string.h>

#define RETRY_MIN_US 5000u
#define RETRY_MAX_US 200000u
#define FIRST_ATTEMPTS_MAX 8 /* At a server that has never answered: it may be no Redis, or want TLS. */
#define QUERY_WORDS_MAX 4

bool fl__source_fail(struct fl__source *source, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    source->problem = (struct fl__problem){.cause = FL__CAUSE_BAD_REPLY};
    vsnprintf(source->problem.text, sizeof source->problem.text, format, values);
    va_end(values);
    return false;
}

static enum fl__source_outcome report(struct fl__source *source, enum fl__source_outcome outcome,
                                      const char *problem)
{
    (void)fl__source_fail(source, "%s", problem);
    return outcome;
}

const char *fl__info_field(const char *info, const char *name)
{
    const size_t size = strlen(name);
    for (const char *line = info; line != NULL; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, name, size) == 0 && line[size] == ':')
            return line + size + 1;
    }
    return NULL;
}

bool fl__source_take_error(struct fl__source *source, const struct fl__talk *talk)
{
    fl__problem_of_error(&source->problem, fl__text_at(&talk->answer, 0));
    return (fl__problem_may_pass(&source->problem) && source->problem.cause != FL__CAUSE_MOVED) ||
           source->problem.code == FL__REPLY_UNCONFIRMED;
}

void fl__source_duplicate(struct fl__source *copy, const struct fl__source *source)
{
    copy->address = source->address;
    copy->asker = source->asker;
    copy->talk.server = source->talk.server;
    copy->is_known = true;
    memcpy(copy->run, source->run, sizeof copy->run);
}

/* ------------------------------------------------------------------------------------------- one exchange */

static enum fl__source_outcome report_unanswered(struct fl__source *source, enum fl__read read)
{
    fl__talk_explain(&source->talk, read, source->asker.timeout);
    source->problem = source->talk.problem;
    return read == FL__READ_END || (read == FL__READ_SILENCE && source->is_known) ? FL__BROKEN : FL__FAILED;
}

/* Sends the talk's draft, and takes `count` replies. The first error among them decides. */
static enum fl__source_outcome exchange(struct fl__source *source, unsigned count)
{
    struct fl__talk *talk = &source->talk;
    const fl_time_us until = fl__now() + source->asker.timeout;
    enum fl__source_outcome outcome = FL__ANSWERED;
    enum fl__read read = fl__talk_flush(talk, until);
    talk->answer.size_max = FL__ANSWER_SIZE_ANY;
    for (; count > 0 && read == FL__READ_WHOLE; count--) {
        read = fl__talk_hear(talk, until);
        if (read == FL__READ_WHOLE && talk->answer.parts[0].kind == '-' && outcome == FL__ANSWERED)
            outcome = fl__source_take_error(source, talk) ? FL__BROKEN : FL__REFUSED;
    }
    return read == FL__READ_WHOLE ? outcome : report_unanswered(source, read);
}

static void write_query(struct fl__draft *draft, const char *command)
{
    struct fl__word words[QUERY_WORDS_MAX];
    size_t count = 0;
    for (; *command != '\0' && count < QUERY_WORDS_MAX; command += *command == ' ') {
        words[count] = (struct fl__word){command, strcspn(command, " ")};
        command += words[count++].size;
    }
    fl__draft_command(draft, words, count);
}

/* --------------------------------------------------------------------------------------------- connecting */

static bool has_value(const char *info, const char *name, const char *beginning)
{
    const char *value = fl__info_field(info, name);
    return value != NULL && strncmp(value, beginning, strlen(beginning)) == 0;
}

static enum fl__source_outcome take_first_info(struct fl__source *source, const char *info)
{
    source->is_fairlead = fl__info_field(info, "fairlead_version") != NULL;
    source->is_master = !source->is_fairlead && has_value(info, "role", "master");
    source->is_part = !source->is_fairlead && has_value(info, "cluster_enabled", "1");
    if (has_value(info, "redis_mode", "sentinel") || has_value(info, "server_mode", "sentinel")) {
        source->advice = "name the master: SENTINEL GET-MASTER-ADDR-BY-NAME shows its address";
        return report(source, FL__FAILED, "it is a Sentinel, which has no keys");
    }
    if (!source->is_fairlead && has_value(info, "loading", "1")) {
        source->advice = "wait until its INFO says loading:0, and run the command again";
        return report(source, FL__FAILED, "it is loading its keys, and may lack keys");
    }
    /* A replica in a Redis Cluster is only asked for the masters. */
    if (!source->is_part && fl__info_field(info, "master_link_status") != NULL &&
        !has_value(info, "master_link_status", "up")) {
        source->advice = "name its master, or wait until its INFO says master_link_status:up";
        return report(source, FL__FAILED,
                      "it is a replica that is not in sync with its master, and may lack keys");
    }
    return FL__ANSWERED;
}

static enum fl__source_outcome identify(struct fl__source *source)
{
    char run[sizeof source->run] = "";
    write_query(&source->talk.draft, "INFO");
    const enum fl__source_outcome outcome = exchange(source, 1);
    if (outcome != FL__ANSWERED)
        return outcome;
    const char *info = fl__text_at(&source->talk.answer, 0), *id = fl__info_field(info, "run_id");
    if (id != NULL)
        snprintf(run, sizeof run, "%.*s", (int)strcspn(id, "\r\n"), id);
    if (!source->is_known) {
        source->is_known = true;
        memcpy(source->run, run, sizeof run);
        return take_first_info(source, info);
    }
    if (strcmp(run, source->run) == 0)
        return FL__ANSWERED;
    source->has_changed = true;
    return report(source, FL__FAILED, "it was restarted, or another server answers at its address");
}

/* Some servers quote the arguments of a command that they do not know. */
static enum fl__source_outcome log_in(struct fl__source *source)
{
    struct fl__word login[3];
    const size_t count = fl__asker_login(&source->asker, login);
    if (count == 0)
        return FL__ANSWERED;
    fl__draft_command(&source->talk.draft, login, count);
    const enum fl__source_outcome outcome = exchange(source, 1);
    if (outcome == FL__REFUSED && source->problem.cause == FL__CAUSE_UNKNOWN_COMMAND)
        fl__problem_of_error(&source->problem, "ERR unknown command AUTH");
    return outcome;
}

static enum fl__source_outcome open_connection(struct fl__source *source)
{
    struct fl__talk *talk = &source->talk;
    char select[24];
    fl__talk_close(talk);
    talk->keys = source->asker.keys;
    talk->interrupts = -1;
    enum fl__source_outcome outcome =
        fl__talk_dial(talk, source->address) ? exchange(source, 0) : report_unanswered(source, FL__READ_END);
    if (outcome != FL__ANSWERED)
        return source->is_known ? outcome : FL__FAILED;
    outcome = log_in(source);
    if (outcome == FL__ANSWERED)
        outcome = identify(source);
    if (outcome != FL__ANSWERED || source->base == 0)
        return outcome;
    snprintf(select, sizeof select, "SELECT %u", source->base);
    write_query(&talk->draft, select);
    return exchange(source, 1);
}

enum fl__source_outcome fl__source_lose(struct fl__source *source)
{
    const fl_time_us now = fl__now();
    fl__talk_hang_up(&source->talk);
    if (source->failures++ == 0)
        source->lost_at = now;
    const fl_time_us pause = (fl_time_us)RETRY_MIN_US * (source->failures - 1) * (source->failures - 1);
    source->retry_at = now + (pause < RETRY_MAX_US ? pause : RETRY_MAX_US);
    const bool is_over = source->is_known ? now - source->lost_at >= FL__SOURCE_PATIENCE_US
                                          : source->failures >= FIRST_ATTEMPTS_MAX;
    return is_over ? FL__FAILED : FL__BROKEN;
}

void fl__source_note_progress(struct fl__source *source)
{
    source->failures = 0;
}

enum fl__source_outcome fl__source_connect(struct fl__source *source)
{
    if (source->talk.is_open)
        return FL__ANSWERED;
    if (fl__now() < source->retry_at)
        return FL__BROKEN;
    const enum fl__source_outcome outcome = open_connection(source);
    source->heard_at = fl__now();
    if (outcome == FL__ANSWERED)
        return outcome;
    fl__talk_hang_up(&source->talk);
    return outcome == FL__BROKEN ? fl__source_lose(source) : FL__FAILED;
}

/* ----------------------------------------------------------------------------------------------- requests */

static enum fl__source_outcome attempt(struct fl__source *source, const struct fl__draft *commands,
                                       unsigned count)
{
    enum fl__source_outcome outcome = fl__source_connect(source);
    if (outcome != FL__ANSWERED)
        return outcome;
    fl__draft_append(&source->talk.draft, commands->bytes, commands->size);
    source->requests++;
    outcome = exchange(source, count);
    return outcome == FL__BROKEN ? fl__source_lose(source) : outcome;
}

enum fl__source_outcome fl__source_request(struct fl__source *source, const struct fl__draft *commands,
                                           unsigned count)
{
    if (commands->failed)
        return report(source, FL__FAILED, FL__NO_MEMORY);
    enum fl__source_outcome outcome = attempt(source, commands, count);
    if (source->asks_once)
        return outcome;
    for (; outcome == FL__BROKEN; outcome = attempt(source, commands, count)) {
        if (fl__now() >= source->retry_at)
            continue;
        if (source->wait == NULL)
            fl__pause(RETRY_MIN_US);
        else if (!source->wait(source->owner))
            return FL__FAILED;
    }
    fl__source_note_progress(source);
    return outcome;
}

static enum fl__source_outcome request_one(struct fl__source *source, struct fl__draft *command)
{
    const enum fl__source_outcome outcome = fl__source_request(source, command, 1);
    fl__draft_release(command);
    return outcome;
}

enum fl__source_outcome fl__source_call(struct fl__source *source, const struct fl__word *words, size_t count)
{
    struct fl__draft draft = {.size = 0};
    fl__draft_command(&draft, words, count);
    return request_one(source, &draft);
}

enum fl__source_outcome fl__source_query(struct fl__source *source, const char *command)
{
    struct fl__draft draft = {.size = 0};
    write_query(&draft, command);
    return request_one(source, &draft);
}
