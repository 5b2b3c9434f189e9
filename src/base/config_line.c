/* config_line.c - see config_line.h. */
#include "base/config_line.h"

#include <string.h>

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static bool is_comment_sign(char c)
{
    return c == '#' || c == ';';
}

static struct fl__bytes between(const char *start, const char *end)
{
    return (struct fl__bytes){start, (size_t)(end - start)};
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && is_blank(*at))
        at++;
    return at;
}

static struct fl__bytes trim_end(const char *start, const char *end)
{
    while (end > start && is_blank(end[-1]))
        end--;
    return between(start, end);
}

/* The quote that the value begins with, or 0. */
static char quote_of(struct fl__bytes value)
{
    const bool is_quoted = value.size > 0 && (value.data[0] == '"' || value.data[0] == '\'');
    return (char)(is_quoted ? value.data[0] : '\0');
}

/* ---------------------------------------------------------------------------------------------- splitting */

/* The place after the quote that closes the one at `start`; NULL: there is none. */
static const char *skip_quotes(const char *start, const char *end)
{
    for (const char *at = start + 1; at < end; at++) {
        if (*at == *start)
            return at + 1;
        at += *at == '\\' && *start == '"' && at + 1 < end;
    }
    return NULL;
}

/* The place of the comment's sign, or `end`. Only a quote at `value` hides such signs. */
static const char *find_comment(const char *start, const char *value, const char *end)
{
    for (const char *at = start; at < end; at++) {
        if (at == value && quote_of(between(at, end)) != '\0')
            at = skip_quotes(at, end);
        if (at == NULL || at == end)
            break;
        if (is_comment_sign(*at) && (at == start || is_blank(at[-1])))
            return at;
    }
    return end;
}

static enum fl__config_kind kind_of(const struct fl__config_line *line, bool continues_list)
{
    const struct fl__bytes name = line->name, value = line->value;
    if (line->content.size == 0)
        return FL__CONFIG_EMPTY;
    if (line->content.data[0] == '[')
        return FL__CONFIG_SECTION;
    /* "listen 127.0.0.1:7600" has a colon too, but no name before it. */
    if (!continues_list && (name.size == 0 || memchr(name.data, ' ', name.size) != NULL))
        return FL__CONFIG_NO_NAME;
    if (quote_of(value) != '\0' &&
        skip_quotes(value.data, value.data + value.size) != value.data + value.size)
        return FL__CONFIG_BAD_QUOTES;
    return continues_list ? FL__CONFIG_MORE : FL__CONFIG_SETTING;
}

/* Finds all parts but the line's end, which begins at `end`. */
static void split(const char *start, const char *end, bool is_list_open, struct fl__config_line *line)
{
    line->indent = between(start, skip_blanks(start, end));
    start += line->indent.size;
    const bool continues_list = is_list_open && line->indent.size > 0;
    const char *sign = start;
    while (sign < end && *sign != '=' && *sign != ':')
        sign++;
    const char *value = continues_list ? start : skip_blanks(sign + (sign < end), end);
    line->content = trim_end(start, find_comment(start, value, end));
    const char *content_end = start + line->content.size;
    line->comment = between(content_end, end);
    line->name = trim_end(start, !continues_list && sign < content_end ? sign : start);
    line->value = between(value < content_end ? value : content_end, content_end);
    line->kind = kind_of(line, continues_list);
}

static bool leaves_list_open(const struct fl__config_line *line)
{
    const bool is_list =
        line->kind == FL__CONFIG_MORE || (line->kind == FL__CONFIG_SETTING && fl__config_is_list(line->name));
    const size_t size = line->value.size - (quote_of(line->value) != '\0');
    return is_list && size > 0 && line->value.data[size - 1] == ',';
}

bool fl__config_next_line(struct fl__config_lines *lines, struct fl__config_line *line)
{
    if (lines->rest.size == 0)
        return false;
    const char *start = lines->rest.data, *text_end = start + lines->rest.size;
    const char *feed = memchr(start, '\n', lines->rest.size);
    const char *next = feed != NULL ? feed + 1 : text_end;
    const char *end = feed != NULL ? feed - (feed > start && feed[-1] == '\r') : text_end;
    split(start, end, lines->is_list_open, line);
    line->end = between(end, next);
    line->number = ++lines->count;
    lines->rest = between(next, text_end);
    if (line->kind != FL__CONFIG_EMPTY)
        lines->is_list_open = leaves_list_open(line);
    return true;
}

bool fl__config_is_list(struct fl__bytes name)
{
    return fl__bytes_is(name, "members") || fl__bytes_is(name, "bootstrap") ||
           fl__bytes_is(name, "new-addresses");
}

/* ------------------------------------------------------------------------------------------------- quotes */

void fl__config_unquote(struct fl__bytes value, char *out)
{
    const char quote = quote_of(value);
    const size_t margin = quote != '\0';
    for (size_t k = margin; k + margin < value.size; k++) {
        k += quote == '"' && value.data[k] == '\\' && (value.data[k + 1] == '"' || value.data[k + 1] == '\\');
        *out++ = value.data[k];
    }
    *out = '\0';
}

static bool is_ascii(struct fl__bytes text)
{
    for (size_t k = 0; k < text.size; k++)
        if ((unsigned char)text.data[k] > 127)
            return false;
    return true;
}

/* Whether the text might be read as something else without quotes. `serve` refuses some characters beyond
 * ASCII there. */
static bool needs_quotes(struct fl__bytes text)
{
    if (text.size == 0)
        return false;
    const char *end = text.data + text.size;
    const bool has_outer_blank = is_blank(text.data[0]) || is_blank(end[-1]);
    return has_outer_blank || quote_of(text) != '\0' || !is_ascii(text) ||
           find_comment(text.data, NULL, end) != end;
}

void fl__config_quote(const char *text, struct fl__bytes before, char *out)
{
    char quote = quote_of(before);
    if (quote == '\0' && needs_quotes(fl__bytes_of(text)))
        quote = strchr(text, '"') != NULL ? '\'' : '"';
    if (quote == '\'' && strchr(text, '\'') != NULL)
        quote = '"'; /* Single quotes have no escapes. */
    if (quote != '\0')
        *out++ = quote;
    for (; *text != '\0'; text++) {
        if (quote == '"' && (*text == '"' || *text == '\\'))
            *out++ = '\\';
        *out++ = *text;
    }
    if (quote != '\0')
        *out++ = quote;
    *out = '\0';
}
