/* feed_rights.c - checks the key patterns of a user who creates a change feed: see feed_rights.h. */
#include "keyspace/feed/feed_rights.h"

#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#define SELECTOR_COST 100 /* This number decides which entries are refused: see store/cost.h. */

/* Only a start of the prefix that is followed by one star counts. */
static bool covers(struct fl__bytes pattern, struct fl__bytes prefix)
{
    if (pattern.size == 0 || pattern.size - 1 > prefix.size || pattern.data[pattern.size - 1] != '*')
        return false;
    for (size_t k = 0; k + 1 < pattern.size; k++) {
        if (pattern.data[k] != prefix.data[k] || pattern.data[k] == '[' || pattern.data[k] == '\\')
            return false;
    }
    return true;
}

static bool reads_prefix(const struct fl__selector *selector, struct fl__bytes prefix)
{
    char marks;
    struct fl__bytes pattern;
    for (size_t at = 0; fl__text_list_next(&selector->keys, &at, &marks, &pattern);) {
        if ((marks & FL__MAY_READ) && covers(pattern, prefix))
            return true;
    }
    return selector->has_all_keys;
}

bool fl__feed_rights_check(const struct fl__call *call, struct fl__bytes prefix)
{
    const struct fl__user *user = fl__users_of(&call->store->users, &call->store->reader.sender);
    if (user != NULL && user->is_free)
        return true;
    for (uint32_t k = 0; user != NULL && k < user->selector_count; k++) {
        const struct fl__user part = {.selectors = &user->selectors[k], .selector_count = 1};
        uint32_t arg;
        if (!fl__work_charge(call,
                             SELECTOR_COST + part.selectors->keys.count * (FL__COST_NEXT + prefix.size)))
            return false;
        if (!reads_prefix(part.selectors, prefix))
            continue;
        const enum fl__denied denied = fl__user_check_counted(call, &part, call, &arg);
        if (denied == FL__ALLOWED || denied == FL__DENIED_LIMIT)
            return denied == FL__ALLOWED;
    }
    fl__work_own_error(call->store, call->reply, "%s",
                       "ERR this user may not read all keys under this prefix, and the feed would show "
                       "them; give the user the ACL rule %R~PREFIX* or %R~*");
    return false;
}
