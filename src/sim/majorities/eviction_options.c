/* eviction_options.c - nodes with different options about eviction: see eviction_options.h. */
#include "sim/majorities/eviction_options.h"

#include "keyspace/store/state.h"
#include "server/state/local_values.h"
#include "server/state/server.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"

#include <stdio.h>

#define OPTIONS_CHANCE 800
#define STEP_CHANCE 50
#define SETTLE_US (25 * FL__SECOND)

/* The databases are empty in these runs, so no policy takes a key from another workload. */
static const struct fl_server_setting pairs[][2] = {
    {{"maxmemory-policy", "noeviction"}, {"maxmemory-databases", "14"}},
    {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-databases", "14"}},
    {{"maxmemory-policy", "allkeys-lru"}, {"maxmemory-databases", "15"}},
    {{"maxmemory-policy", "volatile-lru"}, {"maxmemory-databases", "15"}},
};
#define PAIR_COUNT ((uint32_t)(sizeof pairs / sizeof *pairs))

/* No pair has either of these values. */
#define SET_POLICY "allkeys-random"
#define SET_DATABASES "14,15"

static uint32_t parse(enum fl__cluster_setting setting, const char *text)
{
    return fl__cluster_settings_parse(setting, fl__bytes_of(text));
}

static uint32_t value_in(uint32_t pair, enum fl__cluster_setting setting)
{
    return parse(setting, pairs[pair][setting == FL__MAXMEMORY_POLICY ? 0 : 1].value);
}

/* ------------------------------------------------------------------------------------------- the operator */

void fl__eviction_options_fill(struct fl__eviction_options *options, const struct fl__life_node *node,
                               struct fl_server_options *server)
{
    if (options->life == NULL)
        return;
    uint32_t pair = options->preferred;
    if (fl__chance_is(&options->chance, options->stray_chance))
        pair = (uint32_t)fl__chance_below(&options->chance, PAIR_COUNT + 1);
    options->running[node->number] = pair < PAIR_COUNT ? pair : FL__NO_VOTE;
    if (pair < PAIR_COUNT) {
        server->settings = pairs[pair];
        server->setting_count = 2;
    }
}

const char *fl__eviction_options_take_step(struct fl__eviction_options *options)
{
    if (options->life == NULL)
        return NULL;
    if (options->stray_chance > 0 && fl__chance_is(&options->chance, STEP_CHANCE))
        options->preferred = (uint32_t)fl__chance_below(&options->chance, PAIR_COUNT);
    if (options->index == 0 || !fl__chance_is(&options->chance, STEP_CHANCE))
        return NULL;
    options->has_sent_config_set = true;
    return "CONFIG SET maxmemory-policy " SET_POLICY " maxmemory-databases " SET_DATABASES;
}

void fl__eviction_options_draw(struct fl__eviction_options *options, struct fl_sim_life *life)
{
    struct fl__chance chance = fl__chance_begin(life->plan.seed, FL__STREAM_EVICTION_OPTIONS);
    if (!fl__chance_is(&chance, OPTIONS_CHANCE))
        return;
    *options = (struct fl__eviction_options){.life = life, .chance = chance};
    options->stray_chance = fl__chance_is(&options->chance, 200) ? 0 : 400;
    for (uint32_t k = 0; k <= life->disaster.generation; k++) /* A new cluster prefers a pair of its own. */
        options->preferred = (uint32_t)fl__chance_below(&options->chance, PAIR_COUNT);
}

/* -------------------------------------------------------------------------------------------- the checker */

static uint32_t number_of(const void *context, const struct fl__local_values *values)
{
    (void)context;
    for (uint32_t k = 0; values->has_policy && values->has_databases && k < PAIR_COUNT; k++) {
        if (values->policy == value_in(k, FL__MAXMEMORY_POLICY) &&
            values->spared == value_in(k, FL__MAXMEMORY_DATABASES))
            return k;
    }
    return FL__NO_VOTE;
}

/* The pair that the cluster has taken last, or FL__NO_VOTE. */
static uint32_t find_taken(const struct fl__cluster_values *values)
{
    for (uint32_t k = 0; k < PAIR_COUNT; k++) {
        if (fl__cluster_settings_knows_option(values, FL__MAXMEMORY_POLICY,
                                              value_in(k, FL__MAXMEMORY_POLICY)) &&
            fl__cluster_settings_knows_option(values, FL__MAXMEMORY_DATABASES,
                                              value_in(k, FL__MAXMEMORY_DATABASES)))
            return k;
    }
    return FL__NO_VOTE;
}

static void fail(const struct fl__eviction_options *options, enum fl__rule rule, const char *what,
                 const char *detail)
{
    char text[200];
    (void)snprintf(text, sizeof text, "%s: %s: %s", fl__rule_name(rule), what, detail);
    fl__life_fail(options->life, rule, text);
}

/* One setting, before and after the entries that the checker has not seen yet. */
struct change {
    enum fl__cluster_setting setting;
    uint32_t before, after;
    uint32_t set_value; /* Of the admin's CONFIG SET. */
    bool has_new_option;
};

static void judge_setting(const struct fl__eviction_options *options, struct change change, uint32_t taken)
{
    const char *name = fl__cluster_settings_name(change.setting);
    if (options->has_sent_config_set && change.after == change.set_value)
        return;
    if (!change.has_new_option && change.after != change.before)
        fail(options, FL__RULE_L43, "a setting changes, although the majority's option is the same", name);
    else if (change.has_new_option && change.after != value_in(taken, change.setting))
        fail(options, FL__RULE_L43, "the majority's new option has no effect", name);
}

static void judge_values(const struct fl__eviction_options *options, const struct fl__cluster_values *now)
{
    const struct fl__cluster_values *before = &options->seen;
    const uint32_t taken = find_taken(now);
    const bool has_new_policy = now->policy_option != before->policy_option;
    const bool has_new_databases = now->spared_option != before->spared_option;
    /* CONFIG SET leaves a note in place of an option that was never given. */
    const bool has_new_pair = has_new_policy || (has_new_databases && taken != FL__NO_VOTE);
    fl__count_rule(options->life->result, FL__RULE_L43);
    if (has_new_pair && (taken == FL__NO_VOTE || !(options->had_majority >> taken & 1))) {
        fail(options, FL__RULE_L43, "the cluster takes options that no majority of the voters has had",
             fl__policy_name(now->policy));
        return;
    }
    if (has_new_pair && find_taken(before) != FL__NO_VOTE)
        fl__mark(options->life->result, FL__MARK_OPTIONS_REPLACED);
    judge_setting(options,
                  (struct change){FL__MAXMEMORY_POLICY, before->policy, now->policy,
                                  parse(FL__MAXMEMORY_POLICY, SET_POLICY), has_new_policy},
                  taken);
    judge_setting(options,
                  (struct change){FL__MAXMEMORY_DATABASES, before->spared, now->spared,
                                  parse(FL__MAXMEMORY_DATABASES, SET_DATABASES),
                                  has_new_pair && has_new_databases},
                  taken);
}

void fl__eviction_options_look(struct fl__eviction_options *options)
{
    if (options->life == NULL)
        return;
    const struct fl_sim_life *life = options->life;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        fl__votes_hear(&life->nodes[n], number_of, NULL, &options->heard[n]);
        options->had_majority |= options->heard[n].majority;
    }
    const bool is_inherited = options->index == 0 && life->disaster.generation > 0;
    const struct fl__life_node *newest = fl__votes_find_newer_state(life, &options->index);
    if (newest == NULL)
        return;
    const struct fl__store *store = newest->server->task.store;
    if (!is_inherited)
        judge_values(options, &store->cluster);
    options->seen = store->cluster;
}

bool fl__eviction_options_are_settled(struct fl__eviction_options *options)
{
    if (options->life == NULL)
        return true;
    struct fl_sim_life *life = options->life;
    uint32_t pair;
    (void)fl__votes_find_proposer(life, options->running, &pair);
    const bool is_settled = pair == FL__NO_VOTE || pair == find_taken(&options->seen);
    if (pair != FL__NO_VOTE)
        fl__count_rule(life->result, FL__RULE_L44);
    if (is_settled)
        options->unsettled_since = 0;
    else if (options->unsettled_since == 0)
        options->unsettled_since = fl__life_now(life);
    else if (fl__life_now(life) - options->unsettled_since > SETTLE_US)
        fail(options, FL__RULE_L44, "the cluster does not take the options of a majority of the voters",
             pairs[pair][0].value);
    return is_settled;
}
