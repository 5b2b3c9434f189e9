/* chain.c - the chain above a certificate: its order, its validity period, and what it may be used for.
 *
 * OpenSSL's verification stops at the first fault and at the first trusted certificate, and finds no chain at
 * all if the CA is not trusted here. A node has to know about the whole chain in all these cases. So the
 * chain is built here, from signatures. Only OpenSSL decides whether it is trusted. */
#include "engine.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { CHAIN_MAX = 16 };

/* A time that cannot be read counts as 1970. */
static uint64_t seconds_of(const ASN1_TIME *time)
{
    struct tm parts;
    const time_t seconds = ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
    return seconds > 0 ? (uint64_t)seconds : 0;
}

uint64_t fl__tls_expiry_of(const X509 *certificate)
{
    return seconds_of(X509_get0_notAfter(certificate));
}

/* ----------------------------------------------------------------------------------------------- building */

static bool contains(const STACK_OF(X509) * list, const X509 *certificate)
{
    for (int k = 0; k < sk_X509_num(list); k++)
        if (X509_cmp(sk_X509_value(list, k), certificate) == 0)
            return true;
    return false;
}

static bool has_signed(X509 *issuer, X509 *subject)
{
    return X509_check_issued(issuer, subject) == X509_V_OK &&
           X509_verify(subject, X509_get0_pubkey(issuer)) == 1;
}

static bool is_root(X509 *certificate)
{
    return X509_self_signed(certificate, 0) == 1;
}

static bool has_begun(const X509 *certificate)
{
    const int order = ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate), time(NULL));
    return order == -1 || order == 0; /* -2 is an error. */
}

/* A CA that was renewed with its key has two certificates. The one that lasts longer counts. */
static bool lasts_longer(const X509 *one, const X509 *other)
{
    if (has_begun(one) != has_begun(other))
        return has_begun(one);
    return fl__tls_expiry_of(one) > fl__tls_expiry_of(other);
}

static X509 *find_issuer(const STACK_OF(X509) * candidates, X509 *subject)
{
    X509 *best = NULL;
    for (int k = 0; k < sk_X509_num(candidates); k++) {
        X509 *candidate = sk_X509_value(candidates, k);
        if (has_signed(candidate, subject) && (!best || lasts_longer(candidate, best)))
            best = candidate;
    }
    return best;
}

STACK_OF(X509) * fl__tls_chain_build(X509 *leaf, const STACK_OF(X509) * candidates)
{
    STACK_OF(X509) *chain = sk_X509_new_null();
    for (X509 *at = leaf; chain && at && sk_X509_num(chain) < CHAIN_MAX && !contains(chain, at);
         at = is_root(at) ? NULL : find_issuer(candidates, at)) {
        if (X509_add_cert(chain, at, X509_ADD_FLAG_UP_REF) != 1) {
            sk_X509_pop_free(chain, X509_free);
            return NULL;
        }
    }
    ERR_clear_error();
    return chain;
}

bool fl__tls_chain_lacks_root(const STACK_OF(X509) * authorities)
{
    bool lacks_root = false;
    for (int k = 0; k < sk_X509_num(authorities) && !lacks_root; k++) {
        X509 *authority = sk_X509_value(authorities, k);
        lacks_root = !is_root(authority) && !find_issuer(authorities, authority);
    }
    ERR_clear_error();
    return lacks_root;
}

/* -------------------------------------------------------------------------------------------------- facts */

/* The name goes into logs and JSON, so it keeps only printable ASCII. */
static void copy_common_name(const X509 *certificate, char *out, size_t size)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    unsigned char *text = NULL;
    if (at < 0 || ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at))) < 0)
        (void)X509_NAME_oneline(subject, out, (int)size);
    else
        (void)snprintf(out, size, "%s", (const char *)text);
    OPENSSL_free(text);
    for (; *out != '\0'; out++)
        if (*out < ' ' || *out > '~')
            *out = '?';
}

struct inspection {
    const struct fl_tls_keys *keys;
    const struct fl_tls_files *files;
    STACK_OF(X509) * sent, *authorities; /* Borrowed, and owned. */
    STACK_OF(X509) * chain;
};

static void describe(const struct inspection *inspection, int depth, char out[FL__TLS_LABEL_SIZE])
{
    X509 *certificate = sk_X509_value(inspection->chain, depth);
    char name[65] = "";
    if (depth == 0) {
        (void)snprintf(out, FL__TLS_LABEL_SIZE, "the certificate %s%s",
                       inspection->keys->identity.is_member ? "" : "for clients ",
                       inspection->files->certificate);
        return;
    }
    const char *place = contains(inspection->authorities, certificate) ? inspection->files->ca
                        : contains(inspection->sent, certificate)      ? inspection->files->certificate
                                                                       : "the system's trust store";
    copy_common_name(certificate, name, sizeof name);
    (void)snprintf(out, FL__TLS_LABEL_SIZE, "the %s CA \"%s\" in %s",
                   is_root(certificate) ? "root" : "intermediate", name, place);
}

static void find_period(const struct inspection *inspection, struct fl__tls_facts *out)
{
    for (int k = 0; k < sk_X509_num(inspection->chain); k++) {
        const X509 *certificate = sk_X509_value(inspection->chain, k);
        const uint64_t begins_s = seconds_of(X509_get0_notBefore(certificate));
        const uint64_t expires_s = fl__tls_expiry_of(certificate);
        if (k == 0 || begins_s > out->begins_s) {
            out->begins_s = begins_s;
            describe(inspection, k, out->beginning);
        }
        if (k == 0 || expires_s < out->expires_s) {
            out->expires_s = expires_s > 0 ? expires_s : 1;
            describe(inspection, k, out->expiring);
            out->is_expiring_ca = k > 0;
        }
        if (k == 0 || out->is_trusted) {
            out->usable_begins_s = out->begins_s;
            out->usable_expires_s = out->expires_s;
            memcpy(out->usable_expiring, out->expiring, sizeof out->expiring);
        }
    }
}

/* The extended key usage of a CA limits all certificates below it. */
static void find_misuse(const struct inspection *inspection, bool is_server, char out[FL__TLS_PROBLEM_SIZE])
{
    const int purpose = is_server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
    const char *name = is_server ? "serverAuth" : "clientAuth";
    char label[FL__TLS_LABEL_SIZE];
    for (int k = 0; k < sk_X509_num(inspection->chain) && out[0] == '\0'; k++) {
        X509 *certificate = sk_X509_value(inspection->chain, k);
        const uint32_t usages = X509_get_extended_key_usage(certificate);
        describe(inspection, k, label);
        if ((usages & (is_server ? XKU_SSL_SERVER : XKU_SSL_CLIENT)) == 0)
            (void)snprintf(out, FL__TLS_PROBLEM_SIZE, "%s lacks the extended key usage %s", label, name);
        else if (k == 0 && X509_check_purpose(certificate, purpose, 0) != 1)
            (void)snprintf(out, FL__TLS_PROBLEM_SIZE,
                           "the key usage of %s does not allow %s, which needs digitalSignature", label,
                           name);
    }
}

/* Returns an X509_V code. Dates do not count. The certificates that were found are added to `found`. */
static int verify(const struct fl_tls_keys *keys, X509_STORE *store, STACK_OF(X509) * found)
{
    STACK_OF(X509) *sent = NULL;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    int verdict = X509_V_ERR_OUT_OF_MEM;
    (void)SSL_CTX_get0_chain_certs(keys->context, &sent);
    if (check && store &&
        X509_STORE_CTX_init(check, store, SSL_CTX_get0_certificate(keys->context), sent) == 1) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        verdict = X509_verify_cert(check) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(check);
    }
    if (verdict == X509_V_OK && found)
        (void)X509_add_certs(found, X509_STORE_CTX_get0_chain(check), X509_ADD_FLAG_UP_REF);
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return verdict;
}

bool fl__tls_keys_fit(const struct fl_tls_keys *keys)
{
    return !keys->chain || verify(keys, SSL_CTX_get_cert_store(keys->context), NULL) == X509_V_OK;
}

static void find_trust(const struct fl_tls_keys *keys, bool asks_system, STACK_OF(X509) * found,
                       struct fl__tls_facts *out)
{
    int verdict = verify(keys, SSL_CTX_get_cert_store(keys->context), NULL);
    if (verdict != X509_V_OK && asks_system) {
        X509_STORE *store = X509_STORE_new();
        if (store && X509_STORE_set_default_paths(store) == 1 && verify(keys, store, found) == X509_V_OK)
            verdict = X509_V_OK;
        X509_STORE_free(store);
    }
    out->is_trusted = verdict == X509_V_OK;
    if (!out->is_trusted && !fl__tls_is_unknown_issuer(verdict))
        out->defect = X509_verify_cert_error_string(verdict);
}

static void find_hosts(const X509 *leaf, struct fl__tls_facts *out)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(leaf, NID_subject_alt_name, NULL, NULL);
    for (int k = 0; k < sk_GENERAL_NAME_num(names) && out->host_count < FL__TLS_HOSTS_MAX; k++) {
        int type;
        const void *value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, k), &type);
        if (type != GEN_DNS && type != GEN_IPADD)
            continue;
        uint64_t hash = 14695981039346656037u;
        for (int at = 0; at < ASN1_STRING_length(value); at++)
            hash = (hash ^ ASN1_STRING_get0_data(value)[at]) * 1099511628211u;
        out->host_hashes[out->host_count++] = hash;
    }
    GENERAL_NAMES_free(names);
}

bool fl__tls_is_for_host(X509 *certificate, const char *host)
{
    const int verdict = X509_check_ip_asc(certificate, host, 0); /* -2: the host is no IP address. */
    return (verdict == -2 ? X509_check_host(certificate, host, 0, 0, NULL) : verdict) == 1;
}

static void read_chain(const struct inspection *inspection, const char *host, struct fl__tls_facts *out)
{
    X509 *leaf = sk_X509_value(inspection->chain, 0);
    const X509 *top = sk_X509_value(inspection->chain, sk_X509_num(inspection->chain) - 1);
    find_period(inspection, out);
    find_misuse(inspection, true, out->not_for_servers);
    find_misuse(inspection, false, out->not_for_clients);
    find_hosts(leaf, out);
    out->is_for_host = host && fl__tls_is_for_host(leaf, host);
    out->root_hash = X509_NAME_hash_ex(X509_get_issuer_name(top), NULL, NULL, NULL);
}

int fl__tls_keys_inspect(const struct fl_tls_keys *keys, const struct fl_tls_files *files, const char *host,
                         bool asks_system, struct fl__tls_facts *out)
{
    struct inspection inspection = {.keys = keys, .files = files};
    *out = (struct fl__tls_facts){.identity = keys->identity};
    if (!keys->chain)
        return FL_OK;
    if (!fl__tls_gate_enter())
        return FL_ENOMEM;
    (void)SSL_CTX_get0_chain_certs(keys->context, &inspection.sent);
    inspection.authorities = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(keys->context));
    STACK_OF(X509) *candidates = X509_chain_up_ref(keys->chain);
    if (candidates && inspection.authorities) {
        find_trust(keys, asks_system, candidates, out);
        inspection.chain = fl__tls_chain_build(sk_X509_value(keys->chain, 0), candidates);
    }
    const int result = inspection.chain ? FL_OK : FL_ENOMEM;
    if (result == FL_OK)
        read_chain(&inspection, host, out);
    sk_X509_pop_free(inspection.chain, X509_free);
    sk_X509_pop_free(inspection.authorities, X509_free);
    sk_X509_pop_free(candidates, X509_free);
    ERR_clear_error();
    fl__tls_gate_leave();
    return result;
}
