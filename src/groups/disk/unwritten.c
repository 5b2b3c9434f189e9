/* unwritten.c - see unwritten.h. */
#include "groups/disk/unwritten.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#define CHECKSUM_SIZE 8

enum step { OPEN, TRUNCATE, WRITE, CLOSE, RENAME, SYNC_DIRECTORY, END };

void fl__unwritten_path(const char *root, uint64_t group, uint64_t journal, char out[FL__PATH_MAX])
{
    (void)snprintf(out, FL__PATH_MAX, "%s/" FL__UNWRITTEN "%" PRIu64 "-%" PRIu64, root, group, journal);
}

void fl__unwritten_add(struct fl__unwritten_writer *writer, const struct fl__journal_record *record)
{
    uint8_t *out = fl__buffer_extend(&writer->bytes, fl__journal_record_size(record));
    if (out)
        memcpy(fl__journal_put_record(out, record), record->extent.data, record->extent.size);
}

static void take_step(struct fl_io_op *op)
{
    struct fl__unwritten_writer *writer = op->owner;
    struct fl_io *io = writer->io;
    const struct fl_io_buffer buffers[] = {{writer->checksum, CHECKSUM_SIZE},
                                           {writer->bytes.data, writer->bytes.size}};
    char temporary[FL__PATH_MAX], path[FL__PATH_MAX];
    (void)snprintf(temporary, sizeof temporary, "%s/unwritten.new", writer->root);
    fl__unwritten_path(writer->root, writer->group, writer->journal, path);
    if (op->result < 0 && writer->result == FL_OK)
        writer->result = (int)op->result;
    switch (writer->result == FL_OK ? writer->step++ : writer->file ? CLOSE : END) {
    case OPEN:
        io->vtable->open(io, op, temporary, FL_IO_WRITE | FL_IO_CREATE);
        break;
    case TRUNCATE:
        writer->file = op->file;
        io->vtable->truncate(io, op, writer->file, 0);
        break;
    case WRITE:
        io->vtable->write(io, op, writer->file, buffers, writer->bytes.size > 0 ? 2 : 1, 0, true);
        break;
    case CLOSE:
        io->vtable->close_file(io, op, writer->file);
        writer->file = NULL;
        break;
    case RENAME:
        io->vtable->rename(io, op, temporary, path);
        break;
    case SYNC_DIRECTORY:
        io->vtable->sync_directory(io, op, writer->root);
        break;
    default:
        fl__buffer_release(&writer->bytes);
        *writer = (struct fl__unwritten_writer){.result = writer->result};
    }
}

void fl__unwritten_write(struct fl__unwritten_writer *writer, struct fl_io *io, const char *root,
                         uint64_t group, uint64_t journal)
{
    *writer = (struct fl__unwritten_writer){.is_busy = true,
                                            .result = writer->bytes.failed ? FL_ENOMEM : FL_OK,
                                            .io = io,
                                            .root = root,
                                            .group = group,
                                            .journal = journal,
                                            .bytes = writer->bytes,
                                            .op = {.done = take_step, .owner = writer}};
    fl__store64(writer->checksum, XXH3_64bits(writer->bytes.data, writer->bytes.size));
    take_step(&writer->op);
}

int fl__unwritten_read(struct fl_io *io, const char *path, struct fl__buffer *bytes,
                       struct fl__cursor *records)
{
    struct fl_io_op op = {0};
    io->vtable->open(io, &op, path, FL_IO_READ);
    const int64_t size = io->vtable->wait(io, &op);
    if (size < 0)
        return (int)size;
    io->vtable->close_file(io, &op, op.file);
    (void)io->vtable->wait(io, &op);
    if (size < CHECKSUM_SIZE || (uint64_t)size > FL__JOURNAL_RING_MAX)
        return FL_EDAMAGED;
    uint8_t *data = fl__buffer_extend(bytes, (size_t)size);
    if (!data)
        return FL_ENOMEM;
    const int64_t result = fl__whole_read(io, path, data, (size_t)size);
    if (result != size)
        return result < 0 ? (int)result : FL_EDAMAGED;
    *records = fl__cursor_of(data + CHECKSUM_SIZE, (size_t)size - CHECKSUM_SIZE);
    return fl__load64(data) == XXH3_64bits(data + CHECKSUM_SIZE, records->left) ? FL_OK : FL_EDAMAGED;
}
