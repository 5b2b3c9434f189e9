/* replica_plan.c - see replica_plan.h. */
#include "sim/machines/replica_plan.h"

#include "sim/common/sim.h"
#include "sim/nodes/fatal_entries.h"

#define ENTRY_SIZE_MAX (96 << 10) /* More than a full pack. The log must have room for one. */

/* The isolated member's calls must stay open, and its links cut, until the leader has compacted its log. */
static void plan_isolation(struct fl__replica_plan *plan, struct fl__replica_history *history)
{
    struct fl_sim_life *life = history->life;
    plan->may_isolate = true;
    plan->hurry_chance = plan->burst_chance = 0;
    life->plan.segment_size = 4096;
    life->plan.think_us = 10 * FL__MILLISECOND;
    life->plan.fault_every = 2 * FL__SECOND;
    life->save_at = life->save_every = 100 * FL__MILLISECOND;
}

static void plan_callbacks(struct fl__replica_plan *plan, struct fl__replica_history *history, bool may_crawl)
{
    struct fl__chance *chance = &history->chance;
    plan->has_fibers = fl__chance_is(chance, 600);
    if (!plan->has_fibers)
        return;
    plan->slow_chance = fl__chance_is(chance, 500) ? (uint32_t)fl__chance_octave(chance, 1, 32) : 0;
    plan->crawl_until = may_crawl && fl__chance_is(chance, 250) ? FL__CRAWL_US : 0;
}

static void plan_passing_faults(struct fl__replica_plan *plan, struct fl__replica_history *history,
                                bool is_slow)
{
    struct fl_sim_life *life = history->life;
    struct fl__chance *chance = &history->chance;
    plan->resumes_packs =
        fl__chance_is(chance, 500) || plan->crawl_until > 0; /* A slow replay earns a long pause. */
    if (fl__chance_is(chance, 500) && !is_slow)
        plan->request_timeout_us = fl__chance_octave(chance, 200, 50 * FL__MILLISECOND);
    plan->loss_chance = fl__chance_is(chance, 500) ? (uint32_t)fl__chance_octave(chance, 16, 256) : 0;
    if (fl__chance_is(chance, 250) && !(life->options->without >> FL_SIM_ISOLATE & 1))
        plan_isolation(plan, history);
    fl__fatal_entries_draw_for_batches(life);
    if (!life->fatal_entries && fl__chance_is(chance, 700)) /* That operator would skip acknowledged packs. */
        history->pack_failure_chance = (uint32_t)fl__chance_octave(chance, 1, 16);
}

/* A callback that fails by chance would spoil a trial. */
static void plan_releases(struct fl__replica_plan *plan, struct fl__replica_history *history)
{
    struct fl_sim_life *life = history->life;
    history->load_failure_chance = 0;
    plan->burst_chance /= 16;
    plan->padding_max = 4096;
    if (life->save_every > 0 && life->save_every < FL__SECOND)
        life->save_at = life->save_every = FL__SECOND + 8 * life->save_every;
    if (life->transfer_every > 0)
        life->transfer_every += FL__SECOND;
    if (life->plan.is_calm)
        plan->stall_chance = plan->slow_chance = 0;
    fl__releases_draw(history);
    if (life->plan.is_calm || !history->releases.is_named)
        history->failure_chance = 0;
}

void fl__replica_plan_draw(struct fl__replica_plan *plan, struct fl__replica_history *history)
{
    struct fl_sim_life *life = history->life;
    struct fl__chance *chance = &history->chance;
    plan->delay_max_us[FL__ENGINE] = fl__chance_octave(chance, 1, 10 * FL__MILLISECOND);
    plan->delay_max_us[FL__APPLIER] = fl__chance_octave(chance, 1, 50 * FL__MILLISECOND);
    plan->delay_max_us[FL__SAVER] = fl__chance_octave(chance, 100, FL__SECOND);
    plan->stall_chance = fl__chance_is(chance, 500) ? (uint32_t)fl__chance_octave(chance, 1, 16) : 0;
    plan->burst_chance = fl__chance_is(chance, 700) ? (uint32_t)fl__chance_octave(chance, 4, 128) : 0;
    plan->hurry_chance = (uint32_t)fl__chance_octave(chance, 30, 1000);
    plan->queue_size_max = fl__chance_is(chance, 200) ? fl__chance_octave(chance, 64, 16384) : 0;
    /* Slow links and disks would need minutes for large commands, or for the copies after short time-outs. */
    const bool is_slow = life->plan.world.link_rate > 0 || life->plan.world.disk_rate > 0;
    plan->padding_max = fl__chance_octave(chance, 16, is_slow ? 4096 : ENTRY_SIZE_MAX - 8192);
    plan->request_timeout_us = life->plan.request_timeout_us;
    if (life->plan.log_size_max < 2 * life->plan.segment_size + ENTRY_SIZE_MAX)
        life->plan.log_size_max = 2 * life->plan.segment_size + ENTRY_SIZE_MAX;
    plan_callbacks(plan, history, !is_slow && !life->options->lasting_faults && !life->plan.has_releases);
    plan->promises = fl__chance_begin(life->plan.seed, FL__STREAM_NEVER_BLOCKS);
    plan->has_promises = plan->crawl_until == 0 && fl__chance_is(&plan->promises, 400);
    if (life->plan.has_releases)
        plan_releases(plan, history);
    else if (!life->options->lasting_faults)
        plan_passing_faults(plan, history, is_slow);
    fl__replica_programs_draw(&history->programs, life, &history->wrapper);
    /* A pack without results is unchecked, so the rule `replay` would not hold. */
    if (history->programs.flaw < FL__FLAW_REPLAY && fl__chance_is(chance, 300))
        history->result_loss_chance = 20;
}
