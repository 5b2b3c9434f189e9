/* replica_builds.h - the programs that a simulated operator deploys, each an edit of an earlier one.
 *
 * Most edits make a new build: a comment, a refactored checksum, another logic, or a load() that fails. Two
 * edits keep the build. One changes a setting. The other needs the option `build`: it raises `version`, and
 * charges a new price once `lowest_version` allows that. */
#ifndef FL_SIM_MACHINES_REPLICA_BUILDS_H
#define FL_SIM_MACHINES_REPLICA_BUILDS_H

#include "host/common/release_state.h"
#include "sim/machines/replica_prices.h"
#include "sim/machines/replica_programs.h"

enum fl__edit {
    FL__EDIT_COMMENT,
    FL__EDIT_REFACTORING,
    FL__EDIT_SETTING,
    FL__EDIT_VERSION,
    FL__EDIT_CANNOT_LOAD,
    FL__EDIT_LOGIC,
};

struct fl__sim_build {
    char source;           /* Names the program in the trace. */
    char code, name;       /* The letters that stand for its build, and for the option `release`. */
    struct fl__build made; /* What Fairlead makes of those two. */
    struct fl__build old;  /* The same in the previous version of Fairlead, which has no default build. */
    enum fl__edit edit;    /* That has led to this program. */
    uint32_t version;
    uint32_t prices[FL__PROGRAM_VERSION_MAX + 1]; /* For each lowest_version up to `version`. */
    uint32_t layout;                              /* Of its checksum. */
};

struct fl__sim_builds {
    struct fl__sim_build list[FL__LOGICS_MAX - 1];
    uint32_t count;
    bool is_named;   /* The programs set the option `release`. */
    bool has_option; /* They set the option `build`. */
};

/* Draws the options, and returns the first program. */
const struct fl__sim_build *fl__builds_begin(struct fl__sim_builds *builds, struct fl__chance *chance);
static inline bool fl__builds_are_full(const struct fl__sim_builds *builds)
{
    return builds->count == sizeof builds->list / sizeof *builds->list;
}
/* Adds an edit of the program `from`. `is_guarded`: the cluster would notice a default build that differs.
 * Otherwise a harmful edit comes only with a new name or a new option `build`. */
const struct fl__sim_build *fl__builds_edit(struct fl__sim_builds *builds, struct fl__chance *chance,
                                            const struct fl__sim_build *from, bool is_guarded);
/* Adds a program with another build than `from`, and perhaps another logic, that can found a cluster. */
const struct fl__sim_build *fl__builds_add_rival(struct fl__sim_builds *builds, struct fl__chance *chance,
                                                 const struct fl__sim_build *from, bool is_guarded);
/* The program with the highest version of those that a record lists under this id; NULL: there is none. */
const struct fl__sim_build *fl__builds_find(const struct fl__sim_builds *builds, uint64_t id);
/* The same for the build whose label is in this text. */
const struct fl__sim_build *fl__builds_find_named(const struct fl__sim_builds *builds, const char *text);

#endif
