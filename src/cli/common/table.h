/* table.h - output for a terminal: its width, colours, wrapped text, and tables with aligned columns. Widths
 * count the columns of UTF-8 text, not its bytes: a Chinese character takes two, and a combining mark
 * none. */
#ifndef FL_CLI_COMMON_TABLE_H
#define FL_CLI_COMMON_TABLE_H

#include "base/number.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct fl__settings;

enum fl__colour { FL__PLAIN, FL__BOLD, FL__DIM, FL__GREEN, FL__YELLOW, FL__RED };

/* Whether stdout takes colours: a terminal, nobody set NO_COLOR, and the verb was not told --no-color. */
bool fl__colours(const struct fl__settings *settings);
/* The sequence that begins a colour, or "" where there are none. FL__PLAIN ends one. */
const char *fl__colour(bool colours, enum fl__colour colour);
/* Columns of the terminal on stdout; $COLUMNS or 80 where it is none. */
unsigned fl__terminal_width(void);
/* A text in lines of at most `width` columns, each begun by `indent` blanks. */
void fl__print_wrapped(FILE *out, const char *text, unsigned indent, unsigned width);
/* The rest of a line, from column `left` on; what does not fit goes on below, from that column on. As it is
 * if there are no 20 columns for it. */
void fl__print_hanging(FILE *out, const char *text, unsigned left, unsigned width);
/* The bytes of as many whole characters as fit into `width` columns. *used: their columns. */
size_t fl__text_fit(struct fl__bytes text, unsigned width, unsigned *used);
/* Columns that UTF-8 text takes. */
unsigned fl__text_width(const char *text);
unsigned fl__number_width(uint64_t number); /* Its digits. */
/* Bytes of its first `width` columns. */
size_t fl__text_bytes(const char *text, unsigned width);
/* Writes a line over the one that is there, as much of it as there is room for: one that goes on below would
 * leave a line behind each time. */
void fl__print_over(FILE *out, const char *before, const char *text, unsigned width);

#define FL__COLUMNS_MAX 16

/* Rows of cells. Columns are as wide as their widest cell; the last one is cut at the terminal's edge, or
 * goes on below. No line ends in blanks. */
struct fl__table {
    unsigned column_count;
    bool wraps;                  /* The last column goes on below; all of it stands there if room is short. */
    bool right[FL__COLUMNS_MAX]; /* Numbers stand right. */
    unsigned width[FL__COLUMNS_MAX];
    struct fl__cell {
        char *text;
        enum fl__colour colour;
    } * cells;
    size_t cell_count, cell_room;
    bool failed; /* Memory was short: the rows up to there are whole, and no more are taken. */
};

/* One title for each column; a '>' before a title means that its column stands right. */
void fl__table_init(struct fl__table *table, unsigned column_count, const char *const *titles);
void fl__table_add(struct fl__table *table, enum fl__colour colour, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void fl__table_print(const struct fl__table *table, FILE *out, bool colours, unsigned width);
void fl__table_release(struct fl__table *table);

#endif
