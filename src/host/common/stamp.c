/* stamp.c - the byte format of a stamp: the last 88 bytes of a head's padding, and so of the file.
 *
 * It has the numbers of FIELDS, with 8 bytes each, and then their XXH3-64. Like the application's label, it
 * is no part of the snapshot's id, and earlier versions ignore it.
 *
 * If the state has a fingerprint, 16 further bytes precede the stamp: the XXH3-64 of all bytes that follow it
 * in the file, and the fingerprint. Version 0.10.0 ignores these bytes, and writes zeros in their place. */
#include "host/common/stamp.h"

#include <fairlead/node.h>

#include <stdio.h>
#include <string.h>

#define FIELDS(s)                                                                                            \
    {                                                                                                        \
        &(s).id.index, &(s).id.term, &(s).id.size, &(s).id.id[0], &(s).id.id[1], &(s).build, &(s).checksum,  \
            &(s).results, &(s).since, &(s).writer                                                            \
    }
#define FIELDS_SIZE 80
#define SIZE (FIELDS_SIZE + 8)
#define PREFIX_SIZE 16
#define HEAD_SIZE_AT 16
#define LABEL_SIZE_MAX (4 + FL_NAME_MAX)
#define BLOCK_SIZE 4096

void fl__stamp_put(struct fl__buffer *padded_head, const struct fl__stamp *stamp, bool may_extend)
{
    const uint64_t *const fields[] = FIELDS(*stamp);
    const uint64_t padding_size = padded_head->size - fl__load64(padded_head->data + HEAD_SIZE_AT);
    const size_t prefix_size = stamp->fingerprint != 0 ? PREFIX_SIZE : 0;
    if (padding_size < LABEL_SIZE_MAX + prefix_size + SIZE) {
        uint8_t *more = may_extend ? fl__buffer_extend(padded_head, BLOCK_SIZE) : NULL;
        if (!more)
            return;
        memset(more, 0, BLOCK_SIZE);
    }
    uint8_t *bytes = padded_head->data + padded_head->size - SIZE;
    for (size_t k = 0; k < FIELDS_SIZE / 8; k++)
        fl__store64(bytes + 8 * k, *fields[k]);
    fl__store64(bytes + FIELDS_SIZE, fl__snapshot_checksum(bytes, FIELDS_SIZE));
    if (prefix_size == 0)
        return;
    uint8_t *prefix = bytes - PREFIX_SIZE;
    fl__store64(prefix + 8, stamp->fingerprint);
    fl__store64(prefix, fl__snapshot_checksum(prefix + 8, 8 + SIZE));
}

struct fl__stamp fl__stamp_read(struct fl_io *io, const char *path)
{
    struct fl__stamp stamp = {0};
    uint64_t *const fields[] = FIELDS(stamp);
    struct fl_io_op op = {0};
    uint8_t end[PREFIX_SIZE + SIZE] = {0};
    const uint8_t *bytes = end + PREFIX_SIZE;
    io->vtable->open(io, &op, path, FL_IO_READ);
    const int64_t size = io->vtable->wait(io, &op);
    if (size < 0)
        return stamp;
    struct fl_io_file *file = op.file;
    io->vtable->read(io, &op, file, end, sizeof end,
                     (uint64_t)size > sizeof end ? (uint64_t)size - sizeof end : 0);
    const bool is_intact = io->vtable->wait(io, &op) == (int64_t)sizeof end &&
                           fl__load64(bytes + FIELDS_SIZE) == fl__snapshot_checksum(bytes, FIELDS_SIZE);
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
    for (size_t k = 0; is_intact && k < FIELDS_SIZE / 8; k++)
        *fields[k] = fl__load64(bytes + 8 * k);
    if (is_intact && fl__load64(end) == fl__snapshot_checksum(end + 8, 8 + SIZE))
        stamp.fingerprint = fl__load64(end + 8);
    return stamp;
}

void fl__checkpoint_path(const char *directory, bool is_part, char out[FL__PATH_MAX])
{
    (void)snprintf(out, FL__PATH_MAX, "%s/" FL__CHECKPOINT_NAME "%s", directory, is_part ? ".part" : "");
}

void fl__refused_checkpoint_path(const char *directory, char out[FL__PATH_MAX])
{
    (void)snprintf(out, FL__PATH_MAX, "%s/" FL__REFUSED_CHECKPOINT_NAME, directory);
}
