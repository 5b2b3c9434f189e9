/* serve.h - what follows from the settings of `serve`, which runs one node in this process. `up` and `config`
 * use these functions too, so that they judge and show the settings as `serve` does. */
#ifndef FL_CLI_SERVE_SERVE_H
#define FL_CLI_SERVE_SERVE_H

#include <fairlead/server.h>

struct fl__settings;

/* Whether the settings of `serve` agree with each other; says which do not. */
bool fl__serve_agrees(const struct fl__settings *settings);
/* False: the node is a witness for the replicas of --application. */
bool fl__serve_is_for_redis(const struct fl__settings *settings);
/* The node's name, and who says it: --name, the directory if it was used before, else the machine. */
enum fl__name_origin { FL__NAME_NONE, FL__NAME_GIVEN, FL__NAME_OF_DIRECTORY, FL__NAME_OF_MACHINE };
enum fl__name_origin fl__serve_name(const struct fl__settings *settings, char out[FL_NAME_MAX]);
fl_time_us fl__serve_heartbeat(const struct fl__settings *settings);
enum fl_server_reads fl__serve_reads(const struct fl__settings *settings);
uint64_t fl__serve_memory_max(const struct fl__settings *settings); /* What maxmemory comes to, in bytes. */
/* The password in a line "redis.requirepass", which counts as the node's password file. NULL: there is no such
 * line, or its value is empty. */
const char *fl__serve_requirepass(const struct fl__settings *settings);

#endif
