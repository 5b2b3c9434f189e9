/* cli_backup_file_test.c - which files `backup save` may replace or remove, and compressed backups. */
#include "cli/backup/backup_file.h"
#include "cli/backup/input.h"
#include "cli/backup/part_file.h"
#include "cli/backup/rotation.h"
#include "cli/backup/unpack.h"
#include "support/place.h"
#include "support/test.h"

#include <stdio.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE 400

static const struct fl__backup_facts yesterday = {
    .head = {.cluster_id = {0xab}, .index = 100, .term = 5, .time_us = 1000, .id = {1, 2}},
    .contents.keys = 50,
    .has_keys = true};
static const struct fl__backup_facts today = {
    .head = {.cluster_id = {0xab}, .index = 200, .term = 5, .time_us = 2000, .id = {3, 4}},
    .contents.keys = 60,
    .has_keys = true};

static void expect_objection(const struct fl__backup_facts *fetched, const char *text)
{
    const char *objection = fl__backup_file_objection(&yesterday, fetched);
    assert_non_null(objection);
    assert_non_null(strstr(objection, text));
}

TEST(test_a_later_or_equal_state_replaces_a_backup)
{
    struct fl__backup_facts fewer = today, empty = yesterday;
    assert_null(fl__backup_file_objection(&yesterday, &today));
    assert_null(fl__backup_file_objection(&yesterday, &yesterday));
    fewer.contents.keys = 1; /* Keys are deleted and expire. */
    assert_null(fl__backup_file_objection(&yesterday, &fewer));
    fewer.has_keys = empty.has_keys = false;
    assert_null(fl__backup_file_objection(&empty, &fewer));
}

TEST(test_an_earlier_state_does_not)
{
    struct fl__backup_facts fetched = today;
    fetched.head.index = yesterday.head.index - 1;
    expect_objection(&fetched, "later entries");
}

TEST(test_a_state_of_another_cluster_does_not_unless_it_began_with_all_of_it)
{
    struct fl__backup_facts fetched = today;
    fetched.head.cluster_id[15] = 1;
    expect_objection(&fetched, "another cluster");
    for (int is_parent = 0; is_parent < 2; is_parent++) {
        struct fl__backup_facts restored = fetched;
        struct fl_ancestor *ancestor = is_parent ? &restored.head.parent : &restored.head.first;
        *ancestor = (struct fl_ancestor){.cluster_id = {0xab}, .last = yesterday.head.index - 1};
        expect_objection(&restored, "another cluster"); /* It began with an older backup. */
        ancestor->last++;
        assert_null(fl__backup_file_objection(&yesterday, &restored));
        ancestor->cluster_id[1] = 1;
        expect_objection(&restored, "another cluster");
    }
}

TEST(test_a_state_of_another_log_with_the_same_cluster_id_does_not)
{
    struct fl__backup_facts fetched[] = {today, today, today};
    fetched[0].head.index = yesterday.head.index;
    fetched[1].head.term = yesterday.head.term - 1;
    fetched[2].head.time_us = yesterday.head.time_us - 1;
    for (size_t k = 0; k < sizeof fetched / sizeof fetched[0]; k++)
        expect_objection(&fetched[k], "another history");
    struct fl__backup_facts before = yesterday, after = today; /* Its log may be longer already. */
    after.head.lineage = 8;
    assert_null(fl__backup_file_objection(&before, &after)); /* An upgrade to level 3. */
    before.head.lineage = 7;
    assert_non_null(fl__backup_file_objection(&before, &after));
}

TEST(test_an_empty_state_does_not)
{
    struct fl__backup_facts fetched = today;
    fetched.has_keys = false;
    expect_objection(&fetched, "has none");
}

TEST(test_a_state_of_another_application_does_not_although_the_cluster_id_is_equal)
{
    struct fl__backup_facts before = yesterday, after = today;
    after.is_embedded = true;
    expect_objection(&after, "another application");
    before.is_embedded = true;
    (void)snprintf(after.head.application, FL_NAME_MAX, "queue");
    assert_null(fl__backup_file_objection(&before, &after)); /* The program has got a name since. */
    (void)snprintf(before.head.application, FL_NAME_MAX, "counter");
    assert_non_null(fl__backup_file_objection(&before, &after));
}

static char *path_of(const struct place *place, const char *name, char out[PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/%s", place->path, name);
    return out;
}

static void write_file(const struct place *place, const char *name, const char *text)
{
    char path[PATH_SIZE];
    FILE *file = fopen(path_of(place, name, path), "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void expect_name(const struct place *place, const char *name)
{
    char path[PATH_SIZE];
    struct fl__backup_place chosen;
    fl__backup_file_choose(path_of(place, "a", path), &today, false, &chosen);
    assert_string_equal(chosen.path, path_of(place, name, path));
    assert_int_equal(chosen.objection == NULL, strcmp(name, "a") == 0);
    free(chosen.path);
}

TEST(test_a_file_that_is_no_backup_is_kept_unless_it_is_empty)
{
    struct place place;
    place_make(&place);
    expect_name(&place, "a");
    write_file(&place, "a", "");
    expect_name(&place, "a");
    write_file(&place, "a", "notes");
    expect_name(&place, "a.ab000000");
    write_file(&place, "a.ab000000", "more notes");
    expect_name(&place, "a.ab000000.2");
    place_remove(&place);
}

TEST(test_a_second_run_leaves_the_file_of_the_first_alone)
{
    char part[PATH_SIZE], target[PATH_SIZE];
    struct place place;
    struct stat about;
    place_make(&place);
    const int first = fl__part_file_create(path_of(&place, "a.part", part));
    assert_int_equal(write(first, "data", 4), 4);
    assert_int_equal(fl__part_file_create(part), -1);
    assert_int_equal(errno, EWOULDBLOCK);
    /* The second run opens the file, the first one ends, and only then the second one asks for the lock. */
    const int second = open(part, O_WRONLY | O_CLOEXEC);
    assert_int_equal(rename(part, path_of(&place, "a", target)), 0);
    close(first);
    assert_false(fl__part_file_lock(second, part));
    const int third = fl__part_file_create(part);
    assert_true(third >= 0);
    assert_false(fl__part_file_lock(second, part));
    assert_int_equal(errno, ESTALE);
    assert_int_equal(stat(target, &about), 0);
    assert_int_equal(about.st_size, 4);
    close(second);
    close(third);
    place_remove(&place);
}

TEST(test_a_leftover_that_is_also_a_backup_is_not_emptied)
{
    char part[PATH_SIZE], target[PATH_SIZE];
    struct place place;
    struct stat about;
    place_make(&place);
    write_file(&place, "a", "data");
    assert_int_equal(link(path_of(&place, "a", target), path_of(&place, "a.part", part)), 0);
    const int file = fl__part_file_create(part);
    assert_int_equal(write(file, "x", 1), 1);
    assert_int_equal(stat(target, &about), 0);
    assert_int_equal(about.st_size, 4);
    close(file);
    place_remove(&place);
}

TEST(test_a_leftover_that_others_can_read_gets_no_data)
{
    char part[PATH_SIZE];
    struct place place;
    struct stat about;
    place_make(&place);
    write_file(&place, "a.part", "");
    assert_int_equal(chmod(path_of(&place, "a.part", part), 0666), 0);
    const int reader = open(part, O_RDONLY | O_CLOEXEC), file = fl__part_file_create(part);
    assert_int_equal(write(file, "x", 1), 1);
    assert_int_equal(fstat(file, &about), 0);
    assert_int_equal(about.st_mode & 077, 0);
    assert_int_equal(fstat(reader, &about), 0);
    assert_int_equal(about.st_size, 0);
    close(reader);
    close(file);
    assert_int_equal(mkfifo(path_of(&place, "b.part", part), 0600), 0);
    assert_int_equal(fl__part_file_create(part), -1);
    place_remove(&place);
}

/* ----------------------------------------------------------------------------------------------- rotation */

#define YESTERDAY "fairlead-19700101T000000Z-ab000000-100"

TEST(test_only_a_backup_of_this_log_under_its_own_name_is_rotated)
{
    struct fl_backup found = yesterday.head, fresh = today.head;
    assert_int_equal(fl__rotation_judge(YESTERDAY ".backup", &found, &fresh), FL__ROTATION_OWN);
    assert_int_equal(fl__rotation_judge(YESTERDAY "-2.backup.zst", &found, &fresh), FL__ROTATION_OWN);
    assert_int_equal(fl__rotation_judge(YESTERDAY "0.backup", &found, &fresh), FL__ROTATION_IGNORED);
    assert_int_equal(fl__rotation_judge(YESTERDAY ".disputed.backup", &found, &fresh), FL__ROTATION_IGNORED);
    assert_int_equal(fl__rotation_judge("fairlead-19700102T000000Z-ab000000-100.backup", &found, &fresh),
                     FL__ROTATION_IGNORED);
    fresh.index = 99;
    assert_int_equal(fl__rotation_judge(YESTERDAY ".backup", &found, &fresh), FL__ROTATION_CONFLICT);
    fresh = today.head;
    fresh.cluster_id[15] = 1; /* It was restored from that very backup. */
    fresh.parent = (struct fl_ancestor){.cluster_id = {0xab}, .last = found.index};
    assert_int_equal(fl__rotation_judge(YESTERDAY ".backup", &found, &fresh), FL__ROTATION_FOREIGN);
    fresh = today.head;
    found.lineage = 7;
    fresh.lineage = 8;
    assert_int_equal(fl__rotation_judge(YESTERDAY ".backup", &found, &fresh), FL__ROTATION_FOREIGN);
}

static uint32_t draw(uint64_t *seed, uint32_t count)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(*seed >> 33) % count;
}

#define INDEX_COUNT 12

static bool is_surplus(const struct fl__rotation *rotation, const struct fl__rotation_file *file,
                       uint64_t keep)
{
    bool is_later[INDEX_COUNT] = {false};
    uint64_t later = 0;
    for (const struct fl__rotation_file *other = rotation->files; other < rotation->files + rotation->count;
         other++) {
        if (other->kind == FL__ROTATION_CONFLICT)
            return false;
        if (other->kind == FL__ROTATION_OWN && other->index > file->index &&
            (other->has_keys || !file->has_keys)) {
            later += !is_later[other->index];
            is_later[other->index] = true;
        }
    }
    return file->kind == FL__ROTATION_OWN && later >= keep;
}

/* The names are random, as after jumps of the clock. */
TEST(test_a_backup_is_surplus_only_behind_enough_later_good_states)
{
    static const enum fl__rotation_kind others[] = {FL__ROTATION_FOREIGN, FL__ROTATION_UNUSABLE,
                                                    FL__ROTATION_IGNORED};
    unsigned surplus = 0;
    for (uint64_t round = 0, seed = 1; round < 3000; round++) {
        struct fl__rotation_file files[14];
        struct fl__rotation rotation = {.files = files, .count = 1 + draw(&seed, 14)};
        const uint32_t keep = 1 + draw(&seed, 4), empty = draw(&seed, 1u << INDEX_COUNT);
        for (size_t k = 0; k < rotation.count; k++) {
            const uint32_t kind = draw(&seed, 60), index = draw(&seed, INDEX_COUNT);
            files[k] = (struct fl__rotation_file){.index = index, .has_keys = !(empty >> index & 1)};
            files[k].kind = kind == 0   ? FL__ROTATION_CONFLICT
                            : kind < 20 ? others[kind % 3]
                                        : FL__ROTATION_OWN;
            snprintf(files[k].name, sizeof files[k].name, "%u", draw(&seed, 1000));
        }
        fl__rotation_plan(&rotation, keep);
        for (size_t k = 0; k < rotation.count; k++) {
            assert_int_equal(files[k].is_surplus, is_surplus(&rotation, &files[k], keep));
            surplus += files[k].is_surplus;
        }
    }
    assert_true(surplus > 1000);
}

/* -------------------------------------------------------------------------------------------- compression */

/* Returns the descriptor of the compressed file, and its size. */
static int compress_bytes(const struct place *place, const char *bytes, size_t size, off_t *file_size)
{
    char path[PATH_SIZE];
    struct fl__part_file part = {.noun = "backup"};
    assert_true(fl__part_file_open(&part, path_of(place, "a", path)));
    ZSTD_CCtx *zstd = NULL;
    assert_true(fl__compress(&zstd, &part, bytes, size / 3, false));
    assert_true(fl__compress(&zstd, &part, bytes + size / 3, size - size / 3, true));
    ZSTD_freeCCtx(zstd);
    const int file = open(part.path, O_RDWR | O_CLOEXEC);
    fl__part_file_close(&part);
    *file_size = lseek(file, 0, SEEK_END);
    return file;
}

static char *make_bytes(size_t size, uint64_t *seed)
{
    char *bytes = malloc(size);
    for (size_t k = 0; k < size; k++)
        bytes[k] = (char)draw(seed, 16);
    return bytes;
}

static void expect_bytes(struct fl__unpack *unpack, const char *bytes, size_t total, size_t offset,
                         size_t size)
{
    char *out = malloc(size);
    const size_t count = total - offset < size ? total - offset : size;
    assert_int_equal(fl__unpack_read(unpack, out, size, offset), count);
    assert_true(memcmp(out, bytes + offset, count) == 0);
    free(out);
}

TEST(test_a_compressed_file_is_read_backwards_from_its_end_and_forwards_from_its_start)
{
    static const size_t sizes[] = {1, 4096, 1 << 20, (1 << 20) + 1, 5500000};
    struct place place;
    uint64_t seed = 1;
    off_t file_size;
    place_make(&place);
    for (size_t k = 0; k < sizeof sizes / sizeof sizes[0]; k++) {
        const size_t size = sizes[k];
        char *bytes = make_bytes(size, &seed);
        const int file = compress_bytes(&place, bytes, size, &file_size);
        struct fl__unpack *unpack = fl__unpack_create(file);
        assert_int_equal(fl__unpack_scan(unpack), size);
        for (int pass = 0; pass < 2; pass++) {
            for (size_t at = 0, step; at < size; at += step) {
                step = 1 + draw(&seed, 300000);
                expect_bytes(unpack, bytes, size, at, step);
            }
            for (size_t back = 0; back <= size && back < 1500000; back += 1 + draw(&seed, 100000))
                expect_bytes(unpack, bytes, size, size - back, 1 + draw(&seed, 200000));
        }
        fl__unpack_destroy(unpack);
        close(file);
        free(bytes);
    }
    place_remove(&place);
}

TEST(test_a_frame_that_is_cut_changed_or_followed_by_other_data_is_refused)
{
    struct place place;
    uint64_t seed = 2;
    off_t size;
    char *bytes = make_bytes(600, &seed), frame[700];
    place_make(&place);
    const int file = compress_bytes(&place, bytes, 600, &size);
    struct fl__unpack *unpack = fl__unpack_create(file);
    assert_int_equal(pread(file, frame, sizeof frame, 0), size);
    for (off_t at = 0; at < size; at++) {
        const char changed = (char)(frame[at] ^ (char)(1 + draw(&seed, 127)));
        assert_int_equal(pwrite(file, &changed, 1, at), 1);
        if (fl__unpack_scan(unpack) >= 0) /* Some bits, such as the size of the window, change no content. */
            expect_bytes(unpack, bytes, 600, 0, 700);
        assert_int_equal(pwrite(file, frame + at, 1, at), 1);
    }
    assert_int_equal(fl__unpack_scan(unpack), 600);
    assert_int_equal(pwrite(file, bytes, 20, size), 20);
    assert_int_equal(fl__unpack_scan(unpack), FL_EDAMAGED);
    assert_int_equal(pwrite(file, frame, (size_t)size, size), size);
    for (off_t end = 2 * size; end >= 0; end--) {
        assert_int_equal(ftruncate(file, end), 0);
        assert_int_equal(fl__unpack_scan(unpack), end == 2 * size ? 1200 : end == size ? 600 : FL_EDAMAGED);
    }
    fl__unpack_destroy(unpack);
    close(file);
    free(bytes);
    place_remove(&place);
}

static volatile sig_atomic_t signal_count;

static void count_signal(int number)
{
    (void)number;
    signal_count++;
}

static int64_t read_input(struct fl__backup_input *input)
{
    struct fl_io *io = fl__backup_input_io(input);
    struct fl_io_op op = {0};
    char bytes[10];
    io->vtable->open(io, &op, fl__backup_input_name(input), FL_IO_READ);
    assert_int_equal(io->vtable->wait(io, &op), 4);
    io->vtable->read(io, &op, op.file, bytes, sizeof bytes, 0);
    return io->vtable->wait(io, &op);
}

TEST(test_a_signal_fails_the_reads_of_a_restore_and_is_delivered_afterwards)
{
    char path[PATH_SIZE];
    struct place place;
    struct fl__backup_input *input;
    struct fl_error_report report;
    place_make(&place);
    write_file(&place, "a", "data");
    assert_int_equal(fl__backup_input_open(&input, path_of(&place, "a", path), NULL, &report), FL_OK);
    (void)signal(SIGTERM, count_signal);
    (void)signal(SIGHUP, SIG_IGN);
    fl__backup_input_defer_signals(input);
    assert_int_equal(raise(SIGHUP), 0);
    assert_int_equal(read_input(input), 4);
    assert_int_equal(raise(SIGTERM), 0);
    assert_int_equal(read_input(input), FL_ECANCELED);
    assert_int_equal(signal_count, 0);
    fl__backup_input_close(input);
    assert_int_equal(signal_count, 1);
    (void)signal(SIGTERM, SIG_DFL);
    place_remove(&place);
}
