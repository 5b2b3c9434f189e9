/* freshness.c - ends the caches of a node's clients when that node may be missing changes.
 *
 * A node that is cut off applies no entries, so it sends no invalidations, and its clients would keep old
 * values for ever. So a node with trackers passes a read barrier (read.h) at least once a second. A barrier
 * proves that all writes acknowledged before it was asked for have been applied, and so invalidated. When the
 * newest proof is too old, the node empties all caches and closes their connections. */
#include "server/replica/read.h"
#include "server/state/server.h"
#include "server/tracking/tracker.h"
#include "server/tracking/tracking.h"

#define INTERVAL_US 1000000u /* Between two barriers, unless the election time-out is shorter. */
#define ELECTIONS 2          /* A barrier may take so many election time-outs. */

static void confirm(struct fl_server *server, struct fl__freshness *freshness)
{
    const struct fl__barrier *barrier = &server->reads->barrier;
    const fl_time_us election_us = server->options.node.election_timeout_us;
    if (freshness->barrier != 0 && barrier->done < freshness->barrier)
        return;
    if (freshness->barrier != 0 && barrier->passed >= freshness->barrier &&
        freshness->asked_at > freshness->confirmed_as_of)
        freshness->confirmed_as_of = freshness->asked_at;
    freshness->barrier = 0;
    if (server->now - freshness->confirmed_as_of < (election_us < INTERVAL_US ? election_us : INTERVAL_US))
        return;
    freshness->asked_at = server->now;
    freshness->barrier = fl__barrier_ask(server);
}

void fl__tracking_check_freshness(struct fl_server *server)
{
    struct fl__freshness *freshness = &server->tracking->freshness;
    if (server->tracking->trackers.count == 0)
        return;
    confirm(server, freshness);
    const fl_time_us age_us = server->now - freshness->confirmed_as_of;
    if (age_us <= INTERVAL_US + ELECTIONS * server->options.node.election_timeout_us)
        return;
    freshness->confirmed_as_of = server->now; /* An empty cache is current. */
    /* Long work delays barriers on all nodes alike, so the clients would gain nothing elsewhere. */
    const struct fl__task *task = &server->task;
    if (task->held != FL__HELD_NOTHING ||
        (task->worked_at != 0 && server->now - task->worked_at < INTERVAL_US)) {
        fl__trackers_invalidate_all(server);
        return;
    }
    fl__server_log(
        server, FL_LOG_WARN,
        "disconnects the clients that cache keys: no leader has confirmed for %.1f s that this node "
        "is up to date",
        (double)age_us / 1e6);
    fl__tracking_end_caches(server);
}
