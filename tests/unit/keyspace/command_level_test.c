/* command_level_test.c - entries of levels 1 to 9 see the command table of their time.
 *
 * The tests go through all rows, so they cover each new command. They also run on a table in which some old
 * commands are declared new, so that each kind of row is there. */
#include "keyspace/acl/acl_parse.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/levels.h"
#include "support/sent_entries.h"

#include <ctype.h>

#define OLD_LEVEL (FL__HIDDEN_COMMANDS_LEVEL - 1)
#define ARGS_TRIED 9
#define PCALL "return redis.pcall(unpack(ARGV))"
#define CHECK "return redis.acl_check_cmd(unpack(ARGV))"

/* A row of tests/rights/commands-of-level-9.txt. */
struct old_row {
    bool exists;
    long arity, keys[3];
    char categories[128];
};

struct world {
    struct log log;
    struct fl__command_table table;
    struct fl__command rows[FL__ACL_ROWS_MAX];
    struct old_row old[FL__ACL_ROWS_MAX]; /* By the row's place in the table. */
};

static uint32_t place_of(const struct world *world, const char *name)
{
    const struct fl__command *command = fl__command_named(&world->table, fl__bytes_of(name));
    if (command == NULL)
        fail_msg("the table has lost %s", name);
    return (uint32_t)(command - world->rows);
}

static void read_old_rows(struct world *world)
{
    char line[256];
    FILE *file = fopen(FL_SOURCE_DIR "/tests/rights/commands-of-level-9.txt", "r");
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (line[0] == '#')
            continue;
        struct old_row *old = &world->old[place_of(world, strtok(line, " "))];
        old->exists = true;
        old->arity = strtol(strtok(NULL, " "), NULL, 10);
        for (size_t k = 0; k < 3; k++)
            old->keys[k] = strtol(strtok(NULL, " "), NULL, 10);
        (void)snprintf(old->categories, sizeof old->categories, "%s@", strtok(NULL, "\n"));
    }
    assert_int_equal(fclose(file), 0);
}

static void declare_new(struct world *world, const char *name)
{
    const uint32_t place = place_of(world, name);
    world->rows[place].level = world->rows[place].script_level = FL__HIDDEN_COMMANDS_LEVEL;
    world->old[place].exists = false;
}

static int begin(void **state)
{
    struct world *world = calloc(1, sizeof *world);
    world->table = fl__commands;
    world->table.rows = memcpy(world->rows, fl__commands.rows, fl__commands.count * sizeof *world->rows);
    read_old_rows(world);
    declare_new(world, "strlen");
    declare_new(world, "script|exists");
    const struct fl__command *container = &world->rows[place_of(world, "object")];
    for (const struct fl__command *row = container; row != NULL;
         row = fl__command_next_sub(&world->table, container, row == container ? NULL : row))
        declare_new(world, row->name);
    world->rows[place_of(world, "incr")].arity = -2;
    world->rows[place_of(world, "incr")].extension =
        (struct fl__extension){FL__HIDDEN_COMMANDS_LEVEL, 3, NULL};
    log_begin(&world->log);
    fl__store_destroy(world->log.store);
    world->log.store = fl__store_create(&world->table, 1);
    *state = world;
    return 0;
}

static int end(void **state)
{
    struct world *world = *state;
    log_end(&world->log);
    free(world);
    return 0;
}

/* A call, with room for three words before it. */
struct words {
    char name[64];
    const char *sub; /* NULL: it is no subcommand. */
    const char *list[3 + ARGS_TRIED + 1];
};

static void make_call(struct words *words, const struct fl__command *command, uint32_t count)
{
    *words = (struct words){0};
    (void)snprintf(words->name, sizeof words->name, "%s", command->name);
    char *bar = strchr(words->name, '|');
    if (bar != NULL) {
        *bar = '\0';
        words->sub = bar + 1;
    }
    words->list[3] = words->name;
    for (uint32_t k = 1; k < count; k++)
        words->list[3 + k] = k == 1 && words->sub != NULL ? words->sub : "1";
}

static const char *send_behind(struct world *world, uint32_t level, struct words *words, const char *a,
                               const char *b, const char *c)
{
    words->list[0] = a;
    words->list[1] = b;
    words->list[2] = c;
    return send_words(&world->log, (struct sent){.level = level}, words->list);
}

static void expect(const struct words *words, uint32_t level, const char *reply, const char *start)
{
    if (strncmp(reply, start, strlen(start)) != 0)
        fail_msg("%s %s at level %u: replied %s, not %s", words->name, words->sub != NULL ? words->sub : "",
                 level, reply, start);
}

/* As an entry of its own, in a transaction, and with ONCE. */
static void expect_in_entries(struct world *world, uint32_t level, const struct words *words,
                              const char *error)
{
    char token[32], array[512];
    (void)snprintf(token, sizeof token, "%llu", (unsigned long long)world->log.index);
    (void)snprintf(array, sizeof array, "*1\r\n%s", error);
    expect(words, level, send_words(&world->log, (struct sent){.level = level}, words->list + 3), error);
    expect(words, level, send_words(&world->log, (struct sent){level, NULL, NULL, true}, words->list + 3),
           array);
    if (level >= FL__ONCE_LEVEL)
        expect(words, level,
               send_words(&world->log, (struct sent){level, NULL, token, false}, words->list + 3), error);
}

static void print_unknown(const struct world *world, const struct words *words, char *out, size_t size)
{
    char upper[64] = "";
    if (words->sub != NULL && world->old[place_of(world, words->name)].exists) {
        for (size_t k = 0; words->name[k] != '\0'; k++)
            upper[k] = (char)toupper(words->name[k]);
        (void)snprintf(out, size, "-ERR unknown subcommand '%s'. Try %s HELP.\r\n", words->sub, upper);
        return;
    }
    size_t at =
        (size_t)snprintf(out, size, "-ERR unknown command '%s', with args beginning with: ", words->name);
    for (const char *const *word = words->list + 4; *word != NULL; word++)
        at += (size_t)snprintf(out + at, size - at, "'%s' ", *word);
    (void)snprintf(out + at, size - at, "\r\n");
}

static void expect_unknown(struct world *world, uint32_t level, struct words *words)
{
    char error[400];
    print_unknown(world, words, error, sizeof error);
    expect_in_entries(world, level, words, error);
    (void)snprintf(error, sizeof error, "-ERR Command '%s' not found\r\n", words->name);
    expect(words, level, send_behind(world, level, words, "acl", "dryrun", "default"), error);
    if (level < FL__SCRIPT_LEVEL)
        return;
    expect(words, level, send_behind(world, level, words, "eval", PCALL, "0"),
           "-ERR Unknown Redis command called from script");
    expect(words, level, send_behind(world, level, words, "eval_ro", PCALL, "0"),
           "-ERR Unknown Redis command called from script");
    expect(words, level, send_behind(world, level, words, "eval", CHECK, "0"),
           "-ERR Invalid command passed to redis.acl_check_cmd()");
}

/* With too few arguments, enough, and too many; a container also with a subcommand that it lacks. */
static void test_a_new_command_is_unknown_in_old_entries(void **state)
{
    struct world *world = *state;
    struct words words;
    for (uint32_t place = 0; place < world->table.count; place++) {
        const struct fl__command *command = &world->rows[place];
        const uint32_t counts[] = {strchr(command->name, '|') != NULL ? 2 : 1, (uint32_t)abs(command->arity),
                                   ARGS_TRIED};
        if (world->old[place].exists)
            continue;
        for (uint32_t level = 1; level <= OLD_LEVEL; level++) {
            for (size_t k = 0; k < sizeof counts / sizeof *counts; k++) {
                make_call(&words, command, counts[k] < ARGS_TRIED ? counts[k] : ARGS_TRIED);
                expect_unknown(world, level, &words);
            }
        }
        make_call(&words, command, counts[0]);
        expect(&words, FL__COMMAND_LEVEL_MAX,
               send_behind(world, FL__COMMAND_LEVEL_MAX, &words, "eval", CHECK, "0"), ":1\r\n");
    }
}

static void test_an_old_command_takes_its_old_number_of_arguments(void **state)
{
    struct world *world = *state;
    struct words words;
    char error[128];
    for (uint32_t place = 0; place < world->table.count; place++) {
        const struct fl__command *command = &world->rows[place];
        const long arity = world->old[place].arity;
        (void)snprintf(error, sizeof error, "-ERR wrong number of arguments for '%s' command\r\n",
                       command->name);
        for (uint32_t count = 2; world->old[place].exists && !command->is_container && count <= ARGS_TRIED;
             count++) {
            const bool took = arity >= 0 ? count == arity : count >= -arity;
            if (fl__command_takes_at(command, OLD_LEVEL, count) != took)
                fail_msg("%s with %u arguments: its row needs an `extension`", command->name, count);
            if (took || !fl__command_takes(command, count))
                continue;
            make_call(&words, command, count);
            expect_in_entries(world, OLD_LEVEL, &words, error);
            expect(&words, OLD_LEVEL, send_behind(world, OLD_LEVEL, &words, "eval", PCALL, "0"),
                   "-ERR Wrong number of args");
        }
    }
    assert_string_equal(SEND(&world->log, (struct sent){.level = FL__COMMAND_LEVEL_MAX}, "incr", "n", "x"),
                        ":1\r\n");
}

/* ACL rules are checked by categories and keys, also in old entries. */
static void test_an_old_command_keeps_its_level_its_keys_and_its_categories(void **state)
{
    const struct world *world = *state;
    for (uint32_t place = 0; place < world->table.count; place++) {
        const struct fl__command *command = &world->rows[place];
        const struct old_row *old = &world->old[place];
        if (fl__command_level(command) > FL__COMMAND_LEVEL_MAX ||
            command->extension.level > FL__COMMAND_LEVEL_MAX)
            fail_msg("%s: raise FL__COMMAND_LEVEL_MAX", command->name);
        if (!old->exists)
            continue;
        if (fl__command_level(command) > OLD_LEVEL || old->keys[0] != command->first_key ||
            old->keys[1] != command->last_key || old->keys[2] != command->key_step)
            fail_msg("%s has another level or other keys than at level 9", command->name);
        for (uint32_t k = 0; fl__category_name(k) != NULL; k++) {
            char word[32];
            (void)snprintf(word, sizeof word, "@%s@", fl__category_name(k));
            if ((strstr(old->categories, word) != NULL) != (command->categories >> k & 1))
                fail_msg("%s has gained or lost the category %s", command->name, fl__category_name(k));
        }
    }
}

/* Servers never wrote such entries, but versions up to level 9 ran them. */
static void test_the_commands_up_to_level_9_keep_their_rules(void **state)
{
    struct world *world = *state;
    struct log *log = &world->log;
    const struct sent before_types = {.level = FL__TYPES_LEVEL - 1},
                      before_blocking = {.level = FL__BLOCKING_LEVEL - 1};
    assert_string_equal(SEND(log, before_types, "script", "load", "x"),
                        "-ERR unknown command 'script', with args beginning with: 'load' 'x' \r\n");
    assert_string_equal(SEND(log, before_blocking, "blpop", "list", "0"), "*-1\r\n");
}

static uint64_t work_of_a_check(struct world *world, const char *name)
{
    const struct sent admin = {.level = OLD_LEVEL}, ann = {OLD_LEVEL, "ann", NULL, false};
    char rule[64];
    (void)snprintf(rule, sizeof rule, "-%s", name);
    assert_string_equal(SEND(&world->log, admin, "acl", "setuser", "ann", "reset", "~*", "+@all", rule),
                        "+OK\r\n");
    assert_string_equal(SEND(&world->log, ann, "set", "a", "1"), "+OK\r\n");
    return world->log.store->work.written;
}

/* Counted work decides where a script is stopped, so it must not depend on a node's version. */
static void test_a_rule_about_a_new_command_costs_what_it_costs_on_an_old_node(void **state)
{
    struct world *world = *state;
    const uint64_t unknown = work_of_a_check(world, "no-such-command");
    assert_int_not_equal(work_of_a_check(world, "get"), unknown);
    for (uint32_t place = 0; place < world->table.count; place++)
        if (!world->old[place].exists && work_of_a_check(world, world->rows[place].name) != unknown)
            fail_msg("a rule about %s changes the counted work", world->rows[place].name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_new_command_is_unknown_in_old_entries, begin, end),
        cmocka_unit_test_setup_teardown(test_an_old_command_takes_its_old_number_of_arguments, begin, end),
        cmocka_unit_test_setup_teardown(test_an_old_command_keeps_its_level_its_keys_and_its_categories,
                                        begin, end),
        cmocka_unit_test_setup_teardown(test_the_commands_up_to_level_9_keep_their_rules, begin, end),
        cmocka_unit_test_setup_teardown(test_a_rule_about_a_new_command_costs_what_it_costs_on_an_old_node,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
