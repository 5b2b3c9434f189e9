/* nodes_on_disk.c - a machine for the cluster of nodes.h that uses fairlead/on_disk.h. */
#include "support/nodes_on_disk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

// cmocka wants the four headers above before its own.
#include <cmocka.h>

#define STAMP_EVERY 251

/* A view's bytes are the mark, the list, and the padding. Stamps in the padding show misplaced bytes. */
struct view {
    size_t size, read;
    uint8_t bytes[];
};

static struct disk_nodes *cluster_of(const struct nodes_host *host)
{
    return (struct disk_nodes *)host->nodes;
}

static uint32_t number_of(const struct nodes_host *host)
{
    return (uint32_t)(host - host->nodes->hosts);
}

static struct disk_host *disk_of(const struct nodes_host *host)
{
    return &cluster_of(host)->hosts[number_of(host)];
}

struct disk_mark disk_mark_of(const struct disk_nodes *cluster, uint32_t n)
{
    return (struct disk_mark){cluster->nodes.hosts[n].place, cluster->hosts[n].position};
}

void disk_put_back(struct disk_nodes *cluster, uint32_t n, const struct disk_mark *mark)
{
    const struct disk_mark wanted = mark ? *mark : (struct disk_mark){0};
    cluster->nodes.hosts[n].place = wanted.place;
    cluster->nodes.hosts[n].count = wanted.place.count;
    cluster->hosts[n].position = wanted.position;
}

static void set_state(struct nodes_host *host, const struct disk_mark *mark, const void *list)
{
    host->capacity = mark->place.count + 1;
    free(host->list);
    host->list = calloc(host->capacity, sizeof *host->list);
    assert_non_null(host->list);
    if (mark->place.count > 0)
        memcpy(host->list, list, mark->place.count * sizeof *host->list);
    disk_put_back(cluster_of(host), number_of(host), mark);
}

void disk_copy(struct disk_nodes *cluster, uint32_t from, uint32_t to)
{
    const struct disk_mark mark = disk_mark_of(cluster, from);
    set_state(&cluster->nodes.hosts[to], &mark, cluster->nodes.hosts[from].list);
}

/* ------------------------------------------------------------------------------------------------ batches */

static void reply(const struct fl_batch *batch, uint32_t place, struct fl_request *request)
{
    struct nodes_host *host = batch->owner;
    struct nodes_ask *ask = request->owner;
    assert_memory_equal(batch->entries[place].data, &ask->number, sizeof ask->number);
    ask->place = host->count;
    for (uint32_t k = place; k < batch->count; k++)
        ask->place -= batch->entries[k].data != NULL;
    host->nodes->told[host->nodes->told_count++] = ask->number;
    ask->answers++;
    ask->outcome = FL_OK;
}

void disk_end_batch(struct disk_nodes *cluster, uint32_t n)
{
    struct disk_host *disk = &cluster->hosts[n];
    struct fl_batch *batch = disk->batches[0];
    assert_true(disk->batch_count-- > 0);
    disk->batches[0] = disk->batches[1];
    const fl_index first = batch->entries[0].index, place = disk->impossible - first;
    if (disk->impossible != 0 && (first > fl_position_index(&disk->position) + 1 ||
                                  (place < batch->count && batch->entries[place].data))) {
        fl_batch_fail(batch, "no such table");
        return;
    }
    for (uint32_t k = 0; k < batch->count; k++)
        cluster->apply(&cluster->nodes.hosts[n], &batch->entries[k], NULL);
    disk->position = batch->position;
    assert_int_equal(fl_position_index(&disk->position), cluster->nodes.hosts[n].place.index);
    fl_batch_end(batch, reply);
}

static void apply_batch(void *state, struct fl_batch *batch)
{
    struct disk_host *disk = disk_of(state);
    assert_true(disk->batch_count < FL_BATCHES_MAX && batch->count > 0);
    batch->owner = state;
    disk->batches[disk->batch_count++] = batch;
    disk->largest_batch = batch->count > disk->largest_batch ? batch->count : disk->largest_batch;
    if (!disk->keeps_batches)
        disk_end_batch(cluster_of(state), number_of(state));
}

/* -------------------------------------------------------------------------------------- struct fl_on_disk */

static int sync_state(void *state, struct fl_position *position)
{
    struct disk_host *disk = disk_of(state);
    if (disk->sync_result == FL_OK && !disk->sync_lags)
        disk->synced = disk_mark_of(cluster_of(state), number_of(state));
    *position = disk->synced.position;
    return disk->sync_result;
}

static int rewrite(void *state, struct fl_position *position)
{
    struct disk_host *disk = disk_of(state);
    disk->rewrites++;
    return disk->rewrite_result == FL_OK ? sync_state(state, position) : disk->rewrite_result;
}

static int open_view(void *state, void **out, struct fl_position *position)
{
    const struct nodes_host *host = state;
    const struct disk_mark mark = disk_mark_of(cluster_of(host), number_of(host));
    const size_t list_size = host->count * sizeof *host->list;
    const size_t size = sizeof mark + list_size + host->nodes->padding;
    struct view *view = *out = calloc(1, sizeof *view + size);
    assert_non_null(view);
    view->size = size;
    memcpy(view->bytes, &mark, sizeof mark);
    if (list_size > 0)
        memcpy(view->bytes + sizeof mark, host->list, list_size);
    for (size_t at = size - host->nodes->padding; at < size; at += STAMP_EVERY)
        view->bytes[at] = (uint8_t)at;
    *position = disk_of(host)->view_position ? *disk_of(host)->view_position : mark.position;
    disk_of(host)->views_opened++;
    disk_of(host)->views_open++;
    return FL_OK;
}

static int64_t read_view(void *state, void *opened, void *out, size_t size)
{
    struct view *view = opened;
    const size_t count = size < view->size - view->read ? size : view->size - view->read;
    if (disk_of(state)->busy_reads > 0) {
        disk_of(state)->busy_reads--;
        return FL_EBUSY;
    }
    memcpy(out, view->bytes + view->read, count);
    view->read += count;
    return (int64_t)count;
}

static void close_view(void *state, void *view)
{
    assert_true(disk_of(state)->views_open-- > 0);
    free(view);
}

static int64_t receive(void *state, uint64_t offset, const void *data, size_t size)
{
    struct disk_host *disk = disk_of(state);
    if (disk->receive_result != FL_OK)
        return disk->receive_result;
    assert_true(offset == 0 || offset == disk->copy_size);
    disk->copy_size = (size_t)offset + size;
    disk->copy = realloc(disk->copy, disk->copy_size);
    assert_non_null(disk->copy);
    memcpy(disk->copy + offset, data, size);
    return (int64_t)size;
}

static int install(void *state)
{
    struct nodes_host *host = state;
    struct disk_host *disk = disk_of(host);
    struct disk_mark mark;
    assert_true(disk->views_open == 0 && disk->batch_count == 0);
    if (disk->install_result != FL_OK)
        return disk->install_result;
    memcpy(&mark, disk->copy, sizeof mark);
    assert_int_equal(disk->copy_size,
                     sizeof mark + mark.place.count * sizeof *host->list + host->nodes->padding);
    for (size_t at = disk->copy_size - host->nodes->padding; at < disk->copy_size; at += STAMP_EVERY)
        assert_int_equal(disk->copy[at], (uint8_t)at);
    set_state(host, &mark, disk->copy + sizeof mark);
    disk->skew = 0;
    disk->installs++;
    return FL_OK;
}

static void discard(void *state)
{
    disk_of(state)->copy_size = 0;
    disk_of(state)->discards++;
}

static uint64_t checksum(void *state)
{
    const struct nodes_host *host = state;
    assert_int_equal(disk_of(host)->batch_count, 0);
    return host->count + disk_of(host)->skew;
}

static int deferred_checksum(void *state, uint64_t *out)
{
    struct disk_host *disk = disk_of(state);
    if (!disk->is_summing)
        disk->checksum = checksum(state);
    disk->is_summing = disk->checksum_result == FL_EBUSY;
    if (disk->checksum_result == FL_OK)
        *out = disk->checksum;
    return disk->checksum_result;
}

/* -------------------------------------------------------------------------------------------- the cluster */

static void adapt(struct nodes_host *host, struct fl_machine *machine)
{
    cluster_of(host)->apply = machine->apply;
    machine->apply = NULL;
    machine->apply_batch = apply_batch;
}

static uint64_t measure_state(void *state)
{
    const struct nodes_host *host = state;
    return sizeof(struct disk_mark) + host->count * sizeof *host->list + host->nodes->padding;
}

/* A state that is refused stays as it is, so the test must close the node at once. */
static void opened(struct nodes_host *host)
{
    const struct fl_on_disk functions = {.sync = sync_state,
                                         .rewrite = cluster_of(host)->has_rewrite ? rewrite : NULL,
                                         .size = cluster_of(host)->has_size ? measure_state : NULL,
                                         .open_view = open_view,
                                         .read_view = read_view,
                                         .close_view = close_view,
                                         .receive = receive,
                                         .install = install,
                                         .discard = discard,
                                         .checksum = checksum,
                                         .deferred_checksum =
                                             cluster_of(host)->defers_checksums ? deferred_checksum : NULL,
                                         .tail_size = cluster_of(host)->tail_size};
    struct disk_host *disk = disk_of(host);
    host->resumed = fl_node_resume_at(host->node, &disk->position, &disk->report);
    if (!host->nodes->saves)
        assert_int_equal(fl_node_on_disk(host->node, &functions), host->resumed == FL_OK ? FL_OK : FL_EINVAL);
}

void disk_init(struct disk_nodes *cluster, uint32_t count, uint64_t seed)
{
    memset(cluster, 0, sizeof *cluster);
    nodes_init(&cluster->nodes, count, seed);
    cluster->nodes.keeps_state = true;
    cluster->nodes.saves = false;
    cluster->nodes.command_size = 1000;
    cluster->nodes.adapt = adapt;
    cluster->nodes.opened = opened;
}

void disk_end(struct disk_nodes *cluster)
{
    nodes_end(&cluster->nodes);
    for (uint32_t n = 0; n < NODES_MAX; n++) {
        assert_int_equal(cluster->hosts[n].views_open, 0);
        free(cluster->hosts[n].copy);
    }
}

void disk_write(struct disk_nodes *cluster, uint32_t count)
{
    const uint32_t leader = nodes_await_leader(&cluster->nodes);
    for (uint32_t k = 0; k < count; k++)
        (void)nodes_propose(&cluster->nodes, leader);
    nodes_must_settle(&cluster->nodes, 20 * NODES_SECOND);
}

void disk_write_past(struct disk_nodes *cluster)
{
    const uint32_t leader = nodes_await_leader(&cluster->nodes);
    const fl_index last = nodes_status(&cluster->nodes, leader).last;
    for (uint32_t k = 0; nodes_status(&cluster->nodes, leader).compacted <= last; k++) {
        assert_true(k < 200);
        disk_write(cluster, 20);
        nodes_run(&cluster->nodes, NODES_SECOND / 10);
    }
}
