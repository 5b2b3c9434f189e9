/* tls_keys_test.c - files with certificates: what is made can be used, and what cannot be used is refused
 * with a reason. */
#include "host/common/options.h"
#include "support/certificates.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static struct fl_tls_keys *load(const struct fl_tls_files *files, char problem[FL__TLS_PROBLEM_SIZE])
{
    struct fl_tls_keys *keys;
    struct fl_error_report report;
    int result = fl_tls_keys_load(&keys, files, &report);
    assert_int_equal(report.error, result);
    snprintf(problem, FL__TLS_PROBLEM_SIZE, "%.*s", FL__TLS_PROBLEM_SIZE - 1, report.text);
    assert_int_equal(result, keys ? FL_OK : FL_EINVAL);
    return keys;
}

TEST(test_a_certificate_says_whose_it_is_and_until_when)
{
    struct certificates certificates;
    struct certificate member, client;
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &member, "db1", true, certificates_cluster, 10);
    certificates_add(&certificates, &client, "app", false, certificates_cluster, 20);
    struct fl_tls_keys *one = certificates_load(&member), *other = certificates_load(&client);
    const struct fl_io_identity *identity = fl_tls_keys_identity(one);
    assert_true(identity->is_member);
    assert_string_equal(identity->name, "db1");
    assert_memory_equal(identity->cluster_id, certificates_cluster, 16);
    assert_false(fl_tls_keys_identity(other)->is_member);
    assert_string_equal(fl_tls_keys_identity(other)->name, "app");
    assert_in_range(fl_tls_keys_expiry(other) - fl_tls_keys_expiry(one), 10 * A_DAY - 60, 10 * A_DAY + 60);
    fl_tls_keys_release(one);
    fl_tls_keys_release(other);
    certificates_end(&certificates);
}

TEST(test_the_key_of_another_certificate_is_refused)
{
    struct certificates certificates;
    struct certificate one, other;
    char problem[FL__TLS_PROBLEM_SIZE] = "";
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    certificates_add(&certificates, &other, "n1", true, certificates_cluster, 10);
    one.files.key = other.files.key;
    assert_null(load(&one.files, problem));
    assert_non_null(strstr(problem, other.files.key));
    assert_non_null(strstr(problem, "it is not the key of the certificate"));
    certificates_end(&certificates);
}

TEST(test_files_that_are_missing_or_something_else_are_named)
{
    struct certificates certificates;
    struct certificate one;
    char problem[FL__TLS_PROBLEM_SIZE] = "";
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    const struct fl_tls_files missing = {"/nowhere/a.crt", one.files.key, one.files.ca};
    assert_null(load(&missing, problem));
    assert_non_null(strstr(problem, "/nowhere/a.crt cannot be used: No such file"));
    const struct fl_tls_files other = {one.files.certificate, one.files.key, one.files.key};
    assert_null(load(&other, problem));
    assert_non_null(strstr(problem, "the CA certificate"));
    certificates_end(&certificates);
}

static void write_file(const char *path, const char *bytes, size_t size)
{
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

TEST(test_files_of_the_wrong_kind_say_which_it_is)
{
    static const struct {
        const char *bytes, *certificate, *key; /* What is said where it is given as such. */
        size_t size;
    } cases[] = {
        {"", "it is empty", "it is empty", 0},
        {"\x30\x82\x01", "a binary format, DER", "a binary format, DER", 3},
        {"\xff\xfe-\0-\0", "UTF-16", "UTF-16", 6},
        {"hello", "it has no certificate", "it has no key", 5},
        {"-----BEGIN PRIVATE KEY-----\n", "it has a key, and no certificate", "its end is missing", 28},
        {"-----BEGIN CERTIFICATE-----\n", "its end is missing", "it has a certificate, and no key", 28},
        {"-----BEGIN ENCRYPTED PRIVATE KEY-----\n", "it has a key, and no cert", "the key has a password",
         38},
    };
    struct certificates certificates;
    struct certificate one;
    char problem[FL__TLS_PROBLEM_SIZE], path[192];
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    snprintf(path, sizeof path, "%s/wrong", certificates.directory);
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        const struct fl_tls_files as[] = {{path, one.files.key, one.files.ca},
                                          {one.files.certificate, one.files.key, path},
                                          {one.files.certificate, path, one.files.ca}};
        write_file(path, cases[k].bytes, cases[k].size);
        for (size_t role = 0; role < 3; role++) {
            assert_null(load(&as[role], problem));
            assert_non_null(strstr(problem, path));
            if (strstr(problem, role == 2 ? cases[k].key : cases[k].certificate) == NULL)
                fail_msg("case %zu, role %zu: %s", k, role, problem);
        }
    }
    certificates_end(&certificates);
}

/* As editors of other systems save it, and with more than is needed. */
TEST(test_files_may_have_other_line_ends_and_more_in_them)
{
    struct certificates certificates;
    struct certificate one;
    char path[192], text[8192], key[4096];
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    snprintf(path, sizeof path, "%s/all", certificates.directory);
    const char *const parts[] = {one.files.certificate, one.files.key, one.files.ca};
    size_t size = (size_t)snprintf(text, sizeof text, "\xef\xbb\xbfNotes before it\r\n");
    for (size_t part = 0; part < 3; part++) {
        FILE *file = fopen(parts[part], "re");
        assert_non_null(file);
        while (fgets(key, sizeof key, file)) {
            key[strcspn(key, "\n")] = '\0';
            size += (size_t)snprintf(text + size, sizeof text - size, "%s\r\n", key);
        }
        fclose(file);
    }
    write_file(path, text, size);
    one.files = (struct fl_tls_files){path, path, one.files.ca};
    struct fl_tls_keys *keys = certificates_load(&one);
    assert_string_equal(fl_tls_keys_identity(keys)->name, "n1");
    assert_true(fl__tls_keys_fit(keys));
    fl_tls_keys_release(keys);
    certificates_end(&certificates);
}

TEST(test_a_certificate_of_another_authority_does_not_fit)
{
    struct certificates certificates, others;
    struct certificate one, other, late;
    certificates_begin(&certificates, certificates_cluster);
    certificates_begin(&others, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    certificates_add(&certificates, &late, "n1", true, certificates_cluster, -1);
    certificates_add(&others, &other, "n1", true, certificates_cluster, 10);
    other.files.ca = one.files.ca;
    const struct certificate *const all[] = {&one, &late, &other};
    for (size_t k = 0; k < 3; k++) {
        struct fl_tls_keys *keys = certificates_load(all[k]);
        assert_int_equal(fl__tls_keys_fit(keys), all[k] != &other);
        fl_tls_keys_release(keys);
    }
    certificates_end(&certificates);
    certificates_end(&others);
}

/* Keys that are in use must not be lost by a mistake, and nobody else may read them. */
TEST(test_files_are_new_and_keys_are_private)
{
    struct certificates certificates;
    struct certificate one;
    struct stat status;
    char problem[FL__TLS_PROBLEM_SIZE] = "";
    uint8_t cluster_id[16];
    struct fl__tls_pair *read;
    char key[192];
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &one, "n1", true, certificates_cluster, 10);
    assert_int_equal(stat(one.key, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(fl__tls_pair_write(certificates.authority, one.certificate, one.key, problem), FL_EIO);
    assert_non_null(strstr(problem, "File exists"));
    snprintf(key, sizeof key, "%s/ca.key", certificates.directory);
    assert_int_equal(fl__tls_pair_read(&read, certificates.authority_file, key, problem), FL_OK);
    assert_true(fl__tls_pair_cluster(read, cluster_id));
    assert_memory_equal(cluster_id, certificates_cluster, 16);
    fl__tls_pair_release(read);
    assert_int_equal(fl__tls_pair_read(&read, certificates.authority_file, one.key, problem), FL_EIO);
    assert_non_null(strstr(problem, "not the key of the certificate"));
    certificates_end(&certificates);
}

/* The result of fl_tls_create() with these files; fl_tls_replace_keys() must agree with it. */
static int try_engine(const struct certificate *good, struct fl_tls_files files, bool is_for_clients)
{
    const struct fl_tls_options options = {.is_for_clients = is_for_clients};
    char problem[FL__TLS_PROBLEM_SIZE];
    struct fl_io *below, *engine;
    assert_int_equal(fl_io_uv_create(&below), FL_OK);
    struct fl_tls_keys *keys = load(&files, problem);
    const int result = fl_tls_create(&engine, below, keys, &options);
    fl_tls_destroy(engine);
    if (result == FL_OK)
        keys = load(&files, problem);
    assert_int_equal(fl_tls_create(&engine, below, certificates_load(good), &options), FL_OK);
    assert_int_equal(fl_tls_replace_keys(engine, keys), result);
    if (result != FL_OK)
        fl_tls_keys_release(keys);
    fl_tls_destroy(engine);
    fl_io_uv_destroy(below);
    return result;
}

TEST(test_an_engine_refuses_keys_that_cannot_authenticate_members)
{
    struct certificates certificates;
    struct certificate good;
    char problem[FL__TLS_PROBLEM_SIZE];
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &good, "db1", true, certificates_cluster, 10);
    const struct fl_tls_files no_ca = {good.certificate, good.key, NULL},
                              public_cas = {good.certificate, good.key, FL__TLS_SYSTEM};
    assert_int_equal(try_engine(&good, good.files, false), FL_OK);
    assert_int_equal(try_engine(&good, no_ca, false), FL_EINVAL);
    assert_int_equal(try_engine(&good, no_ca, true), FL_OK);
    assert_int_equal(try_engine(&good, (struct fl_tls_files){.ca = good.files.ca}, false), FL_EINVAL);
    assert_int_equal(try_engine(&good, public_cas, false), FL_EINVAL);
    assert_int_equal(try_engine(&good, public_cas, true), FL_EINVAL);
    assert_null(load(&(struct fl_tls_files){.certificate = good.certificate}, problem));
    assert_non_null(strstr(problem, "no key is given"));
    certificates_end(&certificates);
}

static int check_open_port(const struct certificate *certificate, struct fl_tls_options tls)
{
    struct fl_node_options options;
    struct fl_error_report report;
    struct fl_io *below;
    fl_node_options_init(&options);
    options.directory = "data";
    options.name = "db1";
    options.listen = "192.0.2.1:7601";
    assert_int_equal(fl_io_uv_create(&below), FL_OK);
    assert_int_equal(fl_tls_create(&options.network, below, certificates_load(certificate), &tls), FL_OK);
    const int result = fl__options_check(&options, &report);
    fl_tls_destroy(options.network);
    fl_io_uv_destroy(below);
    return result;
}

TEST(test_a_node_leaves_loopback_only_if_its_peers_need_certificates)
{
    struct certificates certificates;
    struct certificate good;
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &good, "db1", true, certificates_cluster, 10);
    assert_int_equal(check_open_port(&good, (struct fl_tls_options){0}), FL_OK);
    assert_int_equal(check_open_port(&good, (struct fl_tls_options){.is_optional = true}), FL_EINVAL);
    assert_int_equal(check_open_port(&good, (struct fl_tls_options){.is_for_clients = true}), FL_EINVAL);
    certificates_end(&certificates);
}
