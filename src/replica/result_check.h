/* result_check.h - compares a member's results with those that the callers got.
 *
 * Each member keeps a digest of the results of each pack that it applies. The member whose callers got the
 * results puts its digest into the log: with the pack that lets the others drop those results, or alone after
 * a short quiet time. Every member that applies that entry compares the two digests, so one rule covers a
 * live member, a lagging one, a new one and a replay. A snapshot has the digests that are not yet compared.
 *
 *   C1  Missing information is no difference: a digest of 0, or two digests of different kinds.
 *   C2  A member that has matched a digest once, and now differs from it, no longer computes what it did. If
 *       the application has stops_if_results_differ, the member applies nothing more.
 *   C3  Any other difference is reported to the node, which decides: host/integrity/result_mismatch.h.
 *   C4  Results that a skip has changed are not compared. Accepted results stop no member. */
#ifndef FL_REPLICA_RESULT_CHECK_H
#define FL_REPLICA_RESULT_CHECK_H

#include "host/node/fatal_state.h"
#include "replica/pack_reader.h"

/* A digest is the low 32 bits of an XXH3 hash, except for these two bits. */
#define FL__DIGEST_OF_SUMMARIES 1u /* Its kind: it hashes the application's summaries, and not the results. */
#define FL__DIGEST_IS_KNOWN 2u     /* Set in each digest but FL__DIGEST_UNKNOWN. */
#define FL__DIGEST_FLAGS (FL__DIGEST_OF_SUMMARIES | FL__DIGEST_IS_KNOWN)
#define FL__DIGEST_UNKNOWN 0u

/* What this member has computed for one pack. */
struct fl__pack_outcome {
    fl_index index;
    uint32_t digest;
    char summary[FL__RESULT_SUMMARY_SIZE];
};

struct fl__result_check {
    struct fl__agreement agreement;
    fl_index last_void; /* A skip may have changed the results up to this entry. */
    /* The first difference since the caller has zeroed this field, or the first that stops the member. */
    struct fl__difference difference;
};

/* Whether a difference stops the member. An accepted difference never does. */
enum fl__stop_rule { FL__STOPS_NEVER, FL__STOPS_IF_AGREED /* C2 */, FL__STOPS_ALWAYS };

/* After fl__pack_run(), for the pack in the entry `index`. */
void fl__result_check_digest(const struct fl__result_check *check, const struct fl_pack *pack, fl_index index,
                             struct fl__pack_outcome *out);
/* Compares an outcome with the digest that the entry `noticed` records for it. `agreed` is the value of the
 * agreement before that entry, which may have several digests. */
void fl__result_check_compare(struct fl__result_check *check, const struct fl__pack_outcome *own,
                              uint32_t recorded, fl_index noticed, fl_index agreed, bool is_strict);

/* The two ends of a comparison with the entry `noticed`. deadline_check.h uses them too. */
void fl__result_check_note_match(struct fl__result_check *check, fl_index noticed);
void fl__result_check_note_difference(struct fl__result_check *check, const struct fl__pack_outcome *own,
                                      fl_index noticed, fl_index agreed, enum fl__stop_rule rule);

/* Asserts the invariants, between two tasks. `has_stopped`: the member applies nothing more. */
void fl__result_check_assert(const struct fl__result_check *check, bool has_stopped);

#endif
