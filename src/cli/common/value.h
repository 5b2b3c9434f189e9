/* value.h - the row that describes an option, and the values of options: from text, and to text.
 *
 * A default is a text too, and is checked by the same rules as what a user gives. Sizes, times and numbers in
 * the output of all verbs are formatted here, so that they look the same everywhere. */
#ifndef FL_CLI_COMMON_VALUE_H
#define FL_CLI_COMMON_VALUE_H

#include <fairlead/node.h>

#include "base/cluster_id.h"
#include "base/number.h"

struct fl_ancestry;
struct fl_sim_strikes;

/* What an option's text may be. */
enum fl__kind {
    FL__FLAG,    /* True if given; elsewhere yes/no, true/false, on/off, 1/0. */
    FL__PATH,    /* Anything but nothing. */
    FL__NAME,    /* A member's name. */
    FL__ADDRESS, /* HOST:PORT */
    FL__ADDRESS_OR_OFF,
    FL__ADDRESSES,  /* HOST:PORT,... */
    FL__HOST,       /* Without a port. */
    FL__CHECKED,    /* What the row's `check` accepts. */
    FL__OF_CLUSTER, /* A value of the cluster's setting of the same name. */
    FL__MEMBERS,    /* NAME=HOST:PORT,... */
    FL__CLUSTER_ID,
    FL__COUNT,           /* A whole number. */
    FL__SIZE,            /* 64MiB */
    FL__SIZE_OR_PERCENT, /* As Redis reads a size; or a part of the machine's memory. */
    FL__MILLISECONDS,    /* A duration; a bare number means milliseconds. */
    FL__SECONDS,         /* Likewise, seconds. */
    FL__CHOICE,          /* One of some words. */
    FL__SPAN,            /* A..B, two whole numbers. */
    FL__FAULTS,          /* Classes of the simulator's faults: loss,crash */
    FL__STRIKES,         /* Numbers of its faults: 3,17,40 */
};

/* Where an option may be given. See fl__option_allows(). */
enum fl__scope {
    FL__SCOPE_USUAL, /* An option of `serve`: anywhere, also in the file. Any other: on the command line. */
    FL__SCOPE_COMMAND_LINE,
    FL__SCOPE_ENVIRONMENT, /* There, and on the command line. */
};

struct fl__option {
    const char *name; /* Without dashes. */
    enum fl__kind kind;
    const char *value;   /* A choice's words: "text|json". Else see fl__option_value(). */
    const char *help;    /* At most one line. */
    const char *initial; /* The default, as text; NULL: none. */
    const char *shown;   /* What help says of the default, where that is not its text. */
    uint64_t min, max;   /* Of counts, sizes in bytes, durations in microseconds. max 0: no limit. */
    const char *section; /* Heading in the help; NULL: as the one before. */
    char letter;         /* -o; 0: none. */
    enum fl__scope scope;
    const char *overrides; /* An option that is dropped if its origin ranks below this one's; or NULL. */
    bool many;             /* May be given several times; its text has a line for each. */
    const char *(*check)(struct fl__bytes text); /* NULL, or what is wrong with the text. */
    const char *allowed;                         /* FL__CHECKED and FL__OF_CLUSTER: the values, in words. */
    size_t at, size; /* Of the member of struct fl_server_options that gets the value; size 0: none does. */
};

/* How help calls the option's value: as the row says, or else as its kind is usually called. Empty for a
 * flag. */
const char *fl__option_value(const struct fl__option *option);
#define FL__ALLOWED_SIZE 512
/* Whether `text` is a value for the option; if not, says in `allowed` what would be. */
bool fl__value_check(const struct fl__option *option, const char *text, char *allowed, size_t size);
/* A value that was let through as it is kept: words in small letters, however they were written. To be freed;
 * NULL: there is no memory. */
char *fl__value_copy(const struct fl__option *option, const char *text);

/* These read what fl__value_check() has let through, and return false for what it would not. */
bool fl__value_count(const char *text, uint64_t *out);
bool fl__value_size(const char *text, uint64_t *out);       /* Bytes. */
bool fl__value_redis_size(const char *text, uint64_t *out); /* The same, but 1gb is 2^30 and 1g is 10^9. */
bool fl__value_percent(const char *text, uint64_t *out);    /* 0 to 100. */
/* `bare` is one unit of a bare number. */
bool fl__value_duration(const char *text, fl_time_us bare, fl_time_us *out);
bool fl__value_flag(const char *text, bool *out);
bool fl__value_name(const char *text);
/* Splits HOST:PORT; the host without brackets. */
bool fl__value_address(const char *text, char host[FL_ADDRESS_MAX], uint16_t *port);
/* Whether the host stands for all interfaces of a machine. Nobody can connect to it. */
bool fl__host_is_any(const char *host);
bool fl__value_cluster_id(const char *text, uint8_t out[16]);
/* A..B, both included, A not above B. */
bool fl__value_span(const char *text, uint64_t *first, uint64_t *last);
/* As bits of enum fl_sim_fault. */
bool fl__value_faults(const char *text, uint32_t *out);
/* "none", or numbers separated by commas. */
bool fl__value_strikes(const char *text, struct fl_sim_strikes *out);
/* NAME=HOST:PORT,...: returns their number, 0 if the text is wrong; `why` then says where. */
unsigned fl__value_members(const char *text, struct fl_node_member out[FL_MEMBERS_MAX], char *why,
                           size_t size);

/* Appends to a text, after the separator unless the text is empty. What does not fit is left out. */
void fl__text_append(char *text, size_t size, const char *separator, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Bytes as people read them: "64 MiB", "1.5 GiB", "17 bytes". */
char *fl__value_size_text(uint64_t size, char *out, size_t out_size);
char *fl__value_duration_text(fl_time_us duration, char *out, size_t out_size); /* "1 s", "250 ms" */
/* A time that was measured, as exactly as anybody wants to know it: "160 us", "1.2 ms", "20 ms", "3.4 s",
 * "5.0 min", "30.0 days". */
char *fl__value_time_text(uint64_t time_us, char *out, size_t size);
/* A new random cluster id, 32 hexadecimal digits. False if the system has no randomness. */
bool fl__value_new_cluster_id(char out[33]);
/* The word in `words` (NULL-terminated) that `text` probably was meant to be; NULL if none is near. */
const char *fl__value_nearest(const char *text, const char *const *words);

const char *fl__grouped(uint64_t value, char out[32]); /* 1234567 -> "1,234,567" */
/* A date as people read it: "2026-12-23 20:15:03 UTC". */
char *fl__date_text(uint64_t wall_us, char *out, size_t size);
/* The functions above return `out`. With these macros the text lasts until the end of the enclosing block. */
#define FL__SIZE_TEXT(size) fl__value_size_text(size, (char[32]){0}, 32)
#define FL__TIME_TEXT(time_us) fl__value_time_text(time_us, (char[32]){0}, 32)
#define FL__DURATION_TEXT(duration) fl__value_duration_text(duration, (char[32]){0}, 32)
#define FL__COUNT_TEXT(count) fl__grouped(count, (char[32]){0})
#define FL__DATE_TEXT(wall_us) fl__date_text(wall_us, (char[40]){0}, 40)

bool fl__ancestry_has(const struct fl_ancestry *ancestry, const uint8_t cluster_id[16]);

#endif
