/* settings.h - the value of each option of a verb, and where it comes from.
 *
 * The command line ranks above the environment, that above the configuration file, and that above the
 * default. Every value is checked when it is set, so reading one cannot fail. Asking for an option that the
 * table lacks is a bug. */
#ifndef FL_CLI_COMMON_SETTINGS_H
#define FL_CLI_COMMON_SETTINGS_H

#include <fairlead/server.h>

struct fl__option;

#define FL__OPTIONS_MAX 64
#define FL__REDIS_SETTINGS_MAX 256
#define FL__WORD_SIZE 4200 /* Room for a path, quoted. */
#define FL__ADVICE_SIZE 8192

enum fl__origin { FL__FROM_DEFAULT, FL__FROM_FILE, FL__FROM_ENVIRONMENT, FL__FROM_COMMAND_LINE };

/* What each option of a table is set to. */
struct fl__settings {
    const struct fl__option *options;
    struct {
        char *text; /* Owned; NULL: not set and no default. */
        enum fl__origin origin;
        unsigned line; /* Of the file, if the origin is one. */
    } values[FL__OPTIONS_MAX];
    /* Lines "redis.NAME = VALUE" of the file: what CONFIG SET would take. */
    struct fl_server_setting redis[FL__REDIS_SETTINGS_MAX]; /* Owned. */
    unsigned redis_lines[FL__REDIS_SETTINGS_MAX];
    unsigned redis_count;
    const char *file; /* Borrowed from the value of --config; NULL: none was read. */
};

void fl__settings_init(struct fl__settings *settings, const struct fl__option *options);
void fl__settings_release(struct fl__settings *settings);
/* The row of that name; NULL if there is none. */
const struct fl__option *fl__settings_find(const struct fl__settings *settings, const char *name);
/* Whether this row of `table` may get its value from `origin`. */
bool fl__option_allows(const struct fl__option *table, const struct fl__option *option,
                       enum fl__origin origin);
/* The name of the row that `name` was probably meant to be, among those that can be set at `origin`; or
 * NULL. */
const char *fl__settings_nearest(const struct fl__option *options, enum fl__origin origin, const char *name);
/* Sets a value, unless one of higher rank is there. Says what is wrong with it and returns false. */
bool fl__settings_put(struct fl__settings *settings, const struct fl__option *option, const char *text,
                      enum fl__origin origin, unsigned line);
/* Takes what the environment says, and what the file of --config says. */
bool fl__settings_complete(struct fl__settings *settings);
/* FAIRLEAD_LISTEN for listen. */
void fl__settings_variable(const struct fl__option *option, char *out, size_t size);
/* Says which variables look like those of settings, and are none of any verb. */
void fl__settings_warn(void);
/* Where a setting comes from, in words: "environment, FAIRLEAD_LISTEN". */
void fl__settings_origin(const struct fl__settings *settings, const char *name, char *out, size_t size);
bool fl__settings_given(const struct fl__settings *settings, const char *name); /* Not by default. */
bool fl__settings_is_from_environment(const struct fl__settings *settings, const char *name);
/* Unsets an option that has no default, if its value is from the environment. */
void fl__settings_ignore_variable(struct fl__settings *settings, const char *name);

/* Values by name, in their own type. The name must be in the table, the value checked. */
const char *fl__settings_text(const struct fl__settings *settings, const char *name); /* NULL if not set. */
bool fl__settings_flag(const struct fl__settings *settings, const char *name);
/* Counts, sizes; microseconds. */
uint64_t fl__settings_number(const struct fl__settings *settings, const char *name);
/* The same for an option without a default: `otherwise` if it is not set. */
uint64_t fl__settings_number_or(const struct fl__settings *settings, const char *name, uint64_t otherwise);

/* In config.c. Reads `name = value` lines into settings whose origin is lower. Says what is wrong and
 * returns false. */
bool fl__config_read(struct fl__settings *settings, const char *path);

#endif
