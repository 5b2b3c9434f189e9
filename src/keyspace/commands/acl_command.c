/* acl_command.c - command bodies: ACL SETUSER, DELUSER, GETUSER, LIST, USERS and DRYRUN. */
#include "base/glob.h"
#include "base/number.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/acl_text.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/commands/commands.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/call.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ------------------------------------------------------------------------------------------------ changes */

/* Older versions know no such command, and have to go on to the same state. */
static bool has_level(const struct fl__call *call)
{
    if (call->store->level >= FL__ACL_LEVEL)
        return true;
    fl__reply_error(call->reply, "ERR users begin when the upgrade of all nodes is complete");
    return false;
}

/* Whether a refusal of this call rolls a transaction back. */
static bool is_rolled_back(const struct fl__call *call)
{
    return call->store->reader.kind != FL__PAYLOAD_COMMAND && !fl__work_is_legacy(call->store);
}

/* The rules of the call. False: complained. */
static bool set_rules(struct fl__call *call, struct fl__user *user)
{
    for (uint32_t k = 3; k < call->arg_count; k++) {
        const struct fl__bytes rule = call->args[k];
        const char *error = fl__user_set(user, rule);
        if (error == NULL)
            continue;
        call->store->broken = call->store->broken || strcmp(error, FL__ACL_NO_MEMORY) == 0;
        if (strcmp(error, FL__ACL_TOO_MANY_RULES) == 0 && is_rolled_back(call))
            fl__work_refuse(call, "ERR " FL__ACL_TOO_MANY_RULES);
        else
            fl__reply_error_format(call->reply, "ERR Error in ACL SETUSER modifier '%.*s': %s",
                                   (int)(rule.size < 256 ? rule.size : 256), rule.data, error);
        return false;
    }
    return true;
}

/* The rules of a call for the default user, from FL__AGREEMENT_LEVEL on. False: complained. */
static bool set_default_rules(struct fl__call *call, struct fl__user *user, const struct fl__user *before)
{
    struct fl__store *store = call->store;
    struct fl__file_rule rule;
    const bool is_file_rule = call->arg_count == 4 && fl__file_rule_parse(call->args[3], &rule);
    if (is_file_rule && !fl__user_takes_file_rule(before, &rule)) {
        fl__reply_error(call->reply, "ERR the passwords have changed meanwhile" FL__UNCHANGED);
        return false;
    }
    if (!fl__user_convert(user, (int64_t)(fl__store_date_us(store) / 1000000)) ||
        (is_file_rule && !fl__user_apply_file_rule(user, &rule))) {
        store->broken = true;
        return false;
    }
    if (!is_file_rule && !set_rules(call, user))
        return false;
    fl__user_count_change(user, before);
    return true;
}

static bool has_room(struct fl__call *call, const struct fl__user *before, const struct fl__user *after)
{
    size_t size = fl__user_size(after), all = fl__users_size(&call->store->users) + size;
    if (before != NULL)
        all -= fl__user_size(before);
    if (size <= FL__ACL_USER_SIZE_MAX && all <= FL__ACL_SIZE_MAX)
        return true;
    /* A rollback adds that nothing was changed. */
    fl__work_refuse(call, "ERR a user with its rules may take %u KiB, and all users %u KiB%s" FL__TOO_BIG,
                    FL__ACL_USER_SIZE_MAX >> 10, FL__ACL_SIZE_MAX >> 10,
                    is_rolled_back(call) ? "" : FL__UNCHANGED);
    if (!is_rolled_back(call))
        call->store->work.is_refusal_final = true;
    return false;
}

/* Users are in the log: who locked out everybody could not mend it by starting nodes anew. */
static bool may_set_users(const struct fl__user *user, const struct fl__command_table *table)
{
    const struct fl__bytes args[] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), user->name};
    const struct fl__command *command = fl__command_find(table, args, 3, NULL);
    const bool has_files = fl__user_is_open(user) || user->file_holders.count > 0;
    bool has_way_in = has_files || user->needs_no_password || user->passwords.count > 0;
    uint32_t arg;
    return user->is_on && has_way_in && command != NULL &&
           fl__user_check(user, table, command, args, 3, &arg) == FL__ALLOWED;
}

/* Whether somebody could still change users, with one who is changed to `after` or deleted, if that is NULL.
 * False: complained. */
static bool leaves_somebody(struct fl__call *call, const struct fl__user *after)
{
    const struct fl__users *users = &call->store->users;
    if (after != NULL && may_set_users(after, users->table))
        return true;
    bool *is_gone = calloc(users->count, sizeof *is_gone), is_left = false, found;
    if (is_gone == NULL) {
        call->store->broken = true;
        return false;
    }
    for (uint32_t arg = 2; arg < (after != NULL ? 3 : call->arg_count); arg++) {
        const uint32_t place = fl__users_place(users, call->args[arg], &found);
        if (found)
            is_gone[place] = true;
    }
    for (uint32_t k = 0; k < users->count && !is_left; k++)
        is_left = !is_gone[k] && may_set_users(users->list[k], users->table);
    free(is_gone);
    if (!is_left) {
        /* ONCE may store this reply, so older entries keep their text. */
        fl__work_own_error(
            call->store, call->reply, "ERR %s" FL__UNCHANGED,
            fl__call_knows(call, FL__NEWER_OPTIONS_LEVEL)
                ? "this would leave no user who can log in and run ACL SETUSER; create such a user first"
                : "nobody could log in and change users any more, on no node and never; first make "
                  "another user who can");
        call->store->work.is_own_error_final = true;
    }
    return is_left;
}

void fl__acl_setuser(struct fl__call *call)
{
    struct fl__store *store = call->store;
    if (!has_level(call))
        return;
    const struct fl__user *before = fl__users_find(&store->users, call->args[2]);
    struct fl__user *user =
        before != NULL ? fl__user_copy(before) : fl__user_create(call->args[2], store->index);
    if (user == NULL) {
        store->broken = true;
        return;
    }
    const bool has_file_rules = before == store->users.plain && store->level >= FL__AGREEMENT_LEVEL;
    bool is_good = has_file_rules ? set_default_rules(call, user, before) : set_rules(call, user);
    is_good = is_good && has_room(call, before, user);
    fl__user_finish(user, store->table);
    is_good = is_good && leaves_somebody(call, user);
    if (is_good)
        store->broken = !fl__users_put(&store->users, user);
    if (!is_good || store->broken) {
        fl__user_destroy(user);
        return;
    }
    /* The entry may stand for a CONFIG SET requirepass, whose other settings wait for it. */
    if (user == store->users.plain && store->reader.kind == FL__PAYLOAD_COMMAND &&
        store->listener.settings != NULL)
        store->listener.settings(store->listener.owner);
    fl__reply_ok(call->reply);
}

void fl__acl_deluser(struct fl__call *call)
{
    int64_t count = 0;
    if (!has_level(call))
        return;
    for (uint32_t k = 2; k < call->arg_count; k++) {
        if (fl__bytes_equal(call->args[k], fl__bytes_of(FL__ACL_DEFAULT))) {
            fl__reply_error(call->reply, "ERR The 'default' user cannot be removed");
            return;
        }
    }
    if (!leaves_somebody(call, NULL))
        return;
    for (uint32_t k = 2; k < call->arg_count; k++)
        count += fl__users_remove(&call->store->users, call->args[k]);
    fl__reply_integer(call->reply, count);
}

/* ------------------------------------------------------------------------------------------------ looking */

typedef void print_fn(const struct fl__selector *selector, struct fl__reply *out);

static void put_printed(struct fl__reply *reply, const char *name, print_fn *print,
                        const struct fl__selector *selector)
{
    struct fl__reply text;
    fl__reply_init(&text, 2, (size_t)2 * FL__ACL_SIZE_MAX);
    print(selector, &text);
    fl__reply_text(reply, name);
    fl__reply_bulk(reply, (struct fl__bytes){text.data, text.size});
    fl__reply_release(&text);
}

static void put_selector(struct fl__reply *reply, const struct fl__selector *selector)
{
    put_printed(reply, "commands", fl__selector_print_commands, selector);
    put_printed(reply, "keys", fl__selector_print_keys, selector);
    put_printed(reply, "channels", fl__selector_print_channels, selector);
}

/* The user as clients see it: with the passwords that this node accepts. *out borrows all else from the user.
 * The caller releases out->passwords. False: no memory, which was replied. */
static bool show_user(struct fl__call *call, const struct fl__user *user, struct fl__user *out)
{
    const struct fl__own_file own = fl__store_own_file(call->store);
    *out = *user;
    out->admits_unknown = out->tracks_files = false;
    out->file_records = out->file_holders = (struct fl__text_list){0};
    out->password_changes = 0;
    out->needs_no_password = !fl__user_asks_for_password(user, &own);
    if (fl__user_list_passwords(user, &own, &out->passwords))
        return true;
    fl__text_list_release(&out->passwords);
    fl__reply_error(call->reply, "ERR " FL__ACL_NO_MEMORY);
    return false;
}

static void put_flags(struct fl__reply *reply, const struct fl__user *user)
{
    fl__reply_text(reply, "flags");
    fl__reply_set(reply, 1u + user->needs_no_password + (user->sanitizes != FL__SANITIZE_UNSAID));
    fl__reply_text(reply, user->is_on ? "on" : "off");
    if (user->needs_no_password)
        fl__reply_text(reply, "nopass");
    if (user->sanitizes != FL__SANITIZE_UNSAID)
        fl__reply_text(reply,
                       user->sanitizes == FL__SANITIZE_YES ? "sanitize-payload" : "skip-sanitize-payload");
}

static void put_passwords(struct fl__reply *reply, const struct fl__user *user)
{
    char mark;
    size_t at = 0;
    struct fl__bytes hash;
    fl__reply_text(reply, "passwords");
    fl__reply_array(reply, user->passwords.count);
    while (fl__text_list_next(&user->passwords, &at, &mark, &hash))
        fl__reply_bulk(reply, hash);
}

void fl__acl_getuser(struct fl__call *call)
{
    const struct fl__store *store = call->store;
    struct fl__reply *reply = call->reply;
    const struct fl__user *user = fl__users_find(&store->users, call->args[2]);
    if (user == NULL) {
        fl__reply_null(reply);
        return;
    }
    struct fl__user seen;
    if (fl__work_may_stop(call) || !show_user(call, user, &seen))
        return;
    fl__reply_map(reply, 6);
    put_flags(reply, &seen);
    put_passwords(reply, &seen);
    fl__text_list_release(&seen.passwords);
    put_selector(reply, user->selectors);
    fl__reply_text(reply, "selectors");
    fl__reply_array(reply, user->selector_count - 1);
    for (uint32_t k = 1; k < user->selector_count; k++) {
        fl__reply_map(reply, 3);
        put_selector(reply, &user->selectors[k]);
    }
}

void fl__acl_list(struct fl__call *call)
{
    const struct fl__store *store = call->store;
    if (fl__work_may_stop(call))
        return;
    fl__reply_array(call->reply, store->users.count);
    for (uint32_t k = 0; k < store->users.count; k++) {
        struct fl__user user;
        struct fl__reply line;
        if (!show_user(call, store->users.list[k], &user))
            continue;
        fl__reply_init(&line, 2, (size_t)2 * FL__ACL_SIZE_MAX);
        fl__reply_raw(&line, fl__bytes_of("user "));
        fl__reply_raw(&line, user.name);
        fl__reply_raw(&line, fl__bytes_of(" "));
        fl__user_print(&user, &line);
        fl__text_list_release(&user.passwords);
        fl__reply_bulk(call->reply, (struct fl__bytes){line.data, line.size});
        fl__reply_release(&line);
    }
}

void fl__acl_users(struct fl__call *call)
{
    const struct fl__users *users = &call->store->users;
    if (fl__work_may_stop(call))
        return;
    fl__reply_array(call->reply, users->count);
    for (uint32_t k = 0; k < users->count; k++)
        fl__reply_bulk(call->reply, users->list[k]->name);
}

static int shown(struct fl__bytes text)
{
    return text.size < 128 ? (int)text.size : 128;
}

void fl__acl_dryrun(struct fl__call *call)
{
    const struct fl__store *store = call->store;
    const struct fl__bytes *args = call->args + 3;
    const uint32_t arg_count = call->arg_count - 3;
    const struct fl__user *user = fl__users_find(&store->users, call->args[2]);
    char text[256];
    uint32_t arg;
    if (user == NULL) {
        fl__reply_error_format(call->reply, "ERR User '%.*s' not found", shown(call->args[2]),
                               call->args[2].data);
        return;
    }
    const uint32_t level = fl__store_command_level(store);
    const struct fl__command *named = fl__command_look_up(store->table, args, arg_count);
    if (named == NULL || fl__command_is_hidden(named, level)) {
        fl__reply_error_format(call->reply, "ERR Command '%.*s' not found", shown(args[0]), args[0].data);
        return;
    }
    const struct fl__command *command =
        fl__command_find_at(store->table, level, args, arg_count, call->reply);
    if (command == NULL)
        return;
    const struct fl__call tried = {.command = command, .args = args, .arg_count = arg_count};
    const enum fl__denied denied = fl__user_check_counted(call, user, &tried, &arg);
    if (denied == FL__DENIED_LIMIT)
        return;
    if (denied == FL__ALLOWED) {
        fl__reply_ok(call->reply);
        return;
    }
    if (denied == FL__DENIED_COMMAND)
        snprintf(text, sizeof text, "This user has no permissions to run the '%s' command", command->name);
    else
        snprintf(text, sizeof text, "This user has no permissions to access the '%.*s' %s", shown(args[arg]),
                 args[arg].data, denied == FL__DENIED_KEY ? "key" : "channel");
    fl__reply_text(call->reply, text);
}

/* -------------------------------------------------------------------------------------------------- costs */

/* These numbers decide which entries are refused: see store/cost.h. */
#define USER_COST 100  /* Of passing a user. */
#define PAIR_COST 6    /* Of comparing two rules about commands. */
#define RULES_MAX 256  /* So many of these a selector has at most. */
#define RULE_COST 4000 /* Of comparing a rule with all rows of the command table. */

/* Of printing or copying a user, and of working out what its rules allow. */
static uint64_t cost_of_user(const struct fl__user *user)
{
    if (user == NULL)
        return 0;
    uint64_t rule_count = 0;
    for (uint32_t k = 0; k < user->selector_count; k++)
        rule_count += 1 + user->selectors[k].rules.count;
    return 8 * (uint64_t)fl__user_size(user) + RULE_COST * rule_count;
}

/* Each word of a rule is compared with all that the user has by then; a word about commands may compare these
 * with each other too. */
static uint64_t cost_of_rules(const struct fl__call *call, const struct fl__user *user)
{
    uint64_t size = user != NULL ? fl__user_size(user) : 0, cost = 0;
    uint64_t rule_count = user != NULL ? user->selectors[0].rules.count : 0;
    for (uint32_t k = 3; k < call->arg_count && cost < UINT64_C(1) << 60; k++) {
        const struct fl__bytes rule = call->args[k];
        for (size_t at = 0; at < rule.size && cost < UINT64_C(1) << 60; at++, size++) {
            if (at > 0 && rule.data[at - 1] != ' ' && rule.data[at - 1] != '(')
                continue;
            cost += USER_COST + size / 2;
            if (rule.data[at] == '+' || rule.data[at] == '-') {
                rule_count += rule_count < RULES_MAX;
                cost += RULE_COST + PAIR_COST * rule_count * rule_count;
            }
        }
        cost += 8 * (uint64_t)rule.size;
    }
    return cost + RULE_COST;
}

uint64_t fl__acl_cost_getuser(const struct fl__call *call)
{
    return cost_of_user(fl__users_find(&call->store->users, call->args[2]));
}

uint64_t fl__acl_cost_list(const struct fl__call *call)
{
    const struct fl__users *users = &call->store->users;
    uint64_t cost = 0;
    for (uint32_t k = 0; k < users->count; k++)
        cost += cost_of_user(users->list[k]);
    return cost;
}

uint64_t fl__acl_cost_users(const struct fl__call *call)
{
    const struct fl__users *users = &call->store->users;
    uint64_t cost = 0;
    for (uint32_t k = 0; k < users->count; k++)
        cost += USER_COST + fl__user_size(users->list[k]) / 2;
    return cost;
}

uint64_t fl__acl_cost_setuser(const struct fl__call *call)
{
    const struct fl__user *user = fl__users_find(&call->store->users, call->args[2]);
    return cost_of_user(user) + cost_of_rules(call, user) + fl__acl_cost_users(call);
}

uint64_t fl__acl_cost_deluser(const struct fl__call *call)
{
    const uint64_t each = USER_COST + (uint64_t)call->store->users.count / 2;
    return call->arg_count * each + fl__acl_cost_users(call);
}
