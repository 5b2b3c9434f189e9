/* stored_log_test.c - reads the directories that real nodes have left, intact and damaged. */
#include <fairlead/backup.h>

#include "log/records.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#define ENTRIES_MAX 2000
#define FIRST_FILE "data/log-0000000000000001"

/* What was read from one directory. */
struct reading {
    int result;
    struct fl_stored_log log; /* Without its runs. */
    fl_index first_term_at, next, damaged;
    uint32_t command_count;
    uint64_t checksums[ENTRIES_MAX];
};

struct digest {
    struct fl__disk *disk;
    uint64_t sum;
};

static void add_file(void *context, const char *path)
{
    struct digest *digest = context;
    size_t size;
    const uint8_t *bytes = fl__disk_bytes(digest->disk, path, &size);
    digest->sum += XXH3_64bits_withSeed(bytes, size, XXH3_64bits(path, strlen(path)));
}

static uint64_t digest_of(struct fl__disk *disk)
{
    struct digest digest = {.disk = disk};
    fl__disk_each(disk, add_file, &digest);
    return digest.sum + fl__disk_unsure_parts(disk); /* A sync would change that. */
}

static void on_line(void *context, const struct fl_log_line *line)
{
    struct reading *reading = context;
    assert_int_equal(line->index, reading->next++);
    assert_int_equal(line->committed, line->index <= reading->log.commit);
    assert_in_range(line->index, 1, ENTRIES_MAX - 1);
    reading->checksums[line->index] = line->checksum;
    reading->command_count += line->data != NULL;
    if (line->is_damaged)
        reading->damaged = line->index;
}

/* Reads the whole log of a host, and checks that its disk stays as it was. */
static struct reading read_log(struct nodes *nodes, uint32_t n)
{
    struct fl__disk *disk = nodes->hosts[n].disk;
    const uint64_t before = digest_of(disk);
    struct fl_io *io = fl__memory_create(nodes->world, disk);
    struct fl_stored_log *log;
    struct reading reading = {.result = fl_stored_log_open(&log, io, "data", NULL)};
    if (reading.result == FL_OK) {
        reading.log = *log;
        reading.first_term_at = log->runs[0].first;
        reading.next = log->compacted + 1;
        assert_int_equal(fl_stored_log_read(log, reading.next, log->last, on_line, &reading), FL_OK);
        assert_int_equal(reading.next, log->last + 1);
        assert_int_equal(fl_stored_log_read(log, log->compacted, log->last, on_line, NULL), FL_EINVAL);
        assert_int_equal(fl_stored_log_read(log, log->last, log->last + 1, on_line, NULL), FL_EINVAL);
    }
    fl_stored_log_close(log);
    fl__memory_destroy(io);
    assert_int_equal(digest_of(disk), before);
    return reading;
}

static void write_many(struct nodes *nodes, uint32_t n, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++) {
        (void)nodes_propose(nodes, n);
        if (k % 8 == 0)
            nodes_run(nodes, 5000);
    }
    nodes_run(nodes, NODES_SECOND / 10);
}

/* Returns the leader. */
static uint32_t begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes->options.segment_size = 16 << 10;
    nodes->saves = true;
    nodes_open_all(nodes);
    return nodes_await_leader(nodes);
}

TEST(test_a_reader_sees_the_log_that_the_node_finds_after_a_power_failure)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct nodes nodes;
        const uint32_t leader = begin(&nodes, 3, seed);
        write_many(&nodes, leader, 20);
        nodes.command_size = 700;
        for (uint32_t k = 0; k < 8; k++)
            (void)nodes_propose(&nodes, leader);
        nodes_run(&nodes, nodes_random(&nodes, 12000));
        const struct fl_node_status before = nodes_status(&nodes, leader);
        nodes_crash(&nodes, leader, FL__SURVIVES_SOME, seed);
        const struct reading reading = read_log(&nodes, leader);
        assert_int_equal(reading.result, FL_OK);
        assert_int_equal(reading.log.term, before.term);
        assert_string_equal(reading.log.vote, reading.log.name);
        assert_string_equal(reading.log.damage, "");
        assert_in_range(reading.log.commit, 1, before.commit);
        assert_int_equal(nodes_open(&nodes, leader), FL_OK);
        assert_int_equal(nodes_status(&nodes, leader).last, reading.log.last);
        nodes_release(&nodes);
    }
}

TEST(test_an_overwritten_suffix_is_not_shown)
{
    struct nodes nodes;
    const uint32_t old = begin(&nodes, 3, 1), other = (old + 1) % 3;
    nodes_close(&nodes, other);
    nodes_close(&nodes, (old + 2) % 3);
    write_many(&nodes, old, 30);
    nodes_close(&nodes, old);
    assert_int_equal(read_log(&nodes, old).command_count, 30);
    assert_int_equal(nodes_open(&nodes, other), FL_OK);
    assert_int_equal(nodes_open(&nodes, (old + 2) % 3), FL_OK);
    write_many(&nodes, nodes_await_leader(&nodes), 5);
    assert_int_equal(nodes_open(&nodes, old), FL_OK);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_close(&nodes, old);
    nodes_close(&nodes, other);
    const struct reading ours = read_log(&nodes, old), theirs = read_log(&nodes, other);
    assert_int_equal(ours.command_count, 5);
    assert_memory_equal(ours.checksums, theirs.checksums, sizeof ours.checksums);
    nodes_release(&nodes);
}

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context, (void)remains;
    return true;
}

TEST(test_a_compacted_log_is_read_also_after_a_recovery_and_without_its_snapshots)
{
    struct nodes nodes;
    char path[FL__PATH_MAX];
    uint8_t cluster_id[16];
    (void)begin(&nodes, 1, 1);
    for (uint32_t k = 0; k < 5; k++) { /* Files are recycled meanwhile. */
        write_many(&nodes, 0, 200);
        nodes_snapshot(&nodes);
    }
    write_many(&nodes, 0, 10);
    const struct fl_node_status status = nodes_status(&nodes, 0);
    nodes_close(&nodes, 0);
    struct reading reading = read_log(&nodes, 0);
    assert_in_range(reading.log.compacted, 1, reading.log.snapshot);
    assert_int_equal(reading.log.last, status.last);
    assert_int_equal(reading.first_term_at, 1);

    struct fl_io *io = fl__memory_create(nodes.world, nodes.hosts[0].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, cluster_id, NULL), FL_OK);
    fl__memory_destroy(io);
    reading = read_log(&nodes, 0);
    assert_memory_equal(reading.log.cluster_id, cluster_id, sizeof cluster_id);
    for (uint32_t k = 0; k < 2; k++) {
        fl__snapshot_path("data", reading.log.snapshot, false, path, sizeof path);
        fl__disk_lose(nodes.hosts[0].disk, path);
        reading = read_log(&nodes, 0);
        assert_non_null(strstr(reading.log.damage, "snapshot"));
        assert_int_equal(reading.log.last, status.last + 1);
    }
    assert_int_equal(reading.first_term_at, reading.log.compacted);
    nodes_release(&nodes);
}

/* Where the record of this command begins in the first file. */
static uint64_t offset_of(struct fl__disk *disk, fl_index index)
{
    size_t size;
    const uint8_t *bytes = fl__disk_bytes(disk, FIRST_FILE, &size);
    uint64_t at = FL__SEGMENT_HEADER;
    while (fl__load32(bytes + at + 8) != FL_ENTRY_COMMAND || fl__load64(bytes + at + 16) != index) {
        at += fl__record_peek_size(bytes + at);
        assert_true(at + FL__RECORD_COPY < size);
    }
    return at;
}

TEST(test_a_torn_end_is_reported_and_stays_on_the_disk)
{
    struct nodes nodes;
    (void)begin(&nodes, 1, 1);
    write_many(&nodes, 0, 5);
    const struct nodes_ask *ask = nodes_propose(&nodes, 0);
    while (ask->answers == 0)
        nodes_run(&nodes, 10);
    const fl_index last = nodes_status(&nodes, 0).last;
    nodes_kill(&nodes, 0); /* No sync mark follows the last entry yet. */
    fl__disk_flip(nodes.hosts[0].disk, FIRST_FILE, offset_of(nodes.hosts[0].disk, last) + FL__RECORD_COPY, 1);
    const struct reading reading = read_log(&nodes, 0);
    assert_int_equal(reading.log.last, last - 1);
    assert_true(reading.log.torn_size > 0);
    assert_string_equal(reading.log.damage, "");
    nodes_release(&nodes);
}

TEST(test_damage_is_located_and_all_else_is_read)
{
    static const uint8_t zeros[1024];
    struct nodes nodes;
    (void)begin(&nodes, 1, 1);
    write_many(&nodes, 0, 50);
    nodes_close(&nodes, 0);
    struct fl__disk *disk = nodes.hosts[0].disk;
    const struct reading intact = read_log(&nodes, 0);
    const uint64_t tenth = offset_of(disk, 10), thirtieth = offset_of(disk, 30);

    fl__disk_lose(disk, "data/vote-1");
    fl__disk_flip(disk, FIRST_FILE, tenth + FL__RECORD_COPY, 1);
    struct reading reading = read_log(&nodes, 0);
    assert_int_equal(reading.damaged, 10);
    assert_int_equal(reading.command_count, 49);
    assert_memory_equal(reading.checksums, intact.checksums, sizeof intact.checksums);
    assert_non_null(strstr(reading.log.damage, FIRST_FILE));
    fl__disk_flip(disk, FIRST_FILE, tenth + FL__RECORD_COPY, 1);

    fl__disk_cut(disk, FIRST_FILE, thirtieth + 8);
    reading = read_log(&nodes, 0);
    assert_int_equal(reading.log.last, 29);
    assert_non_null(strstr(reading.log.damage, FIRST_FILE));

    /* Without a configuration before the gap, a node refuses the log. */
    fl__disk_flip(disk, FIRST_FILE, FL__SEGMENT_HEADER + fl__record_size(FL__MARK_SIZE) + FL__RECORD_COPY, 1);
    fl__disk_overwrite(disk, FIRST_FILE, tenth, zeros, sizeof zeros);
    reading = read_log(&nodes, 0);
    assert_int_equal(reading.log.last, 9);
    assert_int_equal(reading.log.commit, 0);
    assert_non_null(strstr(reading.log.damage, "ends unexpectedly"));

    fl__disk_lose(disk, FIRST_FILE);
    assert_int_equal(read_log(&nodes, 0).result, FL_EDAMAGED);
    nodes_release(&nodes);
}
