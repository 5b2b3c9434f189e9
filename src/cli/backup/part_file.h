/* part_file.h - the output of `backup save` and `export`: a file that gets its name only when it is complete.
 *
 * The bytes go to NAME.part, which is locked against other runs. A run that is killed leaves this file, and
 * the next run replaces it. A function that returns false has printed the error. */
#ifndef FL_CLI_BACKUP_PART_FILE_H
#define FL_CLI_BACKUP_PART_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <zstd.h>

struct fl__progress;

struct fl__part_file {
    const char *noun;              /* For messages: "backup" or "export". */
    struct fl__progress *progress; /* Its line is ended before a message. */
    char *path;                    /* NULL: the bytes go to stdout. */
    int file;
    bool is_open; /* Of a file, and so this run holds the lock. */
    bool is_full; /* The disk or the quota has no more room. */
    bool is_kept; /* The file is complete or renamed, so closing does not remove it. */
};

/* The caller has set `noun` and `progress`. Opens `target`.part, or stdout if `target` is NULL. */
bool fl__part_file_open(struct fl__part_file *part, const char *target);
bool fl__part_file_write(struct fl__part_file *part, const void *bytes, size_t size);
/* Makes the bytes durable, and drops them from the page cache, so that a check reads what the disk has. */
bool fl__part_file_sync(struct fl__part_file *part);
/* Gives the synced file its name, durably. NULL as the name reports errno. On failure the file stays. */
bool fl__part_file_rename(struct fl__part_file *part, const char *name, bool replaces);
/* Ends the lock, and removes an incomplete file. Also allowed if the file was never opened. */
void fl__part_file_close(struct fl__part_file *part);

/* These two print nothing. The first one creates a new file, and locks it. It returns the descriptor, or -1
 * with errno; EWOULDBLOCK: another run writes the file. */
int fl__part_file_create(const char *path);
/* False, with errno: EWOULDBLOCK as above, or ESTALE if `file` is not the file `path` any more. */
bool fl__part_file_lock(int file, const char *path);

/* Writes the next bytes as part of one Zstandard frame with a checksum, which the program zstd can unpack;
 * `is_last` ends the frame. *zstd is NULL at first, and the caller frees it with ZSTD_freeCCtx(). */
bool fl__compress(ZSTD_CCtx **zstd, struct fl__part_file *out, const void *bytes, size_t size, bool is_last);

#endif
