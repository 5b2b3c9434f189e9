/* sandbox_memory.c - the memory of scripts: the allocator, the garbage collector, and lua-cjson's buffers.
 *
 * The allocator rounds sizes up to classes and keeps a free list for each. The same allocations therefore get
 * the same addresses, and fail at the same place, on every node.
 *
 * From FL__LIMITS_LEVEL on, a failed allocation stops the script, and the collector runs whole cycles at
 * moments that scripts cannot choose by a setting. A legacy script may catch a failed allocation, and uses
 * Lua's incremental collector as it is. */
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/script/sandbox_changes.h"
#include "keyspace/script/sandbox_space.h"
#include "keyspace/store/state.h"

#include <string.h>
#include <sys/mman.h>

#define SMALL_SIZE 512 /* Up to here sizes are rounded to 16 bytes, */
#define SMALL_STEP 16  /* then to a quarter of the power of two below. */
#define SMALL_CLASSES (SMALL_SIZE / SMALL_STEP + 1)

#define LEGACY_STEP_SIZE 64      /* Bytes of memory that cost a step. */
#define LEGACY_COLLECT_STEPS 300 /* For each KiB in use. */

#define ALLOCATION_UNITS 14
#define ALLOCATED_PER_UNIT 8 /* Bytes, which the caller goes on to fill. */
#define FRESH_PER_UNIT 2     /* Bytes that were not used before: the kernel has to provide their pages. */
#define MARKED_PER_UNIT 12   /* Bytes in use when a collection begins. */
#define COLLECTOR_CALL_UNITS 28
#define COLLECTOR_STEP_UNITS 600
#define COLLECTOR_STEP_MULTIPLIER 200 /* Lua's default: a step sweeps 200 objects, or marks 2,000 bytes. */
#define GARBAGE_SIZE_MIN (256u << 10) /* Between two collections. */

#define SIZE_SIZE 16 /* lua-cjson frees without a size, so its chunks begin with theirs. */
#define JSON_SIZE_MAX (512u << 20)
#define SPARE_SIZE (FL__SANDBOX_LEGACY_SIZE / SMALL_STEP + JSON_SIZE_MAX)

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ADDRESS_SANITIZER
#endif
#endif
#if defined(__SANITIZE_ADDRESS__) || defined(HAS_ADDRESS_SANITIZER)
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __asan_poison_memory_region(const volatile void *place, size_t size);
void __asan_unpoison_memory_region(const volatile void *place, size_t size);
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#define POISON(place, size) __asan_poison_memory_region(place, size)
#define UNPOISON(place, size) __asan_unpoison_memory_region(place, size)
#else
#define POISON(place, size) ((void)(place), (void)(size))
#define UNPOISON(place, size) ((void)(place), (void)(size))
#endif

void fl__sandbox_poison(const void *place, size_t size)
{
    POISON(place, size);
}

void fl__sandbox_unpoison(const void *place, size_t size)
{
    UNPOISON(place, size);
}

/* ---------------------------------------------------------------------------------------------- allocator */

static int class_of(size_t size)
{
    if (size <= SMALL_SIZE)
        return (int)((size + SMALL_STEP - 1) / SMALL_STEP);
    int bits = 63 - __builtin_clzll(size - 1);
    size_t base = (size_t)1 << bits, part = (size - 1 - base) >> (bits - 2);
    return SMALL_CLASSES + (bits - 9) * 4 + (int)part;
}

static size_t size_of(int class)
{
    if (class < SMALL_CLASSES)
        return (size_t) class * SMALL_STEP;
    size_t base = (size_t)1 << ((class - SMALL_CLASSES) / 4 + 9);
    return base + (size_t)((class - SMALL_CLASSES) % 4 + 1) * (base / 4);
}

static size_t offset_of(const void *place)
{
    return (uintptr_t)place & UINT32_MAX;
}

/* NULL: the block is full. */
static char *take(struct fl__block *block, int class)
{
    if (block->free[class] != 0) {
        char *place = (char *)block + block->free[class];
        fl__sandbox_touch(block, place, size_of(class));
        UNPOISON(place, sizeof *block->free);
        memcpy(&block->free[class], place, sizeof *block->free);
        return place;
    }
    const size_t size = size_of(class);
    if (size > block->size - block->top)
        return NULL;
    block->units_left -= (int64_t)(size / FRESH_PER_UNIT);
    block->top += size;
    return (char *)block + block->top - size;
}

static void give_back(struct fl__block *block, void *place, int class)
{
    if (offset_of(place) < block->sealed)
        return;
    UNPOISON(place, sizeof *block->free);
    memcpy(place, &block->free[class], sizeof *block->free);
    block->free[class] = (uint32_t)offset_of(place);
    POISON(place, size_of(class));
}

static void *fail(struct fl__block *block)
{
    if (!block->is_legacy)
        fl__sandbox_stop(block, FL__SANDBOX_MEMORY);
    return NULL;
}

void *fl__sandbox_allocate(void *context, void *old, size_t old_size, size_t size)
{
    struct fl__block *block = context;
    if (size > block->size)
        return fail(block);
    const int before = old != NULL ? class_of(old_size) : 0, after = class_of(size);
    if (block->is_legacy)
        fl__sandbox_count(block, 1 + size / LEGACY_STEP_SIZE);
    fl__sandbox_charge(block, ALLOCATION_UNITS + size / ALLOCATED_PER_UNIT);
    if (block->recorded_size > 0)
        fl__sandbox_touch(block, old, size_of(before));
    if (before == after) {
        UNPOISON(old, size);
        return size > 0 ? old : NULL;
    }
    char *place = NULL;
    if (size > 0) {
        place = take(block, after);
        if (place == NULL)
            return size < old_size ? old : fail(block); /* Lua relies on shrinking. */
        POISON(place, size_of(after));
        UNPOISON(place, size);
        if (old != NULL)
            memcpy(place, old, old_size < size ? old_size : size);
    }
    if (before > 0)
        give_back(block, old, before);
    return place;
}

/* ---------------------------------------------------------------------------------------------- collector */

/* Memory may double between two collections, but garbage may take only a part of the room that is left. */
void fl__sandbox_plan_collection(lua_State *lua)
{
    struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    const size_t room = (FL__SANDBOX_SIZE - global->total) / 4;
    const size_t garbage = global->total < room ? global->total : room;
    global->threshold = global->total + (garbage > GARBAGE_SIZE_MIN ? garbage : GARBAGE_SIZE_MIN);
}

/* A single step may mark a table of any size, so the memory in use is counted first. */
static void run_cycle(lua_State *lua)
{
    struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    const int multiplier = global->step_multiplier;
    fl__sandbox_charge(lua, global->total / MARKED_PER_UNIT);
    fl__sandbox_touch_all(fl__block_of(lua));
    global->step_multiplier = COLLECTOR_STEP_MULTIPLIER;
    do {
        fl__sandbox_charge(lua, COLLECTOR_STEP_UNITS);
        luaC_step(lua);
    } while (global->collector_state != 0);
    global->step_multiplier = multiplier;
}

void fl__sandbox_collect(lua_State *lua)
{
    const struct fl__block *block = fl__block_of(lua);
    const struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    if (block->is_legacy) {
        const bool is_whole = global->step_multiplier <= 0 || global->step_multiplier > UINT16_MAX;
        fl__sandbox_charge(lua, is_whole ? global->total : COLLECTOR_STEP_UNITS);
        luaC_step(lua);
        return;
    }
    if (block->nesting.parser_count > 0) /* Lua asks again until the parser is done. */
        return;
    run_cycle(lua);
    fl__sandbox_plan_collection(lua);
}

/* collectgarbage("step") brings the next collection nearer, as an allocation of so many KiB would. */
static bool step_collector(lua_State *lua, int kib)
{
    struct fl__lua_global *global = fl__lua_thread_of(lua)->global;
    const size_t size = (size_t)(kib > 1 ? kib : 1) << 10;
    if (global->threshold > global->total + size) {
        global->threshold -= size;
        return false;
    }
    fl__sandbox_collect(lua);
    return true;
}

int fl__sandbox_gc(lua_State *lua, int what, int data)
{
    if (fl__block_of(lua)->is_legacy) {
        if (what == LUA_GCCOLLECT || what == LUA_GCSTEP) {
            fl__sandbox_spend(lua, LEGACY_COLLECT_STEPS * (uint64_t)lua_gc(lua, LUA_GCCOUNT, 0));
            fl__sandbox_charge(lua, fl__lua_thread_of(lua)->global->total);
        }
        return lua_gc(lua, what, data);
    }
    fl__sandbox_charge(lua, COLLECTOR_CALL_UNITS);
    switch (what) {
    case LUA_GCSTOP:
    case LUA_GCRESTART:
        return 0;
    case LUA_GCCOLLECT:
        fl__sandbox_collect(lua);
        return 0;
    case LUA_GCSTEP:
        return step_collector(lua, data);
    default: /* The two settings are kept and returned, but have no effect. */
        return lua_gc(lua, what, data);
    }
}

/* The collector searches the string __mode twice for each table that has it. */
const struct fl__lua_value *fl__sandbox_weak_mode(struct fl__lua_table *metatable, int event,
                                                  struct fl__lua_string *name)
{
    const struct fl__lua_value *mode = fl__sandbox_get_string(metatable, name);
    if (mode->type == LUA_TSTRING)
        fl__sandbox_charge(metatable,
                           ((const struct fl__lua_string *)mode->object)->size / ALLOCATED_PER_UNIT);
    return mode->type != LUA_TNIL ? mode : luaT_gettm(metatable, event, name);
}

/* ---------------------------------------------------------------------------------------------- lua-cjson */

/* lua-cjson notes the new size of a buffer before it allocates, and expects the process to end if that fails.
 * A legacy script goes on, and lua-cjson then writes as much as it has noted. So the buffer moves to a spare
 * mapping, where that much fits. No allocation changes by this, and scripts whose later output fitted into
 * the old chunk replay as before. The offset of the buffer in that mapping tells which chunk it still owns.
 *
 * Only the replay of such an old entry needs the mapping, so a node does not reserve it at its start. */
static char *spare_for(struct fl__block *block, const void *chunk, size_t size)
{
    const size_t offset = offset_of(chunk) / SMALL_STEP;
    if (block->spare == NULL)
        block->spare = fl__sandbox_map_aligned(SPARE_SIZE, PROT_READ);
    if (block->spare != NULL && mprotect(block->spare, offset + size, PROT_READ | PROT_WRITE) == 0)
        return block->spare + offset;
    block->store->broken |= block->store->is_applying;
    fl__sandbox_stop(block, FL__SANDBOX_NODE_MEMORY);
}

void fl__sandbox_unmap_spare(struct fl__block *block)
{
    munmap(block->spare, SPARE_SIZE);
    block->spare = NULL;
}

/* The chunk that a buffer of lua-cjson owns, behind its size; NULL: none. */
static char *chunk_of(struct fl__block *block, void *data)
{
    if (fl__block_of(data) == block)
        return data;
    const size_t offset = offset_of(data) * SMALL_STEP;
    return offset > 0 ? (char *)block + offset : NULL;
}

/* Raises the error on the main thread, because lua-cjson does not say which coroutine runs. An error handler
 * therefore starts with the main thread's count of nested C calls, and must not do so again and again. */
static void fail_buffer(struct fl__block *block, size_t size)
{
    struct fl__json_buffer *buffer = block->json_buffer;
    block->json_buffer = NULL;
    if (!block->is_legacy || size > JSON_SIZE_MAX ||
        (block->nesting.coroutine_count > 0 && block->nesting.json_failure_count++ > 0))
        fl__sandbox_stop(block, FL__SANDBOX_MEMORY);
    if (buffer != NULL)
        buffer->data = spare_for(block, chunk_of(block, buffer->data), size);
    luaL_error(block->lua, "not enough memory");
}

void *fl__sandbox_malloc(size_t size)
{
    struct fl__block *block = fl__sandbox_current();
    const size_t whole = size + SIZE_SIZE;
    char *place = size < block->size ? fl__sandbox_allocate(block, NULL, 0, whole) : NULL;
    if (place == NULL) {
        fail_buffer(block, size);
        return NULL;
    }
    memcpy(place, &whole, sizeof whole);
    return place + SIZE_SIZE;
}

static size_t size_of_chunk(const char *chunk)
{
    size_t whole;
    memcpy(&whole, chunk - SIZE_SIZE, sizeof whole);
    return whole - SIZE_SIZE;
}

void fl__sandbox_free(void *old)
{
    struct fl__block *block = fl__sandbox_current();
    char *chunk = chunk_of(block, old);
    if (chunk != NULL)
        (void)fl__sandbox_allocate(block, chunk - SIZE_SIZE, size_of_chunk(chunk) + SIZE_SIZE, 0);
}

/* The size of a spare buffer is not known, but all that may be copied from it is mapped. */
void *fl__sandbox_realloc(void *old, size_t size)
{
    char *place = fl__sandbox_malloc(size);
    if (old != NULL) {
        const size_t before = chunk_of(fl__sandbox_current(), old) == old ? size_of_chunk(old) : size;
        UNPOISON(old, before);
        memcpy(place, old, before < size ? before : size);
    }
    fl__sandbox_free(old);
    return place;
}

void fl__sandbox_json_init(struct fl__json_buffer *buffer, int size)
{
    struct fl__block *block = fl__sandbox_current();
    block->json_buffer = buffer;
    strbuf_init(buffer, size);
    block->json_buffer = NULL;
}

/* lua-cjson doubles an int until it exceeds the size, which must not overflow. */
void fl__sandbox_json_resize(struct fl__json_buffer *buffer, int size)
{
    struct fl__block *block = fl__sandbox_current();
    if (size <= 0 || (size_t)size > JSON_SIZE_MAX)
        fl__sandbox_stop(block, FL__SANDBOX_MEMORY);
    block->json_buffer = buffer;
    strbuf_resize(buffer, size);
    block->json_buffer = NULL;
}
