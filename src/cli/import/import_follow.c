/* import_follow.c - keys that change in the source while they are copied, and afterwards.
 *
 * Redis tells of each change to who subscribes to keyspace events. The subscription begins before the first
 * key is read, and each key that it names is copied once more, after all that was on its way has arrived. So
 * the cluster has what the source has as soon as nothing writes there and all that was told is copied.
 *
 * Events come in order: once a PING is answered behind them, none is missing. The PINGs also keep
 * load balancers from closing an idle connection. If the connection breaks, events are lost, and the import
 * cannot go on. import_watch.c looks for the changes that cause no event.
 *
 * Invariant: a key that was told of since it was last asked for is in `changed`. */
#include "cli/import/import_follow.h"

#include "cli/import/import_probe.h"
#include "client/client.h"

#include <stdlib.h>
#include <string.h>

#define PATTERN "__keyevent@*__:*"
#define EVENTS_LOST "the connection for keyspace events broke, and some are lost"

/* ------------------------------------------------------------------------------------------ the beginning */

/* The connection checks that it has reached the same process. Behind a load balancer it might reach another
 * server, whose events would be of no use. */
bool fl__followed_open(struct fl__followed *followed, struct fl__source *source)
{
    struct fl__source *connection = &followed->connection;
    followed->source = source;
    fl__source_duplicate(connection, source);
    if (fl__source_query(connection, "PSUBSCRIBE " PATTERN) == FL__ANSWERED)
        return true;
    if (connection->has_changed)
        return fl__source_fail(followed->source,
                               "several servers answer at this address: name the master itself");
    if (connection->problem.cause == FL__CAUSE_NOPERM || connection->problem.cause == FL__CAUSE_NOPERM_KEY)
        source->advice = "let the user subscribe: ACL SETUSER NAME +psubscribe +ping '&" PATTERN "'";
    source->problem = connection->problem;
    return false;
}

void fl__followed_close(struct fl__followed *followed)
{
    for (unsigned base = 0; base < FL__SOURCE_BASES; base++)
        fl__key_set_release(&followed->changed[base]);
    fl__source_close(&followed->connection);
}

/* ------------------------------------------------------------------------------------------------ changes */

static bool add_change(struct fl__followed *followed, unsigned base, struct fl__word key)
{
    const int added = fl__key_set_add(&followed->changed[base], base, key);
    followed->behind += added > 0;
    return added >= 0 || fl__source_fail(followed->source, FL__NO_MEMORY);
}

static bool take_change(struct fl__followed *followed, const char *channel, struct fl__word key)
{
    const struct fl__source *source = followed->source;
    unsigned base;
    int event_at = 0;
    if (sscanf(channel, "__keyevent@%u__:%n", &base, &event_at) != 1 || event_at == 0)
        return fl__source_fail(followed->source, "its keyspace events cannot be understood");
    followed->has_events = true;
    if (fl__probe_hear(followed, channel + event_at, key) ||
        (source->has_only_base && base != source->only_base))
        return true;
    /* The copy expires by itself, and a source in which keys keep expiring would never come to an end. */
    if (followed->is_ending &&
        (strcmp(channel + event_at, "expired") == 0 || strcmp(channel + event_at, "hexpired") == 0))
        return true;
    if (base >= FL__SOURCE_BASES)
        fl__sheet_leave(source->sheet, base, key, FL__RDB_KIND_UNKNOWN, FL__NO_SUCH_BASE);
    return base >= FL__SOURCE_BASES || followed->is_ignored[base] || add_change(followed, base, key);
}

static bool take_message(struct fl__followed *followed)
{
    const struct fl__answer *answer = &followed->connection.talk.answer;
    if (answer->parts[0].kind == '-')
        return fl__source_take_error(followed->source, &followed->connection.talk);
    if (fl__part_holds(answer, 0, "$$") && fl__part_is(answer, 1, "pong"))
        followed->pongs = (uint64_t)fl__number_at(answer, 2);
    if (!fl__part_holds(answer, 0, "$$$$") || !fl__part_is(answer, 1, "pmessage"))
        return true;
    return take_change(followed, fl__text_at(answer, 3), fl__word_at(answer, 4));
}

/* Takes all whole messages that were received; `read` is how receiving has ended. */
static bool take_messages(struct fl__followed *followed, enum fl__read read)
{
    struct fl__answer *answer = &followed->connection.talk.answer;
    while (read == FL__READ_MORE && (read = fl__answer_next(answer)) == FL__READ_WHOLE) {
        if (!take_message(followed))
            return false;
        read = FL__READ_MORE;
    }
    return read == FL__READ_MORE || fl__source_fail(followed->source, EVENTS_LOST);
}

bool fl__followed_hear(struct fl__followed *followed)
{
    return take_messages(followed, fl__talk_pull(&followed->connection.talk));
}

enum fl__source_outcome fl__followed_catch_up(struct fl__followed *followed)
{
    struct fl__talk *talk = &followed->connection.talk;
    const fl_time_us until = fl__now() + followed->source->asker.timeout;
    char number[24];
    snprintf(number, sizeof number, "%llu", (unsigned long long)++followed->pings);
    enum fl__read read =
        fl__talk_send(talk, (struct fl__word[]){{"PING", 4}, {number, strlen(number)}}, 2, until);
    while (read == FL__READ_WHOLE && followed->pongs != followed->pings) {
        read = fl__talk_hear(talk, until);
        if (read == FL__READ_WHOLE && !take_message(followed))
            return FL__FAILED;
        if (read == FL__READ_WHOLE && talk->answer.parts[0].kind == '-')
            read = FL__READ_SILENCE; /* The server is busy, and will not answer this PING. */
    }
    if (!take_messages(followed, read == FL__READ_WHOLE || read == FL__READ_SILENCE ? FL__READ_MORE : read))
        return FL__FAILED;
    return read == FL__READ_WHOLE ? FL__ANSWERED : FL__BROKEN;
}

bool fl__followed_add_groups(struct fl__followed *followed)
{
    bool is_good = true;
    for (struct fl__set_key *key; is_good && (key = fl__key_set_take(&followed->source->grouped)) != NULL;
         free(key))
        is_good = add_change(followed, key->base, (struct fl__word){key->text, key->size});
    return is_good;
}

bool fl__followed_take(struct fl__followed *followed, unsigned *base)
{
    for (unsigned k = 0; k < FL__SOURCE_BASES; k++) {
        followed->turn = (followed->turn + 1) % FL__SOURCE_BASES;
        struct fl__key_set *changed = &followed->changed[followed->turn];
        if (changed->count == 0)
            continue;
        *base = followed->turn;
        followed->behind -= changed->count;
        bool is_good = true;
        for (struct fl__set_key *key; is_good && (key = fl__key_set_take(changed)) != NULL; free(key))
            is_good = fl__source_want(followed->source, (struct fl__word){key->text, key->size});
        return is_good;
    }
    return false;
}
