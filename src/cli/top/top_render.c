/* top_render.c - renders the screen of `top`: as much of it as the terminal has room for.
 *
 *     healthy: 3 of 3 up, tolerates 1 failure                       14:03:09
 *     writes   12,431/s  p99 1.2 ms  ▁▂▃▅▆▇█▇▆▅
 *     reads     8,112/s  p99 310 us  ▁▁▂▂▃▃▂▂▁▁
 *
 *     NAME  ROLE      TERM  COMMIT  WRITES/S  READS/S
 *     n1    leader       7   84122      4143     2704
 *     n2    follower     7   84122      4144     2704  caught up
 *
 *     14:03:04  n2  became leader of term 7 with 2 of 3 votes, its log at entry 8412
 *     q quit  ↑ ↓ events  space pause  + - every 1 s
 *
 * Where lines are few, these give way in this order: empty lines, the sums of reads and writes, events, what
 * goes on, nodes. Where columns are few, those of the table with the highest rank go first. */
#include "cli/top/top_render.h"

#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/query/embedded.h"
#include "cli/query/timeline.h"
#include "cli/query/too_old.h"
#include "cli/show/status.h"
#include "cli/top/top_poll.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STATE_MIN 24   /* Columns that are kept for the last one of the table. */
#define SPARK_MAX 60   /* Rounds that the curves show. */
#define EVENTS_PLAIN 8 /* Where there is no height. */
#define EVENTS_LEAST 3 /* Fewer are worth less than an empty line or two. */
#define RANK_MAX 9

/* ---------------------------------------------------------------------------------------------- the table */

enum form { NUMBER, SIZE, TIME, TEXT };
enum program { ANY, SERVER, EMBEDDED };

#define AT(field) offsetof(struct fl__view, field)

/* The columns between the role and the state. Each shows a field of the view: a uint64_t, or a text. */
static const struct column {
    const char *title;
    unsigned rank;
    enum form form;
    size_t offset;
    enum program program; /* Whose nodes have the column. */
} columns[] = {
    {">TERM", 4, NUMBER, AT(term), ANY},
    {">COMMIT", 3, NUMBER, AT(commit), ANY},
    {">APPLIED", 1, NUMBER, AT(applied), EMBEDDED},
    {">PENDING", 5, NUMBER, AT(pending), EMBEDDED},
    {">COMMIT P99", 2, TIME, AT(vitals.commit_p99_us), EMBEDDED},
    {">WRITES/S", 1, NUMBER, AT(vitals.writes), SERVER},
    {">READS/S", 2, NUMBER, AT(vitals.reads), SERVER},
    {">CLIENTS", 5, NUMBER, AT(vitals.clients), SERVER},
    {">MEMORY", 6, SIZE, AT(vitals.memory), SERVER},
    {">LOG", 7, SIZE, AT(vitals.log_used), ANY},
    {">SYNC P99", 7, TIME, AT(vitals.sync_p99_us), ANY},
    {"ADDRESS", 8, TEXT, AT(address), ANY},
    {"VERSION", RANK_MAX, TEXT, AT(version), ANY},
};
#define COLUMN_COUNT (sizeof columns / sizeof columns[0])

static const char *format_cell(const struct column *column, const struct fl__view *view, char out[32])
{
    const char *field = (const char *)view + column->offset;
    uint64_t number;
    if (field == view->address)
        return field[0] != '\0' ? field : view->is_witness ? "-" : "?";
    if (view->is_witness && column->program != ANY)
        return "-"; /* These columns are about clients or the state. */
    if (column->form == TEXT)
        return (view->answers || fl__view_is_too_old(view)) && field[0] != '\0' ? field : "-";
    memcpy(&number, field, sizeof number);
    const bool is_position =
        column->offset == AT(term) || column->offset == AT(commit) || column->offset == AT(applied);
    const bool has_position = fl__view_has_position(view) && !fl__view_waits_to_join(view);
    const bool is_reported = is_position ? has_position : view->answers;
    if (!is_reported || (column->form == TIME && number == 0))
        return "-";
    if (column->form == NUMBER)
        return fl__grouped(number, out);
    (column->form == SIZE ? fl__value_size_text : fl__value_time_text)(number, out, 32);
    return out;
}

static bool is_shown(const struct column *column, const struct fl__survey *survey, unsigned rank)
{
    const enum program program = fl__embedded_find(survey) != NULL ? EMBEDDED : SERVER;
    return column->rank <= rank && (column->program == ANY || column->program == program);
}

static void fill_table(struct fl__table *table, const struct fl__survey *survey, unsigned rank)
{
    const char *titles[COLUMN_COUNT + 3] = {"NAME", "ROLE"};
    char state[FL_NAME_MAX + 32], cell[32];
    unsigned count = 2, order[FL_MEMBERS_MAX];
    for (size_t k = 0; k < COLUMN_COUNT; k++)
        if (is_shown(&columns[k], survey, rank))
            titles[count++] = columns[k].title;
    titles[count++] = "";
    fl__table_init(table, count, titles);
    fl__status_order(survey, order);
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[order[i]];
        enum fl__colour colour = fl__status_colour(survey, order[i]);
        fl__table_add(table, FL__BOLD, "%s", view->name[0] == '\0' ? "?" : view->name);
        fl__table_add(table, colour, "%s",
                      fl__view_waits_to_join(view) ? "-" : fl__status_role(survey, view));
        for (size_t k = 0; k < COLUMN_COUNT; k++)
            if (is_shown(&columns[k], survey, rank))
                fl__table_add(table, FL__PLAIN, "%s", format_cell(&columns[k], view, cell));
        fl__status_state(survey, order[i], state, sizeof state);
        fl__table_add(table, colour == FL__GREEN ? FL__PLAIN : colour, "%s", state);
    }
}

static bool fits(const struct fl__table *table, unsigned width)
{
    unsigned last = table->column_count - 1, used = table->width[last];
    used = used > STATE_MIN ? STATE_MIN : used;
    for (unsigned k = 0; k < last; k++)
        used += table->width[k] + 2;
    return used <= width;
}

static void print_table(FILE *out, const struct fl__survey *survey, const struct fl__look *look)
{
    struct fl__table table;
    unsigned rank = RANK_MAX;
    fill_table(&table, survey, rank);
    while (rank > 0 && !fits(&table, look->width)) {
        fl__table_release(&table);
        fill_table(&table, survey, --rank);
    }
    fl__table_print(&table, out, look->colours, look->width);
    fl__table_release(&table);
}

/* --------------------------------------------------------------------------------------- reads and writes */

/* The last rounds, the newest one last; the highest of them is a full cell. A round in which no node
 * has answered is a gap. */
static void print_curve(FILE *out, const struct fl__top_poll *poll, bool is_reads, unsigned room)
{
    static const char *const eighths[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    uint64_t count = poll->rate_count < FL__TOP_POLL_RATES ? poll->rate_count : FL__TOP_POLL_RATES,
             highest = 1;
    count = count < room ? count : room;
    count = count < SPARK_MAX ? count : SPARK_MAX;
    for (uint64_t k = poll->rate_count - count; k < poll->rate_count; k++) {
        const struct fl__top_rate *pair = &poll->rates[k % FL__TOP_POLL_RATES];
        uint64_t rate = is_reads ? pair->reads : pair->writes;
        highest = rate > highest ? rate : highest;
    }
    for (uint64_t k = poll->rate_count - count; k < poll->rate_count; k++) {
        const struct fl__top_rate *pair = &poll->rates[k % FL__TOP_POLL_RATES];
        double part = (double)(is_reads ? pair->reads : pair->writes) / (double)highest;
        fputs(pair->is_unknown ? " " : eighths[(unsigned)(part * 7 + 0.5)], out);
    }
}

/* The latency is that of the slowest node: those of several cannot be added up. */
static void print_sum(FILE *out, const struct fl__top_poll *poll, const struct fl__look *look, bool is_reads)
{
    uint64_t sum = 0, p99_us = 0;
    bool is_incomplete = false; /* A node runs, and its rates are unknown. */
    char rate[48] = "-";
    for (unsigned i = 0; i < poll->survey.count; i++) {
        const struct fl__view *view = &poll->survey.views[i];
        uint64_t each = is_reads ? view->vitals.reads_p99_us : view->vitals.writes_p99_us;
        sum += !view->answers ? 0 : is_reads ? view->vitals.reads : view->vitals.writes;
        p99_us = view->answers && each > p99_us ? each : p99_us;
        is_incomplete |= view->is_up && !view->answers && !view->is_witness;
    }
    if (fl__survey_first_answering(&poll->survey) != NULL)
        snprintf(rate, sizeof rate, "%s%s/s", is_incomplete ? ">=" : "", FL__COUNT_TEXT(sum));
    fprintf(out, "%-6s %12s  p99 %7s", is_reads ? "reads" : "writes", rate,
            p99_us > 0 ? FL__TIME_TEXT(p99_us) : "-");
    if (look->height > 0 && look->width > 40) {
        fprintf(out, "  %s", fl__colour(look->colours, FL__GREEN));
        print_curve(out, poll, is_reads, look->width - 36);
        fputs(fl__colour(look->colours, FL__PLAIN), out);
    }
    fputc('\n', out);
}

/* ------------------------------------------------------------------------------------- what else there is */

static void print_clock(FILE *out, uint64_t wall_us)
{
    time_t seconds = (time_t)(wall_us / 1000000);
    struct tm when;
    char clock[16];
    localtime_r(&seconds, &when);
    (void)strftime(clock, sizeof clock, "%H:%M:%S", &when);
    fputs(clock, out);
}

static void print_verdict(FILE *out, const struct fl__top_poll *poll, const struct fl__look *look)
{
    unsigned used = fl__text_width(poll->survey.verdict);
    const char *word = look->is_paused ? "paused at " : "";
    unsigned right = 8 + (unsigned)strlen(word);
    fl__status_verdict(&poll->survey, out, look->colours);
    if (used + 2 + right <= look->width) {
        fprintf(out, "%*s%s%s", (int)(look->width - used - right), "",
                fl__colour(look->colours, look->is_paused ? FL__YELLOW : FL__DIM), word);
        print_clock(out, poll->heard_us);
        fputs(fl__colour(look->colours, FL__PLAIN), out);
    }
    fputc('\n', out);
}

static void print_event(FILE *out, const struct fl__tale *told, unsigned name_width,
                        const struct fl__look *look)
{
    fputs(fl__colour(look->colours, FL__DIM), out);
    print_clock(out, told->wall_us);
    fprintf(out, "%s  %s%-*s%s  %s%s%s\n", fl__colour(look->colours, FL__PLAIN),
            fl__colour(look->colours, FL__BOLD), (int)name_width, told->node,
            fl__colour(look->colours, FL__PLAIN), fl__colour(look->colours, fl__tale_colour(told->kind)),
            told->text, fl__colour(look->colours, FL__PLAIN));
}

/* The newest ones that fit, but for those that are below the frame. */
static void print_events(FILE *out, const struct fl__top_poll *poll, struct fl__look *look, unsigned room)
{
    uint64_t kept = poll->event_count < FL__TOP_POLL_EVENTS ? poll->event_count : FL__TOP_POLL_EVENTS;
    uint64_t most = kept > room ? kept - room : 0;
    unsigned name_width = 0;
    look->back = look->back < most ? look->back : most;
    uint64_t end = poll->event_count - look->back, count = kept < room ? kept : room;
    for (uint64_t k = end - count; k < end; k++) {
        unsigned width = fl__text_width(poll->events[k % FL__TOP_POLL_EVENTS]->node);
        name_width = width > name_width ? width : name_width;
    }
    for (uint64_t k = end - count; k < end; k++)
        print_event(out, poll->events[k % FL__TOP_POLL_EVENTS], name_width, look);
    for (uint64_t k = count; k < room && look->height > 0; k++)
        fputc('\n', out);
}

static void print_keys(FILE *out, const struct fl__look *look)
{
    char newer[64] = "";
    if (look->back > 0)
        snprintf(newer, sizeof newer, " (%llu newer)", (unsigned long long)look->back);
    fprintf(out, "%sq quit  ↑ ↓ events%s  space %s  + - every %s%s\n", fl__colour(look->colours, FL__DIM),
            newer, look->is_paused ? "resume" : "pause", FL__DURATION_TEXT(look->interval),
            fl__colour(look->colours, FL__PLAIN));
}

/* ---------------------------------------------------------------------------------------------- the frame */

/* Text of several lines. */
struct part {
    char *text;
    size_t size;
    unsigned lines;
};

static void close_part(struct part *part, FILE *out)
{
    fclose(out);
    part->lines = 0;
    for (size_t k = 0; part->text != NULL && k < part->size; k++)
        part->lines += part->text[k] == '\n';
}

/* The first `lines` lines; if there are more, the last one says so. */
static void copy_lines(FILE *out, const struct part *part, unsigned lines)
{
    const char *at = part->text;
    unsigned whole = part->lines > lines ? lines - 1 : part->lines;
    for (unsigned k = 0; k < whole && lines > 0; k++) {
        size_t size = strcspn(at, "\n") + 1;
        fwrite(at, 1, size, out);
        at += size;
    }
    if (part->lines > lines && lines > 0)
        fprintf(out, "  and %u more\n", part->lines - whole);
}

/* Lines that each part gets; what is left is for events. */
struct plan {
    unsigned nodes, notes, sums, events;
    bool is_airy; /* Empty lines between the parts. */
};

static struct plan make_plan(const struct fl__look *look, unsigned nodes, unsigned notes, unsigned sums)
{
    unsigned left = look->height > 2 ? look->height - 2 : 0; /* The verdict and the keys. */
    struct plan plan = {
        .nodes = nodes, .notes = notes, .sums = sums, .events = EVENTS_PLAIN, .is_airy = true};
    if (look->height == 0)
        return plan;
    plan.nodes = nodes < left ? nodes : left;
    left -= plan.nodes;
    plan.notes = notes < left ? notes : left;
    left -= plan.notes;
    plan.sums = left >= sums + EVENTS_LEAST ? sums : 0;
    left -= plan.sums;
    const unsigned gaps = sums > 0 ? 3 : 2;
    plan.is_airy = left >= gaps + EVENTS_LEAST;
    plan.events = left - (plan.is_airy ? gaps : 0);
    return plan;
}

static void print_parts(FILE *out, const struct fl__top_poll *poll, struct fl__look *look,
                        const struct part *nodes, const struct part *notes)
{
    const bool has_rates =
        fl__embedded_find(&poll->survey) == NULL; /* Only the server counts its clients' calls. */
    struct plan plan = make_plan(look, nodes->lines, notes->lines, has_rates ? 2 : 0);
    const char *gap = plan.is_airy ? "\n" : "";
    print_verdict(out, poll, look);
    if (plan.sums > 0) {
        fputs(gap, out);
        print_sum(out, poll, look, false);
        print_sum(out, poll, look, true);
    }
    fputs(gap, out);
    copy_lines(out, nodes, plan.nodes);
    copy_lines(out, notes, plan.notes);
    fputs(gap, out);
    print_events(out, poll, look, plan.events);
    if (look->height > 1)
        print_keys(out, look);
}

char *fl__top_render(const struct fl__top_poll *poll, struct fl__look *look)
{
    struct part whole = {.size = 0}, nodes = {.size = 0}, notes = {.size = 0};
    FILE *out = open_memstream(&nodes.text, &nodes.size);
    if (out != NULL) {
        print_table(out, &poll->survey, look);
        close_part(&nodes, out);
    }
    if (out != NULL && (out = open_memstream(&notes.text, &notes.size)) != NULL) {
        fl__status_notes(&poll->survey, poll->options, out);
        close_part(&notes, out);
    }
    if (out != NULL && (out = open_memstream(&whole.text, &whole.size)) != NULL) {
        print_parts(out, poll, look, &nodes, &notes);
        close_part(&whole, out);
    }
    free(nodes.text);
    free(notes.text);
    return whole.text;
}
