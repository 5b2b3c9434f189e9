/* node_addresses_test.c - members get new addresses, also all at once. */
#include "host/net/address_hints.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define PORTS 7 /* So few that members often get each other's address. */

static void place(struct nodes *nodes, struct fl_node_member *list, uint32_t n, unsigned port)
{
    snprintf(list[n].name, sizeof list[n].name, "n%u", n);
    snprintf(list[n].address, sizeof list[n].address, "127.0.0.1:%u", port);
    nodes->hosts[n].listen = list[n].address;
}

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes->options.segment_size = 16 << 10;
    nodes_open_all(nodes);
    (void)nodes_propose(nodes, nodes_await_leader(nodes));
    nodes_must_settle(nodes, 10 * NODES_SECOND);
}

static void kill_all(struct nodes *nodes)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        if (nodes->hosts[n].node)
            nodes_kill(nodes, n);
}

static void assert_logged(const struct nodes *nodes, const struct fl_node_member *list)
{
    for (uint32_t n = 0; n < nodes->count; n++) {
        const struct fl_node_status status = nodes_status(nodes, n);
        assert_false(status.damaged);
        for (uint32_t k = 0; k < nodes->count; k++)
            assert_string_equal(status.peers[k].member.address, list[k].address);
    }
}

static void draw_places(struct nodes *nodes, struct fl_node_member *list)
{
    unsigned ports[PORTS];
    for (unsigned k = 0; k < PORTS; k++)
        ports[k] = 7000 + k;
    for (uint32_t n = 0; n < nodes->count; n++) {
        const uint64_t drawn = n + nodes_random(nodes, PORTS - n);
        place(nodes, list, n, ports[drawn]);
        ports[drawn] = ports[n];
    }
}

static void locate_all(struct nodes *nodes, const struct fl_node_member *list)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        for (uint32_t k = 0; k < nodes->count; k++)
            assert_int_equal(fl_node_locate(nodes->hosts[n].node, list[k].name, list[k].address),
                             k == n ? FL_ENOENT : FL_OK);
}

/* Some moves come before the log has all addresses of the move before. */
TEST(test_all_members_move_at_once_again_and_again)
{
    for (uint64_t seed = 1; seed <= seeds_count(30, 500); seed++) {
        struct nodes nodes;
        struct fl_node_member list[NODES_MAX] = {0};
        begin(&nodes, seed % 3 == 0 ? 5 : 3, seed);
        for (uint32_t move = 0; move < 4; move++) {
            kill_all(&nodes);
            draw_places(&nodes, list);
            nodes_open_all(&nodes);
            locate_all(&nodes, list);
            (void)nodes_propose(&nodes, nodes_await_leader(&nodes));
            nodes_run(&nodes, nodes_random(&nodes, NODES_SECOND));
        }
        nodes_run(&nodes, 10 * NODES_SECOND);
        assert_logged(&nodes, list);

        kill_all(&nodes); /* The list of the first day does not mislead them. */
        nodes_open_all(&nodes);
        (void)nodes_propose(&nodes, nodes_await_leader(&nodes));
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
        nodes_end(&nodes);
    }
}

static void count_advice(void *context, int level, const char *line)
{
    const struct nodes_host *host = context;
    unsigned *counts = host->nodes->certificates;
    counts[host - host->nodes->hosts] +=
        level == FL_LOG_WARN &&
        strstr(line, "fl_node_locate(): n0=127.0.0.1:7100,n1=HOST:PORT,n2=HOST:PORT") != NULL;
    counts[host - host->nodes->hosts] +=
        level == FL_LOG_WARN &&
                strstr(line, "fl_node_locate(): n0=127.0.0.1:7100,n1=127.0.0.1:7101,n2=127.0.0.1:7102") !=
                    NULL
            ? 10
            : 0;
}

TEST(test_a_node_that_finds_nobody_says_once_what_to_do)
{
    struct nodes nodes;
    struct fl_node_member list[NODES_MAX] = {0};
    unsigned counts[NODES_MAX] = {0};
    begin(&nodes, 3, 1);
    kill_all(&nodes);
    nodes.certificates = counts;
    nodes.options.log = count_advice;
    for (uint32_t n = 0; n < 3; n++)
        place(&nodes, list, n, 7100 + n);
    nodes_open_all(&nodes);
    assert_int_equal(fl_node_locate(nodes.hosts[1].node, "n2", "0.0.0.0:7102"), FL_EINVAL);
    assert_int_equal(fl_node_locate(nodes.hosts[1].node, "n2", list[2].address), FL_OK);
    nodes_run(&nodes, 2 * NODES_SECOND);
    nodes_link(&nodes, 1, 0, false);
    nodes_run(&nodes, 30 * NODES_SECOND);
    assert_int_equal(counts[0], 1);
    assert_int_equal(counts[1] + counts[2], 0);
    nodes_end(&nodes);
}

/* A node of another cluster has got the address that n1 had on the first day. */
TEST(test_a_stranger_at_an_outdated_address_does_not_count_as_a_refusal)
{
    struct nodes nodes;
    struct fl_node_member list[NODES_MAX] = {0};
    begin(&nodes, 2, 1);
    nodes_kill(&nodes, 1);
    place(&nodes, list, 1, 7101);
    nodes_open_all(&nodes);
    nodes_run(&nodes, 10 * NODES_SECOND);
    kill_all(&nodes);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    assert_int_equal(fl_node_locate(nodes.hosts[0].node, "n1", "127.0.0.1:7001"), FL_OK);
    nodes_wipe(&nodes, 1);
    nodes.hosts[1].listen = NULL;
    nodes.cluster_id[0] ^= 1;
    assert_int_equal(nodes_open(&nodes, 1), FL_OK);
    nodes_run(&nodes, 10 * NODES_SECOND);
    assert_true(nodes_status(&nodes, 1).damaged);
    assert_false(nodes_status(&nodes, 0).damaged);
    nodes_release(&nodes);
}

TEST(test_a_wrong_list_of_founders_and_wrong_hints_do_no_harm)
{
    struct nodes nodes;
    struct fl_node_member list[NODES_MAX] = {0};
    begin(&nodes, 3, 1);
    kill_all(&nodes);
    for (uint32_t n = 0; n < 3; n++) {
        place(&nodes, list, n, 7100 + n);
        nodes.hosts[n].listen = NULL;
        nodes.hosts[n].founders = list;
    }
    nodes_open_all(&nodes);
    locate_all(&nodes, list);
    (void)nodes_propose(&nodes, nodes_await_leader(&nodes));
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_end(&nodes);
}

TEST(test_new_addresses_in_the_list_of_founders_are_only_advice)
{
    struct nodes nodes;
    struct fl_node_member list[NODES_MAX] = {0};
    unsigned counts[NODES_MAX] = {0};
    begin(&nodes, 3, 1);
    kill_all(&nodes);
    nodes.certificates = counts;
    nodes.options.log = count_advice;
    for (uint32_t n = 0; n < 3; n++) {
        place(&nodes, list, n, 7100 + n);
        nodes.hosts[n].founders = list;
    }
    nodes_open_all(&nodes);
    nodes_run(&nodes, 30 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++) {
        assert_false(nodes_status(&nodes, n).has_leader);
        assert_int_equal(counts[n], 10);
    }
    nodes_end(&nodes);
}

/* Hosts 3 to 5 get the disks of a twin cluster. With the same seed, it has the same identities. */
static void start_copy(struct nodes *nodes, struct nodes *twin, const struct fl_node_member *list, uint32_t n)
{
    struct nodes_host *host = &nodes->hosts[nodes_add(nodes)];
    struct fl__disk *empty = host->disk;
    host->disk = twin->hosts[n].disk;
    twin->hosts[n].disk = empty;
    host->name = list[n].name;
    host->listen = list[n].address;
    assert_int_equal(nodes_open(nodes, 3 + n), FL_OK);
    assert_int_equal(nodes_status(nodes, 3 + n).id, nodes_status(nodes, n).id);
    for (uint32_t k = 0; k < 3; k++)
        assert_int_equal(fl_node_locate(host->node, list[k].name, list[k].address),
                         k == n ? FL_ENOENT : FL_OK);
}

static void assert_copies_stay_alone(struct nodes *nodes)
{
    for (uint32_t step = 0; step < 100; step++) {
        nodes_run(nodes, NODES_SECOND / 10);
        for (uint32_t n = 3; n < 6; n++)
            assert_int_equal(nodes_told(nodes, n, FL_NODE_CONNECTED), 0);
    }
}

/* A second leader would write entries that the originals later take for their own. */
TEST(test_copies_beside_their_originals_form_no_cluster)
{
    for (uint64_t seed = 1; seed <= seeds_count(10, 150); seed++) {
        struct nodes nodes, twin;
        struct fl_node_member list[NODES_MAX] = {0};
        begin(&nodes, 3, seed);
        begin(&twin, 3, seed);
        kill_all(&twin);
        for (uint32_t n = 0; n < 3; n++)
            place(&twin, list, n, 7100 + n);
        for (uint32_t n = 0; n < 3; n++) {
            start_copy(&nodes, &twin, list, n);
            nodes_run(&nodes, nodes_random(&nodes, 2) * nodes_random(&nodes, NODES_SECOND));
        }
        assert_copies_stay_alone(&nodes);
        for (uint32_t pair = 0; pair < 9; pair++) /* The copies remember the refusal. */
            nodes_link(&nodes, 3 + pair / 3, pair % 3, false);
        assert_copies_stay_alone(&nodes);
        nodes_release(&nodes);
        nodes_release(&twin);
    }
}

/* The copy of n0 reaches no original, and so dials its hints. */
TEST(test_refused_copies_accept_nobody_from_a_new_address)
{
    struct nodes nodes, twin;
    struct fl_node_member list[NODES_MAX] = {0};
    begin(&nodes, 3, 1);
    begin(&twin, 3, 1);
    kill_all(&twin);
    for (uint32_t n = 0; n < 3; n++)
        place(&twin, list, n, 7100 + n);
    for (uint32_t n = 0; n < 3; n++)
        nodes_link(&nodes, 3, n, false);
    for (uint32_t n = 0; n < 3; n++)
        start_copy(&nodes, &twin, list, n);
    assert_copies_stay_alone(&nodes);
    assert_copies_stay_alone(&nodes);
    nodes_release(&nodes);
    nodes_release(&twin);
}

/* ------------------------------------------------------------------------- listening on all addresses */

/* Two machines. Each has one address, and its node listens on 0.0.0.0. The vtable comes first. */
struct machine {
    struct fl_io_vtable vtable;
    const struct fl_io_vtable *below;
    char own[FL_ADDRESS_MAX], other[FL_ADDRESS_MAX];
};

static const struct machine *machine_of(const struct fl_io *io)
{
    return (const struct machine *)(const void *)io->vtable;
}

static int listen_anywhere(struct fl_io *io, struct fl_io_listener **out, const char *address,
                           bool privileged, void (*on_accept)(void *context, struct fl_io_stream *stream),
                           void *context)
{
    assert_string_equal(address, "0.0.0.0:7601");
    return machine_of(io)->below->listen(io, out, machine_of(io)->own, privileged, on_accept, context);
}

static void connect_from_machine(struct fl_io *io, struct fl_io_op *op, const char *address)
{
    const bool is_here = fl_address_is_loopback(address) || fl__address_is_any(address);
    machine_of(io)->below->connect(io, op, is_here ? machine_of(io)->own : address);
}

static void tell_local(struct fl_io *io, struct fl_io_listener *listener, char *out, size_t size)
{
    (void)io, (void)listener;
    snprintf(out, size, "0.0.0.0:7601");
}

static void tell_peer(struct fl_io *io, struct fl_io_stream *stream, char *out, size_t size)
{
    (void)stream;
    snprintf(out, size, "%s", machine_of(io)->other);
}

static void use_machine(struct nodes_host *host, bool begins)
{
    struct machine *machine = (struct machine *)host->nodes->certificates + (host - host->nodes->hosts);
    if (!begins) {
        host->io->vtable = machine->below;
        return;
    }
    machine->below = host->io->vtable;
    machine->vtable = *machine->below;
    machine->vtable.listen = listen_anywhere;
    machine->vtable.connect = connect_from_machine;
    machine->vtable.local_address = tell_local;
    machine->vtable.peer_address = tell_peer;
    host->io->vtable = &machine->vtable;
}

static void start_machines(struct nodes *nodes, struct fl_node_member *list, unsigned network)
{
    struct machine *machines = nodes->certificates;
    for (uint32_t n = 0; n < 2; n++) {
        snprintf(list[n].name, sizeof list[n].name, "n%u", n);
        snprintf(list[n].address, sizeof list[n].address, "10.0.%u.%u:7601", network, n + 1);
        memcpy(machines[n].own, list[n].address, FL_ADDRESS_MAX);
        memcpy(machines[1 - n].other, list[n].address, FL_ADDRESS_MAX);
        nodes->hosts[n].listen = "0.0.0.0:7601";
    }
    nodes_open_all(nodes);
}

/* The log first has an address of n0 that works only on its own machine, as after a restore. */
TEST(test_nodes_that_listen_on_all_addresses_are_known_by_real_ones)
{
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct nodes nodes;
        struct machine machines[2];
        struct fl_node_member list[2] = {0},
                              first[2] = {{.name = "n0"}, {.name = "n1", .address = "10.0.0.2:7601"}};
        snprintf(first[0].address, sizeof first[0].address, "%s:7601", seed % 2 ? "127.0.0.1" : "0.0.0.0");
        nodes_init(&nodes, 2, seed);
        nodes.options.insecure = true;
        nodes.options.client = "0.0.0.0:7600";
        nodes.secure = use_machine;
        nodes.certificates = machines;
        nodes.hosts[0].founders = nodes.hosts[1].founders = first;
        start_machines(&nodes, list, 0);
        nodes_run(&nodes, 10 * NODES_SECOND);
        assert_logged(&nodes, list);
        assert_string_equal(nodes_status(&nodes, 1).peers[0].member.client, "10.0.0.1:7600");

        kill_all(&nodes);
        start_machines(&nodes, list, 1);
        locate_all(&nodes, list);
        nodes_run(&nodes, 15 * NODES_SECOND);
        assert_logged(&nodes, list);
        assert_string_equal(nodes_status(&nodes, 0).peers[1].member.client, "10.0.1.2:7600");
        nodes_end(&nodes);
    }
}
