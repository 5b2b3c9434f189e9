/* command_line.h - reads command lines of `serve`, and hears what is said about them. */
#ifndef FAIRLEAD_TEST_COMMAND_LINE_H
#define FAIRLEAD_TEST_COMMAND_LINE_H

#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* What was said on stderr since begin_listening(). */
struct ear {
    int original;
    FILE *file;
    char heard[4096];
};

static inline void begin_listening(struct ear *ear)
{
    fflush(stderr);
    ear->original = dup(STDERR_FILENO);
    ear->file = tmpfile();
    assert_non_null(ear->file);
    assert_true(dup2(fileno(ear->file), STDERR_FILENO) >= 0);
}

static inline const char *stop_listening(struct ear *ear)
{
    fflush(stderr);
    assert_true(dup2(ear->original, STDERR_FILENO) >= 0);
    close(ear->original);
    rewind(ear->file);
    ear->heard[fread(ear->heard, 1, sizeof ear->heard - 1, ear->file)] = '\0';
    fclose(ear->file);
    return ear->heard;
}

#define assert_says(heard, text)                                                                             \
    do {                                                                                                     \
        if (strstr(heard, text) == NULL)                                                                     \
            fail_msg("\"%s\" is not in:\n%s", text, heard);                                                  \
    } while (0)

/* Reads a command line of `serve`. The words end with NULL. */
static inline bool read_serve(struct fl__command_line *call, const char *const *words, struct ear *ear)
{
    char *copies[16];
    int count = 0;
    for (; words[count] != NULL; count++)
        copies[count] = (char *)(uintptr_t)words[count];
    begin_listening(ear);
    bool good = fl__call_read(call, fl__verb_find("serve"), count, copies);
    stop_listening(ear);
    return good;
}

#define SERVE(call, ear, ...) read_serve(call, (const char *const[]){__VA_ARGS__, NULL}, ear)

/* A file with these bytes; its path is valid until the next call of unlink. */
static inline void write_bytes(char path[64], const char *bytes, size_t size)
{
    snprintf(path, 64, "/tmp/fairlead-test-XXXXXX");
    int file = mkstemp(path);
    assert_true(file >= 0);
    assert_int_equal(write(file, bytes, size), size);
    close(file);
}

static inline void write_file(char path[64], const char *text)
{
    write_bytes(path, text, strlen(text));
}

static inline void forget_environment(void)
{
    char variable[64];
    for (const struct fl__option *option = fl__options_serve; option->name != NULL; option++) {
        fl__settings_variable(option, variable, sizeof variable);
        unsetenv(variable);
    }
}

#endif
