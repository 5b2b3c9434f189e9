/* json.c - prints the answers of commands for programs. */
#include "cli/common/json.h"

#include "cli/common/cli.h"
#include "cli/common/settings.h"

#include <stdlib.h>
#include <string.h>

bool fl__json_is_wanted(const struct fl__settings *settings)
{
    return strcmp(fl__settings_text(settings, "output"), "json") == 0;
}

void fl__json_add_text(cJSON *object, const char *key, const char *text)
{
    if (text[0] == '\0')
        cJSON_AddNullToObject(object, key);
    else
        cJSON_AddStringToObject(object, key, text);
}

void fl__json_add_number(cJSON *object, const char *key, bool is_known, uint64_t number)
{
    if (is_known)
        fl__json_add_integer(object, key, number);
    else
        cJSON_AddNullToObject(object, key);
}

cJSON *fl__json_add_element(cJSON *array)
{
    cJSON *object = array != NULL ? cJSON_CreateObject() : NULL;
    cJSON_AddItemToArray(array, object);
    return object;
}

int fl__json_print(cJSON *json, int code)
{
    char *text = cJSON_Print(json);
    cJSON_Delete(json);
    if (text == NULL)
        return FL__EXIT_REFUSED;
    printf("%s\n", text);
    free(text);
    return code;
}
