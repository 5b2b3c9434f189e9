/* replica_log.c - follows the log of simulated replicas: see replica_log.h. */
#include "sim/machines/replica_log.h"

#include "host/common/limits.h"
#include "host/replication/batch.h"
#include "sim/common/marks.h"

static void ignore_command(void *state, const struct fl_command *command, struct fl_output *result)
{
    (void)state, (void)command, (void)result;
}

static void note_records(struct fl__replica_history *history, const struct fl_entry *entry,
                         const struct fl__pack_head *head, const struct fl__session *session)
{
    const uint8_t *digests = fl__pack_commands_end(head, entry->data, entry->size);
    for (uint32_t k = 0; k < head->digest_count; k++) {
        const uint64_t number = head->floor - head->digest_count + k;
        if (number >= session->floor && number < session->next &&
            fl__load32(digests + k * FL__PACK_DIGEST_SIZE) != 0)
            fl__replica_history_note_record(history, session->records[number % FL__PACK_WINDOW].outcome.index,
                                            entry->index);
    }
}

static void mark_entry(const struct fl__sessions *sessions, struct fl__replica_history *history,
                       const struct fl_entry *entry)
{
    struct fl_sim_result *result = history->life->result;
    const struct fl__session *session = fl__sessions_find(sessions, entry->origin);
    struct fl__pack_head head;
    struct fl__pack_command command;
    if (!entry->data || !fl__pack_get_head(entry->data, entry->size, &head))
        return;
    if (head.kind == FL__PACK_TIMER)
        fl__coordination_check_timer_entry(history);
    if (head.has_deadline)
        fl__deadlines_note_entry(history, entry, &head);
    if (!session)
        return;
    if (head.kind == FL__PACK_REGISTRATION)
        fl__mark(result,
                 head.session == session->id ? FL__MARK_SESSION_REPLACED : FL__MARK_REGISTRATION_IGNORED);
    if (head.digest_count > 0 && head.session == session->id)
        note_records(history, entry, &head, session);
    if (head.kind != FL__PACK_COMMANDS || head.session != session->id)
        return;
    const uint64_t next = head.floor > session->next ? head.floor : session->next;
    if (next > session->next)
        fl__mark(result, FL__MARK_PACK_ABANDONED);
    if (head.number != next) {
        fl__mark(result, head.number < next ? FL__MARK_PACK_DUPLICATE : FL__MARK_PACK_OVERTOOK);
        return;
    }
    const uint8_t *at = entry->data, *end = fl__pack_commands_end(&head, entry->data, entry->size);
    for (at += FL__PACK_HEAD_SIZE; fl__pack_next(&at, end, &command);)
        if (command.is_canceled)
            fl__mark(result, FL__MARK_COMMAND_CANCELED);
}

void fl__replica_log_follow(struct fl__sessions *sessions, struct fl__replica_history *history,
                            const struct fl_batch *batch)
{
    const struct fl_application application = {.apply = ignore_command};
    fl_id members[FL_MEMBERS_MAX];
    for (uint32_t place = 0; place < batch->count; place++) {
        const struct fl_entry *entry = &batch->entries[place];
        if (entry->index != sessions->applied + 1)
            continue;
        mark_entry(sessions, history, entry);
        if (!entry->data)
            fl__coordination_note_skip(history, batch, place);
        fl__sessions_apply(sessions, &application, entry, fl__batch_command(batch, place), 0);
        const uint32_t member_count = place + 1 == batch->count ? fl__batch_members(batch, members) : 0;
        if (member_count > 0)
            fl__sessions_retain(sessions, members, member_count);
    }
    fl__replica_programs_see_members(&history->programs, fl__batch_node(batch));
}
