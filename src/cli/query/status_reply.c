/* status_reply.c - parses a node's JSON answer to FAIRLEAD STATUS into the views of a survey. */
#include "cli/query/status_reply.h"

#include "cli/query/survey.h"

#include <cjson/cJSON.h>
#include <stdio.h>
#include <string.h>

static void read_text(const cJSON *object, const char *key, char *out, size_t size)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, key);
    snprintf(out, size, "%s", cJSON_IsString(item) ? item->valuestring : "");
}

static uint64_t read_number(const cJSON *object, const char *key)
{
    const cJSON *item = cJSON_GetObjectItemCaseSensitive(object, key);
    return cJSON_IsNumber(item) && item->valuedouble > 0 ? (uint64_t)item->valuedouble : 0;
}

static bool read_bool(const cJSON *object, const char *key)
{
    return cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(object, key));
}

struct fl__view *fl__survey_view(struct fl__survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->count; i++) {
        if (strcmp(survey->views[i].name, name) == 0)
            return &survey->views[i];
    }
    if (survey->count == FL_MEMBERS_MAX)
        return NULL;
    struct fl__view *view = &survey->views[survey->count++];
    memset(view, 0, sizeof *view);
    snprintf(view->name, sizeof view->name, "%s", name);
    return view;
}

static void read_jobs(const cJSON *json, struct fl__view *view)
{
    const cJSON *item;
    view->job_count = 0;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(json, "jobs"))
    {
        if (view->job_count == FL_JOBS_MAX)
            return;
        struct fl__job *job = &view->jobs[view->job_count++];
        read_text(item, "kind", job->kind, sizeof job->kind);
        read_text(item, "peer", job->peer, sizeof job->peer);
        job->done = read_number(item, "done");
        job->size = read_number(item, "size");
        job->time_us = read_number(item, "time_us");
    }
}

static void read_succession(const cJSON *json, struct fl__view *view)
{
    char word[24] = "";
    read_text(json, "succession", word, sizeof word);
    read_text(json, "other_cluster_id", view->other_cluster_id, sizeof view->other_cluster_id);
    read_text(json, "other_member", view->other_member, sizeof view->other_member);
    view->succession = strcmp(word, "stopped") == 0            ? FL_SUCCESSION_STOPPED
                       : strcmp(word, "successor-runs") == 0   ? FL_SUCCESSION_SUCCESSOR_RUNS
                       : strcmp(word, "predecessor-runs") == 0 ? FL_SUCCESSION_PREDECESSOR_RUNS
                                                               : FL_SUCCESSION_NONE;
}

static void read_own(const cJSON *json, struct fl__view *view)
{
    read_text(json, "id", view->id, sizeof view->id);
    read_text(json, "role", view->role, sizeof view->role);
    read_text(json, "version", view->version, sizeof view->version);
    read_text(json, "peer", view->peer, sizeof view->peer);
    (void)fl_address_split(view->peer, NULL, &view->peer_port);
    read_text(json, "advertise", view->peer, sizeof view->peer);
    read_text(json, "certificate_expiring", view->expiring, sizeof view->expiring);
    read_text(json, "certificate_problem", view->certificate_problem, sizeof view->certificate_problem);
    read_text(json, "certificate_fault", view->certificate_fault, sizeof view->certificate_fault);
    read_text(json, "certificate_refused", view->certificate_refused, sizeof view->certificate_refused);
    read_text(json, "web", view->web, sizeof view->web);
    view->has_https = read_bool(json, "https");
    read_text(json, "leader", view->leader, sizeof view->leader);
    read_text(json, "damage", view->damage, sizeof view->damage);
    read_text(json, "waiting", view->waiting, sizeof view->waiting);
    read_text(json, "unlisted", view->unlisted, sizeof view->unlisted);
    read_text(json, "full", view->full, sizeof view->full);
    view->answers = true;
    view->ready = read_bool(json, "ready");
    view->founded = read_bool(json, "founded");
    view->damaged = read_bool(json, "damaged");
    view->fatal = read_number(json, "fatal");
    view->fatal_was_applied = read_bool(json, "fatal_was_applied");
    view->fatal_is_tick = read_bool(json, "fatal_is_tick");
    view->is_out_of_memory = read_bool(json, "out_of_memory");
    view->applied_level = read_number(json, "applied_level");
    view->applying = read_number(json, "applying");
    view->applying_us = read_number(json, "applying_us");
    view->term = read_number(json, "term");
    view->last = read_number(json, "last");
    view->durable = read_number(json, "durable");
    view->commit = read_number(json, "commit");
    view->applied = read_number(json, "applied");
    view->pid = read_number(json, "pid");
    view->level = read_number(json, "level");
    view->level_known = read_number(json, "level_known");
    view->compacted = read_number(json, "compacted");
    view->snapshot = read_number(json, "snapshot");
    view->snapshot_size = read_number(json, "snapshot_size");
    view->snapshots_failed = read_number(json, "snapshots_failed");
    view->drained = read_bool(json, "drained");
    view->clients_left = read_number(json, "clients_left");
    read_jobs(json, view);
    read_succession(json, view);
    if (view->succession == FL_SUCCESSION_STOPPED) /* The load of its snapshot will never go on. */
        view->job_count = 0;
}

static void read_vitals(const cJSON *json, struct fl__vitals *vitals)
{
    *vitals = (struct fl__vitals){
        .known = cJSON_HasObjectItem(json, "wall_us"),
        .wall_us = read_number(json, "wall_us"),
        .syncs = read_number(json, "syncs"),
        .sync_p50_us = read_number(json, "sync_p50_us"),
        .sync_p99_us = read_number(json, "sync_p99_us"),
        .scrubbed_us = read_number(json, "scrubbed_us"),
        .scrub_found = read_number(json, "scrub_found"),
        .damaged_us = read_number(json, "damaged_us"),
        .mended = read_number(json, "mended"),
        .unreadable = read_number(json, "unreadable"),
        .disk_free = read_number(json, "disk_free"),
        .snapshots_size = read_number(json, "snapshots_size"),
        .terms = read_number(json, "terms"),
        .backup_date_s = read_number(json, "backup_date_s"),
        .backup_max_age_s = read_number(json, "backup_max_age_s"),
        .certificate_expires_s = read_number(json, "certificate_expires_s"),
        .log_used = read_number(json, "log_used"),
        .log_max = read_number(json, "log_max"),
        .memory = read_number(json, "memory"),
        .memory_max = read_number(json, "memory_max"),
        .evicts = read_bool(json, "evicts"),
        .evictable = read_number(json, "evictable"),
        .evicted = read_number(json, "evicted"),
        .keys = read_number(json, "keys"),
        .writes = read_number(json, "writes"),
        .writes_p99_us = read_number(json, "writes_p99_us"),
        .reads = read_number(json, "reads"),
        .reads_p99_us = read_number(json, "reads_p99_us"),
        .clients = read_number(json, "clients"),
        .clients_max = read_number(json, "clients_max"),
        .clients_refused = read_number(json, "clients_refused"),
        .election_timeout_us = read_number(json, "election_timeout_us"),
        .heartbeat_us = read_number(json, "heartbeat_us"),
        .lease_us = read_number(json, "lease_us"),
        .has_lease = read_bool(json, "has_lease"),
        .memory_room = read_number(json, "memory_room"),
        .log_us = read_number(json, "log_us"),
        .users = read_number(json, "users"),
        .has_file_password = read_bool(json, "file_password"),
    };
    read_text(json, "maxmemory_policy", vitals->policy, sizeof vitals->policy);
    read_text(json, "maxmemory_databases", vitals->evicted_databases, sizeof vitals->evicted_databases);
}

/* FNV-1a, with a zero between texts. */
static uint64_t hash_text(uint64_t hash, const char *text)
{
    do
        hash = (hash ^ (unsigned char)*text) * 1099511628211u;
    while (*text++ != '\0');
    return hash;
}

/* A reason that only a later version knows counts as a difference of versions. */
static enum fl_refusal read_refusal(const cJSON *member, const char *key)
{
    const uint64_t number = read_number(member, key);
    return number <= FL_REFUSAL_ADDRESS ? (enum fl_refusal)number : FL_REFUSAL_VERSION;
}

static uint64_t hash_member(uint64_t hash, const cJSON *member)
{
    char name[FL_NAME_MAX], id[24];
    read_text(member, "name", name, sizeof name);
    read_text(member, "id", id, sizeof id);
    return hash_text(hash_text(hash, name), id) + read_bool(member, "voter");
}

/* What `own` says of a member that is at place k of the survey. */
static void read_connection(const cJSON *member, struct fl__vitals *own, unsigned k)
{
    own->round_trip_us[k] = read_number(member, "round_trip_us");
    if (read_bool(member, "up"))
        own->reaches |= (uint32_t)1 << k;
    own->faults[k].refuses = read_refusal(member, "refuses");
    own->faults[k].is_refused = read_refusal(member, "is_refused");
    read_text(member, "handshake", own->faults[k].handshake, sizeof own->faults[k].handshake);
    own->compared[k] = read_number(member, "compared");
    if (read_number(member, "diverged") > 0)
        own->differs |= (uint32_t)1 << k;
}

/* Who votes: the latest leader knows, and of the others each may be behind. */
static void read_part(const cJSON *member, struct fl__view *view, uint64_t leads_term)
{
    if (leads_term < view->named_in)
        return;
    view->named_in = leads_term;
    view->voter = read_bool(member, "voter");
    view->wants_vote = read_bool(member, "wants_vote");
    read_text(member, "kind", view->kind, sizeof view->kind);
}

/* The other member of this name: after the loss of a disk there are two. NULL: there is none. */
static const cJSON *find_namesake(const cJSON *members, const cJSON *member, const char *name)
{
    char other_name[FL_NAME_MAX];
    const cJSON *other;
    cJSON_ArrayForEach(other, members)
    {
        read_text(other, "name", other_name, sizeof other_name);
        if (other != member && strcmp(other_name, name) == 0)
            return other;
    }
    return NULL;
}

static bool is_successor(const cJSON *member, const cJSON *namesake)
{
    char id[24], replaces[24];
    read_text(namesake, "id", id, sizeof id);
    read_text(member, "replaces", replaces, sizeof replaces);
    return strcmp(replaces, id) == 0;
}

/* A view is of one member. Of two with one name, that is the node that has answered; else the original while
 * it is connected; else its successor. */
static bool is_hidden(const cJSON *member, const cJSON *namesake)
{
    if (read_bool(member, "self") || read_bool(namesake, "self"))
        return read_bool(namesake, "self");
    return is_successor(member, namesake) ? read_bool(namesake, "up") : !read_bool(member, "up");
}

/* What the leader says of the member that the view does not show. */
static void read_hidden(const cJSON *member, const cJSON *shown, struct fl__view *view)
{
    if (!is_successor(member, shown)) {
        view->old_votes |= read_bool(member, "voter");
        return;
    }
    read_text(member, "id", view->successor.id, sizeof view->successor.id);
    read_text(member, "address", view->successor.peer, sizeof view->successor.peer);
    view->successor.connected = read_bool(member, "up");
}

/* Who led before remembers it, too; the newest counts. */
static void read_loss(const cJSON *member, struct fl__view *view, const struct fl__vitals *own)
{
    uint64_t lost_us = read_number(member, "lost_us");
    uint64_t ago_us = own->wall_us > lost_us ? own->wall_us - lost_us : 1;
    if (lost_us == 0 || (view->lost_ago_us != 0 && view->lost_ago_us <= ago_us))
        return;
    view->lost_ago_us = ago_us;
    view->lost_had = read_number(member, "lost_had");
    view->lost_has = read_number(member, "lost_has");
}

/* Whether the address stands for all interfaces of a machine. Nobody can connect to such an address. */
static bool is_anywhere(const char *address)
{
    return strncmp(address, "0.0.0.0:", 8) == 0 || strncmp(address, "[::]:", 5) == 0;
}

/* Replaces the host of such an address by the host of `model`. */
static void fill_host(char address[FL_ADDRESS_MAX], const char *model)
{
    char host[FL_ADDRESS_MAX];
    uint16_t port;
    if (is_anywhere(address) && fl_address_split(model, host, NULL) > 0 &&
        fl_address_split(address, NULL, &port) > 0)
        fl_address_join(address, host, port);
}

/* The leader's list of members counts most. A node with an empty directory lists what its options say. */
static void read_addresses(const cJSON *member, struct fl__view *view, bool is_own, bool leads)
{
    char peer[FL_ADDRESS_MAX];
    read_text(member, "address", peer, sizeof peer);
    if (!is_anywhere(peer) && (leads || (view->peer_listed[0] == '\0' && !(is_own && view->last == 0))))
        memcpy(view->peer_listed, peer, sizeof peer);
    if (view->peer[0] == '\0' || (is_own && view->last == 0 && is_anywhere(view->peer)))
        memcpy(view->peer, peer, sizeof peer);
    if (is_own) {
        read_text(member, "client", view->announced, sizeof view->announced);
        fill_host(view->announced, peer);
    }
    if (view->address[0] == '\0') {
        read_text(member, "client", view->address, sizeof view->address);
        fill_host(view->address, peer);
    }
}

void fl__survey_choose_peers(struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        /* What a node advertises counts only while no member reaches it. */
        const bool is_listed =
            !view->answers || is_anywhere(view->peer) || fl__survey_witness(survey, i) != NULL;
        if (is_listed && view->peer_listed[0] != '\0')
            memcpy(view->peer, view->peer_listed, sizeof view->peer);
        fill_host(view->peer, view->address);
    }
}

/* The members that a node names: their addresses, and if it leads, whether it has a connection to them. */
static void read_members(const cJSON *json, struct fl__survey *survey, struct fl__view *own, bool leads)
{
    const cJSON *member, *members = cJSON_GetObjectItemCaseSensitive(json, "members");
    cJSON_ArrayForEach(member, members)
    {
        char name[FL_NAME_MAX];
        read_text(member, "name", name, sizeof name);
        struct fl__view *view = name[0] == '\0' ? NULL : fl__survey_view(survey, name);
        if (view == NULL)
            continue;
        own->vitals.members = hash_member(own->vitals.members, member);
        const cJSON *namesake = find_namesake(members, member, name);
        if (namesake != NULL && is_hidden(member, namesake)) {
            if (leads)
                read_hidden(member, namesake, view);
            continue;
        }
        read_addresses(member, view, view == own, leads);
        if (leads || view->level_listed == 0)
            view->level_listed = read_number(member, "level_known");
        read_connection(member, &own->vitals, (unsigned)(view - survey->views));
        if (leads || own->last > 0 || view->kind[0] == '\0') /* An empty node knows only its options. */
            read_part(member, view, leads ? own->term : 0);
        read_loss(member, view, &own->vitals);
        if (!leads)
            continue;
        read_text(member, "id", view->id_listed, sizeof view->id_listed);
        read_text(member, "client", view->address_listed, sizeof view->address_listed);
        fill_host(view->address_listed, view->peer_listed);
        view->connected = read_bool(member, "up");
        view->has_match = cJSON_IsNumber(cJSON_GetObjectItemCaseSensitive(member, "match"));
        view->match = read_number(member, "match");
    }
}

/* A node that has just started does not know yet whose it is, and says zeros. */
static void read_cluster(const cJSON *json, char cluster[33])
{
    read_text(json, "cluster_id", cluster, 33);
    if (strspn(cluster, "0") == 32)
        cluster[0] = '\0';
}

bool fl__survey_read(const char *text, struct fl__survey *survey, const char *asked)
{
    char name[FL_NAME_MAX], cluster[33], listen[FL_ADDRESS_MAX];
    cJSON *json = cJSON_Parse(text);
    read_text(json, "name", name, sizeof name);
    read_cluster(json, cluster);
    read_text(json, "listen", listen, sizeof listen);
    bool is_told = survey->cluster_id[0] != '\0' && cluster[0] != '\0';
    bool same = !is_told || strcmp(survey->cluster_id, cluster) == 0;
    struct fl__view *view = name[0] != '\0' && same ? fl__survey_view(survey, name) : NULL;
    if (view != NULL) {
        if (cluster[0] != '\0')
            memcpy(survey->cluster_id, cluster, sizeof cluster);
        read_own(json, view);
        read_vitals(json, &view->vitals);
        snprintf(view->address, sizeof view->address, "%s", asked != NULL ? asked : listen);
        read_members(json, survey, view, strcmp(view->role, "leader") == 0);
        fl__placement_read(json, survey, view);
        if (view->peer[0] == '\0') /* It is no member yet, or no longer. */
            read_text(json, "peer", view->peer, sizeof view->peer);
    }
    cJSON_Delete(json);
    return view != NULL;
}

void fl__status_reply_name(const char *text, char name[FL_NAME_MAX])
{
    cJSON *json = cJSON_Parse(text);
    name[0] = '\0';
    read_text(json, "name", name, FL_NAME_MAX);
    cJSON_Delete(json);
}
