/* leadership.c - the commands that change the leader.
 *
 *   CAMPAIGN          +OK if this node starts an election now
 *   TRANSFER [name]   +OK if this node begins to transfer its leadership to that member, or to any
 *   DRAIN [UNDO]      +OK if this node hands its leadership over, and takes none until UNDO or a restart
 *
 * A refusal names the one reason that holds. Its code tells a program whether to wait, or what to repair. */
#include "admin/commands/commands.h"

#include "host/observe.h"

#include <stdio.h>
#include <string.h>

static const struct reason {
    enum fl__code code;
    const char *fact, *remedy;
} reasons[] = {
    [FL_INELIGIBLE_NO_MEMBER] = {FL__CODE_NOT_VOTER, "is not a member", "check the name"},
    [FL_INELIGIBLE_LEARNER] = {FL__CODE_NOT_VOTER, "is a learner", "only voters can lead"},
    [FL_INELIGIBLE_LEAVING] = {FL__CODE_NOT_VOTER, "is being removed", "choose another voter"},
    [FL_INELIGIBLE_STARTING] = {FL__CODE_NOT_YET, "takes no part in the cluster yet", "try again later"},
    [FL_INELIGIBLE_DOWN] = {FL__CODE_MEMBER_UNFIT, "is not connected to the leader",
                            "check its process and the network"},
    [FL_INELIGIBLE_SILENT] = {FL__CODE_MEMBER_UNFIT, "does not answer the leader",
                              "check its process and the network"},
    [FL_INELIGIBLE_DRAINED] = {FL__CODE_MEMBER_DRAINED, "accepts no clients", "if it is drained, undo that"},
    [FL_INELIGIBLE_DISK_FULL] = {FL__CODE_MEMBER_UNFIT, "has a full disk", "free space on it"},
    [FL_INELIGIBLE_DISK_SLOW] = {FL__CODE_NOT_YET, "waits for its disk", "try again later"},
    [FL_INELIGIBLE_DAMAGED] = {FL__CODE_MEMBER_UNFIT, "is damaged", "choose another voter"},
    [FL_INELIGIBLE_LOST] = {FL__CODE_NOT_YET, "lacks entries that its disk has lost",
                            "try again when it has caught up with a leader"},
    [FL_INELIGIBLE_BEHIND] = {FL__CODE_NOT_YET, "is still catching up", "try again later"},
    [FL_INELIGIBLE_PROMISED] = {FL__CODE_NOT_YET, "has promised not to, for the lease of a leader",
                                "to replace a leader that works, send it FAIRLEAD TRANSFER"},
    [FL_INELIGIBLE_UNFIT] =
        {FL__CODE_NOT_YET,
         "has a full log or a blocked client port, applies nothing, or reaches no working majority",
         "if that lasts, choose another voter"},
    [FL_INELIGIBLE_WITNESS] = {FL__CODE_NOT_VOTER, "is a witness", "choose a voter that has data"},
};

/* After a refusal. `name` is NULL for this node. */
static const struct reason *find_reason(const struct fl__admin *admin, const char *name)
{
    const enum fl_eligibility eligibility = fl_node_eligibility(admin->node, name);
    return &reasons[eligibility == FL_ELIGIBLE ? FL_INELIGIBLE_BEHIND : eligibility];
}

static void refuse_all(const struct fl__admin *admin, struct fl__reply *reply)
{
    struct fl_node_status status;
    enum fl__code code = FL__CODE_NO_SUBSTITUTE;
    char facts[384] = "";
    fl_node_status(admin->node, &status);
    for (uint32_t k = 0; k < status.peer_count; k++) {
        const char *name = status.peers[k].member.name;
        const size_t used = strlen(facts);
        if (status.peers[k].self)
            continue;
        const struct reason *reason = find_reason(admin, name);
        code = reason->code == FL__CODE_NOT_YET ? FL__CODE_NOT_YET : code;
        (void)snprintf(facts + used, sizeof facts - used, "%s%s %s", used > 0 ? ", " : "", name,
                       reason->fact);
    }
    fl__error(reply, code, "%s leads, and no other member can take over now: %s", admin->name,
              facts[0] != '\0' ? facts : "it is the only member");
}

static void refuse(const struct fl__admin *admin, struct fl__reply *reply, const char *name)
{
    const struct reason *reason = find_reason(admin, name);
    fl__error(reply, reason->code, "%s cannot %s: it %s; %s", name != NULL ? name : admin->name,
              name != NULL ? "take over" : "start an election", reason->fact, reason->remedy);
}

void fl__admin_campaign(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    const int result = fl_node_campaign(call->admin->node);
    (void)args, (void)arg_count;
    if (result == FL_OK)
        fl__reply_ok(&call->reply);
    else if (result == FL_EINVAL)
        fl__reply_error_format(&call->reply, "ERR %s leads already", call->admin->name);
    else if (result == FL_EREFUSED)
        refuse(call->admin, &call->reply, NULL);
    else
        fl__admin_call_fail(call, result, false);
}

static void transfer(struct fl__admin_call *call, const char *name)
{
    const struct fl__admin *admin = call->admin;
    struct fl__reply *reply = &call->reply;
    const int result = fl_node_transfer(admin->node, name);
    if (result == FL_OK)
        fl__reply_ok(reply);
    else if (result == FL_ENOTLEADER)
        fl__error_not_leader(reply, admin->node);
    else if (result == FL_EBUSY)
        fl__error(reply, FL__CODE_NOT_YET, "another member is about to take over; try again later");
    else if (result != FL_EINVAL && result != FL_EREFUSED)
        fl__admin_call_fail(call, result, false);
    else if (name == NULL)
        refuse_all(admin, reply);
    else if (strcmp(name, admin->name) == 0)
        fl__reply_error_format(reply, "ERR %s leads already", name);
    else
        refuse(admin, reply, name);
}

void fl__admin_transfer(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    char name[FL_NAME_MAX] = "";
    if (arg_count == 3 && args[2].size >= sizeof name) {
        fl__reply_error(&call->reply, "ERR invalid member name: it has at most 63 characters");
        return;
    }
    if (arg_count == 3)
        memcpy(name, args[2].data, args[2].size);
    transfer(call, arg_count == 3 ? name : NULL);
}

bool fl__admin_begin_drain(struct fl__admin_call *call)
{
    int result = fl_node_transfer(call->admin->node, NULL);
    if (result == FL_EREFUSED) {
        refuse_all(call->admin, &call->reply);
        return false;
    }
    if (result == FL_OK || result == FL_ENOTLEADER || result == FL_EBUSY)
        result = fl_node_drain(call->admin->node, true);
    if (result != FL_OK)
        fl__admin_call_fail(call, result, false);
    return result == FL_OK;
}

/* The server has its own, which also moves its clients. */
void fl__admin_drain(struct fl__admin_call *call, const struct fl__bytes *args, uint32_t arg_count)
{
    const bool ends = arg_count == 3 && fl__bytes_is(args[2], "undo");
    if (arg_count > 2 && !ends) {
        fl__reply_error(&call->reply, "ERR FAIRLEAD DRAIN takes no argument, or UNDO");
    } else if (ends ? fl_node_drain(call->admin->node, false) == FL_OK : fl__admin_begin_drain(call)) {
        fl__node_step_aside(call->admin->node, !ends);
        fl__reply_ok(&call->reply);
    } else if (ends) {
        fl__admin_call_fail(call, FL_ESTOPPED, false);
    }
}
