/* keys.c - a certificate with its key, and the authority that signs others'.
 *
 * Who a certificate belongs to stands in one of its alternative names, a URI:
 *
 *     fairlead://CLUSTER/member/NAME      a node; CLUSTER are the 32 digits of the cluster's id
 *     fairlead://CLUSTER/client/NAME      somebody who uses the Redis port, and may not be a node
 *     fairlead://CLUSTER/signer/NAME      the authority that `fairlead tls init` has made for the cluster
 *
 * So no host name of a member matters to the others: machines may change theirs. */
#include "engine.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SCHEME "fairlead://"
#define ID_DIGITS 32

/* ----------------------------------------------------------------------------------------------- identity */

static bool read_id(const char *text, uint8_t id[16])
{
    if (strspn(text, "0123456789abcdef") < ID_DIGITS)
        return false;
    for (size_t k = 0; k < 16; k++) {
        const char digits[3] = {text[2 * k], text[2 * k + 1], '\0'};
        id[k] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return true;
}

/* It is written to logs: no control characters, and nothing that is no URI. */
static bool is_printable(const char *text)
{
    while (*text > ' ' && *text < 127)
        text++;
    return *text == '\0';
}

/* False: it says nothing of a cluster. */
static bool read_uri(const char *uri, size_t size, const char *kind, struct fl_io_identity *out)
{
    const size_t scheme = sizeof SCHEME - 1, kind_at = scheme + ID_DIGITS, name_at = kind_at + strlen(kind);
    if (strlen(uri) != size || size <= name_at || size - name_at >= sizeof out->name ||
        strncmp(uri, SCHEME, scheme) != 0 || !read_id(uri + scheme, out->cluster_id) ||
        strncmp(uri + kind_at, kind, strlen(kind)) != 0 || !is_printable(uri + name_at))
        return false;
    memcpy(out->name, uri + name_at, size - name_at + 1);
    return true;
}

static bool find_uri(const X509 *certificate, const char *kind, struct fl_io_identity *out)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool is_found = false;
    for (int k = 0; !is_found && k < sk_GENERAL_NAME_num(names); k++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, k);
        *out = (struct fl_io_identity){0};
        if (name->type == GEN_URI)
            is_found = read_uri((const char *)ASN1_STRING_get0_data(name->d.uniformResourceIdentifier),
                                (size_t)ASN1_STRING_length(name->d.uniformResourceIdentifier), kind, out);
    }
    GENERAL_NAMES_free(names);
    if (!is_found)
        *out = (struct fl_io_identity){0};
    return is_found;
}

bool fl__tls_identify(const X509 *certificate, struct fl_io_identity *out)
{
    bool is_member = find_uri(certificate, "/member/", out);
    out->is_member = is_member;
    return is_member || find_uri(certificate, "/client/", out);
}

bool fl__tls_signs_for(const X509 *certificate, uint8_t cluster_id[16])
{
    struct fl_io_identity signer;
    bool is_known = find_uri(certificate, "/signer/", &signer);
    memcpy(cluster_id, signer.cluster_id, sizeof signer.cluster_id);
    return is_known;
}

/* ------------------------------------------------------------------------------------------------ loading */

static int refuse(char problem[FL__TLS_PROBLEM_SIZE], const char *what, const char *file, const char *why,
                  const char *advice)
{
    unsigned long error = ERR_peek_error();
    if (!why && ERR_GET_REASON(error) == ERR_R_UNSUPPORTED)
        why = "it is damaged, or of a kind that OpenSSL does not know";
    if (!why && error != 0)
        why = ERR_reason_error_string(error);
    (void)snprintf(problem, FL__TLS_PROBLEM_SIZE, "%s %.200s cannot be used: %s\n  do     %s", what, file,
                   why ? why : "OpenSSL gives no reason", advice);
    ERR_clear_error();
    return FL_EINVAL;
}

/* A key with a password would make OpenSSL ask the terminal for it. */
static int no_password(char *out, int size, int is_writing, void *context)
{
    (void)out;
    (void)size;
    (void)is_writing;
    (void)context;
    return 0;
}

#define OTHER_KEY "it is not the key of the certificate"

static bool is_other_key(void)
{
    int reason = ERR_GET_REASON(ERR_peek_last_error());
    return reason == X509_R_KEY_VALUES_MISMATCH || reason == X509_R_KEY_TYPE_MISMATCH;
}

static int load_own(SSL_CTX *context, const struct fl__tls_files *files, char problem[FL__TLS_PROBLEM_SIZE])
{
    if (SSL_CTX_use_certificate_chain_file(context, files->certificate) != 1)
        return refuse(problem, "the certificate", files->certificate, fl__tls_look(files->certificate, false),
                      "name a file with a certificate in PEM, that this user can read");
    if (SSL_CTX_use_PrivateKey_file(context, files->key, SSL_FILETYPE_PEM) != 1)
        return refuse(
            problem, "the key", files->key, is_other_key() ? OTHER_KEY : fl__tls_look(files->key, true),
            "name the file with the key of this certificate in PEM, without a password, that this user can "
            "read");
    return FL_OK;
}

static int load_files(SSL_CTX *context, const struct fl__tls_files *files, char problem[FL__TLS_PROBLEM_SIZE])
{
    ERR_clear_error();
    int result = files->certificate ? load_own(context, files, problem) : FL_OK;
    if (result != FL_OK)
        return result;
    STACK_OF(X509_NAME) *names = SSL_load_client_CA_file(files->authority);
    if (!names || SSL_CTX_load_verify_file(context, files->authority) != 1) {
        sk_X509_NAME_pop_free(names, X509_NAME_free);
        return refuse(problem, "the authority's certificate", files->authority,
                      fl__tls_look(files->authority, false),
                      "name a file with certificates in PEM, that this user can read");
    }
    SSL_CTX_set_client_CA_list(context, names);
    return FL_OK;
}

static uint64_t expiry_of(const X509 *certificate)
{
    struct tm time;
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) != 1)
        return 0;
    time_t seconds = timegm(&time);
    return seconds > 0 ? (uint64_t)seconds : 0;
}

/* Sessions of this program are taken up by no other that has the same certificate. */
static const uint8_t context_name[] = "fairlead";

int fl__tls_keys_load(struct fl__tls_keys **out, const struct fl__tls_files *files,
                      char problem[FL__TLS_PROBLEM_SIZE])
{
    struct fl__tls_keys *keys = calloc(1, sizeof *keys);
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    *out = NULL;
    if (!keys || !context) {
        free(keys);
        SSL_CTX_free(context);
        (void)snprintf(problem, FL__TLS_PROBLEM_SIZE, "memory could not be allocated");
        return FL_ENOMEM;
    }
    keys->context = context;
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_default_passwd_cb(context, no_password);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_num_tickets(context, 0); /* But for clients: see stream.c. */
    (void)SSL_CTX_set_session_id_context(context, context_name, sizeof context_name);
    fl__tls_tickets_limit(context);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
    int result = load_files(context, files, problem);
    if (result != FL_OK) {
        fl__tls_keys_release(keys);
        return result;
    }
    const X509 *certificate = SSL_CTX_get0_certificate(context);
    keys->expires_s = certificate ? expiry_of(certificate) : UINT64_MAX;
    if (certificate)
        (void)fl__tls_identify(certificate, &keys->identity);
    *out = keys;
    return FL_OK;
}

bool fl__tls_keys_fit(const struct fl__tls_keys *keys)
{
    STACK_OF(X509) *between = NULL;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    X509 *own = SSL_CTX_get0_certificate(keys->context);
    (void)SSL_CTX_get0_chain_certs(keys->context, &between);
    bool fits = !own || (check && X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(keys->context), own,
                                                      between) == 1);
    if (own && fits) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        fits = X509_verify_cert(check) == 1;
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return fits;
}

void fl__tls_keys_release(struct fl__tls_keys *keys)
{
    if (!keys)
        return;
    SSL_CTX_free(keys->context);
    free(keys);
}

const struct fl_io_identity *fl__tls_keys_identity(const struct fl__tls_keys *keys)
{
    return &keys->identity;
}

uint64_t fl__tls_keys_expire(const struct fl__tls_keys *keys)
{
    return keys->expires_s;
}
