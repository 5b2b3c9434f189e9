/* narrate.c - plays the scenario on standard input, and prints its title and its narration. A `say` that
 * begins with a label such as "(a)" becomes a panel: the servers' logs at that moment, with the text beside
 * them. The option --color adds colors, which only repeat what the characters say.
 *
 * It needs only src/core and src/scenario, so that tools/figures can build it in seconds.
 *
 * The program fails unless the core does what the scenario expects. */
#include "scenario/scenario.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { COLUMNS = 79, SCENARIO_SIZE_MAX = 1 << 16 };
/* The layout of a panel, which has room for three entries with terms of one digit. */
enum {
    NAME_COLUMN = 4,
    LOG_COLUMN = 10,
    ENTRY_WIDTH = 3,
    COMMIT_COLUMN = 21,
    ROLE_COLUMN = 29,
    TEXT_COLUMN = 38
};

/* Styles are parameters of the terminal's SGR sequence. */
#define PLAIN ""
#define BOLD "1"
#define DIM "2"
#define RED "1;31"
#define BLACK_ON(color) "38;5;16;48;5;" #color

struct narration {
    bool has_color;
    size_t column;         /* The number of characters in the current line of output. */
    const char *text;      /* The part of the current `say` that is not printed yet. */
    uint32_t highest_line; /* The last line of the scenario that was narrated. */
};

static void *allocate(void *context, size_t size)
{
    (void)context;
    return malloc(size);
}

static void release(void *context, void *memory)
{
    (void)context;
    free(memory);
}

/* Prints the text at the column, or at the end of the line if the line is longer. */
static void print_at(struct narration *out, size_t column, const char *style, const char *text)
{
    for (; out->column < column; out->column++)
        putchar(' ');
    if (out->has_color && *style)
        printf("\033[%sm%s\033[m", style, text);
    else
        fputs(text, stdout);
    out->column += strlen(text);
}

static void print_number(struct narration *out, size_t column, const char *style, uint64_t number)
{
    char text[FL_DIGITS_MAX + 1];
    snprintf(text, sizeof text, "%" PRIu64, number);
    print_at(out, column, style, text);
}

static void print_word(struct narration *out, size_t column, const char *style)
{
    char word[FL_WORLD_TEXT_MAX];
    snprintf(word, sizeof word, "%.*s", (int)strcspn(out->text, " "), out->text);
    print_at(out, column, style, word);
    out->text += strlen(word);
    out->text += strspn(out->text, " ");
}

/* Fills the line with the next words of the `say`, from the column on. */
static void finish_line(struct narration *out, size_t column)
{
    if (*out->text)
        print_word(out, column, PLAIN);
    while (*out->text && out->column + 1 + strcspn(out->text, " ") <= COLUMNS)
        print_word(out, out->column + 1, PLAIN);
    putchar('\n');
    out->column = 0;
}

static size_t column_of(fl_index index)
{
    return LOG_COLUMN + (index - 1) * ENTRY_WIDTH;
}

static void draw_entry(struct narration *out, fl_index index, fl_term term, bool is_committed)
{
    static const char *const styles[] = {BLACK_ON(252), BLACK_ON(151), BLACK_ON(222), BLACK_ON(153),
                                         BLACK_ON(218)};
    char text[FL_DIGITS_MAX + sizeof "[]"];
    snprintf(text, sizeof text, is_committed ? "[%" PRIu64 "]" : " %" PRIu64 " ", term);
    print_at(out, column_of(index), styles[term % (sizeof styles / sizeof *styles)], text);
}

/* A server that is down has its log on disk, but no commit index. */
static void draw_server(struct narration *out, const struct fl_world *world, uint32_t number)
{
    const struct fl_world_node *node = &world->nodes[number];
    const struct fl_status status = fl_world_status(world, number);
    const bool is_leader = fl_world_leader(world) == (int)number;
    const char *style = is_leader ? BOLD : node->is_alive ? PLAIN : DIM;
    print_at(out, NAME_COLUMN, style, node->name);
    for (fl_index index = 1; index <= node->disk.log.last; index++)
        draw_entry(out, index, node->disk.log.entries[index - 1].term, index <= status.commit);
    if (node->is_alive)
        print_number(out, COMMIT_COLUMN + strlen("commit") - 1, style, status.commit);
    if (is_leader || !node->is_alive)
        print_at(out, ROLE_COLUMN, style, is_leader ? "leader" : "down");
    finish_line(out, TEXT_COLUMN);
}

/* Draws each entry that was once committed, and that no server has any more. */
static void draw_lost_entries(struct narration *out, const struct fl_world *world)
{
    for (fl_index index = 1; index <= world->judge.committed; index++) {
        const fl_term term = world->judge.commits[index - 1].term;
        bool is_kept = false;
        for (uint32_t number = 0; number < world->count; number++) {
            const struct fl_world_log *log = &world->nodes[number].disk.log;
            is_kept |= index <= log->last && log->entries[index - 1].term == term;
        }
        if (is_kept)
            continue;
        print_at(out, NAME_COLUMN, RED, "LOST");
        draw_entry(out, index, term, true);
        finish_line(out, TEXT_COLUMN);
    }
}

/* A lost entry breaks several invariants. This prints only R4, which section 5.4 of the paper is about. */
static void print_broken_invariant(struct narration *out, const struct fl_judge *judge)
{
    for (uint32_t k = 0; k < judge->trip_count && k < FL_WORLD_TRIPS_MAX; k++) {
        if (strcmp(judge->trips[k].rule, "R4") != 0)
            continue;
        putchar('\n');
        print_at(out, 0, RED, "Leader Completeness broken");
        print_at(out, 0, PLAIN, judge->trips[k].text + strlen("R4"));
        finish_line(out, 0);
        return;
    }
}

static void draw_panel(struct narration *out, const struct fl_world *world)
{
    print_word(out, 0, BOLD);
    print_at(out, NAME_COLUMN, DIM, "index");
    for (fl_index index = 1; column_of(index + 1) < COMMIT_COLUMN; index++)
        print_number(out, column_of(index) + 1, DIM, index);
    print_at(out, COMMIT_COLUMN, DIM, "commit");
    finish_line(out, TEXT_COLUMN);
    for (uint32_t number = 0; number < world->count; number++)
        draw_server(out, world, number);
    draw_lost_entries(out, world);
    while (*out->text)
        finish_line(out, TEXT_COLUMN);
    print_broken_invariant(out, &world->judge);
}

static void on_event(void *context, const struct fl_world *world, const struct fl_event *event)
{
    struct narration *out = context;
    /* The player repeats the common part of the scenario for each branch. */
    if (event->type != FL_EVENT_SAY || world->line <= out->highest_line)
        return;
    const bool is_title = out->highest_line == 0;
    out->highest_line = world->line;
    putchar('\n');
    if (is_title) {
        printf(out->has_color ? "\033[" BOLD "m== %s\033[m\n" : "== %s\n", event->text);
        return;
    }
    out->text = event->text;
    if (*out->text == '(')
        draw_panel(out, world);
    while (*out->text)
        finish_line(out, 0);
}

int main(int argc, char **argv)
{
    static char scenario[SCENARIO_SIZE_MAX];
    size_t size = fread(scenario, 1, sizeof scenario, stdin);
    if (!feof(stdin)) {
        fprintf(stderr, "narrate: the scenario cannot be read, or has %d bytes or more\n", SCENARIO_SIZE_MAX);
        return 1;
    }
    struct narration narration = {.has_color = argc > 1 && strcmp(argv[1], "--color") == 0};
    const struct fl_scenario_settings settings = {
        .allocator = {.allocate = allocate, .release = release},
        .observe = on_event,
        .observe_context = &narration,
    };
    struct fl_scenario_result result;
    int error = fl_scenario_play(scenario, size, &settings, &result);
    if (error == FL_OK && result.failures == 0 && result.trips == 0)
        return 0;
    fprintf(stderr, "narrate: the scenario failed at line %u: %s\n", (unsigned)result.line, result.text);
    return 1;
}
