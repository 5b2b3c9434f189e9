/* random.h - seeded random numbers, for commands such as RANDOMKEY and SPOP.
 *
 * The numbers depend on the seed alone. All nodes get the same seed with an entry, so they draw the same. */
#ifndef FL_BASE_RANDOM_H
#define FL_BASE_RANDOM_H

#include <fairlead/raft.h>

/* Returns the state from which the numbers are drawn. This is the finalizer of splitmix64. */
static inline uint64_t fl__random_begin(uint64_t seed)
{
    seed = (seed ^ seed >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    seed = (seed ^ seed >> 27) * UINT64_C(0x94d049bb133111eb);
    return seed ^ seed >> 31;
}

/* splitmix64. It is inline because libfairlead uses it too, and lacks random.c. */
static inline uint64_t fl__random(uint64_t *state)
{
    return fl__random_begin(*state += UINT64_C(0x9e3779b97f4a7c15));
}

uint64_t fl__random_below(uint64_t *state, uint64_t limit); /* limit above 0. */

/* A random choice of different ranks below `limit`. */
struct fl__drawn {
    uint64_t *marks; /* A bit for each rank. */
    uint64_t limit, next;
    uint64_t missing; /* Ranks that are still to be marked. */
    bool is_rest;     /* More than half are wanted, so the marked ranks are those that are left out. */
};

/* Begins a choice of `count` ranks, at most `limit`. False: no memory. */
FL_MUST_USE bool fl__drawn_begin(struct fl__drawn *drawn, uint64_t limit, uint64_t count);
/* Draws one number; the caller repeats that. False: the choice is complete, and nothing was drawn. */
bool fl__drawn_try(struct fl__drawn *drawn, uint64_t *state);
/* The ranks of a complete choice, in ascending order. False: that was all. */
bool fl__drawn_next(struct fl__drawn *drawn, uint64_t *rank);
void fl__drawn_release(struct fl__drawn *drawn);

#endif
