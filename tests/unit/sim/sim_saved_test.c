/* sim_saved_test.c - machines of users that save their states on the nodes' disks, as fairlead/sim.h says it:
 * those that do it well live through all faults, and what is wrong with the others is found.
 *
 * FL_TEST_CASES sets the number of seeds, FL_TEST_LONG=1 makes it many. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/seeds.h"
#include "support/test.h"

/* What may be wrong with what is saved. */
enum wrong {
    NOTHING,
    ENTRY_BEFORE, /* It claims to end an entry earlier, which is then applied twice. */
    ENTRY_BEHIND, /* Or later: that one is left out. */
    OTHER_TIME,
    HALF, /* Part of the state is not saved. */
};

/* Two sums, and the entry up to which they hold everything. */
struct page {
    uint64_t sum, odd_sum;
    uint64_t index, term, time_us;
    uint64_t check; /* Of the five others. */
};

struct world {
    enum wrong wrong;
    uint64_t saves;
};

/* A process. */
struct sums {
    struct world *world;
    struct page page, saved;
    struct fl_io *io;
    struct fl_io_file *file;
    struct fl_io_op saving;
};

static uint64_t check_of(const struct page *page)
{
    uint64_t check = 1;
    const uint64_t numbers[] = {page->sum, page->odd_sum, page->index, page->term, page->time_us};
    for (size_t k = 0; k < 5; k++)
        check = (check ^ numbers[k]) * 0x100000001b3u + 7;
    return check;
}

/* The file has two places of a sector each; the newer state stays while the older one is written over. */
static void save(struct sums *sums)
{
    enum wrong wrong = sums->world->wrong;
    const struct fl_io_buffer buffer = {&sums->saved, sizeof sums->saved};
    if (!sums->file || sums->saving.engine)
        return;
    sums->saved = sums->page;
    sums->saved.index += wrong == ENTRY_BEHIND;
    sums->saved.index -= wrong == ENTRY_BEFORE;
    sums->saved.time_us += wrong == OTHER_TIME;
    sums->saved.odd_sum = wrong == HALF ? 0 : sums->page.odd_sum;
    sums->saved.check = check_of(&sums->saved);
    uint64_t offset = sums->world->saves++ % 2 * 512;
    sums->io->vtable->write(sums->io, &sums->saving, sums->file, &buffer, 1, offset, true);
}

static void load(struct sums *sums)
{
    struct fl_io *io = sums->io;
    struct fl_io_op op = {0};
    struct page page;
    io->vtable->open(io, &op, "sums", FL_IO_READ | FL_IO_WRITE | FL_IO_CREATE);
    if (io->vtable->wait(io, &op) < 0)
        return;
    sums->file = op.file;
    io->vtable->sync_directory(io, &op, "");
    (void)io->vtable->wait(io, &op);
    for (uint64_t offset = 0; offset <= 512; offset += 512) {
        io->vtable->read(io, &op, sums->file, &page, sizeof page, offset);
        if (io->vtable->wait(io, &op) == sizeof page && page.check == check_of(&page) &&
            page.index > sums->page.index)
            sums->page = page;
    }
}

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct sums *sums = state;
    uint64_t number;
    if (entry->data) {
        memcpy(&number, entry->data, sizeof number);
        sums->page.sum += number;
        sums->page.odd_sum += number % 2 ? number : 0;
    }
    sums->page.index = entry->index;
    sums->page.term = entry->term;
    sums->page.time_us = entry->time_us;
    if (entry->seed % 4 == 0)
        save(sums);
    if (request)
        free(request->owner);
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    (void)state;
    (void)outcome;
    free(request->owner);
}

static void start(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct sums *sums = calloc(1, sizeof *sums);
    sums->world = context;
    sums->io = fl_sim_io(life, n);
    load(sums);
    *machine = (struct fl_machine){.state = sums, .apply = apply, .answer = answer};
}

/* What a damaged log contradicts is made anew from the log. */
static void opened(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, void *state)
{
    struct sums *sums = state;
    const struct page *page = &sums->page;
    (void)context;
    (void)life;
    (void)n;
    if (fl_node_resume(node, page->index, page->term, page->time_us) != FL_OK)
        sums->page = (struct page){0};
}

static void stop(void *context, uint32_t n, void *state)
{
    (void)context;
    (void)n;
    free(state);
}

struct wish {
    struct fl_request request;
    uint64_t number;
};

static void work(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, uint64_t random)
{
    struct wish *wish = calloc(1, sizeof *wish);
    (void)context;
    (void)life;
    (void)n;
    wish->request.owner = wish;
    wish->number = random % 1000;
    if (fl_node_propose(node, &wish->request, &wish->number, sizeof wish->number) != FL_OK)
        free(wish);
}

static uint64_t hash(const void *state)
{
    const struct sums *sums = state;
    return sums->page.sum * 31 + sums->page.odd_sum;
}

static struct fl_sim_result live(enum wrong wrong, uint64_t seed)
{
    struct world world = {.wrong = wrong};
    const struct fl_sim_machine machine = {
        .context = &world, .start = start, .opened = opened, .work = work, .stop = stop, .hash = hash};
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.machine = &machine;
    fl_sim_run(&options, &result);
    return result;
}

TEST(test_saved_states_live_through_all_faults)
{
    uint64_t count = seeds_count(60, 500), resumed = 0;
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct fl_sim_result result = live(NOTHING, seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        resumed += result.marks >> FL__MARK_RESUMED & 1;
    }
    assert_true(resumed > count / 4);
}

TEST(test_what_is_wrong_with_a_saved_state_is_found)
{
    for (enum wrong wrong = ENTRY_BEFORE; wrong <= HALF; wrong++) {
        struct fl_sim_result result = {0};
        for (uint64_t seed = 1; seed <= 40 && !result.failed; seed++)
            result = live(wrong, seed);
        if (!result.failed)
            fail_msg("nothing was wrong with %d", (int)wrong);
        assert_true(strcmp(result.rule, "R21") == 0 || strcmp(result.rule, "R7") == 0);
    }
}
