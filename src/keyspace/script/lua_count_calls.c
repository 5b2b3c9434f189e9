/* lua_count_calls.c - hooks (lua_hooks.h) that count the work of calls, errors and coroutines in Lua.
 *
 * Lua's count hook sees every instruction as one. But a call also moves its arguments and results, and an
 * error searches for names to put into its message. That work is counted here. */
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/sandbox.h"

#include <string.h>

#define CALL_UNITS 14
#define VALUE_UNITS 3 /* For an argument or a result, which may be copied and converted. */
#define REGISTERS_PER_UNIT 2
#define CATCH_UNITS 20
#define ERROR_UNITS 60
#define RESUME_UNITS 60
#define REPLAYED_UNITS 8 /* For an instruction that Lua goes through to find the name of a value. */
#define NAME_PER_UNIT 4  /* Bytes of the name of a chunk. */

#define LEGACY_RESUME_STEPS 1000

/* Lua clears the registers of a Lua function, and fills in the results that are wanted and missing. For a
 * metamethod __call, the number of registers is not known yet. */
static inline uint64_t units_of_call(lua_State *lua, const struct fl__lua_value *function, int result_count)
{
    const struct fl__lua_closure *closure = function->object;
    const uint32_t registers = function->type != LUA_TFUNCTION ? UINT8_MAX
                               : closure->is_c                 ? 0
                                                               : closure->prototype->register_count;
    return CALL_UNITS + VALUE_UNITS * (uint64_t)(fl__lua_thread_of(lua)->top - function) +
           (registers + (uint32_t)(result_count + 1)) / REGISTERS_PER_UNIT;
}

/* These two are functions of their own, so that the usual case saves no registers and ends in a jump. */
__attribute__((noinline)) static int settle_and_precall(lua_State *lua, struct fl__lua_value *function,
                                                        int result_count)
{
    fl__sandbox_settle(fl__block_of(lua));
    return luaD_precall(lua, function, result_count);
}

__attribute__((noinline)) static int settle_and_poscall(lua_State *lua, struct fl__lua_value *first_result)
{
    fl__sandbox_settle(fl__block_of(lua));
    return luaD_poscall(lua, first_result);
}

int fl__sandbox_precall(lua_State *lua, struct fl__lua_value *function, int result_count)
{
    if (fl__sandbox_use_up(lua, units_of_call(lua, function, result_count)))
        return settle_and_precall(lua, function, result_count);
    return luaD_precall(lua, function, result_count);
}

int fl__sandbox_poscall(lua_State *lua, struct fl__lua_value *first_result)
{
    if (fl__sandbox_use_up(lua, VALUE_UNITS * (uint64_t)(fl__lua_thread_of(lua)->top - first_result)))
        return settle_and_poscall(lua, first_result);
    return luaD_poscall(lua, first_result);
}

void fl__sandbox_call(lua_State *lua, struct fl__lua_value *function, int result_count)
{
    fl__sandbox_charge(lua, units_of_call(lua, function, result_count));
    luaD_call(lua, function, result_count);
}

/* Lua turns the count hook off while it calls a finalizer. If that call overflows the stack, the error
 * handler would run uncounted. */
void fl__sandbox_call_handler(lua_State *lua, struct fl__lua_value *function, int result_count)
{
    fl__lua_thread_of(lua)->allows_hook = 1;
    fl__block_of(lua)->growing = NULL; /* The error may come from an insertion. */
    fl__sandbox_call(lua, function, result_count);
}

/* Lua goes through the open upvalues above the variable. */
void *fl__sandbox_find_upvalue(lua_State *lua, struct fl__lua_value *variable)
{
    fl__sandbox_charge(lua, VALUE_UNITS + (uint64_t)(fl__lua_thread_of(lua)->top - variable));
    return luaF_findupval(lua, variable);
}

/* ------------------------------------------------------------------------------------------------- errors */

/* In a legacy script, a lack of memory can be raised on another thread than the one that runs. The error then
 * jumps over coroutines, whose own error jumps lead into C frames that are gone. */
void fl__sandbox_unwind(struct fl__block *block, struct fl__sandbox_nesting before)
{
    for (size_t k = before.coroutine_count; k < block->nesting.coroutine_count; k++)
        fl__lua_thread_of(block->coroutines[k])->error_jump = NULL;
    block->nesting = before;
    block->growing = NULL;
}

/* pcall() and xpcall(). As in Redis, pcall() gives the text of an error that is a table with one. */
int fl__sandbox_pcall(lua_State *lua, int arg_count, int result_count, int handler)
{
    struct fl__block *block = fl__block_of(lua);
    const struct fl__sandbox_nesting before = block->nesting;
    const int result = lua_pcall(lua, arg_count, result_count, handler);
    fl__sandbox_charge(lua, CATCH_UNITS + VALUE_UNITS * (uint64_t)lua_gettop(lua));
    if (result == 0)
        return 0;
    fl__sandbox_unwind(block, before);
    fl__sandbox_charge(lua, ERROR_UNITS);
    if (handler == 0 && lua_istable(lua, -1)) {
        lua_pushliteral(lua, "err");
        lua_rawget(lua, -2);
        if (lua_isstring(lua, -1))
            lua_replace(lua, -2);
        else
            lua_pop(lua, 1);
    }
    return result;
}

/* Each thread counts down to the hook by itself. A coroutine that ends before would count nothing. */
static void hand_over_countdown(lua_State *from, lua_State *to)
{
    if (fl__block_of(to)->is_legacy)
        return;
    fl__lua_thread_of(to)->hook_period = fl__lua_thread_of(from)->hook_period;
    fl__lua_thread_of(to)->hook_countdown = fl__lua_thread_of(from)->hook_countdown;
}

int fl__sandbox_resume(lua_State *lua, int arg_count)
{
    struct fl__block *block = fl__block_of(lua);
    const struct fl__sandbox_nesting before = block->nesting;
    fl__sandbox_spend(lua, LEGACY_RESUME_STEPS);
    fl__sandbox_charge(lua, RESUME_UNITS);
    if (before.coroutine_count == FL__SANDBOX_COROUTINES_MAX)
        fl__sandbox_stop(block, FL__SANDBOX_MEMORY);
    lua_State *caller =
        before.coroutine_count > 0 ? block->coroutines[before.coroutine_count - 1] : block->lua;
    block->coroutines[block->nesting.coroutine_count++] = lua;
    hand_over_countdown(caller, lua);
    const int result = lua_resume(lua, arg_count);
    fl__sandbox_unwind(block, before);
    hand_over_countdown(lua, caller);
    return result;
}

/* For the message of an error, Lua goes through the function up to the instruction that failed. */
const char *fl__sandbox_local_name(const struct fl__lua_prototype *prototype, int number, int instruction)
{
    fl__sandbox_charge(prototype, ERROR_UNITS +
                                      REPLAYED_UNITS * (uint64_t)(instruction > 0 ? instruction : 0) +
                                      2 * (uint64_t)prototype->local_count);
    return luaF_getlocalname(prototype, number, instruction);
}

/* The name of a chunk from loadstring() is its whole text. */
void fl__sandbox_chunk_name(char *out, const char *source, size_t size)
{
    fl__sandbox_charge(fl__sandbox_current(), ERROR_UNITS + strlen(source) / NAME_PER_UNIT);
    luaO_chunkid(out, source, size);
}

int fl__sandbox_getstack(lua_State *lua, int level, lua_Debug *where)
{
    const struct fl__lua_thread *thread = fl__lua_thread_of(lua);
    const uint64_t depth = (uint64_t)(thread->frame - thread->frames) / FL__LUA_FRAME_SIZE;
    fl__sandbox_charge(lua, CALL_UNITS + 2 * ((uint64_t)level < depth ? (uint64_t)level : depth));
    return lua_getstack(lua, level, where);
}
