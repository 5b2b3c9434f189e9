/* group_members_test.c - processes are invited to groups, are replaced, and learn of their removal. */
#include <fairlead/tls.h>

#include "groups/engine/groups.h"
#include "host/members/removal.h"
#include "host/node/host.h"
#include "support/certificates.h"
#include "support/group_set.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

static char replaced[FL_NAME_MAX]; /* By the last invitation. */
static int invitation_count;

/* The process knows nothing of the group but the invitation. */
static void on_invited(void *context, const struct fl_group_invitation *invitation)
{
    struct fl_node_options options;
    fl_node_options_init(&options);
    options.cluster_id = invitation->cluster_id;
    options.join = invitation->join;
    options.application = invitation->application;
    snprintf(replaced, sizeof replaced, "%s", options.join->replaces ? options.join->replaces : "");
    invitation_count++;
    assert_int_equal(set_begin_open_with(&((struct set_process *)context)->members[invitation->id], &options),
                     FL_OK);
}

static struct group_set *start_set(struct group_set *set, uint32_t groups)
{
    set->snapshot_size = 8;
    memcpy(set->application, "bank", 5);
    for (uint32_t n = 0; n < SET_PROCESSES_MAX; n++) {
        set->processes[n].options.invited = on_invited;
        if (n >= set->founder_count)
            assert_int_equal(set_start(&set->processes[n]), FL_OK);
    }
    set_start_all(set, groups);
    set->founder_count = 0;
    invitation_count = 0;
    return set;
}

static struct group_set *start(uint32_t founders, uint32_t groups)
{
    return start_set(set_create(founders), groups);
}

static struct set_member *member_in(struct group_set *set, int process)
{
    return &set->processes[process].members[0];
}

static bool is_removed(const struct set_member *member)
{
    const struct fl_node_status status = set_status(member);
    for (uint32_t k = 0; status.is_refused && k < status.peer_count; k++)
        if (status.peers[k].refuses == FL_REFUSAL_NO_MEMBER)
            return status.members != 0;
    return false;
}

static void on_changed(void *result, const struct fl_change_outcome *outcome)
{
    *(int *)result = outcome->result;
}

static void change(struct group_set *set, uint32_t id, enum fl_change what, int process, int old)
{
    const struct fl_node_change change = {.what = what,
                                          .name = set->addresses[process].name,
                                          .address = set->addresses[process].address,
                                          .replaces = old != process ? set->addresses[old].name : NULL,
                                          .is_forced = old != process || what != FL_CHANGE_REPLACE};
    int result = FL_EUNKNOWN;
    for (int k = 0; k < 3 && result != FL_OK; k++) {
        assert_int_equal(fl_node_change(set_leader(set, id)->node, &change, on_changed, &result), FL_OK);
        fl__world_advance(set->world, 2 * SET_SECOND);
    }
    assert_int_equal(result, FL_OK);
}

static void close_and_delete(struct set_member *member)
{
    set_close(member);
    assert_int_equal(set_delete(member), FL_OK);
}

static void move(struct group_set *set, int from, int to)
{
    change(set, 0, FL_CHANGE_REPLACE, to, from);
    assert_string_equal(replaced, set->addresses[from].name);
    if (member_in(set, from)->node)
        close_and_delete(member_in(set, from));
}

static void lose_power(struct set_process *process)
{
    set_crash(process, FL__SURVIVES_NONE, 0);
    assert_int_equal(set_start(process), FL_OK);
}

static void lose_disk(struct set_process *process, const char *new_directory)
{
    process->options.directory = new_directory;
    lose_power(process);
}

TEST(test_a_member_learns_that_its_group_has_moved_away)
{
    for (int first = 0; first < 3; first++) { /* The absent member is replaced first, second or last. */
        struct group_set *set = start(3, 1);
        set_stop(&set->processes[2]);
        for (int k = 0; k < 3; k++)
            move(set, (first + k) % 3, 3 + k);
        for (int n = 0; n < 3; n++)
            lose_power(&set->processes[n]);
        assert_int_equal(set_open(member_in(set, 2)), FL_OK);
        fl__world_advance(set->world, 15 * SET_SECOND);
        assert_true(is_removed(member_in(set, 2)));
        assert_int_equal(invitation_count, 3); /* Its dials have brought no deleted group back. */
        assert_int_equal(set_add(member_in(set, 5)), FL_OK);
        set_destroy(set);
    }
}

TEST(test_two_removed_members_that_reach_each_other_both_learn_it)
{
    struct group_set *set = start(5, 1);
    for (int n = 0; n < 2; n++)
        set_close(member_in(set, n));
    for (int n = 0; n < 2; n++)
        change(set, 0, FL_CHANGE_REMOVE, n, n);
    for (int n = 0; n < 2; n++)
        assert_int_equal(set_open(member_in(set, n)), FL_OK);
    fl__world_advance(set->world, 10 * SET_SECOND);
    assert_true(is_removed(member_in(set, 0)) && is_removed(member_in(set, 1)));
    set_destroy(set);
}

static void assert_stays(struct set_member *member)
{
    for (int k = 0; k < 150; k++) {
        fl__world_advance(member->process->set->world, SET_SECOND / 10);
        assert_false(is_removed(member));
    }
}

TEST(test_peers_without_the_group_prove_no_removal)
{
    struct group_set *set = start(3, 1);
    set_close(member_in(set, 2));
    move(set, 0, 3);
    set_close(member_in(set, 1));
    set_close(member_in(set, 3));
    assert_int_equal(set_open(member_in(set, 2)), FL_OK);
    assert_stays(member_in(set, 2)); /* One peer has left, and one has not opened the group. */
    lose_disk(&set->processes[1], "second");
    assert_stays(member_in(set, 2));
    set->founder_count = 2; /* They create another group with the same ids. */
    for (int n = 0; n < 2; n++)
        assert_int_equal(set_open(member_in(set, n)), FL_OK);
    assert_stays(member_in(set, 2));
    assert_int_equal(set_add(member_in(set, 0)), FL_OK);
    set_destroy(set);
}

/* A group without snapshots stays at the first level, which has no lineage. */
TEST(test_a_new_group_without_a_lineage_proves_no_removal)
{
    struct group_set *set = set_start_all(set_create(3), 1);
    set_close(member_in(set, 2));
    for (int n = 0; n < 2; n++)
        lose_disk(&set->processes[n], "second");
    set->founder_count = 2;
    for (int n = 0; n < 2; n++)
        assert_int_equal(set_open(member_in(set, n)), FL_OK);
    assert_int_equal(set_add(set_leader(set, 0)), FL_OK);
    set->founder_count = 0;
    /* With snapshots, the old member greets with another level, and gets another refusal. */
    for (set->snapshot_size = 0; set->snapshot_size <= 1; set->snapshot_size++) {
        assert_int_equal(set_open(member_in(set, 2)), FL_OK);
        assert_stays(member_in(set, 2));
        set_close(member_in(set, 2));
    }
    set_destroy(set);
}

static void use_tls(struct set_process *process, struct certificates *all, bool is_member)
{
    struct certificate own;
    certificates_add(all, &own, process->options.name, is_member, set_id, 10);
    assert_int_equal(fl_tls_create(&process->options.network, process->io, certificates_load(&own),
                                   &(struct fl_tls_options){0}),
                     FL_OK);
}

static void stop_with_tls(struct set_process *process)
{
    set_stop(process);
    fl_tls_destroy(process->options.network);
}

static void restart_with_tls(struct set_process *process, struct certificates *all, bool is_member)
{
    stop_with_tls(process);
    use_tls(process, all, is_member);
    assert_int_equal(set_start(process), FL_OK);
    assert_int_equal(set_open(&process->members[0]), FL_OK);
}

static struct group_set *start_with_tls(uint32_t founders, struct certificates *all)
{
    struct group_set *set = set_create(founders);
    certificates_begin(all, set_id);
    for (int n = 0; n < SET_PROCESSES_MAX; n++)
        use_tls(&set->processes[n], all, true);
    return start_set(set, 1);
}

static void destroy_with_tls(struct group_set *set, struct certificates *all)
{
    for (int n = 0; n < SET_PROCESSES_MAX; n++)
        stop_with_tls(&set->processes[n]);
    certificates_end(all);
    set_destroy(set);
}

TEST(test_a_search_needs_the_certificate_of_a_member)
{
    struct certificates all;
    struct group_set *set = start_with_tls(3, &all);
    set_close(member_in(set, 2));
    for (int k = 0; k < 3; k++)
        move(set, (2 + k) % 3, 3 + k);
    restart_with_tls(&set->processes[2], &all, false);
    assert_stays(member_in(set, 2));
    assert_int_equal(set->processes[2].groups->network.book.count, 2); /* It has learned no address. */
    restart_with_tls(&set->processes[2], &all, true);
    fl__world_advance(set->world, 15 * SET_SECOND);
    assert_true(is_removed(member_in(set, 2)));
    destroy_with_tls(set, &all);
}

TEST(test_an_invitation_needs_the_certificate_of_a_member)
{
    struct certificates all;
    struct group_set *set = start_with_tls(1, &all);
    const struct fl_node_change add = {
        .what = FL_CHANGE_ADD, .name = "p1", .address = set->addresses[1].address};
    int result = FL_OK;
    restart_with_tls(&set->processes[0], &all, false);
    assert_int_equal(fl_node_change(set_leader(set, 0)->node, &add, on_changed, &result), FL_OK);
    fl__world_advance(set->world, 5 * SET_SECOND);
    assert_int_not_equal(result, FL_OK);
    assert_int_equal(invitation_count, 0);
    restart_with_tls(&set->processes[0], &all, true);
    change(set, 0, FL_CHANGE_ADD, 1, 1);
    assert_int_equal(invitation_count, 1);
    destroy_with_tls(set, &all);
}

static struct fl__member_claim claim_when_alone(struct set_member *member)
{
    struct fl__member_claim claim;
    assert_stays(member);
    assert_true(fl__removal_is_suspected(member->node, fl__world_now(member->process->set->world), &claim));
    return claim;
}

TEST(test_a_configuration_before_the_addition_proves_no_removal)
{
    struct group_set *set = start(3, 1);
    assert_int_equal(set_add(member_in(set, 2)), FL_OK);
    fl__world_advance(set->world, 2 * SET_SECOND);
    set_close(member_in(set, 2));
    change(set, 0, FL_CHANGE_ADD, 3, 3);
    assert_string_equal(replaced, "");
    for (int n = 0; n < 2; n++)
        set_close(member_in(set, n));
    assert_int_equal(set_open(member_in(set, 2)), FL_OK);
    struct fl__member_claim claim = claim_when_alone(member_in(set, 3));
    assert_false(is_removed(member_in(set, 2)));
    claim.incarnation++; /* A late answer to an earlier member in this process. */
    fl__removal_hear(member_in(set, 3)->node, &claim, "p2");
    assert_false(is_removed(member_in(set, 3)));
    set_destroy(set);
}

TEST(test_an_uncommitted_configuration_proves_no_removal)
{
    struct group_set *set = start(3, 1);
    for (uint32_t place = 1; place <= 2; place++) {
        fl__world_link(set->world, place, 3, false);
        fl__world_link(set->world, 3, place, false);
    }
    const struct fl__member_claim claim = claim_when_alone(member_in(set, 2));
    struct set_member *leader = set_leader(set, 0);
    int result;
    assert_int_equal(
        fl_node_change(leader->node,
                       &(struct fl_node_change){.what = FL_CHANGE_REMOVE, .name = "p2", .is_forced = true},
                       on_changed, &result),
        FL_OK);
    for (int k = 0; k < 1000 && set_status(leader).peer_count == 3; k++)
        fl__world_advance(set->world, 50);
    assert_int_equal(set_status(leader).peer_count, 2);
    assert_false(fl__removal_is_proven(leader->node, &claim));
    fl__world_advance(set->world, SET_SECOND);
    assert_true(fl__removal_is_proven(leader->node, &claim));
    set_destroy(set);
}

TEST(test_a_joiner_whose_log_lacks_its_addition_claims_nothing)
{
    static const char large[1100000];
    struct group_set *set = start(1, 1);
    struct set_member *leader = member_in(set, 0), *joiner = member_in(set, 1);
    struct fl__member_claim claim;
    for (int k = 0; k < 2; k++) {
        assert_int_equal(set_propose(leader, large, sizeof large), FL_OK);
        set_await(set, &leader->is_asking);
    }
    leader->node->options.segment_size = 64 << 20; /* Or it would send its small state instead. */
    set->world->settings.link_rate = sizeof large / 3;
    change(set, 0, FL_CHANGE_ADD, 1, 1);
    for (int k = 0; k < 1000 && set_status(joiner).commit == 0; k++)
        fl__world_advance(set->world, SET_SECOND / 100);
    set_close(leader);
    assert_stays(joiner);
    assert_int_equal(set_status(joiner).members, 1);
    assert_false(fl__removal_is_suspected(joiner->node, fl__world_now(set->world), &claim));
    set_destroy(set);
}

TEST(test_each_process_in_turn_is_lost_and_replaced_in_all_groups)
{
    enum { GROUPS = 3 };
    struct group_set *set = start(3, GROUPS);
    for (int n = 0; n < 3; n++) {
        lose_disk(&set->processes[n], "second");
        fl__world_advance(set->world, 3 * SET_SECOND);
        assert_int_equal(invitation_count, n * GROUPS);
        for (uint32_t id = 0; id < GROUPS; id++) {
            change(set, id, FL_CHANGE_REPLACE, n, n);
            assert_string_equal(replaced, set->addresses[n].name);
            change(set, id, FL_CHANGE_REPLACE, n, n); /* A repetition changes nothing. */
            assert_int_equal(set_add(&set->processes[n].members[id]), FL_OK);
            assert_int_equal(set->processes[n].members[id].count, n + 1);
        }
    }
    set_destroy(set);
}

TEST(test_an_invitation_for_another_name_is_ignored)
{
    struct group_set *set = start(1, 1);
    const struct fl_node_change change = {
        .what = FL_CHANGE_ADD, .name = "p1", .address = set->addresses[2].address};
    int result = FL_OK;
    assert_int_equal(fl_node_change(member_in(set, 0)->node, &change, on_changed, &result), FL_OK);
    fl__world_advance(set->world, SET_SECOND);
    assert_int_equal(result, FL_EREFUSED);
    assert_int_equal(invitation_count, 0);
    set_destroy(set);
}

TEST(test_a_full_address_book_is_saved_and_a_damaged_one_is_ignored)
{
    struct group_set *set = start(1, 1);
    struct set_process *process = &set->processes[0];
    for (int k = 1; k <= FL__ADDRESS_BOOK_MAX + 5; k++) {
        char address[32];
        snprintf(address, sizeof address, "127.0.0.1:%d", k);
        fl__address_book_add(&process->groups->network.book, address, true);
    }
    close_and_delete(member_in(set, 0));
    lose_power(process);
    assert_int_equal(process->groups->network.book.count, FL__ADDRESS_BOOK_MAX);
    assert_string_equal(process->groups->network.book.addresses[0], "127.0.0.1:6");
    size_t size;
    assert_non_null(fl__disk_bytes(process->disk, "data/peers", &size));
    for (uint64_t k = 0, seed = 1; k < 200; k++) {
        struct fl__address_book book = {0};
        const uint64_t at = fl__memory_draw(&seed, 0, size - 1);
        fl__disk_flip(process->disk, "data/peers", at, 1);
        fl__address_book_load(&book, process->io, "data");
        assert_int_equal(book.count, 0);
        fl__disk_flip(process->disk, "data/peers", at, 1);
    }
    set_destroy(set);
}

static char complaint[1024]; /* The last warning or error of any member. */

static void note_complaint(void *context, int level, const char *line)
{
    (void)context;
    if (level == FL_LOG_WARN || level == FL_LOG_ERROR)
        snprintf(complaint, sizeof complaint, "%s", line);
}

static void listen_to_complaints(struct set_member *member, struct fl_node_options *options,
                                 struct fl_machine *machine)
{
    (void)member, (void)machine;
    options->log = note_complaint;
}

static struct group_set *start_with_complaints(void)
{
    struct group_set *set = set_create(3);
    set->adjust = listen_to_complaints;
    (void)start_set(set, 1);
    complaint[0] = '\0';
    return set;
}

TEST(test_a_move_logs_no_warning_and_no_error)
{
    for (int old = 0; old < 3; old++) { /* One of them is the leader. */
        struct group_set *set = start_with_complaints();
        change(set, 0, FL_CHANGE_REPLACE, 3, old);
        fl__world_advance(set->world, 5 * SET_SECOND);
        assert_true(is_removed(member_in(set, old)));
        assert_non_null(
            strstr(set_status(member_in(set, old)).damage, "close it, and call fl_group_delete()"));
        assert_string_equal(complaint, "");
        set_destroy(set);
    }
}

TEST(test_the_remedy_for_a_group_that_was_created_again_works)
{
    struct group_set *set = start_with_complaints();
    struct set_member *member = member_in(set, 2);
    close_and_delete(member);
    set->founder_count = 3;
    assert_int_equal(set_open(member), FL_OK);
    fl__world_advance(set->world, 5 * SET_SECOND);
    const char *remedy = "close the node, call fl_group_delete(), and have it invited by FL_CHANGE_REPLACE";
    assert_non_null(strstr(set_status(member).damage, remedy));
    assert_non_null(strstr(complaint, remedy));
    close_and_delete(member);
    change(set, 0, FL_CHANGE_REPLACE, 2, 2);
    assert_int_equal(set_add(member), FL_OK);
    set_destroy(set);
}
