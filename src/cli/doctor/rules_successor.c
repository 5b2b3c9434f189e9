/* rules_successor.c - the rules of `doctor` about a second cluster of the same nodes: a recovered successor,
 * a restored backup, or an accidental bootstrap. Only the operator knows which of the two is to continue. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/embedded.h"
#include "cli/query/lists.h"
#include "cli/query/succession.h"
#include "cli/query/survey.h"
#include "cli/query/wording.h"

#include <string.h>

#define LOST_WRITES "writes that only the stopped cluster has. Keep its directories, or a backup of it"

/* The peer address of the recovered node, as far as this cluster knows it. */
static const char *find_contact(const struct fl__survey *survey, const struct fl__view *informant)
{
    if (informant->succession == FL_SUCCESSION_PREDECESSOR_RUNS)
        return informant->peer;
    const struct fl__view *view = fl__member_find(survey, informant->other_member);
    return view != NULL && view->peer[0] != '\0' ? view->peer : "HOST:PORT";
}

static void say_joining(struct fl__findings *out, const struct fl__exam *exam, const char *contact)
{
    if (fl__embedded_find(&exam->survey) != NULL) {
        fl__finding_say(
            out, "do",
            "to continue the new cluster: stop each old node, keep a copy of its data, and start it %s",
            FL__WORDING(&exam->survey, EMPTY_DIRECTORY));
        fl__finding_say(out, "", "unless they join by themselves, add them there: %s help member",
                        exam->program);
        return;
    }
    fl__finding_say(
        out, "do",
        "to continue the new cluster: stop the old nodes, move their directories away, and start them with empty ones");
    if (fl__absence_joins_by_list(&exam->survey))
        return;
    fl__finding_say(
        out, "", "%sleave out --bootstrap and --cluster-id, and add the peer address of the recovered node:",
        fl__lists_use(&exam->survey) == FL__LIST_USE_NONE
            ? ""
            : "with --members they need nothing else. Otherwise ");
    fl__finding_say(out, "", "--join %s", FL__SHELL_WORD(contact));
    fl__absence_say_advertise(out, &exam->survey, NULL);
}

static void say_continuing(struct fl__findings *out, const struct fl__survey *survey,
                           const char *successor_id)
{
    fl__finding_say(
        out, "or",
        "to continue the old cluster: stop all nodes of the new one, and restart each old node that has stopped serving with:");
    fl__finding_say(out, "", "%s %s", FL__WORDING(survey, IGNORE_SUCCESSOR), successor_id);
    fl__finding_say(out, "", "then replace the recovered member: %s",
                    fl__absence_joins_by_list(survey) ? "start it with an empty directory"
                                                      : FL__WORDING(survey, REPLACE_RECOVERED));
    fl__finding_say(out, "lost", LOST_WRITES);
}

/* Returns whether a node of this cluster waits. Its own sentence has the cause and the remedy. */
static bool find_waiting(const struct fl__survey *survey, struct fl__findings *out)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (view->answers &&
            (view->succession == FL_SUCCESSION_WAITS || (view->is_asking && view->waiting[0] != '\0'))) {
            fl__finding_add(out, FL__PROBLEM, FL__CODE_RESTORED_WAITS,
                            "%s waits, so that no second cluster serves", view->name);
            fl__finding_say(out, "now", "it %s",
                            view->waiting[0] != '\0' ? view->waiting : "has just found another cluster");
            fl__finding_say(out, "then", "it goes on by itself when that is resolved");
            return true;
        }
        if (view->answers && view->succession == FL_SUCCESSION_RIVAL_WAITS) {
            fl__finding_add(out, FL__WARNING, FL__CODE_RESTORED_WAITS,
                            "%s was restored or recovered separately, and cannot join", view->other_member);
            fl__finding_say(out, "now", "it has the data of cluster %s, and does not serve",
                            view->other_cluster_id);
            fl__finding_say(
                out, "do",
                "to keep the cluster of %s: stop %s, move its directory away, and start it with an empty one",
                view->name, view->other_member);
            fl__finding_say(
                out, "or",
                "only if this cluster has the wrong data: stop all its nodes, and do the same with them");
            fl__finding_say(out, "lost",
                            "with the second choice, all writes that %s lacks. Keep the old directories",
                            view->other_member);
            return false;
        }
    }
    return false;
}

static bool has_lineage(const struct fl__view *view)
{
    return view->answers && view->founded && view->lineage[0] != '\0';
}

static void say_lineage(struct fl__findings *out, const struct fl__survey *survey, const char *lineage)
{
    char names[FL_MEMBERS_MAX * (FL_NAME_MAX + 2)] = "";
    uint64_t last = 0;
    bool has_leader = false;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!has_lineage(view) || strcmp(view->lineage, lineage) != 0)
            continue;
        fl__text_append(names, sizeof names, ", ", "%s", view->name);
        last = view->last > last ? view->last : last;
        has_leader |= view->leader[0] != '\0';
    }
    fl__finding_say(out, "now", "the cluster of %s has %llu log entries, and %s", names,
                    (unsigned long long)last, has_leader ? "a leader" : "no leader");
}

/* With TLS, each bootstrap takes the id of the certificates. So the survey has nodes of both clusters. */
static bool find_created_twice(const struct fl__survey *survey, struct fl__findings *out)
{
    const struct fl__view *first = NULL;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        first = first == NULL && has_lineage(view) ? view : first;
        if (!has_lineage(view) || strcmp(view->lineage, first->lineage) == 0)
            continue;
        fl__finding_add(out, FL__PROBLEM, FL__CODE_CREATED_TWICE,
                        "%s and %s have the data of different clusters with the same id", first->name,
                        view->name);
        say_lineage(out, survey, first->lineage);
        say_lineage(out, survey, view->lineage);
        fl__rules_refusal_say_accident(out, "do", "");
        fl__finding_say(out, "lost", LOST_WRITES);
        fl__finding_say(out, "next", "forbid a second bootstrap: %s", FL__WORDING(survey, NEVER_BOOTSTRAPS));
        return true;
    }
    return false;
}

bool fl__rules_successor(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *view = fl__succession_find(survey);
    char text[FL__SUCCESSION_TEXT_SIZE];
    if (find_created_twice(survey, out))
        return true;
    if (view == NULL)
        return find_waiting(survey, out);
    const bool is_rival = view->succession == FL_SUCCESSION_RIVAL_RUNS;
    const bool is_old = view->succession != FL_SUCCESSION_PREDECESSOR_RUNS;
    if (is_rival || fl__succession_both_serve(survey, view))
        fl__finding_add(out, FL__PROBLEM, FL__CODE_TWO_CLUSTERS,
                        "two clusters serve, and their data diverges");
    else
        fl__finding_add(out, FL__PROBLEM, FL__CODE_SUCCESSOR, "this cluster has a successor");
    fl__finding_say(out, "now", "%s", fl__succession_text(view, text));
    if (is_rival) {
        fl__finding_say(out, "do", "choose the cluster that continues: that of %s, or that of %s", view->name,
                        view->other_member);
        fl__finding_say(
            out, "",
            "stop all nodes of the other one, move their directories away, and start them with empty ones: they join");
        fl__finding_say(out, "lost", LOST_WRITES);
        return false;
    }
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].answers && survey->views[i].succession == FL_SUCCESSION_STOPPED)
            fl__finding_say(out, "", "%s neither votes nor serves, and keeps its data",
                            survey->views[i].name);
    say_joining(out, exam, find_contact(survey, view));
    say_continuing(out, survey, is_old ? view->other_cluster_id : survey->cluster_id);
    if (!fl__succession_both_serve(survey, view))
        fl__finding_say(
            out, "",
            "to back up the old cluster, recover a copy of a directory: `backup save` here prints the steps");
    return is_old;
}
