/* password_model.c - judges the changes of the default user's passwords: see password_model.h. */
#include "sim/majorities/password_model.h"

#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/state.h"
#include "server/admin/own_setuser.h"
#include "server/state/local_values.h"
#include "server/state/server.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/power.h"

#include <string.h>

#define NOTICE_US (FL__SECOND / 2) /* Within this time, a node that runs has had a round. */
/* In peace. After a failed proposal, a node waits for up to ten seconds. */
#define SETTLE_US (25 * FL__SECOND)
#define AWAITED_OVERLAP_US (10 * FL__SECOND) /* A run does not wait for the end of a longer overlap. */

static struct fl_sim_life *life_of(const struct fl__password_model *model)
{
    return model->files->life;
}

static void fail(const struct fl__password_model *model, enum fl__rule rule, uint32_t secret,
                 const char *what)
{
    struct fl_sim_life *life = life_of(model);
    char text[240], name[FL__SIM_SECRET_SIZE];
    (void)snprintf(text, sizeof text, "%s: the password %s %s", fl__rule_name(rule),
                   fl__secret_name(life->disaster.generation, secret, name), what);
    fl__life_fail(life, rule, text);
}

void fl__password_model_init(struct fl__password_model *model, const struct fl__password_files *files)
{
    char name[FL__SIM_SECRET_SIZE];
    *model = (struct fl__password_model){.files = files};
    for (uint32_t k = 0; k < FL__SIM_SECRETS; k++) {
        fl_server_hash_password(fl__secret_name(files->life->disaster.generation, k, name),
                                model->secrets[k].hash);
        model->secrets[k].standing = FL__PASSWORD_IS_UNKNOWN;
    }
}

/* Whether the cluster has got that entry from its source. */
static bool has_inherited(const struct fl_sim_life *life, struct fl_run entry)
{
    const struct fl_run *last = &life->disaster.inherited;
    return entry.first > 0 && last->first >= entry.first && last->term >= entry.term;
}

/* The next restore may take a backup of any earlier cluster. So an entry stays known only if all of these
 * clusters have it. */
void fl__password_model_inherit(struct fl__password_model *model, const struct fl__password_entries *entries)
{
    model->is_closed = has_inherited(life_of(model), entries->closes);
    if (model->is_closed)
        model->entries.closes = entries->closes;
    if (has_inherited(life_of(model), entries->adds_main))
        model->entries.adds_main = entries->adds_main;
}

/* ------------------------------------------------------------------------------------ what the nodes hear */

static uint32_t number_of(const void *context, const struct fl__local_values *values)
{
    const struct fl__password_model *model = context;
    for (uint32_t k = 0; values->has_password && k < FL__SIM_SECRETS; k++) {
        if (memcmp(model->secrets[k].hash, values->password, FL_PASSWORD_HASH_SIZE) == 0)
            return k;
    }
    return FL__NO_VOTE;
}

/* A node that is not ready, or paused, may miss that a secret is in use, and go on with its overlap. */
static void hear_nodes(struct fl__password_model *model)
{
    const struct fl_sim_life *life = life_of(model);
    const fl_time_us now = fl__life_now(life);
    uint32_t seen_by_all = UINT32_MAX;
    for (const struct fl__life_node *node = life->nodes; node < life->nodes + life->plan.data_count; node++) {
        struct fl__heard_votes *heard = &model->heard[node->number];
        fl__votes_hear(node, number_of, model, heard);
        model->may_agree |= heard->majority;
        if (heard->has_leader)
            model->may_end |= ~heard->on_data_nodes;
        if (node->power == FL__POWER_ON)
            seen_by_all &= heard->is_ready && !fl__node_is_paused(node) ? heard->on_data_nodes : 0;
    }
    for (uint32_t k = 0; k < FL__SIM_SECRETS; k++) {
        struct fl__sim_secret *secret = &model->secrets[k];
        if (!(seen_by_all >> k & 1))
            secret->in_use_since = 0;
        else if (secret->in_use_since == 0)
            secret->in_use_since = now;
        else if (now - secret->in_use_since >= NOTICE_US && secret->overlap_since < now - NOTICE_US)
            secret->overlap_since = now - NOTICE_US;
    }
}

static void note_completions(struct fl__password_model *model)
{
    const struct fl__password_files *files = model->files;
    for (uint32_t n = 0; n < files->life->plan.data_count; n++) {
        if (files->writes[n] == FL__FILE_COMPLETED)
            model->secrets[FL__SIM_WHOLE_SECRETS + files->running[n]].was_completed = true;
    }
}

/* ------------------------------------------------------------------------------------------------ changes */

static void judge_agreement(struct fl__password_model *model, uint32_t k)
{
    const struct fl__sim_secret *secret = &model->secrets[k];
    struct fl_sim_result *result = life_of(model)->result;
    fl__count_rule(result, FL__RULE_L23);
    if (secret->standing == FL__PASSWORD_IS_REVOKED && secret->open_additions == 0)
        fail(model, FL__RULE_L23, k, "was revoked, and is agreed again");
    else if (!(model->may_agree >> k & 1))
        fail(model, FL__RULE_L23, k, "is agreed, although no majority of the voters runs with it");
    else if (secret->standing == FL__PASSWORD_IS_ENDED)
        fl__mark(result, FL__MARK_PASSWORD_RETURNED);
}

static void judge_end(struct fl__password_model *model, uint32_t k, const struct fl__user *user)
{
    const struct fl__sim_secret *secret = &model->secrets[k];
    struct fl_sim_life *life = life_of(model);
    /* A node's clock may be fast by a tenth. */
    const fl_time_us overlap_us = model->files->overlap_us - model->files->overlap_us / 10;
    const bool has_had_overlap = fl__life_now(life) - secret->overlap_since >= overlap_us;
    fl__count_rule(life->result, FL__RULE_L24);
    if (secret->standing != FL__PASSWORD_IS_LEAVING)
        fail(model, FL__RULE_L24, k, "ends, although no other one has replaced it");
    else if (user->passwords.count == 0)
        fail(model, FL__RULE_L24, k, "ends, although it is the last one");
    else if (secret->was_completed)
        fl__mark(life->result, FL__MARK_PASSWORD_COMPLETED);
    else if (!(model->may_end >> k & 1))
        fail(model, FL__RULE_L24, k, "ends, although a connected data node runs with it");
    else if (!has_had_overlap)
        fail(model, FL__RULE_L24, k, "ends before its overlap has passed");
    else if (overlap_us > 0)
        fl__mark(life->result, FL__MARK_PASSWORD_ENDED);
}

static void judge_change(struct fl__password_model *model, uint32_t k, enum fl__password_standing standing,
                         const struct fl__user *user)
{
    const struct fl__sim_secret *secret = &model->secrets[k];
    switch (standing) {
    case FL__PASSWORD_IS_ADDED:
        if (secret->open_additions == 0)
            fail(model, FL__RULE_L23, k, "is added without a command");
        break;
    case FL__PASSWORD_IS_AGREED:
        judge_agreement(model, k);
        break;
    case FL__PASSWORD_IS_LEAVING:
        if (secret->standing != FL__PASSWORD_IS_AGREED)
            fail(model, FL__RULE_L23, k, "is leaving, although it was not the agreed one");
        else if ((model->may_agree & ~(1u << k)) == 0)
            fail(model, FL__RULE_L24, k, "is leaving, although no majority runs with another one");
        break;
    case FL__PASSWORD_IS_ENDED:
        /* The first ACL SETUSER makes the file of its node known, without making it valid. */
        if (secret->standing != FL__PASSWORD_IS_UNKNOWN)
            judge_end(model, k, user);
        break;
    case FL__PASSWORD_IS_REVOKED:
        if (secret->open_revocations == 0 && model->open_resets == 0)
            fail(model, FL__RULE_L24, k, "is revoked without a command");
        break;
    case FL__PASSWORD_IS_UNKNOWN:
        fail(model, FL__RULE_L23, k, "is forgotten, so that no reset would revoke it");
        break;
    }
}

/* The first entry that the model sees has converted the records of the lower levels, and has ended the
 * passwords of an earlier cluster's files. Only secret 0 is also one of an earlier cluster. */
static void judge_first_standing(struct fl__password_model *model, uint32_t k,
                                 enum fl__password_standing standing)
{
    const bool was_held = model->held_secrets >> k & 1;
    const bool may_be_held = model->offered_secrets >> k & 1;
    const bool may_be_revoked = k == 0 && standing == FL__PASSWORD_IS_REVOKED; /* By logins.c. */
    const bool is_valid = standing <= FL__PASSWORD_IS_LEAVING;
    const bool is_inherited = life_of(model)->disaster.generation > 0;
    if (standing == FL__PASSWORD_IS_AGREED && model->may_agree >> k & 1)
        return; /* That entry was the agreement. */
    if (was_held && standing != FL__PASSWORD_IS_LEAVING && !may_be_revoked)
        fail(model, FL__RULE_L24, k, "was a member's before the upgrade, and gets no overlap");
    else if (is_valid && !may_be_held && is_inherited && standing != FL__PASSWORD_IS_ADDED)
        fail(model, FL__RULE_L26, k, "of the old cluster's files is valid in the new cluster");
    else if (is_valid && !may_be_held && model->secrets[k].open_additions == 0)
        fail(model, FL__RULE_L23, k, "is valid without a command or an agreement");
}

static void judge_closure(struct fl__password_model *model, const struct fl__life_node *node)
{
    const struct fl__user *user = node->server->users->plain;
    struct fl_sim_life *life = life_of(model);
    const bool has_had_password = user->is_closed || user->passwords.count > 0 || !user->admits_unknown;
    const bool is_closed = has_had_password && !user->needs_no_password;
    if (model->is_closed)
        fl__count_rule(life->result, FL__RULE_L26);
    if (model->is_closed && !is_closed)
        fl__life_fail(life, FL__RULE_L26, "L26: the cluster or its source had a password, and it needs none");
    if (model->is_closed && model->index == 0)
        fl__mark(life->result, FL__MARK_PASSWORD_INHERITED);
    model->is_closed = is_closed;
}

/* The node's term is at least that of the entry. */
static void note_entries(struct fl__password_model *model, const struct fl__life_node *node)
{
    char hash[FL_PASSWORD_HASH_SIZE];
    struct fl__password_entries *entries = &model->entries;
    if (life_of(model)->disaster.generation > 0 || !model->is_closed || entries->adds_main.first > 0)
        return;
    const struct fl_run entry = {.term = fl__node_status_of(node).term,
                                 .first = node->server->task.store->index};
    if (entries->closes.first == 0)
        entries->closes = entry;
    fl_server_hash_password(FL__SIM_MAIN_PASSWORD, hash);
    if (fl__user_standing(node->server->users->plain, hash) == FL__PASSWORD_IS_ADDED)
        entries->adds_main = entry;
}

static uint64_t hash_of(const struct fl__text_list *list)
{
    uint64_t hash = list->size;
    for (size_t k = 0; k < list->size; k++)
        hash = hash * 1099511628211u + (uint8_t)list->data[k];
    return hash;
}

static void read_standings(struct fl__password_model *model, const struct fl__user *user)
{
    /* A node may have served logins between two changes that the model sees together. */
    const bool has_missed_changes = user->password_changes - model->change_count > 1;
    for (uint32_t k = 0; k < FL__SIM_SECRETS; k++) {
        struct fl__sim_secret *secret = &model->secrets[k];
        const enum fl__password_standing standing = fl__user_standing(user, secret->hash);
        const bool has_changed = standing != secret->standing;
        if (model->index == 0)
            judge_first_standing(model, k, standing);
        else if (has_changed)
            judge_change(model, k, standing, user);
        if (has_changed)
            secret->overlap_since = fl__life_now(life_of(model));
        secret->standing = standing;
        secret->standings_seen |= 1u << standing;
        secret->changes += has_changed || has_missed_changes;
    }
}

static void read_state(struct fl__password_model *model, const struct fl__life_node *node)
{
    const struct fl__user *user = node->server->users->plain;
    const uint64_t list_hash = hash_of(&user->passwords);
    judge_closure(model, node);
    note_entries(model, node);
    if (model->index == 0 || list_hash != model->list_hash || user->password_changes != model->change_count)
        read_standings(model, user);
    if (list_hash != model->list_hash)
        model->may_agree = model->may_end = 0;
    model->list_hash = list_hash;
    model->change_count = user->password_changes;
    model->listed_count = user->passwords.count;
}

void fl__password_model_look(struct fl__password_model *model)
{
    fl_index index = model->index;
    const struct fl__life_node *newest = fl__votes_find_newer_state(life_of(model), &index);
    note_completions(model);
    if (newest != NULL)
        read_state(model, newest);
    model->index = index;
    if (model->files->are_used)
        hear_nodes(model);
}

/* ----------------------------------------------------------------------------------------------- commands */

static uint32_t *open_count_of(struct fl__password_model *model, enum fl__password_command command,
                               uint32_t secret)
{
    if (command == FL__COMMAND_RESETS)
        return &model->open_resets;
    return command == FL__COMMAND_ADDS ? &model->secrets[secret].open_additions
                                       : &model->secrets[secret].open_revocations;
}

void fl__password_model_send(struct fl__password_model *model, enum fl__password_command command,
                             uint32_t secret)
{
    ++*open_count_of(model, command, secret);
    for (uint32_t k = 0; k < FL__SIM_SECRETS; k++)
        model->secrets[k].standings_seen = 1u << model->secrets[k].standing;
}

/* An earlier command of unknown outcome may have undone the effect before the model has seen it. */
static void judge_effect(struct fl__password_model *model, enum fl__password_command command, uint32_t k)
{
    const struct fl__sim_secret *secret = &model->secrets[k];
    const bool was_listed =
        secret->standings_seen & (1u << FL__PASSWORD_IS_ADDED | 1u << FL__PASSWORD_IS_AGREED);
    const bool was_revoked = secret->standings_seen >> FL__PASSWORD_IS_REVOKED & 1;
    const bool was_unknown = secret->standings_seen >> FL__PASSWORD_IS_UNKNOWN & 1;
    fl__count_rule(life_of(model)->result, FL__RULE_L23);
    if (command == FL__COMMAND_ADDS) {
        if (!was_listed && secret->open_revocations == 0 && model->open_resets == 0)
            fail(model, FL__RULE_L23, k, "was added, and is not valid for good");
    } else if (!was_revoked && secret->open_additions == 0) {
        if (command == FL__COMMAND_REVOKES || !was_unknown) /* A reset revokes the known passwords. */
            fail(model, FL__RULE_L23, k, "is not revoked, although that was acknowledged");
    }
}

void fl__password_model_answer(struct fl__password_model *model, enum fl__password_command command,
                               uint32_t secret, enum fl__command_outcome outcome)
{
    if (outcome == FL__COMMAND_UNKNOWN)
        return;
    fl__password_model_look(model);
    --*open_count_of(model, command, secret);
    for (uint32_t k = 0; outcome == FL__COMMAND_DONE && model->index > 0 && k < FL__SIM_SECRETS; k++) {
        if (k == secret || command == FL__COMMAND_RESETS)
            judge_effect(model, command, k);
    }
}

/* ------------------------------------------------------------------------------------------- lower levels */

static void on_offered(struct fl_server *server, enum fl__audit_outcome outcome, const char *why)
{
    (void)server, (void)outcome, (void)why;
}

void fl__password_model_play_old_version(struct fl__password_model *model, const struct fl__life_node *node)
{
    const uint32_t k = model->files->running[node->number];
    const bool is_old = node->life->upgrade.old_nodes >> node->number & 1;
    if (!is_old || k == FL__NO_VOTE || node->power != FL__POWER_ON || !fl__node_status_of(node).ready)
        return;
    struct fl__file_record record = {.kind = FL__FILE_HELD, .holder = 1 + node->number};
    const struct fl__user *user = node->server->users->plain;
    memcpy(record.hash, model->secrets[k].hash, sizeof record.hash);
    if (fl__hashes_contain(&user->file_holders, record.hash))
        model->held_secrets |= 1u << k;
    if (model->held_secrets >> k & 1 || !fl__user_admits(user, record.hash))
        return;
    char rule[1 + FL__FILE_RECORD_SIZE] = "#";
    const struct fl__bytes args[] = {fl__bytes_of("ACL"),
                                     fl__bytes_of("SETUSER"),
                                     fl__bytes_of(FL__ACL_DEFAULT),
                                     {rule, 1 + fl__file_record_print(&record, rule + 1).size}};
    const struct fl__audit_origin origin = {.name = "the password file", .listener = on_offered};
    model->offered_secrets |= 1u << k;
    (void)fl__own_setuser_propose(node->server, &origin, args, sizeof args / sizeof *args);
}

/* -------------------------------------------------------------------------------------------------- peace */

static bool is_on_data_node(const struct fl__password_files *files, uint32_t secret)
{
    for (uint32_t n = 0; n < files->life->plan.data_count; n++) {
        if (files->life->nodes[n].power == FL__POWER_ON && files->running[n] == secret)
            return true;
    }
    return false;
}

static bool must_be_agreed(const struct fl__password_model *model, uint32_t k)
{
    const enum fl__password_standing standing = model->secrets[k].standing;
    return standing != FL__PASSWORD_IS_AGREED && standing != FL__PASSWORD_IS_REVOKED;
}

static bool must_end(const struct fl__password_model *model, uint32_t k, const struct fl__life_node *proposer)
{
    const struct fl__password_files *files = model->files;
    const uint32_t own = files->running[proposer->number];
    if (model->secrets[k].standing != FL__PASSWORD_IS_LEAVING || model->listed_count == 1)
        return false;
    if (files->writes[proposer->number] == FL__FILE_COMPLETED && k == FL__SIM_WHOLE_SECRETS + own &&
        model->secrets[own].standing == FL__PASSWORD_IS_AGREED)
        return true;
    return files->overlap_us <= AWAITED_OVERLAP_US && !is_on_data_node(files, k);
}

/* The first secret whose standing the cluster has yet to change; FL__NO_VOTE: there is none. */
static uint32_t find_unsettled(const struct fl__password_model *model, const char **what)
{
    uint32_t majority;
    const struct fl__life_node *proposer =
        fl__votes_find_proposer(life_of(model), model->files->running, &majority);
    if (proposer == NULL)
        return FL__NO_VOTE;
    if (majority != FL__NO_VOTE)
        fl__count_rule(life_of(model)->result, FL__RULE_L25);
    *what = "is in the files of a majority of the voters, and is not agreed";
    if (majority != FL__NO_VOTE && must_be_agreed(model, majority))
        return majority;
    *what = "was replaced, and does not end";
    for (uint32_t k = 0; k < FL__SIM_SECRETS; k++) {
        if (must_end(model, k, proposer))
            return k;
    }
    return FL__NO_VOTE;
}

bool fl__password_model_is_settled(struct fl__password_model *model)
{
    const fl_time_us now = fl__life_now(life_of(model));
    const char *what = NULL;
    const uint32_t secret = model->files->are_used ? find_unsettled(model, &what) : FL__NO_VOTE;
    if (secret == FL__NO_VOTE)
        model->unsettled_since = 0;
    else if (model->unsettled_since == 0)
        model->unsettled_since = now;
    else if (now - model->unsettled_since > SETTLE_US)
        fail(model, FL__RULE_L25, secret, what);
    return secret == FL__NO_VOTE;
}
