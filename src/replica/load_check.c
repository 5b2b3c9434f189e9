/* load_check.c - checks that load() has restored the state that save() wrote: see load_check.h. */
#include "replica/load_check.h"

#include "host/common/limits.h"
#include "replica/supervisor.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

/* Bytes are hashed in blocks of this size, however they were written or read. */
#define BLOCK_SIZE ((size_t)64 << 10)
#define NOT_COMPARABLE UINT64_MAX

enum verdict {
    VERDICT_EQUAL,
    VERDICT_DIFFERS,
    VERDICT_UNKNOWN,
};

/* Passes the application's bytes to load(), and holds the trailer back. */
struct fl__snapshot_reader {
    struct fl_input input;
    struct fl_input *source;
    bool is_hashed;
    uint64_t bytes_hash;
    size_t trailer_size; /* 0: the snapshot is from below level 18. */
    /* `bytes` has the block that load() reads now, and then the bytes that are held back. */
    size_t block_size, held_size;
    uint8_t bytes[BLOCK_SIZE + FL__TRAILER_SIZE];
};

/* The context of a save that only hashes its bytes. */
struct hasher {
    struct fl_output output;
    struct fl__activity *activity;
    uint64_t bytes_hash;
};

static uint64_t add_block(uint64_t hash, const uint8_t *block, size_t size)
{
    return size > 0 ? XXH3_64bits_withSeed(block, size, hash) : hash;
}

static bool is_checked(const struct fl__dispatcher *dispatcher)
{
    return fl__has_checksum(&dispatcher->application) && !dispatcher->has_fingerprints;
}

/* ----------------------------------------------------------------------------------------- what was saved */

void fl__load_check_note_empty_state(struct fl__dispatcher *dispatcher)
{
    const struct fl_application *application = &dispatcher->application;
    const struct fl__buffer *bytes = &dispatcher->empty_state;
    struct fl__saved_state *empty = &dispatcher->load_check.empty;
    if (!is_checked(dispatcher))
        return;
    empty->level = UINT32_MAX;
    for (size_t at = 0; at < bytes->size; at += BLOCK_SIZE) {
        const size_t left = bytes->size - at;
        empty->bytes_hash =
            add_block(empty->bytes_hash, bytes->data + at, left < BLOCK_SIZE ? left : BLOCK_SIZE);
    }
    if (application->checksum)
        empty->checksum = application->checksum(application->state);
}

void fl__load_check_name_program(struct fl__dispatcher *dispatcher, uint64_t executable)
{
    /* The low half of the id is from the option `build`, which names the code on any kind of machine. */
    const bool has_build_option = (uint32_t)dispatcher->build.id != 0;
    dispatcher->load_check.program = has_build_option ? dispatcher->build.id : executable;
}

void fl__load_check_make_trailer(const struct fl__dispatcher *dispatcher, const struct fl_output *output,
                                 uint64_t checksum, uint8_t out[FL__TRAILER_SIZE])
{
    const struct fl_application *application = &dispatcher->application;
    const bool is_comparable = is_checked(dispatcher) && !output->abstains;
    fl__store64(out, dispatcher->load_check.program);
    fl__store64(out + 8, is_comparable ? fl__checksum_version(application) : NOT_COMPARABLE);
    fl__store64(out + 16, application->checksum ? checksum : 0);
    fl__store32(out + 24, output->level);
}

/* ---------------------------------------------------------------------------------------- what was loaded */

static bool refill(void *context)
{
    struct fl__snapshot_reader *reader = context;
    memmove(reader->bytes, reader->bytes + reader->block_size, reader->held_size);
    const size_t wanted = BLOCK_SIZE + reader->trailer_size - reader->held_size;
    const size_t size =
        reader->held_size + fl_input_read(reader->source, reader->bytes + reader->held_size, wanted);
    reader->block_size = size > reader->trailer_size ? size - reader->trailer_size : 0;
    reader->held_size = size - reader->block_size;
    if (reader->is_hashed)
        reader->bytes_hash = add_block(reader->bytes_hash, reader->bytes, reader->block_size);
    reader->input.at = reader->bytes;
    reader->input.left = reader->block_size;
    return reader->block_size > 0;
}

struct fl__snapshot_reader *fl__load_check_begin(const struct fl__dispatcher *dispatcher,
                                                 struct fl_input *source)
{
    struct fl__snapshot_reader *reader = calloc(1, sizeof *reader);
    if (!reader)
        return NULL;
    reader->input = (struct fl_input){.refill = refill, .context = reader};
    reader->source = source;
    reader->is_hashed = is_checked(dispatcher) && dispatcher->application.is_canonical;
    reader->trailer_size = dispatcher->sessions.has_inputs ? FL__TRAILER_SIZE : 0;
    return reader;
}

struct fl_input *fl__load_check_input(struct fl__snapshot_reader *reader)
{
    return &reader->input;
}

/* ---------------------------------------------------------------------------------------------- comparing */

static bool hash_output(void *context)
{
    struct hasher *hasher = context;
    struct fl__buffer *block = &hasher->output.bytes;
    fl__activity_step(hasher->activity);
    hasher->bytes_hash = add_block(hasher->bytes_hash, block->data, block->size);
    block->size = 0;
    return !fl__activity_must_stop(hasher->activity);
}

/* checksum() follows save(), as in each other save, because a program may compute its checksum there. */
static enum verdict compare_saved(struct fl__dispatcher *dispatcher, void *state,
                                  const struct fl__saved_state *expected, bool knows_checksum)
{
    const struct fl_application *application = &dispatcher->application;
    struct hasher hasher = {.activity = &dispatcher->activities[FL__APPLIER]};
    hasher.output = (struct fl_output){.size_max = BLOCK_SIZE,
                                       .flush = hash_output,
                                       .context = &hasher,
                                       .level = expected->level,
                                       .purpose = FL_SAVE_COMPARISON};
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_SAVE);
    const bool is_saved = application->save(state, &hasher.output);
    const bool is_hashed = !hasher.output.bytes.failed && hash_output(&hasher);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    fl__buffer_release(&hasher.output.bytes);
    if (!is_saved || !is_hashed || hasher.output.abstains)
        return VERDICT_UNKNOWN;
    if (application->is_canonical && hasher.bytes_hash != expected->bytes_hash)
        return VERDICT_DIFFERS;
    if (!application->checksum || !knows_checksum)
        return VERDICT_EQUAL;
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_CHECKSUM);
    const uint64_t checksum = application->checksum(state);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    return checksum == expected->checksum ? VERDICT_EQUAL : VERDICT_DIFFERS;
}

/* The save() of a program with views may be written for views only, so it gets one here too. */
static enum verdict compare_view(struct fl__dispatcher *dispatcher, const struct fl__saved_state *expected,
                                 bool knows_checksum)
{
    const struct fl_application *application = &dispatcher->application;
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_TAKE_VIEW);
    void *view = application->take_view(application->state);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    if (!view)
        return VERDICT_UNKNOWN;
    const enum verdict verdict = compare_saved(dispatcher, view, expected, knows_checksum);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_RELEASE_VIEW);
    application->release_view(application->state, view);
    fl__supervisor_enter(dispatcher, FL__APPLIER, FL__CALLBACK_NONE);
    return verdict;
}

static enum verdict compare(struct fl__dispatcher *dispatcher, const struct fl__saved_state *expected,
                            bool knows_checksum)
{
    const struct fl_application *application = &dispatcher->application;
    fl_assert(application->is_canonical || knows_checksum);
    if (fl__supervisor_refuses(dispatcher, FL__CALLBACK_SAVE))
        return VERDICT_UNKNOWN;
    dispatcher->load_check.is_running = true;
    const enum verdict verdict =
        application->take_view ? compare_view(dispatcher, expected, knows_checksum)
                               : compare_saved(dispatcher, application->state, expected, knows_checksum);
    dispatcher->load_check.is_running = false;
    return verdict;
}

/* Sets *is_own if this same program has saved the snapshot. */
static enum verdict compare_with_snapshot(struct fl__dispatcher *dispatcher,
                                          const struct fl__snapshot_reader *reader, bool *is_own)
{
    const struct fl_application *application = &dispatcher->application;
    const uint8_t *trailer = reader->bytes + reader->block_size;
    const bool has_trailer = reader->trailer_size > 0;
    struct fl__saved_state saved = {.bytes_hash = reader->bytes_hash, .level = FL__LEVEL_INPUTS - 1};
    *is_own = false;
    if (!has_trailer && !application->is_canonical)
        return VERDICT_UNKNOWN; /* The file lacks the saver's checksum. */
    if (has_trailer) {
        if (fl__load64(trailer + 8) != fl__checksum_version(application))
            return VERDICT_UNKNOWN; /* Only states of one version can be compared. */
        const uint64_t saver = fl__load64(trailer);
        *is_own = saver != 0 && saver == dispatcher->load_check.program;
        saved.checksum = fl__load64(trailer + 16);
        saved.level = fl__load32(trailer + 24);
    }
    const enum verdict verdict = compare(dispatcher, &saved, has_trailer);
    /* A member whose save() fails still serves, so that failure must not keep it from starting either. */
    if (verdict == VERDICT_UNKNOWN && !fl__activity_must_stop(&dispatcher->activities[FL__APPLIER]))
        fl__say(&dispatcher->log, FL_LOG_WARN,
                "cannot check load() for the snapshot of entry %" PRIu64
                ", because it cannot save that state",
                dispatcher->sessions.applied);
    return verdict;
}

const char *fl__load_check_snapshot(struct fl__dispatcher *dispatcher,
                                    const struct fl__snapshot_reader *reader)
{
    bool is_own;
    fl_assert(reader->input.left == 0);
    if (reader->held_size != reader->trailer_size)
        return "it ends before its trailer";
    if (!is_checked(dispatcher))
        return NULL;
    const enum verdict verdict = compare_with_snapshot(dispatcher, reader, &is_own);
    if (verdict == VERDICT_EQUAL) {
        dispatcher->load_check.may_hold_old_data = false;
        return NULL;
    }
    if (dispatcher->load_check.may_hold_old_data) /* K4 */
        return "load() keeps old data. It must replace the whole state. Fix load(), and restart this member; "
               "its snapshot is intact";
    if (verdict == VERDICT_DIFFERS && is_own) /* K1 */
        return "load() gives another state than was saved. Fix load(), or save() if that leaves data out. If "
               "the saved form has changed, raise `version`";
    if (verdict == VERDICT_DIFFERS) /* K2 */
        fl__say(
            &dispatcher->log, FL_LOG_WARN,
            "has loaded the snapshot of entry %" PRIu64
            ", but its state now has another checksum or other bytes than were saved. That is expected if "
            "save() or checksum() has changed since. Otherwise load() is wrong",
            dispatcher->sessions.applied);
    return NULL;
}

const char *fl__load_check_reset(struct fl__dispatcher *dispatcher)
{
    struct fl__load_check *check = &dispatcher->load_check;
    if (!is_checked(dispatcher))
        return NULL;
    const bool is_reported = check->may_hold_old_data;
    const enum verdict verdict = compare(dispatcher, &check->empty, true);
    if (verdict != VERDICT_UNKNOWN) /* Otherwise the last verdict stands. */
        check->may_hold_old_data = verdict == VERDICT_DIFFERS;
    if (!check->may_hold_old_data)
        return NULL;
    static const char failure[] =
        "load() keeps old data when it loads the empty state. It must replace the whole "
        "state. Fix load(), and restart this member";
    if (!is_reported)
        fl__say(&dispatcher->log, FL_LOG_ERROR, "cannot reset its state: %s", failure);
    return failure;
}
