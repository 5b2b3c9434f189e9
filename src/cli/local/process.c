/* process.c - the processes of a local cluster: start, recognise, stop.
 *
 * A node's process outlives the command that starts it: it gets a session of its own, no terminal, and its
 * output goes to a file. Later commands know it by its number together with the moment of its start, from
 * /proc, and by its command line, so that no other process is ever taken for it.
 *
 * Between running and gone, a process exits: it has no command line any more, or its main thread is a zombie,
 * but its ports stay open until the kernel has freed its memory and ended its last thread. */
#include "cli/local/process.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/local/cluster.h"
#include "cli/local/retired_nodes.h"
#include "cli/tls/tls_init.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_FILE "log"
#define LOG_LINES 5
#define LOG_SIZE 4096
#define SERVE_WORDS_MAX 64
#define STOP_PATIENCE ((fl_time_us)5000000)

/* -------------------------------------------------------------------------------------------- recognising */

/* Reads a small file of /proc; returns the bytes read, 0 if there is none. */
static size_t read_proc(pid_t pid, const char *name, char *out, size_t size)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count = file < 0 ? 0 : read(file, out, size - 1);
    if (file >= 0)
        close(file);
    count = count < 0 ? 0 : count;
    out[count] = '\0';
    return (size_t)count;
}

/* A numeric field of /proc/PID/stat, by its number in proc(5); `state` points at the third field. */
static uint64_t stat_field(const char *state, unsigned number)
{
    const char *field = state;
    for (unsigned i = 3; i < number && field != NULL; i++)
        field = strchr(field + 1, ' ');
    return field == NULL ? 0 : strtoull(field + 1, NULL, 10);
}

/* When a process started, in the kernel's ticks; 0 if it does not exist or all its threads have ended. */
static uint64_t start_time_of(pid_t pid)
{
    enum { THREADS = 20, START_TIME = 22 };
    char text[1024];
    if (read_proc(pid, "stat", text, sizeof text) == 0)
        return 0;
    /* The second field is the program's name in parentheses, which may itself hold blanks and parentheses. */
    const char *name_end = strrchr(text, ')');
    if (name_end == NULL || name_end[1] != ' ')
        return 0;
    const char *state = name_end + 2;
    if ((*state == 'Z' || *state == 'X') && stat_field(state, THREADS) <= 1)
        return 0;
    return stat_field(state, START_TIME);
}

bool fl__process_is_exiting(pid_t pid)
{
    char text[4096];
    (void)read_proc(pid, "status", text, sizeof text);
    const char *pending = strstr(text, "\nShdPnd:");
    if (pending != NULL && (strtoull(pending + strlen("\nShdPnd:"), NULL, 16) >> (SIGKILL - 1) & 1) != 0)
        return true;
    return read_proc(pid, "cmdline", text, sizeof text) == 0;
}

static bool exists(const struct fl__local *local)
{
    return local->pid > 0 && local->start_time != 0 && start_time_of(local->pid) == local->start_time;
}

/* Whether one of the words on a process's command line is this one. */
static bool has_word(pid_t pid, const char *word)
{
    char text[8192];
    size_t size = read_proc(pid, "cmdline", text, sizeof text);
    for (size_t i = 0; i < size; i += strlen(text + i) + 1) {
        if (strcmp(text + i, word) == 0)
            return true;
    }
    return false;
}

bool fl__process_runs(const struct fl__cluster *cluster, unsigned node)
{
    const struct fl__local *local = &cluster->nodes[node];
    return exists(local) && !fl__process_is_exiting(local->pid) &&
           has_word(local->pid, fl__cluster_path(cluster, node, NULL).text);
}

unsigned fl__process_running(const struct fl__cluster *cluster)
{
    unsigned running = 0;
    for (unsigned i = 0; i < cluster->count; i++)
        running += fl__process_runs(cluster, i);
    return running;
}

/* ----------------------------------------------------------------------------------------------- starting */

/* The words of one node's command line; texts made here are kept in `room`. */
struct words {
    const char *list[SERVE_WORDS_MAX];
    unsigned count;
    char port[3][FL_ADDRESS_MAX], memory[16], bootstrap[FL__LOCAL_MAX * 40];
    struct fl__local_files tls;
    bool inherits_tls_variables; /* See fl__cluster_has_manual_tls(). */
};

static void add_word(struct words *words, const char *option, const char *value)
{
    fl_assert(words->count + 2 < SERVE_WORDS_MAX);
    words->list[words->count++] = option;
    if (value != NULL)
        words->list[words->count++] = value;
}

/* Those that it was created with: a node's directory remembers them. */
static void add_bootstrap(struct words *words, const struct fl__cluster *cluster)
{
    for (unsigned i = 0; i < cluster->founders; i++)
        fl__text_append(words->bootstrap, sizeof words->bootstrap, ",", "n%u=127.0.0.1:%u", i + 1,
                        cluster->port + FL__PORT_STEP * i + 1);
    if (cluster->has_founding_witness)
        fl__text_append(words->bootstrap, sizeof words->bootstrap, ",", FL__LOCAL_WITNESS "=127.0.0.1:%u",
                        fl__cluster_witness_port(cluster) + 1);
    add_word(words, "--bootstrap", words->bootstrap);
    add_word(words, "--cluster-id", cluster->id);
}

/* The peer ports of the other data nodes. */
static void add_join(struct words *words, const struct fl__cluster *cluster, unsigned node)
{
    for (unsigned i = 0; i < cluster->count; i++)
        if (i != node && !cluster->nodes[i].is_witness)
            fl__text_append(words->bootstrap, sizeof words->bootstrap, ",", "127.0.0.1:%u",
                            fl__cluster_port(cluster, i) + 1);
    add_word(words, "--join", words->bootstrap);
    add_word(words, "--replace", NULL); /* If its disk was lost; else there is nobody of its name. */
}

static void add_certificate(struct words *words, bool serves_tls)
{
    add_word(words, "--tls-cert", words->tls.certificate);
    add_word(words, "--tls-key", words->tls.key);
    add_word(words, "--tls-ca", words->tls.authority);
    if (serves_tls && getenv("FAIRLEAD_TLS_CLIENTS") == NULL)
        add_word(words, "--tls-clients", "required");
}

static void make_words(struct words *words, const struct fl__cluster *cluster, unsigned node,
                       const char *path, unsigned memory_percent)
{
    static const char *const ports[] = {"--listen", "--peer", "--web"};
    words->count = 0;
    words->inherits_tls_variables = fl__cluster_has_manual_tls(cluster);
    add_word(words, "fairlead", "serve");
    add_word(words, "--dir", path);
    add_word(words, "--name", cluster->nodes[node].name);
    const bool is_witness = cluster->nodes[node].is_witness;
    if (is_witness)
        add_word(words, "--witness", NULL);
    for (unsigned i = is_witness ? 1 : 0; i < 3; i++) { /* A witness has no Redis port. */
        snprintf(words->port[i], sizeof words->port[i], "127.0.0.1:%u", fl__cluster_port(cluster, node) + i);
        add_word(words, ports[i], words->port[i]);
    }
    if (!cluster->nodes[node].joined)
        add_bootstrap(words, cluster);
    else if (is_witness || fl__cluster_data_count(cluster) > 1) /* Else its directory knows all. */
        add_join(words, cluster, node);
    /* Nodes that share a machine share its memory. */
    snprintf(words->memory, sizeof words->memory, "%u%%", memory_percent);
    if (getenv("FAIRLEAD_MAXMEMORY") == NULL && !is_witness)
        add_word(words, "--maxmemory", words->memory);
    if (getenv("FAIRLEAD_LOG") == NULL)
        add_word(words, "--log", "text");
    if (cluster->is_encrypted)
        add_certificate(words, cluster->serves_tls);
    for (unsigned i = 0; i < cluster->serve_count; i++)
        add_word(words, cluster->serve[i], NULL);
}

/* In the child: leaves the terminal and becomes the node. Returns only if that fails. */
static void become_node(const struct words *words, int log)
{
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    int null = open("/dev/null", O_RDONLY);
    if (setsid() < 0 || null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(log, STDOUT_FILENO) < 0 ||
        dup2(log, STDERR_FILENO) < 0)
        return;
    if (!words->inherits_tls_variables) {
        unsetenv("FAIRLEAD_TLS_CA");
        unsetenv("FAIRLEAD_TLS_CERT");
        unsetenv("FAIRLEAD_TLS_KEY");
    }
    /* By its path, so that process lists show the program's name; by what the kernel holds if that was
     * replaced. */
    char path[4096];
    ssize_t size = readlink("/proc/self/exe", path, sizeof path - 1);
    if (size > 0) {
        path[size] = '\0';
        execv(path, (char *const *)(uintptr_t)words->list);
    }
    execv("/proc/self/exe", (char *const *)(uintptr_t)words->list);
}

/* The kernel closes a process's descriptors before it shows the new program's command line. Until then the
 * node would not be recognised, and be taken for one that has ended. */
static void await_command_line(pid_t pid)
{
    char text[2];
    while (read_proc(pid, "cmdline", text, sizeof text) == 0 && start_time_of(pid) != 0)
        fl__pause(1000);
}

/* Returns once the child's program is the node's, which closes the pipe, or the child has said through it why
 * not. */
static bool spawn(struct fl__local *local, const struct words *words, int log)
{
    int ends[2], why = 0;
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    pid_t pid = fork();
    if (pid == 0) {
        become_node(words, log);
        why = errno;
        _exit(write(ends[1], &why, sizeof why) == sizeof why ? 127 : 126);
    }
    close(ends[1]);
    bool good = pid > 0 && read(ends[0], &why, sizeof why) == 0;
    close(ends[0]);
    if (pid > 0 && !good) {
        waitpid(pid, NULL, 0);
        errno = why;
    }
    if (good)
        await_command_line(pid);
    local->pid = good ? pid : 0;
    local->start_time = good ? start_time_of(pid) : 0;
    return good;
}

/* Whether the cluster was restored or recovered from the one with this id. Any of its nodes knows. */
static bool descends_from(const void *context, const uint8_t ancestor[16])
{
    const struct fl__cluster *cluster = context;
    bool descends = false;
    struct fl_io *io = fl__file_engine_create();
    for (unsigned node = 0; io != NULL && node < cluster->count && !descends; node++) {
        struct fl_ancestry ancestry;
        uint8_t own[16];
        descends =
            fl_node_ancestry_in(io, fl__cluster_path(cluster, node, NULL).text, own, &ancestry) == FL_OK &&
            fl__ancestry_has(&ancestry, ancestor);
    }
    if (io != NULL)
        fl_io_uv_destroy(io);
    return descends;
}

bool fl__process_start(struct fl__cluster *cluster, unsigned node, unsigned memory_percent)
{
    struct words words = {0};
    cluster->nodes[node].joined |= fl__retired_nodes_is_lost(cluster, node);
    const struct fl__local_owner owner = {.directory = cluster->directory,
                                          .cluster_id = cluster->id,
                                          .name = cluster->nodes[node].name,
                                          .descends_from = descends_from,
                                          .context = cluster};
    if (cluster->is_encrypted && !fl__tls_local(&owner, &words.tls))
        return false;
    const struct fl__path path = fl__cluster_path(cluster, node, NULL);
    bool good = mkdir(path.text, 0777) == 0 || errno == EEXIST;
    int log =
        good ? open(fl__path_join(path.text, LOG_FILE).text, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666)
             : -1;
    good = log >= 0;
    if (good) {
        make_words(&words, cluster, node, path.text, memory_percent);
        cluster->nodes[node].log_from = (long)lseek(log, 0, SEEK_END);
        good = spawn(&cluster->nodes[node], &words, log);
    }
    if (!good)
        fl__say_errno(FL__CODE_SYSTEM, "%s cannot be started in %s", cluster->nodes[node].name, path.text);
    if (log >= 0)
        close(log);
    if (!good || fl__cluster_save(cluster))
        return good;
    fl__say_fact("", "then repeat the command: %s stays stopped until its process can be recorded",
                 cluster->nodes[node].name);
    fl__process_stop(cluster, node); /* Nobody would find it again. */
    (void)fl__process_wait(cluster, node, STOP_PATIENCE);
    return false;
}

/* ----------------------------------------------------------------------------------------------- stopping */

void fl__process_stop(const struct fl__cluster *cluster, unsigned node)
{
    if (fl__process_runs(cluster, node))
        kill(cluster->nodes[node].pid, SIGTERM);
}

bool fl__process_wait(const struct fl__cluster *cluster, unsigned node, fl_time_us timeout)
{
    const struct fl__local *local = &cluster->nodes[node];
    fl_time_us end = fl__now() + timeout;
    while (fl__process_runs(cluster, node) || (exists(local) && fl__process_is_exiting(local->pid))) {
        if (fl__now() >= end)
            return false;
        fl__pause(5000);
    }
    return true;
}

/* ----------------------------------------------------------------------------------------- what it logged */

/* Reads the end of the node's log, from this start on. The text is empty if that fails. */
static void read_log(const struct fl__cluster *cluster, unsigned node, char text[LOG_SIZE])
{
    FILE *file = fopen(fl__cluster_path(cluster, node, LOG_FILE).text, "re");
    text[0] = '\0';
    if (file == NULL)
        return;
    long from = cluster->nodes[node].log_from;
    if (fseek(file, 0, SEEK_END) == 0 && ftell(file) - from >= LOG_SIZE)
        from = ftell(file) - (LOG_SIZE - 1);
    size_t size = fseek(file, from, SEEK_SET) == 0 ? fread(text, 1, LOG_SIZE - 1, file) : 0;
    while (size > 0 && text[size - 1] == '\n')
        size--;
    text[size] = '\0';
    fclose(file);
}

/* What is damaged beyond repair here the others have. */
static void say_how_to_replace(const struct fl__cluster *cluster, unsigned node)
{
    char path[PATH_MAX], from[FL__WORD_SIZE], to[FL__WORD_SIZE];
    const char *name = cluster->nodes[node].name;
    if (!cluster->is_founded || fl__process_running(cluster) <= cluster->count / 2)
        return;
    snprintf(path, sizeof path, "%s/%s", cluster->shown, name);
    fl__shell_word(path, from, sizeof from);
    snprintf(path, sizeof path, "%s/%s.damaged", cluster->shown, name);
    fl__say_fact("do", "follow its log. Or move its data away, so that it gets all data from the others:");
    fl__say_fact("", "mv %s %s", from, fl__shell_word(path, to, sizeof to));
    fl__say_fact("", "fairlead start %s --dir %s", name, cluster->word);
}

int fl__process_say_died(const struct fl__cluster *cluster, unsigned node, const char *what)
{
    char text[LOG_SIZE], code[8];
    fl__say_error(FL__CODE_NODE_DIED, "%s %s", cluster->nodes[node].name, what);
    read_log(cluster, node, text);
    snprintf(code, sizeof code, "FL%d", FL__CODE_NODE_DAMAGED);
    const bool is_damaged = strstr(text, code) != NULL;
    char *start = text + strlen(text);
    for (unsigned lines = 0; start > text; start--) {
        if (start[-1] == '\n' && ++lines == LOG_LINES)
            break;
    }
    for (char *line = strsep(&start, "\n"); line != NULL; line = strsep(&start, "\n")) {
        if (line[0] != '\0')
            fl__say_fact("log", "%s", line);
    }
    fl__say_fact("more", "%s/%s/" LOG_FILE, cluster->shown, cluster->nodes[node].name);
    if (is_damaged)
        say_how_to_replace(cluster, node);
    return FL__EXIT_REFUSED;
}
