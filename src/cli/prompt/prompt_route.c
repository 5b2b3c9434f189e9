/* prompt_route.c - a connection that follows the leader.
 *
 * It knows the members, and when the node that it talks to goes away it asks the others who leads now. It
 * never sends anything by itself: what becomes of a command whose answer was lost is for the caller to
 * decide. */
#include "cli/prompt/prompt_route.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/query/status_reply.h"

#include <poll.h>
#include <string.h>

#define SURVEY_TIME (500 * 1000ull)
#define LOOK_TIME (200 * 1000ull)
#define RETRY_TIME (50 * 1000ull)

/* False: the node does not answer, or refuses the database. */
static bool connect_to(struct fl__route *route, const char *address, fl_time_us until)
{
    char number[16];
    const struct fl__word words[] = {
        {"SELECT", 6}, {number, (size_t)snprintf(number, sizeof number, "%u", route->database)}};
    const struct fl__answer *answer = &route->talk.answer;
    route->refusal[0] = '\0';
    if (!fl__talk_open(&route->talk, address, &route->asker, until))
        return false;
    if (route->database == 0)
        return true;
    bool is_heard = fl__talk_send(&route->talk, words, 2, until) == FL__READ_WHOLE &&
                    fl__talk_hear(&route->talk, until) == FL__READ_WHOLE;
    if (is_heard && answer->parts[0].kind == '+')
        return true;
    if (is_heard)
        snprintf(route->refusal, sizeof route->refusal, "%s", fl__text_at(answer, 0));
    fl__talk_close(&route->talk);
    return false;
}

static int complain(const struct fl__route *route, const char *address)
{
    fl__say_error(FL__CODE_NODE_REFUSED, "%s refuses database %u", address, route->database);
    fl__say_fact("now", "%s", route->refusal);
    return FL__EXIT_REFUSED;
}

static bool route_to(struct fl__route *route, unsigned place, fl_time_us until)
{
    const struct fl__view *view = &route->survey.views[place];
    route->talk.keys = route->asker.keys;
    if (!connect_to(route, view->address, until))
        return false;
    snprintf(route->name, sizeof route->name, "%s", view->name);
    snprintf(route->address, sizeof route->address, "%s", view->address);
    route->leads = place == route->survey.leader;
    return true;
}

/* To the leader; if there is none and `any`, to somebody who answers. */
static bool route_to_best(struct fl__route *route, bool any, fl_time_us until)
{
    const struct fl__survey *survey = &route->survey;
    if (survey->leader < survey->count)
        return route_to(route, survey->leader, until);
    for (unsigned i = 0; any && i < survey->count; i++) {
        if (survey->views[i].answers && route_to(route, i, until))
            return true;
    }
    return false;
}

static int open_node(struct fl__route *route, const struct fl__settings *settings, fl_time_us until)
{
    const char *list = fl__settings_text(settings, "node");
    list = list == NULL ? FL__DEFAULT_ADDRESS : list;
    route->talk.keys = route->asker.keys;
    snprintf(route->address, sizeof route->address, "%.*s", (int)strcspn(list, ","), list);
    if (connect_to(route, route->address, until))
        return FL__EXIT_OK;
    if (route->refusal[0] != '\0')
        return complain(route, route->address);
    if (route->talk.problem.cause == FL__CAUSE_TLS) {
        fl__say_error(FL__CODE_UNREACHABLE, "the TLS handshake with %s failed", route->address);
        fl__say_fact("now", "%s", route->talk.problem.text);
        fl__say_fact("do", "correct that, or name another node: --node HOST:PORT");
        return FL__EXIT_UNREACHABLE;
    }
    fl__say_error(FL__CODE_UNREACHABLE, "%s does not answer, or refuses the login", route->address);
    fl__say_fact("do", "name a running node: --node HOST:PORT, and --password-file FILE if it has one");
    return FL__EXIT_UNREACHABLE;
}

int fl__route_open(struct fl__route *route, const struct fl__settings *settings)
{
    fl_time_us until = fl__now() + route->asker.timeout;
    if (!route->follows)
        return open_node(route, settings, until);
    int code = fl__survey_reach(&route->survey, &route->asker, settings);
    if (code != FL__EXIT_OK || route_to_best(route, true, until))
        return code;
    if (route->refusal[0] != '\0')
        return complain(route, "the node that was asked");
    fl__survey_say_unreachable(&route->survey);
    return FL__EXIT_UNREACHABLE;
}

bool fl__route_led(struct fl__route *route, fl_time_us until)
{
    struct fl__asker brief = route->asker;
    const struct fl__talk nobody = {.interrupts = route->talk.interrupts};
    brief.timeout = brief.timeout < SURVEY_TIME ? brief.timeout : SURVEY_TIME;
    for (;;) {
        if (fl__survey_again(&route->survey, &brief) && route->survey.leader < route->survey.count)
            return true;
        if (fl__now() + RETRY_TIME >= until ||
            fl__talk_wait(&nobody, POLLIN, fl__now() + RETRY_TIME) == FL__READ_INTERRUPT)
            return false;
    }
}

bool fl__route_find(struct fl__route *route, fl_time_us until)
{
    fl__talk_close(&route->talk);
    if (!route->follows)
        return connect_to(route, route->address, until);
    /* Who said to lead may go away before we are there. */
    while (fl__route_led(route, until)) {
        if (route_to_best(route, false, fl__now() + SURVEY_TIME))
            return true;
        if (fl__now() >= until)
            break;
    }
    return route_to_best(route, true, fl__now() + SURVEY_TIME);
}

bool fl__route_look(struct fl__route *route)
{
    struct fl__asker brief = route->asker;
    struct fl__ask ask = {.words = {"FAIRLEAD", "STATUS"}};
    bool elsewhere = false;
    brief.timeout = LOOK_TIME;
    memcpy(ask.address, route->address, sizeof ask.address);
    fl__ask_all(&brief, &ask, 1);
    const char *text = fl__ask_text(&ask);
    if (text != NULL && fl__survey_read(text, &route->survey, route->address)) {
        for (unsigned i = 0; i < route->survey.count; i++) {
            const struct fl__view *view = &route->survey.views[i];
            if (strcmp(view->name, route->name) != 0)
                continue;
            route->leads = strcmp(view->role, "leader") == 0;
            elsewhere = !route->leads && view->leader[0] != '\0';
        }
    }
    fl__ask_release(&ask, 1);
    return elsewhere;
}
