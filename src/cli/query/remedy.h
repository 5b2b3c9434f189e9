/* remedy.h - the causes and remedies that `doctor`, `status` and the `member` commands share. A command in
 * advice has the options for this cluster and its login, so that it works as it is printed. */
#ifndef FL_CLI_QUERY_REMEDY_H
#define FL_CLI_QUERY_REMEDY_H

#include <fairlead/io.h>

struct fl__survey;
struct fl__view;

enum { FL__REMEDY_SIZE = 4096 };

/* The options with which the next command finds this cluster and logs in: see fl__advice_cluster(). */
char *fl__remedy_options(const struct fl__survey *survey, char out[FL__REMEDY_SIZE]);
/* The same; the text lasts until the end of the enclosing block. */
#define FL__REMEDY_OPTIONS(survey) fl__remedy_options(survey, (char[FL__REMEDY_SIZE]){0})
/* The options with which the next command logs in at this one node. */
char *fl__remedy_options_at(const struct fl__survey *survey, const struct fl__view *view,
                            char out[FL__REMEDY_SIZE]);
/* The peer address that another machine gives to --join: the leader's, or that of another node that answers.
 * `joiner` is never chosen, and may be NULL. */
char *fl__remedy_contact(const struct fl__survey *survey, const struct fl__view *joiner,
                         char out[FL_ADDRESS_MAX]);
/* The sentence about --advertise, for a node that the members are to reach at this peer address. */
char *fl__remedy_advertise(const char *peer, char out[FL__REMEDY_SIZE]);
/* The command that renews the certificate of a node; `name` NULL: all certificates. */
char *fl__remedy_renew(const struct fl__survey *survey, const char *name, char out[FL__REMEDY_SIZE]);

/* Whether the TLS handshake with the node failed because its certificate has expired. */
bool fl__remedy_has_expired(const struct fl__view *view);
/* Whether somebody drained the node. A node that leaves the cluster drains itself, which does not count.
 * Of a node that does not answer, only the word of the others is known: that it accepts no clients. */
bool fl__remedy_is_drained(const struct fl__survey *survey, const struct fl__view *view);

#endif
