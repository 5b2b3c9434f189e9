/* events.c - `events`: what all nodes lived through, as one story (timeline.c).
 *
 *     12:03:04.123  n2  has lost its leader n1; the term is 6
 *     12:03:04.310  n2  became leader of term 7 with 2 of 3 votes, its log at entry 8412
 *     12:03:09.877  n2  repaired the log of n3 from entry 41 on: sent it 5 entries, ... */
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/survey.h"
#include "cli/query/timeline.h"

#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_MS 250
#define FOLLOWING_TIMEOUT_US ((fl_time_us)500000)
#define DAY_SIZE 16

/* How the story is told. */
struct telling {
    const struct fl__settings *settings;
    struct fl__story story;
    unsigned name_width;
    bool as_json, colours, wraps;
    char day[DAY_SIZE]; /* Of the line printed last. */
};

/* ----------------------------------------------------------------------------------------------- printing */

/* A line for each day, unless it is today's. */
static void print_day(struct telling *telling, const struct tm *when)
{
    char day[DAY_SIZE];
    (void)strftime(day, sizeof day, "%Y-%m-%d", when);
    if (strcmp(day, telling->day) == 0)
        return;
    memcpy(telling->day, day, sizeof day);
    printf("%s%s%s\n", fl__colour(telling->colours, FL__DIM), day, fl__colour(telling->colours, FL__PLAIN));
}

static void print_told(struct telling *telling, const struct fl__tale *told)
{
    if (telling->as_json) {
        printf("%s\n", told->json);
        return;
    }
    time_t seconds = (time_t)(told->wall_us / 1000000);
    struct tm when;
    char clock[16];
    localtime_r(&seconds, &when);
    print_day(telling, &when);
    (void)strftime(clock, sizeof clock, "%H:%M:%S", &when);
    printf("%s%s.%03u%s  %s%-*s%s  %s", fl__colour(telling->colours, FL__DIM), clock,
           (unsigned)(told->wall_us / 1000 % 1000), fl__colour(telling->colours, FL__PLAIN),
           fl__colour(telling->colours, FL__BOLD), (int)telling->name_width, told->node,
           fl__colour(telling->colours, FL__PLAIN),
           fl__colour(telling->colours, fl__tale_colour(told->kind)));
    fl__print_hanging(stdout, told->text, 16 + telling->name_width,
                      telling->wraps ? fl__terminal_width() : 0);
    printf("%s\n", fl__colour(telling->colours, FL__PLAIN));
}

/* Prints the last `most` of what there is, and forgets all of it. */
static void print_all(struct telling *telling, uint64_t most)
{
    uint64_t count = fl__story_count(&telling->story);
    for (struct fl__tale *told; (told = fl__story_take(&telling->story)) != NULL; count--) {
        if (count <= most)
            print_told(telling, told);
        fl__tale_release(told);
    }
    fflush(stdout);
}

/* ----------------------------------------------------------------------------------------------- the verb */

static void add_tellers(struct telling *telling, const struct fl__survey *survey,
                        const struct fl__command_line *call)
{
    for (unsigned i = 0; i < survey->count; i++) {
        unsigned width = fl__text_width(survey->views[i].name);
        if (call->argument_count > 0 && !fl__call_has_argument(call, survey->views[i].name))
            continue;
        fl__story_add(&telling->story, &survey->views[i]);
        telling->name_width = width > telling->name_width ? width : telling->name_width;
    }
}

static void prepare(struct telling *telling, const struct fl__settings *settings, fl_time_us began_at)
{
    time_t now = (time_t)(fl__wall_us() / 1000000);
    struct tm today;
    telling->settings = settings;
    telling->as_json = fl__json_is_wanted(settings);
    telling->colours = fl__colours(settings);
    telling->wraps = isatty(STDOUT_FILENO);
    localtime_r(&now, &today);
    (void)strftime(telling->day, sizeof telling->day, "%Y-%m-%d", &today);
    if (fl__settings_text(settings, "since") != NULL)
        telling->story.not_before =
            fl__wall_us() - (fl__now() - began_at) - fl__settings_number(settings, "since");
}

/* Waits a while; false as soon as whoever reads the story has gone, as head(1) has when it saw enough. */
static bool pause_for_reader(void)
{
    struct pollfd out = {.fd = STDOUT_FILENO};
    return poll(&out, 1, PAUSE_MS) <= 0 && !ferror(stdout);
}

static int tell(struct telling *telling, struct fl__survey *survey, struct fl__asker asker)
{
    fl_time_us survey_at = 0;
    bool answers = fl__story_ask(&telling->story, &asker) > 0;
    print_all(telling, fl__settings_number(telling->settings, "count"));
    asker.deadline = 0;
    /* One node that hangs must not keep the others' news for long. */
    if (!fl__settings_given(telling->settings, "timeout"))
        asker.timeout = FOLLOWING_TIMEOUT_US;
    while (fl__settings_flag(telling->settings, "follow") && pause_for_reader()) {
        const bool has_missed = fl__story_ask(&telling->story, &asker) < telling->story.count;
        print_all(telling, UINT64_MAX);
        if (!has_missed || fl__now() < survey_at)
            continue;
        if (fl__survey_again(survey, &asker)) /* The member may need a relay, or another one. */
            fl__story_readdress(&telling->story, survey);
        survey_at = fl__now() + FOLLOWING_TIMEOUT_US;
    }
    return answers ? FL__EXIT_OK : FL__EXIT_UNREACHABLE;
}

static int show(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    for (unsigned i = 0; i < call->argument_count; i++)
        if (fl__survey_find(survey, call->arguments[i]) == survey->count)
            return FL__EXIT_USAGE;
    struct telling telling = {.name_width = 0};
    prepare(&telling, &call->settings, asker->deadline - asker->timeout);
    add_tellers(&telling, survey, call);
    const int code = tell(&telling, survey, *asker);
    fl__story_release(&telling.story);
    return code;
}

static int run_events(const struct fl__command_line *call)
{
    return fl__survey_act(call, FL__SURVEY_IN_TIME, show);
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option events_options[] = {
    {.name = "follow", .letter = 'f', .kind = FL__FLAG, .help = "keep running, and print new events"},
    {.name = "since",
     .kind = FL__SECONDS,
     .min = 1,
     .shown = "all that the nodes keep",
     .help = "only newer events: 30s, 10m, 2h"},
    {.name = "count", .kind = FL__COUNT, .initial = "100", .min = 1, .help = "begin with the last N events"},
    ROW_OUTPUT(.value = "text|json", .initial = "text", .help = "json: one object in each line"),
    ROWS_CLUSTER("2s"),
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_events = {
    .name = "events",
    .arguments = "[NODE...]",
    .arguments_max = FL_MEMBERS_MAX,
    .summary = "show elections, conflicts, repairs, connections; -f follows",
    .options = events_options,
    .run = run_events,
    .notes =
        "Shows the events of all nodes in one timeline. Each node keeps its last 1,024 events in memory. The "
        "events of one node are in the order in which they happened. The events of different nodes are "
        "ordered by the clocks of their machines, which may differ.\n\n"
        "The file reference/events.md lists all events, and the fields of the JSON form. It is in docs, or in "
        "share/doc/fairlead if Fairlead is installed.",
};
