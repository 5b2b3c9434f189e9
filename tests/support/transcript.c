/* transcript.c - see transcript.h. */
#include "transcript.h"

#include <stdio.h>
#include <string.h>

#define LINES_MAX 60

void transcript_add(const char *first, const char *const *words, int code, const char *output)
{
    printf("$ %s", first);
    for (; words != NULL && *words != NULL; words++)
        printf(" %s", *words);
    printf("  (exit %d)\n", code);
    for (unsigned count = 0; *output != '\0' && count < LINES_MAX; count++) {
        const size_t length = strcspn(output, "\n");
        printf("  | %.*s\n", (int)length, output);
        output += length + (output[length] == '\n');
    }
    if (*output != '\0')
        printf("  | ... and %zu more bytes\n", strlen(output));
    fflush(stdout);
}
