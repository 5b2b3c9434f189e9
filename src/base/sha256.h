/* sha256.h - SHA-256, as FIPS 180-4 describes it: passwords are kept as this hash, and compared by it. */
#ifndef FL_BASE_SHA256_H
#define FL_BASE_SHA256_H

#include "base/number.h"

#define FL__SHA256_SIZE 32
#define FL__SHA256_TEXT_SIZE 64 /* In hexadecimal digits. */
void fl__sha256(struct fl__bytes data, uint8_t out[FL__SHA256_SIZE]);
void fl__sha256_text(struct fl__bytes data, char out[FL__SHA256_TEXT_SIZE]); /* Not terminated. */
bool fl__sha256_is_text(struct fl__bytes text); /* 64 hexadecimal digits, in lower case. */
/* Compares two hashes in a time that tells nothing about them. */
bool fl__sha256_text_equal(const char a[FL__SHA256_TEXT_SIZE], const char b[FL__SHA256_TEXT_SIZE]);

#endif
