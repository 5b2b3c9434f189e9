/* text_form.c - see text_form.h. */
#include "base/text_form.h"

#include <string.h>

#define MARK "\xef\xbb\xbf"

static bool begins_with(struct fl__bytes text, const char *start)
{
    return text.size >= strlen(start) && memcmp(text.data, start, strlen(start)) == 0;
}

/* UTF-16 has a zero byte in each Latin letter and line end. A password of Chinese characters may have none,
 * and is known only by its byte-order mark. */
static const char *find_utf16(struct fl__bytes text)
{
    if (begins_with(text, "\xff\xfe") || begins_with(text, "\xfe\xff"))
        return text.data;
    return memchr(text.data, '\0', text.size);
}

static const char *find_lone_return(struct fl__bytes text)
{
    for (size_t k = 0; k < text.size; k++)
        if (text.data[k] == '\r' && (k + 1 == text.size || text.data[k + 1] != '\n'))
            return text.data + k;
    return NULL;
}

bool fl__text_refuse(struct fl__bytes text, const char *place, const char *cause, const char *remedy,
                     struct fl__text_fault *fault)
{
    *fault = (struct fl__text_fault){1, cause, remedy};
    for (const char *at = text.data; at < place; at++)
        fault->line += *at == '\n';
    return false;
}

bool fl__text_check_form(struct fl__bytes text, struct fl__text_fault *fault)
{
    if (text.size == 0)
        return true;
    const char *place = find_utf16(text);
    if (place != NULL)
        return fl__text_refuse(text, place, "is in UTF-16, or is not text", FL__TEXT_SAVE_AS_UTF8, fault);
    place = find_lone_return(text);
    if (place != NULL)
        return fl__text_refuse(text, place, "ends in a carriage return (CR) alone",
                               "save it with LF or CRLF at the ends of lines", fault);
    return true;
}

size_t fl__text_mark_size(struct fl__bytes text)
{
    return begins_with(text, MARK) ? strlen(MARK) : 0;
}
