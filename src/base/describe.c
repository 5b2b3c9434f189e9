/* describe.c - describes bytes of an unknown format in one line: see describe.h. */
#include "base/describe.h"

#include "base/hex.h"
#include "base/pack_format.h"
#include "base/search.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MAX 64
#define CUT_END "...\""

static size_t escape(unsigned char byte, char *out, size_t size)
{
    if (byte == '"' || byte == '\\')
        return (size_t)snprintf(out, size, "\\%c", byte);
    return (size_t)snprintf(out, size, "%s", FL__ESCAPED((char)byte, ""));
}

static void describe_bytes(const void *data, size_t size, char *out, size_t out_size)
{
    const unsigned char *bytes = data;
    size_t shown = 0;
    size_t used = (size_t)snprintf(out, out_size, "%zu byte%s", size, size == 1 ? "" : "s");
    if (size == 0 || used + sizeof ": \"" CUT_END > out_size)
        return;
    used += (size_t)snprintf(out + used, out_size - used, ": \"");
    while (shown < size && shown < SHOWN_MAX &&
           used + escape(bytes[shown], NULL, 0) + sizeof CUT_END <= out_size)
        used += escape(bytes[shown++], out + used, out_size - used);
    (void)snprintf(out + used, out_size - used, "%s", shown < size ? CUT_END : "\"");
}

static void describe_timer(const struct fl__pack_head *head, char *out, size_t out_size)
{
    const bool names_time = head->has_deadline && head->deadline_us < FL__DEADLINE_UNKNOWN;
    if (head->kind == FL__PACK_TIMER && names_time)
        (void)snprintf(out, out_size, "a timer, whose deadline %" PRIu64 " has passed", head->deadline_us);
    else if (head->kind == FL__PACK_TIMER)
        (void)snprintf(out, out_size, "a timer, whose deadline has passed");
    else if (names_time)
        (void)snprintf(out, out_size, "the timer of entry %" PRIu64 " found the deadline %" PRIu64,
                       head->floor, head->deadline_us);
    else
        (void)snprintf(out, out_size, "the timer of entry %" PRIu64 " found %s deadline", head->floor,
                       head->deadline_us == UINT64_MAX ? "no" : "an invalid");
}

void fl__bytes_describe(const void *data, size_t size, char *out, size_t out_size)
{
    struct fl__pack_head head;
    const int64_t count = fl__pack_command_count(data, size, &head);
    if (count < 0) {
        describe_bytes(data, size, out, out_size);
        return;
    }
    if (head.kind == FL__PACK_REGISTRATION) {
        (void)snprintf(out, out_size, "a new session, of application version %" PRIu32, head.version);
        return;
    }
    if (fl__pack_is_of_timer(head.kind)) {
        describe_timer(&head, out, out_size);
        return;
    }
    if (head.kind == FL__PACK_DIGESTS) {
        (void)snprintf(out, out_size, "digests of the results of %" PRIu32 " pack%s", head.digest_count,
                       head.digest_count == 1 ? "" : "s");
        return;
    }
    const uint8_t *at = (const uint8_t *)data + FL__PACK_HEAD_SIZE;
    const size_t used =
        (size_t)snprintf(out, out_size, "pack of %" PRId64 " command%s%s", count, count == 1 ? "" : "s",
                         count > 1 ? "; the first has "
                         : count   ? "; "
                                   : "");
    for (struct fl__pack_command first;
         used < out_size && fl__pack_next(&at, fl__pack_commands_end(&head, data, size), &first);)
        if (!first.is_canceled) {
            describe_bytes(first.data, first.size, out + used, out_size - used);
            return;
        }
}

bool fl__bytes_search(struct fl__bytes bytes, struct fl__search *search)
{
    struct fl__pack_head head;
    if (fl__pack_command_count(bytes.data, bytes.size, &head) < 0)
        return fl__search_in(search, bytes);
    if (head.kind != FL__PACK_COMMANDS) {
        char text[128];
        fl__bytes_describe(bytes.data, bytes.size, text, sizeof text);
        return fl__search_in(search, fl__bytes_of(text));
    }
    const uint8_t *at = (const uint8_t *)bytes.data + FL__PACK_HEAD_SIZE;
    const uint8_t *end = fl__pack_commands_end(&head, bytes.data, bytes.size);
    for (struct fl__pack_command command; fl__pack_next(&at, end, &command);) {
        const struct fl__bytes data = {(const char *)command.data, command.size};
        if (!command.is_canceled && fl__search_in(search, data))
            return true;
    }
    return false;
}

const char *fl__describe_internal_entry(enum fl_entry_kind kind, const char *about)
{
    const char *purpose = about != NULL ? about : "";
    if (kind == FL_ENTRY_CONFIGURATION)
        return strcmp(purpose, "skip") == 0 ? "(the decision to skip an entry)"
                                            : "(membership configuration)";
    if (strcmp(purpose, "snapshot") == 0)
        return "(snapshot marker)";
    if (strcmp(purpose, "date") == 0)
        return "(sets the cluster's wall clock)";
    if (strcmp(purpose, "comparison") == 0)
        return "(comparison marker)";
    return "(no-op of a new leader)";
}
