/* certificates.h - files with certificates, for tests: made anew by each, so that no key lies in the
 * source. */
#ifndef FAIRLEAD_TEST_CERTIFICATES_H
#define FAIRLEAD_TEST_CERTIFICATES_H

#include "tls/tls.h"

/* A directory with what one test needs. */
struct certificates {
    char directory[128];
    struct fl__tls_pair *authority;
    char authority_file[192];
    unsigned count; /* Of those it has signed: each has files of its own. */
};

/* The three files of somebody. */
struct certificate {
    char certificate[192], key[192];
    struct fl_tls_files files;
};

enum { A_DAY = 86400 };
extern const uint8_t certificates_cluster[16];

/* With an authority for this cluster, in a directory of its own. */
void certificates_begin(struct certificates *certificates, const uint8_t cluster_id[16]);
void certificates_end(struct certificates *certificates);
/* Signed by the authority; `days` from now it ends: in the past, if negative. */
void certificates_add(struct certificates *certificates, struct certificate *out, const char *name,
                      bool is_member, const uint8_t cluster_id[16], int days);
struct fl_tls_keys *certificates_load(const struct certificate *certificate);

#endif
