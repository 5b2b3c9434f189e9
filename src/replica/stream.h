/* stream.h - struct fl_output and struct fl_input, through which an application gives and takes bytes. */
#ifndef FL_REPLICA_STREAM_H
#define FL_REPLICA_STREAM_H

#include <fairlead/replica.h>

#include "log/log.h"

struct fl_output {
    struct fl__buffer bytes; /* `failed` stays set after the first write that was not taken. */
    size_t size_max;
    /* Empties `bytes` when they have reached size_max, and more come. NULL or false: the output fails. */
    bool (*flush)(void *context);
    void *context;

    /* Only in save(): what the replica tells the application. */
    uint32_t level;
    enum fl_save_purpose purpose;
    uint64_t expected_fingerprint;

    /* Only in save(): what the application tells the replica. */
    uint8_t gap_count;
    bool abstains, has_fingerprint;
    uint64_t fingerprint;
};

struct fl_input {
    const uint8_t *at;
    size_t left;
    /* Sets the two above when `left` is 0. NULL or false: the input has ended. */
    bool (*refill)(void *context);
    void *context;
};

/* Results are stored one after the other, each with its size in four bytes before it. A query that answers
 * "not yet" has the size FL__RESULT_NOT_YET, and no bytes. */
#define FL__RESULTS_SIZE_MAX ((size_t)INT32_MAX)
#define FL__RESULT_NOT_YET UINT32_MAX
size_t fl__result_begin(struct fl_output *results);
void fl__result_end(struct fl_output *results, size_t begin);
void fl__result_end_not_yet(struct fl_output *results, size_t begin);
/* The next result. `data` is NULL if there is none; `size` is then 0 or FL__RESULT_NOT_YET. */
struct fl_io_buffer fl__result_next(struct fl__cursor *results);

/* The outcome of a call with this result. An `error` other than FL_OK is that of the call's whole pack. */
static inline int fl__result_outcome(struct fl_io_buffer result, int error)
{
    if (error != FL_OK)
        return error;
    return result.data ? FL_OK : FL_ENORESULT;
}

#endif
