/* config_fuzz.c - any text as a configuration file: the parts of its lines are all of its bytes, and each
 * value reads back the same after it was quoted again. */
#include "base/config_line.h"
#include "base/text_form.h"

#include <stdlib.h>
#include <string.h>

#define NAME "name = "

static void check_value(struct fl__bytes value)
{
    char *text = malloc(value.size + 1), *written = malloc(strlen(NAME) + FL__CONFIG_QUOTED_SIZE(value.size));
    if (text == NULL || written == NULL)
        abort();
    fl__config_unquote(value, text);
    fl__config_quote(text, fl__bytes_of(""), stpcpy(written, NAME));
    struct fl__config_lines lines = {.rest = fl__bytes_of(written)};
    struct fl__config_line line;
    if (!fl__config_next_line(&lines, &line) || line.kind != FL__CONFIG_SETTING)
        abort();
    char *again = malloc(line.value.size + 1);
    if (again == NULL)
        abort();
    fl__config_unquote(line.value, again);
    if (strcmp(again, text) != 0)
        abort();
    free(again);
    free(written);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fl__config_lines lines = {.rest = {(const char *)data, size}};
    struct fl__text_fault fault;
    const char *at = lines.rest.data;
    if (!fl__text_check_form(lines.rest, &fault))
        return 0;
    for (struct fl__config_line line; fl__config_next_line(&lines, &line);) {
        const struct fl__bytes parts[] = {line.indent, line.content, line.comment, line.end};
        for (size_t k = 0; k < sizeof parts / sizeof parts[0]; at += parts[k++].size)
            if (parts[k].data != at)
                abort();
        if (at != lines.rest.data)
            abort();
        if (line.kind == FL__CONFIG_SETTING || line.kind == FL__CONFIG_MORE)
            check_value(line.value);
    }
    return 0;
}
