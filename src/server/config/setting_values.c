/* setting_values.c - parses, checks and prints the values of settings, as Redis 7.0 does.
 *
 * A setting without an effect here is checked all the same. Its value may come from a running Redis, or go to
 * one, and a mistake should be found when it is made. */
#include "server/config/setting_values.h"

#include "server/state/settings.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 16
#define WORD_SIZE_MAX 64

/* A text cut at each blank; two in a row have an empty word between them. False: there are too many. */
static bool split(struct fl__bytes text, struct fl__bytes words[WORDS_MAX], uint32_t *count)
{
    *count = 0;
    while (text.size > 0) {
        const char *blank = memchr(text.data, ' ', text.size);
        size_t size = blank != NULL ? (size_t)(blank - text.data) : text.size;
        if (*count == WORDS_MAX)
            return false;
        words[(*count)++] = (struct fl__bytes){text.data, size};
        size_t used = blank != NULL ? size + 1 : size;
        text = (struct fl__bytes){text.data + used, text.size - used};
    }
    return true;
}

static bool parse_size(struct fl__bytes text, uint64_t *out)
{
    static const struct {
        const char *name;
        uint64_t factor;
    } units[] = {{"kb", 1024},      {"mb", 1048576}, {"gb", 1073741824}, {"k", 1000}, {"m", 1000000},
                 {"g", 1000000000}, {"b", 1}};
    size_t digits = 0;
    while (digits < text.size && text.data[digits] >= '0' && text.data[digits] <= '9')
        digits++;
    struct fl__bytes unit = {text.data + digits, text.size - digits};
    int64_t number = 0; /* As in Redis, nothing is none. */
    if (text.size > 0 && !fl__number_parse((struct fl__bytes){text.data, digits}, &number))
        return false;
    uint64_t factor = unit.size == 0 ? 1 : 0;
    for (size_t k = 0; k < sizeof units / sizeof units[0]; k++)
        if (fl__bytes_is(unit, units[k].name))
            factor = units[k].factor;
    if (factor == 0 || (uint64_t)number > INT64_MAX / factor)
        return false;
    *out = (uint64_t)number * factor;
    return true;
}

bool fl__setting_values_option_size(struct fl__bytes value, uint64_t whole, int64_t *out)
{
    static const struct {
        const char *name;
        unsigned shift;
    } units[] = {{"kib", 10}, {"mib", 20}, {"gib", 30}, {"tib", 40}, {"tb", 40}};
    uint64_t number = 0, factor = 0;
    char redis_unit[4];
    size_t at = 0;
    for (; at < value.size && value.data[at] >= '0' && value.data[at] <= '9'; at++) {
        if (number > (INT64_MAX - (uint64_t)(value.data[at] - '0')) / 10)
            return false;
        number = number * 10 + (uint64_t)(value.data[at] - '0');
    }
    if (at == 0)
        return false;
    if (at + 1 == value.size && value.data[at] == '%') {
        *out = (int64_t)(whole / 100 * (number <= 100 ? number : 0));
        return *out > 0;
    }
    while (at < value.size && value.data[at] == ' ')
        at++;
    const struct fl__bytes unit = {value.data + at, value.size - at};
    for (size_t k = 0; k < sizeof units / sizeof units[0]; k++)
        if (fl__bytes_is(unit, units[k].name))
            factor = UINT64_C(1) << units[k].shift;
    if (factor == 0 && unit.size < sizeof redis_unit && (unit.size == 0 || unit.data[0] > '9')) {
        redis_unit[0] = '1';
        memcpy(redis_unit + 1, unit.data, unit.size);
        (void)parse_size((struct fl__bytes){redis_unit, 1 + unit.size}, &factor);
    }
    if (factor == 0 || number > INT64_MAX / factor)
        return false;
    *out = (int64_t)(number * factor);
    return true;
}

/* -------------------------------------------------------------------------------------------- percentiles */

void fl__setting_values_print_decimal(double value, char out[FL__SETTING_DECIMAL_SIZE])
{
    size_t size = (size_t)snprintf(out, FL__SETTING_DECIMAL_SIZE, "%.6f", value);
    while (size > 0 && out[size - 1] == '0')
        size--;
    out[size - (size > 0 && out[size - 1] == '.')] = '\0';
}

const char *fl__setting_values_parse_percentiles(struct fl__bytes text, struct fl__percentiles *out)
{
    struct fl__bytes words[WORDS_MAX];
    uint32_t count;
    if (!split(text, words, &count) || count > FL__PERCENTILES_MAX)
        return "there are more than 16 percentiles";
    struct fl__percentiles parsed = {.count = count};
    for (uint32_t k = 0; k < count; k++) {
        char word[WORD_SIZE_MAX + 1], *end;
        snprintf(word, sizeof word, "%.*s", (int)(words[k].size < WORD_SIZE_MAX ? words[k].size : 0),
                 words[k].data);
        parsed.list[k] = strtod(word, &end);
        if (end == word || (size_t)(end - word) != words[k].size || isnan(parsed.list[k]))
            return "Invalid latency-tracking-info-percentiles parameters";
        if (parsed.list[k] < 0 || parsed.list[k] > 100)
            return "latency-tracking-info-percentiles parameters should sit between [0.0,100.0]";
    }
    *out = parsed;
    return NULL;
}

/* ---------------------------------------------------------------------------------------- kinds of values */

/* A size, or a part of what there is. */
static const char *keep_share(struct fl__bytes value, char out[FL__SETTING_STORED_SIZE])
{
    uint64_t size;
    int64_t percent;
    bool is_percent = value.size > 0 && value.data[value.size - 1] == '%';
    if (is_percent && fl__number_parse((struct fl__bytes){value.data, value.size - 1}, &percent) &&
        percent >= 0) {
        if (percent > 100)
            return "percentage argument must be less or equal to 100";
        snprintf(out, FL__SETTING_STORED_SIZE, percent == 0 ? "0" : "%d%%", (int)percent);
        return NULL;
    }
    if (!parse_size(value, &size))
        return "argument must be a memory or percent value";
    snprintf(out, FL__SETTING_STORED_SIZE, "%llu", (unsigned long long)size);
    return NULL;
}

/* The allowed words stand in the refusal, with a comma and a blank between them. Moves *at behind the next
 * one; false: there is none. */
static bool next_choice(const char **at, struct fl__bytes *word)
{
    if (**at == '\0')
        return false;
    *word = (struct fl__bytes){*at, strcspn(*at, ",")};
    *at += word->size;
    *at += strspn(*at, ", ");
    return true;
}

static bool is_same(struct fl__bytes word, struct fl__bytes choice)
{
    char text[WORD_SIZE_MAX];
    snprintf(text, sizeof text, "%.*s", (int)choice.size, choice.data);
    return fl__bytes_is(word, text);
}

/* Which of the allowed words it is, from 0. */
static const char *find_choice(const struct fl__setting_rule *rule, struct fl__bytes value, int64_t *out)
{
    const char *at = rule->refusal + strlen(FL__SETTING_ONE_OF);
    struct fl__bytes choice;
    for (*out = 0; next_choice(&at, &choice); (*out)++)
        if (is_same(value, choice))
            return NULL;
    return rule->refusal;
}

const char *fl__setting_values_number(const struct fl__setting_rule *rule, struct fl__bytes value,
                                      int64_t *out)
{
    uint64_t size;
    switch (rule->kind) {
    case FL__SETTING_FLAG:
        *out = fl__bytes_is(value, "yes");
        return *out || fl__bytes_is(value, "no") ? NULL : "argument must be 'yes' or 'no'";
    case FL__SETTING_NUMBER:
        if (!fl__number_parse(value, out))
            return "argument couldn't be parsed into an integer";
        return *out < rule->min || *out > rule->max ? rule->refusal : NULL;
    case FL__SETTING_MEMORY:
        if (!parse_size(value, &size))
            return "argument must be a memory value";
        *out = (int64_t)size;
        return *out < rule->min ? rule->refusal : NULL;
    default:
        return find_choice(rule, value, out);
    }
}

void fl__setting_values_print(const struct fl__setting_rule *rule, int64_t number,
                              char out[FL__SETTING_STORED_SIZE])
{
    if (rule->kind == FL__SETTING_FLAG) {
        snprintf(out, FL__SETTING_STORED_SIZE, "%s", number != 0 ? "yes" : "no");
    } else if (rule->kind == FL__SETTING_CHOICE) {
        const char *at = rule->refusal + strlen(FL__SETTING_ONE_OF);
        struct fl__bytes choice = {0};
        while (next_choice(&at, &choice) && number > 0)
            number--;
        snprintf(out, FL__SETTING_STORED_SIZE, "%.*s", (int)choice.size, choice.data);
    } else if (rule->min < 0) {
        snprintf(out, FL__SETTING_STORED_SIZE, "%lld", (long long)number);
    } else {
        snprintf(out, FL__SETTING_STORED_SIZE, "%llu", (unsigned long long)number);
    }
}

/* One of the allowed words; or, of some settings, several, which are told in their own order. The first one
 * means nothing beside others. */
static const char *keep_choice(const struct fl__setting_rule *rule, struct fl__bytes value,
                               char out[FL__SETTING_STORED_SIZE])
{
    struct fl__bytes words[WORDS_MAX], first = {0}, choice;
    uint32_t count, found = 0;
    const char *at = rule->refusal + strlen(FL__SETTING_ONE_OF);
    if (!split(value, words, &count) || count == 0 || (count > 1 && rule->kind != FL__SETTING_CHOICES))
        return rule->refusal;
    (void)next_choice(&at, &first);
    for (uint32_t k = 0; k < count; k++)
        found += is_same(words[k], first);
    size_t size = 0;
    while (next_choice(&at, &choice)) {
        uint32_t matches = 0;
        for (uint32_t k = 0; k < count; k++)
            matches += is_same(words[k], choice);
        found += matches;
        if (matches > 0)
            size += (size_t)snprintf(out + size, FL__SETTING_STORED_SIZE - size, "%s%.*s",
                                     size > 0 ? " " : "", (int)choice.size, choice.data);
    }
    if (size == 0)
        snprintf(out, FL__SETTING_STORED_SIZE, "%.*s", (int)first.size, first.data);
    return found == count ? NULL : rule->refusal;
}

/* -------------------------------------------------------------------------------------- limits and scores */

#define CLASSES 3

struct limits {
    uint64_t hard, soft;
    int64_t seconds;
};

/* Reads "normal 1mb 0 0 pubsub ..." over what `out` holds: a class that is not named stays as it was. */
static const char *read_limits(struct fl__bytes text, struct limits out[CLASSES])
{
    static const char *const names[] = {"normal", "slave", "pubsub", "replica"};
    struct fl__bytes words[WORDS_MAX];
    uint32_t count;
    if (!split(text, words, &count) || count % 4 != 0)
        return "Wrong number of arguments in buffer limit configuration.";
    for (uint32_t k = 0; k < count; k += 4) {
        uint32_t class = 0;
        while (class < 4 && !fl__bytes_is(words[k], names[class]))
            class ++;
        if (class == 4)
            return "Invalid client class specified in buffer limit configuration.";
        struct limits *limits = &out[class == 3 ? 1 : class];
        if (!parse_size(words[k + 1], &limits->hard) || !parse_size(words[k + 2], &limits->soft) ||
            !fl__number_parse(words[k + 3], &limits->seconds) || limits->seconds < 0)
            return "Error in hard, soft or soft_seconds setting in buffer limit configuration.";
    }
    return NULL;
}

static const char *keep_limits(struct fl__bytes value, const char *before, char out[FL__SETTING_STORED_SIZE])
{
    struct limits all[CLASSES] = {{0}};
    const char *why = read_limits(fl__bytes_of(before), all);
    if (why == NULL)
        why = read_limits(value, all);
    if (why != NULL)
        return why;
    int size = snprintf(
        out, FL__SETTING_STORED_SIZE, "normal %llu %llu %lld slave %llu %llu %lld pubsub %llu %llu %lld",
        (unsigned long long)all[0].hard, (unsigned long long)all[0].soft, (long long)all[0].seconds,
        (unsigned long long)all[1].hard, (unsigned long long)all[1].soft, (long long)all[1].seconds,
        (unsigned long long)all[2].hard, (unsigned long long)all[2].soft, (long long)all[2].seconds);
    return size >= FL__SETTING_STORED_SIZE ? FL__SETTING_TOO_LONG : NULL;
}

static const char *keep_scores(struct fl__bytes value)
{
    struct fl__bytes words[WORDS_MAX];
    uint32_t count;
    if (!split(value, words, &count) || count != 3)
        return "wrong number of arguments";
    for (uint32_t k = 0; k < count; k++) {
        int64_t score;
        if (!fl__number_parse(words[k], &score) || score < -2000 || score > 2000)
            return "Invalid oom-score-adj-values, elements must be between -2000 and 2000.";
    }
    return NULL;
}

/* ---------------------------------------------------------------------------------------------------- all */

static const char *check_text(struct fl__bytes value)
{
    for (size_t k = 0; k < value.size; k++)
        if ((unsigned char)value.data[k] < ' ' || value.data[k] == 127)
            return "argument holds what a line of the configuration file cannot hold";
    return NULL;
}

const char *fl__setting_values_take(const struct fl__setting_rule *rule, struct fl__bytes value,
                                    const char *before, char out[FL__SETTING_STORED_SIZE])
{
    const char *why;
    int64_t number;
    if (value.size >= FL__SETTING_STORED_SIZE)
        return FL__SETTING_TOO_LONG;
    snprintf(out, FL__SETTING_STORED_SIZE, "%.*s", (int)value.size, value.size > 0 ? value.data : "");
    switch (rule->kind) {
    case FL__SETTING_TEXT:
        return check_text(value);
    case FL__SETTING_FLAG:
    case FL__SETTING_NUMBER:
    case FL__SETTING_MEMORY:
        why = fl__setting_values_number(rule, value, &number);
        if (why == NULL)
            fl__setting_values_print(rule, number, out);
        return why;
    case FL__SETTING_SHARE:
        return keep_share(value, out);
    case FL__SETTING_CHOICE:
    case FL__SETTING_CHOICES:
        return keep_choice(rule, value, out);
    case FL__SETTING_LIMITS:
        return keep_limits(value, before, out);
    case FL__SETTING_SCORES:
        return keep_scores(value);
    case FL__SETTING_FIXED:
    case FL__SETTING_ALIAS:
        break;
    }
    return NULL;
}
