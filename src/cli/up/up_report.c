/* up_report.c - what `up` prints of a cluster that runs: its nodes, and commands to try. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/doctor/fatal.h"
#include "cli/query/survey.h"
#include "cli/show/status.h"
#include "cli/up/serve_options.h"
#include "cli/up/up.h"
#include "client/client.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define HINT_WIDTH 35 /* Of the left one of two hints in a line. */

/* Says which entry the nodes have stopped at or are busy with, if there is one, and what to do. */
void fl__up_print_entry_advice(struct up *up, FILE *out)
{
    char options[FL__ADVICE_SIZE] = "";
    fl__advice_local(&up->call->settings, options, sizeof options);
    fl__fatal_entry_describe(&up->survey, &up->asker);
    fl__status_findings(&up->survey, up->call->program, options,
                        (const uint32_t[]){FL__CODE_STOPPED_AT_ENTRY, FL__CODE_LONG_ENTRY, 0}, out);
}

void fl__up_print_nodes(const struct fl__survey *survey)
{
    unsigned width = 0, name_width = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        width = strlen(view->address) > width ? (unsigned)strlen(view->address) : width;
        name_width = strlen(view->name) > name_width ? (unsigned)strlen(view->name) : name_width;
    }
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        uint64_t behind = fl__survey_behind(survey, view);
        printf("  %-*s  %-*s  %-9s ", (int)name_width, view->name, (int)width,
               view->is_witness ? "-" : view->address, fl__status_role(survey, view));
        if (view->fatal != 0)
            printf("stopped at entry %llu\n", (unsigned long long)view->fatal);
        else if (!view->answers && view->is_witness && view->is_up)
            printf("connected\n"); /* Without a login, no data node passes a question on to it. */
        else if (!view->answers || view->damaged)
            printf("%s\n", view->answers ? view->damage : view->problem.text);
        else if (view->unready[0] != '\0')
            printf("%s\n", view->unready);
        else if (i == survey->leader)
            printf("term %llu\n", (unsigned long long)view->term);
        else if (behind == 0)
            printf("caught up\n");
        else
            printf("%llu behind\n", (unsigned long long)behind);
    }
}

/* The cluster's options of `serve` but this one and its value: what follows "--" replaces them all. */
static void print_other_options(const struct fl__cluster *cluster, const char *option)
{
    const size_t size = strlen(option);
    for (unsigned i = 0; i < cluster->serve_count; i++) {
        const char *text = cluster->serve[i];
        if (strcmp(text, option) == 0)
            i++;
        else if (strncmp(text, option, size) != 0 || text[size] != '=')
            printf(" %s", FL__SHELL_WORD(text));
    }
}

static void print_encryption(const struct up *up)
{
    char file[PATH_MAX];
    if (!up->cluster.is_encrypted)
        return;
    if (up->asker.keys == NULL) {
        printf("  tls    between the nodes. Clients connect unencrypted; to change that, stop all nodes, "
               "then:\n"
               "         %s up --dir %s --",
               up->call->program, up->cluster.word);
        print_other_options(&up->cluster, "--tls-clients");
        printf(" --tls-clients required\n");
        return;
    }
    snprintf(file, sizeof file, "%s/tls/ca.crt", up->cluster.shown);
    printf("  tls    between the nodes, and for clients: redis-cli -p %u --tls --cacert %s\n",
           up->cluster.port, FL__SHELL_WORD(file));
}

static void print_hints(const struct up *up)
{
    const struct fl__survey *survey = &up->survey;
    const struct fl__cluster *cluster = &up->cluster;
    const struct fl__view *leader = &survey->views[survey->leader < survey->count ? survey->leader : 0];
    const char *program = up->call->program;
    char dir[FL__WORD_SIZE] = "", stop[FL__ADVICE_SIZE + FL__WORD_SIZE], try[sizeof stop];
    fl__advice_local(&up->call->settings, dir, sizeof dir);
    snprintf(stop, sizeof stop, "%s stop %s%s", program, leader->name, dir);
    if (survey->views[0].web[0] != '\0')
        printf("  web    %s://%-*s data   %s\n", survey->views[0].has_https ? "https" : "http",
               HINT_WIDTH - 7 - survey->views[0].has_https, survey->views[0].web, cluster->shown);
    else
        printf("  data   %s\n", cluster->shown);
    if (up->asker.password == NULL && up->asker.keys == NULL && fl__shell_finds("redis-cli"))
        snprintf(try, sizeof try, "redis-cli -p %u set hello world", cluster->port);
    else /* It is always installed, and knows the password and the certificate by itself. */
        snprintf(try, sizeof try, "%s cli%s set hello world", program, dir);
    print_encryption(up);
    if (strlen(try) <= HINT_WIDTH)
        printf("  try    %-*s learn  %s learn\n", HINT_WIDTH, try, program);
    else
        printf("  try    %s\n  learn  %s learn\n", try, program);
    if (dir[0] == '\0' && strlen(stop) <= HINT_WIDTH)
        printf("  break  %-*s see    %s status\n", HINT_WIDTH, stop, program);
    else
        printf("  break  %s\n  see    %s status%s\n", stop, program, dir);
    if (cluster->count % 2 == 0)
        printf("  note   of %u nodes %u may fail, as with %u nodes: an odd number is better\n",
               cluster->count, (cluster->count - 1) / 2, cluster->count - 1);
}

/* `up` does not know the password of the user default: users belong to the data. */
static void print_login(const struct up *up)
{
    const char *dir = FL__DIR_OPTION(&up->call->settings);
    if (up->refusal.cause == FL__CAUSE_NOAUTH && up->asker.password == NULL) {
        printf(
            "  note   there was no test write: the cluster keeps its password, also without --password-file.\n"
            "         To log in: %s cli%s --password-file FILE\n"
            "         To remove the password, send there: ACL SETUSER default nopass\n"
            "         If the password is lost: %s reset-password%s --password-file FILE\n",
            up->call->program, dir, up->call->program, dir);
        return;
    }
    printf("  note   there was no test write: the user default has %s now.\n"
           "         To log in: %s cli%s --user NAME --password-file FILE\n"
           "         If the password is lost: %s reset-password%s --password-file FILE\n",
           up->refusal.cause == FL__CAUSE_NOPERM ? "fewer permissions" : "another password",
           up->call->program, dir, up->call->program, dir);
}

/* An option that has not changed does not undo CONFIG SET, so keys may be evicted against the option. */
static void warn_of_other_policy(const struct up *up)
{
    if (up->survey.leader >= up->survey.count)
        return;
    const struct fl__vitals *leader = &up->survey.views[up->survey.leader].vitals;
    const struct fl__member_values *own = &leader->values[up->survey.leader];
    if (own->are_options_taken && own->policy[0] != '\0' && strcmp(own->policy, leader->policy) != 0)
        fprintf(stderr,
                "warning: the cluster has maxmemory-policy %s, although the option says %s.\n"
                "         An unchanged option does not undo CONFIG SET. To go back:\n"
                "         %s cli --dir %s config set maxmemory-policy %s\n",
                leader->policy, own->policy, up->call->program, up->cluster.word, own->policy);
}

/* A user who tries a destructive command on the new cluster would otherwise send it to the deployed one. */
static void warn_of_other_cluster(const struct up *up)
{
    const char *nodes = getenv("FAIRLEAD_NODE");
    if (nodes == NULL || nodes[0] == '\0')
        return;
    fprintf(stderr,
            "warning: FAIRLEAD_NODE is set, so commands such as `%s cli` go to the nodes in that variable.\n"
            "         To reach this local cluster, add --dir %s\n",
            up->call->program, up->cluster.word);
}

void fl__up_print_ready(struct up *up)
{
    unsigned count = up->cluster.count, tenths = (unsigned)((fl__now() - up->begun + 50000) / 100000);
    warn_of_other_policy(up);
    warn_of_other_cluster(up);
    if (fl__settings_flag(&up->call->settings, "quiet"))
        return;
    fl__up_print_nodes(&up->survey);
    printf("Ready in %u.%u s: ", tenths / 10, tenths % 10);
    if (fl__problem_is_denial(&up->refusal)) {
        printf("%s\n", up->survey.verdict);
        fl__up_print_entry_advice(up, stdout);
        print_login(up);
        return;
    }
    printf("a test write is committed on ");
    if (count == 1)
        printf("its one node.\n");
    else if (up->survey.health != FL__HEALTHY)
        printf("the others.\n%s\n", up->survey.verdict);
    else if (fl__cluster_has_witness(&up->cluster))
        printf("%u data nodes and the witness.\n", count - 1);
    else
        printf("%s %u nodes.\n", count == 2 ? "both of" : "all", count);
    fl__up_print_entry_advice(up, stdout);
    print_hints(up);
}

int fl__up_report_running(struct up *up)
{
    warn_of_other_cluster(up);
    if (!fl__settings_flag(&up->call->settings, "quiet")) {
        printf("The cluster in %s runs already; nothing was changed.\n", up->cluster.shown);
        fl__up_print_nodes(&up->survey);
        printf("%s\n", up->survey.verdict);
        fl__up_print_entry_advice(up, stdout);
        fl__serve_options_print_unsaved(up);
    }
    return fl__health_exit(up->survey.health);
}
