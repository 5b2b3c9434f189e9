/* prompt_words.c - a line as words.
 *
 * Blanks separate words. In "double quotes" \n \r \t \b \a \\ \" and \xHH mean what they do in C; in 'single
 * quotes' only \' does. A closing quote ends its word, so that a blank or the line's end must follow it. A
 * word may hold any byte, zero too. */
#include "cli/prompt/prompt_words.h"

#include "client/client.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static int hex_value(char c)
{
    return isdigit((unsigned char)c) ? c - '0' : tolower((unsigned char)c) - 'a' + 10;
}

/* What a backslash in double quotes begins; the bytes it took of the line. */
static size_t unescape(const char *line, char *out)
{
    static const char names[] = "nrtba", values[] = "\n\r\t\b\a";
    if (line[1] == 'x' && isxdigit((unsigned char)line[2]) && isxdigit((unsigned char)line[3])) {
        *out = (char)(hex_value(line[2]) * 16 + hex_value(line[3]));
        return 4;
    }
    const char *found = line[1] == '\0' ? NULL : strchr(names, line[1]);
    *out = found != NULL ? values[found - names] : line[1];
    return line[1] == '\0' ? 1 : 2;
}

/* Reads up to the closing quote; NULL if there is none. */
static const char *take_quoted(const char *line, char **out)
{
    char quote = *line++;
    while (*line != quote) {
        if (*line == '\0')
            return NULL;
        if (quote == '"' && *line == '\\')
            line += unescape(line, (*out)++);
        else if (line[0] == '\\' && line[1] == quote)
            *(*out)++ = quote, line += 2;
        else
            *(*out)++ = *line++;
    }
    return line + 1;
}

static const char *take_word(const char *line, char **out)
{
    while (*line != '\0' && !isspace((unsigned char)*line)) {
        if (*line == '"' || *line == '\'')
            return take_quoted(line, out);
        *(*out)++ = *line++;
    }
    return line;
}

const char *fl__typed_split(struct fl__typed *words, const char *line)
{
    size_t size = strlen(line);
    char *out = malloc(2 * size + 1);
    *words = (struct fl__typed){.bytes = out, .list = calloc(size / 2 + 1, sizeof *words->list)};
    if (out == NULL || words->list == NULL)
        return "out of memory";
    for (;;) {
        while (isspace((unsigned char)*line))
            line++;
        if (*line == '\0')
            return NULL;
        char *start = out;
        line = take_word(line, &out);
        if (line == NULL)
            return "a quote is not closed";
        if (*line != '\0' && !isspace((unsigned char)*line))
            return "no space follows a closing quote";
        words->list[words->count++] = (struct fl__word){.text = start, .size = (size_t)(out - start)};
        *out++ = '\0';
    }
}

bool fl__typed_given(struct fl__typed *words, char *const *given, unsigned count)
{
    *words = (struct fl__typed){.list = calloc(count + 1, sizeof *words->list)};
    for (; words->list != NULL && words->count < count; words->count++)
        words->list[words->count] = (struct fl__word){given[words->count], strlen(given[words->count])};
    return words->list != NULL;
}

void fl__typed_release(struct fl__typed *words)
{
    free(words->list);
    free(words->bytes);
    memset(words, 0, sizeof *words);
}

bool fl__typed_have(const struct fl__typed *words, size_t place, const char *text)
{
    return place < words->count && words->list[place].size == strlen(text) &&
           strcasecmp(words->list[place].text, text) == 0;
}

/* A number of so many microseconds each. What is none is refused at once. */
static fl_time_us read_wait(const struct fl__word *word, double unit)
{
    char *end;
    const double time = strtod(word->text, &end) * unit;
    if (end == word->text || *end != '\0' || !(time >= 0))
        return 0;
    return time == 0 || time > 1e18 ? UINT64_MAX : (fl_time_us)time;
}

fl_time_us fl__typed_wait(const struct fl__typed *words)
{
    static const char *const names[] = {"blpop", "brpop", "blmove", "brpoplpush", "bzpopmin", "bzpopmax"};
    if (words->count < 3)
        return 0;
    if (fl__typed_have(words, 0, "blmpop") || fl__typed_have(words, 0, "bzmpop"))
        return read_wait(&words->list[1], 1e6);
    if (fl__typed_have(words, 0, "wait"))
        return read_wait(&words->list[2], 1e3);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (fl__typed_have(words, 0, names[i]))
            return read_wait(&words->list[words->count - 1], 1e6);
    }
    return 0;
}

/* Names of settings that hold a password. */
static bool is_secret(const struct fl__typed *words, size_t place)
{
    static const char *const names[] = {"auth", "auth2", "setauth", "requirepass", "masterauth"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (fl__typed_have(words, place, names[i]))
            return true;
    }
    return false;
}

bool fl__typed_secret(const struct fl__typed *words)
{
    if (fl__typed_have(words, 0, "acl"))
        return true;
    for (size_t i = 0; i < words->count; i++) {
        if (is_secret(words, i))
            return true;
    }
    return false;
}
