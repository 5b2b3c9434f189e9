/* sqlite_example_test.c - examples/sqlite_state.h on real databases, without a node. A command is SQL. */
#include "../../../examples/sqlite_state.h"

#include "support/seeds.h"
#include "support/test.h"

#include <inttypes.h>

#define COMMANDS 200
#define COUNT_OF(array) (sizeof(array) / sizeof *(array))
#define MANY_ROWS(count)                                                                                     \
    "WITH n(k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM n LIMIT " #count                                     \
    ") INSERT INTO notes (v) SELECT zeroblob(4000) FROM n"

static const char schema[] =
    "CREATE TABLE parents (id INTEGER PRIMARY KEY, v UNIQUE CHECK (v != 3));"
    "CREATE TABLE late (id INTEGER PRIMARY KEY AUTOINCREMENT, p REFERENCES parents DEFERRABLE INITIALLY DEFERRED);"
    "CREATE TABLE early (p REFERENCES parents ON DELETE CASCADE);"
    "CREATE TABLE notes (id INTEGER PRIMARY KEY, v);"
    "CREATE TABLE stamps (at DEFAULT CURRENT_TIMESTAMP, r DEFAULT (random()));"
    "CREATE VIRTUAL TABLE words USING fts5(v);"
    "CREATE TRIGGER no AFTER INSERT ON notes BEGIN SELECT CASE new.v WHEN 1 THEN RAISE(ROLLBACK, 'one') "
    "WHEN 2 THEN RAISE(FAIL, 'two') WHEN 3 THEN RAISE(ABORT, 'three') END; END";

struct member {
    struct sqlite_state state; /* First. */
    char directory[64];
};

static int append_row(void *context, int count, char **values, char **names)
{
    char **text = context;
    (void)names;
    for (int k = 0; k < count; k++)
        *text = sqlite3_mprintf("%z%s,", *text, values[k]);
    return 0;
}

static bool execute(struct sqlite_state *state, const struct fl_entry *entry, char **result)
{
    return sqlite3_exec(state->database, entry->data, append_row, result, NULL) == SQLITE_OK;
}

static struct sqlite_state *create_member(void)
{
    struct member *member = calloc(1, sizeof *member);
    assert_non_null(member);
    snprintf(member->directory, sizeof member->directory, "%s/sqlite-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    member->state.directory = mkdtemp(member->directory);
    member->state.schema = schema;
    member->state.execute = execute;
    assert_int_equal(open_database(&member->state), FL_OK);
    return &member->state;
}

static void destroy_member(struct sqlite_state *state)
{
    char path[4096];
    close_database(state);
    assert_int_equal(unlink(path_of(state, "state.db", path)), 0);
    assert_int_equal(rmdir(state->directory), 0);
    free(state);
}

static uint64_t sum_of(struct sqlite_state *state)
{
    uint64_t sum = 0;
    assert_int_equal(on_disk.deferred_checksum(state, &sum), FL_OK);
    return sum;
}

static void expect(struct sqlite_state *state, const char *sql, const char *text)
{
    const struct fl_entry entry = {.data = sql, .wall_us = 86400000000};
    struct result result = {0};
    assert_true(store(state, &(struct fl_batch){.entries = &entry, .count = 1}, &result));
    assert_string_equal(result.text ? result.text : "", text);
    sqlite3_free(result.text);
}

/* --------------------------------------------------------------------------------------------- random SQL */

/* Each # stands for a digit. The first PLAIN_COUNT patterns mean the same to a plain SQLite. */
#define PLAIN_COUNT 22
static const char *const patterns[] = {
    "INSERT INTO parents VALUES (#, #)",
    "INSERT OR FAIL INTO parents VALUES (#, #), (#, #)",
    "INSERT OR ROLLBACK INTO parents VALUES (#, #)",
    "REPLACE INTO parents VALUES (#, #)",
    "UPDATE OR FAIL parents SET v = v + 1 WHERE id > #",
    "DELETE FROM parents WHERE id = # RETURNING v",
    "INSERT INTO late (p) VALUES (#) RETURNING id",
    "INSERT INTO late (p) VALUES (7); INSERT OR IGNORE INTO parents VALUES (7, #)",
    "DELETE FROM late WHERE p > #",
    "INSERT INTO early VALUES (#)",
    "INSERT INTO notes (v) VALUES (#), (#.5)",
    "INSERT INTO notes VALUES ('text', #)",
    "SELECT json(iif(# > 3, '1', '{'))",
    "SELECT count(*), sum(v) FROM notes",
    "CREATE TABLE t# (v UNIQUE)",
    "INSERT INTO t# VALUES (#)",
    "ALTER TABLE t# ADD c# DEFAULT # CHECK (v > 2)",
    "ALTER TABLE t# RENAME TO t#",
    "DROP TABLE IF EXISTS t#",
    "INSERT INTO words VALUES ('w# w#')",
    "SELECT rowid FROM words('w#')",
    "PRAGMA user_version; PRAGMA user_version = #",
    "INSERT INTO stamps DEFAULT VALUES RETURNING *",
    "INSERT INTO stamps VALUES (julianday('now'), randomblob(#))",
    "SELECT last_insert_rowid()",
    "SELECT changes()",
    "SELECT total_changes()",
    "INSERT INTO notes VALUES (9223372036854775807, 0)",
    "INSERT INTO late VALUES (9223372036854775807, NULL)",
    "SELECT hex(bytes) FROM fairlead_position",
    "PRAGMA defer_foreign_keys = ON",
    "CREATE TEMP TABLE t# (v)",
    "CREATE TABLE temp.t# (v)",
    "ATTACH ':memory:' AS other",
    "COMMIT",
    "SAVEPOINT one",
};

struct script {
    uint64_t random;
    char sql[COMMANDS][256];
    struct fl_entry entries[COMMANDS];
    struct result results[COMMANDS];
};

static uint32_t below(struct script *script, size_t limit)
{
    return (uint32_t)(mix(script->random++) % limit);
}

static void draw_script(struct script *script, uint64_t seed, size_t pattern_count)
{
    *script = (struct script){.random = mix(seed)};
    for (uint32_t k = 0; k < COMMANDS; k++) {
        const char *first = patterns[below(script, pattern_count)];
        snprintf(script->sql[k], sizeof *script->sql, "%s; %s", first,
                 below(script, 3) ? "" : patterns[below(script, pattern_count)]);
        for (char *digit = script->sql[k]; (digit = strchr(digit, '#'));)
            *digit = (char)('0' + below(script, 8));
        script->entries[k] = (struct fl_entry){
            .data = script->sql[k], .seed = mix(script->random), .wall_us = (uint64_t)k * 700000};
    }
}

/* The model: SQLite without the example, and a transaction for each command. Returns the checksum. */
static uint64_t run_plainly(struct script *script)
{
    sqlite3 *database;
    uint64_t sum;
    assert_int_equal(sqlite3_open(":memory:", &database), SQLITE_OK);
    assert_true(finds_nothing(database, "PRAGMA foreign_keys = ON") && finds_nothing(database, schema));
    for (uint32_t k = 0; k < COMMANDS; k++) {
        struct result *result = &script->results[k];
        char *sql = sqlite3_mprintf("BEGIN; %s; COMMIT", script->sql[k]), *error = NULL;
        if (sqlite3_exec(database, sql, append_row, &result->text, &error) != SQLITE_OK) {
            sqlite3_free(result->text);
            *result = (struct result){error, true};
            sqlite3_exec(database, "ROLLBACK", NULL, NULL, NULL);
        }
        sqlite3_free(sql);
    }
    assert_true(sum_rows(database, &sum));
    sqlite3_close(database);
    return sum;
}

/* With restarts between some batches. Returns the checksum. */
static uint64_t run_in_batches(struct script *script, uint32_t batch_max, struct result *results)
{
    struct sqlite_state *state = create_member();
    for (uint32_t k = 0; k < COMMANDS;) {
        const uint32_t count = 1 + below(script, batch_max < COMMANDS - k ? batch_max : COMMANDS - k);
        const struct fl_batch batch = {
            .entries = &script->entries[k], .count = count, .position = {{(uint8_t)k}}};
        if (!store(state, &batch, &results[k]))
            fail_msg("a batch fails with code %d: %s", sqlite3_errcode(state->database),
                     sqlite3_errmsg(state->database));
        k += count;
        if (below(script, 10) == 0) {
            close_database(state);
            assert_int_equal(open_database(state), FL_OK);
        }
    }
    const uint64_t sum = sum_of(state);
    destroy_member(state);
    return sum;
}

TEST(test_results_and_rows_do_not_depend_on_where_batches_end)
{
    static struct script script;
    for (uint64_t seed = 1; seed <= seeds_count(20, 400); seed++) {
        draw_script(&script, seed, seed % 2 ? PLAIN_COUNT : COUNT_OF(patterns));
        const uint64_t sum = seed % 2 ? run_plainly(&script) : run_in_batches(&script, 1, script.results);
        for (uint32_t batch_max = 3; batch_max < COMMANDS; batch_max *= 6) {
            struct result results[COMMANDS] = {0};
            const uint64_t other = run_in_batches(&script, batch_max, results);
            for (uint32_t k = 0; k < COMMANDS; k++) {
                const struct result *wanted = &script.results[k];
                if (results[k].is_rejected != wanted->is_rejected ||
                    sqlite3_stricmp(results[k].text, wanted->text) != 0)
                    fail_msg("seed %" PRIu64 ": %s gives %s, not %s", seed, script.sql[k], results[k].text,
                             wanted->text);
                sqlite3_free(results[k].text);
            }
            assert_int_equal(other, sum);
        }
        for (uint32_t k = 0; k < COMMANDS; k++)
            sqlite3_free(script.results[k].text);
    }
}

TEST(test_the_time_is_that_of_the_entry_and_the_checksum_sees_each_value)
{
    struct sqlite_state *member = create_member();
    expect(member, "INSERT INTO stamps (r) VALUES (1) RETURNING at", "1970-01-02 00:00:00,");
    static const char *const changes[] = {"UPDATE stamps SET r = '1'", "UPDATE stamps SET r = '2'",
                                          "UPDATE stamps SET r = 0.3", "UPDATE stamps SET r = 0.1 + 0.2"};
    for (size_t k = 0; k < COUNT_OF(changes); k++) {
        const uint64_t before = sum_of(member);
        expect(member, changes[k], "");
        assert_int_not_equal(sum_of(member), before);
    }
    destroy_member(member);
}

static bool execute_carelessly(struct sqlite_state *state, const struct fl_entry *entry, char **result)
{
    execute(state, entry, result);
    run_sql(state, "INSERT INTO notes (v) VALUES (9)");
    return true;
}

TEST(test_a_command_that_goes_on_after_a_rollback_changes_nothing)
{
    struct sqlite_state *member = create_member();
    member->execute = execute_carelessly;
    expect(member, "INSERT INTO notes (v) VALUES (1)", "the command was rolled back");
    assert_true(finds_nothing(member->database, "SELECT v FROM notes"));
    destroy_member(member);
}

TEST(test_a_full_disk_is_no_result)
{
    struct sqlite_state *member = create_member();
    const struct fl_entry entry = {.data = MANY_ROWS(50)};
    struct result result = {0};
    assert_true(run_sql(member, "PRAGMA max_page_count = 1"));
    assert_false(store(member, &(struct fl_batch){.entries = &entry, .count = 1}, &result));
    assert_true(!result.is_rejected && may_pass(sqlite3_errcode(member->database)));
    destroy_member(member);
}

/* ---------------------------------------------------------------------------------------------- transfers */

static sqlite3 *connect_to(struct sqlite_state *state)
{
    sqlite3 *other;
    assert_int_equal(sqlite3_open(sqlite3_db_filename(state->database, "main"), &other), SQLITE_OK);
    assert_true(finds_nothing(other, "SELECT * FROM early"));
    return other;
}

static void *view_of(struct sqlite_state *state)
{
    struct fl_position position;
    void *view = NULL;
    assert_int_equal(open_view(state, &view, &position), FL_OK);
    return view;
}

/* The block at `damaged` arrives as zeros. Returns the result of install(). */
static int transfer(struct sqlite_state *from, void *view, struct sqlite_state *to, uint64_t damaged)
{
    char block[4096];
    for (uint64_t offset = 0; read_view(from, view, block, sizeof block) > 0; offset += sizeof block) {
        if (offset == damaged)
            memset(block, 0, sizeof block);
        assert_int_equal(receive(to, offset, block, sizeof block), sizeof block);
    }
    close_view(from, view);
    return install(to);
}

TEST(test_other_connections_disturb_no_transfer)
{
    struct sqlite_state *from = create_member(), *to = create_member();
    sqlite3 *writer = connect_to(from), *reader = connect_to(to);
    expect(from, MANY_ROWS(300), "");
    const uint64_t sum = sum_of(from);
    void *view = view_of(from);
    expect(from, "DELETE FROM notes WHERE id % 2", "");
    assert_int_equal(sqlite3_wal_checkpoint(writer, "main"), SQLITE_OK);
    assert_int_equal(transfer(from, view, to, UINT64_MAX), FL_OK);
    uint64_t seen;
    assert_true(sum_of(to) == sum && sum_rows(reader, &seen) && seen == sum);
    sqlite3_close(writer);
    sqlite3_close(reader);
    destroy_member(from);
    destroy_member(to);
}

TEST(test_a_damaged_copy_is_refused_and_a_sound_one_replaces_a_damaged_database)
{
    static const char zeros[4096];
    struct sqlite_state *from = create_member(), *to = create_member();
    struct fl_position position;
    assert_true(run_sql(from, "PRAGMA journal_mode = DELETE; PRAGMA page_size = 8192; VACUUM;" USUAL_MODE));
    expect(from, MANY_ROWS(100), "");
    expect(to, MANY_ROWS(200), "");
    const uint64_t own = sum_of(to);
    assert_int_equal(transfer(from, view_of(from), to, 40 * 8192), FL_EDAMAGED);
    assert_true(sum_of(to) == own && empty_wal(to));
    sqlite3_file *file = file_of(to, SQLITE_FCNTL_FILE_POINTER);
    assert_int_equal(file->pMethods->xWrite(file, zeros, sizeof zeros, 50 * sizeof zeros), SQLITE_OK);
    assert_int_equal(rewrite_state(to, &position), FL_EIO);
    assert_int_equal(transfer(from, view_of(from), to, UINT64_MAX), FL_OK);
    assert_int_equal(sum_of(to), sum_of(from));
    assert_int_equal(sync_state(to, &position), FL_OK);
    expect(to, "INSERT INTO notes (v) VALUES (0) RETURNING id", "101,");
    destroy_member(from);
    destroy_member(to);
}

/* ------------------------------------------------------------------------------------------ failed fsyncs */

static const sqlite3_io_methods *real_methods;
static sqlite3_int64 written_size;

static int fail_sync(sqlite3_file *file, int flags)
{
    (void)file, (void)flags;
    return SQLITE_IOERR_FSYNC;
}

static int count_write(sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
    written_size += size;
    return real_methods->xWrite(file, data, size, offset);
}

TEST(test_a_failed_fsync_in_a_checkpoint_counts_until_the_wal_is_written_again)
{
    struct sqlite_state *member = create_member();
    struct fl_position position;
    sqlite3_int64 size;
    sqlite3_file *wal = file_of(member, SQLITE_FCNTL_JOURNAL_POINTER);
    real_methods = wal->pMethods;
    sqlite3_io_methods methods = *real_methods;
    wal->pMethods = &methods;
    methods.xSync = fail_sync;
    expect(member, MANY_ROWS(1100), "");
    methods.xSync = real_methods->xSync;
    methods.xWrite = count_write;
    assert_int_equal(sync_state(member, &position), FL_EIO);
    assert_int_equal(methods.xFileSize(wal, &size), SQLITE_OK);
    assert_int_equal(rewrite_state(member, &position), FL_OK);
    assert_int_equal(written_size, size);
    assert_int_equal(sync_state(member, &position), FL_OK);
    destroy_member(member);
}

static bool execute_two(struct sqlite_state *state, const struct fl_entry *entry, char **result)
{
    (void)entry, (void)result;
    return sqlite3_step(statement(state, 0, "SELECT name FROM sqlite_schema")) == SQLITE_ROW &&
           sqlite3_step(statement(state, 640, "INSERT INTO parents (v) VALUES (1)")) == SQLITE_DONE;
}

TEST(test_a_command_may_use_any_slots_and_leave_its_statements_running)
{
    struct sqlite_state *member = create_member();
    member->execute = execute_two;
    expect(member, "", "");
    expect(member, "", "UNIQUE constraint failed: parents.v");
    member->execute = execute;
    expect(member, "DROP TABLE stamps; SELECT count(*) FROM parents", "1,");
    destroy_member(member);
}
