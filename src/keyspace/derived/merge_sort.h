/* merge_sort.h - a stable sort whose work is counted, for SORT and the geospatial searches.
 *
 * qsort() would not do: C libraries differ in the order of equal items, and it cannot pause. */
#ifndef FL_KEYSPACE_DERIVED_MERGE_SORT_H
#define FL_KEYSPACE_DERIVED_MERGE_SORT_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;

/* Items are ordered by `rank`, and then by their bytes. */
struct fl__sort_item {
    uint64_t rank;
    const char *data;
    uint32_t size;
    uint32_t index; /* The caller's. */
};

/* Bytes that the caller reserves for each item (fl__work_reserve()): the item, and room to merge it. */
#define FL__SORT_ITEM_MEMORY 48

/* Charges the work, and sorts. Equal items keep their order, also if `is_descending`. False: the call was
 * refused, or has failed for want of memory. */
FL_MUST_USE bool fl__merge_sort(struct fl__call *call, struct fl__sort_item *items, size_t count,
                                bool is_descending);

#endif
