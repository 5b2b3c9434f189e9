/* watch_link.c - see watch_link.h. */
#include "cli/watch/watch_link.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"

#define SECOND_US ((fl_time_us)1000000)
#define CHECK_EVERY_US (2 * SECOND_US)
#define REPORT_EVERY_US (10 * SECOND_US)
#define FIRST_CONTACT_US (10 * SECOND_US) /* Enough for an election, and for the start of a node. */

enum fl__watch_step fl__watch_link_end(struct fl__watch_link *link, int exit_code)
{
    link->exit_code = exit_code;
    return FL__WATCH_ENDED;
}

void fl__watch_link_note(const struct fl__watch_link *link, const char *format, ...)
{
    char text[FL__ADVICE_SIZE];
    va_list arguments;
    if (fl__settings_flag(link->settings, "quiet"))
        return;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    fprintf(stderr, "note: %s\n", text);
}

/* ------------------------------------------------------------------------------------------------ replies */

static void count_failure(struct fl__watch_link *link)
{
    if (link->failure_count++ == 0)
        link->failing_since = link->reported_at = fl__now();
}

/* Gives up the node, for the talk's problem. */
static enum fl__watch_step lose(struct fl__watch_link *link, enum fl__read read)
{
    struct fl__route *route = &link->route;
    if (read == FL__READ_INTERRUPT)
        return fl__watch_link_end(link, FL__EXIT_OK);
    if (link->has_worked && link->failure_count == 0)
        fl__watch_link_note(link, "lost %s: %s", route->label, route->talk.problem.text);
    count_failure(link);
    fl__route_fail(route, &route->talk.problem);
    fl__talk_close(&route->talk);
    return FL__WATCH_LOST;
}

/* The time-out limits silence, and not the whole reply: a large reply may take long on a slow network. */
static enum fl__read receive(struct fl__watch_link *link, fl_time_us block_us)
{
    struct fl__talk *talk = &link->route.talk;
    enum fl__read read = FL__READ_WHOLE;
    if (fl__talk_is_sending(talk))
        read = fl__talk_flush(talk, fl__now() + link->route.asker.timeout);
    if (read != FL__READ_WHOLE)
        return read;
    size_t held = 0, held_before = 0;
    do {
        held_before = held;
        read = fl__talk_hear(talk, fl__now() + block_us + link->route.asker.timeout);
        held = talk->answer.size - talk->answer.begin;
    } while (read == FL__READ_SILENCE && held > held_before);
    return read;
}

enum fl__watch_step fl__watch_link_hear(struct fl__watch_link *link, fl_time_us block_us)
{
    struct fl__problem *problem = &link->route.talk.problem;
    fl__problem_clear(problem);
    const enum fl__read read = receive(link, block_us);
    fl__talk_explain(&link->route.talk, read, link->route.asker.timeout);
    for (char *at = problem->text; *at != '\0'; at++) /* An error may quote a key. */
        if (*at < ' ' || *at > '~')
            *at = '?';
    const bool is_of_node = fl__problem_may_pass(problem) || problem->code == FL__REPLY_UNCONFIRMED ||
                            problem->cause == FL__CAUSE_OOM || problem->cause == FL__CAUSE_NOAUTH ||
                            problem->cause == FL__CAUSE_CERTIFICATE_USER ||
                            problem->cause == FL__CAUSE_NEEDS_TLS;
    return read != FL__READ_WHOLE || is_of_node ? lose(link, read) : FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_link_ask(struct fl__watch_link *link, const struct fl__word *words,
                                       size_t count)
{
    fl__draft_command(&link->route.talk.draft, words, count);
    return fl__watch_link_hear(link, 0);
}

enum fl__watch_step fl__watch_link_maybe_check(struct fl__watch_link *link)
{
    if (fl__now() - link->checked_at < CHECK_EVERY_US)
        return FL__WATCH_DONE;
    link->checked_at = fl__now();
    const enum fl__read read = fl__route_check(&link->route, fl__asker_until(&link->route.asker));
    return read == FL__READ_WHOLE && fl__watch_link_error(link) == FL__CAUSE_NONE ? FL__WATCH_DONE
                                                                                  : lose(link, read);
}

/* ------------------------------------------------------------------------------------------------ outages */

/* How long an outage may last. At the start, a wrong address or certificate is reported at once. */
static fl_time_us patience_us(const struct fl__watch_link *link)
{
    const struct fl__route *route = &link->route;
    if (fl__route_is_denied(route))
        return 0;
    if (fl__settings_given(link->settings, "retry-for"))
        return fl__settings_number(link->settings, "retry-for");
    if (link->has_worked)
        return UINT64_MAX;
    return fl__route_is_unready(route) || fl__survey_has_cause(&route->survey, FL__CAUSE_SILENT)
               ? FIRST_CONTACT_US
               : 0;
}

/* Gives up, or reports the outage if that is due. Without a survey, each attempt reaches only one node. */
static enum fl__watch_step review_outage(struct fl__watch_link *link)
{
    const struct fl__route *route = &link->route;
    const fl_time_us now = fl__now(), lasted = now - link->failing_since;
    if (link->failure_count <= (route->probe == FL__PROBE_STATUS ? link->has_worked : route->survey.count))
        return FL__WATCH_DONE;
    if (lasted >= patience_us(link))
        return fl__watch_link_end(link, fl__route_say_none(route, "no node can serve the feed"));
    if (now - link->reported_at >= REPORT_EVERY_US && !fl__settings_flag(link->settings, "quiet")) {
        link->reported_at = now;
        fl__watch_link_note(link, "no node has served the feed for %llu s; still trying",
                            (unsigned long long)(lasted / SECOND_US));
        fl__route_say_problems(route);
    }
    return FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_link_connect(struct fl__watch_link *link)
{
    enum fl__route_outcome outcome = FL__ROUTE_NONE;
    while (outcome == FL__ROUTE_NONE) {
        if (review_outage(link) == FL__WATCH_ENDED)
            return FL__WATCH_ENDED;
        outcome = fl__route_try(&link->route, false, UINT64_MAX);
        if (outcome == FL__ROUTE_NONE)
            count_failure(link);
    }
    if (outcome == FL__ROUTE_NO_DATABASE)
        link->route.talk.problem = link->route.failure;
    link->checked_at = fl__now();
    return outcome == FL__ROUTE_FOUND         ? FL__WATCH_DONE
           : outcome == FL__ROUTE_NO_DATABASE ? FL__WATCH_NO_DATABASE
                                              : fl__watch_link_end(link, FL__EXIT_OK);
}
