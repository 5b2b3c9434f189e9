/* wal_end_test.c - the note of where the log ends: what is damaged before it is no tear, however much of the
 * log's end it takes with it; and nothing that is merely torn is taken for damage. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "io/memory.h"
#include "log/records.h"
#include "support/test.h"
#include "support/wal_steps.h"

#define SECOND 1000000

static const char *newest_path(struct fl__disk *disk)
{
    static char path[64];
    struct machine machine;
    boot(&machine, disk);
    assert_int_equal(open_vote(&machine), FL_OK);
    fl__segment_path("data", fl__vote_newest(machine.vote).number, path, sizeof path);
    halt(&machine);
    return path;
}

static size_t used_bytes(struct fl__disk *disk, const char *path)
{
    size_t size;
    const uint8_t *bytes = fl__disk_bytes(disk, path, &size);
    while (size > 0 && bytes[size - 1] == 0)
        size--;
    return (size + 7) & ~(size_t)7;
}

/* Something else stands there: zeros, or noise. */
static void spoil(struct fl__disk *disk, const char *path, size_t from, size_t size, bool is_noise)
{
    uint8_t *bytes = calloc(1, size);
    assert_non_null(bytes);
    for (size_t k = 0; is_noise && k < size; k++)
        bytes[k] = (uint8_t)((from + k) * 2654435761u >> 13);
    fl__disk_overwrite(disk, path, from, bytes, size);
    free(bytes);
}

/* Entries up to `last`, as a leader of that term may send them, one at a time. */
static void send_again(struct machine *machine, fl_term term, fl_index last)
{
    for (fl_index index = machine->found.last + 1; index <= last; index++) {
        const struct fl__entry model = {.index = index, .term = term, .kind = FL_ENTRY_COMMAND};
        struct fl__entry *entry = fl__entry_create(NULL, &model, "again", 5);
        assert_non_null(entry);
        assert_int_equal(fl__wal_append(machine->wal, entry), FL_OK);
        fl__entry_release(entry);
        fl__wal_ticket(machine->wal, index);
        fl__wal_flush(machine->wal);
        fl__world_run(machine->world);
    }
}

/* It is remembered over any number of starts, and over files, until there is as much again. */
static void check_recovery(struct fl__disk *disk, fl_term term, fl_index last)
{
    struct machine machine;
    for (fl_index next = 0; next <= last; next++) {
        boot(&machine, disk);
        assert_int_equal(open_log(&machine), FL_OK);
        if (machine.found.lost == 0) {
            assert_true(machine.found.last >= last);
            assert_int_equal(fl__wal_term_at(machine.wal, machine.found.last), term);
            halt(&machine);
            return;
        }
        assert_int_equal(machine.found.lost, last);
        assert_int_equal(machine.found.lost_term, term);
        assert_non_null(strstr(machine.found.damage, "went up to"));
        send_again(&machine, term, machine.found.last + 1);
        halt(&machine);
    }
    fail();
}

/* Opens a copy of the disk with this damage. True: its end is lost, and it says so. */
static bool open_damaged(struct fl__disk *disk, const char *path, size_t from, size_t size, bool is_noise)
{
    struct machine machine;
    struct fl__disk *copy = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
    fl_term term;
    fl_index last = steps_last(STEPS, &term);
    spoil(copy, path, from, size, is_noise);
    boot(&machine, copy);
    int result = open_log(&machine);
    bool is_lost = machine.found.lost != 0, is_damaged = machine.found.damaged != 0;
    if (result != FL_OK) {
        assert_int_equal(result, FL_EDAMAGED);
    } else {
        steps_check(&machine, is_lost ? 0 : STEPS, "damaged from", from, size);
        assert_true(!is_lost || (machine.found.lost == last && machine.found.lost_term == term));
    }
    halt(&machine);
    if (result == FL_OK && is_lost && !is_damaged && from % 64 == 0)
        check_recovery(copy, term, last);
    fl__disk_destroy(copy);
    return is_lost;
}

/* Any part of the newest file, from one sector to all that follows: the whole log, or one that says what it
 * lacks, or a refusal. */
TEST(test_whatever_is_damaged_before_the_note_is_never_a_tear)
{
    struct fl__disk *disk = steps_make_log(STEPS);
    const char *path = newest_path(disk);
    size_t used = used_bytes(disk, path);
    unsigned lost = 0;
    for (size_t from = FL__SEGMENT_HEADER; from < used; from += 8) {
        for (int noise = 0; noise < 2; noise++) {
            lost += open_damaged(disk, path, from, 16, noise);
            lost += open_damaged(disk, path, from, 512, noise);
            lost += open_damaged(disk, path, from, SEGMENT_SIZE - from, noise);
        }
    }
    assert_true(lost > 100);
    fl__disk_destroy(disk);
}

/* The same of all files before it: what stands behind such a gap is there, and nobody can tell which entries
 * it has. It ends with the gap, too. */
TEST(test_a_log_that_breaks_off_in_an_older_file_says_what_it_lacks)
{
    struct fl__disk *disk = steps_make_log(STEPS);
    char newest[64], path[64];
    unsigned lost = 0, files = 0;
    snprintf(newest, sizeof newest, "%s", newest_path(disk));
    for (uint64_t number = 1; fl__segment_path("data", number, path, sizeof path), strcmp(path, newest) != 0;
         number++) {
        size_t used = used_bytes(disk, path), size;
        assert_non_null(fl__disk_bytes(disk, path, &size));
        files++;
        for (size_t from = FL__SEGMENT_HEADER; from < used; from += 32) {
            const bool is_noise = from % 64 == 0;
            lost += open_damaged(disk, path, from, 16, is_noise);
            lost += open_damaged(disk, path, from, size - from < 512 ? size - from : 512, is_noise);
            lost += open_damaged(disk, path, from, size - from, is_noise);
        }
    }
    assert_true(files > 2 && lost > 100);
    fl__disk_destroy(disk);
}

/* Power fails in any call while such a log is opened and goes on. What it was given since and called durable
 * is there, and what it lacked before it still knows. */
TEST(test_a_log_goes_on_behind_a_gap_wherever_power_fails)
{
    static const char path[] = "data/log-0000000000000002";
    struct fl__disk *disk = steps_make_log(STEPS);
    fl_term term;
    const fl_index last = steps_last(STEPS, &term);
    spoil(disk, path, 700, 300, true);
    for (uint64_t call = 1; call < 90; call++) {
        struct machine machine;
        struct fl__disk *copy = fl__disk_after_power_loss(disk, FL__SURVIVES_ALL, 0);
        fl_index known = 0;
        boot(&machine, copy);
        fl__memory_crash_at(machine.io, call);
        if (open_log(&machine) == FL_OK) {
            known = machine.found.last;
            send_again(&machine, term, known + 3);
            known = machine.durable > known ? machine.durable : known;
        }
        halt(&machine);
        for (uint64_t choice = 0; choice < 4; choice++) {
            struct fl__disk *found = fl__disk_after_power_loss(
                copy, choice == 0 ? FL__SURVIVES_NONE : FL__SURVIVES_SOME, choice * 7919 + call);
            boot(&machine, found);
            assert_int_equal(open_log(&machine), FL_OK);
            assert_true(machine.found.last >= known);
            assert_int_equal(machine.found.lost, machine.found.last < last ? last : 0);
            halt(&machine);
            fl__disk_destroy(found);
        }
        fl__disk_destroy(copy);
    }
    fl__disk_destroy(disk);
}

/* What came behind the note counts too, as far as it can be read. */
TEST(test_what_was_written_since_the_note_is_remembered_where_the_log_breaks_off_before_it)
{
    static const char path[] = "data/log-0000000000000001";
    struct machine machine;
    struct fl__disk *disk = steps_make_log(1);
    boot(&machine, disk);
    assert_int_equal(open_log(&machine), FL_OK);
    size_t begin = used_bytes(disk, path);
    append_plain(&machine, 2, 300);
    append_plain(&machine, 3, 300);
    fl__world_advance(machine.world, 2 * SECOND);
    size_t noted = (size_t)fl__vote_end(machine.vote).offset;
    assert_int_equal(noted, used_bytes(disk, path));
    for (fl_index index = 4; index < 6; index++) {
        const struct fl__entry model = {.index = index, .term = index, .kind = FL_ENTRY_COMMAND};
        struct fl__entry *entry = fl__entry_create(NULL, &model, "later", 5);
        assert_int_equal(fl__wal_append(machine.wal, entry), FL_OK);
        fl__entry_release(entry);
        fl__wal_ticket(machine.wal, index);
        fl__wal_flush(machine.wal);
        while (machine.durable < index)
            assert_true(fl__world_step(machine.world));
    }
    fl__memory_crash(machine.io);
    halt(&machine);
    spoil(disk, path, begin, noted - begin, true);
    boot(&machine, disk);
    assert_int_equal(open_log(&machine), FL_OK);
    assert_int_equal(machine.found.last, 1);
    assert_int_equal(machine.found.lost, 5);
    assert_int_equal(machine.found.lost_term, 5);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* A disk on which one second passes after another: writes go on, and none of them waits for the note. */
TEST(test_under_load_the_end_is_noted_every_second_and_no_write_waits_for_it)
{
    struct machine machine;
    struct fl__disk *disk = fl__disk_create();
    boot(&machine, disk);
    machine.segment_size = (uint64_t)1 << 20;
    assert_int_equal(open_log(&machine), FL_OK);
    append_plain(&machine, 1, 10);
    uint64_t notes = 0;
    fl_time_us begin = machine.io->vtable->now(machine.io), noted_at = begin;
    struct fl__log_end noted = fl__vote_end(machine.vote);
    for (fl_index index = 2; machine.io->vtable->now(machine.io) - begin < 5 * SECOND; index++) {
        const struct fl__entry model = {.index = index, .term = 1, .kind = FL_ENTRY_COMMAND};
        struct fl__entry *entry = fl__entry_create(NULL, &model, "x", 1);
        assert_int_equal(fl__wal_append(machine.wal, entry), FL_OK);
        fl__entry_release(entry);
        fl__wal_ticket(machine.wal, index);
        fl__wal_flush(machine.wal);
        fl__world_advance(machine.world, 20000);
        assert_int_equal(machine.durable, index);
        struct fl__log_end end = fl__vote_end(machine.vote);
        if (!fl__log_end_is_later(&end, &noted))
            continue;
        fl_time_us now = machine.io->vtable->now(machine.io);
        assert_true(now - noted_at <= SECOND + 100000);
        assert_true(end.last <= machine.durable && end.last + 2 >= machine.durable);
        noted_at = now;
        noted = end;
        notes++;
    }
    assert_true(notes >= 4 && notes <= 6);
    fl__world_advance(machine.world, 2 * SECOND);
    noted = fl__vote_end(machine.vote);
    assert_int_equal(noted.offset, used_bytes(disk, "data/log-0000000000000001")); /* The last mark, too. */
    uint64_t calls = fl__memory_calls(machine.io);
    fl__world_advance(machine.world, 10 * SECOND);
    assert_int_equal(fl__memory_calls(machine.io), calls); /* A log at rest has nothing to note. */
    halt(&machine);
    fl__disk_destroy(disk);
}

/* A note that fails is a vote that fails: what is on the disk then is not known. */
TEST(test_a_note_that_fails_stops_the_log)
{
    struct machine machine;
    struct fl__disk *disk = fl__disk_create();
    const struct fl__memory_failure failure = {
        .call = FL__CALL_SYNC_OF_WRITE, .path = "vote-2", .count = 1, .error = FL_EIO};
    boot(&machine, disk);
    assert_int_equal(open_log(&machine), FL_OK);
    append_plain(&machine, 1, 10);
    assert_false(machine.failed);
    fl__memory_fail(machine.io, &failure);
    append_plain(&machine, 2, 10);
    assert_false(machine.failed);
    fl__world_advance(machine.world, 2 * SECOND);
    assert_true(machine.failed);
    halt(&machine);
    fl__disk_destroy(disk);
}

/* Power fails in any call, notes among them, and again in any call of the recovery. What was durable is
 * there, and nothing counts as lost. */
TEST(test_no_loss_of_power_looks_like_damage)
{
    for (uint64_t call = 1; call < 300; call++) {
        struct machine machine;
        struct fl__disk *disk = fl__disk_create();
        boot(&machine, disk);
        fl__memory_crash_at(machine.io, call);
        for (int k = 0; k < 12 && (k > 0 || open_log(&machine) == FL_OK); k += 4) {
            steps_take(&machine, k, k + 4);
            fl__world_advance(machine.world, 2 * SECOND);
        }
        int durable = (int)machine.durable;
        halt(&machine);
        for (uint64_t choice = 0; choice < 6; choice++) {
            struct fl__disk *found = fl__disk_after_power_loss(
                disk, choice == 0 ? FL__SURVIVES_NONE : FL__SURVIVES_SOME, choice * 7919 + call);
            for (uint64_t again = 0; again < 2; again++) {
                boot(&machine, found);
                fl__memory_crash_at(machine.io, again ? 0 : 3 + call % 29);
                int result = open_log(&machine);
                if (again) {
                    assert_int_equal(result, FL_OK);
                    assert_int_equal(machine.found.lost, 0);
                    assert_int_equal(machine.found.damaged, 0);
                    steps_check(&machine, durable, "power failed in call", call, choice);
                }
                halt(&machine);
                struct fl__disk *next = fl__disk_after_power_loss(found, FL__SURVIVES_SOME, call + choice);
                fl__disk_destroy(found);
                found = next;
            }
            fl__disk_destroy(found);
        }
        fl__disk_destroy(disk);
    }
}

/* Where the end is lost the log goes on in another file; what is left of it stays for whoever can read it. */
TEST(test_what_is_left_behind_a_break_is_not_written_over)
{
    struct machine machine;
    struct fl__disk *disk = steps_make_log(STEPS);
    char path[64];
    size_t size, after;
    snprintf(path, sizeof path, "%s", newest_path(disk));
    size_t used = used_bytes(disk, path);
    spoil(disk, path, used - 200, 64, true);
    const uint8_t *bytes = fl__disk_bytes(disk, path, &size);
    uint8_t *before = malloc(size);
    assert_non_null(before);
    memcpy(before, bytes, size);
    boot(&machine, disk);
    assert_int_equal(open_log(&machine), FL_OK);
    assert_true(machine.found.lost > 0);
    send_again(&machine, machine.found.lost_term, machine.found.lost);
    halt(&machine);
    bytes = fl__disk_bytes(disk, path, &after);
    assert_int_equal(after, size);
    assert_memory_equal(bytes, before, size);
    free(before);
    fl__disk_destroy(disk);
}
