/* learn_check.c - prints the report about typed logs for a terminal, or one of their histories. */
#include "cli/serve/learn.h"

#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/table.h"
#include "cli/common/text_file.h"
#include "cli/common/value.h"
#include "logcheck/logcheck.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

struct check {
    const struct fl__settings *settings;
    struct fl_logs logs;
    struct fl_logs_output output;
};

static void *allocate(void *context, size_t size)
{
    (void)context;
    return malloc(size);
}

static void release(void *context, void *memory)
{
    (void)context;
    free(memory);
}

static int say_no_memory(void)
{
    fl__say_error(FL__CODE_SYSTEM, "there is not enough memory to check the logs");
    return FL__EXIT_USAGE;
}

/* -------------------------------------------------------------------------------------------------- input */

static bool read_logs(struct check *check)
{
    const char *path = fl__text_file_or_input(fl__settings_text(check->settings, "check"));
    struct fl_scenario_result refusal;
    char *text = fl__text_file_read(FL__CODE_FILE, "logs", path, FL__STRAYS_REFUSED);
    if (text == NULL)
        return false;
    const int error = fl_logs_read(&check->logs, fl_word_of(text), FL_ENGLISH, &refusal);
    free(text);
    if (error == FL_OK)
        return true;
    if (refusal.line > 0)
        fl__say_error(FL__CODE_FILE, "%s, line %u: %s", path, (unsigned)refusal.line, refusal.text);
    else
        fl__say_error(FL__CODE_FILE, "%s: %s", path, refusal.text);
    return false;
}

/* The number of the server with this name; -1 after an error message. */
static int find_server(const struct fl_logs *logs, const char *option, struct fl_word name)
{
    char names[FL_LOGS_SERVERS_MAX * (FL_WORLD_NAME_MAX + 2)] = "";
    for (uint32_t server = 0; server < logs->count; server++) {
        if (fl_word_is(name, logs->rows[server].name))
            return (int)server;
        fl__text_append(names, sizeof names, ", ", "%s", logs->rows[server].name);
    }
    fl__say_error(FL__CODE_USAGE, "--%s names no server of these logs", option);
    fl__say_fact("want", "%s", names);
    return -1;
}

/* ------------------------------------------------------------------------------------------------- report */

static const cJSON *field(const cJSON *object, const char *key)
{
    return fl__json_item(object, key);
}

static void print_text(const cJSON *text, unsigned indent)
{
    fl__print_wrapped(stdout, cJSON_GetStringValue(text), indent, fl__terminal_width());
}

static void print_rows(const struct fl_logs *logs)
{
    unsigned name_width = sizeof "index" - 1, longest = 0, highest = FL_LOGS_ENTRIES_MAX;
    for (const struct fl_log_row *row = logs->rows; row < logs->rows + logs->count; row++) {
        name_width = fl__text_width(row->name) > name_width ? fl__text_width(row->name) : name_width;
        longest = row->last > longest ? row->last : longest;
        for (uint32_t index = 1; index <= row->last; index++)
            highest = row->terms[index] > highest ? row->terms[index] : highest;
    }
    const int width = snprintf(NULL, 0, " %u", highest);
    printf("  index");
    for (unsigned index = 1; index <= longest; index++)
        printf("%*u", width + (index == 1 ? (int)name_width - 5 : 0), index);
    for (const struct fl_log_row *row = logs->rows; row < logs->rows + logs->count; row++) {
        const int padding = (int)(name_width - fl__text_width(row->name));
        printf("\n  %s", row->name);
        for (uint32_t index = 1; index <= row->last; index++)
            printf("%*u", width + (index == 1 ? padding : 0), (unsigned)row->terms[index]);
    }
    printf("\n");
}

/* Prints the sentences about elections and replication from the scenario that leads to the logs. */
static void print_origin(const struct check *check)
{
    char *rest = NULL;
    if (fl_logs_history(&check->logs, (struct fl_history_request){.kind = FL_HISTORY_ORIGIN}, &check->output))
        return;
    const char *previous = "";
    for (char *line = strtok_r(check->output.text, "\n", &rest); line != NULL;
         previous = line, line = strtok_r(NULL, "\n", &rest)) {
        if (strncmp(line, "say ", 4) == 0 && strncmp(previous, "expect leader ", 14) == 0)
            fl__print_wrapped(stdout, line + 4, 4, fl__terminal_width());
        else if (strncmp(line, "say ", 4) == 0 && strstr(previous, " replicate ") != NULL)
            fl__print_wrapped(stdout, line + 4, 6, fl__terminal_width());
    }
}

static void print_repair(const struct check *check, const cJSON *repair)
{
    static const char *const strategies[] = {
        "going back one entry at a time (the paper)", "going back one term at a time (the paper, 5.3)",
        "with one empty probe first (Fairlead)", "if it took part in the election (Fairlead)"};
    const bool has_steps = fl__settings_given(check->settings, "leader");
    const cJSON *follower, *way, *step;
    printf("\nHow does %s repair the other logs?\n",
           check->logs.rows[field(repair, "leader")->valueint].name);
    print_text(field(repair, "text"), 2);
    cJSON_ArrayForEach(follower, field(repair, "followers"))
    {
        const char *const *strategy = strategies;
        print_text(field(follower, "text"), 2);
        cJSON_ArrayForEach(way, field(follower, "ways"))
        {
            const int count = field(way, "round_trips")->valueint;
            printf("    %2d round trip%s %s\n", count, count == 1 ? " " : "s", *strategy++);
            for (step = has_steps ? field(way, "steps")->child : NULL; step != NULL; step = step->next)
                print_text(step, 8);
        }
    }
    if (!has_steps && check->logs.count > 1)
        printf("  For each step, or for another leader, add --leader NAME.\n");
}

static void print_link(const struct check *check)
{
    printf("\nTo play the histories, start `fairlead learn`, and open\n  http://%s/learn#logs=",
           fl__settings_text(check->settings, "web"));
    fl_logs_write(&check->logs, &check->output);
    for (const unsigned char *at = (const unsigned char *)check->output.text; at[1] != '\0'; at++)
        printf(isalnum(*at) || *at == ':' ? "%c" : *at == ' ' ? "+" : "%%%02X", *at);
    printf("\n");
}

static void print_report(const struct check *check, const cJSON *report)
{
    const cJSON *item, *entries = field(report, "entries");
    print_rows(&check->logs);
    printf("\nCan Raft produce these logs?\n");
    print_text(field(field(report, "verdict"), "text"), 2);
    if (entries == NULL)
        return;
    print_origin(check);
    printf("\nWho can be elected?\n");
    cJSON_ArrayForEach(item, field(report, "servers")) print_text(field(field(item, "election"), "text"), 2);
    printf("\nWhich entries can be overwritten?\n");
    print_text(field(entries, "text"), 2);
    cJSON_ArrayForEach(item, field(entries, "unsafe")) print_text(field(item, "text"), 2);
    print_repair(check, field(report, "repair"));
    print_link(check);
}

/* ------------------------------------------------------------------------------------------------ history */

/* `wanted` is "origin", or NAME:INDEX. */
static int print_history(const struct check *check, const char *wanted)
{
    struct fl_history_request request = {.kind = FL_HISTORY_ORIGIN};
    const char *colon = strchr(wanted, ':');
    if (colon != NULL) {
        char *end;
        const int server =
            find_server(&check->logs, "history", (struct fl_word){wanted, (size_t)(colon - wanted)});
        const unsigned long index = strtoul(colon + 1, &end, 10);
        if (server < 0)
            return FL__EXIT_USAGE;
        if (*end != '\0' || index == 0 || index > check->logs.rows[server].last) {
            fl__say_error(FL__CODE_USAGE, "--history names no entry of %s, whose log has %u",
                          check->logs.rows[server].name, (unsigned)check->logs.rows[server].last);
            return FL__EXIT_USAGE;
        }
        request = (struct fl_history_request){FL_HISTORY_OVERWRITE, (uint32_t)server, (uint32_t)index};
    } else if (strcmp(wanted, "origin") != 0) {
        fl__say_error(FL__CODE_USAGE, "--history takes origin, or an entry as NAME:INDEX");
        return FL__EXIT_USAGE;
    }
    int error = fl_logs_history(&check->logs, request, &check->output);
    request.kind = FL_HISTORY_SURVIVE;
    if (error == FL_EINVAL && colon != NULL)
        error = fl_logs_history(&check->logs, request, &check->output);
    if (error == FL_OK)
        fputs(check->output.text, stdout);
    return error == FL_OK ? FL__EXIT_OK : say_no_memory();
}

static int answer(const struct check *check, const cJSON *report)
{
    const cJSON *verdict = field(report, "verdict");
    const char *outcome = cJSON_GetStringValue(field(verdict, "outcome"));
    const char *history =
        fl__settings_given(check->settings, "history") ? fl__settings_text(check->settings, "history") : NULL;
    const int code = strcmp(outcome, "possible") == 0     ? FL__EXIT_OK
                     : strcmp(outcome, "impossible") == 0 ? FL__EXIT_REFUSED
                                                          : FL__EXIT_UNKNOWN;
    if (history != NULL && (code == FL__EXIT_OK || (code == FL__EXIT_UNKNOWN && strchr(history, ':'))))
        return print_history(check, history);
    if (history != NULL)
        fl__print_wrapped(stderr, cJSON_GetStringValue(field(verdict, "text")), 0, fl__terminal_width());
    else if (fl__json_is_wanted(check->settings))
        puts(check->output.text);
    else if (!fl__settings_flag(check->settings, "quiet"))
        print_report(check, report);
    return code;
}

int fl__learn_check(const struct fl__settings *settings)
{
    struct check check = {.settings = settings,
                          .output = {.allocator = {.allocate = allocate, .release = release}}};
    int leader = FL_LOGS_SERVERS_MAX;
    if (fl__settings_given(settings, "history") &&
        (fl__settings_given(settings, "leader") || fl__json_is_wanted(settings))) {
        fl__say_error(FL__CODE_USAGE,
                      "--history prints a scenario file, and takes no --leader and no -o json");
        return FL__EXIT_USAGE;
    }
    if (!read_logs(&check))
        return FL__EXIT_USAGE;
    if (fl__settings_given(settings, "leader"))
        leader = find_server(&check.logs, "leader", fl_word_of(fl__settings_text(settings, "leader")));
    if (leader < 0)
        return FL__EXIT_USAGE;
    check.output.text = malloc(FL_LOGS_OUTPUT_SIZE);
    cJSON *report = NULL;
    if (check.output.text != NULL && fl_logs_report(&check.logs, (uint32_t)leader, &check.output) == FL_OK)
        report = fl__json_parse(check.output.text);
    const int code = report != NULL ? answer(&check, report) : say_no_memory();
    cJSON_Delete(report);
    free(check.output.text);
    return code;
}
