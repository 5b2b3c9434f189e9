/* cli_log_writer_test.c - a log that nobody reads keeps nobody waiting, and what is read of it is whole. */
#include "cli/serve/log_writer.h"
#include "support/abort_on_failure.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINES 100000u

TEST(test_lines_that_nobody_reads_are_dropped_and_counted)
{
    char line[64], last[64] = "";
    int ends[2];
    uint64_t taken = 0, read_lines = 0;
    assert_int_equal(pipe(ends), 0);
    struct fl__log_writer *writer = fl__log_writer_open(ends[1]);
    assert_non_null(writer);
    for (unsigned k = 0; k < LINES; k++) {
        int size = snprintf(line, sizeof line, "line %u of many\n", k);
        taken += fl__log_writer_put(writer, line, (size_t)size);
    }
    assert_in_range(taken, 1, LINES - 1);
    assert_int_equal(fl__log_writer_take_dropped(writer), 0); /* There is no room to tell. */
    FILE *reader = fdopen(ends[0], "r");
    assert_non_null(reader);
    while (read_lines < taken && fgets(line, sizeof line, reader) != NULL) {
        unsigned number;
        char rest[16];
        assert_int_equal(sscanf(line, "line %u of %15s", &number, rest), 2);
        assert_string_equal(rest, "many");
        memcpy(last, line, sizeof last);
        read_lines++;
    }
    assert_int_equal(read_lines, taken);
    assert_int_equal(fl__log_writer_take_dropped(writer), LINES - taken);
    assert_int_equal(fl__log_writer_take_dropped(writer), 0); /* Told once. */
    fl__log_writer_close(writer);
    fclose(reader);
    close(ends[1]);
}

TEST(test_the_last_lines_are_written_before_the_end)
{
    char line[32];
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    struct fl__log_writer *writer = fl__log_writer_open(ends[1]);
    assert_true(fl__log_writer_put(writer, "stopping\n", 9));
    assert_true(fl__log_writer_put(writer, "stopped\n", 8));
    fl__log_writer_close(writer);
    assert_int_equal(read(ends[0], line, sizeof line), 17);
    assert_memory_equal(line, "stopping\nstopped\n", 17);
    fl__log_writer_close(NULL);
    close(ends[0]);
    close(ends[1]);
}
