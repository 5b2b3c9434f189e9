/* import_check.c - see import_check.h. */
#include "cli/import/import_check.h"

#include <fairlead/server.h>

#include "cli/common/message.h"
#include "cli/common/value.h"
#include "cli/import/import.h"
#include "cli/import/library_check.h"
#include "cli/import/local_store.h"
#include "cli/import/lua_tokens.h"
#include "keyspace/entry/command.h"
#include "keyspace/store/cluster_settings.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* What replicas, Sentinel, resharding, monitoring and client libraries send, with all subcommands. */
#define TOOL_COMMANDS                                                                                        \
    "bgrewriteaof client cluster commandlog debug failover hotkeys migrate pfdebug pfselftest replconf "     \
    "replicaof restore-asking sflush slaveof trimslots xidmprecord"
#define PROCESS_SIZE ((uint64_t)1280 << 20) /* Beside the data: see docs/server/sizing.md. */

/* Adds a name to a list, once. */
static void note(char list[FL__LACKING_SIZE], const char *name)
{
    const size_t size = strlen(name);
    for (const char *at = list; (at = strstr(at, name)) != NULL; at += size) {
        if ((at == list || at[-1] == ' ') && (at[size] == '\0' || at[size] == ','))
            return;
    }
    if (strlen(list) + size + sizeof ", , ..." <= FL__LACKING_SIZE)
        fl__text_append(list, FL__LACKING_SIZE, ", ", "%s", name);
    else if (strstr(list, "...") == NULL)
        fl__text_append(list, FL__LACKING_SIZE, ", ", "...");
}

/* The name may have the form "client|id". NULL: Fairlead lacks the command. */
static const struct fl__command *find_command(const char *name)
{
    const size_t size = strcspn(name, "|");
    const struct fl__bytes args[] = {{name, size}, fl__bytes_of(name + size + (name[size] == '|'))};
    const struct fl__command *command =
        fl__command_look_up(fl_server_commands(), args, 1 + (args[1].size > 0));
    return command != NULL && (args[1].size == 0 || !command->is_container) ? command : NULL;
}

/* Adds a line to the report, once. */
__attribute__((format(printf, 2, 3))) static void remark(struct fl__remarks *remarks, const char *format, ...)
{
    char line[FL__LACKING_SIZE];
    va_list list;
    va_start(list, format);
    vsnprintf(line, sizeof line, format, list);
    va_end(list);
    if (strstr(remarks->text, line) != NULL)
        return;
    if (strlen(remarks->text) + strlen(line) + sizeof "  \n" <= sizeof remarks->text)
        fl__text_append(remarks->text, sizeof remarks->text, "", "  %s\n", line);
    else
        remarks->omitted_count++;
}

/* ---------------------------------------------------------------------------------------------- libraries */

struct library {
    struct fl__remarks *remarks;
    char name[FL__NAME_SHOWN_SIZE], refused[FL__LACKING_SIZE];
};

static void on_refused(void *owner, const char *command)
{
    struct library *library = owner;
    note(library->refused, command);
}

static void on_unchecked(void *owner, uint32_t line, const char *reason)
{
    const struct library *library = owner;
    remark(library->remarks, "unchecked: library %s, line %u: %s", library->name, (unsigned)line, reason);
}

void fl__check_library(struct fl__import *import, struct fl__word name, struct fl__word code)
{
    struct library library = {.remarks = &import->library_remarks};
    fl__show_key(name, 0, library.name);
    fl__library_check((struct fl__bytes){code.text, code.size},
                      &(struct fl__library_findings){on_refused, on_unchecked, &library});
    if (library.refused[0] != '\0')
        fl__text_append(import->lacking_in_libraries, sizeof import->lacking_in_libraries, "; ", "%s: %s",
                        library.name, library.refused);
}

/* ----------------------------------------------------------------------------------------------- a server */

/* The flag `admin` is not enough: MIGRATE and others lack it, and the source may refuse COMMAND INFO. */
static bool is_from_server_or_tool(struct fl__source *source, const char *name)
{
    const struct fl__word words[] = {fl__word_of("COMMAND"), fl__word_of("INFO"), fl__word_of(name)};
    const struct fl__answer *answer = &source->talk.answer;
    if (fl__text_is_among((struct fl__bytes){name, strcspn(name, "|")}, TOOL_COMMANDS) ||
        strcmp(name, "script|show") == 0)
        return true;
    if (fl__source_call(source, words, 3) != FL__ANSWERED)
        return false;
    for (size_t k = 0; k < answer->part_count; k++) {
        if (fl__part_is(answer, k, "admin"))
            return true;
    }
    return false;
}

/* A counter in one line of INFO commandstats; 0: the line has none of this name. */
static uint64_t read_counter(const char *line, const char *name)
{
    const char *found = memmem(line, strcspn(line, "\n"), name, strlen(name));
    return found != NULL ? strtoull(found + strlen(name), NULL, 10) : 0;
}

static void check_commands(struct fl__import *import, struct fl__source *source)
{
    const bool is_answered = fl__source_query(source, "INFO commandstats") == FL__ANSWERED;
    char *info = is_answered ? strdup(fl__text_at(&source->talk.answer, 0)) : NULL;
    char name[FL__NAME_SHOWN_SIZE];
    if (info == NULL || strstr(info, "cmdstat_") == NULL)
        remark(&import->server_remarks, "unchecked: the commands of %s, which gives no INFO commandstats",
               source->address);
    for (const char *at = info; at != NULL && (at = strstr(at, "cmdstat_")) != NULL;) {
        at += strlen("cmdstat_");
        if (read_counter(at, ":calls=") <= read_counter(at, ",failed_calls="))
            continue;
        fl__show_key((struct fl__word){at, strcspn(at, ":")}, 0, name);
        if (fl__text_is_among(fl__bytes_of(name), "eval evalsha eval_ro evalsha_ro"))
            remark(&import->server_remarks,
                   "unchecked: the scripts of EVAL and EVALSHA, which the source cannot list");
        if (find_command(name) == NULL && !is_from_server_or_tool(source, name))
            note(import->lacking_commands, name);
    }
    free(info);
}

static void check_eviction(struct fl__remarks *remarks, struct fl__source *source)
{
    char name[FL__NAME_SHOWN_SIZE];
    const char *field = fl__source_query(source, "INFO memory") == FL__ANSWERED
                            ? fl__info_field(fl__text_at(&source->talk.answer, 0), "maxmemory_policy")
                            : NULL;
    if (field == NULL) {
        remark(remarks, "unchecked: maxmemory-policy, which the source's INFO lacks");
        return;
    }
    fl__show_key((struct fl__word){field, strcspn(field, "\r\n")}, 0, name);
    uint32_t policy = FL__NOEVICTION;
    while (policy <= FL__ALLKEYS_RANDOM && strcmp(name, fl__policy_name(policy)) != 0)
        policy++;
    if (policy != FL__NOEVICTION)
        remark(remarks,
               "not copied: maxmemory-policy %s%s in the cluster, or it refuses writes when it is full", name,
               policy <= FL__ALLKEYS_RANDOM ? "; set it" : ", which Fairlead lacks; set another policy");
}

static void check_events(struct fl__remarks *remarks, struct fl__source *source)
{
    char classes[FL__NAME_SHOWN_SIZE];
    const struct fl__answer *answer = &source->talk.answer;
    if (fl__source_query(source, "CONFIG GET notify-keyspace-events") != FL__ANSWERED ||
        answer->part_count != 3) {
        remark(remarks, "unchecked: notify-keyspace-events, because the source does not allow CONFIG GET");
    } else if (strpbrk(fl__text_at(answer, 2), "KE") != NULL) {
        fl__show_key(fl__word_of(fl__text_at(answer, 2)), 0, classes);
        remark(remarks,
               "not copied: notify-keyspace-events %s; set it in the cluster if applications use the events",
               classes);
    }
}

void fl__check_server(struct fl__import *import, struct fl__source *source)
{
    check_commands(import, source);
    check_eviction(&import->server_remarks, source);
    check_events(&import->server_remarks, source);
}

/* --------------------------------------------------------------------------------------------- the report */

bool fl__check_say_lacking(const struct fl__import *import)
{
    const bool has_commands = import->lacking_commands[0] != '\0',
               has_names = import->lacking_in_libraries[0] != '\0';
    if (!has_commands && !has_names)
        return false;
    fl__say_error(FL__CODE_NOT_COPIED, "the source uses what Fairlead lacks");
    if (has_commands)
        fl__say_fact("now", "commands that it has run: %s", import->lacking_commands);
    if (has_names)
        fl__say_fact(has_commands ? "" : "now", "commands that its functions cannot call here: %s",
                     import->lacking_in_libraries);
    fl__say_fact(
        "do",
        "change the code that uses these before you move; docs/server/redis.md lists what is supported");
    if (has_commands)
        fl__say_fact("or",
                     "if no application sends them: CONFIG RESETSTAT on the source, and check again later");
    return true;
}

void fl__check_say_memory(const struct fl__import *import)
{
    const uint64_t size = import->to.checked_size + fl__local_store_memory(import->to.local);
    printf("  they take about %s of maxmemory on each node; give each node at least %s of memory\n",
           FL__SIZE_TEXT(size), FL__SIZE_TEXT(PROCESS_SIZE + size + size / 4));
}

static void say_remarks(const struct fl__remarks *remarks)
{
    fputs(remarks->text, stdout);
    if (remarks->omitted_count > 0)
        printf("  and %s more such findings\n", FL__COUNT_TEXT(remarks->omitted_count));
}

void fl__check_say_remarks(const struct fl__import *import)
{
    if (!import->sheet.is_check || import->is_quiet)
        return;
    if (import->server_count == 0)
        printf("  unchecked: commands, scripts of EVAL and settings; check the running server too\n");
    say_remarks(&import->server_remarks);
    say_remarks(&import->library_remarks);
    fflush(stdout);
}
