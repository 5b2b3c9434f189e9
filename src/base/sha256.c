/* sha256.c - SHA-256 by libmd: passwords are kept as this hash, and compared by it. */
#include "base/sha256.h"

#include "base/hex.h"

#include <sha2.h>

void fl__sha256(struct fl__bytes data, uint8_t out[FL__SHA256_SIZE])
{
    SHA2_CTX context;
    SHA256Init(&context);
    SHA256Update(&context, (const uint8_t *)data.data, data.size);
    SHA256Final(out, &context);
}

void fl__sha256_text(struct fl__bytes data, char out[FL__SHA256_TEXT_SIZE])
{
    uint8_t hash[FL__SHA256_SIZE];
    fl__sha256(data, hash);
    fl__hex_write(hash, sizeof hash, out);
}

bool fl__sha256_is_text(struct fl__bytes text)
{
    for (size_t k = 0; k < text.size; k++) {
        char c = text.data[k];
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f')))
            return false;
    }
    return text.size == FL__SHA256_TEXT_SIZE;
}

bool fl__sha256_text_equal(const char a[FL__SHA256_TEXT_SIZE], const char b[FL__SHA256_TEXT_SIZE])
{
    unsigned char difference = 0;
    for (size_t k = 0; k < FL__SHA256_TEXT_SIZE; k++)
        difference |= (unsigned char)(a[k] ^ b[k]);
    return difference == 0;
}
