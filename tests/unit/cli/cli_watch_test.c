/* `fairlead watch` without a node: reading and printing records, merging a listing, the list of nodes. */
#include "base/glob.h"
#include "base/random.h"
#include "cli/common/quote.h"
#include "cli/watch/watch_copy.h"
#include "cli/watch/watch_print.h"
#include "client/client.h"
#include "support/test.h"

#include <stdlib.h>
#include <string.h>

#define BYTES(text) ((struct fl__bytes){text, sizeof(text) - 1})

/* Makes a reply from words: "*N" begins an array, and any other word is a string. */
static void make_reply(struct fl__answer *answer, const char *words)
{
    struct fl__draft draft = {0};
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        const size_t size = strcspn(at, " ");
        if (at[0] == '*')
            fl__draft_begin(&draft, strtoul(at + 1, NULL, 10));
        else
            fl__draft_word(&draft, at, size);
        at += size;
    }
    *answer = (struct fl__answer){0};
    assert_true(fl__answer_add(answer, draft.bytes, draft.size));
    assert_int_equal(fl__answer_next(answer), FL__READ_WHOLE);
    fl__draft_release(&draft);
}

struct capture {
    struct fl__watch_output output;
    char *text;
    size_t size;
};

static void begin_capture(struct capture *capture, bool is_json)
{
    capture->output =
        (struct fl__watch_output){.file = open_memstream(&capture->text, &capture->size), .is_json = is_json};
    assert_non_null(capture->output.file);
}

static void expect_captured(struct capture *capture, const char *expected)
{
    fclose(capture->output.file);
    assert_string_equal(capture->text, expected);
    free(capture->text);
}

/* ------------------------------------------------------------------------------------------------ records */

TEST(test_an_id_is_two_numbers_or_one)
{
    static const char *const bad[] = {
        "", "-", "1-", "-1", "1-2-3", "$", "1-x", "1.5", "18446744073709551616"};
    char text[FL__WATCH_ID_SIZE];
    struct fl__stream_id id;
    for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++)
        assert_false(fl__watch_position_parse(fl__bytes_of(bad[k]), &id));
    assert_string_equal(fl__watch_id_text(FL__STREAM_ID_MAX, text),
                        "18446744073709551615-18446744073709551615");
    assert_true(fl__watch_position_parse(BYTES("1042-7969404648161280"), &id));
    assert_false(fl__watch_position_parse(BYTES("1042-796940464816128"), &id));
    assert_true(fl__watch_position_parse(BYTES("1042"), &id));
    assert_string_equal(fl__watch_id_text(id, text), "1042-0");
    assert_true(fl__watch_id_shares_epoch((struct fl__stream_id){1, 7 << 20},
                                          (struct fl__stream_id){2, (8 << 20) - 1}));
    assert_false(
        fl__watch_id_shares_epoch((struct fl__stream_id){1, 7 << 20}, (struct fl__stream_id){1, 8 << 20}));
}

static void expect_changes(const char *reply, bool is_json, const char *expected)
{
    struct fl__answer answer;
    struct capture capture;
    size_t place = 0;
    make_reply(&answer, reply);
    begin_capture(&capture, is_json);
    assert_true(fl__watch_records_find(&answer, &place));
    for (; place < answer.part_count; place = fl__part_after(&answer, place)) {
        struct fl__watch_record record;
        assert_true(fl__watch_record_parse(&answer, place, &record));
        fl__watch_print_change(&capture.output, &record);
    }
    expect_captured(&capture, expected);
    fl__answer_release(&answer);
}

TEST(test_a_change_is_one_line_that_shows_the_end_of_its_transaction)
{
    static const char reply[] = "*1 *2 feed *3 "
                                "*2 7-64 *10 key value op set type string value caf\xc3\xa9\n\x1b\xff left 1 "
                                "*2 7-65 *10 key h op set type hash newer field left 0 "
                                "*2 9-64 *6 key \"k\" op expired left 0";
    expect_changes(reply, false,
                   "7-64  more  set      \"value\"  string  \"caf\xc3\xa9\\n\\x1b\\xff\"\n"
                   "7-65  end   set      \"h\"  hash\n"
                   "9-64  end   expired  \"\\\"k\\\"\"\n");
    expect_changes(
        reply, true,
        "{\"event\":\"change\",\"id\":\"7-64\",\"op\":\"set\",\"key\":\"value\",\"type\":\"string\","
        "\"value\":\"caf\xc3\xa9\\u000a\\u001b\\udcff\",\"left\":1}\n"
        "{\"event\":\"change\",\"id\":\"7-65\",\"op\":\"set\",\"key\":\"h\",\"type\":\"hash\",\"left\":0}\n"
        "{\"event\":\"change\",\"id\":\"9-64\",\"op\":\"expired\",\"key\":\"\\\"k\\\"\",\"left\":0}\n");
}

TEST(test_an_entry_of_an_ordinary_stream_is_no_record)
{
    static const char *const replies[] = {
        "*2 7-1 *2 item 17",
        "*2 7-1 *4 key k op del",
        "*2 7-1 *6 key k op set left 0",
        "*2 7-1 *8 key k op del type string left 0",
        "*2 7-1 *6 key k op \x1b[2J left 0",
        "*2 7-1 *8 key k op set type \x1b[2J left 0",
        "*2 7-1 *6 key *0 op del left 0",
        "*3 7-1 *5 key k op del left 0",
        "*2 seven *6 key k op del left 0",
        "*1 7-1",
    };
    for (size_t k = 0; k < sizeof replies / sizeof replies[0]; k++) {
        struct fl__answer answer;
        struct fl__watch_record record;
        make_reply(&answer, replies[k]);
        assert_false(fl__watch_record_parse(&answer, 0, &record));
        fl__answer_release(&answer);
    }
}

TEST(test_only_a_stream_with_a_prefix_is_a_feed)
{
    struct fl__answer answer;
    struct fl__watch_info info;
    make_reply(&answer, "*4 last-generated-id 9-64 first-entry *2 1-1 *4 feed-prefix p feed-horizon 1-1");
    assert_false(fl__watch_info_parse(&answer, &info));
    fl__answer_release(&answer);
    make_reply(&answer, "*8 last-generated-id 9-64 feed-prefix p/ feed-values 1 feed-horizon 3-64");
    assert_true(fl__watch_info_parse(&answer, &info));
    assert_true(info.has_values && info.last.ms == 9 && info.horizon.ms == 3);
    assert_true(fl__bytes_equal(info.prefix, BYTES("p/")));
    fl__answer_release(&answer);
}

/* ----------------------------------------------------------------------------------------------- printing */

static void expect_listing(bool is_json, const char *expected)
{
    struct capture capture;
    begin_capture(&capture, is_json);
    fl__watch_print_compacted(&capture.output, (struct fl__stream_id){3, 64});
    fl__watch_print_list_begin(&capture.output, BYTES("p\0"));
    fl__watch_print_key(&capture.output, &(struct fl__watch_key){BYTES("p\0a"), BYTES("string"), BYTES("")});
    fl__watch_print_list_end(&capture.output, 1, (struct fl__stream_id){9, 64});
    expect_captured(&capture, expected);
}

TEST(test_a_listing_has_a_beginning_and_an_end_with_its_id)
{
    expect_listing(false, "# compacted: the changes after 3-64 are gone; a new listing replaces all keys\n"
                          "# listing of the keys that begin with \"p\\x00\"\n"
                          "key  \"p\\x00a\"  string  \"\"\n"
                          "# end of the listing: 1 key at ID 9-64\n");
    expect_listing(true, "{\"event\":\"compacted\",\"after\":\"3-64\"}\n"
                         "{\"event\":\"list-begin\",\"prefix\":\"p\\u0000\"}\n"
                         "{\"event\":\"key\",\"key\":\"p\\u0000a\",\"type\":\"string\",\"value\":\"\"}\n"
                         "{\"event\":\"list-end\",\"id\":\"9-64\",\"keys\":1}\n");
}

/* These are CSI, a change of the writing direction, an invisible tag, and an encoded surrogate. */
TEST(test_controls_beyond_ascii_are_escaped)
{
    static const unsigned char bytes[] = {0xc2, 0x9b, 0xe2, 0x80, 0xae, 0xf3,
                                          0xa0, 0x80, 0x81, 0xed, 0xb2, 0x80};
    const struct fl__bytes text = {(const char *)bytes, sizeof bytes};
    struct capture capture;
    begin_capture(&capture, false);
    fl__print_quoted(text, FL__QUOTE_UTF8, capture.output.file);
    fl__print_json_string(text, capture.output.file);
    expect_captured(&capture, "\"\\xc2\\x9b\\xe2\\x80\\xae\\xf3\\xa0\\x80\\x81\\xed\\xb2\\x80\""
                              "\"\\u009b\\u202e\\udb40\\udc01\\udced\\udcb2\\udc80\"");
}

/* ------------------------------------------------------------------------------------------------ listing */

TEST(test_a_pattern_matches_exactly_the_keys_with_its_prefix)
{
    static const char letters[] = {'a', '*', '?', '[', ']', '\\', '^', '-', '\0'};
    uint64_t random = fl__random_begin(41);
    for (unsigned round = 0; round < 20000; round++) {
        char prefix[4], key[5], pattern[2 * sizeof prefix + 1];
        const size_t prefix_size = fl__random_below(&random, sizeof prefix + 1),
                     key_size = fl__random_below(&random, sizeof key + 1);
        for (size_t k = 0; k < sizeof key; k++)
            key[k] = letters[fl__random_below(&random, sizeof letters)];
        for (size_t k = 0; k < sizeof prefix; k++)
            prefix[k] =
                *(fl__random_below(&random, 4) > 0 ? &key[k]
                                                   : &letters[fl__random_below(&random, sizeof letters)]);
        uint64_t steps = FL__GLOB_STEPS_MAX;
        const size_t size = fl__watch_pattern((struct fl__bytes){prefix, prefix_size}, pattern);
        assert_int_equal(fl__glob_match((struct fl__bytes){pattern, size}, (struct fl__bytes){key, key_size},
                                        false, &steps),
                         key_size >= prefix_size && memcmp(key, prefix, prefix_size) == 0);
    }
}

enum { KEY_COUNT = 150, CHANGES_MAX = 4000 };

/* A database whose key k has the name "aa...a" of k letters, and a number as its value; 0: it does not exist. */
struct model {
    uint64_t random;
    char letters[KEY_COUNT];
    uint32_t values[KEY_COUNT];
    struct change {
        uint32_t key, value;
    } changes[CHANGES_MAX];
    size_t change_count, merged_count;
    struct fl__watch_copy copy;
};

static struct fl__watch_key key_of(const struct model *model, size_t key, const uint32_t *value)
{
    struct fl__watch_key made = {.name = {model->letters, key}};
    if (*value != 0) {
        made.type = BYTES("string");
        made.value = (struct fl__bytes){(const char *)value, sizeof *value};
    }
    return made;
}

static void change_keys(struct model *model, size_t most)
{
    for (size_t left = fl__random_below(&model->random, most + 1); left > 0; left--) {
        const struct change change = {(uint32_t)fl__random_below(&model->random, KEY_COUNT),
                                      (uint32_t)fl__random_below(&model->random, 4)};
        model->values[change.key] = change.value;
        model->changes[model->change_count++] = change;
    }
}

static void merge_changes(struct model *model)
{
    for (; model->merged_count < model->change_count; model->merged_count++) {
        const struct change *change = &model->changes[model->merged_count];
        const struct fl__watch_key key = key_of(model, change->key, &change->value);
        assert_true(fl__watch_copy_add_record(&model->copy, &key));
    }
}

/* The scan's reply arrives after changes that are newer than it, and it may return a key twice. */
static void scan_key(struct model *model, size_t index, size_t changes_max)
{
    const uint32_t value = model->values[index];
    const struct fl__watch_key key = key_of(model, index, &value);
    change_keys(model, changes_max);
    if (fl__random_below(&model->random, 4) == 0)
        merge_changes(model);
    for (size_t times = 1 + fl__random_below(&model->random, 2); value != 0 && times > 0; times--)
        assert_true(fl__watch_copy_add_scanned(&model->copy, &key));
}

TEST(test_a_scan_and_its_records_give_the_keys_at_the_last_record)
{
    static struct model model;
    for (uint64_t seed = 0; seed < 200; seed++) {
        model = (struct model){.random = fl__random_begin(seed)};
        memset(model.letters, 'a', sizeof model.letters);
        change_keys(&model, 400);
        model.merged_count = model.change_count;
        for (size_t k = 0; k < KEY_COUNT; k++)
            scan_key(&model, k * 7 % KEY_COUNT, seed % 20);
        merge_changes(&model);
        assert_true(model.copy.room <= 2 * KEY_COUNT + 64);
        fl__watch_copy_finish(&model.copy);
        size_t listed = 0;
        for (size_t k = 0; k < KEY_COUNT; k++) {
            if (model.values[k] == 0)
                continue;
            assert_true(listed < model.copy.count);
            const struct fl__watch_key *key = fl__watch_copy_key(&model.copy, listed++);
            assert_int_equal(key->name.size, k);
            assert_true(fl__bytes_equal(key->value, key_of(&model, k, &model.values[k]).value));
        }
        assert_int_equal(listed, model.copy.count);
        fl__watch_copy_release(&model.copy);
    }
}
