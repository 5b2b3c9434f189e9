/* text_form.h - what every file that people write must be, whatever it holds: not UTF-16, and with lines that
 * end in LF or CRLF. It may begin with the byte-order mark of UTF-8. Any other file is refused, and no
 * encoding is guessed. cli/common/text_file.h also checks that the characters are UTF-8. */
#ifndef FL_BASE_TEXT_FORM_H
#define FL_BASE_TEXT_FORM_H

#include "base/number.h"

#define FL__TEXT_SAVE_AS_UTF8 "save it as UTF-8, with an editor or with iconv(1)"

/* Why a text is refused. "line 3 " followed by the cause is a sentence. */
struct fl__text_fault {
    unsigned line;
    const char *cause, *remedy;
};

/* False: the text has another form, and `fault` says which. */
FL_MUST_USE bool fl__text_check_form(struct fl__bytes text, struct fl__text_fault *fault);
/* Fills in the fault for a place in the text. Returns false. */
bool fl__text_refuse(struct fl__bytes text, const char *place, const char *cause, const char *remedy,
                     struct fl__text_fault *fault);
/* The size of the byte-order mark that the text begins with, or 0. */
size_t fl__text_mark_size(struct fl__bytes text);

#endif
