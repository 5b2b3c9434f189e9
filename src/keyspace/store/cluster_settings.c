/* cluster_settings.c - the table of the settings of the cluster, CONFIG SET as an entry, and the snapshot
 * sections. See cluster_settings.h. */
#include "keyspace/store/cluster_settings.h"

#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/snapshot_format.h"
#include "keyspace/store/state.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define VALUE(member) offsetof(struct fl__store, cluster.member)
#define SCRIPT_TIME_MAX_MS 600000
#define ALL_DATABASES ((1u << FL__DATABASE_COUNT) - 1)
#define LETTER_COUNT (sizeof FL__EVENT_LETTERS - 1)
#define LETTERS_OF_A 0x3ffu

/* What is remembered of a setting's last option, beside the setting's own values. These lie above its largest
 * value, and begin at FL__OPTIONS_LEVEL. Below that level, 0 stands for both. */
#define OPTION_WAS_DEFAULT 1
#define OPTION_WAS_NEVER_GIVEN 2

/* ------------------------------------------------------------------------------------------------- values */

/* Each parser returns NULL, or why the text is no value. Entries are judged by the parsers, so one that
 * accepts more needs another level. */

static const char *parse_time_limit(struct fl__bytes text, uint32_t *out)
{
    int64_t number;
    if (!fl__number_parse(text, &number))
        return "argument couldn't be parsed into an integer";
    if (number < 1 || number > SCRIPT_TIME_MAX_MS)
        return "argument must be between 1 and 600000 inclusive";
    *out = (uint32_t)number;
    return NULL;
}

static const char *parse_seconds(struct fl__bytes text, uint32_t *out)
{
    int64_t number;
    if (!fl__number_parse(text, &number) || number < 0 || number > UINT32_MAX)
        return "argument must be a number of seconds between 0 and 4294967295 inclusive";
    *out = (uint32_t)number;
    return NULL;
}

static void print_number(uint32_t value, char out[FL__CLUSTER_VALUE_SIZE])
{
    snprintf(out, FL__CLUSTER_VALUE_SIZE, "%u", (unsigned)value);
}

const char *fl__policy_name(uint32_t policy)
{
    static const char *const names[] = {"noeviction",   "volatile-lru", "volatile-lfu", "volatile-random",
                                        "volatile-ttl", "allkeys-lru",  "allkeys-lfu",  "allkeys-random"};
    return names[policy];
}

static const char *parse_policy(struct fl__bytes text, uint32_t *out)
{
    for (*out = FL__NOEVICTION; *out <= FL__ALLKEYS_RANDOM; ++*out)
        if (fl__bytes_is(text, fl__policy_name(*out)))
            return NULL;
    return "argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random, "
           "volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-random, noeviction";
}

static void print_policy(uint32_t value, char out[FL__CLUSTER_VALUE_SIZE])
{
    snprintf(out, FL__CLUSTER_VALUE_SIZE, "%s", fl__policy_name(value));
}

/* "all", or numbers with commas or blanks between them. The value has a bit for each database that is left
 * out. */
static const char *parse_databases(struct fl__bytes text, uint32_t *out)
{
    const char *why = "argument must be 'all', or numbers of databases from 0 to 15, such as '1,2'";
    *out = 0;
    if (fl__bytes_is(text, "all"))
        return NULL;
    *out = ALL_DATABASES;
    for (size_t at = 0, end = 0; at < text.size; at = ++end) {
        int64_t number;
        while (end < text.size && text.data[end] != ',' && text.data[end] != ' ')
            end++;
        if (end == at)
            continue;
        if (!fl__number_parse((struct fl__bytes){text.data + at, end - at}, &number) || number < 0 ||
            number >= FL__DATABASE_COUNT)
            return why;
        *out &= ~(1u << number);
    }
    return *out == ALL_DATABASES ? why : NULL;
}

static void print_databases(uint32_t value, char out[FL__CLUSTER_VALUE_SIZE])
{
    size_t size = 0;
    snprintf(out, FL__CLUSTER_VALUE_SIZE, "all");
    for (unsigned k = 0; k < FL__DATABASE_COUNT && value != 0; k++)
        if (!(value >> k & 1))
            size +=
                (size_t)snprintf(out + size, FL__CLUSTER_VALUE_SIZE - size, "%s%u", size > 0 ? "," : "", k);
}

static const char *parse_events(struct fl__bytes text, uint32_t *out)
{
    static const char letters[] = FL__EVENT_LETTERS;
    *out = 0;
    for (size_t at = 0; at < text.size; at++) {
        const char *letter = memchr(letters, text.data[at], LETTER_COUNT);
        if (letter == NULL && text.data[at] != 'A')
            return "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
        *out |= letter != NULL ? 1u << (letter - letters) : LETTERS_OF_A;
    }
    return NULL;
}

static void print_events(uint32_t value, char out[FL__CLUSTER_VALUE_SIZE])
{
    for (size_t k = 0; k < LETTER_COUNT; k++)
        if (value >> k & 1)
            *out++ = FL__EVENT_LETTERS[k];
    *out = '\0';
}

/* ---------------------------------------------------------------------------------------------- the table */

static const struct row {
    size_t offset; /* Of the uint32_t in struct fl__store that holds the value. */
    uint32_t initial, min, max;
    uint32_t level;
    const char *name; /* NULL: no call sets it, and the level and the members below are not used. */
    const char *(*parse)(struct fl__bytes text, uint32_t *out);
    void (*print)(uint32_t value, char out[FL__CLUSTER_VALUE_SIZE]);
    enum fl__cluster_setting option; /* The setting that remembers the last option; 0: there is no option. */
} rows[FL__CLUSTER_SETTING_COUNT] = {
    [FL__SCRIPT_TIME_LIMIT] = {offsetof(struct fl__store, work.script_time_ms), FL__SCRIPT_TIME_DEFAULT_MS, 1,
                               SCRIPT_TIME_MAX_MS, FL__SETTINGS_LEVEL, "script-time-limit", parse_time_limit,
                               print_number, 0},
    [FL__MAXMEMORY_POLICY] = {VALUE(policy), 0, 0, FL__ALLKEYS_RANDOM, FL__EVICTION_LEVEL, "maxmemory-policy",
                              parse_policy, print_policy, FL__POLICY_OPTION},
    [FL__MAXMEMORY_DATABASES] = {VALUE(spared), 0, 0, ALL_DATABASES - 1, FL__EVICTION_LEVEL,
                                 "maxmemory-databases", parse_databases, print_databases,
                                 FL__DATABASES_OPTION},
    [FL__NOTIFY_KEYSPACE_EVENTS] = {VALUE(events), 0, 0, (1u << LETTER_COUNT) - 1, FL__EVICTION_LEVEL,
                                    "notify-keyspace-events", parse_events, print_events, 0},
    [FL__POLICY_OPTION] = {.offset = VALUE(policy_option), .max = FL__ALLKEYS_RANDOM + OPTION_WAS_DEFAULT},
    [FL__DATABASES_OPTION] = {.offset = VALUE(spared_option),
                              .max = ALL_DATABASES - 1 + OPTION_WAS_NEVER_GIVEN},
    [FL__BACKUP_MAX_AGE] = {VALUE(backup_max_age_s), 0, 0, UINT32_MAX, FL__BACKUP_STATE_LEVEL,
                            "backup-max-age", parse_seconds, print_number, 0},
    [FL__BACKUP_DATE] = {.offset = VALUE(backup_date_s), .max = UINT32_MAX},
};

enum fl__cluster_setting fl__cluster_settings_find(struct fl__bytes name)
{
    enum fl__cluster_setting setting = 0;
    while (setting < FL__CLUSTER_SETTING_COUNT &&
           (rows[setting].name == NULL || !fl__bytes_is(name, rows[setting].name)))
        setting++;
    return setting;
}

const char *fl__cluster_settings_name(enum fl__cluster_setting setting)
{
    return rows[setting].name;
}

void fl__cluster_settings_print(enum fl__cluster_setting setting, uint32_t value,
                                char out[FL__CLUSTER_VALUE_SIZE])
{
    rows[setting].print(value, out);
}

const struct fl__cluster_values *fl__cluster_values(const struct fl__store *store)
{
    return &store->cluster;
}

uint32_t fl__cluster_settings_get(const struct fl__store *store, enum fl__cluster_setting setting)
{
    uint32_t value;
    memcpy(&value, (const char *)store + rows[setting].offset, sizeof value);
    return value;
}

static struct fl__cluster_settings get_all(const struct fl__store *store)
{
    struct fl__cluster_settings settings;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        settings.values[k] = fl__cluster_settings_get(store, k);
    return settings;
}

void fl__cluster_settings_put(struct fl__store *store, const struct fl__cluster_settings *settings)
{
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        memcpy((char *)store + rows[k].offset, &settings->values[k], sizeof settings->values[k]);
    store->use.mode &= ~(uint32_t)FL__USE_COUNTED;
    store->use.mode |= fl__policy_is_lfu(store->cluster.policy) ? FL__USE_COUNTED : 0;
    if (store->listener.settings != NULL)
        store->listener.settings(store->listener.owner);
}

struct fl__cluster_settings fl__cluster_settings_defaults(void)
{
    struct fl__cluster_settings settings;
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        settings.values[k] = rows[k].initial;
    return settings;
}

/* --------------------------------------------------------------------------------------------- CONFIG SET */

const char *fl__cluster_settings_check(enum fl__cluster_setting setting, struct fl__bytes value)
{
    uint32_t number;
    return rows[setting].parse(value, &number);
}

uint32_t fl__cluster_settings_parse(enum fl__cluster_setting setting, struct fl__bytes value)
{
    uint32_t number = 0;
    (void)rows[setting].parse(value, &number);
    return number;
}

bool fl__cluster_settings_are_set_by(const struct fl__call *call)
{
    const struct fl__store *store = call->store;
    return store->is_applying && store->level >= FL__SETTINGS_LEVEL &&
           store->reader.kind == FL__PAYLOAD_COMMAND && call->command->sets_config;
}

bool fl__cluster_settings_has_value(enum fl__cluster_setting setting, uint32_t value)
{
    return value >= rows[setting].min && value <= rows[setting].max;
}

/* How the store remembers an option, from FL__OPTIONS_LEVEL on. */
static uint32_t encode_option(enum fl__cluster_setting setting, uint32_t value)
{
    return value == 0 ? rows[setting].max + OPTION_WAS_DEFAULT : value;
}

bool fl__cluster_settings_knows_option(const struct fl__cluster_values *values,
                                       enum fl__cluster_setting setting, uint32_t value)
{
    const uint32_t last = setting == FL__MAXMEMORY_POLICY ? values->policy_option : values->spared_option;
    return last == encode_option(setting, value);
}

/* Whether an option with this value takes effect. Updates *last, which remembers the last option.
 *
 * From FL__OPTIONS_LEVEL on, a *last of 0 may be left from a lower level, and says neither that the default
 * was given nor that it was not. Then fewer keys are evicted in doubt: noeviction takes effect, and
 * maxmemory-databases all does not. */
static bool take_option(const struct fl__store *store, enum fl__cluster_setting setting, uint32_t value,
                        uint32_t *last)
{
    const uint32_t before = *last;
    const bool is_default = value == 0 && store->level >= FL__OPTIONS_LEVEL;
    *last = store->level >= FL__OPTIONS_LEVEL ? encode_option(setting, value) : value;
    return *last != before && !(is_default && before == 0 && setting == FL__MAXMEMORY_DATABASES);
}

/* False: the entry's level has no such setting or value. */
static bool take_pair(const struct fl__store *store, const struct fl__bytes pair[2], bool is_option,
                      struct fl__cluster_settings *settings)
{
    const enum fl__cluster_setting setting = fl__cluster_settings_find(pair[0]);
    uint32_t value;
    if (setting == FL__CLUSTER_SETTING_COUNT)
        return false;
    const struct row *row = &rows[setting];
    if (store->level < row->level || row->parse(pair[1], &value) != NULL || (is_option && row->option == 0))
        return false;
    uint32_t *last = &settings->values[row->option];
    if (!is_option || take_option(store, setting, value, last))
        settings->values[setting] = value;
    if (!is_option && setting == FL__MAXMEMORY_DATABASES && *last == 0 && store->level >= FL__OPTIONS_LEVEL)
        *last = row->max + OPTION_WAS_NEVER_GIVEN;
    return true;
}

bool fl__cluster_settings_take(struct fl__store *store, const struct fl__bytes *args, uint32_t arg_count,
                               bool are_options)
{
    struct fl__cluster_settings settings = get_all(store);
    bool is_valid = arg_count % 2 == 0;
    for (uint32_t k = 2; k < arg_count && is_valid; k += 2)
        is_valid = take_pair(store, args + k, are_options, &settings);
    if (is_valid)
        fl__cluster_settings_put(store, &settings);
    return is_valid;
}

void fl__cluster_settings_restart(struct fl__store *store)
{
    struct fl__cluster_values *values = &store->cluster;
    if (store->level < FL__OPTIONS_LEVEL)
        return;
    if (values->policy_option == FL__ALLKEYS_RANDOM + OPTION_WAS_DEFAULT ||
        (fl__policy_is_volatile(values->policy_option) && values->policy >= FL__ALLKEYS_LRU))
        values->policy_option = 0;
    if (values->spared_option < ALL_DATABASES && values->spared_option != values->spared &&
        (values->spared & ~values->spared_option) == 0)
        values->spared_option = 0;
}

void fl__cluster_settings_set(struct fl__call *call)
{
    /* The node that proposed the entry has checked the pairs, and has told its client the details. */
    if (fl__cluster_settings_take(call->store, call->args, call->arg_count, false))
        fl__reply_ok(call->reply);
    else
        fl__reply_error(call->reply, "ERR the cluster has no such setting or value; nothing was changed");
}

/* ---------------------------------------------------------------------------------------------- snapshots */

/* False: the setting has its default, and so no section. */
static bool write_section(const struct fl__store *store, uint32_t setting, char out[FL__SETTING_SECTION_SIZE])
{
    const uint32_t value = fl__cluster_settings_get(store, setting);
    fl__put_number(&out, FL__SECTION_SETTING, 1);
    fl__put_number(&out, setting, 2);
    fl__put_number(&out, value, 8);
    return value != rows[setting].initial;
}

void fl__cluster_settings_save(const struct fl__store *store, struct fl__reply *out)
{
    char section[FL__SETTING_SECTION_SIZE];
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        if (write_section(store, k, section))
            fl__reply_raw(out, (struct fl__bytes){section, sizeof section});
}

uint64_t fl__cluster_settings_hash(const struct fl__store *store, uint64_t seed)
{
    char section[FL__SETTING_SECTION_SIZE];
    for (uint32_t k = 0; k < FL__CLUSTER_SETTING_COUNT; k++)
        if (write_section(store, k, section))
            seed = XXH3_64bits_withSeed(section, sizeof section, seed);
    return seed;
}

int fl__cluster_settings_load(struct fl__cluster_settings *settings, const char *section)
{
    const uint64_t setting = fl__load_number(section, 2), value = fl__load_number(section + 2, 8);
    if (setting >= FL__CLUSTER_SETTING_COUNT || value < rows[setting].min || value > rows[setting].max)
        return FL_EVERSION;
    /* A state has one form only. */
    for (uint64_t later = setting; later < FL__CLUSTER_SETTING_COUNT; later++)
        if (settings->values[later] != rows[later].initial)
            return FL_EDAMAGED;
    if (value == rows[setting].initial)
        return FL_EDAMAGED;
    settings->values[setting] = (uint32_t)value;
    return FL_OK;
}
