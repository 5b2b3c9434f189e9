/* pack_reader.h - struct fl_pack: passes the commands of one pack to the application, and takes results. */
#ifndef FL_REPLICA_PACK_READER_H
#define FL_REPLICA_PACK_READER_H

#include "host/common/machine_report.h"
#include "replica/activity.h"
#include "replica/stream.h"

#define FL__PACK_FAILURE_SIZE 160
#define FL__PACK_STOPPED "the replica has stopped" /* The failure of a pack that a stop has interrupted. */

/* Set the first five fields, and zero the others. */
struct fl_pack {
    struct fl_io_buffer rest;  /* The commands that are not read yet, as base/pack_format.h has them. */
    uint64_t seed;             /* The entry's. */
    struct fl_command command; /* The fields that all commands share. */
    struct fl_output results;
    struct fl__activity *activity; /* May be NULL. */
    uint64_t place, result_count;
    uint64_t waiting_count; /* Rises with each "not yet". */
    bool is_read, is_summarized;
    uint64_t summary_hash;
    char summary[FL__RESULT_SUMMARY_SIZE]; /* The first text of fl_pack_summarize(). */
    char failure[FL__PACK_FAILURE_SIZE];   /* From fl_pack_fail(); empty: the pack has not failed. */
};

/* Passes all commands, or all queries, to the application. The caller releases pack->results.bytes, which
 * are empty if they did not fit or if the pack has failed. */
void fl__pack_run(struct fl_pack *pack, const struct fl_application *application, void *state, bool is_read);

#endif
