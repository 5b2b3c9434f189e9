/* import.c - `import`: copies all keys of a Redis, or of an RDB file, into the cluster.
 *
 * One thread, which waits for both sides at once. What was read and not taken yet is limited: then the source
 * is not read from. The masters of a Redis Cluster follow each other, and so do the databases of each: the
 * next one begins when all of the one before is done.
 *
 * With --follow, what has changed is copied afterwards, in rounds of the same kind. A key is in one round at
 * a time, so an older value never comes behind a newer one. */
#include "cli/import/import.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/import/import_file.h"
#include "cli/import/import_probe.h"
#include "cli/import/local_store.h"
#include "cli/query/remedy.h"
#include "keyspace/entry/levels.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define PILE_MAX (32u << 20) /* Bytes that wait for the cluster; above, the source waits. */
#define TURN_MS 50
#define LOOK_SHARE                                                                                           \
    5 /* Looks at the servers take at most a fifth of the time, however many and far they are. */
#define TELL_US 100000u /* From one look at the progress to the next. */
#define DO_AGAIN "empty the cluster with FLUSHALL, and begin again"
#define DOUBT                                                                                                \
    "another client has used CONFIG in the source, and may have turned keyspace events off for a moment"
#define UNCHECKED                                                                                            \
    "the source allows neither CONFIG GET nor a test of its keyspace events, so some may be missing"

/* ---------------------------------------------------------------------------------------------- beginning */

static int say_source(const struct fl__import *import)
{
    const struct fl__source *source = import->failed;
    const struct fl__problem *problem = &source->problem;
    const bool has_refused = fl__problem_is_reply(problem);
    const bool is_master = import->named.is_part && source != &import->named;
    fl__say_error(FL__CODE_SOURCE, "keys cannot be read from %s%s", source->address,
                  is_master ? ", a master of the Redis Cluster" : "");
    /* The advice after the semicolon is for the nodes of a cluster. */
    fl__say_fact("now", "%.*s", (int)strcspn(problem->text, problem->tls == FL__TLS_OTHER_CA ? ";" : ""),
                 problem->text);
    if (source->advice != NULL)
        fl__say_fact("do", "%s", source->advice);
    else if (problem->cause == FL__CAUSE_NOPERM || problem->cause == FL__CAUSE_NOPERM_KEY)
        fl__say_fact("do",
                     "give the source's user this permission, or name another one with --from-user NAME");
    else if (fl__problem_is_denial(problem))
        fl__say_fact("do", "--from-password-file FILE, and --from-user NAME if it is not the default user's");
    else if (problem->tls == FL__TLS_OTHER_NAME)
        fl__say_fact("do", "give the host name in its certificate: --from-tls-name HOST");
    else if (!has_refused && !source->is_known && is_master)
        fl__say_fact(
            "do",
            "start that master, or run the command where the addresses in CLUSTER SLOTS can be reached");
    else if (!has_refused && !source->is_known && source->asker.keys == NULL)
        fl__say_fact("do",
                     "name the Redis port of a server that runs; if it encrypts, as rediss://HOST:PORT or "
                     "with --from-tls-ca FILE");
    else if (!has_refused && !source->is_known)
        fl__say_fact("do", "name the TLS port of a running server, and its CA with --from-tls-ca FILE");
    return has_refused || source->is_known ? FL__EXIT_REFUSED : FL__EXIT_UNREACHABLE;
}

/* Waits for an election, if one is under way. The cluster must be able to take all kinds of values. */
static int open_cluster(struct fl__route *route, const struct fl__command_line *call)
{
    const fl_time_us until = fl__now() + fl__settings_number(&call->settings, "timeout");
    route->talk.interrupts = -1;
    const int code = fl__route_open(route, &call->settings, FL__ROUTE_TO_LEADER);
    if (code != FL__EXIT_OK)
        return code;
    if (fl__route_find(route, UINT64_MAX, until) != FL__ROUTE_FOUND)
        return fl__route_say_none(route, "the cluster takes no keys now; none was copied");
    if (route->level == route->level_known)
        return FL__EXIT_OK;
    fl__say_error(FL__CODE_NODE_REFUSED, "the cluster may not know all kinds of values yet");
    fl__say_fact("now", "an upgrade is not complete");
    fl__say_fact("do", "%s upgrade check%s", call->program, FL__REMEDY_OPTIONS(&route->survey));
    return FL__EXIT_REFUSED;
}

/* ------------------------------------------------------------------------------------------------ copying */

/* Changed keys that were not asked for yet. */
static uint64_t count_behind(const struct fl__import *import)
{
    uint64_t behind = 0;
    for (unsigned k = 0; k < import->server_count; k++)
        behind += import->servers[k].followed.behind;
    return behind;
}

/* Why some changes may have had no event; NULL: there is no such doubt. */
static const char *doubt_of(const struct fl__import *import)
{
    for (unsigned k = 0; k < import->server_count; k++) {
        const struct fl__source_watch *watch = &import->servers[k].watch;
        if (watch->has_doubt || watch->event_check == FL__EVENTS_UNCHECKED)
            return watch->has_doubt ? DOUBT : UNCHECKED;
    }
    return NULL;
}

void fl__import_fail(struct fl__import *import, struct fl__source *source)
{
    if (import->failed == NULL && (source->has_changed || !(import->is_stopped || import->is_ended)))
        import->failed = source;
}

static bool goes_on(const struct fl__import *import)
{
    return import->to.exit == FL__EXIT_OK && !import->is_stopped && import->failed == NULL;
}

static void tell(struct fl__import *import)
{
    const struct fl__tally_sheet *sheet = &import->sheet;
    struct fl__job job = {.kind = "import",
                          .done =
                              fl__sheet_copied(sheet) + fl__sheet_left(sheet) + sheet->expired + sheet->feeds,
                          .size = import->total,
                          .time_us = fl__now() - import->began_at};
    if (import->is_quiet || fl__now() - import->told_at < TELL_US)
        return;
    if (sheet->is_first_over)
        job = (struct fl__job){.kind = "changes",
                               .done = sheet->changes,
                               .size = sheet->changes + count_behind(import),
                               .time_us = fl__now() - import->first_over_at};
    if (import->value.kind[0] != '\0') {
        job = import->value;
        job.time_us = fl__now() - import->value_began_at;
    }
    import->told_at = fl__now();
    fl__progress_tell(&import->progress, &job);
}

static void on_interrupt(struct fl__import *import)
{
    struct signalfd_siginfo info;
    if (read(import->interrupts, &info, sizeof info) != sizeof info)
        return;
    if (info.ssi_signo == SIGTERM || import->is_stopped || import->is_ending) {
        import->is_ended = true;
        import->to.exit = FL__EXIT_REFUSED;
        return;
    }
    import->is_stopped = !import->sheet.is_first_over;
    import->is_ending = !import->is_stopped;
    for (unsigned k = 0; k < import->server_count; k++)
        import->servers[k].followed.is_ending = import->is_ending;
}

static bool reads(const struct fl__import *import)
{
    return goes_on(import) && import->pile.size < PILE_MAX && !fl__source_is_done(import->source);
}

static struct pollfd poll_of(const struct fl__talk *talk, bool is_wanted)
{
    if (!is_wanted || !talk->is_open)
        return (struct pollfd){.fd = -1};
    return (struct pollfd){.fd = talk->socket, .events = (short)(POLLIN | fl__talk_events(talk))};
}

/* Looks at the servers for which that is due; if `is_last`, at all. Returns whether all have answered. */
static bool watch_servers(struct fl__import *import, bool is_last)
{
    const fl_time_us began_at = fl__now();
    bool is_checked = true;
    if (!is_last && began_at < import->look_at)
        return false;
    for (unsigned k = 0; k < import->server_count && import->failed == NULL; k++) {
        struct fl__import_server *server = &import->servers[k];
        if (!fl__source_watch_check(&server->watch, is_last))
            fl__import_fail(import, &server->source);
        is_checked = is_checked && server->watch.is_checked;
    }
    import->look_at = began_at + (is_checked ? LOOK_SHARE * (fl__now() - began_at) : 0);
    if (import->failed == NULL && !import->has_warned && doubt_of(import) != NULL) {
        import->has_warned = true; /* Now, while the user can begin again without any downtime. */
        fl__progress_end(&import->progress);
        fprintf(stderr, "warning: %s\n", doubt_of(import));
    }
    return is_checked && import->failed == NULL;
}

/* A turn ends early when the next attempt to reach the source is due. */
static int wait_ms(const struct fl__import *import)
{
    const struct fl__source *source = import->source;
    const fl_time_us now = fl__now();
    if (import->sheet.is_check && fl__source_is_done(source))
        return 0;
    if (source->talk.is_open)
        return TURN_MS;
    if (source->retry_at <= now)
        return reads(import) ? 0 : TURN_MS;
    const fl_time_us left_ms = (source->retry_at - now) / 1000 + 1;
    return left_ms < TURN_MS ? (int)left_ms : TURN_MS;
}

static void wait_and_serve(struct fl__import *import)
{
    struct pollfd *polls = import->polls, *lanes = polls + 2, *events = lanes + FL__LANES;
    polls[0] = (struct pollfd){.fd = import->interrupts, .events = POLLIN};
    polls[1] = poll_of(&import->source->talk, reads(import));
    for (unsigned k = 0; k < FL__LANES; k++)
        lanes[k] = poll_of(&import->to.lanes[k].talk, true);
    for (unsigned k = 0; k < import->server_count; k++)
        events[k] = poll_of(&import->servers[k].followed.connection.talk, goes_on(import));
    if (poll(polls, 2 + FL__LANES + import->server_count, wait_ms(import)) < 0)
        return;
    if (polls[0].revents != 0)
        on_interrupt(import);
    if ((polls[1].revents & ~POLLOUT) != 0 && !fl__source_hear(import->source))
        fl__import_fail(import, import->source);
    for (unsigned k = 0; k < import->server_count && import->failed == NULL; k++) {
        if (events[k].revents != 0 && !fl__followed_hear(&import->servers[k].followed))
            fl__import_fail(import, &import->servers[k].source);
    }
    for (unsigned k = 0; k < FL__LANES; k++) {
        if (lanes[k].revents != 0)
            fl__destination_serve(&import->to, &import->to.lanes[k], lanes[k].revents);
    }
    if (goes_on(import))
        (void)watch_servers(import, false);
}

/* Between two attempts to reach a source. */
static bool wait_for_source(void *owner)
{
    wait_and_serve(owner);
    return goes_on(owner);
}

bool fl__import_carry(struct fl__import *import)
{
    struct fl__destination *to = &import->to;
    import->source->heard_at = fl__now();
    while (to->exit == FL__EXIT_OK && (reads(import) || !fl__destination_is_done(to))) {
        if (!reads(import))
            import->source->heard_at = fl__now(); /* It is not silent: nobody listens. */
        else if (!fl__source_ask(import->source))
            fl__import_fail(import, import->source);
        fl__destination_send(to);
        tell(import);
        wait_and_serve(import);
    }
    return goes_on(import);
}

bool fl__import_drain(struct fl__import *import, size_t size)
{
    for (;;) {
        fl__destination_send(&import->to);
        tell(import);
        if (!goes_on(import) || import->pile.size <= size)
            return goes_on(import);
        wait_and_serve(import);
    }
}

bool fl__import_piece(struct fl__import *import, struct fl__parcel *parcel)
{
    if (parcel == NULL || parcel->draft.failed) {
        fl__parcel_release(parcel);
        snprintf(import->to.refusal, sizeof import->to.refusal, FL__NO_MEMORY);
        return goes_on(import);
    }
    parcel->is_piece = true;
    fl__pile_add(&import->pile, parcel);
    return fl__import_carry(import);
}

bool fl__import_command(struct fl__import *import, struct fl__draft *command)
{
    struct fl__parcel *parcel = fl__parcel_create(import->to.route.database);
    if (parcel != NULL) {
        parcel->draft = *command;
        parcel->keys[parcel->count++].size = command->size;
    } else {
        fl__draft_release(command);
    }
    return fl__import_piece(import, parcel);
}

/* Whether the cluster has such a database. If it has not, the keys are counted as left behind. */
static bool begin_base(struct fl__import *import, struct fl__import_server *server, unsigned base,
                       uint64_t keys)
{
    struct fl__destination *to = &import->to;
    import->source = &server->source;
    if (fl__destination_begin(to, base))
        return true;
    if (to->exit == FL__EXIT_OK && keys > 0) {
        fl__sheet_leave_base(&import->sheet, base, keys, to->problem);
        server->followed.is_ignored[base] = true;
    }
    return false;
}

/* Copies the keys that the source is to ask for, if it `is_ready` to. */
static void copy_keys(struct fl__import *import, bool is_ready)
{
    if (!is_ready)
        fl__import_fail(import, import->source);
    else if (fl__import_carry(import))
        (void)fl__import_large(import);
}

static void copy_server(struct fl__import *import, struct fl__import_server *server)
{
    struct fl__source *source = &server->source;
    for (unsigned base = 0; base < FL__SOURCE_BASES && goes_on(import); base++) {
        /* The main database is read in any case, because some proxies leave the keys out of INFO. */
        const bool is_wanted = source->sizes[base] > 0 || base == source->only_base;
        if (is_wanted && begin_base(import, server, base, source->sizes[base]))
            copy_keys(import, fl__source_begin(source, base));
    }
    fl__seen_keys_release(&source->seen);
}

/* The keys of one database that have changed. */
static void copy_changes(struct fl__import *import, struct fl__import_server *server)
{
    struct fl__source *source = &server->source;
    unsigned base;
    if (!fl__followed_take(&server->followed, &base))
        fl__import_fail(import, source);
    else if (begin_base(import, server, base, source->count))
        copy_keys(import, fl__source_select(source, base));
    else
        fl__source_forget(source);
}

/* The masters of a Redis Cluster have the same libraries. */
static void copy_libraries(struct fl__import *import)
{
    import->source = &import->servers[0].source;
    if (goes_on(import) && fl__destination_begin(&import->to, 0))
        fl__import_libraries(import);
}

/* Once nothing writes to the source any more: catches up with the changes that cause no event. */
static void copy_unannounced(struct fl__import *import)
{
    copy_libraries(import);
    for (unsigned k = 0; k < import->server_count; k++) {
        if (!fl__followed_add_groups(&import->servers[k].followed))
            fl__import_fail(import, &import->servers[k].source);
    }
}

/* Until the user says that no more changes will come, and a look after the last read has brought none. */
static void follow(struct fl__import *import)
{
    import->sheet.is_first_over = true;
    import->first_over_at = fl__now();
    for (bool is_last_round = false; goes_on(import);) {
        if (import->is_ending && !is_last_round) {
            is_last_round = true;
            copy_unannounced(import);
        }
        if (is_last_round && count_behind(import) == 0 && watch_servers(import, true) &&
            count_behind(import) == 0)
            return;
        tell(import);
        if (count_behind(import) == 0 && goes_on(import))
            wait_and_serve(import);
        for (unsigned k = 0; k < import->server_count && goes_on(import); k++) {
            if (import->servers[k].followed.behind > 0)
                copy_changes(import, &import->servers[k]);
        }
    }
}

/* ------------------------------------------------------------------------------------------------- ending */

static void say_copied(const struct fl__import *import)
{
    char kinds[320];
    const uint64_t copied = fl__sheet_copied(&import->sheet);
    fl__sheet_kinds(&import->sheet, kinds, sizeof kinds);
    if (import->is_quiet)
        return;
    printf("%s key%s ", FL__COUNT_TEXT(copied), copied == 1 ? "" : "s");
    if (import->sheet.is_check)
        printf("would be copied from %s", import->named.address);
    else
        printf("copied from %s in %s", import->named.address, FL__TIME_TEXT(fl__now() - import->began_at));
    printf("%s%s\n", copied > 0 ? ": " : "", kinds);
    if (import->sheet.libraries > 0)
        printf("  and %s librar%s of functions\n", FL__COUNT_TEXT(import->sheet.libraries),
               import->sheet.libraries == 1 ? "y" : "ies");
    if (import->sheet.is_check)
        fl__check_say_memory(import);
    if (import->sheet.expired > 0)
        printf("  %s key%s had expired, and %s left out\n", FL__COUNT_TEXT(import->sheet.expired),
               import->sheet.expired == 1 ? "" : "s", import->sheet.expired == 1 ? "was" : "were");
    if (import->sheet.feeds > 0)
        printf("  %s change feed%s left out: FEED LIST in the source shows what to create here\n",
               FL__COUNT_TEXT(import->sheet.feeds), import->sheet.feeds == 1 ? " was" : "s were");
    if (import->sheet.has_idempotence)
        printf("  XADD IDMP state is not copied: retries can add duplicates; run XCFGSET again\n");
    if (import->named.is_part)
        printf("  the source is a Redis Cluster with %u master%s\n", import->server_count,
               import->server_count == 1 ? "" : "s");
    if (import->follows && goes_on(import))
        printf(
            "  changes are copied, too, until Ctrl-C: press it when nothing writes to the source any more\n");
    fflush(stdout);
}

static void warn_of_evictions(struct fl__import *import)
{
    if (!import->is_ended && !import->sheet.is_check)
        fl__import_evictions_warn(&import->evictions, &import->to.route.known, &import->to.route.asker);
}

static void say_followed(const struct fl__import *import)
{
    if (import->sheet.is_first_over && !import->is_quiet)
        printf("%s change%s copied since: the cluster has all that the source has%s%s\n",
               FL__COUNT_TEXT(import->sheet.changes), import->sheet.changes == 1 ? "" : "s",
               import->url.has_database ? " in that database" : "",
               import->evictions.count > 0 ? ", except the evicted keys" : "");
}

/* How far it came, and how to go on. */
static int say_stopped(const struct fl__import *import)
{
    const struct fl__tally_sheet *sheet = &import->sheet;
    char copied[32];
    const char *keys = fl__grouped(fl__sheet_copied(sheet), copied);
    if (sheet->is_first_over) {
        fl__say_error(FL__CODE_NOT_COPIED, "changes are copied no more, and the last ones may be missing");
        fl__say_fact("now", "it was stopped after %s keys and %s changes; %s more changes are known", keys,
                     FL__COUNT_TEXT(sheet->changes), FL__COUNT_TEXT(count_behind(import)));
    } else {
        fl__say_error(FL__CODE_NOT_COPIED, "not all keys were read, and so not all were copied");
        fl__say_fact("now", "it was stopped after %s of %s keys", keys, FL__COUNT_TEXT(import->total));
    }
    fl__say_fact("do", import->follows ? DO_AGAIN : "run it again, with --replace");
    return FL__EXIT_REFUSED;
}

static int say_changed(const struct fl__import *import)
{
    fl__say_error(FL__CODE_COPY_UNSURE, "the copy may differ from %s, whose keys may have changed unseen",
                  import->failed->address);
    fl__say_fact("now", "%s", import->failed->problem.text);
    fl__say_fact("do", import->follows ? DO_AGAIN
                                       : "remove the copied keys (FLUSHALL, if the cluster has no "
                                         "others), and begin again");
    return FL__EXIT_REFUSED;
}

static int say_doubt(const char *doubt)
{
    fl__say_error(FL__CODE_COPY_UNSURE,
                  "all keyspace events were followed, but some changes may have had none");
    fl__say_fact("now", "%s", doubt);
    fl__say_fact("do", "if you know that notify-keyspace-events was EA all the time, the copy is complete");
    fl__say_fact("or", DO_AGAIN);
    return FL__EXIT_DEGRADED;
}

static int finish(struct fl__import *import)
{
    const struct fl__destination *to = &import->to;
    fl__check_say_remarks(import);
    fl__sheet_complain(&import->sheet);
    const bool lacks_names = fl__check_say_lacking(import);
    if (import->failed != NULL && import->failed->has_changed)
        return say_changed(import);
    if (import->failed != NULL) {
        const int code = say_source(import);
        fl__say_fact("do", import->follows ? DO_AGAIN : "run it again, with --replace");
        return code;
    }
    if (import->is_stopped || import->is_ended)
        return say_stopped(import);
    if (to->exit != FL__EXIT_OK) {
        fl__say_error(FL__CODE_NOT_COPIED, "not all keys were read, and so not all were copied");
        fl__say_fact("now", "the cluster: %s", to->problem);
        fl__say_fact("do", "%s", to->advice != NULL ? to->advice : "run it again, with --replace");
        return to->exit;
    }
    if (doubt_of(import) != NULL)
        return say_doubt(doubt_of(import));
    if (fl__sheet_left(&import->sheet) > 0 || import->sheet.libraries_left.count > 0 || lacks_names)
        return FL__EXIT_DEGRADED;
    say_followed(import);
    return FL__EXIT_OK;
}

/* Ctrl-C, and SIGTERM, by which a service manager ends it. */
static int open_interrupts(void)
{
    const int file = fl__interrupts();
    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGINT);
    sigaddset(&mask, SIGTERM);
    if (file < 0 || signalfd(file, &mask, 0) < 0 || sigprocmask(SIG_BLOCK, &mask, NULL) != 0)
        return -1;
    return file;
}

/* What the user should know about the source before the copy begins. */
static void say_notes(const struct fl__import *import)
{
    uint64_t other_keys = 0;
    bool is_probed = false, lacks_statistics = false;
    for (unsigned k = 0; k < import->server_count; k++) {
        const struct fl__import_server *server = &import->servers[k];
        other_keys += server->source.other_keys;
        is_probed = is_probed || server->watch.event_check == FL__EVENTS_BY_PROBE;
        lacks_statistics =
            lacks_statistics || (server->watch.state.looks == 0 && !server->source.is_fairlead);
    }
    if (other_keys > 0)
        fprintf(stderr,
                "warning: the URL names database %u, so %s key%s in other databases will not be copied\n",
                import->url.database, FL__COUNT_TEXT(other_keys), other_keys == 1 ? "" : "s");
    if (lacks_statistics)
        fprintf(stderr,
                "warning: the source has no INFO commandstats, so FLUSHALL, FLUSHDB or SWAPDB during the "
                "import would go unnoticed\n");
    if (is_probed && !import->is_quiet)
        printf(
            "the source does not allow CONFIG GET: its keyspace events are tested with a temporary key, " FL__PROBE_PREFIX
            "*\n");
}

static bool begin(struct fl__import *import)
{
    import->interrupts = open_interrupts();
    import->began_at = fl__now();
    if (import->interrupts < 0 || !fl__value_new_cluster_id(import->to.run)) {
        fl__say_error(FL__CODE_SYSTEM, "the system provides no %s",
                      import->interrupts < 0 ? "file descriptor" : "random numbers");
        return false;
    }
    return true;
}

static int copy_file(struct fl__import *import, const char *path)
{
    struct pollfd polls[2 + FL__LANES];
    import->named.address = path;
    import->named.is_known = true;
    import->source = &import->named;
    if (!fl__import_file_open(import) || !begin(import))
        return FL__EXIT_REFUSED;
    import->polls = polls;
    fl__import_file_copy(import);
    import->polls = NULL;
    fl__progress_end(&import->progress);
    say_copied(import);
    warn_of_evictions(import);
    const int code = finish(import);
    return fl__import_file_say_if_partial(import) && code == FL__EXIT_OK ? FL__EXIT_DEGRADED : code;
}

static int copy_all(struct fl__import *import)
{
    if (!begin(import))
        return FL__EXIT_REFUSED;
    say_notes(import);
    for (unsigned k = 0; k < import->server_count; k++) {
        struct fl__source *source = &import->servers[k].source;
        source->wait = wait_for_source;
        source->owner = import;
        for (unsigned base = 0; base < FL__SOURCE_BASES; base++)
            import->total += source->sizes[base];
    }
    for (unsigned k = 0; k < import->server_count; k++)
        copy_server(import, &import->servers[k]);
    copy_libraries(import);
    for (unsigned k = 0; k < import->server_count && import->sheet.is_check && goes_on(import); k++)
        fl__check_server(import, &import->servers[k].source);
    while (!import->follows && goes_on(import) && !watch_servers(import, true))
        wait_and_serve(import);
    fl__progress_end(&import->progress);
    say_copied(import);
    warn_of_evictions(import);
    if (import->follows && goes_on(import)) {
        follow(import);
        fl__progress_end(&import->progress);
        warn_of_evictions(import);
    }
    return finish(import);
}

static void release(struct fl__import *import)
{
    fl__import_close(import);
    fl__key_set_release(&import->sheet.told);
    fl__destination_close(&import->to);
    fl__route_release(&import->to.route);
    fl__pile_release(&import->pile);
    fl__import_file_close(import->file);
    fl__local_store_destroy(import->to.local);
    free(import);
}

static int open_local(struct fl__import *import)
{
    import->sheet.is_check = true;
    import->to.local = fl__local_store_create();
    return import->to.local != NULL || fl__say_errno(FL__CODE_SYSTEM, "the check cannot begin")
               ? FL__EXIT_OK
               : FL__EXIT_REFUSED;
}

static int act(const struct fl__command_line *call)
{
    struct fl__import *import = calloc(1, sizeof *import);
    if (import == NULL)
        return FL__EXIT_REFUSED;
    import->is_quiet = fl__settings_flag(&call->settings, "quiet");
    import->follows = import->sheet.is_followed = fl__settings_flag(&call->settings, "follow");
    import->named.replaces = import->follows || fl__settings_flag(&call->settings, "replace");
    import->to.sheet = &import->sheet;
    import->to.pile = &import->pile;
    int code = fl__settings_flag(&call->settings, "check") ? open_local(import)
                                                           : open_cluster(&import->to.route, call);
    fl__import_evictions_begin(&import->evictions, &import->to.route.known);
    if (code == FL__EXIT_OK && fl__import_is_file(call->arguments[0]))
        code = copy_file(import, call->arguments[0]);
    else if (code == FL__EXIT_OK && (code = fl__import_read_login(import, call)) == FL__EXIT_OK)
        code = fl__import_open(import) ? copy_all(import) : say_source(import);
    release(import);
    return code;
}

static int run_for_file(const struct fl__command_line *call)
{
    static const char *const names[] = {"from-password-file", "from-user",     "from-tls-ca",
                                        "from-tls-name",      "from-tls-cert", "from-tls-key"};
    const char *option = fl__settings_flag(&call->settings, "follow") ? "follow" : NULL;
    for (size_t k = 0; k < sizeof names / sizeof *names && option == NULL; k++)
        option = fl__settings_text(&call->settings, names[k]) != NULL ? names[k] : NULL;
    if (option == NULL)
        return act(call);
    fl__say_error(FL__CODE_USAGE, "--%s is for a running server, and the source is a file", option);
    fl__say_fact("do", "leave the option out, or name the server as HOST:PORT");
    return FL__EXIT_USAGE;
}

static int run_import(const struct fl__command_line *call)
{
    struct fl__source_url url;
    if (fl__settings_flag(&call->settings, "check") && fl__settings_flag(&call->settings, "follow"))
        return fl__say_usage("--check reads the source once, and cannot --follow it",
                             "leave one of them out");
    if (fl__import_is_file(call->arguments[0]))
        return run_for_file(call);
    const char *problem = fl__source_url_parse(call->arguments[0], &url);
    if (problem == NULL)
        return act(call);
    fl__say_error(FL__CODE_USAGE, "the source is not a Redis address: %s", problem);
    if (strstr(call->arguments[0], "://") == NULL) /* The name is not printed: it may hold a password. */
        fl__say_fact("now", "there is no file of that name either");
    fl__say_fact("want",
                 "HOST:PORT, such as 127.0.0.1:6379, or redis[s]://[USER:PASSWORD@]HOST[:PORT][/DATABASE]");
    fl__say_fact("or", "the directory of a Redis, such as /var/lib/redis; or an RDB file");
    return FL__EXIT_USAGE;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option import_options[] = {
    {.name = "check", .kind = FL__FLAG, .help = "write nothing; say what would not arrive or not work"},
    {.name = "replace", .kind = FL__FLAG, .help = "overwrite keys that already exist in the cluster"},
    {.name = "follow", .kind = FL__FLAG, .help = "copy changes, too, until Ctrl-C; replaces keys"},
    {.section = "Source",
     .name = "from-password-file",
     .kind = FL__PATH,
     .help = "file with the password of the source"},
    {.name = "from-user",
     .kind = FL__PATH,
     .value = "NAME",
     .shown = "default",
     .help = "ACL user of the password"},
    {.name = "from-tls-ca", .kind = FL__PATH, .help = "use TLS with this CA of the source's certificate"},
    {.name = "from-tls-name",
     .kind = FL__HOST,
     .shown = "its host",
     .help = "host name in the source's certificate"},
    {.name = "from-tls-cert", .kind = FL__PATH, .help = "certificate, if the source asks for one"},
    {.name = "from-tls-key", .kind = FL__PATH, .help = "private key of that certificate"},
    ROW_NODE_UNDER("Cluster"),
    ROW_CLUSTER_DIR,
    ROW_TIMEOUT("10s"),
    ROW_PASSWORD,
    ROW_QUIET_UNDER("Output"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_import = {
    .name = "import",
    .arguments = "HOST:PORT|URL|FILE",
    .takes_url = true,
    .summary = "copy all keys of a Redis, RDB or AOF file",
    .options = import_options,
    .run = run_import,
    .notes =
        "The source is a running Redis 5 to 8 or Valkey 8 or 9, any node of a Redis Cluster, or a node of another Fairlead\n"
        "cluster. A URL is redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS. All databases are copied,\n"
        "unless the URL names one, with the times to live of their keys. The source's data are not changed.\n\n"
        "The source can also be an RDB file of these servers, such as dump.rdb, or their append-only file (AOF): the\n"
        "directory appendonlydir, or a single file. All of it is checked before the first key is written. Keys that have\n"
        "expired are left out. An AOF is replayed in this process, which needs memory for all of its keys.\n"
        "If you name the server's directory, such as /var/lib/redis, the command takes the newer of the two.\n\n"
        "--check needs no cluster. It reports the keys that would not be copied, the memory that each node will need, and\n"
        "the commands in use that Fairlead lacks. It exits with 5 if something will certainly not work. What it cannot\n"
        "decide, it lists as unchecked.\n\n"
        "Keys that the cluster has already stay as they are, and the command names the first of them. With --replace\n"
        "they are written over. You can stop the command (Ctrl-C) and run it again with --replace.\n\n"
        "What applications write to the source meanwhile may be missing in the cluster. To lose nothing, stop them,\n"
        "run the command, and start them again with the cluster's address. With --follow, you can stop them later:\n"
        "the command then goes on and copies each change, until you end it with Ctrl-C. For this, the source must be a\n"
        "master or a Redis Cluster, with the setting notify-keyspace-events EA.\n\n"
        "Exit: 0 all keys were copied, 1 it was refused or stopped, or the source changed in a way that cannot be\n"
        "followed, 3 the cluster has no leader, 4 the source or the cluster does not answer, 5 all were read, and some\n"
        "could not be copied, a function cannot run here, or changes may have been missed.",
};
