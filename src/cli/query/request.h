/* request.h - sends one command to one member of a survey: directly, or through the member's relay. */
#ifndef FL_CLI_QUERY_REQUEST_H
#define FL_CLI_QUERY_REQUEST_H

#include "client/client.h"

struct fl__survey;
struct fl__view;

/* The codes of a node's refusals by which commands decide: src/server/state/errors.h. */
enum {
    FL__REPLY_NOT_LEADER = 3021,
    FL__REPLY_NOT_VOTER = 3022,
    FL__REPLY_NOT_YET = 3025,
    FL__REPLY_NOT_FORWARDED = 3027,
};

/* Directs the ask to this member. At an address that may be a load balancer's, no other node gets it. A
 * relay forwards only subcommands of FAIRLEAD. */
void fl__request_address(struct fl__ask *ask, const struct fl__view *view);
/* Directs the ask to this member through that relay, which answers itself. */
void fl__request_address_through(struct fl__ask *ask, const struct fl__view *view,
                                 const struct fl__view *relay);
/* Whether both asks are directed to the same member in the same way. */
bool fl__request_has_same_way(const struct fl__ask *one, const struct fl__ask *other);
/* Whether the member does not answer at its own address, and the cause allows a relay. A refused login and a
 * failed TLS handshake do not. */
bool fl__request_needs_relay(const struct fl__view *view);
/* Whether `relay` is a member that answers itself, and hears from the member of `view`. */
bool fl__request_can_relay(const struct fl__survey *survey, const struct fl__view *relay,
                           const struct fl__view *view);
/* Whether the member answers through a relay, and its own address has only cost time. */
bool fl__request_is_address_silent(const struct fl__view *view);
/* Sends ask->words to the member, and waits for the reply. True if there is one, and it is no
 * error. Otherwise ask->problem says why. In both cases the caller releases the ask. */
bool fl__request(const struct fl__asker *asker, const struct fl__view *view, struct fl__ask *ask);
/* After a request has failed: the node may have executed it, or may still do so. */
bool fl__request_is_unknown(const struct fl__ask *ask);
/* After a request has failed: its relay was gone or has not passed it on, so nothing was done. */
bool fl__request_was_not_forwarded(const struct fl__ask *ask);
/* After a request has failed: it may succeed after the next survey. */
bool fl__request_may_pass(const struct fl__ask *ask);

#endif
