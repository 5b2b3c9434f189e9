/* load_check_test.c - a dispatcher notices a load() that does not restore the saved state. The test is its
 * driver and its node, on one thread. */
#include "host/common/limits.h"
#include "host/node/host.h"
#include "replica/transfer.h"
#include "support/test.h"

#include <string.h>

#define EXECUTABLE 11
#define OTHER_EXECUTABLE 12
#define STATE_MAX 200000 /* More than three of the blocks in which bytes are hashed. */

enum comparison { BY_BYTES, BY_CHECKSUM, BY_CHECKSUM_OF_VIEW, COMPARISON_COUNT };
enum fault { LOADS_RIGHTLY, KEEPS_OLD_DATA, LOSES_A_BYTE, IGNORES_THE_EMPTY_STATE };

struct state {
    size_t size;
    uint8_t bytes[2 * STATE_MAX];
};

/* One process. */
static struct {
    struct fl__dispatcher dispatcher;
    struct fl_node node;
    struct fl_snapshots snapshots;
    struct state state, view;
    enum fault fault;
    bool fails_to_save, is_binding;
    int save_count, view_count;
    uint32_t saved_level;
    char log[4096];
} member;

static struct fl__buffer snapshot;

/* ---------------------------------------------------------------------------------------- the application */

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state, (void)command, (void)result;
}

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)state, (void)data, (void)size, (void)result;
}

static bool save(void *context, struct fl_output *out)
{
    const struct state *state = context;
    member.save_count++;
    member.saved_level = fl_output_level(out);
    if (member.is_binding)
        fl_output_set_fingerprint(out, 1);
    return fl_output_write(out, state->bytes, state->size) && !member.fails_to_save;
}

static bool load(void *context, struct fl_input *in)
{
    struct state *state = context;
    const size_t kept = member.fault == KEEPS_OLD_DATA ? state->size : 0;
    const size_t size = fl_input_read(in, state->bytes + kept, STATE_MAX);
    if (size > 0 || member.fault != IGNORES_THE_EMPTY_STATE)
        state->size = kept + size;
    if (size > 0 && member.fault == LOSES_A_BYTE)
        state->bytes[size - 1] = 0;
    return true;
}

static uint64_t checksum(void *context)
{
    const struct state *state = context;
    uint64_t sum = 1;
    for (size_t k = 0; k < state->size; k++)
        sum += state->bytes[k];
    return sum;
}

static void *take_view(void *state)
{
    assert_int_equal(member.view_count++, 0);
    return memcpy(&member.view, state, sizeof member.view);
}

static void release_view(void *state, void *view)
{
    (void)state, (void)view;
    member.view_count--;
}

/* -------------------------------------------------------------------------------- the driver and the node */

static void do_nothing(struct fl__actor_driver *driver)
{
    (void)driver;
}

static fl_time_us now(struct fl__actor_driver *driver)
{
    (void)driver;
    return 0;
}

static void wake(struct fl__actor_driver *driver, enum fl__actor actor)
{
    (void)driver, (void)actor;
}

static void log_line(void *context, int level, const char *line)
{
    const size_t used = strlen(member.log);
    (void)context, (void)level;
    (void)snprintf(member.log + used, sizeof member.log - used, "%s\n", line);
}

static void run_threads(void)
{
    while (fl__dispatcher_work(&member.dispatcher) || fl__transfer_save_view(&member.dispatcher))
        continue;
}

static void stop(void)
{
    assert_int_equal(member.view_count, 0);
    fl__dispatcher_release(&member.dispatcher);
    memset(&member, 0, sizeof member);
}

static void start(enum comparison comparison, uint64_t executable, enum fault fault)
{
    static struct fl__actor_driver driver = {
        .lock = do_nothing, .unlock = do_nothing, .now = now, .wake = wake};
    const bool has_views = comparison == BY_CHECKSUM_OF_VIEW;
    const struct fl_application application = {.name = "bytes",
                                               .state = &member.state,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .take_view = has_views ? take_view : NULL,
                                               .release_view = has_views ? release_view : NULL,
                                               .checksum = comparison == BY_BYTES ? NULL : checksum,
                                               .is_canonical = comparison == BY_BYTES};
    member.fault = fault;
    assert_int_equal(fl__dispatcher_init(&member.dispatcher, &driver, &application,
                                         (struct fl__logger){log_line, NULL}, 0,
                                         &(struct fl_error_report){0}),
                     FL_OK);
    fl__load_check_name_program(&member.dispatcher, executable);
    member.dispatcher.opened = &member.node;
    member.snapshots = fl__transfer_functions(&member.dispatcher);
}

static void fill_state(size_t size)
{
    member.state.size = size;
    for (size_t k = 0; k < size; k++)
        member.state.bytes[k] = (uint8_t)(k % 251 + 1);
}

/* A process of EXECUTABLE saves a state of this size, and ends. */
static void make_snapshot(enum comparison comparison, uint32_t level, size_t size)
{
    uint8_t bytes[4096];
    int64_t count;
    start(comparison, EXECUTABLE, LOADS_RIGHTLY);
    fill_state(size);
    fl__sessions_apply(&member.dispatcher.sessions, &member.dispatcher.application,
                       &(struct fl_entry){.index = 1, .level = level}, (struct fl_io_buffer){0}, 0);
    void *picture = member.snapshots.take(&member.dispatcher);
    run_threads();
    snapshot.size = 0;
    while ((count = member.snapshots.read(&member.dispatcher, picture, bytes, sizeof bytes)) > 0)
        fl__buffer_put(&snapshot, bytes, (size_t)count);
    assert_int_equal(count, 0);
    member.snapshots.release(&member.dispatcher, picture);
    stop();
}

/* False: the next batch would fail. */
static bool reset(void)
{
    assert_int_equal(member.snapshots.load(&member.dispatcher, NULL, 0), FL_OK);
    run_threads();
    return member.dispatcher.sessions.failure[0] == '\0';
}

static bool load_snapshot(void)
{
    (void)reset();
    assert_int_equal(member.snapshots.load(&member.dispatcher, snapshot.data, snapshot.size), FL_OK);
    assert_int_equal(member.snapshots.load(&member.dispatcher, "", 0), FL_EBUSY);
    run_threads();
    return member.snapshots.load(&member.dispatcher, "", 0) == FL_OK;
}

static void assert_problem(const char *text)
{
    assert_non_null(strstr(member.dispatcher.supervisor.problem, text));
    assert_non_null(strstr(member.log, member.dispatcher.supervisor.problem));
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_a_correct_load_gets_exactly_the_saved_bytes_and_causes_no_message)
{
    static const size_t sizes[] = {0,     1,      FL__TRAILER_SIZE, 65536 - FL__TRAILER_SIZE, 65535, 65536,
                                   65537, 131072, STATE_MAX - 1};
    for (enum comparison comparison = 0; comparison < COMPARISON_COUNT; comparison++)
        for (uint32_t level = FL__LEVEL_INPUTS - 1; level <= FL__LEVEL_INPUTS; level++)
            for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++) {
                make_snapshot(comparison, level, sizes[k]);
                start(comparison, EXECUTABLE, LOADS_RIGHTLY);
                fill_state(3);
                assert_true(load_snapshot());
                assert_int_equal(member.state.size, sizes[k]);
                assert_string_equal(member.log, "");
                stop();
            }
}

TEST(test_a_snapshot_below_level_18_ends_with_the_bytes_of_the_application)
{
    make_snapshot(BY_CHECKSUM, FL__LEVEL_INPUTS - 1, 3);
    assert_memory_equal(snapshot.data + snapshot.size - 3, "\1\2\3", 3);
}

TEST(test_a_wrong_load_of_the_same_program_fails_and_a_corrected_one_recovers)
{
    for (enum comparison comparison = 0; comparison < COMPARISON_COUNT; comparison++) {
        make_snapshot(comparison, FL__LEVEL_INPUTS, STATE_MAX - 1);
        start(comparison, EXECUTABLE, LOSES_A_BYTE);
        assert_false(load_snapshot());
        assert_problem("load() gives another state than was saved");
        stop();
        start(comparison, OTHER_EXECUTABLE, LOADS_RIGHTLY);
        assert_true(load_snapshot());
        assert_string_equal(member.log, "");
        stop();
    }
}

TEST(test_the_option_build_names_the_program_whatever_the_executable)
{
    make_snapshot(BY_BYTES, FL__LEVEL_INPUTS, 3);
    start(BY_BYTES, OTHER_EXECUTABLE, LOSES_A_BYTE);
    member.dispatcher.build.id = EXECUTABLE; /* The number that the snapshot has for its program. */
    fl__load_check_name_program(&member.dispatcher, OTHER_EXECUTABLE);
    assert_false(load_snapshot());
    stop();
}

TEST(test_a_difference_only_warns_if_another_or_an_unknown_program_has_saved_the_snapshot)
{
    for (int is_old = 0; is_old < 2; is_old++) {
        make_snapshot(BY_BYTES, is_old ? FL__LEVEL_INPUTS - 1 : FL__LEVEL_INPUTS, 3);
        start(BY_BYTES, is_old ? EXECUTABLE : OTHER_EXECUTABLE, LOSES_A_BYTE);
        assert_true(load_snapshot());
        assert_non_null(strstr(member.log, "Otherwise load() is wrong"));
        stop();
    }
}

TEST(test_a_snapshot_of_another_version_is_not_compared)
{
    make_snapshot(BY_CHECKSUM, FL__LEVEL_INPUTS, 3);
    start(BY_CHECKSUM, EXECUTABLE, LOSES_A_BYTE);
    member.dispatcher.application.version++;
    assert_true(load_snapshot());
    assert_string_equal(member.log, "");
    stop();
}

TEST(test_a_load_that_keeps_old_data_fails_at_the_reset_and_for_any_snapshot)
{
    for (enum comparison comparison = 0; comparison < COMPARISON_COUNT; comparison++)
        for (uint32_t level = FL__LEVEL_INPUTS - 1; level <= FL__LEVEL_INPUTS; level++) {
            make_snapshot(comparison, level, 3);
            start(comparison, OTHER_EXECUTABLE, KEEPS_OLD_DATA);
            assert_true(load_snapshot()); /* A new process has no old data. */
            assert_false(reset());
            assert_problem("load() keeps old data");
            assert_false(load_snapshot());
            assert_problem("load() keeps old data");
            stop();
        }
}

TEST(test_a_load_that_passes_the_check_makes_up_for_a_wrong_reset)
{
    make_snapshot(BY_BYTES, FL__LEVEL_INPUTS, 3);
    start(BY_BYTES, EXECUTABLE, IGNORES_THE_EMPTY_STATE);
    fill_state(5);
    assert_true(load_snapshot());
    assert_string_equal(member.dispatcher.supervisor.problem, "");
    assert_non_null(strstr(member.log, "cannot reset its state"));
    stop();
}

TEST(test_a_member_that_cannot_save_loads_with_a_warning)
{
    make_snapshot(BY_CHECKSUM_OF_VIEW, FL__LEVEL_INPUTS, 3);
    start(BY_CHECKSUM_OF_VIEW, EXECUTABLE, LOADS_RIGHTLY);
    member.fails_to_save = true;
    assert_true(load_snapshot());
    assert_non_null(strstr(member.log, "cannot check load()"));
    stop();
}

TEST(test_the_check_saves_at_the_level_of_the_snapshot)
{
    make_snapshot(BY_BYTES, FL__LEVEL_INPUTS, 3);
    fl__store32(snapshot.data + snapshot.size - 4, 77);
    start(BY_BYTES, EXECUTABLE, LOADS_RIGHTLY);
    assert_true(load_snapshot());
    assert_int_equal(member.saved_level, 77);
    stop();
}

TEST(test_a_binding_with_fingerprints_is_not_checked)
{
    make_snapshot(BY_CHECKSUM, FL__LEVEL_INPUTS, 3);
    member.is_binding = true;
    start(BY_CHECKSUM, EXECUTABLE, LOSES_A_BYTE);
    assert_true(load_snapshot());
    assert_int_equal(member.state.size, 3);
    assert_int_equal(member.save_count, 1); /* That of the empty state. */
    stop();
}

TEST(test_a_snapshot_without_its_trailer_is_refused)
{
    make_snapshot(BY_BYTES, FL__LEVEL_INPUTS, 0);
    snapshot.size--;
    start(BY_BYTES, EXECUTABLE, LOADS_RIGHTLY);
    assert_false(load_snapshot());
    assert_problem("it ends before its trailer");
    stop();
    fl__buffer_release(&snapshot);
}
