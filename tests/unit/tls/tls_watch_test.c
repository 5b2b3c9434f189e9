/* tls_watch_test.c - an engine, and a replica, reload their certificate files and warn before the expiry. */
#include <fairlead/replica.h>
#include <fairlead/tls.h>

#include "support/faulty_replicas.h"
#include "support/issuer.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define MEMBER(name) name, .signer = ca, .names = ISSUER_URI "/member/" name
#define OTHER_CLUSTER "URI:fairlead://ffffffffffffffffffffffffffffffff/member/n0"

static struct issuer *issuer;
static const struct issued *ca, *first;
static struct fl_tls_files files;
static struct fl_io *below, *tls;
static char lines[8192];
static bool accepts_all;

static void on_log(void *context, int level, const char *line)
{
    (void)context, (void)level;
    snprintf(lines + strlen(lines), sizeof lines - strlen(lines), "%s\n", line);
}

static bool accepts_cluster(void *context, const uint8_t id[16])
{
    (void)context, (void)id;
    return accepts_all;
}

static void issue_files(int days)
{
    assert_int_equal(issuer_begin((void **)&issuer), 0);
    ca = ISSUE("ca");
    first = ISSUE(MEMBER("n0"), .expires = days);
    files = (struct fl_tls_files){PEM(first), KEY(first), PEM(ca)};
}

static void begin(int days)
{
    struct fl_tls_keys *keys;
    struct fl_error_report report;
    issue_files(days);
    lines[0] = '\0';
    accepts_all = false;
    assert_int_equal(fl_io_uv_create(&below), FL_OK);
    assert_int_equal(fl_tls_keys_load(&keys, &files, &report), FL_OK);
    assert_int_equal(fl_tls_create(&tls, below, keys, NULL), FL_OK);
}

static int watch(const struct fl_tls_files *watched)
{
    return fl_tls_watch(tls, watched,
                        &(struct fl_tls_watch_options){
                            .log = on_log, .accepts_cluster = accepts_cluster, .interval_us = 1000});
}

static void end(void)
{
    fl_tls_destroy(tls);
    fl_io_uv_destroy(below);
    issuer_end((void **)&issuer);
}

static void replace(const struct issued *certificate)
{
    lines[0] = '\0';
    assert_int_equal(rename(PEM(certificate), files.certificate), 0);
}

static bool has_said(const char *text)
{
    (void)fl_io_uv_turn(below);
    return strstr(lines, text) != NULL;
}

static uint64_t expiry(void)
{
    return tls->vtable->certificate_expiry(tls);
}

TEST(test_an_expired_certificate_is_renewed_twice_without_a_restart)
{
    begin(-1);
    assert_int_equal(watch(&files), FL_OK);
    assert_true(has_said("has expired"));
    for (int days = 10; days <= 100; days += 90) {
        const uint64_t before = expiry();
        replace(ISSUE(MEMBER("n0"), .same_key = first, .expires = days));
        AWAIT(has_said("reloaded the certificate files"));
        assert_true(expiry() > before);
        assert_int_equal(has_said("expires in"), days < 30);
    }
    end();
}

TEST(test_files_that_are_worse_are_rejected_with_the_cause)
{
    begin(50);
    assert_int_equal(watch(&files), FL_OK);
    const uint64_t before = expiry();
    replace(ISSUE(MEMBER("n2"), .same_key = first));
    AWAIT(has_said("it is that of the member n2"));
    assert_false(has_said("--"));
    assert_non_null(strstr(tls->vtable->certificate_refusal(tls), "it is that of the member n2"));
    replace(ISSUE(MEMBER("n0"), .same_key = first, .expires = -1));
    AWAIT(has_said("keeps the old ones") && has_said("has expired"));
    replace(ISSUE(MEMBER("n0"))); /* Its key has not been copied yet. */
    AWAIT(has_said("keeps the old ones") && has_said("key"));
    replace(ISSUE("n0", .signer = ca, .names = OTHER_CLUSTER, .same_key = first));
    AWAIT(has_said("is for another cluster"));
    assert_int_equal(expiry(), before);
    accepts_all = true; /* Rejected files are tried again. */
    AWAIT(has_said("reloaded"));
    assert_string_equal(tls->vtable->certificate_refusal(tls), "");
    assert_true(expiry() > before);
    end();
}

TEST(test_relative_paths_stay_valid_when_the_program_changes_its_directory)
{
    begin(50);
    const size_t skip = strlen(issuer->directory) + 1;
    assert_int_equal(chdir(issuer->directory), 0);
    assert_int_equal(watch(&(struct fl_tls_files){files.certificate + skip, files.key + skip, NULL}),
                     FL_EINVAL);
    assert_int_equal(
        watch(&(struct fl_tls_files){files.certificate + skip, files.key + skip, files.ca + skip}), FL_OK);
    assert_int_equal(watch(&files), FL_EINVAL);
    assert_int_equal(chdir("/"), 0);
    replace(ISSUE(MEMBER("n0"), .same_key = first));
    AWAIT(has_said("reloaded"));
    end();
}

TEST(test_a_renewal_does_not_wait_for_a_key_in_a_pipe)
{
    begin(50);
    assert_int_equal(unlink(files.key), 0);
    assert_int_equal(mkfifo(files.key, 0600), 0);
    assert_int_equal(watch(&files), FL_OK);
    replace(ISSUE(MEMBER("n0"), .same_key = first));
    AWAIT(has_said("is not a regular file"));
    assert_int_equal(rename(KEY(first), files.key), 0);
    AWAIT(has_said("reloaded"));
    end();
}

TEST(test_files_that_the_process_may_no_longer_see_are_not_reported_as_new)
{
    const uid_t user = geteuid();
    begin(50);
    assert_int_equal(watch(&files), FL_OK);
    assert_int_equal(chmod(issuer->directory, 0), 0);
    assert_int_equal(seteuid(user == 0 ? 65534 : user), 0);
    AWAIT(has_said("certificate files"));
    assert_true(has_said("cannot check") && !has_said("rejected"));
    assert_string_equal(tls->vtable->certificate_refusal(tls), "");
    assert_int_equal(seteuid(user), 0);
    assert_int_equal(chmod(issuer->directory, 0700), 0);
    AWAIT(has_said("reloaded"));
    end();
}

TEST(test_a_replica_warns_and_reloads)
{
    issue_files(10);
    faulty_begin(24310, 1, 1);
    fl_replica_use_tls(&faulty[0].options, files.certificate, files.key, files.ca);
    faulty_start(0);
    assert_true(has_logged(0, "expires in"));
    replace(ISSUE(MEMBER("n0"), .same_key = first));
    AWAIT(has_logged(0, "reloaded the certificate files"));
    assert_int_equal(faulty_write(0), 1);
    faulty_end();
    issuer_end((void **)&issuer);
}
