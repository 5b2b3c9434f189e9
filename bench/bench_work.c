/* bench_work.c - runs the calls of work_cases.inc against a keyspace, for work.sh.
 *
 *     bench_work SHAPE [PREFIX...]    with prefixes, only the cases and scenes that begin with one of them
 *
 * Each call runs alone, with one argument and with many. A short one also runs a hundred times in a
 * transaction. It prints a line for each, of fields separated by tabs: name, counted units, nanoseconds of
 * processor time, the most nanoseconds between two pauses, peak bytes allocated, bytes of the reply.
 * Under callgrind it also dumps the instructions of each under its name. */
#include "work_fixture.h"

#include "host/common/limits.h"

#include <malloc.h>
#include <time.h>
#include <valgrind/callgrind.h>

#define SHORT_UNITS 20000
#define TRANSACTION_CALLS 100
#define REPLY_SIZE_MAX (256u << 20) /* The default of client-output-max. */
#define RULES_MAX 1000              /* A server does not propose more rules in one ACL SETUSER. */
#define PAUSE_UNITS 250000
#define ABORTED "-EXECABORT"

static const struct shape shapes[] = {
    {"tiny", 4, 8, 1000},     {"packed", 120, 60, 1000}, {"tree", 5000, 12, 1000},
    {"wide", 300, 500, 300},  {"large", 12, 100000, 12}, {"million", 1000000, 16, 20000},
    {"huge", 12, 4000000, 6},
};

/* ------------------------------------------------------------------------------------------------- scenes */

/* Gives the stream many groups, and its group `busy` many consumers. */
static void add_groups(struct fixture *fixture)
{
    for (uint32_t k = 0; k < fixture->shape.repetitions; k++) {
        fixture_say(fixture, "xgroup create stream %i $", k, 1, NULL);
        fixture_say(fixture, "xgroup createconsumer stream busy %i", k, 1, NULL);
    }
    fixture_say(fixture, "xgroup destroy stream idle", 0, 1, NULL);
}

/* The groups `busy` and `idle` hold the first entries in turns, with acknowledged ones between. */
static void add_gaps(struct fixture *fixture)
{
    fixture_say(fixture, "xgroup setid stream idle $", 0, 1, NULL);
    for (uint32_t k = 0; k < fixture->shape.repetitions; k += 3) {
        fixture_say(fixture, "xack stream busy { %i-1 }", k, 2, NULL);
        fixture_say(fixture, "xclaim stream idle c 0 %i-1 force", k, 1, NULL);
    }
}

/* The change feed `feed` records all keys %k and %j, and its group has yet to read the records. */
static void add_feed(struct fixture *fixture)
{
    fixture_say(fixture, "feed create feed prefix k values", 0, 1, NULL);
    fixture_say(fixture, "xgroup create feed idle $", 0, 1, NULL);
    fixture_fill(fixture, "mset { %k %v }", fixture->shape.repetitions);
}

/* Calls whose work depends on a state that the fixture does not have. */
static const struct scene {
    const char *name;
    void (*prepare)(struct fixture *fixture);
    const char *cases[16];
} scenes[] = {
    {"groups",
     add_groups,
     {"xadd stream acked maxlen ~ 1 * f %v", "xadd stream delref maxlen ~ 1 * f %v",
      "xtrim stream acked maxlen 0", "xtrim stream delref maxlen 0", "xdelex stream acked ids 1 %i-1",
      "xackdel stream busy delref ids 1 %i-1", "xpending stream busy", "xinfo groups stream",
      "xinfo consumers stream busy", "xinfo stream stream full", "dump stream", "restore %j 0 %dstream"}},
    {"gaps", add_gaps, {"xtrim stream acked maxlen ~ 0", "xtrim stream acked maxlen 0"}},
    {"feed",
     add_feed,
     {"mset { %j %v }", "del { %k }", "xread streams feed 0", "xreadgroup group idle c streams feed >",
      "xtrim feed maxlen 1", "xtrim feed acked maxlen 0", "feed list", "feed drop feed", "flushdb"}},
};

/* ---------------------------------------------------------------------------------- memory and processor */

static struct {
    bool is_on;
    int64_t now, peak;
} heap;

/* The linker sends the keyspace's allocations here (--wrap). */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void *__real_malloc(size_t size), *__wrap_malloc(size_t size);
void *__real_calloc(size_t count, size_t size), *__wrap_calloc(size_t count, size_t size);
void *__real_realloc(void *block, size_t size), *__wrap_realloc(void *block, size_t size);
void __real_free(void *block), __wrap_free(void *block);

static void *note(void *block, int64_t sign)
{
    if (heap.is_on) {
        heap.now += sign * (int64_t)malloc_usable_size(block);
        heap.peak = heap.now > heap.peak ? heap.now : heap.peak;
    }
    return block;
}

void *__wrap_malloc(size_t size)
{
    return note(__real_malloc(size), 1);
}

void *__wrap_calloc(size_t count, size_t size)
{
    return note(__real_calloc(count, size), 1);
}

void *__wrap_realloc(void *block, size_t size)
{
    return note(__real_realloc(note(block, -1), size), 1);
}

void __wrap_free(void *block)
{
    __real_free(note(block, -1));
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static uint64_t processor_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

struct pauses {
    uint64_t last_ns, longest_ns;
};

static void on_pause(void *owner)
{
    struct pauses *pauses = owner;
    const uint64_t now_ns = processor_ns();
    if (now_ns - pauses->last_ns > pauses->longest_ns)
        pauses->longest_ns = now_ns - pauses->last_ns;
    pauses->last_ns = now_ns;
}

/* ---------------------------------------------------------------------------------------------- measuring */

/* Applies an entry; with data NULL, reads `words` instead. Without a name it only warms up. Returns units. */
static uint64_t measure(struct fixture *fixture, const char *name, const struct words *words,
                        struct fl__bytes data)
{
    struct fl__store *store = fixture->store;
    const struct fl__command *command = words_command(words);
    struct fl__reply reply;
    fl__reply_init(&reply, 2, REPLY_SIZE_MAX);
    heap.is_on = !RUNNING_ON_VALGRIND;
    heap.now = heap.peak = 0;
    const uint64_t start_ns = processor_ns();
    struct pauses pauses = {.last_ns = start_ns};
    fl__work_set_pause(store, heap.is_on ? on_pause : NULL, &pauses, PAUSE_UNITS);
    CALLGRIND_TOGGLE_COLLECT;
    if (data.data != NULL)
        fixture_apply(fixture, FL__LEVEL_MAX, data, &reply);
    else
        fl__store_read(store, command, words->args, words->count, 5, &reply);
    CALLGRIND_TOGGLE_COLLECT;
    on_pause(&pauses);
    heap.is_on = false;
    fl__work_set_pause(store, NULL, NULL, 0);
    const struct fl__work_count *work = &store->work;
    const uint64_t units = work->read + work->written + work->script_read + work->script_written;
    /* A transaction that ends at its first call has read all its calls, and counted only one. */
    const bool is_aborted = reply.size > strlen(ABORTED) && memcmp(reply.data, ABORTED, strlen(ABORTED)) == 0;
    if (name != NULL && !is_aborted) {
        CALLGRIND_DUMP_STATS_AT(name);
        printf("%s\t%llu\t%llu\t%llu\t%lld\t%zu\n", name, (unsigned long long)units,
               (unsigned long long)(pauses.last_ns - start_ns), (unsigned long long)pauses.longest_ns,
               (long long)heap.peak, reply.size);
    }
    CALLGRIND_ZERO_STATS;
    if (name != NULL && reply.size > 0 && reply.data[0] == '-')
        fprintf(stderr, "# %s: %.*s\n", name, (int)reply.size - 2, reply.data);
    fl__reply_release(&reply);
    if (command->class == FL__CLASS_WRITE)
        fixture_restore(fixture);
    return units;
}

static uint64_t run_alone(struct fixture *fixture, const char *text, uint32_t repetitions, const char *name)
{
    struct words words = make_words(fixture, text, 0, repetitions);
    const bool is_entry = words_command(&words)->class == FL__CLASS_WRITE || words.is_limited;
    size_t size = 0;
    char *data = is_entry ? make_entry(fixture, &words, &size) : NULL;
    const uint64_t units = measure(fixture, name, &words, (struct fl__bytes){data, size});
    free(data);
    words_release(&words);
    return units;
}

static void run_transaction(struct fixture *fixture, const char *text, const char *name)
{
    struct words first = make_words(fixture, text, 0, 1);
    struct fl__transaction transaction;
    fl__transaction_init(&transaction);
    for (uint32_t k = 0; k < TRANSACTION_CALLS; k++) {
        struct words words = make_words(fixture, text, k % fixture->shape.repetitions, 1);
        fl_assert(fl__transaction_add(&transaction, words_command(&words), words.args, words.count) == FL_OK);
        words_release(&words);
    }
    if (first.is_limited)
        fl_assert(fl__transaction_head(&transaction, &(struct fl__once){0}, &fixture->limited) == FL_OK);
    (void)measure(fixture, name, &first, (struct fl__bytes){transaction.data, transaction.size});
    fl__transaction_release(&transaction);
    words_release(&first);
}

static void run_case(struct fixture *fixture, const char *text)
{
    const bool is_small = (uint64_t)fixture->shape.count * fixture->shape.size < (1u << 20);
    char name[160];
    if (is_small)
        (void)run_alone(fixture, text, 1, NULL);
    snprintf(name, sizeof name, "%s, one: %s", fixture->shape.name, text);
    const uint64_t units = run_alone(fixture, text, 1, name);
    snprintf(name, sizeof name, "%s, many: %s", fixture->shape.name, text);
    const uint32_t many = fixture->shape.repetitions;
    const bool has_rules = strncmp(text, "acl setuser", strlen("acl setuser")) == 0;
    if (strchr(text, '{') != NULL)
        (void)run_alone(fixture, text, has_rules && many > RULES_MAX ? RULES_MAX : many, name);
    snprintf(name, sizeof name, "%s, transaction: %s", fixture->shape.name, text);
    if (units < SHORT_UNITS)
        run_transaction(fixture, text, name);
}

static bool is_chosen(const char *text, char *const *prefixes, int count)
{
    for (int k = 0; k < count; k++) {
        if (strncmp(text, prefixes[k], strlen(prefixes[k])) == 0)
            return true;
    }
    return count == 0;
}

static void run_scene(struct fixture *fixture, const struct scene *scene)
{
    char name[160];
    for (const char *const *text = scene->cases; *text != NULL; text++) {
        snprintf(name, sizeof name, "%s, %s: %s", fixture->shape.name, scene->name, *text);
        scene->prepare(fixture);
        (void)run_alone(fixture, *text, fixture->shape.repetitions, name);
        fixture_reset(fixture);
        (void)fl__store_remove(fixture->store, fl__bytes_of("feed"));
    }
}

int main(int count, char **words)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (size_t k = 0; count > 1 && k < sizeof shapes / sizeof *shapes; k++) {
        struct fixture fixture;
        if (strcmp(words[1], shapes[k].name) != 0)
            continue;
        fixture_begin(&fixture, shapes[k]);
        for (size_t c = 0; c < WORK_CASE_COUNT; c++) {
            if (is_chosen(work_cases[c], words + 2, count - 2))
                run_case(&fixture, work_cases[c]);
        }
        for (size_t s = 0; s < sizeof scenes / sizeof *scenes; s++) {
            if (is_chosen(scenes[s].name, words + 2, count - 2))
                run_scene(&fixture, &scenes[s]);
        }
        fl__store_destroy(fixture.store);
        return 0;
    }
    fprintf(stderr, "usage: bench_work tiny|packed|tree|wide|large|million|huge [PREFIX...]\n");
    return 2;
}
