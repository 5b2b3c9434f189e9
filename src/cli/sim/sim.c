/* sim.c - `sim replay`, `sim run` and `sim shrink`: one life at a time.
 *
 * The story is told in columns, a node each, so that who does what is seen at a glance; or as JSON, a line an
 * event, for programs and for the web view. */
#include "cli/sim/sim.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/text_file.h"
#include "cli/common/verb.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { TIME_WIDTH = 11, COLUMN_MIN = 22, NODES_MAX = 16, LINE_USUAL = 2048 };

struct teller {
    bool json, trace, colours;
    unsigned width; /* Of a column. */
};

/* --------------------------------------------------------------------------------------------------- JSON */

static void tell_json(const struct fl_sim_event *event)
{
    char line[LINE_USUAL], *longer = NULL;
    size_t size = fl_sim_event_json(event, line, sizeof line) + 1;
    if (size > sizeof line && (longer = malloc(size)) != NULL)
        (void)fl_sim_event_json(event, longer, size);
    if (size <= sizeof line || longer)
        puts(longer ? longer : line);
    free(longer);
}

/* ------------------------------------------------------------------------------------------------ columns */

static enum fl__colour colour_of(const char *type)
{
    static const struct {
        const char *type;
        enum fl__colour colour;
    } colours[] = {{"leader", FL__GREEN},   {"crashed", FL__RED},      {"broken", FL__RED},
                   {"not-held", FL__RED},   {"truncated", FL__YELLOW}, {"conflict", FL__YELLOW},
                   {"held", FL__DIM},       {"line", FL__BOLD},        {"say", FL__BOLD},
                   {"delivered", FL__DIM},  {"sent", FL__DIM},         {"lost", FL__DIM},
                   {"persisting", FL__DIM}, {"persisted", FL__DIM}};
    for (size_t k = 0; k < sizeof colours / sizeof *colours; k++)
        if (strcmp(colours[k].type, type) == 0)
            return colours[k].colour;
    return FL__PLAIN;
}

/* How many bytes of the text go into one line of so many columns: whole words, if they fit. */
static size_t line_size(const char *text, unsigned width)
{
    size_t size = fl__text_bytes(text, width);
    if (text[size] == '\0')
        return size;
    for (size_t k = size; k > 0; k--)
        if (text[k] == ' ')
            return k;
    return size;
}

static void print_in_column(const struct teller *teller, const char *time, unsigned column,
                            const struct fl_sim_event *event)
{
    const char *text = event->text;
    enum fl__colour colour = colour_of(event->type);
    unsigned width = teller->width - 2;
    for (bool first = true; *text || first; first = false) {
        size_t size = line_size(text, width);
        printf("%-*s%*s%s%.*s%s\n", TIME_WIDTH, first ? time : "", (int)(column * teller->width), "",
               fl__colour(teller->colours, colour), (int)size, text,
               fl__colour(teller->colours, colour == FL__PLAIN ? colour : FL__PLAIN));
        text += size;
        text += *text == ' ';
    }
}

static void tell_column(const struct teller *teller, const struct fl_sim_event *event)
{
    char time[24];
    snprintf(time, sizeof time, "%" PRIu64 ".%06" PRIu64, event->time_us / 1000000, event->time_us % 1000000);
    if (event->node) {
        print_in_column(teller, time, event->node_number, event);
        return;
    }
    enum fl__colour colour = colour_of(event->type);
    bool is_line = strcmp(event->type, "line") == 0;
    printf("%s%s%s%s\n", fl__colour(teller->colours, colour), is_line ? "> " : "", event->text,
           fl__colour(teller->colours, FL__PLAIN));
}

static void tell(void *context, const struct fl_sim_event *event)
{
    const struct teller *teller = context;
    if (event->is_detail && !teller->trace)
        return;
    if (teller->json)
        tell_json(event);
    else
        tell_column(teller, event);
}

/* The nodes' names above their columns. */
static void begin_columns(struct teller *teller, unsigned count, const struct fl__bytes *names)
{
    unsigned width = fl__terminal_width();
    teller->width = width > TIME_WIDTH ? (width - TIME_WIDTH) / count : 0;
    if (teller->width < COLUMN_MIN)
        teller->width = COLUMN_MIN;
    if (teller->json)
        return;
    printf("%s%-*s", fl__colour(teller->colours, FL__BOLD), TIME_WIDTH, "seconds");
    for (unsigned n = 0; n < count; n++) {
        unsigned used;
        const size_t size = fl__text_fit(names[n], teller->width - 2, &used);
        printf("%.*s%*s", (int)size, names[n].data, n + 1 < count ? (int)(teller->width - used) : 0, "");
    }
    printf("%s\n", fl__colour(teller->colours, FL__PLAIN));
}

/* -------------------------------------------------------------------------------------------------- verbs */

static const char *const mode_names[] = {[FL_SIM_ANY] = "any",
                                         [FL_SIM_CORES] = "cores",
                                         [FL_SIM_SERVERS] = "servers",
                                         [FL_SIM_RELEASES] = "releases"};

void fl__sim_options(const struct fl__command_line *call, struct fl_sim_options *options)
{
    fl_sim_options_init(options);
    const char *without = fl__settings_text(&call->settings, "without");
    const char *what = fl__settings_text(&call->settings, "what");
    if (without)
        (void)fl__value_faults(without, &options->without);
    options->lease_drift_percent =
        (uint32_t)fl__settings_number_or(&call->settings, "lease-drift", options->lease_drift_percent);
    options->lasting_faults = fl__settings_flag(&call->settings, "lasting");
    for (size_t mode = 0; mode < sizeof mode_names / sizeof *mode_names; mode++)
        if (strcmp(what, mode_names[mode]) == 0)
            options->mode = (enum fl_sim_mode)mode;
}

void fl__sim_words(const struct fl_sim_options *options, char out[FL__SIM_WORDS_SIZE])
{
    const char *separator = " --without ";
    snprintf(out, FL__SIM_WORDS_SIZE, "%" PRIu64, options->seed);
    if (options->mode != FL_SIM_ANY)
        fl__text_append(out, FL__SIM_WORDS_SIZE, "", " --what %s", mode_names[options->mode]);
    if (options->lasting_faults)
        fl__text_append(out, FL__SIM_WORDS_SIZE, "", " --lasting");
    if (options->lease_drift_percent > 0)
        fl__text_append(out, FL__SIM_WORDS_SIZE, "", " --lease-drift %" PRIu32, options->lease_drift_percent);
    for (uint32_t fault = 0; fault < FL_SIM_FAULTS; fault++) {
        if (!(options->without >> fault & 1))
            continue;
        fl__text_append(out, FL__SIM_WORDS_SIZE, separator, "%s",
                        fl_sim_fault_name((enum fl_sim_fault)fault));
        separator = ",";
    }
}

const char *fl__sim_why_expected(const struct fl_sim_options *options, const struct fl_sim_result *result)
{
    const bool is_stale_read = strcmp(result->rule, "L80") == 0 || strcmp(result->rule, "R17") == 0;
    if (!result->failed || !is_stale_read || options->lease_drift_percent <= 10 ||
        options->without >> FL_SIM_LEASE & 1)
        return NULL;
    return "this stale read is expected: leases assume that clocks differ by at most 10 %, and --lease-drift is higher";
}

static void print_if_expected(const struct fl_sim_options *options, const struct fl_sim_result *result)
{
    const char *why = fl__sim_why_expected(options, result);
    if (why)
        printf("note: %s\n", why);
}

static bool read_seed(const struct fl__command_line *call, struct fl_sim_options *options)
{
    fl__sim_options(call, options);
    if (fl__value_count(call->arguments[0], &options->seed))
        return true;
    fl__say_error(FL__CODE_USAGE, "a seed is a whole number");
    fl__say_fact("given", "%s", call->arguments[0]);
    return false;
}

/* What `sim shrink` left of a life. */
static void read_shrunk(const struct fl__command_line *call, struct fl_sim_options *options)
{
    const char *strikes = fl__settings_text(&call->settings, "strikes");
    if (strikes)
        (void)fl__value_strikes(strikes, &options->strikes);
    options->clients_max = (uint32_t)fl__settings_number_or(&call->settings, "clients", options->clients_max);
    options->events_max = fl__settings_number(&call->settings, "events");
}

static int run_sim_replay(const struct fl__command_line *call)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    char texts[NODES_MAX][16];
    struct fl__bytes names[NODES_MAX];
    struct teller teller = {.json = fl__settings_flag(&call->settings, "json"),
                            .trace = fl__settings_flag(&call->settings, "trace"),
                            .colours = fl__colours(&call->settings)};
    if (!read_seed(call, &options))
        return FL__EXIT_USAGE;
    read_shrunk(call, &options);
    const unsigned count = fl_sim_names(&options, texts);
    for (unsigned n = 0; n < count; n++)
        names[n] = fl__bytes_of(texts[n]);
    begin_columns(&teller, count, names);
    options.tell = tell;
    options.tell_context = &teller;
    fl_sim_run(&options, &result);
    if (teller.json)
        return result.failed ? FL__EXIT_REFUSED : FL__EXIT_OK;
    printf("\n%s\n", result.failed
                         ? result.text
                         : "No invariant was broken. After the faults had healed, a majority converged.");
    print_if_expected(&options, &result);
    if (!result.failed && result.recovery_percent == 0)
        puts("The bounds of recovery do not apply to this run.");
    else if (!result.failed)
        printf("The first write took %.1f election timeouts, and the longest outage %.1f.\n",
               result.whole_recovery_percent / 100.0, result.outage_percent / 100.0);
    printf("%" PRIu64 " events in %" PRIu64 ".%03" PRIu64 " s; hash %016" PRIx64 "\n", result.events,
           result.time_us / 1000000, result.time_us / 1000 % 1000, result.trace_hash);
    return result.failed ? FL__EXIT_REFUSED : FL__EXIT_OK;
}

static int sum_up_play(int error, const struct fl_sim_play_result *result, bool is_quiet)
{
    if (error == FL_OK && result->failures == 0) {
        if (!is_quiet)
            printf("\n%u of %u expectations were met, and no invariant was broken; hash %016" PRIx64 "\n",
                   result->expectations, result->expectations, result->trace_hash);
        return FL__EXIT_OK;
    }
    fl__say_error(error == FL_EINVAL ? FL__CODE_USAGE : FL__CODE_STORY, "line %u: %s", result->line,
                  result->text[0] ? result->text : "the scenario cannot continue");
    if (error == FL_EINVAL)
        fl__say_fact("do",
                     "the format is described in reference/scenarios.md, in docs or share/doc/fairlead");
    else
        fl__say_fact("now", "%u failed, of %u expectations and all invariants", result->failures,
                     result->expectations);
    return error == FL_EINVAL ? FL__EXIT_USAGE : FL__EXIT_REFUSED;
}

/* How many nodes the `nodes` and `learners` lines name, and how they call them. */
static unsigned find_names(const char *script, struct fl__bytes *names)
{
    unsigned count = 0;
    for (const char *line = script; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        bool is_names = strncmp(line, "nodes ", 6) == 0 || strncmp(line, "learners ", 9) == 0;
        const char *word = line + strcspn(line, " \n");
        while (is_names && count < NODES_MAX) {
            word += strspn(word, " ");
            size_t length = strcspn(word, " \n#");
            if (length == 0)
                break;
            names[count++] = (struct fl__bytes){word, length};
            word += length;
        }
    }
    return count;
}

static int run_sim_run(const struct fl__command_line *call)
{
    struct fl__bytes names[NODES_MAX];
    struct fl_sim_options options;
    struct fl_sim_play_result result;
    bool is_quiet = fl__settings_flag(&call->settings, "quiet");
    struct teller teller = {.json = fl__settings_flag(&call->settings, "json"),
                            .trace = fl__settings_flag(&call->settings, "trace"),
                            .colours = fl__colours(&call->settings)};
    const char *path = fl__text_file_or_input(call->arguments[0]);
    char *script = fl__text_file_read(FL__CODE_FILE, "scenario", path, FL__TEXT_UTF8);
    if (!script)
        return FL__EXIT_REFUSED;
    fl_sim_options_init(&options);
    unsigned count = find_names(script, names);
    if (!is_quiet && count > 0) {
        begin_columns(&teller, count, names);
        options.tell = tell;
        options.tell_context = &teller;
    }
    int error = fl_sim_play(script, strlen(script), &options, &result);
    free(script);
    fflush(stdout);
    return sum_up_play(error, &result, is_quiet || teller.json);
}

bool fl__write_file(const char *path, const char *text)
{
    FILE *out = fopen(path, "w");
    bool is_written = out && fputs(text, out) >= 0;
    is_written = (!out || fclose(out) == 0) && is_written;
    return is_written || fl__say_errno(FL__CODE_FILE, "the scenario file %s cannot be written", path);
}

static void print_strikes(const struct fl_sim_strikes *strikes)
{
    const char *separator = " --strikes ";
    for (uint32_t k = 0; k < FL_SIM_STRIKES_MAX; k++) {
        if (!(strikes->bits[k / 64] >> k % 64 & 1))
            continue;
        printf("%s%" PRIu32, separator, k);
        separator = ",";
    }
    if (*separator == ' ')
        printf(" --strikes none");
}

static void print_what_is_left(const struct fl_sim_options *options)
{
    struct fl_sim_options usual;
    fl_sim_options_init(&usual);
    char words[FL__SIM_WORDS_SIZE], program[FL__WORD_SIZE];
    fl__sim_words(options, words);
    fl__program(program);
    printf("%s sim replay %s", program, words);
    if (options->clients_max < usual.clients_max)
        printf(" --clients %" PRIu32, options->clients_max);
    if (options->events_max < usual.events_max)
        printf(" --events %" PRIu64, options->events_max);
    if (options->strikes.is_chosen)
        print_strikes(&options->strikes);
    printf("\n");
}

static int run_sim_shrink(const struct fl__command_line *call)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    char usual[64], word[FL__WORD_SIZE], *script;
    const char *path = fl__settings_text(&call->settings, "out");
    if (!read_seed(call, &options))
        return FL__EXIT_USAGE;
    snprintf(usual, sizeof usual, "seed-%" PRIu64 ".txt", options.seed);
    path = path ? path : usual;
    if (!fl_sim_shrink(&options, &script, &result)) {
        fl__say_error(FL__CODE_STORY, "seed %" PRIu64 " does not fail: there is nothing to shrink",
                      options.seed);
        return FL__EXIT_REFUSED;
    }
    printf("%s\n", result.text);
    print_if_expected(&options, &result);
    print_what_is_left(&options);
    bool is_written = !script || fl__write_file(path, script);
    if (script && is_written)
        printf("%" PRIu64 " events are left: %s sim run %s\n", result.events, call->program,
               fl__shell_word(path, word, sizeof word));
    free(script);
    return is_written ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* -------------------------------------------------------------------------------------------------- verbs */

#define ROW_STORY_JSON                                                                                       \
    {                                                                                                        \
        .name = "json", .kind = FL__FLAG, .help = "one JSON object per line; see reference/events.md"        \
    }

#define ROW_STORY_TRACE                                                                                      \
    {                                                                                                        \
        .name = "trace", .kind = FL__FLAG, .help = "also show every message and write"                       \
    }

static const struct fl__option sim_replay_options[] = {
    ROW_STORY_TRACE,
    ROW_STORY_JSON,
    ROW_WHAT,
    ROW_WITHOUT,
    ROW_LEASE_DRIFT,
    ROW_LASTING,
    {.name = "strikes",
     .kind = FL__STRIKES,
     .value = "N,...",
     .shown = "all",
     .help = "of the instantaneous faults, inject only these (or none)"},
    {.name = "clients",
     .kind = FL__COUNT,
     .min = 1,
     .max = 1000,
     .shown = "chosen by the seed",
     .help = "maximum number of clients, if servers are simulated"},
    {.name = "events",
     .kind = FL__COUNT,
     .initial = "20000",
     .min = 1,
     .max = 1000000000,
     .help = "length of the run; no new faults start in its second half"},
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_sim_replay = {
    .name = "sim replay",
    .arguments = "SEED",
    .summary = "show one simulation run, with a column for each node",
    .options = sim_replay_options,
    .run = run_sim_replay,
    .notes =
        "The same seed gives the same run on every machine. The last line is a hash of everything that happened.",
};

static const struct fl__option sim_run_options[] = {ROW_STORY_TRACE, ROW_STORY_JSON, ROW_NO_COLOR, ROW_QUIET,
                                                    ROWS_LAST};

const struct fl__verb fl__verb_sim_run = {
    .name = "sim run",
    .arguments = "FILE",
    .summary = "run a scenario file, and check its expectations",
    .options = sim_run_options,
    .run = run_sim_run,
    .notes =
        "The file reference/scenarios.md describes scenario files. It is in docs, or in share/doc/fairlead if Fairlead is\n"
        "installed.",
};

static const struct fl__option sim_shrink_options[] = {
    {.name = "out", .kind = FL__PATH, .shown = "seed-SEED.txt", .help = "scenario file to write"},
    ROW_WHAT,
    ROW_WITHOUT,
    ROW_LEASE_DRIFT,
    ROW_LASTING,
    ROWS_LAST,
};

const struct fl__verb fl__verb_sim_shrink = {
    .name = "sim shrink",
    .arguments = "SEED",
    .summary = "minimize a failing simulation run",
    .options = sim_shrink_options,
    .run = run_sim_shrink,
    .notes =
        "Removes everything that the failure does not need. If the run simulated Raft cores, the rest is "
        "written as a scenario file for `fairlead sim run`. If it simulated whole servers, the command shows "
        "how to replay the rest.",
};
