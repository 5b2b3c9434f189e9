/* sandbox.h - the sandbox in which Lua scripts run, with the same result on every node.
 *
 * Every node runs each script that writes. So a script must see the same addresses, run out of memory at the
 * same allocation, and run out of time at the same instruction everywhere. Lua therefore lives in one block
 * of memory, which is restored from an image before each run, and its time is counted, not measured.
 *
 * A run goes from eval.c to fl__sandbox_run(), and from there into Lua. Lua calls back in two ways:
 *
 *   - Scripts call libraries that are written here: `redis` (lua_redis.c, which runs commands through
 *     script_call.h), `bit` and `struct`, `cmsgpack`, and the patterns of `string`.
 *   - Lua and lua-cjson come from Debian, or from tools/lua.cmake. tools/lua redirects some of their
 *     internal calls to the functions of lua_hooks.h. The lua_count_*.c files count work there, lua_base.c
 *     keeps scripts from changing the libraries, and sandbox_memory.c controls allocation and garbage
 *     collection.
 *
 * Both count with fl__sandbox_charge(). When a limit is exceeded, sandbox_limits.c leaves Lua in one jump.
 * Otherwise lua_reply.c turns the result into a reply. All these files share struct fl__block, so they are
 * one module with one prefix. Code outside uses only the first section of this header.
 *
 * Work is counted in two ways at once. *Units* stand for nanoseconds (work.h): they limit a script from
 * FL__LIMITS_LEVEL on, and report progress at every level. *Steps* limit *legacy* scripts, those of older
 * entries. Logs depend on the steps and on the allocations of a legacy script, so neither may ever change:
 * tests/unit/keyspace/script_legacy_test.c pins them. */
#ifndef FL_KEYSPACE_SCRIPT_SANDBOX_H
#define FL_KEYSPACE_SCRIPT_SANDBOX_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "base/sha1.h"
#include "keyspace/script/lua_internals.h"
#include "resp/reply.h"

struct fl__call;
struct fl__function;
struct fl__sandbox;
struct fl__sandbox_changes;
struct fl__store;

/* --------------------------------------------------------------------------------------- running a script */

/* One run of a script. */
struct fl__run {
    struct fl__call *call;
    struct fl__bytes text;               /* Without its first line, if that names the language. */
    const uint8_t *hash;                 /* Of the whole text. */
    const struct fl__function *function; /* That the text, a library, has registered; NULL: it is a script. */
    const struct fl__bytes *keys, *args;
    uint32_t key_count, arg_count;
    int64_t steps_left;  /* Of a legacy script. Goes down. */
    bool may_not_write;  /* Calls of WRITE commands are refused. */
    bool may_not_grow;   /* Calls that may make the keyspace grow are refused. */
    bool has_written;    /* It has called a WRITE command. */
    bool has_failed;     /* It has ended with an error. Valid only after fl__work_own_error(). */
    uint8_t protocol;    /* In which calls are answered: redis.setresp(). */
    uint64_t call_count; /* So far. */
};

/* Reserves all memory that scripts may use: see sandbox_space.h. NULL: no memory. */
struct fl__sandbox *fl__sandbox_create(void);
void fl__sandbox_destroy(struct fl__sandbox *sandbox); /* NULL is allowed. */
/* The store's sandbox, ready for a run. A server gives its store one when it starts; other stores get one
 * here. NULL: no memory, and the call has an error reply. */
struct fl__sandbox *fl__sandbox_for(const struct fl__call *call);
/* The compiled scripts and libraries that this node keeps: at most 128, with 128 MiB in all. */
struct fl__sandbox_images {
    uint32_t count;
    size_t size;
    uint64_t copied_size; /* Bytes that runs have copied from them so far, apart from changed lines. */
};
struct fl__sandbox_images fl__sandbox_count_images(const struct fl__sandbox *sandbox);
/* For tests: whether each image that the block is taken to hold in part is really there. */
bool fl__sandbox_is_restored(const struct fl__sandbox *sandbox);
/* Runs a script and writes its reply: that of the run's call, which may be NULL. What it does depends on the
 * run, on the keyspace, and on nothing else. A limit of the sandbox is reported with fl__work_refuse(). */
void fl__sandbox_run(struct fl__sandbox *sandbox, struct fl__run *run, struct fl__reply *reply);
/* Compiles a text, and counts that as work of the call. False: the call was answered with an error. */
FL_MUST_USE bool fl__sandbox_compile(struct fl__sandbox *sandbox, const struct fl__call *call,
                                     struct fl__bytes text, const uint8_t hash[FL__SHA1_SIZE]);
/* Likewise for a library, whose top level runs too. Appends the table of its functions (libraries.h). Of a
 * table that is too large for the state, only a beginning is appended that is too large as well. */
FL_MUST_USE bool fl__sandbox_load_library(struct fl__sandbox *sandbox, const struct fl__call *call,
                                          struct fl__bytes text, const uint8_t hash[FL__SHA1_SIZE],
                                          struct fl__reply *table);

/* ---------------------------------------------------------------------------------------------- the block */

#define FL__SANDBOX_CLASSES 112     /* The size classes of the allocator. */
#define FL__SANDBOX_HEADER_SIZE 928 /* Lua's first allocation lies here. Legacy scripts can see addresses. */
#define FL__SANDBOX_STATE_END 1664  /* That allocation, the main thread and the global state, ends before. */
#define FL__SANDBOX_SIZE (256u << 20) /* The memory of a script. */
#define FL__SANDBOX_LEGACY_SIZE (64u << 20)
#define FL__SANDBOX_LEGACY_HOOK_PERIOD 1000
#define FL__SANDBOX_INSTRUCTION_UNITS 3
#define FL__SANDBOX_COROUTINES_MAX (3 * LUAI_MAXCCALLS) /* Nested in each other. */
#define FL__SANDBOX_REPLY_SIZE_MAX (128u << 20)         /* Of a command to a script. */
#define FL__SANDBOX_TRIM_SIZE (1u << 20) /* After a run, memory beyond this is given back to the system. */
#define FL__SANDBOX_REPLY_DEPTH_MAX 32
#define FL__SANDBOX_CHOICES_MAX 200 /* Of a pattern: see lua_patterns.c. */
#define FL__SANDBOX_MESSAGE_DEPTH_MAX 200

/* Why a script was stopped. */
enum fl__sandbox_limit {
    FL__SANDBOX_NO_LIMIT,
    FL__SANDBOX_TIME,
    FL__SANDBOX_MEMORY,
    FL__SANDBOX_NODE_MEMORY, /* Not a limit of the sandbox: the system has refused memory. */
    FL__SANDBOX_COMMAND,     /* A command was refused: store->work.refusal says why. */
    FL__SANDBOX_ARGUMENTS,
    FL__SANDBOX_REPLY_SIZE,
    FL__SANDBOX_REPLY_DEPTH,
    FL__SANDBOX_PATTERN,
    FL__SANDBOX_MESSAGE_DEPTH,
};

/* What an error may jump over. Functions that catch errors put it back. */
struct fl__sandbox_nesting {
    uint16_t coroutine_count; /* In `coroutines`. */
    uint16_t parser_count;
    uint16_t json_failure_count; /* Errors of lua-cjson whose handlers have not returned. */
};

/* The block begins with this header; Lua's state and all that it allocates lie behind. The block stands at a
 * multiple of 4 GiB. So each address in it leads to the header, and the lower half of an address, which Lua
 * hashes, is the same on each node. */
struct fl__block {
    int64_t units_left; /* Until fl__sandbox_settle() must be called. */
    int64_t steps_left;
    size_t top;           /* Nothing behind it was used yet. */
    size_t size;          /* The limit for `top`. */
    size_t sealed;        /* Scripts cannot change what lies below: the libraries. */
    size_t recorded_size; /* Changes below this offset are recorded: sandbox_changes.h. */
    size_t stale_size;    /* But not those below this one, which is copied whole before the next run. */
    struct fl__sandbox_changes *changes;
    bool is_legacy;
    bool is_newer;   /* The script runs at FL__NEWER_LUA_LEVEL or later. */
    bool has_ended;  /* A legacy script has done all that counts for the state. Its reply is left. */
    bool needs_trim; /* Much memory of `reply` may be in use. */
    enum fl__sandbox_limit limit;
    struct fl__sandbox_nesting nesting;
    lua_State *lua;
    struct fl__store *store;
    struct fl__run *run;
    void *exit; /* The error jump that leaves Lua altogether. */
    /* Units: taken before the current slice; in that slice; and allowed in all. */
    int64_t units_taken, slice, units_max;
    uint64_t random;                     /* The state of math.random(). */
    uint32_t hook_random;                /* Varies the period of the count hook. */
    bool is_seeded;                      /* `random` is that of Redis' generator: see fl__sandbox_srand(). */
    bool is_json_placeholder;            /* The next number that lua-cjson prints fills an empty array. */
    bool is_json_array_next;             /* The next table that lua-cjson makes gets the metatable below. */
    const void *json_array_metatable;    /* NULL below FL__JSON_ARRAYS_LEVEL: see lua_json_arrays.c. */
    struct fl__lua_table *growing;       /* The table that got a new key last. */
    struct fl__json_buffer *json_buffer; /* The buffer for which lua-cjson allocates now, or NULL. */
    char *spare;                         /* See fail_buffer() in sandbox_memory.c; NULL: not mapped. */
    lua_State **coroutines;              /* Those that run, the outermost first. */
    struct fl__reply reply;              /* Of the last command. */
    uint32_t free[FL__SANDBOX_CLASSES];  /* Offsets of the first free chunk of each size; 0: none. */
};

static inline struct fl__block *fl__block_of(const void *place)
{
    return (struct fl__block *)((uintptr_t)place & ~(uintptr_t)UINT32_MAX);
}

/* A table without nodes points to one that Lua shares, which lies outside the block. */
static inline bool fl__sandbox_has_nodes(const struct fl__lua_table *table)
{
    return (uintptr_t)table->nodes - (uintptr_t)fl__block_of(table) < FL__SANDBOX_SIZE;
}

/* --------------------------------------------------------------------------------------- sandbox_limits.c */

/* The block that this thread runs in, for functions that are given no address in it. */
struct fl__block *fl__sandbox_current(void);
/* Sets the current block. Other stores may run scripts during a pause, so this follows each call that may
 * pause. */
void fl__sandbox_enter(struct fl__block *block);

/* Calls `function`, which may take `units_max` units and `steps` steps. Returns 0 or Lua's status of an
 * error; block->limit tells whether a limit has stopped it. Then only an image makes the block usable. */
int fl__sandbox_protect(struct fl__block *block, void (*function)(lua_State *, void *), void *data,
                        int64_t units_max, int64_t steps);
/* Leaves fl__sandbox_protect() in one jump. Nothing of the script runs any more. */
_Noreturn void fl__sandbox_stop(struct fl__block *block, enum fl__sandbox_limit limit);
/* Stops the script. A legacy script gets `error` instead, which it may catch. */
void fl__sandbox_exceed(lua_State *lua, enum fl__sandbox_limit limit, const char *error);
/* Answers the call of a script that was stopped. */
void fl__sandbox_refuse(const struct fl__block *block, const struct fl__call *call);

/* Reports progress, and stops the script if its time is over. */
void fl__sandbox_settle(struct fl__block *block);
/* Counts units. True: fl__sandbox_settle() must follow. `place` is any address in the block. */
static inline bool fl__sandbox_use_up(const void *place, uint64_t units)
{
    return (fl__block_of(place)->units_left -= (int64_t)units) < 0;
}
/* Counts units. It may pause, or stop the script. */
static inline void fl__sandbox_charge(const void *place, uint64_t units)
{
    if (fl__sandbox_use_up(place, units))
        fl__sandbox_settle(fl__block_of(place));
}
/* Counts the units of a command, which has reported its progress itself. */
void fl__sandbox_charge_command(struct fl__block *block, uint64_t units);
static inline int64_t fl__sandbox_units(const struct fl__block *block)
{
    return block->units_taken + block->slice - block->units_left;
}

/* Counts steps, and stops the script if none are left. */
static inline void fl__sandbox_spend(const void *place, uint64_t steps)
{
    struct fl__block *block = fl__block_of(place);
    block->steps_left -= (int64_t)steps;
    if (block->steps_left < 0)
        fl__sandbox_stop(block, FL__SANDBOX_TIME);
}
/* Counts steps. If none are left, the script stops at its next instruction. */
void fl__sandbox_count(struct fl__block *block, uint64_t steps);

/* Lua's count hook. */
void fl__sandbox_on_count(lua_State *lua, lua_Debug *where);

/* --------------------------------------------------------------------------------------- sandbox_memory.c */

/* Lua's allocator: a lua_Alloc. */
void *fl__sandbox_allocate(void *block, void *old, size_t old_size, size_t size);
/* Sets the amount of memory at which the next collection begins. */
void fl__sandbox_plan_collection(lua_State *lua);
/* Unmaps block->spare, which must not be NULL. */
void fl__sandbox_unmap_spare(struct fl__block *block);
/* Tells AddressSanitizer, if it is there, whether memory may be used. */
void fl__sandbox_poison(const void *place, size_t size);
void fl__sandbox_unpoison(const void *place, size_t size);

/* --------------------------------------------------------------------------------------------- lua_base.c */

/* Makes the libraries that scripts see. */
void fl__sandbox_open(lua_State *lua);
/* Adds the names of FL__NEWER_LUA_LEVEL and optionally those of FL__JSON_ARRAYS_LEVEL, and seals them. */
void fl__sandbox_open_newer(lua_State *lua, bool has_json_arrays);
/* Seals all that was allocated so far. Its free chunks are dropped, so nothing new lies among it. */
void fl__sandbox_seal(struct fl__block *block);
/* Asserts that lua_internals.h describes this Lua. It allocates nothing. */
void fl__sandbox_check_layout(lua_State *lua);

/* The functions that fl__sandbox_open() adds: from lua_patterns.c, lua_bit_struct.c, lua_msgpack.c and
 * lua_redis.c. */
extern const luaL_Reg fl__sandbox_patterns_library[], fl__sandbox_bit_library[], fl__sandbox_struct_library[],
    fl__sandbox_msgpack_library[], fl__sandbox_redis_library[];

/* ------------------------------------------------------------------------------------ lua_count_strings.c */

/* Doubles Lua's table of strings, and counts that. */
void fl__sandbox_grow_strings(lua_State *lua);

/* ------------------------------------------------------------------------------------------ lua_library.c */

/* Where a library's image has, on Lua's stack, the list of its callbacks and the table of its functions. */
#define FL__SANDBOX_CALLBACKS 2
#define FL__SANDBOX_FUNCTION_TABLE 3
/* Compiles and runs a library, and leaves the error handler and these two on the stack. It throws
 * LUA_ERRSYNTAX or LUA_ERRRUN, with the message on top. */
void fl__sandbox_run_top_level(lua_State *lua, struct fl__bytes text);

/* -------------------------------------------------------------------------------------------- lua_redis.c */

/* Gives the table redis, which is on top, its constants. */
void fl__sandbox_redis_constants(lua_State *lua);
/* The handler of a script's errors: makes a table of the error that says where it was. */
int fl__sandbox_on_error(lua_State *lua);

/* -------------------------------------------------------------------------------------------- lua_reply.c */

/* Writes what a script returned, the value on top, and takes it away. `reply` may be NULL: the work that is
 * counted is the same. */
void fl__sandbox_reply(lua_State *lua, struct fl__reply *reply);
/* Writes the error on top of the stack, and leaves it there. `reply` may be NULL. */
void fl__sandbox_reply_error(lua_State *lua, struct fl__reply *reply);

#endif
