/* password_files.h - the nodes' password files, and an operator who changes them.
 *
 * The operator rolls out one secret after the other, a few files at a time, and often turns to the next one
 * before the last has reached a majority. Secrets are used again, as in a rollback. Some are first written
 * by halves. A node may also start without a file, or with a stray or an old one. password_model.h judges
 * what the cluster makes of this. */
#ifndef FL_SIM_WORKLOADS_PASSWORD_FILES_H
#define FL_SIM_WORKLOADS_PASSWORD_FILES_H

#include <fairlead/server.h>

#include "sim/majorities/votes.h"

/* The other clients log in as the default user with either of these: the first is in the password files when
 * a cluster begins, and the admin adds the second. */
#define FL__SIM_FILE_PASSWORD "from-the-file"
#define FL__SIM_MAIN_PASSWORD "main"

/* The passwords for the files are called secrets. Number 0 is FL__SIM_FILE_PASSWORD. The number
 * FL__SIM_WHOLE_SECRETS + k stands for the first part of secret k, which a half-written file has. */
#define FL__SIM_WHOLE_SECRETS 8
#define FL__SIM_SECRETS (2 * FL__SIM_WHOLE_SECRETS)
#define FL__SIM_SECRET_SIZE 32

/* What the operator did last to a running process. */
enum fl__file_write {
    FL__FILE_UNTOUCHED,
    FL__FILE_WRITTEN,
    FL__FILE_COMPLETED, /* It wrote the first part of a secret, and then the whole. */
};

/* In the arrays, a secret is FL__NO_VOTE if the node has no file. */
struct fl__password_files {
    struct fl_sim_life *life;
    struct fl__chance chance;
    bool are_used;  /* Otherwise no node has a file. */
    bool has_begun; /* The other clients do not depend on the files any more, so the operator may act. */
    bool forgets_witnesses; /* Their files keep the old secret. */
    fl_time_us overlap_us;
    uint32_t target; /* The secret that is being rolled out. */
    uint32_t on_disk[FL__LIFE_NODES_MAX];
    uint32_t running[FL__LIFE_NODES_MAX]; /* Of each node's latest process. */
    enum fl__file_write writes[FL__LIFE_NODES_MAX];
    struct fl_server *servers[FL__LIFE_NODES_MAX]; /* Of the open nodes, witnesses included. */
};

/* The admin adds only these secrets by command. So a backup must not make any other secret valid. */
static inline bool fl__secret_may_be_added(uint32_t secret)
{
    return secret < FL__SIM_WHOLE_SECRETS && secret % 2 == 1;
}

/* Each cluster of a run has secrets of its own, except for number 0. */
const char *fl__secret_name(uint32_t generation, uint32_t secret, char out[FL__SIM_SECRET_SIZE]);

void fl__password_files_init(struct fl__password_files *files, struct fl_sim_life *life, bool are_used);
/* Before the first start of a cluster whose clients need no file: often, no node has one. */
void fl__password_files_begin_early(struct fl__password_files *files);
/* A node is about to start. Sets its password, whose text goes to `name`, and the overlap. */
void fl__password_files_fill_options(struct fl__password_files *files, const struct fl__life_node *node,
                                     struct fl_server_options *options, char name[FL__SIM_SECRET_SIZE]);
/* The node's server is open, or NULL: it is closed. */
void fl__password_files_set_server(struct fl__password_files *files, const struct fl__life_node *node,
                                   struct fl_server *server);
/* Writes the target to some of the files that lack it. Returns whether any file lacked it. */
bool fl__password_files_roll_out(struct fl__password_files *files);
/* Begins to roll out this whole secret. */
void fl__password_files_aim_at(struct fl__password_files *files, uint32_t secret);

#endif
