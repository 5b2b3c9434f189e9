/* replica_history.c - wraps the application of simulated replicas, and checks their calls: see
 * replica_history.h. */
#include "sim/machines/replica_history.h"

#include "base/array.h"
#include "base/pack_format.h"
#include "replica/pack_reader.h"
#include "sim/common/history.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TAG_SIZE 8       /* The call's number, and the size of what the application gets. */
#define HEAD_SIZE 10     /* Of a snapshot: the position, the taint, and the newest version. */
#define COMPARE_EVERY 16 /* Commands. States are also compared at each snapshot, and in the end. */

void fl__replica_state_fail(const struct fl__replica_state *state, enum fl__rule rule, const char *what)
{
    char text[320];
    (void)snprintf(text, sizeof text, "%s: %s, after %" PRIu64 " commands: %s", fl__rule_name(rule),
                   state->member->name, state->position, what);
    fl__life_fail(state->history->life, rule, text);
}

static void require(const struct fl__replica_state *state, bool holds, enum fl__rule rule, const char *what)
{
    if (!holds)
        fl__replica_state_fail(state, rule, what);
}

static uint64_t hash_and_release(struct fl_output *out)
{
    const uint64_t hash = fl__history_hash(out->bytes.data, out->bytes.size);
    fl__buffer_release(&out->bytes);
    return hash;
}

static uint64_t hash_result(const void *data, size_t size)
{
    return fl__history_hash(data, size) | 1;
}

static void add_position(struct fl__replica_history *history, const struct fl__replica_call *call,
                         const struct fl_command *command, uint64_t deadline_us)
{
    if (!FL__ARRAY_RESERVE(history->positions, history->position_capacity, history->position_count + 1, 256))
        fl_panic(__FILE__, __LINE__, "out of memory");
    history->positions[history->position_count++] = (struct fl__replica_position){
        .call = call, .index = command->index, .time_us = command->time_us, .deadline_us = deadline_us};
    history->coordination.vain_timer_count = 0;
}

/* ------------------------------------------------------------------------------------------------- states */

void fl__replica_state_init(struct fl__replica_state *state, struct fl__replica_history *history, uint32_t n)
{
    const struct fl_sim_replica *user = history->user;
    *state = (struct fl__replica_state){.history = history,
                                        .member = &history->life->nodes[n],
                                        .inner = user->create ? user->create(user->context)
                                                              : fl__memory_take(user->state_size),
                                        .first_call = SIZE_MAX};
}

void fl__replica_state_release(struct fl__replica_state *state)
{
    const struct fl_sim_replica *user = state->history->user;
    if (user->destroy)
        user->destroy(user->context, state->inner);
    else
        free(state->inner);
}

/* 0: the application's states cannot be compared. */
static uint64_t hash_state(const struct fl__replica_state *state)
{
    const struct fl_application *application = state->history->user->application;
    struct fl_output out = {.size_max = SIZE_MAX};
    if (!application->checksum && !application->is_canonical)
        return 0;
    const bool is_saved = !application->is_canonical || application->save(state->inner, &out);
    const uint64_t hash = hash_and_release(&out);
    return is_saved ? fl__mix64(hash + (application->checksum ? application->checksum(state->inner) : 0)) | 1
                    : 0;
}

static void compare(const struct fl__replica_state *state, enum fl__rule rule, const char *what)
{
    const uint64_t hash = hash_state(state);
    uint64_t *known = &state->history->positions[state->position].state_hash;
    if (*known == 0)
        *known = hash;
    else if (hash != 0)
        fl__count_rule(state->history->life->result, FL__RULE_STATE);
    require(state, hash == 0 || hash == *known, rule, what);
}

static void require_whole(const struct fl__replica_state *state)
{
    require(state, !state->is_ruined, FL__RULE_RUINED, "a state is used after a pack or load() has failed");
}

void fl__replica_state_compare(const struct fl__replica_state *state)
{
    require_whole(state);
    compare(state, FL__RULE_STATE, "the state differs from another one after the same commands");
}

void fl__replica_state_check_final(const struct fl__replica_state *state, uint64_t told)
{
    const struct fl_sim_life *life = state->history->life;
    const bool needs_digest =
        !fl__exempt_if(life->result, FL__EXEMPT_SKIPPED_ENTRY, life->fatal_entries != NULL);
    if (needs_digest && told > 0)
        fl__count_rule(life->result, FL__RULE_RECORD);
    if (needs_digest && fl__replica_history_find_recorded(state->history, told, UINT64_MAX) != told)
        fl__replica_state_fail(state, FL__RULE_RECORD, "the log has no digest of its last result");
    if (state->program.taint == FL__TAINT_FORBIDDEN)
        fl__replica_state_fail(state, FL__RULE_REPLAY, "the final state has gone wrong in a replay");
    if (state->position < state->history->returned)
        fl__replica_state_fail(state, FL__RULE_ONCE, "the final state lacks a command that a call has seen");
    fl__replica_state_compare(state);
}

/* ----------------------------------------------------------------------------------- commands and queries */

struct fl__replica_call *fl__replica_call_begin(struct fl__replica_state *state, bool is_read,
                                                size_t padding_size, struct fl_output *out)
{
    struct fl__replica_history *history = state->history;
    const struct fl_sim_replica *user = history->user;
    void (*draw)(void *, uint64_t, struct fl_output *) = is_read ? user->draw_query : user->draw_command;
    fl__buffer_number(&out->bytes, history->call_count, TAG_SIZE);
    if (draw)
        draw(user->context, fl__mix64(fl__chance_below(&history->chance, UINT64_MAX)), out);
    const size_t size = out->bytes.size - TAG_SIZE;
    uint8_t *padding = fl__buffer_extend(&out->bytes, padding_size);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
    const bool fits = FL__ARRAY_RESERVE(history->calls, history->call_capacity, history->call_count + 1, 256);
    if (out->bytes.failed || !fits)
        fl_panic(__FILE__, __LINE__, "out of memory");
    if (padding_size > 0)
        memset(padding, 0, padding_size);
    fl__store32(out->bytes.data + 4, (uint32_t)size);
    if (state->first_call == SIZE_MAX)
        state->first_call = history->call_count;
    struct fl__replica_call *call = history->calls[history->call_count++] = fl__memory_take(sizeof *call);
    *call = (struct fl__replica_call){
        .first_call = state->first_call, .returned = history->returned, .is_read = is_read};
    call->earlier_query = history->coordination.last_query;
    if (history->programs.has_new_commands && fl__chance_is(&history->chance, 500))
        call->version = state->program.version;
    return call;
}

/* A member keeps all results of a pack, or none. A query fails by itself. */
static bool may_lack_result(const struct fl__replica_history *history, const struct fl__replica_call *call)
{
    if (call->is_read || !call->is_applied)
        return call->is_applied && call->fails_in_query;
    const struct fl__replica_position *at = &history->positions[call->position];
    const fl_index index = at->index;
    while (at[-1].index == index)
        at--;
    for (; at < history->positions + history->position_count && at->index == index; at++)
        if (at->is_result_lost)
            return true;
    return false;
}

void fl__replica_call_end(struct fl__replica_state *state, struct fl__replica_call *call, int outcome,
                          struct fl_io_buffer result)
{
    struct fl__replica_history *history = state->history;
    fl__count_rule(history->life->result, FL__RULE_DONE);
    require(state, !call->is_done, FL__RULE_DONE, "a call ends twice");
    require(state, outcome != FL_ENORESULT || may_lack_result(history, call), FL__RULE_DONE,
            "a call has lost its result");
    require(state, state->callback_count == 0 || !call->is_accepted, FL__RULE_NESTED,
            "`done` runs within a callback");
    require(state, outcome != FL_EUNKNOWN || !call->is_read, FL__RULE_DONE, "a read ends as unknown");
    call->is_done = true;
    call->is_refused = outcome != FL_OK && outcome != FL_EUNKNOWN && outcome != FL_ENORESULT;
    if (call->is_refused && !call->is_read)
        fl__count_rule(history->life->result, FL__RULE_DEFINITE);
    require(state, !call->is_refused || !call->is_applied || call->is_read, FL__RULE_DEFINITE,
            "a command that was applied gets a definite error");
    if (outcome == FL_ENORESULT && !call->is_read)
        fl__mark(history->life->result, FL__MARK_RESULT_LOST);
    if (outcome != FL_OK)
        return;
    fl__count_rule(history->life->result, FL__RULE_ONCE);
    require(state, call->is_applied, FL__RULE_ONCE, "a call succeeds, although it was not applied");
    if (state->build && result.size >= 4) {
        result.size -= 4;
        if (!fl__exempt_if(history->life->result, FL__EXEMPT_EARLY_LOCAL_READ,
                           call->is_local && state->is_blind))
            fl__prices_tell(state, fl__load32((const uint8_t *)result.data + result.size));
    }
    if (history->programs.flaw != FL__FLAW_NONE && result.size > 0)
        require(state, ((const uint8_t *)result.data)[--result.size] >> 4 != FL__TAINT_FORBIDDEN,
                FL__RULE_REPLAY, "a call gets a result from a state that has gone wrong in a replay");
    require(state, hash_result(result.data, result.size) == call->result_hash, FL__RULE_DONE,
            "a call gets another result than the application wrote");
    if (call->returned > 0)
        fl__count_rule(history->life->result, FL__RULE_STALE);
    require(state, call->position >= call->returned, FL__RULE_STALE,
            "a call misses a command that another call had seen before it began");
    if (!call->is_applied_by_caller)
        fl__mark(history->life->result, FL__MARK_RESULT_FROM_SNAPSHOT);
    while (history->returned < call->position)
        history->positions[++history->returned].returned_at = fl__life_now(history->life);
}

static void note_first_application(struct fl__replica_state *state, uint32_t number,
                                   const struct fl_command *command, uint64_t result_hash)
{
    struct fl__replica_history *history = state->history;
    struct fl__replica_call *call = history->calls[number], *first = history->calls[call->first_call];
    require(state, !call->is_applied, FL__RULE_ONCE, "a command is applied twice");
    require(state, !call->is_refused, FL__RULE_DEFINITE,
            "a command is applied after it got a definite error");
    fl__count_rule(history->life->result, FL__RULE_ORDER);
    require(state, number >= first->last_applied, FL__RULE_ORDER,
            "a command is applied after a later one of its process");
    fl__coordination_check_command(state, call, command);
    first->last_applied = number;
    call->is_applied = true;
    call->position = state->position;
    call->result_hash = result_hash;
    add_position(history, call, command,
                 history->coordination.has_timers ? history->wrapper.next_timer(state) : UINT64_MAX);
}

static bool draws_failure(const struct fl__replica_state *state, uint32_t chance)
{
    struct fl__replica_history *history = state->history;
    if (state->has_residue)
        return false; /* The replica notices a wrong load() only if it can save that state. */
    return state->may_fail && history->life->fault_at != FL__NEVER && fl__chance_is(&history->chance, chance);
}

static void require_no_residue(const struct fl__replica_state *state)
{
    require(state, !state->has_residue, FL__RULE_RESIDUE,
            "a state is used although load() has kept a part of the old one");
}

static void begin_callback(struct fl__replica_state *state)
{
    fl__count_rule(state->history->life->result, FL__RULE_NESTED);
    require(state, state->callback_count++ == 0, FL__RULE_NESTED, "a callback runs within another");
    if (state->may_fail && state->history->take_time)
        state->history->take_time(state);
}

/* The user's application gets a pack of one command, whichever of the callbacks it has. Returns the hash of
 * the result; 0: the query has answered "not yet". */
static uint64_t run_inner(struct fl__replica_state *state, const struct fl_command *tagged, bool is_read,
                          struct fl_output *result)
{
    const uint8_t *tag = tagged->data;
    uint8_t prefix[FL__PACK_PREFIX_MAX];
    struct fl__buffer bytes = {0};
    fl__buffer_put(&bytes, prefix, fl__pack_put_prefix(prefix, fl__load32(tag + 4)));
    fl__buffer_put(&bytes, tag + TAG_SIZE, fl__load32(tag + 4));
    struct fl_pack pack = {.rest = {bytes.data, bytes.size},
                           .seed = tagged->seed,
                           .command = *tagged,
                           .results = {.size_max = SIZE_MAX}};
    require_whole(state);
    require_no_residue(state);
    fl__pack_run(&pack, state->history->user->application, state->inner, is_read);
    struct fl__cursor results = fl__cursor_of(pack.results.bytes.data, pack.results.bytes.size);
    const struct fl_io_buffer written = fl__result_next(&results);
    const bool must_wait = written.size == FL__RESULT_NOT_YET;
    require(state, written.data || must_wait, FL__RULE_RESULT,
            pack.failure[0] ? pack.failure : "a command has no result");
    if (!must_wait)
        (void)fl_output_write(result, written.data, written.size);
    const uint64_t hash = must_wait ? 0 : hash_result(written.data, written.size);
    fl__buffer_release(&pack.results.bytes);
    fl__buffer_release(&bytes);
    return hash;
}

static void write_prices(const struct fl__replica_state *state, struct fl_output *out)
{
    uint8_t bytes[4];
    fl__store32(bytes, state->prices);
    (void)fl_output_write(out, bytes, sizeof bytes);
}

/* In runs with a flaw or with releases, the end of each result shows their effect. */
static void end_result(const struct fl__replica_state *state, struct fl_output *result)
{
    const struct fl__replica_programs *programs = &state->history->programs;
    const uint8_t flaw =
        programs->hides_flaw ? 0 : (uint8_t)(state->program.taint << 4 | state->program.noise);
    if (programs->flaw != FL__FLAW_NONE)
        (void)fl_output_write(result, &flaw, 1);
    if (state->build)
        write_prices(state, result);
}

/* False: the program does not know the command. */
static bool run_command(struct fl__replica_state *state, const struct fl_command *tagged,
                        struct fl_output *result)
{
    struct fl__replica_history *history = state->history;
    const uint8_t *tag = tagged->data;
    struct fl__replica_call *call = history->calls[fl__load32(tag)];
    const uint32_t lowest = tagged->lowest_version - history->wrapper.version;
    const bool is_refused = call->version > lowest;
    if (history->programs.has_versions)
        fl__count_rule(history->life->result, FL__RULE_VERSION);
    require(state, lowest <= history->programs.version_allowed, FL__RULE_VERSION,
            "lowest_version is higher than any version that a member has run");
    if (!fl__replica_program_apply(&history->programs, &state->program, state->member, state->position + 1,
                                   is_refused ? 0 : call->version,
                                   state->position + 1 < history->position_count)) {
        fl__mark(history->life->result, FL__MARK_COMMAND_UNKNOWN);
        return false;
    }
    const uint64_t result_hash = is_refused ? hash_result("", 0) : run_inner(state, tagged, false, result);
    fl__prices_apply(state);
    end_result(state, result);
    if (++state->position == history->position_count)
        note_first_application(state, fl__load32(tag), tagged, result_hash);
    else
        fl__count_rule(history->life->result, FL__RULE_RESULT);
    require(state, history->positions[state->position].call == call, FL__RULE_RESULT,
            "another command was applied at this position before");
    require(state, call->result_hash == result_hash, FL__RULE_RESULT,
            "apply() gives another result than it did before for this command: it is not deterministic, or "
            "a snapshot lacks a part of the state");
    call->is_applied_by_caller |= call->first_call == state->first_call;
    if (state->position % COMPARE_EVERY == 0 || history->life->archive) /* A restore may end anywhere. */
        fl__replica_state_compare(state);
    if (draws_failure(state, history->result_loss_chance))
        history->positions[state->position].is_result_lost = result->bytes.failed = true;
    return true;
}

static void apply(void *context, const struct fl_command *tagged, struct fl_output *result)
{
    struct fl__replica_state *state = context;
    begin_callback(state);
    if (!run_command(state, tagged, result) || draws_failure(state, state->history->pack_failure_chance)) {
        fl_apply_fail(result, "the simulator fails this command");
        fl__count_rule(state->history->life->result, FL__RULE_RUINED);
        state->is_ruined = true;
    }
    state->callback_count--;
}

/* False: the read waits. */
static bool run_query(struct fl__replica_state *state, const struct fl_command *tagged,
                      struct fl_output *result)
{
    struct fl__replica_call *call = state->history->calls[fl__load32(tagged->data)];
    begin_callback(state);
    fl__replica_state_compare(state);
    call->result_hash = state->position < call->awaited ? 0 : run_inner(state, tagged, true, result);
    end_result(state, result);
    compare(state, FL__RULE_STATE, "query() has changed the state");
    call->is_applied = call->is_applied_by_caller = call->result_hash != 0;
    if (!call->is_applied) /* The read waits. */
        fl__count_rule(state->history->life->result, FL__RULE_MISSED);
    fl__coordination_check_query(state, call, tagged, !call->is_applied);
    state->callback_count--;
    return call->is_applied;
}

static void query(void *context, const void *data, size_t size, struct fl_output *result)
{
    const struct fl__replica_state *state = context;
    (void)size;
    if (!run_query(context, fl_query_command(result), result))
        fl_output_not_yet(result);
    else if (state->history->calls[fl__load32(data)]->fails_in_query)
        fl_apply_fail(result, "the simulator fails this query");
}

static void query_pack(void *context, struct fl_pack *pack)
{
    const struct fl__replica_state *state = context;
    for (const struct fl_command *command; (command = fl_pack_next(pack));) {
        struct fl_output out = {.size_max = SIZE_MAX};
        if (!run_query(context, command, &out))
            fl_pack_not_yet(pack);
        else if (state->history->calls[fl__load32(command->data)]->fails_in_query)
            fl_pack_fail(pack, "the simulator fails this query");
        else
            fl_pack_add_result(pack, out.bytes.data, out.bytes.size);
        fl__buffer_release(&out.bytes);
    }
}

static void apply_pack(void *context, struct fl_pack *pack)
{
    struct fl__replica_state *state = context;
    for (const struct fl_command *command; !pack->failure[0] && (command = fl_pack_next(pack));) {
        struct fl_output out = {.size_max = SIZE_MAX, .context = pack};
        apply(state, command, &out);
        const bool shows_flaw =
            state->program.taint != FL__TAINT_NONE && !state->history->programs.hides_flaw;
        if (state->program.summarizes)
            fl_pack_summarize(pack, shows_flaw ? "the simulator has changed this result" : "");
        pack->results.bytes.failed |= out.bytes.failed;
        fl_pack_add_result(pack, out.bytes.data, out.bytes.size);
        fl__buffer_release(&out.bytes);
    }
}

/* ------------------------------------------------------------------------------------------------- timers */

static uint64_t next_timer(void *context)
{
    const struct fl__replica_state *state = context;
    require_whole(state);
    const uint64_t deadline_us = state->history->user->application->next_timer(state->inner);
    const struct fl__replica_coordination *coordination = &state->history->coordination;
    const bool is_hidden =
        deadline_us > coordination->timers_end_us && state->position > coordination->timers_end_position;
    return is_hidden ? UINT64_MAX : fl__deadlines_change(state, deadline_us);
}

static bool timer(void *context, const struct fl_command *now)
{
    struct fl__replica_state *state = context;
    struct fl__replica_history *history = state->history;
    const struct fl_application *application = history->user->application;
    begin_callback(state);
    fl__count_rule(history->life->result, FL__RULE_TIMER);
    require(state, next_timer(state) <= now->time_us, FL__RULE_TIMER, "timer() runs before its deadline");
    require_no_residue(state);
    fl__deadlines_note_timer(state, now->index, next_timer(state));
    require(state, application->timer(state->inner, now), FL__RULE_TIMER, "timer() returns false");
    require(state, next_timer(state) > now->time_us, FL__RULE_TIMER,
            "timer() leaves a deadline that has passed");
    fl__prices_apply(state);
    if (++state->position == history->position_count)
        add_position(history, NULL, now, next_timer(state));
    require(state, history->positions[state->position].index == now->index, FL__RULE_RESULT,
            "timer() runs at another entry than it did before: next_timer() depends on more than the state");
    fl__replica_state_compare(state);
    state->is_ruined = draws_failure(state, 4 * history->pack_failure_chance);
    fl__mark(history->life->result, state->is_ruined ? FL__MARK_TIMER_FAILED : FL__MARK_TIMER_RAN);
    state->callback_count--;
    return !state->is_ruined;
}

/* ---------------------------------------------------------------------------------------------- snapshots */

static void check_loading(const struct fl__replica_state *state, const struct fl__buffer *bytes)
{
    struct fl_input in = {.at = bytes->data, .left = bytes->size};
    struct fl__replica_state copy;
    fl__replica_state_init(&copy, state->history, state->member->number);
    fl__count_rule(state->history->life->result, FL__RULE_SNAPSHOT);
    copy.position = state->position;
    require(state, state->history->user->application->load(copy.inner, &in), FL__RULE_SNAPSHOT,
            "load() returns false for what save() wrote");
    require(state, in.left == 0, FL__RULE_SNAPSHOT, "load() does not read all that save() wrote");
    compare(&copy, FL__RULE_SNAPSHOT, "save() and load() give another state");
    fl__replica_state_release(&copy);
}

/* Like a binding's, this program's checksum leaves the prices out, so only its fingerprint shows a new
 * logic. */
static bool has_fingerprints(const struct fl__replica_state *state)
{
    return state->build && state->history->releases.has_fingerprints;
}

static uint64_t find_fingerprint(const struct fl__replica_state *state)
{
    const uint64_t layout = state->build->layout;
    return fl__mix64(fl__mix64(hash_state(state) + state->position) + (layout << 32) + state->prices) | 1;
}

static bool save(void *context, struct fl_output *out)
{
    struct fl__replica_state *state = context;
    struct fl_output inner = {.size_max = SIZE_MAX};
    uint8_t head[HEAD_SIZE] = {[8] = state->program.taint, state->program.newest};
    begin_callback(state);
    if (fl_output_purpose(out) != FL_SAVE_COMPARISON)
        require_no_residue(state);
    if (!state->origin)
        fl__replica_state_compare(state);
    else
        compare(state, FL__RULE_STATE, "a view differs from the state of which it was taken");
    if (state->origin && state->origin->position > state->position)
        fl__mark(state->history->life->result, FL__MARK_VIEW_OUTDATED);
    const bool is_saved = state->history->user->application->save(state->inner, &inner);
    if (is_saved)
        check_loading(state, &inner.bytes);
    fl__store64(head, state->position);
    (void)fl_output_write(out, head, sizeof head);
    if (state->build) {
        (void)fl_output_write(out, FL__PRICES_TAG, sizeof FL__PRICES_TAG);
        write_prices(state, out);
    }
    if (has_fingerprints(state))
        fl_output_set_fingerprint(out, find_fingerprint(state));
    (void)fl_output_write(out, inner.bytes.data, inner.bytes.size);
    if (state->has_residue)
        (void)fl_output_write(out, "old", 3);
    fl__buffer_release(&inner.bytes);
    state->callback_count--;
    return is_saved && !draws_failure(state, state->history->failure_chance);
}

static bool read_prices(struct fl__replica_state *state, struct fl_input *in)
{
    uint8_t bytes[sizeof FL__PRICES_TAG + 4];
    if (fl_input_read(in, bytes, sizeof bytes) != sizeof bytes)
        return false;
    state->prices = fl__load32(bytes + sizeof FL__PRICES_TAG);
    return state->prices == 0 || !state->build->cannot_load;
}

/* A snapshot with a damaged file may be abandoned at any byte. */
static bool read_state(struct fl__replica_state *state, struct fl_input *in)
{
    struct fl__replica_program *program = &state->program;
    uint8_t head[HEAD_SIZE];
    if (fl_input_read(in, head, sizeof head) != sizeof head || (state->build && !read_prices(state, in)))
        return false;
    state->position = fl__load64(head);
    program->taint = head[8];
    program->newest = head[9];
    require(state, program->taint != FL__TAINT_FORBIDDEN, FL__RULE_REPLAY,
            "a snapshot holds a state that has gone wrong in a replay");
    fl__replica_program_note_taint(&state->history->programs, program, state->member);
    if (program->newest > program->version) {
        program->is_too_old = true;
        return false;
    }
    fl_assert(state->position < state->history->position_count);
    if (!state->history->user->application->load(state->inner, in))
        return false;
    compare(state, FL__RULE_SNAPSHOT,
            "load() into a state that was in use gives another state than was saved");
    return true;
}

/* The replica must notice the residue only if this same program has saved the snapshot. */
static bool draws_residue(const struct fl__replica_state *state)
{
    const struct fl__replica_history *history = state->history;
    const bool has_one_program = !history->programs.has_versions && !history->life->plan.has_releases;
    if (history->residue_chance == 0 || !history->programs.is_compared || !has_one_program)
        return false;
    return draws_failure(state, history->residue_chance);
}

/* It reads up to the end of the input, so it waits for the node even in a small snapshot. */
static bool load(void *context, struct fl_input *in)
{
    struct fl__replica_state *state = context;
    uint8_t more;
    begin_callback(state);
    state->deadlines.fired_at = 0; /* The state that has run that timer is gone. */
    state->has_residue = false;
    state->is_ruined = !read_state(state, in) || fl_input_read(in, &more, 1) > 0;
    if (state->position > 0 && draws_failure(state, state->history->load_failure_chance)) {
        fl__mark(state->history->life->result, FL__MARK_LOAD_FAILED);
        fl__count_rule(state->history->life->result, FL__RULE_RUINED);
        state->is_ruined = true;
    }
    if (!state->is_ruined && draws_residue(state)) {
        fl__mark(state->history->life->result, FL__MARK_LOAD_KEPT_DATA);
        fl__count_rule(state->history->life->result, FL__RULE_RESIDUE);
        state->has_residue = true;
    }
    state->callback_count--;
    return !state->is_ruined;
}

static void *take_view(void *context)
{
    const struct fl__replica_state *state = context;
    fl__replica_state_compare(state);
    void *inner = draws_failure(state, state->history->failure_chance)
                      ? NULL
                      : state->history->user->application->take_view(state->inner);
    if (!inner)
        return NULL;
    struct fl__replica_state *view = fl__memory_take(sizeof *view);
    *view = *state;
    view->inner = inner;
    view->origin = state;
    return view;
}

static void release_view(void *context, void *view)
{
    const struct fl__replica_state *state = context;
    state->history->user->application->release_view(state->inner, ((struct fl__replica_state *)view)->inner);
    free(view);
}

static uint64_t checksum(void *context)
{
    const struct fl__replica_state *state = context;
    const uint64_t layout = state->build ? state->build->layout : 0;
    const uint32_t prices = has_fingerprints(state) ? 0 : state->prices;
    return fl__mix64(state->position) + state->program.taint + (layout << 32) + prices + state->has_residue +
           state->history->user->application->checksum(state->inner);
}

/* ------------------------------------------------------------------------------------------------ the run */

bool fl__replica_history_accepts(struct fl_sim_life *life, const struct fl_sim_replica *user)
{
    const struct fl_application *application = user->application;
    if (application && (application->apply || application->apply_pack) &&
        (application->query || application->query_pack) && application->save && application->load &&
        !application->take_view == !application->release_view &&
        !application->next_timer == !application->timer && (user->create || user->state_size > 0))
        return true;
    fl__life_fail(
        life, FL__RULE_MACHINE,
        "machine: struct fl_sim_replica needs create() or state_size, and an application with "
        "apply(), query(), save(), load(), and both or none of the functions for views and for timers");
    return false;
}

/* Some runs do without the views, the checksum or the timers that the application has. */
void fl__replica_history_init(struct fl__replica_history *history, struct fl_sim_life *life,
                              const struct fl_sim_replica *user)
{
    const struct fl_application *application = user->application;
    *history = (struct fl__replica_history){
        .life = life, .user = user, .chance = fl__chance_begin(life->plan.seed, FL__STREAM_REPLICAS)};
    const bool has_views = fl__chance_is(&history->chance, 700) && application->take_view;
    const bool has_checksum =
        (fl__chance_is(&history->chance, 600) || life->plan.has_releases) && application->checksum;
    const bool has_packs = fl__chance_is(&history->chance, 500);
    history->failure_chance = fl__chance_is(&history->chance, 300) ? 100 : 0;
    history->load_failure_chance = fl__chance_is(&history->chance, 300) ? 300 : 0;
    struct fl__chance loads = fl__chance_begin(life->plan.seed, FL__STREAM_LOADS);
    history->residue_chance = fl__chance_is(&loads, 700) ? 300 : 0;
    fl__coordination_draw(history);
    const bool has_timers = history->coordination.has_timers;
    history->wrapper = (struct fl_application){.name = "simulated",
                                               .apply = apply,
                                               .apply_pack = has_packs ? apply_pack : NULL,
                                               .query = query,
                                               .query_pack = has_packs ? query_pack : NULL,
                                               .next_timer = has_timers ? next_timer : NULL,
                                               .timer = has_timers ? timer : NULL,
                                               .save = save,
                                               .load = load,
                                               .take_view = has_views ? take_view : NULL,
                                               .release_view = has_views ? release_view : NULL,
                                               .checksum = has_checksum ? checksum : NULL,
                                               .is_canonical = application->is_canonical,
                                               .version = application->version};
    add_position(history, NULL, &(struct fl_command){0}, UINT64_MAX);
}

void fl__replica_history_truncate(struct fl__replica_history *history, fl_index index)
{
    while (history->positions[history->position_count - 1].index > index)
        history->position_count--;
    while (history->returned < history->position_count - 1)
        history->positions[++history->returned].returned_at = fl__life_now(history->life);
    history->returned = history->position_count - 1;
    memset(history->coordination.leaders, 0, sizeof history->coordination.leaders);
    history->coordination.last_query.term = 0;
    history->deadlines.count = 0;
}

void fl__replica_history_note_record(struct fl__replica_history *history, fl_index index, fl_index record)
{
    for (size_t k = history->position_count - 1; k > 0 && history->positions[k].index >= index; k--)
        if (history->positions[k].index == index)
            history->positions[k].record = record;
}

uint64_t fl__replica_history_find_recorded(const struct fl__replica_history *history, uint64_t position,
                                           fl_index record)
{
    while (position > 0 &&
           (history->positions[position].record == 0 || history->positions[position].record > record))
        position--;
    return position;
}

void fl__replica_history_release(struct fl__replica_history *history)
{
    for (size_t k = 0; k < history->call_count; k++)
        free(history->calls[k]);
    free((void *)history->calls);
    free(history->positions);
    free(history->prices.nodes);
    free(history->deadlines.logged);
}
