/* health.c - judges the views of a survey: which members are up, who leads, and the verdict.
 *
 * A member is up if the cluster reaches it, whether or not this command does. The leader decides that, if it
 * answers. Otherwise a member is up if it answers, or if a node that answers hears from it.
 *
 * The verdict:
 *   healthy      all voters are up, one of them leads, and each node in the members' lists has joined
 *   degraded     a majority of the voters is up and one of them leads, but not all work, or the one that
 *                leads has no room for what is written, or states differ, or a member cannot save its state,
 *                or this command reaches the Redis ports of the followers, but not that of the leader,
 *                or a listed node has not joined, or a member is too old to be checked
 *   unavailable  nodes answer, but there is no majority of them, or none leads, or only witnesses work
 *   unknown      nobody answers, or members are too old (too_old.h) and no other member leads */
#include "base/tolerance.h"
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/query/client_port.h"
#include "cli/query/disk_fault.h"
#include "cli/query/lists.h"
#include "cli/query/refusal.h"
#include "cli/query/status_reply.h"
#include "cli/query/succession.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "cli/query/wording.h"

#include <string.h>

const char *fl__health_word(enum fl__health health)
{
    static const char *const words[] = {"healthy", "degraded", "unavailable", "unknown"};
    return words[health];
}

int fl__health_exit(enum fl__health health)
{
    static const int codes[] = {FL__EXIT_OK, FL__EXIT_DEGRADED, FL__EXIT_NO_QUORUM, FL__EXIT_UNREACHABLE};
    return codes[health];
}

const struct fl__view *fl__survey_leading(const struct fl__survey *survey)
{
    return survey->leader < survey->count ? &survey->views[survey->leader] : NULL;
}

const struct fl__view *fl__survey_first_answering(const struct fl__survey *survey)
{
    const struct fl__view *witness = NULL;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (view->answers && !view->is_witness)
            return view;
        if (view->answers && witness == NULL)
            witness = view;
    }
    return witness;
}

const struct fl__view *fl__member_find(const struct fl__survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (strcmp(survey->views[i].name, name) == 0)
            return &survey->views[i];
    return NULL;
}

bool fl__survey_is_gone(const struct fl__survey *survey, const struct fl__view *view)
{
    return survey->leader < survey->count && view->named_in < survey->views[survey->leader].named_in;
}

int fl__survey_find_seed(const struct fl__survey *survey, const char *address)
{
    for (unsigned k = 0; k < survey->scope.seed_count; k++)
        if (strcmp(survey->scope.seeds[k], address) == 0)
            return (int)k;
    return -1;
}

bool fl__survey_is_partial(const struct fl__survey *survey)
{
    unsigned unknown = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        unknown +=
            view->voter && !view->answers && !view->is_up && fl__survey_find_seed(survey, view->address) < 0;
    return survey->scope.is_named && !survey->is_new && survey->health == FL__UNAVAILABLE &&
           unknown > survey->voters / 2;
}

bool fl__survey_runs_removed(const struct fl__survey *survey, unsigned node)
{
    return survey->views[node].answers && fl__survey_is_gone(survey, &survey->views[node]);
}

bool fl__survey_has_long_entry(const struct fl__survey *survey, const struct fl__view *view)
{
    const bool is_long = (view->applying != 0 && view->applying_us >= FL__LONG_ENTRY_US) ||
                         (view->callback_us >= FL__LONG_ENTRY_US && view->machine_problem[0] == '\0');
    return view->answers && is_long && !fl__survey_is_gone(survey, view);
}

const struct fl__view *fl__survey_find_long_entry(const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (fl__survey_has_long_entry(survey, &survey->views[i]))
            return &survey->views[i];
    return NULL;
}

const struct fl__view *fl__survey_informant(const struct fl__survey *survey, unsigned member)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (i != member && view->answers && (view->vitals.reaches >> member & 1))
            return view;
    }
    return NULL;
}

unsigned fl__survey_missing(const struct fl__survey *survey, char *out, size_t size)
{
    unsigned count = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < survey->count; i++) {
        if (survey->views[i].answers || fl__survey_informant(survey, i) != NULL)
            continue;
        fl__text_append(out, size, ", ", "%s", survey->views[i].name);
        count++;
    }
    return count;
}

static const struct fl__view *first_opening(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && view->is_opening)
            return view;
    return NULL;
}

/* A log has its first entry as soon as all members have met. */
static bool is_new(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && (view->founded || view->damaged || view->last > 0))
            return false;
    return fl__survey_first_answering(survey) != NULL;
}

static bool find_refusal(const struct fl__survey *survey, struct fl__peer_refusal *out)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (fl__refusal_find(survey, &survey->views[i], out))
            return true;
    return false;
}

static void judge_new(struct fl__survey *survey)
{
    char missing[400], text[FL__REFUSAL_TEXT_SIZE];
    struct fl__peer_refusal refusal;
    survey->health = FL__UNAVAILABLE;
    if (find_refusal(survey, &refusal))
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the nodes that answer have no data, and %s", fl__refusal_text(&refusal, text));
    else if (fl__survey_missing(survey, missing, sizeof missing) > 0)
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the bootstrap needs all %u members; missing: %s", survey->voters, missing);
    else if (survey->voters <= 1)
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: the cluster is bootstrapping");
    else
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the bootstrap needs all %u members connected to each other", survey->voters);
}

/* Of members whose Redis address nobody knows: members tell it to each other when they meet. */
static void explain_silence(struct fl__survey *survey)
{
    const struct fl__view *asked = fl__survey_first_answering(survey);
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        const struct fl__view *informant = fl__survey_informant(survey, i);
        if (!view->answers && view->problem.cause == FL__CAUSE_NONE)
            snprintf(view->problem.text, sizeof view->problem.text, "it has not answered yet");
        if (view->answers || view->address[0] != '\0' || fl__view_is_too_old(view))
            continue;
        struct fl__peer_refusal refusal;
        char text[FL__REFUSAL_TEXT_SIZE];
        const enum fl__cause cause = FL__CAUSE_NO_ADDRESS;
        if (informant != NULL && view->is_witness)
            fl__problem_set(&view->problem, cause, "%s is connected to it, but has passed on no answer",
                            informant->name);
        else if (informant != NULL)
            fl__problem_set(&view->problem, cause,
                            "%s is connected to it, but does not know its %s address yet", informant->name,
                            FL__WORDING(survey, PORT));
        else if (view->is_witness && fl__refusal_find(survey, view, &refusal))
            fl__problem_set(&view->problem, cause, "%s", fl__refusal_text(&refusal, text));
        else if (fl__refusal_find(survey, view, &refusal))
            fl__problem_set(&view->problem, cause, "its %s address is not known; %s",
                            FL__WORDING(survey, PORT), fl__refusal_text(&refusal, text));
        else if (view->is_witness && asked == NULL)
            fl__problem_set(&view->problem, cause,
                            "its state is unknown: a witness can be asked only through a data node");
        else if (view->is_witness)
            fl__problem_set(
                &view->problem, cause,
                "%s is not connected to it. It is down, cut off, or waits to join: see its log, or /readyz?verbose on its web port",
                asked->name);
        else if (asked != NULL && view->peer[0] != '\0')
            fl__problem_set(&view->problem, cause, "%s does not reach its peer port, %s", asked->name,
                            view->peer);
        else
            fl__problem_set(&view->problem, cause, "its address is not known");
    }
}

static bool leads(const struct fl__view *view)
{
    return view->answers && strcmp(view->role, "leader") == 0;
}

/* The member that the node follows, unless that member has answered otherwise; survey->count: none. */
static unsigned find_followed(const struct fl__survey *survey, const struct fl__view *view)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *other = &survey->views[i];
        const bool is_heard = (view->vitals.reaches & ~view->vitals.silent) >> i & 1;
        if (other == view
                ? leads(view)
                : view->answers && is_heard && !other->answers && strcmp(other->name, view->leader) == 0)
            return i;
    }
    return survey->count;
}

/* The reporter is the node that knows a leader in the highest term. */
static const struct fl__view *find_reporter(struct fl__survey *survey)
{
    const struct fl__view *reporter = NULL;
    survey->leader_seen = survey->count;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const unsigned followed = find_followed(survey, view);
        if (followed == survey->count || (reporter != NULL && view->term <= reporter->term))
            continue;
        reporter = view;
        survey->leader_seen = followed;
    }
    survey->leader = reporter != NULL && leads(reporter) ? survey->leader_seen : survey->count;
    return reporter;
}

static bool is_up(const struct fl__survey *survey, const struct fl__view *reporter, unsigned member)
{
    const struct fl__view *view = &survey->views[member];
    const bool is_by_leader = survey->leader < survey->count;
    bool is_heard = false;
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        if (other->answers && other != view && (other == reporter || !is_by_leader))
            is_heard |= (other->vitals.reaches & ~other->vitals.silent) >> member & 1;
    if (!view->answers)
        return is_heard;
    if (reporter == NULL || view == reporter || is_heard)
        return true;
    /* It follows the same leader, which may only have missed its last heartbeats. */
    if (view->ready && view->term == reporter->term && (view->connected || !is_by_leader))
        return true;
    /* It answers no heartbeat until it has stored the leader's term. */
    if (view->connected && view->term == reporter->term && view->vitals.sync_wait_us > 0)
        return true;
    /* A node that has another fault is counted under that one. */
    return view->damaged || !view->founded || view->last == 0 || fl__refusal_excludes(survey, view) ||
           fl__survey_is_gone(survey, view);
}

uint64_t fl__view_faults(const struct fl__view *view)
{
    return view->answers ? fl__faults_parse(view->fault_words) : 0;
}

bool fl__view_has(const struct fl__view *view, uint64_t faults)
{
    return (fl__view_faults(view) & faults) != 0;
}

/* What keeps a member from working, in the order of the verdict. */
enum condition {
    CATCHING_UP,
    STARTING,
    BELOW_FLOOR,
    LAGGING,
    DAMAGED,
    STANDING_BY,
    QUARANTINED,
    SUSPENDED,
    HUNG,
    FULL,
    IMPAIRED,
    SUCCEEDED,
    REFUSED,
    STOPPED,
    TOO_OLD,
    WORKING
};

static const struct {
    const char *counted, *state; /* In the verdict, and in the member's line. */
    bool stores;                 /* The member still counts for the quorum. */
    uint64_t faults; /* A fault that is not listed means DAMAGED or IMPAIRED, by what it forbids. */
} conditions[] = {
    [CATCHING_UP] = {"catching up", NULL, true,
                     FL__FAULT(LOADING) | FL__FAULT(NO_LEADER) | FL__FAULT(CATCHING_UP) | FL__FAULT(REMOVED)},
    [STARTING] = {"starting", NULL, true, FL__FAULT(ON_TRIAL)},
    [BELOW_FLOOR] = {"waiting for the upgrade", NULL, true, FL__FAULT(BELOW_FLOOR)},
    [LAGGING] = {"lagging", NULL, true,
                 FL__FAULT(LAGGING) | FL__FAULT(APPLIES_LATE) | FL__FAULT(READS_WAIT) |
                     FL__FAULT(PASSED_OVER)},
    [DAMAGED] = {"damaged", "damaged", false, 0},
    [STANDING_BY] = {"standing by", "stands by", true, FL__FAULT(STANDING_BY)},
    [QUARANTINED] = {"quarantined", "quarantined", true, FL__FAULT(QUARANTINED) | FL__FAULT(OUTVOTED)},
    [SUSPENDED] = {"suspended", "suspended", true,
                   FL__FAULT(LOAD_FAILED) | FL__FAULT(CALLBACK_STUCK) | FL__FAULT(CANNOT_APPLY) |
                       FL__FAULT(IN_DOUBT)},
    [HUNG] = {"with a hung disk", "disk hangs", false, FL__FAULT(DISK_HUNG)},
    [FULL] = {"with a full disk", "disk full", true, FL__FAULT(DISK_FULL)},
    [IMPAIRED] = {"impaired", "impaired", true, 0},
    [SUCCEEDED] = {"stopped by a successor", "has a successor", false, 0},
    [REFUSED] = {"refused", "refused", false, FL__FAULT(REFUSED)},
    [STOPPED] = {"stopped at an entry", "stopped", true, FL__FAULT(FATAL_ENTRY)},
    [TOO_OLD] = {"too old", NULL, true, 0},
    [WORKING] = {NULL, NULL, true, 0},
};

/* The node's first fault decides. Members that are all equally slow stay ready, and so count as working. */
static enum condition own_condition(const struct fl__view *view)
{
    const unsigned actions = FL__SERVE | FL__SERVE_BESIDE_FIT | FL__CAMPAIGN;
    const struct fl__fault_row *first = fl__faults_first(fl__view_faults(view), actions);
    if (view->succession == FL_SUCCESSION_STOPPED)
        return SUCCEEDED;

    /* A trial loads states, and may begin before the member knows a leader. So these faults are normal. */
    const uint64_t of_any_start = FL__FAULT(LOADING) | FL__FAULT(NO_LEADER);
    if (fl__faults_first(fl__view_faults(view) & ~of_any_start, actions) ==
        fl__fault_row(FL__NODE_FAULT_ON_TRIAL))
        return STARTING;
    for (enum condition k = 0; first != NULL && k < WORKING; k++)
        if (conditions[k].faults & fl__faults_parse(first->word))
            return k == LAGGING && view->ready ? WORKING : k;
    return view->damaged ? DAMAGED : first != NULL ? IMPAIRED : view->ready ? WORKING : CATCHING_UP;
}

static enum condition condition_of(const struct fl__survey *survey, const struct fl__view *view)
{
    if (fl__view_is_too_old(view))
        return TOO_OLD;
    if (!view->answers)
        return view->has_match && fl__survey_behind(survey, view) >= FL__FAR_BEHIND ? CATCHING_UP : WORKING;
    const enum condition own = fl__refusal_excludes(survey, view) ? REFUSED : own_condition(view);
    return own == WORKING && !view->voter ? CATCHING_UP : own;
}

bool fl__view_is_quarantined(const struct fl__view *view)
{
    return own_condition(view) == QUARANTINED;
}

bool fl__view_is_starting(const struct fl__view *view)
{
    return own_condition(view) == STARTING;
}

bool fl__view_is_catching_up(const struct fl__view *view)
{
    return view->answers && own_condition(view) <= LAGGING;
}

const char *fl__view_impairment(const struct fl__survey *survey, const struct fl__view *view)
{
    return conditions[condition_of(survey, view)].state;
}

bool fl__survey_counts_as_voter(const struct fl__survey *survey, const struct fl__view *view)
{
    return (view->voter || view->old_votes) && !fl__survey_is_gone(survey, view);
}

bool fl__survey_is_working(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->is_up && condition_of(survey, view) == WORKING;
}

/* The voters. `in` counts those that are up, by their condition. */
struct tally {
    unsigned running, storing, cut_off, denying, outside, in[WORKING + 1];
    unsigned working_witnesses;
    unsigned undrained; /* Data voters that work, and are not drained. */
    /* Data voters that work, lead, or are ready despite a fault such as a full disk. Those that are drained
     * could serve, but accept no clients. */
    unsigned serving, drained;
};

static void count_voter(const struct fl__survey *survey, const struct fl__view *view, struct tally *tally)
{
    const enum condition condition = condition_of(survey, view);
    tally->cut_off += !view->is_up && view->answers;
    if (!view->is_up)
        return;
    tally->running++;
    tally->outside += fl__view_waits_to_join(view);
    tally->storing += conditions[condition].stores;
    tally->in[condition]++;
    if (view->is_witness) {
        tally->working_witnesses += condition == WORKING;
    } else {
        const bool is_drained = view->answers ? view->drained : view->takes_no_clients;
        const bool could_serve = condition == WORKING || view->ready || leads(view);
        /* The program of an embedded node decides by itself whether it serves during a drain. */
        const bool refuses_clients = view->answers && view->drained && !view->is_embedded;
        tally->serving += could_serve && !refuses_clients;
        tally->drained += could_serve && refuses_clients;
        tally->undrained += condition == WORKING && !is_drained;
    }
    tally->denying += view->answers
                          ? fl__view_is_relayed(view) && fl__problem_is_reply(&view->problem)
                          : fl__problem_is_reply(&view->problem) || view->problem.cause == FL__CAUSE_TLS;
}

/* No data voter works, and the cause is in their state machines, or in the cluster's level. */
static bool is_halted(const struct tally *tally)
{
    const bool does_none_work = tally->in[WORKING] == tally->working_witnesses;
    return does_none_work &&
           tally->in[STOPPED] + tally->in[SUSPENDED] + tally->in[STANDING_BY] + tally->in[BELOW_FLOOR] > 0;
}

/* Witnesses and drained nodes can have a quorum and a leader, but they answer no client. */
static bool has_no_server(const struct fl__survey *survey, const struct tally *tally)
{
    return tally->serving == 0 && (survey->witnesses > 0 || tally->drained > 0);
}

static void append_count(char *text, size_t size, unsigned count, const char *what)
{
    if (count > 0)
        fl__text_append(text, size, "", ", %u %s", count, what);
}

/* Of two members that report on each other, the one that knows the later comparison is right. */
static bool has_different_states(const struct fl__survey *survey)
{
    for (unsigned a = 0; a < survey->count; a++) {
        const struct fl__vitals *one = &survey->views[a].vitals;
        for (unsigned b = 0; b < survey->count; b++)
            if ((one->differs >> b & 1) && one->compared[b] >= survey->views[b].vitals.compared[a])
                return true;
    }
    return false;
}

/* A trouble with the members' states that the counts of voters do not show; NULL: there is none. */
static const char *find_state_trouble(const struct fl__survey *survey, const struct tally *tally)
{
    const char *trouble = NULL;
    if (tally->in[QUARANTINED] + tally->in[SUSPENDED] + tally->in[STOPPED] > 0)
        return NULL;
    if (has_different_states(survey))
        return "nodes have different data";
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!view->answers || fl__survey_is_gone(survey, view))
            continue;
        if (view->outvoted != 0)
            return "nodes have different data";
        if (fl__view_has_other_results(view) || view->fatal_is_difference)
            return "results differ from those that callers got";
        if (view->snapshot_failed != 0 && own_condition(view) == FULL && view->voter && view->is_up)
            continue; /* The verdict counts the full disk, which is the cause. */
        if (view->snapshot_failed != 0 && fl__disk_lacks_snapshot_space(view))
            trouble = "a disk had no space for a snapshot";
        else if (fl__view_has_failing_machine(view))
            trouble = view->snapshot_failed != 0 ? "snapshots fail" : "a state machine fails";
        else if (trouble == NULL && view->ready && fl__view_has(view, FL__FAULT(APPLIES_LATE)))
            trouble = "entries are applied late";
    }
    return trouble;
}

/* Clients beside this command would get no service. An embedded node has no clients at its admin port. */
static bool is_leader_port_blocked(const struct fl__survey *survey)
{
    const bool is_server = !fl__survey_first_answering(survey)->is_embedded;
    return is_server && fl__survey_is_port_blocked(survey, &survey->views[survey->leader_seen]);
}

/* The cluster has a leader and a quorum. */
static void judge_serving(struct fl__survey *survey, const struct tally *tally, const char *extra)
{
    const struct fl__view *leader = &survey->views[survey->leader_seen],
                          *informant = fl__succession_find(survey);
    const char *trouble = find_state_trouble(survey, tally);
    char full[sizeof leader->full_disks + 96] = "";
    if (leader->full_disks[0] != '\0')
        snprintf(full, sizeof full, "%s, writes are refused; ", leader->full_disks);
    else if (leader->full[0] != '\0')
        snprintf(full, sizeof full, "%s's %s is full, writes are refused until it is compacted; ",
                 leader->name, leader->full);
    else if (fl__survey_find_long_entry(survey) != NULL)
        snprintf(full, sizeof full, "%s waits for a %s; ", fl__survey_find_long_entry(survey)->name,
                 fl__survey_find_long_entry(survey)->applying != 0 ? "long entry" : "callback");
    else if (informant != NULL && informant->succession != FL_SUCCESSION_STOPPED)
        snprintf(full, sizeof full, "two clusters serve; ");
    else if (leader->held_back_by[0] != '\0')
        snprintf(full, sizeof full, "%s%swrites are held back, because even %s applies them slowly; ",
                 trouble != NULL ? trouble : "", trouble != NULL ? "; " : "", leader->held_back_by);
    else if (trouble != NULL)
        snprintf(full, sizeof full, "%s; ", trouble);
    else if (is_leader_port_blocked(survey))
        snprintf(full, sizeof full, "the leader's Redis port cannot be reached from here; ");
    char not_joined[FL__LISTS_NAMES_SIZE];
    const unsigned not_joined_count = fl__lists_not_joined(survey, not_joined);
    if (not_joined_count > 0)
        fl__text_append(full, sizeof full, "", "%s %s not joined; ", not_joined,
                        not_joined_count == 1 ? "has" : "have");
    char too_old[FL__TOO_OLD_NAMES_SIZE];
    if (fl__too_old_names(survey, too_old) > 0)
        fl__text_append(full, sizeof full, "", "the health of %s is unknown; ", too_old);
    bool is_whole = survey->up == survey->voters && full[0] == '\0' && tally->denying == 0;
    survey->health = is_whole ? FL__HEALTHY : FL__DEGRADED;
    snprintf(survey->verdict, sizeof survey->verdict, "%s: %s%u of %u up%s, %s",
             fl__health_word(survey->health), full, tally->running, survey->voters, extra,
             FL__TOLERANCE_TEXT(survey->tolerates));
}

static void judge_unavailable(struct fl__survey *survey, const struct tally *tally, const char *extra)
{
    const struct fl__view *guest = fl__survey_first_answering(survey);
    survey->health = FL__UNAVAILABLE;
    if (guest == NULL || (tally->running == 0 && survey->voters > 0)) {
        survey->health = FL__HEALTH_UNKNOWN;
        snprintf(survey->verdict, sizeof survey->verdict, "unknown: no node %sanswers",
                 guest != NULL ? "that votes " : "");
    } else if (tally->running == 0) {
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: %s is not a member of a cluster yet",
                 guest->name);
    } else if (is_new(survey)) {
        survey->is_new = true;
        judge_new(survey);
    } else {
        const bool is_stopped = is_halted(tally) && tally->running > survey->voters / 2;
        const bool lacks_data = survey->leader_seen < survey->count && has_no_server(survey, tally);
        const char *why_no_data =
            tally->drained > 0 ? ", each data voter that works is drained" : ", no data voter works";
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: %u of %u up%s%s", tally->running,
                 survey->voters, extra,
                 is_stopped            ? ""
                 : !survey->has_quorum ? ", no quorum"
                 : lacks_data          ? why_no_data
                                       : ", no leader");
    }
    /* Its log may show that the cluster is not new, or has other members. */
    const struct fl__view *opening = first_opening(survey);
    if (opening != NULL && is_new(survey))
        snprintf(survey->verdict, sizeof survey->verdict, "%s: %s is reading its log",
                 fl__health_word(survey->health), opening->name);
}

/* Members that are too old may have a quorum and a leader of their own. False: there are none, or another
 * member is known to lead. */
static bool judge_too_old(struct fl__survey *survey)
{
    char names[FL__TOO_OLD_NAMES_SIZE];
    const struct fl__view *leader = fl__survey_leader_seen(survey);
    const unsigned count = fl__too_old_names(survey, names);
    if (count == 0 || (leader != NULL && !fl__view_is_too_old(leader)))
        return false;
    survey->health = FL__HEALTH_UNKNOWN;
    snprintf(survey->verdict, sizeof survey->verdict,
             "unknown: %.500s %s a version before " FL__OLDEST_VERSION, names, count == 1 ? "runs" : "run");
    return true;
}

/* Only the sender of a database can know its size. */
static void copy_transfer_size(const struct fl__survey *survey, struct fl__view *view)
{
    for (struct fl__job *job = view->jobs; job < view->jobs + view->job_count; job++) {
        const struct fl__view *sender = job->peer[0] != '\0' ? fl__member_find(survey, job->peer) : NULL;
        for (unsigned k = 0; job->size == 0 && sender != NULL && k < sender->job_count; k++)
            if (strcmp(sender->jobs[k].peer, view->name) == 0)
                job->size = sender->jobs[k].size;
    }
}

/* Such a node may have been removed on purpose, so it leaves the health as it is. But it is named. */
static void mention_maybe_removed(struct fl__survey *survey)
{
    char names[FL__LISTS_NAMES_SIZE];
    const unsigned count = fl__lists_maybe_removed(survey, names);
    if (count > 0)
        fl__text_append(survey->verdict, sizeof survey->verdict, "; ", "%s %s", names,
                        count == 1 ? "is listed, but no member" : "are listed, but no members");
}

void fl__survey_judge(struct fl__survey *survey)
{
    struct tally tally = {.running = 0};
    char extra[192] = "";
    const struct fl__view *reporter = find_reporter(survey);
    const bool is_led = reporter != NULL;
    fl__survey_choose_peers(survey);
    explain_silence(survey);
    survey->voters = survey->witnesses = 0;
    survey->is_new = false;
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        view->is_up = is_up(survey, reporter, i);
        copy_transfer_size(survey, view);
        if (!fl__survey_counts_as_voter(survey, view))
            continue;
        survey->voters++;
        survey->witnesses += view->is_witness;
        count_voter(survey, view, &tally);
    }
    const unsigned majority = survey->voters / 2 + 1;
    /* A leader steps down without a quorum, so a follower that hears its leader vouches for one. */
    survey->has_quorum = tally.storing >= majority || (is_led && !leads(reporter) && reporter->ready);
    survey->up = tally.in[WORKING];
    survey->tolerates = is_led ? fl__tolerance_count(survey->voters, survey->up, tally.undrained) : 0;
    append_count(extra, sizeof extra, tally.cut_off, "cut off");
    /* With a leader, such a node is counted as catching up. */
    append_count(extra, sizeof extra, is_led ? 0 : tally.outside, "without data");
    /* If the leader refuses writes, the verdict names the full disks already. */
    const bool names_disks = is_led && survey->views[survey->leader_seen].full_disks[0] != '\0';
    for (enum condition k = is_led ? CATCHING_UP : DAMAGED; k < WORKING; k++)
        append_count(extra, sizeof extra, k == FULL && names_disks ? 0 : tally.in[k], conditions[k].counted);
    append_count(extra, sizeof extra, tally.denying, "turning this command away");
    if (judge_too_old(survey))
        return;
    const bool can_serve = !is_halted(&tally) && !has_no_server(survey, &tally);
    if (is_led && survey->has_quorum && can_serve && !is_new(survey))
        judge_serving(survey, &tally, extra);
    else
        judge_unavailable(survey, &tally, extra);
    if ((is_led && !leads(reporter)) || fl__survey_is_partial(survey))
        fl__text_append(survey->verdict, sizeof survey->verdict, "", ", as %s sees it",
                        (is_led ? reporter : fl__survey_first_answering(survey))->name);
    mention_maybe_removed(survey);
}

uint64_t fl__survey_behind(const struct fl__survey *survey, const struct fl__view *view)
{
    if (survey->leader == survey->count)
        return 0;
    /* A follower hears of a commit with the next heartbeat; what it holds the leader knows at once. */
    const uint64_t goal = survey->views[survey->leader].commit;

    /* A new leader's match index is 0 until it has reached the member, however much that member holds. */
    const bool leader_knows = view->has_match && (view->connected || view->match > 0);
    const uint64_t has = leader_knows ? view->match : view->applied;
    return goal > has ? goal - has : 0;
}
