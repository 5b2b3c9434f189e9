/* queue_example_test.c - the job queue of examples/queue.c in the simulator: its own functions, on real
 * databases.
 *
 * The nodes' disks are the simulator's. The databases lie on the real one: so they survive each loss of
 * power, and are ahead of their nodes' logs then. When a node's disk is found empty, its database goes too.
 *
 * FL_TEST_CASES sets the number of seeds, FL_TEST_LONG=1 makes it many. FL_TEST_SEED runs one, and
 * FL_TEST_TRACE=1 shows its events. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <stdio.h>

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

// cmocka wants the four headers above before its own.
#include <cmocka.h>

int queue_main(int count, char **words);
#define main queue_main
#include "../../../examples/queue.c"
#undef main

#include "support/seeds.h"

/* All lives have the same directories, one after the other. */
struct town {
    int root;
    char path[64];
    uint64_t added, taken;
};

/* A node's process. */
struct office {
    struct sqlite_state state; /* First: the example's functions get it. It has no thread here. */
    struct town *town;
    char directory[80];
};

/* ---------------------------------------------------------------------------------------------- databases */

static void name_directory(uint32_t n, char out[16])
{
    snprintf(out, 16, "%" PRIu32, n);
}

static void remove_database(struct town *town, uint32_t n)
{
    static const char *const files[] = {"state.db", "state.db-wal", "state.db-shm", "state.new"};
    char name[16], path[64];
    name_directory(n, name);
    for (size_t k = 0; k < sizeof files / sizeof *files; k++) {
        snprintf(path, sizeof path, "%s/%s", name, files[k]);
        unlinkat(town->root, path, 0);
    }
}

static bool is_disk_empty(struct fl_io *io)
{
    char name[FL_NAME_MAX];
    return fl_node_name_in(io, "data", name) == FL_ENOENT;
}

/* ------------------------------------------------------------------------------------------------ offices */

static void reply_job(struct sqlite_state *state, struct fl_request *request, const char *result)
{
    struct town *town = ((struct office *)state)->town;
    town->added += result == NULL;
    town->taken += result != NULL;
    free(request->owner);
}

static void answer_job(void *state, struct fl_request *request, int outcome)
{
    (void)state;
    (void)outcome;
    free(request->owner);
}

static void begin_life(void *context, struct fl_sim_life *life)
{
    (void)life;
    for (uint32_t n = 0; n < FL_MEMBERS_MAX; n++)
        remove_database(context, n);
}

static void start_office(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct town *town = context;
    struct office *office = calloc(1, sizeof *office);
    char name[16];
    assert_non_null(office);
    name_directory(n, name);
    office->town = town;
    if (is_disk_empty(fl_sim_io(life, n)))
        remove_database(town, n);
    snprintf(office->directory, sizeof office->directory, "%s/%s", town->path, name);
    office->state.directory = office->directory;
    office->state.schema = schema;
    office->state.execute = execute;
    office->state.reply = reply_job;
    assert_int_equal(open_database(&office->state), FL_OK);
    *machine = (struct fl_machine){.state = office, .apply_batch = apply_batch, .answer = answer_job};
}

/* What a damaged log contradicts is made anew. */
static void resume_office(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node,
                          void *state)
{
    struct office *office = state;
    struct fl_error_report report;
    (void)life;
    office->state.node = node;
    if (fl_node_resume_at(node, &office->state.position, &report) == FL_OK)
        return;
    close_database(&office->state);
    remove_database(context, n);
    assert_int_equal(open_database(&office->state), FL_OK);
    assert_int_equal(fl_node_resume_at(node, &office->state.position, &report), FL_OK);
}

static void stop_office(void *context, uint32_t n, void *state)
{
    struct office *office = state;
    (void)context;
    (void)n;
    close_database(&office->state);
    free(office);
}

struct wish {
    struct fl_request request;
    char job[400];
};

/* Somewhat more jobs are added than taken. */
static void add_or_take(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node,
                        uint64_t random)
{
    struct wish *wish = calloc(1, sizeof *wish);
    size_t size = random % 5 < 2 ? 0 : 1 + random / 5 % (sizeof wish->job - 1);
    (void)context;
    (void)life;
    (void)n;
    assert_non_null(wish);
    wish->request.owner = wish;
    memset(wish->job, 'a' + (int)(random / 5 % 26), size);
    if (fl_node_propose(node, &wish->request, wish->job, size) != FL_OK)
        free(wish);
}

static uint64_t hash(const void *state)
{
    const struct office *office = state;
    sqlite3_stmt *jobs;
    uint64_t hash = 1;
    const char *sql = "SELECT id, length(job), substr(job, 1, 1) FROM jobs ORDER BY id";
    assert_int_equal(sqlite3_prepare_v2(office->state.database, sql, -1, &jobs, NULL), SQLITE_OK);
    while (sqlite3_step(jobs) == SQLITE_ROW)
        for (int k = 0; k < 3; k++)
            hash =
                (hash ^ (uint64_t)(k < 2 ? sqlite3_column_int64(jobs, k) : *sqlite3_column_text(jobs, k))) *
                0x100000001b3u;
    assert_int_equal(sqlite3_finalize(jobs), SQLITE_OK);
    return hash;
}

/* -------------------------------------------------------------------------------------------------- tests */

static void print_event(void *context, const struct fl_sim_event *event)
{
    (void)context;
    if (!event->is_detail)
        printf("%9" PRIu64 " %s %s\n", event->time_us, event->node ? event->node : "", event->text);
}

static void test_jobs_live_through_all_faults(void **state)
{
    struct town *town = *state;
    const struct fl_sim_machine machine = {.context = town,
                                           .begin = begin_life,
                                           .start = start_office,
                                           .opened = resume_office,
                                           .work = add_or_take,
                                           .stop = stop_office,
                                           .hash = hash,
                                           .on_disk = &on_disk};
    uint64_t count = seeds_count(15, 30), first = 1;
    struct fl_sim_result all = {0};
    if (getenv("FL_TEST_SEED")) {
        first = strtoull(getenv("FL_TEST_SEED"), NULL, 10);
        count = 1;
    }
    for (uint64_t seed = first; seed < first + count; seed++) {
        struct fl_sim_options options;
        struct fl_sim_result result;
        fl_sim_options_init(&options);
        options.seed = seed;
        options.machine = &machine;
        options.tell = getenv("FL_TEST_TRACE") ? print_event : NULL;
        fl_sim_run(&options, &result);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        fl__marks_add(&all, &result);
    }
    assert_true(town->added > 0 && town->taken > 0);
    if (count >= 15)
        assert_true(fl_sim_has_mark(&all, FL__MARK_RESUMED) &&
                    fl_sim_has_mark(&all, FL__MARK_VIEW_INSTALLED));
}

static int open_town(void **state)
{
    static struct town town;
    snprintf(town.path, sizeof town.path, "%s/jobs-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    assert_non_null(mkdtemp(town.path));
    town.root = open(town.path, O_RDONLY | O_DIRECTORY);
    assert_true(town.root >= 0);
    for (uint32_t n = 0; n < FL_MEMBERS_MAX; n++) {
        char name[16];
        name_directory(n, name);
        assert_int_equal(mkdirat(town.root, name, 0700), 0);
    }
    *state = &town;
    return 0;
}

static int close_town(void **state)
{
    struct town *town = *state;
    for (uint32_t n = 0; n < FL_MEMBERS_MAX; n++) {
        char name[16];
        name_directory(n, name);
        remove_database(town, n);
        unlinkat(town->root, name, AT_REMOVEDIR);
    }
    close(town->root);
    return rmdir(town->path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_jobs_live_through_all_faults),
    };
    return cmocka_run_group_tests(tests, open_town, close_town);
}
