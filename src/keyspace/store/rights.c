/* rights.c - the ACL users of a store, and the rights of an entry's sender: see rights.h. */
#include "keyspace/store/rights.h"

#include "base/glob.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#include <string.h>

const struct fl__users *fl__store_users(const struct fl__store *store)
{
    return &store->users;
}

bool fl__store_copy_users(struct fl__store *store, const struct fl__users *from)
{
    struct fl__users copy;
    if (!fl__users_copy(&copy, from))
        return false;
    copy.changes = store->users.changes + 1;
    fl__users_release(&store->users);
    store->users = copy;
    return true;
}

void fl__store_set_own_file(struct fl__store *store, struct fl__own_file (*find)(const void *node),
                            const void *node)
{
    store->own_file.find = find;
    store->own_file.node = node;
}

struct fl__own_file fl__store_own_file(const struct fl__store *store)
{
    return store->own_file.find != NULL ? store->own_file.find(store->own_file.node)
                                        : (struct fl__own_file){0};
}

void fl__store_begin_passwords(struct fl__store *store, bool is_restored)
{
    const struct fl__user *before = store->users.plain;
    const bool has_passwords_to_end = is_restored && before->passwords.count > 0;
    if (!fl__user_needs_conversion(before) && !has_passwords_to_end)
        return;
    struct fl__user *user = fl__user_copy(before);
    bool is_done = user != NULL && fl__user_convert(user, (int64_t)(fl__store_date_us(store) / 1000000)) &&
                   (!is_restored || fl__user_end_file_passwords(user));
    if (is_done) {
        fl__user_count_change(user, before);
        is_done = fl__users_put(&store->users, user);
    }
    if (!is_done) {
        fl__user_destroy(user);
        store->broken = true;
    }
}

/* ------------------------------------------------------------------------------------------------- rights */

enum fl__denied fl__user_check_counted(const struct fl__call *payer, const struct fl__user *user,
                                       const struct fl__call *checked, uint32_t *arg)
{
    struct fl__meter meter = fl__meter_begin(payer);
    const struct fl__step_counter counter = {&meter, fl__meter_count_steps};
    struct fl__acl_steps steps = {FL__GLOB_STEPS_MAX, fl__work_is_legacy(payer->store), &counter};
    const enum fl__denied denied = fl__user_check_within(&steps, user, payer->store->table, checked->command,
                                                         checked->args, checked->arg_count, arg);
    if (!fl__meter_flush(&meter))
        return FL__DENIED_LIMIT;
    if (denied == FL__DENIED_LIMIT)
        fl__work_refuse(payer, FL__ERROR_RIGHTS_LIMIT);
    return denied;
}

bool fl__acl_allows(struct fl__store *store, const struct fl__command *command, const struct fl__bytes *args,
                    uint32_t arg_count, struct fl__reply *reply)
{
    const struct fl__user *user = fl__users_of(&store->users, &store->reader.sender);
    if (store->reader.served.is_back || (user != NULL && user->is_free))
        return true;
    if (user == NULL) {
        fl__work_own_error(store, reply, FL__ERROR_USER_DELETED);
        return false;
    }
    const struct fl__call call = {store, command, args, arg_count, reply, 0};
    uint32_t arg;
    const enum fl__denied denied = fl__user_check_counted(&call, user, &call, &arg);
    if (denied != FL__ALLOWED && denied != FL__DENIED_LIMIT)
        fl__denied_reply(denied, command, store->reader.kind != FL__PAYLOAD_COMMAND, reply);
    return denied == FL__ALLOWED;
}

bool fl__acl_allows_all(struct fl__store *store, struct fl__reply *reply)
{
    struct fl__payload_reader *reader = &store->reader;
    struct fl__bytes key;
    uint64_t revision;
    const struct fl__user *user = fl__users_of(&store->users, &reader->sender);
    /* Only the reply depends on this check, so it is no work of the entry. All calls share its steps. */
    struct fl__acl_steps steps = {.left = FL__GLOB_STEPS_MAX};
    if (user != NULL && user->is_free)
        return true;
    if (user == NULL) {
        fl__reply_error(reply, FL__ERROR_USER_DELETED);
        return false;
    }
    while (reader->conditions_left > 0)
        fl__payload_next_condition(reader, &key, &revision);
    while (reader->left > 0) {
        if (fl__payload_next(reader) != FL_OK) {
            fl__reply_error(reply, "ERR " FL__ACL_NO_MEMORY);
            return false;
        }
        const struct fl__command *command =
            reader->arg_count > 0
                ? fl__command_find_at(store->table, store->level, reader->args, reader->arg_count, NULL)
                : NULL;
        uint32_t arg;
        const enum fl__denied denied = command == NULL
                                           ? FL__ALLOWED
                                           : fl__user_check_within(&steps, user, store->table, command,
                                                                   reader->args, reader->arg_count, &arg);
        if (denied != FL__ALLOWED) {
            fl__denied_reply(denied, command, reader->kind != FL__PAYLOAD_COMMAND, reply);
            return false;
        }
    }
    return true;
}
