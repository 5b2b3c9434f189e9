/* bench.c - `bench`: a load test.
 *
 * Finds out whom to ask, fills the key space if there will be reads, measures, removes the keys, and tells.
 * What people are told meanwhile goes to stderr: on a terminal a line that is written over each second,
 * elsewhere one every ten seconds. */
#include "cli/bench/bench.h"

#include "cli/bench/bench_wire.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/progress.h"
#include "cli/query/survey.h"

#include <stdlib.h>
#include <string.h>

#define FILL_TIME (60 * 1000000ull)
#define MEMORY_MAX (1ull << 30)

struct bench {
    const struct fl__settings *settings;
    struct fl__plan plan;
    struct fl__bench *load;
    bool quiet;
    struct fl__progress progress;
};

/* ------------------------------------------------------------------------------------------ while it runs */

static void on_tick(void *context, struct fl__bench *load)
{
    struct bench *bench = context;
    char line[160];
    if (bench->quiet || load->phase != FL__PHASE_MEASURE || !fl__progress_is_due(&bench->progress, SECOND))
        return;
    fl__bench_progress(load, (double)(fl__now() - bench->progress.shown_at) / 1e6, line, sizeof line);
    fl__progress_print(&bench->progress, NULL, line);
    memset(&load->interval, 0, sizeof load->interval);
}

static void on_change(void *context, struct fl__bench *load)
{
    struct bench *bench = context;
    double at = (double)(load->now - load->begin) / 1e9;
    if (bench->quiet || load->phase != FL__PHASE_MEASURE)
        return;
    fl__progress_end(&bench->progress);
    if (load->scouts)
        fprintf(stderr, "%7.1f s  %s: %s; looking for the leader\n", at, load->leader, load->lost_word);
    else
        fprintf(stderr, "%7.1f s  %s leads, found after %.2f s\n", at, load->leader,
                (double)(load->now - load->lost_at) / 1e9);
}

/* ---------------------------------------------------------------------------------------------- beginning */

static enum fl__to target_of(const char *word)
{
    return word[0] == 'l' ? FL__TO_LEADER : word[0] == 'a' ? FL__TO_ALL : FL__TO_NODE;
}

static bool read_plan(struct fl__plan *plan, const struct fl__settings *settings)
{
    *plan = (struct fl__plan){
        .clients = (unsigned)fl__settings_number(settings, "clients"),
        .depth = (unsigned)fl__settings_number(settings, "depth"),
        .writes = (unsigned)fl__settings_number(settings, "writes"),
        .size = (size_t)fl__settings_number(settings, "size"),
        .keys = fl__settings_number(settings, "keys"),
        .duration = fl__settings_number(settings, "for"),
        .count = UINT64_MAX,
        .counters = fl__settings_flag(settings, "incr"),
        .keep = fl__settings_flag(settings, "keep"),
        .to = target_of(fl__settings_text(settings, "to")),
    };
    plan->rate = fl__settings_number_or(settings, "rate", plan->rate);
    if (fl__settings_text(settings, "count") != NULL) {
        plan->count = fl__settings_number(settings, "count");
        if (!fl__settings_given(settings, "for"))
            plan->duration = 365 * 86400 * 1000000ull;
    }
    if (plan->clients * (plan->depth + 16) * (plan->size + 128) <= MEMORY_MAX)
        return true;
    fl__say_error(FL__CODE_CONTRADICTION,
                  "--clients x --depth x --size would need more than 1 GiB of memory");
    fl__say_fact("do", "lower one of them");
    return false;
}

/* Whether one of the targets answers, and none refuses the login. */
static int try_targets(const struct fl__bench *load)
{
    struct fl__ask asks[FL_MEMBERS_MAX] = {{.words = {NULL}}};
    int code = FL__EXIT_UNREACHABLE;
    unsigned which = 0;
    for (unsigned i = 0; i < load->target_count; i++) {
        memcpy(asks[i].address, load->targets[i], sizeof asks[i].address);
        asks[i].words[0] = "PING";
    }
    fl__ask_all(&load->asker, asks, load->target_count);
    for (unsigned i = 0; i < load->target_count && code != FL__EXIT_REFUSED; i++) {
        if (asks[i].answered)
            code = asks[i].problem.cause != FL__CAUSE_NONE && !fl__problem_may_pass(&asks[i].problem)
                       ? FL__EXIT_REFUSED
                       : FL__EXIT_OK;
        which = code == FL__EXIT_REFUSED ? i : which;
    }
    if (code != FL__EXIT_OK) {
        bool refused = code == FL__EXIT_REFUSED;
        fl__say_error(refused ? FL__CODE_NODE_REFUSED : FL__CODE_UNREACHABLE, "%s",
                      refused ? "the node refuses the login" : "no node answers");
        fl__say_fact("now", "%s: %s", asks[which].address, asks[which].problem.text);
        fl__say_fact("do", refused ? "--password-file FILE" : "name a running node: --node HOST:PORT");
    }
    fl__ask_release(asks, load->target_count);
    return code;
}

/* With --to node nobody is asked who leads: any server of the Redis protocol will do. */
static int take_targets(struct fl__bench *load, const struct fl__settings *settings)
{
    const char *list = fl__settings_text(settings, "node");
    for (list = list == NULL ? FL__DEFAULT_ADDRESS : list;
         *list != '\0' && load->target_count < FL_MEMBERS_MAX;) {
        size_t size = strcspn(list, ",");
        snprintf(load->targets[load->target_count++], FL_ADDRESS_MAX, "%.*s", (int)size, list);
        list += size + (list[size] == ',');
    }
    return try_targets(load);
}

static int find_targets(struct fl__bench *load, const struct fl__settings *settings)
{
    struct fl__survey *survey = load->survey;
    if (load->plan->to == FL__TO_NODE)
        return take_targets(load, settings);
    load->asker.is_direct = true;
    load->asker.deadline = fl__asker_until(&load->asker);
    const int code = fl__survey_reach(survey, &load->asker, settings);
    if (code != FL__EXIT_OK)
        return code;
    (void)fl__survey_await_leader(survey, &load->asker);
    load->asker.deadline = 0;
    if (!fl__bench_aim(load))
        return fl__survey_say_no_leader(survey);
    if (load->plan->to == FL__TO_ALL)
        load->target_count = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (view->address[0] == '\0')
            continue;
        memcpy(load->nodes[load->node_count++], view->address, FL_ADDRESS_MAX);
        /* A node that is down may come back. One that runs out of reach from here stays so. */
        if (load->plan->to == FL__TO_ALL && (view->answers || !view->is_up))
            memcpy(load->targets[load->target_count++], view->address, FL_ADDRESS_MAX);
    }
    return FL__EXIT_OK;
}

static void say_plan(const struct bench *bench)
{
    const struct fl__bench *load = bench->load;
    const struct fl__plan *plan = &bench->plan;
    char depth[48] = "", much[64];
    if (bench->quiet)
        return;
    if (plan->depth > 1)
        snprintf(depth, sizeof depth, ", %u commands in flight each", plan->depth);
    if (plan->writes == 0 || plan->writes == 100)
        snprintf(much, sizeof much, "%s", plan->writes == 0 ? "GET" : plan->counters ? "INCR" : "SET");
    else
        snprintf(much, sizeof much, "%u %% %s, %u %% GET", plan->writes, plan->counters ? "INCR" : "SET",
                 100 - plan->writes);
    fprintf(stderr, "%u client%s to ", plan->clients, plan->clients == 1 ? "" : "s");
    if (plan->to == FL__TO_LEADER)
        fprintf(stderr, "%s (leader, %s%s)%s\n", load->leader,
                load->is_forwarded ? "through the follower at " : "", load->targets[0], depth);
    else
        fprintf(stderr, "%u node%s%s\n", load->target_count, load->target_count == 1 ? "" : "s", depth);
    fprintf(stderr, "%s of %s key%s %s..., ", much, FL__COUNT_TEXT(plan->keys), plan->keys == 1 ? "" : "s",
            plan->counters ? FL__BENCH_COUNTERS : FL__BENCH_PREFIX);
    if (!plan->counters)
        fprintf(stderr, "values of %s, ", FL__SIZE_TEXT(plan->size));
    if (plan->count == UINT64_MAX)
        fprintf(stderr, "for %s\n", FL__DURATION_TEXT(plan->duration));
    else
        fprintf(stderr, "%s command%s\n", FL__COUNT_TEXT(plan->count), plan->count == 1 ? "" : "s");
}

/* ------------------------------------------------------------------------------------------------- ending */

static int exit_code(const struct fl__bench *load)
{
    int code = FL__EXIT_OK;
    bool any = load->sides[0].latency.count + load->sides[1].latency.count > 0;
    if (!any && (load->errors[0].word[0] == '\0' || load->errors[0].unknown) && !load->interrupted)
        return load->unknown > 0 ? FL__EXIT_UNKNOWN : FL__EXIT_UNREACHABLE;
    for (unsigned i = 0; i < FL__BENCH_ERRORS && load->errors[i].word[0] != '\0'; i++) {
        if (code == FL__EXIT_OK)
            code = FL__EXIT_REFUSED;
        if (strcmp(load->errors[i].word, "CLUSTERDOWN") == 0)
            code = FL__EXIT_NO_QUORUM;
    }
    return load->unknown > 0 ? FL__EXIT_UNKNOWN : code;
}

static void remove_keys(const struct bench *bench)
{
    struct fl__bench *load = bench->load;
    uint64_t removals = (bench->plan.keys + 63) / 64;
    fl_time_us patience = load->asker.timeout + removals * 1000;
    if (bench->plan.keep || load->aborted || !load->wrote)
        return;
    fl__bench_run(load, FL__PHASE_REMOVE, patience);
    if (load->sides[1].latency.count >= removals)
        return;
    fl__say_error(FL__CODE_KEYS_LEFT, "some keys of this run may still be there");
    fl__say_fact("now", "their names begin with %s",
                 bench->plan.counters ? FL__BENCH_COUNTERS : FL__BENCH_PREFIX);
    fl__say_fact("do", "fairlead bench --count 1, with the same --keys, once the cluster is healthy");
}

static int measure(struct bench *bench)
{
    struct fl__bench *load = bench->load;
    if (bench->plan.writes < 100)
        fl__bench_run(load, FL__PHASE_FILL, FILL_TIME);
    fl__bench_run(load, FL__PHASE_MEASURE, bench->plan.duration);
    fl__progress_end(&bench->progress);
    if (load->refused) {
        fl__say_error(FL__CODE_NODE_REFUSED, "the password was refused");
        fl__say_fact("do", "--password-file FILE");
        return FL__EXIT_REFUSED;
    }
    int code = exit_code(load);
    if (!fl__json_is_wanted(bench->settings))
        fl__bench_print(load, bench->settings);
    else if (!fl__bench_json(load))
        code = FL__EXIT_REFUSED;
    fflush(stdout);
    remove_keys(bench);
    return code;
}

static int run_bench(const struct fl__command_line *call)
{
    struct bench bench = {.settings = &call->settings};
    int code = FL__EXIT_USAGE;
    bench.quiet = fl__settings_flag(&call->settings, "quiet");
    if (!read_plan(&bench.plan, &call->settings))
        return code;
    struct fl__bench *load = bench.load = calloc(1, sizeof *load);
    struct fl__survey *survey = calloc(1, sizeof *survey);
    code = FL__EXIT_REFUSED;
    if (load != NULL && survey != NULL && fl__asker_init(&load->asker, &call->settings)) {
        load->plan = &bench.plan;
        load->survey = survey;
        load->context = &bench;
        load->on_tick = on_tick;
        load->on_change = on_change;
        code = find_targets(load, &call->settings);
        if (code == FL__EXIT_OK && !fl__bench_init(load, &bench.plan)) {
            fl__say_error(FL__CODE_LOAD,
                          "the load test could not start: not enough memory or file descriptors");
            code = FL__EXIT_REFUSED;
        } else if (code == FL__EXIT_OK) {
            say_plan(&bench);
            code = measure(&bench);
        }
        fl__bench_release(load);
        fl__asker_release(&load->asker);
    }
    free(survey);
    free(load);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option bench_options[] = {
    {.section = "Load",
     .name = "clients",
     .letter = 'c',
     .kind = FL__COUNT,
     .initial = "50",
     .min = 1,
     .max = 4096,
     .help = "number of connections"},
    {.name = "depth",
     .kind = FL__COUNT,
     .initial = "1",
     .min = 1,
     .max = 10000,
     .help = "commands in a client's pipeline"},
    {.name = "writes",
     .kind = FL__COUNT,
     .value = "PERCENT",
     .initial = "50",
     .max = 100,
     .help = "share of SET; the rest is GET"},
    {.name = "incr", .kind = FL__FLAG, .help = "write with INCR instead of SET"},
    {.name = "size", .kind = FL__SIZE, .initial = "128", .max = 16 * MIB, .help = "bytes in a value"},
    {.name = "keys",
     .kind = FL__COUNT,
     .initial = "10000",
     .min = 1,
     .max = 1000000000,
     .help = "number of different keys"},
    {.name = "for",
     .kind = FL__SECONDS,
     .initial = "10s",
     .min = 100 * MS,
     .max = 7 * 86400 * SECOND,
     .help = "length of the test"},
    {.name = "count",
     .kind = FL__COUNT,
     .min = 1,
     .max = 1000000000000,
     .help = "end after N commands, not after a time"},
    {.name = "rate",
     .kind = FL__COUNT,
     .min = 1,
     .max = 10000000,
     .shown = "unlimited",
     .help = "commands per second"},
    {.name = "keep", .kind = FL__FLAG, .help = "do not remove the keys at the end"},
    {.section = "Nodes",
     .name = "to",
     .kind = FL__CHOICE,
     .value = "leader|all|node",
     .initial = "leader",
     .help = "where commands go; node: to the nodes in --node"},
    ROWS_SERVER("10s"),
    ROW_JSON_UNDER("Output"),
    {.name = "quiet", .letter = 'q', .kind = FL__FLAG, .help = "print only the result and errors"},
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_bench = {
    .name = "bench",
    .arguments = "",
    .summary = "load test with latency percentiles",
    .options = bench_options,
    .run = run_bench,
    .notes =
        "Writes and reads only keys that begin with \"bench:\". If there will be reads, it first writes all "
        "keys. At the end it removes them. Ctrl-C ends the test early and prints the results so far.\n\n"
        "If the leader stops, the clients connect to the next one. The result shows the longest time without "
        "an acknowledged command. To see this, run `fairlead stop n1` during the test. After an error, a "
        "client waits for 10 ms.\n\n"
        "Without --rate, each client sends its next command when the last one is answered, so a slow server "
        "gets fewer commands. With --rate, commands are due at fixed times. Latency then counts from the "
        "time at which a command was due, even if it was sent later. So the wait during a pause of the "
        "server is counted.\n\n"
        "Exit: 0 every command was acknowledged, 1 some were refused, 3 some were refused because there was "
        "no quorum, 4 no node answers, 6 it is not known whether some writes were executed.",
};
