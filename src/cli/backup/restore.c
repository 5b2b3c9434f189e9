/* restore.c - `backup restore`: makes the data directory of a new cluster from a backup, or from a directory
 * up to some entry (restore_source.h). No node is asked. */
#include "cli/backup/restore.h"

#include "cli/backup/backup_json.h"
#include "cli/backup/eviction_notice.h"
#include "cli/backup/input.h"
#include "cli/backup/restore_source.h"
#include "cli/backup/verify.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/ownership.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/query/embedded.h"
#include "cli/query/progress.h"
#include "cli/serve/start_command.h"
#include "cli/show/stored.h"

#include <stdlib.h>
#include <string.h>

struct restoring {
    struct fl_beginning beginning;
    char name[FL_NAME_MAX];
    struct fl_node_member members[FL_MEMBERS_MAX];
    struct fl__backup_progress progress;
    struct fl__start start;
    bool is_refused; /* The directory's owner could not be assumed, which was said. */
};

/* The address of a node that is alone: as its options of `serve` say. */
static void choose_address(const struct fl__settings *serve, char out[FL_ADDRESS_MAX])
{
    const char *host = fl__settings_text(serve, "advertise");
    char own[FL_ADDRESS_MAX];
    uint16_t port = 0;
    (void)fl_address_split(fl__settings_text(serve, "peer"), own, &port);
    /* A leader replaces this one as soon as another machine tells it better. */
    fl_address_join(out, host != NULL ? host : fl__host_is_any(own) ? "127.0.0.1" : own, port);
}

/* Without --bootstrap the node is alone. The name and the list may also be among the options of `serve`. */
static bool choose_members(const struct fl__settings *settings, struct restoring *restoring)
{
    const char *bootstrap = fl__settings_text(settings, "bootstrap"),
               *name = fl__settings_text(settings, "name");
    const struct fl__settings *serve = &restoring->start.serve.settings;
    char why[256];
    unsigned count = 1;
    if (restoring->start.is_known && fl__settings_flag(serve, "witness")) {
        fl__say_error(FL__CODE_USAGE,
                      "a restore creates a data node, and the options after -- are a witness's");
        fl__say_fact("do", "restore on the machine of a data node, and give the options of that node");
        return false;
    }
    if (restoring->start.is_known) {
        bootstrap = bootstrap != NULL ? bootstrap : fl__settings_text(serve, "bootstrap");
        name = name != NULL ? name : fl__settings_text(serve, "name");
    }
    if (bootstrap != NULL)
        count = fl__value_members(bootstrap, restoring->members, why, sizeof why);
    if (name == NULL && count > 1) {
        fl__say_error(FL__CODE_USAGE, "which of these members is the one in --dir?");
        fl__say_fact("do", "--name %s, for example", restoring->members[0].name);
        return false;
    }
    if (name != NULL || bootstrap == NULL)
        snprintf(restoring->name, sizeof restoring->name, "%s", name != NULL ? name : "n1");
    else
        memcpy(restoring->name, restoring->members[0].name, sizeof restoring->name);
    if (bootstrap == NULL) {
        memcpy(restoring->members[0].name, restoring->name, sizeof restoring->name);
        choose_address(serve, restoring->members[0].address);
    }
    restoring->beginning.name = restoring->name;
    restoring->beginning.members = restoring->members;
    restoring->beginning.member_count = count;
    return true;
}

/* The server's defaults do not fit another program. Without --bootstrap, its node is alone, and has the name
 * and the address of a member of the backup. */
static bool choose_embedded_member(const struct fl__command_line *call, const struct fl_backup *backup,
                                   struct restoring *restoring)
{
    const char *name = fl__settings_text(&call->settings, "name");
    if (call->rest_count > 0) {
        fl__say_error(FL__CODE_EMBEDDED, "options of `serve` do not apply: the backup belongs to %s",
                      FL__APPLICATION_TEXT(backup->application));
        fl__say_fact("do", "leave out -- and what follows it");
        return false;
    }
    if (fl__settings_given(&call->settings, "bootstrap"))
        return true;
    for (uint32_t k = 0; k < backup->member_count; k++) {
        const struct fl_node_member *member = &backup->members[k];
        if (name != NULL ? strcmp(member->name, name) != 0 : backup->member_count > 1)
            continue;
        memcpy(restoring->name, member->name, sizeof member->name);
        memcpy(restoring->members[0].name, member->name, sizeof member->name);
        memcpy(restoring->members[0].address, member->address, sizeof member->address);
        return true;
    }
    fl__say_error(FL__CODE_USAGE, "which member is the one in --dir?");
    for (uint32_t k = 0; k < backup->member_count; k++)
        fl__say_fact(k == 0 ? "now" : "", "the backup has %s at %s", backup->members[k].name,
                     backup->members[k].address);
    fl__say_fact(
        "do",
        "choose one of them with --name; or give a new name and peer address: --bootstrap NAME=HOST:PORT");
    return false;
}

/* A restore creates only data nodes. So a witness in --bootstrap would refuse to start on its directory. */
static bool check_roles(const struct restoring *restoring, const struct fl_backup *backup)
{
    for (uint32_t k = 0; restoring->beginning.member_count > 1 && k < restoring->beginning.member_count;
         k++) {
        const char *name = restoring->members[k].name;
        for (uint32_t old = 0; old < backup->member_count; old++) {
            if (!backup->members[old].is_witness || strcmp(backup->members[old].name, name) != 0)
                continue;
            fl__say_error(FL__CODE_USAGE,
                          "a restore creates only data nodes, and --bootstrap lists the witness %s", name);
            fl__say_fact("do",
                         "leave %s out. Once the data nodes run, start it with an empty directory, with "
                         "--witness, and with --members or --join",
                         name);
            return false;
        }
    }
    return true;
}

static const struct fl_node_member *self_of(const struct restoring *restoring)
{
    uint32_t k = 0;
    while (strcmp(restoring->members[k].name, restoring->name) != 0)
        k++;
    return &restoring->members[k];
}

/* Where the restore has put the directory of another member; to be freed. */
static char *made_directory(const struct restoring *restoring, const struct fl_node_member *member)
{
    char *path = NULL;
    return asprintf(&path, "%s/member-%s", restoring->beginning.directory, member->name) < 0 ? NULL : path;
}

static void say_other(const struct restoring *restoring, const struct fl_node_member *member)
{
    char from[FL__WORD_SIZE], to[FL__WORD_SIZE];
    char *made = made_directory(restoring, member),
         *directory = fl__start_directory(&restoring->start, member);
    char *command = fl__start_other(&restoring->start, member, false);
    if (made != NULL && directory != NULL && command != NULL) {
        fl__shell_word(made, from, sizeof from);
        fl__shell_word(directory, to, sizeof to);
        if (fl__start_shares_machine(&restoring->start, member))
            printf("  %-6s mv -T %s %s\n", member->name, from, to);
        else
            printf("  %-6s move %s to the machine of %s, as %s. There:\n", member->name, from, member->name,
                   to);
        if (restoring->start.is_known)
            printf("         %s\n", command);
        else
            printf("         start %s with its usual settings, but without --bootstrap and --cluster-id\n",
                   member->name);
    }
    free(made);
    free(directory);
    free(command);
}

/* The lines for a server, after the first sentence. `contents` is NULL if the keys were not read. */
static void say_next_steps(const struct restoring *restoring, const struct fl_server_contents *contents)
{
    const bool is_alone = restoring->beginning.member_count == 1;
    printf(
        "  users  are those of %s: revoke again the passwords and permissions that were revoked "
        "since\n"
        "         if a password that ACL SETUSER had set is lost, start this node, and before the others:\n"
        "         %s reset-password --dir %s --password-file FILE\n",
        contents != NULL ? "the backup" : "that moment", restoring->start.program,
        FL__SHELL_WORD(restoring->start.directory));
    if (fl__settings_text(&restoring->start.serve.settings, "password-file") == NULL)
        printf(
            "  login  if the old nodes had a --password-file, give the new ones one too; any password that is not revoked:\n"
            "         without one, the copy asks for a password, but accepts none of the old files'\n");
    if (contents != NULL)
        fl__eviction_notice_print("  policy ", contents, &restoring->start.serve.settings);
    else
        printf(
            "  policy maxmemory-policy is restored too. If it evicts keys, give the node enough maxmemory\n");
    fl__start_print_level();
    fl__start_print_notes(&restoring->start, !is_alone);
    fl__start_print_own(&restoring->start);
    if (is_alone) {
        fl__start_print_joining(&restoring->start);
        printf("         restore on this node only: each restore creates a cluster of its own\n");
    }
    for (uint32_t k = 0; k < restoring->beginning.member_count; k++)
        if (strcmp(restoring->members[k].name, restoring->name) != 0)
            say_other(restoring, &restoring->members[k]);
    fl__start_print_ask(&restoring->start, "check", "status");
}

static void say_embedded_steps(const struct restoring *restoring)
{
    const struct fl_beginning *beginning = &restoring->beginning;
    fl__start_print_level();
    printf(
        "  start  that program as %s, with the directory %s and the peer address %s\n"
        "         if it calls fl_node_open() or fl_group_open(), give them no members, and not the old cluster id\n",
        restoring->name, FL__SHELL_WORD(beginning->directory), self_of(restoring)->address);
    for (const struct fl_node_member *member = restoring->members;
         member < restoring->members + beginning->member_count; member++) {
        char *made = member != self_of(restoring) ? made_directory(restoring, member) : NULL;
        if (made != NULL)
            printf("  %-6s move %s to %s, as its data directory, and start it\n", member->name,
                   FL__SHELL_WORD(made), member->address);
        free(made);
    }
    if (beginning->member_count == 1)
        printf(
            "  more   then start the other members with empty directories, and a list of members that has %s.\n"
            "         A replica, and a node of fl_member_open(), joins by itself. Add others: %s help member add\n",
            restoring->name, restoring->start.program);
}

/* Only the server's nodes have a known command and place. */
static void print_restored(const struct restoring *restoring, const char *source_key, cJSON *source,
                           const char *id, bool is_embedded)
{
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "cluster_id", id);
    if (!cJSON_AddItemToObject(json, source_key, source))
        cJSON_Delete(source);
    cJSON *members = cJSON_AddArrayToObject(json, "members");
    for (uint32_t k = 0; members != NULL && k < restoring->beginning.member_count; k++) {
        const struct fl_node_member *member = &restoring->members[k];
        const bool is_own = member == self_of(restoring);
        char *directory = is_own ? strdup(restoring->beginning.directory) : made_directory(restoring, member);
        char *command =
            is_own ? fl__start_own(&restoring->start) : fl__start_other(&restoring->start, member, false);
        char *place = is_own ? NULL : fl__start_directory(&restoring->start, member);
        cJSON *item = fl__json_add_element(members);
        cJSON_AddStringToObject(item, "name", member->name);
        cJSON_AddStringToObject(item, "address", member->address);
        cJSON_AddStringToObject(item, "directory", directory != NULL ? directory : "");
        if (place != NULL && !is_embedded)
            cJSON_AddStringToObject(item, "move_to", place);
        fl__json_add_text(item, "start", command != NULL && !is_embedded ? command : "");
        free(directory);
        free(command);
        free(place);
    }
    fl__backup_json_print(json);
}

static void on_copied(void *context, uint64_t done, uint64_t size)
{
    fl__backup_show_progress(&((struct restoring *)context)->progress, done, size);
}

/* The backup may be readable for root alone, so root changes to the directory's owner only now. */
static bool on_opened(void *context)
{
    struct restoring *restoring = context;
    restoring->is_refused =
        !fl__ownership_begin(&restoring->start.ownership, restoring->beginning.directory, NULL);
    return !restoring->is_refused;
}

/* A signal makes the library remove its copy, and ends the process when the input is closed. */
static int make_directory(struct fl__backup_input *input, const struct fl_beginning *beginning,
                          char cluster_id[33], struct fl_error_report *report)
{
    uint8_t id[16];
    fl__backup_input_defer_signals(input);
    const int result =
        fl_backup_restore(fl__backup_input_io(input), fl__backup_input_name(input), beginning, id, report);
    if (result == FL_OK)
        fl__cluster_id_text(id, cluster_id);
    if (fl__backup_input_is_interrupted(input) && result != FL_OK)
        snprintf(report->text, sizeof report->text, "the restore was interrupted, and has created no node");
    return result;
}

static void say_backup_restored(const struct restoring *restoring, const struct fl__backup_facts *facts,
                                const char *id)
{
    printf("%s has %s, as of %s.", restoring->name, FL__CONTENTS_TEXT(facts),
           FL__DATE_TEXT(facts->head.wall_us));
    if (facts->is_embedded) {
        printf("\nIt is the first node of the new cluster %s.\n", id);
        say_embedded_steps(restoring);
    } else {
        printf(" It is the first node of the new cluster\n%s.\n", id);
        say_next_steps(restoring, &facts->contents);
    }
}

static int restore_backup(const struct fl__command_line *call, struct fl__backup_input *input,
                          struct restoring *restoring)
{
    struct fl_error_report report;
    struct fl__backup_facts facts;
    char id[33];
    if (!fl__backup_check(input, &facts)) /* The eviction policy comes after all keys. */
        return FL__EXIT_REFUSED;
    if (facts.is_embedded && !choose_embedded_member(call, &facts.head, restoring))
        return FL__EXIT_USAGE;
    if (!check_roles(restoring, &facts.head))
        return FL__EXIT_USAGE;
    restoring->progress = (struct fl__backup_progress){.kind = "restore", .began_at = fl__now()};
    restoring->beginning.progress = on_copied;
    restoring->beginning.opened = on_opened;
    restoring->beginning.context = restoring;
    const int result = make_directory(input, &restoring->beginning, id, &report);
    fl__ownership_end(&restoring->start.ownership);
    fl__progress_end(&restoring->progress.line);
    if (restoring->is_refused)
        return FL__EXIT_REFUSED;
    if (result != FL_OK)
        return fl__backup_complain(&report);
    if (!facts.is_embedded)
        fl__eviction_notice_warn(&facts.contents, &restoring->start.serve.settings);
    restoring->start.directory = restoring->beginning.directory;
    restoring->start.self = *self_of(restoring);
    if (fl__json_is_wanted(&call->settings))
        print_restored(restoring, "backup", fl__backup_json(call->arguments[0], &facts), id,
                       facts.is_embedded);
    else
        say_backup_restored(restoring, &facts, id);
    return FL__EXIT_OK;
}

/* Other members could only begin with a snapshot of the new cluster, and its first node has yet to take
 * one. */
static int refuse_several_members(void)
{
    fl__say_error(FL__CODE_USAGE,
                  "a restore from a directory creates one node, and --bootstrap lists several");
    fl__say_fact("do", "leave out --bootstrap. Start the restored node, and then the others with empty "
                       "directories, and with --members or --join");
    return FL__EXIT_USAGE;
}

static int restore_source(const struct fl__command_line *call, struct fl__restore_source *source,
                          struct restoring *restoring)
{
    const bool is_embedded = fl__restore_source_is_embedded(source);
    struct fl_backup members;
    char id[33];
    fl__restore_source_members(source, &members);
    if (is_embedded && !choose_embedded_member(call, &members, restoring))
        return FL__EXIT_USAGE;
    restoring->beginning.opened = on_opened;
    restoring->beginning.context = restoring;
    const bool is_restored = fl__restore_source_run(source, &restoring->beginning, id);
    fl__ownership_end(&restoring->start.ownership);
    if (!is_restored)
        return FL__EXIT_REFUSED;
    restoring->start.directory = restoring->beginning.directory;
    restoring->start.self = *self_of(restoring);
    if (fl__json_is_wanted(&call->settings)) {
        print_restored(restoring, "source", fl__restore_source_json(source), id, is_embedded);
        return FL__EXIT_OK;
    }
    fl__restore_source_print(source);
    fl__restore_source_warn(source);
    printf("%s replays these entries when it starts. It is the first node of the new cluster\n%s.\n",
           restoring->name, id);
    if (is_embedded)
        say_embedded_steps(restoring);
    else
        say_next_steps(restoring, NULL);
    return FL__EXIT_OK;
}

/* The library would find the directory locked, and would advise to stop the node. That would not help. */
static int refuse_running_node(const char *directory)
{
    fl__say_error(FL__CODE_FILE, "%s holds the data of a node already, and that node is running", directory);
    fl__say_fact("do", "name a new directory: --dir PATH");
    return FL__EXIT_REFUSED;
}

static int restore(const struct fl__command_line *call, struct restoring *restoring)
{
    const char *path = call->arguments[0], *directory = restoring->beginning.directory;
    const int usage = fl__restore_source_check_usage(path, &call->settings);
    if (usage != FL__EXIT_OK)
        return usage;
    if (fl__directory_has(directory, "identity") && fl__stored_is_in_use(directory))
        return refuse_running_node(directory);
    if (!fl__restore_source_is_directory(path)) {
        const struct fl__backup_spool spool = {directory, fl__settings_flag(&call->settings, "embedded")};
        struct fl__backup_input *input = fl__backup_open_input(path, &spool);
        const int code = input != NULL ? restore_backup(call, input, restoring) : FL__EXIT_REFUSED;
        fl__backup_input_close(input);
        return code;
    }
    if (restoring->beginning.member_count > 1)
        return refuse_several_members();
    struct fl__restore_source *source = fl__restore_source_open(path, &call->settings);
    const int code = source != NULL ? restore_source(call, source, restoring) : FL__EXIT_REFUSED;
    fl__restore_source_close(source);
    return code;
}

/* ----------------------------------------------------------------------------------------- `up --restore` */

static bool is_good_source(const char *path, const struct fl__settings *up)
{
    struct fl__restore_source *source = fl__restore_source_open(path, up);
    const bool is_embedded = source != NULL && fl__restore_source_is_embedded(source);
    if (is_embedded) {
        fl__say_error(FL__CODE_FILE,
                      "%s belongs to a program that embeds the library, not to the Fairlead server", path);
        fl__say_fact("do", "to make a data directory for that program: fairlead backup restore --help");
    }
    fl__restore_source_close(source);
    return source != NULL && !is_embedded;
}

bool fl__backup_is_good(const struct fl__settings *up, const struct fl__settings *serve)
{
    const char *path = fl__settings_text(up, "restore");
    const bool is_quiet = fl__settings_flag(up, "quiet");
    struct fl__backup_facts facts;
    if (fl__restore_source_is_directory(path))
        return is_good_source(path, up);
    if (!fl__backup_check_file(path, NULL, &facts) || !fl__backup_check_keys(path, &facts))
        return false;
    if (!is_quiet)
        fl__eviction_notice_print("The backup brings ", &facts.contents, serve);
    if (fl__eviction_notice_warn(&facts.contents, serve))
        fputs(
            "         The nodes start now, and the backup file stays as it is. To restore it again, stop them\n"
            "         with `fairlead down`, and repeat this command with --fresh, and that option after --\n",
            stderr);
    return true;
}

static bool begin_with_source(const struct fl__settings *up, const struct fl_beginning *beginning,
                              char cluster_id[33], void (*clean_up)(void *context), void *context)
{
    const char *path = fl__settings_text(up, "restore");
    struct fl__restore_source *source = fl__restore_source_open(path, up);
    const bool is_restored = source != NULL && fl__restore_source_run(source, beginning, cluster_id);
    if (is_restored && !fl__settings_flag(up, "quiet"))
        fl__restore_source_print(source);
    if (is_restored)
        fl__restore_source_warn(source);
    else
        clean_up(context);
    fl__restore_source_close(source);
    return is_restored;
}

bool fl__backup_begin(const struct fl__settings *up, const char *directory, const char *name,
                      const char *address, char cluster_id[33], void (*clean_up)(void *context),
                      void *context)
{
    const char *path = fl__settings_text(up, "restore");
    struct fl_error_report report;
    struct fl__backup_progress progress = {.kind = "restore", .began_at = fl__now()};
    struct fl_node_member self = {.id = 0};
    const struct fl_beginning beginning = {.directory = directory,
                                           .name = name,
                                           .members = &self,
                                           .member_count = 1,
                                           .progress = fl__backup_show_progress,
                                           .context = &progress};
    snprintf(self.name, sizeof self.name, "%s", name);
    snprintf(self.address, sizeof self.address, "%s", address);
    if (fl__restore_source_is_directory(path))
        return begin_with_source(up, &beginning, cluster_id, clean_up, context);
    struct fl__backup_input *input = fl__backup_open_input(path, NULL);
    if (input == NULL) {
        clean_up(context);
        return false;
    }
    const int result = make_directory(input, &beginning, cluster_id, &report);
    fl__progress_end(&progress.line);
    if (result != FL_OK) {
        (void)fl__backup_complain(&report);
        clean_up(context);
    } else if (!fl__settings_flag(up, "quiet")) {
        printf("The cluster begins with the data of %s.\n", path);
    }
    fl__backup_input_close(input);
    return result == FL_OK;
}

/* --------------------------------------------------------------------------------------------------- verb */

static int run_backup_restore(const struct fl__command_line *call)
{
    const char *directory = fl__settings_text(&call->settings, "dir");
    if (directory == NULL)
        return fl__say_usage("`backup restore` needs a directory for the new node's data",
                             "add --dir PATH: a directory that no node uses, or a new one");
    if (fl__directory_has(directory, FL__STATE_FILE)) { /* Neither `up` nor `serve` would start the node. */
        fl__say_error(FL__CODE_NOT_A_CLUSTER, "%s contains a local cluster, not the data of one node",
                      directory);
        fl__say_fact("do", "name a new directory: --dir PATH");
        return FL__EXIT_REFUSED;
    }
    struct restoring restoring = {.beginning.directory = directory};
    int code = FL__EXIT_USAGE;
    if (fl__start_init(&restoring.start, call) && choose_members(&call->settings, &restoring))
        code = restore(call, &restoring);
    fl__start_release(&restoring.start);
    return code;
}

static const struct fl__option restore_options[] = {
    {.name = "dir", .kind = FL__PATH, .value = "PATH", .help = "data directory to create"},
    ROW_BEFORE,
    ROW_ARCHIVE_CLUSTER,
    {.name = "name", .kind = FL__NAME, .shown = "n1, or as in --bootstrap", .help = "name of the node in it"},
    {.name = "bootstrap",
     .kind = FL__MEMBERS,
     .shown = "this node alone",
     .help = "members of the new cluster; H:P is the --peer of each"},
    ROW_EMBEDDED,
    ROW_JSON,
    ROWS_LAST,
};

const struct fl__verb fl__verb_backup_restore = {
    .name = "backup restore",
    .arguments = "FILE|DIR",
    .summary = "create a new cluster from a backup, or up to a log entry",
    .rest = "SERVE OPTIONS",
    .options = restore_options,
    .run = run_backup_restore,
    .notes =
        "Creates the data directory of the first node. Run it on one machine only: the other nodes get the data from that node. The new cluster has an id of its own, so its nodes "
        "never connect to nodes of the old one. The certificates of members and clients stay valid.\n\n"
        "DIR is an archive of `backup save --follow`, or the data directory of a stopped node, and is not changed. "
        "The restore keeps the log entries before --before, which is an entry's index or a date with its zone, such as "
        "2027-01-04T13:05:00Z. Without --before it keeps all. If DIR lacks one of those entries, nothing is written. "
        "The restored node begins alone, and the others join it.\n\n"
        "With - as FILE, the backup is read from stdin. The disk of --dir then needs room for a temporary copy too.\n\n"
        "After --, give the options of `serve` that the first node needs, such as those for TLS and the "
        "password. Only then does the restore print the complete command that starts each node.\n\n"
        "With several members in --bootstrap, --name selects which one is in --dir. For each other one there "
        "is a small directory member-NAME within it. Move that to the machine of the node, as its data "
        "directory, and use it once. The node gets the data from the others.\n\n"
        "The backup of a program that embeds the library is restored for that program. Without --bootstrap, --name selects a member of the backup, which keeps its peer address. For a group, --dir is ROOT/group-ID.\n\n"
        "Keys expire as if the cluster had been running all the time: what has expired since the backup is "
        "gone.",
};
