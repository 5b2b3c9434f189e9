/* shell_word.c - quotes a text for a shell: see shell_word.h. */
#include "shell_word.h"

#include <fairlead/raft.h>

#include <stdio.h>
#include <string.h>

/* Characters that no shell treats in a way of its own. */
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:,@%+=-"

char *fl__shell_word(const char *text, char *out, size_t size)
{
    size_t used = 0;
    if (text[0] != '\0' && text[strspn(text, PLAIN_CHARACTERS)] == '\0') {
        snprintf(out, size, "%s", text);
        return out;
    }
    fl_assert(size > 8);
    out[used++] = '\'';
    for (; *text != '\0' && used + 6 < size; text++) {
        if (*text == '\'')
            used += (size_t)snprintf(out + used, size - used, "'\\''");
        else
            out[used++] = *text;
    }
    out[used++] = '\'';
    out[used] = '\0';
    return out;
}
