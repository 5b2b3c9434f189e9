/* plan.c - decides which states a history can restore: see plan.h. */
#include "host/archive/plan.h"

#include "host/node/roster.h"
#include "log/log.h"

#define NO_ENTRY UINT64_MAX

/* -------------------------------------------------------------------------------------------------- bases */

/* F3 of replication/fatal.c. */
static bool may_hold_skipped_entry(const struct fl__roster *roster, fl_index index)
{
    for (uint32_t k = 0; k < roster->skip_count; k++)
        if (roster->skips[k].index <= index && index < roster->skips[k].decided)
            return true;
    return false;
}

bool fl__restore_is_void(const struct fl__roster *roster, fl_index index)
{
    return may_hold_skipped_entry(roster, index) || fl__release_record_voids(&roster->release, index);
}

/* Moves the end of a restore before the writes that a switch has voided. A later switch repeats `void_until`
 * if it voids nothing itself, and such a switch has a release of valid writes before it. */
static fl_index end_before_void_writes(const struct fl__history *history, fl_index last)
{
    const struct fl__history_switch *next = NULL;
    fl_index opened = 0; /* Of the release that has the entry `last`. */
    for (size_t k = 0; k < history->switch_count; k++) {
        const struct fl__history_switch *change = &history->switches[k];
        if (change->opened <= last && change->opened > opened)
            opened = change->opened;
        if (change->opened > last && (!next || change->opened < next->opened))
            next = change;
    }
    /* After a gap, the history may lack the switch that has opened the release with the entry `last`. */
    const bool is_release_known = next && last <= next->listed_until;
    const bool is_decided = is_release_known && next->opened <= history->commit;
    const bool has_voided_writes = is_decided && next->void_until > opened && next->void_until > next->base;
    /* If the switch has begun with the empty state, all writes are void, and the first entry is none. */
    const fl_index base = has_voided_writes && next->base > 0 ? next->base : 1;
    return has_voided_writes && base < last ? base : last;
}

/* Each configuration repeats all earlier skips, so the newest one knows them all. A base among void writes
 * leads to no state, because each restore that would use it ends before it. */
static bool is_usable(const struct fl__history *history, const struct fl__history_base *base)
{
    const bool is_among_void_writes = end_before_void_writes(history, base->index) < base->index;
    return !base->is_damaged && !is_among_void_writes &&
           !may_hold_skipped_entry(history->newest, base->index);
}

/* The last entry to which a usable base leads. */
static fl_index find_reach(const struct fl__history *history, const struct fl__history_base *base)
{
    fl_index reach = fl__history_reach(history, base->index);
    for (size_t k = 0; k < history->switch_count; k++) {
        const struct fl__history_switch *change = &history->switches[k];
        const bool ends_use_of_base = base->index < change->opened && base->index != change->base;
        if (ends_use_of_base && change->opened <= reach)
            reach = change->opened - 1;
    }
    return reach;
}

/* The newest base that leads to this entry, because it has the shortest replay. NULL: none does. */
static struct fl__history_base *choose_base(const struct fl__history *history, fl_index last)
{
    for (size_t k = history->base_count; last > 0 && k-- > 0;) {
        struct fl__history_base *base = &history->bases[k];
        if (base->index <= last && is_usable(history, base) && find_reach(history, base) >= last)
            return base;
    }
    return NULL;
}

/* ------------------------------------------------------------------------------------------------ periods */

/* The complete date in the newest mark up to this entry; 0: there is none. An entry gets its date before it
 * is committed, so that date may be later than those of the next entries. Older marks do not count, because
 * the cluster may have set its date back since. */
static uint64_t find_marked_date(const struct fl__history *history, fl_index index)
{
    fl_index marked = 0;
    uint64_t wall_us = 0;
    for (size_t k = 0; k < history->span_count; k++) {
        const struct fl__history_span *span = &history->spans[k];
        if (span->end.complete_us == 0 || span->durable.index > index || span->durable.index < marked)
            continue;
        if (span->durable.index > marked || span->end.complete_us > wall_us)
            wall_us = span->end.complete_us;
        marked = span->durable.index;
    }
    return wall_us;
}

/* The latest date at which the cluster is known to have had no acknowledged write after this entry. */
static uint64_t find_last_date(const struct fl__history *history, fl_index index)
{
    uint64_t wall_us = find_marked_date(history, index);
    for (size_t k = 0; k < history->base_count; k++)
        if (history->bases[k].index == index && history->bases[k].wall_us > wall_us)
            wall_us = history->bases[k].wall_us;
    for (size_t k = 0; k < history->span_count; k++) {
        const struct fl__archive_mark *end = &history->spans[k].end;
        if (end->last.index == index && end->last_us > wall_us)
            wall_us = end->last_us;
    }
    return wall_us;
}

bool fl__restore_next_period(const struct fl__history *history, struct fl__restore_period *period)
{
    struct fl__restore_period next = {.last = 0};
    for (size_t k = 0; k < history->base_count; k++) {
        const struct fl__history_base *base = &history->bases[k];
        const bool is_in_earlier_period = period->last != 0 && base->index <= period->last;
        if (is_in_earlier_period || !is_usable(history, base))
            continue;
        if (next.last != 0 && base->index > next.last + 1)
            break;
        if (next.last == 0) { /* The state before the first entry is of no cluster. */
            next.first = base->index > 0 ? base->index : 1;
            next.first_us = base->wall_us;
        }
        const fl_index reach = find_reach(history, base);
        next.last = reach > next.last ? reach : next.last;
    }
    if (next.last == 0)
        return false;
    next.last_us = find_last_date(history, next.last);
    *period = next;
    return true;
}

/* -------------------------------------------------------------------------------------------------- dates */

struct search {
    uint64_t wall_us;
    fl_index found;
};

static int stop_at_date(void *context, struct fl__entry *entry, uint64_t wall_us)
{
    struct search *search = context;
    if (wall_us < search->wall_us)
        return FL_OK;
    search->found = entry->index;
    return FL_EEXIST;
}

/* Sets *out to the first known entry that has reached the date, or to NO_ENTRY. */
static int find_first_at_date(struct fl__history *history, uint64_t wall_us, fl_index *out)
{
    struct search search = {.wall_us = wall_us, .found = NO_ENTRY};
    for (size_t k = 0; k < history->span_count && search.found == NO_ENTRY; k++) {
        const struct fl__history_span *span = &history->spans[k];
        if (span->end.highest_us < wall_us)
            continue;
        const struct fl__archive_link previous = {.index = span->previous.index};
        const int result = fl__history_read(history, previous, span->end.last.index, stop_at_date, &search);
        if (result != FL_OK && search.found == NO_ENTRY)
            return result;
    }
    for (size_t k = 0; k < history->base_count; k++) {
        const struct fl__history_base *base = &history->bases[k];
        if (base->index > 0 && base->wall_us >= wall_us && base->index < search.found)
            search.found = base->index;
    }
    *out = search.found;
    return FL_OK;
}

/* Sets *last to the last entry before the date. If the history lacks that entry, *last is only some entry in
 * the same gap, or after the end. */
static int find_last_before_date(struct fl__history *history, uint64_t wall_us, fl_index *last)
{
    fl_index first_dropped;
    const int result = find_first_at_date(history, wall_us, &first_dropped);
    if (result != FL_OK)
        return result;
    /* An idle cluster has no entry at the date. But the archiver may have noted that it missed no write. */
    for (struct fl__restore_period period = {0}; fl__restore_next_period(history, &period);) {
        if (period.last < first_dropped && period.last_us >= wall_us) {
            *last = period.last;
            return FL_OK;
        }
    }
    *last = first_dropped != NO_ENTRY ? first_dropped - 1 : NO_ENTRY;
    return FL_OK;
}

/* -------------------------------------------------------------------------------------------------- plans */

bool fl__restore_opens_release(const struct fl__history *history, fl_index index)
{
    for (size_t k = 0; k < history->switch_count; k++)
        if (history->switches[k].opened == index)
            return true;
    return false;
}

/* No base leads to plan->last. */
static enum fl__restore_refusal find_refusal(const struct fl__history *history, struct fl__restore_plan *plan)
{
    struct fl__restore_period period = {0};
    while (plan->later.last == 0 && fl__restore_next_period(history, &period))
        *(period.last < plan->last ? &plan->earlier : &plan->later) = period;
    if (plan->earlier.last == 0)
        return plan->later.last == 0 ? FL__RESTORE_NO_BASE : FL__RESTORE_TOO_EARLY;
    return plan->earlier.last >= history->claimed ? FL__RESTORE_TOO_LATE : FL__RESTORE_GAP;
}

/* Makes a plan from the history's lists as they are. Errors are those of fl__history_read(). */
static int choose(struct fl__history *history, struct fl__restore_target target, struct fl__restore_plan *out)
{
    *out = (struct fl__restore_plan){.asked = history->claimed};
    if (target.kind == FL__RESTORE_BEFORE_ENTRY)
        out->asked = target.value > 0 ? target.value - 1 : 0;
    if (target.kind == FL__RESTORE_BEFORE_DATE) {
        const int result = find_last_before_date(history, target.value, &out->asked);
        if (result != FL_OK)
            return result;
    }
    out->last = end_before_void_writes(history, out->asked);
    out->base = choose_base(history, out->last);
    out->refusal = out->base ? FL__RESTORE_POSSIBLE : find_refusal(history, out);
    return FL_OK;
}

static int check_files(struct fl__history *history, const struct fl__restore_plan *plan)
{
    const struct fl__archive_link base = {.index = plan->base->index, .term = plan->base->term};
    /* Opening a node's directory has read all its entries. */
    const int result = history->log ? FL_OK : fl__history_read(history, base, plan->last, NULL, NULL);
    return result == FL_OK ? fl__history_check_base(history, plan->base) : result;
}

/* A refusal names the state after this entry as an alternative, so its files must be intact too. */
static int check_nearest(struct fl__history *history, fl_index asked)
{
    struct fl__restore_plan plan = {.last = end_before_void_writes(history, asked)};
    plan.base = choose_base(history, plan.last);
    return plan.base ? check_files(history, &plan) : FL_OK;
}

static int check_plan(struct fl__history *history, const struct fl__restore_plan *plan)
{
    if (plan->refusal == FL__RESTORE_POSSIBLE)
        return check_files(history, plan);
    const int result = check_nearest(history, plan->earlier.last);
    return result == FL_OK ? check_nearest(history, plan->later.first) : result;
}

/* Each repetition follows a span that was shortened or a base that was marked, so the loop ends. */
int fl__restore_plan(struct fl__history *history, struct fl__restore_target target,
                     struct fl__restore_plan *out)
{
    for (;;) {
        int result = choose(history, target, out);
        if (result == FL_OK)
            result = check_plan(history, out);
        if (result != FL_ESTALE)
            return result;
    }
}

uint64_t fl__restore_plan_size(const struct fl__history *history, const struct fl__restore_plan *plan)
{
    uint64_t size = plan->base->size;
    for (size_t k = 0; k < history->span_count; k++) {
        const struct fl__history_span *span = &history->spans[k];
        const fl_index count = span->end.last.index - span->previous.index;
        if (span->end.last.index <= plan->base->index || span->previous.index >= plan->last || count == 0)
            continue;
        const fl_index end = span->end.last.index < plan->last ? span->end.last.index : plan->last;
        size += span->size / count * (end - span->previous.index);
    }
    return size;
}
