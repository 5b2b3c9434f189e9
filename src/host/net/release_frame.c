/* release_frame.c - the byte format of RELEASE. Later releases may add bytes at its end.
 *
 * It has the numbers of FIELDS with 8 bytes each, the label as a text, and the sender's release record
 * in the format of level 17. The report's fingerprint and the record's void_until follow. */
#include "host/net/release_frame.h"

#include "host/common/limits.h"

#define FIELDS(r)                                                                                            \
    {                                                                                                        \
        &(r)->build, &(r)->previous, &(r)->mode, &(r)->flags, &(r)->snapshot.index, &(r)->snapshot.term,     \
            &(r)->snapshot.size, &(r)->snapshot.id[0], &(r)->snapshot.id[1], &(r)->saved, &(r)->covered,     \
            &(r)->reached, &(r)->accepted, &(r)->stamped, &(r)->checksum, &(r)->checksum_version,            \
            &(r)->since                                                                                      \
    }

int fl__release_frame_put(struct fl__buffer *out, const struct fl__release_report *report,
                          const struct fl__release_record *record)
{
    const uint64_t *const fields[] = FIELDS(report);
    const size_t begin = fl__frame_begin(out, FL__FRAME_RELEASE);
    for (size_t k = 0; k < sizeof fields / sizeof *fields; k++)
        fl__buffer_number(out, *fields[k], 8);
    fl__buffer_text(out, report->label);
    fl__release_record_put(record, FL__LEVEL_RELEASES, out);
    fl__buffer_number(out, report->fingerprint, 8);
    fl__buffer_number(out, record->void_until, 8);
    return fl__frame_end(out, begin, 0);
}

int fl__release_frame_get(const struct fl__frame *frame, struct fl__release_report *report,
                          struct fl__release_record *record)
{
    uint64_t *const fields[] = FIELDS(report);
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    *report = (struct fl__release_report){0};
    for (size_t k = 0; k < sizeof fields / sizeof *fields; k++)
        *fields[k] = fl__cursor_number(&cursor, 8);
    fl__cursor_text(&cursor, report->label, sizeof report->label);
    if (!fl__release_record_get(&cursor, FL__LEVEL_RELEASES, record))
        return FL_EMESSAGE;
    report->record = record->index;
    report->fingerprint = fl__cursor_number(&cursor, 8);
    record->void_until = fl__cursor_number(&cursor, 8);
    const bool is_valid =
        !cursor.failed && report->mode <= FL__RELEASE_STANDS_BY && record->void_until <= record->opened;
    return is_valid ? FL_OK : FL_EMESSAGE;
}
