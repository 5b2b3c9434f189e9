/* orders.c - see orders.h. */
#include "sim/cores/orders.h"

#include "sim/cores/cores.h"

static void act(struct fl__cores *cores, struct fl__act act)
{
    (void)fl__stage_act(&cores->stage, &act);
}

static void call(struct fl__cores *cores, uint32_t n, enum fl_call_kind kind, uint64_t argument)
{
    act(cores, (struct fl__act){.kind = FL__ACT_CALL, .node = n, .a = (uint32_t)argument, .b = kind});
}

static void draw_take_time(struct fl__cores *cores, uint32_t n)
{
    const fl_time_us wait_us = cores->is_healed ? 0 : fl__chance_below(&cores->orders, cores->plan.defer_max);
    cores->take_at[n] = cores->world->now + wait_us;
}

static void damage_or_repair(struct fl__cores *cores, uint32_t n)
{
    const fl_index synced = fl_world_status(cores->world, n).synced;
    if (cores->world->nodes[n].kept.damaged != 0 && fl__chance_is(&cores->orders, 800))
        call(cores, n, fl__chance_is(&cores->orders, 250) ? FL_CALL_FIND : FL_CALL_DAMAGE, 0);
    else if (!cores->plan.loses_log && synced > 0)
        call(cores, n, FL_CALL_DAMAGE, synced + 1 - fl__chance_octave(&cores->orders, 1, synced));
}

static void make_extra_call(struct fl__cores *cores, uint32_t n)
{
    struct fl__chance *dice = &cores->orders;
    const uint32_t peer = (uint32_t)fl__chance_below(dice, cores->world->count);
    const fl_index applied = cores->world->nodes[n].applied;
    switch (fl__chance_below(dice, 7)) {
    case 0:
        call(cores, n, FL_CALL_SYNC_AGAIN, fl__chance_below(dice, 3));
        break;
    case 1:
        act(cores, (struct fl__act){.kind = FL__ACT_TICK, .node = n});
        break;
    case 2:
        if (peer != n && !cores->down[n][peer])
            act(cores, (struct fl__act){.kind = FL__ACT_PEER, .node = n, .peer = peer, .a = 1});
        break;
    case 3:
        call(cores, n, FL_CALL_HEAR, peer);
        break;
    case 4:
        call(cores, n, FL_CALL_MOVING, peer);
        break;
    case 5:
        if (cores->plan.compact_every > 0 && applied > fl_world_status(cores->world, n).durable)
            call(cores, n, FL_CALL_COMPACT_EARLY, applied);
        break;
    default:
        call(cores, n, FL_CALL_YIELD, fl__chance_is(dice, 100));
        break;
    }
}

/* A slow write of the vote puts a core into its rarest states, in which it probes its disk. */
static void maybe_report_vote_late(struct fl__cores *cores, uint32_t n)
{
    const struct fl_world_disk *disk = &cores->world->nodes[n].disk;
    if (disk->write_count > 0 && disk->writes[0].persist.is_vote && cores->disk_at[n] <= cores->world->now &&
        fl__chance_is(&cores->orders, cores->plan.late_vote_chance))
        cores->disk_at[n] =
            cores->world->now +
            fl__chance_from(&cores->orders, 1, 2 * cores->plan.world.raft.election_timeout_us);
}

void fl__orders_before_input(struct fl__cores *cores, uint32_t n)
{
    const struct fl_world_node *node = &cores->world->nodes[n];
    if (cores->plan.defer_chance == 0 || !node->is_alive || node->is_paused)
        return;
    if (!node->defers_work && fl__chance_is(&cores->orders, cores->plan.defer_chance)) {
        call(cores, n, FL_CALL_DEFER, 0);
        draw_take_time(cores, n);
    }
    if (cores->is_healed)
        return;
    if (fl__chance_is(&cores->orders, cores->plan.extra_call_chance))
        make_extra_call(cores, n);
    /* Few inputs allow the other orders, so each has a draw of its own. */
    maybe_report_vote_late(cores, n);
    if (node->disk.write_count > 1 && fl__chance_is(&cores->orders, cores->plan.extra_call_chance))
        call(cores, n, FL_CALL_SYNC_VOTE, fl__chance_below(&cores->orders, 3));
    if ((int)n == cores->plan.damaged && fl__chance_is(&cores->orders, cores->plan.extra_call_chance))
        damage_or_repair(cores, n);
}

void fl__orders_take(struct fl__cores *cores, uint32_t n)
{
    if (cores->is_healed || fl__chance_is(&cores->orders, 700)) {
        call(cores, n, FL_CALL_DRAIN, 0);
        return;
    }
    call(cores, n, FL_CALL_TAKE, fl__chance_octave(&cores->orders, 1, 7));
    draw_take_time(cores, n);
}

void fl__orders_heal(struct fl__cores *cores, uint32_t n)
{
    call(cores, n, FL_CALL_DRAIN, 0);
    call(cores, n, FL_CALL_YIELD, false);
    if (cores->world->nodes[n].unread == 0)
        call(cores, n, FL_CALL_DAMAGE, 0);
}
