/* value.c - values of options: from text, and to text.
 *
 * One function says whether a text is a value for an option, and if not, what would be; the readers below it
 * take apart what it has let through. Units must be plain: 64MiB is 2^20 bytes each and 64MB is 10^6, so that
 * a bare "64M", which programs read in both ways, is refused. But what Redis has under the same name means
 * the same as there: maxmemory. */
#include "cli/common/value.h"
#include "keyspace/store/cluster_settings.h"

#include <fairlead/backup.h>
#include <fairlead/sim.h>

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <time.h>

/* ---------------------------------------------------------------------------------------------- from text */

/* Reads digits; what follows them is left in *rest. */
static bool read_digits(const char *text, uint64_t *out, const char **rest)
{
    if (!isdigit((unsigned char)text[0]))
        return false;
    char *end;
    errno = 0;
    *out = strtoull(text, &end, 10);
    *rest = end;
    return errno == 0;
}

bool fl__value_count(const char *text, uint64_t *out)
{
    const char *rest;
    return read_digits(text, out, &rest) && *rest == '\0';
}

bool fl__value_percent(const char *text, uint64_t *out)
{
    const char *rest;
    return read_digits(text, out, &rest) && strcmp(rest, "%") == 0 && *out <= 100;
}

struct unit {
    const char *name;
    uint64_t factor;
};

/* Reads a whole number and one of the units; a number without a unit counts as `bare` each, 0: not
 * allowed. */
static bool read_with_unit(const char *text, const struct unit *units, uint64_t bare, uint64_t *out)
{
    const char *rest;
    uint64_t number;
    if (!read_digits(text, &number, &rest))
        return false;
    while (*rest == ' ')
        rest++;
    uint64_t factor = *rest == '\0' ? bare : 0;
    for (const struct unit *unit = units; unit->name != NULL && factor == 0; unit++) {
        if (strcasecmp(rest, unit->name) == 0)
            factor = unit->factor;
    }
    if (factor == 0 || number > UINT64_MAX / factor)
        return number == 0 && *rest == '\0' ? (*out = 0, true) : false;
    *out = number * factor;
    return true;
}

bool fl__value_size(const char *text, uint64_t *out)
{
    static const struct unit units[] = {
        {"B", 1},     {"KiB", 1ull << 10}, {"MiB", 1ull << 20}, {"GiB", 1ull << 30},   {"TiB", 1ull << 40},
        {"KB", 1000}, {"MB", 1000000},     {"GB", 1000000000},  {"TB", 1000000000000}, {NULL, 0}};
    return read_with_unit(text, units, 1, out);
}

bool fl__value_redis_size(const char *text, uint64_t *out)
{
    static const struct unit units[] = {{"B", 1},           {"KB", 1ull << 10}, {"MB", 1ull << 20},
                                        {"GB", 1ull << 30}, {"TB", 1ull << 40}, {"K", 1000},
                                        {"M", 1000000},     {"G", 1000000000},  {NULL, 0}};
    return read_with_unit(text, units, 1, out) || fl__value_size(text, out);
}

bool fl__value_duration(const char *text, fl_time_us bare, fl_time_us *out)
{
    static const struct unit units[] = {{"us", 1},       {"ms", 1000},         {"s", 1000000},
                                        {"m", 60000000}, {"h", 3600000000ull}, {"d", 86400000000ull},
                                        {NULL, 0}};
    return read_with_unit(text, units, bare, out);
}

bool fl__value_flag(const char *text, bool *out)
{
    static const char *const yes[] = {"yes", "true", "on", "1"};
    static const char *const no[] = {"no", "false", "off", "0"};
    for (size_t i = 0; i < sizeof yes / sizeof yes[0]; i++) {
        *out = strcasecmp(text, yes[i]) == 0;
        if (*out || strcasecmp(text, no[i]) == 0)
            return true;
    }
    return false;
}

bool fl__value_name(const char *text)
{
    size_t length = strlen(text);
    if (length == 0 || length >= FL_NAME_MAX)
        return false;
    for (const char *c = text; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && *c != '-' && *c != '_' && *c != '.')
            return false;
    }
    return true;
}

/* A host has no blank, no comma (which separates addresses), and no colon but in brackets. */
static bool is_host(const char *host, bool bracketed)
{
    size_t length = strlen(host);
    if (length == 0 || length >= FL_ADDRESS_MAX - 8)
        return false;
    for (size_t i = 0; i < length; i++) {
        if (isspace((unsigned char)host[i]) || strchr(bracketed ? ",=/[]" : ",=/[]:", host[i]) != NULL)
            return false;
    }
    return true;
}

bool fl__value_address(const char *text, char host[FL_ADDRESS_MAX], uint16_t *port)
{
    return fl_address_split(text, host, port) > 0 && is_host(host, text[0] == '[') && *port > 0;
}

bool fl__host_is_any(const char *host)
{
    return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static bool is_address(const char *text)
{
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    return fl__value_address(text, host, &port);
}

static bool are_addresses(const char *text)
{
    char part[FL_ADDRESS_MAX];
    for (;;) {
        size_t length = strcspn(text, ",");
        if (length >= sizeof part)
            return false;
        memcpy(part, text, length);
        part[length] = '\0';
        if (!is_address(part))
            return false;
        if (text[length] == '\0')
            return true;
        text += length + 1;
    }
}

bool fl__value_cluster_id(const char *text, uint8_t out[16])
{
    unsigned digits = 0;
    for (; *text != '\0'; text++) {
        if (*text == '-')
            continue;
        if (!isxdigit((unsigned char)*text) || digits == 32)
            return false;
        int c = tolower((unsigned char)*text);
        uint8_t value = (uint8_t)(c <= '9' ? c - '0' : c - 'a' + 10);
        out[digits / 2] = (uint8_t)(digits % 2 == 0 ? value << 4 : out[digits / 2] | value);
        digits++;
    }
    return digits == 32;
}

/* One NAME=HOST:PORT of `length` bytes. */
static bool read_member(const char *text, size_t length, struct fl_node_member *out, char *why, size_t size)
{
    const char *equals = memchr(text, '=', length);
    size_t name_length = equals == NULL ? 0 : (size_t)(equals - text);
    size_t address_length = equals == NULL ? 0 : length - name_length - 1;
    memset(out, 0, sizeof *out);
    if (equals != NULL && name_length < sizeof out->name && address_length < sizeof out->address) {
        memcpy(out->name, text, name_length);
        memcpy(out->address, equals + 1, address_length);
        if (fl__value_name(out->name) && is_address(out->address))
            return true;
    }
    snprintf(why, size, "\"%.*s\" is not NAME=HOST:PORT", (int)(length < 100 ? length : 100), text);
    return false;
}

unsigned fl__value_members(const char *text, struct fl_node_member out[FL_MEMBERS_MAX], char *why,
                           size_t size)
{
    unsigned count = 0;
    for (;;) {
        text += strspn(text, " \t");
        size_t length = strcspn(text, ","), used = length;
        while (used > 0 && isspace((unsigned char)text[used - 1]))
            used--;
        if (count == FL_MEMBERS_MAX) {
            snprintf(why, size, "there are more than %d members", FL_MEMBERS_MAX);
            return 0;
        }
        if (!read_member(text, used, &out[count], why, size))
            return 0;
        for (unsigned i = 0; i < count; i++) {
            bool same_name = strcmp(out[i].name, out[count].name) == 0;
            if (same_name || strcmp(out[i].address, out[count].address) == 0) {
                snprintf(why, size, "%.100s appears twice", same_name ? out[i].name : out[i].address);
                return 0;
            }
        }
        count++;
        if (text[length] == '\0')
            return count;
        text += length + 1;
    }
}

bool fl__value_span(const char *text, uint64_t *first, uint64_t *last)
{
    const char *rest;
    return read_digits(text, first, &rest) && strncmp(rest, "..", 2) == 0 &&
           fl__value_count(rest + 2, last) && *first <= *last;
}

bool fl__value_faults(const char *text, uint32_t *out)
{
    *out = 0;
    for (;;) {
        size_t length = strcspn(text, ",");
        uint32_t fault = 0;
        while (fault < FL_SIM_FAULTS &&
               (strlen(fl_sim_fault_name((enum fl_sim_fault)fault)) != length ||
                strncasecmp(fl_sim_fault_name((enum fl_sim_fault)fault), text, length) != 0))
            fault++;
        if (fault == FL_SIM_FAULTS)
            return false;
        *out |= 1u << fault;
        if (text[length] == '\0')
            return true;
        text += length + 1;
    }
}

bool fl__value_strikes(const char *text, struct fl_sim_strikes *out)
{
    *out = (struct fl_sim_strikes){.is_chosen = true};
    if (strcasecmp(text, "none") == 0)
        return true;
    for (;;) {
        char *end;
        unsigned long number = strtoul(text, &end, 10);
        if (*text < '0' || *text > '9' || number >= FL_SIM_STRIKES_MAX || (*end != ',' && *end != '\0'))
            return false;
        out->bits[number / 64] |= (uint64_t)1 << number % 64;
        if (*end == '\0')
            return true;
        text = end + 1;
    }
}

/* ----------------------------------------------------------------------------------------------- checking */

/* Says what a bounded number may be: "a size from 4 KiB to 1 GiB, such as 16MiB". */
static void say_range(const struct fl__option *option, const char *what, const char *example, char *out,
                      size_t size)
{
    char low[32], high[32];
    char *(*text)(uint64_t, char *, size_t) = fl__value_duration_text;
    if (option->kind == FL__SIZE || option->kind == FL__SIZE_OR_PERCENT)
        text = fl__value_size_text;
    text(option->min, low, sizeof low);
    text(option->max, high, sizeof high);
    if (option->kind == FL__COUNT) {
        snprintf(low, sizeof low, "%llu", (unsigned long long)option->min);
        snprintf(high, sizeof high, "%llu", (unsigned long long)option->max);
    }
    if (option->max != 0)
        snprintf(out, size, "%s from %s to %s%s", what, low, high, example);
    else if (option->min != 0)
        snprintf(out, size, "%s of at least %s%s", what, low, example);
    else
        snprintf(out, size, "%s%s", what, example);
}

static bool check_number(const struct fl__option *option, const char *text, char *allowed, size_t size)
{
    uint64_t value = 0;
    bool read = false;
    if (option->kind == FL__COUNT) {
        read = fl__value_count(text, &value);
        say_range(option, "a whole number", "", allowed, size);
    } else if (option->kind == FL__MILLISECONDS) {
        read = fl__value_duration(text, 1000, &value);
        say_range(option, "a duration", ", such as 200, 200ms or 2s (without a unit: milliseconds)", allowed,
                  size);
    } else if (option->kind == FL__SECONDS) {
        read = fl__value_duration(text, 1000000, &value);
        say_range(option, "a duration", ", such as 5, 5s or 500ms (without a unit: seconds)", allowed, size);
    } else if (option->kind == FL__SIZE_OR_PERCENT) {
        read = fl__value_redis_size(text, &value);
    } else {
        read = fl__value_size(text, &value);
        say_range(option, "a size", ", such as 16MiB (16MB is 16,000,000 bytes)", allowed, size);
    }
    return read && value >= option->min && (option->max == 0 || value <= option->max);
}

static bool check_choice(const char *words, const char *text, char *allowed, size_t size)
{
    const size_t text_length = strlen(text);
    bool found = false;
    allowed[0] = '\0';
    for (const char *word = words;; word++) {
        size_t length = strcspn(word, "|");
        bool last = word[length] == '\0';
        found = found || (length == text_length && strncasecmp(word, text, length) == 0);
        fl__text_append(allowed, size, last ? " or " : ", ", "%.*s", (int)length, word);
        word += length;
        if (last)
            return found;
    }
}

static void list_faults(char *out, size_t size)
{
    snprintf(out, size, "one or more of these, separated by commas:");
    for (uint32_t fault = 0; fault < FL_SIM_FAULTS; fault++)
        fl__text_append(out, size, " ", "%s", fl_sim_fault_name((enum fl_sim_fault)fault));
}

const char *fl__option_value(const struct fl__option *option)
{
    static const char *const usual[FL__STRIKES + 1] = {
        [FL__PATH] = "FILE",           [FL__NAME] = "NAME",       [FL__ADDRESS] = "H:P",
        [FL__ADDRESSES] = "H:P[,...]", [FL__HOST] = "HOST",       [FL__MEMBERS] = "N=H:P,...",
        [FL__CLUSTER_ID] = "ID",       [FL__COUNT] = "N",         [FL__SIZE] = "SIZE",
        [FL__MILLISECONDS] = "MS",     [FL__SECONDS] = "SECONDS", [FL__CHECKED] = "TEXT",
        [FL__OF_CLUSTER] = "VALUE",
    };
    const char *value = option->value != NULL ? option->value : usual[option->kind];
    return value != NULL ? value : "";
}

char *fl__value_copy(const struct fl__option *option, const char *text)
{
    char *copy = strdup(text);
    bool is_word =
        option->kind == FL__CHOICE || (option->kind == FL__ADDRESS_OR_OFF && strcasecmp(text, "off") == 0);
    for (char *c = copy; is_word && c != NULL && *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return copy;
}

bool fl__value_check(const struct fl__option *option, const char *text, char *allowed, size_t size)
{
    uint64_t number, other;
    uint32_t faults;
    struct fl_sim_strikes strikes;
    uint8_t id[16];
    bool flag;
    struct fl_node_member members[FL_MEMBERS_MAX];
    switch (option->kind) {
    case FL__FLAG:
        snprintf(allowed, size, "yes or no");
        return fl__value_flag(text, &flag);
    case FL__PATH:
        snprintf(allowed, size, "a path");
        return text[0] != '\0';
    case FL__NAME:
        snprintf(allowed, size, "1 to %d letters, digits, '-', '_' or '.'", FL_NAME_MAX - 1);
        return fl__value_name(text);
    case FL__ADDRESS:
        snprintf(allowed, size, "HOST:PORT, such as 127.0.0.1:7600 or [::1]:7600");
        return is_address(text);
    case FL__ADDRESS_OR_OFF:
        snprintf(allowed, size, "HOST:PORT, such as 127.0.0.1:7602, or off");
        return strcasecmp(text, "off") == 0 || is_address(text);
    case FL__ADDRESSES:
        snprintf(allowed, size, "HOST:PORT, or several, separated by commas");
        return are_addresses(text);
    case FL__HOST:
        snprintf(allowed, size, "a host without a port, such as db1.example or 10.0.0.1");
        return is_host(text, strchr(text, ':') != strrchr(text, ':'));
    case FL__CHECKED:
        snprintf(allowed, size, "%s", option->allowed);
        return option->check(fl__bytes_of(text)) == NULL;
    case FL__OF_CLUSTER:
        snprintf(allowed, size, "%s", option->allowed);
        return fl__cluster_settings_check(fl__cluster_settings_find(fl__bytes_of(option->name)),
                                          fl__bytes_of(text)) == NULL;
    case FL__MEMBERS:
        if (fl__value_members(text, members, allowed, size) != 0)
            return true;
        fl__text_append(allowed, size, "", "; write n1=HOST:PORT,n2=HOST:PORT,...");
        return false;
    case FL__CLUSTER_ID:
        snprintf(allowed, size, "32 hexadecimal digits, dashes allowed");
        return fl__value_cluster_id(text, id);
    case FL__SIZE_OR_PERCENT:
        if (fl__value_percent(text, &number))
            return number > 0;
        if (check_number(option, text, allowed, size))
            return true;
        snprintf(
            allowed, size,
            "a size as Redis reads it, such as 4gb (1gb is 2^30 bytes, 1g is 10^9 bytes), a share of the "
            "memory, such as 80%%, or 0 for no limit");
        return false;
    case FL__SPAN:
        snprintf(allowed, size, "two whole numbers, such as 1..2000");
        return fl__value_span(text, &number, &other);
    case FL__FAULTS:
        list_faults(allowed, size);
        return fl__value_faults(text, &faults);
    case FL__STRIKES:
        snprintf(allowed, size, "numbers below %d separated by commas, such as 3,17,40, or none",
                 FL_SIM_STRIKES_MAX);
        return fl__value_strikes(text, &strikes);
    case FL__CHOICE:
        return check_choice(option->value, text, allowed, size);
    case FL__COUNT:
    case FL__SIZE:
    case FL__MILLISECONDS:
    case FL__SECONDS:
        break;
    }
    return check_number(option, text, allowed, size);
}

/* ------------------------------------------------------------------------------------------------ to text */

void fl__text_append(char *text, size_t size, const char *separator, const char *format, ...)
{
    va_list arguments;
    if (text[0] != '\0')
        snprintf(text + strlen(text), size - strlen(text), "%s", separator);
    va_start(arguments, format);
    vsnprintf(text + strlen(text), size - strlen(text), format, arguments);
    va_end(arguments);
}

char *fl__value_size_text(uint64_t size, char *out, size_t out_size)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    unsigned unit = 0;
    uint64_t whole = size, rest = 0;
    while (whole >= 1024) {
        rest = whole % 1024;
        whole /= 1024;
        unit++;
    }
    if (rest * 10 / 1024 == 0)
        snprintf(out, out_size, "%llu %s", (unsigned long long)whole, units[unit]);
    else
        snprintf(out, out_size, "%llu.%llu %s", (unsigned long long)whole,
                 (unsigned long long)(rest * 10 / 1024), units[unit]);
    return out;
}

char *fl__value_duration_text(fl_time_us duration, char *out, size_t out_size)
{
    if (duration % 1000000 == 0)
        snprintf(out, out_size, "%llu s", (unsigned long long)(duration / 1000000));
    else if (duration % 1000 == 0)
        snprintf(out, out_size, "%llu ms", (unsigned long long)(duration / 1000));
    else
        snprintf(out, out_size, "%llu us", (unsigned long long)duration);
    return out;
}

bool fl__value_new_cluster_id(char out[33])
{
    uint8_t bytes[16];
    if (getrandom(bytes, sizeof bytes, 0) != (ssize_t)sizeof bytes)
        return false;
    fl__cluster_id_text(bytes, out);
    return true;
}

/* ----------------------------------------------------------------------------------------- misspelt words */

#define WORD_MAX 32

static unsigned least(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

/* How many letters must be added, removed, changed or swapped with their neighbour to make one word of the
 * other (Damerau and Levenshtein; none twice). */
static unsigned distance(const char *a, const char *b)
{
    size_t b_length = strlen(b);
    unsigned rows[3][WORD_MAX + 1];
    unsigned *before = rows[0], *above = rows[1], *row = rows[2];
    for (size_t j = 0; j <= b_length; j++)
        above[j] = (unsigned)j;
    for (size_t i = 0; a[i] != '\0'; i++) {
        row[0] = (unsigned)i + 1;
        for (size_t j = 1; j <= b_length; j++) {
            row[j] = least(above[j - 1] + (a[i] != b[j - 1]), least(above[j], row[j - 1]) + 1);
            if (i > 0 && j > 1 && a[i] == b[j - 2] && a[i - 1] == b[j - 1])
                row[j] = least(row[j], before[j - 2] + 1);
        }
        unsigned *free_row = before;
        before = above;
        above = row;
        row = free_row;
    }
    return above[b_length];
}

const char *fl__value_nearest(const char *text, const char *const *words)
{
    const char *best = NULL;
    size_t length = strlen(text);
    unsigned best_distance = length < 4 ? 2 : 3;
    if (length > WORD_MAX)
        return NULL;
    for (; *words != NULL; words++) {
        if (strlen(*words) > WORD_MAX)
            continue;
        unsigned d = distance(text, *words);
        if (d < best_distance) {
            best_distance = d;
            best = *words;
        }
    }
    return best;
}

char *fl__value_time_text(uint64_t time_us, char *out, size_t size)
{
    if (time_us < 1000)
        snprintf(out, size, "%llu us", (unsigned long long)time_us);
    else if (time_us < 10000)
        snprintf(out, size, "%.1f ms", (double)time_us / 1e3);
    else if (time_us < 1000000)
        snprintf(out, size, "%llu ms", (unsigned long long)(time_us / 1000));
    else if (time_us < 120 * 1000000ull)
        snprintf(out, size, "%.1f s", (double)time_us / 1e6);
    else if (time_us < 120 * 60 * 1000000ull)
        snprintf(out, size, "%.1f min", (double)time_us / 60e6);
    else if (time_us < 48 * 3600 * 1000000ull)
        snprintf(out, size, "%.1f h", (double)time_us / 3600e6);
    else
        snprintf(out, size, "%.1f days", (double)time_us / 86400e6);
    return out;
}

const char *fl__grouped(uint64_t value, char out[32])
{
    char digits[24];
    size_t length = (size_t)snprintf(digits, sizeof digits, "%" PRIu64, value), at = 0;
    for (size_t k = 0; k < length; k++) {
        if (k > 0 && (length - k) % 3 == 0)
            out[at++] = ',';
        out[at++] = digits[k];
    }
    out[at] = '\0';
    return out;
}

char *fl__date_text(uint64_t wall_us, char *out, size_t size)
{
    const time_t seconds = (time_t)(wall_us / 1000000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == NULL || strftime(out, size, "%Y-%m-%d %H:%M:%S UTC", &parts) == 0)
        snprintf(out, size, "an unknown time");
    return out;
}

bool fl__ancestry_has(const struct fl_ancestry *ancestry, const uint8_t cluster_id[16])
{
    for (uint32_t k = 0; k < ancestry->count; k++)
        if (memcmp(ancestry->cluster_ids[k], cluster_id, 16) == 0)
            return true;
    return false;
}
