/* tls_faults.h - what is wrong with the node's certificate files and with its TLS handshakes.
 *
 * The program that owns the TLS engine reports these faults. The server only keeps them for FAIRLEAD STATUS,
 * so that `doctor` can name them. */
#ifndef FL_SERVER_STATE_TLS_FAULTS_H
#define FL_SERVER_STATE_TLS_FAULTS_H

#include <fairlead/node.h>

/* A plain value. */
struct fl__tls_faults {
    char in_use[768], on_disk[768]; /* As given to fl_server_set_certificate_faults(). */
    struct fl__failed_handshake {
        char address[FL_ADDRESS_MAX], reason[192];
        bool is_expiry;
        fl_time_us at;
    } handshakes[FL_MEMBERS_MAX];
};

/* Forgets the handshakes that failed too long ago. A node dials a missing member about once a second. */
void fl__tls_faults_expire(struct fl__tls_faults *faults, fl_time_us now);
/* The last failed handshake with this peer address; NULL: none has failed lately. */
const struct fl__failed_handshake *fl__tls_faults_handshake(const struct fl__tls_faults *faults,
                                                            const char *address);

#endif
