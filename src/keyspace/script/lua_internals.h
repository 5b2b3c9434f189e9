/* lua_internals.h - the parts of Lua 5.1's internal structures that the sandbox reads, and Lua's internal
 * functions.
 *
 * Lua's public interface does not show how long a lookup or a collection takes, and distributions do not
 * install its private headers. The structures here describe the same memory on machines of 64 bits. Some end
 * before Lua's do. fl__sandbox_check_layout() compares them with a running Lua. */
#ifndef FL_KEYSPACE_SCRIPT_LUA_INTERNALS_H
#define FL_KEYSPACE_SCRIPT_LUA_INTERNALS_H

#include <lua_names.h>

#include <lua.h>

#include <lauxlib.h>
#include <lualib.h>
#include <stdint.h>

#define FL__LUA_FRAME_SIZE 40 /* Lua's record of a call. */
#define FL__LUA_PROTOTYPE 9   /* The type of compiled code. */
#define FL__LUA_DEAD_KEY 11   /* The type of a key whose value is gone. Its address stays for next(). */
#define FL__LUA_WHITES 3      /* The two colors of objects that the collector has not reached. */

struct fl__lua_value {
    union {
        void *object;
        lua_Number number;
        int boolean;
    };
    int type;
};

/* The beginning of each object that the collector frees. */
struct fl__lua_object {
    struct fl__lua_object *next;
    uint8_t type, marks;
};

struct fl__lua_upvalue {
    void *next;
    uint8_t type, marks;
    struct fl__lua_value *value;
};

struct fl__lua_string {
    struct fl__lua_string *next;
    uint8_t type, marks, keyword;
    uint32_t hash;
    size_t size;
    char data[];
};

struct fl__lua_node {
    struct fl__lua_value value, key;
    struct fl__lua_node *next;
};

struct fl__lua_table {
    void *next;
    uint8_t type, marks, missing_metamethods, node_bits;
    struct fl__lua_table *metatable;
    struct fl__lua_value *array;
    struct fl__lua_node *nodes, *last_free;
    void *gray_link;
    int array_size;
};

struct fl__lua_prototype {
    void *next;
    uint8_t type, marks;
    void *constants;
    uint32_t *code;
    struct fl__lua_prototype **children;
    void *lines, *locals, *upvalues, *source;
    int upvalue_name_count, constant_count, code_count, line_count, child_count, local_count;
    int first_line, last_line;
    void *gray_link;
    uint8_t upvalue_count, parameter_count, is_vararg, register_count;
};

struct fl__lua_closure {
    void *next;
    uint8_t type, marks, is_c, upvalue_count;
    void *gray_link, *environment;
    struct fl__lua_prototype *prototype; /* Unless is_c. */
    struct fl__lua_upvalue *upvalues[];  /* If is_c, the values themselves are here. */
};

/* What all coroutines share. */
struct fl__lua_global {
    struct fl__lua_string **strings;
    uint32_t string_count;
    int bucket_count;
    lua_Alloc allocate;
    void *allocator;
    uint8_t white, collector_state; /* State 0: between two cycles. */
    int swept_bucket;
    struct fl__lua_object *objects; /* All but the strings. */
    void *collector_lists[5];
    char *buffer;
    size_t buffer_size, buffer_capacity;
    size_t threshold, total, estimate, debt;
    int pause, step_multiplier;
};

/* A lua_State: the main thread or a coroutine. */
struct fl__lua_thread {
    void *next;
    uint8_t type, marks, status;
    struct fl__lua_value *top, *base;
    struct fl__lua_global *global;
    char *frame;
    const uint32_t *next_instruction;
    struct fl__lua_value *stack_last, *stack;
    char *frames_end, *frames;
    int stack_count, frame_count;
    uint16_t c_calls, base_c_calls;
    uint8_t hook_mask, allows_hook;
    int hook_period, hook_countdown;
    lua_Hook hook;
    struct fl__lua_value globals, environment;
    void *open_upvalues, *gray_link;
    void *error_jump; /* Where luaD_throw() goes. */
};

static inline struct fl__lua_thread *fl__lua_thread_of(lua_State *lua)
{
    return (struct fl__lua_thread *)(void *)lua;
}

/* The parser's state for one function. */
struct fl__lua_function {
    struct fl__lua_prototype *prototype;
    void *constants;
    struct fl__lua_function *outer;
    void *lexer;
    lua_State *lua;
    void *scope;
    int next_instruction, last_target, pending_jumps, free_register, constant_count, child_count;
    int16_t local_count;
    uint8_t active_count;
};

struct fl__lua_lexer {
    int character, line, last_line;
    struct {
        int kind;
        void *value;
    } token, next_token;
    struct fl__lua_function *function;
    lua_State *lua;
};

struct fl__lua_expression {
    int kind;
    lua_Number value;
    int true_jumps, false_jumps;
};

/* The growing buffer of lua-cjson. */
struct fl__json_buffer {
    char *data;
};

extern const struct fl__lua_value luaO_nilobject_;

void luaC_step(lua_State *lua);
void luaD_call(lua_State *lua, struct fl__lua_value *function, int result_count);
void luaD_growstack(lua_State *lua, int count);
int luaD_poscall(lua_State *lua, struct fl__lua_value *first_result);
int luaD_precall(lua_State *lua, struct fl__lua_value *function, int result_count);
int luaD_rawrunprotected(lua_State *lua, void (*function)(lua_State *, void *), void *data);
_Noreturn void luaD_throw(lua_State *lua, int status);
void *luaF_findupval(lua_State *lua, struct fl__lua_value *variable);
const char *luaF_getlocalname(const struct fl__lua_prototype *prototype, int number, int instruction);
void luaG_runerror(lua_State *lua, const char *format, ...);
int luaH_getn(struct fl__lua_table *table);
struct fl__lua_value *luaH_set(lua_State *lua, struct fl__lua_table *table, const struct fl__lua_value *key);
struct fl__lua_value *luaH_setnum(lua_State *lua, struct fl__lua_table *table, int key);
struct fl__lua_value *luaH_setstr(lua_State *lua, struct fl__lua_table *table, struct fl__lua_string *key);
void luaK_concat(struct fl__lua_function *function, int *jumps, int more);
void luaK_infix(struct fl__lua_function *function, int operation, struct fl__lua_expression *left);
void luaK_patchtohere(struct fl__lua_function *function, int jumps);
void luaK_posfix(struct fl__lua_function *function, int operation, struct fl__lua_expression *left,
                 struct fl__lua_expression *right);
void luaK_prefix(struct fl__lua_function *function, int operation, struct fl__lua_expression *operand);
void *luaM_realloc_(lua_State *lua, void *old, size_t old_size, size_t size);
void luaO_chunkid(char *out, const char *source, size_t size);
struct fl__lua_string *luaS_newlstr(lua_State *lua, const char *data, size_t size);
void luaS_resize(lua_State *lua, int bucket_count);
const struct fl__lua_value *luaT_gettm(struct fl__lua_table *metatable, int event,
                                       struct fl__lua_string *name);
void luaX_next(struct fl__lua_lexer *lexer);
void luaX_setinput(lua_State *lua, struct fl__lua_lexer *lexer, void *input, struct fl__lua_string *name);

int luaopen_cjson(lua_State *lua);
int fpconv_g_fmt(char *out, double number, int precision);
void strbuf_append_string(struct fl__json_buffer *buffer, const char *text);
void strbuf_init(struct fl__json_buffer *buffer, int size);
void strbuf_resize(struct fl__json_buffer *buffer, int size);

#endif
