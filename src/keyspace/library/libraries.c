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
#define POINTER_SIZE sizeof(void *) /* An element of either list of a set. */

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

/* These three compare elements of a set's lists. */
static int compare_libraries(const void *one, const void *other)
{
    const struct fl__library *const *a = one, *const *b = other;
    return compare_names((*a)->name, (*b)->name, false);
}

static int compare_functions(const void *one, const void *other)
{
    const struct fl__function *const *a = one, *const *b = other;
    return compare_names((*a)->name, (*b)->name, true);
}

/* qsort() may leave equal elements in any order. A clash must have the same spelling on all nodes. */
static int order_functions(const void *one, const void *other)
{
    const struct fl__function *const *a = one, *const *b = other;
    const int order = compare_functions(one, other);
    return order != 0 ? order : compare_names((*a)->name, (*b)->name, false);
}

static struct fl__library *find_library(const struct fl__libraries *libraries, struct fl__bytes name)
{
    const struct fl__library *key = &(struct fl__library){.name = name};
    struct fl__library **found =
        libraries == NULL ? NULL
                          : bsearch(&key, libraries->list, libraries->count, POINTER_SIZE, compare_libraries);
    return found != NULL ? *found : NULL;
}

const struct fl__library *fl__libraries_find(const struct fl__libraries *libraries, struct fl__bytes name)
{
    return find_library(libraries, name);
}

const struct fl__function *fl__libraries_find_function(const struct fl__libraries *libraries,
                                                       struct fl__bytes name)
{
    const struct fl__function *key = &(struct fl__function){.name = name};
    struct fl__function **found =
        libraries == NULL
            ? NULL
            : bsearch(&key, libraries->functions, libraries->function_count, POINTER_SIZE, compare_functions);
    return found != NULL ? *found : NULL;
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

/* Copies a valid record into one allocation with its library and functions. NULL: no memory. */
static struct fl__library *copy_library(const struct fl__library *given)
{
    const size_t functions_size = given->function_count * sizeof(struct fl__function);
    struct fl__library *library = malloc(sizeof *library + functions_size + given->record.size);
    if (library == NULL)
        return NULL;
    char *record = (char *)(library + 1) + functions_size;
    memcpy(record, given->record.data, given->record.size);
    (void)take_library(&(struct fl__bytes){record, given->record.size}, library);
    library->references = 1;
    library->functions = (struct fl__function *)(library + 1);
    struct fl__bytes table = library->table;
    for (uint32_t k = 0; k < library->function_count && fl__function_take(&table, &library->functions[k]);
         k++) {
        library->functions[k].number = k + 1;
        library->functions[k].library = library;
    }
    return library;
}

/* A set with room in its lists, which are still empty. NULL: no memory. */
static struct fl__libraries *allocate_set(size_t count, size_t function_count, size_t size)
{
    struct fl__libraries *set = malloc(sizeof *set + (count + function_count) * POINTER_SIZE);
    if (set == NULL)
        return NULL;
    *set = (struct fl__libraries){.references = 1, .list = (struct fl__library **)(set + 1), .size = size};
    set->functions = (struct fl__function **)(set->list + count);
    char *head = set->head;
    fl__put_number(&head, SECTION_KIND, 1);
    fl__put_number(&head, size, 4);
    return set;
}

static void list_library(struct fl__libraries *set, struct fl__library *library)
{
    set->list[set->count++] = library;
    for (uint32_t k = 0; k < library->function_count; k++)
        set->functions[set->function_count++] = &library->functions[k];
}

static void sort_lists(struct fl__libraries *set)
{
    qsort(set->list, set->count, POINTER_SIZE, compare_libraries);
    qsort(set->functions, set->function_count, POINTER_SIZE, order_functions);
}

static void note_clash(struct fl__name_clash *clash, struct fl__bytes name, bool is_function)
{
    clash->size = fl__library_shown_size(name);
    memcpy(clash->name, name.data, (size_t)clash->size);
    clash->is_function = is_function;
}

static bool find_clash(const struct fl__libraries *set, struct fl__name_clash *clash)
{
    for (uint32_t k = 1; k < set->count; k++) {
        if (compare_libraries(&set->list[k - 1], &set->list[k]) == 0) {
            note_clash(clash, set->list[k]->name, false);
            return true;
        }
    }
    for (uint32_t k = 1; k < set->function_count; k++) {
        if (compare_functions(&set->functions[k - 1], &set->functions[k]) == 0) {
            note_clash(clash, set->functions[k]->name, true);
            return true;
        }
    }
    return false;
}

int fl__libraries_create(struct fl__bytes records, struct fl__libraries **out, struct fl__name_clash *clash)
{
    uint32_t count, function_count;
    struct fl__library given;
    *out = NULL;
    int error =
        records.size <= FL__LIBRARIES_SIZE_MAX ? count_records(records, &count, &function_count) : FL_ETOOBIG;
    if (error != FL_OK || count == 0)
        return error;
    struct fl__libraries *set = allocate_set(count, function_count, records.size);
    if (set == NULL)
        return FL_ENOMEM;
    for (struct fl__library *library;
         take_library(&records, &given) && (library = copy_library(&given)) != NULL;)
        list_library(set, library);
    sort_lists(set);
    error = set->count < count ? FL_ENOMEM : find_clash(set, clash) ? FL_EINVAL : FL_OK;
    if (error == FL_OK)
        *out = set;
    else
        fl__libraries_release(set);
    return error;
}

int fl__libraries_load(struct fl__bytes records, struct fl__libraries **out)
{
    struct fl__name_clash clash;
    struct fl__bytes record;
    const int error = fl__libraries_create(records, out, &clash);
    bool is_ordered = *out != NULL;
    for (uint32_t k = 0; is_ordered && k < (*out)->count; k++)
        is_ordered = take(&records, (*out)->list[k]->record.size, &record) &&
                     fl__bytes_equal(record, (*out)->list[k]->record);
    if (is_ordered)
        return FL_OK;
    fl__libraries_release(*out);
    *out = NULL;
    return error == FL_ENOMEM ? FL_ENOMEM : FL_EDAMAGED;
}

/* ------------------------------------------------------------------------------------------ a changed set */

/* The rest of one of a set's sorted lists. */
struct span {
    const char *at;
    size_t count;
};

static void skip(struct span *span, size_t count)
{
    *span = (struct span){span->at + count * POINTER_SIZE, span->count - count};
}

static char *move_to(char *out, struct span *span, size_t count)
{
    memcpy(out, span->at, count * POINTER_SIZE);
    skip(span, count);
    return out + count * POINTER_SIZE;
}

static size_t count_before(struct span span, const void *key, int (*compare)(const void *, const void *))
{
    size_t low = 0, high = span.count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (compare(span.at + middle * POINTER_SIZE, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Writes `present` without `removed` and with `added`. The elements between two changes are not compared. */
static void splice(char *out, struct span present, struct span removed, struct span added,
                   int (*compare)(const void *, const void *))
{
    while (removed.count + added.count > 0) {
        const bool removes = added.count == 0 || (removed.count > 0 && compare(removed.at, added.at) <= 0);
        out = move_to(out, &present, count_before(present, removes ? removed.at : added.at, compare));
        if (removes) {
            skip(&present, 1);
            skip(&removed, 1);
        } else {
            out = move_to(out, &added, 1);
        }
    }
    (void)move_to(out, &present, present.count);
}

static struct span libraries_of(const struct fl__libraries *set)
{
    return (struct span){set != NULL ? (const char *)set->list : "", fl__libraries_count(set)};
}

static struct span functions_of(const struct fl__libraries *set)
{
    return (struct span){set != NULL ? (const char *)set->functions : "", fl__libraries_function_count(set)};
}

static int make_changed(const struct fl__libraries *present, const struct fl__libraries *removed,
                        const struct fl__libraries *added, struct fl__libraries **out)
{
    const uint32_t count = fl__libraries_count(present) - removed->count + fl__libraries_count(added);
    const uint32_t function_count =
        fl__libraries_function_count(present) - removed->function_count + fl__libraries_function_count(added);
    const size_t size = fl__libraries_size(present) - removed->size + fl__libraries_size(added);
    if (size > FL__LIBRARIES_SIZE_MAX || function_count > FL__FUNCTIONS_MAX)
        return FL_ETOOBIG;
    if (count == 0)
        return FL_OK;
    struct fl__libraries *set = *out = allocate_set(count, function_count, size);
    if (set == NULL)
        return FL_ENOMEM;
    set->count = count;
    set->function_count = function_count;
    splice((char *)set->list, libraries_of(present), libraries_of(removed), libraries_of(added),
           compare_libraries);
    splice((char *)set->functions, functions_of(present), functions_of(removed), functions_of(added),
           compare_functions);
    for (uint32_t k = 0; k < count; k++)
        set->list[k]->references++;
    return FL_OK;
}

/* Makes a set of `present` without the libraries that have the name of one in `names`, and with `added`. */
static int replace(const struct fl__libraries *present, const struct fl__library *const *names,
                   uint32_t name_count, const struct fl__libraries *added, struct fl__libraries **out)
{
    size_t function_count = 0, size = 0;
    *out = NULL;
    for (uint32_t k = 0; k < name_count; k++) {
        const struct fl__library *library = fl__libraries_find(present, names[k]->name);
        function_count += library != NULL ? library->function_count : 0;
        size += library != NULL ? library->record.size : 0;
    }
    struct fl__libraries *removed =
        allocate_set(name_count, function_count, size); /* It holds no references. */
    if (removed == NULL)
        return FL_ENOMEM;
    for (uint32_t k = 0; k < name_count; k++) {
        struct fl__library *library = find_library(present, names[k]->name);
        if (library != NULL)
            list_library(removed, library);
    }
    sort_lists(removed);
    const int error = make_changed(present, removed, added, out);
    free(removed);
    return error;
}

int fl__libraries_merge(const struct fl__libraries *present, const struct fl__libraries *added,
                        struct fl__libraries **out)
{
    const struct fl__library *const *names =
        added != NULL ? (const struct fl__library *const *)added->list : NULL;
    return replace(present, names, fl__libraries_count(added), added, out);
}

int fl__libraries_remove(const struct fl__libraries *present, const struct fl__library *library,
                         struct fl__libraries **out)
{
    return replace(present, &library, 1, NULL, out);
}

/* ------------------------------------------------------------------------------------------- using a set */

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
    for (uint32_t k = 0; k < libraries->count; k++) {
        if (--libraries->list[k]->references == 0)
            free(libraries->list[k]);
    }
    free(libraries);
}

struct fl__bytes fl__libraries_piece(const struct fl__libraries *libraries, uint32_t number)
{
    return number == 0 ? (struct fl__bytes){libraries->head, sizeof libraries->head}
                       : libraries->list[number - 1]->record;
}

uint64_t fl__libraries_memory(const struct fl__libraries *libraries)
{
    if (libraries == NULL)
        return 0;
    return sizeof *libraries + libraries->size +
           libraries->count * (POINTER_SIZE + sizeof(struct fl__library)) +
           libraries->function_count * (POINTER_SIZE + sizeof(struct fl__function));
}

uint64_t fl__libraries_hash(const struct fl__libraries *libraries, uint64_t seed)
{
    XXH3_state_t state;
    if (libraries == NULL)
        return seed;
    XXH3_INITSTATE(&state);
    (void)XXH3_64bits_reset_withSeed(&state, seed);
    for (uint32_t k = 0; k <= libraries->count; k++) {
        const struct fl__bytes piece = fl__libraries_piece(libraries, k);
        (void)XXH3_64bits_update(&state, piece.data, piece.size);
    }
    return XXH3_64bits_digest(&state);
}
