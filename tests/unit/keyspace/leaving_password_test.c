/* leaving_password_test.c - a reset of the default user's passwords also revokes those in their overlap. */
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_rule.h"
#include "keyspace/acl/file_passwords.h"
#include "support/test.h"

static struct fl__file_rule agree_on(struct fl__user *user, const char *password)
{
    struct fl__file_rule rule = {.standing = FL__PASSWORD_IS_AGREED};
    fl__sha256_text(fl__bytes_of(password), rule.hash);
    assert_true(fl__user_apply_file_rule(user, &rule));
    return rule;
}

TEST(test_resetpass_and_nopass_revoke_a_leaving_password)
{
    static const char *const resets[] = {"resetpass", "nopass", "reset"};
    for (size_t k = 0; k < sizeof resets / sizeof *resets; k++) {
        struct fl__user *user = fl__user_create(fl__bytes_of(FL__ACL_DEFAULT), 0);
        assert_true(user != NULL && fl__user_convert(user, 0));
        const struct fl__file_rule replaced = agree_on(user, "old"), agreed = agree_on(user, "new");
        assert_int_equal(fl__user_standing(user, replaced.hash), FL__PASSWORD_IS_LEAVING);
        assert_null(fl__user_set(user, fl__bytes_of(resets[k])));
        assert_int_equal(fl__user_standing(user, replaced.hash), FL__PASSWORD_IS_REVOKED);
        assert_int_equal(fl__user_standing(user, agreed.hash), FL__PASSWORD_IS_REVOKED);
        fl__user_destroy(user);
    }
}
