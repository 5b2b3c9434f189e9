/* scan.c - command bodies: SCAN, KEYS, RANDOMKEY, which look at all keys, in the order of their hashes; and
 * what HSCAN and its like do with the elements of a value.
 *
 * SCAN and its like end a step early when it has taken long. KEYS has to be complete, so only the limits of
 * work.h end it. Where every node runs these commands, the caller has freed all expired keys before. */
#include "keyspace/commands/scan.h"

#include "base/glob.h"
#include "base/random.h"
#include "keyspace/collections/score.h"
#include "keyspace/commands/commands.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/item.h"
#include "keyspace/store/store.h"
#include "keyspace/store/type.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/field_expiry.h"
#include "resp/limits.h"
#include "resp/reply.h"

#define ERROR_SYNTAX "ERR syntax error"
#define ERROR_NUMBER "ERR value is not an integer or out of range"
#define SCAN_COUNT 10 /* Without COUNT. */

/* The length of a step of SCAN is measured in steps of matching a pattern; a name that is met takes many. */
#define KEY_STEPS 64
#define SCAN_STEPS_MAX (UINT64_C(1) << 24)
#define NAME_STEPS_MAX FL__GLOB_STEPS_MAX /* For matching one name. */

/* Matches the names that one call meets. */
struct search {
    struct fl__meter meter;
    struct fl__bytes pattern;
    uint64_t steps;            /* So far. */
    uint64_t legacy_steps_max; /* For all names together, in a legacy entry; else 0. */
    bool is_too_long;
};

static struct search begin_search(const struct fl__call *call, struct fl__bytes pattern,
                                  uint64_t legacy_steps_max)
{
    return (struct search){.meter = fl__meter_begin(call),
                           .pattern = pattern,
                           .legacy_steps_max = fl__work_is_legacy(call->store) ? legacy_steps_max : 0};
}

static bool goes_on(const struct search *search)
{
    return !search->is_too_long && !search->meter.is_refused;
}

/* `cost` is that of coming to the name. */
static bool name_matches(struct search *search, struct fl__bytes name, uint64_t cost)
{
    const uint64_t all = search->legacy_steps_max;
    search->steps += KEY_STEPS;
    const uint64_t allowed = all == 0 ? NAME_STEPS_MAX : all > search->steps ? all - search->steps : 0;
    uint64_t left = allowed;
    const bool is_match = left > 0 && fl__meter_add(&search->meter, cost) &&
                          fl__glob_match_metered(&search->meter, search->pattern, name, &left);
    search->steps += allowed - left;
    search->is_too_long = left == 0;
    return is_match;
}

static bool is_live_match(struct search *search, const struct fl__item *item)
{
    return name_matches(search, fl__item_key(item), FL__COST_KEY) &&
           fl__store_is_live(search->meter.call->store, item);
}

/* False: refused, and that is the whole reply. */
static bool end_search(struct search *search, const char *legacy_error)
{
    const struct fl__call *call = search->meter.call;
    if (!fl__meter_flush(&search->meter))
        return false;
    if (!search->is_too_long && search->legacy_steps_max == 0)
        return true;
    const size_t end = call->reply != NULL ? call->reply->size : 0;
    fl__meter_abandon(&search->meter);
    if (search->legacy_steps_max == 0) {
        fl__work_refuse(
            call,
            "ERR matching this pattern takes too long: the limit is %llu steps for one name; use a "
            "shorter pattern" FL__TOO_BIG,
            (unsigned long long)NAME_STEPS_MAX);
    } else if (search->is_too_long) {
        fl__reply_error(call->reply, legacy_error);
    } else if (fl__work_charge_legacy(call, search->steps)) {
        if (call->reply != NULL)
            call->reply->size = end;
        return true;
    }
    return false;
}

/* --------------------------------------------------------------------------------------------------- SCAN */

/* The cursor is the first hash not looked at yet, so keys of equal hash come together, and what was there at
 * the start and stays is returned, whatever happens to other keys, to the table, or to the node that is
 * asked. */
struct scan_options {
    int64_t count;
    struct fl__bytes pattern;
    struct fl__bytes type;         /* The name of one; data NULL: any. */
    const char *names_only_option; /* NULL: the command has none. */
    bool has_names_only;
};

/* As strtoul() reads it for Redis: nothing is 0, a sign is allowed, and a negative cursor is behind every
 * key. */
static bool read_cursor(struct fl__bytes text, uint64_t *cursor)
{
    size_t k = text.size > 0 && (text.data[0] == '-' || text.data[0] == '+');
    bool is_valid = k == 0 || text.size > 1;
    uint64_t value = 0;
    for (; is_valid && k < text.size; k++) {
        unsigned digit = (unsigned)(unsigned char)text.data[k] - '0';
        is_valid = digit <= 9 && value <= (UINT64_MAX - digit) / 10;
        value = value * 10 + digit;
    }
    *cursor = text.size > 0 && text.data[0] == '-' ? 0 - value : value;
    return is_valid;
}

/* Of reading a cursor, which may begin with any number of zeros, and going there. */
static uint64_t cost_of_step(struct fl__bytes cursor)
{
    return 2 * (uint64_t)FL__COST_KEY + FL__COST_DIGIT * (uint64_t)cursor.size;
}

/* From args[k] on. NULL, or the complaint. */
static const char *read_options(const struct fl__call *call, uint32_t k, struct scan_options *options)
{
    const bool is_about_keys = k == 2;
    for (; k < call->arg_count; k += 2) {
        if (options->names_only_option != NULL && fl__bytes_is(call->args[k], options->names_only_option)) {
            options->has_names_only = true;
            k--;
            continue;
        }
        if (k + 1 == call->arg_count)
            return ERROR_SYNTAX;
        struct fl__bytes value = call->args[k + 1];
        if (fl__bytes_is(call->args[k], "match"))
            options->pattern = value;
        else if (is_about_keys && fl__bytes_is(call->args[k], "type"))
            options->type = value;
        else if (!fl__bytes_is(call->args[k], "count"))
            return ERROR_SYNTAX;
        else if (!fl__number_parse(value, &options->count))
            return ERROR_NUMBER;
        else if (options->count < 1)
            return ERROR_SYNTAX;
    }
    return NULL;
}

/* One call of SCAN or its like. Its results are collected apart, because the cursor comes before them. */
struct step {
    struct search search;
    struct scan_options options;
    uint64_t cursor;
    struct fl__reply found, *out; /* NULL: nobody asked here. */
    size_t count;                 /* Replies in there. */
};

static void begin_step(const struct fl__call *call, struct step *step)
{
    const struct fl__reply *reply = call->reply;
    step->search = begin_search(call, step->options.pattern, SCAN_STEPS_MAX);
    fl__reply_init(&step->found, reply != NULL ? reply->protocol : 2, reply != NULL ? reply->size_max : 0);
    step->out = reply != NULL ? &step->found : NULL;
}

/* Moves the cursor behind a hash. False: the step ends before it, because it has met COUNT names and all of
 * the last one's hash, or has taken long enough. */
static bool step_over(struct step *step, uint64_t hash)
{
    const bool is_enough = step->options.count <= 0 || step->search.steps > SCAN_STEPS_MAX / 2;
    if (!goes_on(&step->search) || (is_enough && hash >= step->cursor))
        return false;
    step->cursor = hash + 1;
    step->options.count--;
    return true;
}

static void end_step(const struct fl__call *call, struct step *step)
{
    char text[FL__NUMBER_SIZE];
    if (end_search(&step->search, FL__ERROR_STEPS)) {
        const int64_t cursor = step->cursor == FL__HASH_END ? 0 : (int64_t)step->cursor;
        fl__reply_array(call->reply, 2);
        fl__reply_bulk(call->reply, (struct fl__bytes){text, fl__number_print(cursor, text)});
        fl__reply_array(call->reply, step->count);
        fl__reply_raw(call->reply, (struct fl__bytes){step->found.data, step->found.size});
        if (step->found.failed)
            call->reply->failed = true;
    }
    fl__reply_release(&step->found);
}

void fl__scan_scan(struct fl__call *call)
{
    struct step step = {.options = {.count = SCAN_COUNT, .pattern = {"*", 1}}};
    if (!fl__work_charge(call, cost_of_step(call->args[1])))
        return;
    const char *error = read_cursor(call->args[1], &step.cursor) ? read_options(call, 2, &step.options)
                                                                 : "ERR invalid cursor";
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    begin_step(call, &step);
    const struct fl__bytes type = step.options.type;
    const struct fl__item *item = fl__store_seek(call->store, step.cursor);
    for (; item != NULL && step_over(&step, item->hash); item = fl__store_after(call->store, item)) {
        if (is_live_match(&step.search, item) &&
            (type.data == NULL || fl__bytes_is(type, fl__types[item->type].name)) &&
            fl__meter_add(&step.search.meter, 2 * fl__cost_bulk(fl__item_key(item)))) {
            fl__reply_bulk(step.out, fl__item_key(item));
            step.count++;
        }
    }
    if (item == NULL)
        step.cursor = FL__HASH_END;
    end_step(call, &step);
}

/* ------------------------------------------------------------------------------------- HSCAN and its like */

static void put_if_match(const struct fl__element_scan *scan, struct step *step,
                         const struct fl__element *element)
{
    const struct fl__call *call = step->search.meter.call;
    if (!name_matches(&step->search, element->key,
                      2 * (uint64_t)FL__COST_NEXT + fl__cost_read(element->key.size)))
        return;
    const struct fl__collection *hash = scan->expiring_hash;
    if (hash != NULL && (!fl__meter_add(&step->search.meter, fl__cost_find(fl__collection_extent(hash)) +
                                                                 fl__cost_read(element->key.size)) ||
                         fl__field_is_overdue(hash, element->key)))
        return;
    if (step->options.has_names_only) {
        if (fl__meter_add(&step->search.meter, 2 * fl__cost_bulk(element->key)))
            fl__reply_bulk(step->out, element->key);
        step->count++;
        return;
    }
    uint64_t cost = 2 * (fl__cost_bulk(element->key) + fl__cost_copy(element->value.size));
    if (call->command->categories & FL__OF_SORTED_SET)
        cost += fl__cost_print_score(fl__score_unpack(element->value));
    if (!fl__meter_add(&step->search.meter, cost))
        return;
    if (step->out != NULL)
        scan->put(step->out, element);
    step->count += scan->parts;
}

static void put_some(const struct fl__element_scan *scan, struct step *step)
{
    struct fl__spot spot;
    bool found = fl__tree_seek(scan->trees, &scan->tree, step->cursor, &spot);
    for (; found && step_over(step, fl__trees_hash(scan->trees, spot.element.key));
         found = fl__tree_next(&spot))
        put_if_match(scan, step, &spot.element);
    if (!found)
        step->cursor = FL__HASH_END;
    else /* The name that ended the step was hashed too. */
        step->search.meter.pending += fl__cost_read(spot.element.key.size);
}

static void put_all(const struct fl__element_scan *scan, struct step *step)
{
    for (uint32_t k = 0; k < fl__pack_count(scan->pack) && goes_on(&step->search); k++) {
        const struct fl__element element = fl__pack_at(scan->pack, k);
        put_if_match(scan, step, &element);
    }
}

bool fl__scan_has_option(const struct fl__bytes *args, uint32_t arg_count, const char *option)
{
    for (uint32_t k = 3; k < arg_count; k += 2) {
        if (fl__bytes_is(args[k], option))
            return true;
    }
    return false;
}

bool fl__scan_cursor(const struct fl__call *call, uint64_t *cursor)
{
    if (!fl__work_charge(call, cost_of_step(call->args[2])))
        return false;
    if (read_cursor(call->args[2], cursor))
        return true;
    fl__reply_error(call->reply, "ERR invalid cursor");
    return false;
}

void fl__scan_elements(struct fl__call *call, uint64_t cursor, const struct fl__element_scan *scan)
{
    struct step step = {.options = {.count = SCAN_COUNT, .pattern = {"*", 1}}, .cursor = FL__HASH_END};
    if (scan != NULL && fl__call_knows(call, FL__NEWER_COMMANDS_LEVEL))
        step.options.names_only_option = scan->names_only_option;
    const char *error = scan == NULL ? NULL : read_options(call, 3, &step.options);
    if (error != NULL) {
        fl__reply_error(call->reply, error);
        return;
    }
    begin_step(call, &step);
    if (scan != NULL && scan->pack != NULL) {
        put_all(scan, &step);
    } else if (scan != NULL) {
        step.cursor = cursor;
        put_some(scan, &step);
    }
    end_step(call, &step);
}

/* --------------------------------------------------------------------------------------------------- KEYS */

static bool has_wildcard(struct fl__bytes pattern)
{
    for (size_t k = 0; k < pattern.size; k++) {
        char c = pattern.data[k];
        if (c == '*' || c == '?' || c == '[' || c == '\\')
            return true;
    }
    return false;
}

/* Writes the keys that match. False: refused. */
static bool put_matches(struct fl__call *call, size_t *count)
{
    struct search search = begin_search(call, call->args[1], FL__GLOB_STEPS_MAX);
    const struct fl__item *item = fl__store_seek(call->store, 0);
    for (; item != NULL && goes_on(&search) && !fl__work_may_stop(call);
         item = fl__store_after(call->store, item)) {
        if (is_live_match(&search, item) && fl__meter_add(&search.meter, fl__cost_bulk(fl__item_key(item)))) {
            fl__reply_bulk(call->reply, fl__item_key(item));
            ++*count;
        }
    }
    return end_search(&search, "ERR KEYS would stop this node for too long; use SCAN");
}

void fl__scan_keys(struct fl__call *call)
{
    size_t count = 0, start = call->reply != NULL ? call->reply->size : 0;
    if (!fl__work_charge(call, 2 * (uint64_t)call->args[1].size))
        return;
    if (has_wildcard(call->args[1])) {
        if (!put_matches(call, &count))
            return;
    } else if (fl__store_find(call->store, call->args[1]) != NULL) {
        fl__reply_bulk(call->reply, call->args[1]);
        count = 1;
    }
    fl__reply_array_from(call->reply, start, count);
}

/* ---------------------------------------------------------------------------------------------- RANDOMKEY */

#define RANK_COUNT 16
#define TRIES_MAX 1024
#define DRAW_COST 3000 /* On average, one try in 16 to 32 meets a key. */

/* The item of a rank, counted from 0, among those at positions [start, end). NULL: they are fewer. */
static const struct fl__item *item_at(const struct fl__store *store, uint64_t start, uint64_t end,
                                      uint32_t rank)
{
    const struct fl__item *item = fl__store_seek(store, start);
    for (; rank > 0 && item != NULL && item->hash < end; rank--)
        item = fl__store_after(store, item);
    return item != NULL && item->hash < end ? item : NULL;
}

/* Each live key with the same chance. The order is cut into slices of equal width, with one key in each or a
 * little less on average; a slice and a rank in it are drawn, until there is a live key of that rank. That a
 * slice has more keys than there are ranks does not happen. */
static const struct fl__item *draw_key(struct fl__store *store, uint64_t seed)
{
    uint64_t state = fl__random_begin(seed), width = FL__HASH_END;
    while (width > 1 && FL__HASH_END / width < fl__store_held(store))
        width /= 2;
    for (uint32_t k = 0; k < TRIES_MAX; k++) {
        uint64_t drawn = fl__random(&state);
        uint64_t start = (drawn >> (64 - FL__HASH_BITS)) & ~(width - 1);
        const struct fl__item *item = item_at(store, start, start + width, drawn % RANK_COUNT);
        if (item != NULL && fl__store_is_live(store, item))
            return item;
    }
    /* Nearly all are expired and not freed yet: the first live one behind some position. */
    uint64_t start = fl__random(&state) >> (64 - FL__HASH_BITS);
    for (uint32_t round = 0; round < 2; round++, start = 0) {
        const struct fl__item *item = fl__store_seek(store, start);
        for (; item != NULL; item = fl__store_after(store, item)) {
            if (fl__store_is_live(store, item))
                return item;
            fl__work_progress(store, FL__COST_KEY);
        }
    }
    return NULL;
}

void fl__scan_randomkey(struct fl__call *call)
{
    if (!fl__work_charge(call, DRAW_COST))
        return;
    const struct fl__item *item = fl__store_held(call->store) > 0 ? draw_key(call->store, call->seed) : NULL;
    if (item == NULL)
        fl__reply_null(call->reply);
    else if (fl__charge_bulk(call, fl__item_key(item)))
        fl__reply_bulk(call->reply, fl__item_key(item));
}

struct fl__element_scan fl__scan_of(const struct fl__collection *collection, uint32_t parts,
                                    void (*put)(struct fl__reply *reply, const struct fl__element *element))
{
    return (struct fl__element_scan){
        .pack = collection->form == FL__FORM_LARGE ? NULL : collection->pack,
        .tree = collection->roots[0],
        .trees = fl__store_trees(collection->store),
        .parts = parts,
        .put = put,
        .expiring_hash = fl__field_count_overdue(collection) > 0 ? collection : NULL,
    };
}
