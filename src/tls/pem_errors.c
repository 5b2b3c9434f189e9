/* pem_errors.c - explains why a certificate or key file cannot be used.
 *
 * OpenSSL reports "no start line" for an empty file, for another format, and for a key where a certificate is
 * expected. So the file is read again, to give the operator a precise reason. */
#include "engine.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define READ_SIZE 65536 /* Only this much of a file is examined. */

static bool has(const char *text, size_t size, const char *word)
{
    return memmem(text, size, word, strlen(word)) != NULL;
}

static unsigned count(const char *text, size_t size, const char *word)
{
    unsigned found = 0;
    for (const char *at = text; (at = memmem(at, size - (size_t)(at - text), word, strlen(word))); at++)
        found++;
    return found;
}

static const char *diagnose(const char *text, size_t size, bool is_key)
{
    bool has_key = has(text, size, "PRIVATE KEY-----"), has_certificate = has(text, size, "CERTIFICATE-----");
    if (size == 0)
        return "it is empty";
    if (text[0] == '\x30')
        return "it is in a binary format, DER or PKCS#12, and not in PEM";
    if (size > 1 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
        return "it is saved as UTF-16, and not as plain text";
    if (is_key && has_key && has(text, size, "ENCRYPTED"))
        return "the key has a password";
    if (is_key && !has_key)
        return has_certificate ? "it has a certificate, and no key" : "it has no key in PEM";
    if (!is_key && !has_certificate)
        return has_key ? "it has a key, and no certificate" : "it has no certificate in PEM";
    if (size < READ_SIZE && count(text, size, "-----END") < count(text, size, "-----BEGIN"))
        return "its end is missing";
    return NULL;
}

const char *fl__tls_pem_error(const char *path, bool is_key)
{
    char text[READ_SIZE];
    struct stat status;
    if (stat(path, &status) == 0 && S_ISFIFO(status.st_mode)) /* A second open would wait for a writer. */
        return NULL;
    FILE *file = fopen(path, "re");
    if (!file)
        return strerror(errno);
    errno = 0;
    size_t size = fread(text, 1, sizeof text, file);
    const char *why = ferror(file) ? strerror(errno) : diagnose(text, size, is_key);
    (void)fclose(file);
    return why;
}
