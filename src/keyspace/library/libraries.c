/* libraries.c - the set of function libraries, and its bytes: see libraries.h. */
#include "keyspace/library/libraries.h"

#include "base/sha256.h"
#include "resp/reply.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SECTION_KIND 10 /* FL__SECTION_LIBRARIES */
#define NO_DESCRIPTION UINT32_MAX

const char *const fl__function_flag_names[FL__FUNCTION_FLAG_COUNT] = {"no-writes", "allow-oom", "allow-stale",
                                                                      "no-cluster", "allow-cross-slot-keys"};

/* -------------------------------------------------------------------------------------------------- names */

static int lower(char letter)
{
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : (unsigned char)letter;
}

bool fl__library_name_is_valid(struct fl__bytes name)
{
    for (size_t k = 0; k < name.size; k++) {
        const int letter = lower(name.data[k]);
        if ((letter < 'a' || letter > 'z') && (letter < '0' || letter > '9') && letter != '_')
            return false;
    }
    return name.size > 0;
}

static int compare_names(struct fl__bytes one, struct fl__bytes other, bool ignores_case)
{
    for (size_t k = 0; k < one.size && k < other.size; k++) {
        const int order = ignores_case ? lower(one.data[k]) - lower(other.data[k])
                                       : (unsigned char)one.data[k] - (unsigned char)other.data[k];
        if (order != 0)
            return order;
    }
    return (one.size > other.size) - (one.size < other.size);
}

static int compare_libraries(const void *one, const void *other)
{
    return compare_names(((const struct fl__library *)one)->name, ((const struct fl__library *)other)->name,
                         false);
}

static int compare_functions(const void *one, const void *other)
{
    return compare_names(((const struct fl__function *)one)->name, ((const struct fl__function *)other)->name,
                         true);
}

/* qsort() may leave equal elements in any order. A clash must have the same spelling on all nodes. */
static int order_functions(const void *one, const void *other)
{
    const int order = compare_functions(one, other);
    return order != 0 ? order
                      : compare_names(((const struct fl__function *)one)->name,
                                      ((const struct fl__function *)other)->name, false);
}

const struct fl__library *fl__libraries_find(const struct fl__libraries *libraries, struct fl__bytes name)
{
    const struct fl__library key = {.name = name};
    return libraries == NULL
               ? NULL
               : bsearch(&key, libraries->list, libraries->count, sizeof key, compare_libraries);
}

const struct fl__function *fl__libraries_find_function(const struct fl__libraries *libraries,
                                                       struct fl__bytes name)
{
    const struct fl__function key = {.name = name};
    return libraries == NULL ? NULL
                             : bsearch(&key, libraries->functions, libraries->function_count, sizeof key,
                                       compare_functions);
}

/* ------------------------------------------------------------------------------------------------ records */

/* SHA-1 would not do: two texts with the same SHA-1 can be made, and nodes differ in which they have
 * cached. */
void fl__library_digest(struct fl__bytes code, uint8_t out[FL__SHA1_SIZE])
{
    char text[FL__SHA256_TEXT_SIZE];
    fl__sha256_text(code, text);
    const bool is_parsed = fl__sha1_parse((struct fl__bytes){text, FL__SHA1_TEXT_SIZE}, out);
    fl_assert(is_parsed);
}

void fl__library_write(const struct fl__library *library, struct fl__reply *out)
{
    char head[FL__LIBRARY_HEAD_SIZE], *at = head;
    fl__put_number(&at, library->name.size, 4);
    fl__put_number(&at, library->code.size, 4);
    fl__put_number(&at, library->table.size, 4);
    memcpy(at, library->digest, FL__SHA1_SIZE);
    fl__reply_raw(out, (struct fl__bytes){head, sizeof head});
    fl__reply_raw(out, library->name);
    fl__reply_raw(out, library->code);
    fl__reply_raw(out, library->table);
}

void fl__function_write_head(const struct fl__function *function, char out[FL__FUNCTION_HEAD_SIZE])
{
    fl__put_number(&out, function->flags, 1);
    fl__put_number(&out, function->name.size, 4);
    fl__put_number(&out, function->description.data != NULL ? function->description.size : NO_DESCRIPTION, 4);
}

static bool take(struct fl__bytes *from, uint64_t size, struct fl__bytes *taken)
{
    if (from->size < size)
        return false;
    *taken = (struct fl__bytes){from->data, (size_t)size};
    *from = (struct fl__bytes){from->data + size, from->size - (size_t)size};
    return true;
}

bool fl__function_take(struct fl__bytes *table, struct fl__function *out)
{
    struct fl__bytes head;
    if (!take(table, FL__FUNCTION_HEAD_SIZE, &head))
        return false;
    const uint64_t description_size = fl__load_number(head.data + 5, 4);
    out->flags = (uint8_t)head.data[0];
    out->description = (struct fl__bytes){NULL, 0};
    return out->flags >> FL__FUNCTION_FLAG_COUNT == 0 &&
           take(table, fl__load_number(head.data + 1, 4), &out->name) &&
           fl__library_name_is_valid(out->name) &&
           (description_size == NO_DESCRIPTION || take(table, description_size, &out->description));
}

/* False: the records do not begin with a valid one. */
static bool take_library(struct fl__bytes *records, struct fl__library *out)
{
    struct fl__bytes head;
    struct fl__function function;
    if (!take(records, FL__LIBRARY_HEAD_SIZE, &head) ||
        !take(records, fl__load_number(head.data, 4), &out->name) ||
        !take(records, fl__load_number(head.data + 4, 4), &out->code) ||
        !take(records, fl__load_number(head.data + 8, 4), &out->table))
        return false;
    out->digest = (const uint8_t *)head.data + 12;
    out->record = (struct fl__bytes){head.data, (size_t)(records->data - head.data)};
    out->function_count = 0;
    for (struct fl__bytes table = out->table; table.size > 0; out->function_count++) {
        if (!fl__function_take(&table, &function))
            return false;
    }
    return out->function_count > 0 && fl__library_name_is_valid(out->name) &&
           memchr(out->code.data, '\n', out->code.size) != NULL;
}

/* ------------------------------------------------------------------------------------------------ the set */

static int count_records(struct fl__bytes records, uint32_t *count, uint32_t *function_count)
{
    struct fl__library library;
    for (*count = *function_count = 0; records.size > 0; ++*count) {
        if (!take_library(&records, &library))
            return FL_EDAMAGED;
        *function_count += library.function_count;
    }
    return *function_count <= FL__FUNCTIONS_MAX ? FL_OK : FL_ETOOBIG;
}

/* Lists the libraries of valid records, and their functions. Both lists then point into the records. */
static void make_lists(struct fl__libraries *set, struct fl__bytes records)
{
    struct fl__function *function = set->functions;
    for (uint32_t k = 0; k < set->count; k++)
        (void)take_library(&records, &set->list[k]);
    qsort(set->list, set->count, sizeof *set->list, compare_libraries);
    for (const struct fl__library *library = set->list; library < set->list + set->count; library++) {
        struct fl__bytes table = library->table;
        for (uint32_t number = 1; table.size > 0 && fl__function_take(&table, function); number++) {
            function->number = number;
            function->library = library;
            function++;
        }
    }
    qsort(set->functions, set->function_count, sizeof *set->functions, order_functions);
}

static bool find_clash(const struct fl__libraries *set, struct fl__name_clash *clash)
{
    for (uint32_t k = 1; k < set->count; k++) {
        *clash = (struct fl__name_clash){set->list[k].name, false};
        if (compare_libraries(&set->list[k - 1], &set->list[k]) == 0)
            return true;
    }
    for (uint32_t k = 1; k < set->function_count; k++) {
        *clash = (struct fl__name_clash){set->functions[k].name, true};
        if (compare_functions(&set->functions[k - 1], &set->functions[k]) == 0)
            return true;
    }
    return false;
}

static void write_section(struct fl__libraries *set)
{
    char *out = set->section;
    fl__put_number(&out, SECTION_KIND, 1);
    fl__put_number(&out, set->section_size - FL__LIBRARIES_HEAD_SIZE, 4);
    for (uint32_t k = 0; k < set->count; k++) {
        memcpy(out, set->list[k].record.data, set->list[k].record.size);
        out += set->list[k].record.size;
    }
}

int fl__libraries_create(struct fl__bytes records, struct fl__libraries **out, struct fl__name_clash *clash)
{
    uint32_t count, function_count;
    *out = NULL;
    int error =
        records.size <= FL__LIBRARIES_SIZE_MAX ? count_records(records, &count, &function_count) : FL_ETOOBIG;
    if (error != FL_OK || count == 0 || function_count == 0)
        return error;
    struct fl__libraries *set = malloc(sizeof *set + FL__LIBRARIES_HEAD_SIZE + records.size);
    if (set == NULL)
        return FL_ENOMEM;
    *set = (struct fl__libraries){.references = 1,
                                  .count = count,
                                  .function_count = function_count,
                                  .list = calloc(count, sizeof *set->list),
                                  .functions = calloc(function_count, sizeof *set->functions),
                                  .section_size = FL__LIBRARIES_HEAD_SIZE + records.size};
    error = FL_ENOMEM;
    if (set->list != NULL && set->functions != NULL) {
        make_lists(set, records);
        error = find_clash(set, clash) ? FL_EINVAL : FL_OK;
    }
    if (error != FL_OK) {
        fl__libraries_release(set);
        return error;
    }
    write_section(set);
    make_lists(set, fl__libraries_records(set));
    *out = set;
    return FL_OK;
}

int fl__libraries_load(struct fl__bytes records, struct fl__libraries **out)
{
    struct fl__name_clash clash;
    const int error = fl__libraries_create(records, out, &clash);
    if (*out != NULL && fl__bytes_equal(records, fl__libraries_records(*out)))
        return FL_OK;
    fl__libraries_release(*out);
    *out = NULL;
    return error == FL_ENOMEM ? FL_ENOMEM : FL_EDAMAGED;
}

struct fl__libraries *fl__libraries_share(struct fl__libraries *libraries)
{
    if (libraries != NULL)
        libraries->references++;
    return libraries;
}

void fl__libraries_release(struct fl__libraries *libraries)
{
    if (libraries == NULL || --libraries->references > 0)
        return;
    free(libraries->list);
    free(libraries->functions);
    free(libraries);
}

struct fl__bytes fl__libraries_records(const struct fl__libraries *libraries)
{
    if (libraries == NULL)
        return (struct fl__bytes){"", 0};
    return (struct fl__bytes){libraries->section + FL__LIBRARIES_HEAD_SIZE,
                              libraries->section_size - FL__LIBRARIES_HEAD_SIZE};
}

uint64_t fl__libraries_memory(const struct fl__libraries *libraries)
{
    if (libraries == NULL)
        return 0;
    return sizeof *libraries + libraries->section_size + libraries->count * sizeof *libraries->list +
           libraries->function_count * sizeof *libraries->functions;
}

uint64_t fl__libraries_hash(const struct fl__libraries *libraries, uint64_t seed)
{
    return libraries != NULL ? XXH3_64bits_withSeed(libraries->section, libraries->section_size, seed) : seed;
}
