/* rules_passwords.c - doctor's rules that compare the members' password files with each other, and with the
 * passwords of the default user. base/status_fields.inc explains the words for a file's password. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/doctor/local_values.h"

#include <inttypes.h>
#include <string.h>

/* The members whose file the informant describes with this word. */
static uint32_t find_files(const struct fl__reported_values *values, const char *word)
{
    uint32_t members = 0;
    for (unsigned k = 0; k < values->survey->count; k++)
        members |= (uint32_t)(strcmp(values->of[k].password, word) == 0) << k;
    return members & values->known;
}

/* The members that have the same password as the first of `members`, which must not be empty. */
static uint32_t find_group(const struct fl__reported_values *values, uint32_t members)
{
    const uint64_t number = values->of[__builtin_ctz(members)].password_group;
    uint32_t group = 0;
    for (unsigned k = 0; k < values->survey->count; k++)
        group |= (uint32_t)(values->of[k].password_group == number) << k;
    return group & members;
}

static uint32_t find_usable_files(const struct fl__reported_values *values)
{
    return values->known & ~find_files(values, "none") & ~find_files(values, "revoked");
}

/* ---------------------------------------------------------------------------------------- different files */

/* The members whose file has the cluster's password. The password of a majority is about to be agreed. */
static uint32_t find_current_files(const struct fl__reported_values *values)
{
    if (!values->has_level) {
        const uint32_t held = find_files(values, "held");
        return held != 0 && find_group(values, held) == held ? held : 0;
    }
    for (uint32_t left = find_usable_files(values); left != 0; left &= ~find_group(values, left)) {
        if (fl__reported_values_is_majority(values, find_group(values, left)))
            return find_group(values, left);
    }
    return find_files(values, "agreed");
}

static void say_leaving(const struct fl__reported_values *values, uint32_t group, struct fl__findings *out)
{
    const struct fl__member_names names = fl__reported_values_names(values, group);
    const uint32_t data_nodes = group & ~values->witnesses;
    fl__finding_say(out, "now", "%s %s a replaced password", names.text, names.has);
    if (data_nodes != 0)
        fl__finding_say(out, "",
                        "that password stays valid while it is in the file of %s, and then for "
                        "--password-overlap",
                        fl__reported_values_names(values, data_nodes).text);
    else
        fl__finding_say(out, "", "that password ends after --password-overlap: a witness keeps none valid");
}

/* Describes members that share a password other than the cluster's. */
static void say_group(const struct fl__reported_values *values, uint32_t group, struct fl__findings *out)
{
    const struct fl__member_names names = fl__reported_values_names(values, group);
    if (group & find_files(values, "leaving")) {
        say_leaving(values, group, out);
    } else if (group & find_files(values, "added")) {
        fl__finding_say(out, "now", "%s %s a password that is valid because ACL SETUSER has added it",
                        names.text, names.has);
        fl__reported_values_say_when(values, group, "the change to that password", out);
    } else if (group & find_files(values, "invalid")) {
        fl__finding_say(out, "now", "%s %s a password that the cluster has not agreed on", names.text,
                        names.has);
        fl__reported_values_say_when(values, group, "that password", out);
    } else {
        fl__finding_say(out, "now", "%s %s one of the valid passwords", names.text, names.has);
    }
}

static void report_differences(const struct fl__reported_values *values, struct fl__findings *out)
{
    const uint32_t usable = find_usable_files(values), without = find_files(values, "none");
    const uint32_t current = find_current_files(values);
    if (usable == 0 || (without == 0 && usable == current))
        return;
    const bool are_alike = without == 0 && find_group(values, usable) == usable;
    if (are_alike && (usable & find_files(values, "added")))
        return; /* Below the level, no password is agreed. This one is valid all the same. */
    fl__finding_add(out, FL__WARNING, FL__CODE_PASSWORDS, "%s",
                    are_alike ? "the password of a file is not the cluster's"
                              : "the nodes have different password files");
    struct fl__member_names names = fl__reported_values_names(values, current);
    if (current != 0)
        fl__finding_say(out, "now", "%s %s the cluster's password", names.text, names.has);
    for (uint32_t left = usable & ~current; left != 0; left &= ~find_group(values, left))
        say_group(values, find_group(values, left), out);
    names = fl__reported_values_names(values, without);
    if (without != 0)
        fl__finding_say(out, "now", "%s %s no password file, and so no vote on the password", names.text,
                        names.has);
    const uint32_t open = values->informant->vitals.has_never_had_password ? without & ~values->witnesses : 0;
    if (open != 0)
        fl__finding_say(out, "", "the cluster has no password yet, so all data is open without a login on %s",
                        fl__reported_values_names(values, open).text);
    fl__reported_values_say_unknown(values, out);
    if (without != 0)
        fl__finding_say(out, "do", "restart %s with --password-file", names.text);
    fl__finding_say(out, without != 0 ? "" : "do",
                    "put the same password into the --password-file of all nodes, including witnesses. "
                    "A node reads a changed file without a restart");
}

static void report_revoked_files(const struct fl__reported_values *values, struct fl__findings *out)
{
    const uint32_t revoked = find_files(values, "revoked");
    const struct fl__member_names names = fl__reported_values_names(values, revoked);
    if (revoked == 0)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_REFUSED_PASSWORD,
                    "the password in a password file is not valid");
    fl__finding_say(out, "now",
                    "%s %s a password that ACL SETUSER, requirepass or reset-password has revoked",
                    names.text, names.has);
    fl__finding_say(out, "then", "it stays revoked, even if all files have it");
    fl__finding_say(out, "do",
                    "write a valid password to the file. Or, if the file's password is safe, add it: "
                    "ACL SETUSER default '>PASSWORD'");
}

/* ---------------------------------------------------------------------------------- passwords in no file */

static bool has_files(const struct fl__reported_values *values)
{
    return find_files(values, "none") != values->known;
}

/* Whether a member runs whose file is unknown, and may have any password. */
static bool has_unseen_file(const struct fl__reported_values *values)
{
    for (unsigned k = 0; k < values->survey->count; k++)
        if ((values->unknown >> k & 1) && values->survey->views[k].is_up)
            return true;
    return false;
}

static void report_added(const struct fl__reported_values *values, struct fl__findings *out)
{
    const uint64_t count = values->informant->vitals.spare_added_count;
    if (count == 0)
        return;
    fl__finding_add(out, has_files(values) && !has_unseen_file(values) ? FL__WARNING : FL__HINT,
                    FL__CODE_SPARE_PASSWORD, "a valid password is in no password file");
    fl__finding_say(out, "now",
                    "no file has %" PRIu64 " of the passwords that were added to the user default", count);
    fl__reported_values_say_unknown(values, out);
    fl__finding_say(out, "then",
                    "an added password stays valid until it is revoked, whatever the files have");
    fl__finding_say(
        out, "do",
        "if clients are to use it, write it to the --password-file of all nodes. Otherwise revoke "
        "it: ACL SETUSER default '<PASSWORD', or '!HASH' with a hash from ACL GETUSER default");
}

static void report_leaving(const struct fl__reported_values *values, struct fl__findings *out)
{
    const uint64_t count = values->informant->vitals.spare_leaving_count;
    if (count == 0 || has_unseen_file(values))
        return;
    fl__finding_add(out, FL__HINT, FL__CODE_SPARE_PASSWORD, "a replaced password is still valid");
    fl__finding_say(out, "now",
                    "no file of a data node has %" PRIu64 " of the passwords that files had earlier", count);
    fl__reported_values_say_unknown(values, out);
    fl__finding_say(out, "then", "%s",
                    values->has_level
                        ? "it ends by itself after --password-overlap, unless it is the last valid password"
                        : "it may stay valid until --password-overlap after `fairlead upgrade finish`");
}

static void report_dropped_files(const struct fl__reported_values *values, struct fl__findings *out)
{
    if (has_files(values) || has_unseen_file(values) || !values->informant->vitals.has_agreed_password)
        return;
    fl__finding_add(out, FL__HINT, FL__CODE_SPARE_PASSWORD, "no node has a password file any more");
    fl__finding_say(out, "now", "the cluster keeps the password that the files had");
    fl__reported_values_say_unknown(values, out);
    fl__finding_say(out, "do",
                    "give the nodes their --password-file again. Or, to remove the password: "
                    "ACL SETUSER default nopass");
}

static void report_nopass(const struct fl__reported_values *values, struct fl__findings *out)
{
    const struct fl__member_names names =
        fl__reported_values_names(values, values->known & ~find_files(values, "none"));
    if (!has_files(values))
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_SPARE_PASSWORD,
                    "the user default needs no password, despite a password file");
    fl__finding_say(out, "now", "ACL GETUSER default shows nopass, and %s %s a password file", names.text,
                    names.has);
    fl__finding_say(out, "then", "nopass stays, whatever the files have");
    fl__finding_say(out, "do",
                    "require the file's password: ACL SETUSER default '>PASSWORD'. Or start the nodes "
                    "without --password-file");
}

void fl__rules_passwords(const struct fl__exam *exam, struct fl__findings *out)
{
    struct fl__reported_values values;
    if (!fl__reported_values_find(&exam->survey, &values))
        return;
    if (values.informant->vitals.has_nopass) {
        report_nopass(&values, out);
        return;
    }
    report_differences(&values, out);
    report_revoked_files(&values, out);
    report_added(&values, out);
    report_leaving(&values, out);
    report_dropped_files(&values, out);
}
