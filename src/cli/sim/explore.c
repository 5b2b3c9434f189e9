/* explore.c - `sim explore`: every state that a small cluster of cores can reach, within bounds. */
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/sim/sim.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>

enum { JOBS_MAX = 256, NODES_MAX = 5 };

struct dig {
    unsigned jobs;
    fl_time_us begun_at, until; /* 0: no end. */
    bool is_quiet;
};

struct task {
    void (*work)(void *argument);
    void *argument;
};

static void *run_task(void *context)
{
    const struct task *task = context;
    task->work(task->argument);
    return NULL;
}

/* Where threads cannot be had, this one does all. */
static void in_parallel(void *context, void (*work)(void *argument), void *argument)
{
    const struct dig *dig = context;
    pthread_t threads[JOBS_MAX];
    unsigned started = 0;
    struct task task = {.work = work, .argument = argument};
    while (started + 1 < dig->jobs && pthread_create(&threads[started], NULL, run_task, &task) == 0)
        started++;
    work(argument);
    for (unsigned k = 0; k < started; k++)
        pthread_join(threads[k], NULL);
}

static bool is_late(const struct dig *dig)
{
    return dig->until > 0 && fl__now() >= dig->until;
}

static bool go_on(void *context)
{
    return !is_late(context);
}

static void print_so_far(const struct dig *dig, const struct fl_sim_explore_result *so_far)
{
    double spent = (double)(fl__now() - dig->begun_at + 1) / 1e6;
    printf("%5" PRIu32 "  %14s  %15s  %8.1f s  %11s/s\n", so_far->depth, FL__COUNT_TEXT(so_far->states),
           FL__COUNT_TEXT(so_far->moves), spent, FL__COUNT_TEXT((uint64_t)((double)so_far->moves / spent)));
    fflush(stdout);
}

static void progress(void *context, const struct fl_sim_explore_result *so_far)
{
    const struct dig *dig = context;
    if (!dig->is_quiet)
        print_so_far(dig, so_far);
}

static void read_bounds(const struct fl__settings *settings, struct fl_sim_bounds *bounds)
{
    fl_sim_bounds_init(bounds);
    bounds->nodes = (uint32_t)fl__settings_number(settings, "nodes");
    bounds->terms = (uint32_t)fl__settings_number(settings, "terms");
    bounds->writes = (uint32_t)fl__settings_number(settings, "writes");
    bounds->crashes = (uint32_t)fl__settings_number(settings, "crashes");
    bounds->doubles = (uint32_t)fl__settings_number(settings, "doubles");
    bounds->heartbeats = (uint32_t)fl__settings_number(settings, "heartbeats");
    bounds->snapshots = (uint32_t)fl__settings_number(settings, "snapshots");
    bounds->others = (uint32_t)fl__settings_number(settings, "others");
    bounds->changes = (uint32_t)fl__settings_number(settings, "changes");
    bounds->reads = (uint32_t)fl__settings_number(settings, "reads");
    bounds->forwards = (uint32_t)fl__settings_number(settings, "forwards");
    bounds->transfers = (uint32_t)fl__settings_number(settings, "transfers");
    bounds->leases = fl__settings_text(settings, "leases") != NULL;
    bounds->waits = (uint32_t)fl__settings_number_or(settings, "leases", bounds->waits);
    bounds->is_elected = fl__settings_flag(settings, "elected");
    bounds->slow_disks = !fl__settings_flag(settings, "fast-disks");
    bounds->pre_vote = fl__settings_flag(settings, "pre-vote");
    bounds->unsafe_commit_any_term = fl__settings_flag(settings, "figure-8");
    bounds->depth = (uint32_t)fl__settings_number_or(settings, "depth", bounds->depth);
    bounds->states_max = fl__settings_number(settings, "states");
}

static int say_failure(const struct fl_sim_explore_result *result, const char *path)
{
    fl__say_error(FL__CODE_STORY, "a broken invariant, %" PRIu32 " moves from the start", result->depth);
    fl__say_fact("now", "%s", result->text);
    if (result->script && fl__write_file(path, result->script))
        fl__say_fact("see", "fairlead sim run %s", path);
    return FL__EXIT_REFUSED;
}

static int sum_up(const struct dig *dig, const struct fl_sim_bounds *bounds,
                  const struct fl_sim_explore_result *result)
{
    if (dig->is_quiet)
        return FL__EXIT_OK;
    if (result->is_complete)
        printf("Every state within these limits was tested. No invariant was broken.\n");
    else if (bounds->depth == result->depth)
        printf("Every state up to %" PRIu32 " moves was tested. No invariant was broken.\n", result->depth);
    else
        printf("Every state up to %" PRIu32
               " moves was tested, and some others, until %s. No invariant was broken.\n",
               result->depth, is_late(dig) ? "the time was up" : "the limit on states was reached");
    return FL__EXIT_OK;
}

static int run_sim_explore(const struct fl__command_line *call)
{
    const struct fl__settings *settings = &call->settings;
    struct fl_sim_bounds bounds;
    struct fl_sim_explore_result result;
    struct dig dig = {
        .jobs = fl__processors(), .begun_at = fl__now(), .is_quiet = fl__settings_flag(settings, "quiet")};
    const struct fl_sim_explore_hooks hooks = {
        .context = &dig, .in_parallel = in_parallel, .go_on = go_on, .progress = progress};
    read_bounds(settings, &bounds);
    dig.jobs = (unsigned)fl__settings_number_or(settings, "jobs", dig.jobs);
    if (fl__settings_text(settings, "for"))
        dig.until = dig.begun_at + fl__settings_number(settings, "for");
    if (bounds.nodes + bounds.others > NODES_MAX) {
        fl__say_error(FL__CODE_USAGE,
                      "--nodes and --others together are %" PRIu32 "; at most %d are possible",
                      bounds.nodes + bounds.others, NODES_MAX);
        return FL__EXIT_USAGE;
    }
    if (!dig.is_quiet)
        printf("depth          states            moves      time         rate\n");
    int error = fl_sim_explore(&bounds, &hooks, &result);
    if (error != FL_OK) {
        fl__say_error(FL__CODE_SYSTEM, "there is not enough memory for so many states");
        fl__say_fact("do", "give a smaller --states");
        return FL__EXIT_REFUSED;
    }
    if (!dig.is_quiet)
        print_so_far(&dig, &result);
    int code = result.failed ? say_failure(&result, fl__settings_text(settings, "out"))
                             : sum_up(&dig, &bounds, &result);
    free(result.script);
    return code;
}

#define BOUND(option, usual, least, most, text)                                                              \
    {                                                                                                        \
        .name = (option), .kind = FL__COUNT, .initial = (usual), .min = (least), .max = (most),              \
        .help = (text)                                                                                       \
    }

static const struct fl__option sim_explore_options[] = {
    BOUND("nodes", "3", 1, 5, "number of voters"),
    BOUND("terms", "2", 1, 12, "highest term of an election"),
    BOUND("writes", "1", 0, 64, "entries that clients write"),
    BOUND("crashes", "1", 0, 7, "number of crashes with a restart"),
    BOUND("doubles", "0", 0, 64, "messages that arrive twice"),
    BOUND("heartbeats", "0", 0, 64, "heartbeats after a leader's first"),
    BOUND("snapshots", "0", 0, 64, "number of log compactions"),
    BOUND("changes", "0", 0, 64, "number of membership changes"),
    BOUND("reads", "0", 0, 64, "linearizable reads, through any node"),
    BOUND("forwards", "0", 0, 64, "times that a follower waits for an entry, and may commit it itself"),
    BOUND("transfers", "0", 0, 64, "number of leadership transfers"),
    {.name = "leases",
     .kind = FL__COUNT,
     .shown = "no leases",
     .max = 64,
     .help = "use lease reads, and let half a lease's time pass up to N times"},
    BOUND("others", "0", 0, 4, "nodes that are not members at the start; with --nodes, up to 5"),
    {.name = "fast-disks", .kind = FL__FLAG, .help = "disk writes complete at once, not at any time"},
    {.name = "elected", .kind = FL__FLAG, .help = "start after the first election, to search deeper"},
    {.name = "pre-vote", .kind = FL__FLAG, .help = "elections begin with pre-votes"},
    {.name = "figure-8",
     .kind = FL__FLAG,
     .help = "commit entries of older terms by counting, and see how this mistake is found"},
    {.name = "depth",
     .kind = FL__COUNT,
     .min = 1,
     .shown = "no limit",
     .help = "maximum number of moves from the start"},
    BOUND("states", "50000000", 1000, 4000000000,
          "maximum number of states; each needs 24 to 40 bytes of memory"),
    {.name = "for", .kind = FL__SECONDS, .min = SECOND, .help = "stop after this time"},
    ROW_JOBS("number of threads"),
    {.name = "out",
     .kind = FL__PATH,
     .initial = "explored.txt",
     .help = "scenario file to write if something fails"},
    ROW_QUIET,
    ROWS_LAST,
};

const struct fl__verb fl__verb_sim_explore = {
    .name = "sim explore",
    .arguments = "",
    .summary = "test every state that a small cluster can reach",
    .options = sim_explore_options,
    .run = run_sim_explore,
    .notes =
        "Tests the real Raft core: messages arrive in any order, twice or never, timers fire, disks complete "
        "their writes, and nodes crash and restart. While it works, a line shows the number of moves from "
        "the start, of different states, and of all moves. A failure is written as the shortest scenario "
        "file that shows it.",
};
