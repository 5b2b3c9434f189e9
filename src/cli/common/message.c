/* message.c - errors as people meet them: what happened, the facts, what to do; each with a code.
 *
 *     error: n2 was not started: port 7610 is in use [FL1017]
 *       now    another process listens on 127.0.0.1:7610
 *       do     fairlead up --port 7700
 *
 * Everything here goes to stderr, so that what a verb prints on stdout can be piped. On a terminal a line
 * that is too long goes on below, where its text began; elsewhere it stays a line, for those who search. */
#include "cli/common/message.h"

#include "cli/common/advice.h"
#include "cli/common/settings.h"
#include "cli/common/table.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TEXT_SIZE 4096

/* What is said next is often what errno means. */
static void say_hanging(const char *text, unsigned left)
{
    int error = errno;
    fl__print_advice(stderr, text, left, isatty(STDERR_FILENO) ? fl__terminal_width() : 0);
    fputc('\n', stderr);
    errno = error;
}

char *fl__without_login(const char *word, char *out, size_t size)
{
    const char *scheme_end = strstr(word, "://"), *login_end = strrchr(word, '@');
    if (scheme_end != NULL && login_end != NULL && login_end > scheme_end)
        (void)snprintf(out, size, "%.*s://...%s", (int)(scheme_end - word), word, login_end);
    else
        (void)snprintf(out, size, "%s", word);
    return out;
}

void fl__say_error(enum fl__cli_code code, const char *format, ...)
{
    va_list arguments;
    char text[TEXT_SIZE], whole[TEXT_SIZE + 16];
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)snprintf(whole, sizeof whole, "%s [FL%d]", text, (int)code);
    fflush(stdout); /* What was said before stands before. */
    fputs("error: ", stderr);
    say_hanging(whole, 7);
}

void fl__say_fact(const char *label, const char *format, ...)
{
    va_list arguments;
    char text[TEXT_SIZE], advice[FL__ADVICE_SIZE];
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    fprintf(stderr, "  %-6s ", label);
    say_hanging(fl__advice(text, advice, sizeof advice), 9);
}

int fl__say_usage(const char *problem, const char *remedy)
{
    fl__say_error(FL__CODE_USAGE, "%s", problem);
    fl__say_fact("do", "%s", remedy);
    return FL__EXIT_USAGE;
}

void fl__say_cause(int error)
{
    static const struct {
        int error;
        const char *advice;
    } known[] = {
        {EACCES,
         "give the user who runs this the permission (ls -l shows the permissions), or run this as the owner"},
        {EPERM, "run this as the owner, or change what forbids it (ls -l, lsattr)"},
        {EROFS, "choose a writable location, or mount this one read-write"},
        {ENOENT, "check how the path is spelled"},
        {ENOTDIR, "check the path: a part of it is a file, not a directory"},
        {EISDIR, "name a file, not a directory"},
        {ENOSPC, "free some space there"},
        {EDQUOT, "free some space there, or raise the quota"},
        {EMFILE, "raise ulimit -n (LimitNOFILE=)"},
        {EBUSY, "something is mounted there, or uses it: stop that, or choose another place"},
    };
    fl__say_fact("now", "%s", strerror(error));
    for (size_t k = 0; k < sizeof known / sizeof known[0]; k++)
        if (known[k].error == error)
            fl__say_fact("do", "%s", known[k].advice);
}

bool fl__say_errno(enum fl__cli_code code, const char *format, ...)
{
    const int error = errno;
    va_list arguments;
    char text[TEXT_SIZE];
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    fl__say_error(code, "%s", text);
    fl__say_cause(error);
    return false;
}

bool fl__say_report(enum fl__cli_code code, const char *text)
{
    const size_t first = strcspn(text, "\n");
    fl__say_error(code, "%.*s", (int)first, text);
    if (text[first] != '\0')
        fprintf(stderr, "%s\n", text + first + 1);
    return text[first] != '\0';
}

bool fl__question_ask(const char *format, ...)
{
    char answer[16];
    va_list arguments;
    va_start(arguments, format);
    (void)vfprintf(stderr, format, arguments);
    va_end(arguments);
    (void)fputs(" [y/N] ", stderr);
    if (fgets(answer, sizeof answer, stdin) == NULL)
        return false;
    return strcmp(answer, "y\n") == 0 || strcmp(answer, "Y\n") == 0 || strcmp(answer, "yes\n") == 0;
}
