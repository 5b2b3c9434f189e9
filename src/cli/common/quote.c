/* quote.c - see quote.h. */
#include "cli/common/quote.h"

#include "base/hex.h"
#include "base/utf8.h"

#include <string.h>
#include <unistr.h>

/* The size of the character at `at`, if it is printable and needs no backslash; otherwise 0. */
static size_t plain_size(struct fl__bytes text, size_t at, enum fl__quoting quoting)
{
    const unsigned char byte = (unsigned char)text.data[at];
    if (byte < 0x80)
        return byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
    return quoting == FL__QUOTE_UTF8 ? fl__utf8_size((struct fl__bytes){text.data + at, text.size - at}) : 0;
}

/* Prints the characters from `at` on that need no escape. Returns the offset after them. */
static size_t print_plain(struct fl__bytes text, size_t at, enum fl__quoting quoting, FILE *out)
{
    size_t end = at;
    for (size_t size = 1; size > 0 && end < text.size; end += size)
        size = plain_size(text, end, quoting);
    if (end > at)
        fwrite(text.data + at, 1, end - at, out);
    return end;
}

void fl__print_quoted(struct fl__bytes text, enum fl__quoting quoting, FILE *out)
{
    static const char names[] = "nrtba\\\"", values[] = "\n\r\t\b\a\\\"";
    fputc('"', out);
    for (size_t at = 0; (at = print_plain(text, at, quoting, out)) < text.size; at++) {
        const char *found = memchr(values, text.data[at], sizeof values - 1);
        if (found != NULL)
            fprintf(out, "\\%c", names[found - values]);
        else
            fputs(FL__ESCAPED(text.data[at], ""), out);
    }
    fputc('"', out);
}

/* Prints a character that is not plain, or a byte that begins no character. Returns its size. */
static size_t print_json_escape(const unsigned char *bytes, size_t size, FILE *out)
{
    ucs4_t character;
    const int length = u8_mbtoucr(&character, bytes, size);
    const unsigned code = length > 0 ? character : 0xdc00u + bytes[0];
    if (code == '"' || code == '\\')
        fprintf(out, "\\%c", (char)code);
    else if (code <= 0xffff)
        fprintf(out, "\\u%04x", code);
    else
        fprintf(out, "\\u%04x\\u%04x", 0xd800 + ((code - 0x10000) >> 10), 0xdc00 + (code & 0x3ff));
    return length > 0 ? (size_t)length : 1;
}

void fl__print_json_string(struct fl__bytes text, FILE *out)
{
    fputc('"', out);
    for (size_t at = 0; (at = print_plain(text, at, FL__QUOTE_UTF8, out)) < text.size;)
        at += print_json_escape((const unsigned char *)text.data + at, text.size - at, out);
    fputc('"', out);
}
