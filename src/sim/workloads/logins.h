/* logins.h - passwords that are added, revoked and reset, and clients that log in with them. A revoked
 * password must never work again. Unlike the rows of workload.h, this workload opens before the first node
 * starts, and the other clients depend on it. */
#ifndef FL_SIM_WORKLOADS_LOGINS_H
#define FL_SIM_WORKLOADS_LOGINS_H

#include <fairlead/server.h>

#include "client/client.h"
#include "sim/common/chance.h"
#include "sim/nodes/life.h"
#include "sim/workloads/client.h"

/* The other clients log in as the default user with either of these: the first is in the password files when
 * a cluster begins, and the admin adds the second. */
#define FL__SIM_FILE_PASSWORD "from-the-file"
#define FL__SIM_MAIN_PASSWORD "main"

/* Passwords for the files. Number 0 is FL__SIM_FILE_PASSWORD, which the model leaves out. */
#define FL__SIM_SECRETS 8

enum fl__password_state { FL__PASSWORD_UNSURE, FL__PASSWORD_VALID, FL__PASSWORD_REVOKED };

struct fl__sim_secret {
    enum fl__password_state in_file; /* What it is if a file has it. */
    enum fl__password_state added;   /* What it is if no file has it. */
    bool was_written, is_known;      /* A file has had it; the cluster has certainly seen it. */
    bool was_held;                   /* A member has held it since it was last added. */
    bool may_be_held;                /* A file has it, or the cluster may not know yet that none has. */
    bool is_in_doubt;                /* A command about it is under way, or its outcome is unknown. */
};

struct fl__password_files {
    struct fl_sim_life *life;
    struct fl__chance chance;
    bool has_begun, is_settled;
    bool is_reset_in_doubt;
    uint32_t steps;                     /* A login is judged only if the operator did nothing meanwhile. */
    fl_index step_commit;               /* The highest commit index after the last step. */
    uint32_t files[FL__LIFE_NODES_MAX]; /* The secret in each node's file. */
    uint32_t target;                    /* The secret that is being rolled out. */
    uint32_t common;                    /* All files had it, and got only revoked ones since; 0: none. */
    char sign;                          /* Of the command under way: '>', '<', or 'r' for a reset. */
    uint32_t subject;                   /* That command's secret. */
    struct fl__sim_secret secrets[FL__SIM_SECRETS];
};

#define FL__SIM_PASSWORDS_MAX 128
#define FL__SIM_LOGINS_MAX 6

/* One connection: a login, and one command behind it. */
struct fl__sim_login {
    struct fl__logins *logins;
    bool is_busy, is_closing;
    uint32_t node, password;
    uint32_t secret, steps;        /* Of `files`, if the login is with a secret; else 0. */
    enum fl__password_state state; /* Of the password, when the connection began. */
    bool is_early;                 /* The node was not ready then. */
    bool is_accepted;              /* AUTH was answered with OK. */
    bool asks_for_intruder;        /* The command reads the key that revoked logins try to write. */
    uint32_t replies;              /* Still to come. */
    fl_time_us began_at;
    struct fl_io_stream *stream;
    struct fl_io_op timer, connecting, sending, closing;
    char request[160];
    struct fl__answer in;
};

struct fl__logins {
    struct fl__redis *redis; /* NULL: this run has no passwords. */
    struct fl__chance chance;
    bool has_file; /* The nodes have a password file. */
    struct fl__password_files files;
    struct fl_io_op timer;
    fl_time_us until;
    struct fl__sim_client admin;
    bool is_changing, has_failed; /* The admin's latest request, */
    bool revokes;                 /* what it does, */
    uint32_t changed;             /* and to which password. */
    fl_time_us changed_at;
    uint32_t count; /* Of passwords; 0 until the default user has the main one. */
    enum fl__password_state states[FL__SIM_PASSWORDS_MAX];
    struct fl__sim_login attempts[FL__SIM_LOGINS_MAX];
    struct fl_password_reset resets[FL__LIFE_NODES_MAX]; /* One for each node's server. */
    uint32_t resetting[FL__LIFE_NODES_MAX];              /* The password that it is to set; 0: none. */
};

/* Numbers from FL__SIM_SECRETS on stand for the secrets of the cluster before a restore or a recovery. */
const char *fl__password_files_name(const struct fl__password_files *files, uint32_t secret, char out[32]);
/* The server of that node notices that its file has changed. */
void fl__password_files_reread(const struct fl__password_files *files, const struct fl__life_node *node);
/* In some of the runs, and before the first node starts. */
void fl__logins_open(struct fl__logins *logins, struct fl__redis *redis);
/* A node is about to start: clients come at once. */
void fl__logins_visit(struct fl__logins *logins, uint32_t node);
void fl__logins_rest(struct fl__logins *logins); /* The faults have ended. */
void fl__logins_release(struct fl__logins *logins);

#endif
