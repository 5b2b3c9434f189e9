/* cluster_id.h - the text form of a cluster id: 32 hexadecimal digits in lower case. */
#ifndef FL_BASE_CLUSTER_ID_H
#define FL_BASE_CLUSTER_ID_H

#include "base/hex.h"

/* Returns `out`. */
static inline char *fl__cluster_id_text(const uint8_t id[16], char out[33])
{
    fl__hex_write(id, 16, out);
    out[32] = '\0';
    return out;
}

/* The text lasts until the end of the enclosing block. */
#define FL__ID_TEXT(id) fl__cluster_id_text(id, (char[33]){0})

#endif
