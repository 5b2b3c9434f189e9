/* libraries.h - the libraries of Lua functions, as a part of the replicated state.
 *
 * The state holds each library's code, and a table of the functions that the code has registered. So FCALL
 * and FUNCTION LIST find a function without running Lua. All libraries form one set, which never changes: a
 * command replaces it by a new set. The undo log and a running snapshot therefore only keep a reference. Sets
 * share their libraries, so a new set copies only a pointer for each library and function that stays.
 *
 * In a snapshot the set is one section, unless it is empty. Numbers are little-endian.
 *
 *   section   u8 10; u32 size of the records; a record for each library, in the order of their names
 *   record    u32 size of the name; u32 size of the code; u32 size of the table; the first 20 bytes of
 *             the code's SHA-256; the name; the code, with its first line; the table
 *   table     a row for each function, in the order of registration
 *   row       u8 flags; u32 size of the name; u32 size of the description, or all ones without one; both */
#ifndef FL_KEYSPACE_LIBRARY_LIBRARIES_H
#define FL_KEYSPACE_LIBRARY_LIBRARIES_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "base/sha1.h"
#include "keyspace/library/library_header.h"

struct fl__reply;

#define FL__LIBRARIES_SIZE_MAX (16u << 20) /* Of all records. */
#define FL__FUNCTIONS_MAX 65536            /* In all libraries. */
#define FL__LIBRARIES_HEAD_SIZE 5
#define FL__LIBRARY_HEAD_SIZE (12 + FL__SHA1_SIZE)
#define FL__FUNCTION_HEAD_SIZE 9

/* The first two flags have an effect. fl__function_flag_names has the name of each bit. */
enum fl__function_flag { FL__FUNCTION_NO_WRITES = 1 << 0, FL__FUNCTION_ALLOW_OOM = 1 << 1 };
#define FL__FUNCTION_FLAG_COUNT 5
extern const char *const fl__function_flag_names[FL__FUNCTION_FLAG_COUNT];

struct fl__library {
    struct fl__bytes name, code, table;
    const uint8_t *digest; /* Identifies the code in the sandbox's cache. */
    struct fl__bytes record;
    uint32_t function_count;
    uint32_t references; /* By sets. */
    struct fl__function *functions;
};

struct fl__function {
    struct fl__bytes name;
    struct fl__bytes description; /* data NULL: it has none. */
    uint8_t flags;
    uint32_t number; /* In its library, from 1. */
    const struct fl__library *library;
};

/* NULL stands for the empty set. */
struct fl__libraries {
    uint32_t references;
    uint32_t count, function_count;
    struct fl__library **list;          /* In the order of their names. */
    struct fl__function **functions;    /* In the order of their names in lower case. */
    size_t size;                        /* Of all records. */
    char head[FL__LIBRARIES_HEAD_SIZE]; /* Of the section. */
};

/* A name that two libraries, or two functions, share, as far as an error shows it. */
struct fl__name_clash {
    char name[FL__LIBRARY_SHOWN_MAX];
    int size;
    bool is_function;
};

/* Makes a set of records, which may come in any order. Library names differ by case; function names do not.
 *   FL_EDAMAGED  a record is malformed.
 *   FL_EINVAL    a name occurs twice: see *clash.
 *   FL_ETOOBIG   the records exceed one of the two limits.
 *   FL_ENOMEM    no memory. */
FL_MUST_USE int fl__libraries_create(struct fl__bytes records, struct fl__libraries **out,
                                     struct fl__name_clash *clash);
/* The same for the records of a snapshot, which must be in order. FL_EDAMAGED or FL_ENOMEM. */
FL_MUST_USE int fl__libraries_load(struct fl__bytes records, struct fl__libraries **out);
/* Makes a set of the libraries of `present` and `added`. An added library replaces the one of its name. No
 * function of `added` may have the name of a function that stays. FL_ETOOBIG or FL_ENOMEM. */
FL_MUST_USE int fl__libraries_merge(const struct fl__libraries *present, const struct fl__libraries *added,
                                    struct fl__libraries **out);
/* Makes a set of all libraries of `present` but one. FL_ENOMEM. */
FL_MUST_USE int fl__libraries_remove(const struct fl__libraries *present, const struct fl__library *library,
                                     struct fl__libraries **out);
struct fl__libraries *fl__libraries_share(struct fl__libraries *libraries);
void fl__libraries_release(struct fl__libraries *libraries);

static inline uint32_t fl__libraries_count(const struct fl__libraries *libraries)
{
    return libraries != NULL ? libraries->count : 0;
}

static inline uint32_t fl__libraries_function_count(const struct fl__libraries *libraries)
{
    return libraries != NULL ? libraries->function_count : 0;
}

static inline size_t fl__libraries_size(const struct fl__libraries *libraries)
{
    return libraries != NULL ? libraries->size : 0;
}

/* The pieces of a set's section: number 0 is its head, and the numbers up to `count` are its records. */
struct fl__bytes fl__libraries_piece(const struct fl__libraries *libraries, uint32_t number);
uint64_t fl__libraries_memory(const struct fl__libraries *libraries);
uint64_t fl__libraries_hash(const struct fl__libraries *libraries, uint64_t seed); /* If empty: the seed. */

/* NULL: there is none of that name. */
const struct fl__library *fl__libraries_find(const struct fl__libraries *libraries, struct fl__bytes name);
const struct fl__function *fl__libraries_find_function(const struct fl__libraries *libraries,
                                                       struct fl__bytes name);

/* Whether a library or a function may have this name: letters, digits and underscores, at least one. */
bool fl__library_name_is_valid(struct fl__bytes name);
void fl__library_digest(struct fl__bytes code, uint8_t out[FL__SHA1_SIZE]);
/* Appends the record of a library, from its name, code, table and digest. */
void fl__library_write(const struct fl__library *library, struct fl__reply *out);
/* Writes the beginning of a function's row. Its name and its description must follow. */
void fl__function_write_head(const struct fl__function *function, char out[FL__FUNCTION_HEAD_SIZE]);
/* Takes a row from the front of a table, and sets name, description and flags. False: there is no valid
 * one. */
FL_MUST_USE bool fl__function_take(struct fl__bytes *table, struct fl__function *out);

#endif
