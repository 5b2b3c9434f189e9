/* function_test.c - functions: the sandbox, agreement between nodes, snapshots, limits and rights.
 *
 * tests/process/redis_functions.mjs compares the replies with those of Redis. */
#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_file.h"
#include "keyspace/dump/rdb_write.h"
#include "keyspace/library/libraries.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/store/database.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "support/sent_entries.h"

#define HEAD "#!lua name=lib\n"
#define LIBRARY(name, function, body)                                                                        \
    "#!lua name=" name "\nredis.register_function('" function "', function(keys, args) " body " end)"
#define READ_ONLY "Attempt to modify a readonly table"
#define ENDLESS "while true do end"

static const struct sent now = {.level = FL__FUNCTIONS_LEVEL};

static int begin(void **state)
{
    struct log *logs = *state = calloc(2, sizeof *logs);
    log_begin(&logs[0]);
    log_begin(&logs[1]);
    return 0;
}

static int end(void **state)
{
    struct log *logs = *state;
    log_end(&logs[0]);
    log_end(&logs[1]);
    free(logs);
    return 0;
}

static void expect_part(const char *reply, const char *part)
{
    if (strstr(reply, part) == NULL)
        fail_msg("replied %s, without %s", reply, part);
}

static const char *load(struct log *log, const char *code)
{
    return SEND(log, now, "function", "load", "replace", code);
}

static const char *call(struct log *log, const char *function)
{
    return SEND(log, now, "fcall", function, "1", "key", "argument");
}

static uint64_t hash_of_libraries(const struct log *log)
{
    return fl__libraries_hash(log->store->libraries, 1);
}

/* Applies an entry of one call or more. `reply` may be NULL. */
static void apply_entry(struct log *log, struct fl__bytes data, struct fl__reply *reply)
{
    const struct fl__context context = {
        .time_us = log->time_us, .level = FL__FUNCTIONS_LEVEL, .seed = 5, .index = ++log->index};
    log->reply.size = 0;
    assert_int_equal(fl__store_apply(log->store, &context, data, reply), FL_OK);
    fl__reply_raw(&log->reply, (struct fl__bytes){"", 1});
}

static const char *apply_call(struct log *log, const struct fl__bytes *args, uint32_t count, bool replies)
{
    const size_t size = fl__payload_command_size(args, count);
    char *data = malloc(size);
    fl__payload_command_write(data, args, count);
    apply_entry(log, (struct fl__bytes){data, size}, replies ? &log->reply : NULL);
    free(data);
    return log->reply.data;
}

/* FUNCTION RESTORE FLUSH of a body, which gets a valid footer. */
static const char *restore_body(struct log *log, struct fl__bytes body)
{
    char *payload = malloc(body.size + FL__DUMP_FOOTER_SIZE);
    memcpy(payload, body.data, body.size);
    fl__dump_write_footer(log->store, FL__RDB_VERSION, payload + body.size, &body, 1);
    const struct fl__bytes args[] = {fl__bytes_of("function"),
                                     fl__bytes_of("restore"),
                                     {payload, body.size + FL__DUMP_FOOTER_SIZE},
                                     fl__bytes_of("flush")};
    const char *reply = apply_call(log, args, 4, true);
    free(payload);
    return reply;
}

static void put_code(struct fl__reply *body, const char *code)
{
    fl__rdb_put_fixed(body, FL__RDB_LIBRARY, 1);
    fl__rdb_put_string(body, fl__bytes_of(code));
}

/* Behind a valid library, which must not be loaded if this one fails. */
static const char *restore(struct log *log, const char *code)
{
    struct fl__reply body;
    fl__reply_init(&body, 2, 1 << 20);
    put_code(&body, LIBRARY("first", "first", "return 1"));
    put_code(&body, code);
    const char *reply = restore_body(log, (struct fl__bytes){body.data, body.size});
    fl__reply_release(&body);
    return reply;
}

/* ------------------------------------------------------------------------------------------------ sandbox */

static void test_the_top_level_reaches_nothing_but_registration(void **state)
{
    static const char *const cases[][2] = {
        {HEAD "redis.call('set', 'a', 1)", "nonexistent global variable 'call'"},
        {HEAD "redis.acl_check_cmd('get', 'a')", "nonexistent global variable 'acl_check_cmd'"},
        {HEAD "redis.setresp(3)", "nonexistent global variable 'setresp'"},
        {HEAD "return math.random()", "nonexistent global variable 'math'"},
        {HEAD "return _G", "nonexistent global variable '_G'"},
        {HEAD "return loadstring", "nonexistent global variable 'loadstring'"},
        {HEAD "return getmetatable", "nonexistent global variable 'getmetatable'"},
        {HEAD "leak = 1", READ_ONLY},
        {HEAD "redis = {}", READ_ONLY},
        {HEAD "redis.log = 1", READ_ONLY},
        {HEAD "redis.call = 1", READ_ONLY},
        {HEAD "\033LuaQ\001\004\010\004\010", "Error compiling function"},
        {"\033LuaQ\001\004\010\004\010\n", "Missing library metadata"},
        {HEAD "local function f() return 1 + f() end f()", "stack overflow"},
        {HEAD "local function f() ('a'):gsub('a', f) end f()", "stack overflow"},
        {HEAD "local s = ('x'):rep(2^29)", "nothing was changed"},
    };
    struct log *log = *state;
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        expect_part(load(log, cases[k][0]), cases[k][1]);
        expect_part(restore(log, cases[k][0]), cases[k][1]);
        assert_null(log->store->libraries);
    }
}

static void test_a_function_changes_no_shared_table_and_runs_no_bytecode(void **state)
{
    static const char *const cases[][2] = {
        {"leak = 1", READ_ONLY},
        {"redis = 1", READ_ONLY},
        {"rawset(_G, 'leak', 1)", READ_ONLY},
        {"rawset(early, 'call', 1)", READ_ONLY},
        {"setmetatable(early, nil)", READ_ONLY},
        {"getmetatable(early).__index = print", "nonexistent global variable 'print'"},
        {"getmetatable(early).__index = {}", READ_ONLY},
        {"getmetatable('').__index = {}", READ_ONLY},
        {"table.insert(early, 1)", READ_ONLY},
        {"string.rep = nil", READ_ONLY},
        {"return getfenv(1)", "nonexistent global variable 'getfenv'"},
        {"return setfenv(1, {})", "nonexistent global variable 'setfenv'"},
        {"return debug", "nonexistent global variable 'debug'"},
        {"early.register_function('late', function() end)", "only be called on FUNCTION LOAD"},
        {"return assert(loadstring(dumped))()", "unexpected symbol"},
        {"return assert(loadstring(string.dump(function() return 1 end)))()", "unexpected symbol"},
    };
    struct log *log = *state;
    char code[512];
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        snprintf(code, sizeof code,
                 HEAD "local early, dumped = redis, ('').dump(function() return 1 end)\n"
                      "redis.register_function('f', function() %s end)",
                 cases[k][0]);
        assert_string_equal(load(log, code), "$3\r\nlib\r\n");
        expect_part(call(log, "f"), cases[k][1]);
    }
}

static void test_a_call_leaves_nothing_for_the_next_one(void **state)
{
    struct log *log = *state;
    (void)load(log, HEAD "local count, shared = 0, {}\n"
                         "redis.register_function('f', function()\n"
                         "  local seen = {count, shared.x or 0, #cjson.encode(1/3), math.random(1000)}\n"
                         "  count = count + 1\n"
                         "  setmetatable(shared, {__index = function() return 9 end})\n"
                         "  cjson.encode_number_precision(3) math.randomseed(1)\n"
                         "  return seen end)");
    char first[128];
    snprintf(first, sizeof first, "%s", call(log, "f"));
    expect_part(first, "*4\r\n:0\r\n:0\r\n:16\r\n");
    assert_string_equal(call(log, "f"), first);
    assert_string_equal(SEND(log, now, "eval", "return redis.register_function == nil", "0"), ":1\r\n");
}

/* -------------------------------------------------------------------------------------------------- nodes */

/* The second node never replies, and has to make the library's image for each entry. */
static void test_nodes_agree_although_one_drops_its_images(void **state)
{
    static const char code[] =
        HEAD "local all = {} for k = 1, 300 do all[{}] = ('x'):rep(k) end\n"
             "redis.register_function('f', function(keys)\n"
             "  for table in pairs(all) do redis.call('append', keys[1], tostring(table)) end\n"
             "  return redis.call('append', keys[1], math.random() .. collectgarbage('count')) end)";
    const struct fl__bytes loading[] = {fl__bytes_of("function"), fl__bytes_of("load"), fl__bytes_of(code)};
    const struct fl__bytes calling[] = {fl__bytes_of("fcall"), fl__bytes_of("f"), fl__bytes_of("1"),
                                        fl__bytes_of("key")};
    struct log *logs = *state;
    for (int round = 0; round < 4; round++) {
        fl__sandbox_destroy(logs[1].store->sandbox);
        logs[1].store->sandbox = NULL;
        for (int k = 0; k < 2; k++)
            (void)apply_call(&logs[k], round == 0 ? loading : calling, round == 0 ? 3 : 4, k == 0);
        assert_int_equal(logs[0].reply.data[0], round == 0 ? '$' : ':');
        assert_int_equal(fl__store_hash(logs[0].store), fl__store_hash(logs[1].store));
        assert_int_equal(logs[0].store->work.script_written, logs[1].store->work.script_written);
        assert_int_equal(logs[0].store->work.written, logs[1].store->work.written);
    }
}

static size_t write_rest(struct log *log, char *out, size_t size)
{
    size_t written = 0;
    for (int64_t part; (part = fl__snapshot_write_next(log->store, out + written, 7)) != 0;) {
        assert_in_range(part, 1, size - written - 7);
        written += (size_t)part;
    }
    fl__snapshot_write_end(log->store);
    return written;
}

static int load_snapshot(struct log *log, const char *data, size_t size)
{
    int error = fl__store_load(log->store, NULL, 0);
    for (size_t at = 0; error == FL_OK && at < size; at += 11)
        error = fl__store_load(log->store, data + at, fl__smaller_size(11, size - at));
    return error == FL_OK ? fl__store_load(log->store, data, 0) : error;
}

static void test_a_snapshot_has_the_libraries_of_its_beginning(void **state)
{
    struct log *logs = *state;
    char data[2048];
    const uint64_t memory = fl__store_memory(logs[0].store);
    (void)load(&logs[0], LIBRARY("b", "g", "return 2"));
    assert_true(fl__store_memory(logs[0].store) > memory);
    (void)load(&logs[0], LIBRARY("a", "f", "return 1"));
    (void)SEND(&logs[0], now, "script", "load", "return 1");
    (void)load(&logs[1], LIBRARY("other", "h", "return 3"));
    const uint64_t hash = fl__store_hash(logs[0].store);
    assert_int_equal(fl__snapshot_write_begin(logs[0].store), FL_OK);
    (void)SEND(&logs[0], now, "function", "flush");
    const size_t size = write_rest(&logs[0], data, sizeof data);
    for (size_t at = 0; at < size; at++) {
        data[at] ^= 0x10;
        assert_int_not_equal(load_snapshot(&logs[1], data, size), FL_OK);
        data[at] ^= 0x10;
    }
    assert_int_equal(load_snapshot(&logs[1], data, size), FL_OK);
    assert_int_equal(fl__store_hash(logs[1].store), hash);
    struct fl__libraries *loaded = logs[1].store->libraries;
    logs[1].store->libraries = NULL;
    assert_int_not_equal(fl__store_hash(logs[1].store), hash);
    logs[1].store->libraries = loaded;
    logs[1].index = logs[0].index;
    assert_string_equal(call(&logs[1], "g"), ":2\r\n");
    assert_string_equal(call(&logs[1], "h"), "-ERR Function not found\r\n");
}

/* A payload is refused and changes nothing, or is loaded whole. */
static void test_a_damaged_payload_is_refused_or_loaded_whole(void **state)
{
    struct log *log = *state;
    struct fl__reply body;
    uint64_t seed = 1;
    fl__reply_init(&body, 2, 1 << 20);
    for (int round = 0; round < 1500; round++) {
        body.size = 0;
        put_code(&body, LIBRARY("a", "f", "return 1"));
        put_code(&body, LIBRARY("b", "g", "return 2"));
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        body.data[(seed >> 33) % (round % 2 == 0 ? body.size : 4)] = (char)(seed >> 24);
        body.size -= round % 5 == 0 ? 1 + (seed >> 50) % 20 : 0;
        (void)load(log, LIBRARY("kept", "h", "return 3"));
        const uint64_t before = hash_of_libraries(log);
        if (*restore_body(log, (struct fl__bytes){body.data, body.size}) == '-')
            assert_int_equal(hash_of_libraries(log), before);
        else
            assert_int_equal(fl__libraries_count(log->store->libraries), 2);
    }
    fl__reply_release(&body);
}

/* ------------------------------------------------------------------------------------------------- limits */

static void test_an_entry_that_exceeds_a_limit_changes_no_library_and_no_key(void **state)
{
    static const char *const changes[][3] = {{"function", "flush", "sync"},
                                             {"function", "delete", "a"},
                                             {"function", "load", LIBRARY("b", "g", "return 2")}};
    const struct fl__command *write = fl__command_named(&fl__commands, fl__bytes_of("set"));
    const struct fl__bytes endless[] = {fl__bytes_of("eval"), fl__bytes_of(ENDLESS), fl__bytes_of("0")};
    struct log *log = *state;
    log->store->work.script_time_ms = 1;
    (void)load(log, LIBRARY("a", "f", "redis.call('set', keys[1], 1) " ENDLESS));
    const uint64_t before = hash_of_libraries(log);
    expect_part(call(log, "f"), "nothing was changed");
    assert_string_equal(SEND(log, now, "exists", "key"), ":0\r\n");
    expect_part(load(log, LIBRARY("a", "f", "return 1") ENDLESS), "nothing was changed");
    expect_part(restore(log, HEAD ENDLESS), "nothing was changed");
    for (size_t k = 0; k < sizeof changes / sizeof *changes; k++) {
        const struct fl__bytes args[] = {fl__bytes_of(changes[k][0]), fl__bytes_of(changes[k][1]),
                                         fl__bytes_of(changes[k][2])};
        struct fl__transaction entry;
        fl__transaction_init(&entry);
        assert_int_equal(fl__transaction_add(&entry, write, args, 3), FL_OK);
        assert_int_equal(fl__transaction_add(&entry, write, endless, 3), FL_OK);
        apply_entry(log, (struct fl__bytes){entry.data, entry.size}, &log->reply);
        fl__transaction_release(&entry);
        expect_part(log->reply.data, "-EXECABORT");
        assert_int_equal(hash_of_libraries(log), before);
    }
}

static void test_libraries_are_limited_in_size_and_in_functions(void **state)
{
    static const char described[] =
        "#!lua name=%s\nredis.register_function{function_name='%s', callback=function() return 1 end,"
        " description=('x'):rep(1024):rep(%d * 1024)}";
    struct log *log = *state;
    char code[256];
    snprintf(code, sizeof code, described, "a", "f", 17);
    expect_part(load(log, code), "may have 16 MiB and 65536 functions; the new code alone");
    snprintf(code, sizeof code, described, "a", "f", 9);
    assert_string_equal(load(log, code), "$1\r\na\r\n");
    assert_string_equal(call(log, "f"), ":1\r\n"); /* Its image is too large to be kept. */
    snprintf(code, sizeof code, described, "b", "g", 8);
    expect_part(load(log, code), "may have 16 MiB and 65536 functions; remove unused ones");
    expect_part(load(log, HEAD "local f = function() end\n"
                               "for k = 1, 65536 do redis.register_function(k, f) end"),
                "65536 functions");
    assert_int_equal(fl__libraries_count(log->store->libraries), 1);
}

static void test_names_of_functions_must_differ_in_more_than_case(void **state)
{
    expect_part(load(*state, LIBRARY("a", "f", "") " redis.register_function('F', function() end)"),
                "Function already exists in the library");
    expect_part(restore(*state, LIBRARY("second", "FIRST", "")), "Function first already exists");
    expect_part(restore(*state, LIBRARY("first", "other", "")), "Library 'first' already exists");
}

/* ------------------------------------------------------------------------------------- memory and rights */

static const char *call_above_maxmemory(struct log *log, const char *function)
{
    const struct fl__bytes args[] = {fl__bytes_of("fcall"), fl__bytes_of(function), fl__bytes_of("0")};
    const struct fl__sender sender = {.is_scarce = true};
    const size_t head_size = fl__payload_sender_size(&sender);
    char data[256];
    fl__payload_sender_write(data, &sender);
    fl__payload_command_write(data + head_size, args, 3);
    apply_entry(log, (struct fl__bytes){data, head_size + fl__payload_command_size(args, 3)}, &log->reply);
    return log->reply.data;
}

static void test_flags_decide_what_runs_above_maxmemory(void **state)
{
    struct log *log = *state;
    (void)load(log,
               HEAD "local function set() return redis.call('set', 'a', 1) end\n"
                    "local function add(name, f, flag)\n"
                    "  redis.register_function{function_name=name, callback=f, flags={flag}} end\n"
                    "add('plain', function() return 1 end) add('allowed', set, 'allow-oom')\n"
                    "add('reading', function() return 2 end, 'no-writes') add('lying', set, 'no-writes')");
    expect_part(call_above_maxmemory(log, "plain"), "-OOM");
    assert_string_equal(call_above_maxmemory(log, "allowed"), "+OK\r\n");
    assert_string_equal(call_above_maxmemory(log, "reading"), ":2\r\n");
    expect_part(call_above_maxmemory(log, "lying"), "Write commands are not allowed");
}

static void test_a_function_runs_with_its_callers_rights_and_once(void **state)
{
    const struct sent ann = {FL__FUNCTIONS_LEVEL, "ann", NULL, false},
                      once = {FL__FUNCTIONS_LEVEL, NULL, "token", false},
                      once_by_ann = {FL__FUNCTIONS_LEVEL, "ann", "token", false},
                      load_once = {FL__FUNCTIONS_LEVEL, NULL, "other token", false};
    struct log *log = *state;
    for (int k = 0; k < 2; k++)
        assert_string_equal(SEND(log, load_once, "function", "load",
                                 LIBRARY("a", "f", "return redis.call('incr', 'secret')")),
                            "$1\r\na\r\n");
    (void)SEND(log, now, "acl", "setuser", "ann", "on", "~key", "+fcall", "+incr");
    expect_part(SEND(log, ann, "fcall", "f", "0"), "can't access at least one of the keys");
    expect_part(SEND(log, ann, "function", "delete", "a"), "-NOPERM");
    for (int k = 0; k < 2; k++)
        assert_string_equal(SEND(log, once, "fcall", "f", "0"), ":1\r\n");
    assert_int_equal(*SEND(log, once_by_ann, "fcall", "f", "0"), '-');
}

/* Scripts can store these errors. */
static void test_old_scripts_know_only_the_old_subcommands(void **state)
{
    const struct sent old = {.level = FL__FUNCTIONS_LEVEL - 1};
    const char *script = "return redis.pcall('function', unpack(ARGV))";
    static const char *const known[] = {"flush", "list", "stats"}, *const later[] = {"dump", "kill"};
    for (size_t k = 0; k < 3; k++)
        expect_part(SEND(*state, old, "eval", script, "0", known[k]), "not allowed from script");
    for (size_t k = 0; k < 2; k++)
        expect_part(SEND(*state, old, "eval", script, "0", later[k]), "Unknown Redis command");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_top_level_reaches_nothing_but_registration),
        TEST(test_a_function_changes_no_shared_table_and_runs_no_bytecode),
        TEST(test_a_call_leaves_nothing_for_the_next_one),
        TEST(test_nodes_agree_although_one_drops_its_images),
        TEST(test_a_snapshot_has_the_libraries_of_its_beginning),
        TEST(test_a_damaged_payload_is_refused_or_loaded_whole),
        TEST(test_an_entry_that_exceeds_a_limit_changes_no_library_and_no_key),
        TEST(test_libraries_are_limited_in_size_and_in_functions),
        TEST(test_names_of_functions_must_differ_in_more_than_case),
        TEST(test_flags_decide_what_runs_above_maxmemory),
        TEST(test_a_function_runs_with_its_callers_rights_and_once),
        TEST(test_old_scripts_know_only_the_old_subcommands),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
