/* certificates.c - see certificates.h. */
#include "certificates.h"
#include "client/client.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

const uint8_t certificates_cluster[16] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};

static struct fl__tls_life life_of(int days)
{
    int64_t now = (int64_t)(fl__wall_us() / 1000000);
    return (struct fl__tls_life){.begin_s = (uint64_t)(now - 30 * A_DAY),
                                 .end_s = (uint64_t)(now + days * A_DAY)};
}

static void write_pair(const struct fl__tls_pair *pair, const char *certificate, const char *key)
{
    char problem[FL__TLS_PROBLEM_SIZE];
    assert_non_null(pair);
    assert_int_equal(fl__tls_pair_write(pair, certificate, key, problem), FL_OK);
}

void certificates_begin(struct certificates *certificates, const uint8_t cluster_id[16])
{
    const char *parent = getenv("TMPDIR");
    char key[192];
    const struct fl__tls_life life = life_of(100);
    certificates->count = 0;
    snprintf(certificates->directory, sizeof certificates->directory, "%s/fairlead-tls-XXXXXX",
             parent ? parent : "/tmp");
    assert_non_null(mkdtemp(certificates->directory));
    certificates->authority = fl__tls_make_authority(cluster_id, &life);
    snprintf(certificates->authority_file, sizeof certificates->authority_file, "%s/ca.crt",
             certificates->directory);
    snprintf(key, sizeof key, "%s/ca.key", certificates->directory);
    write_pair(certificates->authority, certificates->authority_file, key);
}

void certificates_end(struct certificates *certificates)
{
    char command[256];
    fl__tls_pair_release(certificates->authority);
    snprintf(command, sizeof command, "rm -r '%s'", certificates->directory);
    assert_int_equal(system(command), 0);
}

void certificates_add(struct certificates *certificates, struct certificate *out, const char *name,
                      bool is_member, const uint8_t cluster_id[16], int days)
{
    const char *const hosts[] = {"localhost", "127.0.0.1"};
    const struct fl__tls_life life = life_of(days);
    const struct fl__tls_subject subject = {
        .is_member = is_member, .name = name, .cluster_id = cluster_id, .hosts = hosts, .host_count = 2};
    struct fl__tls_pair *pair = fl__tls_make(certificates->authority, &subject, &life);
    unsigned number = ++certificates->count;
    snprintf(out->certificate, sizeof out->certificate, "%s/%u.crt", certificates->directory, number);
    snprintf(out->key, sizeof out->key, "%s/%u.key", certificates->directory, number);
    write_pair(pair, out->certificate, out->key);
    fl__tls_pair_release(pair);
    out->files = (struct fl_tls_files){out->certificate, out->key, certificates->authority_file};
}

struct fl_tls_keys *certificates_load(const struct certificate *certificate)
{
    struct fl_error_report report;
    struct fl_tls_keys *keys;
    if (fl_tls_keys_load(&keys, &certificate->files, &report) != FL_OK)
        fail_msg("%s", report.text);
    return keys;
}
