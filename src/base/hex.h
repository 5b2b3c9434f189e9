/* hex.h - writes bytes as hexadecimal digits in lower case: ids, hashes, and escapes such as \x00. */
#ifndef FL_BASE_HEX_H
#define FL_BASE_HEX_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Writes 2 * size digits, without a terminator. */
static inline void fl__hex_write(const uint8_t *bytes, size_t size, char *out)
{
    for (size_t k = 0; k < size; k++) {
        out[2 * k] = "0123456789abcdef"[bytes[k] >> 4];
        out[2 * k + 1] = "0123456789abcdef"[bytes[k] & 15];
    }
}

#define FL__ESCAPE_SIZE 5

/* Writes the byte itself if it is printable ASCII and not among `special`, and otherwise \xNN. The text is
 * terminated. Returns `out`. */
static inline char *fl__hex_escape(char byte, const char *special, char out[FL__ESCAPE_SIZE])
{
    const uint8_t value = (uint8_t)byte;
    memset(out, 0, FL__ESCAPE_SIZE);
    if (value >= ' ' && value <= '~' && strchr(special, byte) == NULL) {
        out[0] = byte;
        return out;
    }
    out[0] = '\\';
    out[1] = 'x';
    fl__hex_write(&value, 1, out + 2);
    return out;
}

/* The text lasts until the end of the enclosing block. */
#define FL__ESCAPED(byte, special) fl__hex_escape(byte, special, (char[FL__ESCAPE_SIZE]){0})

#endif
