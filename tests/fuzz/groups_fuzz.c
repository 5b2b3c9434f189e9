/* groups_fuzz.c - the two parsers of src/groups. The first byte chooses what the rest is:
 *
 *   frames   on a connection to a process with one group, after a good HELLO, with right checksums;
 *   records  of a batch in the journal, with a right checksum, which the next start replays. */
#include <fairlead/groups.h>

#include "groups/disk/journal_format.h"
#include "groups/net/connection.h"
#include "io/memory.h"

#include <string.h>
#include <xxhash.h>

#define ADDRESS "127.0.0.1:7601"

static const uint8_t set_id[16] = "fuzz";

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state, (void)entry, (void)request;
}

static void on_opened(void *state, struct fl_node *node, const struct fl_error_report *report)
{
    (void)state;
    fl_assert(node || report->text[0] != '\0');
}

static void on_invited(void *context, const struct fl_group_invitation *invitation)
{
    (void)context;
    fl_assert(invitation->id != 0 && invitation->cluster_id &&
              invitation->join->contacts[0].address[0] != '\0');
}

static void on_closed(void *is_closed)
{
    *(bool *)is_closed = true;
}

static struct fl_groups *start(struct fl__world *world, struct fl_io *io)
{
    const struct fl_node_member member = {.name = "a", .address = ADDRESS};
    struct fl_groups_options options;
    struct fl_node_options node_options;
    struct fl_error_report report;
    struct fl_groups *groups;
    fl_groups_options_init(&options);
    options.directory = "data";
    options.name = member.name;
    options.listen = member.address;
    options.invited = on_invited;
    options.set_id = set_id;
    options.journal_size = FL__JOURNAL_RING_MIN;
    if (fl_groups_open(&groups, io, &options, &report) != FL_OK)
        return NULL;
    fl_node_options_init(&node_options);
    node_options.members = &member;
    node_options.member_count = 1;
    node_options.cluster_id = set_id;
    fl_assert(fl_group_open(groups, 0, &node_options, &(struct fl_machine){.apply = apply}, on_opened,
                            &report) == FL_OK);
    fl__world_advance(world, 1000);
    return groups;
}

static void stop(struct fl__world *world, struct fl_groups *groups)
{
    bool is_closed = !groups;
    if (groups)
        fl_groups_close(groups, on_closed, &is_closed);
    fl__world_advance(world, 10000000);
    fl_assert(is_closed);
}

static void put_frame(struct fl__buffer *out, uint8_t kind, uint64_t argument, const uint8_t *payload,
                      size_t size)
{
    uint8_t header[FL__MUX_HEADER_SIZE];
    fl__store32(header, kind | (uint32_t)size << 8);
    fl__store64(header + 4, argument);
    fl__store32(header + 12, (uint32_t)XXH3_64bits_withSeed(payload, kind == FL__MUX_DATA ? 0 : size,
                                                            XXH3_64bits(header, 12)));
    fl__buffer_put(out, header, sizeof header);
    fl__buffer_put(out, payload, size);
}

/* A frame is given by its kind, the two halves of its argument, its size, and its payload. */
static void send_frames(struct fl__world *world, struct fl_io *peer, const uint8_t *data, size_t size)
{
    static const uint8_t hello[] = "FLGROUPS\1\0\2\0fuzz\0\0\0\0\0\0\0\0\0\0\0\0b";
    struct fl__buffer out = {0};
    struct fl_io_op op = {0};
    put_frame(&out, FL__MUX_HELLO, UINT64_MAX, hello, sizeof hello - 1);
    for (; size >= 4 && size - 4 >= data[3]; size -= 4u + data[3], data += 4 + data[3])
        put_frame(&out, data[0], (uint64_t)data[1] << 32 | data[2], data + 4, data[3]);
    fl__buffer_put(&out, data, size);
    peer->vtable->connect(peer, &op, ADDRESS);
    fl_assert(peer->vtable->wait(peer, &op) == FL_OK);
    peer->vtable->send(peer, &op, op.stream, &(struct fl_io_buffer){out.data, out.size}, 1);
    fl__world_advance(world, 300000);
    fl__memory_destroy(peer);
    fl__buffer_release(&out);
}

static void put_batch(struct fl__disk *disk, const uint8_t *data, size_t size)
{
    uint8_t batch[FL__JOURNAL_PAGE];
    struct fl__journal_head head;
    size_t file_size;
    fl_assert(fl__journal_get_head(fl__disk_bytes(disk, "data/journal-head", &file_size), &head) == FL_OK);
    size = size < sizeof batch - FL__JOURNAL_BATCH_HEADER ? size : sizeof batch - FL__JOURNAL_BATCH_HEADER;
    memcpy(batch + FL__JOURNAL_BATCH_HEADER, data, size);
    fl__journal_seal_batch(batch, FL__JOURNAL_BATCH_HEADER + size, head.tail, head.seed);
    fl__disk_overwrite(disk, "data/journal", head.tail % head.ring_size, batch, sizeof batch);
    fl__disk_set_capacity(disk, 4 << 20);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct fl__world *world = fl__world_create(1);
    struct fl__disk *disk = fl__disk_create();
    struct fl_io *io = fl__memory_create(world, disk);
    struct fl_groups *groups = start(world, io);
    fl_assert(groups);
    if (data[0] % 2 == 0) {
        fl__world_set(world, &(struct fl__world_settings){.chunk_size_max = data[0] / 2u});
        send_frames(world, fl__memory_create(world, disk), data + 1, size - 1);
    } else {
        fl__memory_crash(io);
        stop(world, groups);
        fl__memory_destroy(io);
        put_batch(disk, data + 1, size - 1);
        io = fl__memory_create(world, disk);
        groups = start(world, io);
    }
    stop(world, groups);
    fl__memory_destroy(io);
    fl__disk_destroy(disk);
    fl__world_destroy(world);
    return 0;
}
