/* rules_scripts.c - the rule of `doctor` about builds that compute Lua scripts differently. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "keyspace/apply/known_answers.h"

#include <inttypes.h>

/* A node that runs no scripts, or does not answer, has no hash. */
void fl__rules_scripts(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *views = survey->views, *end = views + survey->count;
    uint64_t first = 0;
    bool differ = false;
    for (const struct fl__view *view = views; view < end; view++) {
        first = first != 0 ? first : view->script_hash;
        differ |= view->script_hash != 0 && view->script_hash != first;
    }
    if (!differ)
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_SCRIPTS_DIFFER,
                    "the nodes' builds compute some Lua scripts differently");
    for (const struct fl__view *view = views; view < end; view++)
        if (view->script_hash != 0)
            fl__finding_say(
                out, "now", "%s has the script hash %08" PRIx64 "%s", fl__view_name(view), view->script_hash,
                view->script_hash == FL__KNOWN_ANSWERS_STANDARD ? ", that of the standard build" : "");
    fl__finding_say(out, "do", "let the nodes compare their data: %s snapshot%s", exam->program,
                    exam->options);
    fl__finding_say(out, "then", "give the minority the majority's build: docs/server/installing.md");
}
