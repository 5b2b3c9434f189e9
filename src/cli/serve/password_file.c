/* password_file.c - the password file of a running node: see password_file.h. */
#include "cli/serve/password_file.h"

#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/text_file.h"
#include "cli/serve/member_list.h"
#include "cli/serve/serve_log.h"
#include "client/client.h"
#include "io/file_fingerprint.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define QUIET_US 50000u /* A changed file is read when it has stayed the same for so long. */

/* The white space stays a part of the password, because clients may already send it. */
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
    if (begins || ends)
        fl__serve_log(
            log, FL_LOG_WARN,
            "the password in %s %s%s%s with a space or a tab, which is a part of the password: clients "
            "that leave it out get WRONGPASS. If that is not intended, remove it on all nodes",
            fl__settings_text(settings, "password-file"), begins ? "begins" : "",
            begins && ends ? " and " : "", ends ? "ends" : "");
}

/* The password of a file that has changed, to be freed. NULL: the node keeps its password. */
static char *read_change(struct fl__password_file *file, const char *path)
{
    const uint64_t found = fl__file_fingerprint(path);
    if (found == file->seen)
        return NULL;
    fl__pause(QUIET_US);
    struct fl__text_fault fault = {0};
    char *password = fl__reread_password(path, &fault);
    struct stat facts = {0};
    (void)stat(path, &facts);
    if (fl__file_fingerprint(path) != found) {
        free(password);
        return NULL;
    }
    if (password != NULL) {
        file->seen = found;
        file->was_unfinished = facts.st_ino == file->unfinished;
        file->unfinished = (size_t)facts.st_size == strlen(password) ? facts.st_ino : 0;
    } else if (found != file->unreadable && fault.cause != NULL) {
        fl__serve_log(file->log, FL_LOG_WARN, "keeps its password: line %u of %s %s; %s", fault.line, path,
                      fault.cause, fault.remedy);
    } else if (found != file->unreadable) {
        fl__serve_log(file->log, FL_LOG_WARN, "keeps its password: it cannot read one from %s now", path);
    }
    file->unreadable = found;
    return password;
}

static void on_posted(void *context)
{
    struct fl__password_file *file = context;
    struct fl_server *server = *file->server;
    if (server != NULL && fl_server_change_password(server, file->next, file->was_unfinished) != FL_OK) {
        fl__serve_log(file->log, FL_LOG_ERROR, "keeps its password: the one in %s has more than 512 bytes",
                      fl__settings_text(file->settings, "password-file"));
        free(file->next);
    } else {
        free(file->current);
        file->current = file->next;
        if (file->list->listed.login.is_shown)
            fl__member_list_show_login(file->list, file->current);
    }
    file->next = NULL;
    __atomic_store_n(&file->is_posted, false, __ATOMIC_RELEASE);
}

void fl__password_file_look(struct fl__password_file *file)
{
    const char *path = fl__settings_text(file->settings, "password-file");
    if (path == NULL || __atomic_load_n(&file->is_posted, __ATOMIC_ACQUIRE))
        return;
    if (file->next == NULL)
        file->next = read_change(file, path);
    if (file->next == NULL)
        return;
    __atomic_store_n(&file->is_posted, true, __ATOMIC_RELEASE);
    if (fl_io_uv_post(file->io, on_posted, file) != FL_OK)
        __atomic_store_n(&file->is_posted, false, __ATOMIC_RELEASE);
}
