/* script_cost_test.c - the benchmark of Lua's counted work (bench/lua.sh) is complete, and its cases run. */
#include "../../../bench/lua_cases.h"
#include "keyspace/entry/levels.h"
#include "keyspace/script/sandbox.h"
#include "support/script_entries.h"
#include "support/test.h"

static bool has_case(const char *function)
{
    const size_t size = strlen(function);
    for (const struct lua_case *one = lua_cases; one < lua_cases + LUA_CASE_COUNT; one++) {
        if (strncmp(one->name, function, size) == 0 && (one->name[size] == '\0' || one->name[size] == ','))
            return true;
    }
    return false;
}

TEST(test_each_function_that_scripts_can_reach_has_a_case)
{
    const char walk[] =
        "local names, seen = {}, {} local function walk(t, prefix) seen[t] = true "
        "for name, value in pairs(t) do "
        "if type(value) == 'function' then names[#names + 1] = prefix .. name "
        "elseif type(value) == 'table' and not seen[value] then walk(value, prefix .. name .. '.') "
        "end end if getmetatable(t) then walk(getmetatable(t), '_G.' .. prefix) end end "
        "walk(_G, '') walk(getmetatable(''), 'string.') return {ok = table.concat(names, ' ')}";
    struct log log;
    size_t count = 0;
    log_begin(&log);
    char *names = strdup(apply_script(&log, (struct script_entry){.level = FL__LIMITS_LEVEL}, walk));
    for (char *name = strtok(names, "+ \r\n"); name != NULL; name = strtok(NULL, " \r\n"), count++) {
        if (!has_case(name))
            fail_msg("bench/lua_cases.h has no case for %s", name);
    }
    assert_true(count > 100);
    free(names);
    log_end(&log);
}

/* The counts decide which entries are refused, so all builds must agree on them, and a change needs a new
 * level of the log. Cases that call commands are left out, because those have costs of their own. */
TEST(test_each_case_runs_and_counts_what_it_always_did)
{
    uint64_t sum = 0;
    struct log log;
    log_begin(&log);
    for (const struct lua_case *one = lua_cases; one < lua_cases + LUA_CASE_COUNT; one++) {
        char text[LUA_CASE_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "%s do %s end", one->setup, one->body);
        const char *answer = apply_script(&log, (struct script_entry){.level = FL__LIMITS_LEVEL}, text);
        if (*answer == '-')
            fail_msg("%s: %s", one->name, answer);
        if (strstr(one->name, "redis.call") == NULL && strstr(one->name, "redis.pcall") == NULL &&
            strstr(one->name, "redis.acl_check_cmd") == NULL)
            sum += log.store->work.script_written;
    }
    assert_int_equal(sum, 152922536);
    log_end(&log);
}

TEST(test_128_compiled_scripts_are_kept_within_a_limit_of_bytes)
{
    const struct script_entry entry = {.level = FL__LIMITS_LEVEL};
    const size_t size = 900000, limit = (size_t)128 << 20;
    char *text = calloc(1, size + 1);
    struct log log;
    log_begin(&log);
    for (uint32_t k = 1; k <= 130; k++) {
        (void)snprintf(text, size, "return %u", (unsigned)k);
        (void)apply_script(&log, entry, text);
        assert_int_equal(fl__sandbox_count_images(log.store->sandbox).count, k < 128 ? k : 128);
    }
    memset(text, 'x', size); /* Lua's compiler keeps a long string, and the buffer in which it has read it. */
    memcpy(text, "return #'", 9);
    text[size - 1] = '\'';
    for (uint32_t k = 0; fl__sandbox_count_images(log.store->sandbox).count == 128; k++) {
        assert_true(k < 128);
        text[10 + k] = 'y';
        assert_string_equal(apply_script(&log, entry, text), ":899990\r\n");
    }
    assert_in_range(fl__sandbox_count_images(log.store->sandbox).size, limit - (4u << 20), limit);
    free(text);
    log_end(&log);
}
