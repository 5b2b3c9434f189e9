/* request.h - sends one command to one member of a survey. */
#ifndef FL_CLI_QUERY_REQUEST_H
#define FL_CLI_QUERY_REQUEST_H

#include "client/client.h"

struct fl__view;

/* The codes of a node's refusals by which commands decide: src/server/state/errors.h. */
enum {
    FL__REPLY_NOT_LEADER = 3021,
    FL__REPLY_NOT_VOTER = 3022,
    FL__REPLY_NOT_YET = 3025,
};

/* Directs the ask to this member. At an address that may be a load balancer's, no other node gets it. */
void fl__request_address(struct fl__ask *ask, const struct fl__view *view);
/* Sends ask->words to the member, and waits for the reply. True if there is one, and it is no
 * error. Otherwise ask->problem says why. In both cases the caller releases the ask. */
bool fl__request(const struct fl__asker *asker, const struct fl__view *view, struct fl__ask *ask);
/* After a request has failed: the node may have executed it, or may still do so. */
bool fl__request_is_unknown(const struct fl__ask *ask);
/* After a request has failed: it may succeed after the next survey. */
bool fl__request_may_pass(const struct fl__ask *ask);

#endif
