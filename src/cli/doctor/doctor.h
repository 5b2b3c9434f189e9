/* doctor.h - the rules of `fairlead doctor`: what they look at, and what they find.
 *
 * The verb asks the nodes and fills a struct fl__exam. Each rule is a function that reads the exam and adds
 * findings, or none. A rule asks no node and prints nothing, so a test can give it any cluster. `status`
 * prints some of the findings too.
 *
 * A finding states what a node has reported or this command has seen, and no effect that neither has.
 * A rule about a symptom, such as a lag or a missing leader, infers no cause. It refers to the findings about
 * what the nodes have reported, or says that the cause is unknown: see causes.c. */
#ifndef FL_CLI_DOCTOR_DOCTOR_H
#define FL_CLI_DOCTOR_DOCTOR_H

#include "cli/common/settings.h"
#include "cli/query/survey.h"

#include <stdio.h>

struct fl__divergences;

enum fl__gravity { FL__PROBLEM, FL__WARNING, FL__HINT };

#define FL__FINDINGS_MAX 64
#define FL__FACTS_MAX 20

/* What is wrong, or may be soon, in the form of an error: what, the facts, what to do. */
struct fl__finding {
    enum fl__gravity gravity;
    uint32_t code;
    uint32_t nodes; /* The views that it is about, as bits. */
    char title[800];
    struct {
        const char *label;
        char text[4096];
    } facts[FL__FACTS_MAX];
    unsigned fact_count;
};

struct fl__findings {
    struct fl__finding list[FL__FINDINGS_MAX];
    unsigned count;
    bool is_cut;           /* There were more. */
    unsigned urgent_count; /* So many stay at the head of the list. The others are sorted by their codes. */
    struct fl__finding *last; /* The one that was added last. */
    uint32_t subject;         /* The view that the running rule examines, as a bit; 0: the cluster. */
};

/* What the rules look at. */
struct fl__exam {
    struct fl__survey survey;
    const struct fl__divergences *differences; /* Of the members' states; NULL: none are known. */
    bool is_local;                             /* It is the cluster of `up` on this machine. */
    uint32_t guests;                           /* The views that `up` has not started, as bits. */
    const char *directory;                     /* Of the local cluster. */
    /* What the next command needs: fl__program(), and the options that say where this cluster is. */
    const char *program;
    char dir_option[FL__WORD_SIZE], options[FL__ADVICE_SIZE], login_options[FL__ADVICE_SIZE];
    char survivor_directory[1024]; /* The data directory of fl__absence_survivor(); empty: not known. */
    bool lacks_lease;              /* fl__leases_are_failing() has held for longer than a transfer takes. */
};

/* The last stretch of time in which elections are counted. */
#define FL__RECENT_US ((uint64_t)300 * 1000000)

#define FL__RECENT_TIMEOUTS 30 /* The same for lost connections, in election time-outs. */

/* A rule is about the whole cluster, or is applied to each node, also to those that do not answer. */
typedef void fl__cluster_rule(const struct fl__exam *exam, struct fl__findings *out);
typedef void fl__node_rule(const struct fl__exam *exam, const struct fl__view *view,
                           struct fl__findings *out);

void fl__rules_apply(const struct fl__exam *exam, struct fl__findings *out);
/* The round trip from the leader to this node, if their link is slow; otherwise 0. */
uint64_t fl__link_delay_us(const struct fl__survey *survey, const struct fl__view *view);

/* ----------------------------------------------------------------------------------- findings (finding.c) */

/* Adds a finding with this title, if there is room. A rule about the cluster continues one of that title. */
void fl__finding_add(struct fl__findings *out, enum fl__gravity gravity, uint32_t code, const char *format,
                     ...) __attribute__((format(printf, 4, 5)));
/* Adds a fact or a remedy to the last finding. An empty label stands for that of the line above. */
void fl__finding_say(struct fl__findings *out, const char *label, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool fl__findings_include(const struct fl__findings *out, uint32_t code, uint32_t nodes); /* 0: any nodes. */
const char *fl__view_name(const struct fl__view *view); /* Its address, where the name is not known. */

/* -------------------------------------------------------------------------------------- causes (causes.c) */

/* Adds to the last finding a reference to each cause on these nodes. False: there is none. */
bool fl__causes_refer(struct fl__findings *out, uint32_t nodes);
/* The same for the rule's subject. Without a cause, it adds that the cause is unknown, and what is known. */
void fl__causes_say(struct fl__findings *out, const struct fl__exam *exam, const struct fl__view *view);

/* ------------------------------------------------------------ absences that a rule explains (explained.c) */

/* Whether a finding says why the members do not reach this node. */
bool fl__explained_is_kept_apart(const struct fl__survey *survey, const struct fl__view *view);
/* Whether a finding says why this node does not follow the leader. */
bool fl__explained_is_absent(const struct fl__survey *survey, const struct fl__view *view);

/* --------------------------------------------------------------- members that are absent (rules_absent.c) */

fl__cluster_rule fl__absence_silent;
fl__cluster_rule fl__absence_no_leader;
fl__node_rule fl__absence_opening;
fl__node_rule fl__absence_empty;
fl__node_rule fl__absence_drained;
fl__node_rule fl__absence_restarts;
/* Whether FL4044 is about this node. */
bool fl__absence_is_restarting(const struct fl__view *view);
fl__cluster_rule fl__absence_moved;
/* Like fl__member_is_empty(), but also while no node leads. */
bool fl__absence_is_empty(const struct fl__survey *survey, const struct fl__view *view);
/* Whether the others look for the node at an old address, and no leader can tell them the new one. */
bool fl__absence_has_moved(const struct fl__survey *survey, const struct fl__view *view);
/* The node with the longest log, if a majority of the voters may have lost their data; otherwise NULL. It may
 * be a node that was not asked, because only its refusal of the empty nodes is known. */
const struct fl__view *fl__absence_survivor(const struct fl__survey *survey);
/* Whether the nodes are servers that all have --members. An empty node then needs no other option to join. */
bool fl__absence_joins_by_list(const struct fl__survey *survey);
/* Adds that a joining node needs --advertise, unless the settings rule that out. `view` may be NULL. */
void fl__absence_say_advertise(struct fl__findings *out, const struct fl__survey *survey,
                               const struct fl__view *view);
/* Adds the steps by which a member begins again with an empty directory. `condition` begins the sentence. */
void fl__absence_say_rejoin(struct fl__findings *out, const struct fl__exam *exam,
                            const struct fl__view *view, const char *label, const char *condition);
/* Adds the step that saves the state of a running node, which these options reach. */
void fl__absence_say_rescue(struct fl__findings *out, const struct fl__exam *exam, const char *options);

/* ------------------------------------------------- refused connections and certificates (rules_refusal.c) */

fl__node_rule fl__rules_refusal_peers;
fl__node_rule fl__rules_refusal_files;
/* The remedy for a node whose version is too old. */
void fl__rules_refusal_say_upgrade(struct fl__findings *out, const struct fl__exam *exam);
bool fl__certificate_has_expired(const struct fl__view *view); /* By its own clock, or by our handshake. */
/* How to find and to end a cluster that was bootstrapped by accident. `condition` begins the sentence. */
void fl__rules_refusal_say_accident(struct fl__findings *out, const char *label, const char *condition);
/* Whether FL4032 tells the operator to change something on this node. */
bool fl__rules_refusal_blames(const struct fl__survey *survey, const struct fl__view *view);

/* ------------------------------------------------------------- a blocked Redis port (rules_client_port.c) */

fl__node_rule fl__rules_client_port;
/* Whether this command has tried the leader's Redis port in vain. */
bool fl__rules_client_port_misses_leader(const struct fl__survey *survey);

/* -------------------------------------------------------------------------------- memory (rules_memory.c) */

fl__cluster_rule fl__rules_memory_limits;
/* Adds why the policy of a full cache finds no key to evict. */
void fl__rules_memory_say_unevictable(struct fl__findings *out, const struct fl__vitals *vitals);

/* ------------------------------------------------------------------------ --members (rules_member_list.c) */

fl__node_rule fl__rules_member_list_waiting;
fl__node_rule fl__rules_member_list_unlisted;
fl__cluster_rule fl__rules_member_list_not_joined;
fl__cluster_rule fl__rules_member_list_maybe_removed;
/* Whether FL4038 is about this node. Other rules then give no advice for it. */
bool fl__rules_member_list_waits(const struct fl__view *view);

/* ------------------------------------------------------------------------------ members (rules_members.c) */

fl__node_rule fl__rules_members_namesakes;
fl__cluster_rule fl__rules_members_two_voters;

/* ------------------------------------------------ files and options (rules_passwords.c, rules_eviction.c) */

fl__cluster_rule fl__rules_passwords, fl__rules_eviction;

/* ---------------------------------------------------------------------------------- zones (rules_zones.c) */

fl__cluster_rule fl__rules_zones_quorum;
fl__cluster_rule fl__rules_zones_preference;

/* ---------------------------------------------------------------------------- witnesses (rules_witness.c) */

fl__cluster_rule fl__rules_witness_leads, fl__rules_witness_one_data_voter, fl__rules_witness_zone;
/* Adds the finding for a witness whose log is near its limit, or whose last copy of a snapshot has failed. */
fl__node_rule fl__rules_witness_add_snapshot;

/* ------------------------------------------------------------------------------- backups (rules_backup.c) */

fl__cluster_rule fl__rules_backup_age, fl__rules_backup_archive, fl__rules_backup_archive_gap;
/* The node that proves that the archive is up to date, with its `archive_complete_us`; NULL: there is
 * none. */
const struct fl__view *fl__rules_backup_archive_informant(const struct fl__survey *survey);

/* ------------------------------------------------------------------------------ scripts (rules_scripts.c) */

fl__cluster_rule fl__rules_scripts;

/* -------------------------------------------------------------------------------- leases (rules_leases.c) */

fl__cluster_rule fl__rules_leases_agree;
/* Whether the cluster is set up for leases, but the leader has none, or cannot keep it between heartbeats.
 * That is normal for a moment after an election, and during a transfer. */
bool fl__leases_are_failing(const struct fl__survey *survey);

/* ------------------------------------------------------------------- a second cluster (rules_successor.c) */

/* True: the survey is of a superseded or waiting node, or of two clusters. Other advice could lose data. */
bool fl__rules_successor(const struct fl__exam *exam, struct fl__findings *out);

/* ----------------------------------------------------------------------------------- disks (rules_disk.c) */

fl__cluster_rule fl__rules_disk_full;
fl__node_rule fl__rules_disk_damaged;
fl__node_rule fl__rules_disk_lost;
fl__node_rule fl__rules_disk_room;
fl__cluster_rule fl__rules_disk_terms;
/* How long ago that time was, by the node's own clock. */
uint64_t fl__vitals_age_us(const struct fl__vitals *vitals, uint64_t wall_us);
/* Whether the node found damage since it last read everything. */
bool fl__disk_had_damage(const struct fl__vitals *vitals);

/* -------------------------------------------------------------------- the state machine (rules_machine.c) */

fl__node_rule fl__rules_machine_fails;
fl__node_rule fl__rules_machine_timers;
fl__node_rule fl__rules_machine_results;
fl__node_rule fl__rules_machine_history;

/* ----------------------------------------------------- the builds of a replica's program (rules_builds.c) */

fl__node_rule fl__rules_builds_starting, fl__rules_builds_standby, fl__rules_builds_replay;
fl__cluster_rule fl__rules_builds_differ;

/* --------------------------------------------------------- reported faults (rules_faults.c, rules_sync.c) */

fl__node_rule fl__rules_faults, fl__rules_faults_lag, fl__rules_sync_slow;
fl__cluster_rule fl__rules_faults_back_pressure;
/* Adds to the last finding what the fault forbids, and its remedy. */
void fl__rules_faults_say(struct fl__findings *out, const struct fl__exam *exam,
                          const struct fl__fault_row *row);

/* ------------------------------------------------------------- different histories (rules_log_mismatch.c) */

fl__node_rule fl__rules_log_mismatch;

#endif
