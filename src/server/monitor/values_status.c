/* values_status.c - compares the members' values with the log, for the status: see values_status.h. */
#include "server/monitor/values_status.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/store/rights.h"
#include "server/monitor/status.h"
#include "server/state/local_values.h"
#include "server/state/server.h"

struct members {
    const struct fl_node_status *status;
    struct fl__local_values values[FL_MEMBERS_MAX]; /* In the order of status->peers; zero if unknown. */
};

/* The place of the first member whose file has this password, counted from 1; 0: no file has it. */
static uint32_t find_file(const struct members *members, const char *hash, bool counts_witnesses)
{
    for (uint32_t k = 0; k < members->status->peer_count; k++) {
        const struct fl__local_values *values = &members->values[k];
        const bool counts = counts_witnesses || !members->status->peers[k].member.is_witness;
        if (counts && values->has_password && fl__sha256_text_equal(values->password, hash))
            return k + 1;
    }
    return 0;
}

/* `log` stands for a node without a file, so that only the log judges. */
static const char *describe_password(const struct fl__user *user, const struct fl__own_file *log,
                                     const char *hash)
{
    switch (fl__user_standing(user, hash)) {
    case FL__PASSWORD_IS_ADDED:
        return "added";
    case FL__PASSWORD_IS_AGREED:
        return "agreed";
    case FL__PASSWORD_IS_LEAVING:
        return "leaving";
    default:
        break;
    }
    if (fl__user_accepts(user, log, hash))
        return "held";
    return fl__user_admits(user, hash) ? "invalid" : "revoked";
}

static void describe_options(const struct fl__cluster_values *cluster, const struct fl__local_values *values,
                             struct fl__values_status *out)
{
    out->are_options_taken = values->has_policy || values->has_databases;
    if (values->has_policy) {
        out->policy = fl__policy_name(values->policy);
        out->are_options_taken &=
            fl__cluster_settings_knows_option(cluster, FL__MAXMEMORY_POLICY, values->policy);
    }
    if (values->has_databases) {
        fl__cluster_settings_print(FL__MAXMEMORY_DATABASES, values->spared, out->databases);
        out->are_options_taken &=
            fl__cluster_settings_knows_option(cluster, FL__MAXMEMORY_DATABASES, values->spared);
    }
}

static void count_spare(const struct fl__user *user, const struct fl__own_file *log,
                        const struct members *members, struct fl__password_status *out)
{
    struct fl__text_list valid;
    struct fl__bytes hash;
    char mark;
    const bool is_whole = fl__user_list_passwords(user, log, &valid);
    for (size_t at = 0; is_whole && fl__text_list_next(&valid, &at, &mark, &hash);) {
        const enum fl__password_standing standing = fl__user_standing(user, hash.data);
        if (standing == FL__PASSWORD_IS_ADDED)
            out->spare_added_count += find_file(members, hash.data, true) == 0;
        else if (standing != FL__PASSWORD_IS_AGREED)
            out->spare_leaving_count += find_file(members, hash.data, false) == 0;
    }
    fl__text_list_release(&valid);
}

void fl__values_status_fill(const struct fl_server *server, struct fl__overview *out)
{
    const struct fl__user *user = server->users->plain;
    const struct fl__own_file own = fl__store_own_file(server->task.store), log = {.now_s = own.now_s};
    struct members members = {.status = &out->common.node};
    if (server->options.node.is_witness)
        return; /* It applies no entries, so it knows neither the users nor the settings. */
    for (uint32_t k = 0; k < members.status->peer_count; k++) {
        struct fl__local_values values;
        if (!fl__local_values_of(server, members.status->peers[k].member.id, &values))
            continue;
        members.values[k] = values;
        out->values[k].password =
            values.has_password ? describe_password(user, &log, values.password) : "none";
        out->values[k].password_group = values.has_password ? find_file(&members, values.password, true) : 0;
        describe_options(server->cluster, &values, &out->values[k]);
    }
    struct fl__password_status *passwords = &out->passwords;
    passwords->is_needed = fl__user_asks_for_password(user, &own);
    passwords->has_never_had_one =
        !user->needs_no_password && !fl__user_asks_for_password(user, &(struct fl__own_file){0});
    passwords->has_nopass = user->needs_no_password;
    passwords->has_agreed = fl__user_agreed(user) != NULL;
    passwords->is_from_file =
        passwords->has_agreed ||
        (own.hash != NULL ? fl__user_accepts(user, &own, own.hash) : !passwords->is_needed);
    count_spare(user, &log, &members, passwords);
}
