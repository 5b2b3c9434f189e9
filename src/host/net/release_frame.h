/* release_frame.h - the frame RELEASE, in which a replica reports its build to all members. */
#ifndef FL_HOST_NET_RELEASE_FRAME_H
#define FL_HOST_NET_RELEASE_FRAME_H

#include "host/common/release_state.h"
#include "host/net/frame.h"

enum fl__release_flag {
    FL__REPORT_CHANGED = 1,     /* Its trial has failed. */
    FL__REPORT_ASKS = 2,        /* It asks for the admission of its build. */
    FL__REPORT_HAS_STATE = 4,   /* It has loaded `saved`, or is excused: see release/standby.c. */
    FL__REPORT_CANNOT_LOAD = 8, /* Its load() has refused that state, or the one for its trial. */
    FL__REPORT_SETTLED = 16,    /* It will run and save no further write of the closed release. */
    FL__REPORT_PASSED = 32,     /* Its trial has passed. */
    FL__REPORT_RUNS = 64,       /* It is admitted, and has not stopped at an entry. */
    FL__REPORT_UNSAVED = 128,   /* It has unsaved writes, and has not yet shown a standby that it can save. */
    FL__REPORT_CANNOT_SAVE = 256, /* It has unsaved writes, and its last checkpoint has failed. */
};

/* It has no padding, so that memcmp() finds a change. */
struct fl__release_report {
    uint64_t build, previous; /* The latter has saved the state of its trial. */
    uint64_t mode, flags;
    fl_index record;                 /* The `index` of the record that it follows. */
    struct fl__snapshot_id snapshot; /* Its newest one that is of use; index 0: none. */
    /* Only on a running member, from its latest stamp. The version is UINT64_MAX if it is not known. */
    uint64_t stamped, checksum, checksum_version, fingerprint, since;
    /* Only on a standby: */
    fl_index saved;    /* The entry of that snapshot, or of a newer checkpoint. */
    fl_index covered;  /* The log has no write after that snapshot up to here; 0: not known yet. */
    fl_index reached;  /* It has never applied a later entry. */
    fl_index accepted; /* An operator has accepted a cut at this write; 0: none has. */
    char label[FL__BUILD_LABEL_SIZE];
};

FL_MUST_USE int fl__release_frame_put(struct fl__buffer *out, const struct fl__release_report *report,
                                      const struct fl__release_record *record);
FL_MUST_USE int fl__release_frame_get(const struct fl__frame *frame, struct fl__release_report *report,
                                      struct fl__release_record *record);

#endif
