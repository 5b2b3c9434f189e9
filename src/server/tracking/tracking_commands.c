/* tracking_commands.c - CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO. */
#include "keyspace/store/call.h"
#include "resp/limits.h"
#include "server/connection/client.h"
#include "server/connection/pending.h"
#include "server/state/server.h"
#include "server/tracking/tracker.h"
#include "server/tracking/tracking.h"

#define CLIENT_PREFIXES_MAX 1024 /* Each new prefix of a client is compared with all its others. */
#define CLIENT_PREFIXES_SIZE_MAX (256u << 10)
#define NODE_PREFIXES_MAX (1u << 18)
#define NODE_PREFIXES_MEMORY_MAX (64u << 20)
#define SHOWN_SIZE_MAX 128
#define ERROR_SWITCH "disabling tracking for this client, and then re-enabling it with a different mode."
#define ERROR_OVERLAP "Prefixes for a single client must not overlap."

/* The options of CLIENT TRACKING. */
struct request {
    struct fl__client *receiver; /* NULL: no REDIRECT. */
    bool is_bcast, is_optin, is_optout, is_noloop;
    uint32_t prefix_count; /* Of all that were given; the list has the first ones. */
    size_t prefixes_size;
    struct fl__bytes prefixes[CLIENT_PREFIXES_MAX];
};

static bool refuse(struct fl__reply *reply, const char *error)
{
    fl__reply_error(reply, error);
    return false;
}

/* ------------------------------------------------------------------------------------------------ parsing */

static bool parse_redirect(struct fl_server *server, struct fl__bytes text, struct request *request,
                           struct fl__reply *reply)
{
    int64_t id;
    if (request->receiver != NULL)
        return refuse(reply, "ERR A client can only redirect to a single other client");
    if (!fl__number_parse(text, &id))
        return refuse(reply, FL__ERROR_INTEGER);
    request->receiver = fl__client_by_id(server, id);
    return (request->receiver != NULL && !request->receiver->closing) ||
           refuse(reply, "ERR The client ID you want redirect to does not exist");
}

static void add_prefix(struct request *request, struct fl__bytes prefix)
{
    if (request->prefix_count < CLIENT_PREFIXES_MAX)
        request->prefixes[request->prefix_count] = prefix;
    request->prefix_count++;
    request->prefixes_size += prefix.size;
}

/* False: an error was replied. */
static bool parse(struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count,
                  struct request *request, struct fl__reply *reply)
{
    for (uint32_t k = 3; k < arg_count; k++) {
        const bool has_value = k + 1 < arg_count;
        if (fl__bytes_is(args[k], "redirect") && has_value) {
            if (!parse_redirect(server, args[++k], request, reply))
                return false;
        } else if (fl__bytes_is(args[k], "prefix") && has_value) {
            add_prefix(request, args[++k]);
        } else if (fl__bytes_is(args[k], "bcast")) {
            request->is_bcast = true;
        } else if (fl__bytes_is(args[k], "optin")) {
            request->is_optin = true;
        } else if (fl__bytes_is(args[k], "optout")) {
            request->is_optout = true;
        } else if (fl__bytes_is(args[k], "noloop")) {
            request->is_noloop = true;
        } else {
            return refuse(reply, FL__ERROR_SYNTAX);
        }
    }
    return true;
}

/* ----------------------------------------------------------------------------------------------- checking */

/* In these checks, `tracker` is NULL if tracking is off, and false means that an error was replied. */
static bool check_mode(const struct fl__tracker *tracker, const struct request *request,
                       struct fl__reply *reply)
{
    if (!request->is_bcast && request->prefix_count > 0)
        return refuse(reply, "ERR PREFIX option requires BCAST mode to be enabled");
    if (tracker != NULL && (tracker->mode == FL__TRACKS_BCAST) != request->is_bcast)
        return refuse(reply, "ERR You can't switch BCAST mode on/off before " ERROR_SWITCH);
    if (request->is_bcast && (request->is_optin || request->is_optout))
        return refuse(reply, "ERR OPTIN and OPTOUT are not compatible with BCAST");
    if (request->is_optin && request->is_optout)
        return refuse(reply, "ERR You can't specify both OPTIN mode and OPTOUT mode");
    if (tracker != NULL && ((request->is_optin && tracker->mode == FL__TRACKS_OPTOUT) ||
                            (request->is_optout && tracker->mode == FL__TRACKS_OPTIN)))
        return refuse(reply, "ERR You can't switch OPTIN/OPTOUT mode before " ERROR_SWITCH);
    return true;
}

static bool check_limits(const struct fl__prefix_table *table, const struct fl__tracker *tracker,
                         const struct request *request, struct fl__reply *reply)
{
    const uint32_t count = request->prefix_count + (tracker != NULL ? tracker->prefix_count : 0);
    const size_t size = request->prefixes_size + (tracker != NULL ? tracker->prefixes_size : 0);
    if (count > CLIENT_PREFIXES_MAX || size > CLIENT_PREFIXES_SIZE_MAX)
        return refuse(reply,
                      "ERR a client may have 1024 prefixes, with 256 KiB in all; use fewer and shorter "
                      "ones" FL__TOO_BIG);
    if (table->count + request->prefix_count >= NODE_PREFIXES_MAX ||
        table->memory + request->prefixes_size > NODE_PREFIXES_MEMORY_MAX)
        return refuse(reply, "ERR the clients of one node may have 262144 prefixes, with 64 MiB in all; use "
                             "fewer ones, or another node" FL__TOO_BIG);
    return true;
}

/* Lists a tracker's prefixes in the order of their bytes, and returns their number. */
static uint32_t list_prefixes(const struct fl__tracker *tracker,
                              struct fl__bytes out[CLIENT_PREFIXES_MAX + 1])
{
    uint32_t count = 0;
    if (tracker == NULL)
        return 0;
    const struct fl__prefix_table *table = &tracker->client->server->tracking->prefixes;
    for (uint32_t k = 0; k < table->count && count < tracker->prefix_count; k++)
        if (table->list[k].tracker == tracker)
            out[count++] = table->list[k].bytes;
    return count;
}

static int shown_size(struct fl__bytes bytes)
{
    return (int)(bytes.size < SHOWN_SIZE_MAX ? bytes.size : SHOWN_SIZE_MAX);
}

static bool check_overlap(struct fl__bytes prefix, const struct fl__bytes *others, uint32_t count,
                          const char *kind, struct fl__reply *reply)
{
    for (uint32_t k = 0; k < count; k++) {
        if (!fl__prefixes_overlap(prefix, others[k]))
            continue;
        fl__reply_error_format(reply, "ERR Prefix '%.*s' overlaps with %s prefix '%.*s'. " ERROR_OVERLAP,
                               shown_size(prefix), prefix.data, kind, shown_size(others[k]), others[k].data);
        return false;
    }
    return true;
}

/* BCAST without PREFIX adds the empty prefix, unless the client has it. Redis lets that one overlap. */
static bool check_prefixes(const struct fl__tracker *tracker, struct request *request,
                           struct fl__reply *reply)
{
    struct fl__bytes existing[CLIENT_PREFIXES_MAX + 1];
    const uint32_t existing_count = list_prefixes(tracker, existing), count = request->prefix_count;
    for (uint32_t k = 0; k < count; k++)
        if (!check_overlap(request->prefixes[k], existing, existing_count, "an existing", reply) ||
            !check_overlap(request->prefixes[k], request->prefixes + k + 1, count - k - 1, "another provided",
                           reply))
            return false;
    if (count == 0 && (existing_count == 0 || existing[0].size > 0))
        add_prefix(request, fl__bytes_of(""));
    return true;
}

/* ----------------------------------------------------------------------------------------------- commands */

/* Within a transaction, a change applies to the commands after it. These are part of the call that runs. */
static void update(struct fl__client *client)
{
    fl__tracker_update(client->tracker);
    if (!client->in_exec || client->first == NULL)
        return;
    client->first->tracks_reads = client->tracks_reads;
    client->tracker->has_caching_flag = false;
    fl__tracker_update(client->tracker);
}

/* False: no memory, and tracking is off. */
static bool turn_on(struct fl__client *client, const struct request *request)
{
    if (client->tracker == NULL && !fl__tracker_create(client))
        return false;
    struct fl__tracker *tracker = client->tracker;
    for (uint32_t k = 0; k < request->prefix_count; k++) {
        if (!fl__prefix_table_add(&client->server->tracking->prefixes, tracker, request->prefixes[k])) {
            fl__tracking_stop(client);
            return false;
        }
        tracker->prefix_count++;
        tracker->prefixes_size += request->prefixes[k].size;
    }
    tracker->receiver = request->receiver != NULL ? request->receiver : client;
    tracker->redirect_id = request->receiver != NULL ? request->receiver->id : 0;
    tracker->receiver->is_redirect_target |= request->receiver != NULL;
    tracker->is_broken = false;
    tracker->is_noloop = request->is_noloop;
    tracker->mode = request->is_bcast    ? FL__TRACKS_BCAST
                    : request->is_optin  ? FL__TRACKS_OPTIN
                    : request->is_optout ? FL__TRACKS_OPTOUT
                                         : FL__TRACKS_READS;
    update(client);
    return true;
}

void fl__local_client_tracking(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    struct request request = {0};
    if (!parse(client->server, args, arg_count, &request, reply))
        return;
    if (fl__bytes_is(args[2], "off")) {
        fl__tracking_stop(client);
        fl__reply_ok(reply);
        return;
    }
    if (!fl__bytes_is(args[2], "on")) {
        fl__reply_error(reply, FL__ERROR_SYNTAX);
        return;
    }
    if (!check_mode(client->tracker, &request, reply) ||
        (request.is_bcast &&
         (!check_limits(&client->server->tracking->prefixes, client->tracker, &request, reply) ||
          !check_prefixes(client->tracker, &request, reply))))
        return;
    if (turn_on(client, &request))
        fl__reply_ok(reply);
    else
        fl__error(reply, FL__CODE_NO_MEMORY, "memory could not be allocated; tracking is off");
}

void fl__local_client_caching(struct fl__client *client, struct fl__reply *reply,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__tracker *tracker = client->tracker;
    const bool is_yes = fl__bytes_is(args[2], "yes");
    (void)arg_count;
    if (tracker == NULL) {
        fl__reply_error(reply,
                        "ERR CLIENT CACHING can be called only when the client is in tracking mode with "
                        "OPTIN or OPTOUT mode enabled");
    } else if (!is_yes && !fl__bytes_is(args[2], "no")) {
        fl__reply_error(reply, FL__ERROR_SYNTAX);
    } else if (is_yes && tracker->mode != FL__TRACKS_OPTIN) {
        fl__reply_error(reply,
                        "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
    } else if (!is_yes && tracker->mode != FL__TRACKS_OPTOUT) {
        fl__reply_error(reply,
                        "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
    } else {
        tracker->has_caching_flag = true;
        update(client);
        fl__reply_ok(reply);
    }
}

/* As in Redis, the flag of CLIENT CACHING lasts through other subcommands of CLIENT, and through a
 * transaction. */
void fl__tracking_call_ends(struct fl__client *client, struct fl__bytes name)
{
    struct fl__tracker *tracker = client->tracker;
    if (tracker == NULL || !tracker->has_caching_flag || client->multi != NULL ||
        fl__bytes_is(name, "client"))
        return;
    tracker->has_caching_flag = false;
    fl__tracker_update(tracker);
}

int64_t fl__tracking_redirect(const struct fl__client *client)
{
    return client->tracker != NULL ? (int64_t)client->tracker->redirect_id : -1;
}

const char *fl__tracking_flags(const struct fl__client *client)
{
    const struct fl__tracker *tracker = client->tracker;
    if (tracker == NULL)
        return "";
    if (tracker->mode == FL__TRACKS_BCAST)
        return tracker->is_broken ? "tRB" : "tB";
    return tracker->is_broken ? "tR" : "t";
}

void fl__local_client_getredir(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    (void)args, (void)arg_count;
    fl__reply_integer(reply, fl__tracking_redirect(client));
}

static void put_flags(struct fl__reply *reply, const struct fl__tracker *tracker)
{
    static const char *const modes[] = {
        [FL__TRACKS_OPTIN] = "optin", [FL__TRACKS_OPTOUT] = "optout", [FL__TRACKS_BCAST] = "bcast"};
    static const char *const reversals[] = {
        [FL__TRACKS_OPTIN] = "caching-yes", [FL__TRACKS_OPTOUT] = "caching-no", [FL__TRACKS_BCAST] = NULL};
    const char *flags[5] = {tracker != NULL ? "on" : "off"};
    size_t count = 0;
    if (tracker != NULL) {
        flags[1] = modes[tracker->mode];
        flags[2] = tracker->has_caching_flag ? reversals[tracker->mode] : NULL;
        flags[3] = tracker->is_noloop ? "noloop" : NULL;
        flags[4] = tracker->is_broken ? "broken_redirect" : NULL;
    }
    for (size_t k = 0; k < sizeof flags / sizeof *flags; k++)
        if (flags[k] != NULL)
            flags[count++] = flags[k];
    fl__reply_set(reply, count);
    for (size_t k = 0; k < count; k++)
        fl__reply_text(reply, flags[k]);
}

void fl__local_client_trackinginfo(struct fl__client *client, struct fl__reply *reply,
                                   const struct fl__bytes *args, uint32_t arg_count)
{
    struct fl__bytes prefixes[CLIENT_PREFIXES_MAX + 1];
    const uint32_t count = list_prefixes(client->tracker, prefixes);
    (void)args, (void)arg_count;
    fl__reply_map(reply, 3);
    fl__reply_text(reply, "flags");
    put_flags(reply, client->tracker);
    fl__reply_text(reply, "redirect");
    fl__reply_integer(reply, fl__tracking_redirect(client));
    fl__reply_text(reply, "prefixes");
    fl__reply_array(reply, count);
    for (uint32_t k = 0; k < count; k++)
        fl__reply_bulk(reply, prefixes[k]);
}
