/* entries.c - a stretch of one node's log, as FAIRLEAD LOG tells it.
 *
 * The node answers with an array of [index, term, kind, committed, durable, text, wall_us], at most a
 * thousand at once; a stretch is asked for piece by piece until it is whole or the node has no more. Older
 * nodes send no wall_us. admin/commands/inspect.c describes the reply to a search. */
#include "cli/query/entries.h"

#include <fairlead/node.h>

#include "base/array.h"
#include "base/describe.h"
#include "base/search.h"
#include "cli/common/table.h"
#include "cli/query/request.h"
#include "keyspace/entry/payload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Appends the entry, with a copy of `text`. False: no memory. */
static bool append(struct fl__entries *entries, struct fl__told_entry entry, const char *text)
{
    if (!FL__ARRAY_RESERVE(entries->list, entries->capacity, entries->count + 1, 32))
        return false;
    entry.text = strdup(text);
    if (entry.text == NULL)
        return false;
    entries->list[entries->count++] = entry;
    return true;
}

/* -------------------------------------------------------------------------------------------- from a node */

/* Appends the element in that place of an answer. */
static bool take_element(struct fl__entries *entries, const struct fl__answer *answer, size_t place)
{
    if (!fl__part_holds(answer, place, "::$::$:"))
        return false;
    struct fl__told_entry entry = {
        .index = (fl_index)fl__number_at(answer, place + 1),
        .term = (fl_term)fl__number_at(answer, place + 2),
        .committed = fl__number_at(answer, place + 4) != 0,
        .durable = fl__number_at(answer, place + 5) != 0,
        .wall_us = (uint64_t)fl__number_at(answer, place + 7),
    };
    snprintf(entry.kind, sizeof entry.kind, "%s", fl__text_at(answer, place + 3));
    /* A snapshot has all earlier entries too, so its gap begins after the last element. */
    entry.first = strcmp(entry.kind, "snapshot") == 0 ? entries->reached + 1 : entry.index;
    entries->reached = entry.index;
    return strcmp(entry.kind, "searched") == 0 || append(entries, entry, fl__text_at(answer, place + 6));
}

/* Appends the entries of an answer. */
static bool take(struct fl__entries *entries, const struct fl__answer *answer, char problem[FL__PROBLEM_SIZE])
{
    snprintf(problem, FL__PROBLEM_SIZE, "its reply is not a log");
    if (!fl__part_holds(answer, 0, ""))
        return false;
    for (size_t place = 1; place < answer->part_count; place = fl__part_after(answer, place))
        if (!take_element(entries, answer, place))
            return false;
    problem[0] = '\0';
    return true;
}

/* Asks for the entries after out->reached. `text` is NULL unless the node shall search. */
static bool ask_once(const struct fl__asker *asker, const struct fl__view *view, fl_index last,
                     const char *text, struct fl__entries *out, char problem[FL__PROBLEM_SIZE])
{
    char from[24], to[24];
    struct fl__ask ask = {.words = {"FAIRLEAD", "LOG", from, to, text != NULL ? "MATCH" : NULL, text}};
    snprintf(from, sizeof from, "%" PRIu64, out->reached + 1);
    snprintf(to, sizeof to, "%" PRIu64, last);
    const bool is_answered = fl__request(asker, view, &ask);
    memcpy(problem, ask.problem.text, sizeof ask.problem.text);
    bool good = is_answered && take(out, &ask.talk.answer, problem);
    fl__ask_release(&ask, 1);
    return good;
}

bool fl__entries_get(const struct fl__asker *asker, const struct fl__view *view, fl_index first,
                     fl_index last, struct fl__entries *out, char problem[FL__PROBLEM_SIZE])
{
    *out = (struct fl__entries){.reached = first - 1};
    while (out->reached < last) {
        const fl_index before = out->reached;
        if (!ask_once(asker, view, last, NULL, out, problem)) {
            fl__entries_release(out);
            return false;
        }
        if (out->reached <= before)
            return true;
    }
    return true;
}

bool fl__entries_search(const struct fl__asker *asker, const struct fl__view *view, fl_index first,
                        fl_index last, const char *text, struct fl__entries *out,
                        char problem[FL__PROBLEM_SIZE])
{
    *out = (struct fl__entries){.reached = first - 1};
    if (ask_once(asker, view, last, text, out, problem))
        return true;
    fl__entries_release(out);
    return false;
}

void fl__entries_release(struct fl__entries *entries)
{
    for (size_t i = 0; i < entries->count; i++)
        free(entries->list[i].text);
    free(entries->list);
    memset(entries, 0, sizeof *entries);
}

/* -------------------------------------------------------------------------------------------- for people */

const char *fl__entries_text(const struct fl__told_entry *entry)
{
    if (strcmp(entry->kind, "noop") == 0)
        return fl__describe_internal_entry(FL_ENTRY_NOOP, entry->text);
    if (strcmp(entry->kind, "configuration") == 0)
        return fl__describe_internal_entry(FL_ENTRY_CONFIGURATION, entry->text);
    return entry->text;
}

void fl__entries_print_cut(const char *text, unsigned width)
{
    if (fl__text_width(text) > width)
        printf("%.*s…", (int)fl__text_bytes(text, width - 1), text);
    else
        printf("%s", text);
}

const char *fl__entries_gap_text(const char *kind)
{
    if (strcmp(kind, "snapshot") == 0)
        return "are in a snapshot";
    if (strcmp(kind, "missing") == 0)
        return "are missing";
    return strcmp(kind, "damaged") == 0 ? "cannot be read" : NULL;
}

static struct fl__told_entry entry_of(const struct fl_log_line *line, const char *kind)
{
    struct fl__told_entry entry = {.index = line->index,
                                   .first = line->index,
                                   .term = line->term,
                                   .committed = line->committed,
                                   .durable = line->durable,
                                   .wall_us = line->wall_us};
    (void)snprintf(entry.kind, sizeof entry.kind, "%s", kind);
    return entry;
}

void fl__entries_describe(const struct fl_log_line *line, bool is_server, struct fl__told_entry *out,
                          char text[FL__ENTRY_TEXT_SIZE])
{
    static const char *const kinds[] = {
        [FL_ENTRY_COMMAND] = "command", [FL_ENTRY_NOOP] = "noop", [FL_ENTRY_CONFIGURATION] = "configuration"};
    if (line->kind != FL_ENTRY_COMMAND)
        (void)snprintf(text, FL__ENTRY_TEXT_SIZE, "%s", line->about != NULL ? line->about : "");
    else if (is_server)
        fl__payload_describe((struct fl__bytes){line->data, line->size}, text, FL__ENTRY_TEXT_SIZE);
    else
        fl__bytes_describe(line->data, line->size, text, FL__ENTRY_TEXT_SIZE);
    *out = entry_of(line, line->is_skipped ? "skipped" : kinds[line->kind]);
    out->text = text;
}

/* --------------------------------------------------------------------------------------------- from files */

static bool has_text(const struct fl__collector *collector, const struct fl_log_line *line)
{
    const struct fl__bytes data = {line->data, line->size};
    if (line->kind != FL_ENTRY_COMMAND)
        return fl__search_in(collector->search,
                             fl__bytes_of(fl__describe_internal_entry(line->kind, line->about)));
    return collector->is_server ? fl__payload_search(data, collector->search)
                                : fl__bytes_search(data, collector->search);
}

void fl__collector_add_line(void *context, const struct fl_log_line *line)
{
    struct fl__collector *collector = context;
    collector->entries->reached = line->index;
    if (!line->is_damaged && (collector->search == NULL || has_text(collector, line))) {
        char text[FL__ENTRY_TEXT_SIZE];
        struct fl__told_entry entry;
        fl__entries_describe(line, collector->is_server, &entry, text);
        collector->lacks_memory |= !append(collector->entries, entry, text);
    } else if (line->is_damaged || collector->search->is_undecodable) {
        collector->lacks_memory |= !append(collector->entries, entry_of(line, "damaged"), "(cannot be read)");
    }
}

void fl__collector_add_range(struct fl__collector *collector, const char *kind, fl_index first, fl_index last,
                             fl_term term)
{
    char text[FL__ENTRY_TEXT_SIZE];
    const struct fl_log_line line = {.index = last, .term = term, .committed = true, .durable = true};
    struct fl__told_entry gap = entry_of(&line, kind);
    gap.first = first;
    (void)snprintf(text, sizeof text, "(entries %" PRIu64 " to %" PRIu64 " %s)", first, last,
                   fl__entries_gap_text(kind));
    collector->entries->reached = last;
    collector->lacks_memory |= !append(collector->entries, gap, text);
}
