/* client.c - Redis clients of simulated servers: real bytes on real connections.
 *
 * Most of what they do is append to lists and read them, which the history can judge to the last one (see
 * history.c). Some elements are appended by a script. Some append by comparing and setting: WATCH, GET, and
 * a transaction that SETs what was read with an element behind it; an update that is lost there is a lost
 * element. In half of the lives the lists are in several databases, two in each; and some appends find their
 * list elsewhere, because the same transaction has moved it there, or exchanged its whole database with
 * another one, and takes that back. The rest is every other command that the server knows, for what it does
 * to the others. A client that hears nothing for long gives its connection up, and what it had asked is
 * unknown. Who is told that a node serves nobody asks it as a Sentinel who leads, and must not be told that
 * node (V11). */
#include "sim/workloads/client.h"

#include "sim/common/history.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/power.h"
#include "sim/service/service.h"
#include "sim/workloads/commands.h"
#include "sim/workloads/logins.h"
#include "sim/workloads/redis.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_US (6 * FL__SECOND)
#define FICKLE_CHANCE 10 /* In a thousand thoughts: it goes elsewhere, whatever it is waiting for. */
#define REPLY_CREDIT ((uint64_t)1 << 40)

static void hang_up(struct fl__sim_client *client);
static void think_soon(struct fl__sim_client *client);

static struct fl_io *io_of(const struct fl__sim_client *client)
{
    return client->redis->io;
}

static fl_time_us now_of(const struct fl__sim_client *client)
{
    return fl__world_now(client->redis->life->world);
}

static struct fl__chance *chance_of(struct fl__sim_client *client)
{
    return &client->redis->life->workload;
}

/* The number in a list's key. */
static uint32_t key_of(const struct fl__sim_client *client, uint32_t list)
{
    return client->redis->first_list + list;
}

/* ----------------------------------------------------------------------------------------------- requests */

/* A command of words separated by blanks. */
__attribute__((format(printf, 2, 3))) static void put_command(struct fl__sim_client *client,
                                                              const char *format, ...)
{
    char line[2048];
    size_t count = 1;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    for (const char *at = line; *at; at++)
        count += *at == ' ';
    fl__draft_begin(&client->out, count);
    for (const char *at = line; *at; at += *at == ' ') {
        size_t size = strcspn(at, " ");
        fl__draft_word(&client->out, at, size);
        at += size;
    }
}

/* All lists together: each read carries a whole one, and a life of many reads should end. */
#define PADDED_MAX (2u << 20)

#define SCRIPTED 8 /* One element out of so many is appended by a script, if it comes in no transaction. */
#define SCRIPT "return redis.call('APPEND', KEYS[1], ARGV[1])"
#define SCRIPT_HASH "68014bf0cbd405594c3f62158602855af28788cb"

/* What stands before the key. Of scripts, some are called by their hash, which the nodes may not know: that
 * is as definite as any error. */
static void begin_append(struct fl__sim_client *client, uint64_t element, bool is_alone)
{
    bool is_hash = element / SCRIPTED % 2 == 0;
    if (element % SCRIPTED != 0 || !is_alone) {
        fl__draft_begin(&client->out, 3);
        fl__draft_word(&client->out, "APPEND", 6);
        return;
    }
    fl__draft_begin(&client->out, 5);
    fl__draft_word(&client->out, is_hash ? "EVALSHA" : "EVAL", is_hash ? 7 : 4);
    fl__draft_word(&client->out, is_hash ? SCRIPT_HASH : SCRIPT, strlen(is_hash ? SCRIPT_HASH : SCRIPT));
    fl__draft_word(&client->out, "1", 1);
}

/* APPEND of an element: its number, padded to some size that chance draws. */
static void put_append(struct fl__sim_client *client, uint32_t list, uint64_t element, bool is_alone)
{
    char key[16], tail[32];
    struct fl__client_history *history = &client->redis->history;
    size_t tail_size = (size_t)snprintf(tail, sizeof tail, "%" PRIu64 ";", element);
    size_t padding = (size_t)fl__chance_octave(chance_of(client), 1, client->redis->life->plan.value_max) - 1;
    if (history->padded + padding > PADDED_MAX)
        padding = 0;
    history->padded += padding;
    begin_append(client, element, is_alone);
    fl__draft_word(&client->out, key,
                   (size_t)snprintf(key, sizeof key, "list%" PRIu32, key_of(client, list)));
    char *value = fl__draft_space(&client->out, padding + tail_size);
    fl_assert(value != NULL);
    memset(value, '.', padding);
    memcpy(value + padding, tail, tail_size);
}

static struct fl__asked *ask(struct fl__sim_client *client, uint32_t replies)
{
    struct fl__asked *asked = calloc(1, sizeof *asked);
    if (!asked)
        fl_panic(__FILE__, __LINE__, "out of memory");
    asked->replies = replies;
    asked->at = now_of(client);
    if (client->last)
        client->last->next = asked;
    else
        client->first = asked;
    client->last = asked;
    if (client->asked_count++ == 0)
        client->asked_at = now_of(client);
    if (client->is_asleep)
        think_soon(client);
    return asked;
}

/* A deed without an answer yet. */
static void note_deed(struct fl__sim_client *client, struct fl__asked *asked, uint32_t list, uint64_t element)
{
    struct fl__client_history *history = &client->redis->history;
    const struct fl__deed deed = {.list = list,
                                  .session = client->session,
                                  .element = element,
                                  .asked = now_of(client),
                                  .answered = UINT64_MAX};
    asked->deeds[asked->deed_count++] = history->count;
    fl__history_add(history, &deed);
}

static void ask_append(struct fl__sim_client *client, uint32_t list)
{
    uint64_t element = ++client->redis->history.elements;
    put_append(client, list, element, true);
    note_deed(client, ask(client, 1), list, element);
}

/* The databases that have lists are each fifth one. */
static uint32_t home_of(const struct fl__redis *redis, uint32_t list)
{
    return list / 2 % redis->home_count * 5;
}

static void on_selected(void *context, uint32_t database, const char *bytes, size_t size)
{
    struct fl__sim_client *client = context;
    (void)bytes, (void)size;
    client->is_comparing = false;
    if (client->in.part_count > 0 && client->in.parts[0].kind == '+')
        client->database = database;
}

/* Until it knows that it is there, nothing else is asked. */
static void ask_for_database(struct fl__sim_client *client, uint32_t database)
{
    struct fl__asked *asked = ask(client, 1);
    asked->got = on_selected;
    asked->context = client;
    asked->list = database;
    client->is_comparing = true;
    put_command(client, "SELECT %" PRIu32, database);
}

/* An append to a list that is in another database meanwhile: alone, or with all that is in its own. */
static void ask_detour(struct fl__sim_client *client, uint32_t list)
{
    struct fl__chance *chance = &client->redis->homing;
    const uint64_t element = ++client->redis->history.elements;
    const uint32_t home = client->database, other = home + 1 + (uint32_t)fl__chance_below(chance, 3);
    const bool moves = fl__chance_is(chance, 500);
    char there[48], back[48];
    snprintf(there, sizeof there, "SWAPDB %" PRIu32 " %" PRIu32, home, other);
    memcpy(back, there, sizeof back);
    if (moves) {
        snprintf(there, sizeof there, "MOVE list%" PRIu32 " %" PRIu32, key_of(client, list), other);
        snprintf(back, sizeof back, "MOVE list%" PRIu32 " %" PRIu32, key_of(client, list), home);
    }
    put_command(client, "MULTI");
    put_command(client, "%s", there);
    put_command(client, "SELECT %" PRIu32, other);
    put_append(client, list, element, false);
    put_command(client, "%s", back);
    put_command(client, "SELECT %" PRIu32, home);
    put_command(client, "EXEC");
    struct fl__asked *asked = ask(client, 7);
    asked->skipped = 2;
    note_deed(client, asked, list, element);
    fl__mark(client->redis->life->result, FL__MARK_DETOUR);
}

/* An append whose element is published on the list's channel: who listens hears them in its order. */
static void ask_publication(struct fl__sim_client *client, uint32_t list)
{
    struct fl__client_history *history = &client->redis->history;
    uint64_t element = ++history->elements;
    put_command(client, "MULTI");
    put_append(client, list, element, false);
    put_command(client, "PUBLISH news%" PRIu32 " %" PRIu64, list, element);
    put_command(client, "EXEC");
    note_deed(client, ask(client, 4), list, element);
    history->deeds[history->count - 1].is_published = true;
}

/* To two lists at once, and what the first one then is. */
static void ask_transaction(struct fl__sim_client *client)
{
    struct fl__asked *asked = ask(client, 5);
    put_command(client, "MULTI");
    for (uint32_t list = 0; list < 2; list++) {
        uint64_t element = ++client->redis->history.elements;
        put_append(client, list, element, false);
        note_deed(client, asked, list, element);
    }
    put_command(client, "STRLEN list%" PRIu32, key_of(client, 0));
    note_deed(client, asked, 0, 0);
    put_command(client, "EXEC");
}

/* ---------------------------------------------------------------------------------------- compare and set */

#define SWAP_SIZE_MAX 8192 /* Longer lists are left alone: each swap puts the whole list into the log. */

/* A list as it was read, and whatever the WATCH before it said; now with an element more, if nobody was
 * faster. */
static void on_compared(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__sim_client *client = context;
    char key[16], element[32];
    client->is_comparing = false;
    if (!bytes)
        return;
    if (size > SWAP_SIZE_MAX) {
        (void)ask(client, 1);
        put_command(client, "UNWATCH");
        return;
    }
    uint64_t number = ++client->redis->history.elements;
    size_t key_size = (size_t)snprintf(key, sizeof key, "list%" PRIu32, key_of(client, list));
    size_t added = (size_t)snprintf(element, sizeof element, "%" PRIu64 ";", number);
    struct fl__asked *asked = ask(client, 3);
    asked->swapped_size = size + added;
    note_deed(client, asked, list, number);
    put_command(client, "MULTI");
    fl__draft_begin(&client->out, 3);
    fl__draft_word(&client->out, "SET", 3);
    fl__draft_word(&client->out, key, key_size);
    char *value = fl__draft_space(&client->out, size + added);
    fl_assert(value != NULL);
    memcpy(value, bytes, size);
    memcpy(value + size, element, added);
    put_command(client, "EXEC");
}

/* Until the list is read nothing else is asked: EXEC of another transaction would forget what is watched. */
static void ask_compare_and_set(struct fl__sim_client *client, uint32_t list)
{
    struct fl__asked *asked = ask(client, 2);
    asked->got = on_compared;
    asked->context = client;
    asked->list = list;
    client->is_comparing = true;
    put_command(client, "WATCH list%" PRIu32, key_of(client, list));
    put_command(client, "GET list%" PRIu32, key_of(client, list));
    note_deed(client, asked, list, 0);
}

static void ask_something(struct fl__sim_client *client)
{
    char line[FL__DRAWN_COMMAND_SIZE];
    fl__commands_draw(chance_of(client), line);
    (void)ask(client, 1);
    put_command(client, "%s", line);
}

static void ask_who_leads(struct fl__sim_client *client)
{
    client->is_unserved = false;
    ask(client, 1)->asks_who_leads = true;
    put_command(client, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
}

static void ask_by_chance(struct fl__sim_client *client)
{
    struct fl__redis *redis = client->redis;
    uint32_t list = (uint32_t)fl__chance_below(chance_of(client), redis->life->plan.key_count);
    uint64_t kind = fl__chance_below(chance_of(client), 100);
    if (home_of(redis, list) != client->database) {
        if (fl__chance_is(&redis->homing, 250)) {
            ask_for_database(client, home_of(redis, list));
            return;
        }
        list = client->database / 5 * 2; /* That one is there. */
    }
    if (redis->home_count > 1 && fl__chance_is(&redis->homing, 50)) {
        ask_detour(client, list);
    } else if (kind < 12) {
        ask_publication(client, list);
    } else if (kind < 45) {
        ask_append(client, list);
    } else if (kind < 60) {
        put_command(client, "GET list%" PRIu32, key_of(client, list));
        note_deed(client, ask(client, 1), list, 0);
    } else if (kind < 75) {
        put_command(client, "STRLEN list%" PRIu32, key_of(client, list));
        note_deed(client, ask(client, 1), list, 0);
    } else if (kind < 81 && client->database == 0) { /* Where its lists are. */
        ask_transaction(client);
    } else if (kind < 88) {
        ask_compare_and_set(client, list);
    } else {
        ask_something(client);
    }
}

void fl__client_read(struct fl__sim_client *client, uint32_t list,
                     void (*got)(void *context, uint32_t list, const char *bytes, size_t size), void *context)
{
    const bool selects = client->redis->home_count > 1;
    struct fl__asked *asked = ask(client, selects ? 4 : 1);
    asked->got = got;
    asked->context = context;
    asked->list = list;
    asked->skipped = selects;
    if (selects) {
        put_command(client, "MULTI");
        put_command(client, "SELECT %" PRIu32, home_of(client->redis, list));
    }
    put_command(client, "GET list%" PRIu32, key_of(client, list));
    if (selects)
        put_command(client, "EXEC");
}

void fl__client_write(struct fl__sim_client *client,
                      void (*got)(void *context, uint32_t list, const char *bytes, size_t size),
                      void *context)
{
    struct fl__asked *asked = ask(client, 1);
    asked->got = got;
    asked->context = context;
    put_command(client, "GETSET calm %" PRIu32, client->node);
}

void fl__client_pad(struct fl__sim_client *client, size_t padding_size,
                    void (*got)(void *context, uint32_t list, const char *bytes, size_t size), void *context)
{
    struct fl__asked *asked = ask(client, 1);
    asked->got = got;
    asked->context = context;
    fl__draft_begin(&client->out, 3);
    fl__draft_word(&client->out, "SETNX", 5);
    fl__draft_word(&client->out, "padding", 7);
    char *value = fl__draft_space(&client->out, padding_size);
    fl_assert(value != NULL);
    memset(value, 'x', padding_size);
}

void fl__client_ask(struct fl__sim_client *client, const char *command,
                    void (*got)(void *context, uint32_t list, const char *bytes, size_t size), void *context)
{
    struct fl__asked *asked = ask(client, 1);
    asked->got = got;
    asked->context = context;
    put_command(client, "%s", command);
}

void fl__client_ask_all(struct fl__sim_client *client, const char *const *commands, uint32_t count,
                        void (*got)(void *context, uint32_t list, const char *bytes, size_t size),
                        void *context)
{
    struct fl__asked *asked = ask(client, count);
    asked->got = got;
    asked->context = context;
    for (uint32_t k = 0; k < count; k++)
        put_command(client, "%s", commands[k]);
}

/* ------------------------------------------------------------------------------------------------ replies */

static bool is_error(const struct fl__answer *answer)
{
    return answer->parts[0].kind == '-';
}

/* What an error says about a write: nothing, where its outcome is unknown. */
static bool is_definite(const struct fl__answer *answer)
{
    return is_error(answer) && strncmp(fl__text_at(answer, 0), "TIMEOUT", 7) != 0;
}

/* From the part of the answer that tells of it. */
static void answer_deed(struct fl__sim_client *client, struct fl__deed *deed, const struct fl__answer *answer,
                        size_t place)
{
    const struct fl__part *part = &answer->parts[place];
    size_t size = part->kind == '$' ? part->size : 0;
    if (part->kind == ':') {
        deed->place = (uint64_t)fl__number_at(answer, place);
    } else if (part->kind == '$' || part->kind == '_') {
        deed->place = size;
        deed->hash = fl__history_hash(fl__text_at(answer, place), size);
    } else {
        deed->is_refused = is_definite(answer) && deed->element > 0;
        return;
    }
    deed->answered = now_of(client);
}

/* EXEC of a compare and set: that nothing was done is as definite as an error. */
static void answer_swap(struct fl__sim_client *client, const struct fl__asked *asked,
                        const struct fl__answer *answer)
{
    struct fl__deed *deed = &client->redis->history.deeds[asked->deeds[0]];
    bool is_done = answer->parts[0].kind == '*', is_nothing = answer->parts[0].kind == '_';
    if (is_done) {
        deed->place = asked->swapped_size;
        deed->answered = now_of(client);
    } else {
        deed->is_refused = is_nothing || is_definite(answer);
    }
    if (is_done || is_nothing)
        fl__mark(client->redis->life->result, is_done ? FL__MARK_SWAPPED : FL__MARK_NOT_SWAPPED);
}

static void mark_error(const struct fl__sim_client *client, const struct fl__answer *answer)
{
    struct fl_sim_result *result = client->redis->life->result;
    fl__mark(result, is_definite(answer) ? FL__MARK_DEFINITE : FL__MARK_UNKNOWN);
}

static bool knows_another(const struct fl_node_status *status)
{
    for (uint32_t k = 0; k < status->peer_count; k++)
        if (!status->peers[k].self && status->peers[k].member.id_known &&
            status->peers[k].member.client[0] != '\0')
            return true;
    return false;
}

/* A damaged node without a master closes the connection at that question, and clients ask the next node. */
static void note_close(const struct fl__sim_client *client)
{
    const struct fl__life_node *node = &client->redis->life->nodes[client->node];
    const bool has_asked = client->first != NULL && client->first->asks_who_leads;
    if (!has_asked || node->power != FL__POWER_ON)
        return;
    const struct fl_node_status status = fl__node_status_of(node);
    if (status.damaged)
        fl__mark(node->life->result, FL__MARK_SENT_ON);
    if (status.damaged && knows_another(&status))
        fl__count_rule(node->life->result, FL__RULE_V11);
}

/* A damaged node that knows another member must not name itself. */
static void judge_who_leads(struct fl__sim_client *client, const struct fl__answer *answer)
{
    struct fl_sim_life *life = client->redis->life;
    const struct fl__life_node *node = &life->nodes[client->node];
    char told[64], text[200];
    if (is_error(answer) || node->power != FL__POWER_ON)
        return;
    struct fl_node_status status = fl__node_status_of(node);
    if (!status.damaged)
        return;
    bool is_address = fl__part_holds(answer, 0, "$$");
    snprintf(told, sizeof told, "%s:%s", is_address ? fl__text_at(answer, 1) : "nil",
             is_address ? fl__text_at(answer, 2) : "");
    bool is_self = strcmp(told, node->client) == 0;
    if (!is_self)
        fl__mark(life->result, FL__MARK_SENT_ON);
    if (knows_another(&status))
        fl__count_rule(life->result, FL__RULE_V11);
    if (!is_self || !knows_another(&status))
        return;
    snprintf(text, sizeof text, "V11: %s accepts no clients, and names as the leader %s", node->name, told);
    fl__life_fail(life, FL__RULE_V11, text);
}

/* All replies to the oldest question are here. */
static void answer(struct fl__sim_client *client, const struct fl__answer *last)
{
    struct fl__asked *asked = client->first;
    const struct fl__part *part = &last->parts[0];
    const bool is_within = asked->skipped > 0 && part->kind == '*' && asked->skipped + 1 < last->part_count;
    const size_t place = is_within ? asked->skipped + 1 : 0;
    const struct fl__part *told = &last->parts[place];
    bool is_text = told->kind == '$' || told->kind == '_' || told->kind == ':';
    fl__count_rule(client->redis->life->result, FL__RULE_V10);
    if (part->kind == '+' && strncmp(fl__text_at(last, 0), "QUEUED", 6) == 0)
        fl__life_fail(client->redis->life, FL__RULE_V10,
                      "V10: a command was queued outside of a transaction");
    if (asked->got)
        asked->got(asked->context, asked->list, is_text ? fl__text_at(last, place) : NULL,
                   is_text && told->kind != '_' ? told->size : 0);
    if (asked->swapped_size > 0)
        answer_swap(client, asked, last);
    if (asked->asks_who_leads)
        judge_who_leads(client, last);
    else if (is_error(last) && strstr(fl__text_at(last, 0), "[FL3008]") != NULL)
        client->is_unserved = true;
    for (uint32_t k = 0; asked->swapped_size == 0 && k < asked->deed_count; k++) {
        struct fl__deed *deed = &client->redis->history.deeds[asked->deeds[k]];
        bool is_item = part->kind == '*' && k + 1 + asked->skipped < last->part_count; /* Of a transaction. */
        /* EXEC that did nothing, though nothing was compared, tells nothing. */
        if (part->kind != '_' || (deed->element == 0 && asked->deed_count == 1))
            answer_deed(client, deed, last, is_item ? k + 1 + asked->skipped : 0);
    }
    if (is_error(last) && asked->deed_count > 0)
        mark_error(client, last);
    client->first = asked->next;
    if (!client->first)
        client->last = NULL;
    client->asked_count--;
    free(asked);
}

/* One of the two passwords is valid. A node that accepts neither is tried again with a new connection. */
static void read_login_replies(struct fl__sim_client *client)
{
    while (client->login_replies > 0 && fl__answer_next(&client->in) == FL__READ_WHOLE) {
        client->login_replies--;
        client->is_logged_in |= !is_error(&client->in);
    }
    if (client->login_replies == 0 && !client->is_logged_in)
        hang_up(client);
}

/* Of several replies to one question only the last one counts: the others say OK and QUEUED, or why not. */
static void on_data(void *context, const void *data, size_t size)
{
    struct fl__sim_client *client = context;
    struct fl__answer *in = &client->in;
    enum fl__read read = FL__READ_MORE;
    if (size == 0) {
        if (client == &client->redis->probers[client->node])
            fl__service_check_close(client->redis->life, client->node);
        note_close(client);
        hang_up(client);
        return;
    }
    fl_assert(fl__answer_add(in, data, size));
    if (client->login_replies > 0) {
        read_login_replies(client);
        return;
    }
    while ((client->first || client->pushed) && (read = fl__answer_next(in)) == FL__READ_WHOLE) {
        if (client->pushed && in->parts[0].kind == '>') {
            client->pushed(client->push_context);
            continue;
        }
        if (!client->first)
            break;
        client->asked_at = now_of(client);
        if (is_error(in))
            fl__upgrade_judge_error(client->redis->life, fl__text_at(in, 0), client->first->at);
        if (--client->first->replies == 0)
            answer(client, in);
    }
    const bool has_more = client->pushed ? read == FL__READ_WHOLE : in->begin + in->at < in->size;
    if (read == FL__READ_BAD || (!client->first && has_more))
        fl__life_fail(client->redis->life, FL__RULE_V10, "V10: a reply came without a request");
    think_soon(client);
}

static void on_error(void *context, int error)
{
    (void)error;
    hang_up(context);
}

/* ----------------------------------------------------------------------------------------- the connection */

/* What was asked and not answered is unknown: its deeds stay as they are. */
static void forget(struct fl__sim_client *client)
{
    fl__answer_release(&client->in); /* Whoever looks finds none. */
    while (client->first) {
        struct fl__asked *asked = client->first;
        client->first = asked->next;
        if (asked->got)
            asked->got(asked->context, asked->list, NULL, 0);
        free(asked);
    }
    client->last = NULL;
    client->asked_count = 0;
    client->out.size = 0;
    client->is_unserved = false;
    client->login_replies = 0;
}

static void on_closed(struct fl_io_op *op)
{
    struct fl__sim_client *client = op->owner;
    client->is_closing = false;
    client->stream = NULL;
    think_soon(client);
}

static void hang_up(struct fl__sim_client *client)
{
    forget(client);
    if (!client->stream || client->is_closing)
        return;
    client->is_closing = true;
    client->closing = (struct fl_io_op){.done = on_closed, .owner = client};
    io_of(client)->vtable->close(io_of(client), &client->closing, client->stream);
}

static void on_sent(struct fl_io_op *op);

static void log_in(struct fl__sim_client *client)
{
    static const char request[] =
        "AUTH default " FL__SIM_FILE_PASSWORD "\r\nAUTH default " FL__SIM_MAIN_PASSWORD "\r\n";
    const struct fl_io_buffer buffer = {.data = request, .size = sizeof request - 1};
    client->login_replies = 2;
    client->asked_at = now_of(client);
    client->is_sending = true;
    client->sending = (struct fl_io_op){.done = on_sent, .owner = client};
    io_of(client)->vtable->send(io_of(client), &client->sending, client->stream, &buffer, 1);
}

static void on_connected(struct fl_io_op *op)
{
    struct fl__sim_client *client = op->owner;
    const struct fl_io_stream_events events = {.on_data = on_data, .on_error = on_error, .context = client};
    client->is_connecting = false;
    if (op->result == FL_OK) {
        client->stream = op->stream;
        client->session = ++client->redis->history.sessions;
        client->database = 0;
        io_of(client)->vtable->start(io_of(client), client->stream, &events, REPLY_CREDIT);
        client->is_logged_in = !client->redis->logins.redis || client->is_anonymous;
        if (!client->is_logged_in)
            log_in(client);
    }
    think_soon(client);
}

static void connect_now(struct fl__sim_client *client)
{
    struct fl_sim_life *life = client->redis->life;
    if (!client->is_bound)
        client->node = (uint32_t)fl__chance_below(chance_of(client), life->plan.data_count);
    client->is_connecting = true;
    client->connecting = (struct fl_io_op){.done = on_connected, .owner = client};
    io_of(client)->vtable->connect(io_of(client), &client->connecting, life->nodes[client->node].client);
}

static void on_sent(struct fl_io_op *op)
{
    struct fl__sim_client *client = op->owner;
    client->is_sending = false;
    free(client->flight);
    client->flight = NULL;
    think_soon(client);
}

static void send_now(struct fl__sim_client *client)
{
    const struct fl_io_buffer buffer = {.data = client->out.bytes, .size = client->out.size};
    client->is_sending = true;
    client->flight = client->out.bytes;
    client->out = (struct fl__draft){.size = 0};
    client->sending = (struct fl_io_op){.done = on_sent, .owner = client};
    io_of(client)->vtable->send(io_of(client), &client->sending, client->stream, &buffer, 1);
}

/* ----------------------------------------------------------------------------------------------- thinking */

bool fl__client_is_overdue(const struct fl__sim_client *client, fl_time_us asked_at, fl_time_us patience_us)
{
    /* The client pauses before it connects, and again before it sends: see think_soon(). */
    const fl_time_us pause_us_max = 2 * client->redis->life->plan.think_us;
    return now_of(client) - asked_at > patience_us + 2 * pause_us_max;
}

static void think(struct fl_io_op *op)
{
    struct fl__sim_client *client = op->owner;
    client->is_timed = false;
    if (client->is_connecting || client->is_closing)
        return;
    if (!client->stream) {
        connect_now(client);
        return;
    }
    const bool awaits_reply = client->asked_count + client->login_replies > 0;
    bool is_stuck = awaits_reply && fl__client_is_overdue(client, client->asked_at, PATIENCE_US);
    bool is_fickle = !client->is_bound && fl__chance_is(chance_of(client), FICKLE_CHANCE);
    if ((is_stuck && !client->is_patient) || is_fickle) {
        hang_up(client);
        return;
    }
    bool goes_on = !client->is_stopped && client->login_replies == 0;
    while (goes_on && !client->is_comparing && client->asked_count < client->redis->life->plan.depth) {
        if (client->is_unserved)
            ask_who_leads(client);
        else
            ask_by_chance(client);
        goes_on = fl__chance_is(&client->redis->bursts, client->redis->burst_chance);
    }
    fl__client_send(client);
    think_soon(client);
}

/* A workload's client that is connected and idle needs no timer until it is asked for something. Most of them
 * keep it during the faults, whose length is counted in events. */
static bool may_sleep(const struct fl__sim_client *client)
{
    const bool is_connected = client->stream && !client->is_closing && client->login_replies == 0;
    return client->is_stopped && client->asked_count == 0 && is_connected &&
           (client->sleeps_early || client->redis->life->is_peace);
}

static void think_soon(struct fl__sim_client *client)
{
    if (client->is_timed || (client->is_stopped && !client->is_bound && client->asked_count == 0))
        return;
    client->is_asleep = may_sleep(client);
    if (client->is_asleep)
        return;
    fl_time_us pause = 1 + fl__chance_below(chance_of(client), 2 * client->redis->life->plan.think_us);
    client->is_timed = true;
    client->timer = (struct fl_io_op){.done = think, .owner = client};
    io_of(client)->vtable->timer(io_of(client), &client->timer, now_of(client) + pause);
}

void fl__client_open(struct fl__sim_client *client)
{
    think_soon(client);
}

void fl__client_stop(struct fl__sim_client *client)
{
    client->is_stopped = true;
}

void fl__client_send(struct fl__sim_client *client)
{
    const bool is_open = client->stream && !client->is_closing && client->login_replies == 0;
    if (is_open && client->out.size > 0 && !client->is_sending)
        send_now(client);
}

void fl__client_move(struct fl__sim_client *client, uint32_t node)
{
    client->node = node;
    hang_up(client);
}

bool fl__client_is_idle(const struct fl__sim_client *client)
{
    return client->asked_count == 0;
}

bool fl__client_node_has_installed(const struct fl__sim_client *client)
{
    const struct fl__life_node *node = &client->redis->life->nodes[client->node];
    return node->power == FL__POWER_ON && fl__node_status_of(node).snapshots_installed > 0;
}

void fl__client_release(struct fl__sim_client *client)
{
    client->is_asleep = false; /* Nothing may set its timer any more. */
    forget(client);
    fl__draft_release(&client->out);
    free(client->flight);
}
