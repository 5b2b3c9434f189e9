/* engines.c - see engines.h. */
#include "engines.h"

#include <stdio.h>

static bool uses_uring;

int engines_create(struct fl_io **out)
{
    return uses_uring ? fl_io_uring_create(out) : fl_io_uv_create(out);
}

bool engines_take(bool is_uring)
{
    struct fl_io *io;
    uses_uring = is_uring;
    int result = engines_create(&io);
    if (result == FL_OK)
        fl_io_uv_destroy(io);
    else if (is_uring)
        printf("skipped: the kernel refuses io_uring: %s\n", fl_error_text(result));
    return result == FL_OK;
}
