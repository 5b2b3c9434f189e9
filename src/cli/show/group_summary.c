/* group_summary.c - prints one line for each process with many groups, and the groups that have problems.
 *
 * A process knows no admin addresses of the others, so only those in --node are asked. The JSON form has
 * `health`, `verdict` and `processes`: each one's own summary, with `address`, `answers` and `problem`. */
#include "cli/show/group_summary.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/query/remedy.h"
#include "cli/query/survey.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define PROBLEMS_SHOWN 5 /* Groups of one process. The JSON form has all that the process has named. */

/* The fields of "groups", in the order of their columns. */
enum count { GROUPS, LEADING, LEADERLESS, DEGRADED, DAMAGED, COUNT_KINDS };
static const char *const count_keys[] = {"count", "leading", "leaderless", "degraded", "damaged"};

static uint64_t count_of(const cJSON *process, enum count count)
{
    return fl__json_integer(fl__json_item(process, "groups"), count_keys[count]);
}

/* ------------------------------------------------------------------------------------------------- asking */

static cJSON *read_process(const struct fl__ask *ask)
{
    cJSON *process = fl__json_parse(fl__ask_text(ask));
    const bool answers = cJSON_IsObject(fl__json_item(process, "groups"));
    if (!answers) {
        cJSON_Delete(process);
        process = cJSON_CreateObject();
    }
    cJSON_AddStringToObject(process, "address", ask->address);
    cJSON_AddBoolToObject(process, "answers", answers);
    fl__json_add_text(process, "problem",
                      answers || ask->problem.cause != FL__CAUSE_NONE ? ask->problem.text
                                                                      : "its reply is no summary of groups");
    return process;
}

/* An address that has failed in the survey is not waited for again. */
static void ask_processes(const struct fl__survey *survey, const struct fl__asker *asker, cJSON *processes)
{
    struct fl__asker patient = *asker; /* A silent address may have used up the command's time. */
    struct fl__ask *ask = malloc(sizeof *ask);
    patient.deadline = 0;
    for (const struct fl__view *view = survey->views; ask != NULL && view < survey->views + survey->count;
         view++) {
        *ask = (struct fl__ask){.words = {"FAIRLEAD", "STATUS"}, .problem = view->problem};
        memcpy(ask->address, view->address, sizeof ask->address);
        if (view->problem.cause == FL__CAUSE_MANY_GROUPS)
            fl__ask_all(&patient, ask, 1);
        cJSON_AddItemToArray(processes, read_process(ask));
        fl__ask_release(ask, 1);
    }
    free(ask);
}

/* ------------------------------------------------------------------------------------------------ judging */

static enum fl__health judge_process(const cJSON *process)
{
    if (count_of(process, LEADERLESS) > 0 || fl__json_string(process, "journal_error")[0] != '\0')
        return FL__UNAVAILABLE;
    const bool is_degraded = !fl__json_flag(process, "answers") || count_of(process, DEGRADED) > 0 ||
                             count_of(process, DAMAGED) > 0 || fl__json_integer(process, "unwritten") > 0;
    return is_degraded ? FL__DEGRADED : FL__HEALTHY;
}

/* Several processes have a member of the same group, so their counts are not added up. */
static enum fl__health judge(const cJSON *processes, char *verdict, size_t size)
{
    enum fl__health health = FL__HEALTHY;
    int answering = 0, troubled = 0;
    const cJSON *process;
    cJSON_ArrayForEach(process, processes)
    {
        const enum fl__health own = judge_process(process);
        const bool answers = fl__json_flag(process, "answers");
        health = own > health ? own : health;
        answering += answers;
        troubled += answers && own != FL__HEALTHY;
    }
    health = answering > 0 ? health : FL__HEALTH_UNKNOWN;
    (void)snprintf(verdict, size, "%s: %d of %d processes answer", fl__health_word(health), answering,
                   cJSON_GetArraySize(processes));
    if (troubled > 0)
        fl__text_append(verdict, size, ", ", "%d of them with groups that %s", troubled,
                        health == FL__UNAVAILABLE ? "do not serve, or are degraded" : "are degraded");
    return health;
}

/* ----------------------------------------------------------------------------------------------- printing */

static void add_row(struct fl__table *table, const cJSON *process)
{
    const bool answers = fl__json_flag(process, "answers");
    const uint64_t free_size = fl__json_integer(process, "disk_free");
    fl__table_add(table, FL__BOLD, "%s", answers ? fl__json_string(process, "name") : "?");
    fl__table_add(table, answers ? FL__PLAIN : FL__RED, "%s", fl__json_string(process, "address"));
    for (enum count count = GROUPS; count < COUNT_KINDS; count++) {
        const uint64_t number = count_of(process, count);
        const enum fl__colour colour = count == DEGRADED ? FL__YELLOW : FL__RED;
        fl__table_add(table, count >= LEADERLESS && number > 0 ? colour : FL__PLAIN, "%s",
                      answers ? FL__COUNT_TEXT(number) : "-");
    }
    fl__table_add(table, FL__PLAIN, "%s",
                  answers ? FL__SIZE_TEXT(fl__json_integer(process, "log_size")) : "-");
    fl__table_add(table, FL__PLAIN, "%s", free_size > 0 ? FL__SIZE_TEXT(free_size) : "-");
}

/* Returns the id of the first group with a problem; empty: there is none. */
static const char *print_problems(const cJSON *process)
{
    const char *name = fl__json_string(process, "name"), *error = fl__json_string(process, "journal_error");
    const cJSON *problems = fl__json_item(process, "problems"), *problem;
    const uint64_t unwritten = fl__json_integer(process, "unwritten");
    const uint64_t total =
        count_of(process, LEADERLESS) + count_of(process, DEGRADED) + count_of(process, DAMAGED);
    if (!fl__json_flag(process, "answers"))
        printf("  %s: %s\n", fl__json_string(process, "address"), fl__json_string(process, "problem"));
    if (error[0] != '\0')
        printf("  %s: its journal has failed, so all its groups have stopped: %s\n", name, error);
    if (unwritten > 0)
        printf("  %s: the files of %" PRIu64 " group%s cannot be written: docs/library/groups.md\n", name,
               unwritten, unwritten == 1 ? "" : "s");
    uint64_t shown = 0;
    cJSON_ArrayForEach(problem, problems)
    {
        if (shown == PROBLEMS_SHOWN)
            break;
        printf("  %s: group %s: %s\n", name, fl__json_string(problem, "group"),
               fl__json_string(problem, "health"));
        shown++;
    }
    if (total > shown)
        printf("  %s: and %" PRIu64 " more\n", name, total - shown);
    return fl__json_string(cJSON_GetArrayItem(problems, 0), "group");
}

static void print_text(const struct fl__survey *survey, const cJSON *processes, const char *verdict)
{
    static const char *const titles[] = {"NAME",      "ADDRESS",  ">GROUPS", ">LEADS", ">LEADERLESS",
                                         ">DEGRADED", ">DAMAGED", ">LOGS",   ">FREE"};
    char program[FL__WORD_SIZE];
    struct fl__table table;
    const cJSON *process;
    const char *example = "";
    fl__table_init(&table, sizeof titles / sizeof titles[0], titles);
    cJSON_ArrayForEach(process, processes) add_row(&table, process);
    fl__table_print(&table, stdout, fl__colours(survey->scope.settings), UINT16_MAX);
    fl__table_release(&table);
    printf("%s\n", verdict);
    cJSON_ArrayForEach(process, processes)
    {
        const char *group = print_problems(process);
        example = example[0] == '\0' ? group : example;
    }
    fl__program(program);
    printf("  to %s, use %s %s --group %s%s\n", example[0] != '\0' ? "see what to do" : "see one group",
           program, example[0] != '\0' ? "doctor" : "status",
           example[0] != '\0' ? FL__SHELL_WORD(example) : "ID", FL__REMEDY_OPTIONS(survey));
}

int fl__group_summary_show(const struct fl__survey *survey, const struct fl__asker *asker)
{
    char verdict[160];
    cJSON *processes = cJSON_CreateArray();
    if (processes == NULL)
        return FL__EXIT_REFUSED;
    ask_processes(survey, asker, processes);
    const enum fl__health health = judge(processes, verdict, sizeof verdict);
    if (!fl__json_is_wanted(survey->scope.settings)) {
        print_text(survey, processes, verdict);
        cJSON_Delete(processes);
        return fl__health_exit(health);
    }
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "health", fl__health_word(health));
    cJSON_AddStringToObject(json, "verdict", verdict);
    if (!cJSON_AddItemToObject(json, "processes", processes))
        cJSON_Delete(processes);
    return fl__json_print(json, fl__health_exit(health));
}
