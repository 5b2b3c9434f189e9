/* log_notation_test.c - random logs in random notations: none is misread, and most are read. */
#include "base/random.h"
#include "logcheck/logcheck.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define TEXT_SIZE 4096
#define PICK(random, list) ((list)[fl__random_below(random, sizeof(list) / sizeof *(list))])

/* The parts of a notation. In an order, T is the term, I the index, and C a command. */
static const char *const orders[] = {"T", "IT", "IT", "TI", "TC", "CT", "ITC", "TIC"};
static const char *const labels[][2] = {{"", ""},
                                        {"", ""},
                                        {"t", ""},
                                        {"T", "i"},
                                        {"term=", "idx="},
                                        {"term: ", "index: "},
                                        {"term ", "index "},
                                        {"任期", "索引"},
                                        {"", "idx="}};
static const char *const commands[] = {"add",      "x=%u",       "x<-%u", "x←%u",
                                       "set x %u", "'set x %u'", "10%u",  "%u"};
/* Before an entry, between its fields, and after it. */
static const char *const tuples[][3] = {{"(", ",", ")"},  {"(", ", ", ")"},   {"[", ":", "]"},
                                        {"[", ",", "]"},  {"[", "|", "]"},    {"{", " ", "}"},
                                        {"<", ", ", ">"}, {"（", "，", "）"}, {"", ":", ""},
                                        {"", "/", ""},    {"", "(", ")"},     {"Entry(", ", ", ")"}};
/* Before a log, between its entries, and after it. */
static const char *const lists[][3] = {{"", " ", ""},   {"", ", ", ""},  {"[", ", ", "]"},
                                       {"[", " ", "]"}, {"", " | ", ""}, {"[", "; ", "]"}};
static const char *const names[] = {"S%u: ", "Node %u: ", "节点%u：", "n%u = ", "**S%u**: "};
static const char *const marks[] = {"",    "",     "",   "> ",    "- ",   "* ",
                                    "// ", "> - ", "\t", "\t// ", "  # ", "//\t"};
static const char *const remarks[] = {"",     "", "", " (crashed)", " ← behind", "  // down", " - 缺少条目",
                                      " ✓ ok"};
/* These may also follow a log without brackets. */
static const char *const far_remarks[] = {
    " ← differs at index 3", "   lacks the last 2", "\tbehind",
    " ⇒ 缺少 2 个条目",      "  <- 索引4冲突",      "   (down for 2 rounds)"};
static const uint32_t first_terms[] = {1, 1, 1, 1, 1, 1, 98, 120};

/* Terms never decrease, and each log leaves the first one somewhere. */
static struct fl_logs draw_logs(uint64_t *random)
{
    struct fl_logs logs = {.count = 2 + (uint32_t)fl__random_below(random, 4)};
    const uint32_t first_term = PICK(random, first_terms);
    for (struct fl_log_row *row = logs.rows; row < logs.rows + logs.count; row++) {
        const bool is_first = row == logs.rows;
        const uint32_t shared = is_first ? 0 : (uint32_t)fl__random_below(random, logs.rows->last + 1);
        row->last = (is_first ? 2 : 0) + (uint32_t)fl__random_below(random, 6);
        for (uint32_t index = 1; index <= row->last; index++)
            row->terms[index] = index <= shared ? logs.rows->terms[index]
                                                : row->terms[index - 1] + (index == 1 ? first_term : 0) +
                                                      (uint32_t)fl__random_below(random, 5) / 2;
    }
    return logs;
}

/* Appends a part, with the number in place of "%u". */
static void append(char *text, const char *part, uint32_t number)
{
    const size_t length = strlen(text), before = strcspn(part, "%");
    if (part[before] == '\0')
        snprintf(text + length, TEXT_SIZE - length, "%s", part);
    else
        snprintf(text + length, TEXT_SIZE - length, "%.*s%u%s", (int)before, part, number, part + before + 2);
}

/* From 1 to 9. Entries with the same index and term have the same command. */
static uint32_t draw_command(uint64_t salt, uint32_t index, uint32_t term)
{
    uint64_t random = fl__random_begin(salt + 1000 * (uint64_t)index + term);
    return 1 + (uint32_t)fl__random_below(&random, 9);
}

/* Whether the terms count up by one, and the commands never fall. If both are bare numbers, the same text is
 * also that of other logs, with an index and a term in each entry. */
static bool look_like_index_and_term(const struct fl_logs *logs, uint64_t salt)
{
    for (const struct fl_log_row *row = logs->rows; row < logs->rows + logs->count; row++)
        for (uint32_t index = 2; index <= row->last; index++)
            if (row->terms[index] != row->terms[index - 1] + 1 ||
                draw_command(salt, index, row->terms[index]) <
                    draw_command(salt, index - 1, row->terms[index - 1]))
                return false;
    return true;
}

/* False: no rule can tell the text from that of other logs. */
static bool write_notation(char *text, const struct fl_logs *logs, uint64_t *random)
{
    const uint64_t salt = fl__random_below(random, UINT32_MAX);
    const char *order = PICK(random, orders), *command = PICK(random, commands), *name = PICK(random, names);
    const char *const *label = PICK(random, labels), *const *tuple = PICK(random, tuples);
    const char *const *list = PICK(random, lists), *mark = PICK(random, marks);
    const bool has_full_stop = fl__random_below(random, 4) == 0, is_pair = tuple[1][0] == '(';
    text[0] = '\0';
    for (uint32_t server = 0; server < logs->count; server++) {
        const struct fl_log_row *row = &logs->rows[server];
        append(text, mark, 0);
        append(text, name, server + 1);
        append(text, row->last == 0 && list[0][0] == '\0' ? "-" : list[0], 0);
        for (uint32_t index = 1; index <= row->last; index++) {
            append(text, index > 1 ? list[1] : "", 0);
            append(text, tuple[0], 0);
            for (const char *field = order; *field != '\0'; field++) {
                append(text, field == order ? "" : is_pair && field > order + 1 ? ", " : tuple[1], 0);
                append(text, *field == 'C' ? "" : label[*field == 'I'], 0);
                append(text, *field == 'C' ? command : "%u",
                       *field == 'T'   ? row->terms[index]
                       : *field == 'I' ? index
                                       : draw_command(salt, index, row->terms[index]));
            }
            append(text, is_pair && order[1] == '\0' ? "" : tuple[2], 0);
        }
        append(text, list[2], 0);
        const char *remark = list[2][0] != '\0' ? PICK(random, remarks) : "";
        append(text, fl__random_below(random, 8) == 0 ? PICK(random, far_remarks) : remark, 0);
        append(text, has_full_stop && server + 1 == logs->count ? ".\n" : "\n", 0);
    }
    return !(strlen(order) == 2 && strchr(order, 'C') != NULL && label[0][0] == '\0' &&
             strchr("1%", command[0]) != NULL && look_like_index_and_term(logs, salt));
}

static bool have_same_terms(const struct fl_logs *one, const struct fl_logs *other)
{
    bool is_same = one->count == other->count;
    for (uint32_t k = 0; k < one->count; k++)
        is_same &= memcmp(one->rows[k].terms, other->rows[k].terms, sizeof one->rows[k].terms) == 0;
    return is_same;
}

static bool has_right_reading(const char *text, uint32_t readings, const struct fl_logs *wanted)
{
    struct fl_scenario_result refusal;
    struct fl_logs logs;
    for (uint32_t field = 1; field <= FL_LOGS_FIELDS_MAX; field++)
        if (readings >> (field - 1) & 1 &&
            fl_logs_read(&logs, fl_word_of(text), field, FL_ENGLISH, &refusal) == FL_OK &&
            have_same_terms(&logs, wanted))
            return true;
    return false;
}

TEST(test_no_notation_is_misread_and_nine_in_ten_are_read)
{
    const uint64_t count = seeds_count(300, 10000);
    uint64_t read = 0, offered = 0, twins = 0;
    for (uint64_t seed = 0; seed < count; seed++) {
        uint64_t random = fl__random_begin(seed);
        const struct fl_logs wanted = draw_logs(&random);
        struct fl_scenario_result refusal;
        struct fl_logs logs;
        char text[TEXT_SIZE];
        const bool can_be_told = write_notation(text, &wanted, &random);
        if (fl_logs_read(&logs, fl_word_of(text), 0, FL_ENGLISH, &refusal) != FL_OK)
            offered += has_right_reading(text, logs.readings, &wanted);
        else if (have_same_terms(&logs, &wanted))
            read++;
        else if (!can_be_told)
            twins++;
        else
            fail_msg("seed %u is misread:\n%s", (unsigned)seed, text);
    }
    print_message("of %u texts, %u are read, and %u more after a choice; %u are also texts of other logs\n",
                  (unsigned)count, (unsigned)read, (unsigned)offered, (unsigned)twins);
    assert_true(10 * read >= 9 * count);
}
