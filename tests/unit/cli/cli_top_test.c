/* cli_top_test.c - `top`: its picture at every size of a terminal, its keys, and what it does on a terminal
 * whose cluster goes away. */
#include "cli/common/cli.h"
#include "cli/common/table.h"
#include "cli/query/survey.h"
#include "cli/top/top_poll.h"
#include "cli/top/top_render.h"
#include "cli/top/top_screen.h"
#include "support/command_line.h"
#include "support/played.h"
#include "support/test.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/ioctl.h>

#define FIRST_EVENT "{\"sequence\":1,\"wall_us\":1700000000000000,\"event\":\"leader\",\"text\":\"first\"}\n"

/* -------------------------------------------------------------------------------------------- the picture */

static void add_node(struct fl__survey *survey, const char *name, const char *role, uint64_t writes)
{
    struct fl__view *view = &survey->views[survey->count++];
    *view = (struct fl__view){.answers = role != NULL, .ready = true, .founded = true, .voter = true};
    snprintf(view->name, sizeof view->name, "%s", name);
    snprintf(view->address, sizeof view->address, "10.0.0.%u:7600", survey->count);
    snprintf(view->role, sizeof view->role, "%s", role != NULL ? role : "");
    fl__problem_clear(&view->problem);
    if (role == NULL)
        fl__problem_set(&view->problem, FL__CAUSE_NOT_LISTENING, "nothing listens there");
    view->term = 7;
    view->commit = view->applied = 84122;
    view->vitals = (struct fl__vitals){.writes = writes, .writes_p99_us = 1000 + writes, .reads = 5};
}

/* A leader, a follower, and a node that is down; 20 events. */
static struct fl__top_poll *make_poll(void)
{
    struct fl__top_poll *poll = calloc(1, sizeof *poll);
    assert_non_null(poll);
    add_node(&poll->survey, "n2", "follower", 300); /* The one that answered first. */
    add_node(&poll->survey, "n10", NULL, 9999);
    add_node(&poll->survey, "n1", "leader", 4000);
    fl__survey_judge(&poll->survey);
    for (unsigned k = 0; k < 20; k++) {
        struct fl__tale *tale = calloc(1, sizeof *tale);
        assert_non_null(tale);
        snprintf(tale->node, sizeof tale->node, "n1");
        assert_true(asprintf(&tale->text, "event %u.", k) > 0);
        poll->events[poll->event_count++] = tale;
    }
    return poll;
}

static void release_watch(struct fl__top_poll *poll)
{
    fl__top_poll_release(poll);
    free(poll);
}

static unsigned count_lines(const char *text)
{
    unsigned count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

TEST(test_the_picture_has_sums_a_line_for_each_node_and_the_newest_events)
{
    struct fl__top_poll *poll = make_poll();
    struct fl__look look = {.width = 100, .height = 24, .interval = 1000000};
    char *text = fl__top_render(poll, &look);
    assert_says(text, "degraded: 2 of 3 up, cannot tolerate a failure");
    assert_says(text, "writes      4,300/s  p99  5.0 ms"); /* Of those that answer; the slowest one's. */
    assert_says(text, "\nn1    leader       7  84,122     4,000        5");
    assert_says(text, "\n  n10: nothing listens there\n");
    assert_true(strstr(text, "\nn1 ") < strstr(text, "\nn2 "));
    assert_true(strstr(text, "\nn2 ") < strstr(text, "\nn10   down "));
    assert_says(text, "event 19.\nq quit");
    assert_null(strstr(text, "\033"));
    assert_int_equal(count_lines(text), 24);
    free(text);
    release_watch(poll);
}

TEST(test_a_sum_that_lacks_answers_is_a_lower_bound_or_unknown)
{
    struct fl__top_poll *poll = make_poll();
    struct fl__look look = {.width = 100, .height = 24, .interval = 1000000};
    poll->survey.views[1].is_up = true;
    char *text = fl__top_render(poll, &look);
    assert_says(text, "writes    >=4,300/s");
    free(text);

    for (unsigned k = 0; k < poll->survey.count; k++)
        poll->survey.views[k].answers = false;
    fl__survey_judge(&poll->survey);
    poll->rates[poll->rate_count++] = (struct fl__top_rate){.writes = 10};
    poll->rates[poll->rate_count++] = (struct fl__top_rate){.is_unknown = true};
    text = fl__top_render(poll, &look);
    assert_says(text, "writes            -  p99       -  █ \n");
    free(text);
    release_watch(poll);
}

/* The keys stand in the last line, and what is most important in the first ones. */
TEST(test_the_picture_fills_every_height_and_never_exceeds_it)
{
    struct fl__top_poll *poll = make_poll();
    for (unsigned height = 1; height <= 60; height++) {
        struct fl__look look = {.width = 80, .height = height, .interval = 1000000};
        char *text = fl__top_render(poll, &look);
        assert_int_equal(count_lines(text), height);
        assert_int_equal(strncmp(text, "degraded", 8), 0);
        assert_int_equal(strstr(text, "\nq quit") != NULL, height > 1);
        assert_int_equal(strstr(text, "\nn10 ") != NULL, height >= 6);
        if (height == 4)
            assert_says(text, "  and 3 more\n");
        free(text);
    }
    release_watch(poll);
}

TEST(test_columns_give_way_in_narrow_terminals)
{
    struct fl__top_poll *poll = make_poll();
    struct fl__look look = {.width = 200, .height = 24, .interval = 1000000};
    char *text = fl__top_render(poll, &look);
    assert_says(text, "10.0.0.2:7600");
    assert_says(text, "SYNC P99");
    free(text);
    look.width = 50;
    text = fl__top_render(poll, &look);
    assert_null(strstr(text, "COMMIT"));
    assert_says(text, "WRITES/S");
    free(text);
    look.width = 10;
    text = fl__top_render(poll, &look);
    assert_null(strstr(text, "WRITES/S"));
    assert_says(text, "\nn1    leader");
    free(text);
    release_watch(poll);
}

TEST(test_events_are_scrolled_within_their_bounds)
{
    struct fl__top_poll *poll = make_poll();
    struct fl__look look = {.width = 80, .height = 24, .back = 2, .interval = 1000000};
    char *text = fl__top_render(poll, &look);
    assert_says(text, "event 17.\nq quit  ↑ ↓ events (2 newer)");
    free(text);
    look.back = 1000;
    text = fl__top_render(poll, &look);
    assert_says(text, "event 0.\n");
    assert_true(look.back > 0 && look.back < 20);
    free(text);
    release_watch(poll);
}

/* ----------------------------------------------------------------------------------------- keys and lines */

TEST(test_keys_are_known_by_what_terminals_send)
{
    static const struct {
        const char *bytes;
        enum fl__key key;
        size_t used;
    } cases[] = {
        {"q", FL__KEY_QUIT, 1},          {"\033[A", FL__KEY_UP, 3},  {"\033OBq", FL__KEY_DOWN, 3},
        {"\033[5~", FL__KEY_PAGE_UP, 4}, {"\033[", FL__KEY_NONE, 0}, {"\033", FL__KEY_NONE, 0},
        {"\033[1;5Cq", FL__KEY_NONE, 6}, {"x", FL__KEY_NONE, 1},     {"", FL__KEY_NONE, 0},
        {"\033q", FL__KEY_NONE, 1},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        size_t used = 99;
        assert_int_equal(fl__screen_read_key(cases[k].bytes, strlen(cases[k].bytes), &used), cases[k].key);
        assert_int_equal(used, cases[k].used);
    }
}

TEST(test_a_line_is_cut_by_columns_and_colours_take_none)
{
    unsigned used;
    const char *line = "\033[32ma█b\033[0mc";
    assert_int_equal(fl__screen_cut(line, strlen(line), 2, &used), 9);
    assert_int_equal(used, 2);
    assert_int_equal(fl__screen_cut(line, strlen(line), 80, &used), strlen(line));
    assert_int_equal(used, 4);
    assert_int_equal(fl__screen_cut("\033[", 2, 80, &used), 2);
}

TEST(test_a_line_that_is_cut_says_so)
{
    static const struct {
        const char *line, *shown;
        unsigned width, used;
    } cases[] = {
        {"abcd", "abcd", 4, 4},           {"abcde", "abc…", 4, 4},
        {"中文", "中文", 4, 4},           {"中文字", "中…", 4, 3},
        {"abc中", "abc…", 4, 4},          {"abe\xcc\x81", "abe\xcc\x81", 3, 3},
        {"ab\033[0m", "ab\033[0m", 2, 2}, {"\033[32mabc\033[0m", "\033[32ma…", 2, 2},
    };
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        char *text = NULL;
        size_t size = 0;
        unsigned used = 99;
        FILE *out = open_memstream(&text, &size);
        fl__screen_line(out, cases[k].line, strlen(cases[k].line), cases[k].width, &used);
        fclose(out);
        assert_string_equal(text, cases[k].shown);
        assert_int_equal(used, cases[k].used);
        free(text);
    }
}

/* One that reached the edge would go on below, and stay there when the next one is written. */
TEST(test_a_line_that_changes_never_reaches_the_edge)
{
    static const struct {
        unsigned width;
        const char *written;
    } cases[] = {
        {12, "\r\033[Kn1: ██ 20 %"}, {11, "\r\033[Kn1: ██ 20 "}, {8, "\r\033[Kn1: ██ "}, {4, "\r\033[Kn1:"}};
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        char *text = NULL;
        size_t size = 0;
        FILE *out = open_memstream(&text, &size);
        fl__print_over(out, "n1: ", "██ 20 %", cases[k].width);
        fclose(out);
        assert_string_equal(text, cases[k].written);
        free(text);
    }
}

/* ----------------------------------------------------------------------------------------------- the verb */

static void start_three(struct played nodes[3])
{
    memset(nodes, 0, 3 * sizeof *nodes);
    nodes[0] = (struct played){.name = "n1",
                               .leads = true,
                               .commit = 2,
                               .terms = "11",
                               .more = "\"writes\":1234,\"writes_p99_us\":900,\"clients\":779,",
                               .events = FIRST_EVENT};
    nodes[1] = (struct played){.name = "n2", .commit = 2, .terms = "11", .events = ""};
    nodes[2] = (struct played){.name = "n3", .commit = 2, .terms = "11", .events = ""};
    played_start(nodes, 3);
}

TEST(test_without_a_terminal_it_prints_as_many_pictures_as_are_asked_for)
{
    struct played nodes[3];
    int code;
    start_three(nodes);
    char *text = RUN("top", nodes[1].port, &code, "--interval", "100ms");
    assert_int_equal(code, FL__EXIT_OK);
    assert_says(text, "healthy: 3 of 3 up, tolerates 1 failure");
    assert_says(text, "writes      1,234/s  p99  900 us\n");
    assert_says(text, "  n1  first\n");
    assert_says(text, "  777  "); /* Two of the clients are `top` itself. */
    assert_null(strstr(text, "q quit"));
    assert_null(strstr(strstr(text, "healthy") + 1, "healthy"));
    free(text);
    text = RUN("top", nodes[1].port, &code, "--interval", "100ms", "--count", "2");
    assert_non_null(strstr(strstr(text, "healthy") + 1, "\n\nhealthy"));
    free(text);
    played_stop(nodes, 3);
}

/* Somebody at a terminal, and what was written there. */
struct reader {
    int terminal;
    struct played *nodes;
    char seen[65536];
    size_t size;
    bool saw_nodes, saw_silence;
};

/* Reads until the text comes; false: it did not in 100 seconds. */
static bool wait_for(struct reader *reader, const char *text)
{
    size_t from = reader->size;
    for (unsigned k = 0; k < 10000; k++) {
        ssize_t n =
            read(reader->terminal, reader->seen + reader->size, sizeof reader->seen - reader->size - 1);
        reader->size += n > 0 ? (size_t)n : 0;
        reader->seen[reader->size] = '\0';
        if (strstr(reader->seen + from, text) != NULL)
            return true;
        usleep(10000);
    }
    return false;
}

static void *look_on(void *context)
{
    struct reader *reader = context;
    reader->saw_nodes = wait_for(reader, "healthy");
    played_stop(reader->nodes, 3);
    reader->saw_silence = wait_for(reader, "no node answers");
    ssize_t written = write(reader->terminal, "\033[Aq", 4);
    return written == 4 ? reader : NULL;
}

static int open_terminal(int *other_end)
{
    struct winsize size = {.ws_row = 30, .ws_col = 90};
    int terminal = posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    assert_true(terminal >= 0);
    assert_int_equal(grantpt(terminal), 0);
    assert_int_equal(unlockpt(terminal), 0);
    *other_end = open(ptsname(terminal), O_RDWR | O_NOCTTY | O_CLOEXEC);
    assert_true(*other_end >= 0);
    assert_int_equal(ioctl(*other_end, TIOCSWINSZ, &size), 0);
    return terminal;
}

static int run_on(int terminal, unsigned port)
{
    char node[64], *words[] = {node, (char[]){"--interval=100ms"}};
    struct fl__command_line call;
    int in = dup(STDIN_FILENO), out = dup(STDOUT_FILENO);
    snprintf(node, sizeof node, "--node=127.0.0.1:%u", port);
    assert_true(fl__call_read(&call, fl__verb_find("top"), 2, words));
    fflush(stdout);
    assert_true(dup2(terminal, STDIN_FILENO) >= 0 && dup2(terminal, STDOUT_FILENO) >= 0);
    int code = call.verb->run(&call);
    assert_true(dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0);
    close(in);
    close(out);
    fl__settings_release(&call.settings);
    return code;
}

TEST(test_on_a_terminal_it_goes_on_without_its_nodes_until_q)
{
    struct played nodes[3];
    struct reader *reader = calloc(1, sizeof *reader);
    pthread_t thread;
    void *is_done;
    int other_end;
    assert_non_null(reader);
    setenv("TERM", "xterm", 1);
    start_three(nodes);
    reader->nodes = nodes;
    reader->terminal = open_terminal(&other_end);
    assert_int_equal(pthread_create(&thread, NULL, look_on, reader), 0);
    int code = run_on(other_end, nodes[0].port);
    pthread_join(thread, &is_done);
    assert_non_null(is_done);
    assert_int_equal(code, FL__EXIT_OK);
    assert_true(reader->saw_nodes && reader->saw_silence);
    assert_true(wait_for(reader, "\033[?1049l")); /* What was there before is there again. */
    close(other_end);
    close(reader->terminal);
    free(reader);
}
