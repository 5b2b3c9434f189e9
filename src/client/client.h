/* client.h - a Redis client, for everything in this program that asks a node.
 *
 *   answer.c   reads answers, versions 2 and 3 of the protocol
 *   draft.c    writes commands
 *   problem.c  why a command got no usable reply; problem.h
 *   lookup.c   resolves host names without blocking; lookup.h
 *   talk.c     a connection to one node
 *   ask.c      a question to a node, and questions to many nodes at the same time
 *   tally.c    how often each latency was seen
 *   clock.c    the machine's clocks
 *
 * The first two see bytes alone: no socket, no clock. Every struct here begins as zeros. */
#ifndef FL_CLIENT_H
#define FL_CLIENT_H

#include "client/problem.h"

/* ----------------------------------------------------------------------------------------------- answer.c */

#define FL__ANSWER_DEPTH 32 /* Containers in each other. */

/* How reading goes on: the answer's bytes first, then the connection that brings them. */
enum fl__read {
    FL__READ_MORE, /* More bytes are needed. */
    FL__READ_WHOLE,
    FL__READ_BAD,       /* These bytes are not the Redis protocol. */
    FL__READ_LONG,      /* The answer exceeds a limit. */
    FL__READ_END,       /* The connection is gone. */
    FL__READ_SILENCE,   /* The time is over. */
    FL__READ_INTERRUPT, /* Ctrl-C, or nobody reads stdout any more, where that is watched. */
};

struct fl__part {
    char kind;
    size_t at, size; /* Its text, from the answer's beginning. */
    uint64_t count;  /* Of a container: parts, or pairs of them. */
};

/* Bytes as they arrive, and the parts of the first answer in them. */
struct fl__answer {
    size_t size_max, part_max; /* Limits of one answer. 0: 1 GiB, and as many parts as that holds. */
    char *bytes;
    size_t size, room;
    size_t begin; /* The answer begins here; the bytes before it are done with. */
    size_t at;    /* So many bytes of it are taken apart. */
    struct fl__part *parts;
    size_t part_count, part_room;
    uint64_t left[FL__ANSWER_DEPTH]; /* Parts still to come, of each open container. */
    unsigned depth;
    bool whole;
};

/* Room for at least `size` more bytes behind the others, whose `size` the caller raises; room - size is
 * all there is. NULL: the answer is too long, or memory is short. */
char *fl__answer_room(struct fl__answer *answer, size_t size);
/* Copies bytes that have arrived; false: as above. */
bool fl__answer_add(struct fl__answer *answer, const void *bytes, size_t size);
/* Takes the next answer apart, as far as it is there; the one before is forgotten. */
enum fl__read fl__answer_next(struct fl__answer *answer);
/* Forgets the answer that was read; the bytes behind it stay. */
void fl__answer_drop(struct fl__answer *answer);
/* Frees the memory; the limits stay. */
void fl__answer_release(struct fl__answer *answer);

/* The parts that follow a container and are in it, without theirs. */
uint64_t fl__part_children(const struct fl__part *part);
/* The place behind a part and all that is in it. */
size_t fl__part_after(const struct fl__answer *answer, size_t place);
/* A zero follows the text. */
const char *fl__part_text(const struct fl__answer *answer, const struct fl__part *part);
bool fl__part_is(const struct fl__answer *answer, size_t place, const char *text);
/* In a map, or an array of names and values: the place of a name's value; part_count if there is none. */
size_t fl__part_named(const struct fl__answer *answer, size_t map, const char *name);
/* Whether there is an array in that place whose first parts are of these kinds; '$' is any text. */
bool fl__part_holds(const struct fl__answer *answer, size_t place, const char *kinds);
const char *fl__text_at(const struct fl__answer *answer, size_t place);
/* Whether there is a reply, and its text begins with `word`. */
bool fl__answer_begins_with(const struct fl__answer *answer, const char *word);
int64_t fl__number_at(const struct fl__answer *answer, size_t place);

/* ------------------------------------------------------------------------------------------------ draft.c */

/* Bytes, any of them. */
struct fl__word {
    const char *text;
    size_t size;
};

static inline struct fl__word fl__word_of(const char *text)
{
    return (struct fl__word){text, __builtin_strlen(text)};
}

/* The text at this place of an answer. */
static inline struct fl__word fl__word_at(const struct fl__answer *answer, size_t place)
{
    return (struct fl__word){fl__text_at(answer, place), answer->parts[place].size};
}

/* Commands, before they are sent. */
struct fl__draft {
    char *bytes;
    size_t size, room;
    bool failed; /* Memory was short; nothing more is added. */
};

/* A command of so many words, which follow. */
void fl__draft_begin(struct fl__draft *draft, size_t words);
void fl__draft_word(struct fl__draft *draft, const void *text, size_t size);
/* A word of so many bytes that the caller writes before anything else is added; NULL: memory was short. */
char *fl__draft_space(struct fl__draft *draft, size_t size);
void fl__draft_command(struct fl__draft *draft, const struct fl__word *words, size_t count);
/* Commands, or the rest of one, as they stand in another draft. */
void fl__draft_append(struct fl__draft *draft, const void *bytes, size_t size);
void fl__draft_release(struct fl__draft *draft);

/* ------------------------------------------------------------------------------------------------- talk.c */

struct fl__talk {
    bool is_open, is_connected;
    bool is_resolving;              /* It is open, and waits for the name server. */
    int socket;                     /* Valid while it is open. It changes when the name has been resolved. */
    const struct fl_tls_keys *keys; /* Borrowed. NULL: it speaks in clear. */
    struct fl__tls_socket *line;    /* While it is open, with keys. */
    const char *server;             /* With keys: the name of one that need not be a member. Borrowed. */
    struct fl__draft draft;         /* Commands to send, */
    size_t sent;                    /* and so many bytes of them are. */
    struct fl__answer answer;
    struct fl__problem problem; /* Why the connection is gone. */

    /* For the functions that wait. */
    int interrupts;     /* A file that Ctrl-C makes readable, or -1; borrowed. */
    bool is_for_reader; /* Waiting ends when nobody reads stdout any more. */
};

/* Begins to connect, and does not wait, not even for a name server. False: it cannot. */
bool fl__talk_dial(struct fl__talk *talk, const char *address);
/* What to poll for. */
short fl__talk_events(const struct fl__talk *talk);
/* Whether fl__talk_push() is next, and not fl__talk_pull(). */
bool fl__talk_is_sending(const struct fl__talk *talk);
/* Once the socket is writable: sends what it takes. FL__READ_WHOLE: all is sent. */
enum fl__read fl__talk_push(struct fl__talk *talk);
/* Receives once. FL__READ_MORE: fl__answer_next() knows whether that was enough. */
enum fl__read fl__talk_pull(struct fl__talk *talk);
/* The connection ends; the answer stays. */
void fl__talk_hang_up(struct fl__talk *talk);
void fl__talk_close(struct fl__talk *talk);

/* How to ask. */
struct fl__asker {
    fl_time_us timeout;        /* Of one question. */
    fl_time_us deadline;       /* Of the whole command, by fl__now(). 0: there is none. */
    const char *user;          /* NULL: the default user. */
    char *password;            /* NULL: none. Owned. */
    struct fl_tls_keys *keys;  /* NULL: in clear. Owned. */
    const char *group;         /* The id of the group that FAIRLEAD commands address; NULL: none. Borrowed. */
    bool is_hasty;             /* One node that works is enough: a survey waits little for the others. */
    bool is_direct;            /* The command needs client connections, so a survey uses no relays. */
    bool is_onlooker;          /* What the web ports of a local cluster tell everybody is enough. */
    bool is_password_optional; /* Nodes that need no password may be asked with this one all the same. */
    /* Updates `password` in place before each login, from this file, which is owned. NULL: it stays. */
    void (*renew_password)(const struct fl__asker *asker);
    char *password_file;
};

/* When a wait that begins now must end. */
fl_time_us fl__asker_until(const struct fl__asker *asker);

/* The command that logs in; returns how many words it has. 0: none is needed. */
static inline size_t fl__login_words(const char *user, struct fl__word password, struct fl__word out[3])
{
    size_t count = 0;
    if (user == NULL && password.text == NULL)
        return 0;
    out[count++] = (struct fl__word){"AUTH", 4};
    if (user != NULL)
        out[count++] = (struct fl__word){user, __builtin_strlen(user)};
    out[count++] = password.text != NULL ? password : (struct fl__word){"", 0};
    return count;
}

static inline size_t fl__asker_login(const struct fl__asker *asker, struct fl__word out[3])
{
    const char *text = asker != NULL ? asker->password : NULL;
    if (text != NULL && asker->renew_password != NULL)
        asker->renew_password(asker);
    const char *user = asker != NULL ? asker->user : NULL;
    /* AUTH with only a password fails where none is needed. With a user's name, it succeeds. */
    if (user == NULL && text != NULL && asker->is_password_optional)
        user = "default";
    return fl__login_words(user, (struct fl__word){text, text != NULL ? __builtin_strlen(text) : 0}, out);
}

/* These wait, until a time; UINT64_MAX: for ever. */
/* Connects, and logs in, unless `asker` is NULL. False: that failed, and the talk's problem says why. */
bool fl__talk_open(struct fl__talk *talk, const char *address, const struct fl__asker *asker,
                   fl_time_us until);
enum fl__read fl__talk_send(struct fl__talk *talk, const struct fl__word *words, size_t count,
                            fl_time_us until);
enum fl__read fl__talk_flush(struct fl__talk *talk, fl_time_us until); /* What is in the draft. */
enum fl__read fl__talk_hear(struct fl__talk *talk, fl_time_us until);
/* FL__READ_WHOLE: a file is ready for the talk's socket, if it has one. */
enum fl__read fl__talk_wait(const struct fl__talk *talk, short events, fl_time_us until);
/* Sets the talk's problem after a result other than FL__READ_WHOLE, or after an error reply. */
void fl__talk_explain(struct fl__talk *talk, enum fl__read read, fl_time_us waited);
bool fl__talk_is_there(const struct fl__talk *talk); /* As far as is known here. */

/* -------------------------------------------------------------------------------------------------- ask.c */

#define FL__ASK_WORDS 12
#define FL__CHECK_US ((fl_time_us)150000) /* The first wait for the id of a node behind a load balancer. */

/* One command to one node. */
struct fl__ask {
    char address[FL_ADDRESS_MAX];
    /* The id of the node that is meant, where the address may be a load balancer's. The command is sent only
     * to a node that has given this id on the same connection. Empty: to whichever node answers. */
    char node_id[24];
    /* The name or id of the member to which that node forwards the FAIRLEAD command. Empty: to none. */
    char member[FL_NAME_MAX];
    const char *words[FL__ASK_WORDS]; /* Up to the first NULL. */
    bool keep;                        /* The connection, for the next question. */
    bool is_guest;                    /* The node may refuse the password, and answer all the same. */
    struct fl__talk talk;             /* Its answer is the node's, if there is one; an error is one. */
    bool is_sent, answered;
    struct fl__problem problem;    /* Why there is no answer, or the error that it was. */
    unsigned due;                  /* Answers still to come, to the password too. */
    const struct fl__asker *asker; /* While the node is asked for its id; borrowed. */
    unsigned attempts, silences;   /* Connections that have led to other nodes, or to a silent one. */
    fl_time_us check_end;          /* When the node counts as silent. */
    uint64_t asked_us;             /* When the question left, by the wall clock, */
    uint64_t heard_us;             /* and when the answer came. */
};

/* Sends all the commands at the same time and waits for all answers, or for the time-out. */
void fl__ask_all(const struct fl__asker *asker, struct fl__ask *asks, size_t count);
void fl__ask_release(struct fl__ask *asks, size_t count);
/* The same in steps: begin; step, which waits at most so long, while it returns true; end, which gives up
 * what is still open. */
void fl__ask_begin(const struct fl__asker *asker, struct fl__ask *asks, size_t count);
bool fl__ask_step(struct fl__ask *asks, size_t count, fl_time_us wait);
void fl__ask_end(const struct fl__asker *asker, struct fl__ask *asks, size_t count);
/* Pipelining: on a connection that was kept, fl__ask_begin() may be called several times. This waits for the
 * next answer, until the node is silent for a time-out. After a problem the connection is closed. */
void fl__ask_next(const struct fl__asker *asker, struct fl__ask *ask);
/* One question, with a poll() of the caller's: write it; dial, unless the connection was kept; then advance
 * whenever the socket is ready, while the question is open. */
void fl__ask_write(struct fl__ask *ask, const char *user, struct fl__word password);
void fl__ask_dial(struct fl__ask *ask);
void fl__ask_advance(struct fl__ask *ask);
bool fl__ask_is_open(const struct fl__ask *ask);
void fl__ask_give_up(struct fl__ask *ask, enum fl__cause cause, const char *why);
/* The answer's text; NULL: it is none. */
const char *fl__ask_text(const struct fl__ask *ask);

/* ------------------------------------------------------------------------------------------------ tally.c */

#define FL__TALLY_LIMIT ((1ull << 40) - 1) /* Larger values count as this one: 18 minutes, in ns. */
#define FL__TALLY_BUCKETS (34 * 128)

/* Empty when all is zero. */
struct fl__tally {
    uint64_t count, sum, max;
    uint64_t buckets[FL__TALLY_BUCKETS];
};

void fl__tally_add(struct fl__tally *tally, uint64_t value);
/* The value that so many of a million are not above, to 0.4 %; 1000000: the largest. 0 if it is empty. */
uint64_t fl__tally_at(const struct fl__tally *tally, unsigned parts_per_million);
uint64_t fl__tally_mean(const struct fl__tally *tally);

/* ------------------------------------------------------------------------------------------------ clock.c */

fl_time_us fl__now(void);   /* Never goes back. */
uint64_t fl__wall_us(void); /* Since 1970. */
void fl__pause(fl_time_us duration);

#endif
