/* request.c - sends one command to one member: see request.h. */
#include "cli/query/request.h"

#include "cli/query/survey.h"

#include <stdio.h>
#include <string.h>

void fl__request_address(struct fl__ask *ask, const struct fl__view *view)
{
    const bool is_relayed = fl__view_is_relayed(view);
    const bool is_indirect = view->answers && strcmp(view->address, view->announced) != 0;
    memcpy(ask->address, is_relayed ? view->relay.address : view->address, sizeof ask->address);
    snprintf(ask->node_id, sizeof ask->node_id, "%s",
             is_relayed    ? view->relay.id
             : is_indirect ? view->id
                           : "");
    snprintf(ask->member, sizeof ask->member, "%s", is_relayed ? view->id : "");
}

void fl__request_address_through(struct fl__ask *ask, const struct fl__view *view,
                                 const struct fl__view *relay)
{
    fl__request_address(ask, relay);
    memcpy(ask->member, view->name, sizeof ask->member);
}

bool fl__request_has_same_way(const struct fl__ask *one, const struct fl__ask *other)
{
    return strcmp(one->address, other->address) == 0 && strcmp(one->node_id, other->node_id) == 0 &&
           strcmp(one->member, other->member) == 0;
}

bool fl__request_needs_relay(const struct fl__view *view)
{
    const enum fl__cause cause = view->problem.cause;
    const bool refuses = cause == FL__CAUSE_TLS || cause == FL__CAUSE_TOO_OLD ||
                         (fl__problem_is_reply(&view->problem) && cause != FL__CAUSE_MAXCLIENTS);
    return (!view->answers || fl__view_is_relayed(view)) && view->name[0] != '\0' && !refuses;
}

bool fl__request_can_relay(const struct fl__survey *survey, const struct fl__view *relay,
                           const struct fl__view *view)
{
    const uint32_t hears = relay->vitals.reaches & ~relay->vitals.silent;
    return relay->answers && !fl__view_is_relayed(relay) && (hears >> (view - survey->views) & 1) &&
           !fl__survey_is_gone(survey, relay);
}

bool fl__request_is_address_silent(const struct fl__view *view)
{
    return fl__view_is_relayed(view) &&
           (view->problem.cause == FL__CAUSE_SILENT || view->problem.cause == FL__CAUSE_NAME);
}

bool fl__request(const struct fl__asker *asker, const struct fl__view *view, struct fl__ask *ask)
{
    fl__request_address(ask, view);
    fl__ask_all(asker, ask, 1);
    return ask->answered && ask->problem.cause == FL__CAUSE_NONE;
}

bool fl__request_is_unknown(const struct fl__ask *ask)
{
    return (ask->is_sent && !ask->answered) || ask->problem.cause == FL__CAUSE_OUTCOME_UNKNOWN;
}

bool fl__request_was_not_forwarded(const struct fl__ask *ask)
{
    return ask->member[0] != '\0' && (ask->problem.code == FL__REPLY_NOT_FORWARDED ||
                                      (!ask->is_sent && fl__problem_may_pass(&ask->problem)));
}

bool fl__request_may_pass(const struct fl__ask *ask)
{
    return fl__problem_may_pass(&ask->problem) || ask->problem.code == FL__REPLY_NOT_LEADER ||
           ask->problem.code == FL__REPLY_NOT_YET;
}
