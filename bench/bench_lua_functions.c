/* bench_lua_functions.c - how the cost of FCALL and FUNCTION LOAD grows with the libraries, for lua.sh.
 *
 * The commands are applied to a keyspace directly, without a network or a log. Each figure is the least
 * processor time of several rounds. */
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/state.h"
#include "resp/reply.h"
#include "server/state/command_table.h"

#include <stdlib.h>
#include <time.h>

#define ROUNDS 5
#define CALLS 500

static double processor_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static void apply(struct fl__store *store, const char *command, const char *second, struct fl__bytes third)
{
    const struct fl__bytes args[] = {fl__bytes_of(command), fl__bytes_of(second), third};
    const struct fl__context context = {
        .time_us = 1700000000000000u, .level = FL__FUNCTION_COST_LEVEL, .index = store->index + 1};
    const size_t size = fl__payload_command_size(args, 3);
    char *data = malloc(size);
    struct fl__reply reply;
    fl_assert(data != NULL);
    fl__payload_command_write(data, args, 3);
    fl__reply_init(&reply, 2, SIZE_MAX);
    fl_assert(fl__store_apply(store, &context, (struct fl__bytes){data, size}, &reply) == FL_OK);
    fl_assert(reply.size > 0 && reply.data[0] != '-');
    fl__reply_release(&reply);
    free(data);
}

/* Loads the library number `library`, with the functions f<library>_1 and so on. */
static void load(struct fl__store *store, unsigned library, unsigned function_count)
{
    struct fl__reply code;
    char line[256];
    fl__reply_init(&code, 2, SIZE_MAX);
    (void)snprintf(line, sizeof line, "#!lua name=library%u\n", library);
    fl__reply_raw(&code, fl__bytes_of(line));
    for (unsigned k = 1; k <= function_count; k++) {
        (void)snprintf(line, sizeof line,
                       "redis.register_function('f%u_%u', function() local value = redis.call('get', 'key') "
                       "if value then return tonumber(value) + %u end return %u end)\n",
                       library, k, k, k);
        fl__reply_raw(&code, fl__bytes_of(line));
    }
    apply(store, "function", "load", (struct fl__bytes){code.data, code.size});
    fl__reply_release(&code);
}

/* Microseconds for a call. The calls alternate between `library_count` libraries of the same size. */
static double time_call(unsigned library_count, unsigned function_count)
{
    struct fl__store *store = fl__store_create(&fl__commands, 1);
    char name[32];
    fl_assert(store != NULL);
    for (unsigned k = 0; k < library_count; k++)
        load(store, k, function_count);
    const double start_us = processor_us();
    for (unsigned k = 0; k < CALLS; k++) {
        (void)snprintf(name, sizeof name, "f%u_%u", k % library_count, 1 + k % 50);
        apply(store, "fcall", name, fl__bytes_of("0"));
    }
    const double time_us = processor_us() - start_us;
    fl__store_destroy(store);
    return time_us / CALLS;
}

/* Microseconds for loading all libraries, one in each command. */
static double time_loads(unsigned library_count, unsigned function_count)
{
    struct fl__store *store = fl__store_create(&fl__commands, 1);
    fl_assert(store != NULL);
    const double start_us = processor_us();
    for (unsigned k = 0; k < library_count; k++)
        load(store, k, function_count);
    const double time_us = processor_us() - start_us;
    fl__store_destroy(store);
    return time_us;
}

static void report(const char *name, double (*measure)(unsigned, unsigned), unsigned library_count,
                   unsigned function_count)
{
    double least = measure(library_count, function_count);
    for (int round = 1; round < ROUNDS; round++) {
        const double time_us = measure(library_count, function_count);
        least = time_us < least ? time_us : least;
    }
    printf("lua.%s.%ux%u %.1f us\n", name, library_count, function_count, least);
}

int main(void)
{
    for (unsigned library_count = 1; library_count <= 2; library_count++) {
        for (unsigned function_count = 50; function_count <= 5000; function_count *= 10)
            report("fcall", time_call, library_count, function_count);
    }
    report("fcall", time_call, 1, 50000);
    for (unsigned function_count = 5; function_count <= 50; function_count *= 10) {
        report("load", time_loads, 100, function_count);
        report("load", time_loads, 1000, function_count);
    }
    return 0;
}
