/* config_test.c - CONFIG: what a setting does, which are refused, and the file that REWRITE writes. */
#include "base/config_line.h"
#include "base/random.h"
#include "keyspace/entry/levels.h"
#include "server/config/setting.h"
#include "server/state/server.h"
#include "support/server_world.h"

#define OK "+OK\r\n"
#define FAILED(name) "-ERR CONFIG SET failed (possibly related to argument '" name "') - "

/* ----------------------------------------------------------------------------------------------- settings */

static void test_settings_that_would_weaken_a_promise_are_refused_with_a_reason(void **state)
{
    (void)state;
    static const char *const lines[][2] = {
        {"CONFIG SET appendfsync everysec\r\n", FAILED("appendfsync") "every write is synced"},
        {"CONFIG SET appendonly no\r\n", FAILED("appendonly") "every write is synced"},
        {"CONFIG SET no-appendfsync-on-rewrite yes\r\n", FAILED("no-appendfsync-on-rewrite") "every write"},
        {"CONFIG SET save \"3600 1\"\r\n", FAILED("save") "every write is in a log already"},
        {"CONFIG SET min-slaves-to-write 2\r\n",
         FAILED("min-replicas-to-write") "a write is acknowledged once"},
        {"CONFIG SET protected-mode no\r\n", FAILED("protected-mode") "off loopback there is always"},
        {"CONFIG SET tls-port 6380\r\n", FAILED("tls-port") "TLS uses the usual ports"},
        {"CONFIG SET dir /tmp\r\n", FAILED("dir") "can't set immutable config"},
        {"CONFIG SET replicaof \"h 1\"\r\n", FAILED("replicaof") "can't set immutable config"},
    };
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof lines / sizeof lines[0]; k++) {
        client_send(client, lines[k][0]);
        const char *text = client_take(client);
        if (strncmp(text, lines[k][1], strlen(lines[k][1])) != 0)
            fail_msg("%s: %s", lines[k][0], text);
    }
    /* What is so already may be wished for. */
    expect(client,
           "CONFIG SET appendfsync always appendonly yes save \"\" maxmemory-policy noeviction "
           "min-replicas-to-write 0 protected-mode yes tls-port 0",
           OK);
    world_destroy(world);
}

static void test_names_without_effect_are_kept_told_and_listed(void **state)
{
    (void)state;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect_part(client, "INFO settings", "# Settings\r\nstored_not_honoured:\r\n");
    expect(client, "CONFIG SET hz 20 activedefrag YES client-query-buffer-limit 1mb slave-priority 7", OK);
    expect(client, "CONFIG GET replica-priority", "*2\r\n$16\r\nreplica-priority\r\n$1\r\n7\r\n");
    expect(client, "CONFIG GET slave-priority", "*2\r\n$14\r\nslave-priority\r\n$1\r\n7\r\n");
    expect(client, "CONFIG GET client-query-*",
           "*2\r\n$25\r\nclient-query-buffer-limit\r\n$7\r\n1048576\r\n");
    expect(client, "CONFIG GET activedefrag", "*2\r\n$12\r\nactivedefrag\r\n$3\r\nyes\r\n");
    expect_part(client, "INFO",
                "stored_not_honoured:activedefrag,client-query-buffer-limit,hz,replica-priority\r\n");
    expect(client, "CONFIG SET client-output-buffer-limit \"PUBSUB 1mb 0 60\" maxmemory-clients 50%", OK);
    expect_part(client, "CONFIG GET client-output-buffer-limit",
                "normal 0 0 0 slave 268435456 67108864 60 pubsub 1048576 0 60\r\n");
    expect(client, "CONFIG GET maxmemory-clients", "*2\r\n$17\r\nmaxmemory-clients\r\n$3\r\n50%\r\n");
    expect(client, "CONFIG SET client-output-buffer-limit \"pubsub 33554432 8388608 60\" maxmemory-clients 0",
           OK);
    expect(client, "CONFIG SET hz 10", OK);
    expect_part(client, "INFO",
                "stored_not_honoured:activedefrag,client-query-buffer-limit,replica-priority\r\n");
    world_destroy(world);
}

static void test_values_are_checked_before_anything_is_changed(void **state)
{
    (void)state;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET hz x", FAILED("hz") "argument couldn't be parsed into an integer\r\n");
    expect(client, "CONFIG SET activedefrag 1", FAILED("activedefrag") "argument must be 'yes' or 'no'\r\n");
    expect(client, "CONFIG SET repl-backlog-size 1xb",
           FAILED("repl-backlog-size") "argument must be a memory value\r\n");
    static const char *const refused[][2] = {
        {"hz -1", "argument must be between 0 and 2147483647 inclusive"},
        {"client-query-buffer-limit 1kb",
         "argument must be between 1048576 and 9223372036854775807 inclusive"},
        {"loglevel loud", "argument(s) must be one of the following: debug, verbose, notice, warning"},
        {"maxmemory-clients 101%", "percentage argument must be less or equal to 100"},
        {"latency-tracking-info-percentiles \"10 50 a\"",
         "Invalid latency-tracking-info-percentiles parameters"},
        {"latency-tracking-info-percentiles 100.1",
         "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]"},
        {"client-output-buffer-limit \"normal 1\"",
         "Wrong number of arguments in buffer limit configuration."},
        {"oom-score-adj-values \"1 2 2001\"",
         "Invalid oom-score-adj-values, elements must be between -2000 and 2000."},
    };
    for (size_t k = 0; k < sizeof refused / sizeof refused[0]; k++) {
        client_queue_text(client, "CONFIG SET ");
        client_queue_text(client, refused[k][0]);
        client_send(client, "\r\n");
        const char *text = client_take(client);
        if (strstr(text, refused[k][1]) == NULL)
            fail_msg("%s: %s", refused[k][0], text);
    }
    static const char *const bad[] = {"\"a\\nb\"", "\"a\\x7f\""};
    for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++) {
        client_queue_text(client, "CONFIG SET proc-title-template ");
        client_queue_text(client, bad[k]);
        client_send(client, "\r\n");
        expect_text(
            client,
            FAILED(
                "proc-title-template") "argument holds what a line of the configuration file cannot hold\r\n");
    }
    client_queue_text(client, "CONFIG SET proc-title-template ");
    for (int k = 0; k < 129; k++)
        client_queue_text(client, "x");
    client_send(client, "\r\n");
    expect_text(client, FAILED("proc-title-template") "argument is longer than 128 bytes\r\n");
    /* Everything is checked before anything is changed. */
    expect(client, "CONFIG SET hz 20 timeout -1",
           FAILED("timeout") "argument must be between 0 and 2147483647 inclusive\r\n");
    expect(client, "CONFIG GET hz", "*2\r\n$2\r\nhz\r\n$2\r\n10\r\n");
    expect(client, "CONFIG SET replica-priority 1 slave-priority 2",
           FAILED("replica-priority") "duplicate parameter\r\n");
    world_destroy(world);
}

/* What nobody published is not missed by being away. */
static void test_who_listens_is_not_idle(void **state)
{
    (void)state;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *listener = client_connect(world);
    client_send(listener, "SUBSCRIBE a\r\n");
    (void)client_take(listener);
    expect(client, "CONFIG SET timeout 5", OK);
    world_wait(world, 60000000);
    assert_true(client->closed);
    assert_false(listener->closed);
    client_send(listener, "UNSUBSCRIBE\r\n");
    world_wait(world, 7000000);
    assert_true(listener->closed);
    world_destroy(world);
}

static void test_a_client_idle_for_longer_than_timeout_is_cut_off(void **state)
{
    (void)state;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world), *idle = client_connect(world),
                        *waiting = client_connect(world);
    world->node->holders = 1;
    client_send(waiting, "WAIT 3 0\r\n");
    expect(client, "CONFIG SET timeout 5", OK);
    world_wait(world, 3000000);
    expect(client, "PING", "+PONG\r\n");
    world_wait(world, 3500000);
    assert_true(idle->closed);
    assert_false(client->closed || waiting->closed);
    expect(client, "CONFIG SET timeout 0", OK);
    world_wait(world, 20000000);
    assert_false(client->closed);
    world_destroy(world);
}

static void test_the_password_changes_while_the_node_runs(void **state)
{
    (void)state;
    struct world *world = world_create();
    world->node->status.level = FL__AGREEMENT_LEVEL;
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG GET requirepass", "*2\r\n$11\r\nrequirepass\r\n$0\r\n\r\n");
    expect(client, "MULTI\r\nCONFIG SET requirepass \"\"\r\nEXEC", OK "+QUEUED\r\n*1\r\n" OK);
    assert_int_equal(world->node->proposed, 0);
    expect_part(client, "MULTI\r\nCONFIG SET requirepass secret\r\nEXEC", "in a transaction");
    expect(client, "CONFIG SET requirepass secret", OK);
    expect(client, "GET a", "$-1\r\n"); /* Who is in stays in. */
    struct fl_io_stream *other = client_connect(world);
    expect(other, "GET a", "-NOAUTH Authentication required.\r\n");
    expect(other, "AUTH wrong", "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    expect(other, "AUTH secret", OK);
    expect(other, "CONFIG GET requirepass", "*0\r\n");
    client_send(other, "CONFIG GET *\r\n");
    assert_null(strstr(client_take(other), "requirepass"));
    expect(other, "CONFIG SET requirepass \"\"", OK);
    struct fl_io_stream *third = client_connect(world);
    expect(third, "GET a", "$-1\r\n");
    snprintf(world->server->settings.listen, sizeof world->server->settings.listen, "0.0.0.0:7600");
    expect(third, "CONFIG SET requirepass secret", OK);
    expect_part(third, "CONFIG SET requirepass \"\"", "this node listens off loopback");
    world_destroy(world);
}

static void test_connections_are_kept_alive_as_the_setting_says(void **state)
{
    (void)state;
    struct fl_server_options options;
    const struct fl_server_setting settings[] = {{"tcp-keepalive", "60"}};
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    assert_int_equal(world->keep_alive_s, 300);
    expect(client, "CONFIG GET tcp-keepalive", "*2\r\n$13\r\ntcp-keepalive\r\n$3\r\n300\r\n");
    expect(client, "CONFIG SET tcp-keepalive 5", OK);
    assert_int_equal(world->keep_alive_s, 5);
    expect(client, "CONFIG SET tcp-keepalive -1 ",
           FAILED("tcp-keepalive") "argument must be between 0 and 2147483647 inclusive\r\n");
    expect(client, "CONFIG SET tcp-keepalive 0", OK);
    assert_int_equal(world->keep_alive_s, 0);
    expect_part(client, "INFO settings", "stored_not_honoured:\r\n");
    world_destroy(world);
    world_options(&options);
    options.settings = settings;
    options.setting_count = 1;
    world = world_create_with(&options);
    assert_int_equal(world->keep_alive_s, 60);
    world_destroy(world);
}

static void test_a_password_may_hold_any_byte(void **state)
{
    (void)state;
    struct world *world = world_create();
    world->node->status.level = FL__AGREEMENT_LEVEL;
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET requirepass \"a\\x00b\"", OK);
    struct fl_io_stream *other = client_connect(world);
    expect(other, "AUTH a", "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    expect(other, "AUTH \"a\\x00c\"", "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    expect(other, "AUTH \"a\\x00b\"", OK);
    /* One that begins with a zero is a password, too. */
    expect(client, "CONFIG SET requirepass \"\\x00b\"", OK);
    struct fl_io_stream *third = client_connect(world);
    expect(third, "GET a", "-NOAUTH Authentication required.\r\n");
    expect(third, "AUTH \"\"", "-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    expect(third, "AUTH \"\\x00b\"", OK);
    world_destroy(world);
}

static void test_settings_of_the_file_hold_from_the_start_and_wrong_ones_stop_it(void **state)
{
    (void)state;
    struct fl_server_options options;
    struct fl_error_report report;
    struct fl_server_setting settings[] = {{"slowlog-max-len", "3"}, {"hz", "20"}};
    world_options(&options);
    options.settings = settings;
    options.setting_count = 2;
    struct world *world = world_create_with(&options);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG GET slowlog-max-len", "*2\r\n$15\r\nslowlog-max-len\r\n$1\r\n3\r\n");
    world_destroy(world);

    static const struct fl_server_setting wrong[][1] = {
        {{"hz", "x"}}, {{"appendonly", "no"}}, {{"nosuch", "1"}}};
    for (size_t k = 0; k < 3; k++) {
        struct fl_server *server;
        world = calloc(1, sizeof *world);
        world->io.vtable = &world_vtable;
        options.settings = wrong[k];
        options.setting_count = 1;
        assert_int_equal(fl_server_open(&server, &world->io, &options, &report), FL_EINVAL);
        assert_memory_equal(report.text, "redis.", 6);
        free(world);
    }
}

/* ----------------------------------------------------------------------------------------------- the file */

/* Two files, the configuration and the new one, on an engine whose k-th operation fails. */
struct fl_io_file {
    char *content;
};

static struct {
    char content[2][4096];
    struct fl_io_file files[2];
    bool is_there[2], directory_synced;
    size_t size; /* Of what is read, where that holds zeros. */
    int open, operations, fails_at;
    int create_error, rename_error, write_error; /* What the system forbids, each time. */
    struct world *world;
} disk;

static bool complete(struct fl_io_op *op, int64_t result)
{
    bool fails = ++disk.operations == disk.fails_at;
    world_complete(disk.world, op, fails ? FL_EIO : result, 0, false);
    return !fails;
}

static int file_of(const char *path)
{
    assert_true(strcmp(path, "etc/f.conf") == 0 || strcmp(path, "etc/f.conf.new") == 0);
    return strcmp(path, "etc/f.conf") != 0;
}

static void disk_open(struct fl_io *io, struct fl_io_op *op, const char *path, int flags)
{
    int file = file_of(path);
    int error = flags & FL_IO_CREATE ? disk.create_error : flags & FL_IO_WRITE ? disk.write_error : FL_OK;
    (void)io;
    if (error == FL_OK && !disk.is_there[file] && !(flags & FL_IO_CREATE))
        error = FL_ENOENT;
    if (!complete(op, error) || error != FL_OK)
        return;
    disk.is_there[file] |= (flags & FL_IO_CREATE) != 0;
    disk.files[file].content = disk.content[file];
    disk.open += disk.is_there[file];
    op->file = &disk.files[file];
}

static void disk_close(struct fl_io *io, struct fl_io_op *op, struct fl_io_file *file)
{
    (void)io;
    (void)file;
    disk.open--;
    complete(op, FL_OK);
}

static void disk_read(struct fl_io *io, struct fl_io_op *op, struct fl_io_file *file, void *data, size_t size,
                      uint64_t offset)
{
    (void)io;
    size_t length = disk.size > 0 ? disk.size : strlen(file->content);
    assert_true(offset == 0 && size >= length);
    memcpy(data, file->content, length);
    complete(op, (int64_t)length);
}

static void disk_truncate(struct fl_io *io, struct fl_io_op *op, struct fl_io_file *file, uint64_t size)
{
    (void)io;
    assert_true(size <= strlen(file->content));
    if (complete(op, FL_OK))
        file->content[size] = '\0';
}

static void disk_write(struct fl_io *io, struct fl_io_op *op, struct fl_io_file *file,
                       const struct fl_io_buffer *buffers, uint32_t count, uint64_t offset, bool durable)
{
    (void)io;
    size_t before = strlen(file->content);
    assert_true(count == 1 && offset <= before && durable);
    if (!complete(op, (int64_t)buffers[0].size))
        return;
    memcpy(file->content + offset, buffers[0].data, buffers[0].size);
    if (offset + buffers[0].size > before)
        file->content[offset + buffers[0].size] = '\0';
}

static void disk_rename(struct fl_io *io, struct fl_io_op *op, const char *from, const char *to)
{
    (void)io;
    assert_true(file_of(from) == 1 && file_of(to) == 0 && disk.open == 0);
    if (!complete(op, disk.rename_error) || disk.rename_error != FL_OK)
        return;
    memcpy(disk.content[0], disk.content[1], sizeof disk.content[0]);
    disk.is_there[1] = false;
}

static void disk_unlink(struct fl_io *io, struct fl_io_op *op, const char *path)
{
    (void)io;
    assert_int_equal(file_of(path), 1);
    if (complete(op, disk.is_there[1] ? FL_OK : FL_ENOENT))
        disk.is_there[1] = false;
}

static void disk_sync_directory(struct fl_io *io, struct fl_io_op *op, const char *path)
{
    (void)io;
    assert_string_equal(path, "etc");
    disk.directory_synced = complete(op, FL_OK);
}

static const char old_file[] = "# A node.\n"
                               "name = n1\n"
                               "bootstrap = n1=h:1,\n"
                               "  reads=h:2\n"
                               "\n"
                               "reads : linear ; what GET promises\n"
                               "redis.timeout=5\t; seconds\n"
                               "redis.slave-priority = 1\n"
                               "redis.replica-priority = 2\n"
                               "; redis.hz = 1\n"
                               "redis.maxclients = 9";

static struct world *world_with_file(const char *content)
{
    static struct fl_io_vtable vtable;
    struct fl_server_options options;
    memset(&disk, 0, sizeof disk);
    snprintf(disk.content[0], sizeof disk.content[0], "%s", content);
    disk.is_there[0] = true;
    world_options(&options);
    options.config_file = "etc/f.conf";
    disk.world = world_create_with(&options);
    vtable = world_vtable;
    vtable.open = disk_open;
    vtable.close_file = disk_close;
    vtable.read = disk_read;
    vtable.truncate = disk_truncate;
    vtable.write = disk_write;
    vtable.rename = disk_rename;
    vtable.unlink = disk_unlink;
    vtable.sync_directory = disk_sync_directory;
    disk.world->io.vtable = &vtable;
    return disk.world;
}

static void test_leases_are_not_turned_on_while_the_node_runs(void **state)
{
    (void)state;
    struct world *world = world_with_file("");
    struct fl_io_stream *client = client_connect(world);
    expect(
        client, "CONFIG SET reads lease",
        "-ERR CONFIG SET failed (possibly related to argument 'reads') - leases are turned on or off only at "
        "the start: restart all voters, one at a time, with --reads lease\r\n");
    expect(client, "CONFIG SET reads STALE", OK);
    expect(client, "CONFIG SET reads linear", OK);
    expect(client, "CONFIG GET reads", "*2\r\n$5\r\nreads\r\n$6\r\nlinear\r\n");
    world_destroy(world);
}

static void test_rewrite_replaces_what_changed_adds_the_rest_and_leaves_all_else(void **state)
{
    (void)state;
    struct world *world = world_with_file(old_file);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET timeout 60 reads stale hz 20 replica-priority 3 maxmemory 1mb requirepass x",
           OK);
    expect(client, "CONFIG REWRITE", OK);
    assert_string_equal(disk.content[0], "# A node.\n"
                                         "name = n1\n"
                                         "bootstrap = n1=h:1,\n"
                                         "  reads=h:2\n"
                                         "\n"
                                         "reads = stale ; what GET promises\n"
                                         "redis.timeout = 60\t; seconds\n"
                                         "redis.replica-priority = 3\n"
                                         "; redis.hz = 1\n"
                                         "redis.maxclients = 9\n"
                                         "maxmemory = 1048576\n"
                                         "redis.hz = 20\n");
    assert_true(disk.directory_synced && disk.open == 0);
    /* Again changes nothing. */
    char before[4096];
    memcpy(before, disk.content[0], sizeof before);
    expect(client, "CONFIG REWRITE", OK);
    assert_string_equal(disk.content[0], before);
    world_destroy(world);
}

/* What is in the file after CONFIG SET with these words and CONFIG REWRITE. */
static void expect_rewritten(const char *before, const char *words, const char *after)
{
    struct world *world = world_with_file(before);
    struct fl_io_stream *client = client_connect(world);
    client_queue_text(client, "CONFIG SET ");
    client_queue_text(client, words);
    client_send(client, "\r\nCONFIG REWRITE\r\n");
    expect_text(client, OK OK);
    assert_string_equal(disk.content[0], after);
    world_destroy(world);
}

static void test_rewrite_keeps_comments_quotes_blanks_and_ends_of_lines(void **state)
{
    (void)state;
    expect_rewritten("\xef\xbb\xbfreads = linear # what\r\n  redis.hz = \"1\"  ; x\r\n",
                     "reads stale hz 20 timeout 5",
                     "\xef\xbb\xbfreads = stale # what\r\n  redis.hz = \"20\"  ; x\r\nredis.timeout = 5\r\n");
    expect_rewritten("# a\r\nreads='linear'", "reads stale hz 20",
                     "# a\r\nreads = 'stale'\r\nredis.hz = 20\r\n");
    expect_rewritten("members = n1=h:1,\n  reads=h:2\n", "reads stale",
                     "members = n1=h:1,\n  reads=h:2\nreads = stale\n");
    expect_rewritten("bootstrap = 'n1=h:1,' # one\n\n  # reads=h:3\n\treads=h:2\n\treads=linear\n",
                     "reads stale",
                     "bootstrap = 'n1=h:1,' # one\n\n  # reads=h:3\n\treads=h:2\n\treads = stale\n");
    expect_rewritten("# reads = \"\ndir = \"/a # reads = b\"\nreads = linear#\n", "reads stale",
                     "# reads = \"\ndir = \"/a # reads = b\"\nreads = stale\n");
}

static void test_a_value_that_would_be_read_otherwise_is_quoted(void **state)
{
    (void)state;
    expect_rewritten("", "proc-title-template \"a #b\"", "redis.proc-title-template = \"a #b\"\n");
    expect_rewritten("", "proc-title-template '\"a\"'", "redis.proc-title-template = '\"a\"'\n");
    expect_rewritten("", "proc-title-template \"'a' \\\"\\\\\"",
                     "redis.proc-title-template = \"'a' \\\"\\\\\"\n");
    expect_rewritten("", "proc-title-template \"it's\"", "redis.proc-title-template = it's\n");
}

static void test_a_comment_of_any_length_stays_where_it_is(void **state)
{
    (void)state;
    char comment[301], before[400], after[400];
    memset(comment, 'c', 300);
    comment[300] = '\0';
    snprintf(before, sizeof before, "redis.hz = 1 ; %s\n", comment);
    snprintf(after, sizeof after, "redis.hz = 20 ; %s\n", comment);
    expect_rewritten(before, "hz 20", after);
}

static void test_a_file_in_utf_16_is_left_alone(void **state)
{
    (void)state;
    struct world *world = world_with_file("");
    struct fl_io_stream *client = client_connect(world);
    memcpy(disk.content[0], "\xff\xfen\0", 5);
    disk.size = 4;
    expect(client, "CONFIG SET hz 20", OK);
    expect_part(client, "CONFIG REWRITE", "line 1 is in UTF-16, or is not text; save it as UTF-8");
    assert_memory_equal(disk.content[0], "\xff\xfen\0", 5);
    world_destroy(world);
}

static void test_a_value_that_would_prevent_the_next_start_is_not_written(void **state)
{
    (void)state;
    struct world *world = world_with_file("name = n1\n");
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET proc-title-template caf\xe9", OK);
    expect_part(client, "CONFIG REWRITE", "the value of proc-title-template is not printable UTF-8");
    assert_string_equal(disk.content[0], "name = n1\n");
    world_destroy(world);
}

#define TITLE "redis.proc-title-template"
#define PICK(random, texts) (texts)[fl__random_below(random, sizeof(texts) / sizeof(texts)[0])]

/* Reads a file as `serve` does: the value of TITLE, and all other values. */
static void read_back(const char *file, char title[256], char others[1024])
{
    struct fl__config_lines lines = {.rest = fl__bytes_of(file)};
    title[0] = others[0] = '\0';
    for (struct fl__config_line line; fl__config_next_line(&lines, &line);) {
        assert_true(line.kind <= FL__CONFIG_MORE);
        if (fl__bytes_is(line.name, TITLE))
            fl__config_unquote(line.value, title);
        else
            others +=
                snprintf(others, line.content.size + 1, "%.*s", (int)line.content.size, line.content.data);
    }
}

static void test_what_rewrite_writes_reads_back_the_same(void **state)
{
    (void)state;
    static const char *const lines[] = {"",
                                        "# \"",
                                        "dir = '/a ; b' # c",
                                        "  name: n1",
                                        "members = a=h:1,\n\n b=h:2",
                                        TITLE "=x",
                                        TITLE " = ; '",
                                        "\t" TITLE " : 'x' #\"",
                                        TITLE " = \"\\\"\" "};
    static const char *const ends[] = {"\n", "\r\n"};
    static const char *const pieces[] = {"a",  "a b", " #", "#", "a;", "\"",       "'",
                                         "\\", "=",   ":",  ",", "[",  "\xc2\xa0", "中"};
    struct world *world = world_with_file("");
    struct fl_io_stream *client = client_connect(world);
    for (uint64_t seed = 0; seed < 2000; seed++) {
        uint64_t random = fl__random_begin(seed);
        char value[64], request[256], title[256], before[1024], after[1024];
        char *file_end = stpcpy(disk.content[0], ""), *value_end = stpcpy(value, "");
        for (uint64_t k = fl__random_below(&random, 6); k > 0; k--)
            file_end = stpcpy(stpcpy(file_end, PICK(&random, lines)), PICK(&random, ends));
        for (uint64_t k = fl__random_below(&random, 8); k > 0; k--)
            value_end = stpcpy(value_end, PICK(&random, pieces));
        const char *wanted = value + (value[0] == ' '); /* CONFIG SET refuses a blank at the start. */
        read_back(disk.content[0], title, before);
        snprintf(
            request, sizeof request,
            "*4\r\n$6\r\nCONFIG\r\n$3\r\nSET\r\n$19\r\nproc-title-template\r\n$%zu\r\n%s\r\nCONFIG REWRITE\r\n",
            strlen(wanted), wanted);
        client_send(client, request);
        expect_text(client, OK OK);
        read_back(disk.content[0], title, after);
        assert_string_equal(title, wanted);
        assert_string_equal(after, before);
    }
    world_destroy(world);
}

/* Mounted by itself, as into a container, or in a directory that is not ours, as under the systemd unit. */
static void test_a_file_that_cannot_be_replaced_is_overwritten(void **state)
{
    (void)state;
    static const struct {
        int create_error, rename_error;
    } cases[] = {{FL_EROFS, FL_OK}, {FL_EACCES, FL_OK}, {FL_OK, FL_EBUSY}};
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct world *world = world_with_file("name = n1\nredis.proc-title-template = {title} and more\n");
        struct fl_io_stream *client = client_connect(world);
        disk.create_error = cases[k].create_error;
        disk.rename_error = cases[k].rename_error;
        expect(client, "CONFIG SET proc-title-template x", OK); /* It gets shorter, */
        expect(client, "CONFIG REWRITE", OK);
        assert_string_equal(disk.content[0], "name = n1\nredis.proc-title-template = x\n");
        expect(client, "CONFIG SET hz 20", OK); /* and longer. */
        expect(client, "CONFIG REWRITE", OK);
        assert_string_equal(disk.content[0], "name = n1\nredis.proc-title-template = x\nredis.hz = 20\n");
        assert_true(disk.open == 0 && !disk.is_there[1]);
        world_destroy(world);
    }
}

static void test_a_file_that_may_not_be_written_to_is_told_with_the_reason(void **state)
{
    (void)state;
    struct world *world = world_with_file("name = n1\n");
    struct fl_io_stream *client = client_connect(world);
    disk.create_error = disk.write_error = FL_EROFS;
    expect(client, "CONFIG SET hz 20", OK);
    expect_part(
        client, "CONFIG REWRITE",
        "etc/f.conf cannot be rewritten: read-only file system; make it writable for the user of this node");
    assert_string_equal(disk.content[0], "name = n1\n");
    world_destroy(world);
}

/* Whatever fails while a file grows in its place: no line is lost but where the write itself failed. */
static void test_a_full_disk_is_noticed_before_a_file_is_overwritten(void **state)
{
    (void)state;
    struct world *world = world_with_file("name = n1\n");
    struct fl_io_stream *client = client_connect(world);
    disk.create_error = FL_EACCES;
    disk.fails_at = 6; /* Open, read, close; create; open, grow. */
    expect(client, "CONFIG SET hz 20", OK);
    expect_part(client, "CONFIG REWRITE", "cannot be rewritten");
    assert_string_equal(disk.content[0], "name = n1\n");
    assert_int_equal(disk.open, 0);
    world_destroy(world);
}

static void test_a_rewrite_that_fails_anywhere_says_so_and_leaves_a_whole_file(void **state)
{
    (void)state;
    for (int k = 1; k <= 9; k++) {
        struct world *world = world_with_file("name = n1\n");
        struct fl_io_stream *client = client_connect(world);
        expect(client, "CONFIG SET hz 20", OK);
        disk.fails_at = k;
        expect_part(client, "CONFIG REWRITE", "etc/f.conf cannot be rewritten");
        assert_true(disk.open == 0 && !disk.is_there[1]);
        assert_string_equal(disk.content[0], k < 9 ? "name = n1\n" : "name = n1\nredis.hz = 20\n");
        disk.fails_at = 0;
        expect(client, "CONFIG REWRITE", OK);
        assert_string_equal(disk.content[0], "name = n1\nredis.hz = 20\n");
        world_destroy(world);
    }
}

static void test_rewrite_outlives_its_client_and_the_server_waits_for_it(void **state)
{
    (void)state;
    struct world *world = world_with_file("name = n1\n");
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG SET hz 20", OK);
    client_queue_text(client, "CONFIG REWRITE\r\n");
    assert_true(world_receive_one(world));
    node_answer(world->node, ASK_READ, FL_OK); /* Confirms the client's rights. */
    while (world->server->config->rewrite == NULL)
        assert_true(world_complete_one(world));
    client->events.on_error(client->events.context, FL_ECLOSED);
    world_destroy(world);
    assert_string_equal(disk.content[0], "name = n1\nredis.hz = 20\n");
}

static void test_without_a_file_or_within_a_transaction_there_is_no_rewrite(void **state)
{
    (void)state;
    struct world *world = world_create();
    struct fl_io_stream *client = client_connect(world);
    expect(client, "CONFIG REWRITE", "-ERR The server is running without a config file\r\n");
    world_destroy(world);
    world = world_with_file("name = n1\n");
    client = client_connect(world);
    client_send(client, "MULTI\r\nCONFIG REWRITE\r\nEXEC\r\n");
    expect_text(client,
                OK "+QUEUED\r\n*1\r\n-ERR CONFIG REWRITE cannot be part of a transaction [FL3013]\r\n");
    world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings_that_would_weaken_a_promise_are_refused_with_a_reason),
        cmocka_unit_test(test_names_without_effect_are_kept_told_and_listed),
        cmocka_unit_test(test_values_are_checked_before_anything_is_changed),
        cmocka_unit_test(test_who_listens_is_not_idle),
        cmocka_unit_test(test_a_client_idle_for_longer_than_timeout_is_cut_off),
        cmocka_unit_test(test_the_password_changes_while_the_node_runs),
        cmocka_unit_test(test_connections_are_kept_alive_as_the_setting_says),
        cmocka_unit_test(test_a_password_may_hold_any_byte),
        cmocka_unit_test(test_settings_of_the_file_hold_from_the_start_and_wrong_ones_stop_it),
        cmocka_unit_test(test_leases_are_not_turned_on_while_the_node_runs),
        cmocka_unit_test(test_rewrite_replaces_what_changed_adds_the_rest_and_leaves_all_else),
        cmocka_unit_test(test_rewrite_keeps_comments_quotes_blanks_and_ends_of_lines),
        cmocka_unit_test(test_a_value_that_would_be_read_otherwise_is_quoted),
        cmocka_unit_test(test_a_comment_of_any_length_stays_where_it_is),
        cmocka_unit_test(test_a_file_in_utf_16_is_left_alone),
        cmocka_unit_test(test_a_value_that_would_prevent_the_next_start_is_not_written),
        cmocka_unit_test(test_what_rewrite_writes_reads_back_the_same),
        cmocka_unit_test(test_a_file_that_cannot_be_replaced_is_overwritten),
        cmocka_unit_test(test_a_file_that_may_not_be_written_to_is_told_with_the_reason),
        cmocka_unit_test(test_a_full_disk_is_noticed_before_a_file_is_overwritten),
        cmocka_unit_test(test_a_rewrite_that_fails_anywhere_says_so_and_leaves_a_whole_file),
        cmocka_unit_test(test_rewrite_outlives_its_client_and_the_server_waits_for_it),
        cmocka_unit_test(test_without_a_file_or_within_a_transaction_there_is_no_rewrite),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
