/* switch.c - appends the configurations that change the release record: see R1 to R4 in release.h. */
#include "host/release/switch.h"

#include "host/node/level.h"
#include "host/release/reports.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TRIALS_US 10000000u /* A member whose trial hangs must not keep all others from serving. */

/* Whether a majority of the voters has this build, with all flags of `with` and none of `without`. */
static bool has_majority(const struct fl_node *node, uint64_t build, uint64_t with, uint64_t without)
{
    uint64_t counts[FL_MEMBERS_MAX] = {0};
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        counts[k] = report && fl__release_record_joins(&node->release.record, report->build, build) &&
                    (report->flags & (with | without)) == with;
    }
    return fl__roster_agree(&node->roster, counts) > 0;
}

/* ----------------------------------------------------------------------------------------------- verdicts */

/* Another member's history may be longer, so its trial may find what this build has changed. */
static bool awaits_trials(struct fl_node *node, uint64_t build)
{
    fl_time_us *until = &node->release.tasks->trials_until;
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        const struct fl__slot *slot = fl__reports_slot(node, k);
        /* A connection whose report has not come yet, unless the member is silent or has no build. */
        const bool is_new = !report && slot && node->now < slot->up_at + node->options.heartbeat_us;
        const bool replays = report && report->build == build && report->flags == 0 &&
                             (report->mode == FL__RELEASE_ON_TRIAL || report->mode == FL__RELEASE_UNADMITTED);
        if (!is_new && !replays)
            continue;
        *until = *until != 0 ? *until : node->now + TRIALS_US;
        return node->now < *until;
    }
    return false;
}

/* A build that was admitted still runs the writes up to this entry, because it may have answered them. */
static bool bar(struct fl_node *node, const struct fl__release_report *report,
                struct fl__release_record *next)
{
    const struct fl__admission *listed = fl__release_record_find(next, report->build);
    (void)node;
    if (!(report->flags & FL__REPORT_CHANGED) || (listed && listed->until != UINT64_MAX))
        return false;
    if (next->count == 0) { /* The earlier build ran below the level. */
        fl__release_record_set(next, report->previous, UINT64_MAX);
        (void)snprintf(next->label, sizeof next->label, "%08" PRIx32, (uint32_t)report->previous);
    }
    fl__release_record_set(next, report->build, listed ? next->index : 0);
    return true;
}

static bool admit(struct fl_node *node, const struct fl__release_report *report,
                  struct fl__release_record *next)
{
    if (!(report->flags & FL__REPORT_ASKS) || fl__release_record_find(next, report->build) ||
        awaits_trials(node, report->build))
        return false;
    fl__release_record_set(next, report->build, next->closed != 0 ? next->closed : UINT64_MAX);
    if (next->closed == 0 && (next->count == 1 || report->build == node->release.tasks->build.id))
        memcpy(next->label, report->label, sizeof next->label);
    return true;
}

/* The advice for a cut must name a build that has run the last writes, and not a canary. */
static bool relabel(struct fl_node *node, const struct fl__release_report *report,
                    struct fl__release_record *next)
{
    if (report != &node->release.tasks->own || report->mode != FL__RELEASE_RUNS || report->build == 0 ||
        next->count == 0 || strcmp(next->label, report->label) == 0)
        return false;
    memcpy(next->label, report->label, sizeof next->label);
    return true;
}

/* ----------------------------------------------------------------------------------------------- switches */

static bool close_release(struct fl_node *node, const struct fl__release_report *report,
                          struct fl__release_record *next)
{
    const struct fl__admission *listed = fl__release_record_find(next, report->build);
    if (next->closed != 0 || !(report->flags & FL__REPORT_HAS_STATE) ||
        (listed && listed->until == UINT64_MAX) ||
        !has_majority(node, report->build, FL__REPORT_HAS_STATE, FL__REPORT_ASKS) ||
        (!listed && awaits_trials(node, report->build)))
        return false;
    next->closed = next->index;
    next->next = report->build;
    for (uint32_t k = 0; k < next->count; k++)
        if (next->builds[k].until == UINT64_MAX)
            next->builds[k].until = next->closed;
    return true;
}

struct fl__release_census fl__switch_take_census(const struct fl_node *node)
{
    struct fl__release_census census = {.base = node->release.record.base, .is_settled = true};
    fl_index reached = node->roster.release.left; /* A member that has left may have applied this much. */
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        const struct fl__slot *slot = fl__reports_slot(node, k);
        if (!report || (slot && slot->state.health.is_hung)) {
            census.away = node->roster.members[k].name;
            census.is_settled &= report || !slot;
            continue;
        }
        if (report->saved > census.base) {
            census.base = report->saved;
            census.covered = 0;
        }
        if (report->snapshot.index == census.base && report->covered > census.covered)
            census.covered = report->covered;
        reached = report->reached > reached ? report->reached : reached;
        census.is_settled &= (report->flags & FL__REPORT_SETTLED) != 0;
        census.is_accepted |= (report->flags & FL__REPORT_ACCEPTS) != 0;
    }
    census.is_complete = census.covered >= node->release.record.closed ||
                         (!census.away && census.is_settled && reached <= census.covered);
    return census;
}

/* The build of a majority comes first, as after a rollback. Then comes the one that the switch was for, and
 * then one that has run before. 0: this member's build cannot begin the next release. */
static int rank(const struct fl_node *node, uint32_t place)
{
    const struct fl__release_record *record = &node->release.record;
    const struct fl__release_report *report = fl__reports_of(node, place);
    if (!report || (report->flags & FL__REPORT_CANNOT_LOAD) || node->roster.kinds[place] == FL_LEARNER)
        return 0;
    const struct fl__admission *listed = fl__release_record_find(record, report->build);
    return has_majority(node, report->build, 0, FL__REPORT_CANNOT_LOAD) ? 3
           : report->build == record->next                              ? 2
                                           : listed && listed->until == record->closed;
}

static bool may_open(const struct fl_node *node, const struct fl__release_report *report, fl_index base)
{
    uint64_t has_base[FL_MEMBERS_MAX] = {0};
    int own = 0, best = 1;
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *other = fl__reports_of(node, k);
        has_base[k] = other && other->snapshot.index == base;
        own = other == report ? rank(node, k) : own;
        best = rank(node, k) > best ? rank(node, k) : best;
    }
    return own == best && report->snapshot.index == base && fl__roster_agree(&node->roster, has_base) > 0;
}

static bool open_release(struct fl_node *node, const struct fl__release_report *report,
                         struct fl__release_record *next)
{
    const struct fl__release_record *old = &node->release.record;
    if (old->closed == 0 || !(report->flags & FL__REPORT_HAS_STATE))
        return false;
    const struct fl__release_census census = fl__switch_take_census(node);
    if (!(census.is_complete || (census.is_accepted && census.is_settled)) ||
        !may_open(node, report, census.base))
        return false;
    *next = (struct fl__release_record){.index = next->index, .opened = next->index, .base = census.base};
    for (uint32_t k = 0; k < old->count; k++)
        if (old->builds[k].until != 0)
            fl__release_record_set(next, old->builds[k].build, 0);
    fl__release_record_set(next, report->build, UINT64_MAX);
    memcpy(next->label, report->label, sizeof next->label);
    return true;
}

/* Changes the record by the first rule that applies to the report of some member. */
static bool decide(struct fl_node *node, struct fl__release_record *next)
{
    static bool (*const rules[])(struct fl_node *, const struct fl__release_report *,
                                 struct fl__release_record *) = {bar, admit, close_release, open_release,
                                                                 relabel};
    for (size_t rule = 0; rule < sizeof rules / sizeof *rules; rule++)
        for (uint32_t k = 0; k < node->roster.count; k++) {
            const struct fl__release_report *report = fl__reports_of(node, k);
            if (report && rules[rule](node, report, next))
                return true;
        }
    return false;
}

/* Below the level, only a lone member stands by. Its first decision raises the level. */
void fl__switch_look(struct fl_node *node)
{
    if (node->status.role != FL_LEADER || !node->status.leader_ready ||
        node->roster.index > node->status.commit ||
        node->roster.release.index != node->release.record.index ||
        (node->roster.level < FL__LEVEL_RELEASES && node->release.mode != FL__RELEASE_STANDS_BY)) {
        node->release.tasks->trials_until = 0;
        return;
    }
    struct fl__release_record record = node->roster.release;
    record.index = node->status.last + 1;
    if (!decide(node, &record))
        return;
    struct fl__roster *next = fl__level_copy_roster(node);
    next->release = record;
    if (fl__level_append(node, next, FL__LEVEL_RELEASES) == FL_OK) /* Otherwise the next turn tries again. */
        node->release.tasks->trials_until = 0;
}
