/* import_parcel.c - parcels of RESTORE commands, and the queue in which they wait. */
#include "cli/import/import_parcel.h"

#include "base/number.h"

#include <stdlib.h>

struct fl__parcel *fl__parcel_create(unsigned base)
{
    struct fl__parcel *parcel = calloc(1, sizeof *parcel);
    if (parcel != NULL)
        parcel->base = base;
    return parcel;
}

void fl__parcel_release(struct fl__parcel *parcel)
{
    if (parcel != NULL)
        fl__draft_release(&parcel->draft);
    free(parcel);
}

struct fl__word fl__parcel_key(const struct fl__parcel *parcel, unsigned place)
{
    const struct fl__packed *key = &parcel->keys[place];
    return (struct fl__word){parcel->draft.bytes + key->key_at, key->key_size};
}

void fl__pile_add(struct fl__pile *pile, struct fl__parcel *parcel)
{
    parcel->next = NULL;
    if (pile->first == NULL)
        pile->first = parcel;
    else
        pile->last->next = parcel;
    pile->last = parcel;
    pile->size += parcel->draft.size;
}

void fl__pile_add_first(struct fl__pile *pile, struct fl__parcel *parcel)
{
    parcel->next = pile->first;
    pile->first = parcel;
    if (parcel->next == NULL)
        pile->last = parcel;
    pile->size += parcel->draft.size;
}

struct fl__parcel *fl__pile_take(struct fl__pile *pile)
{
    struct fl__parcel *parcel = pile->first;
    if (parcel == NULL)
        return NULL;
    pile->first = parcel->next;
    pile->size -= parcel->draft.size;
    return parcel;
}

bool fl__pile_add_removal(struct fl__pile *pile, unsigned base, struct fl__word key)
{
    struct fl__parcel *parcel = fl__parcel_create(base);
    if (parcel != NULL)
        fl__draft_command(&parcel->draft, (struct fl__word[]){{"DEL", 3}, key}, 2);
    if (parcel == NULL || parcel->draft.failed) {
        fl__parcel_release(parcel);
        return false;
    }
    parcel->keys[0].size = parcel->draft.size;
    parcel->count = 1;
    parcel->is_removal = true;
    fl__pile_add(pile, parcel);
    return true;
}

void fl__pile_release(struct fl__pile *pile)
{
    fl__pile_close(pile);
    for (struct fl__parcel *parcel; (parcel = fl__pile_take(pile)) != NULL;)
        fl__parcel_release(parcel);
}

void fl__pile_close(struct fl__pile *pile)
{
    if (pile->open != NULL && pile->open->count > 0)
        fl__pile_add(pile, pile->open);
    else
        fl__parcel_release(pile->open);
    pile->open = NULL;
}

/* Writes the words after the key, and returns where the payload goes in the draft. */
static size_t write_restore(struct fl__draft *draft, const struct fl__restore *restore)
{
    char time[FL__NUMBER_SIZE];
    fl__draft_word(draft, time, fl__number_print(restore->time_ms, time));
    const char *space = fl__draft_space(draft, restore->payload_size);
    const size_t at = space != NULL ? (size_t)(space - draft->bytes) : 0;
    if (restore->replaces)
        fl__draft_word(draft, "REPLACE", 7);
    if (restore->is_date)
        fl__draft_word(draft, "ABSTTL", 6);
    return at;
}

bool fl__pile_pack(struct fl__pile *pile, unsigned base, const struct fl__restore *restore, char **payload)
{
    const bool is_removal = restore->payload_size == 0;
    const struct fl__word key = restore->key;
    if (pile->open != NULL && (pile->open->count == FL__PARCEL_KEYS ||
                               pile->open->draft.size + key.size + restore->payload_size > FL__PARCEL_SIZE))
        fl__pile_close(pile);
    if (pile->open == NULL)
        pile->open = fl__parcel_create(base);
    if (pile->open == NULL)
        return false;
    struct fl__draft *draft = &pile->open->draft;
    const size_t at = draft->size;
    fl__draft_begin(draft, is_removal ? 2 : 4 + (size_t)restore->replaces + (size_t)restore->is_date);
    fl__draft_word(draft, is_removal ? "DEL" : "RESTORE", is_removal ? 3 : 7);
    fl__draft_word(draft, key.text, key.size);
    const size_t key_end = draft->size - 2, payload_at = is_removal ? 0 : write_restore(draft, restore);
    if (draft->failed) {
        fl__parcel_release(pile->open);
        pile->open = NULL;
        return false;
    }
    *payload = draft->bytes + payload_at;
    pile->open->keys[pile->open->count++] = (struct fl__packed){.at = at,
                                                                .size = draft->size - at,
                                                                .key_at = key_end - key.size,
                                                                .key_size = key.size,
                                                                .kind = restore->kind};
    return true;
}
