/* learn.c - `learn`: the web page as a playground, without a node, until Ctrl-C. */
#include "cli/serve/learn.h"

#include "base/json.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "logcheck/logcheck.h"

#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ADDRESS_SIZE 256
#define NAME_SIZE 64
#define NAMES_SIZE 2048

/* What can stand behind the # of a link, as two lists. */
struct names {
    const char *separator;
    const char *wanted;    /* A name, or the number of a lesson. May be NULL. */
    char found[NAME_SIZE]; /* The name that `wanted` stands for; empty if there is none. */
    char lessons[NAMES_SIZE], scenarios[NAMES_SIZE];
};

static void add_name(struct names *names, char list[NAMES_SIZE], const char *name)
{
    const size_t used = strlen(list);
    snprintf(list + used, NAMES_SIZE - used, "%s%s", used > 0 ? names->separator : "", name);
    if (names->wanted != NULL && strcmp(name, names->wanted) == 0)
        snprintf(names->found, sizeof names->found, "%s", name);
}

/* A lesson's title begins with its number, as in "4. Repairing inconsistent logs". */
static bool has_number(const cJSON *lesson, const char *number)
{
    const char *title = cJSON_GetStringValue(fl__json_item(fl__json_item(lesson, "title"), "en"));
    const size_t length = number != NULL ? strspn(number, "0123456789") : 0;
    return title != NULL && length > 0 && number[length] == '\0' && strncmp(title, number, length) == 0 &&
           title[length] == '.';
}

static void add_index(struct names *names, char list[NAMES_SIZE], const char *path, const char *key)
{
    size_t size;
    const char *text = fl_web_file(path, &size);
    cJSON *index = fl__json_parse_bytes(text, size);
    const cJSON *one;
    cJSON_ArrayForEach(one, index)
    {
        char *name = cJSON_GetStringValue(fl__json_item(one, key));
        if (name == NULL)
            continue;
        add_name(names, list, strtok(name, "."));
        if (has_number(one, names->wanted))
            snprintf(names->found, sizeof names->found, "%s", name);
    }
    cJSON_Delete(index);
}

static void read_names(struct names *names)
{
    add_index(names, names->lessons, "web/learn/index.json", "id");
    add_name(names, names->lessons, "own-logs"); /* The screen for logs that the reader types. */
    add_index(names, names->scenarios, "web/scenarios/index.json", "file");
}

void fl__learn_print_names(void)
{
    struct names names = {.separator = " "};
    read_names(&names);
    printf("%s %s ", names.lessons, names.scenarios);
}

static bool find_lesson(const char *lesson, char name[NAME_SIZE])
{
    struct names names = {.separator = ", ", .wanted = lesson};
    read_names(&names);
    memcpy(name, names.found, NAME_SIZE);
    if (lesson == NULL || name[0] != '\0')
        return true;
    fl__say_error(FL__CODE_USAGE, "there is no lesson or scenario \"%s\"", lesson);
    fl__say_fact("want", "%s, or a lesson's number", names.lessons);
    fl__say_fact("more", "%s", names.scenarios);
    return false;
}

/* Where somebody sits in front of it. What the browser says is of no use here. */
static void open_browser(const char *address)
{
    const char *words[] = {"xdg-open", address, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    pid_t browser;
    if (!isatty(STDOUT_FILENO) || (getenv("DISPLAY") == NULL && getenv("WAYLAND_DISPLAY") == NULL))
        return;
    sigemptyset(&none);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", 1 /* O_WRONLY */, 0);
    posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setpgroup(&attributes, 0); /* Ctrl-C is not for it. */
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
    (void)posix_spawnp(&browser, words[0], &files, &attributes, (char *const *)(uintptr_t)words, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
}

static int say_failed(const struct fl_error_report *report)
{
    if (fl__say_report(FL__CODE_PAGE, report->text))
        return FL__EXIT_REFUSED;
    if (report->error == FL_EINVAL)
        fl__say_fact("do", "install clang and lld, and build again (tools/packages lists what is needed)");
    else
        fl__say_fact("do", "choose another port: fairlead learn --web 127.0.0.1:PORT");
    return FL__EXIT_REFUSED;
}

static int run_export(const struct fl__command_line *call)
{
    if (call->argument_count > 0 || fl__settings_given(&call->settings, "web"))
        return fl__say_usage("--export takes no LESSON and no --web: it writes all lessons as files",
                             "fairlead learn --export DIR");
    return fl__learn_export(fl__settings_text(&call->settings, "export"),
                            fl__settings_flag(&call->settings, "quiet"));
}

static int run_check(const struct fl__command_line *call)
{
    const struct fl__settings *settings = &call->settings;
    if (fl__settings_given(settings, "check") && call->argument_count == 0 &&
        !fl__settings_given(settings, "export"))
        return fl__learn_check(settings);
    return fl__say_usage(
        fl__settings_given(settings, "check")
            ? "--check takes one file, and no LESSON and no --export"
            : "--servers, --term-field, --leader, --history and --output are options of --check",
        "fairlead learn --check FILE");
}

static int run_learn(const struct fl__command_line *call)
{
    const struct fl_web_options options = {.address = fl__settings_text(&call->settings, "web"),
                                           .version = FL_VERSION_STRING};
    const char *lesson = call->argument_count > 0 ? call->arguments[0] : NULL;
    struct fl_error_report report;
    struct fl_web *web;
    char address[ADDRESS_SIZE], name[NAME_SIZE];
    sigset_t signals;
    int number;
    if (fl__settings_given(&call->settings, "check") || fl__settings_given(&call->settings, "leader") ||
        fl__settings_given(&call->settings, "history") || fl__settings_given(&call->settings, "output") ||
        fl__settings_given(&call->settings, "servers") || fl__settings_given(&call->settings, "term-field"))
        return run_check(call);
    if (fl__settings_given(&call->settings, "export"))
        return run_export(call);
    if (!find_lesson(lesson, name))
        return FL__EXIT_USAGE;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, NULL); /* For the page's thread as well. */
    if (fl_web_start(&web, NULL, &options, &report) != FL_OK)
        return say_failed(&report);
    snprintf(address, sizeof address, "http://%s/learn%s%s", options.address, lesson != NULL ? "#" : "",
             name);
    if (!fl__settings_flag(&call->settings, "quiet"))
        printf("  learn  %s\n  end    Ctrl-C\n", address);
    fflush(stdout);
    if (!fl__settings_flag(&call->settings, "no-open"))
        open_browser(address);
    while (sigwait(&signals, &number) != 0)
        continue;
    fl_web_stop(web);
    return FL__EXIT_OK;
}

static const struct fl__option learn_options[] = {
    {.name = "web", .kind = FL__ADDRESS, .initial = "127.0.0.1:7609", .help = "address of the web page"},
    {.name = "no-open", .kind = FL__FLAG, .help = "do not open a browser"},
    {.name = "export",
     .kind = FL__PATH,
     .value = "DIR",
     .help = "write the page as static files for any web server"},
    ROW_QUIET,
    ROW_HELP,
    {.section = "Your own logs",
     .name = "check",
     .kind = FL__PATH,
     .help = "check the logs in FILE (- for standard input): one row of terms for each server, such as "
             "\"a: 1 1 4\""},
    {.name = "servers",
     .kind = FL__COUNT,
     .value = "N",
     .min = 1,
     .max = FL_LOGS_CLUSTER_MAX,
     .help = "the size of the cluster, if the file has the logs of only some servers"},
    {.name = "term-field",
     .kind = FL__COUNT,
     .value = "N",
     .min = 1,
     .max = FL_LOGS_FIELDS_MAX,
     .help = "which field of an entry such as (3,2) is its term, if the file has several readings"},
    {.name = "leader",
     .kind = FL__PATH,
     .value = "NAME",
     .help = "check each follower beside this server, and show each step of its repair"},
    {.name = "history",
     .kind = FL__PATH,
     .value = "WHICH",
     .help = "print a scenario file instead: origin leads to the logs; NAME:INDEX overwrites that entry, or "
             "shows why it is safe"},
    ROW_JSON,
    OPTIONS_END,
};

const struct fl__verb fl__verb_learn = {
    .name = "learn",
    .arguments = "[LESSON]",
    .arguments_max = 1,
    .summary = "see Raft in the browser: elections, partitions, Figures 7 and 8",
    .options = learn_options,
    .run = run_learn,
    .notes =
        "Serves a page on which you can watch Raft, break it, and step backwards. On a desktop it also opens "
        "the browser. The page runs the same Raft code as this program. It needs no cluster, and changes "
        "none. LESSON is the lesson or the scenario to begin with, such as 4 or figure-7. Ctrl-C stops the "
        "server. With --export it serves nothing, and writes the page into DIR, where it replaces only the "
        "files of an earlier export. With --check it says whether Raft can produce some logs, who can be "
        "elected, which entries can be overwritten, and how a leader repairs them. The exit code is then 1 "
        "if Raft cannot produce them, 2 if the file is refused, and 6 if the search gave up.",
};
