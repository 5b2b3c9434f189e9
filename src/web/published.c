/* published.c - what the server's thread shows to the web port's: a copy of the latest overview, and what it
 * takes to ask the members.
 *
 * Published ten times a second and at each notice, under a mutex that nobody holds for longer than a copy
 * takes. So a slow scrape, or a hundred of them, cannot delay a command. */
#include "keyspace/acl/acl.h"
#include "server/connection/login.h"
#include "server/monitor/publisher.h"
#include "server/monitor/stats.h"
#include "server/session/confirm.h"
#include "server/state/command_table.h"
#include "web.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct fl__published {
    struct fl_server *server;
    pthread_mutex_t mutex;
    struct fl__publication *latest; /* Under the mutex. */
};

double fl__web_now_s(void)
{
    return (double)fl__now() / 1e6;
}

static size_t published_size(void)
{
    return sizeof(struct fl__publication) + fl__commands.count * sizeof(uint64_t);
}

/* On the server's thread, like the next one. */
static void note_rights(const struct fl_server *server, struct fl__publication *latest)
{
    latest->all_may_look = fl__login_all_may_look(server);
    latest->is_confirmed = fl__confirm_is_recent(server);
    latest->rights = 2 * server->users->changes + latest->all_may_look;
}

static void on_publish(void *context, const struct fl__overview *overview)
{
    struct fl__published *published = context;
    const struct fl_server *server = published->server;
    struct fl__publication *latest = published->latest;
    pthread_mutex_lock(&published->mutex);
    latest->overview = *overview;
    note_rights(server, latest);
    memcpy(latest->client, server->settings.client, sizeof latest->client);
    latest->moved_s = fl__web_now_s();
    memcpy(latest->calls, server->stats->calls, fl__commands.count * sizeof *latest->calls);
    pthread_mutex_unlock(&published->mutex);
}

struct fl__published *fl__published_create(struct fl_server *server)
{
    struct fl__published *published = calloc(1, sizeof *published);
    struct fl__publication *latest = calloc(1, published_size());
    if (published == NULL || latest == NULL) {
        free(published);
        free(latest);
        return NULL;
    }
    published->server = server;
    published->latest = latest;
    latest->pass = server->options.node.pass;
    memcpy(latest->client, server->settings.client, sizeof latest->client);
    memcpy(latest->overview.common.peer, server->settings.peer, sizeof latest->overview.common.peer);
    note_rights(server, latest);
    pthread_mutex_init(&published->mutex, NULL);
    fl__server_watch(server, on_publish, published);
    return published;
}

void fl__published_destroy(struct fl__published *published)
{
    if (published == NULL)
        return;
    fl__server_watch(published->server, NULL, NULL);
    pthread_mutex_destroy(&published->mutex);
    free(published->latest);
    free(published);
}

struct fl__publication *fl__published_take(struct fl__published *published)
{
    struct fl__publication *copy = malloc(published_size());
    if (copy == NULL)
        return NULL;
    pthread_mutex_lock(&published->mutex);
    memcpy(copy, published->latest, published_size());
    pthread_mutex_unlock(&published->mutex);
    return copy;
}
