/* cli_engine_test.c - which I/O engine a node gets, and what is said if it is not the one that was meant. */
#include "io/engine.h"
#include "serve.h"
#include "support/forbidden.h"

#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* What a process says to whom io_uring is forbidden, and whether it got an engine. */
static bool open_forbidden(const char *wanted, char *said, size_t size)
{
    int words[2], status;
    size_t used = 0;
    assert_int_equal(pipe(words), 0);
    pid_t child = fork();
    if (child == 0) {
        struct fl__settings settings;
        struct fl__serve_log log = {.out = stderr, .json = true, .level = FL_LOG_INFO, .node = "n1"};
        struct fl_io *io;
        dup2(words[1], STDERR_FILENO);
        fl__settings_init(&settings, fl__options_serve);
        bool is_set =
            fl__settings_put(&settings, fl__settings_find(&settings, "io"), wanted, FL__FROM_COMMAND_LINE, 0);
        bool is_open = is_set && forbid_io_uring() && fl__engine_open(&io, &settings, &log);
        fflush(stderr);
        _exit(is_open ? 0 : 1);
    }
    close(words[1]);
    for (ssize_t n; (n = read(words[0], said + used, size - 1 - used)) > 0;)
        used += (size_t)n;
    said[used] = '\0';
    close(words[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    return status == 0;
}

static void test_where_io_uring_is_forbidden_a_node_starts_and_says_so_once(void **state)
{
    char said[2048];
    (void)state;
    assert_true(open_forbidden("auto", said, sizeof said));
    const char *line = strstr(said, "io_uring cannot be used");
    assert_non_null(line);
    assert_non_null(strstr(line, "the system forbids it"));
    assert_null(strstr(line + 1, "io_uring cannot"));
    assert_true(open_forbidden("uv", said, sizeof said));
    assert_string_equal(said, "");
}

static void test_who_insists_on_io_uring_hears_why_there_is_none(void **state)
{
    char said[2048];
    (void)state;
    assert_false(open_forbidden("uring", said, sizeof said));
    assert_non_null(strstr(said, "the system forbids it"));
    assert_non_null(strstr(said, "leave out --io uring"));
}

static void test_a_node_polls_unless_that_is_turned_off(void **state)
{
    struct fl__serve_log log = {.out = stderr, .json = true, .level = FL_LOG_WARN, .node = "n1"};
    (void)state;
    for (int is_off = 0; is_off < 2; is_off++) {
        struct fl__settings settings;
        struct fl_io *io;
        fl__settings_init(&settings, fl__options_serve);
        assert_true(!is_off || fl__settings_put(&settings, fl__settings_find(&settings, "busy-poll"), "off",
                                                FL__FROM_COMMAND_LINE, 0));
        assert_true(fl__settings_complete(&settings));
        const char *name = fl__engine_open(&io, &settings, &log);
        const struct uring *uring = engine_of(io)->uring;
        assert_string_equal(name, !uring   ? "libuv"
                                  : is_off ? "io_uring without busy polling"
                                           : "io_uring with busy polling");
        assert_true(!uring || uring->spin.is_on == !is_off);
        fl_io_uv_destroy(io);
        fl__settings_release(&settings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_where_io_uring_is_forbidden_a_node_starts_and_says_so_once),
        cmocka_unit_test(test_who_insists_on_io_uring_hears_why_there_is_none),
        cmocka_unit_test(test_a_node_polls_unless_that_is_turned_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
