/* snapshot.c - `snapshot`: has all nodes take a snapshot, and waits until they have.
 *
 * FAIRLEAD SNAPSHOT passes a read barrier, and returns the index that the node has applied then. So a
 * snapshot of a later entry has every write that was acknowledged before. Only a leader accepts the command
 * without the barrier, when its majority is slow or gone. Then a snapshot counts only if it comes after the
 * leader's whole log, and within the leader's term. docs/design/program.md#backup-rotation has the reasons.
 *
 * A node without a leader is not waited for: it gets a snapshot from the others when it needs one. */
#include "cli/backup/snapshot.h"

#include "cli/backup/nodes.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/embedded.h"
#include "cli/query/progress.h"
#include "cli/query/remedy.h"

#include <string.h>

#define PATIENCE_US 30000000u /* The fsync at the end of a large snapshot shows no progress. */
#define REQUESTS_MAX 4

enum state { ABSENT, OPEN, DONE, FAILED, STATE_COUNT };

struct waiting {
    struct fl__nodes *nodes;
    bool is_one_enough; /* Otherwise all nodes that have a leader must take the snapshot. */
    unsigned requests;
    fl_index behind;                        /* The snapshot is above this index. */
    fl_term term;                           /* Of the request. */
    uint64_t failed_before[FL_MEMBERS_MAX]; /* Snapshots that each node had given up by then. */
    enum state states[FL_MEMBERS_MAX];
    unsigned counts[STATE_COUNT];
    uint64_t work;     /* Changes whenever an open node gets closer to the snapshot. */
    bool is_ready;     /* An open node is ready. */
    bool has_new_term; /* There was an election since the request. */
};

static int request(struct waiting *waiting)
{
    struct fl__nodes *nodes = waiting->nodes;
    struct fl__problem problem;
    const unsigned node = fl__nodes_request(nodes, (const char *[3]){"SNAPSHOT"}, &problem);
    if (problem.cause == FL__CAUSE_UNAVAILABLE)
        return FL__EXIT_NO_QUORUM;
    if (node == nodes->count) {
        fl__say_error(FL__CODE_NODE_REFUSED, "no snapshot could be started");
        fl__say_fact("now", "%s", problem.text);
        return FL__EXIT_REFUSED;
    }
    const struct fl__view *view = nodes->views[node];
    waiting->behind = (fl_index)fl__number_at(&nodes->asks[node].talk.answer, 0);
    if (strcmp(view->role, "leader") == 0 && view->last > waiting->behind)
        waiting->behind = view->last;
    waiting->term = view->term;
    waiting->requests++;
    for (unsigned k = 0; k < nodes->count; k++)
        waiting->failed_before[k] = nodes->views[k] != NULL ? nodes->views[k]->snapshots_failed : UINT64_MAX;
    nodes->led_at = fl__now();
    return FL__EXIT_OK;
}

static enum state state_of(const struct waiting *waiting, unsigned node)
{
    const struct fl__view *view = waiting->nodes->views[node];
    if (view != NULL && !fl__view_has_other_log(view) && view->snapshot > waiting->behind &&
        view->term <= waiting->term)
        return DONE;
    if (view == NULL || !fl__nodes_is_led(waiting->nodes, node))
        return ABSENT;
    return view->snapshots_failed > waiting->failed_before[node] ? FAILED : OPEN;
}

static void look(struct waiting *waiting)
{
    fl__nodes_look(waiting->nodes);
    memset(waiting->counts, 0, sizeof waiting->counts);
    waiting->work = waiting->is_ready = waiting->has_new_term = false;
    for (unsigned k = 0; k < waiting->nodes->count; k++) {
        const struct fl__view *view = waiting->nodes->views[k];
        waiting->states[k] = state_of(waiting, k);
        waiting->counts[waiting->states[k]]++;
        if (waiting->states[k] != OPEN)
            continue;
        waiting->nodes->led_at = fl__now();
        waiting->is_ready |= view->ready;
        waiting->has_new_term |= view->term > waiting->term;
        /* Entries after the request are no progress: clients may write for ever. */
        waiting->work += view->applied < waiting->behind ? view->applied : waiting->behind;
        for (unsigned j = 0; j < view->job_count; j++)
            waiting->work += view->jobs[j].done + 1;
    }
}

/* How much later the nodes' own deadlines are because of slow disks. */
static fl_time_us find_extension(const struct fl__nodes *nodes)
{
    fl_time_us longest = 0;
    for (unsigned k = 0; k < nodes->count; k++)
        if (nodes->views[k] != NULL && nodes->views[k]->vitals.deadline_extension_us > longest)
            longest = nodes->views[k]->vitals.deadline_extension_us;
    return longest;
}

/* The marker may be lost with its leader, so the request is repeated after an election. */
static int await(struct waiting *waiting)
{
    const fl_time_us timeout = waiting->nodes->asker->timeout;
    const unsigned *counts = waiting->counts;
    struct fl__progress progress = {0};
    int code = request(waiting);
    for (fl_time_us moved_at = fl__now(); code == FL__EXIT_OK; fl__pause(FL__NODES_LOOK_US)) {
        const uint64_t work = waiting->work;
        look(waiting);
        fl__progress_show(&progress, waiting->nodes->survey);
        moved_at = waiting->work != work ? fl__now() : moved_at;
        const fl_time_us idle = fl__now() - moved_at, extension = find_extension(waiting->nodes);
        /* A backup waits for further nodes only to compare their data. */
        if (waiting->is_one_enough && counts[DONE] > 0 && (!waiting->is_ready || idle > timeout))
            break;
        if ((counts[OPEN] == 0 && counts[DONE] + counts[FAILED] > 0) ||
            (idle > PATIENCE_US + extension && idle > timeout))
            break;
        if (counts[OPEN] == 0 || (waiting->requests < REQUESTS_MAX && waiting->has_new_term)) {
            fl__progress_end(&progress);
            code = waiting->requests < REQUESTS_MAX ? request(waiting) : FL__EXIT_NO_QUORUM;
            moved_at = fl__now();
        }
    }
    fl__progress_end(&progress);
    return code;
}

static int take(struct waiting *waiting, bool needs_leader)
{
    const int code = await(waiting);
    const char *options = FL__REMEDY_OPTIONS(waiting->nodes->survey);
    if (code == FL__EXIT_NO_QUORUM && needs_leader) {
        fl__say_error(FL__CODE_NO_LEADER,
                      "no snapshot can be taken: no working node that answers has a leader");
        fl__say_fact("now", "%s", waiting->nodes->survey->verdict);
        fl__say_fact("do", "fairlead doctor%s", options);
    }
    for (unsigned k = 0; code == FL__EXIT_OK && k < waiting->nodes->count; k++) {
        if (waiting->states[k] != OPEN && waiting->states[k] != FAILED)
            continue;
        const char *name = waiting->nodes->views[k]->name;
        const bool is_error = !waiting->is_one_enough || waiting->counts[DONE] == 0;
        if (is_error) {
            fl__say_error(FL__CODE_NODE_REFUSED, "%s has taken no snapshot", name);
            fl__say_fact("now", waiting->states[k] == FAILED ? "the snapshot failed"
                                                             : "it has made no progress for a while");
        } else {
            fprintf(stderr, "warning: %s has taken no snapshot, others have\n", name);
        }
        fl__say_fact("do", "see why: fairlead events %s%s", name, options);
        if (is_error && !needs_leader) /* Only a backup does without a leader. */
            fl__say_fact("or", "use `backup save FILE --from-memory`, which needs no space on the nodes");
        if (is_error)
            return FL__EXIT_REFUSED;
    }
    return code;
}

bool fl__snapshot_check_state(const struct fl__survey *survey, const char *verb)
{
    const struct fl__view *view = fl__embedded_find(survey);
    if (view == NULL || strcmp(view->state_kind, "none") != 0)
        return true;
    fl__say_error(FL__CODE_EMBEDDED, "`%s` does not apply: %s takes no snapshots", verb,
                  FL__APPLICATION_TEXT(view->application));
    fl__say_fact("do", "let the program call fl_node_snapshots(): docs/library/event-loop.md");
    return false;
}

int fl__snapshot_take(struct fl__nodes *nodes, bool needs_leader)
{
    return take(&(struct waiting){.nodes = nodes, .is_one_enough = true}, needs_leader);
}

static void say_success(const struct waiting *waiting, fl_time_us took)
{
    const struct fl__nodes *nodes = waiting->nodes;
    for (unsigned k = 0, told = 0; k < nodes->count; k++) {
        const struct fl__view *view = nodes->views[k];
        if (waiting->states[k] != DONE)
            continue;
        if (told++ == 0)
            printf("snapshot of entry %llu: %s in %s, on %s", (unsigned long long)view->snapshot,
                   FL__SIZE_TEXT(view->snapshot_size), FL__TIME_TEXT(took), view->name);
        else
            printf("%s%s", told == waiting->counts[DONE] ? " and " : ", ", view->name);
    }
    printf("\n");
    for (unsigned i = 0; i < nodes->survey->count; i++) {
        const struct fl__view *view = &nodes->survey->views[i];
        if (view->is_witness)
            continue; /* It takes no snapshots. */
        if (!view->answers)
            printf("  %s does not answer: its snapshot was not checked\n", view->name);
        else if (view->snapshot <= waiting->behind)
            printf("  %s has taken none: it %s\n", view->name,
                   fl__view_is_quarantined(view) ? "is quarantined"
                   : fl__view_stands_by(view)    ? "stands by"
                   : view->damaged               ? "is damaged"
                                                 : "has no leader");
    }
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    if (!fl__snapshot_check_state(survey, call->verb->name))
        return FL__EXIT_REFUSED;
    struct fl__nodes nodes;
    struct waiting waiting = {.nodes = &nodes};
    const fl_time_us began = fl__now();
    fl__nodes_init(&nodes, survey, asker);
    const int code = take(&waiting, true);
    if (code == FL__EXIT_OK)
        say_success(&waiting, fl__now() - began);
    fl__nodes_release(&nodes);
    return code;
}

static int run_snapshot(const struct fl__command_line *call)
{
    return fl__survey_act(call, FL__SURVEY_IN_TIME, act);
}

static const struct fl__option snapshot_options[] = {
    ROWS_CLUSTER("5s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_snapshot = {
    .name = "snapshot",
    .arguments = "",
    .summary = "take a snapshot on all nodes now",
    .options = snapshot_options,
    .run = run_snapshot,
    .notes =
        "A snapshot is a file with the whole state after one entry of the log. It shortens the startup "
        "of a node, and allows log compaction: the entries before it can be removed. The nodes take "
        "snapshots automatically as the log grows. This command waits until all nodes that answer and have a leader have one, "
        "and prints its entry, its size, and the time that it took. Writes and reads continue meanwhile. --timeout limits "
        "the wait for a silent node and for an election, but not a snapshot that makes progress.\n\n"
        "Exit: 0 done, 1 a node has taken none, 3 there is no leader, 4 no node answers.",
};
