/* rules_leases.c - the rule of `doctor` about --reads lease: all voters need it, and the promises must
 * be long enough for the distance. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/wording.h"

/* Whether the node is a voter that has told its settings. */
static bool is_known_voter(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->answers && view->voter && view->vitals.known && !fl__survey_is_gone(survey, view);
}

static void say_voters_without(struct fl__findings *out, const struct fl__survey *survey)
{
    for (unsigned k = 0; k < survey->count; k++) {
        const struct fl__view *view = &survey->views[k];
        if (is_known_voter(survey, view) && view->vitals.lease_us == 0)
            fl__finding_say(out, "now", "%s runs without leases", fl__view_name(view));
    }
}

static unsigned count_voters(const struct fl__survey *survey, bool with_leases)
{
    unsigned count = 0;
    for (unsigned k = 0; k < survey->count; k++)
        count += is_known_voter(survey, &survey->views[k]) &&
                 (survey->views[k].vitals.lease_us != 0) == with_leases;
    return count;
}

/* How long the leader counts a promise of this voter: see core/lease.c. */
static uint64_t counted_us(const struct fl__survey *survey, unsigned voter)
{
    const uint64_t own_us = survey->views[survey->leader].vitals.lease_us;
    const uint64_t given_us = survey->views[voter].vitals.lease_us;
    return (given_us < own_us ? given_us : own_us) / 10 * 9;
}

/* A promise must last until the reply to the next heartbeat arrives. */
static uint64_t needed_us(const struct fl__survey *survey, unsigned voter)
{
    const struct fl__vitals *leader = &survey->views[survey->leader].vitals;
    return leader->heartbeat_us + leader->round_trip_us[voter];
}

static bool promises_too_little(const struct fl__survey *survey, unsigned voter)
{
    return voter != survey->leader && is_known_voter(survey, &survey->views[voter]) &&
           counted_us(survey, voter) < needed_us(survey, voter);
}

bool fl__leases_are_failing(const struct fl__survey *survey)
{
    if (survey->leader >= survey->count || survey->health == FL__UNAVAILABLE)
        return false;
    const struct fl__view *leader = &survey->views[survey->leader];
    if (leader->vitals.lease_us == 0 || count_voters(survey, false) > 0)
        return false;
    unsigned enough = 0;
    for (unsigned k = 0; k < survey->count; k++)
        enough += survey->views[k].voter && (k == survey->leader || survey->views[k].connected) &&
                  !promises_too_little(survey, k);
    return !leader->vitals.has_lease || enough <= survey->voters / 2;
}

/* Returns the election time-out with which all these promises would be long enough; 0: none is too short. */
static uint64_t say_short_promises(struct fl__findings *out, const struct fl__survey *survey)
{
    uint64_t timeout_us = 0;
    for (unsigned k = 0; k < survey->count; k++) {
        if (!promises_too_little(survey, k))
            continue;
        fl__finding_say(out, "now",
                        "a promise of %s counts for %s, but a heartbeat interval and a round trip take %s",
                        fl__view_name(&survey->views[k]), FL__TIME_TEXT(counted_us(survey, k)),
                        FL__TIME_TEXT(needed_us(survey, k)));
        /* A promise counts for 45 % of the time-out. The rest is a margin for slower round trips. */
        timeout_us = 4 * needed_us(survey, k) > timeout_us ? 4 * needed_us(survey, k) : timeout_us;
    }
    return timeout_us;
}

static void report_missing_lease(const struct fl__exam *exam, struct fl__findings *out)
{
    char setting[FL__WORDING_SIZE];
    const struct fl__view *leader = &exam->survey.views[exam->survey.leader];
    fl__finding_add(out, FL__WARNING, FL__CODE_LEASES, "the leader %s cannot keep a lease",
                    fl__view_name(leader));
    uint64_t timeout_us = say_short_promises(out, &exam->survey);
    if (timeout_us == 0) {
        fl__finding_say(out, "cause", "unknown: the settings fit");
        fl__finding_say(out, "do", "check the voters' load and network, and the leader's time daemon");
        return;
    }
    if (timeout_us < leader->vitals.election_timeout_us)
        timeout_us = leader->vitals.election_timeout_us;
    fl__finding_say(
        out, "do", "restart the voters one at a time, all with: %s",
        fl__wording_election_timeout(&exam->survey, (timeout_us + 99999) / 100000 * 100, setting));
}

void fl__rules_leases_agree(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const unsigned with = count_voters(survey, true), without = count_voters(survey, false);
    if (exam->lacks_lease)
        report_missing_lease(exam, out);
    if (with == 0 || without == 0 || survey->leader >= survey->count)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_LEASES, "only some voters have %s",
                    FL__WORDING(survey, LEASES));
    say_voters_without(out, survey);
    fl__finding_say(out, "do", "restart these nodes one at a time, with: %s", FL__WORDING(survey, LEASES));
    fl__finding_say(out, "or", "restart the other voters without it");
}
