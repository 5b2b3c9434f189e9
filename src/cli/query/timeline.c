/* timeline.c - asks all nodes for what they lived through, and makes one story of it.
 *
 * Each node keeps its latest events (FAIRLEAD EVENTS) and numbers them from 1 in each life of its process. A
 * node is asked from the number on that comes next: a gap means that it forgot some before it was asked,
 * another boot nonce that its process is another. Events of one node keep their order; nodes are merged by
 * their wall clocks, which is as right as those are.
 *
 * What a follower of the story has to know besides is told as events too, by the name of the node they are
 * about: "silent", "answers", "forgotten". */
#include "cli/query/timeline.h"

#include "base/json.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define ASKED_FOR "1024" /* All that a node keeps. */

/* ------------------------------------------------------------------------------------------------- events */

void fl__tale_release(struct fl__tale *told)
{
    free(told->text);
    free(told->json);
    free(told);
}

/* Takes over both texts; without memory the event is left out. */
static void add_told(struct fl__storyteller *teller, const char *kind, uint64_t wall_us, char *text,
                     char *json)
{
    struct fl__tale *told = calloc(1, sizeof *told);
    if (told == NULL || text == NULL || json == NULL) {
        free(told);
        free(text);
        free(json);
        return;
    }
    *told = (struct fl__tale){.wall_us = wall_us, .text = text, .json = json};
    memcpy(told->node, teller->name, sizeof told->node);
    snprintf(told->kind, sizeof told->kind, "%s", kind);
    if (teller->first == NULL)
        teller->first = told;
    else
        teller->last->next = told;
    teller->last = told;
}

/* An event of the story's own. */
static void add_own(struct fl__storyteller *teller, const char *kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void add_own(struct fl__storyteller *teller, const char *kind, const char *format, ...)
{
    va_list arguments;
    char *text = NULL;
    uint64_t now = fl__wall_us();
    va_start(arguments, format);
    int size = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (size < 0)
        return;
    cJSON *json = cJSON_CreateObject();
    fl__json_add_integer(json, "wall_us", now);
    cJSON_AddStringToObject(json, "event", kind);
    cJSON_AddStringToObject(json, "node", teller->name);
    cJSON_AddStringToObject(json, "text", text);
    add_told(teller, kind, now, text, cJSON_PrintUnformatted(json));
    cJSON_Delete(json);
}

/* ------------------------------------------------------------------------------------------------- asking */

static void take_event(struct fl__storyteller *teller, const char *line, uint64_t not_before)
{
    cJSON *json = fl__json_parse(line);
    uint64_t sequence = fl__json_integer(json, "sequence"), wall_us = fl__json_integer(json, "wall_us");
    if (sequence > teller->next && teller->next > 0)
        add_own(teller, "forgotten", "has dropped %llu events: it keeps the last " ASKED_FOR,
                (unsigned long long)(sequence - teller->next));
    if (sequence >= teller->next)
        teller->next = sequence + 1;
    if (sequence > 0 && wall_us >= not_before)
        add_told(teller, fl__json_string(json, "event"), wall_us, strdup(fl__json_string(json, "text")),
                 strdup(line));
    cJSON_Delete(json);
}

/* [boot nonce, next number, [event, ...]] */
static void take_answer(struct fl__storyteller *teller, const struct fl__answer *answer, uint64_t not_before)
{
    const char *boot = fl__text_at(answer, 1);
    bool is_same_life = strcmp(teller->boot, boot) == 0, was_silent = teller->is_silent;
    bool is_other_life = teller->boot[0] != '\0' && !is_same_life;
    teller->is_silent = false;
    snprintf(teller->boot, sizeof teller->boot, "%s", boot);
    if (is_other_life) { /* Its numbers begin anew: the next round asks for all of them. */
        teller->next = 1;
        return;
    }
    for (size_t i = 4; i < answer->part_count; i++)
        if (answer->parts[i].kind == '$')
            take_event(teller, fl__text_at(answer, i), not_before);
    if (teller->next == 0)
        teller->next = (uint64_t)fl__number_at(answer, 2);
    if (was_silent && is_same_life)
        add_own(teller, "answers", "answers again");
}

/* A connection that was kept may have broken for reasons of its own: silence counts if a new one fails. */
static void take_silence(struct fl__storyteller *teller, const struct fl__ask *ask)
{
    if (teller->was_kept || teller->is_silent)
        return;
    teller->is_silent = true;
    const bool is_relayed = ask->member[0] != '\0';
    add_own(teller, "silent", "does not answer%s%s: %s", is_relayed ? " through " : "",
            is_relayed ? ask->address : "",
            ask->problem.cause != FL__CAUSE_NONE ? ask->problem.text : "it does not report events");
}

void fl__story_begin(struct fl__story *story, const struct fl__asker *asker)
{
    for (unsigned k = 0; k < story->count; k++) {
        struct fl__storyteller *teller = &story->tellers[k];
        const char *const words[FL__ASK_WORDS] = {"FAIRLEAD",    "EVENTS", "SINCE",
                                                  teller->since, "COUNT",  ASKED_FOR};
        snprintf(teller->since, sizeof teller->since, "%llu", (unsigned long long)teller->next);
        memcpy(story->asks[k].words, words, sizeof words);
        teller->was_kept = story->asks[k].talk.is_open;
    }
    fl__ask_begin(asker, story->asks, story->count);
}

unsigned fl__story_end(struct fl__story *story, const struct fl__asker *asker)
{
    unsigned answers = 0;
    fl__ask_end(asker, story->asks, story->count);
    for (unsigned k = 0; k < story->count; k++) {
        const struct fl__ask *ask = &story->asks[k];
        if (fl__part_holds(&ask->talk.answer, 0, "$:*")) {
            take_answer(&story->tellers[k], &ask->talk.answer, story->not_before);
            answers++;
        } else {
            take_silence(&story->tellers[k], ask);
        }
    }
    return answers;
}

unsigned fl__story_ask(struct fl__story *story, const struct fl__asker *asker)
{
    fl_time_us end = fl__asker_until(asker);
    fl__story_begin(story, asker);
    for (fl_time_us now = fl__now(); now < end && fl__ask_step(story->asks, story->count, end - now);
         now = fl__now())
        continue;
    return fl__story_end(story, asker);
}

/* ---------------------------------------------------------------------------------------------- the whole */

void fl__story_add(struct fl__story *story, const struct fl__view *view)
{
    struct fl__ask *ask = &story->asks[story->count];
    struct fl__storyteller *teller = &story->tellers[story->count++];
    memcpy(teller->name, view->name, sizeof teller->name);
    fl__request_address(ask, view);
    ask->keep = true;
}

/* The last one takes its place. */
static void remove_teller(struct fl__story *story, unsigned k)
{
    for (struct fl__tale *told = story->tellers[k].first, *next; told != NULL; told = next) {
        next = told->next;
        fl__tale_release(told);
    }
    fl__ask_release(&story->asks[k], 1);
    story->count--;
    if (k < story->count) {
        story->tellers[k] = story->tellers[story->count];
        story->asks[k] = story->asks[story->count];
    }
    story->tellers[story->count] = (struct fl__storyteller){.next = 0};
    story->asks[story->count] = (struct fl__ask){.keep = false};
}

static bool is_told(const struct fl__story *story, const struct fl__view *view)
{
    for (unsigned k = 0; k < story->count; k++)
        if (strcmp(story->tellers[k].name, view->name) == 0)
            return true;
    return false;
}

void fl__story_readdress(struct fl__story *story, const struct fl__survey *survey)
{
    for (unsigned k = 0; k < story->count; k++) {
        const struct fl__view *view = fl__member_find(survey, story->tellers[k].name);
        struct fl__ask way = {.keep = true};
        if (view == NULL)
            continue;
        fl__request_address(&way, view);
        if (fl__request_has_same_way(&way, &story->asks[k]))
            continue;
        fl__ask_release(&story->asks[k], 1);
        story->asks[k] = way;
    }
}

void fl__story_follow(struct fl__story *story, const struct fl__survey *survey)
{
    for (unsigned k = story->count; k-- > 0;)
        if (fl__member_find(survey, story->tellers[k].name) == NULL)
            remove_teller(story, k);
    fl__story_readdress(story, survey);
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (!is_told(story, view) && (view->answers || view->address[0] != '\0'))
            fl__story_add(story, view);
}

uint64_t fl__story_count(const struct fl__story *story)
{
    uint64_t count = 0;
    for (unsigned k = 0; k < story->count; k++)
        for (const struct fl__tale *told = story->tellers[k].first; told != NULL; told = told->next)
            count++;
    return count;
}

struct fl__tale *fl__story_take(struct fl__story *story)
{
    struct fl__storyteller *from = NULL;
    for (unsigned k = 0; k < story->count; k++) {
        struct fl__storyteller *teller = &story->tellers[k];
        if (teller->first != NULL && (from == NULL || teller->first->wall_us < from->first->wall_us))
            from = teller;
    }
    if (from == NULL)
        return NULL;
    struct fl__tale *told = from->first;
    from->first = told->next;
    return told;
}

void fl__story_release(struct fl__story *story)
{
    while (story->count > 0)
        remove_teller(story, story->count - 1);
}

/* ------------------------------------------------------------------------------------------------ colours */

enum fl__colour fl__tale_colour(const char *kind)
{
    static const struct {
        const char *kind;
        enum fl__colour colour;
    } colours[] = {
        {"leader", FL__GREEN},     {"answers", FL__GREEN},      {"founded", FL__GREEN},
        {"precandidate", FL__DIM}, {"candidate", FL__YELLOW},   {"election-lost", FL__YELLOW},
        {"ignored", FL__DIM},      {"conflict", FL__YELLOW},    {"truncated", FL__YELLOW},
        {"repaired", FL__YELLOW},  {"catching-up", FL__YELLOW}, {"fetched", FL__YELLOW},
        {"forgotten", FL__YELLOW}, {"connected", FL__DIM},      {"disconnected", FL__DIM},
        {"unreachable", FL__DIM},  {"members", FL__DIM},        {"torn", FL__YELLOW},
        {"silent", FL__RED},       {"refused", FL__RED},        {"damaged", FL__RED},
        {"failed", FL__RED},       {"quorum-lost", FL__RED},    {"slow-disk", FL__RED},
        {"disk-full", FL__RED},    {"log-full", FL__RED},       {"contradiction", FL__RED},
        {"data-loss", FL__RED},    {"outvoted", FL__RED},       {"diverged", FL__RED},
        {"yielded", FL__RED},      {"transfer", FL__GREEN},     {"transfer-failed", FL__YELLOW},
        {"level", FL__GREEN},      {"mended", FL__GREEN},
    };
    for (size_t k = 0; k < sizeof colours / sizeof colours[0]; k++)
        if (strcmp(colours[k].kind, kind) == 0)
            return colours[k].colour;
    return FL__PLAIN;
}
