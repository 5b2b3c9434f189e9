/* rules_passwords.c - doctor's rules that compare the password files with each other, and with the passwords
 * that the nodes accept for the default user. base/status_fields.inc explains the tags. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"

#include <inttypes.h>
#include <string.h>

#define TAG_SIZE 16

static bool has_tags(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->answers && view->vitals.password_tag[0] != '\0' && !fl__survey_is_gone(survey, view);
}

static void report_differences(const struct fl__survey *survey, struct fl__findings *out)
{
    const struct fl__view *first = NULL;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!has_tags(survey, view))
            continue;
        if (first == NULL)
            first = view;
        /* Tags of different terms have different keys. */
        if (view->term != first->term || strcmp(view->vitals.password_tag, first->vitals.password_tag) == 0)
            continue;
        fl__finding_add(out, FL__WARNING, FL__CODE_PASSWORDS, "the nodes have different passwords");
        fl__finding_say(out, "now", "the password of %s differs from that of %s", fl__view_name(view),
                        fl__view_name(first));
    }
    if (!fl__findings_include(out, FL__CODE_PASSWORDS, 0))
        return;
    fl__finding_say(out, "then", "an old password stays valid as long as one file has it");
    fl__finding_say(out, "do",
                    "put the same password into the --password-file of all nodes; they need no restart. "
                    "Where CONFIG SET requirepass has changed it, set it back in the same way");
}

static void report_refused_files(const struct fl__survey *survey, struct fl__findings *out)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!view->answers || !view->ready || !view->vitals.is_password_refused ||
            fl__survey_is_gone(survey, view))
            continue;
        fl__finding_add(out, FL__WARNING, FL__CODE_REFUSED_PASSWORD,
                        "the password in a password file is not valid");
        fl__finding_say(out, "now", "%s ignores its file, because of %s", fl__view_name(view),
                        view->vitals.is_password_overridden
                            ? "CONFIG SET requirepass"
                            : "a revocation by ACL SETUSER or reset-password");
    }
    if (!fl__findings_include(out, FL__CODE_REFUSED_PASSWORD, 0))
        return;
    fl__finding_say(out, "do",
                    "write a valid password to the file. Or, if the file's password is safe, add it: "
                    "ACL SETUSER default '>PASSWORD'");
}

/* Whether a file has the password, or an earlier node than `view` accepts it too. */
static bool is_accounted_for(const struct fl__survey *survey, const struct fl__view *view, const char *tag)
{
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++) {
        if (!has_tags(survey, other))
            continue;
        if (!other->vitals.is_password_overridden && strcmp(other->vitals.password_tag, tag) == 0)
            return true;
        if (other < view && other->ready && strstr(other->vitals.password_tags, tag) != NULL)
            return true;
    }
    return false;
}

/* Reports the passwords with this sign that no file has. Returns their number. */
static unsigned report_spare(const struct fl__survey *survey, char sign, enum fl__gravity gravity,
                             struct fl__findings *out)
{
    unsigned count = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const char *tags = view->vitals.password_tags;
        if (!has_tags(survey, view) || !view->ready || view->term != survey->views[survey->leader].term)
            continue;
        for (size_t k = 0; k < strlen(tags) / (1 + TAG_SIZE); k++) {
            char tag[TAG_SIZE + 1] = "";
            memcpy(tag, tags + k * (1 + TAG_SIZE) + 1, TAG_SIZE);
            if (tags[k * (1 + TAG_SIZE)] != sign || is_accounted_for(survey, view, tag))
                continue;
            if (count++ == 0)
                fl__finding_add(out, gravity, FL__CODE_SPARE_PASSWORD, "%s",
                                sign == '+' ? "a valid password is in no password file"
                                            : "a replaced password is still valid");
            fl__finding_say(out, "now",
                            "no file of an answering node has password %zu of the %" PRIu64
                            " that ACL GETUSER default lists on %s",
                            k + 1, view->vitals.password_count, fl__view_name(view));
        }
    }
    return count;
}

/* Reports the first node that accepts more passwords than it has tags for. */
static void report_untagged(const struct fl__survey *survey, struct fl__findings *out)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const uint64_t count = view->vitals.password_count;
        const uint64_t tag_count = strlen(view->vitals.password_tags) / (1 + TAG_SIZE);
        if (!has_tags(survey, view) || !view->ready)
            continue;
        if (count > tag_count) {
            fl__finding_add(out, FL__WARNING, FL__CODE_SPARE_PASSWORD,
                            "more passwords are valid than doctor can compare with the files");
            fl__finding_say(out, "now",
                            "the last %" PRIu64 " of the %" PRIu64
                            " that ACL GETUSER default lists on %s are unchecked",
                            count - tag_count, count, fl__view_name(view));
            fl__finding_say(out, "do", "revoke those that no client needs: ACL SETUSER default '!HASH'");
            return;
        }
        if (count == 0 && view->vitals.has_password_file && !view->vitals.is_password_refused) {
            fl__finding_add(out, FL__WARNING, FL__CODE_SPARE_PASSWORD,
                            "the user default needs no password, despite a password file");
            fl__finding_say(out, "now", "ACL GETUSER default shows nopass on %s", fl__view_name(view));
            fl__finding_say(out, "do", "require the file's password: ACL SETUSER default '>PASSWORD'");
            return;
        }
    }
}

void fl__rules_passwords(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    bool has_files = false;
    report_differences(survey, out);
    report_refused_files(survey, out);
    if (survey->leader >= survey->count)
        return;
    for (unsigned k = 0; k < survey->count; k++)
        has_files |= survey->views[k].answers && survey->views[k].vitals.has_password_file;
    if (report_spare(survey, '+', has_files ? FL__WARNING : FL__HINT, out) > 0)
        fl__finding_say(
            out, "do",
            "if clients are to use it, write it to the --password-file of all nodes. Otherwise revoke it: "
            "ACL SETUSER default '<PASSWORD', or '!HASH'");
    if (report_spare(survey, '-', FL__HINT, out) > 0)
        fl__finding_say(out, "then", "it ends by itself after --password-overlap");
    report_untagged(survey, out);
}
