/* upkeep_format.c - writes and reads entries of eviction and of settings: upkeep_format.h has the bytes. */
#include "keyspace/entry/upkeep_format.h"

#include "keyspace/collections/tree.h"
#include "keyspace/keyspace.h"

#define VERSION 1
#define KIND_COMMAND 1
#define DATABASE_AT 56

static void write_u64(char *out, uint64_t value)
{
    for (int k = 0; k < 8; k++)
        out[k] = (char)(value >> 8 * k);
}

static uint64_t read_u64(const char *at)
{
    uint64_t value = 0;
    for (int k = 0; k < 8; k++)
        value |= (uint64_t)(unsigned char)at[k] << 8 * k;
    return value;
}

void fl__upkeep_write_eviction(char out[FL__EVICTION_HEAD_SIZE], uint64_t revision)
{
    out[0] = VERSION;
    out[1] = FL__PAYLOAD_EVICTION;
    write_u64(out + 2, revision);
}

void fl__upkeep_write_victim(char out[FL__VICTIM_SIZE], struct fl__victim victim)
{
    write_u64(out, victim.hash | (uint64_t)victim.database << DATABASE_AT);
}

struct fl__victim fl__upkeep_victim(const struct fl__eviction_entry *entry, uint32_t k)
{
    const uint64_t value = read_u64(entry->victims + (size_t)k * FL__VICTIM_SIZE);
    return (struct fl__victim){(uint32_t)(value >> DATABASE_AT), value & ((UINT64_C(1) << DATABASE_AT) - 1)};
}

bool fl__upkeep_read_eviction(struct fl__bytes data, struct fl__eviction_entry *out)
{
    if (data.size < FL__EVICTION_HEAD_SIZE || data.size > FL__EVICTION_SIZE_MAX || data.data[0] != VERSION ||
        data.data[1] != FL__PAYLOAD_EVICTION || (data.size - FL__EVICTION_HEAD_SIZE) % FL__VICTIM_SIZE != 0)
        return false;
    out->revision = read_u64(data.data + 2);
    out->count = (uint32_t)((data.size - FL__EVICTION_HEAD_SIZE) / FL__VICTIM_SIZE);
    out->victims = data.data + FL__EVICTION_HEAD_SIZE;
    for (uint32_t k = 0; k < out->count; k++) {
        const struct fl__victim victim = fl__upkeep_victim(out, k);
        if (victim.database >= FL__DATABASE_COUNT || victim.hash >= FL__HASH_END)
            return false;
    }
    return true;
}

void fl__upkeep_write_settings(char out[FL__SETTINGS_HEAD_SIZE], bool are_options)
{
    out[0] = VERSION;
    out[1] = FL__PAYLOAD_SETTINGS;
    out[2] = (char)are_options;
}

bool fl__upkeep_read_settings(struct fl__bytes data, bool *are_options, struct fl__bytes *call)
{
    if (data.size < FL__SETTINGS_HEAD_SIZE + 2 || data.data[0] != VERSION ||
        data.data[1] != FL__PAYLOAD_SETTINGS || (unsigned char)data.data[2] > 1 ||
        data.data[FL__SETTINGS_HEAD_SIZE + 1] != KIND_COMMAND)
        return false;
    *are_options = data.data[2] == 1;
    *call = (struct fl__bytes){data.data + FL__SETTINGS_HEAD_SIZE, data.size - FL__SETTINGS_HEAD_SIZE};
    return true;
}
