/* choice.c - which of its two certificates the Redis port shows.
 *
 * Clients get the certificate that is meant for them, which may be a public one. Members and the `fairlead`
 * commands dial addresses that it may not name, and trust only the cluster's CA. They get the member's
 * certificate if their ClientHello has both of these:
 *
 *     extension 0xFF4C           empty, from the range for private use: "I accept a member's certificate"
 *     certificate_authorities    (RFC 8446, 4.2.4) the name of a CA in the chain of the member's certificate
 *
 * The choice grants nothing: both certificates are public, and the other side still verifies what it gets.
 * Other servers and earlier releases ignore both extensions. */
#include "engine.h"

enum {
    ACCEPTS_MEMBERS = 0xFF4C,
    NAMES_MAX = 32, /* A larger file is a bundle of public CAs, whose names would bloat the ClientHello. */
};

static int on_extension(SSL *ssl, unsigned type, unsigned message, const unsigned char *data, size_t size,
                        X509 *certificate, size_t depth,
                        int *alert, /* NOLINT(readability-non-const-parameter) */
                        void *context)
{
    (void)type, (void)message, (void)data, (void)size, (void)certificate, (void)depth, (void)alert;
    (void)context;
    return SSL_set_app_data(ssl, ssl); /* Any pointer but NULL marks the connection. */
}

bool fl__tls_choice_prepare(SSL_CTX *context)
{
    const STACK_OF(X509_NAME) *names = SSL_CTX_get_client_CA_list(context);
    if (sk_X509_NAME_num(names) > 0 && sk_X509_NAME_num(names) <= NAMES_MAX)
        SSL_CTX_set0_CA_list(context, SSL_dup_CA_list(names));
    return SSL_CTX_add_custom_ext(context, ACCEPTS_MEMBERS, SSL_EXT_CLIENT_HELLO, NULL, NULL, NULL,
                                  on_extension, NULL) == 1;
}

static bool accepts_member(SSL *ssl, const struct fl_tls_keys *member)
{
    const STACK_OF(X509_NAME) *names = SSL_get0_peer_CA_list(ssl);
    if (!SSL_get_app_data(ssl) || !member->identity.is_member)
        return false;
    for (int depth = 0; depth < sk_X509_num(member->chain); depth++) {
        const X509_NAME *issuer = X509_get_issuer_name(sk_X509_value(member->chain, depth));
        for (int k = 0; k < sk_X509_NAME_num(names); k++)
            if (X509_NAME_cmp(sk_X509_NAME_value(names, k), issuer) == 0)
                return true;
    }
    return false;
}

int fl__tls_choose(SSL *ssl, void *engine)
{
    const struct tls *tls = engine;
    STACK_OF(X509) *sent = NULL;
    if (!tls->shown || accepts_member(ssl, tls->keys))
        return 1;
    SSL_CTX *shown = tls->shown->context;
    (void)SSL_CTX_get0_chain_certs(shown, &sent);
    SSL_certs_clear(ssl);
    return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(shown), SSL_CTX_get0_privatekey(shown), sent,
                                1);
}
