/* known_answers.h - a script by which builds find out whether they run Lua alike.
 *
 * Every node runs each script, and Lua is compiled by others. Another compiler, C library or processor may
 * convert a number differently, or call a function that tools/lua has not redirected. The hash of this
 * script's answers, and of the work that was counted for them, shows the known kinds of such differences. */
#ifndef FL_KEYSPACE_APPLY_KNOWN_ANSWERS_H
#define FL_KEYSPACE_APPLY_KNOWN_ANSWERS_H

#include <stdint.h>

struct fl__store;

/* The hash of the standard build: gcc and Debian 12's Lua on x86-64. Members of different versions compare
 * their hashes, so neither this number nor the script may change after a release. */
#define FL__KNOWN_ANSWERS_STANDARD 0x927e0cffu

/* Applies the script to a new store, which is good for nothing else afterwards. 0: memory is short. */
uint32_t fl__known_answers_hash(struct fl__store *store);

#endif
