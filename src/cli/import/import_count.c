/* import_count.c - what `import` has copied, and what it has not, in numbers and words. */
#include "cli/import/import_count.h"

#include "base/hex.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/value.h"

#include <string.h>

/* ---------------------------------------------------------------------------------------------- of a kind */

enum fl__rdb_kind fl__kind_of_dump(const char *dump, size_t size)
{
    struct fl__rdb_value value;
    if (size == 0)
        return FL__RDB_KIND_UNKNOWN;
    if (!fl__rdb_value_of((struct fl__bytes){dump, size}, &value)) /* It is too short to have a version. */
        value = (struct fl__rdb_value){.type = (uint8_t)dump[0], .version = FL__RDB_REDIS_VERSION_MAX};
    return fl__rdb_kind_of(&value);
}

static const char *word_of(enum fl__rdb_kind kind, bool is_one)
{
    static const char *const words[][2] = {
        [FL__RDB_KIND_STRING] = {"strings", "string"},
        [FL__RDB_KIND_LIST] = {"lists", "list"},
        [FL__RDB_KIND_SET] = {"sets", "set"},
        [FL__RDB_KIND_SORTED_SET] = {"sorted sets", "sorted set"},
        [FL__RDB_KIND_HASH] = {"hashes", "hash"},
        [FL__RDB_KIND_EXPIRING_HASH] = {"hashes with field expiry", "hash with field expiry"},
        [FL__RDB_KIND_STREAM] = {"streams", "stream"},
        [FL__RDB_KIND_MODULE] = {"values of modules", "value of a module"},
        [FL__RDB_KIND_ARRAY] = {"arrays", "array"},
        [FL__RDB_KIND_UNKNOWN] = {"values of an unknown kind", "value of an unknown kind"},
    };
    return words[kind == FL__RDB_KIND_ZIPMAP ? FL__RDB_KIND_UNKNOWN : kind][is_one];
}

void fl__sheet_copy(struct fl__tally_sheet *sheet, enum fl__rdb_kind kind)
{
    if (sheet->is_first_over)
        sheet->changes++;
    else
        sheet->copied[kind]++;
}

uint64_t fl__sheet_copied(const struct fl__tally_sheet *sheet)
{
    uint64_t sum = 0;
    for (unsigned kind = 0; kind < FL__KIND_COUNT; kind++)
        sum += sheet->copied[kind];
    return sum;
}

void fl__sheet_kinds(const struct fl__tally_sheet *sheet, char *out, size_t size)
{
    out[0] = '\0';
    for (unsigned kind = 0; kind < FL__KIND_COUNT; kind++) {
        uint64_t count = sheet->copied[kind];
        if (count > 0)
            fl__text_append(out, size, ", ", "%s %s", FL__COUNT_TEXT(count),
                            word_of((enum fl__rdb_kind)kind, count == 1));
    }
}

/* -------------------------------------------------------------------------------------------- left behind */

void fl__show_key(struct fl__word key, unsigned base, char out[FL__NAME_SHOWN_SIZE])
{
    char behind[24] = "";
    size_t used = 0, at = 0;
    if (base > 0)
        snprintf(behind, sizeof behind, " (database %u)", base);
    const size_t room = FL__NAME_SHOWN_SIZE - sizeof behind - sizeof "...";
    for (; at < key.size && used + 4 < room; at++)
        used += (size_t)snprintf(out + used, room - used, "%s", FL__ESCAPED(key.text[at], " \\"));
    snprintf(out + used, FL__NAME_SHOWN_SIZE - used, "%s%s", at < key.size ? "..." : "", behind);
}

static void add(struct fl__left_behind *left, unsigned base, struct fl__word key)
{
    if (left->count < FL__NAMES_SHOWN)
        fl__show_key(key, base, left->names[left->count]);
    left->count++;
}

void fl__sheet_leave_there(struct fl__tally_sheet *sheet, unsigned base, struct fl__word key)
{
    add(&sheet->there, base, key);
}

/* The row of a reason; all that have no room share the last one. */
static struct fl__left_behind *row_of(struct fl__tally_sheet *sheet, const char *text)
{
    struct fl__left_behind *row = sheet->reasons, *last = &sheet->reasons[FL__REASONS_MAX - 1];
    while (row < last && row->text[0] != '\0' && strncmp(row->text, text, sizeof row->text - 1) != 0)
        row++;
    if (row->text[0] == '\0')
        snprintf(row->text, sizeof row->text, "%s", row < last ? text : "other reasons");
    return row;
}

void fl__sheet_leave(struct fl__tally_sheet *sheet, unsigned base, struct fl__word key,
                     enum fl__rdb_kind kind, const char *text)
{
    char reason[FL__REASON_SIZE];
    if (sheet->is_followed && fl__key_set_add(&sheet->told, base, key) == 0)
        return;
    if (text != NULL && fl__cause_of(text) == FL__CAUSE_UNKNOWN_TYPE && fl__rdb_is_held(kind))
        text = kind == FL__RDB_KIND_STREAM
                   ? "RESTORE refuses them; the names of groups and consumers may have at most 4 KiB"
                   : "RESTORE finds their data malformed";
    const bool is_unknown = text == NULL || fl__cause_of(text) == FL__CAUSE_UNKNOWN_TYPE;
    if (!is_unknown && fl__cause_of(text) == FL__CAUSE_UNKNOWN_FORMAT)
        text = FL__NEWER_FORMAT;
    if (is_unknown)
        snprintf(reason, sizeof reason, "the cluster cannot hold %s", word_of(kind, false));
    add(row_of(sheet, is_unknown ? reason : text), base, key);
}

void fl__sheet_leave_base(struct fl__tally_sheet *sheet, unsigned base, uint64_t keys, const char *text)
{
    char reason[FL__REASON_SIZE];
    snprintf(reason, sizeof reason, "database %u: %s", base, text);
    row_of(sheet, reason)->count += keys;
}

void fl__sheet_leave_library(struct fl__tally_sheet *sheet, struct fl__word name, const char *text)
{
    if (sheet->libraries_left.count == 0)
        snprintf(sheet->libraries_left.text, sizeof sheet->libraries_left.text, "%s", text);
    add(&sheet->libraries_left, 0, name);
}

uint64_t fl__sheet_left(const struct fl__tally_sheet *sheet)
{
    uint64_t sum = sheet->there.count;
    for (unsigned k = 0; k < FL__REASONS_MAX; k++)
        sum += sheet->reasons[k].count;
    return sum;
}

/* "3 (a, b, c): why" */
static void say_row(const char *label, const struct fl__left_behind *left, const char *text)
{
    char names[FL__NAMES_SHOWN * (FL__NAME_SHOWN_SIZE + 2) + 16] = "", number[32];
    for (unsigned k = 0; k < FL__NAMES_SHOWN && left->names[k][0] != '\0'; k++)
        fl__text_append(names, sizeof names, "", "%s%s", k == 0 ? " (" : ", ", left->names[k]);
    if (names[0] != '\0')
        fl__text_append(names, sizeof names, "", "%s)", left->count > FL__NAMES_SHOWN ? ", ..." : "");
    fl__say_fact(label, "%s%s: %s", fl__grouped(left->count, number), names, text);
}

static void complain_of_keys(const struct fl__tally_sheet *sheet)
{
    const uint64_t left = fl__sheet_left(sheet);
    const char *label = "now";
    if (left == 0)
        return;
    fl__say_error(FL__CODE_NOT_COPIED, "%s key%s %s copied", FL__COUNT_TEXT(left), left == 1 ? "" : "s",
                  sheet->is_check ? "would not be"
                  : left == 1     ? "was not"
                                  : "were not");
    if (sheet->there.count > 0) {
        say_row(label, &sheet->there,
                "the cluster has such keys already, and they were left as they are there");
        label = "";
    }
    for (unsigned k = 0; k < FL__REASONS_MAX && sheet->reasons[k].count > 0; k++, label = "")
        say_row(label, &sheet->reasons[k], sheet->reasons[k].text);
    if (sheet->there.count > 0)
        fl__say_fact("do", "to write over what the cluster has: --replace");
    for (unsigned k = 0; k < FL__REASONS_MAX; k++) {
        if (strcmp(sheet->reasons[k].text, FL__NO_SUCH_BASE) == 0)
            fl__say_fact("do", "in Redis, move those keys to the databases 0 to 15 with SWAPDB or MOVE");
    }
}

void fl__sheet_complain(const struct fl__tally_sheet *sheet)
{
    const struct fl__left_behind *libraries = &sheet->libraries_left;
    complain_of_keys(sheet);
    if (libraries->count == 0)
        return;
    fl__say_error(FL__CODE_NOT_COPIED, "not all libraries of functions %s copied",
                  sheet->is_check ? "would be" : "were");
    say_row("now", libraries, libraries->text);
    if (fl__cause_of(libraries->text) == FL__CAUSE_EXISTS)
        fl__say_fact("do", "to write over what the cluster has: --replace");
}
