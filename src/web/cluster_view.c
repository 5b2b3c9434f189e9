/* cluster_view.c - the cluster as the web page shows it, put together from the members' answers to FAIRLEAD
 * VIEW.
 *
 * It is told what each member answered, or that it did not; and gives, if something changed, a message for
 * those who watch: server-sent events, "events" with the new ones and "view" with the whole picture. It reads
 * no clock and waits for nobody.
 *
 * A member's part goes on as it came, once validate.c has seen that it is what it should be. Of one
 * that does not answer the picture shows what it was last, as down, and why. How long messages take, and for
 * how long there has been no leader, changes all the time, and alone is no news.
 *
 * No member keeps the others from being shown: of what it says only so much is taken that there is room for
 * all.
 *
 * The fields of a view:
 *
 *   time_us, wall_us  How long the sending process has run, and the time since 1970. Also in a "beat".
 *   live, name        True, and the node that sends the stream.
 *   nodes             All members, in the order of the configuration, each as in its reply to FAIRLEAD VIEW.
 *   committed         The highest index that any member knows to be committed.
 *   sampled           The stream has missed events, or entries that were never among the newest 64.
 *
 * The fields of a node:
 *
 *   name, up, voter   If `up` is false, the node does not answer, and all else has its last known value.
 *   problem           Only if not `up`: why its answer cannot be used. Empty if it has not been asked yet.
 *   unknown           True if there is no last known value. Only `name`, `up` and `problem` then say anything
 *                     about the node, and the other fields are placeholders. Otherwise it is absent.
 *   too_old           The version of a node before 0.11.0, which is `unknown` in all else. Otherwise absent.
 *   role              leader, candidate, precandidate, follower or down.
 *   witness           True if it has no state, so that `applied`, memory and clients mean nothing; else
 *                     absent.
 *   term, vote, leader  The last two are names, or empty.
 *   last, durable, commit, applied  Indexes of the log.
 *   first, log        The newest entries from index `first` on, each with its term, kind and text. The kind
 *                     is c (a command), m (members) or n (a new leader's empty entry, "snapshot" or "date").
 *                     Words that are not plain ASCII are quoted. Visible UTF-8 stays as it is, other bytes
 *                     are written as \xNN, and "..." marks a cut.
 *   keys              At most 48 keys that these entries changed, the last change first: see below.
 *   peers             Only of a leader. For each other member: match, next, progress (probe, stream or
 *                     stopped), round_trip_us, up, and this term's rejections and sent.
 *   counters          Since the process started: committed (requests), syncs and their total sync_us,
 *                     commits and their total commit_us. Now: clients, and bytes of memory and disk (log).
 *   vitals            memory_max and disk_max; 0: no limit. With a web port also its clients' commands in
 *                     the last second: writes, writes_p50_us, writes_p99_us, and the same for reads.
 *   health, damage    As in /status.json.
 *   fault, remedy     What hinders its serving, apart from an election, and what helps; else absent.
 *   founded, drained  All initial members have met; the node accepts no clients.
 *   leaderless_us     How long it has known no leader, at most since its start; 0 if it knows one.
 *   election_timeout_us, version, uptime_us
 *   web, https        The address of its web port if others can reach it, else empty; whether it has https.
 *   compacted         Entries up to this one are only in snapshots.
 *   snapshot, snapshot_size  The last entry and the bytes of the newest snapshot.
 *   jobs              Snapshots under way: kind (save, load, get or give), peer, index, time_us, and done of
 *                     size bytes. The size of a save is that of the previous snapshot, or 0.
 *   zone, preferred   Missing if they are not set.
 *
 * While the sending node cannot confirm its users, newer entries have an empty text, and their nodes lack
 * keys: see redact.c.
 *
 * Ignore the fields that only a playground fills (docs/reference/events.md).
 *
 * The fields of a key:
 *
 *   database, key     A key of more than 64 bytes is cut.
 *   id                Only if `key` does not show every byte: distinguishes keys that look the same.
 *   index             The entry that changed it last. It can be above `applied`, which is read earlier.
 *   type              As in the reply to TYPE; "none" if there is no such key now.
 *   count             Its fields, elements, members or entries; of a string, its bytes.
 *   value             The first of them, as a list of texts. A hash's field is followed by its value, and a
 *                     sorted set's member by its score. A stream has its newest entries first: each ID is
 *                     followed by the entry's names and values, as one text.
 *   groups, feed      Only of a stream: the number of its consumer groups, and a change feed's prefix.
 *
 * A text in `key` or `value` that was cut ends with an ellipsis (U+2026). Bytes that cannot be shown are
 * written as \xNN. */
#include "base/json.h"
#include "base/number.h"
#include "resp/json.h"
#include "resp/reply.h"
#include "web.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_MAX 2048 /* New ones in one message: all that 16 members tell in one answer each. */
#define KEPT 256        /* Events that a newcomer is told. */
#define MESSAGE_SIZE_MAX (8u << 20)
#define PROBLEM_SIZE 128
#define RETRY_MS 1000 /* After which a browser connects again. */

struct seen {
    char name[FL_NAME_MAX];
    bool is_up, is_witness;
    char *view; /* As it came, or as made for one that is down; from malloc. NULL: nothing is known. */
    char problem[PROBLEM_SIZE]; /* Of one that is down: why. */
    char too_old[24];           /* Its version, if that is why; else empty. */
    fl_index last;
    char boot[17];
    uint64_t next; /* Its next event; 0: the newest ones are wanted. */
};

struct event {
    double wall_us;
    char *text; /* From malloc. */
};

struct fl__cluster_view {
    struct seen members[FL_MEMBERS_MAX];
    uint32_t count;
    struct event fresh[EVENTS_MAX];
    uint32_t fresh_count;
    char *kept[KEPT]; /* A ring of those told; kept_next goes to its remainder. */
    uint64_t kept_next;
    fl_index committed;
    bool has_changed, is_sampled; /* Since the last message. */
};

struct fl__cluster_view *fl__cluster_view_create(void)
{
    return calloc(1, sizeof(struct fl__cluster_view));
}

void fl__cluster_view_destroy(struct fl__cluster_view *cluster)
{
    if (cluster == NULL)
        return;
    for (uint32_t k = 0; k < cluster->count; k++)
        free(cluster->members[k].view);
    for (uint32_t k = 0; k < cluster->fresh_count; k++)
        free(cluster->fresh[k].text);
    for (size_t k = 0; k < KEPT; k++)
        free(cluster->kept[k]);
    free(cluster);
}

/* The member of that name, a new one if there is room; NULL: there is none. */
static struct seen *member_named(struct fl__cluster_view *cluster, const char *name)
{
    for (uint32_t k = 0; k < cluster->count; k++)
        if (strcmp(cluster->members[k].name, name) == 0)
            return &cluster->members[k];
    if (cluster->count == FL_MEMBERS_MAX)
        return NULL;
    struct seen *seen = &cluster->members[cluster->count++];
    *seen = (struct seen){.is_up = false};
    snprintf(seen->name, sizeof seen->name, "%s", name);
    cluster->has_changed = true;
    return seen;
}

int64_t fl__cluster_view_since(struct fl__cluster_view *cluster, const char *name)
{
    const struct seen *seen = member_named(cluster, name);
    return seen != NULL && seen->next > 0 ? (int64_t)seen->next : -1;
}

/* ------------------------------------------------------------------------------------- what a member says */

static void keep_fresh(struct fl__cluster_view *cluster, const char *text)
{
    cJSON *json = cluster->fresh_count < EVENTS_MAX ? fl__validate_event(text) : NULL;
    char *copy = json != NULL ? strdup(text) : NULL;
    if (copy != NULL)
        cluster->fresh[cluster->fresh_count++] =
            (struct event){.wall_us = (double)fl__json_integer(json, "wall_us"), .text = copy};
    else
        cluster->is_sampled = true;
    cluster->has_changed = true;
    cJSON_Delete(json);
}

static void take_events(struct fl__cluster_view *cluster, struct seen *seen, const struct fl__seen *answer)
{
    bool is_new_life = seen->next > 0 && strcmp(seen->boot, answer->boot) != 0;
    snprintf(seen->boot, sizeof seen->boot, "%s", answer->boot);
    if (is_new_life) {
        seen->next = 1; /* What it told in this life so far is asked for next. */
        return;
    }
    uint64_t first = answer->next - answer->event_count;
    if (seen->next > 0 && first > seen->next)
        cluster->is_sampled = true;
    for (uint32_t k = 0; k < answer->event_count; k++)
        keep_fresh(cluster, answer->events[k]);
    seen->next = answer->next;
}

/* Nothing that such a member says is shown, except for its version. False: it is not too old. */
static bool take_too_old(struct fl__cluster_view *cluster, struct seen *seen, const cJSON *json)
{
    struct fl__problem problem;
    if (!fl__problem_of_version(&problem, fl__json_string(json, "version")))
        return false;
    fl__cluster_view_lost(cluster, seen->name, problem.text);
    fl__json_copy_string(json, "version", seen->too_old, sizeof seen->too_old);
    free(seen->view);
    seen->view = NULL;
    seen->next = 0;
    return true;
}

static bool take_view(struct fl__cluster_view *cluster, struct seen *seen, const char *text)
{
    cJSON *json = fl__validate_view(text, seen->name);
    if (take_too_old(cluster, seen, json)) {
        cJSON_Delete(json);
        return true;
    }
    char *view = json != NULL ? strdup(text) : NULL;
    if (view == NULL) {
        cJSON_Delete(json);
        return false;
    }
    fl_index first = fl__json_integer(json, "first");
    cluster->is_sampled = cluster->is_sampled || (seen->is_up && first > seen->last + 1);
    cluster->has_changed = true;
    seen->is_up = true;
    seen->too_old[0] = '\0';
    seen->last = fl__json_integer(json, "last");
    fl_index commit = fl__json_integer(json, "commit");
    if (commit > cluster->committed)
        cluster->committed = commit;
    free(seen->view);
    seen->view = view;
    cJSON_Delete(json);
    return true;
}

/* Nothing new, but newer: for those who come later. */
static void renew_view(struct seen *seen, const char *text)
{
    char *view = strcmp(seen->view, text) != 0 ? strdup(text) : NULL;
    if (view == NULL)
        return;
    free(seen->view);
    seen->view = view;
}

bool fl__cluster_view_take(struct fl__cluster_view *cluster, const char *name, const struct fl__seen *answer)
{
    struct seen *seen = member_named(cluster, name);
    if (seen == NULL || answer->next < answer->event_count)
        return false;
    bool is_old = seen->is_up && seen->view != NULL && fl__validate_is_same(seen->view, answer->view);
    if (is_old)
        renew_view(seen, answer->view);
    else if (!take_view(cluster, seen, answer->view))
        return false;
    if (seen->is_up)
        take_events(cluster, seen, answer);
    return true;
}

/* ---------------------------------------------------------------------------------- one that says nothing */

/* What it was last, as down; NULL: nothing is known, no memory, or it was too long that way. */
static char *make_down(const char *view)
{
    cJSON *json = fl__json_parse(view);
    if (json == NULL)
        return NULL;
    static const char *const changing[] = {"up", "role", "peers", "health", "jobs", "fault", "remedy"};
    for (size_t k = 0; k < sizeof changing / sizeof changing[0]; k++)
        cJSON_DeleteItemFromObjectCaseSensitive(json, changing[k]);
    cJSON_AddFalseToObject(json, "up");
    cJSON_AddStringToObject(json, "role", "down");
    cJSON_AddStringToObject(json, "health", "unknown");
    cJSON_AddArrayToObject(json, "peers");
    char *text = cJSON_PrintUnformatted(json);
    cJSON_Delete(json);
    if (text == NULL || strlen(text) <= FL__VIEW_SIZE_MAX)
        return text;
    free(text);
    return NULL;
}

void fl__cluster_view_lost(struct fl__cluster_view *cluster, const char *name, const char *why)
{
    char problem[PROBLEM_SIZE];
    struct seen *seen = member_named(cluster, name);
    snprintf(problem, sizeof problem, "%s", why);
    if (seen == NULL || (!seen->is_up && strcmp(seen->problem, problem) == 0))
        return;
    memcpy(seen->problem, problem, sizeof problem);
    seen->too_old[0] = '\0';
    cluster->has_changed = true;
    if (!seen->is_up)
        return;
    char *view = make_down(seen->view);
    free(seen->view);
    seen->view = view;
    seen->is_up = false;
}

void fl__cluster_view_set_witness(struct fl__cluster_view *cluster, const char *name, bool is_witness)
{
    struct seen *seen = member_named(cluster, name);
    if (seen != NULL)
        seen->is_witness = is_witness;
}

/* The placeholders for a member of which nothing is known, without the last brace. */
static void write_unknown(struct fl__reply *out, const struct seen *seen)
{
    fl__reply_print(
        out,
        "{\"name\":\"%s\",\"up\":false,\"paused\":false,\"voter\":true,\"role\":\"down\",\"term\":0,"
        "\"vote\":\"\",\"leader\":\"\",\"health\":\"unknown\",\"damage\":\"\",\"unknown\":true",
        seen->name);
    if (seen->is_witness)
        fl__reply_print(out, ",\"witness\":true");
    if (seen->too_old[0] != '\0') {
        fl__reply_print(out, ",\"too_old\":");
        fl__json_text(out, seen->too_old);
    }
    fl__reply_print(out, ",\"last\":0,\"durable\":0,\"commit\":0,\"applied\":0,\"first\":1,\"log\":[],"
                         "\"election_us\":-1,\"timeout_us\":-1,\"disk\":\"fast\",\"writes\":0,\"peers\":[]");
    fl__reply_print(out, ",\"counters\":{\"committed\":0,\"syncs\":0,\"sync_us\":0,\"commits\":0,"
                         "\"commit_us\":0,\"clients\":0,\"memory\":0,\"disk\":0}");
}

static void write_member(struct fl__reply *out, const struct seen *seen)
{
    if (seen->is_up) {
        fl__reply_raw(out, fl__bytes_of(seen->view));
        return;
    }
    if (seen->view != NULL) /* As make_down() made it, without its last brace. */
        fl__reply_raw(out, (struct fl__bytes){seen->view, strlen(seen->view) - 1});
    else
        write_unknown(out, seen);
    fl__reply_print(out, ",\"problem\":");
    fl__json_text(out, seen->problem);
    fl__reply_print(out, "}");
}

/* ----------------------------------------------------------------------------------------------- messages */

static void write_view(struct fl__cluster_view *cluster, const struct fl__caption *caption,
                       struct fl__reply *out)
{
    fl__reply_print(out, "event: view\ndata: {\"time_us\":%" PRIu64 ",\"wall_us\":%" PRIu64, caption->time_us,
                    caption->wall_us);
    fl__reply_print(out, ",\"live\":true,\"name\":\"%s\",\"nodes\":[", caption->name);
    for (uint32_t k = 0; k < cluster->count; k++) {
        fl__reply_print(out, "%s", k > 0 ? "," : "");
        write_member(out, &cluster->members[k]);
    }
    fl__reply_print(out, "],\"flying\":[],\"cut\":[],\"committed\":%" PRIu64, cluster->committed);
    fl__reply_print(out, ",\"broken\":[],\"options\":{},\"line\":0,\"sampled\":%s}\n\n",
                    cluster->is_sampled ? "true" : "false");
}

/* By the wall clock; those of one moment as they came, so that each member's own stay in order. */
static void sort_fresh(struct fl__cluster_view *cluster)
{
    for (uint32_t k = 1; k < cluster->fresh_count; k++) {
        struct event event = cluster->fresh[k];
        uint32_t at = k;
        for (; at > 0 && cluster->fresh[at - 1].wall_us > event.wall_us; at--)
            cluster->fresh[at] = cluster->fresh[at - 1];
        cluster->fresh[at] = event;
    }
}

static void write_events(struct fl__cluster_view *cluster, struct fl__reply *out)
{
    sort_fresh(cluster);
    for (uint32_t k = 0; k < cluster->fresh_count; k++) {
        char **place = &cluster->kept[cluster->kept_next++ % KEPT];
        fl__reply_print(out, "%s", k == 0 ? "event: events\ndata: [" : ",");
        fl__reply_raw(out, fl__bytes_of(cluster->fresh[k].text));
        free(*place);
        *place = cluster->fresh[k].text;
    }
    if (cluster->fresh_count > 0)
        fl__reply_print(out, "]\n\n");
    cluster->fresh_count = 0;
}

bool fl__cluster_view_tell(struct fl__cluster_view *cluster, const struct fl__caption *caption,
                           struct fl__reply *out)
{
    fl__reply_init(out, 2, MESSAGE_SIZE_MAX);
    if (!cluster->has_changed)
        return false;
    write_events(cluster, out);
    write_view(cluster, caption, out);
    cluster->has_changed = cluster->is_sampled =
        out->failed; /* Memory is short: perhaps not the next time. */
    return !out->failed;
}

bool fl__cluster_view_greet(struct fl__cluster_view *cluster, const struct fl__caption *caption,
                            struct fl__reply *out)
{
    uint64_t first = cluster->kept_next > KEPT ? cluster->kept_next - KEPT : 0;
    fl__reply_init(out, 2, MESSAGE_SIZE_MAX);
    fl__reply_print(out, "retry: %d\n\n", RETRY_MS);
    for (uint64_t k = first; k < cluster->kept_next; k++) {
        fl__reply_print(out, "%s", k == first ? "event: events\ndata: [" : ",");
        fl__reply_raw(out, fl__bytes_of(cluster->kept[k % KEPT]));
    }
    if (cluster->kept_next > 0)
        fl__reply_print(out, "]\n\n");
    write_view(cluster, caption, out);
    return !out->failed;
}
