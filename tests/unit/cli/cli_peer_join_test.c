/* cli_peer_join_test.c - a real server ignores a request to join without a login, as of an embedded node. */
#include <fairlead/member.h>

#include "support/place.h"
#include "support/test.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SERVER "n1=127.0.0.1:22325"

static bool is_ignored;

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state, (void)entry, (void)request;
}

static void on_line(void *io, int level, const char *line)
{
    (void)level;
    is_ignored |= strstr(line, "the members take no requests to join") != NULL;
    if (is_ignored || strstr(line, "was not added"))
        fl_io_uv_stop(io);
}

static void on_deadline(struct fl_io_op *op)
{
    fl_io_uv_stop(op->owner);
}

TEST(test_a_server_ignores_a_request_to_join_that_has_no_login)
{
    struct place place;
    char server_path[160], own_path[160];
    place_make(&place);
    snprintf(server_path, sizeof server_path, "%s/n1", place.path);
    snprintf(own_path, sizeof own_path, "%s/n2", place.path);
    const pid_t server = fork();
    if (server == 0) {
        execl(FL_BUILD_DIR "/fairlead", "fairlead", "serve", "--name", "n1", "--dir", server_path,
              "--members", SERVER, "--peer", "127.0.0.1:22325", "--listen", "127.0.0.1:22326", "--web", "off",
              "--election-timeout", "300ms", "--log-level", "error", NULL);
        _exit(1);
    }
    const struct fl_machine machine = {.apply = apply};
    const struct fl_member_options member = {.list = SERVER ",n2=127.0.0.1:22327"};
    struct fl_node_options options;
    struct fl_node *node;
    struct fl_io *io;
    assert_int_equal(fl_io_uv_create(&io), FL_OK);
    struct fl_io_op deadline = {.done = on_deadline, .owner = io};
    io->vtable->timer(io, &deadline, io->vtable->now(io) + 120000000);
    fl_node_options_init(&options);
    options.directory = own_path;
    options.name = "n2";
    options.log = on_line;
    options.log_context = io;
    const int result = fl_member_open(&node, io, &options, &member, &machine, NULL);
    kill(server, SIGKILL);
    waitpid(server, NULL, 0);
    place_remove(&place);
    assert_int_equal(result, FL_ESTOPPED);
    assert_true(is_ignored);
    io->vtable->cancel(io, &deadline);
    (void)io->vtable->wait(io, &deadline);
    fl_io_uv_destroy(io);
}
