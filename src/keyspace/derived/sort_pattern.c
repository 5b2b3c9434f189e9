/* sort_pattern.c - reads the patterns of BY and GET, and looks up their keys: see sort_pattern.h. */
#include "keyspace/derived/sort_pattern.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "keyspace/values/collection.h"
#include "keyspace/values/element_cost.h"
#include "keyspace/values/unordered.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <string.h>

/* These numbers decide which entries are refused: see store/cost.h. */
#define SELECTOR_COST 100
#define EFFECT_MEMORY 96 /* A key miss and a tracked key in the queue of effects, besides the key. */

struct fl__sort_pattern fl__sort_pattern_read(struct fl__bytes text)
{
    struct fl__sort_pattern pattern = {.is_element = fl__bytes_is(text, "#")};
    const char *star = text.size > 0 ? memchr(text.data, '*', text.size) : NULL;
    if (star == NULL)
        return pattern;
    const char *end = text.data + text.size, *arrow = star + 1;
    while (end - arrow > 2 && !(arrow[0] == '-' && arrow[1] == '>'))
        arrow++;
    if (end - arrow > 2)
        pattern.field = (struct fl__bytes){arrow + 2, (size_t)(end - arrow - 2)};
    else
        arrow = end;
    pattern.has_star = true;
    pattern.prefix = (struct fl__bytes){text.data, (size_t)(star - text.data)};
    pattern.suffix = (struct fl__bytes){star + 1, (size_t)(arrow - star - 1)};
    return pattern;
}

/* ------------------------------------------------------------------------------------------------- rights */

static bool reads_all_keys(const struct fl__selector *selector)
{
    const char *marks =
        selector->has_all_keys ? NULL : fl__text_list_find(&selector->keys, fl__bytes_of("*"));
    return selector->has_all_keys || (marks != NULL && (*marks & FL__MAY_READ));
}

bool fl__sort_pattern_is_allowed(const struct fl__call *call, const char *option)
{
    const struct fl__store *store = call->store;
    const struct fl__user *user =
        fl__users_of(&store->users, store->asker != NULL ? store->asker : &store->reader.sender);
    if (user != NULL && user->is_free)
        return true;
    /* SORT without STORE runs as SORT_RO, but has the rights of the command that was sent. */
    struct fl__call sent = *call;
    sent.command = fl__command_look_up(store->table, call->args, 1);
    for (uint32_t k = 0; user != NULL && k < user->selector_count; k++) {
        const struct fl__user part = {.selectors = &user->selectors[k], .selector_count = 1};
        uint32_t arg;
        if (!fl__work_charge(call, SELECTOR_COST + (uint64_t)FL__COST_NEXT * part.selectors->keys.count))
            return false;
        if (!reads_all_keys(part.selectors))
            continue;
        const enum fl__denied denied = fl__user_check_counted(call, &part, &sent, &arg);
        if (denied == FL__ALLOWED || denied == FL__DENIED_LIMIT)
            return denied == FL__ALLOWED;
    }
    fl__reply_error_format(call->reply, "ERR %s option of SORT denied due to insufficient ACL permissions.",
                           option);
    return false;
}

/* --------------------------------------------------------------------------------------------------- keys */

static char *append(char *out, struct fl__bytes bytes)
{
    if (bytes.size > 0)
        memcpy(out, bytes.data, bytes.size);
    return out + bytes.size;
}

static bool find_field(struct fl__meter *meter, struct fl__bytes key, struct fl__bytes field,
                       struct fl__bytes *value)
{
    struct fl__call opening = *meter->call;
    struct fl__collection hash;
    opening.args = &key;
    opening.arg_count = 1;
    const bool is_open = fl__collection_open(&opening, 0, FL__TYPE_HASH, &hash);
    fl_assert(is_open);
    if (!fl__meter_add(meter, FL__COST_KEY + fl__cost_find(fl__collection_extent(&hash)) +
                                  fl__cost_read(field.size)))
        return false;
    if (!fl__unordered_find(&hash, field, value))
        *value = (struct fl__bytes){0};
    else if (value->size == 0)
        *value = fl__bytes_of("");
    return true;
}

bool fl__sort_pattern_find(struct fl__meter *meter, const struct fl__sort_pattern *pattern,
                           struct fl__bytes element, char *room, struct fl__bytes *value)
{
    struct fl__store *store = meter->call->store;
    const bool is_read = meter->call->command->class == FL__CLASS_READ;
    const struct fl__bytes key = {room, pattern->prefix.size + element.size + pattern->suffix.size};
    *value = pattern->is_element ? element : (struct fl__bytes){0};
    if (!pattern->has_star || key.size > FL__KEY_SIZE_MAX)
        return fl__meter_add(meter, FL__COST_NEXT);
    /* An entry queues the effects of a read until it ends. */
    if (!fl__meter_add(meter, 2 * (uint64_t)FL__COST_KEY + key.size) ||
        (is_read && store->is_applying && !fl__meter_reserve(meter, EFFECT_MEMORY + 2 * key.size)))
        return false;
    append(append(append(room, pattern->prefix), element), pattern->suffix);
    if (is_read)
        fl__effects_read(store, key);
    const struct fl__item *item = fl__store_find(store, key);
    if (item != NULL && item->type == FL__TYPE_HASH && pattern->field.size > 0)
        return find_field(meter, key, pattern->field, value);
    if (is_read)
        item = fl__store_look_up(store, key);
    if (item != NULL && item->type == FL__TYPE_STRING && pattern->field.size == 0)
        *value = fl__item_value(item);
    return true;
}
