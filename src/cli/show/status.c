/* status.c - `status`: one line per node, and a verdict that is also the exit code.
 *
 * docs/reference/json-output.md specifies the JSON form. */
#include "cli/show/status.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/doctor/clock_drift.h"
#include "cli/doctor/divergence.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/fatal.h"
#include "cli/query/build_state.h"
#include "cli/query/disk_fault.h"
#include "cli/query/embedded.h"
#include "cli/query/member_wait.h"
#include "cli/query/progress.h"
#include "cli/query/refusal.h"
#include "cli/query/succession.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"
#include "cli/show/group_summary.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* --------------------------------------------------------------------------------------------------- JSON */

static void add_snapshots(cJSON *json, const struct fl__view *view)
{
    bool up = view->answers;
    cJSON_AddBoolToObject(json, "drained", view->drained);
    fl__json_add_number(json, "compacted", up, view->compacted);
    fl__json_add_number(json, "snapshot", up, view->snapshot);
    fl__json_add_number(json, "snapshot_size", up, view->snapshot_size);
    cJSON *jobs = cJSON_AddArrayToObject(json, "jobs");
    for (unsigned k = 0; up && k < view->job_count; k++) {
        cJSON *job = fl__json_add_element(jobs);
        cJSON_AddStringToObject(job, "kind", view->jobs[k].kind);
        fl__json_add_text(job, "peer", view->jobs[k].peer);
        fl__json_add_number(job, "done", true, view->jobs[k].done);
        fl__json_add_number(job, "size", view->jobs[k].size != 0, view->jobs[k].size);
        fl__json_add_number(job, "time_us", true, view->jobs[k].time_us);
    }
}

static cJSON *repair_as_json(const struct fl__survey *survey, const struct fl__view *view)
{
    const char *from;
    const struct fl__job *job = fl__job_of_repair(survey, view, &from);
    if (job == NULL)
        return cJSON_CreateNull();
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "method", fl__job_method(job));
    fl__json_add_text(json, "from", from);
    fl__json_add_integer(json, "done", job->done);
    const bool has_total = job->size != 0 && job->done <= job->size;
    fl__json_add_number(json, "total", has_total, job->size);
    fl__json_add_number(json, "percent", has_total, has_total ? job->done * 100 / job->size : 0);
    return json;
}

static void add_build_state(cJSON *json, const struct fl__survey *survey, const struct fl__view *view)
{
    const struct fl__build_status status = fl__build_status_of(survey, view);
    fl__json_add_text(json, "build_state", fl__build_state_word(status.state));
    fl__json_add_text(json, "reason", status.reason);
    fl__json_add_text(json, "next_step", status.next_step);
}

static void add_machine(cJSON *json, const struct fl__view *view)
{
    fl__json_add_number(json, "application_version", view->has_application_version,
                        view->application_version);
    fl__json_add_text(json, "machine_problem", view->machine_problem);
    fl__json_add_integer(json, "snapshot_failed", view->snapshot_failed);
    fl__json_add_integer(json, "results_differ", view->results_differ);
    fl__json_add_text(json, "results_detail", view->results_detail);
    fl__json_add_integer(json, "results_count", view->results_count);
    fl__json_add_integer(json, "results_last", view->results_last);
    cJSON_AddBoolToObject(json, "timers_suspended", view->is_timer_skipped || view->is_deadline_invalid);
    fl__json_add_integer(json, "overruled", view->overruled);
    fl__json_add_text(json, "build", view->build);
    fl__json_add_text(json, "verdict", view->verdict);
    fl__json_add_text(json, "verdict_detail", view->verdict_detail);
    fl__json_add_text(json, "awaits", view->awaits);
    fl__json_add_integer(json, "cut_at", view->cut_at);
    fl__json_add_integer(json, "checkpoint", view->checkpoint);
    cJSON *faults = cJSON_AddArrayToObject(json, "faults");
    for (enum fl__fault_id id = 0; id < FL__NODE_FAULT_COUNT; id++)
        if (fl__view_faults(view) >> id & 1)
            cJSON_AddItemToArray(faults, cJSON_CreateString(fl__fault_row(id)->word));
    cJSON_AddBoolToObject(json, "in_doubt", view->is_in_doubt);
    cJSON_AddBoolToObject(json, "suspended", view->is_suspended);
    cJSON_AddBoolToObject(json, "fatal_is_difference", view->fatal_is_difference);
}

static void add_archive(cJSON *json, const struct fl__vitals *vitals)
{
    fl__json_add_number(json, "archive_complete_us", vitals->has_archiver, vitals->archive_complete_us);
    fl__json_add_number(json, "archive_gap_us", vitals->has_archiver, vitals->archive_gap_us);
}

/* Runs and cannot be asked, because it has never accepted a node that answers. */
static bool only_refuses(const struct fl__survey *survey, const struct fl__view *view)
{
    struct fl__peer_refusal refusal;
    return !view->answers && view->address[0] == '\0' && fl__refusal_find(survey, view, &refusal);
}

/* Something at the node's address has refused the request or the TLS handshake. */
static bool turns_command_away(const struct fl__view *view)
{
    return fl__problem_is_reply(&view->problem) || view->problem.cause == FL__CAUSE_TLS;
}

/* Neither this command nor the cluster has an answer from the node. Says why the node may still run, in a few
 * words; NULL: the node is down. */
static const char *find_doubt(const struct fl__survey *survey, const struct fl__view *view)
{
    const bool has_informant = fl__survey_first_answering(survey) != NULL;
    if (view->problem.cause == FL__CAUSE_OTHER_CLUSTER)
        return "another cluster answers"; /* For example, the node was restored from a backup. */
    if (only_refuses(survey, view))
        return "not connected";
    if (turns_command_away(view))
        return has_informant ? "not connected" : "not checked";
    if (view->problem.cause == FL__CAUSE_NOT_LISTENING)
        return NULL;
    if (!has_informant || fl__survey_is_partial(survey))
        return "no answer"; /* This command may be the one that is cut off. */
    return NULL;
}

static const char *find_raft_role(const struct fl__survey *survey, const struct fl__view *view)
{
    if (view->answers)
        return view->role;
    if (fl__view_is_too_old(view))
        return "?";
    if (!view->is_up)
        return find_doubt(survey, view) != NULL ? "?" : "down";
    if (survey->leader_seen == survey->count)
        return "?";
    return view == &survey->views[survey->leader_seen] ? "leader" : "follower";
}

const char *fl__status_role(const struct fl__survey *survey, const struct fl__view *view)
{
    const char *role = find_raft_role(survey, view);
    if (!view->is_witness)
        return role;
    if (strcmp(role, "leader") == 0)
        return "witness, leads";
    return strcmp(role, "down") == 0 ? "witness, down" : "witness";
}

static cJSON *node_as_json(const struct fl__survey *survey, const struct fl__view *view)
{
    cJSON *json = cJSON_CreateObject();
    bool up = view->answers;
    const bool has_position = fl__view_has_position(view);
    fl__json_add_text(json, "name", view->name);
    fl__json_add_text(json, "listen", view->address);
    fl__json_add_text(json, "kind", view->kind);
    cJSON_AddStringToObject(json, "role", find_raft_role(survey, view));
    cJSON_AddBoolToObject(json, "witness", view->is_witness);
    cJSON_AddBoolToObject(json, "up", view->is_up);
    cJSON_AddBoolToObject(json, "answers", up);
    fl__json_add_text(json, "relay", view->relay.name);
    fl__json_add_number(json, "term", has_position, view->term);
    fl__json_add_number(json, "pid", up && view->pid != 0, view->pid);
    fl__json_add_number(json, "last", has_position, view->last);
    fl__json_add_number(json, "durable", has_position, view->durable);
    fl__json_add_number(json, "commit", has_position, view->commit);
    fl__json_add_number(json, "applied", has_position && !view->is_witness, view->applied);
    fl__json_add_number(json, "behind", has_position && survey->leader < survey->count,
                        fl__survey_behind(survey, view));
    cJSON_AddBoolToObject(json, "ready", view->ready);
    cJSON_AddBoolToObject(json, "damaged", view->damaged && !fl__view_stands_by(view));
    fl__json_add_text(json, "damage", view->damage);
    fl__json_add_integer(json, "fatal", view->fatal);
    fl__json_add_number(json, "applying", up, view->applying);
    fl__json_add_number(json, "applying_us", up, view->applying_us);
    fl__json_add_text(json, "id", view->id);
    fl__json_add_text(json, "peer", view->peer);
    fl__json_add_text(json, "web", view->web);
    cJSON_AddItemToObject(json, "https", up ? cJSON_CreateBool(view->has_https) : cJSON_CreateNull());
    fl__json_add_text(json, "version", view->version);
    fl__json_add_number(json, "level_known", view->level_known != 0, view->level_known);
    fl__json_add_text(json, "problem", view->problem.text);
    fl__placement_add_member(json, view);
    add_snapshots(json, view);
    cJSON_AddItemToObject(json, "repair", repair_as_json(survey, view));
    add_machine(json, view);
    add_archive(json, &view->vitals);
    add_build_state(json, survey, view);
    return json;
}

static void add_differences(cJSON *json, const struct fl__survey *survey)
{
    struct fl__divergences differences;
    fl__divergences_judge(survey, &differences);
    cJSON *list = cJSON_AddArrayToObject(json, "different");
    for (unsigned k = 0; k < differences.count; k++) {
        cJSON *pair = cJSON_CreateArray();
        cJSON_AddItemToArray(pair, cJSON_CreateString(survey->views[differences.list[k].one].name));
        cJSON_AddItemToArray(pair, cJSON_CreateString(survey->views[differences.list[k].other].name));
        cJSON_AddItemToArray(list, pair);
    }
}

/* Whose word on users is the newest; NULL: nobody says anything. */
static const struct fl__view *find_newest(const struct fl__survey *survey)
{
    const struct fl__view *newest = NULL;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && view->vitals.users > 0 && (newest == NULL || view->applied > newest->applied))
            newest = view;
    }
    return newest;
}

/* The leader, if any node runs with --reads lease; otherwise NULL. */
static const struct fl__view *find_lease_leader(const struct fl__survey *survey)
{
    for (unsigned i = 0; survey->leader < survey->count && i < survey->count; i++)
        if (survey->views[i].answers && survey->views[i].vitals.lease_us != 0)
            return &survey->views[survey->leader];
    return NULL;
}

static void add_application(cJSON *json, const struct fl__survey *survey)
{
    const struct fl__view *view = fl__survey_first_answering(survey);
    const char *group = fl__embedded_group(survey);
    fl__json_add_text(json, "application", view != NULL ? view->application : "");
    cJSON_AddItemToObject(json, "embedded",
                          view != NULL ? cJSON_CreateBool(view->is_embedded) : cJSON_CreateNull());
    fl__json_add_text(json, "state", view != NULL ? view->state_kind : "");
    fl__json_add_text(json, "group", group != NULL ? group : "");
}

static int print_json(const struct fl__survey *survey)
{
    const struct fl__view *leader = fl__survey_leading(survey);
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "health", fl__health_word(survey->health));
    cJSON_AddStringToObject(json, "verdict", survey->verdict);
    fl__json_add_text(json, "cluster_id", survey->cluster_id);
    add_application(json, survey);
    fl__json_add_text(json, "leader",
                      survey->leader_seen < survey->count ? survey->views[survey->leader_seen].name : "");
    fl__json_add_number(json, "term", leader != NULL, leader != NULL ? leader->term : 0);
    fl__json_add_number(json, "level", leader != NULL && leader->level != 0,
                        leader != NULL ? leader->level : 0);
    const struct fl__view *holder = find_lease_leader(survey);
    cJSON_AddItemToObject(json, "has_lease",
                          holder != NULL ? cJSON_CreateBool(holder->vitals.has_lease) : cJSON_CreateNull());
    fl__json_add_integer(json, "voters", survey->voters);
    fl__json_add_integer(json, "witnesses", survey->witnesses);
    fl__json_add_integer(json, "up", survey->up);
    fl__json_add_integer(json, "tolerates", survey->tolerates);
    fl__json_add_text(json, "held_back_by", leader != NULL ? leader->held_back_by : "");
    fl__placement_add_preference(json, survey);
    struct fl__clock_drift drift;
    fl__clock_drift_measure(survey, &drift);
    fl__json_add_number(json, "clocks_apart_us", drift.ahead != NULL, drift.apart_us);
    if (drift.leader != NULL)
        fl__json_add_signed(json, "log_ahead_us", (int64_t)drift.log_us * (drift.is_log_ahead ? 1 : -1));
    else
        cJSON_AddNullToObject(json, "log_ahead_us");
    const struct fl__view *newest = find_newest(survey);
    fl__json_add_number(json, "users", newest != NULL, newest != NULL ? newest->vitals.users : 0);
    fl__json_add_text(json, "default_password",
                      newest == NULL                     ? ""
                      : newest->vitals.has_file_password ? "file"
                                                         : "acl");
    add_differences(json, survey);
    cJSON *nodes = cJSON_AddArrayToObject(json, "nodes");
    for (unsigned i = 0; i < survey->count; i++)
        cJSON_AddItemToArray(nodes, node_as_json(survey, &survey->views[i]));
    return fl__json_print(json, fl__health_exit(survey->health));
}

/* --------------------------------------------------------------------------------------------------- text */

enum fl__colour fl__status_colour(const struct fl__survey *survey, unsigned node)
{
    const struct fl__view *view = &survey->views[node];
    if (fl__view_is_too_old(view))
        return FL__YELLOW;
    if (!view->is_up || (view->damaged && !fl__view_stands_by(view)))
        return FL__RED;
    if (node == survey->leader_seen)
        return FL__GREEN;
    return view->ready || !view->answers ? FL__PLAIN : FL__YELLOW;
}

/* What a member is, if it is no voter like the others. */
static const char *part_of(const struct fl__view *view)
{
    if (view->successor.id[0] != '\0')
        return ", being replaced";
    if (strcmp(view->kind, "learner") == 0)
        return view->wants_vote ? ", joins" : ", learner";
    if (strcmp(view->kind, "joining") == 0)
        return ", joins";
    return strcmp(view->kind, "leaving") == 0 ? ", leaving" : "";
}

/* While the leader holds writes back, all of its followers are slow. */
static bool applies_slowly(const struct fl__survey *survey, const struct fl__view *view)
{
    const struct fl__view *leader = fl__survey_leading(survey);
    const bool delays_writes = leader != NULL && leader != view && leader->held_back_by[0] != '\0';
    return !view->is_witness && (delays_writes || fl__view_has(view, FL__FAULT(APPLIES_LATE)));
}

/* In a few words, what there is to say about a node besides numbers. */
void fl__status_state(const struct fl__survey *survey, unsigned node, char *out, size_t size)
{
    const struct fl__view *view = &survey->views[node];
    uint64_t behind = fl__survey_behind(survey, view);
    char missing[FL_NAME_MAX];
    if (fl__view_is_too_old(view))
        snprintf(out, size, "too old: %s", view->version);
    else if (!view->answers && view->is_up)
        snprintf(out, size, view->address[0] == '\0' && !view->is_witness ? "connected" : "not checked");
    else if (!view->answers)
        snprintf(out, size, "%s", find_doubt(survey, view) != NULL ? find_doubt(survey, view) : "no answer");
    else if (fl__survey_is_gone(survey, view))
        snprintf(out, size, "not a member");
    else if (!view->is_up)
        snprintf(out, size, "cut off");
    else if (view->fatal != 0)
        snprintf(out, size, "stopped at %llu", (unsigned long long)view->fatal);
    else if (fl__view_impairment(survey, view) != NULL)
        snprintf(out, size, "%s", fl__view_impairment(survey, view));
    else if (view->is_opening)
        snprintf(out, size, "reading its log");
    else if (fl__view_is_starting(view))
        snprintf(out, size, "starting");
    else if (fl__view_has(view, FL__FAULT(BELOW_FLOOR)) && survey->leader_seen < survey->count)
        snprintf(out, size, "waits for the upgrade");
    else if (survey->is_new && fl__survey_missing(survey, missing, sizeof missing) == 1)
        snprintf(out, size, "waits for %s", missing);
    else if (!view->founded && view->connected) /* To the leader, who sends it. */
        snprintf(out, size, "receiving data");
    else if (!view->founded)
        snprintf(out, size, "waits for others");
    else if (view->drained || view->certificate_problem[0] != '\0')
        snprintf(out, size, "accepts no clients");
    else if (applies_slowly(survey, view) && view->commit > view->applied)
        snprintf(out, size, "%llu to apply%s", (unsigned long long)(view->commit - view->applied),
                 part_of(view));
    else if (node == survey->leader)
        out[0] = '\0';
    else if (behind > 0)
        snprintf(out, size, "%llu behind%s", (unsigned long long)behind,
                 part_of(view)[0] != '\0' || view->ready ? part_of(view) : ", catching up");
    else if (view->ready && survey->leader == survey->count) /* The lag follows from the leader's answer. */
        snprintf(out, size, "ready, lag unknown%s", part_of(view));
    else
        snprintf(out, size, "%s%s",
                 view->ready                           ? "caught up"
                 : survey->leader_seen < survey->count ? "catching up"
                                                       : "no leader",
                 part_of(view));
}

/* By name, n2 before n10: the survey begins with whoever answered first, and lines must not move. */
void fl__status_order(const struct fl__survey *survey, unsigned order[FL_MEMBERS_MAX])
{
    for (unsigned i = 0; i < survey->count; i++) {
        unsigned place = i;
        for (; place > 0; place--) {
            if (strverscmp(survey->views[order[place - 1]].name, survey->views[i].name) <= 0)
                break;
            order[place] = order[place - 1];
        }
        order[place] = i;
    }
}

static void add_count(struct fl__table *table, bool known, uint64_t number)
{
    if (known)
        fl__table_add(table, FL__PLAIN, "%llu", (unsigned long long)number);
    else
        fl__table_add(table, FL__PLAIN, "-");
}

/* An address whose host is that of the node's first address, by its port alone: ":7601". */
static const char *shorten(const char *address, const char *first)
{
    size_t port = fl_address_split(address, NULL, NULL);
    if (port == 0)
        return "-";
    return strncmp(address, first, port) == 0 ? address + port - 1 : address;
}

static void add_row(struct fl__table *table, const struct fl__survey *survey, unsigned node, bool wide)
{
    const struct fl__view *view = &survey->views[node];
    char state[FL_NAME_MAX + 32];
    bool up = view->answers;
    const bool is_outside = fl__view_waits_to_join(view);
    const bool has_position = fl__view_has_position(view) && !is_outside;
    const bool is_server = fl__embedded_find(survey) == NULL;
    enum fl__colour colour = fl__status_colour(survey, node);
    fl__table_add(table, FL__BOLD, "%s", view->name[0] == '\0' ? "?" : view->name);
    fl__table_add(table, FL__PLAIN, "%s",
                  view->address[0] != '\0' ? view->address
                  : view->is_witness       ? "-"
                                           : "?");
    if (fl__placement_has_zones(survey))
        fl__table_add(table, FL__PLAIN, "%s", view->placement.zone[0] == '\0' ? "-" : view->placement.zone);
    fl__table_add(table, colour, "%s", is_outside ? "-" : fl__status_role(survey, view));
    add_count(table, has_position, view->term);
    add_count(table, has_position, view->last);
    add_count(table, has_position, view->commit);
    add_count(table, has_position && !view->is_witness, view->applied);
    if (wide) {
        add_count(table, has_position, view->durable);
        if (is_server)
            add_count(table, up && view->pid != 0, view->pid);
        fl__table_add(table, FL__PLAIN, "%s", shorten(view->peer, view->address));
        if (is_server)
            fl__table_add(table, FL__PLAIN, "%s", shorten(view->web, view->address));
        fl__table_add(table, FL__PLAIN, "%s",
                      (up || fl__view_is_too_old(view)) && view->version[0] != '\0' ? view->version : "-");
        fl__table_add(table, FL__PLAIN, "%s", up && view->id[0] != '\0' ? view->id : "-");
    }
    fl__status_state(survey, node, state, sizeof state);
    fl__table_add(table, colour == FL__GREEN ? FL__PLAIN : colour, "%s", state);
}

/* The reasons, which are too long for the table. */
static void print_reasons(const struct fl__survey *survey, FILE *out)
{
    const struct fl__fault_row *below_floor = fl__fault_row(FL__NODE_FAULT_BELOW_FLOOR);
    bool is_below_floor = false;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        const uint64_t faults =
            fl__view_faults(view) & ~(FL__FAULT(NO_LEADER) | FL__FAULT(CATCHING_UP) | FL__FAULT(LOADING));
        const struct fl__fault_row *fault =
            fl__faults_first(faults, FL__SERVE | FL__SERVE_BESIDE_FIT | FL__CAMPAIGN);
        if (fl__view_is_relayed(view) && view->problem.cause != FL__CAUSE_NONE)
            fprintf(out, "  %s answers only through %s; at %s: %s\n", view->name, view->relay.name,
                    view->address, view->problem.text);
        else if (fl__view_is_relayed(view) && !view->is_witness)
            fprintf(out, "  %s answers through %s\n", view->name, view->relay.name);
        if (fl__view_is_too_old(view))
            continue; /* A finding has the version. */
        if (!view->answers)
            fprintf(out, "  %s: %s%s\n", view->name, view->problem.text,
                    view->is_up && view->address[0] != '\0' ? " (but the cluster reaches it)" : "");
        else if (!view->is_up)
            fprintf(out, "  %s answers here, but the leader does not hear from it\n", view->name);
        else if (view->waiting[0] != '\0')
            fprintf(out, "  %s %s\n", view->name, view->waiting);
        else if (fl__survey_is_gone(survey, view))
            fprintf(out, "  %s is %s\n", view->name,
                    view->last > 0 ? "no longer a member: stop it" : "not a member yet");
        else if (fl__view_has(view, FL__FAULT(FATAL_ENTRY)) || fl__view_is_quarantined(view))
            continue; /* A finding has the reason. */
        else if (fl__view_is_starting(view))
            continue; /* The line about its build has the reason. */
        else if (view->damaged && !view->is_suspended)
            fprintf(out, "  %s%s: %s\n", view->name,
                    view->is_refused || view->succession == FL_SUCCESSION_STOPPED ? "" : " is damaged",
                    view->damage);
        else if (fault != NULL && !view->is_suspended)
            fprintf(out, "  %s%s: %s\n", view->name, view->ready ? "" : " is not ready", fault->cause);
        is_below_floor |= fault == below_floor;
    }
    if (is_below_floor && survey->leader_seen < survey->count)
        fprintf(out, "  %s\n", below_floor->remedy);
    if (fl__survey_is_partial(survey))
        fprintf(out, "  the other nodes may work, if they are only out of reach from here\n");
    if (survey->stranger.name[0] != '\0')
        fprintf(out, "  %s: %s of another cluster answers there%s\n", survey->stranger.address,
                survey->stranger.name, survey->stranger.has_leader ? ", which has a leader" : "");
}

/* The reason of a silent member without an address has named its refusal already. */
static bool has_named_refusal(const struct fl__view *view)
{
    return view->address[0] == '\0' && !(view->is_witness && view->answers);
}

static void print_refusals(const struct fl__survey *survey, FILE *out)
{
    struct fl__peer_refusal refusal;
    char text[FL__REFUSAL_TEXT_SIZE];
    for (unsigned a = 0; a < survey->count; a++)
        for (unsigned b = a + 1; b < survey->count; b++)
            if (!has_named_refusal(&survey->views[a]) && !has_named_refusal(&survey->views[b]) &&
                fl__refusal_between(survey, &survey->views[a], &survey->views[b], &refusal))
                fprintf(out, "  %s\n", fl__refusal_text(&refusal, text));
}

/* A slow disk is named only where it explains a lag. */
static void print_disks(const struct fl__survey *survey, FILE *out)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const bool is_named = !view->damaged && fl__view_impairment(survey, view) != NULL;
        const char *fault = view->answers && !is_named ? fl__disk_fault(view) : NULL;
        if (fault != NULL && (view->damaged || !view->ready || fl__survey_behind(survey, view) > 0))
            fprintf(out, "  disks: %s has a %s disk\n", view->name, fault);
    }
}

static void print_machines(const struct fl__survey *survey, FILE *out)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (view->is_timer_skipped || view->is_deadline_invalid)
            fprintf(out, "  %s: timers are suspended; `doctor` says why\n", view->name);
        if (view->machine_problem[0] != '\0')
            fprintf(out, "  %s: %s\n", view->name, view->machine_problem);
        else if (view->snapshot_failed != 0 && view->snapshot_failure[0] != '\0')
            fprintf(out, "  %s %s\n", view->name, view->snapshot_failure);
        else if (view->snapshot_failed != 0)
            fprintf(out, "  %s: its snapshot of entry %llu has failed\n", view->name,
                    (unsigned long long)view->snapshot_failed);
    }
}

static void print_build(const struct fl__survey *survey, const struct fl__view *view, FILE *out)
{
    static const char *const predicates[] = {[FL__BUILD_STATE_NONE] = "does not serve now",
                                             [FL__BUILD_STATE_SERVES] = "serves",
                                             [FL__BUILD_STATE_STARTING] = "is starting",
                                             [FL__BUILD_STATE_STANDS_BY] = "stands by"};
    const struct fl__build_status status = fl__build_status_of(survey, view);
    const bool has_build = view->build[0] != '\0';
    const bool waits = status.reason[0] != '\0';
    if (!has_build && !waits)
        return;
    fprintf(out, "  %s %s", view->name, predicates[status.state]);
    if (has_build)
        fprintf(out, " (build %s)", view->build);
    if (waits)
        fprintf(out, ": %s", status.reason);
    fputc('\n', out);
    if (waits && view->cut_at == 0)
        fprintf(out, "    %s\n", status.next_step);
}

/* After a cut, all members have the same long next step. So the finding of `doctor` prints it, once. */
static void print_builds(const struct fl__survey *survey, const char *program, const char *options, FILE *out)
{
    unsigned order[FL_MEMBERS_MAX];
    bool has_cut = false;
    fl__status_order(survey, order);
    for (unsigned i = 0; i < survey->count; i++) {
        print_build(survey, &survey->views[order[i]], out);
        has_cut |= survey->views[order[i]].cut_at != 0;
    }
    if (has_cut)
        fl__status_findings(survey, program, options, (const uint32_t[]){FL__CODE_STANDS_BY, 0}, out);
}

/* An application that never sets its version has 0 on all members. */
static void print_versions(const struct fl__survey *survey, FILE *out)
{
    char list[FL_MEMBERS_MAX * (FL_NAME_MAX + 24)] = "";
    unsigned order[FL_MEMBERS_MAX];
    bool is_set = false;
    fl__status_order(survey, order);
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[order[i]];
        is_set |= view->application_version != 0;
        if (view->has_application_version && !view->is_witness)
            fl__text_append(list, sizeof list, ", ", "%llu on %s",
                            (unsigned long long)view->application_version, view->name);
    }
    if (is_set)
        fprintf(out, "  application version: %s\n", list);
}

/* Which password the default user has, if that is not the file's any more. */
static void print_users(const struct fl__survey *survey, FILE *out)
{
    const struct fl__view *view = find_newest(survey);
    if (view != NULL && !view->vitals.has_file_password)
        fprintf(
            out,
            "  the password of the user default is the one that ACL SETUSER or reset-password has set, and not one from --password-file\n");
}

static void print_preference(const struct fl__survey *survey, FILE *out)
{
    char preference[FL__PLACEMENT_TEXT_SIZE], progress[FL__PLACEMENT_TEXT_SIZE];
    if (fl__placement_has_preference(survey))
        fprintf(out, "  preferred leader: %s; %s\n", fl__placement_preference_text(survey, preference),
                fl__placement_progress_text(survey, progress));
}

static void print_lease(const struct fl__survey *survey, const char *program, const char *options, FILE *out)
{
    const struct fl__view *leader = find_lease_leader(survey);
    if (leader != NULL && leader->vitals.has_lease)
        fprintf(out, "  reads: %s has a lease\n", leader->name);
    else if (leader != NULL)
        fprintf(out, "  reads: %s has no lease now: if that lasts, use %s doctor%s\n", leader->name, program,
                options);
}

/* The verdict is about the members. Through a tunnel or a relay, the command sees nothing of the clients. */
static void print_unchecked_leader(const struct fl__survey *survey, FILE *out)
{
    if (survey->health == FL__HEALTHY && fl__rules_client_port_misses_leader(survey))
        fprintf(out, "  whether clients reach the leader %s is unknown, because this command does not\n",
                survey->views[survey->leader_seen].name);
}

static void print_application(const struct fl__survey *survey, FILE *out)
{
    const struct fl__view *view = fl__embedded_find(survey);
    const char *group = fl__embedded_group(survey);
    if (view == NULL)
        return;
    fprintf(out, "  application: %s%s%s, %s\n", view->application[0] != '\0' ? view->application : "unnamed",
            group != NULL ? ", group " : "", group != NULL ? group : "",
            view->waiting[0] != '\0' && !view->is_asking ? "not a member yet"
            : strcmp(view->state_kind, "memory") == 0    ? "with its state in memory"
            : strcmp(view->state_kind, "disk") == 0      ? "with its state on disk"
                                                         : "without snapshots");
}

/* The remedies of these findings are short, or urgent. Their alternatives are left to `doctor`. */
static void print_finding(const struct fl__exam *exam, const struct fl__finding *finding, FILE *out)
{
    const uint32_t code = finding->code;
    const bool has_facts = code == FL__CODE_STOPPED_AT_ENTRY || code == FL__CODE_LONG_ENTRY ||
                           code == FL__CODE_CLOCKS || code == FL__CODE_LEFT_DRAINED ||
                           code == FL__CODE_UPGRADE || code == FL__CODE_STANDS_BY ||
                           code == FL__CODE_CLIENT_PORT;
    unsigned k = 0;
    if (finding->gravity == FL__HINT && !has_facts)
        return;
    fprintf(out, "  %s", finding->title);
    for (; has_facts && k < finding->fact_count && strcmp(finding->facts[k].label, "or") != 0; k++)
        fprintf(out, "\n    %s", finding->facts[k].text);
    if (k < finding->fact_count)
        fprintf(out, "%s to see more, use %s doctor%s", has_facts ? "\n   " : ":", exam->program,
                exam->options);
    fputc('\n', out);
}

void fl__status_findings(const struct fl__survey *survey, const char *program, const char *options,
                         const uint32_t *codes, FILE *out)
{
    struct fl__divergences differences;
    struct fl__exam *exam = calloc(1, sizeof *exam);
    struct fl__findings *findings = malloc(sizeof *findings);
    if (exam != NULL && findings != NULL) {
        exam->survey = *survey;
        exam->differences = &differences;
        exam->program = program;
        snprintf(exam->options, sizeof exam->options, "%s", options);
        fl__divergences_judge(survey, &differences);
        for (fl__rules_apply(exam, findings); *codes != 0; codes++)
            for (unsigned k = 0; k < findings->count; k++)
                if (findings->list[k].code == *codes)
                    print_finding(exam, &findings->list[k], out);
    }
    free(exam);
    free(findings);
}

void fl__status_notes(const struct fl__survey *survey, const char *options, FILE *out)
{
    static const uint32_t noted[] = {
        FL__CODE_CLIENT_PORT,  FL__CODE_STOPPED_AT_ENTRY, FL__CODE_LONG_ENTRY,
        FL__CODE_VERDICT,      FL__CODE_BUILDS_DIFFER,    FL__CODE_DIFFERENT,
        FL__CODE_CLOCKS,       FL__CODE_SCRUBBED,         FL__CODE_LOST,
        FL__CODE_LEFT_DRAINED, FL__CODE_CERTIFICATE,      FL__CODE_BAD_CERTIFICATE,
        FL__CODE_UPGRADE,      FL__CODE_TOO_OLD,          0};
    char program[FL__WORD_SIZE];
    fl__program(program);
    print_application(survey, out);
    print_builds(survey, program, options, out);
    print_versions(survey, out);
    fl__succession_print(survey, out);
    print_reasons(survey, out);
    print_unchecked_leader(survey, out);
    print_machines(survey, out);
    print_refusals(survey, out);
    fl__status_findings(survey, program, options, noted, out);
    fl__jobs_print(survey, out);
    print_disks(survey, out);
    print_users(survey, out);
    print_preference(survey, out);
    print_lease(survey, program, options, out);
}

void fl__status_verdict(const struct fl__survey *survey, FILE *out, bool colours)
{
    static const enum fl__colour colours_of[] = {FL__GREEN, FL__YELLOW, FL__RED, FL__RED};
    size_t word = strcspn(survey->verdict, ":");
    fprintf(out, "%s%.*s%s%s", fl__colour(colours, colours_of[survey->health]), (int)word, survey->verdict,
            fl__colour(colours, FL__PLAIN), survey->verdict + word);
}

/* The notes on a fatal or a long entry have named a remedy already. */
static void print_doctor(const struct fl__survey *survey, const char *options, FILE *out)
{
    char program[FL__WORD_SIZE];
    const struct fl__view *busy = fl__survey_find_long_entry(survey);
    if (survey->health == FL__HEALTHY || fl__fatal_entry_next(survey) != 0 ||
        (busy != NULL && busy->applying != 0))
        return;
    fl__program(program);
    fprintf(out, "  to see what to do, use %s doctor%s\n", program, options);
}

/* On a terminal, lines that are too long go on below. */
static void print_notes(const struct fl__survey *survey, const struct fl__settings *settings)
{
    char *text = NULL, options[FL__ADVICE_SIZE] = "";
    size_t size = 0;
    FILE *out = isatty(STDOUT_FILENO) == 1 ? open_memstream(&text, &size) : NULL;
    fl__advice_cluster(settings, options, sizeof options);
    fl__status_notes(survey, options, out != NULL ? out : stdout);
    print_doctor(survey, options, out != NULL ? out : stdout);
    if (out != NULL)
        fclose(out);
    for (char *rest = text, *line = strsep(&rest, "\n"); line != NULL && rest != NULL;
         line = strsep(&rest, "\n")) {
        fl__print_advice(stdout, line, 4, fl__terminal_width());
        putchar('\n');
    }
    free(text);
}

static void init_table(struct fl__table *table, const struct fl__survey *survey, bool wide)
{
    static const char *const brief[] = {"ROLE", ">TERM", ">LAST", ">COMMIT", ">APPLIED"};
    static const char *const more[] = {">DURABLE", ">PID", "PEER", "WEB", "VERSION", "ID"};
    const char *titles[FL__COLUMNS_MAX] = {"NAME", "ADDRESS", "ZONE"};
    const bool is_server = fl__embedded_find(survey) == NULL;
    unsigned count = fl__placement_has_zones(survey) ? 3 : 2;
    for (size_t k = 0; k < sizeof brief / sizeof brief[0]; k++)
        titles[count++] = brief[k];
    for (size_t k = 0; wide && k < sizeof more / sizeof more[0]; k++)
        if (is_server || (strcmp(more[k], ">PID") != 0 && strcmp(more[k], "WEB") != 0))
            titles[count++] = more[k];
    titles[count++] = "";
    fl__table_init(table, count, titles);
}

static int print_text(const struct fl__survey *survey, const struct fl__settings *settings, bool wide)
{
    bool colours = fl__colours(settings);
    struct fl__table table;
    unsigned order[FL_MEMBERS_MAX];
    init_table(&table, survey, wide);
    table.wraps = !wide;
    fl__status_order(survey, order);
    for (unsigned i = 0; i < survey->count; i++)
        add_row(&table, survey, order[i], wide);
    fl__table_print(&table, stdout, colours, fl__terminal_width());
    fl__table_release(&table);
    fl__status_verdict(survey, stdout, colours);
    printf("\n");
    print_notes(survey, settings);
    return fl__health_exit(survey->health);
}

/* ----------------------------------------------------------------------------------------- falling behind */

#define PACE_US 500000u /* Between two looks. */

static bool lacks_much(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->connected && fl__survey_behind(survey, view) >= FL__FAR_BEHIND;
}

/* Only a second look can say whether a member that lacks much gets it as fast as more is written. */
static int print_twice(struct fl__survey *survey, const struct fl__asker *asker,
                       const struct fl__settings *settings, bool wide)
{
    struct late {
        char name[FL_NAME_MAX];
        struct fl__lag lag;
    } late[FL_MEMBERS_MAX];
    unsigned count = 0;
    char text[160];
    fl_time_us began = fl__now();
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!lacks_much(survey, view))
            continue;
        memcpy(late[count].name, view->name, sizeof late[count].name);
        late[count++].lag = fl__member_lag(survey, view);
    }
    count = began + 2 * (fl_time_us)PACE_US < asker->deadline ? count : 0;
    if (count > 0) {
        fl__pause(PACE_US);
        count = fl__survey_again(survey, asker) ? count : 0;
    }
    fl_time_us passed = fl__now() - began;
    int code = print_text(survey, settings, wide);
    for (unsigned k = 0; k < count; k++) {
        const struct fl__view *view = fl__member_find(survey, late[k].name);
        const struct fl__lag now = view != NULL ? fl__member_lag(survey, view) : late[k].lag;
        if (!fl__member_falls_behind(&late[k].lag, &now))
            continue;
        fl__member_progress(&late[k].lag, &now, passed, text, sizeof text);
        printf("  %s: %s\n", late[k].name, text);
    }
    return code;
}

static int show(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    const char *output = fl__settings_text(&call->settings, "output");
    if (survey->health == FL__HEALTH_UNKNOWN && fl__survey_has_cause(survey, FL__CAUSE_MANY_GROUPS))
        return fl__group_summary_show(survey, asker);
    fl__fatal_entry_describe(survey, asker);
    if (strcmp(output, "json") == 0)
        return print_json(survey);
    if (survey->health == FL__HEALTH_UNKNOWN)
        return fl__survey_say_no_leader(survey);
    return print_twice(survey, asker, &call->settings, strcmp(output, "wide") == 0);
}

static int run_status(const struct fl__command_line *call)
{
    return fl__survey_act(call, FL__SURVEY_IN_TIME | FL__SURVEY_ANY | FL__SURVEY_LOOK_ON, show);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option status_options[] = {
    ROW_NODE,
    ROW_CLUSTER_DIR,
    ROW_GROUP,
    ROW_OUTPUT(.value = "text|wide|json", .initial = "text",
               .help = "wide: more columns; json: for programs"),
    ROW_TIMEOUT("2s"),
    ROW_PASSWORD,
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_status = {
    .name = "status",
    .arguments = "",
    .summary = "show the cluster's health, and each node's role, term and lag",
    .options = status_options,
    .run = run_status,
    .notes =
        "Queries each node, through another member if necessary. A node that the cluster reaches counts as up; if it gives this command no answer, it is shown as not checked. The exit code reports the health: 0 healthy, 3 unavailable (no quorum or no "
        "leader), 4 no node answers, 5 degraded.\n\n"
        "For processes that run many groups, --group shows one group. Without it, the command prints a summary of each process in --node, and its groups with problems. The exit code is then 3 if any group has no leader.",
};
