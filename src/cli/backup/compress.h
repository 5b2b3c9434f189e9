/* compress.h - writes a backup as one Zstandard frame with a checksum, which the program zstd can unpack. */
#ifndef FL_CLI_BACKUP_COMPRESS_H
#define FL_CLI_BACKUP_COMPRESS_H

#include <stdbool.h>
#include <zstd.h>

struct fl__part_file;

/* Compresses the next bytes into `out`; `is_last` ends the frame. *zstd is NULL before the first call, and
 * the caller frees it with ZSTD_freeCCtx(). False: the error was printed. */
bool fl__compress(ZSTD_CCtx **zstd, struct fl__part_file *out, const void *bytes, size_t size, bool is_last);

#endif
