/* grep.c - counts and reports the results of `log --grep`: see grep.h. */
#include "cli/show/grep.h"

#include "cli/common/json.h"
#include "cli/common/table.h"
#include "cli/query/entries.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEAD_WIDTH 10 /* Columns of a description that are shown before a later match. */

const char *fl__grep_check(struct fl__bytes text)
{
    struct fl__search search;
    return fl__search_init(&search, text) ? NULL : "it is empty or too long";
}

void fl__grep_init(struct fl__grep *grep, const char *text)
{
    *grep = (struct fl__grep){.text = text};
    const bool is_valid = fl__search_init(&grep->search, fl__bytes_of(text));
    fl_assert(is_valid);
}

/* ----------------------------------------------------------------------------------------------- counting */

static void count_gap(struct fl__grep *grep, const struct fl__told_entry *entry)
{
    struct fl__grep_gap *previous = grep->gap_count > 0 ? &grep->gaps[grep->gap_count - 1] : NULL;
    const bool continues =
        previous != NULL && previous->last + 1 == entry->first && strcmp(previous->kind, entry->kind) == 0;
    grep->unsearched_count += entry->index - entry->first + 1;
    if (continues) {
        previous->last = entry->index;
    } else if (grep->gap_count < FL__GREP_GAPS_MAX) {
        struct fl__grep_gap *gap = &grep->gaps[grep->gap_count++];
        *gap = (struct fl__grep_gap){.first = entry->first, .last = entry->index};
        memcpy(gap->kind, entry->kind, sizeof gap->kind);
    }
}

void fl__grep_count(struct fl__grep *grep, fl_index first, struct fl__entries *entries)
{
    size_t kept = 0;
    if (grep->first == 0)
        grep->first = first;
    grep->last = entries->reached;
    for (size_t k = 0; k < entries->count; k++) {
        const struct fl__told_entry entry = entries->list[k];
        if (fl__entries_gap_text(entry.kind) == NULL) {
            entries->list[kept++] = entry; /* The source has left out the entries without the text. */
            continue;
        }
        count_gap(grep, &entry);
        free(entry.text);
    }
    entries->count = kept;
    grep->match_count += kept;
}

/* ---------------------------------------------------------------------------------------------- reporting */

void fl__grep_print_match(struct fl__grep *grep, const char *description, unsigned width)
{
    const bool fits = fl__text_width(description) <= width;
    const size_t visible = fits ? strlen(description) : fl__text_bytes(description, width - 1);
    if (fl__search_in(&grep->search, (struct fl__bytes){description, visible})) {
        fl__entries_print_cut(description, width);
        return;
    }
    const unsigned text_width = fl__text_width(grep->text);
    const char *match = strcasestr(description, grep->text);
    if (match == NULL) {
        /* The description lacks that part of the entry, so the text itself stands for the match. */
        const unsigned added = text_width + 4;
        fl__entries_print_cut(description, width > added + HEAD_WIDTH ? width - added : HEAD_WIDTH);
        printf(" (…%s)", grep->text);
        return;
    }
    /* The line shows the command's name, and goes on at the match. The match is never cut. */
    const int head_size = (int)fl__text_bytes(description, HEAD_WIDTH);
    if (match - description > head_size)
        printf("%.*s…", head_size, description);
    else
        printf("%.*s", (int)(match - description), description);
    const unsigned rest = width > HEAD_WIDTH + 1 ? width - HEAD_WIDTH - 1 : 0;
    fl__entries_print_cut(match, rest > text_width ? rest : text_width + 1);
}

static uint64_t searched_count(const struct fl__grep *grep)
{
    return grep->first == 0 ? 0 : grep->last + 1 - grep->first - grep->unsearched_count;
}

static bool is_complete(const struct fl__grep *grep)
{
    return grep->unsearched_count == 0 && !grep->may_lack_entries;
}

static void print_gaps(const struct fl__grep *grep)
{
    uint64_t unlisted = grep->unsearched_count;
    for (unsigned k = 0; k < grep->gap_count; k++) {
        const struct fl__grep_gap *gap = &grep->gaps[k];
        printf("Not searched: entries %" PRIu64 " to %" PRIu64 " %s.\n", gap->first, gap->last,
               fl__entries_gap_text(gap->kind));
        unlisted -= gap->last + 1 - gap->first;
    }
    if (unlisted > 0)
        printf("Not searched: %" PRIu64 " more in later gaps.\n", unlisted);
}

void fl__grep_print_result(const struct fl__grep *grep)
{
    if (grep->match_count > 0 && is_complete(grep))
        return;
    if (grep->match_count > 0)
        putchar('\n');
    else if (searched_count(grep) == 0)
        printf("No entry could be searched for \"%s\".\n", grep->text);
    else if (is_complete(grep))
        printf("No entry from %" PRIu64 " to %" PRIu64 " has \"%s\".\n", grep->first, grep->last, grep->text);
    else
        printf("\"%s\" was not found, but the search of entries %" PRIu64 " to %" PRIu64 " is incomplete.\n",
               grep->text, grep->first, grep->last);
    print_gaps(grep);
    if (grep->may_lack_entries)
        printf("Not searched: any entries that these files lack, for the reason above.\n");
}

void fl__grep_add_json(const struct fl__grep *grep, cJSON *json)
{
    cJSON *search = cJSON_AddObjectToObject(json, "search");
    cJSON_AddBoolToObject(search, "complete", is_complete(grep));
    fl__json_add_integer(search, "searched", searched_count(grep));
    fl__json_add_integer(search, "unsearched", grep->unsearched_count);
    cJSON_AddFalseToObject(search, "only_beginnings"); /* A released field is never removed. */
    cJSON *gaps = cJSON_AddArrayToObject(search, "gaps");
    for (unsigned k = 0; k < grep->gap_count; k++) {
        cJSON *gap = fl__json_add_element(gaps);
        fl__json_add_integer(gap, "first", grep->gaps[k].first);
        fl__json_add_integer(gap, "last", grep->gaps[k].last);
        cJSON_AddStringToObject(gap, "kind", grep->gaps[k].kind);
    }
}
