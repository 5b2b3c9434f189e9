/* joins.c - a member passes on the requests of nodes that want to join: see joins.h.
 *
 * Invariants:
 *   J1  The change has the name, the id and the address of the greeting, and is never forced. With TLS that
 *       name is the certificate's. So a node adds only itself, and replaces only a member of its own name.
 *   J2  A process has at most one open request here, and gets each outcome once. Its next probe is a new
 *       request. A later process of the node may have another address, so it gets no earlier outcome.
 *   J3  A member with a gate passes on only requests whose login the gate has admitted. */
#include "host/members/joins.h"

#include <fairlead/backup.h>

#include "host/common/application.h"
#include "host/common/module.h"
#include "host/node/host.h"

#include <stdlib.h>
#include <string.h>

struct request {
    struct fl_node *node;
    struct fl__hello question; /* Its incarnation is 0 if the place is free. */
    struct fl__join_answer answer;
    fl_time_us asked_at;
};

struct fl__joins {
    const struct fl__join_gate *gate; /* NULL: each node is admitted. */
    void *context;
    struct request requests[FL_MEMBERS_MAX];
};

int fl__joins_accept(struct fl_node *node, const struct fl__join_gate *gate, void *context)
{
    if (node->joins)
        return FL_OK;
    node->joins = calloc(1, sizeof *node->joins);
    if (!node->joins)
        return FL_ENOMEM;
    node->joins->gate = gate;
    node->joins->context = context;
    return FL_OK;
}

static void on_outcome(void *context, const struct fl_change_outcome *outcome)
{
    struct request *request = context;
    const struct fl__joins *joins = request->node->joins;
    request->answer =
        (struct fl__join_answer){.state = FL__JOIN_ENDED, .result = outcome->result, .why = outcome->why};
    memcpy(request->answer.member, outcome->member, sizeof request->answer.member);
    if (joins->gate)
        joins->gate->note(joins->context, &request->question, &request->answer);
    else if (outcome->result == FL_OK)
        fl__say(&request->node->log, FL_LOG_INFO,
                "passed on the request of %s to join, and the leader agreed", request->question.name);
}

static struct request *find_request(struct fl__joins *joins, const struct fl__hello *question)
{
    for (struct request *request = joins->requests; request < joins->requests + FL_MEMBERS_MAX; request++) {
        const struct fl__hello *asked = &request->question;
        if (asked->incarnation == question->incarnation && asked->boot == question->boot &&
            strcmp(asked->name, question->name) == 0)
            return request;
    }
    return NULL;
}

/* A free place, or that of the oldest outcome that no node has fetched. NULL: all requests are open. */
static struct request *find_place(struct fl__joins *joins)
{
    struct request *oldest = NULL;
    for (struct request *request = joins->requests; request < joins->requests + FL_MEMBERS_MAX; request++)
        if (request->answer.state != FL__JOIN_PENDING && (!oldest || request->asked_at < oldest->asked_at))
            oldest = request;
    return oldest;
}

static int begin(struct fl_node *node, const struct fl__hello *question)
{
    const struct fl_node_change change = {.what = question->only_adds ? FL_CHANGE_ADD : FL_CHANGE_REPLACE,
                                          .name = question->name,
                                          .address = question->address,
                                          .id = question->incarnation,
                                          .is_learner = question->joins_as_learner};
    struct request *request = find_place(node->joins);
    const int result = request ? fl_node_ask_change(node, &change, on_outcome, request) : FL_EFULL;
    if (result != FL_OK)
        return result;
    *request = (struct request){.node = node,
                                .question = *question,
                                .answer.state = FL__JOIN_PENDING,
                                .asked_at = fl__node_now(node)};
    return FL_OK;
}

/* J3. */
static struct fl__join_answer check_login(const struct fl__joins *joins, const struct fl__hello *question)
{
    if (!joins->gate)
        return (struct fl__join_answer){.state = FL__JOIN_ADMITTED};
    if (!question->login.is_shown)
        return (struct fl__join_answer){.state = FL__JOIN_IGNORED};
    const struct fl__join_answer answer = {.state = joins->gate->judge(joins->context, question)};
    if (answer.state == FL__JOIN_WRONG_PASSWORD || answer.state == FL__JOIN_FORBIDDEN)
        joins->gate->note(joins->context, question, &answer);
    return answer;
}

static struct fl__join_answer take_request(struct fl_node *node, const struct fl__hello *question)
{
    if (memcmp(question->cluster_id, node->identity.cluster_id, sizeof question->cluster_id) != 0 ||
        fl__application_differs(question->application, node->options.application))
        return (struct fl__join_answer){
            .state = FL__JOIN_ENDED, .result = FL_EREFUSED, .why = FL_CHANGE_CLUSTER};
    if (question->incarnation == 0) /* To the leader it would mean any node at the address. */
        return (struct fl__join_answer){.state = FL__JOIN_ENDED, .result = FL_EINVAL};
    struct request *request = find_request(node->joins, question);
    if (!request) {
        const struct fl__join_answer verdict = check_login(node->joins, question);
        if (verdict.state != FL__JOIN_ADMITTED)
            return verdict;
        const int result = begin(node, question);
        return (struct fl__join_answer){.state = result == FL_OK ? FL__JOIN_PENDING : FL__JOIN_ENDED,
                                        .result = result};
    }
    const struct fl__join_answer answer = request->answer;
    if (answer.state == FL__JOIN_ENDED)
        *request = (struct request){0};
    return answer;
}

void fl__joins_answer(struct fl_node *node, const struct fl__hello *question, struct fl__hello *answer)
{
    /* A joining node needs it to check the members' certificates, and a restored one to explain its wait. */
    if ((node->joins && question->is_unused) || question->is_newly_restored)
        fl_node_ancestry(node, &answer->ancestry);
    if (node->joins && question->asks_to_join)
        answer->join = take_request(node, question);
    else if (node->joins && question->login.is_shown)
        answer->join = check_login(node->joins, question);
}

const struct fl__module fl__joins_module = {
    .state_offset = offsetof(struct fl_node, joins),
};
