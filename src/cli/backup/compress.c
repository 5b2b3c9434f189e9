/* compress.c - compresses a backup while it is written: see compress.h. */
#include "cli/backup/compress.h"

#include "cli/backup/part_file.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/query/progress.h"

static bool say_failed(struct fl__part_file *out, const char *why)
{
    fl__progress_end(out->progress);
    fl__say_error(FL__CODE_SYSTEM, "the backup cannot be compressed: %s", why);
    return false;
}

bool fl__compress(ZSTD_CCtx **zstd, struct fl__part_file *out, const void *bytes, size_t size, bool is_last)
{
    if (*zstd == NULL && ((*zstd = ZSTD_createCCtx()) == NULL ||
                          ZSTD_isError(ZSTD_CCtx_setParameter(*zstd, ZSTD_c_checksumFlag, 1))))
        return say_failed(out, "there is not enough memory");
    char buffer[64 << 10];
    ZSTD_inBuffer in = {bytes, size, 0};
    size_t pending;
    do {
        ZSTD_outBuffer packed = {buffer, sizeof buffer, 0};
        pending = ZSTD_compressStream2(*zstd, &packed, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
        if (ZSTD_isError(pending))
            return say_failed(out, ZSTD_getErrorName(pending));
        if (!fl__part_file_write(out, buffer, packed.pos))
            return false;
    } while (is_last ? pending > 0 : in.pos < in.size);
    return true;
}
