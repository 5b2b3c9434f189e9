/* stream.c - struct fl_output and struct fl_input: see stream.h. */
#include "replica/stream.h"

#include <string.h>

static bool grow_and_write(struct fl_output *out, const uint8_t *bytes, size_t size)
{
    while (!out->bytes.failed && size > out->size_max - out->bytes.size) {
        if (!out->flush) { /* This output has a fixed limit. */
            out->bytes.failed = true;
            break;
        }
        const size_t part = out->size_max - out->bytes.size;
        fl__buffer_put(&out->bytes, bytes, part);
        if (!out->bytes.failed && !out->flush(out->context))
            out->bytes.failed = true;
        bytes += part;
        size -= part;
    }
    if (size > 0)
        fl__buffer_put(&out->bytes, bytes, size);
    return !out->bytes.failed;
}

/* Most results are a few bytes, and fit into the buffer as it is. */
static inline bool write_bytes(struct fl_output *out, const void *data, size_t size)
{
    struct fl__buffer *bytes = &out->bytes;
    const bool fits = size <= bytes->capacity - bytes->size && size <= out->size_max - bytes->size;
    if (bytes->failed || size == 0 ||
        !fits) /* For a size of 0, `data` may be NULL, which memcpy() forbids. */
        return grow_and_write(out, data, size);
    memcpy(bytes->data + bytes->size, data, size);
    bytes->size += size;
    return true;
}

bool fl_output_write(struct fl_output *out, const void *data, size_t size)
{
    fl_require(out && (data || size == 0), "`out` and `data` must not be NULL");
    return write_bytes(out, data, size);
}

uint32_t fl_output_level(const struct fl_output *out)
{
    fl_require(out, "`out` must not be NULL");
    return out->level;
}

void fl_output_set_gaps(struct fl_output *out, uint8_t count)
{
    fl_require(out, "`out` must not be NULL");
    out->gap_count = count;
}

enum fl_save_purpose fl_output_purpose(const struct fl_output *out)
{
    fl_require(out, "`out` must not be NULL");
    return out->purpose;
}

void fl_output_set_fingerprint(struct fl_output *out, uint64_t fingerprint)
{
    fl_require(out, "`out` must not be NULL");
    out->has_fingerprint = true;
    out->fingerprint = fingerprint;
}

uint64_t fl_output_expected_fingerprint(const struct fl_output *out)
{
    fl_require(out, "`out` must not be NULL");
    return out->expected_fingerprint;
}

void fl_output_abstain(struct fl_output *out)
{
    fl_require(out, "`out` must not be NULL");
    out->abstains = true;
}

static bool has_input(struct fl_input *in)
{
    if (in->left > 0)
        return true;
    return in->refill && in->refill(in->context);
}

size_t fl_input_read(struct fl_input *in, void *data, size_t size)
{
    fl_require(in && (data || size == 0), "`in` and `data` must not be NULL");
    size_t done = 0;
    while (done < size && has_input(in)) {
        const size_t part = size - done < in->left ? size - done : in->left;
        memcpy((uint8_t *)data + done, in->at, part);
        in->at += part;
        in->left -= part;
        done += part;
    }
    return done;
}

size_t fl__result_begin(struct fl_output *results)
{
    (void)write_bytes(results, "\0\0\0", 4); /* fl__result_end() fills in the size. */
    return results->bytes.size;
}

void fl__result_end(struct fl_output *results, size_t begin)
{
    if (!results->bytes.failed)
        fl__store32(results->bytes.data + begin - 4, (uint32_t)(results->bytes.size - begin));
}

void fl__result_end_not_yet(struct fl_output *results, size_t begin)
{
    if (results->bytes.failed)
        return;
    results->bytes.size = begin;
    fl__store32(results->bytes.data + begin - 4, FL__RESULT_NOT_YET);
}

struct fl_io_buffer fl__result_next(struct fl__cursor *results)
{
    const uint8_t *prefix = fl__cursor_bytes(results, 4);
    const size_t size = prefix ? fl__load32(prefix) : 0;
    if (size == FL__RESULT_NOT_YET)
        return (struct fl_io_buffer){NULL, size};
    const uint8_t *data = fl__cursor_bytes(results, size);
    return (struct fl_io_buffer){data, data ? size : 0};
}
