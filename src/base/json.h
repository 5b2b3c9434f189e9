/* json.h - reads and writes JSON with cJSON, and keeps integers exact.
 *
 * cJSON holds a number as a double, and prints 1798357117761350 as 1.79835711776135e+15. So these functions
 * make each number a "raw" item, which holds its digits and is printed as it is. tools/check/banned forbids
 * cJSON's own functions for numbers. */
#ifndef FL_BASE_JSON_H
#define FL_BASE_JSON_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FL__JSON_NUMBER cJSON_Raw /* The type of a number's item. */

void fl__json_add_integer(cJSON *object, const char *key, uint64_t value);
void fl__json_add_signed(cJSON *object, const char *key, int64_t value);
/* Adds value / 1000, with up to three decimals. */
void fl__json_add_thousandths(cJSON *object, const char *key, uint64_t value);

/* Parses a string that holds one value, or the first value in `size` bytes. The caller calls cJSON_Delete().
 * Returns NULL if `text` is NULL or not JSON, or if memory is short. */
cJSON *fl__json_parse(const char *text);
cJSON *fl__json_parse_bytes(const char *text, size_t size);
bool fl__json_is_number(const cJSON *item);
/* If the text is JSON, writes each string and number without needless escapes or digits, as JavaScript's
 * JSON.stringify() would. The layout stays. Unlike the functions above, this reads numbers as doubles. */
void fl__json_decode_in_place(char *text);

/* These read a member of a parsed object. The object may be NULL. A member that is absent or has another type
 * reads as NULL, false, 0 or "". */
cJSON *fl__json_item(const cJSON *object, const char *key);
bool fl__json_has_number(const cJSON *object, const char *key);
bool fl__json_flag(const cJSON *object, const char *key);
/* A number with a sign, a fraction or an exponent reads as 0, and one that is too large as UINT64_MAX. */
uint64_t fl__json_integer(const cJSON *object, const char *key);
const char *fl__json_string(const cJSON *object, const char *key); /* The object owns the text. */
/* Copies the text, and truncates it if it is too long. */
void fl__json_copy_string(const cJSON *object, const char *key, char *out, size_t size);

#endif
