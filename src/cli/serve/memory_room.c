/* memory_room.c - the memory that the limits of a node leave for its data: see memory_room.h. */
#include "cli/serve/memory_room.h"

#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/limits.h"
#include "cli/serve/serve_log.h"
#include "keyspace/script/sandbox_space.h"

#include <fairlead/node.h>

#include <malloc.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define MIB (UINT64_C(1) << 20)
#define BUFFERS_SIZE (128 * MIB) /* The cache of log entries, and as much again for requests and replies. */
#define THREAD_COUNT 8           /* Threads with a stack of the default size. */
#define MAPPED_STEP (32 * MIB)   /* Rounding gives nodes with equal limits an equal `maxmemory`. */
#define ROOM_MIN (16 * MIB)

/* Fields of /proc/self/statm. */
enum statm_field { STATM_SIZE = 0, STATM_DATA = 5 };

static uint64_t mapped_size(enum statm_field field)
{
    char line[256] = "", *at = line;
    uint64_t pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        if (fgets(line, sizeof line, file) == NULL)
            line[0] = '\0';
        fclose(file);
    }
    for (unsigned k = 0; k <= field; k++)
        pages = strtoull(at, &at, 10);
    return (pages * (uint64_t)sysconf(_SC_PAGESIZE) / MAPPED_STEP + 1) * MAPPED_STEP;
}

static uint64_t stack_size(void)
{
    pthread_attr_t attributes;
    size_t size = 0;
    if (pthread_attr_init(&attributes) == 0) {
        (void)pthread_attr_getstacksize(&attributes, &size);
        (void)pthread_attr_destroy(&attributes);
    }
    return size;
}

/* UINT64_MAX: the process has no such limit. */
static uint64_t limit_of(int resource)
{
    struct rlimit limit;
    return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur : UINT64_MAX;
}

static void lower_room(struct fl__memory_room *room, const char *name, uint64_t limit, uint64_t taken)
{
    const bool is_too_small = limit < taken + ROOM_MIN;
    const uint64_t size = is_too_small ? ROOM_MIN : limit - taken;
    if (size < room->size)
        *room = (struct fl__memory_room){size, name, is_too_small};
}

struct fl__memory_room fl__memory_room(void)
{
    struct fl__memory_room room = {.size =
                                       (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE)};
    const uint64_t coming = BUFFERS_SIZE + THREAD_COUNT * stack_size();
    lower_room(&room, "the cgroup's memory limit",
               fl__limits_group_memory("/sys/fs/cgroup", "/proc/self/cgroup"), 0);
    lower_room(&room, "ulimit -d (LimitDATA=)", limit_of(RLIMIT_DATA),
               mapped_size(STATM_DATA) + FL__SANDBOX_PRIVATE_SIZE + coming);
    lower_room(&room, "ulimit -v (LimitAS=)", limit_of(RLIMIT_AS),
               mapped_size(STATM_SIZE) + FL__SANDBOX_SPACE_SIZE + coming);
    return room;
}

void fl__memory_room_share_heap(void)
{
#ifdef M_ARENA_MAX /* Only glibc has these reservations. */
    if (limit_of(RLIMIT_AS) != UINT64_MAX)
        (void)mallopt(M_ARENA_MAX, 1);
#endif
}

void fl__memory_room_report(const struct fl__memory_room *room, const struct fl__settings *settings,
                            uint64_t memory_max, struct fl__serve_log *log)
{
    char line[400], size[32], wanted[32];
    const char *text = fl__settings_text(settings, "maxmemory");
    uint64_t percent;
    if (room->limit == NULL)
        return;
    fl__value_size_text(room->size, size, sizeof size);
    fl__value_size_text(memory_max, wanted, sizeof wanted);
    const bool fits = !room->is_too_small && memory_max > 0 && memory_max <= room->size;
    if (fits && !fl__value_percent(text, &percent))
        return;
    if (fits)
        snprintf(line, sizeof line, "maxmemory is %s: %s of the %s that %s leaves for data", wanted, text,
                 size, room->limit);
    else
        snprintf(
            line, sizeof line,
            "maxmemory is %s, but %s leaves %s for data: the node may run out of memory and stop before it "
            "refuses writes. Raise that limit%s",
            memory_max > 0 ? wanted : "unlimited", room->limit, room->is_too_small ? "almost nothing" : size,
            room->is_too_small ? "" : ", or set maxmemory to 80%");
    fl__serve_log_line(log, fits ? FL_LOG_INFO : FL_LOG_WARN, line);
}
