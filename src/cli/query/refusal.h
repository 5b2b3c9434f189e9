/* refusal.h - nodes that reach each other, and refuse the connection.
 *
 * Each node reports why it refuses a member, why a member refuses it, and why a TLS handshake failed. A
 * refusal proves that both processes run and that the network works, so `status` and `doctor` name it instead
 * of these. */
#ifndef FL_CLI_QUERY_REFUSAL_H
#define FL_CLI_QUERY_REFUSAL_H

#include <fairlead/io.h>

struct fl__link_fault;
struct fl__survey;
struct fl__view;

enum { FL__REFUSAL_TEXT_SIZE = 512 };

/* All pointers are into a survey. */
struct fl__peer_refusal {
    const struct fl__view *refuser, *refused; /* After a failed handshake, `refused` has dialled. */
    enum fl_refusal why;                      /* FL_REFUSAL_NONE: the TLS handshake failed, */
    const struct fl__link_fault *fault;       /* as this describes. */
};

/* Whether one of the two refuses the other. */
bool fl__refusal_between(const struct fl__survey *survey, const struct fl__view *one,
                         const struct fl__view *other, struct fl__peer_refusal *out);
/* The first refusal in which this node takes part, on either side. */
bool fl__refusal_find(const struct fl__survey *survey, const struct fl__view *view,
                      struct fl__peer_refusal *out);
/* A node that refuses this one for that reason; NULL: none does. */
const struct fl__view *fl__refusal_by(const struct fl__survey *survey, const struct fl__view *view,
                                      enum fl_refusal why);
/* "n3 refuses n1: REASON". Returns `out`. */
char *fl__refusal_text(const struct fl__peer_refusal *refusal, char out[FL__REFUSAL_TEXT_SIZE]);

/* Whether the node answers, but cannot count towards a majority because members refuse it. */
bool fl__refusal_excludes(const struct fl__survey *survey, const struct fl__view *view);

#endif
