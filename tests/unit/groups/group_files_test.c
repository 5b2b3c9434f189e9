/* group_files_test.c - a group's files and directory, without a node. Files on top of the journal must behave
 * as plain files do. */
#include "groups/disk/checkpoint.h"
#include "groups/disk/recovery.h"
#include "groups/disk/replay.h"
#include "io/memory.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define DIRECTORY "data/group-1"
#define LOG DIRECTORY "/log-1"

enum { SIZE = 64, TICK_TURNS = 20, TURNS = 200 };

struct rig {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl__loop loop;
    struct fl__files files;
    struct fl__group_io group;
    struct fl__home home;
    struct fl_io_vtable calls;
    struct fl_io_op op;
    struct fl_error_report report;
    char directory[sizeof DIRECTORY];
};

static void turn(struct rig *rig)
{
    fl__checkpoint_look(&rig->files);
    fl__loop_visit(&rig->loop);
    fl__journal_flush(&rig->files.journal);
    fl__world_advance(rig->world, 1000);
}

static int64_t await(struct rig *rig)
{
    for (int k = 0; rig->op.engine; k++) {
        assert_true(k < TURNS);
        turn(rig);
        if (k % TICK_TURNS == TICK_TURNS - 1)
            fl__checkpoint_tick(&rig->files, fl__world_now(rig->world));
    }
    return rig->op.result;
}

#define CALL(rig, function, ...)                                                                             \
    ((rig)->calls.function(&(rig)->group.io, &(rig)->op, __VA_ARGS__), await(rig))

static void mark(struct rig *rig)
{
    struct fl__listing listing;
    fl__group_begin_listing(&rig->home, &listing);
    (void)rig->io->vtable->wait(rig->io, &listing.op);
    assert_int_equal(fl__group_mark(&rig->home, &listing), FL_OK);
    assert_int_equal(fl__disk_sync_directory(rig->disk, "data"), FL_OK);
}

static void begin(struct rig *rig)
{
    *rig = (struct rig){.world = fl__world_create(1),
                        .disk = fl__disk_create(),
                        .directory = DIRECTORY,
                        .group = {.id = 1, .directory = rig->directory},
                        .calls = {.close_file = fl__files_close}};
    rig->io = fl__memory_create(rig->world, rig->disk);
    assert_int_equal(fl__disk_make_directory(rig->disk, "data"), FL_OK);
    assert_int_equal(fl__disk_sync_directory(rig->disk, "."), FL_OK);
    assert_int_equal(fl__loop_init(&rig->loop, rig->io), FL_OK);
    fl__group_init(&rig->group, &rig->loop);
    fl__files_init(&rig->files);
    fl__files_set_functions(&rig->calls);
    assert_int_equal(fl__files_recover(&rig->files, &rig->loop, "data", FL__JOURNAL_RING_MIN, &rig->report),
                     FL_OK);
    rig->group.store = fl__stores_get(&rig->files.stores, 1);
    rig->home = fl__files_home(&rig->files, rig->io, rig->group.store);
    mark(rig);
}

static void end(struct rig *rig)
{
    while (!fl__checkpoint_close(&rig->files))
        fl__world_run(rig->world);
    assert_int_equal(fl__memory_open_files(rig->io), 0);
    fl__memory_destroy(rig->io);
    fl__stores_release(&rig->files.stores);
    fl__loop_release(&rig->loop);
    fl__disk_destroy(rig->disk);
    fl__world_destroy(rig->world);
}

static int64_t open_file(struct rig *rig, const char *path, int flags)
{
    fl__files_open(&rig->files, &rig->group, &rig->op, path, flags);
    return await(rig);
}

/* The file has SIZE durable zeros. */
static struct fl_io_file *create(struct rig *rig, const char *path)
{
    assert_int_equal(open_file(rig, path, FL_IO_WRITE | FL_IO_CREATE), 0);
    struct fl_io_file *file = rig->op.file;
    assert_true(CALL(rig, allocate, file, SIZE) >= 0);
    assert_int_equal(CALL(rig, sync, file), FL_OK);
    assert_int_equal(fl__disk_sync_directory(rig->disk, DIRECTORY), FL_OK);
    return file;
}

static int64_t write_x(struct rig *rig, struct fl_io_file *file)
{
    const struct fl_io_buffer buffer = {"x", 1};
    return CALL(rig, write, file, &buffer, 1, 0, true);
}

static bool has_x(struct rig *rig, const char *path)
{
    size_t size;
    return fl__disk_bytes(rig->disk, path, &size)[0] == 'x';
}

static void fail_calls(struct rig *rig, enum fl__memory_call call, const char *path, uint64_t count,
                       int error)
{
    fl__memory_fail(rig->io,
                    &(struct fl__memory_failure){.call = call, .path = path, .count = count, .error = error});
}

/* -------------------------------------------------------------------------------------------------- files */

struct model {
    uint8_t bytes[2 * SIZE];
    size_t size;
};

/* Changes the file and the model alike. True: all changes so far are durable. */
static bool change(struct rig *rig, struct fl_io_file *file, struct model *model, uint64_t *random)
{
    const uint64_t kind = fl__memory_draw(random, 0, 11);
    const size_t offset = (size_t)fl__memory_draw(random, 1, SIZE);
    if (kind == 0) {
        assert_true(CALL(rig, truncate, file, offset) >= 0);
        memset(model->bytes + offset, 0, sizeof model->bytes - offset);
        model->size = offset;
        return false;
    }
    struct fl_io_buffer buffers[2];
    size_t at = offset;
    for (int k = 0; k < 2; k++) { /* The journal does not store a last buffer of zeros. */
        buffers[k] = (struct fl_io_buffer){model->bytes + at, (size_t)fl__memory_draw(random, 1, SIZE / 4)};
        memset(model->bytes + at, (int)fl__memory_draw(random, 0, 3), buffers[k].size);
        at += buffers[k].size;
    }
    model->size = at > model->size ? at : model->size;
    assert_int_equal(CALL(rig, write, file, buffers, 2, offset, kind != 1), at - offset);
    return kind != 1;
}

static void expect_after_power_loss(struct rig *rig, const struct model *model)
{
    struct fl__disk *disk = fl__disk_after_power_loss(rig->disk, FL__SURVIVES_NONE, 0);
    struct fl_io *io = fl__memory_create(rig->world, disk);
    struct fl__journal_head head;
    size_t size;
    assert_int_equal(fl__journal_read_head(io, "data", &head, &rig->report), FL_OK);
    assert_int_equal(fl__journal_replay(io, "data", &head, &rig->report), FL_OK);
    assert_int_equal(fl__replay_unwritten(io, "data", 1, head.id, &rig->report), FL_OK);
    const uint8_t *bytes = fl__disk_bytes(disk, LOG, &size);
    assert_int_equal(size, model->size);
    assert_memory_equal(bytes, model->bytes, size);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
}

static void expect_in_second_handle(struct rig *rig, const struct model *model)
{
    uint8_t bytes[sizeof model->bytes];
    assert_int_equal(open_file(rig, LOG, FL_IO_READ), model->size);
    struct fl_io_file *file = rig->op.file;
    assert_int_equal(CALL(rig, read, file, bytes, model->size, 0), model->size);
    assert_memory_equal(bytes, model->bytes, model->size);
    const size_t third = model->size / 3;
    assert_int_equal(CALL(rig, read, file, bytes, third, third), third);
    assert_memory_equal(bytes, model->bytes + third, third);
    assert_int_equal(CALL(rig, close_file, file), FL_OK);
}

TEST(test_random_changes_read_back_and_survive_as_in_a_plain_file)
{
    struct rig rig;
    struct model model = {.size = SIZE};
    uint64_t random = 1;
    begin(&rig);
    struct fl_io_file *file = create(&rig, LOG);
    for (uint64_t left = seeds_count(900, 30000); left > 0; left--) {
        if (change(&rig, file, &model, &random))
            expect_after_power_loss(&rig, &model);
        if (left % 7 == 0)
            expect_in_second_handle(&rig, &model);
    }
    assert_int_equal(CALL(&rig, close_file, file), FL_OK);
    end(&rig);
}

TEST(test_only_writes_to_logs_and_votes_are_journaled)
{
    static const char *const paths[] = {LOG, DIRECTORY "/vote-1", DIRECTORY "/snapshot-1"};
    struct rig rig;
    begin(&rig);
    for (int k = 0; k < 3; k++) {
        struct fl_io_file *file = create(&rig, paths[k]);
        assert_int_equal(write_x(&rig, file), 1);
        assert_int_equal(has_x(&rig, paths[k]), k == 2);
        assert_int_equal(CALL(&rig, sync, file), FL_OK);
        assert_int_equal(CALL(&rig, close_file, file), FL_OK);
        assert_true(has_x(&rig, paths[k]));
    }
    assert_int_equal(rig.files.journal.end, 4 * FL__JOURNAL_PAGE); /* A write and a barrier for each. */
    end(&rig);
}

TEST(test_an_open_file_that_is_unlinked_loses_its_name)
{
    struct rig rig;
    begin(&rig);
    struct fl_io_file *file = create(&rig, LOG);
    fl__files_unlink(&rig.group, &rig.op, LOG);
    assert_int_equal(await(&rig), FL_OK);
    assert_int_equal(open_file(&rig, LOG, FL_IO_READ), FL_ENOENT);
    assert_int_equal(CALL(&rig, close_file, file), FL_OK);
    end(&rig);
}

TEST(test_a_write_back_waits_for_space_or_memory_unless_the_process_closes)
{
    static const struct {
        int error;
        bool is_closing;
        int result;
    } rows[] = {{FL_ENOSPC, false, FL_OK},
                {FL_ENOMEM, false, FL_OK},
                {FL_EIO, false, FL_EIO},
                {FL_ENOSPC, true, FL_ENOSPC}};
    for (size_t k = 0; k < sizeof rows / sizeof *rows; k++) {
        struct rig rig;
        begin(&rig);
        struct fl_io_file *file = create(&rig, LOG);
        assert_int_equal(write_x(&rig, file), 1);
        rig.group.node = (struct fl_node *)(void *)&rig; /* A group that still opens does not wait. */
        rig.files.is_closing = rows[k].is_closing;
        fail_calls(&rig, FL__CALL_WRITE, LOG, 3, rows[k].error);
        assert_int_equal(CALL(&rig, sync, file), rows[k].result);
        assert_true(rows[k].result != FL_OK || has_x(&rig, LOG));
        assert_int_equal(rig.files.journal.failure, FL_OK);
        assert_int_equal(CALL(&rig, close_file, file), FL_OK);
        expect_after_power_loss(&rig, &(struct model){.bytes = "x", .size = SIZE});
        end(&rig);
    }
}

TEST(test_a_failed_group_keeps_the_files_of_its_unwritten_records)
{
    struct rig rig;
    begin(&rig);
    struct fl_io_file *file = create(&rig, LOG);
    assert_int_equal(write_x(&rig, file), 1);
    assert_int_equal(CALL(&rig, close_file, file), FL_OK);
    fl__files_fail(&rig.files, rig.group.store, NULL, FL_EIO);
    while (rig.files.journal.head.tail == 0)
        turn(&rig);
    fl__files_unlink(&rig.group, &rig.op, LOG);
    assert_int_equal(await(&rig), FL_EIO);
    expect_after_power_loss(&rig, &(struct model){.bytes = "x", .size = SIZE});
    end(&rig);
}

/* ---------------------------------------------------------------------------------------------- directory */

TEST(test_a_mark_replaces_the_lock_file_of_a_node_that_ran_alone)
{
    struct rig rig;
    begin(&rig);
    assert_int_equal(fl__disk_unlink(rig.disk, DIRECTORY "/lock"), FL_OK);
    fl__disk_overwrite(rig.disk, DIRECTORY "/lock", 0, "1", 1);
    mark(&rig);
    rig.io->vtable->lock(rig.io, &rig.op, DIRECTORY "/lock");
    assert_int_equal(await(&rig), FL_EISDIR);
    end(&rig);
}

TEST(test_a_deletion_fails_if_a_file_stays_but_not_if_one_has_vanished)
{
    for (int stays = 0; stays < 2; stays++) {
        struct rig rig;
        begin(&rig);
        fail_calls(&rig, FL__CALL_UNLINK, "/journal-", 1, stays ? FL_EIO : FL_ENOENT);
        assert_int_equal(fl__group_delete(&rig.home, false), FL_OK);
        assert_int_equal(fl__group_remove_remains(&rig.home, false), stays ? FL_EIO : FL_OK);
        end(&rig);
    }
}
