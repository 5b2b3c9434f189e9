/* build.c - the id and the label of a build: see build.h. */
#include "replica/build.h"

#include "host/common/report.h"
#include "io/program_build.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NOT_SET 0 /* The hash of an option that is not set. */
#define DIGIT_COUNT 8

static uint32_t hash_of(const char *text)
{
    if (!text || text[0] == '\0')
        return NOT_SET;
    return (uint32_t)(fl__snapshot_checksum(text, strlen(text)) % UINT32_MAX) + 1; /* Never NOT_SET. */
}

/* The digits of a label stand for themselves, so that a repaired program can claim a default build. */
static uint32_t find_code(const char *text, uint32_t default_code)
{
    if (hash_of(text) == NOT_SET)
        return default_code;
    const bool is_digits = strlen(text) == DIGIT_COUNT && strspn(text, "0123456789abcdef") == DIGIT_COUNT;
    const uint32_t number = is_digits ? (uint32_t)strtoul(text, NULL, 16) : NOT_SET;
    return number != NOT_SET ? number : hash_of(text);
}

struct fl__build fl__build_make(const struct fl_replica_options *options, uint32_t default_code)
{
    const uint64_t name = (uint64_t)hash_of(options->release) << 32;
    const uint32_t code = find_code(options->build, default_code);
    struct fl__build build = {.id = name | code, .previous_id = name | hash_of(options->build)};
    /* Such as "v2 1a2b3c4d". */
    (void)snprintf(build.label, sizeof build.label, "%.50s%s%08" PRIx32, name ? options->release : "",
                   name ? " " : "", code);
    for (char *at = build.label; *at; at++)
        if (*at < ' ' || *at > '~')
            *at = '?'; /* The label goes into logs and terminals. */
    return build;
}

int fl__build_find(const struct fl_replica_options *options, const struct fl_application *application,
                   struct fl__build *out, struct fl_error_report *report)
{
    uint32_t code = NOT_SET;
    if (hash_of(options->build) == NOT_SET) {
        const uintptr_t apply =
            application->apply_pack ? (uintptr_t)application->apply_pack : (uintptr_t)application->apply;
        struct fl__program_problem problem;
        if (!fl__program_build(apply, &code, &problem))
            return fl__report(
                report, FL_EINVAL,
                "the program's build cannot be computed from %s: %s\n"
                "  do     set the option `build` to a text that changes with each edit, such as "
                "the commit's id",
                problem.path, problem.why);
    }
    *out = fl__build_make(options, code);
    return FL_OK;
}

int fl_replica_describe_build(const struct fl_replica_options *options,
                              const struct fl_application *application, char *text, size_t size)
{
    struct fl__build build;
    if (!options || !text || size == 0 || (!application && hash_of(options->build) == NOT_SET))
        return FL_EINVAL;
    const int result = fl__build_find(options, application, &build, &(struct fl_error_report){0});
    (void)snprintf(text, size, "%s", result == FL_OK ? build.label : "");
    return result;
}
