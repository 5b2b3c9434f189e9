/* fatal.c - what a survey shows of an entry at which nodes have stopped, and what the doctor says of it. */
#include "cli/doctor/fatal.h"

#include "cli/common/cli.h"
#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/embedded.h"
#include "cli/query/entries.h"
#include "cli/query/survey.h"

#include <inttypes.h>
#include <string.h>

#define TEXT_COLUMNS 120

static void add_name(char list[FL__NAMES_SIZE], const struct fl__view *view)
{
    fl__text_append(list, FL__NAMES_SIZE, ", ", "%.*s", FL_NAME_MAX - 1, fl__view_name(view));
}

static void place(struct fl__fatal_entry *entry, const struct fl__view *view)
{
    if (view->is_witness)
        return; /* It passes each entry without running it, and so has neither results nor a state. */
    if (view->answers && view->fatal == 0 && fl__view_stands_by(view) && view->applied < entry->index) {
        entry->has_standby = true;
    } else if (!view->answers || (view->damaged && view->fatal == 0)) {
        add_name(entry->away, view);
    } else if (view->fatal == entry->index) {
        add_name(entry->stopped, view);
        entry->is_tick |= view->fatal_is_tick;
        entry->is_difference |= view->fatal_is_difference;
        entry->lacks_memory |= view->is_out_of_memory;
        entry->is_current |= view->applied_level != 0 && view->applied_level >= view->level;
        if (view->fatal_was_applied)
            add_name(entry->had_applied, view);
    } else if (view->fatal > entry->index) {
        entry->later = view->fatal > entry->later ? view->fatal : entry->later;
    } else if (view->fatal == 0 && view->applied >= entry->index && !view->is_in_doubt) {
        add_name(entry->passed, view);
    } else if (view->fatal == 0) {
        add_name(entry->coming, view);
    }
}

void fl__fatal_entry_find(const struct fl__survey *survey, fl_index index, struct fl__fatal_entry *out)
{
    *out = (struct fl__fatal_entry){.index = index};
    for (unsigned i = 0; i < survey->count; i++)
        if (!fl__survey_is_gone(survey, &survey->views[i]))
            place(out, &survey->views[i]);
}

fl_index fl__fatal_entry_next(const struct fl__survey *survey)
{
    fl_index index = 0;
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].fatal > index && !fl__survey_is_gone(survey, &survey->views[i]))
            index = survey->views[i].fatal;
    return index;
}

const char *fl__fatal_entry_text(const struct fl__survey *survey, fl_index index)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].fatal == index && survey->views[i].fatal_text[0] != '\0')
            return survey->views[i].fatal_text;
    return "";
}

static void keep_text(struct fl__view *view, const char *text)
{
    const size_t size = fl__text_bytes(text, TEXT_COLUMNS);
    snprintf(view->fatal_text, sizeof view->fatal_text, "%.*s%s", (int)size, text,
             text[size] != '\0' ? "..." : "");
}

void fl__fatal_entry_describe(struct fl__survey *survey, const struct fl__asker *asker)
{
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        struct fl__entries entries;
        char problem[FL__PROBLEM_SIZE];
        if (view->fatal == 0 || fl__fatal_entry_text(survey, view->fatal)[0] != '\0' ||
            !fl__entries_get(asker, view, view->fatal, view->fatal, &entries, problem))
            continue;
        if (entries.count == 1)
            keep_text(view, entries.list[0].text[0] != '\0' ? entries.list[0].text : entries.list[0].kind);
        fl__entries_release(&entries);
    }
}

static void say_remedy(const struct fl__exam *exam, const struct fl__fatal_entry *entry,
                       struct fl__findings *out)
{
    char skip[FL__WORD_SIZE + 32];
    const char *options = exam->options;
    const bool has_copy = entry->passed[0] != '\0';
    const char *force = entry->had_applied[0] != '\0' && !has_copy ? " --force" : "";
    snprintf(skip, sizeof skip, "%s skip %" PRIu64, exam->program, entry->index);
    if (entry->is_difference) {
        fl__finding_say(out, "now", FL__OTHER_RESULTS);
        fl__finding_say(out, "do", "start a corrected program on %s, with the same data", entry->stopped);
        if (has_copy)
            fl__finding_say(out, "or", "copy the state of %s: %s%s", entry->passed, skip, options);
        fl__finding_say(out, "or", "accept the new results, which changes acknowledged data: %s --accept%s",
                        skip, options);
        return;
    }
    if (has_copy)
        fl__finding_say(out, "now", "%s applied it, so no write needs to be lost", entry->passed);
    if (fl__embedded_find(&exam->survey) != NULL)
        fl__finding_say(out, "do", "if a newer version of your program can apply it, start that instead");
    if (entry->lacks_memory) {
        fl__finding_say(out, "do", "restart the stopped nodes with more memory (ulimit, cgroup)");
        fl__finding_say(out, "", "if they stay stopped: %s --retry%s", skip, options);
        fl__finding_say(out, "or", "if there is no more memory%s: %s%s%s",
                        has_copy ? "" : ", discard the write", skip, force, options);
    } else if (entry->had_applied[0] != '\0' && !has_copy) {
        fl__finding_say(out, "do", "%s may have applied it before a restart, so retry: %s --retry%s",
                        entry->had_applied, skip, options);
        fl__finding_say(out, "or", "skip it, which may lose an acknowledged write: %s%s%s", skip, force,
                        options);
    } else {
        fl__finding_say(out, "do", "to get past it: %s%s", skip, options);
        fl__finding_say(out, "", "if the nodes were killed or lacked memory: %s --retry%s", skip, options);
    }
}

void fl__fatal_entry_examine(const struct fl__exam *exam, struct fl__findings *out)
{
    struct fl__fatal_entry entry;
    const fl_index index = fl__fatal_entry_next(&exam->survey);
    if (index == 0)
        return;
    fl__fatal_entry_find(&exam->survey, index, &entry);
    const char *text = fl__fatal_entry_text(&exam->survey, index);
    fl__finding_add(out, FL__PROBLEM, FL__CODE_STOPPED_AT_ENTRY, "entry %" PRIu64 " cannot be applied on %s",
                    index, entry.stopped);
    for (unsigned i = 0; i < exam->survey.count; i++) {
        const struct fl__view *view = &exam->survey.views[i];
        if (view->fatal == 0)
            continue;
        out->last->nodes |= 1u << i;
        fl__finding_say(out, "now", "%s: %.*s", fl__view_name(view), (int)strcspn(view->damage, ";"),
                        view->damage);
        if (view->fatal_is_difference && strstr(view->damage, view->results_detail) == NULL)
            fl__finding_say(out, "", "%s: %s", fl__view_name(view), view->results_detail);
    }
    if (text[0] != '\0')
        fl__finding_say(out, "entry", "it is: %s", text);
    say_remedy(exam, &entry, out);
}
