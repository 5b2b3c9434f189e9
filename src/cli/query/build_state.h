/* build_state.h - the state of a replica's build, as `status`, `top` and `doctor` show it.
 *
 * A member serves, is starting, or stands by. The state follows from the faults that the member reports.
 * A member has no state if it does not answer, or if something other than its build keeps it from
 * serving. */
#ifndef FL_CLI_QUERY_BUILD_STATE_H
#define FL_CLI_QUERY_BUILD_STATE_H

struct fl__survey;
struct fl__view;

enum fl__build_state {
    FL__BUILD_STATE_NONE,
    FL__BUILD_STATE_SERVES,
    FL__BUILD_STATE_STARTING, /* The build is on trial, or waits until a leader admits it. */
    FL__BUILD_STATE_STANDS_BY /* The build may not run the cluster's writes. */
};

/* The texts live as long as the view. They are empty unless the member is starting or stands by. */
struct fl__build_status {
    enum fl__build_state state;
    const char *reason, *next_step;
};

struct fl__build_status fl__build_status_of(const struct fl__survey *survey, const struct fl__view *view);
/* The state's name in JSON; empty for FL__BUILD_STATE_NONE. */
const char *fl__build_state_word(enum fl__build_state state);

#endif
