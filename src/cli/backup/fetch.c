/* fetch.c - downloads the state of a snapshot from the nodes: see fetch.h.
 *
 * All nodes take the same snapshot after the same entry, so its pieces may come from any of them: if one
 * fails, the download continues from the next.
 *
 * A node whose memory has failed may have other data than the rest. So all are asked what their snapshot is,
 * and the one that most of them have is fetched. */
#include "cli/backup/fetch.h"

#include "base/copy_window.h"
#include "cli/backup/nodes.h"
#include "cli/backup/snapshot.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/query/wording.h"

#include <stdio.h>
#include <string.h>

#define PIECE ((uint64_t)FL_SNAPSHOT_PIECE)

static void ask_for_head(struct fl__fetch *fetch, unsigned node)
{
    char index[24];
    snprintf(index, sizeof index, "%llu", (unsigned long long)fetch->index);
    fl__nodes_ask(fetch->nodes, node, (const char *[3]){"BACKUP", index});
}

/* A node with disputed data is a source only if no other node has a snapshot. */
static bool is_source(const struct fl__nodes *nodes, unsigned node)
{
    if (nodes->views[node] == NULL)
        return false;
    for (unsigned k = 0; k < nodes->count && fl__view_is_disputed(nodes->views[node]); k++)
        if (nodes->views[k] != NULL && !fl__view_is_disputed(nodes->views[k]) &&
            nodes->views[k]->snapshot > 0)
            return false;
    return true;
}

/* The id of the snapshot's content in the node's last reply; empty: the node has no such snapshot. */
static const char *id_of(const struct fl__fetch *fetch, unsigned node)
{
    const struct fl__ask *ask = &fetch->nodes->asks[node];
    const bool is_there = is_source(fetch->nodes, node) && ask->problem.cause == FL__CAUSE_NONE &&
                          fl__part_holds(&ask->talk.answer, 0, "$:$");
    return is_there ? fl__text_at(&ask->talk.answer, 1) : "";
}

static bool say_failed(const struct fl__fetch *fetch)
{
    const struct fl__nodes *nodes = fetch->nodes;
    fl__say_error(FL__CODE_NODE_REFUSED, "the snapshot of entry %llu cannot be copied from any node",
                  (unsigned long long)fetch->index);
    bool is_denied = false;
    for (unsigned k = 0; k < nodes->count; k++) {
        if (nodes->asks[k].problem.cause != FL__CAUSE_NONE)
            fl__say_fact("now", "%s: %s", nodes->asks[k].address, nodes->asks[k].problem.text);
        is_denied |= fl__problem_is_denial(&nodes->asks[k].problem);
    }
    if (is_denied) {
        fl__say_fact("do", "log in with a password that the node accepts, or with a certificate");
        return false;
    }
    fl__say_fact("do", "try again: each backup takes a new snapshot");
    fl__say_fact("or", "if the nodes have lost their files, use `backup save` with --from-memory");
    return false;
}

/* ------------------------------------------------------------------------------------------------ copying */

/* Passes on the pieces of a reply; false: the reader takes no more. */
static bool pass_pieces(struct fl__fetch *fetch, const struct fl__ask *ask)
{
    const struct fl__answer *answer = &ask->talk.answer;
    if (ask->problem.cause != FL__CAUSE_NONE || !fl__part_holds(answer, 0, ""))
        return true;
    for (uint64_t k = 0; k < answer->parts[0].count && fetch->done < fetch->size; k++) {
        const struct fl__part *piece = &answer->parts[1 + k];
        const uint64_t left = fetch->size - fetch->done;
        if (piece->size != (left < PIECE ? left : PIECE))
            return true; /* It is asked for again, elsewhere. */
        if (!fetch->reader.take(fetch->reader.context, fl__part_text(answer, piece), piece->size,
                                fetch->size))
            return false;
        fetch->done += piece->size;
    }
    return true;
}

/* Copies from one node, until the end or a failure. The first reply shows how many bytes a request yields,
 * and later requests are pipelined. False: the reader takes no more. */
static bool copy_from(struct fl__fetch *fetch, unsigned node)
{
    const struct fl__asker *asker = fetch->nodes->asker;
    struct fl__ask *ask = &fetch->nodes->asks[node];
    struct fl__copy_window window = fl__copy_window_begin(FL__COPY_WINDOW_MAX, fl__now(), asker->timeout);
    uint64_t before = fetch->done;
    char index[24], first[24]; /* The words of `ask` point to these. */
    snprintf(index, sizeof index, "%llu", (unsigned long long)fetch->index);
    snprintf(first, sizeof first, "%llu", (unsigned long long)(before / PIECE));
    fl__nodes_ask(fetch->nodes, node, (const char *[3]){"BACKUP", index, first});
    bool is_taken = pass_pieces(fetch, ask);
    const uint64_t step = fetch->done - before;
    uint64_t asked = fetch->done;
    while (is_taken && step > 0 && fetch->done == before + step && fetch->done < fetch->size) {
        fl__copy_window_count(&window, step, fl__now());
        for (; asked < fetch->size && asked - fetch->done < window.size; asked += step) {
            snprintf(first, sizeof first, "%llu", (unsigned long long)(asked / PIECE));
            fl__ask_begin(asker, ask, 1);
        }
        before = fetch->done;
        fl__ask_next(asker, ask);
        is_taken = pass_pieces(fetch, ask);
    }
    if (asked > before + step) /* The open requests would answer later questions. */
        fl__talk_close(&ask->talk);
    return is_taken;
}

/* Each node gets two attempts, because a connection may have been closed while it was idle. */
static bool copy_state(struct fl__fetch *fetch)
{
    struct fl__nodes *nodes = fetch->nodes;
    for (unsigned node = fetch->chosen, failures = 0; fetch->done < fetch->size;) {
        const uint64_t before = fetch->done;
        if (failures > 0)
            ask_for_head(fetch, node);
        if ((failures == 0 || strcmp(id_of(fetch, node), fetch->id) == 0) && !copy_from(fetch, node))
            return false;
        failures = fetch->done > before ? 0 : failures + 1;
        if (failures > 2 * nodes->survey->count)
            return say_failed(fetch);
        node = (node + (failures > 0)) % nodes->count;
    }
    return true;
}

/* ------------------------------------------------------------------------------------- which node's state */

/* Both nodes have the snapshot. If equal states may give different bytes, only checksums of one version can
 * show a difference. */
static bool differ(const struct fl__fetch *fetch, unsigned one, unsigned other)
{
    const struct fl__view *a = fetch->nodes->views[one], *b = fetch->nodes->views[other];
    if (!a->snapshot_varies && !b->snapshot_varies)
        return strcmp(id_of(fetch, one), id_of(fetch, other)) != 0;
    const size_t version_size = strcspn(a->snapshot_checksum, ":") + 1;
    return a->snapshot == b->snapshot &&
           strncmp(a->snapshot_checksum, b->snapshot_checksum, version_size) == 0 &&
           strcmp(a->snapshot_checksum, b->snapshot_checksum) != 0;
}

/* Chooses the state that most nodes have; false: no node has the snapshot. */
static bool choose_state(struct fl__fetch *fetch)
{
    const unsigned count = fetch->nodes->count;
    unsigned most = 0, having = 0;
    for (unsigned k = 0; k < count; k++) {
        unsigned alike = 0;
        for (unsigned other = 0; other < count && id_of(fetch, k)[0] != '\0'; other++)
            alike += id_of(fetch, other)[0] != '\0' && !differ(fetch, k, other);
        having += alike > 0;
        fetch->chosen = alike > most ? k : fetch->chosen;
        most = alike > most ? alike : most;
    }
    snprintf(fetch->id, sizeof fetch->id, "%s", id_of(fetch, fetch->chosen));
    for (unsigned k = 0; k < count; k++)
        if ((id_of(fetch, k)[0] != '\0' && differ(fetch, k, fetch->chosen)) ||
            (fetch->nodes->views[k] != NULL && !is_source(fetch->nodes, k)))
            fetch->unlike |= (uint32_t)1 << k;
    fetch->is_disputed =
        2 * most <= having || (having > 0 && fl__view_is_disputed(fetch->nodes->views[fetch->chosen]));
    fetch->is_alone = having == 1 && fl__nodes_count_members(fetch->nodes) > 1;
    return having > 0;
}

/* Chooses the newest snapshot, and keeps its head. False: an error was printed. */
static bool choose(struct fl__fetch *fetch)
{
    const struct fl__nodes *nodes = fetch->nodes;
    for (unsigned k = 0; k < nodes->count; k++)
        if (is_source(nodes, k) && nodes->views[k]->snapshot > fetch->index)
            fetch->index = nodes->views[k]->snapshot;
    if (fetch->index == 0) {
        fl__say_error(FL__CODE_NODE_REFUSED,
                      "no node that answers has a snapshot, so there is nothing to save");
        const struct fl__view *first = fl__survey_first_answering(nodes->survey);
        fl__say_fact("now", "%s", nodes->survey->verdict);
        fl__say_fact(
            "do", first != NULL && fl__view_stands_by(first)
                      ? "a member that stands by takes no snapshot. End its wait first: see fairlead doctor"
                      : "to save the state of a running node, use `backup save` with --from-memory");
        return false;
    }
    ask_for_head(fetch, FL__NODES_ALL);
    if (!choose_state(fetch))
        return say_failed(fetch);
    const struct fl__answer *answer = &nodes->asks[fetch->chosen].talk.answer;
    fetch->size = (uint64_t)fl__number_at(answer, 2);
    fl__draft_append(&fetch->head, fl__text_at(answer, 3), answer->parts[3].size);
    return !fetch->head.failed;
}

/* ---------------------------------------------------------------------------------------------- all of it */

bool fl__fetch_state(struct fl__fetch *fetch)
{
    return choose(fetch) && copy_state(fetch);
}

void fl__fetch_say_unlike(const struct fl__fetch *fetch)
{
    const char *chosen = fetch->nodes->views[fetch->chosen]->name;
    fflush(stdout);
    for (unsigned k = 0; k < fetch->nodes->count; k++)
        if (fetch->unlike >> k & 1)
            fprintf(stderr, "  %s and %s have different data. The backup has that of %s, %s\n", chosen,
                    fetch->nodes->views[k]->name, chosen,
                    fetch->is_disputed ? "and it is not known which is right" : "like most nodes");
    if (fetch->unlike != 0)
        fprintf(stderr, "  to see %s, use fairlead doctor\n", FL__WORDING(fetch->nodes->survey, DIFFERING));
    if (fetch->nodes->views[fetch->chosen]->outvoted != 0)
        fprintf(stderr, "  a majority has outvoted the data of %s, so it is probably wrong\n", chosen);
    if (fl__view_has_other_log(fetch->nodes->views[fetch->chosen]))
        fprintf(stderr, "  the log of %s has another history than that of other members\n", chosen);
    if (fetch->is_alone)
        fprintf(stderr,
                "  the snapshot was found only on %s, so its data was compared with no other node's\n",
                chosen);
}

int fl__backup_stream(struct fl__survey *survey, const struct fl__asker *asker,
                      struct fl__state_reader reader)
{
    struct fl__nodes nodes;
    struct fl__fetch fetch = {.nodes = &nodes, .reader = reader};
    fl__nodes_init(&nodes, survey, asker);
    int code = fl__snapshot_take(&nodes, true);
    if (code == FL__EXIT_OK && !fl__fetch_state(&fetch))
        code = FL__EXIT_REFUSED;
    if (code == FL__EXIT_OK) {
        fl__fetch_say_unlike(&fetch);
        code = fetch.is_disputed ? FL__EXIT_DEGRADED : FL__EXIT_OK;
    }
    fl__draft_release(&fetch.head);
    fl__nodes_release(&nodes);
    return code;
}
