/* cli_doctor_values_test.c - `doctor` names each member whose password file or eviction option differs from
 * the cluster's, and says what takes effect when. */
#include "keyspace/entry/levels.h"
#include "support/doctor_exam.h"
#include "support/test.h"

#include <ctype.h>

/* The node whose report `doctor` reads. */
static struct fl__vitals *informant_of(struct fl__exam *exam)
{
    return &exam->survey.views[0].vitals;
}

static const char *word_of(char letter)
{
    static const char *const words[] = {
        ['A'] = "agreed",  ['L'] = "leaving", ['D'] = "added", ['H'] = "held", ['I'] = "invalid",
        ['J'] = "invalid", ['R'] = "revoked", ['-'] = "none",  ['?'] = ""};
    return words[toupper(letter)];
}

/* Each letter is a voter and its file, as in word_of(). Equal letters are equal passwords. A small letter is
 * a witness. */
static struct fl__exam *make_files(const char *letters)
{
    struct fl__exam *exam = make_exam((unsigned)strlen(letters));
    struct fl__vitals *informant = informant_of(exam);
    for (unsigned k = 0; letters[k] != '\0'; k++) {
        struct fl__member_values *values = &informant->values[k];
        snprintf(values->password, sizeof values->password, "%s", word_of(letters[k]));
        values->password_group = isalpha(letters[k]) ? (uint64_t)toupper(letters[k]) : 0;
        exam->survey.views[k].is_witness = islower(letters[k]);
        exam->survey.views[k].level = FL__AGREEMENT_LEVEL;
    }
    snprintf(informant->policy, sizeof informant->policy, "allkeys-lru");
    snprintf(informant->evicted_databases, sizeof informant->evicted_databases, "all");
    informant->evicts = true;
    return exam;
}

static struct fl__exam *lower_level(struct fl__exam *exam)
{
    for (unsigned k = 0; k < exam->survey.count; k++)
        exam->survey.views[k].level = FL__AGREEMENT_LEVEL - 1;
    return exam;
}

static void assert_gravity(enum fl__gravity gravity)
{
    assert_int_equal(findings.list[0].gravity, gravity);
}

/* ---------------------------------------------------------------------------------------------- passwords */

TEST(test_equal_files_and_unknown_members_are_no_finding)
{
    ASSERT_FOUND(make_files("AAA"), 0);
    ASSERT_FOUND(make_files("---"), 0);
    ASSERT_FOUND(make_files("III"), 0); /* It is about to be agreed. */
    ASSERT_FOUND(lower_level(make_files("???")), 0);
    ASSERT_FOUND(lower_level(make_files("H??")), 0);
    ASSERT_FOUND(lower_level(make_files("DDD")), 0);
}

TEST(test_the_password_of_a_minority_names_the_voters_that_must_change)
{
    ASSERT_FOUND(make_files("AAI"), 4042);
    assert_says("n1 and n2 have the cluster's password");
    assert_says("n3 has a password that the cluster has not agreed on");
    assert_says("when a majority of the voters runs with it: 1 of n1 and n2 must");
    ASSERT_FOUND(make_files("AIIJ?"), 4042);
    assert_says("n2 and n3 have a password that");
    assert_says("1 of n1, n4 and n5 must");
    assert_says("2 of n1, n2, n3 and n5 must");
    assert_says("not known for n5");
    ASSERT_FOUND(make_files("AAD"), 4042);
    assert_says("n3 has a password that is valid because ACL SETUSER");
}

TEST(test_a_learner_has_no_vote)
{
    struct fl__exam *exam = make_files("AAAII");
    exam->survey.views[3].voter = exam->survey.views[4].voter = false;
    ASSERT_FOUND(exam, 4042);
    assert_says("2 of n1, n2 and n3 must");
}

TEST(test_only_a_data_node_keeps_a_replaced_password_valid)
{
    ASSERT_FOUND(make_files("AAL"), 4042);
    assert_says("stays valid while it is in the file of n3");
    ASSERT_FOUND(make_files("AAl"), 4042);
    assert_says("n3 has a replaced password");
    assert_says("a witness keeps none valid");
}

TEST(test_missing_and_revoked_files_are_named)
{
    ASSERT_FOUND(make_files("A-A"), 4042);
    assert_says("n2 has no password file");
    assert_says("restart n2 with --password-file");
    struct fl__exam *open = make_files("I--");
    informant_of(open)->has_never_had_password = true;
    ASSERT_FOUND(open, 4042);
    assert_says("all data is open without a login on n2 and n3");
    ASSERT_FOUND(make_files("AAr"), 4047);
    assert_says("n3 has a password that ACL SETUSER, requirepass or reset-password has revoked");
    struct fl__exam *exam = make_files("---");
    informant_of(exam)->has_agreed_password = true;
    ASSERT_FOUND(exam, 4046);
    assert_says("ACL SETUSER default nopass");
    assert_gravity(FL__HINT);
}

TEST(test_below_the_level_a_file_waits_for_the_end_of_the_upgrade)
{
    ASSERT_FOUND(lower_level(make_files("III")), 4042);
    assert_says("does not take effect before `fairlead upgrade finish`");
}

static struct fl__exam *make_spare(const char *letters, uint64_t added_count, uint64_t leaving_count)
{
    struct fl__exam *exam = make_files(letters);
    informant_of(exam)->spare_added_count = added_count;
    informant_of(exam)->spare_leaving_count = leaving_count;
    return exam;
}

TEST(test_valid_passwords_that_no_file_has_are_reported)
{
    ASSERT_FOUND(make_spare("AAA", 1, 0), 4046);
    assert_says("'<PASSWORD'");
    assert_gravity(FL__WARNING);
    ASSERT_FOUND(make_spare("---", 1, 0), 4046);
    assert_gravity(FL__HINT);
    ASSERT_FOUND(make_spare("AAA", 0, 1), 4046);
    assert_gravity(FL__HINT);
    /* The file of an older node may have the password. */
    ASSERT_FOUND(lower_level(make_spare("HH?", 0, 1)), 0);
    ASSERT_FOUND(lower_level(make_spare("HH?", 1, 0)), 4046);
    assert_says("not known for n3");
    assert_gravity(FL__HINT);
}

TEST(test_nopass_is_reported_only_beside_a_file)
{
    for (int has_file = 0; has_file < 2; has_file++) {
        struct fl__exam *exam = make_files(has_file ? "-R-" : "---");
        informant_of(exam)->has_nopass = true;
        ASSERT_FOUND(exam, has_file ? 4046 : 0);
    }
    assert_says("shows nopass, and n2 has a password file");
}

TEST(test_a_node_that_is_not_ready_is_no_informant)
{
    struct fl__exam *exam = make_files("AAI");
    struct fl__view *views = exam->survey.views;
    memcpy(views[1].vitals.values, views[0].vitals.values, sizeof views[0].vitals.values);
    memset(views[0].vitals.values, 0, sizeof views[0].vitals.values);
    views[1].ready = false;
    fl__survey_judge(&exam->survey);
    fl__rules_apply(exam, &findings);
    free(exam);
    assert_false(fl__findings_include(&findings, 4042, 0));
}

/* ----------------------------------------------------------------------------------------------- eviction */

static struct fl__member_values *set_policy(struct fl__exam *exam, unsigned member, const char *policy)
{
    struct fl__member_values *values = &informant_of(exam)->values[member];
    snprintf(values->policy, sizeof values->policy, "%s", policy);
    return values;
}

TEST(test_the_option_of_a_minority_is_named)
{
    struct fl__exam *exam = make_files("AAA");
    set_policy(exam, 0, "allkeys-lru");
    set_policy(exam, 2, "noeviction");
    ASSERT_FOUND(exam, 4048);
    assert_says("n3 has the option maxmemory-policy noeviction");
    assert_says("1 of n1 and n2 must");
    assert_says("no eviction starts on n3");
    assert_gravity(FL__WARNING);
    exam = make_files("AAa");
    memcpy(set_policy(exam, 2, "allkeys-lru")->databases, "1", sizeof "1");
    ASSERT_FOUND(exam, 4048);
    assert_says("n3 has the option maxmemory-policy allkeys-lru maxmemory-databases 1");
}

TEST(test_the_option_of_a_majority_waits_only_for_the_level)
{
    for (int is_below = 0; is_below < 2; is_below++) {
        struct fl__exam *exam = make_files("---");
        set_policy(exam, 0, "volatile-lru");
        set_policy(exam, 1, "volatile-lru");
        ASSERT_FOUND(is_below ? lower_level(exam) : exam, is_below ? 4048 : 0);
    }
    assert_says("does not take effect before `fairlead upgrade finish`");
}

TEST(test_an_option_that_config_set_has_overridden_is_a_hint)
{
    struct fl__exam *exam = make_files("---");
    for (unsigned k = 0; k < 3; k++)
        set_policy(exam, k, "volatile-lru")->are_options_taken = true;
    ASSERT_FOUND(exam, 4048);
    assert_says("n1, n2 and n3 have the option");
    assert_says("config set maxmemory-policy volatile-lru");
    assert_gravity(FL__HINT);
}
