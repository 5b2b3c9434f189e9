/* port.h - the admin port of an embedded node, or of a process with many groups.
 *
 * The port speaks the Redis protocol, and passes each FAIRLEAD command to its owner. */
#ifndef FL_ADMIN_PORT_PORT_H
#define FL_ADMIN_PORT_PORT_H

#include "admin/commands/call.h"
#include "host/common/report.h"

struct fl__admin_port_options {
    struct fl_io *io; /* If it has identify(), each connection must show a certificate. */
    const char *address;
    struct fl__logger log;
    /* Whether a certificate with this id counts: FL_OK, FL_ECLUSTER, or FL_EBUSY if that is not known yet. */
    int (*check_cluster)(void *context, const uint8_t cluster_id[16]);
    /* Sets call->admin and runs the command, or replies. `who` describes the client. arg_count is at least
     * 2. */
    void (*run)(void *context, struct fl__admin_call *call, const char *who, const struct fl__bytes *args,
                uint32_t arg_count);
    void *context;
};

/* Listens, and writes the address to `listen`. Not inside callbacks. Errors, with a report: FL_EINVAL (the
 * address is not on loopback, and the engine does not demand certificates), FL_ENOMEM, and those of
 * fl_listen(). */
FL_MUST_USE int fl__admin_port_open(struct fl__admin_port **out, const struct fl__admin_port_options *options,
                                    char listen[FL_ADDRESS_MAX], struct fl_error_report *report);
/* These three allow NULL. A closed port may be destroyed once it is not busy. */
void fl__admin_port_close(struct fl__admin_port *port);
bool fl__admin_port_is_busy(const struct fl__admin_port *port);
void fl__admin_port_destroy(struct fl__admin_port *port);

/* For `run`: executes or forwards the command on call->admin. */
void fl__admin_port_run(struct fl__admin_call *call, const char *who, const struct fl__bytes *args,
                        uint32_t arg_count);

#endif
