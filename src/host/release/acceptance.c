/* acceptance.c - looks for the operator's file, and logs the changed results: see acceptance.h. */
#include "host/release/acceptance.h"

#include "base/acceptance.h"
#include "host/integrity/quarantine.h"
#include "host/release/tasks.h"

#include <stdio.h>

#define LOOK_US 200000u /* From one look for the file to the next. */

/* The entry at which this member waits for an operator; 0: it does not wait. */
static fl_index find_awaited_entry(const struct fl_node *node)
{
    const struct fl__machine_report *report = &node->machine_report;
    if (report->has_stopped)
        return node->fatal.halt.index;
    return fl__node_is_set_aside(node) ? fl__quarantine_entry(node) : report->cut_at;
}

static void on_unlink(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    struct fl__acceptance *acceptance = &node->release.tasks->acceptance;
    acceptance->is_busy = false;
    if (op->result < 0)
        acceptance->sought = 0;
    node->release.tasks->next_at = 0;
    fl__node_wake(node);
}

static void look_for_file(struct fl_node *node, struct fl__acceptance *acceptance)
{
    const fl_index entry = find_awaited_entry(node);
    if (acceptance->is_busy || entry == 0)
        return; /* A file that was found is kept in mind, because the wait may pause while members connect. */
    if (acceptance->sought == entry && fl_node_skip(node, entry, FL_SKIP_ACCEPT, NULL) == FL_OK) {
        acceptance->sought = 0;
        return;
    }
    if (node->now < acceptance->look_at)
        return;
    char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" FL__ACCEPTANCE_PREFIX "%" PRIu64, node->directory, entry);
    acceptance->sought = entry;
    acceptance->look_at = node->now + LOOK_US;
    acceptance->is_busy = true;
    acceptance->op = (struct fl_io_op){.done = on_unlink, .owner = node};
    node->io->vtable->unlink(node->io, &acceptance->op, path);
}

static void maybe_log_changes(struct fl_node *node, struct fl__acceptance *acceptance)
{
    const struct fl__rerun_count *count = &node->machine_report.rerun;
    const fl_index applied = node->applier.applied;
    const bool has_run_all =
        applied >= node->release.record.opened && applied >= node->fatal.crashes->agreement.accepted;
    if (!has_run_all || count->entries == 0 || count->entries == acceptance->logged_count)
        return;
    acceptance->logged_count = count->entries;
    fl__say(&node->log, count->changed > 0 ? FL_LOG_ERROR : FL_LOG_WARN, FL__RERUN_TEXT,
            FL__RERUN_NUMBERS(count->entries, count->recorded, count->changed));
}

void fl__acceptance_look(struct fl_node *node)
{
    struct fl__acceptance *acceptance = &node->release.tasks->acceptance;
    if (!node->is_closing)
        look_for_file(node, acceptance);
    /* The operator accepts a cut on any one member, whose report then carries that decision to the leader. */
    if (node->machine_report.is_cut_accepted)
        acceptance->cut = node->machine_report.cut_at;
    node->machine_report.is_cut_accepted = false;
    maybe_log_changes(node, acceptance);
}
