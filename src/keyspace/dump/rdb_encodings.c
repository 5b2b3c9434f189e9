/* rdb_encodings.c - reads the elements of a DUMP payload, in the encodings of Redis's RDB format. All numbers
 * are little-endian, if nothing else is said.
 *
 * The type is one byte, and says the form of what follows it:
 *
 *     1 a list, 2 a set,      a length, and so many strings (of a hash, twice as many), each as dump.c has
 *     4 a hash                them
 *     5  a sorted set         a length, and so many strings, each followed by its score: a double
 *     3  a sorted set         the same with the score as text: u8 size, the text; size 254 is "inf", 255
 *                            "-inf"
 *     11 a set of numbers     a string: u32 bytes of a number: 2, 4 or 8; u32 count; the numbers, in order
 *     10 a list, 13 a hash,   a string, which is a ziplist: u32 size; u32 place of the last entry; u16 count;
 *     12 a sorted set         the entries; 255
 *     16 a hash,              a string, which is a listpack: u32 size; u16 count; the entries; 255
 *     17 a sorted set,
 *     20 a set
 *     14 a list               a length, and so many ziplists
 *     18 a list               a length, and so many pieces, each behind a length: 1, the piece is a string,
 *                             which is one element; 2, it is a listpack
 *
 * Hashes whose fields have deadlines, which are dates in milliseconds:
 *     24 of Redis             i64 the earliest one; a count, and so many times a length, a field and a value.
 *                             That length is the time since the earliest one plus 1; 0 is none
 *     25 of Redis             i64 the earliest one; a listpack of fields, values and deadlines; 0 is none
 *     22 of Valkey            a length, and so many times a field, a value and an i64; -1 is none
 *
 * Below FL__RDB_FILES_LEVEL, two rare cases are refused: an intset that holds INT64_MIN, and the shorter end
 * of a listpack entry for which fl__listpack_is_disputed().
 *
 * An entry of a ziplist: the size of the one before it in a byte, or 254 and u32; then one of these:
 *     00nnnnnn                 n bytes               11000000 2 bytes   a number with a sign
 *     01nnnnnn n               the same              11010000 4 bytes   the same
 *     10000000 4 bytes         their number, which   11100000 8 bytes   the same
 *                              is big-endian         11110000 3 bytes   the same
 *                                                    11111110 1 byte    the same
 *                                                    1111nnnn           n - 1, from 0 to 12
 * An entry of a listpack: one of these, and the size of that in bytes of 7 bits:
 *     0nnnnnnn                 the number n          11110000 4 bytes   their number, and n bytes
 *     10nnnnnn                 n bytes               11110001 2 bytes   a number with a sign
 *     110nnnnn n               a number with a sign  11110010 3 bytes   the same
 *     1110nnnn n               n bytes               11110011 4 bytes   the same
 *                                                    11110100 8 bytes   the same */
#include "keyspace/dump/rdb_encodings.h"

#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_value.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/work.h"
#include "resp/limits.h"

#include <stdlib.h>

#define LISTPACK_HEAD_SIZE 6
#define END_MARK 255
#define LONG_BEFORE 254
#define ONE_ELEMENT 1 /* A piece of a list, */
#define MANY_ELEMENTS 2

/* ------------------------------------------------------------------------------------------------- pieces */

static bool take_byte(struct fl__bytes *from, uint8_t *byte)
{
    struct fl__bytes taken;
    if (!fl__dump_take(from, 1, &taken))
        return false;
    *byte = (uint8_t)taken.data[0];
    return true;
}

static bool take_number(struct fl__bytes *from, uint32_t size, bool has_sign, int64_t *out)
{
    struct fl__bytes taken;
    uint64_t number = 0;
    fl_assert(size > 0);
    if (!fl__dump_take(from, size, &taken))
        return false;
    for (uint32_t k = size; k > 0; k--)
        number = number << 8 | (uint8_t)taken.data[k - 1];
    const uint64_t sign = has_sign ? UINT64_C(1) << (8 * size - 1) : 0;
    *out = (int64_t)((number ^ sign) - sign);
    return true;
}

static bool put_number(struct fl__dump *out, int64_t number)
{
    char text[FL__NUMBER_SIZE];
    *out =
        (struct fl__dump){.form = FL__DUMP_NUMBER, .number = number, .size = fl__number_print(number, text)};
    return true;
}

static bool put_bytes(struct fl__dump *out, struct fl__bytes *from, uint64_t size)
{
    *out = (struct fl__dump){.form = FL__DUMP_PLAIN, .size = size};
    return fl__dump_take(from, size, &out->bytes);
}

/* ------------------------------------------------------------------------------------------------ entries */

static bool read_ziplist_entry(struct fl__bytes *from, struct fl__dump *out)
{
    uint8_t byte, more;
    int64_t number;
    struct fl__bytes skipped, size;
    if (!take_byte(from, &byte) || (byte == LONG_BEFORE && !fl__dump_take(from, 4, &skipped)) ||
        !take_byte(from, &byte))
        return false;
    if (byte >> 6 == 0)
        return put_bytes(out, from, byte);
    if (byte >> 6 == 1)
        return take_byte(from, &more) && put_bytes(out, from, (uint64_t)(byte & 0x3f) << 8 | more);
    if (byte >> 6 == 2) {
        uint64_t length = 0;
        if (!fl__dump_take(from, 4, &size))
            return false;
        for (uint32_t k = 0; k < 4; k++)
            length = length << 8 | (uint8_t)size.data[k];
        return put_bytes(out, from, length);
    }
    if (byte > 0xf0 && byte < 0xfe)
        return put_number(out, (byte & 15) - 1);
    const uint32_t number_size = byte == 0xc0   ? 2
                                 : byte == 0xd0 ? 4
                                 : byte == 0xe0 ? 8
                                 : byte == 0xf0 ? 3
                                 : byte == 0xfe ? 1
                                                : 0;
    return number_size > 0 && take_number(from, number_size, true, &number) && put_number(out, number);
}

static bool read_listpack_value(struct fl__bytes *from, struct fl__dump *out)
{
    static const uint8_t number_sizes[] = {0, 2, 3, 4, 8};
    uint8_t byte, more;
    int64_t number;
    if (!take_byte(from, &byte))
        return false;
    if (byte >> 7 == 0)
        return put_number(out, byte);
    if (byte >> 6 == 2)
        return put_bytes(out, from, byte & 0x3f);
    if (byte >> 5 == 6) {
        if (!take_byte(from, &more))
            return false;
        number = (int64_t)(byte & 0x1f) << 8 | more;
        return put_number(out, number < 1 << 12 ? number : number - (1 << 13));
    }
    if (byte >> 4 == 14)
        return take_byte(from, &more) && put_bytes(out, from, (uint64_t)(byte & 15) << 8 | more);
    if (byte == 0xf0)
        return take_number(from, 4, false, &number) && put_bytes(out, from, (uint64_t)number);
    return byte <= 0xf4 && take_number(from, number_sizes[byte & 15], true, &number) &&
           put_number(out, number);
}

size_t fl__listpack_end_size(size_t size)
{
    return size <= 127 ? 1 : size < 16383 ? 2 : size < 2097151 ? 3 : size < 268435455 ? 4 : 5;
}

/* The longer one of the two disputed ends begins with a zero, and the shorter one does not. */
static bool read_listpack_entry(struct fl__bytes *from, bool reads_rare, struct fl__dump *out)
{
    const size_t before = from->size;
    struct fl__bytes skipped;
    if (!read_listpack_value(from, out))
        return false;
    const size_t size = before - from->size;
    const bool is_short =
        reads_rare && fl__listpack_is_disputed(size) && from->size > 0 && from->data[0] != 0;
    return fl__dump_take(from, fl__listpack_end_size(size) - is_short, &skipped);
}

bool fl__listpack_take(struct fl__bytes *entries, struct fl__dump *out)
{
    return read_listpack_entry(entries, true, out);
}

bool fl__listpack_entries(struct fl__bytes listpack, struct fl__bytes *entries)
{
    if (listpack.size <= LISTPACK_HEAD_SIZE || fl__load_number(listpack.data, 4) != listpack.size ||
        (uint8_t)listpack.data[listpack.size - 1] != END_MARK)
        return false;
    *entries = (struct fl__bytes){listpack.data + LISTPACK_HEAD_SIZE, listpack.size - LISTPACK_HEAD_SIZE - 1};
    return true;
}

static bool read_ordered_number(struct fl__rdb *rdb, struct fl__dump *out)
{
    int64_t number;
    if (!take_number(&rdb->rest, rdb->number_size, true, &number) ||
        (number <= rdb->latest && !(rdb->is_first && rdb->reads_rare)))
        return false;
    rdb->is_first = false;
    rdb->latest = number;
    return put_number(out, number);
}

static bool read_score(struct fl__rdb *rdb, struct fl__dump *out)
{
    static const char *const ends[] = {"inf", "-inf"};
    uint8_t size;
    if (rdb->form == FL__RDB_SCORES)
        return put_bytes(out, &rdb->rest, sizeof(double));
    if (!take_byte(&rdb->rest, &size) || size == 253) /* Not a number. */
        return false;
    struct fl__bytes end = size < 253 ? rdb->rest : fl__bytes_of(ends[size - 254]);
    return size < 253 ? put_bytes(out, &rdb->rest, size) : put_bytes(out, &end, end.size);
}

static bool read_string(struct fl__rdb *rdb, struct fl__dump *out)
{
    switch (rdb->form) {
    case FL__RDB_SCORES:
    case FL__RDB_TEXT_SCORES:
        if (rdb->left % 2 == 0)
            return read_score(rdb, out);
        return fl__dump_take_string(&rdb->rest, out);
    case FL__RDB_STRINGS:
        return fl__dump_take_string(&rdb->rest, out);
    case FL__RDB_NUMBERS:
        return read_ordered_number(rdb, out);
    case FL__RDB_ZIPLIST:
        return read_ziplist_entry(&rdb->rest, out);
    case FL__RDB_LISTPACK:
        break;
    }
    return read_listpack_entry(&rdb->rest, rdb->reads_rare, out);
}

static bool read_date_before(struct fl__rdb *rdb)
{
    uint64_t since;
    rdb->date_ms = FL__RDB_NO_DATE;
    return fl__dump_take_length(&rdb->rest, &since) &&
           (since == 0 ||
            (rdb->earliest_ms >= 0 && !__builtin_add_overflow(rdb->earliest_ms, since - 1, &rdb->date_ms)));
}

static bool read_date_after(struct fl__rdb *rdb)
{
    struct fl__dump entry;
    if (rdb->form == FL__RDB_STRINGS)
        return take_number(&rdb->rest, 8, true, &rdb->date_ms) && rdb->date_ms >= FL__RDB_NO_DATE;
    if (!fl__listpack_take(&rdb->rest, &entry) || entry.form != FL__DUMP_NUMBER || entry.number < 0)
        return false;
    rdb->date_ms = entry.number == 0 ? FL__RDB_NO_DATE : entry.number;
    return true;
}

/* A field or a value of a hash with deadlines. */
static bool read_expiring(struct fl__rdb *rdb, struct fl__dump *out)
{
    const bool is_value = rdb->is_at_value;
    rdb->is_at_value = !is_value;
    return (is_value || rdb->deadlines != FL__RDB_BEFORE_FIELD || read_date_before(rdb)) &&
           read_string(rdb, out) &&
           (!is_value || rdb->deadlines != FL__RDB_AFTER_VALUE || read_date_after(rdb));
}

/* ------------------------------------------------------------------------------------------------- pieces */

/* Reads what stands before the entries of a piece, which may be compressed. */
static bool open_piece(struct fl__rdb *rdb, struct fl__bytes *from)
{
    struct fl__dump piece;
    int64_t size, count;
    struct fl__bytes skipped;
    fl__rdb_close(rdb);
    if (!fl__dump_take_string(from, &piece) || piece.form == FL__DUMP_NUMBER ||
        piece.size > FL__VALUE_SIZE_MAX)
        return false;
    if (piece.form == FL__DUMP_COMPRESSED) {
        rdb->unpacked = malloc((size_t)piece.size + 1);
        rdb->no_memory = rdb->unpacked == NULL;
        if (rdb->no_memory)
            return false;
        fl__dump_unpack(&piece, rdb->unpacked);
        rdb->unpacked_size += piece.size;
        piece.bytes = (struct fl__bytes){rdb->unpacked, (size_t)piece.size};
    }
    rdb->rest = piece.bytes;
    if (!take_number(&rdb->rest, 4, false, &size))
        return false;
    if (rdb->form != FL__RDB_NUMBERS)
        return (uint64_t)size == piece.size &&
               fl__dump_take(&rdb->rest, rdb->form == FL__RDB_ZIPLIST ? 6 : 2, &skipped);
    rdb->number_size = (uint32_t)size;
    rdb->latest = INT64_MIN;
    if ((size != 2 && size != 4 && size != 8) || !take_number(&rdb->rest, 4, false, &count))
        return false;
    rdb->left = (uint64_t)count;
    return true;
}

/* Of a list: the next piece. One that is an element is put into *out, and *is_element tells it. */
static bool open_next(struct fl__rdb *rdb, struct fl__dump *out, bool *is_element)
{
    uint64_t kind = MANY_ELEMENTS;
    *is_element = false;
    rdb->pieces_left--;
    if (rdb->has_kinds && !fl__dump_take_length(&rdb->pieces, &kind))
        return false;
    *is_element = kind == ONE_ELEMENT;
    if (*is_element)
        return fl__dump_take_string(&rdb->pieces, out);
    return kind == MANY_ELEMENTS && open_piece(rdb, &rdb->pieces);
}

static bool has_mark(const struct fl__rdb *rdb)
{
    return rdb->form == FL__RDB_ZIPLIST || rdb->form == FL__RDB_LISTPACK;
}

/* Whether the piece, or the value that is not in pieces, is at its end. */
static bool is_at_end(const struct fl__rdb *rdb)
{
    if (!has_mark(rdb))
        return rdb->left == 0;
    return rdb->rest.size == 1 && (uint8_t)rdb->rest.data[0] == END_MARK;
}

enum fl__rdb_next fl__rdb_next(struct fl__rdb *rdb, struct fl__dump *out)
{
    while (is_at_end(rdb)) {
        bool is_element;
        if (rdb->pieces_left == 0)
            return rdb->rest.size == has_mark(rdb) && rdb->pieces.size == 0 ? FL__RDB_END : FL__RDB_BAD;
        if (!open_next(rdb, out, &is_element))
            return FL__RDB_BAD;
        if (is_element)
            return FL__RDB_STRING;
    }
    rdb->left -= rdb->left > 0;
    const bool is_read =
        rdb->deadlines == FL__RDB_NO_DEADLINES ? read_string(rdb, out) : read_expiring(rdb, out);
    return is_read ? FL__RDB_STRING : FL__RDB_BAD;
}

/* ---------------------------------------------------------------------------------------------- beginning */

/* By the number of the type. */
static const struct known {
    enum fl__type type; /* 0: there is none. */
    enum fl__rdb_form form;
    bool has_pieces, has_kinds, has_earliest;
    enum fl__rdb_deadlines deadlines;
} known[] = {
    [1] = {.type = FL__TYPE_LIST, .form = FL__RDB_STRINGS},
    [2] = {.type = FL__TYPE_SET, .form = FL__RDB_STRINGS},
    [3] = {.type = FL__TYPE_SORTED_SET, .form = FL__RDB_TEXT_SCORES},
    [4] = {.type = FL__TYPE_HASH, .form = FL__RDB_STRINGS},
    [5] = {.type = FL__TYPE_SORTED_SET, .form = FL__RDB_SCORES},
    [10] = {.type = FL__TYPE_LIST, .form = FL__RDB_ZIPLIST},
    [11] = {.type = FL__TYPE_SET, .form = FL__RDB_NUMBERS},
    [12] = {.type = FL__TYPE_SORTED_SET, .form = FL__RDB_ZIPLIST},
    [13] = {.type = FL__TYPE_HASH, .form = FL__RDB_ZIPLIST},
    [14] = {.type = FL__TYPE_LIST, .form = FL__RDB_ZIPLIST, .has_pieces = true},
    [16] = {.type = FL__TYPE_HASH, .form = FL__RDB_LISTPACK},
    [17] = {.type = FL__TYPE_SORTED_SET, .form = FL__RDB_LISTPACK},
    [18] = {.type = FL__TYPE_LIST, .form = FL__RDB_LISTPACK, .has_pieces = true, .has_kinds = true},
    [20] = {.type = FL__TYPE_SET, .form = FL__RDB_LISTPACK},
    [22] = {.type = FL__TYPE_HASH, .form = FL__RDB_STRINGS, .deadlines = FL__RDB_AFTER_VALUE},
    [24] = {.type = FL__TYPE_HASH,
            .form = FL__RDB_STRINGS,
            .has_earliest = true,
            .deadlines = FL__RDB_BEFORE_FIELD},
    [25] = {.type = FL__TYPE_HASH,
            .form = FL__RDB_LISTPACK,
            .has_earliest = true,
            .deadlines = FL__RDB_AFTER_VALUE},
};

static bool open_body(struct fl__rdb *rdb, struct fl__bytes body, const struct known *one)
{
    const bool has_pairs = fl__types[one->type].element_value != FL__ELEMENT_NO_VALUE;
    rdb->type = one->type;
    rdb->form = one->form;
    rdb->has_kinds = one->has_kinds;
    rdb->deadlines = one->deadlines;
    if (one->has_earliest && !take_number(&body, 8, true, &rdb->earliest_ms))
        return false;
    if (one->has_pieces) {
        if (!fl__dump_take_length(&body, &rdb->pieces_left) || rdb->pieces_left == 0)
            return false;
        rdb->pieces = body;
        rdb->rest = (struct fl__bytes){"\377", 1}; /* As at the end of a piece. */
        return true;
    }
    if (one->form != FL__RDB_STRINGS && one->form != FL__RDB_SCORES && one->form != FL__RDB_TEXT_SCORES)
        return open_piece(rdb, &body) && body.size == 0;
    if (!fl__dump_take_length(&body, &rdb->left) || rdb->left > body.size)
        return false;
    rdb->left *= has_pairs ? 2 : 1;
    rdb->rest = body;
    return true;
}

bool fl__rdb_open(struct fl__rdb *rdb, const struct fl__rdb_value *value, uint32_t level)
{
    const enum fl__rdb_kind kind = fl__rdb_kind_of(value);
    const bool is_known = (kind >= FL__RDB_KIND_LIST && kind <= FL__RDB_KIND_HASH) ||
                          (kind == FL__RDB_KIND_EXPIRING_HASH && level >= FL__FIELD_EXPIRY_LEVEL);
    *rdb = (struct fl__rdb){
        .date_ms = FL__RDB_NO_DATE, .is_first = true, .reads_rare = level >= FL__RDB_FILES_LEVEL};
    const bool is_open = is_known && open_body(rdb, value->body, &known[value->type]);
    if (!is_open)
        fl__rdb_close(rdb);
    return is_open;
}

void fl__rdb_close(struct fl__rdb *rdb)
{
    free(rdb->unpacked);
    rdb->unpacked = NULL;
}

uint64_t fl__rdb_size(struct fl__store *store, const struct fl__rdb_value *value, uint32_t level,
                      uint64_t size_max)
{
    struct fl__rdb rdb;
    struct fl__dump string;
    uint64_t size = 0;
    if (!fl__rdb_open(&rdb, value, level))
        return 0;
    while (size <= size_max && fl__rdb_next(&rdb, &string) == FL__RDB_STRING) {
        size += string.size;
        if (store != NULL)
            fl__work_progress(store, FL__COST_REPLY + string.size);
    }
    fl__rdb_close(&rdb);
    return size;
}
