/* acl_fuzz.c - the rules of ACL SETUSER, separated by line ends. The first byte chooses: they come as a
 * client sends them, or as they stand in a log entry. Whatever becomes of them, the user can be asked, and
 * written as text, from which the same user comes again. */
#include "base/number.h"
#include "base/text_list.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/acl/acl_parse.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/acl_text.h"
#include "keyspace/entry/command.h"
#include "resp/reply.h"
#include "server/state/command_table.h"

#include <stdlib.h>
#include <string.h>

enum { RULES_MAX = 64 };

static void ask(const struct fl__user *user)
{
    static const char *const calls[][3] = {
        {"get", "a", NULL}, {"set", "b", "x"}, {"publish", "c", "d"}, {"config", "get", "x"}};
    for (size_t k = 0; k < sizeof calls / sizeof calls[0]; k++) {
        struct fl__bytes args[3];
        uint32_t count = 0, arg;
        while (count < 3 && calls[k][count] != NULL) {
            args[count] = fl__bytes_of(calls[k][count]);
            count++;
        }
        const struct fl__command *command = fl__command_find(&fl__commands, args, count, NULL);
        enum fl__denied denied = fl__user_check(user, &fl__commands, command, args, count, &arg);
        fl_assert(denied == FL__ALLOWED || arg < count);
        fl_assert(!user->is_free || denied == FL__ALLOWED);
    }
}

static void read_back(const struct fl__user *user)
{
    struct fl__users users = {.table = &fl__commands};
    struct fl__reply text;
    fl__reply_init(&text, 2, 1 << 24);
    fl__user_print_line(user, &text);
    fl_assert(text.size <= fl__user_size(user));
    fl_assert(fl__users_parse(&users, (struct fl__bytes){text.data, text.size}) == FL_OK);
    fl_assert(memcmp(users.list[0]->selectors->allowed, user->selectors->allowed,
                     sizeof user->selectors->allowed) == 0);
    fl__reply_release(&text);
    fl__users_release(&users);
}

/* Each in memory of its own size, so that a byte too far is seen. */
static uint32_t split(const uint8_t *data, size_t size, struct fl__bytes *rules)
{
    uint32_t count = 0;
    while (size > 0 && count < RULES_MAX) {
        const uint8_t *end = memchr(data, '\n', size);
        size_t rule_size = end != NULL ? (size_t)(end - data) : size, taken = rule_size + (end != NULL);
        char *rule = malloc(rule_size > 0 ? rule_size : 1);
        if (rule_size > 0)
            memcpy(rule, data, rule_size);
        rules[count++] = (struct fl__bytes){rule, rule_size};
        data += taken;
        size -= taken;
    }
    return count;
}

static void set_prepared(struct fl__user *user, const struct fl__bytes *args, uint32_t count)
{
    struct fl__text_list rules;
    struct fl__bytes rule;
    size_t at = 0;
    char mark;
    if (!fl__acl_prepare(&fl__commands, args, count, &rules, NULL))
        return;
    while (fl__text_list_next(&rules, &at, &mark, &rule))
        (void)fl__user_set(user, rule);
    fl__text_list_release(&rules);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fl__bytes args[3 + RULES_MAX] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), fl__bytes_of("u")};
    if (size == 0)
        return 0;
    uint32_t count = split(data + 1, size - 1, args + 3);
    const bool is_default = data[0] & 2; /* Only that user keeps records of password files. */
    struct fl__user *user =
        fl__user_create(is_default ? fl__bytes_of(FL__ACL_DEFAULT) : args[2], !is_default);
    if (data[0] & 1)
        set_prepared(user, args, 3 + count);
    for (uint32_t k = 0; k < count && !(data[0] & 1); k++)
        (void)fl__user_set(user, args[3 + k]);
    fl__user_finish(user, &fl__commands);
    ask(user);
    read_back(user);
    fl__user_destroy(user);
    for (uint32_t k = 0; k < count; k++)
        free((char *)(uintptr_t)args[3 + k].data);
    return 0;
}
