/* prompt_line.h - reads the lines of `fairlead cli`: from a terminal, with editing, history and completion,
 * or from a pipe. */
#ifndef FL_CLI_PROMPT_PROMPT_LINE_H
#define FL_CLI_PROMPT_PROMPT_LINE_H

#include <stdbool.h>

struct fl__docs;
struct fl__lines;

#define FL__PROMPT_ROOM 384

struct fl__lines *fl__lines_open(bool terminal, bool colours, struct fl__docs *docs);
void fl__lines_close(struct fl__lines *lines);
/* The next line, valid until the one after; NULL at the end. In the prompt \1 stands around what takes no
 * columns, such as colours. */
const char *fl__lines_next(struct fl__lines *lines, const char *prompt);
/* Whether the lines have ended at one that fl__text_check() refuses. The error was printed. */
bool fl__lines_are_refused(const struct fl__lines *lines);
void fl__lines_remember(struct fl__lines *lines, const char *line);

#endif
