/* snapshot.c - `snapshot`: has all nodes take a snapshot, and waits until they have.
 *
 * Any node can be asked; the leader has all take theirs after the same entry. A node is done when it has a
 * new snapshot with all that the leader's log held when the command began. One that does not answer now is
 * not waited for: it gets a snapshot from the others when it needs one. */
#include "cli/backup/snapshot.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/progress.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <stdlib.h>
#include <string.h>

#define LOOK_US 50000u        /* From one look at the cluster to the next. */
#define PATIENCE_US 30000000u /* Without any progress. */
#define SKIPPED_US 2000000u   /* A node that begins no snapshot for so long has skipped it. */
#define REPEATS_MAX 3

struct waiting {
    struct fl__survey *survey;
    const struct fl__asker *asker;
    const char *program;
    bool is_one_enough;                     /* Or all that answer must have taken it. */
    uint64_t behind;                        /* The snapshot is above this index. */
    uint64_t failed_before[FL_MEMBERS_MAX]; /* Snapshots that each node had given up by then. */
    char names[FL_MEMBERS_MAX][FL_NAME_MAX];
    unsigned count;
    fl_time_us busy_at; /* When a node last saved, or none seemed to have skipped the snapshot. */
    unsigned repeats;
};

/* Which nodes are waited for. */
static void note_nodes(struct waiting *waiting)
{
    for (unsigned i = 0; i < waiting->survey->count; i++) {
        const struct fl__view *view = &waiting->survey->views[i];
        if (!view->answers || view->damaged)
            continue;
        memcpy(waiting->names[waiting->count], view->name, sizeof view->name);
        waiting->failed_before[waiting->count++] = view->snapshots_failed;
    }
}

static const struct fl__view *view_of(const struct waiting *waiting, unsigned node)
{
    for (unsigned i = 0; i < waiting->survey->count; i++)
        if (strcmp(waiting->survey->views[i].name, waiting->names[node]) == 0)
            return &waiting->survey->views[i];
    return NULL;
}

/* The caller releases the ask. */
static bool request_snapshot(const struct waiting *waiting, const struct fl__view *leader,
                             struct fl__ask *ask)
{
    *ask = (struct fl__ask){.words = {"FAIRLEAD", "SNAPSHOT"}};
    return fl__request(waiting->asker, leader->address, ask);
}

/* The answer is the index that the leader has applied. A follower may have acknowledged later writes
 * (decision 089), which an earlier snapshot that is still on its way lacks. The leader's log has them. */
static bool ask_to_take(struct waiting *waiting, const struct fl__view *leader)
{
    struct fl__ask ask;
    bool is_taken = request_snapshot(waiting, leader, &ask);
    if (is_taken) {
        const uint64_t applied = (uint64_t)fl__number_at(&ask.talk.answer, 0);
        waiting->behind = leader->last > applied ? leader->last - 1 : applied;
    } else {
        fl__say_error(FL__CODE_NODE_REFUSED, "%s could not start a snapshot", leader->name);
        fl__say_fact("now", "%s", ask.problem.text);
        if (ask.problem.cause == FL__CAUSE_UNKNOWN_SUBCOMMAND)
            fl__say_fact(
                "do",
                "this version has no snapshots or backups. Stop one node and copy its data directory, or upgrade all nodes first: docs/upgrades.md");
    }
    fl__ask_release(&ask, 1);
    return is_taken;
}

/* Anything that moves is another number here. */
static uint64_t sum_up(const struct waiting *waiting)
{
    uint64_t sum = 0;
    for (unsigned k = 0; k < waiting->count; k++) {
        const struct fl__view *view = view_of(waiting, k);
        sum += view != NULL ? view->applied + view->snapshot + view->answers : 0;
        for (unsigned j = 0; view != NULL && j < view->job_count; j++)
            sum += view->jobs[j].done + 1;
    }
    return sum;
}

static bool is_done(const struct waiting *waiting, unsigned node)
{
    const struct fl__view *view = view_of(waiting, node);
    return view != NULL && view->snapshot > waiting->behind;
}

static bool has_given_up(const struct waiting *waiting, unsigned node)
{
    const struct fl__view *view = view_of(waiting, node);
    return view != NULL && view->answers && !is_done(waiting, node) &&
           view->snapshots_failed > waiting->failed_before[node];
}

static bool is_open(const struct waiting *waiting, unsigned node)
{
    return !is_done(waiting, node) && !has_given_up(waiting, node);
}

/* The first node that is so; waiting->count: none is. */
static unsigned find(const struct waiting *waiting, bool (*is_so)(const struct waiting *, unsigned))
{
    unsigned k = 0;
    while (k < waiting->count && !is_so(waiting, k))
        k++;
    return k;
}

/* Where one is enough, the others may take longer than the one that gives up. */
static bool goes_on(const struct waiting *waiting)
{
    return find(waiting, is_open) < waiting->count &&
           (find(waiting, has_given_up) == waiting->count || waiting->is_one_enough);
}

static bool is_saving(const struct waiting *waiting, unsigned node)
{
    const struct fl__view *view = view_of(waiting, node);
    for (unsigned j = 0; view != NULL && j < view->job_count; j++)
        if (strcmp(view->jobs[j].kind, "save") == 0)
            return true;
    return false;
}

/* The marker may have been lost with its leader. And a node before 0.4.0 skips a snapshot while it still
 * saves an earlier one, or while it is far behind. */
static bool seems_to_have_skipped(const struct waiting *waiting, unsigned node)
{
    const struct fl__view *view = view_of(waiting, node);
    return is_open(waiting, node) && view != NULL && view->answers && view->job_count == 0;
}

/* Asks for another snapshot if a node has skipped this one. Any later snapshot serves as well. */
static void maybe_ask_again(struct waiting *waiting)
{
    const struct fl__survey *survey = waiting->survey;
    if (find(waiting, is_saving) < waiting->count || find(waiting, seems_to_have_skipped) == waiting->count)
        waiting->busy_at = fl__now();
    if (fl__now() - waiting->busy_at < SKIPPED_US || waiting->repeats == REPEATS_MAX ||
        survey->leader == survey->count)
        return;
    struct fl__ask ask;
    (void)request_snapshot(waiting, &survey->views[survey->leader], &ask);
    fl__ask_release(&ask, 1);
    waiting->repeats++;
    waiting->busy_at = fl__now();
}

/* True: all have it. */
static bool await_all(struct waiting *waiting)
{
    struct fl__progress progress = {0};
    fl_time_us moved_at = fl__now(), patience = PATIENCE_US;
    uint64_t sum = sum_up(waiting);
    waiting->busy_at = moved_at;
    if (waiting->asker->timeout > patience)
        patience = waiting->asker->timeout;
    while (goes_on(waiting) && fl__now() - moved_at < patience) {
        fl__pause(LOOK_US);
        (void)fl__survey_again(waiting->survey, waiting->asker);
        fl__progress_show(&progress, waiting->survey);
        maybe_ask_again(waiting);
        if (sum_up(waiting) != sum)
            moved_at = fl__now();
        sum = sum_up(waiting);
    }
    fl__progress_end(&progress);
    return find(waiting, is_open) == waiting->count && find(waiting, has_given_up) == waiting->count;
}

/* Returns what becomes of the command. */
static int say_failure(const struct waiting *waiting)
{
    const unsigned failed = find(waiting, has_given_up);
    char options[FL__REMEDY_SIZE];
    fl__remedy_options(waiting->survey, options);
    const bool gave_up = failed < waiting->count;
    const char *name = waiting->names[gave_up ? failed : find(waiting, is_open)];
    if (waiting->is_one_enough && find(waiting, is_done) < waiting->count) {
        fprintf(stderr, "  %s has taken no snapshot, others have. See why: %s events %s%s\n", name,
                waiting->program, name, options);
        return FL__EXIT_OK;
    }
    fl__say_error(FL__CODE_NODE_REFUSED, "%s has taken no snapshot", name);
    fl__say_fact("now", gave_up ? "the snapshot failed" : "it has made no progress for a while");
    fl__say_fact("do", "see why: %s events %s%s", waiting->program, name, options);
    return FL__EXIT_REFUSED;
}

static void say_success(const struct waiting *waiting, fl_time_us took)
{
    const struct fl__view *first = view_of(waiting, 0);
    char size[32], time[32];
    fl__value_size_text(first->snapshot_size, size, sizeof size);
    fl__value_time_text(took, time, sizeof time);
    printf("snapshot of entry %llu: %s in %s, on ", (unsigned long long)first->snapshot, size, time);
    for (unsigned k = 0; k < waiting->count; k++)
        printf("%s%s", k == 0 ? "" : k + 1 == waiting->count ? " and " : ", ", waiting->names[k]);
    printf("\n");
    for (unsigned i = 0; i < waiting->survey->count; i++)
        if (!waiting->survey->views[i].answers)
            printf("  %s does not answer: it catches up when it returns\n", waiting->survey->views[i].name);
}

static int take(struct waiting *waiting)
{
    const struct fl__survey *survey = waiting->survey;
    char options[FL__REMEDY_SIZE];
    if (survey->leader == survey->count || survey->health == FL__UNAVAILABLE) { /* It leads nobody. */
        fl__say_error(FL__CODE_NO_LEADER,
                      "the cluster has no leader, and only a leader can start a snapshot");
        fl__say_fact("now", "%s", survey->verdict);
        fl__say_fact("do", "%s doctor%s", waiting->program, fl__remedy_options(survey, options));
        return FL__EXIT_NO_QUORUM;
    }
    note_nodes(waiting);
    if (!ask_to_take(waiting, &survey->views[survey->leader]))
        return FL__EXIT_REFUSED;
    return await_all(waiting) ? FL__EXIT_OK : say_failure(waiting);
}

int fl__snapshot_take(struct fl__survey *survey, const struct fl__asker *asker, const char *program)
{
    struct waiting *waiting = calloc(1, sizeof *waiting);
    if (waiting == NULL)
        return FL__EXIT_REFUSED;
    *waiting = (struct waiting){.survey = survey, .asker = asker, .program = program, .is_one_enough = true};
    int code = take(waiting);
    free(waiting);
    return code;
}

static int run_snapshot(const struct fl__command_line *call)
{
    struct fl__asker asker;
    struct fl__survey *survey = calloc(1, sizeof *survey);
    struct waiting *waiting = calloc(1, sizeof *waiting);
    if (survey == NULL || waiting == NULL || !fl__asker_init(&asker, &call->settings)) {
        free(waiting);
        free(survey);
        return FL__EXIT_REFUSED;
    }
    *waiting = (struct waiting){.survey = survey, .asker = &asker, .program = call->program};
    int code = fl__survey_reach(survey, &asker, &call->settings);
    fl_time_us began = fl__now();
    if (code == FL__EXIT_OK)
        code = take(waiting);
    if (code == FL__EXIT_OK)
        say_success(waiting, fl__now() - began);
    fl__asker_release(&asker);
    free(waiting);
    free(survey);
    return code;
}

static const struct fl__option snapshot_options[] = {
    ROW_NODE, ROW_CLUSTER_DIR, ROW_TIMEOUT("5s"), ROW_PASSWORD, ROW_HELP, OPTIONS_END,
};

const struct fl__verb fl__verb_snapshot = {
    .name = "snapshot",
    .arguments = "",
    .summary = "take a snapshot on all nodes now",
    .options = snapshot_options,
    .run = run_snapshot,
    .notes =
        "A snapshot is a file with all keys and values after one entry of the log. It shortens the startup "
        "of a node, and allows log compaction: the entries before it can be removed. The nodes take "
        "snapshots automatically as the log grows. This command waits until all nodes that answer have one, "
        "and prints its entry, its size, and the time that it took. Writes and reads continue meanwhile.\n\n"
        "Exit: 0 done, 1 a node has taken none, 3 there is no leader, 4 no node answers.",
};
