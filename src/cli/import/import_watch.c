/* import_watch.c - notices changes of a source that cause no keyspace events, or hide keys from SCAN.
 *
 * A connection of its own asks for INFO before the first key is read, then every second, and once more after
 * the last key was read. A state that comes and goes between two looks, such as being a replica, is found by
 * what it leaves behind: counters of commands, and replication ids. CONFIG RESETSTAT clears the counters, so
 * it ends the import, too.
 *
 * No counter says which setting a CONFIG SET has changed. It may have been notify-keyspace-events, off and on
 * again. Operators and monitoring use CONFIG as a routine, so this does not end the import: it is a doubt,
 * which the exit code reports.
 *
 * In a Redis Cluster each look also asks who owns the slots. The import does not follow a resharding or a
 * fail-over: keys could move to a master that was read already, and a new master may lack writes.
 *
 * Invariant: an import ends with 0 only if a look after the last read has found no change and no doubt. */
#include "cli/import/import_watch.h"

#include "cli/import/import_follow.h"
#include "cli/import/import_probe.h"
#include "client/client.h"

#include <stdlib.h>
#include <string.h>

#define ASK_INFO "INFO all"
#define ASK_EVENTS "CONFIG GET notify-keyspace-events"
#define ASK_SLOTS "CLUSTER NODES"
#define DO_EVENTS "set notify-keyspace-events to EA, in the provider's console if the source is hosted"
#define NAMES_MAX 5
#define CHECK_US 1000000u
#define EVENT_CLASSES "g$lshzxet" /* What the letter A stands for, without modules. */

/* Commands after which the copy cannot be trusted, by their names in INFO commandstats. */
static const struct {
    const char *names[NAMES_MAX];
    const char *problem;
    bool is_for_shards; /* It matters only in a node of a Redis cluster. */
} watched[FL__WATCHED_COUNT] = {
    {{"flushall", "flushdb", "swapdb"}, "FLUSHALL, FLUSHDB or SWAPDB was used there meanwhile", false},
    {{"replicaof", "slaveof", "failover"}, "REPLICAOF or FAILOVER was used there meanwhile", false},
    {{"debug"}, "DEBUG was used there meanwhile, which can load or create keys", false},
    {{"migrate", "restore-asking", "cluster|setslot", "cluster|migrateslots", "cluster|syncslots"},
     "its Redis Cluster was resharded meanwhile",
     true},
    {{"sflush", "trimslots", "cluster|flushslot"},
     "the keys of some slots were removed there meanwhile",
     true},
};

/* ----------------------------------------------------------------------------------------------- one look */

/* 0 if INFO has no such field. */
static uint64_t number_of(const char *info, const char *name)
{
    const char *value = fl__info_field(info, name);
    return value != NULL ? strtoull(value, NULL, 10) : 0;
}

static uint64_t calls_of(const char *info, const char *command)
{
    char name[48];
    snprintf(name, sizeof name, "cmdstat_%s", command);
    const char *value = fl__info_field(info, name);
    return value != NULL && strncmp(value, "calls=", 6) == 0 ? strtoull(value + 6, NULL, 10) : 0;
}

static void copy_field(const char *info, const char *name, char *out, size_t size)
{
    const char *value = fl__info_field(info, name);
    value = value != NULL ? value : "";
    snprintf(out, size, "%.*s", (int)strcspn(value, "\r\n"), value);
}

static void read_state(const char *info, struct fl__source_state *state)
{
    char role[16], link[16];
    *state = (struct fl__source_state){.is_loading = number_of(info, "loading") != 0,
                                       .loaded_keys = number_of(info, "rdb_last_load_keys_loaded"),
                                       .unsaved_changes = number_of(info, "rdb_changes_since_last_save"),
                                       .connections = number_of(info, "total_connections_received"),
                                       .commands = number_of(info, "total_commands_processed"),
                                       .looks = calls_of(info, "info"),
                                       .config_sets = calls_of(info, "config|set"),
                                       .config_calls = calls_of(info, "config")};
    for (unsigned row = 0; row < FL__WATCHED_COUNT; row++) {
        for (unsigned k = 0; k < NAMES_MAX && watched[row].names[k] != NULL; k++)
            state->calls[row] += calls_of(info, watched[row].names[k]);
    }
    copy_field(info, "run_id", state->run, sizeof state->run);
    if (fl__info_field(info, "fairlead_version") != NULL) {
        state->is_loading = false; /* Its roles change with each election, and its keys do not. */
        return;
    }
    copy_field(info, "role", role, sizeof role);
    copy_field(info, "master_link_status", link, sizeof link);
    copy_field(info, "master_replid", state->history, sizeof state->history);
    copy_field(info, "master_replid2", state->earlier_history, sizeof state->earlier_history);
    state->is_replica = strcmp(role, "slave") == 0;
    state->is_cut_off = state->is_replica && strcmp(link, "up") != 0;
}

/* A master gets a new replication id when it is promoted, and keeps the one before as its second id. It also
 * gets a new one when its first replica connects, which is harmless; the second id is all zeros then. */
static const char *replication_change(const struct fl__source_state *before,
                                      const struct fl__source_state *now)
{
    const bool has_earlier = now->earlier_history[strspn(now->earlier_history, "0")] != '\0';
    if (now->is_replica && !before->is_replica)
        return "it has become a replica, and takes the keys of its new master";
    if (now->is_cut_off)
        return "it is a replica that has lost the connection to its master, and may lack keys";
    if (before->is_replica && (!now->is_replica || strcmp(now->history, before->history) != 0))
        return "it was a replica, and its master has changed or was restarted";
    if (has_earlier && strcmp(now->history, before->history) != 0)
        return "it was a replica of another server for a while";
    return NULL;
}

/* Why the copy cannot be trusted after these two looks; NULL: there is no reason. */
static const char *change_between(const struct fl__source_state *before, const struct fl__source_state *now,
                                  bool is_shard)
{
    const char *problem = replication_change(before, now);
    if (strcmp(now->run, before->run) != 0)
        return "it was restarted, or another server answers at its address";
    if (problem != NULL)
        return problem;
    /* Each look is a call of INFO, which the next look finds counted. */
    if (now->connections < before->connections || now->commands < before->commands ||
        (before->looks > 0 && now->looks <= before->looks))
        return "CONFIG RESETSTAT was used there meanwhile, which hides whether FLUSHALL or REPLICAOF was";
    for (unsigned row = 0; row < FL__WATCHED_COUNT; row++) {
        if (now->calls[row] != before->calls[row] && (is_shard || !watched[row].is_for_shards))
            return watched[row].problem;
    }
    if (now->is_loading || now->loaded_keys != before->loaded_keys)
        return "it has loaded its keys again, from its disk or from a master";
    return NULL;
}

/* Whether all changes cause keyspace events, by the answer to ASK_EVENTS. */
static bool has_all_events(const struct fl__answer *answer)
{
    const char *letters = fl__part_holds(answer, 0, "$$") ? fl__text_at(answer, 2) : "";
    return strchr(letters, 'E') != NULL &&
           (strchr(letters, 'A') != NULL || strspn(EVENT_CLASSES, letters) == strlen(EVENT_CLASSES));
}

/* -------------------------------------------------------------------------------------------- the watcher */

static bool fail_changed(struct fl__source_watch *watch, const char *problem)
{
    watch->source->has_changed = true;
    return fl__source_fail(watch->source, "%s", problem);
}

/* An error in reply to a request that a look needs ends the import. */
static enum fl__source_outcome require(struct fl__source_watch *watch, const struct fl__source *connection,
                                       enum fl__source_outcome outcome)
{
    if (outcome == FL__ANSWERED || outcome == FL__BROKEN)
        return outcome;
    watch->source->problem = connection->problem;
    watch->source->has_changed |= connection->has_changed;
    return FL__FAILED;
}

static enum fl__source_outcome ask(struct fl__source_watch *watch, struct fl__source *connection,
                                   const char *command)
{
    return require(watch, connection, fl__source_query(connection, command));
}

/* Waits for the events that were sent so far, and checks that the expected ones are among them. */
static enum fl__source_outcome await_events(struct fl__source_watch *watch)
{
    struct fl__followed *followed = watch->followed;
    const enum fl__source_outcome outcome = followed != NULL ? fl__followed_catch_up(followed) : FL__ANSWERED;
    if (outcome != FL__ANSWERED || followed == NULL)
        return outcome;
    const char *missing = watch->event_check == FL__EVENTS_BY_PROBE ? fl__probe_missing(followed) : NULL;
    if (missing != NULL)
        (void)fl__source_fail(watch->source, "it does not report all changes: a test caused no \"%s\" event",
                              missing);
    else if (watch->event_check == FL__EVENTS_UNCHECKED && watch->has_writes && !followed->has_events)
        (void)fl__source_fail(watch->source, "its keys change, and it sends no keyspace events");
    else
        return FL__ANSWERED;
    watch->source->advice = DO_EVENTS;
    return FL__FAILED;
}

/* Finds out how to check the source's events, and checks them for the first time. */
static bool begin_event_checks(struct fl__source_watch *watch)
{
    struct fl__source *source = watch->source;
    const uint64_t requests = source->requests;
    /* After the counters were read, so that no CONFIG SET fits between the two. */
    enum fl__source_outcome outcome = fl__source_query(source, ASK_EVENTS);
    watch->own_config_calls = source->requests - requests;
    watch->event_check = FL__EVENTS_BY_CONFIG;
    if (outcome == FL__ANSWERED && fl__part_holds(&source->talk.answer, 0, "$$")) {
        if (has_all_events(&source->talk.answer))
            return await_events(watch) != FL__FAILED;
        source->advice = DO_EVENTS;
        return fl__source_fail(watch->source,
                               "it does not report all changes: CONFIG SET notify-keyspace-events EA");
    }
    if (outcome != FL__FAILED)
        outcome = fl__probe_send(watch->followed, source);
    watch->event_check = outcome == FL__ANSWERED ? FL__EVENTS_BY_PROBE : FL__EVENTS_UNCHECKED;
    return outcome != FL__FAILED && await_events(watch) != FL__FAILED;
}

bool fl__source_watch_open(struct fl__source_watch *watch, struct fl__source *source, bool needs_events)
{
    watch->source = source;
    fl__source_duplicate(&watch->connection, source);
    watch->connection.asks_once = true;
    if (ask(watch, source, ASK_INFO) != FL__ANSWERED)
        return false;
    read_state(fl__text_at(&source->talk.answer, 0), &watch->state);
    watch->check_at = fl__now() + CHECK_US;
    if (watch->state.is_loading || watch->state.is_cut_off)
        return fl__source_fail(watch->source, watch->state.is_loading
                                                  ? "it is loading its keys, and may lack some"
                                                  : "it is a replica without its master, and may lack keys");
    if (source->is_part) {
        if (ask(watch, source, ASK_SLOTS) != FL__ANSWERED)
            return false;
        watch->slots = fl__slot_map_read(fl__text_at(&source->talk.answer, 0));
    }
    if (!needs_events)
        return true;
    if (source->is_master && !watch->state.is_replica)
        return begin_event_checks(watch);
    source->advice = "name a master; or stop all writes to the source, and leave out --follow";
    return fl__source_fail(watch->source, "only the master of a Redis, or a Redis Cluster, can be followed");
}

void fl__source_watch_close(struct fl__source_watch *watch)
{
    fl__source_close(&watch->connection);
}

/* Compares the answer to ASK_INFO with the look before. */
static bool take_state(struct fl__source_watch *watch)
{
    struct fl__source_state now;
    read_state(fl__text_at(&watch->connection.talk.answer, 0), &now);
    const char *problem = change_between(&watch->state, &now, watch->source->is_part);
    if (problem != NULL)
        return fail_changed(watch, problem);
    /* Before version 7, Redis counts all subcommands of CONFIG together. */
    if (watch->event_check != FL__EVENTS_NOT_NEEDED &&
        (now.config_sets != watch->state.config_sets ||
         now.config_calls > watch->state.config_calls + watch->own_config_calls))
        watch->has_doubt = true;
    watch->has_writes = watch->has_writes || now.unsaved_changes > watch->state.unsaved_changes;
    watch->state = now;
    watch->own_config_calls = 0;
    return true;
}

static enum fl__source_outcome check_slots(struct fl__source_watch *watch)
{
    const enum fl__source_outcome outcome = ask(watch, &watch->connection, ASK_SLOTS);
    if (outcome != FL__ANSWERED)
        return outcome;
    const struct fl__slot_map now = fl__slot_map_read(fl__text_at(&watch->connection.talk.answer, 0));
    if (now.digest == watch->slots.digest && !now.is_migrating)
        return FL__ANSWERED;
    (void)fail_changed(watch, "its Redis Cluster was resharded meanwhile, or had a fail-over");
    return FL__FAILED;
}

static enum fl__source_outcome check_setting(struct fl__source_watch *watch)
{
    struct fl__source *own = &watch->connection;
    watch->own_config_calls++;
    const enum fl__source_outcome outcome = ask(watch, own, ASK_EVENTS);
    if (outcome != FL__ANSWERED || has_all_events(&own->talk.answer))
        return outcome;
    (void)fail_changed(watch, "notify-keyspace-events was changed there meanwhile, and changes may not "
                              "have been reported: CONFIG SET notify-keyspace-events EA");
    return FL__FAILED;
}

static enum fl__source_outcome check_events(struct fl__source_watch *watch)
{
    struct fl__source *own = &watch->connection;
    enum fl__source_outcome outcome = watch->event_check == FL__EVENTS_BY_CONFIG ? check_setting(watch)
                                      : watch->event_check == FL__EVENTS_BY_PROBE
                                          ? fl__probe_send(watch->followed, own)
                                          : FL__ANSWERED;
    if (outcome == FL__REFUSED) /* The source takes no more probes, perhaps because its memory is full. */
        watch->event_check = FL__EVENTS_UNCHECKED;
    else if (outcome != FL__ANSWERED)
        return watch->event_check == FL__EVENTS_BY_PROBE ? require(watch, own, outcome) : outcome;
    outcome = await_events(watch);
    if (outcome != FL__BROKEN)
        return outcome;
    (void)fl__source_fail(own, "the connection for keyspace events does not answer");
    return require(watch, own, fl__source_lose(own));
}

bool fl__source_watch_check(struct fl__source_watch *watch, bool is_last)
{
    if (!is_last && fl__now() < watch->check_at)
        return true;
    watch->is_checked = false;
    enum fl__source_outcome outcome = ask(watch, &watch->connection, ASK_INFO);
    if (outcome == FL__ANSWERED && !take_state(watch))
        return false;
    if (outcome == FL__ANSWERED && watch->slots.owners > 0)
        outcome = check_slots(watch);
    if (outcome == FL__ANSWERED)
        outcome = check_events(watch);
    if (outcome != FL__ANSWERED)
        return outcome == FL__BROKEN;
    fl__source_note_progress(&watch->connection);
    watch->is_checked = true;
    watch->check_at = fl__now() + CHECK_US;
    return true;
}
