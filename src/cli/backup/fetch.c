/* fetch.c - downloads the state of a snapshot from the nodes: see fetch.h.
 *
 * All nodes take the same snapshot after the same entry, so its pieces may come from any of them: if one
 * fails, the download continues from the next.
 *
 * A node whose memory has failed may have other data than the rest. So all are asked what their snapshot is,
 * and the one that most of them have is fetched. */
#include "cli/backup/fetch.h"

#include "cli/backup/snapshot.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/query/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PIECE ((uint64_t)FL_SNAPSHOT_PIECE)

/* ---------------------------------------------------------------------------------------------- the nodes */

static bool ask(struct fl__fetch *fetch, const char *first)
{
    char index[24];
    snprintf(index, sizeof index, "%llu", (unsigned long long)fetch->index);
    fetch->ask.words[0] = "FAIRLEAD";
    fetch->ask.words[1] = "BACKUP";
    fetch->ask.words[2] = index;
    fetch->ask.words[3] = first;
    fetch->ask.keep = true;
    fl__ask_all(fetch->asker, &fetch->ask, 1);
    memset(fetch->ask.words, 0, sizeof fetch->ask.words);
    return fetch->ask.answered && fetch->ask.problem.cause == FL__CAUSE_NONE;
}

/* What the snapshot is: the one that was chosen. */
static bool get_head(struct fl__fetch *fetch)
{
    const struct fl__answer *answer = &fetch->ask.talk.answer;
    if (!ask(fetch, NULL))
        return false;
    if (!fl__part_holds(answer, 0, "$:$")) {
        fl__problem_set(&fetch->ask.problem, FL__CAUSE_BAD_REPLY, "its reply cannot be understood");
        return false;
    }
    if (fetch->id[0] == '\0') /* Nobody had answered when it was to be chosen. */
        snprintf(fetch->id, sizeof fetch->id, "%s", fl__text_at(answer, 1));
    if (strcmp(fetch->id, fl__text_at(answer, 1)) != 0) {
        fl__problem_set(&fetch->ask.problem, FL__CAUSE_BAD_REPLY, "it has another snapshot");
        return false;
    }
    if (fetch->head != NULL)
        return true;
    fetch->size = (uint64_t)fl__number_at(answer, 2);
    fetch->head_size = answer->parts[3].size;
    fetch->head = malloc(fetch->head_size + 1);
    if (fetch->head != NULL)
        memcpy(fetch->head, fl__text_at(answer, 3), fetch->head_size);
    return fetch->head != NULL;
}

/* The next node that has the snapshot, after the one that did not go on; false: none is left, and that is
 * said. */
static bool find_source(struct fl__fetch *fetch, unsigned *tried)
{
    const struct fl__survey *survey = fetch->survey;
    char problem[FL__PROBLEM_SIZE] = "no node still has it";
    while (*tried < survey->count) {
        if (*tried > 0)
            fetch->source = (fetch->source + 1) % survey->count;
        ++*tried;
        const struct fl__view *view = &survey->views[fetch->source];
        fl__ask_release(&fetch->ask, 1);
        fetch->ask = (struct fl__ask){0};
        snprintf(fetch->ask.address, sizeof fetch->ask.address, "%s", view->address);
        if (!view->answers)
            continue;
        if (get_head(fetch))
            return true;
        snprintf(problem, sizeof problem, "%s: %.500s", view->name, fetch->ask.problem.text);
    }
    fl__say_error(FL__CODE_NODE_REFUSED, "the snapshot of entry %llu cannot be copied from any node",
                  (unsigned long long)fetch->index);
    fl__say_fact("now", "%s", problem);
    fl__say_fact("do", "try again: each backup takes a new snapshot");
    return false;
}

/* ------------------------------------------------------------------------------------------------ copying */

/* The pieces that the answer brings; false: the reader takes no more. */
static bool pass_pieces(struct fl__fetch *fetch)
{
    const struct fl__answer *answer = &fetch->ask.talk.answer;
    for (uint64_t k = 0; k < answer->parts[0].count && fetch->done < fetch->size; k++) {
        const struct fl__part *piece = &answer->parts[1 + k];
        uint64_t left = fetch->size - fetch->done;
        if (piece->size != (left < PIECE ? left : PIECE))
            return true; /* It is asked for again, elsewhere. */
        const char *bytes = fl__part_text(answer, piece);
        const struct fl__state_reader *reader = fetch->reader;
        if (!reader->take(reader->context, bytes, piece->size, fetch->size))
            return false;
        fetch->done += piece->size;
    }
    return true;
}

static bool copy_state(struct fl__fetch *fetch)
{
    unsigned tried = 0;
    if (!find_source(fetch, &tried))
        return false;
    while (fetch->done < fetch->size) {
        char first[24];
        uint64_t before = fetch->done;
        snprintf(first, sizeof first, "%llu", (unsigned long long)(fetch->done / PIECE));
        if (ask(fetch, first) && fl__part_holds(&fetch->ask.talk.answer, 0, "") && !pass_pieces(fetch))
            return false;
        if (fetch->done > before)
            tried = 1;
        else if (!find_source(fetch, &tried))
            return false;
    }
    return true;
}

/* ------------------------------------------------------------------------------------- which node's state */

/* The node with the newest snapshot; false: there is none. */
static bool find_newest(struct fl__fetch *fetch)
{
    const struct fl__survey *survey = fetch->survey;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && view->snapshot > fetch->index) {
            fetch->index = view->snapshot;
            fetch->source = i;
        }
    }
    if (fetch->index == 0)
        fl__say_error(FL__CODE_NODE_REFUSED,
                      "no node that answers has a snapshot, so there is nothing to save");
    return fetch->index > 0;
}

/* Of its snapshot's content; empty: it has none of that entry. */
static const char *id_of(const struct fl__ask *ask)
{
    bool is_there =
        ask->answered && ask->problem.cause == FL__CAUSE_NONE && fl__part_holds(&ask->talk.answer, 0, "$:$");
    return is_there ? fl__text_at(&ask->talk.answer, 1) : "";
}

static unsigned count_alike(const struct fl__ask *asks, unsigned count, const char *id)
{
    unsigned found = 0;
    for (unsigned k = 0; k < count; k++)
        found += id[0] != '\0' && strcmp(id_of(&asks[k]), id) == 0;
    return found;
}

/* From the node with the newest snapshot on: where no state has more nodes than any other, it is that one. */
static void choose_state(struct fl__fetch *fetch, const struct fl__ask *asks)
{
    const unsigned count = fetch->survey->count, newest = fetch->source;
    unsigned most = 0;
    for (unsigned k = 0; k < count; k++) {
        const unsigned node = (newest + k) % count, alike = count_alike(asks, count, id_of(&asks[node]));
        if (alike <= most)
            continue;
        most = alike;
        fetch->source = node;
    }
    snprintf(fetch->id, sizeof fetch->id, "%s", id_of(&asks[fetch->source]));
    unsigned others = 0;
    for (unsigned k = 0; k < count; k++) {
        const char *id = id_of(&asks[k]);
        if (id[0] == '\0' || strcmp(id, fetch->id) == 0)
            continue;
        fetch->unlike |= (uint32_t)1 << k;
        others++;
    }
    fetch->is_judged = most > others;
    fetch->is_alone = most + others == 1 && count > 1;
}

/* False: there is nothing to save, and that is said. */
static bool choose(struct fl__fetch *fetch)
{
    const unsigned count = fetch->survey->count;
    struct fl__ask *asks = calloc(count, sizeof *asks);
    char index[24];
    bool is_found = asks != NULL && find_newest(fetch);
    snprintf(index, sizeof index, "%llu", (unsigned long long)fetch->index);
    for (unsigned k = 0; is_found && k < count; k++) {
        const struct fl__view *view = &fetch->survey->views[k];
        asks[k] = (struct fl__ask){.words = {"FAIRLEAD", "BACKUP", index}};
        snprintf(asks[k].address, sizeof asks[k].address, "%s", view->answers ? view->address : "");
    }
    if (is_found) {
        fl__ask_all(fetch->asker, asks, count);
        choose_state(fetch, asks);
        fl__ask_release(asks, count);
    }
    free(asks);
    return is_found;
}

/* ---------------------------------------------------------------------------------------------- all of it */

bool fl__fetch_state(struct fl__fetch *fetch)
{
    return choose(fetch) && copy_state(fetch);
}

bool fl__fetch_is_disputed(const struct fl__fetch *fetch)
{
    return fetch->unlike != 0 && !fetch->is_judged;
}

void fl__fetch_say_unlike(const struct fl__fetch *fetch)
{
    const struct fl__survey *survey = fetch->survey;
    const char *chosen = survey->views[fetch->source].name;
    fflush(stdout);
    for (unsigned k = 0; k < survey->count; k++)
        if (fetch->unlike >> k & 1)
            fprintf(stderr, "  %s and %s have different data. The backup has that of %s, %s\n", chosen,
                    survey->views[k].name, chosen,
                    fetch->is_judged ? "like most nodes" : "and it is not known which is right");
    if (fetch->unlike != 0)
        fprintf(stderr, "  to see which keys differ, use fairlead doctor\n");
    if (fetch->is_alone)
        fprintf(stderr, "  only %s has this snapshot, so its data was compared with no other node's\n",
                chosen);
}

void fl__fetch_release(struct fl__fetch *fetch)
{
    fl__ask_release(&fetch->ask, 1);
    free(fetch->head);
}

int fl__backup_stream(struct fl__survey *survey, const struct fl__asker *asker, const char *program,
                      const struct fl__state_reader *reader)
{
    struct fl__fetch fetch = {.survey = survey, .asker = asker, .reader = reader};
    int code = fl__snapshot_take(survey, asker, program);
    if (code == FL__EXIT_OK && !fl__fetch_state(&fetch))
        code = FL__EXIT_REFUSED;
    if (code == FL__EXIT_OK) {
        fl__fetch_say_unlike(&fetch);
        code = fl__fetch_is_disputed(&fetch) ? FL__EXIT_DEGRADED : FL__EXIT_OK;
    }
    fl__fetch_release(&fetch);
    return code;
}
