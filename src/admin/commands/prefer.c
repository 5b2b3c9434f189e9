/* prefer.c - FAIRLEAD PREFER: sets which members should lead. FAIRLEAD STATUS shows the preference.
 *
 *   PREFER ZONE zone            the voters in that zone
 *   PREFER MEMBERS name,...     these voters
 *   PREFER NONE                 no preference
 *
 * Only the leader takes the command. It replies +OK when the change is committed. */
#include <fairlead/placement.h>

#include "admin/commands/commands.h"

#include <string.h>

/* The node checks the characters. */
static bool copy_name(char out[FL_NAME_MAX], const char *data, size_t size)
{
    if (size == 0 || size >= FL_NAME_MAX || memchr(data, '\0', size) != NULL)
        return false;
    memcpy(out, data, size);
    return true;
}

static bool read_names(struct fl__bytes list, struct fl_preference *out)
{
    for (size_t at = 0, end = 0; at <= list.size; at = ++end) {
        while (end < list.size && list.data[end] != ',')
            end++;
        if (out->name_count == FL_MEMBERS_MAX ||
            !copy_name(out->names[out->name_count++], list.data + at, end - at))
            return false;
    }
    return true;
}

/* The request has waited in vain for its turn to append a configuration. */
static void refuse_busy(const struct fl_node *node, struct fl__reply *reply)
{
    struct fl_node_status status;
    fl_node_status(node, &status);
    fl__error(reply, FL__CODE_NOT_YET, "%s; not done, safe to retry",
              status.is_changing ? "the members are being changed"
                                 : "the leader could not append the change in time");
}

/* Names the zone, or the first name, that has no voter. */
static void refuse_no_voter(const struct fl_node *node, struct fl__reply *reply,
                            const struct fl_preference *preference)
{
    struct fl_node_status status;
    fl_node_status(node, &status);
    for (uint32_t n = 0; n < preference->name_count; n++) {
        bool is_member = false, is_voter = false, is_witness = false;
        for (uint32_t k = 0; k < status.peer_count; k++) {
            const struct fl_node_peer *peer = &status.peers[k];
            const bool is_named = strcmp(peer->member.name, preference->names[n]) == 0;
            is_member |= is_named;
            is_witness |= is_named && peer->member.is_witness;
            is_voter |= is_named && (peer->wants_vote || (peer->voter && peer->kind != FL_LEAVING));
        }
        if (is_witness) {
            fl__error(
                reply, FL__CODE_NOT_VOTER,
                "%s is a witness, which leads only while no other member can; name voters that have data",
                preference->names[n]);
            return;
        }
        if (!is_voter) {
            fl__error(reply, FL__CODE_NOT_VOTER, "%s is not a %s; name voters only", preference->names[n],
                      is_member ? "voter" : "member");
            return;
        }
    }
    bool has_witness = false;
    for (uint32_t k = 0; k < status.peer_count; k++)
        has_witness |= status.peers[k].member.is_witness;
    if (preference->name_count == 0)
        fl__error(reply, FL__CODE_NOT_VOTER, "no voter%s is in the zone %s",
                  has_witness ? " that has data" : "", preference->zone);
    else
        fl__error(reply, FL__CODE_NOT_VOTER, "a named voter is being replaced by a learner");
}

static void write_result(struct fl__admin_call *call, int result)
{
    struct fl__reply *reply = &call->reply;
    if (result == FL_OK)
        fl__reply_ok(reply);
    else if (result == FL_ENOTLEADER)
        fl__error_not_leader(reply, call->admin->node);
    else if (result == FL_EINVAL)
        fl__reply_error(reply,
                        "ERR a zone or a name has 1 to 63 letters, digits, '-', '_' or '.'; at most 16 "
                        "members can be named, each once");
    else if (result == FL_EVERSION)
        fl__error(reply, FL__CODE_NOT_BEFORE_UPGRADE,
                  "a cluster at level 1 has no preferred leader; see fairlead upgrade check");
    else if (result == FL_EBUSY)
        refuse_busy(call->admin->node, reply);
    else
        fl__admin_call_fail(call, result, true);
}

static void on_done(void *call, int result)
{
    write_result(call, result);
    fl__admin_call_release(call);
}

static void begin(struct fl__admin_call *call, const struct fl_preference *preference)
{
    const int result = fl_node_prefer(call->admin->node, preference, on_done, fl__admin_call_hold(call));
    if (result == FL_OK)
        return;
    if (result == FL_ENOENT)
        refuse_no_voter(call->admin->node, &call->reply, preference);
    else if (result == FL_EBUSY)
        fl__error(&call->reply, FL__CODE_NOT_YET,
                  "another change of the preference is pending; not done, safe to retry");
    else
        write_result(call, result);
    fl__admin_call_release(call);
}

void fl__admin_prefer(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_preference preference = {.name_count = 0};
    const bool has_zone = arg_count == 4 && fl__bytes_is(args[2], "zone");
    const bool has_names = arg_count == 4 && fl__bytes_is(args[2], "members");
    if (!has_zone && !has_names && (arg_count != 3 || !fl__bytes_is(args[2], "none")))
        fl__reply_error(&call->reply, "ERR FAIRLEAD PREFER takes ZONE zone, MEMBERS name[,name...], or NONE");
    else if ((has_zone && !copy_name(preference.zone, args[3].data, args[3].size)) ||
             (has_names && !read_names(args[3], &preference)))
        write_result(call, FL_EINVAL);
    else
        begin(call, &preference);
}
