/* watch_print.h - the lines that `fairlead watch` prints on stdout, as text or as JSON.
 *
 *     # listing of the keys that begin with "config/"
 *     key  "config/db"  string  "10.0.0.7"
 *     # end of the listing: 1 key at ID 1041-7969404648161280
 *     1042-7969404648161280  more  set      "config/db"  string  "10.0.0.8"
 *     1042-7969404648161281  end   del      "config/old"
 *
 * Each function prints one line, and does not flush it. A listed key has no ID, because a reader cannot
 * resume in the middle of a listing. */
#ifndef FL_CLI_WATCH_WATCH_PRINT_H
#define FL_CLI_WATCH_WATCH_PRINT_H

#include "cli/watch/watch_record.h"

#include <stdio.h>

struct fl__watch_output {
    FILE *file;
    bool is_json, has_colours;
};

void fl__watch_print_change(const struct fl__watch_output *output, const struct fl__watch_record *record);
void fl__watch_print_list_begin(const struct fl__watch_output *output, struct fl__bytes prefix);
void fl__watch_print_key(const struct fl__watch_output *output, const struct fl__watch_key *key);
/* The listing is exact at `id`. */
void fl__watch_print_list_end(const struct fl__watch_output *output, size_t key_count,
                              struct fl__stream_id id);
/* The changes after `id` are gone, and a listing follows. */
void fl__watch_print_compacted(const struct fl__watch_output *output, struct fl__stream_id id);

#endif
