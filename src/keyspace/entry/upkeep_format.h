/* upkeep_format.h - the data of the entries that a node proposes by itself, from FL__EVICTION_LEVEL on.
 *
 * They have no sender and no reply, and no client can write one. They begin like all data (payload.c):
 *
 *     kind 9, eviction   u64: the revision at which the node chose; then up to 1,024 victims. A victim is a
 *                        u64 with the hash of a key in its lowest 52 bits, and its database in the top byte.
 *     kind 10, settings  u8: 1 if the values are the node's options, else 0; then the whole data of kind 1,
 *                        with a call of CONFIG SET.
 *
 * fl__payload_check() refuses both kinds, so code that looks for an entry's calls finds none. */
#ifndef FL_KEYSPACE_ENTRY_UPKEEP_FORMAT_H
#define FL_KEYSPACE_ENTRY_UPKEEP_FORMAT_H

#include <fairlead/raft.h>

#include "base/number.h"

#define FL__PAYLOAD_EVICTION 9
#define FL__PAYLOAD_SETTINGS 10

#define FL__VICTIMS_MAX 1024
#define FL__EVICTION_HEAD_SIZE 10
#define FL__VICTIM_SIZE 8
#define FL__EVICTION_SIZE_MAX (FL__EVICTION_HEAD_SIZE + FL__VICTIMS_MAX * FL__VICTIM_SIZE)
#define FL__SETTINGS_HEAD_SIZE 3

struct fl__victim {
    uint32_t database;
    uint64_t hash;
};

struct fl__eviction_entry {
    uint64_t revision; /* A key that has changed after this one stays. */
    uint32_t count;
    const char *victims;
};

void fl__upkeep_write_eviction(char out[FL__EVICTION_HEAD_SIZE], uint64_t revision);
void fl__upkeep_write_victim(char out[FL__VICTIM_SIZE], struct fl__victim victim);
/* Checks the data as a whole. False: it is of another kind, or malformed. */
FL_MUST_USE bool fl__upkeep_read_eviction(struct fl__bytes data, struct fl__eviction_entry *out);
struct fl__victim fl__upkeep_victim(const struct fl__eviction_entry *entry, uint32_t k);

void fl__upkeep_write_settings(char out[FL__SETTINGS_HEAD_SIZE], bool are_options);
/* False: the data is of another kind, or malformed. The caller checks *call with fl__payload_check(). */
FL_MUST_USE bool fl__upkeep_read_settings(struct fl__bytes data, bool *are_options, struct fl__bytes *call);

#endif
