/* dump.h - what the files of DUMP and RESTORE share.
 *
 * A payload is one value in Redis's RDB format: a *body*, and a footer with version and checksum. dump.c
 * describes that format, and has the commands and the strings. dump_collections.c, restore_collections.c and
 * restore_stream.c have the other types. A payload comes from a client, so it is checked to its last byte
 * before anything changes. */
#ifndef FL_KEYSPACE_DUMP_DUMP_H
#define FL_KEYSPACE_DUMP_DUMP_H

#include <fairlead/raft.h>

#include "base/crc64.h"
#include "base/number.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/deadline.h"

struct fl__call;
struct fl__rdb_value;
struct fl__store;

#define FL__COST_CHECKSUM 1      /* Units of work.h for a byte. */
#define FL__COST_DUMP_ELEMENT 50 /* For writing or reading an element, without its bytes. */
#define FL__COST_UNPACK 3        /* For a byte that is decompressed, or of compressed data that is checked. */

/* A serialized string whose form has been checked. */
enum fl__dump_form { FL__DUMP_PLAIN, FL__DUMP_NUMBER, FL__DUMP_COMPRESSED };
struct fl__dump {
    enum fl__dump_form form;
    struct fl__bytes bytes; /* PLAIN: the value. COMPRESSED: what it is made of. */
    int64_t number;         /* NUMBER. */
    uint64_t size;          /* Of the value. */
};

/* Reads a string by the rules of the newest level. NULL, or the error message. With NULL, fl__dump_unpack()
 * writes exactly dump->size bytes. */
FL_MUST_USE const char *fl__dump_read(struct fl__bytes serialized, struct fl__dump *dump);
/* Takes bytes from the front of others. False: there are not so many. */
FL_MUST_USE static inline bool fl__dump_take(struct fl__bytes *from, uint64_t size, struct fl__bytes *taken)
{
    if (from->size < size)
        return false;
    *taken = (struct fl__bytes){from->data, (size_t)size};
    from->data += size;
    from->size -= (size_t)size;
    return true;
}

/* Take a length, and a string, from the front of a body. False: there is none. */
FL_MUST_USE bool fl__dump_take_length(struct fl__bytes *from, uint64_t *length);
FL_MUST_USE bool fl__dump_take_string(struct fl__bytes *from, struct fl__dump *dump);
/* Writes the dump->size bytes of a string. */
void fl__dump_unpack(const struct fl__dump *dump, char *out);

/* A string as bytes. It begins as zeros, and can be set again and again. */
struct fl__dump_text {
    struct fl__bytes bytes;
    char *room; /* For a string that does not stand in the body as it is. */
};

FL_MUST_USE bool fl__dump_text_set(struct fl__dump_text *text,
                                   const struct fl__dump *string); /* False: no memory. */
void fl__dump_text_release(struct fl__dump_text *text);

/* DUMP of a value that has elements. */
void fl__dump_elements(struct fl__call *call, const struct fl__item *item);
/* RESTORE of a value that has elements, with the reply. A type that its version or the entry's level lacks is
 * refused at the same cost as any unknown type. */
void fl__restore_elements(struct fl__call *call, const struct fl__rdb_value *value, bool replace,
                          struct fl__deadline deadline);
void fl__restore_stream(struct fl__call *call, const struct fl__rdb_value *value, bool replace,
                        struct fl__deadline deadline);
/* Deletes the old value if `replace` says so. True: the deadline is past, so the new value is not stored. */
bool fl__restore_is_over(struct fl__call *call, bool replace, struct fl__deadline deadline);
#define FL__ERROR_FORMAT "ERR Bad data format"

/* Writes a length in the RDB format, and returns the number of bytes. */
#define FL__DUMP_LENGTH_SIZE_MAX 9
size_t fl__dump_write_length(char *out, uint64_t length);
#define FL__DUMP_FOOTER_SIZE 10
/* The version, and the checksum of the pieces before it. Progress is reported to the store. */
void fl__dump_write_footer(struct fl__store *store, uint32_t version, char out[FL__DUMP_FOOTER_SIZE],
                           const struct fl__bytes *pieces, uint32_t count);

#endif
