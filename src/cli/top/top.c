/* top.c - `top`: the cluster in a terminal, kept up to date.
 *
 * Once nodes were found, nothing that happens to them ends it: who does not answer is asked again. Where the
 * output is no terminal, frames are printed one below the other, and there is one unless more are asked
 * for. */
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/survey.h"
#include "cli/top/top_poll.h"
#include "cli/top/top_render.h"
#include "cli/top/top_screen.h"

#include <stdlib.h>

#define KEY_WAIT_US ((fl_time_us)20000) /* While nodes are asked. */

/* What + and - choose from. */
static const fl_time_us intervals[] = {250000,  500000,   1000000,  2000000,
                                       5000000, 10000000, 30000000, 60000000};
#define INTERVAL_COUNT (sizeof intervals / sizeof intervals[0])

struct top {
    struct fl__top_poll poll;
    struct fl__look look;
    struct fl__screen *screen;
    fl_time_us next; /* The time of the next round. */
    uint64_t rounds; /* That are over, */
    uint64_t most;   /* and how many there are to be; UINT64_MAX: no limit. */
};

static bool draw(struct top *top)
{
    fl__screen_size(&top->look.width, &top->look.height);
    char *text = fl__top_render(&top->poll, &top->look);
    bool is_shown = text == NULL || fl__screen_show(top->screen, text);
    free(text);
    return is_shown;
}

static void change_interval(struct fl__look *look, bool is_faster)
{
    size_t k = 0;
    if (is_faster) {
        for (k = INTERVAL_COUNT - 1; k > 0 && intervals[k] >= look->interval;)
            k--;
    } else {
        while (k < INTERVAL_COUNT - 1 && intervals[k] <= look->interval)
            k++;
    }
    look->interval = intervals[k];
}

/* fl__top_render() brings look->back into its bounds. */
static void scroll(struct fl__look *look, enum fl__key key)
{
    const uint64_t page = look->height / 2 + 1;
    if (key == FL__KEY_UP || key == FL__KEY_PAGE_UP)
        look->back += key == FL__KEY_UP ? 1 : page;
    else if (key == FL__KEY_DOWN || key == FL__KEY_PAGE_DOWN)
        look->back -= key == FL__KEY_DOWN ? look->back > 0 : look->back < page ? look->back : page;
    else
        look->back = key == FL__KEY_FIRST ? FL__TOP_POLL_EVENTS : 0;
}

/* False: the reader has seen enough. */
static bool on_key(struct top *top, enum fl__key key)
{
    struct fl__look *look = &top->look;
    if (key == FL__KEY_NONE)
        return true;
    if (key == FL__KEY_QUIT)
        return false;
    if (key == FL__KEY_PAUSE)
        look->is_paused = !look->is_paused;
    else if (key == FL__KEY_FASTER || key == FL__KEY_SLOWER)
        change_interval(look, key == FL__KEY_FASTER);
    else if (key != FL__KEY_RESIZED)
        scroll(look, key);
    if (key == FL__KEY_FASTER)
        top->next = 0;
    return draw(top);
}

/* What is looked at stays in its place when events follow. */
static bool on_round(struct top *top, uint64_t events_before)
{
    if (top->look.back > 0)
        top->look.back += top->poll.event_count - events_before;
    top->rounds++;
    return draw(top);
}

/* Asks when it is time to, and waits for keys meanwhile. */
static bool advance(struct top *top)
{
    struct fl__top_poll *poll = &top->poll;
    fl_time_us now = fl__now();
    if (poll->is_asking) {
        uint64_t events = poll->event_count;
        if (!fl__top_poll_step(poll, KEY_WAIT_US) && !on_round(top, events))
            return false;
        return on_key(top, fl__screen_key(top->screen, 0));
    }
    if (top->look.is_paused)
        return on_key(top, fl__screen_key(top->screen, intervals[INTERVAL_COUNT - 1]));
    if (now < top->next)
        return on_key(top, fl__screen_key(top->screen, top->next - now));
    top->next = now + top->look.interval;
    fl__top_poll_begin(poll);
    return true;
}

static int show(struct top *top)
{
    top->screen = fl__screen_open();
    if (top->screen == NULL)
        return FL__EXIT_REFUSED;
    bool goes_on = draw(top);
    while (goes_on && top->rounds < top->most)
        goes_on = advance(top);
    fl__screen_close(top->screen);
    return FL__EXIT_OK;
}

/* A round for the numbers of the last second, and then one for each frame. Together with the first survey
 * they have to fit into --timeout, so a node that stays silent gets only a quarter of it. */
static int print(struct top *top)
{
    const fl_time_us timeout = top->poll.asker.timeout;
    top->look.width = fl__terminal_width();
    for (top->rounds = 0; top->rounds <= top->most && !ferror(stdout); top->rounds++) {
        top->poll.asker.timeout = timeout;
        for (unsigned i = 0; i < top->poll.survey.count; i++)
            if (!top->poll.survey.views[i].answers)
                top->poll.asker.timeout = timeout / 4;
        fl__top_poll_begin(&top->poll);
        while (fl__top_poll_step(&top->poll, top->poll.asker.timeout))
            continue;
        if (top->rounds > 0) {
            char *text = fl__top_render(&top->poll, &top->look);
            printf("%s%s", top->rounds > 1 ? "\n" : "", text != NULL ? text : "");
            fflush(stdout);
            free(text);
        }
        if (top->rounds < top->most)
            fl__pause(top->look.interval);
    }
    return top->poll.survey.health == FL__HEALTH_UNKNOWN ? FL__EXIT_UNREACHABLE : FL__EXIT_OK;
}

static int run_top(const struct fl__command_line *call)
{
    const struct fl__settings *settings = &call->settings;
    bool has_screen = fl__screen_is_there(), has_count = fl__settings_text(settings, "count") != NULL;
    struct top *top = calloc(1, sizeof *top);
    if (top == NULL)
        return FL__EXIT_REFUSED;
    top->most = has_count ? fl__settings_number(settings, "count") : has_screen ? UINT64_MAX : 1;
    top->look.colours = fl__colours(settings);
    top->look.interval = fl__settings_number(settings, "interval");
    int code = fl__top_poll_open(&top->poll, settings);
    if (code == FL__EXIT_OK)
        code = has_screen ? show(top) : print(top);
    fl__top_poll_release(&top->poll);
    free(top);
    return code;
}

static const struct fl__option top_options[] = {
    {.name = "interval",
     .kind = FL__SECONDS,
     .initial = "1s",
     .min = 100 * MS,
     .max = 3600 * SECOND,
     .help = "refresh interval; + and - change it"},
    {.name = "count",
     .kind = FL__COUNT,
     .shown = "until q; 1 if the output is not a terminal",
     .min = 1,
     .help = "exit after N refreshes"},
    ROWS_CLUSTER("2s"),
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_top = {
    .name = "top",
    .arguments = "",
    .summary = "live view in the terminal: load, lag, jobs, events",
    .options = top_options,
    .run = run_top,
    .notes =
        "Shows the health of the cluster, the writes and reads in the last second with their latency (the "
        "99th percentile of the slowest node), a line for each node, running jobs, problems, and the newest "
        "events. It uses the whole terminal. It keeps running when nodes stop or the leader changes.\n\n"
        "Keys: q quits. The arrow keys, Page Up, Page Down, Home and End move through the events. Space "
        "pauses. + and - change the refresh interval.\n\n"
        "If the output is not a terminal, it prints the same once, as text, after one interval. With --count "
        "N it prints it N times.\n\n"
        "Exit: 0 ok, 4 no node answers.",
};
