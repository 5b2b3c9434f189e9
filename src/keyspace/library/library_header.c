/* library_header.c - reads the first line of a library's code.
 *
 * Blanks separate its words. A word, or the value behind "name=", may stand in quotes. */
#include "keyspace/library/library_header.h"

#include "keyspace/library/libraries.h"
#include "resp/reply.h"

#include <string.h>

#define MARK "#!"
#define NAME_KEY "name="
#define ERROR_HEADER "ERR Invalid library metadata"

static struct fl__bytes skip(struct fl__bytes text, size_t size)
{
    return (struct fl__bytes){text.data + size, text.size - size};
}

static bool is_blank(char letter)
{
    return letter == ' ' || (letter >= '\t' && letter <= '\r');
}

/* Empty: the line has no more words. */
static struct fl__bytes take_word(struct fl__bytes *line)
{
    while (line->size > 0 && is_blank(*line->data))
        *line = skip(*line, 1);
    struct fl__bytes word = {line->data, 0};
    while (word.size < line->size && !is_blank(word.data[word.size]))
        word.size++;
    *line = skip(*line, word.size);
    return word;
}

/* False: a quote is not closed at the end of the text. */
static bool unquote(struct fl__bytes *text)
{
    if (text->size == 0 || (text->data[0] != '"' && text->data[0] != '\''))
        return true;
    if (text->size < 2 || text->data[text->size - 1] != text->data[0])
        return false;
    *text = (struct fl__bytes){text->data + 1, text->size - 2};
    return true;
}

static bool refuse(struct fl__reply *error, const char *text)
{
    fl__reply_error(error, text);
    return false;
}

static bool read_options(struct fl__bytes line, struct fl__bytes *name, struct fl__reply *error)
{
    const size_t key_size = strlen(NAME_KEY);
    *name = (struct fl__bytes){NULL, 0};
    for (struct fl__bytes word; (word = take_word(&line)).size > 0;) {
        if (!unquote(&word))
            return refuse(error, ERROR_HEADER);
        if (word.size < key_size || !fl__bytes_is((struct fl__bytes){word.data, key_size}, NAME_KEY)) {
            fl__reply_error_format(error, "ERR Invalid metadata value given: %.*s",
                                   fl__library_shown_size(word), word.data);
            return false;
        }
        if (name->data != NULL)
            return refuse(error, "ERR Invalid metadata value, name argument was given multiple times");
        *name = skip(word, key_size);
        if (!unquote(name))
            return refuse(error, ERROR_HEADER);
    }
    if (name->data == NULL)
        return refuse(error, "ERR Library name was not given");
    return fl__library_name_is_valid(*name) || refuse(error, "ERR " FL__ERROR_LIBRARY_NAME);
}

bool fl__library_read_header(struct fl__bytes code, struct fl__bytes *name, struct fl__reply *error)
{
    if (code.size < strlen(MARK) || memcmp(code.data, MARK, strlen(MARK)) != 0)
        return refuse(error, "ERR Missing library metadata");
    const char *end = memchr(code.data, '\n', code.size);
    if (end == NULL)
        return refuse(error, ERROR_HEADER);
    struct fl__bytes line = {code.data, (size_t)(end - code.data)};
    const struct fl__bytes engine = skip(take_word(&line), strlen(MARK));
    if (!read_options(line, name, error))
        return false;
    if (fl__bytes_is(engine, "lua"))
        return true;
    fl__reply_error_format(error, "ERR Engine '%.*s' not found", fl__library_shown_size(engine), engine.data);
    return false;
}

struct fl__bytes fl__library_body(struct fl__bytes code)
{
    const char *end = memchr(code.data, '\n', code.size);
    fl_assert(end != NULL);
    return skip(code, (size_t)(end - code.data));
}
