/* file_engine.c - creates the I/O engine for verbs that work on files. */
#include "cli/common/file_engine.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"

struct fl_io *fl__file_engine_create(void)
{
    struct fl_io *io = NULL;
    if (fl_io_uv_create(&io) != FL_OK)
        fl__say_error(FL__CODE_SYSTEM, "cannot access files: not enough memory or file descriptors");
    return io;
}
