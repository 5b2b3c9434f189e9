/* wal_snapshot_test.c - what a log lets go of once snapshots are noted, what it does without one of them,
 * and what of a damaged log a snapshot makes up for. */
#include <stdio.h>
#include <stdlib.h>

#include "support/test.h"
#include "support/wal_life.h"

static struct life *begin(struct fl__disk **disk)
{
    struct life *life = calloc(1, sizeof *life);
    assert_non_null(life);
    life->term = 1;
    *disk = fl__disk_create();
    assert_true(life_begin(life, *disk, 1, 0));
    return life;
}

/* The next process on the same disk; it must find the log as it is. */
static void begin_again(struct life *life, struct fl__disk *disk)
{
    life_end(life);
    assert_true(life_begin(life, disk, 1, 0));
    life_check(life, "begun again");
}

static void end(struct life *life, struct fl__disk *disk)
{
    life_end(life);
    fl__disk_destroy(disk);
    free(life);
}

/* That are in use. */
static int count_files(const struct life *life)
{
    return (int)life->machine.wal->layout.segment_count;
}

/* Behind the marker the log goes on in its next file: so all before it can go. */
TEST(test_two_snapshots_free_the_files_before_the_older_one)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    fl_index previous = 0;
    for (int k = 0; k < 4; k++) {
        life_append(life, 30, true);
        const int before = count_files(life);
        const fl_index marker = life->commit;
        const struct fl__newest_file newest = fl__vote_newest(life->machine.vote);
        assert_true(life_take_snapshot(life, marker));
        assert_int_equal(fl__wal_compacted(life->machine.wal), previous);
        assert_true(k == 0 ? count_files(life) == before : count_files(life) < before);
        life_append(life, 1, false);
        assert_int_equal(fl__vote_newest(life->machine.vote).number, newest.number + 1);
        begin_again(life, disk);
        assert_int_equal(life->machine.found.snapshots[0].index, marker);
        assert_int_equal(life->machine.found.snapshots[1].index, previous);
        previous = marker;
    }
    end(life, disk);
}

static void on_read(struct fl__wal_read *read)
{
    read->owner = NULL;
}

TEST(test_a_file_stays_until_whoever_reads_it_has_done_so)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    const struct fl__world_settings slow = {.file_time_us_min = 1000, .file_time_us_max = 1000}, usual = {0};
    struct fl__wal_read read = {
        .first = 1, .last = 3, .size_max = UINT64_MAX, .done = on_read, .owner = life};
    life_append(life, 30, true);
    assert_true(life_take_snapshot(life, life->commit));
    life_append(life, 30, true);
    fl__world_set(life->machine.world, &slow);
    fl__wal_read(life->machine.wal, &read);
    fl__world_set(life->machine.world, &usual);
    assert_true(life_take_snapshot(life, life->commit));
    assert_int_equal(fl__wal_compacted(life->machine.wal), 31);
    assert_non_null(read.owner);
    assert_int_equal(life->machine.wal->spares.count, 0);
    fl__world_advance(life->machine.world, 1000);
    assert_null(read.owner);
    assert_int_equal(read.result, FL_OK);
    assert_true(life->machine.wal->spares.count > 0);
    for (int again = 0; again < 2; again++) {
        for (uint32_t k = 0; k < read.entry_count; k++)
            fl__entry_release(read.entries[k]);
        free(read.entries);
        if (again)
            break;
        read.owner = life;
        fl__wal_read(life->machine.wal, &read);
        fl__world_run(life->machine.world);
        assert_int_equal(read.result, FL_ESTALE);
    }
    end(life, disk);
}

/* -------------------------------------------------------------------------------------- damaged snapshots */

/* The heads of both copies, or the whole file. */
static void spoil(struct fl__disk *disk, fl_index index, bool is_gone)
{
    char path[64];
    size_t size;
    fl__snapshot_path("data", index, false, path, sizeof path);
    assert_non_null(fl__disk_bytes(disk, path, &size));
    if (is_gone)
        fl__disk_lose(disk, path);
    for (size_t at = size; !is_gone && at > size - 8192; at -= 4096)
        fl__disk_flip(disk, path, at - 4096 + 50, 1);
}

/* A log of two snapshots, which begins behind the older one. */
static struct life *begin_cut(struct fl__disk **disk)
{
    struct life *life = begin(disk);
    for (int k = 0; k < 2; k++) {
        life_append(life, 30, true);
        assert_true(life_take_snapshot(life, life->commit));
    }
    life_append(life, 3, false);
    assert_int_equal(fl__wal_compacted(life->machine.wal), 31);
    return life;
}

TEST(test_either_of_two_snapshots_will_do)
{
    for (int way = 0; way < 4; way++) {
        struct fl__disk *disk;
        struct life *life = begin_cut(&disk);
        struct fl__snapshot_id noted[2];
        const fl_index bad = way % 2 ? 31 : 62, good = way % 2 ? 62 : 31;
        life_end(life);
        spoil(disk, bad, way / 2);
        life->noted.index = good;
        assert_true(life_begin(life, disk, 1, 0));
        life_check(life, "one snapshot is damaged");
        assert_int_equal(life->machine.found.snapshots[0].index, good);
        assert_int_equal(life->machine.found.snapshots[1].index, 0);
        life_append(life, 10, true);
        assert_true(life_take_snapshot(life, life->commit)); /* Noted beside the good one. */
        fl__wal_snapshots(life->machine.wal, noted);
        assert_int_equal(noted[1].index, good);
        begin_again(life, disk);
        end(life, disk);
    }
}

TEST(test_a_cut_log_without_any_snapshot_is_refused)
{
    struct fl__disk *disk;
    struct life *life = begin_cut(&disk);
    life_end(life);
    spoil(disk, 31, false);
    spoil(disk, 62, true);
    boot(&life->machine, disk);
    assert_int_equal(open_log(&life->machine), FL_EDAMAGED);
    assert_non_null(strstr(life->machine.report.text, "data/snapshot-000000000000003e"));
    assert_non_null(strstr(life->machine.report.text, "any member's copy"));
    halt(&life->machine);
    fl__disk_destroy(disk);

    *life = (struct life){.term = 1};
    disk = fl__disk_create();
    assert_true(life_begin(life, disk, 1, 0));
    life_append(life, 30, true);
    assert_true(life_take_snapshot(life, 31));
    life_end(life);
    spoil(disk, 31, true); /* The whole log is still there. */
    life->noted.index = 0;
    assert_true(life_begin(life, disk, 1, 0));
    life_check(life, "the only snapshot is gone");
    end(life, disk);
}

/* ------------------------------------------------------------------------------------------ a damaged log */

/* Where an entry's body is on the disk. */
struct place {
    struct fl__disk *disk;
    const struct fl__entry *entry;
    char path[64];
    size_t offset;
};

static void look(void *context, const char *path)
{
    struct place *place = context;
    size_t size;
    const uint8_t *bytes = fl__disk_bytes(place->disk, path, &size);
    for (size_t at = 0; strstr(path, "/log-") && at + place->entry->size <= size; at += 8) {
        if (memcmp(bytes + at, place->entry->body, place->entry->size) != 0)
            continue;
        snprintf(place->path, sizeof place->path, "%s", path);
        place->offset = at;
    }
}

static struct place find_entry(struct life *life, struct fl__disk *disk, fl_index index)
{
    struct fl__entry *entry = life_make_entry(life_newest(life), index);
    struct place place = {.disk = disk, .entry = entry};
    fl__disk_each(disk, look, &place);
    fl__entry_release(entry);
    assert_true(place.offset > 0);
    return place;
}

TEST(test_nobody_misses_a_damaged_entry_that_a_snapshot_covers)
{
    for (fl_index index = 40; index < 66; index += 23) {
        struct fl__disk *disk;
        struct life *life = begin_cut(&disk);
        const struct place place = find_entry(life, disk, index);
        life_end(life);
        fl__disk_flip(disk, place.path, place.offset + 41, 1);
        boot(&life->machine, disk);
        assert_int_equal(open_log(&life->machine), FL_OK);
        assert_int_equal(life->machine.found.last, 65);
        assert_int_equal(life->machine.found.damaged, index > 62 ? index : 0);
        assert_int_equal(life->machine.found.compacted, index > 62 ? 31 : index);
        halt(&life->machine);
        fl__disk_destroy(disk);
        free(life);
    }
}

/* Opens a copy of the disk on which a part of a file is gone. What was committed up to the snapshot is there
 * in any case; and the whole log, or what it was once and its last entry. True: the latter. */
static bool open_broken(const struct life *life, struct fl__disk *disk, const char *path, size_t from,
                        size_t size)
{
    static const uint8_t nothing[SEGMENT_SIZE * 4];
    struct fl__disk *copy = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
    const struct life_log *log = &life->logs[life->steps];
    struct machine machine;
    assert_true(size <= sizeof nothing);
    fl__disk_overwrite(copy, path, from, nothing, size);
    boot(&machine, copy);
    assert_int_equal(open_log(&machine), FL_OK);
    const struct fl__wal_recovered *found = &machine.found;
    for (fl_index index = 1; index <= found->snapshots[0].index; index++)
        assert_int_equal(fl__wal_term_at(machine.wal, index), log->entries[index].term);
    const bool is_lost = found->lost > 0;
    if (is_lost) {
        assert_int_equal(found->lost, log->last);
        assert_int_equal(found->lost_term, log->entries[log->last].term);
    } else {
        assert_int_equal(found->last, log->last);
        for (fl_index index = 1; index <= log->last; index++)
            assert_int_equal(fl__wal_term_at(machine.wal, index), log->entries[index].term);
    }
    halt(&machine);
    fl__disk_destroy(copy);
    return is_lost;
}

/* Entries were cut and replaced, before the snapshot and behind it: what is left of an older file may tell of
 * entries that did not last. */
TEST(test_wherever_an_older_file_breaks_off_what_a_snapshot_has_is_there)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    unsigned lost = 0, whole = 0;
    life_append(life, 20, true);
    assert_true(life_take_snapshot(life, life->commit));
    for (int k = 0; k < 4; k++) {
        life_append(life, 10, false);
        life->term++;
        life_cut(life, life_newest(life)->last - 6);
        life_append(life, 10, false);
        if (k == 1)
            assert_true(life_take_snapshot(life, life_newest(life)->last - 5));
    }
    const struct fl__layout *layout = &life->machine.wal->layout;
    const uint64_t first = layout->segments[0].number, newest = fl__vote_newest(life->machine.vote).number;
    life_end(life);
    assert_true(newest > first + 1);
    for (uint64_t number = first; number < newest; number++) {
        char path[64];
        size_t size;
        fl__segment_path("data", number, path, sizeof path);
        assert_non_null(fl__disk_bytes(disk, path, &size));
        for (size_t from = FL__SEGMENT_HEADER; from + 400 < size; from += 104) {
            const bool is_lost = open_broken(life, disk, path, from, from % 3 ? 200 : size - from);
            lost += is_lost;
            whole += !is_lost;
        }
    }
    assert_true(lost > 10 && whole > 10);
    fl__disk_destroy(disk);
    free(life);
}

/* The log breaks off below its newest snapshot, which then takes its place; of what was behind that it is
 * known that it is lost. */
TEST(test_a_snapshot_takes_the_place_of_a_log_that_ends_before_it)
{
    for (int more = 0; more < 2; more++) {
        struct fl__disk *disk;
        struct life *life = begin(&disk);
        size_t size;
        life_append(life, 30, false);
        assert_true(life_take_snapshot(life, 30));
        if (more)
            life_append(life, 1, false);
        const struct place place = find_entry(life, disk, 30);
        fl__world_advance(life->machine.world, 2000000); /* The log's end is noted. */
        life_end(life);
        assert_non_null(fl__disk_bytes(disk, place.path, &size));
        uint8_t *zeros = calloc(1, size);
        assert_non_null(zeros);
        fl__disk_overwrite(disk, place.path, place.offset - FL__RECORD_COPY, zeros,
                           size - place.offset + FL__RECORD_COPY);
        free(zeros);
        for (int again = 0; again < 2; again++) {
            assert_true(life_begin(life, disk, 1, 0));
            assert_int_equal(life->machine.found.last, 30);
            assert_int_equal(life->machine.found.compacted, 30);
            assert_int_equal(life->machine.found.lost, more ? 31 : 0);
            assert_int_equal(life->machine.found.commit, 30);
            assert_int_equal(life->machine.found.configuration->index, 1);
            life_end(life);
        }
        assert_true(life_begin(life, disk, 1, 0));
        fl__wal_flush(life->machine.wal);
        fl__world_run(life->machine.world);
        assert_true(count_files(life) <= 1);
        end(life, disk);
    }
}

/* What is on the disk there is still the log of an earlier leader. */
TEST(test_a_snapshot_is_not_noted_before_what_it_was_taken_of_is_durable)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    struct fl__snapshot_id noted[2];
    const struct fl__memory_failure failure = {
        .call = FL__CALL_WRITE, .path = "log-", .count = UINT64_MAX, .error = FL_ENOSPC};
    life_append(life, 10, false);
    fl__memory_fail(life->machine.io, &failure);
    life->term++;
    life_cut(life, 5);
    life_append(life, 5, false);
    assert_false(life_take_snapshot(life, 8));
    fl__wal_snapshots(life->machine.wal, noted);
    assert_int_equal(noted[0].index, 0);
    fl__memory_fail(life->machine.io, &(struct fl__memory_failure){0});
    fl__world_advance(life->machine.world, 6000000);
    assert_int_equal(life->snapshots, 1);
    begin_again(life, disk);
    end(life, disk);
}

static void on_noted(void *context, int result)
{
    assert_int_equal(result, FL_OK);
    *(bool *)context = true;
}

/* What it was taken of is committed, and the log is given it only later: it has another entry there. */
TEST(test_a_snapshot_of_what_the_log_was_not_given_yet_is_not_noted)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    bool is_noted = false;
    life_append(life, 10, false);
    struct fl__snapshot_id later = life_write_snapshot(life, 8);
    later.term = life->term + 1;
    fl__wal_snapshot(life->machine.wal, &later, on_noted, &is_noted);
    fl__world_advance(life->machine.world, 1000000);
    assert_false(is_noted);
    life->term++;
    life_cut(life, 5);
    life_append(life, 5, false);
    fl__world_advance(life->machine.world, 1000000);
    assert_true(is_noted);
    end(life, disk);
}

/* --------------------------------------------------------------------------------------------- installing */

TEST(test_an_installed_snapshot_takes_the_place_of_all_files)
{
    struct fl__disk *disk;
    struct life *life = begin_cut(&disk);
    assert_true(life_install(life, 4));
    assert_int_equal(life->machine.durable, life->steps);
    assert_int_equal(fl__wal_compacted(life->machine.wal), 69);
    assert_int_equal(fl__wal_used(life->machine.wal), 0);
    assert_true(count_files(life) <= 1); /* The next one. */
    assert_false(life_take_snapshot(life, 67));
    assert_int_equal(life->stale, 1);
    assert_true(life_take_snapshot(life, 69)); /* It is noted already. */
    begin_again(life, disk);
    assert_int_equal(life->machine.found.last, 69);
    life_append(life, 10, true);
    assert_true(life_take_snapshot(life, life->commit));
    begin_again(life, disk);
    end(life, disk);
}

/* What waits for space is void once a snapshot comes, which needs none in the log's file. */
TEST(test_a_log_that_waits_for_space_is_replaced_at_once)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    const struct fl__memory_failure failure = {
        .call = FL__CALL_WRITE, .path = "log-", .count = UINT64_MAX, .error = FL_ENOSPC};
    life_append(life, 10, false);
    fl__memory_fail(life->machine.io, &failure);
    life_append(life, 2, false);
    assert_int_equal(life->machine.durable, 10);
    assert_true(life->machine.full);
    assert_true(life_install(life, 3));
    assert_int_equal(life->machine.durable, 13);
    assert_false(life->machine.full);
    fl__memory_fail(life->machine.io, &(struct fl__memory_failure){0});
    life_append(life, 2, false);
    assert_int_equal(life->machine.durable, 15);
    begin_again(life, disk);
    assert_int_equal(life->machine.found.last, 17);
    end(life, disk);
}

/* --------------------------------------------------------------------------------------------------- room */

/* At its limit the log takes what nobody can refuse: markers, and terms that open. Then it has room again. */
TEST(test_a_full_log_takes_a_marker_and_has_room_after_two_snapshots)
{
    struct fl__disk *disk;
    struct life *life = begin(&disk);
    life_end(life);
    boot(&life->machine, disk);
    life->machine.log_size_max = 8 * SEGMENT_SIZE;
    assert_int_equal(open_log(&life->machine), FL_OK);
    int room = FL_OK;
    while (room != FL_ELOGFULL) {
        life_append(life, 1, false);
        assert_true(life->commit < 200);
        while ((room = fl__wal_room(life->machine.wal, 1, 740)) == FL_EFULL)
            fl__world_advance(life->machine.world, 1000);
        assert_true(fl__wal_used(life->machine.wal) <= life->machine.log_size_max);
    }
    assert_true(fl__wal_used(life->machine.wal) > 7 * SEGMENT_SIZE);
    for (int k = 0; k < 2; k++) {
        life_append(life, 3, true);
        assert_int_equal(fl__wal_room(life->machine.wal, 1, 740), FL_ELOGFULL);
        assert_int_equal(life->machine.durable, life->steps);
        assert_true(life_take_snapshot(life, life->commit));
    }
    fl__wal_make_room(life->machine.wal, 1, 740);
    fl__world_run(life->machine.world);
    assert_int_equal(fl__wal_room(life->machine.wal, 1, 740), FL_OK);
    begin_again(life, disk);
    end(life, disk);
}

/* A directory that has lost its identity does not look unused. */
TEST(test_a_log_owns_its_snapshots_and_the_file_that_is_being_made)
{
    assert_true(fl__wal_owns("log-0000000000000001") && fl__wal_owns("log-next"));
    assert_true(fl__wal_owns("snapshot-000000000000001f"));
    assert_true(fl__wal_owns("snapshot-000000000000001f.part"));
    assert_false(fl__wal_owns("snapshot-1f") || fl__wal_owns("log-1") || fl__wal_owns("lock"));
}
