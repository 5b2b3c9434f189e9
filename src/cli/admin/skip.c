/* skip.c - `skip ENTRY`: gets the cluster past an entry at which nodes have stopped.
 *
 * If a node has applied the entry, the stopped nodes copy its state. If none has, the leader has all skip it.
 * The leader checks the conditions for that once more, so a survey that is out of date does no harm.
 *
 * An entry whose results differ from those that callers got is never skipped, but may be accepted. So may
 * a cut: the switch to a new release from a checkpoint that lacks the last writes. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/doctor/fatal.h"
#include "cli/doctor/long_entry.h"
#include "cli/query/progress.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define LOOK_US 50000u /* From one look at the cluster to the next. */
#define ACCEPT_RISK "  risk   this changes acknowledged data: it may then contradict what callers were told\n"

struct skipping {
    const struct fl__command_line *call;
    struct fl__survey *survey;
    const struct fl__asker *asker;
    struct fl__fatal_entry entry;  /* As it is now, */
    struct fl__fatal_entry agreed; /* and as the operator was told. */
    uint32_t asked;                /* A bit for each view whose node has got the request. */
    bool is_copying, is_accepting, is_cutting;
    char index[24], options[FL__ADVICE_SIZE];
};

static void look_again(struct skipping *skipping)
{
    fl__pause(LOOK_US);
    const bool is_answered = fl__survey_again(skipping->survey, skipping->asker);
    for (unsigned i = 0; !is_answered && i < skipping->survey->count;
         i++) /* The survey is the old one then. */
        skipping->survey->views[i].answers = false;
    fl__fatal_entry_find(skipping->survey, skipping->entry.index, &skipping->entry);
}

static void advise(const struct skipping *skipping, const char *label, const char *text, fl_index index,
                   const char *flag)
{
    fl__say_fact(label, "%sfairlead skip %" PRIu64 "%s%s", text, index, flag, skipping->options);
}

/* False, with the reason in `problem`, if the node has not begun. */
static bool ask_node(const struct skipping *skipping, const struct fl__view *view, const char *way,
                     struct fl__problem *problem)
{
    /* A node that tries the entry again may die before it answers. */
    const bool is_retry = way != NULL && strcmp(way, "RETRY") == 0;
    char own[sizeof skipping->index]; /* A replay from another snapshot may first differ at another entry. */
    snprintf(own, sizeof own, "%" PRIu64, view->fatal);
    struct fl__ask ask = {.words = {"FAIRLEAD", "SKIP", skipping->is_accepting ? own : skipping->index, way}};
    const bool has_begun =
        fl__request(skipping->asker, view, &ask) || (is_retry && fl__request_is_unknown(&ask));
    *problem = ask.problem;
    if (fl__request_is_unknown(&ask))
        problem->cause = FL__CAUSE_OUTCOME_UNKNOWN;
    fl__ask_release(&ask, 1);
    return has_begun;
}

static int say_refused(const struct skipping *skipping, const struct fl__view *view,
                       const struct fl__problem *problem)
{
    const bool is_unknown = problem->cause == FL__CAUSE_OUTCOME_UNKNOWN;
    if (is_unknown)
        fl__say_error(FL__CODE_UNKNOWN, "it is not known whether %s gets past entry %s", view->name,
                      skipping->index);
    else
        fl__say_error(FL__CODE_NODE_REFUSED, "%s does not get past entry %s", view->name, skipping->index);
    fl__say_fact("now", "%s", problem->text);
    if (fl__problem_is_denial(problem))
        fl__say_fact("do", "give --user and --password-file of a user who may run FAIRLEAD SKIP");
    else
        fl__say_fact("do", "fairlead doctor%s", skipping->options);
    return is_unknown ? FL__EXIT_UNKNOWN : FL__EXIT_REFUSED;
}

static int ask_stopped_nodes(struct skipping *skipping, const char *way)
{
    struct fl__problem problem;
    for (unsigned i = 0; i < skipping->survey->count; i++) {
        const struct fl__view *view = &skipping->survey->views[i];
        const bool is_meant =
            skipping->is_accepting ? view->fatal_is_difference : view->fatal == skipping->entry.index;
        if (!view->answers || !is_meant || (skipping->asked >> i & 1))
            continue;
        if (!ask_node(skipping, view, way, &problem))
            return say_refused(skipping, view, &problem);
        skipping->asked |= 1u << i;
    }
    return FL__EXIT_OK;
}

static bool is_agreed(struct skipping *skipping, const char *question)
{
    skipping->agreed = skipping->entry;
    fflush(stdout);
    if (fl__settings_flag(&skipping->call->settings, "yes"))
        return true;
    if (isatty(STDIN_FILENO) != 1) {
        fl__say_error(FL__CODE_USAGE, "nothing was changed: confirmation needs a terminal");
        fl__say_fact("do", "add --yes");
        return false;
    }
    if (fl__question_ask("%s", question))
        return true;
    fprintf(stderr, "Nothing was changed.\n");
    return false;
}

/* ------------------------------------------------------------------------------------------------ waiting */

/* Anything that moves is another number here. */
static uint64_t sum_up(const struct fl__survey *survey)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        sum += view->applied < view->commit && view->fatal == 0 ? view->applied : 0;
        for (unsigned k = 0; k < view->job_count; k++)
            sum += view->jobs[k].done + 1;
    }
    return sum;
}

/* A node that answered when the operator agreed, and does not now. NULL: there is none. */
static const struct fl__view *find_lost(const struct fl__survey *survey, uint32_t answered)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (!survey->views[i].answers && (answered >> i & 1))
            return &survey->views[i];
    return NULL;
}

/* Members with another build stand by after the switch too, so one that serves shows its end. */
static bool awaits_switch(const struct skipping *skipping)
{
    return skipping->is_cutting && skipping->entry.passed[0] == '\0';
}

static bool is_at_work(const struct skipping *skipping)
{
    for (unsigned i = 0; i < skipping->survey->count; i++) {
        const struct fl__view *view = &skipping->survey->views[i];
        if (view->answers && view->fatal == 0 && !view->damaged && view->applied < view->commit &&
            !view->ready)
            return true;
    }
    return skipping->entry.stopped[0] != '\0' || skipping->entry.coming[0] != '\0' || awaits_switch(skipping);
}

/* False if no node is within the entry. */
static bool say_still_applying(const struct skipping *skipping)
{
    char text[FL__LONG_ENTRY_TEXT_SIZE];
    bool is_said = false;
    for (unsigned i = 0; i < skipping->survey->count; i++) {
        const struct fl__view *view = &skipping->survey->views[i];
        if (!view->answers || view->applying != skipping->entry.index)
            continue;
        if (!is_said)
            fl__say_error(FL__CODE_NOT_SKIPPED, "the nodes are still applying entry %s", skipping->index);
        fl__say_fact(is_said ? "" : "now", "%s", fl__long_entry_text(view, text));
        is_said = true;
    }
    if (is_said)
        fl__say_fact("do", "they continue automatically. Check again: fairlead status%s", skipping->options);
    return is_said;
}

static int say_outcome(struct skipping *skipping, const struct fl__view *lost)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    const fl_index next = fl__fatal_entry_next(skipping->survey);
    if (lost != NULL) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "%s no longer answers: it may have crashed again", lost->name);
        fl__say_fact("do", "start it, then: fairlead doctor%s", skipping->options);
        return FL__EXIT_UNKNOWN;
    }
    if (entry->stopped[0] == '\0' && say_still_applying(skipping))
        return FL__EXIT_UNKNOWN;
    if (entry->stopped[0] != '\0' || entry->coming[0] != '\0' || awaits_switch(skipping)) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "not past entry %s yet: %s", skipping->index,
                      entry->stopped[0] != '\0'  ? entry->stopped
                      : entry->coming[0] != '\0' ? entry->coming
                                                 : entry->away);
        fl__say_fact("do", "fairlead doctor%s", skipping->options);
        return FL__EXIT_UNKNOWN;
    }
    printf("done: %s past entry %s\n",
           skipping->is_cutting ? "the new release is" : "all nodes that answer are", skipping->index);
    if (next == 0)
        return FL__EXIT_OK;
    fl__say_error(FL__CODE_NOT_SKIPPED, "entry %" PRIu64 " cannot be applied either", next);
    advise(skipping, "do", "", next, "");
    return FL__EXIT_DEGRADED;
}

/* Until all nodes are past the entry, or nothing has moved for the time-out. */
static int await(struct skipping *skipping)
{
    struct fl__progress progress = {0};
    const struct fl__survey *survey = skipping->survey;
    fl_time_us moved_at = fl__now();
    uint64_t sum = sum_up(survey);
    uint32_t answered = 0;
    int code = FL__EXIT_OK;
    for (unsigned i = 0; i < survey->count; i++)
        answered |= (uint32_t)survey->views[i].answers << i;
    do {
        look_again(skipping);
        /* A node may stop at the entry after the first survey. A copy loses no write, so it gets one too. */
        if (skipping->is_copying)
            code = ask_stopped_nodes(skipping, "COPY");
        fl__progress_show(&progress, survey);
        const uint64_t before = sum;
        sum = sum_up(survey);
        moved_at = sum != before ? fl__now() : moved_at;
    } while (code == FL__EXIT_OK && (is_at_work(skipping) || find_lost(survey, answered) != NULL) &&
             fl__now() - moved_at < skipping->asker->timeout);
    fl__progress_end(&progress);
    return code == FL__EXIT_OK ? say_outcome(skipping, find_lost(survey, answered)) : code;
}

/* ------------------------------------------------------------------------------------------ the five ways */

static void say_entry(const struct skipping *skipping)
{
    const char *text = fl__fatal_entry_text(skipping->survey, skipping->entry.index);
    printf("Entry %s cannot be applied on %s.\n", skipping->index, skipping->entry.stopped);
    if (text[0] != '\0')
        printf("  entry  %s\n", text);
}

static int retry(struct skipping *skipping)
{
    printf("Entry %s is tried again on %s.\n", skipping->index, skipping->entry.stopped);
    fflush(stdout);
    const int code = ask_stopped_nodes(skipping, "RETRY");
    return code == FL__EXIT_OK ? await(skipping) : code;
}

static int copy(struct skipping *skipping)
{
    say_entry(skipping);
    printf("  now    %s applied it, so it is not skipped\n", skipping->entry.passed);
    printf("  then   that state replaces the state of %s. No write is lost\n", skipping->entry.stopped);
    if (!is_agreed(skipping, "Copy the state?"))
        return FL__EXIT_REFUSED;
    skipping->is_copying = true;
    const int code = ask_stopped_nodes(skipping, "COPY");
    return code == FL__EXIT_OK ? await(skipping) : code;
}

static int accept_results(struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    if (!entry->is_difference) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "entry %s has no new results that could be accepted",
                      skipping->index);
        fl__say_fact("do", "fairlead doctor%s", skipping->options);
        return FL__EXIT_REFUSED;
    }
    say_entry(skipping);
    printf(
        "  then   all nodes that have stopped at different results go on with those of their present program\n");
    printf(ACCEPT_RISK);
    if (entry->passed[0] != '\0')
        printf("         and differ from that of %s. Without --accept, that state is copied\n",
               entry->passed);
    if (!is_agreed(skipping, "Accept the new results?"))
        return FL__EXIT_REFUSED;
    skipping->is_accepting = true;
    const int code = ask_stopped_nodes(skipping, "ACCEPT");
    return code == FL__EXIT_OK ? await(skipping) : code;
}

/* A member whose switch to a new release needs an operator; NULL: there is none. */
static const struct fl__view *find_cut(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && view->cut_at != 0 && !fl__survey_is_gone(survey, view))
            return view;
    return NULL;
}

static int accept_cut(struct skipping *skipping, const struct fl__view *view)
{
    struct fl__problem problem;
    if (view->cut_at != skipping->entry.index || !fl__settings_flag(&skipping->call->settings, "accept")) {
        fl__say_error(FL__CODE_NOT_SKIPPED,
                      "nothing was changed: the members wait for a switch to a new release");
        fl__say_fact("do", "%s%s", view->awaits, skipping->options);
        return FL__EXIT_REFUSED;
    }
    printf("No checkpoint has the writes from entry %s on.\n", skipping->index);
    printf("  then   the new release runs them again\n" ACCEPT_RISK);
    printf("  or     to keep the data as it is, follow: fairlead doctor%s\n", skipping->options);
    if (!is_agreed(skipping, "Run these writes with the new release?"))
        return FL__EXIT_REFUSED;
    skipping->is_cutting = true;
    return ask_node(skipping, view, "ACCEPT", &problem) ? await(skipping)
                                                        : say_refused(skipping, view, &problem);
}

static bool is_risky(const struct fl__fatal_entry *entry)
{
    return entry->away[0] != '\0' || entry->had_applied[0] != '\0';
}

static void explain_skip(const struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    const struct fl__view *leader = &skipping->survey->views[skipping->survey->leader];
    const bool is_replica = leader->has_application_version;
    say_entry(skipping);
    printf("  then   all nodes skip it, now and at every later start: its commands are never executed\n");
    if (leader->last > entry->index)
        printf("         the entries after it, up to %" PRIu64 ", are applied as usual\n", leader->last);
    if (is_replica)
        printf("         if it is a timer, no timer runs until the deadline or the build changes\n");
    if (entry->had_applied[0] != '\0')
        printf("  risk   %s may have applied it before a restart\n", entry->had_applied);
    if (entry->away[0] != '\0')
        printf("  risk   it may have been applied on %s (no answer, or out of service)\n", entry->away);
    if (is_risky(entry))
        printf(
            "         if its client got a reply, that write is lost, and later ones may have other results\n");
    else
        printf("  risk   no node is known to have applied it%s\n",
               entry->is_current || is_replica ? ""
                                               : ". If version 0.1.0 wrote it, there is no record of that");
}

/* The leader may be new, or about to change. */
static int ask_leader(struct skipping *skipping)
{
    const struct fl__survey *survey = skipping->survey;
    const fl_time_us until = fl__now() + skipping->asker->timeout;
    const bool forces_standby =
        skipping->agreed.has_standby && fl__settings_flag(&skipping->call->settings, "force");
    const char *way = is_risky(&skipping->agreed) || forces_standby ? "FORCE" : NULL;
    struct fl__problem problem;
    for (;;) {
        look_again(skipping); /* The question may have waited for long. */
        if (skipping->entry.stopped[0] == '\0')
            return FL__EXIT_OK;
        if (way != NULL && strcmp(skipping->entry.away, skipping->agreed.away) != 0) {
            fl__say_error(FL__CODE_NOT_SKIPPED,
                          "nothing was changed: the set of nodes that answer has just changed");
            fl__say_fact("do", "run this command again");
            return FL__EXIT_REFUSED;
        }
        const struct fl__view *leader = fl__survey_leading(survey);
        if (leader != NULL && ask_node(skipping, leader, way, &problem))
            return FL__EXIT_OK;
        if (leader != NULL && (problem.cause != FL__CAUSE_UNAVAILABLE || fl__now() >= until))
            return say_refused(skipping, leader, &problem);
        if (fl__now() >= until)
            return fl__survey_say_no_leader(survey);
    }
}

/* Names the members that run, but that this command cannot ask. False: there is none. */
static bool say_unchecked(const struct fl__survey *survey)
{
    unsigned count = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->is_up && !view->answers)
            fl__say_fact(count++ == 0 ? "now" : "", "%s runs, but was not checked: %s", view->name,
                         view->problem.text);
    if (count > 0)
        fl__say_fact("do", "repeat the command with an address of each node in --node");
    return count > 0;
}

static int refuse_skip(const struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    const struct fl__survey *survey = skipping->survey;
    if (entry->is_difference) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "entry %s is never skipped: its callers have got its results",
                      skipping->index);
        fl__say_fact("now", FL__OTHER_RESULTS);
        fl__say_fact("do", "start a corrected program, or a member that has applied the entry");
        advise(skipping, "", "or accept the new results, which changes acknowledged data: ", entry->index,
               " --accept");
    } else if (entry->coming[0] != '\0') {
        fl__say_error(FL__CODE_NOT_SKIPPED, "entry %s may still be applied on %s", skipping->index,
                      entry->coming);
        fl__say_fact("do", "wait, and run this command again. If such a node hangs, kill it first");
    } else if (entry->is_tick) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "entry %s holds no command that could be skipped",
                      skipping->index);
        advise(skipping, "do", "give the nodes more memory, or a version with a fix; then: ", entry->index,
               " --retry");
    } else if (survey->leader == survey->count) {
        return fl__survey_say_no_leader(survey);
    } else {
        return FL__EXIT_OK;
    }
    return FL__EXIT_REFUSED;
}

static int skip_everywhere(struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    int code = refuse_skip(skipping);
    if (code != FL__EXIT_OK)
        return code;
    explain_skip(skipping);
    if (is_risky(entry) && !fl__settings_flag(&skipping->call->settings, "force")) {
        fl__say_error(FL__CODE_NOT_SKIPPED, "nothing was changed: an acknowledged write may be lost");
        if (entry->away[0] == '\0')
            advise(skipping, "do",
                   "go back to the memory and the version that applied it; then: ", entry->index, " --retry");
        else if (!say_unchecked(skipping->survey))
            fl__say_fact("do", "start or repair %s, and run this command again", entry->away);
        advise(skipping, "", "or accept the loss: ", entry->index, " --force");
        return FL__EXIT_REFUSED;
    }
    if (!is_agreed(skipping, "Skip the entry?"))
        return FL__EXIT_REFUSED;
    code = ask_leader(skipping);
    return code == FL__EXIT_OK ? await(skipping) : code;
}

/* ----------------------------------------------------------------------------------------------- the verb */

static int say_other_entry(const struct skipping *skipping)
{
    const fl_index next = fl__fatal_entry_next(skipping->survey);
    if (skipping->entry.stopped[0] == '\0')
        fl__say_error(FL__CODE_NOT_SKIPPED, "no node%s has stopped at entry %s; nothing was changed",
                      skipping->entry.away[0] != '\0' ? " that answers" : "", skipping->index);
    else
        fl__say_error(FL__CODE_NOT_SKIPPED, "a node has applied entry %s, and has stopped at a later one",
                      skipping->index);
    if (next != 0)
        advise(skipping, "do", "", next, "");
    else if (!say_unchecked(skipping->survey))
        fl__say_fact("do", "fairlead status%s", skipping->options);
    return FL__EXIT_REFUSED;
}

/* Nodes that were started a moment ago have not elected a leader, or reached the entry. */
static bool is_unsettled(const struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    return entry->stopped[0] != '\0' && entry->passed[0] == '\0' &&
           (entry->coming[0] != '\0' ||
            (skipping->survey->leader == skipping->survey->count && !entry->is_difference));
}

static int choose(struct skipping *skipping)
{
    const struct fl__fatal_entry *entry = &skipping->entry;
    const fl_time_us until = fl__now() + skipping->asker->timeout;
    if (entry->stopped[0] != '\0' && fl__settings_flag(&skipping->call->settings, "retry"))
        return retry(skipping);
    while (is_unsettled(skipping) && fl__now() < until)
        look_again(skipping);
    if (entry->stopped[0] != '\0' && fl__settings_flag(&skipping->call->settings, "accept"))
        return accept_results(skipping);
    if (entry->stopped[0] == '\0' || (entry->later != 0 && entry->passed[0] == '\0'))
        return say_other_entry(skipping);
    fl__fatal_entry_describe(skipping->survey, skipping->asker);
    return entry->passed[0] != '\0' ? copy(skipping) : skip_everywhere(skipping);
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    uint64_t index = 0;
    struct skipping skipping = {.call = call, .survey = survey, .asker = asker};
    (void)fl__value_count(call->arguments[0], &index);
    snprintf(skipping.index, sizeof skipping.index, "%" PRIu64, index);
    fl__advice_cluster(&call->settings, skipping.options, sizeof skipping.options);
    fl__fatal_entry_find(survey, index, &skipping.entry);
    const struct fl__view *waiting = skipping.entry.stopped[0] == '\0' ? find_cut(survey) : NULL;
    return waiting != NULL ? accept_cut(&skipping, waiting) : choose(&skipping);
}

static int run_skip(const struct fl__command_line *call)
{
    uint64_t index;
    if (!fl__value_count(call->arguments[0], &index) || index == 0) {
        fl__say_error(FL__CODE_USAGE, "\"%s\" is not the index of an entry", call->arguments[0]);
        fl__say_fact("do", "to see the index: %s doctor%s", call->program,
                     FL__CLUSTER_OPTIONS(&call->settings));
        return FL__EXIT_USAGE;
    }
    if (fl__settings_flag(&call->settings, "accept") && fl__settings_flag(&call->settings, "retry")) {
        fl__say_error(FL__CODE_USAGE, "--accept and --retry exclude each other");
        fl__say_fact("do", "leave out one of them");
        return FL__EXIT_USAGE;
    }
    return fl__survey_act(call, 0, act);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option skip_options[] = {
    {.name = "retry", .kind = FL__FLAG, .help = "do not skip: the nodes try the entry once more"},
    {.name = "accept",
     .kind = FL__FLAG,
     .help = "do not skip: let a changed program change acknowledged data"},
    {.name = "force", .kind = FL__FLAG, .help = "even if an acknowledged write may be lost"},
    {.name = "yes", .kind = FL__FLAG, .help = "do not ask for confirmation"},
    ROWS_CLUSTER("30s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_skip = {
    .name = "skip",
    .arguments = "ENTRY",
    .summary = "get past a log entry that crashes the nodes",
    .options = skip_options,
    .run = run_skip,
    .notes =
        "A node that has crashed twice while applying the same entry stops before that entry. A node that "
        "runs out of memory within an entry stops at once. `fairlead status` and `fairlead doctor` name the "
        "entry.\n\n"
        "If another node has applied the entry, the stopped nodes copy its state, and no write is lost. If "
        "none has, all nodes skip the entry permanently. The command shows which it will do, and asks for "
        "confirmation.\n\n"
        "Skipping needs --force if a node does not answer, or may have applied the entry before a restart: then "
        "the write may have been acknowledged to its client. Use --retry if the nodes were only killed, or "
        "have more memory now.\n\n"
        "A replica of the library can also stop because its program computes other results than callers got. Such "
        "an entry is never skipped. Start a corrected program, or use --accept, which changes acknowledged data. "
        "--accept also lets a new release run the last writes of an old one that was killed before it saved them.\n\n"
        "Exit: 0 done, 1 refused, 3 there is no leader, 4 no node answers, 5 done, but a later entry cannot "
        "be applied either, 6 the outcome is unknown, or not all nodes are past the entry yet.",
};
