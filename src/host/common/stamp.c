/* stamp.c - the byte format of a stamp: the last 88 bytes of a head's padding, and so of the file.
 *
 * It has the numbers of FIELDS, with 8 bytes each, and then their XXH3-64. Like the application's label, it
 * is no part of the snapshot's id. Three of the numbers are not read any more. They are written as two zeros
 * and the file's entry, which tells version 0.11.0 that no replay needs to be compared with this file. */
#include "host/common/stamp.h"

#include <fairlead/node.h>

#include <stdio.h>
#include <string.h>

#define FIELDS(s, unread)                                                                                    \
    {                                                                                                        \
        &(s).id.index, &(s).id.term, &(s).id.size, &(s).id.id[0], &(s).id.id[1], &(s).build, &(unread)[0],   \
            &(unread)[1], &(unread)[2], &(s).writer                                                          \
    }
#define FIELDS_SIZE 80
#define SIZE (FIELDS_SIZE + 8)
#define HEAD_SIZE_AT 16
#define LABEL_SIZE_MAX (4 + FL_NAME_MAX)
#define BLOCK_SIZE 4096

void fl__stamp_put(struct fl__buffer *padded_head, const struct fl__stamp *stamp, bool may_extend)
{
    const uint64_t unread[] = {0, 0, stamp->id.index};
    const uint64_t *const fields[] = FIELDS(*stamp, unread);
    const uint64_t padding_size = padded_head->size - fl__load64(padded_head->data + HEAD_SIZE_AT);
    if (padding_size < LABEL_SIZE_MAX + SIZE) {
        uint8_t *more = may_extend ? fl__buffer_extend(padded_head, BLOCK_SIZE) : NULL;
        if (!more)
            return;
        memset(more, 0, BLOCK_SIZE);
    }
    uint8_t *bytes = padded_head->data + padded_head->size - SIZE;
    for (size_t k = 0; k < FIELDS_SIZE / 8; k++)
        fl__store64(bytes + 8 * k, *fields[k]);
    fl__store64(bytes + FIELDS_SIZE, fl__snapshot_checksum(bytes, FIELDS_SIZE));
}

struct fl__stamp fl__stamp_read(struct fl_io *io, const char *path)
{
    struct fl__stamp stamp = {0};
    uint64_t unread[3];
    uint64_t *const fields[] = FIELDS(stamp, unread);
    struct fl_io_op op = {0};
    uint8_t bytes[SIZE] = {0};
    io->vtable->open(io, &op, path, FL_IO_READ);
    const int64_t size = io->vtable->wait(io, &op);
    if (size < 0)
        return stamp;
    struct fl_io_file *file = op.file;
    io->vtable->read(io, &op, file, bytes, SIZE, size > SIZE ? (uint64_t)size - SIZE : 0);
    const bool is_intact = io->vtable->wait(io, &op) == SIZE &&
                           fl__load64(bytes + FIELDS_SIZE) == fl__snapshot_checksum(bytes, FIELDS_SIZE);
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
    for (size_t k = 0; is_intact && k < FIELDS_SIZE / 8; k++)
        *fields[k] = fl__load64(bytes + 8 * k);
    return stamp;
}

void fl__checkpoint_path(const char *directory, bool is_part, char out[FL__PATH_MAX])
{
    (void)snprintf(out, FL__PATH_MAX, "%s/" FL__CHECKPOINT_NAME "%s", directory, is_part ? ".part" : "");
}
