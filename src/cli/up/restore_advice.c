/* restore_advice.c - words the advice of `up --restore`: see restore_advice.h. */
#include "cli/up/restore_advice.h"

#include "cli/common/advice.h"
#include "cli/common/message.h"
#include "cli/common/verb.h"
#include "cli/local/process.h"
#include "cli/up/ports.h"
#include "cli/up/up.h"

#include <unistd.h>

#define DIRECTORY_SIZE 32

static void choose_new_directory(char out[DIRECTORY_SIZE])
{
    snprintf(out, DIRECTORY_SIZE, "fairlead-copy");
    for (unsigned number = 2; access(out, F_OK) == 0; number++)
        snprintf(out, DIRECTORY_SIZE, "fairlead-copy-%u", number);
}

/* The same restore, with a directory and ports of its own. */
static void say_copy_command(const struct up *up, unsigned count)
{
    const struct fl__command_line *call = up->call;
    const struct fl__settings *settings = &call->settings;
    char command[FL__ADVICE_SIZE], directory[DIRECTORY_SIZE];
    unsigned port = (unsigned)fl__settings_number(settings, "port");
    if (!fl__settings_given(settings, "port") || port == up->cluster.port)
        port = fl__ports_suggest(up->cluster.port, count);
    choose_new_directory(directory);
    snprintf(command, sizeof command, "%s up %u%s%s", call->program, count,
             up->wanted.has_witness ? " --witness" : "", fl__settings_flag(settings, "tls") ? " --tls" : "");
    fl__advice_option(settings, "restore", command, sizeof command);
    fl__advice_option(settings, "before", command, sizeof command);
    fl__advice_option(settings, "cluster", command, sizeof command);
    fl__text_append(command, sizeof command, " ", "--dir %s --port %u", directory, port);
    for (unsigned k = 0; k < call->rest_count; k++)
        fl__text_append(command, sizeof command, k == 0 ? " -- " : " ", "%s", FL__SHELL_WORD(call->rest[k]));
    fl__say_fact("do", "to restore a copy beside it: %s", command);
}

void fl__restore_advice_say_occupied(const struct up *up, unsigned count, const char *fresh)
{
    const struct fl__cluster *cluster = &up->cluster;
    const bool is_running = fl__process_running(cluster) > 0;
    fl__say_error(FL__CODE_OTHER_SHAPE, "the cluster in %s has data already", cluster->shown);
    fl__say_fact("now", "that cluster %s, and nothing was changed", is_running ? "is running" : "is stopped");
    say_copy_command(up, count);
    fl__say_fact("or", "to DELETE ALL DATA of that cluster, and to restore in its place:");
    if (is_running)
        fl__say_fact("", "%s down --dir %s", up->call->program, cluster->word);
    fl__say_fact("", "%s", fresh);
}

void fl__restore_advice_say_closed(const struct up *up)
{
    const char *source = fl__settings_text(&up->call->settings, "restore");
    fl__say_error(FL__CODE_NODE_REFUSED, "the source of %s asked for a password, so its copy needs one too",
                  source);
    fl__say_fact("now", "no copy was left in %s", up->cluster.shown);
    fl__say_fact(
        "do",
        "write a password of your choice to a file, and repeat this command with: %s--password-file FILE",
        up->call->rest != NULL ? "" : "-- ");
}

void fl__restore_advice_say_revoked(const struct up *up)
{
    const struct fl__cluster *cluster = &up->cluster;
    const char *name = cluster->nodes[0].name, *file = up->asker.password_file;
    fl__say_error(FL__CODE_NODE_REFUSED, "the source has revoked the password in --password-file");
    fl__say_fact("now", "%s keeps running, but neither clients nor other nodes can use that password", name);
    fl__say_fact("do", "write another password to the file. Or make this one the only valid password:");
    fl__say_fact("", "%s reset-password --dir %s/%s --password-file %s", up->call->program, cluster->word,
                 name, FL__SHELL_WORD(file != NULL ? file : "FILE"));
    fl__say_fact("then", "%s up --dir %s", up->call->program, cluster->word);
}
