/* remedy.c - builds the commands and options in advice, so that they work as they are printed. */
#include "cli/query/remedy.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/local/cluster.h"
#include "cli/query/survey.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

char *fl__remedy_options(const struct fl__survey *survey, char out[FL__REMEDY_SIZE])
{
    out[0] = '\0';
    if (survey->scope.settings != NULL)
        fl__advice_cluster(survey->scope.settings, out, FL__REMEDY_SIZE);
    return out;
}

/* With --node, a command no longer takes the password and the CA from a local cluster's directory. */
static void add_local_login(const struct fl__settings *settings, char out[FL__REMEDY_SIZE])
{
    struct fl__cluster cluster;
    char path[PATH_MAX];
    const char *directory = fl__settings_text(settings, "dir");
    const bool is_open = fl__cluster_open(&cluster, directory, false, false) == FL__EXIT_OK && cluster.exists;
    const bool lacks_authority = fl__settings_text(settings, "tls-ca") == NULL ||
                                 (is_open && fl__cluster_ignores_tls_variables(&cluster, settings));
    if (is_open && cluster.serves_tls && lacks_authority) {
        snprintf(path, sizeof path, "%s/tls/ca.crt", directory);
        fl__text_append(out, FL__REMEDY_SIZE, "", " --tls-ca %s", FL__SHELL_WORD(path));
    }
    const bool needs_password = is_open && fl__settings_text(settings, "password-file") == NULL;
    for (unsigned k = 0; needs_password && k < cluster.serve_count; k++) {
        const char *option = cluster.serve[k], *file = "";
        if (strcmp(option, "--password-file") == 0 && k + 1 < cluster.serve_count)
            file = cluster.serve[k + 1];
        else if (strncmp(option, "--password-file=", strlen("--password-file=")) == 0)
            file = strchr(option, '=') + 1;
        if (file[0] != '\0')
            fl__text_append(out, FL__REMEDY_SIZE, "", " --password-file %s", FL__SHELL_WORD(file));
    }
    fl__cluster_close(&cluster);
}

char *fl__remedy_options_at(const struct fl__survey *survey, const struct fl__view *view,
                            char out[FL__REMEDY_SIZE])
{
    char word[FL_ADDRESS_MAX * 4];
    snprintf(out, FL__REMEDY_SIZE, " --node %s", fl__shell_word(view->address, word, sizeof word));
    if (survey->scope.settings == NULL)
        return out;
    fl__advice_login(survey->scope.settings, out, FL__REMEDY_SIZE);
    if (!survey->scope.is_named)
        add_local_login(survey->scope.settings, out);
    return out;
}

static const struct fl__view *find_contact(const struct fl__survey *survey, const struct fl__view *joiner)
{
    const struct fl__view *leader = fl__survey_leading(survey);
    if (leader != NULL && leader != joiner && !leader->is_witness)
        return leader;
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].answers && &survey->views[i] != joiner && !survey->views[i].is_witness)
            return &survey->views[i];
    return NULL;
}

char *fl__remedy_contact(const struct fl__survey *survey, const struct fl__view *joiner,
                         char out[FL_ADDRESS_MAX])
{
    const struct fl__view *contact = find_contact(survey, joiner);
    const bool is_known = contact != NULL && contact->peer[0] != '\0';
    return fl__shell_word(is_known ? contact->peer : "HOST:PORT", out, FL_ADDRESS_MAX);
}

char *fl__remedy_advertise(const char *peer, char out[FL__REMEDY_SIZE])
{
    char host[FL_ADDRESS_MAX], word[FL_ADDRESS_MAX * 4];
    if (fl_address_split(peer, host, NULL) == 0)
        snprintf(host, sizeof host, "HOST");
    snprintf(out, FL__REMEDY_SIZE, "if its --peer listens on all interfaces, it also needs: --advertise %s",
             fl__shell_word(host, word, sizeof word));
    return out;
}

/* `tls init` keeps ca.key beside ca.crt. False: the command's CA file has no key beside it. */
static bool find_authority(const struct fl__survey *survey, char directory[PATH_MAX])
{
    char key[PATH_MAX + 8];
    if (survey->scope.settings == NULL)
        return false;
    const char *file = fl__settings_text(survey->scope.settings, "tls-ca");
    const char *slash = file != NULL ? strrchr(file, '/') : NULL;
    if (file == NULL)
        snprintf(directory, PATH_MAX, "%s/tls", fl__settings_text(survey->scope.settings, "dir"));
    else if (slash == NULL)
        snprintf(directory, PATH_MAX, ".");
    else
        snprintf(directory, PATH_MAX, "%.*s", (int)(slash - file), file);
    snprintf(key, sizeof key, "%s/ca.key", directory);
    return access(key, F_OK) == 0;
}

char *fl__remedy_renew(const struct fl__survey *survey, const char *name, char out[FL__REMEDY_SIZE])
{
    char directory[PATH_MAX], word[FL__REMEDY_SIZE / 4], program[FL__WORD_SIZE];
    const bool is_here = find_authority(survey, directory);
    fl__program(program);
    snprintf(
        out, FL__REMEDY_SIZE, "%s%.1024s tls init --renew%s%s --dir %s",
        is_here
            ? ""
            : "get a new certificate from the CA. If `tls init` made it, run in the directory of ca.key: ",
        program, name != NULL ? " " : "", name != NULL ? name : "",
        is_here ? fl__shell_word(directory, word, sizeof word) : ".");
    return out;
}

bool fl__remedy_has_expired(const struct fl__view *view)
{
    return !view->answers &&
           (view->problem.tls == FL__TLS_EXPIRED || view->problem.tls == FL__TLS_CA_EXPIRED);
}

bool fl__remedy_is_drained(const struct fl__survey *survey, const struct fl__view *view)
{
    const bool is_drained =
        view->answers ? view->drained : view->takes_no_clients && view->problem.cause != FL__CAUSE_TLS;
    return is_drained && !fl__survey_is_gone(survey, view) && strcmp(view->kind, "leaving") != 0;
}
