/* build.h - makes the id and the label of a replica's build from its options: see host/release/release.h. */
#ifndef FL_REPLICA_BUILD_H
#define FL_REPLICA_BUILD_H

#include <fairlead/replica.h>

#include "host/common/release_state.h"

/* `default_code` stands in for the option `build` if that is not set, and must then not be 0. */
struct fl__build fl__build_make(const struct fl_replica_options *options, uint32_t default_code);
/* The same with the hash of the running program as the default. Error, with a report: FL_EINVAL. */
FL_MUST_USE int fl__build_find(const struct fl_replica_options *options,
                               const struct fl_application *application, struct fl__build *out,
                               struct fl_error_report *report);

#endif
