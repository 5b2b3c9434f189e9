/* password_blanks.c - the warning of white space around a password.
 *
 * The white space stays a part of the password, because clients may already send it. */
#include "cli/serve/password_blanks.h"

#include "cli/common/settings.h"
#include "cli/serve/serve_log.h"

#include <string.h>

void fl__password_warn_of_blanks(const char *password, const struct fl__settings *settings,
                                 struct fl__serve_log *log)
{
    static const char *const blanks[] = {" ", "\t", "\xc2\xa0"};
    const size_t size = password != NULL ? strlen(password) : 0;
    bool begins = false, ends = false;
    for (size_t k = 0; k < sizeof blanks / sizeof *blanks; k++) {
        const size_t blank_size = strlen(blanks[k]);
        begins |= size >= blank_size && memcmp(password, blanks[k], blank_size) == 0;
        ends |= size >= blank_size && memcmp(password + size - blank_size, blanks[k], blank_size) == 0;
    }
    if (!begins && !ends)
        return;
    char line[768];
    (void)snprintf(
        line, sizeof line,
        "the password in %.400s %s with a space or a tab, which is a part of the password: clients that "
        "leave it out get WRONGPASS. If that is not intended, remove it on all nodes, and restart them",
        fl__settings_text(settings, "password-file"),
        !ends     ? "begins"
        : !begins ? "ends"
                  : "begins and ends");
    fl__serve_log_line(log, FL_LOG_WARN, line);
}
