/* http_get.h - a minimal HTTP client, for the pages that a node's web port shows without a login. */
#ifndef FL_CLI_QUERY_HTTP_GET_H
#define FL_CLI_QUERY_HTTP_GET_H

#include <fairlead/raft.h>

struct fl_tls_keys;

/* Asks for a path, by https with keys and by http without. Returns the whole answer, its head too, with a
 * zero behind it; to be freed. NULL: nobody answered before the time `end`. */
char *fl__http_get(const char *address, const char *path, const struct fl_tls_keys *keys, fl_time_us end);
/* Like fl__http_get(), but returns only the body, and NULL also if the status is not 200. */
char *fl__http_get_body(const char *address, const char *path, const struct fl_tls_keys *keys,
                        fl_time_us end);

#endif
