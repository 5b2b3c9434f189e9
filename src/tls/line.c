/* line.c - an encrypted connection over a socket, for whoever has a poll() of its own and no engine.
 *
 * Nothing here waits. The handshake happens by itself while the first bytes are sent or awaited. Whoever is
 * dialled must show the certificate of a member: which machine it runs on does not matter, so no host name
 * does. Another server may be expected, by the name that its certificate is for. */
#include "engine.h"
#include "user_name.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

struct fl__tls_line {
    SSL *ssl;
    BIO_METHOD *method;
    int socket;
    bool is_dialled;
    bool is_known;   /* Who is at the other end. */
    bool wants_read; /* Before any bytes can leave some must come. */
    bool trusts_system;
    char *name; /* Of another server that may be there; NULL: only a member may. */
    struct fl__tls_failure problem;
};

/* --------------------------------------------------------------------------------------------------- door */

static int door_read(BIO *door, char *out, int size)
{
    const struct fl__tls_line *line = BIO_get_data(door);
    BIO_clear_retry_flags(door);
    ssize_t count = recv(line->socket, out, (size_t)size, 0);
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_read(door);
    return (int)count;
}

static int door_write(BIO *door, const char *data, int size)
{
    const struct fl__tls_line *line = BIO_get_data(door);
    BIO_clear_retry_flags(door);
    ssize_t count = send(line->socket, data, (size_t)size, MSG_NOSIGNAL);
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_write(door);
    return (int)count;
}

static bool open_door(struct fl__tls_line *line)
{
    line->method = fl__tls_bytes_door(door_read, door_write);
    BIO *door = line->method ? BIO_new(line->method) : NULL;
    if (!door)
        return false;
    BIO_set_data(door, line);
    SSL_set_bio(line->ssl, door, door);
    return true;
}

/* --------------------------------------------------------------------------------------------------- line */

static struct fl__tls_line *make_line(const struct fl_tls_keys *keys, int socket, bool is_dialled)
{
    struct fl__tls_line *line = calloc(1, sizeof *line);
    if (!line)
        return NULL;
    line->socket = socket;
    line->is_dialled = is_dialled;
    line->trusts_system = keys->trusts_system;
    line->ssl = SSL_new(keys->context);
    if (!line->ssl || !open_door(line)) {
        fl__tls_line_close(line);
        return NULL;
    }
    SSL_set_verify(line->ssl, is_dialled ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    if (is_dialled)
        SSL_set_connect_state(line->ssl);
    else
        SSL_set_accept_state(line->ssl);
    SSL_set_mode(line->ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    return line;
}

struct fl__tls_line *fl__tls_line_open(const struct fl_tls_keys *keys, int socket)
{
    return make_line(keys, socket, true);
}

struct fl__tls_line *fl__tls_line_accept(const struct fl_tls_keys *keys, int socket)
{
    return make_line(keys, socket, false);
}

static bool is_address(const char *name)
{
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(name);
    ASN1_OCTET_STRING_free(address);
    ERR_clear_error();
    return address != NULL;
}

bool fl__tls_line_expect(struct fl__tls_line *line, const char *name)
{
    free(line->name);
    line->name = strdup(name);
    return line->name && (is_address(name) || SSL_set_tlsext_host_name(line->ssl, line->name) == 1);
}

void fl__tls_line_close(struct fl__tls_line *line)
{
    if (!line)
        return;
    if (line->is_known)
        (void)SSL_shutdown(line->ssl);
    ERR_clear_error();
    SSL_free(line->ssl);
    BIO_meth_free(line->method);
    free(line->name);
    free(line);
}

/* What the last call came to: FL_EBUSY, later; FL_ECLOSED, never. */
static int judge(struct fl__tls_line *line, int result)
{
    int error = SSL_get_error(line->ssl, result);
    line->wants_read = error == SSL_ERROR_WANT_READ;
    if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
        return FL_EBUSY;
    line->problem = error == SSL_ERROR_SSL ? fl__tls_why(line->ssl) : (struct fl__tls_failure){0};
    if (line->problem.fault == FL__TLS_NO_FAULT)
        line->problem.text = "it closed the connection";
    ERR_clear_error();
    return FL_ECLOSED;
}

/* A member needs no host name, unless any public CA could have signed its certificate. The certificate of a
 * cluster's client never stands for a server. */
static bool is_expected(const struct fl__tls_line *line, X509 *certificate)
{
    struct fl_io_identity identity;
    struct fl_io_user user;
    if (fl__tls_identify(certificate, &identity) && !(identity.is_member && line->trusts_system))
        return identity.is_member;
    if (fl__tls_user_name(certificate, &user) && !user.is_common_name)
        return false;
    return line->name && fl__tls_is_for_host(certificate, line->name);
}

/* Where this side has dialled, a member must be at the other end, or who was expected. */
int fl__tls_line_greet(struct fl__tls_line *line)
{
    if (line->is_known)
        return FL_OK;
    ERR_clear_error();
    int result = SSL_do_handshake(line->ssl);
    if (result != 1)
        return judge(line, result);
    X509 *certificate = SSL_get0_peer_certificate(line->ssl);
    line->is_known = !line->is_dialled;
    if (line->is_known)
        return FL_OK;
    if (!certificate || !is_expected(line, certificate)) {
        line->problem =
            line->name
                ? (struct fl__tls_failure){FL__TLS_OTHER_NAME, "its certificate is for another name"}
                : (struct fl__tls_failure){FL__TLS_BAD_CERTIFICATE,
                                           "its certificate is not that of a member of a Fairlead cluster"};
        return FL_ECLOSED;
    }
    line->is_known = true;
    return FL_OK;
}

int64_t fl__tls_line_send(struct fl__tls_line *line, const void *data, size_t size)
{
    size_t sent;
    int result = fl__tls_line_greet(line);
    if (result != FL_OK)
        return result;
    ERR_clear_error();
    return SSL_write_ex(line->ssl, data, size, &sent) == 1 ? (int64_t)sent : judge(line, 0);
}

static int64_t receive(struct fl__tls_line *line, void *out, size_t size)
{
    size_t received;
    int result = fl__tls_line_greet(line);
    if (result != FL_OK)
        return result;
    ERR_clear_error();
    return SSL_read_ex(line->ssl, out, size, &received) == 1 ? (int64_t)received : judge(line, 0);
}

int64_t fl__tls_line_receive(struct fl__tls_line *line, void *out, size_t size)
{
    int64_t result = receive(line, out, size);
    line->wants_read = false; /* That was for receiving; sending may go on. */
    return result;
}

size_t fl__tls_line_held(const struct fl__tls_line *line)
{
    return (size_t)SSL_pending(line->ssl);
}

bool fl__tls_line_is_there(struct fl__tls_line *line)
{
    char byte;
    size_t seen;
    ERR_clear_error();
    bool is_there = SSL_peek_ex(line->ssl, &byte, 1, &seen) == 1 || judge(line, 0) == FL_EBUSY;
    line->wants_read = false;
    return is_there;
}

bool fl__tls_line_wants_read(const struct fl__tls_line *line)
{
    return line->wants_read;
}

struct fl__tls_failure fl__tls_line_problem(const struct fl__tls_line *line)
{
    return line->problem;
}
