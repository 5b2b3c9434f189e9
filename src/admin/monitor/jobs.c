/* jobs.c - long work of a node, as JSON: what FAIRLEAD STATUS, VIEW and /status.json tell of it.
 *
 * An array of {"kind":"give","peer":"n3","index":812,"done":1048576,"size":4194304,"time_us":51000}: the
 * snapshot's last entry, bytes of its state, and for how long that has been going on. Kinds: save (takes a
 * snapshot), load (reads one into the keyspace), get and give (from and to the member `peer`). Of a save,
 * size is that of the snapshot before; 0: it is not known. */
#include "admin/monitor/jobs.h"

#include "resp/json.h"
#include "resp/reply.h"

#include <inttypes.h>

const char *fl__job_name(enum fl_node_job_kind kind)
{
    switch (kind) {
    case FL_JOB_NONE:
        break;
    case FL_JOB_SAVE:
        return "save";
    case FL_JOB_LOAD:
        return "load";
    case FL_JOB_GET:
        return "get";
    case FL_JOB_GIVE:
        return "give";
    }
    return "none";
}

const struct fl_node_job *fl__job_find(const struct fl_node_status *node, enum fl_node_job_kind kind)
{
    for (uint32_t k = 0; k < FL_JOBS_MAX; k++)
        if (node->jobs[k].kind == kind)
            return &node->jobs[k];
    return NULL;
}

double fl__job_ratio(const struct fl_node_job *job)
{
    return job->size == 0 ? 0 : job->done >= job->size ? 1 : (double)job->done / (double)job->size;
}

void fl__jobs_write(const struct fl_node_status *node, struct fl__reply *out)
{
    fl__reply_print(out, "[");
    for (uint32_t k = 0; k < FL_JOBS_MAX && node->jobs[k].kind != FL_JOB_NONE; k++) {
        const struct fl_node_job *job = &node->jobs[k];
        fl__reply_print(out, "%s{\"kind\":\"%s\",\"peer\":", k > 0 ? "," : "", fl__job_name(job->kind));
        fl__json_text(out, job->peer);
        fl__reply_print(out, ",\"index\":%" PRIu64 ",\"done\":%" PRIu64 ",\"size\":%" PRIu64, job->index,
                        job->done, job->size);
        fl__reply_print(out, ",\"time_us\":%" PRIu64 "}", (uint64_t)job->time_us);
    }
    fl__reply_print(out, "]");
}
