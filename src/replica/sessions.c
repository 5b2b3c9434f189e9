/* sessions.c - the replicated table of client sessions: see sessions.h.
 *
 * A replica's snapshot is this table, followed by the application's bytes. Numbers are little-endian.
 *
 *     table    F1 52 53, the format's version (1), the last entry (8), the number of sessions (4), sessions
 *     session  member (8), id (8), nonce (8), version (4), floor (8), next (8), next - floor records
 *     record   1 if it is skipped or else 0 (1), the size of its results (4), the results */
#include "replica/sessions.h"

#include <string.h>

#define MAGIC_AND_VERSION 0x015352f1u

/* ---------------------------------------------------------------------------------------------- the table */

static struct fl__pack_record *record_of(struct fl__session *session, uint64_t number)
{
    return &session->records[number % FL__PACK_WINDOW];
}

static void drop_results(struct fl__session *session, uint64_t number)
{
    struct fl__buffer *results = &record_of(session, number)->results;
    session->results_size -= results->size;
    fl__buffer_release(results);
}

static void raise_floor(struct fl__session *session, uint64_t floor)
{
    for (; session->floor < floor && session->floor < session->next; session->floor++)
        drop_results(session, session->floor);
    if (session->next < floor)
        session->floor = session->next = floor;
}

static void end_session(struct fl__sessions *sessions, uint32_t place)
{
    struct fl__session *session = &sessions->list[place];
    raise_floor(session, session->next);
    sessions->count--;
    memmove(session, session + 1, (sessions->count - place) * sizeof *session);
}

static uint32_t place_of(const struct fl__sessions *sessions, fl_id member)
{
    uint32_t place = 0;
    while (place < sessions->count && sessions->list[place].member != member)
        place++;
    return place;
}

void fl__sessions_clear(struct fl__sessions *sessions)
{
    fl__sessions_retain(sessions, NULL, 0);
    sessions->applied = 0;
    sessions->failure[0] = '\0';
}

const struct fl__session *fl__sessions_find(const struct fl__sessions *sessions, fl_id member)
{
    const uint32_t place = place_of(sessions, member);
    return place < sessions->count ? &sessions->list[place] : NULL;
}

void fl__sessions_trim(struct fl__sessions *sessions)
{
    for (uint32_t k = 0; k < sessions->count; k++) {
        struct fl__session *session = &sessions->list[k];
        for (uint64_t number = session->floor; session->results_size > FL__SESSION_RESULTS_MAX; number++)
            drop_results(session, number);
    }
}

void fl__sessions_retain(struct fl__sessions *sessions, const fl_id *members, uint32_t count)
{
    for (uint32_t place = sessions->count; place-- > 0;) {
        bool is_member = false;
        for (uint32_t k = 0; k < count; k++)
            is_member |= members[k] == sessions->list[place].member;
        if (!is_member)
            end_session(sessions, place);
    }
}

/* ----------------------------------------------------------------------------------------------- applying */

/* Only restores that no configuration has followed can fill the table, with sessions of former clusters. */
static void register_session(struct fl__sessions *sessions, const struct fl_entry *entry,
                             const struct fl__pack_head *head)
{
    const struct fl__session *previous = fl__sessions_find(sessions, entry->origin);
    if (head->session != (previous ? previous->id : 0))
        return;
    if (previous || sessions->count == FL__SESSIONS_MAX)
        end_session(sessions, previous ? place_of(sessions, entry->origin) : 0);
    sessions->list[sessions->count++] = (struct fl__session){
        .member = entry->origin, .id = entry->index, .nonce = head->nonce, .version = head->version};
}

static uint32_t lowest_version(const struct fl__sessions *sessions, fl_id origin)
{
    uint32_t lowest = fl__sessions_find(sessions, origin)->version;
    for (uint32_t k = 0; k < sessions->members.count; k++) {
        const struct fl__session *session = fl__sessions_find(sessions, sessions->members.ids[k]);
        if (session && session->version < lowest)
            lowest = session->version;
    }
    return lowest;
}

static struct fl__buffer apply_commands(struct fl__sessions *sessions,
                                        const struct fl_application *application,
                                        const struct fl_entry *entry, size_t results_max)
{
    struct fl_pack pack = {
        .rest = {(const uint8_t *)entry->data + FL__PACK_HEAD_SIZE, entry->size - FL__PACK_HEAD_SIZE},
        .seed = entry->seed,
        .command = {.time_us = entry->time_us,
                    .wall_us = entry->wall_us,
                    .index = entry->index,
                    .lowest_version = lowest_version(sessions, entry->origin)},
        .results = {.size_max = results_max}};
    fl__pack_run(&pack, application, application->state, false);
    if (pack.failure[0])
        memcpy(sessions->failure, pack.failure, sizeof sessions->failure);
    return pack.results.bytes;
}

void fl__sessions_apply(struct fl__sessions *sessions, const struct fl_application *application,
                        const struct fl_entry *entry, struct fl_io_buffer bytes, fl_id self)
{
    struct fl__pack_head head;
    sessions->applied = entry->index;
    if (!fl__pack_get_head(bytes.data, bytes.size, &head))
        return;
    if (head.kind == FL__PACK_REGISTRATION) {
        if (entry->data)
            register_session(sessions, entry, &head);
        return;
    }
    const uint32_t place = place_of(sessions, entry->origin);
    if (place == sessions->count || sessions->list[place].id != head.session)
        return;
    struct fl__session *session = &sessions->list[place];
    raise_floor(session, head.floor);
    if (head.number != session->next)
        return;
    struct fl__pack_record *record = record_of(session, session->next++);
    record->is_skipped = !entry->data;
    if (entry->data)
        record->results =
            apply_commands(sessions, application, entry,
                           entry->origin == self ? FL__RESULTS_SIZE_MAX : FL__SESSION_RESULTS_MAX);
    session->results_size += record->results.size;
}

/* ---------------------------------------------------------------------------------------------- snapshots */

void fl__sessions_save(const struct fl__sessions *sessions, struct fl__buffer *out)
{
    fl__buffer_number(out, MAGIC_AND_VERSION, 4);
    fl__buffer_number(out, sessions->applied, 8);
    fl__buffer_number(out, sessions->count, 4);
    for (uint32_t k = 0; k < sessions->count; k++) {
        const struct fl__session *session = &sessions->list[k];
        fl__buffer_number(out, session->member, 8);
        fl__buffer_number(out, session->id, 8);
        fl__buffer_number(out, session->nonce, 8);
        fl__buffer_number(out, session->version, 4);
        fl__buffer_number(out, session->floor, 8);
        fl__buffer_number(out, session->next, 8);
        for (uint64_t number = session->floor; number < session->next; number++) {
            const struct fl__pack_record *record = &session->records[number % FL__PACK_WINDOW];
            fl__buffer_number(out, record->is_skipped, 1);
            fl__buffer_number(out, record->results.size, 4);
            fl__buffer_put(out, record->results.data, record->results.size);
        }
    }
}

/* A short input gives a cursor that fails. */
static struct fl__cursor read_fields(struct fl_input *in, uint8_t *bytes, size_t size)
{
    return fl__cursor_of(bytes, fl_input_read(in, bytes, size));
}

static int load_record(struct fl__session *session, struct fl_input *in)
{
    uint8_t bytes[5];
    struct fl__cursor fields = read_fields(in, bytes, sizeof bytes);
    const uint64_t is_skipped = fl__cursor_number(&fields, 1), size = fl__cursor_number(&fields, 4);
    if (fields.failed || is_skipped > 1 || size > FL__SESSION_RESULTS_MAX - session->results_size)
        return FL_EVERSION;
    struct fl__pack_record *record = record_of(session, session->next++);
    record->is_skipped = is_skipped;
    uint8_t *results = size > 0 ? fl__buffer_extend(&record->results, (size_t)size) : NULL;
    session->results_size += record->results.size;
    if (record->results.failed)
        return FL_ENOMEM;
    return fl_input_read(in, results, (size_t)size) == size ? FL_OK : FL_EVERSION;
}

static int load_session(struct fl__sessions *sessions, struct fl_input *in)
{
    uint8_t bytes[44];
    struct fl__cursor fields = read_fields(in, bytes, sizeof bytes);
    struct fl__session *session = &sessions->list[sessions->count];
    *session = (struct fl__session){.member = fl__cursor_number(&fields, 8)};
    session->id = fl__cursor_number(&fields, 8);
    session->nonce = fl__cursor_number(&fields, 8);
    session->version = (uint32_t)fl__cursor_number(&fields, 4);
    session->floor = session->next = fl__cursor_number(&fields, 8);
    const uint64_t next = fl__cursor_number(&fields, 8);
    if (fields.failed || next < session->floor || next - session->floor > FL__PACK_WINDOW ||
        fl__sessions_find(sessions, session->member))
        return FL_EVERSION;
    sessions->count++;
    int result = FL_OK;
    while (result == FL_OK && session->next < next)
        result = load_record(session, in);
    return result;
}

int fl__sessions_load(struct fl__sessions *sessions, struct fl_input *in)
{
    uint8_t bytes[16];
    struct fl__cursor fields = read_fields(in, bytes, sizeof bytes);
    fl__sessions_clear(sessions);
    const uint64_t magic = fl__cursor_number(&fields, 4), applied = fl__cursor_number(&fields, 8);
    const uint64_t count = fl__cursor_number(&fields, 4);
    int result =
        fields.failed || magic != MAGIC_AND_VERSION || count > FL__SESSIONS_MAX ? FL_EVERSION : FL_OK;
    while (result == FL_OK && sessions->count < count)
        result = load_session(sessions, in);
    if (result == FL_OK)
        sessions->applied = applied;
    else
        fl__sessions_clear(sessions);
    return result;
}
