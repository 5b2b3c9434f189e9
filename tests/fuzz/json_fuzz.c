/* json_fuzz.c - base/json.c accepts what cJSON accepts, and gives each number its own characters.
 * tests/unit/base/json_test.c runs the same with seeded inputs. */
#include "base/json.h"

#include <stdlib.h>
#include <string.h>

static uint64_t number_count;

static void check_numbers(const cJSON *item)
{
    for (; item != NULL; item = item->next) {
        if (cJSON_IsNumber(item))
            abort();
        if (fl__json_is_number(item)) {
            char *end;
            if (strtod(item->valuestring, &end) != item->valuedouble || end == item->valuestring)
                abort();
            number_count++;
        }
        check_numbers(item->child);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cJSON *plain = cJSON_ParseWithLength((const char *)data, size);
    cJSON *exact = fl__json_parse_bytes((const char *)data, size);
    if ((plain == NULL) != (exact == NULL))
        abort();
    check_numbers(exact);
    cJSON_Delete(plain);
    cJSON_Delete(exact);
    return 0;
}
