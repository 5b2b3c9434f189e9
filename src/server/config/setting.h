/* setting.h - the table of settings, behind CONFIG GET and SET.
 *
 * Every name of Redis 7.0 is known. A setting either has an effect, and its value is in state/settings.h or
 * in the options; or it is fixed; or it is only stored. A few settings belong to the cluster, and are changed
 * by a log entry. settings.inc has a row for each. */
#ifndef FL_SERVER_CONFIG_SETTING_H
#define FL_SERVER_CONFIG_SETTING_H

#include "base/number.h"
#include "server/config/shared_settings.h"

struct fl__rewrite;
struct fl_server;

#define FL__SETTINGS_MAX 256  /* Names of settings. */
#define FL__SETTING_SIZE 1040 /* A value as text, terminated. */

/* What CONFIG keeps beside the values in struct fl__server_settings. All zero at first. */
struct fl__config {
    char *stored[FL__SETTINGS_MAX]; /* Of settings that are only kept; NULL: as at first. */
    bool is_set[FL__SETTINGS_MAX];  /* By CONFIG SET or a line "redis.NAME": to be saved. */
    struct fl__rewrite *rewrite;    /* CONFIG REWRITE in progress; NULL: none is. */
    struct fl__shared_settings shared;
};

/* Settings have numbers, from 0. */
uint32_t fl__setting_count(void);
uint32_t fl__setting_find(struct fl__bytes name); /* fl__setting_count(): there is none. */
const char *fl__setting_name(uint32_t setting);
bool fl__setting_is_option(uint32_t setting); /* `serve` has an option of that name. */
/* It was set to another value than it had, and nothing depends on it. */
bool fl__setting_is_unused(const struct fl_server *server, uint32_t setting);
struct fl__bytes fl__setting_get(const struct fl_server *server, uint32_t setting,
                                 char out[FL__SETTING_SIZE]); /* The value, there or the server's own. */
/* NULL: done, or could be if not `change`. Else why not, and nothing changed. */
const char *fl__setting_set(struct fl_server *server, uint32_t setting, struct fl__bytes value, bool change);
void fl__setting_on_cluster_change(void *server);   /* As `settings` in struct fl__store_listener. */
void fl__setting_init(struct fl_server *server);    /* First values, where no option gives them. */
void fl__config_destroy(struct fl__config *config); /* NULL is allowed. */

#endif
