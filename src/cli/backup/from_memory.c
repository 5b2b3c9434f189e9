/* from_memory.c - sends FAIRLEAD BACKUP MEMORY: see from_memory.h. */
#include "cli/backup/from_memory.h"

#include "cli/backup/nodes.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A node applies a write before it acknowledges it, so the highest applied index covers all such writes. */
static bool is_better(const struct fl__view *one, const struct fl__view *other)
{
    if (fl__view_stands_by(one) != fl__view_stands_by(other))
        return fl__view_stands_by(other);
    if (fl__view_is_disputed(one) != fl__view_is_disputed(other))
        return fl__view_is_disputed(other);
    return one->applied > other->applied;
}

static unsigned choose_source(const struct fl__nodes *nodes)
{
    unsigned best = nodes->count;
    for (unsigned k = 0; k < nodes->direct_count; k++)
        if (nodes->views[k] != NULL &&
            (best == nodes->count || is_better(nodes->views[k], nodes->views[best])))
            best = k;
    return best;
}

/* The survey has found all members. This leaves the connections to the addresses in --node. */
static void keep_named(struct fl__nodes *nodes)
{
    const struct fl__survey *survey = nodes->survey;
    nodes->count = 0;
    for (unsigned k = 0; k < survey->scope.seed_count; k++) {
        if (strcmp(survey->scope.seeds[k], survey->stranger.address) == 0)
            continue;
        struct fl__ask *ask = &nodes->asks[nodes->count++];
        *ask = (struct fl__ask){.keep = true};
        memcpy(ask->address, survey->scope.seeds[k], sizeof ask->address);
    }
    nodes->direct_count = nodes->count;
    fl__nodes_look(nodes);
}

static bool say_failed(const char *why)
{
    fl__say_error(FL__CODE_NODE_REFUSED, "no backup was saved from memory: %s", why);
    fl__say_fact("do", "keep the node running, and try again");
    fl__say_fact("or", "name another node with --node");
    return false;
}

bool fl__fetch_from_memory(struct fl__nodes *nodes, struct fl__state_reader reader)
{
    fl_index highest = 0;
    for (unsigned k = 0; k < nodes->count; k++)
        if (!fl__view_is_disputed(nodes->views[k]) && nodes->views[k]->applied > highest)
            highest = nodes->views[k]->applied;
    const bool have_all_answered = nodes->count == fl__nodes_count_members(nodes);
    if (nodes->survey->scope.is_named)
        keep_named(nodes);
    const unsigned source = choose_source(nodes);
    if (source == nodes->count)
        return say_failed("no node in --node answers");
    if (fl__view_stands_by(nodes->views[source]))
        return say_failed("the node stands by, so its memory is not current");
    const struct fl__ask *ask = &nodes->asks[source];
    const struct fl__answer *answer = &ask->talk.answer;
    fl_time_us moved_at = fl__now();
    for (int64_t cursor = 0; cursor >= 0; cursor = fl__number_at(answer, 1)) {
        char word[24];
        snprintf(word, sizeof word, "%" PRId64, cursor);
        fl__nodes_ask(nodes, source, (const char *[3]){"BACKUP", "MEMORY", word});
        if (ask->problem.cause != FL__CAUSE_NONE)
            return say_failed(ask->problem.text);
        if (!fl__part_holds(answer, 0, ":$"))
            return say_failed("the node's reply is malformed");
        if (!reader.take(reader.context, fl__text_at(answer, 2), answer->parts[2].size, 0))
            return false;
        if (answer->parts[2].size > 0)
            moved_at = fl__now();
        else if (fl__now() - moved_at < nodes->asker->timeout)
            fl__pause(FL__NODES_LOOK_US);
        else
            return say_failed("the node is busy with a long command, or is short of memory");
    }
    fprintf(stderr, "  this is the memory of %s; it was not compared with other nodes\n",
            nodes->views[source]->name);
    if (fl__view_is_disputed(nodes->views[source]))
        fprintf(stderr, "warning: the %s of that node is known to differ from that of other members\n",
                nodes->views[source]->outvoted != 0 ? "data" : "log");
    else if (highest > nodes->views[source]->applied)
        fprintf(
            stderr,
            "  another node has applied more entries: to save the latest writes, name all nodes in --node\n");
    if (fl__view_has_other_log(nodes->views[source]) &&
        nodes->views[source]->last > nodes->views[source]->applied)
        fprintf(
            stderr,
            "  the file lacks the last entries of that log, which may have been acknowledged: keep its directory\n");
    if (!have_all_answered)
        fprintf(stderr, "  a node that does not answer may have later writes\n");
    return true;
}
