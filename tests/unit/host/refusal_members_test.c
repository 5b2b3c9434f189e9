/* refusal_members_test.c - each check of a peer's greeting and of a membership change refuses something
 * here. */
#include "host/common/limits.h"
#include "host/members/change_check.h"
#include "host/members/founding.h"
#include "host/net/frame.h"
#include "host/net/frame_kinds.h"
#include "host/net/probe.h"
#include "host/node/host.h"
#include "host/node/roster.h"
#include "log/log.h"
#include "support/nodes.h"
#include "support/single.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define NEW_ADDRESS "127.0.0.1:7777"
#define NEW_ID 77
#define SET_TEXT(array, text) snprintf((array), sizeof(array), "%s", (text))

/* Three voters; a and b follow. */
struct cluster {
    struct nodes nodes;
    uint32_t leader, a, b;
    struct fl_node *node; /* The leader's. */
};

static int begin(void **state)
{
    struct cluster *cluster = calloc(1, sizeof *cluster);
    struct nodes *nodes = &cluster->nodes;
    nodes_init(nodes, 3, 1);
    nodes->saves = true;
    nodes->options.segment_size = 4 << 10;
    nodes_open_all(nodes);
    cluster->leader = nodes_await_leader(nodes);
    nodes_must_settle(nodes, 10 * NODES_SECOND);
    cluster->a = (cluster->leader + 1) % 3;
    cluster->b = (cluster->leader + 2) % 3;
    cluster->node = nodes->hosts[cluster->leader].node;
    *state = cluster;
    return 0;
}

static int end(void **state)
{
    struct cluster *cluster = *state;
    nodes_release(&cluster->nodes);
    free(cluster);
    return 0;
}

static const char *name_of(uint32_t n)
{
    static const char *const names[] = {"n0", "n1", "n2", "n3"};
    return names[n];
}

static void link_all(struct nodes *nodes, uint32_t n, bool up)
{
    for (uint32_t other = 0; other < nodes->count; other++) {
        if (other != n) {
            nodes_link(nodes, n, other, up);
            nodes_link(nodes, other, n, up);
        }
    }
}

/* ---------------------------------------------------------------------------------------------- greetings */

enum { CLOSED = -1 }; /* In place of a refusal: the node has sent no frame. */

struct inbox {
    uint8_t data[4096];
    size_t size;
};

static void on_data(void *context, const void *data, size_t size)
{
    struct inbox *inbox = context;
    if (size > 0)
        memcpy(inbox->data + inbox->size, data, size);
    inbox->size += size;
}

static void on_error(void *context, int error)
{
    (void)context;
    (void)error;
}

/* The refusal among the frames. FL__REFUSED_NOT if there is only a greeting; *pass is the password in it. */
static int read_answer(const struct inbox *inbox, uint64_t *pass)
{
    int answer = CLOSED;
    for (size_t at = 0, size; at < inbox->size; at += size) {
        struct fl__frame frame;
        struct fl__refuse refuse;
        struct fl__hello hello;
        assert_int_equal(fl__frame_size(inbox->data + at, inbox->size - at, sizeof inbox->data, &size),
                         FL_OK);
        assert_int_equal(fl__frame_open(inbox->data + at, size, &frame), FL_OK);
        if (frame.kind == FL__FRAME_REFUSE) {
            assert_int_equal(fl__frame_get_refuse(&frame, &refuse), FL_OK);
            answer = (int)refuse.why;
        } else if (frame.kind == FL__FRAME_HELLO) {
            assert_int_equal(fl__frame_get_hello(&frame, &hello), FL_OK);
            *pass = hello.pass;
            answer = FL__REFUSED_NOT;
        }
    }
    return answer;
}

/* Sends a greeting on the stream, closes it, and returns what read_answer() finds. */
static int exchange(struct cluster *cluster, struct fl_io *io, struct fl_io_stream *stream,
                    const struct fl__hello *hello, uint64_t *pass)
{
    struct inbox inbox = {.size = 0};
    const struct fl_io_stream_events events = {.on_data = on_data, .on_error = on_error, .context = &inbox};
    struct fl_io_op send = {0}, close = {0};
    struct fl__buffer out = {0};
    io->vtable->start(io, stream, &events, sizeof inbox.data);
    fl__frame_put_hello(&out, hello);
    const struct fl_io_buffer buffer = {out.data, out.size};
    io->vtable->send(io, &send, stream, &buffer, 1);
    nodes_run(&cluster->nodes, NODES_SECOND / 20);
    io->vtable->close(io, &close, stream);
    assert_int_equal(io->vtable->wait(io, &close), FL_OK);
    nodes_run(&cluster->nodes, NODES_SECOND / 20);
    fl__buffer_release(&out);
    return read_answer(&inbox, pass);
}

/* Dials the leader, and greets it. */
static int greet_for_pass(struct cluster *cluster, const struct fl__hello *hello, uint64_t *pass)
{
    struct fl__disk *disk = fl__disk_create();
    struct fl_io *io = fl__memory_create(cluster->nodes.world, disk);
    struct fl_io_op connect = {0};
    io->vtable->connect(io, &connect, cluster->node->advertise);
    assert_int_equal(io->vtable->wait(io, &connect), FL_OK);
    const int answer = exchange(cluster, io, connect.stream, hello, pass);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
    return answer;
}

static int greet(struct cluster *cluster, const struct fl__hello *hello)
{
    uint64_t pass;
    return greet_for_pass(cluster, hello, &pass);
}

static struct fl__hello hello_of(const struct cluster *cluster, uint32_t n)
{
    struct fl__hello hello = {.protocol_min = FL__PROTOCOL_MIN, .protocol_max = FL__PROTOCOL_MAX};
    fl__founding_fill_hello(cluster->nodes.hosts[n].node, &hello);
    return hello;
}

/* Stops follower a, and returns the greeting of its next process. */
static struct fl__hello stop_follower(struct cluster *cluster)
{
    struct fl__hello hello = hello_of(cluster, cluster->a);
    nodes_close(&cluster->nodes, cluster->a);
    nodes_run(&cluster->nodes, NODES_SECOND / 10);
    hello.boot++;
    return hello;
}

/* A good greeting with one field changed gets this answer. */
#define expect_answer(cluster, good, change, answer)                                                         \
    do {                                                                                                     \
        struct fl__hello hello = (good);                                                                     \
        change;                                                                                              \
        assert_int_equal(greet((cluster), &hello), (answer));                                                \
    } while (0)

static void test_a_greeting_is_refused_if_one_field_is_wrong(void **state)
{
    struct cluster *cluster = *state;
    const struct fl__hello own = hello_of(cluster, cluster->leader), other = hello_of(cluster, cluster->b);
    const struct fl__hello good = stop_follower(cluster);
    expect_answer(cluster, good, hello.cluster_id[15]++, FL__REFUSED_CLUSTER);
    expect_answer(cluster, good, hello.protocol_min = hello.protocol_max = FL__PROTOCOL_MAX + 1,
                  FL__REFUSED_VERSION);
    expect_answer(cluster, good, SET_TEXT(hello.target, "n9"), FL__REFUSED_WRONG_NAME);
    expect_answer(cluster, good, hello.target_id = NEW_ID, FL__REFUSED_OTHER);
    expect_answer(cluster, good, hello.term--, FL__REFUSED_ROLLBACK);
    expect_answer(cluster, good, hello.level = FL__LEVEL_MEMBERS, FL__REFUSED_LEVEL);
    expect_answer(cluster, good, hello.incarnation = 0, CLOSED);
    expect_answer(cluster, good, hello.incarnation = NEW_ID, FL__REFUSED_REMOVED);
    expect_answer(cluster, own, (void)0, FL__REFUSED_SELF);
    expect_answer(cluster, other, hello.boot++, FL__REFUSED_DUPLICATE);

    struct fl__hello emptied = good;
    emptied.incarnation = NEW_ID;
    emptied.founded = false;
    expect_answer(cluster, emptied, (void)0, FL__REFUSED_INCARNATION);
    expect_answer(cluster, emptied, SET_TEXT(hello.name, "n9"), FL__REFUSED_NOT_MEMBER);
    emptied.edition.index++; /* A newer configuration lets a stranger in, but not one of another founding. */
    expect_answer(cluster, emptied, hello.edition.lineage++, FL__REFUSED_INCARNATION);
    assert_int_equal(greet(cluster, &good), FL__REFUSED_NOT);
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    *(struct fl_io_stream **)context = stream;
}

static void test_only_the_member_that_was_dialled_may_answer(void **state)
{
    struct cluster *cluster = *state;
    const struct fl__hello other = hello_of(cluster, cluster->b), dialled = stop_follower(cluster);
    struct fl__disk *disk = fl__disk_create();
    struct fl_io *io = fl__memory_create(cluster->nodes.world, disk);
    struct fl_io_listener *listener;
    struct fl_io_stream *stream = NULL;
    uint64_t pass;
    nodes_close(&cluster->nodes, cluster->b);
    assert_int_equal(io->vtable->listen(io, &listener, dialled.address, false, on_accept, &stream), FL_OK);
    while (stream == NULL)
        nodes_run(&cluster->nodes, 100);
    io->vtable->close_listener(io, listener);
    assert_int_equal(exchange(cluster, io, stream, &other, &pass), FL__REFUSED_WRONG_NAME);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
}

static void test_a_question_is_answered_without_the_members_password(void **state)
{
    struct cluster *cluster = *state;
    struct fl__hello hello = stop_follower(cluster);
    uint64_t pass = 1;
    cluster->node->options.pass = 7;
    hello.is_question = true;
    assert_int_equal(greet_for_pass(cluster, &hello, &pass), FL__REFUSED_NOT);
    assert_int_equal(pass, 0);
    hello.is_question = false;
    assert_int_equal(greet_for_pass(cluster, &hello, &pass), FL__REFUSED_NOT);
    assert_int_equal(pass, 7);
}

/* The certificate that the leader sees on each new connection. */
static struct fl_io_identity shown;

static bool identify(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_identity *out)
{
    (void)io;
    (void)stream;
    *out = shown;
    return true;
}

static void show_certificate(struct cluster *cluster, bool is_member, const char *name)
{
    static struct fl_io_vtable vtable;
    struct fl_io *io = cluster->nodes.hosts[cluster->leader].io;
    if (io->vtable != &vtable)
        vtable = *io->vtable;
    vtable.identify = identify;
    io->vtable = &vtable;
    shown = (struct fl_io_identity){.is_member = is_member};
    memcpy(shown.cluster_id, cluster->nodes.cluster_id, sizeof shown.cluster_id);
    snprintf(shown.name, sizeof shown.name, "%s", name);
}

static void test_a_greeting_needs_the_certificate_of_exactly_its_member(void **state)
{
    struct cluster *cluster = *state;
    struct fl__hello hello = stop_follower(cluster);
    char longer[FL_NAME_MAX + 1];
    snprintf(longer, sizeof longer, "%s0", hello.name);
    for (int is_question = 0; is_question < 2; is_question++) {
        hello.is_question = is_question;
        show_certificate(cluster, false, hello.name);
        assert_int_equal(greet(cluster, &hello), FL__REFUSED_NO_MEMBERS_CERTIFICATE);
        show_certificate(cluster, true, "n");
        assert_int_equal(greet(cluster, &hello), FL__REFUSED_OTHERS_CERTIFICATE);
        show_certificate(cluster, true, longer);
        assert_int_equal(greet(cluster, &hello), FL__REFUSED_OTHERS_CERTIFICATE);
        show_certificate(cluster, true, hello.name);
        assert_int_equal(greet(cluster, &hello), FL__REFUSED_NOT);
        shown.cluster_id[15]++;
        assert_int_equal(greet(cluster, &hello), FL__REFUSED_CLUSTERS_CERTIFICATE);
    }
}

/* ----------------------------------------------------------------------------------- judging of a change */

/* A request for a change, and what the new node has answered. */
struct request {
    struct fl__change_request want;
    struct fl__probe probe;
    struct fl__roster now, next;
};

/* A request to add the node "n7", with which nothing is wrong. */
static struct request *new_request(const struct cluster *cluster)
{
    static struct request request;
    request = (struct request){
        .want = {.what = FL_CHANGE_ADD, .name = "n7", .address = NEW_ADDRESS, .probe = &request.probe},
        .probe = {.is_answered = true,
                  .hello = {.incarnation = NEW_ID,
                            .name = "n7",
                            .level = FL__LEVEL_MAX,
                            .protocol_max = FL__PROTOCOL_MIN}},
        .now = cluster->node->roster,
    };
    memcpy(request.probe.hello.cluster_id, cluster->nodes.cluster_id, sizeof request.probe.hello.cluster_id);
    return &request;
}

static enum fl_change_refusal judge(const struct cluster *cluster, struct request *request)
{
    const enum fl__verdict verdict =
        fl__change_check(cluster->node, &request->now, &request->want, &request->next);
    assert_int_equal(verdict, request->want.outcome.why != FL_CHANGE_NOT_REFUSED ? FL__VERDICT_REFUSED
                                                                                 : FL__VERDICT_BEGINS);
    return request->want.outcome.why;
}

/* The request `r` of new_request(), with this change, is judged so. */
#define expect_verdict(cluster, change, why)                                                                 \
    do {                                                                                                     \
        struct request *r = new_request(cluster);                                                            \
        change;                                                                                              \
        assert_int_equal(judge((cluster), r), (why));                                                        \
    } while (0)

static void rename_new_node(struct request *request, const char *name)
{
    SET_TEXT(request->want.name, name);
    SET_TEXT(request->probe.hello.name, name);
}

static void fill_with_learners(struct fl__roster *roster)
{
    for (; roster->count < FL_MEMBERS_MAX; roster->count++) {
        roster->members[roster->count] =
            (struct fl_node_member){.id = 100 + roster->count, .name = "learner"};
        roster->kinds[roster->count] = FL_LEARNER;
    }
}

static void make_removal(struct request *request, uint32_t n, bool is_forced)
{
    request->want = (struct fl__change_request){.what = FL_CHANGE_REMOVE, .is_forced = is_forced};
    SET_TEXT(request->want.name, name_of(n));
}

static void make_replacement(struct request *request, const char *name)
{
    request->want.what = FL_CHANGE_REPLACE;
    SET_TEXT(request->want.replaces, name);
}

static void test_a_new_member_is_refused_if_one_fact_is_wrong(void **state)
{
    const struct cluster *cluster = *state;
    expect_verdict(cluster, (void)0, FL_CHANGE_NOT_REFUSED);
    expect_verdict(cluster, r->probe.result = FL_ETIMEOUT, FL_CHANGE_UNREACHABLE);
    expect_verdict(cluster, (r->probe.result = FL_EREFUSED, r->probe.why = FL__REFUSED_CLUSTERS_CERTIFICATE),
                   FL_CHANGE_CLUSTER);
    expect_verdict(cluster, r->probe.hello.cluster_id[15]++, FL_CHANGE_CLUSTER);
    expect_verdict(cluster, SET_TEXT(r->probe.hello.name, "n70"), FL_CHANGE_OTHER_NAME);
    expect_verdict(cluster, r->want.id = NEW_ID + 1, FL_CHANGE_OTHER_NAME);
    expect_verdict(cluster, r->probe.hello.level = r->now.level - 1, FL_CHANGE_VERSION);
    expect_verdict(cluster, r->probe.hello.protocol_max--, FL_CHANGE_VERSION);
    expect_verdict(cluster, r->probe.hello.founded = true, FL_CHANGE_USED);
    expect_verdict(cluster, rename_new_node(r, "n1"), FL_CHANGE_EXISTS);
    expect_verdict(cluster, SET_TEXT(r->want.address, cluster->node->advertise), FL_CHANGE_EXISTS);
    expect_verdict(cluster, fill_with_learners(&r->now), FL_CHANGE_TOO_MANY);
    expect_verdict(cluster, r->want.what = FL_CHANGE_ADDRESS, FL_CHANGE_NO_MEMBER);
    expect_verdict(cluster, make_replacement(r, "n9"), FL_CHANGE_NO_MEMBER);
    expect_verdict(cluster, make_replacement(r, "n1"), FL_CHANGE_IS_UP);
    expect_verdict(cluster, (make_replacement(r, "n1"), r->want.is_forced = true), FL_CHANGE_NOT_REFUSED);
    /* The level of a member that has never connected is unknown. */
    expect_verdict(cluster, (r->now.level = FL__LEVEL_FIRST, r->now.members[1].id = 5), FL_CHANGE_VERSION);
}

static void test_a_member_gets_a_new_address_only_after_it_has_answered_there(void **state)
{
    const struct cluster *cluster = *state;
    struct request *request = new_request(cluster);
    request->want =
        (struct fl__change_request){.what = FL_CHANGE_ADDRESS, .name = "n1", .address = NEW_ADDRESS};
    assert_int_equal(fl__change_check(cluster->node, &request->now, &request->want, &request->next),
                     FL__VERDICT_ASKS);
}

static void test_a_change_that_endangers_the_quorum_is_refused(void **state)
{
    struct cluster *cluster = *state;
    expect_verdict(cluster, make_removal(r, cluster->a, false), FL_CHANGE_WEAKENS);
    expect_verdict(cluster, make_removal(r, cluster->a, true), FL_CHANGE_NOT_REFUSED);
    expect_verdict(cluster, (make_removal(r, 0, true), r->now.count = 1), FL_CHANGE_NO_VOTER);
    nodes_close(&cluster->nodes, cluster->b);
    nodes_run(&cluster->nodes, NODES_SECOND / 10);
    expect_verdict(cluster, make_removal(r, cluster->a, true), FL_CHANGE_NO_QUORUM);
    expect_verdict(cluster, (void)0, FL_CHANGE_WEAKENS); /* The fourth voter would be needed at once. */
    expect_verdict(cluster, make_removal(r, cluster->b, false), FL_CHANGE_NOT_REFUSED);
}

/* A learner that is to vote, and has not been reached at its address. */
static void add_future_voter(struct fl__roster *roster, fl_id id, const char *name)
{
    const uint32_t k = roster->count++;
    roster->members[k] = (struct fl_node_member){.id = id, .id_known = true, .address = "127.0.0.1:7778"};
    SET_TEXT(roster->members[k].name, name);
    roster->kinds[k] = FL_LEARNER;
    roster->wants_vote[k] = true;
}

static void test_an_unreachable_new_member_blocks_no_repair_while_a_voter_is_down(void **state)
{
    struct cluster *cluster = *state;
    nodes_close(&cluster->nodes, cluster->b);
    nodes_run(&cluster->nodes, NODES_SECOND / 10);
    expect_verdict(cluster, (add_future_voter(&r->now, 88, "n8"), make_replacement(r, name_of(cluster->b))),
                   FL_CHANGE_NOT_REFUSED);
    /* It has moved, and asks from its new address. */
    expect_verdict(cluster, add_future_voter(&r->now, NEW_ID, "n7"), FL_CHANGE_NOT_REFUSED);
    expect_verdict(cluster, add_future_voter(&r->now, 88, "n8"), FL_CHANGE_WEAKENS); /* A fifth voter. */
}

/* ------------------------------------------------------------------------------------ steps of a change */

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    *(struct fl_change_outcome *)context = *outcome;
}

static struct fl_change_outcome change(struct cluster *cluster, const struct fl_node_change *what)
{
    struct fl_change_outcome outcome = {.result = 1};
    assert_int_equal(fl_node_change(cluster->node, what, on_done, &outcome), FL_OK);
    while (outcome.result == 1)
        nodes_run(&cluster->nodes, 100);
    return outcome;
}

/* Starts node n3, and asks the leader to add it. Returns when the first entry of the change is committed. */
static struct fl_change_outcome add_fourth(struct cluster *cluster, bool is_learner)
{
    static const struct fl_node_member contact = {.name = "n0", .address = "127.0.0.1:7000"};
    static const struct fl_node_join join = {.contacts = &contact, .contact_count = 1};
    struct nodes *nodes = &cluster->nodes;
    nodes->hosts[nodes_add(nodes)].join = &join;
    assert_int_equal(nodes_open(nodes, 3), FL_OK);
    return change(cluster, &(struct fl_node_change){.what = FL_CHANGE_ADD,
                                                    .name = "n3",
                                                    .address = nodes->hosts[3].node->advertise,
                                                    .is_learner = is_learner});
}

static void test_a_malformed_request_is_refused_at_once(void **state)
{
    static const struct fl_node_change malformed[] = {
        {.name = "n7", .address = NEW_ADDRESS},
        {.what = FL_CHANGE_ADD, .name = "n 7", .address = NEW_ADDRESS},
        {.what = FL_CHANGE_ADD, .name = "n7", .address = "nowhere"},
        {.what = FL_CHANGE_REPLACE, .name = "n7", .address = NEW_ADDRESS, .replaces = "n 1"},
    };
    static const struct fl_node_change removal = {.what = FL_CHANGE_REMOVE, .name = "n7"};
    static struct fl_change_outcome outcome;
    const struct cluster *cluster = *state;
    for (size_t k = 0; k < sizeof malformed / sizeof *malformed; k++)
        assert_int_equal(fl_node_change(cluster->node, &malformed[k], on_done, &outcome), FL_EINVAL);
    assert_int_equal(fl_node_change(cluster->nodes.hosts[cluster->a].node, &removal, on_done, &outcome),
                     FL_ENOTLEADER);
}

static void test_a_node_with_the_certificate_of_another_cluster_is_not_added(void **state)
{
    struct cluster *cluster = *state;
    show_certificate(cluster, true, "n3");
    shown.cluster_id[0]++;
    assert_int_equal(add_fourth(cluster, false).why, FL_CHANGE_CLUSTER);
    assert_int_equal(cluster->node->roster.count, 3);
}

/* A joint configuration that cannot be committed would only add to what the next leader needs. */
static void test_a_learner_is_not_promoted_while_a_majority_is_missing(void **state)
{
    struct cluster *cluster = *state;
    struct nodes *nodes = &cluster->nodes;
    assert_int_equal(add_fourth(cluster, false).result, FL_OK);
    const fl_index added = cluster->node->roster.index;
    assert_int_equal(cluster->node->roster.kinds[3], FL_LEARNER);
    nodes_kill(nodes, cluster->a);
    nodes_kill(nodes, cluster->b);
    nodes_run(nodes, cluster->node->options.election_timeout_us / 2);
    assert_int_equal(nodes_status(nodes, cluster->leader).role, FL_LEADER);
    assert_true(nodes_status(nodes, 3).last >= added);
    assert_int_equal(cluster->node->roster.index, added);
    assert_int_equal(nodes_open(nodes, cluster->a), FL_OK);
    nodes_run(nodes, 10 * NODES_SECOND);
    assert_int_equal(cluster->node->roster.kinds[3], FL_VOTER);
}

static void test_a_change_waits_until_the_one_before_it_is_complete(void **state)
{
    struct cluster *cluster = *state;
    const struct fl_node_change removal = {
        .what = FL_CHANGE_REMOVE, .name = name_of(cluster->a), .is_forced = true};
    static struct fl_change_outcome outcome;
    assert_int_equal(fl_node_change(cluster->node, &removal, on_done, &outcome), FL_OK);
    assert_int_equal(add_fourth(cluster, true).result, FL_OK);
    assert_null(fl__roster_named(&cluster->node->roster, removal.name));
}

static void write_and_compact(struct cluster *cluster)
{
    for (int round = 0; round < 3; round++) {
        for (int k = 0; k < 120; k++)
            (void)nodes_propose(&cluster->nodes, cluster->leader);
        nodes_run(&cluster->nodes, NODES_SECOND / 2);
        assert_int_equal(fl_node_ask_snapshot(cluster->node), FL_OK);
        nodes_run(&cluster->nodes, NODES_SECOND);
    }
}

/* The follower never applies the entry of the change: it learns of it only from the snapshot. */
static void test_snapshots_after_an_installed_one_name_its_members(void **state)
{
    struct cluster *cluster = *state;
    struct nodes *nodes = &cluster->nodes;
    link_all(nodes, cluster->a, false);
    assert_int_equal(add_fourth(cluster, true).result, FL_OK);
    write_and_compact(cluster);
    link_all(nodes, cluster->a, true);
    nodes_must_settle(nodes, 20 * NODES_SECOND);
    assert_int_equal(nodes->hosts[cluster->a].loads, 1);
    write_and_compact(cluster);
    link_all(nodes, cluster->a, false);
    nodes_close(nodes, cluster->a);
    assert_int_equal(nodes_open(nodes, cluster->a), FL_OK);
    nodes_run(nodes, NODES_SECOND);
    const struct fl_node *follower = nodes->hosts[cluster->a].node;
    assert_non_null(fl__roster_named(&follower->roster, "n3"));
    assert_int_equal(follower->snapshots.configuration->index, cluster->node->roster.index);
}

/* ----------------------------------------------------------------------------------------------- the core */

static int change_core(struct single *single, const struct fl_member *list, uint32_t count)
{
    fl_index index;
    fl_term term;
    const int result = fl_raft_change(single->raft, single->now,
                                      &(struct fl_members){.count = count, .list = list}, &index, &term);
    single_take(single);
    return result;
}

/* Replica 1 is the only voter, so it commits each of its entries alone. */
static void test_the_core_refuses_a_configuration_that_may_not_follow(void **state)
{
    static const struct fl_member twice[] = {{1, FL_VOTER}, {2, FL_LEARNER}, {2, FL_LEARNER}},
                                  nobody_stays[] = {{1, FL_LEAVING}},
                                  joint[] = {{1, FL_VOTER}, {2, FL_JOINING}},
                                  other_old[] = {{1, FL_JOINING}, {2, FL_VOTER}},
                                  other_new[] = {{1, FL_VOTER}, {3, FL_VOTER}},
                                  final[] = {{1, FL_VOTER}, {2, FL_VOTER}};
    struct single single;
    (void)state;
    single_init(&single, 1, 4, NULL, 0, 0);
    single_campaign(&single);
    assert_int_equal(change_core(&single, twice, 3), FL_EINVAL);
    assert_int_equal(change_core(&single, nobody_stays, 1), FL_EINVAL);
    assert_int_equal(change_core(&single, joint, 2), FL_OK);
    const struct fl_status status = single_look(&single);
    const struct fl_message acknowledgement = {.type = FL_MSG_APPEND_REPLY,
                                               .from = 2,
                                               .to = 1,
                                               .term = status.term,
                                               .boot = 2,
                                               .last = status.last,
                                               .held = status.last,
                                               .number = 1};
    assert_int_equal(single_receive(&single, &acknowledgement), FL_OK);
    assert_int_equal(change_core(&single, other_old, 2), FL_EINVAL);
    assert_int_equal(change_core(&single, other_new, 2), FL_EINVAL);
    assert_int_equal(change_core(&single, final, 2), FL_OK);
    single_release(&single);
}

#define CLUSTER_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_core_refuses_a_configuration_that_may_not_follow),
        CLUSTER_TEST(test_a_greeting_is_refused_if_one_field_is_wrong),
        CLUSTER_TEST(test_only_the_member_that_was_dialled_may_answer),
        CLUSTER_TEST(test_a_question_is_answered_without_the_members_password),
        CLUSTER_TEST(test_a_greeting_needs_the_certificate_of_exactly_its_member),
        CLUSTER_TEST(test_a_new_member_is_refused_if_one_fact_is_wrong),
        CLUSTER_TEST(test_a_member_gets_a_new_address_only_after_it_has_answered_there),
        CLUSTER_TEST(test_a_change_that_endangers_the_quorum_is_refused),
        CLUSTER_TEST(test_an_unreachable_new_member_blocks_no_repair_while_a_voter_is_down),
        CLUSTER_TEST(test_a_malformed_request_is_refused_at_once),
        CLUSTER_TEST(test_a_node_with_the_certificate_of_another_cluster_is_not_added),
        CLUSTER_TEST(test_a_learner_is_not_promoted_while_a_majority_is_missing),
        CLUSTER_TEST(test_a_change_waits_until_the_one_before_it_is_complete),
        CLUSTER_TEST(test_snapshots_after_an_installed_one_name_its_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
