/* confirm.c - no command is allowed or refused by users or a level that the node has not confirmed.
 *
 * A node that starts, joins, lags or is cut off has old users. So each login is provisional at first, also
 * the implicit one of a connection without AUTH. It is confirmed when its credentials still fit after a read
 * barrier (a barrier, read.c) that began after they were shown. That takes one barrier for each login, shared
 * by all that wait. Afterwards commands about keys need none: a write is checked in the log, and a read at
 * its own barrier. Refusals, AUTH and administrative commands each wait for a barrier of their own. A call
 * that the cluster has not confirmed changes nothing on its node, and sees nothing newer than that node's
 * log.
 *
 * What happens while no barrier passes depends on what the command can reach: see enum scope, and
 * docs/design/server.md#logins. */
#include "server/session/confirm.h"

#include "base/faults.h"
#include "keyspace/acl/acl.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/read_form.h"
#include "server/admin/drain.h"
#include "server/commands/acl.h"
#include "server/connection/client.h"
#include "server/connection/client_certificate.h"
#include "server/connection/file_login.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/connection/output.h"
#include "server/monitor/publisher.h"
#include "server/replica/read.h"
#include "server/state/loading.h"
#include "server/state/server.h"

#include <string.h>

#define BRIEF_US 200000u   /* Public commands wait for a barrier no longer than this, */
#define START_US 500000u   /* and for a first leader no longer than this after the node was opened. */
#define PROBE_US 500000u   /* With a web port, barriers follow each other at least so closely: for /readyz. */
#define RECENT_US 1000000u /* So long a barrier that has passed counts for the web port. */
#define FILE_US 500000u    /* Within this time, a changed password file of any node is in the log. */

/* A transaction has the last of the scopes of its commands. */
enum scope {
    SCOPE_PUBLIC, /* The connection, discovery, status: the web port shows as much without a password. */
    SCOPE_STALE,  /* Keys, read from this node alone: `reads stale`. */
    SCOPE_RESCUE, /* Looks at this node's log, snapshots, settings and clients, or needs the leader. */
    SCOPE_NODE,   /* Changes this node, or shows what comes later. It never runs without its barrier. */
    SCOPE_KEYS,   /* Keys and messages through the cluster, which needs a quorum anyway. */
};

enum refusal { REFUSAL_NONE, REFUSAL_PASSWORD, REFUSAL_ANONYMOUS, REFUSAL_RIGHTS, REFUSAL_LEVEL };

struct call {
    const struct fl__command *command;
    const struct fl__bytes *args;
    uint32_t arg_count;
};

/* -------------------------------------------------------------------------------------- what a call needs */

static bool is_administrative(const struct fl__command *command)
{
    if (command->class != FL__CLASS_LOCAL)
        return false;
    return command->flags & FL__ADMIN ? !(command->marks & FL__PUBLIC) : (command->marks & FL__PRIVATE) != 0;
}

static bool is_login(const struct fl__command *command)
{
    return command->marks & (FL__AUTH_BY_ARGS | FL__AUTH_BY_OPTION);
}

static enum scope scope_of_local(const struct fl__command *command)
{
    if (!is_administrative(command))
        return SCOPE_PUBLIC;
    return command->marks & FL__FOR_RESCUE ? SCOPE_RESCUE : SCOPE_NODE;
}

static enum scope scope_of_read(const struct fl__client *client)
{
    return client->server->options.reads == FL_READS_STALE ? SCOPE_STALE : SCOPE_KEYS;
}

static enum scope scope_of_exec(const struct fl__client *client)
{
    const struct fl__multi *multi = client->multi;
    if (fl__transaction_has_write(client) || multi->subscribes)
        return SCOPE_KEYS;
    const bool reads = multi->transaction.count > multi->transaction.holes || client->watched.count > 0;
    enum scope scope = reads ? scope_of_read(client) : SCOPE_PUBLIC;
    for (const struct fl__hole *hole = multi->holes; hole != NULL; hole = hole->next) {
        const enum scope of_hole = is_login(hole->command) ? SCOPE_RESCUE : scope_of_local(hole->command);
        scope = of_hole > scope ? of_hole : scope;
    }
    return scope;
}

static enum scope scope_of(const struct fl__client *client, const struct call *call)
{
    const struct fl__command *command = call->command;
    if (client->multi != NULL) /* Other commands are only queued. */
        return command->marks & FL__RUNS_QUEUE ? scope_of_exec(client) : SCOPE_PUBLIC;
    if (fl__command_only_reads(command, call->args, call->arg_count) && !fl__once_is_set(&client->once))
        return scope_of_read(client);
    if (command->class == FL__CLASS_WRITE || command->class == FL__CLASS_SUBSCRIBE ||
        fl__once_is_set(&client->once) || (command->marks & FL__WRAPS_CALL))
        return SCOPE_KEYS;
    if (command->class == FL__CLASS_READ || (command->marks & FL__NOTES_KEYS))
        return scope_of_read(client);
    return scope_of_local(command);
}

/* The name and the password in AUTH or HELLO. False: the call has none. */
static bool find_credentials(const struct call *call, struct fl__bytes *name, struct fl__bytes *password)
{
    const struct fl__bytes *args = call->args;
    bool is_found = (call->command->marks & FL__AUTH_BY_ARGS) && call->arg_count <= 3;
    if (is_found) {
        *name = call->arg_count == 3 ? args[1] : fl__bytes_of(FL__ACL_DEFAULT);
        *password = args[call->arg_count - 1];
    }
    for (uint32_t k = 2; (call->command->marks & FL__AUTH_BY_OPTION) && k + 2 < call->arg_count; k += 2) {
        if (!fl__bytes_is(args[k], "auth"))
            continue;
        *name = args[++k];
        *password = args[k + 1];
        is_found = true;
    }
    return is_found;
}

/* Why the call is refused, if the node's present users and level are current. */
static enum refusal find_refusal(struct fl__client *client, const struct call *call)
{
    struct fl_server *server = client->server;
    struct fl__bytes name, password;
    if (is_login(call->command) && find_credentials(call, &name, &password)) {
        const bool is_needless = (call->command->marks & FL__AUTH_BY_ARGS) && call->arg_count == 2 &&
                                 !fl__login_has_password(server);
        return is_needless || !fl__login_fits(server, name, password) ? REFUSAL_PASSWORD : REFUSAL_NONE;
    }
    if (!client->authenticated)
        return client->login.proof.has_password ? REFUSAL_PASSWORD : REFUSAL_ANONYMOUS;
    if (!fl__login_allows(client, call->command, call->args, call->arg_count))
        return REFUSAL_RIGHTS;
    const uint32_t level = fl__call_level(call->command, call->args, call->arg_count);
    return fl__server_has_level(server, level) ? REFUSAL_NONE : REFUSAL_LEVEL;
}

/* QUIT and RESET need no user, and a member's pass is this node's own: the log has no say in them. */
static bool is_independent(const struct fl__client *client, const struct call *call)
{
    struct fl__bytes name, password;
    if (is_login(call->command) && find_credentials(call, &name, &password))
        return fl__login_is_member(client->server, name);
    if ((call->command->flags & FL__NO_AUTH) && !is_login(call->command))
        return true;
    return client->login.own != NULL && client->login.is_confirmed && scope_of(client, call) != SCOPE_NODE;
}

/* ----------------------------------------------------------------------------------------------- barriers */

static bool has_passed(const struct fl_server *server, uint64_t barrier)
{
    return barrier != 0 && server->reads->barrier.passed >= barrier;
}

static void enlist(struct fl__client *client)
{
    fl__link_append(&client->server->confirmations->clients, &client->login.waiting);
}

void fl__confirm_login(struct fl__client *client)
{
    struct fl_server *server = client->server;
    struct fl__login *login = &client->login;
    login->barrier = 0;
    const bool is_member = login->own != NULL && login->own == server->logins->member;
    login->is_confirmed = client->authenticated && (is_member || has_passed(server, login->call.barrier));
    if (!client->authenticated || login->is_confirmed)
        return;
    login->barrier = server->reads->barrier.wanted = server->reads->barrier.begun + 1;
    enlist(client);
    fl__server_kick(server);
}

/* Whether the client's password is in most files, and the log is about to agree on it. */
static bool awaits_agreement(struct fl__client *client)
{
    const struct fl__proof *proof = &client->login.proof;
    return !client->authenticated && proof->has_password && !proof->is_revoked &&
           fl__bytes_equal(client->login.sender.name, fl__bytes_of(FL__ACL_DEFAULT)) &&
           fl__file_login_is_awaited(client->server, proof->hash);
}

/* Checks a provisional login against the present users. It is final if a barrier has passed since. */
static void check_login(struct fl__client *client)
{
    struct fl_server *server = client->server;
    struct fl__login *login = &client->login;
    const bool is_current = has_passed(server, login->barrier) || has_passed(server, login->call.barrier);
    fl__login_check_proof(client);
    if (is_current && !client->authenticated && !awaits_agreement(client) &&
        (login->proof.has_password || login->proof.is_certificate_user))
        login->proof.is_revoked = true;
    login->is_confirmed = is_current && client->authenticated;
    if (is_current)
        login->barrier = 0;
    else if (client->authenticated && login->barrier == 0)
        fl__confirm_login(client);
}

void fl__confirm_kick(struct fl_server *server)
{
    struct fl__confirmations *all = server->confirmations;
    if (all->passed == server->reads->barrier.passed || fl__users_are_changing(server))
        return;
    all->passed = server->reads->barrier.passed;
    fl__log_users_release(server);
    for (struct fl__link *link = all->clients.next, *next; link != &all->clients; link = next) {
        struct fl__client *client = fl__container(link, struct fl__client, login.waiting);
        next = link->next;
        if (!client->is_closed && has_passed(server, client->login.barrier))
            check_login(client);
        if (client->stalled && !client->is_closed)
            fl__client_resume_soon(client);
        if (client->login.barrier == 0)
            fl__link_remove(link);
    }
}

bool fl__confirm_holds_calls(const struct fl_server *server)
{
    const struct fl__link *clients = &server->confirmations->clients;
    for (struct fl__link *link = clients->next; link != clients; link = link->next) {
        const struct fl__client *client = fl__container(link, struct fl__client, login.waiting);
        if (client->stalled && !client->is_closed && !client->closing)
            return true;
    }
    return false;
}

/* A leader with a lease that has applied all committed entries knows what a probe would prove. The probe
 * would be a lease read, after which writes through followers take two round trips
 * (docs/design/core.md#lease-reads). */
static bool may_skip_probe(const struct fl_server *server, const struct fl_node_status *status)
{
    return status->lease_left_us > 0 && status->applied >= status->commit &&
           server->task.held == FL__HELD_NOTHING && server->reads->barrier.passed > 0 &&
           server->availability.reads_wait_since == 0 && fl__server_obstacle(server) == FL_OK;
}

void fl__confirm_round(struct fl_server *server)
{
    struct fl__confirmations *all = server->confirmations;
    struct fl_node_status status;
    for (struct fl__link *link = all->clients.next; link != &all->clients; link = link->next) {
        struct fl__client *client = fl__container(link, struct fl__client, login.waiting);
        if (client->stalled && !client->is_closed)
            fl__client_resume_soon(client);
    }
    const bool probes = server->publisher->publish != NULL &&
                        server->now - server->reads->barrier.passed_at >= PROBE_US && !server->stopping;
    if (server->node == NULL || server->reads->barrier.is_open ||
        (server->availability.reads_wait_since == 0 && !probes))
        return;
    fl_node_status(server->node, &status);
    if (may_skip_probe(server, &status))
        server->reads->barrier.passed_at = server->now;
    else if (status.has_leader || fl__confirm_holds_calls(server))
        (void)fl__barrier_ask(server);
}

/* --------------------------------------------------------------------------------------- without a quorum */

static bool is_overdue(const struct fl_server *server)
{
    return server->availability.reads_wait_since != 0 &&
           server->now - server->availability.reads_wait_since >= BRIEF_US;
}

bool fl__confirm_is_recent(const struct fl_server *server)
{
    return server->reads->barrier.passed > 0 && !is_overdue(server) &&
           server->now - server->reads->barrier.passed_at < RECENT_US && fl__server_obstacle(server) == FL_OK;
}

static bool reaches_leader(const struct fl_node_status *status)
{
    for (uint32_t k = 0; status->has_leader && k < status->peer_count; k++)
        if (status->peers[k].member.id == status->leader)
            return status->peers[k].up;
    return status->has_leader;
}

/* Long work delays barriers, also where there is a quorum. */
static bool waits_for_work(const struct fl_server *server)
{
    return server->task.worked_at != 0 && server->now - server->task.worked_at < BRIEF_US;
}

/* Whether no barrier is to be expected, so that the node's own log is the best that anybody can know here. A
 * follower that reaches its leader is never on its own, however far behind it is. */
static bool is_on_its_own(const struct fl_server *server, const struct fl_node_status *status)
{
    uint32_t voters, up;
    if (fl__server_obstacle(server) != FL_OK)
        return true;
    if (status->role == FL_LEADER)
        return is_overdue(server) && !waits_for_work(server);
    if (reaches_leader(status))
        return false;
    fl__overview_voters(status, &voters, &up);
    return up <= voters / 2 || (!status->has_leader && server->now - server->availability.leaderless_since >=
                                                           fl__server_request_timeout(server));
}

/* A client that sent several commands at once waits out the time limit once, not once for each. */
static bool is_late(const struct fl__client *client)
{
    const struct fl_server *server = client->server;
    const fl_time_us since =
        client->login.call.since > server->task.worked_at ? client->login.call.since : server->task.worked_at;
    return server->now - since >= fl__server_request_timeout(server) ||
           client->active < client->login.timed_out_at;
}

static enum fl__confirmation wait_or_fail(const struct fl__client *client)
{
    return is_late(client) ? FL__CONFIRM_FAILED : FL__CONFIRM_WAIT;
}

/* Whether a barrier may pass so soon that a public command should wait for it. */
static bool is_worth_a_moment(const struct fl_server *server, const struct fl_node_status *status)
{
    if (server->node == NULL || fl__server_obstacle(server) != FL_OK)
        return false;
    if (!server->loading->has_loaded && server->now - server->loading->opened_at < START_US)
        return true;
    return status->has_leader && !is_overdue(server);
}

/* Judges the call by server->logins->log_users from here to fl__confirm_call_end(). */
static enum refusal judge_by(struct fl__client *client, const struct call *call,
                             const struct fl__users *users, enum scope scope)
{
    client->server->logins->log_users = users;
    client->server->logins->admits_own_file = scope == SCOPE_PUBLIC;
    if (!client->login.is_confirmed)
        fl__login_check_proof(client);
    return find_refusal(client, call);
}

/* The barrier has not passed, and the call is not about the keys of the cluster. */
static enum fl__confirmation decide_alone(struct fl__client *client, const struct call *call,
                                          enum scope scope)
{
    struct fl_server *server = client->server;
    struct fl_node_status status = {0};
    if (server->node != NULL)
        fl_node_status(server->node, &status);
    if (scope == SCOPE_STALE && status.succession == FL_SUCCESSION_STOPPED)
        return FL__CONFIRM_FAILED;
    if (is_worth_a_moment(server, &status))
        return FL__CONFIRM_WAIT;
    const bool is_alone = server->node != NULL && is_on_its_own(server, &status);
    const struct fl__users *users = is_alone ? fl__log_users_get(server, &status) : NULL;
    const enum refusal refusal = judge_by(client, call, users, scope);
    const fl_time_us waited_us = server->now - client->login.call.since;
    const bool is_new = fl__loading_is_new(server) && fl__server_obstacle(server) == FL_OK;
    const bool is_final = users != NULL && !is_new;
    if (is_alone && server->confirmations->log.is_reading && waited_us < BRIEF_US)
        return FL__CONFIRM_WAIT;
    if (scope == SCOPE_NODE && refusal == REFUSAL_NONE && status.role == FL_LEADER &&
        fl__server_obstacle(server) == FL_OK)
        return wait_or_fail(client); /* Its majority may be only far away, or busy. */
    if (refusal == REFUSAL_NONE && (scope == SCOPE_PUBLIC || (is_final && scope != SCOPE_NODE))) {
        client->login.is_admitted_alone = true;
        client->login.admitted_changes = server->users->changes;
        return FL__CONFIRM_PROCEED;
    }
    if (is_final || (server->loading->is_loading && refusal != REFUSAL_NONE))
        return FL__CONFIRM_FAILED;
    /* `fairlead status` without a password turns to the web port, and has little time for that. */
    if (refusal == REFUSAL_ANONYMOUS && scope == SCOPE_PUBLIC && waited_us >= START_US)
        return FL__CONFIRM_FAILED;
    return wait_or_fail(client);
}

/* -------------------------------------------------------------------------------------------------- calls */

/* A connection is accepted before its TLS handshake, as the default user if that needs no password. */
static void look_at_certificate(struct fl__client *client)
{
    struct fl_io_user named;
    client->login.has_called = true;
    if (!fl__certificate_names_user(client, &named))
        return;
    fl__login_check_proof(client);
    fl__confirm_login(client);
}

/* A client may have read a new password from a file before any node has. So its refusal is put off. A client
 * that sent several passwords at once waits once. */
static bool waits_for_files(struct fl__client *client, const struct call *call)
{
    const struct fl_server *server = client->server;
    struct fl__bytes name, password;
    return is_login(call->command) && server->now - client->login.call.since < FILE_US &&
           server->now - client->active < FILE_US && find_credentials(call, &name, &password) &&
           fl__file_login_may_lag(server, name, password) && !fl__login_fits(server, name, password);
}

/* Whether the call's password, or that of the client's login, is refused only until the log has agreed on
 * it. */
static bool is_before_agreement(struct fl__client *client, const struct call *call)
{
    struct fl__bytes name, password;
    char hash[FL__SHA256_TEXT_SIZE];
    if (!is_login(call->command) || !find_credentials(call, &name, &password))
        return awaits_agreement(client);
    fl__sha256_text(password, hash);
    return fl__bytes_equal(name, fl__bytes_of(FL__ACL_DEFAULT)) &&
           !fl__login_fits(client->server, name, password) && fl__file_login_is_awaited(client->server, hash);
}

enum fl__confirmation fl__confirm_call(struct fl__client *client, const struct fl__command *command,
                                       const struct fl__bytes *args, uint32_t arg_count)
{
    const struct call *call = &(struct call){command, args, arg_count};
    struct fl__bytes name, password;
    struct fl_server *server = client->server;
    struct fl__login *login = &client->login;
    if (client->depth == 0) /* Otherwise an earlier call, such as EXEC, may not have run yet. */
        login->is_admitted_alone = false;
    if (!login->has_called)
        look_at_certificate(client);
    if (is_independent(client, call))
        return FL__CONFIRM_PROCEED;
    if (!login->is_confirmed)
        check_login(client);
    const enum scope scope = scope_of(client, call);
    const bool administers = scope == SCOPE_RESCUE || scope == SCOPE_NODE;
    const bool needs_own_barrier = administers || find_refusal(client, call) != REFUSAL_NONE ||
                                   (is_login(call->command) && find_credentials(call, &name, &password));
    if (login->is_confirmed && !needs_own_barrier)
        return FL__CONFIRM_PROCEED;
    if (has_passed(server, login->call.barrier)) {
        if (!is_before_agreement(client, call))
            return FL__CONFIRM_PROCEED;
        enlist(client);
        return wait_or_fail(client);
    }
    if (client->depth > 0)
        return FL__CONFIRM_WAIT;
    if (!fl__loading_allows(server, call->command) || !fl__drain_allows(client, call->command))
        return FL__CONFIRM_FAILED;
    if (login->call.since == 0)
        login->call.since = server->now;
    if (login->call.barrier == 0 && waits_for_files(client, call)) {
        enlist(client);
        return FL__CONFIRM_WAIT;
    }
    if (login->call.barrier == 0 && needs_own_barrier)
        login->call.barrier = fl__barrier_ask(server);
    else if (!server->reads->barrier.is_open) /* The last one failed, or is yet to begin. */
        (void)fl__barrier_ask(server);
    enlist(client);
    if (scope != SCOPE_KEYS)
        return decide_alone(client, call, scope);
    return fl__server_obstacle(server) != FL_OK ? FL__CONFIRM_FAILED : wait_or_fail(client);
}

void fl__confirm_call_end(struct fl__client *client, bool is_started)
{
    client->server->logins->log_users = NULL;
    client->server->logins->admits_own_file = false;
    if (!is_started || client->login.call.since == 0)
        return;
    client->login.call.barrier = 0;
    client->login.call.since = 0;
    if (client->login.barrier == 0)
        fl__link_remove(&client->login.waiting);
}

/* Why the node is not ready, unless that only repeats the refusal; otherwise "". */
static const char *find_cause(const struct fl_server *server)
{
    struct fl_node_status status = {0};
    if (server->node != NULL)
        fl_node_status(server->node, &status);
    const struct fl__fault_row *fault =
        fl__faults_why_unready(status.faults & ~(FL__FAULT(NO_LEADER) | FL__FAULT(CATCHING_UP)));
    return fault != NULL ? fault->cause : "";
}

/* The same errors as for a command that reached the node, but for a follower that is only behind. */
static void complain_of_keys(struct fl__client *client, const struct fl__command *command, const char *cause)
{
    struct fl_server *server = client->server;
    struct fl_node_status status = {0};
    uint32_t voters, up;
    const int obstacle = fl__server_obstacle(server);
    const bool is_write = command->class == FL__CLASS_WRITE || fl__transaction_has_write(client) ||
                          fl__once_is_set(&client->once);
    if (obstacle == FL_OK)
        fl_node_status(server->node, &status);
    fl__overview_voters(&status, &voters, &up);
    if (status.role != FL_LEADER && reaches_leader(&status) && up > voters / 2 &&
        status.read_delay != FL_READ_UNCONFIRMED)
        fl__error(&client->out, FL__CODE_UNCONFIRMED,
                  "%s has not caught up with its leader%s%s; %s, ask another node", server->settings.name,
                  cause[0] != '\0' ? ": " : "", cause, is_write ? "not written" : "not read");
    else
        fl__error_outcome(&client->out, server, obstacle != FL_OK ? obstacle : FL_EUNAVAILABLE, is_write);
}

static bool is_stopped_by_successor(const struct fl_server *server)
{
    struct fl_node_status status = {0};
    if (server->node != NULL)
        fl_node_status(server->node, &status);
    return status.succession == FL_SUCCESSION_STOPPED;
}

static bool has_password_of_file(const struct fl__client *client)
{
    const struct fl__proof *proof = &client->login.proof;
    return proof->has_password && fl__sha256_text_equal(proof->hash, client->server->settings.local.password);
}

void fl__confirm_complain(struct fl__client *client, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count)
{
    static const char *const verdicts[] = {
        [REFUSAL_NONE] = "",
        [REFUSAL_PASSWORD] = " (its own data says WRONGPASS)",
        [REFUSAL_ANONYMOUS] = " (its own data says NOAUTH)",
        [REFUSAL_RIGHTS] = " (its own data says NOPERM)",
        [REFUSAL_LEVEL] = "",
    };
    struct fl_server *server = client->server;
    const struct call call = {command, args, arg_count};
    const enum refusal refusal = find_refusal(client, &call);
    struct fl__bytes name, password;
    if (is_late(client))
        client->login.timed_out_at = server->now;
    const enum scope scope = scope_of(client, &call);
    const char *cause = find_cause(server);
    if (scope == SCOPE_KEYS || (scope == SCOPE_STALE && is_stopped_by_successor(server))) {
        complain_of_keys(client, command, cause);
        return;
    }
    if (scope == SCOPE_NODE && refusal == REFUSAL_NONE && server->logins->log_users != NULL)
        fl__error(
            &client->out, FL__CODE_UNCONFIRMED,
            "%s cannot confirm '%s' with a majority%s%s; not done. To change this node without a quorum, "
            "restart it with the option; to stop it, send SIGTERM",
            server->settings.name, command->name, cause[0] != '\0' ? ": " : "", cause);
    else if (!server->loading->has_loaded && server->logins->log_users == NULL &&
             refusal != REFUSAL_ANONYMOUS)
        fl__error(&client->out, FL__CODE_LOADING, "%s has not read yet which %s; safe to retry",
                  server->settings.name,
                  refusal == REFUSAL_LEVEL ? "level the cluster has" : "users there are");
    else
        fl__error(
            &client->out, FL__CODE_UNCONFIRMED,
            "%s cannot confirm with a majority which %s%s%s%s; not done, ask another node%s",
            server->settings.name, refusal == REFUSAL_LEVEL ? "level the cluster has" : "users there are",
            verdicts[refusal], cause[0] != '\0' ? ": " : "", cause,
            refusal == REFUSAL_PASSWORD && has_password_of_file(client)
                ? ". If this node has missed a change of the password, use the former one, or a certificate"
                : "");
    if (is_login(command) && find_credentials(&call, &name, &password))
        fl__denials_add_login(client, name, command->name);
    /* Commands behind a failed AUTH, SELECT or MULTI must not run as another user, in another database or
     * one by one. */
    fl__client_finish(client);
}
