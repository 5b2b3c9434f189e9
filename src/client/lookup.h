/* lookup.h - resolves a host name without blocking, so that a name server that hangs costs only a time-out.
 *
 * getaddrinfo() cannot be interrupted. A detached thread calls it, and sends the result through a socket
 * pair. A caller that stops waiting closes its end, and the thread ends when the resolver gives up. */
#ifndef FL_CLIENT_LOOKUP_H
#define FL_CLIENT_LOOKUP_H

#include <fairlead/io.h>

#include <netinet/in.h>

#define FL__LOOKUP_MAX 8

struct fl__lookup {
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    /* The result. IPv4 comes first: for "localhost", nodes listen on 127.0.0.1 and not on ::1. */
    int error; /* Of getaddrinfo(). */
    unsigned count;
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } found[FL__LOOKUP_MAX];
};

/* Fills in the result if the host is a numeric address. False: it is a name. */
bool fl__lookup_numeric(struct fl__lookup *lookup);
/* Returns a socket that becomes readable when the result is there, and that the caller closes; or -1, with
 * errno. */
int fl__lookup_start(const struct fl__lookup *lookup);
/* False: the result is not there yet. */
bool fl__lookup_finish(int socket, struct fl__lookup *out);

#endif
