/* text_file.h - reads text files that people write: configurations, passwords, scenarios. They are in UTF-8,
 * and have the form of base/text_form.h. The caller gets them without a byte-order mark, and with LF at the
 * ends of lines. web/text.js has the same rules for the page. It also has the two steps that all writers of
 * files share. */
#ifndef FL_CLI_COMMON_TEXT_FILE_H
#define FL_CLI_COMMON_TEXT_FILE_H

#include "base/text_form.h"
#include "cli/common/cli.h"

enum fl__text_kind {
    FL__TEXT_UTF8,
    FL__TEXT_BYTES, /* Need not be UTF-8, such as a password, which clients send as bytes. */
};

/* False: the text is refused, and `fault` says why. */
FL_MUST_USE bool fl__text_check(struct fl__bytes text, enum fl__text_kind kind, struct fl__text_fault *fault);
/* Returns the text of a file of at most 1 MiB, with a zero behind it; the caller frees it. NULL: the error
 * "the WHAT file PATH cannot be read" was printed, with this code. */
char *fl__text_file_read(enum fl__cli_code code, const char *what, const char *path, enum fl__text_kind kind);
/* The same for a file that may be in the middle of a change: it prints nothing, and reads only a regular
 * file. `fault`, unless NULL, is filled in only if the file's form is refused. */
char *fl__text_file_reread(const char *path, enum fl__text_kind kind, struct fl__text_fault *fault);
/* Prints the cause and the remedy, as the facts of an error. */
void fl__say_text_fault(const struct fl__text_fault *fault);
/* The path to read for an argument in which - means standard input. */
const char *fl__text_file_or_input(const char *path);

/* These two return false with errno, and print nothing. */
bool fl__write_all(int file, const char *bytes, size_t size);
bool fl__sync_parent(const char *path); /* The directory that holds `path`. */

#endif
