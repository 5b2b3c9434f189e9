/* config.c - reads the settings of `serve` from the configuration file. base/config_line.h has its syntax.
 *
 * Names are those of the options without dashes; "redis.NAME" is a setting as CONFIG SET takes it, which
 * CONFIG REWRITE writes and the server checks when it opens. A name stands once. A mistake stops the reading:
 * a server must not start with half of its settings. */
#include "cli/common/settings.h"

#include "base/config_line.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/text_file.h"
#include "cli/common/value.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unictype.h>
#include <unistr.h>

struct reader {
    struct fl__settings *settings;
    const char *path;
    struct fl__config_line line;
    const struct fl__option *option; /* Of the last line with a name. */
    /* What the file gave so far, by place: a list that goes on is joined here. */
    char *seen[FL__OPTIONS_MAX];
};

static bool refuse_name(const struct reader *reader, const char *name)
{
    const char *near = fl__settings_nearest(reader->settings->options, FL__FROM_FILE, name);
    fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: there is no setting \"%s\"", reader->path,
                  reader->line.number, name);
    if (reader->line.indent.size > 0)
        fl__say_fact("do", "to continue the list of the previous line, end that line with a comma");
    else if (near != NULL)
        fl__say_fact("do", "perhaps you meant %s", near);
    else
        fl__say_fact("do", "fairlead serve --help lists the settings: each long option is one");
    return false;
}

/* Whether the text is a list that has promised more. */
static bool is_open_list(const struct fl__option *option, const char *text)
{
    return option->kind == FL__MEMBERS && text[0] != '\0' && text[strlen(text) - 1] == ',';
}

/* Keeps the text as what the file gave for the option; a list that ended with a comma goes on. NULL: said
 * why. */
static const char *join(struct reader *reader, const struct fl__option *option, const char *text)
{
    char **seen = &reader->seen[option - reader->settings->options];
    size_t before = *seen == NULL ? 0 : strlen(*seen), size = before + strlen(text) + 1;
    if (*seen != NULL && !is_open_list(option, *seen)) {
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: %s is set a second time", reader->path,
                      reader->line.number, option->name);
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
                      reader->line.number, name);
        return false;
    }
    if (settings->redis_count == FL__REDIS_SETTINGS_MAX) {
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: more than %d lines redis.NAME", reader->path,
                      reader->line.number, FL__REDIS_SETTINGS_MAX);
        return false;
    }
    struct fl_server_setting copy = {strdup(name), strdup(text)};
    if (copy.name == NULL || copy.value == NULL)
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
    settings->redis_lines[settings->redis_count] = reader->line.number;
    settings->redis[settings->redis_count++] = copy;
    return copy.name != NULL && copy.value != NULL;
}

/* Takes the value of reader->option, or a further part of its list. */
static bool take_option(struct reader *reader, const char *text)
{
    const struct fl__option *option = reader->option;
    const char *joined = join(reader, option, text);
    if (joined == NULL)
        return false;
    return is_open_list(option, joined) ||
           fl__settings_put(reader->settings, option, joined, FL__FROM_FILE, reader->line.number);
}

static bool take_setting(struct reader *reader, const char *name, const char *text)
{
    if (strncmp(name, FL__CONFIG_REDIS_PREFIX, strlen(FL__CONFIG_REDIS_PREFIX)) == 0)
        return take_redis(reader, name + strlen(FL__CONFIG_REDIS_PREFIX), text);
    reader->option = fl__settings_find(reader->settings, name);
    if (reader->option == NULL ||
        !fl__option_allows(reader->settings->options, reader->option, FL__FROM_FILE))
        return refuse_name(reader, name);
    return take_option(reader, text);
}

static bool take_value(struct reader *reader)
{
    const struct fl__config_line *line = &reader->line;
    char *name = strndup(line->name.data, line->name.size), *text = malloc(line->value.size + 1);
    bool is_taken = false;
    if (name == NULL || text == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "out of memory");
    } else {
        fl__config_unquote(line->value, text);
        is_taken =
            line->kind == FL__CONFIG_MORE ? take_option(reader, text) : take_setting(reader, name, text);
    }
    free(name);
    free(text);
    return is_taken;
}

/* Web pages, word processors and Chinese keyboards give characters that look like a blank, like an opening
 * quote, or like nothing. Outside of quotes, they would silently become part of a name or a path. */
static bool check_characters(const struct reader *reader)
{
    const struct fl__config_line *line = &reader->line;
    const uint32_t deceptive = UC_CATEGORY_MASK_Zs | UC_CATEGORY_MASK_Cf | UC_CATEGORY_MASK_Pi;
    const bool is_quoted = line->kind != FL__CONFIG_BAD_QUOTES && line->value.size > 0 &&
                           strchr("\"'", line->value.data[0]) != NULL;
    const uint8_t *at = (const uint8_t *)line->content.data;
    const uint8_t *end = at + line->content.size - (is_quoted ? line->value.size : 0);
    while (at < end) {
        ucs4_t character;
        at += u8_mbtouc(&character, at, (size_t)(end - at));
        if (character == ' ' || !uc_is_general_category_withtable(character, deceptive))
            continue;
        fl__say_error(FL__CODE_CONFIG_FILE,
                      "%s, line %u: the character U+%04X is invisible, or only looks like a space or a quote",
                      reader->path, line->number, (unsigned)character);
        fl__say_fact(
            "do",
            "type the line again, with ordinary spaces and quotes; a value in quotes may hold that character");
        return false;
    }
    return true;
}

/* False: the error was printed. */
static bool take_line(struct reader *reader)
{
    const struct fl__config_line *line = &reader->line;
    switch (line->kind) {
    case FL__CONFIG_EMPTY:
        return true;
    case FL__CONFIG_SETTING:
    case FL__CONFIG_MORE:
        return take_value(reader);
    case FL__CONFIG_SECTION:
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: sections such as %.*s are not used here",
                      reader->path, line->number, (int)line->content.size, line->content.data);
        fl__say_fact("do", "leave the line out");
        break;
    case FL__CONFIG_NO_NAME:
        fl__say_error(FL__CODE_CONFIG_FILE, "%s, line %u: this is not a line NAME = VALUE", reader->path,
                      line->number);
        fl__say_fact("do", "use that form, such as listen = %s", FL__DEFAULT_ADDRESS);
        break;
    case FL__CONFIG_BAD_QUOTES:
        fl__say_error(FL__CODE_CONFIG_FILE,
                      "%s, line %u: a value that begins with %c must end with the next one", reader->path,
                      line->number, line->value.data[0]);
        fl__say_fact("given", "%.*s", (int)line->value.size, line->value.data);
        break;
    }
    return false;
}

/* A list whose last line promised another one. */
static bool check_lists_ended(struct reader *reader)
{
    for (unsigned i = 0; i < FL__OPTIONS_MAX; i++) {
        if (reader->seen[i] != NULL && is_open_list(&reader->settings->options[i], reader->seen[i])) {
            fl__say_error(FL__CODE_CONFIG_FILE, "%s: the list of %s ends with a comma", reader->path,
                          reader->settings->options[i].name);
            return false;
        }
    }
    return true;
}

bool fl__config_read(struct fl__settings *settings, const char *path)
{
    char *text = fl__text_file_read(FL__CODE_CONFIG_FILE, "configuration", path, FL__TEXT_UTF8);
    if (text == NULL)
        return false;
    struct reader reader = {.settings = settings, .path = path};
    struct fl__config_lines lines = {.rest = fl__bytes_of(text)};
    bool good = true;
    while (good && fl__config_next_line(&lines, &reader.line))
        good = check_characters(&reader) && take_line(&reader);
    good = good && check_lists_ended(&reader);
    for (unsigned i = 0; i < FL__OPTIONS_MAX; i++)
        free(reader.seen[i]);
    free(text);
    return good;
}
