/* explain.c - `explain`: the page of a code, or the list of all. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/help/explanations.h"

#include <string.h>
#include <strings.h>

#define TEXT_COLUMNS_MAX 96 /* Longer lines are hard to read, however wide the terminal. */

static unsigned text_columns(void)
{
    unsigned width = fl__terminal_width();
    return width < TEXT_COLUMNS_MAX ? width : TEXT_COLUMNS_MAX;
}

/* Whether the page's error reply begins with this word, such as TIMEOUT. Each page fits the word NULL. */
static bool has_word(const struct fl_explanation *page, const char *word)
{
    return word == NULL || (fl_explain(page->code) != NULL && strcasecmp(page->word, word) == 0);
}

/* The next page after a code that has the word; NULL: there is none. */
static const struct fl_explanation *next_with_word(uint32_t code, const char *word)
{
    const struct fl_explanation *page = fl__explanation_after(code);
    while (page != NULL && !has_word(page, word))
        page = fl__explanation_after(page->code);
    return page;
}

static int list_codes(const char *word)
{
    for (const struct fl_explanation *page = next_with_word(0, word); page != NULL;
         page = next_with_word(page->code, word))
        printf("FL%u  %-11s  %s\n", (unsigned)page->code, page->word, page->title);
    char advice[FL__ADVICE_SIZE];
    printf("\n%s\n", fl__advice("What a code means, why it happens and what to do: fairlead explain CODE",
                                advice, sizeof advice));
    return FL__EXIT_OK;
}

/* FL3001, fl3001 or 3001. */
static bool read_code(const char *text, uint64_t *code)
{
    bool has_letters = (text[0] == 'F' || text[0] == 'f') && (text[1] == 'L' || text[1] == 'l');
    return fl__value_count(text + (has_letters ? 2 : 0), code) && *code <= UINT32_MAX;
}

static void print_page(const struct fl_explanation *page)
{
    const unsigned width = text_columns();
    char remedy[FL__ADVICE_SIZE];
    printf("FL%u: %s\n", (unsigned)page->code, page->title);
    if (fl_explain(page->code) != NULL)
        printf("To Redis clients: -%s ... [FL%u]\n", page->word, (unsigned)page->code);
    printf("\n");
    fl__print_wrapped(stdout, page->meaning, 0, width);
    printf("\nWhy\n");
    fl__print_wrapped(stdout, page->why, 2, width);
    printf("\nWhat to do\n");
    fl__print_wrapped(stdout, fl__advice(page->remedy, remedy, sizeof remedy), 2, width);
    if (page->code >= FL__CODE_SILENT)
        fl__print_wrapped(
            stdout,
            "These steps are for the server. For an embedded node, follow those that `doctor` prints.", 2,
            width);
}

static int run_explain(const struct fl__command_line *call)
{
    uint64_t code;
    if (call->argument_count == 0)
        return list_codes(NULL);
    const char *text = call->arguments[0];
    const bool is_code = read_code(text, &code);
    const struct fl_explanation *page = is_code ? fl__explanation((uint32_t)code) : next_with_word(0, text);
    if (page != NULL && !is_code && next_with_word(page->code, text) != NULL)
        return list_codes(text);
    if (page == NULL) {
        fl__say_error(FL__CODE_USAGE, "there is no code \"%s\"", text);
        fl__say_fact("do", "fairlead explain lists all codes; in a message they are in brackets: [FL3001]");
        return FL__EXIT_USAGE;
    }
    print_page(page);
    return FL__EXIT_OK;
}

static const struct fl__option explain_options[] = {ROWS_LAST};

const struct fl__verb fl__verb_explain = {
    .name = "explain",
    .arguments = "[CODE]",
    .arguments_max = 1,
    .summary = "explain an error code and its remedy",
    .options = explain_options,
    .run = run_explain,
    .notes = "Explains one code (FL3001, or 3001), or the first word of an error reply (COMPACTED). Without "
             "CODE, it lists all codes.",
};
