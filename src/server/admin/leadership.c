/* leadership.c - the commands that change the leader.
 *
 *   CAMPAIGN          +OK if this node starts an election now
 *   TRANSFER [name]   +OK if this node begins to transfer its leadership to that member, or to any
 *
 * A refusal names the one reason that holds. Its code tells a program whether to wait, or what to repair. */
#include "server/admin/leadership.h"

#include "server/connection/client.h"
#include "server/state/server.h"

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
    [FL_INELIGIBLE_VERSION] = {FL__CODE_MEMBER_UNFIT, "runs an older version", "upgrade it first"},
    [FL_INELIGIBLE_DRAINED] = {FL__CODE_MEMBER_DRAINED, "accepts no clients", "if it is drained, undo that"},
    [FL_INELIGIBLE_DISK_FULL] = {FL__CODE_MEMBER_UNFIT, "has a full disk", "free space on it"},
    [FL_INELIGIBLE_DISK_SLOW] = {FL__CODE_NOT_YET, "waits for its disk", "try again later"},
    [FL_INELIGIBLE_DAMAGED] = {FL__CODE_MEMBER_UNFIT, "is damaged", "choose another voter"},
    [FL_INELIGIBLE_LOST] = {FL__CODE_NOT_YET, "lacks entries that its disk has lost",
                            "try again when it has caught up with a leader"},
    [FL_INELIGIBLE_BEHIND] = {FL__CODE_NOT_YET, "is still catching up", "try again later"},
    [FL_INELIGIBLE_PROMISED] = {FL__CODE_NOT_YET, "has promised not to, for the lease of a leader",
                                "to replace a leader that works, send it FAIRLEAD TRANSFER"},
};

/* After a refusal. `name` is NULL for this node. */
static const struct reason *find_reason(struct fl_server *server, const char *name)
{
    const enum fl_eligibility eligibility = fl_node_eligibility(server->node, name);
    return &reasons[eligibility == FL_ELIGIBLE ? FL_INELIGIBLE_BEHIND : eligibility];
}

void fl__leadership_refuse_all(struct fl_server *server, struct fl__reply *reply)
{
    struct fl_node_status status;
    enum fl__code code = FL__CODE_NO_SUBSTITUTE;
    char facts[384] = "";
    fl_node_status(server->node, &status);
    for (uint32_t k = 0; k < status.peer_count; k++) {
        const char *name = status.peers[k].member.name;
        const size_t used = strlen(facts);
        if (status.peers[k].self)
            continue;
        const struct reason *reason = find_reason(server, name);
        code = reason->code == FL__CODE_NOT_YET ? FL__CODE_NOT_YET : code;
        (void)snprintf(facts + used, sizeof facts - used, "%s%s %s", used > 0 ? ", " : "", name,
                       reason->fact);
    }
    fl__error(reply, code, "%s leads, and no other member can take over now: %s", server->settings.name,
              facts[0] != '\0' ? facts : "it is the only member");
}

static void refuse(struct fl_server *server, struct fl__reply *reply, const char *name)
{
    const struct reason *reason = find_reason(server, name);
    fl__error(reply, reason->code, "%s cannot %s: it %s; %s", name != NULL ? name : server->settings.name,
              name != NULL ? "take over" : "start an election", reason->fact, reason->remedy);
}

void fl__local_fairlead_campaign(struct fl__client *client, struct fl__reply *reply,
                                 const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl_server *server = client->server;
    (void)args;
    (void)arg_count;
    if (client->in_exec) {
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD CAMPAIGN cannot be part of a transaction");
        return;
    }
    const int result = server->stopping ? FL_ESTOPPED : fl_node_campaign(server->node);
    if (result == FL_OK)
        fl__reply_ok(reply);
    else if (result == FL_EINVAL)
        fl__reply_error_format(reply, "ERR %s leads already", server->settings.name);
    else if (result == FL_EREFUSED)
        refuse(server, reply, NULL);
    else
        fl__error_outcome(reply, server, result, false);
}

static void transfer(struct fl_server *server, struct fl__reply *reply, const char *name)
{
    const int result = server->stopping ? FL_ESTOPPED : fl_node_transfer(server->node, name);
    if (result == FL_OK)
        fl__reply_ok(reply);
    else if (result == FL_ENOTLEADER)
        fl__error_not_leader(reply, server);
    else if (result == FL_EBUSY)
        fl__error(reply, FL__CODE_NOT_YET, "another member is about to take over; try again later");
    else if (result != FL_EINVAL && result != FL_EREFUSED)
        fl__error_outcome(reply, server, result, false);
    else if (name == NULL)
        fl__leadership_refuse_all(server, reply);
    else if (strcmp(name, server->settings.name) == 0)
        fl__reply_error_format(reply, "ERR %s leads already", name);
    else
        refuse(server, reply, name);
}

void fl__local_fairlead_transfer(struct fl__client *client, struct fl__reply *reply,
                                 const struct fl__bytes *args, uint32_t arg_count)
{
    char name[FL_NAME_MAX] = "";
    if (arg_count > 3 || (arg_count == 3 && args[2].size >= sizeof name)) {
        fl__command_complain_count(&fl__commands, args, reply);
        return;
    }
    if (client->in_exec) {
        fl__error(reply, FL__CODE_NOT_IN_TRANSACTION, "FAIRLEAD TRANSFER cannot be part of a transaction");
        return;
    }
    if (arg_count == 3)
        memcpy(name, args[2].data, args[2].size);
    transfer(client->server, reply, arg_count == 3 ? name : NULL);
}
