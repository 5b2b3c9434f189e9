/* accept_file.c - leaves the operator's consent in a data directory: see accept_file.h. */
#include "cli/admin/accept_file.h"

#include "base/acceptance.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/ownership.h"
#include "cli/show/stored.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LOOK_US 20000u
#define REPORT "logs how many recorded results have changed"

bool fl__accept_file_fits(const char *directory)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/identity", directory);
    return access(path, F_OK) == 0 || errno == EACCES;
}

static int say_not_written(const char *directory, int error)
{
    fl__say_error(FL__CODE_FILE, "nothing was changed: no file can be created in %s", directory);
    fl__say_fact("now", "%s", strerror(error));
    fl__say_fact("do", "correct that, or run this command as the user who runs the member");
    return FL__EXIT_REFUSED;
}

static int say_not_taken(const char *directory, fl_index entry)
{
    fl__say_error(FL__CODE_NOT_SKIPPED,
                  "nothing was changed: the member in %s does not wait at entry %" PRIu64, directory, entry);
    fl__say_fact("do", "if it waits for an operator, its log names the entry and the command");
    return FL__EXIT_REFUSED;
}

int fl__accept_file_leave(const char *directory, fl_index entry, fl_time_us timeout_us)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" FL__ACCEPTANCE_PREFIX "%" PRIu64, directory, entry);
    if (!fl__ownership_assume(directory, "identity"))
        return FL__EXIT_REFUSED;
    const int file = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    if (file < 0)
        return say_not_written(directory, errno);
    (void)close(file);

    const fl_time_us until = fl__now() + timeout_us;
    while (access(path, F_OK) == 0) {
        if (!fl__stored_is_in_use(directory)) {
            printf("done: start the new program. If it waits at entry %" PRIu64 ", it goes on, and " REPORT
                   "\n",
                   entry);
            return FL__EXIT_OK;
        }
        /* Of this command and the member, only one can delete the file. */
        if (fl__now() >= until && unlink(path) == 0)
            return say_not_taken(directory, entry);
        fl__pause(LOOK_US);
    }
    printf("done: the member has accepted, and " REPORT "\n");
    return FL__EXIT_OK;
}
