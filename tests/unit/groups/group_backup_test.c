/* group_backup_test.c - the guide's steps to back up and restore all groups: examples/group_backup.h. */
#include "../../../examples/group_backup.h"

#include "support/group_set.h"
#include "support/test.h"

#include <string.h>

enum { COUNT = 3 };

static struct fl_node *find_node(void *context, uint64_t id)
{
    return ((struct set_process *)context)->members[id].node;
}

static void note_result(void *context, uint64_t id, int result)
{
    ((struct set_process *)context)->members[id].report.error = result;
}

/* The groups take commands meanwhile. */
static void back_up(struct set_process *process)
{
    static const uint64_t ids[] = {COUNT, 0, 1, 2}; /* The first one is not open. */
    static struct group_backup backup;
    backup = (struct group_backup){.io = process->io,
                                   .directory = "backups",
                                   .ids = ids,
                                   .count = COUNT + 1,
                                   .find_node = find_node,
                                   .report = note_result,
                                   .context = process};
    back_up_next(&backup);
    for (int k = 0; backup.count > 0; k++)
        assert_int_equal(set_add(&process->members[k % COUNT]), FL_OK);
}

struct copy {
    struct fl__disk *from, *to;
    char source[64], target[64];
};

static void copy_file(void *context, const char *path)
{
    const struct copy *copy = context;
    char target[256];
    size_t size;
    if (strncmp(path, copy->source, strlen(copy->source)) != 0)
        return;
    snprintf(target, sizeof target, "%s%s", copy->target, path + strlen(copy->source));
    const uint8_t *bytes = fl__disk_bytes(copy->from, path, &size);
    fl__disk_overwrite(copy->to, target, 0, bytes, size);
}

static void copy_directory(struct copy *copy)
{
    assert_int_equal(fl__disk_make_directory(copy->to, copy->target), FL_OK);
    fl__disk_each(copy->from, copy_file, copy);
}

static void open_as_found(struct set_member *member, struct fl_node_options *options,
                          struct fl_machine *machine)
{
    (void)member, (void)machine;
    options->members = NULL;
    options->member_count = 0;
    options->cluster_id = NULL;
}

static struct group_set *restore(const struct set_process *old)
{
    struct group_set *set = set_create(3);
    struct set_process *first = set->processes;
    set->snapshot_size = old->set->snapshot_size;
    set->adjust = open_as_found;
    copy_directory(&(struct copy){old->disk, first->disk, "backups", "backups"});
    for (int n = 0; n < 3; n++)
        assert_int_equal(fl__disk_make_directory(set->processes[n].disk, "data"), FL_OK);
    assert_int_equal(restore_group(first->io, "backups", "data", COUNT, set->addresses, 3, NULL),
                     FL_EDAMAGED);
    for (unsigned id = 0; id < COUNT; id++) {
        assert_int_equal(restore_group(first->io, "backups", "data", id, set->addresses, 3, NULL), FL_OK);
        for (int n = 1; n < 3; n++) {
            struct copy copy = {.from = first->disk, .to = set->processes[n].disk};
            snprintf(copy.source, sizeof copy.source, "data/group-%u/member-p%d", id, n);
            snprintf(copy.target, sizeof copy.target, "data/group-%u", id);
            copy_directory(&copy);
        }
    }
    return set_start_all(set, COUNT);
}

TEST(test_running_groups_are_backed_up_and_restored_twice)
{
    struct group_set *set = set_create(3);
    set->snapshot_size = 300000;
    set_start_all(set, COUNT);
    for (int round = 0; round < 2; round++) {
        struct set_process *process = &set->processes[1];
        uint64_t before[COUNT];
        for (int id = 0; id < COUNT; id++) {
            for (int k = 0; k <= 10 * id; k++)
                assert_int_equal(set_add(&process->members[id]), FL_OK);
            before[id] = process->members[id].count;
        }
        assert_int_equal(fl__disk_make_directory(process->disk, "backups"), FL_OK);
        assert_int_equal(fl__disk_sync_directory(process->disk, ""), FL_OK);
        back_up(process);
        for (int id = 0; id <= COUNT; id++)
            assert_int_equal(process->members[id].report.error, id < COUNT ? FL_OK : FL_ESTOPPED);
        set_crash(process, FL__SURVIVES_NONE, 0);
        struct group_set *restored = restore(process);
        for (int k = 0; k < 3 * COUNT; k++)
            assert_in_range(restored->processes[k / COUNT].members[k % COUNT].count, before[k % COUNT],
                            process->members[k % COUNT].count);
        set_destroy(set);
        set = restored;
    }
    set_destroy(set);
}
