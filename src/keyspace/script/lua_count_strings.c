/* lua_count_strings.c - hooks (lua_hooks.h) that make, compare and build Lua's strings, and count that work.
 *
 * Lua keeps one copy of each string, in a hash table. Its own hash function reads at most 32 bytes, so long
 * values that differ elsewhere all collide. From FL__LIMITS_LEVEL on every byte is hashed. Short strings keep
 * the hash that they have in Redis, because it decides the order of pairs() and of cjson.encode(). */
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/script/sandbox_changes.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SHORT_SIZE_MAX 128
#define STRING_UNITS 10
#define CHAIN_UNITS 2
#define HASHED_PER_UNIT 4 /* Bytes of a long string. They may be copied and compared as well. */
#define APPEND_UNITS 4

#define LEGACY_COMPARED_SIZE 64 /* Bytes compared in a step, */
#define LEGACY_COLLATED_SIZE 8  /* or put in order. */

static uint32_t hash_of(const char *data, size_t size)
{
    if (size > SHORT_SIZE_MAX)
        return (uint32_t)XXH3_64bits(data, size);
    uint32_t hash = (uint32_t)size;
    for (size_t k = size; k > 0; k--)
        hash ^= (hash << 5) + (hash >> 2) + (unsigned char)data[k - 1];
    return hash;
}

void fl__sandbox_grow_strings(lua_State *lua)
{
    const struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    fl__sandbox_charge(lua, global->string_count * (uint64_t)STRING_UNITS);
    fl__sandbox_touch_all(fl__block_of(lua));
    luaS_resize(lua, 2 * global->bucket_count);
}

static struct fl__lua_string *add_string(lua_State *lua, const char *data, size_t size, uint32_t hash)
{
    struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    struct fl__lua_string *string = luaM_realloc_(lua, NULL, 0, sizeof *string + size + 1);
    struct fl__lua_string **bucket = &global->strings[hash & (uint32_t)(global->bucket_count - 1)];
    *string = (struct fl__lua_string){.next = *bucket,
                                      .type = LUA_TSTRING,
                                      .marks = global->white & FL__LUA_WHITES,
                                      .hash = hash,
                                      .size = size};
    memcpy(string->data, data, size);
    string->data[size] = '\0';
    *bucket = string;
    fl__sandbox_touch(fl__block_of(lua), bucket, sizeof(void *));
    if (++global->string_count > (uint32_t)global->bucket_count)
        fl__sandbox_grow_strings(lua);
    return string;
}

/* No string that is found here can be dead: a collection sweeps all strings before anything else runs. */
struct fl__lua_string *fl__sandbox_string(lua_State *lua, const char *data, size_t size)
{
    const struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    fl__sandbox_charge(lua, STRING_UNITS + (size > SHORT_SIZE_MAX ? size / HASHED_PER_UNIT : size));
    if (fl__block_of(lua)->is_legacy)
        return luaS_newlstr(lua, data, size);
    const uint32_t hash = hash_of(data, size);
    struct fl__lua_string *string = global->strings[hash & (uint32_t)(global->bucket_count - 1)];
    for (; string != NULL; string = string->next) {
        if (string->hash == hash && string->size == size) {
            if (memcmp(string->data, data, size) == 0)
                return string;
            fl__sandbox_charge(lua, CHAIN_UNITS + size / HASHED_PER_UNIT);
        }
        fl__sandbox_charge(lua, CHAIN_UNITS);
    }
    return add_string(lua, data, size, hash);
}

/* For legacy scripts: Lua compares a new string with `b`, which is in the block. */
int fl__sandbox_compare(const void *a, const void *b, size_t size)
{
    fl__sandbox_count(fl__block_of(b), size / LEGACY_COMPARED_SIZE);
    fl__sandbox_charge(b, CHAIN_UNITS + size / LEGACY_COMPARED_SIZE);
    return memcmp(a, b, size);
}

/* In the order of bytes, whatever the locale. Lua calls this for each part of two strings up to a NUL. */
int fl__sandbox_collate(const char *a, const char *b)
{
    size_t k = 0;
    while (a[k] == b[k] && a[k] != '\0')
        k++;
    fl__sandbox_spend(a, k / LEGACY_COLLATED_SIZE);
    fl__sandbox_charge(a, STRING_UNITS + k);
    return (int)(unsigned char)a[k] - (int)(unsigned char)b[k];
}

/* Lua's libraries fill their buffers byte by byte. */
void fl__sandbox_addlstring(luaL_Buffer *buffer, const char *data, size_t size)
{
    fl__sandbox_charge(buffer->L, APPEND_UNITS + size);
    luaL_addlstring(buffer, data, size);
}

char *fl__sandbox_prepbuffer(luaL_Buffer *buffer)
{
    fl__sandbox_charge(buffer->L, 2 * (uint64_t)(buffer->p - buffer->buffer));
    return luaL_prepbuffer(buffer);
}

void fl__sandbox_pushresult(luaL_Buffer *buffer)
{
    fl__sandbox_charge(buffer->L, STRING_UNITS + 2 * (uint64_t)(buffer->p - buffer->buffer));
    luaL_pushresult(buffer);
}
