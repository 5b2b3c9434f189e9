/* file_check.c - looks for lost files: see file_check.h. */
#include "file_check.h"

#include "records.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VOTE_FILES 2

static void on_name(void *context, const char *name)
{
    struct fl__file_check *check = context;
    const size_t size = strlen(name) + 1;
    if (size > FL__FILE_NAME_MAX)
        return;
    if (check->name_count == check->name_capacity) {
        const size_t capacity = 2 * check->name_capacity + 16;
        void *grown = realloc(check->names, capacity * sizeof *check->names);
        check->lacks_names |= !grown;
        if (!grown)
            return;
        check->names = grown;
        check->name_capacity = capacity;
    }
    memcpy(check->names[check->name_count++], name, size);
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Step 0 reads the file's last bytes, whatever they hold. The other steps read the samples. */
static struct fl__file_sample sample_at(const struct fl__needed_file *needed, uint32_t step)
{
    return step == 0 ? (struct fl__file_sample){.end = needed->size} : needed->samples[step - 1];
}

/* The owner may have given up the file during the check, or may have changed the bytes that differ. */
static bool is_needed(const struct fl__file_check *check)
{
    const struct fl__file_sample missed = sample_at(&check->current, check->differs ? check->step : 0);
    struct fl__needed_file needed;
    for (uint32_t k = 0; check->get_needed(check->context, k, &needed); k++) {
        if (strcmp(needed.name, check->current.name) != 0)
            continue;
        const struct fl__file_sample wanted = sample_at(&needed, check->differs ? check->step : 0);
        return !check->differs || (wanted.end == missed.end && wanted.word == missed.word);
    }
    return false;
}

/* A file that is missed once may have been created during the check. */
static void end_check(struct fl__file_check *check, bool is_missing)
{
    const char *name = check->current.name;
    const bool is_lost = is_missing && strcmp(name, check->suspect) == 0 && is_needed(check);
    const bool repeats = is_missing && !is_lost;
    free(check->names);
    check->names = NULL;
    check->name_count = check->name_capacity = check->next = 0;
    (void)snprintf(check->suspect, sizeof check->suspect, "%s", repeats ? name : "");
    check->due_at = check->io->vtable->now(check->io) + (repeats ? 0 : FL__FILE_CHECK_US);
    if (is_lost)
        check->on_lost(check->context, name, check->differs ? FL__WAS_OVERWRITTEN : FL__WAS_DELETED);
    else if (!is_missing && !check->is_unproven)
        check->on_intact(check->context);
}

static void check_next(struct fl__file_check *check);
static void read_next(struct fl__file_check *check);

static void on_closed(struct fl_io_op *op)
{
    struct fl__file_check *check = op->owner;
    if (check->differs)
        end_check(check, true);
    else
        check_next(check);
}

/* A single flipped bit is the disk's fault, and is repaired or tolerated like other damage. */
static void on_read(struct fl_io_op *op)
{
    struct fl__file_check *check = op->owner;
    const uint64_t flipped = fl__load64(check->word) ^ sample_at(&check->current, check->step).word;
    const bool is_other = check->step > 0 && (flipped & (flipped - 1)) != 0;
    check->is_unproven |= op->result < 0;
    check->differs = op->result >= 0 && (op->result < (int64_t)sizeof check->word || is_other);
    check->step += !check->differs;
    read_next(check);
}

static void read_next(struct fl__file_check *check)
{
    const struct fl_io_vtable *io = check->io->vtable;
    while (check->step <= FL__SAMPLES_MAX && sample_at(&check->current, check->step).end < sizeof check->word)
        check->step++;
    if (check->differs || check->step > FL__SAMPLES_MAX) {
        check->op.done = on_closed;
        io->close_file(check->io, &check->op, check->opened);
        return;
    }
    check->op.done = on_read;
    io->read(check->io, &check->op, check->opened, check->word, sizeof check->word,
             sample_at(&check->current, check->step).end - sizeof check->word);
}

static void on_opened(struct fl_io_op *op)
{
    struct fl__file_check *check = op->owner;
    check->is_unproven |= op->result < 0;
    check->opened = op->file;
    check->step = 0;
    if (op->result >= 0)
        read_next(check);
    else if (op->result == FL_ENOENT)
        end_check(check, true);
    else
        check_next(check);
}

static void open_current(struct fl__file_check *check)
{
    char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", check->directory, check->current.name);
    check->op.done = on_opened;
    check->io->vtable->open(check->io, &check->op, path, FL_IO_READ);
}

static void on_found(struct fl_io_op *op)
{
    struct fl__file_check *check = op->owner;
    check->is_unproven |= op->result < 0;
    if (op->result == FL_ENOENT)
        end_check(check, true);
    else
        open_current(check);
}

static void check_next(struct fl__file_check *check)
{
    struct fl__needed_file *needed = &check->current;
    char path[FL__PATH_MAX];
    while (check->get_needed(check->context, check->next++, needed)) {
        if (!check->lacks_names && (!check->names || !bsearch(needed->name, check->names, check->name_count,
                                                              sizeof *check->names, compare_names))) {
            end_check(check, true);
            return;
        }
        if (check->skips_content)
            continue;
        if (!needed->file || !check->io->vtable->find_file) {
            open_current(check);
            return;
        }
        (void)snprintf(path, sizeof path, "%s/%s", check->directory, needed->name);
        check->op.done = on_found;
        check->io->vtable->find_file(check->io, &check->op, needed->file, path);
        return;
    }
    end_check(check, false);
}

static void on_listed(struct fl_io_op *op)
{
    struct fl__file_check *check = op->owner;
    if (op->result == FL_EMFILE) { /* find_file() needs no descriptor, so open files are still checked. */
        check->lacks_names = check->is_unproven = true;
    } else if (check->lacks_names || (op->result < 0 && op->result != FL_ENOENT)) {
        check->is_unproven = true;
        end_check(check, false);
        return;
    }
    if (check->names)
        qsort(check->names, check->name_count, sizeof *check->names, compare_names);
    check_next(check);
}

fl_time_us fl__file_check_look(struct fl__file_check *check, fl_time_us now)
{
    if (now < check->due_at)
        return check->due_at;
    check->due_at = UINT64_MAX;
    check->lacks_names = check->differs = false;
    check->is_unproven = check->skips_content;
    check->op = (struct fl_io_op){.done = on_listed, .owner = check};
    check->io->vtable->list(check->io, &check->op, check->directory, on_name, check);
    return UINT64_MAX;
}

uint32_t fl__wal_needed_count(const struct fl__wal *wal)
{
    return VOTE_FILES + wal->layout.segment_count - wal->layout.leaving_count +
           (fl__prepare_ready(&wal->preparer) != NULL);
}

struct fl__needed_file fl__wal_needed(const struct fl__wal *wal, uint32_t k)
{
    const struct fl__layout *layout = &wal->layout;
    if (k < VOTE_FILES)
        return fl__vote_needed(wal->options.vote, k);
    const uint32_t place = k - VOTE_FILES + layout->leaving_count;
    const struct fl__segment *segment =
        place < layout->segment_count ? &layout->segments[place] : &wal->preparer.next;
    /* A copy of a complete file will do, but not for a group, whose check reads through the open file. */
    const bool may_be_copy = place + 1 < layout->segment_count && !wal->options.budget;
    struct fl__needed_file needed = {.file = may_be_copy ? NULL : segment->file, .size = segment->size};
    (void)snprintf(needed.name, sizeof needed.name, "log-%016" PRIx64, segment->number);
    memcpy(needed.samples, segment->samples, sizeof needed.samples);
    return needed;
}

void fl__wal_checked(struct fl__wal *wal)
{
    for (uint32_t k = 0; k < wal->layout.segment_count; k++) {
        struct fl__file_sample *samples = wal->layout.segments[k].samples;
        samples[FL__SAMPLE_CHECKED] = samples[FL__SAMPLE_SETTLED];
    }
}
