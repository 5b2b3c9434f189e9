/* placement.h - zones and the preferred leader in a survey, described for people and as JSON. */
#ifndef FL_CLI_QUERY_PLACEMENT_H
#define FL_CLI_QUERY_PLACEMENT_H

#include <fairlead/placement.h>

struct cJSON;
struct fl__survey;
struct fl__view;

#define FL__PLACEMENT_TEXT_SIZE 2560

/* Of one member. */
struct fl__view_placement {
    char zone[FL_NAME_MAX]; /* What it says itself; if it does not answer, what the others remember. */
    uint64_t zone_rank;     /* How well the node that said so knows the cluster. */
    /* From the reply that gave the survey its preference. */
    bool is_preferred;
    uint64_t attempts, wait_us;
    char obstacle[16]; /* "none", "down", ...; empty: not known. */
};

/* Of the cluster: what the leader says, or without one the node with the highest commit index. */
struct fl__survey_placement {
    struct fl_preference preference;
    bool is_held; /* The leader starts no transfer now. */
    uint64_t rank;
};

bool fl__placement_has_zones(const struct fl__survey *survey);
bool fl__placement_has_preference(const struct fl__survey *survey);
/* "the zone eu-1a", "n1, n2", or "none". */
char *fl__placement_preference_text(const struct fl__survey *survey, char out[FL__PLACEMENT_TEXT_SIZE]);
/* Whether a preferred member leads, and if not, why. The survey has a preference. */
char *fl__placement_progress_text(const struct fl__survey *survey, char out[FL__PLACEMENT_TEXT_SIZE]);
/* Adds "preference": null, or an object with "zone" (null if members are named) and "members". */
void fl__placement_add_preference(struct cJSON *object, const struct fl__survey *survey);
/* Adds "zone" (null if there is none) and "preferred". */
void fl__placement_add_member(struct cJSON *object, const struct fl__view *view);

#endif
