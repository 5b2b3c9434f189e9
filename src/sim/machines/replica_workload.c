/* replica_workload.c - an application whose state and results depend on all fields of all its commands. */
#include "sim/machines/replica_workload.h"

#include "host/common/limits.h"
#include "io/memory.h"
#include "replica/timer.h"
#include "sim/common/chance.h"
#include "sim/common/history.h"

#include <stdlib.h>
#include <string.h>

#define STATE_SIZE sizeof(struct state)

struct state {
    uint8_t bytes[56];
    uint64_t deadline_us; /* 0: there is none. */
};

/* Mixes the command into the state, and returns a hash of both. */
static uint64_t absorb(struct state *state, const struct fl_command *command)
{
    uint64_t hash = fl__history_hash(command->data, command->size) ^ fl__history_hash(state, STATE_SIZE);
    hash = fl__mix64(hash + command->seed) + command->time_us;
    hash = fl__mix64(fl__mix64(hash + command->wall_us) + command->index) + command->lowest_version;
    state->bytes[hash % sizeof state->bytes] += (uint8_t)(hash >> 8 | 1);
    return hash;
}

/* Some commands cancel the deadline, make it invalid, or set one from at once to four seconds ahead. */
static void apply(void *context, const struct fl_command *command, struct fl_output *result)
{
    struct state *state = context;
    const uint64_t hash = absorb(state, command), choice = hash >> 32 & 63;
    if (choice < 12)
        state->deadline_us = choice == 0 ? 0 : command->time_us + ((uint64_t)1 << 2 * choice) - 4;
    else if (choice == 12)
        state->deadline_us = FL__DEADLINE_INVALID;
    (void)fl_output_write(result, state, (size_t)(hash >> 16 & 0xffff) % STATE_SIZE);
}

static uint64_t next_timer(void *context)
{
    const struct state *state = context;
    return state->deadline_us != 0 ? state->deadline_us : UINT64_MAX;
}

static bool timer(void *context, const struct fl_command *now)
{
    struct state *state = context;
    state->deadline_us = absorb(state, now) >> 63 ? now->time_us + 200000 : 0;
    return true;
}

static void query(void *state, const void *data, size_t size, struct fl_output *result)
{
    (void)data;
    (void)fl_output_write(result, state, size);
}

static bool save(void *state, struct fl_output *out)
{
    return fl_output_write(out, state, STATE_SIZE);
}

static bool load(void *state, struct fl_input *in)
{
    return fl_input_read(in, state, STATE_SIZE) == STATE_SIZE;
}

static void *take_view(void *state)
{
    return memcpy(fl__memory_take(STATE_SIZE), state, STATE_SIZE);
}

static void release_view(void *state, void *view)
{
    (void)state;
    free(view);
}

static uint64_t checksum(void *state)
{
    return fl__history_hash(state, STATE_SIZE);
}

static void draw_bytes(void *context, uint64_t random, struct fl_output *out)
{
    (void)context;
    for (uint8_t byte; random % 8 != 0; random /= 8) {
        byte = (uint8_t)random;
        (void)fl_output_write(out, &byte, 1);
    }
}

static const struct fl_application application = {.name = "workload",
                                                  .apply = apply,
                                                  .query = query,
                                                  .save = save,
                                                  .load = load,
                                                  .take_view = take_view,
                                                  .release_view = release_view,
                                                  .checksum = checksum,
                                                  .is_canonical = true,
                                                  .next_timer = next_timer,
                                                  .timer = timer};

const struct fl_sim_replica fl__replica_workload = {.application = &application,
                                                    .state_size = STATE_SIZE,
                                                    .draw_command = draw_bytes,
                                                    .draw_query = draw_bytes};
