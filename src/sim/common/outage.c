/* outage.c - checks how soon a cluster accepts writes: see outage.h. */
#include "sim/common/outage.h"

#include <stdio.h>

#define RECOVERY_TIMEOUTS 10
#define TRANSFER_TIMEOUTS 8
#define EXCUSED_TIMEOUTS 2000 /* After so long, the rules about the end of the run take over. */
#define COPY_PAUSE_TIMEOUTS 2 /* A longer pause between two steps of a copy counts as an outage. */
#define TRANSFERS 2

struct watch {
    const struct fl__outage_cluster *cluster;
    struct fl_sim_result *result;
    fl_time_us now, copied_at; /* From the beginning of the check. */
    uint64_t caught_up;
    bool has_recovered;
};

static void fail(const struct watch *watch, const char *rule, const char *text)
{
    struct fl_sim_result *result = watch->result;
    result->failed = true;
    (void)snprintf(result->rule, sizeof result->rule, "%s", rule);
    (void)snprintf(result->text, sizeof result->text,
                   "%s: %s, although a majority has fast disks and working links", rule, text);
}

/* Returns the time since the copy's previous step, if this is another one. */
static fl_time_us note_copy(struct watch *watch, uint64_t caught_up)
{
    const bool has_risen = caught_up > watch->caught_up;
    const fl_time_us pause_us = watch->copied_at != 0 ? watch->now - watch->copied_at : UINT64_MAX;
    watch->caught_up = caught_up;
    watch->copied_at = has_risen ? watch->now : watch->copied_at;
    return has_risen && pause_us <= COPY_PAUSE_TIMEOUTS * watch->cluster->timeout_us ? pause_us : 0;
}

/* Returns the length of the outage; 0: no write has succeeded. */
static fl_time_us await_write(struct watch *watch)
{
    const struct fl__outage_cluster *cluster = watch->cluster;
    const fl_time_us timeout_us = cluster->timeout_us, step_us = timeout_us / (watch->has_recovered ? 4 : 10);
    const fl_time_us end = watch->now + EXCUSED_TIMEOUTS * timeout_us;
    bool has_transfer = false;
    for (fl_time_us outage_us = 0; watch->now < end && !watch->result->failed;) {
        const struct fl__outage_step step = cluster->run(cluster->context, step_us);
        watch->now += step_us;
        outage_us += step.is_excused ? 0 : step_us;
        const fl_time_us copy_us = note_copy(watch, step.caught_up);
        outage_us -= copy_us < outage_us ? copy_us : outage_us;
        has_transfer |= step.is_transferring && watch->has_recovered;
        if (step.has_written || watch->result->failed)
            return step.has_written ? outage_us + (outage_us == 0) : 0;
        if (has_transfer && outage_us > TRANSFER_TIMEOUTS * timeout_us)
            fail(watch, "A7", "a transfer has stopped the writes for eight election time-outs");
        else if (outage_us > RECOVERY_TIMEOUTS * timeout_us)
            fail(watch, "A6", "no write has succeeded for ten election time-outs");
    }
    return 0;
}

void fl__outage_check(const struct fl__outage_cluster *cluster, struct fl_sim_result *result)
{
    struct watch watch = {.cluster = cluster, .result = result, .caught_up = UINT64_MAX};
    const fl_time_us recovery_us = await_write(&watch);
    const uint64_t percent = (100 * recovery_us + cluster->timeout_us - 1) / cluster->timeout_us;
    if (percent > result->recovery_percent)
        result->recovery_percent = (uint16_t)percent;
    watch.has_recovered = recovery_us != 0;
    for (uint32_t k = 0; k < TRANSFERS && watch.has_recovered; k++) {
        const fl_time_us end = watch.now + cluster->watch_us;
        cluster->transfer(cluster->context);
        while (watch.now < end && watch.has_recovered)
            watch.has_recovered = await_write(&watch) != 0;
    }
}
