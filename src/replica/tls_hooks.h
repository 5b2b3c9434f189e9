/* tls_hooks.h - how a replica reaches libfairlead-tls, on which libfairlead must not depend. */
#ifndef FL_REPLICA_TLS_HOOKS_H
#define FL_REPLICA_TLS_HOOKS_H

#include <fairlead/replica.h>

struct fl__replica_tls {
    /* Makes the encrypting engine, and gives the cluster id of the certificate. */
    int (*create)(struct fl_io **out, struct fl_io *below, const struct fl_replica_options *options,
                  void (*on_refused)(void *context, const char *line), void *context, uint8_t cluster_id[16],
                  struct fl_error_report *report);
    void (*destroy)(struct fl_io *io);
};

#endif
