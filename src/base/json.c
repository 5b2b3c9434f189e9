/* json.c - reads and writes JSON, and keeps integers exact: see json.h. */
#include "base/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define NUMBER_SIZE 24

/* ------------------------------------------------------------------------------------------------ writing */

void fl__json_add_integer(cJSON *object, const char *key, uint64_t value)
{
    char text[NUMBER_SIZE];
    snprintf(text, sizeof text, "%" PRIu64, value);
    cJSON_AddRawToObject(object, key, text);
}

void fl__json_add_signed(cJSON *object, const char *key, int64_t value)
{
    char text[NUMBER_SIZE];
    snprintf(text, sizeof text, "%" PRId64, value);
    cJSON_AddRawToObject(object, key, text);
}

void fl__json_add_thousandths(cJSON *object, const char *key, uint64_t value)
{
    char text[NUMBER_SIZE];
    int size = snprintf(text, sizeof text, "%" PRIu64 ".%03" PRIu64, value / 1000, value % 1000);
    while (text[size - 1] == '0')
        size--;
    text[text[size - 1] == '.' ? size - 1 : size] = '\0';
    cJSON_AddRawToObject(object, key, text);
}

/* ------------------------------------------------------------------------------------------------ parsing */

/* The part of a valid JSON text that has not been searched for numbers yet. */
struct cursor {
    const char *text;
    size_t at, size;
};

static bool is_at(const struct cursor *cursor, const char *characters)
{
    return cursor->at < cursor->size && cursor->text[cursor->at] != '\0' &&
           strchr(characters, cursor->text[cursor->at]) != NULL;
}

static void skip_to_number(struct cursor *cursor)
{
    bool is_in_string = false;
    for (; cursor->at < cursor->size && (is_in_string || !is_at(cursor, "-" DIGITS)); cursor->at++) {
        if (cursor->text[cursor->at] == '"')
            is_in_string = !is_in_string;
        else if (cursor->text[cursor->at] == '\\' && cursor->at + 1 < cursor->size)
            cursor->at++;
    }
}

/* Gives the item the characters of the next number in the text. Returns false if memory is short. */
static bool keep_digits(cJSON *item, struct cursor *cursor)
{
    skip_to_number(cursor);
    const size_t start = cursor->at;
    while (is_at(cursor, "+-.eE" DIGITS))
        cursor->at++;
    const size_t size = cursor->at - start;
    item->valuestring = cJSON_malloc(size + 1);
    if (item->valuestring == NULL)
        return false;
    memcpy(item->valuestring, cursor->text + start, size);
    item->valuestring[size] = '\0';
    item->type = cJSON_Raw;
    return true;
}

/* Visits the items in the order of the text. cJSON has refused deeper nesting than its limit. */
static bool keep_all_digits(cJSON *root, struct cursor *cursor)
{
    cJSON *parents[CJSON_NESTING_LIMIT];
    size_t depth = 0;
    for (cJSON *item = root; item != NULL;) {
        if (cJSON_IsNumber(item) && !keep_digits(item, cursor))
            return false;
        if (item->child != NULL) {
            if (depth == CJSON_NESTING_LIMIT)
                return false;
            parents[depth++] = item;
            item = item->child;
            continue;
        }
        while (item->next == NULL && depth > 0)
            item = parents[--depth];
        item = item->next;
    }
    return true;
}

static cJSON *parse(const char *text, size_t size, bool is_terminated)
{
    struct cursor cursor = {.text = text, .size = size};
    cJSON *json = text != NULL ? cJSON_ParseWithLengthOpts(text, size, NULL, is_terminated) : NULL;
    if (json == NULL || keep_all_digits(json, &cursor))
        return json;
    cJSON_Delete(json);
    return NULL;
}

cJSON *fl__json_parse_bytes(const char *text, size_t size)
{
    return parse(text, size, false);
}

cJSON *fl__json_parse(const char *text)
{
    return text != NULL ? parse(text, strlen(text) + 1, true) : NULL;
}

/* ------------------------------------------------------------------------------------------------ reading */

cJSON *fl__json_item(const cJSON *object, const char *key)
{
    return cJSON_GetObjectItemCaseSensitive(object, key);
}

bool fl__json_is_number(const cJSON *item)
{
    return cJSON_IsRaw(item);
}

bool fl__json_has_number(const cJSON *object, const char *key)
{
    return fl__json_is_number(fl__json_item(object, key));
}

bool fl__json_flag(const cJSON *object, const char *key)
{
    return cJSON_IsTrue(fl__json_item(object, key));
}

uint64_t fl__json_integer(const cJSON *object, const char *key)
{
    const cJSON *item = fl__json_item(object, key);
    if (item == NULL || !cJSON_IsRaw(item) || item->valuestring[strspn(item->valuestring, DIGITS)] != '\0')
        return 0;
    return strtoull(item->valuestring, NULL, 10);
}

const char *fl__json_string(const cJSON *object, const char *key)
{
    const char *text = cJSON_GetStringValue(fl__json_item(object, key));
    return text != NULL ? text : "";
}

void fl__json_copy_string(const cJSON *object, const char *key, char *out, size_t size)
{
    snprintf(out, size, "%s", fl__json_string(object, key));
}

void fl__json_decode_in_place(char *text)
{
    cJSON *whole = cJSON_ParseWithOpts(text, NULL, true);
    char *to = text;
    if (whole == NULL)
        return;
    cJSON_Delete(whole);
    for (const char *at = text, *end; *at != '\0'; at = end) {
        cJSON *value = strchr("\"-0123456789", *at) != NULL ? cJSON_ParseWithOpts(at, &end, false) : NULL;
        char *plain = value != NULL ? cJSON_PrintUnformatted(value) : NULL;
        end = value != NULL ? end : at + 1;
        const bool is_shorter =
            plain != NULL && strlen(plain) < (size_t)(end - at) && strcmp(plain, "null") != 0;
        const size_t size = is_shorter ? strlen(plain) : (size_t)(end - at);
        memmove(to, is_shorter ? plain : at, size);
        to += size;
        cJSON_free(plain);
        cJSON_Delete(value);
    }
    *to = '\0';
}
