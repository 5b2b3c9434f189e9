/* thread_limit_test.c - the engine names a limit on threads, and works again when a thread can start. */
#include <fairlead/io.h>

#include "io/engine.h"
#include "support/test.h"

TEST(test_a_file_operation_without_a_thread_is_no_lack_of_memory)
{
    struct fl_io *io;
    struct fl_io_op op = {0};
    assert_int_equal(fl_io_uv_create(&io), FL_OK);
    for (uint32_t limit = 0; limit < 2; limit++) {
        engine_of(io)->workers.lanes[LANE_ORDINARY].thread_max = limit;
        io->vtable->open(io, &op, "/dev/null/absent", FL_IO_READ);
        assert_int_equal(io->vtable->wait(io, &op), limit == 0 ? FL_ENOTHREAD : FL_ENOENT);
    }
    fl_io_uv_destroy(io);
}
