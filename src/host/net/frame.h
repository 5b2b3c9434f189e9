/* frame.h - encodes and decodes the frames between peers. frame.c has the byte formats.
 *
 * A *_put_* function appends a whole frame to a buffer. A *_get_* function checks a received frame, and
 * returns FL_EMESSAGE if it is malformed; its result may point into the received bytes. Nothing here does
 * I/O. A frame consists of a header, the meta (its encoded fields), and the bodies of any entries. */
#ifndef FL_HOST_NET_FRAME_H
#define FL_HOST_NET_FRAME_H

#include <fairlead/backup.h>
#include <fairlead/placement.h>

#include "host/common/limits.h"
#include "host/net/frame_kinds.h"
#include "log/log.h"

#define FL__FRAME_HEADER_SIZE 24
#define FL__FRAME_RUNS_MAX 1024    /* Runs in a message, and in its outline. */
#define FL__GREETING_SIZE_MAX 1024 /* Of a frame before the greeting is done. */
/* Of a frame after the greeting: the largest command, or many small ones, with their meta. */
#define FL__FRAME_SIZE_MAX ((size_t)FL_COMMAND_MAX + (1u << 20))

/* A frame whose header and meta have been checked. Points into what was received. */
struct fl__frame {
    enum fl__frame_kind kind;
    const uint8_t *meta, *bodies;
    size_t meta_size, bodies_size;
};

/* The size of the frame that begins at data; 0 if too little of it is there to know. FL_EMESSAGE,
 * FL_ETOOBIG. */
FL_MUST_USE int fl__frame_size(const uint8_t *data, size_t size, size_t size_max, size_t *frame_size);
/* Checks a whole frame. FL_EMESSAGE: its checksum is wrong, or it is malformed. */
FL_MUST_USE int fl__frame_open(const uint8_t *data, size_t frame_size, struct fl__frame *out);

/* Reads only the header. If it is that of a PART, *size is the number of bytes of the large frame that
 * follow; otherwise *size is 0. FL_EMESSAGE. */
FL_MUST_USE int fl__frame_open_part(const uint8_t *header, size_t frame_size, size_t *size);
bool fl__frame_may_be_in_parts(const uint8_t header[FL__FRAME_HEADER_SIZE]); /* By its kind. */
/* Whether the frame carries entries, commands or a snapshot. */
bool fl__frame_has_payload(const uint8_t header[FL__FRAME_HEADER_SIZE]);
void fl__frame_make_part(uint8_t header[FL__FRAME_HEADER_SIZE], size_t size);

/* To write a frame, call *_begin(), append the meta, and call *_end(), which fills in the header. If memory
 * has run out, *_end() removes the frame, leaves the buffer usable, and returns FL_ENOMEM. Senders of frames
 * that may be lost (greetings, pings, refusals) ignore that. */
size_t fl__frame_begin(struct fl__buffer *out, enum fl__frame_kind kind);
int fl__frame_end(struct fl__buffer *out, size_t begin, size_t bodies_size);
void fl__frame_put_empty(struct fl__buffer *out, enum fl__frame_kind kind);

/* Identifies a configuration by its entry. Editions are ordered by term first and then by index, because the
 * log of a deposed leader may be longer. All zero: no configuration is known. */
struct fl__edition {
    fl_term term;
    fl_index index;
    /* The lineage is the same in all configurations of one cluster, and differs between clusters; 0: the
     * configuration predates it. It keeps apart two clusters that have the same id by mistake. */
    uint64_t lineage;
};

static inline bool fl__lineages_differ(uint64_t one, uint64_t other)
{
    return one != other && one != 0 && other != 0;
}

#define FL__HOST_MAX 46 /* Of an IP address as text, with its terminator. */

/* What has become of a request to join: see members/joins.h. Numbers are part of the format. */
struct fl__join_answer {
    enum fl__join_state {
        FL__JOIN_IGNORED = 0, /* The node takes no such requests. */
        FL__JOIN_PENDING = 1,
        FL__JOIN_ENDED = 2,
        /* These answer only a question with a login. */
        FL__JOIN_ADMITTED = 3, /* The login is valid, and the question has asked for no more than that. */
        FL__JOIN_WRONG_PASSWORD = 4,
        FL__JOIN_UNCHECKED = 5, /* The node cannot check a password: it is a witness, or is not ready. */
        FL__JOIN_FORBIDDEN = 6, /* The password is valid, but its user may not change the members. */
    } state;
    int result; /* With FL__JOIN_ENDED, these three are those of struct fl_change_outcome. */
    enum fl_change_refusal why;
    char member[FL_NAME_MAX];
};

#define FL__JOIN_HASH_SIZE 64 /* A SHA-256, as hexadecimal digits in lower case. */

/* What a joining server shows to a member. An embedded node shows no login. */
struct fl__join_login {
    bool is_shown;
    char hash[FL__JOIN_HASH_SIZE + 1]; /* Of its password. Empty: it has none, or has a certificate. */
};

struct fl__hello {
    uint16_t protocol_min, protocol_max;
    bool founded;
    uint8_t cluster_id[16];
    fl_id incarnation;
    uint64_t boot;
    fl_term term;
    char name[FL_NAME_MAX];
    char target[FL_NAME_MAX]; /* The name of the dialled member; empty in an answer. */
    uint32_t level;           /* The highest level that the sender supports. */
    char client[FL_ADDRESS_MAX];
    bool is_question;             /* A probe: the sender wants only the answering greeting. */
    char address[FL_ADDRESS_MAX]; /* The sender's peer address; empty: not sent. */
    struct fl__edition edition;   /* Of the sender's newest configuration. */
    fl_id target_id;              /* The incarnation that the dialler expects; 0: unknown. */
    uint64_t pass;                /* A secret for members only: see fl_node_options; 0: none. */
    uint16_t any_port;            /* The sender's peer port, if it listens on all addresses; else 0. */
    char seen_host[FL__HOST_MAX]; /* The receiver's IP address, as the sender sees it; may be empty. */
    /* For members/discovery_rules.c. */
    bool is_unused;     /* The sender's directory has no identity yet. */
    bool only_joins;    /* It takes part in no bootstrap, and has no log, or one that does not name it yet. */
    bool is_leaderless; /* It knows no leader. */
    uint64_t list_hash; /* Of the members with which it would bootstrap; 0: it does not say. */
    bool is_on_disk;    /* Its machine has called fl_node_on_disk(). */
    bool has_served_beside_successor; /* See node/succession.c. */
    char application[FL_NAME_MAX];    /* Empty: not sent. */
    /* The first two are of a probe, the others of its answer. */
    bool asks_to_join, joins_as_learner;
    struct fl__join_answer join;
    struct fl_ancestry ancestry; /* If it does not fit, the oldest and the newest ids are sent. */
    bool is_newly_restored;      /* See members/rivals.h. */
    uint32_t script_hash;        /* See common/machine_report.h. 0: not sent. */
    bool is_witness;
    /* Of a probe, from FL__PROTOCOL_LOGINS on. */
    bool only_adds; /* The request to join must not replace a member of the same name. */
    struct fl__join_login login;
    bool is_certified; /* Not sent: greeting.c notes that the sender has shown a member's certificate. */
};
/* Whether the sender can connect to this node. A probe is answered, and its answer is read, in any case. */
bool fl__hello_shares_protocol(const struct fl__hello *hello);
void fl__frame_put_hello(struct fl__buffer *out, const struct fl__hello *hello);
FL_MUST_USE int fl__frame_get_hello(const struct fl__frame *frame, struct fl__hello *out);

/* Why a connection is refused. Numbers are part of the format. */
enum fl__refusal {
    FL__REFUSED_NOT = 0,
    FL__REFUSED_VERSION = 1,
    FL__REFUSED_CLUSTER = 2,
    FL__REFUSED_NOT_MEMBER = 3,
    FL__REFUSED_INCARNATION = 4,
    FL__REFUSED_DUPLICATE = 5,
    FL__REFUSED_SELF = 6,
    FL__REFUSED_WRONG_NAME = 7,
    FL__REFUSED_ROLLBACK = 8,
    FL__REFUSED_LEVEL = 9,
    FL__REFUSED_REMOVED = 10,
    FL__REFUSED_OTHER = 11, /* The dialler wants another member of the same name. */
    /* The peer's certificate is a client's, another cluster's, or another member's. */
    FL__REFUSED_NO_MEMBERS_CERTIFICATE = 12,
    FL__REFUSED_CLUSTERS_CERTIFICATE = 13,
    FL__REFUSED_OTHERS_CERTIFICATE = 14,
    FL__REFUSED_SUCCESSOR = 15, /* The member that was dialled has been recovered as another cluster. */
    FL__REFUSED_SNAPSHOTS = 16, /* The two differ in `is_on_disk`. */
    FL__REFUSED_APPLICATION = 17,
    FL__REFUSED_LINEAGE = 18, /* The two clusters have the same id, but were bootstrapped separately. */
    /* 19 is not used. One of the two is a witness, and the other one: */
    FL__REFUSED_WITNESS_NO_SNAPSHOTS = 20, /* has a state machine without snapshot functions; */
    FL__REFUSED_WITNESS_ON_DISK = 21,      /* keeps its state on disk. */
};
struct fl__refuse {
    enum fl__refusal why;
    uint16_t protocol_min, protocol_max;
    uint8_t cluster_id[16]; /* With FL__REFUSED_SUCCESSOR: the sender's. */
};
void fl__frame_put_refuse(struct fl__buffer *out, enum fl__refusal why, const uint8_t cluster_id[16]);
FL_MUST_USE int fl__frame_get_refuse(const struct fl__frame *frame, struct fl__refuse *out);

enum fl__free_space {
    FL__SPACE_LITTLE = 1, /* Or not measured. */
    FL__SPACE_AMPLE = 2,
};
/* The fatal entry at which a node has stopped: see replication/fatal.c. */
struct fl__halt {
    fl_index index;   /* 0: it has not stopped. */
    bool was_applied; /* It had applied the entry in an earlier process. */
    bool is_tick;     /* The entry is no command, or is skipped already. */
};
/* How well a member could lead: see node/sync_time.h and placement/handover.h. */
struct fl__peer_health {
    fl_time_us sync_us;      /* The time of a sync on its disk; 0: that disk is fast. */
    fl_time_us peer_sync_us; /* On a leader: the longest such time that its peers report. */
    uint32_t reach;          /* The members to which it is connected, and itself. */
    uint32_t apply_window;   /* In entries, after `applied`: see placement/apply_window.h. 0: no limit. */
    bool cannot_succeed;     /* It could not take over from a dead leader, even without a backlog. */
    bool is_hung;            /* Its disk makes no progress. */
    bool is_unfit;           /* As a leader it could not commit, or could not apply. */
    bool lacks_state;        /* Its state is lost, unreadable or outvoted. */
    bool state_differs;      /* From that of a connected member with a good state: see compare_states.h. */
    bool is_sound_witness;   /* It is a witness without a fault that keeps it from taking over. */
    bool cannot_catch_up;    /* It needs a snapshot, and has failed to store one. */
    bool can_pass_on;        /* It is unfit, but could pass the leadership on. */
};
/* The results of a voter's probes: see placement/client_probe.h. */
struct fl__client_probes {
    uint64_t roster_hash; /* fl__roster_hash_ids() of the configuration to which the bits refer. */
    uint16_t reached,
        unreached;   /* A bit for each place of that roster. Neither bit: the result is unknown. */
    bool is_enabled; /* The member is a Redis server: it sends probes, and expects them. */
};
_Static_assert(FL_MEMBERS_MAX <= 16, "a set of members has 16 bits");
/* What a Redis server tells of its own files and options: see server/state/local_values.h. */
struct fl__peer_values {
    uint8_t size; /* 0: the member tells nothing. */
    char data[71];
};
/* The state that a node reports to its connected peers: see node/peer_state.h. */
struct fl__peer_state {
    bool takes_part, founded;
    bool is_full;                    /* Its disk is nearly full. */
    bool is_drained, wants_snapshot; /* See fl_node_drain(), and snapshot/marker_request.c. */
    bool wants_comparison;           /* See integrity/result_mismatch.h. */
    /* It saves a snapshot; or it leads, and a member does. See missed_marker.h. */
    bool is_saving;
    bool listens;              /* A client there waits for others' commands: fl_node_listen(). */
    bool has_damage;           /* This process has found damage in its log. */
    bool leads;                /* It leads one of many groups: SL5 of host/sleep.h. */
    enum fl__free_space space; /* See schedule.c. */
    fl_index receiving;        /* The snapshot that it is receiving; 0: none. See log_retention.c. */
    fl_index stored;           /* Its disk has the committed log at least up to here. See log_retention.c. */
    fl_index applied; /* It had applied this entry when it sent the state. 0: unknown. See fatal.c. */
    struct fl__halt halt;
    bool awaits_repair;        /* It applies nothing until it has fetched entries or a snapshot. */
    fl_index skip_decided;     /* The `decided` of the newest skip that it knows to be committed; 0: none. */
    char zone[FL_NAME_MAX];    /* Empty: it has none. */
    enum fl_obstacle obstacle; /* Of a preferred member: see placement/fitness.h. */
    struct fl__peer_health health;
    uint32_t room, wanted_room; /* See node/peer_state.h. */
    bool is_room_final;         /* Its disk has refused more. */
    enum fl_resource lacks;     /* With `is_full`. */
    struct fl__client_probes client_probes;
    struct fl__peer_values local_values;
};
void fl__frame_put_state(struct fl__buffer *out, const struct fl__peer_state *state);
FL_MUST_USE int fl__frame_get_state(const struct fl__frame *frame, struct fl__peer_state *out);

struct fl__frame_entry {
    enum fl_entry_kind kind;
    uint32_t size;
    uint64_t checksum; /* As sent; the receiver must check it against the body. */
    const uint8_t *body;
};
/* Where a decoded message's arrays live. */
struct fl__message_space {
    struct fl_run runs[FL__FRAME_RUNS_MAX], outline_runs[FL__FRAME_RUNS_MAX];
    struct fl__frame_entry entries[FL__FRAME_ENTRIES_MAX]; /* Of (prev, last]. */
    uint32_t entry_count;
};
/* Writes all but the bodies. The caller sends those next, in the order of the entries. */
FL_MUST_USE int fl__frame_put_message(struct fl__buffer *out, const struct fl_message *message,
                                      struct fl__entry *const *entries, uint32_t entry_count);
/* Decodes no configurations: those are in the bodies. The core validates the message's contents. */
FL_MUST_USE int fl__frame_get_message(const struct fl__frame *frame, struct fl__message_space *space,
                                      struct fl_message *out);

struct fl__forward {
    fl_term term;
    uint64_t boot;
    uint32_t count;
    struct fl__cursor commands;
};
size_t fl__frame_begin_forward(struct fl__buffer *out, fl_term term, uint64_t boot);
void fl__frame_put_command(struct fl__buffer *out, uint64_t sequence, const void *data, size_t size);
int fl__frame_end_forward(struct fl__buffer *out, size_t begin, uint32_t count);
FL_MUST_USE int fl__frame_get_forward(const struct fl__frame *frame, struct fl__forward *out);
/* To be called count times. */
FL_MUST_USE int fl__frame_get_command(struct fl__forward *forward, uint64_t *sequence, const uint8_t **data,
                                      uint32_t *size);

struct fl__forward_refused {
    fl_term term;
    uint64_t boot, first, last; /* `first` and `last` are sequence numbers. */
    int error;
};
void fl__frame_put_forward_refused(struct fl__buffer *out, const struct fl__forward_refused *refused);
FL_MUST_USE int fl__frame_get_forward_refused(const struct fl__frame *frame, struct fl__forward_refused *out);
void fl__frame_put_progress(struct fl__buffer *out, const fl_index *durable, uint32_t count);
FL_MUST_USE int fl__frame_get_progress(const struct fl__frame *frame, fl_index durable[FL_MEMBERS_MAX],
                                       uint32_t *count);

/* A node's clock readings: see node/clock_sync.h. */
struct fl__clocks {
    /* Its estimate of the log's clock; 0: it has heard no leader since its start. */
    uint64_t time_us;
    uint64_t wall_us;    /* Its own wall clock. */
    fl_term sample_term; /* The term of the leader whose clock it estimates; 0: unknown. */
    uint64_t sample_us;  /* The highest time that this leader has sent it. */
};
void fl__frame_put_clocks(struct fl__buffer *out, const struct fl__clocks *clocks);
FL_MUST_USE int fl__frame_get_clocks(const struct fl__frame *frame, struct fl__clocks *out);

#endif
