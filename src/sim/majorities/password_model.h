/* password_model.h - judges each change of the default user's passwords, as far as it concerns a secret of
 * password_files.h.
 *
 * After each turn, the model reads the standing of each secret (keyspace/acl/file_passwords.h) on the node
 * that has applied the most entries. Each change needs a cause: a command of the admin, or something that a
 * data node has heard since the last change of the passwords. logins.c then checks that logins follow
 * these standings on all nodes. The model begins with the first entry of FL__AGREEMENT_LEVEL.
 *
 *   L23  A password becomes valid only by a command, or if a majority of the voters runs with it. A revoked
 *        password needs the command. An acknowledged command has its effect.
 *   L24  A password ends only by a command, or after another one was agreed and its overlap has passed. The
 *        overlap does not pass while all data nodes see it on one of them. The last password stays. The first
 *        part of a password needs no overlap once a node has got the rest.
 *        The passwords of the members' files from before an upgrade get their overlap too.
 *   L25  After the faults, the password of a majority of the voters is agreed, and a replaced one ends.
 *   L26  A cluster that has had a password never needs none, nor does a cluster that is restored or recovered
 *        from it. Of the old cluster's passwords, only those of commands remain. */
#ifndef FL_SIM_WORKLOADS_PASSWORD_MODEL_H
#define FL_SIM_WORKLOADS_PASSWORD_MODEL_H

#include "keyspace/acl/file_passwords.h"
#include "sim/majorities/password_files.h"

enum fl__password_command { FL__COMMAND_ADDS, FL__COMMAND_REVOKES, FL__COMMAND_RESETS };

enum fl__command_outcome { FL__COMMAND_DONE, FL__COMMAND_REFUSED, FL__COMMAND_UNKNOWN };

struct fl__sim_secret {
    char hash[FL_PASSWORD_HASH_SIZE];
    enum fl__password_standing standing;
    uint32_t changes;        /* Rises whenever the standing may have changed. */
    uint32_t standings_seen; /* Since the admin sent its last command, as bits. */
    /* Commands that are under way, or whose outcome is unknown. These may take effect at any time. */
    uint32_t open_additions, open_revocations;
    fl_time_us overlap_since; /* If it is leaving: no node can have begun to count the overlap earlier. */
    fl_time_us in_use_since;  /* All data nodes have seen it on one of them since then; 0: they do not. */
    bool was_completed;       /* It is the first part of a secret, and some node has got the rest. */
};

/* A log that ends with at least the term and the index of such an entry has its effect. Zeroed: unknown. */
struct fl__password_entries {
    struct fl_run closes;    /* The default user has a password. */
    struct fl_run adds_main; /* It has FL__SIM_MAIN_PASSWORD. */
};

struct fl__password_model {
    const struct fl__password_files *files;
    fl_index index;        /* The newest entry that the model has seen; 0: none yet. */
    uint64_t list_hash;    /* Of the user's whole list of passwords after that entry. */
    int64_t change_count;  /* The user's `password_changes`. */
    uint32_t listed_count; /* Of all its passwords. */
    bool is_closed;        /* The cluster, or its source, has had a password. */
    uint32_t open_resets;  /* As `open_revocations`. */
    /* Below the level, as bits: the secrets that a node has proposed as its own, and those in the log. */
    uint32_t offered_secrets, held_secrets;
    /* Since the last change of the list, a node has had reason to agree on these secrets, or to end them. */
    uint32_t may_agree, may_end;
    fl_time_us unsettled_since; /* For L25; 0: nothing is missing. */
    struct fl__heard_votes heard[FL__LIFE_NODES_MAX];
    struct fl__password_entries entries;
    struct fl__sim_secret secrets[FL__SIM_SECRETS];
};

static inline bool fl__secret_is_valid(const struct fl__sim_secret *secret)
{
    return secret->standing == FL__PASSWORD_IS_ADDED || secret->standing == FL__PASSWORD_IS_AGREED ||
           secret->standing == FL__PASSWORD_IS_LEAVING;
}

void fl__password_model_init(struct fl__password_model *model, const struct fl__password_files *files);
/* The cluster was restored or recovered. `entries` are those of the last cluster's model. */
void fl__password_model_inherit(struct fl__password_model *model, const struct fl__password_entries *entries);
void fl__password_model_look(struct fl__password_model *model); /* After each turn. */
/* The admin sends a command, and then gets its outcome. A reset ignores `secret`. */
void fl__password_model_send(struct fl__password_model *model, enum fl__password_command command,
                             uint32_t secret);
void fl__password_model_answer(struct fl__password_model *model, enum fl__password_command command,
                               uint32_t secret, enum fl__command_outcome outcome);
/* If the data node stands for an older version, it proposes its file's password, as such a version does. */
void fl__password_model_play_old_version(struct fl__password_model *model, const struct fl__life_node *node);
/* In peace, when the operator rests: whether the cluster has done all that the files ask for. Checks L25. */
bool fl__password_model_is_settled(struct fl__password_model *model);

#endif
