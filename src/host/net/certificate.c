/* certificate.c - authenticates a peer's greeting by its TLS certificate.
 *
 * The engine has verified the certificate, and that the peer holds its key. The greeting must agree with the
 * certificate before any of its fields is used. So no node can act under another member's name. Clients and
 * members of other clusters are refused too, even if the same CA has signed their certificates.
 *
 * The certificate of an ancestor (ancestry.c) is valid. A node of that ancestor is still refused, because its
 * greeting names the old cluster.
 *
 * Without TLS there is nothing to check. */
#include "host/net/certificate.h"

#include "host/net/channel.h"
#include "host/net/transport.h"

#include <string.h>

enum fl__refusal fl__certificate_check(struct fl__transport *transport, const struct fl__channel *channel,
                                       const struct fl__hello *hello)
{
    const struct fl_io_vtable *io = transport->io->vtable;
    struct fl_io_identity shown;
    if (!io->identify || !io->identify(transport->io, channel->stream, &shown))
        return FL__REFUSED_NOT;
    if (!shown.is_member)
        return FL__REFUSED_NO_MEMBERS_CERTIFICATE;
    if (!transport->events->accepts_cluster(transport->context, shown.cluster_id))
        return FL__REFUSED_CLUSTERS_CERTIFICATE;
    return strcmp(shown.name, hello->name) == 0 ? FL__REFUSED_NOT : FL__REFUSED_OTHERS_CERTIFICATE;
}

bool fl__certificate_is_of_member(const struct fl__transport *transport, const struct fl__channel *channel)
{
    const struct fl_io_vtable *io = transport->io->vtable;
    struct fl_io_identity shown;
    return io->identify && io->identify(transport->io, channel->stream, &shown) && shown.is_member;
}

bool fl__certificate_is_required(const struct fl__transport *transport)
{
    const struct fl_io_vtable *io = transport->io->vtable;
    return io->requires_certificates && io->requires_certificates(transport->io);
}
