/* wording.h - the parts of messages that depend on the program that runs the nodes.
 *
 * Advice for a server names options of `fairlead serve`. Advice for an embedded node names the library's
 * fields and functions instead. A message takes each such part from wordings.inc, which has all variants. */
#ifndef FL_CLI_QUERY_WORDING_H
#define FL_CLI_QUERY_WORDING_H

#include <stdint.h>

struct fl__survey;

enum fl__advice_wording {
#define WORDING(name, ...) FL__WORDING_##name,
#include "cli/query/wordings.inc"
};

/* The variant for the nodes of this survey. */
const char *fl__wording_text(const struct fl__survey *survey, enum fl__advice_wording wording);
#define FL__WORDING(survey, name) fl__wording_text(survey, FL__WORDING_##name)

#define FL__WORDING_SIZE 64
/* The setting that gives a node this election time-out. Returns `out`. */
char *fl__wording_election_timeout(const struct fl__survey *survey, uint64_t timeout_ms,
                                   char out[FL__WORDING_SIZE]);

#endif
