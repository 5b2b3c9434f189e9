/* serve.c - `serve`: one node in this process, until SIGTERM, SIGINT or SHUTDOWN.
 *
 * Settings become options of fairlead/server.h; the libuv engine runs the rest. Signals are taken by a thread
 * that does nothing else: it asks the engine to stop, and on a second signal ends the process at once. So no
 * handler interrupts anything, and nothing is global. */
#include "cli/serve/serve.h"

#include "admin/member/claim.h"
#include "base/server_settings.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/ownership.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/serve/addresses.h"
#include "cli/serve/crash_file.h"
#include "cli/serve/encryption.h"
#include "cli/serve/engine.h"
#include "cli/serve/join.h"
#include "cli/serve/limits.h"
#include "cli/serve/log_writer.h"
#include "cli/serve/member_list.h"
#include "cli/serve/memory_room.h"
#include "cli/serve/notify.h"
#include "cli/serve/password_file.h"
#include "cli/serve/password_watch.h"
#include "cli/serve/predecessor.h"
#include "cli/serve/serve_log.h"
#include "cli/serve/setting.h"
#include "cli/serve/start_command.h"
#include "host/archive/restore_history.h"
#include "io/disk_probe.h"
#include "tls/tls.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* What one run of the node leaves to the next in the same process. */
struct sequel {
    bool starts_again, is_drained;
    bool has_reopened; /* So it creates no cluster: its files may have vanished once more. */
    char *password;    /* The last one in use. */
};

/* Everything that lives as long as the node. */
struct serving {
    struct sequel *sequel;
    const struct fl__settings *settings;
    struct fl_server_options options;
    struct fl_node_member members[FL_MEMBERS_MAX];
    struct fl_server_setting redis[FL__REDIS_SETTINGS_MAX + FL__OPTIONS_MAX]; /* See take_rows(). */
    uint8_t cluster_id[16], ignored_successor[16];
    char name[FL_NAME_MAX];
    char advertise[FL_ADDRESS_MAX];
    char *password, *config_file;
    struct fl__serve_log log;
    struct fl_io *io;
    struct fl_io_file *claim; /* On the directory: see host/common/directory.h. */
    struct fl_server *server;
    struct fl_web *web;
    struct fl__notify notify;
    struct fl__disk_probe disk;
    struct fl__encryption encryption;
    bool seeks_contacts; /* The directory is new, and --join names the cluster. */
    struct fl__member_list list;
    struct fl_password_reset password_reset;
    struct fl__password_file password_file;
    struct fl__memory_room room;
    const char *engine_name;
    uint64_t disk_free; /* The waiter's, for the server. */
    sigset_t signals;
    pthread_t waiter;
    bool reopens;        /* Lost files are back, so the process starts its node again. */
    bool is_told_to_end; /* By a signal. */
    bool ending;         /* Set before the waiter is woken for the last time. */
    bool loading;        /* The log is being read: whoever stops the node need not wait for that. */
};

/* ----------------------------------------------------------------------------------------------- settings */

uint64_t fl__serve_memory_max(const struct fl__settings *settings)
{
    const struct fl__memory_room room = fl__memory_room();
    uint64_t percent;
    if (!fl__value_percent(fl__settings_text(settings, "maxmemory"), &percent))
        return fl__memory_room_fit(&room, fl__settings_number(settings, "maxmemory"));
    return room.size / 100 * percent;
}

/* The name of the node that the directory holds. */
static bool read_name(const char *directory, char out[FL_NAME_MAX])
{
    struct fl_io *io;
    if (fl_io_uv_create(&io) != FL_OK)
        return false;
    bool is_used = fl_node_name_in(io, directory, out) == FL_OK;
    fl_io_uv_destroy(io);
    return is_used;
}

enum fl__name_origin fl__serve_name(const struct fl__settings *settings, char out[FL_NAME_MAX])
{
    const char *given = fl__settings_text(settings, "name");
    if (given != NULL) {
        snprintf(out, FL_NAME_MAX, "%s", given);
        return FL__NAME_GIVEN;
    }
    if (read_name(fl__settings_text(settings, "dir"), out))
        return FL__NAME_OF_DIRECTORY;
    return gethostname(out, FL_NAME_MAX) == 0 && fl__value_name(out) ? FL__NAME_OF_MACHINE : FL__NAME_NONE;
}

static bool find_name(struct serving *serving)
{
    if (fl__serve_name(serving->settings, serving->name) != FL__NAME_NONE)
        return true;
    fl__say_error(FL__CODE_SETTING, "the node needs a name, and the name of this machine cannot be used");
    fl__say_fact("do", "--name NAME: letters, digits, '-', '_', '.'");
    return false;
}

static void set_founding(struct serving *serving)
{
    const char *id = fl__settings_text(serving->settings, "cluster-id");
    struct fl_node_options *node = &serving->options.node;
    if (id == NULL || serving->sequel->has_reopened || !fl__value_cluster_id(id, serving->cluster_id))
        return;
    node->member_count = fl__addresses_read(serving->settings, "bootstrap", serving->members);
    node->members = serving->members;
    node->cluster_id = serving->cluster_id;
    /* All name the same list, so its first is one that all agree on. */
    node->campaign_first = strcmp(serving->members[0].name, serving->name) == 0;
}

/* How the others reach this node: as --advertise says, or as the founding list has it. */
static void set_advertise(struct serving *serving)
{
    const struct fl__settings *settings = serving->settings;
    const char *host = fl__settings_text(settings, "advertise");
    struct fl_node_options *node = &serving->options.node;
    uint16_t port;
    serving->options.advertise_host = host;
    /* The others recognize a node of --members by its address there, so that counts more than --advertise. */
    if (fl__addresses_find(settings, "members", serving->name, serving->advertise) ||
        (host == NULL && fl__addresses_find(settings, "bootstrap", serving->name, serving->advertise)))
        (void)fl__addresses_find(settings, "new-addresses", serving->name, serving->advertise);
    else if (host != NULL && fl_address_split(node->listen, NULL, &port) > 0)
        fl_address_join(serving->advertise, host, port);
    node->advertise = serving->advertise[0] != '\0' ? serving->advertise : NULL;
}

static void set_node(struct serving *serving)
{
    const struct fl__settings *settings = serving->settings;
    struct fl_node_options *node = &serving->options.node;
    node->directory = fl__settings_text(settings, "dir");
    node->name = serving->name;
    node->listen = fl__settings_text(settings, "peer");
    node->insecure = fl__settings_flag(settings, "insecure");
    node->heartbeat_us = fl__serve_heartbeat(settings);
    node->segment_size = fl__settings_number(settings, "segment-size");
    while (node->pass == 0 && getrandom(&node->pass, sizeof node->pass, 0) > 0)
        continue;
    node->log = fl__serve_log_line;
    node->log_context = &serving->log;
    node->is_witness = fl__settings_flag(settings, "witness");
    if (fl__settings_text(settings, "application") != NULL)
        node->application = fl__settings_text(settings, "application");
    const char *successor = fl__settings_text(settings, "ignore-successor");
    if (successor != NULL && fl__value_cluster_id(successor, serving->ignored_successor))
        node->ignored_successor = serving->ignored_successor;
    serving->list.listed.member_count = fl__addresses_read(settings, "members", serving->list.listed.members);
    set_founding(serving);
    set_advertise(serving);
}

/* The node stops as on SIGTERM, with exit status 0. So systemd's Restart=on-failure leaves it stopped. */
static void on_shutdown(void *context)
{
    const struct serving *serving = context;
    fl_io_uv_stop(serving->io);
}

/* The position of a valid word among "a|b|c". */
static uint64_t position_of(const char *words, const char *word)
{
    uint64_t position = 0;
    for (; strcspn(words, "|") != strlen(word) || strncmp(words, word, strlen(word)) != 0; position++)
        words = strchr(words, '|') + 1;
    return position;
}

static void set_field(struct serving *serving, const struct fl__option *option, const char *text)
{
    void *field = (char *)&serving->options + option->at;
    if (option->kind == FL__NAME || option->kind == FL__CHECKED || option->kind == FL__OF_CLUSTER) {
        *(const char **)field = text;
        return;
    }
    const uint64_t number = option->kind == FL__CHOICE ? position_of(option->value, text)
                            : option->kind == FL__SIZE_OR_PERCENT
                                ? fl__serve_memory_max(serving->settings)
                                : fl__settings_number(serving->settings, option->name);
    fl__field_store(field, option->size, (int64_t)number);
}

static bool is_password_line(const struct fl_server_setting *line)
{
    return strcasecmp(line->name, "requirepass") == 0;
}

const char *fl__serve_requirepass(const struct fl__settings *settings)
{
    for (unsigned k = 0; k < settings->redis_count; k++)
        if (is_password_line(&settings->redis[k]) && settings->redis[k].value[0] != '\0')
            return settings->redis[k].value;
    return NULL;
}

/* Gives the server the lines "redis.NAME" of the file, and the rows of base/server_settings.inc. A setting of
 * the cluster that has no field travels in the form of those lines. */
static void take_rows(struct serving *serving)
{
    const struct fl__settings *settings = serving->settings;
    uint32_t count = 0;
    for (unsigned k = 0; k < settings->redis_count; k++)
        if (!is_password_line(&settings->redis[k]))
            serving->redis[count++] = settings->redis[k];
    for (const struct fl__option *option = settings->options; option->name != NULL; option++) {
        const char *text = fl__settings_text(settings, option->name);
        if (text != NULL && option->size > 0)
            set_field(serving, option, text);
        else if (text != NULL && option->kind == FL__OF_CLUSTER)
            serving->redis[count++] = (struct fl_server_setting){option->name, text};
    }
    serving->options.settings = serving->redis;
    serving->options.setting_count = count;
}

/* A later run keeps its password if the file is a pipe or unreadable, as a running node does. */
static char *read_password(const char *file, const char *last)
{
    char *password = last == NULL ? fl__read_password(file) : fl__reread_password(file, NULL);
    return password == NULL && last != NULL ? strdup(last) : password;
}

static bool set_options(struct serving *serving)
{
    const struct fl__settings *settings = serving->settings;
    struct fl_server_options *options = &serving->options;
    const char *web = fl__settings_text(settings, "web"),
               *file = fl__settings_text(settings, "password-file");
    fl_server_options_init(options);
    options->listen = fl__settings_text(settings, "listen");
    options->web = strcmp(web, "off") == 0 ? NULL : web;
    options->web_has_https = fl__encryption_has_https(settings);
    options->reads = fl__serve_reads(settings);
    options->zone = fl__settings_text(settings, "zone");
    options->shutdown = on_shutdown;
    options->shutdown_context = serving;
    serving->room = fl__memory_room();
    options->machine_memory = serving->room.size;
    options->has_common_name_users = strcmp(fl__settings_text(settings, "tls-auth-clients-user"), "cn") == 0;
    options->password_reset = &serving->password_reset;
    options->process_id = (uint64_t)getpid();
    options->version = FL_VERSION_STRING;
    /* Where a link leads: CONFIG REWRITE replaces the file, and not the link. */
    if (settings->file != NULL)
        serving->config_file = realpath(settings->file, NULL);
    options->config_file = serving->config_file != NULL ? serving->config_file : settings->file;
    take_rows(serving);
    if (!fl__memory_room_check(&serving->room))
        return false;
    if (file != NULL && (serving->password = read_password(file, serving->sequel->password)) == NULL)
        return false;
    options->password = file != NULL ? serving->password : fl__serve_requirepass(settings);
    options->password_overlap_us = fl__settings_number(settings, "password-overlap");
    set_node(serving);
    return true;
}

static void set_log(struct serving *serving)
{
    const char *form = fl__settings_text(serving->settings, "log");
    serving->log.out = stderr;
    serving->log.node = serving->name;
    serving->log.json = form == NULL ? !isatty(STDERR_FILENO) : strcmp(form, "json") == 0;
    serving->log.level = fl__serve_log_level(fl__settings_text(serving->settings, "log-level"));
}

/* A directory that `up` made holds nodes' directories, and is none. */
static bool directory_is_ours(const struct fl__settings *settings)
{
    const char *dir = fl__settings_text(settings, "dir");
    const bool local = fl__directory_has(dir, FL__STATE_FILE);
    if (local) {
        fl__say_error(FL__CODE_NOT_A_CLUSTER, "%s contains a local cluster, not the data of one node", dir);
        fl__say_fact("do", "to start that cluster: fairlead up --dir %s", FL__SHELL_WORD(dir));
        fl__say_fact("", "to run another node, choose another directory: --dir PATH");
    }
    return !local;
}

/* A new directory needs a cluster to found or to join. */
static bool directory_is_known(struct serving *serving)
{
    const struct fl__settings *settings = serving->settings;
    const char *dir = fl__settings_text(settings, "dir");
    const int error = fl__directory_has(dir, "identity") ? 0 : errno;
    if (error == 0 || fl__settings_text(settings, "bootstrap") != NULL ||
        serving->list.listed.member_count > 0)
        return true;
    if (fl__directory_has(dir, FL__UNFINISHED_RESTORE))
        return true; /* The directory is not new. Opening the node fails, and says what to do. */
    if (error != ENOENT) {
        fl__say_error(FL__CODE_SERVE, "the data directory %s cannot be read", dir);
        fl__say_cause(error);
    } else if (fl__settings_text(settings, "join") != NULL) {
        serving->seeks_contacts = true;
        return true;
    } else {
        fl__say_error(FL__CODE_SERVE, "there is no node in %s, and no --members lists its cluster", dir);
        fl__say_fact("do", "for a cluster on this machine: fairlead up");
        fl__say_fact("", "for a cluster on several machines, give each node the same --members "
                         "NAME=HOST:PORT,...");
        fl__say_fact("",
                     "to add a node to a running cluster, list the members and the new node in --members");
    }
    return false;
}

/* ------------------------------------------------------------------------------------------------ running */

static void look_at_disk(struct serving *serving)
{
    struct statvfs disk;
    uint64_t size = 0; /* There is no directory yet. */
    if (statvfs(fl__settings_text(serving->settings, "dir"), &disk) == 0)
        size = (uint64_t)disk.f_bavail * disk.f_frsize;
    __atomic_store_n(&serving->disk_free, size, __ATOMIC_RELAXED);
}

/* The next signal that asks for an end. Meanwhile it looks after the certificates and the disk's free space,
 * for which the loop has no time. */
static bool await_end(struct serving *serving)
{
    for (;;) {
        look_at_disk(serving);
        const struct timespec pause = {.tv_sec = serving->disk_free == 0 ? 1 : FL__CERTIFICATE_LOOK_S};
        int number = sigtimedwait(&serving->signals, NULL, &pause);
        serving->is_told_to_end |= number == SIGTERM || number == SIGINT;
        if (__atomic_load_n(&serving->ending, __ATOMIC_ACQUIRE))
            return false;
        if (number == SIGTERM || number == SIGINT)
            return true;
        if (number == SIGHUP || (number < 0 && errno == EAGAIN))
            fl__encryption_look(&serving->encryption, number == SIGHUP);
    }
}

/* The waiter: the first signal stops the node, the second one the process. */
static void *wait_for_signals(void *context)
{
    struct serving *serving = context;
    for (unsigned asked = 0;; asked++) {
        if (!await_end(serving))
            return NULL;
        if (asked > 0)
            _exit(FL__EXIT_REFUSED);
        if (__atomic_load_n(&serving->loading, __ATOMIC_ACQUIRE)) {
            fl__serve_log_line(&serving->log, FL_LOG_INFO, "stopped while reading its log");
            fl__log_writer_close(serving->log.writer);
            _exit(FL__EXIT_OK); /* As if power had failed: reading changes nothing that this could harm. */
        }
        fl_io_uv_stop(serving->io);
    }
}

/* These ask other servers to read their settings or open their logs again, and must not end this one. SIGHUP
 * is heard all the same where there are certificates: what is blocked waits for the waiter. */
static void ignore_signals(void)
{
    signal(SIGHUP, SIG_IGN);
    signal(SIGUSR1, SIG_IGN);
    signal(SIGUSR2, SIG_IGN);
}

/* Signals go to the waiter alone: every thread made from here on has them blocked. */
static bool start_waiter(struct serving *serving)
{
    sigemptyset(&serving->signals);
    sigaddset(&serving->signals, SIGTERM);
    sigaddset(&serving->signals, SIGINT);
    sigaddset(&serving->signals, SIGHUP);
    return pthread_sigmask(SIG_BLOCK, &serving->signals, NULL) == 0 &&
           pthread_create(&serving->waiter, NULL, wait_for_signals, serving) == 0;
}

static void stop_waiter(struct serving *serving)
{
    __atomic_store_n(&serving->ending, true, __ATOMIC_RELEASE);
    pthread_kill(serving->waiter, SIGHUP);
    pthread_join(serving->waiter, NULL);
}

static void on_closed(void *context)
{
    struct serving *serving = context;
    serving->server = NULL;
    fl_io_uv_stop(serving->io);
}

static void say_start(const struct serving *serving)
{
    const struct fl_server_options *options = &serving->options;
    const char *scheme = fl__encryption_has_https(serving->settings) ? ", web https://" : ", web http://";
    bool is_for_clients = strcmp(fl__settings_text(serving->settings, "tls-clients"), "required") == 0;
    char role[FL_ADDRESS_MAX + 32];
    if (options->node.is_witness)
        snprintf(role, sizeof role, "witness for %s", options->node.application);
    else
        snprintf(role, sizeof role, "Redis %s%s", options->listen, is_for_clients ? " (TLS)" : "");
    fl__serve_log(&serving->log, FL_LOG_INFO, "%s runs: %s, peers %s%s%s%s, data %s, on %s", serving->name,
                  role, options->node.listen, fl__encryption_is_required(serving->settings) ? " (TLS)" : "",
                  options->web == NULL ? "" : scheme, options->web == NULL ? "" : options->web,
                  options->node.directory, serving->engine_name);
}

static void warn_of_other_successor(struct serving *serving)
{
    struct fl_node_status status;
    fl_node_status(fl_server_node(serving->server), &status);
    if (serving->options.node.ignored_successor == NULL || status.succession != FL_SUCCESSION_STOPPED)
        return;
    fl__serve_log(&serving->log, FL_LOG_WARN,
                  "--ignore-successor %s has no effect: the id of the successor is %s",
                  FL__ID_TEXT(serving->ignored_successor), FL__ID_TEXT(status.other_cluster_id));
}

/* Where the setting of Redis stands that the server refused, if that is what the text speaks of. */
static void say_line(const struct fl__settings *settings, const char *text)
{
    size_t size = strcspn(text, " ");
    for (unsigned i = 0; i < settings->redis_count && strncmp(text, "redis.", 6) == 0; i++) {
        const char *name = settings->redis[i].name;
        if (strlen(name) + 6 == size && strncmp(text + 6, name, size - 6) == 0)
            fl__say_fact("given", "%s, line %u", settings->file, settings->redis_lines[i]);
    }
}

/* What the system said, if the text does not, and what to do about a permission. */
static void say_system(const struct fl__settings *settings, int error, const char *text)
{
    static const int of_system[] = {FL_EACCES, FL_EPERM,  FL_EROFS,  FL_EBUSY, FL_EISDIR,       FL_ELOOP,
                                    FL_EIO,    FL_ENOSPC, FL_EMFILE, FL_EFBIG, FL_ENAMETOOLONG, FL_ENOTHREAD};
    for (size_t k = 0; k < sizeof of_system / sizeof of_system[0]; k++)
        if (of_system[k] == error && strstr(text, fl_error_text(error)) == NULL)
            fl__say_fact("now", "%s", fl_error_text(error));
    if (error == FL_EACCES && strstr(text, "\n  do ") == NULL)
        fl__say_fact("do", "make the user who runs the node the owner of all files in %s: chown -R USER",
                     fl__settings_text(settings, "dir"));
}

/* The report's first line is what happened; the others are facts. */
static int say_open_failed(const struct fl__settings *settings, const struct fl_error_report *report)
{
    const char *text = report->text[0] == '\0' ? fl_error_text(report->error) : report->text;
    size_t first = strcspn(text, "\n");
    fl__say_error(FL__CODE_SERVE, "%.*s", (int)first, text);
    say_line(settings, text);
    say_system(settings, report->error, text);
    if (text[first] != '\0')
        fprintf(stderr, "%s\n", text + first + 1);
    if (report->error == FL_EDAMAGED) /* `up` and `start` look for this code in the node's log. */
        fl__say_fact("more", "fairlead explain FL%d", FL__CODE_NODE_DAMAGED);
    return FL__EXIT_REFUSED;
}

static bool will_start_again(const struct serving *serving)
{
    return serving->list.starts_again || serving->reopens;
}

static void stop(struct serving *serving)
{
    fl_web_stop(serving->web);
    serving->web = NULL;
#ifndef __SANITIZE_ADDRESS__ /* That tells of what is left. */
    if (!will_start_again(serving))
        fl_server_leave_keys(serving->server);
#endif
    fl_server_close(serving->server, on_closed, serving);
    while (serving->server != NULL || serving->notify.is_looking)
        fl_io_uv_run(serving->io);
    fl__serve_log_line(&serving->log, FL_LOG_INFO, "stopped");
}

static enum fl_web_admin web_admin(const struct fl__settings *settings)
{
    const char *text =
        fl__settings_flag(settings, "witness") ? "off" : fl__settings_text(settings, "web-admin");
    return strcmp(text, "loopback") == 0   ? FL_WEB_ADMIN_LOOPBACK
           : strcmp(text, "anywhere") == 0 ? FL_WEB_ADMIN_ANYWHERE
                                           : FL_WEB_ADMIN_OFF;
}

static int discover(struct serving *serving, struct fl_error_report *report)
{
    const struct fl_io_identity *shown = &serving->encryption.member.in_use.facts.identity;
    struct fl__member_list *list = &serving->list;
    list->settings = serving->settings;
    list->password =
        serving->password_file.current != NULL ? serving->password_file.current : serving->options.password;
    list->listed.cluster_id = shown->is_member ? shown->cluster_id : NULL;
    list->log = &serving->log;
    list->io = serving->io;
    list->server = serving->server;
    return fl__member_list_discover(list, report);
}

/* Reads the log, with the web port open, so that probes see a node that is alive. */
static int load(struct serving *serving, struct fl_error_report *report)
{
    const struct fl_web_options web = {.address = serving->options.web,
                                       .version = FL_VERSION_STRING,
                                       .admin = web_admin(serving->settings),
                                       .keys = serving->encryption.authority,
                                       .https_keys = serving->encryption.https,
                                       .takes_clear = fl__encryption_has_http(serving->settings)};
    int result = FL_OK;
    if (serving->options.web != NULL)
        result = fl_web_start(&serving->web, serving->server, &web, report);
    if (result == FL_OK)
        result = discover(serving, report);
    if (result != FL_OK)
        return result;
    fl__notify_loading();
    fl__crash_file_open(&serving->options.node);
    __atomic_store_n(&serving->loading, true, __ATOMIC_RELEASE);
    result = fl_server_load(serving->server, report);
    __atomic_store_n(&serving->loading, false, __ATOMIC_RELEASE);
    if (result == FL_OK && !fl__crash_file_create(&serving->options.node))
        fl__serve_log(&serving->log, FL_LOG_WARN,
                      "cannot use the file \"crashes\", so it would not detect an entry that crashes it: %s",
                      strerror(errno));
    return result;
}

static void on_status(void *context, const struct fl_node_status *status)
{
    struct serving *serving = context;
    struct fl__disk_probe *disk = &serving->disk;
    const bool has_news = fl__disk_probe_poll(disk, status->disk_error, status->snapshot);
    if (status->ready)
        fl__crash_file_note_ready();
    serving->reopens |= has_news && disk->is_recovered && status->disk_error == FL_ESTALE;
    if (has_news && serving->reopens)
        fl__serve_log(&serving->log, FL_LOG_WARN, "reopens %s", disk->directory);
    else if (has_news && disk->is_recovered)
        fl__serve_log_line(
            &serving->log, FL_LOG_WARN,
            "its disk works again, so it exits with status 1; start it again unless a supervisor does");
    else if (has_news)
        fl__serve_log(&serving->log, FL_LOG_WARN, "will %s once %s is intact and writable; %s",
                      status->disk_error == FL_ESTALE ? "serve again" : "exit for a restart", disk->directory,
                      disk->reported);
    if (disk->is_recovered)
        fl_io_uv_stop(serving->io);
}

static void watch_status(struct serving *serving)
{
    const struct fl_node_options *node = &serving->options.node;
    serving->disk = (struct fl__disk_probe){
        .io = serving->io, .directory = node->directory, .segment_size = node->segment_size};
    fl__notify_start(&serving->notify, serving->io, serving->server);
    serving->notify.observe = on_status;
    serving->notify.context = serving;
}

static void report_memory(struct serving *serving, struct fl__serve_log *log)
{
    if (!serving->options.node.is_witness) /* A witness holds no keys, so maxmemory does not apply to it. */
        fl__memory_room_report(&serving->room, serving->settings, serving->options.memory_max, log);
}

static int run(struct serving *serving)
{
    struct fl_error_report report = {.error = FL_OK};
    int code = FL__EXIT_OK;
    report.error = fl_server_listen(&serving->server, serving->io, &serving->options, &report);
    if (report.error != FL_OK)
        return say_open_failed(serving->settings, &report);
    report_memory(serving, &serving->log);
    serving->password_file = (struct fl__password_file){.settings = serving->settings,
                                                        .log = &serving->log,
                                                        .io = serving->io,
                                                        .server = &serving->server,
                                                        .list = &serving->list};
    struct fl__password_watch *watch =
        fl__password_watch_start(&serving->password_file, &serving->password_reset);
    report.error = load(serving, &report);
    if (report.error == FL_ESTOPPED && serving->list.listed.member_count > 0) {
        fl__serve_log_line(&serving->log, FL_LOG_INFO, "stopping");
    } else if (report.error != FL_OK) {
        code = say_open_failed(serving->settings, &report);
    } else {
        fl__encryption_attach(&serving->encryption);
        fl__start_note(serving->settings);
        say_start(serving);
        if (serving->sequel->is_drained)
            fl_server_drain(serving->server);
        warn_of_other_successor(serving);
        watch_status(serving);
        fl__member_list_watch(&serving->list);
        fl__new_addresses_give(fl_server_node(serving->server), serving->settings, serving->name,
                               &serving->log);
        fl_io_uv_run(serving->io);
        serving->sequel->is_drained = fl_server_is_drained(serving->server);
        fl__member_list_stop(&serving->list);
        serving->notify.starts_again = will_start_again(serving);
        fl__notify_stop(&serving->notify);
        fl__serve_log_line(&serving->log, FL_LOG_INFO, "stopping");
    }
    stop(serving);
    fl__password_watch_stop(watch);
    fl__disk_probe_stop(&serving->disk);
    if (fl__member_list_end(&serving->list, &report) != FL_OK)
        code = say_open_failed(serving->settings, &report);
    return serving->disk.is_recovered && !serving->reopens ? FL__EXIT_REFUSED : code;
}

/* Each client needs a descriptor, and a node without any could not let an operator in. */
static void fit_clients(struct serving *serving)
{
    const uint64_t room = fl__limits_raise_files();
    serving->options.clients_room = room < UINT32_MAX ? (uint32_t)room : UINT32_MAX;
    if (room >= serving->options.clients_max || serving->options.node.is_witness)
        return;
    serving->options.clients_max = (uint32_t)room;
    fl__serve_log(&serving->log, FL_LOG_INFO,
                  "the default of maxclients is %u: raise ulimit -n (LimitNOFILE=) for more", (unsigned)room);
}

static int check_owner(const struct serving *serving, struct fl_error_report *report)
{
    const struct fl_node_options *node = &serving->options.node;
    char owner[FL_NAME_MAX];
    if (fl__serve_is_for_redis(serving->settings))
        return fl_server_check_directory(serving->io, node->directory, report);
    const bool has_owner =
        fl_node_application_in(serving->io, node->directory, owner) == FL_OK && owner[0] != '\0';
    if (!has_owner || strcmp(owner, node->application) == 0)
        return FL_OK;
    (void)snprintf(report->text, sizeof report->text,
                   "%.600s belongs to the application %s, not to %s; nothing was changed\n"
                   "  do     correct --application, or use another directory",
                   node->directory, owner, node->application);
    return FL_ECLUSTER;
}

static bool find_contacts(struct serving *serving)
{
    struct fl__startup_settings *listed = &serving->list.listed;
    listed->member_count =
        fl__join_find_contacts(&serving->list.search, &serving->options.node, true, listed->members);
    return listed->member_count > 0;
}

/* The checks come first. So a mistake in the options leaves no directory behind, and the directory of another
 * application gets no lock file. */
static bool claim_directory(struct serving *serving)
{
    const struct fl_node_options *node = &serving->options.node;
    struct fl_error_report report;
    report.error = fl_server_check_options(&serving->options, &report);
    if (report.error == FL_OK)
        report.error = check_owner(serving, &report);
    if (report.error == FL_OK && serving->seeks_contacts && !find_contacts(serving))
        return false;
    if (report.error == FL_OK)
        report.error = fl__claim_directory(serving->io, node, &serving->claim, &report);
    if (report.error != FL_OK)
        (void)say_open_failed(serving->settings, &report);
    return report.error == FL_OK;
}

static int run_on_claimed_directory(struct serving *serving)
{
    fl__predecessor_await_ports(serving->settings, &serving->log);
    if (!start_waiter(serving)) {
        fl__say_error(FL__CODE_SYSTEM, "cannot wait for signals: %s", strerror(errno));
        return FL__EXIT_REFUSED;
    }
    /* Without a writer, lines are written where they are said. */
    serving->log.writer = fl__log_writer_open(STDERR_FILENO);
    fl__crash_file_prepare(&serving->options.node);
    const int code = run(serving);
    fl__crash_file_close(&serving->options.node);
    stop_waiter(serving);
    fl__log_writer_close(serving->log.writer);
    serving->log.writer = NULL;
    return code;
}

static int serve(struct serving *serving)
{
    fit_clients(serving);
    fl__password_warn_of_blanks(serving->password, serving->settings, &serving->log);
    fl__memory_room_share_heap();
    fl__predecessor_await_directory(serving->settings, &serving->log);
    serving->engine_name = fl__engine_open(&serving->io, serving->settings, &serving->log);
    if (serving->engine_name == NULL)
        return FL__EXIT_REFUSED;
    if (!fl__encryption_open(&serving->encryption, serving->settings, serving->name, serving->io,
                             &serving->log)) {
        fl_io_uv_destroy(serving->io);
        return FL__EXIT_REFUSED;
    }
    serving->options.node.network = serving->encryption.peers;
    serving->options.network = serving->encryption.clients;
    serving->options.is_in_handshake = serving->encryption.clients != NULL ? fl__tls_is_in_handshake : NULL;
    serving->options.certificate_expires_s = serving->encryption.expires_s;
    serving->options.disk_free = &serving->disk_free;
    serving->encryption.server = &serving->server;
    serving->encryption.web = &serving->web;
    serving->list.search = (struct fl__join_search){.settings = serving->settings, .io = serving->io};
    const int code = claim_directory(serving) ? run_on_claimed_directory(serving) : FL__EXIT_REFUSED;
    fl__claim_release(serving->io, serving->claim);
    fl__join_finish(&serving->list.search);
    fl__encryption_close(&serving->encryption);
    fl_io_uv_destroy(serving->io);
    return code;
}

/* Says what a start would, as far as settings go, and changes nothing. */
static int check(struct serving *serving)
{
    struct fl_error_report report;
    fl__setting_table(serving->settings, false);
    if (!fl__serve_agrees(serving->settings) || !fl__encryption_agrees(serving->settings))
        return FL__EXIT_USAGE;
    if (!set_options(serving) ||
        !fl__encryption_open(&serving->encryption, serving->settings, serving->name, NULL, &serving->log))
        return FL__EXIT_REFUSED;
    struct fl__serve_log terminal = {.out = stderr, .level = FL_LOG_WARN, .node = serving->name};
    fl__password_warn_of_blanks(serving->password, serving->settings, &terminal);
    report_memory(serving, &terminal);
    report.error = fl_server_check_options(&serving->options, &report);
    return report.error == FL_OK ? FL__EXIT_OK : say_open_failed(serving->settings, &report);
}

static int serve_once(const struct fl__command_line *call, struct sequel *sequel)
{
    struct serving *serving = calloc(1, sizeof *serving);
    int code = FL__EXIT_USAGE;
    if (serving == NULL)
        return FL__EXIT_REFUSED;
    serving->settings = &call->settings;
    serving->sequel = sequel;
    serving->list.listed.never_bootstraps = sequel->has_reopened;
    if (!find_name(serving))
        code = FL__EXIT_USAGE;
    else if (fl__settings_flag(&call->settings, "check"))
        code = check(serving);
    else if (fl__serve_agrees(&call->settings) && fl__encryption_agrees(&call->settings)) {
        code = FL__EXIT_REFUSED;
        if (directory_is_ours(&call->settings) && set_options(serving) && directory_is_known(serving)) {
            fl__ownership_warn(fl__settings_text(&call->settings, "dir"), "identity");
            set_log(serving);
            code = serve(serving);
        }
    }
    sequel->has_reopened |= serving->reopens;
    sequel->starts_again = will_start_again(serving) && !serving->is_told_to_end;
    free(sequel->password);
    sequel->password =
        serving->password_file.current != NULL ? serving->password_file.current : serving->password;
    if (sequel->password != serving->password)
        free(serving->password);
    free(serving->config_file);
    free(serving);
    return code;
}

/* CONFIG REWRITE may have changed the configuration file since the process began. */
static int serve_again(const struct fl__command_line *first, struct sequel *sequel)
{
    struct fl__command_line call;
    struct stat file;
    if (first->settings.file == NULL || stat(first->settings.file, &file) != 0 || !S_ISREG(file.st_mode))
        return serve_once(first, sequel);
    const bool is_read = fl__call_read(&call, first->verb, first->word_count, first->words);
    call.program = first->program;
    const int code = serve_once(is_read ? &call : first, sequel);
    fl__settings_release(&call.settings);
    return code;
}

static int run_serve(const struct fl__command_line *call)
{
    struct sequel sequel = {0};
    ignore_signals();
    fl__settings_warn();
    int code = serve_once(call, &sequel);
    while (sequel.starts_again && code == FL__EXIT_OK)
        code = serve_again(call, &sequel);
    free(sequel.password);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

const struct fl__verb fl__verb_serve = {
    .name = "serve",
    .arguments = "",
    .summary = "run one node, for example as a service",
    .options = fl__options_serve,
    .run = run_serve,
    .notes =
        "With --members, one command line serves a node from its first start on: it creates the cluster, joins it, "
        "or replaces itself after the loss of its disk. Otherwise its first start needs --bootstrap and "
        "--cluster-id, or --join. The data directory holds the node's identity. If an option contradicts that "
        "identity, the node does not start, and the message names the option.\n\n"
        "A witness opens no Redis port and holds no keys, but give it the same settings as the data nodes. Without "
        "certificates it needs their --password-file to join. That file and --tls-clients also protect its Redis "
        "port if `recover` makes it a data node.\n\n"
        "After a failed write or sync of its log, the node is out of service. It exits with status 1 once its data "
        "directory is intact and writable again, so that a supervisor restarts it.\n\n"
        "In the configuration file, a line \"redis.NAME = VALUE\" is a Redis setting, as for CONFIG SET. "
        "CONFIG REWRITE saves such lines.",
};
