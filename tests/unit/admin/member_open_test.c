/* member_open_test.c - fl_member_open() on the engine in memory. The call waits, so each process runs it on a
 * coroutine, which pauses in the engine's wait(). The state machine counts its commands. */
#include "base/sha256.h"
#include "host/members/joins.h"
#include "support/member_processes.h"

TEST(test_empty_nodes_bootstrap_and_a_member_restarts_without_the_others)
{
    begin();
    start(0, " n0 = 127.0.0.1:7000, n1=127.0.0.1:7001\n n2=127.0.0.1:7002, ");
    AWAIT(says(0, "waits for n1 at 127.0.0.1:7001"));
    stop(0);
    assert_int_equal(processes[0].result, FL_ESTOPPED);
    assert_false(has_file(0, "data/identity"));
    bootstrap();
    for (uint32_t n = 0; n < 3; n++) {
        assert_false(has_file(n, "data/joining"));
        stop(n);
    }
    const fl_time_us before = fl__world_now(world);
    start(2, THREE);
    AWAIT(processes[2].result == FL_OK);
    assert_true(fl__world_now(world) - before < SECOND / 10);
    start(0, THREE);
    start(1, THREE);
    AWAIT(is_whole(3, COMMANDS));
    end();
}

TEST(test_a_node_joins_through_a_follower_and_the_lists_are_found_short)
{
    begin();
    bootstrap();
    start(3, "n2=127.0.0.1:7002,n3=127.0.0.1:7003");
    processes[4].options.listen = "127.0.0.1:7004";
    start(4, "n1=127.0.0.1:7001");
    AWAIT(is_whole(5, COMMANDS));
    assert_int_equal(processes[0].node->status.role, FL_LEADER);
    assert_true(says(2, "passed on the request of n3"));
    assert_false(has_file(3, "data/joining"));
    AWAIT(says(3, "the member list lacks the voters n0, n1") && says(0, "lacks the voters n"));
    end();
}

TEST(test_a_learner_joins_and_restarts_without_a_leader)
{
    begin();
    bootstrap();
    processes[3].member.is_learner = true;
    start(3, FOUR);
    AWAIT(processes[3].result == FL_OK);
    run(3 * SECOND);
    assert_int_equal(processes[0].node->roster.count, 4);
    assert_int_equal(fl__roster_voters(&processes[0].node->roster), 3);
    for (uint32_t n = 0; n < 4; n++)
        stop(n);
    start(3, FOUR);
    AWAIT(processes[3].result == FL_OK);
    end();
}

TEST(test_a_node_replaces_itself_although_it_crashes_at_any_step)
{
    bool has_crashed = true;
    for (uint64_t call = 1; has_crashed; call++) {
        begin();
        bootstrap();
        stop(2);
        replace_disk(2, fl__disk_create());
        struct process *process = start_crashing(2, THREE, call);
        AWAIT(process->result != PENDING);
        has_crashed = fl__memory_is_crashed(process->io);
        stop(2);
        replace_disk(2, fl__disk_after_power_loss(process->disk, FL__SURVIVES_SOME, call));
        start(2, THREE);
        AWAIT(is_whole(3, COMMANDS));
        assert_false(has_file(2, "data/joining"));
        end();
    }
}

/* The member that it asks still has the outcome of its first request, for the old address. */
TEST(test_a_node_that_moves_before_it_gets_the_log_is_added_at_its_new_address)
{
    begin();
    bootstrap();
    start(3, FOUR);
    AWAIT(processes[0].node->roster.count == 4);
    fl__memory_crash(processes[3].io);
    stop(3);
    AWAIT(says(0, "passed on the request of n3"));
    start(3, THREE ",n3=127.0.0.1:7004");
    AWAIT(is_whole(4, COMMANDS));
    end();
}

/* The leader adds n3 without a majority, sends it a part of the log, and fails. */
static void overwrite_addition(void)
{
    processes[0].options.limits.message_entries = processes[0].options.limits.window_messages = 1;
    bootstrap();
    struct process *joiner = start(3, FOUR);
    AWAIT(joiner->node);
    for (uint32_t place = 2; place <= 3; place++)
        fl__world_link(world, 1, place, false);
    AWAIT(joiner->count > 0);
    fl__memory_crash(processes[0].io);
    stop(0);
    fl__disk_overwrite(joiner->disk, "data/log-of-my-own", 0, "x", 1);
    fl__disk_overwrite(joiner->disk, "data/fairlead-checkpoint", 0, "x", 1);
    AWAIT(says(3, "starts again with an empty directory"));
    assert_true(joiner->count > 0);
    for (uint32_t place = 2; place <= 3; place++)
        fl__world_link(world, 1, place, true);
    start(0, THREE);
}

TEST(test_a_node_whose_addition_was_overwritten_starts_over_with_an_empty_machine)
{
    begin();
    processes[3].member.starts_over = on_starts_over;
    overwrite_addition();
    AWAIT(is_whole(4, COMMANDS));
    assert_int_equal(processes[3].openings, 2);
    assert_int_equal(processes[3].restarts, 1);
    assert_true(has_file(3, "data/log-of-my-own"));
    assert_false(has_file(3, "data/fairlead-checkpoint"));
    end();
}

TEST(test_a_node_that_starts_over_may_crash_at_any_step)
{
    bool has_crashed = true;
    for (uint64_t call = 1; has_crashed; call++) {
        struct process *joiner = &processes[3];
        begin();
        overwrite_addition();
        fl__memory_crash_at(joiner->io, fl__memory_calls(joiner->io) + call);
        AWAIT(joiner->result != PENDING || joiner->openings == 2);
        has_crashed = fl__memory_is_crashed(joiner->io) && has_file(3, "data/joining");
        stop(3);
        replace_disk(3, fl__disk_after_power_loss(joiner->disk, FL__SURVIVES_SOME, call));
        start(3, FOUR);
        AWAIT(is_whole(4, COMMANDS));
        end();
    }
}

TEST(test_a_refused_node_says_why_and_can_be_stopped)
{
    begin();
    bootstrap();
    processes[3].options.name = "n1";
    start(3, "n0=127.0.0.1:7000,n1=127.0.0.1:7003");
    processes[4].options.application = "other";
    start(4, THREE ",n4=127.0.0.1:7004");
    AWAIT(says(3, "another node of this name is a working member") && says(4, "runs the application count"));
    stop(3);
    assert_int_equal(processes[3].result, FL_ESTOPPED);
    assert_true(has_file(3, "data/joining") && is_whole(3, COMMANDS));
    end();
}

TEST(test_members_that_refuse_joins_leave_the_addition_to_their_program)
{
    const struct fl_node_change change = {.what = FL_CHANGE_ADD, .name = "n3", .address = "127.0.0.1:7003"};
    begin();
    for (uint32_t n = 0; n < 3; n++)
        processes[n].member.refuses_joins = true;
    bootstrap();
    start(3, FOUR);
    AWAIT(says(3, "the members take no requests to join"));
    assert_true(is_whole(3, COMMANDS));
    assert_int_equal(fl_node_ask_change(processes[1].node, &change, NULL, NULL), FL_OK);
    AWAIT(is_whole(4, COMMANDS));
    end();
}

static bool has_status(const char *text)
{
    struct admin_client client;
    admin_client_open(&client, world, "127.0.0.1:7103");
    const bool is_found = strstr(admin_client_ask(&client, "FAIRLEAD STATUS"), text) != NULL;
    admin_client_close(&client);
    return is_found;
}

TEST(test_the_admin_port_says_why_the_node_waits)
{
    const struct fl_node_change change = {.what = FL_CHANGE_ADD, .name = "n3", .address = "127.0.0.1:7003"};
    begin();
    processes[3].options.admin = "127.0.0.1:7103";
    start(3, "n0=127.0.0.1:7000,n3=127.0.0.1:7003");
    run(SECOND);
    assert_true(has_status("waits for n0 at 127.0.0.1:7000"));
    stop(3);
    processes[0].member.refuses_joins = true;
    bootstrap();
    start(3, "n0=127.0.0.1:7000,n3=127.0.0.1:7003");
    run(SECOND);
    assert_true(has_status("the members take no requests to join"));
    assert_int_equal(fl_node_ask_change(processes[1].node, &change, NULL, NULL), FL_OK);
    AWAIT(is_whole(4, COMMANDS));
    assert_true(has_status("healthy") && !has_status("no requests"));
    end();
}

/* Starts n0 once more, on n0's disk but at another port. Returns the outcome of the call. */
static int open_n0_again(void)
{
    struct process *second = &processes[3];
    struct fl__disk *own_disk = second->disk;
    second->disk = processes[0].disk;
    second->options.name = "n0";
    start(3, "n0=127.0.0.1:7003,n1=127.0.0.1:7001");
    run(SECOND);
    const int result = second->result;
    stop(3);
    second->disk = own_disk;
    return result;
}

TEST(test_a_second_process_is_refused_from_the_first_wait_until_the_close)
{
    begin();
    start(0, THREE);
    AWAIT(says(0, "waits for n1"));
    assert_int_equal(open_n0_again(), FL_ELOCKED);
    assert_false(has_file(0, "data/lock"));
    start(1, THREE);
    start(2, THREE);
    AWAIT(is_whole(3, 0));
    assert_int_equal(open_n0_again(), FL_ELOCKED);
    stop(0);
    start(0, THREE);
    AWAIT(is_whole(3, 0));
    end();
}

/* A directory of an earlier release lacks the file, and its disk may be full. */
TEST(test_a_member_starts_with_a_warning_if_it_cannot_create_the_file_for_its_claim)
{
    const struct fl__memory_failure full = {
        .call = FL__CALL_LOCK, .path = "lock-process", .count = 1, .error = FL_ENOSPC};
    begin();
    bootstrap();
    stop(0);
    fl__memory_fail(start(0, THREE)->io, &full);
    AWAIT(is_whole(3, COMMANDS));
    assert_true(says(0, "cannot lock data/lock-process"));
    assert_int_equal(open_n0_again(), FL_ELOCKED);
    end();
}

TEST(test_a_backup_can_be_restored_into_the_directory_of_a_waiting_member)
{
    const struct fl_node_member self = {.name = "n3", .address = "127.0.0.1:7003"};
    const struct fl_beginning beginning = {
        .directory = "data", .name = "n3", .members = &self, .member_count = 1};
    struct fl_node_status status;
    char path[FL__PATH_MAX];
    size_t size;
    begin();
    bootstrap();
    assert_int_equal(fl_node_snapshot(processes[0].node), FL_OK);
    AWAIT((fl_node_status(processes[0].node, &status), status.snapshot > 0));
    fl__snapshot_path("data", status.snapshot, false, path, sizeof path);
    const uint8_t *bytes = fl__disk_bytes(processes[0].disk, path, &size);
    fl__disk_overwrite(processes[3].disk, "backup", 0, bytes, size);
    start(3, "n3=127.0.0.1:7003,n4=127.0.0.1:7004");
    AWAIT(says(3, "waits for n4"));
    struct fl_io *io = fl__memory_create(world, processes[3].disk);
    assert_int_equal(fl_backup_restore(io, "backup", &beginning, (uint8_t[16]){0}, NULL), FL_OK);
    fl__memory_destroy(io);
    AWAIT(processes[3].result == FL_OK && processes[3].count == COMMANDS);
    end();
}

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context, (void)remains;
    return true;
}

TEST(test_empty_nodes_join_a_recovered_cluster_and_know_its_ancestors)
{
    uint8_t ids[3][16];
    begin();
    bootstrap();
    memcpy(ids[0], processes[0].node->identity.cluster_id, 16);
    for (uint32_t k = 1; k < 3; k++) {
        for (uint32_t n = 0; n < 3; n++)
            stop(n);
        struct fl_io *io = fl__memory_create(world, processes[0].disk);
        assert_int_equal(fl_node_recover(io, "data", agree, NULL, ids[k], NULL), FL_OK);
        fl__memory_destroy(io);
        replace_disk(1, fl__disk_create());
        replace_disk(2, fl__disk_create());
        for (uint32_t n = 0; n < 3; n++)
            start(n, THREE);
        AWAIT(is_whole(3, COMMANDS));
        assert_int_equal(processes[2].node->identity.ancestry.count, k);
        assert_memory_equal(processes[2].node->identity.ancestry.cluster_ids, ids, (size_t)k * 16);
    }
    end();
}

TEST(test_a_recovered_node_keeps_nodes_whose_list_lacks_it_from_a_bootstrap)
{
    uint8_t id[16];
    begin();
    bootstrap();
    start(3, FOUR);
    AWAIT(is_whole(4, COMMANDS));
    for (uint32_t n = 0; n < 4; n++)
        stop(n);
    struct fl_io *io = fl__memory_create(world, processes[3].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, id, NULL), FL_OK);
    fl__memory_destroy(io);
    start(3, FOUR);
    for (uint32_t n = 0; n < 3; n++) {
        replace_disk(n, fl__disk_create());
        processes[n].member.quiet_us = 0;
        start(n, THREE);
    }
    run(20 * SECOND);
    for (uint32_t n = 0; n < 3; n++) {
        assert_int_equal(processes[n].result, PENDING);
        assert_true(says(n, "creates no cluster, because n3 at 127.0.0.1:7003 has data"));
        stop(n);
        start(n, FOUR);
    }
    AWAIT(is_whole(4, COMMANDS));
    end();
}

static struct fl_node_status status_of(uint32_t n)
{
    struct fl_node_status status = {0};
    if (processes[n].result == FL_OK)
        fl_node_status(processes[n].node, &status);
    return status;
}

/* Gives each of the first `count` processes a new disk, with the same backup restored. The others go on. */
static void restore_on(uint32_t count)
{
    char path[FL__PATH_MAX];
    size_t size;
    bootstrap();
    assert_int_equal(fl_node_snapshot(processes[0].node), FL_OK);
    AWAIT(status_of(0).snapshot > 0);
    fl__snapshot_path("data", status_of(0).snapshot, false, path, sizeof path);
    for (uint32_t n = count; n-- > 0;) {
        struct fl_node_member self = {0};
        const struct fl_beginning beginning = {
            .directory = "data", .name = processes[n].name, .members = &self, .member_count = 1};
        snprintf(self.name, sizeof self.name, "n%u", n);
        snprintf(self.address, sizeof self.address, "127.0.0.1:700%u", n);
        stop(n);
        struct fl__disk *disk = fl__disk_create();
        const uint8_t *bytes = fl__disk_bytes(processes[0].disk, path, &size);
        fl__disk_overwrite(disk, "backup", 0, bytes, size);
        replace_disk(n, disk);
        struct fl_io *io = fl__memory_create(world, disk);
        assert_int_equal(fl_backup_restore(io, "backup", &beginning, (uint8_t[16]){0}, NULL), FL_OK);
        fl__memory_destroy(io);
    }
}

static void rejoin_n0(void)
{
    for (uint32_t n = 1; n < 3; n++)
        stop(n);
    for (uint32_t n = 1; n < 3; n++) {
        replace_disk(n, fl__disk_create());
        start(n, THREE);
    }
    AWAIT(is_whole(3, COMMANDS));
    assert_int_equal(status_of(0).succession, FL_SUCCESSION_NONE);
}

static void assert_waits(uint32_t n, const char *text)
{
    assert_true(status_of(n).succession == FL_SUCCESSION_WAITS && status_of(n).is_asking && says(n, text));
    assert_false(status_of(n).has_leader);
}

TEST(test_nodes_that_were_restored_or_recovered_separately_wait_also_after_a_restart)
{
    begin();
    restore_on(2);
    stop(2);
    struct fl_io *io = fl__memory_create(world, processes[2].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, (uint8_t[16]){0}, NULL), FL_OK);
    fl__memory_destroy(io);
    start(3, "n3=127.0.0.1:7003,n4=127.0.0.1:7004"); /* Probes of it time out, so no node is ahead. */
    run(SECOND);
    for (uint32_t n = 0; n < 3; n++) {
        fl__world_link(world, 1 + n, 4, false);
        start(n, FOUR);
    }
    run(SECOND);
    assert_true(says(0, "whether another cluster runs"));
    for (uint32_t restarted = 0; restarted < 3; restarted++) {
        run(10 * SECOND);
        for (uint32_t n = 0; n < 3; n++)
            assert_waits(n, "was restored or recovered separately");
        stop(restarted);
        start(restarted, THREE);
    }
    rejoin_n0();
    end();
}

TEST(test_a_restored_node_waits_for_a_cluster_with_a_leader_but_not_for_its_remains)
{
    begin();
    restore_on(1);
    AWAIT(status_of(1).role == FL_LEADER || status_of(2).role == FL_LEADER);
    start(0, THREE);
    run(10 * SECOND);
    assert_waits(0, "another cluster, which has a leader");
    assert_int_equal(status_of(1).succession, FL_SUCCESSION_RIVAL_WAITS);
    stop(2); /* The restart costs the old cluster its leader for a moment. */
    AWAIT(!status_of(1).has_leader);
    run(SECOND);
    start(2, THREE);
    run(10 * SECOND);
    assert_waits(0, "");
    stop(2);
    AWAIT(status_of(0).ready);
    assert_int_equal(status_of(0).succession, FL_SUCCESSION_NONE);
    start(2, THREE);
    for (uint32_t n = 0; n < 3; n++)
        AWAIT(status_of(n).succession == FL_SUCCESSION_RIVAL_RUNS && says(n, "two clusters serve"));
    rejoin_n0();
    end();
}

TEST(test_recover_does_not_end_the_wait_of_a_restored_node)
{
    begin();
    restore_on(1);
    AWAIT(status_of(1).role == FL_LEADER || status_of(2).role == FL_LEADER);
    struct fl_io *io = fl__memory_create(world, processes[0].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, (uint8_t[16]){0}, NULL), FL_OK);
    fl__memory_destroy(io);
    start(0, THREE);
    run(10 * SECOND);
    assert_waits(0, "another cluster, which has a leader");
    end();
}

TEST(test_a_restored_node_does_not_advise_to_empty_one_that_serves_the_same_backup)
{
    begin();
    restore_on(3);
    start(0, THREE);
    AWAIT(status_of(0).ready);
    start(1, THREE);
    run(5 * SECOND);
    assert_waits(1, "n0 was restored or recovered from the same cluster, and already serves. Stop this node");
    assert_false(says(1, "To go back"));
    start(2, THREE);
    rejoin_n0();
    end();
}

TEST(test_restored_nodes_that_are_cut_off_serve_and_report_each_other_later)
{
    begin();
    restore_on(3);
    for (uint32_t k = 0; k < 9; k++)
        fl__world_link(world, 1 + k / 3, 1 + k % 3, k / 3 == k % 3);
    for (uint32_t n = 0; n < 3; n++)
        start(n, THREE);
    AWAIT(status_of(0).ready && status_of(1).ready && status_of(2).ready);
    for (uint32_t k = 0; k < 9; k++)
        fl__world_link(world, 1 + k / 3, 1 + k % 3, true);
    stop(1);
    start(1, THREE);
    for (uint32_t n = 0; n < 3; n++)
        AWAIT(status_of(n).succession == FL_SUCCESSION_RIVAL_RUNS && status_of(n).ready);
    rejoin_n0();
    end();
}

TEST(test_a_long_wait_is_a_warning_although_its_reason_alternates)
{
    begin();
    bootstrap();
    for (uint32_t n = 0; n < 3; n++)
        stop(n);
    replace_disk(0, fl__disk_create());
    processes[0].member.quiet_us = 0;
    start(1, THREE);
    start(2, THREE);
    start(0, "n0=127.0.0.1:7000,n3=127.0.0.1:7003");
    run(20 * SECOND);
    assert_int_equal(processes[0].result, PENDING);
    assert_int_equal(processes[0].warnings, 1);
    end();
}

static struct fl__hello forged; /* The fields that replace those of n3's greeting. */
static const struct fl__transport_events *own_events;

static void fill_forged_hello(void *context, struct fl__hello *hello)
{
    own_events->fill_hello(context, hello);
    hello->incarnation = forged.incarnation;
    memcpy(hello->application, forged.application, sizeof hello->application);
}

/* The outcome of a request of n3 at n1, with the forged greeting. */
static struct fl__join_answer ask_with_forged_hello(void)
{
    struct fl_node *node = processes[3].node;
    struct fl__transport_events events = *(own_events = node->transport.events);
    struct fl__join_answer answer;
    events.fill_hello = fill_forged_hello;
    node->transport.events = &events;
    do {
        struct fl__probe *probe = fl__probe_begin(&node->transport, "127.0.0.1:7001", "n1");
        probe->asks_to_join = true;
        fl__node_wake(node);
        AWAIT(probe->is_answered);
        answer = probe->hello.join;
        fl__probe_end(probe);
    } while (answer.state == FL__JOIN_PENDING);
    node->transport.events = own_events;
    return answer;
}

/* With the id of a member that is down, a node could move that member to its own address. */
TEST(test_a_node_cannot_ask_in_the_place_of_another_member)
{
    begin();
    bootstrap();
    start(3, FOUR);
    AWAIT(is_whole(4, COMMANDS));
    forged = (struct fl__hello){.incarnation = processes[2].node->identity.incarnation};
    stop(2);
    assert_int_equal(ask_with_forged_hello().why, FL_CHANGE_OTHER_NAME);
    assert_string_equal(fl__roster_named(&processes[0].node->roster, "n2")->address, "127.0.0.1:7002");
    forged = (struct fl__hello){.incarnation = 0};
    assert_int_equal(ask_with_forged_hello().result, FL_EINVAL);
    forged =
        (struct fl__hello){.incarnation = processes[3].node->identity.incarnation, .application = "other"};
    assert_int_equal(ask_with_forged_hello().why, FL_CHANGE_CLUSTER);
    end();
}

static struct fl__join_login judged; /* The login that the gate has seen last. */

static enum fl__join_state refuse_login(void *context, const struct fl__hello *question)
{
    (void)context;
    judged = question->login;
    return FL__JOIN_WRONG_PASSWORD;
}

static void note_nothing(void *context, const struct fl__hello *question,
                         const struct fl__join_answer *answer)
{
    (void)context, (void)question, (void)answer;
}

static bool always(struct fl_io *io)
{
    (void)io;
    return true;
}

/* The answer to a request of n0 at n1. */
static enum fl__join_state ask_with_login(const struct fl__join_login *login)
{
    struct fl__probe *probe = fl__probe_begin(&processes[0].node->transport, "127.0.0.1:7001", "n1");
    probe->asks_to_join = true;
    probe->login = *login;
    fl__node_wake(processes[0].node);
    AWAIT(probe->is_answered);
    const enum fl__join_state state = probe->hello.join.state;
    fl__probe_end(probe);
    return state;
}

TEST(test_a_gate_judges_each_request_and_gets_no_hash_from_a_node_with_a_certificate)
{
    static const struct fl__join_gate gate = {.judge = refuse_login, .note = note_nothing};
    struct fl__join_login login = {0};
    begin();
    processes[1].member.refuses_joins = true;
    bootstrap();
    assert_int_equal(fl__joins_accept(processes[1].node, &gate, NULL), FL_OK);
    assert_int_equal(ask_with_login(&login), FL__JOIN_IGNORED);
    login.is_shown = true;
    fl__sha256_text(fl__bytes_of("secret"), login.hash);
    assert_int_equal(ask_with_login(&login), FL__JOIN_WRONG_PASSWORD);
    assert_string_equal(judged.hash, login.hash);

    struct fl_io *io = processes[0].node->transport.io;
    const struct fl_io_vtable *plain = io->vtable;
    struct fl_io_vtable certified = *plain;
    certified.requires_certificates = always;
    io->vtable = &certified;
    assert_int_equal(ask_with_login(&login), FL__JOIN_WRONG_PASSWORD);
    io->vtable = plain;
    assert_string_equal(judged.hash, "");
    end();
}

static void assert_refused(const char *list, int error, const char *text)
{
    struct process *process = start(0, list);
    const fl_time_us before = fl__world_now(world);
    AWAIT(process->result != PENDING);
    assert_true(fl__world_now(world) - before < SECOND / 10);
    assert_int_equal(process->result, error);
    if (!strstr(process->report.text, text))
        fail_msg("\"%s\" lacks \"%s\"", process->report.text, text);
    stop(0);
}

TEST(test_mistakes_are_reported_before_any_wait)
{
    char many[1024] = "";
    struct fl_node_options *options = &processes[0].options;
    begin();
    for (int k = 0; k <= FL_MEMBERS_MAX; k++)
        snprintf(many + strlen(many), sizeof many - strlen(many), "n%d=localhost:%d ", k, 7000 + k);
    assert_refused(many, FL_EINVAL, "more than 16");
    assert_refused(NULL, FL_EINVAL, "is empty");
    assert_refused(" , ", FL_EINVAL, "is empty");
    assert_refused("127.0.0.1:7000,127.0.0.1:7001", FL_EINVAL,
                   "\"127.0.0.1:7000\" in the list of members has no");
    assert_refused("n/0=127.0.0.1:7000", FL_EINVAL, "needs a name");
    assert_refused("n0=127.0.0.1", FL_EINVAL, "needs the host and port");
    assert_refused("n0=0.0.0.0:7000", FL_EINVAL, "needs the host and port");
    assert_refused("n0= n1=127.0.0.1:7001", FL_EINVAL, "needs the host and port");
    assert_refused("n0=127.0.0.1:7000,n0=127.0.0.1:7001", FL_EINVAL, "two members are named n0");
    assert_refused("n0=127.0.0.1:7000,n1=127.0.0.1:7000", FL_EINVAL, "the same address");
    assert_refused("n1=127.0.0.1:7001", FL_EINVAL, "n0 is not in the list");
    options->advertise = "127.0.0.1:1";
    assert_refused(THREE, FL_EINVAL, "advertises 127.0.0.1:1");
    options->advertise = NULL;
    options->admin = "127.0.0.1:7000";
    assert_refused("n0=127.0.0.1:7000", FL_EINVAL, "the admin port and the peer port are both");
    options->admin = NULL;
    options->cluster_id = (const uint8_t *)"sixteen bytes id";
    assert_refused(THREE, FL_EINVAL, "leave them NULL");
    options->cluster_id = NULL;
    options->directory = "missing/data";
    assert_refused(THREE, FL_ENOENT, "cannot be created");
    end();
}
