/* sha1.c - SHA-1 by libmd: see sha1.h. Unlike OpenSSL, libmd allocates nothing, so it cannot fail while an
 * entry is applied. */
#include "base/sha1.h"

#include "base/hex.h"

#include <sha1.h>
#include <string.h>

void fl__sha1(struct fl__bytes data, uint8_t out[FL__SHA1_SIZE])
{
    SHA1_CTX context;
    SHA1Init(&context);
    if (data.size > 0) /* Empty data may be NULL. */
        SHA1Update(&context, (const uint8_t *)data.data, data.size);
    SHA1Final(out, &context);
}

void fl__sha1_print(const uint8_t hash[FL__SHA1_SIZE], char out[FL__SHA1_TEXT_SIZE])
{
    fl__hex_write(hash, FL__SHA1_SIZE, out);
}

bool fl__sha1_parse(struct fl__bytes text, uint8_t out[FL__SHA1_SIZE])
{
    if (text.size != FL__SHA1_TEXT_SIZE)
        return false;
    memset(out, 0, FL__SHA1_SIZE);
    for (size_t k = 0; k < text.size; k++) {
        char c = fl__small_letter(text.data[k]);
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f')))
            return false;
        out[k / 2] = (uint8_t)(out[k / 2] << 4 | (c <= '9' ? c - '0' : c - 'a' + 10));
    }
    return true;
}
