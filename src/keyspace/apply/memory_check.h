/* memory_check.h - checks fl__store_memory() against a recount, for the simulator, the fuzzer and tests.
 *
 * Both functions run between entries, on a store that is neither broken nor loading. They visit all keys, and
 * change none. They return NULL, or a static text that says what is wrong. */
#ifndef FL_KEYSPACE_APPLY_MEMORY_CHECK_H
#define FL_KEYSPACE_APPLY_MEMORY_CHECK_H

struct fl__store;

/* The counter must equal the recount to the byte, also during a snapshot and while memory is being freed. At
 * other times the allocated trees must be exactly those of the keys, or fewer if keys share some. */
const char *fl__memory_check(const struct fl__store *store);

/* Loads a snapshot of the store into a second one, which must pass fl__memory_check() too. The live keys of
 * both must have exactly the same bytes of names, values and elements. Spare room, tables and the shapes of
 * trees depend on a node's history, so the loaded store may count less by any amount. It may count at most
 * twice as much, and 4 KiB. Checks nothing if a snapshot is running, or if memory runs out. */
const char *fl__memory_check_loaded(struct fl__store *store);

#endif
