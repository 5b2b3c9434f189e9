/* allocations.c - counts a process' calls of malloc(), calloc() and realloc(); for LD_PRELOAD, with glibc.
 *
 * The count is the eight bytes of the file $ALLOCATIONS.PID, where others can read it at any time. */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t number, size_t size);
void *__libc_realloc(void *memory, size_t size);

static uint64_t early, *count = &early;

__attribute__((constructor)) static void share_count(void)
{
    char path[4096];
    if (!getenv("ALLOCATIONS"))
        return;
    snprintf(path, sizeof path, "%s.%d", getenv("ALLOCATIONS"), (int)getpid());
    int file = open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
    void *shared = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (shared == MAP_FAILED || ftruncate(file, sizeof *count) != 0) {
        perror(path);
        _exit(1);
    }
    count = shared;
    close(file);
}

void *malloc(size_t size)
{
    __atomic_fetch_add(count, 1, __ATOMIC_RELAXED);
    return __libc_malloc(size);
}

void *calloc(size_t number, size_t size)
{
    __atomic_fetch_add(count, 1, __ATOMIC_RELAXED);
    return __libc_calloc(number, size);
}

void *realloc(void *memory, size_t size)
{
    __atomic_fetch_add(count, 1, __ATOMIC_RELAXED);
    return __libc_realloc(memory, size);
}
