/* key_specs.h - where a call's keys stand among its arguments.
 *
 * The command's row gives their positions, so keys can be found without running the call: for ACL checks,
 * expiry and COMMAND GETKEYS. */
#ifndef FL_KEYSPACE_ENTRY_KEY_SPECS_H
#define FL_KEYSPACE_ENTRY_KEY_SPECS_H

#include "resp/limits.h"

#include <stdbool.h>
#include <stdint.h>

struct fl__bytes;
struct fl__command;

/* For matching patterns with the few, short names of commands or settings: see FL__GLOB_STEPS_MAX. */
#define FL__NAME_STEPS_MAX (UINT64_C(1) << 21)
/* Takes the size of the key and FL__KEY_SIZE_MAX. */
#define FL__ERROR_KEY_SIZE "ERR a key has %zu bytes; a key may have %u" FL__TOO_BIG

/* Goes through the keys: while (fl__keys_next(&keys, &k)) args[k] is one. First come those that have a place
 * of their own, then those that an argument counts (numkeys) or that follow an option (key_options.h).
 * If numkeys is wrong, it counts none. */
struct fl__keys {
    uint32_t next, end, step;
    uint32_t counted, counted_end;
};

struct fl__keys fl__command_keys(const struct fl__command *command, const struct fl__bytes *args,
                                 uint32_t arg_count);
bool fl__keys_next(struct fl__keys *keys, uint32_t *k);
bool fl__command_has_keys(const struct fl__command *command); /* Its calls may have some. */

#endif
