/* counts_test.c - PUBLISH and PUBSUB count the subscribers of all members.
 *
 * Each test has three servers with fake nodes (support/server_world.h). The first one is asked, and the test
 * carries its questions to the other two. node_poll_test.c tests how real nodes carry them. */
#include "resp/limits.h"
#include "server/monitor/stats.h"
#include "server/pubsub/counts.h"
#include "server/state/server.h"
#include "support/places_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define NUMSUB_A(count) "*2\r\n$1\r\na\r\n:" #count "\r\n"

static struct world *worlds[3];
static struct fl_io_stream *client; /* Of the first server. */

struct poll {
    void *handle; /* NULL: no question was waiting. */
    struct fl_io_buffer question;
};

static struct fl_io_stream *subscribe(uint32_t n, const char *line)
{
    struct fl_io_stream *subscriber = client_connect(worlds[n]);
    client_send(subscriber, line);
    client_send(subscriber, "\r\n");
    (void)client_take(subscriber);
    return subscriber;
}

/* The channel `a` has one subscriber on the first server, and nine and one on the others. */
static void start(void)
{
    for (uint32_t n = 0; n < 3; n++) {
        worlds[n] = world_create();
        worlds[n]->node->poll_reach = FL__POLL_POSSIBLE;
        for (uint32_t k = 0; k < (n == 1 ? 9 : 1); k++)
            (void)subscribe(n, "SUBSCRIBE a");
    }
    client = client_connect(worlds[0]);
}

static struct poll begin_poll(void)
{
    struct poll poll = {0};
    poll.handle = worlds[0]->node->poll_hooks->next_question(worlds[0]->server, &poll.question);
    return poll;
}

static void hear_bytes(struct poll poll, const void *answer, size_t size)
{
    worlds[0]->node->poll_hooks->on_answer(worlds[0]->server, poll.handle,
                                           (struct fl_io_buffer){answer, size});
}

static void hear_member(struct poll poll, uint32_t n)
{
    size_t size;
    assert_non_null(poll.handle);
    void *answer = worlds[n]->node->poll_hooks->answer(worlds[n]->server, poll.question, &size);
    assert_non_null(answer);
    assert_in_range(size, 1, FL__POLL_SIZE_MAX);
    hear_bytes(poll, answer, size);
    free(answer);
}

static void end_poll(struct poll poll, bool is_complete)
{
    worlds[0]->node->poll_hooks->on_end(worlds[0]->server, poll.handle, is_complete);
    world_run(worlds[0]);
}

static void complete_poll(struct poll poll)
{
    hear_member(poll, 1);
    hear_member(poll, 2);
    end_poll(poll, true);
}

/* Returns how many questions there were. */
static uint32_t answer_all(void)
{
    uint32_t count = 0;
    for (struct poll poll; (poll = begin_poll()).handle != NULL; count++)
        complete_poll(poll);
    return count;
}

static uint64_t incomplete_counts(void)
{
    return worlds[0]->server->stats->incomplete_counts;
}

static void stop(void)
{
    assert_false(fl__counts_are_open(worlds[0]->server));
    for (size_t k = 0; k < worlds[0]->stream_count; k++)
        if (!worlds[0]->streams[k]->closed)
            client_reset(worlds[0]->streams[k]);
    assert_int_equal(worlds[0]->server->clients.memory, 0);
    for (uint32_t n = 0; n < 3; n++)
        world_destroy(worlds[n]);
}

#define expect_answered(line, reply)                                                                         \
    do {                                                                                                     \
        client_send(client, line "\r\n");                                                                    \
        (void)answer_all();                                                                                  \
        expect_text(client, reply);                                                                          \
    } while (0)

/* ------------------------------------------------------------------------------------------------ PUBLISH */

TEST(test_publish_counts_the_subscribers_and_patterns_of_all_members)
{
    start();
    (void)subscribe(1, "PSUBSCRIBE a* ? b");
    (void)subscribe(2, "SSUBSCRIBE a");
    expect_answered("PUBLISH a m", ":13\r\n");
    expect_answered("SPUBLISH a m", ":1\r\n");
    expect_answered("PUBLISH nobody m", ":0\r\n");
    assert_int_equal(incomplete_counts(), 0);
    stop();
}

TEST(test_publish_asks_while_its_entry_is_being_committed)
{
    start();
    worlds[0]->node->holds_proposals = true;
    client_send(client, "PUBLISH a m\r\nPUBLISH b m\r\nMULTI\r\nPUBLISH b m\r\nPUBLISH a m\r\nEXEC\r\n");
    assert_int_equal(answer_all(), 1);
    expect_text(client, "");
    worlds[0]->node->holds_proposals = false;
    world_run(worlds[0]);
    expect_text(client, ":11\r\n:0\r\n" OK QUEUED QUEUED "*2\r\n:0\r\n:11\r\n");
    stop();
}

TEST(test_a_command_never_uses_a_question_that_left_before_it_came)
{
    start();
    client_send(client, "PUBLISH a m\r\n");
    const struct poll first = begin_poll();
    hear_member(first, 1);
    (void)subscribe(1, "SUBSCRIBE a");
    client_send(client, "PUBLISH a m\r\n");
    hear_member(first, 2);
    end_poll(first, true);
    expect_text(client, ":11\r\n");
    assert_int_equal(answer_all(), 1);
    expect_text(client, ":12\r\n");
    stop();
}

TEST(test_replies_keep_their_order_and_only_those_behind_a_count_wait)
{
    start();
    struct fl_io_stream *other = client_connect(worlds[0]), *subscriber = subscribe(0, "SUBSCRIBE a");
    expect(client, "SET k 1\r\nPUBLISH a m\r\nGET k\r\nSET k 2", OK);
    const struct poll first = begin_poll();
    expect(client, "PUBSUB NUMSUB a\r\nPING", "");
    const struct poll second = begin_poll();
    expect(client, "PUBLISH a n\r\nGET k", "");
    expect(other, "GET k", "$1\r\n2\r\n");
    assert_non_null(strstr(client_take(subscriber), "$1\r\nn\r\n"));
    complete_poll(second);
    expect_text(client, "");
    complete_poll(first);
    expect_text(client, ":12\r\n$1\r\n1\r\n" OK NUMSUB_A(12) "+PONG\r\n");
    assert_int_equal(answer_all(), 1);
    expect_text(client, ":12\r\n$1\r\n2\r\n");
    stop();
}

TEST(test_pushes_keep_their_place_among_replies_that_wait)
{
    start();
    client_send(client, "HELLO 3\r\nCLIENT TRACKING ON\r\nSUBSCRIBE a\r\n");
    (void)client_take(client);
    expect(client, "MULTI\r\nPUBLISH a m\r\nGET k\r\nEXEC",
           OK QUEUED QUEUED ">3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nm\r\n*2\r\n");
    struct fl_io_stream *writer = client_connect(worlds[0]);
    expect(writer, "SET k 1", OK);
    expect_text(client, "");
    (void)answer_all();
    expect_text(client, ":12\r\n_\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
    stop();
}

TEST(test_each_command_of_a_transaction_gets_its_own_count)
{
    start();
    for (int k = 0; k < 10; k++) /* Two digits move the replies behind them. */
        (void)subscribe(0, "SUBSCRIBE b");
    expect_answered("MULTI\r\nPUBLISH b m\r\nINCR k\r\nPUBLISH c m\r\nPUBLISH a m\r\nSPUBLISH a m\r\nEXEC",
                    OK QUEUED QUEUED QUEUED QUEUED QUEUED "*5\r\n:10\r\n:1\r\n:0\r\n:11\r\n:0\r\n");
    expect_answered("WATCH k\r\nMULTI\r\nPUBSUB NUMSUB a\r\nPUBLISH a m\r\nPUBSUB NUMPAT\r\nEXEC",
                    OK OK QUEUED QUEUED QUEUED "*3\r\n" NUMSUB_A(11) ":11\r\n:0\r\n");
    expect_answered("MULTI\r\nPUBSUB NUMSUB a\r\nEXEC", OK QUEUED "*1\r\n" NUMSUB_A(11));
    expect_answered("MULTI\r\nGET k\r\nPUBSUB NUMSUB a\r\nEXEC",
                    OK QUEUED QUEUED "*2\r\n$1\r\n1\r\n" NUMSUB_A(11));
    assert_int_equal(incomplete_counts(), 0);
    stop();
}

TEST(test_a_message_that_has_lost_its_right_does_not_shift_the_counts)
{
    start();
    struct fl_io_stream *admin = client_connect(worlds[0]);
    expect(admin, "ACL SETUSER u on nopass +@all &*", OK);
    expect(client, "AUTH u x\r\nMULTI\r\nPUBLISH b m\r\nPUBLISH a m", OK OK QUEUED QUEUED);
    expect(admin, "ACL SETUSER u resetchannels &a", OK);
    client_send(client, "EXEC\r\n");
    (void)answer_all();
    const char *reply = client_take(client);
    assert_non_null(strstr(reply, "*2\r\n-NOPERM"));
    assert_non_null(strstr(reply, "\r\n:11\r\n"));
    stop();
}

TEST(test_scripts_and_once_reply_0_and_ask_nobody)
{
    start();
    expect(client, "EVAL \"return redis.call('publish', 'a', 'm')\" 0", ":0\r\n");
    expect(client, "ONCE t1 PUBLISH a m", ":0\r\n");
    expect(client, "MULTI\r\nPUBLISH a m\r\nONCE t2 EXEC", OK QUEUED "*1\r\n:0\r\n");
    expect_part(client, "ONCE t3 PUBSUB NUMSUB a", "cannot be used with ONCE");
    expect_part(client, "MULTI\r\nPUBSUB NUMSUB a\r\nONCE t4 EXEC", "-EXECABORT");
    assert_int_equal(answer_all(), 0);
    stop();
}

TEST(test_a_refused_command_asks_nobody)
{
    start();
    worlds[0]->node->refuse_propose = FL_EUNAVAILABLE;
    expect_part(client, "PUBLISH a m", "-CLUSTERDOWN");
    worlds[0]->node->refuse_propose = FL_OK;
    expect(client, "ACL SETUSER u on nopass +publish &b\r\nAUTH u x", OK OK);
    expect_part(client, "PUBLISH a m", "-NOPERM");
    expect_part(client, "PUBSUB CHANNELS", "-NOPERM");
    assert_int_equal(answer_all(), 0);
    stop();
}

TEST(test_a_reply_that_is_not_wanted_holds_nothing_up)
{
    start();
    expect(client,
           "CLIENT REPLY OFF\r\nPUBLISH a m\r\nPUBSUB NUMSUB a\r\nPUBSUB CHANNELS\r\n"
           "MULTI\r\nSET k 1\r\nPUBSUB NUMSUB a\r\nEXEC\r\nCLIENT REPLY ON\r\nPING",
           OK "+PONG\r\n");
    (void)answer_all();
    expect_text(client, "");
    stop();
}

TEST(test_a_client_may_leave_while_it_waits_for_a_count)
{
    start();
    struct fl_io_stream *quitter = client_connect(worlds[0]);
    client_send(client, "PUBLISH a m\r\nPUBSUB CHANNELS\r\n");
    client_reset(client);
    expect(quitter, "PUBLISH a m\r\nQUIT", "");
    assert_false(quitter->was_shutdown);
    (void)answer_all();
    expect_text(quitter, ":11\r\n" OK);
    assert_true(quitter->was_shutdown);
    stop();
}

/* ------------------------------------------------------------------------------------------------- PUBSUB */

TEST(test_lists_have_each_name_once_and_numpat_counts_distinct_patterns)
{
    start();
    (void)subscribe(0, "SUBSCRIBE own\r\nPSUBSCRIBE p* q*");
    (void)subscribe(1, "SUBSCRIBE b \"\"\r\nPSUBSCRIBE p* r*\r\nSSUBSCRIBE s");
    (void)subscribe(2, "SUBSCRIBE b\r\nPSUBSCRIBE r*\r\nSSUBSCRIBE s t");
    expect_answered("PUBSUB CHANNELS", "*4\r\n$3\r\nown\r\n$1\r\na\r\n$1\r\nb\r\n$0\r\n\r\n");
    expect_answered("PUBSUB CHANNELS [b-z]*", "*2\r\n$3\r\nown\r\n$1\r\nb\r\n");
    expect_answered("PUBSUB SHARDCHANNELS", "*2\r\n$1\r\ns\r\n$1\r\nt\r\n");
    expect_answered("PUBSUB SHARDCHANNELS t", "*1\r\n$1\r\nt\r\n");
    expect_answered("PUBSUB NUMPAT", ":3\r\n");
    expect_answered("PUBSUB NUMSUB b p* b", "*6\r\n$1\r\nb\r\n:2\r\n$2\r\np*\r\n:0\r\n$1\r\nb\r\n:2\r\n");
    expect_answered("PUBSUB SHARDNUMSUB s a", "*4\r\n$1\r\ns\r\n:2\r\n$1\r\na\r\n:0\r\n");
    stop();
}

TEST(test_lists_are_asked_one_at_a_time_and_counts_do_not_wait_for_them)
{
    start();
    struct fl_io_stream *other = client_connect(worlds[0]);
    client_send(client, "PUBSUB CHANNELS\r\nPUBSUB CHANNELS\r\nPUBSUB NUMPAT\r\n");
    const struct poll list = begin_poll();
    client_send(other, "PUBLISH a m\r\n");
    assert_int_equal(answer_all(), 1);
    expect_text(other, ":11\r\n");
    complete_poll(list);
    assert_int_equal(answer_all(), 1);
    expect_text(client, "*1\r\n$1\r\na\r\n*1\r\n$1\r\na\r\n:0\r\n");
    stop();
}

TEST(test_after_readonly_pubsub_counts_nothing_but_publish_does)
{
    start();
    (void)subscribe(0, "PSUBSCRIBE p*");
    expect(client, "READONLY\r\nPUBSUB NUMSUB a\r\nPUBSUB CHANNELS\r\nPUBSUB NUMPAT",
           OK NUMSUB_A(0) "*0\r\n:0\r\n");
    expect_answered("PUBLISH a m", ":11\r\n");
    expect_answered("READWRITE\r\nPUBSUB NUMSUB a", OK NUMSUB_A(11));
    stop();
}

/* The client keeps only READONLY connections when its master dies, and need not ask for the new one. */
TEST(test_pubsub_reports_a_subscriber_of_an_ioredis_cluster_only_on_its_own_node)
{
    start();
    struct fl_io_stream *subscribers[2];
    for (uint32_t n = 0; n < 2; n++)
        subscribers[n] =
            subscribe(n, "CLIENT SETNAME ioredis-cluster(subscriber)\r\nSUBSCRIBE a\r\nSSUBSCRIBE a");
    client_send(subscribers[1], "SUBSCRIBE b\r\nPSUBSCRIBE p*\r\n");
    expect_answered("PUBSUB NUMSUB a\r\nPUBSUB SHARDNUMSUB a\r\nPUBSUB CHANNELS\r\nPUBSUB NUMPAT",
                    NUMSUB_A(12) NUMSUB_A(1) "*1\r\n$1\r\na\r\n:0\r\n");
    expect_answered("PUBLISH a m\r\nSPUBLISH a m", ":13\r\n:2\r\n");
    struct fl_io_stream *replica = client_connect(worlds[1]);
    expect(replica, "READONLY\r\nPUBSUB NUMSUB a\r\nPUBSUB CHANNELS b\r\nPUBSUB NUMPAT",
           OK NUMSUB_A(1) "*1\r\n$1\r\nb\r\n:1\r\n");
    client_reset(subscribers[1]);
    expect(replica, "PUBSUB NUMSUB a", NUMSUB_A(0));
    stop();
}

TEST(test_a_library_that_sends_readonly_to_all_nodes_gets_each_nodes_own_count)
{
    start();
    expect(client, "READONLY\r\nCLIENT SETINFO LIB-NAME redis-py\r\nPUBSUB NUMSUB a", OK OK NUMSUB_A(1));
    expect(client, "CLIENT SETINFO LIB-NAME go-redis(,go1.22)\r\nPUBSUB NUMSUB a", OK NUMSUB_A(1));
    expect(client, "CLIENT SETINFO LIB-NAME ioredis\r\nPUBSUB NUMSUB a", OK NUMSUB_A(0));
    stop();
}

/* ---------------------------------------------------------------------------------------- missing members */

TEST(test_a_count_that_lacks_a_member_is_reported)
{
    start();
    client_send(client, "PUBLISH a m\r\nPUBLISH a m\r\n");
    const struct poll poll = begin_poll();
    hear_member(poll, 2);
    end_poll(poll, false);
    expect_text(client, ":2\r\n:2\r\n");
    expect_part(client, "INFO stats", "pubsub_incomplete_counts:2\r\n");
    stop();
}

/* The other members may know that the client's user was deleted. */
TEST(test_a_node_that_cannot_confirm_the_login_shows_no_channels_of_other_members)
{
    start();
    (void)subscribe(1, "SUBSCRIBE secret");
    struct fl_node_status *status = &worlds[0]->node->status;
    status->ready = status->peers[1].up = status->peers[2].up = false;
    worlds[0]->node->holds_reads = worlds[0]->node->holds_logins = true;
    let_nobody_lead(worlds[0]);
    world_wait(worlds[0], 10000000);
    struct fl_io_stream *unconfirmed = client_connect(worlds[0]);
    client_send(unconfirmed, "PUBSUB CHANNELS\r\nPUBSUB NUMSUB a\r\n");
    world_wait(worlds[0], 1000000);
    assert_int_equal(answer_all(), 0);
    expect_text(unconfirmed, "*0\r\n" NUMSUB_A(0)); /* The outage has ended its own subscription. */
    stop();
}

TEST(test_a_malformed_answer_counts_as_a_missing_one)
{
    static const struct fl__bytes answers[] = {{"\0\1\0\0", 4}, {"\0\1\0\0\0\1\0\0\0", 9}, {"\7", 1}};
    start();
    for (uint32_t k = 0; k < 3; k++) {
        client_send(client, "PUBLISH a m\r\n");
        const struct poll poll = begin_poll();
        hear_bytes(poll, answers[k].data, answers[k].size);
        hear_member(poll, 2);
        end_poll(poll, true);
        expect_text(client, ":2\r\n");
        assert_int_equal(incomplete_counts(), k + 1);
    }
    stop();
}

TEST(test_a_stop_waits_for_the_answers_to_an_open_question)
{
    start();
    worlds[0]->node->refuse_transfer = FL_ENOTLEADER;
    client_send(client, "PUBLISH a m\r\nQUIT\r\n");
    world_wait(worlds[0], 1000000); /* Now the other clients are idle. */
    fl_server_close(worlds[0]->server, world_on_closed, worlds[0]);
    world_wait(worlds[0], 400000);
    assert_non_null(worlds[0]->node);
    assert_int_equal(answer_all(), 1);
    expect_text(client, ":11\r\n" OK);
    world_wait(worlds[0], 3000000);
    assert_true(worlds[0]->server_closed);
    world_free(worlds[0]);
    world_destroy(worlds[1]);
    world_destroy(worlds[2]);
}

TEST(test_a_node_that_can_ask_nobody_counts_its_own_subscribers)
{
    start();
    worlds[0]->node->poll_reach = FL__POLL_UNREACHABLE;
    expect(client, "PUBLISH a m\r\nPUBSUB NUMSUB a\r\nREADONLY\r\nPUBSUB NUMSUB a",
           ":1\r\n" NUMSUB_A(1) OK NUMSUB_A(1));
    assert_int_equal(incomplete_counts(), 3);
    stop();
}

TEST(test_the_only_member_asks_nobody_and_its_counts_are_complete)
{
    start();
    worlds[0]->node->poll_reach = FL__POLL_ALONE;
    expect(client, "PUBLISH a m\r\nREADONLY\r\nPUBSUB NUMSUB a", ":1\r\n" OK NUMSUB_A(1));
    assert_int_equal(incomplete_counts(), 0);
    stop();
}

/* ------------------------------------------------------------------------------------------------- limits */

/* Queues a command with `count` more arguments of `size` bytes, which differ in a number at their end. */
static void queue_names(struct fl_io_stream *stream, const char *const *words, uint32_t word_count,
                        uint32_t count, size_t size)
{
    struct fl__reply command;
    char *name = memset(malloc(size + 1), 'x', size);
    fl__reply_init(&command, 2, SIZE_MAX);
    fl__reply_array(&command, word_count + count);
    for (uint32_t k = 0; k < word_count; k++)
        fl__reply_text(&command, words[k]);
    for (uint32_t k = 0; k < count; k++) {
        snprintf(name + size - 6, 7, "%06u", (unsigned)(k % 1000000));
        fl__reply_bulk(&command, (struct fl__bytes){name, size});
    }
    client_queue(stream, command.data, command.size);
    world_run(stream->world);
    fl__reply_release(&command);
    free(name);
}

static size_t count_in_output(struct fl_io_stream *stream, const char *text)
{
    size_t count = 0;
    for (size_t at = 0; at + strlen(text) <= stream->output_size; at++)
        count += memcmp(stream->output + at, text, strlen(text)) == 0;
    stream->output_size = 0;
    return count;
}

TEST(test_100000_channels_are_listed_and_counted)
{
    start();
    for (uint32_t n = 0; n < 3; n++)
        queue_names(client_connect(worlds[n]), (const char *[]){"SUBSCRIBE"}, 1, 50000 + 25000 * n, 12);
    client_send(client, "PUBSUB CHANNELS\r\nPUBSUB CHANNELS x*\r\n");
    (void)answer_all();
    assert_memory_equal(client->output, "*100001\r\n", 9);
    assert_int_equal(count_in_output(client, "$12\r\n"), 200000);
    queue_names(client, (const char *[]){"PUBSUB", "NUMSUB"}, 2, 100000, 12);
    assert_true(answer_all() > 1);
    assert_int_equal(count_in_output(client, "\r\n:3\r\n"), 50000);
    assert_int_equal(incomplete_counts(), 0);
    stop();
}

TEST(test_a_list_above_the_limit_is_an_error_and_not_a_part_of_the_list)
{
    start();
    queue_names(client_connect(worlds[1]), (const char *[]){"SUBSCRIBE"}, 1, 260, FL__KEY_SIZE_MAX);
    expect_answered(
        "PUBSUB CHANNELS\r\nPUBSUB CHANNELS a\r\nPUBLISH a m",
        "-ERR the list is too large: members exchange at most 16 MiB of channel names or patterns "
        "[FL3006]\r\n*1\r\n$1\r\na\r\n:11\r\n");
    queue_names(client, (const char *[]){"PUBSUB", "NUMSUB"}, 2, 260, FL__KEY_SIZE_MAX);
    (void)answer_all();
    assert_int_equal(count_in_output(client, "\r\n:1\r\n"), 260);
    queue_names(client, (const char *[]){"PUBSUB", "NUMSUB"}, 2, 1, FL__KEY_SIZE_MAX + 1);
    assert_int_equal(count_in_output(client, "\r\n:0\r\n"), 1);
    stop();
}

TEST(test_a_pattern_that_is_too_costly_on_another_member_is_an_error)
{
    static char line[20000] = "PUBSUB CHANNELS *";
    start();
    queue_names(client_connect(worlds[1]), (const char *[]){"SUBSCRIBE"}, 1, 1, FL__KEY_SIZE_MAX);
    const size_t at = strlen(line);
    memset(line + at, 'x', 10000);
    memcpy(line + at + 10000, "y*\r\n", 5);
    client_send(client, line);
    (void)answer_all();
    expect_text(client, "-ERR matching this pattern takes too long\r\n");
    stop();
}

TEST(test_a_client_goes_on_when_filling_has_shortened_its_full_output)
{
    start();
    queue_names(client_connect(worlds[0]), (const char *[]){"PSUBSCRIBE"}, 1, 300, 1000);
    worlds[0]->server->options.client_output_max = 1 << 20;
    expect_answered("PUBSUB NUMPAT\r\nPING", ":300\r\n+PONG\r\n");
    stop();
}
