/* advice.c - commands in advice, as the shell of whoever reads them would run them.
 *
 * Texts say `fairlead status`. Often the shell does not find `fairlead`: a program that was built and not
 * installed is called by its path. Then the advice has that path, so that it can be pasted as it stands. */
#include "cli/common/advice.h"

#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OWN_NAME "fairlead"

/* Characters that no shell treats in a way of its own. */
#define PLAIN_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:,@%+=-"

char *fl__shell_word(const char *text, char *out, size_t size)
{
    size_t used = 0;
    if (text[0] != '\0' && text[strspn(text, PLAIN_CHARACTERS)] == '\0') {
        snprintf(out, size, "%s", text);
        return out;
    }
    fl_assert(size > 8);
    out[used++] = '\'';
    for (; *text != '\0' && used + 6 < size; text++) {
        if (*text == '\'')
            used += (size_t)snprintf(out + used, size - used, "'\\''");
        else
            out[used++] = *text;
    }
    out[used++] = '\'';
    out[used] = '\0';
    return out;
}

/* Finds the first program of this name in $PATH. */
static bool find_program(const char *name, struct stat *found)
{
    const char *path = getenv("PATH");
    while (path != NULL && *path != '\0') {
        char file[PATH_MAX];
        int length = (int)strcspn(path, ":");
        snprintf(file, sizeof file, "%.*s/%s", length, path, name);
        if (length > 0 && access(file, X_OK) == 0 && stat(file, found) == 0 && S_ISREG(found->st_mode))
            return true;
        path += length + (path[length] == ':');
    }
    return false;
}

bool fl__shell_finds(const char *name)
{
    struct stat found;
    return find_program(name, &found);
}

/* Whether the first program of our name in $PATH is this one. */
static bool shell_finds_us(void)
{
    struct stat own, found;
    return stat("/proc/self/exe", &own) == 0 && find_program(OWN_NAME, &found) &&
           found.st_dev == own.st_dev && found.st_ino == own.st_ino;
}

static bool has_own_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL && strcmp(slash + 1, OWN_NAME) == 0;
}

void fl__program(char out[FL__WORD_SIZE])
{
    char path[PATH_MAX] = OWN_NAME;
    int error = errno; /* It is often what is said next. */
    if (has_own_name(program_invocation_name)) {
        snprintf(path, sizeof path, "%s", program_invocation_name);
    } else { /* `up` gives its nodes the name alone. */
        ssize_t size = readlink("/proc/self/exe", path, sizeof path - 1);
        path[size > 0 ? size : 0] = '\0';
    }
    fl__shell_word(has_own_name(path) && !shell_finds_us() ? path : OWN_NAME, out, FL__WORD_SIZE);
    errno = error;
}

/* Whether a command begins here: "fairlead status", "fairlead COMMAND". The program's name has this size. */
static bool is_command(const char *text, const char *at, size_t name_size)
{
    char word[32];
    if (at > text && (isalnum((unsigned char)at[-1]) || strchr("/_.-", at[-1]) != NULL))
        return false;
    if (at[name_size] != ' ')
        return false;
    at += name_size + 1;
    snprintf(word, sizeof word, "%.*s", (int)strspn(at, "abcdefghijklmnopqrstuvwxyzCOMAND"), at);
    if (strcmp(word, "COMMAND") == 0)
        return true;
    for (const struct fl__verb *verb = fl__verb_first(); verb != NULL; verb = fl__verb_next(verb))
        if (strcmp(verb->name, word) == 0 || fl__verb_is_of_group(verb, word))
            return true;
    return false;
}

char *fl__advice(const char *text, char *out, size_t size)
{
    char program[FL__WORD_SIZE];
    size_t used = 0;
    fl__program(program);
    for (const char *at = text; *at != '\0' && used + 1 < size;) {
        if (strncmp(at, OWN_NAME, strlen(OWN_NAME)) == 0 && is_command(text, at, strlen(OWN_NAME))) {
            used += (size_t)snprintf(out + used, size - used, "%s", program);
            at += strlen(OWN_NAME);
        } else {
            out[used++] = *at++;
        }
    }
    out[used < size ? used : size - 1] = '\0';
    return out;
}

/* Where the text's last command begins, if that has options; otherwise NULL. */
static const char *find_command(const char *text)
{
    char program[FL__WORD_SIZE];
    const char *last = NULL;
    fl__program(program);
    for (const char *at = strstr(text, program); at != NULL; at = strstr(at + 1, program))
        if ((at == text || at[-1] == ' ') && is_command(text, at, strlen(program)))
            last = at;
    return last != NULL && strstr(last, " --") != NULL ? last : NULL;
}

void fl__print_advice(FILE *out, const char *text, unsigned left, unsigned width)
{
    const char *command = width > 0 && left + fl__text_width(text) > width ? find_command(text) : NULL;
    char *before = command != NULL && command > text ? strndup(text, (size_t)(command - text) - 1) : NULL;
    if (before != NULL) {
        fl__print_hanging(out, before, left, width);
        fprintf(out, "\n%*s%s", (int)left, "", command);
    } else {
        fl__print_hanging(out, text, left, command != NULL ? 0 : width);
    }
    free(before);
}

char *fl__advice_option(const struct fl__settings *settings, const char *name, char *out, size_t size)
{
    const struct fl__option *option = fl__settings_find(settings, name);
    /* What the environment says holds for the next command too. */
    if (option != NULL && settings->values[option - settings->options].origin == FL__FROM_COMMAND_LINE)
        fl__text_append(out, size, "", " --%s %s", name, FL__SHELL_WORD(fl__settings_text(settings, name)));
    return out;
}

char *fl__advice_local(const struct fl__settings *settings, char *out, size_t size)
{
    const char *nodes = getenv("FAIRLEAD_NODE");
    const bool has_directory =
        fl__settings_find(settings, "dir") != NULL && fl__settings_text(settings, "dir") != NULL;
    if (nodes == NULL || nodes[0] == '\0' || !has_directory)
        return fl__advice_option(settings, "dir", out, size);
    fl__text_append(out, size, "", " --dir %s", FL__SHELL_WORD(fl__settings_text(settings, "dir")));
    return out;
}

char *fl__advice_cluster(const struct fl__settings *settings, char *out, size_t size)
{
    fl__advice_option(settings, "node", out, size);
    fl__advice_option(settings, "dir", out, size);
    return fl__advice_login(settings, out, size);
}

char *fl__advice_login(const struct fl__settings *settings, char *out, size_t size)
{
    static const char *const names[] = {"group", "password-file", "user", "tls-ca", "tls-cert", "tls-key"};
    for (size_t k = 0; k < sizeof names / sizeof names[0]; k++)
        fl__advice_option(settings, names[k], out, size);
    return out;
}

/* ----------------------------------------------------------------------------------------------- machines */

/* Whether the directory has an entry whose name ends with `suffix`. */
static bool has_entry(const char *root, const char *directory, const char *suffix)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s%s", root, directory);
    DIR *stream = opendir(path);
    if (stream == NULL)
        return errno ==
               EACCES; /* Somebody has restricted the directory, which an unused one does not need. */
    bool is_found = false;
    for (const struct dirent *entry; !is_found && (entry = readdir(stream)) != NULL;) {
        const size_t size = strlen(entry->d_name);
        is_found = entry->d_name[0] != '.' && size > strlen(suffix) &&
                   strcmp(entry->d_name + size - strlen(suffix), suffix) == 0;
    }
    closedir(stream);
    return is_found;
}

bool fl__machine_has_deployed_node(const char *root)
{
    return has_entry(root, "/etc/fairlead", ".conf") || has_entry(root, "/var/lib/fairlead", "");
}
