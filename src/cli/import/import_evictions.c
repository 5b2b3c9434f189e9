/* import_evictions.c - compares the nodes' counts of evicted keys: see import_evictions.h. */
#include "cli/import/import_evictions.h"

#include "cli/common/value.h"

#include <stdio.h>
#include <string.h>

#define ASK_TIMEOUT 2000000u /* A node that hangs delays the import no longer than this. */

void fl__import_evictions_begin(struct fl__import_evictions *evictions, const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!view->answers)
            continue;
        memcpy(evictions->before[evictions->node_count].name, view->name, sizeof view->name);
        evictions->before[evictions->node_count++].evicted = view->vitals.evicted;
        evictions->is_possible |= view->vitals.evicts;
    }
}

/* All nodes evict the same keys, but one that lags or has restarted counts fewer. */
static uint64_t count_evicted(const struct fl__import_evictions *evictions, const struct fl__survey *survey)
{
    uint64_t most = 0;
    for (unsigned i = 0; i < evictions->node_count; i++) {
        const struct fl__view *view = fl__member_find(survey, evictions->before[i].name);
        if (view != NULL && view->answers && view->vitals.evicted > evictions->before[i].evicted + most)
            most = view->vitals.evicted - evictions->before[i].evicted;
    }
    return most;
}

void fl__import_evictions_warn(struct fl__import_evictions *evictions, struct fl__survey *survey,
                               const struct fl__asker *asker)
{
    struct fl__asker brief = *asker;
    brief.timeout = ASK_TIMEOUT;
    if (!evictions->is_possible || !fl__survey_again(survey, &brief))
        return;
    const uint64_t count = count_evicted(evictions, survey);
    if (count <= evictions->count)
        return;
    evictions->count = count;
    fprintf(
        stderr,
        "warning: the cluster reached maxmemory and evicted %s key%s during the import, so copied keys may "
        "be gone. To keep all keys, raise maxmemory on each node, and import again with --replace\n",
        FL__COUNT_TEXT(count), count == 1 ? "" : "s");
}
