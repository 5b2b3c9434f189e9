/* acl_state_test.c - users as a part of the state: changed by entries, the same on each node and in each
 * picture of it; and entries checked by the rights that their user has where they stand. */
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_file.h"
#include "keyspace/acl/acl_text.h"
#include "keyspace/acl/file_passwords.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/snapshot_load.h"
#include "keyspace/store/snapshot_write.h"
#include "keyspace/store/state_hash.h"
#include "support/store_log.h"
#include "support/test.h"

/* Applies a command of a user at a level; `name` NULL is the default user. "_" is a blank within a word. */
static const char *apply_as(struct log *log, const char *name, fl_index born, uint32_t level,
                            const char *command)
{
    static char answer[4096];
    char text[512] = "";
    struct fl__bytes args[WORDS_MAX];
    const struct fl__sender sender = {.name = fl__bytes_of(name != NULL ? name : ""), .born = born};
    const struct fl__context context = {
        .time_us = log->time_us, .level = level, .seed = 5, .index = ++log->index};
    snprintf(text, sizeof text, "%s", command);
    uint32_t count = split(text, args);
    for (char *blank = text; blank < text + sizeof text; blank++)
        *blank = *blank == '_' ? ' ' : *blank;
    size_t head = fl__payload_sender_size(&sender), size = head + fl__payload_command_size(args, count);
    char *data = malloc(size);
    fl__payload_sender_write(data, &sender);
    fl__payload_command_write(data + head, args, count);
    log->reply.size = 0;
    (void)!fl__store_apply(log->store, &context, (struct fl__bytes){data, size}, &log->reply);
    free(data);
    snprintf(answer, sizeof answer, "%.*s", (int)log->reply.size, log->reply.data);
    return answer;
}

static const char *tell(struct log *log, const char *command)
{
    return apply_as(log, NULL, 0, FL__ACL_LEVEL, command);
}

static void fill(struct log *log)
{
    assert_string_equal(tell(log, "set a x"), "+OK\r\n");
    assert_string_equal(tell(log, "acl setuser ann on nopass ~a* %R~b* &c +@all -del (~z_+get)"), "+OK\r\n");
    assert_string_equal(tell(log, "acl setuser bob ~* +@read"), "+OK\r\n");
    assert_string_equal(tell(log, "acl setuser default -dump +get|a"), "+OK\r\n");
}

struct picture {
    char *data;
    size_t size;
};

static struct picture take_picture(struct fl__store *store, size_t piece)
{
    struct picture picture = {0};
    int64_t got;
    assert_int_equal(fl__snapshot_write_begin(store), FL_OK);
    do {
        picture.data = realloc(picture.data, picture.size + piece);
        got = fl__snapshot_write_next(store, picture.data + picture.size, piece);
        assert_in_range(got, 0, piece);
        picture.size += (size_t)got;
    } while (got > 0);
    fl__snapshot_write_end(store);
    return picture;
}

static int load(struct fl__store *store, const struct picture *picture, size_t size, size_t piece)
{
    int error = fl__store_load(store, NULL, 0);
    for (size_t at = 0; at < size && error == FL_OK; at += piece)
        error = fl__store_load(store, picture->data + at, size - at < piece ? size - at : piece);
    return error != FL_OK ? error : fl__store_load(store, "", 0);
}

TEST(test_users_are_in_pictures_of_the_state)
{
    struct log log;
    log_begin(&log);
    fill(&log);
    for (size_t piece = 1; piece < 3000; piece = piece * 3 + 1) {
        struct picture picture = take_picture(log.store, piece);
        struct fl__store *loaded = fl__store_create(&fl__commands, 1);
        assert_int_equal(load(loaded, &picture, picture.size, piece), FL_OK);
        assert_int_equal(fl__store_hash(loaded), fl__store_hash(log.store));
        struct picture again = take_picture(loaded, 100);
        assert_int_equal(again.size, picture.size);
        assert_memory_equal(again.data, picture.data, picture.size);
        fl__store_destroy(loaded);
        free(picture.data);
        free(again.data);
    }
    log_end(&log);
}

static void expect_same_after_loading(struct fl__store *store)
{
    struct picture picture = take_picture(store, 1000);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    assert_int_equal(load(loaded, &picture, picture.size, 1000), FL_OK);
    const struct fl__user *user = fl__store_users(store)->plain, *again = fl__store_users(loaded)->plain;
    assert_int_equal(again->admits_unknown, user->admits_unknown);
    assert_int_equal(again->passwords.count, user->passwords.count);
    assert_int_equal(again->file_records.count, user->file_records.count);
    assert_int_equal(fl__store_hash(loaded), fl__store_hash(store));
    fl__store_destroy(loaded);
    free(picture.data);
}

TEST(test_random_rules_about_password_files_survive_a_snapshot)
{
    /* A sign, what follows the hash, and whether a date follows that. */
    static const struct {
        const char *sign, *ending;
        bool has_date;
    } forms[] = {{"#", ":new:", true},  {"#", ":old:", true}, {"#", ":revoked:", true},
                 {"#", ":keep", false}, {"!", "", false},     {"#", ":old:x", true},
                 {"#", ":new:", false}, {"!", ":file", false}};
    char command[160];
    uint32_t most = 0;
    for (unsigned seed = 1; seed <= 20; seed++) {
        struct log log;
        unsigned random = seed;
        log_begin(&log);
        for (unsigned step = 0; step < 80; step++) {
            const int form = step == 70 ? 7 : rand_r(&random) % 7; /* The last one can end the files. */
            const int hash = rand_r(&random) % 40, until = forms[form].has_date ? rand_r(&random) : 0;
            snprintf(command, sizeof command, "acl setuser default %s%064d%s%.0d", forms[form].sign, hash,
                     forms[form].ending, until);
            (void)apply_as(&log, NULL, 0, FL__FILE_RULES_LEVEL, command);
            expect_same_after_loading(log.store);
            const uint32_t count = fl__store_users(log.store)->plain->file_records.count;
            most = count > most ? count : most;
        }
        log_end(&log);
    }
    assert_int_equal(most, FL__FILE_RECORDS_MAX);
}

TEST(test_random_rules_about_holders_survive_a_snapshot)
{
    static const char *const forms[][2] = {
        {"#", ":held:1"}, {"#", ":held:2"}, {"!", ":held:1"}, {"#", ":old:7"},     {"#", ":revoked:0"},
        {"#", ""},        {"!", ""},        {"!", ":file"},   {"resetpass #", ""}, {"nopass #", ":held:3"}};
    char command[160];
    for (unsigned seed = 1; seed <= 20; seed++) {
        struct log log;
        unsigned random = seed;
        log_begin(&log);
        for (unsigned step = 0; step < 50; step++) {
            const char *const *form = forms[rand_r(&random) % 10];
            snprintf(command, sizeof command, "acl setuser default %s%064d%s", form[0], rand_r(&random) % 8,
                     form[1]);
            (void)apply_as(&log, NULL, 0, FL__AGREEMENT_LEVEL - 1, command);
            expect_same_after_loading(log.store);
        }
        assert_true(fl__store_users(log.store)->plain->tracks_files);
        log_end(&log);
    }
}

/* No password is both valid and revoked, at most one is agreed, and the user fits into its line. */
static void expect_sound_list(const struct fl__user *user)
{
    struct fl__file_record record;
    struct fl__bytes hash;
    struct fl__reply line;
    uint32_t agreed_count = 0;
    char mark;
    for (size_t at = 0; fl__text_list_next(&user->passwords, &at, &mark, &hash);) {
        agreed_count += mark == FL__PASSWORD_IS_AGREED;
        assert_false(fl__file_records_find(&user->file_records, hash.data, &record) &&
                     record.kind == FL__FILE_REVOKED);
    }
    assert_in_range(agreed_count, 0, 1);
    assert_int_equal(user->file_holders.count, 0);
    fl__reply_init(&line, 2, SIZE_MAX);
    fl__user_print_line(user, &line);
    assert_true(line.size <= fl__user_size(user));
    fl__reply_release(&line);
}

TEST(test_random_rules_before_and_after_the_conversion_survive_a_snapshot)
{
    /* The first five are for the lower level. A form that ends with a colon gets the number of changes. */
    static const char *const forms[][2] = {{"#", ":held:1"},
                                           {"#", ":old:9999999999"},
                                           {"#", ":old:7"},
                                           {"nopass #", ":held:2"},
                                           {"#", ":keep"},
                                           {"#", ""},
                                           {"!", ""},
                                           {"resetpass #", ""},
                                           {"nopass #", ":new:0"},
                                           {"#", ":agreed:"},
                                           {"#", ":agreed:"},
                                           {"#", ":agreed:"},
                                           {"!", ":leaving:"},
                                           {"!", ":leaving:"},
                                           {"!", ":leaving:"}};
    char command[160];
    uint32_t taken_count = 0;
    for (unsigned seed = 1; seed <= 60; seed++) {
        struct log log;
        unsigned random = seed;
        log_begin(&log);
        for (unsigned step = 0; step < 50; step++) {
            const bool has_level = step >= seed % 10;
            const char *const *form = forms[has_level ? 5 + rand_r(&random) % 10 : rand_r(&random) % 7];
            const bool has_number = form[1][0] != '\0' && form[1][strlen(form[1]) - 1] == ':';
            const int size = snprintf(command, sizeof command, "acl setuser default %s%064d%s", form[0],
                                      rand_r(&random) % (int)(4 + step / 4), form[1]);
            if (has_number)
                snprintf(command + size, sizeof command - (size_t)size, "%lld",
                         (long long)fl__store_users(log.store)->plain->password_changes);
            const char *reply = apply_as(&log, NULL, 0, FL__AGREEMENT_LEVEL - !has_level, command);
            taken_count += has_number && reply[0] == '+';
            expect_same_after_loading(log.store);
            if (has_level)
                expect_sound_list(fl__store_users(log.store)->plain);
        }
        log_end(&log);
    }
    assert_in_range(taken_count, 100, 3000);
}

TEST(test_below_their_level_the_rules_of_agreement_change_nothing)
{
    struct log log;
    char command[160];
    log_begin(&log);
    snprintf(command, sizeof command, "acl setuser default #%064d:agreed:0", 1);
    assert_non_null(strstr(apply_as(&log, NULL, 0, FL__AGREEMENT_LEVEL - 1, command), "64 characters"));
    assert_true(fl__users_are_untouched(fl__store_users(log.store)));
    assert_string_equal(apply_as(&log, NULL, 0, FL__AGREEMENT_LEVEL, command), "+OK\r\n");
    log_end(&log);
}

TEST(test_a_picture_that_is_cut_or_changed_is_refused)
{
    struct log log;
    log_begin(&log);
    fill(&log);
    struct picture picture = take_picture(log.store, 1000);
    struct fl__store *loaded = fl__store_create(&fl__commands, 1);
    for (size_t at = 0; at < picture.size; at++) {
        assert_int_not_equal(load(loaded, &picture, at, 1000), FL_OK);
        picture.data[at] ^= 1;
        assert_int_not_equal(load(loaded, &picture, picture.size, 1000), FL_OK);
        picture.data[at] ^= 1;
    }
    assert_int_equal(load(loaded, &picture, picture.size, 1000), FL_OK);
    /* Other entries from the first on: nobody but the default user is left. */
    assert_int_equal(fl__store_load(loaded, NULL, 0), FL_OK);
    struct log other = log;
    other.store = loaded;
    other.index = 0;
    assert_string_equal(tell(&other, "set a x"), "+OK\r\n");
    assert_true(fl__users_are_untouched(fl__store_users(loaded)));
    fl__store_destroy(loaded);
    free(picture.data);
    log_end(&log);
}

/* A store without users is what it was before there could be any: byte by byte, and by its hash. */
TEST(test_while_nobody_changes_users_nothing_of_them_is_written)
{
    struct log log;
    log_begin(&log);
    assert_string_equal(tell(&log, "set a x"), "+OK\r\n");
    uint64_t hash = fl__store_hash(log.store);
    struct picture before = take_picture(log.store, 1000);
    log.index--;
    assert_string_equal(tell(&log, "acl setuser ann on"), "+OK\r\n");
    assert_int_not_equal(fl__store_hash(log.store), hash);
    log.index--;
    assert_string_equal(tell(&log, "acl deluser ann"), ":1\r\n");
    assert_int_equal(fl__store_hash(log.store), hash);
    struct picture after = take_picture(log.store, 1000);
    assert_int_equal(after.size, before.size);
    assert_memory_equal(after.data, before.data, before.size);
    free(before.data);
    free(after.data);
    log_end(&log);
}

TEST(test_an_entry_has_the_rights_of_its_user_where_it_stands)
{
    struct log log;
    log_begin(&log);
    fill(&log);
    const fl_index ann = 2;
    assert_string_equal(apply_as(&log, "ann", ann, FL__ACL_LEVEL, "set a1 x"), "+OK\r\n");
    assert_non_null(strstr(apply_as(&log, "ann", ann, FL__ACL_LEVEL, "set b1 x"), "-NOPERM"));
    assert_non_null(strstr(apply_as(&log, "ann", ann, FL__ACL_LEVEL, "del a1"), "-NOPERM"));
    assert_non_null(strstr(apply_as(&log, "ann", ann + 1, FL__ACL_LEVEL, "set a1 y"), "-NOPERM"));
    assert_non_null(strstr(apply_as(&log, "eve", ann, FL__ACL_LEVEL, "set a1 y"), "-NOPERM"));
    assert_string_equal(tell(&log, "get a1"), "$1\r\nx\r\n");
    assert_string_equal(tell(&log, "acl setuser default -set"), "+OK\r\n");
    assert_non_null(strstr(tell(&log, "set a1 y"), "-NOPERM"));
    log_end(&log);
}

/* Members of an older version do not know such entries, and have to go on to the same state. */
TEST(test_below_their_level_entries_about_users_change_nothing)
{
    struct log log;
    log_begin(&log);
    const uint32_t before = FL__ACL_LEVEL - 1;
    assert_non_null(strstr(apply_as(&log, NULL, 0, before, "acl setuser ann on"), "-ERR"));
    assert_true(fl__users_are_untouched(fl__store_users(log.store)));
    assert_string_equal(tell(&log, "acl setuser ann on ~* +@all"), "+OK\r\n");
    assert_non_null(strstr(apply_as(&log, "ann", 2, before, "set a x"), "-ERR"));
    assert_non_null(strstr(apply_as(&log, NULL, 0, before, "acl deluser ann"), "-ERR"));
    assert_string_equal(tell(&log, "exists a"), ":0\r\n");
    assert_string_equal(apply_as(&log, "ann", 2, FL__ACL_LEVEL, "set a x"), "+OK\r\n");
    log_end(&log);
}

/* Whoever may see the log may not see by what passwords could be found. */
TEST(test_entries_are_shown_with_their_user_and_without_hashes)
{
    const struct fl__sender ann = {.name = fl__bytes_of("ann"), .born = 2};
    const struct fl__bytes args[] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), fl__bytes_of("bob"),
                                     fl__bytes_of("#5e88"), fl__bytes_of("+get")};
    char data[128], shown[128];
    size_t head = fl__payload_sender_size(&ann), size = head + fl__payload_command_size(args, 5);
    assert_in_range(size, 1, sizeof data);
    fl__payload_sender_write(data, &ann);
    fl__payload_command_write(data + head, args, 5);
    fl__payload_describe((struct fl__bytes){data, size}, shown, sizeof shown);
    assert_string_equal(shown, "USER ann; acl setuser bob #... +get");
}

TEST(test_users_have_a_limit)
{
    struct log log;
    char command[256];
    int count = 0;
    log_begin(&log);
    do {
        snprintf(command, sizeof command, "acl setuser u ~%0200d", count);
    } while (strcmp(tell(&log, command), "+OK\r\n") == 0 && ++count < 10000);
    assert_in_range(count, 250, 330);
    assert_non_null(strstr(tell(&log, command), "64 KiB"));
    assert_string_equal(tell(&log, "acl setuser other ~a"), "+OK\r\n");
    log_end(&log);
}
