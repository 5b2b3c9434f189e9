/* leadership_test.c - refusals name the cause that holds, and end with its code. The node is n1 of three. */
#include "admin/state/errors.h"
#include "base/faults.h"
#include "server/state/availability.h"
#include "support/places_world.h"
#include "support/test.h"

TEST(test_each_reason_against_a_transfer_has_its_text_and_code)
{
    static const char *const expected[][2] = {
        [FL_INELIGIBLE_NO_MEMBER] = {"it is not a member", "[FL3022]"},
        [FL_INELIGIBLE_LEARNER] = {"it is a learner", "[FL3022]"},
        [FL_INELIGIBLE_LEAVING] = {"it is being removed", "[FL3022]"},
        [FL_INELIGIBLE_STARTING] = {"it takes no part", "[FL3025]"},
        [FL_INELIGIBLE_DOWN] = {"it is not connected", "[FL3024]"},
        [FL_INELIGIBLE_SILENT] = {"it does not answer", "[FL3024]"},
        [FL_INELIGIBLE_DRAINED] = {"it accepts no clients", "[FL3023]"},
        [FL_INELIGIBLE_DISK_FULL] = {"full disk", "[FL3024]"},
        [FL_INELIGIBLE_DISK_SLOW] = {"waits for its disk", "[FL3025]"},
        [FL_INELIGIBLE_DAMAGED] = {"it is damaged", "[FL3024]"},
        [FL_INELIGIBLE_LOST] = {"its disk has lost", "[FL3025]"},
        [FL_INELIGIBLE_BEHIND] = {"catching up", "[FL3025]"},
        [FL_INELIGIBLE_PROMISED] = {"lease", "[FL3025]"},
        [FL_INELIGIBLE_UNFIT] = {"has a full log", "[FL3025]"},
        [FL_INELIGIBLE_WITNESS] = {"it is a witness", "[FL3022]"},
    };
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_transfer = FL_EREFUSED;
    for (unsigned k = 1; k < sizeof expected / sizeof *expected; k++) {
        if (k == FL_INELIGIBLE_VERSION)
            continue; /* No node gives this reason. */
        world->node->eligibility[1] = (enum fl_eligibility)k;
        expect_part(client, "FAIRLEAD TRANSFER n2", expected[k][0]);
        expect_part(client, "FAIRLEAD TRANSFER n2", expected[k][1]);
    }
    world_destroy(world);
}

TEST(test_each_error_begins_with_the_word_that_its_explanation_names)
{
    for (const struct fl_explanation *page = fl_explain_after(0); page; page = fl_explain_after(page->code))
        assert_string_equal(fl__error_word((enum fl__code)page->code), page->word);
}

TEST(test_a_transfer_to_any_member_may_be_repeated_if_one_catches_up)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->refuse_transfer = FL_EREFUSED;
    world->node->eligibility[1] = FL_INELIGIBLE_BEHIND;
    world->node->eligibility[2] = FL_INELIGIBLE_DRAINED;
    expect_part(client, "FAIRLEAD TRANSFER", ": n2 is still catching up, n3 accepts no clients [FL3025]");
    world->node->eligibility[1] = FL_INELIGIBLE_DOWN;
    expect_part(client, "FAIRLEAD TRANSFER", "[FL3026]");
    world_destroy(world);
}

TEST(test_a_follower_names_its_leader_and_its_promise)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    let_lead(world, 2);
    world->node->refuse_transfer = FL_ENOTLEADER;
    expect(client, "FAIRLEAD TRANSFER n3", "-ERR n1 does not lead: send the command to n2 [FL3021]\r\n");
    world->node->refuse_campaign = FL_EREFUSED;
    world->node->eligibility[0] = FL_INELIGIBLE_PROMISED;
    expect_part(client, "FAIRLEAD CAMPAIGN", "-ERR n1 cannot start an election: it has promised not to");
    world_destroy(world);
}

TEST(test_only_the_full_disks_that_stop_a_write_are_named)
{
    static const struct {
        unsigned leader, full; /* Bit k of `full` stands for the k-th member. */
        const char *text;
    } cases[] = {
        {1, 1, "the disk of n1 is full"},
        {1, 6, "the disks of n2, n3 are full"},
        {1, 4, "the disk of n1 or of a follower has no space for a write of this size"},
        {2, 1, "the disk of n1 is full"},
        {2, 2, "the disk of n2 is full"},
        {2, 4, "the disk of n2 or of a follower has no space for a write of this size"},
    };
    struct world *world = create_world();
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        char text[FL__FULL_DISKS_SIZE];
        let_lead(world, cases[k].leader);
        for (unsigned member = 0; member < 3; member++)
            world->node->status.peers[member].is_full = (cases[k].full >> member) & 1;
        fl__overview_full_disks(&world->node->status, text);
        assert_string_equal(text, cases[k].text);
    }
    world_destroy(world);
}

TEST(test_the_view_names_the_full_disk_of_a_ready_node)
{
    struct world *world = create_world();
    struct fl_io_stream *client = client_connect(world);
    world->node->status.faults = FL__FAULT(DISK_FULL);
    client_send(client, "FAIRLEAD VIEW\r\n");
    assert_non_null(strstr(client_take(client), "\"fault\":\"its disk is full\""));
    world_destroy(world);
}
