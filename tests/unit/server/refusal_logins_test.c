/* refusal_logins_test.c - each check of a login refuses something here: passwords, certificates in place of
 * passwords, and requests to the web port. */
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/database.h"
#include "support/browser.h"
#include "support/certificates.h"
#include "support/server_world.h"
#include "support/test.h"
#include "web/web.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <microhttpd.h>
#include <stdatomic.h>
#include <unistd.h>

#define OK "+OK\r\n"
#define PONG "+PONG\r\n"
#define WRONG "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
#define ANONYMOUS "-NOAUTH Authentication required.\r\n"
#define MEMBER "AUTH \"a member\" "

static struct world *begin(const char *password)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.node.pass = 0x1f;
    struct world *world = world_create_with(&options);
    world_wait(world, 200000);
    return world;
}

static struct fl_io_stream *connect_admin(struct world *world)
{
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "AUTH secret", OK);
    return admin;
}

/* ---------------------------------------------------------------------------------------------- passwords */

static void expect_no_login(struct world *world, const char *line)
{
    struct fl_io_stream *client = client_connect(world);
    client_queue_text(client, line);
    client_send(client, "\r\n");
    world_wait(world, 2000000); /* The answer to a wrong password may be delayed. */
    expect_text(client, WRONG);
    expect(client, "GET a", ANONYMOUS);
}

TEST(test_only_the_exact_password_of_the_password_file_is_taken)
{
    struct world *world = begin("secret");
    expect_no_login(world, "AUTH secre");
    expect_no_login(world, "AUTH secretsecret");
    expect_no_login(world, "AUTH \"\"");
    expect_no_login(world, "AUTH Secret");
    expect_no_login(world, "AUTH secreT");
    expect_no_login(world, "AUTH nobody secret");
    expect_no_login(world, "HELLO 2 AUTH default wrong");
    expect_part(client_connect(world), "HELLO 3", "-NOAUTH");
    (void)connect_admin(world);
    world_destroy(world);
}

TEST(test_a_user_needs_its_own_current_password_and_must_be_on)
{
    /* SHA-256 of "pw", with its last digit changed. */
    static const char near[] =
        "ACL SETUSER near on #30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c5";
    struct world *world = begin("secret");
    struct fl_io_stream *admin = connect_admin(world);
    expect(admin, "ACL SETUSER ann on >old >pw <old +@all", OK);
    expect(admin, "ACL SETUSER disabled off >pw", OK);
    expect(admin, "ACL SETUSER cleared on >pw resetpass", OK);
    expect(admin, "ACL SETUSER closed on nopass >pw", OK);
    expect_part(admin, near, OK);
    expect_no_login(world, "AUTH ann secret");
    expect_no_login(world, "AUTH ann old");
    expect_no_login(world, "AUTH disabled pw");
    expect_no_login(world, "AUTH cleared pw");
    expect_no_login(world, "AUTH closed other");
    expect_no_login(world, "AUTH near pw");
    expect_part(client_connect(world), "AUTH ann pw", OK);
    expect(admin, "ACL SETUSER default >new <secret", OK);
    expect_no_login(world, "AUTH secret");
    world_destroy(world);
}

TEST(test_a_password_in_an_old_entry_replaces_that_of_the_file)
{
    /* SHA-256 of "pw". */
    const struct fl__bytes args[] = {
        fl__bytes_of("ACL"), fl__bytes_of("SETUSER"), fl__bytes_of("default"),
        fl__bytes_of("#30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4")};
    char data[256];
    struct world *world = begin("secret");
    fl__payload_command_write(data, args, 4);
    world->node->old_level = FL__FILE_RULES_LEVEL - 1;
    node_apply_data(world->node, data, fl__payload_command_size(args, 4), NULL);
    world->node->old_level = 0;
    expect_part(client_connect(world), "AUTH pw", OK);
    expect_no_login(world, "AUTH secret");
    world_destroy(world);
}

TEST(test_a_connection_is_the_default_user_only_while_that_user_is_open)
{
    struct world *world = begin(NULL);
    struct fl_io_stream *admin = client_connect(world);
    expect(admin, "ACL SETUSER ann on >pw +@all\r\nAUTH ann pw", OK OK);
    expect(admin, "ACL SETUSER default >pw", OK);
    expect_part(client_connect(world), "PING", ANONYMOUS);
    expect(admin, "ACL SETUSER default nopass off", OK);
    expect_part(client_connect(world), "PING", ANONYMOUS);
    expect(admin, "RESET\r\nPING", "+RESET\r\n" ANONYMOUS);
    world_destroy(world);
}

TEST(test_a_client_without_a_login_cannot_send_large_requests)
{
    struct world *world = begin("secret");
    expect_part(client_connect(world), "*11", "unauthenticated multibulk length");
    expect_part(client_connect(world), "*1\r\n$100000", "unauthenticated bulk length");
    world_destroy(world);
}

TEST(test_the_members_password_gives_no_access_to_data)
{
    struct world *world = begin("secret");
    struct fl_io_stream *member = client_connect(world);
    expect_no_login(world, MEMBER "000000000000001e");
    expect(member, MEMBER "000000000000001f", OK);
    expect_part(member, "DBSIZE", "-NOPERM");
    expect_part(member, "FAIRLEAD MEMBER REMOVE n2", "-NOPERM");
    world_destroy(world);

    world = world_create(); /* Its node has no such password: it is not 0. */
    world_wait(world, 200000);
    member = client_connect(world);
    client_send(member, MEMBER "0000000000000000\r\n");
    world_wait(world, 2000000);
    expect_text(member, WRONG);
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------- certificates */

/* The certificate that the server sees on each connection. */
static struct fl_io_identity shown;

static bool identify(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_identity *out)
{
    (void)io;
    (void)stream;
    *out = shown;
    return true;
}

/* `offset`: 0 for a certificate of the server's cluster. */
static struct fl_io_stream *connect_with(struct world *world, bool is_member, const char *name,
                                         uint8_t offset)
{
    static struct fl_io_vtable vtable;
    vtable = world_vtable;
    vtable.identify = identify;
    world->io.vtable = &vtable;
    shown = (struct fl_io_identity){.is_member = is_member};
    snprintf(shown.name, sizeof shown.name, "%s", name);
    memcpy(shown.cluster_id, world->node->status.cluster_id, sizeof shown.cluster_id);
    shown.cluster_id[15] ^= offset;
    return client_connect(world);
}

TEST(test_only_a_certificate_of_this_cluster_replaces_the_password)
{
    struct world *world = begin("secret");
    expect_part(connect_with(world, false, "app", 0), "PING", PONG);
    expect_part(connect_with(world, false, "app", 1), "PING", ANONYMOUS);
    expect_part(connect_with(world, true, "n2", 1), "PING", ANONYMOUS);
    expect_part(connect_with(world, false, "", 0), "PING", ANONYMOUS);
    world_destroy(world);
}

TEST(test_no_certificate_gives_data_while_the_default_user_is_off)
{
    struct world *world = begin("secret");
    struct fl_io_stream *admin = connect_admin(world);
    expect(admin, "ACL SETUSER ann on >pw +@all\r\nACL SETUSER default off", OK OK);
    expect_part(connect_with(world, false, "app", 0), "FAIRLEAD STATUS", ANONYMOUS);
    struct fl_io_stream *member = connect_with(world, true, "n2", 0);
    expect_part(member, "FAIRLEAD STATUS", "n1");
    expect_part(member, "DBSIZE", "-NOPERM");
    expect_part(member, "ACL SETUSER default on", "-NOPERM");
    world_destroy(world);
}

/* ------------------------------------------------------------------------------------------- the web port */

#define OWN "X-Fairlead: 1\r\n"
#define ANN "Authorization: Basic YW5uOnB3\r\n" /* "ann:pw" */

/* The web port of a node whose client port refuses connections, so that no login can be confirmed. */
struct site {
    struct world *world;
    struct fl_web *web;
    int closed_port;
};

static struct site open_site(const char *password, struct fl_web_options options)
{
    struct site site = {.world = begin(password), .closed_port = socket(AF_INET, SOCK_STREAM, 0)};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    struct fl_error_report report;
    assert_int_equal(bind(site.closed_port, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(site.closed_port, (struct sockaddr *)&address, &size), 0);
    snprintf(site.world->server->settings.client, sizeof site.world->server->settings.client, "127.0.0.1:%u",
             (unsigned)ntohs(address.sin_port));
    options.address = "127.0.0.1:0";
    assert_int_equal(fl_web_start(&site.web, site.world->server, &options, &report), FL_OK);
    world_wait(site.world, 200000);
    return site;
}

static void close_site(const struct site *site)
{
    fl_web_stop(site->web);
    world_destroy(site->world);
    close(site->closed_port);
}

static long status_of(const struct site *site, const char *method, const char *path, const char *headers)
{
    const char *body = strcmp(method, "POST") == 0 ? "{}" : NULL;
    char *response = browser_ask(fl_web_port(site->web), method, path, headers, body);
    const long status = strtol(response + strlen("HTTP/1.1 "), NULL, 10);
    free(response);
    return status;
}

/* The body of these requests names no key, so one that is admitted gets the status 400. */
TEST(test_only_the_nodes_own_page_may_post)
{
    static const char *const foreign[] = {
        "",
        OWN "Sec-Fetch-Site: same-site\r\n",
        "Host: localhost:1\r\n" OWN "Origin: http://localhost:2\r\n",
        "Host: localhost:1\r\n" OWN "Origin: http://localhost:10\r\n",
        "Host: localhost:1\r\n" OWN "Origin: file://localhost:1\r\n",
    };
    const struct site site = open_site(NULL, (struct fl_web_options){.admin = FL_WEB_ADMIN_LOOPBACK});
    assert_int_equal(status_of(&site, "POST", "/admin/write",
                               "Host: localhost:1\r\n" OWN "Origin: http://localhost:1\r\n"),
                     400);
    for (size_t k = 0; k < sizeof foreign / sizeof *foreign; k++)
        assert_int_equal(status_of(&site, "POST", "/admin/write", foreign[k]), 403);
    assert_int_equal(status_of(&site, "POST", "/admin/write", OWN "Authorization: Basic ?\r\n"), 401);
    assert_int_equal(status_of(&site, "POST", "/admin/other", OWN), 404);
    close_site(&site);
}

TEST(test_other_sites_cannot_read_or_write_through_a_browser)
{
    const struct site site = open_site(NULL, (struct fl_web_options){.admin = FL_WEB_ADMIN_OFF});
    assert_int_equal(status_of(&site, "GET", "/", "Host: localhost\r\n"), 200);
    assert_int_equal(status_of(&site, "GET", "/", "Host: localhost.example\r\n"), 403);
    assert_int_equal(status_of(&site, "GET", "/", "Host: [::1].example\r\n"), 403);
    assert_int_equal(status_of(&site, "HEAD", "/live", "Sec-Fetch-Site: same-origin\r\n"), 200);
    assert_int_equal(status_of(&site, "HEAD", "/live", "Sec-Fetch-Site: same-site\r\n"), 403);
    assert_int_equal(status_of(&site, "POST", "/admin/write", OWN), 403);
    close_site(&site);
}

TEST(test_the_cluster_is_shown_only_after_a_confirmed_login)
{
    const struct site site = open_site("secret", (struct fl_web_options){.admin = FL_WEB_ADMIN_OFF});
    assert_int_equal(status_of(&site, "GET", "/", ""), 401);
    assert_int_equal(status_of(&site, "HEAD", "/live", ""), 401);
    assert_int_equal(status_of(&site, "GET", "/", ANN), 503);
    assert_int_equal(status_of(&site, "GET", "/", "Authorization: Other YW5uOnB3\r\n"), 401);
    assert_int_equal(status_of(&site, "GET", "/", "Authorization: Basic YW5uAHg6cHc=\r\n"), 401); /* NUL */
    close_site(&site);
}

TEST(test_the_cluster_is_not_shown_to_a_default_user_without_the_right)
{
    const struct site site = open_site(NULL, (struct fl_web_options){.admin = FL_WEB_ADMIN_OFF});
    assert_int_equal(status_of(&site, "GET", "/", ""), 200);
    expect_part(client_connect(site.world), "ACL SETUSER default -fairlead|view", OK);
    world_wait(site.world, 200000);
    assert_int_equal(status_of(&site, "GET", "/", ""), 401);
    close_site(&site);
}

TEST(test_a_page_that_may_write_is_not_opened_to_other_machines)
{
    const struct fl_web_options options = {.address = "0.0.0.0:0", .admin = FL_WEB_ADMIN_LOOPBACK};
    struct world *world = begin("secret");
    struct fl_error_report report;
    struct fl_web *web;
    assert_int_equal(fl_web_start(&web, world->server, &options, &report), FL_EINVAL);
    world_destroy(world);
}

/* In this program the web port can be told that its visitors come from another machine. */
static atomic_bool is_remote;

enum MHD_Result MHD_add_connection(struct MHD_Daemon *daemon, MHD_socket file, const struct sockaddr *address,
                                   socklen_t size)
{
    const struct sockaddr_in remote = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr("192.0.2.1")};
    enum MHD_Result (*add)(struct MHD_Daemon *, MHD_socket, const struct sockaddr *, socklen_t);
    void *symbol = dlsym(RTLD_NEXT, "MHD_add_connection");
    memcpy(&add, &symbol, sizeof add);
    return is_remote ? add(daemon, file, (const struct sockaddr *)&remote, sizeof remote)
                     : add(daemon, file, address, size);
}

TEST(test_another_machine_is_sent_to_https_before_it_is_asked_for_a_password)
{
    struct certificates certificates;
    struct certificate member;
    certificates_begin(&certificates, certificates_cluster);
    certificates_add(&certificates, &member, "n1", true, certificates_cluster, 1);
    struct fl_tls_keys *keys = certificates_load(&member);
    const struct site site = open_site(
        "secret",
        (struct fl_web_options){.admin = FL_WEB_ADMIN_LOOPBACK, .https_keys = keys, .takes_clear = true});
    assert_int_equal(status_of(&site, "GET", "/", ""), 401);
    is_remote = true;
    assert_int_equal(status_of(&site, "GET", "/", ""), 308);
    assert_int_equal(status_of(&site, "POST", "/admin/write", OWN), 308);
    assert_int_equal(status_of(&site, "GET", "/livez", ""), 200);
    is_remote = false;
    close_site(&site);
    fl_tls_keys_release(keys);
    certificates_end(&certificates);
}
