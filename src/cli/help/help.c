/* help.c - help, written from the tables of verbs and options; and the two verbs that only print. */
#include "cli/help/help.h"

#include "cli/common/advice.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"

#include <string.h>

#define HELP_COLUMN 27    /* Where an option is explained. */
#define HELP_WIDTH 104    /* Wider lines are hard to read. */
#define DEFAULT_COLUMN 34 /* Behind that one, of defaults. */

const struct fl__exit_text fl__exit_texts[] = {
    {FL__EXIT_OK, "ok", "The command succeeded, or the cluster is healthy."},
    {FL__EXIT_REFUSED, "refused", "The command was not executed. The message gives the cause."},
    {FL__EXIT_USAGE, "usage", "The command line or a setting was wrong. Nothing was done."},
    {FL__EXIT_NO_QUORUM, "no quorum", "The cluster has no majority or no leader, or was not ready in time."},
    {FL__EXIT_UNREACHABLE, "unreachable", "No node answers."},
    {FL__EXIT_DEGRADED, "degraded", "The cluster works, but not all of its voters are up."},
    {FL__EXIT_UNKNOWN, "outcome unknown",
     "The command may or may not have been executed. Check before you repeat it."},
    {FL__EXIT_COMPACTED, "compacted", "A feed no longer has the changes that `fairlead watch` was to print."},
    {.word = NULL},
};

static unsigned help_width(void)
{
    unsigned width = fl__terminal_width();
    return width < HELP_WIDTH ? width : HELP_WIDTH;
}

/* Paragraphs, with an empty line between them; where a line ends within one does not matter. */
static void print_paragraphs(const char *notes, FILE *out)
{
    char paragraph[2048], advice[FL__ADVICE_SIZE];
    const char *text = fl__advice(notes, advice, sizeof advice);
    while (*text != '\0') {
        const char *end = strstr(text, "\n\n");
        size_t size = end == NULL ? strlen(text) : (size_t)(end - text);
        snprintf(paragraph, sizeof paragraph, "%.*s", (int)size, text);
        for (char *c = paragraph; *c != '\0'; c++)
            *c = (char)(*c == '\n' ? ' ' : *c);
        fl__print_wrapped(out, paragraph, 0, help_width());
        text += size;
        text += strspn(text, "\n");
        fputs(*text != '\0' ? "\n" : "", out);
    }
}

/* "Exit: 0 ok, 1 refused, ..." */
static void print_exits(FILE *out)
{
    char line[256] = "";
    for (const struct fl__exit_text *row = fl__exit_texts; row->word != NULL; row++)
        fl__text_append(line, sizeof line, ", ", "%s%d %s", row == fl__exit_texts ? "Exit: " : "",
                        (int)row->code, row->word);
    print_paragraphs(line, out);
}

static void print_verb(const struct fl__verb *verb, FILE *out)
{
    char left[40];
    snprintf(left, sizeof left, "%s %s", verb->name, verb->arguments);
    if (strlen(left) > 25)
        fprintf(out, "  %s\n%28s", left, "");
    else
        fprintf(out, "  %-25s ", left);
    fl__print_hanging(out, verb->summary, 28, help_width());
    fputc('\n', out);
}

void fl__help_verbs(FILE *out)
{
    fputs(
        "fairlead - a replicated server for Redis clients, built on Raft\n\nUsage: fairlead COMMAND [options]\n\n",
        out);
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb)) {
        if (verb->summary == NULL)
            continue;
        if (fl__verb_section(verb) != NULL)
            fprintf(out, "%s\n", fl__verb_section(verb));
        print_verb(verb, out);
    }
    fputc('\n', out);
    print_paragraphs("The options of a command: fairlead COMMAND --help", out);
    print_exits(out);
}

void fl__help_group(const char *first, FILE *out)
{
    char line[128];
    fprintf(out, "Usage: fairlead %s COMMAND [options]\n\n", first);
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb))
        if (fl__verb_is_of_group(verb, first))
            print_verb(verb, out);
    snprintf(line, sizeof line, "The options of a command: fairlead %s COMMAND --help", first);
    fputc('\n', out);
    print_paragraphs(line, out);
}

/* "  --dir PATH               data directory                        [./fairlead-data]" */
static void help_option(const struct fl__option *option, FILE *out)
{
    char left[64], letter[8] = "";
    const char *value = fl__option_value(option);
    const char *initial = option->shown != NULL ? option->shown : option->initial;
    if (option->letter != 0)
        snprintf(letter, sizeof letter, "-%c, ", option->letter);
    snprintf(left, sizeof left, "%s--%s%s%s", letter, option->name, value[0] == '\0' ? "" : " ", value);
    if (strlen(left) > HELP_COLUMN - 3)
        fprintf(out, "  %s\n%*s", left, HELP_COLUMN, "");
    else
        fprintf(out, "  %-*s ", HELP_COLUMN - 3, left);
    fl__print_hanging(out, option->help, HELP_COLUMN, help_width());
    size_t size = strlen(option->help), at = size < DEFAULT_COLUMN ? DEFAULT_COLUMN : size;
    if (initial != NULL && HELP_COLUMN + at + strlen(initial) + 3 > help_width())
        fprintf(out, "\n%*s[%s]", HELP_COLUMN, "", initial);
    else if (initial != NULL)
        fprintf(out, "%*s[%s]", (int)(at - size) + 1, "", initial);
    fputc('\n', out);
}

void fl__help_verb(const struct fl__verb *verb, FILE *out)
{
    fprintf(out, "Usage: fairlead %s%s%s%s%s", verb->name, verb->verbatim ? " [options]" : "",
            verb->arguments[0] == '\0' ? "" : " ", verb->arguments, verb->verbatim ? "" : " [options]");
    if (verb->rest != NULL)
        fprintf(out, " [-- %s]", verb->rest);
    fprintf(out, "\n\n");
    if (verb->notes != NULL) {
        print_paragraphs(verb->notes, out);
        fputc('\n', out);
    }
    for (const struct fl__option *option = verb->options; option->name != NULL; option++) {
        if (option->section != NULL)
            fprintf(out, "%s\n", option->section);
        else if (option == verb->options)
            fprintf(out, "Options\n");
        help_option(option, out);
    }
    if (verb->options == fl__options_serve) {
        fputc('\n', out);
        print_paragraphs(
            "You can also give each option as a line in the file of --config (listen = 0.0.0.0:7600) or as "
            "an environment variable (FAIRLEAD_LISTEN). The command line overrides the environment, and the "
            "environment overrides the file. A number without a unit means milliseconds for MS, and bytes "
            "for SIZE.",
            out);
    }
}

/* Whether some verb of two words begins with this one. */
static bool is_group(const char *first)
{
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb))
        if (fl__verb_is_of_group(verb, first))
            return true;
    return false;
}

static void say_group(const char *first)
{
    const char *label = "do";
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb)) {
        if (!fl__verb_is_of_group(verb, first))
            continue;
        fl__say_fact(label, "fairlead %s", verb->name);
        label = "";
    }
}

int fl__refuse_verb(const char *first, const char *second)
{
    const char *words[256];
    char given[80];
    unsigned count = 0;
    bool has_second = is_group(first) && second != NULL && second[0] != '-';
    if (is_group(first) && second != NULL && (strcmp(second, "--help") == 0 || strcmp(second, "-h") == 0)) {
        fl__help_group(first, stdout);
        return FL__EXIT_OK;
    }
    if (is_group(first) && !has_second) {
        fl__say_error(FL__CODE_USAGE, "`fairlead %s` needs a subcommand", first);
        say_group(first);
        return FL__EXIT_USAGE;
    }
    snprintf(given, sizeof given, "%s%s%s", first, has_second ? " " : "", has_second ? second : "");
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb)) {
        fl_assert(count + 1 < sizeof words / sizeof words[0]);
        if (verb->summary != NULL)
            words[count++] = verb->name;
    }
    words[count] = NULL;
    const char *near = fl__value_nearest(given, words);
    fl__say_error(FL__CODE_USAGE, "there is no command \"%s\"", given);
    if (near != NULL) {
        fl__say_fact("do", "perhaps you meant: fairlead %s", near);
        fl__say_fact("", "all commands: fairlead help");
    } else if (has_second) {
        say_group(first);
    } else {
        fl__say_fact("do", "fairlead help");
    }
    return FL__EXIT_USAGE;
}

static int run_help(const struct fl__command_line *call)
{
    if (call->argument_count == 0) {
        fl__help_verbs(stdout);
        return FL__EXIT_OK;
    }
    unsigned used;
    const struct fl__verb *verb = fl__verb_of(call->argument_count, call->arguments, &used);
    if (verb != NULL && used < call->argument_count) {
        fl__say_error(FL__CODE_USAGE, "there is no command \"%s %s\"", verb->name, call->arguments[used]);
        fl__say_fact("do", "fairlead help %s", verb->name);
        return FL__EXIT_USAGE;
    }
    if (verb == NULL)
        return fl__refuse_verb(call->arguments[0], call->argument_count > 1 ? call->arguments[1] : "--help");
    fl__help_verb(verb, stdout);
    return FL__EXIT_OK;
}

static int run_version(const struct fl__command_line *call)
{
    (void)call;
    printf("fairlead %s\n", FL_VERSION_STRING);
    return FL__EXIT_OK;
}

static const struct fl__option verb_options[] = {ROWS_LAST};

const struct fl__verb fl__verb_version = {
    .name = "version",
    .arguments = "",
    .summary = "print the version",
    .options = verb_options,
    .run = run_version,
};

const struct fl__verb fl__verb_help = {
    .name = "help",
    .arguments = "[COMMAND]",
    .arguments_max = 2,
    .summary = "print this list, or the options of one command",
    .options = verb_options,
    .run = run_help,
};
