/* certificate_files.h - the certificate files of a node: loading them, and loading them again while it runs.
 *
 * A server has up to two sets of files, which are reloaded independently: --tls-cert, --tls-key and --tls-ca;
 * and --tls-clients-cert with its key. An embedded node has one. A thread that may wait for the disk reads
 * the files. The result is judged and put to use on the node's thread, which alone knows what is in use.
 *
 * Files that are worse than those in use (certificate_check.h) change nothing. The node logs that once, and
 * tries them again at each look. */
#ifndef FL_TLS_CERTIFICATE_FILES_H
#define FL_TLS_CERTIFICATE_FILES_H

#include "certificate_check.h"

enum { FL__CERTIFICATE_LOOK_S = 10 }; /* So often the files are looked at. */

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
    bool is_refused; /* So they are read again at each look: they may become valid. Atomic. */

    /* For the node's thread. */
    void (*log)(void *context, int level, const char *line);
    void *context;
    struct fl__certificate in_use;
    char refusal[sizeof(struct fl__certificate_words) + 2]; /* The last one that was logged. */
    uint64_t warned_s;
};

/* The files of one moment. */
struct fl__certificate_load {
    struct fl_tls_keys *keys[FL__KEYS_SLOTS]; /* A user takes them out, and leaves NULL. */
    struct fl__certificate certificate;
    struct fl_error_report report; /* With a text: the files cannot be read, and there are no keys. */
    bool is_retry;                 /* Nothing has changed, and nobody has asked. */
    bool is_hidden; /* The process may not look at a file, so it is unknown whether that has changed. */
};

/* These two wait for the disk. The second loads the files only if they have changed or were refused, or if
 * `is_asked`. It returns whether it did; the load must then go to fl__certificate_files_accept(). */
void fl__certificate_files_load(struct fl__certificate_files *files, struct fl__certificate_load *out);
bool fl__certificate_files_look(struct fl__certificate_files *files, bool is_asked,
                                struct fl__certificate_load *out);
void fl__certificate_load_release(struct fl__certificate_load *load);

/* Notes the certificate that is in use from now on, and logs its faults. */
void fl__certificate_files_adopt(struct fl__certificate_files *files,
                                 const struct fl__certificate *certificate);
/* The same for keys that were loaded from the files a moment ago. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__certificate_files_adopt_keys(struct fl__certificate_files *files,
                                                 const struct fl_tls_keys *keys);
/* Adopts or refuses a load, and logs that. True: the caller must put its keys to use. */
bool fl__certificate_files_accept(struct fl__certificate_files *files,
                                  const struct fl__certificate_load *load);
/* Logs a line for each of these faults that the certificate in use has. */
void fl__certificate_files_warn_of(const struct fl__certificate_files *files, unsigned faults);
/* Warns once a day in the 30 days before the certificate expires, and again as soon as it has expired. */
void fl__certificate_files_warn(struct fl__certificate_files *files);

#endif
