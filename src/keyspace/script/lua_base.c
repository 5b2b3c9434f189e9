/* lua_base.c - opens the libraries that scripts see, and adapts Lua's standard libraries and lua-cjson.
 *
 * The libraries are the distribution's. The hooks here (lua_hooks.h) replace some functions that they call.
 * They count work, keep scripts from changing the libraries, and hide what differs between nodes.
 *
 * fl__sandbox_open() makes the image that every script starts from. Legacy scripts can see its addresses, so
 * it must allocate exactly as it does now. */
#include "base/random.h"
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/script/sandbox_changes.h"

#include <string.h>

#define READ_ONLY "Attempt to modify a readonly table"
#define UNPACKED_MAX 8000 /* As many values as a function may have. */

#define ELEMENT_UNITS 6 /* Of a table, in the functions that go through some. */
#define VALUE_UNITS 3
#define JSON_BYTE_UNITS 2
#define JSON_ESCAPE_UNITS 10
#define JSON_OPTION_UNITS 100

#define LEGACY_JSON_STEPS 4 /* For a byte. */
#define LEGACY_ELEMENT_STEPS 4
#define LEGACY_SKIPPED_PLACES 4 /* Empty ones, in a step. */
#define LEGACY_CONVERTED_SIZE 4 /* Letters in a step. */

/* ------------------------------------------------------------------------------------------ sealed tables */

void fl__sandbox_check_seal(lua_State *lua, const void *table)
{
    const struct fl__block *block = fl__block_of(lua);
    if (table != NULL && (size_t)((const char *)table - (const char *)block) < block->sealed)
        luaG_runerror(lua, READ_ONLY);
}

void fl__sandbox_rawset(lua_State *lua, int index)
{
    fl__sandbox_check_seal(lua, lua_topointer(lua, index));
    lua_rawset(lua, index);
}

int fl__sandbox_setmetatable(lua_State *lua, int index)
{
    fl__sandbox_check_seal(lua, lua_topointer(lua, index));
    fl__sandbox_touch(fl__block_of(lua), lua_topointer(lua, index), sizeof(struct fl__lua_table));
    return lua_setmetatable(lua, index);
}

/* An address as far as it is the same everywhere. */
const void *fl__sandbox_place(lua_State *lua, int index)
{
    return (const void *)((uintptr_t)lua_topointer(lua, index) & UINT32_MAX);
}

/* ----------------------------------------------------------------------------------------------- elements */

static inline void count_element(lua_State *lua)
{
    fl__sandbox_spend(lua, LEGACY_ELEMENT_STEPS);
    fl__sandbox_charge(lua, ELEMENT_UNITS);
}

void fl__sandbox_rawgeti(lua_State *lua, int index, int n)
{
    count_element(lua);
    lua_rawgeti(lua, index, n);
}

void fl__sandbox_rawseti(lua_State *lua, int index, int n)
{
    count_element(lua);
    fl__sandbox_check_seal(lua, lua_topointer(lua, index));
    lua_rawseti(lua, index, n);
}

void fl__sandbox_put(lua_State *lua, int index)
{
    count_element(lua);
    lua_rawset(lua, index);
}

int fl__sandbox_lessthan(lua_State *lua, int a, int b)
{
    count_element(lua);
    return lua_lessthan(lua, a, b);
}

static size_t places_of(const struct fl__lua_table *table)
{
    return (size_t)table->array_size + ((size_t)1 << table->node_bits);
}

/* A legacy script pays for all places of a table when it asks for the first element. */
int fl__sandbox_next(lua_State *lua, int index)
{
    if (fl__block_of(lua)->is_legacy && lua_isnil(lua, -1))
        fl__sandbox_spend(lua, places_of(lua_topointer(lua, index)) / LEGACY_SKIPPED_PLACES);
    count_element(lua);
    return lua_next(lua, index);
}

/* string.byte() asks for room for all its results. */
void fl__sandbox_checkstack(lua_State *lua, int count, const char *error)
{
    luaL_checkstack(lua, count, error);
    fl__sandbox_charge(lua, VALUE_UNITS * (uint64_t)count);
}

/* ---------------------------------------------------------------------------------------------- lua-cjson */

/* Each function of lua-cjson begins by getting its settings, which include its buffer. */
void *fl__sandbox_json_settings(lua_State *lua, int index)
{
    fl__sandbox_touch_sealed(fl__block_of(lua));
    return lua_touserdata(lua, index);
}

/* The text that is decoded. */
const char *fl__sandbox_json_text(lua_State *lua, int arg, size_t *size)
{
    const char *text = luaL_checklstring(lua, arg, size);
    fl__sandbox_spend(lua, *size * LEGACY_JSON_STEPS);
    fl__sandbox_charge(lua, *size * JSON_BYTE_UNITS);
    return text;
}

/* A string that is encoded. */
const char *fl__sandbox_json_string(lua_State *lua, int index, size_t *size)
{
    const char *text = lua_tolstring(lua, index, size);
    fl__sandbox_charge(lua, ELEMENT_UNITS + *size * JSON_BYTE_UNITS);
    return text;
}

void fl__sandbox_json_escape(struct fl__json_buffer *buffer, const char *text)
{
    fl__sandbox_charge(fl__sandbox_current(), JSON_ESCAPE_UNITS);
    strbuf_append_string(buffer, text);
}

/* lua-cjson formats the error for an option before it checks the value. */
lua_Integer fl__sandbox_json_option(lua_State *lua, int arg)
{
    fl__sandbox_charge(lua, JSON_OPTION_UNITS);
    return luaL_checkinteger(lua, arg);
}

/* ------------------------------------------------------------------------------------------------- random */

/* splitmix64, from the entry's seed on. After math.randomseed(): lrand48() of POSIX, as in Redis. */
int fl__sandbox_rand(void)
{
    struct fl__block *block = fl__sandbox_current();
    if (block->is_seeded) {
        block->random = (block->random * UINT64_C(0x5deece66d) + 11) & ((UINT64_C(1) << 48) - 1);
        return (int)(block->random >> 17);
    }
    return (int)(fl__random(&block->random) >> 33);
}

void fl__sandbox_srand(unsigned seed)
{
    struct fl__block *block = fl__sandbox_current();
    block->is_seeded = block->is_newer;
    block->random = block->is_seeded ? (uint64_t)seed << 16 | 0x330e : seed;
}

/* ------------------------------------------------------------------------------------------ the libraries */

static int unpack(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    int first = luaL_optint(lua, 2, 1);
    int last = lua_isnoneornil(lua, 3) ? (int)lua_objlen(lua, 1) : luaL_checkint(lua, 3);
    if (first > last)
        return 0;
    int64_t count = (int64_t)last - first + 1;
    if (count >= UNPACKED_MAX || !lua_checkstack(lua, (int)count))
        return luaL_error(lua, "too many results to unpack");
    fl__sandbox_spend(lua, (uint64_t)count);
    fl__sandbox_charge(lua, VALUE_UNITS * (uint64_t)count);
    for (int k = 0; k < (int)count; k++)
        lua_rawgeti(lua, 1, first + k);
    return (int)count;
}

static int missing_global(lua_State *lua)
{
    const char *name = luaL_checkstring(lua, 2);
    return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", name);
}

/* A function of the library `string` that goes through all of its first argument. */
static int counted(lua_State *lua)
{
    size_t size;
    (void)luaL_checklstring(lua, 1, &size);
    fl__sandbox_spend(lua, size / LEGACY_CONVERTED_SIZE);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
    return lua_gettop(lua);
}

static void count_work_of(lua_State *lua, const char *name)
{
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, counted, 1);
    lua_setfield(lua, -2, name);
}

static void open_library(lua_State *lua, const char *name, lua_CFunction open)
{
    lua_pushcfunction(lua, open);
    lua_pushstring(lua, name);
    lua_call(lua, 1, 0);
}

static void add_functions(lua_State *lua, const luaL_Reg *functions)
{
    for (; functions->name != NULL; functions++) {
        lua_pushcfunction(lua, functions->func);
        lua_setfield(lua, -2, functions->name);
    }
}

static void add_library(lua_State *lua, const char *name, const luaL_Reg *functions)
{
    lua_newtable(lua);
    add_functions(lua, functions);
    lua_setglobal(lua, name);
}

static void set_text(lua_State *lua, const char *name, const char *value)
{
    lua_pushstring(lua, value);
    lua_setfield(lua, -2, name);
}

static void open_others(lua_State *lua)
{
    lua_pushcfunction(lua, luaopen_cjson);
    lua_call(lua, 0, 1);
    lua_setglobal(lua, "cjson");
    add_library(lua, "bit", fl__sandbox_bit_library);
    add_library(lua, "struct", fl__sandbox_struct_library);
    add_library(lua, "cmsgpack", fl__sandbox_msgpack_library);
    add_library(lua, "redis", fl__sandbox_redis_library);
    lua_getglobal(lua, "redis");
    fl__sandbox_redis_constants(lua);
    lua_getglobal(lua, "cmsgpack");
    set_text(lua, "_NAME", "cmsgpack");
    set_text(lua, "_VERSION", "lua-cmsgpack 0.4.0"); /* Whose functions these are like. */
    lua_pop(lua, 2);
}

/* Lua makes this text where nothing catches an error: so it has to be there, lest memory be missing. */
static void keep_last_words(lua_State *lua)
{
    lua_pushliteral(lua, "error in error handling");
    lua_setfield(lua, LUA_REGISTRYINDEX, "last words");
}

static void check_places(lua_State *lua)
{
    lua_createtable(lua, 5, 16);
    fl_assert(places_of(lua_topointer(lua, -1)) == 5 + 16);
    lua_pop(lua, 1);
}

void fl__sandbox_check_layout(lua_State *lua)
{
    const struct fl__lua_thread *thread = fl__lua_thread_of(lua);
    const struct fl__lua_global *global = thread->global;
    fl_assert(thread->type == LUA_TTHREAD && thread->top - thread->base == lua_gettop(lua));
    fl_assert(thread->hook == lua_gethook(lua) && thread->hook_period == lua_gethookcount(lua));
    fl_assert(thread->globals.object == lua_topointer(lua, LUA_GLOBALSINDEX) && thread->error_jump == NULL);
    fl_assert(global->allocate == fl__sandbox_allocate && global->step_multiplier == LUAI_GCMUL);
    fl_assert(global->total >> 10 == (size_t)lua_gc(lua, LUA_GCCOUNT, 0));
}

void fl__sandbox_open(lua_State *lua)
{
    static const char *const hidden[] = {"print",   "dofile",  "loadfile", "newproxy",
                                         "getfenv", "setfenv", "require",  "module"};
    check_places(lua);
    keep_last_words(lua);
    open_library(lua, "", luaopen_base);
    open_library(lua, LUA_TABLIBNAME, luaopen_table);
    open_library(lua, LUA_STRLIBNAME, luaopen_string);
    open_library(lua, LUA_MATHLIBNAME, luaopen_math);
    lua_getglobal(lua, LUA_STRLIBNAME);
    add_functions(lua, fl__sandbox_patterns_library);
    count_work_of(lua, "lower");
    count_work_of(lua, "upper");
    count_work_of(lua, "reverse");
    open_others(lua);
    lua_register(lua, "unpack", unpack);
    lua_register(lua, "__redis__err__handler", fl__sandbox_on_error);
    for (size_t k = 0; k < sizeof hidden / sizeof *hidden; k++) {
        lua_pushnil(lua);
        lua_setglobal(lua, hidden[k]);
    }
    lua_newtable(lua); /* Of the globals. */
    lua_pushcfunction(lua, missing_global);
    lua_setfield(lua, -2, "__index");
    lua_setmetatable(lua, LUA_GLOBALSINDEX);
}

void fl__sandbox_seal(struct fl__block *block)
{
    memset(block->free, 0, sizeof block->free);
    block->sealed = block->top;
}

/* The seconds of work that were counted for this run, which are the same on all nodes. */
static int os_clock(lua_State *lua)
{
    lua_pushnumber(lua, (lua_Number)fl__sandbox_units(fl__block_of(lua)) / 1e9);
    return 1;
}

static void copy_field(lua_State *lua, int table, const char *from, const char *to)
{
    lua_getfield(lua, table, from);
    lua_setfield(lua, table, to);
}

/* Valkey's names for versions give the one that INFO reports. */
void fl__sandbox_open_newer(lua_State *lua, bool has_json_arrays)
{
    static const luaL_Reg os_library[] = {{"clock", os_clock}, {NULL, NULL}};
    fl__block_of(lua)->sealed = 0;
    add_library(lua, "os", os_library);
    copy_field(lua, LUA_GLOBALSINDEX, "redis", "server");
    copy_field(lua, LUA_GLOBALSINDEX, "__redis__err__handler", "__server__err__handler");
    lua_getglobal(lua, "redis");
    set_text(lua, "SERVER_NAME", "fairlead");
    copy_field(lua, lua_gettop(lua), "REDIS_VERSION", "VALKEY_VERSION");
    copy_field(lua, lua_gettop(lua), "REDIS_VERSION_NUM", "VALKEY_VERSION_NUM");
    lua_getglobal(lua, "cmsgpack");
    set_text(lua, "_COPYRIGHT", "See the license of Fairlead");
    set_text(lua, "_DESCRIPTION", "Converts Lua's values to MessagePack and back");
    lua_pop(lua, 2);
    if (has_json_arrays)
        fl__sandbox_open_json_arrays(lua);
    fl__sandbox_seal(fl__block_of(lua));
}
