/* played.h - nodes played by threads, which answer what the command line asks; for its tests. */
#ifndef FAIRLEAD_TEST_PLAYED_H
#define FAIRLEAD_TEST_PLAYED_H

#include "abort_on_failure.h"

#include <pthread.h>
#include <stdbool.h>

#define PLAYED_ID "617f64a359b8b6ce1b4ce04e17d15a67"

struct played {
    const char *name;
    bool leads, silent;
    unsigned commit;
    const char *terms;  /* A digit per entry. */
    const char *events; /* JSON objects, a line each. */
    int listener;
    unsigned port;
    pthread_t thread;
    const char *meets;  /* Of a cluster that has not started: the names of whom it is connected to. */
    int clock_s;        /* So far ahead of the true time is its clock; 0: it does not tell. */
    unsigned compacted; /* Up to here its entries are in a snapshot. */
    const char *more;   /* Further fields of its status, with a comma behind each; */
    const char *later;  /* instead of these, from this time on that it is asked for its status: */
    unsigned later_at;
    _Atomic unsigned asked_for; /* So often it was. */
    const char *member;         /* What it answers to FAIRLEAD MEMBER, */
    char asked[512];            /* and the words behind that. */
    bool keeps;                 /* It answers further commands on a connection. */
    const struct played *all;
    unsigned count;
};

/* They answer FAIRLEAD STATUS, LOG and EVENTS, a command on each connection. */
void played_start(struct played *nodes, unsigned count);
void played_stop(struct played *nodes, unsigned count);
/* Runs a verb as from the command line, with --node; returns its exit code, and what it printed in a string
 * to be freed. */
char *played_run(const char *verb, const char *const *words, unsigned port, int *code);
#define RUN(verb, port, code, ...) played_run(verb, (const char *const[]){__VA_ARGS__, NULL}, port, code)

#endif
