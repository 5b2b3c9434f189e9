/* process.c - the process as the operating system sees it, under the names that every exporter gives them:
 * process_cpu_seconds_total and its kin. What a system does not tell is absent. */
#include "io/process.h"
#include "resp/reply.h"
#include "web.h"

static void add(struct fl__reply *out, const char *name, const char *type, double value, const char *help)
{
    if (value > 0)
        fl__reply_print(out, "# HELP %s %s\n# TYPE %s %s\n%s %.15g\n", name, help, name, type, name, value);
}

void fl__process_write(struct fl__reply *out)
{
    struct fl__cpu_times times;
    struct fl__process process;
    fl__process_cpu(&times);
    fl__process_look(&process);
    add(out, "process_cpu_seconds_total", "counter",
        (double)(times.process.system_us + times.process.user_us) / 1e6, "User and system CPU time.");
    add(out, "process_open_fds", "gauge", (double)process.open_files, "Open file descriptors.");
    add(out, "process_max_fds", "gauge", (double)process.open_files_max,
        "Maximum number of open file descriptors.");
    add(out, "process_start_time_seconds", "gauge", process.started_s,
        "Start time of the process, as Unix time.");
    add(out, "process_virtual_memory_bytes", "gauge", (double)process.virtual_size, "Virtual memory.");
    add(out, "process_resident_memory_bytes", "gauge", (double)process.resident_size, "Resident memory.");
}
