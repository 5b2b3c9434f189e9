/* group_summary.h - `status` without --group, for processes that run many groups. */
#ifndef FL_CLI_SHOW_GROUP_SUMMARY_H
#define FL_CLI_SHOW_GROUP_SUMMARY_H

struct fl__asker;
struct fl__survey;

/* Asks each seed of the survey for its summary, and prints them as --output says. Returns an fl__exit. */
int fl__group_summary_show(const struct fl__survey *survey, const struct fl__asker *asker);

#endif
