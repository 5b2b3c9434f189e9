/* script_legacy_test.c - scripts in entries below level 8 replay exactly as in the versions that wrote them.
 *
 * The expected values are those of commit a12cc231: the steps that a script took, and the hash of the state
 * on a node that nobody asked.
 * Each script runs under ONCE, so that its reply is part of the state, and then stores an address and the
 * size of Lua's memory. A value that differs means that old logs replay to another state. Never update
 * one. */
#include "keyspace/store/state_hash.h"
#include "support/script_entries.h"
#include "support/test.h"

#include <inttypes.h>

#define LEVEL 6 /* The highest of that commit. */
/* Leaves no free chunk of 1,000 bytes or more. */
#define FILL_MEMORY                                                                                          \
    "collectgarbage('stop') local s, n = ('x'):rep(2 ^ 22), 0 local function take(size) n = n + 1 "          \
    "return s:sub(1, size) .. n end for size = 88, 39, -1 do while pcall(take, 2 ^ (size / 4)) do end end "  \
    "while pcall(take, 1100) do end "

struct pinned {
    int64_t steps;
    uint64_t hash;
    const char *text;
};

static const struct pinned completed[] = {
    {72, 0x86b2fba1bca4abef,
     "return {tostring(_G), tostring(redis.call), tostring(KEYS), tostring(cjson.encode)}"},
    {432, 0x00ec6cb67b8331e4,
     "local r = {} for k, v in pairs(_G) do r[#r + 1] = k .. tostring(v) end return r"},
    {1220867, 0x3a30c996d2a39209,
     "local t, r = {}, {} for i = 1, 300 do t[{}] = i t[i + 0.5] = i t[-i] = i t[('k'):rep(i)] = i end "
     "t[true] = 1 t[0] = 2 for k, v in pairs(t) do r[#r + 1] = v t[k] = nil if v % 50 == 0 then collectgarbage() end end return r"},
    {5607, 0x5ad28f5fb4f7506d,
     "local t, r = {}, {} for i = 1, 500 do t[i * 7 % 97 + 1] = i % 3 > 0 and i or nil r[i] = #t end "
     "t = {} for i = 0, 31 do t[2 ^ i] = 1 end return {#t, r}"},
    {2430594, 0x3b97920b29e0a174,
     "local t = {} for i = 1, 600 do t[i] = ('x'):rep(500) .. i .. ('y'):rep(500) end table.sort(t) return #t"},
    {425553, 0xbc7bcda228df935f,
     "local t = {} for i = 1, 20000 do t[i % 500] = {i, tostring(i), i / 3 .. ''} end return t[7]"},
    {1799, 0x2b81502f8d0d396e,
     "collectgarbage('setpause', 0) collectgarbage('setstepmul', 0) local t = {} "
     "for i = 1, 200 do t[i] = {i} end collectgarbage('stop') return collectgarbage('setpause', 5)"},
    {29468, 0x398565993460c2f6,
     "local w = setmetatable({}, {__mode = 'v'}) for i = 1, 3000 do w[i] = {} end return table.maxn(w)"},
    {181, 0xed354ee1f0570539,
     "return {-0, 1e14, 99999999999999, -5 .. '', 0 * -1 .. '', 1e15 .. '', 2 ^ 53 .. '', '0x10' + 1, "
     "tonumber('z', 36), ('%5.2f %d %q %s %g %.14g'):format(1e30, 7, 'a\\0', 'b', 0.1, 3), math.fmod(7, 3), "
     "redis.call('echo', 1e14), redis.call('echo', 0.1), redis.call('incrby', 'n', 12), {double = 3}}"},
    {166543, 0xcde103ccd4d042c2,
     "local s = ('ab cd '):rep(20000) return {s:gsub('%w+', '%0%0', 9000):len(), s:find('d a', 100, true), "
     "s:find('none'), #s:upper(), s:match('(.-) (%a+)'), s:byte(1, 9)}"},
    {662418, 0x2fd33d34d3a897ef,
     "local t = {} for i = 1, 2000 do t[i] = {id = i, name = 'a\\n' .. i, x = i / 7} end "
     "local u = cjson.decode(cjson.encode(t)) return {cjson.encode(u[9]), #cmsgpack.unpack(cmsgpack.pack(u)), "
     "struct.unpack('>i2s', struct.pack('>i2s', 5, 'x')), redis.sha1hex('x'), bit.tohex(9)}"},
    {586730, 0x953890a8abc77e87,
     "local n = 0 for i = 1, 300 do n = n + coroutine.wrap(function(...) for k = 1, i * 9 do end "
     "coroutine.yield(select('#', ...)) end)(1, 2) pcall(error, {}) pcall(string.rep) end return n"},
    {25499, 0x0097b260796b8dd2,
     "local k = 0 return {load(function() k = k + 1 collectgarbage() return ({'return ', '5'})[k] end)(), "
     "loadstring('return 1 and 2 or 3')(), select(2, loadstring('x ='))}"},
    {1245, 0x067b4bcc39b95c1a,
     "redis.log(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12) return {pcall(string.find, 'a', ('a?b-'):rep(300))}"},
    {1076, 0xfe502d61a4025a91,
     "return {pcall(cmsgpack.unpack, ('\\145'):rep(300)), select(2, pcall(string.rep, 'x', 2 ^ 27))}"},
    {50927, 0x99343e478f97625a,
     "local t = {} for k = 1, 7990 do t[k] = k end return redis.call('rpush', 'list', unpack(t))"},
    {64, 0x04d8111271ffca1e, "return {big_number = '12\\r\\n34'}"},
    {27, 0xef272f3b5596caf7,
     "error(setmetatable({}, {__index = function() redis.call('incr', 'errors') end}))"},
    {4734499, 0x4080f9d7c5544123,
     "local t = {} pcall(function() for i = 1, 1e9 do t[i] = ('x'):rep(3e6 + i) end end) return #t"},
    {1125204, 0xd75ecca511740d9c,
     "local ok = pcall(cjson.encode, {('x'):rep(12e6)}) return {tostring(ok), cjson.encode({('y'):rep(900)})}"},
    {20000000, 0xc44514bb260dab87,
     "local s = ('x'):rep(1e5) while true do s:upper() redis.call('incr', 'n') end"},
    {153, 0x725c810ed817beb4, "local t = {} for i = 1, 30 do t = {t, t} end return t"},
};

static void expect_pinned(const struct pinned *pinned, bool is_unasked)
{
    char text[1024];
    struct log log;
    snprintf(
        text, sizeof text,
        "local r = (function() %s end)() redis.call('set', 'memory', tostring({}) .. collectgarbage('count')) "
        "return r",
        pinned->text);
    log_begin(&log);
    (void)apply_script(&log, (struct script_entry){LEVEL, "token", is_unasked}, text);
    const int64_t steps = FL__SCRIPT_STEPS_MAX - log.store->work.steps_left;
    const uint64_t hash = fl__store_hash(log.store);
    if (steps != pinned->steps || hash != pinned->hash)
        fail_msg("{%" PRId64 ", 0x%016" PRIx64 ", %s", steps, hash, pinned->text);
    log_end(&log);
}

TEST(test_completed_scripts_replay_as_before)
{
    for (size_t k = 0; k < sizeof completed / sizeof *completed; k++) {
        expect_pinned(&completed[k], true);
        expect_pinned(&completed[k], false);
    }
}

/* Without ONCE only the node that was asked has called the metamethod, so the log has never meant that
 * call. */
TEST(test_the_reply_of_an_error_runs_no_script_code)
{
    struct log log;
    const struct script_entry how = {.level = LEVEL};
    log_begin(&log);
    (void)apply_script(&log, how,
                       "error(setmetatable({}, {__index = function() redis.call('incr', 'n') end}))");
    assert_string_equal(apply_script(&log, how, "return redis.call('exists', 'n')"), ":0\r\n");
    log_end(&log);
}

/* These ended the process, or damaged Lua's memory, each time that the entry was applied. */
TEST(test_scripts_that_ended_the_process_get_an_answer)
{
    static const char *const cases[][2] = {
        {"local doc = ('x'):rep(12e6) pcall(cjson.encode, {doc}) return #cjson.encode({doc:sub(1, 20000)})",
         ":20004"},
        {"local doc = ('x'):rep(12e6) pcall(cjson.encode, {doc}) return #cjson.encode({doc})", ":12000004"},
        {"local rows, all = {}, {} for i = 1, 500 do rows[i] = i end while true do "
         "local co = coroutine.create(function() coroutine.yield() end) coroutine.resume(co, unpack(rows)) "
         "all[#all + 1] = co end",
         "-ERR this script needs more than 64 MiB"},
        {"cjson.encode_keep_buffer(false) " FILL_MEMORY
         "pcall(cjson.encode_keep_buffer, true) return cjson.encode(1)",
         "$1\r\n1"},
        {"local rows = {} for i = 1, 7000 do rows[i] = i end local doc = ('x'):rep(12e6) "
         "local co = coroutine.create(function() cjson.encode({doc}) end) pcall(coroutine.resume, co) "
         "select('#', unpack(rows)) " FILL_MEMORY "coroutine.resume(co, unpack(rows))",
         "-ERR this script needs more than 64 MiB"},
        {"local doc = ('x'):rep(12e6) "
         "local function handler() local json = cjson.new() coroutine.wrap(function() local function down(n) "
         "if n == 0 then json.encode({doc}) end ('x'):gsub('x', function() down(n - 1) end) end down(90) end)() end "
         "xpcall(handler, handler)",
         "-ERR this script needs more than 64 MiB"},
        {"local function read() collectgarbage() for i = 1, 9 do local _ = 'name ' .. i end end "
         "local f = load(read) for i = 1, 9 do local _ = 'other' .. i end return string.dump(f):match('=%(load%)')",
         "$7\r\n=(load)"},
        {"local t = {} for i = 1, 3900 do t[i] = i end for i = 1, 20 do coroutine.wrap(function() "
         "redis.log(0, unpack(t)) end)() end collectgarbage() return #table.concat(t)",
         ":14493"},
    };
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        struct log log;
        log_begin(&log);
        const char *answer = apply_script(&log, (struct script_entry){.level = LEVEL}, cases[k][0]);
        if (strncmp(answer, cases[k][1], strlen(cases[k][1])) != 0)
            fail_msg("%s: %s", cases[k][0], answer);
        assert_string_equal(apply_script(&log, (struct script_entry){.level = LEVEL}, "return 1"), ":1\r\n");
        log_end(&log);
    }
}
