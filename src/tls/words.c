/* words.c - why a handshake failed, in words for both sides.
 *
 * The side that refuses knows the reason; the other one gets an alert, a number that stands for one. A
 * client's handshake is over before the server has looked at its certificate, so the alert may come with the
 * first bytes. */
#include "engine.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>

struct words {
    int number;
    const char *text;
};

#define OTHER_AUTHORITY                                                                                      \
    "another certificate authority has signed its certificate, or an intermediate CA is missing; compare "   \
    "the CA files of both sides"

/* What is wrong with its certificate. */
static const struct words verdicts[] = {
    {X509_V_ERR_CERT_HAS_EXPIRED, "its certificate has expired; give it a new one"},
    {X509_V_ERR_CERT_NOT_YET_VALID,
     "its certificate is not valid yet; compare the clocks of the two machines"},
    {X509_V_ERR_CERT_SIGNATURE_FAILURE,
     "its certificate names the certificate authority, but was not signed with that CA's key"},
};

/* What went wrong otherwise; alerts are what the other side says. */
static const struct words reasons[] = {
    {SSL_R_TLSV1_ALERT_UNKNOWN_CA,
     "it reports that another certificate authority has signed the certificate of this side; let "
     "one CA sign the certificates of both"},
    {SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED,
     "it reports that the certificate of this side has expired or is not valid yet; give this side a new one, or "
     "compare the clocks of the two machines"},
    {SSL_R_SSLV3_ALERT_BAD_CERTIFICATE, "it reports that the certificate of this side is not valid"},
    {SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN, "it reports that the certificate of this side is not acceptable"},
    {SSL_R_TLSV1_ALERT_DECRYPT_ERROR,
     "it reports that the key and the certificate of this side, or its CA's signature, do not fit together"},
    {SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED, "it wants a certificate, and this side has shown none"},
    {SSL_R_TLSV1_ALERT_PROTOCOL_VERSION, "the two sides have no version of TLS in common"},
    {SSL_R_UNSUPPORTED_PROTOCOL, "the two sides have no version of TLS in common"},
    {SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE, "it shows no certificate"},
    {SSL_R_BAD_SIGNATURE, "it does not have the key of the certificate that it shows"},
    {SSL_R_WRONG_VERSION_NUMBER, FL__TLS_NOT_SPOKEN},
    {SSL_R_HTTP_REQUEST, FL__TLS_NOT_SPOKEN},
    {SSL_R_PACKET_LENGTH_TOO_LONG, FL__TLS_NOT_SPOKEN},
};

static const char *find(const struct words *table, size_t count, int number)
{
    for (size_t k = 0; k < count; k++)
        if (table[k].number == number)
            return table[k].text;
    return NULL;
}

bool fl__tls_is_unknown_issuer(long verdict)
{
    return verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
           verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           verdict == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE ||
           verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
           verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN;
}

/* OpenSSL keeps the chain that it has built even if verification fails. */
static bool is_leaf_unexpired(const SSL *ssl)
{
    const X509 *leaf = sk_X509_value(SSL_get0_verified_chain(ssl), 0);
    return leaf && X509_cmp_current_time(X509_get0_notAfter(leaf)) > 0;
}

static const char *explain_verdict(const SSL *ssl, long verdict)
{
    if (fl__tls_is_unknown_issuer(verdict))
        return OTHER_AUTHORITY;
    if (verdict == X509_V_ERR_CERT_HAS_EXPIRED && is_leaf_unexpired(ssl))
        return "its certificate has expired with a CA certificate in its chain; renew that one";
    if (verdict == X509_V_ERR_INVALID_PURPOSE)
        return SSL_is_server(ssl)
                   ? "its certificate lacks the key usage clientAuth, which it needs to connect"
                   : "its certificate lacks the key usage serverAuth, as a client's does";
    const char *text = find(verdicts, sizeof verdicts / sizeof *verdicts, (int)verdict);
    return text ? text : X509_verify_cert_error_string(verdict);
}

const char *fl__tls_why(const SSL *ssl)
{
    long verdict = SSL_get_verify_result(ssl);
    unsigned long error = ERR_peek_error();
    if (verdict != X509_V_OK)
        return explain_verdict(ssl, verdict);
    if (error == 0)
        return NULL;
    if (ERR_GET_REASON(error) == SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE)
        return SSL_is_server(ssl)
                   ? "it reports that the certificate of this side lacks the key usage serverAuth"
                   : "it reports that the certificate of this side lacks the key usage clientAuth";
    const char *text = find(reasons, sizeof reasons / sizeof *reasons, ERR_GET_REASON(error));
    if (!text)
        text = ERR_reason_error_string(error);
    return text ? text : "OpenSSL gives no reason";
}
