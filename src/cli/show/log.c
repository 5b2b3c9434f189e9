/* log.c - `log`: entries of one node's log, a line each.
 *
 *     INDEX  TERM  DATE                      STATE      ENTRY
 *       118     4  2027-01-04T13:04:58.120Z  committed  SET hello world
 *       119     5  2027-01-04T13:04:59.731Z  committed  (no-op of a new leader)
 *       120     5  2027-01-04T13:05:00.250Z  durable    SET hello again
 *       121     5  2027-01-04T13:05:00.251Z  in memory  DEL hello
 *
 * Committed entries stay for ever; others may still be replaced. A skipped one is committed, but its commands
 * are never done. Those that are in a snapshot, and not in the log any more, are one line. The log is that of
 * a running node, or is read from a node's directory (stored.h) or an archive (archived.h). It is read and
 * printed in pieces, because it may be larger than the memory. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/moment.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/query/entries.h"
#include "cli/query/survey.h"
#include "cli/show/archived.h"
#include "cli/show/grep.h"
#include "cli/show/picture.h"
#include "cli/show/stored.h"

#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHOWN 20
#define PIECE 1000         /* Entries fetched and printed at a time. */
#define SEARCH_PIECE 16384 /* The same with --grep. */
#define DATE_WIDTH 24
#define STATE_WIDTH 9
#define ENTRY_WIDTH_MIN 20 /* On a narrower terminal the lines wrap. */

/* What is to be printed, and how. */
struct listing {
    const struct fl__settings *settings;
    struct fl__grep *grep; /* NULL: all entries are printed. */

    /* The source is a running node, unless `stored` or `archived` is set. */
    const struct fl__asker *asker;
    const struct fl__view *view;
    struct fl__stored *stored;
    struct fl__archived *archived;
    const char *name;
    fl_index log_first, log_last, compacted;
    fl_term term; /* No entry has a higher one. */

    fl_index first, last;
    uint64_t printed_count;
};

/* ------------------------------------------------------------------------------------------------ reading */

/* The last entry of the piece that begins at `first`. All entries in a snapshot are one line. */
static fl_index end_of_piece(const struct listing *listing, fl_index first, fl_index count)
{
    const fl_index from = first <= listing->compacted ? listing->compacted + 1 : first;
    return listing->last < from + count ? listing->last : from + count - 1;
}

static bool ask_node(const struct listing *listing, fl_index first, struct fl__entries *out,
                     char problem[FL__PROBLEM_SIZE])
{
    if (listing->grep != NULL)
        return fl__entries_search(listing->asker, listing->view, first, listing->last, listing->grep->text,
                                  out, problem);
    return fl__entries_get(listing->asker, listing->view, first, end_of_piece(listing, first, PIECE), out,
                           problem);
}

static bool read_piece(const struct listing *listing, fl_index first, struct fl__entries *out,
                       char problem[FL__PROBLEM_SIZE])
{
    struct fl__search *search = listing->grep != NULL ? &listing->grep->search : NULL;
    const fl_index last = end_of_piece(listing, first, search != NULL ? SEARCH_PIECE : PIECE);
    if (listing->stored != NULL)
        return fl__stored_entries(listing->stored, first, last, search, out, problem);
    if (listing->archived != NULL)
        return fl__archived_entries(listing->archived, first, last, listing->last, search, out, problem);
    return ask_node(listing, first, out, problem);
}

/* Whether the source's files may have lost entries that no gap names. */
static bool may_lack_entries(const struct listing *listing)
{
    if (listing->stored != NULL)
        return listing->stored->log->damage[0] != '\0' || listing->stored->log->needs_journal;
    return listing->archived != NULL && fl__archived_has_damage(listing->archived);
}

/* Gets each entry that is to be shown. False: no memory. */
typedef bool show_function(const struct listing *listing, const struct fl__told_entry *entry, void *context);

/* Returns the exit code. An error in reading was printed. */
static int show_entries(struct listing *listing, show_function *show_entry, void *context)
{
    bool is_shown = true;
    for (fl_index first = listing->first; is_shown && first <= listing->last;) {
        char problem[FL__PROBLEM_SIZE];
        struct fl__entries entries;
        if (!read_piece(listing, first, &entries, problem)) {
            (void)fflush(stdout);
            fl__say_error(listing->view != NULL ? FL__CODE_NODE_REFUSED : FL__CODE_FILE,
                          "%s does not return its log from entry %" PRIu64 " on", listing->name, first);
            fl__say_fact("now", "%s", problem);
            return listing->view != NULL ? FL__EXIT_UNREACHABLE : FL__EXIT_REFUSED;
        }
        if (listing->grep != NULL)
            fl__grep_count(listing->grep, first, &entries);
        for (size_t k = 0; is_shown && k < entries.count; k++, listing->printed_count++)
            is_shown = show_entry(listing, &entries.list[k], context);
        const fl_index reached = entries.reached;
        fl__entries_release(&entries);
        if (reached < first)
            break; /* A new leader has cut off the node's last entries meanwhile. */
        first = reached + 1;
    }
    if (listing->grep != NULL)
        listing->grep->may_lack_entries = may_lack_entries(listing);
    return is_shown ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* --------------------------------------------------------------------------------------------------- text */

struct layout {
    int index_width, term_width;
    unsigned entry_width;
    bool has_colours;
};

static struct layout layout_of(const struct listing *listing)
{
    const unsigned index_digits = fl__number_width(listing->last),
                   term_digits = fl__number_width(listing->term);
    struct layout layout = {.index_width = index_digits < 5 ? 5 : (int)index_digits,
                            .term_width = term_digits < 4 ? 4 : (int)term_digits,
                            .entry_width = UINT_MAX,
                            .has_colours = fl__colours(listing->settings)};
    /* A line stays a line on a terminal. A pipe gets the whole description. */
    if (isatty(STDOUT_FILENO) || getenv("COLUMNS") != NULL) {
        const unsigned before =
            (unsigned)(layout.index_width + layout.term_width) + DATE_WIDTH + STATE_WIDTH + 8;
        const unsigned width = fl__terminal_width();
        layout.entry_width = width > before + ENTRY_WIDTH_MIN ? width - before : ENTRY_WIDTH_MIN;
    }
    return layout;
}

static const char *state_of(const struct fl__told_entry *entry)
{
    const bool is_own_state = strcmp(entry->kind, "skipped") == 0 || strcmp(entry->kind, "damaged") == 0 ||
                              strcmp(entry->kind, "missing") == 0;
    if (is_own_state)
        return entry->kind;
    return entry->committed ? "committed" : entry->durable ? "durable" : "in memory";
}

static bool print_entry(const struct listing *listing, const struct fl__told_entry *entry, void *context)
{
    const struct layout *layout = context;
    const char *text = fl__entries_text(entry), *state = state_of(entry);
    const char *plain = fl__colour(layout->has_colours, FL__PLAIN);
    const char *colour =
        fl__colour(layout->has_colours, strcmp(state, "committed") == 0 ? FL__GREEN : FL__YELLOW);
    char term[24] = "-";
    if (listing->printed_count == 0)
        printf("%s%*s  %*s  %-*s  %-*s  ENTRY%s\n", fl__colour(layout->has_colours, FL__DIM),
               layout->index_width, "INDEX", layout->term_width, "TERM", DATE_WIDTH, "DATE", STATE_WIDTH,
               "STATE", plain);
    if (entry->term != 0)
        (void)snprintf(term, sizeof term, "%" PRIu64, entry->term);
    printf("%*" PRIu64 "  %*s  ", layout->index_width, entry->index, layout->term_width, term);
    /* A gap has no date, and its sentence needs the room. */
    if (fl__entries_gap_text(entry->kind) != NULL) {
        printf("%s%s%s  %s\n", colour, state, plain, text);
        return true;
    }
    printf("%-*s  %s%-*s%s  ", DATE_WIDTH, FL__MOMENT_TEXT(entry->wall_us), colour, STATE_WIDTH, state,
           plain);
    if (listing->grep != NULL)
        fl__grep_print_match(listing->grep, text, layout->entry_width);
    else
        fl__entries_print_cut(text, layout->entry_width);
    putchar('\n');
    return true;
}

static int print_text(struct listing *listing)
{
    struct layout layout = layout_of(listing);
    if (listing->stored != NULL)
        fl__stored_print(listing->stored);
    if (listing->archived != NULL)
        fl__archived_print(listing->archived);
    if (listing->log_last == 0 && may_lack_entries(listing))
        printf("No entry of %s can be read.\n", listing->name);
    else if (listing->log_last == 0)
        printf("The log of %s is empty.\n", listing->name);
    const int code = show_entries(listing, print_entry, &layout);
    if (listing->archived != NULL)
        fl__archived_print_damage(listing->archived);
    if (code != FL__EXIT_OK || listing->grep == NULL)
        return code;
    fl__grep_print_result(listing->grep);
    const bool may_be_newer = listing->grep->match_count == 0 && listing->last == listing->log_last;
    if (listing->archived != NULL && may_be_newer)
        fl__archived_print_end(listing->archived);
    return code;
}

/* --------------------------------------------------------------------------------------------------- JSON */

static cJSON *entry_as_json(const struct fl__told_entry *entry)
{
    cJSON *json = cJSON_CreateObject();
    fl__json_add_integer(json, "index", entry->index);
    if (fl__entries_gap_text(entry->kind) != NULL)
        fl__json_add_integer(json, "first", entry->first);
    fl__json_add_integer(json, "term", entry->term);
    fl__json_add_number(json, "wall_us", entry->wall_us != 0, entry->wall_us);
    cJSON_AddStringToObject(json, "kind", entry->kind);
    cJSON_AddBoolToObject(json, "committed", entry->committed);
    cJSON_AddBoolToObject(json, "durable", entry->durable);
    cJSON_AddStringToObject(json, "text", entry->text);
    return json;
}

static bool add_to_array(const struct listing *listing, const struct fl__told_entry *entry, void *array)
{
    (void)listing;
    return cJSON_AddItemToArray(array, entry_as_json(entry));
}

/* {"node":"n1","entries":[{"index":1,"term":1,"wall_us":1799067900250000,"kind":"command",...}]}. Nothing is
 * printed if the node fails to answer. */
static int print_json(struct listing *listing)
{
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "node", listing->name);
    const int code = show_entries(listing, add_to_array, cJSON_AddArrayToObject(json, "entries"));
    if (code == FL__EXIT_OK)
        return fl__json_print(json, code);
    cJSON_Delete(json);
    return code;
}

/* Prints an object on one line, and deletes it. `before` replaces its first `skipped` characters, and its
 * last `omitted` characters are left out. */
static bool print_json_part(cJSON *json, const char *before, size_t skipped, size_t omitted)
{
    char *text = cJSON_PrintUnformatted(json);
    cJSON_Delete(json);
    if (text == NULL)
        return false;
    printf("%s%.*s", before, (int)(strlen(text) - skipped - omitted), text + skipped);
    free(text);
    return true;
}

static bool stream_entry(const struct listing *listing, const struct fl__told_entry *entry, void *context)
{
    (void)context;
    return print_json_part(entry_as_json(entry), listing->printed_count == 0 ? "\n" : ",\n", 0, 0);
}

static bool stream_head(const struct listing *listing)
{
    cJSON *json = cJSON_CreateObject();
    if (listing->archived != NULL)
        fl__archived_add_json(listing->archived, json);
    else
        cJSON_AddStringToObject(json, "node", listing->name);
    if (listing->stored != NULL) {
        fl__json_add_integer(json, "last", listing->log_last);
        fl__json_add_integer(json, "commit", listing->stored->log->commit);
        fl__stored_add_json(listing->stored, json);
    }
    const bool has_array = cJSON_AddArrayToObject(json, "entries") != NULL;
    return print_json_part(json, "", 0, strlen("]}")) && has_array;
}

/* These fields follow the entries, because only reading the entries finds their values. */
static bool stream_tail(const struct listing *listing)
{
    cJSON *json = cJSON_CreateObject();
    if (listing->archived != NULL)
        fl__archived_add_damage_json(listing->archived, json);
    if (listing->grep != NULL)
        fl__grep_add_json(listing->grep, json);
    const bool is_printed =
        print_json_part(json, cJSON_GetArraySize(json) > 0 ? "\n]," : "\n]", strlen("{"), 0);
    putchar('\n');
    return is_printed;
}

/* The same fields and those of the source, with constant memory. */
static int stream_json(struct listing *listing)
{
    if (!stream_head(listing))
        return FL__EXIT_REFUSED;
    const int code = show_entries(listing, stream_entry, NULL);
    if (code != FL__EXIT_OK)
        return code;
    return stream_tail(listing) ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* ------------------------------------------------------------------------------------------- what to show */

/* Adds to an error about a word that was taken for a node's name: the reader may have meant a path. */
static void say_why_no_path(const char *label, const char *word)
{
    if (fl__directory_has(word, FL__STATE_FILE))
        fl__say_fact(label, "%s contains a local cluster. To ask its nodes: fairlead log --dir %s", word,
                     FL__SHELL_WORD(word));
    else if (fl__directory_has(word, "identity"))
        fl__say_fact(label, "to read the directory %s: fairlead log ./%s", word, FL__SHELL_WORD(word));
    else
        fl__say_fact(label, "name a node, an archive's directory, or a node's data directory. %s %s", word,
                     access(word, F_OK) == 0 ? "exists, but is no such directory" : "does not exist here");
}

/* The node that was named, else the leader, else the first that answers. */
static const struct fl__view *choose_node(const struct fl__survey *survey,
                                          const struct fl__command_line *call)
{
    const unsigned node =
        call->argument_count > 0 ? fl__survey_find(survey, call->arguments[0]) : survey->leader;
    if (node < survey->count)
        return &survey->views[node];
    return call->argument_count > 0 ? NULL : fl__survey_first_answering(survey);
}

/* False: the error was printed. */
static bool choose_range(struct listing *listing)
{
    const struct fl__settings *settings = listing->settings;
    const char *first = fl__settings_text(settings, "first"), *last = fl__settings_text(settings, "last");
    listing->last = last != NULL ? fl__settings_number(settings, "last") : listing->log_last;
    if (listing->last > listing->log_last)
        listing->last = listing->log_last;
    if (first != NULL)
        listing->first = fl__settings_number(settings, "first");
    else if (listing->grep != NULL || listing->last < listing->log_first + SHOWN)
        listing->first = listing->log_first;
    else
        listing->first = listing->last - SHOWN + 1;
    const bool has_entries = listing->first <= listing->last && listing->last >= listing->log_first;
    if (has_entries || listing->log_last == 0)
        return true;
    fl__say_error(FL__CODE_RANGE, "%s has no entries from %s to %s", listing->name,
                  first != NULL ? first : "1", last != NULL ? last : "its last");
    fl__say_fact("now", "its log has the entries %" PRIu64 " to %" PRIu64, listing->log_first,
                 listing->log_last);
    return false;
}

/* `source` has the settings and the fields of the source. */
static int show_listing(const struct listing *source)
{
    struct listing listing = *source;
    struct fl__grep grep;
    const char *text = fl__settings_text(listing.settings, "grep");
    if (text != NULL) {
        fl__grep_init(&grep, text);
        listing.grep = &grep;
    }
    if (!choose_range(&listing))
        return FL__EXIT_REFUSED;
    if (!fl__json_is_wanted(listing.settings))
        return print_text(&listing);
    return listing.view != NULL && listing.grep == NULL ? print_json(&listing) : stream_json(&listing);
}

static int show(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    if (fl__settings_flag(&call->settings, "diff"))
        return fl__diff(asker, survey, call);
    const struct fl__view *view = choose_node(survey, call);
    if (view == NULL && call->argument_count > 0)
        say_why_no_path("do", call->arguments[0]);
    if (view == NULL)
        return FL__EXIT_USAGE;
    if (!view->answers) {
        fl__say_error(FL__CODE_UNREACHABLE, "%s does not answer", view->name);
        fl__say_fact("now", "%s: %s", view->address, view->problem.text);
        return FL__EXIT_UNREACHABLE;
    }
    if (view->is_opening)
        return fl__diff_say_opening(view);
    return show_listing(&(struct listing){.settings = &call->settings,
                                          .asker = asker,
                                          .view = view,
                                          .name = view->name,
                                          .log_first = 1,
                                          .log_last = view->last,
                                          .compacted = view->compacted,
                                          .term = view->term});
}

static int show_stored(struct fl__stored *stored, const struct fl__settings *settings)
{
    const struct fl_stored_log *log = stored->log;
    return show_listing(&(struct listing){.settings = settings,
                                          .stored = stored,
                                          .name = log->name,
                                          .log_first = 1,
                                          .log_last = log->last,
                                          .compacted = log->compacted,
                                          .term = log->term});
}

static int show_archive(const char *directory, const struct fl__settings *settings)
{
    struct fl__archived archived;
    if (!fl__archived_open(&archived, directory, fl__settings_text(settings, "cluster")))
        return FL__EXIT_REFUSED;
    const int code = show_listing(&(struct listing){.settings = settings,
                                                    .archived = &archived,
                                                    .name = directory,
                                                    .log_first = archived.first,
                                                    .log_last = archived.last,
                                                    .term = archived.term});
    fl__archived_close(&archived);
    return code;
}

static bool names_cluster(const struct fl__settings *settings)
{
    return fl__settings_text(settings, "node") != NULL ||
           fl__directory_has(fl__settings_text(settings, "dir"), FL__STATE_FILE);
}

static int show_running(const struct fl__command_line *call)
{
    const int code = fl__survey_act(call, 0, show);
    /* show() has given this hint already if a cluster has answered, and lacks the node. */
    const bool has_found_no_cluster =
        code != FL__EXIT_OK && code != FL__EXIT_USAGE && !names_cluster(&call->settings);
    if (has_found_no_cluster && call->argument_count > 0)
        say_why_no_path("or", call->arguments[0]);
    return code;
}

/* A bare word may be a node's name, even if a file has that name too. But no node is named like a backup. */
static bool is_file_path(const char *word)
{
    struct stat about;
    const bool is_path = strchr(word, '/') != NULL || fl__archived_is_file_name(word);
    return is_path && stat(word, &about) == 0 && S_ISREG(about.st_mode);
}

static int refuse_file(const char *path)
{
    char copy[PATH_MAX];
    (void)snprintf(copy, sizeof copy, "%s", path);
    const char *directory = dirname(copy);
    fl__say_error(FL__CODE_FILE, "%s is a file, and `fairlead log` reads a directory", path);
    if (fl__archived_is_archive(directory))
        fl__say_fact("do", "name the archive's directory: fairlead log %s", FL__SHELL_WORD(directory));
    else
        fl__say_fact("do", "name an archive's directory, or a node's data directory");
    return FL__EXIT_REFUSED;
}

/* The directories that the command line names; 0: it names a running node. Names and addresses have no
 * slash. A bare word is a directory if it is an archive, or holds the data of a node with another name. With
 * the same name, that node must be stopped, and no cluster be named. */
static unsigned find_directories(const struct fl__command_line *call, const char *out[FL_MEMBERS_MAX])
{
    const char *local = fl__settings_text(&call->settings, "dir");
    const bool has_dir = fl__settings_given(&call->settings, "dir");
    const bool has_cluster = names_cluster(&call->settings);
    if (call->argument_count == 0) {
        out[0] = local;
        return has_dir && !has_cluster &&
               (fl__directory_has(local, "identity") || fl__archived_is_archive(local));
    }
    for (unsigned k = 0; k < call->argument_count; k++)
        out[k] = call->arguments[k];
    if (call->argument_count > 1 || strchr(out[0], '/') != NULL || fl__archived_is_archive(out[0]))
        return call->argument_count;
    return fl__directory_has(out[0], "identity") &&
           (fl__stored_has_other_name(out[0]) || (!has_dir && !has_cluster && !fl__stored_is_in_use(out[0])));
}

static int run_log(const struct fl__command_line *call)
{
    const char *directories[FL_MEMBERS_MAX];
    struct fl__stored list[FL_MEMBERS_MAX];
    const unsigned count = find_directories(call, directories);
    unsigned opened = 0;
    int code = FL__EXIT_REFUSED;
    const bool has_diff = fl__settings_flag(&call->settings, "diff"), compares = has_diff || count > 1;
    bool has_archive = false;
    for (unsigned k = 0; k < call->argument_count; k++)
        if (is_file_path(call->arguments[k]))
            return refuse_file(call->arguments[k]);
    for (unsigned k = 0; k < count; k++)
        has_archive |= fl__archived_is_archive(directories[k]);
    if (compares && has_archive)
        return fl__say_usage("an archive cannot be compared: it has only committed entries",
                             "name only the archive, without --diff; or name the directories of nodes");
    if (compares && fl__settings_text(&call->settings, "grep") != NULL)
        return fl__say_usage("--grep searches one log, and cannot compare several",
                             "name one node or one directory, without --diff");
    if (has_archive)
        return show_archive(directories[0], &call->settings);
    if (fl__settings_given(&call->settings, "cluster"))
        return fl__say_usage("--cluster chooses among the clusters of an archive, and no archive is named",
                             "name the archive's directory, or leave out --cluster");
    if (count == 0)
        return show_running(call);
    if (count == 1 && has_diff)
        return fl__say_usage("--diff needs the data directories of at least two nodes",
                             "name them: fairlead log --diff PATH1 PATH2");
    while (opened < count && fl__stored_open(list, opened, directories[opened]))
        opened++;
    if (opened == count)
        code =
            count == 1 ? show_stored(list, &call->settings) : fl__diff_stored(list, count, &call->settings);
    while (opened > 0)
        fl__stored_close(&list[--opened]);
    return code;
}

/* --------------------------------------------------------------------------------------------------- verb */

static const struct fl__option log_options[] = {
    {.name = "diff", .kind = FL__FLAG, .help = "show where the nodes' logs differ"},
    {.name = "first",
     .kind = FL__COUNT,
     .value = "INDEX",
     .min = 1,
     .shown = "20 before the last; with --grep, the log's first",
     .help = "first entry to print"},
    {.name = "last",
     .kind = FL__COUNT,
     .value = "INDEX",
     .min = 1,
     .shown = "the log's last",
     .help = "last entry to print"},
    {.name = "grep",
     .kind = FL__CHECKED,
     .check = fl__grep_check,
     .allowed = "a text of 1 to 255 bytes",
     .value = "TEXT",
     .help = "print only entries that have this text"},
    ROW_ARCHIVE_CLUSTER,
    ROW_JSON,
    ROWS_CLUSTER("2s"),
    ROW_NO_COLOR,
    ROWS_LAST,
};

const struct fl__verb fl__verb_log = {
    .name = "log",
    .arguments = "[NODE | PATH...]",
    .arguments_max = FL_MEMBERS_MAX,
    .summary = "show log entries; --diff shows where the nodes differ",
    .options = log_options,
    .run = run_log,
    .notes =
        "Prints the entries of one node's log, whether committed or not. Without NODE it is the leader's "
        "log. With --diff it shows the logs of all nodes side by side, from where they differ, with the "
        "leader's log first. It also describes how they differ.\n\n"
        "With PATH it reads the data directory of a stopped node, of any application, and changes nothing. "
        "With several it shows where their logs differ. Write ./n1 if n1 is also the name of a node. "
        "PATH may also be an archive of `backup save --follow`, even while that command runs.\n\n"
        "--grep searches the whole log, unless --first or --last narrows it. TEXT is no pattern, and the case "
        "of ASCII letters does not count. It is found anywhere in an entry, except in the hashes of passwords. "
        "The output names the entries that could not be searched. An entry's index or date is a value for "
        "`backup restore --before`.",
};
