/* acl_rule.c - what the rules of ACL SETUSER do to a user.
 *
 * Rules about commands are kept as they came, but for those that a later one has made void. So they mean the
 * same in a version that has more commands in a category; and what is void does not depend on the table of
 * commands, because all members must keep the same rules. */
#include "keyspace/acl/acl_rule.h"

#include "base/sha256.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/entry/command_level.h"

#include <stdlib.h>
#include <string.h>

#define ERROR_SYNTAX "Syntax error"
#define ERROR_AFTER_ALL(flag, reset, what)                                                                   \
    "Adding a pattern after the * pattern (or the '" flag "' flag) is not valid and does not have any "      \
    "effect. Try '" reset "' to start with an empty list of " what

static struct fl__bytes skip(struct fl__bytes text, size_t size)
{
    return (struct fl__bytes){text.data + size, text.size - size};
}

static bool is_blank(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static bool has_blank(struct fl__bytes text)
{
    for (size_t k = 0; k < text.size; k++) {
        if (is_blank(text.data[k]) || text.data[k] == '\0')
            return true;
    }
    return false;
}

/* ----------------------------------------------------------------------------------------------- commands */

static bool starts_with(struct fl__bytes text, struct fl__bytes start)
{
    return text.size >= start.size && (start.size == 0 || memcmp(text.data, start.data, start.size) == 0);
}

/* Whether `part` is a subcommand, or a first argument, of the command `whole`. */
static bool is_part(struct fl__bytes part, struct fl__bytes whole)
{
    return part.size > whole.size && part.data[whole.size] == '|' && starts_with(part, whole);
}

/* Whether the selector's rules already allow (`sign` is '+') or forbid ('-') the command or category `name`,
 * so that one more such rule would change nothing. The commands of a category differ between versions of
 * Fairlead. So if the answer depends on them, it is false, and all members keep the rule. */
static bool is_said(const struct fl__selector *selector, char sign, struct fl__bytes name)
{
    char said = selector->has_all_commands ? '+' : '-', mark;
    size_t at = 0;
    struct fl__bytes rule;
    while (fl__text_list_next(&selector->rules, &at, &mark, &rule)) {
        if (fl__bytes_equal(rule, name) || is_part(name, rule))
            said = mark;
        else if ((rule.data[0] == '@' || name.data[0] == '@') && mark != said)
            said = '?'; /* Unknown: the category may include the other name. */
    }
    return said == sign;
}

/* Removes rules that became redundant when other rules were removed. Parsing the printed list of rules then
 * gives the same list again. */
static bool tidy(struct fl__selector *selector)
{
    struct fl__selector kept = {.has_all_commands = selector->has_all_commands};
    char mark;
    size_t at = 0;
    struct fl__bytes rule;
    while (fl__text_list_next(&selector->rules, &at, &mark, &rule)) {
        if (is_said(&kept, mark, rule) || fl__text_list_add(&kept.rules, mark, rule))
            continue;
        fl__text_list_release(&kept.rules);
        return false;
    }
    fl__text_list_release(&selector->rules);
    selector->rules = kept.rules;
    return true;
}

static const char *set_command(struct fl__selector *selector, char sign, struct fl__bytes name)
{
    char mark;
    size_t at = 0;
    struct fl__bytes rule;
    if (name.size == 0 || has_blank(name))
        return ERROR_SYNTAX;
    if (fl__bytes_equal(name, fl__bytes_of("@all"))) {
        selector->has_all_commands = sign == '+';
        fl__text_list_release(&selector->rules);
        return NULL;
    }
    while (fl__text_list_next(&selector->rules, &at, &mark, &rule)) {
        if (fl__bytes_equal(rule, name) || is_part(rule, name))
            fl__text_list_remove(&selector->rules, &at);
    }
    if (selector->rules.count == FL__ACL_COMMAND_RULES_MAX)
        return FL__ACL_TOO_MANY_RULES;
    return fl__text_list_add(&selector->rules, sign, name) && tidy(selector) ? NULL : FL__ACL_NO_MEMORY;
}

/* ----------------------------------------------------------------------------------------------- patterns */

/* "%R~x", "%W~x", "%RW~x", with small letters too; nothing may follow the letters, which is an empty pattern.
 * False: it is none of these. */
static bool take_marks(struct fl__bytes *rule, char *marks)
{
    size_t at = 1;
    *marks = 0;
    for (; at < rule->size && rule->data[at] != '~'; at++) {
        char letter = (char)(rule->data[at] & ~0x20), mark = 0;
        if (letter == 'R')
            mark = FL__MAY_READ;
        if (letter == 'W')
            mark = FL__MAY_WRITE;
        if (mark == 0 || (*marks & mark))
            return false;
        *marks = (char)(*marks | mark);
    }
    *rule = skip(*rule, at < rule->size ? at + 1 : at);
    return *marks != 0;
}

static void set_keys(struct fl__selector *selector, bool all)
{
    selector->has_all_keys = all;
    fl__text_list_release(&selector->keys);
}

static const char *add_keys(struct fl__selector *selector, struct fl__bytes rule)
{
    char marks = FL__MAY_READ | FL__MAY_WRITE;
    if (selector->has_all_keys)
        return ERROR_AFTER_ALL("allkeys", "resetkeys", "patterns");
    if (rule.data[0] == '~')
        rule = skip(rule, 1);
    else if (!take_marks(&rule, &marks))
        return ERROR_SYNTAX;
    if (has_blank(rule))
        return ERROR_SYNTAX;
    char *there = fl__text_list_find(&selector->keys, rule);
    if (there != NULL)
        marks = (char)(marks | *there);
    if (marks == (FL__MAY_READ | FL__MAY_WRITE) && fl__bytes_is(rule, "*"))
        set_keys(selector, true);
    else if (there != NULL)
        *there = marks;
    else if (!fl__text_list_add(&selector->keys, marks, rule))
        return FL__ACL_NO_MEMORY;
    return NULL;
}

static const char *add_channels(struct fl__selector *selector, struct fl__bytes pattern)
{
    if (selector->has_all_channels)
        return ERROR_AFTER_ALL("allchannels", "resetchannels", "channels");
    if (has_blank(pattern))
        return ERROR_SYNTAX;
    if (fl__text_list_find(&selector->channels, pattern) == NULL &&
        !fl__text_list_add(&selector->channels, 0, pattern))
        return FL__ACL_NO_MEMORY;
    return NULL;
}

static void set_channels(struct fl__selector *selector, bool all)
{
    selector->has_all_channels = all;
    fl__text_list_release(&selector->channels);
}

static const char *set_selector(struct fl__selector *selector, struct fl__bytes rule)
{
    const char sign = (char)(rule.size > 0 ? rule.data[0] : '\0');
    if (fl__bytes_is(rule, "allkeys") || fl__bytes_is(rule, "~*"))
        set_keys(selector, true);
    else if (fl__bytes_is(rule, "resetkeys"))
        set_keys(selector, false);
    else if (fl__bytes_is(rule, "allchannels") || fl__bytes_is(rule, "&*"))
        set_channels(selector, true);
    else if (fl__bytes_is(rule, "resetchannels"))
        set_channels(selector, false);
    else if (fl__bytes_is(rule, "allcommands"))
        return set_command(selector, '+', fl__bytes_of("@all"));
    else if (fl__bytes_is(rule, "nocommands"))
        return set_command(selector, '-', fl__bytes_of("@all"));
    else if (sign == '~' || sign == '%')
        return add_keys(selector, rule);
    else if (sign == '&')
        return add_channels(selector, skip(rule, 1));
    else if (sign == '+' || sign == '-')
        return set_command(selector, sign, skip(rule, 1));
    else
        return ERROR_SYNTAX;
    return NULL;
}

/* ---------------------------------------------------------------------------------------------- selectors */

static void drop_selectors(struct fl__user *user, uint32_t count)
{
    while (user->selector_count > count) {
        struct fl__selector *last = &user->selectors[--user->selector_count];
        set_keys(last, false);
        set_channels(last, false);
        fl__text_list_release(&last->rules);
    }
}

/* "(+get ~x)". */
static const char *add_selector(struct fl__user *user, struct fl__bytes rule)
{
    if (rule.size < 2 || rule.data[rule.size - 1] != ')')
        return ERROR_SYNTAX;
    struct fl__selector *all = realloc(user->selectors, (user->selector_count + 1) * sizeof *all);
    if (all == NULL)
        return FL__ACL_NO_MEMORY;
    user->selectors = all;
    struct fl__selector *selector = &all[user->selector_count++];
    *selector = (struct fl__selector){0};
    const char *error = NULL, *end = rule.data + rule.size - 1;
    for (const char *at = rule.data + 1; at < end && error == NULL;) {
        const char *start = at;
        while (at < end && *at != ' ')
            at++;
        const struct fl__bytes word = {start, (size_t)(at - start)};
        if (word.size > 0)
            error = memchr(start, ')', word.size) != NULL ? ERROR_SYNTAX : set_selector(selector, word);
        at++;
    }
    if (error != NULL)
        drop_selectors(user, user->selector_count - 1);
    return error;
}

bool fl__acl_next_word(struct fl__bytes *rule, struct fl__bytes *word)
{
    if (rule->size >= 2 && rule->data[0] == '(' && rule->data[rule->size - 1] == ')')
        *rule = (struct fl__bytes){rule->data + 1, rule->size - 2};
    while (rule->size > 0 && rule->data[0] == ' ')
        *rule = skip(*rule, 1);
    if (rule->size == 0)
        return false;
    const char *blank = memchr(rule->data, ' ', rule->size);
    *word = (struct fl__bytes){rule->data, blank != NULL ? (size_t)(blank - rule->data) : rule->size};
    *rule = skip(*rule, word->size);
    return true;
}

void fl__acl_measure(struct fl__acl_extent *extent, struct fl__bytes rule)
{
    struct fl__bytes word;
    /* A new selector begins without rules. The user's own may be full already. */
    uint64_t count = rule.size > 0 && rule.data[0] == '(' ? 0 : FL__ACL_COMMAND_RULES_MAX;
    extent->size += rule.size;
    while (fl__acl_next_word(&rule, &word)) {
        extent->word_count++;
        if (word.data[0] != '+' && word.data[0] != '-')
            continue;
        count += count < FL__ACL_COMMAND_RULES_MAX;
        extent->pair_count += count * count / 2;
    }
}

/* ---------------------------------------------------------------------------------------------- passwords */

static void forget_files(struct fl__user *user)
{
    fl__text_list_release(&user->file_records);
    user->admits_unknown = false;
}

static bool revoke_one(struct fl__user *user, const char *hash)
{
    struct fl__file_record record = {.kind = FL__FILE_REVOKED};
    memcpy(record.hash, hash, sizeof record.hash);
    user->is_closed = user->tracks_files;
    return fl__user_put_record(user, record);
}

/* Each revocation changes the list, so the search begins again. */
static bool revoke_all(struct fl__user *user, const struct fl__text_list *hashes)
{
    struct fl__bytes text;
    char mark;
    for (size_t at = 0; fl__text_list_next(hashes, &at, &mark, &text);) {
        /* Only the marks of the records are kinds. In the list of passwords, they are standings. */
        if (hashes == &user->file_records && mark == FL__FILE_REVOKED)
            continue;
        if (!revoke_one(user, text.data))
            return false;
        at = 0;
    }
    return true;
}

static const char *forget_passwords(struct fl__user *user, bool needs_none)
{
    user->needs_no_password = needs_none;
    user->is_closed = user->tracks_files;
    if (!user->tracks_files) {
        fl__text_list_release(&user->passwords);
        forget_files(user);
    }
    const bool is_done = revoke_all(user, &user->file_records) && revoke_all(user, &user->passwords) &&
                         revoke_all(user, &user->file_holders);
    return is_done ? NULL : FL__ACL_NO_MEMORY;
}

/* Without `keeps_files`, the password replaces that of the files, as below FL__FILE_RULES_LEVEL. */
static const char *add_password(struct fl__user *user, struct fl__bytes hash, bool keeps_files)
{
    struct fl__file_record record;
    if (fl__file_records_find(&user->file_records, hash.data, &record) && record.kind == FL__FILE_REVOKED) {
        (void)fl__hashes_remove(&user->file_records, hash.data);
        record.kind = FL__FILE_OLD;
        if (!fl__user_put_record(user, record))
            return FL__ACL_NO_MEMORY;
    }
    char *mark = fl__text_list_find(&user->passwords, hash);
    if (mark == NULL && !fl__text_list_add(&user->passwords, FL__PASSWORD_IS_ADDED, hash))
        return FL__ACL_NO_MEMORY;
    if (mark != NULL && *mark == FL__PASSWORD_IS_LEAVING)
        *mark = FL__PASSWORD_IS_ADDED;
    user->needs_no_password = false;
    if (!keeps_files)
        forget_files(user);
    return NULL;
}

static const char *remove_password(struct fl__user *user, const char *hash, bool is_of_file)
{
    struct fl__file_record record;
    const bool was_added = fl__hashes_remove(&user->passwords, hash);
    const bool has_record = fl__file_records_find(&user->file_records, hash, &record) ||
                            fl__file_records_find(&user->file_holders, hash, &record);
    /* At levels 13 and 14, the current password of a file takes all files with it. */
    if (!user->tracks_files && user->admits_unknown && is_of_file &&
        (!has_record || record.kind == FL__FILE_NEW)) {
        forget_files(user);
        return NULL;
    }
    if (has_record ? record.kind != FL__FILE_REVOKED : user->tracks_files && (was_added || is_of_file))
        return revoke_one(user, hash) ? NULL : FL__ACL_NO_MEMORY;
    return was_added ? NULL : FL__ACL_NO_PASSWORD;
}

static const char *put_record(struct fl__user *user, struct fl__file_record record, struct fl__bytes text)
{
    user->tracks_files |= record.kind == FL__FILE_HELD;
    if (!fl__user_admits(user, record.hash))
        return NULL;
    if (record.kind != FL__FILE_HELD)
        return fl__user_put_record(user, record) ? NULL : FL__ACL_NO_MEMORY;
    if (record.holder == 0 || fl__text_list_find(&user->file_holders, text) != NULL)
        return NULL;
    return fl__text_list_add(&user->file_holders, 0, text) ? NULL : FL__ACL_NO_MEMORY;
}

/* The entry has stored its sender's password first. If none is left, a revocation has overtaken the entry. */
static const char *remove_holder(struct fl__user *user, struct fl__bytes record)
{
    struct fl__bytes text;
    char mark;
    for (size_t at = 0; fl__text_list_next(&user->file_holders, &at, &mark, &text);) {
        if (fl__bytes_equal(text, record))
            fl__text_list_remove(&user->file_holders, &at);
    }
    return user->file_holders.count > 0 ? NULL : "No password file would have a valid password";
}

/* The rule !HASH:held:0, from a node that has no password. */
static const char *remove_all_holders(struct fl__user *user, const char *hash)
{
    (void)fl__hashes_remove(&user->file_holders, hash);
    const bool has_way_in =
        user->file_holders.count > 0 || user->passwords.count > 0 || fl__user_is_open(user);
    return has_way_in ? NULL : "No password would be valid";
}

static const char *set_password(struct fl__user *user, char sign, struct fl__bytes text)
{
    const bool adds = sign == '>' || sign == '#';
    struct fl__file_record record;
    char hash[FL__SHA256_TEXT_SIZE];
    if (sign == '>' || sign == '<') {
        fl__sha256_text(text, hash);
        text = (struct fl__bytes){hash, sizeof hash};
    }
    if (adds && fl__file_record_parse(text, &record))
        return put_record(user, record, text);
    if (fl__file_record_parse(text, &record) && record.kind == FL__FILE_HELD)
        return record.holder != 0 ? remove_holder(user, text) : remove_all_holders(user, record.hash);
    const bool is_marked =
        text.size > sizeof hash &&
        fl__bytes_equal(skip(text, sizeof hash), fl__bytes_of(adds ? FL__RULE_KEEPS_FILE : FL__RULE_OF_FILE));
    if (is_marked)
        text.size = sizeof hash;
    if (!fl__sha256_is_text(text))
        return FL__ACL_NO_HASH;
    return adds ? add_password(user, text, is_marked || user->tracks_files)
                : remove_password(user, text.data, is_marked);
}

/* -------------------------------------------------------------------------------------------------- users */

static const char *reset(struct fl__user *user)
{
    drop_selectors(user, 1);
    set_keys(user->selectors, false);
    set_channels(user->selectors, false);
    (void)set_command(user->selectors, '-', fl__bytes_of("@all"));
    user->is_on = false;
    user->sanitizes = FL__SANITIZE_YES;
    return forget_passwords(user, false);
}

const char *fl__user_set(struct fl__user *user, struct fl__bytes rule)
{
    const char sign = (char)(rule.size > 0 ? rule.data[0] : '\0');
    if (rule.size == 0)
        return NULL;
    if (sign == '>' || sign == '#' || sign == '<' || sign == '!')
        return set_password(user, sign, skip(rule, 1));
    if (sign == '(')
        return add_selector(user, rule);
    if (fl__bytes_is(rule, "on") || fl__bytes_is(rule, "off"))
        user->is_on = rule.size == 2;
    else if (fl__bytes_is(rule, "nopass") || fl__bytes_is(rule, "resetpass"))
        return forget_passwords(user, fl__bytes_is(rule, "nopass"));
    else if (fl__bytes_is(rule, "sanitize-payload"))
        user->sanitizes = FL__SANITIZE_YES;
    else if (fl__bytes_is(rule, "skip-sanitize-payload"))
        user->sanitizes = FL__SANITIZE_NO;
    else if (fl__bytes_is(rule, "clearselectors"))
        drop_selectors(user, 1);
    else if (fl__bytes_is(rule, "reset"))
        return reset(user);
    else
        return set_selector(user->selectors, rule);
    return NULL;
}

/* -------------------------------------------------------------------------------------- what it comes to */

static void allow(struct fl__selector *selector, uint32_t row, bool is_allowed)
{
    uint64_t bit = UINT64_C(1) << row % 64;
    if (is_allowed)
        selector->allowed[row / 64] |= bit;
    else
        selector->allowed[row / 64] &= ~bit;
}

/* A command with its subcommands. */
static void allow_command(struct fl__selector *selector, const struct fl__command_table *table,
                          const struct fl__command *command, bool is_allowed)
{
    const struct fl__command *sub = fl__command_next_sub(table, command, NULL);
    allow(selector, (uint32_t)(command - table->rows), is_allowed);
    for (; sub != NULL; sub = fl__command_next_sub(table, command, sub))
        allow(selector, (uint32_t)(sub - table->rows), is_allowed);
}

static void finish_selector(struct fl__selector *selector, const struct fl__command_table *table)
{
    char mark;
    size_t at = 0;
    struct fl__bytes rule;
    uint32_t category;
    memset(selector->allowed, selector->has_all_commands ? 0xff : 0, sizeof selector->allowed);
    selector->has_first_args = false;
    while (fl__text_list_next(&selector->rules, &at, &mark, &rule)) {
        const struct fl__command *command = fl__command_named(table, rule);
        /* A version without the command sets this too, and the counted work of a check depends on it. */
        if (command != NULL && fl__command_is_hidden(command, 0))
            selector->has_first_args = true;
        if (command != NULL)
            allow_command(selector, table, command, mark == '+');
        else if (rule.data[0] != '@')
            selector->has_first_args = true; /* Or it is of another version. */
        else if (fl__category_find(skip(rule, 1), &category)) {
            for (uint32_t row = 0; row < table->count; row++) {
                if (table->rows[row].categories & category)
                    allow(selector, row, mark == '+');
            }
        }
    }
}

void fl__user_finish(struct fl__user *user, const struct fl__command_table *table)
{
    const struct fl__selector *own = user->selectors;
    for (uint32_t k = 0; k < user->selector_count; k++)
        finish_selector(&user->selectors[k], table);
    user->is_free =
        own->has_all_keys && own->has_all_channels && own->has_all_commands && own->rules.count == 0;
}
