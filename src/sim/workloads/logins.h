/* logins.h - passwords that are added, revoked and reset, and clients that log in with them. A revoked
 * password must never work again. Unlike the rows of workload.h, this workload opens before the first node
 * starts, and the other clients depend on it. */
#ifndef FL_SIM_WORKLOADS_LOGINS_H
#define FL_SIM_WORKLOADS_LOGINS_H

#include <fairlead/server.h>

#include "client/client.h"
#include "sim/common/chance.h"
#include "sim/majorities/password_model.h"
#include "sim/nodes/life.h"
#include "sim/workloads/client.h"

enum fl__password_state { FL__PASSWORD_UNSURE, FL__PASSWORD_VALID, FL__PASSWORD_REVOKED };

#define FL__SIM_PASSWORDS_MAX 128
#define FL__SIM_LOGINS_MAX 6

/* One connection: a login, and one command behind it. */
struct fl__sim_login {
    struct fl__logins *logins;
    bool is_busy, is_closing;
    uint32_t node, password;
    /* With a secret of the files, `password` is the main one, and `name` has the secret. */
    char name[FL__SIM_SECRET_SIZE];
    const struct fl__sim_secret *secret; /* Of the present cluster, or NULL; */
    uint32_t secret_changes;             /* and its count of changes when the connection began. */
    enum fl__password_state state;       /* Of the password, when the connection began. */
    bool is_early;                       /* The node was not ready then. */
    bool is_accepted;                    /* AUTH was answered with OK. */
    bool asks_for_intruder;              /* The command reads the key that revoked logins try to write. */
    uint32_t replies;                    /* Still to come. */
    fl_time_us began_at;
    struct fl_io_stream *stream;
    struct fl_io_op timer, connecting, sending, closing;
    char request[160];
    struct fl__answer in;
};

struct fl__logins {
    struct fl__redis *redis; /* NULL: this run has no passwords. */
    struct fl__chance chance;
    struct fl__password_files files;
    struct fl__password_model model;
    struct fl_io_op timer;
    fl_time_us until;
    struct fl__sim_client admin;
    bool is_changing, has_failed;      /* The admin's latest request, */
    bool revokes;                      /* what it does, */
    uint32_t changed;                  /* and to which password. */
    enum fl__password_command command; /* If it concerns the files' secrets: what it does, */
    uint32_t subject;                  /* and to which secret. */
    fl_time_us changed_at;
    uint32_t count; /* Of passwords; 0 until the default user has the main one. */
    enum fl__password_state states[FL__SIM_PASSWORDS_MAX];
    struct fl__sim_login attempts[FL__SIM_LOGINS_MAX];
    struct fl_password_reset resets[FL__LIFE_NODES_MAX]; /* One for each node's server. */
    uint32_t resetting[FL__LIFE_NODES_MAX];              /* The password that it is to set; 0: none. */
};

/* In some of the runs, and before the first node starts. */
void fl__logins_open(struct fl__logins *logins, struct fl__redis *redis);
/* After fl__logins_open() for a restored or recovered cluster, with what the old cluster's model knew. */
void fl__logins_inherit(struct fl__logins *logins, const struct fl__password_entries *entries);
/* A node is about to start: clients come at once. */
void fl__logins_visit(struct fl__logins *logins, uint32_t node);
void fl__logins_rest(struct fl__logins *logins); /* The faults have ended. */
/* In peace: whether the clients have ended, and the passwords have followed the files. */
bool fl__logins_are_over(struct fl__logins *logins);
void fl__logins_release(struct fl__logins *logins);

#endif
