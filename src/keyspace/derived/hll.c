/* hll.c - the hash, the two encodings and the estimate of a HyperLogLog: see hll.h. */
#include "keyspace/derived/hll.h"

#include <math.h>
#include <string.h>

#define INDEX_BITS 14
#define RANK_MAX (64 - INDEX_BITS + 1)
#define REGISTER_BITS 6
#define REGISTER_MASK 63u
#define ENCODING_AT 4
#define COUNT_AT 8
#define SHORT_ZEROS_MAX 64
#define RUN_VALUE_MAX 32
#define RUN_LENGTH_MAX 4
#define JOIN_STEPS 5 /* How far after a change equal runs are joined. */

enum encoding { DENSE, SPARSE };

/* Austin Appleby's MurmurHash64A, with the seed that the format requires. */
static uint64_t murmur(struct fl__bytes bytes)
{
    const uint64_t factor = UINT64_C(0xc6a4a7935bd1e995);
    const size_t tail = bytes.size % 8;
    uint64_t hash = UINT64_C(0xadc83b19) ^ bytes.size * factor;
    for (size_t at = 0; at < bytes.size - tail; at += 8) {
        const uint64_t word = fl__load_number(bytes.data + at, 8) * factor;
        hash = (hash ^ (word ^ word >> 47) * factor) * factor;
    }
    if (tail > 0)
        hash = (hash ^ fl__load_number(bytes.data + bytes.size - tail, (int)tail)) * factor;
    hash = (hash ^ hash >> 47) * factor;
    return hash ^ hash >> 47;
}

struct fl__hll_update fl__hll_hash(struct fl__bytes element)
{
    const uint64_t hash = murmur(element);
    const int zeros = __builtin_ctzll(hash >> INDEX_BITS | UINT64_C(1) << (RANK_MAX - 1));
    return (struct fl__hll_update){(uint32_t)(hash % FL__HLL_REGISTERS), (uint8_t)(zeros + 1)};
}

/* ------------------------------------------------------------------------------------------------- header */

bool fl__hll_has_header(struct fl__bytes string)
{
    if (string.size < FL__HLL_HEADER_SIZE || memcmp(string.data, "HYLL", ENCODING_AT) != 0)
        return false;
    return fl__hll_is_dense(string) ? string.size == FL__HLL_DENSE_SIZE : string.data[ENCODING_AT] == SPARSE;
}

bool fl__hll_is_dense(struct fl__bytes string)
{
    return string.data[ENCODING_AT] == DENSE;
}

bool fl__hll_cached_count(struct fl__bytes string, int64_t *count)
{
    const uint64_t cached = fl__load_number(string.data + COUNT_AT, 8);
    *count = (int64_t)(cached & INT64_MAX);
    return cached <= INT64_MAX;
}

void fl__hll_mark_stale(char *string)
{
    string[FL__HLL_STALE_AT] = (char)((uint8_t)string[FL__HLL_STALE_AT] | 0x80);
}

/* -------------------------------------------------------------------------------------------------- dense */

size_t fl__hll_dense_place(uint32_t index, size_t *size)
{
    const uint32_t bit = index * REGISTER_BITS;
    *size = bit % 8 + REGISTER_BITS > 8 ? 2 : 1;
    return FL__HLL_HEADER_SIZE + bit / 8;
}

uint8_t fl__hll_dense_get(const char *string, uint32_t index)
{
    size_t size;
    const size_t at = fl__hll_dense_place(index, &size);
    return (uint8_t)(fl__load_number(string + at, (int)size) >> index * REGISTER_BITS % 8 & REGISTER_MASK);
}

void fl__hll_dense_set(char *string, struct fl__hll_update update)
{
    size_t size;
    char *at = string + fl__hll_dense_place(update.index, &size);
    const uint32_t shift = update.index * REGISTER_BITS % 8;
    const uint64_t others = fl__load_number(at, (int)size) & ~((uint64_t)REGISTER_MASK << shift);
    fl__put_number(&at, others | (uint64_t)update.rank << shift, (int)size);
}

static uint8_t larger(uint8_t old, uint32_t value)
{
    return value > old ? (uint8_t)value : old;
}

/* Three bytes hold four registers. */
static void merge_dense(uint8_t *registers, const uint8_t *at)
{
    for (uint32_t k = 0; k < FL__HLL_REGISTERS; k += 4, at += 3) {
        const uint32_t word = at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16;
        registers[k] = larger(registers[k], word & REGISTER_MASK);
        registers[k + 1] = larger(registers[k + 1], word >> 6 & REGISTER_MASK);
        registers[k + 2] = larger(registers[k + 2], word >> 12 & REGISTER_MASK);
        registers[k + 3] = larger(registers[k + 3], word >> 18);
    }
}

/* ------------------------------------------------------------------------------------------------- sparse */

struct run {
    uint32_t length; /* Registers. */
    uint8_t value;
    uint8_t size; /* Bytes. 0: the string ends before the run does. */
};

static inline struct run read_run(struct fl__bytes string, size_t at)
{
    if (at >= string.size)
        return (struct run){0};
    const uint8_t first = (uint8_t)string.data[at];
    if (first >= 0x80)
        return (struct run){(first & 3u) + 1, (uint8_t)((first >> 2 & 31) + 1), 1};
    if (first < 0x40)
        return (struct run){first + 1u, 0, 1};
    if (at + 1 == string.size)
        return (struct run){0};
    return (struct run){((first & 63u) << 8 | (uint8_t)string.data[at + 1]) + 1, 0, 2};
}

/* Returns the bytes written: none for a length of 0. */
static size_t write_run(char *out, uint32_t value, uint32_t length)
{
    if (length == 0)
        return 0;
    if (value > 0 || length <= SHORT_ZEROS_MAX) {
        out[0] = (char)(value > 0 ? 0x80 | (value - 1) << 2 | (length - 1) : length - 1);
        return 1;
    }
    out[0] = (char)(0x40 | (length - 1) >> 8);
    out[1] = (char)(length - 1);
    return 2;
}

static bool merge_sparse(uint8_t *registers, struct fl__bytes string)
{
    uint32_t index = 0;
    for (size_t at = FL__HLL_HEADER_SIZE; at < string.size;) {
        const struct run run = read_run(string, at);
        if (run.size == 0 || run.length > FL__HLL_REGISTERS - index)
            return false;
        for (uint32_t k = 0; run.value > 0 && k < run.length; k++)
            registers[index + k] = larger(registers[index + k], run.value);
        index += run.length;
        at += run.size;
    }
    return index == FL__HLL_REGISTERS;
}

bool fl__hll_merge(uint8_t registers[FL__HLL_REGISTERS], struct fl__bytes string)
{
    if (!fl__hll_is_dense(string))
        return merge_sparse(registers, string);
    merge_dense(registers, (const uint8_t *)string.data + FL__HLL_HEADER_SIZE);
    return true;
}

/* ----------------------------------------------------------------------------------------------- estimate */

/* The estimator is that of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches"
 * (2017). sigma corrects for the share of registers that are still 0, and tau for those at the highest rank.
 * Both series need only arithmetic and square roots, which give the same bits on all processors. */
static double sigma(double share)
{
    double sum = share, weight = 1, before;
    do {
        before = sum;
        share *= share;
        sum += share * weight;
        weight *= 2;
    } while (sum != before);
    return sum;
}

static double tau(double share)
{
    double sum = 1 - share, weight = 1, before;
    if (share == 0 || share == 1)
        return 0;
    do {
        before = sum;
        share = sqrt(share);
        weight /= 2;
        sum -= (1 - share) * (1 - share) * weight;
    } while (sum != before);
    return sum / 3;
}

int64_t fl__hll_estimate(const uint8_t registers[FL__HLL_REGISTERS])
{
    const double count = FL__HLL_REGISTERS, alpha = 0.721347520444481703680; /* 1 / (2 ln 2) */
    /* Neighbours are often equal. With four tables, an addition does not wait for the one before it. */
    uint32_t tables[4][REGISTER_MASK + 1] = {{0}}, *histogram = tables[0];
    for (uint32_t k = 0; k < FL__HLL_REGISTERS; k += 4) {
        tables[0][registers[k]]++;
        tables[1][registers[k + 1]]++;
        tables[2][registers[k + 2]]++;
        tables[3][registers[k + 3]]++;
    }
    for (uint32_t rank = 0; rank <= RANK_MAX; rank++)
        histogram[rank] += tables[1][rank] + tables[2][rank] + tables[3][rank];
    if (histogram[0] == FL__HLL_REGISTERS)
        return 0;
    double sum = count * tau((count - histogram[RANK_MAX]) / count);
    for (uint32_t rank = RANK_MAX - 1; rank > 0; rank--)
        sum = (sum + histogram[rank]) / 2;
    sum += count * sigma(histogram[0] / count);
    /* Only a forged string has registers that high. */
    if (sum == 0 || alpha * count * count / sum >= 0x1p63)
        return INT64_MAX;
    const double estimate = alpha * count * count / sum;
    const int64_t whole = (int64_t)estimate;
    return whole + (estimate - (double)whole >= 0.5);
}

/* ------------------------------------------------------------------------------------------------- drafts */

static struct fl__bytes string_of(const struct fl__hll_draft *draft)
{
    return (struct fl__bytes){draft->bytes, draft->size};
}

bool fl__hll_begin(struct fl__hll_draft *draft, struct fl__bytes string)
{
    static const char empty[] = {'H', 'Y', 'L', 'L', SPARSE, [FL__HLL_HEADER_SIZE] = 0x7f, (char)0xff};
    draft->is_changed = string.data == NULL;
    if (string.data == NULL)
        string = (struct fl__bytes){empty, sizeof empty};
    if (string.size > FL__HLL_SIZE_MAX)
        return false;
    memcpy(draft->bytes, string.data, string.size);
    draft->size = string.size;
    draft->steps = 0;
    draft->resume_at = FL__HLL_HEADER_SIZE;
    draft->resume_index = 0;
    return true;
}

void fl__hll_set_dense(struct fl__hll_draft *draft, const uint8_t registers[FL__HLL_REGISTERS])
{
    char *out = draft->bytes + FL__HLL_HEADER_SIZE;
    for (const uint8_t *at = registers; at < registers + FL__HLL_REGISTERS; at += 4)
        fl__put_number(&out, at[0] | (uint32_t)at[1] << 6 | (uint32_t)at[2] << 12 | (uint32_t)at[3] << 18, 3);
    draft->bytes[ENCODING_AT] = DENSE;
    draft->size = FL__HLL_DENSE_SIZE;
}

static bool make_dense(struct fl__hll_draft *draft)
{
    draft->steps += FL__HLL_REGISTERS / 2 + draft->size;
    memset(draft->registers, 0, sizeof draft->registers);
    if (!merge_sparse(draft->registers, string_of(draft)))
        return false;
    fl__hll_set_dense(draft, draft->registers);
    return true;
}

/* The run that holds a register, and the run before it; for the first run, that run again. */
struct place {
    struct run run;
    size_t at, previous_at;
    uint32_t first, previous_first; /* Their first registers. */
};

/* False: the runs end before the register. */
static bool find_run(struct fl__hll_draft *draft, uint32_t index, struct place *place)
{
    const struct fl__bytes string = string_of(draft);
    size_t at = draft->resume_at;
    uint32_t first = draft->resume_index;
    struct run run = read_run(string, at), previous = {0};
    if (index < first + run.length) { /* The search must pass the run before the register's. */
        at = FL__HLL_HEADER_SIZE;
        first = 0;
        run = read_run(string, at);
    }
    const size_t start = at;
    while (run.size > 0 && index >= first + run.length) {
        previous = run;
        at += run.size;
        first += run.length;
        run = read_run(string, at);
    }
    draft->steps += at - start;
    *place = (struct place){run, at, at - previous.size, first, first - previous.length};
    return run.size > 0;
}

/* Replaces `old_size` bytes of the draft. */
static void splice(struct fl__hll_draft *draft, size_t at, size_t old_size, struct fl__bytes runs)
{
    if (runs.size != old_size) {
        memmove(draft->bytes + at + runs.size, draft->bytes + at + old_size, draft->size - at - old_size);
        draft->steps += (draft->size - at) / 64;
    }
    memcpy(draft->bytes + at, runs.data, runs.size);
    draft->size = draft->size - old_size + runs.size;
}

static void join_runs(struct fl__hll_draft *draft, size_t at)
{
    for (uint32_t step = 0; step < JOIN_STEPS; step++) {
        const struct run run = read_run(string_of(draft), at);
        const struct run next = read_run(string_of(draft), at + run.size);
        char joined[2];
        if (run.value > 0 && next.value == run.value && run.length + next.length <= RUN_LENGTH_MAX)
            splice(draft, at, 2,
                   (struct fl__bytes){joined, write_run(joined, run.value, run.length + next.length)});
        else
            at += run.size;
    }
}

static bool raise_dense(struct fl__hll_draft *draft, struct fl__hll_update update)
{
    if (!fl__hll_is_dense(string_of(draft)) && !make_dense(draft))
        return false;
    if (fl__hll_dense_get(draft->bytes, update.index) < update.rank) {
        fl__hll_dense_set(draft->bytes, update);
        draft->is_changed = true;
    }
    return true;
}

bool fl__hll_raise(struct fl__hll_draft *draft, struct fl__hll_update update)
{
    struct place place;
    char runs[5];
    if (fl__hll_is_dense(string_of(draft)) || update.rank > RUN_VALUE_MAX)
        return raise_dense(draft, update);
    if (!find_run(draft, update.index, &place))
        return false;
    draft->resume_at = place.previous_at;
    draft->resume_index = place.previous_first;
    if (place.run.value >= update.rank)
        return true;
    const uint32_t before = update.index - place.first;
    size_t size = write_run(runs, place.run.value, before);
    size += write_run(runs + size, update.rank, 1);
    size += write_run(runs + size, place.run.value, place.run.length - before - 1);
    if (size > place.run.size && draft->size + size - place.run.size > FL__HLL_SPARSE_SIZE_MAX)
        return raise_dense(draft, update);
    splice(draft, place.at, place.run.size, (struct fl__bytes){runs, size});
    join_runs(draft, place.previous_at);
    draft->is_changed = true;
    return true;
}
