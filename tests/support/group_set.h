/* group_set.h - processes of many groups in a simulated world. Each group counts its commands. */
#ifndef FAIRLEAD_TEST_GROUP_SET_H
#define FAIRLEAD_TEST_GROUP_SET_H

#include <fairlead/groups.h>

#include "io/memory.h"

enum { SET_PROCESSES = 3, SET_PROCESSES_MAX = 6, SET_GROUPS = 100, SET_SECOND = 1000000 };

struct set_process;

struct set_member {
    struct set_process *process;
    struct fl_node *node;
    struct fl_error_report report; /* Of its last opening. */
    bool is_busy, is_asking, has_room;
    int outcome; /* Of its last command or deletion. */
    uint64_t count, acknowledged;
    uint64_t picture, moved_size; /* A snapshot is set->snapshot_size bytes, each the count's lowest. */
    struct fl_request request;
};

struct set_process {
    struct group_set *set;
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl_groups *groups;
    struct fl_groups_options options; /* For the next start. */
    struct fl_error_report report;
    struct set_member members[SET_GROUPS];
    bool joins; /* It joins each group that it is dialed for. */
    char said[4096];
};

struct group_set {
    struct fl__world *world;
    struct fl_node_member addresses[SET_PROCESSES_MAX];
    uint32_t founder_count; /* Of the groups that are opened from now on. */
    uint64_t snapshot_size;
    /* Changes the options and the machine of each group that is opened from now on; may be NULL. */
    void (*adjust)(struct set_member *member, struct fl_node_options *options, struct fl_machine *machine);
    char application[FL_NAME_MAX]; /* Of the groups that are opened from now on; may be empty. */
    struct set_process processes[SET_PROCESSES_MAX];
};

extern const uint8_t set_id[16];

/* No process runs yet, but each has its engine. */
struct group_set *set_create(uint32_t founder_count);
void set_destroy(struct group_set *set);
/* Starts all founders, opens so many groups in each, and waits for their leaders. */
struct group_set *set_start_all(struct group_set *set, uint32_t group_count);

int set_start(struct set_process *process); /* The result of fl_groups_open(). */
void set_stop(struct set_process *process);
/* Power fails, and the process gets a new engine. */
void set_crash(struct set_process *process, enum fl__survival what, uint64_t choice);

void set_node_options(const struct set_member *member, struct fl_node_options *options,
                      uint8_t cluster_id[16]);
struct fl_machine set_machine(struct set_member *member);
int set_begin_open_with(struct set_member *member, const struct fl_node_options *options);
int set_begin_open(struct set_member *member); /* The result of fl_group_open(). */
int set_open(struct set_member *member);       /* Waits, and returns the error of the report. */
void set_close(struct set_member *member);
int set_delete(struct set_member *member);

int set_propose(struct set_member *member, const void *data, size_t size);
int set_add(struct set_member *member); /* Waits for the outcome of a command. */
void set_await(struct group_set *set, const bool *is_busy);
struct fl_node_status set_status(const struct set_member *member);
struct set_member *set_leader(struct group_set *set, uint32_t id); /* Waits for one. */

#endif
