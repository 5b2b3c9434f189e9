/* on_disk_faults.c - stands between a node and the struct fl_on_disk of its machine: see on_disk_faults.h. */
#include "sim/machines/on_disk_faults.h"

#include "host/node/host.h"
#include "io/memory.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/life.h"
#include "sim/nodes/power.h"

#define PIECES_PER_STEP 8  /* A view has many pieces, so each is less likely to be fatal. */
#define INSTALL_CHANCE 400 /* In a thousand. Few transfers get as far as the install while faults go on. */
#define CALLS_MAX 16       /* On files, after an install: enough to reach the head that follows it. */

#define SYNC_FAULT_CHANCE 30 /* In a thousand. */
#define REWRITE_FAULT_CHANCE 400

/* The process dies now, or within its next calls on files. */
static void maybe_die(struct fl__on_disk_faults *faults, uint32_t per_thousand, enum fl__mark mark)
{
    struct fl__life_node *node = faults->node;
    const struct fl_sim_life *life = node->life;
    if (life->fault_at == FL__NEVER || life->plan.weights[FL_SIM_CRASH] == 0 || node->power != FL__POWER_ON ||
        !fl__chance_is(faults->chance, per_thousand))
        return;
    fl__mark(life->result, mark);
    fl__node_die_in(node, fl__chance_from(faults->chance, 1, CALLS_MAX));
    if (fl__chance_is(faults->chance, 500))
        fl__memory_crash(node->io);
}

static void require(const struct fl__on_disk_faults *faults, bool holds, const char *text)
{
    fl__count_rule(faults->node->life->result, FL__RULE_D2);
    if (!holds)
        fl__life_fail(faults->node->life, FL__RULE_D2, text);
}

/* What a lasting fault returns in place of the user's function; FL_OK: the node has neither fault. */
static int lasting_result(const struct fl__on_disk_faults *faults, enum fl__mark fails, enum fl__mark hangs)
{
    if (fl__lasting_faults_hit(faults->node, fails))
        return FL_EIO;
    return fl__lasting_faults_hit(faults->node, hangs) ? FL_EBUSY : FL_OK;
}

/* False: the caller says FL_EBUSY. */
static bool cut_piece(struct fl__on_disk_faults *faults, size_t *size)
{
    if (faults->piece_max == 0 || !fl__life_allows_small_pieces(faults->node->life))
        return true;
    const size_t most = (size_t)fl__chance_from(faults->chance, 1, faults->piece_max);
    *size = *size < most ? *size : most;
    return !fl__chance_is(faults->chance, 300);
}

/* A machine without rewrite() gets no I/O error, because it would need an operator. */
static int draw_sync_fault(struct fl__on_disk_faults *faults)
{
    const struct fl_sim_life *life = faults->node->life;
    const int lasting = lasting_result(faults, FL__MARK_LASTING_SYNC_FAILS, FL__MARK_LASTING_SYNC_HANGS);
    if (!faults->functions->rewrite || lasting != FL_OK)
        return lasting == FL_EIO && !faults->functions->rewrite ? FL_ENOSPC : lasting;
    if (life->fault_at == FL__NEVER || (life->options->without >> FL_SIM_DISK_FAILS & 1) ||
        !fl__chance_is(faults->chance, faults->has_failed_sync ? REWRITE_FAULT_CHANCE : SYNC_FAULT_CHANCE))
        return FL_OK;
    return fl__chance_is(faults->chance, 800) ? FL_EIO : FL_ENOSPC;
}

static int call_sync(struct fl__on_disk_faults *faults, int (*sync)(void *, struct fl_position *),
                     struct fl_position *position)
{
    require(faults, !faults->is_installing, "D2: a node syncs its state during an install");
    const int fault = faults->is_syncing ? FL_OK : draw_sync_fault(faults);
    if (fault != FL_OK)
        return fault;
    const int result = sync(faults->state, position);
    faults->is_syncing = result == FL_EBUSY;
    return result;
}

static int sync_state(void *state, struct fl_position *position)
{
    struct fl__on_disk_faults *faults = state;
    require(faults, !faults->has_failed_sync, "D2: a node relies on sync() after an I/O error");
    const int result = call_sync(faults, faults->functions->sync, position);
    faults->has_failed_sync =
        result != FL_OK && result != FL_EBUSY && result != FL_ENOSPC && result != FL_ENOMEM;
    if (faults->has_failed_sync)
        fl__mark(faults->node->life->result, FL__MARK_SYNC_FAILED);
    return result;
}

static int rewrite(void *state, struct fl_position *position)
{
    struct fl__on_disk_faults *faults = state;
    require(faults, fl_sim_has_mark(faults->node->life->result, FL__MARK_SYNC_FAILED),
            "D2: a node rewrites its state, although no sync() has failed");
    const int result = call_sync(faults, faults->functions->rewrite, position);
    faults->has_failed_sync = result != FL_OK;
    if (result == FL_OK)
        fl__mark(faults->node->life->result, FL__MARK_STATE_REWRITTEN);
    return result;
}

static int open_view(void *state, void **view, struct fl_position *position)
{
    struct fl__on_disk_faults *faults = state;
    const bool was_set = *view != NULL;
    require(faults, !faults->is_installing, "D2: a node opens a view during an install");
    const int result = faults->functions->open_view(faults->state, view, position);
    faults->view_count += !was_set && *view;
    if (result == FL_OK)
        maybe_die(faults, faults->death_chance, FL__MARK_VIEW_SENDER_DIED);
    return result;
}

static int64_t read_view(void *state, void *view, void *out, size_t size)
{
    struct fl__on_disk_faults *faults = state;
    require(faults, faults->node->node->snapshots.quarantine.outvoted == 0,
            "D2: a node sends an outvoted state");
    maybe_die(faults, faults->death_chance / PIECES_PER_STEP, FL__MARK_VIEW_SENDER_DIED);
    return cut_piece(faults, &size) ? faults->functions->read_view(faults->state, view, out, size) : FL_EBUSY;
}

static void close_view(void *state, void *view)
{
    struct fl__on_disk_faults *faults = state;
    faults->view_count--;
    faults->functions->close_view(faults->state, view);
}

static int64_t receive(void *state, uint64_t offset, const void *data, size_t size)
{
    struct fl__on_disk_faults *faults = state;
    const int fault = lasting_result(faults, FL__MARK_LASTING_RECEIVE_FAILS, FL__MARK_LASTING_RECEIVE_HANGS);
    if (fault != FL_OK)
        return fault;
    maybe_die(faults, faults->death_chance / PIECES_PER_STEP, FL__MARK_VIEW_RECEIVER_DIED);
    return cut_piece(faults, &size) ? faults->functions->receive(faults->state, offset, data, size)
                                    : FL_EBUSY;
}

static int install(void *state)
{
    struct fl__on_disk_faults *faults = state;
    const bool is_applying = faults->node->node->applier.applying != FL__APPLYING_NOTHING;
    require(faults, faults->view_count == 0 && !faults->is_syncing && !faults->is_summing && !is_applying,
            "D2: a node installs a copy while it uses its state");
    const int fault = lasting_result(faults, FL__MARK_LASTING_INSTALL_FAILS, FL__MARK_LASTING_INSTALL_HANGS);
    if (fault != FL_OK)
        return fault;
    if (!faults->is_installing)
        maybe_die(faults, INSTALL_CHANCE, FL__MARK_INSTALL_INTERRUPTED);
    const int result = faults->functions->install(faults->state);
    faults->is_installing = result == FL_EBUSY;
    faults->is_installed |= result == FL_OK;
    if (result == FL_OK) {
        faults->has_failed_sync = false;
        fl__mark(faults->node->life->result, FL__MARK_VIEW_INSTALLED);
        maybe_die(faults, INSTALL_CHANCE, FL__MARK_HEAD_INTERRUPTED);
    }
    return result;
}

static void discard(void *state)
{
    struct fl__on_disk_faults *faults = state;
    faults->functions->discard(faults->state);
}

static uint64_t checksum(void *state)
{
    struct fl__on_disk_faults *faults = state;
    return faults->functions->checksum(faults->state);
}

static int deferred_checksum(void *state, uint64_t *out)
{
    struct fl__on_disk_faults *faults = state;
    require(faults, !faults->is_installing, "D2: a node asks for a checksum during an install");
    const int result = faults->functions->deferred_checksum(faults->state, out);
    faults->is_summing = result == FL_EBUSY;
    return result;
}

static uint64_t measure_state(void *state)
{
    const struct fl__on_disk_faults *faults = state;
    return faults->functions->size(faults->state);
}

void fl__on_disk_faults_begin(struct fl__on_disk_faults *faults)
{
    const struct fl_on_disk *user = faults->functions;
    const struct fl_on_disk wrapped = {.sync = user->sync ? sync_state : NULL,
                                       .rewrite = user->rewrite ? rewrite : NULL,
                                       .open_view = user->open_view ? open_view : NULL,
                                       .read_view = user->read_view ? read_view : NULL,
                                       .close_view = user->close_view ? close_view : NULL,
                                       .receive = user->receive ? receive : NULL,
                                       .install = user->install ? install : NULL,
                                       .discard = user->discard ? discard : NULL,
                                       .checksum = user->checksum ? checksum : NULL,
                                       .tail_size = user->tail_size,
                                       .size = user->size ? measure_state : NULL,
                                       .deferred_checksum =
                                           user->deferred_checksum ? deferred_checksum : NULL};
    if (fl_node_on_disk(faults->node->node, &wrapped) != FL_OK)
        fl__life_fail(faults->node->life, FL__RULE_MACHINE,
                      "machine: fl_node_on_disk() fails: a function is missing, `snapshots` is set too, or "
                      "opened() has not called fl_node_resume_at() with success");
}
