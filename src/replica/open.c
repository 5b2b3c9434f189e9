/* open.c - fl_replica_open() and fl_replica_free(): turn a replica's options into those of its node. */
#include "replica/threads.h"

#include "io/program_id.h"

#include <stdlib.h>
#include <string.h>

static void log_line(void *context, int level, const char *line)
{
    const struct fl_replica *replica = context;
    if (replica->options.log)
        replica->options.log(replica->options.context, level, line);
    else if (level <= FL_LOG_WARN)
        (void)fprintf(stderr, "fairlead: %s: %s\n", replica->node_options.name, line);
}

/* The library's own remedies name calls that a user of a replica does not make. */
static const char *find_phrase(enum fl_phrase which)
{
    if (which == FL_PHRASE_JOIN || which == FL_PHRASE_REPLACE)
        return "start the member with an empty directory";
    if (which == FL_PHRASE_GIVE_ADDRESSES)
        return "give each the addresses of all, in the option members:";
    if (which == FL_PHRASE_WITNESS)
        return "the witness option of `fairlead serve`"; /* A replica cannot be a witness. */
    return which == FL_PHRASE_MEMBER_LIST || which == FL_PHRASE_ADDRESS_HINTS ? "the option members" : NULL;
}

/* The node may open long after fl_replica_open() has returned. */
static int copy_texts(struct fl_replica *replica)
{
    struct fl_node_options *node = &replica->node_options;
    const char **const texts[] = {
        &node->directory, &node->name,  &node->listen,      &node->advertise,
        &node->client,    &node->admin, &node->application, &replica->member_options.list};
    const size_t count = sizeof texts / sizeof *texts;
    size_t size = 1;
    for (size_t k = 0; k < count; k++)
        size += *texts[k] ? strlen(*texts[k]) + 1 : 0;
    char *at = replica->texts = malloc(size);
    for (size_t k = 0; at && k < count; k++) {
        if (!*texts[k])
            continue;
        size = strlen(*texts[k]) + 1;
        *texts[k] = memcpy(at, *texts[k], size);
        at += size;
    }
    return at ? FL_OK : FL_ENOMEM;
}

static int set_options(struct fl_replica *replica)
{
    const struct fl_replica_options *options = &replica->options;
    struct fl_node_options *node = &replica->node_options;
    fl_node_options_init(node);
    node->directory = options->directory;
    node->name = options->name;
    node->listen = options->listen;
    node->insecure = options->insecure;
    node->admin = options->admin;
    node->application = replica->dispatcher.application.name;
    node->replace_outvoted_state = true;
    node->phrase = find_phrase;
    node->log = log_line;
    node->log_context = replica;
    replica->member_options.list = options->members;
    if (!fl__replica_crash_file_init(&replica->crashes, node))
        return FL_ENOMEM;
    fl__dispatcher_set_build(&replica->dispatcher, options, node);
    node->program_id += fl__program_libraries_id(); /* The callbacks, or what they call, may be in one. */
    fl__load_check_name_program(&replica->dispatcher, node->program_id);
    if (options->tune)
        options->tune(options->context, node, &replica->member_options);
    if (node->is_witness)
        return fl__report(&replica->report, FL_EINVAL,
                          "a replica cannot be a witness; run: fairlead serve --witness --application %s",
                          node->application);
    return copy_texts(replica);
}

/* The name of the first required option that is not set, or NULL. */
static const char *find_missing_option(const struct fl_replica_options *options)
{
    if (!options->directory)
        return "directory";
    if (!options->name)
        return "name";
    if (!options->members)
        return "members";
    return NULL;
}

static int start(struct fl_replica *replica, const struct fl_application *application)
{
    const struct fl_replica_options *options = &replica->options;
    struct fl_error_report *report = &replica->report;
    const char *missing = find_missing_option(options);
    if (missing)
        return fl__report(report, FL_EINVAL, "struct fl_replica_options has no %s", missing);
    int result = fl__dispatcher_init(&replica->dispatcher, &replica->driver, application,
                                     (struct fl__logger){log_line, replica}, options->queue_size_max, report);
    if (result == FL_OK)
        result = set_options(replica);
    return result == FL_OK ? fl__replica_threads_start(replica) : result;
}

int fl_replica_open(struct fl_replica **out, const struct fl_replica_options *options,
                    const struct fl_application *application, struct fl_error_report *report)
{
    report = report ? report : &(struct fl_error_report){0};
    *report = (struct fl_error_report){.error = FL_OK};
    if (out)
        *out = NULL;
    if (!out || !options || !application)
        return fl__report(report, FL_EINVAL, "`out`, `options` and `application` must not be NULL");
    struct fl_replica *replica = calloc(1, sizeof *replica);
    if (!replica)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    replica->options = *options;
    fl__replica_threads_init(replica);
    *out = replica; /* Callbacks may read it before this function returns. */
    const int result = start(replica, application);
    if (result == FL_OK)
        return FL_OK;
    (void)fl__report(report, result, "%s",
                     replica->report.text[0] ? replica->report.text : fl_error_text(result));
    fl_replica_free(replica);
    *out = NULL;
    return result;
}

void fl_replica_free(struct fl_replica *replica)
{
    if (!replica || fl__replica_is_forked(replica))
        return;
    fl_require(!fl__replica_is_in_callback(replica), "a callback cannot free its replica: stop it there");
    fl_replica_stop(replica);
    fl__replica_threads_release(replica);
    fl__dispatcher_release(&replica->dispatcher);
    fl__replica_crash_file_close(&replica->crashes);
    free(replica->texts);
    free(replica);
}
