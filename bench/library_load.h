/* library_load.h - what bench_library.c, bench_replica.c and library_canonical.c share:
 *
 *     PROGRAM FOLDER PORT SECONDS IN_FLIGHT SIZE [MODE]
 *
 * Three processes listen on loopback, from PORT on. The first leader keeps IN_FLIGHT commands of SIZE bytes
 * under way for SECONDS, and prints how many were completed in a second. With one in flight, the median and
 * the 99th percentile of the latency follow, in microseconds.
 *
 * Commands are numbered. Each member checks that it applies them whole, once and in order, and does nothing
 * else with them. If a check fails, the program prints no figure. */
#ifndef FAIRLEAD_BENCH_LIBRARY_LOAD_H
#define FAIRLEAD_BENCH_LIBRARY_LOAD_H

#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { MEMBERS = 3, LATENCY_MAX_US = 100000 };

struct load {
    int place; /* Of this process. */
    char directory[4096], addresses[MEMBERS][32];
    const char *mode;
    double seconds, began, last_done_at;
    size_t in_flight, size;
    uint64_t sent, applied, done; /* Commands. */
    uint32_t *latencies;          /* How many commands took each number of microseconds. */
};

_Noreturn static inline void load_fail(const char *why)
{
    fprintf(stderr, "error: %s\n", why);
    exit(1);
}

static inline double load_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Returns in each of the three members. The parent ends them all as soon as one has ended. */
static inline void load_start(struct load *load, int count, char **words)
{
    pid_t members[MEMBERS];
    int status;
    if (count != 6 && count != 7)
        load_fail("the arguments are FOLDER PORT SECONDS IN_FLIGHT SIZE [MODE]");
    *load = (struct load){.seconds = strtod(words[3], NULL),
                          .in_flight = strtoul(words[4], NULL, 10),
                          .size = strtoul(words[5], NULL, 10),
                          .mode = count == 7 ? words[6] : "",
                          .latencies = calloc(LATENCY_MAX_US + 1, sizeof *load->latencies)};
    if (load->in_flight == 0 || load->size < 2 * sizeof load->sent)
        load_fail("IN_FLIGHT must be at least 1, and SIZE at least 16");
    if (!load->latencies)
        load_fail("out of memory");
    for (int k = 0; k < MEMBERS; k++)
        snprintf(load->addresses[k], sizeof load->addresses[k], "127.0.0.1:%ld",
                 strtol(words[2], NULL, 10) + k);
    for (load->place = 0; load->place < MEMBERS; load->place++) {
        snprintf(load->directory, sizeof load->directory, "%s/%d", words[1], load->place);
        if (mkdir(load->directory, 0700) != 0 || (members[load->place] = fork()) < 0)
            load_fail("a member cannot be started; the folder must exist and be empty");
        if (members[load->place] == 0) {
            alarm((unsigned)load->seconds + 30);
            return;
        }
    }
    const pid_t first = wait(&status);
    for (int k = 0; k < MEMBERS; k++)
        if (members[k] != first)
            kill(members[k], SIGKILL);
    while (wait(NULL) > 0)
        continue;
    exit(status != 0);
}

static inline void load_begin(struct load *load)
{
    load->began = load->last_done_at = load_now();
}

/* Writes the next number at both ends of a command. */
static inline void load_number(struct load *load, char *command)
{
    const uint64_t number = ++load->sent;
    memcpy(command, &number, sizeof number);
    memcpy(command + load->size - sizeof number, &number, sizeof number);
}

static inline void load_apply(struct load *load, const char *command, size_t size)
{
    const uint64_t number = ++load->applied;
    if (size != load->size || memcmp(command, &number, sizeof number) != 0 ||
        memcmp(command + size - sizeof number, &number, sizeof number) != 0)
        load_fail("a command was lost, repeated, reordered or damaged");
}

static inline int load_percentile(const struct load *load, uint64_t percent)
{
    int latency_us = 0;
    for (uint64_t count = load->latencies[0]; count * 100 < load->done * percent;)
        count += load->latencies[++latency_us];
    return latency_us;
}

/* Counts a completed call, and ends the process when the time is over. */
static inline void load_count(struct load *load)
{
    if (++load->done % 64 != 0 && load->in_flight > 1)
        return;
    const double now = load_now(), took_us = (now - load->last_done_at) * 1e6;
    load->latencies[took_us < LATENCY_MAX_US ? (int)took_us : LATENCY_MAX_US]++;
    load->last_done_at = now;
    if (now - load->began < load->seconds)
        return;
    printf("%.0f", (double)load->done / (now - load->began));
    if (load->in_flight == 1)
        printf(" %d %d", load_percentile(load, 50), load_percentile(load, 99));
    printf("\n");
    exit(0);
}

#endif
