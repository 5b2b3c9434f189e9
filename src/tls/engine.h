/* engine.h - what the files of the TLS engine share; tls.h lists them. The *owner* is the user of a stream.
 *
 * The owner's callbacks never run inside the owner's own calls. Events that come from the engine below are
 * delivered at once. Events that an owner's call causes are delivered in the next *turn*: the callback of a
 * timer that expires immediately. Handshakes also run in turns, so that heartbeats run in between. */
#ifndef FAIRLEAD_TLS_ENGINE_H
#define FAIRLEAD_TLS_ENGINE_H

#include "gate.h"
#include "tls.h"

#include <openssl/ssl.h>

enum {
    FL__TLS_PLAIN_SIZE = 64 << 10, /* The most plaintext that one callback delivers. */
    FL__TLS_WINDOW = 256 << 10,    /* The most input that a stream buffers while its owner does not read. */
    FL__TLS_SAID_MAX = 16,         /* Recent refusals that are remembered, to limit repeated log lines. */
};

struct fl_tls_keys {
    SSL_CTX *context;
    struct fl_io_identity identity;
    STACK_OF(X509) * chain; /* The own certificate and its issuers, as far as the files have them; or NULL. */
    uint64_t expires_s;     /* Of the own certificate, if there is one. */
    bool has_authority;     /* A file of CAs was loaded. */
    bool trusts_system;
    bool is_taken; /* By an engine. */
};

/* -- bytes.c */

struct fl__tls_bytes {
    uint8_t *data;
    size_t begin, end, capacity; /* The contents are data[begin, end). */
};

/* False: there is no memory. */
bool fl__tls_bytes_put(struct fl__tls_bytes *bytes, const void *data, size_t size);
size_t fl__tls_bytes_take(struct fl__tls_bytes *bytes, void *out, size_t size);
/* Discards the contents, and frees the buffer if it is large. */
void fl__tls_bytes_empty(struct fl__tls_bytes *bytes);
void fl__tls_bytes_release(struct fl__tls_bytes *bytes);
/* The method of a BIO whose data is a stream: it reads from `in`, and writes to `out`. NULL: no memory. */
BIO_METHOD *fl__tls_bytes_method(void);
/* A BIO method with these two callbacks. */
BIO_METHOD *fl__tls_bio_method(int (*read)(BIO *bio, char *out, int size),
                               int (*write)(BIO *bio, const char *data, int size));

struct tls;

enum fl__tls_stage {
    FL__TLS_UNDECIDED, /* TLS is optional, and the first byte has not arrived. */
    FL__TLS_HANDSHAKE,
    FL__TLS_OPEN,
    FL__TLS_REFUSED, /* The handshake or a record failed; the peer is sent an alert, and should close. */
    FL__TLS_BROKEN,
};

/* Streams that wait for a turn, oldest first. */
struct fl__tls_queue {
    struct fl_io_stream *first, *last;
};

/* A send operation of the owner. */
struct fl__tls_send {
    struct fl__tls_send *next;
    struct fl_io_op *op;
    uint32_t count, at; /* The number of buffers, and how many of them are encrypted. */
    size_t offset;      /* The encrypted bytes of buffers[at]. */
    struct fl_io_buffer buffers[];
};

struct fl_io_stream {
    char *dialled_address; /* From malloc. NULL: the stream was accepted. */
    struct tls *tls;
    struct fl_io_stream *below;
    SSL *ssl; /* NULL: the stream is plaintext, or still undecided. */
    enum fl__tls_stage stage;
    bool is_dialled;
    uint8_t first_byte;   /* Of its input; 0 until then. */
    uint16_t listen_port; /* That accepted it, if the engine listens on several; otherwise 0. */
    struct fl_io_identity identity;
    bool is_identified;

    struct fl_io_stream_events events;
    uint64_t credit;
    bool is_started;
    bool is_telling; /* on_data is being called. */
    bool is_ended;   /* The owner has been notified of the end, or of an error. */

    struct fl__tls_bytes in; /* Input from the engine below. */
    uint64_t owed;           /* Credit to return to the engine below. */
    bool is_read;            /* OpenSSL has consumed all of `in`, and the last record had application data. */
    bool in_is_ended;
    int in_error; /* FL_OK: none. */

    struct fl__tls_bytes out[2]; /* One buffer is being sent while the other fills. */
    uint8_t filling;
    bool is_sending;
    struct fl_io_op send;
    struct fl__tls_send *first, *last, *next; /* `next` is the first that is not fully encrypted. */
    bool is_mute;                             /* All further sends fail. */

    struct fl_io_op *shutdown_op, *close_op; /* The owner's operations, or NULL. */
    struct fl_io_op shutdown, close;
    bool is_shut, said_end, is_shutting, is_closing, is_closed;

    struct fl__tls_queue *queue; /* In which it waits for a turn; or NULL. */
    struct fl_io_stream *due_next, *due_before;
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
    struct fl_io io; /* The first member, so that an fl_io pointer converts to this struct. */
    struct fl_io *below;
    struct fl_tls_keys *keys;
    struct fl_tls_keys *shown;   /* fl__tls_show(); or NULL. */
    struct fl__tls_watch *watch; /* fl_tls_watch(); or NULL. */
    struct fl_tls_options options;
    enum fl__tls_fault dial_fault; /* Of the last handshake that this side began, and that failed. */
    BIO_METHOD *method;
    uint32_t stream_count, listener_count;
    struct fl__tls_dial *dials;
    struct fl_io_op *done_first, *done_last; /* Completed operations whose callbacks have not run. */
    struct fl__tls_queue hellos, due; /* Streams with a ClientHello to answer; those with other work. */
    uint32_t hello_count, overtake_count;
    fl_time_us turn_set_at;
    struct fl_io_op turn;
    bool turn_is_set;
    bool is_inside; /* A callback of the engine below is running. */
    struct fl_io_stream *limited_first, *limited_last;
    struct fl_io_op alarm; /* Set for the earliest deadline, or before it. */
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
/* The cluster for which a CA was created. False: its certificate names none. */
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

/* -- pem_errors.c */
/* Why a file has no usable certificate, or no usable key. NULL: no reason was found. */
const char *fl__tls_pem_error(const char *path, bool is_key);

/* -- handshake_errors.c */
/* Why the last call of OpenSSL failed. With FL__TLS_NO_FAULT, the text is NULL. */
struct fl__tls_failure fl__tls_last_failure(const SSL *ssl);
bool fl__tls_is_unknown_issuer(long verdict); /* Of an X509_V code. */

/* -- stream.c */
/* Takes ownership of the stream below. NULL: there is no memory. */
struct fl_io_stream *fl__tls_stream_create(struct tls *tls, struct fl_io_stream *below, bool is_dialled);
/* Does the stream's pending work, in a turn. */
void fl__tls_stream_advance(struct fl_io_stream *stream);
/* Whether the next step of its handshake answers a ClientHello. */
bool fl__tls_stream_awaits_hello(const struct fl_io_stream *stream);
/* Whether the peer has closed the connection before its ClientHello was answered. */
bool fl__tls_stream_is_abandoned(const struct fl_io_stream *stream);
/* The stream's deadline has passed. */
void fl__tls_stream_late(struct fl_io_stream *stream);
void fl__tls_stream_start(struct fl_io *io, struct fl_io_stream *stream,
                          const struct fl_io_stream_events *events, uint64_t credit);
void fl__tls_stream_add_credit(struct fl_io *io, struct fl_io_stream *stream, uint64_t bytes);
void fl__tls_stream_send(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream,
                         const struct fl_io_buffer *buffers, uint32_t count);
void fl__tls_stream_shutdown(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream);
void fl__tls_stream_close(struct fl_io *io, struct fl_io_op *op, struct fl_io_stream *stream);

/* -- turns.c */
void fl__tls_set_turn(struct tls *tls);
/* Schedules fl__tls_stream_advance() for one of the next turns; the second function cancels that. */
void fl__tls_due(struct fl_io_stream *stream);
void fl__tls_not_due(struct fl_io_stream *stream);

/* -- watch.c */
const char *fl__tls_watch_refusal(struct fl_io *io);
void fl__tls_watch_end(struct fl__tls_watch *watch); /* NULL is allowed. */

/* -- engine.c */
/* For a public function, which a program may call with another engine by mistake. */
struct tls *fl__tls_checked(struct fl_io *io);
/* Completes the operation. Its callback runs in fl__tls_leave(), or in the next turn. */
void fl__tls_complete(struct tls *tls, struct fl_io_op *op, int64_t result);
/* Each callback from the engine below begins with the first of these, and ends with the second. */
void fl__tls_enter(struct tls *tls);
void fl__tls_leave(struct tls *tls);
/* Sets the stream's deadline to the handshake time-out from now; fl__tls_unlimit() clears it. */
void fl__tls_limit(struct fl_io_stream *stream);
void fl__tls_unlimit(struct fl_io_stream *stream);
/* Reports a refused connection to on_refused(), at most once a minute for the same host and reason. */
void fl__tls_log_refusal(struct fl_io_stream *stream, const char *why);

#endif
