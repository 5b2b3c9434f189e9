/* on_disk_machine.c - a state machine that stands in for a database: see on_disk_machine.h.
 *
 * The state is a table of numbers. It is saved as a whole, to "table.new", which is synced and then renamed to
 * "table". So a power failure leaves an older state or a newer one, and a damaged file counts as an empty
 * state. Each copy has a random salt, so two views of one state differ in their bytes.
 *
 * In some runs the state of one member gets a flaw, which only its checksum shows. A view leaves it out:
 * before a comparison no node can keep it from spreading, and then the wrong member could be outvoted. */
#include "sim/on_disk_machine.h"

#include "io/memory.h"
#include "sim/common/chance.h"
#include "sim/common/history.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/counting.h"
#include "sim/nodes/fatal_entries.h"
#include "sim/nodes/life.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define CELLS_MAX 2048

struct image {
    uint64_t check; /* Of all that follows, up to the run's last cell. */
    uint64_t salt;
    struct fl_position position;
    uint64_t count, sum, flaw;
    uint64_t cells[CELLS_MAX];
};

/* What a run has drawn. Chances are in a thousand. */
struct run {
    struct fl__counting counting;
    struct fl__chance chance;
    struct fl_on_disk functions;
    uint64_t cell_count;
    size_t size; /* Of an image. */
    bool has_batches;
    uint32_t save_chance, delay_chance, resync_chance, flaw_chance;
};

enum step { IDLE, OPENING, WRITING, CLOSING, RENAMING, NAMING };
enum purpose { BY_ITSELF, FOR_SYNC, FOR_INSTALL };

/* A process. */
struct table {
    struct run *run;
    struct fl_io *io;
    struct fl_node *node;
    struct image state, saved, copy;
    size_t copied;
    struct fl__life_node *member;
    uint64_t checksum;    /* A deferred one, */
    fl_time_us summed_at; /* and when it is ready; 0: none is asked for. */
    bool is_outvoted;     /* The node has reported the present flaw. */
    /* The save. */
    enum step step;
    enum purpose purpose; /* Stays until the node has been told the result. */
    int result;
    struct fl_io_op op;
    struct fl_io_file *file;
    struct fl_io_buffer buffer;
    /* Open batches, the oldest first. */
    struct fl_batch *batches[FL_BATCHES_MAX];
    uint32_t batch_count;
    struct fl_io_op delay;
};

struct view {
    struct image image;
    size_t read;
};

static uint64_t check_of(const struct run *run, const struct image *image)
{
    return fl__history_hash(&image->salt, run->size - offsetof(struct image, salt)) | 1;
}

static void seal(struct run *run, const struct image *from, struct image *out)
{
    memcpy(out, from, run->size);
    out->salt = fl__chance_below(&run->chance, UINT64_MAX);
    out->check = check_of(run, out);
}

/* ----------------------------------------------------------------------------------------------- the file */

static void on_step(struct fl_io_op *op)
{
    struct table *table = op->owner;
    const struct fl_io_vtable *io = table->io->vtable;
    const enum step done = table->step;
    if (op->result < 0 && table->result == FL_OK)
        table->result = (int)op->result;
    if (done == OPENING)
        table->file = op->file;
    table->step = done == NAMING || (table->result != FL_OK && done != WRITING) ? IDLE : done + 1;
    *op = (struct fl_io_op){.done = on_step, .owner = table};
    if (table->step == WRITING)
        io->write(table->io, op, table->file, &table->buffer, 1, 0, true);
    else if (table->step == CLOSING)
        io->close_file(table->io, op, table->file);
    else if (table->step == RENAMING)
        io->rename(table->io, op, "table.new", "table");
    else if (table->step == NAMING)
        io->sync_directory(table->io, op, "");
}

/* FL_EBUSY until the image of the first call is durable. */
static int save(struct table *table, const struct image *image, enum purpose purpose)
{
    if (table->step != IDLE)
        return FL_EBUSY;
    if (purpose != BY_ITSELF && table->purpose == purpose) {
        table->purpose = BY_ITSELF;
        return table->result;
    }
    seal(table->run, image, &table->saved);
    table->step = OPENING;
    table->purpose = purpose;
    table->result = FL_OK;
    table->buffer = (struct fl_io_buffer){&table->saved, table->run->size};
    table->op = (struct fl_io_op){.done = on_step, .owner = table};
    table->io->vtable->open(table->io, &table->op, "table.new", FL_IO_WRITE | FL_IO_CREATE);
    return FL_EBUSY;
}

static void load(struct table *table)
{
    struct fl_io *io = table->io;
    struct fl_io_op op = {0};
    io->vtable->open(io, &op, "table", FL_IO_READ);
    if (io->vtable->wait(io, &op) < 0)
        return;
    struct fl_io_file *file = op.file;
    io->vtable->read(io, &op, file, &table->saved, table->run->size, 0);
    if (io->vtable->wait(io, &op) == (int64_t)table->run->size &&
        table->saved.check == check_of(table->run, &table->saved))
        table->state = table->saved;
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
}

/* ----------------------------------------------------------------------------------------------- applying */

static void maybe_spoil(struct table *table)
{
    struct fl__life_node *member = table->member;
    if (member->number != member->life->plan.victim || member->life->is_peace || table->state.flaw != 0 ||
        !fl__chance_is(&table->run->chance, table->run->flaw_chance))
        return;
    table->state.flaw = 1;
    member->had_wrong_state = true;
    member->life->heals_all = true; /* A member that is behind needs a good state. */
    fl_sim_tell(member->life, member->number, "gets a wrong state");
}

static void enter(struct table *table, const struct fl_entry *entry)
{
    struct image *state = &table->state;
    uint64_t number;
    if (!entry->data || entry->size != sizeof number)
        return;
    memcpy(&number, entry->data, sizeof number);
    state->sum = fl__mix64(state->sum ^ number ^ entry->wall_us);
    state->cells[number % table->run->cell_count] = state->sum;
    state->count++;
    maybe_spoil(table);
}

static void check_answer(const struct table *table)
{
    if (table->is_outvoted && table->member->life->replaces_outvoted)
        fl__life_fail(table->member->life, FL__RULE_D2, "D2: a node answers from an outvoted state");
}

static void maybe_save(struct table *table)
{
    if (table->purpose == BY_ITSELF && fl__chance_is(&table->run->chance, table->run->save_chance))
        (void)save(table, &table->state, BY_ITSELF);
}

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct table *table = state;
    enter(table, entry);
    fl_node_position(table->node, entry, &table->state.position);
    maybe_save(table);
    if (request)
        check_answer(table);
    fl__counting_acknowledge(&table->run->counting, request);
}

static void reply(const struct fl_batch *batch, uint32_t place, struct fl_request *request)
{
    const struct table *table = batch->owner;
    (void)place;
    check_answer(table);
    fl__counting_acknowledge(&table->run->counting, request);
}

static struct fl_batch *pop_batch(struct table *table)
{
    struct fl_batch *batch = table->batches[0];
    table->batch_count--;
    for (uint32_t k = 0; k < table->batch_count; k++)
        table->batches[k] = table->batches[k + 1];
    return batch;
}

static bool has_fatal_entry(struct fl_sim_life *life, const struct fl_batch *batch)
{
    for (uint32_t k = 0; life->fatal_entries && k < batch->count; k++)
        if (fl__fatal_entries_is_fatal(life, &batch->entries[k]))
            return true;
    return false;
}

static void end_batch(struct table *table)
{
    if (has_fatal_entry(table->run->counting.life, table->batches[0])) {
        while (table->batch_count > 0)
            fl_batch_fail(pop_batch(table), "the table cannot take this number");
        return;
    }
    struct fl_batch *batch = pop_batch(table);
    for (uint32_t k = 0; k < batch->count; k++)
        enter(table, &batch->entries[k]);
    table->state.position = batch->position;
    maybe_save(table);
    fl_batch_end(batch, reply);
}

static void on_delayed(struct fl_io_op *op)
{
    struct table *table = op->owner;
    while (table->batch_count > 0)
        end_batch(table);
}

/* A delay stands for the work of another thread. */
static void apply_batch(void *state, struct fl_batch *batch)
{
    struct table *table = state;
    struct run *run = table->run;
    batch->owner = table;
    table->batches[table->batch_count++] = batch;
    if (table->batch_count > 1)
        return;
    if (!fl__chance_is(&run->chance, run->delay_chance)) {
        end_batch(table);
        return;
    }
    const bool is_stuck = !run->counting.life->is_peace && fl__chance_is(&run->chance, 10);
    const fl_time_us delay_us = fl__chance_octave(&run->chance, 1, is_stuck ? FL__SECOND : FL__MILLISECOND);
    table->delay = (struct fl_io_op){.done = on_delayed, .owner = table};
    table->io->vtable->timer(table->io, &table->delay, table->io->vtable->now(table->io) + delay_us);
    if (is_stuck)
        fl_node_hold(table->node, "the table is locked");
}

/* -------------------------------------------------------------------------------------- struct fl_on_disk */

static int sync_state(void *state, struct fl_position *position)
{
    struct table *table = state;
    const int result = save(table, &table->state, FOR_SYNC);
    *position = table->saved.position;
    return result;
}

static int open_view(void *state, void **out, struct fl_position *position)
{
    struct table *table = state;
    struct view *view = *out = fl__memory_take(sizeof *view);
    seal(table->run, &table->state, &view->image);
    view->image.flaw = 0;
    view->image.check = check_of(table->run, &view->image);
    *position = view->image.position;
    return FL_OK;
}

static int64_t read_view(void *state, void *opened, void *out, size_t size)
{
    const struct table *table = state;
    struct view *view = opened;
    const size_t left = table->run->size - view->read, count = size < left ? size : left;
    memcpy(out, (const uint8_t *)&view->image + view->read, count);
    view->read += count;
    return (int64_t)count;
}

static void close_view(void *state, void *view)
{
    (void)state;
    free(view);
}

static int64_t receive(void *state, uint64_t offset, const void *data, size_t size)
{
    struct table *table = state;
    if ((offset != 0 && offset != table->copied) || offset + size > table->run->size) {
        fl__life_fail(table->run->counting.life, FL__RULE_D1, "D1: the bytes of a view come out of order");
        return FL_EDAMAGED;
    }
    memcpy((uint8_t *)&table->copy + offset, data, size);
    table->copied = (size_t)offset + size;
    return (int64_t)size;
}

static int install(void *state)
{
    struct table *table = state;
    fl__count_rule(table->member->life->result, FL__RULE_D1);
    if (table->copied != table->run->size || table->copy.check != check_of(table->run, &table->copy)) {
        fl__life_fail(table->run->counting.life, FL__RULE_D1, "D1: a copy is not one whole view");
        return FL_EDAMAGED;
    }
    const int result = save(table, &table->copy, FOR_INSTALL);
    if (result != FL_OK)
        return result;
    if (table->is_outvoted)
        fl__mark(table->member->life->result, FL__MARK_OUTVOTED_REPLACED);
    table->is_outvoted = false;
    table->state = table->copy;
    return FL_OK;
}

static void discard(void *state)
{
    struct table *table = state;
    table->copied = 0;
}

static uint64_t hash(const void *state)
{
    const struct table *table = state;
    return table->state.sum + table->state.count;
}

static uint64_t measure_state(void *state)
{
    return ((const struct table *)state)->run->size;
}

static uint64_t checksum(void *state)
{
    const struct table *table = state;
    return fl__history_hash(table->state.cells, table->run->cell_count * sizeof *table->state.cells) +
           table->state.flaw;
}

static int deferred_checksum(void *state, uint64_t *out)
{
    struct table *table = state;
    const fl_time_us now = table->io->vtable->now(table->io);
    if (table->summed_at == 0) {
        table->checksum = checksum(table);
        table->summed_at = now + fl__chance_octave(&table->run->chance, 1, 100 * FL__MILLISECOND);
    }
    if (now < table->summed_at)
        return FL_EBUSY;
    table->summed_at = 0;
    if (fl__chance_is(&table->run->chance, 50))
        return FL_EIO;
    *out = table->checksum;
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------------ the run */

static void answer(void *state, struct fl_request *request, int outcome)
{
    const struct table *table = state;
    if (outcome == FL_OK)
        check_answer(table);
    fl__counting_answer(&table->run->counting, table->state.count, request, outcome);
}

static void on_event(void *state, const struct fl_node_event *event)
{
    struct table *table = state;
    struct fl_sim_life *life = table->member->life;
    if (event->kind == FL_NODE_DIVERGED &&
        !fl__exempt_if(life->result, FL__EXEMPT_WRONG_STATE, life->nodes[life->plan.victim].had_wrong_state))
        fl__life_fail(life, FL__RULE_R21, "R21: two members have different checksums");
    if (event->kind != FL_NODE_OUTVOTED)
        return;
    fl__mark(life->result, FL__MARK_OUTVOTED);
    table->is_outvoted = table->state.flaw != 0;
    if (!table->is_outvoted && table->node) /* At a start, the record may be older than the state. */
        fl__life_fail(life, FL__RULE_R21, "R21: a node quarantines a good state");
}

static void begin(void *context, struct fl_sim_life *life)
{
    struct run *run = context;
    struct fl__chance *chance = &run->chance;
    run->counting = (struct fl__counting){.life = life};
    *chance = fl__chance_begin(life->plan.seed, FL__STREAM_LEDGER);
    run->cell_count = fl__chance_octave(chance, 1, CELLS_MAX);
    run->size = offsetof(struct image, cells) + (size_t)run->cell_count * sizeof(uint64_t);
    run->has_batches = fl__chance_is(chance, 700);
    run->save_chance = fl__chance_is(chance, 500) ? (uint32_t)fl__chance_octave(chance, 1, 250) : 0;
    run->delay_chance = (uint32_t)fl__chance_below(chance, 1001);
    run->resync_chance = fl__chance_is(chance, 300) ? 5 : 0;
    run->functions.tail_size = fl__chance_is(chance, 700) ? fl__chance_octave(chance, 256, 65536) : 0;
    run->functions.size = run->cell_count % 4 != 1 ? measure_state : NULL;
    if (run->has_batches && !life->options->lasting_faults)
        fl__fatal_entries_draw_for_batches(life);
    run->functions.deferred_checksum = fl__chance_is(chance, 500) ? deferred_checksum : NULL;
    /* A wrong state would be a second lasting fault, or might be left as the only one. */
    const bool may_spoil = !life->options->lasting_faults && life->membership.every == 0;
    run->flaw_chance =
        may_spoil && fl__chance_is(chance, 800) ? (uint32_t)fl__chance_octave(chance, 20, 500) : 0;
    life->replaces_outvoted = fl__chance_is(chance, 700);
}

static void start(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct table *table = fl__memory_take(sizeof *table);
    table->run = context;
    table->member = &life->nodes[n];
    table->io = fl_sim_io(life, n);
    load(table);
    *machine = (struct fl_machine){.state = table,
                                   .apply = apply,
                                   .apply_batch = table->run->has_batches ? apply_batch : NULL,
                                   .answer = answer,
                                   .event = on_event};
}

/* Only a disk that was hurt may hold a log that contradicts the state. */
static void opened(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, void *state)
{
    struct table *table = state;
    struct fl_error_report report;
    (void)context;
    table->node = node;
    if (table->state.count > 0)
        fl__count_rule(life->result, FL__RULE_L4);
    if (fl_node_resume_at(node, &table->state.position, &report) == FL_OK)
        return;
    fl_sim_tell(life, n, report.text);
    if (!fl__exempt_if(life->result, FL__EXEMPT_DAMAGED_DISK, fl__life_is_hurt(&life->nodes[n])))
        fl__life_fail(life, FL__RULE_L4, report.text);
    memset(&table->state, 0, sizeof table->state);
    if (fl_node_resume_at(node, &table->state.position, &report) != FL_OK)
        fl__life_fail(life, FL__RULE_L4, report.text);
}

static void stop(void *context, uint32_t n, void *state)
{
    struct table *table = state;
    (void)context, (void)n;
    while (table && table->batch_count > 0)
        fl_batch_end(pop_batch(table), NULL);
    free(table);
}

static void work(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, uint64_t random)
{
    struct run *run = context;
    if (!life->is_peace && fl__chance_is(&run->chance, run->resync_chance) && fl_node_resync(node) == FL_OK)
        fl_sim_tell(life, n, "is asked to replace its state with the leader's");
    if (life->nodes[n].had_wrong_state && fl__chance_is(&run->chance, 30) &&
        fl_node_ask_snapshot(node) == FL_OK)
        fl_sim_tell(life, n, "is asked to compare its state");
    fl__counting_work(&run->counting, node, random);
}

static void judge(void *context, struct fl_sim_life *life, uint32_t n, const void *state)
{
    const struct run *run = context;
    const struct table *table = state;
    (void)life;
    fl__counting_judge(&run->counting, n, table->state.count);
}

void fl__on_disk_machine_init(struct fl_sim_machine *machine)
{
    struct run *run = fl__memory_take(sizeof *run);
    run->functions = (struct fl_on_disk){.sync = sync_state,
                                         .rewrite = sync_state, /* Each save writes the whole table. */
                                         .open_view = open_view,
                                         .read_view = read_view,
                                         .close_view = close_view,
                                         .receive = receive,
                                         .install = install,
                                         .discard = discard,
                                         .checksum = checksum};
    *machine = (struct fl_sim_machine){.context = run,
                                       .begin = begin,
                                       .start = start,
                                       .opened = opened,
                                       .work = work,
                                       .stop = stop,
                                       .hash = hash,
                                       .judge = judge,
                                       .on_disk = &run->functions};
}
