/* engine.h - what the files of the encrypting engine share; tls.h has their list.
 *
 * Whatever comes from below is a callback, so events may be told there at once. What a caller's own call
 * brings about is told in the next turn: a timer of the engine below that is due at once. Handshakes wait
 * for turns too, one in each: a thousand clients that connect together cost a third of a second, and
 * heartbeats go between. */
#ifndef FAIRLEAD_TLS_ENGINE_H
#define FAIRLEAD_TLS_ENGINE_H

#include "tls.h"

#include <openssl/ssl.h>

enum {
    FL__TLS_PLAIN_SIZE = 64 << 10, /* Bytes that are handed to an owner together. */
    FL__TLS_WINDOW = 256 << 10,    /* Bytes from below that a stream keeps while nobody wants them. */
    FL__TLS_SAID_MAX = 16,         /* Refusals that are remembered, to say each once in a while. */
};

struct fl_tls_keys {
    SSL_CTX *context;
    struct fl_io_identity identity;
    STACK_OF(X509) * chain; /* The own certificate and its issuers, as far as the files have them; or NULL. */
    bool has_authority;     /* A file of CAs was loaded. */
    bool trusts_system;
};

/* -- bytes.c */

struct fl__tls_bytes {
    uint8_t *data;
    size_t begin, end, capacity; /* What is between the first two is there. */
};

/* False: there is no memory. */
bool fl__tls_bytes_put(struct fl__tls_bytes *bytes, const void *data, size_t size);
size_t fl__tls_bytes_take(struct fl__tls_bytes *bytes, void *out, size_t size);
/* Nothing is in it any more; a large buffer is given back. */
void fl__tls_bytes_empty(struct fl__tls_bytes *bytes);
void fl__tls_bytes_release(struct fl__tls_bytes *bytes);
/* What a BIO does whose data is a stream: it reads `in`, and fills `out`. NULL: there is no memory. */
BIO_METHOD *fl__tls_bytes_method(void);
/* One that reads and writes by these. */
BIO_METHOD *fl__tls_bytes_door(int (*read)(BIO *door, char *out, int size),
                               int (*write)(BIO *door, const char *data, int size));

struct tls;

enum fl__tls_stage {
    FL__TLS_UNDECIDED, /* Encrypted or not: the first byte will say it. */
    FL__TLS_GREETING,  /* The handshake. */
    FL__TLS_OPEN,
    FL__TLS_REFUSED, /* The other side is told why, and is to hang up. */
    FL__TLS_BROKEN,
};

/* A send of the owner's. */
struct fl__tls_send {
    struct fl__tls_send *next;
    struct fl_io_op *op;
    uint32_t count, at; /* Buffers, and how many of them are encrypted, */
    size_t offset;      /* with so much of the next one. */
    struct fl_io_buffer buffers[];
};

struct fl_io_stream {
    char *dialled_address; /* From malloc. NULL: the stream was accepted. */
    struct tls *tls;
    struct fl_io_stream *below;
    SSL *ssl; /* NULL: it speaks in clear, or that is not decided. */
    enum fl__tls_stage stage;
    bool is_dialled;
    struct fl_io_identity identity;
    bool is_identified;

    struct fl_io_stream_events events;
    uint64_t credit;
    bool is_started;
    bool is_telling; /* on_data is being called. */
    bool is_ended;   /* The owner was told of the end, or of an error. */

    struct fl__tls_bytes in; /* From below. */
    uint64_t owed;           /* Credit to be given back there. */
    bool is_read;            /* All of `in`, and its last record brought bytes for the owner. */
    bool in_is_ended;
    int in_error; /* FL_OK: none. */

    struct fl__tls_bytes out[2]; /* One half is being sent, the other one fills. */
    uint8_t filling;
    bool is_sending;
    struct fl_io_op send;
    struct fl__tls_send *first, *last, *next; /* The first that is not all encrypted. */
    bool is_mute;                             /* What is sent fails. */

    struct fl_io_op *shutdown_op, *close_op; /* The owner's; NULL. */
    struct fl_io_op shutdown, close;
    bool is_shut, said_end, is_shutting, is_closing, is_closed;

    bool is_due; /* In the list of the next turn. */
    struct fl_io_stream *due_next;
    bool is_limited; /* In the list of those that have a deadline. */
    fl_time_us until;
    struct fl_io_stream *limited_next, *limited_before;
};

/* A connect under way. */
struct fl__tls_dial {
    struct tls *tls;
    struct fl_io_op op, *caller;
    struct fl__tls_dial *next;
    char *address; /* From malloc. The stream takes it over. */
};

struct tls {
    struct fl_io io; /* First: an fl_io is an engine. */
    struct fl_io *below;
    struct fl_tls_keys *keys;
    struct fl_tls_keys *shown; /* fl__tls_show(); or NULL. */
    struct fl_tls_options options;
    enum fl__tls_fault dial_fault; /* Of the last handshake that this side began, and that failed. */
    BIO_METHOD *method;
    uint32_t stream_count, listener_count;
    struct fl__tls_dial *dials;
    struct fl_io_op *done_first, *done_last; /* Complete, and to be told. */
    struct fl_io_stream *due_first, *due_last;
    struct fl_io_op turn;
    bool turn_is_set;
    bool is_inside; /* A callback from below. */
    struct fl_io_stream *limited_first, *limited_last;
    struct fl_io_op alarm; /* For the first of them, or one before it. */
    bool alarm_is_set;
    struct {
        uint64_t hash;
        fl_time_us at;
    } said[FL__TLS_SAID_MAX];
    uint32_t said_next;
    uint8_t plain[FL__TLS_PLAIN_SIZE];
};

/* -- keys.c */
/* False: the certificate names no member and no client of a cluster. */
bool fl__tls_identify(const X509 *certificate, struct fl_io_identity *out);
/* The same of an authority. */
bool fl__tls_signs_for(const X509 *certificate, uint8_t cluster_id[16]);

/* -- chain.c */
uint64_t fl__tls_expiry_of(const X509 *certificate); /* Seconds since 1970. */
/* The leaf, its issuer, and so on, as far as they are among the candidates. The caller frees the list and its
 * certificates. NULL: there is no memory. */
STACK_OF(X509) * fl__tls_chain_build(X509 *leaf, const STACK_OF(X509) * candidates);
/* Whether one of these is an intermediate CA whose issuer is not among them. */
bool fl__tls_chain_lacks_root(const STACK_OF(X509) * authorities);
bool fl__tls_is_for_host(X509 *certificate, const char *host); /* A DNS name or an IP address. */

/* -- choice.c */
/* After the authority is loaded. False: there is no memory. */
bool fl__tls_choice_prepare(SSL_CTX *context);
/* For SSL_set_cert_cb() of a server, with its struct tls. */
int fl__tls_choose(SSL *ssl, void *engine);

/* -- tickets.c */

/* From now on the context resumes no session after one of its certificates has expired. */
void fl__tls_tickets_limit(SSL_CTX *context);

/* -- look.c */
/* Why a file has no certificate, or no key, that can be used. NULL: it seems to have one. */
const char *fl__tls_look(const char *path, bool is_key);

/* -- words.c */
/* Why the last call of OpenSSL failed. With FL__TLS_NO_FAULT, the text is NULL. */
struct fl__tls_failure fl__tls_why(const SSL *ssl);
bool fl__tls_is_unknown_issuer(long verdict); /* Of an X509_V code. */

/* -- stream.c */
/* From now on the stream below is its. NULL: there is no memory. */
struct fl_io_stream *fl__tls_stream_create(struct tls *tls, struct fl_io_stream *below, bool is_dialled);
/* What is there to do in a turn. */
void fl__tls_stream_advance(struct fl_io_stream *stream);
/* Its time for the handshake is over. */
void fl__tls_stream_late(struct fl_io_stream *stream);
void fl__tls_stream_start(struct fl_io *io, struct fl_io_stream *stream,
                          const struct fl_io_stream_events *events, uint64_t credit);
void fl__tls_stream_add_credit(struct fl_io *io, struct fl_io_stream *stream, uint64_t bytes);
void fl__tls_stream_send(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream,
                         const struct fl_io_buffer *buffers, uint32_t count);
void fl__tls_stream_shutdown(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream);
void fl__tls_stream_close(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream);

/* -- engine.c */
/* The operation is complete, and is told so at the end of the callback from below, or in the next turn. */
void fl__tls_complete(struct tls *tls, struct fl_io_op *op, int64_t result);
/* Each callback from below begins and ends with these. */
void fl__tls_enter(struct tls *tls);
void fl__tls_tell(struct tls *tls);
/* fl__tls_stream_advance() is called in one of the next turns. */
void fl__tls_due(struct fl_io_stream *stream);
void fl__tls_not_due(struct fl_io_stream *stream);
/* From now on it has so much time, unless fl__tls_unlimit() comes first. */
void fl__tls_limit(struct fl_io_stream *stream);
void fl__tls_unlimit(struct fl_io_stream *stream);
/* A line about the other end; the same one not again for a minute. */
void fl__tls_say(struct fl_io_stream *stream, const char *why);

#endif
