/* describe.c - describes bytes of an unknown format in one line: see describe.h. */
#include "base/describe.h"

#include <stdio.h>

#define SHOWN_MAX 64
#define CUT_END "...\""

static size_t escape(unsigned char byte, char *out, size_t size)
{
    if (byte == '"' || byte == '\\')
        return (size_t)snprintf(out, size, "\\%c", byte);
    return (size_t)snprintf(out, size, byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
}

void fl__bytes_describe(const void *data, size_t size, char *out, size_t out_size)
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
