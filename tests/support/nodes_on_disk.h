/* nodes_on_disk.h - the cluster of nodes.h, with a machine that uses fairlead/on_disk.h. The lists outlive
 * the nodes, and are applied in batches. */
#ifndef FAIRLEAD_TEST_NODES_ON_DISK_H
#define FAIRLEAD_TEST_NODES_ON_DISK_H

#include <fairlead/on_disk.h>

#include "support/nodes.h"

/* A list's extent, with its position. */
struct disk_mark {
    struct nodes_place place;
    struct fl_position position;
};

struct disk_host {
    struct fl_position position;
    struct disk_mark synced; /* What the last sync() has reported. */
    struct fl_error_report report;
    struct fl_batch *batches[FL_BATCHES_MAX];
    uint32_t batch_count, largest_batch;
    /* What the test sets. */
    bool keeps_batches;                              /* Until disk_end_batch(). */
    bool sync_lags;                                  /* sync() keeps reporting `synced`. */
    int sync_result, receive_result, install_result; /* Not FL_OK: the function only returns that. */
    uint64_t skew;                                   /* Added to the checksum. Installing a copy resets it. */
    const struct fl_position *view_position;         /* Not NULL: a view claims this position. */
    int rewrite_result;
    uint32_t busy_reads; /* So many calls of read_view() return FL_EBUSY. */
    fl_index impossible; /* A batch with this entry's command fails. */
    int checksum_result; /* Of deferred_checksum(). */
    bool is_summing;
    uint64_t checksum; /* Of the state at the first call. */
    /* What has happened, in all its lives. */
    uint32_t views_opened, views_open, installs, discards, rewrites;
    uint8_t *copy;
    size_t copy_size;
};

struct disk_nodes {
    struct nodes nodes; /* First. With `saves` set, the machine has snapshots in files instead. */
    struct disk_host hosts[NODES_MAX];
    uint64_t tail_size;
    bool has_rewrite, has_size;
    bool defers_checksums;
    void (*apply)(void *state, const struct fl_entry *entry, struct fl_request *request);
};

void disk_init(struct disk_nodes *cluster, uint32_t count, uint64_t seed);
void disk_end(struct disk_nodes *cluster);
void disk_end_batch(struct disk_nodes *cluster, uint32_t n); /* The oldest one. */
/* Proposes so many commands on the leader, and waits until all running nodes have applied them. */
void disk_write(struct disk_nodes *cluster, uint32_t count);
/* The same until the leader has compacted all entries that are in its log now. */
void disk_write_past(struct disk_nodes *cluster);

struct disk_mark disk_mark_of(const struct disk_nodes *cluster, uint32_t n);
/* The closed host's state is as at that mark again. NULL: it is empty. */
void disk_put_back(struct disk_nodes *cluster, uint32_t n, const struct disk_mark *mark);
void disk_copy(struct disk_nodes *cluster, uint32_t from, uint32_t to); /* The state, to a closed host. */

#endif
