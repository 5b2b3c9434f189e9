/* snapshot_write.h - writes the state as a snapshot (snapshot_format.h), in short turns while entries go on
 * being applied.
 *
 * The snapshot shows the state at its beginning. The store hands over each item that the snapshot still needs
 * before that item changes, so nothing is copied in advance. */
#ifndef FL_KEYSPACE_STORE_SNAPSHOT_WRITE_H
#define FL_KEYSPACE_STORE_SNAPSHOT_WRITE_H

#include <fairlead/raft.h>

struct fl__database;
struct fl__item;
struct fl__store;

/* Begins a snapshot of the state as it is now, between two entries, for which later ones may be applied while
 * it is written. Equal states give equal bytes. One at a time: FL_EBUSY, also while a state is loaded;
 * FL_ENOMEM. */
FL_MUST_USE int fl__snapshot_write_begin(struct fl__store *store);
/* Writes the snapshot's next bytes, at most `size` (at least 1), and no more than takes about half a
 * millisecond, unless very many expired keys are not freed; returns how many. 0: that was all. Else the
 * snapshot is given up, and the keyspace is well: FL_ENOMEM, no memory for what had to be kept for it;
 * FL_ECANCELED, another state was loaded, or the date went back behind very many expired keys. */
FL_MUST_USE int64_t fl__snapshot_write_next(struct fl__store *store, void *out, size_t size);
/* At any time, also if none was begun. What was kept is freed in small pieces. */
void fl__snapshot_write_end(struct fl__store *store);
/* Bytes that only the snapshot needs any more, and by which large values have grown since it began. The
 * former are no part of fl__store_memory(), or a snapshot would make a node refuse writes: who writes it
 * should make haste once they are many. */
uint64_t fl__snapshot_write_kept(const struct fl__store *store);

/* For store.c, while there is a walk: an item that its snapshot still needs is not changed or freed, but
 * moved out of the state. Without memory for that the snapshot is given up, and the store goes on. */

/* Removes an item from the state. False: the snapshot does not need it, and nothing was done. */
bool fl__snapshot_write_remove(struct fl__store *store, struct fl__item **link);
/* As fl__map_replace(), with its deadline. NULL: the item may be changed where it is. */
struct fl__item *fl__snapshot_write_replace(struct fl__store *store, struct fl__item **link,
                                            uint32_t value_size, bool spare, bool keeps_value);
/* Takes a database that has left the state. False: the snapshot does not need it. */
bool fl__snapshot_write_take_all(struct fl__store *store, struct fl__database *all);
/* What it refers to is not there any more: the next read says `error`. */
void fl__snapshot_write_give_up(struct fl__store *store, int error);

#endif
