/* payload.h - writes and reads the data of a log entry: a tick, one command, or a transaction.
 *
 * Heads before that data can name the sender, its database, a token of ONCE, and blocked clients. Data from a
 * disk or a peer is checked as a whole before any of it is used. payload.c has the bytes. */
#ifndef FL_KEYSPACE_ENTRY_PAYLOAD_H
#define FL_KEYSPACE_ENTRY_PAYLOAD_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/entry/served_format.h"

struct fl__command;
struct fl__search;

/* A bit of fl__sender.born, in entries from level 9 on. The sender has logged in by a certificate,
 * and has no rights while its user is off. */
#define FL__SENDER_WHILE_ON (UINT64_C(1) << 63)

/* The user who asks for an entry or a read. */
struct fl__sender {
    struct fl__bytes name;
    fl_index born;     /* As in struct fl__user. 0: the default user, whatever the name. */
    bool is_scarce;    /* The keyspace was above its limit of memory there: scripts may not make it grow. */
    uint32_t database; /* In which it asks. */
    uint64_t room;     /* Bytes below maxmemory that the asked node has set aside for COPY; mostly 0. */
};

enum fl__payload_kind {
    FL__PAYLOAD_TICK = 0,        /* No command: brings the log's clock forward. */
    FL__PAYLOAD_COMMAND = 1,     /* One command. */
    FL__PAYLOAD_TRANSACTION = 2, /* Any number of commands, applied together; answered with an array. */
    FL__PAYLOAD_GUARDED = 3,     /* One with conditions: unless all hold, answered with the null array. */
    FL__PAYLOAD_ONCE = 4,        /* Kinds 1 to 3, done once. */
    FL__PAYLOAD_USER = 5,        /* Kinds 1 to 3, asked for by another user than the default one. */
    FL__PAYLOAD_SCARCE = 6,      /* Kinds 1 to 3, from a node whose keyspace was above its limit of memory. */
    FL__PAYLOAD_SERVED = 7,      /* Any of these, after which blocked clients are served. */
    FL__PAYLOAD_BASE = 8,        /* Kinds 1 to 3, asked for in another database than number 0. */
    FL__PAYLOAD_ROOM = 11,       /* Kinds 1 to 3, with room for large copies. */
};

/* The whole data of a tick; static storage. */
struct fl__bytes fl__payload_tick(void);

/* One command, for one allocation of the caller: exactly fl__payload_command_size() bytes are written. */
size_t fl__payload_command_size(const struct fl__bytes *args, uint32_t arg_count);
void fl__payload_command_write(char *out, const struct fl__bytes *args, uint32_t arg_count);

/* A transaction that is being queued, in its final form: what EXEC proposes is data[0, size). While count is
 * 0 there is nothing to propose: EXEC answers an empty array. */
struct fl__transaction {
    char *data; /* From malloc; the owner may take it, and then calls fl__transaction_init(). */
    size_t size, capacity;
    uint32_t count; /* Commands queued, holes included. */
    uint32_t
        holes; /* Commands that are not about the keyspace: answered by whoever asked, outside the entry. */
    bool has_write; /* Else EXEC may be served by fl__store_read_transaction(). */
    bool may_grow;  /* A command that adds data is among them. */
    bool stretches; /* A command has a `stretch` function. */
    bool varies;    /* A command is one that ONCE cannot run. */
};

void fl__transaction_init(struct fl__transaction *transaction);
void fl__transaction_release(struct fl__transaction *transaction);
/* Queues a READ or WRITE command; for any other class, a hole. FL_ETOOBIG: above FL__TRANSACTION_SIZE_MAX or
 * FL__ARGS_MAX commands; FL_ENOMEM. Nothing changed then. */
FL_MUST_USE int fl__transaction_add(struct fl__transaction *transaction, const struct fl__command *command,
                                    const struct fl__bytes *args, uint32_t arg_count);

#define FL__CONDITION_BASE_AT 56 /* The bit of a condition's note at which its database begins. */

/* A condition: a key, and what fl__store_note() says of it. Exactly fl__payload_condition_size()
 * bytes are written. */
size_t fl__payload_condition_size(struct fl__bytes key);
void fl__payload_condition_write(char *out, struct fl__bytes key, uint64_t note);
/* Puts conditions, written one behind the other and one at least, before the calls, of which there may be
 * none. Nothing is added to a transaction after that. Errors as of fl__transaction_add(). */
FL_MUST_USE int fl__transaction_guard(struct fl__transaction *transaction, struct fl__bytes conditions,
                                      uint32_t count);
/* Puts the sender before a transaction, and `once` if that is set. The transaction is complete then.
 * Errors as of fl__transaction_add(). */
FL_MUST_USE int fl__transaction_head(struct fl__transaction *transaction, const struct fl__once *once,
                                     const struct fl__sender *sender);

/* Makes room for a head before a transaction that is complete. Errors as of fl__transaction_add(). */
FL_MUST_USE int fl__transaction_make_room(struct fl__transaction *transaction, size_t head_size);

/* Reading back. What a disk or a peer brought is first checked as a whole: FL_EMESSAGE, and none of it may be
 * used. */
FL_MUST_USE int fl__payload_check(struct fl__bytes data);
/* The first argument behind the name, where most commands have their key, and its database; data NULL: there
 * is none. */
struct fl__bytes fl__payload_key(struct fl__bytes data, uint32_t *database);

/* The calls of checked data, one after the other. Zeroed at first; may be opened again and again, which keeps
 * the memory for arguments. */
struct fl__payload_reader {
    enum fl__payload_kind kind; /* TICK, COMMAND, TRANSACTION or GUARDED: what follows all heads. */
    struct fl__served served;
    struct fl__once once; /* Its token is empty if it is done each time. */
    struct fl__sender sender;
    uint32_t conditions_left;     /* Not read yet; they come before the calls. */
    uint32_t left;                /* Calls not read yet. */
    const struct fl__bytes *args; /* Of the call read last; they point into the data. */
    uint32_t arg_count;           /* 0: a hole. */
    /* The reader's own. */
    struct fl__bytes *list;
    uint32_t capacity;
    struct fl__bytes rest;
};

void fl__payload_open(struct fl__payload_reader *reader, struct fl__bytes data);
/* Reads the next condition; there must be one left. */
void fl__payload_next_condition(struct fl__payload_reader *reader, struct fl__bytes *key, uint64_t *note);
/* Reads the next call; there must be one left. FL_ENOMEM: nothing changed. */
FL_MUST_USE int fl__payload_next(struct fl__payload_reader *reader);
void fl__payload_release(struct fl__payload_reader *reader);

/* An entry for people: "SET hello world", quoted and cut to fit between two characters; terminated.
 * Damaged data says that it is. */
void fl__payload_describe(struct fl__bytes data, char *out, size_t out_size);
/* Whether the description would have the text if nothing were cut or quoted. The hashes of passwords, which a
 * description hides, are not searched. Damaged data sets search->is_undecodable. */
bool fl__payload_search(struct fl__bytes data, struct fl__search *search);

/* What stands before the data of a command: exactly that many bytes, none for the default user. */
size_t fl__payload_sender_size(const struct fl__sender *sender);
void fl__payload_sender_write(char *out, const struct fl__sender *sender);

#endif
