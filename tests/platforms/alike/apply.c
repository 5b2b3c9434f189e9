/* apply.c - applies the commands on standard input (RESP) at the level that the argument names. It prints
 * a line for each, with the reply and the arguments. The first line has the hash of the known answers. */
#include "keyspace/apply/apply.h"
#include "keyspace/apply/known_answers.h"
#include "keyspace/entry/payload.h"
#include "resp/reply.h"
#include "server/state/command_table.h"

#include <stdio.h>
#include <stdlib.h>

#define XXH_STATIC_LINKING_ONLY
#define XXH_IMPLEMENTATION
#include <xxhash.h>

#define ARGS_MAX 4096
#define SHOWN_MAX 200 /* Bytes of an argument. */

void fl_panic(const char *file, int line, const char *what)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, what);
    abort();
}

static size_t read_size(char mark)
{
    char line[32];
    if (fgets(line, sizeof line, stdin) == NULL)
        return 0;
    fl_assert(line[0] == mark);
    return strtoul(line + 1, NULL, 10);
}

static void print_bytes(const void *data, size_t size)
{
    for (const unsigned char *at = data; size > 0; size--, at++)
        if (*at >= ' ' && *at <= '~')
            putchar(*at);
        else
            printf("\\%02x", *at);
    putchar('\t');
}

static void apply_next(struct fl__store *store, const struct fl__context *context, uint32_t count)
{
    static struct fl__bytes args[ARGS_MAX];
    fl_assert(count <= ARGS_MAX);
    for (uint32_t k = 0; k < count; k++) {
        const size_t size = read_size('$');
        char *data = malloc(size + 2);
        fl_assert(data != NULL && fread(data, size + 2, 1, stdin) == 1);
        args[k] = (struct fl__bytes){data, size};
    }
    const size_t size = fl__payload_command_size(args, count);
    char *entry = malloc(size);
    struct fl__reply reply;
    fl__reply_init(&reply, 2, SIZE_MAX);
    fl_assert(entry != NULL);
    fl__payload_command_write(entry, args, count);
    fl_assert(fl__store_apply(store, context, (struct fl__bytes){entry, size}, &reply) == FL_OK);
    print_bytes(reply.data, reply.size);
    for (uint32_t k = 0; k < count; k++) {
        print_bytes(args[k].data, args[k].size < SHOWN_MAX ? args[k].size : SHOWN_MAX);
        free((void *)(uintptr_t)args[k].data);
    }
    putchar('\n');
    fl__reply_release(&reply);
    free(entry);
}

int main(int argc, char **argv)
{
    struct fl__store *first = fl__store_create(&fl__commands, 0), *store = fl__store_create(&fl__commands, 1);
    fl_assert(argc == 2 && first != NULL && store != NULL);
    printf("known answers: %08x\n", fl__known_answers_hash(first));
    struct fl__context context = {.level = (uint32_t)strtoul(argv[1], NULL, 10)};
    for (uint32_t count; (count = (uint32_t)read_size('*')) > 0;) {
        context.time_us = context.seed = ++context.index;
        apply_next(store, &context, count);
    }
    return 0;
}
