/* recover.c - `recover`: a cluster whose majority is lost for good goes on with what one node has.
 *
 * This gives up what only the others knew. So it says what that may be, and asks. Of several directories it
 * takes the one with the most complete log (recover_choice.c). If the node belongs to a local cluster, that
 * one goes on as the new cluster (retired_nodes.c), and `up` starts all its nodes again. */
#include "cli/backup/recover_choice.h"
#include "cli/backup/recover_probe.h"
#include "cli/backup/verify.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/ownership.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/local/retired_nodes.h"
#include "cli/serve/start_command.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct recovering {
    const struct fl__command_line *call;
    const char *directory;
    const struct fl__recover_choice *choice;
    char name[FL_NAME_MAX];
    bool is_asked;            /* And the answer was no. */
    struct fl__cluster local; /* Its local cluster, if that exists; */
    char local_shown[FL__WORD_SIZE];
    unsigned node; /* and its place there. */
    struct fl__start *start;
};

static const struct fl__recover_candidate *chosen(const struct recovering *recovering)
{
    return &recovering->choice->list[recovering->choice->best];
}

/* "n2 and n3" */
static void name_others(const struct fl_remains *remains, char *out, size_t size)
{
    unsigned left = 0;
    out[0] = '\0';
    for (uint32_t k = 0; k < remains->member_count; k++)
        left += strcmp(remains->members[k].name, remains->name) != 0;
    for (uint32_t k = 0; k < remains->member_count; k++)
        if (strcmp(remains->members[k].name, remains->name) != 0)
            fl__text_append(out, size, --left == 0 ? " and " : ", ", "%s", remains->members[k].name);
}

/* "  LABEL  text"; on a terminal, what is too long goes on below. */
static void tell(const char *label, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void tell(const char *label, const char *format, ...)
{
    char text[4096];
    unsigned left = label == NULL ? 0 : 9;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (label != NULL)
        printf("  %-6s ", label);
    fl__print_hanging(stdout, text, left, isatty(STDOUT_FILENO) == 1 ? fl__terminal_width() : 0);
    putchar('\n');
}

/* Of several nodes, what each has, and that this one has the most. */
static void compare(const struct fl__recover_choice *choice)
{
    for (unsigned k = 0; k < choice->count; k++) {
        const struct fl__recover_candidate *found = &choice->list[k];
        if (found->is_readable)
            tell(NULL, "%s: %s has entries up to %s, of term %llu", found->directory, found->remains.name,
                 FL__COUNT_TEXT(found->remains.last), (unsigned long long)found->remains.last_term);
        else
            tell(NULL, "%s: cannot be used: %.*s", found->directory, (int)strcspn(found->report.text, "\n"),
                 found->report.text);
    }
    tell(NULL,
         "No log is more complete than that of %s: the term of the last entry counts first, then its index.",
         choice->list[choice->best].remains.name);
    putchar('\n');
}

static void explain_entries(const struct fl_remains *remains)
{
    uint64_t open = remains->last > remains->commit ? remains->last - remains->commit : 0;
    tell("has", "all entries up to %s, of term %llu%s%s", FL__COUNT_TEXT(remains->last),
         (unsigned long long)remains->last_term, remains->wall_us > 0 ? ", written " : "",
         remains->wall_us > 0 ? FL__DATE_TEXT(remains->wall_us) : "");
    if (open == 1)
        tell("", "the last one is not known to be committed here; it is kept");
    else if (open > 0)
        tell("", "the last %s are not known to be committed here; they are kept", FL__COUNT_TEXT(open));
    if (remains->outvoted > 0)
        tell("wrong", "a majority had other data after entry %s; use another member or a backup if you can",
             FL__COUNT_TEXT(remains->outvoted));
    if (remains->damaged > 0)
        tell("lost", "entry %s and all after it: they are damaged here", FL__COUNT_TEXT(remains->damaged));
}

static void explain(const struct recovering *recovering, const struct fl_remains *remains)
{
    char others[FL_MEMBERS_MAX * (FL_NAME_MAX + 8)], cluster[33];
    fl__cluster_id_text(remains->cluster_id, cluster);
    name_others(remains, others, sizeof others);
    if (recovering->choice->count > 1)
        compare(recovering->choice);
    tell(NULL, "%s holds node %s of cluster %s.", recovering->directory, remains->name, cluster);
    explain_entries(remains);
    if (others[0] != '\0') {
        tell("lost", "writes that %s acknowledged and %s does not have: they cannot be determined from here",
             others, remains->name);
        if (!chosen(recovering)->is_embedded)
            tell("users", "a password or permission works again if its revocation is lost: check ACL LIST");
        tell("first",
             "if the disk of another node can still be read, give its directory too, with another --dir: the "
             "node with the most complete log continues");
    }
    tell("then", "%s continues alone, as a new cluster. Nodes of the old one can never join it",
         remains->name);
    if (others[0] != '\0')
        tell(
            "",
            "an old node that starts and finds %s at its old peer address stops serving, unless its cluster works. For a rehearsal, %s",
            remains->name,
            chosen(recovering)->is_embedded
                ? "give the node another address"
                : "change all addresses in the commands that follow: they are those of the old cluster. Change "
                  "--members too, or leave it out");
    if (fl__recover_choice_is_witness(remains))
        tell(
            "role",
            "%s was a witness, and becomes a data node: start it without --witness, on a machine with enough "
            "memory for the data",
            remains->name);
    fflush(stdout);
}

/* Returns the answers of the other members, as bits. */
static unsigned probe_others(const struct recovering *recovering, const struct fl_remains *remains)
{
    static const char *const texts[] = {
        [FL_ANSWER_PENDING] = "could not be asked in time",
        [FL_ANSWER_NONE] = "gives no reply",
        [FL_ANSWER_OTHER] = "is now a node without data of this cluster",
        [FL_ANSWER_LEADERLESS] = "runs, and reports no leader",
        [FL_ANSWER_HAS_LEADER] = "runs, and HAS A LEADER",
        [FL_ANSWER_UNREADABLE] = "ACCEPTS CONNECTIONS, but does not answer the probe",
    };
    enum fl_discovery_answer answers[FL_MEMBERS_MAX];
    struct fl_error_report report;
    unsigned found = 0;
    bool is_asked = fl__recover_probe(remains, &recovering->start->serve.settings, answers, &report);
    if (!is_asked) { /* Without its TLS files, the probe still finds the members that run. */
        tell("probe", "%.*s", (int)strcspn(report.text, "\n"), report.text);
        is_asked = fl__recover_probe(remains, NULL, answers, &report);
    }
    if (!is_asked) {
        tell("", "the other members cannot be asked: check yourself that they are lost");
        return 0;
    }
    for (uint32_t k = 0; k < remains->member_count; k++) {
        const struct fl_node_member *member = &remains->members[k];
        if (strcmp(member->name, remains->name) != 0)
            tell("probe", "%s at %s %s", member->name, member->address, texts[answers[k]]);
        if (strcmp(member->name, remains->name) != 0 || answers[k] == FL_ANSWER_HAS_LEADER)
            found |= 1u << answers[k];
    }
    return found;
}

static void warn_of_unknown(const char *name)
{
    fprintf(
        stderr,
        "warning: this cluster may NOT be lost: a process runs at a member's address, and may have a leader.\n"
        "         A recovery would then make a second cluster, whose data diverges. With TLS, repeat this\n"
        "         command with valid files of %s at its end: -- --tls-ca FILE --tls-cert FILE --tls-key FILE\n"
        "         A process with many groups never answers: ask it with `fairlead status`.\n\n",
        name);
}

/* This is no refusal: a rehearsal on a copy finds production's leader too. */
static void warn_of_leader(const char *name)
{
    fprintf(
        stderr,
        "warning: this cluster is NOT lost: its other members have a leader. A recovery does not repair %s.\n"
        "         It makes a second cluster, whose data diverges. Unless this is a rehearsal on a copy,\n"
        "         do not start a recovered node: replace the member, with an empty directory.\n\n",
        name);
}

static bool agrees(void *context, const struct fl_remains *remains)
{
    struct recovering *recovering = context;
    memcpy(recovering->name, remains->name, sizeof recovering->name);
    explain(recovering, remains);
    const unsigned answers = remains->member_count > 1 ? probe_others(recovering, remains) : 0;
    putchar('\n');
    fflush(stdout);
    if (answers >> FL_ANSWER_HAS_LEADER & 1)
        warn_of_leader(remains->name);
    else if (answers >> FL_ANSWER_UNREADABLE & 1)
        warn_of_unknown(remains->name);
    if (fl__settings_flag(&recovering->call->settings, "dry-run"))
        return false;
    if (fl__settings_flag(&recovering->call->settings, "yes"))
        return true;
    recovering->is_asked = isatty(STDIN_FILENO) == 1;
    if (recovering->is_asked && fl__question_ask("Continue with %s alone?", remains->name))
        return true;
    if (!recovering->is_asked)
        fl__say_error(FL__CODE_USAGE, "nothing was changed: confirmation needs a terminal");
    return false;
}

/* `up` gives the other nodes of a local cluster the data again. */
static int say_local(struct recovering *recovering, const char *id)
{
    struct fl__cluster *local = &recovering->local;
    struct fl__ownership ownership;
    const bool is_done = fl__ownership_begin(&ownership, local->directory, FL__STATE_FILE) &&
                         fl__retired_nodes_add_others(local, recovering->node, id);
    fl__ownership_end(&ownership);
    if (!is_done)
        return FL__EXIT_REFUSED;
    const char *word = FL__SHELL_WORD(local->shown);
    printf("  start  %s%s up --dir %s\n", recovering->start->ownership.is_borrowed ? ownership.prefix : "",
           recovering->call->program, word);
    printf("  next   %s backup save recovered-%.8s.backup --dir %s\n", recovering->call->program, id, word);
    return FL__EXIT_OK;
}

/* The commands with which the lost voters join the recovered node. Witnesses come last, because they can join
 * only a cluster with two data voters. */
static void say_lost_voters(const struct recovering *recovering)
{
    const struct fl_remains *remains = &chosen(recovering)->remains;
    bool is_first = true;
    for (uint32_t turn = 0; turn < 2 * remains->member_count; turn++) {
        const uint32_t k = turn % remains->member_count;
        const bool is_its_turn = remains->members[k].is_witness == (turn >= remains->member_count);
        if (!is_its_turn || !remains->voters[k] || strcmp(remains->members[k].name, recovering->name) == 0)
            continue;
        if (is_first)
            printf("  more   then replace each lost node, on its machine and with an empty directory:\n");
        is_first = false;
        char *command = fl__start_other(recovering->start, &remains->members[k], true);
        if (command != NULL)
            printf("         %s\n", command);
        free(command);
    }
}

/* A witness runs well without the settings for clients, and its directory does not tell those of the data
 * nodes. So the commands, which repeat the witness's settings, may leave the Redis port unprotected. */
static void warn_of_redis_port(const struct fl__start *start)
{
    const struct fl__settings *settings = &start->serve.settings;
    tell("port",
         "WARNING: %s now opens a Redis port. Before you start it, give it the settings for clients that the "
         "data nodes had: --listen, --tls-clients and --password-file",
         start->self.name);
    if (!start->is_known)
        return; /* No command follows. */
    if (strcmp(fl__settings_text(settings, "tls-clients"), "required") != 0)
        tell("", "the commands below lack --tls-clients required: clients could connect without encryption");
    if (!fl__settings_given(settings, "password-file"))
        tell("", "the commands below lack --password-file: no password of the old files would work");
}

/* The steps that give the cluster the members again that it had. */
static void say_commands(const struct recovering *recovering, const char *id)
{
    char save[64];
    struct fl__start *start = recovering->start;
    const struct fl_remains *remains = &chosen(recovering)->remains;
    for (uint32_t k = 0; k < remains->member_count; k++)
        if (strcmp(remains->members[k].name, recovering->name) == 0)
            start->self = remains->members[k];
    for (uint32_t k = 0; k < remains->member_count && start->self.is_witness; k++)
        if (!remains->members[k].is_witness)
            fl__start_become_data_node(start, &remains->members[k]);
    fl__start_print_notes(start, false);
    if (fl__recover_choice_is_witness(remains))
        warn_of_redis_port(start);
    fl__start_print_own(start);

    /* Nodes with --members keep their own command lines, so a derived command could only be worse. */
    const bool needs_join = start->is_known && !fl__settings_given(&start->serve.settings, "members");
    if (needs_join)
        say_lost_voters(recovering);
    else if (remains->member_count > 1)
        fl__start_print_joining(start);
    fl__start_print_ask(start, "check", "status");
    snprintf(save, sizeof save, "backup save recovered-%.8s.backup", id);
    fl__start_print_ask(start, "next", save);
}

static void say_embedded(const char *application, bool was_witness)
{
    tell(
        "start",
        "%s%s, on this directory, %s. If it calls fl_node_open(), give that no members, and not the old cluster id. "
        "The Fairlead server cannot use its data",
        application[0] != '\0' ? "the application " : "the program that embeds the library", application,
        was_witness ? "in the place of the witness, and with its name and peer address" : "as before");
    tell(
        "more",
        "then start the other members with empty directories. A replica, and a node of fl_member_open(), joins by itself if its list has this member. Add others with `member add`");
    tell("next", "make a backup: with `backup save` on the admin port, or with that program");
}

static int say_recovered(struct recovering *recovering, const uint8_t cluster_id[16])
{
    const char *id = FL__ID_TEXT(cluster_id);
    printf("%s is the only node of the new cluster %s.\n", recovering->name, id);
    fl__start_print_level();
    if (recovering->local.exists)
        return say_local(recovering, id);
    if (chosen(recovering)->is_embedded)
        say_embedded(chosen(recovering)->application,
                     fl__recover_choice_is_witness(&chosen(recovering)->remains));
    else
        say_commands(recovering, id);
    return FL__EXIT_OK;
}

static int recover(struct recovering *recovering, struct fl_io *io)
{
    uint8_t cluster_id[16];
    struct fl_error_report report;
    struct fl__cluster *local = &recovering->local;
    int code =
        fl__retired_nodes_open(local, recovering->directory, recovering->local_shown, &recovering->node);
    if (code == FL__EXIT_OK && local->exists) /* They would go on as the old one. */
        code = fl__retired_nodes_check_stopped(local, recovering->call->program);
    if (code != FL__EXIT_OK)
        return code;
    recovering->start->directory = recovering->directory;
    fl__start_recall(recovering->start);
    if (!fl__ownership_begin(&recovering->start->ownership, recovering->directory, "identity"))
        return FL__EXIT_REFUSED;
    int result = fl_node_recover(io, recovering->directory, agrees, recovering, cluster_id, &report);
    fl__ownership_end(&recovering->start->ownership);
    if (result == FL_OK)
        return say_recovered(recovering, cluster_id);
    if (result != FL_ECANCELED)
        return fl__backup_complain(&report);
    const bool is_dry_run = fl__settings_flag(&recovering->call->settings, "dry-run");
    if (is_dry_run || recovering->is_asked) {
        printf("Nothing was changed.\n");
        return is_dry_run ? FL__EXIT_OK : FL__EXIT_REFUSED;
    }
    fl__say_fact("do", "add --yes");
    return FL__EXIT_USAGE;
}

static int run_recover(const struct fl__command_line *call)
{
    const char *directories = fl__settings_text(&call->settings, "dir");
    if (directories == NULL)
        return fl__say_usage("`recover` needs the data directory of a remaining node",
                             "add --dir PATH. First read what it does: fairlead recover --help");
    struct fl__start start;
    if (!fl__start_init(&start, call)) {
        fl__start_release(&start);
        return FL__EXIT_USAGE;
    }
    struct fl_io *io = fl__file_engine_create();
    struct fl__recover_choice choice = {.count = 0};
    int code =
        io != NULL ? fl__recover_choice_look(&choice, io, directories, call->program) : FL__EXIT_REFUSED;
    if (code == FL__EXIT_OK) {
        struct recovering recovering = {.call = call,
                                        .choice = &choice,
                                        .start = &start,
                                        .directory = choice.list[choice.best].directory,
                                        .local.lock = -1};
        code = recover(&recovering, io);
        fl__cluster_close(&recovering.local);
    }
    fl__recover_choice_release(&choice);
    if (io != NULL)
        fl_io_uv_destroy(io);
    fl__start_release(&start);
    return code;
}

static const struct fl__option recover_options[] = {
    {.name = "dir",
     .kind = FL__PATH,
     .value = "PATH",
     .many = true,
     .help = "data directory of a node; may be given several times"},
    {.name = "yes", .kind = FL__FLAG, .help = "do not ask for confirmation"},
    {.name = "dry-run", .kind = FL__FLAG, .help = "only show what is left and what may be lost"},
    ROWS_LAST,
};

const struct fl__verb fl__verb_recover = {
    .name = "recover",
    .arguments = "",
    .summary = "continue with one node after a majority is permanently lost",
    .rest = "SERVE OPTIONS",
    .options = recover_options,
    .run = run_recover,
    .notes =
        "A cluster works as long as a majority of its voters does. Use this command only if so many disks "
        "are lost that the quorum cannot return. Stop the nodes first. The command shows what is left and "
        "what may be lost, warns if other members still have a leader or may have one, and asks for confirmation. "
        "Then one node continues alone, as a new cluster, with "
        "all entries of its log. Nodes of the old cluster can never join it. The certificates of members and "
        "clients stay valid.\n\n"
        "The command prints the commands that start the node and replace the lost ones. It takes their "
        "options from the node's last start, or from what follows --.\n\n"
        "If the disks of several nodes can be read, give --dir for each: the node with the most complete log "
        "is used. For a cluster of `fairlead up`, --dir ./fairlead-data names all its nodes. Afterwards, "
        "`fairlead up` starts them all again: the others get the data from the recovered node.\n\n"
        "Exit: 0 done, or shown by --dry-run; 1 nothing was changed.",
};
