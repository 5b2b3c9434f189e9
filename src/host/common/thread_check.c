/* thread_check.c - whoever calls a node does so on the engine's thread. From another one a command would be
 * lost now and then, and nobody told: so the first such call ends the process. */
#include "host/common/thread_check.h"

#include <fairlead/io.h>
#include <fairlead/raft.h>

#include <stdio.h>

void fl__thread_check(struct fl_io *io, const char *function)
{
    char text[256];
    if (!io->vtable->is_home || io->vtable->is_home(io))
        return;
    snprintf(
        text, sizeof text,
        "%s() was called from another thread than the one that runs the engine, which would lose commands: "
        "call it there through fl_io_uv_post() (see fairlead/io.h)",
        function);
    fl_panic(__FILE__, __LINE__, text);
}
