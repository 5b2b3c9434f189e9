/* rules_absent.c - the rules of `doctor` about members that the cluster cannot count on: they do not answer,
 * still read their logs, have lost their data, have moved, or are drained. The remedy depends on whether a
 * majority is left. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/fatal.h"
#include "cli/query/embedded.h"
#include "cli/query/lists.h"
#include "cli/query/member_wait.h"
#include "cli/query/refusal.h"
#include "cli/query/remedy.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "cli/query/wording.h"

#include <string.h>

static bool has_leader(const struct fl__survey *survey)
{
    return survey->leader_seen < survey->count && survey->health != FL__UNAVAILABLE;
}

static bool is_local(const struct fl__exam *exam, const struct fl__view *view)
{
    return exam->is_local && !(exam->guests >> (view - exam->survey.views) & 1);
}

bool fl__absence_joins_by_list(const struct fl__survey *survey)
{
    return fl__embedded_find(survey) == NULL && fl__lists_use(survey) == FL__LIST_USE_ALL;
}

/* False: this node, or else each node that answers, is known to listen for peers on one address. */
static bool may_listen_everywhere(const struct fl__survey *survey, const struct fl__view *node)
{
    const bool is_asked = node != NULL && node->answers;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        char host[FL_ADDRESS_MAX];
        if (!view->answers || (is_asked && view != node))
            continue;
        if (fl_address_split(view->peer_listen, host, NULL) == 0 || fl__host_is_any(host))
            return true;
    }
    return false;
}

void fl__absence_say_advertise(struct fl__findings *out, const struct fl__survey *survey,
                               const struct fl__view *view)
{
    char advertise[FL__REMEDY_SIZE];
    if (may_listen_everywhere(survey, view))
        fl__finding_say(out, "", "%s", fl__remedy_advertise(view != NULL ? view->peer : "", advertise));
}

/* A witness is the server's program, also in a cluster of replicas. */
static void say_witness_rejoin(struct fl__findings *out, const struct fl__exam *exam,
                               const struct fl__view *view, const char *label, const char *condition)
{
    char contact[FL_ADDRESS_MAX];
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *embedded = fl__embedded_find(survey);
    fl__finding_say(out, label,
                    "%sstart %s with an empty directory and its usual settings, which include --witness%s%s",
                    condition, view->name, embedded != NULL ? " --application " : "",
                    embedded != NULL ? FL__SHELL_WORD(embedded->application) : "");
    if (embedded != NULL) {
        fl__finding_say(out, "", "unless it then replaces itself, run:");
        fl__finding_say(out, "", "%s member replace %s %s %s --witness%s", exam->program, view->name,
                        view->name, FL__SHELL_WORD(view->peer), exam->options);
    } else if (!fl__absence_joins_by_list(survey)) {
        fl__finding_say(out, "", "%s", FL__WORDING(survey, JOINS));
        fl__finding_say(out, "", "--join %s --replace", fl__remedy_contact(survey, view, contact));
        fl__absence_say_advertise(out, survey, view);
    }
}

void fl__absence_say_rejoin(struct fl__findings *out, const struct fl__exam *exam,
                            const struct fl__view *view, const char *label, const char *condition)
{
    char contact[FL_ADDRESS_MAX];
    const bool is_learner = strcmp(view->kind, "learner") == 0 && !view->wants_vote;
    if (view->is_witness) {
        say_witness_rejoin(out, exam, view, label, condition);
        return;
    }
    if (fl__absence_joins_by_list(&exam->survey)) {
        fl__finding_say(out, label, "%sstart %s with an empty directory and its usual settings", condition,
                        fl__view_name(view));
        return;
    }
    fl__finding_say(out, label, "%sstart %s %s", condition, fl__view_name(view),
                    FL__WORDING(&exam->survey, EMPTY_DIRECTORY));
    const bool is_embedded = fl__embedded_find(&exam->survey) != NULL;
    if (!is_embedded && fl__lists_use(&exam->survey) == FL__LIST_USE_NONE)
        fl__finding_say(out, "", "leave out --bootstrap and --cluster-id, and add:");
    else
        fl__finding_say(out, "", "%s", FL__WORDING(&exam->survey, JOINS));
    if (is_embedded) {
        fl__finding_say(out, "", "%s member replace %s %s %s%s%s", exam->program, view->name, view->name,
                        FL__SHELL_WORD(view->peer), is_learner ? " --learner" : "", exam->options);
        return;
    }
    fl__finding_say(out, "", "--join %s --replace%s", fl__remedy_contact(&exam->survey, view, contact),
                    is_learner ? " --learner" : "");
    fl__absence_say_advertise(out, &exam->survey, view);
}

void fl__absence_say_rescue(struct fl__findings *out, const struct fl__exam *exam, const char *options)
{
    if (fl__embedded_has_backups(&exam->survey))
        fl__finding_say(out, "", "%s backup save rescue.backup --from-memory%s", exam->program, options);
    else
        fl__finding_say(out, "", "copy its state with the application's own tools");
}

/* ------------------------------------------------------------------------------------------------ silence */

static void say_local_start(struct fl__findings *out, const struct fl__exam *exam,
                            const struct fl__view *view, bool hangs)
{
    const char *name = fl__view_name(view);
    if (hangs) {
        fl__finding_say(out, "", "its port is open, but nothing responds");
        fl__finding_say(out, "do", "read its log, %s/%s/log; then restart the node:", exam->directory, name);
        fl__finding_say(out, "", "%s stop %s%s", exam->program, name, exam->dir_option);
    }
    fl__finding_say(out, "do", "%s start %s%s", exam->program, name, exam->dir_option);
}

static void say_start(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view)
{
    const char *address = view->address[0] != '\0' ? view->address : view->peer;
    /* A witness has no port that could be silent, but the members keep their connections to it. */
    const bool hangs = view->problem.cause == FL__CAUSE_SILENT || (view->is_witness && view->connected);
    if (is_local(exam, view)) {
        say_local_start(out, exam, view, hangs);
        return;
    }
    fl__finding_say(out, "do", "on its machine, read its log, and %s",
                    hangs ? "restart the node if its process hangs" : "start the node if it does not run");
    if (address[0] != '\0' && view->problem.cause != FL__CAUSE_NOT_LISTENING)
        fl__finding_say(out, "", "if it runs and works, test the connection to %s", address);
    /* Only a leader can replace a member, and it refuses to replace one that works. */
    if (has_leader(&exam->survey) && !view->connected)
        fl__absence_say_rejoin(out, exam, view, "", "if its disk or its machine is lost, ");
}

/* The node's process answered with an error, or the TLS handshake with it failed. */
static bool refuses(const struct fl__view *view)
{
    return fl__problem_is_reply(&view->problem) || view->problem.cause == FL__CAUSE_TLS;
}

/* Whether the node was not asked, or is not of this cluster, and a refusal says more about it than its
 * silence. */
static bool is_known_by_refusal(const struct fl__survey *survey, const struct fl__view *view)
{
    struct fl__peer_refusal refusal;
    return (view->address[0] == '\0' || view->problem.cause == FL__CAUSE_OTHER_CLUSTER) &&
           fl__refusal_find(survey, view, &refusal);
}

/* A node that has data and refuses the nodes that answer, all of which are empty; NULL: there is none. The
 * members that empty nodes name come from their options, and may be out of date. */
static const struct fl__view *find_unasked_owner(const struct fl__survey *survey, enum fl_refusal why)
{
    const struct fl__view *owner = NULL;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        const bool may_have_data = view->last > 0 || view->is_opening;
        if (view->answers && may_have_data)
            return NULL;
        if (view->answers && owner == NULL)
            owner = fl__refusal_by(survey, view, why);
    }
    return owner;
}

static void say_other_name(struct fl__findings *out, const struct fl__survey *survey,
                           const struct fl__view *view)
{
    bool is_empty = false;
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++)
        is_empty |=
            fl__view_has_position(other) && other->last == 0 && strcmp(other->address, view->address) == 0;
    if (is_empty)
        fl__finding_say(out, "do",
                        "if that name is a mistake, start the node with %s %s and an empty directory",
                        FL__WORDING(survey, NAME), view->name);
    else
        fl__finding_say(out, "do", "check that %s runs, and that each node has its own %s", view->name,
                        FL__WORDING(survey, OWN_ADDRESSES));
}

static void say_silence(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view)
{
    fl__finding_say(out, "now", "%s%s%s", view->address, view->address[0] != '\0' ? ": " : "",
                    view->problem.text);
    if (view->is_up)
        fl__finding_say(out, "", "it runs: the cluster reaches it");
    else if (exam->survey.leader < exam->survey.count)
        fl__finding_say(out, "", "the leader does not hear from it either");
    if (view->problem.cause == FL__CAUSE_OTHER_NODE)
        say_other_name(out, &exam->survey, view);
    else if (!refuses(view) && fl__absence_is_restarting(view) && !is_local(exam, view))
        fl__finding_say(out, "do", "start it, unless a supervisor does, and follow FL%d: it keeps restarting",
                        FL__CODE_RESTARTS);
    else if (!refuses(view))
        say_start(out, exam, view);
    else if (view->problem.cause == FL__CAUSE_MAXCLIENTS)
        fl__finding_say(out, "do", "close connections to this node: %s",
                        FL__WORDING(&exam->survey, TOO_MANY_CLIENTS));
    else if (view->problem.tls == FL__TLS_NOT_YET_VALID || view->problem.tls == FL__TLS_OWN_EXPIRED)
        fl__finding_say(out, "do", "wait until its certificate is valid, or correct the clock that is wrong");
    else
        fl__finding_say(out, "do", "%s", FL__WORDING(&exam->survey, LOGIN_DIFFERS));
}

static bool is_unchecked(const struct fl__view *view)
{
    return !view->answers && view->is_up && (view->address[0] != '\0' || view->is_witness) &&
           !refuses(view) && !fl__view_is_too_old(view);
}

/* Whether the stranger seems to run on a directory from before a restore or a recovery. A cluster that has a
 * leader is never taken for a leftover, and only a cluster that has one can take the stranger in. */
static bool is_stranger_left_over(const struct fl__survey *survey)
{
    char not_joined[FL__LISTS_NAMES_SIZE];
    if (survey->stranger.has_leader || fl__survey_leader_seen(survey) == NULL)
        return false;
    (void)fl__lists_not_joined(survey, not_joined);
    return survey->stranger.is_predecessor || fl__lists_has_name(not_joined, survey->stranger.name);
}

/* A node of another cluster answers at an address of --node. */
static void report_stranger(const struct fl__survey *survey, struct fl__findings *out)
{
    const char *name = survey->stranger.name;
    if (name[0] == '\0')
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_OTHER_CLUSTER, "%s leads to another cluster",
                    survey->stranger.address);
    fl__finding_say(out, "now", "%s of cluster %s answers there; this report is about cluster %s", name,
                    survey->stranger.cluster_id, survey->cluster_id);
    if (survey->stranger.is_predecessor)
        fl__finding_say(out, "", "this cluster was restored or recovered from the cluster of %s", name);
    if (is_stranger_left_over(survey)) {
        fl__finding_say(
            out, "do",
            "if %s is meant to be a member of this cluster, stop it, move its directory away, and "
            "let it join with an empty one",
            name);
        fl__finding_say(out, "or", "if the address is wrong, take it out of --node");
        return;
    }
    if (survey->stranger.has_leader)
        fl__finding_say(out, "first", "the cluster of %s has a leader: repeat this command with --node %s",
                        name, FL__SHELL_WORD(survey->stranger.address));
    fl__finding_say(out, "do", "name only nodes of the cluster that you mean");
}

/* What keeps this command from the address of a member may keep clients out too. */
static void find_limits_of_view(const struct fl__survey *survey, struct fl__findings *out)
{
    bool are_checked = true, has_address = false;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!is_unchecked(view) &&
            (!fl__view_is_relayed(view) || view->problem.cause == FL__CAUSE_NONE || refuses(view)))
            continue;
        fl__finding_add(out, FL__HINT, FL__CODE_NOT_CHECKED, "some nodes are up, but out of reach from here");
        if (view->is_witness) {
            fl__finding_say(out, "now", "the witness %s was not checked: %s", view->name, view->problem.text);
            continue;
        }
        are_checked &= view->answers;
        has_address = true;
        fl__finding_say(out, "now", "%s at %s: %s; it was %s%s", view->name, view->address,
                        view->problem.text, view->answers ? "checked through " : "not checked",
                        view->answers ? view->relay.name : "");
    }
    if (!are_checked)
        fl__finding_say(out, "do", "run the command inside the nodes' network, or add each node to --node");
    if (has_address)
        fl__finding_say(out, "do", "if clients cannot reach them either, check the firewall and %s",
                        FL__WORDING(survey, ADVERTISE));
    report_stranger(survey, out);
}

void fl__absence_silent(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const bool is_list_stale = find_unasked_owner(survey, FL_REFUSAL_CLUSTER) != NULL ||
                               find_unasked_owner(survey, FL_REFUSAL_DIRECTORY) != NULL;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        /* A witness was asked through each member that hears from it. */
        const bool is_connected = !view->is_witness && fl__survey_informant(survey, i) != NULL;
        const bool is_unasked = view->address[0] == '\0' && (is_list_stale || is_connected);
        const bool is_full = fl__view_is_relayed(view) && refuses(view);
        if ((view->answers && !is_full) || is_unasked || is_unchecked(view) || fl__remedy_has_expired(view) ||
            is_known_by_refusal(survey, view) || fl__view_is_too_old(view))
            continue;
        fl__finding_add(out, FL__PROBLEM, FL__CODE_SILENT, "%s does not answer%s", fl__view_name(view),
                        is_full ? " at its own address" : "");
        say_silence(out, exam, view);
    }
    find_limits_of_view(survey, out);
}

/* ----------------------------------------------------------------------------------------------- restarts */

#define RESTARTS_MANY 3

bool fl__absence_is_restarting(const struct fl__view *view)
{
    return view->restarts >= RESTARTS_MANY && view->fatal == 0;
}

void fl__absence_restarts(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    if (!fl__absence_is_restarting(view) ||
        is_local(exam, view)) /* Only a user restarts the nodes of `up`. */
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_RESTARTS, "%s keeps restarting", fl__view_name(view));
    fl__finding_say(out, "now", "it has started %llu times since it last ran for a minute",
                    (unsigned long long)view->restarts);
    fl__finding_say(
        out, "do",
        "read why its previous process ended: journalctl, kubectl logs --previous, or docker compose logs");
    fl__finding_say(out, "",
                    "if that log just stops, look for the OOM killer (dmesg) or a failed liveness probe");
}

/* ------------------------------------------------------------------------------------------ an unread log */

void fl__absence_opening(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    (void)exam;
    if (!view->answers || !view->is_opening)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_BEHIND, "%s is still reading its log", fl__view_name(view));
    fl__finding_say(out, "now",
                    "until it has finished, it does not vote, and its term and entries are unknown");
    fl__finding_say(out, "do", "wait, and repeat this command. If this lasts, check the node's disk");
}

static bool is_any_opening(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && view->is_opening)
            return true;
    return false;
}

/* ------------------------------------------------------------------------------------- an empty directory */

bool fl__absence_is_empty(const struct fl__survey *survey, const struct fl__view *view)
{
    if (survey->leader < survey->count)
        return fl__member_is_empty(survey, view);
    if (!fl__view_has_position(view) || view->last > 0)
        return false;
    if (fl__refusal_by(survey, view, FL_REFUSAL_DIRECTORY) != NULL)
        return true;
    /* A node with a term was accepted once: it is a founder that has received no entry yet. */
    for (unsigned i = 0; view->term == 0 && i < survey->count; i++)
        if (survey->views[i].founded && !(survey->views[i].vitals.reaches >> (view - survey->views) & 1))
            return true;
    return false;
}

void fl__absence_empty(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    char peer[FL_ADDRESS_MAX * 4];
    if (!fl__absence_is_empty(&exam->survey, view) || fl__rules_member_list_waits(view))
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_EMPTY, "%s has lost its data", fl__view_name(view));
    fl__finding_say(out, "now", "it runs with an empty directory, and the other members do not accept it");
    fl__finding_say(out, "do", "if its old directory still exists, start it with that one%s",
                    has_leader(&exam->survey) ? ". Otherwise:" : "");
    if (has_leader(&exam->survey))
        fl__finding_say(out, "", "%s member replace %s %s %s%s%s", exam->program, view->name, view->name,
                        fl__shell_word(view->peer, peer, sizeof peer), view->is_witness ? " --witness" : "",
                        exam->options);
}

/* ------------------------------------------------------------------------------------------ new addresses */

/* With a leader, the cluster records a new address by itself. */
bool fl__absence_has_moved(const struct fl__survey *survey, const struct fl__view *view)
{
    return !has_leader(survey) && survey->count > 1 && view->answers && view->last > 0 &&
           view->peer_listed[0] != '\0' && strcmp(view->peer, view->peer_listed) != 0 &&
           fl__survey_informant(survey, (unsigned)(view - survey->views)) == NULL;
}

void fl__absence_moved(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    char list[FL_MEMBERS_MAX * (FL_NAME_MAX + FL_ADDRESS_MAX + 1)] = "";
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (view->answers)
            fl__text_append(list, sizeof list, ",", "%s=%s", view->name, view->peer);
        if (!fl__absence_has_moved(survey, view))
            continue;
        fl__finding_add(out, FL__PROBLEM, FL__CODE_MOVED, "the members look for each other at old addresses");
        fl__finding_say(out, "now", "%s has the new address %s; the others look for it at %s", view->name,
                        view->peer, view->peer_listed);
    }
    if (!fl__findings_include(out, FL__CODE_MOVED, 0))
        return;
    if (fl__embedded_find(survey) != NULL) {
        fl__finding_say(
            out, "do",
            "restart each node with its own directory, never a copy. Give these addresses to fl_member_open(), or to fl_node_locate():");
        fl__finding_say(out, "", "%s", list);
        return;
    }
    if (fl__absence_joins_by_list(survey)) {
        fl__finding_say(
            out, "do",
            "restart each node with its own directory, never a copy, and with these addresses in --members:");
        fl__finding_say(out, "", "%s", list);
        return;
    }
    fl__finding_say(out, "do", "restart each node with its own directory, never a copy, and add:");
    fl__finding_say(out, "", "--new-addresses %s", FL__SHELL_WORD(list));
    fl__finding_say(out, "",
                    "a node whose --peer listens on all interfaces also needs --advertise with its new host");
}

/* ---------------------------------------------------------------------------------------------- no quorum */

static void say_reached(struct fl__findings *out, const struct fl__survey *survey,
                        const struct fl__view *view)
{
    char names[1000] = "";
    for (unsigned k = 0; k < survey->count; k++)
        if (&survey->views[k] != view && (view->vitals.reaches >> k & 1))
            fl__text_append(names, sizeof names, ", ", "%s", fl__view_name(&survey->views[k]));
    fl__finding_say(out, "now", "%s reaches %s; it is a %s in term %llu", fl__view_name(view),
                    names[0] != '\0' ? names : "no other node", view->role, (unsigned long long)view->term);
}

/* Whether the member's data may be gone: nothing shows that a process with that data runs. */
static bool may_be_lost(const struct fl__survey *survey, unsigned node)
{
    const struct fl__view *view = &survey->views[node];
    struct fl__peer_refusal refusal;
    if (fl__refusal_by(survey, view, FL_REFUSAL_DIRECTORY) != NULL ||
        fl__refusal_by(survey, view, FL_REFUSAL_ROLLBACK) != NULL)
        return true;
    /* A node with data would refuse that one. */
    if (!view->answers && fl__survey_informant(survey, node) != NULL)
        return fl__refusal_excludes(survey, fl__survey_informant(survey, node));
    if (view->answers)
        return fl__view_has(view, FL__FAULT(DATA_DAMAGED)) || fl__absence_is_empty(survey, view);
    return !refuses(view) && !fl__refusal_find(survey, view, &refusal);
}

const struct fl__view *fl__absence_survivor(const struct fl__survey *survey)
{
    const struct fl__view *best = find_unasked_owner(survey, FL_REFUSAL_DIRECTORY);
    unsigned left = 0;
    if (is_any_opening(survey))
        return NULL; /* The unread log may be the most complete one, or may list other members. */
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && fl__refusal_by(survey, view, FL_REFUSAL_CLUSTER) != NULL)
            return NULL; /* The cluster may have been recovered already. */
        if (fl__view_has(view, FL__FAULT(FILES_LOST)))
            return NULL; /* A recovery stops all nodes, and this one's memory may be the last copy. */
        left += view->voter && !may_be_lost(survey, i);
        if (view->answers && view->last > 0 && (best == NULL || view->last > best->last))
            best = view;
    }
    return survey->health == FL__UNAVAILABLE && left <= survey->voters / 2 ? best : NULL;
}

static void say_recover(struct fl__findings *out, const struct fl__exam *exam,
                        const struct fl__view *survivor)
{
    const char *directory = exam->is_local ? exam->directory : exam->survivor_directory;
    char lost[1000] = "";
    for (unsigned i = 0; i < exam->survey.count; i++)
        if (&exam->survey.views[i] != survivor && may_be_lost(&exam->survey, i))
            fl__text_append(lost, sizeof lost, ", ", "%s", fl__view_name(&exam->survey.views[i]));
    fl__finding_say(
        out, "last",
        "first make sure that the data of %s is gone for good: the steps below can lose acknowledged writes",
        lost[0] != '\0' ? lost : "the other members");
    if (exam->is_local) {
        fl__finding_say(out, "", "to continue with the data of %s, as a new cluster:", survivor->name);
        fl__finding_say(out, "", "%s down%s", exam->program, exam->dir_option);
    } else {
        fl__finding_say(
            out, "",
            "to continue with the data of %s, as a new cluster, stop all nodes, and run on its machine%s:",
            survivor->name,
            directory[0] == '/' || directory[0] == '\0' ? "" : ", in the node's working directory");
    }
    fl__finding_say(out, "", "%s recover --dir %s", exam->program,
                    directory[0] != '\0' ? FL__SHELL_WORD(directory) : "DIRECTORY");
    fl__finding_say(out, "",
                    "it shows what may be lost, and asks for confirmation. If other nodes have data too, add "
                    "a --dir for each");
    fl__finding_say(out, "", "to continue with a backup instead: %s help backup restore", exam->program);
}

/* Advice for an outage that no finding about a single node or link can give. */
static void say_outage(struct fl__findings *out, const struct fl__exam *exam)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *survivor = fl__absence_survivor(survey);
    const bool is_refused = fl__findings_include(out, FL__CODE_PEER_REFUSED, 0);
    if (fl__findings_include(out, FL__CODE_MOVED, 0) ||
        (survivor == NULL && fl__findings_include(out, FL__CODE_WAITING, 0)))
        return;
    const bool may_have_moved = fl__findings_include(out, FL__CODE_CUT_LINK, 0) && !exam->is_local;
    if (survey->is_new && survivor == NULL && !is_refused)
        fl__finding_say(out, "do", "start all members, each with the same %s",
                        FL__WORDING(survey, BOOTSTRAP));
    else if (may_have_moved && fl__absence_joins_by_list(survey)) /* The list overrides --advertise. */
        fl__finding_say(
            out, "or",
            "if the nodes have moved, restart each with its own directory, never a copy, and with the new peer addresses of all in --members");
    else if (may_have_moved)
        fl__finding_say(
            out, "or",
            "if the nodes have moved, restart each with its new address in %s, and repeat this command",
            FL__WORDING(survey, ADVERTISE));
    else if (survivor != NULL && fl__findings_include(out, FL__CODE_SILENT, 0) && !exam->is_local)
        fl__finding_say(out, "or",
                        "if the nodes have new addresses, repeat this command with all of them in --node");
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (survey->has_quorum && fl__remedy_is_drained(survey, view) && !view->is_witness)
            fl__finding_say(out, "or", "end the drain of %s: %s drain %s --undo%s", view->name, exam->program,
                            view->name, exam->options);
    fl__finding_say(out, "then", "%sthe cluster serves when %u of %u voters work and reach each other%s",
                    survey->is_new ? "after the bootstrap, " : "", survey->voters / 2 + 1, survey->voters,
                    survey->witnesses > 0 ? ", and one of them is no witness" : "");
    if (survivor != NULL)
        say_recover(out, exam, survivor);
}

void fl__absence_no_leader(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *owner = find_unasked_owner(survey, FL_REFUSAL_DIRECTORY);
    if (survey->health != FL__UNAVAILABLE ||
        (survey->leader < survey->count && fl__fatal_entry_next(survey) != 0) ||
        (fl__survey_leader(survey) != NULL && fl__findings_include(out, FL__CODE_STANDS_BY, 0)))
        return;
    if (fl__survey_leader(survey) != NULL && fl__view_has(fl__survey_leader(survey), FL__FAULT(BELOW_FLOOR)))
        return; /* The leader's own finding has the cause, and no node or link is at fault. */
    const char *why = strchr(survey->verdict, ' ') + 1; /* Without its first word. */
    fl__finding_add(out, FL__PROBLEM, FL__CODE_UNAVAILABLE, "the cluster is unavailable: %s", why);
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!view->answers)
            continue;
        if (view->is_opening)
            fl__finding_say(out, "now", "%s is still reading its log", fl__view_name(view));
        else if (fl__rules_member_list_waits(view) && view->last == 0)
            fl__finding_say(out, "now", "%s has no data, and is no member yet", fl__view_name(view));
        else
            say_reached(out, survey, view);
    }
    if (fl__survey_is_partial(survey))
        fl__finding_say(
            out, "", "the other nodes may work, if they are only out of reach from here: check them first");
    if (owner != NULL)
        fl__finding_say(
            out, "do",
            "%s runs and has the cluster's data. To see its state, repeat this command with its %s address in --node",
            owner->name, FL__WORDING(survey, PORT));
    const bool is_opening = is_any_opening(survey);
    if (!fl__causes_refer(out, 0) && survey->voters > 0 && owner == NULL && !is_opening)
        fl__causes_say(out, exam, NULL);
    if (is_opening) /* Other advice would rest on a guess about the unread log. */
        fl__finding_say(out, "do", "wait until each node has read its log, and repeat this command");
    else if (survey->voters > 0)
        say_outage(out, exam);
    else
        fl__finding_say(out, "do",
                        "to examine the cluster, repeat this command with a member's address in --node");
}

/* -------------------------------------------------------------------------------------------------- drain */

void fl__absence_drained(const struct fl__exam *exam, const struct fl__view *view, struct fl__findings *out)
{
    if (!fl__remedy_is_drained(&exam->survey, view))
        return;

    fl__finding_add(out, FL__WARNING, FL__CODE_LEFT_DRAINED, "%s %s", view->name,
                    view->answers ? "is drained" : "accepts no clients, as after a drain");
    fl__finding_say(out, "now", "%s", FL__WORDING(&exam->survey, DRAINED));
    fl__finding_say(out, "do", "when the maintenance is finished: %s drain %s --undo%s", exam->program,
                    view->name, exam->options);
}
