/* wording.c - see wording.h. */
#include "cli/query/wording.h"

#include "cli/query/embedded.h"
#include "cli/query/survey.h"

#include <inttypes.h>
#include <stdio.h>

static const struct {
    const char *server, *embedded;
    const char *group; /* Empty: as for any embedded node. */
} wordings[] = {
#define WORDING(name, for_server, for_embedded, ...) {for_server, for_embedded, "" __VA_ARGS__},
#include "cli/query/wordings.inc"
};

const char *fl__wording_text(const struct fl__survey *survey, enum fl__advice_wording wording)
{
    if (fl__embedded_group(survey) != NULL && wordings[wording].group[0] != '\0')
        return wordings[wording].group;
    return fl__embedded_find(survey) != NULL ? wordings[wording].embedded : wordings[wording].server;
}

char *fl__wording_election_timeout(const struct fl__survey *survey, uint64_t timeout_ms,
                                   char out[FL__WORDING_SIZE])
{
    if (fl__embedded_find(survey) != NULL)
        (void)snprintf(out, FL__WORDING_SIZE, "fl_node_options.election_timeout_us = %" PRIu64,
                       timeout_ms * 1000);
    else
        (void)snprintf(out, FL__WORDING_SIZE, "--election-timeout %" PRIu64, timeout_ms);
    return out;
}
