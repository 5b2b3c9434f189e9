/* shell_word.h - quotes a text for a command in advice, so that the reader can paste that command. */
#ifndef FL_BASE_SHELL_WORD_H
#define FL_BASE_SHELL_WORD_H

#include <stddef.h>

#define FL__WORD_SIZE 4200 /* Room for a path, quoted. */

/* A text as one word for a shell: quoted if it has to be. Returns `out`. */
char *fl__shell_word(const char *text, char *out, size_t size);
/* The same; the word lasts until the end of the enclosing block. */
#define FL__SHELL_WORD(text) fl__shell_word(text, (char[FL__WORD_SIZE]){0}, FL__WORD_SIZE)

#endif
