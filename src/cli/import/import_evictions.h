/* import_evictions.h - warns if the cluster evicts keys during an import: copied keys may be gone. */
#ifndef FL_CLI_IMPORT_IMPORT_EVICTIONS_H
#define FL_CLI_IMPORT_IMPORT_EVICTIONS_H

#include "cli/query/survey.h"

struct fl__import_evictions {
    struct {
        char name[FL_NAME_MAX];
        uint64_t evicted;
    } before[FL_MEMBERS_MAX]; /* The nodes that answered when the import began. */
    unsigned node_count;
    bool is_possible; /* The cluster had a policy that evicts. */
    uint64_t count;   /* Evicted since then, as of the last warning. */
};

void fl__import_evictions_begin(struct fl__import_evictions *evictions, const struct fl__survey *survey);
/* Renews the survey, and prints a warning if more keys were evicted than the last one said. */
void fl__import_evictions_warn(struct fl__import_evictions *evictions, struct fl__survey *survey,
                               const struct fl__asker *asker);

#endif
