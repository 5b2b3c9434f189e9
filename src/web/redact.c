/* redact.c - removes commands and values from a member's view, for a node that cannot confirm its users.
 *
 * Such a node admits visitors by its own log, and may have missed the entry that revoked their login. It may
 * still reach the Redis ports of the others, whose views have the writes from after that entry. Roles, terms
 * and indexes stay: /status.json shows them without a login, and the page needs them during an election. */
#include "base/json.h"
#include "web.h"

char *fl__redact_view(const char *text, const char *name, fl_index shown_max)
{
    cJSON *view = fl__validate_view(text, name), *entry;
    if (view == NULL)
        return NULL;
    fl_index index = fl__json_integer(view, "first");
    bool has_later_entries = fl__json_integer(view, "last") > shown_max;
    cJSON_ArrayForEach(entry, cJSON_GetObjectItemCaseSensitive(view, "log"))
    {
        if (index++ <= shown_max)
            continue;
        cJSON_GetArrayItem(entry, 2)->valuestring[0] = '\0';
        has_later_entries = true;
    }
    /* A member reads its keys after its indexes, so a key may be newer than `last`. */
    cJSON_ArrayForEach(entry, cJSON_GetObjectItemCaseSensitive(view, "keys"))
    {
        has_later_entries |= fl__json_integer(entry, "index") > shown_max;
    }
    if (has_later_entries)
        cJSON_DeleteItemFromObjectCaseSensitive(view, "keys");
    char *redacted = cJSON_PrintUnformatted(view);
    cJSON_Delete(view);
    return redacted;
}
