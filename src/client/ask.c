/* ask.c - questions to nodes, one command each.
 *
 * Questions to many nodes are asked at the same time: all connections are made and all commands sent
 * before the first answer is waited for, so that nodes that do not answer cost one time-out together. A
 * question that is asked again and again keeps its connection. */
#include "base/json.h"
#include "client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASKS_MAX 64
#define ATTEMPTS_MAX                                                                                         \
    64 /* A balancer that chooses among five nodes at random misses one in a million times. */

bool fl__ask_is_open(const struct fl__ask *ask)
{
    return ask->talk.is_open && !ask->answered;
}

void fl__ask_give_up(struct fl__ask *ask, enum fl__cause cause, const char *why)
{
    fl__problem_set(&ask->problem, cause, "%s", why);
    fl__talk_close(&ask->talk);
}

static void fail(struct fl__ask *ask, enum fl__read read, fl_time_us waited)
{
    fl__talk_explain(&ask->talk, read, waited);
    ask->problem = ask->talk.problem;
    fl__talk_close(&ask->talk);
}

static void write_pair(struct fl__draft *draft, const char *name, const char *value)
{
    fl__draft_word(draft, name, strlen(name));
    fl__draft_word(draft, value, strlen(value));
}

/* FAIRLEAD SUBCOMMAND is sent as FAIRLEAD [GROUP ID] [FORWARD MEMBER] SUBCOMMAND. */
static void write_command(struct fl__ask *ask, const char *const *words, const char *group,
                          const struct fl__word *login, size_t login_count)
{
    struct fl__draft *draft = &ask->talk.draft;
    size_t count = 0;
    fl__problem_clear(&ask->problem);
    ask->is_sent = ask->answered = false;
    ask->due = 1;
    if (login_count > 0) {
        fl__draft_command(draft, login, login_count);
        ask->due++;
    }
    while (count < FL__ASK_WORDS && words[count] != NULL)
        count++;
    const bool has_group = group != NULL && count > 0 && strcmp(words[0], "FAIRLEAD") == 0;
    const bool is_forwarded = words == ask->words && ask->member[0] != '\0';
    fl_assert(!is_forwarded || (count > 0 && strcmp(words[0], "FAIRLEAD") == 0));
    fl__draft_begin(draft, count + (has_group ? 2 : 0) + (is_forwarded ? 2 : 0));
    for (size_t k = 0; k < count; k++) {
        fl__draft_word(draft, words[k], strlen(words[k]));
        if (k == 0 && has_group)
            write_pair(draft, "GROUP", group);
        if (k == 0 && is_forwarded)
            write_pair(draft, "FORWARD", ask->member);
    }
}

void fl__ask_write(struct fl__ask *ask, const char *user, struct fl__word password)
{
    struct fl__word login[3];
    ask->asker = NULL;
    write_command(ask, ask->words, NULL, login,
                  ask->talk.is_open ? 0 : fl__login_words(user, password, login));
}

void fl__ask_dial(struct fl__ask *ask)
{
    if (!ask->talk.is_open && !fl__talk_dial(&ask->talk, ask->address))
        fail(ask, FL__READ_END, 0);
}

/* Sends the command; or first, on a new connection that must lead to one node, asks for the node's id. */
static void begin(struct fl__ask *ask, const struct fl__asker *asker)
{
    static const char *const status[FL__ASK_WORDS] = {"FAIRLEAD", "STATUS"};
    struct fl__word login[3];
    const bool is_new = !ask->talk.is_open, must_check = is_new && ask->node_id[0] != '\0';
    ask->asker = must_check ? asker : NULL;
    ask->check_end = fl__now() + (FL__CHECK_US << ask->silences);
    ask->talk.keys = asker->keys;
    write_command(ask, must_check ? status : ask->words, asker->group, login,
                  is_new ? fl__asker_login(asker, login) : 0);
    fl__ask_dial(ask);
}

static void check_node(struct fl__ask *ask)
{
    cJSON *status = fl__json_parse(fl__text_at(&ask->talk.answer, 0));
    if (strcmp(fl__json_string(status, "id"), ask->node_id) != 0)
        fl__ask_give_up(ask, FL__CAUSE_OTHER_NODE, "another node answers there now");
    cJSON_Delete(status);
    if (ask->talk.is_open || ++ask->attempts < ATTEMPTS_MAX)
        begin(ask, ask->asker);
}

/* Takes the answers that have arrived; the last one due ends the question. */
static enum fl__read take_answers(struct fl__ask *ask)
{
    struct fl__answer *answer = &ask->talk.answer;
    enum fl__read read;
    while ((read = fl__answer_next(answer)) == FL__READ_WHOLE) {
        bool is_error = answer->parts[0].kind == '-';
        ask->due--;
        if (ask->due > 0 && (!is_error || ask->is_guest))
            continue;
        if (ask->due == 0 && answer->begin + answer->at < answer->size) {
            fl__ask_give_up(ask, FL__CAUSE_BAD_REPLY, "it sent more replies than expected");
            return FL__READ_WHOLE;
        }
        if (ask->asker != NULL && !is_error) {
            check_node(ask);
            return FL__READ_WHOLE;
        }
        ask->answered = true;
        ask->heard_us = fl__wall_us();
        if (is_error)
            fl__problem_of_error(&ask->problem, fl__text_at(answer, 0));
        if (is_error || !ask->keep)
            fl__talk_hang_up(&ask->talk);
        return FL__READ_WHOLE;
    }
    return read;
}

void fl__ask_advance(struct fl__ask *ask)
{
    enum fl__read read;
    if (fl__talk_is_sending(&ask->talk)) {
        ask->asked_us = fl__wall_us();
        read = fl__talk_push(&ask->talk);
        ask->is_sent = read == FL__READ_WHOLE && ask->asker == NULL;
    } else {
        read = fl__talk_pull(&ask->talk);
        if (read == FL__READ_MORE)
            read = take_answers(ask);
    }
    if (read == FL__READ_MORE || read == FL__READ_WHOLE)
        return;
    fail(ask, read, 0);
    /* A balancer closes the connection if it has chosen a node that is down. */
    if (ask->asker != NULL && ask->problem.cause == FL__CAUSE_CLOSED && ++ask->attempts < ATTEMPTS_MAX)
        begin(ask, ask->asker);
}

/* -------------------------------------------------------------------------------------- to many at a time */

void fl__ask_begin(const struct fl__asker *asker, struct fl__ask *asks, size_t count)
{
    fl_assert(count <= ASKS_MAX);
    for (size_t i = 0; i < count; i++) {
        asks[i].attempts = asks[i].silences = 0;
        begin(&asks[i], asker);
    }
}

/* A balancer may have chosen a node that hangs. The next connection gets twice the time, because the link may
 * only be slow. Returns how long the caller may wait. */
static fl_time_us limit_check(struct fl__ask *ask, fl_time_us wait)
{
    if (ask->asker == NULL || !fl__ask_is_open(ask) || !ask->talk.is_connected)
        return wait;
    const fl_time_us now = fl__now();
    if (now < ask->check_end)
        return ask->check_end - now < wait ? ask->check_end - now : wait;
    fl__talk_close(&ask->talk);
    ask->silences += ask->silences < 16;
    begin(ask, ask->asker);
    return wait;
}

bool fl__ask_step(struct fl__ask *asks, size_t count, fl_time_us wait)
{
    struct pollfd polls[ASKS_MAX];
    struct fl__ask *asked[ASKS_MAX];
    nfds_t open = 0;
    for (size_t i = 0; i < count; i++) {
        wait = limit_check(&asks[i], wait);
        if (!fl__ask_is_open(&asks[i]))
            continue;
        polls[open] = (struct pollfd){.fd = asks[i].talk.socket, .events = fl__talk_events(&asks[i].talk)};
        asked[open++] = &asks[i];
    }
    if (open == 0)
        return false;
    if (poll(polls, open, (int)((wait + 999) / 1000)) < 0)
        return errno == EINTR;
    for (nfds_t i = 0; i < open; i++) {
        if (polls[i].revents != 0)
            fl__ask_advance(asked[i]);
    }
    return true;
}

void fl__ask_end(const struct fl__asker *asker, struct fl__ask *asks, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (fl__ask_is_open(&asks[i]))
            fail(&asks[i], FL__READ_SILENCE, asker->timeout);
    }
}

void fl__ask_next(const struct fl__asker *asker, struct fl__ask *ask)
{
    struct fl__talk *talk = &ask->talk;
    enum fl__read read = fl__talk_flush(talk, fl__now() + asker->timeout);
    if (read == FL__READ_WHOLE)
        read = fl__answer_next(&talk->answer);
    while (read == FL__READ_MORE) {
        read = fl__talk_wait(talk, POLLIN, fl__now() + asker->timeout);
        if (read == FL__READ_WHOLE)
            read = fl__talk_pull(talk);
        if (read == FL__READ_MORE)
            read = fl__answer_next(&talk->answer);
    }
    ask->answered = read == FL__READ_WHOLE && talk->answer.parts[0].kind != '-';
    if (!ask->answered)
        fail(ask, read, asker->timeout);
}

void fl__ask_all(const struct fl__asker *asker, struct fl__ask *asks, size_t count)
{
    const fl_time_us end = fl__asker_until(asker);
    fl__ask_begin(asker, asks, count);
    for (fl_time_us now = fl__now(); now < end && fl__ask_step(asks, count, end - now); now = fl__now())
        continue;
    fl__ask_end(asker, asks, count);
}

void fl__ask_release(struct fl__ask *asks, size_t count)
{
    for (size_t i = 0; i < count; i++)
        fl__talk_close(&asks[i].talk);
}

const char *fl__ask_text(const struct fl__ask *ask)
{
    const struct fl__answer *answer = &ask->talk.answer;
    bool is_text = ask->answered && (answer->parts[0].kind == '$' || answer->parts[0].kind == '+');
    return is_text ? fl__text_at(answer, 0) : NULL;
}
