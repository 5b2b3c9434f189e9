/* certificate_files.c - see certificate_files.h. */
#include "certificate_files.h"

#include "io/file_fingerprint.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define DAY_S 86400u
#define WARN_DAYS ((uint64_t)30)

enum { TRIES_MAX = 3 };

/* ------------------------------------------------------------------------------------------------ reading */

static uint64_t fingerprint(const struct fl_tls_files *files)
{
    const char *const paths[] = {files->certificate, files->key, files->ca};
    uint64_t sum = 0;
    for (size_t k = 0; k < 3; k++)
        sum = 31 * sum + (paths[k] != NULL ? fl__file_fingerprint(paths[k]) : 0);
    return sum;
}

static bool have_changed(const struct fl__certificate_files *files)
{
    return fingerprint(&files->use.files) != files->seen;
}

void fl__certificate_load_release(struct fl__certificate_load *load)
{
    for (unsigned slot = 0; slot < FL__KEYS_SLOTS; slot++) {
        fl_tls_keys_release(load->keys[slot]);
        load->keys[slot] = NULL;
    }
}

static int inspect(const struct fl__certificate_use *use, struct fl__certificate_load *out)
{
    struct fl_tls_keys *keys;
    int result = fl_tls_keys_load(&keys, &use->files, &out->report);
    if (result != FL_OK)
        return result;
    const bool may_be_public = use->is_clients_own || !fl_tls_keys_identity(keys)->is_member;
    result = fl__tls_keys_inspect(keys, &use->files, use->host, may_be_public, &out->certificate.facts);
    fl_tls_keys_release(keys);
    return result;
}

/* A node without a member's certificate shows none, and knows the others as any client does: by host name. */
static int load_asking(const struct fl__certificate_use *use, struct fl__certificate_load *out)
{
    struct fl_tls_keys **keys = &out->keys[FL__KEYS_ASKING];
    const struct fl_tls_files anonymous = {.ca = use->files.ca};
    if (out->certificate.facts.identity.is_member)
        return fl_tls_keys_load(keys, &use->files, &out->report);
    const int result = fl_tls_keys_load(keys, &anonymous, &out->report);
    return result == FL_OK ? fl__tls_keys_trust_system(*keys) : result;
}

static int load_once(const struct fl__certificate_files *files, struct fl__certificate_load *out)
{
    int result = inspect(&files->use, out);
    for (unsigned slot = 0; slot < FL__KEYS_SLOTS && result == FL_OK; slot++) {
        if ((files->slots >> slot & 1) == 0)
            continue;
        result = slot == FL__KEYS_ASKING
                     ? load_asking(&files->use, out)
                     : fl_tls_keys_load(&out->keys[slot], &files->use.files, &out->report);
    }
    return result;
}

/* The files are opened several times. If they change meanwhile, the keys may not be those that were
 * inspected. */
void fl__certificate_files_load(struct fl__certificate_files *files, struct fl__certificate_load *out)
{
    for (unsigned tries = 0; tries < TRIES_MAX; tries++) {
        *out = (struct fl__certificate_load){0};
        files->seen = fingerprint(&files->use.files);
        const int result = load_once(files, out);
        const bool is_stable = !have_changed(files);
        if (result == FL_OK && is_stable)
            return;
        fl__certificate_load_release(out);
        if (result == FL_ENOMEM)
            (void)snprintf(out->report.text, sizeof out->report.text, "memory could not be allocated");
        if (is_stable)
            return;
    }
    (void)snprintf(out->report.text, sizeof out->report.text,
                   "the certificate files change while they are read");
}

/* Only regular files are opened again: a pipe would wait for a writer. False: `out` has the reason. */
static bool may_reopen(const char *path, bool is_asked, struct fl__certificate_load *out)
{
    struct stat status;
    if (path == NULL)
        return true;
    const bool is_found = stat(path, &status) == 0;
    if (is_found ? S_ISREG(status.st_mode) : errno != EACCES || is_asked)
        return true;
    *out = (struct fl__certificate_load){.is_hidden = !is_found};
    (void)snprintf(out->report.text, sizeof out->report.text, "%.300s %s", path,
                   is_found
                       ? "is not a regular file, so it is not read again; make it one, or restart the process"
                       : "is in a directory that this user may not search; grant that right, or restart "
                         "the process after each renewal");
    return false;
}

bool fl__certificate_files_look(struct fl__certificate_files *files, bool is_asked,
                                struct fl__certificate_load *out)
{
    if (files->slots == 0 || (files->use.files.certificate == NULL && files->use.files.ca == NULL))
        return false;
    const bool is_news = is_asked || have_changed(files);
    if (!is_news && !__atomic_load_n(&files->is_refused, __ATOMIC_RELAXED))
        return false;
    __atomic_store_n(&files->is_refused, true, __ATOMIC_RELAXED); /* Until the node's thread accepts them. */
    const struct fl_tls_files *paths = &files->use.files;
    files->seen = fingerprint(paths);
    if (may_reopen(paths->certificate, is_asked, out) && may_reopen(paths->key, is_asked, out) &&
        may_reopen(paths->ca, is_asked, out))
        fl__certificate_files_load(files, out);
    out->is_retry = !is_news;
    return true;
}

/* ------------------------------------------------------------------------------------------------ judging */

__attribute__((format(printf, 3, 4))) static void say(const struct fl__certificate_files *files, int level,
                                                      const char *format, ...)
{
    char line[2048];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(line, sizeof line, format, list);
    va_end(list);
    files->log(files->context, level, line);
}

static uint64_t now_s(void)
{
    return (uint64_t)time(NULL);
}

void fl__certificate_files_warn_of(const struct fl__certificate_files *files, unsigned faults)
{
    struct fl__certificate_words words;
    faults &= fl__certificate_faults(&files->use, &files->in_use, now_s()) &
              ~fl__certificate_harmless_faults(&files->use);
    for (; faults != 0; faults &= faults - 1) {
        fl__certificate_explain(&files->use, &files->in_use.facts, faults & -faults, &words);
        say(files, FL_LOG_WARN, "%s; %s", words.what, words.advice);
    }
}

void fl__certificate_files_warn(struct fl__certificate_files *files)
{
    const struct fl__tls_facts *facts = &files->in_use.facts;
    const uint64_t time_s = now_s();
    const bool has_just_expired = time_s >= facts->expires_s && files->warned_s < facts->expires_s;
    if (facts->expires_s == 0 || time_s + WARN_DAYS * DAY_S < facts->expires_s ||
        (time_s < files->warned_s + DAY_S && !has_just_expired))
        return;
    files->warned_s = time_s;
    if (time_s >= facts->expires_s)
        fl__certificate_files_warn_of(files, FL__FAULT_EXPIRED);
    else
        say(files, FL_LOG_WARN, "%s expires in %u days; replace the file before that", facts->expiring,
            (unsigned)((facts->expires_s - time_s) / DAY_S));
}

void fl__certificate_files_adopt(struct fl__certificate_files *files,
                                 const struct fl__certificate *certificate)
{
    files->in_use = *certificate;
    files->warned_s = 0;
    files->refusal[0] = '\0';
    fl__certificate_files_warn_of(files, ~(unsigned)FL__FAULT_EXPIRED);
    fl__certificate_files_warn(files);
}

int fl__certificate_files_adopt_keys(struct fl__certificate_files *files, const struct fl_tls_keys *keys)
{
    struct fl__certificate certificate = {0};
    files->seen = fingerprint(&files->use.files);
    const int result = fl__tls_keys_inspect(keys, &files->use.files, NULL, false, &certificate.facts);
    if (result == FL_OK)
        fl__certificate_files_adopt(files, &certificate);
    return result;
}

/* Leaves `out` empty if the files may be used. */
static void find_refusal(const struct fl__certificate_files *files, const struct fl__certificate_load *load,
                         char *out, size_t size)
{
    struct fl__certificate_words words;
    (void)snprintf(out, size, "%.*s", (int)strcspn(load->report.text, "\n"), load->report.text);
    if (out[0] != '\0')
        return;
    const unsigned faults =
        fl__certificate_new_faults(&files->use, &files->in_use, &load->certificate, now_s());
    if (faults == 0)
        return;
    fl__certificate_explain(&files->use, &load->certificate.facts, faults, &words);
    (void)snprintf(out, size, "%s; %s", words.what, words.advice);
}

bool fl__certificate_files_accept(struct fl__certificate_files *files,
                                  const struct fl__certificate_load *load)
{
    const struct fl_tls_files *paths = &files->use.files;
    char refusal[sizeof files->refusal];
    if (load->is_hidden) {
        if (!load->is_retry)
            say(files, FL_LOG_WARN, "cannot check the certificate files for a renewal: %s",
                load->report.text);
        return false;
    }
    find_refusal(files, load, refusal, sizeof refusal);
    __atomic_store_n(&files->is_refused, refusal[0] != '\0', __ATOMIC_RELAXED);
    if (refusal[0] == '\0') {
        say(files, FL_LOG_INFO, "reloaded the certificate files: %.300s",
            paths->certificate != NULL ? paths->certificate : paths->ca);
        fl__certificate_files_adopt(files, &load->certificate);
    } else if (!load->is_retry || strcmp(refusal, files->refusal) != 0) {
        memcpy(files->refusal, refusal, sizeof refusal);
        say(files, FL_LOG_ERROR, "rejected the new certificate files, and keeps the old ones: %s", refusal);
    }
    return refusal[0] == '\0';
}
