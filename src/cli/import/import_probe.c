/* import_probe.c - tests whether keyspace events come, where CONFIG is not available.
 *
 * No read causes an event. So a probe is a transaction that creates a key as each type in turn, and deletes
 * it each time. No other client can see the key, and a broken connection leaves none behind. This is the only
 * write that `import` ever sends to a source. */
#include "cli/import/import_probe.h"

#include "cli/import/import_cluster.h"
#include "cli/import/import_follow.h"

#include <string.h>

#define KEY_ATTEMPTS_MAX (20 * FL__CLUSTER_SLOTS) /* Enough for a master that owns a single slot. */

/* One command for each class of events: g, $, l, s, z, h and t. Each event is named like its command. */
static const struct {
    const char *command, *arguments[3];
} steps[] = {{"del", {NULL}},      {"set", {"1"}},       {"rpush", {"1"}},         {"sadd", {"1"}},
             {"zadd", {"1", "1"}}, {"hset", {"1", "1"}}, {"xadd", {"*", "1", "1"}}};
#define STEP_COUNT (unsigned)(sizeof steps / sizeof steps[0])

/* A master of a Redis Cluster takes only keys of its own slots. */
static enum fl__source_outcome choose_key(struct fl__followed *followed, struct fl__source *connection)
{
    char key[sizeof followed->probe_key];
    const unsigned long long first = fl__wall_us();
    enum fl__source_outcome outcome = FL__REFUSED;
    for (unsigned k = 0; k < KEY_ATTEMPTS_MAX; k++) {
        snprintf(key, sizeof key, FL__PROBE_PREFIX "%llu", first + k);
        outcome = fl__source_call(connection, (struct fl__word[]){{"PTTL", 4}, {key, strlen(key)}}, 2);
        if (outcome != FL__REFUSED || connection->problem.cause != FL__CAUSE_MOVED)
            break;
    }
    if (outcome == FL__ANSWERED)
        memcpy(followed->probe_key, key, sizeof key);
    return outcome;
}

static void write_step(struct fl__draft *draft, unsigned step, const char *key)
{
    const char *command = steps[step].command, *const *arguments = steps[step].arguments;
    struct fl__word words[5] = {{command, strlen(command)}, {key, strlen(key)}};
    size_t count = 0;
    for (; count < 3 && arguments[count] != NULL; count++)
        words[2 + count] = (struct fl__word){arguments[count], strlen(arguments[count])};
    fl__draft_command(draft, words, 2 + count);
}

/* Without the right to MULTI, the commands of a probe would run one by one. */
static enum fl__source_outcome check_transactions(struct fl__source *connection)
{
    struct fl__draft draft = {.size = 0};
    fl__draft_command(&draft, &(struct fl__word){"MULTI", 5}, 1);
    fl__draft_command(&draft, &(struct fl__word){"EXEC", 4}, 1);
    const enum fl__source_outcome outcome = fl__source_request(connection, &draft, 2);
    fl__draft_release(&draft);
    return outcome;
}

enum fl__source_outcome fl__probe_send(struct fl__followed *followed, struct fl__source *connection)
{
    struct fl__draft draft = {.size = 0};
    enum fl__source_outcome outcome =
        followed->probe_key[0] != '\0' ? FL__ANSWERED : check_transactions(connection);
    if (outcome == FL__ANSWERED && followed->probe_key[0] == '\0')
        outcome = choose_key(followed, connection);
    if (outcome != FL__ANSWERED)
        return outcome;
    fl__draft_command(&draft, &(struct fl__word){"MULTI", 5}, 1);
    for (unsigned step = 1; step < STEP_COUNT; step++) {
        write_step(&draft, step, followed->probe_key);
        write_step(&draft, 0, followed->probe_key);
    }
    fl__draft_command(&draft, &(struct fl__word){"EXEC", 4}, 1);
    followed->probe_events = 0;
    outcome = fl__source_request(connection, &draft, 2 * STEP_COUNT);
    fl__draft_release(&draft);
    return outcome;
}

bool fl__probe_hear(struct fl__followed *followed, const char *event, struct fl__word key)
{
    if (key.size == 0 || key.size != strlen(followed->probe_key) ||
        memcmp(key.text, followed->probe_key, key.size) != 0)
        return false;
    for (unsigned step = 0; step < STEP_COUNT; step++)
        followed->probe_events |= (unsigned)(strcmp(event, steps[step].command) == 0) << step;
    return true;
}

const char *fl__probe_missing(const struct fl__followed *followed)
{
    for (unsigned step = 0; step < STEP_COUNT; step++) {
        if ((followed->probe_events >> step & 1) == 0)
            return steps[step].command;
    }
    return NULL;
}
