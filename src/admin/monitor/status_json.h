/* status_json.h - writes the overview as the JSON of FAIRLEAD STATUS. */
#ifndef FL_ADMIN_MONITOR_STATUS_JSON_H
#define FL_ADMIN_MONITOR_STATUS_JSON_H

#include <fairlead/node.h>

struct fl__node_overview;
struct fl__reply;

#define FL__STATUS_SIZE_MAX ((size_t)256 << 10)

/* The server's fields. */
struct fl__status_extension {
    void (*add_to_node)(struct fl__reply *out, const void *context);
    void (*add_to_member)(struct fl__reply *out, const void *context, const struct fl_node_peer *peer);
    const void *context;
};

/* The whole object, or only its array of members. `extension` may be NULL. */
void fl__status_write(struct fl__reply *out, const struct fl__node_overview *overview,
                      const struct fl__status_extension *extension);
void fl__status_write_members(struct fl__reply *out, const struct fl__node_overview *overview,
                              const struct fl__status_extension *extension);

/* These add a field to the object that is open at the end of `out`. */
void fl__status_key(struct fl__reply *out, const char *key); /* The caller writes the value. */
void fl__status_integer(struct fl__reply *out, const char *key, uint64_t value);
void fl__status_flag(struct fl__reply *out, const char *key, bool value);
void fl__status_text(struct fl__reply *out, const char *key, const char *value);

/* Adds one row of base/status_fields.inc to `out`. */
/* clang-format off */
#define FL__STATUS_WRITE(type, member, key, value) \
    _Generic((__typeof__(type)){0},                \
             uint64_t: fl__status_integer,         \
             bool: fl__status_flag,                \
             char *: fl__status_text)(out, key, value);
/* clang-format on */

#endif
