/* lua_count_numbers.c - hooks (lua_hooks.h) that convert numbers to text and back, compute mathematical
 * functions (portable_math.h), and count that work.
 *
 * The C library converts floating-point numbers exactly, with integers of many words. That takes longer the
 * larger the exponent is, and the more digits there are. */
#include "base/number.h"
#include "keyspace/script/lua_hooks.h"
#include "keyspace/script/lua_internals.h"
#include "keyspace/script/portable_math.h"
#include "keyspace/script/sandbox.h"

#include <limits.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INTEGER_UNITS 20
#define FORMAT_UNITS 90
#define FLOAT_UNITS 200
#define PARSE_UNITS 50
#define DIGIT_UNITS 8
#define PARSED_DIGIT_UNITS 3
#define PARSED_DIGITS_MAX 800 /* Further digits cannot change a double. */
#define ATAN2_UNITS 1400
#define POWER_UNITS 2000
#define ITEM_SIZE 512 /* string.format() prints each item into so many bytes. */

#define LEGACY_CONVERTED_SIZE 4 /* Characters that are parsed in a step. */

/* The magnitude of the binary exponent, from 0 to 1024. */
static uint64_t exponent_of(double number)
{
    uint64_t bits;
    memcpy(&bits, &number, sizeof bits);
    const int exponent = (int)(bits >> 52 & 0x7ff) - 1023;
    return number == 0 ? 0 : (uint64_t)abs(exponent);
}

/* ----------------------------------------------------------------------------------------------- printing */

static void charge_digits(struct fl__block *block, double number, uint64_t digit_count)
{
    const uint64_t exponent = exponent_of(number);
    fl__sandbox_charge(block, FLOAT_UNITS + exponent / 2 + digit_count * (DIGIT_UNITS + exponent / 64));
}

int fl__sandbox_print_number(struct fl__block *block, char *out, double number, int precision)
{
    if (precision >= 14 && fabs(number) < 1e14 && number == (double)(int64_t)number &&
        (number != 0 || !signbit(number))) {
        const size_t size = fl__number_print((int64_t)number, out);
        out[size] = '\0';
        fl__sandbox_charge(block, INTEGER_UNITS + size);
        return (int)size;
    }
    charge_digits(block, number, (uint64_t)precision);
    return snprintf(out, FL__SANDBOX_NUMBER_SIZE, "%.*g", precision, number);
}

/* Writes the fewest of 15 to 17 digits that give the number back, without zeros at their end. Returns their
 * count. *exponent is that of the first digit. */
static int find_digits(struct fl__block *block, double number, char digits[FL__SANDBOX_NUMBER_SIZE],
                       int *exponent)
{
    int count = 14;
    do {
        charge_digits(block, number, 2 * (uint64_t)++count);
        snprintf(digits, FL__SANDBOX_NUMBER_SIZE, "%.*e", count - 1, number);
    } while (count < 17 && strtod(digits, NULL) != number);
    *exponent = (int)strtol(digits + count + 2, NULL, 10);
    memmove(digits + 1, digits + 2, (size_t)count - 1); /* The point. */
    while (digits[count - 1] == '0')
        count--;
    digits[count] = '\0';
    return count;
}

int fl__sandbox_print_argument(struct fl__block *block, char *out, double number)
{
    static const char zeros[] = "000000000";
    char digits[FL__SANDBOX_NUMBER_SIZE];
    int exponent;
    if (!block->is_newer || isinf(number))
        return fl__sandbox_print_number(block, out, number, 17);
    if (fabs(number) <= 0x1p62 && number == (double)(int64_t)number) {
        const size_t size = fl__number_print((int64_t)number, out);
        fl__sandbox_charge(block, INTEGER_UNITS + size);
        return (int)size;
    }
    const char *sign = number < 0 ? "-" : "";
    const int count = find_digits(block, fabs(number), digits, &exponent), decimals = count - 1 - exponent;
    if (decimals <= 0 && decimals > -8)
        return snprintf(out, FL__SANDBOX_NUMBER_SIZE, "%s%.17s%.*s", sign, digits, -decimals, zeros);
    if (decimals <= 0 || (decimals >= 7 && abs(exponent) >= 4))
        return snprintf(out, FL__SANDBOX_NUMBER_SIZE, "%s%c%s%.16se%+hd", sign, digits[0],
                        count > 1 ? "." : "", digits + 1, (short)exponent);
    if (exponent < 0)
        return snprintf(out, FL__SANDBOX_NUMBER_SIZE, "%s0.%.*s%.17s", sign, -exponent - 1, zeros, digits);
    digits[count + 1] = '\0';
    memmove(digits + exponent + 2, digits + exponent + 1, (size_t)decimals);
    digits[exponent + 1] = '.';
    return snprintf(out, FL__SANDBOX_NUMBER_SIZE, "%s%.18s", sign, digits);
}

int fl__sandbox_json_print(char *out, double number, int precision)
{
    struct fl__block *block = fl__sandbox_current();
    if (precision >= 14 && fabs(number) < 1e14 && number == floor(number))
        return fl__sandbox_print_number(block, out, number, precision);
    charge_digits(block, number, (uint64_t)precision);
    return fpconv_g_fmt(out, number, precision);
}

/* Lua's formats have one conversion, at their end, with a width and a precision of two digits at most. */
__attribute__((format(printf, 2, 0))) static int print_item(char *out, const char *format, va_list list)
{
    struct fl__block *block = fl__sandbox_current();
    if (strcmp(format, LUA_NUMBER_FMT) == 0)
        return fl__sandbox_print_number(block, out, va_arg(list, double), 14);
    const char conversion = format[strlen(format) - 1], *dot = strchr(format, '.');
    if (strchr("eEfgG", conversion) != NULL) {
        va_list copy;
        va_copy(copy, list);
        const double number = va_arg(copy, double);
        va_end(copy);
        const uint64_t whole_digits = conversion == 'f' ? exponent_of(number) / 3 : 0;
        charge_digits(block, number, whole_digits + (dot != NULL ? (uint64_t)strtol(dot + 1, NULL, 10) : 6));
    }
    fl__sandbox_charge(block, FORMAT_UNITS);
    if (conversion == 'p') { /* As glibc prints a pointer. Other C libraries have no "(nil)". */
        const unsigned long address = (uintptr_t)va_arg(list, void *);
        return address != 0 ? snprintf(out, ITEM_SIZE, "0x%lx", address) : snprintf(out, ITEM_SIZE, "(nil)");
    }
    return vsnprintf(out, ITEM_SIZE, format, list);
}

__attribute__((format(printf, 2, 3))) int fl__sandbox_print(char *out, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    const int size = print_item(out, format, list);
    va_end(list);
    return size;
}

/* For a Lua that was compiled with _FORTIFY_SOURCE. */
__attribute__((format(printf, 4, 5))) int fl__sandbox_print_checked(char *out, int flag, size_t size,
                                                                    const char *format, ...)
{
    va_list list;
    va_start(list, format);
    const int printed = print_item(out, format, list);
    va_end(list);
    (void)flag;
    fl_assert(printed >= 0 && (size_t)printed < size);
    return printed;
}

/* ------------------------------------------------------------------------------------------------ parsing */

/* The exponent is known only afterwards. Its share is less than a microsecond. */
static double parse(struct fl__block *block, const char *text, char **end)
{
    const double value = strtod(text, end);
    const uint64_t size = (uint64_t)(*end - text),
                   exponent = value != 0 || size < 3 ? exponent_of(value) : 1024;
    fl__sandbox_spend(block, size / LEGACY_CONVERTED_SIZE);
    fl__sandbox_charge(block, PARSE_UNITS + exponent / 4 +
                                  (size < PARSED_DIGITS_MAX ? size : PARSED_DIGITS_MAX) * PARSED_DIGIT_UNITS);
    /* musl drops the sign of "-nan", and glibc keeps it. */
    return isnan(value) && !signbit(value) && memchr(text, '-', size) != NULL ? -value : value;
}

/* Lua goes through blanks before and behind the number as well. */
double fl__sandbox_strtod(const char *text, char **end)
{
    struct fl__block *block = fl__sandbox_current();
    fl__sandbox_charge(block, strlen(text));
    return parse(block, text, end);
}

/* The bytes of a JSON text are counted when decoding begins. */
double fl__sandbox_json_strtod(const char *text, char **end)
{
    return parse(fl__sandbox_current(), text, end);
}

static unsigned digit_of(char character)
{
    const unsigned decimal = (unsigned)(character - '0'), letter = (unsigned)((character | 0x20) - 'a');
    return decimal < 10 ? decimal : letter < 26 ? letter + 10 : UINT_MAX;
}

/* strtoul() of C11, for the bases 2 to 36. Newer C libraries also accept the prefix 0b. */
static unsigned long parse_integer(const char *text, size_t *size, unsigned base)
{
    const char *at = text + strspn(text, " \t\n\v\f\r");
    const bool is_negative = *at == '-';
    unsigned long value = 0;
    bool is_too_large = false;
    at += *at == '-' || *at == '+';
    if (base == 16 && at[0] == '0' && (at[1] | 0x20) == 'x' && digit_of(at[2]) < 16)
        at += 2;
    for (*size = 0; digit_of(*at) < base; *size = (size_t)(++at - text))
        is_too_large |= __builtin_mul_overflow(value, base, &value) ||
                        __builtin_add_overflow(value, digit_of(*at), &value);
    return is_too_large ? ULONG_MAX : is_negative ? 0 - value : value;
}

unsigned long fl__sandbox_strtoul(const char *text, char **end, int base)
{
    struct fl__block *block = fl__sandbox_current();
    fl__sandbox_charge(block, INTEGER_UNITS + 2 * strlen(text));
    size_t size;
    const unsigned long value = parse_integer(text, &size, (unsigned)base);
    *end = (char *)(uintptr_t)(text + size);
    fl__sandbox_spend(block, size / LEGACY_CONVERTED_SIZE);
    return value;
}

/* -------------------------------------------------------------------------------------------- mathematics */

#define COUNTED(name, units)                                                                                 \
    double fl__sandbox_##name(double x)                                                                      \
    {                                                                                                        \
        fl__sandbox_charge(fl__sandbox_current(), units);                                                    \
        return fl__portable_math_##name(x);                                                                  \
    }

COUNTED(acos, 1300)
COUNTED(asin, 1300)
COUNTED(atan, 1200)
COUNTED(cos, 1200)
COUNTED(cosh, 1000)
COUNTED(exp, 900)
COUNTED(log, 1200)
COUNTED(log10, 1200)
COUNTED(sin, 1200)
COUNTED(sinh, 1000)
COUNTED(tan, 2200)
COUNTED(tanh, 2000)

double fl__sandbox_atan2(double y, double x)
{
    fl__sandbox_charge(fl__sandbox_current(), ATAN2_UNITS);
    return fl__portable_math_atan2(y, x);
}

double fl__sandbox_pow(double x, double y)
{
    fl__sandbox_charge(fl__sandbox_current(), POWER_UNITS);
    return fl__portable_math_pow(x, y);
}

/* The C library subtracts once for each bit by which the exponents differ. */
static int math_fmod(lua_State *lua)
{
    const double y = luaL_checknumber(lua, 2); /* First, as in Debian's build: it decides the error. */
    const double x = luaL_checknumber(lua, 1);
    fl__sandbox_charge(fl__sandbox_current(), INTEGER_UNITS + 2 * (exponent_of(x) + exponent_of(y)));
#ifdef FL_TOOLS_LUA_ALIKE_H /* With a distribution's Lua, the sign of NaN stays the processor's. */
    lua_pushnumber(lua, fl__alike_result(fmod(x, y), x, y));
#else
    lua_pushnumber(lua, fmod(x, y));
#endif
    return 1;
}

/* gcc 14 inlines fmod() into Lua's math.fmod, which leaves no call to count. The function is replaced before
 * it is registered, because one more allocation would change the addresses that scripts see. */
void fl__sandbox_register_math(lua_State *lua, const char *name, const luaL_Reg *functions)
{
    luaL_Reg copy[32] = {{NULL, NULL}};
    for (size_t k = 0; functions[k].name != NULL; k++) {
        fl_assert(k + 1 < sizeof copy / sizeof *copy);
        copy[k] = functions[k];
        if (strcmp(copy[k].name, "fmod") == 0)
            copy[k].func = math_fmod;
    }
    luaL_register(lua, name, copy);
}
