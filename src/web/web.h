/* web.h - the server's web port: a page that shows the cluster, and pages for machines
 * (docs/reference/web.md).
 *
 * It has threads of its own, and they may take their time. So they see only copies of the server's state
 * (published.c), and ask the members what any client may ask.
 *
 *   http.c            requests and answers; a thread
 *   origin.c          whose request it is
 *   tls_proxy.c       terminates TLS; a thread, if the port has a certificate
 *   connections.c     connections, and who makes room
 *   published.c       copies of the latest overview
 *   pages.c           pages for machines: /metrics and its like
 *   process.c         the process, as metrics
 *   files.c           the files of the page for people
 *   event_stream.c    /live: the stream to those who watch
 *   poller.c          asks all members while somebody watches; another thread
 *   member_request.c  a request to one member
 *   names.c           where a member's name leads
 *   validate.c        whether an answer may be shown
 *   redact.c          what an answer may not show while the users are not confirmed
 *   cluster_view.c    the answers put together: what is streamed
 *   login.c           who a visitor is, and whether he may see the cluster
 *   admin.c           /admin: what may be done on the page, if that is allowed */
#ifndef FAIRLEAD_WEB_INTERNAL_H
#define FAIRLEAD_WEB_INTERNAL_H

#include <fairlead/node.h>

#include "base/link.h"
#include "base/number.h"
#include "client/client.h"
#include "resp/reply.h"
#include "server/discovery/places.h"
#include "server/monitor/status.h"
#include "server/state/server.h"

struct fl__cluster_view;
struct fl__tls_proxy;
struct fl__event_stream;
struct fl__poller;
struct fl__published;

/* ----------------------------------------------------------------------------------- published.c, pages.c */

double fl__web_now_s(void); /* The web port's own clock: monotonic. */

/* What the web port's threads see of the server. */
struct fl__publication {
    struct fl__overview overview;
    char client[FL_ADDRESS_MAX]; /* Where clients reach this node. */
    uint64_t pass;     /* With which this node's web port comes to its Redis port; 0: there is none. */
    bool all_may_look; /* Nobody has to log in to see the cluster, */
    bool is_confirmed; /* and the node has lately confirmed that its users are current. */
    uint64_t rights;   /* Another number whenever somebody may have lost that right. */
    double moved_s;    /* When the server's thread last published. */
    uint64_t calls[];  /* By row of the table. */
};

struct fl__published *fl__published_create(
    struct fl_server *server);                               /* On the server's thread. NULL: no memory. */
void fl__published_destroy(struct fl__published *published); /* There, too. NULL is allowed. */
struct fl__publication *fl__published_take(
    struct fl__published *published); /* To be freed. NULL: no memory. */

#define FL__HTTP_OK 200
#define FL__HTTP_UNAUTHORIZED 401
#define FL__HTTP_FORBIDDEN 403
#define FL__HTTP_NOT_FOUND 404
#define FL__HTTP_CONFLICT 409
#define FL__HTTP_TOO_LARGE 413
#define FL__HTTP_UNAVAILABLE 503

struct fl__page {
    unsigned status;
    const char *type;
    struct fl__reply text;
};
/* The page has this status, and ends with this text. */
void fl__page_say(struct fl__page *page, unsigned status, const char *text);
void fl__process_write(struct fl__reply *out); /* The process, as Prometheus' text. */
/* False: there is no such page for machines. */
bool fl__page_show(struct fl__published *published, const char *path, bool verbose, struct fl__page *page);

/* ------------------------------------------------------------------------------------------------ files.c */

struct fl__file {
    const char *path;                        /* Below the web port's root: "web/main.js". */
    const char *data, *end;                  /* What is in it, from here to before there; */
    const char *compressed, *compressed_end; /* and the same through gzip. */
};
extern const struct fl__file fl__files[]; /* Made by the build; the last one has no path. */

const struct fl__file *fl__file_find(const char *path); /* NULL: there is none. */
const char *fl__file_type(const struct fl__file *file);
uint64_t fl__file_hash(const struct fl__file *file);

/* -------------------------------------------------------------------------------- origin.c, connections.c */

struct MHD_Connection;
struct addrinfo;

/* "127.0.0.1:7602", "[::1]:7602", "localhost": nothing that somebody's name server decides. */
bool fl__origin_is_literal(const char *host);
bool fl__origin_is_rebound(struct MHD_Connection *connection); /* Perhaps: it asks for a host by its name. */
bool fl__origin_is_foreign(struct MHD_Connection *connection); /* Another site's page asks. */
bool fl__origin_is_navigation(struct MHD_Connection *connection); /* No page asks, but somebody opens one. */
bool fl__origin_is_own(struct MHD_Connection *connection);        /* This node's page asks for sure. */

#define FL__CONNECTIONS_MAX 96

struct fl__connections {
    struct fl__link waiting; /* Who has gone longest without a whole request first. */
    uint32_t count;
};

void fl__connections_init(struct fl__connections *connections);
/* A connection is made, and closed. *context is kept with it in between. */
void fl__connections_come(struct fl__connections *connections, struct MHD_Connection *connection,
                          void **context);
void fl__connections_go(struct fl__connections *connections, void *context);
/* It need not make room any more; it was served. */
void fl__connections_stay(struct fl__connections *connections, struct MHD_Connection *connection);
void fl__connections_served(struct fl__connections *connections, struct MHD_Connection *connection);

/* -------------------------------------------------------------------------------------------- tls_proxy.c */

struct MHD_Daemon;
/* Listens at the address. takes_clear: plaintext connections are accepted too. The keys must outlive the
 * proxy. NULL: errno has the reason. */
struct fl__tls_proxy *fl__tls_proxy_open(const struct addrinfo *address, const struct fl_tls_keys *keys,
                                         bool takes_clear);
/* False: the thread could not be started. */
bool fl__tls_proxy_start(struct fl__tls_proxy *proxy, struct MHD_Daemon *daemon);
/* Later connections use these keys. The proxy takes ownership of them. */
void fl__tls_proxy_replace_keys(struct fl__tls_proxy *proxy, struct fl_tls_keys *keys);
uint16_t fl__tls_proxy_port(const struct fl__tls_proxy *proxy);
void fl__tls_proxy_close(struct fl__tls_proxy *proxy); /* Call it before the daemon stops. NULL is allowed. */
/* Whether the proxy has decrypted this connection of the daemon. */
bool fl__tls_proxy_has_encrypted(struct MHD_Connection *connection);

/* ----------------------------------------------------------------------------------------- event_stream.c */

#define FL__WATCHERS_MAX 32

struct MHD_Response;
struct fl__event_stream *fl__event_stream_create(void); /* NULL: no memory, or no files. */
void fl__event_stream_destroy(struct fl__event_stream *stream);
/* The stream as an answer to this connection; NULL: too many watch. */
struct MHD_Response *fl__event_stream_open(struct fl__event_stream *stream, struct MHD_Connection *connection,
                                           uint64_t rights);
/* Ends the streams of those who were let in by other rights than these: they may ask again. */
void fl__event_stream_review(struct fl__event_stream *stream, uint64_t rights);
void fl__event_stream_end(struct fl__event_stream *stream); /* All streams end, and none begins any more. */
void fl__event_stream_count(struct fl__event_stream *stream, uint32_t *watchers, uint32_t *newcomers);
void fl__event_stream_look(struct fl__event_stream *stream); /* Lets those go who have hung up. */
void fl__event_stream_send(struct fl__event_stream *stream,
                           struct fl__bytes text); /* To all but the newcomers, */
void fl__event_stream_welcome(struct fl__event_stream *stream,
                              struct fl__bytes text); /* and to those, who are none then. */
/* Something changed for whoever polls this file. */
void fl__event_stream_wake(struct fl__event_stream *stream);
int fl__event_stream_wake_file(const struct fl__event_stream *stream);

/* ------------------------------ names.c, member_request.c, validate.c, redact.c, cluster_view.c, poller.c */

#define FL__NAMES_MAX 32
#define FL__FOUND_SIZE 128

struct fl__name {
    char host[FL_ADDRESS_MAX];
    bool is_sought, is_found;
    int file;                   /* While it is sought; */
    char found[FL__FOUND_SIZE]; /* else its address, or why there is none, */
    double until_s;             /* and how long that holds. */
};

/* All zero at first, and released at the end. */
struct fl__names {
    struct fl__name list[FL__NAMES_MAX];
};

/* Which of a name's addresses the web port uses: whoever listens on "localhost" does so on 127.0.0.1 more
 * likely than on ::1, which comes first, and whoever connects tries both. */
const struct addrinfo *fl__names_choose(const struct addrinfo *list);

enum fl__name_state { FL__NAME_FOUND, FL__NAME_SOUGHT, FL__NAME_LOST };
/* out: the address, or why there is none. Who is told SOUGHT asks again when there is something to read from
 * one of the files. */
enum fl__name_state fl__names_find(struct fl__names *names, const char *host, double now_s,
                                   char out[FL__FOUND_SIZE]);
int fl__names_file(const struct fl__names *names, uint32_t k); /* k < FL__NAMES_MAX; -1: nothing. */
void fl__names_release(struct fl__names *names);

#define FL__ANSWER_SIZE_MAX (512u << 10) /* Bytes: a view of 256 KiB and 128 events are less. */

/* All zero at first, and closed at the end. */
struct fl__member_request {
    struct fl__ask ask; /* Its connection is kept from one question to the next. */
    struct fl__place place;
    double until_s;
    bool is_open;
    const struct fl__answer *answer; /* NULL: there is none. Valid until the next question. */
    struct fl__problem problem;      /* Why there is none; */
    bool is_unknown;                 /* and what was asked for may have been done. */
};
/* Who asks. */
struct fl__asking {
    const char *user; /* NULL: the default user. */
    struct fl__bytes password;
    bool is_guest;    /* The member may refuse that, and answer all the same. */
    const char *name; /* Of the connection, for who reads ACL LOG there; NULL: it has none. */
    const char *pass; /* With a name: that of the node, which takes names from members alone. */
};
/* words end with NULL. An open question is not to be asked again. */
void fl__member_request_ask(struct fl__member_request *query, struct fl__names *names,
                            const struct fl__place *place, const struct fl__asking *who,
                            const char *const *words, double now_s, double patience_s);
/* What to poll for; *file -1: nothing. */
short fl__member_request_events(const struct fl__member_request *query, int *file);
void fl__member_request_advance(struct fl__member_request *query, struct fl__names *names, short events,
                                double now_s);
void fl__member_request_close(struct fl__member_request *query);

/* A member's answer to FAIRLEAD VIEW. */
struct fl__seen {
    const char *boot;
    uint64_t next;
    const char *const *events;
    uint32_t event_count;
    const char *view;
};

#define FL__VIEW_SIZE_MAX (256u << 10)

/* NULL: it is none that can be put into a message, or none of that member. To be deleted. */
struct cJSON *fl__validate_view(const char *text, const char *name);
struct cJSON *fl__validate_event(const char *text);
struct cJSON *fl__validate_history(const char *text, const char *name); /* To FAIRLEAD HISTORY, likewise. */
/* Whether two views differ in nothing but what changes all the time. */
bool fl__validate_is_same(const char *a, const char *b);
/* The view without the texts of its entries after `shown_max`; if it has such entries, also without its keys.
 * To be freed. NULL: it is no view of that member, or there is no memory. */
char *fl__redact_view(const char *text, const char *name, fl_index shown_max);

struct fl__cluster_view *fl__cluster_view_create(void); /* NULL: no memory. */
void fl__cluster_view_destroy(struct fl__cluster_view *cluster);
/* The event to ask this member from; negative: its newest ones. Members stand in the order in which they were
 * first mentioned. */
int64_t fl__cluster_view_since(struct fl__cluster_view *cluster, const char *name);
/* The member answered; false: with what is no view of it. */
FL_MUST_USE bool fl__cluster_view_take(struct fl__cluster_view *cluster, const char *name,
                                       const struct fl__seen *answer);
/* It does not answer, or with what is no view; why, in a few words. */
void fl__cluster_view_lost(struct fl__cluster_view *cluster, const char *name, const char *why);
/* The member's role by the configuration. It is shown until the member answers for the first time. */
void fl__cluster_view_set_witness(struct fl__cluster_view *cluster, const char *name, bool is_witness);
/* Who tells a picture, and when: since its process began, and by the wall clock. */
struct fl__caption {
    const char *name;
    uint64_t time_us, wall_us;
};
/* What is new since the last time; false: nothing, or no memory. *out is to be released. */
FL_MUST_USE bool fl__cluster_view_tell(struct fl__cluster_view *cluster, const struct fl__caption *caption,
                                       struct fl__reply *out);
/* All that a newcomer is to know; likewise. */
FL_MUST_USE bool fl__cluster_view_greet(struct fl__cluster_view *cluster, const struct fl__caption *caption,
                                        struct fl__reply *out);

#define FL__ERRANDS_MAX 8
#define FL__ERRAND_S 5.0 /* Longer than a write may take until its fate is unknown. */

#define FL__CLAIM_SIZE 2048 /* A name and a password. */
#define FL__CLAIM_FROM_SIZE 80

/* Who a visitor says to be. */
struct fl__claim {
    const char *user;          /* In `text`, or static. */
    struct fl__bytes password; /* In `text`. */
    char text[FL__CLAIM_SIZE], from[FL__CLAIM_FROM_SIZE];
};

/* A command for a node. The caller's until it is run, and from `done` on. */
struct fl__errand {
    char node[FL_NAME_MAX];                  /* Empty: this one. Only FAIRLEAD can go to another one. */
    const char *words[5];                    /* The last one NULL. */
    const char *from;                        /* Without a claim: the visitor, for the node's log; or NULL. */
    const struct fl__claim *claim;           /* Who wants it; NULL: somebody who has not said. */
    void (*done)(struct fl__errand *errand); /* On the gatherer's thread. */
    bool is_good, is_denied; /* Denied: the node refuses the login, or the user lacks the permission. */
    char text[256];          /* What was answered, or why not. */
    /* The gatherer's: */
    struct fl__errand *next;
    struct fl__member_request query;
};

/* With keys, connections to members are encrypted. NULL: it cannot. */
struct fl__poller *fl__poller_start(struct fl__published *published, struct fl__event_stream *stream,
                                    const struct fl_tls_keys *keys);
/* Encrypts with others from now on; they become its own. */
void fl__poller_use(struct fl__poller *poller, struct fl_tls_keys *keys);
/* Ends all errands, and takes no more. Both: NULL is allowed. */
void fl__poller_stop(struct fl__poller *poller);
void fl__poller_destroy(struct fl__poller *poller); /* Once nobody can bring errands any more. */
/* On any thread. False: too many, or it stops. */
FL_MUST_USE bool fl__poller_run(struct fl__poller *poller, struct fl__errand *errand);

/* What is kept for a request while it is under way. */
struct fl__state {
    void (*release)(struct fl__state *state);
};

/* ------------------------------------------------------------------------------------------------ login.c */

enum fl__claimed { FL__CLAIMED_NOTHING, FL__CLAIMED, FL__CLAIMED_BADLY };
enum fl__claimed fl__claim_read(struct MHD_Connection *connection, struct fl__claim *out);

/* Has the visitor log in; says why. */
void fl__login_ask(struct fl__page *page, const char *why);

struct fl__visiting {
    bool wants_data; /* Keys and values, not just the page that shows them. */
    struct fl__published *published;
    struct fl__poller *poller;
    struct MHD_Connection *connection;
};
enum fl__web_admission {
    FL__ADMITTED,
    FL__ADMITTED_LATER, /* The connection is suspended, and the request comes again. */
    FL__NOT_ADMITTED,   /* The page says why. */
};
/* Whether a visitor may see the cluster. *state is NULL at first, and released when the request ends.
 * *rights are those by which it was decided. */
enum fl__web_admission fl__login_admit(const struct fl__visiting *visiting, struct fl__state **state,
                                       uint64_t *rights, struct fl__page *page);

/* ------------------------------------------------------------------------------------------------ admin.c */

/* A POST, as it comes in pieces; *state is NULL at first, and released when the request ends. True: the page
 * is the answer; false: it comes later. */
bool fl__admin_post(struct fl__poller *poller, struct MHD_Connection *connection, const char *path,
                    const char *data, size_t *size, struct fl__state **state, struct fl__page *page);

#endif
