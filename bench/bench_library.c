/* bench_library.c - libfairlead with its default options, under the load of library_load.h. It uses only what
 * release 0.3.0 had, so library.sh can link it with an older library too. */
#include <fairlead/node.h>

#include "library_load.h"

struct member {
    struct load load;
    struct fl_node *node;
    struct fl_request *requests;
    char *commands;    /* One for each request. */
    bool has_commands; /* A later leader does not measure again. */
};

static void propose(struct member *member, struct fl_request *request)
{
    char *command = member->commands + (size_t)(request - member->requests) * member->load.size;
    load_number(&member->load, command);
    const int error = fl_node_propose(member->node, request, command, member->load.size);
    if (error != FL_OK)
        load_fail(fl_error_text(error));
}

static void begin_if_leading(struct member *member)
{
    struct fl_node_status status;
    fl_node_status(member->node, &status);
    if (status.role != FL_LEADER)
        return;
    member->has_commands = true;
    load_begin(&member->load);
    for (size_t k = 0; k < member->load.in_flight; k++)
        propose(member, &member->requests[k]);
}

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct member *member = state;
    member->has_commands |= entry->data != NULL;
    if (entry->data)
        load_apply(&member->load, entry->data, entry->size);
    if (request) {
        load_count(&member->load);
        propose(member, request);
    } else if (!member->has_commands) {
        begin_if_leading(member);
    }
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    (void)state, (void)request;
    load_fail(fl_error_text(outcome));
}

int main(int count, char **words)
{
    struct member member = {0};
    struct fl_node_member members[MEMBERS] = {0};
    struct fl_node_options options;
    struct fl_error_report report;
    struct fl_io *io;
    load_start(&member.load, count, words);
    member.requests = calloc(member.load.in_flight, sizeof *member.requests);
    member.commands = calloc(member.load.in_flight, member.load.size);
    if (!member.requests || !member.commands ||
        (fl_io_uring_create(&io) != FL_OK && fl_io_uv_create(&io) != FL_OK))
        load_fail("out of memory");
    for (int k = 0; k < MEMBERS; k++) {
        snprintf(members[k].name, sizeof members[k].name, "n%d", k);
        snprintf(members[k].address, sizeof members[k].address, "%s", member.load.addresses[k]);
    }
    fl_node_options_init(&options);
    options.directory = member.load.directory;
    options.name = members[member.load.place].name;
    options.listen = members[member.load.place].address;
    options.members = members;
    options.member_count = MEMBERS;
    options.cluster_id = (const uint8_t *)"library benchmark";
    options.campaign_first = member.load.place == 0;
    const struct fl_machine machine = {.state = &member, .apply = apply, .answer = answer};
    if (fl_node_open(&member.node, io, &options, &machine, &report) != FL_OK)
        load_fail(report.text);
    fl_io_uv_run(io);
    load_fail("the engine has stopped");
}
