/* prompt.c - `cli`: one command, or a session of them; and what becomes of a command whose node goes away.
 *
 * The rule: what was answered is printed. What was not even sent, because the node had gone before, goes to
 * another one. What was sent and not answered is repeated if it only reads, and otherwise its outcome is
 * unknown, and said to be. What a node refuses because it does not lead, or nobody does, was not done, and
 * goes to the leader, if there is one soon. */
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/prompt/prompt_docs.h"
#include "cli/prompt/prompt_line.h"
#include "cli/prompt/prompt_print.h"
#include "cli/prompt/prompt_words.h"
#include "cli/query/route.h"
#include "keyspace/entry/command.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PATIENCE 1000000ull /* Until another node leads. */

/* What CLIENT REPLY asked of the connection: to answer, not to answer the next command, or none. */
enum silence { ANSWERS, SKIPS_NEXT, IS_SILENT };

struct session {
    struct fl__route route;
    struct fl__docs docs;
    enum fl__style style;
    bool colours, dim, terminal; /* Dim: notes are; terminal: somebody types. */
    bool follows;                /* The leader; otherwise it stays with one address. */
    bool single;                 /* One command, and no more. */
    bool stateful;               /* The connection has a state that another one would not have. */
    bool queues;                 /* Between MULTI and EXEC. */
    unsigned chosen;             /* The database that the last SELECT named, perhaps not done yet. */
    enum silence silence;
    fl_time_us began_at;
    bool unheard; /* The last command was not answered. */
};

__attribute__((format(printf, 2, 3))) static void note(const struct session *session, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fflush(stdout);
    fputs(fl__colour(session->dim, FL__DIM), stderr);
    vfprintf(stderr, format, arguments);
    fprintf(stderr, "%s\n", fl__colour(session->dim, FL__PLAIN));
    va_end(arguments);
}

/* ------------------------------------------------------------------------------------------- another node */

/* Goes to the node that leads now, and says so; `why`: what is the matter with the one before, or NULL to say
 * nothing. From `strict_until` on, a node without a leader will do. False: the old connection stays. */
static bool move(struct session *session, const char *why, fl_time_us strict_until, fl_time_us until)
{
    struct fl__route *route = &session->route;
    char before[FL_ADDRESS_MAX];
    const char *lost = session->stateful ? "; the state of HELLO, WATCH or MULTI is lost" : "";
    memcpy(before, route->label, sizeof before);
    fl__route_fail(route, &route->talk.problem);
    if (fl__route_find(route, strict_until, until) != FL__ROUTE_FOUND)
        return false;
    fl__docs_forget(&session->docs);
    if (why != NULL && strcmp(before, route->label) == 0)
        note(session, "%s %s; reconnected to it%s", before, why, lost);
    else if (why != NULL)
        note(session, "%s %s; %s %s now%s", before, why, route->label,
             route->leads ? "leads and is asked" : "is asked", lost);
    return true;
}

/* Gives up the connection. It waits for a leader for half of the time, and leaves the rest to the command. */
static bool go_on(struct session *session, const char *why, fl_time_us until)
{
    fl__talk_close(&session->route.talk);
    const bool is_found = move(session, why, fl__now() / 2 + until / 2, until);
    session->stateful = session->queues = false;
    session->silence = ANSWERS;
    return is_found;
}

static int say_unreachable(const struct session *session)
{
    return fl__route_say_none(&session->route, "no node takes the command");
}

static bool is_exec(const struct fl__typed *words)
{
    return fl__typed_have(words, 0, "exec") ||
           (fl__typed_have(words, 0, "once") && fl__typed_have(words, words->count - 1, "exec"));
}

/* The program's own table tells, because no node may be there to ask. A command that the table lacks may
 * write. */
static bool only_reads(const struct fl__typed *words)
{
    struct fl__bytes name[2]; /* The command, and perhaps its subcommand. */
    const uint32_t count = words->count < 2 ? 1 : 2;
    for (uint32_t k = 0; k < count; k++)
        name[k] = (struct fl__bytes){words->list[k].text, words->list[k].size};
    const struct fl__command *command = fl__command_look_up(fl_server_commands(), name, count);
    if (command == NULL)
        return false;
    const bool listens = (command->flags & FL__PUBSUB) && !command->publishes;
    return (command->flags & FL__READONLY) || listens;
}

static int say_unknown(const struct session *session, const char *before, enum fl__read heard)
{
    fl__say_error(FL__CODE_UNKNOWN, "outcome unknown: %s %s", before,
                  heard == FL__READ_SILENCE     ? "did not answer in time"
                  : heard == FL__READ_INTERRUPT ? "had not answered yet"
                                                : "closed the connection before it answered");
    fl__say_fact("now", "it may have been executed, or may be executed later; it was not sent again");
    if (session->single || session->terminal)
        fl__say_fact("do", "read before you repeat it");
    return FL__EXIT_UNKNOWN;
}

/* In TLS 1.3, a client learns only after its handshake that the node refuses the client's certificate. */
static bool refuses_certificate(const struct fl__problem *problem)
{
    const enum fl__tls_fault fault = problem->cause == FL__CAUSE_TLS ? problem->tls : FL__TLS_NO_FAULT;
    return fault == FL__TLS_OWN_EXPIRED || fault == FL__TLS_OWN_OTHER_CA || fault == FL__TLS_OWN_REFUSED ||
           fault == FL__TLS_OWN_MISSING;
}

/* What to do about a command that was sent and not answered. FL__EXIT_OK: send it again. */
static int settle(struct session *session, const struct fl__typed *words, enum fl__read heard,
                  fl_time_us until)
{
    char before[FL_ADDRESS_MAX];
    bool queued = session->queues && !is_exec(words);
    bool is_done_once = fl__typed_have(words, 0, "once") && !is_exec(words);
    snprintf(before, sizeof before, "%s", session->route.label);
    if (heard == FL__READ_BAD) {
        fl__say_error(FL__CODE_PROTOCOL, "%s does not speak the Redis protocol", before);
        return FL__EXIT_UNKNOWN;
    }
    if (heard == FL__READ_END && refuses_certificate(&session->route.talk.problem)) {
        /* The node has ended the handshake, so it has not read the command. */
        fl__route_fail(&session->route, &session->route.talk.problem);
        fl__survey_say_unreachable(&session->route.survey);
        fl__talk_hang_up(&session->route.talk);
        return FL__EXIT_UNREACHABLE;
    }
    if (heard != FL__READ_END)
        until = fl__now() + 1000000;
    if (heard == FL__READ_INTERRUPT && session->terminal)
        fputc('\n', stdout);
    const bool is_read = only_reads(words);
    const bool may_repeat = heard == FL__READ_END && (is_read || is_done_once);
    const bool needs_node = may_repeat || !session->single;
    const char *why = heard == FL__READ_END ? "closed the connection" : "has not answered";
    const bool has_node = needs_node && go_on(session, why, until);
    if (queued) {
        fl__say_error(FL__CODE_MULTI_GONE, "the transaction was lost with %s; none of it was executed",
                      before);
        return FL__EXIT_REFUSED;
    }
    if (may_repeat && has_node && fl__now() < until)
        return FL__EXIT_OK;
    if (!is_read)
        return say_unknown(session, before, heard);
    fl__say_error(FL__CODE_UNREACHABLE, "%s did not answer", before);
    return FL__EXIT_UNREACHABLE;
}

/* ------------------------------------------------------------------------------------------------ answers */

static void print(struct session *session, const struct fl__typed *words)
{
    bool object = session->style == FL__STYLE_TEXT && fl__typed_have(words, 0, "fairlead");
    fl__answer_print(&session->route.talk.answer, object ? FL__STYLE_OBJECT : session->style,
                     session->colours, stdout);
    fflush(stdout);
}

static bool is_error(const struct session *session)
{
    const struct fl__answer *answer = &session->route.talk.answer;
    return answer->part_count > 0 && answer->parts[0].kind == '-';
}

static int code_of(const struct session *session)
{
    const struct fl__answer *answer = &session->route.talk.answer;
    if (!is_error(session))
        return FL__EXIT_OK;
    return fl__answer_begins_with(answer, "CLUSTERDOWN") ? FL__EXIT_NO_QUORUM
           : fl__answer_begins_with(answer, "TIMEOUT")   ? FL__EXIT_UNKNOWN
                                                         : FL__EXIT_REFUSED;
}

/* Which database the connection has now selected: another one will have it, too. In a transaction that is so
 * when EXEC has done it. */
static void keep_database(struct session *session, const struct fl__typed *words)
{
    const struct fl__answer *answer = &session->route.talk.answer;
    if (fl__typed_have(words, 0, "multi"))
        session->chosen = session->route.database;
    if (fl__typed_have(words, 0, "select") && words->count == 2 &&
        strtoul(words->list[1].text, NULL, 10) < 16)
        session->chosen = (unsigned)strtoul(words->list[1].text, NULL, 10);
    const bool is_done = fl__typed_have(words, 0, "select")
                             ? !session->queues
                             : is_exec(words) && answer->part_count > 0 && answer->parts[0].kind == '*';
    if (is_done)
        session->route.database = session->chosen;
    if (fl__typed_have(words, 0, "reset"))
        session->route.database = session->chosen = 0;
}

/* What the command changed about the connection. */
static void keep_state(struct session *session, const struct fl__typed *words)
{
    static const char *const names[] = {"multi", "watch", "hello", "client", "auth", "asking", "readonly"};
    if (is_error(session))
        return;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        session->stateful = session->stateful || fl__typed_have(words, 0, names[i]);
    keep_database(session, words);
    if (fl__typed_have(words, 0, "multi"))
        session->queues = true;
    if (is_exec(words) || fl__typed_have(words, 0, "discard") || fl__typed_have(words, 0, "reset"))
        session->queues = false;
}

static bool subscribes(const struct fl__typed *words)
{
    return fl__typed_have(words, 0, "subscribe") || fl__typed_have(words, 0, "psubscribe") ||
           fl__typed_have(words, 0, "ssubscribe") || fl__typed_have(words, 0, "monitor");
}

/* The answer to the command; messages that nobody asked for are printed on the way. */
static enum fl__read hear(struct session *session, const struct fl__typed *words, fl_time_us until)
{
    struct fl__talk *talk = &session->route.talk;
    for (;;) {
        enum fl__read heard = fl__talk_hear(talk, until);
        if (heard != FL__READ_WHOLE || talk->answer.parts[0].kind != '>' || subscribes(words))
            return heard;
        print(session, words);
    }
}

/* A command that is not answered leaves an answer without parts. */
static enum fl__read send_and_hear(struct session *session, const struct fl__typed *words, bool answered,
                                   fl_time_us until)
{
    enum fl__read heard = fl__talk_send(&session->route.talk, words->list, words->count, until);
    if (heard == FL__READ_WHOLE && answered)
        return hear(session, words, until);
    fl__answer_drop(&session->route.talk.answer);
    return heard;
}

/* Prints messages until Ctrl-C, or until nobody reads them; when the node goes away, subscribes at another
 * one. */
static int print_messages(struct session *session, const struct fl__typed *words)
{
    struct fl__talk *talk = &session->route.talk;
    if (session->terminal)
        note(session, "waiting for Pub/Sub messages; Ctrl-C ends");
    for (;;) {
        talk->is_for_reader = true;
        enum fl__read heard = fl__talk_hear(talk, UINT64_MAX);
        talk->is_for_reader = false;
        if (heard == FL__READ_WHOLE) {
            print(session, words);
            continue;
        }
        if (heard == FL__READ_INTERRUPT) {
            fputs(session->terminal ? "\n" : "", stdout);
            /* There is no way back from a subscription that every version of the protocol knows. */
            go_on(session, NULL, fl__now() + PATIENCE);
            return FL__EXIT_OK;
        }
        fl_time_us until = fl__now() + session->route.asker.timeout;
        if (!go_on(session, "closed the connection, and messages published meanwhile are lost", until) ||
            fl__talk_send(talk, words->list, words->count, until) != FL__READ_WHOLE)
            return say_unreachable(session);
    }
}

/* ----------------------------------------------------------------------------------------------- commands */

/* Whether the node answers this command, in view of what CLIENT REPLY asked before or asks in it. */
static bool is_answered(struct session *session, const struct fl__typed *words)
{
    bool asks = words->count == 3 && fl__typed_have(words, 0, "client") &&
                fl__typed_have(words, 1, "reply") && !session->queues;
    bool is_on = asks && fl__typed_have(words, 2, "on"), is_reset = fl__typed_have(words, 0, "reset");
    enum silence before = session->silence;
    if (before == SKIPS_NEXT || is_on || is_reset)
        session->silence = ANSWERS;
    if (asks && fl__typed_have(words, 2, "off"))
        session->silence = IS_SILENT;
    else if (asks && fl__typed_have(words, 2, "skip") && before != IS_SILENT)
        session->silence = SKIPS_NEXT;
    return is_on || is_reset || subscribes(words) || (before == ANSWERS && session->silence == ANSWERS);
}

/* Why the reply says that the command was not done here, but may be elsewhere; NULL if it does not. Only a
 * node gives an error an FL code: a script may write, and then return an error that begins with MOVED. */
static const char *refusal(struct session *session, const struct fl__typed *words)
{
    static const char *const scripts[] = {"eval", "evalsha", "fcall"};
    const struct fl__problem *problem = &session->route.talk.problem;
    if (!is_error(session) || !session->follows || session->stateful)
        return NULL;
    fl__talk_explain(&session->route.talk, FL__READ_WHOLE, 0);
    bool is_script = false;
    for (size_t k = 0; k < sizeof scripts / sizeof scripts[0]; k++)
        is_script |= fl__typed_have(words, 0, scripts[k]);
    if (problem->cause == FL__CAUSE_MOVED && !is_script)
        return "does not lead";
    const bool is_undone = problem->code != 0 && problem->cause != FL__CAUSE_OUTCOME_UNKNOWN;
    return is_undone && fl__problem_may_pass(problem) ? "cannot take the command now" : NULL;
}

/* Somebody does not want to wait any more. The node sees it by the end of the connection. */
static int stop_waiting(struct session *session)
{
    fputs(session->terminal ? "\n" : "", stdout);
    if (!session->single)
        go_on(session, session->stateful ? "was not waited for" : NULL, fl__now() + PATIENCE);
    return FL__EXIT_UNKNOWN;
}

/* SHUTDOWN would stop the leader, whichever node the user has named. */
static int refuse_shutdown(void)
{
    return fl__say_usage("SHUTDOWN was not sent: this prompt follows the leader, and would stop that node",
                         "name the node to stop: fairlead cli --to node --node HOST:PORT shutdown");
}

static int run_command(struct session *session, const struct fl__typed *words)
{
    const bool stops_node = fl__typed_have(words, 0, "shutdown") && !session->queues;
    if (stops_node && session->follows)
        return refuse_shutdown();
    fl_time_us until = (session->single ? session->began_at : fl__now()) + session->route.asker.timeout;
    /* In a transaction no command waits. */
    const fl_time_us wait = session->queues ? 0 : fl__typed_wait(words);
    bool queued = session->queues, redirected = false;
    if (!fl__talk_is_there(&session->route.talk)) {
        if (!go_on(session, "closed the connection", until))
            return say_unreachable(session);
        if (queued) {
            fl__say_error(FL__CODE_MULTI_GONE,
                          "the transaction was lost with the connection; none of it was executed");
            return FL__EXIT_REFUSED;
        }
    }
    bool answered = is_answered(session, words);
    for (;;) {
        enum fl__read heard =
            send_and_hear(session, words, answered, wait == UINT64_MAX ? wait : until + wait);
        if (wait > 0 && heard == FL__READ_INTERRUPT)
            return stop_waiting(session);
        if (wait > 0) /* What follows has the usual time. */
            until = fl__now() + session->route.asker.timeout;
        const char *why = heard == FL__READ_WHOLE && !redirected ? refusal(session, words) : NULL;
        if (why != NULL && fl__now() + PATIENCE < until &&
            move(session, why, UINT64_MAX, fl__now() + PATIENCE)) {
            redirected = true;
            continue;
        }
        if (heard == FL__READ_WHOLE)
            break;
        if (stops_node && heard == FL__READ_END) /* SHUTDOWN has no reply. */
            return FL__EXIT_OK;
        int code = settle(session, words, heard, until);
        if (code != FL__EXIT_OK)
            return code;
        answered = true; /* The connection is a new one. */
    }
    session->unheard = !answered;
    if (answered)
        print(session, words);
    keep_state(session, words);
    int code = code_of(session);
    if (code == FL__EXIT_OK && subscribes(words))
        return print_messages(session, words);
    return code;
}

/* False: there is no such command. */
static bool say_help(struct session *session, const struct fl__typed *words)
{
    struct fl__typed about = {.list = words->list + 1, .count = words->count - 1};
    bool is_known = about.count == 0 || fl__docs_help(&session->docs, &about, stdout, session->colours);
    if (about.count == 0)
        puts("help NAME      a command's arguments and what it does\n"
             "quit           leave; so does Ctrl-D\n"
             "Tab completes names, Ctrl-R searches the history, Ctrl-C drops the line.\n"
             "Anything else goes to the node, as it is.");
    else if (!is_known)
        printf("%.*s: the node knows no such command\n", (int)about.list[0].size, about.list[0].text);
    return is_known;
}

/* One line of a session. True: it was the last one. */
static bool run_line(struct session *session, struct fl__lines *lines, const char *line, int *worst)
{
    struct fl__typed words;
    int code = FL__EXIT_OK;
    const char *problem = fl__typed_split(&words, line);
    bool ends = fl__typed_have(&words, 0, "quit") || fl__typed_have(&words, 0, "exit");
    if (problem != NULL) {
        fl__say_error(FL__CODE_LINE, "this line was not sent: %s", problem);
        code = FL__EXIT_USAGE;
    } else if (fl__typed_have(&words, 0, "help") && session->terminal) {
        say_help(session, &words);
    } else if (words.count > 0 && !ends) {
        code = run_command(session, &words);
    }
    if (words.count > 0 && !fl__typed_secret(&words))
        fl__lines_remember(lines, line);
    if (code > *worst)
        *worst = code;
    fl__typed_release(&words);
    return ends;
}

/* It does not search before each prompt for a leader that the last search could not reach. */
static void follow_leader(struct session *session)
{
    struct fl__route *route = &session->route;
    const bool has_led = route->leads;
    if (fl__route_check(route, fl__now() + PATIENCE) != FL__READ_WHOLE)
        go_on(session, "has not answered", fl__now() + PATIENCE);
    else if (!route->leads && route->talk.problem.cause == FL__CAUSE_NONE &&
             (has_led || route->survey.leader_seen == route->survey.count))
        move(session, "does not lead", UINT64_MAX, fl__now() + PATIENCE);
}

/* Whom the next line goes to: "n1 leader>", and in which database: "n1[3] leader>" */
static void make_prompt(struct session *session, char *out, size_t size)
{
    const char *mark = session->colours ? "\1" : "";
    if (session->follows && !session->queues && !fl__talk_is_there(&session->route.talk))
        go_on(session, "closed the connection", fl__now() + 3 * PATIENCE);
    else if (session->follows && !session->stateful)
        follow_leader(session);
    char database[16] = "";
    if (session->route.database > 0)
        snprintf(database, sizeof database, "[%u]", session->route.database);
    snprintf(out, size, "%s%s%s%s%s%s%s%s%s> ", mark, fl__colour(session->colours, FL__BOLD), mark,
             session->route.label, mark, fl__colour(session->colours, FL__PLAIN), mark, database,
             session->queues        ? " multi"
             : !session->follows    ? ""
             : session->route.leads ? " leader"
                                    : " follower");
}

/* What a node has not done yet when its client leaves may stay undone: an answer comes after all that. */
static void await_unheard(struct session *session)
{
    struct fl__word list[] = {{"CLIENT", 6}, {"REPLY", 5}, {"ON", 2}};
    struct fl__typed words = {.list = list, .count = 3};
    if (session->unheard)
        send_and_hear(session, &words, true, fl__now() + session->route.asker.timeout);
}

static int run_lines(struct session *session)
{
    char prompt[FL__PROMPT_ROOM] = "";
    int worst = FL__EXIT_OK;
    struct fl__lines *lines = fl__lines_open(session->terminal, session->colours, &session->docs);
    if (lines == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
        return FL__EXIT_REFUSED;
    }
    for (bool over = false; !over;) {
        if (session->terminal)
            make_prompt(session, prompt, sizeof prompt);
        const char *line = fl__lines_next(lines, prompt);
        over = line == NULL || run_line(session, lines, line, &worst);
    }
    if (fl__lines_are_refused(lines) && worst < FL__EXIT_USAGE)
        worst = FL__EXIT_USAGE;
    fl__lines_close(lines);
    await_unheard(session);
    /* Somebody who typed has seen what went wrong. */
    return session->terminal ? FL__EXIT_OK : worst;
}

static enum fl__style style_of(const struct fl__settings *settings)
{
    const char *word = fl__settings_text(settings, "output");
    if (word == NULL)
        return isatty(STDOUT_FILENO) ? FL__STYLE_TEXT : FL__STYLE_RAW;
    return word[0] == 't' ? FL__STYLE_TEXT : word[0] == 'r' ? FL__STYLE_RAW : FL__STYLE_JSON;
}

static int run_single(struct session *session, const struct fl__command_line *call)
{
    struct fl__typed words;
    int code = FL__EXIT_REFUSED;
    if (!fl__typed_given(&words, call->rest, call->rest_count))
        code = FL__EXIT_REFUSED;
    else if (fl__typed_have(&words, 0, "help"))
        code = say_help(session, &words) ? FL__EXIT_OK : FL__EXIT_REFUSED;
    else
        code = run_command(session, &words);
    fl__typed_release(&words);
    return code;
}

static int open_session(struct session *session, const struct fl__settings *settings)
{
    struct fl__route *route = &session->route;
    const int code =
        fl__route_open(route, settings, session->follows ? FL__ROUTE_TO_LEADER : FL__ROUTE_TO_ADDRESS);
    if (code != FL__EXIT_OK)
        return code;
    /* A node waits for an election by itself, and answers PING or INFO without a leader. */
    const enum fl__route_outcome outcome = fl__route_find(route, 0, session->began_at + route->asker.timeout);
    if (outcome != FL__ROUTE_NO_DATABASE)
        return outcome == FL__ROUTE_FOUND ? FL__EXIT_OK : say_unreachable(session);
    fl__say_error(FL__CODE_NODE_REFUSED, "the node refuses database %u", route->database);
    fl__say_fact("now", "%s", fl__problem_reply(&route->failure));
    return FL__EXIT_REFUSED;
}

static int run_cli(const struct fl__command_line *call)
{
    struct session *session = calloc(1, sizeof *session);
    if (session == NULL)
        return FL__EXIT_REFUSED;
    session->began_at = fl__now();
    session->style = style_of(&call->settings);
    session->colours = fl__colours(&call->settings);
    session->dim = session->colours && isatty(STDERR_FILENO);
    session->single = call->rest_count > 0;
    session->terminal = !session->single && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
    session->route.database = session->chosen = (unsigned)fl__settings_number(&call->settings, "database");
    session->follows = strcmp(fl__settings_text(&call->settings, "to"), "leader") == 0;
    session->route.talk.interrupts = fl__interrupts();
    session->docs.route = &session->route;
    int code = open_session(session, &call->settings);
    if (code == FL__EXIT_OK)
        code = session->single ? run_single(session, call) : run_lines(session);
    fl__docs_forget(&session->docs);
    fl__route_release(&session->route);
    free(session);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option cli_options[] = {
    {.name = "to",
     .kind = FL__CHOICE,
     .value = "leader|node",
     .initial = "leader",
     .help = "where commands go; node: only to the first node in --node"},
    ROW_OUTPUT(.value = "text|raw|json", .shown = "text on a terminal, raw elsewhere",
               .help = "format of the replies; in JSON, a byte XX that is not UTF-8 is \\udcXX"),
    ROW_NODE,
    {.name = "database",
     .kind = FL__COUNT,
     .initial = "0",
     .max = 15,
     .help = "the database to select; also -n N, as in redis-cli"},
    {.name = "host",
     .letter = 'h',
     .kind = FL__HOST,
     .shown = "127.0.0.1",
     .help = "host of the node, as in redis-cli"},
    {.name = "port",
     .letter = 'p',
     .kind = FL__COUNT,
     .value = "PORT",
     .min = 1,
     .max = 65535,
     .shown = "7600",
     .help = "its port"},
    ROW_CLUSTER_DIR,
    ROW_TIMEOUT("10s"),
    ROW_PASSWORD,
    ROW_NO_COLOR,
    ROW_HELP_ALONE,
    OPTIONS_END,
};

const struct fl__verb fl__verb_cli = {
    .name = "cli",
    .arguments = "[COMMAND...]",
    .verbatim = true,
    .summary = "Redis prompt that follows the leader",
    .options = cli_options,
    .run = run_cli,
    .notes =
        "With a COMMAND, it sends this one command. Without, it reads commands line by line, in UTF-8. If "
        "its node stops or loses its leader, it finds another node. Then it repeats reads. It never repeats a "
        "write whose reply was lost.\n\n"
        "Options go before COMMAND. If --node, --host, --port, --dir, --user, --password-file or a TLS option "
        "follows it, the command is refused on a terminal; elsewhere the word is sent as an argument, with a "
        "warning. To send such a word as a value, put -- before COMMAND.\n\n"
        "On a terminal, Tab completes, `help NAME` explains a command, and Ctrl-C ends SUBSCRIBE. Lines are "
        "saved in $XDG_STATE_HOME/fairlead/history or ~/.fairlead_history, except lines with passwords.\n\n"
        "Exit: 0 ok, 1 the reply was an error, 3 no quorum, 4 no node answers, 6 it is not known whether a "
        "write was executed. With several lines, the largest of these.",
};
