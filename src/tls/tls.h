/* tls.h - the TLS functions that the program uses beyond fairlead/tls.h.
 *
 * The TLS engine wraps another engine (io.h), the *engine below*, and encrypts its streams. It has no file
 * operations. Its streams behave like those below, and `identify` returns the identity in the peer's
 * certificate. The engine never blocks and has no thread: OpenSSL reads and writes only memory buffers. In
 * this layer, *authority* means certificate authority (CA).
 *
 *   gate.c              keeps threads out of OpenSSL during fork(), and after its cleanup
 *   keys.c              loads a certificate, its key and the trusted CAs
 *   chain.c             the chain above a certificate, and facts about it
 *   choice.c            which of two certificates the Redis port shows
 *   user_name.c         which ACL user a client certificate names
 *   tickets.c           until when a session may be resumed
 *   pem_errors.c        explains why a certificate or key file cannot be used
 *   handshake_errors.c  explains why a handshake failed
 *   bytes.c             the buffers between OpenSSL and the engine below
 *   stream.c            one encrypted stream
 *   socket.c            TLS on a non-blocking socket, without an engine
 *   issue.c             creates a CA, and issues and renews certificates
 *   turns.c             which stream is advanced next
 *   engine.c            the engine: connecting, listening, deadlines
 *   certificate_*.c     whether a node may use its certificate files; reloading them
 *   watch.c             an engine that reloads its files */
#ifndef FAIRLEAD_TLS_TLS_H
#define FAIRLEAD_TLS_TLS_H

#include <fairlead/tls.h>

#define FL__TLS_PROBLEM_SIZE 512

/* Why a handshake failed. Causes with the same remedy share a value. */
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

/* Also trusts servers whose certificate chains to the system's trust store. Only for keys of outgoing
 * connections, before their first use. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__tls_keys_trust_system(struct fl_tls_keys *keys);
/* Whether the own certificate chains to one of the loaded CAs. Validity dates are ignored. */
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
/* Whether this stream of a TLS engine is in its handshake, whose time the engine limits. */
bool fl__tls_is_in_handshake(const struct fl_io_stream *stream);
/* During on_dial_rejected(): the fault that its text describes. */
enum fl__tls_fault fl__tls_dial_fault(struct fl_io *io);

/* ----------------------------------------------------------------------------------------------- socket.c */

/* A TLS connection on a non-blocking socket; fl__tls_socket_open() makes the client side. Threads may share
 * the keys, which must outlive the connection. The caller still owns the socket. NULL: there is no memory. */
struct fl__tls_socket;
struct fl__tls_socket *fl__tls_socket_open(const struct fl_tls_keys *keys, int socket);
/* The server side. It asks for no client certificate. */
struct fl__tls_socket *fl__tls_socket_accept(const struct fl_tls_keys *keys, int socket);
/* By default, the server must have a member's certificate. This also accepts a certificate for the given host
 * name or address, which is copied. With the system's trust store, only the name counts. False: there is no
 * memory. */
bool fl__tls_socket_expect(struct fl__tls_socket *connection, const char *name);
/* Advances the handshake. FL_OK: it is complete. FL_EBUSY, FL_ECLOSED: as below. */
FL_MUST_USE int fl__tls_socket_handshake(struct fl__tls_socket *connection);
void fl__tls_socket_close(struct fl__tls_socket *connection); /* NULL is allowed. */
/* These return the number of bytes transferred. FL_EBUSY: try again later. FL_ECLOSED: the connection has
 * ended, and fl__tls_socket_problem() has the reason. */
int64_t fl__tls_socket_send(struct fl__tls_socket *connection, const void *data, size_t size);
int64_t fl__tls_socket_receive(struct fl__tls_socket *connection, void *out, size_t size);
struct fl__tls_failure fl__tls_socket_problem(const struct fl__tls_socket *connection);
/* After FL_EBUSY. True: poll for input, even in order to send. False: poll in the direction of the operation,
 * or for output during the handshake. */
bool fl__tls_socket_wants_read(const struct fl__tls_socket *connection);
/* The number of decrypted bytes that OpenSSL has buffered. poll() does not report them. */
size_t fl__tls_socket_pending(const struct fl__tls_socket *connection);
bool fl__tls_socket_is_open(
    struct fl__tls_socket *connection); /* False: the connection is known to have ended. */

/* ------------------------------------------------------------------------------------------------ issue.c */

/* A certificate and its key. */
struct fl__tls_pair;

struct fl__tls_life {
    uint64_t begin_s, end_s; /* Since 1970. */
};

struct fl__tls_subject {
    bool is_member; /* False: a client. */
    bool is_user;   /* A client with the permissions of the ACL user `name`. */
    const char *name;
    const uint8_t *cluster_id; /* 16 bytes. */
    const char *const *hosts;  /* Names and addresses by which clients reach it, without ports. */
    uint32_t host_count;
};

/* NULL: there is no memory or no randomness, or a name is too long or invalid. */
struct fl__tls_pair *fl__tls_make_authority(const uint8_t cluster_id[16], const struct fl__tls_life *life);
struct fl__tls_pair *fl__tls_make(const struct fl__tls_pair *authority, const struct fl__tls_subject *subject,
                                  const struct fl__tls_life *life);
/* Whether the authority has signed the pair's certificate. */
FL_MUST_USE bool fl__tls_pair_signed(const struct fl__tls_pair *authority, const struct fl__tls_pair *pair);
/* Whether the certificate names this member, or this client. */
FL_MUST_USE bool fl__tls_pair_is_of(const struct fl__tls_pair *pair, bool is_member, const char *name);
FL_MUST_USE bool fl__tls_pair_is_of_user(const struct fl__tls_pair *pair, const char *name);
/* Issues a new certificate for the key and the subject of an old one, so the key file stays valid. With
 * host_count 0, the old hosts are kept. NULL: as above, or hosts are given and the old certificate names no
 * member or client. */
struct fl__tls_pair *fl__tls_renew(const struct fl__tls_pair *authority, const struct fl__tls_pair *old,
                                   const char *const *hosts, uint32_t host_count,
                                   const struct fl__tls_life *life);
/* Writes two new PEM files, or neither. Only its owner can read the key file. FL_EIO: see `problem`. */
FL_MUST_USE int fl__tls_pair_write(const struct fl__tls_pair *pair, const char *certificate, const char *key,
                                   char problem[FL__TLS_PROBLEM_SIZE]);
/* Replaces the certificate file atomically. FL_EIO: the old file is unchanged. */
FL_MUST_USE int fl__tls_pair_replace(const struct fl__tls_pair *pair, const char *certificate,
                                     char problem[FL__TLS_PROBLEM_SIZE]);
/* If `key` is NULL, reads only the certificate. */
FL_MUST_USE int fl__tls_pair_read(struct fl__tls_pair **out, const char *certificate, const char *key,
                                  char problem[FL__TLS_PROBLEM_SIZE]);
/* Whether the certificate is a CA's. */
FL_MUST_USE bool fl__tls_pair_is_authority(const struct fl__tls_pair *pair);
/* The cluster for which a CA was created. False: its certificate names none. */
FL_MUST_USE bool fl__tls_pair_cluster(const struct fl__tls_pair *authority, uint8_t cluster_id[16]);
void fl__tls_pair_release(struct fl__tls_pair *pair); /* NULL is allowed. */

#endif
