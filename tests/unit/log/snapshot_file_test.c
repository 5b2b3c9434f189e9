/* snapshot_file_test.c - the head of a snapshot's file: what was written is read, and nothing else ever
 * is. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "io/memory.h"
#include "log/log.h"
#include "support/test.h"

#include <xxhash.h>

static const struct fl_run runs[] = {{1, 1}, {3, 5}, {4, 6}};
static const uint64_t checksums[] = {11, 12, 13};

/* A head with this size of the state, as if it were that of two chunks and a bit. */
static struct fl__snapshot_id make(struct fl__buffer *out)
{
    const struct fl__entry model = {.index = 5, .term = 3, .kind = FL_ENTRY_CONFIGURATION};
    struct fl__entry *configuration = fl__entry_create(NULL, &model, "members", 7);
    const struct fl__snapshot_head head = {.cluster_id = {1, 2, 3},
                                           .index = 9,
                                           .term = 4,
                                           .time_us = 77,
                                           .wall_ahead_us = -5,
                                           .level = 2,
                                           .run_count = 3,
                                           .runs = runs,
                                           .configuration = configuration,
                                           .size = 2 * FL__CHUNK_SIZE + 1,
                                           .checksums = checksums};
    struct fl__snapshot_id id;
    assert_non_null(configuration);
    assert_int_equal(fl__snapshot_encode(&head, out, &id), FL_OK);
    fl__entry_release(configuration);
    return id;
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_a_head_is_read_as_it_was_written)
{
    struct fl__buffer bytes = {0}, again = {0};
    struct fl__snapshot_head head;
    struct fl__snapshot_id id, id_again;
    const struct fl__snapshot_id written = make(&bytes);
    const size_t size = bytes.size;
    memset(fl__buffer_extend(&bytes, 100), 0xab, 100); /* What stands behind it does not matter. */
    assert_int_equal(fl__snapshot_decode(bytes.data, bytes.size, &head, &id), FL_OK);
    assert_true(fl__snapshot_is_same(&id, &written));
    assert_int_equal(id.index, 9);
    assert_int_equal(id.term, 4);
    assert_int_equal(id.size, 2 * FL__CHUNK_SIZE + 1);
    assert_int_equal(head.cluster_id[1], 2);
    assert_int_equal(head.time_us, 77);
    assert_int_equal(head.wall_ahead_us, -5);
    assert_int_equal(head.level, 2);
    assert_memory_equal(head.runs, runs, sizeof runs);
    assert_memory_equal(head.checksums, checksums, sizeof checksums);
    assert_int_equal(head.configuration->index, 5);
    assert_int_equal(fl__snapshot_term(&head, 4), 1);
    assert_int_equal(fl__snapshot_term(&head, 5), 3);
    assert_int_equal(fl__snapshot_term(&head, 9), 4);
    assert_int_equal(fl__snapshot_encode(&head, &again, &id_again), FL_OK);
    assert_int_equal(again.size, size);
    assert_memory_equal(again.data, bytes.data, size);
    fl__snapshot_release(&head);
    fl__buffer_release(&again);
    fl__buffer_release(&bytes);
}

/* Every bit flipped, and every size that is too small: on a page whose end nobody may read behind. */
TEST(test_a_damaged_head_is_none)
{
    struct fl__buffer bytes = {0};
    struct fl__snapshot_head head;
    struct fl__snapshot_id id;
    (void)make(&bytes);
    for (size_t bit = 0; bit < bytes.size * 8; bit++) {
        bytes.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_int_equal(fl__snapshot_decode(bytes.data, bytes.size, &head, &id), FL_EDAMAGED);
        bytes.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t size = 0; size < bytes.size; size++) {
        uint8_t *copy = malloc(size + 1);
        assert_non_null(copy);
        memcpy(copy, bytes.data, size);
        assert_int_equal(fl__snapshot_decode(copy, size, &head, &id), FL_EDAMAGED);
        free(copy);
    }
    fl__buffer_release(&bytes);
}

/* With a checksum that is right: numbers that contradict each other are refused, however large. */
TEST(test_an_impossible_head_is_none)
{
    static const uint64_t numbers[] = {0,         1, 2, 1u << 20, UINT32_MAX, UINT64_MAX / 16, UINT64_MAX - 7,
                                       UINT64_MAX};
    struct fl__buffer bytes = {0};
    struct fl__snapshot_head head;
    struct fl__snapshot_id id;
    unsigned refused = 0;
    (void)make(&bytes);
    for (size_t at = 8; at + 16 <= bytes.size; at += 8) {
        const uint64_t before = fl__load64(bytes.data + at);
        for (size_t k = 0; k < sizeof numbers / sizeof *numbers; k++) {
            fl__store64(bytes.data + at, numbers[k]);
            fl__store64(bytes.data + bytes.size - 8, XXH3_64bits(bytes.data, bytes.size - 8));
            if (fl__snapshot_decode(bytes.data, bytes.size, &head, &id) == FL_OK)
                fl__snapshot_release(&head);
            else
                refused++;
        }
        fl__store64(bytes.data + at, before);
    }
    assert_true(refused > 60);
    fl__store32(bytes.data + 8, 3);
    fl__store64(bytes.data + bytes.size - 8, XXH3_64bits(bytes.data, bytes.size - 8));
    assert_int_equal(fl__snapshot_decode(bytes.data, bytes.size, &head, &id), FL_EVERSION);
    fl__buffer_release(&bytes);
}

TEST(test_names_of_snapshots_are_told_from_others)
{
    static const char *const others[] = {"snapshot-",
                                         "snapshot-00000000000000ff.par",
                                         "snapshot-00000000000000ff.part2",
                                         "snapshot-00000000000000fg",
                                         "snapshot-00000000000000FF",
                                         "snapshot-00000000000000ff0",
                                         "snapshot-0x000000000000ff",
                                         "log-00000000000000ff",
                                         "snapshot"};
    char path[64];
    fl_index index;
    bool is_part;
    for (int k = 0; k < 2; k++) {
        fl__snapshot_path("data", 255, k, path, sizeof path);
        assert_string_equal(path,
                            k ? "data/snapshot-00000000000000ff.part" : "data/snapshot-00000000000000ff");
        assert_true(fl__snapshot_parse_name(path + 5, &index, &is_part));
        assert_int_equal(index, 255);
        assert_int_equal(is_part, k);
    }
    for (size_t k = 0; k < sizeof others / sizeof *others; k++)
        assert_false(fl__snapshot_parse_name(others[k], &index, &is_part));
}

/* -------------------------------------------------------------------------------------------------- files */

struct place {
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl__snapshot_id id;
    size_t head_size, size;
};

static void open_place(struct place *place)
{
    struct fl__buffer bytes = {0};
    *place = (struct place){.world = fl__world_create(1), .disk = fl__disk_create()};
    place->io = fl__memory_create(place->world, place->disk);
    place->id = make(&bytes);
    place->head_size = bytes.size;
    const size_t at = (size_t)fl__snapshot_head_at(place->id.size);
    uint8_t *file = calloc(1, at + 8192);
    assert_non_null(file);
    memcpy(file + at, bytes.data, bytes.size);
    memcpy(file + at + 4096, bytes.data, bytes.size);
    place->size = at + 8192;
    fl__disk_overwrite(place->disk, "snapshot-0000000000000009", 0, file, place->size);
    free(file);
    fl__buffer_release(&bytes);
}

static void close_place(struct place *place)
{
    assert_int_equal(fl__memory_open_files(place->io), 0);
    fl__memory_destroy(place->io);
    fl__world_destroy(place->world);
    fl__disk_destroy(place->disk);
}

static int read_head(struct place *place)
{
    struct fl__snapshot_head head;
    int result = fl__snapshot_read(place->io, "", &place->id, &head);
    if (result == FL_OK)
        assert_int_equal(head.index, 9);
    fl__snapshot_release(&head);
    return result;
}

TEST(test_either_copy_of_the_head_will_do)
{
    static const char path[] = "snapshot-0000000000000009";
    struct place place;
    open_place(&place);
    const size_t first = place.size - 8192, second = place.size - 4096;
    for (size_t at = 0; at < place.head_size; at++) {
        fl__disk_flip(place.disk, path, first + at, 1);
        assert_int_equal(read_head(&place), FL_OK);
        fl__disk_flip(place.disk, path, second + at, 1);
        assert_int_equal(read_head(&place), FL_EDAMAGED);
        fl__disk_flip(place.disk, path, first + at, 1);
        assert_int_equal(read_head(&place), FL_OK);
        fl__disk_flip(place.disk, path, second + at, 1);
    }
    place.id.id[1]++; /* It is another one. */
    assert_int_equal(read_head(&place), FL_EDAMAGED);
    place.id.id[1]--;
    fl__disk_set_unreadable(place.disk, path, first, 512);
    assert_int_equal(read_head(&place), FL_OK);
    close_place(&place);

    open_place(&place);
    fl__disk_set_unreadable(place.disk, path, second, 512);
    assert_int_equal(read_head(&place), FL_OK);
    fl__disk_cut(place.disk, path, second + 100); /* Has lost its end, */
    assert_int_equal(read_head(&place), FL_OK);
    fl__disk_cut(place.disk, path, first); /* and more. */
    assert_int_equal(read_head(&place), FL_EDAMAGED);
    fl__disk_lose(place.disk, path);
    assert_int_equal(read_head(&place), FL_EDAMAGED);
    close_place(&place);
}
