/* cluster.c - the local cluster's directory and its state file.
 *
 *     fairlead-data/
 *       cluster.json    what this file reads and writes; its presence makes the directory a local cluster
 *       n1/ n2/ n3/     one node's data directory each, with its output in the file `log`
 *       w/              the same for the witness of `up --witness`
 *       n4.removed/     of a node that is none any more (retired_nodes.c)
 *
 * cluster.json, format 1, is one JSON object:
 *     format      1
 *     version     of the Fairlead that wrote it, for people
 *     cluster_id  32 hexadecimal digits
 *     port        of the first node; the others follow in steps of 10
 *     serve       further options for each `serve`, an array of strings
 *     nodes       array of {name, pid, start_time}; pid 0: not running. start_time is the kernel's, in clock
 *                 ticks since the machine started
 *
 * Format 3 is for a cluster that has or had the node w. That node comes last, and has `witness` if it is one.
 * `founding_witness` says that the bootstrap listed it.
 *
 * It is replaced by renaming, so that it is always whole. Commands that change the cluster hold a lock on the
 * directory while they work; those that only look do not. */
#include "cli/local/cluster.h"

#include "admin/member/claim.h"
#include "base/json.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/text_file.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/retired_nodes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define FORMAT 1
#define FORMAT_RESIZED 2 /* Nodes have come or gone, which older versions do not understand. */
#define FORMAT_WITNESS 3 /* Older versions would start the witness as a data node, and at other ports. */
#define FILE_SIZE_MAX 65536
#define LOCK_WAIT 30000000u

/* ------------------------------------------------------------------------------------------ the directory */

static int refuse_directory(const char *shown, const char *what)
{
    fl__say_error(FL__CODE_SYSTEM, "the directory %s %s", shown, what);
    fl__say_fact("now", "%s", strerror(errno));
    fl__say_fact("do",
                 "free space there, allow this user to write there, or choose another directory: --dir PATH");
    return FL__EXIT_REFUSED;
}

/* Its name is on the disk then: what nodes keep in it is lost if power takes that. A parent that may not be
 * read was there before, and is somebody else's. */
static bool make_directory(const char *path)
{
    return (mkdir(path, 0777) == 0 || errno == EEXIST) && (fl__sync_parent(path) || errno == EACCES);
}

static bool make_directories(const char *path)
{
    char *copy = strdup(path);
    bool good = copy != NULL;
    for (char *slash = copy; good && (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        good = make_directory(copy);
    }
    free(copy);
    return good && make_directory(path);
}

/* Waits for the lock a while: another command may be about to end. */
static int lock_directory(struct fl__cluster *cluster)
{
    cluster->lock = open(cluster->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (cluster->lock < 0)
        return refuse_directory(cluster->shown, "cannot be opened");
    fl_time_us end = fl__now() + LOCK_WAIT;
    while (flock(cluster->lock, LOCK_EX | LOCK_NB) != 0) {
        if (fl__now() >= end) {
            fl__say_error(FL__CODE_BUSY, "another fairlead command is working in %s", cluster->shown);
            fl__say_fact("do", "wait until it has ended");
            return FL__EXIT_REFUSED;
        }
        fl__pause(50000);
    }
    return FL__EXIT_OK;
}

/* A `serve` that has failed to start, or has only waited, leaves its lock files. They hold no data. */
static bool is_empty(const char *path)
{
    DIR *directory = opendir(path);
    bool empty = true;
    if (directory == NULL)
        return true;
    for (const struct dirent *entry = readdir(directory); entry != NULL; entry = readdir(directory)) {
        const char *name = entry->d_name;
        const bool is_lock = strcmp(name, FL__LOCK_NAME) == 0 || strcmp(name, FL__CLAIM_NAME) == 0;
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && !is_lock)
            empty = false;
    }
    closedir(directory);
    return empty;
}

/* ----------------------------------------------------------------------------------------- the state file */

static int refuse_state(const struct fl__cluster *cluster, const char *what)
{
    fl__say_error(FL__CODE_STATE_FILE, "%s/%s %s", cluster->shown, FL__STATE_FILE, what);
    fl__say_fact("do", "use another --dir, or move this directory to another place");
    return FL__EXIT_REFUSED;
}

static bool is_within(const cJSON *json, const char *key, uint64_t min, uint64_t max)
{
    const uint64_t value = fl__json_integer(json, key);
    return fl__json_has_number(json, key) && fl__json_item(json, key)->valuedouble >= 0 && value >= min &&
           value <= max;
}

static bool read_node(const cJSON *json, struct fl__local *node)
{
    const char *name = fl__json_string(json, "name");
    if (!fl__value_name(name) || strcmp(name, "..") == 0 || !is_within(json, "pid", 0, INT_MAX) ||
        !is_within(json, "start_time", 0, INT64_MAX))
        return false;
    snprintf(node->name, sizeof node->name, "%s", name);
    node->joined = fl__json_flag(json, "joined");
    node->is_witness = fl__json_flag(json, "witness");
    node->pid = (pid_t)fl__json_integer(json, "pid");
    node->start_time = fl__json_integer(json, "start_time");
    return true;
}

static bool read_serve(const cJSON *json, struct fl__cluster *cluster)
{
    int count = cJSON_GetArraySize(json);
    const cJSON *item;
    if (count <= 0)
        return true;
    cluster->serve = calloc((size_t)count, sizeof *cluster->serve);
    if (cluster->serve == NULL)
        return false;
    cJSON_ArrayForEach(item, json)
    {
        char *text = cJSON_IsString(item) ? strdup(item->valuestring) : NULL;
        if (text == NULL)
            return false;
        cluster->serve[cluster->serve_count++] = text;
    }
    return true;
}

static bool read_nodes(const cJSON *json, struct fl__cluster *cluster)
{
    int count = cJSON_GetArraySize(json);
    const cJSON *item;
    if (count < 1 || count > FL__LOCAL_MAX)
        return false;
    cJSON_ArrayForEach(item, json)
    {
        if (!read_node(item, &cluster->nodes[cluster->count++]))
            return false;
    }
    return true;
}

static int read_state(struct fl__cluster *cluster, const cJSON *json)
{
    const uint64_t format = fl__json_integer(json, "format");
    const char *id = fl__json_string(json, "cluster_id");
    uint8_t bytes[16];
    if (fl__json_has_number(json, "format") && (format < FORMAT || format > FORMAT_WITNESS))
        return refuse_state(
            cluster, "was written by another version of Fairlead, in a format that this one does not know");
    if (format == 0 || !fl__value_cluster_id(id, bytes) ||
        !is_within(json, "port", 1, 65535 - FL__PORT_STEP * FL__LOCAL_MAX) ||
        !read_nodes(fl__json_item(json, "nodes"), cluster) ||
        !read_serve(fl__json_item(json, "serve"), cluster))
        return refuse_state(cluster, "is not a state file of Fairlead, or is damaged");
    snprintf(cluster->id, sizeof cluster->id, "%s", id);
    cluster->port = (unsigned)fl__json_integer(json, "port");
    cluster->founders = is_within(json, "founders", 1, FL__LOCAL_MAX)
                            ? (unsigned)fl__json_integer(json, "founders")
                            : cluster->count;
    cluster->has_founding_witness = fl__json_flag(json, "founding_witness");
    cluster->is_founded = fl__json_flag(json, "founded");
    cluster->is_encrypted = fl__json_flag(json, "tls");
    cluster->serves_tls = fl__json_flag(json, "tls_clients");
    cluster->exists = true;
    return FL__EXIT_OK;
}

static int load_state(struct fl__cluster *cluster)
{
    char text[FILE_SIZE_MAX];
    FILE *file = fopen(fl__path_join(cluster->directory, FL__STATE_FILE).text, "re");
    if (file == NULL)
        return errno == ENOENT ? FL__EXIT_OK : refuse_directory(cluster->shown, "cannot be read");
    cJSON *json = fl__json_parse_bytes(text, fread(text, 1, sizeof text, file));
    fclose(file);
    const int code = read_state(cluster, json);
    cJSON_Delete(json);
    return code;
}

static bool is_resized(const struct fl__cluster *cluster)
{
    bool resized = cluster->founders != cluster->count;
    for (unsigned i = 0; i < cluster->count; i++)
        resized |= cluster->nodes[i].joined;
    return resized;
}

static unsigned choose_format(const struct fl__cluster *cluster)
{
    if (cluster->has_founding_witness || fl__cluster_numbered(cluster) < cluster->count)
        return FORMAT_WITNESS;
    return is_resized(cluster) ? FORMAT_RESIZED : FORMAT;
}

static cJSON *state_as_json(const struct fl__cluster *cluster)
{
    cJSON *json = cJSON_CreateObject();
    fl__json_add_integer(json, "format", choose_format(cluster));
    cJSON_AddStringToObject(json, "version", FL_VERSION_STRING);
    cJSON_AddStringToObject(json, "cluster_id", cluster->id);
    fl__json_add_integer(json, "port", cluster->port);
    fl__json_add_integer(json, "founders", cluster->founders);
    if (cluster->has_founding_witness)
        cJSON_AddTrueToObject(json, "founding_witness");
    cJSON_AddBoolToObject(json, "founded", cluster->is_founded);
    if (cluster->is_encrypted)
        cJSON_AddTrueToObject(json, "tls");
    if (cluster->serves_tls)
        cJSON_AddTrueToObject(json, "tls_clients");
    cJSON *serve = cJSON_AddArrayToObject(json, "serve");
    for (unsigned i = 0; i < cluster->serve_count; i++)
        cJSON_AddItemToArray(serve, cJSON_CreateString(cluster->serve[i]));
    cJSON *nodes = cJSON_AddArrayToObject(json, "nodes");
    for (unsigned i = 0; i < cluster->count; i++) {
        cJSON *node = fl__json_add_element(nodes);
        cJSON_AddStringToObject(node, "name", cluster->nodes[i].name);
        fl__json_add_integer(node, "pid", cluster->nodes[i].pid);
        fl__json_add_integer(node, "start_time", cluster->nodes[i].start_time);
        if (cluster->nodes[i].joined)
            cJSON_AddTrueToObject(node, "joined");
        if (cluster->nodes[i].is_witness)
            cJSON_AddTrueToObject(node, "witness");
    }
    return json;
}

/* Writes text to a file that takes the name only when it is whole and on disk. */
static bool replace_state(const char *directory, const char *text)
{
    const struct fl__path temporary = fl__path_join(directory, FL__STATE_FILE ".new");
    FILE *file = fopen(temporary.text, "we");
    bool good =
        file != NULL && fprintf(file, "%s\n", text) > 0 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    if (file != NULL)
        good = fclose(file) == 0 && good;
    good = good && rename(temporary.text, fl__path_join(directory, FL__STATE_FILE).text) == 0;
    int error = errno;
    if (!good)
        unlink(temporary.text);
    errno = error;
    return good;
}

bool fl__cluster_try_save(const struct fl__cluster *cluster)
{
    cJSON *json = state_as_json(cluster);
    char *text = cJSON_Print(json);
    bool good = text != NULL && replace_state(cluster->directory, text) &&
                (fl__sync_parent(fl__path_join(cluster->directory, FL__STATE_FILE).text) || errno == EACCES);
    const int error = errno;
    cJSON_Delete(json);
    free(text);
    errno = error;
    return good;
}

bool fl__cluster_save(const struct fl__cluster *cluster)
{
    const bool good = fl__cluster_try_save(cluster);
    if (!good)
        refuse_directory(cluster->shown, "cannot store the state file");
    return good;
}

/* ----------------------------------------------------------------------------------- opening and founding */

static int find_directory(struct fl__cluster *cluster, bool create)
{
    if (create && !make_directories(cluster->shown))
        return refuse_directory(cluster->shown, "cannot be created");
    cluster->directory = realpath(cluster->shown, NULL);
    return cluster->directory != NULL || errno == ENOENT ? FL__EXIT_OK
                                                         : refuse_directory(cluster->shown, "cannot be read");
}

/* The remedy for the directory of one node, as `backup restore` creates it. False: it is no such
 * directory. */
static bool suggest_serve(const char *directory)
{
    if (!fl__directory_has(directory, "identity"))
        return false;
    fl__say_fact("now", "it is the data directory of one node");
    fl__say_fact("do", "to run that node, add its usual options to: fairlead serve --dir %s",
                 FL__SHELL_WORD(directory));
    fl__say_fact("", "other commands reach such a node with --node HOST:PORT");
    fl__say_fact("", "a witness has no such port: name a data node of its cluster instead");
    return true;
}

int fl__cluster_open(struct fl__cluster *cluster, const char *directory, bool change, bool create)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->shown = directory;
    fl__shell_word(directory, cluster->word, sizeof cluster->word);
    cluster->lock = -1;
    int code = find_directory(cluster, create);
    if (code == FL__EXIT_OK && change && cluster->directory != NULL)
        code = lock_directory(cluster);
    if (code == FL__EXIT_OK && cluster->directory != NULL)
        code = load_state(cluster);
    if (code == FL__EXIT_OK && create && !cluster->exists && !is_empty(cluster->directory)) {
        fl__say_error(FL__CODE_NOT_A_CLUSTER, "%s contains something other than a local cluster", directory);
        if (suggest_serve(directory))
            return FL__EXIT_REFUSED;
        fl__say_fact("now", "it is not empty, and has no %s", FL__STATE_FILE);
        fl__say_fact("do", "choose another directory: fairlead up --dir PATH");
        code = FL__EXIT_REFUSED;
    }
    return code;
}

bool fl__directory_has(const char *directory, const char *name)
{
    return access(fl__path_join(directory, name).text, F_OK) == 0;
}

int fl__cluster_say_none(const char *directory)
{
    fl__say_error(FL__CODE_NO_CLUSTER, "there is no local cluster in %s", directory);
    if (suggest_serve(directory))
        return FL__EXIT_REFUSED;
    fl__say_fact("do", "create one: fairlead up");
    fl__say_fact("", "or name the directory of a cluster that exists: --dir PATH");
    return FL__EXIT_REFUSED;
}

int fl__cluster_need(struct fl__cluster *cluster, const char *directory)
{
    int code = fl__cluster_open(cluster, directory, true, false);
    return code == FL__EXIT_OK && !cluster->exists ? fl__cluster_say_none(directory) : code;
}

void fl__cluster_close(struct fl__cluster *cluster)
{
    if (cluster->lock >= 0)
        close(cluster->lock);
    for (unsigned i = 0; i < cluster->serve_count; i++)
        free(cluster->serve[i]);
    free(cluster->serve);
    free(cluster->directory);
    memset(cluster, 0, sizeof *cluster);
    cluster->lock = -1;
}

bool fl__cluster_shape(struct fl__cluster *cluster, unsigned count, bool has_witness, unsigned port)
{
    fl_assert(count >= 1 && count + has_witness <= FL__LOCAL_MAX);
    if (!fl__value_new_cluster_id(cluster->id)) {
        fl__say_error(FL__CODE_SYSTEM, "the system provides no random numbers");
        return false;
    }
    memset(cluster->nodes, 0, sizeof cluster->nodes);
    cluster->count = cluster->founders = count;
    cluster->is_founded = false;
    cluster->port = port;
    for (unsigned i = 0; i < count; i++)
        snprintf(cluster->nodes[i].name, sizeof cluster->nodes[i].name, "n%u", i + 1);
    cluster->has_founding_witness = has_witness;
    if (has_witness)
        cluster->nodes[cluster->count++] = (struct fl__local){.name = FL__LOCAL_WITNESS, .is_witness = true};
    return true;
}

unsigned fl__cluster_grow(struct fl__cluster *cluster, bool is_witness)
{
    const unsigned place = fl__cluster_numbered(cluster);
    fl_assert(cluster->count < FL__LOCAL_MAX && (!is_witness || place == cluster->count));
    struct fl__local *node = &cluster->nodes[place];
    memmove(node + 1, node, (cluster->count++ - place) * sizeof *node);
    *node = (struct fl__local){.name = FL__LOCAL_WITNESS, .joined = true, .is_witness = is_witness};
    if (!is_witness)
        snprintf(node->name, sizeof node->name, "n%u", place + 1);
    return place;
}

void fl__cluster_drop(struct fl__cluster *cluster, unsigned node)
{
    cluster->count--;
    memmove(&cluster->nodes[node], &cluster->nodes[node + 1],
            (cluster->count - node) * sizeof *cluster->nodes);
}

bool fl__cluster_wipe(struct fl__cluster *cluster)
{
    bool good = true;
    for (unsigned i = 0; i < cluster->count && good; i++)
        good = fl__directory_remove(fl__cluster_path(cluster, i, NULL).text);
    if (cluster->is_encrypted)
        good = good && fl__directory_remove(fl__path_join(cluster->directory, "tls").text);
    good = good && fl__retired_nodes_forget(cluster);
    good = good && unlink(fl__path_join(cluster->directory, FL__STATE_FILE).text) == 0;
    if (!good)
        refuse_directory(cluster->shown, "cannot be emptied");
    cluster->exists = !good;
    return good;
}

/* ---------------------------------------------------------------------------------------------- its nodes */

static bool has_witness_name(const struct fl__local *node)
{
    return strcmp(node->name, FL__LOCAL_WITNESS) == 0;
}

unsigned fl__cluster_numbered(const struct fl__cluster *cluster)
{
    return cluster->count - (cluster->count > 0 && has_witness_name(&cluster->nodes[cluster->count - 1]));
}

bool fl__cluster_has_witness(const struct fl__cluster *cluster)
{
    return cluster->count > 0 && cluster->nodes[cluster->count - 1].is_witness;
}

unsigned fl__cluster_data_count(const struct fl__cluster *cluster)
{
    return cluster->count - fl__cluster_has_witness(cluster);
}

unsigned fl__cluster_witness_port(const struct fl__cluster *cluster)
{
    return cluster->port + FL__PORT_STEP * (FL__LOCAL_MAX - 1);
}

unsigned fl__cluster_port(const struct fl__cluster *cluster, unsigned node)
{
    if (has_witness_name(&cluster->nodes[node]))
        return fl__cluster_witness_port(cluster);
    return cluster->port + FL__PORT_STEP * node;
}

void fl__cluster_address(const struct fl__cluster *cluster, unsigned node, char out[FL_ADDRESS_MAX])
{
    snprintf(out, FL_ADDRESS_MAX, "127.0.0.1:%u", fl__cluster_port(cluster, node));
}

unsigned fl__cluster_find(const struct fl__cluster *cluster, const char *name)
{
    for (unsigned i = 0; i < cluster->count; i++) {
        if (strcmp(cluster->nodes[i].name, name) == 0)
            return i;
    }
    fl__say_error(FL__CODE_NO_SUCH_NODE, "the cluster in %s has no node %s", cluster->shown, name);
    for (unsigned i = 0; i < cluster->count; i++)
        fl__say_fact(i == 0 ? "now" : "", "%s", cluster->nodes[i].name);
    return cluster->count;
}

struct fl_io *fl__file_engine_create(void)
{
    struct fl_io *io = NULL;
    if (fl_io_uv_create(&io) != FL_OK)
        fl__say_error(FL__CODE_SYSTEM, "cannot access files: not enough memory or file descriptors");
    return io;
}

struct fl__path fl__path_join(const char *directory, const char *name)
{
    struct fl__path path;
    (void)!snprintf(path.text, sizeof path.text, "%s/%s", directory, name);
    return path;
}

struct fl__path fl__cluster_path(const struct fl__cluster *cluster, unsigned node, const char *file)
{
    const struct fl__path directory = fl__path_join(cluster->directory, cluster->nodes[node].name);
    return file == NULL ? directory : fl__path_join(directory.text, file);
}

/* --------------------------------------------------------------------------- their options, and the login */

/* `serve` reads these options from the same variables as the commands that ask a cluster. */
static const char *const tls_files[] = {"tls-ca", "tls-cert", "tls-key"};
#define TLS_FILE_COUNT (sizeof tls_files / sizeof tls_files[0])

/* Whether the command line or a configuration file names one of those files. */
static bool names_tls_file(const struct fl__settings *settings)
{
    for (size_t k = 0; k < TLS_FILE_COUNT; k++)
        if (fl__settings_given(settings, tls_files[k]) &&
            !fl__settings_is_from_environment(settings, tls_files[k]))
            return true;
    return false;
}

/* Whether the user sets up the nodes' TLS by hand. The variables may then supply the remaining files. */
static bool has_manual_tls(const struct fl__settings *serve)
{
    /* An operator's login may have a certificate too, but no setting for the nodes' clients. */
    const bool serves_certificate =
        fl__settings_given(serve, "tls-clients") && fl__settings_given(serve, "tls-cert");
    return names_tls_file(serve) || serves_certificate || fl__settings_given(serve, "tls-clients-cert");
}

bool fl__cluster_read_options(struct fl__command_line *serve, unsigned count, char *const *words)
{
    if (!fl__call_read(serve, fl__verb_find("serve"), (int)count, words))
        return false;
    if (serve->help || has_manual_tls(&serve->settings))
        return true;
    for (size_t k = 0; k < TLS_FILE_COUNT; k++)
        fl__settings_ignore_variable(&serve->settings, tls_files[k]);
    return true;
}

bool fl__cluster_has_manual_tls(const struct fl__cluster *cluster)
{
    struct fl__command_line serve;
    const bool is_manual = fl__cluster_read_options(&serve, cluster->serve_count, cluster->serve) &&
                           !serve.help && has_manual_tls(&serve.settings);
    fl__settings_release(&serve.settings);
    return is_manual;
}

/* Whether the file at `path` has the CA that `up --tls` has made, possibly among others. */
static bool has_own_authority(const struct fl__cluster *cluster, const char *path)
{
    char *own =
        fl__text_file_reread(fl__path_join(cluster->directory, "tls/ca.crt").text, FL__TEXT_BYTES, NULL);
    char *given = fl__text_file_reread(path, FL__TEXT_BYTES, NULL);
    const bool has_it = own != NULL && given != NULL && strstr(given, own) != NULL;
    free(own);
    free(given);
    return has_it;
}

bool fl__cluster_ignores_tls_variables(const struct fl__cluster *cluster, const struct fl__settings *settings)
{
    if (!fl__settings_is_from_environment(settings, "tls-ca") || names_tls_file(settings))
        return false; /* An option on the command line is meant for this cluster. */
    if (fl__cluster_has_manual_tls(cluster))
        return false;
    return !cluster->is_encrypted || !has_own_authority(cluster, fl__settings_text(settings, "tls-ca"));
}

/* With what `up --tls` has made. The certificate of the first node stands for the password of the user
 * default: who can read its key owns the cluster, and need not log in. */
static bool read_own_keys(const struct fl__cluster *cluster, struct fl__asker *asker)
{
    char certificate[PATH_MAX], key[PATH_MAX];
    const struct fl__path ca = fl__path_join(cluster->directory, "tls/ca.crt");
    const struct fl_tls_files own = {certificate, key, ca.text}, authority = {.ca = ca.text};
    struct fl_error_report report;
    snprintf(certificate, sizeof certificate, "%s/tls/%s.crt", cluster->directory, cluster->nodes[0].name);
    snprintf(key, sizeof key, "%s/tls/%s.key", cluster->directory, cluster->nodes[0].name);
    if (access(ca.text, F_OK) != 0) /* Its first node will make it. */
        return true;
    return fl_tls_keys_load(&asker->keys, &own, &report) == FL_OK ||
           fl__read_tls_keys(&asker->keys, &authority);
}

/* As its nodes do where they encrypt: what `up --tls` has made, or what somebody gave to `serve`. */
static bool read_keys(const struct fl__cluster *cluster, const struct fl__settings *serve,
                      struct fl__asker *asker)
{
    const struct fl_tls_files given = {.ca = fl__settings_text(serve, "tls-ca")};
    bool is_required = fl__settings_given(serve, "tls-clients")
                           ? strcmp(fl__settings_text(serve, "tls-clients"), "required") == 0
                           : cluster->serves_tls;
    if (asker->keys != NULL || !is_required)
        return true;
    return given.ca != NULL ? fl__read_tls_keys(&asker->keys, &given) : read_own_keys(cluster, asker);
}

bool fl__cluster_asker(const struct fl__cluster *cluster, struct fl__asker *asker)
{
    struct fl__command_line serve;
    bool good = fl__cluster_read_options(&serve, cluster->serve_count, cluster->serve);
    const char *file = good && !serve.help ? fl__settings_text(&serve.settings, "password-file") : NULL;
    bool is_known = asker->password != NULL;
    if (file != NULL && !is_known) {
        good = fl__asker_use_password(asker, fl__read_password(file), file);
        asker->is_password_optional = true; /* The nodes may have nopass, or run with earlier options. */
    }
    good = good && (serve.help || read_keys(cluster, &serve.settings, asker));
    if (good && !is_known && asker->user == NULL && asker->keys != NULL &&
        fl_tls_keys_identity(asker->keys)->is_member) {
        free(asker->password); /* Another one may count by now, and none is needed. */
        asker->password = NULL;
    }
    fl__settings_release(&serve.settings);
    return good;
}
