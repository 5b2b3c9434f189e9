/* member_list.c - `serve --members` and `serve --join`: see member_list.h.
 *
 * A server shows a login when it joins, and demands one of others (server/admin/join_gate.h). Replicas have
 * no passwords. So a witness for replicas joins without a login, and takes requests as fl_member_open()
 * does. */
#include "cli/serve/member_list.h"

#include <fairlead/server.h>

#include "base/sha256.h"
#include "cli/common/settings.h"
#include "cli/serve/crash_file.h"
#include "cli/serve/join.h"
#include "cli/serve/notify.h"
#include "cli/serve/serve.h"
#include "cli/serve/serve_log.h"

#include <stdio.h>
#include <string.h>

_Static_assert(FL__JOIN_HASH_SIZE == FL__SHA256_TEXT_SIZE, "a login has room for the hash");

#define JOINING_US ((fl_time_us)50000)
#define WATCH_US ((fl_time_us)250000)

/* Shows the reason in the node's status and in /readyz. */
static void on_waiting(void *context, const char *why)
{
    const struct fl__member_list *list = context;
    fl_server_set_waiting(list->server, why);
    fl__notify_waiting(why);
}

void fl__member_list_show_login(struct fl__member_list *list, const char *password)
{
    list->listed.login = (struct fl__join_login){.is_shown = true};
    if (password != NULL && password[0] != '\0')
        fl__sha256_text(fl__bytes_of(password), list->listed.login.hash);
}

static void read_settings(struct fl__member_list *list)
{
    const struct fl__settings *settings = list->settings;
    struct fl__startup_settings *listed = &list->listed;
    listed->has_only_contacts = fl__settings_text(settings, "members") == NULL;
    listed->only_adds = listed->has_only_contacts && !fl__settings_flag(settings, "replace");
    listed->never_bootstraps |=
        listed->has_only_contacts || strcmp(fl__settings_text(settings, "create-cluster"), "never") == 0;
    listed->is_learner = fl__settings_flag(settings, "learner");
    listed->accepts_joins = !fl__serve_is_for_redis(settings);
    if (fl__serve_is_for_redis(settings))
        fl__member_list_show_login(list, list->password);
    listed->on_waiting = on_waiting;
    listed->context = list;
}

int fl__member_list_discover(struct fl__member_list *list, struct fl_error_report *report)
{
    struct fl_node_options *options = fl_server_node_options(list->server);
    if (fl__settings_text(list->settings, "bootstrap") != NULL)
        return FL_OK;
    read_settings(list);
    int result = fl__startup_begin(&list->startup, list->io, options, &list->listed, report);
    if (result != FL_OK)
        return result;
    result = fl__startup_discover(&list->startup);
    if (result == FL_OK)
        fl__startup_use(&list->startup, options);
    else if (result == FL_EREFUSED)
        snprintf(report->text, sizeof report->text, "%s %s", options->name, list->startup.waiting);
    return result;
}

/* Without --members, a node that has not finished its join asks the members of --join, and those that it has
 * asked before. A member asks nobody, because --join may stay in its settings for years. */
static void find_contacts(struct fl__member_list *list)
{
    struct fl__startup_settings *listed = &list->listed;
    const struct fl_node *node = fl_server_node(list->server);
    struct fl_node_status status;
    struct fl_node_join join;
    fl_node_status(node, &status);
    /* The node was started as a founder with an empty directory, and only then with --join and --replace. */
    const bool is_lost_founder = !listed->only_adds && status.last == 0 && !status.founded;
    const bool waits = fl_node_joins(node, &join) || is_lost_founder;
    if (waits)
        listed->member_count = fl__join_find_contacts(&list->search, fl_server_node_options(list->server),
                                                      false, listed->members);
    for (uint32_t k = 0; (waits || list->startup.directory.is_marked) && k < join.contact_count; k++)
        listed->member_count = fl__join_add_contact(listed->members, listed->member_count, &join.contacts[k]);
}

static void on_timer(struct fl_io_op *op)
{
    struct fl__member_list *list = op->owner;
    struct fl_io *io = list->io;
    if (list->is_stopping) {
        list->is_watching = false;
        return;
    }
    fl__startup_step(&list->startup);
    const char *unlisted = fl__startup_unlisted(&list->startup);
    if (strcmp(unlisted, list->unlisted) != 0) {
        snprintf(list->unlisted, sizeof list->unlisted, "%s", unlisted);
        fl_server_set_unlisted(list->server, unlisted);
    }
    if (list->startup.phase == FL__STARTUP_STARTS_OVER && !list->starts_again) {
        list->starts_again = true;
        fl_io_uv_stop(io);
    }
    io->vtable->timer(
        io, op, io->vtable->now(io) + (list->startup.phase == FL__STARTUP_JOINING ? JOINING_US : WATCH_US));
}

void fl__member_list_watch(struct fl__member_list *list)
{
    struct fl_error_report report;
    if (list->listed.has_only_contacts && list->listed.member_count == 0)
        find_contacts(list);
    if (list->listed.member_count == 0)
        return;
    if (fl__startup_opened(&list->startup, fl_server_node(list->server), fl_server_node_options(list->server),
                           &report) != FL_OK)
        fl__serve_log_line(list->log, FL_LOG_ERROR, report.text);
    list->is_watching = true;
    list->timer = (struct fl_io_op){.done = on_timer, .owner = list};
    list->io->vtable->timer(list->io, &list->timer, 0);
}

void fl__member_list_stop(struct fl__member_list *list)
{
    list->is_stopping = true;
    if (list->is_watching)
        list->io->vtable->cancel(list->io, &list->timer);
    fl__startup_finish(&list->startup);
    while (list->is_watching)
        (void)fl__startup_pause(&list->startup);
}

int fl__member_list_end(struct fl__member_list *list, struct fl_error_report *report)
{
    if (!list->starts_again)
        return FL_OK;
    fl__crash_file_delete(list->startup.directory.path);
    return fl__join_directory_abandon(&list->startup.directory, report);
}
