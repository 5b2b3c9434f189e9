/* pack_format.c - encodes and decodes the log entries of a replica: see pack_format.h. */
#include "base/pack_format.h"

#include <string.h>

static const uint8_t magic[3] = {0xf1, 'R', 'P'};

/* Unrolled, each of these two loops becomes one instruction. */
static inline void put_number(uint8_t *out, uint64_t number, size_t size)
{
#pragma GCC unroll 8
    for (size_t k = 0; k < size; k++)
        out[k] = (uint8_t)(number >> (8 * k));
}

static inline uint64_t get_number(const uint8_t *at, size_t size)
{
    uint64_t number = 0;
#pragma GCC unroll 8
    for (size_t k = 0; k < size; k++)
        number |= (uint64_t)at[k] << (8 * k);
    return number;
}

/* The lowest version of the format that has all fields of this head. */
static uint8_t version_of(const struct fl__pack_head *head)
{
    if (head->has_deadline)
        return 3;
    return head->digest_count > 0 || head->kind >= FL__PACK_DIGESTS ? 2 : 1;
}

void fl__pack_put_head(uint8_t out[FL__PACK_HEAD_SIZE], const struct fl__pack_head *head)
{
    memcpy(out, magic, sizeof magic);
    out[3] = version_of(head);
    out[4] = (uint8_t)head->kind;
    put_number(out + 5, head->session, 8);
    put_number(out + 13, head->number, 8);
    put_number(out + 21, head->floor, 8);
    put_number(out + 29, head->kind == FL__PACK_REGISTRATION ? head->version : head->digest_count, 4);
}

size_t fl__pack_put_prefix(uint8_t out[FL__PACK_PREFIX_MAX], size_t command_size)
{
    size_t number = 2 * command_size, size = 0;
    for (; number >= 0x80; number >>= 7)
        out[size++] = (uint8_t)(number | 0x80);
    out[size++] = (uint8_t)number;
    return size;
}

bool fl__pack_get_head(const void *data, size_t size, struct fl__pack_head *out)
{
    const uint8_t *bytes = data;
    if (size < FL__PACK_HEAD_SIZE || memcmp(bytes, magic, sizeof magic) != 0)
        return false;
    *out = (struct fl__pack_head){.kind = bytes[4],
                                  .session = get_number(bytes + 5, 8),
                                  .number = get_number(bytes + 13, 8),
                                  .floor = get_number(bytes + 21, 8)};
    if (out->kind == FL__PACK_REGISTRATION) {
        out->version = (uint32_t)get_number(bytes + 29, 4);
        return bytes[3] == 1 && size == FL__PACK_HEAD_SIZE && out->floor == 0;
    }
    const uint32_t count = out->digest_count = (uint32_t)get_number(bytes + 29, 4);
    if (count > FL__PACK_WINDOW || count > out->floor || out->floor >= INT64_MAX ||
        count * FL__PACK_DIGEST_SIZE > size - FL__PACK_HEAD_SIZE)
        return false;
    out->has_deadline = bytes[3] == 3;
    if (out->has_deadline)
        return fl__pack_is_of_timer(out->kind) && size == FL__PACK_HEAD_SIZE;
    if (out->kind == FL__PACK_TIMER)
        return bytes[3] == 2 && out->session == 0 && size == FL__PACK_HEAD_SIZE;
    if (out->kind == FL__PACK_DIGESTS)
        return bytes[3] == 2 && out->number == 0 && size == FL__PACK_HEAD_SIZE + count * FL__PACK_DIGEST_SIZE;
    return out->kind == FL__PACK_COMMANDS && bytes[3] == (count > 0 ? 2 : 1) && out->number < INT64_MAX &&
           out->floor <= out->number && out->number - out->floor < FL__PACK_WINDOW;
}

int64_t fl__pack_command_count(const void *data, size_t size, struct fl__pack_head *head)
{
    struct fl__pack_command command;
    int64_t count = 0;
    if (!fl__pack_get_head(data, size, head))
        return -1;
    const uint8_t *at = (const uint8_t *)data + FL__PACK_HEAD_SIZE;
    const uint8_t *end = fl__pack_commands_end(head, data, size);
    while (fl__pack_next(&at, end, &command))
        count += !command.is_canceled;
    return at == end ? count : -1;
}
