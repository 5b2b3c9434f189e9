/* record.c - sends FAIRLEAD BACKUPSTATE to the leader: see record.h. */
#include "cli/backup/record.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/value.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"
#include "keyspace/entry/levels.h"

#include <stdio.h>
#include <string.h>

bool fl__backup_may_record(const struct fl__survey *survey)
{
    return survey->leader == survey->count || survey->views[survey->leader].level >= FL__BACKUP_STATE_LEVEL;
}

static bool ask_leader(const struct fl__survey *survey, const struct fl__asker *asker, const char *what,
                       uint64_t seconds, struct fl__problem *problem)
{
    char number[24];
    struct fl__ask ask = {.words = {"FAIRLEAD", "BACKUPSTATE", what, number}};
    if (survey->leader == survey->count || !fl__backup_may_record(survey)) {
        fl__problem_set(problem, FL__CAUSE_UNAVAILABLE, "%s",
                        survey->leader == survey->count
                            ? "no node leads"
                            : "that needs version 0.3.0 on all nodes, and a complete upgrade");
        return false;
    }
    snprintf(number, sizeof number, "%llu", (unsigned long long)seconds);
    const bool is_done = fl__request(asker, survey->views[survey->leader].address, &ask);
    *problem = ask.problem;
    fl__ask_release(&ask, 1);
    return is_done;
}

/* The leader may have changed during a long download, so a failure is tried once more. */
static bool send_value(struct fl__survey *survey, const struct fl__asker *asker, const char *what,
                       uint64_t seconds, const char *warning)
{
    struct fl__problem problem;
    if (ask_leader(survey, asker, what, seconds, &problem) ||
        (fl__survey_again(survey, asker) && ask_leader(survey, asker, what, seconds, &problem)))
        return true;
    fflush(stdout);
    fprintf(stderr, "warning: %s\n", warning);
    fl__say_fact("now", "%s", problem.text);
    if (problem.cause == FL__CAUSE_NOPERM)
        fl__say_fact("do", "give this user the permission +fairlead|backupstate");
    return false;
}

bool fl__backup_record(struct fl__survey *survey, const struct fl__asker *asker,
                       const struct fl_backup *backup)
{
    char cluster[33];
    fl__cluster_id_text(backup->cluster_id, cluster);
    if (strcmp(cluster, survey->cluster_id) == 0)
        return send_value(survey, asker, "SAVED", backup->wall_us / 1000000,
                          "the backup is good, but the cluster has not recorded it");
    fflush(stdout);
    fprintf(stderr,
            "warning: the backup is not recorded: it is of cluster %.8s, and these nodes are of %.8s\n",
            cluster, survey->cluster_id);
    return false;
}

void fl__backup_record_max_age(struct fl__survey *survey, const struct fl__asker *asker, uint64_t max_age_s)
{
    if (survey->leader == survey->count || survey->views[survey->leader].vitals.backup_max_age_s != max_age_s)
        (void)send_value(survey, asker, "MAXAGE", max_age_s, "backup-max-age was not set");
}
