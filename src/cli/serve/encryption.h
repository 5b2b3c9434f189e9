/* encryption.h - TLS for the ports of `serve`: which of the peer, Redis and web ports encrypt, and with which
 * keys.
 *
 * This module wraps the node's engine in TLS engines, and puts new keys to use when the files change. New
 * keys count for new connections; open ones go on. It reads the files with certificate_files.h, and judges
 * them with certificate_check.h. */
#ifndef FL_CLI_SERVE_ENCRYPTION_H
#define FL_CLI_SERVE_ENCRYPTION_H

#include <fairlead/io.h>

#include "tls/certificate_files.h"

struct fl__serve_log;
struct fl__settings;
struct fl_server;
struct fl_web;

/* All zero: nothing is encrypted. */
struct fl__encryption {
    struct fl__certificate_files member, clients_own; /* --tls-cert, and --tls-clients-cert. */
    char host[FL_ADDRESS_MAX];                        /* The host that clients are told. */
    bool clients_need_tls;
    struct fl_io *engine;          /* The engine without TLS. */
    struct fl_io *peers;           /* The engine for members; NULL: in clear. */
    struct fl_io *clients;         /* The engine for clients; NULL: in clear. */
    struct fl_tls_keys *authority; /* With which members are asked over their Redis ports; NULL: in clear. */
    struct fl_tls_keys *https;     /* Of the web port; NULL: it speaks http alone. */
    struct fl__serve_log *log;
    /* Either may be NULL, or point to NULL. */
    struct fl_web **web;       /* Gets new keys when the files change. */
    struct fl_server **server; /* Is told when the certificates expire. */
    uint64_t expires_s;        /* The earliest expiry in all chains, since 1970. */
};

/* Whether connections between members are always encrypted. */
bool fl__encryption_is_required(const struct fl__settings *settings);
/* Whether links to the web port begin with https, and whether it takes http too. */
bool fl__encryption_has_https(const struct fl__settings *settings);
bool fl__encryption_has_http(const struct fl__settings *settings);
/* Whether the files are given together; if not, says why. Not part of fl__serve_agrees(): `up` adds them. */
bool fl__encryption_agrees(const struct fl__settings *settings);
/* Loads the files, and unless the engine is NULL, encrypts with them. False: said why. */
bool fl__encryption_open(struct fl__encryption *encryption, const struct fl__settings *settings,
                         const char *name, struct fl_io *engine, struct fl__serve_log *log);
/* Once the server's node is open: tells the server how long the certificates are valid, and warns if the
 * member's certificate is for another cluster. */
void fl__encryption_attach(struct fl__encryption *encryption);
/* Loads the files again if they are others now, or if somebody has asked for that; warns before the
 * certificate expires. For a thread that may wait for the disk. */
void fl__encryption_look(struct fl__encryption *encryption, bool is_asked);
/* After all connections are closed, and nobody looks any more. */
void fl__encryption_close(struct fl__encryption *encryption);

#endif
