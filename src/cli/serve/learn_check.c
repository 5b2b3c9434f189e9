/* learn_check.c - prints the report about typed logs for a terminal, or one of their histories. */
#include "cli/serve/learn.h"

#include "base/utf8.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/table.h"
#include "cli/common/text_file.h"
#include "cli/common/value.h"
#include "logcheck/logcheck.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#define QUOTE_MAX 36 /* Characters that are shown on each side of a refused place. */

struct check {
    const struct fl__settings *settings;
    struct fl_logs logs;
    struct fl_logs_output output;
};

/* The words around the report's sentences. */
enum phrase {
    INDEX,
    VERDICT,
    FOLLOWERS,
    ELECTION,
    ENTRIES,
    REPAIR,
    TRIP,
    TRIPS,
    WAY,
    STEPS = WAY + 4,
    LINK,
    LINE,
    COLUMN,
    EXAMPLE,
    READING
};
static const char *const phrases[][2] = {
    [INDEX] = {"index", "索引"},
    [VERDICT] = {"Can Raft produce these logs?", "Raft 能产生这些日志吗？"},
    [FOLLOWERS] = {"Can each follower's log occur beside the leader's?",
                   "每个跟随者的日志能与领导者的同时出现吗？"},
    [ELECTION] = {"Who can be elected?", "谁能当选？"},
    [ENTRIES] = {"Which entries can be overwritten?", "哪些条目可能被覆盖？"},
    [REPAIR] = {"How are the followers repaired?", "怎样修复跟随者的日志？"},
    [TRIP] = {"round trip ", "次往返"},
    [TRIPS] = {"round trips", "次往返"},
    [WAY] = {"going back one entry at a time (the paper)", "每次回退一个条目（论文）"},
    {"going back one term at a time (the paper, 5.3)", "每次回退一个任期（论文 5.3 节）"},
    {"with one empty probe first (Fairlead)", "先发一次空的探测（Fairlead）"},
    {"if it took part in the election (Fairlead)", "如果它参加了选举（Fairlead）"},
    [STEPS] = {"For each step, or for another leader, add --leader NAME.",
               "要看每一步，或换一个领导者，请加上 --leader NAME。"},
    [LINK] = {"To play the histories, start `fairlead learn`, and open",
              "要播放这些历史，请运行 `fairlead learn`，然后打开"},
    [LINE] = {"line", "行"},
    [COLUMN] = {"column", "列"},
    [EXAMPLE] = {"Write one row for each server, with the term of each entry. For example:",
                 "请每个节点写一行，依次写出各条目的任期。例如："},
    [READING] = {"If these are the terms, add", "如果任期是下面这些，请加上"},
};

/* By the variables of the locale, in the order of POSIX. */
static enum fl_language find_language(void)
{
    static const char *const names[] = {"LC_ALL", "LC_MESSAGES", "LANG"};
    for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
        const char *locale = getenv(names[k]);
        if (locale != NULL && *locale != '\0')
            return strncmp(locale, "zh", 2) == 0 ? FL_CHINESE : FL_ENGLISH;
    }
    return FL_ENGLISH;
}

static const char *say(const struct check *check, enum phrase phrase)
{
    return phrases[phrase][check->output.language];
}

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

/* Prints a line of the text, and below it a mark at the column. */
static void print_place(const char *text, uint32_t line, unsigned long column)
{
    size_t width = 0;
    for (; line > 1 && *text != '\0'; text++)
        line -= *text == '\n' || (*text == '\r' && text[1] != '\n');
    fputs(column > QUOTE_MAX ? "  ..." : "     ", stderr);
    struct fl__bytes rest = {text, strcspn(text, "\r\n")};
    for (unsigned long at = 1; rest.size > 0 && at <= column + QUOTE_MAX; at++) {
        ucs4_t character;
        const size_t size = (size_t)u8_mbtouc(&character, (const uint8_t *)rest.data, rest.size);
        if (at + QUOTE_MAX > column) {
            /* A blank stands for a control character. */
            const struct fl__bytes shown =
                fl__utf8_size(rest) > 0 ? (struct fl__bytes){rest.data, size} : fl__bytes_of(" ");
            unsigned used;
            (void)fwrite(shown.data, 1, fl__text_fit(shown, UINT_MAX, &used), stderr);
            width += at < column ? used : 0;
        }
        rest = (struct fl__bytes){rest.data + size, rest.size - size};
    }
    fprintf(stderr, "\n     %*s^\n", (int)width, "");
}

static int width_of(const char *name)
{
    return (int)fl__text_width(name);
}

static void print_rows(const struct check *check, const struct fl_logs *logs, FILE *out)
{
    unsigned longest = 0, highest = FL_LOGS_ENTRIES_MAX;
    int name_width = width_of(say(check, INDEX));
    for (const struct fl_log_row *row = logs->rows; row < logs->rows + logs->count; row++) {
        name_width = width_of(row->name) > name_width ? width_of(row->name) : name_width;
        longest = row->last > longest ? row->last : longest;
        for (uint32_t index = 1; index <= row->last; index++)
            highest = row->terms[index] > highest ? row->terms[index] : highest;
    }
    const int width = snprintf(NULL, 0, " %u", highest);
    fprintf(out, "  %s", say(check, INDEX));
    for (unsigned index = 1; index <= longest; index++)
        fprintf(out, "%*u", width + (index == 1 ? name_width - width_of(say(check, INDEX)) : 0), index);
    for (const struct fl_log_row *row = logs->rows; row < logs->rows + logs->count; row++) {
        fprintf(out, "\n  %s", row->name);
        for (uint32_t index = 1; index <= row->last; index++)
            fprintf(out, "%*u", width + (index == 1 ? name_width - width_of(row->name) : 0),
                    (unsigned)row->terms[index]);
    }
    fprintf(out, "\n");
}

/* Shows the logs in each reading that the user can choose. */
static void print_readings(const struct check *check, const char *text)
{
    struct fl_scenario_result refusal;
    struct fl_logs logs;
    for (unsigned field = 1; field <= FL_LOGS_FIELDS_MAX; field++) {
        if (check->logs.readings >> (field - 1) & 1 &&
            fl_logs_read(&logs, fl_word_of(text), field, check->output.language, &refusal) == FL_OK) {
            fprintf(stderr, "\n%s --term-field %u\n", say(check, READING), field);
            print_rows(check, &logs, stderr);
        }
    }
}

static void say_refusal(const struct check *check, const char *path, const char *text,
                        struct fl_scenario_result *refusal)
{
    char *rest = strchr(refusal->text, '\n');
    if (rest == NULL) {
        fl__say_error(FL__CODE_FILE, "%s: %s", path, refusal->text);
        return;
    }
    *rest = '\0';
    const unsigned long column = strtoul(rest + 1, NULL, 10);
    fl__say_error(FL__CODE_FILE, "%s, %s %u, %s %lu: %s", path, say(check, LINE), (unsigned)refusal->line,
                  say(check, COLUMN), column, refusal->text);
    print_place(text, refusal->line, column);
    if (check->logs.readings != 0)
        print_readings(check, text);
    else /* The example is fixed, because a row made from refused text would be a guess. */
        fprintf(stderr, "  %s\n     a: 1 1 2\n     b: 1 1\n", say(check, EXAMPLE));
}

static bool read_logs(struct check *check)
{
    const char *path = fl__text_file_or_input(fl__settings_text(check->settings, "check"));
    struct fl_scenario_result refusal;
    char *text = fl__text_file_read(FL__CODE_FILE, "logs", path, FL__TEXT_UTF8);
    if (text == NULL)
        return false;
    fl__json_decode_in_place(text); /* As web/log_check.js does. Refusals keep their line. */
    const uint32_t term_field = fl__settings_given(check->settings, "term-field")
                                    ? (uint32_t)fl__settings_number(check->settings, "term-field")
                                    : 0;
    const int error =
        fl_logs_read(&check->logs, fl_word_of(text), term_field, check->output.language, &refusal);
    if (error != FL_OK)
        say_refusal(check, path, text, &refusal);
    free(text);
    if (error != FL_OK || !fl__settings_given(check->settings, "servers"))
        return error == FL_OK;
    check->logs.size = (uint32_t)fl__settings_number(check->settings, "servers");
    if (check->logs.size < check->logs.count)
        fl__say_error(FL__CODE_USAGE, "--servers must be at least %u, the number of logs in %s",
                      (unsigned)check->logs.count, path);
    return check->logs.size >= check->logs.count;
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

/* Chinese has no blanks at which to break a line, so the terminal breaks it. */
static void print_sentence(const struct check *check, const char *text, unsigned indent)
{
    fl__print_wrapped(stdout, text, indent,
                      check->output.language == FL_CHINESE ? UINT_MAX : fl__terminal_width());
}

static void print_text(const struct check *check, const cJSON *object, unsigned indent)
{
    print_sentence(check, cJSON_GetStringValue(cJSON_IsString(object) ? object : field(object, "text")),
                   indent);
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
            print_sentence(check, line + 4, 4);
        else if (strncmp(line, "say ", 4) == 0 && strstr(previous, " replicate ") != NULL)
            print_sentence(check, line + 4, 6);
    }
}

static void print_repair(const struct check *check, const cJSON *repair)
{
    const bool has_steps = fl__settings_given(check->settings, "leader");
    const cJSON *follower, *way, *step;
    printf("\n%s\n", say(check, REPAIR));
    print_text(check, repair, 2);
    cJSON_ArrayForEach(follower, field(repair, "followers"))
    {
        enum phrase strategy = WAY;
        print_text(check, follower, 2);
        cJSON_ArrayForEach(way, field(follower, "ways"))
        {
            const int count = field(way, "round_trips")->valueint;
            printf("    %2d %s %s\n", count, say(check, count == 1 ? TRIP : TRIPS), say(check, strategy++));
            for (step = has_steps ? field(way, "steps")->child : NULL; step != NULL; step = step->next)
                print_text(check, step, 8);
        }
    }
    if (!has_steps && check->logs.count > 1)
        printf("  %s\n", say(check, STEPS));
}

static void print_link(const struct check *check, const cJSON *repair)
{
    printf("\n%s\n  http://%s/learn#logs=", say(check, LINK), fl__settings_text(check->settings, "web"));
    fl_logs_write(&check->logs, &check->output);
    for (const unsigned char *at = (const unsigned char *)check->output.text; at[1] != '\0'; at++)
        printf(isalnum(*at) || *at == ':' ? "%c" : *at == ' ' ? "+" : "%%%02X", *at);
    if (fl__settings_given(check->settings, "leader"))
        printf("&leader=%d", field(repair, "leader")->valueint);
    printf("\n");
}

static void print_report(const struct check *check, const cJSON *report)
{
    const cJSON *item, *entries = field(report, "entries"), *notes = field(report, "notes");
    print_rows(check, &check->logs, stdout);
    printf("\n");
    cJSON_ArrayForEach(item, notes) print_text(check, item, 2);
    printf("%s%s\n", cJSON_GetArraySize(notes) > 0 ? "\n" : "", say(check, VERDICT));
    print_text(check, field(report, "verdict"), 2);
    print_origin(check);
    if (cJSON_GetArraySize(field(report, "followers")) > 0)
        printf("\n%s\n", say(check, FOLLOWERS));
    cJSON_ArrayForEach(item, field(report, "followers")) print_text(check, item, 2);
    if (entries != NULL) {
        printf("\n%s\n", say(check, ELECTION));
        cJSON_ArrayForEach(item, field(report, "servers")) print_text(check, field(item, "election"), 2);
        printf("\n%s\n", say(check, ENTRIES));
        print_text(check, entries, 2);
        cJSON_ArrayForEach(item, field(entries, "unsafe")) print_text(check, item, 2);
    }
    if (field(report, "repair") == NULL)
        return;
    print_repair(check, field(report, "repair"));
    print_link(check, field(report, "repair"));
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
    if (error == FL_EINVAL) {
        fl__say_error(FL__CODE_USAGE,
                      "the fate of an entry depends on the logs of all servers; add the others");
        return FL__EXIT_USAGE;
    }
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
                          .output = {{.allocate = allocate, .release = release}, find_language(), NULL}};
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
