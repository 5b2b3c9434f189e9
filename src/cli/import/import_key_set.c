/* import_key_set.c - a set of keys, as a search tree of the C library. */
#include "cli/import/import_key_set.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

static int compare(const void *a, const void *b)
{
    const struct fl__set_key *first = a, *second = b;
    if (first->base != second->base)
        return first->base < second->base ? -1 : 1;
    if (first->size != second->size)
        return first->size < second->size ? -1 : 1;
    return memcmp(first->text, second->text, first->size);
}

int fl__key_set_add(struct fl__key_set *set, unsigned base, struct fl__word key)
{
    struct fl__set_key *member = malloc(sizeof *member + key.size);
    if (member == NULL)
        return FL_ENOMEM;
    member->size = key.size;
    member->base = base;
    if (key.size > 0)
        memcpy(member->text, key.text, key.size);
    struct fl__set_key **found = tsearch(member, &set->root, compare);
    const bool is_new = found != NULL && *found == member;
    set->count += is_new;
    if (!is_new)
        free(member);
    return found == NULL ? FL_ENOMEM : is_new;
}

struct fl__set_key *fl__key_set_take(struct fl__key_set *set)
{
    if (set->root == NULL)
        return NULL;
    struct fl__set_key *member = *(struct fl__set_key **)set->root;
    tdelete(member, &set->root, compare);
    set->count--;
    return member;
}

void fl__key_set_release(struct fl__key_set *set)
{
    tdestroy(set->root, free);
    *set = (struct fl__key_set){.root = NULL};
}
