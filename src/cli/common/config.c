/* config.c - the configuration file: lines `name = value`, read by inih.
 *
 * Names are those of the options without dashes; "redis.NAME" is a setting as CONFIG SET takes it, which
 * CONFIG REWRITE writes and the server checks when it opens. # and ; begin a comment, at a line's start or
 * behind a blank. A value may stand in quotes, and holds these signs there. There are no sections. A name
 * stands once; a list (bootstrap) may go on in lines that begin with blanks, after a comma at the end of the
 * one before. A mistake stops the reading: a server must not start with half of its settings.
 *
 * inih takes ; for a comment within quotes too, and any line that begins with a blank for one that goes on.
 * So it is given the lines without comments and such blanks, and each ; that is left as HIDDEN. */
#include "cli/common/settings.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/text_file.h"
#include "cli/common/value.h"

#include <ini.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define REDIS_PREFIX "redis."
#define HIDDEN '\x01'
#define NO_BREAK_SPACE "\xc2\xa0"

struct reader {
    struct fl__settings *settings;
    const char *path, *next; /* The next line. */
    unsigned line;
    bool goes_on;     /* The list of the line before. */
    bool is_indented; /* The line. */
    bool failed;      /* And it was said why. */
    /* What the file gave so far, by place: a list that goes on is joined here. */
    char *seen[FL__OPTIONS_MAX];
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* The place behind a text in quotes, which begins here; NULL: they are not closed. In double quotes \" and \\
 * stand for the second sign. */
static const char *skip_quotes(const char *text, const char *end)
{
    const char quote = *text;
    for (const char *at = text + 1; at < end; at++) {
        if (*at == quote)
            return at + 1;
        at += *at == '\\' && quote == '"' && at + 1 < end;
    }
    return NULL;
}

/* Where the line ends for who leaves its comment out. `value`: where its value begins. */
static const char *find_comment(const char *line, const char *value, const char *end)
{
    for (const char *at = line; at < end; at++) {
        if (at == value && (*at == '"' || *at == '\'') && (at = skip_quotes(at, end)) == NULL)
            return end;
        if (at < end && (*at == '#' || *at == ';') && (at == line || is_blank(at[-1])))
            return at;
    }
    return end;
}

/* To inih a section is no line of its own, but comes with the names in it. */
static bool refuse_section(struct reader *reader, const char *line, int length)
{
    fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: sections such as %.*s are not used here", reader->path,
                  reader->line, length, line);
    fl__say_fact("do", "leave the line out");
    reader->failed = true;
    return false;
}

static bool refuse_length(struct reader *reader, int most)
{
    fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: longer than %d characters", reader->path, reader->line,
                  most);
    fl__say_fact("do", "a list of members may continue on the next line: end this one with a comma, begin "
                       "that with a space; any other value can be given as an option or in the environment");
    reader->failed = true;
    return false;
}

/* Copies a line as inih is to see it. */
static bool give_line(struct reader *reader, const char *line, const char *end, char *out, int size)
{
    const char *start = line;
    while (start < end && is_blank(*start))
        start++;
    reader->is_indented = start > line;
    bool goes_on = reader->goes_on && reader->is_indented;
    const char *value = start + (goes_on ? 0 : strcspn(start, "=:\n") + 1);
    while (value < end && is_blank(*value))
        value++;
    end = find_comment(start, value, end);
    if (start < end && *start == '[')
        return refuse_section(reader, start, (int)(end - start));
    if (end - start > size - 3) /* With a blank before it, a line's end, and a zero. */
        return refuse_length(reader, size - 3);
    snprintf(out, (size_t)size, "%s%.*s\n", goes_on ? " " : "", (int)(end - start), start);
    for (char *at = strchr(out, ';'); at != NULL; at = strchr(at, ';'))
        *at = HIDDEN;
    return true;
}

/* For inih, in place of fgets. */
static char *read_line(char *out, int size, void *context)
{
    struct reader *reader = context;
    const char *line = reader->next;
    if (reader->failed || *line == '\0')
        return NULL;
    const char *end = line + strcspn(line, "\n");
    reader->next = end + (*end == '\n');
    reader->line++;
    return give_line(reader, line, end, out, size) ? out : NULL;
}

static void say_no_line(const char *path, unsigned line)
{
    fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: this is not a line NAME = VALUE", path, line);
    fl__say_fact("do", "use that form, such as listen = %s", FL__DEFAULT_ADDRESS);
}

static bool refuse_name(const struct reader *reader, const char *name)
{
    if (strchr(name, ' ') != NULL) { /* To inih, "listen 127.0.0.1:7600" is a name with a value too. */
        say_no_line(reader->path, reader->line);
        return false;
    }
    const char *near = fl__settings_nearest(reader->settings->options, FL__FROM_FILE, name);
    fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: there is no setting \"%s\"", reader->path, reader->line,
                  name);
    if (reader->is_indented)
        fl__say_fact("do", "to continue the list of the previous line, end that line with a comma");
    else if (near != NULL)
        fl__say_fact("do", "perhaps you meant %s", near);
    else
        fl__say_fact("do", "fairlead serve --help lists the settings: each long option is one");
    return false;
}

/* Keeps the text as what the file gave for the option; a list that ended with a comma goes on. NULL: said
 * why. */
static const char *join(struct reader *reader, const struct fl__option *option, const char *text)
{
    char **seen = &reader->seen[option - reader->settings->options];
    size_t before = *seen == NULL ? 0 : strlen(*seen), size = before + strlen(text) + 1;
    if (*seen != NULL && (option->kind != FL__MEMBERS || before == 0 || (*seen)[before - 1] != ',')) {
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: %s is set a second time", reader->path,
                      reader->line, option->name);
        return NULL;
    }
    char *joined = realloc(*seen, size);
    if (joined == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
        return NULL;
    }
    memcpy(joined + before, text, size - before);
    *seen = joined;
    return joined;
}

static bool take_redis(const struct reader *reader, const char *name, const char *text)
{
    struct fl__settings *settings = reader->settings;
    for (unsigned i = 0; i < settings->redis_count; i++) {
        if (strcasecmp(settings->redis[i].name, name) != 0)
            continue;
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: redis.%s is set a second time", reader->path,
                      reader->line, name);
        return false;
    }
    if (settings->redis_count == FL__REDIS_SETTINGS_MAX) {
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: more than %d lines redis.NAME", reader->path,
                      reader->line, FL__REDIS_SETTINGS_MAX);
        return false;
    }
    struct fl_server_setting copy = {strdup(name), strdup(text)};
    if (copy.name == NULL || copy.value == NULL)
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
    settings->redis_lines[settings->redis_count] = reader->line;
    settings->redis[settings->redis_count++] = copy;
    return copy.name != NULL && copy.value != NULL;
}

/* The value without its quotes, to be freed; NULL: said why. */
static char *unquote(struct reader *reader, const char *text)
{
    char *value = strdup(text), *out = value;
    if (value == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
        return NULL;
    }
    for (char *at = strchr(value, HIDDEN); at != NULL; at = strchr(at, HIDDEN))
        *at = ';';
    if (strncmp(value, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE)) == 0) {
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: there is a no-break space before the value",
                      reader->path, reader->line);
        fl__say_fact("do", "type an ordinary space instead: web pages and word processors insert no-break "
                           "spaces");
        free(value);
        return NULL;
    }
    const char quote = value[0], *end = value + strlen(value);
    if (quote != '"' && quote != '\'')
        return value;
    if (skip_quotes(value, end) != end) {
        fl__say_error(FL__CODE_CONFIG_FILE,
                      "%s, line %u: a value that begins with %c must end with the next one", reader->path,
                      reader->line, quote);
        fl__say_fact("given", "%s", value);
        free(value);
        return NULL;
    }
    for (const char *at = value + 1; at < end - 1; at++) {
        at += quote == '"' && *at == '\\' && (at[1] == '"' || at[1] == '\\');
        *out++ = *at;
    }
    *out = '\0';
    return value;
}

static bool take_value(struct reader *reader, const char *name, const char *text)
{
    const struct fl__option *option = fl__settings_find(reader->settings, name);
    if (strncmp(name, REDIS_PREFIX, strlen(REDIS_PREFIX)) == 0)
        return take_redis(reader, name + strlen(REDIS_PREFIX), text);
    if (option == NULL || !fl__option_allows(reader->settings->options, option, FL__FROM_FILE))
        return refuse_name(reader, name);
    const char *joined = join(reader, option, text);
    size_t length = joined == NULL ? 0 : strlen(joined);
    reader->goes_on = option->kind == FL__MEMBERS && length > 0 && joined[length - 1] == ',';
    return joined != NULL && (reader->goes_on || fl__settings_put(reader->settings, option, joined,
                                                                  FL__FROM_FILE, reader->line));
}

/* For inih: one name with its value. */
static int take_line(void *context, const char *section, const char *name, const char *text)
{
    (void)section;
    struct reader *reader = context;
    char *value = reader->failed ? NULL : unquote(reader, text);
    reader->goes_on = false;
    reader->failed = value == NULL || !take_value(reader, name, value);
    free(value);
    return !reader->failed;
}

/* A list whose last line promised another one. */
static bool check_lists_ended(struct reader *reader)
{
    for (unsigned i = 0; i < FL__OPTIONS_MAX; i++) {
        size_t length = reader->seen[i] == NULL ? 0 : strlen(reader->seen[i]);
        if (length > 0 && reader->seen[i][length - 1] == ',' &&
            reader->settings->options[i].kind == FL__MEMBERS) {
            fl__say_error(FL__CODE_CONFIG_FILE, "%s: the list of %s ends with a comma", reader->path,
                          reader->settings->options[i].name);
            return false;
        }
    }
    return true;
}

bool fl__config_read(struct fl__settings *settings, const char *path)
{
    char *text = fl__text_file_read(FL__CODE_CONFIG_FILE, "configuration", path, FL__STRAYS_REFUSED);
    struct reader reader = {.settings = settings, .path = path, .next = text};
    if (text == NULL)
        return false;
    int bad_line = ini_parse_stream(read_line, &reader, take_line, &reader);
    if (!reader.failed && bad_line != 0) {
        say_no_line(path, (unsigned)bad_line);
        reader.failed = true;
    }
    bool good = !reader.failed && check_lists_ended(&reader);
    for (unsigned i = 0; i < FL__OPTIONS_MAX; i++)
        free(reader.seen[i]);
    free(text);
    return good;
}
