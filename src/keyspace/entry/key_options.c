/* key_options.c - finds the keys that follow an option: see key_options.h. */
#include "keyspace/entry/key_options.h"

#include "base/number.h"
#include "keyspace/entry/command.h"

static struct fl__option_keys find_streams(const struct fl__bytes *args, uint32_t arg_count)
{
    for (uint32_t k = 1; k < arg_count; k++) {
        if (fl__bytes_is(args[k], "streams"))
            return (struct fl__option_keys){k + 1, k + 1 + (arg_count - k - 1) / 2};
        if (fl__bytes_is(args[k], "group"))
            k += 2;
        else if (fl__bytes_is(args[k], "count") || fl__bytes_is(args[k], "block"))
            k++;
    }
    return (struct fl__option_keys){0};
}

static struct fl__option_keys find_sort_destination(const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__option_keys keys = {0};
    for (uint32_t k = 2; k + 1 < arg_count; k++) {
        if (fl__bytes_is(args[k], "store")) {
            k++;
            keys = (struct fl__option_keys){k, k + 1};
        } else if (fl__bytes_is(args[k], "limit")) {
            k += 2;
        } else if (fl__bytes_is(args[k], "by") || fl__bytes_is(args[k], "get")) {
            k++;
        }
    }
    return keys;
}

/* The options begin at args[from]. The value of COUNT is a number, so it needs no skipping. */
static struct fl__option_keys find_geo_destination(const struct fl__bytes *args, uint32_t arg_count,
                                                   uint32_t from)
{
    struct fl__option_keys keys = {0};
    for (uint32_t k = from; k + 1 < arg_count; k++) {
        if (fl__bytes_is(args[k], "store") || fl__bytes_is(args[k], "storedist")) {
            k++;
            keys = (struct fl__option_keys){k, k + 1};
        }
    }
    return keys;
}

struct fl__option_keys fl__command_option_keys(const struct fl__command *command,
                                               const struct fl__bytes *args, uint32_t arg_count)
{
    switch (command->key_option) {
    case FL__KEYS_AFTER_STREAMS:
        return find_streams(args, arg_count);
    case FL__KEY_AFTER_SORT_STORE:
        return find_sort_destination(args, arg_count);
    case FL__KEY_AFTER_GEO_STORE:
        return find_geo_destination(args, arg_count, (uint32_t)-command->arity);
    default:
        return (struct fl__option_keys){0};
    }
}
