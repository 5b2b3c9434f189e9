/* overload.c - see overload.h. */
#include "sim/common/overload.h"

#include "groups/engine/groups.h"
#include "io/memory.h"

#include <stdlib.h>

struct busy_group {
    struct fl__group_io group; /* First. */
    fl_time_us until;
};

static void release(struct fl__group_io *group)
{
    free(group);
}

static void on_visit(void *context)
{
    struct busy_group *busy = context;
    struct fl_io *io = busy->group.loop->io;
    if (io->vtable->now(io) >= busy->until || fl__groups_of(&busy->group)->is_closing) {
        busy->group.release = release;
        return;
    }
    /* Unlike a true suspension, this one adds nothing to suspended_us. So the engine's clock advances at
     * once, and its events wait until the world's clock has caught up. */
    struct fl__memory *engine = fl__memory_of(io);
    if (engine->suspended_until < engine->world->now)
        engine->suspended_until = engine->world->now;
    engine->suspended_until += FL__OVERLOAD_VISIT_US;
    fl__group_touch(&busy->group);
}

void fl__overload_begin(struct fl_groups *groups, fl_time_us wait_us, fl_time_us duration_us)
{
    struct fl__loop *loop = &groups->loop;
    for (uint64_t k = 0; k < wait_us / FL__OVERLOAD_VISIT_US; k++) {
        struct busy_group *busy = fl__memory_take(sizeof *busy);
        fl__group_init(&busy->group, loop);
        busy->group.flush = on_visit;
        busy->group.flush_context = busy;
        busy->until = loop->io->vtable->now(loop->io) + duration_us;
        fl__group_touch(&busy->group);
    }
    fl__loop_wake(loop);
}
