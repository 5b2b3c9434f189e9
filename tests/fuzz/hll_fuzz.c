/* hll_fuzz.c - strings that claim to be HyperLogLogs. The first byte chooses how the rest is completed, so
 * that many inputs are valid.
 *
 * A valid string stays valid through all changes, and has the registers that a plain array has. No string
 * makes a function read or write outside it. tests/unit/keyspace/derived_test.c runs the same with seeded
 * inputs. */
#include "base/number.h"
#include "base/random.h"
#include "keyspace/derived/hll.h"

#include <stdlib.h>
#include <string.h>

#define UPDATE_COUNT 40

static uint64_t valid_count, corrupt_count;

/* Copies the runs that fit, and ends with zeros up to the last register. Returns the size. */
static size_t complete_runs(char *out, const uint8_t *data, size_t size)
{
    uint32_t left = FL__HLL_REGISTERS;
    size_t at = 0;
    for (size_t k = 0; k < size && left > 64; k++) {
        const uint8_t run = data[k] < 0x80 ? data[k] % 8 : data[k] & 0x87;
        left -= run < 0x80 ? run + 1u : run % 4 + 1u;
        out[at++] = (char)run;
    }
    out[at++] = (char)(0x40 | (left - 1) >> 8);
    out[at++] = (char)(left - 1);
    return at;
}

/* The result is from malloc and has no spare byte, so that a sanitizer sees each access behind it. */
static char *make_string(uint8_t kind, const uint8_t *data, size_t size, size_t *string_size)
{
    const bool is_dense = kind == 0;
    char *string = calloc(1, FL__HLL_DENSE_SIZE + size + 2), *body = string + FL__HLL_HEADER_SIZE;
    memcpy(string, is_dense ? "HYLL\0" : "HYLL\1", 5);
    for (size_t k = 0; is_dense && size > 0 && k < FL__HLL_DENSE_SIZE - FL__HLL_HEADER_SIZE; k++)
        body[k] = (char)data[k % size];
    if (kind == 1)
        memcpy(body, data, size);
    else if (kind == 2)
        size = complete_runs(body, data, size);
    *string_size = is_dense ? FL__HLL_DENSE_SIZE : FL__HLL_HEADER_SIZE + size;
    return realloc(string, *string_size);
}

/* Neighbours get equal ranks, so that runs are split and joined. */
static struct fl__hll_update next_update(uint64_t *random, uint32_t last_index)
{
    const uint64_t kind = fl__random_below(random, 100);
    const uint64_t index = kind < 70 ? last_index + fl__random_below(random, 5) - 2 : fl__random(random);
    return (struct fl__hll_update){(uint32_t)(index % FL__HLL_REGISTERS),
                                   (uint8_t)(1 + fl__random_below(random, kind == 99 ? 51 : 3))};
}

static void check_string(struct fl__bytes string, uint64_t random)
{
    static struct fl__hll_draft draft;
    static uint8_t model[FL__HLL_REGISTERS], found[FL__HLL_REGISTERS];
    struct fl__hll_update update = {0};
    memset(model, 0, sizeof model);
    memset(found, 0, sizeof found);
    fl_assert(fl__hll_has_header(string));
    const bool is_valid = fl__hll_merge(model, string);
    fl_assert(fl__hll_estimate(model) >= 0);
    bool is_good = fl__hll_begin(&draft, string);
    for (uint32_t k = 0; k < UPDATE_COUNT && is_good; k++) {
        update = next_update(&random, update.index);
        draft.is_changed = false;
        is_good = fl__hll_raise(&draft, update);
        fl_assert(!is_valid || draft.is_changed == (update.rank > model[update.index]));
        model[update.index] = draft.is_changed ? update.rank : model[update.index];
    }
    *(is_valid ? &valid_count : &corrupt_count) += 1;
    fl_assert(is_good || !is_valid);
    if (!is_good)
        return;
    const struct fl__bytes changed = {draft.bytes, draft.size};
    fl_assert(fl__hll_has_header(changed) && fl__hll_merge(found, changed) == is_valid);
    fl_assert(!is_valid || memcmp(found, model, sizeof model) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t string_size;
    if (size == 0)
        return 0;
    char *string = make_string(data[0] % 3, data + 1, size - 1, &string_size);
    check_string((struct fl__bytes){string, string_size}, data[0] + 256 * size);
    free(string);
    return 0;
}
