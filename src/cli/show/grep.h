/* grep.h - `log --grep`: counts the matches and the entries that could not be searched, and reports both.
 *
 * The report never says that an entry lacks the text unless that entry was searched in full. */
#ifndef FL_CLI_SHOW_GREP_H
#define FL_CLI_SHOW_GREP_H

#include "base/search.h"

struct cJSON;
struct fl__entries;

#define FL__GREP_GAPS_MAX 16

/* Consecutive entries that could not be searched, all for one reason. */
struct fl__grep_gap {
    fl_index first, last;
    char kind[16]; /* As in struct fl__told_entry. */
};

struct fl__grep {
    const char *text; /* Borrowed. */
    struct fl__search search;
    fl_index first, last; /* The range that was gone through so far. */
    uint64_t match_count;
    uint64_t unsearched_count; /* The entries in all gaps. */
    struct fl__grep_gap gaps[FL__GREP_GAPS_MAX];
    unsigned gap_count;    /* Later gaps are only counted. */
    bool may_lack_entries; /* The source is damaged, and may have had entries outside the range. */
};

const char *fl__grep_check(struct fl__bytes text); /* NULL, or why the text cannot be searched for. */
void fl__grep_init(struct fl__grep *grep, const char *text); /* The text has passed that check. */
/* Counts the next piece of the log, which begins at `first`. Only the matches stay in `entries`. */
void fl__grep_count(struct fl__grep *grep, fl_index first, struct fl__entries *entries);
/* Prints the description of a match in about `width` columns, so that the text is visible. */
void fl__grep_print_match(struct fl__grep *grep, const char *description, unsigned width);
/* Prints that nothing matches, and what was not searched. A complete search with matches prints nothing. */
void fl__grep_print_result(const struct fl__grep *grep);
void fl__grep_add_json(const struct fl__grep *grep, struct cJSON *json);

#endif
