/* reset_password.c - `fairlead reset-password`: sets a user's password through the data directory of a node,
 * without a login. reset_password.h describes the exchange with the node. */
#include "cli/admin/reset_password.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/ownership.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define STEP_US 20000u
#define HINT_US 2000000u    /* After this time the command says what it waits for. */
#define ANSWER_US 30000000u /* For a request that the node has taken. */

enum { NOT_TAKEN = 100, NOT_WRITTEN }; /* Beside enum fl_password_reset_result. */

struct job {
    const struct fl__settings *settings;
    char path[PATH_MAX];
    int directory;
    struct stat identity; /* Its owner is the user who runs the node. */
    struct fl__reset_file file;
    fl_time_us begun, deadline;
    bool has_hinted;
    struct fl_password_reset_answer answer;
};

/* ---------------------------------------------------------------------------------------------- preparing */

static bool is_foreign(const char *directory)
{
    char application[FL_NAME_MAX];
    struct fl_io *io = fl__file_engine_create();
    if (io == NULL)
        return false;
    const bool is_other = fl_server_owner_of(io, directory, application) == FL_OWNER_OTHER;
    fl_io_uv_destroy(io);
    if (is_other)
        fl__say_error(FL__CODE_FILE,
                      "%s belongs to another application: only the Fairlead server has passwords", directory);
    return is_other;
}

/* For a cluster of `fairlead up`, the first node does it. */
static bool open_directory(struct job *job)
{
    const char *given = fl__settings_text(job->settings, "dir");
    (void)snprintf(job->path, sizeof job->path, "%s/%s", given, FL__STATE_FILE);
    const bool is_local = access(job->path, F_OK) == 0;
    (void)snprintf(job->path, sizeof job->path, "%s%s", given, is_local ? "/n1" : "");
    job->directory = open(job->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (job->directory >= 0 && fstatat(job->directory, "identity", &job->identity, 0) == 0)
        return fl__ownership_assume(job->path, "identity") && !is_foreign(job->path);
    const int error = errno;
    fl__say_error(FL__CODE_FILE, error == ENOENT ? "there is no node in %s" : "%s cannot be read", job->path);
    if (error == ENOENT) {
        fl__say_fact("do", "name the data directory of a node: --dir PATH");
    } else {
        fl__say_fact("now", "%s", strerror(error));
        fl__say_fact("do", "run this command as the user who runs the node, or as root");
    }
    return false;
}

static int make_request(struct job *job)
{
    struct fl_password_reset_request *request = &job->file.request;
    const char *user = fl__settings_text(job->settings, "user");
    const char *path = fl__settings_text(job->settings, "password-file");
    const fl_time_us timeout_us = fl__settings_number(job->settings, "timeout");
    if (path == NULL)
        return fl__say_usage("`fairlead reset-password` needs the new password",
                             "name a file with the password in its first line: --password-file FILE");
    if (strlen(user) >= sizeof request->user) {
        fl__say_error(FL__CODE_USAGE, "the name after --user is longer than %zu bytes",
                      sizeof request->user - 1);
        return FL__EXIT_USAGE;
    }
    char *password = fl__read_password(path);
    if (password == NULL)
        return FL__EXIT_REFUSED;
    fl_server_hash_password(password, request->hash);
    free(password);
    memcpy(request->user, user, strlen(user) + 1);
    request->gives_all_rights = fl__settings_flag(job->settings, "all-rights");
    memcpy(job->file.magic, FL__RESET_MAGIC, sizeof job->file.magic);
    job->file.deadline_s = fl__wall_us() / 1000000 + timeout_us / 1000000 + 2;
    job->begun = fl__now();
    job->deadline = job->begun + timeout_us;
    return FL__EXIT_OK;
}

/* ------------------------------------------------------------------------------------------------- asking */

/* A command that was killed has left its request, without a lock. */
static void remove_abandoned(int directory)
{
    const int file = openat(directory, FL__RESET_FILE, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (file < 0)
        return;
    if (flock(file, LOCK_SH | LOCK_NB) == 0)
        (void)unlinkat(directory, FL__RESET_FILE, 0);
    (void)close(file);
}

/* Returns the locked file; -1 with errno. */
static int write_request(const struct job *job)
{
    remove_abandoned(job->directory);
    const int file = openat(job->directory, FL__RESET_FILE, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0)
        return -1;
    errno = ENOSPC; /* A short write sets none. */
    if (flock(file, LOCK_EX) == 0 && write(file, &job->file, sizeof job->file) == (ssize_t)sizeof job->file)
        return file;
    const int error = errno;
    (void)unlinkat(job->directory, FL__RESET_FILE, 0);
    (void)close(file);
    errno = error;
    return -1;
}

static void hint(struct job *job, const char *what)
{
    if (job->has_hinted || fl__now() - job->begun < HINT_US)
        return;
    job->has_hinted = true;
    (void)fprintf(stderr, "Waiting for the node in %s to %s. Start the nodes if they are stopped.\n",
                  job->path, what);
}

static bool is_taken(int file)
{
    struct stat facts;
    return fstat(file, &facts) == 0 && facts.st_nlink == 0;
}

/* False: the request was withdrawn. */
static bool await_node(struct job *job, int file)
{
    while (!is_taken(file)) {
        if (fl__now() >= job->deadline)
            return unlinkat(job->directory, FL__RESET_FILE, 0) != 0;
        hint(job, "accept the request");
        (void)usleep(STEP_US);
    }
    return true;
}

static int await_answer(struct job *job, int file)
{
    struct fl_password_reset_answer *answer = &job->answer;
    for (const fl_time_us end = fl__now() + ANSWER_US; fl__now() < end; (void)usleep(STEP_US)) {
        if (pread(file, answer, sizeof *answer, sizeof job->file) != (ssize_t)sizeof *answer)
            continue;
        answer->why[sizeof answer->why - 1] = '\0';
        return answer->result;
    }
    (void)snprintf(answer->why, sizeof answer->why, "the node accepted the request, and has not answered");
    return FL_PASSWORD_RESET_UNKNOWN;
}

static int ask_once(struct job *job)
{
    const int file = write_request(job);
    if (file < 0) {
        (void)snprintf(job->answer.why, sizeof job->answer.why, "%s",
                       errno == EEXIST ? "another `fairlead reset-password` is waiting there"
                                       : strerror(errno));
        return NOT_WRITTEN;
    }
    const int result = await_node(job, file) ? await_answer(job, file) : NOT_TAKEN;
    (void)close(file);
    return result;
}

static int ask(struct job *job)
{
    int result = ask_once(job);
    while (result == FL_PASSWORD_RESET_UNAVAILABLE && fl__now() < job->deadline) {
        hint(job, "reach a majority");
        result = ask_once(job);
        if (result == NOT_TAKEN)
            return FL_PASSWORD_RESET_UNAVAILABLE;
    }
    return result;
}

/* ---------------------------------------------------------------------------------------------- reporting */

static void say_command(const struct job *job, const char *start, const char *user)
{
    (void)printf("%s\n  fairlead reset-password --dir %s --password-file %s --user %s --all-rights\n", start,
                 FL__SHELL_WORD(job->path), FL__SHELL_WORD(fl__settings_text(job->settings, "password-file")),
                 FL__SHELL_WORD(user));
}

static int say_done(const struct job *job, int result)
{
    const char *user = job->file.request.user;
    (void)printf(
        "The user %s now has the password in %s, on all nodes. Its earlier passwords no longer work.\n", user,
        fl__settings_text(job->settings, "password-file"));
    if (result == FL_PASSWORD_RESET_IS_OFF)
        say_command(job, "This user is off, so it cannot log in. To enable it, with all permissions:", user);
    else if (result == FL_PASSWORD_RESET_IS_LIMITED)
        say_command(job, "Its permissions are limited, as before. To give it all permissions:", user);
    if (result != FL_PASSWORD_RESET_DONE)
        (void)printf("Its certificates and open connections get these permissions too. To avoid that, name a "
                     "new user after --user.\n");
    return result == FL_PASSWORD_RESET_IS_OFF ? FL__EXIT_DEGRADED : FL__EXIT_OK;
}

static int say_not_taken(const struct job *job)
{
    fl__say_error(FL__CODE_UNREACHABLE, "no node took the request in %s; nothing was changed", job->path);
    if (geteuid() != job->identity.st_uid)
        fl__say_fact("do", "run this command as the user who runs the node (uid %u), or as root",
                     (unsigned)job->identity.st_uid);
    else
        fl__say_fact("do", "start the nodes (that needs no login), and run this command again");
    return FL__EXIT_UNREACHABLE;
}

static int say_result(const struct job *job, int result)
{
    switch (result) {
    case FL_PASSWORD_RESET_DONE:
    case FL_PASSWORD_RESET_IS_LIMITED:
    case FL_PASSWORD_RESET_IS_OFF:
        return say_done(job, result);
    case NOT_TAKEN:
        return say_not_taken(job);
    case NOT_WRITTEN:
        fl__say_error(FL__CODE_FILE, "the request cannot be written in %s: %s", job->path, job->answer.why);
        fl__say_fact("do", "correct that, or use the data directory of another node");
        return FL__EXIT_REFUSED;
    case FL_PASSWORD_RESET_NO_USER:
        fl__say_error(FL__CODE_NODE_REFUSED, "there is no user %s; nothing was changed",
                      job->file.request.user);
        fl__say_fact("do", "to create this user as an administrator, add --all-rights");
        return FL__EXIT_REFUSED;
    case FL_PASSWORD_RESET_UNAVAILABLE:
        fl__say_error(FL__CODE_NO_LEADER, "the node in %s cannot write to the cluster; nothing was changed",
                      job->path);
        fl__say_fact("now", "%s", job->answer.why[0] != '\0' ? job->answer.why : "its log has the reason");
        fl__say_fact("do", "start a majority of the nodes, and run this command again");
        fl__say_fact("", "if a majority is permanently lost, first: fairlead help recover");
        return FL__EXIT_NO_QUORUM;
    case FL_PASSWORD_RESET_REFUSED:
        fl__say_error(FL__CODE_NODE_REFUSED, "the password was not changed: %s", job->answer.why);
        return FL__EXIT_REFUSED;
    default:
        fl__say_error(FL__CODE_UNKNOWN, "the password may or may not have been changed: %s", job->answer.why);
        fl__say_fact("do", "run this command again; that is safe");
        return FL__EXIT_UNKNOWN;
    }
}

static int run_reset_password(const struct fl__command_line *call)
{
    struct job job = {.settings = &call->settings, .directory = -1};
    int code = make_request(&job);
    if (code == FL__EXIT_OK)
        code = open_directory(&job) ? say_result(&job, ask(&job)) : FL__EXIT_REFUSED;
    if (job.directory >= 0)
        (void)close(job.directory);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option reset_password_options[] = {
    {.name = "dir",
     .kind = FL__PATH,
     .value = "PATH",
     .initial = "./fairlead-data",
     .scope = FL__SCOPE_ENVIRONMENT,
     .help = "data directory of a node"},
    ROW_LOGIN("password-file", .help = "file with the new password"),
    ROW_LOGIN("user", .value = "NAME", .initial = "default", .help = "ACL user of the password"),
    {.name = "all-rights", .kind = FL__FLAG, .help = "also make this user an administrator, or create it"},
    ROW_TIMEOUT("30s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_reset_password = {
    .name = "reset-password",
    .arguments = "",
    .summary = "set a new password when the old one is lost",
    .options = reset_password_options,
    .run = run_reset_password,
    .notes =
        "Passwords that were set with ACL SETUSER are part of the cluster's data and of its backups. This command "
        "replaces them, and that of the nodes' --password-file, without a login. Run it on the "
        "machine of any one node, as the user who owns its data directory, or as root. That node and a "
        "majority must be running: start them if they are stopped. The change is replicated through the log, "
        "so it applies to all nodes. The request is removed afterwards, and cannot be replayed.\n\n"
        "The user keeps its permissions. With --all-rights it is enabled and gets all permissions; so do its "
        "certificates and open connections. To leave all users as they are, create a new one: --user NAME "
        "--all-rights.\n\n"
        "Exit: 0 done, 1 refused, 3 there is no quorum, 4 the node is not running, 5 done, but the user is "
        "off, 6 the outcome is unknown.",
};
