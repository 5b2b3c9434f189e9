/* address_book.c - see address_book.h. */
#include "groups/net/address_book.h"

#include "log/log.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define CHECKSUM_SIZE 8
#define FILE_SIZE_MAX ((size_t)FL__ADDRESS_BOOK_MAX * (2 + FL_ADDRESS_MAX) + CHECKSUM_SIZE)

void fl__address_book_add(struct fl__address_book *book, const char *address, bool is_own)
{
    uint32_t k = 0;
    while (k < book->count && strcmp(book->addresses[k], address) != 0)
        k++;
    if (k == book->count) {
        char *copy = fl_address_split(address, NULL, NULL) != 0 ? strdup(address) : NULL;
        if (!copy)
            return;
        k = book->next;
        book->next = (k + 1) % FL__ADDRESS_BOOK_MAX;
        book->count += book->count < FL__ADDRESS_BOOK_MAX;
        free(book->addresses[k]);
        book->addresses[k] = copy;
        book->is_own[k] = false;
    }
    book->is_changed |= is_own && !book->is_own[k];
    book->is_own[k] |= is_own;
}

void fl__address_book_release(struct fl__address_book *book)
{
    for (uint32_t k = 0; k < book->count; k++)
        free(book->addresses[k]);
}

static void decode(struct fl__address_book *book, const uint8_t *data, size_t size)
{
    if (fl__load64(data + size) != XXH3_64bits(data, size))
        return;
    for (struct fl__cursor cursor = fl__cursor_of(data, size); cursor.left > 0 && !cursor.failed;) {
        char address[FL_ADDRESS_MAX];
        fl__cursor_text(&cursor, address, sizeof address);
        fl__address_book_add(book, address, true);
    }
    book->is_changed = false;
}

void fl__address_book_load(struct fl__address_book *book, struct fl_io *io, const char *directory)
{
    char path[FL__PATH_MAX];
    struct fl_io_op op = {0};
    (void)snprintf(path, sizeof path, "%s/peers", directory);
    io->vtable->open(io, &op, path, FL_IO_READ);
    if (io->vtable->wait(io, &op) < 0)
        return;
    struct fl_io_file *file = op.file;
    uint8_t *data = malloc(FILE_SIZE_MAX);
    if (data) {
        io->vtable->read(io, &op, file, data, FILE_SIZE_MAX, 0);
        if (io->vtable->wait(io, &op) >= CHECKSUM_SIZE)
            decode(book, data, (size_t)op.result - CHECKSUM_SIZE);
    }
    free(data);
    io->vtable->close_file(io, &op, file);
    (void)io->vtable->wait(io, &op);
}

/* The file belongs to no group and needs no journal, so the task uses the engine below. */
struct call {
    struct fl__group_io *group;
    struct fl_io_op op, awaited;
};

static void on_called(struct fl_io_op *op)
{
    struct call *call = op->owner;
    fl__group_complete(call->group, &call->awaited, op->result);
}

static bool succeeds(struct call *call)
{
    call->awaited.engine = call->group;
    return fl__group_wait(&call->group->io, &call->awaited) >= 0;
}

static bool replace_file(struct fl__group_io *group, const char *directory, const struct fl__buffer *bytes)
{
    char path[FL__PATH_MAX], temporary[FL__PATH_MAX];
    struct fl_io *io = group->loop->io;
    struct call call = {.group = group, .op = {.done = on_called, .owner = &call}};
    const struct fl_io_buffer buffer = {bytes->data, bytes->size};
    (void)snprintf(path, sizeof path, "%s/peers", directory);
    (void)snprintf(temporary, sizeof temporary, "%s/peers.new", directory);
    io->vtable->unlink(io, &call.op, temporary);
    (void)succeeds(&call);
    io->vtable->open(io, &call.op, temporary, FL_IO_WRITE | FL_IO_CREATE | FL_IO_EXCLUSIVE);
    if (!succeeds(&call))
        return false;
    struct fl_io_file *file = call.op.file;
    io->vtable->write(io, &call.op, file, &buffer, 1, 0, true);
    const bool is_written = succeeds(&call);
    io->vtable->close_file(io, &call.op, file);
    if (!succeeds(&call) || !is_written)
        return false;
    io->vtable->rename(io, &call.op, temporary, path);
    return succeeds(&call);
}

void fl__address_book_save(struct fl__address_book *book, struct fl__group_io *group, const char *directory)
{
    /* While one task saves, others leave their changes to it. */
    for (bool is_saved = true; is_saved && book->is_changed && !book->is_saving;) {
        struct fl__buffer bytes = {0};
        for (uint32_t age = 0; age < book->count; age++) {
            const uint32_t k = (book->next + age) % book->count;
            if (book->is_own[k])
                fl__buffer_text(&bytes, book->addresses[k]);
        }
        fl__buffer_number(&bytes, XXH3_64bits(bytes.data, bytes.size), CHECKSUM_SIZE);
        book->is_changed = false;
        book->is_saving = true;
        is_saved = !bytes.failed && replace_file(group, directory, &bytes);
        book->is_saving = false;
        book->is_changed |= !is_saved;
        fl__buffer_release(&bytes);
    }
}
