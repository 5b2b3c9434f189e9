
/* lua_alike.h - makes Lua compute as Debian 12's build for x86-64 does, with any compiler and processor.
 *
 * Stored logs depend on that build's results, also where C leaves them open. tools/lua.cmake appends this
 * file to luaconf.h, so it replaces the definitions there. */
#ifndef FL_TOOLS_LUA_ALIKE_H
#define FL_TOOLS_LUA_ALIKE_H

#include <stdint.h>

/* A number that does not fit, or NaN, becomes the lowest integer. */
static inline int32_t fl__alike_int32(double x)
{
    return x >= -0x1p31 && x < 0x1p31 ? (int32_t)x : INT32_MIN;
}

static inline int64_t fl__alike_int64(double x)
{
    return x >= -0x1p63 && x < 0x1p63 ? (int64_t)x : INT64_MIN;
}

/* gcc converts the upper half of the range as a signed number, and then flips the highest bit. */
static inline uint64_t fl__alike_uint64(double x)
{
    return x >= 0x1p63 ? (uint64_t)fl__alike_int64(x - 0x1p63) ^ UINT64_C(1) << 63
                       : (uint64_t)fl__alike_int64(x);
}

/* An operation on a and b passes on the first of them that is NaN. A new NaN is negative. */
static inline double fl__alike_result(double result, double a, double b)
{
    if (__builtin_expect(result == result, 1))
        return result;
    union {
        double number;
        uint64_t bits;
    } nan = {a != a ? a : b != b ? b : -__builtin_inf()};
    nan.bits |= UINT64_C(1) << 51; /* The bit of a quiet NaN. */
    return nan.number;
}

#undef lua_number2int
#undef lua_number2integer
#define lua_number2int(out, x) ((out) = fl__alike_int32(x))
#define lua_number2integer(out, x) ((out) = fl__alike_int64(x))

#undef luai_numadd
#undef luai_numsub
#undef luai_nummul
#undef luai_numdiv
#undef luai_nummod
#define luai_numadd(a, b) fl__alike_result((a) + (b), a, b)
#define luai_numsub(a, b) fl__alike_result((a) - (b), a, b)
#define luai_nummul(a, b) fl__alike_result((a) * (b), a, b)
#define luai_numdiv(a, b) fl__alike_result((a) / (b), a, b)
#define luai_nummod(a, b) fl__alike_result((a) - (b)*__builtin_floor((a) / (b)), a, b)

/* This is glibc's BUFSIZ. It decides when a buffer allocates, and so the addresses and the counts. */
#undef LUAL_BUFFERSIZE
#define LUAL_BUFFERSIZE 8192

#endif
