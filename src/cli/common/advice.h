/* advice.h - writes the commands in advice so that the reader can paste them: with the path under which the
 * reader's shell finds the program, with quotes, and with the options that reach the same cluster. */
#ifndef FL_CLI_COMMON_ADVICE_H
#define FL_CLI_COMMON_ADVICE_H

#include "cli/common/settings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* How the reader's shell calls this program: "fairlead" if it finds it by that name, or a path. */
void fl__program(char out[FL__WORD_SIZE]);

/* Whether $PATH has a program of this name. */
bool fl__shell_finds(const char *name);
/* Whether this machine has the files of a node in the places of docs/server/deployment.md. `root` precedes
 * these paths, and is "" except in tests. */
bool fl__machine_has_deployed_node(const char *root);
/* The text, in which each command "fairlead VERB" begins with that instead. Returns `out`. */
char *fl__advice(const char *text, char *out, size_t size);
/* A text as one word for a shell: quoted if it has to be. Returns `out`. */
char *fl__shell_word(const char *text, char *out, size_t size);
/* The same; the word lasts until the end of the enclosing block. */
#define FL__SHELL_WORD(text) fl__shell_word(text, (char[FL__WORD_SIZE]){0}, FL__WORD_SIZE)
/* Appends " --NAME VALUE" if the option stood on the command line: the next command needs it again. Returns
 * `out`. */
char *fl__advice_option(const struct fl__settings *settings, const char *name, char *out, size_t size);
/* Like fl__advice_option(), for all options that say where the cluster is, and how to log in. */
char *fl__advice_cluster(const struct fl__settings *settings, char *out, size_t size);
/* The same without the addresses: the group and the login. */
char *fl__advice_login(const struct fl__settings *settings, char *out, size_t size);
/* The --dir for a command that is meant for the local cluster. If FAIRLEAD_NODE is set, even the default
 * directory is named, because the command would otherwise go to those nodes. */
char *fl__advice_local(const struct fl__settings *settings, char *out, size_t size);
#define FL__DIR_OPTION(settings) fl__advice_local(settings, (char[FL__WORD_SIZE]){0}, FL__WORD_SIZE)
#define FL__CLUSTER_OPTIONS(settings)                                                                        \
    fl__advice_cluster(settings, (char[FL__ADVICE_SIZE]){0}, FL__ADVICE_SIZE)

/* Like fl__print_hanging(), but a command with options at the end of the text stays in one line, so that it
 * can be pasted. */
void fl__print_advice(FILE *out, const char *text, unsigned left, unsigned width);

#endif
