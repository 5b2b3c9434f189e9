/* cluster_settings.h - the settings of the cluster: part of the state, since they decide what entries do.
 *
 * An entry with the one command CONFIG SET changes them, from each setting's level on; so does an entry of
 * upkeep (entry/upkeep_format.h). No transaction and no script does. Each setting that differs from its
 * default is one section of a snapshot:
 *
 *   u8 kind; u16 the setting's number; u64 its value
 *
 * Settings have their numbers for ever, and the sections stand in the order of the numbers. */
#ifndef FL_KEYSPACE_STORE_CLUSTER_SETTINGS_H
#define FL_KEYSPACE_STORE_CLUSTER_SETTINGS_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;
struct fl__reply;
struct fl__store;

#define FL__SETTING_SECTION_SIZE 11

#define FL__CLUSTER_VALUE_SIZE 48 /* A value as text, terminated. */

enum fl__cluster_setting {
    FL__SCRIPT_TIME_LIMIT,
    FL__MAXMEMORY_POLICY,
    FL__MAXMEMORY_DATABASES,
    FL__NOTIFY_KEYSPACE_EVENTS,
    /* These have no name. They hold the value that the nodes' options last gave to a setting. An option takes
     * effect only if it differs from that, so a restart does not undo CONFIG SET. cluster_settings.c says
     * how they tell a default value from an option that was never given. */
    FL__POLICY_OPTION,
    FL__DATABASES_OPTION,
    FL__BACKUP_MAX_AGE,
    FL__BACKUP_DATE, /* It has no name: FAIRLEAD BACKUPSTATE sets it. */
    FL__CLUSTER_SETTING_COUNT
};

/* Snapshots contain these numbers. */
enum fl__policy {
    FL__NOEVICTION,
    FL__VOLATILE_LRU,
    FL__VOLATILE_LFU,
    FL__VOLATILE_RANDOM,
    FL__VOLATILE_TTL,
    FL__ALLKEYS_LRU,
    FL__ALLKEYS_LFU,
    FL__ALLKEYS_RANDOM,
};

/* The values in the store, except that of script-time-limit. All zero at first. */
struct fl__cluster_values {
    uint32_t policy; /* enum fl__policy */
    uint32_t spared; /* A bit for each database that maxmemory-databases leaves out. */
    uint32_t events; /* A bit for each letter of FL__EVENT_LETTERS. */
    uint32_t policy_option, spared_option;
    uint32_t backup_max_age_s; /* 0: no backups are expected. */
    uint32_t backup_date_s;    /* Of the state in the last good backup, since 1970; 0: none is known. */
};

/* The classes of notify-keyspace-events. The letter A stands for the first ten. */
#define FL__EVENT_LETTERS "g$lshzxetdnKEm"

static inline bool fl__policy_evicts(uint32_t policy)
{
    return policy != FL__NOEVICTION;
}

/* The policy evicts only keys that have a deadline. */
static inline bool fl__policy_is_volatile(uint32_t policy)
{
    return policy >= FL__VOLATILE_LRU && policy <= FL__VOLATILE_TTL;
}

static inline bool fl__policy_is_lfu(uint32_t policy)
{
    return policy == FL__VOLATILE_LFU || policy == FL__ALLKEYS_LFU;
}

static inline bool fl__cluster_may_evict_in(const struct fl__cluster_values *values, uint32_t database)
{
    return fl__policy_evicts(values->policy) && !(values->spared >> database & 1);
}

const char *fl__policy_name(uint32_t policy);
/* These lie in the store, and may be read while an entry is paused. */
const struct fl__cluster_values *fl__cluster_values(const struct fl__store *store);

struct fl__cluster_settings {
    uint32_t values[FL__CLUSTER_SETTING_COUNT];
};

/* The setting of that name, in any case; FL__CLUSTER_SETTING_COUNT: there is none. */
enum fl__cluster_setting fl__cluster_settings_find(struct fl__bytes name);
uint32_t fl__cluster_settings_get(const struct fl__store *store, enum fl__cluster_setting setting);
void fl__cluster_settings_print(enum fl__cluster_setting setting, uint32_t value,
                                char out[FL__CLUSTER_VALUE_SIZE]);
const char *fl__cluster_settings_name(enum fl__cluster_setting setting);
/* NULL, or why the setting cannot have that value. */
const char *fl__cluster_settings_check(enum fl__cluster_setting setting, struct fl__bytes value);
uint32_t fl__cluster_settings_parse(enum fl__cluster_setting setting,
                                    struct fl__bytes value); /* A valid one. */
bool fl__cluster_settings_has_value(enum fl__cluster_setting setting, uint32_t value);
/* Whether the last option that the cluster has taken for maxmemory-policy or maxmemory-databases had this
 * value. */
bool fl__cluster_settings_knows_option(const struct fl__cluster_values *values,
                                       enum fl__cluster_setting setting, uint32_t value);

/* Whether the call is the CONFIG SET of an entry that may change settings. */
bool fl__cluster_settings_are_set_by(const struct fl__call *call);
/* Runs such a call: it sets all of its pairs or none. The caller has checked the rights. */
void fl__cluster_settings_set(struct fl__call *call);
/* Sets the pairs from args[2] on, for the entry that runs. False: one is not valid, and nothing changed. */
bool fl__cluster_settings_take(struct fl__store *store, const struct fl__bytes *args, uint32_t arg_count,
                               bool are_options);
/* In the first entry after a restore or a recovery: an option that evicts less than the setting in force is
 * to take effect again, although it has not changed. */
void fl__cluster_settings_restart(struct fl__store *store);

/* Appends the sections of the settings that differ from their defaults. */
void fl__cluster_settings_save(const struct fl__store *store, struct fl__reply *out);
/* The seed itself while all settings have their defaults. */
uint64_t fl__cluster_settings_hash(const struct fl__store *store, uint64_t seed);

/* For snapshot_load.c: it begins with the defaults, reads each section (without its kind) into them, and puts
 * the result into the store. FL_EVERSION: this version does not know the setting or the value. FL_EDAMAGED:
 * the section is out of order, or holds the default. */
struct fl__cluster_settings fl__cluster_settings_defaults(void);
FL_MUST_USE int fl__cluster_settings_load(struct fl__cluster_settings *settings, const char *section);
void fl__cluster_settings_put(struct fl__store *store, const struct fl__cluster_settings *settings);

#endif
