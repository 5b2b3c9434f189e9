/* loader.c - reads a segment into memory for recovery, and tolerates read errors.
 *
 * Unreadable pages are filled with zeros and flagged. The buffer is reused for the next segment. */
#include "records.h"
#include <stdlib.h>
#include <string.h>

int64_t fl__loader_open(struct fl__loader *loader, uint64_t number, struct fl_io_file **file)
{
    char path[FL__PATH_MAX];
    struct fl_io_op op = {0};
    fl__segment_path(loader->directory, number, path, sizeof path);
    loader->io->vtable->open(loader->io, &op, path,
                             loader->is_read_only ? FL_IO_READ : FL_IO_READ | FL_IO_WRITE);
    int64_t size = loader->io->vtable->wait(loader->io, &op);
    *file = size < 0 ? NULL : op.file;
    return size;
}

void fl__loader_close(struct fl__loader *loader, struct fl_io_file *file)
{
    struct fl_io_op op = {0};
    loader->io->vtable->close_file(loader->io, &op, file);
    (void)loader->io->vtable->wait(loader->io, &op);
}

/* Allocates `size` bytes, and one more word for readers that load a word at the end. */
static bool reserve(struct fl__loader *loader, size_t size)
{
    if (size > loader->capacity || !loader->data) {
        free(loader->data);
        free(loader->unreadable);
        loader->data = malloc(size + sizeof(uint64_t));
        loader->unreadable = malloc((size / FL__PAGE_SIZE + 1) * sizeof *loader->unreadable);
        loader->capacity = size;
    }
    return loader->data && loader->unreadable;
}

static int64_t read_part(struct fl__loader *loader, struct fl_io_file *file, size_t at, size_t size)
{
    struct fl_io_op op = {0};
    loader->io->vtable->read(loader->io, &op, file, loader->data + at, size, at);
    return loader->io->vtable->wait(loader->io, &op);
}

int fl__loader_read(struct fl__loader *loader, struct fl_io_file *file, size_t size)
{
    loader->size = 0;
    if (!reserve(loader, size))
        return FL_ENOMEM;
    loader->size = size;
    memset(loader->data + size, 0, sizeof(uint64_t));
    memset(loader->unreadable, 0, (size / FL__PAGE_SIZE + 1) * sizeof *loader->unreadable);
    int64_t whole = read_part(loader, file, 0, size);
    if (whole >= 0) { /* A file that has become shorter meanwhile ends with zeros. */
        memset(loader->data + whole, 0, size - (size_t)whole);
        return FL_OK;
    }
    for (size_t at = 0; at < size; at += FL__PAGE_SIZE) {
        size_t part = size - at < FL__PAGE_SIZE ? size - at : FL__PAGE_SIZE;
        memset(loader->data + at, 0, part);
        if (read_part(loader, file, at, part) >= 0)
            continue;
        memset(loader->data + at, 0, part);
        loader->unreadable[at / FL__PAGE_SIZE] = true;
    }
    return FL_OK;
}

bool fl__loader_is_readable(const struct fl__loader *loader, uint64_t begin, uint64_t end)
{
    for (uint64_t at = begin / FL__PAGE_SIZE * FL__PAGE_SIZE; at < end && at < loader->size;
         at += FL__PAGE_SIZE) {
        if (loader->unreadable[at / FL__PAGE_SIZE])
            return false;
    }
    return true;
}

void fl__loader_release(struct fl__loader *loader)
{
    free(loader->data);
    free(loader->unreadable);
}
