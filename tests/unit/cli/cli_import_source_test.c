/* cli_import_source_test.c - how `import` reads URLs, the replies of a Redis Cluster, and repeated keys. */
#include "cli/import/import_cluster.h"
#include "cli/import/import_seen.h"
#include "cli/import/import_url.h"
#include "client/client.h"
#include "support/test.h"

#include <stdio.h>

#include <stdlib.h>
#include <string.h>

static uint64_t draw(uint64_t *random)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return *random >> 33;
}

TEST(test_urls_are_read)
{
    static const struct {
        const char *text, *address, *user, *password;
        int database;
        bool is_encrypted;
    } cases[] = {
        {"10.0.0.9:7000", "10.0.0.9:7000", "", "", -1, false},
        {"redis://cache", "cache:6379", "", "", -1, false},
        {"REDISS://[::1]/", "[::1]:6379", "", "", -1, true},
        {"valkeys://u%3a:p%40:q@r@[fe80::1]:1/15", "[fe80::1]:1", "u:", "p@:q@r", 15, true},
        {"valkey://:p@h:2/0", "h:2", "", "p", 0, false},
        {"redis://p@h", "h:6379", "", "p", -1, false},
    };
    struct fl__source_url url;
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        assert_null(fl__source_url_parse(cases[k].text, &url));
        assert_string_equal(url.address, cases[k].address);
        assert_string_equal(url.user, cases[k].user);
        assert_string_equal(url.password, cases[k].password);
        assert_int_equal(url.has_database ? (int)url.database : -1, cases[k].database);
        assert_int_equal(url.is_encrypted, cases[k].is_encrypted);
    }
}

TEST(test_malformed_urls_are_refused)
{
    static const char *const texts[] = {"",
                                        "cache",
                                        "http://h",
                                        "redis://",
                                        "redis://:p@",
                                        "redis://h:",
                                        "redis://h:0",
                                        "redis://h:65536",
                                        "redis://::1",
                                        "redis://[::1",
                                        "redis://h/x",
                                        "redis://h/-1",
                                        "redis://h/1/2",
                                        "redis://h/4294967296",
                                        "redis://h?db=1",
                                        "redis://:%4@h",
                                        "redis://:%zz@h",
                                        "redis://:%00@h",
                                        "redis://:a/b@h",
                                        "redis://h/0?password=a@b",
                                        ":p@h:1",
                                        "p@h:1"};
    struct fl__source_url url;
    char long_text[FL__URL_SECRET_SIZE + 32];
    for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++) {
        if (fl__source_url_parse(texts[k], &url) == NULL)
            fail_msg("%s was taken", texts[k]);
    }
    for (int size = FL__URL_SECRET_SIZE - 1; size <= FL__URL_SECRET_SIZE; size++) {
        snprintf(long_text, sizeof long_text, "redis://:%0*d@h", size, 0);
        assert_int_equal(fl__source_url_parse(long_text, &url) == NULL, size < FL__URL_SECRET_SIZE);
    }
}

TEST(test_any_password_survives_encoding_and_is_hidden)
{
    uint64_t random = 1;
    for (unsigned round = 0; round < 2000; round++) {
        char password[24] = "", text[128] = "redis://u:", *words[] = {text};
        size_t used = strlen(text);
        struct fl__source_url url;
        for (size_t k = 0, size = draw(&random) % sizeof password; k < size; k++) {
            const unsigned byte = 1 + (unsigned)(draw(&random) % 255);
            const bool is_plain = strchr("%/?#", (int)byte) == NULL && draw(&random) % 2 == 0;
            password[k] = (char)byte;
            used += (size_t)snprintf(text + used, sizeof text - used, is_plain ? "%c" : "%%%02x", byte);
        }
        snprintf(text + used, sizeof text - used, "@h");
        char **originals = fl__urls_hide(1, words);
        assert_memory_equal(text, (char[sizeof text]){"redis://..."}, sizeof text);
        assert_null(fl__source_url_parse(originals[0], &url));
        assert_string_equal(url.password, password);
        free((void *)originals);
    }
}

#define NODE(id, flags, slots) id " 10.0.0.1:1@2,name " flags " - 0 17 3 connected" slots "\n"

TEST(test_views_of_slots_are_equal_only_if_their_owners_are)
{
    const struct fl__slot_map first = fl__slot_map_read(
        NODE("a", "myself,master", " 0-9 12") NODE("b", "master", " 10-11") NODE("c", "slave", ""));
    const struct fl__slot_map same = fl__slot_map_read(NODE("d", "myself,master", " [3-<-a]") NODE(
        "b", "master,fail?", " 10-11\r") NODE("a", "master", " 0-9 12"));
    const struct fl__slot_map swapped =
        fl__slot_map_read(NODE("b", "myself,master", " 0-9 12") NODE("a", "master", " 10-11"));
    assert_true(first.owners == 2 && first.is_owner && !first.is_migrating);
    assert_true(same.owners == 2 && !same.is_owner && same.is_migrating);
    assert_true(first.digest == same.digest && first.digest != swapped.digest);
}

static unsigned read_masters(const char *reply, struct fl__master_address *out)
{
    struct fl__answer answer = {.size = 0};
    assert_true(fl__answer_add(&answer, reply, strlen(reply)));
    assert_int_equal(fl__answer_next(&answer), FL__READ_WHOLE);
    const unsigned count = fl__masters_read(&answer, "asked", out);
    fl__answer_release(&answer);
    return count;
}

#define RANGE(host, port) "*4\r\n:0\r\n:1\r\n*3\r\n" host "\r\n:" #port "\r\n+id\r\n*2\r\n+replica\r\n:9\r\n"

TEST(test_each_master_is_named_once)
{
    struct fl__master_address masters[4];
    assert_int_equal(
        read_masters("*4\r\n" RANGE("+::1", 1) RANGE("$-1", 2) RANGE("+::1", 1) RANGE("$0\r\n", 3), masters),
        3);
    assert_string_equal(masters[0].address, "[::1]:1");
    assert_string_equal(masters[1].address, "asked:2");
    assert_string_equal(masters[2].address, "asked:3");
    assert_int_equal(read_masters("*2\r\n" RANGE("+h", 1) RANGE("+?", 2), masters), 0);
    assert_int_equal(read_masters("*1\r\n" RANGE("+h", 65537), masters), 0);
    assert_int_equal(read_masters("*1\r\n*2\r\n:0\r\n:1\r\n", masters), 0);
    assert_int_equal(read_masters("*0\r\n", masters), 0);
}

TEST(test_a_key_is_new_exactly_once)
{
    static bool was_added[20000];
    struct fl__seen_keys seen = {.count = 0};
    uint64_t random = 2;
    for (unsigned round = 0; round < 50000; round++) {
        const uint64_t number = draw(&random) % sizeof was_added;
        const struct fl__word key = {(const char *)&number, number == 0 ? 0 : sizeof number};
        assert_int_equal(fl__seen_keys_add(&seen, key), !was_added[number]);
        was_added[number] = true;
    }
    fl__seen_keys_release(&seen);
}
