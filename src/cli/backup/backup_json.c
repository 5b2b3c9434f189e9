/* backup_json.c - see backup_json.h. */
#include "cli/backup/backup_json.h"

#include "cli/backup/input.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"

#include <stdio.h>
#include <string.h>

bool fl__backup_wants_json(const struct fl__settings *settings)
{
    return strcmp(fl__settings_text(settings, "output"), "json") == 0;
}

cJSON *fl__backup_json(const char *file, const struct fl__backup_facts *facts)
{
    char id[33], number[24];
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "file", file);
    if (facts == NULL)
        return json;
    const struct fl_backup *backup = &facts->head;
    const struct fl_server_contents *contents = &facts->contents;
    fl__cluster_id_text(backup->cluster_id, id);
    cJSON_AddStringToObject(json, "cluster_id", id);
    cJSON_AddNumberToObject(json, "index", (double)backup->index);
    cJSON_AddNumberToObject(json, "term", (double)backup->term);
    snprintf(number, sizeof number, "%llu", (unsigned long long)backup->wall_us);
    cJSON_AddRawToObject(json, "wall_us", number); /* cJSON would print 16 digits with an exponent. */
    cJSON_AddNumberToObject(json, "level", backup->level);
    cJSON_AddNumberToObject(json, "size", (double)facts->stored_size);
    if (facts->is_compressed)
        cJSON_AddNumberToObject(json, "unpacked_size", (double)backup->file_size);
    cJSON_AddNumberToObject(json, "keys", (double)contents->keys);
    cJSON *databases = cJSON_AddObjectToObject(json, "databases");
    for (unsigned k = 0; k < sizeof contents->in_databases / sizeof contents->in_databases[0]; k++) {
        snprintf(number, sizeof number, "%u", k);
        if (contents->in_databases[k] > 0)
            cJSON_AddNumberToObject(databases, number, (double)contents->in_databases[k]);
    }
    if (contents->policy[0] != '\0') {
        cJSON_AddStringToObject(json, "maxmemory_policy", contents->policy);
        cJSON_AddStringToObject(json, "maxmemory_databases", contents->evicted_databases);
    }
    cJSON *members = cJSON_AddArrayToObject(json, "members");
    for (uint32_t k = 0; members != NULL && k < backup->member_count; k++) {
        cJSON *member = cJSON_CreateObject();
        cJSON_AddStringToObject(member, "name", backup->members[k].name);
        cJSON_AddStringToObject(member, "address", backup->members[k].address);
        cJSON_AddItemToArray(members, member);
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
