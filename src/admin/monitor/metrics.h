/* metrics.h - writes the overview of a node as Prometheus metrics. docs/reference/metrics.md lists them. */
#ifndef FL_ADMIN_MONITOR_METRICS_H
#define FL_ADMIN_MONITOR_METRICS_H

#include <stdint.h>

struct fl__node_overview;
struct fl__reply;

void fl__metrics_write_node(struct fl__reply *out, const struct fl__node_overview *overview);

/* For the server's own metrics. A name is given without the prefix. After a head the caller writes the
 * samples. */
void fl__metrics_head(struct fl__reply *out, const char *name, const char *type, const char *help);
void fl__metrics_counter(struct fl__reply *out, const char *name, uint64_t value, const char *help);
void fl__metrics_gauge(struct fl__reply *out, const char *name, uint64_t value, const char *help);

#endif
