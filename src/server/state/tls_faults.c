/* tls_faults.c - see tls_faults.h. */
#include "server/state/tls_faults.h"

#include "server/state/server.h"

#include <stdio.h>
#include <string.h>

#define KEEP_US ((fl_time_us)5000000)

void fl_server_set_certificate_faults(struct fl_server *server, const char *in_use, const char *on_disk)
{
    snprintf(server->tls_faults.in_use, sizeof server->tls_faults.in_use, "%s", in_use);
    snprintf(server->tls_faults.on_disk, sizeof server->tls_faults.on_disk, "%s", on_disk);
}

/* The entry of this address, or else the oldest one. */
static struct fl__failed_handshake *choose_entry(struct fl__tls_faults *faults, const char *address)
{
    struct fl__failed_handshake *oldest = &faults->handshakes[0];
    for (uint32_t k = 0; k < FL_MEMBERS_MAX; k++) {
        struct fl__failed_handshake *entry = &faults->handshakes[k];
        if (strcmp(entry->address, address) == 0)
            return entry;
        oldest = entry->at < oldest->at ? entry : oldest;
    }
    return oldest;
}

void fl_server_handshake_failed(struct fl_server *server, const char *address, const char *reason,
                                bool is_expiry)
{
    struct fl__failed_handshake *entry = choose_entry(&server->tls_faults, address);
    snprintf(entry->address, sizeof entry->address, "%s", address);
    snprintf(entry->reason, sizeof entry->reason, "%s", reason);
    entry->is_expiry = is_expiry;
    entry->at = server->now;
}

void fl__tls_faults_expire(struct fl__tls_faults *faults, fl_time_us now)
{
    for (uint32_t k = 0; k < FL_MEMBERS_MAX; k++)
        if (faults->handshakes[k].at + KEEP_US < now)
            faults->handshakes[k].reason[0] = '\0';
}

const struct fl__failed_handshake *fl__tls_faults_handshake(const struct fl__tls_faults *faults,
                                                            const char *address)
{
    for (uint32_t k = 0; k < FL_MEMBERS_MAX; k++)
        if (faults->handshakes[k].reason[0] != '\0' && strcmp(faults->handshakes[k].address, address) == 0)
            return &faults->handshakes[k];
    return NULL;
}
