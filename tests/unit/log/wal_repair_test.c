/* wal_repair_test.c - payloads that the disk has lost are put back into their places: then the files are what
 * they were, byte for byte, and the log is whole also for the next process. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "io/memory.h"
#include "log/records.h"
#include "support/seeds.h"
#include "support/test.h"
#include "support/wal_machine.h"

enum { LAST = 30, PAGE = 4096, LARGE = 3 * PAGE };

#define FIRST_FILE "data/log-0000000000000001"

/* ------------------------------------------------------------------------------------------------ helpers */

static void open_it(struct machine *machine, struct fl__disk *disk)
{
    boot(machine, disk);
    machine->segment_size = 4 * LARGE;
    assert_int_equal(open_log(machine), FL_OK);
}

/* Entries of `size` bytes in several files, closed. */
static struct fl__disk *make_log(size_t size)
{
    struct machine machine;
    struct fl__disk *disk = fl__disk_create();
    open_it(&machine, disk);
    for (fl_index index = 1; index <= LAST; index++)
        append_plain(&machine, index, size);
    halt(&machine);
    return disk;
}

/* Where in the first file the record of this entry begins. */
static size_t place_of(struct fl__disk *disk, fl_index index)
{
    struct machine machine;
    struct fl__disk *copy = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
    open_it(&machine, copy);
    const uint64_t identity = machine.wal->layout.segments[0].identity;
    struct fl__record record;
    size_t size, at = FL__SEGMENT_HEADER, begin = 0;
    const uint8_t *bytes = fl__disk_bytes(disk, FIRST_FILE, &size);
    while (fl__record_next_copy(bytes, size, identity, &at, &record, &begin)) {
        if ((uint32_t)record.kind <= FL_ENTRY_CONFIGURATION && record.index == index)
            break;
        at = begin + fl__record_size(record.size);
    }
    assert_int_equal(record.index, index);
    halt(&machine);
    fl__disk_destroy(copy);
    return begin;
}

static struct fl__entry *make_entry(fl_index index, size_t size, char letter)
{
    char data[LARGE];
    memset(data, letter, size);
    const struct fl__entry model = {.index = index, .term = 1, .kind = FL_ENTRY_COMMAND};
    struct fl__entry *entry = fl__entry_create(NULL, &model, data, size);
    assert_non_null(entry);
    return entry;
}

static int fill(struct machine *machine, fl_index index, size_t size, char letter)
{
    struct fl__entry *entry = make_entry(index, size, letter);
    int result = fl__wal_fill(machine->wal, entry);
    fl__entry_release(entry);
    fl__world_advance(machine->world, 1000000);
    return result;
}

static void on_read(struct fl__wal_read *read)
{
    read->owner = NULL;
}

/* Reads one entry. */
static int read_one(struct machine *machine, fl_index index)
{
    struct fl__wal_read read = {
        .first = index, .last = index, .size_max = 1, .done = on_read, .owner = machine};
    fl__wal_read(machine->wal, &read);
    fl__world_advance(machine->world, 1000);
    assert_null(read.owner);
    for (uint32_t k = 0; k < read.entry_count; k++)
        fl__entry_release(read.entries[k]);
    free(read.entries);
    return read.result;
}

/* The file is as it was there, up to `size`. */
static void check_file(struct fl__disk *disk, struct fl__disk *before, size_t size)
{
    size_t all, all_before;
    const uint8_t *bytes = fl__disk_bytes(disk, FIRST_FILE, &all);
    const uint8_t *old = fl__disk_bytes(before, FIRST_FILE, &all_before);
    assert_int_equal(all, all_before);
    assert_memory_equal(bytes, old, size);
}

static fl_index first_hole(const struct machine *machine)
{
    const struct fl__log_hole *hole = fl__wal_hole(machine->wal, 0);
    return hole ? hole->index : 0;
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_each_damaged_payload_is_known_and_comes_back_to_its_place)
{
    struct machine machine;
    struct fl__disk *disk = make_log(300);
    struct fl__disk *before = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
    for (fl_index index = 3; index <= 9; index += 3)
        fl__disk_flip(disk, FIRST_FILE, place_of(before, index) + 200, 4);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 3);
    for (uint32_t k = 0; k < 3; k++) {
        assert_int_equal(fl__wal_hole(machine.wal, k)->index, 3 * k + 3);
        assert_int_equal(fl__wal_hole(machine.wal, k)->term, 1);
        assert_int_equal(fl__wal_hole(machine.wal, k)->size, 300 + FL__ENVELOPE_SIZE);
    }
    assert_null(fl__wal_hole(machine.wal, 3));
    assert_int_equal(fill(&machine, 6, 300, 'x'), FL_OK);
    assert_int_equal(fill(&machine, 3, 300, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 9);
    assert_int_equal(fill(&machine, 9, 300, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 0);
    assert_int_equal(read_one(&machine, 6), FL_OK);
    halt(&machine);
    check_file(disk, before, place_of(before, 9) + 500);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 0);
    assert_int_equal(machine.found.last, LAST);
    halt(&machine);
    fl__disk_destroy(disk);
    fl__disk_destroy(before);
}

TEST(test_another_payload_is_not_taken)
{
    struct machine machine;
    struct fl__disk *disk = make_log(300);
    fl__disk_flip(disk, FIRST_FILE, place_of(disk, 4) + 200, 4);
    open_it(&machine, disk);
    assert_int_equal(fill(&machine, 4, 300, 'y'), FL_ESTALE);
    assert_int_equal(fill(&machine, 4, 299, 'x'), FL_ESTALE);
    assert_int_equal(fill(&machine, 5, 300, 'x'), FL_ESTALE);
    assert_int_equal(first_hole(&machine), 4);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* The same, of entries that are written together. */
static struct fl__disk *make_log_at_once(size_t size)
{
    struct machine machine;
    struct fl__disk *disk = fl__disk_create();
    open_it(&machine, disk);
    for (fl_index index = 1; index <= LAST; index++) {
        struct fl__entry *entry = make_entry(index, size, 'x');
        assert_int_equal(fl__wal_append(machine.wal, entry), FL_OK);
        fl__entry_release(entry);
        fl__wal_ticket(machine.wal, index);
        if (index % 5 == 0)
            fl__wal_flush(machine.wal);
        fl__world_run(machine.world);
    }
    halt(&machine);
    return disk;
}

/* Pages that cannot be read are written as a whole: only once all is known that stood in them. */
TEST(test_pages_that_cannot_be_read_are_written_once_all_is_known_that_was_in_them)
{
    struct machine machine;
    struct fl__disk *disk = make_log_at_once(LARGE / 2);
    struct fl__disk *before = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
    /* The end of entry 2, and the beginning of entry 3. */
    const size_t page = place_of(before, 3) / PAGE * PAGE;
    fl__disk_set_unreadable(disk, FIRST_FILE, page, PAGE);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 2);
    assert_int_equal(fl__wal_hole(machine.wal, 1)->index, 3);
    assert_int_equal(fill(&machine, 2, LARGE / 2, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 2); /* Entry 3 is not known yet. */
    assert_true(fl__wal_hole(machine.wal, 0)->is_filled);
    assert_int_equal(fill(&machine, 3, LARGE / 2, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 0);
    halt(&machine);
    check_file(disk, before, page + 2 * (size_t)PAGE);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 0);
    halt(&machine);
    fl__disk_destroy(disk);
    fl__disk_destroy(before);
}

TEST(test_damage_that_a_read_finds_is_a_hole)
{
    struct machine machine;
    struct fl__disk *disk = make_log(300);
    const size_t at = place_of(disk, 5);
    open_it(&machine, disk);
    assert_int_equal(first_hole(&machine), 0);
    fl__disk_flip(disk, FIRST_FILE, at + 200, 1);
    assert_int_equal(read_one(&machine, 5), FL_EDAMAGED);
    assert_int_equal(first_hole(&machine), 5);
    assert_true(fl__wal_hole(machine.wal, 0)->is_known);
    assert_int_equal(fill(&machine, 5, 300, 'x'), FL_OK);
    assert_int_equal(read_one(&machine, 5), FL_OK);
    assert_int_equal(first_hole(&machine), 0);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* Small records lie in one page as a whole: nothing is left of them, and no payload helps. */
TEST(test_records_that_are_lost_as_a_whole_are_told_from_others)
{
    struct machine machine;
    struct fl__disk *disk = make_log(100);
    open_it(&machine, disk);
    fl__disk_set_unreadable(disk, FIRST_FILE, 0, PAGE);
    assert_int_equal(read_one(&machine, 4), FL_EDAMAGED);
    assert_int_equal(first_hole(&machine), 4);
    assert_false(fl__wal_hole(machine.wal, 0)->is_known);
    assert_int_equal(fill(&machine, 4, 100, 'x'), FL_ESTALE);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* The file that the log is written to gives way to the next, also where nobody writes anything. */
TEST(test_the_newest_file_is_mended_once_the_log_goes_on_in_the_next)
{
    struct machine machine;
    struct fl__disk *disk = fl__disk_create();
    open_it(&machine, disk);
    for (fl_index index = 1; index <= 5; index++)
        append_plain(&machine, index, 300);
    halt(&machine);
    fl__disk_flip(disk, FIRST_FILE, place_of(disk, 2) + 200, 1);
    open_it(&machine, disk);
    assert_int_equal(first_hole(&machine), 2);
    assert_int_equal(fill(&machine, 2, 300, 'x'), FL_OK);
    fl__world_advance(machine.world, 10000000);
    assert_int_equal(first_hole(&machine), 0);
    append_plain(&machine, 6, 300);
    halt(&machine);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 0);
    assert_int_equal(machine.found.last, 6);
    halt(&machine);
    fl__disk_destroy(disk);
}

TEST(test_what_is_cut_is_not_missed_and_a_late_payload_changes_nothing)
{
    struct machine machine;
    struct fl__disk *disk = make_log(300);
    fl__disk_flip(disk, FIRST_FILE, place_of(disk, 8) + 200, 1);
    open_it(&machine, disk);
    assert_int_equal(fl__wal_truncate(machine.wal, 8), FL_OK);
    assert_int_equal(first_hole(&machine), 0);
    struct fl__entry *late = make_entry(8, 300, 'x');
    assert_int_equal(fl__wal_fill(machine.wal, late), FL_ESTALE);
    fl__entry_release(late);
    append_plain(&machine, 8, 50);
    assert_int_equal(read_one(&machine, 8), FL_OK);
    halt(&machine);
    open_it(&machine, disk);
    assert_int_equal(machine.found.damaged, 0);
    assert_int_equal(machine.found.last, 8);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* Wherever the power fails, the next process finds the same log: that entry is there, or is still missing.
 * */
TEST(test_a_crash_while_a_payload_is_written_harms_nothing)
{
    struct fl__disk *damaged = make_log(LARGE / 2);
    fl__disk_flip(damaged, FIRST_FILE, place_of(damaged, 2) + 200, 1);
    unsigned still = 0, mended = 0;
    for (uint64_t seed = 0; seed < seeds_count(60, 2000); seed++) {
        struct machine machine;
        struct fl__disk *disk = fl__disk_after_power_loss(damaged, FL__SURVIVES_ALL, 0);
        open_it(&machine, disk);
        struct fl__entry *entry = make_entry(2, LARGE / 2, 'x');
        assert_int_equal(fl__wal_fill(machine.wal, entry), FL_OK);
        fl__entry_release(entry);
        for (uint64_t k = 0; k < seed % 6; k++)
            if (!fl__world_step(machine.world))
                break;
        struct fl__disk *after = fl__disk_after_power_loss(disk, FL__SURVIVES_SOME, seed);
        halt(&machine);
        open_it(&machine, after);
        assert_int_equal(machine.found.last, LAST);
        assert_true(machine.found.damaged == 0 || machine.found.damaged == 2);
        still += machine.found.damaged == 2;
        mended += machine.found.damaged == 0;
        halt(&machine);
        fl__disk_destroy(after);
        fl__disk_destroy(disk);
    }
    assert_true(still > 0 && mended > 0);
    fl__disk_destroy(damaged);
}

TEST(test_a_payload_that_cannot_be_written_may_come_again)
{
    struct machine machine;
    struct fl__disk *disk = make_log(LARGE / 2);
    fl__disk_flip(disk, FIRST_FILE, place_of(disk, 2) + 200, 1);
    open_it(&machine, disk);
    const struct fl__memory_failure failure = {.call = FL__CALL_WRITE, .count = 1, .error = FL_EIO};
    fl__memory_fail(machine.io, &failure);
    assert_int_equal(fill(&machine, 2, LARGE / 2, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 2);
    assert_false(fl__wal_hole(machine.wal, 0)->is_filled);
    assert_int_equal(fill(&machine, 2, LARGE / 2, 'x'), FL_OK);
    assert_int_equal(first_hole(&machine), 0);
    assert_false(machine.failed);
    halt(&machine);
    fl__disk_destroy(disk);
}
