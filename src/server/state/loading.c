/* loading.c - a server whose node is not open yet, or has a long log to apply.
 *
 * It says who it is and how far it is, and nothing of the cluster or of keys: who looks for the leader asks
 * the next node, and who wants to read or write is told -LOADING. Of a short log nobody notices anything: its
 * clients wait. */
#include "server/state/loading.h"

#include "admin/monitor/jobs.h"
#include "server/state/server.h"

#include <stdio.h>

#define NEW_US 3000000u
#define ENTRIES_MIN 10000    /* So many more to apply are worth telling, */
#define SIZE_MIN (16u << 20) /* and so many bytes of a snapshot. */

bool fl__loading_allows(const struct fl_server *server, const struct fl__command *command)
{
    bool is_local = command->class == FL__CLASS_LOCAL || command->class == FL__CLASS_TRANSACTION;
    return !server->loading->is_loading || (is_local && !(command->marks & FL__NEEDS_LOG));
}

bool fl__loading_is_new(const struct fl_server *server)
{
    return !server->loading->has_loaded && server->node != NULL &&
           server->now - server->loading->opened_at < NEW_US;
}

bool fl__loading_may_read_stale(struct fl_server *server)
{
    if (!server->loading->has_asked) {
        struct fl_node_status status;
        fl_node_status(server->node, &status);
        server->loading->has_asked = !status.is_asking && status.succession != FL_SUCCESSION_STOPPED;
    }
    return server->loading->has_asked;
}

void fl__loading_look(struct fl_server *server)
{
    struct fl_node_status status;
    if (server->loading->has_loaded || server->node == NULL)
        return;
    fl_node_status(server->node, &status);
    const struct fl_node_job *load = fl__job_find(&status, FL_JOB_LOAD);
    bool is_long =
        load != NULL ? load->size - load->done > SIZE_MIN : status.commit > status.applied + ENTRIES_MIN;
    server->loading->has_loaded = status.ready;
    server->loading->is_loading = !status.ready && is_long && status.fatal == 0 &&
                                  server->now > server->loading->opened_at + FL__LOADING_PATIENCE_US;
}

void fl__loading_read(void *context, uint64_t read_size, uint64_t log_size)
{
    struct fl_server *server = context;
    server->loading->loaded_size = read_size;
    server->loading->loading_size = log_size;
}

void fl__loading_look_at(const struct fl_server *server, struct fl__loading_step *out)
{
    struct fl_node_status status;
    if (server->node == NULL) {
        *out = (struct fl__loading_step){.verb = "reads its log",
                                         .done = server->loading->loaded_size,
                                         .all = server->loading->loading_size,
                                         .is_size = true};
        return;
    }
    fl_node_status(server->node, &status);
    const struct fl_node_job *load = fl__job_find(&status, FL_JOB_LOAD);
    if (load != NULL)
        *out = (struct fl__loading_step){
            .verb = "loads its snapshot", .done = load->done, .all = load->size, .is_size = true};
    else
        *out = (struct fl__loading_step){
            .verb = "applies its log", .done = status.applied, .all = status.commit};
}

void fl__loading_say(const struct fl_server *server, char *out, size_t out_size)
{
    struct fl__loading_step step;
    fl__loading_look_at(server, &step);
    if (server->node == NULL && server->loading->waiting[0] != '\0')
        snprintf(out, out_size, "is not a member of a cluster yet");
    else if (step.is_size && step.all == 0)
        snprintf(out, out_size, "opens its log");
    else
        snprintf(out, out_size, "%s: %llu of %llu %s", step.verb,
                 (unsigned long long)(step.is_size ? step.done >> 20 : step.done),
                 (unsigned long long)(step.is_size ? step.all >> 20 : step.all),
                 step.is_size ? "MiB" : "entries");
}

struct fl_node_options *fl_server_node_options(struct fl_server *server)
{
    return &server->options.node;
}

void fl_server_set_waiting(struct fl_server *server, const char *why)
{
    snprintf(server->loading->waiting, sizeof server->loading->waiting, "%s", why);
}

void fl_server_set_unlisted(struct fl_server *server, const char *names)
{
    snprintf(server->loading->unlisted, sizeof server->loading->unlisted, "%s", names);
}
