/* uring_disk.c - durable writes past the page cache, on io_uring.
 *
 * A log is written at its end, a little at a time, each time to stable storage. By way of the page cache that
 * costs a thread that waits, and a page that is copied, marked, found again and written. Instead, the kernel
 * is given whole blocks here, which go to the disk as they are, and nobody waits.
 *
 * The log fills each write up to the end of a block, and begins the next one in that block or right behind
 * it. So one block of the file is all that has to be in memory, and nothing is read. A window has this block,
 * and room in which the next write is put together. Whole blocks of zeros at the end of a write do not count
 * here: the log sends them ahead, and continues before them.
 *
 * A write that does not continue the last one is done as on libuv, which also syncs all that came before it,
 * and then opens the window. While a file has a window, the block in it is the one on the disk. So changes of
 * one file are carried out one after the other, and any other change closes the window.
 *
 * A process may end while the kernel still writes for it. The next one must not begin with a log that changes
 * under its hands: so the ring keeps the locks of the data directories, and they are free only when all that
 * was under way is done. */
#include "engine.h"
#include "ring.h"

#if FL__HAS_RING
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK ((uint64_t)FL__BLOCK_SIZE)
#define ROOM_SIZE ((uint64_t)2 << 20)   /* More is copied by a thread: the loop has no time for it. */
#define FILE_SIZE_MIN ((off_t)64 << 10) /* Small files are written rarely. */
#define RESTED 32 /* A window that was not used for so many writes may go to another file. */

static uint64_t block_begin(uint64_t offset)
{
    return offset / BLOCK * BLOCK;
}

static uint64_t end_of(const struct file_request *request)
{
    uint64_t end = request->offset;
    for (uint32_t k = 0; k < request->buffer_count; k++)
        end += request->buffers[k].size;
    return end;
}

static bool is_zero_block(struct fl_io_buffer buffer)
{
    const char *data = buffer.data;
    return buffer.size == BLOCK && data[0] == 0 && memcmp(data, data + 1, BLOCK - 1) == 0;
}

/* Where the window ends after this write. */
static uint64_t end_before_zeros(const struct file_request *request)
{
    uint64_t end = end_of(request);
    for (uint32_t k = request->buffer_count;
         end - request->offset > BLOCK && is_zero_block(request->buffers[k - 1]); k--)
        end -= BLOCK;
    return end;
}

/* ------------------------------------------------------------------------------------------------ windows */

static void close_window(struct window *window)
{
    if (window->file)
        window->file->window = NULL;
    if (window->descriptor > 0)
        close(window->descriptor);
    window->file = NULL;
    window->descriptor = 0;
    window->end = 0;
}

void fl__windows_release(struct uring *uring)
{
    for (int k = 0; k < FL__WINDOW_COUNT; k++) {
        close_window(&uring->windows[k]);
        if (uring->windows[k].room)
            (void)munmap(uring->windows[k].room, ROOM_SIZE);
    }
}

/* open(2) forbids a fork() during direct I/O from memory that the child inherits. */
static bool map_room(struct window *window)
{
    void *room = mmap(NULL, ROOM_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (room == MAP_FAILED)
        return false;
    (void)madvise(room, ROOM_SIZE, MADV_DONTFORK);
    window->room = room;
    return true;
}

/* The file's, or the first that is free. NULL: all are in use, or there is no memory. They do not go from
 * file to file with each write: to open one costs more than it saves then. */
static struct window *window_for(struct fl_io_file *file, struct uring *uring)
{
    struct window *found = file->window;
    uring->windows_used++;
    for (int k = 0; k < FL__WINDOW_COUNT && !found; k++) {
        struct window *window = &uring->windows[k];
        bool has_rested = uring->windows_used - window->used_at > RESTED;
        if (!window->file || (has_rested && !window->file->is_changing))
            found = window;
    }
    if (!found || (!found->room && !map_room(found)))
        return NULL;
    if (found->file != file)
        close_window(found);
    found->file = file;
    found->used_at = uring->windows_used;
    file->window = found;
    return found;
}

/* On a worker's thread. The descriptor is one more for the same file: reads go on by way of the page cache.
 * What that holds from here on is given up, or each write would have to see to it. */
static void open_window(struct window *window, int descriptor, uint64_t end)
{
    struct stat stat;
    char path[64];
    if (fstat(descriptor, &stat) != 0 || stat.st_size < FILE_SIZE_MIN || (uint64_t)stat.st_size <= end)
        return;
    snprintf(path, sizeof path, "/proc/self/fd/%d", descriptor);
    if (window->descriptor == 0)
        window->descriptor = open(path, O_WRONLY | O_DIRECT | O_CLOEXEC);
    if (window->descriptor <= 0 || pread(descriptor, window->last, BLOCK, (off_t)(end - BLOCK)) != BLOCK)
        return;
    (void)posix_fadvise(descriptor, (off_t)(end - BLOCK), 0, POSIX_FADV_DONTNEED);
    window->file_size = (uint64_t)stat.st_size;
    window->end = end;
}

/* Whether all is known that a write at `offset` has before it in its block. */
static bool continues(const struct window *window, uint64_t offset)
{
    return window->end > 0 && offset >= window->end - BLOCK && offset <= window->end;
}

/* A durable write by way of the page cache, of a file with a window. What is before it in its block was
 * acknowledged, and comes from the window: a reader may have left an older page, or a write may have failed
 * there. */
static int64_t perform_beside(struct file_request *request)
{
    struct window *window = request->file->window;
    int descriptor = request->file->descriptor;
    size_t before = continues(window, request->offset) ? request->offset % BLOCK : 0;
    ssize_t written = pwrite(descriptor, window->last, before, (off_t)(request->offset - before));
    if (written != (ssize_t)before)
        return written < 0 ? fl__engine_error(-errno) : FL_EIO;
    window->end = 0;
    int64_t result = fl__file_perform_write(request);
    if (result > 0 && end_of(request) % BLOCK == 0)
        open_window(window, descriptor, end_before_zeros(request));
    if (window->descriptor > 0)
        fl__fork_withhold(request->base.engine, window->descriptor);
    return result;
}

/* -------------------------------------------------------------------------------------------------- locks */

void fl__uring_lock(struct engine *engine, struct fl_io_file *file)
{
    file->place = fl__ring_keep(engine->uring->ring, file->descriptor);
    engine->uring->is_plain |= file->place == 0;
}

/* ------------------------------------------------------------------------------------------------ changes */

static void write_beside(struct file_request *request)
{
    request->perform = perform_beside;
    fl__file_work(request);
}

static void write_blocks(struct file_request *request, struct window *window)
{
    uint64_t begin = block_begin(request->offset);
    size_t size = request->offset - begin;
    memcpy(window->room, window->last, size);
    for (uint32_t k = 0; k < request->buffer_count; k++) {
        memcpy(window->room + size, request->buffers[k].data, request->buffers[k].size);
        size += request->buffers[k].size;
    }
    window->writing = request;
    fl__ring_write(request->base.engine->uring->ring, (uintptr_t)request | TAG_WRITE, window->descriptor,
                   window->room, size, begin);
}

/* What the kernel would not write so, or not wholly, the page cache takes; and it says what is wrong. Also
 * where space is missing: all of these blocks are written anew, so no failed sync is relied on. */
void fl__uring_on_written(struct file_request *request, int64_t result)
{
    struct window *window = request->file->window;
    uint64_t end = end_of(request), size = end - block_begin(request->offset);
    window->writing = NULL;
    if (result == (int64_t)size) {
        window->end = end_before_zeros(request);
        memcpy(window->last, window->room + size - (end - window->end) - BLOCK, BLOCK);
        fl__file_count_written(request->base.engine);
        fl__file_finish(request, (int64_t)(end - request->offset));
    } else if (result >= 0 || result == -EINVAL || result == -EOPNOTSUPP || result == -EAGAIN ||
               fl__engine_error((int)result) == FL_ENOSPC) {
        request->file->is_plain = true;
        write_beside(request);
    } else {
        close_window(window);
        fl__file_finish(request, fl__engine_error((int)result));
    }
}

/* A write of the ring that came late would undo later ones. So this waits until the kernel has closed the
 * ring's end of the pipe, which it does after all work. */
void fl__uring_repeat_writes(struct uring *uring)
{
    uring->is_plain = true;
    for (int k = 0; k < FL__WINDOW_COUNT; k++) {
        char none;
        if (!uring->windows[k].writing)
            continue;
        while (read(uring->end, &none, 1) != 0)
            fl_assert(errno == EINTR);
        fl__uring_on_written(uring->windows[k].writing, -EAGAIN);
    }
}

static void begin_change(struct file_request *request)
{
    struct uring *uring = request->base.engine->uring;
    struct fl_io_file *file = request->file;
    uint64_t offset = request->offset, end = request->durable ? end_of(request) : 0;
    file->is_plain |= uring->is_plain || (file->window && file->window->descriptor < 0);
    if (file->window && (!request->durable || file->is_plain))
        close_window(file->window);
    bool fits = end > offset && end % BLOCK == 0 && end - block_begin(offset) <= ROOM_SIZE;
    struct window *window = fits && !file->is_plain ? window_for(file, uring) : file->window;
    if (!window)
        fl__file_work(request);
    else if (fits && continues(window, offset) && end <= window->file_size)
        write_blocks(request, window);
    else
        write_beside(request);
}

void fl__uring_change(struct file_request *request)
{
    struct fl_io_file *file = request->file;
    request->base.next = NULL;
    if (file->place > 0) { /* Of a lock, which is only ever closed. */
        fl__ring_let_go(request->base.engine->uring->ring, file->place);
        file->place = 0;
    }
    if (!file->is_changing) {
        file->is_changing = true;
        begin_change(request);
    } else {
        if (file->first)
            file->last->next = &request->base;
        else
            file->first = &request->base;
        file->last = &request->base;
    }
}

void fl__uring_changed(struct fl_io_file *file)
{
    struct request *next = file->first;
    file->is_changing = next != NULL;
    if (!next)
        return;
    file->first = next->next;
    begin_change((struct file_request *)(void *)next);
}
#endif
