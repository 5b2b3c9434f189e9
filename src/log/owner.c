/* owner.c - the identity (cluster id and incarnation) under which the segments and vote files were written.
 *
 * Usually that is the directory's own identity. A node that starts a new cluster from its data gets a new
 * identity, but its files are not rewritten. Their identity is then recorded in the file "identity-X", where
 * X is the new incarnation in 16 hexadecimal digits:
 *
 *   0   8   magic "FLOWNER\n"
 *   8   4   format version: 1
 *   12  4   size of the data from byte 80 on
 *   16  8   XXH3-64 of bytes 24 to the end
 *   24  16  cluster id and
 *   40  8   incarnation of the new identity
 *   48  16  cluster id and
 *   64  8   incarnation in the segments and vote files
 *   72  8   index of the new cluster's first configuration; 0: it is not in the log yet
 *   80  ..  the data of that configuration, until it is in the log; then nothing
 *
 * This file is written before the new identity, and has no effect until that exists. Without such a file,
 * segments and vote files carry the directory's own identity. */
#include "log.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#define HEAD_SIZE 80
#define FILE_SIZE_MAX (16u << 10) /* Enough for the configuration of a new cluster, which has no zones. */

static const uint8_t magic[8] = {'F', 'L', 'O', 'W', 'N', 'E', 'R', '\n'};

static void name_of(const struct fl__identity *identity, char *out, size_t size)
{
    snprintf(out, size, "identity-%016" PRIx64, identity->incarnation);
}

static int refuse(struct fl_error_report *report, int error, const char *directory,
                  const struct fl__identity *identity, const char *text)
{
    char name[32];
    name_of(identity, name, sizeof name);
    report->error = error;
    snprintf(report->text, sizeof report->text, "%s/%s: %s", directory, name, text);
    return error;
}

struct fl__owner fl__owner_of(const struct fl__identity *identity)
{
    struct fl__owner owner = {.incarnation = identity->incarnation};
    memcpy(owner.cluster_id, identity->cluster_id, sizeof owner.cluster_id);
    return owner;
}

static int decode(const struct fl__identity *identity, const uint8_t *in, size_t size, struct fl__owner *out)
{
    if (size < HEAD_SIZE || memcmp(in, magic, sizeof magic) != 0 || fl__load32(in + 12) != size - HEAD_SIZE ||
        fl__load64(in + 16) != XXH3_64bits(in + 24, size - 24))
        return FL_EDAMAGED;
    if (fl__load32(in + 8) != 1)
        return FL_EVERSION;
    if (memcmp(in + 24, identity->cluster_id, 16) != 0 || fl__load64(in + 40) != identity->incarnation)
        return FL_EDAMAGED;
    memcpy(out->cluster_id, in + 48, 16);
    out->incarnation = fl__load64(in + 64);
    out->first = fl__load64(in + 72);
    fl__buffer_put(&out->members, in + HEAD_SIZE, size - HEAD_SIZE);
    return out->members.failed ? FL_ENOMEM : FL_OK;
}

int fl__owner_load(struct fl_io *io, const char *directory, const struct fl__identity *identity,
                   struct fl__owner *out, struct fl_error_report *report)
{
    char path[FL__PATH_MAX], name[32];
    uint8_t bytes[FILE_SIZE_MAX];
    *out = fl__owner_of(identity);
    name_of(identity, name, sizeof name);
    snprintf(path, sizeof path, "%s/%s", directory, name);
    int64_t size = fl__whole_read(io, path, bytes, sizeof bytes);
    int result = size < 0 ? (int)size : decode(identity, bytes, (size_t)size, out);
    if (result == FL_ENOENT || result == FL_OK)
        return FL_OK;
    fl__buffer_release(&out->members);
    return refuse(report, result, directory, identity,
                  result == FL_EVERSION ? "written by another version of this program"
                  : result == FL_EDAMAGED
                      ? "damaged, so this node does not know its log\n  do     put back a copy of this file"
                      : "cannot be read; check the disk");
}

int fl__owner_save(struct fl_io *io, const char *directory, const struct fl__identity *identity,
                   const struct fl__owner *owner, struct fl_error_report *report)
{
    char name[32];
    struct fl__buffer bytes = {0};
    fl__buffer_put(&bytes, magic, sizeof magic);
    fl__buffer_number(&bytes, 1, 4);
    fl__buffer_number(&bytes, owner->members.size, 4);
    fl__buffer_number(&bytes, 0, 8);
    fl__buffer_put(&bytes, identity->cluster_id, 16);
    fl__buffer_number(&bytes, identity->incarnation, 8);
    fl__buffer_put(&bytes, owner->cluster_id, 16);
    fl__buffer_number(&bytes, owner->incarnation, 8);
    fl__buffer_number(&bytes, owner->first, 8);
    fl__buffer_put(&bytes, owner->members.data, owner->members.size);
    int64_t result = FL_ENOMEM;
    if (!bytes.failed) {
        fl__store64(bytes.data + 16, XXH3_64bits(bytes.data + 24, bytes.size - 24));
        name_of(identity, name, sizeof name);
        result = fl__whole_write(io, directory, name, bytes.data, bytes.size);
    }
    fl__buffer_release(&bytes);
    return result < 0 ? refuse(report, (int)result, directory, identity,
                               result == FL_ENOSPC ? "cannot be written; free disk space"
                                                   : "cannot be written; check the disk")
                      : FL_OK;
}
