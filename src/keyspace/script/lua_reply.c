/* lua_reply.c - what a script has returned or raised, as a reply. lua_redis.c has the table of types.
 *
 * Only one node has a client that waits, but a reply may take too much time or memory, and then the entry is
 * rolled back. So from FL__LIMITS_LEVEL on all nodes go through the value, and count the same, whether they
 * write a reply or not. No code of the script runs meanwhile. */
#include "base/number.h"
#include "base/sha1.h"
#include "keyspace/library/libraries.h"
#include "keyspace/library/library_header.h"
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/store/state.h"
#include "resp/reply.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define VALUE_UNITS 30
#define COPIED_PER_UNIT 4 /* Bytes of a string. */

/* ONCE keeps the reply in the state, so a legacy entry must get the bytes that it got at first. */
static bool is_legacy_once(lua_State *lua)
{
    const struct fl__block *block = fl__block_of(lua);
    return block->is_legacy && block->store->is_once;
}

static bool is_resp3(const struct fl__reply *reply)
{
    return reply != NULL && reply->protocol == 3;
}

/* The string on top, which is about to be written byte by byte. */
static struct fl__bytes take_line(lua_State *lua)
{
    struct fl__bytes text;
    text.data = lua_tolstring(lua, -1, &text.size);
    fl__sandbox_charge(lua, 2 * (uint64_t)text.size);
    return text;
}

static void put_number(struct fl__reply *reply, double value)
{
    bool is_integer = value >= -0x1p63 && value < 0x1p63;
    fl__reply_integer(reply, is_integer ? (int64_t)value : INT64_MIN);
}

static void put_double(lua_State *lua, struct fl__reply *reply)
{
    const double value = lua_tonumber(lua, -1);
    char digits[FL__SANDBOX_NUMBER_SIZE];
    const char *text = isnan(value) ? "nan" : !isinf(value) ? digits : value > 0 ? "inf" : "-inf";
    if (text == digits)
        (void)fl__sandbox_print_number(fl__block_of(lua), digits, value, 17);
    if (!is_resp3(reply)) {
        fl__reply_text(reply, text);
        return;
    }
    fl__reply_raw(reply, fl__bytes_of(","));
    fl__reply_raw(reply, fl__bytes_of(text));
    fl__reply_raw(reply, fl__bytes_of("\r\n"));
}

/* Line breaks become blanks, in both protocols. */
static void put_big_number(lua_State *lua, struct fl__reply *reply)
{
    const struct fl__bytes digits = take_line(lua);
    if (is_legacy_once(lua)) {
        fl__reply_print(reply, "(%s\r\n", digits.data);
        return;
    }
    if (is_resp3(reply)) {
        fl__reply_raw(reply, fl__bytes_of("("));
        fl__reply_raw(reply, digits);
        fl__reply_raw(reply, fl__bytes_of("\r\n"));
    } else {
        fl__reply_bulk(reply, digits);
    }
    if (reply == NULL || reply->failed)
        return;
    char *end = reply->data + reply->size - 2;
    for (char *at = end - digits.size; at < end; at++)
        *at = (char)(*at == '\r' || *at == '\n' ? ' ' : *at);
}

/* Whether the table on top has such a field, of a type; if so, the field is pushed. */
static bool has_field(lua_State *lua, const char *name, int type)
{
    if (!fl__block_of(lua)->is_legacy && !fl__sandbox_has_nodes(fl__lua_thread_of(lua)->top[-1].object))
        return false;
    lua_pushstring(lua, name);
    lua_rawget(lua, -2);
    if (lua_type(lua, -1) == type)
        return true;
    lua_pop(lua, 1);
    return false;
}

static void put_verbatim(lua_State *lua, struct fl__reply *reply)
{
    if (has_field(lua, "format", LUA_TSTRING)) {
        char kind[4] = "txt";
        snprintf(kind, sizeof kind, "%-3.3s", lua_tostring(lua, -1));
        lua_pop(lua, 1);
        if (has_field(lua, "string", LUA_TSTRING)) {
            struct fl__bytes text;
            text.data = lua_tolstring(lua, -1, &text.size);
            fl__sandbox_charge(lua, VALUE_UNITS + text.size / COPIED_PER_UNIT);
            fl__reply_verbatim(reply, kind, text);
            lua_pop(lua, 1);
            return;
        }
    }
    fl__reply_null(reply);
}

/* Writes the table on top if it is one value. */
static bool put_single(lua_State *lua, struct fl__reply *reply)
{
    if (has_field(lua, "err", LUA_TSTRING))
        fl__reply_error(reply, take_line(lua).data);
    else if (has_field(lua, "ok", LUA_TSTRING))
        fl__reply_status(reply, take_line(lua).data);
    else if (has_field(lua, "double", LUA_TNUMBER))
        put_double(lua, reply);
    else if (has_field(lua, "big_number", LUA_TSTRING))
        put_big_number(lua, reply);
    else if (has_field(lua, "verbatim_string", LUA_TTABLE))
        put_verbatim(lua, reply);
    else
        return false;
    return true;
}

/* In the place of the table on top: a list of the keys and values of its field, or of its keys. */
static bool list_field(lua_State *lua, const char *name, bool has_values, int *count)
{
    if (!has_field(lua, name, LUA_TTABLE))
        return false;
    lua_newtable(lua);
    for (lua_pushnil(lua); fl__sandbox_next(lua, -3) != 0;) {
        lua_pushvalue(lua, -2);
        lua_rawseti(lua, -4, ++*count);
        if (has_values)
            lua_rawseti(lua, -3, ++*count);
        else
            lua_pop(lua, 1);
    }
    lua_replace(lua, -3);
    lua_pop(lua, 1);
    return true;
}

/* Writes how many elements follow, and leaves their list on top. */
static void begin_table(lua_State *lua, struct fl__reply *reply)
{
    int count = 0;
    if (list_field(lua, "map", true, &count)) {
        fl__reply_map(reply, (size_t)count / 2);
    } else if (list_field(lua, "set", false, &count)) {
        fl__reply_set(reply, (size_t)count);
    } else {
        for (bool is_there = true; is_there; count += is_there) {
            fl__sandbox_rawgeti(lua, -1, count + 1);
            is_there = !lua_isnil(lua, -1);
            lua_pop(lua, 1);
        }
        fl__reply_array(reply, (size_t)count);
    }
}

/* Writes the value on top; false: it was a table, whose list is on top now. */
static bool put_value(lua_State *lua, struct fl__reply *reply)
{
    struct fl__bytes text;
    switch (lua_type(lua, -1)) {
    case LUA_TSTRING:
        text.data = lua_tolstring(lua, -1, &text.size);
        fl__sandbox_charge(lua, text.size / COPIED_PER_UNIT);
        fl__reply_bulk(reply, text);
        return true;
    case LUA_TNUMBER:
        put_number(reply, lua_tonumber(lua, -1));
        return true;
    case LUA_TBOOLEAN:
        if (fl__block_of(lua)->run->protocol == 3 && is_resp3(reply))
            fl__reply_raw(reply, fl__bytes_of(lua_toboolean(lua, -1) ? "#t\r\n" : "#f\r\n"));
        else if (fl__block_of(lua)->run->protocol == 3 || lua_toboolean(lua, -1))
            fl__reply_integer(reply, lua_toboolean(lua, -1));
        else
            fl__reply_null(reply);
        return true;
    case LUA_TTABLE:
        if (put_single(lua, reply)) {
            lua_pop(lua, 1);
            return true;
        }
        begin_table(lua, reply);
        return false;
    default:
        fl__reply_null(reply);
        return true;
    }
}

void fl__sandbox_reply(lua_State *lua, struct fl__reply *reply)
{
    struct fl__block *block = fl__block_of(lua);
    const int bottom = lua_gettop(lua) - 1;
    if (block->store->work.own_error[0] != '\0' && lua_istable(lua, -1) &&
        has_field(lua, "err", LUA_TSTRING)) {
        block->run->has_failed = true;
        lua_pop(lua, 1);
    }
    do {
        fl__sandbox_spend(lua, 1);
        fl__sandbox_charge(lua, VALUE_UNITS);
        if (!lua_checkstack(lua, 8)) {
            fl__reply_error(reply, "ERR reached lua stack limit");
            lua_pop(lua, 1);
        } else if (put_value(lua, reply)) {
            lua_pop(lua, 1);
        } else {
            lua_pushinteger(lua, 0); /* A list that is written has on it how far that is. */
        }
        while (lua_gettop(lua) > bottom) {
            int next = (int)lua_tointeger(lua, -1) + 1;
            lua_pop(lua, 1);
            lua_pushinteger(lua, next);
            lua_rawgeti(lua, -2, next);
            if (!lua_isnil(lua, -1))
                break;
            lua_pop(lua, 3);
        }
    } while (lua_gettop(lua) > bottom);
}

/* Pushes a field of a table. Under ONCE, all nodes have called the metamethods of a legacy script for it. */
static void push_field(lua_State *lua, int index, const char *name)
{
    if (is_legacy_once(lua)) {
        lua_getfield(lua, index, name);
        return;
    }
    lua_pushstring(lua, name);
    lua_rawget(lua, index - 1);
}

void fl__sandbox_reply_error(lua_State *lua, struct fl__reply *reply)
{
    char hash[FL__SHA1_TEXT_SIZE];
    if (!lua_istable(lua, -1)) {
        fl__reply_error_format(reply, "ERR %s",
                               lua_isstring(lua, -1) ? take_line(lua).data : "unknown error");
        return;
    }
    push_field(lua, -1, "err");
    push_field(lua, -2, "source");
    push_field(lua, -3, "line");
    const char *error = lua_isstring(lua, -3) ? lua_tostring(lua, -3) : "ERR unknown error";
    fl__sandbox_charge(lua, 2 * strlen(error));
    const struct fl__run *run = fl__block_of(lua)->run;
    const struct fl__bytes name =
        run->function != NULL ? run->function->name : (struct fl__bytes){hash, sizeof hash};
    fl__sha1_print(run->hash, hash);
    if (lua_isstring(lua, -2))
        fl__reply_error_format(reply, "%s script: %.*s, on %s:%d.", error, fl__library_shown_size(name),
                               name.data, lua_tostring(lua, -2), (int)lua_tointeger(lua, -1));
    else
        fl__reply_error(reply, error);
}
