/* join_gate.c - decides which nodes may join through this server: see join_gate.h. */
#include "server/admin/join_gate.h"

#include "admin/commands/commands.h"
#include "host/members/joins.h"
#include "server/connection/audit.h"
#include "server/connection/file_login.h"
#include "server/connection/login.h"
#include "server/state/server.h"

#include <stdio.h>

#define ARGS_MAX 7

/* The call of FAIRLEAD MEMBER that the request stands for. Returns the number of its arguments. */
static uint32_t make_call(const struct fl__hello *question, struct fl__bytes args[ARGS_MAX])
{
    uint32_t count = 0;
    args[count++] = fl__bytes_of("fairlead");
    args[count++] = fl__bytes_of("member");
    args[count++] = fl__bytes_of(question->only_adds ? "ADD" : "REPLACE");
    if (!question->only_adds)
        args[count++] = fl__bytes_of(question->name);
    args[count++] = fl__bytes_of(question->name);
    args[count++] = fl__bytes_of(question->address);
    if (question->joins_as_learner)
        args[count++] = fl__bytes_of("LEARNER");
    return count;
}

static enum fl__join_state judge(void *context, const struct fl__hello *question)
{
    const struct fl_server *server = context;
    const char *hash = question->login.hash;
    struct fl__bytes args[ARGS_MAX];
    struct fl_node_status status;
    if (question->is_certified)
        return FL__JOIN_ADMITTED;
    /* A node that still reads its log, or is far behind, may not know yet that there is a password. */
    fl_node_status(server->node, &status);
    if (server->options.node.is_witness || !status.ready || fl__users_are_changing(server))
        return FL__JOIN_UNCHECKED;
    if (hash[0] != '\0' && fl__file_login_is_awaited(server, hash))
        return FL__JOIN_UNCHECKED; /* The log is about to agree on it, as just after a restore. */
    if (!fl__login_admits_joiner(server, hash[0] != '\0' ? hash : NULL))
        return FL__JOIN_WRONG_PASSWORD;
    /* Without the right, the node may still open its directory, so that an operator can add it. */
    const uint32_t arg_count = make_call(question, args);
    const bool is_forbidden = question->asks_to_join && !fl__login_default_may(server, args, arg_count);
    return is_forbidden ? FL__JOIN_FORBIDDEN : FL__JOIN_ADMITTED;
}

static const char *why_of(const struct fl__join_answer *answer)
{
    if (answer->state != FL__JOIN_ENDED)
        return answer->state == FL__JOIN_FORBIDDEN ? "NOPERM" : "WRONGPASS";
    if (answer->why != FL_CHANGE_NOT_REFUSED)
        return fl__admin_refusal_word(answer->why);
    return answer->result == FL_OK ? "" : fl_error_text(answer->result);
}

static void note(void *context, const struct fl__hello *question, const struct fl__join_answer *answer)
{
    struct fl__bytes args[ARGS_MAX];
    char certificate[sizeof "member/" + FL_NAME_MAX];
    const uint32_t arg_count = make_call(question, args);
    const bool is_done = answer->state == FL__JOIN_ENDED && answer->result == FL_OK;
    const enum fl__audit_outcome outcome = is_done                         ? FL__AUDIT_DONE
                                           : answer->result == FL_EUNKNOWN ? FL__AUDIT_UNKNOWN
                                                                           : FL__AUDIT_REFUSED;
    (void)snprintf(certificate, sizeof certificate, "member/%s", question->name);
    fl__audit_join(context, question->is_certified ? certificate : NULL, args, arg_count, outcome,
                   why_of(answer));
}

int fl__join_gate_attach(struct fl_server *server)
{
    static const struct fl__join_gate gate = {.judge = judge, .note = note};
    return fl__joins_accept(server->node, &gate, server);
}
