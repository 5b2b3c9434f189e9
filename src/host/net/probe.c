/* probe.c - asks which node listens at an address, and hangs up.
 *
 * A leader probes before it adds a member, and before it changes a member's address. A probe is a greeting
 * with the flag `is_question`, and the answer is a greeting too. Neither affects a connection that the two
 * nodes already have.
 *
 * The transport does the dialling, because it owns all connections. */
#include "host/net/probe.h"

#include "host/net/channel.h"
#include "host/net/transport.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_MAX_US ((fl_time_us)2000000)
#define LOOKUP_MAX_US ((fl_time_us)30000000)

struct fl__probe *fl__probe_begin(struct fl__transport *transport, const char *address, const char *name)
{
    if (!transport->probes)
        transport->probes = calloc(FL__PROBES_MAX, sizeof *transport->probes);
    for (uint32_t k = 0; transport->probes && k < FL__PROBES_MAX; k++) {
        struct fl__probe *probe = &transport->probes[k];
        if (probe->is_used || probe->is_connecting)
            continue;
        *probe = (struct fl__probe){.is_used = true,
                                    .is_due = true,
                                    .transport = transport,
                                    .until = transport->io->vtable->now(transport->io) + ANSWER_MAX_US};
        (void)snprintf(probe->address, sizeof probe->address, "%s", address);
        (void)snprintf(probe->name, sizeof probe->name, "%s", name);
        return probe;
    }
    return NULL;
}

void fl__probe_allow_lookup(struct fl__probe *probe)
{
    probe->allows_lookup = fl__address_has_name(probe->address);
    if (probe->allows_lookup)
        probe->until += LOOKUP_MAX_US;
}

static void hang_up(struct fl__probe *probe)
{
    struct fl__channel *channel = probe->channel;
    probe->channel = NULL;
    probe->is_due = false;
    if (probe->is_connecting)
        probe->transport->io->vtable->cancel(probe->transport->io, &probe->connect);
    if (!channel)
        return;
    channel->probe = NULL;
    fl__channel_close(channel);
}

void fl__probe_end(struct fl__probe *probe)
{
    hang_up(probe);
    probe->is_used = false;
}

static void answer(struct fl__probe *probe, int result)
{
    if (!probe->is_answered)
        probe->result = result;
    probe->is_answered = true;
    hang_up(probe);
}

void fl__probe_answered(struct fl__probe *probe, const struct fl__hello *hello)
{
    probe->hello = *hello;
    answer(probe, FL_OK);
}

void fl__probe_refused(struct fl__probe *probe, enum fl__refusal why)
{
    probe->why = why;
    answer(probe, FL_EREFUSED);
}

void fl__probe_failed(struct fl__probe *probe, int error)
{
    answer(probe, error);
}
