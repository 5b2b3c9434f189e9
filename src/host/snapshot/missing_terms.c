/* missing_terms.c - completes what the start found, if no snapshot of this node had a readable head.
 *
 * The terms of compacted entries are stored only in the heads of snapshots, and so may be the members.
 * Without them no core can be made, so the node neither votes nor follows. Compacted entries are
 * committed. Therefore the head of any member's snapshot that covers them has the right terms. */
#include "host/snapshot/missing_terms.h"

#include "host/node/configuration.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "log/log.h"

/* A snapshot that is ahead of this log may name members that the log does not have yet. They come with the
 * entries or with a snapshot; until then the core works like that of a joining node. */
static void learn_members(struct fl_node *node, struct fl__entry *configuration)
{
    struct fl__roster *roster = &node->scratch->decoded[0];
    struct fl_error_report report;
    if (fl__wal_term_at(node->wal, configuration->index) != configuration->term ||
        fl__roster_from_entry(configuration, roster) != FL_OK)
        return;
    fl__configuration_learn(node, roster);
    fl__snapshot_files_keep(node, configuration);
    if (fl__level_check(node, &report) != FL_OK)
        fl__node_fail(node, "%s", report.text);
}

void fl__missing_terms_learn(struct fl_node *node, const struct fl__snapshot_head *head)
{
    if (!node->found.lacks_terms || fl__wal_learn_terms(node->wal, head, &node->found) != FL_OK)
        return;
    fl__clock_restore(&node->clock, head->time_us);
    learn_members(node, head->configuration);
    fl__node_wake(node);
}
