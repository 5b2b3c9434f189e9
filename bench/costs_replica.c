/* costs_replica.c - writes of a lone replica, for costs.py: costs_replica DIRECTORY PORT COUNT [BUILD].
 *
 * It makes COUNT blocking writes of 256 bytes to warm up, and lets callgrind count as many more. */
#include <fairlead/replica.h>
#include <stdio.h>
#include <stdlib.h>
#include <valgrind/callgrind.h>

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state;
    (void)fl_output_write(result, command->data, 8);
}

static void query(void *state, const void *question, size_t size, struct fl_output *result)
{
    (void)state, (void)question, (void)size, (void)result;
}

static bool save(void *state, struct fl_output *out)
{
    (void)state, (void)out;
    return true;
}

static bool load(void *state, struct fl_input *in)
{
    (void)state, (void)in;
    return true;
}

static void check(int error, const char *text)
{
    if (error == FL_OK)
        return;
    fprintf(stderr, "error: %s\n", text ? text : fl_replica_error_text(error));
    exit(1);
}

static void write_commands(struct fl_replica *replica, long count)
{
    static const char command[256];
    for (struct fl_result result; count > 0; count--) {
        check(fl_replica_write(replica, command, sizeof command, 0, &result), NULL);
        free(result.data);
    }
}

int main(int count, char **words)
{
    struct fl_replica *replica;
    struct fl_error_report report;
    char members[64];
    check(count == 4 || count == 5 ? FL_OK : FL_EINVAL, "the arguments are DIRECTORY PORT COUNT [BUILD]");
    snprintf(members, sizeof members, "n1=127.0.0.1:%s", words[2]);
    struct fl_replica_options options = {.directory = words[1], .name = "n1", .members = members};
    struct fl_application application = {
        .name = "costs", .apply = apply, .query = query, .save = save, .load = load};
    application.is_canonical = count == 5;
#ifndef LACKS_TRIALS
    options.build = words[4];
#endif
    check(fl_replica_open(&replica, &options, &application, &report), report.text);
    write_commands(replica, strtol(words[3], NULL, 10));
    CALLGRIND_ZERO_STATS;
    write_commands(replica, strtol(words[3], NULL, 10));
    CALLGRIND_DUMP_STATS;
    _Exit(0);
}
