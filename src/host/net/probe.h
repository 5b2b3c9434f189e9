/* probe.h - asks which node listens at an address, and hangs up.
 *
 * A leader does this before it adds a member or changes an address. A probe has its own connection, so it
 * does not disturb the one to a member. The caller polls `is_answered`, and must end each probe that it has
 * begun. */
#ifndef FL_HOST_NET_PROBE_H
#define FL_HOST_NET_PROBE_H

#include <fairlead/node.h>

#include "host/net/frame.h"

struct fl__channel;
struct fl__transport;

#define FL__PROBES_MAX 4

struct fl__probe {
    bool is_used; /* Until fl__probe_end(). */
    bool is_due;  /* The transport is to dial. */
    bool is_connecting, has_connected;
    bool allows_lookup; /* See fl__probe_allow_lookup(). */
    /* The caller may set these four at once: see members/joins.h. */
    bool asks_to_join, joins_as_learner, only_adds;
    struct fl__join_login login;
    struct fl__transport *transport;
    struct fl_io_op connect;
    struct fl__channel *channel;
    fl_time_us until;
    char address[FL_ADDRESS_MAX];
    char name[FL_NAME_MAX]; /* The member that is expected there. */
    bool is_answered;
    int result; /* FL_OK: `hello` is the answer. FL_EREFUSED: see `why`. Otherwise the connection's error. */
    enum fl__refusal why; /* With FL_EREFUSED. */
    struct fl__hello hello;
};

/* NULL: too many at once. */
struct fl__probe *fl__probe_begin(struct fl__transport *transport, const char *address, const char *name);
/* Gives a probe that has just begun more time, if its address has a host name: a lookup may take seconds. */
void fl__probe_allow_lookup(struct fl__probe *probe);
void fl__probe_end(struct fl__probe *probe); /* Answered or not. */
/* The transport and the greeting report the outcome through these three. */
void fl__probe_answered(struct fl__probe *probe, const struct fl__hello *hello);
void fl__probe_refused(struct fl__probe *probe, enum fl__refusal why);
void fl__probe_failed(struct fl__probe *probe, int error);

#endif
