/* certificate_files.h - the certificate files of a node: loading them, and loading them again while it runs.
 *
 * A node has up to two sets of files, which are reloaded independently: --tls-cert, --tls-key and --tls-ca;
 * and --tls-clients-cert with its key. Files are read by the thread that waits for signals. The result is
 * judged and put to use on the node's thread, which alone knows what is in use. */
#ifndef FL_CLI_SERVE_CERTIFICATE_FILES_H
#define FL_CLI_SERVE_CERTIFICATE_FILES_H

#include "cli/serve/certificate_check.h"

/* Each port has keys of its own, so that none resumes a session that another one has begun. */
enum fl__keys_slot {
    FL__KEYS_PEERS,
    FL__KEYS_REDIS, /* They verify clients, and are shown unless there are the next ones. */
    FL__KEYS_SHOWN, /* The certificate that the Redis port shows to clients. */
    FL__KEYS_WEB,
    FL__KEYS_ASKING, /* To ask other members over their Redis ports. */
    FL__KEYS_SLOTS
};

struct fl__certificate_files {
    struct fl__certificate_use use;
    unsigned slots;  /* A bit for each slot that is loaded from these files. 0: they are not used. */
    uint64_t seen;   /* What the files were like when they were last read. For the reading thread. */
    bool is_refused; /* So they are read again at each look: time may mend them. Atomic. */

    /* For the node's thread. */
    struct fl__certificate in_use;
    char refusal[sizeof(struct fl__certificate_words) + 2]; /* The last one that was logged. */
    uint64_t warned_s;
};

/* The files of one moment. */
struct fl__certificate_load {
    struct fl_tls_keys *keys[FL__KEYS_SLOTS]; /* A user takes them out, and leaves NULL. */
    struct fl__certificate certificate;
    struct fl_error_report report; /* With a text: the files cannot be read, and there are no keys. */
};

bool fl__certificate_files_have_changed(const struct fl__certificate_files *files);
/* Waits for the disk. */
void fl__certificate_files_load(struct fl__certificate_files *files, struct fl__certificate_load *out);
void fl__certificate_load_release(struct fl__certificate_load *load);

#endif
