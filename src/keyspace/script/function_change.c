/* function_change.c - command bodies: FUNCTION LOAD, RESTORE, DELETE and FLUSH.
 *
 * Each command makes a set of the libraries that it adds, and from that the set that there will be. The
 * state changes only in the last step, so a command that fails changes nothing. A payload of RESTORE brings
 * only code: its libraries are compiled and run as those of LOAD are. function_list.c describes the
 * payload. */
#include "keyspace/dump/dump.h"
#include "keyspace/dump/rdb_file.h"
#include "keyspace/entry/levels.h"
#include "keyspace/library/libraries.h"
#include "keyspace/library/library_header.h"
#include "keyspace/script/function.h"
#include "keyspace/script/sandbox.h"
#include "keyspace/store/call.h"
#include "keyspace/store/state.h"
#include "keyspace/store/undo.h"
#include "keyspace/store/work.h"
#include "resp/limits.h"
#include "resp/reply.h"

#include <string.h>

/* These numbers decide which entries are refused: see store/cost.h. */
#define LIBRARY_COST 6000
#define CODE_BYTE_COST 10    /* For the digest. */
#define RECORD_BYTE_COST 4   /* For making a set: copying, and comparing names. */
#define FUNCTION_COST 1000   /* Likewise: sorting. */
#define KEPT_LIBRARY_COST 40 /* For a library that two sets share, */
#define KEPT_FUNCTION_COST 6 /* and for each of its functions. */

#define OLDEST_LIBRARY_TYPE 246 /* Of release candidates of Redis 7.0. */

/* What happens to the libraries that are there. */
enum policy { APPEND, REPLACE, FLUSH };

/* ---------------------------------------------------------------------------------------------- a new set */

/* `is_alone`: the new libraries exceed a limit even without the present ones. */
static bool refuse_size(const struct fl__call *call, bool is_alone)
{
    fl__work_refuse(call, "ERR all libraries together may have %u MiB and %u functions; %s" FL__TOO_BIG,
                    FL__LIBRARIES_SIZE_MAX >> 20, FL__FUNCTIONS_MAX,
                    is_alone ? "the new code alone has more: shorten it"
                             : "remove unused ones with FUNCTION DELETE");
    return false;
}

static bool refuse_name(const struct fl__call *call, const char *before, struct fl__bytes name,
                        const char *after)
{
    fl__reply_error_format(call->reply, "ERR %s%.*s%s already exists", before, fl__library_shown_size(name),
                           name.data, after);
    return false;
}

/* Answers FL_ETOOBIG and FL_ENOMEM. False: the call has its error reply. */
static bool check_made(struct fl__call *call, int error, bool is_alone)
{
    if (error == FL_ETOOBIG)
        return refuse_size(call, is_alone);
    if (error != FL_OK)
        fl__call_fail(call);
    return error == FL_OK;
}

/* False: the call has its error reply. */
static bool make_set(struct fl__call *call, const struct fl__reply *records, struct fl__libraries **out)
{
    struct fl__name_clash clash;
    if (!fl__work_charge(call, RECORD_BYTE_COST * (uint64_t)records->size))
        return false;
    const int error =
        records->failed ? FL_ENOMEM
                        : fl__libraries_create((struct fl__bytes){records->data, records->size}, out, &clash);
    if (error == FL_EINVAL) {
        const struct fl__bytes name = {clash.name, (size_t)clash.size};
        return clash.is_function ? refuse_name(call, "Function ", name, "")
                                 : refuse_name(call, "Library '", name, "'");
    }
    if (!check_made(call, error, true))
        return false;
    if (fl__work_charge(call, FUNCTION_COST * (uint64_t)fl__libraries_function_count(*out)))
        return true;
    fl__libraries_release(*out);
    return false;
}

/* Takes the reference. */
static void install(struct fl__store *store, struct fl__libraries *libraries)
{
    if (store->undo.is_active)
        fl__undo_save_libraries(store);
    fl__libraries_release(store->libraries);
    store->libraries = libraries;
}

/* What a command takes out of the present set, and puts into it. */
struct change {
    const struct fl__libraries *present, *added;
    const struct fl__library *deleted; /* Instead of `added`. */
    size_t removed_size;
    uint32_t removed_function_count;
};

static void count_removed(struct change *change, const struct fl__library *library)
{
    change->removed_size += library != NULL ? library->record.size : 0;
    change->removed_function_count += library != NULL ? library->function_count : 0;
}

/* Entries below FL__FUNCTION_COST_LEVEL count as if the whole set were made from its records. False: the call
 * has its error reply. */
static bool apply_change(struct fl__call *call, const struct change *change)
{
    const struct fl__libraries *present = change->present;
    const bool counts_all = call->store->level < FL__FUNCTION_COST_LEVEL;
    const uint64_t size =
        fl__libraries_size(present) - change->removed_size + fl__libraries_size(change->added);
    const uint64_t units = FUNCTION_COST * (uint64_t)change->removed_function_count +
                           KEPT_LIBRARY_COST * (uint64_t)fl__libraries_count(present) +
                           KEPT_FUNCTION_COST * (uint64_t)fl__libraries_function_count(present);
    struct fl__libraries *all;
    if (!fl__work_charge(call, counts_all ? RECORD_BYTE_COST * size : units) ||
        !check_made(call,
                    change->deleted != NULL ? fl__libraries_remove(present, change->deleted, &all)
                                            : fl__libraries_merge(present, change->added, &all),
                    false))
        return false;
    if (counts_all && !fl__work_charge(call, FUNCTION_COST * (uint64_t)fl__libraries_function_count(all))) {
        fl__libraries_release(all);
        return false;
    }
    install(call->store, all);
    return true;
}

/* Whether the new libraries fit beside those that stay. False: the call has its error reply. */
static bool check_names(const struct fl__call *call, const struct fl__libraries *added, enum policy policy)
{
    const struct fl__libraries *present = call->store->libraries;
    for (uint32_t k = 0; policy == APPEND && k < fl__libraries_count(added); k++) {
        if (fl__libraries_find(present, added->list[k]->name) != NULL)
            return refuse_name(call, "Library ", added->list[k]->name, "");
    }
    for (uint32_t k = 0; policy != FLUSH && k < fl__libraries_function_count(added); k++) {
        const struct fl__function *other = fl__libraries_find_function(present, added->functions[k]->name);
        if (other != NULL && fl__libraries_find(added, other->library->name) == NULL)
            return refuse_name(call, "Function ", added->functions[k]->name, "");
    }
    return true;
}

/* Adds the libraries of the records to the state. False: the call has its error reply. */
static bool merge(struct fl__call *call, const struct fl__reply *records, enum policy policy)
{
    struct fl__libraries *added;
    if (!make_set(call, records, &added))
        return false;
    struct change change = {.present = policy != FLUSH ? call->store->libraries : NULL, .added = added};
    for (uint32_t k = 0; k < fl__libraries_count(added); k++)
        count_removed(&change, fl__libraries_find(change.present, added->list[k]->name));
    const bool is_merged = check_names(call, added, policy) && apply_change(call, &change);
    fl__libraries_release(added);
    return is_merged;
}

/* Runs a library that has its name and code, and appends its record. False: the call has its error reply. */
static bool add_record(struct fl__call *call, struct fl__library library, struct fl__reply *records)
{
    uint8_t digest[FL__SHA1_SIZE];
    struct fl__reply table;
    if (records->size + library.code.size > FL__LIBRARIES_SIZE_MAX)
        return refuse_size(call, true);
    struct fl__sandbox *sandbox = fl__sandbox_for(call);
    if (sandbox == NULL ||
        !fl__work_charge(call, LIBRARY_COST + CODE_BYTE_COST * (uint64_t)library.code.size))
        return false;
    fl__library_digest(library.code, digest);
    fl__reply_init(&table, 2, SIZE_MAX / 4);
    bool is_added = fl__sandbox_load_library(sandbox, call, fl__library_body(library.code), digest, &table);
    if (is_added && table.failed)
        fl__call_fail(call);
    else if (is_added && table.size == 0)
        fl__reply_error(call->reply, "ERR No functions registered");
    is_added = is_added && table.size > 0;
    library.digest = digest;
    library.table = (struct fl__bytes){table.data, table.size};
    if (is_added)
        fl__library_write(&library, records);
    fl__reply_release(&table);
    return is_added;
}

/* --------------------------------------------------------------------------------- LOAD, DELETE and FLUSH */

void fl__function_load(struct fl__call *call)
{
    struct fl__library library = {.code = call->args[call->arg_count - 1]};
    struct fl__reply records;
    const enum policy policy = call->arg_count > 3 ? REPLACE : APPEND;
    for (uint32_t k = 2; k < call->arg_count - 1; k++) {
        if (fl__bytes_is(call->args[k], "replace"))
            continue;
        fl__reply_error_format(call->reply, "ERR Unknown option given: %.*s",
                               fl__library_shown_size(call->args[k]), call->args[k].data);
        return;
    }
    if (!fl__library_read_header(library.code, &library.name, call->reply))
        return;
    if (policy == APPEND && fl__libraries_find(call->store->libraries, library.name) != NULL) {
        (void)refuse_name(call, "Library '", library.name, "'");
        return;
    }
    fl__reply_init(&records, 2, SIZE_MAX / 4);
    if (add_record(call, library, &records) && merge(call, &records, policy))
        fl__reply_bulk(call->reply, library.name);
    fl__reply_release(&records);
}

void fl__function_delete(struct fl__call *call)
{
    const struct fl__libraries *present = call->store->libraries;
    struct change change = {.present = present, .deleted = fl__libraries_find(present, call->args[2])};
    count_removed(&change, change.deleted);
    if (change.deleted == NULL)
        fl__reply_error(call->reply, "ERR Library not found");
    else if (apply_change(call, &change))
        fl__reply_ok(call->reply);
}

static bool check_flush(const struct fl__command_table *table, const struct fl__bytes *args,
                        uint32_t arg_count, struct fl__reply *error)
{
    if (arg_count > 3)
        fl__command_complain_count(table, args, error);
    else if (arg_count == 3 && !fl__bytes_is(args[2], "sync") && !fl__bytes_is(args[2], "async"))
        fl__reply_error(error, "ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
    else
        return true;
    return false;
}

void fl__function_flush(struct fl__call *call)
{
    if (!check_flush(call->store->table, call->args, call->arg_count, call->reply))
        return;
    install(call->store, NULL);
    fl__reply_ok(call->reply);
}

/* ------------------------------------------------------------------------------------------------ RESTORE */

static bool reject(const struct fl__call *call, const char *error)
{
    fl__reply_error(call->reply, error);
    return false;
}

/* False: the call has its error reply. */
static bool read_policy(const struct fl__call *call, enum policy *policy)
{
    static const char *const names[] = {[APPEND] = "append", [REPLACE] = "replace", [FLUSH] = "flush"};
    if (call->arg_count > 4) {
        fl__command_complain_count(call->store->table, call->args, call->reply);
        return false;
    }
    for (*policy = APPEND; *policy <= FLUSH; ++*policy) {
        if (call->arg_count == 3 || fl__bytes_is(call->args[3], names[*policy]))
            return true;
    }
    return reject(call, "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
}

/* Checks the footer; *body is what stands before it. False: the call has its error reply. */
static bool open_payload(const struct fl__call *call, struct fl__bytes payload, struct fl__bytes *body)
{
    const char *error = "ERR DUMP payload version or checksum are wrong";
    char footer[FL__DUMP_FOOTER_SIZE];
    if (payload.size < sizeof footer || !fl__dump_take(&payload, payload.size - sizeof footer, body))
        return reject(call, error);
    if (!fl__work_charge(call, (FL__COST_CHECKSUM + FL__COST_UNPACK) * (uint64_t)body->size))
        return false;
    const uint32_t version = (uint32_t)fl__load_number(payload.data, 2);
    fl__dump_write_footer(call->store, version, footer, body, 1);
    return (fl__rdb_is_known_version(version) && memcmp(footer, payload.data, sizeof footer) == 0) ||
           reject(call, error);
}

/* Takes the next library from a body that is not empty. False: the call has its error reply. */
static bool take_code(struct fl__call *call, struct fl__bytes *body, struct fl__dump_text *code)
{
    const uint8_t type = (uint8_t)body->data[0];
    struct fl__dump string;
    *body = (struct fl__bytes){body->data + 1, body->size - 1};
    if (type != FL__RDB_LIBRARY)
        return reject(call, type == OLDEST_LIBRARY_TYPE ? "ERR Pre-GA function format not supported"
                                                        : "ERR given type is not a function");
    if (!fl__dump_take_string(body, &string))
        return reject(call, "ERR Failed loading library payload");
    if (string.size > FL__LIBRARIES_SIZE_MAX)
        return refuse_size(call, true);
    if (!fl__work_charge(call, FL__COST_UNPACK * string.size))
        return false;
    if (fl__dump_text_set(code, &string))
        return true;
    fl__call_fail(call);
    return false;
}

void fl__function_restore(struct fl__call *call)
{
    struct fl__dump_text code = {0};
    struct fl__reply records;
    struct fl__bytes body, name;
    enum policy policy;
    if (!read_policy(call, &policy) || !open_payload(call, call->args[2], &body))
        return;
    fl__reply_init(&records, 2, SIZE_MAX / 4);
    bool is_valid = true;
    while (is_valid && body.size > 0)
        is_valid = take_code(call, &body, &code) && fl__library_read_header(code.bytes, &name, call->reply) &&
                   add_record(call, (struct fl__library){.name = name, .code = code.bytes}, &records);
    if (is_valid && merge(call, &records, policy))
        fl__reply_ok(call->reply);
    fl__dump_text_release(&code);
    fl__reply_release(&records);
}
