/* predecessor.h - lets a start wait for the process that ran the node before. After kill -9, the kernel may
 * need seconds to free a large node's memory, and its ports and its directory lock are released only then. */
#ifndef FL_CLI_SERVE_PREDECESSOR_H
#define FL_CLI_SERVE_PREDECESSOR_H

struct fl__serve_log;
struct fl__settings;

/* Returns when the node's three ports and its directory are free, or after about 2 s; after up to a minute
 * while a killed process has the directory. It reports no error: opening them does that. */
void fl__predecessor_wait(const struct fl__settings *settings, struct fl__serve_log *log);

#endif
