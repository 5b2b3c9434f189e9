/* private.c - creates an engine that runs inside a program which does not know of it: see engine.h. */
#include "engine.h"

#include <link.h>
#include <string.h>
#include <sys/prctl.h>

static int is_valgrind(struct dl_phdr_info *library, size_t size, void *context)
{
    (void)size, (void)context;
    return library->dlpi_name && strstr(library->dlpi_name, "/vgpreload_core-");
}

/* A seccomp filter may kill the process for a call of io_uring, as that of systemd does by default.
 * valgrind does not see what a ring writes, and version 3.19 stops all threads while one waits in a ring. */
static bool is_ring_safe(void)
{
    return prctl(PR_GET_SECCOMP) == 0 && !dl_iterate_phdr(is_valgrind, NULL);
}

static int create(struct fl_io **out, bool has_relative_paths, bool may_use_ring)
{
    const bool has_ring = may_use_ring && is_ring_safe() && fl_io_uring_create(out) == FL_OK;
    int result = has_ring ? FL_OK : fl_io_uv_create(out);
    if (result != FL_OK)
        return result;
    struct engine *engine = engine_of(*out);
    engine->is_private = true;
    if (has_ring)
        result = engine->bypass->make_private(engine);
    return result == FL_OK && has_relative_paths ? fl__anchor_create_base(engine) : result;
}

int fl__engine_create_private(struct fl_io **out, bool has_relative_paths, bool may_use_ring)
{
    fl__fork_watch();
    for (unsigned forks = fl__fork_count();;) {
        const int result = create(out, has_relative_paths, may_use_ring);
        if (result == FL_OK && !fl__fork_has_overlapped(&forks))
            return FL_OK;
        fl_io_uv_destroy(*out);
        *out = NULL;
        if (result != FL_OK)
            return result;
    }
}
