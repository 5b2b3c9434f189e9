/* core_install_test.c - payloads that are gone, and the snapshots in their place. */
#include "support/single.h"
#include "support/test.h"
#include "support/votes.h"

#include <string.h>

#define TIMEOUT 1000000u
#define HEARTBEAT 100000u

/* ------------------------------------------------------------------------------------------------- setups */

/* Replica 1 of three, at term 5, whose log is 2 2 2 3 3 3; committed up to `commit`. */
static void set_up(struct votes_setup *setup, fl_index commit)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    votes_set_up(setup, 3, 5);
    setup->start.runs = runs;
    setup->start.run_count = 2;
    setup->start.last = 6;
    setup->start.commit = commit;
    setup->start.members.index = 1;
}

static void start(struct single *single, fl_index commit)
{
    struct votes_setup setup;
    set_up(&setup, commit);
    votes_start(single, &setup);
    single_clear(single);
}

/* A snapshot up to `index` of a log of these runs, with the three members. */
static struct fl_snapshot take(const struct fl_run *runs, uint32_t count, fl_index index)
{
    static const struct fl_member list[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}};
    return (struct fl_snapshot){.index = index,
                                .term = runs[count - 1].term,
                                .runs = runs,
                                .run_count = count,
                                .members = {.index = 1, .count = 3, .list = list}};
}

static int install(struct single *single, const struct fl_snapshot *snapshot, bool *replaced)
{
    int result = fl_raft_install(single->raft, single->now, snapshot, replaced);
    single_take(single);
    return result;
}

/* Installs it, and says whether the log was replaced. */
static bool replaces(struct single *single, const struct fl_snapshot *snapshot)
{
    bool replaced;
    assert_int_equal(install(single, snapshot, &replaced), FL_OK);
    return replaced;
}

/* ------------------------------------------------------------------------------------------------ leaders */

/* Replica 1 leads term 6 with ten entries of term 5 before its own; payloads up to `compacted` are gone. The
 * logs of the others end at `held`. */
static void lead(struct single *single, fl_index compacted, fl_index held)
{
    static const struct fl_run run = {5, 1};
    const struct fl_outline outline = {.present = true,
                                       .runs = &run,
                                       .run_count = 1,
                                       .low_is_floor = true,
                                       .top = held,
                                       .last = held,
                                       .durable = held};
    struct votes_setup setup;
    votes_set_up(&setup, 3, 5);
    setup.start.runs = &run;
    setup.start.run_count = 1;
    setup.start.last = setup.start.commit = 10;
    setup.start.compacted = compacted;
    votes_start(single, &setup);
    single_win(single, &outline);
}

static const struct fl_message *find_entries(const struct single *single, fl_id to)
{
    const struct fl_message *append;
    for (uint32_t k = 0; (append = single_sent(single, FL_MSG_APPEND, to, k)); k++)
        if (append->last > append->prev)
            return append;
    return NULL;
}

TEST(test_b38_who_lacks_a_payload_that_is_gone_gets_a_snapshot_and_others_get_entries)
{
    struct single single;
    lead(&single, 4, 3); /* Entry 4 is due, and gone. */
    assert_int_equal(single_look(&single).compacted, 4);
    assert_null(find_entries(&single, 2));
    const struct fl_message *offer = single_sent(&single, FL_MSG_SNAPSHOT, 2, 0);
    assert_non_null(offer);
    assert_int_equal(offer->last, 4);
    assert_int_equal(offer->term, 6);
    single_release(&single);
    lead(&single, 4, 4); /* Entry 5 is due, and there. */
    assert_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 0));
    assert_non_null(find_entries(&single, 2));
    assert_int_equal(find_entries(&single, 2)->prev, 4);
    single_release(&single);
}

TEST(test_a_snapshot_is_offered_once_a_heartbeat_and_heartbeats_go_on)
{
    struct single single;
    lead(&single, 4, 3);
    for (uint32_t k = 0; k < 3; k++) {
        single_clear(&single);
        single_tick(&single, HEARTBEAT / 2);
        assert_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 0));
        single_tick(&single, HEARTBEAT / 2);
        assert_non_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 0));
        assert_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 1));
        assert_non_null(single_sent(&single, FL_MSG_APPEND, 2, 0));
        assert_null(find_entries(&single, 2));
    }
    single_release(&single);
}

/* Proposals would rest for nothing: a snapshot takes longer than an election time-out. */
TEST(test_nobody_takes_over_who_needs_a_snapshot_first)
{
    struct single single;
    lead(&single, 4, 3);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 2), FL_EREFUSED);
    single_release(&single);
    lead(&single, 4, 4);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 2), FL_OK);
    single_release(&single);
}

TEST(test_entries_follow_as_soon_as_the_snapshot_is_acknowledged)
{
    struct single single;
    lead(&single, 4, 3);
    const struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                                     .from = 2,
                                     .to = 1,
                                     .term = 6,
                                     .boot = 2,
                                     .last = 4,
                                     .held = 4,
                                     .number = single_sent(&single, FL_MSG_APPEND, 2, 0)->number};
    single_clear(&single);
    assert_int_equal(single_receive(&single, &reply), FL_OK);
    assert_non_null(find_entries(&single, 2));
    assert_int_equal(find_entries(&single, 2)->prev, 4);
    single_release(&single);
}

TEST(test_only_committed_payloads_may_go_and_none_comes_back)
{
    struct single single;
    start(&single, 4);
    fl_raft_compacted(single.raft, 5);
    assert_int_equal(single_look(&single).compacted, 0);
    fl_raft_compacted(single.raft, 4);
    assert_int_equal(single_look(&single).compacted, 4);
    fl_raft_compacted(single.raft, 3);
    assert_int_equal(single_look(&single).compacted, 4);
    single_release(&single);
}

TEST(test_a_start_whose_gone_payloads_are_not_committed_is_refused)
{
    struct votes_setup setup;
    struct fl_raft *raft;
    const struct fl_allocator none = {0}; /* It is not asked. */
    set_up(&setup, 4);
    setup.start.compacted = 5;
    assert_int_equal(fl_raft_create(&raft, &setup.config, &setup.start, &none, 1), FL_EINVAL);
    assert_null(raft);
}

/* As 2 asks for what its log lacks, which ends at `last`. */
static void ask(struct single *single, fl_index last)
{
    static const struct fl_run run = {2, 1};
    const struct fl_message fetch = {.type = FL_MSG_FETCH,
                                     .from = 2,
                                     .to = 1,
                                     .term = 5,
                                     .boot = 2,
                                     .number = 9,
                                     .outline = {.present = true,
                                                 .runs = &run,
                                                 .run_count = 1,
                                                 .low_is_floor = true,
                                                 .top = last,
                                                 .last = last,
                                                 .durable = last}};
    single_clear(single);
    assert_int_equal(single_receive(single, &fetch), FL_OK);
}

TEST(test_a_candidate_that_asks_for_payloads_that_are_gone_is_offered_a_snapshot)
{
    struct single single;
    start(&single, 4);
    fl_raft_compacted(single.raft, 2);
    ask(&single, 1);
    assert_null(single_sent(&single, FL_MSG_FETCH_REPLY, 2, 0));
    assert_non_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 0));
    ask(&single, 2);
    assert_null(single_sent(&single, FL_MSG_SNAPSHOT, 2, 0));
    assert_int_equal(single_sent(&single, FL_MSG_FETCH_REPLY, 2, 0)->prev, 2);
    single_release(&single);
}

TEST(test_an_offer_tells_its_term_and_nothing_else)
{
    struct single single;
    start(&single, 4);
    const struct fl_message offer = {
        .type = FL_MSG_SNAPSHOT, .from = 2, .to = 1, .term = 7, .boot = 2, .last = 20};
    assert_int_equal(single_receive(&single, &offer), FL_OK);
    const struct fl_status status = single_look(&single);
    assert_int_equal(status.term, 7);
    assert_false(status.has_leader);
    assert_int_equal(status.last, 6);
    assert_int_equal(status.commit, 4);
    single_release(&single);
}

/* --------------------------------------------------------------------------------------------- installing */

/* What a refused snapshot leaves as it was. */
static void check_refused(struct single *single, const struct fl_snapshot *snapshot, int error)
{
    const struct fl_status before = single_look(single);
    bool replaced = true;
    single_clear(single);
    assert_int_equal(install(single, snapshot, &replaced), error);
    const struct fl_status after = single_look(single);
    assert_false(replaced);
    assert_int_equal(single->count, 0);
    assert_memory_equal(&before, &after, sizeof before);
}

/* The leader's acknowledgement was lost, and it has no entries left by which to find out. */
TEST(test_a_follower_says_that_it_has_what_its_leader_offers)
{
    struct single single;
    start(&single, 4);
    votes_hear(&single, 2, 5);
    single_clear(&single);
    struct fl_message offer = {.type = FL_MSG_SNAPSHOT, .from = 3, .to = 1, .term = 5, .boot = 2, .last = 4};
    assert_int_equal(single_receive(&single, &offer), FL_OK);
    assert_int_equal(single.count, 0); /* 3 does not lead, */
    offer.from = 2;
    offer.last = 5;
    assert_int_equal(single_receive(&single, &offer), FL_OK);
    assert_int_equal(single.count, 0); /* and this is to be installed. */
    offer.last = 4;
    assert_int_equal(single_receive(&single, &offer), FL_OK);
    assert_non_null(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0));
    assert_int_equal(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0)->last, 4);
    single_release(&single);
}

TEST(test_what_is_known_to_be_committed_is_not_installed)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    struct single single;
    start(&single, 4);
    const struct fl_snapshot same = take(runs, 2, 4), older = take(runs, 1, 2), newer = take(runs, 2, 5);
    check_refused(&single, &same, FL_ESTALE);
    check_refused(&single, &older, FL_ESTALE);
    assert_false(replaces(&single, &newer));
    single_release(&single);
}

TEST(test_what_is_no_snapshot_is_refused)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}}, late[] = {{2, 2}, {3, 4}},
                               high[] = {{2, 1}, {6, 4}};
    static const struct fl_member twice[] = {{1, FL_VOTER}, {1, FL_VOTER}};
    struct fl_run many[9];
    struct votes_setup setup;
    struct single single;
    set_up(&setup, 2);
    setup.config.runs_max = setup.config.outline_runs_max = 8;
    votes_start(&single, &setup);
    struct fl_snapshot snapshot = take(late, 2, 9);
    check_refused(&single, &snapshot, FL_EINVAL); /* It does not begin at 1. */
    snapshot = take(runs, 2, 9);
    snapshot.term = 2;
    check_refused(&single, &snapshot, FL_EINVAL); /* Its last entry is of another term. */
    snapshot = take(high, 2, 9);
    check_refused(&single, &snapshot, FL_EINVAL); /* The offer's term would have been known. */
    snapshot = take(runs, 2, 9);
    snapshot.run_count = 0;
    check_refused(&single, &snapshot, FL_EINVAL);
    snapshot = take(runs, 2, 9);
    snapshot.members.index = 10;
    check_refused(&single, &snapshot, FL_EINVAL);
    snapshot.members = (struct fl_members){.index = 1};
    check_refused(&single, &snapshot, FL_EINVAL);
    snapshot.members = (struct fl_members){.index = 1, .count = 2, .list = twice};
    check_refused(&single, &snapshot, FL_EINVAL);
    single_release(&single);
    setup.start.term = 20;
    votes_start(&single, &setup);
    for (uint32_t k = 0; k < 9; k++)
        many[k] = (struct fl_run){.term = k + 2, .first = k + 1};
    snapshot = take(many, 9, 9);
    check_refused(&single, &snapshot, FL_EINVAL); /* More terms than there is room for, and nobody to ask. */
    snapshot = take(many, 8, 8);
    check_refused(&single, &snapshot, FL_EMESSAGE);
    single_release(&single);
}

TEST(test_a_snapshot_that_contradicts_what_is_committed_is_refused)
{
    static const struct fl_run other[] = {{2, 1}, {4, 4}};
    struct single single;
    start(&single, 4); /* Entry 4 is of term 3. */
    const struct fl_snapshot snapshot = take(other, 2, 9);
    check_refused(&single, &snapshot, FL_EMESSAGE);
    single_release(&single);
    start(&single, 3);
    assert_true(replaces(&single, &snapshot));
    single_release(&single);
}

/* Logs that are equal at 6 are so before it, unless somebody makes one up. */
TEST(test_a_snapshot_that_is_equal_only_behind_what_is_committed_is_refused)
{
    static const struct fl_run other[] = {{1, 1}, {2, 3}, {3, 4}},
                               longer[] = {{1, 1}, {2, 3}, {3, 4}, {4, 7}};
    struct single single;
    start(&single, 4);
    const struct fl_snapshot held = take(other, 3, 6), snapshot = take(longer, 4, 9);
    check_refused(&single, &held, FL_EMESSAGE);
    check_refused(&single, &snapshot, FL_EMESSAGE);
    single_release(&single);
}

/* What this term's leader has sent, it has; and it has what was committed before. */
TEST(test_a_snapshot_that_contradicts_the_leader_is_refused)
{
    static const struct fl_run other[] = {{2, 1}, {4, 5}};
    struct single single;
    start(&single, 2);
    const struct fl_message append = single_append(2, 5, 6, 3, 2);
    const struct fl_snapshot snapshot = take(other, 2, 9);
    assert_int_equal(single_receive(&single, &append), FL_OK);
    check_refused(&single, &snapshot, FL_EMESSAGE);
    single_release(&single);
}

TEST(test_b32_a_log_that_holds_the_snapshots_last_entry_stays)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    struct single single;
    start(&single, 2);
    const struct fl_snapshot snapshot = take(runs, 2, 5);
    assert_false(replaces(&single, &snapshot));
    const struct fl_status status = single_look(&single);
    assert_int_equal(status.last, 6);
    assert_int_equal(status.commit, 5);
    assert_int_equal(status.durable, 6);
    assert_int_equal(status.compacted, 0); /* Its payloads are there as before. */
    assert_int_equal(status.truncated_entries, 0);
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0);
    assert_int_equal(single_last(&single, FL_WORK_COMMIT)->commit, 5);
    single_release(&single);
}

/* B31: what conflicts goes with all that follows it, whatever its length. */
TEST(test_b31_a_log_with_another_entry_there_is_replaced)
{
    static const struct fl_run runs[] = {{2, 1}, {4, 5}};
    struct single single;
    start(&single, 2);
    const struct fl_snapshot snapshot = take(runs, 2, 5);
    assert_true(replaces(&single, &snapshot));
    const struct fl_status status = single_look(&single);
    assert_int_equal(status.last, 5);
    assert_int_equal(status.last_term, 4);
    assert_int_equal(status.commit, 5);
    assert_int_equal(status.durable, 5);
    assert_int_equal(status.compacted, 5); /* The payloads of a log that is gone. */
    assert_int_equal(status.truncated_entries, 3);
    assert_int_equal(status.term, 5);
    assert_int_equal(fl_raft_term_at(single.raft, 4), 2);
    const struct fl_persist *persist = &single_last(&single, FL_WORK_PERSIST)->persist;
    assert_int_equal(persist->installed, 5);
    assert_int_equal(persist->truncate_from, 0);
    assert_int_equal(persist->first, 0);
    check_refused(&single, &snapshot, FL_ESTALE); /* Once is enough. */
    single_release(&single);
}

TEST(test_what_follows_a_new_log_is_written_with_it)
{
    static const struct fl_run runs[] = {{2, 1}, {4, 5}};
    static const struct fl_run next = {5, 10};
    struct single single;
    bool replaced;
    start(&single, 2);
    const struct fl_snapshot snapshot = take(runs, 2, 9);
    assert_int_equal(fl_raft_install(single.raft, single.now, &snapshot, &replaced), FL_OK);
    struct fl_message append = single_append(2, 5, 9, 4, 9);
    append.last = 10;
    append.runs = &next;
    append.run_count = 1;
    assert_int_equal(single_receive(&single, &append), FL_OK);
    const struct fl_persist *persist = &single_last(&single, FL_WORK_PERSIST)->persist;
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 1);
    assert_int_equal(persist->installed, 9);
    assert_int_equal(persist->first, 10);
    assert_int_equal(persist->last, 10);
    single_release(&single);
}

TEST(test_an_old_ticket_makes_durable_what_both_logs_share_and_the_new_one_all)
{
    static const struct fl_run runs[] = {{2, 1}, {4, 5}}, four = {3, 7};
    struct single single;
    start(&single, 2);
    single.persist_at_once = false;
    struct fl_message append = single_append(2, 5, 6, 3, 2);
    append.last = 10;
    append.runs = &four;
    append.run_count = 1;
    assert_int_equal(single_receive(&single, &append), FL_OK);
    fl_ticket old = single.ticket;
    const struct fl_snapshot snapshot = take(runs, 2, 12);
    assert_true(old > 0);
    struct fl_message later = single_append(3, 6, 0, 0, 0); /* Another leader; its snapshot. */
    assert_int_equal(single_receive(&single, &later), FL_OK);
    assert_true(replaces(&single, &snapshot));
    assert_int_equal(single_look(&single).durable, 3);
    assert_int_equal(fl_raft_persisted(single.raft, single.now, old), FL_OK);
    assert_int_equal(single_look(&single).durable, 3);
    single_clear(&single);
    single_persist(&single);
    assert_int_equal(single_look(&single).durable, 12);
    const struct fl_message *reply = single_sent(&single, FL_MSG_APPEND_REPLY, 3, 0);
    assert_non_null(reply);
    assert_int_equal(reply->last, 12); /* Acknowledged once the disk has it. */
    single_release(&single);
}

/* The terms of the log before, then those of the snapshot: both in steps of three. */
static fl_term term_of(void *context, fl_index index)
{
    const fl_term *added = context;
    return (index + 2) / 3 + *added;
}

TEST(test_a_snapshot_may_have_more_terms_than_there_is_room_for)
{
    struct fl_run before[20], after[40];
    struct votes_setup setup;
    struct single single;
    fl_term added = 0;
    bool replaced;
    for (uint32_t k = 0; k < 40; k++)
        after[k] = (struct fl_run){.term = k + 1 + (k >= 15 ? 50 : 0), .first = 3 * k + 1};
    memcpy(before, after, sizeof before);
    for (uint32_t k = 15; k < 20; k++)
        before[k].term = k + 1;
    votes_set_up(&setup, 3, 100);
    setup.config.runs_max = setup.config.outline_runs_max = 8;
    setup.config.term_at = term_of;
    setup.config.term_at_context = &added;
    setup.start.runs = before;
    setup.start.run_count = 20;
    setup.start.last = 60;
    setup.start.commit = 40;
    votes_start(&single, &setup);
    const struct fl_snapshot snapshot = take(after, 40, 120);
    assert_int_equal(fl_raft_install(single.raft, single.now, &snapshot, &replaced), FL_OK);
    added = 50; /* From now on it answers of the other log, as far as it is asked here. */
    assert_true(replaced);
    single_take(&single);
    assert_int_equal(single_look(&single).last_term, 90);
    assert_int_equal(single_look(&single).truncated_entries, 15); /* The logs part after 45. */
    assert_int_equal(fl_raft_term_at(single.raft, 120), 90);
    assert_int_equal(fl_raft_term_at(single.raft, 61), 71);
    single_win(&single, NULL); /* There is room for one term more. */
    single_release(&single);
}

TEST(test_a_damaged_log_is_whole_as_far_as_a_snapshot_covers_it)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    struct votes_setup setup;
    struct single single;
    set_up(&setup, 2);
    setup.start.damaged = 4;
    votes_start(&single, &setup);
    const struct fl_snapshot part = take(runs, 2, 5), whole = take(runs, 2, 6);
    assert_false(replaces(&single, &part));
    assert_int_equal(single_look(&single).durable, 5); /* Of entry 6 nothing is known. */
    assert_int_equal(single_look(&single).compacted, 5);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
    assert_false(replaces(&single, &whole));
    assert_int_equal(single_look(&single).durable, 6);
    single_campaign(&single);
    single_release(&single);
}

TEST(test_damage_behind_the_snapshot_stays_and_a_new_log_has_none)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}}, other[] = {{2, 1}, {4, 4}};
    struct votes_setup setup;
    struct single single;
    set_up(&setup, 2);
    setup.start.damaged = 6;
    votes_start(&single, &setup);
    const struct fl_snapshot same = take(runs, 2, 5), conflict = take(other, 2, 4);
    assert_false(replaces(&single, &same));
    assert_int_equal(single_look(&single).durable, 5);
    assert_int_equal(single_look(&single).compacted, 0);
    single_release(&single);
    votes_start(&single, &setup);
    assert_true(replaces(&single, &conflict));
    assert_int_equal(single_look(&single).durable, 4);
    single_campaign(&single);
    single_release(&single);
}

TEST(test_who_lost_the_end_of_its_log_stands_again_once_a_snapshot_has_as_much)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    struct votes_setup setup;
    struct single single;
    set_up(&setup, 2);
    setup.start.lost = 9;
    setup.start.lost_term = 3;
    votes_start(&single, &setup);
    const struct fl_snapshot less = take(runs, 2, 8), enough = take(runs, 2, 9);
    assert_true(replaces(&single, &less));
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
    assert_true(replaces(&single, &enough));
    single_campaign(&single);
    single_release(&single);
}

/* -------------------------------------------------------------------------------------- roles and members */

/* Voters told a candidate where their logs part from its own: from a log that is replaced, that is void. */
TEST(test_a_candidate_that_installs_is_a_follower_of_the_same_term_and_keeps_its_vote)
{
    static const struct fl_run runs[] = {{2, 1}, {4, 4}};
    struct single single;
    start(&single, 3);
    single_campaign(&single);
    votes_check_role(&single, FL_CANDIDATE, 6);
    const struct fl_snapshot snapshot = take(runs, 2, 9);
    assert_true(replaces(&single, &snapshot));
    votes_check_role(&single, FL_FOLLOWER, 6);
    assert_true(single_look(&single).has_vote);
    assert_int_equal(single_look(&single).vote, 1);
    votes_grant(&single, 2, 6);
    votes_check_role(&single, FL_FOLLOWER, 6);
    single_release(&single);
}

TEST(test_also_if_its_log_stays_and_also_before_it_stands)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    const struct fl_snapshot snapshot = take(runs, 2, 5);
    struct votes_setup setup;
    struct single single;
    start(&single, 3);
    single_campaign(&single);
    assert_false(replaces(&single, &snapshot));
    votes_check_role(&single, FL_FOLLOWER, 6);
    single_release(&single);
    set_up(&setup, 3);
    setup.config.pre_vote = true;
    votes_start(&single, &setup);
    single_campaign(&single);
    votes_check_role(&single, FL_PRECANDIDATE, 5);
    assert_false(replaces(&single, &snapshot));
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
}

TEST(test_a_leader_holds_every_snapshot_and_leads_on)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}}, other[] = {{2, 1}, {4, 4}};
    struct single single;
    start(&single, 2);
    single_win(&single, NULL);
    const struct fl_snapshot held = take(runs, 2, 5), lacked = take(runs, 2, 7), foreign = take(other, 2, 6);
    check_refused(&single, &lacked, FL_EMESSAGE);
    check_refused(&single, &foreign, FL_EMESSAGE);
    assert_false(replaces(&single, &held));
    votes_check_role(&single, FL_LEADER, 6);
    assert_int_equal(single_look(&single).commit, 5);
    assert_int_equal(single_look(&single).last, 7);
    assert_false(single_look(&single).leader_ready);
    single_release(&single);
}

TEST(test_a_leader_takes_no_members_from_a_snapshot_that_its_log_does_not_name)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    static const struct fl_member list[] = {{1, FL_LEARNER}, {2, FL_VOTER}, {3, FL_VOTER}};
    struct single single;
    start(&single, 2);
    single_win(&single, NULL);
    struct fl_snapshot snapshot = take(runs, 2, 5);
    snapshot.members = (struct fl_members){.index = 4, .count = 3, .list = list};
    check_refused(&single, &snapshot, FL_EMESSAGE);
    votes_check_role(&single, FL_LEADER, 6);
    assert_int_equal(single_look(&single).members.list[0].kind, FL_VOTER);
    single_release(&single);
}

TEST(test_the_members_of_a_new_log_are_the_snapshots)
{
    static const struct fl_run runs[] = {{2, 1}, {4, 4}};
    static const struct fl_member list[] = {{1, FL_LEARNER}, {2, FL_VOTER}, {4, FL_VOTER}};
    struct single single;
    start(&single, 2);
    struct fl_snapshot snapshot = take(runs, 2, 9);
    snapshot.members = (struct fl_members){.index = 7, .count = 3, .list = list};
    assert_true(replaces(&single, &snapshot));
    const struct fl_status status = single_look(&single);
    assert_int_equal(status.members.index, 7);
    assert_int_equal(status.members.count, 3);
    assert_int_equal(status.members.list[2].id, 4);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED); /* It has no vote there. */
    single_release(&single);
}

/* What the log says of them may be among what is damaged, and then the members are others than this replica
 * knows: it must not stand for election among the old ones. */
TEST(test_members_that_a_damaged_log_cannot_tell_are_the_snapshots)
{
    static const struct fl_run runs[] = {{2, 1}, {3, 4}};
    static const struct fl_member list[] = {{1, FL_LEARNER}, {4, FL_VOTER}, {5, FL_VOTER}};
    struct votes_setup setup;
    struct single single;
    set_up(&setup, 2);
    setup.start.damaged = 4;
    votes_start(&single, &setup);
    struct fl_snapshot snapshot = take(runs, 2, 6);
    snapshot.members = (struct fl_members){.index = 4, .count = 3, .list = list};
    assert_false(replaces(&single, &snapshot));
    const struct fl_status status = single_look(&single);
    assert_int_equal(status.members.index, 4);
    assert_int_equal(status.members.list[1].id, 4);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED); /* It has no vote there. */
    single_release(&single);
}
