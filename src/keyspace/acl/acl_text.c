/* acl_text.c - users as text: for ACL LIST and GETUSER, and for snapshots of the state (snapshot_format.h),
 * which are read back by the rules that people write. There, each user is
 *
 *     BORN NAME RULE...     separated by blanks, which neither names nor rules have. A selector stands in
 *                           parentheses, and ends with the first one that closes.
 *
 * The words "password-file", "tracks-files" and "closed" are flags of the default user in acl.h. The records
 * of acl_file.h follow them, and then the user's list of passwords. From FL__AGREEMENT_LEVEL on, the flags
 * end with "changes:N", and the word "agreed" or "leaving" follows a password with that mark. */
#include "keyspace/acl/acl_text.h"

#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/file_passwords.h"
#include "resp/reply.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define FILE_RULE "password-file"
#define TRACKS_RULE "tracks-files"
#define CLOSED_RULE "closed"
#define CHANGES_RULE "changes:"
#define AGREED_RULE "agreed"
#define LEAVING_RULE "leaving"

static void put(struct fl__reply *out, const char *text)
{
    fl__reply_raw(out, fl__bytes_of(text));
}

/* With a blank between two of them; `sign` comes before each, unless it is 0. */
static void put_texts(struct fl__reply *out, const struct fl__text_list *texts, char sign)
{
    char mark;
    size_t at = 0;
    struct fl__bytes text;
    for (const char *between = ""; fl__text_list_next(texts, &at, &mark, &text); between = " ") {
        const char start = (char)(sign != '\0' ? sign : mark);
        put(out, between);
        fl__reply_raw(out, (struct fl__bytes){&start, 1});
        fl__reply_raw(out, text);
    }
}

void fl__selector_print_keys(const struct fl__selector *selector, struct fl__reply *out)
{
    static const char *const starts[] = {"", "%R~", "%W~", "~"};
    char marks;
    size_t at = 0;
    struct fl__bytes pattern;
    if (selector->has_all_keys)
        put(out, "~*");
    for (const char *between = ""; fl__text_list_next(&selector->keys, &at, &marks, &pattern);
         between = " ") {
        put(out, between);
        put(out, starts[marks & 3]);
        fl__reply_raw(out, pattern);
    }
}

void fl__selector_print_channels(const struct fl__selector *selector, struct fl__reply *out)
{
    if (selector->has_all_channels)
        put(out, "&*");
    put_texts(out, &selector->channels, '&');
}

void fl__selector_print_commands(const struct fl__selector *selector, struct fl__reply *out)
{
    put(out, selector->has_all_commands ? "+@all" : "-@all");
    if (selector->rules.count > 0)
        put(out, " ");
    put_texts(out, &selector->rules, '\0');
}

static void print_selector(const struct fl__selector *selector, struct fl__reply *out)
{
    if (selector->has_all_keys || selector->keys.count > 0) {
        fl__selector_print_keys(selector, out);
        put(out, " ");
    }
    if (!selector->has_all_channels)
        put(out, "resetchannels ");
    if (selector->has_all_channels || selector->channels.count > 0) {
        fl__selector_print_channels(selector, out);
        put(out, " ");
    }
    fl__selector_print_commands(selector, out);
}

static void put_hashes(struct fl__reply *out, const struct fl__text_list *hashes)
{
    put_texts(out, hashes, '#');
    if (hashes->count > 0)
        put(out, " ");
}

static void put_passwords(struct fl__reply *out, const struct fl__text_list *passwords)
{
    struct fl__bytes hash;
    char mark;
    for (size_t at = 0; fl__text_list_next(passwords, &at, &mark, &hash);) {
        put(out, "#");
        fl__reply_raw(out, hash);
        put(out, " ");
        if (mark != FL__PASSWORD_IS_ADDED)
            put(out, mark == FL__PASSWORD_IS_AGREED ? AGREED_RULE " " : LEAVING_RULE " ");
    }
}

static void put_changes(struct fl__reply *out, int64_t changes)
{
    char number[FL__NUMBER_SIZE];
    put(out, CHANGES_RULE);
    fl__reply_raw(out, (struct fl__bytes){number, fl__number_print(changes, number)});
    put(out, " ");
}

void fl__user_print(const struct fl__user *user, struct fl__reply *out)
{
    put(out, user->is_on ? "on " : "off ");
    if (user->needs_no_password)
        put(out, "nopass ");
    if (user->admits_unknown)
        put(out, FILE_RULE " ");
    if (user->tracks_files)
        put(out, user->is_closed ? TRACKS_RULE " " CLOSED_RULE " " : TRACKS_RULE " ");
    if (user->password_changes > 0)
        put_changes(out, user->password_changes);
    put_hashes(out, &user->file_records);
    put_hashes(out, &user->file_holders);
    if (user->sanitizes != FL__SANITIZE_UNSAID)
        put(out, user->sanitizes == FL__SANITIZE_YES ? "sanitize-payload " : "skip-sanitize-payload ");
    put_passwords(out, &user->passwords);
    print_selector(user->selectors, out);
    for (uint32_t k = 1; k < user->selector_count; k++) {
        put(out, " (");
        print_selector(&user->selectors[k], out);
        put(out, ")");
    }
}

void fl__user_print_line(const struct fl__user *user, struct fl__reply *out)
{
    char born[FL__NUMBER_SIZE];
    size_t size = fl__number_print((int64_t)user->born, born);
    fl__reply_raw(out, (struct fl__bytes){born, size});
    put(out, " ");
    fl__reply_raw(out, user->name);
    put(out, " ");
    fl__user_print(user, out);
}

/* ------------------------------------------------------------------------------------------------ reading */

/* Cuts off what stands before a character, and that character. False: it is not there. */
static bool take_until(struct fl__bytes *rest, char end, struct fl__bytes *out)
{
    const char *found = rest->size > 0 ? memchr(rest->data, end, rest->size) : NULL;
    if (found == NULL)
        return false;
    size_t size = (size_t)(found - rest->data);
    *out = (struct fl__bytes){rest->data, size};
    *rest = (struct fl__bytes){found + 1, rest->size - size - 1};
    return true;
}

/* The next rule; a selector is one. False: that was all. */
static bool take_rule(struct fl__bytes *rest, struct fl__bytes *rule)
{
    struct fl__bytes text = *rest;
    if (text.size == 0)
        return false;
    if (text.data[0] == '(' && take_until(rest, ')', rule)) {
        rule->size++;
        if (rest->size > 0) /* A blank. */
            *rest = (struct fl__bytes){rest->data + 1, rest->size - 1};
        return true;
    }
    if (!take_until(rest, ' ', rule)) {
        *rule = text;
        rest->size = 0;
    }
    return true;
}

static const char *add_beside_files(struct fl__user *user, struct fl__bytes rule)
{
    char marked[1 + FL__SHA256_TEXT_SIZE + sizeof FL__RULE_KEEPS_FILE];
    const bool needs_no_password =
        user->needs_no_password; /* The files' passwords may stand beside nopass. */
    memcpy(marked, rule.data, rule.size);
    memcpy(marked + rule.size, FL__RULE_KEEPS_FILE, sizeof FL__RULE_KEEPS_FILE);
    const char *error = fl__user_set(user, (struct fl__bytes){marked, sizeof marked - 1});
    user->needs_no_password = needs_no_password;
    return error;
}

/* Reads the words of file_passwords.h. `before` is the rule before this one. False: the rule is none. */
static bool take_agreement_word(struct fl__user *user, struct fl__bytes rule, struct fl__bytes before)
{
    const size_t head_size = sizeof CHANGES_RULE - 1;
    if (user->tracks_files && rule.size > head_size && memcmp(rule.data, CHANGES_RULE, head_size) == 0)
        return fl__number_parse((struct fl__bytes){rule.data + head_size, rule.size - head_size},
                                &user->password_changes);
    const bool is_agreed = fl__bytes_equal(rule, fl__bytes_of(AGREED_RULE));
    const bool is_mark = is_agreed || fl__bytes_equal(rule, fl__bytes_of(LEAVING_RULE));
    if (!is_mark || user->password_changes <= 0 || before.size == 0)
        return false;
    char *mark = fl__text_list_find(&user->passwords, (struct fl__bytes){before.data + 1, before.size - 1});
    if (mark != NULL)
        *mark = is_agreed ? FL__PASSWORD_IS_AGREED : FL__PASSWORD_IS_LEAVING;
    return mark != NULL;
}

static int parse_rules(struct fl__user *user, struct fl__bytes rules)
{
    struct fl__bytes rule;
    bool has_file_rule = false;
    const char *error = fl__user_set(user, fl__bytes_of("reset"));
    user->sanitizes = FL__SANITIZE_UNSAID;
    for (struct fl__bytes before = {0}; error == NULL && take_rule(&rules, &rule); before = rule) {
        if (take_agreement_word(user, rule, before))
            continue;
        if (fl__bytes_equal(rule, fl__bytes_of(FILE_RULE)))
            user->admits_unknown = has_file_rule = true;
        else if (fl__bytes_equal(rule, fl__bytes_of(TRACKS_RULE)))
            user->admits_unknown = user->tracks_files = true; /* The user admits its stored records. */
        else if (fl__bytes_equal(rule, fl__bytes_of(CLOSED_RULE)))
            user->is_closed = true;
        else if (rule.size == 1 + FL__SHA256_TEXT_SIZE && rule.data[0] == '#' && user->admits_unknown)
            error = add_beside_files(user, rule);
        else
            error = fl__user_set(user, rule);
    }
    user->admits_unknown &= has_file_rule;
    if (error == NULL)
        return FL_OK;
    return strcmp(error, FL__ACL_NO_MEMORY) == 0 ? FL_ENOMEM : FL_EVERSION;
}

/* A user has one form as text, as a state has one snapshot. */
static int check_form(const struct fl__user *user, struct fl__bytes line)
{
    struct fl__reply text;
    fl__reply_init(&text, 2, SIZE_MAX);
    fl__user_print_line(user, &text);
    int result = text.failed ? FL_ENOMEM : FL_EDAMAGED;
    if (!text.failed && fl__bytes_equal(line, (struct fl__bytes){text.data, text.size}))
        result = FL_OK;
    fl__reply_release(&text);
    return result;
}

int fl__users_parse(struct fl__users *users, struct fl__bytes whole)
{
    struct fl__bytes line = whole;
    struct fl__bytes born, name;
    int64_t index;
    if (!take_until(&line, ' ', &born) || !take_until(&line, ' ', &name) || !fl__number_parse(born, &index) ||
        index < 0 || (index == 0) != fl__bytes_equal(name, fl__bytes_of(FL__ACL_DEFAULT)) ||
        fl__users_find(users, name) != NULL)
        return FL_EDAMAGED;
    struct fl__user *user = fl__user_create(name, (fl_index)index);
    if (user == NULL)
        return FL_ENOMEM;
    int error = parse_rules(user, line);
    fl__user_finish(user, users->table);
    if (error == FL_OK)
        error = check_form(user, whole);
    if (error == FL_OK && !fl__users_put(users, user))
        error = FL_ENOMEM;
    if (error != FL_OK)
        fl__user_destroy(user);
    else if (users->list[users->count - 1] != user)
        return FL_EDAMAGED;
    return error;
}

uint64_t fl__users_hash(const struct fl__users *users, uint64_t seed)
{
    struct fl__reply text;
    fl__reply_init(&text, 2, SIZE_MAX);
    for (uint32_t k = 0; k < users->count; k++) {
        fl__user_print_line(users->list[k], &text);
        fl__reply_raw(&text, fl__bytes_of("\n"));
    }
    uint64_t hash = text.failed ? 0 : XXH3_64bits_withSeed(text.data, text.size, seed);
    fl__reply_release(&text);
    return hash;
}
