/* discovery_rules.h - decides from the answers of the listed nodes whether to bootstrap, join or wait.
 *
 * Nothing here does I/O or reads a clock. discovery.c asks the nodes, and passes on what it hears. */
#ifndef FL_HOST_MEMBERS_DISCOVERY_RULES_H
#define FL_HOST_MEMBERS_DISCOVERY_RULES_H

#include <fairlead/discovery.h>

#include "host/common/wording.h"
#include "host/net/frame.h"

/* The latest answer from a listed address. */
struct fl__sighting {
    bool is_known;          /* The first question has ended. */
    int result;             /* FL_OK, FL_EREFUSED, or the error of the connection. */
    bool has_connected;     /* A process has accepted the connection. */
    enum fl__refusal why;   /* With FL_EREFUSED. */
    struct fl__hello hello; /* With FL_OK. */
    bool has_shown_login;   /* The question had this node's login. */
};

/* What a member has said to this node's login. */
struct fl__login_answer {
    bool is_known;
    uint64_t boot; /* Of the member's process. */
    enum fl__join_state state;
    fl_time_us at;
};

struct fl__sightings {
    /* The owner sets these, and zeroes the rest. */
    char name[FL_NAME_MAX], listen[FL_ADDRESS_MAX], application[FL_NAME_MAX];
    uint16_t client_port; /* This node's port for clients; 0: it has none. */
    struct fl__wording wording;
    uint64_t boot;
    struct fl_node_member members[FL_MEMBERS_MAX];
    uint32_t member_count;
    bool never_bootstraps, is_learner, is_witness, has_certificate;
    uint8_t cluster_id[16]; /* For a new cluster: that of the certificate, or a random one. */
    fl_time_us quiet_us, started_at;
    struct fl__join_login login; /* A server shows one, and joins only a cluster that admits it. */
    bool shows_certificate;      /* The certificate takes the place of the password. */
    bool is_open; /* The node only looks for contacts. Its login goes with its requests to join. */

    struct fl__sighting answers[FL_MEMBERS_MAX]; /* In the order of `members`. */
    struct fl__login_answer admissions[FL_MEMBERS_MAX];
    bool are_all_empty;
    fl_time_us empty_since;
    char informant[FL_NAME_MAX]; /* A node that has shown that the cluster exists; empty: none has. */
    /* The last node with data that has dialled this one; the name is empty if none has. */
    char caller[FL_NAME_MAX], caller_address[FL_ADDRESS_MAX];
    fl_time_us called_at;
};

/* Notes the outcome of a question to members[place]. */
void fl__sightings_answer(struct fl__sightings *sightings, uint32_t place, const struct fl__sighting *answer,
                          fl_time_us now);
/* Whether the next question to members[place] is to show the login. */
bool fl__sightings_is_login_due(const struct fl__sightings *sightings, uint32_t place, fl_time_us now);
/* Whether members with a leader answer, and none of them will admit this node as it is. */
bool fl__sightings_is_turned_away(const struct fl__sightings *sightings);
/* Notes the greeting of a node that has dialled this one as a member. */
void fl__sightings_call(struct fl__sightings *sightings, const struct fl__hello *hello, fl_time_us now);
/* Whether this node takes part in no bootstrap now. It tells the others so. */
bool fl__sightings_only_join(const struct fl__sightings *sightings, fl_time_us now);
/* What the node tells the others about its list and its certificate; never 0. */
uint64_t fl__sightings_list_hash(const struct fl__sightings *sightings);
void fl__sightings_decide(const struct fl__sightings *sightings, fl_time_us now,
                          struct fl_discovery_plan *out);

/* In discovery.c. Before the engine runs, the owner may set is_learner and the login in them. */
struct fl__sightings *fl__discovery_sightings(struct fl_discovery *discovery);
/* The reason and the remedy for an answer from FL__JOIN_WRONG_PASSWORD on, or for FL__JOIN_IGNORED. */
const char *fl__admission_explain(enum fl__join_state state, const struct fl__join_login *login,
                                  const struct fl__hello *member);

/* Whether the greeting has the listed name, and announces the listed address or none. */
bool fl__is_as_listed(const struct fl_node_member *listed, const struct fl__hello *hello);
/* A hash of the names, in any order; never 0. */
uint64_t fl__list_hash(const struct fl_node_member *members, uint32_t count);
bool fl__list_is_on_loopback(const struct fl_node_member *members, uint32_t count);

#endif
