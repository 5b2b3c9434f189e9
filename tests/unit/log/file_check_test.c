/* file_check_test.c - when a file counts as lost, on an engine whose answers the test gives. */
#include "log/file_check.h"
#include "support/test.h"

static struct rig {
    struct fl__file_check check;
    fl_time_us now;
    bool is_listed, lacks_memory;
    int found; /* The outcome of the look-up. */
    int lost_count;
} rig;

const char *sanitizer_options(void) __asm__("__asan_default_options");

const char *sanitizer_options(void)
{
    return "allocator_may_return_null=1";
}

static fl_time_us now(struct fl_io *io)
{
    (void)io;
    return rig.now;
}

static void list(struct fl_io *io, struct fl_io_op *op, const char *path,
                 void (*each)(void *context, const char *name), void *context)
{
    (void)io, (void)path;
    each(context, "a name that is too long for any file of ours");
    each(context, "other");
    const size_t count = rig.check.name_count;
    if (rig.lacks_memory) /* The list cannot double. */
        rig.check.name_count = rig.check.name_capacity = SIZE_MAX / 2 / FL__FILE_NAME_MAX - 16;
    if (rig.is_listed)
        each(context, "log");
    if (rig.lacks_memory)
        rig.check.name_count = count;
    op->result = FL_OK;
    op->done(op);
}

static void find_file(struct fl_io *io, struct fl_io_op *op, struct fl_io_file *file, const char *path)
{
    (void)io, (void)file;
    assert_string_equal(path, "data/log");
    op->result = rig.found;
    op->done(op);
}

static bool get_needed(void *context, uint32_t k, struct fl__needed_file *out)
{
    if (k > 0)
        return false;
    *out = (struct fl__needed_file){.name = "log", .file = context};
    return true;
}

static void on_lost(void *context, const char *name)
{
    (void)context;
    assert_string_equal(name, "log");
    rig.lost_count++;
}

static void begin(void)
{
    static const struct fl_io_vtable vtable = {.now = now, .list = list, .find_file = find_file};
    static struct fl_io io = {&vtable};
    rig = (struct rig){.check = {.io = &io,
                                 .directory = "data",
                                 .get_needed = get_needed,
                                 .on_lost = on_lost,
                                 .context = &rig},
                       .is_listed = true};
}

static void run_checks(int count)
{
    for (int k = 0; k < count; k++) {
        rig.now = rig.check.due_at;
        (void)fl__file_check_look(&rig.check, rig.now);
    }
}

TEST(test_a_file_is_lost_once_two_checks_in_a_row_miss_it)
{
    for (int is_replaced = 0; is_replaced <= 1; is_replaced++) {
        begin();
        for (int k = 0; k < 4; k++) {
            const bool is_there = k == 1;
            assert_int_equal(rig.lost_count, 0);
            rig.is_listed = is_there || is_replaced;
            rig.found = is_there ? FL_OK : FL_ENOENT;
            run_checks(1);
        }
        assert_int_equal(rig.lost_count, 1);
        assert_int_equal(rig.now, FL__FILE_CHECK_US); /* A miss is checked again at once. */
    }
}

TEST(test_a_look_up_that_fails_for_another_reason_proves_nothing)
{
    static const int errors[] = {FL_EIO, FL_EMFILE, FL_ENOMEM};
    for (size_t k = 0; k < sizeof errors / sizeof *errors; k++) {
        begin();
        rig.found = errors[k];
        run_checks(3);
        assert_int_equal(rig.lost_count, 0);
    }
}

TEST(test_a_list_that_did_not_fit_into_memory_proves_nothing)
{
    begin();
    rig.lacks_memory = true;
    run_checks(3);
    assert_int_equal(rig.lost_count, 0);
    rig.lacks_memory = rig.is_listed = false;
    run_checks(2);
    assert_int_equal(rig.lost_count, 1);
}
