/* divergence.c - finds members whose states have diverged, and the first keys in which they differ.
 *
 * Members compare the snapshots that they took after the same entry, and say of each other what came of that.
 * A snapshot has its keys in an order that is the same on all members, and a checksum for each 256 KiB. So
 * the way to the keys is short: the checksums say which is the first part that differs, and the keys from
 * there on are read from both snapshots side by side.
 *
 * A key may begin in any part, and nothing but the keys before it says where. So a node walks through its
 * snapshot up to there (FAIRLEAD ITEMS), a stretch at each question.
 *
 * Invariant: while `is_aligned`, a key that both snapshots have stands at the same place in both. */
#include "cli/doctor/divergence.h"

#include "base/hex.h"
#include "cli/common/value.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PART_SIZE ((uint64_t)FL_SNAPSHOT_PIECE)
#define SUM_SIZE 17
#define SEARCH_US ((fl_time_us)20 * 1000000) /* For the first key, */
#define MORE_US ((fl_time_us)5 * 1000000)    /* and for others, where checksums do not help any more. */
#define KEY_SHOWN 100                        /* Bytes of a name. */

typedef unsigned long long ull;

/* ------------------------------------------------------------------------------------------------ judging */

enum relation { UNKNOWN, ALIKE, UNLIKE };

/* What two members say of each other; the one that knows the later snapshot is right. */
static enum relation relation_of(const struct fl__survey *survey, unsigned a, unsigned b, fl_index *index)
{
    const struct fl__vitals *one = &survey->views[a].vitals, *other = &survey->views[b].vitals;
    fl_index by_one = one->compared[b], by_other = other->compared[a];
    bool differ = by_one > by_other   ? one->differs >> b & 1
                  : by_one < by_other ? other->differs >> a & 1
                                      : (one->differs >> b & 1) || (other->differs >> a & 1);
    *index = by_one > by_other ? by_one : by_other;
    return *index == 0 ? UNKNOWN : differ ? UNLIKE : ALIKE;
}

/* How many others it stands so to; only what was compared after that entry, or a later one, counts. */
static unsigned count(const struct fl__survey *survey, unsigned member, enum relation relation,
                      fl_index since)
{
    unsigned found = 0;
    for (unsigned k = 0; k < survey->count; k++) {
        fl_index index;
        found += k != member && relation_of(survey, member, k, &index) == relation && index >= since;
    }
    return found;
}

/* The latest entry after which two members differed; 0: none do. */
static fl_index find_latest(const struct fl__survey *survey)
{
    fl_index latest = 0, index;
    for (unsigned a = 0; a < survey->count; a++)
        for (unsigned b = a + 1; b < survey->count; b++)
            if (relation_of(survey, a, b, &index) == UNLIKE && index > latest)
                latest = index;
    return latest;
}

void fl__divergences_judge(const struct fl__survey *survey, struct fl__divergences *out)
{
    unsigned one = survey->count, most = 0;
    fl_index latest = find_latest(survey);
    out->count = 0;
    for (unsigned k = 0; k < survey->count; k++) {
        unsigned alike = count(survey, k, ALIKE, latest);
        if (count(survey, k, UNLIKE, 0) > 0 && (one == survey->count || alike > most)) {
            one = k;
            most = alike;
        }
    }
    for (unsigned k = 0; k < survey->count && one < survey->count; k++) {
        fl_index index;
        if (k == one || relation_of(survey, one, k, &index) != UNLIKE || out->count == FL__DIVERGENCES_MAX)
            continue;
        out->list[out->count++] =
            (struct fl__divergence){.one = one,
                                    .other = k,
                                    .index = index,
                                    .alike = most,
                                    .is_judged = most > count(survey, k, ALIKE, latest)};
    }
}

/* ----------------------------------------------------------------------------------------- one of the two */

/* A member's snapshot, as far as it is read. */
struct side {
    const char *name;
    struct fl__ask ask;      /* Its answer holds the keys at hand. */
    size_t place;            /* Of the next key in it, */
    size_t left;             /* and how many there are. */
    uint64_t from;           /* Where to go on; */
    bool is_ended;           /* or there are no more. */
    char (*sums)[SUM_SIZE];  /* Of each part. */
    uint64_t sum_count, has; /* How many it has, and are here. */
    int64_t facts[6];        /* What the snapshot says of the log. */
};

struct search {
    const struct fl__asker *asker;
    struct fl__divergence *divergence;
    struct side sides[2];
    bool is_aligned;
    fl_time_us until;
};

/* A key, in the memory of an answer. */
struct item {
    const char *hash, *key, *sum;
    size_t key_size;
    int64_t revision, deadline, size;
};

static const struct {
    const char *name, *words;
    bool is_time; /* In microseconds. */
} facts[] = {{"term", "the term of that entry", false},
             {"time_us", "the log's clock", true},
             {"wall_us", "the date", true},
             {"level", "the level", false},
             {"members", "the members", false},
             {"terms", "the terms", false}};

/* False: it does not answer that, and the difference says why. */
static bool ask(struct search *search, struct side *side, const char *word, uint64_t first, uint64_t second)
{
    char index[24], one[24], other[24];
    snprintf(index, sizeof index, "%llu", (ull)search->divergence->index);
    snprintf(one, sizeof one, "%llu", (ull)first);
    snprintf(other, sizeof other, "%llu", (ull)second);
    side->ask.words[0] = "FAIRLEAD";
    side->ask.words[1] = word;
    side->ask.words[2] = index;
    side->ask.words[3] = one;
    side->ask.words[4] = strcmp(word, "ITEMS") == 0 ? other : NULL;
    side->ask.keep = true;
    fl__ask_all(search->asker, &side->ask, 1);
    memset(side->ask.words, 0, sizeof side->ask.words);
    if (side->ask.answered && side->ask.problem.cause == FL__CAUSE_NONE)
        return true;
    snprintf(search->divergence->problem, sizeof search->divergence->problem, "%s: %.500s", side->name,
             side->ask.problem.text);
    return false;
}

static bool complain(struct search *search, const struct side *side)
{
    snprintf(search->divergence->problem, sizeof search->divergence->problem,
             "%s: its reply cannot be understood", side->name);
    return false;
}

/* All checksums of its snapshot, and what that says of the log. */
static bool get_sums(struct search *search, struct side *side)
{
    const struct fl__answer *answer = &side->ask.talk.answer;
    do {
        if (!ask(search, side, "CHECKSUMS", side->has, 0))
            return false;
        if (!fl__part_holds(answer, 0, "**"))
            return complain(search, side);
        size_t total = fl__part_named(answer, 1, "checksums"), list = fl__part_after(answer, 1);
        uint64_t more = answer->parts[list].count;
        if (total == answer->part_count || fl__number_at(answer, total) < 0)
            return complain(search, side);
        side->sum_count = (uint64_t)fl__number_at(answer, total);
        if (side->has + more > side->sum_count || (more == 0 && side->has < side->sum_count))
            return complain(search, side);
        char(*grown)[SUM_SIZE] = realloc(side->sums, (size_t)(side->has + more + 1) * sizeof *grown);
        if (grown == NULL)
            return complain(search, side);
        side->sums = grown;
        for (uint64_t k = 0; k < more; k++)
            snprintf(side->sums[side->has++], SUM_SIZE, "%s", fl__text_at(answer, list + 1 + (size_t)k));
    } while (side->has < side->sum_count);
    for (size_t k = 0; k < sizeof facts / sizeof facts[0]; k++) {
        size_t place = fl__part_named(answer, 1, facts[k].name);
        side->facts[k] = place < answer->part_count ? fl__number_at(answer, place) : 0;
    }
    return true;
}

/* The time is over: there may be more than was found. */
static bool give_up(struct search *search, const struct side *side)
{
    struct fl__divergence *divergence = search->divergence;
    divergence->has_more = true;
    if (divergence->key_count == 0)
        snprintf(divergence->problem, sizeof divergence->problem,
                 "the search took too long; the differences lie after the first %llu MiB of the snapshots",
                 (ull)(side->from >> 20));
    return false;
}

/* More keys, of which those that end up to `to` are not wanted. */
static bool get_items(struct search *search, struct side *side, uint64_t to)
{
    const struct fl__answer *answer = &side->ask.talk.answer;
    while (side->left == 0 && !side->is_ended) {
        if (fl__now() > search->until)
            return give_up(search, side);
        if (!ask(search, side, "ITEMS", side->from, to))
            return false;
        if (!fl__part_holds(answer, 0, ":*"))
            return complain(search, side);
        uint64_t next = (uint64_t)fl__number_at(answer, 1);
        side->is_ended = next == 0;
        if (next != 0 && next <= side->from)
            return complain(search, side);
        side->from = next;
        for (size_t at = 3; at < answer->part_count; at = fl__part_after(answer, at))
            if (!fl__part_holds(answer, at, ":$$:::$"))
                return complain(search, side);
        side->left = (size_t)answer->parts[2].count;
        side->place = 3;
    }
    return true;
}

/* The key at hand; false: there is none. */
static bool look(const struct side *side, struct item *out)
{
    const struct fl__answer *answer = &side->ask.talk.answer;
    size_t at = side->place;
    *out = (struct item){.key = NULL};
    if (side->left == 0)
        return false;
    *out = (struct item){.hash = fl__text_at(answer, at + 2),
                         .key = fl__text_at(answer, at + 3),
                         .key_size = answer->parts[at + 3].size,
                         .revision = fl__number_at(answer, at + 4),
                         .deadline = fl__number_at(answer, at + 5),
                         .size = fl__number_at(answer, at + 6),
                         .sum = fl__text_at(answer, at + 7)};
    return true;
}

static void take(struct side *side)
{
    side->place = fl__part_after(&side->ask.talk.answer, side->place);
    side->left--;
}

/* ---------------------------------------------------------------------------------------- both of the two */

/* The order of keys in snapshots. */
static int compare(const struct item *a, const struct item *b)
{
    int order = strcmp(a->hash, b->hash);
    size_t common = a->key_size < b->key_size ? a->key_size : b->key_size;
    if (order == 0)
        order = memcmp(a->key, b->key, common);
    return order != 0 ? order : (a->key_size > b->key_size) - (a->key_size < b->key_size);
}

static bool is_same_value(const struct item *a, const struct item *b)
{
    return a->size == b->size && strcmp(a->sum, b->sum) == 0;
}

/* In quotes, on one line, and not all of a long one; "3:" before it is its database, if that is not 0. */
static void show_key(const struct item *item, char *out, size_t size)
{
    char number[16] = "";
    char digits[3] = "";
    memcpy(digits, item->hash, strnlen(item->hash, 2));
    const unsigned database = (unsigned)strtoul(digits, NULL, 16);
    if (database > 0)
        snprintf(number, sizeof number, "%u:", database);
    size_t used = (size_t)snprintf(out, size, "%s\"", number);
    for (size_t k = 0; k < item->key_size && k < KEY_SHOWN && used + 8 < size; k++)
        used += (size_t)snprintf(out + used, size - used, "%s", FL__ESCAPED(item->key[k], "\"\\"));
    snprintf(out + used, size - used, "%s", item->key_size > KEY_SHOWN ? "...\"" : "\"");
}

/* NULL: that side has no such key. */
static void add_key(struct search *search, const struct item *one, const struct item *other)
{
    struct fl__divergence *divergence = search->divergence;
    const char *name = search->sides[0].name, *other_name = search->sides[1].name;
    char key[KEY_SHOWN * 4 + 16];
    bool keeps_places = one != NULL && other != NULL && one->size == other->size &&
                        (one->deadline < 0) == (other->deadline < 0);
    if (search->is_aligned && !keeps_places)
        search->until = fl__now() + MORE_US;
    search->is_aligned &= keeps_places;
    if (divergence->key_count == FL__DIFFERENT_KEYS) {
        divergence->has_more = true;
        return;
    }
    char *out = divergence->keys[divergence->key_count++];
    const size_t size = sizeof divergence->keys[0];
    show_key(one != NULL ? one : other, key, sizeof key);
    if (one == NULL || other == NULL)
        snprintf(out, size, "%.420s: only %.64s has it", key, one != NULL ? name : other_name);
    else if (one->size != other->size)
        snprintf(out, size, "%.300s: %lld bytes on %.64s, %lld bytes on %.64s", key, (long long)one->size,
                 name, (long long)other->size, other_name);
    else if (!is_same_value(one, other))
        snprintf(out, size, "%.420s: different values of %lld bytes", key, (long long)one->size);
    else if (one->deadline != other->deadline)
        snprintf(out, size, "%.420s: the same value, but it expires at different times", key);
    else
        snprintf(out, size, "%.420s: the same value, written by entry %lld or %lld", key,
                 (long long)one->revision, (long long)other->revision);
}

/* The first part from this one on that differs; UINT64_MAX: none does. */
static uint64_t find_part(const struct search *search, uint64_t part)
{
    const struct side *one = &search->sides[0], *other = &search->sides[1];
    for (; part < one->sum_count && part < other->sum_count; part++)
        if (strcmp(one->sums[part], other->sums[part]) != 0)
            return part;
    return part < one->sum_count || part < other->sum_count ? part : UINT64_MAX;
}

/* Has keys at hand on both sides, unless there are no more; false: that failed, or nothing more differs. */
static bool refill(struct search *search)
{
    struct side *one = &search->sides[0], *other = &search->sides[1];
    uint64_t to = 0;
    bool are_together = one->left == 0 && other->left == 0 && one->from == other->from;
    if (search->is_aligned && are_together && !one->is_ended && !other->is_ended) {
        uint64_t part = find_part(search, one->from / PART_SIZE);
        if (part == UINT64_MAX)
            return false;
        to = part * PART_SIZE;
    }
    return get_items(search, one, to) && get_items(search, other, to);
}

static void find_keys(struct search *search)
{
    struct side *sides = search->sides;
    while (!search->divergence->has_more && refill(search)) {
        struct item one, other;
        bool has_one = look(&sides[0], &one), has_other = look(&sides[1], &other);
        if (!has_one && !has_other)
            return;
        int order = !has_one ? 1 : !has_other ? -1 : compare(&one, &other);
        bool is_same = order == 0 && is_same_value(&one, &other) && one.deadline == other.deadline &&
                       one.revision == other.revision;
        if (!is_same)
            add_key(search, order <= 0 ? &one : NULL, order >= 0 ? &other : NULL);
        if (order <= 0)
            take(&sides[0]);
        if (order >= 0)
            take(&sides[1]);
    }
}

/* Only the application knows the format of its state, so the checksums have to do. */
static void find_bytes(struct search *search)
{
    const uint64_t part = find_part(search, 0);
    if (part != UINT64_MAX)
        snprintf(search->divergence->problem, sizeof search->divergence->problem,
                 "the snapshots first differ in the %s from byte %llu on", FL__SIZE_TEXT(PART_SIZE),
                 (ull)part * PART_SIZE);
}

/* The states are the same, and their snapshots are not. All that these say comes from the log. */
static void say_facts(struct search *search, bool is_embedded)
{
    struct fl__divergence *divergence = search->divergence;
    char differing[400] = "";
    for (size_t k = 0; k < sizeof facts / sizeof facts[0]; k++) {
        const long long one = search->sides[0].facts[k], other = search->sides[1].facts[k];
        if (one != other && facts[k].is_time)
            fl__text_append(differing, sizeof differing, ", ", "%s (by %s)", facts[k].words,
                            FL__TIME_TEXT((fl_time_us)llabs(one - other)));
        else if (one != other)
            fl__text_append(differing, sizeof differing, ", ", "%s (%lld and %lld)", facts[k].words, one,
                            other);
    }
    divergence->is_in_log = true;
    snprintf(divergence->problem, sizeof divergence->problem, "%s the same, but their logs differ in %s",
             is_embedded ? "the states are" : "all keys are",
             differing[0] != '\0' ? differing : "their records of the members or of the terms");
}

void fl__divergence_find(const struct fl__asker *asker, const struct fl__survey *survey,
                         struct fl__divergence *divergence)
{
    const unsigned places[2] = {divergence->one, divergence->other};
    const bool is_embedded = survey->views[divergence->one].is_embedded;
    struct search *search = calloc(1, sizeof *search);
    if (search == NULL)
        return;
    *search = (struct search){.asker = asker, .divergence = divergence, .is_aligned = true};
    search->until = fl__now() + SEARCH_US;
    for (int k = 0; k < 2; k++) {
        const struct fl__view *view = &survey->views[places[k]];
        search->sides[k].name = view->name;
        fl__request_address(&search->sides[k].ask, view);
    }
    if (!survey->views[places[0]].answers || !survey->views[places[1]].answers)
        snprintf(divergence->problem, sizeof divergence->problem, "one of the two does not answer");
    else if (get_sums(search, &search->sides[0]) && get_sums(search, &search->sides[1]))
        (is_embedded ? find_bytes : find_keys)(search);
    if (divergence->problem[0] == '\0' && divergence->key_count == 0)
        say_facts(search, is_embedded);
    for (int k = 0; k < 2; k++) {
        fl__ask_release(&search->sides[k].ask, 1);
        free(search->sides[k].sums);
    }
    free(search);
}
