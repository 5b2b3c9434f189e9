/* node_access.c - reads the login for nodes from options and files, and takes over Ctrl-C while nodes are
 * asked. */
#include "cli/common/node_access.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/text_file.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>

#define RENEWED_SIZE 1024 /* Room for a password that is read again. */

/* Takes the text over. NULL: the line is empty, or the text is NULL. */
static char *keep_first_line(char *text)
{
    if (text != NULL)
        text[strcspn(text, "\n")] = '\0';
    if (text == NULL || text[0] != '\0')
        return text;
    free(text);
    return NULL;
}

char *fl__read_password(const char *path)
{
    char *text = fl__text_file_read(FL__CODE_FILE, "password", path, FL__TEXT_BYTES);
    if (text == NULL || (text = keep_first_line(text)) != NULL)
        return text;
    fl__say_error(FL__CODE_FILE, "the password file %s has an empty first line", path);
    fl__say_fact("do", "write the password there, and nothing else");
    return NULL;
}

char *fl__reread_password(const char *path, struct fl__text_fault *fault)
{
    return keep_first_line(fl__text_file_reread(path, FL__TEXT_BYTES, fault));
}

bool fl__read_tls_keys(struct fl_tls_keys **out, const struct fl_tls_files *files)
{
    struct fl_error_report report;
    if (fl_tls_keys_load(out, files, &report) == FL_OK)
        return true;
    fl__say_report(FL__CODE_FILE, report.text);
    return false;
}

/* A certificate is shown where nodes encrypt, and these are known by who signs them. */
static bool read_keys(struct fl__asker *asker, const struct fl__settings *settings)
{
    const struct fl_tls_files files = {fl__settings_text(settings, "tls-cert"),
                                       fl__settings_text(settings, "tls-key"),
                                       fl__settings_text(settings, "tls-ca")};
    if (files.ca == NULL && files.certificate == NULL && files.key == NULL)
        return true;
    if (files.ca != NULL && (files.certificate == NULL) == (files.key == NULL))
        return fl__read_tls_keys(&asker->keys, &files);
    fl__say_error(FL__CODE_CONTRADICTION, "--tls-cert and --tls-key go together, and need --tls-ca");
    fl__say_fact("do",
                 "give all three; or --tls-ca alone, with --password-file if the nodes have a password");
    return false;
}

static void renew_password(const struct fl__asker *asker)
{
    char *password = fl__reread_password(asker->password_file, NULL);
    if (password != NULL && strlen(password) < RENEWED_SIZE && strcmp(password, asker->password) != 0)
        memcpy(asker->password, password, strlen(password) + 1);
    free(password);
}

bool fl__asker_use_password(struct fl__asker *asker, char *password, const char *path)
{
    asker->password = password != NULL ? realloc(password, strlen(password) + RENEWED_SIZE) : NULL;
    if (asker->password == NULL) {
        free(password);
        return false;
    }
    free(asker->password_file);
    asker->password_file = strdup(path);
    asker->renew_password = asker->password_file != NULL ? renew_password : NULL;
    return true;
}

bool fl__asker_init(struct fl__asker *asker, const struct fl__settings *settings)
{
    *asker = (struct fl__asker){.timeout = fl__settings_number(settings, "timeout"),
                                .user = fl__settings_text(settings, "user")};
    if (fl__settings_find(settings, "group") != NULL)
        asker->group = fl__settings_text(settings, "group");
    if (!read_keys(asker, settings))
        return false;
    const char *file = fl__settings_text(settings, "password-file");
    return file == NULL || fl__asker_use_password(asker, fl__read_password(file), file);
}

void fl__asker_drop_password(struct fl__asker *asker)
{
    free(asker->password);
    free(asker->password_file);
    asker->password = asker->password_file = NULL;
    asker->renew_password = NULL;
}

void fl__asker_release(struct fl__asker *asker)
{
    fl__asker_drop_password(asker);
    fl_tls_keys_release(asker->keys);
    asker->keys = NULL;
}

int fl__interrupts(void)
{
    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGINT);
    if (sigprocmask(SIG_BLOCK, &mask, NULL) != 0)
        return -1;
    return signalfd(-1, &mask, SFD_CLOEXEC | SFD_NONBLOCK);
}
