/* log_budget.c - divides one limit among the logs of many groups.
 *
 * A third of the limit is reserved for the logs in equal parts. A log grows beyond its part only while all
 * logs together stay within the other two thirds, and leave half of this log's size free there. So a log that
 * is never compacted stops at 4/9 of the limit. Compaction begins well before any refusal, at a quarter.
 *
 * The limit is checked when a file takes space, and a refusal looks like a full disk. So it holds on
 * followers too. A log always gets a second file, because it can be compacted only by whole files. */
#include "records.h"

#define RESERVED_PART 3
#define TIGHT_PART 4
#define RESERVED_FILES 8 /* A log's reserved part holds so many files. */
#define GROWTH_PART 4    /* Beyond that, a file adds this fraction of the log. */

static uint64_t reserved_size(const struct fl__log_budget *budget)
{
    const uint64_t equal = budget->size_max / RESERVED_PART / budget->log_count;
    const uint64_t least = RESERVED_FILES * budget->first_segment_size;
    return equal > least ? equal : least;
}

static bool allows(const struct fl__wal *wal, uint64_t size)
{
    const struct fl__log_budget *budget = wal->options.budget;
    const uint64_t common = budget->size_max - budget->size_max / RESERVED_PART;
    return size <= reserved_size(budget) || budget->size - wal->counted + size + size / 2 <= common;
}

static void set_counted(struct fl__wal *wal, uint64_t size)
{
    wal->options.budget->size = wal->options.budget->size - wal->counted + size;
    wal->counted = size;
}

void fl__log_budget_join(struct fl__wal *wal)
{
    if (wal->options.budget)
        wal->options.budget->log_count++;
}

void fl__log_budget_leave(struct fl__wal *wal)
{
    if (!wal->options.budget)
        return;
    set_counted(wal, 0);
    wal->options.budget->log_count--;
}

void fl__log_budget_count(struct fl__wal *wal)
{
    const bool is_growing = fl__prepare_uses_disk(&wal->preparer) && !wal->preparer.lacks_space;
    if (wal->options.budget)
        set_counted(wal, fl__wal_size(wal) + (is_growing ? wal->preparer.next.size : 0));
}

bool fl__log_budget_may_grow(void *context)
{
    struct fl__wal *wal = context;
    if (!wal->options.budget)
        return true;
    const uint64_t held = fl__wal_size(wal), wanted = held + wal->preparer.next.size;
    wal->is_over_budget = !wal->preparer.is_used_again &&
                          wal->layout.segment_count - wal->layout.leaving_count > 1 && !allows(wal, wanted);
    set_counted(wal, wal->is_over_budget ? held : wanted);
    return !wal->is_over_budget;
}

uint64_t fl__log_budget_file_max(const struct fl__log_budget *budget, uint64_t used)
{
    const uint64_t usual = reserved_size(budget) / RESERVED_FILES;
    return used / GROWTH_PART > usual ? used / GROWTH_PART : usual;
}

bool fl__log_budget_is_tight(const struct fl__log_budget *budget)
{
    return budget->size > budget->size_max / TIGHT_PART;
}

bool fl__wal_is_large(const struct fl__wal *wal)
{
    return wal->options.budget && wal->counted > reserved_size(wal->options.budget) / 2;
}

bool fl__wal_is_near_budget(const struct fl__wal *wal)
{
    return wal->options.budget && !allows(wal, wal->counted + wal->counted / 2);
}

bool fl__wal_is_over_budget(const struct fl__wal *wal)
{
    const struct fl__preparer *preparer = &wal->preparer;
    return wal->is_over_budget &&
           (preparer->lacks_space || wal->io->vtable->now(wal->io) < preparer->refused_until);
}
