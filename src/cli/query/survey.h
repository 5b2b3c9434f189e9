/* survey.h - asks every member of a cluster for its status, and judges the cluster's health.
 *
 * Most verbs begin with a survey. One node that answers is enough, because its answer names the other
 * members. The survey has a view of each member of one cluster. It keeps two things apart: whether this
 * command reaches a member (`answers`), and whether the cluster does (`is_up`).
 *
 * A member that is unreachable at its own address is asked through another member, the relay, with FAIRLEAD
 * FORWARD. Its view then answers, and request.h sends later requests the same way.
 *
 * A witness has no address for clients, so a relay is the normal way to it, and its view has no problem then.
 *
 * gather.c asks the nodes, health.c judges the answers, and unreachable.c has the errors. */
#ifndef FL_CLI_QUERY_SURVEY_H
#define FL_CLI_QUERY_SURVEY_H

#include <fairlead/backup.h>
#include <fairlead/node.h>

#include "base/faults.h"
#include "cli/query/placement.h"
#include "client/client.h"

struct fl__cluster;
struct fl__command_line;
struct fl__settings;

/* Why a node has no connection to another one that runs, as far as it knows. */
struct fl__link_fault {
    enum fl_refusal refuses, is_refused; /* As in struct fl_node_peer. */
    char dial_error[96];                 /* Why its last attempt to connect failed; empty: none did. */
    char handshake[192];                 /* Why its last TLS handshake failed; empty: none did. */
    bool is_expiry;                      /* That was because a certificate has expired. */
    /* From its events, if it was asked: how often it has lost the connection lately, and the last text. */
    unsigned breaks;
    char last_break[128];
};

/* What a node knows of a member's password file and eviction options: see base/status_fields.inc. */
struct fl__member_values {
    char password[12]; /* Empty: the node knows none of these values. */
    uint64_t password_group;
    char policy[24], databases[48]; /* Empty: the member has no such option. */
    bool are_options_taken;
};

/* Declares the member for one row of base/status_fields.inc. */
#define FL__STATUS_FIELD(type, member, key, value) __typeof__(type) member;

/* What a node says of its machine and its settings. */
struct fl__vitals {
    bool known;
#define VITAL FL__STATUS_FIELD
#include "base/status_fields.inc"
    uint64_t asked_us, heard_us; /* Our wall clock when it was asked (0: the same) and when it was heard. */
    uint32_t reaches;            /* The views it has connections to, itself included, as bits. */
    uint32_t silent;             /* Those of them from which it has heard nothing for too long. */
    uint32_t open_ports, blocked_ports;     /* The views to whose Redis port it can, or cannot, connect. */
    uint64_t round_trip_us[FL_MEMBERS_MAX]; /* To the views; 0: not measured. */
    struct fl__link_fault faults[FL_MEMBERS_MAX];    /* With the views. */
    struct fl__member_values values[FL_MEMBERS_MAX]; /* Of the views. */
    uint64_t members;                                /* A hash of the members that it knows. */
    /* From its events of the last minutes, if it was asked. */
    unsigned elections, slow_disks, quorums_lost;
    uint64_t led_us; /* If it leads, and was asked for its events: for how long it has led. */
    fl_index compared[FL_MEMBERS_MAX]; /* Its state with the views': after which entry; 0: it was not. */
    uint32_t differs;                  /* Those that had another state there, as bits. */
};

/* Long work of a node, as it tells it: docs/reference/events.md. */
struct fl__job {
    char kind[8], peer[FL_NAME_MAX];
    uint64_t done, size, time_us;
    bool is_database; /* The node keeps its state on disk. */
};

/* A member that forwards requests to another one. */
struct fl__relay {
    char name[FL_NAME_MAX], address[FL_ADDRESS_MAX];
    char id[24]; /* As `node_id` of struct fl__ask. */
};

/* What is known of one member. */
struct fl__view {
    char address[FL_ADDRESS_MAX]; /* Of its Redis port; empty if unknown. */
    bool answers;                 /* This command reaches it. */
    struct fl__problem problem;   /* Why it does not answer at `address`. */
    struct fl__relay relay;       /* The member through which it answers instead; without a name: none. */
    bool is_opening;              /* It still reads its log, and knows no members. */
    bool is_listed;               /* Some node lists it as a member. */
    bool is_up;                   /* The cluster reaches it: see health.c. */
    /* From its own answer. Without one they are zero and empty, except for `name`, `peer` and
     * `is_witness`. */
#define NODE FL__STATUS_FIELD
#include "base/status_fields.inc"
    bool has_application_version;
    char announced[FL_ADDRESS_MAX];   /* Where it says that clients reach it. */
    uint16_t peer_port;               /* On which it listens; 0: it has not said. */
    char peer_listed[FL_ADDRESS_MAX]; /* Where another member looks for it; empty: none has said. */
    bool takes_no_clients; /* So a member says. It is drained, stops, or has no valid certificate. */
    uint64_t level_listed; /* The highest level that it knew when another member last saw it. */
    uint64_t restarts;     /* Since it last ran for a minute: the most that another member has counted. */
    enum fl_succession succession;
    char fatal_text[512]; /* What the entry `fatal` is, once fl__fatal_entry_describe() has asked. */
    struct fl__job jobs[FL_JOBS_MAX];
    unsigned job_count;
    /* From the leader's answer. */
    char kind[12]; /* "voter", "learner", "joining", "leaving"; empty: no node has said. */
    bool voter, wants_vote, connected, has_match;
    bool is_replacing; /* It is to take the place of another member, which has not left yet. */
    bool old_votes; /* A member of the same name, whose place this one is about to take, counts as a voter. */
    /* The view is of a member that is connected, and a new node of its name is to take its place. */
    struct {
        char id[24], peer[FL_ADDRESS_MAX]; /* Empty: there is no such node. */
        bool connected;
    } successor;
    char id_listed[24], address_listed[FL_ADDRESS_MAX]; /* Of the member that has this name; or empty. */
    uint64_t named_in;      /* The term of the leader that named it as a member; 0: none has. */
    uint64_t match;         /* Up to here it holds the leader's log. */
    struct fl__job entries; /* Its repair from that log; size 0: there is none. */
    struct fl__vitals vitals;
    struct fl__view_placement placement;
    /* A leader found that it lacked entries that it had acknowledged: so long ago, 0: none did; and its last
     * entry before and then. */
    uint64_t lost_ago_us;
    fl_index lost_had, lost_has;
};

enum fl__health { FL__HEALTHY, FL__DEGRADED, FL__UNAVAILABLE, FL__HEALTH_UNKNOWN };

/* Whom a command asks. It stays from one survey to the next. */
struct fl__survey_scope {
    const struct fl__settings *settings; /* Of the command, for advice. NULL: not known. Borrowed. */
    const char *directory; /* --dir, where that says whom to ask; NULL: it was not given. Borrowed. */
    bool is_named;         /* --node said whom to ask. */
    char seeds[FL_MEMBERS_MAX][FL_ADDRESS_MAX]; /* The addresses to begin with, */
    char names[FL_MEMBERS_MAX][FL_NAME_MAX];    /* and in a local cluster their nodes. */
    unsigned seed_count, round;
    uint32_t silent_seeds;  /* In the last survey, as bits. */
    char cluster_id[33];    /* The command stays with this cluster; empty: it has not seen a leader yet. */
    bool has_local_witness; /* The last node of the local cluster is a witness. */
};

struct fl__survey {
    struct fl__survey_scope scope;
    char cluster_id[33];
    struct fl_ancestry ancestry;
    /* A node of another cluster that answers at a seed; without a name: there is none. */
    struct {
        char name[FL_NAME_MAX], address[FL_ADDRESS_MAX], cluster_id[33];
        bool has_leader;
        bool is_restored;    /* A restore or a recovery has created its cluster. */
        bool is_predecessor; /* The survey's cluster was restored or recovered from its cluster. */
        bool is_rival;       /* Its cluster has a leader, and may be the one that the user means. */
    } stranger;
    bool has_silent_forward; /* A forwarded request has got no reply in time. */
    bool is_new;             /* The members have not all met yet: the cluster has not started. */
    struct fl__view views[FL_MEMBERS_MAX];
    unsigned count;
    unsigned leader;      /* The place of the leader, if it answers; otherwise `count`. */
    unsigned leader_seen; /* The same, but a follower's word is enough. */
    bool has_quorum;      /* A majority of the voters is up. */
    enum fl__health health;
    unsigned voters, up; /* Up: voters that are up, not damaged and not catching up. */
    unsigned witnesses;  /* Among the voters. */
    unsigned tolerates;  /* How many more may fail. */
    char verdict[640];
    struct fl__survey_placement placement;
};

#define FL__FAR_BEHIND 1000 /* Entries. */

const char *fl__health_word(enum fl__health health);
int fl__health_exit(enum fl__health health);

/* Asks the members that --node, the local cluster in --dir or the default address lead to, and those that
 * they name. Once a node has answered, it takes about half of the asker's time at most. A local cluster's
 * password is taken over if none was given. Says what is wrong and returns an fl__exit where there is nobody
 * to ask or a setting is bad. */
int fl__survey_take(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings);
/* Like fl__survey_take(), but it is an error if no node answers, or if two clusters may be meant. */
int fl__survey_reach(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings);
typedef int fl__survey_action(struct fl__survey *survey, const struct fl__asker *asker,
                              const struct fl__command_line *call);
enum fl__survey_mode {
    FL__SURVEY_IN_TIME =
        1,              /* --timeout limits the whole command, not each question: the asker has a deadline. */
    FL__SURVEY_ANY = 2, /* As by fl__survey_take(): it is no error if no node answers. */
    FL__SURVEY_LOOK_ON = 4, /* Without a login, the web ports of a local cluster are enough. */
};
/* Calls fl__survey_reach(), and then `act` with what was found; returns its exit code, or that of what went
 * wrong before. `mode` has bits of enum fl__survey_mode. */
int fl__survey_act(const struct fl__command_line *call, unsigned mode, fl__survey_action *act);
/* Surveys the nodes of a local cluster. The first views are theirs, in their order. Only a witness is asked
 * through a relay. */
void fl__survey_local(struct fl__survey *survey, const struct fl__asker *asker,
                      const struct fl__cluster *cluster);
/* As fl__cluster_asker(), for the verbs that start and stop local nodes. If the running nodes have no
 * password, FAIRLEAD_PASSWORD_FILE is for another cluster: neither the asker nor a new node then gets it. */
bool fl__survey_local_login(struct fl__asker *asker, const struct fl__cluster *cluster);
/* Surveys from addresses with commas between them, into a survey without views. False: no node answers. */
bool fl__survey_list(struct fl__survey *survey, const struct fl__asker *asker, const char *list);
/* Asks the seeds and the members again. If none answers, or the deadline is too near, false, and the survey
 * is as it was. */
bool fl__survey_again(struct fl__survey *survey, const struct fl__asker *asker);
/* The same after a short pause, for a command that waits for a change. */
bool fl__survey_next(struct fl__survey *survey, const struct fl__asker *asker);
/* A survey anew, from answers to FAIRLEAD STATUS that the caller has got. False: there is none, and the
 * members are those of before, all silent. */
bool fl__survey_hear(struct fl__survey *survey, const struct fl__ask *asks, unsigned count);
/* A default --timeout grows by as much as slow disks extend the nodes' deadlines. */
void fl__survey_extend_timeout(const struct fl__survey *survey, struct fl__asker *asker);
/* Fills in leader, health and verdict from the views. */
void fl__survey_judge(struct fl__survey *survey);

/* The leader, if it answers and has a quorum; otherwise NULL. */
const struct fl__view *fl__survey_leader(const struct fl__survey *survey);
/* The same, but it surveys again while an election is under way, until the asker's time is over. */
const struct fl__view *fl__survey_await_leader(struct fl__survey *survey, const struct fl__asker *asker);
/* The leader of a quorum, also if this command does not reach it; otherwise NULL. */
const struct fl__view *fl__survey_leader_seen(const struct fl__survey *survey);
/* Says why there is no leader to ask, and returns the exit code for that cause. */
int fl__survey_say_no_leader(const struct fl__survey *survey);

/* The view at `leader`, with or without a quorum; NULL: no leader answers. */
const struct fl__view *fl__survey_leading(const struct fl__survey *survey);
/* A data node if one answers, because a witness knows nothing of the application. NULL: no node answers. */
const struct fl__view *fl__survey_first_answering(const struct fl__survey *survey);
const struct fl__view *fl__member_find(const struct fl__survey *survey, const char *name); /* Or NULL. */
/* The node that the name or address means; survey->count, having said so, if none, or if that member is
 * too old. */
unsigned fl__survey_find(const struct fl__survey *survey, const char *name);
bool fl__survey_has_cause(const struct fl__survey *survey, enum fl__cause cause); /* Of any view. */
/* Says that no node answers, with each one's reason. */
void fl__survey_say_unreachable(const struct fl__survey *survey);

int fl__survey_find_seed(const struct fl__survey *survey, const char *address); /* -1: it is no seed. */
/* No leader is known, but a majority of the voters was tried only at their announced addresses, and in vain.
 * They may be out of this command's reach, and work without the nodes that answer. */
bool fl__survey_is_partial(const struct fl__survey *survey);
/* A node that answers and is connected to this member; NULL: none is. */
const struct fl__view *fl__survey_informant(const struct fl__survey *survey, unsigned member);
/* The names of those that nobody reaches: "n2, n3"; returns their number. */
unsigned fl__survey_missing(const struct fl__survey *survey, char *out, size_t size);
/* It answers, and the leader does not name it: it was removed, or is not taken up yet. */
bool fl__survey_is_gone(const struct fl__survey *survey, const struct fl__view *view);
bool fl__survey_counts_as_voter(const struct fl__survey *survey, const struct fl__view *view);
/* The member is a voter that is up, has caught up, and has no fault that keeps it from its work. */
bool fl__survey_is_working(const struct fl__survey *survey, const struct fl__view *view);
/* How many committed entries a member lacks. */
uint64_t fl__survey_behind(const struct fl__survey *survey, const struct fl__view *view);

/* Whether a node of a local cluster runs and is no member: somebody has removed it by itself. */
bool fl__survey_runs_removed(const struct fl__survey *survey, unsigned node);

/* The member answers only through a relay, so it is of no use for client commands. */
static inline bool fl__view_is_relayed(const struct fl__view *view)
{
    return view->answers && view->relay.name[0] != '\0';
}

/* The node has a list of members and no data, and waits until it can join or create a cluster. */
static inline bool fl__view_waits_to_join(const struct fl__view *view)
{
    return view->answers && !view->founded && view->last == 0 && view->waiting[0] != '\0';
}

/* The node has told its term and its indexes. While it still reads its log, it reports zeros for them. */
static inline bool fl__view_has_position(const struct fl__view *view)
{
    return view->answers && !view->is_opening;
}

/* Its log has another history than that of some member, and it follows no leader. */
static inline bool fl__view_has_other_log(const struct fl__view *view)
{
    return view->log_mismatch != 0 && view->leader[0] == '\0';
}

#define FL__LONG_ENTRY_US 5000000u /* Shorter work is not reported. */
/* Whether the member has been in one entry or callback for FL__LONG_ENTRY_US, and reports no failure. */
bool fl__survey_has_long_entry(const struct fl__survey *survey, const struct fl__view *view);
/* The first such member; NULL: there is none. */
const struct fl__view *fl__survey_find_long_entry(const struct fl__survey *survey);

/* The faults that the node reports, as in base/faults.h. */
uint64_t fl__view_faults(const struct fl__view *view);
bool fl__view_has(const struct fl__view *view, uint64_t faults); /* Any of them. */
/* The node is out of service only because its data is outvoted. It still votes, and stores the log. */
bool fl__view_is_quarantined(const struct fl__view *view);
/* The node is not ready, and has no fault of its disk or its state. So waiting may help. */
bool fl__view_is_catching_up(const struct fl__view *view);
/* A fault of the node's disk or state in a word or two, such as "suspended"; NULL: it has none. */
const char *fl__view_impairment(const struct fl__survey *survey, const struct fl__view *view);

/* Its build may not run the cluster's writes. It still votes, and stores the log. */
static inline bool fl__view_stands_by(const struct fl__view *view)
{
    return fl__faults_first(fl__view_faults(view), FL__SERVE) == fl__fault_row(FL__NODE_FAULT_STANDING_BY);
}

/* Its build is on trial or waits for its admission, and it has no fault that a start would not explain. */
bool fl__view_is_starting(const struct fl__view *view);

/* Its own results differ from those that callers got, and no stop at an entry says so. */
static inline bool fl__view_has_other_results(const struct fl__view *view)
{
    return view->answers && (view->results_differ != 0 || view->is_in_doubt) && !view->fatal_is_difference;
}

/* A callback of its state machine fails, or its last snapshot has. */
static inline bool fl__view_has_failing_machine(const struct fl__view *view)
{
    return view->answers && (view->machine_problem[0] != '\0' || view->snapshot_failed != 0);
}

/* Its state or its log is known to differ from that of other members. */
static inline bool fl__view_is_disputed(const struct fl__view *view)
{
    return view->outvoted != 0 || fl__view_has_other_log(view);
}

#endif
