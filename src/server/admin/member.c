/* member.c - FAIRLEAD MEMBER: who belongs to the cluster.
 *
 *   MEMBER LIST                             one JSON array: the members as in FAIRLEAD STATUS
 *   MEMBER ADD name address                 a new member; the address is that of its peer port
 *   MEMBER REMOVE name                      a member less
 *   MEMBER REPLACE old name address         both in one step; `old` may be the same name
 *
 * Options behind ADD and REPLACE: ID id (the new node's identity, 16 hexadecimal digits), LEARNER (it never
 * votes); behind all that change something: FORCE. REMOVE takes ID, too.
 *
 * Only the leader changes members. It answers once the change is committed, or refused: a refusal is no error
 * of the protocol, as whoever asked needs its facts. The answer is a JSON object:
 *     result   "done", "refused", "not-leader" (nothing has changed), "unknown" (it may be done now or later)
 *     why      of a refusal: a word of the table below
 *     member   the name that the reason is about, or who leads; else empty
 *     index    of the entry that names the members, once it is done
 *     now, then   the voters before and after: {"voters", "up", "needed"}
 *
 * Asking again for what is done or under way does no harm. */
#include "server/admin/node_call.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/monitor/status.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_SIZE 512

static const char *const reasons[] = {
    [FL_CHANGE_NOT_REFUSED] = "",
    [FL_CHANGE_BUSY] = "busy",
    [FL_CHANGE_NO_QUORUM] = "no-quorum",
    [FL_CHANGE_NO_VOTER] = "no-voter",
    [FL_CHANGE_WEAKENS] = "weakens",
    [FL_CHANGE_IS_UP] = "is-up",
    [FL_CHANGE_NO_MEMBER] = "no-member",
    [FL_CHANGE_EXISTS] = "exists",
    [FL_CHANGE_TOO_MANY] = "too-many",
    [FL_CHANGE_UNREACHABLE] = "unreachable",
    [FL_CHANGE_OTHER_NAME] = "other-name",
    [FL_CHANGE_CLUSTER] = "other-cluster",
    [FL_CHANGE_USED] = "used",
    [FL_CHANGE_VERSION] = "version",
};

/* ---------------------------------------------------------------------------------------------- the words */

/* A change with the texts that it points to. */
struct wish {
    struct fl_node_change change;
    char name[FL_NAME_MAX], replaces[FL_NAME_MAX], address[FL_ADDRESS_MAX];
};

static bool copy_word(char *out, size_t size, struct fl__bytes word)
{
    if (word.size == 0 || word.size >= size || memchr(word.data, '\0', word.size) != NULL)
        return false;
    memcpy(out, word.data, word.size);
    out[word.size] = '\0';
    return true;
}

static bool read_id(struct fl__bytes word, fl_id *out)
{
    char text[17], *end;
    if (!copy_word(text, sizeof text, word) || strspn(text, "0123456789abcdefABCDEF") != word.size)
        return false;
    *out = strtoull(text, &end, 16);
    return *out != 0;
}

/* The words behind names and address. */
static bool read_options(struct fl_node_change *change, const struct fl__bytes *args, uint32_t arg_count)
{
    bool brings = change->what != FL_CHANGE_REMOVE;
    for (uint32_t k = 0; k < arg_count; k++) {
        if (fl__bytes_is(args[k], "force"))
            change->is_forced = true;
        else if (fl__bytes_is(args[k], "learner") && brings)
            change->is_learner = true;
        else if (fl__bytes_is(args[k], "id") && k + 1 < arg_count && read_id(args[k + 1], &change->id))
            k++;
        else
            return false;
    }
    return true;
}

/* args: from ADD, REMOVE or REPLACE on. */
static bool read_wish(struct wish *wish, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_node_change *change = &wish->change;
    uint32_t at = 1;
    change->what = fl__bytes_is(args[0], "add")       ? FL_CHANGE_ADD
                   : fl__bytes_is(args[0], "remove")  ? FL_CHANGE_REMOVE
                   : fl__bytes_is(args[0], "replace") ? FL_CHANGE_REPLACE
                                                      : 0;
    uint32_t needed = change->what == FL_CHANGE_REPLACE ? 4 : change->what == FL_CHANGE_ADD ? 3 : 2;
    if (change->what == 0 || arg_count < needed)
        return false;
    if (change->what == FL_CHANGE_REPLACE) {
        if (!copy_word(wish->replaces, sizeof wish->replaces, args[at++]))
            return false;
        change->replaces = wish->replaces;
    }
    if (!copy_word(wish->name, sizeof wish->name, args[at++]))
        return false;
    change->name = wish->name;
    if (change->what != FL_CHANGE_REMOVE) {
        if (!copy_word(wish->address, sizeof wish->address, args[at++]))
            return false;
        change->address = wish->address;
    }
    return read_options(change, args + at, arg_count - at);
}

/* --------------------------------------------------------------------------------------------- the answer */

static void write_outcome(struct fl__reply *reply, const char *result,
                          const struct fl_change_outcome *outcome)
{
    char text[ANSWER_SIZE];
    bool is_refusal = outcome->why < sizeof reasons / sizeof reasons[0];
    snprintf(
        text, sizeof text,
        "{\"result\":\"%s\",\"why\":\"%s\",\"member\":\"%s\",\"index\":%" PRIu64
        ",\"now\":{\"voters\":%u,\"up\":%u,\"needed\":%u},\"then\":{\"voters\":%u,\"up\":%u,\"needed\":%u}}",
        result, is_refusal ? reasons[outcome->why] : "other", outcome->member, outcome->index,
        (unsigned)outcome->voters_now, (unsigned)outcome->up_now, (unsigned)outcome->needed_now,
        (unsigned)outcome->voters_then, (unsigned)outcome->up_then, (unsigned)outcome->needed_then);
    fl__reply_text(reply, text);
}

/* Names who leads, where that is known here. */
static void write_not_leader(struct fl_server *server, struct fl__reply *reply)
{
    struct fl_change_outcome outcome = {.result = FL_ENOTLEADER};
    struct fl__overview overview;
    fl__overview_take(server, &overview);
    snprintf(outcome.member, sizeof outcome.member, "%s", fl__overview_leader(&overview));
    write_outcome(reply, "not-leader", &outcome);
}

static void answer(struct fl_server *server, struct fl__reply *reply, const struct fl_change_outcome *outcome)
{
    if (reply == NULL)
        return;
    switch (outcome->result) {
    case FL_OK:
        write_outcome(reply, "done", outcome);
        return;
    case FL_EREFUSED:
    case FL_EBUSY:
        write_outcome(reply, "refused", outcome);
        return;
    case FL_ENOTLEADER:
        write_not_leader(server, reply);
        return;
    case FL_EUNKNOWN:
        write_outcome(reply, "unknown", outcome);
        return;
    default:
        fl__error_outcome(reply, server, outcome->result, false);
    }
}

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    struct fl__pending *p = context;
    answer(p->server, fl__pending_reply(p), outcome);
    fl__node_call_end(p);
}

/* -------------------------------------------------------------------------------------------- the command */

static void begin(struct fl__client *client, struct fl__reply *reply, const struct fl_node_change *change)
{
    struct fl__pending *p = fl__node_call_begin(client, reply);
    if (p == NULL)
        return;
    int result = fl_node_change(client->server->node, change, on_done, p);
    if (result == FL_EINVAL) {
        const bool is_address = change->address != NULL && fl_address_split(change->address, NULL, NULL) == 0;
        fl__reply_error(fl__pending_reply(p),
                        is_address ? "ERR invalid member address: write it as HOST:PORT"
                                   : "ERR invalid member name: use letters, digits, '-', '_' and '.'");
        fl__node_call_end(p);
    } else if (result < 0) {
        on_done(p, &(struct fl_change_outcome){.result = result});
    }
}

static void list(struct fl_server *server, struct fl__reply *reply)
{
    struct fl__overview overview;
    fl__overview_take(server, &overview);
    char *json = fl__overview_members(&overview);
    if (json != NULL)
        fl__reply_text(reply, json);
    else
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated");
    free(json);
}

void fl__local_fairlead_member(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_server *server = client->server;
    struct wish wish = {.change = {.name = NULL}};
    if (arg_count == 3 && fl__bytes_is(args[2], "list"))
        list(server, reply);
    else if (!read_wish(&wish, args + 2, arg_count - 2))
        fl__reply_error(reply,
                        "ERR FAIRLEAD MEMBER takes LIST, ADD name address, REMOVE name, or REPLACE old name "
                        "address; then ID id, LEARNER, FORCE");
    else if (client->in_exec)
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD MEMBER cannot be part of a transaction");
    else if (server->stopping)
        fl__error_outcome(reply, server, FL_ESTOPPED, false);
    else
        begin(client, reply, &wish.change);
}
