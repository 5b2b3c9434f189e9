/* acceptance.h - what `fairlead skip --accept` and a replica both know: see host/release/acceptance.h. */
#ifndef FL_BASE_ACCEPTANCE_H
#define FL_BASE_ACCEPTANCE_H

#include <inttypes.h>

#define FL__ACCEPTANCE_PREFIX "fairlead-accept-" /* Of the file in the data directory. The entry follows. */

/* The report on the writes that a member has run again, and its arguments. */
#define FL__RERUN_TEXT                                                                                       \
    "has run writes again: %" PRIu64 " of %" PRIu64 " recorded results have changed, and %" PRIu64           \
    " further results were never recorded"
#define FL__RERUN_NUMBERS(entries, recorded, changed) (changed), (recorded), (entries) - (recorded)

#endif
