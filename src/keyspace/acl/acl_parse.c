/* acl_parse.c - the words of ACL SETUSER: categories, and the form that rules have in a log entry.
 *
 * The node that is asked checks the names of commands and categories, because it knows what the person who
 * writes them means; the others take them as they are. And no password may get into a log, so that node makes
 * hashes of them. */
#include "keyspace/acl/acl_parse.h"

#include "base/sha256.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_absent.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/entry/command_level.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <string.h>

#define RULES_MAX 1000 /* Of one ACL SETUSER: all nodes are busy with them at the same time. */
/* The same with the rules within selectors. The largest user takes fewer words and bytes. */
#define WORDS_MAX 12000
#define PAIRS_MAX ((uint64_t)RULES_MAX * FL__ACL_COMMAND_RULES_MAX * FL__ACL_COMMAND_RULES_MAX / 2)
#define TEXT_SIZE_MAX (128u << 10)
#define ERROR_TOO_MUCH                                                                                       \
    "Too many rules for one call, which takes 128 KiB, 12000 patterns, or about 1000 commands; use several calls" FL__TOO_BIG
#define ERROR_NAME "Unknown command or category name in ACL"
#define ERROR_SYNTAX "Syntax error"

/* As enum fl__category has them. */
static const char *const categories[] = {
    "keyspace", "read",   "write",       "set",       "sortedset",  "list",        "hash",
    "string",   "bitmap", "hyperloglog", "geo",       "stream",     "pubsub",      "admin",
    "fast",     "slow",   "blocking",    "dangerous", "connection", "transaction", "scripting",
};

const char *fl__category_name(uint32_t k)
{
    return k < sizeof categories / sizeof categories[0] ? categories[k] : NULL;
}

bool fl__category_find(struct fl__bytes name, uint32_t *bit)
{
    const char *known;
    for (uint32_t k = 0; (known = fl__category_name(k)) != NULL; k++) {
        *bit = 1u << k;
        if (fl__bytes_is(name, known))
            return true;
    }
    return false;
}

/* -------------------------------------------------------------------------------------------------- names */

static struct fl__bytes skip(struct fl__bytes text, size_t size)
{
    return (struct fl__bytes){text.data + size, text.size - size};
}

/* Whether this version or Redis 7.0 has such a command or subcommand. */
static bool is_command(const struct fl__command_table *table, struct fl__bytes name, bool *is_container)
{
    const struct fl__command *command = fl__command_named(table, name);
    *is_container = command != NULL && command->is_container;
    return command != NULL || fl__acl_is_absent(name, is_container);
}

/* "get|x": a command without subcommands, allowed with one first argument. */
static const char *check_first_arg(const struct fl__command_table *table, char sign, struct fl__bytes name,
                                   size_t command_size)
{
    const struct fl__bytes rest = skip(name, command_size + 1);
    bool is_container, unused;
    if (!is_command(table, (struct fl__bytes){name.data, command_size}, &is_container))
        return ERROR_NAME;
    if (rest.size == 0)
        return ERROR_SYNTAX;
    const char *bar = memchr(rest.data, '|', rest.size);
    const struct fl__bytes sub = {name.data, bar != NULL ? (size_t)(bar - name.data) : 0};
    if (bar != NULL && is_command(table, sub, &unused))
        return "Allowing first-arg of a subcommand is not supported";
    return is_container || bar != NULL || sign == '-' ? ERROR_NAME : NULL;
}

/* Whether there is such a command or category. */
static const char *check_name(const struct fl__command_table *table, char sign, struct fl__bytes name)
{
    uint32_t bit;
    bool is_container;
    if (name.size > 0 && name.data[0] == '@')
        return fl__bytes_is(name, "@all") || fl__category_find(skip(name, 1), &bit) ? NULL : ERROR_NAME;
    if (is_command(table, name, &is_container))
        return NULL;
    const char *bar = name.size > 0 ? memchr(name.data, '|', name.size) : NULL;
    return bar == NULL ? ERROR_NAME : check_first_arg(table, sign, name, (size_t)(bar - name.data));
}

/* -------------------------------------------------------------------------------------------------- rules */

/* Adds a rule without blanks to `out`. NULL, or what is wrong with it. */
static const char *add_word(const struct fl__command_table *table, struct fl__bytes word,
                            struct fl__reply *out)
{
    const char sign = (char)(word.size > 0 ? word.data[0] : '\0');
    char hash[FL__SHA256_TEXT_SIZE];
    if (sign == '>' || sign == '<') {
        fl__sha256_text(skip(word, 1), hash);
        fl__reply_raw(out, fl__bytes_of(sign == '>' ? "#" : "!"));
        fl__reply_raw(out, (struct fl__bytes){hash, sizeof hash});
        return NULL;
    }
    if (sign != '+' && sign != '-') {
        fl__reply_raw(out, word);
        return NULL;
    }
    const char *error = check_name(table, sign, skip(word, 1));
    for (size_t k = 0; k < word.size && error == NULL && !out->failed; k++) {
        const char letter = fl__small_letter(word.data[k]);
        fl__reply_raw(out, (struct fl__bytes){&letter, 1});
    }
    return error;
}

/* The rules within a selector: one word, or several with blanks in between. */
static const char *add_words(const struct fl__command_table *table, struct fl__bytes text,
                             struct fl__reply *out)
{
    const char *error = NULL;
    while (text.size > 0 && error == NULL && !out->failed) {
        const char *blank = memchr(text.data, ' ', text.size);
        size_t size = blank != NULL ? (size_t)(blank - text.data) : text.size;
        const struct fl__bytes word = {text.data, size};
        if (size > 0 && (word.data[0] == '>' || word.data[0] == '<'))
            return ERROR_SYNTAX; /* Passwords are the user's. */
        error = add_word(table, word, out);
        fl__reply_raw(out, fl__bytes_of(" "));
        text = skip(text, blank != NULL ? size + 1 : size);
    }
    return error;
}

/* One rule: args[*k], and those behind it that belong to the same selector. Moves on to the last of them. */
static const char *add_rule(const struct fl__command_table *table, const struct fl__bytes *args,
                            uint32_t arg_count, uint32_t *k, struct fl__reply *out)
{
    struct fl__bytes word = args[*k];
    if (word.size == 0 || word.data[0] != '(')
        return add_word(table, word, out);
    const char *error = NULL;
    fl__reply_raw(out, fl__bytes_of("("));
    word = skip(word, 1);
    while (error == NULL && (word.size == 0 || word.data[word.size - 1] != ')') && *k + 1 < arg_count) {
        error = add_words(table, word, out);
        word = args[++*k];
    }
    if (error == NULL && word.size > 0)
        error = add_words(table, (struct fl__bytes){word.data, word.size - 1}, out);
    fl__reply_raw(out, fl__bytes_of(")"));
    return error;
}

/* Whether each selector ends; else where it begins. */
static const struct fl__bytes *find_open(const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__bytes *open = NULL;
    for (uint32_t k = 3; k < arg_count; k++) {
        if (open == NULL && args[k].size > 0 && args[k].data[0] == '(')
            open = &args[k];
        if (open != NULL && args[k].size > 0 && args[k].data[args[k].size - 1] == ')' &&
            (open != &args[k] || args[k].size > 1))
            open = NULL;
    }
    return open;
}

static bool is_name(struct fl__bytes name)
{
    for (size_t k = 0; k < name.size; k++) {
        char c = name.data[k];
        if (c == ' ' || (c >= '\t' && c <= '\r') || c == '\0')
            return false;
    }
    return true;
}

static bool complain(struct fl__reply *error, struct fl__bytes rule, const char *what)
{
    fl__reply_error_format(error, "ERR Error in ACL SETUSER modifier '%.*s': %s",
                           (int)(rule.size < 256 ? rule.size : 256), rule.data, what);
    return false;
}

static bool is_too_much(const struct fl__acl_extent *extent)
{
    return extent->pair_count > PAIRS_MAX || extent->word_count > WORDS_MAX || extent->size > TEXT_SIZE_MAX;
}

/* Only nodes may add something to a hash: file_record.h. */
static bool is_node_rule(struct fl__bytes rule)
{
    return rule.size > 1 + FL__SHA256_TEXT_SIZE && (rule.data[0] == '#' || rule.data[0] == '!');
}

/* Tries each rule on a user who has none. What depends on the rules that there are is for the log to say. */
static bool prepare(const struct fl__command_table *table, const struct fl__bytes *args, uint32_t arg_count,
                    struct fl__user *trial, struct fl__text_list *out, struct fl__reply *error)
{
    struct fl__acl_extent extent = {0};
    for (uint32_t k = 3; k < arg_count; k++) {
        const struct fl__bytes first = args[k];
        struct fl__reply text;
        fl__reply_init(&text, 2, FL__ACL_SIZE_MAX);
        const char *wrong = add_rule(table, args, arg_count, &k, &text);
        const struct fl__bytes rule = {text.data, text.size};
        fl__acl_measure(&extent, rule);
        if (wrong == NULL && (is_too_much(&extent) || text.failed))
            wrong = ERROR_TOO_MUCH;
        if (wrong == NULL && is_node_rule(rule))
            wrong = FL__ACL_NO_HASH;
        if (wrong == NULL)
            wrong = fl__user_set(trial, rule);
        if (wrong != NULL && strcmp(wrong, FL__ACL_NO_PASSWORD) == 0)
            wrong = NULL;
        if (wrong == NULL && !fl__text_list_add(out, 0, rule))
            wrong = FL__ACL_NO_MEMORY;
        fl__reply_release(&text);
        if (wrong != NULL)
            return complain(error, first, wrong);
    }
    return true;
}

bool fl__acl_prepare(const struct fl__command_table *table, const struct fl__bytes *args, uint32_t arg_count,
                     struct fl__text_list *out, struct fl__reply *error)
{
    const struct fl__bytes *open = find_open(args, arg_count);
    *out = (struct fl__text_list){0};
    if (args[2].size > FL__ACL_NAME_SIZE_MAX) {
        fl__reply_error_format(error, "ERR a user's name may have %u bytes" FL__TOO_BIG,
                               FL__ACL_NAME_SIZE_MAX);
        return false;
    }
    if (!is_name(args[2])) {
        fl__reply_error(error, "ERR Usernames can't contain spaces or null characters");
        return false;
    }
    if (arg_count > RULES_MAX + 3) {
        fl__reply_error_format(error, "ERR ACL SETUSER takes %d rules at a time" FL__TOO_BIG, RULES_MAX);
        return false;
    }
    if (open != NULL) {
        fl__reply_error_format(error, "ERR Unmatched parenthesis in acl selector starting at '%.*s'.",
                               (int)(open->size < 256 ? open->size : 256), open->data);
        return false;
    }
    struct fl__user *trial = fl__user_create((struct fl__bytes){0}, 0);
    bool is_good = trial != NULL && prepare(table, args, arg_count, trial, out, error);
    if (trial == NULL)
        fl__reply_error(error, "ERR " FL__ACL_NO_MEMORY);
    fl__user_destroy(trial);
    if (!is_good)
        fl__text_list_release(out);
    return is_good;
}
