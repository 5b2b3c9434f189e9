/* clients.h - the parts of CLIENT that other commands need too: naming a client, and describing it
 * as CLIENT LIST does.
 *
 * All of it concerns the clients of this node only. */
#ifndef FL_SERVER_COMMANDS_CLIENTS_H
#define FL_SERVER_COMMANDS_CLIENTS_H

#include <fairlead/io.h>

#include "base/number.h"

struct fl__client;

FL_MUST_USE bool fl__client_set_text(char **slot, struct fl__bytes text); /* Empty: NULL. False: no memory. */
/* One of Redis' types of clients: false, it is none. */
FL_MUST_USE bool fl__client_type_parse(struct fl__bytes name, bool *listening, bool *normal);
/* As CLIENT LIST tells of it, without the end of the line; returns the size. */
#define FL__CLIENT_LINE_SIZE (1024 + 4 * 1024 + 2 * FL_ADDRESS_MAX)
size_t fl__client_print(const struct fl__client *client, char out[FL__CLIENT_LINE_SIZE]);
bool fl__client_name_is_valid(struct fl__bytes name); /* Nothing that would break the lines of CLIENT LIST. */

#endif
