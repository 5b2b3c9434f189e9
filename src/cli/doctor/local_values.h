/* local_values.h - the members' password files and eviction options, for the rules that compare them.
 *
 * Such a value takes effect when a majority of the voters runs with it. Each data node reports the values of
 * all members that it is connected to, including witnesses. So the rules read the status of one node, the
 * informant. A member that is down, or runs a version that tells no values, is unknown. A set of members has
 * one bit for each view of the survey. */
#ifndef FL_CLI_DOCTOR_LOCAL_VALUES_H
#define FL_CLI_DOCTOR_LOCAL_VALUES_H

#include <fairlead/node.h>

struct fl__findings;
struct fl__member_values;
struct fl__survey;
struct fl__view;

struct fl__reported_values {
    const struct fl__survey *survey;
    const struct fl__view *informant;
    const struct fl__member_values *of; /* By view. */
    uint32_t known, unknown, voters, witnesses;
    bool has_level; /* Otherwise the upgrade is not finished, and no value takes effect. */
};

/* Chooses the ready data node that knows the most members. False: no ready node reports values. */
bool fl__reported_values_find(const struct fl__survey *survey, struct fl__reported_values *out);
bool fl__reported_values_is_majority(const struct fl__reported_values *values, uint32_t members);

struct fl__member_names {
    char text[FL_MEMBERS_MAX * (FL_NAME_MAX + 8)]; /* "n1, n2 and w" */
    const char *has;                               /* "has" or "have", to suit the names. */
};
struct fl__member_names fl__reported_values_names(const struct fl__reported_values *values, uint32_t members);

/* Adds to the last finding when the value that these members share takes effect. `what` names the value. */
void fl__reported_values_say_when(const struct fl__reported_values *values, uint32_t members,
                                  const char *what, struct fl__findings *out);
/* Adds to the last finding which members are unknown, if any are. */
void fl__reported_values_say_unknown(const struct fl__reported_values *values, struct fl__findings *out);

#endif
