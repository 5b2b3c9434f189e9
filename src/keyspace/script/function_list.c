/* function_list.c - command bodies: FUNCTION LIST, STATS and DUMP, which only read the libraries.
 *
 * The payload of DUMP is Redis': for each library the byte 245 and its code as a string of the RDB format,
 * then the footer of dump.c. */
#include "base/glob.h"
#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_file.h"
#include "keyspace/dump/rdb_write.h"
#include "keyspace/entry/levels.h"
#include "keyspace/library/libraries.h"
#include "keyspace/library/library_header.h"
#include "keyspace/script/function.h"
#include "keyspace/store/call.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

/* These numbers decide which entries are refused: see store/cost.h. */
#define BYTE_COST 3
#define FUNCTION_COST 400
#define MATCH_STEP_COST 8 /* LIST matches each name twice. */

#define ENGINE "LUA"

/* False: the call was refused. */
static bool charge_all(const struct fl__call *call)
{
    const struct fl__libraries *libraries = call->store->libraries;
    return fl__work_charge(call, BYTE_COST * (uint64_t)fl__libraries_size(libraries) +
                                     FUNCTION_COST * (uint64_t)fl__libraries_function_count(libraries));
}

/* --------------------------------------------------------------------------------------------------- LIST */

struct list_options {
    bool has_code;
    struct fl__bytes pattern; /* data NULL: all libraries. */
};

static bool read_list_options(const struct fl__bytes *args, uint32_t arg_count, bool may_repeat,
                              struct list_options *out, struct fl__reply *error)
{
    *out = (struct list_options){0};
    for (uint32_t k = 2; k < arg_count; k++) {
        if (fl__bytes_is(args[k], "withcode") && (may_repeat || !out->has_code)) {
            out->has_code = true;
        } else if (!fl__bytes_is(args[k], "libraryname") || (!may_repeat && out->pattern.data != NULL)) {
            fl__reply_error_format(error, "ERR Unknown argument %.*s", fl__library_shown_size(args[k]),
                                   args[k].data);
            return false;
        } else if (++k == arg_count) {
            fl__reply_error(error, "ERR library name argument was not given");
            return false;
        } else {
            out->pattern = args[k].size > 0 ? args[k] : fl__bytes_of("");
        }
    }
    return true;
}

static void reply_function(struct fl__reply *reply, const struct fl__function *function)
{
    fl__reply_map(reply, 3);
    fl__reply_text(reply, "name");
    fl__reply_bulk(reply, function->name);
    fl__reply_text(reply, "description");
    if (function->description.data != NULL)
        fl__reply_bulk(reply, function->description);
    else
        fl__reply_null(reply);
    fl__reply_text(reply, "flags");
    fl__reply_set(reply, (size_t)__builtin_popcount(function->flags));
    for (int bit = 0; bit < FL__FUNCTION_FLAG_COUNT; bit++) {
        if (function->flags >> bit & 1)
            fl__reply_status(reply, fl__function_flag_names[bit]);
    }
}

static void reply_library(struct fl__reply *reply, const struct fl__library *library, bool has_code)
{
    struct fl__function function;
    fl__reply_map(reply, has_code ? 4 : 3);
    fl__reply_text(reply, "library_name");
    fl__reply_bulk(reply, library->name);
    fl__reply_text(reply, "engine");
    fl__reply_text(reply, ENGINE);
    fl__reply_text(reply, "functions");
    fl__reply_array(reply, library->function_count);
    for (struct fl__bytes table = library->table; fl__function_take(&table, &function);)
        reply_function(reply, &function);
    if (!has_code)
        return;
    fl__reply_text(reply, "library_code");
    fl__reply_bulk(reply, library->code);
}

static bool is_listed(const struct fl__library *library, const struct list_options *options, uint64_t *steps)
{
    return options->pattern.data == NULL || fl__glob_match(options->pattern, library->name, true, steps);
}

void fl__function_list(struct fl__call *call)
{
    const struct fl__libraries *libraries = call->store->libraries;
    struct list_options options;
    uint64_t steps = FL__GLOB_STEPS_MAX;
    size_t count = 0;
    if (!read_list_options(call->args, call->arg_count, !fl__call_knows(call, FL__NEWER_OPTIONS_LEVEL),
                           &options, call->reply) ||
        !charge_all(call))
        return;
    for (uint32_t k = 0; k < fl__libraries_count(libraries) && steps > 0; k++)
        count += is_listed(libraries->list[k], &options, &steps);
    if (!fl__work_charge(call, MATCH_STEP_COST * (FL__GLOB_STEPS_MAX - steps)))
        return;
    if (steps == 0) {
        fl__reply_error(call->reply, FL__ERROR_STEPS);
        return;
    }
    steps = FL__GLOB_STEPS_MAX;
    fl__reply_array(call->reply, count);
    for (uint32_t k = 0; k < fl__libraries_count(libraries); k++) {
        if (is_listed(libraries->list[k], &options, &steps))
            reply_library(call->reply, libraries->list[k], options.has_code);
    }
}

/* ----------------------------------------------------------------------------------------- STATS and DUMP */

/* No command runs beside a function, so none is ever found running. */
void fl__function_stats(struct fl__call *call)
{
    const struct fl__libraries *libraries = call->store->libraries;
    struct fl__reply *reply = call->reply;
    fl__reply_map(reply, 2);
    fl__reply_text(reply, "running_script");
    fl__reply_null(reply);
    fl__reply_text(reply, "engines");
    fl__reply_map(reply, 1);
    fl__reply_text(reply, ENGINE);
    fl__reply_map(reply, 2);
    fl__reply_text(reply, "libraries_count");
    fl__reply_integer(reply, fl__libraries_count(libraries));
    fl__reply_text(reply, "functions_count");
    fl__reply_integer(reply, fl__libraries_function_count(libraries));
}

/* Appends the payload of FUNCTION DUMP. */
static void write_payload(struct fl__store *store, struct fl__reply *out)
{
    char footer[FL__DUMP_FOOTER_SIZE];
    for (uint32_t k = 0; k < fl__libraries_count(store->libraries); k++) {
        fl__rdb_put_fixed(out, FL__RDB_LIBRARY, 1);
        fl__rdb_put_string(out, store->libraries->list[k]->code);
    }
    const struct fl__bytes body = {out->data, out->size};
    fl__dump_write_footer(store, FL__RDB_VERSION, footer, &body, body.size > 0);
    fl__reply_raw(out, (struct fl__bytes){footer, sizeof footer});
}

void fl__function_dump(struct fl__call *call)
{
    struct fl__reply payload;
    if (!charge_all(call) || call->reply == NULL)
        return;
    fl__reply_init(&payload, 2, SIZE_MAX / 4);
    write_payload(call->store, &payload);
    if (payload.failed)
        fl__call_fail(call);
    else
        fl__reply_bulk(call->reply, (struct fl__bytes){payload.data, payload.size});
    fl__reply_release(&payload);
}
