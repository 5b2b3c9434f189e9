/* errors.h - the error replies of Fairlead's own, on the Redis port and on the admin port.
 *
 * Each has a code, which ends its text, and a first word that Redis clients already know. */
#ifndef FL_ADMIN_STATE_ERRORS_H
#define FL_ADMIN_STATE_ERRORS_H

#include <fairlead/node.h>

struct fl__reply;

/* src/server/state/errors.c explains each code. Never reused, never renumbered. */
enum fl__code {
    FL__CODE_NO_QUORUM = 3001,
    FL__CODE_STOPPING = 3002,
    FL__CODE_MEMORY_MAX = 3003,
    FL__CODE_UNKNOWN = 3004,
    FL__CODE_LOG_FULL = 3005,
    FL__CODE_TOO_BIG = 3006,
    FL__CODE_BUSY = 3007,
    FL__CODE_DAMAGED = 3008,
    FL__CODE_REFUSED = 3009,
    FL__CODE_NO_MEMORY = 3010,
    FL__CODE_ANSWER_LOST = 3011,
    FL__CODE_TRANSACTION_TOO_BIG = 3012,
    FL__CODE_NOT_IN_TRANSACTION = 3013,
    FL__CODE_CLIENT_MEMORY = 3014,
    FL__CODE_IO = 3015,
    FL__CODE_LOADING = 3016,
    FL__CODE_DRAINED = 3017,
    FL__CODE_UNCONFIRMED = 3018,
    FL__CODE_FATAL_ENTRY = 3019,
    FL__CODE_SUBSCRIPTIONS = 3020,
    FL__CODE_NOT_LEADER = 3021,
    FL__CODE_NOT_VOTER = 3022,
    FL__CODE_MEMBER_DRAINED = 3023,
    FL__CODE_MEMBER_UNFIT = 3024,
    FL__CODE_NOT_YET = 3025,
    FL__CODE_NO_SUBSTITUTE = 3026,
    FL__CODE_NOT_FORWARDED = 3027,
    FL__CODE_NOT_EMBEDDED = 3028,
    FL__CODE_NO_GROUP = 3029,
    FL__CODE_NOT_HERE = 3030,
    FL__CODE_TOKEN_USED = 3040,
    FL__CODE_REPLY_NOT_KEPT = 3041,
    FL__CODE_NOT_BEFORE_UPGRADE = 3042,
    FL__CODE_COMPACTED = 3050,
};

/* An error reply: the code's word, text and code: "CLUSTERDOWN ... [FL3001]". */
void fl__error(struct fl__reply *reply, enum fl__code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
const char *fl__error_word(enum fl__code code);

/* The node that an error is about. */
struct fl__error_source {
    struct fl_node *node; /* NULL: it is not open. */
    const char *name;
    const char *address; /* At which the program `fairlead` reaches it. */
    bool hides_clients;  /* As in struct fl__admin. */
    bool is_stopping;
    bool lacks_memory; /* Its state machine has run out of memory within an entry. */
};

/* The error reply to a write or a read that the node answered with `outcome`. */
void fl__error_explain(struct fl__reply *reply, const struct fl__error_source *source, int outcome,
                       bool is_write);
/* The reply to a command that only the leader takes. It names the leader, if this node knows one. */
void fl__error_not_leader(struct fl__reply *reply, const struct fl_node *node);
bool fl__outcome_is_unknown(int outcome); /* Of a write: it may be done now, later or never. */

enum { FL__SKIP_ADVICE_SIZE = FL_ADDRESS_MAX + 144 };
/* What to do about a fatal entry; it ends with a command that has the address of this node. */
void fl__error_skip_advice(const struct fl__error_source *source, fl_index index,
                           char out[FL__SKIP_ADVICE_SIZE]);

#endif
