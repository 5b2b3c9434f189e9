/* wal_life.c - a node's log as its host uses it, with snapshots. */
#include "wal_life.h"

#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

static uint64_t draw(struct life *life, uint64_t min, uint64_t max)
{
    return fl__memory_draw(&life->random, min, max);
}

struct life_log *life_newest(struct life *life)
{
    return &life->logs[life->steps];
}

/* The log after the next step, which is like this one until it is changed. */
static struct life_log *add_step(struct life *life)
{
    fl_assert(life->steps < LIFE_STEPS);
    life->logs[life->steps + 1] = life->logs[life->steps];
    life->steps++;
    return life_newest(life);
}

/* ---------------------------------------------------------------------------------------------- snapshots */

struct fl__entry *life_make_entry(const struct life_log *log, fl_index index)
{
    const struct life_entry *entry = &log->entries[index];
    uint8_t data[700];
    size_t size = entry->is_marker ? 1 : entry->value * 7919 % sizeof data;
    memset(data, entry->is_marker ? 1 : (int)entry->value, sizeof data);
    const struct fl__entry model = {.index = index,
                                    .term = entry->term,
                                    .kind = entry->is_configuration ? FL_ENTRY_CONFIGURATION
                                            : entry->is_marker      ? FL_ENTRY_NOOP
                                                                    : FL_ENTRY_COMMAND,
                                    .seed = entry->value};
    struct fl__entry *made = fl__entry_create(NULL, &model, data, size);
    assert_non_null(made);
    return made;
}

static fl_index find_configuration(const struct life_log *log, fl_index up_to)
{
    while (up_to > 0 && !log->entries[up_to].is_configuration)
        up_to--;
    return up_to;
}

static struct fl__snapshot_id encode(const struct life_log *log, fl_index index, struct fl__buffer *out)
{
    struct fl_run runs[LIFE_ENTRIES];
    uint8_t state[5000];
    const uint64_t checksum =
        XXH3_64bits(memset(state, (int)index, sizeof state), index * 131 % sizeof state);
    struct fl__snapshot_head head = {.index = index,
                                     .term = log->entries[index].term,
                                     .runs = runs,
                                     .size = index * 131 % sizeof state,
                                     .checksums = &checksum,
                                     .configuration = life_make_entry(log, find_configuration(log, index))};
    for (fl_index k = 1; k <= index; k++)
        if (k == 1 || log->entries[k].term != log->entries[k - 1].term)
            runs[head.run_count++] = (struct fl_run){.term = log->entries[k].term, .first = k};
    struct fl__buffer bytes = {0};
    struct fl__snapshot_id id;
    assert_int_equal(fl__snapshot_encode(&head, &bytes, &id), FL_OK);
    fl__entry_release(head.configuration);
    fl__buffer_put(out, state, (size_t)head.size);
    for (int copy = 0; copy < 2; copy++) {
        memset(fl__buffer_extend(out, fl__snapshot_head_at(out->size) - out->size), 0,
               fl__snapshot_head_at(out->size) - out->size);
        fl__buffer_put(out, bytes.data, bytes.size);
    }
    size_t end = out->size;
    memset(fl__buffer_extend(out, fl__snapshot_head_at(end) - end), 0, fl__snapshot_head_at(end) - end);
    fl__buffer_release(&bytes);
    return id;
}

struct fl__snapshot_id life_write_snapshot(struct life *life, fl_index index)
{
    struct fl_io *io = life->machine.io;
    struct fl_io_op op = {0};
    struct fl__buffer bytes = {0};
    char part[64], path[64];
    struct fl__snapshot_id id = encode(life_newest(life), index, &bytes);
    fl__snapshot_path("data", index, true, part, sizeof part);
    fl__snapshot_path("data", index, false, path, sizeof path);
    io->vtable->open(io, &op, part, FL_IO_WRITE | FL_IO_CREATE);
    int64_t result = io->vtable->wait(io, &op);
    if (result >= 0) {
        struct fl_io_file *file = op.file;
        const struct fl_io_buffer buffer = {bytes.data, bytes.size};
        io->vtable->truncate(io, &op, file, 0);
        (void)io->vtable->wait(io, &op);
        io->vtable->write(io, &op, file, &buffer, 1, 0, true);
        result = io->vtable->wait(io, &op);
        io->vtable->close_file(io, &op, file);
        (void)io->vtable->wait(io, &op);
    }
    if (result >= 0) {
        io->vtable->rename(io, &op, part, path);
        result = io->vtable->wait(io, &op);
    }
    if (result >= 0) {
        io->vtable->sync_directory(io, &op, "data");
        result = io->vtable->wait(io, &op);
    }
    fl__buffer_release(&bytes);
    return result < 0 ? (struct fl__snapshot_id){0} : id;
}

struct names {
    fl_index indexes[64];
    uint32_t count;
};

static void on_name(void *context, const char *name)
{
    struct names *names = context;
    fl_index index;
    bool is_part;
    if (fl__snapshot_parse_name(name, &index, &is_part) && !is_part) {
        assert_true(names->count < 64);
        names->indexes[names->count++] = index;
    }
}

/* The host removes those that are not noted; newer ones may be about to be. */
static void remove_old_snapshots(struct life *life)
{
    struct fl_io *io = life->machine.io;
    struct fl_io_op op = {0};
    struct names names = {{0}, 0};
    struct fl__snapshot_id noted[2];
    fl__wal_snapshots(life->machine.wal, noted);
    io->vtable->list(io, &op, "data", on_name, &names);
    (void)io->vtable->wait(io, &op);
    for (uint32_t k = 0; k < names.count; k++) {
        char path[64];
        if (names.indexes[k] >= noted[0].index || names.indexes[k] == noted[1].index)
            continue;
        fl__snapshot_path("data", names.indexes[k], false, path, sizeof path);
        io->vtable->unlink(io, &op, path);
        (void)io->vtable->wait(io, &op);
    }
}

/* -------------------------------------------------------------------------------------------------- steps */

static void append(struct life *life, bool is_configuration, bool is_marker)
{
    struct life_log *log = add_step(life);
    if (is_configuration)
        log->settled = find_configuration(log, log->last);
    log->entries[++log->last] = (struct life_entry){.term = life->term,
                                                    .value = ++life->value,
                                                    .is_configuration = is_configuration,
                                                    .is_marker = is_marker};
    struct fl__entry *entry = life_make_entry(log, log->last);
    assert_int_equal(fl__wal_append(life->machine.wal, entry), FL_OK);
    fl__entry_release(entry);
}

static void cut(struct life *life, fl_index from)
{
    struct life_log *log = add_step(life);
    log->last = from - 1;
    assert_int_equal(fl__wal_truncate(life->machine.wal, from), FL_OK);
}

static void on_noted(void *context, int result)
{
    struct life *life = context;
    assert_true(life->is_wanted);
    life->is_wanted = false;
    life->stale += result == FL_ESTALE;
    if (result != FL_OK)
        return;
    struct fl__snapshot_id noted[2];
    fl__wal_snapshots(life->machine.wal, noted);
    assert_true(fl__snapshot_is_same(&noted[0], &life->wanted));
    assert_true(fl__wal_compacted(life->machine.wal) <= noted[noted[1].index > 0].index);
    life->noted = life->wanted;
    life->snapshots++;
}

/* Of what is committed, which need not be durable here yet. */
static void take_snapshot(struct life *life)
{
    struct fl__snapshot_id known[2];
    fl__wal_snapshots(life->machine.wal, known);
    if (life->is_wanted || life->commit <= known[0].index)
        return;
    struct fl__snapshot_id id = life_write_snapshot(life, draw(life, known[0].index + 1, life->commit));
    if (id.index == 0)
        return;
    life->wanted = id;
    life->is_wanted = true;
    fl__wal_snapshot(life->machine.wal, &id, on_noted, life);
}

/* Another leader's log, which agrees with this one up to some entry, and goes on a little. */
static bool install(struct life *life, fl_index fork, fl_index more)
{
    struct life_log *log = add_step(life);
    struct fl_run runs[LIFE_ENTRIES];
    uint32_t count = 0;
    log->last = fork + more;
    life->term++;
    for (fl_index k = fork + 1; k <= log->last; k++)
        log->entries[k] = (struct life_entry){
            .term = life->term, .value = ++life->value, .is_configuration = k == 1 || draw(life, 0, 9) == 0};
    const struct fl__snapshot_id id = life_write_snapshot(life, log->last);
    if (id.index == 0) {
        life->steps--;
        return false;
    }
    for (fl_index k = 1; k <= log->last; k++)
        if (k == 1 || log->entries[k].term != log->entries[k - 1].term)
            runs[count++] = (struct fl_run){.term = log->entries[k].term, .first = k};
    assert_int_equal(fl__wal_install(life->machine.wal, &id, runs, count), FL_OK);
    life->commit = log->last;
    life->installs++;
    return true;
}

static void take_step(struct life *life)
{
    const fl_index last = life_newest(life)->last;
    const uint64_t what = draw(life, 0, 99);
    if (last == 0 || what < 55) {
        /* One that is not committed at most: so the two newest are enough to know. */
        const bool may_change = find_configuration(life_newest(life), last) <= life->commit;
        append(life, last == 0 || (what < 6 && may_change), what >= 6 && what < 14);
    } else if (what < 70 && last > life->commit) {
        life->term++;
        cut(life, draw(life, life->commit + 1, last));
    } else if (what < 94) {
        life->commit = draw(life, life->commit, last);
        fl__wal_commit_hint(life->machine.wal, life->commit);
        if (what >= 76)
            take_snapshot(life);
        return;
    } else if (!install(life, draw(life, life->commit, last), draw(life, 1, 5))) {
        return;
    }
    fl__wal_ticket(life->machine.wal, (fl_ticket)life->steps);
}

static void finish(struct life *life)
{
    fl__wal_ticket(life->machine.wal, (fl_ticket)life->steps);
    fl__wal_flush(life->machine.wal);
    fl__world_run(life->machine.world);
}

void life_append(struct life *life, int count, bool with_marker)
{
    for (int k = 0; k < count + with_marker; k++) {
        append(life, life_newest(life)->last == 0, k == count);
        finish(life);
    }
    life->commit = life_newest(life)->last;
}

void life_cut(struct life *life, fl_index from)
{
    cut(life, from);
    finish(life);
}

bool life_take_snapshot(struct life *life, fl_index index)
{
    const struct fl__snapshot_id id = life_write_snapshot(life, index);
    const uint64_t before = life->snapshots;
    life->wanted = id;
    life->is_wanted = true;
    fl__wal_snapshot(life->machine.wal, &id, on_noted, life);
    fl__world_run(life->machine.world);
    return life->snapshots > before;
}

bool life_install(struct life *life, fl_index count)
{
    bool is_written = install(life, life_newest(life)->last, count);
    finish(life);
    return is_written;
}

void life_go_on(struct life *life, int steps)
{
    const struct machine *machine = &life->machine;
    while (!machine->failed && !fl__memory_is_crashed(machine->io) && steps-- > 0 &&
           life->steps < LIFE_STEPS && life_newest(life)->last + 8 < LIFE_ENTRIES) {
        take_step(life);
        if (draw(life, 0, 2) > 0)
            continue;
        fl__wal_flush(machine->wal);
        for (uint64_t events = draw(life, 0, 12); events > 0; events--)
            if (!fl__world_step(machine->world))
                fl__world_advance(machine->world, draw(life, 0, 1) * 60000);
        if (draw(life, 0, 3) == 0)
            remove_old_snapshots(life);
    }
}

/* ------------------------------------------------------------------------------------------ begin and end */

bool life_begin(struct life *life, struct fl__disk *disk, uint64_t seed, uint64_t crash_at)
{
    boot_seeded(&life->machine, disk, seed);
    life->random = seed;
    fl__memory_crash_at(life->machine.io, crash_at);
    int result = open_log(&life->machine);
    if (result != FL_OK && !fl__memory_is_crashed(life->machine.io))
        fail_msg("it does not open: %s", life->machine.report.text);
    if (fl__memory_is_crashed(life->machine.io))
        return false;
    fl__memory_crash_at(life->machine.io, 0);
    return true;
}

void life_end(struct life *life)
{
    life->durable =
        life->machine.durable > (fl_ticket)life->durable ? (int)life->machine.durable : life->durable;
    if (draw(life, 0, 1))
        fl__memory_crash(life->machine.io);
    bool is_crashed = fl__memory_is_crashed(life->machine.io);
    close_log(&life->machine);
    assert_false(life->is_wanted); /* Everybody was answered. */
    if (!is_crashed && !life->machine.failed)
        life->durable = life->steps; /* What is queued is written first. */
    halt(&life->machine);
}

static void on_read(struct fl__wal_read *read)
{
    read->owner = NULL;
}

/* Whether the entry can be read, and is this one. */
static bool is_there(struct machine *machine, const struct life_log *log, fl_index index)
{
    struct fl__wal_read read = {
        .first = index, .last = index, .size_max = 1, .done = on_read, .owner = machine};
    fl__wal_read(machine->wal, &read);
    while (read.owner)
        assert_true(fl__world_step(machine->world));
    struct fl__entry *expected = life_make_entry(log, index);
    const bool is_same = read.result == FL_OK && read.entry_count == 1 &&
                         read.entries[0]->term == expected->term &&
                         read.entries[0]->checksum == expected->checksum;
    for (uint32_t k = 0; k < read.entry_count; k++)
        fl__entry_release(read.entries[k]);
    free(read.entries);
    fl__entry_release(expected);
    return is_same;
}

static bool has_configurations(const struct fl__wal_recovered *found, const struct life_log *log)
{
    const fl_index last = find_configuration(log, log->last);
    if ((found->configuration ? found->configuration->index : 0) != last)
        return false;
    return last <= found->commit || last <= log->settled || last == 1 ||
           (found->previous && found->previous->index == find_configuration(log, last - 1));
}

static bool is_log(struct machine *machine, const struct life_log *log)
{
    const struct fl__wal_recovered *found = &machine->found;
    bool is_same = found->last == log->last && has_configurations(found, log);
    for (fl_index index = 1; is_same && index <= log->last; index++)
        is_same = fl__wal_term_at(machine->wal, index) == log->entries[index].term &&
                  (index <= found->compacted || is_there(machine, log, index));
    return is_same;
}

static int find_log(const struct life *life, struct machine *machine, int least)
{
    int k = life->steps;
    while (k >= least && !is_log(machine, &life->logs[k]))
        k--;
    return k < least ? -1 : k;
}

bool life_is_found(const struct life *life, struct machine *machine, int least)
{
    return find_log(life, machine, least) >= 0;
}

void life_check(struct life *life, const char *what)
{
    const struct fl__wal_recovered *found = &life->machine.found;
    const struct fl__snapshot_id *snapshots = found->snapshots;
    const int k = find_log(life, &life->machine, life->durable);
    if (k < 0)
        fail_msg("%s: entries up to %llu of term %llu, compacted up to %llu, and %d of %d steps were durable",
                 what, (unsigned long long)found->last,
                 (unsigned long long)fl__wal_term_at(life->machine.wal, found->last),
                 (unsigned long long)found->compacted, life->durable, life->steps);
    assert_int_equal(found->damaged, 0);
    assert_int_equal(found->lost, 0);
    assert_true(snapshots[0].index >= life->noted.index);
    assert_true(found->compacted <= (snapshots[1].index ? snapshots[1].index : snapshots[0].index));
    assert_true(found->commit >= snapshots[0].index && found->commit <= found->last);
    assert_int_equal(found->compacted, fl__wal_compacted(life->machine.wal));
    life->logs[0] = life->logs[k];
    life->steps = life->durable = 0;
    life->term++;
    life->commit = life->commit < found->last ? life->commit : found->last;
    if (life->commit < found->commit)
        life->commit = found->commit;
    remove_old_snapshots(life);
}
