/* role.h - redirects calls to the leader with MOVED, where the setting `follower` is `moved`.
 *
 * By default a follower forwards writes and serves reads itself, and no call is redirected. role.c also has
 * ROLE, READONLY, READWRITE and ASKING. */
#ifndef FL_SERVER_DISCOVERY_ROLE_H
#define FL_SERVER_DISCOVERY_ROLE_H

#include <stdbool.h>
#include <stdint.h>

struct fl__bytes;
struct fl__client;
struct fl__command;
struct fl__reply;

/* Whether a call is answered with MOVED; and that answer. */
bool fl__role_redirects(const struct fl__client *client, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count);
void fl__role_redirect(struct fl__client *client, const struct fl__command *command,
                       const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *reply);
/* For commands of Redis Cluster. True: this node appears as a plain Redis, and has replied that. */
bool fl__role_refuses_cluster(const struct fl__client *client, struct fl__reply *reply);

#endif
