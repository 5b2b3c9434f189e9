/* process.h - this process as the operating system sees it: for INFO, MEMORY and the web port's metrics.
 *
 * Any thread may ask. Nothing of it ever reaches what a node does, and in a simulation nobody asks, so that a
 * life is the same each time. */
#ifndef FAIRLEAD_PROCESS_H
#define FAIRLEAD_PROCESS_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fl__cpu_time {
    uint64_t system_us, user_us;
};

struct fl__cpu_times {
    struct fl__cpu_time process, children, thread; /* The thread is the caller's. */
};

/* 0: the system does not tell. */
struct fl__process {
    uint64_t open_files, open_files_max;
    uint64_t virtual_size, resident_size; /* Bytes of memory. */
    double started_s;                     /* Since 1970. */
};

void fl__process_cpu(struct fl__cpu_times *out);
void fl__process_look(struct fl__process *out);
uint64_t fl__process_resident(void); /* Bytes of memory. */
uint64_t fl__process_virtual(void);  /* Likewise. */
uint64_t fl__process_clock_us(
    void); /* Monotonic. An engine's clock stands still during a turn; this one does not. */

/* process_heap.c: one pass that returns the heap's free pages to the system. All zero at first. */
struct fl__sweep {
    struct fl__swept_block *held;
    uintptr_t heap_end;
    uint64_t size_left; /* The sweep ends after so many bytes, whatever the allocator does. */
    size_t block_size;  /* 0: no more blocks are taken. */
    unsigned miss_count;
};

void fl__sweep_begin(struct fl__sweep *sweep);
bool fl__sweep_step(struct fl__sweep *sweep); /* One allocation, or one free(). False: the sweep has ended. */
void fl__sweep_cancel(struct fl__sweep *sweep);

/* Occupies the numbers of closed standard streams, before a descriptor is created. A file with such a number
 * would receive the program's output, and libuv aborts when it closes one. Reads and writes still fail. */
void fl__process_fill_streams(void);
/* openat(), with mode 0640. It calls open() where it can, because the thread sanitizer sees only that. */
int fl__process_open(int base, const char *path, int flags);
/* opendir() for where there are other threads. The thread sanitizer sees no descriptor come from opendir().
 * So it takes the one that closedir() closes for the last that had its number, which another thread used,
 * and ends the process. */
DIR *fl__process_list(int base, const char *path);

#endif
