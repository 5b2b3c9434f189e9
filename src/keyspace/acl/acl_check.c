/* acl_check.c - whether a user may make a call. It may if one of its selectors allows all of it: the command,
 * each key in the way in which the command uses it, and each channel. */
#include "keyspace/acl/acl_check.h"

#include "base/glob.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/entry/command.h"
#include "resp/reply.h"

#include <string.h>

#define RULE_STEPS 8 /* For looking at one rule about commands. */
#define SELECTOR_STEPS 20

/* Work besides matching, which old entries do not count. */
static void take_steps(struct fl__acl_steps *steps, uint64_t count)
{
    if (!steps->is_legacy)
        steps->left = steps->left > count ? steps->left - count : 0;
    if (steps->counter != NULL && !steps->counter->count(steps->counter->owner, 0, count))
        steps->left = 0;
}

static bool matches(struct fl__bytes pattern, struct fl__bytes text, struct fl__acl_steps *steps)
{
    if (steps->counter != NULL)
        return fl__glob_match_counted(steps->counter, pattern, text, &steps->left);
    return fl__glob_match(pattern, text, false, &steps->left);
}

static bool is_exhausted(const struct fl__acl_steps *steps)
{
    return steps->left == 0 && !steps->is_legacy;
}

static void maybe_renew(struct fl__acl_steps *steps)
{
    if (steps->is_legacy)
        steps->left = FL__GLOB_STEPS_MAX;
}

/* ------------------------------------------------------------------------------------------- the command */

static bool has_letters(struct fl__bytes arg, const char *letters)
{
    for (size_t k = 0; k < arg.size; k++) {
        if (fl__small_letter(arg.data[k]) != fl__small_letter(letters[k]))
            return false;
    }
    return true;
}

/* A command that is only allowed with some first arguments: the last rule about it decides. */
static bool has_first_arg(const struct fl__selector *selector, const struct fl__command *command,
                          struct fl__bytes arg)
{
    const size_t name_size = strlen(command->name);
    bool is_allowed = false;
    char mark;
    size_t at = 0;
    struct fl__bytes rule;
    uint32_t category;
    while (fl__text_list_next(&selector->rules, &at, &mark, &rule)) {
        const struct fl__bytes rest = {rule.data + 1, rule.size - 1};
        if (rule.data[0] == '@' && fl__category_find(rest, &category))
            is_allowed = is_allowed && !(command->categories & category);
        else if (rule.size == name_size + 1 + arg.size && rule.data[name_size] == '|' &&
                 memcmp(rule.data, command->name, name_size) == 0)
            is_allowed = is_allowed || has_letters(arg, rule.data + name_size + 1);
    }
    return is_allowed;
}

static bool allows_command(const struct fl__selector *selector, const struct fl__command_table *table,
                           const struct fl__command *command, const struct fl__bytes *args,
                           uint32_t arg_count)
{
    uint32_t row = (uint32_t)(command - table->rows);
    return (selector->allowed[row / 64] >> row % 64 & 1) || (command->flags & FL__NO_AUTH) ||
           (selector->has_first_args && arg_count > 1 && has_first_arg(selector, command, args[1]));
}

/* --------------------------------------------------------------------------------------------------- keys */

static bool has_arg(const struct fl__bytes *args, uint32_t arg_count, uint32_t from, const char *name)
{
    for (uint32_t k = from; k < arg_count; k++) {
        if (fl__bytes_is(args[k], name))
            return true;
    }
    return false;
}

/* What the first words of a key's flags say; ends at '|'. */
static uint8_t needs_of(const char *flags)
{
    uint8_t needs = 0;
    for (const char *word = flags; *word != '\0' && *word != '|'; word++) {
        if (word != flags && word[-1] != ' ')
            continue;
        if (strncmp(word, "access", 6) == 0)
            needs |= FL__MAY_READ;
        if (strncmp(word, "update", 6) == 0 || strncmp(word, "insert", 6) == 0 ||
            strncmp(word, "delete", 6) == 0)
            needs |= FL__MAY_WRITE;
    }
    return needs;
}

/* Of two commands the arguments say what they do with their key. */
static uint8_t needs_first(const struct fl__command *command, const struct fl__bytes *args,
                           uint32_t arg_count)
{
    if (command->key_use == FL__KEY_READ_WITH_GET && !has_arg(args, arg_count, 3, "get"))
        return FL__MAY_WRITE;
    if (command->key_use == FL__KEY_USED_BY_OPERATIONS && !has_arg(args, arg_count, 2, "set") &&
        !has_arg(args, arg_count, 2, "incrby"))
        return FL__MAY_READ;
    return needs_of(command->key_flags);
}

static bool allows_key(const struct fl__selector *selector, struct fl__bytes key, uint8_t needs,
                       struct fl__acl_steps *steps)
{
    char marks;
    size_t at = 0;
    struct fl__bytes pattern;
    while (fl__text_list_next(&selector->keys, &at, &marks, &pattern)) {
        if ((marks & needs) == needs && matches(pattern, key, steps))
            return true;
        take_steps(steps, 1);
    }
    return false;
}

struct fl__uses fl__command_uses(const struct fl__command *command, const struct fl__bytes *args,
                                 uint32_t arg_count)
{
    const char *flags = command->key_flags != NULL ? command->key_flags : "access update";
    if (strstr(flags, "not_key") != NULL)
        return (struct fl__uses){.flags = ""}; /* A shard's channels: so that clients find their slot. */
    return (struct fl__uses){
        .keys = fl__command_keys(command, args, arg_count),
        .flags = flags,
        .next = command->key_flags != NULL ? needs_first(command, args, arg_count) : needs_of(flags),
    };
}

bool fl__uses_next(struct fl__uses *uses, uint32_t *k)
{
    if (!fl__keys_next(&uses->keys, k))
        return false;
    uses->needs = uses->next;
    const char *next = strchr(uses->flags, '|');
    if (next != NULL) {
        uses->flags = next + 1;
        uses->next = needs_of(uses->flags);
    }
    return true;
}

static bool allows_keys(const struct fl__selector *selector, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count, uint32_t *arg,
                        struct fl__acl_steps *steps)
{
    if (selector->has_all_keys)
        return true;
    maybe_renew(steps);
    take_steps(steps, arg_count); /* Some commands look at all arguments for how they use their key. */
    struct fl__uses uses = fl__command_uses(command, args, arg_count);
    for (uint32_t k; fl__uses_next(&uses, &k);) {
        *arg = k;
        if (is_exhausted(steps) || !allows_key(selector, args[k], uses.needs, steps))
            return false;
    }
    return true;
}

enum fl__denied fl__user_check_read(const struct fl__user *user, struct fl__bytes key)
{
    struct fl__acl_steps steps = {.left = FL__GLOB_STEPS_MAX};
    for (uint32_t k = 0; k < user->selector_count; k++) {
        if (user->selectors[k].has_all_keys || allows_key(&user->selectors[k], key, FL__MAY_READ, &steps))
            return FL__ALLOWED;
    }
    return is_exhausted(&steps) ? FL__DENIED_LIMIT : FL__DENIED_KEY;
}

/* ----------------------------------------------------------------------------------------------- channels */

/* A pattern is only allowed as it stands in the rule: what else it matches cannot be told. */
static bool allows_channel(const struct fl__selector *selector, struct fl__bytes channel, bool is_pattern,
                           struct fl__acl_steps *steps)
{
    char mark;
    size_t at = 0;
    struct fl__bytes pattern;
    if (selector->has_all_channels)
        return true;
    maybe_renew(steps);
    while (fl__text_list_next(&selector->channels, &at, &mark, &pattern)) {
        if (is_pattern ? fl__bytes_equal(pattern, channel) : matches(pattern, channel, steps))
            return true;
        take_steps(steps, 1);
    }
    return false;
}

static bool allows_channels(const struct fl__selector *selector, const struct fl__command *command,
                            const struct fl__bytes *args, uint32_t arg_count, uint32_t *arg,
                            struct fl__acl_steps *steps)
{
    bool listens = command->class == FL__CLASS_SUBSCRIBE;
    if ((!listens && !command->publishes) || selector->has_all_channels)
        return true;
    for (*arg = 1; *arg < arg_count && (listens || *arg == 1); ++*arg) {
        if (is_exhausted(steps) || !allows_channel(selector, args[*arg], command->takes_patterns, steps))
            return false;
    }
    return true;
}

bool fl__user_may_hear(const struct fl__user *user, struct fl__bytes channel, bool is_pattern)
{
    struct fl__acl_steps steps = {.left = FL__GLOB_STEPS_MAX};
    for (uint32_t k = 0; k < user->selector_count; k++) {
        if (allows_channel(&user->selectors[k], channel, is_pattern, &steps))
            return true;
    }
    return false;
}

/* ---------------------------------------------------------------------------------------------------- all */

enum fl__denied fl__user_check_within(struct fl__acl_steps *steps, const struct fl__user *user,
                                      const struct fl__command_table *table,
                                      const struct fl__command *command, const struct fl__bytes *args,
                                      uint32_t arg_count, uint32_t *arg)
{
    enum fl__denied worst = FL__ALLOWED;
    uint32_t at = 0;
    *arg = 0;
    if (user->is_free)
        return FL__ALLOWED;
    for (uint32_t k = 0; k < user->selector_count; k++) {
        const struct fl__selector *selector = &user->selectors[k];
        enum fl__denied denied = FL__ALLOWED;
        take_steps(steps, SELECTOR_STEPS +
                              (selector->has_first_args ? (uint64_t)RULE_STEPS * selector->rules.count : 0));
        if (!allows_command(selector, table, command, args, arg_count))
            denied = FL__DENIED_COMMAND;
        else if (!allows_keys(selector, command, args, arg_count, &at, steps))
            denied = FL__DENIED_KEY;
        else if (!allows_channels(selector, command, args, arg_count, &at, steps))
            denied = FL__DENIED_CHANNEL;
        if (denied == FL__ALLOWED)
            return FL__ALLOWED;
        if (is_exhausted(steps))
            return FL__DENIED_LIMIT;
        /* What is told is how far the call came. */
        if (denied > worst || (denied == worst && at > *arg)) {
            worst = denied;
            *arg = denied == FL__DENIED_COMMAND ? 0 : at;
        }
    }
    return worst;
}

enum fl__denied fl__user_check(const struct fl__user *user, const struct fl__command_table *table,
                               const struct fl__command *command, const struct fl__bytes *args,
                               uint32_t arg_count, uint32_t *arg)
{
    struct fl__acl_steps steps = {.left = FL__GLOB_STEPS_MAX};
    return fl__user_check_within(&steps, user, table, command, args, arg_count, arg);
}

#define CHANGED                                                                                              \
    "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This "  \
    "command is no longer allowed for the following reason: "

void fl__denied_reply(enum fl__denied denied, const struct fl__command *command, bool is_queued,
                      struct fl__reply *reply)
{
    if (denied == FL__DENIED_LIMIT)
        fl__reply_error(reply, FL__ERROR_RIGHTS_LIMIT);
    else if (denied == FL__DENIED_COMMAND && !is_queued)
        fl__reply_error_format(reply, "NOPERM this user has no permissions to run the '%s' command",
                               command->name);
    else if (denied == FL__DENIED_COMMAND)
        fl__reply_error(reply, CHANGED "no permission to execute the command or subcommand");
    else if (denied == FL__DENIED_KEY)
        fl__reply_error(reply, is_queued ? CHANGED "no permission to touch the specified keys"
                                         : "NOPERM this user has no permissions to access one of the keys "
                                           "used as arguments");
    else
        fl__reply_error(reply, is_queued
                                   ? CHANGED "no permission to access one of the channels used as arguments"
                                   : "NOPERM this user has no permissions to access one of the channels "
                                     "used as arguments");
}
