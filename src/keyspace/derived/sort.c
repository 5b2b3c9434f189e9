/* sort.c - command body: SORT and SORT_RO.
 *
 * ALPHA compares bytes, because a locale differs between nodes. Elements with equal numbers are in the
 * order of their bytes; those with equal texts under BY keep the order of their collection, which all
 * nodes share. */
#include "keyspace/collections/score.h"
#include "keyspace/derived/derived_commands.h"
#include "keyspace/derived/merge_sort.h"
#include "keyspace/derived/sort_pattern.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/read_form.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/ranked.h"
#include "resp/reply.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_SIZE_MAX 1100 /* A longer text is no number, as for scores. */
#define ELEMENT_MEMORY (FL__SORT_ITEM_MEMORY + 16)

/* All functions that return bool: false means that the call got an error reply, or has broken the store. */
struct sorting {
    struct fl__call *call;
    struct fl__meter meter;
    /* The options. */
    bool is_descending, is_alpha, keeps_order, has_by, may_use_patterns;
    int64_t offset, limit; /* A limit below 0: all. */
    struct fl__sort_pattern by, *gets;
    uint32_t get_count;
    uint32_t destination; /* The argument that names the key for the result; 0: the result is the reply. */
    /* The work. */
    char *key_room;
    struct fl__bytes *elements;
    struct fl__sort_item *items; /* Each has the index of its element. */
    size_t first, end;           /* The items of the result. */
    uint64_t reserved;           /* Bytes. */
};

static bool fail(struct sorting *sorting)
{
    fl__call_fail(sorting->call);
    return false;
}

/* ------------------------------------------------------------------------------------------------ options */

static bool allow_patterns(struct sorting *sorting, const char *option)
{
    if (sorting->may_use_patterns)
        return true;
    if (!fl__sort_pattern_is_allowed(sorting->call, option))
        return false;
    sorting->may_use_patterns = true;
    sorting->call->store->used_pattern = true;
    sorting->key_room = malloc(FL__KEY_SIZE_MAX);
    sorting->gets = malloc(sorting->call->arg_count / 2 * sizeof *sorting->gets);
    return (sorting->key_room != NULL && sorting->gets != NULL) || fail(sorting);
}

static bool read_by(struct sorting *sorting, struct fl__bytes text)
{
    sorting->by = fl__sort_pattern_read(text);
    sorting->has_by = true;
    sorting->keeps_order |= !sorting->by.has_star;
    return !sorting->by.has_star || allow_patterns(sorting, "BY");
}

static bool read_get(struct sorting *sorting, struct fl__bytes text)
{
    if (!allow_patterns(sorting, "GET"))
        return false;
    sorting->gets[sorting->get_count++] = fl__sort_pattern_read(text);
    return true;
}

/* Moves *k to the option's last value. */
static bool read_option(struct sorting *sorting, uint32_t *k)
{
    const struct fl__call *call = sorting->call;
    const struct fl__bytes word = call->args[*k];
    const uint32_t left = call->arg_count - *k - 1;
    if (fl__bytes_is(word, "asc") || fl__bytes_is(word, "desc")) {
        sorting->is_descending = fl__bytes_is(word, "desc");
    } else if (fl__bytes_is(word, "alpha")) {
        sorting->is_alpha = true;
    } else if (left >= 2 && fl__bytes_is(word, "limit")) {
        *k += 2;
        return fl__call_integer(call, *k - 1, &sorting->offset) &&
               fl__call_integer(call, *k, &sorting->limit);
    } else if (left >= 1 && call->command->class == FL__CLASS_WRITE && fl__bytes_is(word, "store")) {
        sorting->destination = ++*k;
    } else if (left >= 1 && fl__bytes_is(word, "by")) {
        return read_by(sorting, call->args[++*k]);
    } else if (left >= 1 && fl__bytes_is(word, "get")) {
        return read_get(sorting, call->args[++*k]);
    } else {
        fl__reply_error(call->reply, FL__ERROR_SYNTAX);
        return false;
    }
    return true;
}

/* ------------------------------------------------------------------------------------------------ sorting */

/* Lists, sets and sorted sets can be sorted. Any other key gets the error of a list. */
static bool open_source(struct sorting *sorting, struct fl__collection *source)
{
    const struct fl__call *call = sorting->call;
    const struct fl__item *item = fl__store_find(call->store, call->args[1]);
    const bool is_set = item != NULL && (item->type == FL__TYPE_SET || item->type == FL__TYPE_SORTED_SET);
    if (item == NULL && call->command->class == FL__CLASS_WRITE)
        fl__store_notify(call->store, FL__EVENT_MISS, "keymiss", call->args[1]);
    if (!fl__collection_open(call, 1, is_set ? item->type : FL__TYPE_LIST, source))
        return false;
    /* Redis sorts a set even with BY nosort if the result is stored, or goes to a script. */
    if (sorting->keeps_order && source->type == FL__TYPE_SET &&
        (sorting->destination != 0 || call->store->is_scripted)) {
        sorting->keeps_order = sorting->has_by = false;
        sorting->is_alpha = true;
    }
    return true;
}

static void apply_limit(struct sorting *sorting, size_t count)
{
    sorting->first = sorting->offset < 0 ? 0 : fl__smaller_size((size_t)sorting->offset, count);
    sorting->end = sorting->limit < 0
                       ? count
                       : sorting->first + fl__smaller_size((size_t)sorting->limit, count - sorting->first);
}

/* Takes `count` elements, from that rank on. */
static bool load_elements(struct sorting *sorting, const struct fl__collection *source, uint64_t rank,
                          size_t count, bool is_back)
{
    struct fl__collection_spot spot;
    if (count == 0)
        return true;
    if (!fl__meter_reserve(&sorting->meter, count * ELEMENT_MEMORY))
        return false;
    sorting->reserved = count * ELEMENT_MEMORY;
    sorting->elements = calloc(count, sizeof *sorting->elements);
    sorting->items = calloc(count, sizeof *sorting->items);
    if (sorting->elements == NULL || sorting->items == NULL)
        return fail(sorting);
    bool found = fl__collection_at(source, rank, &spot);
    for (uint32_t k = 0; k < count && found; k++, found = fl__collection_step(&spot, is_back)) {
        if (!fl__meter_add(&sorting->meter, 2 * (uint64_t)FL__COST_NEXT))
            return false;
        sorting->elements[k] = spot.element.key.size > 0 ? spot.element.key : fl__bytes_of("");
        sorting->items[k].index = k;
    }
    return true;
}

/* As strtod() reads it, up to a zero byte: blanks may come first, and an empty text is 0. */
static bool parse_number(struct fl__bytes text, double *number)
{
    char copy[NUMBER_SIZE_MAX + 1], *end;
    int64_t whole;
    if (fl__number_parse(text, &whole)) {
        *number = (double)whole;
        return true;
    }
    if (text.size > NUMBER_SIZE_MAX)
        return false;
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    errno = 0;
    *number = strtod(copy, &end);
    /* Processors differ in whether the smallest normal number counts as an underflow. */
    const bool is_out = errno == ERANGE && !isnormal(*number);
    return *end == '\0' && !is_out && !isnan(*number);
}

/* A missing value is first. Other texts get their first bytes, so that most comparisons read no others. */
static uint64_t rank_of_text(struct fl__bytes text)
{
    uint64_t rank = 1;
    if (text.data == NULL)
        return 0;
    for (size_t k = 0; k < 7; k++)
        rank = rank << 8 | (k < text.size ? (uint8_t)text.data[k] : 0);
    return rank;
}

static bool rank_item(struct sorting *sorting, struct fl__sort_item *item)
{
    const struct fl__bytes element = sorting->elements[item->index];
    struct fl__bytes weight = element;
    double number = 0;
    if (sorting->has_by &&
        !fl__sort_pattern_find(&sorting->meter, &sorting->by, element, sorting->key_room, &weight))
        return false;
    if (!fl__meter_add(&sorting->meter, sorting->is_alpha ? FL__COST_NEXT : fl__cost_parse_score(weight)))
        return false;
    if (sorting->is_alpha) {
        *item = (struct fl__sort_item){rank_of_text(weight), weight.data, (uint32_t)weight.size, item->index};
        return true;
    }
    if (weight.data != NULL && !parse_number(weight, &number)) {
        if (fl__meter_flush(&sorting->meter))
            fl__reply_error(sorting->call->reply, "ERR One or more scores can't be converted into double");
        return false;
    }
    *item = (struct fl__sort_item){fl__score_rank(number), element.data, (uint32_t)element.size, item->index};
    return true;
}

/* Without sorting, only the elements within LIMIT are read. A set has no order that DESC could reverse. */
static bool take_in_order(struct sorting *sorting, const struct fl__collection *source)
{
    const bool is_back = sorting->is_descending && source->type != FL__TYPE_SET;
    const uint64_t rank = is_back ? fl__collection_count(source) - 1 - sorting->first : sorting->first;
    sorting->end -= sorting->first;
    sorting->first = 0;
    return fl__meter_add(&sorting->meter, fl__cost_rank(fl__collection_extent(source))) &&
           load_elements(sorting, source, rank, sorting->end, is_back);
}

static bool put_in_order(struct sorting *sorting)
{
    struct fl__collection source;
    if (!open_source(sorting, &source))
        return false;
    const size_t count = fl__collection_count(&source);
    apply_limit(sorting, count);
    if (sorting->keeps_order)
        return take_in_order(sorting, &source);
    if (!load_elements(sorting, &source, 0, count, false))
        return false;
    for (size_t k = 0; k < count; k++)
        if (!rank_item(sorting, &sorting->items[k]))
            return false;
    return fl__meter_flush(&sorting->meter) &&
           fl__merge_sort(sorting->call, sorting->items, count, sorting->is_descending);
}

/* ------------------------------------------------------------------------------------------------ results */

static uint64_t count_values(const struct sorting *sorting)
{
    return (uint64_t)(sorting->end - sorting->first) * (sorting->get_count > 0 ? sorting->get_count : 1);
}

/* Value k of the result; value->data is NULL if GET finds none. */
static bool find_value(struct sorting *sorting, uint64_t k, struct fl__bytes *value)
{
    const uint32_t get_count = sorting->get_count;
    *value = sorting->elements[sorting->items[sorting->first + (get_count > 0 ? k / get_count : k)].index];
    return get_count == 0 || fl__sort_pattern_find(&sorting->meter, &sorting->gets[k % get_count], *value,
                                                   sorting->key_room, value);
}

static void reply_values(struct sorting *sorting)
{
    struct fl__reply *reply = sorting->call->reply;
    const uint64_t count = count_values(sorting);
    struct fl__bytes value;
    fl__reply_array(reply, count);
    for (uint64_t k = 0; k < count && !fl__work_may_stop(sorting->call); k++) {
        if (!find_value(sorting, k, &value) || !fl__meter_add(&sorting->meter, fl__cost_bulk(value)))
            return;
        if (value.data != NULL)
            fl__reply_bulk(reply, value);
        else
            fl__reply_null(reply);
    }
    (void)fl__meter_flush(&sorting->meter);
}

/* GET can repeat a large value any number of times. So the list must be known to be within the limit of new
 * data before it is built. False: refused. */
static bool measure_list(struct sorting *sorting)
{
    const uint64_t count = count_values(sorting);
    uint64_t reserved = 0;
    for (uint64_t k = 0; k < count; k++) {
        struct fl__element element = {0};
        if (!find_value(sorting, k, &element.key))
            return false;
        const uint64_t memory = fl__element_memory(FL__TYPE_LIST, &element);
        if (!fl__meter_reserve(&sorting->meter, memory))
            return false;
        reserved += memory;
    }
    fl__work_unreserve(sorting->call, reserved);
    return true;
}

static bool build_list(struct sorting *sorting, struct fl__collection *list)
{
    const uint64_t count = count_values(sorting);
    if (sorting->get_count > 0 && fl__call_knows(sorting->call, FL__MEASURE_FIRST_LEVEL) &&
        !measure_list(sorting))
        return false;
    for (uint64_t k = 0; k < count; k++) {
        struct fl__element element = {0};
        if (!find_value(sorting, k, &element.key) ||
            !fl__meter_add(&sorting->meter, fl__cost_build(fl__collection_extent(list), &element)) ||
            !fl__meter_reserve(&sorting->meter, fl__element_memory(FL__TYPE_LIST, &element)))
            return false;
        if (fl__ranked_insert(list, k, &element) != FL_OK)
            return fail(sorting);
    }
    return fl__meter_add(&sorting->meter, FL__COST_KEY) && fl__meter_flush(&sorting->meter);
}

static void store_values(struct sorting *sorting)
{
    struct fl__store *store = sorting->call->store;
    const struct fl__bytes key = sorting->call->args[sorting->destination];
    struct fl__collection list = fl__collection_create(store, FL__TYPE_LIST);
    if (!build_list(sorting, &list)) {
        fl__collection_release(&list);
        return;
    }
    if (count_values(sorting) > 0) {
        fl__collection_store(&list, key, FL__NO_DEADLINE);
        fl__store_notify(store, FL__EVENT_LIST, "sortstore", key);
    } else if (fl__store_remove(store, key)) {
        fl__store_notify(store, FL__EVENT_GENERIC, "del", key);
    }
    fl__reply_integer(sorting->call->reply, (int64_t)count_values(sorting));
}

/* SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC | DESC] [ALPHA] [STORE destination] */
void fl__sort_sort(struct fl__call *call)
{
    struct sorting sorting = {.call = call, .meter = fl__meter_begin(call), .limit = -1};
    /* A read whose client has gone has no user any more. */
    bool is_good = call->reply != NULL || fl__work_is_replicated(call);
    for (uint32_t k = 2; k < call->arg_count && is_good; k++)
        is_good = read_option(&sorting, &k);
    if (is_good && put_in_order(&sorting))
        (sorting.destination != 0 ? store_values : reply_values)(&sorting);
    fl__work_unreserve(call, sorting.reserved);
    free(sorting.gets);
    free(sorting.key_room);
    free(sorting.elements);
    free(sorting.items);
}

/* GET can make the result much larger than the source, so the size is not known in advance. */
uint64_t fl__sort_stretch(const struct fl__call *call)
{
    return fl__command_only_reads(call->command, call->args, call->arg_count) ? 0 : FL__MEMORY_LIMIT;
}
