/* replica_programs.c - draws the builds that simulated replicas run: see replica_programs.h. */
#include "sim/machines/replica_programs.h"

#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"

#include <string.h>

static bool has_faults(const struct fl__replica_programs *programs)
{
    return programs->life->fault_at != FL__NEVER;
}

/* A wrong state must not be left as the only one, so these runs lose no disk and no member. */
static void plan_wrong_states(struct fl__replica_programs *programs)
{
    static const enum fl_sim_fault losses[] = {FL_SIM_DAMAGE, FL_SIM_DISK_FAILS, FL_SIM_STALE, FL_SIM_WIPE,
                                               FL_SIM_HANG};
    struct fl__chance *chance = &programs->chance;
    for (uint32_t k = 0; k < sizeof losses / sizeof *losses; k++)
        programs->life->plan.weights[losses[k]] = 0;
    programs->life->heals_all = programs->may_spoil = true;
    programs->flaw = fl__chance_is(chance, 600) ? FL__FLAW_MEMBER : FL__FLAW_RELEASE;
    programs->hides_flaw = !programs->is_strict && fl__chance_is(chance, 300);
}

void fl__replica_programs_draw(struct fl__replica_programs *programs, struct fl_sim_life *life,
                               struct fl_application *wrapper)
{
    struct fl__chance *chance = &programs->chance;
    *programs = (struct fl__replica_programs){
        .life = life, .chance = fl__chance_begin(life->plan.seed, FL__STREAM_PROGRAMS)};
    const bool is_lasting = life->options->lasting_faults;
    const bool may_be_flawed = !is_lasting && !life->fatal_entries && !life->disaster.is_drawn;
    programs->is_strict = fl__chance_is(chance, 600);
    programs->summarizes = wrapper->apply_pack && fl__chance_is(chance, 500);
    wrapper->stops_if_results_differ = programs->is_strict;
    if (life->plan.has_releases) /* Their builds take the place of versions and flaws. */
        return;
    programs->has_versions = fl__chance_is(chance, 500);
    /* The operator of fatal entries would skip a command that is too new, although it was acknowledged. */
    programs->has_new_commands =
        programs->has_versions && !is_lasting && !life->fatal_entries && fl__chance_is(chance, 800);
    programs->ignores_new_commands = may_be_flawed && fl__chance_is(chance, 500);
    programs->keeps_old_member = fl__chance_is(chance, life->membership.every > 0 ? 600 : 100);
    /* The old member must count while it replaces its disk. */
    life->membership.replaces_victim = programs->has_new_commands && programs->keeps_old_member;
    if (life->membership.replaces_victim && life->membership.every > FL__SECOND / 2)
        life->membership.act_at = life->membership.every = FL__SECOND / 2;
    programs->flaw_chance = (uint32_t)fl__chance_octave(chance, 4, 500);
    if (may_be_flawed && life->membership.every == 0 && life->upgrade.from == 0 && fl__chance_is(chance, 600))
        plan_wrong_states(programs);
    else if (may_be_flawed && programs->is_strict && fl__chance_is(chance, 700))
        programs->flaw = FL__FLAW_REPLAY;
    else if ((programs->summarizes || !programs->is_strict) && fl__chance_is(chance, 400))
        programs->flaw = FL__FLAW_NOISE;
    programs->ignores_new_commands &= programs->flaw >= FL__FLAW_REPLAY;
    if (fl__chance_is(chance, 200)) {
        wrapper->checksum = NULL;
        wrapper->is_canonical = false;
    }
    programs->is_compared = wrapper->checksum || wrapper->is_canonical;
}

/* Each start may be an upgrade or a rollback. */
struct fl__replica_program fl__replica_programs_start(struct fl__replica_programs *programs,
                                                      const struct fl__life_node *member, bool is_first)
{
    struct fl__chance *chance = &programs->chance;
    struct fl__replica_host *host = &programs->hosts[member->number];
    const bool is_victim = member->number == programs->life->plan.victim;
    struct fl__replica_program program = {.summarizes = programs->summarizes};
    const bool may_change = programs->has_versions && !(is_victim && programs->keeps_old_member);
    program.is_passing = may_change && programs->has_new_commands &&
                         (is_first || (!programs->keeps_old_member && fl__chance_is(chance, 400)));
    if (may_change && !is_first)
        program.version = programs->keeps_old_member || fl__chance_is(chance, 500)
                              ? FL__PROGRAM_VERSION_MAX
                              : (uint32_t)fl__chance_below(chance, FL__PROGRAM_VERSION_MAX);
    if (programs->has_versions && host->needs_fix)
        program.version = FL__PROGRAM_VERSION_MAX;
    if (programs->flaw == FL__FLAW_NONE) /* A new version may begin to summarize its results. */
        program.summarizes &= fl__chance_is(chance, 700);
    else if (programs->flaw == FL__FLAW_NOISE)
        program.noise = (uint8_t)fl__chance_below(chance, 4);
    else if (has_faults(programs) && !host->needs_fix)
        program.is_faulty = programs->flaw == FL__FLAW_MEMBER ? is_victim : fl__chance_is(chance, 500);
    host->needs_fix = false;
    host->version_max = program.version > host->version_max ? program.version : host->version_max;
    return program;
}

void fl__replica_programs_see_members(struct fl__replica_programs *programs, const struct fl_node *node)
{
    const struct fl_sim_life *life = programs->life;
    struct fl__roster roster;
    uint32_t lowest = FL__PROGRAM_VERSION_MAX;
    if (!programs->has_versions || !node->snapshots.configuration ||
        fl__roster_from_entry(node->snapshots.configuration, &roster) != FL_OK)
        return;
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        for (uint32_t k = 0; k < roster.count; k++)
            if (strcmp(roster.members[k].name, life->nodes[n].name) == 0 &&
                programs->hosts[n].version_max < lowest)
                lowest = programs->hosts[n].version_max;
    if (lowest > programs->version_allowed)
        programs->version_allowed = lowest;
}

/* A majority with a wrong state may outvote the others. */
void fl__replica_program_note_taint(struct fl__replica_programs *programs,
                                    struct fl__replica_program *program, struct fl__life_node *member)
{
    struct fl_sim_life *life = programs->life;
    uint32_t wrong_count = 0;
    program->was_wrong |= program->taint != FL__TAINT_NONE;
    if (program->taint != FL__TAINT_WRONG)
        return;
    programs->is_spoiled = member->had_wrong_state = true;
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        wrong_count += life->nodes[n].had_wrong_state;
    for (uint32_t n = 0; n < life->plan.data_count && 2 * wrong_count > life->plan.data_count; n++)
        life->nodes[n].had_wrong_state = true;
}

bool fl__replica_program_apply(struct fl__replica_programs *programs, struct fl__replica_program *program,
                               struct fl__life_node *member, uint64_t position, uint32_t version,
                               bool is_replay)
{
    const bool is_checked = programs->is_strict && !programs->is_spoiled && position <= program->checked;
    const bool may_spoil = programs->may_spoil && has_faults(programs);
    const bool is_unknown = version > program->version;
    program->is_too_old |= is_unknown;
    if (is_unknown && !(programs->ignores_new_commands && (is_checked || may_spoil)))
        return false;
    if (version > program->newest)
        program->newest = (uint8_t)version;
    const bool may_fail = is_checked || (may_spoil && (is_replay || programs->flaw == FL__FLAW_MEMBER));
    const bool goes_wrong = is_unknown || (program->is_faulty && may_fail &&
                                           fl__chance_is(&programs->chance, programs->flaw_chance));
    if (goes_wrong && program->taint == FL__TAINT_NONE) {
        program->taint = is_checked ? FL__TAINT_FORBIDDEN : FL__TAINT_WRONG;
        if (is_checked)
            fl__count_rule(programs->life->result, FL__RULE_REPLAY);
        fl__replica_program_note_taint(programs, program, member);
        fl__life_tell(member, "user", false, is_checked ? "goes wrong in a replay" : "gets a wrong state");
    }
    return true;
}

const char *fl__replica_program_find_alarm(const struct fl__replica_programs *programs,
                                           const struct fl__replica_program *program,
                                           const struct fl__life_node *member)
{
    const struct fl__machine_report *report = &member->node->machine_report;
    const bool is_noisy = programs->flaw == FL__FLAW_NOISE && !programs->summarizes;
    if (!fl__exempt_if(programs->life->result, FL__EXEMPT_WRONG_STATE,
                       program->was_wrong || programs->is_spoiled || is_noisy))
        fl__count_rule(programs->life->result, FL__RULE_ALARM);
    if (report->has_stopped && !(programs->is_strict && (program->was_wrong || member->had_wrong_state ||
                                                         programs->lacks_informant)))
        return "it stops for results that differ, although it is not strict, or its state never was wrong";
    if (report->differs != 0 && !program->was_wrong && !programs->is_spoiled && !is_noisy)
        return "it reports results that differ, although they are equal";
    return NULL;
}
