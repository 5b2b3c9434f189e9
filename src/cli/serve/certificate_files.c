/* certificate_files.c - see certificate_files.h. */
#include "cli/serve/certificate_files.h"

#include "cli/common/text_file.h"

#include <stdio.h>

enum { TRIES_MAX = 3 };

static uint64_t fingerprint(const struct fl_tls_files *files)
{
    const char *const paths[] = {files->certificate, files->key, files->ca};
    uint64_t sum = 0;
    for (size_t k = 0; k < 3; k++)
        sum = 31 * sum + (paths[k] != NULL ? fl__file_fingerprint(paths[k]) : 0);
    return sum;
}

bool fl__certificate_files_have_changed(const struct fl__certificate_files *files)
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
        const bool is_stable = !fl__certificate_files_have_changed(files);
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
