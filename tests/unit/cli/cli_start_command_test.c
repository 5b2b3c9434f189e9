/* cli_start_command_test.c - the commands that `recover` and `backup restore` print for several machines. */
#include "cli/common/verb.h"
#include "cli/serve/start_command.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const struct fl_node_member first = {.name = "db1", .address = "10.0.0.1:7601"},
                                   second = {.name = "db2", .address = "10.0.0.2:7601"};

/* `options` are those behind "--", separated by blanks. */
static void begin(struct fl__start *start, const char *directory, char *options)
{
    char *words[32];
    struct fl__command_line call = {.program = "fairlead", .rest = words};
    while (options != NULL)
        words[call.rest_count++] = strsep(&options, " ");
    assert_true(fl__start_init(start, &call));
    start->directory = directory;
    start->self = first;
}

static void check(char *command, const char *expected)
{
    assert_string_equal(command, expected);
    free(command);
}

TEST(test_another_machine_gets_its_own_addresses_and_files)
{
    struct fl__start start;
    char options[] =
        "--listen 10.0.0.1:7600 --peer 10.0.0.1:7601 --web 127.0.0.1:7602 --password-file /db10/pw "
        "--tls-cert /etc/db1.crt --bootstrap db1=10.0.0.1:7601";
    begin(&start, "/my data", options);
    check(fl__start_other(&start, &second, true),
          "fairlead serve --dir '/my data' --name db2 --listen 10.0.0.2:7600 --peer 10.0.0.2:7601 "
          "--web 127.0.0.1:7602 --password-file /db10/pw --tls-cert /etc/db2.crt --join 10.0.0.1:7601");
    check(fl__start_ask(&start, "status"), "fairlead status --node 10.0.0.1:7600 --password-file /db10/pw");
    fl__start_release(&start);
}

TEST(test_nodes_that_listen_on_all_addresses_advertise_their_own)
{
    struct fl__start start;
    char options[] = "--listen 0.0.0.0:7600 --peer 0.0.0.0:7601 --insecure";
    begin(&start, "/data/db1", options);
    check(
        fl__start_own(&start),
        "fairlead serve --dir /data/db1 --listen 0.0.0.0:7600 --peer 0.0.0.0:7601 --advertise 10.0.0.1 --insecure");
    check(fl__start_other(&start, &second, true),
          "fairlead serve --dir /data/db2 --name db2 --listen 0.0.0.0:7600 --peer 0.0.0.0:7601 "
          "--advertise 10.0.0.2 --insecure --join 10.0.0.1:7601");
    fl__start_release(&start);
}

TEST(test_only_this_node_gets_its_zone)
{
    struct fl__start start;
    char options[] = "--zone a";
    begin(&start, "/data", options);
    char *own = fl__start_own(&start), *other = fl__start_other(&start, &second, true);
    assert_non_null(strstr(own, "--zone a"));
    assert_null(strstr(other, "--zone"));
    free(own);
    free(other);
    fl__start_release(&start);
}

static void write_damaged_note(const char *path, uint64_t *random)
{
    char text[] = "given listen 10.0.0.1:7600\nfile peer 10.0.0.1:7601\ngiven insecure true\n"
                  "given password-file /etc/a b\nfile web off\ngiven newer-option 1\n";
    for (unsigned k = 0; k < 4; k++) {
        *random = *random * 6364136223846793005u + 1442695040888963407u;
        text[(*random >> 33) % sizeof text] = (char)(*random >> 56);
    }
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_int_equal(fwrite(text, 1, sizeof text, file), sizeof text);
    assert_int_equal(fclose(file), 0);
}

/* The node's user can write the note, and root reads what becomes of it on a terminal. */
TEST(test_a_damaged_note_gives_one_printable_line)
{
    char directory[256], path[300];
    uint64_t random = 1, known = 0;
    snprintf(directory, sizeof directory, "%s/fairlead-start-XXXXXX",
             getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/last-start", directory);
    for (uint64_t round = 0; round < seeds_count(1500, 100000); round++) {
        struct fl__start start;
        write_damaged_note(path, &random);
        begin(&start, directory, NULL);
        fl__start_recall(&start);
        known += start.is_known;
        char *command = fl__start_other(&start, &second, true);
        for (const char *at = command; *at != '\0'; at++)
            assert_true((unsigned char)*at >= ' ');
        free(command);
        fl__start_release(&start);
    }
    assert_true(known > 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}
