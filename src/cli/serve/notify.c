/* notify.c - tells the service manager how `serve` does: systemd's protocol of Type=notify.
 *
 * Ready is what /readyz means by it: the node knows a leader and has caught up. Until then the status says
 * what it waits for, and then its role. A look five times a second is enough. Started by something else than
 * systemd, all of this does nothing. */
#include "cli/serve/notify.h"

#include "base/faults.h"

#include <fairlead/server.h>

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define LOOK_US 200000u

/* A message is one datagram, as sd_notify(3) specifies. The static program cannot link libsystemd. */
static void notify_manager(const char *state)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    const size_t length = path == NULL ? 0 : strlen(path);
    if (length < 2 || length >= sizeof address.sun_path || (path[0] != '/' && path[0] != '@'))
        return;
    memcpy(address.sun_path, path, length);
    if (path[0] == '@') /* A name that is no file begins with a zero byte. */
        address.sun_path[0] = '\0';
    const int channel = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (channel < 0)
        return;
    const socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    (void)sendto(channel, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&address, size);
    close(channel);
}

static const char *name_role(const struct fl_node_status *status)
{
    if (status->is_witness)
        return status->role == FL_LEADER ? "witness, leads" : "witness";
    return status->role == FL_LEADER ? "leader" : "follower";
}

void fl__notify_status(const struct fl_node_status *status, char *out, size_t size)
{
    const struct fl__fault_row *fault = fl__faults_why_unready(status->faults);
    if (status->damaged)
        snprintf(out, size, "out of service: %s", status->damage);
    else if (!status->founded)
        snprintf(out, size, "bootstrapping: waiting for all members");
    else if (!status->has_leader)
        snprintf(out, size, "no leader in term %" PRIu64, status->term);
    else if (fault != NULL && !(status->faults & FL__FAULT(CATCHING_UP)))
        snprintf(out, size, "not ready: %s", fault->cause);
    else if (!status->ready)
        snprintf(out, size, "catching up: applied %" PRIu64 " of %" PRIu64, status->applied, status->commit);
    else
        snprintf(out, size, "%s in term %" PRIu64, name_role(status), status->term);
}

void fl__notify_loading(void)
{
    notify_manager("STATUS=reading its log");
}

void fl__notify_waiting(const char *why)
{
    char message[600];
    snprintf(message, sizeof message, "STATUS=%.*s", (int)strcspn(why, "\n"), why);
    if (why[0] != '\0')
        notify_manager(message);
}

static void on_look(struct fl_io_op *op);

static void look_later(struct fl__notify *notify)
{
    const struct fl_io_vtable *vtable = notify->io->vtable;
    notify->timer = (struct fl_io_op){.done = on_look, .owner = notify};
    vtable->timer(notify->io, &notify->timer, vtable->now(notify->io) + LOOK_US);
}

static void look(struct fl__notify *notify)
{
    struct fl_node_status status;
    char text[sizeof notify->said], message[sizeof text + 32];
    fl_node_status(fl_server_node(notify->server), &status);
    if (notify->observe != NULL)
        notify->observe(notify->context, &status);
    fl__notify_status(&status, text, sizeof text);
    bool is_ready = status.ready;
    if (strcmp(text, notify->said) == 0 && is_ready <= notify->was_ready)
        return;
    snprintf(message, sizeof message, "%sSTATUS=%s", is_ready && !notify->was_ready ? "READY=1\n" : "", text);
    notify->was_ready = notify->was_ready || is_ready;
    memcpy(notify->said, text, sizeof text);
    notify_manager(message);
}

static void on_look(struct fl_io_op *op)
{
    struct fl__notify *notify = op->owner;
    if (notify->server == NULL) {
        notify->is_looking = false;
        fl_io_uv_stop(notify->io); /* Whoever closes the engine waits for this. */
        return;
    }
    look(notify);
    look_later(notify);
}

void fl__notify_start(struct fl__notify *notify, struct fl_io *io, struct fl_server *server)
{
    *notify = (struct fl__notify){.io = io, .server = server, .is_looking = true};
    look(notify);
    look_later(notify);
}

void fl__notify_stop(struct fl__notify *notify)
{
    notify->server = NULL;
    notify->io->vtable->cancel(notify->io, &notify->timer);
    if (!notify->starts_again)
        notify_manager("STOPPING=1\nSTATUS=stopping");
}
