/* replica_prices.c - see replica_prices.h. */
#include "sim/machines/replica_prices.h"

#include "base/array.h"
#include "sim/machines/replica_history.h"

#include <stdio.h>
#include <string.h>

static uint32_t add_node(struct fl__replica_prices *prices, struct fl__price node)
{
    if (!FL__ARRAY_RESERVE(prices->nodes, prices->capacity, prices->count + 1, 256))
        fl_panic(__FILE__, __LINE__, "out of memory");
    prices->nodes[prices->count] = node;
    return (uint32_t)prices->count++;
}

void fl__prices_init(struct fl__replica_prices *prices, uint32_t chance)
{
    prices->chance = chance;
    prices->told = add_node(prices, (struct fl__price){0});
}

void fl__prices_apply(struct fl__replica_state *state)
{
    struct fl__replica_prices *prices = &state->history->prices;
    if (!state->build)
        return;
    const bool has_price =
        fl__mix64(state->history->life->plan.seed + state->position) % 1000 < prices->chance;
    const struct fl__price next = {.position = state->position + 1,
                                   .logic = has_price ? state->build->logic : 0,
                                   .parent = state->prices};
    const uint32_t known = prices->nodes[next.parent].children[next.logic];
    state->prices = known ? known : add_node(prices, next);
    prices->nodes[next.parent].children[next.logic] = state->prices;
}

uint32_t fl__prices_rewind(const struct fl__replica_prices *prices, uint32_t node, uint64_t position)
{
    while (prices->nodes[node].position > position)
        node = prices->nodes[node].parent;
    return node;
}

void fl__prices_tell(const struct fl__replica_state *state, uint32_t seen)
{
    struct fl__replica_prices *prices = &state->history->prices;
    const struct fl__price *nodes = prices->nodes;
    const struct fl__price *old = &nodes[fl__prices_rewind(prices, prices->told, nodes[seen].position)];
    const struct fl__price *now = &nodes[fl__prices_rewind(prices, seen, old->position)];
    struct fl_sim_result *result = state->history->life->result;
    if (state->build->logic != state->history->releases.builds[0].logic)
        fl__count_rule(result, FL__RULE_REWRITE);
    for (; old != now; old = &nodes[old->parent], now = &nodes[now->parent]) {
        const struct fl__replica_position *write = &state->history->positions[old->position];
        char text[120];
        if (old->logic == now->logic || fl__exempt_if(result, FL__EXEMPT_ACCEPTED, write->is_accepted))
            continue;
        const bool is_unnoticed = write->index < prices->unnoticed_until[old->logic] ||
                                  write->index < prices->unnoticed_until[now->logic];
        if (fl__exempt_if(result, FL__EXEMPT_BLIND_TRIAL, is_unnoticed))
            continue;
        (void)snprintf(text, sizeof text,
                       "a caller sees the price %u for entry %llu, and an earlier one saw %u", now->logic,
                       (unsigned long long)write->index, old->logic);
        fl__replica_state_fail(state, FL__RULE_REWRITE, text);
    }
    if (nodes[seen].position >= nodes[prices->told].position)
        prices->told = seen;
}

fl_index fl__prices_find_other(const struct fl__replica_state *state, const char *path, uint32_t logic)
{
    const struct fl__price *nodes = state->history->prices.nodes, *saved = nodes;
    size_t size;
    const uint8_t *bytes = fl__disk_bytes(state->member->disk, path, &size);
    for (size_t at = 0; bytes && saved == nodes && at + sizeof FL__PRICES_TAG + 4 <= size; at++)
        if (memcmp(bytes + at, FL__PRICES_TAG, sizeof FL__PRICES_TAG) == 0)
            saved = &nodes[fl__load32(bytes + at + sizeof FL__PRICES_TAG)];
    while (saved != nodes && (saved->logic == 0 || saved->logic == logic))
        saved = &nodes[saved->parent];
    return state->history->positions[saved->position].index;
}
