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
 *     now, then   the voters before and after: {"voters", "up", "needed"}; if some of them are witnesses,
 *              also {"witnesses", "witnesses_up"}
 *
 * Asking again for what is done or under way does no harm. */
#include "admin/commands/commands.h"
#include "admin/monitor/overview.h"
#include "admin/monitor/status_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_SIZE 512
#define WITNESSES_SIZE 56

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
    [FL_CHANGE_SCRIPTS] = "scripts",
    [FL_CHANGE_NO_DATA_VOTER] = "no-data-voter",
    [FL_CHANGE_ONE_DATA_VOTER] = "one-data-voter",
    [FL_CHANGE_WITNESS_EARLY] = "witness-early",
    [FL_CHANGE_WITNESS_LEVEL] = "witness-level",
    [FL_CHANGE_WITNESS_NO_SNAPSHOTS] = "witness-no-snapshots",
    [FL_CHANGE_WITNESS_ON_DISK] = "witness-on-disk",
    [FL_CHANGE_WITNESS_LEARNER] = "witness-learner",
};

const char *fl__admin_refusal_word(enum fl_change_refusal why)
{
    return why < sizeof reasons / sizeof reasons[0] ? reasons[why] : "other";
}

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

/* Further fields of "now" or "then"; empty for voters without a witness. */
static void write_witnesses(char out[WITNESSES_SIZE], uint32_t count, uint32_t up)
{
    out[0] = '\0';
    if (count > 0)
        snprintf(out, WITNESSES_SIZE, ",\"witnesses\":%u,\"witnesses_up\":%u", (unsigned)count, (unsigned)up);
}

static void write_outcome(struct fl__reply *reply, const char *result,
                          const struct fl_change_outcome *outcome)
{
    char text[ANSWER_SIZE], now[WITNESSES_SIZE], then[WITNESSES_SIZE];
    write_witnesses(now, outcome->witnesses_now, outcome->witnesses_up_now);
    write_witnesses(then, outcome->witnesses_then, outcome->witnesses_up_then);
    snprintf(
        text, sizeof text,
        "{\"result\":\"%s\",\"why\":\"%s\",\"member\":\"%s\",\"index\":%" PRIu64
        ",\"now\":{\"voters\":%u,\"up\":%u,\"needed\":%u%s},\"then\":{\"voters\":%u,\"up\":%u,\"needed\":%u%s}}",
        result, fl__admin_refusal_word(outcome->why), outcome->member, outcome->index,
        (unsigned)outcome->voters_now, (unsigned)outcome->up_now, (unsigned)outcome->needed_now, now,
        (unsigned)outcome->voters_then, (unsigned)outcome->up_then, (unsigned)outcome->needed_then, then);
    fl__reply_text(reply, text);
}

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    struct fl__admin_call *call = context;
    struct fl_change_outcome redirect = {.result = FL_ENOTLEADER};
    struct fl_node_status status;
    switch (outcome->result) {
    case FL_OK:
        write_outcome(&call->reply, "done", outcome);
        break;
    case FL_EREFUSED:
    case FL_EBUSY:
        write_outcome(&call->reply, "refused", outcome);
        break;
    case FL_ENOTLEADER:
        fl_node_status(call->admin->node, &status);
        snprintf(redirect.member, sizeof redirect.member, "%s", fl__overview_leader(&status));
        write_outcome(&call->reply, "not-leader", &redirect);
        break;
    case FL_EUNKNOWN:
        write_outcome(&call->reply, "unknown", outcome);
        break;
    default:
        fl__admin_call_fail(call, outcome->result, false);
    }
    fl__admin_call_release(call);
}

/* -------------------------------------------------------------------------------------------- the command */

static void begin(struct fl__admin_call *call, const struct fl_node_change *change)
{
    const int result = fl_node_change(call->admin->node, change, on_done, fl__admin_call_hold(call));
    if (result == FL_EINVAL) {
        const bool is_address = change->address != NULL && fl_address_split(change->address, NULL, NULL) == 0;
        fl__reply_error(&call->reply, is_address
                                          ? "ERR invalid member address: write it as HOST:PORT"
                                          : "ERR invalid member name: use letters, digits, '-', '_' and '.'");
        fl__admin_call_release(call);
    } else if (result < 0) {
        on_done(call, &(struct fl_change_outcome){.result = result});
    }
}

static void list(struct fl__admin_call *call)
{
    struct fl__node_overview overview;
    struct fl__reply json;
    fl__overview_of_embedded(call->admin, &overview);
    fl__reply_init(&json, 2, FL__STATUS_SIZE_MAX);
    fl__status_write_members(&json, &overview, NULL);
    fl__admin_call_reply_text(call, &json);
}

void fl__admin_member(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct wish wish = {.change = {.name = NULL}};
    if (arg_count == 3 && fl__bytes_is(args[2], "list"))
        list(call);
    else if (read_wish(&wish, args + 2, arg_count - 2))
        begin(call, &wish.change);
    else
        fl__reply_error(&call->reply,
                        "ERR FAIRLEAD MEMBER takes LIST, ADD name address, REMOVE name, or REPLACE old name "
                        "address; then ID id, LEARNER, FORCE");
}
