/* journal_format.c - encodes and checks the journal's bytes: see journal_format.h. */
#include "groups/disk/journal_format.h"

#include "log/log.h"

#include <string.h>
#include <xxhash.h>

#define VERSION 1
#define VERSION_WITH_UNWRITTEN 2
#define RECEIPT_NAME "log-"
#define RECEIPT_HEADER 16
#define CHECKSUM_AT 64
#define RECORD_HEADER 25
#define BATCH_MAX ((uint64_t)2 << 20)

static const uint8_t magic[8] = {'F', 'L', 'J', 'R', 'N', 'L', '\r', '\n'};

size_t fl__journal_batch_max(uint64_t ring_size)
{
    return (size_t)(ring_size / 8 < BATCH_MAX ? fl__journal_pages(ring_size / 8) : BATCH_MAX);
}

/* The log and the vote make a file's name durable before they rely on a durable write to it. */
bool fl__journal_covers(const char *name)
{
    return (strncmp(name, "log-", 4) == 0 || strncmp(name, "vote-", 5) == 0) &&
           strlen(name) < FL__JOURNAL_NAME_MAX && !strchr(name, '/');
}

void fl__journal_put_head(uint8_t out[FL__JOURNAL_HEAD_SIZE], const struct fl__journal_head *head)
{
    const uint64_t version = head->has_unwritten ? VERSION_WITH_UNWRITTEN : VERSION;
    const uint64_t fields[] = {version,         head->id,   head->count, head->seed,
                               head->ring_size, head->tail, head->synced};
    memcpy(out, magic, sizeof magic);
    for (size_t k = 0; k < sizeof fields / sizeof *fields; k++)
        fl__store64(out + 8 + 8 * k, fields[k]);
    fl__store64(out + CHECKSUM_AT, XXH3_64bits(out, CHECKSUM_AT));
}

int fl__journal_get_head(const uint8_t in[FL__JOURNAL_HEAD_SIZE], struct fl__journal_head *out)
{
    if (memcmp(in, magic, sizeof magic) != 0 || fl__load64(in + CHECKSUM_AT) != XXH3_64bits(in, CHECKSUM_AT))
        return FL_EDAMAGED;
    const uint64_t version = fl__load64(in + 8);
    if (version != VERSION && version != VERSION_WITH_UNWRITTEN)
        return FL_EVERSION;
    *out = (struct fl__journal_head){.id = fl__load64(in + 16),
                                     .count = fl__load64(in + 24),
                                     .seed = fl__load64(in + 32),
                                     .ring_size = fl__load64(in + 40),
                                     .tail = fl__load64(in + 48),
                                     .synced = fl__load64(in + 56),
                                     .has_unwritten = version == VERSION_WITH_UNWRITTEN};
    const bool fits = out->ring_size == 0 ||
                      (out->ring_size >= FL__JOURNAL_RING_MIN && out->ring_size <= FL__JOURNAL_RING_MAX);
    return fits && (out->ring_size | out->tail) % FL__JOURNAL_PAGE == 0 ? FL_OK : FL_EDAMAGED;
}

void fl__journal_seal_batch(uint8_t *batch, size_t size, uint64_t position, uint64_t seed)
{
    fl__store64(batch + 8, position);
    fl__store64(batch + 16, size);
    fl__store64(batch, XXH3_64bits_withSeed(batch + 8, size - 8, seed));
    memset(batch + size, 0, (size_t)fl__journal_pages(size) - size);
}

size_t fl__journal_get_batch(const uint8_t *file, const struct fl__journal_head *head, uint64_t offset,
                             uint64_t *position)
{
    const uint8_t *batch = file + offset;
    const uint64_t size = fl__load64(batch + 16);
    *position = fl__load64(batch + 8);
    if (*position % head->ring_size != offset || size < FL__JOURNAL_BATCH_HEADER ||
        size > fl__journal_batch_max(head->ring_size))
        return 0;
    return fl__load64(batch) == XXH3_64bits_withSeed(batch + 8, (size_t)size - 8, head->seed) ? (size_t)size
                                                                                              : 0;
}

size_t fl__journal_record_size(const struct fl__journal_record *record)
{
    return RECORD_HEADER + strlen(record->name) + record->extent.size;
}

uint8_t *fl__journal_put_record(uint8_t *out, const struct fl__journal_record *record)
{
    const size_t name_size = strlen(record->name);
    fl__store64(out, record->group);
    fl__store64(out + 8, record->extent.offset);
    fl__store32(out + 16, record->extent.size);
    fl__store32(out + 20, record->extent.zeros);
    out[24] = (uint8_t)name_size;
    memcpy(out + RECORD_HEADER, record->name, name_size);
    return out + RECORD_HEADER + name_size;
}

bool fl__journal_get_record(struct fl__cursor *in, struct fl__journal_record *out)
{
    *out = (struct fl__journal_record){.group = fl__cursor_number(in, 8)};
    out->extent.offset = fl__cursor_number(in, 8);
    out->extent.size = (uint32_t)fl__cursor_number(in, 4);
    out->extent.zeros = (uint32_t)fl__cursor_number(in, 4);
    const size_t name_size = (size_t)fl__cursor_number(in, 1);
    const uint8_t *name = fl__cursor_bytes(in, name_size);
    out->extent.data = fl__cursor_bytes(in, out->extent.size);
    if (in->failed || name_size >= sizeof out->name)
        return false;
    memcpy(out->name, name, name_size);
    return fl__journal_covers(out->name) && out->extent.zeros <= FL__JOURNAL_PAGE &&
           out->extent.offset <= INT64_MAX / 2;
}

size_t fl__journal_receipt_size(const struct fl__journal_receipt *receipt)
{
    return 2 * (RECORD_HEADER + strlen(RECEIPT_NAME)) + RECEIPT_HEADER + receipt->ids_size;
}

void fl__journal_put_receipt(uint8_t *out, const struct fl__journal_receipt *receipt)
{
    const uint32_t size = (uint32_t)(RECEIPT_HEADER + receipt->ids_size);
    out =
        fl__journal_put_record(out, &(struct fl__journal_record){.name = RECEIPT_NAME, .extent.size = size});
    fl__store64(out, receipt->count);
    fl__store64(out + 8, receipt->previous);
    memcpy(out + RECEIPT_HEADER, receipt->ids, receipt->ids_size);
    (void)fl__journal_put_record(out + size, &(struct fl__journal_record){.name = RECEIPT_NAME});
}

bool fl__journal_get_receipt(struct fl__cursor *in, struct fl__journal_receipt *out)
{
    struct fl__cursor rest = *in;
    struct fl__journal_record record, barrier;
    if (!fl__journal_get_record(&rest, &record) || strcmp(record.name, RECEIPT_NAME) != 0 ||
        record.extent.size < RECEIPT_HEADER || record.extent.size % 8 != 0 ||
        !fl__journal_get_record(&rest, &barrier))
        return false;
    *out = (struct fl__journal_receipt){.count = fl__load64(record.extent.data),
                                        .previous = fl__load64(record.extent.data + 8),
                                        .ids = record.extent.data + RECEIPT_HEADER,
                                        .ids_size = record.extent.size - RECEIPT_HEADER};
    *in = rest;
    return true;
}
