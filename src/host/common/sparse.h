/* sparse.h - memory for a table with room for the largest cluster, of which a usual one fills the beginning.
 *
 * A page that is never written takes no physical memory. The block shares no page with other allocations,
 * which would make its ends resident. */
#ifndef FL_HOST_COMMON_SPARSE_H
#define FL_HOST_COMMON_SPARSE_H

#include <stdlib.h>

#define FL__SPARSE_PAGE_SIZE ((size_t)4096)

/* Uninitialized, and released with free(). NULL: no memory. */
static inline void *fl__sparse_allocate(size_t size)
{
    return aligned_alloc(FL__SPARSE_PAGE_SIZE, (size + FL__SPARSE_PAGE_SIZE - 1) & -FL__SPARSE_PAGE_SIZE);
}

#endif
