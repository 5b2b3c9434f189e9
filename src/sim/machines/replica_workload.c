/* replica_workload.c - an application whose state and results depend on all fields of all its commands. */
#include "sim/machines/replica_workload.h"

#include "io/memory.h"
#include "sim/common/chance.h"
#include "sim/common/history.h"

#include <stdlib.h>
#include <string.h>

#define STATE_SIZE 64

static void apply(void *state, const struct fl_command *command, struct fl_output *result)
{
    uint8_t *bytes = state;
    uint64_t hash = fl__history_hash(command->data, command->size) ^ fl__history_hash(state, STATE_SIZE);
    hash = fl__mix64(hash + command->seed) + command->time_us;
    hash = fl__mix64(fl__mix64(hash + command->wall_us) + command->index) + command->lowest_version;
    bytes[hash % STATE_SIZE] += (uint8_t)(hash >> 8 | 1);
    (void)fl_output_write(result, state, (size_t)(hash >> 16 & 0xffff) % STATE_SIZE);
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
                                                  .is_canonical = true};

const struct fl_sim_replica fl__replica_workload = {.application = &application,
                                                    .state_size = STATE_SIZE,
                                                    .draw_command = draw_bytes,
                                                    .draw_query = draw_bytes};
