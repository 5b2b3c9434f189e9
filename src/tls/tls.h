/* tls.h - encrypted streams, over those of any engine: what the program uses beyond fairlead/tls.h.
 *
 * An engine of this kind stands on another one, and has streams only: files are NULL. Whoever uses it need
 * not know: bytes go in and come out as they do below, and `identify` says who is at the other end. Nothing
 * here waits, and there is no thread: what OpenSSL wants to send and has received lies in memory.
 *
 *   keys.c    a certificate with its key, and the authority that signs others'
 *   chain.c   the chain above a certificate, and facts about it
 *   choice.c  which of two certificates the Redis port shows
 *   user_name.c which ACL user a client certificate names
 *   tickets.c until when a session may be resumed
 *   look.c    what is wrong with a file
 *   words.c   why a handshake failed, in words for both sides
 *   bytes.c   bytes between OpenSSL and the engine below
 *   stream.c  a stream
 *   line.c       an encrypted connection without an engine
 *   make.c       makes certificates
 *   engine.c        the engine: connecting, listening, turns, deadlines */
#ifndef FAIRLEAD_TLS_TLS_H
#define FAIRLEAD_TLS_TLS_H

#include <fairlead/tls.h>

#define FL__TLS_PROBLEM_SIZE 512

/* Why a handshake failed, as far as the remedies differ. */
enum fl__tls_fault {
    FL__TLS_NO_FAULT, /* The other side only closed the connection. */
    FL__TLS_OTHER_FAULT,
    FL__TLS_NOT_SPOKEN,
    /* The certificate of the other side: */
    FL__TLS_EXPIRED,
    FL__TLS_CA_EXPIRED,
    FL__TLS_NOT_YET_VALID,
    FL__TLS_OTHER_CA,
    FL__TLS_OTHER_NAME,
    FL__TLS_BAD_CERTIFICATE,
    /* The other side refuses the certificate of this side, or wants one: */
    FL__TLS_OWN_EXPIRED,
    FL__TLS_OWN_OTHER_CA,
    FL__TLS_OWN_REFUSED,
    FL__TLS_OWN_MISSING,
};

struct fl__tls_failure {
    enum fl__tls_fault fault;
    const char *text; /* Static. It calls the other side "it". */
};

#define FL__TLS_LABEL_SIZE 192
#define FL__TLS_HOSTS_MAX 100
#define FL__TLS_SYSTEM "system" /* As the authority: the system's trust store, unless a file has this name. */

bool fl__tls_is_system(const char *authority); /* NULL is allowed. */

/* Servers may also have a certificate from the system's trust store. Only for keys that dial, before their
 * first use. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__tls_keys_trust_system(struct fl_tls_keys *keys);
/* Whether the authority, or one of several, has signed the own certificate; not whether it is valid now. */
bool fl__tls_keys_fit(const struct fl_tls_keys *keys);

/* What is known about the own certificate and the chain above it. All zero: there is no certificate. */
struct fl__tls_facts {
    struct fl_io_identity identity;
    uint64_t begins_s, expires_s; /* The period in which the whole chain is valid, since 1970. */
    /* The certificates that set these limits: "the certificate FILE" if it is a member's, "the certificate
     * for clients FILE", "the root CA "NAME" in FILE". */
    char beginning[FL__TLS_LABEL_SIZE], expiring[FL__TLS_LABEL_SIZE];
    bool is_expiring_ca; /* `expiring` is a CA above the own certificate. */
    /* The period outside of which every client rejects the chain. Clients may not need all of a chain that is
     * not trusted here, such as a cross-signature at its end. Then this is the period of the leaf. */
    uint64_t usable_begins_s, usable_expires_s;
    char usable_expiring[FL__TLS_LABEL_SIZE];
    /* Why the chain does not allow serverAuth, or clientAuth. Empty: it does. */
    char not_for_servers[FL__TLS_PROBLEM_SIZE], not_for_clients[FL__TLS_PROBLEM_SIZE];
    bool is_trusted;    /* Apart from its dates. */
    const char *defect; /* Why it is not trusted; static. NULL: it is, or its CA is unknown. */
    uint64_t root_hash; /* Of the name of the topmost issuer. */
    bool is_for_host;
    uint64_t host_hashes[FL__TLS_HOSTS_MAX]; /* Of its DNS names and IP addresses. */
    uint32_t host_count;
};

/* `files` are those that the keys were loaded from. `host` may be NULL. With `asks_system` the system's trust
 * store counts besides the authority, and the call waits for the disk. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__tls_keys_inspect(const struct fl_tls_keys *keys, const struct fl_tls_files *files,
                                     const char *host, bool asks_system, struct fl__tls_facts *out);

/* From now on clients are shown the certificate of these keys, which become the engine's. The other keys
 * still verify clients, and their certificate is shown to members: see choice.c. */
void fl__tls_show(struct fl_io *io, struct fl_tls_keys *keys);
/* During on_dial_rejected(): the fault that its text describes. */
enum fl__tls_fault fl__tls_dial_fault(struct fl_io *io);

/* ------------------------------------------------------------------------------------------------- line.c */

/* An encrypted connection over a socket that does not block. The keys may be shared by threads, and must stay
 * until it is closed; the socket stays the caller's. NULL: there is no memory. */
struct fl__tls_line;
struct fl__tls_line *fl__tls_line_open(const struct fl_tls_keys *keys, int socket);
/* The same for whoever has connected to this side, and need not say who it is. */
struct fl__tls_line *fl__tls_line_accept(const struct fl_tls_keys *keys, int socket);
/* Whoever was dialled may also be a server whose certificate is for this name or address, which is copied;
 * else it must be a member of a cluster. With the system's trust store only the name counts. False: there is
 * no memory. */
bool fl__tls_line_expect(struct fl__tls_line *line, const char *name);
/* The handshake alone: FL_OK: it is done; FL_EBUSY, FL_ECLOSED: as below. */
FL_MUST_USE int fl__tls_line_greet(struct fl__tls_line *line);
void fl__tls_line_close(struct fl__tls_line *line); /* NULL is allowed. */
/* How many bytes; FL_EBUSY: none yet; FL_ECLOSED: never, and there is a problem, whose text is static. */
int64_t fl__tls_line_send(struct fl__tls_line *line, const void *data, size_t size);
int64_t fl__tls_line_receive(struct fl__tls_line *line, void *out, size_t size);
struct fl__tls_failure fl__tls_line_problem(const struct fl__tls_line *line);
/* After FL_EBUSY: the socket must become readable, whatever is to be done. Else what is to be done says
 * it. */
bool fl__tls_line_wants_read(const struct fl__tls_line *line);
/* Bytes that have come from the socket and were not received: it does not become readable for them. */
size_t fl__tls_line_held(const struct fl__tls_line *line);
bool fl__tls_line_is_there(struct fl__tls_line *line); /* As far as is known here. */

/* ------------------------------------------------------------------------------------------------- make.c */

/* A certificate and its key. */
struct fl__tls_pair;

struct fl__tls_life {
    uint64_t begin_s, end_s; /* Since 1970. */
};

struct fl__tls_subject {
    bool is_member; /* Else a client, */
    bool is_user;   /* which has the rights of the ACL user of this name. */
    const char *name;
    const uint8_t *cluster_id; /* 16 bytes. */
    const char *const *hosts;  /* Names and addresses by which clients reach it, without ports. */
    uint32_t host_count;
};

/* NULL: there is no memory, or the system gives no random numbers; or a name is too long, or is none. */
struct fl__tls_pair *fl__tls_make_authority(const uint8_t cluster_id[16], const struct fl__tls_life *life);
struct fl__tls_pair *fl__tls_make(const struct fl__tls_pair *authority, const struct fl__tls_subject *subject,
                                  const struct fl__tls_life *life);
/* Whether the authority has signed its certificate. */
FL_MUST_USE bool fl__tls_pair_signed(const struct fl__tls_pair *authority, const struct fl__tls_pair *pair);
/* Whether it is the certificate of this member, or client. */
FL_MUST_USE bool fl__tls_pair_is_of(const struct fl__tls_pair *pair, bool is_member, const char *name);
FL_MUST_USE bool fl__tls_pair_is_of_user(const struct fl__tls_pair *pair, const char *name);
/* A new certificate for the key and the owner of an old one: the key's file stays as it is. Without hosts,
 * the old ones stay. NULL: as above, or the old one names no owner. */
struct fl__tls_pair *fl__tls_renew(const struct fl__tls_pair *authority, const struct fl__tls_pair *old,
                                   const char *const *hosts, uint32_t host_count,
                                   const struct fl__tls_life *life);
/* As two new PEM files, or none; only their owner can read the key. FL_EIO: `problem` says why. */
FL_MUST_USE int fl__tls_pair_write(const struct fl__tls_pair *pair, const char *certificate, const char *key,
                                   char problem[FL__TLS_PROBLEM_SIZE]);
/* The certificate takes the place of the one in this file, at once: whoever reads sees the old one or the new
 * one. FL_EIO: the old one is still there. */
FL_MUST_USE int fl__tls_pair_replace(const struct fl__tls_pair *pair, const char *certificate,
                                     char problem[FL__TLS_PROBLEM_SIZE]);
/* Without the name of a key: only the certificate. */
FL_MUST_USE int fl__tls_pair_read(struct fl__tls_pair **out, const char *certificate, const char *key,
                                  char problem[FL__TLS_PROBLEM_SIZE]);
/* Whether its certificate may sign others. */
FL_MUST_USE bool fl__tls_pair_is_authority(const struct fl__tls_pair *pair);
/* For which cluster an authority was made. False: it does not say. */
FL_MUST_USE bool fl__tls_pair_cluster(const struct fl__tls_pair *authority, uint8_t cluster_id[16]);
void fl__tls_pair_release(struct fl__tls_pair *pair); /* NULL is allowed. */

#endif
