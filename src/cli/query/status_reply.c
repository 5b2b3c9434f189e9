/* status_reply.c - parses a node's JSON answer to FAIRLEAD STATUS into the views of a survey. */
#include "cli/query/status_reply.h"

#include "base/json.h"
#include "cli/common/value.h"
#include "cli/query/survey.h"

#include <stdio.h>
#include <string.h>

#define LEADER_RANK ((uint64_t)1 << 62) /* Above every commit index. */

/* One element of "members". */
struct member {
#define MEMBER FL__STATUS_FIELD
#include "base/status_fields.inc"
    bool has_match;
};

struct members {
    struct member list[FL_MEMBERS_MAX];
    unsigned count;
};

/* -------------------------------------------------------------------------------------------- the fields */

static void read_integer(const cJSON *json, const char *key, uint64_t *out, size_t size)
{
    (void)size;
    *out = fl__json_integer(json, key);
}

static void read_flag(const cJSON *json, const char *key, bool *out, size_t size)
{
    (void)size;
    *out = fl__json_flag(json, key);
}

/* Reads one row of the list from the object `json` into the struct `out`. */
/* clang-format off */
#define READ_FIELD(type, member, key, value)                                                    \
    _Generic(out->member, uint64_t: read_integer, bool: read_flag, char *: fl__json_copy_string) \
        (json, key, (void *)&out->member, sizeof(type));
/* clang-format on */

static void read_vitals(const cJSON *json, struct fl__vitals *out)
{
    *out = (struct fl__vitals){.known = fl__json_has_number(json, "wall_us")};
#define VITAL READ_FIELD
#include "base/status_fields.inc"
}

static void read_member(const cJSON *json, struct member *out)
{
#define MEMBER READ_FIELD
#include "base/status_fields.inc"
    out->has_match = fl__json_has_number(json, "match");
}

static void read_jobs(const cJSON *json, struct fl__view *view)
{
    const cJSON *item;
    view->job_count = 0;
    cJSON_ArrayForEach(item, fl__json_item(json, "jobs"))
    {
        /* A node that has stopped for a successor never finishes loading its snapshot. */
        if (view->job_count == FL_JOBS_MAX || view->succession == FL_SUCCESSION_STOPPED)
            return;
        struct fl__job *job = &view->jobs[view->job_count++];
        fl__json_copy_string(item, "kind", job->kind, sizeof job->kind);
        fl__json_copy_string(item, "peer", job->peer, sizeof job->peer);
        job->done = fl__json_integer(item, "done");
        job->size = fl__json_integer(item, "size");
        job->time_us = fl__json_integer(item, "time_us");
        job->is_database = strcmp(view->state_kind, "disk") == 0;
    }
}

static enum fl_succession parse_succession(const char *word)
{
    return strcmp(word, "stopped") == 0            ? FL_SUCCESSION_STOPPED
           : strcmp(word, "successor-runs") == 0   ? FL_SUCCESSION_SUCCESSOR_RUNS
           : strcmp(word, "predecessor-runs") == 0 ? FL_SUCCESSION_PREDECESSOR_RUNS
           : strcmp(word, "waits") == 0            ? FL_SUCCESSION_WAITS
           : strcmp(word, "rival-runs") == 0       ? FL_SUCCESSION_RIVAL_RUNS
           : strcmp(word, "rival-waits") == 0      ? FL_SUCCESSION_RIVAL_WAITS
                                                   : FL_SUCCESSION_NONE;
}

/* A node that has just started does not know yet whose it is, and says zeros. */
void fl__status_reply_cluster(const cJSON *json, char cluster[33])
{
    fl__json_copy_string(json, "cluster_id", cluster, 33);
    if (strspn(cluster, "0") == 32)
        cluster[0] = '\0';
}

static void read_own(const cJSON *json, struct fl__view *out)
{
#define NODE READ_FIELD
#include "base/status_fields.inc"
    out->answers = true;
    out->has_application_version = fl__json_has_number(json, "application_version");
    out->succession = parse_succession(out->succession_word);
    (void)fl_address_split(out->peer_listen, NULL, &out->peer_port);
    fl__status_reply_cluster(json, out->cluster_id);
    read_vitals(json, &out->vitals);
    read_jobs(json, out);
}

/* ------------------------------------------------------------------------------------------- the members */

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

/* FNV-1a, with a zero between texts. */
static uint64_t hash_text(uint64_t hash, const char *text)
{
    do
        hash = (hash ^ (unsigned char)*text) * 1099511628211u;
    while (*text++ != '\0');
    return hash;
}

/* A reason that only a later version knows counts as a difference of versions. */
static enum fl_refusal known_refusal(uint64_t number)
{
    return number <= FL_REFUSAL_WITNESS ? (enum fl_refusal)number : FL_REFUSAL_VERSION;
}

/* What `own` says of a member that is at place k of the survey. */
static void note_connection(const struct member *member, struct fl__vitals *own, unsigned k)
{
    own->round_trip_us[k] = member->round_trip_us;
    own->reaches |= (uint32_t)member->up << k;
    own->silent |= (uint32_t)member->is_silent << k;
    own->open_ports |= (uint32_t)(strcmp(member->client_port, "open") == 0) << k;
    own->blocked_ports |= (uint32_t)(strcmp(member->client_port, "blocked") == 0) << k;
    own->faults[k].refuses = known_refusal(member->refuses);
    own->faults[k].is_refused = known_refusal(member->is_refused);
    memcpy(own->faults[k].dial_error, member->dial_error, sizeof member->dial_error);
    memcpy(own->faults[k].handshake, member->handshake, sizeof member->handshake);
    own->faults[k].is_expiry = member->is_handshake_expiry;
    own->compared[k] = member->compared;
    own->differs |= (uint32_t)(member->diverged > 0) << k;
}

static void note_values(const struct member *member, struct fl__member_values *out)
{
    memcpy(out->password, member->password, sizeof out->password);
    out->password_group = member->password_group;
    memcpy(out->policy, member->policy, sizeof out->policy);
    memcpy(out->databases, member->databases, sizeof out->databases);
    out->are_options_taken = member->are_options_taken;
}

/* Who votes: the latest leader knows, and of the others each may be behind. */
static void note_vote(const struct member *member, struct fl__view *view, uint64_t leads_term)
{
    if (leads_term < view->named_in)
        return;
    view->named_in = leads_term;
    view->voter = member->voter;
    view->wants_vote = member->wants_vote;
    memcpy(view->kind, member->kind, sizeof member->kind);
}

/* The other member of this name: after the loss of a disk there are two. NULL: there is none. */
static const struct member *find_namesake(const struct members *members, const struct member *member)
{
    for (unsigned k = 0; k < members->count; k++)
        if (&members->list[k] != member && strcmp(members->list[k].name, member->name) == 0)
            return &members->list[k];
    return NULL;
}

static bool is_successor(const struct member *member, const struct member *namesake)
{
    return strcmp(member->replaces, namesake->id) == 0;
}

/* A view is of one member. Of two with one name, that is the node that has answered; else the original while
 * it is connected; else its successor. */
static bool is_hidden(const struct member *member, const struct member *namesake)
{
    if (member->self || namesake->self)
        return namesake->self;
    return is_successor(member, namesake) ? namesake->up : !member->up;
}

/* What the leader says of the member that the view does not show. */
static void note_hidden(const struct member *member, const struct member *shown, struct fl__view *view)
{
    if (!is_successor(member, shown)) {
        view->old_votes |= member->voter;
        return;
    }
    memcpy(view->successor.id, member->id, sizeof member->id);
    memcpy(view->successor.peer, member->address, sizeof member->address);
    view->successor.connected = member->up;
}

/* Former leaders remember a loss too. The newest one counts. */
static void note_loss(const struct member *member, struct fl__view *view, const struct fl__vitals *own)
{
    const uint64_t ago_us = own->wall_us > member->lost_us ? own->wall_us - member->lost_us : 1;
    if (member->lost_us == 0 || (view->lost_ago_us != 0 && view->lost_ago_us <= ago_us))
        return;
    view->lost_ago_us = ago_us;
    view->lost_had = member->lost_had;
    view->lost_has = member->lost_has;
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
static void note_addresses(const struct member *member, struct fl__view *view, bool is_own, bool leads)
{
    const char *peer = member->address;
    if (!is_anywhere(peer) && (leads || (view->peer_listed[0] == '\0' && !(is_own && view->last == 0))))
        memcpy(view->peer_listed, peer, FL_ADDRESS_MAX);
    if (view->peer[0] == '\0' || (is_own && view->last == 0 && is_anywhere(view->peer)))
        memcpy(view->peer, peer, FL_ADDRESS_MAX);
    if (is_own) {
        memcpy(view->announced, member->client, FL_ADDRESS_MAX);
        fill_host(view->announced, peer);
    }
    if (view->address[0] == '\0') {
        memcpy(view->address, member->client, FL_ADDRESS_MAX);
        fill_host(view->address, peer);
    }
}

void fl__survey_choose_peers(struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        /* What a node advertises counts only while no member reaches it. */
        const bool is_listed =
            !view->answers || is_anywhere(view->peer) || fl__survey_informant(survey, i) != NULL;
        if (is_listed && view->peer_listed[0] != '\0')
            memcpy(view->peer, view->peer_listed, sizeof view->peer);
        fill_host(view->peer, view->address);
    }
}

/* Notes what `own` says of a member: its addresses, and if `own` leads, whether it has a connection to it. */
static void note_member(const struct member *member, struct fl__survey *survey, struct fl__view *view,
                        struct fl__view *own, bool leads)
{
    view->is_listed = true;
    /* A member that has not learned the role yet lists a witness as a data node. */
    if (!view->answers && (leads || (member->is_witness && view->named_in == 0)))
        view->is_witness = member->is_witness;
    note_addresses(member, view, view == own, leads);
    view->restarts = member->restarts > view->restarts ? member->restarts : view->restarts;
    if (leads || view->level_listed == 0)
        view->level_listed = member->level_known;
    note_connection(member, &own->vitals, (unsigned)(view - survey->views));
    note_values(member, &own->vitals.values[view - survey->views]);
    if (leads || own->last > 0 || view->kind[0] == '\0') /* An empty node knows only its options. */
        note_vote(member, view, leads ? own->term : 0);
    note_loss(member, view, &own->vitals);
    view->takes_no_clients |= member->drained;
    if (!leads || own->term < view->named_in) /* A deposed leader may not know it yet. */
        return;
    memcpy(view->id_listed, member->id, sizeof member->id);
    memcpy(view->address_listed, member->client, sizeof member->client);
    fill_host(view->address_listed, view->peer_listed);
    view->connected = member->up;
    view->is_replacing = member->replaces[0] != '\0';
    view->has_match = member->has_match;
    view->match = member->match;
    view->entries = (struct fl__job){.kind = "entries",
                                     .done = member->repair_done,
                                     .size = member->repair_total,
                                     .time_us = member->repair_time_us};
    memcpy(view->entries.peer, own->name, sizeof own->name);
}

/* ---------------------------------------------------------------------------- zones and preferred leaders */

/* A text that is no name is not shown. */
static void copy_name(const char *text, char out[FL_NAME_MAX])
{
    snprintf(out, FL_NAME_MAX, "%s", text != NULL && fl__value_name(text) ? text : "");
}

static void read_preference(const cJSON *json, struct fl__survey *survey, uint64_t rank)
{
    struct fl_preference *preference = &survey->placement.preference;
    const cJSON *name;
    survey->placement = (struct fl__survey_placement){.rank = rank, .is_held = fl__json_flag(json, "held")};
    copy_name(fl__json_string(json, "zone"), preference->zone);
    cJSON_ArrayForEach(name, fl__json_item(json, "members"))
    {
        if (preference->name_count < FL_MEMBERS_MAX)
            copy_name(cJSON_GetStringValue(name), preference->names[preference->name_count++]);
    }
    for (unsigned i = 0; i < survey->count; i++)
        survey->views[i].placement.is_preferred = false;
}

static void note_placement(const struct member *member, struct fl__view_placement *placement, uint64_t rank,
                           bool is_best)
{
    if (member->zone[0] != '\0' && rank >= placement->zone_rank) {
        copy_name(member->zone, placement->zone);
        placement->zone_rank = rank;
    }
    if (!is_best)
        return;
    placement->is_preferred = member->is_preferred;
    placement->attempts = member->attempts;
    placement->wait_us = member->wait_us;
    memcpy(placement->obstacle, member->obstacle, sizeof member->obstacle);
}

/* ---------------------------------------------------------------------------------------------- an answer */

static void read_members(const cJSON *json, struct fl__survey *survey, struct fl__view *own)
{
    const bool leads = strcmp(own->role, "leader") == 0;
    const uint64_t rank = leads ? LEADER_RANK + own->term : own->commit;
    const bool is_best = rank >= survey->placement.rank;
    struct members members = {.count = 0};
    const cJSON *item;
    cJSON_ArrayForEach(item, fl__json_item(json, "members"))
    {
        if (members.count < FL_MEMBERS_MAX)
            read_member(item, &members.list[members.count++]);
    }
    /* A node that waits to be added knows no members either. But it is open, so it reports a level. */
    const bool is_open = members.count > 0 || own->founded || own->level_known > 0;
    own->is_opening = !is_open && own->waiting[0] == '\0';
    if (is_best)
        read_preference(fl__json_item(json, "preference"), survey, rank);
    for (unsigned k = 0; k < members.count; k++) {
        const struct member *member = &members.list[k], *namesake = find_namesake(&members, member);
        struct fl__view *view = member->name[0] == '\0' ? NULL : fl__survey_view(survey, member->name);
        if (view == NULL)
            continue;
        own->vitals.members =
            hash_text(hash_text(own->vitals.members, member->name), member->id) + member->voter;
        note_placement(member, &view->placement, rank, is_best);
        if (namesake == NULL || !is_hidden(member, namesake))
            note_member(member, survey, view, own, leads);
        else if (leads)
            note_hidden(member, namesake, view);
    }
    copy_name(own->own_zone, own->placement.zone);
    own->placement.zone_rank = UINT64_MAX;
}

static void read_node(const cJSON *json, struct fl__survey *survey, struct fl__view *view)
{
    const char *version = fl__json_string(json, "version");
    if (fl__problem_of_version(&view->problem, version)) { /* See too_old.h. */
        snprintf(view->version, sizeof view->version, "%s", version);
        view->answers = false;
        return;
    }
    if (view->problem.cause == FL__CAUSE_TOO_OLD) /* An earlier answer came from another node of this name. */
        fl__problem_clear(&view->problem);
    read_own(json, view);
    read_members(json, survey, view);
    if (view->peer[0] == '\0') /* It is no member yet, or no longer. */
        memcpy(view->peer, view->peer_listen, sizeof view->peer);
}

bool fl__survey_read(const char *text, struct fl__survey *survey, const char *asked)
{
    char name[FL_NAME_MAX], cluster[33];
    cJSON *json = fl__json_parse(text);
    fl__json_copy_string(json, "name", name, sizeof name);
    fl__status_reply_cluster(json, cluster);
    bool is_told = survey->cluster_id[0] != '\0' && cluster[0] != '\0';
    bool same = !is_told || strcmp(survey->cluster_id, cluster) == 0;
    struct fl__view *view = name[0] != '\0' && same ? fl__survey_view(survey, name) : NULL;
    if (view != NULL) {
        if (cluster[0] != '\0')
            memcpy(survey->cluster_id, cluster, sizeof cluster);
        snprintf(view->address, sizeof view->address, "%s",
                 asked != NULL ? asked : fl__json_string(json, "listen"));
        read_node(json, survey, view);
    }
    cJSON_Delete(json);
    return view != NULL;
}
