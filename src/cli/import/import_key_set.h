/* import_key_set.h - a set of keys in memory, for keys that have changed, are too large, or were reported
 * already. It owns copies of the keys. A set that is all zero is empty. */
#ifndef FL_CLI_IMPORT_IMPORT_KEY_SET_H
#define FL_CLI_IMPORT_IMPORT_KEY_SET_H

#include "client/client.h"

struct fl__key_set {
    void *root;
    size_t count;
};

struct fl__set_key {
    size_t size;
    unsigned base; /* Its database. */
    char text[];
};

/* Returns 1 if the key is new, 0 if the set had it, or FL_ENOMEM. */
int fl__key_set_add(struct fl__key_set *set, unsigned base, struct fl__word key);
/* Removes any one key and returns it; the caller frees it. NULL: the set is empty. */
struct fl__set_key *fl__key_set_take(struct fl__key_set *set);
void fl__key_set_release(struct fl__key_set *set);

#endif
