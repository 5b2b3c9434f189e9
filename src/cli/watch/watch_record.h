/* watch_record.h - reads what a node says about a change feed: IDs, the reply to XINFO STREAM, and the
 * records in the reply to XREAD. Replies are RESP2. Nothing here does I/O or allocates memory. */
#ifndef FL_CLI_WATCH_WATCH_RECORD_H
#define FL_CLI_WATCH_WATCH_RECORD_H

#include "base/number.h"
#include "keyspace/stream/id.h"

struct fl__answer;

enum { FL__WATCH_ID_SIZE = FL__STREAM_ID_TEXT_SIZE + 1 };

/* A position in a feed is the ID of a stream, REVISION-NUMBER: `ms` is the revision, and `seq` the number.
 * This reads "R-N", or "R" as R-0. N must be 0 or a number that a feed can have: a node would take an ID that
 * has lost a digit for a plain revision, and repeat changes. */
FL_MUST_USE bool fl__watch_position_parse(struct fl__bytes text, struct fl__stream_id *out);
/* Returns `out`. */
char *fl__watch_id_text(struct fl__stream_id id, char out[FL__WATCH_ID_SIZE]);
#define FL__WATCH_ID_TEXT(id) fl__watch_id_text(id, (char[FL__WATCH_ID_SIZE]){0}) /* Lasts for the block. */
/* Whether both numbers count from the same epoch. The epoch changes when a feed is created or restored. */
bool fl__watch_id_shares_epoch(struct fl__stream_id a, struct fl__stream_id b);

/* A key with what is known of its value. The bytes are borrowed. */
struct fl__watch_key {
    struct fl__bytes name;
    struct fl__bytes type;  /* data is NULL: the key does not exist. */
    struct fl__bytes value; /* data is NULL: the feed does not record this value. */
};

/* One change. Its bytes are borrowed from the reply. */
struct fl__watch_record {
    struct fl__stream_id id;
    struct fl__bytes op;
    struct fl__watch_key key;
    int64_t left; /* The records of the same transaction that follow. */
};

/* The place of the first record in a reply to XREAD of one stream; part_count if the reply is nil. Each
 * further record is at fl__part_after() of the one before. False: the reply has another form. */
FL_MUST_USE bool fl__watch_records_find(const struct fl__answer *answer, size_t *place);
/* False: the entry is no record of a feed. Fields that this version does not know are ignored. */
FL_MUST_USE bool fl__watch_record_parse(const struct fl__answer *answer, size_t place,
                                        struct fl__watch_record *out);

/* What XINFO STREAM says about a feed. The prefix is borrowed from the reply. */
struct fl__watch_info {
    struct fl__stream_id last, horizon;
    struct fl__bytes prefix;
    bool has_values;
};

/* False: the reply does not describe a feed. */
FL_MUST_USE bool fl__watch_info_parse(const struct fl__answer *answer, struct fl__watch_info *out);

/* The text or number at this place of a reply; data is NULL if there is none. */
struct fl__bytes fl__watch_bytes_at(const struct fl__answer *answer, size_t place);
/* Whether such a text is a plain word, as operations and types must be: they are printed without quotes. */
bool fl__watch_is_word(struct fl__bytes text);

#endif
