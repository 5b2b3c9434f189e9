/* record.c - sends FAIRLEAD BACKUPSTATE: see record.h. */
#include "cli/backup/record.h"

#include "cli/backup/nodes.h"
#include "cli/common/message.h"
#include "cli/common/value.h"

#include <stdio.h>
#include <string.h>

static bool send_value(struct fl__nodes *nodes, const char *what, uint64_t seconds, const char *warning)
{
    char number[24];
    struct fl__problem problem;
    snprintf(number, sizeof number, "%llu", (unsigned long long)seconds);
    if (fl__nodes_request(nodes, (const char *[3]){"BACKUPSTATE", what, number}, &problem) < nodes->count)
        return true;
    fflush(stdout);
    fprintf(stderr, "warning: %s\n", warning);
    fl__say_fact("now", "%s", problem.text);
    if (problem.cause == FL__CAUSE_NOPERM)
        fl__say_fact("do", "give this user the permission +fairlead|backupstate");
    return false;
}

bool fl__backup_record(struct fl__nodes *nodes, const struct fl_backup *backup)
{
    const char *cluster = FL__ID_TEXT(backup->cluster_id);
    if (strcmp(cluster, nodes->survey->cluster_id) == 0)
        return send_value(nodes, "SAVED", backup->wall_us / 1000000,
                          "the backup is good, but the cluster has not recorded it");
    fflush(stdout);
    fprintf(stderr,
            "warning: the backup is not recorded: it is of cluster %.8s, and these nodes are of %.8s\n",
            cluster, nodes->survey->cluster_id);
    return false;
}

void fl__backup_record_max_age(struct fl__nodes *nodes, uint64_t max_age_s)
{
    const unsigned node = fl__nodes_choose(nodes);
    if (node == nodes->count || nodes->views[node]->vitals.backup_max_age_s != max_age_s)
        (void)send_value(nodes, "MAXAGE", max_age_s, "backup-max-age was not set");
}
