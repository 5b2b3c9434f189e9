/* cluster_id.h - the text form of a cluster id: 32 hexadecimal digits in lower case. */
#ifndef FL_BASE_CLUSTER_ID_H
#define FL_BASE_CLUSTER_ID_H

#include <stddef.h>
#include <stdint.h>

/* Returns `out`. */
static inline char *fl__cluster_id_text(const uint8_t id[16], char out[33])
{
    for (size_t k = 0; k < 16; k++) {
        out[2 * k] = "0123456789abcdef"[id[k] >> 4];
        out[2 * k + 1] = "0123456789abcdef"[id[k] & 15];
    }
    out[32] = '\0';
    return out;
}

/* The text lasts until the end of the enclosing block. */
#define FL__ID_TEXT(id) fl__cluster_id_text(id, (char[33]){0})

#endif
