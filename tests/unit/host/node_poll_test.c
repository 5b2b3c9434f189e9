/* node_poll_test.c - a node asks all members a question, and knows whose answer is missing. */
#include "host/members/poll.h"
#include "host/net/channel.h"
#include "host/net/poll_frames.h"
#include "host/node/host.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define MOMENT_US (NODES_SECOND / 20) /* Enough for a round trip, and far less than the limit of silence. */
#define LIMIT_US (NODES_SECOND / 2)
#define POLLS_MAX 1000

struct poll {
    size_t size;
    uint32_t answer_count, end_count;
    bool is_complete;
};

/* The owner of one node's polls. It answers a question with the question's own bytes. */
struct owner {
    struct poll polls[POLLS_MAX];
    uint32_t wanted_count, begun_count, heard_count;
    bool declines;
};

static struct nodes nodes;
static struct owner owners[3];
static uint8_t bytes[1 << 20];

static void *next_question(void *context, struct fl_io_buffer *question)
{
    struct owner *owner = context;
    if (owner->begun_count == owner->wanted_count)
        return NULL;
    struct poll *poll = &owner->polls[owner->begun_count++];
    *question = (struct fl_io_buffer){bytes, poll->size};
    return poll;
}

static void on_answer(void *context, void *handle, struct fl_io_buffer answer)
{
    struct poll *poll = handle;
    (void)context;
    assert_int_equal(poll->end_count, 0);
    assert_int_equal(answer.size, poll->size);
    assert_memory_equal(answer.data, bytes, answer.size);
    poll->answer_count++;
}

static void on_end(void *context, void *handle, bool is_complete)
{
    struct poll *poll = handle;
    (void)context;
    poll->end_count++;
    poll->is_complete = is_complete;
}

static void *answer(void *context, struct fl_io_buffer question, size_t *answer_size)
{
    struct owner *owner = context;
    owner->heard_count++;
    *answer_size = question.size;
    return owner->declines ? NULL : memcpy(malloc(question.size), question.data, question.size);
}

static void open_node(uint32_t n)
{
    static const struct fl__poll_hooks hooks = {next_question, on_answer, on_end, answer};
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    assert_int_equal(fl__poll_attach(nodes.hosts[n].node, &hooks, &owners[n]), FL_OK);
}

static void start(uint32_t count)
{
    memset(owners, 0, sizeof owners);
    for (size_t k = 0; k < sizeof bytes; k++)
        bytes[k] = (uint8_t)(k % 251);
    nodes_init(&nodes, count, 1);
    nodes.options.election_timeout_us = 2 * LIMIT_US;
    for (uint32_t n = 0; n < count; n++)
        open_node(n);
    (void)nodes_await_leader(&nodes);
    nodes_run(&nodes, 2 * NODES_SECOND);
}

/* Node 0 asks. */
static struct poll *ask(size_t size)
{
    struct poll *poll = &owners[0].polls[owners[0].wanted_count++];
    poll->size = size;
    fl__poll_soon(nodes.hosts[0].node);
    return poll;
}

static void expect_end(const struct poll *poll, uint32_t answer_count, bool is_complete)
{
    assert_int_equal(poll->end_count, 1);
    assert_int_equal(poll->answer_count, answer_count);
    assert_int_equal(poll->is_complete, is_complete);
}

static void expect_quick_poll(uint32_t answer_count, bool is_complete)
{
    const struct poll *poll = ask(10);
    nodes_run(&nodes, MOMENT_US);
    expect_end(poll, answer_count, is_complete);
}

static struct fl__channel *channel_between(uint32_t from, uint32_t to)
{
    return fl__transport_slot(&nodes.hosts[from].node->transport, nodes_status(&nodes, to).id)->channel;
}

TEST(test_each_other_member_answers_once)
{
    start(3);
    assert_int_equal(fl__poll_reach(nodes.hosts[0].node), FL__POLL_POSSIBLE);
    expect_quick_poll(2, true);
    assert_int_equal(owners[0].heard_count, 0);
    nodes_release(&nodes);
}

TEST(test_a_cluster_of_one_node_has_nobody_to_ask)
{
    start(1);
    assert_int_equal(fl__poll_reach(nodes.hosts[0].node), FL__POLL_ALONE);
    nodes_release(&nodes);
}

TEST(test_long_questions_and_answers_travel_in_pieces_between_short_ones)
{
    start(3);
    const size_t sizes[] = {100000, 1, 16 << 10, (16 << 10) + 1, sizeof bytes, 7, 70000};
    for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++)
        (void)ask(sizes[k]);
    nodes_run(&nodes, 2 * NODES_SECOND);
    for (size_t k = 0; k < sizeof sizes / sizeof *sizes; k++)
        expect_end(&owners[0].polls[k], 2, true);
    assert_int_equal(channel_between(1, 0)->parts.received, 0);
    nodes_release(&nodes);
}

TEST(test_questions_beyond_the_limit_of_open_polls_wait_for_their_turn)
{
    start(3);
    nodes_link(&nodes, 2, 0, false);
    for (uint32_t k = 0; k < POLLS_MAX; k++)
        (void)ask(1 + k % 7);
    nodes_run(&nodes, MOMENT_US);
    assert_in_range(owners[0].begun_count, 1, POLLS_MAX - 1);
    nodes_link(&nodes, 2, 0, true);
    nodes_run(&nodes, NODES_SECOND);
    for (uint32_t k = 0; k < POLLS_MAX; k++)
        expect_end(&owners[0].polls[k], 2, true);
    nodes_release(&nodes);
}

TEST(test_a_silent_member_delays_only_one_poll_and_counts_again_when_it_answers)
{
    start(3);
    nodes_link(&nodes, 2, 0, false);
    const struct poll *first = ask(10);
    nodes_run(&nodes, LIMIT_US - MOMENT_US);
    assert_int_equal(first->end_count, 0);
    nodes_run(&nodes, 2 * MOMENT_US);
    expect_end(first, 1, false);
    for (int k = 0; k < 4; k++) {
        expect_quick_poll(1, false);
        nodes_run(&nodes, LIMIT_US);
    }
    nodes_link(&nodes, 2, 0, true);
    nodes_run(&nodes, MOMENT_US);
    expect_end(first, 1, false); /* The late answer is ignored. */
    expect_quick_poll(2, true);
    nodes_release(&nodes);
}

TEST(test_a_distant_member_is_never_left_out)
{
    start(3);
    for (int k = 0; k < 10; k++) {
        nodes_link(&nodes, 2, 0, false);
        const struct poll *poll = ask(10);
        nodes_run(&nodes, 300000);
        nodes_link(&nodes, 2, 0, true);
        nodes_run(&nodes, MOMENT_US);
        expect_end(poll, 2, true);
    }
    nodes_release(&nodes);
}

TEST(test_a_member_that_answers_its_probes_too_late_stays_left_out)
{
    start(3);
    nodes_link(&nodes, 2, 0, false);
    (void)ask(10);
    nodes_run(&nodes, LIMIT_US + MOMENT_US); /* The member has answered the question, and the first probe. */
    nodes_link(&nodes, 0, 2, false);
    nodes_run(&nodes, LIMIT_US);
    nodes_link(&nodes, 2, 0, true); /* Those answers arrive after the second probe has left. */
    nodes_run(&nodes, MOMENT_US);
    expect_quick_poll(1, false);
    nodes_release(&nodes);
}

TEST(test_a_member_that_is_down_delays_no_poll)
{
    start(3);
    nodes_close(&nodes, 2);
    nodes_run(&nodes, MOMENT_US);
    expect_quick_poll(1, false);
    open_node(2);
    nodes_run(&nodes, 2 * NODES_SECOND);
    expect_quick_poll(2, true);
    nodes_release(&nodes);
}

TEST(test_the_end_of_a_connection_ends_the_wait_for_its_answer)
{
    start(3);
    nodes_link(&nodes, 2, 0, false);
    const struct poll *poll = ask(10);
    nodes_run(&nodes, MOMENT_US);
    channel_between(0, 2)->is_aborted = true;
    fl__node_wake(nodes.hosts[0].node);
    nodes_run(&nodes, MOMENT_US);
    expect_end(poll, 1, false);
    nodes_release(&nodes);
}

TEST(test_a_member_without_an_answer_says_so_at_once)
{
    start(3);
    owners[2].declines = true;
    expect_quick_poll(1, false);
    owners[2].declines = false;
    expect_quick_poll(2, true);
    nodes_release(&nodes);
}

TEST(test_closing_a_node_ends_its_polls)
{
    start(3);
    nodes_link(&nodes, 2, 0, false);
    const struct poll *open = ask(10);
    nodes_run(&nodes, MOMENT_US);
    const struct poll *unsent = ask(10);
    nodes_close(&nodes, 0);
    expect_end(open, 1, false);
    expect_end(unsent, 0, false);
    nodes_release(&nodes);
}

static int decode(struct fl__poll_frame piece)
{
    struct fl__buffer out = {0};
    struct fl__frame frame;
    piece.kind = FL__FRAME_POLL;
    piece.data = bytes;
    assert_int_equal(fl__poll_frame_put(&out, &piece), FL_OK);
    assert_int_equal(fl__frame_open(out.data, out.size, &frame), FL_OK);
    const int result = fl__poll_frame_get(&frame, &piece);
    fl__buffer_release(&out);
    return result;
}

TEST(test_a_piece_must_lie_within_a_whole_of_limited_size)
{
    const size_t most = FL__POLL_SIZE_MAX;
    assert_int_equal(decode((struct fl__poll_frame){.number = 1}), FL_OK);
    assert_int_equal(decode((struct fl__poll_frame){.number = 1, most, most - 1, .size = 1}), FL_OK);
    assert_int_equal(decode((struct fl__poll_frame){.number = 0}), FL_EMESSAGE);
    assert_int_equal(decode((struct fl__poll_frame){.number = 1, most + 1, 0, .size = 1}), FL_EMESSAGE);
    assert_int_equal(decode((struct fl__poll_frame){.number = 1, 5, 4, .size = 2}), FL_EMESSAGE);
    assert_int_equal(decode((struct fl__poll_frame){.number = 1, 5, 6, .size = 1}), FL_EMESSAGE);
    assert_int_equal(decode((struct fl__poll_frame){.number = 1, 5, 0, .size = 0}), FL_EMESSAGE);
}
