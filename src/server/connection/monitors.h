/* monitors.h - MONITOR: the clients that get a line for each command.
 *
 * A monitor sees the calls of this node's clients as they start. It sees the writes of other nodes' clients,
 * and the calls of scripts, as they are applied. Administrative commands are left out, and passwords are
 * hidden as in the slow log. Monitors never change the state or the counted work. */
#ifndef FL_SERVER_CONNECTION_MONITORS_H
#define FL_SERVER_CONNECTION_MONITORS_H

#include "base/number.h"

struct fl__client;
struct fl__command;
struct fl__monitors;
struct fl__script_report;
struct fl__user;
struct fl_server;

void fl__monitors_destroy(struct fl__monitors *monitors); /* NULL is allowed. */
void fl__monitors_leave(struct fl__client *client);       /* The client need not be a monitor. */
/* False: the client is a monitor, and this user lacks the right for it. */
bool fl__monitors_may_stay(const struct fl__client *client, const struct fl__user *user);

/* These two enclose an attempt to start a call, whose arguments must stay valid. The line is written at the
 * end, if the call has started; or earlier, before the first call that its script makes. */
void fl__monitors_call_begins(struct fl__client *client, const struct fl__command *command,
                              const struct fl__bytes *args, uint32_t arg_count);
void fl__monitors_call_ends(struct fl_server *server, bool has_started);

void fl__monitors_show_queue(const struct fl__client *client); /* Of a transaction, at its EXEC. */
/* An entry for which no client of this node waits. Its data may be malformed. */
void fl__monitors_show_entry(struct fl_server *server, struct fl__bytes data);
void fl__monitors_show_script_call(struct fl_server *server, const struct fl__script_report *report);

#endif
