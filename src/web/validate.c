/* validate.c - what a member says of itself, looked at before others are shown it.
 *
 * It goes to browsers as it came, among what the other members say. So it must be JSON to a browser, and not
 * only to cJSON; on one line, as server-sent events want it; and have all that the page reads, each once and
 * of the kind that the page takes it for. Otherwise one member, of another version or of ill will, would keep
 * all from being shown. */
#include "base/json.h"
#include "resp/json.h"
#include "web.h"

#include <string.h>

#define EVENT_SIZE_MAX 2047
#define ENTRIES_MAX 256 /* Of a log. */
#define KEYS_MAX 256
#define DIGITS_MAX 20
#define SAMPLE_NUMBERS 10 /* Of a history, before the lags. */

/* --------------------------------------------------------------------------------------------------- JSON */

/* Server-sent events end a line's data where the line ends. */
static bool is_one_line(const char *text)
{
    while ((unsigned char)*text >= 0x20)
        text++;
    return *text == '\0';
}

/* Of a whole number that stands there as JSON has it; 0: none does. */
static size_t number_size(const char *text)
{
    size_t size = strspn(text, "0123456789");
    bool has_more = text[size] != '\0' && strchr(".eE+-", text[size]) != NULL;
    return size > DIGITS_MAX || has_more || (text[0] == '0' && size > 1) ? 0 : size;
}

/* cJSON takes more for a number than JSON does, as 01 or 1.: a browser would read nothing of it. */
static bool has_whole_numbers(const char *text)
{
    bool is_in_string = false;
    while (*text != '\0') {
        size_t size = 1;
        if (is_in_string && text[0] == '\\' && text[1] != '\0') {
            size = 2;
        } else if (*text == '"') {
            is_in_string = !is_in_string;
        } else if (!is_in_string && (*text == '-' || (*text >= '0' && *text <= '9'))) {
            text += *text == '-';
            size = number_size(text);
        }
        if (size == 0)
            return false;
        text += size;
    }
    return true;
}

/* NULL: it is no object that can be put into a message as it is. To be deleted. */
static cJSON *read_object(const char *text, size_t size_max)
{
    /* cJSON passes over a mark at the beginning. */
    size_t size = strnlen(text, size_max + 1);
    bool may_be = text[0] == '{' && size <= size_max && is_one_line(text) && !fl__json_has_nul(text, size);
    cJSON *json = may_be && has_whole_numbers(text) ? fl__json_parse(text) : NULL;
    if (cJSON_IsObject(json))
        return json;
    cJSON_Delete(json);
    return NULL;
}

bool fl__validate_is_same(const char *a, const char *b)
{
    static const char *const restless[] = {"\"round_trip_us\":", "\"leaderless_us\":", "\"uptime_us\":"};
    while (*a == *b && *a != '\0') {
        size_t skipped_a = 1, skipped_b = 1;
        for (size_t k = 0; *a == '"' && k < sizeof restless / sizeof restless[0]; k++) {
            size_t size = strlen(restless[k]);
            if (strncmp(a, restless[k], size) != 0 || strncmp(b, restless[k], size) != 0 ||
                number_size(a + size) == 0 || number_size(b + size) == 0)
                continue;
            skipped_a = size + number_size(a + size);
            skipped_b = size + number_size(b + size);
        }
        a += skipped_a;
        b += skipped_b;
    }
    return *a == *b;
}

/* -------------------------------------------------------------------------------------------------- views */

/* A field that a browser may rely on, and what it may be: types of cJSON. */
struct field {
    const char *name;
    int types;
    bool may_lack;
};

/* Each once: a browser would believe the last one. */
static bool has_fields(const cJSON *object, const struct field *fields, size_t count)
{
    for (size_t k = 0; k < count; k++) {
        const cJSON *item;
        uint32_t found = 0;
        cJSON_ArrayForEach(item, object)
        {
            bool is_it = item->string != NULL && strcmp(item->string, fields[k].name) == 0;
            if (is_it && (item->type & fields[k].types) == 0)
                return false;
            found += is_it;
        }
        if (found > 1 || (found == 0 && !fields[k].may_lack))
            return false;
    }
    return cJSON_IsObject(object);
}

static bool has_entries(const cJSON *log)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, log)
    {
        const cJSON *term = entry->child, *kind = term != NULL ? term->next : NULL,
                    *text = kind != NULL ? kind->next : NULL;
        if (!cJSON_IsArray(entry) || !fl__json_is_number(term) || !cJSON_IsString(kind) ||
            !cJSON_IsString(text))
            return false;
    }
    return cJSON_GetArraySize(log) <= ENTRIES_MAX;
}

static bool has_peers(const cJSON *peers)
{
    static const struct field fields[] = {
        {"name", cJSON_String, false},
        {"match", FL__JSON_NUMBER, false},
        {"next", FL__JSON_NUMBER, false},
        {"progress", cJSON_String, false},
        {"rejections", FL__JSON_NUMBER, false},
        {"sent", FL__JSON_NUMBER, false},
        {"round_trip_us", FL__JSON_NUMBER, false},
        {"up", cJSON_True | cJSON_False, false},
    };
    const cJSON *peer;
    cJSON_ArrayForEach(peer, peers)
    {
        if (!has_fields(peer, fields, sizeof fields / sizeof fields[0]))
            return false;
    }
    return cJSON_GetArraySize(peers) <= FL_MEMBERS_MAX;
}

/* The numbers of vitals.c (server). A member without a web port has no rates. */
static bool has_vitals(const cJSON *view)
{
    static const struct field fields[] = {
        {"memory_max", FL__JSON_NUMBER, false},   {"disk_max", FL__JSON_NUMBER, false},
        {"writes", FL__JSON_NUMBER, true},        {"writes_p50_us", FL__JSON_NUMBER, true},
        {"writes_p99_us", FL__JSON_NUMBER, true}, {"reads", FL__JSON_NUMBER, true},
        {"reads_p50_us", FL__JSON_NUMBER, true},  {"reads_p99_us", FL__JSON_NUMBER, true},
    };
    const cJSON *vitals = cJSON_GetObjectItemCaseSensitive(view, "vitals");
    return has_fields(vitals, fields, sizeof fields / sizeof fields[0]);
}

static bool are_texts(const cJSON *texts)
{
    const cJSON *text;
    cJSON_ArrayForEach(text, texts)
    {
        if (!cJSON_IsString(text))
            return false;
    }
    return true;
}

/* What recent_keys.c (keyspace) tells. redact.c may have removed them. */
static bool has_keys(const cJSON *keys)
{
    static const struct field fields[] = {
        {"database", FL__JSON_NUMBER, false}, {"key", cJSON_String, false},
        {"id", FL__JSON_NUMBER, true},        {"index", FL__JSON_NUMBER, false},
        {"type", cJSON_String, false},        {"count", FL__JSON_NUMBER, false},
        {"value", cJSON_Array, false},        {"feed", cJSON_String, true},
    };
    const cJSON *key;
    cJSON_ArrayForEach(key, keys)
    {
        if (!has_fields(key, fields, sizeof fields / sizeof fields[0]) ||
            !are_texts(cJSON_GetObjectItemCaseSensitive(key, "value")))
            return false;
    }
    return cJSON_GetArraySize(keys) <= KEYS_MAX;
}

/* Long work, as jobs.c (server) tells it. */
static bool has_jobs(const cJSON *jobs)
{
    static const struct field fields[] = {
        {"kind", cJSON_String, false},     {"peer", cJSON_String, false},
        {"index", FL__JSON_NUMBER, false}, {"done", FL__JSON_NUMBER, false},
        {"size", FL__JSON_NUMBER, false},  {"time_us", FL__JSON_NUMBER, false},
    };
    const cJSON *job;
    cJSON_ArrayForEach(job, jobs)
    {
        if (!has_fields(job, fields, sizeof fields / sizeof fields[0]))
            return false;
    }
    return cJSON_GetArraySize(jobs) <= FL_JOBS_MAX;
}

/* It may have further fields, as that of a later version does. */
static bool is_view(const cJSON *view)
{
    static const struct field fields[] = {
        {"name", cJSON_String, false},
        {"up", cJSON_True, false},
        {"paused", cJSON_True | cJSON_False, false},
        {"voter", cJSON_True | cJSON_False, false},
        {"role", cJSON_String, false},
        {"term", FL__JSON_NUMBER, false},
        {"vote", cJSON_String, false},
        {"leader", cJSON_String, false},
        {"health", cJSON_String, false},
        {"damage", cJSON_String, false},
        {"last", FL__JSON_NUMBER, false},
        {"durable", FL__JSON_NUMBER, false},
        {"commit", FL__JSON_NUMBER, false},
        {"applied", FL__JSON_NUMBER, false},
        {"first", FL__JSON_NUMBER, false},
        {"log", cJSON_Array, false},
        {"keys", cJSON_Array, true},
        {"election_us", FL__JSON_NUMBER, false},
        {"timeout_us", FL__JSON_NUMBER, false},
        {"disk", cJSON_String, false},
        {"writes", FL__JSON_NUMBER, false},
        {"peers", cJSON_Array, false},
        {"counters", cJSON_Object, false},
        {"version", cJSON_String, false},
        {"web", cJSON_String, false},
        {"https", cJSON_True | cJSON_False, false},
        {"uptime_us", FL__JSON_NUMBER, false},
        {"vitals", cJSON_Object, false},
        {"compacted", FL__JSON_NUMBER, false},
        {"snapshot", FL__JSON_NUMBER, false},
        {"snapshot_size", FL__JSON_NUMBER, false},
        {"jobs", cJSON_Array, false},
        {"drained", cJSON_True | cJSON_False, false},
        {"fault", cJSON_String, true},
        {"remedy", cJSON_String, true},
        {"witness", cJSON_True | cJSON_False, true},
        {"zone", cJSON_String, true},
        {"preferred", cJSON_True | cJSON_False, true},
    };
    static const struct field counters[] = {
        {"committed", FL__JSON_NUMBER, false}, {"syncs", FL__JSON_NUMBER, false},
        {"sync_us", FL__JSON_NUMBER, false},   {"commits", FL__JSON_NUMBER, false},
        {"commit_us", FL__JSON_NUMBER, false}, {"clients", FL__JSON_NUMBER, false},
        {"memory", FL__JSON_NUMBER, false},    {"disk", FL__JSON_NUMBER, false},
    };
    return has_fields(view, fields, sizeof fields / sizeof fields[0]) &&
           has_entries(cJSON_GetObjectItemCaseSensitive(view, "log")) &&
           has_peers(cJSON_GetObjectItemCaseSensitive(view, "peers")) &&
           has_fields(cJSON_GetObjectItemCaseSensitive(view, "counters"), counters,
                      sizeof counters / sizeof counters[0]) &&
           has_keys(cJSON_GetObjectItemCaseSensitive(view, "keys")) && has_vitals(view) &&
           has_jobs(cJSON_GetObjectItemCaseSensitive(view, "jobs"));
}

struct cJSON *fl__validate_view(const char *text, const char *name)
{
    cJSON *json = read_object(text, FL__VIEW_SIZE_MAX);
    const cJSON *own = cJSON_GetObjectItemCaseSensitive(json, "name");
    if (is_view(json) && strcmp(own->valuestring, name) == 0)
        return json;
    cJSON_Delete(json);
    return NULL;
}

static bool has_samples(const cJSON *samples)
{
    const cJSON *sample, *number;
    cJSON_ArrayForEach(sample, samples)
    {
        int count = 0;
        cJSON_ArrayForEach(number, sample)
        {
            if (!fl__json_is_number(number))
                return false;
            count++;
        }
        if (!cJSON_IsArray(sample) || count < SAMPLE_NUMBERS || count > SAMPLE_NUMBERS + FL_MEMBERS_MAX)
            return false;
    }
    return true;
}

struct cJSON *fl__validate_history(const char *text, const char *name)
{
    static const struct field fields[] = {
        {"name", cJSON_String, false},
        {"period_s", FL__JSON_NUMBER, false},
        {"members", cJSON_Array, false},
        {"samples", cJSON_Array, false},
    };
    cJSON *json = read_object(text, FL__VIEW_SIZE_MAX);
    const cJSON *member, *members = cJSON_GetObjectItemCaseSensitive(json, "members");
    bool is_it = has_fields(json, fields, sizeof fields / sizeof fields[0]) &&
                 strcmp(cJSON_GetObjectItemCaseSensitive(json, "name")->valuestring, name) == 0 &&
                 has_samples(cJSON_GetObjectItemCaseSensitive(json, "samples"));
    cJSON_ArrayForEach(member, members)
    {
        is_it = is_it && cJSON_IsString(member);
    }
    if (is_it)
        return json;
    cJSON_Delete(json);
    return NULL;
}

struct cJSON *fl__validate_event(const char *text)
{
    static const struct field fields[] = {
        {"sequence", FL__JSON_NUMBER, false}, {"time_us", FL__JSON_NUMBER, false},
        {"wall_us", FL__JSON_NUMBER, false},  {"event", cJSON_String, false},
        {"node", cJSON_String, false},        {"peer", cJSON_String, true},
        {"message", cJSON_String, true},      {"leader", cJSON_String, true},
        {"text", cJSON_String, true},         {"term", FL__JSON_NUMBER, true},
        {"index", FL__JSON_NUMBER, true},     {"other", FL__JSON_NUMBER, true},
        {"entries", FL__JSON_NUMBER, true},   {"votes", FL__JSON_NUMBER, true},
        {"voters", FL__JSON_NUMBER, true},    {"round_trips", FL__JSON_NUMBER, true},
    };
    cJSON *json = read_object(text, EVENT_SIZE_MAX);
    if (has_fields(json, fields, sizeof fields / sizeof fields[0]))
        return json;
    cJSON_Delete(json);
    return NULL;
}
