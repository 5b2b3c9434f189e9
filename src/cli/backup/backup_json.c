/* backup_json.c - see backup_json.h. */
#include "cli/backup/backup_json.h"

#include "base/json.h"
#include "cli/backup/input.h"
#include "cli/common/json.h"
#include "cli/common/value.h"

#include <stdio.h>

cJSON *fl__backup_json(const char *file, const struct fl__backup_facts *facts)
{
    char number[24];
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "file", file);
    if (facts == NULL)
        return json;
    const struct fl_backup *backup = &facts->head;
    const struct fl_server_contents *contents = &facts->contents;
    cJSON_AddStringToObject(json, "cluster_id", FL__ID_TEXT(backup->cluster_id));
    fl__json_add_integer(json, "index", backup->index);
    fl__json_add_integer(json, "term", backup->term);
    fl__json_add_integer(json, "wall_us", backup->wall_us);
    fl__json_add_integer(json, "level", backup->level);
    fl__json_add_integer(json, "size", facts->stored_size);
    if (facts->is_compressed)
        fl__json_add_integer(json, "unpacked_size", backup->file_size);
    fl__json_add_text(json, "application", backup->application);
    cJSON_AddBoolToObject(json, "embedded", facts->is_embedded);
    fl__json_add_integer(json, "state_size", backup->size);
    fl__json_add_number(json, "keys", !facts->is_embedded, contents->keys);
    cJSON *databases = cJSON_AddObjectToObject(json, "databases");
    for (unsigned k = 0; k < sizeof contents->in_databases / sizeof contents->in_databases[0]; k++) {
        snprintf(number, sizeof number, "%u", k);
        if (contents->in_databases[k] > 0)
            fl__json_add_integer(databases, number, contents->in_databases[k]);
    }
    if (contents->policy[0] != '\0') {
        cJSON_AddStringToObject(json, "maxmemory_policy", contents->policy);
        cJSON_AddStringToObject(json, "maxmemory_databases", contents->evicted_databases);
    }
    cJSON *members = cJSON_AddArrayToObject(json, "members");
    for (uint32_t k = 0; members != NULL && k < backup->member_count; k++) {
        cJSON *member = fl__json_add_element(members);
        cJSON_AddStringToObject(member, "name", backup->members[k].name);
        cJSON_AddStringToObject(member, "address", backup->members[k].address);
    }
    return json;
}

void fl__backup_json_print(cJSON *json)
{
    char *text = json != NULL ? cJSON_PrintUnformatted(json) : NULL;
    if (text != NULL)
        puts(text);
    cJSON_free(text);
    cJSON_Delete(json);
}
