/* cluster_settings_test.c - the settings of the cluster: CONFIG SET through the log, and their snapshots. */
#include "keyspace/entry/levels.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/snapshot_format.h"
#include "keyspace/store/snapshot_keys.h"
#include "keyspace/store/store.h"
#include "server/config/setting.h"
#include "server/state/server.h"
#include "support/sent_entries.h"
#include "support/server_world.h"
#include "support/snapshot_bytes.h"
#include "support/test.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define OK "+OK\r\n"
#define LIMIT "script-time-limit"
#define END_SIZE (1 + FL__SNAPSHOT_SUM_SIZE)

static const struct sent now = {.level = FL__SETTINGS_LEVEL};

/* ---------------------------------------------------------------------------------------------- the state */

TEST(test_an_entry_sets_the_limit_from_its_level_on)
{
    struct log log;
    log_begin(&log);
    assert_string_equal(
        SEND(&log, (struct sent){.level = FL__SETTINGS_LEVEL - 1}, "config", "set", LIMIT, "5"),
        "-ERR 'config|set' is about a node and cannot be applied\r\n");
    assert_int_equal(log.store->work.script_time_ms, FL__SCRIPT_TIME_DEFAULT_MS);
    assert_string_equal(SEND(&log, now, "CONFIG", "SET", "Script-Time-Limit", "5"), OK);
    assert_int_equal(log.store->work.script_time_ms, 5);
    log_end(&log);
}

TEST(test_a_wrong_entry_sets_nothing)
{
    const struct sent queued = {.level = FL__SETTINGS_LEVEL, .in_transaction = true};
    struct log log;
    log_begin(&log);
    assert_int_equal(*SEND(&log, now, "config", "set", LIMIT, "0"), '-');
    assert_int_equal(*SEND(&log, now, "config", "set", LIMIT, "600001"), '-');
    assert_int_equal(*SEND(&log, now, "config", "set", LIMIT, "5", "maxmemory", "1"), '-');
    assert_int_equal(*SEND(&log, now, "config", "set", LIMIT, "5", LIMIT), '-');
    assert_int_equal(*SEND(&log, now, "config", "get", LIMIT, "5"), '-');
    assert_non_null(strstr(SEND(&log, queued, "config", "set", LIMIT, "5"), "cannot be applied"));
    assert_non_null(
        strstr(SEND(&log, now, "eval", "redis.call('config','set','" LIMIT "',5)", "0"), "not allowed"));
    assert_int_equal(log.store->work.script_time_ms, FL__SCRIPT_TIME_DEFAULT_MS);
    log_end(&log);
}

TEST(test_only_a_changed_setting_is_in_snapshots_and_in_the_hash)
{
    struct log changed, plain;
    log_begin(&changed);
    log_begin(&plain);
    assert_string_equal(SEND(&changed, now, "config", "set", LIMIT, "600000"), OK);
    tick(&plain);
    assert_int_not_equal(fl__store_hash(changed.store), fl__store_hash(plain.store));
    assert_int_equal(snapshot_take(changed.store).size,
                     snapshot_take(plain.store).size + FL__SETTING_SECTION_SIZE);
    assert_string_equal(SEND(&changed, now, "config", "set", LIMIT, "2000"), OK);
    tick(&plain);
    assert_int_equal(fl__store_hash(changed.store), fl__store_hash(plain.store));
    assert_int_equal(snapshot_take(changed.store).size, FL__SNAPSHOT_HEAD_SIZE + END_SIZE);
    log_end(&changed);
    log_end(&plain);
}

static void count_key(void *count, const struct fl__listed_key *key)
{
    (void)key;
    ++*(int *)count;
}

TEST(test_a_snapshot_has_the_setting_of_its_beginning)
{
    struct log log;
    int key_count = 0;
    log_begin(&log);
    SEND(&log, now, "set", "a", "1");
    SEND(&log, now, "config", "set", LIMIT, "7");
    assert_int_equal(fl__snapshot_write_begin(log.store), FL_OK);
    SEND(&log, now, "config", "set", LIMIT, "8");
    const struct snapshot snapshot = snapshot_finish(log.store);
    assert_int_equal(snapshot_load(log.store, &snapshot), FL_OK);
    assert_int_equal(log.store->work.script_time_ms, 7);

    struct fl__snapshot_keys *peek = fl__snapshot_keys_create(log.store, 0);
    assert_int_equal(
        fl__snapshot_keys_feed(peek, (struct fl__bytes){snapshot.data, snapshot.size}, count_key, &key_count),
        FL_OK);
    assert_int_equal(key_count, 1);
    fl__snapshot_keys_destroy(peek);

    SEND(&log, now, "del", "a"); /* Now sections stand before the setting and behind it. */
    SEND(&log, now, "acl", "setuser", "ann");
    SEND(&log, now, "script", "load", "return 1");
    snapshot_reload(&log);
    assert_int_equal(log.store->work.script_time_ms, 7);
    log_end(&log);
}

TEST(test_another_state_brings_the_default_back)
{
    struct log log;
    log_begin(&log);
    const struct snapshot plain = snapshot_take(log.store);
    SEND(&log, now, "config", "set", LIMIT, "7");
    assert_int_equal(snapshot_load(log.store, &plain), FL_OK);
    assert_int_equal(log.store->work.script_time_ms, FL__SCRIPT_TIME_DEFAULT_MS);
    SEND(&log, now, "config", "set", LIMIT, "7");
    assert_int_equal(fl__store_load(log.store, NULL, 0), FL_OK); /* The log follows from its first entry. */
    tick(&log);
    assert_int_equal(log.store->work.script_time_ms, FL__SCRIPT_TIME_DEFAULT_MS);
    log_end(&log);
}

/* Loads an empty state with these sections and a right checksum. */
static int load_sections(const char *sections, size_t size)
{
    struct log log;
    log_begin(&log);
    tick(&log);
    struct snapshot snapshot = snapshot_take(log.store);
    memcpy(snapshot.data + FL__SNAPSHOT_HEAD_SIZE, sections, size);
    char *end = snapshot.data + FL__SNAPSHOT_HEAD_SIZE + size;
    fl__put_number(&end, FL__SECTION_END, 1);
    fl__put_number(&end, XXH64(snapshot.data, FL__SNAPSHOT_HEAD_SIZE + size, 0), FL__SNAPSHOT_SUM_SIZE);
    snapshot.size = (size_t)(end - snapshot.data);
    const int result = snapshot_load(log.store, &snapshot);
    log_end(&log);
    return result;
}

#define LOAD(sections) load_sections(sections, sizeof(sections) - 1)
#define SEVEN "\11\0\0\7\0\0\0\0\0\0\0"
#define DELETION "\10\0\0\1\0\0\0\0\0\0\0"

TEST(test_a_section_that_no_state_writes_is_refused)
{
    assert_int_equal(LOAD(DELETION SEVEN), FL_OK);
    assert_int_equal(LOAD(SEVEN DELETION), FL_EDAMAGED);
    assert_int_equal(LOAD(SEVEN SEVEN), FL_EDAMAGED);
    assert_int_equal(LOAD("\11\0\0\320\7\0\0\0\0\0\0"), FL_EDAMAGED); /* The default. */
    assert_int_equal(LOAD("\11\0\0\0\0\0\0\0\0\0\0"), FL_EVERSION);
    assert_int_equal(LOAD("\11\0\0\7\0\0\0\1\0\0\0"), FL_EVERSION);
    assert_int_equal(LOAD("\11\377\0\7\0\0\0\0\0\0\0"), FL_EVERSION);
}

static uint32_t record_backup(struct log *log, uint64_t saved_s)
{
    char text[24];
    snprintf(text, sizeof text, "%llu", (unsigned long long)saved_s);
    assert_string_equal(
        SEND(log, (struct sent){.level = FL__BACKUP_STATE_LEVEL}, "fairlead", "backupstate", "saved", text),
        OK);
    return log->store->cluster.backup_date_s;
}

TEST(test_the_date_of_the_last_backup_rises_but_never_beyond_the_present)
{
    struct log log;
    log_begin(&log);
    log.time_us = 5000000000u;
    tick(&log);
    const uint64_t now_s = fl__store_date_us(log.store) / 1000000;
    assert_int_equal(record_backup(&log, now_s - 100), now_s - 100);
    assert_int_equal(record_backup(&log, now_s - 200), now_s - 100);
    snapshot_reload(&log);
    assert_int_equal(log.store->cluster.backup_date_s, now_s - 100);
    assert_int_equal(record_backup(&log, now_s + 100), now_s);
    log.store->cluster.backup_date_s += 1000; /* The date has been set back since. */
    assert_int_equal(record_backup(&log, now_s - 50), now_s - 50);
    log_end(&log);
}

TEST(test_backups_are_recorded_only_from_their_level_on_and_outside_transactions)
{
    const struct sent early = {.level = FL__BACKUP_STATE_LEVEL - 1},
                      alone = {.level = FL__BACKUP_STATE_LEVEL},
                      queued = {.level = FL__BACKUP_STATE_LEVEL, .in_transaction = true};
    struct log log;
    log_begin(&log);
    assert_non_null(
        strstr(SEND(&log, early, "fairlead", "backupstate", "maxage", "5"), "unknown subcommand"));
    assert_int_equal(*SEND(&log, early, "config", "set", "backup-max-age", "5"), '-');
    assert_non_null(strstr(SEND(&log, queued, "fairlead", "backupstate", "maxage", "5"), "not allowed"));
    assert_int_equal(*SEND(&log, alone, "fairlead", "backupstate", "maxage", "-1"), '-');
    assert_int_equal(*SEND(&log, alone, "fairlead", "backupstate", "maxage", "4294967296"), '-');
    assert_int_equal(*SEND(&log, alone, "fairlead", "backupstate", "other", "5"), '-');
    assert_int_equal(log.store->cluster.backup_max_age_s, 0);
    assert_string_equal(SEND(&log, alone, "fairlead", "backupstate", "maxage", "5"), OK);
    assert_int_equal(log.store->cluster.backup_max_age_s, 5);
    assert_string_equal(SEND(&log, alone, "config", "set", "backup-max-age", "4294967295"), OK);
    snapshot_reload(&log);
    assert_int_equal(log.store->cluster.backup_max_age_s, UINT32_MAX);
    log_end(&log);
}

/* --------------------------------------------------------------------------------------------- the server */

static struct world *begin(void)
{
    struct world *world = world_create();
    world_wait(world, 200000);
    return world;
}

#define SHOWN(size, value) "*2\r\n$17\r\n" LIMIT "\r\n$" #size "\r\n" #value "\r\n"

TEST(test_config_set_proposes_an_entry_and_config_get_shows_the_result)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG GET script-t*", SHOWN(4, 2000));
    const uint64_t proposed = world->node->proposed;
    client_send(client, "CONFIG SET " LIMIT " 30000\r\nCONFIG GET " LIMIT "\r\n");
    expect_text(client, OK SHOWN(5, 30000));
    assert_int_equal(world->node->proposed, proposed + 1);
    expect_part(client, "INFO commandstats", "cmdstat_config|set:calls=1,");
    assert_false(world->server->config->is_set[fl__setting_find(fl__bytes_of(LIMIT))]); /* CONFIG REWRITE */

    expect(client, "CONFIG SET lua-time-limit 1", OK); /* As before: kept by this node, without effect. */
    expect(client, "CONFIG GET busy-reply-threshold", "*2\r\n$20\r\nbusy-reply-threshold\r\n$1\r\n1\r\n");
    expect(client, "CONFIG GET " LIMIT, SHOWN(5, 30000));
    assert_int_equal(world->node->proposed, proposed + 1);
    world_destroy(world);
}

TEST(test_a_refused_config_set_proposes_nothing)
{
    struct world *world = begin();
    struct fl_io_stream *client = client_connect(world);
    const uint64_t proposed = world->node->proposed;
    expect_part(client, "CONFIG SET " LIMIT " 0", "between 1 and 600000 inclusive");
    expect_part(client, "CONFIG SET " LIMIT " 5s", "couldn't be parsed into an integer");
    expect_part(client, "CONFIG SET " LIMIT " 5 " LIMIT " 6", "duplicate parameter");
    expect_part(client, "CONFIG SET " LIMIT " 5 hz often", "couldn't be parsed into an integer");
    expect_part(client, "MULTI\r\nCONFIG SET " LIMIT " 5\r\nEXEC", "cannot be set in a transaction");
    expect_part(client, "ONCE t CONFIG SET " LIMIT " 5", "cannot be used with ONCE");
    assert_int_equal(world->node->proposed, proposed);
    expect(client, "CONFIG GET hz", "*2\r\n$2\r\nhz\r\n$2\r\n10\r\n");
    world_destroy(world);
}

TEST(test_the_right_to_set_is_checked_where_the_entry_stands)
{
    struct world *world = begin();
    struct fl_io_stream *admin = client_connect(world), *ann = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw +config|set", OK);
    expect(ann, "AUTH ann pw", OK);
    expect(ann, "CONFIG SET " LIMIT " 5", OK);
    world->node->holds_proposals = true;
    client_send(admin, "ACL SETUSER ann -@admin\r\n");
    client_send(ann, "CONFIG SET " LIMIT " 6\r\n");
    assert_int_equal(world->node->waiting, 2);
    world->node->holds_proposals = false;
    world_run(world);
    expect_text(admin, OK);
    expect_text(ann, "-NOPERM this user has no permissions to run the 'config|set' command\r\n");
    expect(admin, "CONFIG GET " LIMIT, SHOWN(1, 5));
    world_destroy(world);
}

TEST(test_a_configuration_file_cannot_set_it)
{
    const struct fl_server_setting setting = {LIMIT, "5"};
    struct fl_server_options options;
    struct fl_error_report report;
    world_options(&options);
    options.settings = &setting;
    options.setting_count = 1;
    assert_int_equal(fl_server_check_options(&options, &report), FL_EINVAL);
    assert_non_null(strstr(report.text, "use CONFIG SET on any running node"));
}
