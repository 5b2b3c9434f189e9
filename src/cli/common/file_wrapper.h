/* file_wrapper.h - recognises a file that another program has compressed, archived, encrypted or encoded, so
 * that an error can name that program instead of calling the file damaged. */
#ifndef FL_CLI_COMMON_FILE_WRAPPER_H
#define FL_CLI_COMMON_FILE_WRAPPER_H

#include <stddef.h>

#define FL__WRAPPER_START_SIZE 262 /* The first bytes of a file that are enough to recognise all wrappers. */

struct fl__file_wrapper {
    const char *magic; /* A question mark stands for any byte. */
    size_t offset;
    const char *what;    /* Follows "it is". */
    const char *command; /* Unwraps the file. */
};

/* The wrapper of a file that begins with these bytes; NULL: none is known. */
const struct fl__file_wrapper *fl__file_wrapper_find(const char *start, size_t size);

#endif
