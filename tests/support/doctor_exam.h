/* doctor_exam.h - made-up surveys for the tests of the rules of `doctor`. */
#ifndef FAIRLEAD_TEST_DOCTOR_EXAM_H
#define FAIRLEAD_TEST_DOCTOR_EXAM_H

#include "cli/common/cli.h"
#include "cli/doctor/divergence.h"
#include "cli/doctor/doctor.h"
#include "cli/help/explanations.h"
#include "cli/query/survey.h"
#include "client/client.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MINUTE ((uint64_t)60 * 1000000)
#define NOW ((uint64_t)1700000000 * 1000000)

static inline void make_node(struct fl__exam *exam, unsigned k, unsigned count)
{
    struct fl__view *view = &exam->survey.views[k];
    *view = (struct fl__view){.answers = true,
                              .ready = true,
                              .founded = true,
                              .voter = true,
                              .connected = true,
                              .has_match = true,
                              .term = 7,
                              .last = 5000,
                              .commit = 5000,
                              .applied = 5000,
                              .match = 5000};
    snprintf(view->name, sizeof view->name, "n%u", k + 1);
    snprintf(view->address, sizeof view->address, "10.0.0.%u:7600", k + 1);
    snprintf(view->peer, sizeof view->peer, "10.0.0.%u:7601", k + 1);
    snprintf(view->role, sizeof view->role, "%s", k == 0 ? "leader" : "follower");
    snprintf(view->leader, sizeof view->leader, "n1");
    snprintf(view->version, sizeof view->version, "0.12.0");
    view->vitals = (struct fl__vitals){.known = true,
                                       .wall_us = NOW,
                                       .heard_us = NOW,
                                       .syncs = 1000,
                                       .sync_p50_us = 160,
                                       .sync_p99_us = 1280,
                                       .log_used = 1 << 20,
                                       .log_max = (uint64_t)16 << 30,
                                       .memory = 1000,
                                       .memory_max = 1 << 30,
                                       .clients = 3,
                                       .clients_max = 10000,
                                       .election_timeout_us = 1000000,
                                       .heartbeat_us = 100000,
                                       .reaches = ((uint32_t)1 << count) - 1,
                                       .members = 4711};
    for (unsigned other = 0; other < count; other++)
        view->vitals.round_trip_us[other] = other == k ? 0 : 500;
}

/* A cluster in which nothing is wrong; not on one machine. */
static inline struct fl__exam *make_exam(unsigned count)
{
    struct fl__exam *exam = calloc(1, sizeof *exam);
    assert_non_null(exam);
    exam->survey.count = count;
    for (unsigned k = 0; k < count; k++)
        make_node(exam, k, count);
    fl__survey_judge(&exam->survey);
    return exam;
}

/* A node that was stopped: the others have lost it. */
static inline void silence(struct fl__exam *exam, unsigned k)
{
    struct fl__view *view = &exam->survey.views[k];
    view->answers = view->connected = view->has_match = false;
    view->vitals = (struct fl__vitals){.known = false};
    fl__problem_set(&view->problem, FL__CAUSE_NOT_LISTENING, "nothing listens there");
    for (unsigned other = 0; other < exam->survey.count; other++)
        exam->survey.views[other].vitals.reaches &= ~((uint32_t)1 << k);
}

/* The node's status lists these faults. Its flags are left to the test. */
static inline void list_faults(struct fl__view *view, uint64_t faults)
{
    fl__faults_print(faults, view->fault_words);
}

static struct fl__findings findings;

/* Leaves what an embedded node reports. */
static inline void make_embedded(struct fl__exam *exam, const char *state_kind)
{
    exam->is_local = false;
    for (struct fl__view *view = exam->survey.views; view < exam->survey.views + exam->survey.count; view++) {
        struct fl__vitals *vitals = &view->vitals;
        view->is_embedded = view->answers;
        (void)snprintf(view->state_kind, sizeof view->state_kind, "%s", view->answers ? state_kind : "");
        view->waiting[0] = view->damage[0] = '\0'; /* These are the node's own words. */
        vitals->memory = vitals->memory_max = vitals->clients_max = vitals->clients_refused = 0;
        vitals->backup_max_age_s = 0;
        vitals->evicts = false;
        memset(vitals->values, 0, sizeof vitals->values);
    }
}

static inline void assert_fits_embedded(const char *text)
{
    static const char *const words[] = {"--join",
                                        "--replace",
                                        "--members",
                                        "--bootstrap",
                                        "--cluster-id",
                                        "--advertise",
                                        "--peer",
                                        "--listen",
                                        "--name",
                                        "--log-max",
                                        "--zone",
                                        "--reads",
                                        "--election-timeout",
                                        "--new-addresses",
                                        "--ignore-successor",
                                        "--tls-peers",
                                        "--user",
                                        " start n1 --",
                                        " up 3",
                                        " cli ",
                                        "Redis",
                                        "TTL",
                                        " keys",
                                        "password",
                                        "maxmemory",
                                        "maxclients",
                                        "CONFIG",
                                        "automatically"};
    for (size_t k = 0; k < sizeof words / sizeof words[0]; k++)
        if (strstr(text, words[k]) != NULL)
            fail_msg("the advice for an embedded node has \"%s\": %s", words[k], text);
}

/* Each situation of the tests is also examined as one of an embedded cluster. */
static inline void assert_embedded_advice(const struct fl__exam *original)
{
    struct fl__exam *exam = malloc(sizeof *exam);
    struct fl__divergences differences = {.count = 0};
    assert_non_null(exam);
    *exam = *original;
    make_embedded(exam, "memory");
    if (original->differences != NULL)
        differences = *original->differences;
    for (unsigned k = 0; k < differences.count; k++)
        differences.list[k].key_count = differences.list[k].problem[0] = 0;
    exam->differences = &differences;
    fl__survey_judge(&exam->survey);
    fl__rules_apply(exam, &findings);
    const bool is_known = fl__survey_first_answering(&exam->survey) != NULL;
    free(exam);
    for (unsigned k = 0; is_known && k < findings.count; k++) {
        assert_fits_embedded(findings.list[k].title);
        for (unsigned fact = 0; fact < findings.list[k].fact_count; fact++)
            assert_fits_embedded(findings.list[k].facts[fact].text);
    }
}

/* A recovery can lose writes, so a warning must come before it. */
static inline void assert_warns_of_recovery(const struct fl__finding *finding)
{
    bool has_warned = false;
    for (unsigned k = 0; k < finding->fact_count; k++) {
        const char *text = finding->facts[k].text;
        has_warned |= strstr(text, "make sure that") != NULL;
        if (!has_warned && (strstr(text, "recover --dir") != NULL || strstr(text, "backup restore") != NULL))
            fail_msg("no warning precedes: %s", text);
    }
}

/* Applies the rules, and frees the exam: the findings' codes must be exactly these, ended by a 0. */
static inline void assert_found(struct fl__exam *exam, const uint32_t *codes)
{
    assert_embedded_advice(exam);
    fl__survey_judge(&exam->survey);
    fl__rules_apply(exam, &findings);
    free(exam);
    for (unsigned k = 0; k < findings.count; k++) {
        if (codes[k] == 0 || codes[k] != findings.list[k].code) {
            fail_msg("found FL%u (%s), expected FL%u", findings.list[k].code, findings.list[k].title,
                     codes[k]);
            return;
        }
        assert_non_null(fl__explanation(codes[k]));
        assert_null(fl_explain(codes[k]));
        assert_true(findings.list[k].fact_count > 0);
        assert_warns_of_recovery(&findings.list[k]);
    }
    assert_int_equal(codes[findings.count], 0);
}

#define ASSERT_FOUND(exam, ...) assert_found(exam, (const uint32_t[]){__VA_ARGS__, 0})

/* Some fact or the title of the first finding says it. */
static inline void assert_says(const char *text)
{
    const struct fl__finding *finding = &findings.list[0];
    bool says = strstr(finding->title, text) != NULL;
    for (unsigned k = 0; k < finding->fact_count; k++)
        says |= strstr(finding->facts[k].text, text) != NULL;
    if (!says)
        fail_msg("\"%s\" is not said by: %s", text, finding->title);
}

#endif
