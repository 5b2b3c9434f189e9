/* release_record.h - the part of a configuration that says which builds of a program may run which writes.
 *
 * A *release* is a range of the log whose writes all have one logic. The record describes the newest release,
 * and lists each known build with the last write that this build may run. release/release.h defines the other
 * terms, and has the rules. Only the leader changes the record (release/switch.h).
 *
 * For example, build A runs, and the cluster switches to build B with the snapshot of entry 80:
 *
 *                                  opened  base  closed  next   A may run     B may run
 *     the first release runs          0      0      0      0    all writes    no write
 *     entry 90 closes that release    0      0     90      B    up to 90      no write
 *     entry 91 opens the next one    91     80      0      0    no write      all writes */
#ifndef FL_HOST_COMMON_RELEASE_RECORD_H
#define FL_HOST_COMMON_RELEASE_RECORD_H

#include <fairlead/raft.h>

struct fl__buffer;
struct fl__cursor;

#define FL__BUILDS_MAX 16
#define FL__BUILD_LABEL_SIZE 64
/* As `next`: a recovered member lacked the base of its release, so no build can run the log. */
#define FL__RELEASE_LOST UINT64_MAX

/* The special values of a limit on the writes that a build may run. Any other value is an entry. */
#define FL__NO_WRITES 0
#define FL__ALL_WRITES UINT64_MAX

struct fl__listed_build {
    uint64_t build; /* A hash of the release's name in the high half, and of the code in the low half. */
    fl_index until; /* The build may run the writes up to this entry, or FL__ALL_WRITES, or FL__NO_WRITES. */
};

/* All zero: the first release is open, and no build is known. */
struct fl__release_record {
    fl_index index;  /* The configuration that last changed the builds. */
    fl_index opened; /* The configuration that opened this release; 0: this is the first release. */
    fl_index base;   /* The release began with the snapshot of this entry. */
    fl_index closed; /* The configuration that has closed this release; 0: the release is open. */
    uint64_t next;   /* The build for which the release was closed. */
    fl_index left;   /* The last configuration that removed a data member. */
    /* From level 18 on: the writes after `base` and up to this entry are void. They were written for an
     * earlier release, and no caller has seen their effect. */
    fl_index void_until;
    char label[FL__BUILD_LABEL_SIZE]; /* Names a build that has run this release, for the operator. */
    uint32_t count;
    struct fl__listed_build builds[FL__BUILDS_MAX]; /* The oldest first. */
};

/* These two functions write and read the format of `level`. False: the bytes are no valid record. */
void fl__release_record_put(const struct fl__release_record *record, uint32_t level, struct fl__buffer *out);
FL_MUST_USE bool fl__release_record_get(struct fl__cursor *cursor, uint32_t level,
                                        struct fl__release_record *out);
/* NULL: the record does not list this build. */
const struct fl__listed_build *fl__release_record_find(const struct fl__release_record *record,
                                                       uint64_t build);
/* Lists the build as the newest. A full list drops its oldest, whose members ask for admission again. */
void fl__release_record_set(struct fl__release_record *record, uint64_t build, fl_index until);
/* Whether a leader appends the commands of a member with this build. */
bool fl__release_record_takes(const struct fl__release_record *record, uint64_t build);
/* Whether a build has run writes of this release, and was barred afterwards. The states that such a build has
 * saved may be wrong. */
bool fl__release_record_has_barred_run(const struct fl__release_record *record);
/* Whether builds were admitted, and none of them has this build's name. */
bool fl__release_record_has_other_name(const struct fl__release_record *record, uint64_t build);

/* The hash of the release's name in a build's id. */
static inline uint32_t fl__build_name(uint64_t build)
{
    return (uint32_t)(build >> 32);
}

static inline bool fl__release_record_is_closed(const struct fl__release_record *record)
{
    return record->closed != 0;
}

/* Whether the first release is still open, so that no switch has happened or begun. */
static inline bool fl__release_record_is_first(const struct fl__release_record *record)
{
    return record->opened == 0 && !fl__release_record_is_closed(record);
}

/* The `until` of a build that may run the whole release. */
static inline fl_index fl__release_record_end(const struct fl__release_record *record)
{
    return fl__release_record_is_closed(record) ? record->closed : FL__ALL_WRITES;
}

/* Whether a snapshot of this entry is from an earlier release, and not the base of this one. */
static inline bool fl__release_record_voids(const struct fl__release_record *record, fl_index index)
{
    return index < record->opened && index != record->base;
}

/* Whether a write at this entry is applied without its commands. */
static inline bool fl__release_record_voids_write(const struct fl__release_record *record, fl_index index)
{
    return record->base < index && index <= record->void_until;
}

#endif
