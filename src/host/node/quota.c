/* quota.c - see quota.h. */
#include "host/node/quota.h"

#include "host/net/channel.h"
#include "host/node/host.h"

#include <stdlib.h>
#include <string.h>

#define CACHE_PART 8 /* A quota is this fraction of the cache's limit. */
#define QUOTA_MIN ((uint64_t)2 << 20)
#define OVERDUE_TIMEOUTS 2

struct fl__quota {
    struct fl__link in_budget, waiting, held;
    char name[FL_NAME_MAX]; /* Of the process; empty for applying. */
    uint64_t size, size_max;
    bool has_shrunk; /* A waiting claim may fit now. */
};

static struct fl__quota *quota_of(struct fl__link *link)
{
    return fl__container(link, struct fl__quota, in_budget);
}

static struct fl__quota_claim *claim_of(struct fl__link *link)
{
    return fl__container(link, struct fl__quota_claim, in_quota);
}

static struct fl__quota *find_or_add(struct fl__budget *budget, const char *name)
{
    for (struct fl__link *link = budget->quotas.next; link != &budget->quotas; link = link->next)
        if (strcmp(quota_of(link)->name, name) == 0)
            return quota_of(link);
    struct fl__quota *quota = calloc(1, sizeof *quota);
    if (!quota)
        return NULL;
    memcpy(quota->name, name, strlen(name) + 1);
    quota->size_max =
        budget->cache_size_max / CACHE_PART > QUOTA_MIN ? budget->cache_size_max / CACHE_PART : QUOTA_MIN;
    fl__link_init(&quota->waiting);
    fl__link_init(&quota->held);
    fl__link_init(&quota->in_budget);
    fl__link_append(&budget->quotas, &quota->in_budget);
    return quota;
}

struct fl__quota_claim *fl__claim_next(struct fl_node *node, const struct fl__slot *slot,
                                       const struct fl__quota_claim *after)
{
    struct fl__link *list = &node->share.claims;
    for (struct fl__link *link = after ? after->in_node.next : list->next; link != list; link = link->next)
        if (fl__container(link, struct fl__quota_claim, in_node)->slot == slot)
            return fl__container(link, struct fl__quota_claim, in_node);
    return NULL;
}

static bool fits(const struct fl__quota_claim *claim)
{
    uint64_t held = 0;
    const struct fl__quota_claim *older = NULL;
    while ((older = fl__claim_next(claim->node, claim->slot, older)) && older != claim) {
        if (older->state == FL__CLAIM_OVERDUE)
            return false;
        held += older->size;
    }
    return claim->quota->size + held < claim->quota->size_max;
}

/* Takes the claim out of its quota's count. */
static void discount(struct fl__quota_claim *claim)
{
    claim->quota->size -= claim->state == FL__CLAIM_GRANTED ? claim->size : 0;
    claim->quota->has_shrunk |=
        claim->state != FL__CLAIM_WAITING && !fl__link_is_alone(&claim->quota->waiting);
}

void fl__claim_resize(struct fl__quota_claim *claim, uint64_t size)
{
    discount(claim);
    fl__link_remove(&claim->in_quota);
    fl__link_append(&claim->quota->held, &claim->in_quota);
    claim->state = FL__CLAIM_GRANTED;
    claim->granted_at = claim->node->now;
    claim->size = size;
    claim->quota->size += size;
}

bool fl__claim_begin(struct fl__quota_claim *claim)
{
    claim->quota = find_or_add(claim->node->share.budget, claim->slot ? claim->slot->member.name : "");
    if (!claim->quota) {
        free(claim);
        return false;
    }
    claim->state = FL__CLAIM_WAITING;
    fl__link_init(&claim->in_node);
    fl__link_init(&claim->in_quota);
    fl__link_append(&claim->node->share.claims, &claim->in_node);
    fl__link_append(&claim->quota->waiting, &claim->in_quota);
    if (!claim->quota->has_shrunk && fits(claim))
        fl__claim_resize(claim, claim->size);
    return true;
}

void fl__claim_end(struct fl__quota_claim *claim)
{
    if (!claim)
        return;
    discount(claim);
    fl__link_remove(&claim->in_quota);
    fl__link_remove(&claim->in_node);
    free(claim);
}

void fl__claim_end_all(struct fl_node *node)
{
    while (!fl__link_is_alone(&node->share.claims))
        fl__claim_end(
            fl__container(fl__link_take_first(&node->share.claims), struct fl__quota_claim, in_node));
}

static void grant(struct fl__quota *quota)
{
    struct fl__link *link = quota->waiting.next;
    while (link != &quota->waiting && quota->size < quota->size_max) {
        struct fl__quota_claim *claim = claim_of(link);
        link = link->next;
        if (!fits(claim) || claim->node->is_closing || claim->node->is_failed)
            continue;
        fl__node_now(claim->node);
        fl__node_wake(claim->node);
        fl__claim_resize(claim, claim->size);
        claim->on_granted(claim);
    }
    quota->has_shrunk = false;
}

void fl__quotas_grant(struct fl__budget *budget)
{
    for (struct fl__link *link = budget->quotas.next; link != &budget->quotas;) {
        struct fl__quota *quota = quota_of(link);
        link = link->next;
        if (quota->has_shrunk)
            grant(quota);
        if (fl__link_is_alone(&quota->waiting) && fl__link_is_alone(&quota->held)) {
            fl__link_remove(&quota->in_budget);
            free(quota);
        }
    }
}

/* Entries that still wait for a slow link are not stuck. */
static bool is_stuck(const struct fl__quota_claim *claim)
{
    struct fl_node *node = claim->node;
    const struct fl__channel *channel = claim->slot ? claim->slot->channel : NULL;
    const fl_time_us patience_us =
        fl__sync_time_stretch(node, OVERDUE_TIMEOUTS * node->options.election_timeout_us);
    return claim->state == FL__CLAIM_GRANTED && !(channel && fl__channel_is_busy(channel)) &&
           fl__node_now(node) >= claim->granted_at + patience_us;
}

/* Only one in each tick, so that memory grows slowly if the whole process is stuck. */
static void mark_overdue(struct fl__quota *quota)
{
    for (struct fl__link *link = quota->held.next; link != &quota->held; link = link->next) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): fl__claim_end() takes a claim out of its list. */
        if (is_stuck(claim_of(link))) {
            discount(claim_of(link));
            claim_of(link)->state = FL__CLAIM_OVERDUE;
            return;
        }
    }
}

static void tick_claims(struct fl__link *list)
{
    for (struct fl__link *link = list->next; link != list;) {
        struct fl__quota_claim *claim = claim_of(link);
        link = link->next;
        if (claim->node->is_closing || claim->node->is_failed)
            fl__claim_end(claim);
        else if (claim->on_tick)
            claim->on_tick(claim);
    }
}

void fl__quotas_tick(struct fl__budget *budget)
{
    for (struct fl__link *link = budget->quotas.next; link != &budget->quotas; link = link->next) {
        tick_claims(&quota_of(link)->held);
        tick_claims(&quota_of(link)->waiting);
        mark_overdue(quota_of(link));
    }
}

uint64_t fl__quotas_size(const struct fl__budget *budget)
{
    uint64_t size = 0;
    for (struct fl__link *link = budget->quotas.next; link != &budget->quotas; link = link->next)
        size += quota_of(link)->size;
    return size;
}
