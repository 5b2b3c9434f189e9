/* faults.h - the faults of a node, and what each of them forbids. faults.inc is the table.
 *
 * Code asks whether a node may do something, and does not combine the flags of faults itself. A node asks
 * with host/node/faults.h. All other code has the set of faults in `faults` of the node's status. */
#ifndef FL_BASE_FAULTS_H
#define FL_BASE_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

/* What a fault can forbid. */
enum fl__action {
    FL__SERVE = 1,            /* Forbidden: the node is not `ready`, and a server sends its clients on. */
    FL__SERVE_BESIDE_FIT = 2, /* The same, but only while another voter is fit: the row `passed_over`. */
    FL__SHOW_STATE = 4,       /* Forbidden: the node is `damaged`, and answers no stale read either. */
    FL__TAKE_REQUESTS = 8,    /* Forbidden: the node refuses commands and reads at once. */
    FL__USE_LOG = 16,         /* Forbidden: it refuses administration too, and the error is FL_EDAMAGED. */
    FL__LEAD = 32,            /* Forbidden: the node is unfit, and as a leader hands over to a fit voter. */
    FL__CAMPAIGN = 64,        /* Forbidden: it steps down at once, and leaves elections to the others. */
    FL__SEND_STATE = 128,     /* Forbidden: no member gets its snapshots, or its state on disk. */
    FL__ANY_ACTION = 255,
};

enum fl__fault_id {
#define FAULT(id, ...) FL__NODE_FAULT_##id,
#include "base/faults.inc"
    FL__NODE_FAULT_COUNT
};

/* A set of faults is a uint64_t with these bits. Only the words are the same in all releases. */
#define FL__FAULT(id) ((uint64_t)1 << FL__NODE_FAULT_##id)
#define FL__FAULT_WORDS_SIZE 256

struct fl__fault_row {
    const char *word;
    unsigned forbids; /* Bits of enum fl__action. */
    const char *cause, *remedy;
};

const struct fl__fault_row *fl__fault_row(enum fl__fault_id fault);
/* The first fault of the set that forbids one of these actions; NULL: none does. */
const struct fl__fault_row *fl__faults_first(uint64_t faults, unsigned actions);
/* The cause for which a node with these faults is not ready; NULL: it is ready. */
const struct fl__fault_row *fl__faults_why_unready(uint64_t faults);
/* Whether the node is `damaged` only because of its state machine. It votes, and stores the log. */
bool fl__faults_is_suspended(uint64_t faults);
/* Writes the words, with blanks between them, and returns `out`. */
const char *fl__faults_print(uint64_t faults, char out[FL__FAULT_WORDS_SIZE]);
uint64_t fl__faults_parse(const char *words); /* Ignores the words of newer releases. */

#endif
