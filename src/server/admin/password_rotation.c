/* password_rotation.c - proposes and ends the passwords of the members' files: see password_rotation.h. */
#include "server/admin/password_rotation.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/file_passwords.h"
#include "server/admin/own_setuser.h"
#include "server/connection/file_login.h"
#include "server/connection/login.h"
#include "server/state/server.h"

#include <stdlib.h>
#include <string.h>

#define WRITING_US 60000000u /* So long a file may take to get the rest of its password. */
#define RETRY_US 100000u     /* After a failed proposal; it doubles up to the next. */
#define RETRY_MAX_US 10000000u
#define GAP_MAX_US 1000000u /* After a longer gap between two rounds, the node has not watched the members. */
#define OVERLAPS_MAX 16     /* Further leaving passwords wait until the first ones have ended. */

struct overlap {
    char hash[FL__SHA256_TEXT_SIZE];
    fl_time_us unused_us; /* For so long this node was ready, and saw no data node with the password. */
};

struct fl__password_rotation {
    struct overlap overlaps[OVERLAPS_MAX]; /* Of the leaving passwords, in the order of the user's list. */
    uint32_t overlap_count;
    int64_t changes_seen; /* The user's `password_changes` in the last round. */
    fl_time_us looked_at; /* The time of the last round; 0: the node was not ready in it. */

    size_t password_size;  /* Of the password in this node's file. */
    fl_time_us changed_at; /* When that file last changed; 0: never. */
    /* Before that change, the node had read a half-written file, whose password has this hash. */
    bool has_fragment;
    char fragment[FL__SHA256_TEXT_SIZE];

    bool is_proposed;
    fl_time_us retry_at, retry_us;
    const char *warning; /* That was logged last, and still applies; in static storage. */
};

struct fl__password_rotation *fl__password_rotation_create(const char *password)
{
    struct fl__password_rotation *rotation = calloc(1, sizeof *rotation);
    if (rotation != NULL && password != NULL)
        rotation->password_size = strlen(password);
    return rotation;
}

/* ----------------------------------------------------------------------------------------------- overlaps */

/* A witness has no clients, so its file keeps no password valid. */
static bool is_on_data_node(const struct fl_server *server, const struct fl_node_status *status,
                            const char *hash)
{
    struct fl__local_values values;
    for (const struct fl_node_peer *peer = status->peers; peer < status->peers + status->peer_count; peer++) {
        if (!peer->member.is_witness && fl__local_values_of(server, peer->member.id, &values) &&
            values.has_password && fl__sha256_text_equal(values.password, hash))
            return true;
    }
    return false;
}

/* NULL: the password was not leaving in the last round. */
static const struct overlap *find_overlap(const struct fl__password_rotation *rotation, const char *hash)
{
    for (uint32_t k = 0; k < rotation->overlap_count; k++) {
        if (fl__sha256_text_equal(rotation->overlaps[k].hash, hash))
            return &rotation->overlaps[k];
    }
    return NULL;
}

/* Only the time counts in which this node was ready. So a node that was cut off ends no password on its
 * return, and an election does not start an overlap anew. */
static void count_overlaps(struct fl_server *server, const struct fl_node_status *status)
{
    struct fl__password_rotation *rotation = server->rotation;
    const struct fl__user *user = server->users->plain;
    const fl_time_us gap_us = server->now - rotation->looked_at;
    const fl_time_us watched_us = rotation->looked_at != 0 && gap_us <= GAP_MAX_US ? gap_us : 0;
    /* In two changes, a leaving password may have been agreed and replaced again. */
    if (user->password_changes - rotation->changes_seen > 1)
        rotation->overlap_count = 0;
    struct overlap overlaps[OVERLAPS_MAX];
    uint32_t count = 0;
    struct fl__bytes hash;
    char mark;
    for (size_t at = 0; count < OVERLAPS_MAX && fl__text_list_next(&user->passwords, &at, &mark, &hash);) {
        if (mark != FL__PASSWORD_IS_LEAVING || is_on_data_node(server, status, hash.data))
            continue;
        const struct overlap *before = find_overlap(rotation, hash.data);
        memcpy(overlaps[count].hash, hash.data, sizeof overlaps[count].hash);
        overlaps[count++].unused_us = before != NULL ? before->unused_us + watched_us : 0;
    }
    memcpy(rotation->overlaps, overlaps, count * sizeof *overlaps);
    rotation->overlap_count = count;
    rotation->changes_seen = user->password_changes;
    rotation->looked_at = server->now;
}

/* The first part of a password is easy to guess, so it gets no overlap once the whole password is agreed. */
static bool is_completed_fragment(const struct fl_server *server)
{
    const struct fl__user *user = server->users->plain;
    return server->rotation->has_fragment &&
           fl__user_standing(user, server->rotation->fragment) == FL__PASSWORD_IS_LEAVING &&
           fl__user_standing(user, server->settings.local.password) == FL__PASSWORD_IS_AGREED;
}

/* The hash of a leaving password whose time is over; NULL: there is none. */
static const char *find_overdue(const struct fl_server *server)
{
    const struct fl__password_rotation *rotation = server->rotation;
    if (is_completed_fragment(server))
        return rotation->fragment;
    for (uint32_t k = 0; k < rotation->overlap_count; k++) {
        if (rotation->overlaps[k].unused_us >= server->options.password_overlap_us)
            return rotation->overlaps[k].hash;
    }
    return NULL;
}

/* A learner's short overlap must not end a password. So a learner does that only while no voter with data
 * runs, and witnesses, which know no users, keep the cluster going. */
static bool may_end_passwords(const struct fl_node_status *status)
{
    bool has_data_voter = false;
    for (const struct fl_node_peer *peer = status->peers; peer < status->peers + status->peer_count; peer++) {
        if (peer->self && peer->voter)
            return true;
        has_data_voter |= peer->up && peer->voter && !peer->member.is_witness;
    }
    return !has_data_voter;
}

/* ------------------------------------------------------------------------------------------------ entries */

/* The next rule that the log lacks. False: it lacks none. */
static bool find_rule(const struct fl_server *server, const struct fl_node_status *status,
                      struct fl__file_rule *out)
{
    if (fl__file_login_find_agreement(server, status, out))
        return true;
    const char *overdue = may_end_passwords(status) ? find_overdue(server) : NULL;
    if (overdue == NULL)
        return false;
    *out = (struct fl__file_rule){.standing = FL__PASSWORD_IS_LEAVING,
                                  .number = server->users->plain->password_changes};
    memcpy(out->hash, overdue, sizeof out->hash);
    return fl__user_takes_file_rule(server->users->plain, out);
}

static void on_outcome(struct fl_server *server, enum fl__audit_outcome outcome, const char *why)
{
    struct fl__password_rotation *rotation = server->rotation;
    (void)why;
    rotation->is_proposed = false;
    rotation->retry_us = outcome == FL__AUDIT_DONE ? 0 : 2 * rotation->retry_us + RETRY_US;
    if (rotation->retry_us > RETRY_MAX_US)
        rotation->retry_us = RETRY_MAX_US;
    rotation->retry_at = server->now + rotation->retry_us;
}

static void propose(struct fl_server *server, const struct fl__file_rule *rule)
{
    char text[FL__FILE_RULE_SIZE];
    const struct fl__bytes args[] = {fl__bytes_of("ACL"), fl__bytes_of("SETUSER"),
                                     fl__bytes_of(FL__ACL_DEFAULT), fl__file_rule_print(rule, text)};
    const struct fl__audit_origin origin = {
        .name = "the password file",
        .is_warning =
            rule->standing == FL__PASSWORD_IS_AGREED && fl__user_agreed(server->users->plain) != NULL,
        .is_silent_if_refused = true, /* All data nodes propose the rule, and only the first one counts. */
        .listener = on_outcome};
    server->rotation->is_proposed = true;
    const char *why = fl__own_setuser_propose(server, &origin, args, sizeof args / sizeof *args);
    if (why != NULL)
        on_outcome(server, FL__AUDIT_REFUSED, why);
}

/* Why the operator may believe in a password that does not protect this node; NULL: there is no reason. */
static const char *find_warning(const struct fl_server *server, const struct fl_node_status *status)
{
    const struct fl__local_values *own = &server->settings.local;
    const struct fl__user *user = server->users->plain;
    struct fl__local_values values;
    if (user->needs_no_password)
        return own->has_password ? "ignores its password file, and asks for no password, because of nopass"
                                 : NULL;
    if (own->has_password)
        return fl__user_admits(user, own->password)
                   ? NULL
                   : "ignores its password file, because that password was revoked";
    if (!fl__user_is_open(user) ||
        fl__local_values_find_majority(server, status, FL__LOCAL_PASSWORD, &values))
        return NULL;
    for (uint32_t k = 0; k < status->peer_count; k++) {
        if (fl__local_values_of(server, status->peers[k].member.id, &values) && values.has_password)
            return "asks for no password, although another member has a password file: most voters need the same one";
    }
    return NULL;
}

static void maybe_warn(struct fl_server *server, const struct fl_node_status *status)
{
    const char *warning = find_warning(server, status);
    if (warning != NULL && warning != server->rotation->warning)
        fl__server_log(server, FL_LOG_WARN, "%s; `fairlead doctor` has the remedy", warning);
    server->rotation->warning = warning;
}

void fl__password_rotation_round(struct fl_server *server)
{
    struct fl__password_rotation *rotation = server->rotation;
    struct fl_node_status status;
    struct fl__file_rule rule;
    if (fl__users_are_changing(server) || !fl__local_values_may_propose(server, &status)) {
        rotation->looked_at = 0;
        return;
    }
    maybe_warn(server, &status);
    count_overlaps(server, &status);
    if (!find_rule(server, &status, &rule))
        rotation->retry_us = rotation->retry_at = 0;
    else if (!rotation->is_proposed && server->now >= rotation->retry_at)
        propose(server, &rule);
}

/* --------------------------------------------------------------------------------------- this node's file */

/* Whether the server has read the file while it was being written, and so has the first part of
 * `password`. */
static bool has_first_part(const struct fl_server *server, struct fl__bytes password)
{
    const struct fl__password_rotation *rotation = server->rotation;
    char hash[FL__SHA256_TEXT_SIZE];
    const bool is_recent = rotation->changed_at != 0 && server->now - rotation->changed_at < WRITING_US;
    if (!is_recent || rotation->password_size >= password.size)
        return false;
    fl__sha256_text((struct fl__bytes){password.data, rotation->password_size}, hash);
    return fl__sha256_text_equal(hash, server->settings.local.password);
}

int fl_server_change_password(struct fl_server *server, const char *password, bool was_unfinished)
{
    struct fl__password_rotation *rotation = server->rotation;
    struct fl__local_values *own = &server->settings.local;
    const struct fl__bytes text = fl__bytes_of(password);
    char hash[FL__SHA256_TEXT_SIZE];
    if (text.size == 0 || text.size > FL__PASSWORD_SIZE_MAX)
        return FL_EINVAL;
    fl__sha256_text(text, hash);
    if (fl__sha256_text_equal(hash, own->password))
        return FL_OK;
    server->now = server->io->vtable->now(server->io);
    rotation->has_fragment = was_unfinished && has_first_part(server, text);
    memcpy(rotation->fragment, own->password, sizeof rotation->fragment);
    rotation->password_size = text.size;
    rotation->changed_at = server->now;
    own->has_password = true;
    memcpy(own->password, hash, sizeof hash);
    fl__local_values_publish(server);
    fl__server_log(server, FL_LOG_INFO, "the password file has changed");
    fl__password_rotation_round(server);
    return FL_OK;
}
