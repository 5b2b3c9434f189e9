/* library_header.h - the first line of a library's code: "#!lua name=NAME". */
#ifndef FL_KEYSPACE_LIBRARY_LIBRARY_HEADER_H
#define FL_KEYSPACE_LIBRARY_LIBRARY_HEADER_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__reply;

/* Redis uses this text for the names of functions too. */
#define FL__ERROR_LIBRARY_NAME                                                                               \
    "Library names can only contain letters, numbers, or underscores(_) and must be at least one character " \
    "long"

/* Finds the library's name. False: the line is not valid, and `error`, which may be NULL, has a reply. */
FL_MUST_USE bool fl__library_read_header(struct fl__bytes code, struct fl__bytes *name,
                                         struct fl__reply *error);
/* The Lua text of code that has a valid first line. It begins with that line's end, so line numbers stay. */
struct fl__bytes fl__library_body(struct fl__bytes code);

#define FL__LIBRARY_SHOWN_MAX 128

/* The precision with which an error shows a name or an argument. */
static inline int fl__library_shown_size(struct fl__bytes text)
{
    return text.size < FL__LIBRARY_SHOWN_MAX ? (int)text.size : FL__LIBRARY_SHOWN_MAX;
}

#endif
