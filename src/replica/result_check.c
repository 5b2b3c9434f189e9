/* result_check.c - compares a member's results with those that the callers got: see result_check.h. */
#include "replica/result_check.h"

#include <string.h>
#include <xxhash.h>

void fl__result_check_digest(const struct fl__result_check *check, const struct fl_pack *pack, fl_index index,
                             struct fl__pack_outcome *out)
{
    const struct fl__buffer *results = &pack->results.bytes;
    out->index = index;
    memcpy(out->summary, pack->summary, sizeof out->summary);
    const bool is_void = index <= check->last_void; /* C4 */
    const bool has_lost_results =
        !pack->is_summarized && results->size == 0; /* They did not fit in memory. */
    if (is_void || has_lost_results)
        out->digest = FL__DIGEST_UNKNOWN;
    else if (pack->is_summarized)
        out->digest = (uint32_t)pack->summary_hash | FL__DIGEST_IS_KNOWN | FL__DIGEST_OF_SUMMARIES;
    else
        out->digest =
            ((uint32_t)XXH3_64bits(results->data, results->size) & ~FL__DIGEST_FLAGS) | FL__DIGEST_IS_KNOWN;
}

void fl__result_check_compare(struct fl__result_check *check, const struct fl__pack_outcome *own,
                              uint32_t recorded, fl_index noticed, fl_index agreed, bool is_strict)
{
    const bool are_both_known = (own->digest & recorded & FL__DIGEST_IS_KNOWN) != 0;
    const bool have_same_kind = ((own->digest ^ recorded) & FL__DIGEST_OF_SUMMARIES) == 0;
    if (!are_both_known || !have_same_kind)
        return; /* C1 */
    if (own->digest == recorded)
        fl__result_check_note_match(check, noticed);
    else
        fl__result_check_note_difference(check, own, noticed, agreed,
                                         is_strict ? FL__STOPS_IF_AGREED : FL__STOPS_NEVER);
}

void fl__result_check_note_match(struct fl__result_check *check, fl_index noticed)
{
    fl__agreement_merge(&check->agreement, &(struct fl__agreement){.agreed = noticed});
}

void fl__result_check_note_difference(struct fl__result_check *check, const struct fl__pack_outcome *own,
                                      fl_index noticed, fl_index agreed, enum fl__stop_rule rule)
{
    struct fl__agreement *agreement = &check->agreement;
    /* C2: this member has passed the digest before, and has not found a difference in these results then. */
    const bool has_agreed = noticed <= agreed && own->index > agreement->differed;
    const bool is_accepted = own->index <= agreement->accepted;
    const bool rule_applies = rule == FL__STOPS_ALWAYS || (rule == FL__STOPS_IF_AGREED && has_agreed);
    const bool must_stop = rule_applies && !is_accepted;
    if (noticed >
        agreed) /* This is the first comparison. A replay that differs here again has not changed. */
        fl__agreement_merge(agreement, &(struct fl__agreement){.differed = own->index});
    struct fl__difference found = {.index = own->index,
                                   .noticed = noticed,
                                   .has_agreed = has_agreed,
                                   .is_accepted = is_accepted,
                                   .must_stop = must_stop,
                                   .all = {.count = 1, .last = own->index}};
    memcpy(found.summary, own->summary, sizeof own->summary);
    memcpy(found.all.summary, own->summary, sizeof own->summary);
    fl__difference_add(&check->difference, &found);
}

/* --------------------------------------------------------------------------------------------- invariants */

void fl__result_check_assert(const struct fl__result_check *check, bool has_stopped)
{
    const struct fl__difference *difference = &check->difference;
    if (difference->index == 0)
        return;
    fl_assert(difference->must_stop);    /* C3: any other difference has been passed on to the node. */
    fl_assert(has_stopped);              /* C2 */
    fl_assert(!difference->is_accepted); /* C4 */
}
