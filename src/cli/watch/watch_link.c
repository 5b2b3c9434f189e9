/* watch_link.c - see watch_link.h. */
#include "cli/watch/watch_link.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/query/status_reply.h"
#include "cli/watch/watch_record.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

#define SECOND_US ((fl_time_us)1000000)
#define DISCOVER_EVERY_US (2 * SECOND_US)
#define REPORT_EVERY_US (10 * SECOND_US)
#define FIRST_CONTACT_US (10 * SECOND_US) /* Enough for an election, and for the start of a node. */
#define ROUND_PAUSE_US (SECOND_US / 5)
#define REPLIED "it replied: " /* fl__survey_say_unreachable() looks for these words. */
#define SILENT "no answer within "
#define LEADERLESS "it has no leader"

/* The errors that concern a node or a moment, and not the command. */
static const char *const passing_errors[] = {
    "CLUSTERDOWN", "LOADING", "TRYAGAIN", "TIMEOUT", "MOVED", "BUSY", "OOM", "ERR max number of clients"};

int fl__watch_link_init(struct fl__watch_link *link, const struct fl__settings *settings)
{
    link->settings = settings;
    link->talk.interrupts = -1;
    if (!fl__asker_init(&link->asker, settings))
        return FL__EXIT_REFUSED;
    const int code = fl__watch_nodes_init(&link->nodes, &link->asker, settings);
    link->talk.keys = link->asker.keys;
    link->talk.interrupts = fl__interrupts();
    link->talk.is_for_reader = true;
    return code;
}

void fl__watch_link_release(struct fl__watch_link *link)
{
    fl__talk_close(&link->talk);
    fl__asker_release(&link->asker);
    if (link->talk.interrupts >= 0)
        close(link->talk.interrupts);
}

const char *fl__watch_link_label(const struct fl__watch_link *link)
{
    return fl__watch_node_label(&link->nodes.list[link->nodes.current]);
}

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

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static bool is_passing_error(const char *text)
{
    for (size_t k = 0; k < sizeof passing_errors / sizeof passing_errors[0]; k++)
        if (begins_with(text, passing_errors[k]))
            return true;
    return false;
}

bool fl__watch_link_has_error(const struct fl__watch_link *link, const char *start)
{
    const struct fl__answer *answer = &link->talk.answer;
    return answer->parts[0].kind == '-' && begins_with(fl__text_at(answer, 0), start);
}

char *fl__watch_link_reply_text(const struct fl__watch_link *link, char out[FL__PROBLEM_SIZE])
{
    snprintf(out, FL__PROBLEM_SIZE, "%s", fl__text_at(&link->talk.answer, 0));
    for (char *at = out; *at != '\0'; at++)
        if (*at < ' ' || *at > '~')
            *at = '?';
    return out;
}

/* Gives up the current node. */
static enum fl__watch_step fail(struct fl__watch_link *link, const char *start, const char *problem)
{
    struct fl__watch_node *node = &link->nodes.list[link->nodes.current];
    if (strcmp(start, REPLIED) == 0)
        fl__problem_of_error(&node->problem, problem);
    else if (link->talk.problem.cause != FL__CAUSE_NONE)
        node->problem = link->talk.problem;
    else
        fl__problem_set(&node->problem, FL__CAUSE_SILENT, "%s%s", start, problem);
    node->has_failed = true;
    if (link->failure_count++ == 0) {
        link->failing_since = link->reported_at = fl__now();
        if (link->has_worked)
            fl__watch_link_note(link, "lost %s: %s", fl__watch_node_label(node), node->problem.text);
    }
    fl__talk_close(&link->talk);
    return FL__WATCH_LOST;
}

/* Finds the address to which an error sends the client: that of MOVED, or that which a drained or removed
 * node names. False: the error has none. */
static bool find_redirect(const char *error, char out[FL__PROBLEM_SIZE])
{
    static const char drained[] = " accepts no clients now: use ";
    const char *hint = strstr(error, drained);
    if (hint == NULL && !begins_with(error, "MOVED "))
        return false;
    const char *host = hint != NULL ? hint + strlen(drained) : strrchr(error, ' ') + 1;
    const char *end = host + strcspn(host, ";"), *port = memrchr(host, ':', (size_t)(end - host));
    if (port == NULL)
        return false;
    const bool lacks_brackets = strchr(host, ':') != port && host[0] != '[';
    snprintf(out, FL__PROBLEM_SIZE, "%s%.*s%s%.*s", lacks_brackets ? "[" : "", (int)(port - host), host,
             lacks_brackets ? "]" : "", (int)(end - port), port);
    return true;
}

static enum fl__watch_step fail_by_reply(struct fl__watch_link *link)
{
    char text[FL__PROBLEM_SIZE], address[FL__PROBLEM_SIZE];
    if (find_redirect(fl__watch_link_reply_text(link, text), address)) {
        const unsigned index = fl__watch_nodes_add(&link->nodes, address, fl__now());
        link->redirect = index < link->nodes.count ? index + 1 : 0;
    }
    return fail(link, REPLIED, text);
}

static enum fl__watch_step fail_by_read(struct fl__watch_link *link, enum fl__read read)
{
    char waited[32];
    if (read == FL__READ_INTERRUPT)
        return fl__watch_link_end(link, FL__EXIT_OK);
    if (read == FL__READ_SILENCE) {
        fl__value_duration_text(link->asker.timeout, waited, sizeof waited);
        return fail(link, SILENT, waited);
    }
    return fail(link, "",
                read == FL__READ_BAD    ? "it does not speak the Redis protocol"
                : read == FL__READ_LONG ? "its reply is too long"
                                        : link->talk.problem.text);
}

void fl__watch_link_add(struct fl__watch_link *link, const struct fl__word *words, size_t count)
{
    fl__draft_command(&link->talk.draft, words, count);
}

/* The time-out limits silence, and not the whole reply: a large reply may take long on a slow network. */
static enum fl__read receive(struct fl__watch_link *link, fl_time_us block_us)
{
    struct fl__talk *talk = &link->talk;
    enum fl__read read = FL__READ_WHOLE;
    if (fl__talk_is_sending(talk))
        read = fl__talk_flush(talk, fl__now() + link->asker.timeout);
    if (read != FL__READ_WHOLE)
        return read;
    size_t held = 0, held_before = 0;
    do {
        held_before = held;
        read = fl__talk_hear(talk, fl__now() + block_us + link->asker.timeout);
        held = talk->answer.size - talk->answer.begin;
    } while (read == FL__READ_SILENCE && held > held_before);
    return read;
}

enum fl__watch_step fl__watch_link_hear(struct fl__watch_link *link, fl_time_us block_us)
{
    const enum fl__read read = receive(link, block_us);
    if (read != FL__READ_WHOLE)
        return fail_by_read(link, read);
    const bool is_failure =
        fl__watch_link_has_error(link, "NOAUTH") || fl__watch_link_has_error(link, "WRONGPASS") ||
        fl__watch_link_has_error(link, "ERR this port is encrypted") ||
        (fl__watch_link_has_error(link, "") && is_passing_error(fl__text_at(&link->talk.answer, 0)));
    return is_failure ? fail_by_reply(link) : FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_link_ask(struct fl__watch_link *link, const struct fl__word *words,
                                       size_t count)
{
    fl__watch_link_add(link, words, count);
    return fl__watch_link_hear(link, 0);
}

/* ------------------------------------------------------------------------------------------------ members */

/* False: the node says that it has no leader. With `--reads stale` it would go on answering, and never have
 * a new record. */
static bool read_status(struct fl__watch_link *link)
{
    bool is_led = true;
    struct fl__watch_nodes *nodes = &link->nodes;
    const char *json = fl__watch_bytes_at(&link->talk.answer, 0).data;
    memset(&link->survey, 0, sizeof link->survey);
    if (json == NULL || !fl__survey_read(json, &link->survey, nodes->list[nodes->current].address))
        return true;
    for (unsigned k = 0; k < link->survey.count; k++) {
        const struct fl__view *view = &link->survey.views[k];
        const unsigned index = fl__watch_nodes_add(nodes, view->address, fl__now());
        if (index < nodes->count && fl__value_name(view->name))
            memcpy(nodes->list[index].name, view->name, FL_NAME_MAX);
        if (view->answers) {
            link->level = view->level;
            is_led = view->leader[0] != '\0';
        }
    }
    return is_led;
}

static enum fl__watch_step discover(struct fl__watch_link *link)
{
    static const struct fl__word commands[][2] = {[FL__WATCH_BY_STATUS] = {{"FAIRLEAD", 8}, {"STATUS", 6}},
                                                  [FL__WATCH_BY_SHARDS] = {{"CLUSTER", 7}, {"SHARDS", 6}}};
    link->discovered_at = fl__now();
    /* A refused command is not sent again, because each refusal goes into the node's ACL log. */
    for (; link->discovery != FL__WATCH_NO_DISCOVERY; link->discovery++) {
        const enum fl__watch_step step = fl__watch_link_ask(link, commands[link->discovery], 2);
        if (step != FL__WATCH_DONE)
            return step;
        if (link->discovery == FL__WATCH_BY_STATUS)
            link->is_foreign = fl__watch_link_has_error(link, "ERR unknown command");
        if (fl__watch_link_has_error(link, ""))
            continue;
        if (link->discovery == FL__WATCH_BY_SHARDS)
            fl__watch_nodes_read_shards(&link->nodes, &link->talk.answer, fl__now());
        else if (!read_status(link))
            return fail(link, "", LEADERLESS);
        fl__watch_nodes_prune(&link->nodes, fl__now());
        break;
    }
    return FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_link_maybe_discover(struct fl__watch_link *link)
{
    return fl__now() - link->discovered_at >= DISCOVER_EVERY_US ? discover(link) : FL__WATCH_DONE;
}

/* ------------------------------------------------------------------------------------------------ outages */

static bool has_problem(const struct fl__watch_link *link, const char *start)
{
    for (unsigned k = 0; k < link->nodes.count; k++)
        if (begins_with(link->nodes.list[k].problem.text, start))
            return true;
    return false;
}

/* Whether a node runs, and cannot serve reads at the moment. */
static bool has_unready_node(const struct fl__watch_link *link)
{
    for (unsigned k = 0; k < link->nodes.count; k++) {
        const char *problem = link->nodes.list[k].problem.text;
        if (begins_with(problem, REPLIED) && is_passing_error(problem + strlen(REPLIED)))
            return true;
    }
    return has_problem(link, LEADERLESS);
}

static bool is_login_refused(const struct fl__watch_link *link)
{
    return has_problem(link, REPLIED "WRONGPASS") || has_problem(link, REPLIED "NOAUTH") ||
           has_problem(link, REPLIED "ERR AUTH");
}

static void say_problems(const struct fl__watch_link *link)
{
    const char *label = "now";
    for (unsigned k = 0; k < link->nodes.count; k++) {
        const struct fl__watch_node *node = &link->nodes.list[k];
        if (node->problem.text[0] == '\0')
            continue;
        fl__say_fact(label, "%s: %s", fl__watch_node_label(node), node->problem.text);
        label = "";
    }
}

/* The other verbs explain wrong passwords, ports and certificates from a survey, so this one makes one. */
static void say_unreachable(struct fl__watch_link *link)
{
    struct fl__survey *survey = &link->survey;
    memset(survey, 0, sizeof *survey);
    survey->scope.settings = link->settings;
    survey->scope.is_named = fl__settings_text(link->settings, "node") != NULL && !link->has_worked;
    if (fl__settings_given(link->settings, "dir"))
        survey->scope.directory = fl__settings_text(link->settings, "dir");
    for (unsigned k = 0; k < link->nodes.count && survey->count < FL_MEMBERS_MAX; k++) {
        const struct fl__watch_node *node = &link->nodes.list[k];
        struct fl__view *view = &survey->views[survey->count];
        memcpy(view->name, node->name, sizeof view->name);
        memcpy(view->address, node->address, sizeof view->address);
        view->problem = node->problem;
        survey->count += node->problem.text[0] != '\0';
    }
    fl__survey_say_unreachable(survey);
}

static enum fl__watch_step give_up(struct fl__watch_link *link)
{
    char options[FL__ADVICE_SIZE] = "";
    const bool is_unready = has_unready_node(link);
    if (is_login_refused(link) || (!is_unready && !link->has_worked)) {
        say_unreachable(link);
        return fl__watch_link_end(link, FL__EXIT_UNREACHABLE);
    }
    fl__advice_cluster(link->settings, options, sizeof options);
    fl__say_error(is_unready ? FL__CODE_NO_LEADER : FL__CODE_UNREACHABLE, "no node can serve the feed");
    say_problems(link);
    fl__say_fact("do", "find the cause: fairlead doctor%s", options);
    return fl__watch_link_end(link, is_unready ? FL__EXIT_NO_QUORUM : FL__EXIT_UNREACHABLE);
}

/* How long an outage may last. At the start, a wrong address or certificate is reported at once. */
static fl_time_us patience_us(const struct fl__watch_link *link)
{
    if (is_login_refused(link))
        return 0;
    if (fl__settings_given(link->settings, "retry-for"))
        return fl__settings_number(link->settings, "retry-for");
    if (link->has_worked)
        return UINT64_MAX;
    return has_unready_node(link) || has_problem(link, SILENT) ? FIRST_CONTACT_US : 0;
}

/* All nodes have failed in turn. */
static enum fl__watch_step end_round(struct fl__watch_link *link)
{
    const fl_time_us now = fl__now(), lasted = now - link->failing_since;
    if (lasted >= patience_us(link))
        return give_up(link);
    if (now - link->reported_at >= REPORT_EVERY_US && !fl__settings_flag(link->settings, "quiet")) {
        link->reported_at = now;
        fl__watch_link_note(link, "no node has served the feed for %llu s; still trying",
                            (unsigned long long)(lasted / SECOND_US));
        say_problems(link);
    }
    if (fl__talk_wait(&link->talk, POLLIN, now + ROUND_PAUSE_US) == FL__READ_INTERRUPT)
        return fl__watch_link_end(link, FL__EXIT_OK);
    return FL__WATCH_DONE;
}

/* ----------------------------------------------------------------------------------------------
 * connecting */

static enum fl__watch_step open_current(struct fl__watch_link *link)
{
    struct fl__word login[3];
    const size_t login_count = fl__asker_login(&link->asker, login);
    fl__talk_close(&link->talk);
    if (!fl__talk_dial(&link->talk, link->nodes.list[link->nodes.current].address))
        return fail(link, "", link->talk.problem.text);
    if (login_count > 0) {
        const enum fl__watch_step step = fl__watch_link_ask(link, login, login_count);
        if (step != FL__WATCH_DONE)
            return step;
        if (fl__watch_link_has_error(link, ""))
            return fail_by_reply(link);
    }
    return discover(link);
}

/* Follows a redirection, but only once in a round: followers may go on naming a leader that cannot be
 * reached. */
static enum fl__watch_step choose_next(struct fl__watch_link *link)
{
    struct fl__watch_nodes *nodes = &link->nodes;
    const unsigned redirect = link->redirect;
    bool is_round_over = true;
    fl_assert(nodes->count > 0);
    link->redirect = 0;
    for (unsigned k = 0; k < nodes->count; k++)
        is_round_over = is_round_over && nodes->list[k].has_failed;
    if (is_round_over && end_round(link) == FL__WATCH_ENDED)
        return FL__WATCH_ENDED;
    for (unsigned k = 0; k < nodes->count && is_round_over; k++)
        nodes->list[k].has_failed = false;
    unsigned next = redirect > 0 ? redirect - 1 : nodes->current + 1;
    while (next >= nodes->count || nodes->list[next].has_failed)
        next = next >= nodes->count ? 0 : next + 1;
    nodes->current = next;
    return FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_link_connect(struct fl__watch_link *link)
{
    enum fl__watch_step step = FL__WATCH_LOST;
    while (step == FL__WATCH_LOST) {
        step = link->failure_count > 0 ? choose_next(link) : FL__WATCH_DONE;
        if (step == FL__WATCH_DONE)
            step = open_current(link);
    }
    return step;
}

void fl__watch_link_confirm(struct fl__watch_link *link)
{
    for (unsigned k = 0; k < link->nodes.count && link->failure_count > 0; k++) {
        fl__problem_clear(&link->nodes.list[k].problem);
        link->nodes.list[k].has_failed = false;
    }
    link->has_worked = true;
    link->failure_count = 0;
}
