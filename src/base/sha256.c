/* sha256.c - SHA-256, as FIPS 180-4 describes it: passwords are kept as this hash, and compared by it. */
#include "base/sha256.h"

#include "base/sha_blocks.h"

#include <string.h>

#define ROUNDS 64

/* The first 32 bits of what is behind the point: of the square roots of the first 8 primes, and of the cube
 * roots of the first 64. */
static const uint32_t first_state[8] = {
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
};
static const uint32_t constants[ROUNDS] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

static uint32_t turn(uint32_t word, int bits)
{
    return word >> bits | word << (32 - bits);
}

static void expand(const uint8_t *block, uint32_t words[ROUNDS])
{
    for (int k = 0; k < 16; k++, block += 4)
        words[k] = (uint32_t)block[0] << 24 | (uint32_t)block[1] << 16 | (uint32_t)block[2] << 8 | block[3];
    for (int k = 16; k < ROUNDS; k++) {
        uint32_t early = words[k - 15], late = words[k - 2];
        words[k] = words[k - 16] + words[k - 7] + (turn(early, 7) ^ turn(early, 18) ^ early >> 3) +
                   (turn(late, 17) ^ turn(late, 19) ^ late >> 10);
    }
}

static void add_block(uint32_t *state, const uint8_t *block)
{
    uint32_t words[ROUNDS], s[8];
    expand(block, words);
    memcpy(s, state, sizeof s);
    for (int k = 0; k < ROUNDS; k++) {
        uint32_t choice = (s[4] & s[5]) ^ (~s[4] & s[6]);
        uint32_t majority = (s[0] & s[1]) ^ (s[0] & s[2]) ^ (s[1] & s[2]);
        uint32_t one =
            s[7] + (turn(s[4], 6) ^ turn(s[4], 11) ^ turn(s[4], 25)) + choice + constants[k] + words[k];
        uint32_t two = (turn(s[0], 2) ^ turn(s[0], 13) ^ turn(s[0], 22)) + majority;
        memmove(s + 1, s, 7 * sizeof *s);
        s[4] += one;
        s[0] = one + two;
    }
    for (int k = 0; k < 8; k++)
        state[k] += s[k];
}

static void digest(struct fl__bytes data, uint8_t out[FL__SHA256_SIZE])
{
    uint32_t state[8];
    memcpy(state, first_state, sizeof state);
    fl__sha_digest(data, state, add_block, out, FL__SHA256_SIZE);
}

void fl__sha256_text(struct fl__bytes data, char out[FL__SHA256_TEXT_SIZE])
{
    uint8_t hash[FL__SHA256_SIZE];
    digest(data, hash);
    fl__sha_print(hash, FL__SHA256_SIZE, out);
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
