/* config_line.h - the syntax of the configuration file, for `serve`, which reads it, and for CONFIG REWRITE,
 * which changes some lines and keeps all other bytes.
 *
 *     dir = "/my data"  # a comment
 *     members = n1=a:1,
 *       n2=b:2
 *
 * A line is NAME = VALUE or NAME: VALUE, and may be indented. # and ; begin a comment, at the start of a line
 * or after a blank. A value may be in single or double quotes, and can then hold these signs. In double
 * quotes, \" and \\ stand for their second sign. A list of members that ends with a comma continues in the
 * next line that is not empty, if that line is indented.
 *
 * Nothing here allocates memory: the parts of a line point into the text. */
#ifndef FL_BASE_CONFIG_LINE_H
#define FL_BASE_CONFIG_LINE_H

#include "base/number.h"

#define FL__CONFIG_REDIS_PREFIX "redis." /* Begins the name of a setting as CONFIG SET takes it. */

enum fl__config_kind {
    FL__CONFIG_EMPTY, /* At most a comment. */
    FL__CONFIG_SETTING,
    FL__CONFIG_MORE, /* Continues a list. */
    /* The others are mistakes. */
    FL__CONFIG_SECTION,
    FL__CONFIG_NO_NAME,
    FL__CONFIG_BAD_QUOTES, /* The value begins with a quote, and does not end with the next one. */
};

/* A line is its indent, content, comment and end, in this order. A part that is missing is empty. */
struct fl__config_line {
    enum fl__config_kind kind;
    unsigned number;
    struct fl__bytes indent, content;
    struct fl__bytes comment;     /* With the blanks before it; without a comment, the blanks at the end. */
    struct fl__bytes end;         /* LF or CRLF. */
    struct fl__bytes name, value; /* Parts of the content. The value has its quotes. */
};

/* Begin with `rest` alone: a text that fl__text_check_form() accepts, without its byte-order mark. */
struct fl__config_lines {
    struct fl__bytes rest;
    unsigned count;
    bool is_list_open;
};

/* Splits the next line. False: there is none. */
bool fl__config_next_line(struct fl__config_lines *lines, struct fl__config_line *line);
/* Whether the setting is a list of members, which may continue in further lines. */
bool fl__config_is_list(struct fl__bytes name);

/* Writes what the value of a line without a mistake stands for, and a zero. `out` has room for the value's
 * size plus one. */
void fl__config_unquote(struct fl__bytes value, char *out);

#define FL__CONFIG_QUOTED_SIZE(size) (2 * (size) + 3)
/* Writes a text without line ends as a value, and a zero. It has quotes if it needs them, or if the value
 * `before`, which it replaces, had them. `out` has room for FL__CONFIG_QUOTED_SIZE(the text's size). */
void fl__config_quote(const char *text, struct fl__bytes before, char *out);

#endif
