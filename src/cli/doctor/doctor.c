/* doctor.c - `doctor`: examines all nodes and prints findings, the grave ones first.
 *
 *     problem: n3 does not answer [FL4001]
 *       now    127.0.0.1:7620: nothing listens there
 *       do     fairlead start n3
 *
 * It asks each node how it is (survey.c) and for its events, looks for the keys in which members differ
 * (divergence.c), and leaves the judging to rules.c.
 *
 * docs/reference/json-output.md specifies the JSON form. */
#include "cli/doctor/doctor.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/node_access.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/doctor/divergence.h"
#include "cli/doctor/fatal.h"
#include "cli/local/cluster.h"
#include "cli/query/request.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LEASE_PAUSE_US 230000u /* Between two looks at a missing lease: no multiple of usual heartbeats. */
#define LEASE_WATCH_MAX_US 20000000u /* For all those looks together. */
#define LINK_LOOKS 3                 /* At a slow link, with the same pauses. */

static const char *const words[] = {
    [FL__PROBLEM] = "problem", [FL__WARNING] = "warning", [FL__HINT] = "hint"};

/* -------------------------------------------------------------------------------- what they lived through */

static void count_event(const struct fl__survey *survey, struct fl__view *view, const char *line)
{
    struct fl__vitals *vitals = &view->vitals;
    cJSON *json = fl__json_parse(line);
    const char *event = fl__json_string(json, "event");
    const uint64_t age_us = fl__vitals_age_us(vitals, fl__json_integer(json, "wall_us"));
    const struct fl__view *peer = fl__member_find(survey, fl__json_string(json, "peer"));
    /* A connection to an earlier process of the peer says nothing about the link. */
    if (strcmp(event, "disconnected") == 0 && peer != NULL && age_us < peer->vitals.uptime_us &&
        age_us < FL__RECENT_TIMEOUTS * vitals->election_timeout_us) {
        struct fl__link_fault *link = &vitals->faults[peer - survey->views];
        link->breaks++;
        fl__json_copy_string(json, "text", link->last_break, sizeof link->last_break);
    }
    if (strcmp(event, "leader") == 0 && age_us < vitals->led_us)
        vitals->led_us = age_us;
    if (age_us <= FL__RECENT_US) {
        vitals->elections += strcmp(event, "candidate") == 0;
        vitals->slow_disks += strcmp(event, "slow-disk") == 0;
        vitals->quorums_lost += strcmp(event, "quorum-lost") == 0;
    }
    cJSON_Delete(json);
}

static uint64_t find_age_us(const struct fl__vitals *vitals, const char *event)
{
    cJSON *json = fl__json_parse(event);
    const uint64_t age_us = fl__vitals_age_us(vitals, fl__json_integer(json, "wall_us"));
    cJSON_Delete(json);
    return age_us;
}

static void ask_for_events(struct fl__exam *exam, const struct fl__asker *asker)
{
    const struct fl__survey *survey = &exam->survey;
    struct fl__ask asks[FL_MEMBERS_MAX];
    unsigned nodes[FL_MEMBERS_MAX], count = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        if (!survey->views[i].answers)
            continue;
        asks[count] = (struct fl__ask){.words = {"FAIRLEAD", "EVENTS", "COUNT", "1024"}};
        fl__request_address(&asks[count], &survey->views[i]);
        nodes[count++] = i;
    }
    fl__ask_all(asker, asks, count);
    for (unsigned k = 0; k < count; k++) {
        const struct fl__answer *answer = &asks[k].talk.answer;
        struct fl__vitals *vitals = &exam->survey.views[nodes[k]].vitals;
        /* The election may be older than all events that the node keeps. The oldest one is a lower bound. */
        if (fl__part_holds(answer, 0, "$:*") && answer->part_count > 4)
            vitals->led_us = find_age_us(vitals, fl__text_at(answer, 4));
        for (size_t part = 4; fl__part_holds(answer, 0, "$:*") && part < answer->part_count; part++)
            if (answer->parts[part].kind == '$')
                count_event(survey, &exam->survey.views[nodes[k]], fl__text_at(answer, part));
    }
    fl__ask_release(asks, count);
}

/* `recover` needs the data directory of a node that is left. */
static void ask_for_directory(struct fl__exam *exam, const struct fl__asker *asker)
{
    const struct fl__view *survivor = fl__absence_survivor(&exam->survey);
    struct fl__ask ask = {.words = {"CONFIG", "GET", "dir"}};
    if (survivor == NULL || !survivor->answers || fl__view_is_relayed(survivor))
        return;
    if (fl__request(asker, survivor, &ask) && fl__part_holds(&ask.talk.answer, 0, "$$"))
        snprintf(exam->survivor_directory, sizeof exam->survivor_directory, "%s",
                 fl__text_at(&ask.talk.answer, 2));
    fl__ask_release(&ask, 1);
}

/* ----------------------------------------------------------------------------------------------- printing */

static unsigned count_of(const struct fl__findings *findings, enum fl__gravity gravity)
{
    unsigned count = 0;
    for (unsigned k = 0; k < findings->count; k++)
        count += findings->list[k].gravity == gravity;
    return count;
}

static bool is_healthy(const struct fl__findings *findings)
{
    return count_of(findings, FL__HINT) == findings->count;
}

/* On a terminal, what is too long goes on below, where it began. */
static void print_hanging(const char *text, unsigned left)
{
    fl__print_advice(stdout, text, left, isatty(STDOUT_FILENO) == 1 ? fl__terminal_width() : 0);
    putchar('\n');
}

static void print_finding(const struct fl__finding *finding, bool colours)
{
    char title[sizeof finding->title + 16];
    static const enum fl__colour colour[] = {FL__RED, FL__YELLOW, FL__DIM};
    printf("%s%s%s: ", fl__colour(colours, colour[finding->gravity]), words[finding->gravity],
           fl__colour(colours, FL__PLAIN));
    snprintf(title, sizeof title, "%s [FL%u]", finding->title, (unsigned)finding->code);
    print_hanging(title, (unsigned)strlen(words[finding->gravity]) + 2);
    for (unsigned k = 0; k < finding->fact_count; k++) {
        const bool is_same = k > 0 && strcmp(finding->facts[k].label, finding->facts[k - 1].label) == 0;
        printf("  %-6s ", is_same ? "" : finding->facts[k].label);
        print_hanging(finding->facts[k].text, 9);
    }
    putchar('\n');
}

/* When each disk was read as a whole, if no finding tells it. A start reads the log, too. */
static void print_scrubs(const struct fl__survey *survey)
{
    char nodes[FL_MEMBERS_MAX * (FL_NAME_MAX + 24)] = "", line[sizeof nodes + 128];
    bool differ = false; /* Each node has something else to say. */
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const struct fl__vitals *vitals = &view->vitals;
        differ |= view->answers && (vitals->scrubbed_us > 0 || fl__disk_had_damage(vitals));
        if (!view->answers || !vitals->known || vitals->scrub_found > 0 || fl__disk_had_damage(vitals))
            continue;
        if (vitals->scrubbed_us == 0)
            fl__text_append(nodes, sizeof nodes, ", ", "%s at its start", view->name);
        else
            fl__text_append(nodes, sizeof nodes, ", ", "%s %s ago", view->name,
                            FL__TIME_TEXT(fl__vitals_age_us(vitals, vitals->scrubbed_us)));
    }
    if (differ && nodes[0] == '\0')
        return;
    snprintf(line, sizeof line, "Disks: no damage found %s%s. They read all data once a week.",
             differ ? "on " : "when the nodes started", differ ? nodes : "");
    print_hanging(line, 0);
}

/* An archive that is not up to date has a finding instead. */
static void print_archive(const struct fl__survey *survey)
{
    const struct fl__view *view = fl__rules_backup_archive_informant(survey);
    if (view == NULL)
        return;
    const uint64_t complete_us = view->vitals.archive_complete_us;
    printf("Archive: complete until %s, %s ago.\n", FL__DATE_TEXT(complete_us),
           FL__TIME_TEXT(fl__vitals_age_us(&view->vitals, complete_us)));
}

static void print_text(const struct fl__exam *exam, const struct fl__findings *findings, bool colours)
{
    for (int gravity = FL__PROBLEM; gravity <= FL__HINT; gravity++)
        for (unsigned k = 0; k < findings->count; k++)
            if (findings->list[k].gravity == (enum fl__gravity)gravity)
                print_finding(&findings->list[k], colours);
    unsigned problems = count_of(findings, FL__PROBLEM), warnings = count_of(findings, FL__WARNING);
    unsigned hints = count_of(findings, FL__HINT);
    if (problems + warnings == 0 && fl__rules_client_port_misses_leader(&exam->survey))
        printf("No problem was found, but this machine cannot reach the leader's Redis port. %s\n",
               exam->survey.verdict);
    else if (problems + warnings == 0)
        printf("%sNothing is wrong.%s %s\n", fl__colour(colours, FL__GREEN), fl__colour(colours, FL__PLAIN),
               exam->survey.verdict);
    else
        printf("%u problem%s, %u warning%s, %u hint%s%s. %s\n", problems, problems == 1 ? "" : "s", warnings,
               warnings == 1 ? "" : "s", hints, hints == 1 ? "" : "s",
               findings->is_cut ? ", and more than are shown" : "", exam->survey.verdict);
    /* After a problem, "no damage found" would read as an all-clear for the whole cluster. */
    if (problems == 0)
        print_scrubs(&exam->survey);
    print_archive(&exam->survey);
    if (findings->count > 0)
        printf("More about a finding: %s explain CODE\n", exam->program);
}

static cJSON *finding_as_json(const struct fl__finding *finding)
{
    char code[16];
    cJSON *json = cJSON_CreateObject();
    snprintf(code, sizeof code, "FL%u", (unsigned)finding->code);
    cJSON_AddStringToObject(json, "gravity", words[finding->gravity]);
    cJSON_AddStringToObject(json, "code", code);
    cJSON_AddStringToObject(json, "title", finding->title);
    cJSON *facts = cJSON_AddArrayToObject(json, "facts");
    for (unsigned k = 0; k < finding->fact_count; k++) {
        cJSON *fact = fl__json_add_element(facts);
        cJSON_AddStringToObject(fact, "label", finding->facts[k].label);
        cJSON_AddStringToObject(fact, "text", finding->facts[k].text);
    }
    return json;
}

static void print_json(const struct fl__survey *survey, const struct fl__findings *findings)
{
    cJSON *json = cJSON_CreateObject();
    cJSON_AddBoolToObject(json, "healthy", is_healthy(findings));
    cJSON_AddStringToObject(json, "verdict", survey->verdict);
    cJSON *list = cJSON_AddArrayToObject(json, "findings");
    for (unsigned k = 0; k < findings->count; k++)
        cJSON_AddItemToArray(list, finding_as_json(&findings->list[k]));
    fl__json_print(json, FL__EXIT_OK);
}

/* ----------------------------------------------------------------------------------------------- the verb */

/* Whether the nodes are those of `up` in --dir: then the doctor may name its verbs. But members may have
 * joined that it does not know. */
static void find_local(struct fl__exam *exam, const struct fl__settings *settings)
{
    struct fl__cluster cluster;
    if (fl__settings_text(settings, "node") != NULL)
        return;
    exam->is_local =
        fl__cluster_open(&cluster, fl__settings_text(settings, "dir"), false, false) == FL__EXIT_OK &&
        cluster.exists;
    for (unsigned i = 0; i < exam->survey.count; i++) {
        unsigned k = 0;
        while (k < cluster.count && strcmp(cluster.nodes[k].name, exam->survey.views[i].name) != 0)
            k++;
        exam->guests |= (uint32_t)(k == cluster.count) << i;
    }
    fl__cluster_close(&cluster);
}

/* A new leader soon has a lease, and a transfer ends within an election time-out. So a lease counts as
 * missing only if the same leader lacks it for two time-outs. */
static bool keeps_lacking_lease(struct fl__survey *survey, const struct fl__asker *asker, fl_time_us limit_us)
{
    if (!fl__leases_are_failing(survey))
        return false;
    const uint64_t term = survey->views[survey->leader].term;
    const fl_time_us timeout_us = survey->views[survey->leader].vitals.election_timeout_us;
    const fl_time_us watch_us = timeout_us < limit_us / 2 ? 2 * timeout_us : limit_us;
    for (const fl_time_us end = fl__now() + watch_us; fl__now() < end;) {
        fl__pause(LEASE_PAUSE_US);
        if (!fl__survey_again(survey, asker) || !fl__leases_are_failing(survey) ||
            survey->views[survey->leader].term != term)
            return false;
    }
    return true;
}

/* A round trip is a single sample, which a busy moment spoils. So a link is slow only if it stays so. And an
 * embedded node measures its free space only after it was asked. */
static void complete_measurements(struct fl__survey *survey, const struct fl__asker *asker)
{
    for (unsigned look = 1; look < LINK_LOOKS; look++) {
        bool is_open = false;
        for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
            is_open |= fl__link_delay_us(survey, view) > 0 ||
                       (look == 1 && view->is_embedded && view->vitals.disk_free == 0);
        if (!is_open || fl__survey_has_cause(survey, FL__CAUSE_SILENT)) /* That would cost a time-out. */
            return;
        fl__pause(LEASE_PAUSE_US);
        (void)fl__survey_again(survey, asker);
    }
}

/* Two searches at most: each may take a while. */
static void look_for_differences(const struct fl__survey *survey, const struct fl__asker *asker,
                                 struct fl__divergences *out)
{
    fl__divergences_judge(survey, out);
    for (unsigned k = 0; k < out->count && k < 2; k++)
        fl__divergence_find(asker, survey, &out->list[k]);
}

static int examine(struct fl__exam *exam, struct fl__findings *findings, const struct fl__asker *asker,
                   const struct fl__settings *settings)
{
    complete_measurements(&exam->survey, asker);
    exam->lacks_lease = keeps_lacking_lease(&exam->survey, asker,
                                            fl__settings_given(settings, "timeout") ? asker->timeout / 4
                                                                                    : LEASE_WATCH_MAX_US);
    find_local(exam, settings);
    exam->directory = fl__settings_text(settings, "dir");
    ask_for_events(exam, asker);
    ask_for_directory(exam, asker);
    fl__fatal_entry_describe(&exam->survey, asker);
    struct fl__divergences differences;
    look_for_differences(&exam->survey, asker, &differences);
    exam->differences = &differences;
    fl__rules_apply(exam, findings);
    exam->differences = NULL;
    if (fl__json_is_wanted(settings))
        print_json(&exam->survey, findings);
    else
        print_text(exam, findings, fl__colours(settings));
    return is_healthy(findings) ? FL__EXIT_OK : FL__EXIT_DEGRADED;
}

static int run_doctor(const struct fl__command_line *call)
{
    struct fl__asker asker = {.password = NULL};
    struct fl__exam *exam = calloc(1, sizeof *exam);
    struct fl__findings *findings = calloc(1, sizeof *findings);
    int code = FL__EXIT_REFUSED;
    if (exam != NULL && findings != NULL && fl__asker_init(&asker, &call->settings))
        code = fl__survey_take(&exam->survey, &asker, &call->settings);
    if (code == FL__EXIT_OK && exam->survey.health == FL__HEALTH_UNKNOWN)
        code = fl__survey_say_no_leader(&exam->survey);
    if (code == FL__EXIT_OK) {
        exam->program = call->program;
        fl__advice_option(&call->settings, "dir", exam->dir_option, sizeof exam->dir_option);
        fl__advice_cluster(&call->settings, exam->options, sizeof exam->options);
        fl__advice_login(&call->settings, exam->login_options, sizeof exam->login_options);
        code = examine(exam, findings, &asker, &call->settings);
    }
    fl__asker_release(&asker);
    free(exam);
    free(findings);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option doctor_options[] = {
    ROW_JSON,
    ROWS_CLUSTER("2s"),
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_doctor = {
    .name = "doctor",
    .arguments = "",
    .summary = "find problems, and print the commands that fix them",
    .options = doctor_options,
    .run = run_doctor,
    .notes =
        "Reads the state and the events of each node, and prints current and imminent problems, each with "
        "its facts and a remedy. Exit: 0 nothing is wrong (there may be hints), 5 there is a problem or a "
        "warning, 4 no node answers.",
};
