/* login.h - which ACL user a client is, and what that user may do.
 *
 * The users are replicated state, so this node knows them as far as it has applied the log. The checks here
 * use that knowledge. They are repeated where a call is decided: a write at its entry, and a read at its read
 * barrier. session/confirm.h makes sure that no login rests on stale users. */
#ifndef FL_SERVER_CONNECTION_LOGIN_H
#define FL_SERVER_CONNECTION_LOGIN_H

#include <fairlead/node.h>

#include "base/link.h"
#include "base/number.h"
#include "base/sha256.h"
#include "base/text_list.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/entry/command_level.h"
#include "keyspace/entry/payload.h"

struct fl__audit;
struct fl__client;
struct fl__users;
struct fl_server;

/* What a client has shown to log in. It is kept so that a provisional login can be checked again. */
struct fl__proof {
    bool has_password; /* By AUTH or HELLO. Otherwise a certificate counts, or that no password is needed. */
    bool is_revoked;   /* The password or the certificate did not fit the confirmed users. */
    bool is_certificate_user; /* It has logged in as the user that its certificate names. */
    char hash[FL__SHA256_TEXT_SIZE];
};

/* Which user a client is. It says nothing of whether the client has authenticated. */
struct fl__login {
    struct fl__sender sender;    /* Its name is from malloc. */
    const struct fl__user *user; /* As of `changes` of the store's users; NULL: it was deleted. */
    uint64_t changes;
    const struct fl__user *own; /* It is one of this node's own, who are in no list; NULL: it is not. */
    struct fl__proof proof;
    /* A hash of the latest call, if checking its rights exceeded the limit; else 0. */
    uint64_t too_long_call;
    struct fl__audit *audit; /* Of the call that is being started, until a struct fl__pending takes it. */

    /* For session/confirm.c: */
    bool has_called;         /* The TLS handshake is over, and the certificate was looked at. */
    bool is_confirmed;       /* The proof fitted users that were current. */
    uint64_t barrier;        /* The read barrier that will confirm it; 0: none. */
    struct fl__link waiting; /* In fl__confirmations.clients. */
    /* The latest call was allowed without a barrier, by users that may be out of date. So it must show
     * nothing of other members. */
    bool is_admitted_alone;
    uint64_t admitted_changes; /* The store's `changes` of users when a call was last admitted so. */
    struct {
        uint64_t barrier; /* The read barrier that the stalled call waits for; 0: none. */
        fl_time_us since; /* 0: no call waits. */
    } call;
    fl_time_us timed_out_at; /* When a call last waited in vain. */
};

/* What a server keeps for the logins of all its clients. */
struct fl__login_state {
    struct fl__user *member; /* FL__USER_MEMBER; NULL: members have nothing to show here. */
    struct fl__user *holder; /* The user of a client that shows a member's certificate. */
    uint64_t users_seen;     /* struct fl__users' changes, as of the last look at who is connected. */
    /* The users that judge the call being started, on a node without a quorum. NULL: the applied ones. */
    const struct fl__users *log_users;
    bool admits_own_file; /* That call is public, so the password of this node's file logs in for it. */
};

/* `pass` is the node's, or 0. NULL: no memory. */
struct fl__login_state *fl__login_state_create(uint64_t pass);
void fl__login_state_destroy(struct fl__login_state *logins); /* NULL is allowed. */

/* Members log in at each other as a user that is in no list, because its name has a space; the password is
 * the node's pass, which only members know. It may look at this node's state, and no more: whatever users
 * there are, any member can show the cluster. */
#define FL__USER_MEMBER "a member"
#define FL__USER_PASS_SIZE 17
void fl__login_pass_text(uint64_t pass, char out[FL__USER_PASS_SIZE]);
bool fl__login_is_member(const struct fl_server *server, struct fl__bytes name);
/* Whether the rules of the default user allow this call. */
bool fl__login_default_may(const struct fl_server *server, const struct fl__bytes *args, uint32_t arg_count);
/* Whether the default user may see the cluster, and everybody is that one without a password. */
bool fl__login_all_may_look(const struct fl_server *server);

/* The client's user, as far as this node has applied the log. NULL: it was deleted, or it is off and the
 * client has logged in by its certificate. */
const struct fl__user *fl__login_of(struct fl__client *client);
struct fl__bytes fl__login_name(const struct fl__client *client);
/* Whether the default user has a password; by the password file or by ACL SETUSER. */
bool fl__login_has_password(const struct fl_server *server);
/* FL_OK; FL_EREFUSED; FL_ENOMEM. */
FL_MUST_USE int fl__login_log_in(struct fl__client *client, struct fl__bytes name, struct fl__bytes password);
/* Whether the name and the password would log a client in. */
bool fl__login_fits(const struct fl_server *server, struct fl__bytes name, struct fl__bytes password);
/* Whether a node that wants to join has one of the default user's passwords, or needs none. `hash` is that of
 * its password file, or NULL. */
bool fl__login_admits_joiner(const struct fl_server *server, const char *hash);
void fl__login_log_out(struct fl__client *client); /* It is the default user again. */
/* Sets client->authenticated, and which user the client is, by its proof and the present users. */
void fl__login_check_proof(struct fl__client *client);
/* For a stale read that was admitted without a barrier, and runs only now: whether the entries that the node
 * has applied since leave the login valid. Otherwise the read might show what came after a revocation. */
bool fl__login_still_fits(struct fl__client *client);
/* Before each call: entries of a certificate's user count only while that user
 * is on. */
void fl__login_mark_sender(struct fl__client *client);
/* fl__user_check() with the client's user. A user that was deleted may run no command. */
enum fl__denied fl__login_judge(struct fl__client *client, const struct fl__command *command,
                                const struct fl__bytes *args, uint32_t arg_count, uint32_t *arg);
/* Whether a call may be made. Its entry, or a read's moment, decides: this is what can be told now. */
bool fl__login_allows(struct fl__client *client, const struct fl__command *command,
                      const struct fl__bytes *args, uint32_t arg_count);
/* fl__login_allows() at the place that decides. False: an error was replied. `is_queued`: the call is part of
 * a transaction. */
FL_MUST_USE bool fl__login_permits(struct fl__client *client, const struct fl__command *command,
                                   const struct fl__bytes *args, uint32_t arg_count, bool is_queued,
                                   struct fl__reply *reply);
/* Whether a paused entry has changed the users. Nothing may depend on them then: it may be rolled back. */
bool fl__users_are_changing(const struct fl_server *server);
bool fl__login_is_changed_by(const struct fl__command *command); /* ACL SETUSER, DELUSER. */
/* fl__acl_prepare(), and the records of file_login.h. */
FL_MUST_USE bool fl__login_prepare_rules(struct fl_server *server, const struct fl__bytes *args,
                                         uint32_t arg_count, struct fl__text_list *out,
                                         struct fl__reply *error);
/* The server has another store: tells it of the password file, and forgets who clients were in the last
 * one. */
void fl__login_use_store(struct fl_server *server);

/* The level that a call needs; 0: any. */
static inline uint32_t fl__call_level(const struct fl__command *command, const struct fl__bytes *args,
                                      uint32_t arg_count)
{
    return fl__command_is_extended(command, args, arg_count) ? command->extension.level : command->level;
}

#endif
