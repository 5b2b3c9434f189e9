/* tls_peers_test.c - members that encrypt: they find each other by their certificates, and whoever shows a
 * wrong one stays outside. Both sides say why. */
#include "host/net/transport.h"
#include "host/node/host.h"
#include "support/certificates.h"
#include "support/nodes.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the third of three members shows. */
enum third {
    THIRD_GOOD,
    THIRD_OTHER_AUTHORITY,
    THIRD_EXPIRED,
    THIRD_OTHER_CLUSTER,
    THIRD_CLIENT,
    THIRD_OTHER_NAME,
    THIRD_FORGED, /* By somebody who calls himself as the authority, and has another key. */
    THIRD_CLEAR,
};

static const uint8_t other_cluster[16] = {9};

struct scene {
    struct certificates certificates, others;
    enum third third;
    bool is_optional;
    char said[NODES_MAX][2048]; /* Lines of each engine. */
};

static void on_refused(void *context, const char *line)
{
    char *said = context;
    size_t size = strlen(said);
    snprintf(said + size, 2048 - size, "%s\n", line);
}

static void make_certificate(struct scene *scene, uint32_t n, struct certificate *out)
{
    enum third third = n == 2 ? scene->third : THIRD_GOOD;
    bool is_by_others = third == THIRD_OTHER_AUTHORITY || third == THIRD_FORGED;
    const char *const names[] = {"n0", "n1", third == THIRD_OTHER_NAME ? "n1-again" : "n2"};
    certificates_add(is_by_others ? &scene->others : &scene->certificates, out, names[n],
                     third != THIRD_CLIENT,
                     third == THIRD_OTHER_CLUSTER ? other_cluster : certificates_cluster,
                     third == THIRD_EXPIRED ? -1 : 10);
    out->files.ca = scene->certificates.authority_file; /* It trusts the others in any case. */
}

static void secure(struct nodes_host *host, bool begins)
{
    struct scene *scene = host->nodes->certificates;
    uint32_t n = (uint32_t)(host - host->nodes->hosts);
    struct certificate certificate;
    const struct fl_tls_options options = {
        .is_optional = scene->is_optional, .on_refused = on_refused, .context = scene->said[n]};
    if (n == 2 && scene->third == THIRD_CLEAR)
        return;
    if (begins) {
        make_certificate(scene, n, &certificate);
        assert_int_equal(fl_tls_create(&host->network, host->io, certificates_load(&certificate), &options),
                         FL_OK);
    } else {
        fl_tls_destroy(host->network);
        host->network = NULL;
    }
}

static void begin(struct scene *scene, struct nodes *nodes, enum third third)
{
    *scene = (struct scene){.third = third};
    certificates_begin(&scene->certificates, certificates_cluster);
    certificates_begin(&scene->others, third == THIRD_FORGED ? certificates_cluster : other_cluster);
    nodes_init(nodes, 3, 1);
    memcpy(nodes->cluster_id, certificates_cluster, 16);
    nodes->secure = secure;
    nodes->certificates = scene;
}

static void end(struct scene *scene, struct nodes *nodes)
{
    nodes_check(nodes);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(nodes, n);
    nodes_release(nodes);
    certificates_end(&scene->certificates);
    certificates_end(&scene->others);
}

TEST(test_members_with_good_certificates_form_a_cluster)
{
    struct scene scene;
    struct nodes nodes;
    begin(&scene, &nodes, THIRD_GOOD);
    nodes_open_all(&nodes);
    uint32_t leader = nodes_await_leader(&nodes);
    nodes.command_size = 3000000; /* Travels in parts, and in many records. */
    for (uint32_t n = 0; n < 3; n++)
        nodes_propose(&nodes, n);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_close(&nodes, leader);
    (void)nodes_await_leader(&nodes);
    for (uint32_t n = 0; n < 3; n++)
        assert_string_equal(scene.said[n], "");
    end(&scene, &nodes);
}

/* All lines of a host about refusals: its engine's, and its node's. */
static void collect(const struct scene *scene, const struct nodes *nodes, uint32_t n, char out[8192])
{
    const struct nodes_host *host = &nodes->hosts[n];
    size_t size = (size_t)snprintf(out, 8192, "%s", scene->said[n]);
    for (uint32_t k = 0; k < host->event_count && size < 8000; k++)
        if (host->events[k].event.kind == FL_NODE_REFUSED)
            size += (size_t)snprintf(out + size, 8192 - size, "%s\n", host->events[k].text);
}

static void expect(const char *lines, const char *text)
{
    if (!strstr(lines, text))
        fail_msg("nobody said \"%s\" here:\n%s", text, lines);
}

/* Two found no cluster without the third; it must never get in. */
static void expect_refusal(enum third third, const char *here, const char *there)
{
    struct scene scene;
    struct nodes nodes;
    char lines[8192];
    begin(&scene, &nodes, third);
    nodes_open_all(&nodes);
    nodes_run(&nodes, 5 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++) {
        const struct fl_node_status status = nodes_status(&nodes, n);
        for (uint32_t k = 0; k < status.peer_count; k++)
            if (!status.peers[k].self && (n == 2 || strcmp(status.peers[k].member.name, "n2") == 0))
                assert_false(status.peers[k].up);
    }
    collect(&scene, &nodes, 0, lines);
    expect(lines, here);
    collect(&scene, &nodes, 2, lines);
    expect(lines, there);
    end(&scene, &nodes);
}

TEST(test_another_authoritys_certificate_is_refused)
{
    expect_refusal(THIRD_OTHER_AUTHORITY, "another certificate authority has signed its certificate",
                   "it reports that another certificate authority has signed the certificate of this side");
}

TEST(test_an_expired_certificate_is_refused)
{
    expect_refusal(THIRD_EXPIRED, "its certificate has expired",
                   "it reports that the certificate of this side has expired");
}

TEST(test_a_certificate_for_another_cluster_is_refused)
{
    expect_refusal(THIRD_OTHER_CLUSTER, "its certificate is for another cluster",
                   "the certificate of this node is for another cluster");
}

TEST(test_a_clients_certificate_opens_no_peer_port)
{
    expect_refusal(THIRD_CLIENT, "certificate is not", "certificate of this ");
}

TEST(test_another_members_certificate_is_refused)
{
    expect_refusal(THIRD_OTHER_NAME, "its certificate is for a member with another name",
                   "the certificate of this node is for a member with another name");
}

/* It listens where the third member is expected, and takes greetings as one. */
TEST(test_only_the_member_that_was_dialled_gets_a_pass)
{
    static const enum third thirds[] = {THIRD_GOOD, THIRD_OTHER_NAME};
    for (int k = 0; k < 2; k++) {
        struct scene scene;
        struct nodes nodes;
        uint32_t passes = 0;
        begin(&scene, &nodes, thirds[k]);
        for (uint32_t n = 0; n < 3; n++) {
            assert_int_equal(nodes_open(&nodes, n), FL_OK);
            nodes.hosts[n].node->options.pass = 7 + n;
        }
        nodes_run(&nodes, 5 * NODES_SECOND);
        const struct fl__transport *transport = &nodes.hosts[2].node->transport;
        for (uint32_t slot = 0; slot < transport->slot_count; slot++)
            passes += transport->slots[slot].pass != 0;
        assert_int_equal(passes, thirds[k] == THIRD_GOOD ? 2 : 0);
        end(&scene, &nodes);
    }
}

TEST(test_a_forged_certificate_with_the_right_name_is_refused)
{
    expect_refusal(THIRD_FORGED, "another certificate authority has signed its certificate",
                   "it reports that another certificate authority has signed the certificate of this side");
}

TEST(test_a_peer_that_speaks_in_clear_is_refused)
{
    struct scene scene;
    struct nodes nodes;
    begin(&scene, &nodes, THIRD_CLEAR);
    nodes_open_all(&nodes);
    nodes_run(&nodes, 5 * NODES_SECOND);
    const struct fl_node_status status = nodes_status(&nodes, 2);
    for (uint32_t k = 0; k < status.peer_count; k++)
        assert_true(status.peers[k].self || !status.peers[k].up);
    expect(scene.said[0], "it does not speak TLS");
    end(&scene, &nodes);
}

/* The way from clear to encrypted: node by node, first optional, then required. */
TEST(test_a_cluster_becomes_encrypted_while_it_runs)
{
    struct scene scene;
    struct nodes nodes;
    begin(&scene, &nodes, THIRD_CLEAR);
    scene.is_optional = true;
    nodes_open_all(&nodes); /* Two optional ones and one in clear. */
    (void)nodes_await_leader(&nodes);
    nodes_propose(&nodes, 2);
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    nodes_close(&nodes, 2);
    scene.third = THIRD_GOOD;
    assert_int_equal(nodes_open(&nodes, 2), FL_OK);
    for (uint32_t n = 0; n < 3; n++) {
        (void)nodes_await_leader(&nodes);
        nodes_close(&nodes, n);
        scene.is_optional = false;
        assert_int_equal(nodes_open(&nodes, n), FL_OK);
        scene.is_optional = true;
        (void)nodes_await_leader(&nodes);
        nodes_propose(&nodes, n);
        nodes_must_settle(&nodes, 10 * NODES_SECOND);
    }
    end(&scene, &nodes);
}

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context, (void)remains;
    return true;
}

/* The third is recovered, and then shows this certificate to a member that returns. */
static enum fl_succession hear_of_successor(enum third third)
{
    struct scene scene;
    struct nodes nodes;
    struct fl_error_report report;
    begin(&scene, &nodes, THIRD_GOOD);
    nodes_open_all(&nodes);
    nodes_propose(&nodes, nodes_await_leader(&nodes));
    nodes_must_settle(&nodes, 10 * NODES_SECOND);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    struct fl_io *io = fl__memory_create(nodes.world, nodes.hosts[2].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, nodes.cluster_id, &report), FL_OK);
    fl__memory_destroy(io);
    scene.third = third;
    nodes.founders = 0;
    assert_int_equal(nodes_open(&nodes, 2), FL_OK);
    memcpy(nodes.cluster_id, certificates_cluster, 16);
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    nodes_run(&nodes, 5 * NODES_SECOND);
    const enum fl_succession succession = nodes_status(&nodes, 0).succession;
    end(&scene, &nodes);
    return succession;
}

TEST(test_only_the_members_own_certificate_announces_a_successor)
{
    assert_int_equal(hear_of_successor(THIRD_GOOD), FL_SUCCESSION_STOPPED);
    for (enum third third = THIRD_OTHER_AUTHORITY; third <= THIRD_CLEAR; third++)
        assert_int_equal(hear_of_successor(third), FL_SUCCESSION_NONE);
}
