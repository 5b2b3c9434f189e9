/* The configuration file, and other text files, as people write and save them. */
#include "base/config_line.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "support/command_line.h"

/* Reads a file with this text; what was said is in ear->heard. */
static bool read_config(struct fl__command_line *call, const char *text, struct ear *ear)
{
    char path[64];
    write_file(path, text);
    bool good = SERVE(call, ear, "--config", path);
    unlink(path);
    return good;
}

static void test_the_file_has_comments_blanks_and_lists_over_several_lines(void **state)
{
    (void)state;
    struct fl__command_line call;
    struct ear ear;
    assert_true(read_config(&call,
                            "# a comment\n; another\n\nlisten=127.0.0.1:1  ; the rest\ninsecure = on\n"
                            "bootstrap = n1=a:1,\n    n2=b:2,\n\tn3=c:3\nname = n1\n",
                            &ear));
    assert_string_equal(fl__settings_text(&call.settings, "listen"), "127.0.0.1:1");
    assert_string_equal(fl__settings_text(&call.settings, "bootstrap"), "n1=a:1,n2=b:2,n3=c:3");
    assert_true(fl__settings_flag(&call.settings, "insecure"));
    fl__settings_release(&call.settings);
}

/* What a file's settings are, told by name; its text may hold zeros. */
static void expect_settings(const char *text, size_t size, const char *const *expected)
{
    struct fl__command_line call;
    struct ear ear;
    char path[64];
    write_bytes(path, text, size);
    bool good = SERVE(&call, &ear, "--config", path);
    unlink(path);
    if (!good)
        fail_msg("refused: %s", ear.heard);
    for (; expected[0] != NULL; expected += 2)
        assert_string_equal(fl__settings_text(&call.settings, expected[0]), expected[1]);
    fl__settings_release(&call.settings);
}

#define EXPECT(text, ...) expect_settings(text, sizeof(text) - 1, (const char *const[]){__VA_ARGS__, NULL})

static void test_a_comment_may_follow_a_value_and_quotes_are_no_part_of_one(void **state)
{
    (void)state;
    EXPECT("dir = /data  # comment\nname = n1 ; too", "dir", "/data", "name", "n1");
    EXPECT("dir = /a#b;c\n", "dir", "/a#b;c");
    EXPECT("dir = \"/my data\"\nname = 'n1' # \"quoted\"\n", "dir", "/my data", "name", "n1");
    EXPECT("dir = \"/a # b ; c\" # d\n", "dir", "/a # b ; c");
    EXPECT("dir = '/a ; \"b\\' \n", "dir", "/a ; \"b\\");
    EXPECT("dir = \"\\\"a\\\\ b\\c\"\n", "dir", "\"a\\ b\\c");
    EXPECT("dir = /it's # \"mine\"\n", "dir", "/it's");
    EXPECT("# dir = \"/a\n; it's = \"\nname = n1\n", "name", "n1");
    EXPECT("bootstrap = 'n1=a:1,' # one\n  \"n2=b:2\" # two\n", "bootstrap", "n1=a:1,n2=b:2");
}

static void test_a_line_that_is_indented_is_a_line_like_any_other(void **state)
{
    (void)state;
    EXPECT("name = n1\n  listen = a:1\n\tdir = /d\n", "name", "n1", "listen", "a:1", "dir", "/d");
    EXPECT("  name = n1\nbootstrap = n1=a:1,\n\n  # more\n  n2=b:2\n  dir = /d\n", "bootstrap",
           "n1=a:1,n2=b:2", "dir", "/d");
}

static void test_each_list_of_members_may_continue_and_no_other_value(void **state)
{
    (void)state;
    for (const struct fl__option *option = fl__options_serve; option->name != NULL; option++)
        assert_int_equal(fl__config_is_list(fl__bytes_of(option->name)), option->kind == FL__MEMBERS);
    EXPECT("members = n1=a:1,\n  dir=b:2\n", "members", "n1=a:1,dir=b:2");
    EXPECT("dir = /a,\n  name: n1\n", "dir", "/a,", "name", "n1");
}

/* As Notepad saves it. */
static void test_the_file_may_have_a_byte_order_mark_and_crlf(void **state)
{
    (void)state;
    EXPECT("\xef\xbb\xbfname = n1\r\ndir = '/数据'\r\n", "name", "n1", "dir", "/数据");
}

static void test_a_file_that_is_no_text_is_refused_by_what_it_is(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        size_t size;
        const char *heard;
    } cases[] = {
        {"name = n1\ndir = /caf\xe9\n", 22, "line 2 is not in UTF-8"},
        {"# \xca\xfd\xbe\xdd\n", 7, "line 1 is not in UTF-8"}, /* GBK, in a comment. */
        {"x\xe2\x82", 3, "line 1 is not in UTF-8"},
        {"name = n1\n\0", 11, "line 2 is in UTF-16, or is not text"},
        {"\xff\xfex\0", 4, "line 1 is in UTF-16"},
        {"\0x\0\n", 4, "line 1 is in UTF-16"},
        {"\r\n# old\rname = n1\n", 18, "line 2 ends in a carriage return"},
        {"name = n1\r", 10, "line 1 ends in a carriage return"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct fl__command_line call;
        struct ear ear;
        char path[64];
        write_bytes(path, cases[i].text, cases[i].size);
        assert_false(SERVE(&call, &ear, "--config", path));
        assert_says(ear.heard, cases[i].heard);
        assert_says(ear.heard, "do     save it ");
        assert_says(ear.heard, path);
        unlink(path);
        fl__settings_release(&call.settings);
    }
}

static void test_a_file_that_cannot_be_read_is_told_in_the_systems_words(void **state)
{
    (void)state;
    struct fl__command_line call;
    struct ear ear;
    assert_false(SERVE(&call, &ear, "--config", "/tmp"));
    assert_says(ear.heard,
                "the configuration file /tmp cannot be read [FL1003]\n  now    Is a directory\n  do     ");
    fl__settings_release(&call.settings);
    begin_listening(&ear);
    assert_null(fl__read_password("/nonexistent"));
    assert_says(stop_listening(&ear), "No such file or directory\n  do     ");
}

/* Of a password no byte means anything but itself. */
static void test_a_password_is_the_bytes_of_the_first_line(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        size_t size;
        const char *password;
    } cases[] = {{"secret\r\nmore\n", 13, "secret"},
                 {"\xef\xbb\xbfs\xc3\xa9\r\n", 8, "s\xc3\xa9"},
                 {"s\xe9# x", 5, "s\xe9# x"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char path[64];
        write_bytes(path, cases[i].text, cases[i].size);
        char *password = fl__read_password(path);
        assert_string_equal(password, cases[i].password);
        free(password);
        unlink(path);
    }
}

static void test_a_password_file_in_utf_16_is_refused(void **state)
{
    (void)state;
    /* The last two have Chinese characters, and no zero byte. */
    static const char files[][5] = {"\xff\xfes\0", "s\0\n\0", "\xff\xfe\xc6\x5b", "\xfe\xff\x5b\xc6"};
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct ear ear;
        char path[64];
        write_bytes(path, files[i], 4);
        begin_listening(&ear);
        assert_null(fl__read_password(path));
        assert_says(stop_listening(&ear), "is in UTF-16, or is not text\n  do     save it as UTF-8");
        assert_null(fl__reread_password(path, NULL));
        unlink(path);
    }
}

static void test_lines_in_redis_words_are_for_the_server_to_check(void **state)
{
    (void)state;
    struct fl__command_line call;
    struct ear ear;
    assert_true(read_config(&call, "redis.hz = 20 ; often\nname = n1\nredis.syslog-ident =\n", &ear));
    assert_int_equal(call.settings.redis_count, 2);
    assert_string_equal(call.settings.redis[0].name, "hz");
    assert_string_equal(call.settings.redis[0].value, "20");
    assert_int_equal(call.settings.redis_lines[1], 3);
    assert_string_equal(call.settings.redis[1].value, "");
    fl__settings_release(&call.settings);
}

static void test_a_mistake_in_the_file_is_named_with_its_line(void **state)
{
    (void)state;
    static const struct {
        const char *text, *line, *what;
    } mistakes[] = {
        {"name = n1\nlisten = nowhere\n", "line 2", "\"nowhere\""},
        {"name = n1\nlisen = a:1\n", "line 2", "listen"},
        {"name = n1\nname = n2\n", "line 2", "second time"},
        {"[server]\nname = n1\n", "line 1", "[server]"},
        {"name = n1\n  [empty]\n", "line 2", "[empty]"},
        {"\n\nno equals sign\n", "line 3", "NAME = VALUE"},
        {"listen 127.0.0.1:7600\n", "line 1", "NAME = VALUE"},
        {"dir # = /data\n", "line 1", "NAME = VALUE"},
        {"check = yes\n", "line 1", "check"},
        {"config = x\n", "line 1", "config"},
        {"bootstrap = a=b:1,\n", "", "comma"},
        {"bootstrap = n1=a:1\n  n2=b:2\n", "line 2", "end that line with a comma"},
        {"dir = \"/data\n", "line 1", "must end with"},
        {"dir = \xc2\xa0/data\n", "line 1", "U+00A0"},
        {"dir = d\xe3\x80\x80# wide\n", "line 1", "U+3000"},
        {"dir = \xe2\x80\x9c/data\xe2\x80\x9d\n", "line 1", "U+201C"},
        {"dir = \"a\xc2\xa0z\"\n\xef\xbb\xbfweb = off\n", "line 2", "U+FEFF"},
        {"dir = \"/my\" data\n", "line 1", "must end with"},
        {"listen =\n", "line 1", "listen"},
        {"redis.hz = 1\nredis.HZ = 2\n", "line 2", "second time"},
    };
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        struct fl__command_line call;
        struct ear ear;
        assert_false(read_config(&call, mistakes[i].text, &ear));
        assert_says(ear.heard, mistakes[i].line);
        assert_says(ear.heard, mistakes[i].what);
        fl__settings_release(&call.settings);
    }
}

static void test_a_line_may_have_any_length(void **state)
{
    (void)state;
    char text[2000] = "dir = ";
    memset(text + 6, 'x', sizeof text - 7);
    EXPECT(text, "dir", text + 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_file_has_comments_blanks_and_lists_over_several_lines),
        cmocka_unit_test(test_a_comment_may_follow_a_value_and_quotes_are_no_part_of_one),
        cmocka_unit_test(test_a_line_that_is_indented_is_a_line_like_any_other),
        cmocka_unit_test(test_each_list_of_members_may_continue_and_no_other_value),
        cmocka_unit_test(test_the_file_may_have_a_byte_order_mark_and_crlf),
        cmocka_unit_test(test_a_file_that_is_no_text_is_refused_by_what_it_is),
        cmocka_unit_test(test_a_file_that_cannot_be_read_is_told_in_the_systems_words),
        cmocka_unit_test(test_a_password_is_the_bytes_of_the_first_line),
        cmocka_unit_test(test_a_password_file_in_utf_16_is_refused),
        cmocka_unit_test(test_lines_in_redis_words_are_for_the_server_to_check),
        cmocka_unit_test(test_a_mistake_in_the_file_is_named_with_its_line),
        cmocka_unit_test(test_a_line_may_have_any_length),
    };
    forget_environment();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
