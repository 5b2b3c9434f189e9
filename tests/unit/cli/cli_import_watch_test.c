/* cli_import_watch_test.c - what `import` concludes from two answers of its source to INFO. */
#include "cli/import/import_cluster.h"
#include "cli/import/import_source.h"
#include "cli/import/import_watch.h"
#include "client/client.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define MASTER "role:master\r\nmaster_replid:aa\r\nmaster_replid2:00\r\n"
#define REPLICA "role:slave\r\nmaster_link_status:up\r\nmaster_replid:aa\r\nmaster_replid2:00\r\n"
#define CALLS(command, count) "cmdstat_" command ":calls=" #count ",usec=1\r\n"

struct fixture {
    struct fl__source source;
    struct fl__source_watch watch;
    int first, second; /* The server's ends of the source's and of the watcher's connection. */
};

static int connect_to(struct fl__talk *talk)
{
    int files[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, files), 0);
    *talk = (struct fl__talk){.is_open = true, .is_connected = true, .socket = files[0], .interrupts = -1};
    return files[1];
}

/* `letters` are those of notify-keyspace-events; NULL: the setting will not be asked for. */
static void answer(int file, const char *info, const char *letters)
{
    assert_true(dprintf(file, "$%zu\r\n%s\r\n", strlen(info), info) > 0);
    if (letters != NULL)
        assert_true(dprintf(file, "*2\r\n$1\r\nn\r\n$%zu\r\n%s\r\n", strlen(letters), letters) > 0);
}

static struct fixture *begin(const char *info, const char *letters, bool is_accepted)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    assert_non_null(fixture);
    fixture->source.is_master = true;
    fixture->source.asker.timeout = 60000000;
    fixture->first = connect_to(&fixture->source.talk);
    answer(fixture->first, info, letters);
    assert_int_equal(fl__source_watch_open(&fixture->watch, &fixture->source, letters != NULL), is_accepted);
    fixture->second = connect_to(&fixture->watch.connection.talk);
    return fixture;
}

static void end(struct fixture *fixture)
{
    fl__source_watch_close(&fixture->watch);
    fl__source_close(&fixture->source);
    close(fixture->first);
    close(fixture->second);
    free(fixture);
}

static bool look(struct fixture *fixture, const char *info, const char *letters)
{
    answer(fixture->second, info, letters);
    return fl__source_watch_check(&fixture->watch, true);
}

TEST(test_changes_without_events_end_the_import)
{
    static const char *const cases[][3] = {
        {MASTER "run_id:1\r\n", MASTER "run_id:2\r\n", "restarted"},
        {MASTER, REPLICA, "has become a replica"},
        {"master_replid2:0c\r\n" MASTER, "master_replid:bb\r\nmaster_replid2:0c\r\n" MASTER, "for a while"},
        {REPLICA, MASTER, "master has changed"},
        {REPLICA, "master_replid:bb\r\n" REPLICA, "master has changed"},
        {REPLICA, "master_link_status:down\r\n" REPLICA, "lost the connection"},
        {MASTER, MASTER "loading:1\r\n", "loaded its keys again"},
        {REPLICA, REPLICA "rdb_last_load_keys_loaded:5\r\n", "loaded its keys again"},
        {MASTER, MASTER CALLS("flushall", 1), "FLUSHALL"},
        {MASTER CALLS("flushdb", 7), MASTER CALLS("flushdb", 8), "FLUSHDB"},
        {REPLICA, REPLICA CALLS("swapdb", 1), "SWAPDB"},
        {MASTER, MASTER CALLS("replicaof", 2), "REPLICAOF"},
        {MASTER, MASTER CALLS("slaveof", 2), "REPLICAOF"},
        {MASTER, MASTER CALLS("failover", 1), "FAILOVER"},
        {MASTER, MASTER CALLS("debug", 1), "DEBUG"},
        {MASTER CALLS("info", 1), MASTER CALLS("info", 1), "RESETSTAT"},
        {MASTER "total_commands_processed:9\r\n", MASTER "total_commands_processed:8\r\n", "RESETSTAT"},
        {MASTER "total_connections_received:2\r\n", MASTER "total_connections_received:1\r\n", "RESETSTAT"},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct fixture *fixture = begin(cases[k][0], NULL, true);
        if (look(fixture, cases[k][1], NULL) || strstr(fixture->source.problem.text, cases[k][2]) == NULL)
            fail_msg("case %zu: \"%s\"", k, fixture->source.problem.text);
        assert_true(fixture->source.has_changed);
        end(fixture);
    }
}

TEST(test_harmless_changes_do_not)
{
    static const char *const cases[][2] = {
        {MASTER CALLS("flushall", 3) CALLS("info", 1), MASTER CALLS("flushall", 3) CALLS("info", 2)},
        {"master_replid2:0c\r\n" MASTER,
         "master_replid:bb\r\n" MASTER}, /* Its first replica has connected. */
        {REPLICA, REPLICA CALLS("config|set", 1)},
        {"fairlead_version:1\r\n" MASTER, "fairlead_version:1\r\n" REPLICA},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct fixture *fixture = begin(cases[k][0], NULL, true);
        assert_true(look(fixture, cases[k][1], NULL));
        assert_true(fixture->watch.is_checked && !fixture->watch.has_doubt);
        end(fixture);
    }
}

TEST(test_migrating_keys_matter_in_a_redis_cluster_only)
{
    struct fixture *fixture = begin(MASTER, NULL, true);
    assert_true(look(fixture, MASTER CALLS("migrate", 1), NULL));
    fixture->source.is_part = true;
    assert_false(look(fixture, MASTER CALLS("migrate", 2), NULL));
    end(fixture);
}

TEST(test_a_source_that_may_lack_keys_or_events_is_refused)
{
    end(begin(MASTER "loading:1\r\n", NULL, false));
    end(begin("master_link_status:down\r\n" REPLICA, NULL, false));
    end(begin(REPLICA, "AE", false));
    end(begin(MASTER, "AK", false));
    end(begin(MASTER, "g$lshzxeE", false)); /* A new stream would not be reported as left behind. */
    end(begin(MASTER, "g$lshzxetE", true));
}

TEST(test_events_that_are_off_end_the_import)
{
    struct fixture *fixture = begin(MASTER, "AE", true);
    assert_true(look(fixture, MASTER, "AE"));
    assert_false(look(fixture, MASTER, "Eg"));
    assert_non_null(strstr(fixture->source.problem.text, "CONFIG SET notify-keyspace-events EA"));
    end(fixture);
}

TEST(test_a_setting_changed_between_two_looks_is_a_doubt)
{
    struct fixture *fixture = begin(MASTER CALLS("config|set", 1), "AE", true);
    assert_true(look(fixture, MASTER CALLS("config|set", 1) CALLS("config|get", 9), "AE"));
    assert_false(fixture->watch.has_doubt);
    assert_true(look(fixture, MASTER CALLS("config|set", 3), "AE"));
    assert_true(look(fixture, MASTER CALLS("config|set", 3), "AE"));
    assert_true(fixture->watch.has_doubt);
    end(fixture);
}

TEST(test_before_redis_7_every_foreign_config_is_a_doubt)
{
    struct fixture *fixture = begin(MASTER CALLS("config", 1), "AE", true);
    assert_true(look(fixture, MASTER CALLS("config", 2), "AE"));
    assert_true(look(fixture, MASTER CALLS("config", 3), "AE"));
    assert_false(fixture->watch.has_doubt);
    assert_true(look(fixture, MASTER CALLS("config", 5), "AE"));
    assert_true(fixture->watch.has_doubt);
    end(fixture);
}

TEST(test_a_look_without_an_answer_does_not_count)
{
    struct fixture *fixture = begin(MASTER, NULL, true);
    assert_true(look(fixture, MASTER, NULL) && fixture->watch.is_checked);
    assert_int_equal(shutdown(fixture->second, SHUT_RDWR), 0);
    assert_true(fl__source_watch_check(&fixture->watch, true));
    assert_false(fixture->watch.is_checked || fixture->watch.connection.talk.is_open);
    end(fixture);
}

TEST(test_another_owner_of_a_slot_ends_the_import)
{
    static const char *const views[] = {"a :1 myself,master - 0 0 1 connected 0-9\n",
                                        "b :1 myself,master - 0 0 1 connected 0-9\n",
                                        "a :1 myself,master - 0 0 1 connected 0-9 [3->-b]\n"};
    for (size_t k = 0; k < 3; k++) {
        struct fixture *fixture = begin(MASTER, NULL, true);
        fixture->watch.slots = fl__slot_map_read(views[0]);
        answer(fixture->second, MASTER, NULL);
        assert_int_equal(look(fixture, views[k], NULL), k == 0);
        assert_int_equal(fixture->source.has_changed, k != 0);
        end(fixture);
    }
}
