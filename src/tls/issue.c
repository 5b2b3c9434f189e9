/* issue.c - creates a certificate authority (CA), and issues and renews certificates.
 *
 * Keys use the curve P-256: a handshake costs a tenth of one with RSA, and every client supports it. Only
 * keys and serial numbers are random. The head of keys.c specifies the names in a certificate. */
#include "base/cluster_id.h"
#include "engine.h"
#include "user_name.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT_SIZE 2048

struct fl__tls_pair {
    X509 *certificate;
    EVP_PKEY *key;
};

void fl__tls_pair_release(struct fl__tls_pair *pair)
{
    if (!pair)
        return;
    X509_free(pair->certificate);
    EVP_PKEY_free(pair->key);
    free(pair);
}

/* ------------------------------------------------------------------------------------------------- making */

/* `text` has the syntax of OpenSSL's configuration files, including "critical,". */
static bool add_extension(X509 *certificate, X509 *signer, int kind, const char *text)
{
    X509V3_CTX context;
    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, signer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, kind, text);
    bool is_added = extension && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return is_added;
}

static bool set_serial(X509 *certificate)
{
    uint8_t bytes[16];
    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return false;
    bytes[0] = (uint8_t)((bytes[0] & 0x7f) | 0x40); /* Positive, and of a fixed length. */
    BIGNUM *number = BN_bin2bn(bytes, sizeof bytes, NULL);
    bool is_set = number && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate));
    BN_free(number);
    return is_set;
}

static bool set_life(X509 *certificate, const struct fl__tls_life *life)
{
    return ASN1_TIME_set(X509_getm_notBefore(certificate), (time_t)life->begin_s) &&
           ASN1_TIME_set(X509_getm_notAfter(certificate), (time_t)life->end_s);
}

static bool set_subject(X509 *certificate, const char *name, const struct fl__tls_life *life)
{
    X509_NAME *subject = X509_NAME_new();
    const bool is_named = subject != NULL &&
                          X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                                                     (const unsigned char *)name, -1, -1, 0) == 1 &&
                          X509_set_subject_name(certificate, subject) == 1;
    X509_NAME_free(subject);
    return is_named && X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
           set_life(certificate, life);
}

/* A new key with an unsigned certificate. NULL: no memory, or no randomness. */
static struct fl__tls_pair *begin_pair(const char *name, const struct fl__tls_life *life)
{
    struct fl__tls_pair *pair = calloc(1, sizeof *pair);
    if (!pair)
        return NULL;
    pair->key = EVP_EC_gen("P-256");
    pair->certificate = X509_new();
    if (pair->key && pair->certificate && set_subject(pair->certificate, name, life) &&
        X509_set_pubkey(pair->certificate, pair->key) == 1)
        return pair;
    fl__tls_pair_release(pair);
    return NULL;
}

static struct fl__tls_pair *sign(struct fl__tls_pair *pair, const struct fl__tls_pair *signer, bool is_whole)
{
    const bool has_own_digest = EVP_PKEY_is_a(signer->key, "ED25519") || EVP_PKEY_is_a(signer->key, "ED448");
    if (is_whole && X509_sign(pair->certificate, signer->key, has_own_digest ? NULL : EVP_sha256()) > 0)
        return pair;
    fl__tls_pair_release(pair);
    return NULL;
}

struct fl__tls_pair *fl__tls_make_authority(const uint8_t cluster_id[16], const struct fl__tls_life *life)
{
    char id[33], name[64], uri[96];
    fl__cluster_id_text(cluster_id, id);
    (void)snprintf(name, sizeof name, "Fairlead %s", id);
    (void)snprintf(uri, sizeof uri, "URI:fairlead://%s/signer/ca", id);
    struct fl__tls_pair *pair = begin_pair(name, life);
    if (!pair)
        return NULL;
    X509 *certificate = pair->certificate;
    bool is_whole =
        X509_set_issuer_name(certificate, X509_get_subject_name(certificate)) == 1 &&
        add_extension(certificate, certificate, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
        add_extension(certificate, certificate, NID_key_usage, "critical,keyCertSign,cRLSign") &&
        add_extension(certificate, certificate, NID_subject_key_identifier, "hash") &&
        add_extension(certificate, certificate, NID_subject_alt_name, uri);
    return sign(pair, pair, is_whole);
}

bool fl__tls_pair_is_authority(const struct fl__tls_pair *pair)
{
    return X509_check_ca(pair->certificate) != 0;
}

bool fl__tls_pair_cluster(const struct fl__tls_pair *authority, uint8_t cluster_id[16])
{
    return fl__tls_signs_for(authority->certificate, cluster_id);
}

/* Writes the subject alternative names: the identity URI, and the hosts. False: they are too long. */
static bool write_names(const struct fl__tls_subject *subject, char out[TEXT_SIZE])
{
    char id[33];
    fl__cluster_id_text(subject->cluster_id, id);
    const char *of_client = subject->is_user ? "user" : "client";
    int size = snprintf(out, TEXT_SIZE, "URI:fairlead://%s/%s/%s", id,
                        subject->is_member ? "member" : of_client, subject->name);
    for (uint32_t k = 0; k < subject->host_count && size < TEXT_SIZE; k++) {
        ASN1_OCTET_STRING *address = a2i_IPADDRESS(subject->hosts[k]);
        size += snprintf(out + size, (size_t)(TEXT_SIZE - size), ",%s:%s", address ? "IP" : "DNS",
                         subject->hosts[k]);
        ASN1_OCTET_STRING_free(address);
    }
    return size < TEXT_SIZE;
}

struct fl__tls_pair *fl__tls_make(const struct fl__tls_pair *authority, const struct fl__tls_subject *subject,
                                  const struct fl__tls_life *life)
{
    char names[TEXT_SIZE];
    struct fl__tls_pair *pair = write_names(subject, names) ? begin_pair(subject->name, life) : NULL;
    if (!pair)
        return NULL;
    X509 *certificate = pair->certificate, *signer = authority->certificate;
    const char *use = subject->is_member ? "serverAuth,clientAuth" : "clientAuth";
    bool is_whole = X509_set_issuer_name(certificate, X509_get_subject_name(signer)) == 1 &&
                    add_extension(certificate, signer, NID_basic_constraints, "critical,CA:FALSE") &&
                    add_extension(certificate, signer, NID_key_usage, "critical,digitalSignature") &&
                    add_extension(certificate, signer, NID_ext_key_usage, use) &&
                    add_extension(certificate, signer, NID_subject_key_identifier, "hash") &&
                    (X509_get0_subject_key_id(signer) == NULL ||
                     add_extension(certificate, signer, NID_authority_key_identifier, "keyid")) &&
                    add_extension(certificate, signer, NID_subject_alt_name, names);
    return sign(pair, authority, is_whole);
}

/* ----------------------------------------------------------------------------------------------- renewing */

bool fl__tls_pair_signed(const struct fl__tls_pair *authority, const struct fl__tls_pair *pair)
{
    bool is_signed = X509_verify(pair->certificate, X509_get0_pubkey(authority->certificate)) == 1;
    ERR_clear_error();
    return is_signed;
}

bool fl__tls_pair_is_of(const struct fl__tls_pair *pair, bool is_member, const char *name)
{
    struct fl_io_identity owner;
    return fl__tls_identify(pair->certificate, &owner) && owner.is_member == is_member &&
           strcmp(owner.name, name) == 0;
}

bool fl__tls_pair_is_of_user(const struct fl__tls_pair *pair, const char *name)
{
    struct fl_io_user user;
    return fl__tls_user_name(pair->certificate, &user) && !user.is_common_name &&
           strcmp(user.name, name) == 0;
}

static bool copy_extensions(X509 *to, const X509 *from, int but)
{
    for (int k = 0; k < X509_get_ext_count(from); k++) {
        /* No variable holds the extension, because it is const only from OpenSSL 4 on. */
        if (OBJ_obj2nid(X509_EXTENSION_get_object(X509_get_ext(from, k))) != but &&
            X509_add_ext(to, X509_get_ext(from, k), -1) != 1)
            return false;
    }
    return true;
}

/* Keeps the identity URI of the old certificate, and replaces its hosts. */
static bool add_hosts(X509 *certificate, const X509 *old, const char *const *hosts, uint32_t host_count)
{
    struct fl_io_identity owner;
    char names[TEXT_SIZE];
    if (!fl__tls_identify(old, &owner))
        return false;
    const struct fl__tls_subject subject = {.is_member = owner.is_member,
                                            .name = owner.name,
                                            .cluster_id = owner.cluster_id,
                                            .hosts = hosts,
                                            .host_count = host_count};
    return write_names(&subject, names) && add_extension(certificate, NULL, NID_subject_alt_name, names);
}

struct fl__tls_pair *fl__tls_renew(const struct fl__tls_pair *authority, const struct fl__tls_pair *old,
                                   const char *const *hosts, uint32_t host_count,
                                   const struct fl__tls_life *life)
{
    struct fl__tls_pair *pair = calloc(1, sizeof *pair);
    X509 *certificate = pair ? X509_new() : NULL;
    if (!certificate) {
        free(pair);
        return NULL;
    }
    pair->certificate = certificate;
    bool is_whole =
        X509_set_version(certificate, X509_VERSION_3) == 1 && set_serial(certificate) &&
        set_life(certificate, life) &&
        X509_set_subject_name(certificate, X509_get_subject_name(old->certificate)) == 1 &&
        X509_set_issuer_name(certificate, X509_get_subject_name(authority->certificate)) == 1 &&
        X509_set_pubkey(certificate, X509_get0_pubkey(old->certificate)) == 1 &&
        copy_extensions(certificate, old->certificate, host_count > 0 ? NID_subject_alt_name : -1) &&
        (host_count == 0 || add_hosts(certificate, old->certificate, hosts, host_count));
    return sign(pair, authority, is_whole);
}

/* -------------------------------------------------------------------------------------------------- files */

static int refuse(char problem[FL__TLS_PROBLEM_SIZE], const char *path, const char *why)
{
    (void)snprintf(problem, FL__TLS_PROBLEM_SIZE, "%.300s: %s", path, why);
    ERR_clear_error();
    return FL_EIO;
}

/* The file must be new: keys that are in use are not replaced by mistake. */
static FILE *create_file(const char *path, mode_t mode)
{
    int descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    FILE *file = descriptor < 0 ? NULL : fdopen(descriptor, "w");
    if (descriptor >= 0 && !file)
        close(descriptor);
    return file;
}

static bool close_file(FILE *file)
{
    bool is_written = fflush(file) == 0 && fsync(fileno(file)) == 0;
    return fclose(file) == 0 && is_written;
}

/* Only root can change a file's owner. For other users, keeping the mode is enough. */
static bool copy_rights(FILE *file, const struct stat *model)
{
    const bool has_owner = fchown(fileno(file), model->st_uid, model->st_gid) == 0 || geteuid() != 0;
    return has_owner && fchmod(fileno(file), model->st_mode & (S_IRWXU | S_IRWXG | S_IRWXO)) == 0;
}

/* The file gets the owner and the mode of `model`, unless that is NULL. */
static int write_certificate(const struct fl__tls_pair *pair, const char *path, const struct stat *model,
                             char problem[FL__TLS_PROBLEM_SIZE])
{
    FILE *file = create_file(path, 0644);
    if (!file)
        return refuse(problem, path, strerror(errno));
    bool is_written = (!model || copy_rights(file, model)) && PEM_write_X509(file, pair->certificate) == 1;
    if (close_file(file) && is_written)
        return FL_OK;
    (void)unlink(path);
    return refuse(problem, path, "it cannot be written");
}

int fl__tls_pair_write(const struct fl__tls_pair *pair, const char *certificate, const char *key,
                       char problem[FL__TLS_PROBLEM_SIZE])
{
    FILE *file = create_file(key, 0600);
    if (!file)
        return refuse(problem, key, strerror(errno));
    bool is_written = PEM_write_PrivateKey(file, pair->key, NULL, NULL, 0, NULL, NULL) == 1;
    int result = close_file(file) && is_written ? write_certificate(pair, certificate, NULL, problem)
                                                : refuse(problem, key, "it cannot be written");
    if (result != FL_OK)
        (void)unlink(key); /* A leftover key file would block the next attempt. */
    return result;
}

int fl__tls_pair_replace(const struct fl__tls_pair *pair, const char *certificate,
                         char problem[FL__TLS_PROBLEM_SIZE])
{
    char fresh[PATH_MAX];
    if (snprintf(fresh, sizeof fresh, "%s.new", certificate) >= (int)sizeof fresh)
        return refuse(problem, certificate, strerror(ENAMETOOLONG));
    (void)unlink(fresh); /* An interrupted run may have left this file. */
    struct stat old;
    int result = write_certificate(pair, fresh, stat(certificate, &old) == 0 ? &old : NULL, problem);
    if (result != FL_OK || rename(fresh, certificate) == 0)
        return result;
    int error = errno;
    (void)unlink(fresh);
    return refuse(problem, certificate, strerror(error));
}

int fl__tls_pair_read(struct fl__tls_pair **out, const char *certificate, const char *key,
                      char problem[FL__TLS_PROBLEM_SIZE])
{
    struct fl__tls_pair *pair = calloc(1, sizeof *pair);
    char no_password[] = "";
    *out = NULL;
    if (!pair)
        return refuse(problem, certificate, "memory could not be allocated");
    FILE *file = fopen(certificate, "re");
    const char *missing = certificate, *why = fl__tls_pem_error(certificate, false);
    if (file) {
        pair->certificate = PEM_read_X509(file, NULL, NULL, NULL);
        (void)fclose(file);
    }
    if (pair->certificate && !key) {
        *out = pair;
        return FL_OK;
    }
    file = pair->certificate ? fopen(key, "re") : NULL;
    if (pair->certificate) {
        missing = key;
        why = fl__tls_pem_error(key, true);
    }
    if (file) {
        pair->key = PEM_read_PrivateKey(file, NULL, NULL, no_password);
        (void)fclose(file);
    }
    if (pair->key && X509_check_private_key(pair->certificate, pair->key) == 1) {
        *out = pair;
        return FL_OK;
    }
    if (pair->key)
        why = "it is not the key of the certificate beside it";
    fl__tls_pair_release(pair);
    return refuse(problem, missing, why ? why : "it is damaged");
}
