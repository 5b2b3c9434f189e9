/* forecast.h - estimates a call before it runs, from the state as it is, and changes no key.
 *
 * The server learns here whether a read needs a tick first, how much work the read is, and whether a write
 * would make a value much longer. */
#ifndef FL_KEYSPACE_STORE_FORECAST_H
#define FL_KEYSPACE_STORE_FORECAST_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;
struct fl__command;
struct fl__store;

/* Whether a read's answer could be another one at `time_us` (what struct fl_request says after a read was
 * confirmed) than by the store's clocks: a key that it asks about has its deadline in between, or the answer
 * tells the time and the log's clock is more than 100 ms old. Then a tick must be applied first. False once
 * the log's clock is there. */
FL_MUST_USE bool fl__store_needs_tick(const struct fl__store *store, const struct fl__command *command,
                                      const struct fl__bytes *args, uint32_t arg_count, uint64_t time_us);
FL_MUST_USE bool fl__store_transaction_needs_tick(struct fl__store *store, struct fl__bytes data,
                                                  uint64_t time_us);

/* About how many bytes of values a READ command, or a transaction without writes, goes through, or answers,
 * as long as they stay as they are: FL__WORK_MAX or more if that would take long to tell. */
uint64_t fl__store_weight(const struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count);
uint64_t fl__store_transaction_weight(struct fl__store *store, struct fl__bytes data);

/* About how many bytes a WRITE command would create beyond those that it brings. The same for a transaction
 * in the selected database that has no conditions yet; each call is judged by the state before the first. */
uint64_t fl__store_growth(struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count);
uint64_t fl__store_transaction_growth(struct fl__store *store, struct fl__bytes data);

/* Whether a WRITE command would make a value longer by much more than it brings. Many of those on their way
 * could fill the memory of all nodes before the first is applied and the next one refused. */
FL_MUST_USE bool fl__store_stretches(struct fl__store *store, const struct fl__command *command,
                                     const struct fl__bytes *args, uint32_t arg_count);

/* How much longer the value of the key args[k] becomes with that size. */
uint64_t fl__call_growth(const struct fl__call *call, uint32_t k, uint64_t value_size);

#endif
