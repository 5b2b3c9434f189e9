/* cli_accept_test.c - the program `fairlead` and a real replica whose application has changed its results. */
#include <fairlead/replica.h>

#include "support/abort_on_failure.h"
#include "support/place.h"
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ADMIN "127.0.0.1:24191"

struct counter {
    int value, step;
    const char *release;
};

static char said[8000];

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)data, (void)size;
    (void)fl_output_write(result, state, sizeof(int));
}

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    struct counter *counter = state;
    counter->value += counter->step;
    query(state, command->data, command->size, result);
}

static bool save(void *state, struct fl_output *out)
{
    return fl_output_write(out, state, sizeof(int));
}

static bool load(void *state, struct fl_input *in)
{
    return fl_input_read(in, state, sizeof(int)) == sizeof(int);
}

static struct fl_replica *open_replica(const struct place *place, struct counter *counter)
{
    char directory[sizeof place->path + 8];
    struct fl_replica *replica;
    (void)snprintf(directory, sizeof directory, "%s/n1", place->path);
    const struct fl_replica_options options = {.directory = directory,
                                               .name = "n1",
                                               .members = "n1=127.0.0.1:24190",
                                               .admin = ADMIN,
                                               .release = counter->release};
    const struct fl_application application = {.name = "counter",
                                               .state = counter,
                                               .apply = apply,
                                               .query = query,
                                               .save = save,
                                               .load = load,
                                               .version = (uint32_t)counter->step,
                                               .stops_if_results_differ = true};
    assert_int_equal(fl_replica_open(&replica, &options, &application, NULL), FL_OK);
    return replica;
}

/* Returns the exit code; the output is in `said`. */
static int run(const char *verb, unsigned entry, const char *flags)
{
    char line[600], number[16] = "";
    if (entry != 0)
        (void)snprintf(number, sizeof number, "%u", entry);
    (void)snprintf(line, sizeof line, FL_BUILD_DIR "/fairlead %s %s %s --node " ADMIN " 2>&1 </dev/null",
                   verb, number, flags);
    FILE *program = popen(line, "r");
    assert_non_null(program);
    said[fread(said, 1, sizeof said - 1, program)] = '\0';
    const int status = pclose(program);
    return WEXITSTATUS(status);
}

/* Returns the text's place in the output. */
static const char *await(const char *verb, const char *text)
{
    for (int k = 0; k < 600; k++) {
        (void)run(verb, 0, "");
        if (strstr(said, text) != NULL)
            return strstr(said, text);
        usleep(100000);
    }
    fail_msg("\"%s\" is not said: %s", text, said);
    return said;
}

TEST(test_an_entry_with_new_results_is_never_skipped_but_can_be_accepted)
{
    struct place place;
    struct counter old = {.step = 1}, changed = {.step = 2};
    struct fl_result result;
    place_make(&place);
    struct fl_replica *replica = open_replica(&place, &old);
    for (int k = 0; k < 3; k++) /* Each entry has the digest of the one before. */
        assert_int_equal(fl_replica_write(replica, "+", 1, 0, NULL), FL_OK);
    fl_replica_free(replica);
    replica = open_replica(&place, &changed);
    const unsigned entry = (unsigned)strtoul(await("status", "n1: entry ") + strlen("n1: entry "), NULL, 10);
    assert_non_null(strstr(said, "application version: 2 on n1"));
    assert_int_equal(run("doctor", 0, ""), 5);
    assert_true(strstr(said, "Nothing is lost") && strstr(said, " --accept --node " ADMIN));
    assert_int_equal(run("skip", entry, "--force --yes"), 1);
    assert_non_null(strstr(said, "is never skipped"));
    assert_int_equal(run("skip", entry, "--accept"), 1); /* It has no terminal on which to ask. */
    assert_non_null(strstr(said, "changes acknowledged data"));
    assert_int_equal(run("skip", entry, "--accept --yes"), 0);
    assert_int_equal(fl_replica_read(replica, "?", 1, 0, &result), FL_OK);
    assert_int_equal(*(const int *)result.data, 6);
    free(result.data);
    (void)await("status", "healthy");
    fl_replica_free(replica);
    place_remove(&place);
}

TEST(test_a_cut_is_accepted_only_for_its_entry_and_after_a_warning)
{
    struct place place;
    struct counter old = {.step = 1, .release = "one"}, changed = {.step = 2, .release = "two"};
    struct fl_result result;
    char checkpoint[sizeof place.path + 32];
    place_make(&place);
    struct fl_replica *replica = open_replica(&place, &old);
    assert_int_equal(fl_replica_write(replica, "+", 1, 0, NULL), FL_OK);
    assert_int_equal(run("snapshot", 0, ""), 0);
    assert_int_equal(fl_replica_write(replica, "+", 1, 0, NULL), FL_OK);
    fl_replica_free(replica);
    (void)snprintf(checkpoint, sizeof checkpoint, "%s/n1/fairlead-checkpoint", place.path);
    assert_int_equal(unlink(checkpoint), 0); /* As after a kill, only the log has the second write. */
    replica = open_replica(&place, &changed);
    const unsigned entry = (unsigned)strtoul(await("doctor", " skip ") + strlen(" skip "), NULL, 10);
    assert_true(strstr(said, "(one)") && strstr(said, " --accept --node " ADMIN));
    assert_int_equal(run("status", 0, "-o json"), 3);
    assert_non_null(strstr(said, "\"two\""));
    assert_int_equal(run("skip", entry, "--force --yes"), 1);
    assert_int_equal(run("skip", entry + 1, "--accept --yes"), 1);
    assert_int_equal(run("skip", entry, "--accept"), 1);
    assert_non_null(strstr(said, "changes acknowledged data"));
    assert_int_equal(run("skip", entry, "--accept --yes"), 0);
    assert_int_equal(fl_replica_read(replica, "?", 1, 0, &result), FL_OK);
    assert_int_equal(*(const int *)result.data, 3);
    free(result.data);
    fl_replica_free(replica);
    place_remove(&place);
}
