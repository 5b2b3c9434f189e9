/* describe.h - describes bytes of an unknown format, such as an application's command, in one line. */
#ifndef FL_BASE_DESCRIBE_H
#define FL_BASE_DESCRIBE_H

#include <stddef.h>

/* Writes the size and at most the first 64 bytes, as in `70 bytes: "set a\x00..."`. The text is printable
 * ASCII, and is terminated unless out_size is 0. A small buffer gets fewer bytes, and no partial escape.
 * An entry of a replica (pack_format.h) is described by its number of commands, and by the first one. */
void fl__bytes_describe(const void *data, size_t size, char *out, size_t out_size);

#endif
