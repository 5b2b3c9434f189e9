/* json.h - builds and prints the output of verbs with `-o json`. A value that is not known is null. */
#ifndef FL_CLI_COMMON_JSON_H
#define FL_CLI_COMMON_JSON_H

#include "base/json.h"

struct fl__settings;

bool fl__json_is_wanted(const struct fl__settings *settings);
void fl__json_add_text(cJSON *object, const char *key, const char *text); /* An empty text is null. */
void fl__json_add_number(cJSON *object, const char *key, bool is_known, uint64_t number);
cJSON *fl__json_add_element(cJSON *array); /* A new object at its end; NULL without memory. */
/* Prints the object to stdout and deletes it. Returns `code`, or FL__EXIT_REFUSED without memory. */
int fl__json_print(cJSON *json, int code);

#endif
