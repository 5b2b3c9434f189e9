/* message.h - prints errors in one form: what happened and its code, then the facts, then what to do. All of
 * it goes to stderr, so that a verb's output can be piped. */
#ifndef FL_CLI_COMMON_MESSAGE_H
#define FL_CLI_COMMON_MESSAGE_H

#include "cli/common/cli.h"

/* Prints "error: WHAT [FLcode]" to stderr; facts and what to do follow, a line each. */
void fl__say_error(enum fl__cli_code code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* "  LABEL  text", to stderr, where the text may have commands (advice.c). Labels in use: now, given, want,
 * log, more, do; empty: the one above goes on. */
void fl__say_fact(const char *label, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A usage error and its remedy. Returns FL__EXIT_USAGE. */
int fl__say_usage(const char *problem, const char *remedy);
/* The two facts of a system call that failed: "now", errno's own words, and "do", where there is advice. */
void fl__say_cause(int error);
/* An error about a system call that has just failed, with the facts of errno. Returns false. */
bool fl__say_errno(enum fl__cli_code code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The first line of a report of the library is the error; the others are facts, and are printed as they are.
 * Returns whether there were any. */
bool fl__say_report(enum fl__cli_code code, const char *text);
/* Copies a word of the command line for a message. If it is a URL with a login, the login is left out.
 * Returns `out`. */
char *fl__without_login(const char *word, char *out, size_t size);

/* Prints the question and " [y/N] " on standard error, and reads a line from standard input. True only for
 * "y", "Y" and "yes". The caller handles --yes and a missing terminal. */
bool fl__question_ask(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
