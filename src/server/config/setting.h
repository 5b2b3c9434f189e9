/* setting.h - the table of settings, behind CONFIG GET and SET.
 *
 * Every name of Redis 7.0 is known. A setting either has an effect, and its value is in state/settings.h or
 * in the options; or it is fixed; or it is only stored. A few settings belong to the cluster, and are changed
 * by a log entry. Each has a row in base/server_settings.inc or in settings.inc. */
#ifndef FL_SERVER_CONFIG_SETTING_H
#define FL_SERVER_CONFIG_SETTING_H

#include "base/number.h"
#include "server/config/shared_settings.h"

struct fl__rewrite;
struct fl_server;
struct fl_server_options;

#define FL__SETTINGS_MAX 256  /* Names of settings. */
#define FL__SETTING_SIZE 1040 /* A value as text, terminated. */

/* What CONFIG keeps beside the values in struct fl__server_settings. All zero at first. */
struct fl__config {
    char *stored[FL__SETTINGS_MAX]; /* Texts of options, and values that are only kept; NULL: the default. */
    bool is_set[FL__SETTINGS_MAX];  /* By CONFIG SET or a line "redis.NAME": to be saved. */
    struct fl__rewrite *rewrite;    /* CONFIG REWRITE in progress; NULL: none is. */
    struct fl__shared_settings shared;
};

/* Settings have numbers, from 0. */
uint32_t fl__setting_count(void);
uint32_t fl__setting_find(struct fl__bytes name); /* fl__setting_count(): there is none. */
const char *fl__setting_name(uint32_t setting);
bool fl__setting_is_option(uint32_t setting);             /* `serve` has an option of that name. */
bool fl__setting_is_voted_on(uint32_t setting);           /* It is in struct fl__local_values. */
void fl__setting_order(uint32_t order[FL__SETTINGS_MAX]); /* In which CONFIG GET and REWRITE list them. */
/* It was set to another value than it had, and nothing depends on it. */
bool fl__setting_is_unused(const struct fl_server *server, uint32_t setting);
struct fl__bytes fl__setting_get(const struct fl_server *server, uint32_t setting,
                                 char out[FL__SETTING_SIZE]); /* The value, there or the server's own. */
/* NULL: done, or could be if not `change`. Else why not, and nothing changed. */
const char *fl__setting_set(struct fl_server *server, uint32_t setting, struct fl__bytes value, bool change);
void fl__setting_on_cluster_change(void *server);   /* As `settings` in struct fl__store_listener. */
void fl__config_destroy(struct fl__config *config); /* NULL is allowed. */

void fl__setting_default_options(struct fl_server_options *options); /* Sets the field of each row. */
/* NULL, or what is wrong with the option *name. The node checks its own options. */
const char *fl__setting_check_options(const struct fl_server_options *options, const char **name);
/* Copies the texts of the options, and sets the first values that no option gives. False: no memory. */
FL_MUST_USE bool fl__setting_init(struct fl_server *server);

#endif
