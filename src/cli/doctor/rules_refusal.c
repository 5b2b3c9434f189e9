/* rules_refusal.c - the rules of `doctor` about nodes that refuse each other, and about certificate files
 * with faults. A finding is about the node on which the operator has to change something. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/doctor/doctor.h"
#include "cli/query/embedded.h"
#include "cli/query/refusal.h"
#include "cli/query/remedy.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "cli/query/wording.h"

#include <string.h>

bool fl__certificate_has_expired(const struct fl__view *view)
{
    const uint64_t expires_s = view->vitals.certificate_expires_s;
    return fl__remedy_has_expired(view) || (expires_s != 0 && expires_s <= view->vitals.wall_us / 1000000);
}

/* -------------------------------------------------------------------------------------------------- peers */

static bool is_with_leader(const struct fl__survey *survey, const struct fl__view *view)
{
    return survey->leader < survey->count && survey->health != FL__UNAVAILABLE && view->connected;
}

static const struct fl__view *find_culprit(const struct fl__survey *survey,
                                           const struct fl__peer_refusal *refusal)
{
    const struct fl__view *refuser = refusal->refuser, *refused = refusal->refused;
    if (refusal->why == FL_REFUSAL_ADDRESS)
        return refuser;
    if (refusal->why != FL_REFUSAL_NONE && refusal->why != FL_REFUSAL_CLUSTER)
        return refused;
    /* These two reasons hold in both directions. */
    if (is_with_leader(survey, refuser) != is_with_leader(survey, refused))
        return is_with_leader(survey, refused) ? refuser : refused;
    return refused->answers ? refused : refuser;
}

/* Another finding has the cause and the remedy. */
static bool is_explained(const struct fl__survey *survey, const struct fl__view *view)
{
    return (fl__absence_is_empty(survey, view) &&
            fl__refusal_by(survey, view, FL_REFUSAL_CERTIFICATE) == NULL &&
            fl__refusal_by(survey, view, FL_REFUSAL_CLUSTER) == NULL) ||
           fl__survey_is_gone(survey, view) || fl__absence_has_moved(survey, view);
}

/* Whether `other` and `view` refuse each other, and `view` is to blame. */
static bool is_blamed(const struct fl__survey *survey, const struct fl__view *view,
                      const struct fl__view *other, struct fl__peer_refusal *out)
{
    if (!fl__refusal_between(survey, view < other ? view : other, view < other ? other : view, out))
        return false;
    if (out->why == FL_REFUSAL_NONE && out->fault->is_expiry &&
        (fl__certificate_has_expired(view) || fl__certificate_has_expired(other)))
        return false;
    return find_culprit(survey, out) == view && !fl__survey_is_gone(survey, other);
}

static bool find_blame(const struct fl__survey *survey, const struct fl__view *view,
                       struct fl__peer_refusal *out)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (is_blamed(survey, view, &survey->views[i], out))
            return true;
    return false;
}

bool fl__rules_refusal_blames(const struct fl__survey *survey, const struct fl__view *view)
{
    struct fl__peer_refusal refusal;
    return !is_explained(survey, view) &&
           (fl__view_has(view, FL__FAULT(REFUSED)) || find_blame(survey, view, &refusal));
}

static void say_join_options(struct fl__findings *out, const struct fl__survey *survey,
                             const struct fl__view *view, const struct fl__view *other)
{
    char word[FL__WORD_SIZE];
    if (fl__absence_joins_by_list(survey)) {
        fl__finding_say(
            out, "do",
            "if the cluster of %s was recovered or restored, start %s with an empty directory%s and "
            "its usual settings",
            other->name, view->name, view->last > 0 ? " (keep its old one)" : "");
        return;
    }
    fl__finding_say(
        out, "do",
        "if the cluster of %s was recovered or restored, start %s with an empty directory%s, without --bootstrap and --cluster-id, and with the peer address of %s:",
        other->name, view->name, view->last > 0 ? " (keep its old one)" : "", other->name);
    fl__finding_say(out, "", "--join %s",
                    fl__shell_word(other->peer[0] != '\0' ? other->peer : "HOST:PORT", word, sizeof word));
    fl__absence_say_advertise(out, survey, view);
}

void fl__rules_refusal_say_accident(struct fl__findings *out, const char *label, const char *condition)
{
    fl__finding_say(
        out, label,
        "%scheck whether nodes were started without their volumes, and created a cluster by accident: their files \"identity\" are the newer ones",
        condition);
    fl__finding_say(
        out, "",
        "if so, stop all nodes of that cluster, even if it has the leader, and start them with their real directories");
}

static bool is_known_as_restored(const struct fl__survey *survey, const struct fl__view *view)
{
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        if (other->answers && other->succession == FL_SUCCESSION_RIVAL_WAITS &&
            strcmp(other->other_member, view->name) == 0)
            return true;
    return false;
}

/* A report that names the restore of only one cluster would suggest that the other cluster is the old one. */
static void say_origin_of_stranger(struct fl__findings *out, const struct fl__survey *survey,
                                   const struct fl__view *view, const struct fl__view *other)
{
    const char *name = survey->stranger.name;
    const bool is_involved = strcmp(name, view->name) == 0 || strcmp(name, other->name) == 0;
    if (is_involved && survey->stranger.is_restored)
        fl__finding_say(out, "now", "the cluster of %s was created by a restore or a recovery", name);
}

/* Only the operator knows which of two clusters has the data that is to be kept. */
static void say_other_cluster(struct fl__findings *out, const struct fl__exam *exam,
                              const struct fl__view *view, const struct fl__view *other)
{
    /* Only a restore or a recovery gives a cluster ancestors. Such a cluster has newer files too, so the test
     * for an accident would point at the cluster that the operator has made on purpose. */
    const bool is_restored = exam->survey.ancestry.count > 0;
    const bool has_data = !view->answers || view->last > 0;
    say_origin_of_stranger(out, &exam->survey, view, other);
    if (is_restored)
        fl__finding_say(out, "now", "the cluster of %s was created by a restore or a recovery",
                        fl__survey_first_answering(&exam->survey)->name);
    else if (has_data && !is_known_as_restored(&exam->survey, view))
        fl__rules_refusal_say_accident(out, "first", "only if nobody has restored or recovered a cluster: ");
    if (is_with_leader(&exam->survey, other)) {
        fl__finding_say(out, "do", "check which cluster's data the node at %s has, and keep its directory",
                        view->peer);
        fl__absence_say_rejoin(out, exam, view, "", "if this cluster is to continue, ");
        return;
    }
    if (fl__embedded_find(&exam->survey) != NULL)
        fl__finding_say(
            out, "do",
            "if the cluster of %s was recovered or restored, keep a copy of the data of %s, and start it %s. Unless it joins by itself, add it there: %s help member",
            other->name, view->name, FL__WORDING(&exam->survey, EMPTY_DIRECTORY), exam->program);
    else
        say_join_options(out, &exam->survey, view, other);
    fl__finding_say(out, "",
                    "otherwise compare %s of both, and see whether %s is still the peer address of %s",
                    fl__absence_joins_by_list(&exam->survey) ? "--dir" : FL__WORDING(&exam->survey, IDENTITY),
                    other->peer, other->name);
}

/* Every leader that this program talks to opens the data of all older versions. */
void fl__rules_refusal_say_upgrade(struct fl__findings *out, const struct fl__exam *exam)
{
    const struct fl__view *leader = fl__survey_leading(&exam->survey);
    if (leader != NULL) {
        fl__finding_say(
            out, "do",
            "start the older node with version %s, which the leader %s runs: docs/server/upgrades.md",
            leader->version, leader->name);
        return;
    }
    fl__finding_say(out, "do", FL__UPGRADE_ROLLING);
    fl__finding_say(out, "or", FL__UPGRADE_STOPPED);
}

static void say_remedy(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view,
                       const struct fl__peer_refusal *refusal)
{
    const char *name = view->name;
    switch (refusal->why) {
    case FL_REFUSAL_NONE:
        fl__finding_say(
            out, "do",
            "correct the certificate, or %s, on the side that the reason names: docs/server/tls.md",
            FL__WORDING(&exam->survey, TRUST));
        break;
    case FL_REFUSAL_CLUSTER:
        say_other_cluster(out, exam, view, view == refusal->refused ? refusal->refuser : refusal->refused);
        break;
    case FL_REFUSAL_SNAPSHOTS:
        fl__finding_say(out, "do",
                        "run the same program on both: all members call fl_node_on_disk(), or none");
        break;
    case FL_REFUSAL_WITNESS:
        fl__finding_say(out, "do", "run a data node in place of the witness");
        break;
    case FL_REFUSAL_VERSION:
        fl__rules_refusal_say_upgrade(out, exam);
        break;
    case FL_REFUSAL_APPLICATION:
        fl__finding_say(out, "do",
                        "stop the node that %s, and give its program another cluster id and other addresses",
                        FL__WORDING(&exam->survey, OTHER_APPLICATION));
        break;
    case FL_REFUSAL_NO_MEMBER:
        fl__finding_say(out, "do", "stop %s; to rejoin, it needs %s", name,
                        fl__absence_joins_by_list(&exam->survey) ? "an empty data directory"
                                                                 : FL__WORDING(&exam->survey, REJOINS));
        break;
    case FL_REFUSAL_DIRECTORY:
    case FL_REFUSAL_ROLLBACK:
        fl__finding_say(out, "do", "if the latest directory of %s still exists, start it with that one",
                        name);
        if (exam->survey.health != FL__UNAVAILABLE)
            fl__absence_say_rejoin(out, exam, view, "", "otherwise ");
        break;
    case FL_REFUSAL_DUPLICATE:
        fl__finding_say(out, "do", "stop the process that runs with the copy, and never start it again");
        break;
    case FL_REFUSAL_CERTIFICATE:
        fl__finding_say(out, "do", "give %s a certificate with the URI fairlead://%s/member/%s", name,
                        exam->survey.cluster_id, name);
        break;
    case FL_REFUSAL_ADDRESS:
        fl__finding_say(out, "do", "compare %s of %s with the address that the members have for it, %s",
                        FL__WORDING(&exam->survey, PEER_ADDRESSES), name,
                        view->peer_listed[0] != '\0' ? view->peer_listed : view->peer);
        break;
    }
}

void fl__rules_refusal_peers(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    struct fl__peer_refusal refusal;
    char text[FL__REFUSAL_TEXT_SIZE];
    if (!fl__rules_refusal_blames(survey, view))
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_PEER_REFUSED,
                    "connections between %s and other members are refused", view->name);
    for (unsigned k = 0; k < survey->count; k++)
        if (is_blamed(survey, view, &survey->views[k], &refusal))
            fl__finding_say(out, "now", "%s", fl__refusal_text(&refusal, text));
    if (find_blame(survey, view, &refusal))
        say_remedy(out, exam, view, &refusal);
    else /* The node that refused it has gone since. This text has a remedy. */
        fl__finding_say(out, "now", "%s", view->damage);
}

/* -------------------------------------------------------------------------------------------------- files */

/* FL4023 reports a certificate that has expired. */
void fl__rules_refusal_files(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    const char *trouble = view->is_certificate_early             ? "has a certificate that clients reject"
                          : view->certificate_fault[0] != '\0'   ? "has an invalid certificate"
                          : view->certificate_refused[0] != '\0' ? "has refused new certificate files"
                                                                 : NULL;
    if (!view->answers || trouble == NULL)
        return;
    fl__finding_add(out, view->is_certificate_early ? FL__PROBLEM : FL__WARNING, FL__CODE_BAD_CERTIFICATE,
                    "%s %s", view->name, trouble);
    if (view->is_certificate_early)
        fl__finding_say(out, "now", "%s; wait until it is, or correct the clock of %s",
                        view->certificate_problem, view->name);
    if (view->certificate_fault[0] != '\0')
        fl__finding_say(out, "now", "%s", view->certificate_fault);
    if (view->certificate_refused[0] != '\0') {
        fl__finding_say(out, "now", "on its disk: %s", view->certificate_refused);
        fl__finding_say(out, "then",
                        "it keeps using the old files, but its next start loads the new ones, or fails");
    }
    fl__finding_say(out, "do", "replace them with valid files. %s",
                    FL__WORDING(&exam->survey, RELOADS_FILES));
}
