/* key_options.h - finds the keys that follow an option, such as STREAMS or STORE.
 *
 * The options are read from left to right, each with its values, as the command's body reads them. So a group
 * that is named `streams`, or a pattern `store`, is not taken for the option, and ACL rules are checked for
 * the keys that the body uses. Unknown words are skipped, because the body refuses such a call. */
#ifndef FL_KEYSPACE_ENTRY_KEY_OPTIONS_H
#define FL_KEYSPACE_ENTRY_KEY_OPTIONS_H

#include <stdint.h>

struct fl__bytes;
struct fl__command;

/* A row's `key_option`. Its `key_flags` end with the flags of these keys: "RO access|OW update" for SORT. */
enum fl__key_option {
    FL__NO_KEY_OPTION = 0,
    FL__KEYS_AFTER_STREAMS,    /* XREAD, XREADGROUP: the first half of the arguments after STREAMS. */
    FL__KEY_AFTER_SORT_STORE,  /* SORT: the argument after the last STORE. */
    FL__KEYS_BY_SORT_PATTERNS, /* SORT_RO: none, but COMMAND INFO says that BY and GET read other keys. */
    FL__KEY_AFTER_GEO_STORE,   /* GEORADIUS, GEORADIUSBYMEMBER: after the last STORE or STOREDIST. */
};

/* The keys are args[first, end). Both are 0 if the call has no such option. */
struct fl__option_keys {
    uint32_t first, end;
};

/* fl__command_keys() includes these keys. The call may have any number of arguments. */
struct fl__option_keys fl__command_option_keys(const struct fl__command *command,
                                               const struct fl__bytes *args, uint32_t arg_count);

#endif
