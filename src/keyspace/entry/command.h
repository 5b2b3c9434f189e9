/* command.h - a row of the command table, and how a call finds its row.
 *
 * A row holds all that is known about a command: where it runs, its keys, its properties and its
 * documentation. The rows stand in the files rows_*.inc, and src/server/table/table.c joins them. */
#ifndef FL_KEYSPACE_ENTRY_COMMAND_H
#define FL_KEYSPACE_ENTRY_COMMAND_H

#include "base/number.h"

struct fl__call;
struct fl__client;
struct fl__reply;

/* Where a command runs. */
enum fl__class {
    FL__CLASS_LOCAL, /* About this client or this node: `local` runs at once and never enters an entry. */
    FL__CLASS_READ,  /* Reads the keyspace: fl__store_read() once the node confirms a read. */
    FL__CLASS_WRITE, /* Goes through the log: fl__payload_*, propose, fl__store_apply(). */
    FL__CLASS_TRANSACTION, /* MULTI, EXEC, DISCARD (and QUIT, RESET): `local`, and never queued by MULTI. */
    FL__CLASS_WAIT,        /* WAIT: `local`, which waits for the node. In a transaction: replies at once. */
    /* SUBSCRIBE and its like: `local`, once the node confirms a read. In a transaction: as it is applied. */
    FL__CLASS_SUBSCRIBE,
};

/* clang-format off */

/* Flags, in the order in which COMMAND INFO shows them. DENYOOM: may grow the keyspace; refused before
 * proposing if fl__store_memory() is too much. NO_AUTH: allowed before authentication. */
enum fl__command_flag {
    FL__WRITE = 1 << 0, FL__READONLY = 1 << 1, FL__DENYOOM = 1 << 2, FL__ADMIN = 1 << 3, FL__PUBSUB = 1 << 4,
    FL__NOSCRIPT = 1 << 5, FL__BLOCKING = 1 << 6, FL__LOADING = 1 << 7, FL__STALE = 1 << 8,
    FL__SKIP_SLOWLOG = 1 << 9, FL__FAST = 1 << 10, FL__NO_AUTH = 1 << 11, FL__NO_MANDATORY_KEYS = 1 << 12,
    FL__NO_ASYNC_LOADING = 1 << 13, FL__NO_MULTI = 1 << 14, FL__MOVABLE_KEYS = 1 << 15,
    FL__ALLOW_BUSY = 1 << 16
};

/* How the server treats a command. COMMAND does not show these marks. */
enum fl__command_mark {
    FL__NEEDS_LOG = 1 << 0,        /* Refused while the log is read, as all commands about keys are. */
    FL__ASKS_LEADER = 1 << 1,      /* Waits for a moment if the next leader is about to be known. */
    FL__FOR_LISTENERS = 1 << 2,    /* Allowed to a client of RESP2 that listens to channels. */
    FL__NOT_PAUSED = 1 << 3,       /* CLIENT PAUSE does not hold it back. */
    FL__RUNS_QUEUE = 1 << 4,       /* EXEC: does what MULTI queued. */
    FL__NOTES_KEYS = 1 << 5,       /* WATCH. */
    FL__BESIDE_WATCH = 1 << 6,     /* TRANSACTION: may start while a WATCH is on its way. */
    FL__NAMES_SECRETS = 1 << 7,    /* An argument behind the name of a password is one. */
    FL__NEEDS_STORE = 1 << 8,      /* LOCAL: concerns the store, so it waits for a paused task. */
    FL__AWAITS_READS = 1 << 9,     /* TRANSACTION: starts only when the client's reads are answered. */
    FL__WRAPS_CALL = 1 << 10,      /* ONCE: its arguments end with another call. */
    FL__AUTH_BY_ARGS = 1 << 11,    /* Logs in: its arguments are [name] password. */
    FL__AUTH_BY_OPTION = 1 << 12,  /* Logs in if it has the option AUTH name password. */
    FL__PUBLIC = 1 << 13,          /* LOCAL with FL__ADMIN: runs even if the users may be out of date. */
    FL__PRIVATE = 1 << 14,         /* LOCAL without FL__ADMIN: shows clients' data, so it does not. */
    FL__AUDITED = 1 << 15,         /* Gets a line in the audit log; see `audit_unless`. */
    FL__CHANGES_USERS = 1 << 16,   /* Creates, changes or deletes ACL users. */
    FL__TAKES_RULES = 1 << 17,     /* Its arguments are ACL rules, which may hold passwords. */
    FL__CHANGES_MEMBERS = 1 << 18, /* Its reply says how far a change of the members has come. */
    FL__RUNS_LUA = 1 << 19,        /* Compiles or runs a script. */
    FL__MAY_REQUEUE = 1 << 20,     /* A blocking pop: elements whose client has gone are put back. */
    FL__FOR_OPERATORS = 1 << 21,   /* A draining node keeps the client that sent it last. */
    FL__FOR_SENTINEL = 1 << 22,    /* A node that cannot answer it closes the connection. */
    FL__FOR_RESCUE = 1 << 23       /* Administrative, but also runs on a node without a quorum. */
};

/* Categories of access control, in the order in which COMMAND INFO shows them. */
enum fl__category {
    FL__OF_KEYSPACE = 1 << 0, FL__OF_READ = 1 << 1, FL__OF_WRITE = 1 << 2, FL__OF_SET = 1 << 3,
    FL__OF_SORTED_SET = 1 << 4, FL__OF_LIST = 1 << 5, FL__OF_HASH = 1 << 6, FL__OF_STRING = 1 << 7,
    FL__OF_BITMAP = 1 << 8, FL__OF_HYPERLOGLOG = 1 << 9, FL__OF_GEO = 1 << 10, FL__OF_STREAM = 1 << 11,
    FL__OF_PUBSUB = 1 << 12, FL__OF_ADMIN = 1 << 13, FL__OF_FAST = 1 << 14, FL__OF_SLOW = 1 << 15,
    FL__OF_BLOCKING = 1 << 16, FL__OF_DANGEROUS = 1 << 17, FL__OF_CONNECTION = 1 << 18,
    FL__OF_TRANSACTION = 1 << 19, FL__OF_SCRIPTING = 1 << 20
};

/* clang-format on */

/* What a READ command's answer depends on besides the values of its keys. */
enum fl__asks {
    FL__ASKS_ITS_KEYS = 0, /* Whether they have expired. */
    FL__ASKS_ALL_KEYS,     /* Which keys there are. */
    FL__ASKS_TIME,         /* What time it is, or how long its keys have to live. */
    FL__ASKS_ANYTHING,     /* All of this. */
    FL__ASKS_OTHER_KEYS,   /* The values of keys that the call does not name. */
    FL__ASKS_IDLE_TIME,    /* How long ago something happened, as XPENDING tells. */
};

/* What a call does with its key, where the arguments decide that. */
enum fl__key_use {
    FL__KEY_AS_FLAGS_SAY = 0,
    FL__KEY_READ_WITH_GET,      /* It writes the key, and reads it only with the option GET. */
    FL__KEY_USED_BY_OPERATIONS, /* It reads the key, and writes it only with SET or INCRBY. */
};

/* A command about the client or the node. `reply` is where its answer goes; while EXEC answers, into that
 * reply. */
typedef void fl__local_fn(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                          uint32_t arg_count);
/* A command about the keyspace. Wrong arguments are found before anything changes. */
typedef void fl__store_fn(struct fl__call *call);
/* By how many bytes a call makes a value longer without bringing them. */
typedef uint64_t fl__stretch_fn(const struct fl__call *call);
/* What a call costs beyond the base cost, in the units of store/work.h. Charged before the call runs. */
typedef uint64_t fl__cost_fn(const struct fl__call *call);
/* Whether a call has an option that its command gained later. */
typedef bool fl__option_fn(const struct fl__bytes *args, uint32_t arg_count);

/* Arguments that a command gained after its own level: see command_level.h. */
struct fl__extension {
    uint8_t level;             /* 0: the command has no extension. */
    uint8_t from;              /* A call that uses it has at least so many arguments, the name included. */
    fl__option_fn *has_option; /* NULL: each such call uses it, and was an arity error before. */
};

/* A row of the command table. Code that treats some commands in a special way asks for a property in the row:
 * only a command's own file may recognise it by its function or its name (tools/check/rows). */
struct fl__command {
    const char *name; /* In lower case; a subcommand's in the form "client|id". */
    int8_t arity;     /* Exact number of arguments, the name included; negative: at least that many. */
    enum fl__class class;
    uint32_t flags;                       /* enum fl__command_flag */
    uint32_t categories;                  /* enum fl__category */
    uint32_t marks;                       /* enum fl__command_mark */
    uint8_t secret_from;                  /* Arguments from there on are not logged; 0: all may be. */
    int8_t first_key, last_key, key_step; /* Positions in args; last -1: to the end. first 0: none there. */
    uint8_t count_at;                     /* The argument that says how many keys follow it; 0: none does. */
    uint8_t key_option;                   /* enum fl__key_option: more keys follow an option. */
    bool is_container;                    /* Rows "name|..." exist: its second argument chooses one. */
    enum fl__asks asks;                   /* READ: see fl__store_needs_tick(). */
    bool is_long;                         /* READ: takes much longer than its values are long. */
    uint8_t level;                        /* Of the log, below which there is no such command. */
    fl__store_fn *store;                  /* READ and WRITE. */
    fl__stretch_fn *stretch;              /* WRITE: see fl__store_stretches(); else NULL. */
    fl__local_fn *local;                  /* All others; NULL for a container without a meaning of its own. */
    /* Properties that few commands have. */
    bool selects_database;    /* The calls behind it use the database args[1]. */
    bool sets_config;         /* LOCAL: as an entry of its own, it changes the cluster's settings. */
    bool is_stateless;        /* LOCAL: answers with its argument or PONG, so scripts may call it. */
    bool differs_by_node;     /* READ: two nodes with the same state may reply differently. */
    bool publishes;           /* args[1] is a channel to which it sends. */
    bool takes_patterns;      /* SUBSCRIBE: its arguments are patterns, not channels. */
    bool runs_behind;         /* LOCAL: may start while the client's reads and writes are in flight. */
    bool pops_last;           /* A blocking pop from the right, or of the highest score. */
    bool wakes_blocked;       /* WRITE: may bring elements to a key, although it lacks FL__DENYOOM. */
    bool only_moves;          /* FL__DENYOOM is only shown: workers need the command to drain a full queue. */
    bool may_name_feed;       /* WRITE: its body keeps the invariants of a change feed: feed/feed_guard.h. */
    uint8_t args_per_element; /* WRITE: so many arguments behind the key add one element; 0: not known. */
    uint8_t
        null_array_from; /* With so many arguments or more, its null is a null array in RESP2; 0: never. */
    /* LOCAL: the level from which scripts know its name. It has no `level`, because clients may use it during
     * an upgrade. But a script can store the error that it gets for the name. */
    uint8_t script_level;
    struct fl__extension extension;
    enum fl__key_use key_use;
    fl__cost_fn *extra_cost;  /* Only in FL__COST_EXTRA_CATEGORIES; NULL: none. */
    const char *read_form;    /* WRITE: the READ command that runs its calls without STORE: read_form.h. */
    const char *remedy;       /* Advice for a call that exceeds a limit; NULL: that of its category. */
    const char *audit_unless; /* FL__AUDITED: with this word as args[2], the call changes nothing. */
    /* What COMMAND tells. NULL where there is nothing to tell. */
    /* How it uses its keys: flags, blank-separated. With '|' in between, each key has its own, and the last
     * ones are for all others; COMMAND tells them as so many key specifications. */
    const char *key_flags, *key_notes;
    const char *tips, *group, *since, *summary, *complexity;
    const char *history;    /* Pairs "6.2.0:What changed then.", separated by line ends. */
    const char *deprecated; /* "6.2.0:What replaces it." */
    const char *arguments;  /* In the notation of docs.c. */
};

/* All commands. The server gives it (src/server/table/table.c), since half of the rows are about its
 * clients. */
struct fl__command_table {
    const struct fl__command *rows; /* By group; subcommands follow their container. */
    uint32_t count;
    const uint16_t *slots; /* By fl__command_hash() of a name with `factor`: its row, from 1; 0: none. */
    uint64_t factor;
};

/* Finds the row for a call, or NULL and *error says why, as Redis does: unknown command or subcommand, wrong
 * number of arguments, a key that is too long. `error` may be NULL; it gets at most one error reply. */
const struct fl__command *fl__command_find(const struct fl__command_table *table,
                                           const struct fl__bytes *args, uint32_t arg_count,
                                           struct fl__reply *error);
/* Finds the row by the name alone, without checking the arguments. NULL: there is none. */
const struct fl__command *fl__command_look_up(const struct fl__command_table *table,
                                              const struct fl__bytes *args, uint32_t arg_count);
bool fl__command_takes(const struct fl__command *command, uint32_t arg_count); /* Checks the arity. */
/* Whether ONCE may run the command: it is READ or WRITE, and each node gives the same reply. */
bool fl__once_takes(const struct fl__command *command);
/* Whether the command is refused above maxmemory. */
static inline bool fl__command_adds_data(const struct fl__command *command)
{
    return (command->flags & FL__DENYOOM) && !command->only_moves;
}
/* Says that there is no such command. */
void fl__command_complain_unknown(const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *error);
/* Says that the container has no subcommand of that name. */
void fl__command_complain_unknown_sub(const struct fl__command *container, struct fl__bytes name,
                                      struct fl__reply *error);
/* Says that the command does not take the call's number of arguments. */
void fl__command_complain_arity(const struct fl__command *command, struct fl__reply *error);
/* For a subcommand whose optional arguments are too many. */
void fl__command_complain_count(const struct fl__command_table *table, const struct fl__bytes *args,
                                struct fl__reply *error);
/* The row of that name, in any case ("client|id" for a subcommand), or NULL. */
const struct fl__command *fl__command_named(const struct fl__command_table *table, struct fl__bytes name);
/* The first subcommand of a container (sub NULL), or the one after `sub`; NULL: there is none. */
const struct fl__command *fl__command_next_sub(const struct fl__command_table *table,
                                               const struct fl__command *container,
                                               const struct fl__command *sub);
/* Under what a name is looked up: for tools/slots, which finds a factor without collisions. */
#define FL__COMMAND_HASH_BITS 12
uint32_t fl__command_hash(struct fl__bytes name, uint64_t factor);

#endif
