/* archive.c - runs an archiver beside the simulated cluster: see archive.h.
 *
 * The archiver's functions wait for the disk, and waiting runs a world. So the archiver has a world of its
 * own, in which the disk takes no time. The clock there runs faster than the cluster's, so that a short run
 * has many syncs and files. */
#include "sim/restore/archive.h"

#include "base/cluster_id.h"
#include "host/archive/archiver.h"
#include "host/node/faults.h"
#include "host/node/host.h"
#include "log/records.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"
#include "sim/restore/archive_rules.h"
#include "sim/restore/committed_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ARCHIVE_CHANCE 700 /* In a thousand runs with a restore. */
#define EXTRA_RESTORE_CHANCE 400
#define DIRECTORY "archive"
#define PATIENCE_US FL__SECOND /* For the answer to one request. */
#define SNAPSHOT_PAUSE_US (300 * FL__MILLISECOND)
#define KEPT_US (50 * FL__SECOND) /* A node keeps entries for a minute, on a clock that may be fast. */
#define SHORT_TURNS_MAX 3         /* A node notices a shortage within so many turns. */
#define PLANS_PER_AUDIT 4

/* One call of fl__archive_feed(). */
struct request {
    struct fl__sim_archive *archive; /* NULL: nobody waits for the answer any more. */
    const struct fl_node *node;      /* The node that was asked. Valid only until it has answered. */
    bool is_answered;
    int result;
    uint8_t *batch;
    size_t size;
};

/* What a node's process was last told of the archiver's position. */
struct hold {
    uint64_t boot;
    fl_index index; /* 0: nothing. */
    fl_time_us told_at;
    bool is_owed;         /* The node had these entries then, and no compaction was under way. */
    uint32_t short_turns; /* It has kept them for so many turns while it was short of room, */
    fl_time_us turned_at; /* the last of which had this time. */
};

struct fl__sim_archive {
    struct fl_sim_life *life;
    struct fl__chance chance;
    struct fl__committed_log log;
    struct hold holds[FL__LIFE_NODES_MAX];
    uint64_t wall_base_us;

    /* Drawn for the run. */
    uint32_t speed;        /* Of the archiver's clock, as a multiple of the cluster's. */
    uint32_t fault_chance; /* At each step, in a thousand. */
    fl_time_us pause_max_us;
    struct fl__archiver_options options;

    /* The archiver's machine and process. */
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io; /* NULL: no process runs. */
    struct fl__archiver *archiver;
    fl_time_us act_at, snapshot_at;

    struct request *request; /* NULL: none is open. */
    fl_time_us asked_at;
    uint32_t node;        /* The one that is being asked. */
    uint32_t failures;    /* Of nodes, since the last usable answer. */
    bool has_compacted;   /* One of those nodes has compacted the next entry. */
    fl_index backed_up;   /* The newest backup of this cluster. */
    uint64_t complete_us; /* What the archiver would have told a node after its last step. */
};

void fl__archive_draw(struct fl_sim_life *life)
{
    struct fl__chance chance = fl__chance_begin(life->plan.seed, FL__STREAM_ARCHIVE);
    const struct fl__world_settings *world = &life->plan.world;
    const bool may_add_restore = life->plan.has_releases && !life->disaster.is_drawn &&
                                 !(life->options->without >> FL_SIM_RESTORE & 1);
    if (may_add_restore && fl__chance_is(&chance, EXTRA_RESTORE_CHANCE)) {
        life->disaster.kinds[life->disaster.left++] = FL_SIM_RESTORE;
        life->disaster.is_drawn = true;
    }
    bool has_restore = false;
    for (uint32_t k = 0; k < life->disaster.left; k++)
        has_restore |= life->disaster.kinds[k] == FL_SIM_RESTORE;
    /* The other nodes join the restored one, and nodes do not join over slow links and disks. */
    if (!has_restore || world->link_rate > 0 || world->disk_rate > 0 ||
        !fl__chance_is(&chance, ARCHIVE_CHANCE))
        return;
    struct fl__sim_archive *archive = life->archive = fl__memory_take(sizeof *archive);
    archive->life = life;
    archive->speed = (uint32_t)fl__chance_octave(&chance, 1, 64);
    archive->fault_chance = (uint32_t)fl__chance_octave(&chance, 2, 100);
    archive->pause_max_us = fl__chance_octave(&chance, 10, 200) * FL__MILLISECOND;
    archive->options.directory = DIRECTORY;
    archive->options.backup_after_size = fl__chance_octave(&chance, 4096, 4 << 20);
    archive->options.file_us = fl__chance_octave(&chance, 1, 60) * FL__SECOND;
    archive->world = fl__world_create(fl__chance_below(&chance, UINT32_MAX));
    archive->disk = fl__disk_create();
    (void)fl__disk_make_directory(archive->disk, DIRECTORY);
    (void)fl__disk_sync_directory(archive->disk, "");
    struct fl_io *io = fl__memory_create(archive->world, archive->disk);
    archive->wall_base_us = io->vtable->wall_clock_us(io);
    fl__memory_destroy(io);
    archive->chance = chance;
}

bool fl__archive_awaits_decision(const struct fl_sim_life *life)
{
    if (!life->archive)
        return false;
    const struct fl__committed_log *log = &life->archive->log;
    const bool awaits_skip = life->fatal_entries && log->skip_count == 0;
    const bool awaits_switch = life->plan.has_releases && log->switch_count == 0;
    const bool awaits_level = life->upgrade.from != 0 && life->upgrade.act_at != FL__NEVER;
    return awaits_skip || awaits_switch || awaits_level;
}

static void tell(const struct fl__sim_archive *archive, bool is_detail, const char *what, fl_index index)
{
    char text[160];
    (void)snprintf(text, sizeof text, "its archiver %s entry %" PRIu64, what, index);
    fl__life_tell(&archive->life->nodes[archive->node], "user", is_detail, text);
}

/* ------------------------------------------------------------------------------------------------- audits */

int fl__archive_open_history(struct fl_sim_life *life, struct fl_io *io, bool is_node,
                             struct fl__archive_judge *judge, struct fl_error_report *report)
{
    char id[33];
    fl__cluster_id_text(life->cluster_id, id);
    *judge = (struct fl__archive_judge){
        .life = life, .log = &life->archive->log, .wall_base_us = life->archive->wall_base_us};
    const struct fl__history_options options = {.cluster = is_node ? NULL : id};
    const int result =
        fl__history_open(&judge->history, io, is_node ? life->directory : DIRECTORY, &options, report);
    if (result == FL_OK)
        judge->history->options.cluster = NULL; /* The text ends with this function. */
    return result;
}

static void fail(const struct fl__sim_archive *archive, const char *what, const char *why)
{
    char text[400];
    (void)snprintf(text, sizeof text, "B11: %s: %.300s", what, why);
    fl__life_fail(archive->life, FL__RULE_B11, text);
}

/* What a power failure might leave of the archive now. */
static struct fl__disk *copy_after_power_loss(struct fl__sim_archive *archive)
{
    static const enum fl__survival ways[] = {FL__SURVIVES_NONE, FL__SURVIVES_PREFIX, FL__SURVIVES_SOME};
    const enum fl__survival way = ways[fl__chance_below(&archive->chance, 3)];
    const uint64_t choices =
        way == FL__SURVIVES_PREFIX ? fl__disk_unsure_parts(archive->disk) + 1 : UINT32_MAX;
    return fl__disk_after_power_loss(archive->disk, way, fl__chance_below(&archive->chance, choices));
}

static void audit(struct fl__sim_archive *archive)
{
    struct fl__disk *disk = copy_after_power_loss(archive);
    struct fl_io *io = fl__memory_create(archive->world, disk);
    struct fl__archive_judge judge;
    struct fl__restore_plan plan;
    struct fl_error_report report;
    const int result = fl__archive_open_history(archive->life, io, false, &judge, &report);
    if (result == FL_OK) {
        fl__archive_rules_check_entries(&judge);
        if (archive->complete_us != 0)
            fl__archive_rules_check_complete(&judge, archive->complete_us);
        for (uint32_t k = 0; k < PLANS_PER_AUDIT; k++)
            (void)fl__archive_rules_plan(&judge, fl__archive_rules_draw_target(&judge, &archive->chance),
                                         &plan);
    } else if (result != FL_ENOMEM) {
        fail(archive, "the archive cannot be opened", report.text);
    }
    fl__history_close(judge.history);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
}

/* -------------------------------------------------------------------------------------------- the process */

static void free_request(struct request *request)
{
    free(request->batch);
    free(request);
}

static void drop_request(struct fl__sim_archive *archive)
{
    if (archive->request && archive->request->is_answered)
        free_request(archive->request);
    else if (archive->request)
        archive->request->archive = NULL;
    archive->request = NULL;
}

static void close_process(struct fl__sim_archive *archive)
{
    drop_request(archive);
    (void)fl__archiver_close(archive->archiver);
    fl__memory_destroy(archive->io);
    archive->archiver = NULL;
    archive->io = NULL;
}

/* The process ends in order, unless its engine has crashed. The power may fail too. */
static void end_process(struct fl__sim_archive *archive)
{
    struct fl__chance *chance = &archive->chance;
    if (archive->archiver)
        tell(archive, false, fl__memory_is_crashed(archive->io) ? "CRASHES after" : "stops after",
             fl__archiver_last(archive->archiver));
    close_process(archive);
    if (fl__chance_is(chance, 600)) {
        struct fl__disk *found = copy_after_power_loss(archive);
        fl__disk_destroy(archive->disk);
        archive->disk = found;
    }
    const uint64_t absence_ms =
        fl__chance_is(chance, 250) ? fl__chance_from(chance, 500, 4000) : fl__chance_octave(chance, 1, 300);
    archive->act_at = fl__life_now(archive->life) + absence_ms * FL__MILLISECOND;
}

static int start_process(struct fl__sim_archive *archive)
{
    struct fl_error_report report;
    archive->io = archive->options.io = archive->options.source_io =
        fl__memory_create(archive->world, archive->disk);
    if (fl__chance_is(&archive->chance, 4 * archive->fault_chance))
        fl__memory_crash_at(archive->io, fl__chance_octave(&archive->chance, 1, 64));
    memcpy(archive->options.cluster_id, archive->life->cluster_id, sizeof archive->options.cluster_id);
    archive->failures = 0;
    archive->has_compacted = false;
    archive->backed_up = 0;
    const int result = fl__archiver_open(&archive->archiver, &archive->options, &report);
    if (result == FL_OK)
        tell(archive, false, "starts after", fl__archiver_last(archive->archiver));
    else if (result != FL_ENOMEM && !fl__memory_is_crashed(archive->io))
        fail(archive, "the archiver does not start", report.text);
    return result;
}

/* ------------------------------------------------------------------------------------------------ backups */

static bool can_answer(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && node->node && !fl__memory_is_crashed(node->io) &&
           !fl__node_is_paused(node);
}

/* A snapshot from before the cluster's beginning has the id of its predecessor. */
static void save_backup(struct fl__sim_archive *archive)
{
    struct fl_sim_life *life = archive->life;
    const struct fl__life_node *node = &life->nodes[fl__chance_below(&archive->chance, life->plan.count)];
    char path[FL__PATH_MAX], id[33];
    size_t size, unused;
    if (!can_answer(node) || fl__life_is_hurt(node) || node->had_wrong_state)
        return;
    const fl_index index = fl__node_status_of(node).snapshot;
    fl__snapshot_path(life->directory, index, false, path, sizeof path);
    const uint8_t *bytes = fl__disk_bytes(node->disk, path, &size);
    if (!bytes || index <= archive->backed_up || index <= life->disaster.inherited.first) {
        if (fl__life_now(life) >= archive->snapshot_at && fl_node_snapshot(node->node) == FL_OK)
            archive->snapshot_at = fl__life_now(life) + SNAPSHOT_PAUSE_US;
        return;
    }
    fl__cluster_id_text(life->cluster_id, id);
    (void)snprintf(path, sizeof path, DIRECTORY "/fairlead-20260101T000000Z-%.8s-%" PRIu64 ".backup", id,
                   index);
    if (!fl__disk_bytes(archive->disk, path, &unused))
        fl__disk_overwrite(archive->disk, path, 0, bytes, size);
    archive->backed_up = index;
    fl__archiver_note_backup(archive->archiver, index);
    tell(archive, false, "saves a backup of", index);
}

/* ----------------------------------------------------------------------------------------------- requests */

static void on_answer(void *context, int result, const void *batch, size_t size)
{
    struct request *request = context;
    fl_assert(!request->is_answered);
    if (!request->archive) {
        free_request(request);
        return;
    }
    request->is_answered = true;
    request->result = result;
    if (result == FL_OK) {
        /* The node may die in the step in which it commits and answers, before after_step() sees it. */
        fl__committed_log_look(&request->archive->log, request->node);
        request->batch = memcpy(fl__memory_take(size), batch, size);
        request->size = size;
    }
}

/* Notes the position that the node learns from a request. */
static void note_hold(struct fl__sim_archive *archive, const struct fl__life_node *member, fl_index first)
{
    const struct fl_node *node = member->node;
    const fl_index index = first != 0 ? first - 1 : node->status.commit;
    const bool is_at_rest = !node->snapshots.is_noting && !fl__wal_is_freeing(node->wal);
    const bool can_continue = node->raft && fl__node_may(node, FL__USE_LOG) && index <= node->status.commit &&
                              index >= node->status.compacted && index >= fl__wal_compacted(node->wal) &&
                              index >= node->wall.known_from;
    archive->holds[member->number] = (struct hold){.boot = node->boot,
                                                   .index = index,
                                                   .told_at = fl__life_now(archive->life),
                                                   .is_owed = can_continue && is_at_rest};
}

/* As in cli/backup/follow.c, the archiver accepts a gap only when each node has failed once. */
static int leave_node(struct fl__sim_archive *archive)
{
    drop_request(archive);
    fl__archiver_reset_request(archive->archiver);
    archive->node = (archive->node + 1) % archive->life->plan.count;
    if (++archive->failures < archive->life->plan.count)
        return FL_OK;
    const bool has_gap = archive->has_compacted;
    archive->failures = 0;
    archive->has_compacted = false;
    if (!has_gap)
        return FL_OK;
    fl__mark(archive->life->result, FL__MARK_ARCHIVE_GAP);
    tell(archive, false, "accepts a GAP after", fl__archiver_last(archive->archiver));
    return fl__archiver_accept_gap(archive->archiver);
}

static int send_request(struct fl__sim_archive *archive)
{
    const struct fl__life_node *node = &archive->life->nodes[archive->node];
    if (!can_answer(node))
        return leave_node(archive);
    const struct fl__archive_request asked = fl__archiver_request(archive->archiver);
    struct request *request = archive->request = fl__memory_take(sizeof *request);
    request->archive = archive;
    request->node = node->node;
    archive->asked_at = fl__life_now(archive->life);
    note_hold(archive, node, asked.first);
    fl__archive_feed(node->node, &asked, on_answer, request);
    if (request->is_answered && request->result != FL_OK)
        archive->holds[node->number].is_owed = false;
    return FL_OK;
}

/* A network may deliver any beginning of the records, because a batch may end within a record. */
static size_t draw_batch_size(struct fl__sim_archive *archive, size_t size)
{
    const bool is_cut = size > FL__ARCHIVE_BATCH_HEAD_SIZE && fl__chance_is(&archive->chance, 150);
    return is_cut ? (size_t)fl__chance_from(&archive->chance, FL__ARCHIVE_BATCH_HEAD_SIZE + 1, size) : size;
}

static int take_answer(struct fl__sim_archive *archive)
{
    const struct request *request = archive->request;
    enum fl__archiver_verdict verdict;
    if (request->result == FL_EINVAL)
        fail(archive, "a node refuses the archiver's request", fl_error_text(request->result));
    if (request->result != FL_OK)
        return leave_node(archive);
    const int result = fl__archiver_take(archive->archiver, request->batch,
                                         draw_batch_size(archive, request->size), &verdict);
    if (result != FL_OK)
        return result;
    if (verdict == FL__ARCHIVER_BAD_BATCH)
        fail(archive, "the archiver refuses a batch", "it counts as damaged");
    if (verdict == FL__ARCHIVER_OTHER_HISTORY)
        fail(archive, "the archiver refuses a batch", "the node is said to have other entries");
    archive->has_compacted |= verdict == FL__ARCHIVER_COMPACTED;
    if (verdict != FL__ARCHIVER_CAUGHT_UP && verdict != FL__ARCHIVER_BEHIND)
        return leave_node(archive);
    tell(archive, true, "has all up to", fl__archiver_last(archive->archiver));
    archive->failures = 0;
    archive->has_compacted = false;
    if (fl__chance_is(&archive->chance, 100))
        return leave_node(archive);
    drop_request(archive);
    return FL_OK;
}

/* One round of the steps that archiver.h lists. */
static int follow(struct fl__sim_archive *archive)
{
    int result = FL_OK;
    if (archive->request && archive->request->is_answered)
        result = take_answer(archive);
    else if (archive->request && fl__life_now(archive->life) >= archive->asked_at + PATIENCE_US)
        result = leave_node(archive);
    if (result == FL_OK)
        result = fl__archiver_sync(archive->archiver);
    if (result == FL_OK && fl__archiver_needs_backup(archive->archiver) != FL__ARCHIVER_NEEDS_NOTHING)
        save_backup(archive);
    if (result == FL_OK && !archive->request)
        result = send_request(archive);
    return result;
}

/* --------------------------------------------------------------------------------------------- the module */

/* The archiver ends with the faults. */
static fl_time_us next_time(const struct fl_sim_life *life)
{
    return life->archive && life->fault_at != FL__NEVER ? life->archive->act_at : FL__NEVER;
}

static void act(struct fl_sim_life *life)
{
    struct fl__sim_archive *archive = life->archive;
    struct fl__chance *chance = &archive->chance;
    fl__world_advance(archive->world, fl__life_now(life) * archive->speed - fl__world_now(archive->world));
    archive->act_at = fl__life_now(life) + fl__chance_from(chance, 1, archive->pause_max_us);
    const int result = archive->io ? follow(archive) : start_process(archive);
    const bool has_crashed = fl__memory_is_crashed(archive->io);
    if (result != FL_OK && result != FL_ENOMEM && !has_crashed)
        fail(archive, "the archiver fails on a sound disk", fl_error_text(result));
    if (result == FL_OK && !has_crashed)
        archive->complete_us = fl__archiver_request(archive->archiver).state.complete_us;
    else /* The failed step may have begun a new chain, or set the date back. */
        archive->complete_us = 0;
    if (fl__chance_is(chance, 50))
        audit(archive);
    if (fl__chance_is(chance, archive->fault_chance))
        fl__memory_crash_at(archive->io, fl__memory_calls(archive->io) + fl__chance_octave(chance, 1, 16));
    if (result != FL_OK || has_crashed || fl__chance_is(chance, archive->fault_chance / 2))
        end_process(archive);
}

static void fail_hold(const struct fl__life_node *node, enum fl__rule rule, const char *what, fl_index index)
{
    char text[200];
    (void)snprintf(text, sizeof text,
                   "%s: %s %s the entries after %" PRIu64 ", which only its archiver lacks",
                   fl__rule_name(rule), node->name, what, index);
    fl__life_fail(node->life, rule, text);
}

static void check_gives_way(const struct fl__life_node *member, struct hold *hold)
{
    const struct fl_node *node = member->node;
    const bool is_short =
        fl__wal_used(node->wal) > node->options.log_size_max / 2 || fl__wal_lacks_space(node->wal);
    if (is_short)
        fl__count_rule(member->life->result, FL__RULE_B15);
    if (!is_short || node->wal->keeper.retained != hold->index)
        hold->short_turns = 0;
    else if (node->now != hold->turned_at && ++hold->short_turns > SHORT_TURNS_MAX)
        fail_hold(member, FL__RULE_B15, "is short of room, and keeps", hold->index);
    hold->turned_at = node->now;
}

/* service/repair_costs.c knows whether this process has had a reason to release entries. */
static void check_keeps(const struct fl__life_node *member, struct hold *hold)
{
    const struct fl_node *node = member->node;
    struct fl__snapshot_id kept[2];
    fl__wal_snapshots(node->wal, kept);
    const bool is_replaced = node->snapshots.installed.index != 0 || kept[1].index == 0;
    if (is_replaced || member->repair_costs.is_exempt || fl__life_now(member->life) > hold->told_at + KEPT_US)
        hold->is_owed = false;
    if (!hold->is_owed || hold->index >= kept[1].index)
        return;
    fl__count_rule(member->life->result, FL__RULE_B16);
    if (fl__wal_compacted(node->wal) > hold->index)
        fail_hold(member, FL__RULE_B16, "has room, and has compacted", hold->index);
}

static void after_step(struct fl_sim_life *life)
{
    for (uint32_t n = 0; life->archive && n < life->plan.count; n++) {
        const struct fl__life_node *member = &life->nodes[n];
        const struct fl_node *node = member->power == FL__POWER_ON ? member->node : NULL;
        struct hold *hold = &life->archive->holds[n];
        if (!node)
            continue;
        fl__committed_log_look(&life->archive->log, node);
        if (hold->index == 0 || hold->boot != node->boot || !node->raft || node->is_failed)
            continue;
        check_gives_way(member, hold);
        check_keeps(member, hold);
    }
}

static void on_entry(struct fl__life_node *node, const struct fl_entry *entry)
{
    struct fl__sim_archive *archive = node->life->archive;
    if (!archive || !node->node)
        return;
    fl__committed_log_look(&archive->log, node->node);
    fl__committed_log_add(&archive->log, entry, fl__life_now(node->life));
}

struct fl__disk *fl__archive_stop(struct fl_sim_life *life)
{
    struct fl__sim_archive *archive = life->archive;
    audit(archive);
    if (archive->io && fl__chance_is(&archive->chance, 500))
        fl__memory_crash(archive->io);
    if (archive->io)
        end_process(archive);
    return archive->disk;
}

/* The archiver follows the new cluster into the same directory. */
static void change_cluster(struct fl_sim_life *life)
{
    struct fl__sim_archive *archive = life->archive;
    if (!archive)
        return;
    if (archive->io)
        end_process(archive);
    archive->complete_us = 0;
    fl__committed_log_clear(&archive->log);
}

static void release(struct fl_sim_life *life)
{
    struct fl__sim_archive *archive = life->archive;
    if (!archive)
        return;
    if (archive->io)
        close_process(archive); /* The cluster's world has ended, and with it the clock of the run. */
    fl__committed_log_clear(&archive->log);
    fl__disk_destroy(archive->disk);
    fl__world_destroy(archive->world);
    free(archive);
}

const struct fl__life_module fl__archive_life_module = {
    .after_step = after_step,
    .next_time = next_time,
    .act = act,
    .on_entry = on_entry,
    .on_new_cluster = change_cluster,
    .release = release,
};
