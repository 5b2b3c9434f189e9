/* sort_pattern.h - the patterns of SORT's options BY and GET, which lead from an element to another key.
 *
 * The first * of a pattern stands for the element. "weight:*" names a string, and "user:*->age" a field of a
 * hash. "#" is the element itself. */
#ifndef FL_KEYSPACE_DERIVED_SORT_PATTERN_H
#define FL_KEYSPACE_DERIVED_SORT_PATTERN_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;
struct fl__meter;

struct fl__sort_pattern {
    bool is_element, has_star;
    struct fl__bytes prefix, suffix; /* Of the key's name. */
    struct fl__bytes field;          /* Empty: the key is a string. */
};

struct fl__sort_pattern fl__sort_pattern_read(struct fl__bytes text);

/* Whether the call's user may read all keys with this command. Patterns need that, because ACL rules are
 * checked before their keys are known. False: the call got an error reply, which names `option`. */
FL_MUST_USE bool fl__sort_pattern_is_allowed(const struct fl__call *call, const char *option);

/* Finds the value for an element; value->data is NULL if there is none, or if the key has another type. The
 * value is valid until a key changes. `room` takes the key's name, and has FL__KEY_SIZE_MAX bytes. False: the
 * meter has refused the call. */
FL_MUST_USE bool fl__sort_pattern_find(struct fl__meter *meter, const struct fl__sort_pattern *pattern,
                                       struct fl__bytes element, char *room, struct fl__bytes *value);

#endif
