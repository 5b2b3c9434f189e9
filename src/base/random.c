/* random.c - seeded random numbers, and random choices of different ranks: see random.h. */
#include "base/random.h"

#include <stdlib.h>

uint64_t fl__random_below(uint64_t *state, uint64_t limit)
{
    return (uint64_t)(((unsigned __int128)fl__random(state) * limit) >> 64);
}

bool fl__drawn_begin(struct fl__drawn *drawn, uint64_t limit, uint64_t count)
{
    const bool is_rest = count > limit / 2;
    *drawn =
        (struct fl__drawn){.limit = limit, .missing = is_rest ? limit - count : count, .is_rest = is_rest};
    drawn->marks = calloc((size_t)(limit / 64 + 1), sizeof *drawn->marks);
    return drawn->marks != NULL;
}

bool fl__drawn_try(struct fl__drawn *drawn, uint64_t *state)
{
    if (drawn->missing == 0)
        return false;
    const uint64_t rank = fl__random_below(state, drawn->limit), bit = UINT64_C(1) << rank % 64;
    drawn->missing -= !(drawn->marks[rank / 64] & bit);
    drawn->marks[rank / 64] |= bit;
    return true;
}

bool fl__drawn_next(struct fl__drawn *drawn, uint64_t *rank)
{
    for (; drawn->next < drawn->limit; drawn->next = (drawn->next / 64 + 1) * 64) {
        const uint64_t word = drawn->marks[drawn->next / 64];
        const uint64_t wanted = (drawn->is_rest ? ~word : word) >> drawn->next % 64;
        if (wanted != 0) {
            *rank = drawn->next + (uint64_t)__builtin_ctzll(wanted);
            drawn->next = *rank + 1;
            return *rank < drawn->limit;
        }
    }
    return false;
}

void fl__drawn_release(struct fl__drawn *drawn)
{
    free(drawn->marks);
    drawn->marks = NULL;
}
