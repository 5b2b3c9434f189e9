/* certificate.h - checks a peer's greeting against its TLS certificate.
 *
 * With TLS, the name and the cluster in a greeting must be those of the certificate. So no member can act
 * under another one's name, and neither clients nor members of other clusters get in. */
#ifndef FL_HOST_NET_CERTIFICATE_H
#define FL_HOST_NET_CERTIFICATE_H

#include "host/net/frame.h"

struct fl__channel;
struct fl__transport;

/* FL__REFUSED_NOT if the greeting may be believed. */
enum fl__refusal fl__certificate_check(struct fl__transport *transport, const struct fl__channel *channel,
                                       const struct fl__hello *hello);
/* Whether the other end has shown the certificate of a member, of whatever cluster. */
bool fl__certificate_is_of_member(const struct fl__transport *transport, const struct fl__channel *channel);
/* Whether both ends show certificates on every connection of this transport. */
bool fl__certificate_is_required(const struct fl__transport *transport);

#endif
