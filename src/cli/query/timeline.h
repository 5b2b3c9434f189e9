/* timeline.h - collects the events of all nodes (FAIRLEAD EVENTS), and merges them into one timeline, for
 * `events`, `top` and `doctor`. The events of one node keep their order. Those of different nodes are ordered
 * by their wall clocks. */
#ifndef FL_CLI_QUERY_TIMELINE_H
#define FL_CLI_QUERY_TIMELINE_H

#include <fairlead/node.h>

#include "cli/common/table.h"
#include "client/client.h"

struct fl__survey;
struct fl__view;

/* One event. */
struct fl__tale {
    struct fl__tale *next;
    uint64_t wall_us;
    char node[FL_NAME_MAX], kind[24];
    char *text, *json; /* Owned. */
};

/* One node. */
struct fl__storyteller {
    char name[FL_NAME_MAX], boot[24], since[24];
    uint64_t next; /* The number to ask from; 0: it has not answered yet. */
    bool is_silent, was_kept;
    struct fl__tale *first, *last; /* Told and not taken yet, in order. */
};

/* Begins as zeros. */
struct fl__story {
    struct fl__storyteller tellers[FL_MEMBERS_MAX];
    struct fl__ask asks[FL_MEMBERS_MAX]; /* Of each teller. */
    unsigned count;
    uint64_t not_before; /* By the wall clock: what was earlier is left out. */
};

void fl__story_add(struct fl__story *story, const struct fl__view *view);
/* The story's members are asked in the way that this survey has found. */
void fl__story_readdress(struct fl__story *story, const struct fl__survey *survey);
/* From now on these members are asked, and no others. */
void fl__story_follow(struct fl__story *story, const struct fl__survey *survey);
/* Asks all of them once; returns how many answered. */
unsigned fl__story_ask(struct fl__story *story, const struct fl__asker *asker);
/* fl__story_ask() in two steps. The caller runs fl__ask_step() on story->asks between them. */
void fl__story_begin(struct fl__story *story, const struct fl__asker *asker);
unsigned fl__story_end(struct fl__story *story, const struct fl__asker *asker);
uint64_t fl__story_count(const struct fl__story *story); /* Events to take. */
/* The earliest of them, to be released; NULL if nothing is left. */
struct fl__tale *fl__story_take(struct fl__story *story);
void fl__story_release(struct fl__story *story);

void fl__tale_release(struct fl__tale *told);
enum fl__colour fl__tale_colour(const char *kind);

#endif
