/* archive_report.c - lists the periods of an archive or of a node's directory: see archive_report.h.
 *
 *     cluster  617f64a3c2d94e0f8a1b5c7d9e2f4a6b
 *     files    3 backups, 1,204 files of entries
 *     period   2027-01-02T03:00:01.250Z to 2027-01-03T11:20:07.031Z, entries 5 to 61200
 *     gap      the entries 61201 to 61950 are missing or damaged
 *     period   2027-01-03T11:26:40.118Z to 2027-01-04T13:07:00.900Z, entries 61953 to 84130 */
#include "cli/backup/archive_report.h"

#include "cli/backup/backup_json.h"
#include "cli/backup/opened_history.h"
#include "cli/backup/restore_refusal.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/verb.h"

#include <inttypes.h>
#include <stdlib.h>

struct report {
    const char *directory;
    bool reads_all;
    cJSON *clusters; /* NULL: the report is printed as text. */
    unsigned count;  /* Of the clusters so far. */
    bool has_period, has_gap, has_damage;
    bool lacks_base; /* A cluster has no period at all. */
};

/* The seconds between a switch of releases and the next backup are expected, and count as no gap. */
static bool is_followed_by_gap(const struct fl__history *history, const struct fl__restore_period *period)
{
    return period->last < history->claimed && !fl__restore_opens_release(history, period->last + 1);
}

static void judge(struct report *report, const struct fl__history *history)
{
    struct fl__restore_period period = {0};
    while (fl__restore_next_period(history, &period)) {
        report->has_period = true;
        report->has_gap |= is_followed_by_gap(history, &period);
    }
    report->lacks_base |= period.last == 0;
    report->has_damage |= history->problem_count > 0;
}

static void print_cluster(const struct fl__opened_history *opened)
{
    const struct fl__history *history = opened->history;
    struct fl__restore_period period = {0};
    char gap[FL__GAP_TEXT_SIZE], text[FL__PERIOD_TEXT_SIZE];
    printf("cluster  %s\n", FL__ID_TEXT(history->cluster.id));
    if (!opened->is_node)
        printf("files    %s backup%s, %s file%s of entries\n", FL__COUNT_TEXT(history->base_count),
               history->base_count == 1 ? "" : "s", FL__COUNT_TEXT(history->span_count),
               history->span_count == 1 ? "" : "s");
    while (fl__restore_next_period(history, &period)) {
        printf("period   %s\n", fl__restore_period_text(&period, text));
        if (period.last < history->claimed)
            printf("gap      %s\n", fl__restore_gap_text(history, &period, gap));
    }
    if (period.last == 0)
        printf("period   none: there is no usable %s\n", opened->is_node ? "snapshot" : "backup");
    if (period.last > history->commit)
        printf("unsure   this node did not know the entries from %" PRIu64 " on to be committed\n",
               history->commit + 1);
    for (uint32_t k = 0; k < history->problem_count; k++)
        printf("damage   %s\n", history->problems[k]);
}

static void add_cluster(cJSON *clusters, const struct fl__opened_history *opened)
{
    const struct fl__history *history = opened->history;
    cJSON *json = fl__json_add_element(clusters);
    cJSON_AddStringToObject(json, "cluster_id", FL__ID_TEXT(history->cluster.id));
    fl__json_add_text(json, "application", history->cluster.application);
    fl__json_add_number(json, "backups", !opened->is_node, history->base_count);
    fl__json_add_number(json, "entry_files", !opened->is_node, history->span_count);
    fl__json_add_number(json, "commit", opened->is_node, history->commit);
    cJSON *periods = cJSON_AddArrayToObject(json, "periods");
    for (struct fl__restore_period period = {0};
         periods != NULL && fl__restore_next_period(history, &period);) {
        cJSON *item = fl__json_add_element(periods);
        fl__json_add_integer(item, "first", period.first);
        fl__json_add_integer(item, "last", period.last);
        fl__json_add_number(item, "first_us", period.first_us != 0, period.first_us);
        fl__json_add_number(item, "last_us", period.last_us != 0, period.last_us);
        cJSON_AddBoolToObject(item, "gap_follows", is_followed_by_gap(history, &period));
    }
    cJSON *problems = cJSON_AddArrayToObject(json, "problems");
    for (uint32_t k = 0; problems != NULL && k < history->problem_count; k++)
        cJSON_AddItemToArray(problems, cJSON_CreateString(history->problems[k]));
}

static uint64_t size_of(const struct fl__history *history)
{
    uint64_t size = 0;
    for (size_t k = 0; k < history->base_count; k++)
        size += history->bases[k].size;
    for (size_t k = 0; k < history->span_count && history->log == NULL; k++)
        size += history->spans[k].size;
    return size;
}

/* False: the error was printed. */
static bool report_cluster(struct report *report, struct fl__opened_history *opened)
{
    if (fl__restore_refuse_equal_ids(opened->history))
        return false;
    fl__opened_history_step(opened, "check", size_of(opened->history));
    const int result = report->reads_all ? fl__history_check_all(opened->history) : FL_OK;
    fl__progress_end(&opened->progress.line);
    if (result != FL_OK) {
        fl__opened_history_say_failed(opened, result);
        return false;
    }
    judge(report, opened->history);
    if (report->clusters != NULL) {
        add_cluster(report->clusters, opened);
        return true;
    }
    if (report->count++ > 0)
        printf("\n");
    print_cluster(opened);
    return true;
}

static int compare_clusters(const void *one, const void *other)
{
    const struct fl__history_cluster *a = one, *b = other;
    return (a->last_us > b->last_us) - (a->last_us < b->last_us);
}

/* A history has the files of one cluster, so each cluster needs its own. The newest one comes last. */
static bool report_each(struct report *report, struct fl__history *all)
{
    bool is_reported = true;
    qsort(all->clusters, all->cluster_count, sizeof *all->clusters, compare_clusters);
    for (uint32_t k = 0; k < all->cluster_count && is_reported; k++) {
        struct fl__opened_history one;
        char id[33];
        fl__cluster_id_text(all->clusters[k].cluster.id, id);
        if (!fl__opened_history_open(&one, report->directory, id))
            return false;
        is_reported = report_cluster(report, &one);
        fl__opened_history_close(&one);
    }
    return is_reported;
}

static int find_exit_code(const struct report *report)
{
    if (!report->has_period || (report->reads_all && report->has_damage))
        return FL__EXIT_REFUSED;
    return report->has_gap || report->lacks_base || report->has_damage ? FL__EXIT_DEGRADED : FL__EXIT_OK;
}

static void print_conclusion(const struct report *report)
{
    char program[FL__WORD_SIZE];
    fl__program(program);
    if (!report->reads_all)
        printf("\nNot all bytes were read. To check them: %s backup verify %s\n", program,
               FL__SHELL_WORD(report->directory));
    else if (report->has_damage)
        printf("\n%s has damaged files. The periods above can still be restored.\n", report->directory);
    else if (report->has_gap || report->lacks_base)
        printf("\nNo file in %s is damaged, but only the periods above can be restored.\n",
               report->directory);
    else
        printf("\nAll files in %s are as they were saved.\n", report->directory);
    if (report->lacks_base)
        printf(
            "The entries of a cluster without a usable backup cannot be restored. If that cluster runs, its\n"
            "archiver should save one within moments. If it is gone, see --remove-cluster of `backup save`.\n");
}

int fl__archive_report(const struct fl__command_line *call, bool reads_all)
{
    struct report report = {.directory = call->arguments[0], .reads_all = reads_all};
    struct fl__opened_history opened;
    if (!fl__opened_history_open(&opened, report.directory, fl__settings_text(&call->settings, "cluster")))
        return FL__EXIT_REFUSED;
    cJSON *json = fl__json_is_wanted(&call->settings) ? cJSON_CreateObject() : NULL;
    if (json != NULL) {
        cJSON_AddStringToObject(json, "directory", report.directory);
        cJSON_AddBoolToObject(json, "verified", reads_all);
        report.clusters = cJSON_AddArrayToObject(json, "clusters");
    }
    bool is_reported = false;
    if (opened.history->cluster_count == 0)
        fl__opened_history_say_empty(&opened);
    else if (opened.history->cluster_count == 1)
        is_reported = report_cluster(&report, &opened);
    else
        is_reported = report_each(&report, opened.history);
    fl__opened_history_close(&opened);
    if (!is_reported) {
        cJSON_Delete(json);
        return FL__EXIT_REFUSED;
    }
    if (json != NULL)
        fl__backup_json_print(json);
    else if (report.has_period)
        print_conclusion(&report);
    return find_exit_code(&report);
}
