/* pack_reader.c - struct fl_pack: see pack_reader.h. */
#include "replica/pack_reader.h"

#include "base/pack_format.h"

#include <stdio.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define HELD_RESULTS_MAX ((size_t)256 << 10) /* Further queries wait until these bytes are delivered. */

static inline const struct fl_command *next_command(struct fl_pack *pack)
{
    const uint8_t *at = pack->rest.data, *end = at + pack->rest.size;
    struct fl__pack_command packed;
    uint8_t place[8];
    if (pack->activity) {
        fl__activity_step(pack->activity);
        if (at != end && fl__activity_must_stop(pack->activity)) {
            fl_pack_fail(pack, FL__PACK_STOPPED);
            return NULL;
        }
    }
    do {
        if (!fl__pack_next(&at, end, &packed))
            return NULL;
        pack->rest = (struct fl_io_buffer){at, (size_t)(end - at)};
        fl__store64(place, pack->place++);
    } while (packed.is_canceled);
    pack->command.data = packed.data;
    pack->command.size = packed.size;
    /* The command's place in the pack gives each command of the entry a seed of its own. */
    pack->command.seed = XXH3_64bits_withSeed(place, sizeof place, pack->seed);
    return &pack->command;
}

const struct fl_command *fl_pack_next(struct fl_pack *pack)
{
    fl_require(pack, "`pack` must not be NULL");
    return pack->is_read && pack->results.bytes.size >= HELD_RESULTS_MAX ? NULL : next_command(pack);
}

void fl_pack_add_result(struct fl_pack *pack, const void *data, size_t size)
{
    fl_require(pack && (data || size == 0), "`pack` and `data` must not be NULL");
    const size_t begin = fl__result_begin(&pack->results);
    (void)fl_output_write(&pack->results, data, size);
    fl__result_end(&pack->results, begin);
    pack->result_count++;
}

void fl_pack_not_yet(struct fl_pack *pack)
{
    fl_require(pack && pack->is_read, "`pack` must be that of query_pack(): a command cannot wait");
    fl__result_end_not_yet(&pack->results, fl__result_begin(&pack->results));
    pack->result_count++;
    pack->waiting_count++;
}

/* The output of apply() or query() has its pack as context. The output of save() has `flush`, or no
 * context. */
static bool is_of_pack(const struct fl_output *result)
{
    return result && result->context && !result->flush;
}

static bool is_of_query(const struct fl_output *result)
{
    return is_of_pack(result) && ((const struct fl_pack *)result->context)->is_read;
}

const struct fl_command *fl_query_command(const struct fl_output *result)
{
    fl_require(is_of_query(result), "`result` must be that of query()");
    return &((const struct fl_pack *)result->context)->command;
}

void fl_output_not_yet(struct fl_output *result)
{
    fl_require(is_of_query(result), "`result` must be that of query()");
    ((struct fl_pack *)result->context)->waiting_count++;
}

void fl_pack_summarize(struct fl_pack *pack, const char *text)
{
    fl_require(pack && text, "`pack` and `text` must not be NULL");
    pack->is_summarized = true;
    if (text[0] == '\0')
        return;
    pack->summary_hash =
        XXH3_64bits_withSeed(text, strcspn(text, ":"), pack->summary_hash + pack->result_count);
    if (pack->summary[0] == '\0')
        (void)snprintf(pack->summary, sizeof pack->summary, "%s", text);
}

void fl_pack_fail(struct fl_pack *pack, const char *why)
{
    fl_require(pack, "`pack` must not be NULL");
    if (!why || why[0] == '\0') /* An empty text would mean that the pack has not failed. */
        why = pack->is_read ? "it gives no reason" : "apply_pack() has failed";
    (void)snprintf(pack->failure, sizeof pack->failure, "%s", why);
}

void fl_apply_fail(struct fl_output *result, const char *why)
{
    fl_require(is_of_pack(result), "`result` must be that of apply() or query()");
    const bool has_reason = why && why[0] != '\0';
    if (!has_reason && !is_of_query(result))
        why = "apply() has failed";
    fl_pack_fail(result->context, why);
}

static void run_query(struct fl_pack *pack, const struct fl_application *application, void *state,
                      size_t begin)
{
    const uint64_t waiting_count = pack->waiting_count;
    application->query(state, pack->command.data, pack->command.size, &pack->results);
    if (pack->waiting_count == waiting_count)
        fl__result_end(&pack->results, begin);
    else
        fl__result_end_not_yet(&pack->results, begin);
}

/* For an application without apply_pack() or query_pack(). */
static void run_each(struct fl_pack *pack, const struct fl_application *application, void *state)
{
    for (const struct fl_command *command; !pack->failure[0] && (command = next_command(pack));) {
        const size_t begin = fl__result_begin(&pack->results);
        if (pack->is_read) {
            run_query(pack, application, state, begin);
        } else {
            application->apply(state, command, &pack->results);
            fl__result_end(&pack->results, begin);
        }
    }
}

void fl__pack_run(struct fl_pack *pack, const struct fl_application *application, void *state, bool is_read)
{
    void (*run_all)(void *, struct fl_pack *) = is_read ? application->query_pack : application->apply_pack;
    pack->results.context = pack;
    pack->is_read = is_read;
    if (run_all)
        run_all(state, pack);
    else
        run_each(pack, application, state);
    if (pack->results.bytes.failed || pack->failure[0])
        fl__buffer_release(&pack->results.bytes);
}
