/* hll.h - a HyperLogLog, in the bytes of a string that Redis can read and write too.
 *
 * It has 16,384 registers. An element's hash chooses one, and gives a rank from 1 to 51; the register
 * keeps the highest rank. The string begins with a header of 16 bytes:
 *
 *   "HYLL"; u8 encoding (0 dense, 1 sparse); 3 unused bytes; u64 cached count, stale if its top bit is set
 *
 * Dense: 6 bits for each register, from the lowest bit of each byte on. Sparse: runs of equal registers.
 *
 *   00nnnnnn            n + 1 registers that are 0
 *   01nnnnnn nnnnnnnn   the same, with 14 bits for n
 *   1vvvvvnn            n + 1 registers that are v + 1
 *
 * Any client can SET such a string, so no function here trusts the runs. Where a change splits and joins runs
 * decides the bytes of the state: that is part of what entries mean. */
#ifndef FL_KEYSPACE_DERIVED_HLL_H
#define FL_KEYSPACE_DERIVED_HLL_H

#include <fairlead/raft.h>

#include "base/number.h"

#define FL__HLL_REGISTERS 16384
#define FL__HLL_HEADER_SIZE 16
#define FL__HLL_DENSE_SIZE (FL__HLL_HEADER_SIZE + FL__HLL_REGISTERS * 6 / 8)
/* The runs of a longer sparse string have too many registers. */
#define FL__HLL_SIZE_MAX (FL__HLL_HEADER_SIZE + 2 * FL__HLL_REGISTERS)
/* A sparse string that would grow beyond this becomes dense. */
#define FL__HLL_SPARSE_SIZE_MAX 3000

/* What an element does: it raises one register to at least `rank`. */
struct fl__hll_update {
    uint32_t index;
    uint8_t rank;
};

struct fl__hll_update fl__hll_hash(struct fl__bytes element);

/* ------------------------------------------------------------------------------------------------ reading */

/* Whether the string has a header, and the right size if it is dense. The other functions require that. */
bool fl__hll_has_header(struct fl__bytes string);
bool fl__hll_is_dense(struct fl__bytes string);
/* False: the cached count is stale. */
FL_MUST_USE bool fl__hll_cached_count(struct fl__bytes string, int64_t *count);
/* Raises `registers` to those of the string. False: the string is corrupt, and some may have been raised. */
FL_MUST_USE bool fl__hll_merge(uint8_t registers[FL__HLL_REGISTERS], struct fl__bytes string);
/* The estimated number of different elements. No register may be above 63. */
int64_t fl__hll_estimate(const uint8_t registers[FL__HLL_REGISTERS]);

/* ----------------------------------------------------------------------- changing a dense string in place */

uint8_t fl__hll_dense_get(const char *string, uint32_t index);
void fl__hll_dense_set(char *string, struct fl__hll_update update);
/* The bytes that fl__hll_dense_set() writes: returns their offset. */
size_t fl__hll_dense_place(uint32_t index, size_t *size);
#define FL__HLL_STALE_AT (FL__HLL_HEADER_SIZE - 1) /* The byte that fl__hll_mark_stale() writes. */
void fl__hll_mark_stale(char *string);

/* ---------------------------------------------------------------------------------------- changing a copy */

/* A copy to change, so that a corrupt run or a limit leaves the key as it was. Too large for the stack. */
struct fl__hll_draft {
    size_t size;
    bool is_changed;
    uint64_t steps; /* Runs and registers that were passed, for the caller to charge and to reset. */
    /* A run before the last change, and its first register: the search for a later register begins there. */
    size_t resume_at;
    uint32_t resume_index;
    char bytes[FL__HLL_SIZE_MAX];
    uint8_t registers[FL__HLL_REGISTERS]; /* Used while a sparse string becomes dense. */
};

/* Copies a string; data NULL: begins an empty HyperLogLog. Both return false for a corrupt one. */
FL_MUST_USE bool fl__hll_begin(struct fl__hll_draft *draft, struct fl__bytes string);
FL_MUST_USE bool fl__hll_raise(struct fl__hll_draft *draft, struct fl__hll_update update);
/* Replaces all registers, and makes the draft dense. */
void fl__hll_set_dense(struct fl__hll_draft *draft, const uint8_t registers[FL__HLL_REGISTERS]);

#endif
