/* status.h - the parts of the output of `status` that `top` and `member list` show too. They only format a
 * survey, and ask no node. */
#ifndef FL_CLI_SHOW_STATUS_H
#define FL_CLI_SHOW_STATUS_H

#include <fairlead/node.h>

#include "cli/common/table.h"

struct fl__survey;
struct fl__view;

/* Of a member that does not answer, only the others' word is known. */
const char *fl__status_role(const struct fl__survey *survey, const struct fl__view *view);
/* In a few words, what there is to say about a node besides numbers. */
void fl__status_state(const struct fl__survey *survey, unsigned node, char *out, size_t size);
/* The nodes' places in the order of their names, in which they are shown. */
void fl__status_order(const struct fl__survey *survey, unsigned order[FL_MEMBERS_MAX]);
enum fl__colour fl__status_colour(const struct fl__survey *survey, unsigned node);
void fl__status_verdict(const struct fl__survey *survey, FILE *out, bool colours);
/* What goes on and what is wrong, a line each. */
void fl__status_notes(const struct fl__survey *survey, const char *options, FILE *out);
/* Prints as notes the findings of `doctor` that have these codes. The list ends with 0. */
void fl__status_findings(const struct fl__survey *survey, const char *program, const char *options,
                         const uint32_t *codes, FILE *out);

#endif
