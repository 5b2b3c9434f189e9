/* link.h - circular doubly linked lists, whose links are members of the listed structs.
 *
 * Nothing here allocates memory, and no operation walks a list. */
#ifndef FL_BASE_LINK_H
#define FL_BASE_LINK_H

#include <stdbool.h>
#include <stddef.h>

/* The head of a circular list, or an element within another struct. One in no list points to itself. */
struct fl__link {
    struct fl__link *next, *previous;
};

static inline void fl__link_init(struct fl__link *link)
{
    link->next = link->previous = link;
}

static inline bool fl__link_is_alone(const struct fl__link *link)
{
    return link->next == link;
}

static inline void fl__link_remove(struct fl__link *link)
{
    link->next->previous = link->previous;
    link->previous->next = link->next;
    fl__link_init(link);
}

/* Appends at the end; does nothing if the link is in a list already. */
static inline void fl__link_append(struct fl__link *head, struct fl__link *link)
{
    if (!fl__link_is_alone(link))
        return;
    link->previous = head->previous;
    link->next = head;
    head->previous->next = link;
    head->previous = link;
}

/* Moves everything from one list to another, so that what is put back into the first is not met again. */
static inline void fl__link_take_all(struct fl__link *from, struct fl__link *to)
{
    fl__link_init(to);
    fl__link_append(from, to);
    fl__link_remove(from);
}

#define fl__container(pointer, type, member) ((type *)(void *)((char *)(pointer)-offsetof(type, member)))

/* Removes the first link of a list that is not empty, and returns it. */
static inline struct fl__link *fl__link_take_first(struct fl__link *list)
{
    struct fl__link *first = list->next;
    list->next = first->next;
    first->next->previous = list;
    fl__link_init(first);
    return first;
}

#endif
